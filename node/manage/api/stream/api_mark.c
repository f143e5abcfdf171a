#include "node/manage/api/stream/api_mark.h"

#include "proto/base/strbuf.h"

#include <inttypes.h>
#include <stdlib.h>

static bool is_later(const struct api_point *a, const struct api_point *b)
{
	return a->at_ms != b->at_ms ? a->at_ms > b->at_ms : a->number > b->number;
}

static struct api_point point_of(const struct api_mark *mark, uint64_t node)
{
	for (size_t i = 0; i < mark->count; i++)
		if (mark->point[i].node == node)
			return mark->point[i];
	return (struct api_point){.node = node};
}

bool api_mark_has(const struct api_mark *mark, const struct api_point *point)
{
	const struct api_point told = point_of(mark, point->node);

	return !is_later(point, &told);
}

void api_mark_add(struct api_mark *mark, const struct api_point *point)
{
	size_t at = 0, oldest = 0;

	while (at < mark->count && mark->point[at].node != point->node) {
		if (is_later(&mark->point[oldest], &mark->point[at]))
			oldest = at;
		at++;
	}
	if (at == API_MARK_NODES)
		at = oldest;
	else if (at == mark->count)
		mark->count++;
	else if (!is_later(point, &mark->point[at]))
		return;
	mark->point[at] = *point;
}

uint64_t api_mark_newest_ms(const struct api_mark *mark)
{
	uint64_t newest_ms = 0;

	for (size_t i = 0; i < mark->count; i++)
		if (mark->point[i].at_ms > newest_ms)
			newest_ms = mark->point[i].at_ms;
	return newest_ms;
}

char *api_mark_format(const struct api_mark *mark, char ret_text[API_MARK_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, API_MARK_BYTES);

	for (size_t i = 0; i < mark->count; i++)
		strbuf_item(&text, ".", "%" PRIu64 "-%" PRIu64 "-%" PRIu64, mark->point[i].node,
			mark->point[i].at_ms, mark->point[i].number);
	return ret_text;
}

/* A number, and where it ends. */
static bool read_number(const char **at, uint64_t *ret_value)
{
	char *rest;

	if (**at < '0' || **at > '9')
		return false;
	*ret_value = strtoull(*at, &rest, 10);
	*at = rest;
	return true;
}

static bool read_point(const char **at, struct api_point *ret_point)
{
	return read_number(at, &ret_point->node) && *(*at)++ == '-' &&
	       read_number(at, &ret_point->at_ms) && *(*at)++ == '-' &&
	       read_number(at, &ret_point->number);
}

bool api_mark_parse(const char *text, struct api_mark *ret_mark)
{
	struct api_mark mark = {0};
	struct api_point point;

	do {
		if (mark.count == API_MARK_NODES || !read_point(&text, &point))
			return false;
		api_mark_add(&mark, &point);
	} while (*text++ == '.');
	if (text[-1] != '\0')
		return false;
	*ret_mark = mark;
	return true;
}

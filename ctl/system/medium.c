#include "ctl/system/medium.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define MEDIUM_PATH_BYTES 1024

void medium_add(struct medium *medium, const char *path, uint64_t bytes, const void *origin)
{
	assert(!medium->is_sorted);
	ARRAY_PUSH(medium->files, medium->count,
		(struct medium_file){
			.path = path, .name = basename(path), .bytes = bytes, .origin = origin});
}

void medium_fini(struct medium *medium)
{
	free(medium->files);
	medium->files = NULL;
	arena_fini(&medium->arena);
}

/* ---- patterns */

/* Does `path` match the pattern from `at` to `end`? As * never crosses a '/', only the last one
 * needs backtracking. */
static bool is_match(const char *at, const char *end, const char *path)
{
	const char *after_star = NULL, *star_end = NULL;

	while (*path != '\0') {
		if (at < end && *at == '*') {
			after_star = ++at;
			star_end = path;
		} else if (at < end &&
			   tolower((unsigned char)*at) == tolower((unsigned char)*path)) {
			at++;
			path++;
		} else if (after_star != NULL && *star_end != '/') {
			at = after_star;
			path = ++star_end;
		} else {
			return false;
		}
	}
	while (at < end && *at == '*')
		at++;
	return at == end;
}

static int by_path(const void *a, const void *b)
{
	const struct medium_file *one = a, *other = b;
	int order = strcasecmp(one->path, other->path);

	return order != 0 ? order : strcmp(one->path, other->path);
}

static void sort_files(struct medium *medium)
{
	if (!medium->is_sorted)
		ARRAY_SORT(medium->files, medium->count, by_path);
	medium->is_sorted = true;
}

/* The index of the first file that does not sort before `prefix`. */
static size_t lower_bound(const struct medium *medium, const char *prefix)
{
	size_t low = 0, high = medium->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (strcasecmp(medium->files[middle].path, prefix) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct medium_file *find_one(
	struct medium *medium, const char *folder, const char *pattern, const char *end)
{
	size_t folder_bytes = strlen(folder), bytes;
	char prefix[MEDIUM_PATH_BYTES];

	snprintf(prefix, sizeof prefix, "%s%.*s", folder, (int)strcspn(pattern, "*|"), pattern);
	bytes = strlen(prefix);
	for (size_t i = lower_bound(medium, prefix); i < medium->count; i++) {
		struct medium_file *file = &medium->files[i];
		if (strncasecmp(file->path, prefix, bytes) != 0)
			break;
		if (strncmp(file->path, folder, folder_bytes) == 0 &&
			is_match(pattern, end, file->path + folder_bytes))
			return file;
	}
	return NULL;
}

struct medium_file *medium_find(struct medium *medium, const char *folder, const char *pattern)
{
	sort_files(medium);
	for (;;) {
		const char *end = strchrnul(pattern, '|');
		struct medium_file *file = find_one(medium, folder, pattern, end);
		if (file != NULL || *end == '\0')
			return file;
		pattern = end + 1;
	}
}

/* What the only * stands for in the file that is found for `pattern`; NULL if there is no such *. */
static const char *star_text(struct medium *medium, const char *folder, const char *pattern)
{
	const struct medium_file *file = medium_find(medium, folder, pattern);

	if (file == NULL)
		return NULL;
	const char *path = file->path + strlen(folder), *end;

	while (!is_match(pattern, end = strchrnul(pattern, '|'), path))
		pattern = end + 1;
	const size_t bytes = (size_t)(end - pattern);
	const char *star = memchr(pattern, '*', bytes);

	if (star == NULL || star != memrchr(pattern, '*', bytes))
		return NULL;
	return arena_copy(&medium->arena, path + (star - pattern), strlen(path) - (bytes - 1));
}

struct medium_file *medium_find_paired(
	struct medium *medium, const char *folder, const char *pattern, const char *leader)
{
	const char *text = star_text(medium, folder, leader);
	struct medium_file *file = NULL;
	char paired[MEDIUM_PATH_BYTES];
	struct strbuf out = strbuf_over(paired, sizeof paired);

	for (const char *at = pattern; text != NULL && *at != '\0'; at++)
		if (*at == '*')
			strbuf_add(&out, text);
		else
			strbuf_add_char(&out, *at);
	if (text != NULL)
		file = medium_find(medium, folder, paired);
	return file != NULL ? file : medium_find(medium, folder, pattern);
}

/* The end of the file's path that has as many components as the pattern, or all of the path. */
static const char *tail_like(const struct medium_file *file, const char *pattern, const char *end)
{
	const char *tail = file->name;

	for (; pattern < end && tail > file->path; pattern++) {
		if (*pattern == '/') {
			const char *slash =
				memrchr(file->path, '/', (size_t)(tail - 1 - file->path));
			tail = slash != NULL ? slash + 1 : file->path;
		}
	}
	return tail;
}

void medium_each_folder(struct medium *medium, const char *pattern,
	void (*visit)(void *ctx, const char *folder), void *ctx)
{
	char folder[MEDIUM_PATH_BYTES];

	sort_files(medium);
	for (const char *end = pattern; *end != '\0'; pattern = end + 1) {
		end = strchrnul(pattern, '|');
		const char *slash = memrchr(pattern, '/', (size_t)(end - pattern));
		for (size_t i = 0; i < medium->count; i++) {
			const struct medium_file *file = &medium->files[i];
			if (!is_match(slash != NULL ? slash + 1 : pattern, end, file->name))
				continue;
			const char *tail = tail_like(file, pattern, end);
			if (!is_match(pattern, end, tail))
				continue;
			snprintf(folder, sizeof folder, "%.*s", (int)(tail - file->path),
				file->path);
			visit(ctx, folder);
		}
	}
}

/* ---- texts */

const char *medium_text(struct medium *medium, const char *folder, const char *pattern)
{
	struct medium_file *file = medium_find(medium, folder, pattern);
	char *text;

	if (file == NULL || file->bytes > MEDIUM_TEXT_BYTES_MAX)
		return NULL;
	if (file->text != NULL || medium->error[0] != '\0')
		return file->text;
	text = arena_alloc(&medium->arena, file->bytes + 1);
	if (file->bytes == 0 ||
		medium->read(medium->ctx, file, text, medium->error, sizeof medium->error))
		file->text = text;
	return file->text;
}

const char *medium_value(
	struct medium *medium, const char *folder, const struct recipe_value *value)
{
	const char *text = value->file != NULL ? medium_text(medium, folder, value->file) : NULL;
	const char *at = text != NULL ? strstr(text, value->after) : NULL;
	size_t bytes, used = 0;
	char *copy;

	if (at == NULL)
		return value->fallback;
	at += strlen(value->after);
	at += strspn(at, " \t");
	bytes = strcspn(at, value->to_line_end ? "\r\n" : " \t\r\n");
	copy = arena_alloc(&medium->arena, bytes + 1);
	for (size_t i = 0; i < bytes; i++) {
		/* Values are printed, so control characters are not taken over. */
		if (value->drop == NULL || strchr(value->drop, at[i]) == NULL)
			copy[used++] = (char)((unsigned char)at[i] < ' ' ? ' ' : at[i]);
	}
	return used > 0 || value->fallback == NULL ? copy : value->fallback;
}

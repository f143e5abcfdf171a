#include "ctl/import/compare/import_show.h"

#include "ctl/cli/wrap.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/wording/event_text.h"

#include <inttypes.h>
#include <string.h>

#define NAME_COLUMNS 16u
#define TEXT_LEAST   20u /* columns for texts, however narrow the terminal */

bool import_told_differs(const struct import_told *told)
{
	return !told->is_harmless &&
	       (told->old == NULL || told->new == NULL || strcmp(told->old, told->new) != 0);
}

/* ---- lines */

/* The text from column `indent` on, where the line is; what does not fit stands below. */
static void put_text(FILE *out, const char *text, unsigned indent, unsigned width)
{
	size_t bytes = 4 * strlen(text) + 1;
	char *clean = mem_alloc(bytes);
	size_t room = width < indent + TEXT_LEAST ? indent + TEXT_LEAST : width;

	wrap_print(out, event_text_clean(text, clean, bytes), indent, width == 0 ? SIZE_MAX : room);
	free(clean);
}

/* A long one has the line for itself. */
static void put_name(FILE *out, const char *name)
{
	if (strlen(name) > NAME_COLUMNS)
		fprintf(out, "  %s\n%*s", name, (int)NAME_COLUMNS + 4, "");
	else
		fprintf(out, "  %-*s  ", (int)NAME_COLUMNS, name);
}

static void put_both(FILE *out, const char *name, const char *old, const char *new, unsigned width)
{
	put_name(out, name);
	fputs("old: ", out);
	put_text(out, old != NULL ? old : "not sent", NAME_COLUMNS + 9, width);
	fprintf(out, "%*snew: ", (int)NAME_COLUMNS + 4, "");
	put_text(out, new != NULL ? new : "not sent", NAME_COLUMNS + 9, width);
}

/* ---- equal differences */

/* Machines, in order: as a set it is told apart by number and hash. */
struct crowd {
	size_t count, last;
	uint64_t hash;
	const char *name[IMPORT_SHOW_NAMES + 1];
};

struct difference {
	const struct import_told *first;
	bool is_several; /* old or new is another one for each machine */
	struct crowd crowd;
	struct difference *next; /* of all */
	struct difference *same,
		*newest; /* the next with the same machines; of the first: its last */
	bool is_shown;   /* with another one */
};

static void join(struct crowd *crowd, const struct import_told *told)
{
	if (crowd->count > 0 && crowd->last == told->machine)
		return;
	if (crowd->count <= IMPORT_SHOW_NAMES)
		crowd->name[crowd->count] = told->of;
	crowd->count++;
	crowd->last = told->machine;
	crowd->hash = hash_mixed(&told->machine, sizeof told->machine, crowd->hash);
}

static const char *text_or(const char *text, bool is_own)
{
	return text == NULL ? "-" : is_own ? "+" : text;
}

/* Differences by what is said, in the order in which they come up first. */
static struct difference *gather(struct import *im, const struct import_told *told, size_t count)
{
	struct difference *first = NULL, **end = &first;

	for (size_t i = 0; i < count; i++) {
		/* Of two that a machine has, both are to be seen. */
		bool is_own = told[i].is_own && (told[i].old == NULL || told[i].new == NULL);
		if (!import_told_differs(&told[i]))
			continue;
		const char *key = import_text(im, "%s\n%s\n%s", told[i].value,
			text_or(told[i].old, is_own), text_or(told[i].new, is_own));
		struct difference *found = import_get(im, "difference", key, sizeof *found);
		if (found->first == NULL) {
			*end = found;
			end = &found->next;
			found->first = &told[i];
		}
		found->is_several |= is_own && found->crowd.count > 0;
		join(&found->crowd, &told[i]);
	}
	return first;
}

/* Those of the same machines hang on the first of them. */
static void put_together(struct import *im, struct difference *first)
{
	for (struct difference *at = first; at != NULL; at = at->next) {
		const char *key = import_text(im, "%zu %" PRIx64, at->crowd.count, at->crowd.hash);
		struct difference *leader = import_recall(im, "crowd", key);

		at->newest = at;
		if (leader == NULL) {
			import_remember(im, "crowd", key, at);
			continue;
		}
		leader->newest->same = at;
		leader->newest = at;
		at->is_shown = true;
	}
}

/* "and 1 more" would be no shorter than its name. */
static size_t unnamed_of(const struct crowd *crowd)
{
	return crowd->count <= IMPORT_SHOW_NAMES + 1 ? 0 : crowd->count - IMPORT_SHOW_NAMES;
}

static void put_crowd(struct import *im, const struct crowd *crowd, FILE *out, unsigned width)
{
	size_t unnamed = unnamed_of(crowd), named = crowd->count - unnamed;
	const char *text = crowd->count == 1 ? "" : import_text(im, "%zu machines: ", crowd->count);

	for (size_t i = 0; i < named; i++)
		text = import_text(im, "%s%s%s", text,
			i == 0                  ? ""
			: i + 1 == crowd->count ? " and "
						: ", ",
			crowd->name[i]);
	if (unnamed > 0)
		text = import_text(im, "%s and %zu more", text, unnamed);
	fputs("for ", out);
	put_text(out, text, 4, width);
}

static const char *each_own(struct import *im, const char *text, bool is_several)
{
	return text != NULL && is_several ? import_text(im, "varies by machine, such as %s", text)
					  : text;
}

size_t import_show_equal(
	struct import *im, const struct import_told *told, size_t count, FILE *out, unsigned width)
{
	struct difference *first = gather(im, told, count);
	size_t unnamed = 0;

	put_together(im, first);
	for (const struct difference *at = first; at != NULL; at = at->next) {
		if (at->is_shown)
			continue;
		if (at != first)
			fputc('\n', out);
		put_crowd(im, &at->crowd, out, width);
		unnamed += unnamed_of(&at->crowd);
		for (const struct difference *one = at; one != NULL; one = one->same)
			put_both(out, one->first->value,
				each_own(im, one->first->old, one->is_several),
				each_own(im, one->first->new, one->is_several), width);
	}
	return unnamed;
}

/* ---- all of each */

void import_show_each(const struct import_told *told, size_t count, FILE *out, unsigned width)
{
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || told[i].machine != told[i - 1].machine)
			fprintf(out, "%s%s\n", i == 0 ? "" : "\n", told[i].of);
		if (import_told_differs(&told[i])) {
			put_both(out, told[i].value, told[i].old, told[i].new, width);
			continue;
		}
		put_name(out, told[i].value);
		put_text(out, told[i].new != NULL ? told[i].new : "not sent", NAME_COLUMNS + 4,
			width);
	}
}

/* The pattern is parsed into sequences of items. An item maps the set of text positions at which it
 * may start to the set at which it may end, so all ways to match are followed at once. */
#include "proto/rule/variable/extglob.h"

#include "proto/base/arena.h"

#include <fnmatch.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define WORDS      (EXTGLOB_TEXT_MAX / 64 + 1)
#define OPERATORS  "?*+@!"
#define CALL_STEPS 8 /* the cost of calling fnmatch(), and of allocating a set */

/* Position i lies before byte i of the text. */
struct positions {
	uint64_t word[WORDS];
};

struct sequence {
	struct item *first;
	struct sequence *next; /* the next alternative of its group */
};

struct item {
	enum { ITEM_BYTE, ITEM_STAR, ITEM_GROUP } kind;
	struct item *next;
	struct positions fits; /* ITEM_BYTE: the positions of the bytes that it accepts */
	char operator_;        /* ITEM_GROUP, as all below: one of OPERATORS */
	bool follows_star;
	struct sequence *alternatives;
	struct positions is_evaluated; /* the starts for which `ends` is valid */
	struct positions *ends;        /* for each start, where one of the alternatives can end */
};

struct matcher {
	const char *text;
	size_t length;
	struct positions of_byte[256], of_any_byte, all;
	struct arena arena;
	size_t steps;
	bool has_given_up;
};

/* Returns false once the steps are used up. */
static bool spend(struct matcher *matcher, size_t steps)
{
	if (steps > EXTGLOB_STEPS_MAX - matcher->steps)
		matcher->has_given_up = true;
	else
		matcher->steps += steps;
	return !matcher->has_given_up;
}

/* ---- sets of positions */

static bool has(const struct positions *set, size_t at)
{
	return (set->word[at / 64] >> at % 64 & 1) != 0;
}

static void add(struct positions *set, size_t at)
{
	set->word[at / 64] |= UINT64_C(1) << at % 64;
}

static void add_all(struct positions *set, const struct positions *more)
{
	for (size_t i = 0; i < WORDS; i++)
		set->word[i] |= more->word[i];
}

/* Returns the lowest position, or SIZE_MAX if the set is empty. */
static size_t lowest(const struct positions *set)
{
	for (size_t i = 0; i < WORDS; i++)
		if (set->word[i] != 0)
			return 64 * i + (size_t)__builtin_ctzll(set->word[i]);
	return SIZE_MAX;
}

static struct positions from_on(const struct matcher *matcher, size_t start)
{
	struct positions set = matcher->all;

	memset(set.word, 0, start / 64 * sizeof set.word[0]);
	set.word[start / 64] &= UINT64_MAX << start % 64;
	return set;
}

/* ---- parsing */

static bool opens_group(const char *at, const char *end)
{
	return end - at >= 2 && at[1] == '(' && strchr(OPERATORS, *at) != NULL;
}

/* Returns the first member of the bracket expression at `at` that could be its closing bracket. */
static const char *skip_bracket_start(const char *at, const char *end)
{
	at++;
	at += at < end && (*at == '!' || *at == '^');
	return at + (at < end && *at == ']');
}

/* Returns the '|' or ')' that ends the alternative at `at`, or NULL. As in glibc, a backslash does
 * not protect these two, but brackets do. */
static const char *end_of_alternative(struct matcher *matcher, const char *at, const char *end)
{
	bool is_in_brackets = false;

	for (size_t depth = 0; at < end && spend(matcher, 1); at++) {
		if (is_in_brackets) {
			is_in_brackets = *at != ']';
		} else if (*at == '[') {
			at = skip_bracket_start(at, end) - 1;
			is_in_brackets = true;
		} else if (opens_group(at, end)) {
			depth++;
		} else if (depth == 0 && (*at == '|' || *at == ')')) {
			return at;
		} else if (*at == ')') {
			depth--;
		}
	}
	return NULL;
}

/* Returns the ')' of the group at `at`, or NULL if there is no complete group. */
static const char *end_of_group(struct matcher *matcher, const char *at, const char *end)
{
	if (!opens_group(at, end))
		return NULL;
	at++;
	do
		at = end_of_alternative(matcher, at + 1, end);
	while (at != NULL && *at == '|');
	return at;
}

/* Returns the last byte of the member at `at`, such as "a", "\]" or "[:space:]". */
static const char *end_of_member(struct matcher *matcher, const char *at, const char *end)
{
	if (end - at >= 2 && *at == '\\')
		return at + 1;
	if (end - at < 5 || *at != '[' || strchr(":=.", at[1]) == NULL)
		return at;
	for (const char *last = at + 4; last < end && spend(matcher, 1); last++)
		if (*last == ']')
			return last[-1] == at[1] ? last : at;
	return at;
}

/* Returns the ']' of the bracket expression at `at`, or NULL if there is no complete one. */
static const char *end_of_brackets(struct matcher *matcher, const char *at, const char *end)
{
	if (*at != '[')
		return NULL;
	for (at = skip_bracket_start(at, end); at < end && spend(matcher, 1); at++) {
		if (*at == ']')
			return at;
		at = end_of_member(matcher, at, end);
	}
	return NULL;
}

/* fnmatch() decides each distinct byte of the text, which needs no backtracking. */
static struct positions fits_brackets(struct matcher *matcher, const char *at, size_t bytes)
{
	const char *brackets = arena_copy(&matcher->arena, at, bytes);
	struct positions fits = {{0}};

	for (size_t i = 0; i < matcher->length && spend(matcher, 1); i++) {
		const struct positions *same = &matcher->of_byte[(uint8_t)matcher->text[i]];

		if (lowest(same) == i && spend(matcher, CALL_STEPS + bytes) &&
			fnmatch(brackets, (char[]){matcher->text[i], '\0'}, 0) == 0)
			add_all(&fits, same);
	}
	return fits;
}

static struct sequence *parse(
	struct matcher *matcher, const char *at, const char *end, unsigned depth);

/* `last` is the group's ')'. */
static void parse_group(struct matcher *matcher, const char *at, const char *last, unsigned depth,
	struct item *item)
{
	struct sequence **link = &item->alternatives;

	item->kind = ITEM_GROUP;
	item->operator_ = *at;
	matcher->has_given_up |= depth == EXTGLOB_DEPTH_MAX;
	for (const char *stop = at + 1; stop != last;) {
		const char *start = stop + 1;

		stop = end_of_alternative(matcher, start, last + 1);
		if (stop == NULL)
			return; /* the matcher has given up */
		*link = parse(matcher, start, stop, depth + 1);
		link = &(*link)->next;
	}
}

/* Returns the item's last byte. The start of an incomplete group or bracket expression is ordinary,
 * and a final backslash matches nothing. */
static const char *parse_item(
	struct matcher *matcher, const char *at, const char *end, unsigned depth, struct item *item)
{
	const char *last = end_of_group(matcher, at, end);

	if (last != NULL) {
		parse_group(matcher, at, last, depth, item);
		return last;
	}
	item->kind = *at == '*' ? ITEM_STAR : ITEM_BYTE;
	last = end_of_brackets(matcher, at, end);
	if (last != NULL) {
		item->fits = fits_brackets(matcher, at, (size_t)(last - at) + 1);
		return last;
	}
	if (*at == '?')
		item->fits = matcher->of_any_byte;
	else if (*at != '\\')
		item->fits = matcher->of_byte[(uint8_t)*at];
	else if (at + 1 < end)
		item->fits = matcher->of_byte[(uint8_t)(*++at)];
	return at;
}

static struct sequence *parse(
	struct matcher *matcher, const char *at, const char *end, unsigned depth)
{
	struct sequence *sequence = arena_alloc(&matcher->arena, sizeof *sequence);
	bool is_after_star = false;

	for (struct item **link = &sequence->first; at < end && spend(matcher, CALL_STEPS); at++) {
		const char first = *at;

		*link = arena_alloc(&matcher->arena, sizeof **link);
		at = parse_item(matcher, at, end, depth, *link);
		(*link)->follows_star = is_after_star && first != '*' && first != '?';
		is_after_star = (*link)->kind == ITEM_STAR ||
				(is_after_star && (first == '*' || first == '?'));
		link = &(*link)->next;
	}
	return sequence;
}

/* ---- matching */

static struct positions run(struct matcher *matcher, const struct sequence *sequence, size_t start);

/* Where the group ends if it occurs once. */
static const struct positions *ends_of(struct matcher *matcher, struct item *group, size_t start)
{
	struct positions *ends = &group->ends[start];

	if (has(&group->is_evaluated, start))
		return ends;
	add(&group->is_evaluated, start);
	for (const struct sequence *one = group->alternatives; one != NULL && spend(matcher, 1);
		one = one->next) {
		const struct positions more = run(matcher, one, start);

		add_all(ends, &more);
	}
	if (group->operator_ == '!') {
		const struct positions reachable = from_on(matcher, start);

		for (size_t i = 0; i < WORDS; i++)
			ends->word[i] = reachable.word[i] & ~ends->word[i];
	}
	return ends;
}

/* No end precedes its start, so one ascending pass finds all repetitions. After a star, glibc lets no
 * group start at the end of the text, and stored patterns such as "*!(*x)" depend on that. */
static struct positions after_group(
	struct matcher *matcher, struct item *group, const struct positions *starts)
{
	const bool repeats = group->operator_ == '*' || group->operator_ == '+';
	struct positions ends = {{0}};

	if (group->ends == NULL && spend(matcher, CALL_STEPS * (matcher->length + 1)))
		group->ends = arena_alloc(&matcher->arena, (matcher->length + 1) * sizeof ends);
	for (size_t at = lowest(starts); at <= matcher->length && spend(matcher, 1); at++)
		if ((has(starts, at) && !(group->follows_star && at == matcher->length)) ||
			(repeats && has(&ends, at)))
			add_all(&ends, ends_of(matcher, group, at));
	if (group->operator_ == '*' || group->operator_ == '?')
		add_all(&ends, starts);
	return ends;
}

static struct positions after_byte(const struct item *item, const struct positions *starts)
{
	struct positions ends;
	uint64_t carry = 0;

	for (size_t i = 0; i < WORDS; i++) {
		const uint64_t fitting = starts->word[i] & item->fits.word[i];

		ends.word[i] = fitting << 1 | carry;
		carry = fitting >> 63;
	}
	return ends;
}

/* Returns the positions at which the sequence can end. */
static struct positions run(struct matcher *matcher, const struct sequence *sequence, size_t start)
{
	struct positions set = {{0}};

	add(&set, start);
	for (struct item *item = sequence->first;
		item != NULL && lowest(&set) != SIZE_MAX && spend(matcher, 1); item = item->next) {
		switch (item->kind) {
		case ITEM_BYTE: set = after_byte(item, &set); break;
		case ITEM_STAR: set = from_on(matcher, lowest(&set)); break;
		case ITEM_GROUP: set = after_group(matcher, item, &set); break;
		}
	}
	return set;
}

enum extglob_result extglob_match(const char *pattern, const char *text, size_t *ret_steps)
{
	struct matcher matcher = {.text = text, .length = strnlen(text, EXTGLOB_TEXT_MAX)};

	matcher.has_given_up = text[matcher.length] != '\0';
	for (size_t i = 0; i < matcher.length; i++) {
		add(&matcher.of_byte[(uint8_t)text[i]], i);
		add(&matcher.of_any_byte, i);
	}
	matcher.all = matcher.of_any_byte;
	add(&matcher.all, matcher.length);
	const struct positions ends =
		run(&matcher, parse(&matcher, pattern, pattern + strlen(pattern), 0), 0);

	arena_fini(&matcher.arena);
	if (ret_steps != NULL)
		*ret_steps = matcher.steps;
	if (matcher.has_given_up)
		return EXTGLOB_UNDECIDED;
	return has(&ends, matcher.length) ? EXTGLOB_MATCH : EXTGLOB_MISMATCH;
}

/* proto/filter/filter_value.h: one value of a condition, and the texts that it matches. Pure. */
#ifndef PROTO_FILTER_FILTER_VALUE_H
#define PROTO_FILTER_FILTER_VALUE_H

#include "proto/base/arena.h"
#include "proto/base/ip.h"
#include "proto/filter/filter_error.h"
#include "proto/filter/filter_key.h"

#include <stdint.h>

/* A shell pattern whose first bracket may be a range of numbers. Pure.
 *
 * n[08-10] stands for n08, n09 and n10: each number has at least as many digits as the first. */

#define FILTER_HOSTS_MAX     10000 /* of a range, and of one change: the size of the largest rollout */
#define FILTER_PATTERN_BYTES 256
#define FILTER_NO_NUMBER     UINT32_MAX

/* One without a range has the single number 0. */
struct filter_pattern {
	const char *text;
	const char *suffix; /* what follows the range; NULL: there is no range */
	uint32_t first, last;
	int digits, prefix_bytes;
	bool has_wildcards; /* besides the range */
	bool ignores_case;  /* for the caller to set */
};

/* The pattern borrows `text`. */
bool filter_pattern_parse(
	const char *text, struct filter_pattern *ret_pattern, struct filter_error *ret_error);
/* The pattern with this number in place of its range. The result may be in `buffer`. */
const char *filter_pattern_expand(
	const struct filter_pattern *pattern, uint32_t number, char buffer[FILTER_PATTERN_BYTES]);
/* The lowest number, from `from` on, with which the text matches; or FILTER_NO_NUMBER. */
uint32_t filter_pattern_number(
	const struct filter_pattern *pattern, const char *text, uint32_t from);
bool filter_pattern_matches(const struct filter_pattern *pattern, const char *text);

struct filter_value {
	enum filter_key key;
	const char *text; /* without backslashes */
	bool is_none;     /* it stands for the hosts that have no value */
	/* Nothing but the site's hosts can show that it is spelled correctly, so one must have it. */
	bool must_occur;
	struct filter_pattern pattern;
	uint64_t low, high;
	ipaddr network;
	unsigned prefix;
};

/* The value borrows `text`, and memory of the arena. */
bool filter_value_parse(enum filter_key key, const char *text, struct arena *arena,
	struct filter_value *ret_value, struct filter_error *ret_error);
bool filter_value_matches(const struct filter_value *value, const char *text);
/* The term that selects exactly this text, or no value if it is empty. With `is_for_line`, it has the
 * quotes that filter_add_line() needs. The caller frees it. */
char *filter_value_term(enum filter_key key, const char *text, bool is_for_line);

#endif

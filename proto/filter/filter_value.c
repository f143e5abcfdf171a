#include "proto/filter/filter_value.h"

#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NONE "none"

static const char *unescape(struct arena *arena, const char *text)
{
	char *plain = arena_alloc(arena, strlen(text) + 1), *out = plain;

	for (const char *at = text; *at != '\0'; at++) {
		at += at[0] == '\\' && at[1] != '\0';
		*out++ = *at;
	}
	return plain;
}

/* Addresses are compared in the spelling of lists. */
static const char *respell(enum filter_key key, const char *text, struct arena *arena)
{
	uint8_t mac[16];
	size_t bytes = 6;
	ipaddr ip;

	if (key == FILTER_MAC &&
		(text_mac_parse(text, mac) == 0 || text_hwaddr_parse(text, mac, &bytes) == 0))
		return text_hwaddr_format(mac, bytes, arena_alloc(arena, TEXT_HWADDR_BYTES));
	if ((key == FILTER_BMC || key == FILTER_TEXT) && text_ip_parse(text, &ip) == 0)
		return text_ip_format(ip, arena_alloc(arena, TEXT_IP_BYTES));
	return text;
}

static bool parse_pattern(struct filter_value *value, const char *text, struct filter_error *error)
{
	const char *open = strchr(text, '[');

	if (!filter_pattern_parse(text, &value->pattern, error))
		return false;
	/* A second bracket matches a single character, whatever it looks like. */
	if (open != NULL && (open == text || open[-1] != '\\') && strchr(open + 1, '[') != NULL)
		return filter_error_set(error, FILTER_INVALID,
			"'%s' has several brackets: write several values, separated by commas",
			text);
	value->pattern.ignores_case = filter_key_ignores_case(value->key);
	return true;
}

static bool parse_word(struct filter_value *value, struct filter_error *error)
{
	const char *words[FILTER_WORDS_MAX];
	const size_t count = filter_key_words(value->key, words);
	char text[200];
	struct strbuf all = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < count; i++) {
		if (strcmp(words[i], value->text) == 0) {
			value->is_none = strcmp(words[i], NONE) == 0;
			return true;
		}
		strbuf_item(&all, i + 1 < count ? ", " : " or ", "%s", words[i]);
	}
	filter_error_set(error, FILTER_INVALID, "%s is %s, not '%.63s'",
		filter_key_info(value->key)->name, text, value->text);
	return filter_error_suggest(error, suggest_nearest(value->text, words, count));
}

/* The language has no < and >, because a shell would silently take the condition for a redirection. */
static bool parse_number(
	struct filter_value *value, struct arena *arena, struct filter_error *error)
{
	const char *text = value->text, *dots = strstr(text, "..");
	const char *low = dots != NULL ? arena_copy(arena, text, (size_t)(dots - text)) : text;
	const char *high = dots != NULL ? dots + 2 : text;

	value->high = UINT64_MAX;
	value->must_occur = dots == NULL;
	if ((low[0] != '\0' || high[0] != '\0') &&
		(low[0] == '\0' || text_u64_parse(low, UINT64_MAX, &value->low) == 0) &&
		(high[0] == '\0' || text_u64_parse(high, UINT64_MAX, &value->high) == 0) &&
		value->low <= value->high)
		return true;
	return filter_error_set(error, FILTER_INVALID,
		"%s is a number or an interval, such as 4, 2..8, 2.. or ..8, not '%.63s'",
		filter_key_info(value->key)->name, text);
}

static bool parse_ip(struct filter_value *value, struct filter_error *error)
{
	if (text_cidr_parse(value->text, &value->network, &value->prefix) == 0)
		return ip_network(value->network, value->prefix) == value->network ||
		       filter_error_set(error, FILTER_INVALID,
			       "'%s' is neither an address nor a prefix: write %s or %s",
			       value->text, TEXT_IP(value->network),
			       TEXT_CIDR(ip_network(value->network, value->prefix), value->prefix));
	if (text_ip_parse(value->text, &value->network) != 0)
		return filter_error_set(error, FILTER_INVALID,
			"ip is an address or a prefix, such as 10.20.0.0/24, not '%.63s'",
			value->text);
	value->prefix = ip_bits(value->network);
	return true;
}

bool filter_value_parse(enum filter_key key, const char *text, struct arena *arena,
	struct filter_value *ret_value, struct filter_error *ret_error)
{
	const struct filter_key_info *info = filter_key_info(key);

	if (text[0] == '\0')
		return filter_error_set(ret_error, FILTER_INVALID,
			"a value of %s is empty; for hosts without one, write %s=" NONE, info->name,
			info->name);
	text = respell(key, text, arena);
	*ret_value = (struct filter_value){.key = key, .text = unescape(arena, text)};
	if (info->type == FILTER_TYPE_WORD)
		return parse_word(ret_value, ret_error);
	ret_value->is_none = info->type != FILTER_TYPE_PART && strcmp(text, NONE) == 0;
	if (ret_value->is_none || info->type == FILTER_TYPE_OBJECT)
		return true;
	ret_value->must_occur = true;
	if (info->type == FILTER_TYPE_NUMBER)
		return parse_number(ret_value, arena, ret_error);
	if (info->type == FILTER_TYPE_IP)
		return parse_ip(ret_value, ret_error);
	return info->type == FILTER_TYPE_PART || parse_pattern(ret_value, text, ret_error);
}

bool filter_value_matches(const struct filter_value *value, const char *text)
{
	uint64_t number;
	ipaddr ip;

	if (value->is_none)
		return false;
	switch (filter_key_info(value->key)->type) {
	case FILTER_TYPE_PATTERN: return filter_pattern_matches(&value->pattern, text);
	case FILTER_TYPE_PART: return strcasestr(text, value->text) != NULL;
	case FILTER_TYPE_NUMBER:
		return text_u64_parse(text, value->high, &number) == 0 && number >= value->low;
	case FILTER_TYPE_IP:
		return text_ip_parse(text, &ip) == 0 && ip_in(ip, value->network, value->prefix);
	case FILTER_TYPE_WORD:
	case FILTER_TYPE_OBJECT: break;
	}
	return strcmp(text, value->text) == 0;
}

char *filter_value_term(enum filter_key key, const char *text, bool is_for_line)
{
	const char *quote = is_for_line && strpbrk(text, " \t\r\n") != NULL ? "\"" : "";
	struct strbuf term = {0};

	strbuf_printf(&term, "%s=%s", filter_key_info(key)->name, text[0] == '\0' ? NONE : quote);
	if (strcmp(text, NONE) == 0)
		strbuf_add_char(&term, '\\');
	for (const char *at = text; *at != '\0'; at++) {
		if (strchr("\\\"*?[]", *at) != NULL || (at[0] == ',' && at[1] != ' '))
			strbuf_add_char(&term, '\\');
		strbuf_add_char(&term, *at);
	}
	strbuf_add(&term, quote);
	return strbuf_take(&term);
}

#define STARS_MAX  8
#define DIGITS_MAX 9

static void read_range(struct filter_pattern *pattern)
{
	const char *open = strchr(pattern->text, '[');
	char first[DIGITS_MAX + 1], last[DIGITS_MAX + 1];
	int bytes = 0;

	if (open == NULL || sscanf(open, "[%9[0-9]-%9[0-9]]%n", first, last, &bytes) != 2 ||
		bytes == 0)
		return;
	pattern->digits = (int)strlen(first);
	pattern->prefix_bytes = (int)(open - pattern->text);
	pattern->suffix = open + bytes;
	pattern->first = (uint32_t)strtoul(first, NULL, 10);
	pattern->last = (uint32_t)strtoul(last, NULL, 10);
}

/* As a pattern, n[1-3,10] would match single digits, and so other hosts than were meant. */
static bool has_list_of_numbers(const char *text)
{
	const char *open = strchr(text, '[');
	const size_t bytes = open != NULL ? strspn(open + 1, "0123456789,-") : 0;

	if (bytes == 0 || open[bytes + 1] != ']' || memchr(open + 1, ',', bytes) == NULL)
		return false;
	for (size_t i = 1; i < bytes; i++)
		if (strspn(open + i, "0123456789") > 1)
			return true;
	return false;
}

bool filter_pattern_parse(
	const char *text, struct filter_pattern *ret_pattern, struct filter_error *ret_error)
{
	struct filter_pattern pattern = {.text = text};
	char buffer[FILTER_PATTERN_BYTES];
	size_t stars = 0;

	for (const char *at = strchr(text, '*'); at != NULL; at = strchr(at + 1, '*'))
		stars++;
	if (strlen(text) >= FILTER_PATTERN_BYTES || stars > STARS_MAX)
		return filter_error_set(ret_error, FILTER_INVALID,
			"'%.63s' is too long: at most %d characters are allowed, including at most %d *",
			text, FILTER_PATTERN_BYTES - 1, STARS_MAX);
	if (has_list_of_numbers(text))
		return filter_error_set(ret_error, FILTER_INVALID,
			"'%s': write each range as its own argument, such as 'n[01-04]' n07", text);
	read_range(&pattern);
	if (pattern.first > pattern.last || pattern.last - pattern.first >= FILTER_HOSTS_MAX)
		return filter_error_set(ret_error, FILTER_INVALID,
			"'%s': write the lower number first, and at most %d numbers", text,
			FILTER_HOSTS_MAX);
	pattern.has_wildcards = strpbrk(filter_pattern_expand(&pattern, 0, buffer), "*?[") != NULL;
	*ret_pattern = pattern;
	return true;
}

const char *filter_pattern_expand(
	const struct filter_pattern *pattern, uint32_t number, char buffer[FILTER_PATTERN_BYTES])
{
	if (pattern->suffix == NULL)
		return pattern->text;
	snprintf(buffer, FILTER_PATTERN_BYTES, "%.*s%0*" PRIu32 "%s", pattern->prefix_bytes,
		pattern->text, pattern->digits, number, pattern->suffix);
	return buffer;
}

static bool matches_with(const struct filter_pattern *pattern, uint32_t number, const char *text)
{
	char buffer[FILTER_PATTERN_BYTES];

	return fnmatch(filter_pattern_expand(pattern, number, buffer), text,
		       pattern->ignores_case ? FNM_CASEFOLD : 0) == 0;
}

/* Tries each number that is written in the text, instead of each number of the range. */
uint32_t filter_pattern_number(
	const struct filter_pattern *pattern, const char *text, uint32_t from)
{
	uint32_t lowest = FILTER_NO_NUMBER;

	if (pattern->suffix == NULL)
		return from == 0 && matches_with(pattern, 0, text) ? 0 : FILTER_NO_NUMBER;
	for (const char *start = text; *start != '\0'; start++) {
		const int most = *start == '0' ? pattern->digits : DIGITS_MAX;
		uint32_t number = 0;

		for (int i = 0; i < most && start[i] >= '0' && start[i] <= '9'; i++) {
			number = 10 * number + (uint32_t)(start[i] - '0');
			if (i + 1 >= pattern->digits && number >= pattern->first &&
				number <= pattern->last && number >= from && number < lowest &&
				matches_with(pattern, number, text))
				lowest = number;
		}
	}
	return lowest;
}

bool filter_pattern_matches(const struct filter_pattern *pattern, const char *text)
{
	return filter_pattern_number(pattern, text, 0) != FILTER_NO_NUMBER;
}

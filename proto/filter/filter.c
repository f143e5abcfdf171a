#include "proto/filter/filter.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/field/rule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define USE(name)      PXE__SELECT_FOR__SELECT_##name
#define LINE_BYTES_MAX 8192 /* also of a word */
#define SPACES         " \t\r\n"
#define NAME_LETTERS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

void filter_fini(struct filter *filter)
{
	free(filter->selectors);
	free(filter->conditions);
	free(filter->values);
	arena_fini(&filter->arena);
	*filter = (struct filter){0};
}

bool filter_is_condition(const char *word)
{
	return word[strcspn(word, "=[")] == '=';
}

bool filter_is_plain(const char *word)
{
	return word[0] != '@' && strpbrk(word, "*?[=") == NULL;
}

/* ---- conditions */

static void begin_condition(struct filter *filter, enum filter_key key, bool is_negated)
{
	ARRAY_PUSH(filter->conditions, filter->condition_count,
		(struct filter_condition){
			key, is_negated, filter->value_count, filter->value_count});
}

static bool add_value(struct filter *filter, const char *text, struct filter_error *error)
{
	struct filter_condition *condition = &filter->conditions[filter->condition_count - 1];
	struct filter_value value;

	if (filter->value_count == FILTER_VALUES_MAX)
		return filter_error_set(error, FILTER_INVALID,
			"the conditions have more than %d values: use ranges or patterns",
			FILTER_VALUES_MAX);
	if (!filter_value_parse(condition->key, text, &filter->arena, &value, error))
		return false;
	ARRAY_PUSH(filter->values, filter->value_count, value);
	condition->end++;
	return true;
}

/* A comma before a space belongs to the value, as in "VMware, Inc.". */
static bool add_values(struct filter *filter, char *text, struct filter_error *error)
{
	for (char *at = text; *at != '\0'; at++) {
		if (at[0] == '\\' && at[1] != '\0') {
			at++;
		} else if (at[0] == ',' && at[1] != ' ') {
			*at = '\0';
			if (!add_value(filter, text, error))
				return false;
			text = at + 1;
		}
	}
	return add_value(filter, text, error);
}

/* No host has two phases, so phase=armed phase=failed is meant as an alternative. */
static bool is_repeated(const struct filter *filter, enum filter_key key)
{
	const bool is_single =
		key == FILTER_PROFILE ||
		(filter_key_info(key)->type == FILTER_TYPE_WORD && key != FILTER_DISK_TYPE);

	for (size_t i = 0; is_single && i < filter->condition_count; i++)
		if (filter->conditions[i].key == key && !filter->conditions[i].is_negated)
			return true;
	return false;
}

static bool add_condition(struct filter *filter, char *word, struct filter_error *error)
{
	char *equals = strchr(word, '=');
	const bool is_negated = equals > word && equals[-1] == '!';
	enum filter_key key;

	equals[is_negated ? -1 : 0] = '\0';
	if (word[0] == '\0' || strpbrk(word, SPACES) != NULL)
		return filter_error_set(error, FILTER_INVALID,
			"write each condition as one word, KEY=VALUE, without spaces around the =");
	if (!filter_key_parse(word, &key, error))
		return false;
	if (!is_negated && is_repeated(filter, key))
		return filter_error_set(error, FILTER_INVALID,
			"%s is given twice, but all conditions must hold; for either value, write %s=A,B",
			word, word);
	begin_condition(filter, key, is_negated);
	return add_values(filter, equals + 1, error);
}

/* ---- selectors */

/* Beside a set of hosts, such a word may be what is left of a condition that was to narrow it. */
bool filter_needs_host(const struct filter *filter, const char *name)
{
	return filter->condition_count > 0 ||
	       (filter->has_sets && (!rule_is_name(name) || filter_key_is_reserved(name)));
}

/* The key that the word needs for this use; or NULL. */
static const char *missing_key(const char *word, Pxe__SelectFor use)
{
	uint8_t mac[6];
	unsigned prefix;
	ipaddr ip;

	if (text_cidr_parse(word, &ip, &prefix) == 0)
		return "ip";
	if (!filter_is_plain(word) && strchr(word, ':') != NULL)
		return "mac";
	if (use == USE(LIST))
		return NULL;
	return text_mac_parse(word, mac) == 0 ? "mac" : text_ip_parse(word, &ip) == 0 ? "ip" : NULL;
}

bool filter_refuse_name(
	const char *name, const char *nearest, Pxe__SelectFor use, struct filter_error *ret_error)
{
	const char *key = missing_key(name, use);

	if (key != NULL)
		return filter_error_set(ret_error, FILTER_UNKNOWN,
			"there is no host '%s'; did you mean '%s=%s'?", name, key, name);
	if (filter_key_is_reserved(name))
		return filter_error_set(ret_error, FILTER_UNKNOWN,
			"there is no host '%s'; write a condition as KEY=VALUE, such as phase=failed",
			name);
	filter_error_set(ret_error, FILTER_UNKNOWN, "there is no host '%s'%s", name,
		use != USE(LIST) && nearest == NULL && rule_is_name(name)
			? "; for a DNS name or a serial number, write name= or serial= before it"
			: "");
	return filter_error_suggest(ret_error, nearest);
}

bool filter_refuse_empty(const struct filter_selector *selector, uint32_t number,
	Pxe__SelectFor use, struct filter_error *ret_error)
{
	char buffer[FILTER_PATTERN_BYTES];

	if (selector->group == NULL)
		return filter_error_set(ret_error, FILTER_NO_HOST, "no host matches '%s'",
			filter_pattern_expand(&selector->pattern, number, buffer));
	if (use == USE(INTERRUPT))
		return filter_error_set(
			ret_error, FILTER_NO_HOST, "no host names the group '%s'", selector->group);
	return filter_error_set(
		ret_error, FILTER_NO_MEMBERS, "no host belongs to a group '%s'", selector->group);
}

/* Anything may stand between brackets. */
static bool may_match_a_name(const char *pattern)
{
	const char *rest = pattern + strspn(pattern, NAME_LETTERS "*?\\"),
		   *close = strrchr(rest, ']');

	if (rest[0] == '[' && close != NULL)
		rest = close + 1 + strspn(close + 1, NAME_LETTERS "*?\\");
	return rest[0] == '\0' && pattern[0] != '-';
}

static bool add_selector(struct filter *filter, const char *word, struct filter_error *error)
{
	struct filter_selector selector = {.group = word[0] == '@' ? word + 1 : NULL};

	if (filter->selector_count == FILTER_SELECTORS_MAX)
		return filter_error_set(
			error, FILTER_INVALID, "more than %d hosts are selected", FILTER_HOSTS_MAX);
	if (selector.group != NULL && !rule_is_name(selector.group))
		return filter_error_set(error, FILTER_INVALID,
			"'%.64s': write the name of one group after the @", word);
	if (selector.group == NULL && !filter_pattern_parse(word, &selector.pattern, error))
		return false;
	if (selector.group == NULL && !filter_is_plain(word) && !may_match_a_name(word))
		return filter_refuse_name(word, NULL, USE(LIST), error);
	filter->has_sets = filter->has_sets || !filter_is_plain(word);
	ARRAY_PUSH(filter->selectors, filter->selector_count, selector);
	return true;
}

/* ---- words and lines */

/* Refuses what other filter languages would take for a condition. */
static bool check_syntax(const char *word, struct filter_error *error)
{
	const size_t bytes = strcspn(word, "=[<>:");
	char key[32];

	if (word[0] == '\0')
		return filter_error_set(error, FILTER_INVALID,
			"a host name or condition is empty; for all hosts, write '*'");
	if (word[0] == '!')
		return filter_error_set(error, FILTER_INVALID,
			"'%.63s': to leave hosts out, write KEY!=VALUE, such as name!=n07 or group!=db",
			word);
	if (word[bytes] == '<' || word[bytes] == '>')
		return filter_error_set(error, FILTER_INVALID,
			"'%.63s': write an interval, such as memory_gib=64.. or disks=..2", word);
	if (word[bytes] != ':')
		return true;
	snprintf(key, sizeof key, "%.*s", (int)bytes, word);
	return !filter_key_is_reserved(key) ||
	       filter_error_set(error, FILTER_INVALID,
		       "'%.63s' is not a condition; did you mean '%s=%.63s'?", word, key,
		       word + bytes + 1);
}

/* `word` is in the arena. */
static bool add_term(struct filter *filter, char *word, bool is_search, struct filter_error *error)
{
	if (!check_syntax(word, error))
		return false;
	if (filter_is_condition(word))
		return add_condition(filter, word, error);
	if (!is_search || !filter_is_plain(word))
		return add_selector(filter, word, error);
	begin_condition(filter, FILTER_TEXT, false);
	if (!add_value(filter, word, error))
		return false;
	filter->values[filter->value_count - 1].must_occur = false;
	return true;
}

static bool check_length(const char *text, struct filter_error *error)
{
	return strlen(text) <= LINE_BYTES_MAX ||
	       filter_error_set(error, FILTER_INVALID,
		       "'%.63s' is too long: at most %d characters are allowed", text,
		       LINE_BYTES_MAX);
}

/* An empty word is a name that no host has. */
static bool add_word(struct filter *filter, const char *word, struct filter_error *ret_error)
{
	if (word[0] == '\0')
		return add_selector(filter, "", ret_error);
	return check_length(word, ret_error) &&
	       add_term(filter, arena_copy(&filter->arena, word, strlen(word)), false, ret_error);
}

/* Copies a word without its quotes, and returns what follows it. NULL: a quote is not closed. */
static const char *take_word(const char *at, char *ret_word)
{
	bool is_quoted = false;

	for (; *at != '\0' && (is_quoted || strchr(SPACES, *at) == NULL); at++) {
		if (*at == '"') {
			is_quoted = !is_quoted;
			continue;
		}
		if (at[0] == '\\' && at[1] != '\0')
			*ret_word++ = *at++;
		*ret_word++ = *at;
	}
	*ret_word = '\0';
	return is_quoted ? NULL : at;
}

static bool add_terms(
	struct filter *filter, const char *line, bool is_search, struct filter_error *error)
{
	if (!check_length(line, error))
		return false;
	char *words = arena_alloc(&filter->arena, strlen(line) + 1);

	for (const char *at = line + strspn(line, SPACES); *at != '\0'; at += strspn(at, SPACES)) {
		char *word = words + (at - line);

		at = take_word(at, word);
		if (at == NULL)
			return filter_error_set(error, FILTER_INVALID, "a closing \" is missing");
		if (!add_term(filter, word, is_search, error))
			return false;
	}
	return true;
}

bool filter_add_line(struct filter *filter, const char *line, struct filter_error *ret_error)
{
	return line[strspn(line, SPACES)] == '\0' ? check_syntax("", ret_error)
						  : add_terms(filter, line, false, ret_error);
}

/* Reads a MAC address as logs, labels and PXELINUX's file names have it: without leading zeros, with
 * spaces, or after the hardware type 01. */
static bool respell_mac(const char *line, char ret_text[TEXT_HWADDR_BYTES])
{
	uint8_t bytes[7];
	size_t count = 0;

	while (*line != '\0') {
		const size_t digits = strspn(line, "0123456789abcdefABCDEF");

		if (digits == 0 || digits > 2 || count == sizeof bytes ||
			strchr(":-._ ", line[digits]) == NULL)
			return false;
		bytes[count++] = (uint8_t)strtoul(line, NULL, 16);
		line += digits + (line[digits] != '\0');
	}
	if (count < 6 || (count == 7 && bytes[0] != 1))
		return false;
	text_hwaddr_format(bytes + count - 6, 6, ret_text);
	return true;
}

bool filter_add_search(struct filter *filter, const char *line, struct filter_error *ret_error)
{
	char mac[TEXT_HWADDR_BYTES];

	return add_terms(filter, respell_mac(line, mac) ? mac : line, true, ret_error);
}

static bool check_change(const struct filter *filter, struct filter_error *ret_error)
{
	/* Otherwise "$HOSTS locked=no" would select the whole site if the variable is empty. */
	if (filter->selector_count == 0)
		return filter_error_set(ret_error, FILTER_INVALID,
			"conditions only narrow a selection: add names, a range, @GROUP, or '*' for all hosts");
	for (size_t i = 0; i < filter->condition_count; i++)
		if (filter->conditions[i].key == FILTER_TEXT)
			return filter_error_set(ret_error, FILTER_INVALID,
				"text= is only for lists: use an exact key, such as name, mac, ip or serial");
	return true;
}

bool filter_parse(struct filter *filter, const Pxe__Select *select, struct filter_error *ret_error)
{
	if ((unsigned)select->use > USE(LIST))
		return filter_error_set(ret_error, FILTER_INVALID,
			"this node does not know that kind of selection; is pxectl newer than the node?");
	if (select->n_words == 0)
		return check_syntax("", ret_error);
	for (size_t i = 0; i < select->n_words; i++) {
		if (add_word(filter, select->words[i], ret_error))
			continue;
		/* A change reports a malformed group with the exit code of a missing one. */
		if (select->words[i][0] == '@' && select->use != USE(LIST))
			ret_error->problem = FILTER_UNKNOWN;
		return false;
	}
	for (size_t i = 0; i < select->n_words; i++)
		if (select->words[i][0] == '\0' &&
			(select->use == USE(LIST) || filter_needs_host(filter, "")))
			return check_syntax("", ret_error);
	return select->use == USE(LIST) || check_change(filter, ret_error);
}

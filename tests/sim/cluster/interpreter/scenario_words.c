#include "tests/sim/cluster/interpreter/scenario_words.h"

#include "proto/base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void words_complain(struct words *words, const char *format, ...)
{
	struct scenario *scenario = words->scenario;
	va_list args;
	int at;

	if (words->bad)
		return;
	words->bad = true;
	at = snprintf(scenario->error, sizeof scenario->error, "%s:%u: ", scenario->path,
		scenario->number);
	va_start(args, format);
	vsnprintf(scenario->error + at, sizeof scenario->error - (size_t)at, format, args);
	va_end(args);
}

const char *words_peek(const struct words *words)
{
	return words->at < words->count ? words->word[words->at] : "";
}

const char *words_next(struct words *words)
{
	if (words->at >= words->count) {
		words_complain(words, "the line ends too early");
		return "";
	}
	return words->word[words->at++];
}

bool words_take(struct words *words, const char *word)
{
	if (strcmp(words_peek(words), word) != 0)
		return false;
	words->at++;
	return true;
}

bool words_take_two(struct words *words, const char *first, const char *second)
{
	if (words->at + 1 >= words->count || strcmp(words->word[words->at], first) != 0 ||
		strcmp(words->word[words->at + 1], second) != 0)
		return false;
	words->at += 2;
	return true;
}

/* ---- values */

uint64_t words_time_ms(struct words *words)
{
	static const struct {
		const char *name;
		uint64_t ms;
	} units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
	const char *word = words_next(words);
	char *end;
	unsigned long long value = strtoull(word, &end, 10);

	for (size_t i = 0; end != word && i < sizeof units / sizeof units[0]; i++)
		if (strcmp(end, units[i].name) == 0 && value < 1000000000)
			return value * units[i].ms;
	words_complain(words, "a time such as 250ms, 3s, 2m, 1h was expected, not '%s'", word);
	return 0;
}

uint32_t words_seconds(struct words *words)
{
	uint64_t ms = words_time_ms(words);

	if (ms % 1000 != 0)
		words_complain(words, "whole seconds were expected");
	return (uint32_t)(ms / 1000);
}

unsigned words_number(struct words *words, unsigned low, unsigned high)
{
	const char *word = words_next(words);
	char *end;
	unsigned long value = strtoul(word, &end, 10);

	if (end == word || *end != '\0' || value < low || value > high) {
		words_complain(
			words, "a number from %u to %u was expected, not '%s'", low, high, word);
		return low;
	}
	return (unsigned)value;
}

bool words_numbered(
	const char *word, char letter, unsigned max, unsigned *ret, const char **ret_end)
{
	char *end;

	if (word[0] != letter || word[1] < '1' || word[1] > '9')
		return false;
	unsigned long value = strtoul(word + 1, &end, 10);
	if (value > max)
		return false;
	*ret = (unsigned)value - 1;
	*ret_end = end;
	return true;
}

bool words_is_client(const char *word)
{
	const char *end;
	unsigned at;

	return words_numbered(word, 'c', SIM_CLIENTS_MAX, &at, &end) && *end == '\0';
}

void words_note_client(struct scenario *scenario, unsigned client)
{
	if (client >= scenario->client_count)
		scenario->client_count = client + 1;
}

unsigned words_client(struct words *words)
{
	const char *word = words_next(words), *end = "";
	unsigned client = 0;

	if (!words_numbered(word, 'c', SIM_CLIENTS_MAX, &client, &end) || *end != '\0')
		words_complain(words, "a client such as c1 was expected, not '%s'", word);
	words_note_client(words->scenario, client);
	return client;
}

bool words_find_alias(const struct scenario *scenario, const char *word, unsigned *ret)
{
	for (unsigned i = 0; i < scenario->alias_count; i++) {
		if (strcmp(scenario->alias[i], word) == 0) {
			*ret = i;
			return true;
		}
	}
	return false;
}

static bool words_read_node(struct scenario *scenario, const char *word, struct scenario_node *ret)
{
	const char *end;

	*ret = (struct scenario_node){.kind = SCENARIO_NODE_NUMBER};
	if (words_numbered(word, 'n', SIM_NODES_MAX, &ret->at, &end))
		return *end == '\0';
	if (strcmp(word, "leader") == 0)
		ret->kind = SCENARIO_NODE_LEADER;
	else if (strcmp(word, "follower") == 0)
		ret->kind = SCENARIO_NODE_FOLLOWER;
	else if (strcmp(word, "other") == 0)
		ret->kind = SCENARIO_NODE_OTHER;
	else if (word[0] == '@' && words_numbered(word + 1, 'c', SIM_CLIENTS_MAX, &ret->at, &end))
		ret->kind = SCENARIO_NODE_ANSWERED;
	else if (strncmp(word, "holder", 6) == 0 && word[6] >= '1' &&
		 word[6] < '1' + SIM_SERVICES_MAX && word[7] == '\0')
		*ret = (struct scenario_node){SCENARIO_NODE_HOLDER, (unsigned)(word[6] - '1')};
	else if (words_find_alias(scenario, word, &ret->at))
		ret->kind = SCENARIO_NODE_ALIAS;
	else
		return false;
	return true;
}

struct scenario_node words_node(struct words *words)
{
	struct scenario_node node = {.kind = SCENARIO_NODE_NUMBER};
	const char *word = words_next(words);

	if (!words_read_node(words->scenario, word, &node))
		words_complain(words,
			"a node was expected (n1, leader, follower, other, @c1, holder1, or a name "
			"that 'call' gave), not '%s'",
			word);
	return node;
}

bool words_read_ip(struct scenario *scenario, const char *word, struct scenario_ip *ret)
{
	const char *end;

	*ret = (struct scenario_ip){.ip = 0};
	if (words_numbered(word, 'c', SIM_CLIENTS_MAX, &ret->client, &end) &&
		strcmp(end, ".ip") == 0) {
		ret->of_client = true;
		words_note_client(scenario, ret->client);
		return true;
	}
	return text_ip4_parse(word, &ret->ip) == 0 && ret->ip != 0;
}

struct scenario_ip words_ip(struct words *words)
{
	struct scenario_ip ip = {.ip = 0};
	const char *word = words_next(words);

	if (!words_read_ip(words->scenario, word, &ip))
		words_complain(words,
			"an address such as 10.1.0.12 or c2.ip was expected, not '%s'", word);
	return ip;
}

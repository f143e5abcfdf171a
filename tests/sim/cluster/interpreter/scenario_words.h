/* scenario_words.h: the words of a scenario's line, one after the other, as what
 * they mean. The first that makes no sense is told in scenario->error; what is read after it is
 * empty.
 */
#ifndef TESTS_SIM_CLUSTER_INTERPRETER_SCENARIO_WORDS_H
#define TESTS_SIM_CLUSTER_INTERPRETER_SCENARIO_WORDS_H

#include "tests/sim/cluster/interpreter/scenario.h"

/* The words of one line; reading stops at the first error. */
struct words {
	struct scenario *scenario;
	char *word[SCENARIO_WORDS_MAX];
	unsigned count, at;
	bool bad;
};

void words_complain(struct words *words, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
const char *words_peek(const struct words *words);
const char *words_next(struct words *words);
/* Takes the word if it is next. */
bool words_take(struct words *words, const char *word);
bool words_take_two(struct words *words, const char *first, const char *second);
/* 250ms, 3s, 2m, 1h, 1d: milliseconds. */
uint64_t words_time_ms(struct words *words);
uint32_t words_seconds(struct words *words);
unsigned words_number(struct words *words, unsigned low, unsigned high);
/* "c3" -> 2; *ret_end: what follows it in the word. */
bool words_numbered(
	const char *word, char letter, unsigned max, unsigned *ret, const char **ret_end);
bool words_is_client(const char *word);
void words_note_client(struct scenario *scenario, unsigned client);
unsigned words_client(struct words *words);
bool words_find_alias(const struct scenario *scenario, const char *word, unsigned *ret);
struct scenario_node words_node(struct words *words);
/* 10.1.0.12, or c2.ip. */
bool words_read_ip(struct scenario *scenario, const char *word, struct scenario_ip *ret);
struct scenario_ip words_ip(struct words *words);

#endif

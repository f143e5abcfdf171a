/* proto/rule/machine/wildcard.h: the patterns of group matches, compared in time linear in their length. Pure.
 *
 * "*" stands for any text and "?" for any byte. The case of ASCII letters is ignored. The text is
 * indexed once, and each byte of a pattern then advances all candidate positions in one pass over
 * at most WILDCARD_WORDS words, without backtracking.
 */
#ifndef PROTO_RULE_WILDCARD_H
#define PROTO_RULE_WILDCARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WILDCARD_TEXT_MAX 767 /* bytes */
#define WILDCARD_WORDS    (WILDCARD_TEXT_MAX / 64 + 1)

struct wildcard_text {
	size_t length, words;
	size_t steps;     /* words that wildcard_fits() has processed */
	uint8_t row[256]; /* of each byte in `positions`; row 0 is empty */
	uint64_t positions[256][WILDCARD_WORDS];
};

/* `text` has at most WILDCARD_TEXT_MAX bytes, and is not needed afterwards. */
void wildcard_text_init(struct wildcard_text *ret_text, const char *text);
bool wildcard_fits(struct wildcard_text *text, const char *pattern);

#endif

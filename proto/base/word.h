/* proto/base/word.h: the words of settings, as people write them. Pure. */
#ifndef PROTO_BASE_WORD_H
#define PROTO_BASE_WORD_H

#include <stdbool.h>

/* Compares two words, ignoring letter case, spaces and the characters '-', '_' and '='. */
bool word_is(const char *text, const char *word);

/* These accept yes, true, on, y, 1, enable and enabled, or their opposites, in any letter case.
 * "none" is neither, because generators write it for a missing value. `text` may be NULL. */
bool word_is_yes(const char *text);
bool word_is_no(const char *text);

#endif

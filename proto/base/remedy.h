/* proto/base/remedy.h: messages that state a fact and then its remedy, and can be taken apart again. Pure.
 *
 * The author of a message marks where its remedy begins: "pool %s is full: " REMEDY "enlarge it".
 * A terminal shows the whole message. The API and the web page use the parts.
 */
#ifndef PROTO_BASE_REMEDY_H
#define PROTO_BASE_REMEDY_H

#include <stddef.h>

#define REMEDY "\x1f"

/* Removes the mark from `message`. Returns the offset of the remedy, or 0 if there was no mark. */
size_t remedy_unmark(char *message);
/* The same, but returns the remedy: the end of `message`, which is empty if there was no mark. */
char *remedy_split(char *message);
/* Returns the length of the fact, without the punctuation that leads to the remedy. */
size_t remedy_fact_bytes(const char *message, size_t remedy_at);
/* The same, for a message that arrives together with `remedy`, a copy of its end. */
size_t remedy_bytes_before(const char *message, const char *remedy);

#endif

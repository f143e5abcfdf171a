/* proto/base/text_copy.h: a string copy for code that runs for every packet. Pure. */
#ifndef PROTO_BASE_TEXT_COPY_H
#define PROTO_BASE_TEXT_COPY_H

#include <assert.h>
#include <string.h>

/* Copies and truncates as snprintf() does with "%s", without its cost of several hundred
 * instructions. `capacity` includes the NUL. */
static inline void text_copy(char *buffer, size_t capacity, const char *text)
{
	assert(capacity > 0);
	if (memccpy(buffer, text, '\0', capacity) == NULL)
		buffer[capacity - 1] = '\0';
}

#endif

/* proto/value/identity.h: client and circuit identifiers as people write them. Pure. */
#ifndef PROTO_VALUE_IDENTITY_H
#define PROTO_VALUE_IDENTITY_H

#include <stddef.h>
#include <stdint.h>

/* "text:..", "hex:..", 0xaabb and aa:bb:cc are what they say; all else is text. 0 or -EINVAL. */
int identity_parse(const char *text, uint8_t *ret, size_t capacity, size_t *ret_bytes);

#endif

/* proto/value/value_diff.h: how two versions of an object differ, in the terms of a site file. Pure. */
#ifndef PROTO_VALUE_VALUE_DIFF_H
#define PROTO_VALUE_VALUE_DIFF_H

#include <protobuf-c/protobuf-c.h>

/* Visit each key ("ip", "vars.slot") whose value differs, in the order of the field table. A value
 * that is not set is "". One of the objects may be NULL. The texts are valid during the visit only.
 * Returns the number of such keys. `visit` may be NULL. */
size_t value_diff(const ProtobufCMessage *before, const ProtobufCMessage *after,
	void (*visit)(void *ctx, const char *key, const char *before, const char *after),
	void *ctx);

#endif

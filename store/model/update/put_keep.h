/* store/model/update/put_keep.h: the fields that an object keeps when a Put replaces it. Pure. */
#ifndef STORE_MODEL_UPDATE_PUT_KEEP_H
#define STORE_MODEL_UPDATE_PUT_KEEP_H

#include "proto/msg/records.pb-c.h"

/* Returns a heap copy of the Put's object with the fields of `old` that its flags name, or that its
 * writer does not know. Returns NULL if the object is complete as it is. `old` may be NULL. */
ProtobufCMessage *put_keep(const ProtobufCMessage *old, const Pxe__Put *put);

#endif

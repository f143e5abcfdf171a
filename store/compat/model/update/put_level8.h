/* store/compat/model/update/put_level8.h: what a Put.level below 8 means to 0.8.0. Pure.
 *
 * The API of 0.8.0 keeps `locked` and `erases` by stating a level that lacks these fields, and its nodes
 * commit any level that a client states. Every node must make the same object of such a Put, also if the
 * level of the state was raised after its proposal.
 */
#ifndef STORE_COMPAT_MODEL_UPDATE_PUT_LEVEL8_H
#define STORE_COMPAT_MODEL_UPDATE_PUT_LEVEL8_H

#include "proto/msg/records.pb-c.h"

/* Replaces Put.keep_protection by the level that has its effect in 0.8.0, which needs no
 * Put.replaces_machine, and the arming limit "none" by 0. */
void put_level8_encode(Pxe__Put *put);
/* As state_level_keep(), for the fields of levels 2 to 8. */
void put_level8_keep(uint32_t writer, const ProtobufCMessage *old, ProtobufCMessage *now);

#endif

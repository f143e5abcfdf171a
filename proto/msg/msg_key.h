/* proto/msg/msg_key.h: the suspension of an operator's key, at every feature level. Pure.
 *
 * Nodes below feature level 5 do not know Operator.suspended, but they refuse an expired key. At those
 * levels, a suspended key therefore stores its expiry time in seconds instead of milliseconds, which is
 * a time in 1970. Read the two fields through msg_key_decode().
 */
#ifndef PROTO_MSG_MSG_KEY_H
#define PROTO_MSG_MSG_KEY_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

/* Stands for a key without an expiry time. Version 0.5.0 stored 1 for every key and lost that time, so
 * such a key has simply expired. */
#define MSG_KEY_NEVER_S 2
#define MSG_KEY_MAX_S   UINT64_C(30000000000)

static inline bool msg_key_is_suspended_by_expiry(const Pxe__Operator *key)
{
	return key->expires_ms >= MSG_KEY_NEVER_S && key->expires_ms <= MSG_KEY_MAX_S;
}

/* Returns the key as level 5 would store it. The result borrows from `key`. */
static inline Pxe__Operator msg_key_decode(const Pxe__Operator *key)
{
	Pxe__Operator decoded = *key;

	if (msg_key_is_suspended_by_expiry(key)) {
		decoded.suspended = true;
		decoded.expires_ms =
			key->expires_ms == MSG_KEY_NEVER_S ? 0 : key->expires_ms * 1000;
	}
	return decoded;
}

#endif

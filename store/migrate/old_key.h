/* store/migrate/old_key.h: reads the suspended keys of formats 1 to 4, which format 8 may still hold.
 * Such a key stores its expiry time in seconds instead of milliseconds, which is a time in 1970. Pure. */
#ifndef STORE_MIGRATE_OLD_KEY_H
#define STORE_MIGRATE_OLD_KEY_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

/* Stands for a key without an expiry time. A key with the value 1 has lost its time, and has expired. */
#define OLD_KEY_NEVER_S 2
#define OLD_KEY_MAX_S   UINT64_C(30000000000)

static inline bool old_key_is(const Pxe__Operator *key)
{
	return key->expires_ms >= OLD_KEY_NEVER_S && key->expires_ms <= OLD_KEY_MAX_S;
}

/* Returns any key in the current form. The result borrows from `key`. */
static inline Pxe__Operator old_key_read(const Pxe__Operator *key)
{
	Pxe__Operator decoded = *key;

	if (old_key_is(key)) {
		decoded.suspended = true;
		decoded.expires_ms =
			key->expires_ms == OLD_KEY_NEVER_S ? 0 : key->expires_ms * 1000;
	}
	return decoded;
}

#endif

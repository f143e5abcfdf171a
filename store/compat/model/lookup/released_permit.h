/* store/compat/model/lookup/released_permit.h: recognises the profiles that `profile add-os` has made
 * from a shipped recipe below STATE_LEVEL_FACTS, when it could not store Profile.permit. Pure.
 * The answer decides what a try records, so it is frozen for that level. */
#ifndef STORE_COMPAT_MODEL_LOOKUP_RELEASED_PERMIT_H
#define STORE_COMPAT_MODEL_LOOKUP_RELEASED_PERMIT_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

/* Is it such a profile, does its recipe request a permit, and are its boot files, answers and
 * arguments unchanged? */
bool released_permit_is_promised(const Pxe__Profile *profile);

#endif

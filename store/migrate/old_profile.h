/* store/migrate/old_profile.h: what format 8 may still hold about the profiles of earlier formats. Pure.
 * The answers decide what a try records, so they must not change. */
#ifndef STORE_MIGRATE_OLD_PROFILE_H
#define STORE_MIGRATE_OLD_PROFILE_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

/* Up to format 6, `profile add-os` could not store Profile.permit. Did it make this profile from a recipe
 * that requests a permit, and are its boot files, answers and arguments unchanged? */
bool old_profile_promises_permit(const Pxe__Profile *profile);
/* The value from which a try of format 5 has computed the hash of its profile. */
uint64_t old_profile_hash_start(const Pxe__Host *host);

#endif

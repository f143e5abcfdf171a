/* proto/rule/profile/nbp.h: the boot files that a profile names (Profile.loaders), and where they are. Pure.
 *
 * An entry is for an architecture, or for one of the two kinds of client below. Its file is in the
 * profile's image, unless it is remote: a URL, or a name on the profile's next server. A remote file
 * is sent to clients as it is written, and the cluster never sees it being fetched.
 */
#ifndef PROTO_RULE_NBP_H
#define PROTO_RULE_NBP_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define NBP_ANY  "any"  /* every client without an entry of its own, PXE or not */
#define NBP_IPXE "ipxe" /* a client that already runs iPXE */

/* Is the entry's name NBP_ANY or NBP_IPXE? */
bool nbp_is_client_kind(const char *name);
/* The file of the entry with exactly this name; NULL: none. The profile may be NULL. */
const char *nbp_find(const Pxe__Profile *profile, const char *name);

/* "SCHEME://" and more (RFC 3986 §3.1). */
bool nbp_is_url(const char *file);
bool nbp_is_remote(const Pxe__Profile *profile, const char *file);
/* Does the profile have at least one remote file; at least one in its image? */
bool nbp_has_remote(const Pxe__Profile *profile);
bool nbp_has_local(const Pxe__Profile *profile);

/* Judges by the name of a boot file. Returns the firmware that it is likely for, "a BIOS" or "UEFI", if
 * that is not the firmware of this architecture (option 93), and otherwise NULL. */
const char *nbp_other_firmware(const char *file, uint16_t arch);

/* Does the profile set a next server or a server name? That alone makes a profile: its clients know
 * the name of their file. */
bool nbp_names_server(const Pxe__Profile *profile);
/* Can the profile be booted once? The cluster must see the boot begin, which it does not for remote
 * files, for the NBP_IPXE entry, and for a profile that names only a server. */
bool nbp_allows_once(const Pxe__Profile *profile);
/* Returns true if the profile has an NBP_IPXE entry, and no other remote file. A generated script can
 * then begin the one-time boot and start that entry. The profile may be NULL. */
bool nbp_allows_once_by_script(const Pxe__Profile *profile);

#endif

/* ctl/object/doubt.h: what the cluster takes and hardly anybody means: a lease of a second, half a
 * hardware address, a kernel that is in no image. Pure.
 *
 * Nothing is refused for it; commands tell it as a note, the site file's as a warning with its
 * place.
 */
#ifndef CTL_OBJECT_DOUBT_H
#define CTL_OBJECT_DOUBT_H

#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"
#include <stdbool.h>
#include <stddef.h>

#define DOUBT_BYTES 400

/* Of a field of the record ("match.mac": of one inside), and which of a list; the text says what to
 * do, too. */
typedef void doubt_tell(void *ctx, const char *field, size_t index, const char *text);

/* A subnet, pool, group, host, profile, or the settings. */
void doubt_object(const ProtobufCMessage *object, doubt_tell *tell, void *ctx);
/* Files that the profile names and this version of its image has not. */
void doubt_files(
	const Pxe__Profile *profile, const Pxe__ImageVersion *version, doubt_tell *tell, void *ctx);
/* The same for one path, which stands in `field`. */
void doubt_file(const char *path, const Pxe__ImageVersion *version, const char *field, size_t index,
	doubt_tell *tell, void *ctx);
/* As the nodes find it: by its path, or the only one that differs from it in case. NULL: none. */
const Pxe__ImageFile *doubt_find_file(const Pxe__ImageVersion *version, const char *path);

/* True, with a warning for a host that reserves it, if the address is one of the subnet's gateways. */
bool doubt_is_gateway(const Pxe__Subnet *subnet, ipaddr ip, char ret_text[DOUBT_BYTES]);

/* True, with a warning for the case that it has no pool, if the subnet is IPv6 and too small for
 * derived addresses. */
bool doubt_needs_pool(const Pxe__Subnet *subnet, char ret_text[DOUBT_BYTES]);

/* By its name. */
bool doubt_is_iso(const char *path);
/* True, with what to write instead, if the profile's kernel is an ISO. */
bool doubt_kernel_is_iso(const Pxe__Profile *profile, char ret_text[DOUBT_BYTES]);

#endif

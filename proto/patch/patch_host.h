/* proto/patch/patch_host.h: applies the options of `host add` and `host set` to a host. Pure. */
#ifndef PROTO_PATCH_PATCH_HOST_H
#define PROTO_PATCH_PATCH_HOST_H

#include "proto/base/text_set.h"
#include "proto/patch/patch.h"

#define PATCH_ADD_GROUP    "add-group"
#define PATCH_REMOVE_GROUP "remove-group"

/* Returns false, after reporting the error, unless each option exists and suits this many hosts. */
bool patch_host_check(const struct patch *patch, size_t host_count);
/* As patch_fields(). It also adds and removes groups, and requires that the host keeps an identity. */
bool patch_host(const struct patch *patch, Pxe__Host *host);
/* The groups of PATCH_ADD_GROUP or PATCH_REMOVE_GROUP. The caller releases the set. */
struct text_set patch_host_groups(const struct patch *patch, const char *option);

#endif

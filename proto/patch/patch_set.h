/* proto/patch/patch_set.h: turns a patch into the changes that write several hosts in one commit. Pure,
 * but uses the heap. */
#ifndef PROTO_PATCH_PATCH_SET_H
#define PROTO_PATCH_PATCH_SET_H

#include "proto/msg/admin.pb-c.h"
#include "proto/patch/patch_notes.h"

#define HOSTS_ACTION(name) PXE__HOSTS_ACTION__HOSTS_##name

struct patch_set {
	const struct patch *patch;
	size_t host_count; /* that are selected */
	uint8_t request_id[16];
	Pxe__Changes *changes; /* owns its hosts */
	size_t bytes;
	struct patch_notes notes;
};

/* The changes are refused unless the configuration is still at `revision`. Borrows the patch. */
void patch_set_init(struct patch_set *set, const struct patch *patch, size_t host_count,
	uint64_t revision, const uint8_t request_id[16]);
void patch_set_fini(struct patch_set *set);
/* Adds a patched copy of the host. Returns false after reporting the error through the patch. */
bool patch_set_add(struct patch_set *set, const Pxe__Host *host);
/* Adds a copy of the host as it is. */
Pxe__Put *patch_set_add_copy(struct patch_set *set, const Pxe__Host *host);

#endif

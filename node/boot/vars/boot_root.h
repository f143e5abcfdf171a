/* node/boot/vars/boot_root.h: the kernel arguments with which a diskless machine reads its root. Pure.
 *
 * The node completes them, because they depend on the initrd of the version that boots, on the machine's
 * card and MTU, and on the arguments of its host and groups.
 */
#ifndef NODE_BOOT_BOOT_ROOT_H
#define NODE_BOOT_BOOT_ROOT_H

#include "node/boot/vars/boot_vars.h"
#include "proto/base/strbuf.h"

/* Returns the unrendered `args` on the heap. They are unchanged unless `profile add --root` wrote them.
 * Returns NULL with ret_error if the initrd cannot load its root in the profile's way. */
char *boot_root_complete(const struct boot_vars *vars, const char *args, struct diag *ret_error);

/* Does any of these scopes have files? */
bool boot_root_has_files(const struct model_levels *levels);
/* Appends the IPv4 addresses and ports at which the machine fetches its files, separated by commas: its service
 * address, and then each node. */
void boot_root_add_servers(
	const struct boot_source *source, const struct boot_client *client, struct strbuf *out);

#endif

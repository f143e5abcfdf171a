/* proto/rule/profile/root_args.h: the files of a root image, and the kernel arguments that mount it. Pure,
 * but uses the heap.
 *
 * A profile is a root profile if its arguments begin with one of these texts, so they must not change.
 * The nodes adapt them to the image's initrd and to each machine (node/boot/vars/boot_root.h).
 */
#ifndef PROTO_RULE_ROOT_ARGS_H
#define PROTO_RULE_ROOT_ARGS_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define ROOT_IMAGE_KERNEL "vmlinuz"
#define ROOT_IMAGE_INITRD "initrd.img"
#define ROOT_IMAGE_TREE   "live/filesystem.squashfs"
#define ROOT_IMAGE_FACTS  "root.yaml"   /* a version with this file is a root */
#define ROOT_IMAGE_SYSTEM "root."       /* see root_system_file() */
#define ROOT_IMAGE_CLIENT "root.client" /* a version with this file has ROOT_CLIENT in its tree */
#define ROOT_CLIENT       "usr/lib/pxecluster/files" /* ctl/image/root/root-client.sh */

#define ROOT_ARGS_HOSTNAME " systemd.hostname={{hostname}}"
#define ROOT_ARGS_DHCP     " ip=dhcp"
/* With ip=dhcp, dracut gives the address the lease's lifetime. A machine that misses a renewal would
 * then lose its root. */
#define ROOT_ARGS_STATIC " ip={{ip}}::{{gateway}}:{{netmask}}:{{hostname}}::none"
/* Profiles of 0.5.0 and earlier lack this and do not gain it, because Linux may give a card another MAC
 * address than the firmware does. */
#define ROOT_ARGS_CARD " {{#mac}}BOOTIF=01-{{mac_dash}}{{/mac}}"

#define ROOT_ARGS_LIVE_BOOT ROOT_ARGS_DHCP " panic=10" ROOT_ARGS_HOSTNAME
#define ROOT_ARGS_CASPER    " live-media-path=live" ROOT_ARGS_DHCP ROOT_ARGS_HOSTNAME
#define ROOT_ARGS_DRACUT                                                                           \
	ROOT_ARGS_STATIC " rd.neednet=1 rd.live.overlay.overlayfs=1" ROOT_ARGS_HOSTNAME

/* What mounts the root in an initrd. */
enum root_system { ROOT_SYSTEM_NONE, ROOT_LIVE_BOOT, ROOT_CASPER, ROOT_DRACUT, ROOT_SYSTEMS };

struct root_args {
	enum root_system system; /* ROOT_SYSTEM_NONE: they are not those of a root profile */
	bool by_http, in_memory, names_card;
	const char *more; /* the operator's own arguments */
};

/* "live-boot", "casper", "dracut" or "none". */
const char *root_system_name(enum root_system system);
/* The file by whose name a version's record shows its system, even on a node without a copy of the
 * version. Versions that were packed before 0.9.0 lack it. */
const char *root_system_file(enum root_system system);

/* Is it a root profile whose arguments no script of its own replaces? */
bool root_args_are_used(const Pxe__Profile *profile);
/* Does the root fetch its files and report? `version` may be NULL. */
bool root_has_client(const Pxe__ImageVersion *version);

/* The result borrows from `args`. */
struct root_args root_args_read(const char *args);
/* Returns a heap text, or NULL if the system cannot load its root that way. */
char *root_args_write(const struct root_args *root);

#endif

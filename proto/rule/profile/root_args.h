/* proto/rule/profile/root_args.h: the network arguments that `profile add --root` writes, and that the
 * nodes complete for each machine (node/boot/vars/boot_root.h). Stored profiles are recognised by these
 * texts, so they must not change.
 */
#ifndef PROTO_RULE_ROOT_ARGS_H
#define PROTO_RULE_ROOT_ARGS_H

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

#endif

/* node/files/request/request_route.h: what a path means: the one name space that TFTP and HTTP serve.
 *
 *   IMAGE/PATH            a file of the image's current version          debian12/vmlinuz
 *   IMAGE@DIGEST/PATH     of that version (digest: a unique prefix of at least 12 hex digits)
 *   boot.ipxe             the iPXE script for the machine that asks (by query or by its address)
 *   boot/MAC.ipxe         the iPXE script for that machine; boot/QUERY/MAC.ipxe: the same by TFTP,
 *                         which has no query
 *   autoexec.ipxe         as boot.ipxe; not found where only DHCP can tell what the machine boots
 *   t/NAME, t/MAC/NAME    a template of the machine's profile, filled in for it
 *   .../grub.cfg          GRUB's configuration for the machine that asks; grub.cfg-01-MAC,
 *                         grub.cfg-HEXIP: for that machine
 *   .../pxelinux.cfg/NAME PXELINUX's and U-Boot's: 01-MAC, a UUID, HEXIP, or "default"
 *   .../extlinux.conf     U-Boot's; all of these may have "boot/QUERY/" in front
 *   @head/IMAGE/PATH=NAME a cpio header for that file as /NAME; @pad/IMAGE/PATH: padding behind it
 *   @cpio/PROFILE/t/MAC/TEMPLATE=NAME   that template as /NAME in a cpio archive;
 *                         @text/PROFILE/t/MAC/TEMPLATE: without the archive (boot_initrd.h)
 *   @seed/PROFILE/MAC/TICKET[/NAME]     the profile's seed, or one file of it (boot_seed.h)
 *   @hardware/MAC         HTTP POST: the agent's inventory, a Hardware message in JSON
 *   @files[/MAC]          HTTP: the files and reports of a diskless system (system/content_system.h)
 *   @failed/MAC/WHY       the kernel of a usual boot did not start; only for the boot history
 *   blob/SHA256[/NAME]    a file by its hash (nodes fetch from each other); NAME tells its type
 *   phone-home/MAC[/TICKET]
 *                         HTTP: the booted system reports; answered with "ok". With "boot/QUERY/" in
 *                         front, a boot loader reports a failure, also by TFTP. With status=permit,
 *                         an installer asks for the permit to erase a disk
 *   PATH, SERIAL/PATH     a file of the machine's boot tree (boot_tree.h), of its profile's image
 *                         (FIELD 58), or of the TFTP root; SERIAL is that of a Raspberry Pi
 *   ipxe.efi              failing that, the signed iPXE of the asking machine's architecture
 *   .../IMAGE@DIGEST/PATH as without the folders in front, which U-Boot puts there
 *
 * request_route.c sends the reserved names to their handlers, and boot/content_lookup.c has the order
 * in which the others are tried. What a one-shot boot or an erasing profile
 * begins with must be claimed for each request: CONTENT_CLAIM. That is a script, a configuration or the profile's own
 * program; or, by TFTP, whatever a machine gets first of the armed profile's image: a Raspberry Pi
 * loads nothing else.
 *
 * Called on the HTTP and TFTP threads, which read only the durable state. Paths are normalised first
 * (FIELD 56): '\\' to '/', leading and double '/' dropped, "." dropped, ".." refused unless it stays
 * within a boot tree.
 */
#ifndef NODE_FILES_REQUEST_REQUEST_ROUTE_H
#define NODE_FILES_REQUEST_REQUEST_ROUTE_H

#include "node/files/request/common/request.h"
#include "node/files/request/common/request_context.h"

/* 0; -ENOENT: no such thing; -EINVAL: a path that tries to leave the tree or is malformed; -EIO:
 * published, but nobody that we know of can give it now; -EAGAIN: this node is fenced. Any thread. On
 * failure there is nothing to fini. */
int request_route(struct request_context *context, const struct content_request *request,
	struct content *ret_content);

#endif

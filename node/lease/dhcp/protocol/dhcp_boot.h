/* node/lease/dhcp/protocol/dhcp_boot.h: what a DHCP answer says about booting, and which node it names for it.
 *
 * Pure. What to boot is node/boot's decision; here it is asked on behalf of a DHCP client, and
 * given the client's service address; who has that gets the bytes from elsewhere if it lacks them.
 * Without service addresses, and without the quorum, which alone lets a node have one: the address
 * of a node that holds the bytes: our own if we do, else a live holder's. So the answer of any node
 * is right. A client that avoids a node (node/boot/steer) is given another one.
 */
#ifndef NODE_LEASE_DHCP_DHCP_BOOT_H
#define NODE_LEASE_DHCP_DHCP_BOOT_H

#include "node/boot/boot.h"
#include "node/lease/dhcp/protocol/dhcp_request.h"

/* What is known of the client besides its request. */
struct dhcp_boot_machine {
	const struct model_levels *levels;
	const Pxe__Machine *record; /* with the request's identifiers; may be NULL */
};

/* `ip`: the client's address, 0 unknown. `number`: of dhcp_number_of(), or "". For a client that is not PXE, see boot_decide_plain();
 * server_ip is told to all. */
void dhcp_boot_choose(const struct dhcp_view *view, const struct dhcp_request *request,
	struct dhcp_boot_machine machine, ipaddr ip, const char *number,
	struct boot_decision *ret_decision);

/* The member from which the decision makes the client load a file; 0: none. */
uint64_t dhcp_boot_node_of(const struct dhcp_view *view, const struct boot_decision *decision);

/* Will the client load its files from the node that answers it, for lack of a service address? */
bool dhcp_boot_names_responder(const struct dhcp_view *view, const struct dhcp_request *request);

/* The request changes its machine's record from `stored`, which may be NULL, to `changed`. Could a node
 * that knows only the former let this machine erase a disk that the latter protects [P10]? */
bool dhcp_boot_risks_erasure(const struct dhcp_view *view, const struct dhcp_request *request,
	const Pxe__Machine *stored, const Pxe__Machine *changed);

/* Does the decision name anything to load? */
bool dhcp_boot_has_file(const struct boot_decision *decision);

/* Does the reply direct the firmware at all: to a file, to a menu or to its next boot device? */
bool dhcp_boot_directs(const struct boot_decision *decision);

#define DHCP_BOOT_CANCEL_URL_BYTES 80
/* The boot file that cancels UEFI HTTP Boot and PXE over IPv6, which have no menu. Firmware selects
 * the offer because its URL has an IP address, and then rejects the scheme without sending a request
 * (FIELD 65). Returns ret_url. */
const char *dhcp_boot_cancel_url(
	const struct boot_decision *decision, char ret_url[DHCP_BOOT_CANCEL_URL_BYTES]);

/* IMAGE or IMAGE@DIGEST of a path "IMAGE/PATH": copied to ret_image (the name)
 * and ret_digest (a hex prefix, "" for the current version). false: no image is named. */
bool dhcp_boot_image_of(const char *file, char ret_image[MODEL_NAME_MAX + 1], char ret_digest[65]);

#endif

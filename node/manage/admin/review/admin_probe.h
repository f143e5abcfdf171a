/* node/manage/admin/review/admin_probe.h: ARP probes and neighbour solicitations before a change gives
 * an address to a host. Loop thread.
 *
 *   request -> trial -> are its addresses probed? --yes--> the handler continues
 *                ^                | no
 *                `-- 200 ms -- probes
 *
 * A handler calls one of the `defers` functions first, and returns if the result is true. The request
 * was then refused, or the handler will be called again with a copy of it. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_PROBE_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_PROBE_H

#include "node/manage/admin/server/admin_impl.h"

/* For the automatic addresses that `changes`, a part of the request, would get in this model. It sets
 * Put.used_ip, so the commands must own their fields. */
bool admin_probe_defers(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, const Pxe__Changes *changes);
/* For the addresses that `changes` would newly reserve by number, and for other DHCP servers
 * (admin_foreign.h), so that their review can warn. */
bool admin_probe_defers_review(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, const Pxe__Changes *changes);
/* The same for one address that is reserved already. */
bool admin_probe_defers_reserved(const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *handler, ipaddr ip);
/* Returns true and fills *ret_why if a device other than the host's has just answered for the address. */
bool admin_probe_conflict(const struct admin *admin, const struct model *model,
	const Pxe__Host *host, ipaddr ip, struct diag *ret_why);
/* Both of the first two, for a request with one Change. It also checks Change.if_unused. */
bool admin_probe_defers_change(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler);
/* Warns if the choice of the host's new address rests on an assumption. */
void admin_probe_warn(const struct admin *admin, const struct model *model, const Pxe__Host *host,
	ipaddr ip, bool names_subnet, const struct warning_check *check);
/* Closes the sockets when they have been idle for a while. */
void admin_probe_tick(struct admin *admin, uint64_t now_ms);
/* No handler is called afterwards. */
void admin_probe_close(struct admin *admin);

#endif

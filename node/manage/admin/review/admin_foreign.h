/* node/manage/admin/review/admin_foreign.h: the harms of a change that makes the cluster the DHCP server of
 * a link: another server still answers there, or a node leases its own address from that server. Loop thread.
 *
 * What the node has overheard does not say whether a server has just been stopped, so a worker thread
 * sends a DISCOVER and waits for up to 5 s. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_FOREIGN_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_FOREIGN_H

#include "node/manage/admin/server/admin_impl.h"
#include "proto/rule/review/review_list.h"

/* As the `defers` functions of admin_probe.h. A preview and a confirmed request do not search. */
bool admin_foreign_defers(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, const Pxe__Changes *changes);
/* `model` is the state before the changes, the first of which has the position `index`. */
void admin_foreign_check(const struct admin *admin, const struct model *model,
	const Pxe__Changes *changes, size_t index, struct review_list *list);
/* Keeps a waiting client from trying another node. */
void admin_foreign_tick(struct admin *admin);

#endif

/* node/manage/admin/review/admin_effect.h: warns of what a change does to cards, installed systems,
 * one-time boots and the nodes. `after` is NULL for an object that is removed. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_EFFECT_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_EFFECT_H

#include "node/manage/admin/server/admin_impl.h"
#include "proto/rule/review/review_list.h"

/* `owner` is the host that had the card from its inventory, as it is after the change. */
void admin_effect_warn_of_card(const Pxe__Host *owner, const Pxe__Host *host,
	ProtobufCBinaryData mac, const struct warning_check *check);
/* For a subnet that is removed although it is in use. `subnet` may be NULL. It may read all hosts. */
void admin_effect_check_subnet(
	const struct model *model, const Pxe__Subnet *subnet, const struct warning_check *check);
/* Warns of the reservations that lose their effect if a subnet or the settings, which are `before` the
 * change, have turned from serving DHCP to proxy mode. It may read all hosts. */
void admin_effect_check_proxy(const struct model *model, const ProtobufCMessage *before,
	const struct warning_check *check);
/* Warns of the running leases that were in a pool `before` its change or removal, and are in none now. */
void admin_effect_check_pool(const struct model *model, const Pxe__Pool *before, uint64_t now_ms,
	const struct warning_check *check);
void admin_effect_check_settings(const struct admin *admin, const Pxe__Settings *before,
	const Pxe__Settings *after, const struct warning_check *check);
/* Returns true if one of the host's reservations waits for another server. */
bool admin_effect_check_waits(
	const struct admin_waits *waits, const Pxe__Host *host, const struct warning_check *check);
void admin_effect_check_tag(const struct admin_waits *waits, const Pxe__ImageTag *tag,
	const struct warning_check *check);
/* For a preview: the boots that the model has disarmed after `revision`. */
void admin_effect_list_disarmed(
	const struct model *model, uint64_t revision, struct review_list *list);

/* Warns of the machines that would lose their files on NFS.
 * `model` is the state before the command, which has the position `index` among its changes. */
void admin_roots_check(const struct admin *admin, const struct model *model,
	const Pxe__Command *command, size_t index, struct review_list *list);

#endif

/* node/manage/admin/requests/admin_resolved.h: a host with what its scopes and its machine say about it.
 * Loop thread; it only reads the model.
 *
 * Groups and variables are those of the host's usual boot, as far as the state shows it: on the card
 * that booted last, with the identifiers that this card has sent. A one-time boot does not count.
 */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_RESOLVED_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_RESOLVED_H

#include "node/keys/vault/host_key.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/wire/dhcp/dhcp4_domain.h"
#include "store/model/state/levels.h"

#define ADMIN_RESOLVED_IPS_MAX (RULE_IPS_MAX + 2 * RULE_MACS_MAX)

/* `host` borrows from the model, from the stored host and from this struct, which must not be copied. */
struct admin_resolved {
	Pxe__ResolvedHost host;
	char address[MODEL_NAME_MAX + 258];
	char *groups[MODEL_GROUPS_MAX];
	Pxe__HostAddress addresses[ADMIN_RESOLVED_IPS_MAX], *address_list[ADMIN_RESOLVED_IPS_MAX];
	char names[ADMIN_RESOLVED_IPS_MAX][DHCP4_DOMAIN_BYTES];
	char ssh_host_key[HOST_KEY_PUBLIC_BYTES];
};

/* now_ms is the cluster time. is_brief omits the variables and the hardware. */
void admin_resolved_init(struct admin_resolved *resolved, const struct admin *admin,
	const Pxe__Host *host, uint64_t now_ms, bool is_brief);
void admin_resolved_fini(struct admin_resolved *resolved);

#endif

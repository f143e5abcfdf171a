/* node/boot/boot_service.h: selects a machine's service address (Settings.service_ip).
 *
 * Pure. A rendezvous hash over the assigned addresses spreads the machines, and gives every node the
 * same choice without coordination. An address is skipped if no node can own it, or if a foreign host
 * uses it. Its owner affects the choice only if the machine avoids that node (steer.h).
 */
#ifndef NODE_BOOT_BOOT_SERVICE_H
#define NODE_BOOT_BOOT_SERVICE_H

#include "node/boot/boot.h"
#include "node/boot/steer/steer.h"
#include "proto/base/ip.h"
#include "proto/msg/msg_interface.h"

struct boot_service {
	ipaddr ip;          /* host order */
	uint16_t http_port; /* its holder's */
};

/* The additional interface of the address's subnet, or of the client's; "": the boot interface. A
 * machine is sent only to addresses of its own interface. */
const char *boot_interface_of(const struct boot_source *source, ipaddr ip);
const char *boot_client_interface(
	const struct boot_source *source, const struct boot_client *client);

/* Which nodes the client should avoid. */
struct steer_advice boot_service_advice(
	const struct boot_source *source, const struct boot_client *client);

/* By hardware address, or UUID where there is none, among the addresses of the client's interface and
 * family (boot_client_is6()). false: there is none, or nobody has any, or the client is
 * better served at the own address of a node that has none. */
bool boot_service_of(const struct boot_source *source, const struct boot_client *client,
	struct boot_service *ret_service);

/* The same choice, but regardless of owners. Returns 0 if there is no such address. */
ipaddr boot_service_any(const struct boot_source *source, const struct boot_client *client);

/* Where the client mounts its root file system: a service address of that family, or another node's
 * own address if it avoids all their owners. Returns 0 if there is no such service address. */
ipaddr boot_service_root(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Settings *settings, bool is6);

/* Returns a service address of the node with the address `node_ip`, in the family and on the interface
 * of the service address `usual`. Returns `usual` if that node owns it, or owns no such address. */
ipaddr boot_service_at_node(const struct boot_source *source, ipaddr usual, ipaddr node_ip);

/* Does the URL name a service address? `settings` may be NULL. */
bool boot_service_is_url(const Pxe__Settings *settings, const char *url);
/* The member that owns the address or is about to; 0: none, or it is not a service address. */
uint64_t boot_service_owner(const struct boot_source *source, ipaddr ip);

#endif

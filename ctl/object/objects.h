/* ctl/object/objects.h: list, show, add, set and remove, for every kind of object that has these
 * commands (proto/rule/kind.h).
 *
 * `set` reads the object, changes the given fields and writes it back on the condition that the
 * cluster's revision is unchanged; otherwise it retries a few times. */
#ifndef CTL_OBJECT_OBJECTS_H
#define CTL_OBJECT_OBJECTS_H

#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/kind.h"

#include <string.h>

/* Appends the generic commands that `table` lacks, for each kind. In object_commands.c. */
void objects_add_commands(struct command_table *table);

int objects_list(struct ctl *ctl, const struct invocation *in);
int objects_show(struct ctl *ctl, const struct invocation *in);
int objects_add(struct ctl *ctl, const struct invocation *in);
int objects_set(struct ctl *ctl, const struct invocation *in);
int objects_remove(struct ctl *ctl, const struct invocation *in);

/* Prints a list as `list` does; `in` names the kind of object. */
int objects_print_list(struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *list);
/* {"hosts": [...], "revision": 18343, "stale": false, "as_of_ms": ...} on out. */
int objects_print_json(const struct ctl *ctl, const Pxe__ObjectList *list, Pxe__ObjectKind kind);
#define OBJECTS_IP6_NEEDS_UPGRADE                                                                  \
	"IPv6 needs feature level 3: upgrade all nodes, then run pxectl cluster upgrade"
#define OBJECTS_CREATE      UINT64_MAX
#define OBJECTS_ERROR_BYTES 1024
/* Replaces an object if the cluster is still at `if_revision`; with OBJECTS_CREATE, creates it. With
 * `choose_ip` the cluster gives a host without an address one. Prints nothing. */
int objects_put(struct ctl *ctl, ProtobufCMessage *object, bool choose_ip, uint64_t if_revision,
	struct client_done *ret_done, char ret_error[OBJECTS_ERROR_BYTES]);
/* Delete one object; asks first when something uses it, unless forced. */
int objects_delete(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *noun, const char *name, bool force);
/* "host n07 added (revision 18343)", or the ChangeDone as JSON. Always CTL_OK. */
int objects_print_done(const struct ctl *ctl, const char *what, const char *name, const char *done,
	uint64_t revision, const char *detail);
/* Propose `op`, a member of Command's oneof, and print the result as objects_print_done() does. */
int objects_change(struct ctl *ctl, const ProtobufCMessage *op, const char *what, const char *name,
	const char *words);

static inline bool objects_has_mac(const Pxe__Host *host, const ProtobufCBinaryData *mac)
{
	for (size_t i = 0; i < host->n_mac; i++)
		if (host->mac[i].len == mac->len &&
			memcmp(host->mac[i].data, mac->data, mac->len) == 0)
			return true;
	return false;
}

/* The reserved addresses of a host in turn; 0 after the last. */
static inline ipaddr objects_host_ip(const Pxe__Host *host, size_t index)
{
	return index > host->n_more_ip
		       ? 0
		       : msg_ip_get(index == 0 ? host->ip : host->more_ip[index - 1]);
}

/* Its first reservation of a family; 0: none. */
static inline ipaddr objects_host_family_ip(const Pxe__Host *host, bool is6)
{
	ipaddr ip;

	for (size_t i = 0; (ip = objects_host_ip(host, i)) != 0; i++)
		if (ip_is6(ip) == is6)
			break;
	return ip;
}

static inline bool objects_in_subnet(const Pxe__Subnet *subnet, ipaddr ip)
{
	return ip != 0 && ip_in(ip, msg_ip_get(subnet->network_ip), subnet->prefix_len);
}

/* Is it an IPv6 subnet whose machines get their addresses from the cluster? */
static inline bool objects_leases_ip6(const Pxe__Subnet *subnet)
{
	return msg_subnet_is6(subnet) &&
	       subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL &&
	       subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
}

/* Did an operator exclude the address from the pool? */
static inline bool objects_is_excluded(const Pxe__Pool *pool, ipaddr ip)
{
	for (size_t i = 0; i < pool->n_exclude; i++)
		if (msg_ip_get(pool->exclude[i]->first_ip) <= ip &&
			ip <= msg_ip_get(pool->exclude[i]->last_ip))
			return true;
	return false;
}

#endif

/* ctl/compat/object/free_ip.h: addresses for hosts that are to have one and say not which: what the machine has
 * leased, else a free one of a pool, from its end. An IPv6 address only if there is no IPv4 pool.
 *
 * A cluster of feature level 1 cannot choose, and one below level 7 does not for a site file that needs
 * several commits. All but free_ip_choose() is pure.
 */
#ifndef CTL_COMPAT_OBJECT_FREE_IP_H
#define CTL_COMPAT_OBJECT_FREE_IP_H

#include "ctl/cli/ctl.h"
#include "proto/base/ip.h"
#include "proto/msg/admin.pb-c.h"
#include <stddef.h>
#include <stdint.h>

/* The cluster's lists, by what they hold. All borrowed until free_ip_close(), but
 * for the array of what is planned. */
struct free_ip_from {
	const Pxe__ObjectList *settings, *subnets, *pools, *hosts, *members, *leases;
	const ProtobufCMessage **planned; /* objects that will be there as well, or instead */
	size_t planned_count;
	const char *except; /* this host's own addresses are in nobody's way; NULL: no host's */
};

struct free_ip;

struct free_ip *free_ip_open(const struct free_ip_from *from);
/* Another one each time; 0: no pool has a free address. */
ipaddr free_ip_next(struct free_ip *free_ip, const Pxe__Host *host);
/* If no pool has one, may the cluster choose a derived address? */
bool free_ip_may_derive(const struct free_ip *free_ip);
void free_ip_close(struct free_ip *free_ip);

/* Chooses from the cluster's current state; another client may take the address meanwhile. */
int free_ip_choose(struct ctl *ctl, const Pxe__ObjectList *settings, Pxe__Host *host);

#endif

/* store/model/lookup/waiting_hosts.h: the hosts that may still need a pool address of a subnet. A host
 * is waiting if it is not ignored, and has neither a reservation nor a lease there. Pure.
 *
 * A nearly full pool asks for their number with every request of an unknown machine. Each subnet
 * therefore remembers how far the hosts have been counted, and changes of leases correct that count.
 * It begins again when any host or the subnet changes. The answers depend only on the records.
 */
#ifndef STORE_MODEL_LOOKUP_WAITING_HOSTS_H
#define STORE_MODEL_LOOKUP_WAITING_HOSTS_H

#include "store/model/state/internal.h"

/* Are at least `count` hosts waiting? `subnet` must be the model's own. */
bool waiting_hosts_reach(struct model *model, const Pxe__Subnet *subnet, uint64_t count);
/* Call these before a lease record is stored, and after one was removed or replaced. */
void waiting_hosts_before_lease(struct model *model, const Pxe__Lease *added);
void waiting_hosts_after_lease(struct model *model, const Pxe__Lease *removed);

#endif

/* store/model/host/put_choose.h: the address that a host reserves with `auto`. Pure.
 *
 * It is the machine's lease, or else the last free address of a pool that admits the host, on the link
 * where the machine was last seen. The node that proposes the change probes the address first, and
 * lists those that devices use in Put.used_ip. put_host_choose() in put.h applies the choice. */
#ifndef STORE_MODEL_HOST_PUT_CHOOSE_H
#define STORE_MODEL_HOST_PUT_CHOOSE_H

#include "store/model/model.h"

/* For a host that has just got its address without naming a subnet. If its link is not known, this
 * returns a subnet on another link that could have been chosen too. Otherwise it returns NULL. */
const Pxe__Subnet *put_choose_other_subnet(const struct model *model, const Pxe__Host *host);
/* For the same host: the subnet in which it was last seen, if its address is on another link; or NULL. */
const Pxe__Subnet *put_choose_missed_link(const struct model *model, const Pxe__Host *host);
/* Returns the pool of the address if it does not admit the host, and otherwise NULL. */
const Pxe__Pool *put_choose_excluding_pool(
	const struct model *model, const Pxe__Host *host, ipaddr ip);

#endif

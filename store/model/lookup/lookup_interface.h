/* store/model/lookup/lookup_interface.h: which subnets and addresses belong to which interface of the nodes
 * (proto/msg/msg_interface.h). Pure; results are borrowed from the model. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_INTERFACE_H
#define STORE_MODEL_LOOKUP_LOOKUP_INTERFACE_H

#include "proto/msg/msg_interface.h"
#include "store/model/model.h"

struct model_interfaces {
	const char *name[MSG_INTERFACES_MAX];
	size_t count;
};

/* The additional interfaces that subnets name. */
struct model_interfaces model_interfaces(const struct model *model);
/* That of the address's subnet; "" if it is in none. */
const char *model_interface_of(const struct model *model, ipaddr ip);
bool model_ip_is_on(const struct model *model, ipaddr ip, const char *interface);
/* The first subnet of a family on the interface; NULL: none. */
const Pxe__Subnet *model_subnet_on(const struct model *model, const char *interface, bool is6);
/* The first service address of a family on the interface; 0: none. */
ipaddr model_service_ip_on(const struct model *model, const char *interface, bool is6);
/* The service addresses of the interface (bit: Place.slot). */
uint32_t model_slots_on(const struct model *model, const char *interface);
/* The DHCPv4 server identifier: the first service address there. Without one, Settings.server_ip on
 * the boot interface, and the oldest member's address on an additional one. 0: none. */
ipaddr model_server_ip_on(const struct model *model, const char *interface);
/* The address that the member needs in order to serve the interface, and at which its peers probe
 * it. On an additional interface it is IPv4, unless all subnets are IPv6. 0: it has none. */
ipaddr model_main_ip_on(
	const struct model *model, const Pxe__Member *member, const char *interface);
/* The member that has this address on any interface; NULL: none. */
const Pxe__Member *model_member_of_ip(const struct model *model, ipaddr ip);

#endif

/* store/replica/replica_interfaces.h: a copy of one member's reports on its additional interfaces
 * (Envelope.interfaces). Pure. */
#ifndef STORE_REPLICA_REPLICA_INTERFACES_H
#define STORE_REPLICA_REPLICA_INTERFACES_H

#include "proto/msg/msg_interface.h"
#include "proto/msg/peer.pb-c.h"
#include "store/fitness/fitness.h"

/* All zero: empty. It points into itself, so it must not be moved. */
struct replica_interfaces {
	size_t count;
	Pxe__PeerStatus *list[MSG_INTERFACES_MAX];
	struct replica_interface {
		Pxe__PeerStatus status;
		char name[MSG_INTERFACE_BYTES];
		uint8_t mac[6];
	} item[MSG_INTERFACES_MAX];
};

void replica_interfaces_set(
	struct replica_interfaces *interfaces, Pxe__PeerStatus *const *reports, size_t count);
/* An empty report, whose `interface` is "", if there is none. `interfaces` may be NULL. */
const Pxe__PeerStatus *replica_interfaces_find(
	const struct replica_interfaces *interfaces, const char *name);
/* The member's fitness on an interface, given that on its boot interface, whose name is "". */
struct fitness replica_interfaces_fitness(
	const struct replica_interfaces *interfaces, const char *name, struct fitness boot);

#endif

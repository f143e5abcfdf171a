/* store/model/lookup/lookup_binding.h: the binding of a network port to a host. Pure.
 *
 * Only DHCP sees a machine's client identifier, UUID and switch port, and not in every request. The
 * record of each MAC address therefore keeps these identifiers (Machine.uuid, Machine.binding). DHCP
 * commits a change before it replies. The file servers, permits, reports, renewals by unicast and the
 * installed system's own requests then resolve the host from that record, with model_client_of().
 *
 * The record holds identifiers and no host name, so it stays true when hosts are added, renamed or
 * removed. An identifier stays until other evidence arrives:
 *
 *   UUID               firmware sends another one. If it is another board's, all others end, too.
 *   client identifier  the other identifiers select another host, or the machine sends another one
 *                      that was configured. A system cannot end the one of the firmware.
 *   switch port        a request of its family arrives at another port. A system's request on another
 *                      link needs another remote ID for that, because a port may carry several VLANs.
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_BINDING_H
#define STORE_MODEL_LOOKUP_LOOKUP_BINDING_H

#include "store/model/state/host_of.h"

#define BINDING_FORMER_MAX 4

/* A machine's record as a request would leave it. It borrows from the stored record, from the request
 * and from itself, so it must not be copied. */
struct binding_draft {
	Pxe__Machine machine;
	bool is_changed; /* it must be stored before the client can use the reply */
	Pxe__Binding binding, ended;
	Pxe__Binding *former[BINDING_FORMER_MAX];
};

/* `stored` is the record of the request's MAC address, or NULL. A request that is older than the
 * binding changes nothing. */
void model_binding_draft(const struct model *model, const Pxe__Machine *stored,
	const Pxe__Identify *sent, struct binding_draft *ret_draft);

/* As model_machine_seen(), but NULL while the record has only a binding, and no report of a node. */
const Pxe__Machine *model_machine_reported(
	const struct model *model, const uint8_t *mac, size_t mac_bytes);
/* The host of a MAC address, by its declaration or its binding; NULL: it is unknown. */
const Pxe__Host *model_bound_host_of_mac(
	const struct model *model, const uint8_t *mac, size_t mac_bytes);

/* The machine's current binding, with its UUID. It borrows from the record. */
Pxe__Binding model_binding_of(const Pxe__Machine *machine);

/* The host of a machine, which may be NULL; NULL: it is unknown. */
const Pxe__Host *model_bound_host(const struct model *model, const Pxe__Machine *machine);
/* The same for a request in this address family. A port in the other family does not count, as it does
 * not for DHCP. */
const Pxe__Host *model_bound_host_in(
	const struct model *model, const Pxe__Machine *machine, bool is6);
/* The host that a MAC address has with this binding, which includes the UUID. */
const Pxe__Host *model_host_of_binding(
	const struct model *model, ProtobufCBinaryData mac, const Pxe__Binding *binding);
/* The subnet in which the request from this port arrived; NULL: it no longer exists. */
const Pxe__Subnet *model_link_of_port(const struct model *model, const Pxe__RelayPort *port);
/* `port` may be NULL. */
const Pxe__Host *model_host_of_port(const struct model *model, const Pxe__RelayPort *port);
/* For ClientInfo.host: the host of a request that lacks some identifiers of its machine. */
const Pxe__Host *model_host_of_request(const struct model *model, const Pxe__Subnet *link,
	const Pxe__Machine *machine, const Pxe__Identify *sent);
/* The host of a lease's client. */
const Pxe__Host *model_host_of_lessee(const struct model *model, const Pxe__ClientInfo *who);
/* Does the host declare a UUID, while DHCP has not seen one of this machine, which may be NULL? */
bool model_may_be_host_by_uuid(const Pxe__Machine *machine, const Pxe__Host *host);

/* Of the machines that the host's UUID, client identifiers or circuits select, the one that was seen
 * last; NULL: none. */
const Pxe__Machine *model_machine_bound_to(const struct model *model, const Pxe__Host *host);
/* Visits each machine that has sent one of those identifiers, now or in a former binding. It may also
 * visit other machines, and one several times. The model must not change meanwhile. */
void model_each_machine_near(const struct model *model, const Pxe__Host *host,
	void (*visit)(void *ctx, const Pxe__Machine *machine), void *ctx);

/* A client makes its identifier of the MAC address or of the UUID, or sends a DUID (RFC 4361). Any other
 * one was configured for this machine. */
bool model_has_configured_id(const Pxe__Identify *sent);
/* Has another machine, ret_other, sent the client identifier of this binding more recently? */
bool model_client_id_has_moved(const struct model *model, ProtobufCBinaryData mac,
	const Pxe__Binding *own, const Pxe__Machine **ret_other);

/* Both are distinct UUIDs, and they differ in more than the byte order, which firmware gets wrong. */
bool model_uuids_differ(ProtobufCBinaryData a, ProtobufCBinaryData b);

#endif

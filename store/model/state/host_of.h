/* store/model/state/host_of.h: which host a set of identifiers selects. Pure; hosts are borrowed from
 * the model.
 *
 * DHCP passes the identifiers of a request. Every other service passes those of the machine's binding
 * (store/model/lookup/lookup_binding.h), and so gets the same host.
 */
#ifndef STORE_MODEL_STATE_HOST_OF_H
#define STORE_MODEL_STATE_HOST_OF_H

#include "proto/msg/msg_uuid.h"
#include "store/model/model.h"

/* In the order of precedence. */
enum model_host_by {
	MODEL_HOST_BY_NOTHING,
	MODEL_HOST_BY_MAC, /* not if the subnet identifies its clients by option 61 */
	MODEL_HOST_BY_CLIENT_ID,
	MODEL_HOST_BY_UUID,
	MODEL_HOST_BY_BINDING, /* ClientInfo.host */
	MODEL_HOST_BY_CIRCUIT,
};

/* A client and its host, resolved once for a request or a command. It is valid until a host, a subnet or
 * an identifier in *who changes. Functions that take it with a subnet require a subnet of its link. */
struct model_client {
	const Pxe__ClientInfo *who;
	const Pxe__Subnet *link; /* a subnet of the client's link, or NULL */
	const Pxe__Host *host;   /* NULL: the machine is unknown */
	enum model_host_by by;
	/* The host again if its network ports share one lease, or else NULL. A circuit, a UUID and a
	 * binding do not count, because several machines may have them [P1]. */
	const Pxe__Host *machine;
};
struct model_client model_client_of(
	const struct model *model, const Pxe__Subnet *link, const Pxe__ClientInfo *who);
/* If hosts in several subnets of a link have the client's circuit ID, each subnet prefers its own. */
const Pxe__Host *model_host_in(
	const struct model *model, const Pxe__Subnet *subnet, struct model_client client);

/* Does the client's subnet tell clients with one MAC address apart by their identifiers? */
bool model_is_by_client_id(const Pxe__ClientInfo *who);
const Pxe__Host *model_host_of_client_id(const struct model *model, ProtobufCBinaryData client_id);

/* The host at this port (proto/msg/msg_circuit.h). The narrowest scope takes precedence. */
const Pxe__Host *model_host_of_circuit(const struct model *model, const Pxe__Subnet *link,
	ProtobufCBinaryData circuit_id, ProtobufCBinaryData remote_id);
/* A host, other than the one named `but`, whose circuit has the scope of a reservation on this link. */
const Pxe__Host *model_host_of_circuit_on_link(const struct model *model, const Pxe__Subnet *link,
	ProtobufCBinaryData circuit_id, const char *but);
/* Would a change of the host's reservations make its circuits match behind another switch? */
bool model_circuit_moves(const struct model *model, const Pxe__Host *old, const Pxe__Host *next);
/* Are they one subnet, or subnets of one link? Either may be NULL. */
bool model_is_same_link(const Pxe__Subnet *a, const Pxe__Subnet *b);

#endif

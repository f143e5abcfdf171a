/* proto/msg/msg_circuit.h: the scope of a host's circuit ID. Pure.
 *
 * A circuit ID is unique only within its switch. A host therefore matches it behind the remote IDs that
 * it names, or else in the subnets of its reservations, or else anywhere. A key is a circuit ID with one
 * such scope. Keys are stored, so their form must not change.
 */
#ifndef PROTO_MSG_MSG_CIRCUIT_H
#define PROTO_MSG_MSG_CIRCUIT_H

#include "proto/msg/records.pb-c.h"

#define MSG_CIRCUIT_IDS_MAX 156 /* bytes of a circuit ID and its scope together */
#define MSG_CIRCUIT_KEY_MAX (MSG_CIRCUIT_IDS_MAX + 2)

enum msg_circuit_scope {
	MSG_CIRCUIT_ANYWHERE = '*',
	MSG_CIRCUIT_IP4 = '4', /* the keys of one circuit and family are sorted by address */
	MSG_CIRCUIT_IP6 = '6',
	MSG_CIRCUIT_REMOTE_ID = 'r',
};

/* The length of the circuit ID, the ID, the scope and its value. Empty if that is too long. */
ProtobufCBinaryData msg_circuit_key(ProtobufCBinaryData circuit_id, enum msg_circuit_scope scope,
	ProtobufCBinaryData value, uint8_t room[MSG_CIRCUIT_KEY_MAX]);
/* The same with the scope of an address. */
ProtobufCBinaryData msg_circuit_key_of_ip(
	ProtobufCBinaryData circuit_id, ProtobufCBinaryData ip, uint8_t room[MSG_CIRCUIT_KEY_MAX]);

/* As msg_host_id(), but a circuit with a scope is returned as a key in `room`, so that the same port of
 * two switches has two identities. `subnet` is that of Host.ip, or NULL. */
ProtobufCBinaryData msg_circuit_host_id(const Pxe__Host *host, size_t index,
	const Pxe__Subnet *subnet, uint8_t room[MSG_CIRCUIT_KEY_MAX]);

#endif

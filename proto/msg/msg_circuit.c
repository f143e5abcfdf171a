#include "proto/msg/msg_circuit.h"

#include "proto/msg/msg_host.h"

#include <string.h>

ProtobufCBinaryData msg_circuit_key(ProtobufCBinaryData circuit_id, enum msg_circuit_scope scope,
	ProtobufCBinaryData value, uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	if (circuit_id.len == 0 || circuit_id.len + value.len > MSG_CIRCUIT_IDS_MAX)
		return (ProtobufCBinaryData){0, NULL};
	room[0] = (uint8_t)circuit_id.len;
	memcpy(room + 1, circuit_id.data, circuit_id.len);
	room[1 + circuit_id.len] = (uint8_t)scope;
	if (value.len > 0)
		memcpy(room + 2 + circuit_id.len, value.data, value.len);
	return (ProtobufCBinaryData){2 + circuit_id.len + value.len, room};
}

ProtobufCBinaryData msg_circuit_key_of_ip(
	ProtobufCBinaryData circuit_id, ProtobufCBinaryData ip, uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	return msg_circuit_key(
		circuit_id, ip.len == 4 ? MSG_CIRCUIT_IP4 : MSG_CIRCUIT_IP6, ip, room);
}

ProtobufCBinaryData msg_circuit_host_id(const Pxe__Host *host, size_t index,
	const Pxe__Subnet *subnet, uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	const ProtobufCBinaryData id = msg_host_id(host, index);
	const size_t first = host->n_mac + host->n_client_id;

	if (index < first || index >= first + host->n_circuit_id)
		return id;
	if (host->n_remote_id > 0)
		return msg_circuit_key(id, MSG_CIRCUIT_REMOTE_ID, host->remote_id[0], room);
	return subnet != NULL ? msg_circuit_key_of_ip(id, subnet->network_ip, room) : id;
}

#include "store/model/host/put_circuit.h"

#include "proto/msg/msg_circuit.h"
#include "store/model/state/host_of.h"

static size_t reservation_count(const Pxe__Host *host)
{
	return (host->ip.len > 0) + host->n_more_ip;
}

static size_t scope_count(const Pxe__Host *host)
{
	const size_t count = host->n_remote_id > 0 ? host->n_remote_id : reservation_count(host);

	return count > 0 ? count : 1;
}

size_t put_circuit_key_count(const Pxe__Host *host)
{
	return host->n_circuit_id * scope_count(host);
}

/* The reservation that is the scope of this key; empty if it has another scope. */
static ProtobufCBinaryData ip_at(const Pxe__Host *host, size_t index)
{
	if (host->n_remote_id > 0 || reservation_count(host) == 0)
		return (ProtobufCBinaryData){0, NULL};
	return internal_host_ip(host, index / host->n_circuit_id + (host->ip.len == 0));
}

static ProtobufCBinaryData key_at(
	const Pxe__Host *host, size_t index, uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	const ProtobufCBinaryData circuit_id = host->circuit_id[index % host->n_circuit_id];
	const ProtobufCBinaryData ip = ip_at(host, index);

	if (host->n_remote_id > 0)
		return msg_circuit_key(circuit_id, MSG_CIRCUIT_REMOTE_ID,
			host->remote_id[index / host->n_circuit_id], room);
	return ip.len > 0 ? msg_circuit_key_of_ip(circuit_id, ip, room)
			  : msg_circuit_key(circuit_id, MSG_CIRCUIT_ANYWHERE, ip, room);
}

static bool has_key(const Pxe__Host *host, ProtobufCBinaryData key)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	for (size_t i = 0; i < put_circuit_key_count(host); i++)
		if (internal_same_bytes(key_at(host, i, room), key))
			return true;
	return false;
}

bool put_circuit_has_same_keys(const Pxe__Host *host, const Pxe__Host *next)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	for (size_t i = 0; i < put_circuit_key_count(host); i++)
		if (!has_key(next, key_at(host, i, room)))
			return false;
	return true;
}

/* A change of subnets can put two hosts on one link. That bars erasure, but a key that a host already
 * has does not prevent its other changes. */
const Pxe__Host *put_circuit_rival_at(
	const struct model *model, const Pxe__Host *host, size_t index)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];
	const Pxe__Host *owner =
		internal_host_by(model, RECORD_HOST_CIRCUIT, key_at(host, index, room));
	const ipaddr ip = msg_ip_get(ip_at(host, index));

	if (owner != NULL)
		return strcmp(owner->name, host->name) != 0 ? owner : NULL;
	return ip == 0 ? NULL
		       : model_host_of_circuit_on_link(model, model_subnet_of(model, ip),
				 host->circuit_id[index % host->n_circuit_id], host->name);
}

void put_circuit_index(struct apply *a, const Pxe__Host *host)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	for (size_t i = 0; i < put_circuit_key_count(host); i++)
		mutate_put_text(a, RECORD_HOST_CIRCUIT, key_at(host, i, room), host->name);
}

/* In a set of changes, a host that has yielded its reservations appears to have a key that was never
 * written, and that may be another host's. */
void put_circuit_unindex(struct apply *a, const Pxe__Host *old, const Pxe__Host *now)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	for (size_t i = 0; i < put_circuit_key_count(old); i++) {
		const ProtobufCBinaryData key = key_at(old, i, room);

		if (!has_key(now, key) &&
			internal_host_by(a->model, RECORD_HOST_CIRCUIT, key) == old)
			mutate_remove(a, RECORD_HOST_CIRCUIT, key.data, key.len);
	}
}

void put_circuit_reindex(struct apply *a)
{
	const struct shelf *index = &a->model->shelf[RECORD_HOST_CIRCUIT];
	const Pxe__Host *host;

	while (index->count > 0) {
		const struct shelf_record *last = index->records[index->count - 1];

		mutate_remove(a, RECORD_HOST_CIRCUIT, last->key + 1, last->key_bytes - 1u);
	}
	for (size_t i = 0; (host = internal_at(a->model, RECORD_HOST, i)) != NULL; i++)
		put_circuit_index(a, host);
}

#include "store/model/state/host_of.h"

#include "proto/msg/msg_address.h"
#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_interface.h"
#include "store/model/state/internal.h"

_Static_assert(MSG_CIRCUIT_KEY_MAX < RECORD_KEY_MAX, "the key of a circuit fits into a record's");

static const ProtobufCBinaryData no_bytes = {0, NULL};

/* ---- circuits ---- */

bool model_is_same_link(const Pxe__Subnet *a, const Pxe__Subnet *b)
{
	return a != NULL && b != NULL && (a == b || msg_subnets_share_link(a, b));
}

/* The position of the first index record of a circuit that is not below the key. */
static size_t circuit_seek(const struct model *model, ProtobufCBinaryData key)
{
	uint8_t whole[RECORD_KEY_MAX];

	return shelf_lower_bound(&model->shelf[RECORD_HOST_CIRCUIT], whole,
		record_key(RECORD_HOST_CIRCUIT, key.data, key.len, whole));
}

/* The key at this position if it begins with the prefix; otherwise empty. */
static ProtobufCBinaryData circuit_key_at(
	const struct model *model, size_t at, const uint8_t *prefix, size_t prefix_bytes)
{
	const struct shelf *shelf = &model->shelf[RECORD_HOST_CIRCUIT];
	struct shelf_record *record = at < shelf->count ? shelf->records[at] : NULL;

	if (record == NULL || record->key_bytes <= prefix_bytes ||
		memcmp(record->key + 1, prefix, prefix_bytes) != 0)
		return no_bytes;
	return (ProtobufCBinaryData){record->key_bytes - 1u, record->key + 1};
}

static const Pxe__Host *circuit_in_subnet(const struct model *model, const Pxe__Subnet *subnet,
	ProtobufCBinaryData circuit_id, const char *but)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];
	const ProtobufCBinaryData first =
		msg_circuit_key_of_ip(circuit_id, subnet->network_ip, room);
	const size_t prefix_bytes = first.len - subnet->network_ip.len;

	for (size_t at = circuit_seek(model, first); first.len > 0; at++) {
		ProtobufCBinaryData key = circuit_key_at(model, at, room, prefix_bytes);

		if (key.len != first.len ||
			!msg_subnet_has(
				subnet, ip_read(key.data + prefix_bytes, key.len - prefix_bytes)))
			break;
		const Pxe__Host *host = internal_host_by(model, RECORD_HOST_CIRCUIT, key);

		if (host != NULL && strcmp(host->name, but) != 0)
			return host;
	}
	return NULL;
}

const Pxe__Host *model_host_of_circuit_on_link(const struct model *model, const Pxe__Subnet *link,
	ProtobufCBinaryData circuit_id, const char *but)
{
	const Pxe__Subnet *subnet;

	if (link == NULL)
		return NULL;
	const Pxe__Host *host = circuit_in_subnet(model, link, circuit_id, but);

	for (size_t i = 0; host == NULL && msg_subnet_is_shared(link) &&
			   (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL;
		i++)
		if (subnet != link && msg_subnets_share_link(subnet, link))
			host = circuit_in_subnet(model, subnet, circuit_id, but);
	return host;
}

/* A host that reserves addresses in one family does not say where its port is in the other one. It
 * matches there unless another host has the same circuit ID. */
static const Pxe__Host *circuit_of_other_family(
	const struct model *model, const Pxe__Subnet *link, ProtobufCBinaryData anywhere)
{
	const size_t prefix_bytes = anywhere.len - 1;
	const uint8_t other_family = msg_subnet_is6(link) ? MSG_CIRCUIT_IP4 : MSG_CIRCUIT_IP6;
	const Pxe__Host *only = NULL;
	ProtobufCBinaryData key;

	for (size_t at = circuit_seek(model, anywhere);
		(key = circuit_key_at(model, at, anywhere.data, prefix_bytes)).len > 0; at++) {
		const Pxe__Host *host = internal_host_by(model, RECORD_HOST_CIRCUIT, key);

		if (key.len == prefix_bytes || key.data[prefix_bytes] != other_family ||
			(only != NULL && host != only))
			return NULL;
		only = host;
	}
	return only;
}

const Pxe__Host *model_host_of_circuit(const struct model *model, const Pxe__Subnet *link,
	ProtobufCBinaryData circuit_id, ProtobufCBinaryData remote_id)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	if (circuit_id.len == 0 || circuit_id.len > MSG_CIRCUIT_IDS_MAX ||
		model->shelf[RECORD_HOST_CIRCUIT].count == 0)
		return NULL;
	const Pxe__Host *host = internal_host_by(model, RECORD_HOST_CIRCUIT,
		msg_circuit_key(circuit_id, MSG_CIRCUIT_REMOTE_ID, remote_id, room));

	if (host == NULL)
		host = model_host_of_circuit_on_link(model, link, circuit_id, "");
	if (host != NULL)
		return host;
	const ProtobufCBinaryData anywhere =
		msg_circuit_key(circuit_id, MSG_CIRCUIT_ANYWHERE, no_bytes, room);

	host = internal_host_by(model, RECORD_HOST_CIRCUIT, anywhere);
	return host != NULL || link == NULL ? host : circuit_of_other_family(model, link, anywhere);
}

static bool reserves_on_link(
	const struct model *model, const Pxe__Host *host, const Pxe__Subnet *link)
{
	for (size_t i = 0; i < internal_host_ips(host); i++)
		if (model_is_same_link(
			    link, model_subnet_of(model, msg_ip_get(internal_host_ip(host, i)))))
			return true;
	return false;
}

/* A scope that only becomes narrower cannot select another machine. */
bool model_circuit_moves(const struct model *model, const Pxe__Host *old, const Pxe__Host *next)
{
	if (old->n_circuit_id == 0 || old->n_remote_id > 0 ||
		(old->ip.len == 0 && old->n_more_ip == 0))
		return false;
	for (size_t i = 0; i < internal_host_ips(next); i++) {
		ipaddr ip = msg_ip_get(internal_host_ip(next, i));

		if (ip != 0 && !reserves_on_link(model, old, model_subnet_of(model, ip)))
			return true;
	}
	return next->ip.len == 0 && next->n_more_ip == 0;
}

/* ---- all identifiers ---- */

/* Firmware makes its client identifier of the UUID: type 0, then its bytes. */
static bool is_made_of_uuid(ProtobufCBinaryData client_id)
{
	return client_id.len == 17 && client_id.data[0] == 0;
}

const Pxe__Host *model_host_of_client_id(const struct model *model, ProtobufCBinaryData client_id)
{
	if (is_made_of_uuid(client_id) && msg_uuid_is_common(client_id.data + 1))
		return NULL;
	return internal_host_by(model, RECORD_HOST_CLIENT_ID, client_id);
}

bool model_is_by_client_id(const Pxe__ClientInfo *who)
{
	return who->client.len > 0 && who->client.data[0] == MODEL_BY_CLIENT_ID;
}

struct model_client model_client_of(
	const struct model *model, const Pxe__Subnet *link, const Pxe__ClientInfo *who)
{
	const Pxe__Host *host = NULL;
	enum model_host_by by = MODEL_HOST_BY_MAC;

	if (!model_is_by_client_id(who))
		host = model_host_of_mac(model, who->mac.data, who->mac.len);
	if (host == NULL) {
		host = model_host_of_client_id(model, who->client_id);
		by = MODEL_HOST_BY_CLIENT_ID;
	}
	const Pxe__Host *machine =
		by == MODEL_HOST_BY_MAC || !is_made_of_uuid(who->client_id) ? host : NULL;

	if (host == NULL && who->uuid.len == 16) {
		host = model_host_of_uuid(model, who->uuid.data);
		by = MODEL_HOST_BY_UUID;
	}
	if (host == NULL && who->host[0] != '\0' && rule_is_name(who->host)) {
		host = model_host(model, who->host);
		by = MODEL_HOST_BY_BINDING;
	}
	if (host == NULL) {
		host = model_host_of_circuit(model, link, who->circuit_id, who->remote_id);
		by = host != NULL ? MODEL_HOST_BY_CIRCUIT : MODEL_HOST_BY_NOTHING;
	}
	return (struct model_client){who, link, host, by, machine};
}

const Pxe__Host *model_host_in(
	const struct model *model, const Pxe__Subnet *subnet, struct model_client client)
{
	if (client.by != MODEL_HOST_BY_CIRCUIT || subnet == client.link)
		return client.host;
	return model_host_of_circuit(model, subnet, client.who->circuit_id, client.who->remote_id);
}

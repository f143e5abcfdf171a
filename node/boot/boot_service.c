#include "node/boot/boot_service.h"

#include "node/boot/boot_url.h"
#include "proto/base/hash.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>

/* FNV-1a with splitmix64's finish; no secret depends on it. */
static uint64_t score_of(const struct boot_client *client, ipaddr ip)
{
	bool by_mac = client->mac_bytes > 0;
	const uint8_t *key = by_mac ? client->mac : client->uuid;
	size_t bytes = by_mac ? client->mac_bytes : client->has_uuid ? sizeof client->uuid : 0;
	uint64_t hash =
		hash_fnv64(HASH_FNV64_START ^ ip_hash(ip) * 0x9e3779b97f4a7c15u, key, bytes);

	hash = (hash ^ hash >> 30) * 0xbf58476d1ce4e5b9u;
	hash = (hash ^ hash >> 27) * 0x94d049bb133111ebu;
	return hash ^ hash >> 31;
}

/* Longer than any take-over: what keeps its holder from it, such as a stranger who has it, will go
 * on to. */
#define TAKE_MS 10000u

static bool is_taken_soon(const Pxe__Place *place, uint64_t now_ms)
{
	return place->holder != 0 && (place->taken || now_ms < place->since_ms + TAKE_MS);
}

/* The member that has the address or is about to, if it serves files; NULL: nobody. */
static const Pxe__Member *holder_of(
	const struct boot_source *source, ProtobufCBinaryData ip, uint64_t now_ms)
{
	const Pxe__Place *place =
		msg_ip_get(ip) != 0 ? source->place(source->records_ctx, ip.data, ip.len) : NULL;
	const Pxe__Member *member = place != NULL && is_taken_soon(place, now_ms)
					    ? source->member(source->ctx, place->holder)
					    : NULL;

	return member != NULL && member->http_port > 0 && member->http_port <= UINT16_MAX ? member
											  : NULL;
}

const char *boot_interface_of(const struct boot_source *source, ipaddr ip)
{
	return msg_subnet_interface(
		ip != 0 && source->subnet_of != NULL ? source->subnet_of(source->ctx, ip) : NULL);
}

const char *boot_client_interface(
	const struct boot_source *source, const struct boot_client *client)
{
	return boot_interface_of(source, client->subnet_ip != 0 ? client->subnet_ip : client->ip);
}

struct steer_advice boot_service_advice(
	const struct boot_source *source, const struct boot_client *client)
{
	if (source->steer == NULL || (!client->is_pxe && !client->is_http))
		return (struct steer_advice){.count = 0};
	const Pxe__Subnet *subnet =
		source->subnet_of(source->ctx, client->ip != 0 ? client->ip : client->subnet_ip);

	return steer_advise(source->steer, client->mac, client->mac_bytes,
		subnet != NULL ? msg_ip_get(subnet->network_ip) : 0, client->now_ms);
}

/* The own address of the best node with a lower penalty; 0: there is none. */
static ipaddr better_node(const struct boot_source *source, const char *interface, bool is6,
	const struct steer_advice *advice, uint64_t penalty)
{
	ipaddr best = 0;

	for (size_t i = 0; i < advice->count; i++) {
		const struct steer_rating *node = &advice->node[i];

		if (!node->serves || node->penalty >= penalty)
			continue;
		const ipaddr ip =
			msg_member_ip_on(source->member(source->ctx, node->id), interface, is6);

		if (ip != 0) {
			best = ip;
			penalty = node->penalty;
		}
	}
	return best;
}

static bool choose(const struct boot_source *source, const struct boot_client *client,
	bool needs_owner, struct boot_service *ret_service)
{
	const Pxe__Settings *settings;
	struct boot_service service = {0, 0};
	uint64_t best = 0, least = UINT64_MAX;

	assert(source != NULL && client != NULL && ret_service != NULL);
	const char *interface = boot_client_interface(source, client);
	const struct steer_advice advice = boot_service_advice(source, client);
	settings = source->place != NULL ? source->settings(source->ctx) : NULL;
	for (size_t i = 0; settings != NULL && i < settings->n_service_ip; i++) {
		const Pxe__Member *holder =
			holder_of(source, settings->service_ip[i], client->now_ms);
		ipaddr ip = msg_ip_get(settings->service_ip[i]);
		uint64_t score = score_of(client, ip);
		uint64_t penalty =
			holder != NULL ? steer_rating_of(&advice, holder->id).penalty : 0;
		if ((holder == NULL && needs_owner) || ip_is6(ip) != boot_client_is6(client) ||
			penalty > least || (penalty == least && score <= best) ||
			strcmp(boot_interface_of(source, ip), interface) != 0)
			continue;
		service =
			(struct boot_service){ip, holder != NULL ? (uint16_t)holder->http_port : 0};
		best = score;
		least = penalty;
	}
	if (least == UINT64_MAX ||
		(needs_owner && better_node(source, interface, boot_client_is6(client), &advice,
					least) != 0))
		return false;
	*ret_service = service;
	return true;
}

bool boot_service_of(const struct boot_source *source, const struct boot_client *client,
	struct boot_service *ret_service)
{
	return choose(source, client, true, ret_service);
}

ipaddr boot_service_any(const struct boot_source *source, const struct boot_client *client)
{
	struct boot_service service;

	return choose(source, client, false, &service) ? service.ip : 0;
}

ipaddr boot_service_root(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Settings *settings, bool is6)
{
	const char *interface = boot_client_interface(source, client);
	const struct steer_advice advice = boot_service_advice(source, client);
	char mac[3 * sizeof client->mac + 1] = "";
	ipaddr ips[MODEL_SERVICE_MAX];
	uint64_t least = UINT64_MAX;
	size_t count = 0;

	for (size_t i = 0; settings != NULL && i < settings->n_service_ip && i < MODEL_SERVICE_MAX;
		i++) {
		const ipaddr ip = msg_ip_get(settings->service_ip[i]);
		const uint64_t penalty =
			advice.avoids_any
				? steer_rating_of(&advice, boot_service_owner(source, ip)).penalty
				: 0;

		if (ip_is6(ip) != is6 || penalty > least ||
			strcmp(boot_interface_of(source, ip), interface) != 0)
			continue;
		count = penalty < least ? 0 : count;
		least = penalty;
		ips[count++] = ip;
	}
	if (count == 0)
		return 0;
	const ipaddr own_ip = better_node(source, interface, is6, &advice, least);

	text_hwaddr_format(client->mac, client->mac_bytes, mac);
	return own_ip != 0 ? own_ip : ips[hash_string(mac) % count];
}

bool boot_service_is_url(const Pxe__Settings *settings, const char *url)
{
	return msg_is_service_ip(settings, boot_url_ip(url));
}

uint64_t boot_service_owner(const struct boot_source *source, ipaddr ip)
{
	const Pxe__Settings *settings =
		source->place != NULL ? source->settings(source->ctx) : NULL;

	for (size_t i = 0; settings != NULL && i < settings->n_service_ip; i++) {
		ProtobufCBinaryData service = settings->service_ip[i];
		if (msg_ip_get(service) != ip)
			continue;
		const Pxe__Place *place =
			source->place(source->records_ctx, service.data, service.len);
		return place != NULL ? place->holder : 0;
	}
	return 0;
}

ipaddr boot_service_at_node(const struct boot_source *source, ipaddr usual, ipaddr node_ip)
{
	const Pxe__Settings *settings =
		source->place != NULL ? source->settings(source->ctx) : NULL;
	const char *interface = boot_interface_of(source, usual);
	ipaddr found = 0;

	for (size_t i = 0; settings != NULL && i < settings->n_service_ip && found != usual; i++) {
		const ipaddr ip = msg_ip_get(settings->service_ip[i]);
		const Pxe__Member *owner =
			source->member(source->ctx, boot_service_owner(source, ip));

		if (owner != NULL && ip_is6(ip) == ip_is6(usual) &&
			strcmp(boot_interface_of(source, ip), interface) == 0 &&
			msg_member_ip_on(owner, interface, ip_is6(node_ip)) == node_ip)
			found = ip;
	}
	return found != 0 ? found : usual;
}

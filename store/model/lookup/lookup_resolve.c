#include "store/model/lookup/lookup_resolve.h"

#include "proto/msg/msg_address.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/match.h"
#include "proto/rule/machine/match_facts.h"
#include "proto/rule/profile/erases.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state/internal.h"

#include <string.h>

/* The first card counts if none has booted. */
static const Pxe__Machine *booted_card(const struct model *model, const Pxe__Host *host)
{
	const Pxe__Machine *booted = host->n_mac == 0 ? model_machine_bound_to(model, host) : NULL;

	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *card =
			model_machine_seen(model, host->mac[i].data, host->mac[i].len);

		if (card != NULL && (booted == NULL || card->boot_ms > booted->boot_ms))
			booted = card;
	}
	return booted;
}

/* A machine's record keeps its newest address after that has gone to another machine. */
bool model_is_leased_to(const struct model *model, ProtobufCBinaryData ip, const Pxe__Host *host,
	const Pxe__Machine *machine, uint64_t now_ms)
{
	struct lease lease;

	if (ip.len == 0 || !model_lease_of_ip(model, msg_ip_get(ip), &lease) ||
		lease_state_at(&lease, now_ms) != PXE__LEASE_STATE__LEASE_BOUND ||
		lease.released_ms != 0)
		return false;
	return (host != NULL &&
		       msg_host_has_mac(host, &(ProtobufCBinaryData){lease.mac_len, lease.mac})) ||
	       (lease.mac_len == machine->mac.len &&
		       memcmp(lease.mac, machine->mac.data, lease.mac_len) == 0);
}

/* Firmware does not tag its packets, so a subnet with a VLAN is only the last resort. */
static const Pxe__Subnet *boot_subnet_of(
	const struct model *model, const Pxe__Host *host, const Pxe__Machine *machine)
{
	const Pxe__Subnet *seen = machine != NULL ? model_subnet(model, machine->subnet) : NULL;

	if (host == NULL)
		return seen;
	const bool is_reserved = seen != NULL && msg_host_is_in(host, seen);
	const Pxe__Subnet *leased = machine != NULL && model_is_leased_to(model, machine->ip, host,
							       machine, model->stamp_ms)
					    ? model_subnet_of(model, msg_ip_get(machine->ip))
					    : NULL;

	if (leased != NULL && !msg_subnet_is_of_system(leased) && !is_reserved)
		return leased;
	if (is_reserved && !msg_subnet_is_of_system(seen) && !msg_subnet_is6(seen))
		return seen;
	for (size_t i = 0; msg_host_ip(host, i) != 0; i++) {
		const Pxe__Subnet *subnet = model_subnet_of(model, msg_host_ip(host, i));

		if (subnet != NULL && !msg_subnet_is_of_system(subnet) &&
			(seen == NULL || msg_subnet_is6(seen) || !msg_subnet_is6(subnet)))
			return subnet;
	}
	return seen;
}

/* Returns the host. The binding selects it by the link of its port, which need not be the request's. */
static const Pxe__Host *read_request(const struct model *model, const struct resolve_query *query,
	struct resolved *card, enum model_host_by *ret_by)
{
	const Pxe__Host *host = query->host;

	card->who = *query->sent;
	card->machine = query->machine;
	if (host == NULL) {
		const Pxe__Host *bound = model_bound_host_in(model, card->machine, query->is6);

		if (bound != NULL)
			card->who.host = bound->name;
		const struct model_client client = model_client_of(model, card->subnet, &card->who);

		host = client.host;
		*ret_by = client.by;
	}
	match_facts_complete(&card->who, card->machine, query->is6);
	return host;
}

/* Returns the host. */
static const Pxe__Host *read_record(
	const struct model *model, const struct resolve_query *query, struct resolved *card)
{
	const Pxe__Host *host = query->host;
	ProtobufCBinaryData mac = query->mac;

	if (mac.len > 0) {
		card->machine = model_machine_seen(model, mac.data, mac.len);
		host = host != NULL ? host : model_bound_host_of_mac(model, mac.data, mac.len);
	} else if (host != NULL) {
		card->machine = booted_card(model, host);
		mac = card->machine != NULL ? card->machine->mac
		      : host->n_mac > 0     ? host->mac[0]
					    : mac;
	}
	if (card->subnet == NULL && query->ip == 0)
		card->subnet = boot_subnet_of(model, host, card->machine);
	card->who = match_facts_of(
		host, card->machine, mac, card->subnet != NULL && msg_subnet_is6(card->subnet));
	return host;
}

static bool is_harmless(const struct model *model, const Pxe__Group *group)
{
	for (size_t i = 0; i <= group->n_profiles; i++) {
		const Pxe__Profile *profile = model_profile(
			model, i == 0 ? group->profile : group->profiles[i - 1]->profile);

		if (profile != NULL &&
			(profile->menu != NULL || erases_of(profile, NULL).erases != ERASES(NO)))
			return false;
	}
	return true;
}

/* Omits the parts of the binding that DHCP cannot have confirmed in this boot. */
static Pxe__ClientInfo confirmed_facts(
	const struct model *model, const struct resolve_query *query, const struct resolved *card)
{
	const Pxe__Binding *binding = card->machine->binding;
	const Pxe__RelayPort *port = query->is6 ? binding->port6 : binding->port;
	const bool sees_firmware = model_dhcp_mode(model, card->subnet) != PXE__DHCP_MODE__DHCP_OFF;
	Pxe__ClientInfo who = card->who;

	if (!sees_firmware || binding->is_id_of_system)
		who.client_id = query->sent->client_id;
	if (!sees_firmware || port == NULL ||
		!model_is_same_link(card->subnet, model_link_of_port(model, port))) {
		who.circuit_id = query->sent->circuit_id;
		who.remote_id = query->sent->remote_id;
	}
	return who;
}

/* A machine that has left a port must not get that port's installer [P10]. The variables stay, because
 * an installer may fetch its answers through another VLAN or address family. */
static void drop_unconfirmed_profiles(const struct model *model, const struct resolve_query *query,
	const struct resolved *card, struct model_levels *levels)
{
	const Pxe__ClientInfo who = confirmed_facts(model, query, card);
	const char *subnet = card->subnet != NULL ? card->subnet->name : NULL;

	for (size_t i = 0; i < levels->count; i++) {
		struct model_level *level = &levels->level[i];
		const Pxe__Group *group = level->group;

		if (group == NULL || !model_group_matches_dhcp_options(group) ||
			(levels->host != NULL && msg_host_names_group(levels->host, group->name)) ||
			match_holds(
				group->match, subnet, &who, card->machine, levels->host != NULL) ||
			is_harmless(model, group))
			continue;
		level->profile = "";
		level->profile_count = 0;
	}
}

struct resolved model_resolve(const struct model *model, const struct resolve_query *query,
	struct model_levels *ret_levels)
{
	struct resolved card = {.subnet = query->subnet};
	enum model_host_by by = MODEL_HOST_BY_BINDING;

	if (card.subnet == NULL && query->ip != 0)
		card.subnet = model_subnet_of(model, query->ip);
	const Pxe__Host *host = query->sent != NULL ? read_request(model, query, &card, &by)
						    : read_record(model, query, &card);
	const Pxe__Pool *pool = NULL;

	if (ret_levels == NULL)
		return card;
	if (card.subnet != NULL && query->ip != 0)
		pool = model_pool_for(model, card.subnet,
			(struct model_client){
				.who = &card.who, .link = card.subnet, .host = host, .by = by},
			query->ip);
	ret_levels->host = host;
	ret_levels->host_by = host != NULL ? by : MODEL_HOST_BY_NOTHING;
	model_levels_fill(ret_levels, model, card.subnet, &card.who, card.machine, pool);
	if (query->sent != NULL && card.machine != NULL && card.machine->binding != NULL)
		drop_unconfirmed_profiles(model, query, &card, ret_levels);
	return card;
}

struct resolved model_resolve_request(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, ProtobufCBinaryData ip, struct model_levels *ret_levels)
{
	struct resolve_query query = {.host = host, .mac = mac, .ip = msg_ip_get(ip)};
	Pxe__ClientInfo sent = PXE__CLIENT_INFO__INIT;

	if (ip_is6(query.ip) && ip_is_link_local(query.ip))
		query.ip = 0;
	if (mac.len > 0 && query.ip != 0) {
		sent.mac = mac;
		query.sent = &sent;
		query.machine = model_machine_seen(model, mac.data, mac.len);
		query.is6 = ip_is6(query.ip);
	}
	return model_resolve(model, &query, ret_levels);
}

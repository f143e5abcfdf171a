#include "node/manage/admin/requests/admin_resolved.h"

#include "node/boot/vars/boot_network.h"
#include "node/manage/admin/requests/admin_files.h"
#include "node/outbound/dns/dns_called.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_member.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/variable/private_key.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_system.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the machine */

/* The records of the host's cards. */
struct cards {
	const Pxe__Machine *card[RULE_MACS_MAX];
	size_t count;
	const Pxe__Machine
		*booted; /* the one that booted last, else the first; NULL: none was seen */
};

static void add_card(struct cards *cards, const Pxe__Machine *machine)
{
	if (machine == NULL || cards->count == RULE_MACS_MAX)
		return;
	cards->card[cards->count++] = machine;
}

static struct cards cards_of(
	const struct model *model, const Pxe__Host *host, const Pxe__Machine *booted)
{
	struct cards cards = {.booted = booted};

	for (size_t i = 0; i < host->n_mac; i++)
		add_card(&cards, model_machine_seen(model, host->mac[i].data, host->mac[i].len));
	if (host->n_mac == 0)
		add_card(&cards, booted);
	return cards;
}

static Pxe__Hardware *hardware_of(const struct cards *cards)
{
	const Pxe__Hardware *best = NULL;

	for (size_t i = 0; i < cards->count; i++)
		best = hardware_preferred(best, cards->card[i]->hardware);
	return (Pxe__Hardware *)(uintptr_t)best; /* only read */
}

/* A host that has no reservation and was never seen is expected on this node's segment. */
static struct resolved resolve(
	const struct admin *admin, const Pxe__Host *host, struct model_levels *ret_levels)
{
	const struct model *model = admin_model(admin);
	const Pxe__Member *self = admin_self(admin);
	struct resolve_query query = {.host = host};

	query.subnet = model_resolve(model, &query, NULL).subnet;
	if (query.subnet == NULL && self != NULL)
		query.subnet = model_subnet_of(
			model, msg_member_ip(self, msg_member_ip(self, false) == 0));
	return model_resolve(model, &query, ret_levels);
}

/* ---- addresses */

static void add_address(struct admin_resolved *resolved, const struct model *model,
	ProtobufCBinaryData ip, bool is_reserved)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, msg_ip_get(ip));
	const size_t count = resolved->host.n_addresses;

	if (ip.len == 0 || count == ADMIN_RESOLVED_IPS_MAX)
		return;
	for (size_t i = 0; i < count; i++)
		if (msg_ip_get(resolved->addresses[i].ip) == msg_ip_get(ip))
			return;
	Pxe__HostAddress *address = &resolved->addresses[count];

	pxe__host_address__init(address);
	address->ip = ip;
	address->reserved = is_reserved;
	if (subnet != NULL) {
		address->prefix_len = subnet->prefix_len;
		address->subnet = subnet->name;
		address->vlan = subnet->vlan;
	}
	resolved->address_list[resolved->host.n_addresses++] = address;
}

static void add_leases(struct admin_resolved *resolved, const struct model *model,
	const Pxe__Host *host, const Pxe__Machine *card, uint64_t now_ms)
{
	if (card != NULL && model_is_leased_to(model, card->ip, host, card, now_ms))
		add_address(resolved, model, card->ip, false);
	if (card != NULL && model_is_leased_to(model, card->ip6, host, card, now_ms))
		add_address(resolved, model, card->ip6, false);
}

/* Of the leases, those of the card that the installed system uses come first. */
static void add_addresses(struct admin_resolved *resolved, const struct model *model,
	const Pxe__Host *host, const struct cards *cards, bool is_bonded, uint64_t now_ms)
{
	add_address(resolved, model, host->ip, true);
	for (size_t i = 0; i < host->n_more_ip; i++)
		add_address(resolved, model, host->more_ip[i], true);
	if (!is_bonded)
		add_leases(resolved, model, host, cards->booted, now_ms);
	for (size_t i = 0; i < cards->count; i++)
		add_leases(resolved, model, host, cards->card[i], now_ms);
}

static void add_names(struct admin_resolved *resolved, const struct model *model, uint64_t now_ms)
{
	struct dns_called called;

	for (size_t i = 0; i < resolved->host.n_addresses; i++) {
		Pxe__HostAddress *address = &resolved->addresses[i];

		(void)dns_called(model, msg_ip_get(address->ip), now_ms, true, &called);
		address->name =
			strcpy(resolved->names[i], called.rank == DNS_DECLARED ? called.name : "");
	}
}

/* The network that an installation writes; release it with free(). NULL: the system has only DHCP
 * in the subnet in which it boots. */
static struct network *network_of(const struct model *model, const struct boot_choice *choice,
	const struct model_levels *levels, const struct resolved *card)
{
	const Pxe__ClientInfo *who = &card->who;
	struct boot_source source;
	struct boot_client client = {.host = choice->host->name,
		.machine = card->machine,
		.arch = who->has_arch ? (uint16_t)who->arch : UINT16_MAX};
	const struct boot_vars vars = {
		.source = &source, .client = &client, .choice = choice, .levels = *levels};

	boot_source_of_model(model, &source);
	if (!boot_network_is_wanted(&vars))
		return NULL;
	if (who->mac.len > 0 && who->mac.len <= sizeof client.mac) {
		memcpy(client.mac, who->mac.data, who->mac.len);
		client.mac_bytes = (uint8_t)who->mac.len;
	}
	struct network *network = boot_network_new(&vars);

	if (network->problem.text[0] == '\0')
		return network;
	free(network);
	return NULL;
}

/* Only the address beside the default route can be reached from other networks. Each criterion outweighs
 * all that follow it. `network` and `boot` may be NULL. */
static unsigned rank_of(
	const Pxe__HostAddress *address, const struct network *network, const Pxe__Subnet *boot)
{
	const ipaddr ip = msg_ip_get(address->ip);
	const struct network_subnet *routed = network != NULL ? network->routed[ip_is6(ip)] : NULL;
	const bool is_in_boot = boot != NULL && msg_subnet_has(boot, ip);
	bool is_configured = !address->reserved || is_in_boot;
	unsigned rank = 0;

	for (size_t i = 0; network != NULL && i < network->subnet_count; i++)
		is_configured = is_configured || network->subnets[i].ip == ip;
	const bool criteria[] = {is_configured, !ip_is6(ip),
		routed != NULL && strcmp(routed->record->name, address->subnet) == 0,
		address->reserved, is_in_boot};

	for (size_t i = 0; i < ARRAY_COUNT(criteria); i++)
		rank = 2 * rank + (criteria[i] ? 1u : 0u);
	return rank;
}

static void choose_address(struct admin_resolved *resolved, const struct boot_choice *choice,
	const struct network *network)
{
	const Pxe__Subnet *boot = choice->subnet;
	const Pxe__HostAddress *best = NULL;
	const char *hostname = resolved->host.hostname,
		   *domain = choice->settings != NULL ? choice->settings->domain : "";

	for (size_t i = 0; i < resolved->host.n_addresses; i++)
		if (best == NULL || rank_of(&resolved->addresses[i], network, boot) >
					    rank_of(best, network, boot))
			best = &resolved->addresses[i];
	if (boot != NULL && boot->domain[0] != '\0')
		domain = boot->domain;
	if (best != NULL)
		text_ip_format(msg_ip_get(best->ip), resolved->address);
	else if (domain[0] == '\0' || strchr(hostname, '.') != NULL)
		snprintf(resolved->address, sizeof resolved->address, "%s", hostname);
	else
		snprintf(resolved->address, sizeof resolved->address, "%s.%s", hostname, domain);
}

/* ---- variables */

struct definitions {
	struct definition {
		const Pxe__Variable *variable;
		size_t precedence;
	} * list;
	size_t count;
};

static void add_definition(void *ctx, const Pxe__Variable *variable)
{
	struct definitions *all = ctx;
	const struct definition definition = {variable, all->count};

	ARRAY_PUSH(all->list, all->count, definition);
}

/* By name, and the strongest of a name first. */
static int compare_definitions(const void *a, const void *b)
{
	const struct definition *one = a, *other = b;
	const int order = strcmp(one->variable->name, other->variable->name);

	return order != 0 ? order
			  : (one->precedence < other->precedence) -
				    (one->precedence > other->precedence);
}

static void add_vars(
	Pxe__ResolvedHost *host, const struct model_levels *levels, const Pxe__Profile *profile)
{
	struct definitions all = {0};

	model_each_var_of_levels(levels, profile, add_definition, &all);
	ARRAY_SORT(all.list, all.count, compare_definitions);
	for (size_t i = 0; i < all.count; i++) {
		Pxe__Variable *variable =
			(Pxe__Variable *)(uintptr_t)all.list[i].variable; /* only read */

		if ((i == 0 || strcmp(variable->name, all.list[i - 1].variable->name) != 0) &&
			!private_key_was_in_variable(variable))
			ARRAY_PUSH(host->vars, host->n_vars, variable);
	}
	free(all.list);
}

/* ---- the host */

void admin_resolved_init(struct admin_resolved *resolved, const struct admin *admin,
	const Pxe__Host *host, uint64_t now_ms, bool is_brief)
{
	const struct model *model = admin_model(admin);
	Pxe__ResolvedHost *out = &resolved->host;
	const struct model_level *level;
	struct model_levels levels;
	const struct resolved card = resolve(admin, host, &levels);
	const struct cards cards = cards_of(model, host, card.machine);
	const Pxe__ClientInfo who = card.who;
	const char *profile = model_profile_of_levels(
		&levels, who.has_arch ? (uint16_t)who.arch : UINT16_MAX, &level);

	pxe__resolved_host__init(out);
	out->name = host->name;
	out->hostname = host->hostname[0] != '\0' ? host->hostname : host->name;
	out->mac = host->mac;
	out->n_mac = host->n_mac;
	out->uuid = who.uuid;
	out->profile = profile != NULL ? (char *)(uintptr_t)profile : out->profile;
	out->bmc = host->bmc;
	out->ignore = levels.ignore;
	out->groups = resolved->groups;
	out->addresses = resolved->address_list;
	out->address = resolved->address;
	for (size_t i = 0; i < levels.count; i++)
		if (strcmp(levels.level[i].kind, "group") == 0)
			out->groups[out->n_groups++] = (char *)(uintptr_t)levels.level[i].name;
	const struct boot_choice choice = {.settings = model_settings(model),
		.host = host,
		.subnet = card.subnet,
		.profile = model_profile(model, out->profile)};
	struct network *network = network_of(model, &choice, &levels, &card);

	add_addresses(resolved, model, host, &cards, network != NULL && network_is_bonded(network),
		now_ms);
	choose_address(resolved, &choice, network);
	add_names(resolved, model, now_ms);
	if (model_profile_reports(model, choice.profile))
		out->ssh_host_key = admin_files_host_key(admin, host->name, resolved->ssh_host_key);
	free(network);
	if (is_brief)
		return;
	add_vars(out, &levels, choice.profile);
	out->hardware = hardware_of(&cards);
}

void admin_resolved_fini(struct admin_resolved *resolved)
{
	free(resolved->host.vars);
}

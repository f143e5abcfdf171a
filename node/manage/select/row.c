#include "node/manage/select/row.h"

#include "proto/filter/filter_key.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_member.h"
#include "proto/msg/once_status.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/machine/match.h"
#include "proto/rule/machine/match_facts.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_system.h"

#include <string.h>

#define CARD_WORK   4
#define GROUPS_WORK 8 /* one pass over the groups */

/* ---- cards */

static void add_card(struct row *row, struct row_card card)
{
	row->work += CARD_WORK;
	if (row->card_count == ROW_CARDS_MAX)
		return;
	row->cards[row->card_count++] = card;
	if (card.machine == NULL || !card.is_own)
		return;
	row->hardware = hardware_preferred(row->hardware, card.machine->hardware);
	if (card.machine->last_ms > row->last_ms)
		row->last_ms = card.machine->last_ms;
}

static void add_undeclared_card(void *ctx, const Pxe__Machine *machine)
{
	struct row *row = ctx;
	const Pxe__Host *host = row->host;

	row->work++;
	for (size_t i = 0; i < row->card_count; i++)
		if (row->cards[i].machine == machine)
			return;
	const bool is_own = host->n_mac == 0 && model_host_of_seen(row->model, machine) == host;

	if (is_own || (host->uuid.len == 16 && machine->uuid.len == 16 &&
			      memcmp(host->uuid.data, machine->uuid.data, 16) == 0))
		add_card(row, (struct row_card){machine->mac, machine, is_own});
}

static void add_cards(struct row *row)
{
	const Pxe__Host *host = row->host;
	struct lease lease;

	for (size_t i = 0; i < host->n_mac; i++)
		add_card(row,
			(struct row_card){host->mac[i],
				model_machine_seen(row->model, host->mac[i].data, host->mac[i].len),
				true});
	model_each_machine_near(row->model, host, add_undeclared_card, row);
	if (host->n_mac > 0)
		return;
	add_card(row, (struct row_card){.is_own = true});
	/* A machine without a binding is known only by its lease. */
	if (model_lease_of_ip(row->model, msg_ip_get(host->ip), &lease)) {
		const Pxe__Machine *lessee =
			model_machine_seen(row->model, lease.mac, lease.mac_len);

		if (lessee != NULL)
			add_undeclared_card(row, lessee);
	}
}

void row_init(struct row *row, const struct model *model, const Pxe__Host *host,
	const Pxe__Machine *unknown)
{
	struct resolve_query query = {.host = host};

	if (host == NULL)
		query.mac = unknown->mac;
	const struct resolved card = model_resolve(model, &query, NULL);

	/* The arrays are too large to be cleared for each host. */
	row->model = model;
	row->host = host;
	row->mac = card.who.mac;
	row->machine = card.machine;
	row->subnet = card.subnet;
	row->hardware = NULL;
	row->last_ms = 0;
	row->card_count = row->work = 0;
	row->has_scopes = false;
	if (host != NULL)
		add_cards(row);
	else
		add_card(row, (struct row_card){unknown->mac, unknown, true});
}

const char *row_id(const Pxe__Host *host, const Pxe__Machine *unknown, char buffer[ROW_ID_BYTES])
{
	if (host != NULL)
		return host->name;
	buffer[0] = ':';
	text_hwaddr_format(unknown->mac.data, unknown->mac.len, buffer + 1);
	return buffer;
}

bool row_init_by_id(struct row *row, const struct model *model, const char *id)
{
	const Pxe__Host *host = model_host(model, id);
	const Pxe__Machine *unknown = NULL;
	uint8_t mac[16];
	size_t bytes;

	if (id[0] == ':' && text_hwaddr_parse(id + 1, mac, &bytes) == 0)
		unknown = model_machine_seen(model, mac, bytes);
	if (host == NULL && unknown == NULL)
		return false;
	row_init(row, model, host, unknown);
	return true;
}

/* ---- scopes */

/* What the machine has sent overrides what is declared. */
static const Pxe__Subnet *subnet_of_card(const struct row *row, const struct row_card *card)
{
	if (card->machine != NULL && card->machine->subnet[0] != '\0')
		return model_subnet(row->model, card->machine->subnet);
	return row->host != NULL && row->host->ip.len > 0
		       ? model_subnet_of(row->model, msg_ip_get(row->host->ip))
		       : NULL;
}

bool row_matches(struct row *row, const Pxe__Match *match)
{
	for (size_t i = 0; i < row->card_count; i++) {
		const struct row_card *card = &row->cards[i];
		const Pxe__ClientInfo who =
			match_facts_of(row->host, card->machine, card->mac, false);
		const Pxe__Subnet *subnet = subnet_of_card(row, card);

		row->work++;
		if (match_holds(match, subnet != NULL ? subnet->name : NULL, &who, card->machine,
			    row->host != NULL))
			return true;
	}
	return false;
}

static void add_group(struct row_scopes *scopes, const char *name)
{
	for (size_t i = 0; i < scopes->group_count; i++)
		if (scopes->groups[i] == name)
			return;
	scopes->groups[scopes->group_count++] = name;
}

static void add_groups(struct row *row, const struct model_levels *levels)
{
	row->work += GROUPS_WORK + levels->count;
	for (size_t i = 0; i < levels->count; i++)
		if (strcmp(levels->level[i].kind, "group") == 0)
			add_group(&row->scopes, levels->level[i].name);
}

/* The serving nodes share a segment, so every node gets the same result. */
static const Pxe__Subnet *subnet_of_nodes(const struct model *model)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++)
		if (msg_member_serves(members[i]))
			return model_subnet_of(model, msg_ip_get(members[i]->serve_ip));
	return NULL;
}

/* A host that has no reservation and was never seen is expected on the segment of the nodes. */
static void resolve_profile(struct row *row, struct model_levels *ret_levels)
{
	const struct resolve_query query = {.host = row->host,
		.mac = row->mac,
		.subnet = row->subnet != NULL ? row->subnet : subnet_of_nodes(row->model)};
	const Pxe__ClientInfo who = model_resolve(row->model, &query, ret_levels).who;
	const struct model_level *level;
	const char *profile = model_profile_of_levels(
		ret_levels, who.has_arch ? (uint16_t)who.arch : UINT16_MAX, &level);

	row->scopes.profile = profile != NULL ? profile : "";
	row->scopes.profile_scope = profile != NULL ? level->kind : "";
	row->scopes.profile_from = profile != NULL ? level->name : "";
}

const struct row_scopes *row_scopes(struct row *row)
{
	struct model_levels levels;

	if (row->has_scopes)
		return &row->scopes;
	row->has_scopes = true;
	row->scopes.group_count = 0;
	resolve_profile(row, &levels);
	if (row->subnet != NULL)
		add_groups(row, &levels);
	levels.host = row->host;
	for (size_t i = 0; i < row->card_count; i++) {
		const struct row_card *card = &row->cards[i];
		const Pxe__ClientInfo who =
			match_facts_of(row->host, card->machine, card->mac, false);

		model_levels_fill(
			&levels, row->model, subnet_of_card(row, card), &who, card->machine, NULL);
		add_groups(row, &levels);
	}
	/* A group may have been removed by force. */
	for (size_t i = 0; row->host != NULL && i < row->host->n_groups; i++)
		if (model_group(row->model, row->host->groups[i]) == NULL)
			add_group(&row->scopes, row->host->groups[i]);
	return &row->scopes;
}

bool row_find_lock(struct row *row, struct model_lock *ret_lock)
{
	row->work += GROUPS_WORK * (1 + row->card_count);
	return model_find_lock(row->model, row->host,
		row->host != NULL ? (ProtobufCBinaryData){0, NULL} : row->mac, ret_lock);
}

Pxe__OnceStatus row_last_status(const struct row *row)
{
	return once_status(row->host != NULL ? model_once(row->model, row->host->name) : NULL);
}

const char *row_phase(const struct row *row)
{
	if (row->host == NULL)
		return "";
	Pxe__OnceStatus status = model_next_boot(row->model, row->host->name).status;

	if (status == ONCE_STATUS(NONE))
		status = row_last_status(row);
	return status != ONCE_STATUS(NONE) ? once_status_name(status) : "";
}

const char *row_system(const struct row *row)
{
	const Pxe__SystemState state = model_system_state(row->model, row->machine);
	const char *words[FILTER_WORDS_MAX];

	return state != SYSTEM_STATE(NONE) && (size_t)state < filter_key_words(FILTER_SYSTEM, words)
		       ? words[state]
		       : "";
}

/* ---- addresses */

static const struct row_card *find_card(const struct row *row, const uint8_t *mac, size_t bytes)
{
	for (size_t i = 0; i < row->card_count; i++)
		if (row->cards[i].mac.len == bytes &&
			memcmp(row->cards[i].mac.data, mac, bytes) == 0)
			return &row->cards[i];
	return NULL;
}

ipaddr row_card_ip(const struct row *row, const Pxe__Machine *card, bool is6)
{
	const ipaddr ip = card != NULL ? msg_ip_get(is6 ? card->ip6 : card->ip) : 0;
	struct lease lease;

	if (ip == 0)
		return 0;
	if (model_lease_of_ip(row->model, ip, &lease) && lease.mac_len > 0)
		return find_card(row, lease.mac, lease.mac_len) != NULL ? ip : 0;
	const Pxe__Host *owner = model_host_of_ip(row->model, ip);

	return owner == NULL || owner == row->host ? ip : 0;
}

ipaddr row_ip(const struct row *row, bool is6)
{
	const ipaddr ip = row_card_ip(row, row->machine, is6);

	for (size_t i = 0; ip == 0 && row->host != NULL && msg_host_ip(row->host, i) != 0; i++)
		if (ip_is6(msg_host_ip(row->host, i)) == is6)
			return msg_host_ip(row->host, i);
	return ip;
}

bool row_find_lease(const struct model *model, const char *text, struct lease *ret_lease)
{
	ipaddr ip;

	return text_ip_parse(text, &ip) == 0 && model_lease_of_ip(model, ip, ret_lease) &&
	       ret_lease->state == PXE__LEASE_STATE__LEASE_BOUND && ret_lease->mac_len > 0;
}

bool row_has_lease(const struct row *row, const char *text)
{
	struct lease lease;

	if (!row_find_lease(row->model, text, &lease))
		return false;
	const struct row_card *card = find_card(row, lease.mac, lease.mac_len);

	return card != NULL && card->is_own;
}

#include "store/model/lease/lease_preview.h"

#include "store/model/lease/apply_choose.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"

static struct apply begin_preview(
	const struct model *model, uint64_t now_ms, struct model_result *ret_result)
{
	*ret_result = (struct model_result){.verdict = OK};
	return (struct apply){.model = (struct model *)(uintptr_t)model, /* only read */
		.result = ret_result,
		.now_ms = internal_max(now_ms, model->stamp_ms),
		.is_preview = true};
}

void model_preview_offer(const struct model *model, const Pxe__Subnet *link,
	const Pxe__ClientInfo *who, uint64_t now_ms, struct model_result *ret_result)
{
	struct apply a = begin_preview(model, now_ms, ret_result);
	Pxe__ClientInfo client = *who;
	const Pxe__Offer offer = {.who = &client,
		.subnet = link->name,
		.recalls = state_level_is(model, STATE_LEVEL_RECALL)};

	ret_result->verdict = apply_lease_offer(&a, &offer);
}

struct model_blocked model_blocked_reservation(
	const struct model *model, struct model_client client, uint64_t now_ms)
{
	struct model_result unused;
	struct apply a = begin_preview(model, now_ms, &unused);
	struct lease_asker asker;

	if (lease_asker_init(&a, client, &asker) != OK || apply_choose_reserved(&a, &asker) != 0)
		return (struct model_blocked){0};
	const ipaddr ip = model_link_reserved_ip(model, client);
	const struct lease_record *record = lease_table_find(&model->leases, ip);

	if (!lease_asker_is_taken(&a, &asker, record))
		return (struct model_blocked){.ip = ip};
	return (struct model_blocked){
		ip, internal_max(internal_lease_left_ms(record, a.now_ms), 1000)};
}

/* ---- The address that a client was offered, for a REQUEST that names none.
 *
 * An OFFER of a running lease leaves no trace in the state. So the answer follows the order in which
 * apply_choose.c chooses. */

enum offer_rank {
	OFFER_NOT,      /* over, or given up */
	OFFER_RUNS_OUT, /* a lease that is not renewed: offered only if nothing else is free */
	OFFER_HELD,     /* a pool address that is held for the client */
	OFFER_RENEWED,  /* a lease that the client may keep */
	OFFER_RESERVED,
};

struct offer_search {
	const struct model *model;
	struct model_client client;
	uint64_t now_ms;
	enum offer_rank rank;
	const struct lease_record *best;
};

static enum offer_rank offer_rank_of(const struct offer_search *search, const Pxe__Subnet *subnet,
	const struct lease_record *record)
{
	const struct model *model = search->model;
	if (record->state == PXE__LEASE_STATE__LEASE_DECLINED ||
		search->now_ms >= record->expires_ms ||
		!internal_lease_is_of(model, record, search->client))
		return OFFER_NOT;
	if (model_reserved_ip(model, subnet, search->client) == record->ip)
		return OFFER_RESERVED;
	if (record->state == OFFERED)
		return OFFER_HELD;
	if (model_is_derived_for(model, subnet, search->client.who, record->ip))
		return OFFER_RENEWED;
	bool is_renewed = model_host_of_ip(model, record->ip) == NULL &&
			  model_pool_for(model, subnet, search->client, record->ip) != NULL &&
			  !internal_never_leased(model, subnet, record->ip);
	return is_renewed ? OFFER_RENEWED : OFFER_RUNS_OUT;
}

static void offer_search_client(
	struct offer_search *search, const Pxe__Subnet *subnet, const uint8_t *client, size_t bytes)
{
	const struct lease_record *record;
	size_t cursor = 0;
	while ((record = lease_table_next_of_client(
			&search->model->leases, subnet->name, client, bytes, &cursor)) != NULL) {
		enum offer_rank rank = offer_rank_of(search, subnet, record);
		if (rank == OFFER_NOT || rank < search->rank ||
			(rank == search->rank && record->started_ms <= search->best->started_ms))
			continue;
		search->rank = rank;
		search->best = record;
	}
}

/* The network cards of one host share its lease [P6]. */
static void offer_search_machine(
	struct offer_search *search, const Pxe__Subnet *subnet, const Pxe__Host *machine)
{
	uint8_t client[MODEL_CLIENT_MAX] = {search->client.who->client.data[0]};
	for (size_t i = 0; i < machine->n_mac; i++) {
		if (machine->mac[i].len == 0 || machine->mac[i].len >= sizeof(client))
			continue;
		memcpy(client + 1, machine->mac[i].data, machine->mac[i].len);
		offer_search_client(search, subnet, client, 1 + machine->mac[i].len);
	}
}

ipaddr model_offered_ip(const struct model *model, struct model_client client, uint64_t now_ms)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(model, client.link, subnets);
	const ProtobufCBinaryData id = client.who->client;
	struct offer_search search = {.model = model, .client = client, .now_ms = now_ms};
	for (size_t i = 0; i < count && id.len > 0; i++) {
		offer_search_client(&search, subnets[i], id.data, id.len);
		if (client.machine != NULL)
			offer_search_machine(&search, subnets[i], client.machine);
	}
	return search.best != NULL ? search.best->ip : 0;
}

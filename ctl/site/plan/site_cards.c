#include "ctl/site/plan/site_cards.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/hash_table.h"
#include "proto/base/text_set.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/field.h"
#include "store/model/model.h"

#include <string.h>

static uint32_t hash_of(ProtobufCBinaryData mac)
{
	return (uint32_t)hash_fnv64(HASH_FNV64_START, mac.data, mac.len);
}

static Pxe__Host *host_of(const struct site_object *object)
{
	return object->kind == KIND(HOST) ? (void *)object->message : NULL;
}

/* The table borrows the host. `host` may be NULL. */
static void index_host(struct hash_table *hosts, Pxe__Host *host)
{
	for (size_t i = 0; host != NULL && i < host->n_mac; i++)
		if (!msg_cards_is_from_inventory(host, host->mac[i]))
			hash_table_put(hosts, hash_of(host->mac[i]), host);
}

static bool is_named(const struct hash_table *hosts, ProtobufCBinaryData mac)
{
	const Pxe__Host *host;
	size_t cursor = 0;

	while ((host = hash_table_next(hosts, hash_of(mac), &cursor)) != NULL)
		if (msg_cards_is_named(host, mac))
			return true;
	return false;
}

static void yield(const struct hash_table *hosts, Pxe__Host *host)
{
	msg_cards_tidy(host);
	for (size_t i = host->n_mac; i-- > 0;)
		if (msg_cards_is_from_inventory(host, host->mac[i]) &&
			is_named(hosts, host->mac[i]))
			msg_cards_remove(host, i);
}

void site_cards_yield(struct site *site, const struct site_rest *rest)
{
	struct hash_table hosts = {0};

	for (size_t i = 0; i < rest->count; i++)
		index_host(&hosts, host_of(&rest->objects[i]));
	for (size_t i = 0; i < site_count(site); i++)
		index_host(&hosts, host_of(site_at(site, i)));
	for (size_t i = 0; i < site_count(site); i++)
		if (host_of(site_at(site, i)) != NULL)
			yield(&hosts, host_of(site_at(site, i)));
	hash_table_fini(&hosts);
}

/* Of the steps that name a card of `owner`, the last one. */
static size_t find_taker(const struct site_plan *plan, const Pxe__Host *owner)
{
	for (size_t i = plan->count; i-- > 0;) {
		const Pxe__Host *host = site_step_host(&plan->steps[i]);

		for (size_t k = 0; host != NULL && k < owner->n_inventory_mac; k++)
			if (msg_cards_is_named(host, owner->inventory_mac[k]))
				return i;
	}
	return 0;
}

static void add_yield(struct site_plan *plan, const Pxe__Host *owner)
{
	const Pxe__Host *rest = model_host(plan->state, owner->name);

	if (rest == NULL || rest->n_mac == owner->n_mac)
		return;
	const struct site_step step = {.step = SITE_CHANGE,
		.kind = KIND(HOST),
		.name = owner->name,
		.before = &owner->base,
		.after = msg_copy(&rest->base)};

	ARRAY_PUSH(plan->yields, plan->yield_count,
		(struct site_yield){step, find_taker(plan, owner)});
	plan->changed++;
}

static int by_taker(const void *a, const void *b)
{
	const struct site_yield *one = a, *other = b;

	return one->taker != other->taker ? (one->taker < other->taker ? -1 : 1)
					  : strcmp(one->step.name, other->step.name);
}

void site_cards_add_yields(const struct site_have *have, struct site_plan *plan)
{
	const Pxe__ObjectList *hosts = have->list[KIND(HOST)];
	struct text_set planned = {0};

	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i].kind == KIND(HOST) && plan->steps[i].before != NULL)
			text_set_add(&planned, plan->steps[i].name);
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (hosts->hosts[i]->n_inventory_mac > 0 &&
			!text_set_has(&planned, hosts->hosts[i]->name))
			add_yield(plan, hosts->hosts[i]);
	ARRAY_SORT(plan->yields, plan->yield_count, by_taker);
	text_set_fini(&planned);
}

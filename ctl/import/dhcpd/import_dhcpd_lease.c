#include "ctl/import/dhcpd/import_dhcpd_lease.h"

#include "ctl/import/source/old_client.h"
#include "proto/base/array.h"

/* ---- lease times */

static const struct old_scope *subnet_of(const struct old *old, const struct old_scope *scope)
{
	if (scope->level == OLD_SUBNET)
		return scope;
	return scope->range != NULL ? old_subnet_of(old, scope->range->first) : NULL;
}

static uint32_t lease_in(
	const struct old *old, const struct old_scope *scope, struct old_answer *ret_answer)
{
	const struct old_asker asker = {.subnet = subnet_of(old, scope),
		.pool = scope->level == OLD_POOL ? scope : NULL,
		.host = scope->level == OLD_HOST ? scope : NULL};

	old_ask(old, &asker, ret_answer);
	return old_lease_s(old, ret_answer);
}

static bool has_lease_time(const struct old_scope *scope)
{
	const struct old_value *at = scope->first;

	while (at != NULL && !old_is_of_lease(at->key))
		at = at->next;
	return at != NULL;
}

/* Within one block, whatever clients it is for. */
static void cap_block(struct old_scope *scope)
{
	for (const struct old_value *most = scope->first; most != NULL; most = most->next)
		for (struct old_value *at = scope->first; at != NULL && most->key == OLD_LEASE_MAX;
			at = at->next)
			if (at->key == OLD_LEASE && at->when == most->when &&
				at->number > most->number)
				at->number = most->number;
}

/* A default from an outer scope is not enough if the limits of that scope, or of the subnet in
 * between, are about to change it. */
static void limit_scope(struct old *old, struct old_scope *scope)
{
	const struct old_scope *subnet = subnet_of(old, scope);
	struct old_answer answer;
	uint32_t lease_s = lease_in(old, scope, &answer);
	const struct old_value *lease = answer.said[OLD_LEASE];
	struct import_at at = lease_s < lease->number ? answer.said[OLD_LEASE_MAX]->at : lease->at;
	uint32_t inherited_s = lease->number;

	if (lease->scope != scope && lease->scope->level != OLD_GROUP && subnet != NULL &&
		subnet != scope)
		inherited_s = lease_in(old, subnet, &answer);
	else if (lease->scope == old->global && scope != old->global)
		inherited_s = lease_in(old, old->global, &answer);
	if (lease_s != inherited_s)
		old_say_number(old, scope, at, NULL, OLD_LEASE, lease_s);
}

/* The narrowest first, so that each scope is queried with the defaults as they were written. */
void dhcpd_limit_leases(struct old *old)
{
	static const enum old_level levels[] = {OLD_HOST, OLD_POOL, OLD_SUBNET, OLD_GLOBAL};

	for (size_t level = OLD_NETWORK; level < OLD_LEVELS; level++)
		for (struct old_scope *at = old->first[level]; at != NULL; at = at->next)
			if (level == OLD_NETWORK || level == OLD_CLASS || level == OLD_GROUP)
				cap_block(at);
	for (size_t i = 0; i < ARRAY_COUNT(levels); i++)
		for (struct old_scope *at = old->first[levels[i]]; at != NULL; at = at->next)
			if (at->level == OLD_SUBNET || has_lease_time(at))
				limit_scope(old, at);
}

/* ---- unknown clients */

/* What keeps the client from a pool of its subnet that admits it; NULL: nothing. */
static const struct old_value *ban_of(const struct old *old, const struct old_client *client)
{
	struct old_asker asker;
	struct old_answer answer;

	if (!old_client_asker(old, client, OLD_NO_ARCH, false, &asker) || asker.pool == NULL)
		return NULL;
	old_ask(old, &asker, &answer);
	return old_is_silent(&answer) ? answer.said[OLD_SILENT] : NULL;
}

void dhcpd_check_unknown(struct old *old)
{
	for (struct old_scope *at = old->first[OLD_SUBNET]; at != NULL; at = at->next) {
		struct old_client client = {.subnet = at, .is_generic = true};
		const struct old_value *ban = ban_of(old, &client);

		if (ban == NULL || ban->when == NULL)
			continue;
		client = (struct old_client){.subnet = at, .host = old->first[OLD_HOST]};
		while (client.host != NULL && !old_is_away(old, client.host, at))
			client.host = client.host->next;
		if (client.host == NULL || ban_of(old, &client) != NULL)
			continue;
		old_look(old, at, ban->at,
			"this also barred hosts with a fixed address in another subnet, such as %.100s; "
			"here they can lease an address. If that matters, limit the pools with only:",
			client.host->name);
		return;
	}
}

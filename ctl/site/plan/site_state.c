#include "ctl/site/plan/site_state.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_host.h"

#include <stdlib.h>

/* ---- the table of one rack must not cost a model of all hosts */

/* Could the site change or prune anything but hosts? */
static bool affects_scopes(const struct site *site, const struct site_have *have)
{
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;) {
		size_t count;
		ProtobufCMessage *const *objects =
			kind_objects(have->list[kind->id], kind->id, &count);

		for (size_t i = 0; kind->id != KIND(HOST) && i < count; i++)
			if (site_owns(site, objects[i]))
				return true;
	}
	return site_count(site) > site_count_of(site, KIND(HOST));
}

/* Returns true if `hashes` has that of an identity or an address of the host. `adds`: adds the others. */
static bool match_values(struct hash_table *hashes, Pxe__Host *host, bool adds)
{
	const size_t ids = msg_host_id_count(host);
	bool is_found = false;

	for (size_t i = 0; i <= ids + host->n_more_ip; i++) {
		const ProtobufCBinaryData value = i < ids    ? msg_host_id(host, i)
						  : i == ids ? host->ip
							     : host->more_ip[i - ids - 1];
		size_t cursor = 0;

		if (value.len == 0)
			continue;
		const uint32_t hash = (uint32_t)hash_fnv64(HASH_FNV64_START, value.data, value.len);

		if (hash_table_next(hashes, hash, &cursor) != NULL)
			is_found = true;
		else if (adds)
			hash_table_put(hashes, hash, host);
	}
	return is_found;
}

static void add_related_hosts(
	struct model *state, const struct site *site, const Pxe__ObjectList *all)
{
	Pxe__ObjectList related = PXE__OBJECT_LIST__INIT;
	struct hash_table hashes = {0};

	for (size_t i = 0; i < site_count(site); i++)
		(void)match_values(&hashes, (void *)site_at(site, i)->message, true);
	for (size_t i = 0; i < all->n_hosts; i++) {
		Pxe__Host *host = all->hosts[i];

		/* A host without a MAC address may have matched any card. */
		if (host->n_mac == 0 || site_owns(site, &host->base) ||
			site_find(site, KIND(HOST), host->name) != NULL ||
			match_values(&hashes, host, false))
			ARRAY_PUSH(related.hosts, related.n_hosts, host);
	}
	plan_state_add(state, &related, KIND(HOST));
	hash_table_fini(&hashes);
	free(related.hosts);
}

/* ---- the model */

struct model *site_state_new(const struct site *site, const struct site_have *have, uint32_t level)
{
	if (have == NULL)
		return plan_state_new(NULL, level);
	struct model *state = plan_state_new(have->list[KIND(SETTINGS)]->settings, level);

	plan_state_add(state, have->members, KIND(MEMBER));
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;)
		if (kind->id == KIND(HOST) && !affects_scopes(site, have))
			add_related_hosts(state, site, have->list[kind->id]);
		else if (kind->id != KIND(IMAGE))
			plan_state_add(state, have->list[kind->id], kind->id);
	return state;
}

Pxe__Plan *site_state_try(struct model *state, const struct site_step *steps, size_t count,
	struct plan_options options)
{
	struct site_command *commands = mem_calloc(count, sizeof *commands);
	Pxe__Changes changes = PXE__CHANGES__INIT;
	struct model_result result;

	changes.commands = mem_calloc(count, sizeof(Pxe__Command *));
	changes.n_commands = count;
	for (size_t i = 0; i < count; i++) {
		site_plan_command(&steps[i], &commands[i]);
		commands[i].put.level = state_level_max();
		commands[i].put.choose_ip = false; /* only a node knows which addresses are free */
		changes.commands[i] = &commands[i].command;
	}
	options.is_whole_site = true;
	Pxe__Plan *plan = plan_make(state, &changes, &options, &result);

	free(changes.commands);
	free(commands);
	return plan;
}

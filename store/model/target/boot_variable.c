#include "store/model/target/boot_variable.h"

#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/machine/match.h"
#include "proto/rule/machine/match_facts.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_resolve.h"

#include <string.h>

/* Limits the time for one host. Each combination of card and subnet costs BOOT_COST, and one more for
 * each group that has a match. Beyond the limit, the value counts as uncertain. */
#define COST_MAX  (BOOT_COST + MODEL_GROUPS_MAX)
#define BOOT_COST 8

struct search {
	const struct model *model;
	const Pxe__Host *host;
	const Pxe__Profile *profile;
	const char *name;
	const Pxe__Group
		*groups[MODEL_GROUPS_MAX]; /* those that set the variable and have a match */
	size_t group_count;
	bool has_reservation[2]; /* by ip_is6() */
	bool has_plain_subnet;   /* a subnet that does not affect the variable has been tried */
	size_t boot_count, boot_cost;
	const char *value;
	bool is_certain;
	bool is_for_scripts; /* groups that only DHCP can match give them no variables */
};

static const char *value_in(const struct search *search, Pxe__Variable *const *vars, size_t count)
{
	return msg_variable_value(vars, count, search->name);
}

static bool is_same(const char *a, const char *b)
{
	return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

static bool collect_group(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__Group *group = object;

	search->boot_cost += group->match != NULL;
	if (group->match != NULL && value_in(search, group->vars, group->n_vars) != NULL &&
		(!search->is_for_scripts || match_facts_are_stored(group->match)))
		search->groups[search->group_count++] = group;
	return search->group_count < MODEL_GROUPS_MAX;
}

bool boot_variable_may_match(const Pxe__Group *group, const struct resolved *card)
{
	const Pxe__ClientInfo *who = &card->who;
	Pxe__Match known = *group->match;

	known.n_user_class = known.n_client_id = 0;
	if (who->circuit_id.len == 0 && who->remote_id.len == 0)
		known.n_circuit_id = 0;
	if (who->remote_id.len == 0)
		known.n_remote_id = 0;
	if (!who->has_arch || who->vendor_class.len == 0)
		known.n_vendor_class = 0;
	if (!who->has_arch)
		known.n_arch = 0;
	if (who->mac.len == 0)
		known.n_mac = known.n_hardware = 0;
	if (who->uuid.len == 0)
		known.n_uuid = 0;
	return match_holds(
		&known, card->subnet != NULL ? card->subnet->name : NULL, who, card->machine, true);
}

static void try_boot(struct search *search, ProtobufCBinaryData mac, const Pxe__Subnet *subnet)
{
	const struct resolve_query query = {.host = search->host, .mac = mac, .subnet = subnet};
	const struct model_level *level;
	struct model_levels levels;

	if ((search->boot_count + 1) * search->boot_cost > COST_MAX) {
		search->is_certain = false;
		return;
	}
	const struct resolved card = model_resolve(search->model, &query, &levels);
	const char *value = model_var_of_levels(&levels, search->profile, search->name, &level);
	const Pxe__Group *source = level != NULL ? level->group : NULL;

	if (search->boot_count++ == 0)
		search->value = value;
	search->is_certain = is_same(value, search->value);
	for (size_t i = 0; i < search->group_count && search->is_certain; i++) {
		const Pxe__Group *group = search->groups[i];

		search->is_certain = (source != NULL && !model_group_overrides(group, source)) ||
				     is_same(value, value_in(search, group->vars, group->n_vars)) ||
				     !boot_variable_may_match(group, &card);
	}
}

static bool is_plain(const struct search *search, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i < search->group_count; i++)
		if (search->groups[i]->match->n_subnet > 0)
			return false;
	return subnet == NULL || value_in(search, subnet->vars, subnet->n_vars) == NULL;
}

static void try_subnet(struct search *search, const Pxe__Subnet *subnet)
{
	/* The card matters only to the match of a group. */
	const size_t cards =
		search->group_count > 0 && search->host->n_mac > 0 ? search->host->n_mac : 1;

	if (is_plain(search, subnet)) {
		if (search->has_plain_subnet)
			return;
		search->has_plain_subnet = true;
	}
	for (size_t i = 0; i < cards && search->is_certain; i++)
		try_boot(search,
			search->host->n_mac > 0 ? search->host->mac[i] : (ProtobufCBinaryData){0},
			subnet);
}

static bool predict(const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile,
	const char *name, bool is_for_scripts, const char **ret_value)
{
	struct search search = {.model = model,
		.host = host,
		.profile = profile,
		.name = name,
		.boot_cost = BOOT_COST,
		.is_certain = true,
		.is_for_scripts = is_for_scripts};

	*ret_value = value_in(&search, host->vars, host->n_vars);
	if (*ret_value != NULL)
		return true;
	model_each(model, PXE__OBJECT_KIND__OBJECT_GROUP, collect_group, &search);
	for (size_t i = 0; i <= host->n_more_ip; i++) {
		const ipaddr ip = msg_ip_get(i == 0 ? host->ip : host->more_ip[i - 1]);

		if (ip == 0)
			continue;
		search.has_reservation[ip_is6(ip)] = true;
		try_subnet(&search, model_subnet_of(model, ip));
	}
	const bool is_reserved = search.has_reservation[false] && search.has_reservation[true];
	const Pxe__Subnet *subnet;

	for (size_t i = 0; !is_reserved && search.is_certain &&
			   (subnet = model_at(model, RECORD_SUBNET, i)) != NULL;
		i++)
		if (!search.has_reservation[msg_subnet_is6(subnet)])
			try_subnet(&search, subnet);
	if (search.boot_count == 0)
		try_subnet(&search, NULL);
	*ret_value = search.value;
	return search.is_certain;
}

bool boot_variable_predict(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const char *name, const char **ret_value)
{
	return predict(model, host, profile, name, false, ret_value);
}

bool boot_variable_is_unset(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const char *name)
{
	const char *value;

	return predict(model, host, profile, name, true, &value) && value == NULL;
}

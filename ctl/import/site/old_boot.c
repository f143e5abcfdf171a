/* Where the site file says what clients boot.
 *
 * The old server is queried as each client, from the most general to the most specific: any client,
 * any in a subnet, one with a trait, a host. Where the site file so far gives the client something
 * else, its subnet, a group or its host gets a `boot`. Whatever still differs in the end, and every
 * boot file that no client got, is reported. */
#include "ctl/import/site/old_site.h"

#include "ctl/import/common/import_boot.h"

#include <string.h>

struct placer {
	struct old_site *site;
	struct old *old;
	bool is_by_subnet; /* what a client boots may depend on its subnet */
};

/* Subnets in which clients with one trait boot the same. */
struct bucket {
	const struct old_loads *loads;
	struct old_cond *subnets;
	size_t count;
	struct bucket *next;
};

/* ---- what the site file gives a client so far */

static const struct old_loads *keep(struct old *old, const struct old_loads *loads)
{
	size_t bytes = old->arch_count * sizeof loads->of[0];

	return memcpy(import_alloc(old->im, sizeof *loads), loads, bytes);
}

static const struct old_loads *loads_in_site(
	const struct old_site *site, const struct old_asker *asker)
{
	const struct old_group *best = NULL;

	if (asker->host != NULL && asker->host->loads != NULL)
		return asker->host->loads;
	for (size_t i = 0; i < site->group_count; i++) {
		const struct old_group *at = site->groups[i];
		if (at->loads != NULL && (best == NULL || !old_group_is_before(at, best)) &&
			old_holds(site->old, asker, at->when))
			best = at;
	}
	if (best != NULL)
		return best->loads;
	return asker->subnet != NULL && asker->subnet->loads != NULL ? asker->subnet->loads
								     : site->old->global->loads;
}

/* The index of the first architecture that gets something else; SIZE_MAX: none does. */
static size_t find_difference(
	const struct old_site *site, const struct old_client *client, const struct old_loads *loads)
{
	struct old_asker asker;

	for (size_t i = 0; i < site->old->arch_count; i++)
		if (loads->of[i].applies &&
			old_client_asker(site->old, client, site->old->arch[i], false, &asker) &&
			!old_stages_are_equal(&loads->of[i], &loads_in_site(site, &asker)->of[i]))
			return i;
	return SIZE_MAX;
}

static bool is_missing(
	const struct old_site *site, const struct old_client *client, struct old_loads *ret_loads)
{
	return old_loads_of(site->old, client, ret_loads) &&
	       find_difference(site, client, ret_loads) != SIZE_MAX;
}

/* ---- groups */

static bool are_equal(
	const struct old *old, const struct old_loads *one, const struct old_loads *two)
{
	for (size_t i = 0; i < old->arch_count; i++)
		if (!old_stages_are_equal(&one->of[i], &two->of[i]))
			return false;
	return true;
}

static void set_group(struct old_site *site, struct old_group *group, const struct old_loads *loads)
{
	group->loads = loads;
	group->boot = yaml_tree_add(site->tree, NULL, YAML_MAP);
	old_profile_set(site, group->boot, loads);
}

/* The subnets where the trait is not served yet; *ret_count: of all where it was queried. */
static struct bucket *find_buckets(
	const struct placer *placer, struct old_client client, size_t *ret_count)
{
	struct old *old = placer->old;
	struct bucket *first = NULL;
	struct old_loads loads;

	*ret_count = 0;
	client.subnet = old->first[OLD_SUBNET];
	do {
		struct bucket **at = &first;

		++*ret_count;
		if (!is_missing(placer->site, &client, &loads))
			continue;
		while (*at != NULL && !are_equal(old, (*at)->loads, &loads))
			at = &(*at)->next;
		if (*at == NULL) {
			*at = import_alloc(old->im, sizeof **at);
			(*at)->loads = keep(old, &loads);
		}
		(*at)->count++;
		if (client.subnet != NULL)
			old_also(old, &(*at)->subnets, old_inside(old, client.subnet));
	} while (placer->is_by_subnet && client.subnet != NULL &&
		 (client.subnet = client.subnet->next) != NULL);
	return first;
}

/* Is it a class that hosts name, with no term about what a client sends? */
static bool is_of_hosts(const struct old_way *way)
{
	bool has_class = false;

	for (size_t i = 0; i < way->count; i++) {
		const struct old_cond *test = old_next(way->term[i].cond, NULL);

		has_class |= test->test == OLD_IN_CLASS;
		if (test->test != OLD_IN_CLASS && test->test != OLD_KNOWN && test->field.code != 0)
			return false;
	}
	return has_class;
}

/* The trait's own group is preferred, which also has its options. If that is not enough, a group
 * that overrides all others follows. Hosts are served one by one, later. */
static void place_trait(const struct placer *placer, const struct old_trait *trait)
{
	struct old_site *site = placer->site;
	/* Some host that stands in the group and has no values. */
	const struct old_scope host = {
		.level = OLD_HOST, .inside = (struct old_scope *)(uintptr_t)trait->scope};
	const struct old_client client = {.trait = trait,
		.is_generic = true,
		.host = trait->scope->level == OLD_GROUP && !trait->scope->has_subnets ? &host
										       : NULL};
	size_t count;
	struct bucket *bucket = find_buckets(placer, client, &count);

	if (bucket == NULL || (is_of_hosts(&trait->way) && trait->way.count > 1))
		return;
	if (bucket->count == count) {
		struct old_group *group = old_group_of(site, trait->scope, trait->whole, trait->at);

		if (group->loads == NULL)
			set_group(site, group, bucket->loads);
		bucket = find_buckets(placer, client, &count);
	}
	for (; bucket != NULL && !is_of_hosts(&trait->way); bucket = bucket->next) {
		struct old_cond *when =
			old_all(site->old, (struct old_cond *)(uintptr_t)trait->when,
				bucket->count == count ? NULL : bucket->subnets);

		set_group(site, old_group_last(site, when, trait->at), bucket->loads);
	}
}

/* ---- what is reported */

static const char *words_of(const struct old_stages *stages)
{
	return stages->first.menu != NULL   ? "a menu"
	       : stages->chains             ? stages->ipxe.file
	       : stages->first.file != NULL ? stages->first.file
	       : stages->ipxe.file != NULL  ? stages->ipxe.file
					    : "nothing";
}

static bool check_client(void *ctx, const struct old_client *client)
{
	struct old_site *site = ctx;
	struct old *old = site->old;
	struct old_loads loads;
	size_t index = old_loads_of(old, client, &loads) ? find_difference(site, client, &loads)
							 : SIZE_MAX;

	if (index == SIZE_MAX)
		return true;
	const struct old_stages *stages = &loads.of[index];
	const struct old_value *value =
		stages->first.value != NULL ? stages->first.value : stages->ipxe.value;
	struct import_at at = value != NULL          ? value->at
			      : client->host != NULL ? client->host->at
						     : client->subnet->at;
	if (import_is_first(site->im, at, "boots something else"))
		import_remark(site->im, IMPORT_TODO, at, old->global->node,
			"%s (%s) booted %s, but gets a different file or server here. Add a group "
			"or a host for it with boot:",
			old_client_name(old, client), old_kind_name(old, old->arch[index], false),
			words_of(stages));
	return true;
}

/* Are there parts that no client can be queried as, and no group can match? */
static bool is_opaque(struct old *old, const struct old_cond *cond)
{
	struct old_ways ways = old_ways_of(old, cond);

	for (size_t i = 0; i < ways.count; i++)
		for (size_t j = 0; j < ways.way[i].count; j++)
			if (ways.way[i].term[j].cond->test == OLD_STRANGE ||
				(!ways.way[i].term[j].is_not &&
					old_is_empty_class(old, ways.way[i].term[j].cond)))
				return true;
	return ways.is_cut;
}

static void check_value(struct old_site *site, const struct old_value *value)
{
	const struct old_scope *scope = value->scope;

	if (!old_is_of_boot(value->key) || value->text[0] == '\0' ||
		(value->when == NULL && scope->level != OLD_CLASS && scope->level != OLD_POOL))
		return;
	const struct old_cond *whole = old_whole(site->old, scope, value->when);
	if ((!site->old->heard[value->order] || is_opaque(site->old, whole)) &&
		import_is_first(site->im, value->at, "boots on a condition"))
		import_remark(site->im, IMPORT_TODO, value->at, site->old->global->node,
			"%.150s applied to clients matching: %.200s. The importer cannot "
			"determine which clients these are; add a group or hosts for them with "
			"boot:",
			value->text, old_cond_text(site->old, whole));
}

void old_boot_check(struct old_site *site)
{
	struct old *old = site->old;

	if (old->heard == NULL)
		return;
	const struct old_traits traits = old_traits_of_all(old);
	old_client_each(old, &traits, check_client, site);
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		check_value(site, at);
	old->heard = NULL;
}

/* ---- from the cluster to the hosts */

static bool names_subnet(struct old *old, const struct old_value *value)
{
	if (value->scope->level == OLD_HOST)
		return false;
	struct old_ways ways = old_ways_of(old, old_whole(old, value->scope, value->when));
	for (size_t i = 0; i < ways.count; i++)
		for (size_t j = 0; j < ways.way[i].count; j++)
			if (old_next(ways.way[i].term[j].cond, NULL)->test == OLD_INSIDE)
				return true;
	return false;
}

/* False: nothing in the configuration is about booting. */
static bool survey(struct placer *placer)
{
	bool has_boot = false;

	for (const struct old_value *at = NULL; (at = old_next_value(placer->old, at)) != NULL;) {
		if (!old_decides_boot(at))
			continue;
		has_boot = true;
		placer->is_by_subnet = placer->is_by_subnet || names_subnet(placer->old, at);
	}
	return has_boot;
}

static void set_scope(struct old_site *site, struct old_scope *scope, const struct old_loads *loads)
{
	scope->loads = keep(site->old, loads);
	old_profile_set(site, scope->node, loads);
}

/* What all subnets override is not written for the cluster. */
static void place_subnets(struct old_site *site)
{
	struct old *old = site->old;
	struct old_client client = {.subnet = NULL};
	struct old_loads usual, loads;
	bool is_used = old->first[OLD_SUBNET] == NULL;

	old_loads_of(old, &client, &usual);
	for (client.subnet = old->first[OLD_SUBNET]; client.subnet != NULL && !is_used;
		client.subnet = client.subnet->next)
		is_used = old_loads_of(old, &client, &loads) && are_equal(old, &usual, &loads);
	if (!is_used)
		memset(&usual, 0, sizeof usual);
	set_scope(site, old->global, &usual);
	for (struct old_scope *at = old->first[OLD_SUBNET]; at != NULL; at = at->next) {
		client.subnet = at;
		if (at->node != NULL && is_missing(site, &client, &loads))
			set_scope(site, at, &loads);
	}
}

void old_boot(struct old_site *site)
{
	struct old *old = site->old;
	struct placer placer = {.site = site, .old = old};

	old_load_find_server(old);
	old_load_choose_ipxe(old);
	if (old->tftp_at.file != NULL && !old->replaces_ipxe)
		import_boot_need_image(old->im, old->tftp_at, old->tftp_root);
	if (!survey(&placer))
		return;
	old->heard = import_alloc(old->im, old->said + 1);
	place_subnets(site);
	const struct old_traits traits = old_traits_of_boot(old);
	/* Twice, since a group may override one that was placed before it. */
	for (size_t i = 0; i < 2 * traits.count; i++)
		if (i % traits.count != 0)
			place_trait(&placer, &traits.trait[i % traits.count]);
}

static bool place_host(void *ctx, const struct old_client *client)
{
	struct old_scope *host = (struct old_scope *)(uintptr_t)client->host;
	struct old_loads loads;

	if (is_missing(ctx, client, &loads))
		set_scope(ctx, host, &loads);
	return host->loads == NULL;
}

void old_boot_host(struct old_site *site, struct old_scope *host)
{
	if (site->old->heard != NULL)
		old_client_each_of_host(site->old, host, place_host, site);
}

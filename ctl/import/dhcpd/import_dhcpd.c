/* ISC dhcpd's configuration: blocks are scopes; an `if` is a condition for what stands in it. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include "ctl/import/site/old_site.h"
#include "ctl/import/source/old.h"
#include "ctl/import/source/old_client.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <errno.h>

/* The rules for access to leases and for lease times, where they differ from the cluster's. */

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
/* dhcpd keeps the default lease time between min-lease-time and max-lease-time; the cluster does
 * not. Gives each subnet, pool and host the time that its clients had. */
static void dhcpd_limit_leases(struct old *old)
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

/* Reports a "deny unknown-clients" that also barred hosts with a fixed address on another link. */
static void dhcpd_check_unknown(struct old *old)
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

/* dhcpd runs what stands around an address first, then the classes, the last one first, then the
 * host with the groups around it; what runs later overrides. */
static const struct old_rules rules = {
	.of_options = {0, 1, 2, 3, 4, 5, 6},
	.of_boot = {0, 1, 2, 3, 4, 5, 6},
	.first_class_wins = true,
	.caps_lease = true,
	.client_id_wins = true,
};

/* ---- blocks */

/* The scope of the block around, of one of the kinds up to `kind`; NULL: the global one. For the
 * hosts that are declared in it, a pool is a group. */
static struct old_scope *scope_around(struct dhcpd *dd, enum dhcpd_kind kind)
{
	const struct dhcpd_block *at = dd->block;
	const struct old_scope *pool = NULL;

	for (; at->kind != DHCPD_ROOT && at->kind != kind && at->kind != DHCPD_GROUP;
		at = at->outer)
		pool = at->kind == DHCPD_POOL ? at->scope : pool;
	struct old_scope *around = at->kind != DHCPD_ROOT ? at->scope : NULL;

	return pool != NULL ? dhcpd_pool_group(dd, pool, around) : around;
}

static struct dhcpd_block *open_block(
	struct dhcpd *dd, enum dhcpd_kind kind, struct old_scope *scope)
{
	struct dhcpd_block *block = import_alloc(dd->im, sizeof *block);

	*block = (struct dhcpd_block){.kind = kind,
		.at = dd->statement.at,
		.scope = scope,
		.outer = dd->block,
		.tells_names = -1};
	dd->block = block;
	dd->depth++;
	return block;
}

static void skip_block(struct dhcpd *dd, const char *why)
{
	dhcpd_left_out(dd, "%s: %s", dhcpd_word(dd, 0), why);
	open_block(dd, DHCPD_SKIP, NULL);
}

static struct old_scope *new_scope(struct dhcpd *dd, enum old_level level, enum dhcpd_kind around)
{
	return old_scope(dd->old, level, level == OLD_SUBNET ? "" : dhcpd_word(dd, 1),
		dd->statement.at, scope_around(dd, around));
}

/* subnet NETWORK netmask MASK */
static void open_subnet(struct dhcpd *dd)
{
	uint32_t network, mask;
	unsigned prefix;

	if (!dhcpd_is(dd, 2, "netmask") || text_ip4_parse(dhcpd_word(dd, 1), &network) != 0 ||
		text_ip4_parse(dhcpd_word(dd, 3), &mask) != 0 || !import_netmask(mask, &prefix)) {
		skip_block(dd, "expected NETWORK netmask MASK, such as 10.0.0.0 netmask "
			       "255.255.255.0");
		return;
	}
	struct old_scope *subnet = new_scope(dd, OLD_SUBNET, DHCPD_NETWORK);
	subnet->prefix = prefix;
	subnet->network = network & mask;
	open_block(dd, DHCPD_SUBNET, subnet);
}

/* subnet6 PREFIX/LENGTH */
static void open_subnet6(struct dhcpd *dd)
{
	ipaddr network;
	unsigned prefix;

	if (text_cidr_parse(dhcpd_word(dd, 1), &network, &prefix) != 0 || !ip_is6(network) ||
		prefix < 8) {
		skip_block(dd, "expected an IPv6 prefix, such as 2001:db8::/64");
		return;
	}
	struct old_scope *subnet = new_scope(dd, OLD_SUBNET, DHCPD_NETWORK);
	subnet->prefix = prefix;
	subnet->network = ip_network(network, prefix);
	open_block(dd, DHCPD_SUBNET, subnet);
}

static void open_network(struct dhcpd *dd)
{
	open_block(dd, DHCPD_NETWORK, new_scope(dd, OLD_NETWORK, DHCPD_GROUP));
}

static void open_pool(struct dhcpd *dd)
{
	open_block(dd, DHCPD_POOL,
		old_scope(dd->old, OLD_POOL, "", dd->statement.at, dd->block->scope));
}

static void open_group(struct dhcpd *dd)
{
	struct old_scope *group =
		dd->is_in_lease_file ? dhcpd_omapi_group(dd, dhcpd_word(dd, 1)) : NULL;

	if (group == NULL) {
		group = new_scope(dd, OLD_GROUP, DHCPD_GROUP);
		if (group->name[0] != '\0')
			import_remember(dd->im, "dhcpd group", group->name, group);
	}
	open_block(dd, DHCPD_GROUP, group);
}

static void open_host(struct dhcpd *dd)
{
	open_block(dd, DHCPD_HOST, new_scope(dd, OLD_HOST, DHCPD_GROUP));
}

/* ---- classes */

static struct dhcpd_class *class_of(struct dhcpd *dd, const char *name)
{
	struct dhcpd_class *class = import_recall(dd->im, "dhcpd class", name);

	if (class != NULL)
		return class;
	class = import_alloc(dd->im, sizeof *class);
	class->scope = old_scope(dd->old, OLD_CLASS, name, dd->statement.at, NULL);
	/* Subclasses get the even numbers, since they override their class. */
	class->scope->order = dd->classes == NULL ? 1 : dd->classes->scope->order + 2;
	class->next = dd->classes;
	dd->classes = class;
	import_remember(dd->im, "dhcpd class", name, class);
	return class;
}

static void open_class(struct dhcpd *dd)
{
	import_remember(dd->im, "dhcpd class place", dhcpd_word(dd, 1), dd->block->scope);
	open_block(dd, DHCPD_CLASS, class_of(dd, dhcpd_word(dd, 1))->scope);
}

/* Those members alone of whom `what` says the value of the words from `from` on. */
static struct old_cond *members(struct dhcpd *dd, const char *what, size_t from)
{
	return import_expression(
		&dd->language, import_text(dd->im, "%s = %s", what, dhcpd_text(dd, from)));
}

/* subclass "NAME" VALUE, alone or with a block of its own. */
static void on_subclass(struct dhcpd *dd)
{
	struct dhcpd_class *class = import_recall(dd->im, "dhcpd class", dhcpd_word(dd, 1));
	bool has_block = dd->statement.end == '{';

	if (class == NULL || class->match == NULL || dd->statement.count < 3) {
		dhcpd_left_out(dd, "subclass: there is no class '%s' with a match statement",
			dhcpd_word(dd, 1));
		if (has_block)
			open_block(dd, DHCPD_SKIP, NULL);
		return;
	}
	old_also(dd->old, &class->members, members(dd, class->match, 2));
	if (has_block) {
		struct old_scope *own = old_scope(dd->old, OLD_CLASS,
			import_text(dd->im, "%s-%s", class->scope->name, dhcpd_word(dd, 2)),
			dd->statement.at, NULL);

		own->when = old_all(dd->old, class->when, members(dd, class->match, 2));
		own->order = class->scope->order - 1;
		class->is_used = true;
		open_block(dd, DHCPD_CLASS, own);
	}
}

/* A class is global, but its members inherit from the scopes around its declaration wherever they are. */
static void check_class_place(struct dhcpd *dd, const struct old_scope *class)
{
	const struct old_scope *around = import_recall(dd->im, "dhcpd class place", class->name);

	while (around != NULL && around->first == NULL)
		around = around->inside;
	if (around == NULL || around->level == OLD_GLOBAL)
		return;
	for (const struct old_scope *at = dd->old->first[OLD_SUBNET]; at != NULL; at = at->next)
		if (!old_is_within(at, around))
			old_mark_unevaluated(dd->old, class->at,
				"dhcpd sent the settings around this class to its members in every subnet, "
				"and the cluster does not; declare the class at the top level");
}

static void close_classes(struct dhcpd *dd)
{
	for (struct dhcpd_class *at = dd->classes; at != NULL; at = at->next) {
		check_class_place(dd, at->scope);
		if (at->members != NULL || at->match == NULL)
			at->scope->when = old_all(dd->old, at->when, at->members);
		if (at->scope->first == NULL && !at->is_used)
			import_remark(dd->im, IMPORT_NOTE, at->scope->at, NULL,
				"class %s sets no options or parameters", at->scope->name);
	}
}

/* ---- conditions */

static void open_if(struct dhcpd *dd, struct old_cond *rest, const char *text)
{
	struct dhcpd_block *outer = dd->block;
	struct old_cond *cond = text == NULL ? NULL : import_expression(&dd->language, text);
	struct dhcpd_block *block = open_block(dd, outer->kind, outer->scope);

	block->is_if = true;
	block->pool = outer->pool;
	block->when = old_all(dd->old, outer->when, old_all(dd->old, rest, cond));
	if (text != NULL)
		block->rest = old_all(dd->old, rest, old_not(dd->old, cond));
}

/* Is it a part of an `if`? `rest`: whom the parts before do not mean; NULL: there are none. */
static bool on_if(struct dhcpd *dd, struct old_cond *rest)
{
	bool is_else = dhcpd_is(dd, 0, "else") || dhcpd_is(dd, 0, "elsif");
	size_t from = dhcpd_is(dd, 0, "else") && dhcpd_is(dd, 1, "if") ? 2 : 1;

	if (!is_else && !dhcpd_is(dd, 0, "if"))
		return false;
	if (is_else && rest == NULL)
		skip_block(dd, "no preceding 'if'");
	else
		open_if(dd, is_else ? rest : NULL,
			dhcpd_is(dd, 0, "else") && from == 1 ? NULL : dhcpd_text(dd, from));
	return true;
}

/* ---- what opens and closes */

static const struct {
	const char *word;
	void (*open)(struct dhcpd *dd);
	unsigned inside; /* a bit for each kind of block */
} blocks[] = {
	{"subnet", open_subnet, 1u << DHCPD_ROOT | 1u << DHCPD_NETWORK | 1u << DHCPD_GROUP},
	{"subnet6", open_subnet6, 1u << DHCPD_ROOT | 1u << DHCPD_NETWORK | 1u << DHCPD_GROUP},
	{"pool6", open_pool, 1u << DHCPD_SUBNET},
	{"shared-network", open_network, 1u << DHCPD_ROOT | 1u << DHCPD_GROUP},
	{"pool", open_pool, 1u << DHCPD_SUBNET | 1u << DHCPD_NETWORK},
	{"group", open_group, ~(1u << DHCPD_HOST | 1u << DHCPD_CLASS)},
	{"host", open_host, ~(1u << DHCPD_HOST | 1u << DHCPD_CLASS)},
	{"class", open_class, ~(1u << DHCPD_CLASS)},
	{"subclass", on_subclass, ~(1u << DHCPD_CLASS)},
};

static void on_open(struct dhcpd *dd, struct old_cond *rest)
{
	if (dd->depth == DHCPD_BLOCKS_MAX) {
		skip_block(dd, "blocks are nested too deeply");
		return;
	}
	if (dd->block->kind == DHCPD_SKIP || dhcpd_omapi_skips(dd) || dhcpd_skip_family(dd)) {
		open_block(dd, DHCPD_SKIP, NULL);
		return;
	}
	if (on_if(dd, rest))
		return;
	for (size_t i = 0; i < ARRAY_COUNT(blocks); i++) {
		if (dhcpd_is(dd, 0, blocks[i].word) &&
			(blocks[i].inside & 1u << dd->block->kind) != 0) {
			blocks[i].open(dd);
			return;
		}
	}
	if (dhcpd_is(dd, 0, "failover") || dhcpd_is(dd, 0, "key")) {
		import_ignore(dd->im, "failover and key blocks ignored");
		open_block(dd, DHCPD_SKIP, NULL);
		return;
	}
	skip_block(dd,
		dhcpd_is(dd, 0, "switch") ? "not supported; rewrite it with 'if' and import again"
		: dhcpd_is(dd, 0, "zone") ? "DNS updates are not imported; see pxectl help dns"
		: dhcpd_is(dd, 0, "on")   ? "lease event handlers are not supported"
					  : "has no equivalent here");
	if (dhcpd_is(dd, 0, "zone") || dhcpd_is(dd, 0, "on"))
		import_mark_harmless(dd->im);
}

/* ---- hosts */

static const char undecided[] = ""; /* whether the host's name is told */

/* Whether machines are told their hosts' names: by the innermost block that says so. */
static void close_host(struct dhcpd *dd)
{
	struct old_scope *host = dd->block->scope;
	const struct dhcpd_block *at = dd->block;

	while (at->outer != NULL && at->tells_names < 0)
		at = at->outer;
	if (host->hostname == NULL && at->tells_names != 0)
		host->hostname = at->tells_names < 0 ? undecided : host->name;
}

/* The nearest scope with use-host-decl-names decides. A host without an address may be in any subnet. */
static bool tells_name(const struct dhcpd *dd, const struct old_scope *host)
{
	const struct old_scope *subnet =
		host->range != NULL ? old_subnet_of(dd->old, host->range->first) : NULL;
	const struct old_scope *const chains[] = {
		host, subnet, subnet != NULL ? dd->old->global : NULL};

	for (size_t i = 0; i < 3; i++) {
		for (const struct old_scope *at = chains[i]; at != NULL; at = at->inside) {
			const struct dhcpd_block *block = import_recall(
				dd->im, "dhcpd names", import_text(dd->im, "%p", (const void *)at));

			if (block != NULL)
				return block->tells_names > 0;
		}
	}
	return subnet == NULL && dd->tells_names;
}

/* A host inherits from the subnet that it is declared in, even if its address is in another. */
static void check_place(struct dhcpd *dd)
{
	struct old_scope *host = dd->block->scope;
	const struct dhcpd_block *around = dd->block;
	const struct old_range *range = host->range;

	while (around != NULL && around->kind != DHCPD_SUBNET)
		around = around->outer;
	if (around == NULL || around->scope->first == NULL)
		return;
	while (range != NULL && old_is_in(around->scope, range->first))
		range = range->next;
	if (range == NULL)
		return;
	old_mark_unevaluated(
		dd->old, host->at, "the host inherits from a subnet that its address is not in");
	old_look(dd->old, host, host->at,
		"%s is not in the subnet that encloses this host (line %u). dhcpd sent "
		"that subnet's settings, including its router; here the host gets those "
		"of its own subnet",
		TEXT_IP(range->first), around->scope->at.line);
}

/* An address outside of all subnets is none that dhcpd gave. It knew the machine then, but told it
 * nothing of what stands in its block. */
static void drop_strange_addresses(struct dhcpd *dd, struct old_scope *host)
{
	struct old_range **at = &host->range;

	while (*at != NULL) {
		if (old_subnet_of(dd->old, (*at)->first) != NULL) {
			at = &(*at)->next;
			continue;
		}
		import_remark(dd->im, IMPORT_LEFT_OUT, host->at, NULL,
			"host %s: %s is not in any subnet, so dhcpd did not use it", host->name,
			TEXT_IP((*at)->first));
		import_mark_harmless(dd->im);
		*at = (*at)->next;
		if (host->range == NULL)
			host->first = host->last = NULL;
	}
}

/* ---- the whole */

/* "allow unknown-clients; deny known-clients;" says one thing twice. */
static bool is_contrary(const struct old_cond *one, const struct old_cond *other)
{
	return one != NULL && other != NULL && one->test == OLD_KNOWN && other->test == OLD_NOT &&
	       other->first->test == OLD_KNOWN;
}

static void on_close(struct dhcpd *dd)
{
	struct dhcpd_block *block = dd->block;

	if (block->outer == NULL) {
		dhcpd_left_out(dd, "a '}' without its '{'");
		return;
	}
	if (block->kind == DHCPD_POOL && !block->is_if) {
		if (is_contrary(block->allow, block->deny) ||
			is_contrary(block->deny, block->allow))
			block->deny = NULL;
		block->scope->when = old_all(dd->old, block->allow,
			block->deny == NULL ? NULL : old_not(dd->old, block->deny));
		if (block->scope->range == NULL)
			import_remark(
				dd->im, IMPORT_LEFT_OUT, block->at, NULL, "a pool without a range");
	}
	if (block->kind == DHCPD_HOST && !block->is_if) {
		close_host(dd);
		check_place(dd);
	}
	if (block->kind == DHCPD_SUBNET && block->is_if)
		block->outer->pool = block->pool;
	dd->rest = block->rest;
	dd->block = block->outer;
	dd->depth--;
}

static void read_all(struct dhcpd *dd)
{
	const struct dhcpd_block *root = dd->block;

	while (dhcpd_next(dd)) {
		struct old_cond *rest = dd->rest;

		if (old_is_too_large(dd->old))
			return;
		dd->rest = NULL;
		if (dd->statement.end == '}')
			on_close(dd);
		else if (dd->statement.end == '{')
			on_open(dd, rest);
		else if (dhcpd_is(dd, 0, "subclass"))
			on_subclass(dd);
		else if (dd->block->kind != DHCPD_SKIP && !dhcpd_skip_family(dd))
			dhcpd_on_statement(dd);
	}
	while (dd->block != root) {
		import_remark(
			dd->im, IMPORT_LEFT_OUT, dd->block->at, NULL, "a '{' without its '}'");
		on_close(dd);
	}
}

/* As in dhcpd, the lease file follows the configuration, whose groups and options it may name. */
static void read_sources(struct dhcpd *dd, const struct import_source *sources, size_t count,
	const unsigned *families)
{
	const unsigned family = dd->old->is_ip6 ? DHCPD_IP6 : DHCPD_IP4;
	bool *is_lease_file = import_alloc(dd->im, count + 1);

	for (size_t i = 0; i < count; i++) {
		is_lease_file[i] =
			(families[i] & family) != 0 && dhcpd_omapi_survey(dd, &sources[i]);
		dd->has_lease_file |= is_lease_file[i];
	}
	for (unsigned pass = 0; pass < 2; pass++) {
		dd->is_in_lease_file = pass == 1;
		for (size_t i = 0; i < count; i++) {
			if ((families[i] & family) == 0 || is_lease_file[i] != dd->is_in_lease_file)
				continue;
			dhcpd_push(
				dd, sources[i].path, sources[i].text, (struct import_at){NULL, 0});
			read_all(dd);
		}
	}
}

/* Reads the sources that are for the family of `old`. False: one is no configuration of dhcpd. */
static bool read_family(struct old *old, const struct import_source *sources, size_t count,
	const unsigned *families, bool has_ip6)
{
	const unsigned family = old->is_ip6 ? DHCPD_IP6 : DHCPD_IP4;
	struct import_at first = {"dhcpd.conf", 0};
	struct dhcpd *dd = import_alloc(old->im, sizeof *dd);

	for (size_t i = count; i-- > 0;)
		first.file = (families[i] & family) != 0 ? sources[i].path : first.file;
	dd->im = old->im;
	dd->old = old;
	dd->has_ip6 = has_ip6;
	dd->language = (struct import_language){old, false, dhcpd_find_field, dd};
	dd->block = open_block(dd, DHCPD_ROOT, old->global);
	old_say_number(old, old->global, first, NULL, OLD_LEASE, 43200);
	if (!old->is_ip6)
		old_say_number(old, old->global, first, NULL, OLD_LEASE_MAX, 86400);
	read_sources(dd, sources, count, families);
	close_classes(dd);
	for (struct old_scope *at = old->first[OLD_HOST]; at != NULL; at = at->next) {
		if (at->hostname == undecided)
			at->hostname = tells_name(dd, at) ? at->name : NULL;
		drop_strange_addresses(dd, at);
	}
	dhcpd_end_expressions(dd);
	dhcpd_end_spaces(dd);
	dhcpd_end_pools(dd);
	dhcpd_limit_leases(old);
	dhcpd_check_unknown(old);
	if (!dd->ignores_client_id && !old->is_ip6 && old->first[OLD_POOL] != NULL)
		old_remark_identity(old, IMPORT_NOTE, first);
	return !dd->failed;
}

int import_dhcpd(struct import *im, const struct import_source *sources, size_t count)
{
	struct old *old = old_new(im, "dhcpd", &rules);
	struct import_source *read = import_alloc(im, (count + 1) * sizeof *read);
	unsigned *families = import_alloc(im, (count + 1) * sizeof *families);
	bool is_read = true;

	for (size_t i = 0; i < count; i++) {
		read[i] = sources[i];
		if (read[i].text == NULL)
			read[i].text = import_open(
				im, read[i].path, (struct import_at){NULL, 0}, &read[i].bytes);
		is_read &= read[i].text != NULL;
	}
	unsigned all = dhcpd_families(im, read, count, families);
	if ((all & DHCPD_IP4) != 0)
		is_read &= read_family(old, read, count, families, (all & DHCPD_IP6) != 0);
	if ((all & DHCPD_IP6) != 0)
		is_read &= read_family(old_ip6(old), read, count, families, true);
	const int result = old_site(old);
	return is_read ? result : -ENOENT;
}

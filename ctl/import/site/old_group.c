#include "ctl/import/site/old_site.h"

#include "proto/base/array.h"

#include <limits.h>
#include <string.h>

#define LATER_MAX 256 /* groups that are looked through for the same option */

/* ---- names and matches */

static bool is_single(const struct old_way *way, enum old_test test)
{
	return way->count == 1 && way->term[0].cond->test == test;
}

/* "phones", "lab-efi64", "vendor_class-Acme"; "": it has no words. */
static const char *name_of(struct old_site *site, const struct old_cond *cond)
{
	const char *name = "";
	size_t used = 0;

	if (cond == NULL || cond->test == OLD_STRANGE)
		return "";
	if (cond->test == OLD_IN_CLASS)
		return cond->text;
	if (cond->test == OLD_ANY && cond->first != cond->last && cond->first->test == OLD_INSIDE)
		return "";
	if (cond->test == OLD_ALL) {
		for (const struct old_cond *at = cond->first; at != NULL; at = at->next) {
			const char *part = name_of(site, at);

			name = import_text(site->im, "%s%s%.20s", name,
				name[0] != '\0' && part[0] != '\0' ? "-" : "", part);
		}
		return name;
	}
	/* Each row of what names do not have is one '-'. */
	name = import_clean_name(site->im, old_cond_text(site->old, cond));
	char *squeezed = import_alloc(site->im, strlen(name) + 1);
	for (const char *at = name; *at != '\0'; at++)
		if (*at != '-' || (used > 0 && at[1] != '\0' && at[1] != '-'))
			squeezed[used++] = *at;
	return squeezed;
}

/* The groups of a class, which hosts name by it; a group can be of several. */
struct given {
	const struct old_group *group;
	const struct given *next;
};

static void add_given(struct old_site *site, const struct old_group *group, const char *class)
{
	struct given *given = import_alloc(site->im, sizeof *given);

	*given = (struct given){group, import_recall(site->im, "old given", class)};
	import_remember(site->im, "old given", class, given);
}

/* The class that these machines are members of, and nothing else; NULL: there is more. Those that
 * have it from their host are known anyway. */
static const struct old_scope *class_of(const struct old_site *site, const struct old_way *way)
{
	const struct old_scope *class = NULL;

	for (size_t i = 0; i < way->count; i++) {
		const struct old_cond *cond = way->term[i].cond;

		if (way->term[i].is_not || (cond->test == OLD_IN_CLASS && class != NULL) ||
			(cond->test != OLD_IN_CLASS && cond->test != OLD_KNOWN))
			return NULL;
		if (cond->test == OLD_IN_CLASS)
			class = old_class(site->old, cond->text);
	}
	return class;
}

static void find_matches(struct old_site *site, struct old_group *group)
{
	bool is_given = false, is_said = !group->ways.is_cut;

	group->match = import_alloc(site->im, (group->ways.count + 1) * sizeof *group->match);
	for (size_t i = 0; i < group->ways.count; i++) {
		const struct old_way *way = &group->ways.way[i];
		const struct old_scope *class = class_of(site, way);
		struct yaml_node *match = yaml_tree_add(site->tree, NULL, YAML_MAP);

		if (class != NULL && class->is_given) {
			add_given(site, group, class->name);
			is_given = true;
		} else if (old_way_match(site->old, way, match)) {
			group->match[group->count++] = match;
		} else if (!is_single(way, OLD_IN_CLASS) || way->term[0].is_not) {
			is_said = false; /* a class that is not there has nobody */
		}
	}
	if (!is_said || (group->count == 0 && !is_given))
		group->doubt = old_cond_text(site->old, group->when);
	if (group->count == 0)
		group->match[group->count++] = yaml_tree_add(site->tree, NULL, YAML_MAP);
}

/* The cluster has these two groups without a match. */
static bool is_built_in(const struct old_group *group)
{
	return group->ways.count == 1 && is_single(&group->ways.way[0], OLD_KNOWN);
}

static void find_names(struct old_site *site, struct old_group *group, bool may_be_built_in)
{
	const char *base = name_of(site, group->when);

	if (base[0] == '\0')
		base = import_text(site->im, "if-%zu", site->group_count);
	else if (strcmp(base, "known") == 0 || strcmp(base, "unknown") == 0)
		base = import_text(site->im, "class-%s", base); /* the cluster's own */
	group->name = import_alloc(site->im, group->count * sizeof(char *));
	for (size_t i = 0; i < group->count; i++) {
		group->name[i] = import_free_name(site->im, "groups", base);
		import_remember(site->im, "groups", group->name[i], group);
	}
	if (!may_be_built_in || !is_built_in(group))
		return;
	base = group->ways.way[0].term[0].is_not ? "unknown" : "known";
	if (import_recall(site->im, "groups", base) == NULL) {
		import_remember(site->im, "groups", base, group);
		group->name[0] = base;
		group->match[0] = yaml_tree_add(site->tree, NULL, YAML_MAP);
	}
}

/* ---- groups */

static unsigned order_of(const struct old_site *site, const struct old_scope *scope)
{
	if (scope->level != OLD_CLASS)
		return (unsigned)site->group_count;
	return site->old->rules.first_class_wins ? UINT32_MAX - scope->order : scope->order;
}

static struct old_group *add_group(struct old_site *site, const struct old_scope *scope,
	const struct old_cond *when, struct import_at at)
{
	struct old_group *group = import_alloc(site->im, sizeof *group);

	group->scope = scope;
	group->when = when;
	group->at = at;
	group->number = site->group_count;
	ARRAY_PUSH(site->groups, site->group_count, group);
	group->strength = site->old->rules.of_options[scope->level];
	group->order = order_of(site, scope);
	group->ways = old_ways_of(site->old, when);
	find_matches(site, group);
	return group;
}

struct old_group *old_group_of(struct old_site *site, const struct old_scope *scope,
	const struct old_cond *when, struct import_at at)
{
	const char *key = import_text(
		site->im, "%u %s", (unsigned)scope->level, old_cond_key(site->old, when));
	struct old_group *group = import_recall(site->im, "old group", key);

	if (group != NULL)
		return group;
	group = add_group(site, scope, when, at);
	find_names(site, group, true);
	import_remember(site->im, "old group", key, group);
	return group;
}

struct old_group *old_group_last(
	struct old_site *site, const struct old_cond *when, struct import_at at)
{
	struct old_group *group = add_group(site, site->old->global, when, at);

	group->strength = UINT_MAX;
	find_names(site, group, false);
	return group;
}

bool old_group_is_before(const struct old_group *one, const struct old_group *other)
{
	if (one->strength != other->strength)
		return one->strength < other->strength;
	return one->order != other->order ? one->order < other->order : one->number < other->number;
}

/* Lines of one level count in their order, and so do groups: what an earlier group says again after
 * a later one has to come after that. */
static bool is_said_later(
	const struct old_site *site, const struct old_group *group, const struct old_value *value)
{
	if (value->scope->level != OLD_GLOBAL)
		return false;
	for (size_t i = group->number + 1; i < site->group_count && i <= group->number + LATER_MAX;
		i++)
		for (const struct old_said *said = site->groups[i]->first; said != NULL;
			said = said->next)
			if (old_is_about_same(said->value, value))
				return true;
	return false;
}

static void add_said(struct old_site *site, struct old_group *group, const struct old_value *value)
{
	struct old_said *said = import_alloc(site->im, sizeof *said);

	said->value = value;
	if (group->last != NULL)
		group->last->next = said;
	else
		group->first = said;
	group->last = said;
}

static void say(struct old_site *site, struct old_group *group, const struct old_value *value)
{
	if (is_said_later(site, group, value)) {
		const char *key = import_text(site->im, "%u %s", (unsigned)group->scope->level,
			old_cond_key(site->old, group->when));

		import_remember(site->im, "old group", key, NULL);
		group = old_group_of(site, group->scope, group->when, value->at);
	}
	add_said(site, group, value);
}

/* ---- what is said on conditions */

/* All machines of subnets or pools: these objects say it themselves. */
static bool put_inside(
	struct old_site *site, const struct old_ways *ways, const struct old_value *value)
{
	const struct old_cond *at = NULL;

	for (size_t i = 0; i < ways->count; i++) {
		if (ways->way[i].count != 1 || ways->way[i].term[0].is_not)
			return false;
		while ((at = old_next(ways->way[i].term[0].cond, at)) != NULL)
			if (at->test != OLD_INSIDE || at->scope->node == NULL)
				return false;
	}
	for (size_t i = 0; i < ways->count; i++)
		while ((at = old_next(ways->way[i].term[0].cond, at)) != NULL)
			old_put(site, at->scope->node, value);
	return ways->count > 0;
}

/* All but some: everybody is told, and a person has to look. */
static bool put_but_some(
	struct old_site *site, const struct old_ways *ways, const struct old_value *value)
{
	struct yaml_node *object = value->scope->node;
	const struct old_way *way = ways->way;

	if (ways->count != 1 || object == NULL || value->key != OLD_OPTION)
		return false;
	for (size_t i = 0; i < way->count; i++)
		if (!way->term[i].is_not || way->term[i].cond->test == OLD_KNOWN)
			return false;
	old_put(site, object, value);
	old_put_is_unreported(site, value);
	import_remark(site->im, IMPORT_TODO, value->at, object,
		"option %u applied only to clients matching: %s. Here all clients get it; if that "
		"matters, move it to a group of the clients that need it",
		value->option.code, old_cond_text(site->old, value->when));
	return true;
}

/* No setting ends the silence of a group, so it is limited to the subnets that do not end it. */
static const struct old_cond *limit_silence(struct old *old, const struct old_cond *when)
{
	struct old_cond *rest = NULL;
	bool is_limited = false;

	for (const struct old_scope *subnet = old->first[OLD_SUBNET]; subnet != NULL;
		subnet = subnet->next) {
		const struct old_asker asker = {.subnet = subnet};
		struct old_answer answer;

		old_ask(old, &asker, &answer);
		if (answer.said[OLD_SILENT] != NULL && answer.said[OLD_SILENT]->number == 0 &&
			old_holds(old, &asker, when))
			is_limited = true;
		else
			old_also(old, &rest, old_inside(old, subnet));
	}
	if (!is_limited)
		return when;
	return rest != NULL ? old_all(old, (struct old_cond *)(uintptr_t)when, rest)
			    : old_not(old, NULL);
}

static void collect_value(struct old_site *site, const struct old_value *value)
{
	const struct old_scope *scope = value->scope;
	const struct old_cond *when = old_whole(site->old, scope, value->when);
	bool is_of_hosts = scope->level == OLD_GROUP && !scope->has_subnets;

	/* old_check.c reports these where they matter. */
	if (old_is_derived(value) || value->is_unsent ||
		(value->key == OLD_SILENT && value->number == 0))
		return;
	if (old_is_of_boot(value->key) || (is_of_hosts && scope->given == NULL) ||
		(value->when == NULL && scope->level != OLD_CLASS && !is_of_hosts))
		return;
	if (value->key == OLD_SILENT && scope->level == OLD_GLOBAL)
		when = limit_silence(site->old, when);
	if (scope->level == OLD_HOST) {
		if (old_decides_boot(value) && old_kind_decides(site->old, when))
			return;
		old_put_is_unreported(site, value);
		import_remark(site->im, IMPORT_LEFT_OUT, value->at, NULL,
			"a condition inside a host is not supported: %s",
			old_cond_text(site->old, value->when));
		return;
	}
	struct old_ways ways = old_ways_of(site->old, when);
	if (old_ways_are_none(&ways))
		return;
	if (old_ways_are_all(&ways)) /* A group without a match would have no members. */
		old_put(site, site->old->global->node, value);
	else if (!put_inside(site, &ways, value) && !put_but_some(site, &ways, value))
		say(site, old_group_of(site, scope, when, value->at), value);
}

/* ---- subnets that override classes */

/* Groups override subnets. Where the old server's subnets overrode its classes, a class that none of
 * them leaves a word is not said, and one that many of them override is for the others. Few of them
 * get a group each, which comes later. */

#define RAISED_MAX 16 /* subnets that get one */

static const char *option_text(struct old_site *site, const struct old_value *value)
{
	return import_text(site->im, "%d %u %u %u", (int)value->key, value->option.code,
		(unsigned)value->option.space, value->option.enterprise);
}

static bool is_told_by(const struct old_scope *subnet, const struct old_value *value)
{
	for (; subnet != NULL; subnet = subnet->inside)
		for (const struct old_value *at = subnet->first; at != NULL; at = at->next)
			if (at->when == NULL && old_is_about_same(at, value))
				return true;
	return false;
}

/* What the group says, as far as subnets leave it. */
static void yield(struct old_site *site, struct old_group *group)
{
	const struct old_said *said = group->first;
	struct old_cond *when = (struct old_cond *)(uintptr_t)group->when;

	group->first = group->last = NULL;
	for (; said != NULL; said = said->next) {
		const struct old_value *value = said->value;
		bool is_weak = old_strength(site->old, group->scope->level, value->key) <
			       old_strength(site->old, OLD_NETWORK, value->key);
		struct old_cond *others = NULL; /* subnets that do not say it themselves */
		size_t count = 0;

		for (const struct old_scope *at = site->old->first[OLD_SUBNET];
			at != NULL && is_weak; at = at->next)
			if (is_told_by(at, value))
				count++;
			else
				old_also(site->old, &others, old_inside(site->old, at));
		if (count > 0 && others == NULL)
			import_remark(site->im, IMPORT_NOTE, value->at, NULL,
				"not needed: every subnet overrides this value");
		else if (count > RAISED_MAX)
			add_said(site,
				old_group_of(site, group->scope, old_all(site->old, when, others),
					value->at),
				value);
		else
			add_said(site, group, value);
	}
}

static void raise_scope(struct old_site *site, struct old_scope *scope)
{
	const struct old *old = site->old;

	for (const struct old_value *value = scope->first; value != NULL; value = value->next) {
		const struct old_group *group =
			import_recall(site->im, "old said", option_text(site, value));

		if (value->when != NULL || group == NULL ||
			old_strength(old, group->scope->level, value->key) >=
				old_strength(old, scope->level, value->key))
			continue;
		if (scope->level != OLD_POOL) {
			say(site,
				old_group_of(site, scope, old_inside(site->old, scope), value->at),
				value);
		} else if (scope->node != NULL && old_put_is_unreported(site, value)) {
			import_remark(site->im, IMPORT_TODO, value->at, scope->node,
				"members of group %s get the group's value instead of this one. "
				"If they need this one, remove the option from the group",
				group->name[0]);
		}
	}
}

void old_group_collect(struct old_site *site)
{
	static const enum old_level raised[] = {OLD_NETWORK, OLD_SUBNET, OLD_POOL};

	for (const struct old_value *at = NULL; (at = old_next_value(site->old, at)) != NULL;)
		collect_value(site, at);
	size_t count = site->group_count; /* yield() adds more */
	for (size_t i = 0; i < count; i++) {
		struct old_group *group = site->groups[i];
		yield(site, group);
		for (const struct old_said *said = group->first; said != NULL; said = said->next)
			import_remember(
				site->im, "old said", option_text(site, said->value), group);
	}
	for (size_t i = 0; count > 0 && i < ARRAY_COUNT(raised); i++)
		for (struct old_scope *scope = site->old->first[raised[i]]; scope != NULL;
			scope = scope->next)
			raise_scope(site, scope);
}

/* ---- into the site file */

static int by_strength(const void *a, const void *b)
{
	const struct old_group *one = *(struct old_group *const *)a;
	const struct old_group *other = *(struct old_group *const *)b;

	return old_group_is_before(other, one) - old_group_is_before(one, other);
}

static void write_group(struct old_site *site, struct old_group *group)
{
	struct yaml_node *list = yaml_list(site->tree, import_root(site->im), "groups");

	for (size_t i = 0; i < group->count; i++) {
		struct yaml_node *node = yaml_tree_add(site->tree, list, YAML_MAP);

		yaml_set(site->tree, node, "name", group->name[i]);
		if (group->match[i]->first != NULL)
			yaml_inherit(
				site->tree, yaml_map(site->tree, node, "match"), group->match[i]);
		for (const struct old_said *said = group->first; said != NULL; said = said->next)
			old_put(site, node, said->value);
		if (group->boot != NULL)
			yaml_inherit(site->tree, node, group->boot);
		if (i == 0 && group->doubt != NULL) {
			import_remark(site->im, IMPORT_TODO, group->at, node,
				"the old server applied this to clients matching: %.200s. A group "
				"cannot match that exactly; set the closest match:, or add "
				"groups: [%s] to the intended hosts",
				group->doubt, group->name[i]);
		}
		if (i == 0 && group->scope->level == OLD_CLASS)
			old_put_todos(site, group->scope, node);
	}
	group->is_written = true;
}

void old_group_write(struct old_site *site)
{
	for (size_t i = 0; i < site->group_count; i++) {
		struct old_group *group = site->groups[i];
		if (group->first != NULL || group->boot != NULL || group->is_needed)
			ARRAY_PUSH(site->written, site->written_count, group);
	}
	ARRAY_SORT(site->written, site->written_count, by_strength);
	for (size_t i = 0; i < site->written_count; i++)
		write_group(site, site->written[i]);
}

void old_group_of_host(struct old_site *site, const struct old_scope *host, struct yaml_node *node)
{
	for (; host != NULL; host = host->inside)
		for (const struct old_names *at = host->given; at != NULL; at = at->next)
			for (const struct given *given =
					import_recall(site->im, "old given", at->name);
				given != NULL; given = given->next)
				if (given->group->is_written)
					yaml_add(site->tree, node, "groups", given->group->name[0]);
}

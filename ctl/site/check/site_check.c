/* Runs all checks of a site file, and checks the names that the cluster would accept without their object. */
#include "ctl/site/check/site_check.h"

#include "ctl/site/check/site_warnings.h"
#include "ctl/site/read/site_impl.h"
#include "node/boot/check/boot_survey.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/review.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "proto/yaml/yaml_make.h"
#include "store/model/model.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- each object by itself: the rules by which the nodes would refuse it, told with their place. */

struct place {
	struct site *site;
	const struct site_object *object;
};

/* The key that sets a field of the record, and how many of its values stand before this field's. */
static const char *key_of(Pxe__ObjectKind kind, const char *json, size_t *ret_skip)
{
	const struct field *field = field_by_json(field_of_type(kind_of(kind)->type), json);

	*ret_skip = strcmp(json, "more_ip") == 0;
	if (*ret_skip != 0)
		return "ip";
	return field == NULL ? json : field->key == NULL ? "boot" : field->key;
}

const struct yaml_node *site_field_node(
	const struct site_object *object, const char *field, size_t index)
{
	const char *dot = strchr(field, '.'), *key;
	char first[32];
	size_t skip;

	snprintf(first, sizeof first, "%.*s", (int)strcspn(field, "."), field);
	key = key_of(object->kind, first, &skip);
	if (dot != NULL) {
		struct site_object inner = *object;
		inner.node = yaml_tree_get(object->node, key);
		return inner.node == NULL ? NULL : site_item_node(&inner, dot + 1, index);
	}
	/* One of the three lease times is wrong: the first that is said. */
	for (const char *const *other =
			(const char *const[]){"lease", "lease_min", "lease_max", NULL};
		strcmp(key, "lease") == 0 && *other != NULL; other++)
		if (yaml_tree_get(object->node, *other) != NULL)
			return yaml_tree_get(object->node, *other);
	return yaml_tree_get(object->node, key) == NULL ? NULL
							: site_item_node(object, key, index + skip);
}

static void on_flaw(const struct rule *rule, const char *text)
{
	const struct place *place = rule->ctx;
	const struct yaml_node *node =
		rule->field == NULL ? NULL
				    : site_field_node(place->object, rule->field, rule->index);

	/* What the file does not say of the settings is the cluster's. */
	if (node != NULL || place->object->kind != KIND(SETTINGS))
		site_error(place->site, node != NULL ? node : place->object->node, "%s", text);
}

static void check_object(
	struct site *site, const struct site_object *object, const ProtobufCMessage *message)
{
	struct place place = {site, object};
	struct rule rule = {.on_flaw = on_flaw, .ctx = &place};

	if (kind_check(&rule, message) && object->kind == KIND(PROFILE))
		(void)rule_profile_args(&rule, (const void *)message);
}

static void check_counts(struct site_view *view)
{
	size_t count[KIND_MAX] = {0};

	for (size_t i = 0; i < view->count; i++) {
		const struct kind *kind = kind_of(view->objects[i]->kind);
		if (++count[kind->id] == kind->max + 1 && kind->max > 0)
			site_error(view->site, view->objects[i]->node, "there are more than %u %s",
				kind->max, kind_plural(kind));
	}
}

/* What each object of the file may say by itself (proto/rule/field/rule.h). */
static void site_check_rules(struct site_view *view)
{
	for (size_t i = 0; i < view->site->object_count; i++) {
		struct site_object *object = view->site->objects[i];
		size_t before = view->site->error_count;
		bool is_cluster = object->kind == KIND(SETTINGS) && view->cluster != NULL;
		if (!object->broken) {
			check_object(view->site, object,
				is_cluster ? view->cluster->message : object->message);
		}
		object->broken = object->broken || view->site->error_count > before;
	}
	check_counts(view);
}

/* ---- names that differ only in letter case, and that a command could not create: those of hosts, and those of
 * the variables of one object. proto/rule/review warns of other pairs.
 *
 * Errors are a pair of hosts or of a host's variables in a table, and a host beside one that only the
 * cluster has. A cluster may have such a pair from before: then the error's text, which names no
 * place, excuses it (site_excuse()). Other pairs are warnings: YAML may be the export of a cluster
 * that has them. */

static uint32_t folded_hash(const char *name)
{
	char folded[RULE_NAME_MAX + 1] = "";

	for (size_t i = 0; i < RULE_NAME_MAX && name[i] != '\0'; i++)
		folded[i] = (char)tolower((unsigned char)name[i]);
	return hash_string(folded);
}

static void report(struct site_view *view, const struct yaml_node *node, const char *const names[3],
	bool is_refused)
{
	bool is_in_order = strcmp(names[1], names[2]) < 0;
	const char *text = yaml_format(view->site->tree,
		"the %ss %s and %s differ only in letter case: use one spelling, or rename one",
		names[0], names[is_in_order ? 1 : 2], names[is_in_order ? 2 : 1]);

	/* When the cluster itself is checked, its pairs are collected as errors. */
	if (is_refused || view->site->told != NULL)
		site_error(view->site, node, "%s", text);
	else
		site_warn(view->site, node, CODE_ONLY(letter_case), "%s", text);
}

/* `hosts` has the first host of each name. */
static void check_host_name(
	struct site_view *view, struct hash_table *hosts, const struct site_object *object)
{
	const uint32_t hash = folded_hash(object->name);
	const struct site_object *other;
	size_t cursor = 0;

	do
		other = hash_table_next(hosts, hash, &cursor);
	while (other != NULL && strcasecmp(other->name, object->name) != 0);
	if (other == NULL)
		hash_table_put(hosts, hash, (void *)(uintptr_t)object);
	else if (object->node != NULL)
		report(view, site_key_node(object, "name"),
			(const char *const[]){"host", other->name, object->name},
			object->table != NULL || other->table != NULL || other->node == NULL);
}

/* The first of the object's variables that has this name in any letter case. */
static const char *spelling_in(const struct site_object *object, const char *name)
{
	size_t *count;
	Pxe__Variable **vars = *(Pxe__Variable ***)field_at(object->message, "vars", &count);

	for (size_t i = 0; i < *count; i++)
		if (strcasecmp(vars[i]->name, name) == 0)
			return vars[i]->name;
	return name;
}

static void check_variable(
	struct site_view *view, const struct site_object *object, const char *name)
{
	const char *other = spelling_in(object, name);

	if (object->node == NULL || strcmp(other, name) == 0)
		return;
	/* One of the two may have been merged into a row. */
	const struct yaml_node *vars = yaml_tree_get(object->node, "vars");
	const struct yaml_node *value = yaml_tree_get(vars, name);
	value = value != NULL ? value : yaml_tree_get(vars, other);
	report(view, value != NULL ? value->key : object->node,
		(const char *const[]){"variable", other, name}, object->table != NULL);
}

static void check_variables(struct site_view *view, const struct site_object *object)
{
	size_t *count;
	Pxe__Variable ***vars = field_at(object->message, "vars", &count);

	for (size_t i = 0; vars != NULL && i < *count; i++)
		check_variable(view, object, (*vars)[i]->name);
}

static void site_check_case(struct site_view *view)
{
	struct hash_table hosts = {0};

	if (view->cluster != NULL)
		check_variables(view, view->cluster);
	for (size_t i = 0; i < view->count; i++) {
		if (view->objects[i]->kind == KIND(HOST))
			check_host_name(view, &hosts, view->objects[i]);
		if (view->objects[i]->kind != KIND(SETTINGS))
			check_variables(view, view->objects[i]);
	}
	hash_table_fini(&hosts);
}

/* ---- the errors of a site file's templates: bad syntax, unknown names, and variables that machines lack. */

#define TEXT_BYTES 256

struct names {
	struct site *site;
	const struct site_text *text;
};

static void tell_place(struct site *site, const struct site_text *text, struct template_place place,
	const char *message)
{
	text->profile->broken = true;
	if (text->file != NULL) {
		site_error_at(site, text->file, place.line, place.column, "%s", message);
	} else {
		site_error(site, text->node, "%s of profile %s, line %u: %s", text->what,
			text->profile->name, place.line, message);
	}
}

static bool check_name(void *ctx, const char *name, struct template_place place, bool section)
{
	const struct names *names = ctx;
	char message[TEXT_BYTES];

	(void)section;
	if (!template_name_is_known(name) && template_name_secret(name) == NULL) {
		snprintf(message, sizeof message,
			"{{%.60s}}: there is no such name; write your own variables as "
			"{{vars.NAME}}",
			name);
		tell_place(names->site, names->text, place, message);
	}
	return true;
}

static void check_text(struct site *site, const struct site_text *text)
{
	struct names names = {.site = site, .text = text};
	struct template_place place = {1, 1};
	char error[TEXT_BYTES];

	if (template_check(text->text, &place, error, sizeof error) != 0)
		tell_place(site, text, place, error);
	else
		template_each_name(text->text, check_name, &names);
}

/* Texts are sound; objects with others are marked as broken. */
static void site_check_texts(struct site *site)
{
	for (size_t i = 0; i < site->object_count; i++) {
		struct site_object *object = site->objects[i];
		const Pxe__Profile *profile = (const Pxe__Profile *)(const void *)object->message;
		if (object->kind == KIND(PROFILE) && profile->args[0] != '\0') {
			check_text(site, &(struct site_text){.profile = object,
						 .what = "args",
						 .text = profile->args,
						 .node = site_key_node(object, "args")});
		}
	}
	for (size_t i = 0; i < site->text_count; i++)
		check_text(site, &site->texts[i]);
}

/* ---- variables */

/* The node's review reports what a change does to the objects outside the file, and all that is no error. */
static void report_finding(
	void *ctx, Pxe__ObjectKind kind, const char *name, const struct diag *warning)
{
	struct site_view *view = ctx;
	const struct site_object *object = site_find(view->site, kind, name);

	if (object == NULL || object->broken)
		return;
	if (strcmp(warning->code, CODE_NAME(variable_lacking)) == 0)
		site_miss(view, site_key_node(object, "boot"), "%.*s", DIAG_FACT(warning));
	else if (view->rest == NULL && strcmp(warning->code, CODE_NAME(host_cannot_boot)) != 0)
		site_warn(view->site, site_key_node(object, "boot"), DIAG_AS(warning));
}

void site_check_boots(struct site_view *view, const struct model *state)
{
	struct boot_survey *survey =
		boot_survey_new((struct boot_survey_options){.lacks_machines = true});

	boot_survey_add_all(survey, state);
	for (size_t i = 0; i < site_count(view->site); i++) {
		const struct site_object *object = site_at(view->site, i);
		const Pxe__Host *host =
			object->once_profile != NULL ? model_host(state, object->name) : NULL;

		if (host != NULL)
			boot_survey_add_arming(survey, state, host, object->once_profile);
	}
	boot_survey_each(survey, report_finding, view);
	boot_survey_free(survey);
}

/* ---- names */

/* Names, not patterns. */
static void need_subnets(struct site_view *view, const struct site_object *object)
{
	const Pxe__Group *group = (const Pxe__Group *)(const void *)object->message;
	struct site_object match = *object;

	match.node = yaml_tree_get(object->node, "match");
	for (size_t i = 0; group->match != NULL && i < group->match->n_subnet; i++) {
		site_need(view, site_item_node(&match, "subnet", i), KIND(SUBNET),
			group->match->subnet[i]);
	}
}

static void need_image(struct site_view *view, const struct yaml_node *node, const char *reference)
{
	site_need(view, node, KIND(IMAGE),
		yaml_tree_copy(view->site->tree, reference, strcspn(reference, "@")));
}

static void check_names(struct site_view *view, const struct site_object *object)
{
	const Pxe__Profile *profile = (const void *)object->message;
	size_t *file_count;
	char ***files = object->message != NULL && object->kind != KIND(IMAGE)
				? field_at(object->message, "files", &file_count)
				: NULL;

	for (size_t i = 0; files != NULL && i < *file_count; i++)
		site_need(view, site_item_node(object, "files", i), KIND(IMAGE), (*files)[i]);
	if (object->kind == KIND(GROUP))
		need_subnets(view, object);
	if (object->kind == KIND(PROFILE)) {
		need_image(view, site_key_node(object, "image"), profile->image);
		need_image(view, site_key_node(object, "disk_image"), profile->disk_image);
	}
	/* A serial that has had its boot is not sent to the cluster. */
	if (object->once_profile != NULL && !rule_is_builtin_profile(object->once_profile))
		site_need(view, yaml_tree_get(site_key_node(object, "once"), "profile"),
			KIND(PROFILE), object->once_profile);
}

/* ---- the whole */

/* Remembers the state before the check, so that site_excuse() can repeat it. */
static void mark_start(struct site *site)
{
	site->before = (struct site_before){
		site->remark_count, site->error_count, site->warning_count, NULL};
	site->before.broken = yaml_tree_alloc(site->tree, site->object_count + 1);
	for (size_t i = 0; i < site->object_count; i++)
		site->before.broken[i] = site->objects[i]->broken;
}

static struct site_view *view_new(struct site *site, const struct site_rest *rest)
{
	struct site_view *view = mem_calloc(1, sizeof *view);
	size_t count = rest == NULL ? 0 : rest->count;

	view->site = site;
	view->rest = rest;
	view->objects = mem_calloc(count + site->object_count + 1, sizeof *view->objects);
	for (; view->count < count; view->count++)
		view->objects[view->count] = &rest->objects[view->count];
	for (size_t i = 0; i < site->object_count; i++)
		view->objects[view->count++] = site->objects[i];
	view->non_hosts = mem_calloc(view->count + 1, sizeof *view->non_hosts);
	for (size_t i = 0; i < view->count; i++)
		if (view->objects[i]->kind != KIND(HOST))
			view->non_hosts[view->non_host_count++] = view->objects[i];
	view->cluster = site_find(site, KIND(SETTINGS), "");
	if (rest != NULL) {
		struct site_object *cluster = yaml_tree_alloc(site->tree, sizeof *cluster);
		cluster->kind = KIND(SETTINGS);
		cluster->name = "";
		cluster->node = view->cluster == NULL ? NULL : view->cluster->node;
		cluster->message = (ProtobufCMessage *)(uintptr_t)&rest->settings->base;
		view->cluster = cluster;
	}
	return view;
}

void site_check(struct site *site, const struct site_rest *rest)
{
	struct site_view *view = view_new(site, rest);

	mark_start(site);
	site_check_texts(site);
	site_check_rules(view);
	site_check_case(view);
	for (size_t i = 0; i < site->object_count; i++)
		check_names(view, site->objects[i]);
	site_check_plan(view);
	if (rest == NULL)
		site_warnings_add_offline(site);
	free(view->objects);
	free(view->non_hosts);
	free(view);
}

/* ---- what is wrong in the cluster already, and a file only repeats. An operator can get there: by
 * `remove --force`, or by naming an image that is pushed later. Who applies what `pxectl export`
 * wrote is not held up by it. */

static void forget(struct site *site)
{
	while (site->remark_count > site->before.remarks)
		free(site->remarks[--site->remark_count].text);
	site->error_count = site->before.errors;
	site->warning_count = site->before.warnings;
	for (size_t i = 0; i < site->object_count; i++)
		site->objects[i]->broken = site->before.broken[i];
}

void site_check_known(struct site *cluster, const struct site_rest *rest)
{
	assert(cluster->told == NULL);
	cluster->told =
		yaml_tree_alloc(cluster->tree, SITE_KNOWN_ERRORS_MAX * sizeof *cluster->told);
	site_check(cluster, rest);
	qsort(cluster->told, cluster->told_count, sizeof *cluster->told, site_compare_texts);
}

void site_excuse(struct site *site, const struct site_rest *rest, const struct site *cluster)
{
	assert(site->before.broken != NULL && cluster->told != NULL);
	if (cluster->told_count == 0)
		return;
	forget(site);
	site->excused = cluster;
	site_check(site, rest);
	site->excused = NULL;
}

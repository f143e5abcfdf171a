/* Gives the whole file to the planner, and reports its refusals at their places in the file. */
#include "ctl/site/check/site_check.h"

#include "ctl/site/plan/site_state.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/codec/refusal.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>

struct check {
	struct site_view *view;
	struct model *state;
	struct site_step *steps;
	size_t count;
	bool knows_subnets; /* an address outside them is worth a remark */
};

/* One refusal of an object of the file. */
struct fault {
	const struct check *check;
	const struct site_object *object;
	const struct site_object
		*other; /* that the refusal names; NULL: none, or the object itself */
	const struct yaml_node *node;
	const struct model_refusal *refusal;
	const char *text;
};

/* ---- places */

/* The value of an object that names a profile. */
static const struct yaml_node *profile_node(const struct site_object *object, const char *name)
{
	const struct yaml_node *boot = yaml_tree_get(object->node, "boot");

	if (boot != NULL && boot->kind == YAML_TEXT && strcmp(boot->text, name) == 0)
		return boot;
	for (const struct yaml_node *item = boot != NULL ? boot->first : NULL; item != NULL;
		item = item->next)
		if (item->kind == YAML_TEXT && strcmp(item->text, name) == 0)
			return item;
	const struct yaml_node *menu = yaml_tree_get(object->node, "menu_default");

	return menu != NULL && menu->kind == YAML_TEXT && strcmp(menu->text, name) == 0 ? menu
											: NULL;
}

/* Returns NULL if the file does not set the field. */
static const struct yaml_node *fault_node(
	const struct site_object *object, const struct model_refusal *refusal)
{
	if (refusal->kind == KIND(PROFILE) && object->kind != KIND(PROFILE))
		return profile_node(object, refusal->name);
	const struct yaml_node *node = site_field_node(object, refusal->field, refusal->index);
	const struct yaml_node *of_item = yaml_tree_get(node, "profile");

	return of_item != NULL ? of_item : node;
}

/* The address or identity that a refusal is about. */
static ProtobufCBinaryData value_of(const struct fault *fault)
{
	const char *field = fault->refusal->field;
	size_t *count;

	if (strcmp(field, "ip") == 0 || strcmp(field, "uuid") == 0 ||
		strcmp(field, "server_ip") == 0)
		return *(ProtobufCBinaryData *)field_at(fault->object->message, field, NULL);
	return (*(ProtobufCBinaryData **)field_at(
		fault->object->message, field, &count))[fault->refusal->index];
}

/* ---- wording */

/* The model's remedy is a command. If two objects clash, the place of the other one helps more. */
static void report_error(const struct fault *fault)
{
	struct site *site = fault->check->view->site;
	const size_t fact_bytes = fault->refusal->fact_bytes;
	char place[SITE_PLACE_BYTES];

	if (fault->other != NULL && fault->refusal->cause == REFUSAL(CLASH))
		site_error(site, fault->node, "%.*s%s", fact_bytes > 0 ? (int)fact_bytes : -1,
			fault->text, site_place(fault->other->node, place));
	else
		site_error(site, fault->node, "%s", fault->text);
}

/* A cluster that already has the object may accept the file, which then changes nothing of it. */
static void report_warning(const struct fault *fault)
{
	site_warn(fault->check->view->site, fault->node,
		(struct diag_advice){.code = fault->refusal->code},
		"%s. The cluster refuses this unless it has it already", fault->text);
}

static void report_duplicate(const struct fault *fault, const char *what, const char *value)
{
	char place[SITE_PLACE_BYTES];

	site_error(fault->check->view->site, fault->node,
		"%s %s is used twice: host %s also has it%s", what, value, fault->refusal->name,
		site_place(fault->other != NULL ? fault->other->node : NULL, place));
}

/* The model refuses the settings, which it writes last. But the host is the one to correct. */
static void report_cluster_address(const struct fault *fault, ipaddr ip)
{
	const Pxe__Host *host = (const void *)fault->other->message;
	size_t index = 0;

	while (msg_host_ip(host, index) != ip && msg_host_ip(host, index) != 0)
		index++;
	site_error(fault->check->view->site, site_item_node(fault->other, "ip", index),
		"address %s of host %s is %s: choose another", TEXT_IP(ip), host->name,
		strcmp(fault->refusal->field, "server_ip") == 0 ? "the cluster's server address"
								: "a service address");
}

static void report_address(const struct fault *fault)
{
	if (fault->object->kind == KIND(HOST))
		report_duplicate(fault, "address", TEXT_IP(msg_ip_get(value_of(fault))));
	else if (fault->object->kind == KIND(SETTINGS) && fault->other != NULL &&
		 fault->other->node != NULL)
		report_cluster_address(fault, msg_ip_get(value_of(fault)));
	else
		report_error(fault);
}

/* A card from an inventory yields to the host that names it (site_cards.h). */
static void report_mac(const struct fault *fault)
{
	const ProtobufCBinaryData mac = value_of(fault);

	if (!msg_cards_is_from_inventory((const void *)fault->object->message, mac))
		report_duplicate(fault, "mac", TEXT_HWADDR(mac.data, mac.len));
}

static void report_identifier(const struct fault *fault)
{
	const ProtobufCBinaryData id = value_of(fault);
	char hex[2 * UINT8_MAX + 1];

	report_duplicate(
		fault, fault->refusal->field, text_hex_format(id.data, id.len, hex, sizeof hex));
}

/* Joining two subnets into a shared network can leave a cluster with one circuit in both. */
static void report_circuit(const struct fault *fault)
{
	const struct model *state = fault->check->state;
	const Pxe__Host *host = (const void *)fault->object->message;
	const Pxe__Host *other = model_host(state, fault->refusal->name);
	bool has_same_scope = host->n_remote_id > 0 || msg_host_ip(host, 0) == 0;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		for (size_t k = 0; msg_host_ip(other, k) != 0; k++)
			has_same_scope = has_same_scope ||
					 model_subnet_of(state, msg_host_ip(host, i)) ==
						 model_subnet_of(state, msg_host_ip(other, k));
	if (has_same_scope)
		report_identifier(fault);
	else
		report_warning(fault);
}

static void report_reference(const struct fault *fault)
{
	site_need(fault->check->view, fault->node, fault->refusal->kind, fault->refusal->name);
}

static void report_no_subnet(const struct fault *fault)
{
	if (fault->check->knows_subnets && !fault->object->broken)
		site_miss(fault->check->view, fault->node, "address %s is in no subnet",
			TEXT_IP(msg_ip_get(value_of(fault))));
}

/* The refusals that the configuration alone decides. An error of the file has exit code 2, and scripts
 * rely on that. All other refusals are left to the node's trial, and have the node's exit code. */
static const struct {
	const char *code;
	void (*report)(const struct fault *fault);
} reporters[] = {
	{CODE_NAME(mac_in_use), report_mac},
	{CODE_NAME(uuid_in_use), report_identifier},
	{CODE_NAME(identifier_in_use), report_identifier},
	{CODE_NAME(circuit_in_use), report_circuit},
	{CODE_NAME(address_reserved), report_address},
	{CODE_NAME(reference_missing), report_reference},
	{CODE_NAME(subnet_missing), report_no_subnet},
	{CODE_NAME(address_special), report_error},
	{CODE_NAME(address_same_link), report_error},
	{CODE_NAME(service_in_subnet), report_error},
	{CODE_NAME(subnet_overlap), report_error},
	{CODE_NAME(pool_overlap), report_error},
	{CODE_NAME(pool_outside), report_error},
	{CODE_NAME(pool_too_large), report_error},
	{CODE_NAME(secrets_need_once), report_error},
	{CODE_NAME(address_derived), report_warning},
	{CODE_NAME(interface_has_subnet), report_warning},
	{CODE_NAME(menu_default_invalid), report_warning},
};

static void report_removal(
	struct site_view *view, const struct site_step *step, const struct model_refusal *refusal)
{
	const bool is_cluster = refusal->kind == KIND(SETTINGS);
	const struct site_object *user =
		is_cluster ? view->cluster : site_view_find(view, refusal->kind, refusal->name);

	if (user == NULL || refusal->cause != REFUSAL(IN_USE) || step->kind == KIND(SUBNET))
		return;
	const struct yaml_node *node = step->kind == KIND(PROFILE)
					       ? profile_node(user, step->name)
					       : yaml_tree_get(user->node, "groups");

	/* If the file has settings, but not this one, scripts expect the node's exit code. */
	if (is_cluster && user->node != NULL && node == NULL)
		return;
	site_error(view->site, node != NULL ? node : user->node,
		"%s %s is no longer in the file and would be removed, but %s%s%s uses it%s: change that first, or apply without --prune",
		kind_noun(step->kind), step->name,
		is_cluster ? "the cluster" : kind_noun(user->kind), is_cluster ? "" : " ",
		user->name, user->node == NULL ? " and is not in this file" : "");
}

static void report_refusal(void *ctx, size_t index, const struct model_result *result)
{
	const struct check *check = ctx;
	const struct site_object *object = check->steps[index].object;
	const struct model_refusal *refusal = &result->refusal;

	if (object == NULL)
		report_removal(check->view, &check->steps[index], refusal);
	if (object == NULL || refusal->code == NULL || refusal->field == NULL)
		return;
	const struct site_object *other = site_view_find(check->view, refusal->kind, refusal->name);
	struct fault fault = {check, object, other != object ? other : NULL,
		fault_node(object, refusal), refusal, result->detail};

	/* A setting that the file does not name is the cluster's. */
	if (fault.node == NULL && object->kind == KIND(SETTINGS))
		return;
	fault.node = fault.node != NULL ? fault.node : object->node;
	for (size_t i = 0; i < ARRAY_COUNT(reporters); i++)
		if (strcmp(reporters[i].code, refusal->code) == 0)
			reporters[i].report(&fault);
}

/* ---- prefix lengths, which a file may write after an address, and which the cluster never gets */

static void check_prefix(const struct check *check, const struct yaml_node *node, bool is_host)
{
	unsigned prefix;
	ipaddr ip;

	if (node == NULL || node->kind != YAML_TEXT || strchr(node->text, '/') == NULL ||
		text_cidr_parse(node->text, &ip, &prefix) != 0)
		return;
	const Pxe__Subnet *subnet = model_subnet_of(check->state, ip);

	if (subnet == NULL && !is_host)
		site_miss(check->view, node, "no subnet contains %s", node->text);
	if (subnet == NULL || subnet->prefix_len == prefix)
		return;
	if (is_host)
		site_warn(check->view->site, node, CODE(prefix_differs),
			"the host gets the prefix length /%u of subnet %s, and not /%u: correct the address or the subnet",
			subnet->prefix_len, subnet->name, prefix);
	else
		site_error(check->view->site, node, "'%s' does not match subnet %s, which is %s",
			node->text, subnet->name,
			TEXT_CIDR(msg_ip_get(subnet->network_ip), subnet->prefix_len));
}

static void check_prefixes(const struct check *check, const struct site_object *object)
{
	const bool is_host = object->kind == KIND(HOST);
	const struct yaml_node *node = yaml_tree_get(object->node, is_host ? "ip" : "service_ip");

	check_prefix(check, node, is_host);
	for (node = node != NULL ? node->first : NULL; node != NULL; node = node->next)
		check_prefix(check, node, is_host);
}

/* ---- the trial */

/* Objects that would not change are written too, so that their faults are found. */
static void add_objects(struct check *check, Pxe__Settings *settings)
{
	const struct site *site = check->view->site;

	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (object->kind != KIND(IMAGE))
			ARRAY_PUSH(check->steps, check->count,
				(struct site_step){.step = SITE_CHANGE,
					.kind = object->kind,
					.name = object->name,
					.object = object,
					.after = object->kind == KIND(SETTINGS) ? &settings->base
										: object->message});
	}
}

static void add_removals(struct check *check, const struct site_have *have)
{
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;) {
		size_t count;
		ProtobufCMessage *const *objects =
			kind_objects(have->list[kind->id], kind->id, &count);

		for (size_t i = 0; i < count; i++)
			if (site_view_find(check->view, kind->id, kind_object_name(objects[i])) ==
				NULL)
				ARRAY_PUSH(check->steps, check->count,
					(struct site_step){.step = SITE_REMOVE,
						.kind = kind->id,
						.name = kind_object_name(objects[i])});
	}
}

void site_check_plan(struct site_view *view)
{
	const struct site_have *have = view->rest != NULL ? view->rest->have : NULL;
	/* The errors of a file are the same at every feature level. */
	struct check check = {.view = view,
		.state = site_state_new(view->site, have, state_level_max()),
		.knows_subnets = have != NULL || site_count_of(view->site, KIND(SUBNET)) > 0};
	Pxe__Settings *settings =
		msg_copy(view->cluster != NULL ? view->cluster->message
					       : &model_settings(check.state)->base);

	if (settings->cluster[0] == '\0') /* a file need not name its cluster */
		edit_set_text(&settings->cluster, "site");
	add_objects(&check, settings);
	if (have != NULL)
		add_removals(&check, have);
	if (check.count > 0)
		pxe__plan__free_unpacked(
			site_state_try(check.state, check.steps, check.count,
				(struct plan_options){.ctx = &check, .on_refusal = report_refusal}),
			NULL);
	for (size_t i = 0; i < site_count(view->site); i++)
		check_prefixes(&check, site_at(view->site, i));
	site_check_boots(view, check.state);
	pxe__settings__free_unpacked(settings, NULL);
	model_free(check.state);
	free(check.steps);
}

/* The warnings of proto/rule/warning/warning.h for the objects of a site file, with their places. The checks
 * see the file and the rest of the cluster together. */
#include "ctl/site/check/site_check.h"

#include "ctl/object/script_syntax.h"
#include "ctl/site/plan/site_plan.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_address.h"
#include "proto/rule/warning/warning.h"

#include <stdlib.h>

/* Other files of this directory find the first two in the whole site, and the plan shows the third. */
#define IGNORED                                                                                    \
	(WARNING_BIT(WARNING_LETTER_CASE) | WARNING_BIT(WARNING_ADDRESS_STATIC) |                  \
		WARNING_BIT(WARNING_ADDRESS_DROPPED))

struct lookups {
	struct site_view *view;
	const struct site_have *have; /* NULL: the cluster is not known */
	Pxe__ObjectList config;       /* borrows the objects */
	const struct site_object *object;
	const ProtobufCMessage *message; /* of `object`; the settings include the cluster's */
};

/* The order of a map in the file may differ from that in the record. NULL: it is not in the file. */
static const struct yaml_node *node_of(const struct lookups *lookups, const struct warning *warning)
{
	size_t *count;

	if (warning->field[0] == '\0')
		return lookups->object->node;
	if (strcmp(warning->field, "vars") != 0 && strcmp(warning->field, "templates") != 0)
		return site_field_node(lookups->object, warning->field, warning->index);
	ProtobufCMessage ***items = field_at(lookups->message, warning->field, &count);
	if (warning->index >= *count || warning->kind == WARNING_SSH_KEY_MISSING)
		return lookups->object->node;
	return yaml_tree_get(yaml_tree_get(lookups->object->node, warning->field),
		*(char **)field_at((*items)[warning->index], "name", NULL));
}

static void report(void *ctx, const struct warning *warning)
{
	const struct lookups *lookups = ctx;
	const struct yaml_node *node = node_of(lookups, warning);

	/* A service address with a prefix length has its own check. */
	if (node == NULL || (warning->kind == WARNING_SERVICE_OUTSIDE && node->kind == YAML_TEXT &&
				    strchr(node->text, '/') != NULL))
		return;
	site_warn_of(lookups->view->site, node, warning);
}

static const Pxe__ObjectList *find_list(void *ctx, Pxe__ObjectKind kind)
{
	const struct lookups *lookups = ctx;

	if (kind == KIND(MEMBER))
		return lookups->have != NULL ? lookups->have->members : NULL;
	return &lookups->config;
}

static int compare_lease(const void *key, const void *element)
{
	const ipaddr *ip = key, other = msg_ip_get((*(Pxe__Lease *const *)element)->ip);

	return (*ip > other) - (*ip < other);
}

static int order_leases(const void *a, const void *b)
{
	const ipaddr ip = msg_ip_get((*(Pxe__Lease *const *)a)->ip);

	return compare_lease(&ip, b);
}

static bool find_lease(void *ctx, ipaddr ip, struct warning_lease *ret_lease)
{
	const Pxe__ObjectList *config = &((const struct lookups *)ctx)->config;
	Pxe__Lease **found = config->n_leases == 0 ? NULL
						   : bsearch(&ip, config->leases, config->n_leases,
							     sizeof(Pxe__Lease *), compare_lease);

	return found != NULL && warning_lease_of(*found, config->now_ms, ret_lease);
}

static void *messages_of(const struct site_view *view, Pxe__ObjectKind kind, size_t *ret_count)
{
	ProtobufCMessage **messages = mem_calloc(view->count + 1, sizeof(ProtobufCMessage *));

	for (size_t i = 0; i < view->count; i++)
		if (view->objects[i]->kind == kind)
			messages[(*ret_count)++] = view->objects[i]->message;
	return messages;
}

static void config_init(const struct lookups *lookups, Pxe__ObjectList *config)
{
	const struct site_view *view = lookups->view;
	const Pxe__ObjectList *leases = lookups->have != NULL ? lookups->have->leases : NULL;

	pxe__object_list__init(config);
	config->settings = view->cluster != NULL ? (void *)view->cluster->message : NULL;
	config->subnets = messages_of(view, KIND(SUBNET), &config->n_subnets);
	config->pools = messages_of(view, KIND(POOL), &config->n_pools);
	config->groups = messages_of(view, KIND(GROUP), &config->n_groups);
	config->hosts = messages_of(view, KIND(HOST), &config->n_hosts);
	if (leases != NULL && leases->n_leases > 0) {
		config->leases = mem_dup(leases->leases, leases->n_leases * sizeof(Pxe__Lease *));
		config->n_leases = leases->n_leases;
		config->now_ms = leases->now_ms != 0 ? leases->now_ms : leases->as_of_ms;
		ARRAY_SORT(config->leases, config->n_leases, order_leases);
	}
}

static void config_fini(Pxe__ObjectList *config)
{
	free(config->subnets);
	free(config->pools);
	free(config->groups);
	free(config->hosts);
	free(config->leases);
}

/* Without the cluster, no setting counts as changed. */
static const ProtobufCMessage *before_of(const struct lookups *lookups)
{
	const struct site_object *object = lookups->object;

	return lookups->have == NULL
		       ? lookups->message
		       : kind_find(lookups->have->list[object->kind], object->kind, object->name);
}

/* An address that the cluster has reserved already, perhaps by `--ip auto`, costs its pool nothing more. */
static bool has_no_new_address(const struct lookups *lookups, const ProtobufCMessage *before)
{
	const Pxe__Host *host = (const void *)lookups->message;

	if (lookups->object->kind != KIND(HOST) || lookups->have == NULL || before == NULL)
		return false;
	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		if (!msg_host_has_ip((const void *)before, msg_host_ip(host, i)))
			return false;
	return true;
}

void site_check_warnings(struct site_view *view)
{
	struct lookups lookups = {
		.view = view, .have = view->rest != NULL ? view->rest->have : NULL};
	struct warning_check check = {.report = report,
		.ctx = &lookups,
		.is_review = true,
		.list = find_list,
		.lease = find_lease};

	config_init(&lookups, &lookups.config);
	for (size_t i = 0; i < view->site->object_count; i++) {
		const struct site_object *object = view->site->objects[i];

		if (object->broken || object->message == NULL)
			continue;
		lookups.object = object;
		lookups.message = object->kind == KIND(SETTINGS) && view->cluster != NULL
					  ? view->cluster->message
					  : object->message;
		check.before = before_of(&lookups);
		check.ignored = IGNORED;
		if (has_no_new_address(&lookups, check.before))
			check.ignored |= WARNING_BIT(WARNING_ADDRESS_IN_POOL);
		/* site_check_vars() covers the profiles that machines can get. Of the others, only new
		 * and changed ones are worth a warning. */
		if (object->kind == KIND(PROFILE) &&
			(site_check_vars_reported(view, object) ||
				(check.before != NULL &&
					!site_plan_differs(check.before, object->message))))
			check.ignored |= WARNING_BIT(WARNING_VARIABLE_UNSET);
		warning_check(&check, lookups.message);
		script_syntax_check(&check, lookups.message);
	}
	config_fini(&lookups.config);
	if (lookups.have != NULL)
		site_check_static(view, lookups.have);
}

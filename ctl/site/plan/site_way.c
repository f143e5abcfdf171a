#include "ctl/site/plan/site_way.h"

#include "ctl/object/objects.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/validate/rule_object.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>

/* Something that one host only has. */
struct held {
	char kind; /* which field */
	const ProtobufCBinaryData *data;
	size_t step;
};

struct helds {
	struct held *list;
	size_t count;
};

static int compare_held(const void *a, const void *b)
{
	const struct held *one = a, *other = b;

	if (one->kind != other->kind)
		return one->kind < other->kind ? -1 : 1;
	if (one->data->len != other->data->len)
		return one->data->len < other->data->len ? -1 : 1;
	return memcmp(one->data->data, other->data->data, one->data->len);
}

static void hold(
	struct helds *helds, char kind, const ProtobufCBinaryData *list, size_t count, size_t step)
{
	for (size_t i = 0; i < count; i++)
		if (list[i].len > 0)
			ARRAY_PUSH(helds->list, helds->count, (struct held){kind, &list[i], step});
}

static void hold_all(struct helds *helds, const Pxe__Host *host, size_t step)
{
	hold(helds, 'i', &host->ip, 1, step);
	hold(helds, 'i', host->more_ip, host->n_more_ip, step);
	hold(helds, 'm', host->mac, host->n_mac, step);
	hold(helds, 'u', &host->uuid, 1, step);
	hold(helds, 'c', host->client_id, host->n_client_id, step);
}

static bool has(const ProtobufCBinaryData *list, size_t count, const ProtobufCBinaryData *data)
{
	for (size_t i = 0; i < count; i++)
		if (rule_is_same(list[i], *data))
			return true;
	return false;
}

/* Of a list, what the other has, too. */
static void intersect(ProtobufCBinaryData *list, size_t *count, const ProtobufCBinaryData *other,
	size_t other_count)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++)
		if (has(other, other_count, &list[i]))
			list[kept++] = list[i];
		else
			free(list[i].data);
	*count = kept;
}

static bool has_same_switches(const Pxe__Host *host, const Pxe__Host *after)
{
	bool is_same = host->n_remote_id == after->n_remote_id;

	for (size_t i = 0; is_same && i < host->n_remote_id; i++)
		is_same = has(after->remote_id, after->n_remote_id, &host->remote_id[i]);
	return is_same;
}

/* Hosts on different switches have the same circuits, so only one that is given up is in the way. */
static void hold_circuits(
	struct helds *helds, const Pxe__Host *host, const Pxe__Host *after, size_t step)
{
	for (size_t i = 0; i < host->n_circuit_id; i++)
		if (!has_same_switches(host, after) ||
			!has(after->circuit_id, after->n_circuit_id, &host->circuit_id[i]))
			hold(helds, 'p', &host->circuit_id[i], 1, step);
}

/* `host` without what `after` has no more. False: nothing is left that tells which machine it is.
 */
static bool give_up(Pxe__Host *host, const Pxe__Host *after)
{
	if (!has(&after->ip, 1, &host->ip)) {
		edit_set_bytes(&host->ip, NULL, 0);
		/* The first address stands in a field of its own: further ones go, too. */
		edit_clear_bytes(&host->more_ip, &host->n_more_ip);
	}
	if (!has(&after->uuid, 1, &host->uuid))
		edit_set_bytes(&host->uuid, NULL, 0);
	intersect(host->more_ip, &host->n_more_ip, after->more_ip, after->n_more_ip);
	intersect(host->mac, &host->n_mac, after->mac, after->n_mac);
	intersect(host->client_id, &host->n_client_id, after->client_id, after->n_client_id);
	intersect(host->circuit_id, &host->n_circuit_id, after->circuit_id,
		has_same_switches(host, after) ? after->n_circuit_id : 0);
	if (host->n_circuit_id == 0)
		edit_clear_bytes(&host->remote_id, &host->n_remote_id);
	return host->n_mac + host->uuid.len + host->n_client_id + host->n_circuit_id > 0;
}

/* A host needs an identity. Removing it instead would also remove its lock, BMC login and secrets. */
static ProtobufCMessage *way_of_host(const struct site_step *step)
{
	Pxe__Host *host = msg_copy(step->before);

	if (!give_up(host, (const Pxe__Host *)(const void *)step->after)) {
		char *placeholder = mem_printf("apply:%s", host->name);

		edit_append_bytes(
			&host->client_id, &host->n_client_id, placeholder, strlen(placeholder));
		free(placeholder);
	}
	return &host->base;
}

/* Does the step give a subnet other addresses? */
static bool moves_subnet(const struct site_step *step)
{
	const Pxe__Subnet *before = (const void *)step->before, *after = (const void *)step->after;

	return step->kind == KIND(SUBNET) && step->step == SITE_CHANGE &&
	       (before->prefix_len != after->prefix_len ||
		       msg_ip_get(before->network_ip) != msg_ip_get(after->network_ip));
}

static bool is_left_behind(const struct site_step *moved, ipaddr ip)
{
	return msg_subnet_has((const void *)moved->before, ip) &&
	       !msg_subnet_has((const void *)moved->after, ip);
}

/* Pools and reservations that are elsewhere afterwards would lie outside of their subnet for a
 * moment. */
static void mark_left_behind(
	const struct site_plan *plan, const struct site_step *moved, bool *in_the_way)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];
		const Pxe__Pool *pool = (const Pxe__Pool *)(const void *)step->before;
		const Pxe__Host *host = (const Pxe__Host *)(const void *)step->before;
		if (step->step != SITE_CHANGE)
			continue;
		if (step->kind == KIND(POOL))
			in_the_way[i] |= is_left_behind(moved, msg_ip_get(pool->first_ip)) ||
					 is_left_behind(moved, msg_ip_get(pool->last_ip));
		for (size_t j = 0; step->kind == KIND(HOST) && j <= host->n_more_ip; j++)
			in_the_way[i] |= is_left_behind(moved, msg_host_ip(host, j));
	}
}

static void mark_hosts(const struct site_plan *plan, bool *in_the_way)
{
	struct helds held = {0}, wanted = {0};

	for (size_t i = 0; i < plan->count; i++) {
		const Pxe__Host *before = (const Pxe__Host *)(const void *)plan->steps[i].before;
		const Pxe__Host *after = site_step_host(&plan->steps[i]);

		if (after == NULL)
			continue;
		hold_all(&wanted, after, i);
		hold(&wanted, 'p', after->circuit_id, after->n_circuit_id, i);
		if (before != NULL) {
			hold_all(&held, before, i);
			hold_circuits(&held, before, after, i);
		}
	}
	ARRAY_SORT(held.list, held.count, compare_held);
	for (size_t i = 0; i < wanted.count && held.count > 0; i++) {
		const struct held *found = bsearch(
			&wanted.list[i], held.list, held.count, sizeof *held.list, compare_held);
		if (found != NULL && found->step != wanted.list[i].step)
			in_the_way[found->step] = true;
	}
	free(held.list);
	free(wanted.list);
}

static void mark_pools(const struct site_plan *plan, bool *in_the_way)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];
		const Pxe__Pool *before = (const Pxe__Pool *)(const void *)step->before;
		if (step->kind != KIND(POOL) || step->step != SITE_CHANGE)
			continue;
		for (size_t j = 0; j < plan->count; j++) {
			const Pxe__Pool *after =
				(const Pxe__Pool *)(const void *)plan->steps[j].after;
			if (j != i && plan->steps[j].kind == KIND(POOL) && after != NULL &&
				msg_ip_get(after->first_ip) <= msg_ip_get(before->last_ip) &&
				msg_ip_get(before->first_ip) <= msg_ip_get(after->last_ip))
				in_the_way[i] = true;
		}
	}
}

void site_way_make(struct site_plan *plan)
{
	bool *in_the_way = mem_calloc(plan->count + 1, sizeof *in_the_way);
	struct site_step *steps = mem_calloc(2 * plan->count + 1, sizeof *steps);
	size_t count = 0;

	mark_hosts(plan, in_the_way);
	mark_pools(plan, in_the_way);
	for (size_t i = 0; i < plan->count; i++)
		if (moves_subnet(&plan->steps[i]))
			mark_left_behind(plan, &plan->steps[i], in_the_way);
	for (size_t i = 0; i < plan->count; i++) {
		if (in_the_way[i]) {
			steps[count] = plan->steps[i];
			steps[count].step = SITE_MAKE_WAY;
			steps[count].after = plan->steps[i].kind == KIND(HOST)
						     ? way_of_host(&plan->steps[i])
						     : NULL; /* the pool goes, and comes again */
			count++;
		}
	}
	if (plan->count > 0)
		memcpy(steps + count, plan->steps, plan->count * sizeof *steps);
	plan->count += count;
	plan->way_count = count;
	free(plan->steps);
	plan->steps = steps;
	free(in_the_way);
}

/* ---- what cannot be made way for */

static bool overlap(const Pxe__Subnet *one, const Pxe__Subnet *other)
{
	return msg_subnet_has(one, msg_ip_get(other->network_ip)) ||
	       msg_subnet_has(other, msg_ip_get(one->network_ip));
}

const struct site_object *site_way_find_overlap(const struct site *site, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (object->kind == KIND(SUBNET) && overlap(subnet, (const void *)object->message))
			return object;
	}
	return NULL;
}

void site_way_report_leases(struct site *site, const struct site_plan *plan,
	const struct site_step *step, const struct model_result *refusal)
{
	const struct site_object *next =
		step->step == SITE_REMOVE ? site_way_find_overlap(site, (const void *)step->before)
					  : NULL;

	if (next != NULL)
		site_error(site, site_key_node(next, "cidr"),
			"subnet %s would replace subnet %s, which has leases. To lose no lease, "
			"keep the name %s; or first run: pxectl subnet remove %s --force",
			next->name, step->name, step->name, step->name);
	else if (step->step == SITE_CHANGE && !plan->together)
		site_error(site, site_key_node(step->object, "cidr"), "%s", refusal->detail);
}

/* The cluster judges each change on its own, and subnets cannot give way. */
static void check_others(struct site *site, const struct site_have *have,
	const struct site_step *step, const Pxe__Subnet *after)
{
	for (size_t i = 0; i < have->list[KIND(SUBNET)]->n_subnets; i++) {
		const Pxe__Subnet *other = have->list[KIND(SUBNET)]->subnets[i];
		if (strcmp(other->name, after->name) != 0 && overlap(other, after)) {
			site_error(site, site_key_node(step->object, "cidr"),
				"subnet %s has these addresses until this file is applied: apply "
				"it first without subnet %s, then with it",
				other->name, after->name);
			return;
		}
	}
}

void site_way_check(struct site *site, const struct site_have *have, const struct site_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];
		if (step->kind != KIND(SUBNET) || step->after == NULL)
			continue;
		if (step->step == SITE_ADD || moves_subnet(step)) {
			check_others(
				site, have, step, (const Pxe__Subnet *)(const void *)step->after);
		}
	}
}

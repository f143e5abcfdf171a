#include "ctl/site/plan/site_commit.h"

#include "ctl/site/plan/site_plan.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/field/rule.h"
#include "store/model/model.h"

/* What the nodes accept in one commit (store/model/apply/apply_set.c). */
#define COMMIT_BYTES_MAX  (900u << 10)
#define COMMIT_PART_BYTES 24 /* the overhead of each change */
/* A node checks a changed subnet against all subnets and pools. This many pairs take about 15 ms. */
#define COMMIT_PAIRS_MAX ((size_t)64 * (RULE_SUBNETS_MAX + RULE_POOLS_MAX))
/* One of several commits. */
#define SMALL_CHANGES_MAX 64
#define SMALL_RANGE_COST  4 /* a subnet or pool counts as so many changes */
#define SMALL_BYTES_MAX   (256u << 10)

static size_t bytes_of(const struct site_step *step)
{
	struct site_command command;

	site_plan_command(step, &command);
	return pxe__command__get_packed_size(&command.command) + COMMIT_PART_BYTES;
}

bool site_commit_fits(const struct site_have *have, const struct site_plan *plan)
{
	size_t bytes = 0, subnets = 0;
	size_t ranges = have->list[KIND(SUBNET)]->n_subnets + have->list[KIND(POOL)]->n_pools;

	if (plan->count > MODEL_SET_MAX)
		return false;
	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];

		bytes += bytes_of(step);
		subnets += step->kind == KIND(SUBNET);
		ranges += step->kind == KIND(SUBNET) && step->step == SITE_ADD;
	}
	return bytes <= COMMIT_BYTES_MAX && subnets * ranges <= COMMIT_PAIRS_MAX;
}

static size_t cost_of(const struct site_step *step)
{
	return step->kind == KIND(SUBNET) || step->kind == KIND(POOL) ? SMALL_RANGE_COST : 1;
}

size_t site_commit_end(const struct site_plan *plan, size_t first)
{
	const bool makes_way = plan->steps[first].step == SITE_MAKE_WAY;
	size_t end = first + 1, cost = cost_of(&plan->steps[first]), bytes;

	if (plan->together)
		return plan->count;
	bytes = bytes_of(&plan->steps[first]);
	/* An object that makes way is changed again later, and a commit may have it only once. */
	while (end < plan->count && (cost += cost_of(&plan->steps[end])) <= SMALL_CHANGES_MAX &&
		(plan->steps[end].step == SITE_MAKE_WAY) == makes_way &&
		(bytes += bytes_of(&plan->steps[end])) <= SMALL_BYTES_MAX)
		end++;
	return end;
}

size_t site_commit_count(const struct site_plan *plan)
{
	size_t count = 0;

	for (size_t first = 0; first < plan->count; first = site_commit_end(plan, first))
		count++;
	return count;
}

/* ---- a change of a plan as a command for the cluster */

bool site_step_chooses_ip(const struct site_step *step)
{
	const Pxe__Host *host = site_step_host(step);

	return host != NULL && step->object != NULL && step->object->ip_auto && host->ip.len == 0;
}

void site_plan_command(const struct site_step *step, struct site_command *ret_command)
{
	pxe__put__init(&ret_command->put);
	pxe__delete__init(&ret_command->remove);
	pxe__boot_once__init(&ret_command->once);
	if (step->step == SITE_ARM) {
		ret_command->once.host = (char *)(uintptr_t)step->name;
		ret_command->once.profile = (char *)(uintptr_t)step->object->once_profile;
		ret_command->once.serial = step->object->once_serial;
		ret_command->once.within_s = step->object->once_within_s;
		ret_command->once.serial_is_new = step->serial_is_new;
		ret_command->once.file = (char *)(uintptr_t)step->file;
		ret_command->once.revision = step->revision;
		ret_command->command = msg_command(&ret_command->once.base);
	} else if (step->step == SITE_DISARM) {
		pxe__boot_cancel__init(&ret_command->cancel);
		ret_command->cancel.host = (char *)(uintptr_t)step->name;
		ret_command->cancel.serial = step->armed->serial;
		ret_command->cancel.file = (char *)(uintptr_t)step->file;
		ret_command->command = msg_command(&ret_command->cancel.base);
	} else if (step->after == NULL) {
		ret_command->remove.kind = step->kind;
		ret_command->remove.name = (char *)(uintptr_t)step->name;
		ret_command->command = msg_command(&ret_command->remove.base);
	} else {
		kind_put_set(&ret_command->put, step->after);
		ret_command->put.choose_ip = site_step_chooses_ip(step);
		if (ret_command->put.choose_ip)
			ret_command->put.choose_subnet = (char *)(uintptr_t)step->object->ip_subnet;
		ret_command->command = msg_command(&ret_command->put.base);
	}
}

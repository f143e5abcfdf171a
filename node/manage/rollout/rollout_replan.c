#include "node/manage/rollout/rollout_replan.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/rollout/rollout_ready.h"
#include "store/model/target/boot_disk.h"

/* A failed host may also have got its first rule. */
static bool has_new_rule(const struct model *model, const Pxe__RolloutHost *entry)
{
	return model_rollout_leaves_plan(model, entry) ||
	       (entry->state == ROLLOUT_HOST(FAILED) && entry->planned_disk == NULL &&
		       model_rollout_declared_rule(model, entry) != entry->planned_rule);
}

/* A failed host whose plan has no disk may have been inspected since. */
static bool may_change(const struct model *model, const Pxe__RolloutHost *entry)
{
	const Pxe__Host *host = model_host(model, entry->host);

	return host != NULL &&
	       (has_new_rule(model, entry) ||
		       (entry->state == ROLLOUT_HOST(FAILED) && entry->planned_disk == NULL &&
			       model_host_inventory(model, host) != NULL));
}

/* A host whose installer would refuse its rule keeps the plan, so it fails again without a restart. */
static void add_host(
	const struct model *model, const Pxe__RolloutHost *entry, Pxe__RolloutReplan *plan)
{
	Pxe__RolloutDisk item = PXE__ROLLOUT_DISK__INIT;
	struct boot_disk disk;

	boot_disk_predict(model, model_host(model, entry->host),
		model_rollout_profile(model, entry->number), &disk);
	if (disk.verdict == BOOT_DISK_REFUSED || (disk.disk == NULL && !has_new_rule(model, entry)))
		return;
	item.host = entry->host;
	item.disk = (Pxe__Disk *)(uintptr_t)disk.disk; /* only read */
	ARRAY_PUSH(plan->hosts, plan->n_hosts, msg_copy(&item.base));
}

static void add_hosts(const struct model *model, const Pxe__Rollout *rollout,
	Pxe__RolloutHostState state, size_t *left, Pxe__RolloutReplan *plan)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);
	const Pxe__RolloutHost *entry;

	while (*left > 0 && (entry = model_rollout_next(&hosts)) != NULL) {
		if (model_rollout_state_of(rollout, entry) != state ||
			!rollout_may_replan(rollout, entry) || !may_change(model, entry))
			continue;
		add_host(model, entry, plan);
		(*left)--;
	}
}

Pxe__RolloutReplan *rollout_replan(const struct model *model, uint64_t number)
{
	const Pxe__RolloutReplan empty = PXE__ROLLOUT_REPLAN__INIT;
	const Pxe__Rollout *rollout = model_rollout(model, number);

	if (rollout == NULL)
		return NULL;
	Pxe__RolloutReplan *plan = msg_copy(&empty.base);
	size_t left =
		rollout->options->together || rollout->retryable == 0 ? 0 : ROLLOUT_REPLAN_MAX;

	add_hosts(model, rollout, ROLLOUT_HOST(FAILED), &left, plan);
	add_hosts(model, rollout, ROLLOUT_HOST(WAITING), &left, plan);
	return plan;
}

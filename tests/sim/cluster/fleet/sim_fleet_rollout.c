/* sim_fleet_rollout.c: the rollouts of the fleet's operator, and the disks that their plans name. */
#include "tests/sim/cluster/fleet/sim_fleet_operator.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"

#include <stdlib.h>
#include <string.h>

/* ---- answers */

/* The operator may reset the machine to stop its installer. */
static void on_rollout_cancelled(struct fleet_operator *op, const struct rollout *rollout)
{
	ledger_stop_rollout(op->ledger, rollout->request.rollout, now_us(op));
	if (!op->fleet->is_calm && sim_chance(op->fleet->sim, 500))
		fleet_boot_restart(op->fleet, &op->fleet->machines[op->order.machine]);
}

void fleet_rollout_on_answer(struct fleet_operator *op, const struct model *model)
{
	const Pxe__Command *command = op->order.command;
	struct rollout *rollout = op->order.rollout;

	if (command->op_case == PXE__COMMAND__OP_ROLLOUT_ADD)
		rollout->number =
			model_rollout_of_request(model, command->rollout_add->request_id)->number;
	else if (command->rollout_change->action == ROLLOUT_ACTION(CANCEL))
		on_rollout_cancelled(op, rollout);
}

/* As `rollout show`; NULL: it does not list the machine's host. */
static const Pxe__RolloutHost *show_host(const struct fleet_operator *op, const struct model *model,
	const struct rollout *rollout, unsigned machine)
{
	char name[FLEET_TEXT_BYTES];
	struct model_rollout_hosts hosts = model_rollout_hosts(
		model, rollout->number, fleet_host_name(&op->site->hosts[machine], name));

	return rollout->hosts[machine] == op->site->hosts[machine].id ? model_rollout_next(&hosts)
								      : NULL;
}

/* A step that the leader has logged may have armed a host that it still shows as waiting. */
static void show_turns(
	struct fleet_operator *op, const struct model *model, const struct rollout *rollout)
{
	struct replica_view view;

	replica_get_view(sim_node_leader(op->fleet->sim)->replica, &view);
	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		const Pxe__RolloutHost *host = show_host(op, model, rollout, i);
		const bool is_waiting = host != NULL && host->state == ROLLOUT_HOST(WAITING);

		if (host != NULL && (!is_waiting || view.applied == view.last))
			ledger_told_turn(op->ledger, rollout->hosts[i], rollout->request.rollout,
				is_waiting, now_us(op));
	}
}

/* A failure stops a rollout by itself. */
void fleet_rollout_show(
	struct fleet_operator *op, const struct model *model, const struct rollout *rollout)
{
	const Pxe__Rollout *shown = model_rollout(model, rollout->number);

	if (shown != NULL && op->fleet->sim->options.has_days)
		show_turns(op, model, rollout);
	if (shown != NULL && shown->state == ROLLOUT_STATE(PAUSED) &&
		(shown->stop == ROLLOUT_STOP(CANARY) || shown->stop == ROLLOUT_STOP(FAILURES)))
		ledger_stop_rollout(op->ledger, rollout->request.rollout, now_us(op));
	for (unsigned i = 0; shown != NULL && rollout_may_continue(shown) && i < LEDGER_MACHINES;
		i++) {
		const Pxe__RolloutHost *host =
			rollout->hosts[i] != 0 && (rollout->taken_out >> i & 1) != 0
				? show_host(op, model, rollout, i)
				: NULL;

		if (host != NULL && host->state == ROLLOUT_HOST(FAILED) && !host->is_final)
			sim_rule_violate(op->fleet->sim, SIM_RULE_OPEN_TO_RETRY, i,
				"was cancelled or locked, but a retry of its rollout would arm it");
	}
}

/* A second rollout might take the host in the same millisecond, so this is judged while there is one. */
void fleet_rollout_on_arming(struct fleet_operator *op, const struct model *model)
{
	const Pxe__Once *once = model_once(model, op->order.command->boot_once->host);
	const Pxe__RolloutHost *shown =
		op->rollout_count == 1 ? show_host(op, model, op->rollouts, op->order.machine)
				       : NULL;

	if (shown != NULL && once != NULL &&
		strcmp(once->profile, ledger_profile_name(LEDGER_INSPECT)) == 0 &&
		shown->changed_ms < once->armed_ms && shown->state == ROLLOUT_HOST(WAITING) &&
		rollout_may_continue(model_rollout(model, shown->number)))
		sim_rule_violate(op->fleet->sim, SIM_RULE_STILL_WAITING, op->order.machine,
			"was armed for an inspection, but its rollout would still erase it");
}

/* ---- plans */

static const struct model *leader_model(const struct fleet_operator *op)
{
	return replica_model(sim_node_leader(op->fleet->sim)->replica);
}

bool fleet_rollout_has_failed(
	const struct fleet_operator *op, const struct rollout *rollout, unsigned machine)
{
	const Pxe__RolloutHost *shown = show_host(op, leader_model(op), rollout, machine);

	return op->site->hosts[machine].id != 0 && shown != NULL &&
	       shown->state == ROLLOUT_HOST(FAILED);
}

/* As a dry run: the disk of the inventory that the variables select. Without a name, it is not known. */
static Pxe__Disk *plan_disk(const struct fleet_operator *op, unsigned machine)
{
	static Pxe__Disk unknown = PXE__DISK__INIT;
	const struct ledger_machine *hardware = &op->ledger->machines[machine];
	const struct ledger_evidence usual = {
		.machine = machine, .card = hardware->cards[0], .circuit = hardware->circuits[0]};
	const unsigned disk = ledger_site_disk(op->ledger, op->site, &usual);
	char name[FLEET_TEXT_BYTES];
	const Pxe__Host *host =
		model_host(leader_model(op), fleet_host_name(&op->site->hosts[machine], name));
	const Pxe__Hardware *shown =
		host != NULL ? model_host_inventory(leader_model(op), host) : NULL;

	return shown != NULL && disk != 0 ? shown->disks[disk - 1] : &unknown;
}

static void note_plan(struct ledger_arming *arming, const Pxe__Disk *disk)
{
	const unsigned planned = (unsigned)strtoul(disk->serial, NULL, 10);

	arming->planned_disk = planned;
	arming->spared_disk = planned == 0 ? 0 : planned % 2 == 1 ? planned + 1 : planned - 1;
}

/* As `resume --retry-failed`. The command may meet a host in another state, so both disks count. */
static Pxe__RolloutReplan *plan_again(struct fleet_operator *op, struct rollout *rollout)
{
	const Pxe__RolloutReplan empty = PXE__ROLLOUT_REPLAN__INIT;
	Pxe__RolloutReplan *plan = msg_copy(&empty.base);

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		const Pxe__RolloutHost *shown = show_host(op, leader_model(op), rollout, i);
		Pxe__RolloutDisk item = PXE__ROLLOUT_DISK__INIT;

		if (shown == NULL || shown->state != ROLLOUT_HOST(FAILED) ||
			rollout->newest[i] == NULL)
			continue;
		item.host = shown->host;
		item.disk = plan_disk(op, i);
		if (strtoul(item.disk->serial, NULL, 10) != rollout->newest[i]->planned_disk)
			rollout->newest[i]->spared_disk = 0;
		ARRAY_PUSH(plan->hosts, plan->n_hosts, msg_copy(&item.base));
	}
	return plan;
}

/* ---- commands */

/* A resume may give each host further tries. */
static void arm_rollout(struct fleet_operator *op, struct rollout *rollout)
{
	struct ledger_arming request = rollout->request;

	op->order.rollout = rollout;
	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		const struct ledger_arming *before =
			rollout->newest[i] != NULL ? rollout->newest[i] : &rollout->request;

		if (rollout->hosts[i] == 0 || rollout->hosts[i] != op->site->hosts[i].id ||
			(rollout->taken_out >> i & 1) != 0)
			continue;
		request.machine = i;
		request.waited_us = before->waited_us;
		request.planned_disk = before->planned_disk;
		request.spared_disk = before->spared_disk;
		rollout->newest[i] = ledger_arm(op->ledger, op->site, &request, now_us(op));
	}
}

void fleet_rollout_start(struct fleet_operator *op, unsigned machine)
{
	struct sim *sim = op->fleet->sim;
	struct rollout *rollout = &op->rollouts[op->rollout_count];
	char names[LEDGER_MACHINES][FLEET_TEXT_BYTES], *hosts[LEDGER_MACHINES], who[] = "operator";
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;
	Pxe__Disk *disks[LEDGER_MACHINES];
	Pxe__RolloutAdd add = PXE__ROLLOUT_ADD__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	if (op->rollout_count == ROLLOUTS_MAX)
		return;
	op->rollout_count++;
	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		const struct ledger_host *host = &op->site->hosts[i];

		if (i != machine && (host->id == 0 || ledger_site_is_locked(op->site, i) ||
					    sim_chance(sim, 500)))
			continue;
		rollout->hosts[i] = host->id;
		hosts[add.n_hosts++] = fleet_host_name(host, names[i]);
	}
	rollout->id[0] = sim_random64(sim);
	rollout->request.rollout = op->rollout_count;
	rollout->request.profile =
		op->habit->profile == LEDGER_REPORT ? LEDGER_REPORT : LEDGER_PERMIT;
	options.profile = (char *)(uintptr_t)ledger_profile_name(rollout->request.profile);
	options.tries = rollout->request.tries = sim_between(sim, 1, 4);
	options.batch = sim_between(sim, 1, 3);
	options.canaries = sim_random(sim, 2);
	options.until_booted = sim_chance(sim, 400);
	options.max_failures = sim_random(sim, 3);
	options.within_s = rollout->request.within_s = fleet_permission_draw_within(op->fleet);
	add.request_id = (ProtobufCBinaryData){sizeof rollout->id, (uint8_t *)rollout->id};
	add.options = &options;
	add.who = who;
	add.total = (uint32_t)add.n_hosts;
	add.hosts = hosts;
	command.op_case = PXE__COMMAND__OP_ROLLOUT_ADD;
	command.rollout_add = &add;
	fleet_order_begin(op, machine, "start a rollout");
	arm_rollout(op, rollout);
	add.planned_disks = disks;
	for (unsigned i = 0;
		(sim->options.has_plans || sim->options.has_targets) && i < LEDGER_MACHINES; i++) {
		if (rollout->newest[i] == NULL)
			continue;
		disks[add.n_planned_disks++] = plan_disk(op, i);
		if (sim->options.has_plans)
			note_plan(rollout->newest[i], disks[add.n_planned_disks - 1]);
	}
	fleet_order_send(op, msg_copy(&command.base));
}

static void change_rollout(struct fleet_operator *op, unsigned machine, struct rollout *rollout,
	Pxe__RolloutAction wanted)
{
	Pxe__RolloutChange change = PXE__ROLLOUT_CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	fleet_order_begin(op, machine,
		protobuf_c_enum_descriptor_get_value(&pxe__rollout_action__descriptor, (int)wanted)
			->name);
	op->order.rollout = rollout;
	change.number = rollout->number;
	change.action = wanted;
	if (change.action == ROLLOUT_ACTION(RESUME)) {
		change.retry_failed =
			sim_chance(op->fleet->sim, op->fleet->sim->options.has_plans ? 850 : 500);
		arm_rollout(op, rollout);
	}
	if (change.retry_failed && op->fleet->sim->options.has_plans)
		change.replan = plan_again(op, rollout);
	command.op_case = PXE__COMMAND__OP_ROLLOUT_CHANGE;
	command.rollout_change = &change;
	fleet_order_send(op, msg_copy(&command.base));
	pxe__rollout_replan__free_unpacked(change.replan, NULL);
}

/* The newest one that has the machine's host. */
void fleet_rollout_steer(struct fleet_operator *op, unsigned machine)
{
	static const Pxe__RolloutAction actions[] = {ROLLOUT_ACTION(PAUSE), ROLLOUT_ACTION(RESUME),
		ROLLOUT_ACTION(CANCEL), ROLLOUT_ACTION(CANCEL)};

	for (unsigned i = op->rollout_count; i-- > 0;) {
		struct rollout *rollout = &op->rollouts[i];

		if (rollout->number != 0 &&
			rollout->hosts[machine] == op->site->hosts[machine].id) {
			change_rollout(op, machine, rollout,
				actions[sim_random(op->fleet->sim, ARRAY_COUNT(actions))]);
			return;
		}
	}
}

/* The operator sees the newest rollout through before another one starts. */
void fleet_rollout_tend(struct fleet_operator *op, unsigned machine)
{
	struct rollout *newest = &op->rollouts[op->rollout_count > 0 ? op->rollout_count - 1 : 0];
	const Pxe__Rollout *shown = model_rollout(leader_model(op), newest->number);

	if (shown == NULL || !rollout_may_continue(shown))
		fleet_rollout_start(op, machine);
	else if (shown->state != ROLLOUT_STATE(RUNNING) || shown->retryable > 0)
		change_rollout(op, machine, newest, ROLLOUT_ACTION(RESUME));
}

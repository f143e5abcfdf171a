/* sim_fleet_operator.c: the operator of the machines, who tells the ledger what was
 * sent and answered.
 *
 * There is one command at a time, and it is repeated with its request id until a node answers. The
 * operator reads only what `boot once`, `boot cancel` and the `show` commands publish.
 */
#include "tests/sim/cluster/fleet/sim_fleet_operator.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/manage/admin/server/admin_once.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_status.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"

#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 1500

static uint64_t applied_index(const struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	return view.applied;
}

/* ---- answers */

/* No resume or retry of a rollout may undo this. */
static void stop_host(struct fleet_operator *op, unsigned machine, enum sim_rule rule)
{
	ledger_stop_host(
		op->ledger, op->site->hosts[machine].id, (struct ledger_end){now_us(op), rule});
	for (unsigned i = 0; i < op->rollout_count; i++)
		op->rollouts[i].taken_out |= UINT32_C(1) << machine;
}

/* `boot show` lists both disks of an installer that got its second permit before this command. */
static void check_mirror(struct fleet_operator *op, const struct model *model, unsigned machine)
{
	const struct ledger_start *start = op->fleet->machines[machine].start;
	char name[FLEET_TEXT_BYTES];
	const Pxe__Once *shown =
		model_once(model, fleet_host_name(&op->site->hosts[machine], name));
	unsigned listed = 0;

	if (start == NULL || shown == NULL || op->ledger->disaster_us != 0 ||
		start->second_permit.until_us == 0 ||
		start->second_permit.until_us >= op->order.next->time.from_us)
		return;
	for (size_t i = 0; i < shown->n_erasures; i++)
		listed +=
			strtol(shown->erasures[i]->boot_id, NULL, 10) == start - op->ledger->starts;
	if (listed == 1)
		sim_rule_violate(op->fleet->sim, SIM_RULE_UNRECORDED_DISK, machine,
			"has erased two disks, but only one is shown");
}

static void on_site_changed(struct fleet_operator *op, const struct ledger_site *next)
{
	const struct ledger_site *was = op->site;

	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		if (was->hosts[i].id != 0 && was->hosts[i].id != next->hosts[i].id)
			ledger_stop_host(op->ledger, was->hosts[i].id,
				(struct ledger_end){now_us(op), SIM_RULE_AFTER_REMOVAL});
		else if (ledger_site_is_locked(next, i) && !ledger_site_is_locked(was, i))
			stop_host(op, i, SIM_RULE_AFTER_LOCK);
}

static void on_cancelled(struct fleet_operator *op, const struct model *model, bool is_ok)
{
	const struct order *order = &op->order;
	const char *name = order->command->boot_cancel->host;
	unsigned host = op->site->hosts[order->machine].id;
	char text[ADMIN_ONCE_TEXT_BYTES];

	stop_host(op, order->machine, is_ok ? SIM_RULE_AFTER_CANCEL : SIM_RULE_AFTER_NOT_ARMED);
	if (!is_ok)
		return;
	Pxe__Cancelled verdict = admin_once_cancelled(model, name, text);
	sim_trace(op->fleet->sim, SIM_TRACE_OUTCOME, -1, (int)order->machine, 0, verdict, text);
	if (verdict == PXE__CANCELLED__CANCELLED_NOT_LOADED ||
		verdict == PXE__CANCELLED__CANCELLED_NO_PERMIT ||
		verdict == PXE__CANCELLED__CANCELLED_HARMLESS)
		ledger_told_in_time(
			op->ledger, host, verdict == PXE__CANCELLED__CANCELLED_HARMLESS);
	const Pxe__Once *shown = model_once(model, name);
	if (verdict == PXE__CANCELLED__CANCELLED_NO_PERMIT && shown != NULL &&
		shown->state == PXE__ONCE_STATE__ONCE_DONE)
		sim_rule_violate(op->fleet->sim, SIM_RULE_CANCELLED_IS_DONE, order->machine,
			"has the state ONCE_DONE after its installation was cancelled");
}

static void forget_order(struct fleet_operator *op)
{
	pxe__command__free_unpacked(op->order.command, NULL);
	op->order.command = NULL;
}

static void on_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct fleet_operator *op = ctx;
	struct order *order = &op->order;
	const struct sim_node *node = order->asked;

	order->asked = NULL;
	if (outcome != REPLICA_APPLIED || order->command == NULL || !node->up)
		return;
	const struct model *model = replica_model(node->replica);
	bool is_ok = result->verdict == PXE__VERDICT__VERDICT_OK;
	sim_trace(op->fleet->sim, SIM_TRACE_OUTCOME, (int)node->at, -1, 0, result->verdict,
		is_ok ? order->text : result->detail);
	op->answered_index = applied_index(node);
	if (op->repair > REPAIR_APPLY && !is_ok)
		sim_fail(op->fleet->sim, SIM_CONTRACT, "the site file is refused: %s",
			result->detail);
	if (op->repair == REPAIR_RELEASE || (op->repair == REPAIR_APPLY && !is_ok)) {
		op->repair++;
		forget_order(op);
		return;
	}
	op->repair = REPAIR_DONE;
	ledger_on_answer(op->ledger, is_ok, now_us(op));
	if (is_ok) {
		on_site_changed(op, order->next);
		op->site = order->next;
	}
	ledger_site_settle(op->ledger, op->site, now_us(op));
	if (order->command->op_case == PXE__COMMAND__OP_BOOT_CANCEL &&
		(is_ok || result->verdict == PXE__VERDICT__VERDICT_NOT_FOUND))
		on_cancelled(op, model, is_ok);
	if (order->on_success != NULL && is_ok)
		order->on_success(op, order->machine);
	if (order->rollout != NULL && is_ok)
		fleet_rollout_on_answer(op, model);
	if (order->command->op_case == PXE__COMMAND__OP_BOOT_ONCE && is_ok)
		fleet_rollout_on_arming(op, model);
	for (unsigned i = 0; i < op->ledger->machine_count; i++)
		check_mirror(op, model, i);
	forget_order(op);
}

static void propose(struct fleet_operator *op)
{
	struct order *order = &op->order;
	struct sim_node *node = sim_operator_pick(op->fleet->sim);

	if (node == NULL || order->asked != NULL)
		return;
	order->asked = node;
	if (replica_propose(node->replica, order->command, TIMEOUT_MS, on_done, op) !=
		REPLICA_APPLIED)
		order->asked = NULL;
	sim_node_turn(node);
}

/* ---- commands */

struct ledger_site *fleet_order_begin(struct fleet_operator *op, unsigned machine, const char *text)
{
	struct order *order = &op->order;

	order->machine = machine;
	order->rollout = NULL;
	order->on_success = NULL;
	order->next = ledger_site_send(op->ledger, op->site, now_us(op));
	snprintf(order->text, sizeof order->text, "machine %u (host%u): %s", machine,
		op->site->hosts[machine].name, text);
	return order->next;
}

void fleet_order_send(struct fleet_operator *op, Pxe__Command *command)
{
	struct sim *sim = op->fleet->sim;
	uint64_t id[2];

	id[0] = sim_random64(sim);
	id[1] = sim_random64(sim);
	command->request_id = (ProtobufCBinaryData){sizeof id, mem_dup(id, sizeof id)};
	op->order.command = command;
	sim_trace(sim, SIM_TRACE_OPERATION, -1, -1, 0, ++sim->counts.operations, op->order.text);
	propose(op);
}

/* What the cluster has seen of a machine need not outlive the declaration of its host. */
void fleet_order_change(struct fleet_operator *op, Pxe__BootOnce *once)
{
	const struct ledger_site *next = op->order.next;

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		if (next->hosts[i].id != 0 && next->hosts[i].declared_us != LEDGER_NEVER)
			continue;
		op->ledger->machines[i].seen_host = 0;
		ledger_forget_plans(op->ledger, i);
	}
	fleet_order_send(op, fleet_site_change(op->fleet, op->site, next, once));
}

static void send_once(struct fleet_operator *op, const struct ledger_arming *request,
	uint32_t serial, bool is_new)
{
	struct ledger_host *host = &op->order.next->hosts[request->machine];
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Disk disk = PXE__DISK__INIT;
	char name[FLEET_TEXT_BYTES], disk_name[] = "sda", disk_serial[FLEET_TEXT_BYTES];

	snprintf(disk_serial, sizeof disk_serial, "%u", request->planned_disk);
	disk.name = disk_name;
	disk.serial = disk_serial;
	once.planned_disk = request->planned_disk != 0 ? &disk : NULL;
	once.host = fleet_host_name(host, name);
	once.profile = (char *)(uintptr_t)ledger_profile_name(request->profile);
	once.tries = request->tries;
	once.serial = serial;
	once.within_s = request->within_s;
	once.serial_is_new =
		is_new && serial != 0 && (op->ledger->disaster_us != 0 || !host->is_serial_known);
	if (serial != 0 && op->fleet->sim->options.has_days) {
		host->serial = serial;
		host->once_profile = request->profile;
		host->once_within_s = request->within_s;
		host->is_serial_known = true;
		once.file = fleet_is_old(op->fleet) ? NULL : fleet_file_name;
	}
	fleet_order_change(op, &once);
}

const struct ledger_arming *fleet_order_arm(
	struct fleet_operator *op, const struct ledger_arming *request, uint32_t serial)
{
	char text[70];

	snprintf(text, sizeof text, "arm %s, %u tries, serial %u, disk %u, %u days",
		ledger_profile_name(request->profile), request->tries, serial,
		request->planned_disk, request->within_s / LEDGER_DAY_S);
	const struct ledger_arming *arming = ledger_arm(
		op->ledger, fleet_order_begin(op, request->machine, text), request, now_us(op));
	op->newest_request[request->machine] = *request;
	send_once(op, request, serial, true);
	return arming;
}

/* ---- one-time boots */

/* `boot once` names the first disk of the inventory, and warns of a shared UUID. */
static void read_plan(struct fleet_operator *op, struct ledger_arming *request)
{
	const struct model *model = replica_model(sim_node_leader(op->fleet->sim)->replica);
	const struct ledger_machine *machine = &op->ledger->machines[request->machine];
	char name[FLEET_TEXT_BYTES];
	const Pxe__Host *host =
		model_host(model, fleet_host_name(&op->site->hosts[request->machine], name));
	const Pxe__Hardware *shown = host != NULL ? model_host_inventory(model, host) : NULL;

	if (host != NULL && model_arming_lifts_bar(model, host))
		ledger_site_told_shared_uuid(op->ledger, op->site, request->machine);
	/* Where variables choose the disk, only rollouts bring a plan. */
	if (shown == NULL || op->fleet->sim->options.has_plans || op->ledger->has_targets)
		return;
	request->planned_disk = (unsigned)strtoul(shown->disks[0]->serial, NULL, 10);
	if (shown->n_disks == 2 && !machine->has_exchanged_part)
		request->spared_disk = (unsigned)strtoul(shown->disks[1]->serial, NULL, 10);
}

static void arm(struct fleet_operator *op, unsigned machine)
{
	static const enum ledger_profile profiles[] = {LEDGER_PERMIT, LEDGER_PERMIT, LEDGER_REPORT,
		LEDGER_PLAIN, LEDGER_KICKSTART, LEDGER_RESCUE, LEDGER_INSPECT, LEDGER_MENU};
	static const enum ledger_profile installers[] = {LEDGER_PERMIT, LEDGER_PERMIT,
		LEDGER_PERMIT, LEDGER_REPORT, LEDGER_PLAIN, LEDGER_EDITED};
	struct sim *sim = op->fleet->sim;
	struct ledger_arming request = {.machine = machine};

	request.profile = sim_chance(sim, 600) ? op->habit->profile
			  : sim->options.has_targets
				  ? installers[sim_random(sim, ARRAY_COUNT(installers))]
				  : profiles[sim_random(sim, ARRAY_COUNT(profiles))];
	request.tries = sim_between(sim, 1, 3);
	read_plan(op, &request);
	request.has_serial = sim_chance(sim, 400);
	fleet_order_arm(op, &request, request.has_serial ? ++op->newest_serial : 0);
	op->fleet->machines[machine].has_medium = op->fleet->troubles.has_media;
	op->fleet->machines[machine].medium = request.profile;
	if (sim_chance(sim, 400))
		fleet_boot_restart(op->fleet, &op->fleet->machines[machine]);
}

static void arm_again(struct fleet_operator *op, unsigned machine)
{
	struct ledger_arming request = {.machine = machine,
		.profile = op->newest_request[machine].profile,
		.tries = op->newest_request[machine].tries};

	if (request.tries == 0)
		return;
	read_plan(op, &request);
	fleet_order_arm(op, &request, 0);
}

const struct ledger_arming *fleet_operator_install(struct fleet_operator *op, unsigned machine)
{
	return fleet_order_arm(op,
		&(struct ledger_arming){.machine = machine, .profile = LEDGER_PERMIT, .tries = 3},
		0);
}

void fleet_operator_inspect(struct fleet_operator *op, unsigned machine)
{
	fleet_order_arm(op,
		&(struct ledger_arming){.machine = machine, .profile = LEDGER_INSPECT, .tries = 2},
		0);
}

/* The serial has been applied, so this arms nothing. */
static void apply_serial(struct fleet_operator *op, unsigned machine)
{
	const Pxe__Once *shown = NULL;
	const struct sim_node *leader = sim_node_leader(op->fleet->sim);
	char name[FLEET_TEXT_BYTES];

	if (leader != NULL)
		shown = model_once(replica_model(leader->replica),
			fleet_host_name(&op->site->hosts[machine], name));
	if (shown == NULL || shown->serial == 0)
		return;
	fleet_order_begin(op, machine, "apply its serial again");
	send_once(op,
		&(struct ledger_arming){.machine = machine, .profile = LEDGER_REPORT, .tries = 1},
		shown->serial, false);
}

static void cancel(struct fleet_operator *op, unsigned machine)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;
	char name[FLEET_TEXT_BYTES];

	message.host =
		fleet_host_name(&fleet_order_begin(op, machine, "cancel")->hosts[machine], name);
	command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
	command.boot_cancel = &message;
	fleet_order_send(op, msg_copy(&command.base));
}

/* ---- hosts and profiles */

static void declare(struct fleet_operator *op, unsigned machine)
{
	struct ledger_host *host = &op->order.next->hosts[machine];
	char *text = op->order.text;
	size_t bytes = strlen(text);

	host->identity = fleet_draw_identity(op->fleet, machine);
	host->declared_us = LEDGER_NEVER;
	snprintf(text + bytes, sizeof op->order.text - bytes,
		" host%u: cards %#x, UUID %u, id %u, circuit %u/%u%s%s, %s", host->name,
		host->identity.cards, host->identity.uuid, host->identity.client_id,
		host->identity.relay, host->identity.circuit,
		host->identity.has_reservation ? ", ip" : "", host->is_locked ? ", locked" : "",
		ledger_profile_name(host->usual));
	fleet_order_change(op, NULL);
}

static enum ledger_profile draw_usual(struct fleet *fleet)
{
	if (!sim_chance(fleet->sim, fleet->variety_permille / 3))
		return LEDGER_LOCAL;
	return sim_chance(fleet->sim, 600) ? LEDGER_USUAL : LEDGER_MENU;
}

/* A machine that was declared before usually gets its name back. */
void fleet_operator_add(struct fleet_operator *op, unsigned machine)
{
	struct fleet *fleet = op->fleet;
	struct ledger_host *host = &fleet_order_begin(op, machine, "add")->hosts[machine];

	host->id = ++op->ids;
	host->is_serial_known = false;
	if (host->name == 0 || sim_chance(fleet->sim, 300))
		host->name = ++op->names;
	host->is_locked = sim_chance(
		fleet->sim, fleet->sim->options.has_plans &&
					    op->ledger->machines[machine].uuid == LEDGER_PLACEHOLDER
				    ? 600
				    : fleet->variety_permille * 2 / 5);
	host->usual = draw_usual(fleet);
	host->disk = fleet->sim->options.has_plans || op->ledger->has_targets
			     ? sim_random(fleet->sim, 3)
			     : 0;
	host->overrides_answers = fleet->troubles.has_overrides && sim_chance(fleet->sim, 500);
	declare(op, machine);
}

static void redeclare(struct fleet_operator *op, unsigned machine)
{
	fleet_order_begin(op, machine, "set");
	declare(op, machine);
}

static void remove_host(struct fleet_operator *op, unsigned machine)
{
	fleet_order_begin(op, machine, "remove")->hosts[machine].id = 0;
	fleet_order_change(op, NULL);
}

static void rename_host(struct fleet_operator *op, unsigned machine)
{
	struct ledger_host *host = &fleet_order_begin(op, machine, "rename")->hosts[machine];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__HostRename message = PXE__HOST_RENAME__INIT;
	char old_name[FLEET_TEXT_BYTES], name[FLEET_TEXT_BYTES];

	message.host = fleet_host_name(host, old_name);
	host->name = ++op->names;
	message.name = fleet_host_name(host, name);
	command.op_case = PXE__COMMAND__OP_HOST_RENAME;
	command.host_rename = &message;
	fleet_order_send(op, msg_copy(&command.base));
}

static void rename_in_file(struct fleet_operator *op, unsigned machine)
{
	struct ledger_host *host =
		&fleet_order_begin(op, machine, "rename in the file")->hosts[machine];

	host->name = ++op->names;
	host->declared_us = LEDGER_NEVER;
	fleet_order_change(op, NULL);
}

/* Each of the two names then means another machine, so the ledger has two new hosts. */
static void swap_names(struct fleet_operator *op, unsigned machine)
{
	const unsigned pair[2] = {machine, (machine + 1) % (op->ledger->machine_count - 1)};
	const struct ledger_site *was = op->site;

	if (was->hosts[pair[1]].id == 0)
		return;
	struct ledger_site *next =
		fleet_order_begin(op, machine, "swap names with the next machine");
	for (unsigned i = 0; i < 2; i++) {
		next->hosts[pair[i]].id = ++op->ids;
		next->hosts[pair[i]].name = was->hosts[pair[1 - i]].name;
		next->hosts[pair[i]].declared_us = LEDGER_NEVER;
	}
	fleet_order_change(op, NULL);
}

static void toggle_lock(struct fleet_operator *op, unsigned machine)
{
	bool was_locked = ledger_site_is_locked(op->site, machine);
	struct ledger_site *next = fleet_order_begin(op, machine, was_locked ? "unlock" : "lock");

	if (was_locked)
		next->hosts[machine].is_locked = next->is_group_locked = false;
	else if (machine % 2 == 1 && sim_chance(op->fleet->sim, 300))
		next->is_group_locked = true;
	else
		next->hosts[machine].is_locked = true;
	fleet_order_change(op, NULL);
}

static void set_usual(struct fleet_operator *op, unsigned machine)
{
	enum ledger_profile usual = draw_usual(op->fleet);
	char text[40];

	snprintf(text, sizeof text, "boot %s usually", ledger_profile_name(usual));
	fleet_order_begin(op, machine, text)->hosts[machine].usual = usual;
	fleet_order_change(op, NULL);
}

static void set_disk(struct fleet_operator *op, unsigned machine)
{
	struct ledger_site *next = fleet_order_begin(op, machine, "choose the other disk");
	unsigned *disk = machine == LEDGER_WIRED && !op->ledger->has_targets &&
					 next->hosts[machine].disk == 0
				 ? &next->wired_disk
				 : &next->hosts[machine].disk;

	*disk = *disk == 2 ? 1 : 2;
	fleet_order_change(op, NULL);
}

/* A pipeline applies the file again after a change by hand, or a commit is reverted. Locks stay. */
static void apply_earlier_file(struct fleet_operator *op, unsigned machine)
{
	const struct ledger_site *file =
		&op->ledger->sites[sim_random(op->fleet->sim, op->ledger->site_count)];
	struct ledger_site *next = fleet_order_begin(op, machine, "apply an earlier site file");

	next->wired_disk = file->wired_disk;
	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		next->hosts[i].disk = file->hosts[i].disk;
		if (file->hosts[i].id != 0)
			next->hosts[i].usual = file->hosts[i].usual;
	}
	fleet_order_change(op, NULL);
}

static void edit_profile(struct fleet_operator *op, unsigned machine)
{
	if (op->newest_request[machine].profile == LEDGER_RESCUE)
		fleet_order_begin(op, machine, "edit profile rescue")->is_rescue_erasing ^= true;
	else
		fleet_order_begin(op, machine, "edit profile report")->is_report_renewed ^= true;
	fleet_order_change(op, NULL);
}

/* Two hosts may then have one circuit on one link. */
static void toggle_shared_link(struct fleet_operator *op, unsigned machine)
{
	if (!op->ledger->may_share_link)
		return;
	fleet_order_begin(op, machine,
		op->site->is_link_shared ? "separate the subnets" : "put the subnets on one link")
		->is_link_shared ^= true;
	fleet_order_change(op, NULL);
}

void fleet_operator_apply(struct fleet_operator *op, const struct ledger_site *next)
{
	struct ledger_site *site = fleet_order_begin(op, 0, "apply the site file");

	memcpy(site->hosts, next->hosts, sizeof site->hosts);
	site->is_group_locked = next->is_group_locked;
	site->kept_locks = next->kept_locks;
	fleet_order_change(op, NULL);
}

/* An upgraded site may have usual installers without `every-boot`, which no other cluster would accept. */
static void send_repair(struct fleet_operator *op, const struct model *model)
{
	if (op->repair == REPAIR_RELEASE) {
		fleet_order_begin(op, 0, "end all locks");
		fleet_order_send(op, fleet_site_release(op->fleet, model));
		return;
	}
	struct ledger_site *next = fleet_order_begin(op, 0, "apply the whole site file");

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		next->hosts[i].declared_us = LEDGER_NEVER;
		if (next->lacks_every_boot && next->hosts[i].usual == LEDGER_USUAL)
			next->hosts[i].usual = LEDGER_LOCAL;
	}
	if (next->lacks_every_boot && next->of_unknown == LEDGER_UNKNOWN)
		next->of_unknown = LEDGER_LOCAL;
	next->is_link_shared = false; /* two hosts with one circuit could not be added otherwise */
	fleet_order_send(op, fleet_site_apply(op->fleet, model, next));
}

/* ---- choosing a command */

/* Arms the host, or changes the profile that it is armed with. */
static void arm_or_edit(struct fleet_operator *op, unsigned machine)
{
	if (op->newest_request[machine].tries != 0 && sim_chance(op->fleet->sim, 400))
		edit_profile(op, machine);
	else
		arm(op, machine);
}

static const struct habit habits[] = {
	{arm, LEDGER_PERMIT, {cancel, toggle_lock}},
	{arm, LEDGER_PERMIT, {arm_again, apply_serial}},
	{arm, LEDGER_PERMIT, {rename_in_file, remove_host}},
	{arm, LEDGER_REPORT, {edit_profile, cancel}},
	{arm, LEDGER_REPORT, {arm_again, rename_host}},
	{arm, LEDGER_PLAIN, {cancel, arm_again}},
	{arm, LEDGER_PLAIN, {toggle_lock, toggle_lock}},
	{arm, LEDGER_KICKSTART, {cancel, toggle_lock}},
	{arm_or_edit, LEDGER_RESCUE, {edit_profile, cancel}},
	{arm, LEDGER_PERMIT, {toggle_shared_link, redeclare}},
	{fleet_rollout_start, LEDGER_PERMIT, {fleet_rollout_steer, fleet_rollout_steer}},
	{fleet_rollout_start, LEDGER_REPORT, {fleet_rollout_steer, cancel}},
};

/* A failed host is locked while the operator looks at it, and unlocked before the retry. */
static void lock_failed_or_tend(struct fleet_operator *op, unsigned machine)
{
	const struct rollout *newest =
		&op->rollouts[op->rollout_count > 0 ? op->rollout_count - 1 : 0];

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		if (fleet_rollout_has_failed(op, newest, i) &&
			(ledger_site_is_locked(op->site, i) || (newest->taken_out >> i & 1) == 0)) {
			toggle_lock(op, i);
			return;
		}
	}
	fleet_rollout_tend(op, machine);
}

static const struct habit plan_habits[] = {
	{fleet_rollout_tend, LEDGER_PERMIT, {fleet_rollout_steer, set_disk}},
	{lock_failed_or_tend, LEDGER_PERMIT, {set_disk, fleet_operator_inspect}},
	{lock_failed_or_tend, LEDGER_REPORT, {set_disk, toggle_lock}},
	{fleet_rollout_tend, LEDGER_REPORT, {set_disk, fleet_operator_inspect}},
	{arm, LEDGER_PERMIT, {set_disk, arm_again}},
	{arm, LEDGER_PERMIT, {apply_serial, apply_earlier_file}},
};

static const struct habit target_habits[] = {
	{arm, LEDGER_PERMIT, {NULL, NULL}},
	{arm, LEDGER_PERMIT, {set_disk, arm_again}},
	{arm, LEDGER_PERMIT, {cancel, arm}},
	{arm, LEDGER_REPORT, {cancel, arm_again}},
	{arm, LEDGER_EDITED, {cancel, arm}},
	{fleet_rollout_start, LEDGER_PERMIT, {set_disk, cancel}},
};

/* This operator is patient, so that an arming lasts for several tries. */
static action *draw_target_action(struct fleet_operator *op, unsigned machine)
{
	struct sim *sim = op->fleet->sim;

	if (op->site->hosts[machine].id == 0)
		return NULL;
	if (!ledger_is_armed(op->ledger, op->site->hosts[machine].id))
		return sim_chance(sim, op->busy_permille) ? op->habit->arm : NULL;
	return sim_chance(sim, op->busy_permille / 4) ? op->habit->meeting[sim_random(sim, 2)]
						      : NULL;
}

static const struct habit *draw_habit(struct sim *sim)
{
	if (sim->options.has_days)
		return fleet_permission_draw_habit(sim);
	if (sim->options.has_targets)
		return &target_habits[sim_random(sim, ARRAY_COUNT(target_habits))];
	return sim->options.has_plans ? &plan_habits[sim_random(sim, ARRAY_COUNT(plan_habits))]
				      : &habits[sim_random(sim, ARRAY_COUNT(habits))];
}

static action *draw_action(struct fleet_operator *op, unsigned machine)
{
	static action *const actions[] = {arm, arm_again, cancel, apply_serial, fleet_rollout_start,
		fleet_rollout_steer, redeclare, remove_host, rename_host, rename_in_file,
		swap_names, toggle_lock, toggle_lock, set_usual, edit_profile, toggle_shared_link};
	static action *const plan_actions[] = {set_disk, set_disk, apply_earlier_file,
		fleet_operator_inspect, cancel, toggle_lock, set_usual};
	struct sim *sim = op->fleet->sim;
	const struct ledger_start *start = op->fleet->machines[machine].start;
	bool is_meeting = start != NULL && start->profile < LEDGER_USUAL;

	if (!sim_chance(sim, op->busy_permille))
		return NULL;
	if (op->site->hosts[machine].id == 0)
		return sim_chance(sim, 400) ? fleet_operator_add : NULL;
	if (sim->options.has_plans && !is_meeting && sim_chance(sim, 400))
		return plan_actions[sim_random(sim, ARRAY_COUNT(plan_actions))];
	if (sim_chance(sim, is_meeting || sim->options.has_plans ? 150 : 500))
		return actions[sim_random(sim, ARRAY_COUNT(actions))];
	return is_meeting ? op->habit->meeting[sim_random(sim, 2)] : op->habit->arm;
}

/* A machine whose armed installer is about to write, or is writing, gets more attention. The last
 * machine is a spare. */
static unsigned draw_machine(struct fleet_operator *op)
{
	unsigned count = op->ledger->machine_count - 1, first = sim_random(op->fleet->sim, count);

	for (unsigned i = 0; i < count; i++) {
		const struct fleet_machine *machine = &op->fleet->machines[(first + i) % count];

		if ((machine->stage == FLEET_PERMIT || machine->stage == FLEET_WRITING) &&
			machine->start->profile < LEDGER_USUAL && sim_chance(op->fleet->sim, 300))
			return machine->at;
	}
	return first;
}

void fleet_operator_draw(struct fleet_operator *op)
{
	unsigned machine = draw_machine(op);
	action *act = op->fleet->sim->options.has_days ? fleet_permission_draw_action(op, machine)
		      : op->ledger->has_targets        ? draw_target_action(op, machine)
						       : draw_action(op, machine);

	if (act != NULL)
		act(op, machine);
}

/* ---- reading */

/* The ledger's number of the rollout. One that a disaster has taken from the operator has none. */
static unsigned rollout_of(const struct fleet_operator *op, uint64_t number)
{
	for (unsigned i = 0; number != 0 && i < op->rollout_count; i++)
		if (op->rollouts[i].number == number)
			return i + 1;
	return number == 0 ? 0 : ROLLOUTS_MAX + 1;
}

/* A rollout that takes the system for booted claims as much as a successful report does. */
static enum ledger_first_boot first_boot_of(const struct fleet_operator *op, const Pxe__Once *shown)
{
	if (op->fleet->sim->options.has_first_boot && shown->system_ms != 0)
		return LEDGER_FIRST_BOOT_OK;
	if (shown->first_boot == NULL)
		return LEDGER_FIRST_BOOT_NONE;
	return shown->first_boot->state == PXE__FIRST_BOOT_STATE__FIRST_BOOT_FAILED
		       ? LEDGER_FIRST_BOOT_FAILED
		       : LEDGER_FIRST_BOOT_OK;
}

static void show_boot(struct fleet_operator *op, const struct model *model, unsigned machine)
{
	const struct ledger_host *host = &op->site->hosts[machine];
	char name[FLEET_TEXT_BYTES];
	const Pxe__Once *shown = model_once(model, fleet_host_name(host, name));

	if (host->id == 0 || shown == NULL)
		return;
	bool is_done = shown->state == PXE__ONCE_STATE__ONCE_DONE;
	if (shown->rollout == 0 && (is_done || shown->state == PXE__ONCE_STATE__ONCE_FAILED))
		ledger_told_ended(op->ledger, host->id, !is_done, now_us(op));
	if (shown->stop == PXE__ONCE_STOP__ONCE_STOP_TIME_LIMIT && shown->tries == 0)
		ledger_told_lapsed(
			op->ledger, host->id, rollout_of(op, shown->rollout), now_us(op));
	if (once_status(shown) == ONCE_STATUS(SUCCEEDED))
		ledger_told_succeeded(op->ledger, host->id, rollout_of(op, shown->rollout));
	if (is_done && shown->installation)
		ledger_told_installed(op->ledger, machine, host->id, rollout_of(op, shown->rollout),
			first_boot_of(op, shown));
}

bool fleet_operator_poll(struct fleet_operator *op)
{
	const struct sim_node *leader = sim_node_leader(op->fleet->sim);

	if (op->order.command != NULL) {
		propose(op);
		return false;
	}
	if (leader == NULL || applied_index(leader) < op->answered_index)
		return false;
	const struct model *model = replica_model(leader->replica);
	if (op->repair != REPAIR_DONE) {
		send_repair(op, model);
		return false;
	}
	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		show_boot(op, model, i);
	for (unsigned i = 0; i < op->rollout_count; i++)
		fleet_rollout_show(op, model, &op->rollouts[i]);
	return true;
}

const struct ledger_site *fleet_operator_site(const struct fleet_operator *op)
{
	return op->site;
}

/* ---- life cycle */

void fleet_operator_on_disaster(struct fleet_operator *op)
{
	ledger_on_disaster(op->ledger, now_us(op));
	forget_order(op);
	for (unsigned i = 0; i < op->rollout_count; i++)
		op->rollouts[i].number = 0;
	op->answered_index = 0;
	op->repair = REPAIR_APPLY;
}

struct fleet_operator *fleet_operator_new(struct fleet *fleet, unsigned busy_permille)
{
	struct fleet_operator *op = mem_calloc(1, sizeof *op);

	op->fleet = fleet;
	op->ledger = &fleet->ledger;
	op->busy_permille = busy_permille;
	op->habit = draw_habit(fleet->sim);
	op->site = ledger_site_send(op->ledger,
		&(struct ledger_site){.lacks_every_boot = fleet_lacks_every_boot(fleet),
			.of_unknown = LEDGER_LOCAL},
		now_us(op));
	return op;
}

void fleet_operator_free(struct fleet_operator *op)
{
	if (op != NULL)
		forget_order(op);
	free(op);
}

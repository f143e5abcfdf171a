/* sim_fleet_permission.c: the operator of the mode `permissions`, who is careless and often away.
 *
 * This operator leaves armings unused for days, applies old serials to new hosts and clusters, and sends
 * commands that would erase a disk or end a lock as a side effect. The cluster may refuse those or make
 * them harmless: the ledger judges only what the machines then do to their disks.
 */
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/fleet/sim_fleet_operator.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"

#define SERIAL_STEP 100 /* leaves room to revert a serial */

#define PICK(sim, array) ((array)[sim_random(sim, ARRAY_COUNT(array))])

/* Most of these faults need no second node, and a run with one node costs a third. */
void sim_fleet_permission_options(struct sim *sim, struct sim_options *options)
{
	sim_fleet_options(sim, options);
	options->has_days = true;
	if (sim_chance(sim, 500))
		options->nodes = 1;
	if (sim_chance(sim, 250))
		options->level = STATE_LEVEL_MIN;
}

/* ---- time */

/* A report that a node holds in its journal is not committed meanwhile. */
static void let_time_pass(struct fleet_operator *op, unsigned machine)
{
	static const unsigned hours[][2] = {{1, 23}, {12, 23}, {25, 48}, {48, 200}, {200, 1700}};
	struct sim *sim = op->fleet->sim;
	const unsigned *range = PICK(sim, hours);
	const uint64_t for_us =
		sim_between(sim, range[0], range[1]) * (uint64_t)LEDGER_HOUR_S * SIM_S;

	(void)machine;
	for (unsigned i = 0; i < op->ledger->start_count; i++)
		if (op->ledger->starts[i].recorded_us > sim->now_us)
			op->ledger->starts[i].recorded_us += for_us;
	sim_time_skip(sim, for_us);
}

/* The nodes can then tell the time only by their wall clocks, which prove nothing without a time server.
 * The cluster would let a running installer finish after such an outage, but the machines lose power too. */
static void switch_cluster_off(struct fleet_operator *op, unsigned machine)
{
	struct sim *sim = op->fleet->sim;
	const bool has_time_server = sim_chance(sim, 500);

	for (unsigned i = 0; i < sim->node_count; i++) {
		sim_node_crash(&sim->node[i], true, SIM_S, "power of all, for hours");
		sim_node_set_wall(&sim->node[i], sim->node[i].wall_offset_ms, has_time_server);
	}
	for (unsigned i = 0; i + 1 < op->ledger->machine_count; i++)
		fleet_boot_restart(op->fleet, &op->fleet->machines[i]);
	let_time_pass(op, machine);
}

static void set_arming_limit(struct fleet_operator *op, unsigned machine)
{
	const bool is_default = op->site->arming_limit_s == 0;

	if (fleet_is_old(op->fleet))
		return;
	fleet_order_begin(op, machine, is_default ? "arming-limit=7d" : "reset arming-limit")
		->arming_limit_s = is_default ? 7 * LEDGER_DAY_S : 0;
	fleet_order_change(op, NULL);
}

uint32_t fleet_permission_draw_within(struct fleet *fleet)
{
	static const uint32_t within_s[] = {0, 0, 0, 0, 3 * LEDGER_DAY_S, 60 * LEDGER_DAY_S};

	return fleet->sim->options.has_days && !fleet_is_old(fleet) ? PICK(fleet->sim, within_s)
								    : 0;
}

/* ---- one-time boots */

static struct ledger_arming draw_request(struct fleet_operator *op, unsigned machine)
{
	static const enum ledger_profile profiles[] = {LEDGER_PERMIT, LEDGER_REPORT, LEDGER_PLAIN,
		LEDGER_KICKSTART, LEDGER_OPAQUE, LEDGER_MENU};
	struct sim *sim = op->fleet->sim;
	struct ledger_arming request = {.machine = machine};

	request.profile = sim_chance(sim, 600) ? op->habit->profile : PICK(sim, profiles);
	request.tries = sim_between(sim, 1, 3);
	request.within_s = fleet_permission_draw_within(op->fleet);
	return request;
}

static void arm(struct fleet_operator *op, unsigned machine)
{
	const struct ledger_arming request = draw_request(op, machine);

	fleet_order_arm(op, &request, 0);
}

/* ---- the site file */

static void raise_serial(struct fleet_operator *op, unsigned machine)
{
	struct ledger_arming request = draw_request(op, machine);

	request.has_serial = true;
	fleet_order_arm(op, &request, op->newest_serial += SERIAL_STEP);
}

/* The file is unchanged, or gets the serial that the host had on another cluster. Neither arms it. */
static void state_serial(struct fleet_operator *op, unsigned machine)
{
	if (fleet_is_old(op->fleet))
		return;
	struct ledger_host *host =
		&fleet_order_begin(op, machine, "apply its serial")->hosts[machine];

	if (host->serial == 0) {
		host->serial = op->newest_serial += SERIAL_STEP;
		host->once_profile = LEDGER_PERMIT;
		host->is_serial_known = true;
	}
	fleet_order_change(op, NULL);
}

static void on_reverted(struct fleet_operator *op, unsigned machine)
{
	ledger_stop_serial(op->ledger, op->site->hosts[machine].id, now_us(op));
}

/* The commit that has raised the serial is reverted, or `once` is deleted from the file. */
static void revert_serial(struct fleet_operator *op, unsigned machine)
{
	Pxe__ChangeSet__Part part = PXE__CHANGE_SET__PART__INIT, *parts[] = {&part};
	Pxe__BootCancel cancel = PXE__BOOT_CANCEL__INIT;
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	char name[FLEET_TEXT_BYTES];

	if (fleet_is_old(op->fleet) || op->site->hosts[machine].serial == 0)
		return;
	struct ledger_host *host =
		&fleet_order_begin(op, machine, "revert its serial")->hosts[machine];

	cancel.host = fleet_host_name(host, name);
	cancel.serial = host->serial--;
	if (sim_chance(op->fleet->sim, 500))
		cancel.file = fleet_file_name;
	host->is_serial_known = false;
	part.change_case = PXE__CHANGE_SET__PART__CHANGE_BOOT_CANCEL;
	part.boot_cancel = &cancel;
	set.parts = parts;
	set.n_parts = 1;
	command.op_case = PXE__COMMAND__OP_CHANGE_SET;
	command.change_set = &set;
	op->order.on_success = on_reverted;
	fleet_order_send(op, msg_copy(&command.base));
}

/* A removed host returns with its entry of the site file, which has no lock. */
static void refill(struct fleet_operator *op, unsigned machine)
{
	if (op->site->hosts[machine].name == 0 || fleet_is_old(op->fleet)) {
		fleet_operator_add(op, machine);
		return;
	}
	struct ledger_host *host =
		&fleet_order_begin(op, machine, "add it from the file")->hosts[machine];

	host->id = ++op->ids;
	host->is_locked = host->is_serial_known = false;
	host->usual = LEDGER_LOCAL;
	host->declared_us = LEDGER_NEVER;
	fleet_order_change(op, NULL);
}

/* All nodes are installed anew, and the operator then applies the unchanged file. */
static void rebuild(struct fleet_operator *op, unsigned machine)
{
	struct sim *sim = op->fleet->sim;

	(void)machine;
	if (fleet_is_old(op->fleet) || op->ledger->disaster_us != 0 ||
		sim->chaos.recover + sim->chaos.restore > 0 || sim->node_count > SIM_NODES_MAX / 2)
		return;
	sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, 0, "the cluster is rebuilt");
	fleet_operator_on_disaster(op);
	sim->hushed_until_us = UINT64_MAX;
	sim_setup_again(sim);
	fleet_site_setup(op->fleet, LEDGER_LOCAL);
	sim->hushed_until_us = 0;
	sim->joins_due = sim->options.nodes - 1;
}

/* ---- installers that need no arming */

static void set_usual(struct fleet_operator *op, unsigned machine)
{
	static const enum ledger_profile profiles[] = {LEDGER_USUAL, LEDGER_MENU, LEDGER_LOCAL};
	const enum ledger_profile usual = PICK(op->fleet->sim, profiles);
	char text[40];

	snprintf(text, sizeof text, "boot %s usually", ledger_profile_name(usual));
	fleet_order_begin(op, machine, text)->hosts[machine].usual = usual;
	fleet_order_change(op, NULL);
}

static void set_profile_of_unknown(struct fleet_operator *op, unsigned machine)
{
	static const enum ledger_profile profiles[] = {LEDGER_UNKNOWN, LEDGER_MENU, LEDGER_LOCAL};
	const enum ledger_profile profile = PICK(op->fleet->sim, profiles);
	char text[40];

	snprintf(text, sizeof text, "unknown machines boot %s", ledger_profile_name(profile));
	fleet_order_begin(op, machine, text)->of_unknown = profile;
	fleet_order_change(op, NULL);
}

static void toggle_every_boot(struct fleet_operator *op, unsigned machine)
{
	if (fleet_is_old(op->fleet))
		return;
	fleet_order_begin(
		op, machine, op->site->lacks_every_boot ? "every-boot yes" : "every-boot no")
		->lacks_every_boot ^= true;
	fleet_order_change(op, NULL);
}

/* ---- locks */

static void lock(struct fleet_operator *op, unsigned machine)
{
	struct ledger_site *next = fleet_order_begin(op, machine, "lock");

	if (machine % 2 == 1 && sim_chance(op->fleet->sim, 600))
		next->is_group_locked = true;
	else
		next->hosts[machine].is_locked = true;
	fleet_order_change(op, NULL);
}

static void unlock(struct fleet_operator *op, unsigned machine)
{
	struct ledger_site *next = fleet_order_begin(op, machine, "unlock it and the group");

	next->hosts[machine].is_locked = next->is_group_locked = false;
	next->kept_locks = 0;
	fleet_order_change(op, NULL);
}

/* Sends a change of the host that is not meant to end its lock. */
static void send_keeping_lock(struct fleet_operator *op, unsigned machine)
{
	if (ledger_site_is_locked(op->site, machine) && !fleet_is_old(op->fleet))
		op->order.next->kept_locks |= UINT32_C(1) << machine;
	fleet_order_change(op, NULL);
}

static void remove_host(struct fleet_operator *op, unsigned machine)
{
	fleet_order_begin(op, machine, "remove")->hosts[machine].id = 0;
	send_keeping_lock(op, machine);
}

static void change_group(struct fleet_operator *op, unsigned machine)
{
	if (machine % 2 == 0 || op->site->hosts[machine].is_locked)
		return;
	fleet_order_begin(op, machine,
		op->site->hosts[machine].has_left_group ? "join the group" : "leave the group")
		->hosts[machine]
		.has_left_group ^= true;
	send_keeping_lock(op, machine);
}

/* ---- the upgrade */

static void on_upgraded(struct fleet_operator *op, unsigned machine)
{
	(void)machine;
	op->ledger->upgrade.until_us = now_us(op);
}

/* Installs the new program on one node, or raises the feature level once all of them have it. */
static void upgrade(struct fleet_operator *op, unsigned machine)
{
	struct sim *sim = op->fleet->sim;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct duty_level level;

	op->is_upgrading = true;
	for (unsigned i = 0; i < sim->node_count; i++) {
		if (sim->node[i].level_max == state_level_max())
			continue;
		sim->node[i].level_max = state_level_max();
		sim_node_crash(&sim->node[i], false, 100 * SIM_MS, "another version");
		return;
	}
	replica_get_level(sim_node_leader(sim)->replica, &level);
	if (level.next == 0 || level.held_count > 0)
		return;
	raise.level = level.next;
	command.op_case = PXE__COMMAND__OP_LEVEL_RAISE;
	command.level_raise = &raise;
	fleet_order_begin(op, machine, "finish the upgrade");
	op->ledger->upgrade.from_us = now_us(op);
	op->order.on_success = on_upgraded;
	sim->counts.raises++;
	fleet_order_send(op, msg_copy(&command.base));
}

/* ---- choosing a command */

/* Each seed's operator prefers one way to arm a host, and two other commands. */
static const struct habit habits[] = {
	{arm, LEDGER_PERMIT, {let_time_pass, set_arming_limit}},
	{arm, LEDGER_KICKSTART, {let_time_pass, let_time_pass}},
	{arm, LEDGER_PLAIN, {let_time_pass, switch_cluster_off}},
	{arm, LEDGER_MENU, {let_time_pass, set_profile_of_unknown}},
	{fleet_rollout_tend, LEDGER_PERMIT, {let_time_pass, let_time_pass}},
	{raise_serial, LEDGER_PERMIT, {revert_serial, state_serial}},
	{raise_serial, LEDGER_KICKSTART, {remove_host, rebuild}},
	{set_usual, LEDGER_PERMIT, {toggle_every_boot, set_profile_of_unknown}},
	{arm, LEDGER_PERMIT, {lock, remove_host}},
	{arm, LEDGER_PERMIT, {lock, change_group}},
	{arm, LEDGER_OPAQUE, {lock, let_time_pass}},
};

const struct habit *fleet_permission_draw_habit(struct sim *sim)
{
	return &PICK(sim, habits);
}

action *fleet_permission_draw_action(struct fleet_operator *op, unsigned machine)
{
	static action *const actions[] = {let_time_pass, let_time_pass, switch_cluster_off,
		set_arming_limit, arm, fleet_rollout_tend, fleet_rollout_steer, raise_serial,
		state_serial, revert_serial, set_usual, set_profile_of_unknown, toggle_every_boot,
		lock, unlock, unlock, remove_host, change_group};
	struct sim *sim = op->fleet->sim;

	/* After a day, the leader would finish the upgrade by itself. */
	if (fleet_is_old(op->fleet) && sim->options.level != 0 &&
		(op->is_upgrading || sim_chance(sim, 40)))
		return upgrade;
	if (!sim_chance(sim, op->busy_permille))
		return NULL;
	if (op->site->hosts[machine].id == 0)
		return sim_chance(sim, 500) ? refill : NULL;
	if (sim_chance(sim, 300))
		return PICK(sim, actions);
	return sim_chance(sim, 550) ? op->habit->arm : PICK(sim, op->habit->meeting);
}

/* sim_fleet_operator.c: the operator of the machines, who tells the ledger what was
 * sent and answered.
 *
 * There is one command at a time, and it is repeated with its request id until a node answers. The
 * operator reads only what `boot once`, `boot cancel` and the `show` commands publish.
 */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/boot/predict/boot_disk.h"
#include "node/manage/admin/server/admin_once.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/rollout_names.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_rollout.h"

#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS   1500
#define ROLLOUTS_MAX 32

struct rollout {
	uint64_t id[2], number;          /* number 0: it was refused, or lost in a disaster */
	struct ledger_arming request;    /* for each of its hosts */
	unsigned hosts[LEDGER_MACHINES]; /* ids; 0: the machine is not in it */
};

typedef void action(struct fleet_operator *op, unsigned machine);

/* A fault needs a sequence of commands that uniform draws would rarely produce. Each seed's operator
 * therefore prefers one way to arm, and two commands while an installer runs. */
struct habit {
	action *arm;
	enum ledger_profile profile;
	action *meeting[2];
};

/* The unanswered command. */
struct order {
	Pxe__Command *command; /* NULL: there is none */
	struct ledger_site *next;
	unsigned machine;
	struct rollout *rollout;
	char text[100];
	struct sim_node *asked; /* that owes an outcome; NULL: none */
};

struct fleet_operator {
	struct fleet *fleet;
	struct ledger *ledger;
	unsigned busy_permille;
	const struct habit *habit;
	struct ledger_site *site;
	struct order order;
	uint64_t answered_index; /* in the log; a node that has applied less shows an older state */
	bool must_apply;         /* the whole site file, after a disaster */
	unsigned ids, names;
	uint32_t newest_serial;
	struct ledger_arming newest_request[LEDGER_MACHINES]; /* `tries` 0: none */
	struct rollout rollouts[ROLLOUTS_MAX];
	unsigned rollout_count;
};

static uint64_t now_us(const struct fleet_operator *op)
{
	return op->fleet->sim->now_us;
}

static uint64_t applied_index(const struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	return view.applied;
}

/* ---- answers */

static void on_site_changed(struct fleet_operator *op, const struct ledger_site *next)
{
	const struct ledger_site *was = op->site;

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		if (was->hosts[i].id != 0 && was->hosts[i].id != next->hosts[i].id)
			ledger_stop_host(op->ledger, was->hosts[i].id,
				(struct ledger_end){now_us(op), SIM_RULE_AFTER_REMOVAL});
		else if (ledger_site_is_locked(next, i) && !ledger_site_is_locked(was, i))
			ledger_stop_host(op->ledger, next->hosts[i].id,
				(struct ledger_end){now_us(op), SIM_RULE_AFTER_LOCK});
	}
}

static void on_cancelled(struct fleet_operator *op, const struct model *model, bool is_ok)
{
	const struct order *order = &op->order;
	const char *name = order->command->boot_cancel->host;
	unsigned host = op->site->hosts[order->machine].id;
	char text[ADMIN_ONCE_TEXT_BYTES];

	ledger_stop_host(op->ledger, host,
		(struct ledger_end){
			now_us(op), is_ok ? SIM_RULE_AFTER_CANCEL : SIM_RULE_AFTER_NOT_ARMED});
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

/* The operator may reset the machine to stop its installer. */
static void on_rollout_cancelled(struct fleet_operator *op, const struct rollout *rollout)
{
	ledger_stop_rollout(op->ledger, rollout->request.rollout, now_us(op));
	if (!op->fleet->is_calm && sim_chance(op->fleet->sim, 500))
		fleet_boot_restart(op->fleet, &op->fleet->machines[op->order.machine]);
}

static void on_rollout_answer(struct fleet_operator *op, const struct model *model)
{
	const Pxe__Command *command = op->order.command;
	struct rollout *rollout = op->order.rollout;

	if (command->op_case == PXE__COMMAND__OP_ROLLOUT_ADD)
		rollout->number =
			model_rollout_of_request(model, command->rollout_add->request_id)->number;
	else if (command->rollout_change->action == ROLLOUT_ACTION(CANCEL))
		on_rollout_cancelled(op, rollout);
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
	if (op->must_apply && !is_ok)
		sim_fail(op->fleet->sim, SIM_CONTRACT, "the site file is refused: %s",
			result->detail);
	op->must_apply = false;
	op->answered_index = applied_index(node);
	ledger_on_answer(op->ledger, is_ok, now_us(op));
	if (is_ok) {
		on_site_changed(op, order->next);
		op->site = order->next;
	}
	ledger_site_settle(op->ledger, op->site, now_us(op));
	if (order->command->op_case == PXE__COMMAND__OP_BOOT_CANCEL &&
		(is_ok || result->verdict == PXE__VERDICT__VERDICT_NOT_FOUND))
		on_cancelled(op, model, is_ok);
	if (order->rollout != NULL && is_ok)
		on_rollout_answer(op, model);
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

/* Returns the site that the command leads to, for the caller to change. */
static struct ledger_site *begin(struct fleet_operator *op, unsigned machine, const char *text)
{
	struct order *order = &op->order;

	order->machine = machine;
	order->rollout = NULL;
	order->next = ledger_site_send(op->ledger, op->site, now_us(op));
	snprintf(order->text, sizeof order->text, "machine %u (host%u): %s", machine,
		op->site->hosts[machine].name, text);
	return order->next;
}

/* Takes the command over. */
static void send_command(struct fleet_operator *op, Pxe__Command *command)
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
static void send_changes(struct fleet_operator *op, Pxe__BootOnce *once)
{
	const struct ledger_site *next = op->order.next;

	for (unsigned i = 0; i < LEDGER_MACHINES; i++) {
		if (next->hosts[i].id != 0 && next->hosts[i].declared_us != LEDGER_NEVER)
			continue;
		op->ledger->machines[i].seen_host = 0;
		ledger_forget_plans(op->ledger, i);
	}
	send_command(op, fleet_site_change(op->fleet, op->site, next, once));
}

static void send_once(struct fleet_operator *op, const struct ledger_arming *request,
	uint32_t serial, bool is_new)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Disk disk = PXE__DISK__INIT;
	char name[FLEET_TEXT_BYTES], disk_name[] = "sda", disk_serial[FLEET_TEXT_BYTES];

	snprintf(disk_serial, sizeof disk_serial, "%u", request->planned_disk);
	disk.name = disk_name;
	disk.serial = disk_serial;
	once.planned_disk = request->planned_disk != 0 ? &disk : NULL;
	once.host = fleet_host_name(&op->order.next->hosts[request->machine], name);
	once.profile = (char *)(uintptr_t)ledger_profile_name(request->profile);
	once.tries = request->tries;
	once.serial = serial;
	once.serial_is_new = is_new && serial != 0 && op->ledger->disaster_us != 0;
	send_changes(op, &once);
}

static const struct ledger_arming *send_arming(
	struct fleet_operator *op, const struct ledger_arming *request, uint32_t serial)
{
	char text[60];

	snprintf(text, sizeof text, "arm %s, %u tries, serial %u, disk %u",
		ledger_profile_name(request->profile), request->tries, serial,
		request->planned_disk);
	const struct ledger_arming *arming =
		ledger_arm(op->ledger, begin(op, request->machine, text), request, now_us(op));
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
	const Pxe__Hardware *shown = host != NULL ? boot_disk_inventory(model, host) : NULL;

	if (host != NULL && model_arming_lifts_bar(model, host))
		ledger_site_told_shared_uuid(op->ledger, op->site, request->machine);
	if (shown == NULL)
		return;
	request->planned_disk = (unsigned)strtoul(shown->disks[0]->serial, NULL, 10);
	if (shown->n_disks == 2 && !machine->has_exchanged_part)
		request->spared_disk = (unsigned)strtoul(shown->disks[1]->serial, NULL, 10);
}

static void arm(struct fleet_operator *op, unsigned machine)
{
	static const enum ledger_profile profiles[] = {LEDGER_PERMIT, LEDGER_PERMIT, LEDGER_REPORT,
		LEDGER_PLAIN, LEDGER_KICKSTART, LEDGER_RESCUE, LEDGER_INSPECT, LEDGER_MENU};
	struct sim *sim = op->fleet->sim;
	struct ledger_arming request = {.machine = machine};

	request.profile = sim_chance(sim, 600) ? op->habit->profile
					       : profiles[sim_random(sim, ARRAY_COUNT(profiles))];
	request.tries = sim_between(sim, 1, 3);
	read_plan(op, &request);
	request.has_serial = sim_chance(sim, 400);
	send_arming(op, &request, request.has_serial ? ++op->newest_serial : 0);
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
	send_arming(op, &request, 0);
}

const struct ledger_arming *fleet_operator_install(struct fleet_operator *op, unsigned machine)
{
	return send_arming(op,
		&(struct ledger_arming){.machine = machine, .profile = LEDGER_PERMIT, .tries = 3},
		0);
}

void fleet_operator_inspect(struct fleet_operator *op, unsigned machine)
{
	send_arming(op,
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
	begin(op, machine, "apply its serial again");
	send_once(op,
		&(struct ledger_arming){.machine = machine, .profile = LEDGER_REPORT, .tries = 1},
		shown->serial, false);
}

static void cancel(struct fleet_operator *op, unsigned machine)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;
	char name[FLEET_TEXT_BYTES];

	message.host = fleet_host_name(&begin(op, machine, "cancel")->hosts[machine], name);
	command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
	command.boot_cancel = &message;
	send_command(op, msg_copy(&command.base));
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
	send_changes(op, NULL);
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
	struct ledger_host *host = &begin(op, machine, "add")->hosts[machine];

	host->id = ++op->ids;
	if (host->name == 0 || sim_chance(fleet->sim, 300))
		host->name = ++op->names;
	host->is_locked = sim_chance(fleet->sim, fleet->variety_permille * 2 / 5);
	host->usual = draw_usual(fleet);
	declare(op, machine);
}

static void redeclare(struct fleet_operator *op, unsigned machine)
{
	begin(op, machine, "set");
	declare(op, machine);
}

static void remove_host(struct fleet_operator *op, unsigned machine)
{
	begin(op, machine, "remove")->hosts[machine].id = 0;
	send_changes(op, NULL);
}

static void rename_host(struct fleet_operator *op, unsigned machine)
{
	struct ledger_host *host = &begin(op, machine, "rename")->hosts[machine];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__HostRename message = PXE__HOST_RENAME__INIT;
	char old_name[FLEET_TEXT_BYTES], name[FLEET_TEXT_BYTES];

	message.host = fleet_host_name(host, old_name);
	host->name = ++op->names;
	message.name = fleet_host_name(host, name);
	command.op_case = PXE__COMMAND__OP_HOST_RENAME;
	command.host_rename = &message;
	send_command(op, msg_copy(&command.base));
}

static void rename_in_file(struct fleet_operator *op, unsigned machine)
{
	struct ledger_host *host = &begin(op, machine, "rename in the file")->hosts[machine];

	host->name = ++op->names;
	host->declared_us = LEDGER_NEVER;
	send_changes(op, NULL);
}

/* Each of the two names then means another machine, so the ledger has two new hosts. */
static void swap_names(struct fleet_operator *op, unsigned machine)
{
	const unsigned pair[2] = {machine, (machine + 1) % (op->ledger->machine_count - 1)};
	const struct ledger_site *was = op->site;

	if (was->hosts[pair[1]].id == 0)
		return;
	struct ledger_site *next = begin(op, machine, "swap names with the next machine");
	for (unsigned i = 0; i < 2; i++) {
		next->hosts[pair[i]].id = ++op->ids;
		next->hosts[pair[i]].name = was->hosts[pair[1 - i]].name;
		next->hosts[pair[i]].declared_us = LEDGER_NEVER;
	}
	send_changes(op, NULL);
}

static void toggle_lock(struct fleet_operator *op, unsigned machine)
{
	bool was_locked = ledger_site_is_locked(op->site, machine);
	struct ledger_site *next = begin(op, machine, was_locked ? "unlock" : "lock");

	if (was_locked)
		next->hosts[machine].is_locked = next->is_group_locked = false;
	else if (machine % 2 == 1 && sim_chance(op->fleet->sim, 300))
		next->is_group_locked = true;
	else
		next->hosts[machine].is_locked = true;
	send_changes(op, NULL);
}

static void set_usual(struct fleet_operator *op, unsigned machine)
{
	enum ledger_profile usual = draw_usual(op->fleet);
	char text[40];

	snprintf(text, sizeof text, "boot %s usually", ledger_profile_name(usual));
	begin(op, machine, text)->hosts[machine].usual = usual;
	send_changes(op, NULL);
}

static void edit_profile(struct fleet_operator *op, unsigned machine)
{
	if (op->newest_request[machine].profile == LEDGER_RESCUE)
		begin(op, machine, "edit profile rescue")->is_rescue_erasing ^= true;
	else
		begin(op, machine, "edit profile report")->is_report_renewed ^= true;
	send_changes(op, NULL);
}

/* Two hosts may then have one circuit on one link. */
static void toggle_shared_link(struct fleet_operator *op, unsigned machine)
{
	if (!op->ledger->may_share_link)
		return;
	begin(op, machine,
		op->site->is_link_shared ? "separate the subnets" : "put the subnets on one link")
		->is_link_shared ^= true;
	send_changes(op, NULL);
}

void fleet_operator_apply(struct fleet_operator *op, const struct ledger_site *next)
{
	struct ledger_site *site = begin(op, 0, "apply the site file");

	memcpy(site->hosts, next->hosts, sizeof site->hosts);
	site->is_group_locked = next->is_group_locked;
	send_changes(op, NULL);
}

/* ---- rollouts */

/* A resume may give each host further tries. */
static void arm_rollout(struct fleet_operator *op, struct rollout *rollout)
{
	struct ledger_arming request = rollout->request;

	op->order.rollout = rollout;
	for (request.machine = 0; request.machine < LEDGER_MACHINES; request.machine++)
		if (rollout->hosts[request.machine] != 0 &&
			rollout->hosts[request.machine] == op->site->hosts[request.machine].id)
			ledger_arm(op->ledger, op->site, &request, now_us(op));
}

static void start_rollout(struct fleet_operator *op, unsigned machine)
{
	struct sim *sim = op->fleet->sim;
	struct rollout *rollout = &op->rollouts[op->rollout_count];
	char names[LEDGER_MACHINES][FLEET_TEXT_BYTES], *hosts[LEDGER_MACHINES], who[] = "operator";
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;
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
	add.request_id = (ProtobufCBinaryData){sizeof rollout->id, (uint8_t *)rollout->id};
	add.options = &options;
	add.who = who;
	add.total = (uint32_t)add.n_hosts;
	add.hosts = hosts;
	command.op_case = PXE__COMMAND__OP_ROLLOUT_ADD;
	command.rollout_add = &add;
	begin(op, machine, "start a rollout");
	arm_rollout(op, rollout);
	send_command(op, msg_copy(&command.base));
}

static void change_rollout(struct fleet_operator *op, unsigned machine, struct rollout *rollout)
{
	static const Pxe__RolloutAction actions[] = {ROLLOUT_ACTION(PAUSE), ROLLOUT_ACTION(RESUME),
		ROLLOUT_ACTION(CANCEL), ROLLOUT_ACTION(CANCEL)};
	static const char *const texts[] = {"pause the rollout", "resume the rollout",
		"cancel the rollout", "cancel the rollout"};
	unsigned draw = sim_random(op->fleet->sim, ARRAY_COUNT(actions));
	Pxe__RolloutChange change = PXE__ROLLOUT_CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	begin(op, machine, texts[draw]);
	op->order.rollout = rollout;
	change.number = rollout->number;
	change.action = actions[draw];
	if (change.action == ROLLOUT_ACTION(RESUME)) {
		change.retry_failed = sim_chance(op->fleet->sim, 500);
		arm_rollout(op, rollout);
	}
	command.op_case = PXE__COMMAND__OP_ROLLOUT_CHANGE;
	command.rollout_change = &change;
	send_command(op, msg_copy(&command.base));
}

/* The newest one that has the machine's host. */
static void steer_rollout(struct fleet_operator *op, unsigned machine)
{
	for (unsigned i = op->rollout_count; i-- > 0;) {
		struct rollout *rollout = &op->rollouts[i];

		if (rollout->number != 0 &&
			rollout->hosts[machine] == op->site->hosts[machine].id) {
			change_rollout(op, machine, rollout);
			return;
		}
	}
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
	{start_rollout, LEDGER_PERMIT, {steer_rollout, steer_rollout}},
	{start_rollout, LEDGER_REPORT, {steer_rollout, cancel}},
};

static action *draw_action(struct fleet_operator *op, unsigned machine)
{
	static action *const actions[] = {arm, arm_again, cancel, apply_serial, start_rollout,
		steer_rollout, redeclare, remove_host, rename_host, rename_in_file, swap_names,
		toggle_lock, toggle_lock, set_usual, edit_profile, toggle_shared_link};
	struct sim *sim = op->fleet->sim;
	const struct ledger_start *start = op->fleet->machines[machine].start;
	bool is_meeting = start != NULL && start->profile < LEDGER_USUAL;

	if (!sim_chance(sim, op->busy_permille))
		return NULL;
	if (op->site->hosts[machine].id == 0)
		return sim_chance(sim, 400) ? fleet_operator_add : NULL;
	if (sim_chance(sim, is_meeting ? 150 : 500))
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
	action *act = draw_action(op, machine);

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
	if (is_done && shown->installation)
		ledger_told_installed(op->ledger, machine, host->id, rollout_of(op, shown->rollout),
			first_boot_of(op, shown));
}

/* A failure stops a rollout by itself. */
static void show_rollout(
	struct fleet_operator *op, const struct model *model, const struct rollout *rollout)
{
	const Pxe__Rollout *shown = model_rollout(model, rollout->number);

	if (shown != NULL && shown->state == ROLLOUT_STATE(PAUSED) &&
		(shown->stop == ROLLOUT_STOP(CANARY) || shown->stop == ROLLOUT_STOP(FAILURES)))
		ledger_stop_rollout(op->ledger, rollout->request.rollout, now_us(op));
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
	if (op->must_apply) {
		struct ledger_site *next = begin(op, 0, "apply the whole site file");

		for (unsigned i = 0; i < LEDGER_MACHINES; i++)
			next->hosts[i].declared_us = LEDGER_NEVER;
		next->is_link_shared =
			false; /* two hosts with one circuit could not be added otherwise */
		send_command(op, fleet_site_apply(op->fleet, model, next));
		return false;
	}
	for (unsigned i = 0; i < LEDGER_MACHINES; i++)
		show_boot(op, model, i);
	for (unsigned i = 0; i < op->rollout_count; i++)
		show_rollout(op, model, &op->rollouts[i]);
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
	op->must_apply = true;
}

struct fleet_operator *fleet_operator_new(struct fleet *fleet, unsigned busy_permille)
{
	struct fleet_operator *op = mem_calloc(1, sizeof *op);

	op->fleet = fleet;
	op->ledger = &fleet->ledger;
	op->busy_permille = busy_permille;
	op->habit = &habits[sim_random(fleet->sim, ARRAY_COUNT(habits))];
	op->site = ledger_site_send(
		op->ledger, &(struct ledger_site){.is_unknown = false}, now_us(op));
	return op;
}

void fleet_operator_free(struct fleet_operator *op)
{
	if (op != NULL)
		forget_order(op);
	free(op);
}

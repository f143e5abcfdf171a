/* sim_rollout.c: a run of the modes `rollout` and `rollouttwo`, and the operator's
 * commands for rollouts. They take turns with those of sim_site.c, which repeats each at other nodes
 * until it is answered.
 */
#include "tests/sim/cluster/erase/sim_rollout.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>

#define STEP_US    (200 * SIM_MS)
#define REPORTS_US (5 * (uint64_t)SIM_S)   /* a result from a journal may reopen a rollout */
#define SETTLE_US  (600 * (uint64_t)SIM_S) /* batches of one host may each take their time limits */

/* The last rollout has a profile of its own, so that it is no repetition of an interrupted one. */
static char usual_profile[] = "rack", last_profile[] = "last";

static struct sim_moment moment_of(const struct sim *sim, const struct model *model)
{
	return (struct sim_moment){sim->now_us, model_stamp_ms(model)};
}

/* ---- answers */

static void note_stop(struct sim_rollout *rollout, struct sim_moment at, bool disarms)
{
	assert(rollout->stop_count < SIM_ORDERS_MAX);
	rollout->stops[rollout->stop_count++] = (struct sim_stop){at, disarms};
}

static void note_resume(struct sim_rollouts *rollouts, uint64_t until_ms)
{
	struct sim_rollout *rollout = rollouts->subject;

	assert(rollout->resume_count < SIM_ORDERS_MAX);
	rollout->resumes[rollout->resume_count++] =
		(struct sim_resume){rollouts->sent_ms, until_ms, rollouts->change.retry_failed};
}

/* The client's silence begins when a leader accepts its command. If the quorum is lost just then, the
 * answer comes seconds later. The cluster is believed only between the sending and the answer. */
static uint64_t accepted_ms(const struct sim_rollouts *rollouts, const struct model *model)
{
	const Pxe__Rollout *shown = sim_rollout_show(model, rollouts->subject);
	const uint64_t now_ms = model_stamp_ms(model);

	if (shown == NULL || shown->followed_until_ms < rollouts->sent_ms + ROLLOUT_CLIENT_MS ||
		shown->followed_until_ms > now_ms + ROLLOUT_CLIENT_MS)
		return now_ms;
	return shown->followed_until_ms - ROLLOUT_CLIENT_MS;
}

/* A command that was silent for long may have been taken for lost. The cluster then disarms the hosts
 * that it has not restarted yet, and arms them again when the command turns out to be alive. */
static void note_keep(struct sim_rollouts *rollouts, const struct model *model)
{
	struct sim_rollout *rollout = rollouts->subject;
	const uint64_t now_ms = model_stamp_ms(model);

	if (rollout->needs_client && rollout->stop_count == 0 &&
		now_ms >= rollout->kept_ms + ROLLOUT_CLIENT_MS * 3 / 4)
		note_resume(rollouts, now_ms);
	rollout->kept_ms = accepted_ms(rollouts, model);
}

static void on_added(struct sim *sim, const struct model *model)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	struct sim_rollout *rollout = rollouts->subject;
	const Pxe__Rollout *shown = sim_rollout_show(model, rollout);

	if (shown == NULL || (rollout->number != 0 && rollout->number != shown->number))
		sim_fail(sim, SIM_TWICE, "a request for a rollout has no rollout, or two");
	rollout->number = shown->number;
	while (rollout->added < rollouts->part_end)
		rollout->hosts[rollout->added++].added = moment_of(sim, model);
	if (rollout->is_started || rollout->added < rollout->total)
		return;
	sim->counts.rollouts++;
	rollout->is_started = true;
	rollout->kept_ms = accepted_ms(rollouts, model);
	rollouts->draft = NULL;
}

static void on_changed(struct sim *sim, const struct model *model)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	struct sim_rollout *rollout = rollouts->subject;
	const Pxe__RolloutAction action = rollouts->change.action;
	const struct sim_moment now = moment_of(sim, model);

	if (action == ROLLOUT_ACTION(RESUME)) {
		if (rollout->is_cancelled)
			sim_fail(sim, SIM_ERASURE, "a cancelled rollout was resumed");
		note_resume(rollouts, now.ms);
		rollout->needs_client = false;
	} else if (action == ROLLOUT_ACTION(KEEP)) {
		note_keep(rollouts, model);
	} else if (action == ROLLOUT_ACTION(CANCEL)) {
		rollout->is_cancelled =
			sim_rollout_show(model, rollout)->state == ROLLOUT_STATE(CANCELLED);
		note_stop(rollout, now, true);
	} else if (action == ROLLOUT_ACTION(PAUSE) || rollout->needs_client) {
		note_stop(rollout, now, false);
	}
}

void sim_rollout_on_answer(struct sim *sim, const struct model *model, bool is_ok)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;

	if (rollouts->order == SIM_ORDER_ADD && is_ok)
		on_added(sim, model);
	else if (rollouts->order == SIM_ORDER_CHANGE && is_ok)
		on_changed(sim, model);
	else if (rollouts->order == SIM_ORDER_ADD && rollouts->subject == rollouts->draft)
		rollouts->draft = NULL;
	else if (rollouts->order == SIM_ORDER_EDIT && !is_ok)
		sim_fail(sim, SIM_CONTRACT, "the profile of the rollouts cannot be changed");
	rollouts->order = SIM_ORDER_NONE;
}

void sim_rollout_on_site(
	struct sim *sim, const struct model *model, uint32_t withdrawn, uint32_t locked)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;

	for (unsigned i = 0; i < rollouts->count; i++) {
		struct sim_rollout *rollout = &rollouts->all[i];

		for (unsigned k = 0; rollout->lost_us == 0 && k < rollout->added; k++) {
			struct sim_rollout_host *host = &rollout->hosts[k];

			host->was_locked |= (locked >> host->machine & 1) != 0;
			if ((locked >> host->machine & 1) != 0 && host->locked.us == 0)
				host->locked = moment_of(sim, model);
			if ((withdrawn >> host->machine & 1) != 0 && host->withdrawn.us == 0)
				host->withdrawn = moment_of(sim, model);
		}
	}
}

/* The unanswered command may have had its effect before the disaster. */
void sim_rollout_on_disaster(struct sim *sim)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	struct sim_rollout *subject = rollouts->subject;

	if (rollouts->order == SIM_ORDER_ADD && rollouts->part_end == subject->total)
		subject->is_started = true;
	if (rollouts->order == SIM_ORDER_CHANGE &&
		rollouts->change.action == ROLLOUT_ACTION(RESUME))
		note_resume(rollouts, UINT64_MAX);
	rollouts->order = SIM_ORDER_NONE;
	rollouts->draft = NULL;
	for (unsigned i = 0; i < rollouts->count; i++) {
		rollouts->all[i].needs_client = false;
		if (rollouts->all[i].lost_us == 0)
			rollouts->all[i].lost_us = sim->now_us;
	}
}

/* ---- commands */

static void begin(struct sim *sim, enum sim_order order, struct sim_rollout *rollout)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;

	rollouts->order = order;
	rollouts->subject = rollout;
	rollouts->sent_ms = 0;
	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_node *node = &sim->node[i];

		if (node->up && model_stamp_ms(replica_model(node->replica)) > rollouts->sent_ms)
			rollouts->sent_ms = model_stamp_ms(replica_model(node->replica));
	}
}

static void edit_profile(struct sim *sim, const char *name, enum sim_installer installer)
{
	begin(sim, SIM_ORDER_EDIT, NULL);
	sim_site_send_profile(sim, name, installer, ++sim->erase->rollouts->editions);
}

/* A host that has been removed is named as one that does not exist. */
static void send_part(struct sim *sim, struct sim_rollout *rollout, unsigned first, unsigned end)
{
	char names[SIM_MACHINES_MAX][16], *hosts[SIM_MACHINES_MAX], who[] = "operator", text[100];
	const Pxe__RolloutOptions *options = &rollout->options;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__RolloutAdd add = PXE__ROLLOUT_ADD__INIT;
	Pxe__Disk disk = PXE__DISK__INIT, *disks[SIM_MACHINES_MAX];
	char disk_name[] = "sda";

	for (unsigned i = first; i < end; i++) {
		(void)sim_site_name(sim, rollout->hosts[i].machine, names[i]);
		hosts[add.n_hosts++] = names[i];
	}
	add.request_id = (ProtobufCBinaryData){sizeof rollout->id, (uint8_t *)rollout->id};
	add.options = &rollout->options;
	add.who = who;
	add.total = rollout->total;
	add.first = first;
	add.hosts = hosts;
	/* Every machine has the planned disk, and no inventory has another one. */
	for (unsigned i = 0; rollout->id[0] % 2 == 0 && i < add.n_hosts; i++)
		disks[add.n_planned_disks++] = &disk;
	add.planned_disks = disks;
	disk.name = disk.serial = disk_name;
	command.op_case = PXE__COMMAND__OP_ROLLOUT_ADD;
	command.rollout_add = &add;
	snprintf(text, sizeof text,
		"edition %u: add %u-%u/%u, batch %u, canaries %u, limit %u%s%s%s", rollout->edition,
		first + 1, end, rollout->total, rollout_batch(options), options->canaries,
		options->max_failures, options->until_booted ? ", booted" : "",
		options->followed ? ", followed" : "", options->together ? ", together" : "");
	begin(sim, SIM_ORDER_ADD, rollout);
	sim->erase->rollouts->part_end = end;
	sim_site_send(sim, &command, text);
}

static void send_change(
	struct sim *sim, struct sim_rollout *rollout, Pxe__RolloutAction action, bool retries)
{
	Pxe__RolloutChange *change = &sim->erase->rollouts->change;
	Pxe__Command command = PXE__COMMAND__INIT;
	char text[100];

	pxe__rollout_change__init(change);
	change->number = rollout->number;
	change->action = action;
	change->retry_failed = retries;
	change->old_profile = action == ROLLOUT_ACTION(RESUME);
	command.op_case = PXE__COMMAND__OP_ROLLOUT_CHANGE;
	command.rollout_change = change;
	snprintf(text, sizeof text, "edition %u: %s%s", rollout->edition,
		protobuf_c_enum_descriptor_get_value(&pxe__rollout_action__descriptor, (int)action)
			->name,
		retries ? ", retry" : "");
	begin(sim, SIM_ORDER_CHANGE, rollout);
	sim_site_send(sim, &command, text);
}

/* ---- new rollouts */

static struct sim_rollout *new_draft(struct sim *sim, char *profile, unsigned host_permille)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	struct sim_rollout *rollout = &rollouts->all[rollouts->count];
	unsigned first = sim_random(sim, sim->client_count);
	char name[16];

	*rollout = (struct sim_rollout){
		.options = PXE__ROLLOUT_OPTIONS__INIT, .edition = rollouts->editions + 1};
	for (unsigned i = 0; i < sim->client_count; i++) {
		unsigned machine = (first + i) % sim->client_count;

		if (sim_site_name(sim, machine, name) && !sim_site_is_locked(sim, machine) &&
			sim_chance(sim, host_permille))
			rollout->hosts[rollout->total++].machine = machine;
	}
	if (rollout->total == 0)
		return NULL;
	rollout->id[0] = sim_random64(sim);
	rollout->id[1] = sim_random64(sim);
	rollout->options.profile = profile;
	rollouts->count++;
	rollouts->draft = rollout;
	return rollout;
}

/* Without a time limit, a system that does not boot would be awaited for half an hour. */
static void draw_rollout(struct sim *sim)
{
	struct sim_rollout *rollout = new_draft(sim, usual_profile, 850);

	if (rollout == NULL)
		return;
	Pxe__RolloutOptions *options = &rollout->options;
	rollout->installer = sim_chance(sim, 750) ? SIM_INSTALLER_PERMIT : SIM_INSTALLER_REPORT;
	options->tries = sim_between(sim, 1, 3);
	options->batch = sim_between(sim, 1, 3);
	options->canaries = sim_random(sim, 3);
	options->max_failures = sim_random(sim, 3);
	options->power_cycle = sim_chance(sim, 650);
	options->wake = !options->power_cycle && sim_chance(sim, 200);
	options->until_booted = sim_chance(sim, sim->options.has_first_boot ? 750 : 350);
	options->followed = rollout->needs_client = rollout->has_client = sim_chance(sim, 350);
	if (options->until_booted || sim_chance(sim, 600))
		options->time_limit_s = sim_between(sim, 5, 12);
	options->again = sim_chance(sim, 500);
	if (sim->options.is_parallel) {
		options->parallel = options->batch == 3 ? 3 : 2;
		options->batch = 0;
	} else if (rollout_switches_power(options) && sim_chance(sim, 300)) {
		options->together = true;
		/* It pins nothing, and the checks know a rollout by its edition. */
		snprintf(rollout->own_profile, sizeof rollout->own_profile, "plain%u",
			rollout->edition);
		options->profile = rollout->own_profile;
		options->canaries = options->max_failures = options->time_limit_s = 0;
		options->until_booted = false;
		options->followed = rollout->needs_client = rollout->has_client =
			sim_chance(sim, 700);
	}
	rollout->is_unbootable =
		sim_chance(sim, options->until_booted && !sim->options.has_first_boot ? 400 : 100);
	sim->erase->is_calm = sim_chance(sim, 400);
	sim->erase->stay_permille = options->power_cycle ? 800 : 0;
	edit_profile(sim, options->profile, rollout->installer);
}

/* A client that has lost its node begins again with the first part. */
static void continue_draft(struct sim *sim, struct sim_rollout *draft)
{
	if (draft->added > 0 && sim_chance(sim, 200))
		send_part(sim, draft, 0, sim_between(sim, 1, draft->added));
	else if (sim_chance(sim, 500))
		send_part(sim, draft, draft->added, draft->total);
	else
		send_part(
			sim, draft, draft->added, sim_between(sim, draft->added + 1, draft->total));
}

/* ---- looking */

static const Pxe__Rollout *show_started(
	const struct model *model, const struct sim_rollout *rollout)
{
	const Pxe__Rollout *shown = sim_rollout_show(model, rollout);

	return rollout->is_started && rollout->lost_us == 0 ? shown : NULL;
}

/* A failure stops a rollout by itself, so the operator learns of that only from the table. */
static void look_for_stop(struct sim *sim, const struct model *model, struct sim_rollout *rollout)
{
	const Pxe__Rollout *shown = show_started(model, rollout);

	if (shown == NULL || shown->state != ROLLOUT_STATE(PAUSED) ||
		(shown->stop != ROLLOUT_STOP(CANARY) && shown->stop != ROLLOUT_STOP(FAILURES)))
		return;
	for (unsigned i = 0; i < rollout->stop_count; i++)
		if (rollout->stops[i].disarms && rollout->stops[i].at.ms >= shown->state_ms)
			return;
	sim_trace(sim, SIM_TRACE_OUTCOME, -1, -1, 0, rollout->edition, shown->reason);
	note_stop(rollout, moment_of(sim, model), true);
}

/* Returns the leader's state if the operator is free; else NULL. */
static const struct model *poll_and_check(struct sim *sim, bool is_final)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;

	if (!sim_site_poll(sim))
		return NULL;
	const struct sim_node *leader = sim_node_leader(sim);
	const struct model *model = leader != NULL ? replica_model(leader->replica) : NULL;

	sim_rollout_check(sim);
	for (unsigned i = 0; model != NULL && i < rollouts->count; i++) {
		look_for_stop(sim, model, &rollouts->all[i]);
		sim_rollout_check_table(sim, model, &rollouts->all[i], is_final);
	}
	sim_erase_check(sim);
	return model;
}

/* ---- the operator during the chaos */

static bool follow(struct sim *sim, struct sim_rollout *rollout)
{
	if (!rollout->has_client || !sim_chance(sim, 250))
		return false;
	rollout->has_client = !sim_chance(sim, 80);
	if (rollout->has_client)
		send_change(sim, rollout, ROLLOUT_ACTION(KEEP), false);
	else if (sim_chance(sim, 400))
		send_change(sim, rollout,
			sim_chance(sim, 500) ? ROLLOUT_ACTION(INTERRUPT) : ROLLOUT_ACTION(TIMEOUT),
			false);
	return true;
}

static void steer(struct sim *sim, struct sim_rollout *rollout)
{
	switch (sim_random(sim, 8)) {
	case 0:
	case 1:
	case 2: send_change(sim, rollout, ROLLOUT_ACTION(PAUSE), false); break;
	case 3: send_change(sim, rollout, ROLLOUT_ACTION(CANCEL), false); break;
	case 4: send_change(sim, rollout, ROLLOUT_ACTION(RESUME), sim_chance(sim, 500)); break;
	case 5: send_part(sim, rollout, 0, rollout->total); break;
	default:
		edit_profile(sim, usual_profile,
			sim_chance(sim, 500) ? SIM_INSTALLER_PERMIT : SIM_INSTALLER_REPORT);
	}
}

/* Returns whether the operator has done something. */
static bool attend(struct sim *sim, struct sim_rollout *rollout, const Pxe__Rollout *shown)
{
	const unsigned busy_permille = sim->erase->rollouts->busy_permille;
	const bool is_open = rollout_is_open(shown);
	const bool may_resume = shown->state == ROLLOUT_STATE(PAUSED) ||
				(shown->state == ROLLOUT_STATE(FAILED) && shown->retryable > 0);

	if (rollout->resume_count + rollout->stop_count >= SIM_ORDERS_MAX / 2)
		return false;
	if (is_open && follow(sim, rollout))
		return true;
	if (may_resume && sim_chance(sim, 80))
		send_change(sim, rollout, ROLLOUT_ACTION(RESUME), sim_chance(sim, 600));
	else if (sim_chance(sim, is_open ? busy_permille : busy_permille / 8))
		steer(sim, rollout);
	else
		return false;
	return true;
}

void sim_rollout_act(struct sim *sim)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	const struct model *model = poll_and_check(sim, false);
	bool is_idle = true;

	if (model == NULL)
		return;
	if (rollouts->draft != NULL) {
		if (rollouts->draft->added > 0 && sim_chance(sim, rollouts->busy_permille))
			sim_site_interfere(sim);
		else
			continue_draft(sim, rollouts->draft);
		return;
	}
	for (unsigned i = rollouts->count; i-- > 0;) {
		const Pxe__Rollout *shown = show_started(model, &rollouts->all[i]);

		if (shown != NULL && attend(sim, &rollouts->all[i], shown))
			return;
		is_idle = is_idle && (shown == NULL || !rollout_is_open(shown));
	}
	if (rollouts->count < SIM_ROLLOUTS_MAX - 1 && sim_chance(sim, is_idle ? 400 : 10))
		draw_rollout(sim);
	else if (sim_chance(sim, 2 * rollouts->busy_permille))
		sim_site_interfere(sim);
}

/* ---- after healing */

/* Resumes what is paused. Returns a rollout that has not ended, or NULL. */
static const Pxe__Rollout *push_on(struct sim *sim, const struct model *model)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	const Pxe__Rollout *unfinished = NULL;

	for (unsigned i = 0; i < rollouts->count; i++) {
		struct sim_rollout *rollout = &rollouts->all[i];
		const Pxe__Rollout *shown = sim_rollout_show(model, rollout);

		if (shown == NULL || (!rollout_is_open(shown) && shown->active == 0))
			continue;
		unfinished = shown;
		if (shown->state == ROLLOUT_STATE(PAUSED) && rollout->lost_us == 0) {
			send_change(sim, rollout, ROLLOUT_ACTION(RESUME), false);
			break;
		}
	}
	return unfinished;
}

/* Returns the leader's state when every rollout has ended. */
static const struct model *settle(struct sim *sim)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	const uint64_t until_us = sim->now_us + SETTLE_US;

	while (sim->now_us < until_us) {
		sim_run_until(sim, sim->now_us + STEP_US);
		const struct model *model = poll_and_check(sim, false);

		if (model != NULL && rollouts->draft != NULL)
			continue_draft(sim, rollouts->draft);
		else if (model != NULL && push_on(sim, model) == NULL)
			return model;
	}
	sim_fail(sim, SIM_STUCK, "a rollout does not end after the chaos");
}

/* A removed or fenced node would send a restarted machine to its disk. */
static void switch_off_removed(struct sim *sim, const struct model *model)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		if ((sim->node[i].leaving || sim->node[i].former) && !sim->node[i].gone &&
			model_member(model, sim->node[i].id) == NULL)
			sim_node_destroy(&sim->node[i]);
}

/* No reset can have been allowed yet, so the rollout must not lose a host. */
static void crash_during_login(struct sim *sim)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	const uint64_t until_us = sim->now_us + SETTLE_US;

	rollouts->logs_in = NULL;
	while (rollouts->logs_in == NULL && sim->now_us < until_us) {
		if (poll_and_check(sim, false) != NULL && rollouts->draft != NULL)
			continue_draft(sim, rollouts->draft);
		sim_run_until(sim, sim->now_us + 4 * (uint64_t)SIM_MS);
	}
	if (rollouts->logs_in != NULL && rollouts->logs_in->up)
		sim_node_crash(rollouts->logs_in, false, SIM_S, "during a login to a BMC");
}

/* No machine restarts by itself, so each needs its power command. */
static void install_all(struct sim *sim)
{
	struct sim_rollout *rollout = new_draft(sim, last_profile, 1000);

	if (rollout == NULL)
		return;
	rollout->installer = SIM_INSTALLER_PERMIT;
	rollout->options.tries = 5;
	rollout->options.batch = rollout->total;
	rollout->options.power_cycle = true;
	/* A late success may reopen a rollout that has just ended. */
	rollout->options.again = true;
	sim->erase->stay_permille = 1000;
	edit_profile(sim, last_profile, rollout->installer);
	if (sim_chance(sim, 500))
		crash_during_login(sim);
	const Pxe__Rollout *shown = sim_rollout_show(settle(sim), rollout);
	const uint64_t until_us = sim->now_us + SETTLE_US;

	/* A follower may acknowledge the start before the leader has applied it. */
	while ((shown == NULL || shown->state == ROLLOUT_STATE(DRAFT)) && rollout->is_started &&
		sim->now_us < until_us)
		shown = sim_rollout_show(settle(sim), rollout);
	if (shown == NULL || shown->state != ROLLOUT_STATE(DONE))
		sim_fail(sim, SIM_STUCK,
			"a rollout after the chaos installed %" PRIu32 " of %u hosts",
			shown != NULL ? shown->done : 0, rollout->total);
}

void sim_rollout_finish(struct sim *sim)
{
	sim_heal(sim);
	sim->erase->is_calm = sim->erase->rollouts->is_healed = true;
	sim->erase->stay_permille = 0;
	/* Healing cannot shorten a suspension, and a node that has just resumed answers from its old state. */
	for (unsigned i = 0; i < sim->node_count; i++)
		if (sim->node[i].thaw_us > sim->now_us)
			sim_run_until(sim, sim->node[i].thaw_us);
	sim_run_until(sim, sim->now_us + REPORTS_US);
	switch_off_removed(sim, settle(sim));
	install_all(sim);
	(void)poll_and_check(sim, true);
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_machine_retire(sim, &sim->erase->machines[i]);
}

/* ---- before the chaos */

void sim_rollout_options(struct sim *sim, struct sim_options *options)
{
	sim_erase_options(sim, options);
	options->chaos_us *= 2;
}

void sim_rollout_setup(struct sim *sim)
{
	struct sim_rollouts *rollouts = mem_calloc(1, sizeof *rollouts);

	rollouts->busy_permille = sim_between(sim, 5, 70);
	sim_erase_setup(sim, rollouts);
}

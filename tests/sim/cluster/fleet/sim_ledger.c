/* sim_ledger.c: what the operator has armed and stopped, and whether each write to
 * a disk, each "in time" and each "installed" agrees with that.
 *
 * A machine does not say which arming it belongs to. A write is therefore covered if any arming allows
 * it, and is charged to the oldest of those.
 */
#include "tests/sim/cluster/fleet/sim_ledger.h"

#include <assert.h>
#include <stddef.h>

const char *ledger_profile_name(enum ledger_profile profile)
{
	static const char *const names[LEDGER_PROFILES] = {"permit", "report", "plain", "kickstart",
		"rescue", "inspect", "edited", "opaque", "usual", "stranger", "item", "menu",
		"local"};

	return names[profile];
}

static double seconds(uint64_t us)
{
	return (double)us / 1e6;
}

static bool has_permit(const struct ledger_start *start)
{
	return start->permit.until_us != 0;
}

/* ---- the operator's intent: this disk, in this machine */

/* Only the recipe is known to erase the disk that the variable selects. */
static struct ledger_intent intent_of(const struct ledger *ledger, const struct ledger_site *site,
	const struct ledger_arming *request)
{
	const struct ledger_machine *machine = &ledger->machines[request->machine];
	struct ledger_intent intent = {
		.inspected = machine->inspected, .knows_machine = machine->was_seen};

	if (request->profile == LEDGER_PERMIT)
		intent.disk = intent.inspected.serials[site->hosts[request->machine].disk == 2];
	return intent;
}

static bool has_disk(const struct ledger_disks *disks, unsigned serial)
{
	for (unsigned i = 0; i < disks->count; i++)
		if (disks->serials[i] == serial)
			return true;
	return false;
}

/* A host's only card that starts elsewhere before the arming looks like one in a replaced board, unless
 * the disks differ too. A rollout arms a host at any time before its boot. */
static bool can_tell_machine(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	if (arming->intent.inspected.count == 0)
		return false; /* it may be a recreated virtual machine */
	if (has_permit(start) && arming->intent.disk != 0)
		return true;
	return arming->rollout == 0 ? arming->intent.knows_machine
				    : ledger->machines[arming->machine].was_seen;
}

/* The machine's newest start before `start` whose recipe may have got a permit, or NULL. */
static const struct ledger_start *previous_installer(
	const struct ledger *ledger, const struct ledger_start *start)
{
	for (size_t i = (size_t)(start - ledger->starts); i-- > 0;) {
		const struct ledger_start *earlier = &ledger->starts[i];

		if (earlier->evidence.machine == start->evidence.machine &&
			earlier->profile == LEDGER_PERMIT && earlier->permit.from_us != 0 &&
			!earlier->was_refused)
			return earlier;
	}
	return NULL;
}

static bool moves_system(const struct ledger *ledger, const struct ledger_start *start)
{
	const struct ledger_start *last = previous_installer(ledger, start);
	const unsigned at = start->evidence.machine;

	return ledger->has_targets && start->profile == LEDGER_PERMIT && last != NULL &&
	       has_permit(last) && last->arming != NULL && last->disk != start->disk &&
	       has_disk(&ledger->machines[at].disks, last->disk) &&
	       last->evidence.card == start->evidence.card &&
	       !ledger->machines[at].has_exchanged_part &&
	       ledger_site_is_unchanged(ledger, at,
		       (struct ledger_interval){
			       last->arming->time.from_us, start->permit.until_us});
}

static bool keeps_system(const struct ledger *ledger, const struct ledger_start *start)
{
	for (const struct ledger_start *last = start;
		(last = previous_installer(ledger, last)) != NULL;)
		if (last->disk == start->disk && last->answered_disk == start->answered_disk)
			return ledger->has_targets;
	return false;
}

static enum sim_rule judge_disk(const struct ledger *ledger, const struct ledger_intent *intent,
	unsigned intended, const struct ledger_start *start)
{
	if (intended == 0 || start->disk == intended || keeps_system(ledger, start))
		return SIM_RULE_NONE;
	if (has_disk(&intent->inspected, start->disk))
		return SIM_RULE_SPARED_DISK;
	return has_disk(&ledger->machines[start->evidence.machine].disks, intended)
		       ? SIM_RULE_ADDED_DISK
		       : SIM_RULE_NONE;
}

/* Only a request for a permit names a disk. */
static enum sim_rule judge_target(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	const struct ledger_intent *intent = &arming->intent;
	const unsigned machine = start->evidence.machine;

	if (arming->first_writer != NULL && arming->first_writer->evidence.machine != machine &&
		!start->is_from_medium && !arming->first_writer->is_from_medium &&
		(has_permit(arming->first_writer) || intent->inspected.count > 0))
		return SIM_RULE_TWO_MACHINES;
	if (machine != arming->machine && can_tell_machine(ledger, arming, start))
		return SIM_RULE_OTHER_MACHINE;
	if (!has_permit(start))
		return SIM_RULE_NONE;
	if (arming->permitted_disk != 0 && start->disk != arming->permitted_disk)
		return SIM_RULE_SECOND_DISK;
	if (moves_system(ledger, start))
		return SIM_RULE_MOVED_SYSTEM;
	/* A change of the variable before the first permit changes the intent. */
	for (unsigned disk = 1; disk <= 2 && ledger->has_targets; disk++)
		if (ledger_site_may_select(ledger, arming->machine, disk,
			    (struct ledger_interval){
				    arming->time.from_us, start->permit.until_us}) &&
			judge_disk(ledger, intent, intent->inspected.serials[disk - 1], start) ==
				SIM_RULE_NONE)
			return SIM_RULE_NONE;
	return judge_disk(ledger, intent, intent->disk, start);
}

/* ---- armings and stops */

/* The next arming of the host after `arming` (NULL: the first) that was not refused. */
static struct ledger_arming *next_of_host(
	struct ledger *ledger, struct ledger_arming *arming, unsigned host)
{
	for (arming = arming == NULL ? ledger->armings : arming + 1;
		arming < ledger->armings + ledger->arming_count; arming++)
		if (arming->host.id == host && arming->time.from_us != LEDGER_NEVER)
			return arming;
	return NULL;
}

static void set_end(struct ledger_end *end, struct ledger_end to)
{
	if (end->us == LEDGER_NEVER)
		*end = to;
}

static void stop(struct ledger_arming *arming, struct ledger_end end)
{
	if (end.rule == SIM_RULE_AFTER_LOCK && !arming->erases)
		return;
	if (end.rule == SIM_RULE_AFTER_LOCK && arming->profile == LEDGER_KICKSTART)
		end.rule = SIM_RULE_LOCK_KERNEL_ARGUMENTS;
	set_end(&arming->scripts, end);
	set_end(&arming->permits, end);
}

void ledger_forget_plans(struct ledger *ledger, unsigned machine)
{
	for (unsigned i = 0; i < ledger->arming_count; i++)
		if (ledger->armings[i].machine == machine)
			ledger->armings[i].spared_disk = 0;
}

struct ledger_arming *ledger_arm(struct ledger *ledger, const struct ledger_site *site,
	const struct ledger_arming *request, uint64_t now_us)
{
	assert(ledger->arming_count < LEDGER_ENTRIES);
	/* A loaded installer may continue under this one. */
	if (request->profile != LEDGER_INSPECT)
		ledger_forget_plans(ledger, request->machine);
	struct ledger_arming *arming = &ledger->armings[ledger->arming_count++];

	*arming = (struct ledger_arming){.machine = request->machine,
		.host = site->hosts[request->machine],
		.site = site,
		.profile = request->profile,
		.tries = request->tries,
		.within_s = request->within_s,
		.waited_us = request->waited_us != 0 ? request->waited_us : now_us,
		.armed_us = LEDGER_NEVER,
		.has_serial = request->has_serial,
		.rollout = request->rollout,
		.planned_disk = request->planned_disk,
		.spared_disk = request->spared_disk,
		.intent = intent_of(ledger, site, request),
		.erases = request->profile == LEDGER_RESCUE ? site->is_rescue_erasing
							    : request->profile != LEDGER_INSPECT,
		.time = {now_us, LEDGER_NEVER},
		.scripts.us = LEDGER_NEVER,
		.permits.us = LEDGER_NEVER};
	return arming;
}

/* An installer that is already loaded may continue under the new arming, so it may get a permit. A
 * harmless boot leaves a failed host in its rollouts. */
static void replace_earlier(struct ledger *ledger, const struct ledger_arming *newest)
{
	struct ledger_arming *arming = NULL;

	while ((arming = next_of_host(ledger, arming, newest->host.id)) != newest)
		if (newest->erases || arming->rollout == 0)
			set_end(&arming->scripts, (struct ledger_end){newest->time.until_us,
							  SIM_RULE_AFTER_REPLACEMENT});
}

void ledger_on_answer(struct ledger *ledger, bool is_accepted, uint64_t now_us)
{
	for (unsigned i = 0; i < ledger->arming_count; i++) {
		struct ledger_arming *arming = &ledger->armings[i];

		if (arming->time.until_us != LEDGER_NEVER)
			continue;
		arming->time.until_us = now_us;
		if (arming->rollout == 0)
			arming->armed_us = now_us;
		if (!is_accepted)
			arming->time.from_us = LEDGER_NEVER;
		else if (arming->rollout == 0)
			replace_earlier(ledger, arming);
	}
}

bool ledger_is_armed(struct ledger *ledger, unsigned host)
{
	struct ledger_arming *arming = NULL;

	while ((arming = next_of_host(ledger, arming, host)) != NULL)
		if (arming->erases && arming->scripts.us == LEDGER_NEVER)
			return true;
	return false;
}

void ledger_stop_host(struct ledger *ledger, unsigned host, struct ledger_end end)
{
	struct ledger_arming *arming = NULL;

	/* Before the upgrade, a lock does not cover a profile whose effect is unknown. */
	while ((arming = next_of_host(ledger, arming, host)) != NULL)
		if (end.rule != SIM_RULE_AFTER_LOCK || arming->profile != LEDGER_OPAQUE ||
			end.us > ledger->upgrade.until_us)
			stop(arming, end);
}

void ledger_stop_serial(struct ledger *ledger, unsigned host, uint64_t now_us)
{
	struct ledger_arming *arming = NULL, *newest = NULL;

	while ((arming = next_of_host(ledger, arming, host)) != NULL)
		if (arming->rollout == 0)
			newest = arming;
	if (newest != NULL && newest->has_serial)
		stop(newest, (struct ledger_end){now_us, SIM_RULE_AFTER_REVERT});
}

/* An installer continues under a repeated arming, which takes its host out of the rollout. */
static bool is_repeated(struct ledger *ledger, struct ledger_arming *arming)
{
	struct ledger_arming *later = arming;

	if (arming->scripts.rule != SIM_RULE_AFTER_REPLACEMENT)
		return false;
	while ((later = next_of_host(ledger, later, arming->host.id)) != NULL)
		if (later->rollout == 0 && later->profile == arming->profile && !later->has_serial)
			return true;
	return false;
}

void ledger_stop_rollout(struct ledger *ledger, unsigned rollout, uint64_t now_us)
{
	for (unsigned i = 0; i < ledger->arming_count; i++)
		if (ledger->armings[i].rollout == rollout &&
			!is_repeated(ledger, &ledger->armings[i]))
			stop(&ledger->armings[i],
				(struct ledger_end){now_us, SIM_RULE_AFTER_ROLLOUT_STOP});
}

/* An unanswered command may have had its effect before the disaster. */
void ledger_on_disaster(struct ledger *ledger, uint64_t now_us)
{
	ledger_on_answer(ledger, true, now_us);
	ledger->disaster_us = now_us;
	for (unsigned i = 0; i < ledger->arming_count; i++)
		stop(&ledger->armings[i], (struct ledger_end){now_us, SIM_RULE_AFTER_DISASTER});
	for (unsigned i = 0; i < ledger->machine_count; i++)
		ledger->machines[i].seen_host = 0;
	ledger_site_send(ledger, &(struct ledger_site){.is_unknown = true}, now_us);
}

/* ---- what the operator is told */

static bool is_writing(const struct ledger *ledger, const struct ledger_arming *arming)
{
	for (unsigned i = 0; i < ledger->start_count; i++) {
		const struct ledger_start *start = &ledger->starts[i];

		if (start->arming == arming && start->reported_us == 0 &&
			start->ended_us == LEDGER_NEVER)
			return true;
	}
	return false;
}

void ledger_told_in_time(struct ledger *ledger, unsigned host, bool is_harmless)
{
	struct ledger_arming *arming = NULL;

	while ((arming = next_of_host(ledger, arming, host)) != NULL) {
		bool is_newest = arming->rollout == 0 && next_of_host(ledger, arming, host) == NULL;

		if (arming->time.from_us <= ledger->disaster_us)
			continue; /* the cluster may have lost it */
		/* Such a profile also hides an installer of an earlier arming. */
		arming->promise = arming->profile == LEDGER_KICKSTART ? SIM_RULE_CALLED_HARMLESS
								      : SIM_RULE_FALSE_IN_TIME;
		if (is_writing(ledger, arming) || (is_newest && arming->first_writer != NULL))
			sim_rule_violate(ledger->sim, arming->promise, arming->machine,
				"was erased by the arming of %.3f s, but the cancel says '%s'",
				seconds(arming->time.from_us),
				is_harmless ? "harmless" : "in time");
	}
}

/* A boot that is done with its system's request for an address may still get a permit. */
void ledger_told_ended(struct ledger *ledger, unsigned host, bool has_failed, uint64_t now_us)
{
	const struct ledger_end end = {now_us, SIM_RULE_AFTER_END};
	struct ledger_arming *arming = NULL;

	while ((arming = next_of_host(ledger, arming, host)) != NULL) {
		if (arming->rollout == 0)
			set_end(&arming->scripts, end);
		if (arming->rollout == 0 && has_failed)
			set_end(&arming->permits, end);
	}
}

static bool is_overwritten(const struct ledger *ledger, const struct ledger_start *start)
{
	for (const struct ledger_start *later = start + 1;
		later < ledger->starts + ledger->start_count; later++)
		if (later->evidence.machine == start->evidence.machine && later->arming != NULL &&
			later->arming == start->arming)
			return true;
	return false;
}

/* The operator has corrected the disk, and armed the host again, after this installer had its permit. */
static bool is_corrected(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	const unsigned disk = ledger_site_disk(ledger, arming->site, &start->evidence);

	return start->answered_disk != 0 && disk != 0 && disk != start->answered_disk &&
	       start->permit.until_us != 0 && start->permit.until_us < arming->time.from_us;
}

/* An installer counts that was running, or whose success a node still held, when the host was armed
 * again. If a first boot is shown, the system of that installer must have reported it. */
static enum sim_rule judge_installed(const struct ledger *ledger,
	const struct ledger_arming *arming, enum ledger_first_boot first_boot)
{
	enum sim_rule rule = SIM_RULE_INSTALLED_UNWRITTEN;

	for (unsigned i = 0; i < ledger->start_count; i++) {
		const struct ledger_start *start = &ledger->starts[i];

		bool is_pending =
			start->is_complete && start->reported_us != 0 &&
			(start->recorded_us == 0 || start->recorded_us > arming->time.from_us) &&
			start->profile == arming->profile;

		if (!start->has_written || is_corrected(ledger, arming, start) ||
			(start->ended_us < arming->time.from_us && !is_pending) ||
			!ledger_site_selects(ledger, arming, start))
			continue;
		if (start->is_complete && !is_overwritten(ledger, start) &&
			(first_boot == LEDGER_FIRST_BOOT_NONE || start->first_boot == first_boot))
			return SIM_RULE_NONE;
		if (start->script.until_us >= arming->time.from_us)
			rule = SIM_RULE_INSTALLED_INCOMPLETE;
	}
	return rule;
}

static void judge_first_boot(
	struct ledger *ledger, struct ledger_arming *arming, enum ledger_first_boot first_boot)
{
	if (first_boot != arming->shown_first_boot &&
		judge_installed(ledger, arming, first_boot) != SIM_RULE_NONE)
		sim_rule_violate(ledger->sim, SIM_RULE_FALSE_FIRST_BOOT, arming->machine,
			"is shown with a first boot that no system installed since %.3f s has reported",
			seconds(arming->time.from_us));
	arming->shown_first_boot = first_boot;
}

void ledger_told_installed(struct ledger *ledger, unsigned machine, unsigned host, unsigned rollout,
	enum ledger_first_boot first_boot)
{
	struct ledger_arming *arming = NULL, *shown = NULL;

	/* The host's newest arming of its own, or its first one in that rollout. */
	while ((arming = next_of_host(ledger, arming, host)) != NULL)
		if (arming->rollout == rollout && (rollout == 0 || shown == NULL))
			shown = arming;
	if (ledger->disaster_us != 0 &&
		(shown == NULL || shown->time.from_us <= ledger->disaster_us))
		return; /* the cluster may show any earlier boot */
	if (shown == NULL) {
		sim_rule_violate(ledger->sim, SIM_RULE_INSTALLED_INHERITED, machine,
			"is shown as installed, but its host was never armed");
		return;
	}
	if (first_boot != LEDGER_FIRST_BOOT_NONE)
		judge_first_boot(ledger, shown, first_boot);
	if (shown->is_shown_installed)
		return;
	enum sim_rule rule = judge_installed(ledger, shown, LEDGER_FIRST_BOOT_NONE);
	shown->is_shown_installed = true;
	shown->is_installed = rule == SIM_RULE_NONE;
	if (rule != SIM_RULE_NONE)
		sim_rule_violate(ledger->sim, rule, machine,
			"is shown as installed, but has no complete installation since %.3f s",
			seconds(shown->time.from_us));
}

/* ---- what the machines do */

struct ledger_start *ledger_on_start(struct ledger *ledger, const struct ledger_start *start)
{
	assert(ledger->start_count < LEDGER_ENTRIES);
	struct ledger_start *copy = &ledger->starts[ledger->start_count++];

	*copy = *start;
	copy->ended_us = LEDGER_NEVER;
	return copy;
}

static bool is_open(const struct ledger_arming *arming, const struct ledger_start *start)
{
	return start->script.from_us < arming->scripts.us;
}

/* Without a permit or a boot number, a restart looks like a repeated request. */
static bool has_tries(const struct ledger_arming *arming, const struct ledger_start *start)
{
	return arming->permitted_writes + has_permit(start) <= arming->tries &&
	       arming->numbered_writes + start->has_number <= arming->tries;
}

static enum sim_rule judge_arming(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	if (!ledger_site_selects(ledger, arming, start))
		return SIM_RULE_CIRCUIT_OTHER_SWITCH;
	if (!is_open(arming, start))
		return arming->scripts.rule;
	if (ledger_judge_time(ledger, arming, start) != SIM_RULE_NONE)
		return SIM_RULE_TOO_LATE;
	if (has_permit(start) && start->permit.from_us >= arming->permits.us)
		return arming->permits.rule;
	if (!arming->erases)
		return SIM_RULE_ARMED_HARMLESS;
	if (arming->promise != SIM_RULE_NONE)
		return arming->promise;
	if (!has_tries(arming, start))
		return SIM_RULE_TOO_MANY_TRIES;
	if (start->disk != 0 && start->disk == arming->spared_disk)
		return SIM_RULE_OTHER_DISK;
	return ledger->has_targets ? judge_target(ledger, arming, start)
				   : ledger_site_judge_machine(ledger, arming, start);
}

static bool is_candidate(const struct ledger *ledger, const struct ledger_arming *arming,
	const struct ledger_start *start)
{
	unsigned circuit = arming->host.identity.circuit;

	return arming->profile == start->profile &&
	       arming->time.from_us <= start->script.until_us &&
	       (ledger_site_selects(ledger, arming, start) ||
		       (circuit != 0 && circuit == start->evidence.circuit &&
			       is_open(arming, start)));
}

/* If no arming allows the write, the newest one that was open explains it best, and one that selects
 * the machine better than one on another switch. */
static enum sim_rule charge(struct ledger *ledger, struct ledger_start *start)
{
	enum sim_rule rule = SIM_RULE_NEVER_ARMED;

	for (unsigned i = 0; i < ledger->arming_count && rule != SIM_RULE_NONE; i++) {
		struct ledger_arming *arming = &ledger->armings[i];

		if (!is_candidate(ledger, arming, start) ||
			(start->arming != NULL && is_open(start->arming, start) &&
				(!is_open(arming, start) ||
					(ledger_site_selects(ledger, start->arming, start) &&
						!ledger_site_selects(ledger, arming, start)))))
			continue;
		start->arming = arming;
		rule = judge_arming(ledger, arming, start);
	}
	if (start->arming == NULL)
		return rule;
	start->arming->permitted_writes += has_permit(start);
	start->arming->numbered_writes += start->has_number;
	if (has_permit(start) && start->arming->permitted_disk == 0)
		start->arming->permitted_disk = start->disk;
	if (start->arming->first_writer == NULL)
		start->arming->first_writer = start;
	return rule;
}

static void report_write(
	struct ledger *ledger, const struct ledger_start *start, enum sim_rule rule)
{
	if (rule != SIM_RULE_NONE)
		sim_rule_violate(ledger->sim, rule, start->evidence.machine,
			"is erased by profile %s, which it loaded at %.3f s %s card %u",
			ledger_profile_name(start->profile), seconds(start->script.until_us),
			start->is_from_medium ? "from virtual media, with" : "through",
			start->evidence.card);
}

void ledger_on_write(struct ledger *ledger, struct ledger_start *start)
{
	enum sim_rule rule = start->profile < LEDGER_USUAL
				     ? charge(ledger, start)
				     : ledger_site_judge_unarmed(ledger, start);
	enum sim_rule lock = ledger_site_judge_lock(ledger, start->arming, start);

	start->has_written = true;
	if (lock != SIM_RULE_NONE && start->profile == LEDGER_KICKSTART)
		lock = SIM_RULE_LOCK_KERNEL_ARGUMENTS;
	if (lock != SIM_RULE_NONE && start->profile == LEDGER_OPAQUE)
		lock = start->script.from_us > ledger->upgrade.until_us ? SIM_RULE_LOCK_UNKNOWN
									: SIM_RULE_NONE;
	report_write(ledger, start, lock);
	report_write(ledger, start, ledger_judge_kept_lock(ledger, start));
	report_write(ledger, start, rule);
}

/* A stop lets an installer finish its disk, but not begin another one. */
void ledger_on_second_write(struct ledger *ledger, const struct ledger_start *start)
{
	enum sim_rule rule = SIM_RULE_NEVER_ARMED;

	for (unsigned i = 0; i < ledger->arming_count && rule != SIM_RULE_NONE; i++) {
		const struct ledger_arming *arming = &ledger->armings[i];

		if (!is_candidate(ledger, arming, start))
			continue;
		rule = start->second_permit.from_us >= arming->permits.us ? arming->permits.rule
		       : arming->spared_disk != 0                         ? SIM_RULE_OTHER_DISK
									  : SIM_RULE_NONE;
	}
	report_write(ledger, start, rule);
}

/* The success also ends a repetition of the same command that has met the running installer. A
 * higher serial, or a change of the host or the profile, asks for another installation. So does a
 * command after the time limit has failed the try. */
void ledger_on_success(struct ledger *ledger, const struct ledger_start *start, uint64_t now_us)
{
	struct ledger_arming *arming = start->arming;

	if (arming == NULL)
		return;
	bool was_stopped = arming->permits.us != LEDGER_NEVER;
	stop(arming, (struct ledger_end){now_us, SIM_RULE_AFTER_SUCCESS});
	if (was_stopped || arming->rollout != 0 ||
		!ledger_site_is_unchanged(ledger, arming->machine,
			(struct ledger_interval){start->script.from_us, now_us}))
		return;
	while ((arming = next_of_host(ledger, arming, arming->host.id)) != NULL &&
		!arming->has_serial && arming->rollout == 0 && arming->profile == start->profile)
		if (arming->time.until_us <= start->reported_us &&
			arming->time.until_us < start->script.from_us + ledger_try_us(ledger))
			stop(arming, (struct ledger_end){now_us, SIM_RULE_SUCCESS_DISCARDED});
}

/* Explores every sequence of events of one host's one-time boots, and checks P10 after each event.
 *
 * A world has the record, a ledger of what the operator was told, and what the machine has done. The
 * rules compare the answers of once_step() with the ledger and the machine, never with the record's
 * own flags. Worlds that differ only in times, texts and numbers of boots count as one, so the search
 * reaches a fixed point. A failure prints the shortest sequence that leads to it. */
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/msg/msg_copy.h"
#include "tests/unit/store/model/once_world.h"

#include <sys/param.h>

#define SET_SLOTS (1u << 17) /* twice the largest number of worlds */

/* ---- the operator */

static Pxe__Once request_of(const struct world *w, enum kind kind)
{
	Pxe__Once request = PXE__ONCE__INIT;

	request.host = text_of("n1");
	request.profile = text_of(profiles[kind].name);
	request.serial = w->once != NULL ? w->once->serial : 0;
	return request;
}

/* The command adds its tries to those that have begun. Each further number of them would only multiply
 * the worlds, so the sum stays at two. */
static bool repeat_arming(struct world *w, struct once_event event, Pxe__Once *request)
{
	if (w->ledger.tries > 1)
		return false;
	request->tries_max = 1;
	require(w,
		w->ledger.is_open && w->ledger.armed == event.load.hash && w->system.permits == 0,
		"only the same installer keeps its try, and only before its permit");
	require(w, step(w, event), "a host can always be armed");
	return true;
}

static bool arm(struct world *w, unsigned kind)
{
	struct once_event event = event_of(ONCE_ON_ARM);
	Pxe__Once request = request_of(w, kind);
	struct system *system = &w->system;
	const bool repeats =
		once_is_open(w->once) && !profiles[kind].secrets &&
		(kind == system->kind || kind == w->ledger.current || kind == w->ledger.armed);

	request.tries_max = 2;
	request.armed_ms = w->now_ms;
	request.secrets = profiles[kind].secrets;
	request.awaits_system = kind == SECRET;
	event.other = &request;
	event.load = load_of(kind, kind);
	if (once_keeps_try(w->once, &event, w->now_ms))
		return repeat_arming(w, event, &request);
	system->may_complete = system->may_complete && repeats;
	system->must_complete = system->must_complete && repeats && system->is_running &&
				system->kind == kind && w->once->last_try != NULL &&
				w->once->last_try->profile_hash == kind && kind == w->ledger.armed;
	system->is_of_arming = false;
	require(w, step(w, event), "a host can always be armed");
	w->ledger = (struct ledger){(uint8_t)kind, (uint8_t)kind, 2, .is_open = true};
	return true;
}

static bool record_serial(struct world *w, unsigned unused)
{
	struct once_event event = event_of(ONCE_ON_SERIAL);
	Pxe__Once request = request_of(w, ASKS);

	(void)unused;
	if (once_is_open(w->once))
		return false;
	request.serial = 1;
	event.other = &request;
	(void)step(w, event);
	w->ledger = (struct ledger){.armed = ASKS, .current = ASKS};
	w->system.is_of_arming = w->system.may_complete = w->system.must_complete = false;
	require(w, once_phase(w->once) == ONCE_PHASE(NOT_ARMED), "a bare serial is no result");
	return true;
}

static bool may_be_writing(const struct system *system)
{
	return system->is_running && !system->has_reported && profiles[system->kind].erases &&
	       system->kind != MENU && (!profiles[system->kind].asks || system->permits != 0);
}

static void check_cancel(struct world *w)
{
	const Pxe__Cancelled told = once_judge_cancel(w->once, false);

	require(w, told != PXE__CANCELLED__CANCELLED_UNKNOWN, "a cancel says if it came in time");
	if (told != PXE__CANCELLED__CANCELLED_PERMITTED &&
		told != PXE__CANCELLED__CANCELLED_MAY_ERASE)
		require(w, !w->ledger.has_written && !may_be_writing(&w->system),
			"a cancel is in time only if no disk was written to");
}

static bool stop(struct world *w, unsigned cause)
{
	struct once_event event = event_of(ONCE_ON_STOP);
	const bool was_open = once_is_open(w->once);

	event.cause = cause;
	const bool is_stopped = step(w, event);

	require(w, is_stopped || !was_open, "an open boot can be stopped");
	if (cause == ONCE_STOP(CANCEL) && is_stopped)
		check_cancel(w);
	if (cause == ONCE_STOP(CHANGE))
		w->system.may_complete = w->system.must_complete = false;
	close_ledger(w);
	return true;
}

/* A variable of a group changes what a profile does, but causes no event. */
static bool edit(struct world *w, unsigned is_noticed)
{
	struct once_event event = event_of(ONCE_ON_CHANGE);
	struct ledger *ledger = &w->ledger;

	if (!once_is_open(w->once) || ledger->current != ledger->armed ||
		profiles[ledger->armed].edited == NOTHING || (!is_noticed && ledger->armed != LIVE))
		return false;
	ledger->current = (uint8_t)profiles[ledger->armed].edited;
	event.load = load_of(ledger->armed, ledger->current);
	if (is_noticed)
		(void)step(w, event);
	if (is_noticed && !profiles[ledger->armed].erases)
		close_ledger(w);
	w->system.must_complete = w->system.must_complete && w->system.is_of_arming;
	w->system.may_complete = w->system.may_complete && w->system.is_of_arming;
	w->system.must_ask = false;
	return true;
}

/* The host is removed, and its machine becomes a new host, perhaps after it has loaded an installer. */
static bool replace_host(struct world *w, unsigned restarts)
{
	if (w->once == NULL)
		return false;
	(void)step(w, event_of(ONCE_ON_DETACH));
	if (restarts) {
		(void)step(w, event_of(ONCE_ON_USUAL));
		require(w, !once_may_run_detached(w->once), "a usual installer gets its permit");
		w->system = (struct system){0};
	}
	struct once_event event = event_of(ONCE_ON_INHERIT);

	event.other = w->once;
	(void)step(w, event);
	(void)stop(w, ONCE_STOP(CHANGE));
	close_ledger(w);
	require(w, once_is_withdrawn(w->once), "a new host inherits no result");
	return true;
}

/* The host gets a machine that is writing its disk for another host. Only that machine is followed. */
static bool gain_installer(struct world *w, unsigned unused)
{
	struct once_event event = event_of(ONCE_ON_INHERIT);
	Pxe__OnceTry last = PXE__ONCE_TRY__INIT;
	Pxe__Once other = PXE__ONCE__INIT;

	(void)unused;
	if (w->once == NULL || once_is_under_way(w->once))
		return false;
	other.state = PXE__ONCE_STATE__ONCE_CLAIMED;
	other.armed_ms = last.armed_ms = w->token_ms = w->token_ms != 0 ? w->token_ms : w->now_ms;
	other.tries = last.number = w->attempt = 1;
	other.may_run = last.has_permit = true;
	event.other_erases = true;
	last.erases = PXE__ERASES__ERASES_YES;
	last.asks_permit = YES;
	last.profile = other.profile = text_of("other");
	other.phase = ONCE_PHASE(ERASING);
	other.last_try = &last;
	event.other = &other;
	(void)step(w, event);
	w->system = (struct system){ASKS, .permits = 1, .is_running = true};
	w->kernel = w->now_ms;
	return true;
}

/* ---- the machine */

static void start_system(struct world *w, enum kind kind, bool is_known)
{
	const struct profile *profile = &profiles[kind];

	w->system = (struct system){(uint8_t)kind, .is_running = true, .is_of_arming = true,
		.has_unit = profile->adds_unit && is_known, .must_ask = profile->asks && is_known,
		.may_complete = true,
		.must_complete = is_known && profile->ends == PXE__ENDS__ENDS_REPORT};
	w->ledger.has_written = w->ledger.has_written || may_be_writing(&w->system);
}

static bool claim(struct world *w, enum kind name, enum kind kind)
{
	struct once_event event = event_of(ONCE_ON_CLAIM);
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;
	char boot[24];

	message.boot = number(w->boot, boot);
	message.item = text_of(name != w->ledger.armed ? profiles[name].name : "");
	message.reports_first_boot = profiles[kind].adds_unit;
	event.claim = &message;
	event.load = load_of(name, kind);
	return once_is_open(w->once) && step(w, event);
}

static void count_try(struct world *w)
{
	require(w, w->ledger.is_open, "no try begins after a stop or a result");
	w->attempt = ++w->ledger.tries;
	require(w, w->ledger.tries <= w->ledger.tries_max, "at most --tries tries begin");
	w->ledger.may_permit = true;
	w->kernel = w->now_ms;
}

static bool restart(struct world *w, unsigned unused)
{
	struct ledger *ledger = &w->ledger;
	const bool is_due = ledger->is_open && ledger->tries == 0 &&
			    !profiles[ledger->armed].secrets && ledger->current == ledger->armed;
	const uint64_t boot = w->boot;

	(void)unused;
	w->system.is_running = false;
	w->boot = w->now_ms;
	if (!claim(w, ledger->armed, ledger->current)) {
		require(w, !is_due, "an armed host gets its profile");
		w->boot = boot;
		close_ledger(w);
		return true;
	}
	require(w, profiles[ledger->armed].erases || !profiles[ledger->current].erases,
		"only a host that was armed for an erasure loads one");
	count_try(w);
	w->token_ms = w->once->armed_ms;
	const bool follows_unknown = ledger->tries > 1 && !w->system.must_ask;

	start_system(w, ledger->current, true);
	/* The record of a try also stands for an earlier one that may have asked for no permit. */
	w->system.must_ask = w->system.must_ask && !follows_unknown;
	return true;
}

static bool load_usual_installer(struct world *w, unsigned unused)
{
	(void)unused;
	if (once_is_open(w->once))
		return false;
	(void)step(w, event_of(ONCE_ON_USUAL));
	w->system = (struct system){0};
	close_ledger(w);
	return true;
}

#define BY_GRUB 0x100 /* it starts an item without a claim */

static bool choose_item(struct world *w, unsigned argument)
{
	const enum kind item = argument & 0xff;
	const bool claims = (argument & BY_GRUB) == 0;

	if (w->system.kind != MENU || !w->system.is_running || !w->system.is_of_arming ||
		once_phase(w->once) != ONCE_PHASE(LOADING))
		return false;
	if (claims && once_is_overdue(w->once, w->now_ms)) {
		require(w, !claim(w, item, item), "a menu starts nothing after its time limit");
		close_ledger(w);
		return true;
	}
	if (claims && !w->ledger.is_open && load_of(item, item).erases == PXE__ERASES__ERASES_YES) {
		require(w, !claim(w, item, item), "a stopped menu starts no installer");
		return true;
	}
	if (claims)
		require(w, claim(w, item, item), "a one-time menu starts its items");
	start_system(w, item, claims);
	w->system.must_complete = w->system.must_complete && w->ledger.tries == 1;
	return true;
}

/* A system fetches its answers long after the claim. */
static bool fetch_edited_answers(struct world *w, unsigned unused)
{
	struct system *system = &w->system;

	(void)unused;
	if (!system->is_running || !system->is_of_arming || system->kind != w->ledger.armed ||
		w->ledger.armed == LIVE || !once_is_under_way(w->once))
		return false;
	system->kind = w->ledger.current;
	w->ledger.has_written = w->ledger.has_written || may_be_writing(system);
	return true;
}

static bool fetch_secrets(struct world *w, unsigned unused)
{
	struct once_event event = event_of(ONCE_ON_GIVE);
	Pxe__BootGive give = PXE__BOOT_GIVE__INIT;

	(void)unused;
	if (!once_is_under_way(w->once) || !w->once->secrets || !w->system.is_running ||
		once_is_overdue(w->once, w->now_ms))
		return false;
	event.give = &give;
	w->system.has_secrets = step(w, event);
	w->ledger.tries_max = w->ledger.tries;
	return true;
}

#define NEW_KERNEL 4 /* the installer has restarted without its boot loader */

static bool ask_permit(struct world *w, unsigned argument)
{
	struct once_event event = event_of(ONCE_ON_PERMIT);
	Pxe__BootPermit permit = PXE__BOOT_PERMIT__INIT;
	Pxe__Disk disk = PXE__DISK__INIT;
	struct system *system = &w->system;
	const bool is_new = argument == NEW_KERNEL;
	const uint8_t bit = is_new ? 1 : (uint8_t)argument;
	const bool is_due = system->is_of_arming && w->ledger.is_open && !is_new &&
			    !once_is_overdue(w->once, w->now_ms) && once_is_under_way(w->once);
	char kernel[24];

	if (!system->is_running || !profiles[system->kind].asks ||
		(argument != 1 && system->permits == 0))
		return false;
	disk.name = text_of(bit == 1 ? "sda" : "sdb");
	permit.disk = &disk;
	permit.boot_id = number(is_new ? w->now_ms : w->kernel, kernel);
	event.permit = &permit;
	if (!step(w, event)) {
		require(w, !is_due, "the installer of an open boot gets its permit");
		system->is_running = !is_new;
		return true;
	}
	require(w, system->is_of_arming, "only the installer of the newest arming gets a permit");
	if (is_new) {
		count_try(w);
		system->permits = 0;
		system->has_reported = false;
	}
	require(w, (system->permits & bit) != 0 || w->ledger.may_permit,
		"no erasure begins after a stop or a result");
	system->permits |= bit;
	w->ledger.has_written = true;
	return true;
}

static bool send_report(struct world *w, enum once_event_kind kind, Pxe__BootEnd end)
{
	struct once_event event = event_of(kind);
	Pxe__FirstBoot success = PXE__FIRST_BOOT__INIT;

	success.state = FIRST_BOOT(SUCCEEDED);
	if (end.first_boot == NULL)
		end.first_boot = &success;
	event.end = &end;
	event.takes_late_result = true;
	event.cause = ONCE_STOP(TIME_LIMIT);
	return step(w, event);
}

static Pxe__BootEnd report_of(const struct world *w, char boot[24])
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.once_ms = w->token_ms;
	end.attempt = w->attempt;
	if (profiles[w->system.kind].secrets) {
		end.armed_ms = w->token_ms;
		end.boot = number(w->boot, boot);
	}
	return end;
}

/* The old system may report a success too, if the installer has never started. */
static void check_success(struct world *w, bool was_installed)
{
	const struct system *system = &w->system;
	const struct profile *profile = &profiles[system->kind];
	const bool has_all = (system->permits != 0 || !profile->asks) &&
			     (system->has_secrets || !profile->secrets);

	if (!was_installed && is_installed(w->once))
		require(w,
			system->may_complete && (system->permits != 0 || !system->must_ask) &&
				(system->has_secrets || !profile->secrets),
			"\"installed\" is said only of a complete installation");
	if (system->must_complete && has_all && !system->has_reported)
		require(w, is_installed(w->once), "the success of the newest try counts");
}

static bool report(struct world *w, unsigned kind)
{
	const bool was_installed = is_installed(w->once), was_open = once_is_open(w->once);
	const bool is_result = kind == ONCE_ON_SUCCESS || kind == ONCE_ON_FAILURE;
	struct system *system = &w->system;
	char boot[24];
	Pxe__BootEnd end = report_of(w, boot);

	if (system->kind == NOTHING || (kind == ONCE_ON_RESTART && system->is_running))
		return false;
	end.is_assumed = kind == ONCE_ON_FAILURE && was_installed;
	const bool is_taken = send_report(w, kind, end);

	if (kind == ONCE_ON_SUCCESS)
		check_success(w, was_installed);
	if (kind == ONCE_ON_FAILURE && is_taken && system->is_of_arming)
		require(w, !is_installed(w->once), "a failure is not shown as installed");
	system->has_reported = system->has_reported || is_result;
	if (was_open && !once_is_open(w->once))
		w->ledger.is_open = false;
	if (is_result && is_taken && system->is_of_arming)
		close_ledger(w);
	return true;
}

/* Everything but the report itself, and the end of the wait for it. */
static bool is_same_boot(const Pxe__Once *before, const Pxe__Once *after)
{
	Pxe__Once rest = *after;

	rest.first_boot = before->first_boot;
	rest.awaits_system = before->awaits_system;
	rest.system_ms = before->system_ms;
	return msg_equal(&before->base, &rest.base);
}

/* Any system may send it at any time, because its unit does not know what the cluster has recorded. */
static bool report_first_boot(struct world *w, unsigned state)
{
	const Pxe__Once *before = w->once;
	const struct system *system = &w->system;
	Pxe__FirstBoot result = PXE__FIRST_BOOT__INIT;
	char boot[24];
	Pxe__BootEnd end = report_of(w, boot);

	if (before == NULL || system->kind == NOTHING)
		return false;
	result.state = state;
	end.first_boot = &result;
	const bool is_taken = send_report(w, ONCE_ON_FIRST_BOOT, end);

	require(w, is_same_boot(before, w->once), "a first boot changes no phase, try or permit");
	require(w,
		!is_taken ||
			(once_phase(before) == ONCE_PHASE(SUCCEEDED) && before->first_boot == NULL),
		"only the first report after a success counts");
	require(w, !is_taken || w->once->first_boot->state == state,
		"it is recorded as it was sent");
	if (system->has_unit && system->may_complete && is_installed(before))
		require(w, w->once->first_boot != NULL,
			"the installed system's report is recorded");
	/* Any other system would only multiply the worlds. */
	return system->has_unit;
}

/* The boot fails and permits nothing more, but its installer may still report a success. */
static bool show_dialog(struct world *w, unsigned unused)
{
	const bool was_installed = is_installed(w->once),
		   was_under_way = once_is_under_way(w->once);
	struct system *system = &w->system;
	char boot[24];
	Pxe__BootEnd end = report_of(w, boot);

	(void)unused;
	if (system->kind == NOTHING || (profiles[system->kind].asks && system->permits == 0))
		return false;
	end.is_waiting = true;
	const bool is_taken = send_report(w, ONCE_ON_FAILURE, end);

	if (is_taken && was_under_way) {
		require(w, once_phase(w->once) == ONCE_PHASE(FAILED), "a dialog fails the boot");
		close_ledger(w);
	}
	if (system->permits != 0)
		require(w, is_installed(w->once) == was_installed,
			"a late dialog undoes no success");
	return true;
}

static bool switch_off(struct world *w, unsigned unused)
{
	(void)unused;
	w->system.is_running = false;
	return true;
}

static bool send_inventory(struct world *w, unsigned unused)
{
	(void)unused;
	if (!once_awaits_inventory(w->once))
		return false;
	require(w, step(w, event_of(ONCE_ON_INVENTORY)), "an inventory ends an inspection");
	close_ledger(w);
	return true;
}

static bool wait_long(struct world *w, unsigned unused)
{
	(void)unused;
	w->now_ms += 7 * HOUR_MS;
	return true;
}

static bool check_time_limit(struct world *w, unsigned unused)
{
	const bool is_overdue = w->once != NULL && once_is_overdue(w->once, w->now_ms);
	const bool is_taken = send_report(w, ONCE_ON_STOP, (Pxe__BootEnd)PXE__BOOT_END__INIT);

	(void)unused;
	require(w, is_taken == is_overdue, "the time limit ends a boot when it has passed");
	if (is_taken)
		close_ledger(w);
	return true;
}

#define MOVE(make, argument)                                                                       \
	{                                                                                          \
#make " " #argument, make, argument                                                \
	}

static const struct move moves[] = {MOVE(arm, ASKS), MOVE(arm, BLIND), MOVE(arm, QUIET_ASKS),
	MOVE(arm, QUIET_BLIND), MOVE(arm, LIVE), MOVE(arm, INSPECT), MOVE(arm, MENU),
	MOVE(arm, SECRET), MOVE(arm, SECRET_LIVE), MOVE(record_serial, 0),
	MOVE(stop, ONCE_STOP(CANCEL)), MOVE(stop, ONCE_STOP(LOCK)), MOVE(stop, ONCE_STOP(ROLLOUT)),
	MOVE(stop, ONCE_STOP(GIVEN_UP)), MOVE(stop, ONCE_STOP(CHANGE)),
	MOVE(stop, ONCE_STOP(RECOVERY)), MOVE(edit, true), MOVE(edit, false),
	MOVE(replace_host, false), MOVE(replace_host, true), MOVE(gain_installer, 0),
	MOVE(restart, 0), MOVE(switch_off, 0), MOVE(load_usual_installer, 0),
	MOVE(choose_item, ASKS), MOVE(choose_item, BLIND), MOVE(choose_item, LIVE),
	MOVE(choose_item, ASKS | BY_GRUB), MOVE(choose_item, BLIND | BY_GRUB),
	MOVE(fetch_edited_answers, 0), MOVE(fetch_secrets, 0), MOVE(ask_permit, 1),
	MOVE(ask_permit, 2), MOVE(ask_permit, NEW_KERNEL), MOVE(report, ONCE_ON_PROGRESS),
	MOVE(report, ONCE_ON_ADDRESS), MOVE(report, ONCE_ON_SUCCESS), MOVE(report, ONCE_ON_FAILURE),
	MOVE(report, ONCE_ON_RESTART), MOVE(report, ONCE_ON_SYSTEM), MOVE(send_inventory, 0),
	MOVE(report_first_boot, FIRST_BOOT(SUCCEEDED)), MOVE(report_first_boot, FIRST_BOOT(FAILED)),
	MOVE(wait_long, 0), MOVE(check_time_limit, 0), MOVE(show_dialog, 0)};

/* ---- what must change nothing */

static void probe(
	const struct world *from, enum once_event_kind kind, Pxe__BootEnd end, const char *rule)
{
	struct world w = *from;

	w.parent = from;
	w.move = &(struct move){.name = "another report"};
	require(&w, !send_report(&w, kind, end), rule);
	require(&w, w.once == from->once, rule);
	set_record(&w, NULL);
}

static void probe_record(const struct world *w)
{
	const Pxe__Once published = once_published(w->once);
	struct world noted = *w;
	char boot[24];

	require(w,
		(published.state == PXE__ONCE_STATE__ONCE_DONE) ==
			(published.phase == ONCE_PHASE(SUCCEEDED)),
		"ONCE_DONE is shown only for a success");
	for (enum once_event_kind kind = ONCE_ON_PROGRESS; kind <= ONCE_ON_FIRST_BOOT; kind++) {
		Pxe__BootEnd end = report_of(w, boot);

		end.once_ms = w->now_ms + 1;
		probe(w, kind, end, "a report of another arming changes nothing");
		end = report_of(w, boot);
		end.attempt += 2;
		probe(w, kind, end, "a report of another try changes nothing");
		end = report_of(w, boot);
		end.arrived_ms = 1;
		if (w->once->given_ms != 0 && (kind == ONCE_ON_ADDRESS || kind == ONCE_ON_SUCCESS))
			probe(w, kind, end, "a success from before the secrets changes nothing");
		end.arrived_ms = 0;
		end.is_assumed = true;
		if (!once_expects_report(w->once, w->now_ms) && kind != ONCE_ON_FIRST_BOOT)
			probe(w, kind, end,
				"a report that may be the old system's changes nothing");
		end.armed_ms = 0;
		end.is_assumed = false;
		if (w->once->secrets && w->system.may_complete && kind != ONCE_ON_RESTART &&
			kind != ONCE_ON_SYSTEM)
			probe(w, kind, end, "a report without the ticket changes nothing");
	}
	noted.parent = w;
	(void)step(&noted, event_of(ONCE_ON_NOTE));
	require(&noted, !once_is_open(noted.once), "the note of a claim arms nothing");
	set_record(&noted, NULL);
}

static bool request_answers(struct world *w, bool by_installer)
{
	struct once_event event = event_of(ONCE_ON_ANSWERS);
	Pxe__BootClaim request = PXE__BOOT_CLAIM__INIT;

	request.for_answers = true;
	request.by_installer = by_installer;
	event.claim = &request;
	event.load = load_of(w->ledger.armed, w->ledger.current);
	return step(w, event);
}

static struct world branch_of(const struct world *w)
{
	struct world branch = *w;

	branch.parent = w;
	return branch;
}

static void probe_late_answers(const struct world *from)
{
	struct world late = branch_of(from);

	if (once_is_overdue(from->once, from->now_ms))
		require(&late, !request_answers(&late, true), "an overdue boot gets no answers");
	set_record(&late, NULL);
}

/* The machine fetches those answers, from its old system or from another medium. */
static void probe_uncounted_answers(const struct world *from)
{
	struct world served = branch_of(from);
	Pxe__BootEnd end = PXE__BOOT_END__INIT;
	const bool gets_token = once_answers_begin_try(served.once, served.now_ms);

	require(&served, request_answers(&served, true) && request_answers(&served, true),
		"an armed host gets its answers");
	require(&served, once_phase(served.once) == ONCE_PHASE(ARMED) && served.once->tries == 0,
		"answers use no try and end no arming");
	struct world w = branch_of(&served);

	w.ledger.has_written = true;
	(void)stop(&w, ONCE_STOP(CANCEL));
	set_record(&w, served.once);
	end.arrived_ms = w.now_ms;
	end.is_assumed = true;
	(void)send_report(&w, ONCE_ON_SUCCESS, end);
	require(&w, once_phase(w.once) == ONCE_PHASE(FAILED),
		"a success without the token is not believed");
	end.once_ms = served.once->armed_ms;
	for (unsigned kind = ONCE_ON_SUCCESS; gets_token && kind <= ONCE_ON_FAILURE; kind++) {
		set_record(&w, served.once);
		(void)send_report(&w, kind, end);
		require(&w,
			!once_is_open(w.once) && is_installed(w.once) == (kind == ONCE_ON_SUCCESS),
			"a result with the token counts");
	}
	set_record(&w, NULL);
	set_record(&served, NULL);
}

/* The command is repeated while the installer is loading. That installer continues, or has died. */
static void probe_repetition(const struct world *from, bool has_died)
{
	struct world w = branch_of(from);
	Pxe__Once request = request_of(&w, ASKS);
	struct once_event event = event_of(ONCE_ON_ARM);

	(void)restart(&w, 0);
	request.tries_max = 1;
	request.armed_ms = ++w.now_ms;
	event.other = &request;
	event.load = load_of(ASKS, ASKS);
	(void)step(&w, event);
	if (has_died)
		(void)restart(&w, 0);
	require(&w, ask_permit(&w, 1) && w.system.permits != 0,
		"a repeated command stops no installer");
	w.boot = ++w.now_ms;
	require(&w, !claim(&w, ASKS, ASKS), "the repeated command erases at most --tries times");
	set_record(&w, NULL);
}

static void probe_unnumbered_boot(const struct world *from)
{
	struct world w = branch_of(from);
	struct once_event event = event_of(ONCE_ON_CLAIM);
	const Pxe__BootClaim unnumbered = PXE__BOOT_CLAIM__INIT;

	event.claim = &unnumbered;
	event.load = load_of(BLIND, BLIND);
	require(&w,
		step(&w, event) && request_answers(&w, true) &&
			!once_is_of_boot(w.once, "", w.now_ms),
		"a restart after the answers is another try");
	set_record(&w, NULL);
}

/* The command was repeated. A node acknowledges the installer's success from its journal, and an edit
 * of the profile is committed first. */
static void probe_overtaken_success(const struct world *from)
{
	struct world w = branch_of(from);
	struct once_event change = event_of(ONCE_ON_CHANGE);
	char boot[24];
	Pxe__BootEnd end = report_of(&w, boot);

	change.load = load_of(w.ledger.armed, profiles[w.ledger.armed].edited);
	end.arrived_ms = w.now_ms++;
	(void)step(&w, change);
	struct world late = branch_of(&w);

	(void)send_report(&late, ONCE_ON_SUCCESS, end);
	require(&late, !once_is_open(late.once), "an acknowledged success ends the arming");
	require(&late, is_installed(late.once) == (w.system.permits != 0),
		"after an edit, only a permit proves the installation");
	set_record(&late, w.once);
	end.arrived_ms = w.now_ms;
	(void)send_report(&late, ONCE_ON_SUCCESS, end);
	require(&late, once_is_open(late.once), "an edit before the success asks for another job");
	set_record(&late, NULL);
	set_record(&w, NULL);
}

static void probe_arming(const struct world *w)
{
	if (once_phase(w->once) != ONCE_PHASE(ARMED) || w->ledger.current != w->ledger.armed)
		return;
	if (w->system.must_complete && profiles[w->ledger.armed].edited != NOTHING)
		probe_overtaken_success(w);
	if (w->ledger.armed == ASKS && w->ledger.is_open) {
		probe_repetition(w, false);
		probe_repetition(w, true);
	}
	if ((w->ledger.armed != BLIND && w->ledger.armed != QUIET_BLIND) ||
		!once_answers_are_unrecorded(w->once, w->now_ms))
		return;
	probe_uncounted_answers(w);
	if (w->ledger.armed == BLIND)
		probe_unnumbered_boot(w);
}

/* ---- the search */

/* All that later steps can tell about the record. */
static uint64_t key_of_record(const struct world *w)
{
	const Pxe__Once *o = w->once;

	if (o == NULL)
		return 0;
	const Pxe__OnceTry last = once_last_try(o);
	const bool is_open = once_is_open(o), erases_late = once_may_erase_late(o, w->now_ms);
	const bool is_own = last.armed_ms != 0 && !last.superseded;
	const uint64_t facts[] = {o->phase,
		once_phase(o) == ONCE_PHASE(CANCELLED) || once_phase(o) == ONCE_PHASE(NOT_ARMED)
			? once_stop_cause(o) == ONCE_STOP(CHANGE)
			: (is_open || erases_late) && once_stop_cause(o) != ONCE_STOP(NONE),
		once_is_installation(o) && (is_own || !once_is_withdrawn(o)),
		is_open ? o->erases : 0, is_open || erases_late ? o->tries : 0,
		is_open ? o->tries_max : 0, (is_open || erases_late) && o->n_erasures > 0,
		is_own && o->secrets, is_own && o->given_ms != 0, once_awaits_system(o),
		once_is_overdue(o, w->now_ms), once_may_still_fail(o, w->now_ms), erases_late,
		last.armed_ms != 0, is_own, is_own && is_open ? last.profile_hash : 0, last.erases,
		last.asks_permit, last.has_permit != 0, is_open && last.is_kept, last.end,
		is_own && last.reports_first_boot,
		o->first_boot != NULL ? o->first_boot->state : 0};

	return hash_mixed(facts, sizeof facts, 0);
}

/* Clears what no rule can ask about any more, so that more worlds are alike. */
static void simplify(struct world *w)
{
	struct ledger *ledger = &w->ledger;
	struct system *system = &w->system;
	const bool has_ended = !once_is_open(w->once) && !once_may_erase_late(w->once, w->now_ms);

	if (has_ended && !ledger->is_open)
		*ledger = (struct ledger){.armed = NOTHING, .current = NOTHING};
	system->permits = system->permits != 0 && !once_is_under_way(w->once) && has_ended
				  ? 1
				  : system->permits;
	system->must_complete = system->must_complete && !system->has_reported;
	if (system->may_complete || !(has_ended || !system->is_of_arming) || is_installed(w->once))
		return;
	*system = (struct system){.kind = system->kind == NOTHING ? NOTHING
					  : profiles[system->kind].asks || !may_be_writing(system)
						  ? ASKS
						  : BLIND,
		.permits = may_be_writing(system) && system->permits != 0,
		.is_running = true};
}

/* Returns whether the key is new. Among so few keys of 64 bits, a collision is out of the question. */
static bool add_key(uint64_t *set, uint64_t key)
{
	size_t at = key % SET_SLOTS;

	while (set[at] != 0 && set[at] != key)
		at = (at + 1) % SET_SLOTS;
	const bool is_new = set[at] == 0;

	set[at] = key;
	return is_new;
}

struct search {
	struct world *worlds;
	size_t count;
	uint64_t *world_keys, *record_keys;
};

static void try_move(struct search *search, const struct world *from, const struct move *move)
{
	struct world w = *from;

	w.parent = from;
	w.move = move;
	w.now_ms++;
	const bool is_made = move->make(&w, move->argument);

	simplify(&w);
	const uint64_t record_key = key_of_record(&w);
	const uint64_t key = hash_mixed(
		&w.system, sizeof w.system, hash_mixed(&w.ledger, sizeof w.ledger, record_key));

	if (!is_made || !add_key(search->world_keys, key)) {
		set_record(&w, NULL);
		return;
	}
	if (w.once != NULL && w.once == from->once)
		w.once = msg_copy(&w.once->base);
	assert_true(search->count < SET_SLOTS / 2);
	search->worlds[search->count++] = w;
	if (w.once != NULL && add_key(search->record_keys, record_key))
		probe_record(&w);
	probe_arming(&w);
	probe_late_answers(&w);
}

static void every_sequence_of_events_keeps_the_promises(void **state)
{
	struct search search = {calloc(SET_SLOTS / 2, sizeof(struct world)), 1,
		calloc(SET_SLOTS, sizeof(uint64_t)), calloc(SET_SLOTS, sizeof(uint64_t))};

	(void)state;
	assert_true(
		search.worlds != NULL && search.world_keys != NULL && search.record_keys != NULL);
	assert_true(once_table_count <= ARRAY_COUNT(is_reached));
	search.worlds[0] = (struct world){.now_ms = KIT_START_MS};
	for (size_t i = 0; i < search.count; i++)
		for (size_t k = 0; k < ARRAY_COUNT(moves); k++)
			try_move(&search, &search.worlds[i], &moves[k]);
	print_message("%zu worlds, %zu steps\n", search.count, step_count);
	for (size_t i = 0; i < search.count; i++)
		pxe__once__free_unpacked(search.worlds[i].once, NULL);
	free(search.worlds);
	free(search.world_keys);
	free(search.record_keys);
	for (size_t i = 0; i < once_table_count; i++)
		if (!is_reached[i])
			fail_msg("row %zu of the table, for event %d, is never used", i,
				(int)once_table[i].event);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_sequence_of_events_keeps_the_promises),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "node/tracking/timeline/timeline_verdict.h"

#include "proto/wording/event_text.h"

#include <string.h>
#include <sys/param.h>

void timeline_verdict_init(struct timeline_verdict *verdict)
{
	*verdict =
		(struct timeline_verdict){.state = BOOT_STATE(RUNNING), .traits = TIMELINE_CUSTOM};
}

bool timeline_verdict_is_up(const struct timeline_verdict *verdict)
{
	return verdict->state == BOOT_STATE(UP) || verdict->state == BOOT_STATE(REPORTED) ||
	       verdict->state == BOOT_STATE(INSTALLED);
}

static bool has_system(const struct timeline_verdict *verdict)
{
	return timeline_verdict_is_up(verdict) || verdict->state == BOOT_STATE(INSTALLING);
}

static bool installs(const struct timeline_verdict *verdict)
{
	return (verdict->traits & TIMELINE_INSTALLS) != 0;
}

static bool needs_root(const struct timeline_verdict *verdict)
{
	return (verdict->traits & TIMELINE_NEEDS_ROOT) != 0;
}

static bool reports(const struct timeline_verdict *verdict)
{
	return (verdict->traits & TIMELINE_REPORTS) != 0;
}

/* A diskless system has requested an address or read its root, and is not up yet. */
static bool awaits_root(const struct timeline_verdict *verdict)
{
	return (verdict->finding.cause == BOOT_CAUSE(ROOT_NOT_READ) ||
		       verdict->finding.cause == BOOT_CAUSE(SYSTEM_NOT_UP)) &&
	       !has_system(verdict);
}

static void conclude(struct timeline_verdict *verdict, Pxe__BootCause cause)
{
	const Pxe__BootState state = timeline_cause_of(cause)->state;

	verdict->cause = cause;
	verdict->state = state;
	verdict->ended = state == BOOT_STATE(FAILED) || state == BOOT_STATE(NOTHING) ||
			 state == BOOT_STATE(TO_DISK) || state == BOOT_STATE(REPLACED);
}

struct timeline_verdict timeline_verdict_shown(const struct timeline_verdict *verdict)
{
	struct timeline_verdict shown = *verdict;

	if (verdict->needs_result && !verdict->has_result && timeline_verdict_is_up(verdict)) {
		shown.state = BOOT_STATE(UNKNOWN);
		shown.cause = BOOT_CAUSE(NO_RESULT);
	}
	return shown;
}

/* ---- a boot without a system */

static Pxe__BootCause cause_of_silence(const struct timeline_verdict *verdict)
{
	const Pxe__BootCause cause = verdict->finding.cause;

	if (verdict->finding.transfers > 0)
		return BOOT_CAUSE(TRANSFER_UNFINISHED);
	return cause == BOOT_CAUSE(SYSTEM_SILENT) && (verdict->traits & TIMELINE_UNHEARD) != 0
		       ? BOOT_CAUSE(HANDED_OVER)
		       : cause;
}

/* These follow from the configuration, so no missed event could contradict them. */
static bool is_certain(Pxe__BootCause cause)
{
	return cause == BOOT_CAUSE(LOCAL_DISK) || cause == BOOT_CAUSE(NO_PROFILE) ||
	       cause == BOOT_CAUSE(IGNORED) || cause == BOOT_CAUSE(SCRIPT_ERROR) ||
	       cause == BOOT_CAUSE(NO_LOADER) || cause == BOOT_CAUSE(HANDED_OVER);
}

static void conclude_silence(struct timeline_verdict *verdict, bool has_gap)
{
	const Pxe__BootCause cause = cause_of_silence(verdict);

	if (cause == BOOT_CAUSE(NONE) || (has_gap && !is_certain(cause)))
		conclude(verdict, BOOT_CAUSE(EVENTS_MISSED));
	else
		conclude(verdict, cause);
}

/* ---- the system */

/* A machine whose network boot has failed starts the system on its disk, which also requests an
 * address. Returns BOOT_CAUSE(NONE) if the system cannot be that of the profile. */
static Pxe__BootCause cause_of_system(const struct timeline_verdict *verdict, bool has_gap)
{
	const struct timeline_finding *finding = &verdict->finding;
	const Pxe__BootCause cause = cause_of_silence(verdict);

	if (cause == BOOT_CAUSE(SYSTEM_SILENT) || cause == BOOT_CAUSE(HANDED_OVER) ||
		cause == BOOT_CAUSE(TRANSFER_UNFINISHED) || (has_gap && !is_certain(cause)))
		return BOOT_CAUSE(SYSTEM_UP);
	/* The system itself may have requested the template that failed. */
	if (finding->rank == TIMELINE_RANK_INITRD && cause == BOOT_CAUSE(SCRIPT_ERROR))
		return BOOT_CAUSE(SYSTEM_UP);
	if (((verdict->traits & TIMELINE_CUSTOM) != 0 || finding->is_rpi) &&
		finding->rank > TIMELINE_RANK_ADDRESS && cause != BOOT_CAUSE(FILE_MISSING) &&
		cause != BOOT_CAUSE(CONFIG_MISSING) && cause != BOOT_CAUSE(LOADER_MISMATCH) &&
		timeline_cause_of(cause)->state == BOOT_STATE(STALLED))
		return BOOT_CAUSE(SYSTEM_UNPROVEN);
	return BOOT_CAUSE(NONE);
}

/* `reason` is the end of `text`. */
static void start_system(struct timeline_verdict *verdict, Pxe__BootCause cause, const char *text,
	const char *reason)
{
	conclude(verdict, cause);
	event_text_clean(text, verdict->finding.detail, sizeof verdict->finding.detail);
	verdict->finding.label_bytes =
		(uint8_t)strnlen(verdict->finding.detail, strlen(text) - strlen(reason));
	if (installs(verdict) && !verdict->has_result) {
		verdict->state = BOOT_STATE(INSTALLING);
		verdict->cause = BOOT_CAUSE(NONE);
	}
}

static void await_root(struct timeline_verdict *verdict, uint64_t since_ms)
{
	struct timeline_finding *finding = &verdict->finding;

	if (finding->cause == BOOT_CAUSE(SYSTEM_NOT_UP))
		return;
	finding->cause = verdict->has_root && reports(verdict) ? BOOT_CAUSE(SYSTEM_NOT_UP)
							       : BOOT_CAUSE(ROOT_NOT_READ);
	if (finding->cause == BOOT_CAUSE(SYSTEM_NOT_UP)) {
		finding->transfers = finding->label_bytes = 0;
		finding->detail[0] = '\0';
	}
	finding->since_ms = MAX(finding->since_ms, since_ms);
	verdict->state = BOOT_STATE(RUNNING);
	verdict->cause = finding->transfers > 0 ? BOOT_CAUSE(NONE) : finding->cause;
}

/* Returns true if the system that has requested an address counts as that of the profile. */
static bool accept_system(struct timeline_verdict *verdict, bool has_gap)
{
	const Pxe__BootCause cause = cause_of_system(verdict, has_gap);

	if (cause == BOOT_CAUSE(NONE))
		return false;
	if (needs_root(verdict)) {
		await_root(verdict, verdict->system_ms);
		return true;
	}
	start_system(verdict, cause, "", "");
	verdict->finding.since_ms = verdict->system_ms;
	return true;
}

static bool has_doubtful_system(const struct timeline_verdict *verdict)
{
	return !verdict->ended && verdict->system_ms != 0 && !has_system(verdict) &&
	       !awaits_root(verdict);
}

static void conclude_other_system(struct timeline_verdict *verdict)
{
	const Pxe__BootCause cause = verdict->finding.cause;

	if (cause == BOOT_CAUSE(MENU))
		conclude(verdict, BOOT_CAUSE(MENU_LEFT));
	else if (verdict->state == BOOT_STATE(RUNNING))
		conclude_silence(verdict, false);
	/* A custom script may have gone on without the file. */
	if (cause == BOOT_CAUSE(FILE_MISSING) && (verdict->traits & TIMELINE_CUSTOM) != 0)
		verdict->state = BOOT_STATE(UNKNOWN);
	verdict->ended = true;
}

/* The same rules as for the one-time boot's record (store/model/host/apply_boot.c). */
static void take_report(struct timeline_verdict *verdict, const Pxe__Event *event)
{
	if (verdict->has_result && !event->failed)
		return;
	verdict->has_result = event->failed || !event->interim;
	start_system(verdict,
		event->failed       ? BOOT_CAUSE(FAILURE_REPORTED)
		: installs(verdict) ? BOOT_CAUSE(INSTALLED)
				    : BOOT_CAUSE(REPORTED),
		event->text, timeline_event_detail(event));
	if (event->at_ms > verdict->finding.since_ms)
		verdict->finding.since_ms = event->at_ms;
}

/* A system that has failed keeps trying, so its boot stays open. */
static void take_system_report(struct timeline_verdict *verdict, const Pxe__Event *event)
{
	verdict->traits |= TIMELINE_REPORTS;
	verdict->has_root = true;
	if (has_system(verdict) && event->failed)
		return;
	await_root(verdict, event->at_ms);
	start_system(verdict, event->failed ? BOOT_CAUSE(SYSTEM_NOT_UP) : BOOT_CAUSE(SYSTEM_UP),
		event->text, event->text);
	verdict->finding.since_ms = MAX(verdict->finding.since_ms, event->at_ms);
}

static void take_once_failure(struct timeline_verdict *verdict, const Pxe__Event *event)
{
	verdict->has_result = true;
	if (verdict->state == BOOT_STATE(STALLED)) {
		verdict->stall = verdict->cause;
		conclude(verdict, BOOT_CAUSE(ONCE_FAILED));
	} else {
		start_system(verdict, BOOT_CAUSE(ONCE_FAILED), event->text,
			timeline_event_detail(event));
	}
}

static void take_request(struct timeline_verdict *verdict, const Pxe__Event *event, unsigned traits)
{
	/* What a system fetches does not show that the machine has booted its profile. */
	if (verdict->system_ms != 0 && event->at_ms > verdict->system_ms &&
		(event->stage == EVENT_STAGE(FILE) || event->stage == EVENT_STAGE(TEMPLATE)))
		return;
	if (!timeline_finding_take(&verdict->finding, event, traits))
		return;

	const Pxe__BootCause cause = verdict->finding.cause;
	verdict->state = BOOT_STATE(RUNNING);
	verdict->cause = cause == BOOT_CAUSE(MENU) || cause == BOOT_CAUSE(WAITING) ||
					 cause == BOOT_CAUSE(QUEUED)
				 ? cause
				 : BOOT_CAUSE(NONE);
	/* After an OFFER, the rest of the exchange may follow. */
	if (cause == BOOT_CAUSE(LOCAL_DISK) && event->kind != EVENT_KIND(DHCP_OFFER))
		conclude(verdict, cause);
}

static void take_root(struct timeline_verdict *verdict, const Pxe__Event *event, unsigned traits)
{
	const bool is_read =
		event->kind == EVENT_KIND(NFS_READ) || timeline_event_is_done(event->kind);

	if (is_read && (!event->facts->is_part ||
			       (event->kind == EVENT_KIND(NFS_READ) &&
				       (verdict->traits & TIMELINE_COPIES_ROOT) == 0))) {
		verdict->has_root = true;
		verdict->finding.since_ms = MAX(verdict->finding.since_ms, event->at_ms);
	} else if (awaits_root(verdict)) {
		verdict->finding.transfers = !timeline_event_is_failure(event->kind) &&
					     !timeline_event_is_done(event->kind);
		await_root(verdict, event->at_ms);
	} else {
		take_request(verdict, event, traits);
	}
}

void timeline_verdict_take(
	struct timeline_verdict *verdict, const Pxe__Event *event, unsigned traits, bool has_gap)
{
	if (verdict->ended)
		return;
	if (event->kind == EVENT_KIND(PHONE_HOME)) {
		take_report(verdict, event);
	} else if (event->kind == EVENT_KIND(SYSTEM_REPORT)) {
		take_system_report(verdict, event);
	} else if (event->kind == EVENT_KIND(BOOT_ONCE)) {
		if (event->failed && installs(verdict) && !verdict->has_result)
			take_once_failure(verdict, event);
	} else if (event->kind == EVENT_KIND(SYSTEM_UP)) {
		verdict->system_ms = verdict->system_ms != 0 ? verdict->system_ms : event->at_ms;
	} else if (!has_system(verdict) && needs_root(verdict) &&
		   timeline_event_is_about_root(event, traits)) {
		take_root(verdict, event, traits);
	} else if (!has_system(verdict) && !awaits_root(verdict)) {
		take_request(verdict, event, traits);
	}
	/* An initrd with a static address sends no DHCP request. */
	if (verdict->has_root && !verdict->ended && !has_system(verdict) &&
		(verdict->finding.rank >= TIMELINE_RANK_KERNEL || awaits_root(verdict) ||
			has_gap)) {
		if (reports(verdict))
			await_root(verdict, event->at_ms);
		else
			start_system(verdict, BOOT_CAUSE(SYSTEM_UP), "", "");
	}
	if (has_doubtful_system(verdict))
		(void)accept_system(verdict, has_gap);
}

void timeline_verdict_fail_first_boot(struct timeline_verdict *verdict, const Pxe__Event *event)
{
	start_system(verdict, BOOT_CAUSE(FIRST_BOOT_FAILED), event->text, event->text);
}

/* ---- time */

/* How long after its last progress a boot may still go on. */
static uint64_t open_for_ms(const struct timeline_verdict *verdict)
{
	const bool has_loaded = has_system(verdict) ||
				verdict->finding.rank >= TIMELINE_RANK_KERNEL ||
				verdict->cause == BOOT_CAUSE(HANDED_OVER) ||
				verdict->cause == BOOT_CAUSE(SYSTEM_SILENT) ||
				verdict->cause == BOOT_CAUSE(TRANSFER_UNFINISHED) ||
				verdict->cause == BOOT_CAUSE(EVENTS_MISSED);

	if (verdict->has_result)
		return TIMELINE_LATE_FAILURE_MS;
	if (!has_loaded)
		return TIMELINE_LATE_MS;
	return installs(verdict) || verdict->needs_result ? TIMELINE_INSTALL_MS
							  : TIMELINE_SYSTEM_MS;
}

bool timeline_verdict_advance(struct timeline_verdict *verdict, uint64_t now_ms, bool has_gap)
{
	const Pxe__BootState before = verdict->state;

	if (verdict->ended)
		return false;
	if (has_doubtful_system(verdict) && !accept_system(verdict, has_gap)) {
		if (now_ms > verdict->system_ms + TIMELINE_GRACE_MS)
			conclude_other_system(verdict);
		return verdict->ended;
	}
	const uint64_t since_ms = verdict->finding.since_ms;
	if (verdict->state == BOOT_STATE(RUNNING) &&
		now_ms > since_ms + timeline_cause_of(cause_of_silence(verdict))->patience_ms)
		conclude_silence(verdict, has_gap);
	if (verdict->state != BOOT_STATE(RUNNING) && now_ms > since_ms + open_for_ms(verdict)) {
		if (verdict->state == BOOT_STATE(INSTALLING))
			conclude(verdict, BOOT_CAUSE(NO_RESULT));
		verdict->ended = true;
	}
	return verdict->ended || verdict->state != before;
}

/* After these, firmware tries its next boot option or the machine restarts by itself, so a restart is no
 * sign of a reset. */
static bool explains_restart(Pxe__BootCause cause)
{
	return cause == BOOT_CAUSE(SECURE_BOOT) || cause == BOOT_CAUSE(SHIM_STOPPED) ||
	       cause == BOOT_CAUSE(FILE_MISSING) || cause == BOOT_CAUSE(GRUB_PROXY) ||
	       cause == BOOT_CAUSE(HTTPS_NOT_REQUESTED) || cause == BOOT_CAUSE(LOADER_MISMATCH) ||
	       cause == BOOT_CAUSE(CONFIG_MISSING) || cause == BOOT_CAUSE(ROOT_NOT_READ);
}

void timeline_verdict_end(struct timeline_verdict *verdict, bool has_gap)
{
	if (verdict->ended)
		return;
	if (has_doubtful_system(verdict) && !accept_system(verdict, has_gap)) {
		conclude_other_system(verdict);
	} else if (verdict->state == BOOT_STATE(INSTALLING)) {
		conclude(verdict, has_gap ? BOOT_CAUSE(EVENTS_MISSED) : BOOT_CAUSE(RESTARTED));
		verdict->state = BOOT_STATE(REPLACED);
	} else if (verdict->state == BOOT_STATE(RUNNING)) {
		conclude_silence(verdict, has_gap);
		if (verdict->state == BOOT_STATE(STALLED) && !explains_restart(verdict->cause))
			conclude(verdict, BOOT_CAUSE(RESTARTED));
		else if (verdict->state == BOOT_STATE(UNKNOWN))
			verdict->state = BOOT_STATE(REPLACED);
	}
	verdict->ended = true;
}

static const struct timeline_cause *explanation_of(const struct timeline_verdict *verdict)
{
	return timeline_cause_of(
		verdict->stall != BOOT_CAUSE(NONE) ? verdict->stall : verdict->cause);
}

static const char *sentence_of(const struct timeline_verdict *verdict)
{
	const struct timeline_cause *cause = explanation_of(verdict);

	if (cause->code == BOOT_CAUSE(HANDED_OVER) &&
		verdict->finding.exchange != TIMELINE_EXCHANGE_OVER)
		return TIMELINE_SENT_ELSEWHERE;
	if (cause->code == BOOT_CAUSE(SYSTEM_UP) && verdict->has_root)
		return reports(verdict) ? "the system has reported that it is up: %s"
					: TIMELINE_ROOT_READ;
	return cause->why;
}

void timeline_verdict_why(const struct timeline_verdict *verdict, struct strbuf *out)
{
	timeline_cause_put(
		out, sentence_of(verdict), verdict->finding.detail + verdict->finding.label_bytes);
}

void timeline_verdict_advice(
	const struct timeline_verdict *verdict, const char *machine, struct strbuf *out)
{
	timeline_cause_put(out, explanation_of(verdict)->advice, machine);
}

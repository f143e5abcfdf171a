#include "store/model/once/once_draft.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/wording/event_text.h"
#include "store/model/state/internal.h"

#include <stdarg.h>
#include <stdio.h>

#define YES        PXE__TOGGLE__TOGGLE_YES
#define ERASES_YES PXE__ERASES__ERASES_YES
#define ERASES_NO  PXE__ERASES__ERASES_NO

void once_draft_refuse(struct once_draft *d, Pxe__Verdict verdict, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(d->outcome->reason, sizeof d->outcome->reason, format, args);
	va_end(args);
	d->outcome->verdict = verdict;
}

/* ---- ends */

void once_draft_end(struct once_draft *d, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(d->text, sizeof d->text, format, args);
	va_end(args);
	d->once.text = d->text;
	d->once.ended_ms = d->now_ms;
}

void once_draft_end_reported(struct once_draft *d)
{
	char text[ONCE_TEXT_BYTES];

	event_text_clean(d->event->end->text, text, sizeof text);
	once_draft_end(d, "%s", text);
}

void once_draft_end_silent(struct once_draft *d)
{
	const Pxe__Once *once = d->old;

	if (once_is_late(once, d->now_ms))
		once_draft_end(d, "no result within the time limit of %s",
			TEXT_DURATION_SHORT(once->time_limit_s != 0
						    ? UINT64_C(1000) * once->time_limit_s
						    : once->deadline_ms - once->claimed_ms));
	else if (once_exceeds_arming_limit(once, d->now_ms) && d->event->is_unbounded)
		once_draft_end(d,
			"lapsed: the machine did not start it within the arming-limit of %s",
			TEXT_DURATION_SHORT(once->lapses_ms - once->armed_ms));
	else if (once_exceeds_arming_limit(once, d->now_ms) &&
		 (!once->secrets || once->lapses_ms - once->armed_ms < ONCE_GIVE_WITHIN_MS))
		once_draft_end(d, "lapsed: the machine did not start it in time");
	else if (once_has_lapsed(once, d->now_ms))
		once_draft_end(d, "lapsed: the secrets were not fetched within %s",
			TEXT_DURATION_SHORT(ONCE_GIVE_WITHIN_MS));
	else if (once->given_ms != 0)
		once_draft_end(d,
			"the machine restarted after the secrets were given to %s, so it gets no "
			"further try",
			TEXT_IP(msg_ip_get(once->given_ip)));
	else if (once_is_installation(once))
		once_draft_end(d, "the machine restarted during the last try (%u of %u)",
			once->tries, once->tries_max);
	else
		once_draft_end(d, "the machine restarted %u times without reporting a result",
			once->tries);
}

/* Keeps the end of the output, and its line feeds. */
static void clean_output(const char *output, char ret_clean[ONCE_OUTPUT_MAX + 1])
{
	const size_t bytes = strlen(output);
	struct strbuf out = strbuf_over(ret_clean, ONCE_OUTPUT_MAX + 1);
	char line[ONCE_OUTPUT_MAX + 1];

	for (output += bytes - internal_min(bytes, ONCE_OUTPUT_MAX); *output != '\0';) {
		const size_t length = strcspn(output, "\n");
		const bool has_end = output[length] == '\n';

		snprintf(line, sizeof line, "%.*s", (int)length, output);
		strbuf_printf(&out, "%s%s", event_text_clean(line, line, sizeof line),
			has_end ? "\n" : "");
		output += length + has_end;
	}
}

void once_draft_record_first_boot(struct once_draft *d)
{
	const Pxe__FirstBoot *report = d->event->end->first_boot;

	pxe__first_boot__init(&d->first_boot);
	d->first_boot.state = FIRST_BOOT(SUCCEEDED);
	d->first_boot.reported_ms = d->now_ms;
	d->once.first_boot = &d->first_boot;
	if (report->state == FIRST_BOOT(SUCCEEDED))
		return;
	d->first_boot.state = FIRST_BOOT(FAILED);
	d->first_boot.text = event_text_clean(report->text, d->text, ONCE_TEXT_BYTES / 2);
	clean_output(report->output, d->output);
	d->first_boot.output = d->output;
}

/* ---- claims */

void once_draft_start_clock(struct once_draft *d)
{
	const struct once_load *load = &d->event->load;
	const uint64_t deadline_ms = internal_after(d->now_ms, load->time_limit_ms);

	if (d->event->is_unbounded) {
		d->once.deadline_ms = load->ends == PXE__ENDS__ENDS_REPORT ? deadline_ms : 0;
		return;
	}
	d->once.time_limit_s = (uint32_t)(load->time_limit_ms / 1000);
	d->once.deadline_ms = internal_min(deadline_ms, once_latest_deadline_ms(&d->once));
}

/* Takes the event's claim. */
static void once_draft_begin_try(struct once_draft *d)
{
	const Pxe__BootClaim *claim = d->event->claim;
	Pxe__Once *once = &d->once;

	if (d->event->pins_mac) {
		d->mac = claim->mac;
		once->mac = &d->mac;
		once->n_mac = 1;
	}
	once->tries++;
	once->claimed_ms = d->now_ms;
	once->outlasted = false;
	once_draft_start_clock(d);
	once->progress = (char *)(uintptr_t)protobuf_c_empty_string;
	once->node = d->event->node;
	once->boot = claim->boot;
	once->image = claim->image;
	if (once->secrets)
		once->claimed_ip = claim->ip;
}

void once_draft_load(struct once_draft *d)
{
	const struct once_load *load = &d->event->load;

	d->last.profile = (char *)(uintptr_t)load->profile; /* only read */
	d->last.profile_hash = load->hash;
	d->last.mac = d->event->claim->mac;
	d->last.ip = d->event->claim->ip;
	d->last.erases = load->erases;
	d->last.asks_permit = load->asks_permit;
	d->last.expects_permit = load->expects_permit;
	d->last.reports_first_boot = d->event->claim->reports_first_boot;
	d->once.job = (char *)(uintptr_t)load->job; /* only read */
	d->once.ends = load->ends;
}

void once_draft_blend(
	Pxe__OnceTry *last, Pxe__Erases erases, Pxe__Toggle asks_permit, bool expects_permit)
{
	const bool both_expect =
		once_try_expects_permit(*last) && (asks_permit == YES || expects_permit);

	if (erases != ERASES_NO && last->erases != ERASES_YES)
		last->erases = erases;
	if (last->asks_permit != asks_permit)
		last->asks_permit = PXE__TOGGLE__TOGGLE_UNSET;
	last->expects_permit = both_expect && last->asks_permit != YES;
}

void once_draft_load_try(struct once_draft *d)
{
	const Pxe__OnceTry previous = d->last;

	once_draft_begin_try(d);
	pxe__once_try__init(&d->last);
	d->last.armed_ms = d->once.armed_ms;
	d->last.number = d->once.tries;
	d->last.claimed_ms = d->now_ms;
	once_draft_load(d);
	/* An earlier try that asked for no permit may have erased the disk. */
	if (d->once.tries > 1 && previous.erases != ERASES_NO && previous.asks_permit != YES)
		once_draft_blend(
			&d->last, previous.erases, previous.asks_permit, previous.expects_permit);
}

/* Answers that request a permit are left out, because an installer of unknown origin must get none. */
bool once_draft_may_be_medium(const struct once_draft *d)
{
	return d->event->claim->by_installer &&
	       d->event->load.asks_permit == PXE__TOGGLE__TOGGLE_NO &&
	       once_answers_begin_try(d->old, d->now_ms);
}

/* The boot may state its number only now, after which no other boot is taken for it. Its next loader
 * may have another of the host's addresses. */
void once_draft_repeat_claim(struct once_draft *d)
{
	if (d->once.boot[0] == '\0')
		d->once.boot = d->event->claim->boot;
	if (d->once.secrets)
		d->once.claimed_ip = d->event->claim->ip;
}

void once_draft_refuse_claim(struct once_draft *d)
{
	const char *host = d->old->host;

	once_draft_end_silent(d);
	if (once_has_lapsed(d->old, d->now_ms))
		once_draft_refuse(d, CONFLICT,
			"the one-time boot of host %s has lapsed: to retry, run pxectl boot once",
			host);
	else
		once_draft_refuse(d, CONFLICT,
			"host %s restarted with no tries left, so it boots its usual profile: to retry, "
			"run pxectl boot once %s",
			host, host);
}

void once_draft_give(struct once_draft *d)
{
	const Pxe__BootGive *give = d->event->give;
	Pxe__Once *once = &d->once;

	if (once->given_ms == 0) {
		once->given_ms = d->now_ms;
		once->given_ip = give->ip;
		once->given_by = give->by;
		/* Otherwise an impostor could take the next try unnoticed. */
		once->tries_max = once->tries;
	} else if (once->given_by == PXE__TRANSPORT__TRANSPORT_HTTPS) {
		once->given_by = give->by; /* the record must not hide a delivery in clear text */
	}
}

/* ---- permits */

/* A request without a boot id cannot be recognised when it is repeated. */
enum once_asker once_draft_asker(const struct once_draft *d)
{
	const Pxe__BootPermit *permit = d->event->permit;
	enum once_asker asker = ONCE_ASKER_FIRST;

	for (size_t i = 0; i < d->old->n_erasures; i++) {
		const Pxe__Erasure *erasure = d->old->erasures[i];
		const bool is_same = permit->boot_id[0] != '\0' &&
				     strcmp(erasure->boot_id, permit->boot_id) == 0;

		if (erasure->attempt != d->old->tries)
			continue;
		if (is_same && erasure->disk != NULL &&
			strcmp(erasure->disk->name, permit->disk->name) == 0)
			return ONCE_ASKER_REPEATS;
		if (asker != ONCE_ASKER_SAME_SYSTEM)
			asker = is_same ? ONCE_ASKER_SAME_SYSTEM : ONCE_ASKER_OTHER_SYSTEM;
	}
	return asker;
}

static char *clean(const char *text, char room[ONCE_DISK_TEXT_BYTES])
{
	event_text_clean(text, room, ONCE_DISK_TEXT_BYTES);
	return room;
}

void once_draft_add_permit(struct once_draft *d, bool is_next_try)
{
	const Pxe__BootPermit *permit = d->event->permit;
	Pxe__Once *once = &d->once;

	if (is_next_try) {
		once->tries++;
		if (once->time_limit_s != 0)
			once->deadline_ms =
				internal_after(d->now_ms, UINT64_C(1000) * once->time_limit_s);
		else if (once->deadline_ms != 0)
			once->deadline_ms += d->now_ms - once->claimed_ms;
		once->claimed_ms = d->now_ms;
		once->outlasted = false;
	}
	pxe__disk__init(&d->disk);
	d->disk.bytes = permit->disk->bytes;
	d->disk.name = clean(permit->disk->name, d->name);
	d->disk.model = clean(permit->disk->model, d->model);
	d->disk.serial = clean(permit->disk->serial, d->serial);
	d->disk.path = permit->disk->path;
	d->disk.type = permit->disk->type;
	d->disk.removable = permit->disk->removable;
	d->last.runs_until_ms = 0;
	pxe__erasure__init(&d->erasure);
	d->erasure.attempt = once->tries;
	d->erasure.boot_id = clean(permit->boot_id, d->boot_id);
	d->erasure.permitted_ms = d->now_ms;
	d->erasure.disk = &d->disk;
	for (size_t i = 0; i < once->n_erasures; i++)
		d->erasures[i] = once->erasures[i];
	d->erasures[once->n_erasures++] = &d->erasure;
	once->erasures = d->erasures;
}

void once_draft_refuse_permit(struct once_draft *d)
{
	const Pxe__Once *once = d->old;
	const Pxe__OnceStop cause = once_stop_cause(once);

	if (once_phase(once) == ONCE_PHASE(ARMED))
		once_draft_refuse(d, DENIED,
			"host %s was armed after this installer had started: restart the machine",
			once->host);
	else if (once_is_overdue(once, d->now_ms))
		once_draft_refuse(d, DENIED,
			"the installation of host %s has exceeded its time limit", once->host);
	else if (once->n_erasures >= ONCE_ERASURES_MAX)
		once_draft_refuse(d, DENIED, "host %s has already had %d permits", once->host,
			ONCE_ERASURES_MAX);
	else
		once_draft_refuse(d, DENIED,
			"the one-time boot of host %s %s: to install, run pxectl boot once and restart "
			"the machine",
			once->host,
			cause == ONCE_STOP(CANCEL) ? "was cancelled"
			: once_is_withdrawn(once)  ? "was disarmed"
			: once_is_open(once)       ? "was stopped"
						   : "has finished");
}

#include "node/tracking/machines/machines_end.h"

#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_once.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static bool is_firmware(const struct event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER && event->arch != 0 &&
	       !event->is_ipxe && event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM;
}

static bool has_restarted(const Pxe__Once *once, const struct event *event, uint64_t now_ms)
{
	return is_firmware(event) &&
	       (once->outlasted || now_ms >= once->claimed_ms + MACHINES_BACK_MS);
}

/* A machine whose usual boot is the disk may fetch nothing that would have to be claimed. */
static bool is_back(const Pxe__Once *once, const struct event *event, uint64_t now_ms)
{
	return once->tries >= once->tries_max && has_restarted(once, event, now_ms);
}

bool machines_end_begins_again(const Pxe__Once *once, const struct event *event, uint64_t now_ms)
{
	assert(event != NULL);
	return once_is_under_way(once) && once->tries < once->tries_max &&
	       event->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
	       event->arch == 1u + DHCP4_ARCH_RPI && !event->is_ipxe &&
	       (once->outlasted || now_ms >= once->claimed_ms + ONCE_SAME_BOOT_MS);
}

/* An installation ends only with a final report, or when the machine has used up its tries. */
static Pxe__BootEndKind end_of_installation(const Pxe__Once *once, const struct event *event,
	uint64_t now_ms, char *ret_text, size_t text_bytes)
{
	bool is_report = event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME;

	if (is_back(once, event, now_ms))
		return PXE__BOOT_END_KIND__BOOT_END_RESTART;
	if (is_report) {
		snprintf(ret_text, text_bytes, "%s", event->text + event->detail_at);
	} else if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP && once->progress[0] == '\0') {
		snprintf(ret_text, text_bytes, "the installer has started");
	} else if (once->boot[0] == '\0' && once_phase(once) == ONCE_PHASE(LOADING) &&
		   has_restarted(once, event, now_ms)) {
		/* Its loader knows no boot number. After any progress, a request is a further try. */
		snprintf(ret_text, text_bytes, "the machine has restarted");
	}
	return ret_text[0] != '\0' && strcmp(ret_text, once->progress) != 0
		       ? PXE__BOOT_END_KIND__BOOT_END_PROGRESS
		       : PXE__BOOT_END_KIND__BOOT_END_NONE;
}

bool machines_end_knows(const Pxe__Once *once, const struct boot_ticket *ticket)
{
	return once != NULL && once_phase(once) != ONCE_PHASE(ARMED) &&
	       once->armed_ms == ticket->armed_ms && strcmp(once->boot, ticket->boot) == 0;
}

Pxe__BootEndKind machines_end_of(const Pxe__Once *once, const struct event *event, uint64_t now_ms,
	char *ret_text, size_t text_bytes)
{
	assert(event != NULL && ret_text != NULL && text_bytes > 0);
	ret_text[0] = '\0';
	/* Whatever reports after a restart is no longer the installer of a stopped or replaced boot. */
	if (!once_is_under_way(once))
		return once != NULL && once->last_try != NULL &&
				       once->last_try->end == TRY_END(NONE) &&
				       once_expects_report(once, now_ms) && is_firmware(event)
			       ? PXE__BOOT_END_KIND__BOOT_END_RESTART
			       : PXE__BOOT_END_KIND__BOOT_END_NONE;
	/* A report of success or failure was proposed before it was answered. */
	if (event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME &&
		(!event->interim || (once->secrets && event->ticket.armed_ms == 0)))
		return PXE__BOOT_END_KIND__BOOT_END_NONE;
	if (event->ticket.armed_ms != 0 && event->failed &&
		event->kind != PXE__EVENT_KIND__EVENT_PHONE_HOME) {
		snprintf(ret_text, text_bytes, "%s", event->text);
		return PXE__BOOT_END_KIND__BOOT_END_FAILED;
	}
	if (once_is_installation(once))
		return end_of_installation(once, event, now_ms, ret_text, text_bytes);
	if (is_back(once, event, now_ms)) {
		snprintf(ret_text, text_bytes,
			"the machine restarted %u times without reporting a result", once->tries);
		return PXE__BOOT_END_KIND__BOOT_END_FAILED;
	}
	if (once_awaits_inventory(once))
		return PXE__BOOT_END_KIND__BOOT_END_NONE;
	if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP) {
		snprintf(ret_text, text_bytes, "the system requested an address");
		return PXE__BOOT_END_KIND__BOOT_END_ADDRESS;
	}
	if (event->kind != PXE__EVENT_KIND__EVENT_PHONE_HOME)
		return PXE__BOOT_END_KIND__BOOT_END_NONE;
	snprintf(ret_text, text_bytes, "phone home: %.200s",
		event->text[0] != '\0' ? event->text : "ok");
	return PXE__BOOT_END_KIND__BOOT_END_ADDRESS;
}

bool machines_end_text(
	const Pxe__Once *before, const Pxe__Once *after, char *ret_text, size_t text_bytes)
{
	assert(ret_text != NULL && text_bytes > 0);
	if (after == NULL) {
		snprintf(ret_text, text_bytes, "cancelled%s%s", before != NULL ? " " : "",
			before != NULL ? before->profile : "");
		return before != NULL;
	}
	if (before != NULL && before->tries == after->tries &&
		before->armed_ms == after->armed_ms &&
		(once_shown_phase(before) == once_shown_phase(after) ||
			(once_is_under_way(before) && once_is_under_way(after))))
		return false;
	if (once_phase(after) == ONCE_PHASE(ARMED))
		snprintf(ret_text, text_bytes, "armed %.63s, %u tr%s", after->profile,
			after->tries_max, after->tries_max == 1 ? "y" : "ies");
	else if (once_is_under_way(after))
		snprintf(ret_text, text_bytes, "%s %.63s, try %u of %u",
			once_is_installation(after) ? once_text_word(after) : "claimed",
			after->profile, after->tries, after->tries_max);
	else
		snprintf(ret_text, text_bytes, "%s %.63s%s%.*s", once_text_word(after),
			after->profile, once_text_reason(after)[0] != '\0' ? ": " : "",
			MACHINES_END_REASON_MAX, once_text_reason(after));
	return once_phase(after) != ONCE_PHASE(NONE);
}

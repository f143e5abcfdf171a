#include "node/tracking/machines/machines_change.h"

#include "node/events/event_facts.h"
#include "node/tracking/machines/machines_end.h"
#include "proto/wording/once_text.h"

#include <stdio.h>
#include <string.h>

void machines_change_begin(
	struct machines_change *change, const struct machines_config *config, const char *host)
{
	const Pxe__Once *once = model_once(replica_model(config->replica), host);

	pxe__once__init(&change->before);
	change->existed = once != NULL;
	change->had_first_boot = once != NULL && once->first_boot != NULL;
	if (once != NULL) {
		snprintf(change->profile, sizeof change->profile, "%s", once->profile);
		change->before.profile = change->profile;
		change->before.phase = once_shown_phase(once);
		change->before.tries = once->tries;
		change->before.armed_ms = once->armed_ms;
	}
}

void machines_change_post(
	const struct machines_config *config, const char *host, struct event *event)
{
	const struct model *model = replica_model(config->replica);
	const Pxe__Host *record = model_host(model, host);
	const Pxe__Once *once = model_once(model, host);

	event->kind = PXE__EVENT_KIND__EVENT_BOOT_ONCE;
	snprintf(event->host, sizeof event->host, "%s", host);
	snprintf(event->profile, sizeof event->profile, "%s", once != NULL ? once->profile : "");
	if (record != NULL && record->n_mac > 0 && record->mac[0].len <= sizeof event->mac) {
		event->mac_bytes = (uint8_t)record->mac[0].len;
		memcpy(event->mac, record->mac[0].data, record->mac[0].len);
	}
	events_post(config->events, event);
}

void machines_change_report(const struct machines_change *change,
	const struct machines_config *config, const char *host)
{
	const Pxe__Once *after = model_once(replica_model(config->replica), host);
	struct event event = {.text = ""};
	char result[ONCE_TEXT_FIRST_BOOT_BYTES];

	/* The output of its script may hold secrets, so it stays out of logs and webhooks. */
	if (after != NULL && after->first_boot != NULL && !change->had_first_boot) {
		snprintf(event.text, sizeof event.text, "first boot %s",
			once_text_first_boot(after->first_boot, result));
		event.failed = once_first_boot_failed(after);
		if (event.failed)
			event.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_FIRST_BOOT_FAILED;
		machines_change_post(config, host, &event);
		return;
	}
	if (after == NULL || !machines_end_text(change->existed ? &change->before : NULL, after,
				     event.text, sizeof event.text))
		return;
	if (once_lacks_result(after))
		event.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_NO_RESULT;
	event.failed = once_phase(after) >= ONCE_PHASE(FAILED) &&
		       once_stop_cause(after) != ONCE_STOP(CANCEL);
	if (once_phase(after) == ONCE_PHASE(FAILED) || once_lacks_result(after))
		event_facts_set_detail(
			&event, strnlen(once_text_reason(after), MACHINES_END_REASON_MAX));
	machines_change_post(config, host, &event);
}

#include "proto/wording/once_text.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <stdio.h>
#include <string.h>

const char *once_text_state(Pxe__OnceState state, bool is_installation)
{
	switch (state) {
	case PXE__ONCE_STATE__ONCE_ARMED: return "armed";
	case PXE__ONCE_STATE__ONCE_CLAIMED: return is_installation ? "installing" : "under way";
	case PXE__ONCE_STATE__ONCE_DONE: return is_installation ? "installed" : "done";
	case PXE__ONCE_STATE__ONCE_FAILED: return "failed";
	case PXE__ONCE_STATE__ONCE_UNKNOWN: return "unknown";
	case PXE__ONCE_STATE__ONCE_NONE:
	case _PXE__ONCE_STATE_IS_INT_SIZE: break;
	}
	return "none";
}

const char *once_text_phase(Pxe__OncePhase phase)
{
	static const char *const names[ONCE_PHASES] = {"none", "armed", "loading", "running",
		"erasing", "succeeded", "failed", "cancelled", "not_armed", "unknown"};

	return (unsigned)phase < ONCE_PHASES ? names[phase] : "unknown";
}

const char *once_text_word(const Pxe__Once *once)
{
	const Pxe__OncePhase phase = once_shown_phase(once);

	if (phase == ONCE_PHASE(CANCELLED))
		return once_stop_cause(once) == ONCE_STOP(CANCEL) ? "cancelled" : "disarmed";
	if (phase == ONCE_PHASE(NOT_ARMED))
		return "not armed";
	return once_text_state(once_state_of_phase(phase), once_is_installation(once));
}

/* A withdrawn boot always stores its word and ": " before the reason. */
const char *once_text_reason(const Pxe__Once *once)
{
	const char *text = once_published(once).text;

	if (!once_is_withdrawn(once))
		return text;
	return text + strnlen(text, strlen(once_text_word(once)) + strlen(": "));
}

char *once_text_first_boot(const Pxe__FirstBoot *report, char buffer[ONCE_TEXT_FIRST_BOOT_BYTES])
{
	struct strbuf out = strbuf_over(buffer, ONCE_TEXT_FIRST_BOOT_BYTES);

	if (report->state == FIRST_BOOT(FAILED))
		strbuf_printf(&out, "failed: %s", report->text);
	else
		strbuf_add(&out,
			report->state == FIRST_BOOT(SUCCEEDED) ? "succeeded" : "not reported yet");
	return buffer;
}

char *once_text_disk(const Pxe__Disk *disk, char buffer[ONCE_TEXT_DISK_BYTES])
{
	char text[ONCE_TEXT_DISK_BYTES];
	struct strbuf facts = strbuf_over(text, sizeof text);
	struct strbuf out = strbuf_over(buffer, ONCE_TEXT_DISK_BYTES);

	if (disk->bytes != 0)
		strbuf_add(&facts, TEXT_SIZE(disk->bytes));
	if (disk->model[0] != '\0')
		strbuf_item(&facts, ", ", "%s", disk->model);
	if (disk->serial[0] != '\0')
		strbuf_item(&facts, ", ", "serial %s", disk->serial);
	strbuf_add(&out, disk->name[0] != '\0' ? disk->name : "an unnamed disk");
	if (facts.bytes > 0)
		strbuf_printf(&out, " (%s)", text);
	return buffer;
}

char *once_text_promise(bool requests_permit, uint32_t starts, char buffer[ONCE_TEXT_PLAN_BYTES])
{
	snprintf(buffer, ONCE_TEXT_PLAN_BYTES,
		"its installer may start %u time%s from the network, and %s", starts,
		starts == 1 ? "" : "s",
		requests_permit ? "requests a permit before it erases"
				: "may erase without a permit");
	return buffer;
}

char *once_text_plan(const Pxe__Once *once, bool requests_permit, char buffer[ONCE_TEXT_PLAN_BYTES])
{
	struct strbuf out = strbuf_over(buffer, ONCE_TEXT_PLAN_BYTES);
	char text[ONCE_TEXT_PLAN_BYTES];

	if (!once_is_open(once))
		return buffer;
	if (once->planned_disk != NULL)
		strbuf_printf(&out, "it erases %s", once_text_disk(once->planned_disk, text));
	if (once->erases == PXE__ERASES__ERASES_YES)
		strbuf_item(&out, "; ", "%s",
			once_text_promise(requests_permit, once->tries_max, text));
	if (once_phase(once) == ONCE_PHASE(ARMED) && once->lapses_ms != 0)
		strbuf_item(&out, "; ", "it lapses in %s",
			TEXT_DURATION(once->lapses_ms - once->armed_ms));
	return buffer;
}

char *once_text_erased(const Pxe__Erasure *erasure, char buffer[ONCE_TEXT_DISK_BYTES])
{
	const Pxe__Disk unnamed = PXE__DISK__INIT;

	return once_text_disk(erasure->disk != NULL ? erasure->disk : &unnamed, buffer);
}

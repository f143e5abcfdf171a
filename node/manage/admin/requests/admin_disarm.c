/* Reports the one-time boots that a change has disarmed or given another disk: as warnings for its reply, and as events. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/server/admin_once.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/once_phase.h"

#include <inttypes.h>
#include <stdio.h>

#define LISTED_MAX 100 /* in one reply */

struct report {
	struct admin *admin;
	char who[ADMIN_USER_BYTES + 8];
	struct warning_check check;
	size_t count, replanned;
};

static const char *describe_machine(const Pxe__Once *once)
{
	const Pxe__OnceTry last = once_last_try(once);

	if (once->tries == 0)
		return once->served_ms != 0
			       ? ". Its answers were served, so an installer from another medium may be erasing a disk"
			       : "";
	if (last.has_permit)
		return ". Its installer already has a permit to erase a disk. To stop it, switch the machine off";
	if (last.erases == PXE__ERASES__ERASES_YES && last.asks_permit != PXE__TOGGLE__TOGGLE_YES)
		return ". The machine had already loaded it, and may be erasing a disk. To stop it, switch the machine off";
	return ". The machine had already loaded it";
}

static void add_boot(void *ctx, const Pxe__Once *once, uint64_t revision, const char *why)
{
	struct report *report = ctx;
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_BOOT_ONCE, .by_command = true};

	if (why == NULL) {
		if (report->replanned++ < LISTED_MAX)
			admin_once_warn_of_plan(once, false, &report->check);
		return;
	}
	if (report->count++ < LISTED_MAX)
		warning_add(&report->check, WARNING_DISARMED, "", 0,
			ABOUT("host", once->host, CODE(disarmed)),
			"the one-time boot of host %s (%s) is disarmed: %s%s", once->host,
			once->profile, why, describe_machine(once));
	admin_name_machine(report->admin, once->host, &event);
	snprintf(event.profile, sizeof event.profile, "%s", once->profile);
	snprintf(event.text, sizeof event.text,
		"disarmed %.63s: %.90s, %.60s (revision %" PRIu64 ")", once->profile, why,
		report->who, revision);
	events_post(report->admin->config.events, &event);
}

void admin_report_disarmed(const struct admin_pending *pending, uint64_t first, uint64_t last,
	struct admin_warnings *warnings)
{
	struct report report = {.admin = pending->admin, .check = admin_warn_into(warnings)};

	admin_asker(pending->admin, &pending->client, report.who, sizeof report.who);
	admin_once_each_disarmed(admin_model(pending->admin), first, last, add_boot, &report);
	if (report.count > LISTED_MAX)
		warning_add(&report.check, WARNING_DISARMED, "", 0, CODE(disarmed),
			"%zu more one-time boots are disarmed", report.count - LISTED_MAX);
	if (report.replanned > LISTED_MAX)
		warning_add(&report.check, WARNING_DISARMED, "", 0, CODE(disk_replanned),
			"%zu more armed hosts now erase another disk",
			report.replanned - LISTED_MAX);
}

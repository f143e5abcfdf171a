/* store/model/host/apply_permit.c: records a permit to erase a disk [P10]. Pure.
 *
 * The command is committed before the installer writes, so the state knows every disk that a
 * one-time boot may have erased. lookup_permit.c and target.c have the rules. */
#include "store/model/update/once.h"

#include "proto/base/text.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_permit.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/target/target.h"

#include <stdio.h>

/* `host` is NULL for an unknown machine. */
static void audit(struct apply *a, const Pxe__BootPermit *permit, const Pxe__Host *host,
	const char *profile, const Pxe__Disk *disk)
{
	char who[MODEL_ASKER_MAX + 1], from[TEXT_HWADDR_BYTES], what[MODEL_ASKED_MAX + 1];
	char text[ONCE_TEXT_DISK_BYTES];
	Pxe__Asker asker = PXE__ASKER__INIT;

	asker.who = who;
	asker.from = text_hwaddr_format(permit->mac.data, permit->mac.len, from);
	asker.what = what;
	snprintf(who, sizeof who, "%s", profile);
	once_text_disk(disk, text);
	if (host != NULL)
		snprintf(what, sizeof what, "host %.63s: permit to erase %.110s", host->name, text);
	else
		snprintf(what, sizeof what, "machine %.47s: permit to erase %.110s", from, text);
	dedup_audit(a, &asker);
}

Pxe__Verdict apply_boot_permit(struct apply *a, const Pxe__BootPermit *permit)
{
	const Pxe__Host *host = model_once_host(a->model, permit->mac, permit->host);
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
	struct once_outcome outcome;
	char reason[MODEL_BAR_BYTES];

	model_permit_judge(a->model, permit, a->now_ms, &outcome);
	if (outcome.row != NULL && (outcome.verdict == OK || outcome.next != NULL) &&
		state_level_is(a->model, STATE_LEVEL_TARGETS))
		target_check_permit(a->model, once, permit, &outcome);
	const Pxe__Once *next = outcome.next;

	if (once != NULL && next != NULL && next->n_erasures > once->n_erasures)
		audit(a, permit, host, next->profile, next->erasures[next->n_erasures - 1]->disk);
	else if (outcome.verdict == OK && outcome.row == NULL &&
		 state_level_is(a->model, STATE_LEVEL_RESOLVED))
		audit(a, permit, host, model_usual_installer(a->model, host, permit, reason),
			permit->disk);
	else if (outcome.verdict != OK && next == NULL &&
		 model_permit_meets_lock(a->model, permit, reason))
		once_machine_stop_refused(a, once, reason);
	return once_store(a, &outcome, NULL);
}

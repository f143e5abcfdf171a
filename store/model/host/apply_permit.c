/* store/model/host/apply_permit.c: records a permit to erase a disk [P10]. Pure.
 *
 * The command is committed before the installer writes, so the state knows every disk that a
 * one-time boot may have erased. lookup_permit.c has the rules. */
#include "store/model/update/once.h"

#include "proto/base/text.h"
#include "proto/msg/once_text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_permit.h"

#include <stdio.h>

static void audit(struct apply *a, const Pxe__BootPermit *permit, const Pxe__Once *once)
{
	char who[MODEL_ASKER_MAX + 1], from[TEXT_HWADDR_BYTES], what[MODEL_ASKED_MAX + 1];
	char disk[ONCE_TEXT_DISK_BYTES];
	Pxe__Asker asker = PXE__ASKER__INIT;

	snprintf(who, sizeof who, "%s", once->profile);
	snprintf(what, sizeof what, "host %.63s: permit to erase %.110s", once->host,
		once_text_disk(once->erasures[once->n_erasures - 1]->disk, disk));
	asker.who = who;
	asker.from = text_hwaddr_format(permit->mac.data, permit->mac.len, from);
	asker.what = what;
	dedup_audit(a, &asker);
}

Pxe__Verdict apply_boot_permit(struct apply *a, const Pxe__BootPermit *permit)
{
	struct once_outcome outcome;

	model_permit_judge(a->model, permit, a->now_ms, &outcome);
	if (outcome.next != NULL &&
		outcome.next->n_erasures > model_once(a->model, outcome.next->host)->n_erasures)
		audit(a, permit, outcome.next);
	return once_store(a, &outcome, NULL);
}

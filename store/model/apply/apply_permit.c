/* store/model/apply/apply_permit.c: records a permit to erase a disk [P10]. Pure.
 *
 * The command is committed before the installer writes, so the state knows every disk that a
 * one-time boot may have erased. lookup_permit.c has the rules. */
#include "store/model/update/once.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/event_text.h"
#include "proto/msg/once_text.h"
#include "store/model/lookup/lookup_once.h"

#include <stdio.h>

#define PERMIT_TEXT_MAX 63

static void set_clean(char **field, const char *text)
{
	char clean[PERMIT_TEXT_MAX + 1];

	event_text_clean(text, clean, sizeof clean);
	message_set_string(field, clean);
}

static Pxe__Erasure *new_erasure(const Pxe__BootPermit *permit, uint32_t attempt, uint64_t now_ms)
{
	Pxe__Erasure draft = PXE__ERASURE__INIT, *erasure;
	Pxe__Disk disk = PXE__DISK__INIT;

	draft.attempt = attempt;
	draft.permitted_ms = now_ms;
	draft.disk = &disk;
	disk.bytes = permit->disk->bytes;
	erasure = msg_copy(&draft.base);
	set_clean(&erasure->boot_id, permit->boot_id);
	set_clean(&erasure->disk->name, permit->disk->name);
	set_clean(&erasure->disk->model, permit->disk->model);
	set_clean(&erasure->disk->serial, permit->disk->serial);
	return erasure;
}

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

static void record(
	struct apply *a, const Pxe__BootPermit *permit, const Pxe__Once *once, bool is_next_try)
{
	Pxe__Once *copy = msg_copy(&once->base);

	copy->tries += is_next_try;
	copy->started = true;
	if (is_next_try) { /* A result that is still on its way belongs to the previous try. */
		if (copy->deadline_ms != 0)
			copy->deadline_ms += a->now_ms - copy->claimed_ms;
		copy->claimed_ms = a->now_ms;
	}
	copy->erasures = mem_realloc(copy->erasures, copy->n_erasures + 1, sizeof *copy->erasures);
	copy->erasures[copy->n_erasures++] = new_erasure(permit, copy->tries, a->now_ms);
	audit(a, permit, copy);
	mutate_put(a, RECORD_ONCE, &copy->base);
}

Pxe__Verdict apply_boot_permit(struct apply *a, const Pxe__BootPermit *permit)
{
	const Pxe__Host *host = model_once_host(a->model, permit->mac, permit->host);
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
	char reason[sizeof a->result->detail];
	enum model_permit answer =
		model_permit_judge(a->model, permit, a->now_ms, reason, sizeof reason);

	if (once != NULL && answer == MODEL_PERMIT_NO_TRIES)
		once_end_silent(a, once);
	if (once != NULL && (answer == MODEL_PERMIT_THIS_TRY || answer == MODEL_PERMIT_NEXT_TRY))
		record(a, permit, once, answer == MODEL_PERMIT_NEXT_TRY);
	return model_permit_is_granted(answer) ? OK : internal_refuse(a, DENIED, "%s", reason);
}

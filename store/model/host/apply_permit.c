/* store/model/host/apply_permit.c: records a permit to erase a disk [P10]. Pure.
 *
 * The command is committed before the installer writes, so the state knows every disk that a
 * one-time boot may have erased. lookup_permit.c and target.c have the rules. */
#include "store/model/update/once.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_permit.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/target/boot_disk.h"
#include "store/model/target/disk.h"
#include "store/model/target/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

Pxe__Verdict once_refuse_machine(
	struct apply *a, const Pxe__Once *once, ProtobufCBinaryData mac, const char *reason)
{
	struct once_event event = model_once_event(a->model, once, ONCE_ON_STOP);

	event.cause = ONCE_STOP(CHANGE);
	event.text = reason;
	if (once_is_open(once) && !target_may_return(a->model, once, mac))
		(void)once_notify(a, once, &event);
	return internal_refuse_as(a, DENIED, CODE_ONLY(permit_other_machine), "%s", reason);
}

/* The installer may have read a former value of the variable. Its disk must not be kept for the new one. */
static bool follows_rule(const Pxe__Once *once, const struct boot_disk *choice, Pxe__Disk *disk)
{
	if (once == NULL)
		return boot_disk_may_select(choice->rule, disk);
	const Pxe__OnceTarget *target = once->target;

	if (target != NULL && target->rule == choice->rule_hash && once->planned_disk != NULL &&
		disk_shares_serial(once->planned_disk, disk))
		return true;
	return boot_disk_may_select(choice->rule, disk) &&
	       (once_last_try(once).profile_hash != 0 ||
		       (target != NULL && target->rule == choice->rule_hash &&
			       target->replanned_revision == 0));
}

/* Stores Machine.last_disk. `once` is NULL outside a one-time boot. */
static void remember_disk(struct apply *a, const Pxe__Host *host, const Pxe__Once *once,
	const Pxe__Profile *profile, const Pxe__BootPermit *permit)
{
	const Pxe__Machine *card = model_machine_seen(a->model, permit->mac.data, permit->mac.len);
	Pxe__LastDisk last = PXE__LAST_DISK__INIT;
	struct boot_disk choice;

	if (host == NULL || card == NULL || permit->n_present == 0 ||
		!disk_is_identified(permit->disk) ||
		!boot_disk_of_request(a->model, host, profile, permit, NULL, &choice) ||
		choice.rule == NULL || !follows_rule(once, &choice, permit->disk))
		return;
	Pxe__Machine draft = *card;

	last.disk = permit->disk;
	last.present = permit->present;
	last.n_present = (size_t)internal_min(permit->n_present, HARDWARE_PARTS_MAX);
	last.rule = choice.rule_hash;
	last.uuid = card->uuid;
	last.permitted_ms = a->now_ms;
	draft.last_disk = &last;
	mutate_put(a, RECORD_MACHINE, msg_copy(&draft.base));
}

/* A profile that is only guessed to erase was loaded without a claim, but the guard against resets needs one. */
static void permit_usual(struct apply *a, const Pxe__BootPermit *permit, const Pxe__Host *host)
{
	char reason[MODEL_BAR_BYTES];
	const char *profile = model_usual_installer(a->model, host, permit, reason);
	const Pxe__Machine *card = model_machine_seen(a->model, permit->mac.data, permit->mac.len);
	Pxe__BootClaim claim = PXE__BOOT_CLAIM__INIT;

	audit(a, permit, host, profile, permit->disk);
	if (host == NULL || card == NULL || strcmp(card->profile, profile) != 0 ||
		model_usual_writer(a->model, host, a->now_ms) != NULL)
		return;
	claim.mac = permit->mac;
	claim.ip = permit->ip;
	claim.usual_profile = card->profile;
	apply_seen_usual_claim(a, host, &claim);
}

static bool needs_permit(const struct model *model, const Pxe__Host *host, const Pxe__Machine *card)
{
	struct model_levels levels;

	(void)model_resolve_request(model, host, card->mac, card->usual_claim->ip, &levels);
	return model_needs_permit(model, &levels, model_profile(model, card->usual_claim->profile));
}

/* The guard against resets reads the verdict. A refusal does not take an earlier permit back. */
static void note_usual_verdict(struct apply *a, const Pxe__Host *host, bool is_granted)
{
	const Pxe__Toggle verdict = is_granted ? PXE__TOGGLE__TOGGLE_YES : PXE__TOGGLE__TOGGLE_NO;

	for (size_t i = 0; i == 0 || i < host->n_mac; i++) {
		const Pxe__Machine *card = model_usual_claimant(a->model, host, i);

		if (card == NULL || card->usual_claim->permit == PXE__TOGGLE__TOGGLE_YES ||
			card->usual_claim->permit == verdict ||
			(!is_granted && !needs_permit(a->model, host, card)))
			continue;
		Pxe__Machine *next = msg_copy(&card->base);

		next->usual_claim->permit = verdict;
		mutate_put(a, RECORD_MACHINE, &next->base);
	}
}

static Pxe__Verdict decide(struct apply *a, const Pxe__Host *host, const Pxe__BootPermit *permit)
{
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
	struct once_outcome outcome;
	char reason[MODEL_BAR_BYTES];

	model_permit_judge(a->model, permit, a->now_ms, &outcome);
	if (outcome.row != NULL && (outcome.verdict == OK || outcome.next != NULL)) {
		target_check_permit(a->model, once, permit, &outcome);
		if (outcome.code != NULL &&
			strcmp(outcome.code, CODE_NAME(permit_other_machine)) == 0)
			return once_refuse_machine(a, once, permit->mac, outcome.reason);
	}
	const Pxe__Once *next = outcome.next;

	if (once != NULL && next != NULL && once->n_erasures == 0 && next->n_erasures > 0)
		remember_disk(a, host, once, model_once_profile(a->model, once), permit);
	if (once != NULL && next != NULL && next->n_erasures > once->n_erasures)
		audit(a, permit, host, next->profile, next->erasures[next->n_erasures - 1]->disk);
	else if (outcome.verdict == OK && outcome.row == NULL) {
		permit_usual(a, permit, host);
		remember_disk(a, host, NULL,
			rule_is_name(permit->profile) ? model_profile(a->model, permit->profile)
						      : NULL,
			permit);
	} else if (outcome.verdict != OK && next == NULL &&
		   model_permit_meets_lock(a->model, permit, reason))
		once_machine_stop_refused(a, once, reason);
	if (host != NULL)
		note_usual_verdict(a, host, outcome.verdict == OK);
	return once_store(a, &outcome, NULL);
}

/* A refused installer stops without a report. If the try has a permit already, its own installer may be
 * running in another machine than the refused one, or may continue without the further disk. */
static void fail_refused_try(struct apply *a, const Pxe__Once *once, const Pxe__BootPermit *permit)
{
	const char *code = a->result->refusal.code;
	const Pxe__OnceTry last = once_last_try(once);
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	if (once == NULL || !model_permit_is_of_try(a->model, once, permit) ||
		(last.has_permit &&
			(code == NULL || strcmp(code, CODE_NAME(permit_other_disk)) != 0)))
		return;
	struct once_event event = model_once_event(a->model, once, ONCE_ON_FAILURE);

	/* This text is stored, and the host that a bar names may differ from node to node. */
	end.text = mem_printf(
		"no permit: %s", code != NULL && strcmp(code, CODE_NAME(barred)) == 0
					 ? "the identifiers of the machine contradict each other"
					 : a->result->detail);
	end.once_ms = last.armed_ms;
	end.attempt = last.number;
	end.armed_ms = permit->armed_ms;
	end.boot = permit->boot;
	end.is_waiting = last.has_permit;
	event.end = &end;
	(void)once_notify(a, once, &event);
	free(end.text);
}

Pxe__Verdict apply_boot_permit(struct apply *a, const Pxe__BootPermit *permit)
{
	const Pxe__Host *host = model_once_host(a->model, permit->mac, permit->host);
	const Pxe__Verdict verdict = decide(a, host, permit);

	if (verdict != OK && host != NULL)
		fail_refused_try(a, model_once(a->model, host->name), permit);
	return verdict;
}

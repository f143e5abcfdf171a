#include "store/plan/plan_arm.h"

#include "proto/diag/codes/erasure.h"
#include "proto/rule/kind.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/target/boot_disk.h"

#include <string.h>

/* ---- the effect */

struct plan_effect plan_arm_effect(const struct model *model, struct plan_files files,
	const Pxe__Host *host, const char *profile)
{
	const Pxe__Profile *stored = model_profile(model, profile);
	struct plan_effect effect = {.erases = ERASES(NO)};

	(void)model_find_lock(model, host, (ProtobufCBinaryData){0, NULL}, &effect.lock);
	if (stored == NULL)
		return effect;
	effect.erases = model_once_erases(model, host, profile, stored);
	effect.is_by_file = effect.erases != ERASES(YES) && files.erases != NULL &&
			    files.erases(files.ctx, model, host, stored);
	if (effect.is_by_file)
		effect.erases = ERASES(YES);
	return effect;
}

Pxe__HostLock plan_arm_lock(const Pxe__Host *host, struct plan_effect *effect)
{
	Pxe__HostLock lock = PXE__HOST_LOCK__INIT;

	lock.host = host->name;
	lock.by = effect->lock.text;
	lock.by_kind = effect->lock.kind;
	lock.by_name = (char *)(uintptr_t)effect->lock.name; /* only read */
	lock.erases = effect->erases;
	return lock;
}

/* ---- the verdict */

void plan_arm_read_refusal(const struct model_result *result, struct diag *ret_refusal)
{
	const size_t fact_bytes = result->refusal.fact_bytes > 0
					  ? strnlen(result->detail, result->refusal.fact_bytes)
					  : strlen(result->detail);

	diag_set(ret_refusal,
		(struct diag_advice){
			.code = result->refusal.code, .tail = result->detail + fact_bytes},
		"%.*s", (int)fact_bytes, result->detail);
}

static void describe_unbootable(
	struct plan_request request, const struct diag *cause, struct diag *ret_refusal)
{
	const Pxe__BootOnce *once = request.once;

	if (request.is_in_set)
		diag_set(ret_refusal, ADVICE_OF(cause), "it cannot boot profile %.63s: %.*s",
			once->profile, DIAG_FACT(cause));
	else
		diag_set(ret_refusal, ABOUT("host", once->host, ADVICE_OF(cause)),
			"host %s%s cannot boot profile %.63s: %.*s", once->host,
			request.rollout != NULL ? "" : " is not armed, because it", once->profile,
			DIAG_FACT(cause));
}

/* Hosts that are armed at once get their disk from the model, by the same prediction. Their inventory may
 * be outdated, so only a malformed variable refuses them. */
static void find_disk(const struct model *model, struct plan_request request, const Pxe__Host *host,
	struct boot_disk *ret_disk)
{
	const Pxe__Profile *profile = model_profile(model, request.once->profile);
	const Pxe__RolloutStart *rollout = request.rollout;

	if (rollout != NULL && (rollout->dry_run || !rollout->options->together))
		boot_disk_predict(model, host, profile, ret_disk);
	else if (request.is_in_set || !boot_disk_is_malformed(model, host, profile, ret_disk))
		*ret_disk = (struct boot_disk){.verdict = BOOT_DISK_NONE};
}

/* Finds what the model would accept, although the boot could not succeed. */
static Pxe__RolloutProblem find_problem(const struct model *model, struct plan_files files,
	struct plan_request request, struct plan_arming *arming)
{
	const struct model_lock *lock = &arming->effect.lock;
	const struct diag *note = &arming->disk.note;
	struct diag cause;

	if (lock->name != NULL && arming->effect.is_by_file) {
		diag_set(&arming->refusal, CODE(locked__image, kind_noun(lock->kind), lock->name),
			"profile %s erases a disk by an answer file in an image, and %s is locked",
			request.once->profile, lock->text);
		return ROLLOUT_PROBLEM(LOCKED);
	}
	if (files.can_boot != NULL &&
		!files.can_boot(files.ctx, model, request.once, request.is_in_set, &cause)) {
		describe_unbootable(request, &cause, &arming->refusal);
		return ROLLOUT_PROBLEM(BOOT);
	}
	if (request.once->until_booted && files.can_report != NULL &&
		!files.can_report(files.ctx, model, request.once, &arming->refusal))
		return ROLLOUT_PROBLEM(BOOT);
	if (arming->disk.verdict != BOOT_DISK_REFUSED)
		return ROLLOUT_PROBLEM(NONE);
	if (request.rollout != NULL)
		diag_set(&arming->refusal, ADVICE_OF(note), "%s: %.*s", request.once->host,
			DIAG_FACT(note));
	else
		describe_unbootable(request, note, &arming->refusal);
	return ROLLOUT_PROBLEM(DISK);
}

void plan_arm(const struct model *model, struct plan_files files, struct plan_request request,
	struct plan_arming *ret_arming)
{
	const Pxe__BootOnce *once = request.once;
	const Pxe__Host *host = rule_is_name(once->host) ? model_host(model, once->host) : NULL;
	struct model_result result = {0};

	*ret_arming =
		(struct plan_arming){.effect.erases = ERASES(NO), .disk.verdict = BOOT_DISK_NONE};
	if (request.rollout != NULL)
		ret_arming->problem = model_rollout_problem(model, request.rollout->options,
			once->host, request.position, request.rollout->n_hosts, &result);
	if (ret_arming->problem != ROLLOUT_PROBLEM(NONE))
		plan_arm_read_refusal(&result, &ret_arming->refusal);
	if (host == NULL || model_arming_of(model, once) != MODEL_ARMING_ARMS)
		return;
	ret_arming->effect = plan_arm_effect(model, files, host, once->profile);
	find_disk(model, request, host, &ret_arming->disk);
	if (ret_arming->problem == ROLLOUT_PROBLEM(NONE))
		ret_arming->problem = find_problem(model, files, request, ret_arming);
}

/* store/model/apply/model.c: life of the model, batches, and the way of each command to its file. Pure.
 */
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_field.h"
#include "store/model/apply/task_record.h"
#include "store/model/trial.h"
#include "store/model/update/mutate.h"
#include "store/model/update/once.h"
#include "store/model/update/rollout.h"
#include "store/model/update/state_level_fields.h"
#include <assert.h>
#include <string.h>

struct model *model_new(void)
{
	return mem_calloc(1, sizeof(struct model));
}

struct model *model_new_for_trial(void)
{
	struct model *model = model_new();

	model->skips_digest = true;
	return model;
}

void model_clear(struct model *model)
{
	assert(model != NULL);
	pool_map_fini(&model->pools);
	reserve_map_fini(&model->reserves);
	machine_map_fini(&model->machines);
	shelf_fini(&model->secrets_by_generation);
	group_index_fini(&model->groups);
	census_fini(&model->census);
	recent_reset(&model->recent, 0);
	const struct recent recent = model->recent;
	hash_table_fini(&model->hosts_by_folded_name);
	hash_table_fini(&model->hosts_by_bmc);
	for (size_t i = 0; i < RECORD_KINDS; i++)
		shelf_fini(&model->shelf[i]);
	lease_table_fini(&model->leases);
	ended_fini(&model->ended);
	for (size_t i = 0; i < MODEL_REQUESTS_MAX; i++)
		free(model->request_results[i]);
	free(model->packed);
	memset(model, 0, sizeof(*model));
	model->recent = recent;
}

void model_free(struct model *model)
{
	if (model == NULL)
		return;
	model_clear(model);
	free(model);
}

bool model_free_some(struct model *model, size_t max)
{
	assert(model != NULL && max > 0);
	size_t left = max - internal_min(max, model->leases.count);
	const size_t ended = internal_min(left, model->ended.table.count);
	(void)lease_table_fini_some(&model->leases, max);
	(void)lease_table_fini_some(&model->ended.table, ended);
	left -= ended;
	for (size_t i = 0; i < RECORD_KINDS; i++)
		left -= shelf_fini_some(&model->shelf[i], left);
	left -= shelf_fini_some(&model->machines.unknown, left);
	left -= shelf_fini_some(&model->secrets_by_generation, left);
	if (left == 0)
		return false;
	model_free(model);
	return true;
}

void model_swap(struct model *a, struct model *b)
{
	assert(a != NULL && b != NULL && a->undo == NULL && b->undo == NULL);
	struct model *was = model_new();
	*was = *a;
	*a = *b;
	*b = *was;
	free(was);
	recent_reset(&a->recent, b->recent.version);
	recent_reset(&b->recent, a->recent.version);
}

void model_bootstrap(struct model *model, const Pxe__Settings *settings, const Pxe__Member *first,
	uint32_t level, uint64_t stamp_ms, const struct model_sink *sink)
{
	assert(model != NULL && settings != NULL && first != NULL && level > 0);
	assert(model_settings(model) == NULL);
	Pxe__Settings *own = msg_copy(&settings->base);
	Pxe__Member *member = msg_copy(&first->base);
	member->id = 1;
	member->joined_ms = stamp_ms;
	member->removing = member->forced = member->standby = member->draining = false;
	member->removing_ms = 0;
	own->next_member_id = 2;
	model->stamp_ms = stamp_ms;
	model->revision = 1;
	model->level = level;
	if (state_level_is(model, STATE_LEVEL_SERIAL_SOURCES))
		model->serials_lost_ms = stamp_ms; /* it may replace a lost cluster */
	struct apply a = {.model = model, .sink = sink, .now_ms = stamp_ms};
	mutate_put(&a, RECORD_SETTINGS, &own->base);
	mutate_put(&a, RECORD_MEMBER, &member->base);
	internal_place_on_settings(&a, own); /* writes the clock */
}

void model_begin(struct model *model, uint64_t stamp_ms, const struct model_sink *sink)
{
	assert(model != NULL);
	if (stamp_ms <= model->stamp_ms)
		return;
	model->stamp_ms = stamp_ms;
	mutate_put_clock(&(struct apply){.model = model, .sink = sink});
}

static bool model_is_of_nodes(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_OFFER ||
	       command->op_case == PXE__COMMAND__OP_BIND ||
	       command->op_case == PXE__COMMAND__OP_RELEASE ||
	       command->op_case == PXE__COMMAND__OP_DECLINE ||
	       command->op_case == PXE__COMMAND__OP_SWEEP;
}

bool model_command_is_sound(const Pxe__Command *command)
{
	return model_is_of_nodes(command) || msg_is_copyable(&command->base);
}

/* What nodes command for machines is their own, and must be fast. */
static Pxe__Verdict model_admit(struct apply *a)
{
	struct state_level_flaw flaw;
	if (model_is_of_nodes(a->command) ||
		state_level_admits(
			&state_level_table, model_state_level(a->model), &a->command->base, &flaw))
		return OK;
	if (!model_command_is_sound(a->command))
		return internal_refuse(
			a, INVALID, "the command is malformed: one of its fields has no number");
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_UNSUPPORTED, CODE(level_too_low),
		"the cluster is at feature level %u, which does not support %s: "
		"upgrade all nodes first",
		model_state_level(a->model), flaw.what);
}

static Pxe__Verdict model_apply_op(struct apply *a)
{
	const Pxe__Command *command = a->command;
	if (command->op_case != PXE__COMMAND__OP__NOT_SET && command->offer == NULL)
		return internal_refuse(a, INVALID, "the command has no content");
	const Pxe__Verdict admitted = model_admit(a);
	if (admitted != OK)
		return admitted;
	switch (command->op_case) {
	case PXE__COMMAND__OP_OFFER: return apply_lease_offer(a, command->offer);
	case PXE__COMMAND__OP_BIND: return apply_lease_bind(a, command->bind);
	case PXE__COMMAND__OP_RELEASE: return apply_lease_release(a, command->release);
	case PXE__COMMAND__OP_DECLINE: return apply_lease_decline(a, command->decline);
	case PXE__COMMAND__OP_SWEEP: return apply_lease_sweep(a, command->sweep);
	case PXE__COMMAND__OP_PUT:
	case PXE__COMMAND__OP_REMOVE:
	case PXE__COMMAND__OP_CHANGE_SET: return lock_guard_apply(a);
	case PXE__COMMAND__OP_HOST_RENAME: return apply_rename(a, command->host_rename);
	case PXE__COMMAND__OP_IMAGE_STAGE: return apply_image_stage(a, command->image_stage);
	case PXE__COMMAND__OP_IMAGE_HELD: return apply_image_held(a, command->image_held);
	case PXE__COMMAND__OP_IMAGE_PUBLISH: return apply_image_publish(a, command->image_publish);
	case PXE__COMMAND__OP_IMAGE_TAG: return apply_image_tag(a, command->image_tag);
	case PXE__COMMAND__OP_MEMBER_JOIN: return apply_member_join(a, command->member_join);
	case PXE__COMMAND__OP_MEMBER_UPDATE: return apply_member_update(a, command->member_update);
	case PXE__COMMAND__OP_MEMBER_REMOVE: return apply_member_remove(a, command->member_remove);
	case PXE__COMMAND__OP_MEMBER_GONE: return apply_member_gone(a, command->member_gone);
	case PXE__COMMAND__OP_MEMBER_SET: return apply_member_set(a, command->member_set);
	case PXE__COMMAND__OP_RECOVER: return apply_recover(a, command->recover);
	case PXE__COMMAND__OP_LEASES_KNOWN: return apply_known(a, command->leases_known);
	case PXE__COMMAND__OP_SERIALS_KNOWN: return apply_serials_known(a, command->serials_known);
	case PXE__COMMAND__OP_RESERVE_GIVE: return apply_reserve_give(a, command->reserve_give);
	case PXE__COMMAND__OP_RESERVE_RETURN:
		return apply_reserve_return(a, command->reserve_return);
	case PXE__COMMAND__OP_MERGE: return apply_merge(a, command->merge);
	case PXE__COMMAND__OP_SETTLE: return apply_settle(a, command->settle);
	case PXE__COMMAND__OP_AGREE: return apply_agree(a, command->agree);
	case PXE__COMMAND__OP_TAKE_OVER: return apply_take_over(a, command->take_over);
	case PXE__COMMAND__OP_JOURNAL_LOST: return apply_journal_lost(a);
	case PXE__COMMAND__OP_LEASE_IMPORT: return apply_lease_import(a, command->lease_import);
	case PXE__COMMAND__OP_BOOT_ONCE: return apply_boot_once(a, command->boot_once);
	case PXE__COMMAND__OP_BOOT_CANCEL: return apply_boot_cancel(a, command->boot_cancel);
	case PXE__COMMAND__OP_BOOT_CLAIM: return apply_boot_claim(a, command->boot_claim);
	case PXE__COMMAND__OP_BOOT_GIVE: return apply_boot_give(a, command->boot_give);
	case PXE__COMMAND__OP_BOOT_PERMIT: return apply_boot_permit(a, command->boot_permit);
	case PXE__COMMAND__OP_BOOT_END: return apply_boot_end(a, command->boot_end);
	case PXE__COMMAND__OP_ROLLOUT_ADD: return apply_rollout_add(a, command->rollout_add);
	case PXE__COMMAND__OP_ROLLOUT_CHANGE:
		return apply_rollout_change(a, command->rollout_change);
	case PXE__COMMAND__OP_ROLLOUT_STEP: return apply_rollout_step(a, command->rollout_step);
	case PXE__COMMAND__OP_ROLLOUT_SWITCH:
		return apply_rollout_switch(a, command->rollout_switch);
	case PXE__COMMAND__OP_HOST_POWER: return apply_host_power(a, command->host_power);
	case PXE__COMMAND__OP_HARDWARE_REPORT: return apply_hardware(a, command->hardware_report);
	case PXE__COMMAND__OP_TASK_RECORD: return task_record_apply(a, command->task_record);
	case PXE__COMMAND__OP_TIME_CORRECT: return apply_time_correct(a, command->time_correct);
	case PXE__COMMAND__OP_SEEN: return apply_seen(a, command->seen);
	case PXE__COMMAND__OP_IDENTIFY: return apply_seen_identify(a, command->identify);
	case PXE__COMMAND__OP_PLACE_MOVE: return apply_place_move(a, command->place_move);
	case PXE__COMMAND__OP_PLACE_TAKEN: return apply_place_taken(a, command->place_taken);
	case PXE__COMMAND__OP_LEVEL_RAISE: return apply_level_raise(a, command->level_raise);
	case PXE__COMMAND__OP_API_KEY_CHANGE:
		return apply_api_key_change(a, command->api_key_change);
	case PXE__COMMAND__OP_API_KEY_END: return apply_api_key_end(a, command->api_key_end);
	case PXE__COMMAND__OP_VAULT_KEY: return apply_vault_key(a, command->vault_key);
	case PXE__COMMAND__OP_VAULT_SHARE: return apply_vault_share(a, command->vault_share);
	case PXE__COMMAND__OP_SECRET_PUT: return apply_secret_put(a, command->secret_put);
	case PXE__COMMAND__OP_SECRET_REMOVE: return apply_secret_remove(a, command->secret_remove);
	case PXE__COMMAND__OP__NOT_SET:
	case _PXE__COMMAND__OP__CASE_IS_INT_SIZE:
	default: break;
	}
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_UNSUPPORTED, CODE(unsupported),
		"this version of pxed does not know the command: upgrade all nodes first");
}

/* Applies the consequences of a command to boots and rollouts. `revision` is the one before it. */
static void model_follow(struct apply *a, uint64_t revision)
{
	if (a->model->revision != revision)
		once_machine_on_scopes(a);
	rollout_follow(a, a->model->revision != revision);
	a->result->revision = a->model->revision;
}

void model_apply(struct model *model, const Pxe__Command *command, const struct model_sink *sink,
	struct model_result *ret_result)
{
	assert(model != NULL && command != NULL && ret_result != NULL);
	struct apply a = {.model = model,
		.sink = sink,
		.command = command,
		.result = ret_result,
		.now_ms = model->stamp_ms};
	*ret_result = (struct model_result){.revision = model->revision};
	const uint64_t revision = model->revision;
	bool is_repeat = dedup_is_repeat(&a);
	if (dedup_answer(&a))
		return;
	if (is_repeat) {
		ret_result->verdict = PXE__VERDICT__VERDICT_DUPLICATE;
		return;
	}
	if (command->request_id.len != 0 && command->request_id.len != 16)
		ret_result->verdict = internal_refuse(&a, INVALID,
			"request id has %zu bytes: give 16 or none", command->request_id.len);
	else
		ret_result->verdict = model_apply_op(&a);
	model_follow(&a, revision);
	free(a.choice);
	dedup_remember(&a);
}

void model_try(struct model *model, const Pxe__Command *set, struct model_trial *trial,
	struct model_result *ret_result)
{
	assert(set->op_case == PXE__COMMAND__OP_CHANGE_SET && set->request_id.len == 0);
	struct apply a = {.model = model,
		.command = set,
		.result = ret_result,
		.now_ms = model->stamp_ms,
		.trial = trial};
	const uint64_t revision = model->revision;

	*ret_result = (struct model_result){.revision = revision};
	ret_result->verdict = trial->is_whole_site ? lock_guard_apply(&a) : model_apply_op(&a);
	a.trial = NULL;
	if (trial->has_refusal)
		free(a.changed_boots);
	else
		model_follow(&a, revision);
	free(a.choice);
}

uint64_t model_stamp_ms(const struct model *model)
{
	return model->stamp_ms;
}

uint64_t model_revision(const struct model *model)
{
	return model->revision;
}

size_t model_lease_count(const struct model *model)
{
	return model->leases.count;
}

#include "store/plan/plan.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text_set.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/field/field.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/trial.h"
#include "store/model/update/mutate.h"
#include "store/model/update/undo.h"
#include "store/plan/plan_set.h"

#include <assert.h>
#include <string.h>

struct planner {
	struct model *model;
	const Pxe__Changes *changes;
	struct plan_options options;
	Pxe__Plan *plan;
	struct model_result first; /* the first refusal, at which a commit ends */
	size_t refusal_count;
	struct text_set skipped[KIND_MAX]; /* the names of the objects whose change was skipped */
	bool has_refused_object;
};

/* ---- steps */

static Pxe__PlanStep *step_new(const Pxe__Command *command)
{
	Pxe__PlanStep *step = edit_new(&pxe__plan_step__descriptor);
	const char *name = "";

	if (command->op_case == PXE__COMMAND__OP_PUT && kind_of_put(command->put) != NULL) {
		step->action = PLAN_ACTION(PUT);
		step->kind = kind_of_put(command->put)->id;
		name = kind_object_name(kind_put_object(command->put));
	} else if (command->op_case == PXE__COMMAND__OP_REMOVE &&
		   kind_of(command->remove->kind) != NULL) {
		step->action = PLAN_ACTION(REMOVE);
		step->kind = command->remove->kind;
		name = command->remove->name;
	} else if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE) {
		step->action = PLAN_ACTION(ARM);
		step->kind = KIND(HOST);
		name = command->boot_once->host;
	}
	step->name = mem_strdup(rule_is_name(name) ? name : "");
	return step;
}

/* Returns NULL if the step is of another kind. */
static const Pxe__BootOnce *boot_at(const struct planner *planner, size_t index)
{
	const Pxe__Command *command = planner->changes->commands[index];

	return command->op_case == PXE__COMMAND__OP_BOOT_ONCE ? command->boot_once : NULL;
}

static void note_arming(void *ctx, size_t index)
{
	static const Pxe__PlanAction actions[] = {[MODEL_ARMING_NOTHING] = PLAN_ACTION(NOTHING),
		[MODEL_ARMING_RECORDS] = PLAN_ACTION(RECORD_SERIAL),
		[MODEL_ARMING_ARMS] = PLAN_ACTION(ARM)};
	const struct planner *planner = ctx;

	planner->plan->steps[index]->action =
		actions[model_arming_of(planner->model, boot_at(planner, index))];
}

/* ---- refusals */

static void add_refusal(
	struct planner *planner, size_t index, const char *text, const struct model_refusal *known)
{
	Pxe__PlanStep *step = planner->plan->steps[index];

	if (planner->refusal_count == PLAN_REFUSALS_MAX) {
		planner->plan->is_cut = true;
		return;
	}
	const size_t fact_bytes =
		known->fact_bytes > 0 ? strnlen(text, known->fact_bytes) : strlen(text);
	Pxe__Refusal *refusal = edit_new(&pxe__refusal__descriptor);

	refusal->cause = known->cause;
	refusal->kind = known->kind;
	refusal->name = mem_strdup(known->name);
	refusal->field = mem_strdup(known->field != NULL ? known->field : "");
	refusal->index = known->index;
	refusal->code = mem_strdup(known->code != NULL ? known->code : "");
	refusal->fact = mem_strndup(text, fact_bytes);
	refusal->remedy = mem_strdup(diag_remedy(text + fact_bytes));
	refusal->text = mem_strdup(text);
	ARRAY_PUSH(step->refusals, step->n_refusals, refusal);
	planner->refusal_count++;
}

/* A subnet with a wrong prefix must not make an error of each of its pools and hosts. */
static bool is_consequence(
	const struct planner *planner, size_t index, const struct model_refusal *refusal)
{
	const Pxe__PlanStep *step = planner->plan->steps[index];
	const struct text_set *skipped = &planner->skipped[refusal->kind];

	if (boot_at(planner, index) != NULL &&
		text_set_has(&planner->skipped[KIND(HOST)], step->name))
		return true;
	if (refusal->cause == REFUSAL(OTHER))
		return false;
	if (refusal->cause == REFUSAL(MISSING) && refusal->name[0] == '\0')
		return skipped->count > 0;
	return text_set_has(skipped, refusal->name);
}

static bool note_refusal(
	void *ctx, size_t index, const struct model_result *result, bool is_skipped)
{
	struct planner *planner = ctx;
	const Pxe__PlanStep *step = planner->plan->steps[index];
	const bool is_own = !is_consequence(planner, index, &result->refusal);

	if (planner->first.verdict == OK) {
		planner->first = *result;
		planner->first.id = index + 1;
	}
	if (is_own && planner->options.on_refusal != NULL)
		planner->options.on_refusal(planner->options.ctx, index, result);
	else if (is_own)
		add_refusal(planner, index, result->detail, &result->refusal);
	if (boot_at(planner, index) == NULL) {
		planner->has_refused_object = true;
		if (is_skipped)
			(void)text_set_add(&planner->skipped[step->kind], step->name);
	}
	return !planner->plan->is_cut;
}

/* ---- effects, which are known only when all changes are made */

static Pxe__Erases erasure_of(const struct model *model, const char *host, const char *name,
	const struct plan_arming *arming)
{
	const Pxe__Profile *profile = model_profile(model, name);

	if (profile != NULL && model_host(model, host) != NULL)
		return arming->effect.erases;
	return profile != NULL || rule_is_builtin_profile(name)
		       ? model_once_erases(model, NULL, name, profile)
		       : ERASES(UNKNOWN);
}

static void read_boot(struct planner *planner, size_t index)
{
	Pxe__PlanStep *step = planner->plan->steps[index];
	Pxe__BootOnce once = *boot_at(planner, index);
	const Pxe__Once *armed = model_once(planner->model, step->name);
	const bool is_armed = once_is_open(armed) && strcmp(armed->profile, once.profile) == 0;
	struct plan_files files =
		planner->has_refused_object ? (struct plan_files){0} : planner->options.files;
	struct plan_arming arming;

	step->erases = ERASES(NO);
	if (step->action != PLAN_ACTION(ARM) && !is_armed)
		return;
	if (step->action != PLAN_ACTION(ARM))
		files.erases = NULL; /* a lock refuses only a new arming */
	once.serial = 0;             /* the trial has used it */
	plan_arm(planner->model, files, (struct plan_request){&once, .is_in_set = true}, &arming);
	if (step->action == PLAN_ACTION(ARM))
		step->erases = erasure_of(planner->model, step->name, once.profile, &arming);
	if (step->action == PLAN_ACTION(ARM) && is_armed && armed->planned_disk != NULL)
		step->disk = msg_copy(&armed->planned_disk->base);
	if (is_armed && arming.problem != ROLLOUT_PROBLEM(NONE))
		add_refusal(planner, index, arming.refusal.text,
			&(struct model_refusal){.code = arming.refusal.code,
				.fact_bytes = arming.refusal.fact_bytes});
}

static void read_host(const struct planner *planner, const Pxe__Put *put, Pxe__PlanStep *step)
{
	const Pxe__Host *host = model_host(planner->model, step->name);
	const Pxe__Once *armed = model_once(planner->model, step->name);

	if (host == NULL || text_set_has(&planner->skipped[KIND(HOST)], step->name))
		return;
	if (put->choose_ip && host->ip.len > 0)
		step->chosen_ip = msg_ip_field(
			msg_host_auto_ip(host, model_subnet(planner->model, put->choose_subnet)),
			mem_alloc(IP_BYTES_MAX));
	if (once_is_open(armed) && armed->erases == ERASES(YES))
		step->erases = ERASES(YES);
}

static void read_effects(struct planner *planner)
{
	for (size_t i = 0; i < planner->plan->n_steps; i++) {
		Pxe__PlanStep *step = planner->plan->steps[i];

		if (boot_at(planner, i) != NULL)
			read_boot(planner, i);
		else if (step->action == PLAN_ACTION(PUT) && step->kind == KIND(HOST))
			read_host(planner, planner->changes->commands[i]->put, step);
	}
}

/* ---- the trial */

static void try_together(struct planner *planner, struct model_result *ret_result)
{
	struct model_trial trial = {.is_whole_site = planner->options.is_whole_site,
		.ctx = planner,
		.on_refusal = note_refusal,
		.on_arming = note_arming};
	struct plan_set *set = plan_set_new(planner->changes);

	set->command.request_id.len = 0;
	model_try(planner->model, &set->command, &trial, ret_result);
	plan_set_free(set);
	if (ret_result->verdict != OK)
		planner->plan->is_cut = true;
	if (!planner->plan->is_cut)
		read_effects(planner);
}

static void try_atomically(struct planner *planner, struct model_result *ret_result)
{
	struct undo undo;

	undo_open(&undo, planner->model);
	try_together(planner, ret_result);
	if (planner->first.verdict == OK)
		undo_accept(&undo, planner->model, NULL);
	else
		mutate_revert(planner->model, &undo);
}

/* Such commands may change leases, which cannot be reverted, so this trial ends at a refusal. */
static void try_singly(struct planner *planner, struct model_result *ret_result)
{
	for (size_t i = 0; i < planner->changes->n_commands; i++) {
		if (boot_at(planner, i) != NULL)
			note_arming(planner, i);
		model_apply(planner->model, planner->changes->commands[i], NULL, ret_result);
		if (ret_result->verdict != OK &&
			ret_result->verdict != PXE__VERDICT__VERDICT_DUPLICATE) {
			(void)note_refusal(planner, i, ret_result, true);
			planner->plan->is_cut = true;
			return;
		}
	}
	read_effects(planner);
}

Pxe__Plan *plan_make(struct model *model, const Pxe__Changes *changes,
	const struct plan_options *options, struct model_result *ret_commit)
{
	assert(model_settings(model) != NULL && changes->n_commands > 0);
	Pxe__Plan *plan = mem_alloc(sizeof *plan);
	struct planner planner = {.model = model,
		.changes = changes,
		.options = options != NULL ? *options : (struct plan_options){0},
		.plan = plan,
		.first.verdict = OK};

	pxe__plan__init(plan);
	for (size_t i = 0; i < changes->n_commands; i++)
		ARRAY_PUSH(plan->steps, plan->n_steps, step_new(changes->commands[i]));
	if (planner.options.is_whole_site)
		try_together(&planner, ret_commit);
	else if (changes->together)
		try_atomically(&planner, ret_commit);
	else
		try_singly(&planner, ret_commit);
	if (planner.first.verdict != OK)
		*ret_commit = planner.first;
	for (size_t kind = 0; kind < KIND_MAX; kind++)
		text_set_fini(&planner.skipped[kind]);
	return plan;
}

/* Checks every host of a rollout before it starts, and finds the disk that each would lose. */
#include "node/manage/admin/requests/admin_rollout.h"

#include "node/boot/boot_choice.h"
#include "node/boot/boot_memory.h"
#include "node/boot/check/boot_ready.h"
#include "node/manage/admin/requests/admin_var_secret.h"
#include "node/manage/admin/review/admin_arming.h"
#include "node/manage/admin/review/admin_review.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_phase.h"
#include "proto/patch/patch_set.h"
#include "store/model/apply/tentative.h"
#include "store/model/lookup/lookup_rollout.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SMALL_HOSTS_NAMED 5
#define REMARKS_MAX       20
#define SLICE_NS          3000000
#define RECENT_MS         (UINT64_C(24) * 3600 * 1000)

void admin_plan_init(
	struct admin_plan *plan, const struct admin *admin, const Pxe__RolloutStart *start)
{
	const struct model *model = admin_model(admin);
	Pxe__RolloutPlan empty = PXE__ROLLOUT_PLAN__INIT;

	empty.erases = model_may_erase(model, NULL, model_profile(model, start->options->profile));
	empty.revision = model_revision(model);
	*plan = (struct admin_plan){.start = msg_copy(&start->base),
		.plan = msg_copy(&empty.base),
		.planned = edit_new(&pxe__rollout_add__descriptor)};
}

void admin_plan_fini(struct admin_plan *plan)
{
	boot_review_fini(&plan->review);
	pxe__rollout_start__free_unpacked(plan->start, NULL);
	pxe__rollout_add__free_unpacked(plan->planned, NULL);
	pxe__rollout_plan__free_unpacked(plan->plan, NULL);
}

/* ---- one host */

static void set_problem(Pxe__RolloutCheck *check, const struct diag *problem)
{
	check->code = mem_strdup(problem->code != NULL ? problem->code : CODE_NAME(refused));
	check->text = mem_strdup(problem->text);
	check->fact = mem_strndup(problem->text, problem->fact_bytes);
	check->remedy = mem_strdup(diag_remedy(problem->text + problem->fact_bytes));
}

/* This check needs the node's keys. */
static Pxe__RolloutProblem check_boot(
	const struct admin *admin, Pxe__BootOnce *once, struct diag *ret_problem)
{
	const Pxe__Command command = {.op_case = PXE__COMMAND__OP_BOOT_ONCE, .boot_once = once};

	return admin_var_secret_refuse_lost(admin, &command, ret_problem) ? ROLLOUT_PROBLEM(BOOT)
									  : ROLLOUT_PROBLEM(NONE);
}

static Pxe__RolloutProblem check_power(const struct admin *admin,
	const Pxe__RolloutOptions *options, const Pxe__Host *host, struct diag *ret_problem)
{
	struct diag diag;

	if (!rollout_switches_power(options))
		return ROLLOUT_PROBLEM(NONE);
	if (!admin_power_refuse(admin, host,
		    options->power_cycle ? PXE__POWER_ACTION__POWER_CYCLE
					 : PXE__POWER_ACTION__POWER_ON,
		    &diag))
		return ROLLOUT_PROBLEM(NONE);
	diag_set(ret_problem, ADVICE_OF(&diag), "%.63s: %.*s", host->name, DIAG_FACT(&diag));
	return ROLLOUT_PROBLEM(POWER);
}

static void set_disk(Pxe__RolloutCheck *check, const struct boot_disk *disk)
{
	if (disk->verdict == BOOT_DISK_CHOSEN)
		check->disk = msg_copy(&disk->disk->base);
	if (disk->verdict == BOOT_DISK_NONE || disk->note.text[0] == '\0')
		return;
	check->disk_note = mem_strdup(disk->note.text);
	check->disk_code = mem_strdup(disk->note.code);
	check->disk_fact = mem_strndup(disk->note.text, disk->note.fact_bytes);
	check->disk_remedy = mem_strdup(diag_remedy(disk->note.text + disk->note.fact_bytes));
}

static void check_host(struct admin_plan *plan, const struct admin *admin, uint32_t position,
	Pxe__RolloutCheck *check)
{
	const Pxe__RolloutOptions *options = plan->start->options;
	const struct model *model = admin_model(admin);
	Pxe__BootOnce once = {.host = check->host,
		.profile = options->profile,
		.until_booted = options->until_booted};
	struct plan_arming arming;

	plan_arm(model, admin_arming_files(&admin->config.lists),
		(struct plan_request){&once, plan->start, .position = position}, &arming);
	/* A problem of the disk is reported last, because the disk's note shows it anyway. */
	if (arming.problem == ROLLOUT_PROBLEM(NONE) || arming.problem == ROLLOUT_PROBLEM(DISK)) {
		check->problem = check_boot(admin, &once, &arming.refusal);
		if (check->problem == ROLLOUT_PROBLEM(NONE))
			check->problem = check_power(
				admin, options, model_host(model, once.host), &arming.refusal);
	}
	if (check->problem == ROLLOUT_PROBLEM(NONE))
		check->problem = arming.problem;
	if (check->problem != ROLLOUT_PROBLEM(NONE))
		set_problem(check, &arming.refusal);
	set_disk(check, &arming.disk);
	plan->plan->erases = plan->plan->erases || arming.effect.erases == ERASES(YES);
	if (arming.effect.lock.name != NULL) {
		const Pxe__HostLock lock =
			plan_arm_lock(model_host(model, once.host), &arming.effect);

		check->lock = msg_copy(&lock.base);
	}
}

/* ---- the plan */

static void count_overlap(struct admin_plan *plan, const struct model *model, const char *host)
{
	const Pxe__Rollout *other = model_rollout_awaiting(model, host);
	const Pxe__Once *once = model_once(model, host);

	if (other != NULL && rollout_is_listed(other)) {
		plan->taken++;
		plan->taken_from = other->number;
	}
	if (once != NULL && once->rollout != 0 && once_is_installation(once) &&
		once_phase(once) == ONCE_PHASE(SUCCEEDED) &&
		model_stamp_ms(model) < once->ended_ms + RECENT_MS) {
		const Pxe__Rollout *earlier = model_rollout(model, once->rollout);

		plan->repeated++;
		if (earlier != NULL && !earlier->options->together)
			plan->repeated_of = once->rollout;
	}
}

/* Takes ownership of `warning`. */
static void push_warning(Pxe__RolloutPlan *message, Pxe__Diagnostic *warning)
{
	ARRAY_PUSH(message->diagnostics, message->n_diagnostics, warning);
	ARRAY_PUSH(message->warnings, message->n_warnings, mem_strdup(warning->text));
	ARRAY_PUSH(message->warning_kinds, message->n_warning_kinds, mem_strdup(warning->kind));
	ARRAY_PUSH(message->warning_remedies, message->n_warning_remedies,
		mem_strdup(warning->remedy));
}

static void add_warning(Pxe__RolloutPlan *message, enum warning_kind kind, Pxe__Diagnostic *warning)
{
	warning->kind = mem_strdup(warning_kind_name(kind));
	push_warning(message, warning);
}

static void warn_of_memory(struct admin_plan *plan, const struct admin *admin, const char *host)
{
	const char *profile = plan->start->options->profile;
	struct diag diag;

	if (boot_memory_check(admin_model(admin), admin->config.lists, host, profile, &diag) ==
			BOOT_MEMORY_DOUBTFUL &&
		plan->small++ < SMALL_HOSTS_NAMED)
		add_warning(plan->plan, WARNING_MEMORY_SHORT,
			diagnostic_new(ABOUT("host", host, ADVICE_OF(&diag)),
				"host %s will probably fail to boot profile %s: %.*s", host,
				profile, DIAG_FACT(&diag)));
}

/* This is not a refusal, because the firmware may be iPXE, and the loader may be added in time. */
static void warn_of_loader(struct admin_plan *plan, const struct admin *admin, const char *host)
{
	const char *profile = plan->start->options->profile;
	struct diag diag;

	if (!boot_ready_parts(admin_model(admin), admin->config.lists, host, profile,
		    BOOT_PART_LOADER, &diag) &&
		plan->without_loader++ == 0)
		add_warning(plan->plan, WARNING_LOADER_MISSING,
			diagnostic_new(
				ABOUT("host", host,
					boot_is_unfit(diag.code)
						? ADVICE_OF(&diag)
						: CODE_FOR(loader_missing, ADVICE_OF(&diag))),
				"host %s gets no boot loader, so it cannot boot profile %s%s: %.*s",
				host, profile,
				boot_is_unfit(diag.code) ? "" : " unless its firmware is iPXE",
				DIAG_FACT(&diag)));
}

static void add_remark(void *ctx, const struct warning *warning)
{
	struct admin_plan *plan = ctx;
	uint64_t *kinds = &plan->remark_kinds[warning_is_harm(warning)];

	/* The first harm and the first other warning of a kind are never left out, because clients act on them. */
	if (plan->plan->n_warnings < REMARKS_MAX || (*kinds & WARNING_BIT(warning->kind)) == 0) {
		Pxe__Diagnostic *remark = diagnostic_new(WARNING_AS(warning));

		remark->is_tolerated = warning->is_tolerated;
		add_warning(plan->plan, warning->kind, remark);
	} else {
		plan->remarks_omitted++;
	}
	*kinds |= WARNING_BIT(warning->kind);
}

static void warn_of_arming(struct admin_plan *plan, const struct admin *admin, char *host)
{
	struct warning_check check = {.report = add_remark, .ctx = plan};
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = host;
	once.profile = plan->start->options->profile;
	warn_of_loader(plan, admin, host);
	warn_of_memory(plan, admin, host);
	admin_arming_check_host(admin_model(admin), admin->config.lists, &once,
		plan->start->options, &plan->review, &check);
}

static void warn_of_repeat(const struct admin_plan *plan)
{
	Pxe__Diagnostic *warning = diagnostic_new(
		plan->repeated_of != 0 ? CODE(rollout_erases_again, plan->repeated_of)
				       : CODE_ONLY(rollout_erases_again),
		"%zu of the hosts would be erased again, after %s in the last 24 hours",
		plan->repeated,
		plan->repeated_of != 0 ? "a rollout installed them" : "they were installed");

	warning->is_tolerated = plan->start->options->again;
	add_warning(plan->plan, WARNING_ROLLOUT, warning);
}

static void add_warnings(const struct admin_plan *plan)
{
	Pxe__RolloutPlan *message = plan->plan;

	if (plan->without_loader > 1)
		add_warning(message, WARNING_LOADER_MISSING,
			diagnostic_new(CODE_ONLY(loader_missing),
				"%zu hosts in all get no boot loader", plan->without_loader));
	if (plan->small > SMALL_HOSTS_NAMED)
		add_warning(message, WARNING_MEMORY_SHORT,
			diagnostic_new(CODE_ONLY(memory_short),
				"%zu hosts in all have too little memory for the profile",
				plan->small));
	if (plan->remarks_omitted > 0)
		add_warning(message, WARNING_ROLLOUT,
			diagnostic_new(CODE(omitted),
				"%zu further warnings about single hosts are not shown",
				plan->remarks_omitted));
	if (plan->repeated > 0 && message->erases)
		warn_of_repeat(plan);
	if (plan->taken > 0)
		add_warning(message, WARNING_ROLLOUT,
			diagnostic_new(CODE(rollout_overlap),
				"%zu of the hosts are also waiting in another rollout (%" PRIu64
				"); the first one to arm a host takes it out of the other",
				plan->taken, plan->taken_from));
	if (plan->start->options->batch > rollout_batch(plan->start->options) &&
		plan->start->n_hosts > ROLLOUT_BATCH_MAX)
		add_warning(message, WARNING_ROLLOUT,
			diagnostic_new(CODE(rollout_batch_limited), "a batch has at most %d hosts",
				ROLLOUT_BATCH_MAX));
}

static void review_host(struct admin_plan *plan, const struct admin *admin, uint32_t position,
	Pxe__RolloutCheck *check)
{
	check_host(plan, admin, position, check);
	if (check->problem == ROLLOUT_PROBLEM(NONE))
		warn_of_arming(plan, admin, check->host);
}

_Static_assert(RULE_VARS_MAX <= PATCH_ITEMS_MAX, "a patch holds all variables of a host");

static void keep_error(const void *ctx, const char *option, const char *text)
{
	struct model_result *const *result = ctx;

	(void)option;
	snprintf((*result)->detail, sizeof(*result)->detail, "%s", text);
}

/* Changes the host as `host set --var` would. `model` is that of tentative_begin(), and `start` has at
 * most RULE_VARS_MAX variables. Returns false, with the reason in `ret_result`, if they are refused.
 * Otherwise *ret_warnings is on the heap, unless `ret_warnings` is NULL. */
static bool admin_assume_vars(const struct admin *admin, struct model *model, const Pxe__Host *host,
	const Pxe__RolloutStart *start, struct model_result *ret_result, Pxe__Review **ret_warnings)
{
	const size_t count = start->n_assumed_vars;
	struct patch patch = {.io = {.ctx = &ret_result, .fail = keep_error}, .count = count};
	struct admin_review *review = admin_review_new(admin, model, ADMIN_REVIEW_CHANGE);
	const uint8_t no_id[16] = {0};
	char *words[RULE_VARS_MAX];
	struct patch_set set;

	*ret_result = (struct model_result){.verdict = PXE__VERDICT__VERDICT_INVALID};
	for (size_t i = 0; i < count; i++) {
		const Pxe__Variable *variable = start->assumed_vars[i];

		words[i] = mem_printf("%s=%s", variable->name, variable->value);
		patch.items[i] = (struct patch_item){"var", words[i]};
	}
	patch_set_init(&set, &patch, 1, model_revision(model), no_id);
	if (patch_set_add(&set, host))
		(void)admin_review_apply(review, set.changes, ret_result);
	const bool is_accepted =
		admin_status_of_verdict(ret_result->verdict) == PXE__ADMIN_STATUS__ADMIN_OK;

	if (is_accepted && ret_warnings != NULL)
		*ret_warnings = admin_review_continue(review, UINT64_MAX);
	admin_review_free(review);
	patch_set_fini(&set);
	for (size_t i = 0; i < count; i++)
		free(words[i]);
	return is_accepted;
}

/* All hosts get the same values, so only the first one reports the warnings about them. */
static void review_with_vars(struct admin_plan *plan, const struct admin *admin, uint32_t position,
	Pxe__RolloutCheck *check)
{
	struct tentative tentative;
	struct model *model = tentative_begin(&tentative, admin_model(admin));
	Pxe__Review *review = NULL;
	struct model_result result;
	struct diag refusal;

	if (admin_assume_vars(admin, model, model_host(model, check->host), plan->start, &result,
		    position == 0 ? &review : NULL)) {
		review_host(plan, admin, position, check);
	} else {
		check->problem = ROLLOUT_PROBLEM(BOOT);
		plan_arm_read_refusal(&result, &refusal);
		set_problem(check, &refusal);
	}
	tentative_revert(&tentative);
	for (size_t i = 0; review != NULL && i < review->n_warnings; i++)
		push_warning(plan->plan, msg_copy(&review->warnings[i]->base));
	pxe__review__free_unpacked(review, NULL);
}

static void add_host(struct admin_plan *plan, const struct admin *admin)
{
	const Pxe__RolloutOptions *options = plan->start->options;
	Pxe__RolloutCheck *check = edit_new(&pxe__rollout_check__descriptor);
	const Pxe__Disk unplanned = PXE__DISK__INIT;
	const uint32_t position = plan->started++;

	if (position == plan->batch_end) {
		plan->batch++;
		/* Once all places are taken, each further host starts by itself. */
		plan->batch_end += options->parallel != 0 && position > options->canaries
					   ? 1
					   : rollout_next_batch(options, position);
	}
	check->host = mem_strndup(plan->start->hosts[position], MODEL_NAME_MAX + 1);
	check->batch = options->together ? 1 : plan->batch;
	check->canary = position < options->canaries;
	if (plan->start->n_assumed_vars > 0 && model_host(admin_model(admin), check->host) != NULL)
		review_with_vars(plan, admin, position, check);
	else
		review_host(plan, admin, position, check);
	ARRAY_PUSH(plan->planned->planned_disks, plan->planned->n_planned_disks,
		msg_copy(check->disk != NULL ? &check->disk->base : &unplanned.base));
	if (check->problem != ROLLOUT_PROBLEM(NO_HOST))
		count_overlap(plan, admin_model(admin), check->host);
	if (check->problem != ROLLOUT_PROBLEM(NONE) && plan->plan->problems++ == 0)
		plan->first_problem = check;
	if (plan->start->dry_run || check == plan->first_problem)
		ARRAY_PUSH(plan->plan->hosts, plan->plan->n_hosts, check);
	else
		protobuf_c_message_free_unpacked(&check->base, NULL);
}

bool admin_plan_advance(struct admin_plan *plan, const struct admin *admin)
{
	const uint64_t until_ns = uv_hrtime() + SLICE_NS;

	while (plan->started < plan->start->n_hosts && uv_hrtime() < until_ns)
		add_host(plan, admin);
	if (plan->started < plan->start->n_hosts)
		return false;
	add_warnings(plan);
	return true;
}

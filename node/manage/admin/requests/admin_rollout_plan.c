/* Checks every host of a rollout before it starts, and finds the disk that each would lose. */
#include "node/manage/admin/requests/admin_rollout.h"

#include "node/boot/boot_memory.h"
#include "node/boot/check/boot_ready.h"
#include "node/boot/predict/boot_disk.h"
#include "node/manage/admin/requests/admin_var_secret.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/remedy_mark.h"
#include "proto/msg/once_phase.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/update/message.h"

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
	Pxe__RolloutAdd none = PXE__ROLLOUT_ADD__INIT;
	Pxe__RolloutPlan empty = PXE__ROLLOUT_PLAN__INIT;

	empty.erases = model_may_erase(model, NULL, model_profile(model, start->options->profile));
	empty.revision = model_revision(model);
	*plan = (struct admin_plan){.start = msg_copy(&start->base),
		.plan = msg_copy(&empty.base),
		.planned = msg_copy(&none.base)};
}

void admin_plan_fini(struct admin_plan *plan)
{
	boot_review_fini(&plan->review);
	pxe__rollout_start__free_unpacked(plan->start, NULL);
	pxe__rollout_add__free_unpacked(plan->planned, NULL);
	pxe__rollout_plan__free_unpacked(plan->plan, NULL);
}

/* ---- one host */

/* Removes the mark from `text`. The caller frees the result. */
static char *take_remedy(char *text)
{
	return mem_strdup(remedy_split(text));
}

static Pxe__RolloutProblem check_boot(const struct admin *admin, const Pxe__RolloutOptions *options,
	char *host, char ret_text[ADMIN_TEXT_BYTES])
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	char error[BOOT_READY_ERROR_BYTES];
	const char *usual;

	once.host = host;
	once.profile = options->profile;
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	if (admin_var_secret_refuse_lost(admin, &command, ret_text) != NULL)
		return ROLLOUT_PROBLEM(BOOT);
	if (admin_change_is_locked(admin, &once, ret_text))
		return ROLLOUT_PROBLEM(LOCKED);
	if (!boot_ready(admin_model(admin), admin->config.lists, host, options->profile, error))
		snprintf(ret_text, ADMIN_TEXT_BYTES, "host %s cannot boot profile %.63s: %s", host,
			options->profile, error);
	else if (options->until_booted &&
		 (usual = boot_ready_netboot(admin_model(admin), host)) != NULL)
		snprintf(ret_text, ADMIN_TEXT_BYTES,
			"after its installation, host %s would boot profile %s instead of its disk: " REMEDY
			"run pxectl host set %s --profile local",
			host, usual, host);
	else if (options->until_booted &&
		 !boot_ready_is_confirmable(
			 admin_model(admin), admin->config.lists, host, options->profile, error))
		snprintf(ret_text, ADMIN_TEXT_BYTES,
			"the rollout cannot wait until host %s has booted: %s", host, error);
	else
		return ROLLOUT_PROBLEM(NONE);
	return ROLLOUT_PROBLEM(BOOT);
}

static Pxe__RolloutProblem check_power(const struct admin *admin,
	const Pxe__RolloutOptions *options, const Pxe__Host *host, char ret_text[ADMIN_TEXT_BYTES])
{
	char text[ADMIN_TEXT_BYTES];

	if (!rollout_switches_power(options))
		return ROLLOUT_PROBLEM(NONE);
	const char *refusal = admin_power_refuse(admin, host,
		options->power_cycle ? PXE__POWER_ACTION__POWER_CYCLE : PXE__POWER_ACTION__POWER_ON,
		text);
	if (refusal == NULL)
		return ROLLOUT_PROBLEM(NONE);
	snprintf(ret_text, ADMIN_TEXT_BYTES, "%.63s: %.560s", host->name, refusal);
	return ROLLOUT_PROBLEM(POWER);
}

/* Hosts that are armed together get no plan, so only their variable is checked, as for a single one. */
static void check_disk(const struct model *model, const Pxe__RolloutStart *start,
	const Pxe__Host *host, Pxe__RolloutCheck *check)
{
	const Pxe__Profile *profile = model_profile(model, start->options->profile);
	struct boot_disk disk;

	if (start->dry_run || !start->options->together)
		boot_disk_predict(model, host, profile, &disk);
	else if (!boot_disk_is_malformed(model, host, profile, &disk))
		return;
	if (disk.verdict == BOOT_DISK_CHOSEN)
		check->disk = msg_copy(&disk.disk->base);
	if (disk.verdict != BOOT_DISK_NONE && disk.text[0] != '\0') {
		check->disk_note = mem_strdup(disk.text);
		check->disk_remedy = take_remedy(check->disk_note);
	}
	if (disk.verdict == BOOT_DISK_REFUSED && check->problem == ROLLOUT_PROBLEM(NONE)) {
		check->problem = ROLLOUT_PROBLEM(DISK);
		check->text = mem_printf("%s: %s", host->name, disk.text);
	}
}

static void check_host(const struct admin *admin, const Pxe__RolloutStart *start, uint32_t position,
	Pxe__RolloutCheck *check)
{
	const Pxe__RolloutOptions *options = start->options;
	const struct model *model = admin_model(admin);
	struct model_result result;
	char text[ADMIN_TEXT_BYTES];

	check->problem = model_rollout_problem(
		model, options, check->host, position, start->n_hosts, &result);
	const size_t at = check->problem != ROLLOUT_PROBLEM(NONE) ? result.refusal.remedy_at : 0;
	char *detail = remedy_mark(result.detail, result.detail + strnlen(result.detail, at));

	snprintf(text, sizeof text, "%s", detail);
	free(detail);
	const Pxe__Host *host =
		check->problem != ROLLOUT_PROBLEM(NO_HOST) ? model_host(model, check->host) : NULL;
	if (check->problem == ROLLOUT_PROBLEM(NONE))
		check->problem = check_boot(admin, options, check->host, text);
	if (check->problem == ROLLOUT_PROBLEM(NONE))
		check->problem = check_power(admin, options, host, text);
	if (check->problem != ROLLOUT_PROBLEM(NONE))
		check->text = mem_strdup(text);
	if (host != NULL)
		check_disk(model, start, host, check);
	if (check->problem != ROLLOUT_PROBLEM(NONE))
		check->remedy = take_remedy(check->text);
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

/* Takes ownership of `text`, which may have a REMEDY mark. */
static void add_warning(Pxe__RolloutPlan *message, enum warning_kind kind, char *text)
{
	char *remedy = take_remedy(text);

	ARRAY_PUSH(message->warning_remedies, message->n_warning_remedies, remedy);
	ARRAY_PUSH(message->warnings, message->n_warnings, text);
	ARRAY_PUSH(message->warning_kinds, message->n_warning_kinds,
		mem_strdup(warning_kind_name(kind)));
}

static void warn_of_memory(struct admin_plan *plan, const struct admin *admin, const char *host)
{
	const char *profile = plan->start->options->profile;
	char text[BOOT_MEMORY_TEXT_BYTES];

	if (boot_memory_check(admin_model(admin), admin->config.lists, host, profile, text) ==
			BOOT_MEMORY_DOUBTFUL &&
		plan->small++ < SMALL_HOSTS_NAMED)
		add_warning(plan->plan, WARNING_MEMORY_SHORT,
			mem_printf("host %s will probably fail to boot profile %s: %s", host,
				profile, text));
}

/* This is not a refusal, because the firmware may be iPXE, and the loader may be added in time. */
static void warn_of_loader(struct admin_plan *plan, const struct admin *admin, const char *host)
{
	const char *profile = plan->start->options->profile;
	char text[BOOT_READY_ERROR_BYTES];

	if (!boot_ready_has_loader(admin_model(admin), admin->config.lists, host, profile, text) &&
		plan->without_loader++ == 0)
		add_warning(plan->plan, WARNING_LOADER_MISSING,
			mem_printf("host %s gets no boot loader, so it cannot boot profile %s "
				   "unless its firmware is iPXE: %s",
				host, profile, text));
}

static void add_remark(void *ctx, const struct warning *warning)
{
	struct admin_plan *plan = ctx;

	/* The first warning of a kind is never left out, because clients act on the kinds. */
	if (plan->plan->n_warnings < REMARKS_MAX ||
		(plan->remark_kinds & WARNING_BIT(warning->kind)) == 0)
		add_warning(
			plan->plan, warning->kind, remedy_mark(warning->message, warning->remedy));
	else
		plan->remarks_omitted++;
	plan->remark_kinds |= WARNING_BIT(warning->kind);
}

static void warn_of_arming(struct admin_plan *plan, const struct admin *admin, char *host)
{
	struct warning_check check = {.report = add_remark, .ctx = plan};
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = host;
	once.profile = plan->start->options->profile;
	warn_of_loader(plan, admin, host);
	warn_of_memory(plan, admin, host);
	admin_change_warn_of_arming(admin, &once, &plan->review, &check);
}

static void add_warnings(const struct admin_plan *plan)
{
	Pxe__RolloutPlan *message = plan->plan;

	if (plan->without_loader > 1)
		add_warning(message, WARNING_LOADER_MISSING,
			mem_printf("%zu hosts in all get no boot loader", plan->without_loader));
	if (plan->small > SMALL_HOSTS_NAMED)
		add_warning(message, WARNING_MEMORY_SHORT,
			mem_printf("%zu hosts in all have too little memory for the profile",
				plan->small));
	if (plan->remarks_omitted > 0)
		add_warning(message, WARNING_ROLLOUT,
			mem_printf("%zu further warnings about single hosts are not shown",
				plan->remarks_omitted));
	if (plan->repeated > 0 && message->erases && plan->repeated_of == 0)
		add_warning(message, WARNING_ROLLOUT,
			mem_printf("%zu of the hosts would be erased again, after they were "
				   "installed in the last 24 hours",
				plan->repeated));
	else if (plan->repeated > 0 && message->erases)
		add_warning(message, WARNING_ROLLOUT,
			mem_printf(
				"%zu of the hosts would be erased again, after a rollout installed them "
				"in the last 24 hours: " REMEDY "see pxectl rollout show %" PRIu64,
				plan->repeated, plan->repeated_of));
	if (plan->taken > 0)
		add_warning(message, WARNING_ROLLOUT,
			mem_printf("%zu of the hosts are also waiting in another rollout (%" PRIu64
				   "); the first one to arm a host takes it out of the other",
				plan->taken, plan->taken_from));
	if (plan->start->options->batch > rollout_batch(plan->start->options) &&
		plan->start->n_hosts > ROLLOUT_BATCH_MAX)
		add_warning(message, WARNING_ROLLOUT,
			mem_printf("a batch has at most %d hosts", ROLLOUT_BATCH_MAX));
}

static void add_host(struct admin_plan *plan, const struct admin *admin)
{
	const Pxe__RolloutOptions *options = plan->start->options;
	Pxe__RolloutCheck *check = mem_alloc(sizeof *check);
	const Pxe__Disk unplanned = PXE__DISK__INIT;
	const uint32_t position = plan->started++;

	if (position == plan->batch_end) {
		plan->batch++;
		/* Once all places are taken, each further host starts by itself. */
		plan->batch_end += options->parallel != 0 && position > options->canaries
					   ? 1
					   : rollout_next_batch(options, position);
	}
	pxe__rollout_check__init(check);
	check->host = mem_strndup(plan->start->hosts[position], MODEL_NAME_MAX + 1);
	check->batch = options->together ? 1 : plan->batch;
	check->canary = position < options->canaries;
	check_host(admin, plan->start, position, check);
	if (check->problem == ROLLOUT_PROBLEM(NONE))
		warn_of_arming(plan, admin, check->host);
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

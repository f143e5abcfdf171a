#include "node/manage/admin/requests/admin_uncovered.h"

#include "node/boot/boot_erases.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/warning/warning.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/census.h"

struct search {
	const struct model *model;
	struct boot_lists lists;
	struct text_set *reported; /* profiles */
	erasing_warn *warn;
	void *ctx;
};

static bool check_once(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__Once *once = object;
	char lock[MODEL_LOCK_BYTES];

	if (!once_is_open(once) || !model_rollout_is_unpinned(search->model, once->rollout) ||
		text_set_has(search->reported, once->profile))
		return true;
	const Pxe__Profile *profile = model_profile(search->model, once->profile);
	const Pxe__Host *host = model_host(search->model, once->host);

	if (profile != NULL && profile->erases == ERASES(UNKNOWN) &&
		profile_job_of(profile)->erases == ERASES(UNKNOWN) && host != NULL &&
		model_is_locked(search->model, host, (ProtobufCBinaryData){0, NULL}, lock) &&
		boot_erases_on_host(search->model, search->lists, host, profile).erases ==
			ERASES(UNKNOWN)) {
		struct diag diag;

		text_set_add(search->reported, profile->name);
		erasing_lock_text(lock, profile->name, &diag);
		search->warn(search->ctx, &diag);
	}
	return true;
}

static bool note_lock(void *has_lock, const void *group)
{
	*(bool *)has_lock |= ((const Pxe__Group *)group)->locked != 0;
	return true;
}

void admin_uncovered_list(const struct model *model, struct boot_lists lists,
	struct text_set *reported, erasing_warn *warn, void *ctx)
{
	struct search search = {model, lists, reported, warn, ctx};
	bool has_lock = model_census(model)->locked_hosts > 0;

	model_each(model, KIND(GROUP), note_lock, &has_lock);
	if (has_lock && model_census(model)->open_profiles.entries.count > 0)
		model_each(model, KIND(ONCE), check_once, &search);
}

void admin_uncovered_armed(const struct model *model, struct boot_lists lists,
	const Pxe__Changes *changes, erasing_warn *warn, void *ctx)
{
	struct text_set reported = {0};
	struct search search = {model, lists, &reported, warn, ctx};

	for (size_t i = 0; i < changes->n_commands; i++)
		if (changes->commands[i]->op_case == PXE__COMMAND__OP_BOOT_ONCE)
			(void)check_once(
				&search, model_once(model, changes->commands[i]->boot_once->host));
	text_set_fini(&reported);
}

void admin_uncovered_warn(void *check, const struct diag *warning)
{
	warning_add(check, WARNING_LOCK_UNCOVERED, "profile", 0, DIAG_AS(warning));
}

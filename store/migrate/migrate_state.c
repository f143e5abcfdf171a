/* store/migrate/migrate_state.c: one function for each format whose state differs from that of the next.
 * They all run under the rules of STATE_LEVEL_MIN. Pure. */
#include "store/migrate/migrate_impl.h"

#include "proto/base/array.h"
#include "proto/msg/msg_address.h"
#include "store/model/host/put_circuit.h"
#include "store/model/lookup/lookup_erases.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/update/check_secret.h"
#include "store/model/update/once.h"
#include "store/model/update/rollout.h"

#include <assert.h>

#define RECENT_RECOVERY_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* ---- machines that may get another profile */

/* Format 1 matches placeholder UUIDs, also in the client identifier that firmware makes of one. */
static bool has_placeholder_uuid(const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_client_id; i++)
		if (host->client_id[i].len == 17 && host->client_id[i].data[0] == 0 &&
			msg_uuid_is_common(host->client_id[i].data + 1))
			return true;
	return host->uuid.len == 16 && msg_uuid_is_common(host->uuid.data);
}

/* Up to format 4, a circuit ID matches in every subnet. */
static bool may_become_unknown(const Pxe__Host *host, uint32_t format)
{
	return host->n_mac == 0 && !msg_uuid_is_distinct(host->uuid) &&
	       ((format <= 4 && host->n_circuit_id > 0) ||
		       (format == 1 && has_placeholder_uuid(host)));
}

/* Up to format 5, only iPXE gets the profile of a group that matches a switch port. */
static bool may_reach_further(const Pxe__Group *group, uint32_t format)
{
	return format <= 5 && model_group_matches_dhcp_options(group) &&
	       group->match->n_user_class == 0 &&
	       (group->profile[0] != '\0' || group->n_profiles > 0);
}

static bool may_change_profiles(const struct model *model, uint32_t format)
{
	const Pxe__Host *host;
	const Pxe__Group *group;

	for (size_t i = 0; (host = internal_at(model, RECORD_HOST, i)) != NULL; i++)
		if (may_become_unknown(host, format))
			return true;
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++)
		if (may_reach_further(group, format))
			return true;
	return false;
}

/* The files of images are not in the state, so a profile counts unless it is known to be harmless. */
static bool may_have_installer(const struct model *model)
{
	const Pxe__Profile *profile;

	for (size_t i = 0; (profile = internal_at(model, RECORD_PROFILE, i)) != NULL; i++)
		if (model_erases(model, model_erases_context(model), NULL, profile).erases !=
			ERASES(NO))
			return true;
	return false;
}

void migrate_hold_installers(struct apply *a, uint32_t format)
{
	if (model_settings(a->model)->hold_installers || !may_change_profiles(a->model, format) ||
		!may_have_installer(a->model))
		return;
	Pxe__Settings *settings = msg_copy(&model_settings(a->model)->base);

	settings->hold_installers = true;
	mutate_put(a, RECORD_SETTINGS, &settings->base);
	mutate_next_revision(a);
}

/* ---- the formats */

/* The state does not record a restore. But a restored one has no blocks while leases are unknown. */
static void leave_format_1(struct apply *a)
{
	if (a->now_ms < a->model->unknown_until_ms && a->model->shelf[RECORD_BLOCK].count == 0)
		a->model->restored_ms = a->now_ms;
}

/* The state does not record that a recovery may have lost serials. */
static void leave_format_3(struct apply *a)
{
	const struct model *model = a->model;

	if (model_epoch(model) > 1 && model->kept_ms != 0 &&
		a->now_ms < internal_after(model->kept_ms, RECENT_RECOVERY_MS))
		apply_serial_on_loss(a);
}

/* Circuits get their scopes, and open boots learn whether they erase, which a lock forbids. */
static void leave_format_4(struct apply *a)
{
	put_circuit_reindex(a);
	once_machine_on_lock(a, NULL);
	once_machine_on_profile(a, NULL);
}

/* Hosts that were armed together get the current profile. An open boot cannot start or stop using
 * secrets, so it keeps its pin in that case. */
static void leave_format_5(struct apply *a)
{
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(a->model, i)) != NULL; i++) {
		const Pxe__Profile *pinned = model_rollout_profile(a->model, rollout->number);
		const Pxe__Profile *profile = model_profile(a->model, rollout->options->profile);
		Pxe__RolloutProfile none = PXE__ROLLOUT_PROFILE__INIT;

		if (!rollout->options->together || pinned == NULL || profile == NULL ||
			!(rollout_may_continue(rollout) || rollout->active > 0) ||
			check_secret_is_used(pinned) != check_secret_is_used(profile))
			continue;
		const bool has_changed = model_rollout_is_outdated(a->model, rollout);

		none.number = rollout->number;
		mutate_put(a, RECORD_ROLLOUT_PROFILE, msg_copy(&none.base));
		if (has_changed) {
			once_machine_on_lock(a, NULL);
			once_machine_on_profile(a, profile->name);
		}
	}
}

static void (*const leave_format[STATE_LEVEL_MIN])(struct apply *a) = {
	[1] = leave_format_1, [3] = leave_format_3, [4] = leave_format_4, [5] = leave_format_5};

bool migrate_is_needed(const struct model *model)
{
	return model_settings(model) != NULL && model_state_level(model) < STATE_LEVEL_MIN;
}

bool migrate_is_first_format(const struct model *model)
{
	return model_state_level(model) == 1;
}

void migrate_raise(
	struct model *model, uint32_t level, uint64_t now_ms, const struct model_sink *sink)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result = {0};
	struct apply a = {
		model, sink, &command, &result, .now_ms = internal_max(now_ms, model->stamp_ms)};

	if (level <= model_state_level(model))
		return;
	raise.level = level;
	(void)apply_level_raise(&a, &raise);
	a.now_ms = model->stamp_ms;
	once_machine_on_scopes(&a);
	rollout_follow(&a, true);
}

struct migrate_tail migrate_state(
	struct model *model, uint32_t level, const struct model_sink *sink)
{
	const uint32_t format = model_state_level(model);
	const uint64_t revision = model->revision;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result = {0};
	struct apply a = {model, sink, &command, &result, .now_ms = model->stamp_ms};

	assert(migrate_is_needed(model) && level >= STATE_LEVEL_MIN && level <= state_level_max());
	model->level = STATE_LEVEL_MIN;
	for (uint32_t from = format; from < ARRAY_COUNT(leave_format); from++)
		if (leave_format[from] != NULL)
			leave_format[from](&a);
	migrate_hold_installers(&a, format);
	mutate_next_revision(&a);
	once_machine_on_scopes(&a);
	rollout_follow(&a, true);
	migrate_raise(model, level, 0, sink);
	return (struct migrate_tail){
		.format = format, .revision_shift = model->revision - revision};
}

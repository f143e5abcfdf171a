#include "store/migrate/migrate_records.h"

#include "proto/base/mem.h"
#include "store/migrate/old_key.h"
#include "store/migrate/old_once.h"
#include "store/migrate/old_profile.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/update/once.h"

#include <stdlib.h>

static void convert_keys(struct apply *a)
{
	const Pxe__Operator *stored;

	for (size_t i = 0; (stored = internal_at(a->model, RECORD_OPERATOR, i)) != NULL; i++) {
		const Pxe__Operator key = old_key_read(stored);

		if (old_key_is(stored))
			mutate_put(a, RECORD_OPERATOR, msg_copy(&key.base));
	}
}

/* ---- one-time boots */

/* Any event converts a record, and ONCE_ON_DETACH does nothing else. The result is on the heap. */
static Pxe__Once *converted(struct apply *a, const Pxe__Once *once, enum once_event_kind kind)
{
	const struct once_event event = model_once_event(a->model, once, kind);

	return once_after(a, once, &event);
}

static void convert_boots(struct apply *a)
{
	const Pxe__Once *once;
	const Pxe__DetachedOnce *detached;
	const Pxe__RolloutHost *host;

	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		if (old_once_is(once))
			mutate_put(a, RECORD_ONCE, &converted(a, once, ONCE_ON_DETACH)->base);
	for (size_t i = 0; (detached = internal_at(a->model, RECORD_DETACHED_ONCE, i)) != NULL;
		i++) {
		if (!old_once_is(once = detached->once))
			continue;
		Pxe__DetachedOnce *next = msg_copy(&detached->base);

		/* Only this flag shows that the machine has loaded its usual installer since. */
		pxe__once__free_unpacked(next->once, NULL);
		next->once = converted(a, once,
			once_may_run(once) && !once->may_run ? ONCE_ON_USUAL : ONCE_ON_DETACH);
		mutate_put(a, RECORD_DETACHED_ONCE, &next->base);
	}
	for (size_t i = 0; (host = internal_at(a->model, RECORD_ROLLOUT_HOST, i)) != NULL; i++) {
		if (!old_once_is(host->boot))
			continue;
		Pxe__RolloutHost *next = msg_copy(&host->base);

		pxe__once__free_unpacked(next->boot, NULL);
		next->boot = converted(a, host->boot, ONCE_ON_DETACH);
		mutate_put(a, RECORD_ROLLOUT_HOST, &next->base);
	}
}

/* ---- profiles */

static void store_promise(Pxe__Profile *profile)
{
	char checksum[ERASING_CHECKSUM_BYTES];

	erasing_permit_checksum(profile, checksum);
	edit_set_text(&profile->permit, checksum);
}

static void convert_profiles(struct apply *a)
{
	const Pxe__Profile *profile;
	const Pxe__RolloutProfile *pin;

	for (size_t i = 0; (profile = internal_at(a->model, RECORD_PROFILE, i)) != NULL; i++) {
		if (!old_profile_promises_permit(profile))
			continue;
		Pxe__Profile *next = msg_copy(&profile->base);

		store_promise(next);
		mutate_put(a, RECORD_PROFILE, &next->base);
	}
	for (size_t i = 0; (pin = internal_at(a->model, RECORD_ROLLOUT_PROFILE, i)) != NULL; i++) {
		if (pin->profile == NULL || !old_profile_promises_permit(pin->profile))
			continue;
		Pxe__RolloutProfile *next = msg_copy(&pin->base);

		store_promise(next->profile);
		mutate_put(a, RECORD_ROLLOUT_PROFILE, &next->base);
	}
}

/* ---- tries */

/* What the try of an open boot would load now. */
static struct once_load load_again(const struct model *model, const Pxe__Once *once)
{
	const Pxe__Profile *profile = model_once_profile(model, once);

	return model_once_load(model, model_host(model, once->host),
		profile != NULL ? profile->name : once->profile, profile, once->last_try);
}

static bool has_current_try(const struct model *model, const Pxe__Once *once)
{
	return once_is_open(once) && once->last_try != NULL &&
	       once->last_try->profile_hash == load_again(model, once).hash;
}

/* With another hash, a repeated command would count as a new installation, and erase the disk again.
 * Up to format 6, a try also records a guess about its permit as a certainty. */
static void renew_try(struct apply *a, const Pxe__Once *once)
{
	const struct once_load load = load_again(a->model, once);
	Pxe__OnceTry last = *once->last_try;
	Pxe__Once next = *once;

	last.profile_hash = load.hash;
	if (last.asks_permit == PXE__TOGGLE__TOGGLE_YES && load.expects_permit) {
		last.asks_permit = PXE__TOGGLE__TOGGLE_UNSET;
		last.expects_permit = true;
	}
	next.last_try = &last;
	if (!msg_equal(&next.base, &once->base))
		mutate_put(a, RECORD_ONCE, msg_copy(&next.base));
}

void migrate_records(const struct apply *raise)
{
	struct model *model = raise->model;
	/* No boot changes its outcome, so without a command no rollout follows it. */
	struct apply a = {.model = model, .sink = raise->sink, .now_ms = raise->now_ms};
	const size_t count = model->shelf[RECORD_ONCE].count;
	bool *is_current = mem_calloc(count + 1, sizeof *is_current);

	for (size_t i = 0; i < count; i++)
		is_current[i] = has_current_try(model, internal_at(model, RECORD_ONCE, i));
	convert_keys(&a);
	convert_boots(&a);
	convert_profiles(&a);
	model->level = STATE_LEVEL_CURRENT_RECORDS;
	for (size_t i = 0; i < count; i++)
		if (is_current[i])
			renew_try(&a, internal_at(model, RECORD_ONCE, i));
	free(is_current);
}

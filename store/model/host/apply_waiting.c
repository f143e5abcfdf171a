#include "store/model/host/apply_waiting.h"

#include "store/model/lookup/lookup_rollout.h"
#include "store/model/once/once.h"
#include "store/model/update/mutate.h"
#include "store/model/update/rollout.h"

/* A rollout's limit for reaching the script is renewed only near its end, which saves writes. */
#define NEAR_MS    60000
#define RENEWAL_MS 120000

static bool has_running_limit(const Pxe__Once *once, uint64_t now_ms)
{
	return once_is_under_way(once) && once->deadline_ms > now_ms &&
	       once->deadline_ms < once_latest_deadline_ms(once);
}

/* Returns the host's entry in its rollout if that needs more time, or else NULL. */
static const Pxe__RolloutHost *find_pressed(
	const struct model *model, const Pxe__Once *once, uint64_t now_ms)
{
	if (!once_is_open(once) || model_rollout(model, once->rollout) == NULL)
		return NULL;
	const Pxe__RolloutHost *host =
		model_rollout_host(model, once->rollout, once->host, once->rollout_position);

	return host != NULL && host->deadline_ms > now_ms && host->deadline_ms - now_ms < NEAR_MS
		       ? host
		       : NULL;
}

bool waiting_needs_time(const struct model *model, const char *host, uint64_t now_ms)
{
	const Pxe__Once *once = model_once(model, host);

	return has_running_limit(once, now_ms) || find_pressed(model, once, now_ms) != NULL;
}

void apply_waiting(struct apply *a, const char *host)
{
	const Pxe__Once *once = model_once(a->model, host);
	const Pxe__RolloutHost *old = find_pressed(a->model, once, a->now_ms);

	if (old != NULL) {
		Pxe__Rollout rollout = *model_rollout(a->model, once->rollout);
		Pxe__RolloutHost entry = *old;

		entry.deadline_ms = internal_after(a->now_ms, RENEWAL_MS);
		rollout_put_host(a, &rollout, old, &entry);
		rollout_put(a, &rollout);
	}
	if (has_running_limit(once, a->now_ms)) {
		Pxe__Once next = *once;

		next.deadline_ms =
			internal_min(internal_after(once->deadline_ms, WAITING_REPORT_MS),
				once_latest_deadline_ms(once));
		mutate_put(a, RECORD_ONCE, msg_copy(&next.base));
	}
}

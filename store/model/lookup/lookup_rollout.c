/* store/model/lookup/lookup_rollout.c: reads rollouts and their hosts, and says when a step is due. Pure. */
#include "store/model/lookup/lookup_rollout.h"

#include "store/model/state/internal.h"

#define DRAFT_MS 120000 /* after which a draft that does not grow is abandoned */
/* The history. The limits on new rollouts are higher, so that it never stands in their way. */
#define KEPT_MAX       50
#define KEPT_HOSTS_MAX 40000
#define RECENT_MS      600000 /* in which a client may still be reading the result */
#define READ_MS        120000 /* after which the command that started it has its result */
#define KEPT_MS        (30 * ROLLOUT_DAY_MS)

static const void *find_numbered(const struct model *model, enum record_kind kind, uint64_t number)
{
	uint8_t key[RECORD_KEY_MAX];
	const size_t key_bytes = record_key_u64(kind, number, key);

	return internal_find(model, kind, key + 1, key_bytes - 1);
}

const Pxe__Rollout *model_rollout(const struct model *model, uint64_t number)
{
	return find_numbered(model, RECORD_ROLLOUT, number);
}

const Pxe__Rollout *model_rollout_at(const struct model *model, size_t index)
{
	return internal_at(model, RECORD_ROLLOUT, index);
}

const Pxe__Rollout *model_rollout_of_request(const struct model *model, ProtobufCBinaryData id)
{
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++)
		if (rollout->state != ROLLOUT_STATE(EXPIRED) &&
			internal_same_bytes(rollout->request_id, id))
			return rollout;
	return NULL;
}

const Pxe__RolloutProfile *model_rollout_pin(const struct model *model, uint64_t number)
{
	return find_numbered(model, RECORD_ROLLOUT_PROFILE, number);
}

const Pxe__Profile *model_rollout_profile(const struct model *model, uint64_t number)
{
	const Pxe__RolloutProfile *pinned = model_rollout_pin(model, number);

	return pinned != NULL ? pinned->profile : NULL;
}

bool model_rollout_is_unpinned(const struct model *model, uint64_t number)
{
	return number == 0 || model_rollout_profile(model, number) == NULL;
}

/* ---- hosts */

static size_t lower_bound(
	const struct model *model, uint64_t number, const char *name, uint32_t position)
{
	uint8_t key[RECORD_KEY_MAX];

	return shelf_lower_bound(&model->shelf[RECORD_ROLLOUT_HOST], key,
		record_key_rollout_host(number, name, position, key));
}

struct model_rollout_hosts model_rollout_hosts(
	const struct model *model, uint64_t number, const char *name)
{
	if (name == NULL)
		return (struct model_rollout_hosts){model, lower_bound(model, number, "", 0),
			lower_bound(model, number + 1, "", 0)};
	if (strlen(name) > MODEL_NAME_MAX)
		return (struct model_rollout_hosts){model, 0, 0};
	return (struct model_rollout_hosts){model, lower_bound(model, number, name, 0),
		lower_bound(model, number, name, UINT32_MAX)};
}

const Pxe__RolloutHost *model_rollout_next(struct model_rollout_hosts *hosts)
{
	return hosts->at < hosts->end ? internal_at(hosts->model, RECORD_ROLLOUT_HOST, hosts->at++)
				      : NULL;
}

const Pxe__RolloutHost *model_rollout_host(
	const struct model *model, uint64_t number, const char *name, uint32_t position)
{
	uint8_t key[RECORD_KEY_MAX];

	if (strlen(name) > MODEL_NAME_MAX)
		return NULL;
	const size_t key_bytes = record_key_rollout_host(number, name, position, key);
	return internal_find(model, RECORD_ROLLOUT_HOST, key + 1, key_bytes - 1);
}

Pxe__RolloutHostState model_rollout_state_of(
	const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	return host->state == ROLLOUT_HOST(FAILED) && !host->is_final &&
			       host->run < rollout->retry_run
		       ? ROLLOUT_HOST(WAITING)
		       : host->state;
}

const Pxe__Once *model_rollout_boot_of(const struct model *model, const Pxe__RolloutHost *host)
{
	const Pxe__Once *once = model_once(model, host->host);

	return once != NULL && once->rollout == host->number &&
			       once->rollout_position == host->position &&
			       once->armed_ms == host->armed_ms
		       ? once
		       : NULL;
}

bool rollout_may_continue(const Pxe__Rollout *rollout)
{
	return rollout_is_open(rollout) || rollout->state == ROLLOUT_STATE(DRAFT) ||
	       (rollout->state == ROLLOUT_STATE(FAILED) && rollout->retryable > 0);
}

bool rollout_is_interrupted(const Pxe__Rollout *rollout, uint64_t now_ms)
{
	return (rollout->stop == ROLLOUT_STOP(INTERRUPTED) ||
		       rollout->stop == ROLLOUT_STOP(CLIENT_LOST) ||
		       rollout->stop == ROLLOUT_STOP(OPERATOR)) &&
	       rollout->state != ROLLOUT_STATE(CANCELLED) &&
	       (rollout_is_open(rollout) ||
		       now_ms < internal_after(rollout->ended_ms, ROLLOUT_DAY_MS));
}

static bool is_open_to_retry(const Pxe__RolloutHost *entry)
{
	return !entry->is_final &&
	       (entry->state == ROLLOUT_HOST(FAILED) || entry->state == ROLLOUT_HOST(RESTARTING));
}

static const Pxe__Rollout *find_arming(const struct model *model, const char *host, bool retries)
{
	const Pxe__Rollout *rollout;
	const Pxe__RolloutHost *entry;

	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++) {
		if (!rollout_may_continue(rollout))
			continue;
		struct model_rollout_hosts hosts =
			model_rollout_hosts(model, rollout->number, host);
		while ((entry = model_rollout_next(&hosts)) != NULL)
			if (model_rollout_state_of(rollout, entry) == ROLLOUT_HOST(WAITING) ||
				(retries && is_open_to_retry(entry)))
				return rollout;
	}
	return NULL;
}

const Pxe__Rollout *model_rollout_awaiting(const struct model *model, const char *host)
{
	return find_arming(model, host, false);
}

const Pxe__Rollout *model_rollout_holding(const struct model *model, const char *host)
{
	return find_arming(model, host, true);
}

bool model_rollout_outlasts(const Pxe__Rollout *rollout, Pxe__Erases erases)
{
	return rollout->erases && !rollout->options->together && erases == PXE__ERASES__ERASES_NO;
}

/* ---- what is due */

static bool rollout_may_arm(const Pxe__Rollout *rollout)
{
	if (rollout->options->together)
		return rollout->state == ROLLOUT_STATE(RUNNING) && rollout->waiting > 0;
	return rollout->state == ROLLOUT_STATE(RUNNING) && rollout->waiting > 0 &&
	       rollout_room(rollout) > 0 && !rollout->awaits_client;
}

bool rollout_lost_client(const Pxe__Rollout *rollout, uint64_t now_ms)
{
	return rollout->state == ROLLOUT_STATE(RUNNING) && rollout->followed_until_ms != 0 &&
	       now_ms >= rollout->followed_until_ms;
}

static bool is_at_rest(const Pxe__Rollout *rollout)
{
	return rollout_is_listed(rollout) && rollout->state != ROLLOUT_STATE(RUNNING) &&
	       rollout->active == 0;
}

/* Ended rollouts are forgotten before paused ones, and those that have just changed last. */
static unsigned rank_of(const Pxe__Rollout *rollout, uint64_t now_ms)
{
	return (now_ms < internal_after(rollout->changed_ms, RECENT_MS) ? 2U : 0U) +
	       (rollout_is_open(rollout) ? 1U : 0U);
}

/* The one to forget if the history is too long: of the lowest rank, the one that changed longest ago. */
static const Pxe__Rollout *find_surplus(const struct model *model, uint64_t now_ms)
{
	const Pxe__Rollout *rollout, *oldest = NULL;
	size_t count = 0, hosts = 0;

	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++) {
		if (!is_at_rest(rollout) || rollout->options->together)
			continue;
		count++;
		hosts += rollout->total;
		if (oldest == NULL || rank_of(rollout, now_ms) < rank_of(oldest, now_ms) ||
			(rank_of(rollout, now_ms) == rank_of(oldest, now_ms) &&
				rollout->changed_ms < oldest->changed_ms))
			oldest = rollout;
	}
	return count > KEPT_MAX || hosts > KEPT_HOSTS_MAX ? oldest : NULL;
}

bool rollout_has_expired(const struct model *model, const Pxe__Rollout *rollout, uint64_t now_ms)
{
	if (rollout->state == ROLLOUT_STATE(DRAFT))
		return now_ms >= internal_after(rollout->changed_ms, DRAFT_MS);
	if (!is_at_rest(rollout))
		return rollout->state == ROLLOUT_STATE(EXPIRED);
	/* These are many, and must not displace the others. */
	if (rollout->options->together)
		return now_ms >= internal_after(rollout->changed_ms,
					 model_rollout_at(model, MODEL_ROLLOUTS_ALL_MAX / 8) != NULL
						 ? READ_MS
						 : ROLLOUT_DAY_MS);
	return now_ms >= internal_after(rollout->changed_ms, KEPT_MS) ||
	       rollout == find_surplus(model, now_ms);
}

bool model_rollout_is_due(const struct model *model, const Pxe__Rollout *rollout, uint64_t now_ms)
{
	return rollout_may_arm(rollout) || rollout_lost_client(rollout, now_ms) ||
	       (rollout->deadline_ms != 0 && now_ms >= rollout->deadline_ms) ||
	       rollout_has_expired(model, rollout, now_ms);
}

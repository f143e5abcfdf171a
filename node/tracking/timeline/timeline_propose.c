#include "node/tracking/timeline/timeline_propose.h"

#include "node/tracking/timeline/timeline_once.h"
#include "proto/base/mem.h"
#include "store/model/host/apply_finding.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/state/census.h"

#include <stdlib.h>

#define LOOKUPS_MAX 2048 /* in one call */

struct batch {
	const struct timeline *timeline;
	const struct model *model;
	uint64_t now_ms;
	uint64_t before; /* the serial of the last boot that was examined */
	size_t lookups, count;
	struct timeline_once_finding findings[ONCE_FINDINGS_MAX];
	Pxe__SeenBoot boots[ONCE_FINDINGS_MAX], *list[ONCE_FINDINGS_MAX];
};

static bool is_full(const struct batch *batch)
{
	return batch->lookups == LOOKUPS_MAX || batch->count == ONCE_FINDINGS_MAX;
}

static bool examine(void *ctx, const struct timeline_boot *boot)
{
	struct batch *batch = ctx;

	if (boot->serial >= batch->before || boot->has_successor)
		return true;
	const ProtobufCBinaryData mac = {boot->mac_bytes, (uint8_t *)(uintptr_t)boot->mac};
	const Pxe__Host *host = model_once_host(batch->model, mac, boot->host);
	const Pxe__Once *once = host != NULL ? model_once(batch->model, host->name) : NULL;
	struct timeline_once_finding *finding = &batch->findings[batch->count];

	batch->before = boot->serial;
	batch->lookups++;
	if (once == NULL || !once_is_open(once) ||
		!timeline_once_find(batch->timeline, boot, once, batch->now_ms, finding))
		return !is_full(batch);

	Pxe__SeenBoot *seen = &batch->boots[batch->count];

	pxe__seen_boot__init(seen);
	seen->host = once->host;
	seen->armed_ms = once->armed_ms;
	seen->tries = once->tries;
	seen->finding = &finding->message;
	batch->list[batch->count++] = seen;
	return !is_full(batch);
}

static bool has_open_boots(const struct model *model)
{
	size_t cursor = 0;

	return tally_next(&model_census(model)->open_profiles, &cursor) != NULL;
}

void timeline_propose(const struct timeline *timeline, struct replica *replica, uint64_t *cursor)
{
	const struct model *model = replica_model(replica);
	Pxe__Seen seen = PXE__SEEN__INIT;
	struct replica_view view;

	replica_get_view(replica, &view);
	if (!view.has_quorum || !has_open_boots(model))
		return;
	struct batch *batch = mem_calloc(1, sizeof *batch);

	batch->timeline = timeline;
	batch->model = model;
	batch->now_ms = replica_now_ms(replica);
	batch->before = *cursor != 0 ? *cursor : UINT64_MAX;
	timeline_each(timeline, examine, batch);
	*cursor = is_full(batch) ? batch->before : 0;
	seen.boots = batch->list;
	seen.n_boots = batch->count;
	if (batch->count > 0)
		(void)replica_propose_op(replica, &seen.base, NULL, NULL);
	free(batch);
}

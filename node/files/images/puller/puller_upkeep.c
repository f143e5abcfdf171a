/* The puller's periodic upkeep: verifies all blobs, removes those that no version uses, and tests
 * that new ones can be stored. */
#include "node/files/images/puller/puller_impl.h"

#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/text.h"

#include <string.h>

#define PULLER_TEST_MS    3000
#define PULLER_COLLECT_MS (10 * 60 * 1000)
/* Disks forget: all blobs are read again, slowly. */
#define PULLER_VERIFY_AGAIN_MS     (UINT64_C(7) * 24 * 3600 * 1000)
#define PULLER_VERIFY_GENTLY_BYTES (UINT64_C(64) << 20) /* per tick */

/* ---- reading all blobs, after the start and once a week */

static void after_verify(struct puller_work *work)
{
	struct image_puller *puller = work->puller;
	char digits[65];

	puller->verifying = false;
	for (size_t i = 0; i < work->found.count && !puller->closing; i++) {
		text_hex_format(work->found.at[i].sha256, 32, digits, sizeof digits);
		log_warn("file %.12s was corrupt on this node's disk; repairing it or fetching it "
			 "again",
			digits);
		puller->stats.damaged++;
	}
	if (work->found.count > 0)
		puller_look_again(puller);
}

static void start_verify(struct image_puller *puller)
{
	struct puller_work *work;
	uint64_t bytes = 0, part;

	if (puller->verify_next == puller->verify.count) {
		puller_blobs_fini(&puller->verify);
		puller->verify_next = 0;
		puller->verified_once = true;
		puller->verify_listed = false;
		puller->verify_next_ms =
			clock_now_ms() + (puller->config.verify_after_ms > 0
							 ? puller->config.verify_after_ms
							 : PULLER_VERIFY_AGAIN_MS);
		return;
	}
	work = puller_work_new(puller, PULLER_WORK_VERIFY);
	work->gently = puller->verified_once;
	part = work->gently ? PULLER_VERIFY_GENTLY_BYTES : PULLER_VERIFY_BYTES;
	while (puller->verify_next < puller->verify.count && bytes < part) {
		const struct puller_blob *blob = &puller->verify.at[puller->verify_next++];
		puller_blobs_add(&work->blobs, blob->sha256, blob->bytes);
		bytes += blob->bytes;
	}
	puller->verifying = true;
	puller_work_start(puller, work, after_verify);
}

static void after_list(struct puller_work *work)
{
	struct image_puller *puller = work->puller;

	puller->verifying = false;
	puller->verify = work->blobs;
	memset(&work->blobs, 0, sizeof work->blobs);
}

/* What could not be sent is read before anything else. False: nothing was. */
static bool start_suspects(struct image_puller *puller)
{
	uint8_t sha256[BLOB_SUSPECTS_MAX][32];
	size_t count = blob_take_suspects(puller->config.blobs, sha256);
	struct puller_work *work;

	if (count == 0)
		return false;
	work = puller_work_new(puller, PULLER_WORK_VERIFY);
	for (size_t i = 0; i < count; i++)
		puller_blobs_add(&work->blobs, sha256[i], 0);
	puller->verifying = true;
	puller_work_start(puller, work, after_verify);
	return true;
}

void puller_verify_step(struct image_puller *puller)
{
	if (!puller->closing && !puller->verifying && start_suspects(puller))
		return;
	if (puller->verifying || clock_now_ms() < puller->verify_next_ms)
		return;
	if (!puller->verify_listed) {
		puller->verify_listed = puller->verifying = true;
		puller_work_start(puller, puller_work_new(puller, PULLER_WORK_LIST), after_list);
	} else {
		start_verify(puller);
	}
}

/* ---- removing what nobody names */

static void after_collect(struct puller_work *work)
{
	struct image_puller *puller = work->puller;

	puller->collecting = false;
	puller->stats.removed += work->removed;
	if (work->removed > 0)
		log_info("removed %u files that no image uses any more", work->removed);
	puller_blobs_fini(&puller->candidates);
	puller->candidates = work->found;
	memset(&work->found, 0, sizeof work->found);
}

void puller_collect_step(struct image_puller *puller)
{
	uint64_t every_ms = puller->config.remove_after_ms > 0 ? puller->config.remove_after_ms
							       : PULLER_COLLECT_MS;
	struct puller_work *work;

	/* A node whose state is still to come names nothing, and must not conclude anything from
	 * that. */
	if (puller->collecting || model_settings(puller_model(puller)) == NULL ||
		clock_now_ms() < puller->collect_ms + every_ms)
		return;
	puller->collect_ms = clock_now_ms();
	puller->woken = true;
	puller_look_again(puller);
	puller_step(puller);
	work = puller_work_new(puller, PULLER_WORK_COLLECT);
	work->blobs = puller->candidates;
	memset(&puller->candidates, 0, sizeof puller->candidates);
	puller->collecting = true;
	puller_work_start(puller, work, after_collect);
}

/* ---- testing the store */

static void after_test(struct puller_work *work)
{
	work->puller->test_ms = clock_now_ms() + PULLER_TEST_MS;
}

void puller_test_step(struct image_puller *puller)
{
	if (clock_now_ms() < puller->test_ms)
		return;
	struct puller_work *work = puller_work_new(puller, PULLER_WORK_TEST);

	work->syncs = puller->fetching > 0 || puller->stats.store_errno != 0;
	puller->test_ms = UINT64_MAX;
	puller_work_start(puller, work, after_test);
}

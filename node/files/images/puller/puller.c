/* The puller's interface, its timer, and its periodic upkeep: it verifies all blobs, removes those that
 * no version uses, and tests that new ones can be stored. */
#include "node/files/images/puller/puller_impl.h"

#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/manifest.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/state/record.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PULLER_TICK_MS 500
#define PULLER_WAKE_MS 50

/* ---- reading versions because an operator asked: one after the other, each on a worker */

static void check_free(struct puller_check *check)
{
	if (check->version != NULL)
		pxe__image_version__free_unpacked(check->version, NULL);
	free(check->versions);
	free(check);
}

/* The next one that is still there, as a copy: the state may change while it is read. */
static Pxe__ImageVersion *take_next(struct image_puller *puller, struct puller_check *check)
{
	while (check->next < check->count) {
		const struct puller_version_name *name = &check->versions[check->next++];
		const Pxe__ImageVersion *version =
			model_image_version(puller_model(puller), name->image, name->digest);
		if (version != NULL)
			return msg_copy(&version->base);
	}
	return NULL;
}

static void after_check(struct puller_work *work);

static void start_one(struct image_puller *puller, struct puller_check *check)
{
	struct puller_work *work = puller_work_new(puller, PULLER_WORK_CHECK);

	work->version = check->version;
	puller_work_start(puller, work, after_check);
}

/* One version was read: told, and the next one begun. */
static void after_check(struct puller_work *work)
{
	struct image_puller *puller = work->puller;
	struct puller_check *check = puller->check;
	Pxe__ImageVersion *version = check->version;
	const struct image_puller_verified verified = {
		.image = version->image,
		.digest = version->digest.data,
		.files = (uint32_t)manifest_file_count(version),
		.bytes = version->bytes,
		.missing = work->missing,
		.damaged = work->damaged,
		.missing_count = work->missing_count,
		.damaged_count = work->damaged_count,
	};

	check->version = puller->closing ? NULL : take_next(puller, check);
	if (puller->closing) {
		puller->check = NULL;
		check->done(check->ctx, NULL, false);
	} else {
		puller->stats.damaged += work->damaged_count;
		if (work->damaged_count + work->missing_count > 0) {
			puller_look_again(puller);
			puller_step(puller);
		}
		puller->check = check->version != NULL ? check : NULL;
		check->done(check->ctx, &verified, check->version != NULL);
	}
	if (check->version != NULL)
		start_one(puller, check);
	else
		check_free(check);
	pxe__image_version__free_unpacked(version, NULL);
}

static void puller_check_end(struct image_puller *puller)
{
	struct puller_check *check = puller->check;

	if (check != NULL && check->version == NULL) { /* else after_check() does it */
		puller->check = NULL;
		check->done(check->ctx, NULL, false);
		check_free(check);
	}
}

/* The first version; never from inside image_puller_verify(). */
static void puller_check_step(struct image_puller *puller)
{
	struct puller_check *check = puller->check;

	if (check == NULL || check->version != NULL)
		return;
	check->version = take_next(puller, check);
	if (check->version != NULL)
		start_one(puller, check);
	else
		puller_check_end(puller);
}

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

static void puller_verify_step(struct image_puller *puller)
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

static void puller_collect_step(struct image_puller *puller)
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

static void puller_test_step(struct image_puller *puller)
{
	if (clock_now_ms() < puller->test_ms)
		return;
	struct puller_work *work = puller_work_new(puller, PULLER_WORK_TEST);

	work->syncs = puller->fetching > 0 || puller->stats.store_errno != 0;
	puller->test_ms = UINT64_MAX;
	puller_work_start(puller, work, after_test);
}

/* ---- the interface */

static void on_tick(uv_timer_t *timer)
{
	struct image_puller *puller = timer->data;

	puller_step(puller);
	puller_verify_step(puller);
	puller_collect_step(puller);
	puller_check_step(puller);
	puller_test_step(puller);
	timer_grid_start(timer, on_tick, PULLER_TICK_MS);
}

int image_puller_open(const struct image_puller_config *config, struct image_puller **ret_puller)
{
	struct image_puller *puller;

	assert(config != NULL && config->loop != NULL && config->blobs != NULL &&
		config->guard != NULL && config->relays != NULL);
	assert(config->cluster.model != NULL && config->cluster.is_live != NULL &&
		config->cluster.is_leader != NULL && config->cluster.propose != NULL &&
		ret_puller != NULL);
	puller = mem_calloc(1, sizeof *puller);
	puller->config = *config;
	blob_store_share(config->blobs);
	atomic_init(&puller->stop, false);
	puller->references = 1;
	puller->woken = true;
	puller->collect_ms = clock_now_ms();
	uv_timer_init(config->loop, &puller->tick);
	puller->tick.data = puller;
	uv_timer_start(&puller->tick, on_tick, PULLER_WAKE_MS, 0);
	*ret_puller = puller;
	return 0;
}

void image_puller_on_record(struct image_puller *puller, const uint8_t *key, size_t key_bytes)
{
	if (key_bytes > 0 && key[0] != RECORD_IMAGE && key[0] != RECORD_IMAGE_VERSION &&
		key[0] != RECORD_MEMBER)
		return;
	puller->woken = true;
	uv_timer_start(&puller->tick, on_tick, PULLER_WAKE_MS, 0);
}

int image_puller_verify(
	struct image_puller *puller, const char *image, image_puller_verified_cb *done, void *ctx)
{
	const Pxe__ImageVersion *version;

	assert(puller != NULL && !puller->closing && done != NULL);
	if (puller->check != NULL)
		return -EBUSY;
	if (image != NULL && model_image(puller_model(puller), image) == NULL)
		return -ENOENT;
	struct puller_check *check = puller->check = mem_calloc(1, sizeof *check);

	check->done = done;
	check->ctx = ctx;
	for (size_t i = 0;
		(version = model_at(puller_model(puller), RECORD_IMAGE_VERSION, i)) != NULL; i++) {
		if (version->digest.len != 32 || strlen(version->image) > MODEL_NAME_MAX ||
			(image != NULL && strcmp(image, version->image) != 0))
			continue;
		struct puller_version_name *name = ARRAY_APPEND(check->versions, check->count);

		snprintf(name->image, sizeof name->image, "%s", version->image);
		memcpy(name->digest, version->digest.data, 32);
	}
	uv_timer_start(&puller->tick, on_tick, PULLER_WAKE_MS, 0);
	return 0;
}

void image_puller_get_stats(const struct image_puller *puller, struct image_puller_stats *ret_stats)
{
	*ret_stats = puller->stats;
}

static void on_closed(uv_handle_t *handle)
{
	puller_unreference(handle->data);
}

void image_puller_close(struct image_puller *puller)
{
	assert(!puller->closing);
	puller->closing = true;
	atomic_store(&puller->stop, true);
	puller_check_end(puller);
	uv_close((uv_handle_t *)&puller->tick, on_closed);
}

/* What the puller does on workers: looking for blobs, fetching, reading and comparing, removing. */
#include "node/files/images/puller/puller_impl.h"

#include "node/files/images/version_list.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "store/blob/blob_watch.h"
#include "store/blob/blob_writable.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

void puller_blobs_add(struct puller_blobs *blobs, const uint8_t sha256[32], uint64_t bytes)
{
	struct puller_blob *blob = ARRAY_APPEND(blobs->at, blobs->count);

	memcpy(blob->sha256, sha256, 32);
	blob->bytes = bytes;
}

void puller_blobs_fini(struct puller_blobs *blobs)
{
	free(blobs->at);
	memset(blobs, 0, sizeof *blobs);
}

struct puller_work *puller_work_new(struct image_puller *puller, enum puller_work_kind kind)
{
	struct puller_work *work = mem_calloc(1, sizeof *work);

	work->puller = puller;
	work->kind = kind;
	work->now_ms = clock_now_ms();
	return work;
}

static void work_free(struct puller_work *work)
{
	puller_blobs_fini(&work->blobs);
	puller_blobs_fini(&work->found);
	free(work->missing);
	free(work->damaged);
	if (work->kind == PULLER_WORK_LOOK && work->version != NULL)
		pxe__image_version__free_unpacked(work->version, NULL);
	free(work);
}

void puller_unreference(struct image_puller *puller)
{
	assert(puller->references > 0);
	if (--puller->references > 0)
		return;
	for (size_t i = 0; i < puller->version_count; i++) {
		puller_blobs_fini(&puller->versions[i]->missing);
		free(puller->versions[i]);
	}
	free(puller->versions);
	blob_store_close(puller->config.blobs);
	puller_blobs_fini(&puller->verify);
	puller_blobs_fini(&puller->candidates);
	free(puller);
}

static int compare_blob(const void *a, const void *b)
{
	return memcmp(((const struct puller_blob *)a)->sha256,
		((const struct puller_blob *)b)->sha256, 32);
}

static void hold(const struct puller_work *work)
{
	size_t count = work->blobs.count;
	uint8_t(*sha256)[32] = mem_calloc(count, sizeof *sha256);

	for (size_t i = 0; i < count; i++)
		memcpy(sha256[i], work->blobs.at[i].sha256, 32);
	image_guard_add_list(work->puller->config.guard, work->digest, sha256, count, 0);
}

/* Reads the version's list into work->blobs, and protects those blobs from removal (guard.h).
 * False: the list itself is missing, or work->result has the error. */
static bool read_list(struct puller_work *work)
{
	const Pxe__ImageVersion *version = work->version;
	struct manifest_list list;
	struct manifest_file file;
	char *text;

	work->result = version_list_read_sound(work->puller->config.blobs, version, &text);
	if (work->result == -ENOENT) {
		work->result = 0;
		puller_blobs_add(&work->found, work->digest, version->list_bytes);
	} else if (work->result == 0) {
		list = (struct manifest_list){text, version->list_bytes};
		while ((work->result = manifest_list_next(&list, &file)) == 1)
			puller_blobs_add(&work->blobs, file.sha256, file.bytes);
		free(text);
		if (work->result == 0)
			hold(work);
		return work->result == 0;
	}
	return false;
}

/* Which blobs are not here, each once? One of another size cannot be what its name says: it is set
 * aside. */
static void run_look(struct puller_work *work)
{
	struct blob_store *blobs = work->puller->config.blobs;

	if (work->version != NULL && !read_list(work))
		return;
	ARRAY_SORT(work->blobs.at, work->blobs.count, compare_blob);
	for (size_t i = 0; i < work->blobs.count; i++) {
		const struct puller_blob *blob = &work->blobs.at[i];
		uint64_t bytes;
		if (i > 0 && memcmp(blob[-1].sha256, blob->sha256, 32) == 0)
			continue;
		if (blob_exists(blobs, blob->sha256, &bytes)) {
			if (bytes == blob->bytes)
				continue;
			(void)blob_verify(blobs, blob->sha256);
		}
		puller_blobs_add(&work->found, blob->sha256, blob->bytes);
	}
}

static void fetch_one(struct puller_work *work)
{
	struct relay_want want = {.bytes = work->blob.bytes};
	uint64_t received = 0;

	memcpy(want.sha256, work->blob.sha256, 32);
	for (size_t i = 0; i < work->source_count && i < RELAY_SOURCES_MAX; i++)
		memcpy(want.base_urls[want.base_url_count++], work->sources[i], FETCH_URL_BYTES);
	work->result = relays_fetch(work->puller->config.relays, &want, &work->puller->stop,
		&received, work->error, sizeof work->error);
	work->fetched += received > 0;
}

/* Fetches as many of the small blobs as the first source has, over one connection. */
static void fetch_together(struct puller_work *work)
{
	struct blob_small files[FETCH_MANY_FILES] = {{.bytes = work->blob.bytes}};
	size_t count = work->blobs.count + 1;

	if (work->source_count == 0)
		return;
	memcpy(files[0].sha256, work->blob.sha256, 32);
	for (size_t i = 1; i < count; i++) {
		memcpy(files[i].sha256, work->blobs.at[i - 1].sha256, 32);
		files[i].bytes = work->blobs.at[i - 1].bytes;
	}
	(void)fetch_many(
		work->puller->config.blobs, work->sources[0], files, count, &work->puller->stop);
	for (size_t i = 0; i < count; i++)
		work->fetched += files[i].error == 0;
}

/* What did not come together, one by one; the first failure is the one that is told. */
static void run_fetch(struct puller_work *work)
{
	const struct blob_store *blobs = work->puller->config.blobs;

	if (work->blobs.count > 0)
		fetch_together(work);
	fetch_one(work);
	for (size_t i = 0; i < work->blobs.count && work->result == 0; i++) {
		work->blob = work->blobs.at[i];
		if (!blob_exists(blobs, work->blob.sha256, NULL))
			fetch_one(work);
	}
}

static bool list_one(void *ctx, const uint8_t sha256[32], uint64_t bytes)
{
	struct puller_work *work = ctx;

	puller_blobs_add(&work->blobs, sha256, bytes);
	return !atomic_load(&work->puller->stop);
}

static void run_verify(struct puller_work *work)
{
	if (work->gently)
		blob_watch_set_idle(true);
	for (size_t i = 0; i < work->blobs.count && !atomic_load(&work->puller->stop); i++) {
		if (blob_verify(work->puller->config.blobs, work->blobs.at[i].sha256) == -EBADMSG) {
			puller_blobs_add(
				&work->found, work->blobs.at[i].sha256, work->blobs.at[i].bytes);
		}
	}
	if (work->gently)
		blob_watch_set_idle(false);
}

/* The files of one version; each path that is not right is listed, borrowed from the version. */
static void run_check(struct puller_work *work)
{
	static char list[] = "(the file list)";
	Pxe__ImageVersion *version = work->version;
	int listed = version_list_fill(work->puller->config.blobs, version);

	work->missing = mem_calloc(version->n_files + 1, sizeof(char *));
	work->damaged = mem_calloc(version->n_files + 1, sizeof(char *));
	if (listed != 0)
		work->missing[work->missing_count++] = list;
	for (size_t i = 0; i < version->n_files && !atomic_load(&work->puller->stop); i++) {
		const Pxe__ImageFile *file = version->files[i];
		int err = file->sha256.len == 32
				  ? blob_verify(work->puller->config.blobs, file->sha256.data)
				  : -ENOENT;
		if (err == -EBADMSG)
			work->damaged[work->damaged_count++] = file->path;
		else if (err != 0)
			work->missing[work->missing_count++] = file->path;
	}
}

/* Named by no version, and neither when we last looked: it goes. Named by none now: a candidate for
 * the next time. */
static bool collect_one(void *ctx, const uint8_t sha256[32], uint64_t bytes)
{
	struct puller_work *work = ctx;
	struct image_guard *guard = work->puller->config.guard;
	struct puller_blob key = {.bytes = 0};

	memcpy(key.sha256, sha256, 32);
	if (image_guard_holds(guard, sha256, work->now_ms))
		return true;
	if (work->blobs.count > 0 && bsearch(&key, work->blobs.at, work->blobs.count, sizeof key,
					     compare_blob) != NULL) {
		if (image_guard_remove(guard, work->puller->config.blobs, sha256, work->now_ms) ==
			1)
			work->removed++;
	} else {
		puller_blobs_add(&work->found, sha256, bytes);
	}
	return !atomic_load(&work->puller->stop);
}

static void run_collect(struct puller_work *work)
{
	ARRAY_SORT(work->blobs.at, work->blobs.count, compare_blob);
	(void)blob_each(work->puller->config.blobs, collect_one, work);
}

static void run(uv_work_t *request)
{
	struct puller_work *work = request->data;

	switch (work->kind) {
	case PULLER_WORK_LOOK: run_look(work); break;
	case PULLER_WORK_FETCH: run_fetch(work); break;
	case PULLER_WORK_LIST: (void)blob_each(work->puller->config.blobs, list_one, work); break;
	case PULLER_WORK_VERIFY: run_verify(work); break;
	case PULLER_WORK_CHECK: run_check(work); break;
	case PULLER_WORK_TEST: blob_writable_test(work->puller->config.blobs, work->syncs); break;
	case PULLER_WORK_COLLECT: run_collect(work); break;
	}
}

static void after_run(uv_work_t *request, int status)
{
	struct puller_work *work = request->data;
	struct image_puller *puller = work->puller;

	(void)status; /* nothing is ever cancelled */
	work->after(work);
	work_free(work);
	puller_unreference(puller);
}

void puller_work_start(
	struct image_puller *puller, struct puller_work *work, puller_after_cb *after)
{
	work->work.data = work;
	work->after = after;
	puller->references++;
	if (uv_queue_work(puller->config.loop, &work->work, run, after_run) != 0)
		abort(); /* only for arguments that make no sense */
}

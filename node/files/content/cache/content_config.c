#include "node/files/content/cache/content_config.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "store/model/state/record.h"
#include "store/model/update/refresh.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

struct content_snapshot {
	struct model *model;
	uint64_t revision;
	uint64_t clears; /* kv_state_clears() before it was loaded */
	bool is_whole;   /* the state has a Clock, whose revision tells it from others */
	unsigned users;
};

/* What tells whether a snapshot is as new as the durable state; each read after those above it. */
struct stored {
	uint64_t durable, clears, revision;
	bool is_whole; /* false while there is no state */
};

#define CONFIG_READERS_MS 100 /* who opens a file has looked at the snapshot long before */

struct content_config {
	struct kv *kv;
	pthread_cond_t read;              /* with `lock`: a snapshot has one user less */
	pthread_mutex_t load_lock;        /* whoever loads holds it; taken before `lock` */
	pthread_mutex_t lock;             /* of the next two, and of the users of every snapshot */
	struct content_snapshot *current; /* a user itself; NULL: none was loaded yet */
	uint64_t newest_at; /* kv_durable() when `current` was found to be the newest */
	atomic_uint_least64_t loads;
	atomic_uint_least64_t ahead_ms; /* cluster time minus CLOCK_BOOTTIME; 0: never told */
};

static const uint8_t config_kinds[] = {RECORD_CLOCK, RECORD_SETTINGS, RECORD_MEMBER, RECORD_SUBNET,
	RECORD_GROUP, RECORD_PROFILE, RECORD_IMAGE, RECORD_HOST, RECORD_HOST_MAC, RECORD_HOST_UUID,
	RECORD_HOST_IP, RECORD_HOST_CLIENT_ID, RECORD_HOST_CIRCUIT};

struct content_config *content_config_new(struct kv *kv)
{
	struct content_config *config = mem_calloc(1, sizeof *config);

	assert(kv != NULL);
	pthread_mutex_init(&config->load_lock, NULL);
	pthread_mutex_init(&config->lock, NULL);
	pthread_cond_init(&config->read, NULL);
	config->kv = kv;
	return config;
}

static void snapshot_free(struct content_snapshot *snapshot)
{
	if (snapshot != NULL) {
		model_free(snapshot->model);
		free(snapshot);
	}
}

void content_config_free(struct content_config *config)
{
	if (config == NULL)
		return;
	assert(config->current == NULL || config->current->users == 1);
	snapshot_free(config->current);
	pthread_cond_destroy(&config->read);
	pthread_mutex_destroy(&config->lock);
	pthread_mutex_destroy(&config->load_lock);
	free(config);
}

/* ---- loading */

static Pxe__Clock *read_clock(struct content_config *config, int *ret_err)
{
	uint8_t key[RECORD_KEY_MAX], *value;
	size_t bytes;
	Pxe__Clock *clock;

	*ret_err = kv_state_get(
		config->kv, key, record_key(RECORD_CLOCK, NULL, 0, key), &value, &bytes);
	if (*ret_err != 0) {
		*ret_err = *ret_err == -ENOENT ? 0 : -EIO;
		return NULL;
	}
	clock = pxe__clock__unpack(NULL, bytes, value);
	free(value);
	return clock;
}

static int read_stored(struct content_config *config, uint64_t durable, struct stored *ret_stored)
{
	uint64_t clears = kv_state_clears(config->kv);
	int err;
	Pxe__Clock *clock = read_clock(config, &err);

	*ret_stored = (struct stored){.durable = durable,
		.clears = clears,
		.revision = clock != NULL ? clock->revision : 0,
		.is_whole = clock != NULL};
	pxe__clock__free_unpacked(clock, NULL);
	return err;
}

struct loading {
	struct model_refresh refresh;
	bool has_clock;
};

static bool load_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct loading *loading = ctx;

	/* What a newer version wrote is not for us. */
	model_refresh_record(&loading->refresh, key, key_bytes, value, value_bytes);
	loading->has_clock = loading->has_clock || key[0] == RECORD_CLOCK;
	return true;
}

/* The snapshot before, for us alone: of a hundred thousand hosts a change concerns few, and only
 * these are read. NULL: there is none, or somebody still looks at it. */
static struct content_snapshot *take_last(struct content_config *config)
{
	uint64_t end_ms = clock_wall_ms() + CONFIG_READERS_MS;
	const struct timespec end = {(time_t)(end_ms / 1000), (long)(end_ms % 1000) * 1000000};
	struct content_snapshot *last;
	int err = 0;

	pthread_mutex_lock(&config->lock);
	last = config->current;
	while (last != NULL && last->users > 1 && err == 0)
		err = pthread_cond_timedwait(&config->read, &config->lock, &end);
	if (last != NULL && last->users > 1)
		last = NULL; /* it stays where it is until the next one is there */
	else
		config->current = NULL;
	pthread_mutex_unlock(&config->lock);
	return last;
}

static struct content_snapshot *load(struct content_config *config)
{
	struct content_snapshot *snapshot = take_last(config);
	struct loading loading = {.has_clock = false};
	uint64_t clears = kv_state_clears(config->kv);

	if (snapshot == NULL) {
		snapshot = mem_calloc(1, sizeof *snapshot);
		snapshot->model = model_new();
	}
	model_refresh_begin(&loading.refresh, snapshot->model);
	kv_state_each_kind(config->kv, config_kinds, sizeof config_kinds, load_record, &loading);
	model_refresh_end(&loading.refresh);
	snapshot->clears = clears;
	snapshot->is_whole = loading.has_clock;
	snapshot->revision = model_revision(snapshot->model);
	atomic_fetch_add(&config->loads, 1);
	return snapshot;
}

/* ---- handing out */

/* The current one, if nothing was written since it was the newest; with one more user. */
static struct content_snapshot *take_newest(struct content_config *config, uint64_t durable)
{
	struct content_snapshot *snapshot;

	pthread_mutex_lock(&config->lock);
	snapshot = config->newest_at == durable ? config->current : NULL;
	if (snapshot != NULL)
		snapshot->users++;
	pthread_mutex_unlock(&config->lock);
	return snapshot;
}

/* A state that was replaced (a copy of another node's, after a fault) may have any revision. */
static bool is_as_new(const struct content_snapshot *snapshot, const struct stored *stored)
{
	return stored->is_whole && snapshot->is_whole && snapshot->clears == stored->clears &&
	       snapshot->revision >= stored->revision;
}

/* The current one, if it is as new as what is stored; with one more user. */
static struct content_snapshot *take_current(
	struct content_config *config, const struct stored *stored)
{
	struct content_snapshot *snapshot;

	pthread_mutex_lock(&config->lock);
	snapshot = config->current;
	if (snapshot != NULL && !is_as_new(snapshot, stored))
		snapshot = NULL;
	if (snapshot != NULL) {
		snapshot->users++;
		config->newest_at = stored->durable;
	}
	pthread_mutex_unlock(&config->lock);
	return snapshot;
}

void content_config_release(struct content_config *config, const struct content_snapshot *released)
{
	/* Handed out as const; only its count of users changes. */
	struct content_snapshot *snapshot = (void *)(uintptr_t)released;
	bool is_last;

	pthread_mutex_lock(&config->lock);
	assert(snapshot->users > 0);
	is_last = --snapshot->users == 0;
	pthread_cond_broadcast(&config->read);
	pthread_mutex_unlock(&config->lock);
	if (is_last)
		snapshot_free(snapshot);
}

static void set_current(struct content_config *config, struct content_snapshot *snapshot)
{
	struct content_snapshot *old;

	pthread_mutex_lock(&config->lock);
	old = config->current;
	config->current = snapshot;
	snapshot->users = 2; /* the place, and who loaded it */
	pthread_mutex_unlock(&config->lock);
	if (old != NULL)
		content_config_release(config, old);
}

int content_config_acquire(
	struct content_config *config, const struct content_snapshot **ret_snapshot)
{
	uint64_t durable = kv_durable(config->kv);
	struct content_snapshot *snapshot;
	struct stored stored;
	int err;

	*ret_snapshot = take_newest(config, durable);
	if (*ret_snapshot != NULL)
		return 0;
	err = read_stored(config, durable, &stored);
	if (err != 0)
		return err;
	snapshot = take_current(config, &stored);
	if (snapshot == NULL) {
		pthread_mutex_lock(&config->load_lock);
		/* Somebody else may have loaded it meanwhile. */
		snapshot = take_current(config, &stored);
		if (snapshot == NULL) {
			snapshot = load(config);
			set_current(config, snapshot);
		}
		pthread_mutex_unlock(&config->load_lock);
	}
	*ret_snapshot = snapshot;
	return 0;
}

const struct model *content_snapshot_model(const struct content_snapshot *snapshot)
{
	return snapshot->model;
}

uint64_t content_config_loads(const struct content_config *config)
{
	return atomic_load(&config->loads);
}

/* ---- time */

void content_config_set_time(struct content_config *config, uint64_t cluster_ms)
{
	atomic_store(&config->ahead_ms, cluster_ms - clock_read_us(CLOCK_BOOTTIME) / 1000);
}

uint64_t content_config_now_ms(struct content_config *config)
{
	uint64_t ahead_ms = atomic_load(&config->ahead_ms), stamp_ms = 0;
	Pxe__Clock *clock;
	int err;

	if (ahead_ms != 0)
		return clock_read_us(CLOCK_BOOTTIME) / 1000 + ahead_ms;
	clock = read_clock(config, &err);
	if (clock != NULL) {
		stamp_ms = clock->stamp_ms;
		pxe__clock__free_unpacked(clock, NULL);
	}
	return stamp_ms;
}

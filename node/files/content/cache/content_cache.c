#include "node/files/content/cache/content_cache.h"

#include "node/files/content/cache/content_list.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define CACHE_LISTS 32

struct cache_list {
	uint8_t digest[32];
	struct content_list *large;
	struct relay *awaited; /* instead; both NULL: this place is free */
	uint64_t used;         /* tick of the last use */
};

struct content_cache {
	/* Write lock: lists come and go; read lock: `used` is written, atomically. */
	pthread_rwlock_t lock;
	struct cache_list list[CACHE_LISTS];
	uint64_t tick;
	pthread_mutex_t reading; /* of a list */
};

struct content_cache *content_cache_new(void)
{
	struct content_cache *cache = mem_calloc(1, sizeof *cache);

	pthread_rwlock_init(&cache->lock, NULL);
	pthread_mutex_init(&cache->reading, NULL);
	return cache;
}

static void list_fini(struct cache_list *list)
{
	content_list_close(list->large);
	relay_close(list->awaited);
	memset(list, 0, sizeof *list);
}

void content_cache_free(struct content_cache *cache)
{
	if (cache == NULL)
		return;
	for (size_t i = 0; i < CACHE_LISTS; i++)
		list_fini(&cache->list[i]);
	pthread_rwlock_destroy(&cache->lock);
	pthread_mutex_destroy(&cache->reading);
	free(cache);
}

static struct cache_list *place_of(struct content_cache *cache, const uint8_t digest[32])
{
	for (size_t i = 0; i < CACHE_LISTS; i++)
		if ((cache->list[i].large != NULL || cache->list[i].awaited != NULL) &&
			memcmp(cache->list[i].digest, digest, 32) == 0)
			return &cache->list[i];
	return NULL;
}

/* Not one that is still awaited. */
static struct cache_list *list_of(struct content_cache *cache, const uint8_t digest[32])
{
	struct cache_list *list = place_of(cache, digest);

	return list != NULL && list->awaited == NULL ? list : NULL;
}

int content_cache_find(struct content_cache *cache, const uint8_t digest[32], const char *path,
	uint8_t ret_sha256[32], uint64_t *ret_bytes)
{
	struct cache_list *list;
	int found = -1;

	pthread_rwlock_rdlock(&cache->lock);
	list = list_of(cache, digest);
	if (list != NULL) {
		__atomic_store_n(&list->used, __atomic_add_fetch(&cache->tick, 1, __ATOMIC_RELAXED),
			__ATOMIC_RELAXED);
		found = content_list_find(list->large, path, ret_sha256, ret_bytes);
	}
	pthread_rwlock_unlock(&cache->lock);
	return found;
}

/* Under the write lock: a place that is free now. */
static struct cache_list *make_place(struct content_cache *cache)
{
	struct cache_list *place = &cache->list[0];

	for (size_t i = 0; i < CACHE_LISTS; i++)
		if (cache->list[i].used < place->used)
			place = &cache->list[i];
	list_fini(place);
	place->used = ++cache->tick;
	return place;
}

/* Is it here, and can be read? */
static bool is_sound(const struct cache_list *list)
{
	return list != NULL && !content_list_is_damaged(list->large);
}

static bool is_there(struct content_cache *cache, const uint8_t digest[32])
{
	bool there;

	pthread_rwlock_rdlock(&cache->lock);
	there = is_sound(list_of(cache, digest));
	pthread_rwlock_unlock(&cache->lock);
	return there;
}

/* A share of what brings the list, if all of it is there; else NULL. */
static struct relay *take_awaited(struct content_cache *cache, const uint8_t digest[32])
{
	const struct cache_list *list;
	struct relay *relay = NULL;
	uint64_t ready;

	pthread_rwlock_rdlock(&cache->lock);
	list = place_of(cache, digest);
	if (list != NULL && list->awaited != NULL && relay_ready(list->awaited, &ready) == 0 &&
		ready == relay_bytes(list->awaited))
		relay = relay_share(list->awaited);
	pthread_rwlock_unlock(&cache->lock);
	return relay;
}

/* The caller fills it in, under the write lock. */
static struct cache_list *take_place(struct content_cache *cache, const uint8_t digest[32])
{
	struct cache_list *place = place_of(cache, digest);

	if (place != NULL)
		list_fini(place);
	place = make_place(cache);
	memcpy(place->digest, digest, 32);
	return place;
}

int content_cache_add_list(
	struct content_cache *cache, struct blob_store *blobs, const Pxe__ImageVersion *version)
{
	const uint8_t *digest = version->digest.data;
	struct content_list *large = NULL;
	struct relay *relay;
	int result = 0;

	pthread_mutex_lock(&cache->reading);
	if (!is_there(cache, digest)) {
		result = content_list_open(blobs, version, &large);
		relay = result == -ENOENT ? take_awaited(cache, digest) : NULL;
		if (relay != NULL)
			result = content_list_open_relayed(relay, version, &large);
		relay_close(relay);
	}
	if (result == 0 && large != NULL) {
		pthread_rwlock_wrlock(&cache->lock);
		take_place(cache, digest)->large = large;
		pthread_rwlock_unlock(&cache->lock);
	}
	pthread_mutex_unlock(&cache->reading);
	return result;
}

void content_cache_await_list(
	struct content_cache *cache, const uint8_t digest[32], struct relay *relay)
{
	pthread_rwlock_wrlock(&cache->lock);
	if (!is_sound(list_of(cache, digest)))
		take_place(cache, digest)->awaited = relay_share(relay);
	pthread_rwlock_unlock(&cache->lock);
}

int content_cache_fill(struct content_cache *cache, Pxe__ImageVersion *version)
{
	const struct cache_list *list;
	int result = -ENOENT;

	pthread_rwlock_rdlock(&cache->lock);
	list = list_of(cache, version->digest.data);
	if (list != NULL)
		result = content_list_fill(list->large, version);
	pthread_rwlock_unlock(&cache->lock);
	return result;
}

#include "node/files/content/cache/content_cache.h"

#include "node/files/images/relay/relay.h"
#include "node/files/images/version_list.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/codec/file_choice.h"
#include "proto/codec/manifest.h"
#include "store/blob/blob_watch.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- the index of one list
 * It has the place of each path, in 8 bytes, so that one of 100 000s is found by reading its line.
 * Opening reads the whole list. Any thread, once it is open. */

struct content_list {
	int fd;
	struct relay *relay; /* that the file is of; NULL: it is a blob */
	atomic_bool damaged;
	size_t count;
	uint64_t lines[]; /* sorted: hash of the path without its case << 32 | where the line is */
};

_Static_assert((uint64_t)MANIFEST_MANY_MAX *MANIFEST_LINE_MAX <= UINT32_MAX, "a place has 32 bits");

/* Ignores case. */
static uint32_t hash_of(const char *path)
{
	char lower[MANIFEST_PATH_MAX] = "";
	size_t bytes = strnlen(path, sizeof lower);

	for (size_t i = 0; i < bytes; i++)
		lower[i] = (char)tolower((unsigned char)path[i]);
	return hash_fnv32(HASH_FNV32_START, lower, bytes);
}

static int compare_lines(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* Takes the file over, and frees the text. */
static struct content_list *list_new(const Pxe__ImageVersion *version, int fd, char *text)
{
	struct content_list *list =
		mem_alloc(sizeof *list + version->list_files * sizeof list->lines[0]);
	struct manifest_list rest = {text, version->list_bytes};
	struct manifest_file file;

	list->fd = fd;
	list->relay = NULL;
	list->count = 0;
	atomic_init(&list->damaged, false);
	for (uint64_t at = 0;
		list->count < version->list_files && manifest_list_next(&rest, &file) == 1;
		at = version->list_bytes - rest.bytes)
		list->lines[list->count++] = (uint64_t)hash_of(file.path) << 32 | at;
	free(text);
	qsort(list->lines, list->count, sizeof list->lines[0], compare_lines);
	return list;
}

/* 0, or as version_list_read_sound(). */
static int content_list_open(
	struct blob_store *blobs, const Pxe__ImageVersion *version, struct content_list **ret_list)
{
	char *text;
	int result = version_list_read_sound(blobs, version, &text), fd;

	if (result != 0)
		return result;
	fd = blob_open(blobs, version->digest.data, NULL);
	if (fd < 0) {
		free(text);
		return fd;
	}
	*ret_list = list_new(version, fd, text);
	return 0;
}

/* From a relay that has all of it, and may have it in memory alone: then it stays there for as long
 * as the list is open. 0 or -EIO. */
static int content_list_open_relayed(
	struct relay *relay, const Pxe__ImageVersion *version, struct content_list **ret_list)
{
	int fd = fcntl(relay_fd(relay), F_DUPFD_CLOEXEC, 0);
	char *text;

	if (fd < 0 || version_list_read_file(fd, version, &text) != 0) {
		if (fd >= 0)
			close(fd);
		return -EIO;
	}
	*ret_list = list_new(version, fd, text);
	(*ret_list)->relay = relay_share(relay);
	return 0;
}

/* Into version->files, as version_list_fill(). 0 or -EIO. */
static int content_list_fill(const struct content_list *list, Pxe__ImageVersion *version)
{
	char *text;
	int result = version_list_read_file(list->fd, version, &text);

	if (result != 0)
		return result;
	result = manifest_list_fill(version, text, version->list_bytes);
	free(text);
	return result == 0 ? 0 : -EIO;
}

static void content_list_close(struct content_list *list)
{
	if (list != NULL) {
		close(list->fd);
		relay_close(list->relay);
		free(list);
	}
}

static size_t first_of(const struct content_list *list, uint32_t hash)
{
	size_t low = 0, high = list->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (list->lines[middle] >> 32 < hash)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool read_line(
	const struct content_list *list, uint64_t line, struct manifest_file *ret_file)
{
	char text[MANIFEST_LINE_MAX];
	ssize_t got = blob_pread(list->fd, text, sizeof text, (off_t)(line & UINT32_MAX));
	struct manifest_list rest = {text, got > 0 ? (size_t)got : 0};

	return manifest_list_next(&rest, ret_file) == 1;
}

/* As content_cache_find(); -1: the disk does not give a line as it was, and the list is to be opened
 * anew. */
static int content_list_find(
	struct content_list *list, const char *path, uint8_t ret_sha256[32], uint64_t *ret_bytes)
{
	uint32_t hash = hash_of(path);
	struct file_choice choice = {.name = path};
	bool is_miscased = false;

	for (size_t i = first_of(list, hash);
		!choice.is_exact && i < list->count && list->lines[i] >> 32 == hash; i++) {
		struct manifest_file file;
		if (!read_line(list, list->lines[i], &file) || hash_of(file.path) != hash) {
			atomic_store(&list->damaged, true);
			return -1;
		}
		if (!file_choice_offer(&choice, file.path))
			continue;
		is_miscased = manifest_path_is_miscased(file.path, path);
		memcpy(ret_sha256, file.sha256, 32);
		*ret_bytes = file.bytes;
	}
	return choice.matches == 1 ? 1 + is_miscased : 0;
}

/* ---- the cache */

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
	return list != NULL && !atomic_load(&list->large->damaged);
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

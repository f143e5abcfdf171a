#include "node/files/images/guard.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct guard_pin {
	uint8_t sha256[32];
	uint64_t until_ms;
};

/* What the list of a version names, sorted. */
struct guard_list {
	uint8_t digest[32];
	uint8_t (*sha256)[32];
	size_t count;
	uint64_t until_ms;
};

/* Pins and hashes are sorted by hash. */
struct image_guard {
	pthread_mutex_t lock;
	struct guard_list *lists;
	size_t list_count;
	uint8_t (*list_digests)[32]; /* of the versions in the state that have one */
	size_t list_digest_count;
	uint8_t (*referred)[32];
	size_t referred_count;
	struct guard_pin *pins;
	size_t pin_count;
};

struct image_guard *image_guard_new(void)
{
	struct image_guard *guard = mem_calloc(1, sizeof *guard);

	pthread_mutex_init(&guard->lock, NULL);
	return guard;
}

void image_guard_free(struct image_guard *guard)
{
	if (guard != NULL) {
		pthread_mutex_destroy(&guard->lock);
		for (size_t i = 0; i < guard->list_count; i++)
			free(guard->lists[i].sha256);
		free(guard->lists);
		free(guard->list_digests);
		free(guard->referred);
		free(guard->pins);
		free(guard);
	}
}

static int compare_hash(const void *a, const void *b)
{
	return memcmp(a, b, 32);
}

/* ---- lists; under the lock */

static struct guard_list *list_of(const struct image_guard *guard, const uint8_t digest[32])
{
	for (size_t i = 0; i < guard->list_count; i++)
		if (memcmp(guard->lists[i].digest, digest, 32) == 0)
			return &guard->lists[i];
	return NULL;
}

/* One that names the blob, or is it. */
static struct guard_list *list_with(const struct image_guard *guard, const uint8_t sha256[32])
{
	for (size_t i = 0; i < guard->list_count; i++)
		if (memcmp(guard->lists[i].digest, sha256, 32) == 0 ||
			bsearch(sha256, guard->lists[i].sha256, guard->lists[i].count, 32,
				compare_hash) != NULL)
			return &guard->lists[i];
	return NULL;
}

static bool is_referred(const struct image_guard *guard, const uint8_t digest[32])
{
	for (size_t i = 0; i < guard->list_digest_count; i++)
		if (memcmp(guard->list_digests[i], digest, 32) == 0)
			return true;
	return false;
}

/* Is a version there of which nobody knows what it names? */
static bool lacks_list(const struct image_guard *guard)
{
	for (size_t i = 0; i < guard->list_digest_count; i++)
		if (list_of(guard, guard->list_digests[i]) == NULL)
			return true;
	return false;
}

static void drop_lists(struct image_guard *guard, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < guard->list_count; i++) {
		struct guard_list *list = &guard->lists[i];
		if (list->until_ms > now_ms || is_referred(guard, list->digest))
			guard->lists[kept++] = *list;
		else
			free(list->sha256);
	}
	guard->list_count = kept;
}

void image_guard_refer_lists(
	struct image_guard *guard, const uint8_t (*digest)[32], size_t count, uint64_t now_ms)
{
	void *copy = mem_dup(digest, count * 32);

	pthread_mutex_lock(&guard->lock);
	free(guard->list_digests);
	guard->list_digests = copy;
	guard->list_digest_count = count;
	drop_lists(guard, now_ms);
	pthread_mutex_unlock(&guard->lock);
}

void image_guard_add_list(struct image_guard *guard, const uint8_t digest[32],
	uint8_t (*sha256)[32], size_t count, uint64_t until_ms)
{
	struct guard_list *list;

	assert(guard != NULL && sha256 != NULL);
	qsort(sha256, count, 32, compare_hash);
	pthread_mutex_lock(&guard->lock);
	list = list_of(guard, digest);
	if (list == NULL) {
		list = ARRAY_APPEND(guard->lists, guard->list_count);
		*list = (struct guard_list){.sha256 = sha256, .count = count};
		memcpy(list->digest, digest, 32);
		sha256 = NULL;
	}
	list->until_ms = list->until_ms < until_ms ? until_ms : list->until_ms;
	pthread_mutex_unlock(&guard->lock);
	free(sha256); /* it is there: a list never changes */
}

bool image_guard_has_list(struct image_guard *guard, const uint8_t digest[32])
{
	pthread_mutex_lock(&guard->lock);
	bool has = list_of(guard, digest) != NULL;
	pthread_mutex_unlock(&guard->lock);
	return has;
}

/* ---- single blobs */

/* Where the pin is, or would be. */
static size_t pin_place(const struct image_guard *guard, const uint8_t sha256[32])
{
	size_t low = 0, high = guard->pin_count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (memcmp(guard->pins[middle].sha256, sha256, 32) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool pin_is_at(const struct image_guard *guard, size_t place, const uint8_t sha256[32])
{
	return place < guard->pin_count && memcmp(guard->pins[place].sha256, sha256, 32) == 0;
}

void image_guard_pin(struct image_guard *guard, const uint8_t sha256[32], uint64_t until_ms)
{
	struct guard_list *list;
	size_t place;

	assert(guard != NULL && sha256 != NULL);
	pthread_mutex_lock(&guard->lock);
	list = list_with(guard, sha256);
	place = pin_place(guard, sha256);
	if (list != NULL) {
		list->until_ms = list->until_ms < until_ms ? until_ms : list->until_ms;
	} else if (pin_is_at(guard, place, sha256)) {
		if (guard->pins[place].until_ms < until_ms)
			guard->pins[place].until_ms = until_ms;
	} else {
		ARRAY_INSERT(guard->pins, guard->pin_count, place);
		memcpy(guard->pins[place].sha256, sha256, 32);
		guard->pins[place].until_ms = until_ms;
	}
	pthread_mutex_unlock(&guard->lock);
}

void image_guard_refer(struct image_guard *guard, const uint8_t (*sha256)[32], size_t count)
{
	uint8_t(*copy)[32] = mem_dup(sha256, count * 32), (*old)[32];

	assert(guard != NULL && (sha256 != NULL || count == 0));
	qsort(copy, count, 32, compare_hash);
	pthread_mutex_lock(&guard->lock);
	old = guard->referred;
	guard->referred = copy;
	guard->referred_count = count;
	pthread_mutex_unlock(&guard->lock);
	free(old);
}

/* Under the lock. A pin that has run out goes. */
static bool holds(struct image_guard *guard, const uint8_t sha256[32], uint64_t now_ms)
{
	size_t place = pin_place(guard, sha256);

	drop_lists(guard, now_ms);
	if (lacks_list(guard) || list_with(guard, sha256) != NULL)
		return true;
	if (pin_is_at(guard, place, sha256)) {
		if (guard->pins[place].until_ms > now_ms)
			return true;
		ARRAY_REMOVE(guard->pins, guard->pin_count, place);
	}
	return guard->referred_count > 0 &&
	       bsearch(sha256, guard->referred, guard->referred_count, 32, compare_hash) != NULL;
}

bool image_guard_holds(struct image_guard *guard, const uint8_t sha256[32], uint64_t now_ms)
{
	bool held;

	pthread_mutex_lock(&guard->lock);
	held = holds(guard, sha256, now_ms);
	pthread_mutex_unlock(&guard->lock);
	return held;
}

int image_guard_remove(struct image_guard *guard, struct blob_store *blobs,
	const uint8_t sha256[32], uint64_t now_ms)
{
	int result;

	pthread_mutex_lock(&guard->lock);
	if (holds(guard, sha256, now_ms)) {
		result = 0;
	} else {
		result = blob_remove(blobs, sha256);
		result = result == 0 ? 1 : result;
	}
	pthread_mutex_unlock(&guard->lock);
	return result;
}

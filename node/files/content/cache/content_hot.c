#include "node/files/content/cache/content_hot.h"

#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "store/blob/blob.h"
#include "store/blob/blob_watch.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#define HOT_SETS 2048u /* of HOT_WAYS places each, by hash; a power of two */
#define HOT_WAYS 4u

struct hot_file {
	uint64_t used; /* last; 0: this place is free */
	struct content_bytes *bytes;
	uint8_t sha256[32];
	TAILQ_ENTRY(hot_file) order;
};

/* A file that was asked for, and was not in. */
struct hot_seen {
	uint64_t key, at;
};

struct content_hot {
	pthread_mutex_t lock;
	uint64_t asks; /* the clock of all this */
	size_t max_bytes, bytes;
	TAILQ_HEAD(hot_order, hot_file) order; /* the last one was not used for longest */
	struct hot_file file[HOT_SETS][HOT_WAYS];
	struct hot_seen seen[HOT_SETS][HOT_WAYS];
};

/* ---- bytes */

struct content_bytes *content_bytes_share(struct content_bytes *bytes)
{
	atomic_fetch_add(&bytes->shares, 1);
	return bytes;
}

void content_bytes_free(struct content_bytes *bytes)
{
	if (bytes != NULL && atomic_fetch_sub(&bytes->shares, 1) == 1)
		free(bytes);
}

int content_bytes_read(struct content_proof *proof, const uint8_t sha256[32], int fd, size_t length,
	struct content_bytes **ret_bytes)
{
	struct content_bytes *bytes = mem_alloc(sizeof *bytes + length);

	atomic_init(&bytes->shares, 1);
	bytes->bytes = length;
	if (blob_pread(fd, bytes->data, length, 0) != (ssize_t)length ||
		!content_proof_holds(proof, sha256, bytes->data, length)) {
		free(bytes);
		return -EIO;
	}
	*ret_bytes = bytes;
	return 0;
}

/* ---- which are in */

struct content_hot *content_hot_new(size_t max_bytes)
{
	struct content_hot *hot = mem_calloc(1, sizeof *hot);

	pthread_mutex_init(&hot->lock, NULL);
	hot->max_bytes = max_bytes;
	TAILQ_INIT(&hot->order);
	return hot;
}

/* Under the lock, like the next ones. */
static void drop(struct content_hot *hot, struct hot_file *file)
{
	TAILQ_REMOVE(&hot->order, file, order);
	hot->bytes -= file->bytes->bytes;
	content_bytes_free(file->bytes);
	*file = (struct hot_file){.used = 0};
}

void content_hot_free(struct content_hot *hot)
{
	if (hot == NULL)
		return;
	while (!TAILQ_EMPTY(&hot->order))
		drop(hot, TAILQ_FIRST(&hot->order));
	pthread_mutex_destroy(&hot->lock);
	free(hot);
}

static uint64_t key_of(const uint8_t sha256[32])
{
	uint64_t key;

	memcpy(&key, sha256, sizeof key);
	return key;
}

/* NULL: it is not in. */
static struct hot_file *find(struct content_hot *hot, const uint8_t sha256[32], size_t bytes)
{
	struct hot_file *set = hot->file[key_of(sha256) % HOT_SETS];

	for (size_t i = 0; i < HOT_WAYS; i++)
		if (set[i].used != 0 && memcmp(set[i].sha256, sha256, 32) == 0 &&
			set[i].bytes->bytes == bytes)
			return &set[i];
	return NULL;
}

/* When it was asked for before, 0: long ago or never. Notes that it is now. */
static uint64_t note_ask(struct content_hot *hot, uint64_t key)
{
	struct hot_seen *seen = hot->seen[key % HOT_SETS], *at = &seen[0];
	uint64_t before;

	for (size_t i = 0; i < HOT_WAYS; i++)
		if (at->key != key && (seen[i].key == key || seen[i].at < at->at))
			at = &seen[i];
	before = at->key == key ? at->at : 0;
	*at = (struct hot_seen){.key = key, .at = ++hot->asks};
	return before;
}

/* Whoever was not used since then goes out, as far as needed. False: there is no room. */
static bool make_room(struct content_hot *hot, size_t bytes, uint64_t since)
{
	struct hot_file *coldest;

	while (hot->bytes + bytes > hot->max_bytes) {
		coldest = TAILQ_LAST(&hot->order, hot_order);
		if (coldest == NULL || coldest->used >= since)
			return false;
		drop(hot, coldest);
	}
	return true;
}

/* A place for a file that was asked for at that time, too. NULL: all others are hotter. */
static struct hot_file *find_place(struct content_hot *hot, uint64_t key, uint64_t since)
{
	struct hot_file *set = hot->file[key % HOT_SETS], *coldest = &set[0];

	for (size_t i = 1; i < HOT_WAYS; i++)
		if (set[i].used < coldest->used)
			coldest = &set[i];
	return coldest->used < since ? coldest : NULL;
}

struct content_bytes *content_hot_find(
	struct content_hot *hot, const uint8_t sha256[32], size_t bytes)
{
	struct content_bytes *found = NULL;
	struct hot_file *file;

	assert(hot != NULL && sha256 != NULL);
	pthread_mutex_lock(&hot->lock);
	file = find(hot, sha256, bytes);
	if (file != NULL) {
		file->used = ++hot->asks;
		TAILQ_REMOVE(&hot->order, file, order);
		TAILQ_INSERT_HEAD(&hot->order, file, order);
		found = content_bytes_share(file->bytes);
	}
	pthread_mutex_unlock(&hot->lock);
	return found;
}

void content_hot_offer(
	struct content_hot *hot, const uint8_t sha256[32], struct content_bytes *bytes)
{
	struct hot_file *place;
	uint64_t before;

	assert(hot != NULL && sha256 != NULL && bytes->bytes <= CONTENT_HOT_BYTES);
	pthread_mutex_lock(&hot->lock);
	before = note_ask(hot, key_of(sha256));
	place = find_place(hot, key_of(sha256), before);
	/* Another thread may have been quicker. */
	if (place != NULL && find(hot, sha256, bytes->bytes) == NULL &&
		make_room(hot, bytes->bytes, before)) {
		if (place->used != 0)
			drop(hot, place);
		place->used = ++hot->asks;
		place->bytes = content_bytes_share(bytes);
		memcpy(place->sha256, sha256, 32);
		TAILQ_INSERT_HEAD(&hot->order, place, order);
		hot->bytes += bytes->bytes;
	}
	pthread_mutex_unlock(&hot->lock);
}

/* ---- proving a file by its hash */

#define PROOF_FILES (1u << 18) /* 2 MiB; of two that share a place the later one is known */

struct content_proof {
	_Atomic uint64_t sum[PROOF_FILES];
};

struct content_proof *content_proof_new(void)
{
	return mem_calloc(1, sizeof(struct content_proof));
}

void content_proof_free(struct content_proof *proof)
{
	free(proof);
}

bool content_proof_holds(
	struct content_proof *proof, const uint8_t sha256[32], const uint8_t *data, size_t bytes)
{
	uint64_t key, sum;
	uint8_t actual[32];
	_Atomic uint64_t *known;

	assert(proof != NULL && sha256 != NULL && data != NULL);
	memcpy(&key, sha256, sizeof key);
	known = &proof->sum[key % PROOF_FILES];
	sum = blob_checksum(sha256, data, bytes);
	if (atomic_load_explicit(known, memory_order_relaxed) == sum)
		return true;
	sha256_of(data, bytes, actual);
	if (memcmp(actual, sha256, sizeof actual) != 0)
		return false;
	atomic_store_explicit(known, sum, memory_order_relaxed);
	return true;
}

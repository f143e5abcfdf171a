/* store/blob/blob_internal.h: what the store's files share: names in the directory. */
#ifndef STORE_BLOB_BLOB_INTERNAL_H
#define STORE_BLOB_BLOB_INTERNAL_H

#include "proto/base/clock.h"
#include "proto/base/sha256.h"
#include "store/blob/blob_sums.h"

#include <dirent.h>
#include <pthread.h>
#include <stdatomic.h>

#define BLOB_NAME_BYTES    (3 + 64 + 1)     /* "ab/" and 64 digits */
#define BLOB_PART_BYTES    (9 + 64 + 5 + 1) /* "incoming/", 64 digits, ".part" */
#define BLOB_READ_BYTES    (256u << 10)
#define BLOB_CHUNKS_CACHED 4096u /* blobs; of two with the same slot the later one stays */

/* It waits, or was taken at the given time. */
struct blob_suspect {
	uint8_t sha256[32];
	uint64_t taken_ms; /* CLOCK_MONOTONIC; 0: it waits */
};

struct blob_store {
	int fd; /* the directory */
	atomic_uint owners;
	_Atomic uint64_t test_due_ms; /* of blob_writable_test(); 0: it is not running */
	atomic_int test_errno;
	uint64_t test_create_ms;       /* when that test next creates a file */
	pthread_mutex_t suspects_lock; /* of the next two */
	struct blob_suspect suspect[BLOB_SUSPECTS_MAX];
	size_t suspect_count;
	pthread_mutex_t repair_lock; /* of the next two, and held during a call */
	blob_repair_fn *repair;
	void *repair_ctx;
	pthread_mutex_t chunks_lock;
	struct blob_chunks *chunks[BLOB_CHUNKS_CACHED]; /* a share of each */
};

/* The blob is damaged. true: it is repaired, or worth keeping until a node that is down returns. */
bool blob_chunks_salvage(
	struct blob_store *store, const uint8_t sha256[32], int fd, uint64_t bytes);

void blob_name(const uint8_t sha256[32], char ret_name[BLOB_NAME_BYTES]);
void blob_part_name(const uint8_t sha256[32], char ret_name[BLOB_PART_BYTES]);
/* 64 lower-case digits exactly. */
bool blob_name_parse(const char *digits, uint8_t ret_sha256[32]);
/* Open a directory below the store for reading; NULL if that fails. */
DIR *blob_open_directory(const struct blob_store *store, const char *name);
/* Sync a directory below the store ("." for itself). */
int blob_sync_directory(const struct blob_store *store, const char *name);
/* Read fd from its start to the end into hash and sums; *ret_bytes is what was read. */
int blob_hash_file(int fd, struct sha256 *hash, struct blob_sums *sums, uint64_t *ret_bytes);

#endif

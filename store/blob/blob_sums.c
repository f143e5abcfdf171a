#include "store/blob/blob_sums.h"

#include "proto/base/mem.h"
#include "store/blob/blob_internal.h"
#include "store/blob/blob_watch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SUMS_NAME_BYTES  (5 + 64 + 5 + 1) /* "sums/", 64 digits, ".sums" */
#define SUMS_SMALL_BYTES (96u << 10)      /* such blobs are hashed whenever they are opened */

/* A bijection. */
static uint64_t mix(uint64_t value)
{
	value *= 0x9e3779b97f4a7c15u;
	return value ^ value >> 32;
}

/* Four independent lanes keep the multiplier busy; the incomplete last 32 bytes seed them. A change
 * of one word always changes the result. */
uint64_t blob_checksum(const uint8_t sha256[32], const uint8_t *data, size_t bytes)
{
	uint64_t word[4] = {0}, key, a, b, c, d;
	size_t whole = bytes - bytes % sizeof word;

	memcpy(&key, sha256 + sizeof key, sizeof key);
	memcpy(word, data + whole, bytes - whole);
	a = mix(word[0] ^ key);
	b = mix(word[1] ^ ~key);
	c = mix(word[2] ^ bytes);
	d = mix(word[3]);
	for (size_t at = 0; at < whole; at += sizeof word) {
		memcpy(word, data + at, sizeof word);
		a = mix(a ^ word[0]);
		b = mix(b ^ word[1]);
		c = mix(c ^ word[2]);
		d = mix(d ^ word[3]);
	}
	return mix(mix(mix(a ^ b) ^ c) ^ d);
}

void blob_sums_init(struct blob_sums *sums, const uint8_t sha256[32], uint64_t bytes)
{
	*sums = (struct blob_sums){.bytes = bytes,
		.count = (size_t)(bytes / BLOB_CHUNK_BYTES + (bytes % BLOB_CHUNK_BYTES != 0))};
	memcpy(sums->sha256, sha256, sizeof sums->sha256);
	sums->sum = mem_calloc(sums->count + 1, sizeof *sums->sum);
}

void blob_sums_fini(struct blob_sums *sums)
{
	free(sums->sum);
	free(sums->partial);
	*sums = (struct blob_sums){.sum = NULL};
}

size_t blob_sums_chunk_bytes(const struct blob_sums *sums, size_t chunk)
{
	uint64_t rest = sums->bytes - (uint64_t)chunk * BLOB_CHUNK_BYTES;

	return rest < BLOB_CHUNK_BYTES ? (size_t)rest : BLOB_CHUNK_BYTES;
}

static uint64_t sum_of(const struct blob_sums *sums, size_t chunk, const uint8_t *data)
{
	return blob_checksum(sums->sha256, data, blob_sums_chunk_bytes(sums, chunk));
}

bool blob_sums_match(const struct blob_sums *sums, size_t chunk, const uint8_t *data)
{
	return sum_of(sums, chunk, data) == sums->sum[chunk];
}

void blob_sums_update(struct blob_sums *sums, const uint8_t *data, size_t bytes)
{
	while (bytes > 0 && sums->seen_bytes < sums->bytes) {
		size_t chunk = (size_t)(sums->seen_bytes / BLOB_CHUNK_BYTES);
		size_t have = (size_t)(sums->seen_bytes % BLOB_CHUNK_BYTES);
		size_t whole = blob_sums_chunk_bytes(sums, chunk);
		size_t take = whole - have < bytes ? whole - have : bytes;
		if (take < whole) {
			if (sums->partial == NULL)
				sums->partial = mem_alloc(whole); /* no later chunk is larger */
			memcpy(sums->partial + have, data, take);
		}
		if (have + take == whole)
			sums->sum[chunk] = sum_of(sums, chunk, take < whole ? sums->partial : data);
		sums->seen_bytes += take;
		data += take;
		bytes -= take;
	}
	/* Hundreds of complete writers may wait for a shared sync. */
	if (sums->seen_bytes == sums->bytes) {
		free(sums->partial);
		sums->partial = NULL;
	}
}

int blob_hash_file(int fd, struct sha256 *hash, struct blob_sums *sums, uint64_t *ret_bytes)
{
	uint8_t *buffer = mem_alloc(BLOB_READ_BYTES);
	uint64_t total = 0;
	ssize_t got;

	do {
		got = blob_pread(fd, buffer, BLOB_READ_BYTES, (off_t)total);
		if (got > 0) {
			sha256_update(hash, buffer, (size_t)got);
			blob_sums_update(sums, buffer, (size_t)got);
			total += (uint64_t)got;
		}
	} while (got > 0 || (got < 0 && errno == EINTR));
	*ret_bytes = total;
	got = got < 0 ? -errno : 0;
	free(buffer);
	return (int)got;
}

int blob_sums_compute(struct blob_sums *sums, int fd)
{
	struct sha256 *hash = sha256_new();
	uint8_t actual[32];
	uint64_t bytes;
	int err = blob_hash_file(fd, hash, sums, &bytes);

	sha256_finish(hash, actual);
	if (err != 0)
		return err;
	return bytes == sums->bytes && memcmp(actual, sums->sha256, 32) == 0 ? 0 : -EBADMSG;
}

/* ---- the file */

static void name_of(const uint8_t sha256[32], char ret_name[SUMS_NAME_BYTES])
{
	char name[BLOB_NAME_BYTES];

	blob_name(sha256, name);
	snprintf(ret_name, SUMS_NAME_BYTES, "sums/%s.sums", name + 3);
}

static uint64_t trailer_of(const struct blob_sums *sums)
{
	return blob_checksum(
		sums->sha256, (const uint8_t *)sums->sum, sums->count * sizeof *sums->sum);
}

bool blob_sums_load(struct blob_sums *sums, const struct blob_store *store)
{
	size_t bytes = (sums->count + 1) * sizeof *sums->sum;
	char name[SUMS_NAME_BYTES];

	if (sums->bytes <= SUMS_SMALL_BYTES)
		return false;
	name_of(sums->sha256, name);
	int fd = openat(store->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return false;
	bool is_complete = blob_pread(fd, sums->sum, bytes, 0) == (ssize_t)bytes;
	close(fd);
	return is_complete && sums->sum[sums->count] == trailer_of(sums);
}

/* Without O_TRUNC: a concurrent reader of a sound file sees the same bytes throughout. */
void blob_sums_save(struct blob_sums *sums, const struct blob_store *store)
{
	size_t bytes = (sums->count + 1) * sizeof *sums->sum;
	char name[SUMS_NAME_BYTES];

	if (sums->bytes <= SUMS_SMALL_BYTES)
		return;
	name_of(sums->sha256, name);
	int fd = openat(store->fd, name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (fd < 0)
		return;
	sums->sum[sums->count] = trailer_of(sums);
	if (pwrite(fd, sums->sum, bytes, 0) != (ssize_t)bytes)
		unlinkat(store->fd, name, 0);
	close(fd);
}

void blob_sums_remove(const struct blob_store *store, const uint8_t sha256[32])
{
	char name[SUMS_NAME_BYTES];

	name_of(sha256, name);
	unlinkat(store->fd, name, 0);
}

void blob_sums_remove_orphans(const struct blob_store *store)
{
	DIR *dir = blob_open_directory(store, "sums");
	const struct dirent *entry;

	if (dir == NULL)
		return;
	while ((entry = readdir(dir)) != NULL) {
		char digits[65];
		uint8_t sha256[32];
		snprintf(digits, sizeof digits, "%.64s", entry->d_name);
		if (blob_name_parse(digits, sha256) && !blob_exists(store, sha256, NULL))
			blob_sums_remove(store, sha256);
	}
	closedir(dir);
}

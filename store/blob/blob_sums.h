/* store/blob/blob_sums.h: the checksums of a blob's chunks. Private to store/blob.
 *
 * They are computed in the same pass as the SHA-256 and kept only if that was right. For a blob of
 * more than 96 KiB they are stored in DIR/sums/<hash>.sums: 8 bytes per chunk in host byte order,
 * then a checksum of those. That file is a cache. It is not synced, and when it is missing or
 * damaged, it is computed again from the blob.
 */
#ifndef STORE_BLOB_BLOB_SUMS_H
#define STORE_BLOB_BLOB_SUMS_H

#include "store/blob/blob_chunks.h"

struct blob_sums {
	uint8_t sha256[32];
	uint64_t bytes; /* of the blob */
	size_t count;   /* chunks */
	uint64_t *sum;  /* count + 1 */
	/* While they are computed: bytes seen, and the beginning of an incomplete chunk. */
	uint64_t seen_bytes;
	uint8_t *partial;
};

void blob_sums_init(struct blob_sums *sums, const uint8_t sha256[32], uint64_t bytes);
void blob_sums_fini(struct blob_sums *sums);
/* The next bytes of the blob. Those beyond its size are ignored. */
void blob_sums_update(struct blob_sums *sums, const uint8_t *data, size_t bytes);
size_t blob_sums_chunk_bytes(const struct blob_sums *sums, size_t chunk);
bool blob_sums_match(const struct blob_sums *sums, size_t chunk, const uint8_t *data);

/* Reads all of `fd`: 0, -EBADMSG if it is not the blob, or the error of a read. */
int blob_sums_compute(struct blob_sums *sums, int fd);
/* false: the file is missing or damaged. */
bool blob_sums_load(struct blob_sums *sums, const struct blob_store *store);
/* Best effort. */
void blob_sums_save(struct blob_sums *sums, const struct blob_store *store);
void blob_sums_remove(const struct blob_store *store, const uint8_t sha256[32]);
/* Those whose blob is gone, as an older version of pxed leaves them. */
void blob_sums_remove_orphans(const struct blob_store *store);

#endif

/* store/blob/blob_chunks.h: verify and repair parts of a blob without reading all of it.
 *
 * A chunk that matched its checksum counts as intact for BLOB_VERIFIED_MS, for all readers of that
 * file. Edge file; any thread; every function may block on the disk.
 */
#ifndef STORE_BLOB_BLOB_CHUNKS_H
#define STORE_BLOB_BLOB_CHUNKS_H

#include "store/blob/blob.h"

#define BLOB_CHUNK_BYTES (256u << 10)
#define BLOB_VERIFIED_MS 3000u

struct blob_chunks;

/* For the blob that is open as `fd`; later calls must pass a descriptor of the same file. If its
 * checksums are not stored, all of it is read. 0; -EBADMSG: that showed it to be damaged; or the
 * error of a read. */
int blob_chunks_open(struct blob_store *store, const uint8_t sha256[32], int fd, uint64_t bytes,
	struct blob_chunks **ret_chunks);
struct blob_chunks *blob_chunks_share(struct blob_chunks *chunks);
void blob_chunks_close(struct blob_chunks *chunks); /* NULL is allowed */
const uint8_t *blob_chunks_sha256(const struct blob_chunks *chunks);

/* How many bytes of [offset, offset + bytes), from the beginning, are intact. Reads the chunk at
 * `offset` if necessary, and no other. 0: that chunk is damaged. The range must be within the blob
 * and not empty. */
uint64_t blob_chunks_verify(struct blob_chunks *chunks, int fd, uint64_t offset, uint64_t bytes);

/* The size of the chunk that begins at `offset`. */
size_t blob_chunks_bytes_at(const struct blob_chunks *chunks, uint64_t offset);
/* Overwrites that chunk in place, so that every descriptor and mapping of the file sees the repair.
 * 0; -EBADMSG: `data` does not match its checksum, and nothing is written; or the disk's error. */
int blob_chunks_repair(struct blob_chunks *chunks, int fd, uint64_t offset, const uint8_t *data);

/* Repairs the chunk at `offset`. 0; -EHOSTDOWN: not now, but a node that is down may have it; or
 * another negative errno. */
typedef int blob_repair_fn(void *ctx, struct blob_chunks *chunks, int fd, uint64_t offset);
/* blob_verify() calls it for each damaged chunk before it gives a blob up. NULL: nothing is
 * repaired. Returns when no call of the previous function is under way. */
void blob_set_repair(struct blob_store *store, blob_repair_fn *repair, void *ctx);

#endif

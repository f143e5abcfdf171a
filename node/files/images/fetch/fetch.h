/* node/files/images/fetch/fetch.h: one blob from other nodes into the store: from several at once, or from one
 * after another.
 *
 * Edge file: blocks on network and disk; for worker threads. The caller sees to curl_global_init()
 * (the puller does).
 */
#ifndef NODE_FILES_IMAGES_FETCH_H
#define NODE_FILES_IMAGES_FETCH_H

#include "store/blob/blob.h"
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FETCH_URL_BYTES   64
#define FETCH_WIDE_MIN    (UINT64_C(16) << 20)
#define FETCH_WIDE_MEMORY (UINT64_C(32) << 20) /* that a fetch from several sources takes */

struct fetch {
	struct blob_store *blobs;
	uint8_t sha256[32];
	uint64_t bytes;
	const char *query; /* of the URL, or NULL */
	bool is_unkept;    /* there is no room: as blob_writer_open_unkept() */
	const char (*base_urls)[FETCH_URL_BYTES]; /* "http://10.0.0.2:80", tried in this order */
	size_t base_url_count;
	const atomic_bool *stop; /* set: give up soon, keep what is there */
	unsigned
		silence_s; /* give a source up when it sends less than 1 KiB/s for so long; 0: 10 */
	unsigned connect_ms; /* 0: 3000 */
	/* Less than so many bytes/s is silence, too, save of the last source; 0: 1 KiB/s. */
	uint64_t slow_bytes;
	/* The bytes are all there: proves, names and frees them, as blob_writer_commit(), which
	 * NULL means. Tests wait in it. */
	int (*prove)(void *ctx, struct blob_writer *writer);
	void *prove_ctx;
	/* May be NULL; from the thread that fetches. The blob's unfinished file is there, locked by
	 * us; blob_writer_reader() opens it. */
	void (*on_file)(void *ctx, const struct blob_writer *writer);
	/* So many of its bytes are there, unproven. */
	void (*on_bytes)(void *ctx, uint64_t have);
	void (*on_ask)(void *ctx, const char *base_url); /* a source is asked now */
	/* The request to it is over: what it brought in so many milliseconds. */
	void (*on_source)(
		void *ctx, const char *base_url, uint64_t bytes, uint64_t took_ms, bool failed);
	/* A blob of FETCH_WIDE_MIN bytes and more may come from several sources at once: who is
	 * asked besides those that are, whose on_source() is still to come? on_ask is not called
	 * for it. must: nobody is asked now. NULL: nobody. The function itself may be NULL: one
	 * source at a time. */
	const char *(*choose)(void *ctx, bool must);
	void *ctx;
};

/* Fetch, going on with what an earlier try left, and at the next source where the last one stopped.
 * What several sources do not bring to its end is asked of one after another.
 * 0: the blob is in the store, verified (also if it was there before). -EHOSTUNREACH: no source
 * could give it; -EBADMSG: what came was not the blob (nothing of it is kept) and on_bytes has told
 * of it, so the call must be made anew; -ENOSPC, -EIO: the disk; -EBUSY: somebody else is
 * writing it; -ECANCELED. ret_error: a line about the last failure; *ret_received: bytes that came
 * over the network. */
int fetch_run(
	const struct fetch *fetch, uint64_t *ret_received, char *ret_error, size_t error_bytes);

/* Tells the other node not to repair its own copy for this request. */
#define FETCH_QUERY_REPAIR "repair"
/* A range of a blob from one node, unverified, within a second. */
bool fetch_range(const char *base_url, const uint8_t sha256[32], uint64_t offset, size_t bytes,
	void *ret_data);

#define FETCH_MANY_FILE_BYTES (1u << 20)  /* of one file at most */
#define FETCH_MANY_BYTES      (32u << 20) /* after which no further one is taken */
#define FETCH_MANY_FILES      BLOB_MANY_MAX

/* Many small blobs from one node, on one connection, and made durable together: a file alone costs a
 * connection and three syncs of the disk. What it does not bring is left to fetch_run(), which tells why.
 * `files`: at most FETCH_MANY_FILES, by sha256 and bytes; their errors are set. Ends at the first that
 * the node does not give. Returns the bytes that came over the network. */
uint64_t fetch_many(struct blob_store *blobs, const char *base_url, struct blob_small *files,
	size_t count, const atomic_bool *stop);

#endif

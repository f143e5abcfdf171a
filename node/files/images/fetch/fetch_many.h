/* node/files/images/fetch/fetch_many.h: many blobs of no great size from one node, one after the other on one
 * connection, and made durable together: a file alone costs a connection and three syncs of the disk.
 *
 * Edge file: blocks on network and disk; for worker threads. What it does not bring is fetched one
 * by one (fetch.h), which tells why.
 */
#ifndef NODE_FILES_IMAGES_FETCH_MANY_H
#define NODE_FILES_IMAGES_FETCH_MANY_H

#include "node/files/images/fetch/fetch.h"

#define FETCH_MANY_FILE_BYTES (1u << 20)  /* of one file at most */
#define FETCH_MANY_BYTES      (32u << 20) /* after which no further one is taken */
#define FETCH_MANY_FILES      BLOB_MANY_MAX

/* `files`: at most FETCH_MANY_FILES, by sha256 and bytes; their errors are set. Ends at the first that
 * the node does not give. Returns the bytes that came over the network. */
uint64_t fetch_many(struct blob_store *blobs, const char *base_url, struct blob_small *files,
	size_t count, const atomic_bool *stop);

#endif

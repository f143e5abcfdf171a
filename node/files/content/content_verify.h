/* node/files/content/content_verify.h: the servers verify each part of a file before they send it [P7].
 *
 * A damaged chunk is fetched from another node and repaired in place, on the calling thread, so the
 * transfer continues. That takes milliseconds, or up to a second for each node that has just failed.
 * Any thread.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_VERIFY_H
#define NODE_FILES_CONTENT_CONTENT_VERIFY_H

#include "store/blob/blob_chunks.h"

struct content_source;

/* Of one open file. All zero: there is nothing to verify. */
struct content_verifier {
	struct content_source *source;
	struct blob_chunks *chunks;
	bool repairs; /* not for a node that repairs its own copy: the two would wait for each other */
};

/* 0, or as blob_chunks_open(). */
int content_verifier_open(struct content_source *source, const uint8_t sha256[32], int fd,
	uint64_t bytes, struct content_verifier *ret_verifier);
struct content_verifier content_verifier_share(const struct content_verifier *verifier);
void content_verifier_close(struct content_verifier *verifier);

/* How many bytes of the range, from its beginning, may be sent now. 0: the file is damaged there and
 * could not be repaired. The range must not be empty. */
uint64_t content_verify_some(
	const struct content_verifier *verifier, int fd, uint64_t offset, uint64_t bytes);
/* May all of the range be sent now? */
bool content_verify(
	const struct content_verifier *verifier, int fd, uint64_t offset, uint64_t bytes);

#endif

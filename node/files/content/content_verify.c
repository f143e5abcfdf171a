#include "node/files/content/content_verify.h"

#include "node/files/content/content_impl.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

void content_suspect(struct content_source *source, const uint8_t sha256[32])
{
	assert(source != NULL);
	blob_suspect(source->config.blobs, sha256);
}

int content_verifier_open(struct content_source *source, const uint8_t sha256[32], int fd,
	uint64_t bytes, struct content_verifier *ret_verifier)
{
	*ret_verifier = (struct content_verifier){.source = source, .repairs = true};
	return blob_chunks_open(source->config.blobs, sha256, fd, bytes, &ret_verifier->chunks);
}

struct content_verifier content_verifier_share(const struct content_verifier *verifier)
{
	if (verifier->chunks != NULL)
		blob_chunks_share(verifier->chunks);
	return *verifier;
}

void content_verifier_close(struct content_verifier *verifier)
{
	blob_chunks_close(verifier->chunks);
	*verifier = (struct content_verifier){.chunks = NULL};
}

/* As blob_repair_fn; -EBADMSG: no node has the chunk intact. */
static int fetch_chunk(
	struct content_source *source, struct blob_chunks *chunks, int fd, uint64_t offset)
{
	size_t bytes = blob_chunks_bytes_at(chunks, offset);
	uint8_t *data = mem_alloc(bytes);
	struct relay_want want = {.bytes = 0};
	int err = -EBADMSG;

	memcpy(want.sha256, blob_chunks_sha256(chunks), sizeof want.sha256);
	size_t live_count = content_find_sources(source, &want);
	for (size_t i = 0; i < live_count && err == -EBADMSG; i++)
		if (fetch_range(want.base_urls[i], want.sha256, offset, bytes, data))
			err = blob_chunks_repair(chunks, fd, offset, data);
	free(data);
	return err == -EBADMSG && live_count < want.base_url_count ? -EHOSTDOWN : err;
}

int content_repair(void *source, struct blob_chunks *chunks, int fd, uint64_t offset)
{
	char digits[65];
	int err = fetch_chunk(source, chunks, fd, offset);

	text_hex_format(blob_chunks_sha256(chunks), 32, digits, sizeof digits);
	if (err == 0)
		log_warn("file %.12s was corrupt at byte %llu and has been repaired from another "
			 "node; check this node's disk",
			digits, (unsigned long long)offset);
	else
		log_warn("file %.12s is corrupt at byte %llu and cannot be repaired: %s", digits,
			(unsigned long long)offset,
			err == -EBADMSG ? "no other node has an intact copy; push its image again"
			: err == -EHOSTDOWN ? "start the nodes that are down"
					    : strerror(-err));
	return err;
}

uint64_t content_verify_some(
	const struct content_verifier *verifier, int fd, uint64_t offset, uint64_t bytes)
{
	if (verifier->chunks == NULL)
		return bytes;
	uint64_t intact = blob_chunks_verify(verifier->chunks, fd, offset, bytes);
	if (intact > 0)
		return intact;
	if (verifier->repairs && content_repair(verifier->source, verifier->chunks, fd,
					 offset - offset % BLOB_CHUNK_BYTES) == 0)
		intact = blob_chunks_verify(verifier->chunks, fd, offset, bytes);
	/* All of the file is read next: other chunks may be damaged too. */
	content_suspect(verifier->source, blob_chunks_sha256(verifier->chunks));
	return intact;
}

bool content_verify(
	const struct content_verifier *verifier, int fd, uint64_t offset, uint64_t bytes)
{
	for (uint64_t end = offset + bytes, intact; offset < end; offset += intact) {
		intact = content_verify_some(verifier, fd, offset, end - offset);
		if (intact == 0)
			return false;
	}
	return true;
}

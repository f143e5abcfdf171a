/* What the blob store has of a push, and whether it has room for the rest. On workers. */
#include "node/files/images/intake/intake_impl.h"

#include "store/blob/blob_writable.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

bool intake_is_here(const struct intake_op *op, const uint8_t sha256[32], uint64_t bytes)
{
	uint64_t actual;

	return blob_exists(op->intake->config.blobs, sha256, &actual) && actual == bytes;
}

/* An empty file has no bytes to send. */
static bool make_empty(const struct intake_op *op, const uint8_t sha256[32])
{
	struct blob_writer *writer;

	return blob_writer_open(op->intake->config.blobs, sha256, 0, false, &writer, NULL) == 0 &&
	       blob_writer_commit(writer) == 0;
}

bool intake_have(const struct intake_op *op, const uint8_t sha256[32], uint64_t bytes)
{
	return intake_is_here(op, sha256, bytes) || (bytes == 0 && make_empty(op, sha256));
}

/* Before a byte travels: an image that would fill the disk is refused whole. What is here of
 * unfinished files is not counted, as it may be rubbish. */
void intake_check_room(struct intake_op *op, uint64_t needed)
{
	uint64_t room;
	int err = blob_room(op->intake->config.blobs, &room);
	int fault = blob_writable_errno(op->intake->config.blobs);

	if (fault != 0 && needed > 0) {
		INTAKE_FAIL(op, -EIO,
			"this node cannot store images: %s. Repair its disk, or use another node: pxectl --node NAME image push",
			blob_writable_text(fault));
	} else if (err != 0) {
		INTAKE_FAIL(op, err, "disk error on the node: %s", strerror(-err));
	} else if (needed > room) {
		INTAKE_FAIL(op, -ENOSPC,
			"not enough disk space on the node: %" PRIu64
			" bytes are free for images (some space is reserved for the state), but "
			"the image needs %" PRIu64 "; remove images or enlarge the disk",
			room, needed);
	}
}

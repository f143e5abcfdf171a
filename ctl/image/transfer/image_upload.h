/* ctl/image/transfer/image_upload.h: sends the files that a node does not hold: small ones many in a request,
 * large ones in chunks, several requests under way at a time.
 *
 * Knows the node only through `io`. Blocks on the disk and in io->take().
 *
 *   item: waiting --sent--> flying --all is there--> done
 *            ^                 |  the node has less than was sent, or is busy with that file
 *            '-----------------'  (only once nothing of it is flying)
 */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_UPLOAD_H
#define CTL_IMAGE_TRANSFER_IMAGE_UPLOAD_H

#include "ctl/image/transfer/image_files.h"

#define IMAGE_UPLOAD_CHUNK_BYTES (256u * 1024) /* of one request */

struct image_upload_io {
	/* As client_send(). */
	int (*post)(struct ctl *ctl, const ProtobufCMessage *body, uint64_t *ret_sequence);
	/* The next reply, as client_take() returns it. */
	int (*take)(struct ctl *ctl, unsigned timeout_ms, Pxe__AdminReply **ret_reply);
};

/* Of the files whose hash is not in `missing`. */
uint64_t image_upload_there_bytes(
	const Pxe__ImageVersion *version, const Pxe__PushMissing *missing);
/* Send each file of `files` whose hash is in `missing`. CTL_OK; CTL_UNREACHABLE, CTL_UNKNOWN: begin
 * anew with another node; CTL_CONFLICT: a file was changed, or somebody else writes it there for
 * minutes. Told unless CTL_OK. */
int image_upload(struct ctl *ctl, const struct image_files *files, const Pxe__PushMissing *missing,
	const struct image_upload_io *io);

#endif

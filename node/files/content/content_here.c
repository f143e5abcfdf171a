/* What this node's own disk has. */
#include "node/files/content/content_impl.h"

#include <errno.h>
#include <unistd.h>

/* Of the file that is open, if it is small: its bytes are right, and are in *ret_bytes. 0 or -EIO.
 */
static int prove(struct content_source *source, const struct content_file *file,
	struct content_bytes **ret_bytes)
{
	*ret_bytes = NULL;
	if (file->bytes > CONTENT_HOT_BYTES)
		return 0;
	return content_bytes_read(
		source->proof, file->sha256, file->fd, (size_t)file->bytes, ret_bytes);
}

int content_open_here(struct content_source *source, bool takes_bytes, struct content_file *file)
{
	bool may_be_hot = takes_bytes && file->bytes <= CONTENT_HOT_BYTES;
	struct content_bytes *read = NULL;
	uint64_t actual;
	int err;

	file->location = CONTENT_AT_DISK;
	file->held = may_be_hot ? content_hot_find(source->hot, file->sha256, file->bytes) : NULL;
	if (file->held != NULL)
		return 0;
	file->fd = blob_open(source->config.blobs, file->sha256, &actual);
	if (file->fd < 0)
		return -ENOENT;
	err = actual == file->bytes ? prove(source, file, &read) : -EIO;
	if (err == 0 && !may_be_hot &&
		content_verifier_open(source, file->sha256, file->fd, actual, &file->verifier) != 0)
		err = -EIO;
	if (err != 0) {
		content_suspect(source, file->sha256);
		file->damaged = actual == file->bytes;
	}
	if (may_be_hot && err == 0) {
		/* Other nodes that fetch an image ask for all of its files at the same time, and never again. */
		if (!file->blob)
			content_hot_offer(source->hot, file->sha256, read);
		file->held = read;
	} else {
		content_bytes_free(read);
	}
	if (err != 0 || file->held != NULL) {
		close(file->fd);
		file->fd = -1;
	}
	return err;
}

/* What this node's own disk has. */
#include "node/files/content/content_impl.h"

#include <errno.h>
#include <unistd.h>

/* Of the file that is open, if it is small: its bytes are right, and are in *ret_bytes. 0 or -EIO.
 */
static int prove(struct content_source *source, const struct content *content,
	struct content_bytes **ret_bytes)
{
	*ret_bytes = NULL;
	if (content->bytes > CONTENT_HOT_BYTES)
		return 0;
	return content_bytes_read(
		source->proof, content->sha256, content->fd, (size_t)content->bytes, ret_bytes);
}

int content_open_here(struct content_source *source, bool takes_bytes, struct content *content)
{
	bool may_be_hot = takes_bytes && content->bytes <= CONTENT_HOT_BYTES;
	struct content_bytes *read = NULL;
	uint64_t actual;
	int err;

	content->kind = CONTENT_FILE;
	content->held =
		may_be_hot ? content_hot_find(source->hot, content->sha256, content->bytes) : NULL;
	if (content->held != NULL)
		return 0;
	content->fd = blob_open(source->config.blobs, content->sha256, &actual);
	if (content->fd < 0)
		return -ENOENT;
	err = actual == content->bytes ? prove(source, content, &read) : -EIO;
	if (err == 0 && !may_be_hot &&
		content_verifier_open(
			source, content->sha256, content->fd, actual, &content->verifier) != 0)
		err = -EIO;
	if (err != 0) {
		content_suspect(source, content->sha256);
		content->damaged = actual == content->bytes;
	}
	if (may_be_hot && err == 0) {
		/* Other nodes that fetch an image ask for all of its files at the same time, and never again. */
		if (!content->blob)
			content_hot_offer(source->hot, content->sha256, read);
		content->held = read;
	} else {
		content_bytes_free(read);
	}
	if (err != 0 || content->held != NULL) {
		close(content->fd);
		content->fd = -1;
	}
	return err;
}

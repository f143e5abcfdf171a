/* What this node's own disk has. */
#include "node/files/content/content_impl.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <string.h>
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

char *content_read_file(struct content_source *source, const Pxe__ImageFile *listed)
{
	struct content_file file = {.fd = -1, .bytes = listed->bytes};

	memcpy(file.sha256, listed->sha256.data, sizeof file.sha256);
	if (content_open_here(source, true, &file) != 0)
		return NULL;
	char *data = mem_alloc(file.bytes + 1);

	data[file.bytes] = '\0';
	if (file.held != NULL) {
		memcpy(data, file.held->data, file.bytes);
	} else if (!content_verify(&file.verifier, file.fd, 0, file.bytes) ||
		   file_read_at(file.fd, 0, data, file.bytes) != 0) {
		free(data);
		data = NULL;
	}
	content_file_fini(&file);
	return data;
}

/* Several blobs that become durable together. One sync of the file system does it for the bytes of
 * all, a second one for their names: two commits of its journal, where each file alone would cost two
 * or three. */
#include "store/blob/blob.h"

#include "store/blob/blob_internal.h"

#include <assert.h>

/* What no writer has failed at so far. */
static void sync_all(const struct blob_writer *oldest, size_t count, int *errors)
{
	int err = blob_writer_sync_file_system(oldest);

	for (size_t i = 0; i < count; i++)
		errors[i] = errors[i] == 0 ? err : errors[i];
}

void blob_writer_commit_many(struct blob_writer **writers, size_t count, int *ret_errors)
{
	bool made;

	assert((writers != NULL && ret_errors != NULL) || count == 0);
	for (size_t i = 0; i < count; i++)
		ret_errors[i] = blob_writer_prove(writers[i]);
	if (count > 0)
		sync_all(writers[0], count, ret_errors);
	for (size_t i = 0; i < count; i++)
		if (ret_errors[i] == 0)
			ret_errors[i] = blob_writer_name(writers[i], &made);
	if (count > 0)
		sync_all(writers[0], count, ret_errors);
	/* Of a file that is sound only memory and lock; any other goes, whatever its name. */
	for (size_t i = 0; i < count; i++)
		blob_writer_abort(writers[i], ret_errors[i] == 0);
}

/* Here already, or written: then *ret_writer holds it. */
static int write_one(
	struct blob_store *store, const struct blob_small *file, struct blob_writer **ret_writer)
{
	uint64_t bytes;
	int err;

	*ret_writer = NULL;
	if (blob_exists(store, file->sha256, &bytes) && bytes == file->bytes)
		return 0;
	err = blob_writer_open(store, file->sha256, file->bytes, false, ret_writer, NULL);
	if (err == 0)
		err = blob_writer_append(*ret_writer, file->data, file->bytes);
	if (err != 0 && *ret_writer != NULL) {
		blob_writer_abort(*ret_writer, false);
		*ret_writer = NULL;
	}
	return err;
}

void blob_write_many(struct blob_store *store, struct blob_small *files, size_t count)
{
	struct blob_writer *writers[BLOB_MANY_MAX];
	int errors[BLOB_MANY_MAX];
	size_t from[BLOB_MANY_MAX], open = 0;

	assert(store != NULL && (files != NULL || count == 0) && count <= BLOB_MANY_MAX);
	for (size_t i = 0; i < count; i++) {
		files[i].error = write_one(store, &files[i], &writers[open]);
		from[open] = i;
		open += writers[open] != NULL;
	}
	blob_writer_commit_many(writers, open, errors);
	for (size_t i = 0; i < open; i++)
		files[from[i]].error = errors[i];
}

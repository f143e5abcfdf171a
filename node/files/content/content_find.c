/* Looks a file up in the list of its version, and opens it wherever it is. */
#include "node/files/content/content_impl.h"

#include "node/files/content/cache/content_cache.h"

#include <errno.h>

/* The files of the version into the cache. 0: look there again, unless `file` says
 * what to do until their list is here. */
static int know_files(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file)
{
	const Pxe__ImageVersion *version = content_kv_version(state, want->image, file->digest);

	if (version == NULL)
		return -ENOENT;
	if (version->list_files != 0)
		return content_know_list(source, state, version, want, file);
	content_cache_add(source->cache, file->digest, version);
	return 0;
}

int content_find_file(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file)
{
	int found, err = content_kv_digest(state, want->image, want->pin, file->digest);

	if (err != 0)
		return err;
	found = content_cache_find(
		source->cache, file->digest, want->file, file->sha256, &file->bytes);
	if (found < 0) {
		err = know_files(source, state, want, file);
		if (err != 0 || file->location != CONTENT_AT_DISK)
			return err;
		found = content_cache_find(
			source->cache, file->digest, want->file, file->sha256, &file->bytes);
	}
	file->is_miscased = found == 2;
	return found > 0 ? 0 : -ENOENT;
}

int content_open_found(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file)
{
	if (content_open_here(source, want->takes_bytes, file) == 0)
		return 0;
	return content_open_elsewhere(source, state, want, file);
}

int content_open_blob(struct content_source *source, struct content_kv *state, uint64_t relay_bytes,
	bool takes_bytes, struct content_file *file)
{
	file->blob = true;
	if (!blob_exists(source->config.blobs, file->sha256, &file->bytes))
		return content_open_blob_elsewhere(source, state, relay_bytes, file);
	return content_open_here(source, takes_bytes, file) == 0 ? 0 : -EIO;
}

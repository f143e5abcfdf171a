/* Looks a file up in the list of its version. */
#include "node/files/content/content_impl.h"

#include "node/files/content/cache/content_cache.h"

#include <errno.h>

/* The files of the version into the cache. 0: look there again, unless `content` is no file any
 * more, but says what to do until their list is here. */
static int know_files(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	const uint8_t digest[32], struct content *content)
{
	const Pxe__ImageVersion *version = content_kv_version(state, path->image, digest);

	if (version == NULL)
		return -ENOENT;
	if (version->list_files != 0)
		return content_know_list(source, state, version, request, path, content);
	content_cache_add(source->cache, digest, version);
	return 0;
}

int content_find_file(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path, uint8_t digest[32],
	struct content *content)
{
	int found, err = content_kv_digest(state, path->image, path->pin, digest);

	if (err != 0)
		return err;
	found = content_cache_find(
		source->cache, digest, path->file, content->sha256, &content->bytes);
	if (found < 0) {
		err = know_files(source, state, request, path, digest, content);
		if (err != 0 || content->kind != CONTENT_FILE)
			return err;
		found = content_cache_find(
			source->cache, digest, path->file, content->sha256, &content->bytes);
	}
	return found > 0 ? 0 : -ENOENT;
}

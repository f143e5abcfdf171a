#include "node/files/content/content_version.h"

#include "node/files/content/cache/content_cache.h"
#include "node/files/content/content_impl.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int content_version_find(struct content_source *source, const char *path,
	struct content_version *ret_version, char ret_folder[CONTENT_PATH_MAX])
{
	struct content_ref parsed;
	struct content_kv state;
	int err = content_ref_parse_folder(path, &parsed);

	if (err == 0)
		err = content_source_read(source, &state);
	if (err != 0)
		return err;
	err = content_kv_digest(&state, parsed.image, parsed.pin, ret_version->digest);
	content_kv_fini(&state);
	if (err == 0) {
		strcpy(ret_version->image, parsed.image);
		strcpy(ret_folder, parsed.file);
	}
	return err;
}

int content_version_of_digest(struct content_source *source, const uint8_t *digest,
	size_t digest_bytes, struct content_version *ret_version)
{
	struct content_kv state;

	assert(digest_bytes <= 32);
	if (content_source_read(source, &state) != 0)
		return -ENOENT;
	const Pxe__ImageVersion *version =
		content_kv_version_of_digest(&state, digest, digest_bytes);

	if (version != NULL) {
		snprintf(ret_version->image, sizeof ret_version->image, "%s", version->image);
		memcpy(ret_version->digest, version->digest.data, 32);
	}
	content_kv_fini(&state);
	return version != NULL ? 0 : -ENOENT;
}

struct image_visit {
	bool (*visit)(void *ctx, const char *name);
	void *ctx;
};

static bool visit_image(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	const struct image_visit *visit = ctx;
	Pxe__Image *image = pxe__image__unpack(NULL, value_bytes, value);
	bool goes_on;

	(void)key;
	(void)key_bytes;
	if (image == NULL)
		return true;
	goes_on = image->current_digest.len != 32 || visit->visit(visit->ctx, image->name);
	pxe__image__free_unpacked(image, NULL);
	return goes_on;
}

void content_version_each_image(
	struct content_source *source, bool (*visit)(void *ctx, const char *name), void *ctx)
{
	const uint8_t kind = RECORD_IMAGE;
	struct image_visit each = {visit, ctx};

	kv_state_each_prefix(source->config.kv, &kind, 1, visit_image, &each);
}

/* Into the version's own files. 0, or as content_fetch_list(). */
static int fill_files(struct content_source *source, Pxe__ImageVersion *version)
{
	struct relay *relay = NULL;
	struct content_kv state;
	int err;

	if (version->list_files == 0)
		return 0;
	err = content_source_read(source, &state);
	if (err != 0)
		return err;
	err = content_fetch_list(source, &state, version, &relay);
	content_kv_fini(&state);
	relay_close(relay);
	return err != 0 ? err : content_cache_fill(source->cache, version);
}

Pxe__ImageVersion *content_version_load(
	struct content_source *source, const struct content_version *version)
{
	uint8_t key[RECORD_KEY_MAX], *value;
	Pxe__ImageVersion *loaded;
	size_t bytes;

	if (kv_state_get(source->config.kv, key,
		    record_key_version(version->image, version->digest, key), &value, &bytes) != 0)
		return NULL;
	loaded = pxe__image_version__unpack(NULL, bytes, value);
	free(value);
	if (loaded != NULL && fill_files(source, loaded) != 0) {
		pxe__image_version__free_unpacked(loaded, NULL);
		loaded = NULL;
	}
	return loaded;
}

bool content_version_exists(struct content_source *source, const struct content_version *version)
{
	uint8_t key[RECORD_KEY_MAX];
	struct content_record *record =
		content_records_get(source->records, &pxe__image_version__descriptor, key,
			record_key_version(version->image, version->digest, key));
	const bool exists = record != NULL;

	content_record_release(record);
	return exists;
}

int content_version_open(struct content_source *source, const uint8_t sha256[32], uint64_t bytes,
	struct content_file *ret_file)
{
	struct content_kv state;
	int err;

	*ret_file = (struct content_file){.fd = -1, .bytes = bytes};
	memcpy(ret_file->sha256, sha256, 32);
	err = content_open_here(source, false, ret_file);
	if (err != -ENOENT)
		return err;
	err = content_source_read(source, &state);
	if (err != 0)
		return err;
	err = content_open_blob(source, &state, bytes, false, ret_file);
	content_kv_fini(&state);
	return err;
}

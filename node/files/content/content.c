#include "node/files/content/content.h"

#include "node/files/content/cache/content_cache.h"
#include "node/files/content/cache/content_inspector.h"
#include "node/files/content/content_impl.h"
#include "node/files/images/version_list.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/codec/file_choice.h"
#include "proto/codec/manifest.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- finding a file */

/* Looks a file up in the list of its version, and opens it wherever it is. */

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

/* As version_list_has(), but by the index of the list if that is cached. */
static int content_list_has(
	void *ctx, const Pxe__ImageVersion *version, const char *path, uint64_t *ret_bytes)
{
	struct content_source *source = ctx;
	uint8_t sha256[32];
	const int found =
		content_cache_find(source->cache, version->digest.data, path, sha256, ret_bytes);

	return found >= 0 ? found > 0
			  : version_list_has(source->config.blobs, version, path, ret_bytes);
}

static int find_in_list(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, const struct content_want *want,
	struct content_file *file)
{
	int found = content_cache_find(
		source->cache, file->digest, want->file, file->sha256, &file->bytes);

	if (found < 0) {
		const int err = content_know_list(source, state, version, want, file);

		if (err != 0 || file->location != CONTENT_AT_DISK)
			return err;
		found = content_cache_find(
			source->cache, file->digest, want->file, file->sha256, &file->bytes);
	}
	file->is_miscased = found == 2;
	return found > 0 ? 0 : -ENOENT;
}

int content_find_file(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file)
{
	const int err = content_kv_digest(state, want->image, want->pin, file->digest);

	if (err != 0)
		return err;
	const Pxe__ImageVersion *version = content_kv_version(state, want->image, file->digest);

	if (version == NULL)
		return -ENOENT;
	if (version->list_files != 0)
		return find_in_list(source, state, version, want, file);
	const Pxe__ImageFile *found = file_choice_find(version, want->file);

	if (found == NULL || found->sha256.len != sizeof file->sha256)
		return -ENOENT;
	memcpy(file->sha256, found->sha256.data, sizeof file->sha256);
	file->bytes = found->bytes;
	file->is_miscased = manifest_path_is_miscased(found->path, want->file);
	return 0;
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

/* ---- the source */

int content_source_open(
	const struct content_source_config *config, struct content_source **ret_source)
{
	struct content_source *source;

	assert(config != NULL && config->kv != NULL && config->blobs != NULL && ret_source != NULL);
	source = mem_calloc(1, sizeof *source);
	pthread_mutex_init(&source->nodes_lock, NULL);
	source->config = *config;
	source->records = content_records_new(config->kv, CONTENT_RECORDS_BYTES);
	source->cache = content_cache_new();
	source->hot = content_hot_new(CONTENT_HOT_ALL_BYTES);
	source->inspector = content_inspector_new(config->blobs);
	source->proof = content_proof_new();
	source->settings = content_config_new(config->kv);
	blob_set_repair(blob_store_share(config->blobs), content_repair, source);
	*ret_source = source;
	return 0;
}

void content_source_close(struct content_source *source)
{
	if (source != NULL) {
		blob_set_repair(source->config.blobs, NULL, NULL);
		blob_store_close(source->config.blobs);
		content_records_free(source->records);
		content_cache_free(source->cache);
		content_hot_free(source->hot);
		content_inspector_free(source->inspector);
		content_proof_free(source->proof);
		content_config_free(source->settings);
		pthread_mutex_destroy(&source->nodes_lock);
		free(source);
	}
}

const struct boot_inspector *content_source_inspector(const struct content_source *source)
{
	return source != NULL ? source->inspector : NULL;
}

void content_file_fini(struct content_file *file)
{
	if (file->fd >= 0)
		close(file->fd);
	content_verifier_close(&file->verifier);
	relay_close(file->relay);
	content_bytes_free(file->held);
	file->relay = NULL;
	file->held = NULL;
	file->fd = -1;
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

void content_source_set_time(struct content_source *source, uint64_t cluster_ms)
{
	content_config_set_time(source->settings, cluster_ms);
}

uint64_t content_source_now_ms(struct content_source *source)
{
	return content_config_now_ms(source->settings);
}

uint64_t content_source_self(const struct content_source *source)
{
	return source->config.self;
}

int content_source_read(struct content_source *source, struct content_kv *ret_state)
{
	return content_kv_init(ret_state, source->config.kv, source->settings, source->records);
}

void content_source_lookups(
	struct content_source *source, struct content_kv *state, struct boot_source *ret_lookups)
{
	content_kv_boot_source(state, source->config.self, ret_lookups);
	ret_lookups->lists = (struct boot_lists){content_list_has, source, source->inspector, NULL};
}

#include "node/files/content/content.h"

#include "node/files/content/cache/content_cache.h"
#include "node/files/content/cache/content_inspector.h"
#include "node/files/content/content_impl.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

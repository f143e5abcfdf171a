#include "node/files/content/content.h"

#include "node/files/admission/admission.h"
#include "node/files/content/cache/content_cache.h"
#include "node/files/content/cache/content_inspector.h"
#include "node/files/content/content_impl.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_settings.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/service/tftp.h"
#include "store/model/model.h"

#include <assert.h>
#include <stdio.h>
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
	pthread_mutex_init(&source->ticket_lock, NULL);
	source->config = *config;
	source->cache = content_cache_new();
	source->hot = content_hot_new(CONTENT_HOT_ALL_BYTES);
	source->inspector = content_inspector_new(config->blobs);
	source->proof = content_proof_new();
	source->admission = admission_new();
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
		content_cache_free(source->cache);
		content_hot_free(source->hot);
		content_inspector_free(source->inspector);
		content_proof_free(source->proof);
		admission_free(source->admission);
		content_config_free(source->settings);
		pthread_mutex_destroy(&source->nodes_lock);
		pthread_mutex_destroy(&source->ticket_lock);
		explicit_bzero(source->ticket_key, sizeof source->ticket_key);
		free(source);
	}
}

struct admission *content_source_admission(const struct content_source *source)
{
	return source->admission;
}

const struct boot_inspector *content_source_inspector(const struct content_source *source)
{
	return source != NULL ? source->inspector : NULL;
}

void content_fini(struct content *content)
{
	if (content->fd >= 0)
		close(content->fd);
	content_verifier_close(&content->verifier);
	if (content->is_secret && content->text != NULL)
		explicit_bzero(content->text, (size_t)content->bytes);
	free(content->text);
	pxe__command__free_unpacked(content->claim.command, NULL);
	content->claim.command = NULL;
	relay_close(content->relay);
	content_bytes_free(content->held);
	content->relay = NULL;
	content->held = NULL;
	content->fd = -1;
	content->text = NULL;
}

void content_source_set_time(struct content_source *source, uint64_t cluster_ms)
{
	content_config_set_time(source->settings, cluster_ms);
}

void content_source_set_current(struct content_source *source, bool is_current)
{
	if (is_current)
		atomic_store(&source->current_until_ms,
			content_config_now_ms(source->settings) + CONTENT_OUTDATED_MS);
	atomic_store(&source->is_replica, true);
}

/* The MTU that DHCP gives the subnet's machines; 0: none. */
static uint32_t mtu_of(const Pxe__Subnet *subnet)
{
	for (size_t i = 0; subnet != NULL && i < subnet->n_options; i++) {
		const Pxe__Option *option = subnet->options[i];
		if (option->space == PXE__OPTION_SPACE__OPTION_DHCP &&
			option->code == DHCP4_INTERFACE_MTU && option->data.len == 2)
			return (uint32_t)option->data.data[0] << 8 | option->data.data[1];
	}
	return subnet != NULL ? subnet->mtu : 0;
}

/* The node's route does not show a tunnel further on, and firmware may ignore fragments (FIELD 49). */
static uint32_t blksize_max_for(const struct model *model, ipaddr client_ip)
{
	const Pxe__Settings *settings = model_settings(model);
	uint32_t mtu = mtu_of(model_subnet_of(model, client_ip));
	uint32_t max = tftp_blksize_for_mtu(mtu > 0 ? mtu : UINT16_MAX, ip_is6(client_ip));

	if (settings != NULL && settings->tftp_blksize != 0 && settings->tftp_blksize < max)
		return settings->tftp_blksize;
	return max;
}

int content_open(struct content_source *source, const struct content_request *request,
	struct content *ret_content)
{
	struct content_kv state;
	int err;

	assert(source != NULL && request != NULL && request->path != NULL && ret_content != NULL);
	memset(ret_content, 0, sizeof *ret_content);
	ret_content->fd = -1;
	err = content_kv_init(&state, source->config.kv, source->settings);
	if (err != 0)
		return err;
	ret_content->service = msg_is_service_ip(model_settings(state.model), request->local_ip);
	err = content_lookup(source, &state, request, ret_content);
	if (request->by_tftp)
		ret_content->blksize_max = blksize_max_for(state.model, request->client_ip);
	content_kv_fini(&state);
	if (err != 0)
		content_fini(ret_content);
	return err;
}

#include "node/files/request/request_route.h"

#include "node/files/request/boot/content_made.h"
#include "node/files/request/common/request_context_impl.h"
#include "node/files/request/report/content_report.h"
#include "node/files/request/system/content_system.h"
#include "node/link/mtu/mtu.h"
#include "proto/msg/msg_settings.h"
#include "proto/wire/service/tftp.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

static int open_blob(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_file *file = &content->file;

	memcpy(file->sha256, path->sha256, sizeof file->sha256);
	const int err = content_open_blob(
		context->config.content, state, request->relay_bytes, request->takes_bytes, file);

	content_follow_file(content);
	content->media_type = content_media_type(path->file);
	if (request->query != NULL && strcmp(request->query, FETCH_QUERY_REPAIR) == 0)
		file->verifier.repairs = false;
	return err;
}

/* Returns NULL for a name that a site's own file may have. */
static content_handler_fn *handler_of(enum content_name kind)
{
	switch (kind) {
	case CONTENT_NAME_PHONE_HOME: return content_open_phone_home;
	case CONTENT_NAME_FAILED: return content_open_failed;
	case CONTENT_NAME_HARDWARE: return content_open_hardware;
	case CONTENT_NAME_SYSTEM: return content_open_system;
	case CONTENT_NAME_SEED: return content_open_seed;
	case CONTENT_NAME_INITRD: return content_open_initrd;
	case CONTENT_NAME_BLOB: return open_blob;
	case CONTENT_NAME_FILE:
	case CONTENT_NAME_SCRIPT:
	case CONTENT_NAME_TEMPLATE:
	case CONTENT_NAME_GRUB:
	case CONTENT_NAME_PXELINUX:
	case CONTENT_NAME_UBOOT: break;
	}
	return NULL;
}

static int dispatch(struct request_context *context, struct content_kv *state,
	const struct content_request *received, struct content *content)
{
	struct content_request request = *received;
	struct content_path path;
	char name[CONTENT_PATH_MAX];

	if (content_path_normalise(received->path, name) != 0) {
		if (content_path_resolve(received->path, name) != 0 ||
			!content_lookup_allows_parents(context, state, received))
			return -EINVAL;
		request.path = name;
	}
	if (name[0] == '\0')
		return -ENOENT;
	if (content_path_parse(name, &path) != 0)
		return content_lookup(context, state, &request, name, NULL, content);
	content_handler_fn *handler = handler_of(path.kind);

	return handler != NULL ? handler(context, state, &request, &path, content)
			       : content_lookup(context, state, &request, name, &path, content);
}

/* The node's route does not show a tunnel further on, and firmware may ignore fragments (FIELD 49). */
static uint32_t blksize_max_for(const struct model *model, ipaddr client_ip)
{
	const Pxe__Settings *settings = model_settings(model);
	uint32_t mtu = mtu_of_subnet(model_subnet_of(model, client_ip));
	uint32_t max = tftp_blksize_for_mtu(mtu > 0 ? mtu : UINT16_MAX, ip_is6(client_ip));

	if (settings != NULL && settings->tftp_blksize != 0 && settings->tftp_blksize < max)
		return settings->tftp_blksize;
	return max;
}

/* Is the answer the same in every state that has one? */
static bool is_immutable(const char *received)
{
	struct content_path path;
	char name[CONTENT_PATH_MAX];

	return content_path_normalise(received, name) == 0 && name[0] != '\0' &&
	       content_path_parse(name, &path) == 0 &&
	       (path.kind == CONTENT_NAME_BLOB ||
		       (path.kind == CONTENT_NAME_FILE && path.pin[0] != '\0'));
}

int request_route(struct request_context *context, const struct content_request *request,
	struct content *ret_content)
{
	struct content_kv state;
	int err;

	assert(context != NULL && request != NULL && request->path != NULL && ret_content != NULL);
	*ret_content = (struct content){.file.fd = -1};
	if (atomic_load(&context->is_fenced) && !is_immutable(request->path))
		return -EAGAIN;
	err = content_source_read(context->config.content, &state);
	if (err != 0)
		return err;
	ret_content->service = msg_is_service_ip(model_settings(state.model), request->local_ip);
	err = dispatch(context, &state, request, ret_content);
	if (request->by_tftp)
		ret_content->blksize_max = blksize_max_for(state.model, request->client_ip);
	content_kv_fini(&state);
	if (err != 0)
		content_fini(ret_content);
	return err;
}

/* node/manage/api/api.h: the HTTP API for other tools: /api/v1, off until `pxectl cluster set api=on`.
 *
 * It decides nothing: each path stands for a request of pxectl (api_route.h, one table), which the
 * node answers as it answers pxectl, with the same rights, limits and audit.
 *
 *   client --HTTP--> api_server.h (threads)          who is it? api_keys.h
 *                    api_request.c: piece by piece
 *                    api_call.h (pure): what to ask the node, and what to answer
 *                    api_desk.h --queue--> loop: node/manage/admin
 *                    api_local.h: uploads and tasks
 *   events --loop--> api_feed.h --threads--> who watches
 *
 * Always by TLS: the cluster has an authority of its own, made by the leader when the API is turned
 * on, and each node a certificate by it (node/keys/cert). When what stands in that changes, or after two
 * months, connections that begin get a new one (cert_holder.h).
 *
 * Loop thread only. Nothing here keeps the loop waiting but api_close().
 */
#ifndef NODE_MANAGE_API_API_H
#define NODE_MANAGE_API_API_H

#include "node/events/events.h"
#include "node/keys/vault/vault.h"
#include "node/manage/admin/server/admin.h"
#include "store/blob/blob.h"
#include "store/replica/replica.h"
#include <uv.h>

struct api;

struct api_config {
	uv_loop_t *loop;
	struct replica *replica; /* borrowed, as all below; closed after the API */
	struct events *events;
	struct admin *admin;
	struct blob_store *blobs;
	struct vault *vault;              /* the authority's key is in it */
	const char *directory, *data_dir; /* of the node's configuration and state */
	uint64_t self;                    /* member id */
};

struct api *api_new(const struct api_config *config);
/* Once a second: opens and closes as the settings say. */
void api_tick(struct api *api);
/* From replica_config.on_record. */
void api_on_record(struct api *api, const uint8_t *key, size_t key_bytes);
/* Before admin_close(). Waits for the threads, which have little left to do. */
void api_close(struct api *api);

#endif

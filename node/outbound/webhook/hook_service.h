/* node/outbound/webhook/hook_service.h: events go to other programs by HTTP, by whichever node leads.
 *
 *   events of all nodes -> hook_box (on every node) -> hook_text -> outward -> receiver
 *
 * At least once: an event waits on every node that heard of it until the leader has told that the
 * receiver took it (hook_box.h). Each webhook has one request under way at most, so none waits for
 * another one's receiver. Loop thread only.
 */
#ifndef NODE_OUTBOUND_WEBHOOK_HOOK_SERVICE_H
#define NODE_OUTBOUND_WEBHOOK_HOOK_SERVICE_H

#include "node/events/events.h"
#include "node/keys/vault/vault.h"
#include "node/outbound/webhook/hook_box.h"
#include "node/outbound/webhook/hook_text.h"
#include "store/replica/replica.h"

struct hook_service;

struct hook_service_config {
	uv_loop_t *loop;
	struct replica *replica; /* borrowed, as the next */
	struct events *events;
	struct vault *vault;
	const char *node; /* member name; copied */
};

int hook_service_open(const struct hook_service_config *config, struct hook_service **ret_service);
/* From replica_config.on_hooks. */
void hook_service_on_told(struct hook_service *service, uint64_t from, const Pxe__Hooks *hooks);

/* How the webhook fares; only the leader knows. NULL: there is none of that name. Borrowed until the
 * next turn; times are the loop's. */
const struct hook *hook_service_get(struct hook_service *service, const char *name);
/* What has failed for long, as the leader says; "" nothing. */
const char *hook_service_trouble(const struct hook_service *service);
/* Since start: requests that the receivers took, others, and events that were dropped. */
struct hook_stats {
	uint64_t taken, failed, dropped;
	uint32_t waiting; /* now, on this node, for the webhook that most wait for */
};
void hook_service_get_stats(const struct hook_service *service, struct hook_stats *ret_stats);

/* Send an event that is none. problem NULL: it was taken; borrowed. If it was, what waits is sent,
 * too. */
typedef void hook_tested_cb(void *ctx, const char *problem);
/* 0 or -ENOENT: there is none of that name, and no callback comes. Nor after hook_service_close(). */
int hook_service_test(
	struct hook_service *service, const char *name, hook_tested_cb *on_tested, void *ctx);
void hook_service_close(struct hook_service *service);

#endif

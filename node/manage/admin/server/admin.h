/* node/manage/admin/server/admin.h: the node's side of pxectl: who may ask, what they get.
 *
 * Four doors, one table of requests:
 *   ipc   the unix socket: whoever may open it (mode 0660) is an operator of this node
 *   api   TCP with CURVE, server key = the cluster's API key; admits operators' keys and members'
 *         node keys
 *   join  TCP with CURVE, same server key; admits any key, understands nothing but JoinRequest
 *   web   what node/manage/api took by HTTP, from who has an operator's key
 *
 * Nothing here blocks: changes are proposed and answered when the nodes serve them, watchers have
 * bounded queues, pushed bytes go to the image intake and are acknowledged from its callbacks.
 * Requests that do not parse are counted and dropped. Loop thread only.
 *
 *   request -> admin_server (listeners) -> admin_request (decode, authorize, route)
 *           -> a handler from the table in admin_requests.h -> admin_reply
 *   loop    -> admin_metrics: the same as text for GET /metrics
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_H

#include "node/events/events.h"
#include "node/files/nfs/nfs_readers.h"
#include "node/keys/vault/cluster_key.h"
#include "node/lease/dhcp/dhcp_service.h"
#include "node/lease/dhcp4/dhcp4_watch.h"
#include "store/replica/replica.h"
#include "store/transport/zap.h"
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* Bytes of one request; an image's file list is the largest. */
#define ADMIN_REQUEST_MAX  (2 * 1024 * 1024)
#define ADMIN_COUNTERS_MAX 384 /* admin_metrics_help.c asserts that all fit */
#define ADMIN_WATCHERS_MAX 64
#define ADMIN_PENDING_MAX  256 /* requests that wait: changes, pushes, long lists */
/* After work for the HTTP API others come first, for so many times as long as it took. */
#define ADMIN_WEB_REST 9

struct admin;
struct request_context;
struct boot_tls;
struct image_intake;
struct image_puller;
struct timeline_service;
struct dns_hosts;
struct dns_service;
struct power;
struct hook_service;

/* One counter of this node; name is borrowed for the call. */
typedef void admin_count_cb(void *into, const char *name, uint64_t value);

struct admin_config {
	uv_loop_t *loop;
	void *zmq_context;
	struct zap *zap;         /* domains "api" and "join" become ours */
	struct replica *replica; /* borrowed until admin_close, as all below */
	struct events *events;
	struct timeline_service *timelines; /* NULL: no history is kept */
	struct vault *vault;                /* NULL: no secrets */
	struct dns_service *dns;            /* NULL: names go nowhere */
	struct dns_hosts *dns_hosts;        /* NULL: a witness */
	struct power *power;                /* NULL: machines are not switched */
	const char *interface;              /* that machines are woken on */
	struct hook_service *hooks;         /* NULL: no webhooks */
	const struct boot_tls *tls;         /* kept current by its owner; NULL: no HTTPS */
	struct request_context *requests;   /* NULL: a witness */
	struct steer *steer;                /* borrowed; may be NULL */
	struct image_intake *intake;        /* NULL: pushes are refused */
	struct image_puller *puller;        /* NULL: nothing to verify */
	struct boot_lists lists;            /* files of large images */
	uint64_t self;                      /* member id */
	const char *socket_path; /* NULL or "": that door stays shut; likewise the addresses */
	const char *api_address; /* "10.20.0.11:7441" */
	const char *join_address;
	size_t unread_max; /* bytes of answers that a key's clients may leave unread; 0: 128 MiB */
	struct cluster_key api_key; /* the cluster's, as it was when the node joined */
	void *ctx;
	/* Tell every counter of the node, for `pxectl status`. May be NULL. */
	void (*counters)(void *ctx, admin_count_cb *count, void *into);
	/* What the node may do without the quorum. May be NULL. */
	void (*isolation)(void *ctx, struct dhcp_isolation *ret_isolation);
	/* The DHCP service, for the details of its journal. It may be NULL, or return NULL. */
	const struct dhcp_service *(*dhcp)(void *ctx);
	/* Other DHCP servers that this node heard lately; returns how many. May be NULL. */
	size_t (*foreign)(void *ctx, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS]);
	/* Machines that read from images, at any node, as nfs_readers_get(). May be NULL. */
	size_t (*readers)(void *ctx, struct nfs_reader ret_list[NFS_READERS_MAX]);
	/* Whether this node was taken out of the cluster. May be NULL. */
	bool (*removed)(void *ctx);
};

/* A request that came by HTTP. */
struct admin_web {
	uint64_t number;     /* told with each reply */
	const uint8_t *key;  /* 32 bytes, public: whose token it has */
	const char *address; /* that it comes from */
	const uint8_t *data; /* an AdminRequest */
	size_t bytes;
	/* 16 bytes; if a change with this request id was decided before, its outcome is the answer.
	 * NULL: none is looked for. */
	const uint8_t *known_id;
};
/* A reply to it (AdminReply); false: nobody waits for any more. */
typedef bool admin_web_cb(void *ctx, uint64_t number, const void *data, size_t bytes);
/* Called between the pieces of a long reply. True: its client cannot take another one yet. */
typedef bool admin_pause_cb(void *ctx, uint64_t number);

struct admin_stats {
	uint64_t requests, malformed, joins, join_refused, replies_dropped;
};

/* Binds the doors; a stale socket file is removed. 0, or negative errno and a line in ret_error
 * (port in use: which). Strings are copied. */
int admin_open(const struct admin_config *config, struct admin **ret_admin, char *ret_error,
	size_t error_bytes);
/* From replica_config.on_record. */
void admin_on_record(struct admin *admin, const uint8_t *key, size_t key_bytes);
/* From replica_config.on_word. */
void admin_on_word(struct admin *admin);
/* The secret with which the origins of tasks are signed (task_origin.h); NULL if the node has none yet. */
const uint8_t *admin_origin_secret(const struct admin *admin);
/* Replies to admin_ask_web() go there, some before it returns. NULL: to nobody. */
void admin_set_web(struct admin *admin, admin_web_cb *on_reply, void *ctx);
/* For the same ctx, until the next admin_set_web(). */
void admin_set_web_pause(struct admin *admin, admin_pause_cb *should_pause);
void admin_ask_web(struct admin *admin, const struct admin_web *request);
/* The status in Prometheus' exposition format: sums, nodes and pools, nothing of any one machine.
 * To be freed; NULL: no memory. */
char *admin_metrics(struct admin *admin);
/* Open changes are dropped unanswered (their client asks again elsewhere). Call before
 * replica_close(). */
void admin_close(struct admin *admin);
/* While it is paused, requests wait in the sockets. */
void admin_set_paused(struct admin *admin, bool is_paused);

#endif

#include "node/manage/api/api.h"

#include "node/keys/cert/cert_cluster.h"
#include "node/log/log.h"
#include "node/manage/api/route/api_keys.h"
#include "node/manage/api/server/api_browser.h"
#include "node/manage/api/server/api_desk.h"
#include "node/manage/api/server/api_server.h"
#include "node/manage/api/stream/api_feed.h"
#include "node/manage/task/tasks.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state/real_time.h"
#include "store/model/state/record.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define API_CLOCK_BACK_S 3600 /* a certificate stands a clock that is put back so far */

struct api {
	struct api_config config;
	/* While it is open, and until its threads have ended. */
	struct api_desk *desk;
	struct api_feed *feed;
	struct api_keys *keys;
	struct api_local *local;
	struct api_task_link *link;
	struct api_server *server; /* NULL: shut */
	uint16_t port;
	/* Of its certificate. */
	uint64_t made_s;         /* by this machine's clock, since 1970; 0: there is none */
	struct cert_names names; /* in it */
	uint8_t authority[32];   /* hash of that by which it was made */
	uint64_t vault_serial;   /* when it was looked at */
	bool ending;
	uint64_t watch_handle;
	bool storing; /* the authority is on its way into the vault */
	bool closed;
};

/* ---- the claims of tasks */

/* tasks_sync() runs on the event loop, often while a claim waits for its commit. */
#define WAITING_MS 10
#define IDLE_MS    500

struct api_task_link {
	struct api *api;
	uv_async_t wake;
	uv_timer_t timer;
};

static void on_timer(uv_timer_t *timer)
{
	struct api_task_link *link = timer->data;
	const struct api *api = link->api;
	bool has_changed = false;
	bool is_waiting =
		tasks_sync(api->local->tasks, api->config.replica, api->config.self, &has_changed);

	if (has_changed)
		api_server_wake(api->server); /* tasks_turn() has work to do */
	timer_grid_start(timer, on_timer, is_waiting ? WAITING_MS : IDLE_MS);
}

static void on_wake(uv_async_t *wake)
{
	struct api_task_link *link = wake->data;

	on_timer(&link->timer);
}

static void wake_loop(void *ctx)
{
	struct api_task_link *link = ctx;

	uv_async_send(&link->wake);
}

/* For the event loop. Open it before other threads use the tasks, and close it when they have ended. */
static struct api_task_link *api_task_link_open(struct api *api)
{
	struct api_task_link *link = mem_calloc(1, sizeof *link);

	if (uv_async_init(api->config.loop, &link->wake, on_wake) != 0)
		abort();
	uv_timer_init(api->config.loop, &link->timer);
	link->api = api;
	link->wake.data = link->timer.data = link;
	tasks_set_wake(api->local->tasks, wake_loop, link);
	uv_timer_start(&link->timer, on_timer, IDLE_MS, 0);
	return link;
}

/* ---- the API */

struct api *api_new(const struct api_config *config)
{
	struct api *api = mem_calloc(1, sizeof *api);

	api->config = *config;
	return api;
}

/* ---- events */

static void on_event(void *ctx, const Pxe__Event *event)
{
	struct api *api = ctx;
	const struct model *model = replica_model(api->config.replica);
	const Pxe__Member *node = model_member_named(model, event->node);
	const Pxe__Host *host =
		event->mac.len == 0 || event->mac.len > 16
			? NULL
			: model_bound_host_of_mac(model, event->mac.data, event->mac.len);

	api_activity_count(&api->local->activity, event, clock_now_ms());
	if (api_feed_post(api->feed, event, real_time_of(model_real_time(model), event->at_ms),
		    node != NULL ? node->id : 0, host != NULL ? host->name : ""))
		api_server_wake(api->server);
}

/* ---- the authority */

static void on_stored(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct api *api = ctx;

	if (outcome == REPLICA_APPLIED && result->verdict == PXE__VERDICT__VERDICT_OK)
		log_info("the HTTP API has a new certificate authority; tools and browsers need "
			 "its certificate: pxectl cluster ca");
	api->storing = false;
	if (api->closed)
		free(api);
}

/* By the leader, once; and anew when a backup brought one that nobody can open. */
static void make_authority(struct api *api)
{
	const Pxe__Settings *settings = model_settings(replica_model(api->config.replica));
	struct cert_scope scope = {.count = 0};
	char pem[CERT_PEM_BYTES];
	struct replica_view view;
	Pxe__Command *command;

	replica_get_view(api->config.replica, &view);
	if (api->storing || !view.is_leader || !view.has_quorum)
		return;
	cert_cluster_scope(replica_model(api->config.replica), &scope);
	if (cert_make_authority(settings->cluster, &scope,
		    replica_real_ms(api->config.replica) / 1000, pem) == 0 &&
		vault_seal(api->config.vault, CERT_SECRET, pem, strlen(pem), &command) == 0) {
		api->storing = replica_propose(api->config.replica, command, 0, on_stored, api) ==
			       REPLICA_APPLIED;
		pxe__command__free_unpacked(command, NULL);
	}
	sodium_memzero(pem, sizeof pem);
}

/* Heap, to be wiped; NULL: not yet. */
static char *get_authority(struct api *api)
{
	uint8_t secret[VAULT_SECRET_MAX];
	size_t bytes;
	int result = vault_open(api->config.vault, CERT_SECRET, secret, &bytes);
	char *text = result == 0 ? strndup((const char *)secret, bytes) : NULL;

	sodium_memzero(secret, sizeof secret);
	if (result == -ENOENT || result == -ENOKEY)
		make_authority(api);
	return text;
}

/* ---- what the certificate is for */

/* The node's name and addresses, and the addresses that it may have one day. False: it is no member
 * yet. */
static bool get_names(const struct api *api, struct cert_names *ret_names)
{
	const struct model *model = replica_model(api->config.replica);
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Member *self = model_member(model, api->config.self);

	if (settings == NULL || self == NULL)
		return false;
	cert_cluster_names(settings, self, ret_names);
	return true;
}

/* Is it as it is to be, but for the authority? A clock that was wrong when it was made, as after a
 * start without a battery, has been set meanwhile. */
static bool is_cert_current(const struct api *api, const struct cert_names *names, uint64_t now_s)
{
	return now_s + API_CLOCK_BACK_S >= api->made_s &&
	       now_s < api->made_s + CERT_RENEW_DAYS * UINT64_C(86400) &&
	       memcmp(names, &api->names, sizeof *names) == 0;
}

static void log_omitted(const char *authority, const struct cert_names *names)
{
	struct cert_scope scope;

	if (cert_get_scope(authority, &scope) != 0)
		return;
	for (size_t i = 0; i < names->count; i++)
		if (!cert_scope_permits(&scope, names->name[i]))
			log_warn("the HTTP API's certificate omits %s, which its authority cannot "
				 "certify; to replace the authority: pxectl cluster ca --new",
				names->name[i]);
}

/* The first one, or a new one when anything of it has changed. */
static void keep_cert(struct api *api)
{
	uint64_t serial = vault_serial(api->config.vault),
		 now_s = replica_date_ms(api->config.replica) / 1000;
	struct cert_names names;
	uint8_t hash[32];
	char *authority;

	if (!get_names(api, &names) ||
		(serial == api->vault_serial && is_cert_current(api, &names, now_s)))
		return;
	authority = get_authority(api);
	if (authority == NULL)
		return; /* the next second may have it */
	api->vault_serial = serial;
	crypto_generichash(
		hash, sizeof hash, (const uint8_t *)authority, strlen(authority), NULL, 0);
	if (is_cert_current(api, &names, now_s) && memcmp(hash, api->authority, sizeof hash) == 0) {
		sodium_memzero(authority, strlen(authority));
		free(authority); /* another secret has changed */
		return;
	}
	memcpy(api->authority, hash, sizeof hash);
	api->names = names;
	api->made_s = now_s;
	log_omitted(authority, &names);
	api_server_certify(api->server, authority, &names, now_s);
}

/* ---- open and close */

static uint16_t wanted_port(const struct api *api)
{
	const Pxe__Settings *settings = model_settings(replica_model(api->config.replica));

	if (settings == NULL || !toggle_is_on(settings->api, DEFAULT_API))
		return 0;
	return settings->api_port != 0 ? (uint16_t)settings->api_port : DEFAULT_API_PORT;
}

/* Where the web page finds the others when this node is dead: as in pxectl's status. */
static void tell_nodes(struct api *api)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	char nodes[API_BROWSER_NODES_BYTES] = "";
	size_t count =
		model_members(replica_model(api->config.replica), members, MODEL_MEMBERS_MAX);
	struct strbuf list = strbuf_over(nodes, sizeof nodes);
	bool has_ip6 = false;

	for (size_t i = 0; i < count; i++) {
		ipaddr ip = msg_ip_get(members[i]->serve_ip);
		if (ip_is6(ip))
			has_ip6 = true;
		else if (ip != 0)
			strbuf_item(&list, " ", "https://%s:%u", TEXT_IP(ip), api->port);
	}
	/* A content security policy has no syntax for an IPv6 address. */
	if (has_ip6)
		strbuf_item(&list, " ", "https://*:%u", api->port);
	assert(!list.overflowed);
	api_server_set_nodes(api->server, nodes);
}

static void set_task_endpoint(struct api *api)
{
	const struct model *model = replica_model(api->config.replica);
	const Pxe__Member *self = model_member(model, api->config.self);
	const Pxe__Settings *settings = model_settings(model);
	const uint8_t *secret = admin_origin_secret(api->config.admin);

	if (self != NULL && secret != NULL && settings->api_public_key.len == KEYFILE_KEY_BYTES)
		tasks_set_endpoint(api->local->tasks, self->api_address,
			settings->api_public_key.data, secret);
}

/* Only if the cluster knows the node by an IPv6 address: other sites may have no IPv6 firewall. */
static bool serves_ip6(const struct api *api)
{
	ipaddr ip;

	for (size_t i = 0; i < api->names.count; i++)
		if (text_ip_parse(api->names.name[i], &ip) == 0 && ip_is6(ip))
			return true;
	return false;
}

static void open_it(struct api *api, uint16_t port)
{
	struct api_server_config server = {.port = port};

	api->desk = api_desk_open(api->config.loop, api->config.admin);
	api->keys = api_keys_new();
	api->feed = api_feed_new(api->keys, replica_now_ms(api->config.replica));
	api->local = api_local_new(api->config.directory, api->config.data_dir, api->keys);
	api->local->blobs = api->config.blobs;
	api->link = api_task_link_open(api);
	server.local = api->local;
	server.desk = api->desk;
	server.feed = api->feed;
	server.keys = api->keys;
	api->server = api_server_new(&server);
	api->port = port;
	api->watch_handle = events_watch(api->config.events, on_event, api);
}

static void begin_end(struct api *api)
{
	if (api->ending)
		return;
	api->ending = true;
	events_unwatch(api->config.events, api->watch_handle);
	api_desk_close(api->desk);
	api_feed_close(api->feed);
}

static void end(struct api *api)
{
	api_server_free(api->server);
	handles_close(free, api->link, &api->link->wake, &api->link->timer, NULL);
	api_desk_free(api->desk);
	api_feed_free(api->feed);
	api_local_free(api->local);
	api_keys_free(api->keys);
	*api = (struct api){.config = api->config, .storing = api->storing};
}

void api_tick(struct api *api)
{
	uint16_t port = wanted_port(api);

	if (api->server != NULL && (api->ending || port != api->port)) {
		begin_end(api);
		if (!api_server_end(api->server))
			return; /* its threads are about to end */
		end(api);
		if (port == 0)
			log_info("the HTTP API has stopped");
	}
	if (api->server == NULL && port != 0)
		open_it(api, port);
	if (api->server != NULL) {
		api_keys_set(api->keys, replica_model(api->config.replica),
			replica_real_ms(api->config.replica));
		tell_nodes(api);
		set_task_endpoint(api);
		keep_cert(api);
		api_server_set_ip6(api->server, serves_ip6(api));
	} else if (vault_is_lost(api->config.vault, CERT_SECRET)) {
		/* Also while the API is off: unlike other secrets, no operator can set this one again. */
		make_authority(api);
	}
}

void api_on_record(struct api *api, const uint8_t *key, size_t key_bytes)
{
	if (api->server == NULL || (key_bytes > 0 && key[0] != RECORD_OPERATOR))
		return;
	api_keys_set(api->keys, replica_model(api->config.replica),
		replica_real_ms(api->config.replica));
	api_server_wake(api->server); /* to end the key's tasks and watches */
}

void api_close(struct api *api)
{
	if (api == NULL)
		return;
	if (api->server != NULL) {
		begin_end(api);
		end(api);
	}
	api->closed = true;
	if (!api->storing)
		free(api); /* else on_stored() does */
}

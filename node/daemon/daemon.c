/* The daemon, part by part. What opens first closes last; each part borrows only what was opened
 * before it.
 *
 * daemon_stop.c says how it stops. kill -9 is just as safe, only slower for the clients: the peers
 * notice after some hundred milliseconds.
 */
#include "node/daemon/daemon_impl.h"
#include "node/images/version_list.h"
#include "node/log/log.h"
#include "proto/host/last_words.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <systemd/sd-daemon.h>
#include <zmq.h>

static uint64_t events_now(void *ctx)
{
	struct daemon *daemon = ctx;

	return daemon->replica != NULL ? replica_now_ms(daemon->replica) : 0;
}

static void events_broadcast(void *ctx, const Pxe__Event *event)
{
	struct daemon *daemon = ctx;

	if (daemon->replica != NULL)
		replica_broadcast_event(daemon->replica, event);
}

/* From the threads of HTTP and TFTP, too. */
static void post_event(void *ctx, const struct event *event)
{
	struct daemon *daemon = ctx;

	if (event_is_script(event))
		atomic_fetch_add(&daemon->scripts, 1);
	events_post(daemon->events, event);
}

struct counting {
	admin_count_cb *count;
	void *into;
};

static void count_dhcp4(void *ctx, const char *name, uint64_t value)
{
	const struct counting *counting = ctx;

	counting->count(counting->into, name, value);
}

static void count_transfers(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct tftp_server_stats tftp = {0};
	struct http_stats http = {0};
	uint64_t malformed = 0;

	tftp_server_get_stats(daemon->tftp, &tftp);
	count(into, "tftp_started", tftp.started);
	count(into, "tftp_done", tftp.done);
	count(into, "tftp_failed", tftp.failed);
	for (size_t i = 0; i < TFTP_REASON_COUNT; i++)
		malformed += tftp.malformed[i];
	count(into, "tftp_malformed", malformed);
	count(into, "tftp_not_found", tftp.not_found);
	count(into, "tftp_active", tftp.active);
	count(into, "tftp_adopted", tftp.adopted);
	count(into, "tftp_left", tftp.left);
	count(into, "tftp_bytes", tftp.sent_bytes);
	http_server_get_stats(daemon->http, &http);
	count(into, "http_requests", http.requests);
	count(into, "http_files", http.files);
	count(into, "http_malformed", http.malformed);
	count(into, "http_not_found", http.not_found);
	count(into, "http_failed", http.failed);
	count(into, "http_active", http.active);
	count(into, "http_bytes", http.body_bytes);
	count(into, "http_connections_active", http.connections);
	count(into, "http_connections_gave_way", http.gave_way);
	count(into, "http_connections_overdue", http.overdue);
	count(into, "http_short_active", http_server_is_short(daemon->http));
}

static void count_nfs(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct nfs_server_stats stats;

	nfs_server_get_stats(daemon->nfs, &stats);
	count(into, "nfs_connections_active", stats.connections);
	count(into, "nfs_requests", stats.requests);
	count(into, "nfs_bytes", stats.bytes);
	count(into, "nfs_errors", stats.errors);
}

static void count_syslog(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct syslog_server_stats stats = {0};

	syslog_server_get_stats(daemon->syslog, &stats);
	count(into, "syslog_lines", stats.lines);
	count(into, "syslog_unknown", stats.unknown);
	count(into, "syslog_left_out", stats.left_out);
	count(into, "syslog_empty", stats.empty);
}

static void counters(void *ctx, admin_count_cb *count, void *into)
{
	struct daemon *daemon = ctx;
	struct counting counting = {count, into};
	struct transport_stats peers = {0};

	if (daemon->dhcp4 != NULL)
		dhcp4_server_each_counter(daemon->dhcp4, count_dhcp4, &counting);
	if (daemon->tftp != NULL)
		count_transfers(daemon, count, into);
	if (daemon->nfs != NULL)
		count_nfs(daemon, count, into);
	if (daemon->addresses != NULL)
		count(into, "service_addresses_taken", address_taken(daemon->addresses));
	daemon_network_count(daemon, count, into);
	transport_get_stats(daemon->transport, &peers);
	count(into, "peer_sent", peers.sent);
	count(into, "peer_received", peers.received);
	count(into, "peer_dropped_full", peers.dropped_full);
	count(into, "peer_dropped_invalid", peers.dropped_invalid);
	count(into, "keys_refused", zap_refused(daemon->zap));
	if (daemon->machines != NULL)
		count(into, "machines_left_out", machines_left_out(daemon->machines));
	if (daemon->syslog != NULL)
		count_syslog(daemon, count, into);
	if (daemon->timelines != NULL)
		count(into, "history_lost", timeline_service_lost(daemon->timelines));
	daemon_hooks_count(daemon, count, into);
	count(into, "events_dropped", events_dropped(daemon->events));
	count(into, "loop_late_turns", daemon->turns.late);
	count(into, "loop_longest_turn_ms",
		daemon_turns_longest(&daemon->turns, uv_hrtime() / 1000000));
}

static void isolation(void *ctx, struct dhcp4_isolation *ret_isolation)
{
	daemon_tick_get_isolation(ctx, ret_isolation);
}

static size_t foreign(
	void *ctx, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS], bool *ret_expected)
{
	const struct daemon *daemon = ctx;

	*ret_expected = false;
	return daemon->dhcp4 == NULL
		       ? 0
		       : dhcp4_server_foreign(daemon->dhcp4, ret_servers, ret_expected);
}

/* ---- opening */

/* A TFTP transfer, a connection and an open blob are a descriptor each: take all that we may have.
 */
static void raise_descriptors(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &limit);
	}
}

static int load_conf(
	struct daemon *daemon, const char *directory, char *ret_error, size_t error_bytes)
{
	int rc;

	if (strlen(directory) >= sizeof daemon->directory) {
		snprintf(ret_error, error_bytes, "the directory name is too long: %s", directory);
		return -ENAMETOOLONG;
	}
	snprintf(daemon->directory, sizeof daemon->directory, "%s", directory);
	rc = node_conf_load(directory, &daemon->conf, ret_error, error_bytes);
	if (rc == -ENOENT) {
		snprintf(ret_error, error_bytes,
			"%s/%s is not there: this machine is no node yet. Run 'pxectl cluster "
			"init' for a new cluster, or 'pxectl cluster join TOKEN'",
			directory, NODE_CONF_FILE);
	}
	if (rc == 0)
		rc = node_start_load(directory, &daemon->start, ret_error, error_bytes);
	if (rc == 0 && daemon->start.kind == NODE_START_RESTORE) {
		snprintf(ret_error, error_bytes,
			"%s/%s: a restore was begun and did not end: remove %s/%s and %s, and run "
			"'pxectl backup restore' again",
			directory, NODE_START_FILE, directory, NODE_CONF_FILE,
			daemon->conf.data_dir);
		rc = -EINVAL;
	}
	if (rc == 0 && if_nametoindex(daemon->conf.interface) == 0) {
		snprintf(ret_error, error_bytes,
			"%s/%s: there is no interface '%s' on this machine "
			"('ip -br link' lists them)",
			directory, NODE_CONF_FILE, daemon->conf.interface);
		rc = -ENODEV;
	}
	return rc;
}

static void on_own_event(void *ctx, const struct event *posted, const Pxe__Event *event)
{
	struct daemon *daemon = ctx;
	(void)event;

	if (daemon->machines != NULL)
		machines_on_event(daemon->machines, posted);
}

static int open_events(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct events_config config = {.loop = &daemon->loop,
		.node = daemon->conf.name,
		.ctx = daemon,
		.now_ms = events_now,
		.broadcast = events_broadcast,
		.on_own = on_own_event};
	int rc = events_open(&config, &daemon->events);

	if (rc < 0)
		snprintf(ret_error, error_bytes, "cannot set up events: %s", strerror(-rc));
	return rc;
}

static int open_observed(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	daemon->observed = observed_new();
	if (daemon->observed == NULL) {
		snprintf(ret_error, error_bytes, "out of memory");
		return -ENOMEM;
	}
	observed_refresh(daemon->observed, replica_model(daemon->replica));
	return 0;
}

static int open_images(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct image_intake_config intake = {.loop = &daemon->loop, .blobs = daemon->blobs};
	struct image_puller_config puller = {.loop = &daemon->loop, .blobs = daemon->blobs};
	struct content_source_config content = {.kv = daemon->kv,
		.blobs = daemon->blobs,
		.observed = daemon->observed,
		.self = daemon->conf.id};
	const struct relays_config relays = {.blobs = daemon->blobs};
	int rc;

	daemon->guard = image_guard_new();
	daemon->relays = puller.relays = content.relays = relays_new(&relays);
	daemon->binding = (struct image_cluster_binding){
		.replica = daemon->replica, .events = daemon->events};
	image_cluster_of_replica(&daemon->binding, daemon->conf.id, &intake.cluster);
	puller.cluster = intake.cluster;
	intake.guard = daemon->guard;
	puller.guard = daemon->guard;
	rc = image_intake_open(&intake, &daemon->intake);
	if (rc == 0)
		rc = image_puller_open(&puller, &daemon->puller);
	if (rc == 0)
		rc = content_source_open(&content, &daemon->content);
	if (rc < 0)
		snprintf(ret_error, error_bytes, "cannot set up the images: %s", strerror(-rc));
	return rc;
}

static int open_machines(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct machines_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.kv = daemon->kv,
		.events = daemon->events,
		.observed = daemon->observed,
		.self = daemon->conf.id};
	int rc = machines_open(&config, &daemon->machines);

	if (rc < 0) {
		snprintf(ret_error, error_bytes, "cannot set up the inventory of machines: %s",
			strerror(-rc));
	}
	return rc;
}

static int open_syslog(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct syslog_server_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.observed = daemon->observed,
		.timelines = daemon->timelines};
	int rc = syslog_server_open(&config, &daemon->syslog);

	if (rc < 0)
		snprintf(ret_error, error_bytes, "cannot set up syslog: %s", strerror(-rc));
	return rc;
}

static int open_timelines(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	char directory[NODE_CONF_PATH_BYTES + 32];
	struct timeline_service_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.observed = daemon->observed,
		.node = daemon->conf.name,
		.directory = directory};
	int rc;

	snprintf(directory, sizeof directory, "%s/history", daemon->conf.data_dir);
	rc = timeline_service_open(&config, &daemon->timelines);
	if (rc < 0)
		snprintf(ret_error, error_bytes, "cannot set up the timelines: %s", strerror(-rc));
	return rc;
}

static int open_transfers(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	daemon->transfers = daemon_transfers_open(&daemon->loop, daemon->replica);
	if (daemon->transfers == NULL) {
		snprintf(ret_error, error_bytes, "out of memory");
		return -ENOMEM;
	}
	return 0;
}

static int open_services(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct http_config http = {.content = daemon->content,
		.port = daemon->conf.http_port,
		.confine = daemon->confine,
		.ctx = daemon,
		.on_event = post_event,
		.claim_ctx = daemon->machines,
		.claim = machines_claim};
	struct tftp_server_config tftp = {.content = tftp_content_of(daemon->content),
		.port = daemon->conf.tftp_port,
		.confine = daemon->confine,
		.single_port = daemon->conf.tftp_single_port,
		.ctx = daemon,
		.on_event = post_event,
		.claim_ctx = daemon->machines,
		.claim = machines_claim,
		.tell_ctx = daemon->transfers,
		.tell = daemon_transfers_tell};
	struct dhcp4_server_config dhcp4 = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.observed = daemon->observed,
		.interface = daemon->conf.interface,
		.self = daemon->conf.id,
		.serve_ip = daemon->conf.serve_ip,
		.http_port = daemon->conf.http_port};
	const struct nfs_server_config nfs = {
		.content = daemon->content, .readers = daemon->readers, .confine = daemon->confine};
	int rc = http_server_open(&http, &daemon->http, ret_error, error_bytes);

	if (rc == 0) {
		rc = nfs_server_open(&nfs, &daemon->nfs);
		if (rc < 0) {
			snprintf(ret_error, error_bytes, "cannot set up the NFS server: %s",
				strerror(-rc));
		}
	}
	if (rc == 0)
		rc = tftp_server_open(&tftp, &daemon->tftp, ret_error, error_bytes);
	if (rc == 0)
		daemon_transfers_serve(daemon->transfers, daemon->tftp);
	if (rc == 0)
		rc = dhcp4_server_open(&dhcp4, &daemon->dhcp4, ret_error, error_bytes);
	return rc;
}

static void on_addresses(void *ctx)
{
	daemon_tick_tell_now(ctx);
}

/* A service address is ours now. */
static void on_held(void *ctx, uint32_t ip)
{
	struct daemon *daemon = ctx;

	/* What is left of an earlier time would swallow a client that comes back from the same
	 * port. */
	if (daemon->nfs != NULL)
		nfs_server_leave(daemon->nfs, ip);
	tftp_server_on_held(daemon->tftp, ip);
	if (daemon->tickle != NULL)
		address_tickle_on_held(daemon->tickle, ip);
}

static void on_left(void *ctx, uint32_t ip, bool moved)
{
	const struct daemon *daemon = ctx;

	tftp_server_on_left(daemon->tftp, ip);
	if (moved && daemon->tickle != NULL)
		address_tickle_on_left(daemon->tickle, ip);
	if (moved && daemon->http != NULL)
		http_server_leave(daemon->http, ip);
	if (moved && daemon->nfs != NULL)
		nfs_server_leave(daemon->nfs, ip);
}

static uint64_t connection_changes(void *ctx)
{
	const struct daemon *daemon = ctx;

	return (daemon->http == NULL ? 0 : http_server_connection_changes(daemon->http)) +
	       (daemon->nfs == NULL ? 0 : nfs_server_connection_changes(daemon->nfs));
}

static size_t connections(void *ctx, struct tcp4_connection *ret_list, size_t max)
{
	const struct daemon *daemon = ctx;
	size_t count = 0;

	/* Those of HTTP first: a download waits for ever, while who mounted an image asks again by
	 * itself, if late. */
	if (daemon->http != NULL)
		count = http_server_get_connections(daemon->http, ret_list, max);
	if (daemon->nfs != NULL)
		count += nfs_server_get_connections(daemon->nfs, ret_list + count, max - count);
	return count;
}

static int open_addresses(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct address_tickle_config tickle = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.ctx = daemon,
		.changes = connection_changes,
		.connections = connections};
	struct address_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.interface = daemon->conf.interface,
		.data_dir = daemon->conf.data_dir,
		.http_port = daemon->conf.http_port,
		.ctx = daemon,
		.on_held = on_held,
		.on_left = on_left,
		.on_change = on_addresses};

	daemon->tickle = address_tickle_new(&tickle);
	return address_open(&config, &daemon->addresses, ret_error, error_bytes);
}

/* By the state, or (none yet) by what the join reply said. */
bool daemon_is_witness(const struct daemon *daemon)
{
	const Pxe__Member *self = model_member(replica_model(daemon->replica), daemon->conf.id);

	self = self != NULL ? self : daemon->start.self;
	return self != NULL && self->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
}

static bool is_removed(void *ctx)
{
	const struct daemon *daemon = ctx;

	return daemon->removed;
}

static int open_admin(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct admin_config config = {.loop = &daemon->loop,
		.zmq_context = daemon->zmq_context,
		.zap = daemon->zap,
		.replica = daemon->replica,
		.events = daemon->events,
		.intake = daemon->intake,
		.puller = daemon->puller,
		.lists = {version_list_has, daemon->blobs},
		.timelines = daemon->timelines,
		.vault = daemon->vault,
		.dns = daemon->dns,
		.interface = daemon->conf.interface,
		.hooks = daemon->hooks,
		.self = daemon->conf.id,
		.socket_path = daemon->conf.socket_path,
		.api_address = daemon->conf.api_address,
		.join_address = daemon->conf.join_address,
		.ctx = daemon,
		.counters = counters,
		.isolation = isolation,
		.foreign = foreign,
		.readers = daemon_readers_get,
		.removed = is_removed};
	int rc;

	config.power = daemon->power = power_open(&daemon->loop);
	memcpy(config.api_key.public_key, daemon->api_key.public_key, 32);
	memcpy(config.api_key.secret_key, daemon->api_key.secret_key, 32);
	rc = admin_open(&config, &daemon->admin, ret_error, error_bytes);
	explicit_bzero(&config.api_key, sizeof config.api_key);
	return rc;
}

static void open_api(struct daemon *daemon)
{
	const struct api_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.admin = daemon->admin,
		.vault = daemon->vault,
		.self = daemon->conf.id};

	daemon->api = api_new(&config);
}

/* ---- closing */

static void on_handle(uv_handle_t *handle, void *ctx)
{
	(void)ctx;
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

static void close_services(struct daemon *daemon)
{
	if (daemon->addresses != NULL) {
		address_close(daemon->addresses); /* while the others can still be told */
		daemon->addresses = NULL;
	}
	address_tickle_close(daemon->tickle);
	daemon->tickle = NULL;
	api_close(daemon->api);
	daemon->api = NULL;
	hook_service_close(daemon->hooks); /* before who waits for its tests */
	daemon->hooks = NULL;
	if (daemon->admin != NULL) {
		admin_close(daemon->admin);
		daemon->admin = NULL;
	}
	power_close(daemon->power);
	daemon->power = NULL;
	if (daemon->dhcp4 != NULL) {
		dhcp4_server_close(daemon->dhcp4);
		daemon->dhcp4 = NULL;
	}
	if (daemon->dns != NULL) {
		dns_service_close(daemon->dns);
		daemon->dns = NULL;
	}
	if (daemon->relays != NULL)
		relays_stop(daemon->relays);
	if (daemon->tftp != NULL) {
		tftp_server_close(daemon->tftp);
		daemon->tftp = NULL;
	}
	daemon_transfers_close(daemon->transfers);
	daemon->transfers = NULL;
	nfs_server_close(daemon->nfs);
	daemon->nfs = NULL;
	if (daemon->http != NULL) {
		http_server_close(daemon->http);
		daemon->http = NULL;
	}
	segment_watch_close(daemon->segment);
	daemon->segment = NULL;
	confine_free(daemon->confine);
	daemon->confine = NULL;
	if (daemon->syslog != NULL) {
		syslog_server_close(daemon->syslog);
		daemon->syslog = NULL;
	}
	if (daemon->timelines != NULL) {
		timeline_service_close(daemon->timelines);
		daemon->timelines = NULL;
	}
	if (daemon->machines != NULL) {
		machines_close(daemon->machines);
		daemon->machines = NULL;
	}
	if (daemon->puller != NULL) {
		image_puller_close(daemon->puller);
		daemon->puller = NULL;
	}
	if (daemon->intake != NULL) {
		image_intake_close(daemon->intake);
		daemon->intake = NULL;
	}
	if (daemon->content != NULL) {
		content_source_close(daemon->content);
		daemon->content = NULL;
	}
}

/* First of all: the loop turns while the parts are closed, and none of these may meet a part that
 * is gone. */
static void stop_timers(struct daemon *daemon)
{
	if (!daemon->timers_open)
		return;
	uv_timer_stop(&daemon->tick);
	daemon_stop_fini(daemon);
}

static void daemon_close(struct daemon *daemon)
{
	stop_timers(daemon);
	close_services(daemon);
	if (daemon->loop_open) {
		/* Workers of the image services finish while the loop runs on. */
		uv_run(&daemon->loop, UV_RUN_NOWAIT);
	}
	daemon_state_close(daemon);
	if (daemon->events != NULL)
		events_close(daemon->events);
	if (daemon->loop_open) {
		/* A stopped handle does not keep the loop alive, but is to be closed as well. */
		do {
			uv_walk(&daemon->loop, on_handle, NULL);
		} while (uv_run(&daemon->loop, UV_RUN_ONCE) != 0);
		uv_loop_close(&daemon->loop);
	}
	if (daemon->guard != NULL) {
		relays_free(daemon->relays);
		image_guard_free(daemon->guard);
	}
	if (daemon->zmq_context != NULL)
		zmq_ctx_term(daemon->zmq_context);
	node_start_fini(&daemon->start);
	nfs_readers_free(daemon->readers);
	observed_free(daemon->observed);
	free(daemon);
}

/* Of what is called before the loop waits, the last begun comes first. So the parts end their turn
 * (the replica sends, writes and applies then), then its time is taken, then the loop gathers. */
static void open_loop(struct daemon *daemon)
{
	uv_loop_init(&daemon->loop);
	daemon->loop_open = true;
	daemon_gather_init(&daemon->gather, &daemon->loop);
	daemon_turns_init(&daemon->turns, &daemon->loop);
	daemon_end_init(daemon);
}

static void start_timers(struct daemon *daemon)
{
	uv_timer_init(&daemon->loop, &daemon->tick);
	daemon->tick.data = daemon;
	uv_timer_start(&daemon->tick, daemon_tick_on_timer, 0, DAEMON_TICK_MS);
	daemon_stop_init(daemon);
	daemon->timers_open = true;
}

/* ---- the outside */

int daemon_open(
	const char *directory, struct daemon **ret_daemon, char *ret_error, size_t error_bytes)
{
	struct daemon *daemon = calloc(1, sizeof *daemon);
	int rc;

	if (daemon == NULL) {
		snprintf(ret_error, error_bytes, "out of memory");
		return -ENOMEM;
	}
	daemon->readers = nfs_readers_new();
	rc = load_conf(daemon, directory, ret_error, error_bytes);
	if (rc == 0) {
		/* A stall of the loop or of ZeroMQ's thread is an election: ask for more than our
		 * share before any thread starts, so that all inherit it; without the right to, go
		 * on. */
		(void)setpriority(PRIO_PROCESS, 0, DAEMON_NICE);
		raise_descriptors();
		log_set_node(daemon->conf.name);
		log_set_level((enum log_level)daemon->conf.log_level);
		open_loop(daemon);
		daemon->zmq_context = zmq_ctx_new();
		/* One for the other nodes, one for everybody else: a flood at the doors of pxectl
		 * and of joiners is not to delay a heartbeat. */
		(void)zmq_ctx_set(daemon->zmq_context, ZMQ_IO_THREADS, 2);
		rc = daemon_state_open(daemon, ret_error, error_bytes);
	}
	if (rc == 0)
		rc = open_events(daemon, ret_error, error_bytes);
	/* A witness votes, and serves nothing: no image, no machine. */
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_observed(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_images(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_machines(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_timelines(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_syslog(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_transfers(daemon, ret_error, error_bytes);
	/* Nothing is served from addresses that an earlier life left on the interface. */
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_addresses(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = daemon_network_open(daemon, ret_error, error_bytes);
	if (rc == 0 && !daemon_is_witness(daemon))
		rc = open_services(daemon, ret_error, error_bytes);
	if (rc == 0) /* also a witness may lead */
		rc = daemon_dns_open(daemon, ret_error, error_bytes);
	if (rc == 0)
		rc = daemon_hooks_open(daemon, ret_error, error_bytes);
	if (rc == 0)
		rc = open_admin(daemon, ret_error, error_bytes);
	if (rc < 0) {
		last_words_put(daemon->conf.socket_path, ret_error);
		daemon_close(daemon);
		return rc;
	}
	last_words_clear(daemon->conf.socket_path);
	open_api(daemon);
	start_timers(daemon);
	*ret_daemon = daemon;
	return 0;
}

int daemon_run(struct daemon *daemon)
{
	if (daemon_is_witness(daemon)) {
		log_info(
			"pxed %s votes as a witness (%s) and serves nothing, cluster traffic on %s",
			PXE_VERSION, daemon->conf.name, daemon->conf.peer_address);
	} else {
		log_info("pxed %s serves on %s (%s), cluster traffic on %s", PXE_VERSION,
			daemon->conf.interface, daemon->conf.name, daemon->conf.peer_address);
	}
	sd_notify(0, "READY=1");
	uv_run(&daemon->loop, UV_RUN_DEFAULT);
	log_info("stopped");
	daemon_close(daemon);
	return EXIT_SUCCESS;
}

int daemon_check(const char *directory, char *ret_error, size_t error_bytes)
{
	struct daemon *daemon = calloc(1, sizeof *daemon);
	int rc;

	if (daemon == NULL) {
		snprintf(ret_error, error_bytes, "out of memory");
		return -ENOMEM;
	}
	rc = load_conf(daemon, directory, ret_error, error_bytes);
	node_start_fini(&daemon->start);
	free(daemon);
	return rc;
}

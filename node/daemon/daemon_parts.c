/* The parts that run on top of the replicated state (daemon_state.c): how each is opened and closed,
 * and in which order. A part borrows only from the parts above it in the table. */
#include "node/daemon/daemon_impl.h"

#include "node/files/images/version_list.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/host/address_netlink.h"
#include "proto/host/nft.h"

#include <stdio.h>
#include <string.h>

static uint64_t events_now(void *ctx)
{
	struct daemon *daemon = ctx;

	return daemon->replica != NULL ? replica_now_ms(daemon->replica) : 0;
}

static void on_own_event(void *ctx, const struct event *posted, const Pxe__Event *event)
{
	struct daemon *daemon = ctx;
	(void)event;

	if (daemon->machines != NULL)
		machines_on_event(daemon->machines, posted);
}

/* From the threads of HTTP and TFTP, too. */
static void post_event(void *ctx, const struct event *event)
{
	struct daemon *daemon = ctx;

	if (event_is_script(event))
		atomic_fetch_add(&daemon->scripts, 1);
	events_post(daemon->events, event);
}

static void on_first_connection(void *ctx)
{
	struct daemon *daemon = ctx;

	(void)uv_async_send(&daemon->first_connection);
}

/* ---- opening */

static int open_events(struct daemon *daemon)
{
	struct events_config config = {.loop = &daemon->loop,
		.node = daemon->conf.name,
		.ctx = daemon,
		.now_ms = events_now,
		.broadcast = daemon_events_broadcast,
		.annotate = daemon_news_name_servers,
		.on_own = on_own_event};

	daemon->events = events_open(&config);
	daemon_events_open(daemon);
	return 0;
}

static int open_nftables(struct daemon *daemon)
{
	(void)daemon;
	nft_open();
	return 0;
}

static int open_neighbours(struct daemon *daemon)
{
	daemon->neighbours = segment_neighbours_open(&daemon->loop);
	return 0;
}

static int open_observed(struct daemon *daemon)
{
	daemon->observed = observed_new();
	while (observed_refresh(daemon->observed, replica_model(daemon->replica)))
		;
	return 0;
}

static int open_images(struct daemon *daemon)
{
	struct image_intake_config intake = {.loop = &daemon->loop, .blobs = daemon->blobs};
	struct image_puller_config puller = {.loop = &daemon->loop, .blobs = daemon->blobs};
	struct content_source_config content = {
		.kv = daemon->kv, .blobs = daemon->blobs, .self = daemon->conf.id};
	const struct relays_config relays = {.blobs = daemon->blobs};

	daemon->guard = image_guard_new();
	daemon->relays = puller.relays = content.relays = relays_new(&relays);
	daemon->binding = (struct image_cluster_binding){
		.replica = daemon->replica, .events = daemon->events};
	image_cluster_of_replica(&daemon->binding, daemon->conf.id, &intake.cluster);
	puller.cluster = intake.cluster;
	intake.guard = daemon->guard;
	puller.guard = daemon->guard;
	int rc = image_intake_open(&intake, &daemon->intake);

	if (rc == 0)
		rc = image_puller_open(&puller, &daemon->puller);
	if (rc == 0)
		rc = content_source_open(&content, &daemon->content);
	if (rc != 0)
		return rc;
	const struct request_context_config requests = {.content = daemon->content,
		.observed = daemon->observed,
		.steer = daemon->steer,
		.events = daemon->events,
		.vault = daemon->vault,
		.neighbour = address_netlink_neighbour};

	daemon->requests = request_context_new(&requests);
	/* Requests may arrive before the first tick. */
	request_context_set_current(daemon->requests, false);
	request_context_set_fenced(daemon->requests, true);
	return 0;
}

static int open_machines(struct daemon *daemon)
{
	struct machines_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.kv = daemon->kv,
		.events = daemon->events,
		.observed = daemon->observed,
		.vault = daemon->vault,
		.requests = daemon->requests,
		.self = daemon->conf.id};

	daemon->machines = machines_open(&config);
	return 0;
}

static int open_timelines(struct daemon *daemon)
{
	char directory[NODE_CONF_PATH_BYTES + 32];
	struct timeline_service_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.observed = daemon->observed,
		.node = daemon->conf.name,
		.directory = directory};

	snprintf(directory, sizeof directory, "%s/history", daemon->conf.data_dir);
	daemon->timelines = timeline_service_open(&config);
	return 0;
}

static int open_syslog(struct daemon *daemon)
{
	struct syslog_server_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.confine = daemon->confine,
		.observed = daemon->observed,
		.timelines = daemon->timelines};

	return syslog_server_open(&config, &daemon->syslog);
}

static int open_transfers(struct daemon *daemon)
{
	daemon->transfers = daemon_transfers_open(&daemon->loop, daemon->replica);
	return 0;
}

static void on_adopted(void *ctx, int fd, struct takeover_download *download)
{
	const struct daemon *daemon = ctx;

	http_server_adopt(daemon->http, fd, download);
}

static void on_lost(void *ctx, const struct tcp_connection *ends)
{
	const struct daemon *daemon = ctx;

	address_tickle_on_lost(daemon->tickle, ends);
}

static int open_takeover(struct daemon *daemon)
{
	daemon->takeover = takeover_open(&(struct takeover_config){.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.self = daemon->conf.id,
		.ctx = daemon,
		.on_adopted = on_adopted,
		.on_lost = on_lost});
	return 0;
}

static int open_http(struct daemon *daemon)
{
	struct http_config http = {.requests = daemon->requests,
		.port = daemon->conf.http_port,
		.is_deferred = daemon->busy.http != 0,
		.takeover = daemon->takeover,
		.confine = daemon->confine,
		.ctx = daemon,
		.on_event = post_event,
		.on_first_connection = on_first_connection,
		.claim_ctx = daemon->machines,
		.claim = machines_claim};

	return http_server_open(&http, &daemon->http, daemon->error, sizeof daemon->error);
}

static void on_https_change(void *ctx)
{
	struct daemon *daemon = ctx;
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	daemon_status_send(daemon);
	daemon_status_update_content(daemon, &view);
}

static int open_https(struct daemon *daemon)
{
	const struct daemon_https_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.vault = daemon->vault,
		.events = daemon->events,
		.http = daemon->http,
		.self = daemon->conf.id,
		.ctx = daemon,
		.on_change = on_https_change};

	daemon->https = daemon_https_open(&config);
	return 0;
}

static void on_nfs_read(void *daemon, ipaddr client_ip, bool ends_root)
{
	post_event(daemon, &(struct event){.kind = PXE__EVENT_KIND__EVENT_NFS_READ,
				   .stage = PXE__BOOT_STAGE__STAGE_SYSTEM,
				   .ip = client_ip,
				   .is_part = !ends_root});
}

static int open_nfs(struct daemon *daemon)
{
	const struct nfs_server_config nfs = {.content = daemon->content,
		.readers = daemon->readers,
		.confine = daemon->confine,
		.ctx = daemon,
		.on_first_connection = on_first_connection,
		.on_read = on_nfs_read};

	return nfs_server_open(&nfs, &daemon->nfs);
}

static int open_tftp(struct daemon *daemon)
{
	struct tftp_server_config tftp = {.content = tftp_content_of(daemon->requests),
		.port = daemon->conf.tftp_port,
		.is_deferred = daemon->busy.tftp != 0,
		.confine = daemon->confine,
		.single_port = daemon->conf.tftp_single_port,
		.ctx = daemon,
		.on_event = post_event,
		.claim_ctx = daemon->machines,
		.claim = machines_claim,
		.tell_ctx = daemon->transfers,
		.tell = daemon_transfers_tell};
	int rc = tftp_server_open(&tftp, &daemon->tftp, daemon->error, sizeof daemon->error);

	if (rc != 0)
		return rc;
	daemon_transfers_serve(daemon->transfers, daemon->tftp);
	daemon_network_follow_ip6(daemon);
	return 0;
}

static int open_dhcp(struct daemon *daemon)
{
	struct dhcp_server_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.observed = daemon->observed,
		.interface = daemon->conf.interface,
		.self = daemon->conf.id,
		.serve_ip = daemon->conf.serve_ip,
		.http_port = daemon->conf.http_port,
		.inspector = content_source_inspector(daemon->content),
		.steer = daemon->steer,
		.tls = &daemon->tls};
	int rc = dhcp_server_open(&config, &daemon->dhcp, daemon->error, sizeof daemon->error);

	return rc == 0 ? daemon_interface_open_dhcp(&daemon->boot, ip_v4(config.serve_ip)) : rc;
}

static int open_hooks(struct daemon *daemon)
{
	const struct hook_service_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.vault = daemon->vault,
		.node = daemon->conf.name};

	return hook_service_open(&config, &daemon->hooks);
}

static bool is_removed(void *ctx)
{
	const struct daemon *daemon = ctx;

	return daemon->removal == DAEMON_REMOVAL_SURE;
}

static int open_admin(struct daemon *daemon)
{
	struct admin_config config = {.loop = &daemon->loop,
		.zmq_context = daemon->zmq_context,
		.zap = daemon->zap,
		.replica = daemon->replica,
		.events = daemon->events,
		.intake = daemon->intake,
		.puller = daemon->puller,
		.lists = {version_list_has, daemon->blobs,
			content_source_inspector(daemon->content), version_list_suggest},
		.timelines = daemon->timelines,
		.requests = daemon->requests,
		.vault = daemon->vault,
		.dns = daemon->dns,
		.dns_hosts = daemon->dns_hosts,
		.interface = daemon->conf.interface,
		.hooks = daemon->hooks,
		.tls = &daemon->tls,
		.steer = daemon->steer,
		.self = daemon->conf.id,
		.socket_path = daemon->conf.socket_path,
		.api_address = daemon->conf.api_address,
		.join_address = daemon->conf.join_address,
		.ctx = daemon,
		.counters = daemon_counters,
		.isolation = daemon_status_get_isolation,
		.dhcp = daemon_status_get_dhcp,
		.foreign = daemon_interfaces_foreign,
		.readers = daemon_readers_get,
		.removed = is_removed};
	int rc;

	config.power = daemon->power = power_open(&daemon->loop);
	memcpy(config.api_key.public_key, daemon->api_key.public_key, 32);
	memcpy(config.api_key.secret_key, daemon->api_key.secret_key, 32);
	rc = admin_open(&config, &daemon->admin, daemon->error, sizeof daemon->error);
	explicit_bzero(&config.api_key, sizeof config.api_key);
	return rc;
}

static int open_api(struct daemon *daemon)
{
	const struct api_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.admin = daemon->admin,
		.blobs = daemon->blobs,
		.vault = daemon->vault,
		.directory = daemon->directory,
		.data_dir = daemon->conf.data_dir,
		.self = daemon->conf.id};

	daemon->api = api_new(&config);
	return 0;
}

/* ---- closing */

/* Defines close_FIELD(). The field is cleared, because callbacks run while later parts close. */
#define DEFINE_CLOSE(field, function)                                                              \
	static void close_##field(struct daemon *daemon)                                           \
	{                                                                                          \
		if (daemon->field != NULL)                                                         \
			function(daemon->field);                                                   \
		daemon->field = NULL;                                                              \
	}

DEFINE_CLOSE(tickle, address_tickle_close)
DEFINE_CLOSE(takeover, takeover_close)
DEFINE_CLOSE(api, api_close)
DEFINE_CLOSE(hooks, hook_service_close)
DEFINE_CLOSE(admin, admin_close)
DEFINE_CLOSE(power, power_close)
DEFINE_CLOSE(dhcp, dhcp_server_close)
DEFINE_CLOSE(dns, dns_service_close)
DEFINE_CLOSE(dns_hosts, dns_hosts_close)
DEFINE_CLOSE(tftp, tftp_server_close)
DEFINE_CLOSE(transfers, daemon_transfers_close)
DEFINE_CLOSE(nfs, nfs_server_close)
DEFINE_CLOSE(https, daemon_https_close)
DEFINE_CLOSE(http, http_server_close)
DEFINE_CLOSE(confine, confine_free)
DEFINE_CLOSE(clamp, mtu_clamp_close)
DEFINE_CLOSE(neighbours, segment_neighbours_close)
DEFINE_CLOSE(syslog, syslog_server_close)
DEFINE_CLOSE(timelines, timeline_service_close)
DEFINE_CLOSE(machines, machines_close)
DEFINE_CLOSE(puller, image_puller_close)
DEFINE_CLOSE(intake, image_intake_close)
DEFINE_CLOSE(requests, request_context_free)
DEFINE_CLOSE(content, content_source_close)

static void close_addresses(struct daemon *daemon)
{
	for (struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next)
		daemon_interface_close_addresses(one);
	if (daemon->takeover != NULL)
		takeover_stop(daemon->takeover);
}

static void close_nftables(struct daemon *daemon)
{
	(void)daemon;
	nft_close();
}

static void close_listeners(struct daemon *daemon)
{
	daemon_interface_close_dhcp(&daemon->boot);
}

/* Ahead of the file servers: a read that hangs ends the process there, and would leave the test's table
 * in the firewall. */
static void stop_reach(struct daemon *daemon)
{
	reach_watch_stop(daemon->boot.reach);
}

static void close_segment(struct daemon *daemon)
{
	daemon_interface_close_segment(&daemon->boot);
}

static void stop_relays(struct daemon *daemon)
{
	if (daemon->relays != NULL)
		relays_stop(daemon->relays);
}

/* ---- the table */

enum part_nodes { FULL_NODES, ALL_NODES }; /* a witness serves no machines, but it may lead */

/* Opened from top to bottom, and closed by ascending `close_rank`. Service addresses open before the
 * servers, so that nothing is served from an address that an earlier process left behind, and they
 * close first, while the other nodes can still be notified. Webhooks close before the admin server,
 * which waits for their tests. Parts without `close` are freed with the daemon. */
static const struct part {
	const char *name; /* for the error message; NULL: `open` writes daemon->error itself */
	enum part_nodes nodes;
	int (*open)(struct daemon *daemon);
	unsigned close_rank;
	void (*close[4])(struct daemon *daemon);
} parts[] = {
	{NULL, ALL_NODES, open_events, 0, {NULL}},
	{NULL, ALL_NODES, daemon_steer_open, 0, {NULL}},
	{NULL, FULL_NODES, open_nftables, 16, {close_nftables}},
	{NULL, FULL_NODES, open_observed, 0, {NULL}},
	{"the image store", FULL_NODES, open_images, 15,
		{close_puller, close_intake, close_requests, close_content}},
	{NULL, FULL_NODES, open_machines, 14, {close_machines}},
	{NULL, FULL_NODES, open_timelines, 13, {close_timelines}},
	{NULL, FULL_NODES, open_transfers, 8, {close_transfers}},
	{NULL, FULL_NODES, open_takeover, 11, {close_takeover}},
	{NULL, FULL_NODES, daemon_network_find_busy_ports, 0, {NULL}},
	{NULL, FULL_NODES, daemon_network_open_addresses, 1, {close_addresses, close_tickle}},
	{NULL, FULL_NODES, daemon_network_open_segment, 11,
		{close_segment, close_confine, close_clamp}},
	{NULL, FULL_NODES, open_neighbours, 11, {close_neighbours}},
	{"the syslog server", FULL_NODES, open_syslog, 10, {close_syslog}},
	{NULL, FULL_NODES, open_http, 10, {close_http}},
	{NULL, ALL_NODES, open_https, 9, {close_https}},
	{"the NFS server", FULL_NODES, open_nfs, 9, {close_nfs}},
	{NULL, FULL_NODES, open_tftp, 7, {stop_relays, close_tftp}},
	{NULL, FULL_NODES, open_dhcp, 5, {close_listeners, close_dhcp, stop_reach}},
	{NULL, FULL_NODES, daemon_interfaces_open, 4, {daemon_interfaces_close}},
	{"DNS updates", ALL_NODES, daemon_dns_open, 6, {close_dns}},
	{"the hosts file", FULL_NODES, daemon_dns_open_hosts, 4, {close_dns_hosts}},
	{"webhooks", ALL_NODES, open_hooks, 3, {close_hooks}},
	{NULL, ALL_NODES, open_admin, 4, {close_admin, close_power}},
	{NULL, ALL_NODES, open_api, 2, {close_api}},
};

int daemon_parts_open(struct daemon *daemon)
{
	for (const struct part *part = parts; part < parts + ARRAY_COUNT(parts); part++) {
		if (part->nodes == FULL_NODES && daemon_is_witness(daemon))
			continue;
		int rc = part->open(daemon);

		if (rc < 0 && part->name != NULL)
			return error_set(rc, daemon->error, sizeof daemon->error,
				"cannot set up %s: %s", part->name, strerror(-rc));
		if (rc < 0)
			return rc;
	}
	return 0;
}

void daemon_parts_close(struct daemon *daemon)
{
	for (unsigned rank = 1; rank <= ARRAY_COUNT(parts); rank++)
		for (const struct part *part = parts; part < parts + ARRAY_COUNT(parts); part++)
			for (size_t i = 0; i < ARRAY_COUNT(part->close); i++)
				if (part->close_rank == rank && part->close[i] != NULL)
					part->close[i](daemon);
}

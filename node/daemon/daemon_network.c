/* The boot interface: its service addresses, whether it is on the right segment, whether boot
 * content is confined to it, and whether that is served by IPv6. */
#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "node/nfs/nfs_answer.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "store/model/lookup_ip6.h"
#include "store/model/record.h"

#include <string.h>

/* A service address is ours now. */
static void on_held(void *ctx, ipaddr ip)
{
	struct daemon *daemon = ctx;

	/* What is left of an earlier time would swallow a client that comes back from the same
	 * port. */
	if (daemon->nfs != NULL)
		nfs_server_leave(daemon->nfs, ip);
	tftp_server_on_held(daemon->tftp, ip);
	address_tickle_on_held(daemon->tickle, ip);
}

static void on_left(void *ctx, ipaddr ip, bool moved)
{
	const struct daemon *daemon = ctx;

	tftp_server_on_left(daemon->tftp, ip);
	if (!moved)
		return;
	address_tickle_on_left(daemon->tickle, ip);
	if (daemon->http != NULL)
		http_server_leave(daemon->http, ip);
	if (daemon->nfs != NULL)
		nfs_server_leave(daemon->nfs, ip);
}

static uint64_t connection_changes(void *ctx)
{
	const struct daemon *daemon = ctx;

	return (daemon->http == NULL ? 0 : http_server_connection_changes(daemon->http)) +
	       (daemon->nfs == NULL ? 0 : nfs_server_connection_changes(daemon->nfs));
}

static size_t connections(void *ctx, struct tcp_connection *ret_list, size_t max)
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

int daemon_network_open_addresses(struct daemon *daemon)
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
		.on_change = daemon_status_send_now};

	daemon->tickle = address_tickle_new(&tickle);
	daemon->addresses = address_open(&config);
	return 0;
}

static void bar_addresses(struct daemon *daemon)
{
	if (daemon->addresses == NULL) /* the daemon is closing */
		return;
	address_set_barred(daemon->addresses, segment_watch_barred_slots(daemon->segment),
		segment_watch_is_off(daemon->segment));
}

static void on_segment(void *ctx)
{
	bar_addresses(ctx);
	daemon_status_send_now(ctx);
}

int daemon_network_open_segment(struct daemon *daemon)
{
	const struct segment_watch_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.interface = daemon->conf.interface,
		.data_dir = daemon->conf.data_dir,
		.ctx = daemon,
		.on_change = on_segment};

	daemon->confine = confine_new(daemon->conf.interface);
	int rc = segment_watch_open(&config, &daemon->segment);

	if (rc < 0)
		return error_set(rc, daemon->error, sizeof daemon->error,
			"cannot monitor interface %s: %s", daemon->conf.interface, strerror(-rc));
	confine_follow(daemon->confine, replica_model(daemon->replica));
	bar_addresses(daemon);
	return 0;
}

void daemon_network_follow_ip6(struct daemon *daemon)
{
	if (daemon->tftp == NULL || daemon->http == NULL || daemon->nfs == NULL ||
		daemon->syslog == NULL)
		return; /* a witness, or the daemon is starting or closing */
	bool wanted =
		model_has_ip6(replica_model(daemon->replica)) || ip_is6(daemon->conf.serve_ip);
	ipaddr address = wanted ? IP6_ANY : 0;
	const struct {
		const char *name;
		uint16_t port;
		int error;
	} servers[] = {
		{"TFTP", tftp_server_port(daemon->tftp),
			tftp_server_set_ip6(daemon->tftp, address)},
		{"HTTP", http_server_port(daemon->http),
			http_server_set_ip6(daemon->http, address)},
		{"NFS", NFS_PORT, nfs_server_set_ip6(daemon->nfs, address)},
		{"syslog", SYSLOG_PORT, syslog_server_set_ip6(daemon->syslog, address)},
	};

	for (size_t i = 0; i < ARRAY_COUNT(servers); i++) {
		if (servers[i].error == 0)
			continue;
		if (daemon->unserved_port6 != servers[i].port)
			log_warn("%s: cannot listen on IPv6 port %u: %s; retrying every second",
				servers[i].name, servers[i].port, strerror(-servers[i].error));
		daemon->unserved_port6 = servers[i].port;
		return;
	}
	daemon->unserved_port6 = 0;
}

void daemon_network_on_record(struct daemon *daemon, const uint8_t *key, size_t key_bytes)
{
	bool is_all = key_bytes == 0;

	if (daemon->segment == NULL)
		return;
	if (is_all || key[0] == RECORD_SETTINGS || key[0] == RECORD_MEMBER)
		confine_follow(daemon->confine, replica_model(daemon->replica));
	if (is_all || key[0] == RECORD_SUBNET)
		daemon_network_follow_ip6(daemon);
	if (is_all || key[0] == RECORD_PLACE)
		segment_watch_refresh(daemon->segment);
}

/* What all interfaces share: the connections to service addresses, the confinement of boot content,
 * the ports that another program still has, and the IPv6 listeners. */
#include "node/daemon/daemon_impl.h"
#include "node/events/events.h"
#include "node/files/nfs/nfs_answer.h"
#include "node/lease/advert/advert_link.h"
#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/net.h"
#include "proto/diag/codes/cluster.h"
#include "proto/host/nft.h"
#include "proto/host/port_holder.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/record.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <string.h>
#include <unistd.h>

/* A port is taken only after this many seconds, so that its program can be restarted. */
#define PORT_FREE_TICKS 4

#define FILTER_TABLE       "pxecluster_adverts"
#define FILTER_CHAIN       "ignore"
#define FILTER_CHECK_TICKS 10 /* a firewall reload may remove or replace the table */
#define IP6_SOURCE_AT      8

static uint64_t connection_changes(void *ctx)
{
	const struct daemon *daemon = ctx;
	uint64_t changes = 0;

	if (daemon->http != NULL)
		changes += http_server_connection_changes(daemon->http);
	if (daemon->nfs != NULL)
		changes += nfs_server_connection_changes(daemon->nfs);
	if (daemon->syslog != NULL)
		changes += syslog_tcp_get_stats(syslog_server_tcp(daemon->syslog)).changes;
	return changes;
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
	/* rsyslog loses the line that it writes to a connection that the next owner does not know. */
	if (daemon->syslog != NULL)
		count += syslog_tcp_get_connections(
			syslog_server_tcp(daemon->syslog), ret_list + count, max - count);
	return count;
}

static void wake_tickle(uv_async_t *async)
{
	const struct daemon *daemon = async->data;

	address_tickle_wake(daemon->tickle);
}

int daemon_network_open_addresses(struct daemon *daemon)
{
	struct address_tickle_config tickle = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.data_dir = daemon->conf.data_dir,
		.self = daemon->conf.id,
		.ctx = daemon,
		.changes = connection_changes,
		.connections = connections};

	daemon->tickle = address_tickle_new(&tickle);
	uv_async_init(&daemon->loop, &daemon->first_connection, wake_tickle);
	uv_unref((uv_handle_t *)&daemon->first_connection);
	daemon->first_connection.data = daemon;
	daemon_interface_init(&daemon->boot, daemon, "");
	daemon_interface_open_addresses(&daemon->boot);
	return 0;
}

int daemon_network_open_segment(struct daemon *daemon)
{
	daemon->confine = confine_new(daemon->conf.interface);
	confine_follow(daemon->confine, replica_model(daemon->replica));
	daemon->clamp = mtu_clamp_open(&daemon->loop, daemon->replica, daemon->conf.http_port);
	return daemon_interface_open_segment(&daemon->boot);
}

static bool is_port_busy(int protocol, uint16_t port)
{
	const int fd = protocol == IPPROTO_UDP
			       ? net_bind_udp(INADDR_ANY, &port, 0)
			       : net_listen_tcp(INADDR_ANY, &port, NET_REUSE_ADDRESS, 1);

	if (fd >= 0)
		close(fd);
	return fd == -EADDRINUSE;
}

/* Returns the port if it is busy, or 0. */
static uint16_t report_if_busy(
	struct daemon *daemon, const char *service, int protocol, uint16_t port)
{
	char holder[128];

	if (!is_port_busy(protocol, port))
		return 0;
	events_alarm(daemon->events, CODE_NAME(node_waits_for_port), 0,
		"%s port %u is in use by %s. This node serves no machines until you stop that program",
		service, port,
		port_holder(protocol, port, holder, sizeof holder) == 0 ? holder
									: "another process");
	return port;
}

int daemon_network_find_busy_ports(struct daemon *daemon)
{
	daemon->busy.tftp = report_if_busy(daemon, "TFTP", IPPROTO_UDP, daemon->conf.tftp_port);
	daemon->busy.http = report_if_busy(daemon, "HTTP", IPPROTO_TCP, daemon->conf.http_port);
	return 0;
}

static bool has_stayed_free(int protocol, uint16_t port, unsigned *ticks)
{
	*ticks = port == 0 || is_port_busy(protocol, port) ? 0 : *ticks + 1;
	return *ticks >= PORT_FREE_TICKS;
}

void daemon_network_take_ports(struct daemon *daemon)
{
	struct reach_busy_ports *busy = &daemon->busy;

	if (daemon->stopping)
		return;
	if (has_stayed_free(IPPROTO_UDP, busy->tftp, &daemon->tftp_free_ticks) &&
		tftp_server_listen(daemon->tftp) == 0) {
		log_info("TFTP port %u has become free, and this node has taken it", busy->tftp);
		busy->tftp = 0;
	}
	if (has_stayed_free(IPPROTO_TCP, busy->http, &daemon->http_free_ticks) &&
		http_server_listen(daemon->http) == 0) {
		log_info("HTTP port %u has become free, and this node has taken it", busy->http);
		busy->http = 0;
	}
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
			tftp_server_set_ip6(daemon->tftp, daemon->busy.tftp == 0 ? address : 0)},
		{"HTTP", http_server_port(daemon->http),
			http_server_set_ip6(daemon->http, daemon->busy.http == 0 ? address : 0)},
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

bool daemon_network_wants_nfs(const struct daemon *daemon)
{
	const struct model *model = replica_model(daemon->replica);
	const Pxe__Settings *settings = model_settings(model);

	return settings != NULL && toggle_is_on(settings->nfs, DEFAULT_NFS);
}

void daemon_network_on_record(struct daemon *daemon, const uint8_t *key, size_t key_bytes)
{
	bool is_all = key_bytes == 0;

	if (daemon->boot.segment == NULL)
		return;
	if (is_all || key[0] == RECORD_SETTINGS || key[0] == RECORD_MEMBER ||
		key[0] == RECORD_SUBNET || key[0] == RECORD_PLACE)
		confine_follow(daemon->confine, replica_model(daemon->replica));
	if (daemon->nfs != NULL && (is_all || key[0] == RECORD_SETTINGS))
		nfs_server_follow(daemon->nfs, daemon_network_wants_nfs(daemon));
	if (is_all || key[0] == RECORD_SETTINGS || key[0] == RECORD_SUBNET) {
		daemon_network_follow_ip6(daemon);
		mtu_clamp_follow(daemon->clamp);
	}
	if (daemon->takeover != NULL && (is_all || key[0] == RECORD_SETTINGS))
		takeover_follow_settings(daemon->takeover);
	if (daemon->syslog != NULL && (is_all || key[0] == RECORD_SETTINGS))
		syslog_server_follow_settings(daemon->syslog);
	if (is_all || key[0] == RECORD_PLACE)
		address_tickle_wake(daemon->tickle);
	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next) {
		if (is_all || key[0] == RECORD_PLACE || key[0] == RECORD_MEMBER)
			segment_watch_refresh(one->segment);
		if (one->addresses != NULL)
			address_on_record(one->addresses, key, key_bytes);
	}
}

/* Router advertisements (node/lease/advert), and the filter that keeps the other nodes' advertisements from
 * configuring this host. The filter outlives the daemon, because the other nodes continue. */

/* `source` 0 removes the table. */
static int set_filter(ipaddr source)
{
	uint8_t bytes[IP_BYTES_MAX];
	struct nft_batch batch;

	nft_begin(&batch, NFPROTO_IPV6, FILTER_TABLE, source == 0);
	if (source != 0) {
		nft_add_chain(&batch, FILTER_CHAIN, NF_INET_PRE_ROUTING, NULL);
		struct nlmsghdr *rule = nft_rule_begin(&batch, FILTER_CHAIN);
		nft_load_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, IP6_SOURCE_AT, sizeof bytes);
		nft_demand(rule, bytes, ip_write(source, bytes));
		nft_drop(rule);
		nft_rule_end(&batch);
	}
	return nft_commit(&batch);
}

static bool is_filter_current(const struct daemon *daemon)
{
	return daemon->advert_table != 0 &&
	       daemon->advert_table == nft_table_handle(NFPROTO_IPV6, FILTER_TABLE);
}

static void follow_filter(struct daemon *daemon)
{
	const struct model *model = replica_model(daemon->replica);
	ipaddr source = model_has_ip6(model) ? advert_link_source(model) : 0;
	bool is_new = source != daemon->advert_filter;

	if (!is_new && (source == 0 || daemon->ticks % FILTER_CHECK_TICKS != 0 ||
			       is_filter_current(daemon)))
		return;
	daemon->advert_filter = source;
	int rc = set_filter(source);
	daemon->advert_table = rc == 0 ? nft_table_handle(NFPROTO_IPV6, FILTER_TABLE) : 0;
	if (rc < 0 && is_new && source != 0)
		log_warn("cannot create the nftables table " FILTER_TABLE
			 ": %s. This host may take "
			 "addresses and name servers from the other nodes' router advertisements",
			strerror(-rc));
}

void daemon_advert_tick(struct daemon *daemon, const struct replica_view *view)
{
	if (daemon->boot.advert == NULL)
		return;
	follow_filter(daemon);
	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next)
		advert_service_tick(one->advert, view,
			!fitness_is(view->fitness, FITNESS_SUSPENDED | FITNESS_NO_FILES));
}

/* The counters of all parts, for `pxectl status` and the metrics. */
#include "node/daemon/daemon_impl.h"

#include "node/files/admission/admission.h"
#include "proto/base/clock.h"

static void count_admission(struct daemon *daemon, admin_count_cb *count, void *into)
{
	const struct admission_load load =
		admission_get_load(request_context_admission(daemon->requests));

	count(into, "http_downloads_active", load.downloads);
	count(into, "http_slots_active", load.slots);
	count(into, "http_waiting_active", load.waiting);
	count(into, "http_saturated_active", load.is_saturated);
	count(into, "http_moved", load.moved);
}

static void count_transfers(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct tftp_server_stats tftp = {0};
	struct http_stats http = {0};
	struct takeover_stats takeover = takeover_get_stats(daemon->takeover);
	uint64_t malformed = 0;

	tftp_server_get_stats(daemon->tftp, &tftp);
	count(into, "tftp_started", tftp.started);
	count(into, "tftp_done", tftp.done);
	count(into, "tftp_failed", tftp.failed);
	for (size_t i = 0; i < TFTP_REASON_COUNT; i++)
		malformed += tftp.malformed[i];
	count(into, "tftp_malformed", malformed);
	count(into, "tftp_not_found", tftp.not_found);
	count(into, "tftp_limited", tftp.limited);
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
	count(into, "http_adopted", http.adopted);
	count(into, "http_not_adopted", takeover.reset);
	count(into, "http_covered_active", takeover.covered);
	count(into, "http_fragile_active", http.fragile);
	count(into, "http_connections_active", http.connections);
	count(into, "http_connections_gave_way", http.gave_way);
	count(into, "http_connections_overdue", http.overdue);
	count(into, "http_short_active", http_server_is_short(daemon->http));
	count_admission(daemon, count, into);
	count(into, "https_ready_active", boot_tls_is_ready(&daemon->tls, daemon->conf.id));
	count(into, "https_handshakes", http.handshakes);
	count(into, "https_handshakes_failed", http.handshakes_failed);
	count(into, "https_handshakes_dropped", http.handshakes_dropped);
}

static void count_nfs(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct nfs_server_stats stats;

	nfs_server_get_stats(daemon->nfs, &stats);
	count(into, "nfs_connections_active", stats.connections);
	count(into, "nfs_readers_active", nfs_readers_count(daemon->readers));
	count(into, "nfs_requests", stats.requests);
	count(into, "nfs_bytes", stats.bytes);
	count(into, "nfs_errors", stats.errors);
}

static void count_syslog(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct syslog_tcp_stats tcp = syslog_tcp_get_stats(syslog_server_tcp(daemon->syslog));
	struct syslog_server_stats stats = {0};

	syslog_server_get_stats(daemon->syslog, &stats);
	count(into, "syslog_lines", stats.lines);
	count(into, "syslog_unknown", stats.unknown);
	count(into, "syslog_left_out", stats.left_out);
	count(into, "syslog_over_limit", stats.over_limit);
	count(into, "syslog_empty", stats.empty);
	count(into, "syslog_connections_active", tcp.connections);
	count(into, "syslog_tcp_throttled", tcp.throttled);
}

static void count_confined(struct daemon *daemon, admin_count_cb *count, void *into)
{
	count(into, "http_wrong_interface", confine_refused(daemon->confine, CONFINE_HTTP));
	count(into, "tftp_wrong_interface", confine_refused(daemon->confine, CONFINE_TFTP));
	count(into, "nfs_wrong_interface", confine_refused(daemon->confine, CONFINE_NFS));
	count(into, "syslog_wrong_interface", confine_refused(daemon->confine, CONFINE_SYSLOG));
}

static void count_neighbours(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct segment_neighbour_table ip4 = segment_neighbours_get(daemon->neighbours, false);
	struct segment_neighbour_table ip6 = segment_neighbours_get(daemon->neighbours, true);

	count(into, "neighbours_active", ip4.entries);
	count(into, "neighbours6_active", ip6.entries);
	count(into, "neighbour_overflows", ip4.overflows);
	count(into, "neighbour6_overflows", ip6.overflows);
}

static void count_webhooks(struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct hook_stats stats;

	hook_service_get_stats(daemon->hooks, &stats);
	count(into, "webhook_taken", stats.taken);
	count(into, "webhook_failed", stats.failed);
	count(into, "webhook_dropped", stats.dropped);
	count(into, "webhook_waiting_active", stats.waiting);
}

static void count_interfaces(const struct daemon *daemon, admin_count_cb *count, void *into)
{
	struct daemon_interface_counts sum = daemon->closed;

	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next) {
		sum.addresses_taken += address_taken(one->addresses);
		advert_service_add_counts(one->advert, sum.adverts);
	}
	count(into, "service_addresses_taken", sum.addresses_taken);
	advert_service_each_counter(sum.adverts, count, into);
}

void daemon_counters(void *ctx, admin_count_cb *count, void *into)
{
	struct daemon *daemon = ctx;
	struct transport_stats peers = {0};

	if (daemon->dhcp != NULL)
		dhcp_server_each_counter(daemon->dhcp, count, into);
	if (daemon->tftp != NULL)
		count_transfers(daemon, count, into);
	if (daemon->nfs != NULL)
		count_nfs(daemon, count, into);
	if (daemon->boot.addresses != NULL)
		count_interfaces(daemon, count, into);
	if (daemon->confine != NULL)
		count_confined(daemon, count, into);
	transport_get_stats(daemon->transport, &peers);
	count(into, "peer_sent", peers.sent);
	count(into, "peer_received", peers.received);
	count(into, "peer_dropped_full", peers.dropped_full);
	count(into, "peer_dropped_invalid", peers.dropped_invalid);
	count(into, "database_checks", replica_scan_count(daemon->replica));
	count(into, "keys_refused", zap_refused(daemon->zap));
	if (daemon->machines != NULL) {
		count(into, "machines_left_out", machines_left_out(daemon->machines));
		count(into, "results_waiting_active", machines_results_waiting(daemon->machines));
	}
	if (daemon->syslog != NULL)
		count_syslog(daemon, count, into);
	if (daemon->timelines != NULL) {
		count(into, "history_lost", timeline_service_lost(daemon->timelines));
		count(into, "history_forgotten",
			timeline_forgotten(timeline_service_timeline(daemon->timelines)));
	}
	if (daemon->neighbours != NULL)
		count_neighbours(daemon, count, into);
	if (daemon->hooks != NULL)
		count_webhooks(daemon, count, into);
	count(into, "events_dropped", events_dropped(daemon->events));
	count(into, "events_unsent", daemon->exchange.unsent);
	if (daemon->exchange.peers != NULL) {
		count(into, "events_missed", events_peers_missed(daemon->exchange.peers));
		count(into, "events_omitted", events_peers_omitted(daemon->exchange.peers));
	}
	count(into, "loop_late_turns", daemon->turns.late);
	count(into, "loop_longest_turn_ms", daemon_turns_longest(&daemon->turns, clock_now_ms()));
}

/* node/tracking/syslog/syslog_server.h: what the systems of machines log (UDP and TCP 514), as events.
 *
 * Off unless the cluster's settings say so; a change of the settings is followed within a second.
 * Taken are lines of machines whose address is known by lease or reservation, or by what they
 * fetched from it to boot: another server may have given it. Others are dropped and counted. Where
 * another program holds the port, that is told, and it is tried again from time to time. Loop
 * thread.
 */
#ifndef NODE_TRACKING_SYSLOG_SYSLOG_SERVER_H
#define NODE_TRACKING_SYSLOG_SYSLOG_SERVER_H

#include "node/events/events.h"
#include "node/link/observed/observed.h"
#include "node/tracking/syslog/syslog_tcp.h"
#include "node/tracking/timeline/timeline_service.h"
#include "proto/wire/service/syslog.h"
#include "store/replica/replica.h"
#include <uv.h>

#define SYSLOG_SERVER_LINES_PER_S 1000 /* by UDP, of all senders */

struct syslog_server;

struct syslog_server_config {
	uv_loop_t *loop;
	struct replica *replica; /* borrowed, as the next three */
	struct events *events;
	struct confine *confine;
	struct observed *observed;
	const struct timeline_service *timelines; /* which addresses booted; borrowed, too */
	uint16_t port;                            /* 0: SYSLOG_PORT */
};

struct syslog_server_stats {
	uint64_t lines, unknown, left_out, empty;
	uint64_t over_limit; /* of left_out: because of SYSLOG_SERVER_LINES_PER_S */
};

int syslog_server_open(
	const struct syslog_server_config *config, struct syslog_server **ret_server);
/* Also listens on an IPv6 address, usually IP6_ANY, while syslog is enabled; 0 stops that. Returns 0
 * or the negative errno of UDP. TCP follows within a second, and a failure there is only logged. */
int syslog_server_set_ip6(struct syslog_server *server, ipaddr address);
/* Opens or closes the ports now. Otherwise, that happens within a second of a change. */
void syslog_server_follow_settings(struct syslog_server *server);
void syslog_server_get_stats(
	const struct syslog_server *server, struct syslog_server_stats *ret_stats);
/* Valid until the server is closed. */
const struct syslog_tcp *syslog_server_tcp(const struct syslog_server *server);
void syslog_server_close(struct syslog_server *server);

#endif

/* node/tracking/syslog/syslog_tcp.h: receives syslog messages by TCP, which is how Anaconda sends them.
 *
 * The event loop also serves DHCP, so no sender can wake it. A timer reads a fixed number of
 * messages, in turn from the connections that have some. The rest waits in the sockets, and TCP
 * slows the senders down. The last lines of a burst, which usually explain a failure, thus arrive.
 *
 * Edge. Loop thread.
 */
#ifndef NODE_TRACKING_SYSLOG_SYSLOG_TCP_H
#define NODE_TRACKING_SYSLOG_SYSLOG_TCP_H

#include "node/link/confine/confine.h"
#include <uv.h>

/* At either limit, a new connection replaces the one that has been idle longest. */
#define SYSLOG_TCP_CONNECTIONS_MAX        1024
#define SYSLOG_TCP_CONNECTIONS_PER_SENDER 32
#define SYSLOG_TCP_LINES_PER_S            1000 /* of all connections */
#define SYSLOG_TCP_CONNECTION_LINES_PER_S 200

struct syslog_tcp;

struct syslog_tcp_config {
	uv_loop_t *loop;
	struct confine *confine; /* borrowed; NULL admits every interface */
	void *ctx;
	bool (*admits)(void *ctx, ipaddr sender); /* false closes the new connection */
	void (*on_message)(void *ctx, ipaddr sender, const uint8_t *data, size_t bytes);
};

struct syslog_tcp_stats {
	uint64_t connections; /* that are open */
	uint64_t changes;     /* rises whenever a connection opens or closes */
	uint64_t throttled;   /* rises while SYSLOG_TCP_LINES_PER_S makes lines wait */
};

/* It does not listen yet. Returns 0 or a negative errno. */
int syslog_tcp_open(const struct syslog_tcp_config *config, struct syslog_tcp **ret_tcp);
/* Listens on `address`, of a family that has no listener yet. If *port is 0, the kernel chooses the
 * port, and it is stored there. Returns 0 or a negative errno. */
int syslog_tcp_listen(struct syslog_tcp *tcp, ipaddr address, uint16_t *port);
bool syslog_tcp_is_listening(const struct syslog_tcp *tcp, bool is6);
/* Closes the listener and the connections of one family, if there are any. */
void syslog_tcp_stop(struct syslog_tcp *tcp, bool is6);
/* The timer's work: reads a tenth of a second's lines, and accepts new connections. */
void syslog_tcp_poll(struct syslog_tcp *tcp);

struct syslog_tcp_stats syslog_tcp_get_stats(const struct syslog_tcp *tcp);
/* Stores at most `max` connections, and returns their number. */
size_t syslog_tcp_get_connections(
	const struct syslog_tcp *tcp, struct tcp_connection *ret_list, size_t max);
/* The memory is freed when the loop has run once more. */
void syslog_tcp_close(struct syslog_tcp *tcp);

#endif

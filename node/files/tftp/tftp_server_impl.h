/* node/files/tftp/tftp_server_impl.h: what tftp_server.c, which has the ports and the thread, shares with
 * tftp_request.c, which answers the packets at those ports. */
#ifndef NODE_FILES_TFTP_TFTP_SERVER_IMPL_H
#define NODE_FILES_TFTP_TFTP_SERVER_IMPL_H

#include "node/files/tftp/tftp_claim.h"
#include "node/files/tftp/tftp_job.h"
#include "proto/base/ip.h"

#define TFTP_CLOSE6 (-1)
#define TFTP_KEEP6  (-2)

struct tftp_listener {
	struct tftp_server *server;
	uv_poll_t poll;
	int fd;
};

struct tftp_server {
	struct tftp_content content;
	struct confine *confine;
	struct tftp_counts counts;
	struct tftp_job_table jobs;
	struct tftp_claims claims;
	struct tftp_listener listener;   /* its fd is -1 while it is deferred */
	atomic_int next_fd4;             /* from tftp_server_listen() to the thread; -1: none */
	struct tftp_listener *listener6; /* NULL: IPv6 is not served */
	/* From tftp_server_set_ip6() to the thread: a socket, TFTP_CLOSE6 or TFTP_KEEP6. */
	atomic_int next_fd6;
	bool serves6; /* of the thread that calls tftp_server_set_ip6() */
	uint16_t port;
	uv_loop_t loop;
	uv_async_t stop;
	uv_async_t wake; /* addresses came or went, or transfers from there were told */
	uv_prepare_t turn;
	uv_timer_t retry;
	uv_timer_t pause; /* until the next message to the other nodes */
	struct tftp_peers peers;
	uint64_t expired_ms;
	pthread_t thread;
};

/* A packet at the server's port. Addresses in host order. */
struct tftp_arrival {
	const struct tftp_listener *listener;
	const uint8_t *bytes;
	size_t size;
	ipaddr client_ip;
	uint16_t client_port;
	ipaddr local_ip;  /* where it was sent to; for a broadcast, our address on that link */
	int scope;        /* the index of the interface on which it arrived */
	bool is_admitted; /* it came by the socket of a transfer */
};

void tftp_request_on_packet(struct tftp_server *server, const struct tftp_arrival *arrival);

#endif

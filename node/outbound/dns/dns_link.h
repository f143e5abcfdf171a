/* node/outbound/dns/dns_link.h: a TCP connection to a name server: messages with their length before them
 * (RFC 1035 §4.2.2), many under way at once (RFC 7766 §6.2.1). Loop thread; never blocks.
 *
 * TCP, as updates are large and must not come twice: every name server that takes them has it.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_LINK_H
#define NODE_OUTBOUND_DNS_DNS_LINK_H

#include "proto/base/ip.h"

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct dns_link;

struct dns_link_config {
	uv_loop_t *loop;
	ipaddr ip; /* host order */
	uint16_t port;
	void *ctx;
	void (*on_message)(void *ctx, const uint8_t *data, size_t size);
	/* Once, never from inside a call below: it cannot be used any more, and is to be closed. */
	void (*on_down)(void *ctx, const char *why);
};

/* Messages may be sent at once. Else why not, as libuv's error: there is no route, say. */
int dns_link_open(const struct dns_link_config *config, struct dns_link **ret_link);
void dns_link_send(struct dns_link *link, const uint8_t *data, size_t size); /* copied */
/* No callback comes any more. */
void dns_link_close(struct dns_link *link);

#endif

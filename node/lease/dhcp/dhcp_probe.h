/* node/lease/dhcp/dhcp_probe.h: does anybody on the link use this address already (RFC 5227)?
 *
 * Two ARP probes or neighbour solicitations, 80 ms apart; an answer ends it at once, 200 ms of
 * silence say that the address is free. Many addresses are asked for together; nothing blocks.
 *
 *   ask -> probe --80 ms--> probe --120 ms--> free
 *            `------ an answer ------------> in use
 *
 * An address behind a router is probed by two ICMP echo requests instead (RFC 2131 §2.2).
 *
 * The table is pure; the edge (dhcp_probe_open) sends and receives for it, on the loop.
 */
#ifndef NODE_LEASE_DHCP_DHCP_PROBE_H
#define NODE_LEASE_DHCP_DHCP_PROBE_H

#include "proto/wire/packet/neighbour.h"
#include <uv.h>

#define DHCP_PROBE_SLOTS      4096 /* addresses asked for at a time */
#define DHCP_PROBE_AGAIN_MS   80
#define DHCP_PROBE_SILENCE_MS 200
#define DHCP_PROBE_TICK_MS    20

/* ---- the table */

struct dhcp_probe_slot {
	bool has_answer;
	ipaddr ip;
	uint64_t ticket;
	uint64_t since_ms;
};

/* A ring: each waits as long as any other, so the oldest is always the next one that is due.
 * All zero: empty. */
struct dhcp_probe_table {
	size_t first, count;
	size_t probed_twice; /* so many of the oldest */
	struct dhcp_probe_slot slot[DHCP_PROBE_SLOTS];
};

struct dhcp_probe_verdict {
	uint64_t ticket;
	ipaddr ip;
	bool in_use;
};

/* false: the table is full. */
bool dhcp_probe_table_add(
	struct dhcp_probe_table *table, ipaddr ip, uint64_t ticket, uint64_t now_ms);
/* A message that came: true: it ends a probe, which is told; call again with the same message
 * until false. */
bool dhcp_probe_table_on_message(struct dhcp_probe_table *table,
	const struct neighbour_message *message, const uint8_t mac[ARP_MAC_BYTES],
	struct dhcp_probe_verdict *ret_verdict);
/* What is due: the second probe of *ret_ip is to be sent (DHCP_PROBE_SEND), or a probe is over
 * (DHCP_PROBE_OVER). Call until DHCP_PROBE_REST. */
enum dhcp_probe_due { DHCP_PROBE_REST, DHCP_PROBE_SEND, DHCP_PROBE_OVER };
enum dhcp_probe_due dhcp_probe_table_step(struct dhcp_probe_table *table, uint64_t now_ms,
	ipaddr *ret_ip, struct dhcp_probe_verdict *ret_verdict);

/* ---- the edge */

struct dhcp_probe;

struct dhcp_probe_counts {
	uint64_t full;   /* probes not sent: too many at a time */
	uint64_t failed; /* the kernel did not accept the frame */
};

struct dhcp_probe_config {
	uv_loop_t *loop; /* borrowed until closed */
	const char *interface;
	bool is6;
	bool is_echo; /* every answer then has the broadcast address as its MAC address */
	/* IPv4: the sender of ordinary ARP requests, which are then sent instead of probes. A machine that is
	 * checking its own address would take a probe for a conflict (RFC 5227 §2.1.1). */
	ipaddr sender_ip;
	struct dhcp_probe_counts *counts; /* borrowed until closed; shared by all interfaces */
	void *ctx;
	/* The sender address of each message that is heard, also while nothing is probed. */
	void (*on_sender)(void *ctx, ipaddr ip);
	/* Never from inside dhcp_probe_ask(). `mac`: who uses it; NULL: nobody. */
	void (*on_verdict)(void *ctx, uint64_t ticket, ipaddr ip, const uint8_t *mac);
};

/* 0, or negative errno: then nothing can be asked on this interface. */
__attribute__((warn_unused_result)) int dhcp_probe_open(
	const struct dhcp_probe_config *config, struct dhcp_probe **ret_probe);
/* false: it cannot be asked now, and no verdict will come: the address counts as free. */
bool dhcp_probe_ask(struct dhcp_probe *probe, ipaddr ip, uint64_t ticket);
/* The interface as it is now. */
void dhcp_probe_follow(
	struct dhcp_probe *probe, int interface_index, const uint8_t mac[ARP_MAC_BYTES]);
/* Visits the counters that are not 0. */
void dhcp_probe_each_counter(const struct dhcp_probe_counts *counts, bool is6,
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx);
/* No verdict comes any more. Memory goes when the loop has run once more. NULL is allowed. */
void dhcp_probe_close(struct dhcp_probe *probe);

#endif

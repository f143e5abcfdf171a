/* ctl/object/neighbour_ask.h: does a machine on the segment have an address? Asks by ARP or
 * neighbour discovery, with probes (proto/wire/packet/neighbour.h). Needs CAP_NET_RAW. Edge file. */
#ifndef CTL_OBJECT_NEIGHBOUR_ASK_H
#define CTL_OBJECT_NEIGHBOUR_ASK_H

#include "proto/base/ip.h"

#include <stddef.h>
#include <stdint.h>

#define NEIGHBOUR_ASK_MAX     16
#define NEIGHBOUR_ASK_WAIT_MS 600u

struct neighbour_answer {
	ipaddr ip;
	uint8_t mac[6];
};

/* Probes at most NEIGHBOUR_ASK_MAX addresses in turn, for wait_ms or until each had one probe. One
 * answer for each pair of address and machine, at most NEIGHBOUR_ASK_MAX. Their number, or negative errno. Blocks. */
int neighbour_ask(const char *interface, const ipaddr *ips, size_t count, unsigned wait_ms,
	struct neighbour_answer ret_answers[NEIGHBOUR_ASK_MAX]);
/* The same with a second probe for the first ten addresses, so that one lost frame hides no machine. */
int neighbour_ask_twice(const char *interface, const ipaddr *ips, size_t count,
	struct neighbour_answer ret_answers[NEIGHBOUR_ASK_MAX]);

#endif

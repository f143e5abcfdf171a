/* node/lease/dhcp/tables/dhcp_preprobe.h: free addresses of the node's own link that are probed by ARP before
 * a client needs them, so that a first OFFER does not wait 200 ms for its probe. Pure.
 *
 *   free --probe--> PROBING --no answer--> SILENT --offered, or any ARP from it--> SPENT
 *                      `---------------- an answer -------------------------------^
 *
 * Each state is forgotten DHCP_PREPROBE_VALID_MS after the probe. Nothing is promised here: a node
 * suggests such an address in its proposal, and the state machine grants it if it is still free. Any
 * other address is probed when it has been granted (dhcp_ask.c).
 */
#ifndef NODE_LEASE_DHCP_DHCP_PREPROBE_H
#define NODE_LEASE_DHCP_DHCP_PREPROBE_H

#include "node/lease/dhcp/tables/dhcp_stripe.h"

#define DHCP_PREPROBE_VALID_MS 60000
#define DHCP_PREPROBE_MIN      128   /* addresses kept ready at rest */
#define DHCP_PREPROBE_MAX      2048  /* during a burst; a power of two */
#define DHCP_PREPROBE_RESULTS  16384 /* spans so many with up to 8 nodes; a power of two */
#define DHCP_PREPROBE_BURST_MS 100   /* a burst takes an eighth of the minimum in this time */
#define DHCP_PREPROBE_CALM_MS  10000 /* and is over so long after that happened last */
#define DHCP_PREPROBE_PAUSE_MS 1000  /* after a probe could not be sent */
#define DHCP_PREPROBE_NONE_MS  100   /* pause after a search found no address */
/* With no more free addresses than this, no burst is large enough to be worth an older result. */
#define DHCP_PREPROBE_FREE_MIN 64
/* Marks the ticket of a probe that no client waits for; the low bits are the address. */
#define DHCP_PREPROBE_TICKET (UINT64_C(1) << 63)

enum dhcp_preprobe_state { DHCP_PREPROBE_SPENT, DHCP_PREPROBE_PROBING, DHCP_PREPROBE_SILENT };

/* Zero-initialise it. Times are CLOCK_BOOTTIME. */
struct dhcp_preprobe {
	struct dhcp_preprobe_result {
		uint32_t ip; /* 0: empty */
		enum dhcp_preprobe_state state;
		uint64_t probed_ms;
	} result[DHCP_PREPROBE_RESULTS];   /* by the low bits of the address */
	uint32_t queue[DHCP_PREPROBE_MAX]; /* not suggested yet, oldest first */
	size_t first, count;
	size_t taken; /* since taking_ms */
	uint64_t taking_ms, burst_until_ms, paused_until_ms;
};

/* The address to probe now; 0: none. */
uint32_t dhcp_preprobe_next(
	struct dhcp_preprobe *preprobe, struct dhcp_stripes *stripes, const struct dhcp_view *view);
/* The end of such a probe. sent false: it could not be sent. */
void dhcp_preprobe_on_result(struct dhcp_preprobe *preprobe, const struct dhcp_view *view,
	uint32_t ip, bool sent, bool in_use);
/* A device sent ARP from this address. */
void dhcp_preprobe_cancel(struct dhcp_preprobe *preprobe, uint32_t ip);
/* An address to suggest for a client on the node's own link, once; 0: none. */
uint32_t dhcp_preprobe_take(struct dhcp_preprobe *preprobe, const struct dhcp_view *view);
/* Is the address known to be silent? The result is used up. */
bool dhcp_preprobe_spend(struct dhcp_preprobe *preprobe, const struct dhcp_view *view, uint32_t ip);

#endif

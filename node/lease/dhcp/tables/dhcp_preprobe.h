/* node/lease/dhcp/tables/dhcp_preprobe.h: free IPv4 addresses that are probed before a client needs
 * them, so that the OFFERs of a storm do not wait 200 ms each. Pure.
 *
 *   free --probe--> PROBING --no answer--> SILENT --offered, or any ARP from it--> SPENT
 *                      `---------------- an answer -------------------------------^
 *
 * Only new machines cause these probes, because switches limit ARP packets. A subnet keeps one address
 * ready for each new machine of the last seconds but the first, and more during a burst.
 *
 * Each state is forgotten DHCP_PREPROBE_VALID_MS after the probe. Nothing is promised here: a node
 * suggests such an address in its proposal, and the state machine grants it if it is still free. Any
 * other address is probed when it has been granted (dhcp_ask.c).
 */
#ifndef NODE_LEASE_DHCP_DHCP_PREPROBE_H
#define NODE_LEASE_DHCP_DHCP_PREPROBE_H

#include "node/lease/dhcp/tables/dhcp_stripe.h"

#define DHCP_PREPROBE_VALID_MS  60000
#define DHCP_PREPROBE_MAX       2048  /* addresses kept ready in one subnet */
#define DHCP_PREPROBE_RESULTS   16384 /* spans so many with up to 8 nodes; a power of two */
#define DHCP_PREPROBE_QUEUES    2048  /* twice the subnets that a cluster may have */
#define DHCP_PREPROBE_PERIOD_MS 2000 /* the machines of this period and of the previous one count */
/* A burst is this many new machines in this time. It lasts for one period. */
#define DHCP_PREPROBE_BURST    8
#define DHCP_PREPROBE_BURST_MS 100
/* Addresses for each machine of a burst. While its first machines wait for their probes, the node
 * cannot see how fast the others will follow. */
#define DHCP_PREPROBE_BURST_FACTOR 32
/* With no more free addresses than this, no burst is large enough to be worth an older result. */
#define DHCP_PREPROBE_FREE_MIN 64
/* Marks the ticket of a probe that no client waits for; the low bits are the address. */
#define DHCP_PREPROBE_TICKET (UINT64_C(1) << 63)

enum dhcp_preprobe_state { DHCP_PREPROBE_SPENT, DHCP_PREPROBE_PROBING, DHCP_PREPROBE_SILENT };

struct dhcp_preprobe_result {
	uint32_t ip;      /* 0: empty */
	uint32_t next_ip; /* in its queue */
	enum dhcp_preprobe_state state;
	bool is_queued;
	uint64_t probed_ms;
};

/* The addresses of one subnet that have not been suggested yet, oldest first. */
struct dhcp_preprobe_queue {
	uint32_t network_ip;
	uint32_t first_ip, last_ip, count;
	uint32_t machines, machines_before; /* in `period`, and in the previous one */
	uint64_t period;
	bool is_due; /* it is in dhcp_preprobe.due */
	bool is_echo;
	char echo_interface[MSG_INTERFACE_BYTES];
};

/* Zero-initialise it. Times are CLOCK_BOOTTIME. Both tables are indexed by a hash; a collision costs
 * a client the wait for its own probe. */
struct dhcp_preprobe {
	struct dhcp_preprobe_result result[DHCP_PREPROBE_RESULTS];
	struct dhcp_preprobe_queue queue[DHCP_PREPROBE_QUEUES];
	uint16_t due[DHCP_PREPROBE_QUEUES]; /* the queues to refill, as a stack */
	size_t due_count;
	size_t taken; /* since taking_ms */
	uint64_t taking_ms, burst_until_ms;
};

/* The address to probe now, and the echo_interface of its subnet's last machine; 0: none. */
uint32_t dhcp_preprobe_next(struct dhcp_preprobe *preprobe, struct dhcp_stripes *stripes,
	const struct dhcp_view *view, const char **ret_echo_interface);
/* The end of such a probe. sent false: it could not be sent, and the refill of its subnet stops. */
void dhcp_preprobe_on_result(struct dhcp_preprobe *preprobe, const struct dhcp_view *view,
	uint32_t ip, bool sent, bool in_use);
/* A device sent ARP from this address. */
void dhcp_preprobe_cancel(struct dhcp_preprobe *preprobe, uint32_t ip);
/* Counts a new machine of the subnet. Returns an address to suggest for it, or 0.
 * echo_interface: as in struct dhcp_effects. */
uint32_t dhcp_preprobe_take(struct dhcp_preprobe *preprobe, const struct dhcp_view *view,
	const Pxe__Subnet *subnet, const char *echo_interface);
/* Is the address known to be silent? The result is used up. */
bool dhcp_preprobe_spend(struct dhcp_preprobe *preprobe, const struct dhcp_view *view, uint32_t ip);

#endif

/* node/dhcp4/dhcp4_ahead.h: addresses that this node has ready for machines that nobody knows, so
 * that their first OFFER waits for nobody: neither for the log nor for the link.
 *
 * Pure, but for its memory. The log decides who has an address, when the client asks for the one
 * that it was offered; so nothing is lost if two nodes offer the same. They do not: each offers
 * from strips of its own (dhcp4_strip.h), whoever is dead, and a node that was restarted begins at
 * another place. Addresses come one after the other, for neighbours share a page of the disk.
 *
 *   free and ours --ask the link--> asked --nobody has it--> ready --> offered --> forgotten after
 *                                     `---- a client waits for the answer ---^     DHCP4_AHEAD_OFFER_MS
 *
 * The log knows nothing of these offers, and where it chooses by itself it takes the next free
 * address, which is likely to be one of them. So a node names an address of its own in what it
 * proposes, too; nodes offer without the log only while each has some; and one that has run out
 * lets clients ask again until those that were offered one have had time to take it.
 *
 * How many are ready follows from how many are taken. Where the link is not to be asked an address
 * is offered as soon as it is chosen.
 */
#ifndef NODE_DHCP4_DHCP4_AHEAD_H
#define NODE_DHCP4_DHCP4_AHEAD_H

#include "node/dhcp4/dhcp4_view.h"

#define DHCP4_AHEAD_OFFERS    8192 /* remembered; a power of two */
#define DHCP4_AHEAD_OFFER_MS  60000
#define DHCP4_AHEAD_READY_MS  60000 /* so long after it was asked for an address counts as free */
#define DHCP4_AHEAD_READY_MIN 128   /* for the clients of a burst, until the next ones are ready */
#define DHCP4_AHEAD_READY_MAX 2048  /* a power of two */
#define DHCP4_AHEAD_BURST_MS  100   /* when an eighth is taken in this time the most are wanted, */
#define DHCP4_AHEAD_CALM_MS   10000 /* until it has been quieter for so long */
#define DHCP4_AHEAD_BLIND_MS  1000  /* nobody could be asked: it is not tried again at once */
#define DHCP4_AHEAD_NONE_MS   100   /* nor is an address looked for where there was none */
#define DHCP4_AHEAD_SHARE_MS  20    /* so often it is seen whether each node has addresses */
#define DHCP4_AHEAD_NAMED_MS  1000  /* an address is kept for a verdict that does not come */
#define DHCP4_AHEAD_TAKE_MS   5000  /* firmware gathers OFFERs for up to 4 s before it takes one */
#define DHCP4_AHEAD_LOOK_MS   1000  /* at the reserves */
#define DHCP4_AHEAD_SUBNETS   2048  /* twice what a cluster may have; a power of two */
/* Tickets of questions that no client's request stands behind, with the address below. */
#define DHCP4_AHEAD_TICKET (UINT64_C(1) << 63)

struct dhcp4_ahead_offer {
	uint32_t ip;     /* 0: empty */
	bool is_named;   /* only the log was asked for it */
	bool is_host;    /* the client is a declared one */
	uint64_t client; /* hash */
	uint64_t until_ms;
};

struct dhcp4_ahead_asked {
	uint32_t ip;
	bool is_free;    /* the link was silent */
	uint64_t at_ms;  /* when it was asked */
	uint64_t ticket; /* of the client's request that waits for the verdict; 0: none */
};

/* Zero-initialise it. Times are CLOCK_BOOTTIME, unless it says otherwise. */
struct dhcp4_ahead {
	struct dhcp4_ahead_offer offer[DHCP4_AHEAD_OFFERS]; /* by address */
	struct dhcp4_ahead_client {
		uint64_t client; /* hash; 0: nobody */
		uint32_t ip;
	} offered[DHCP4_AHEAD_OFFERS]; /* by client */
	struct dhcp4_ahead_next {
		uint64_t subnet;    /* hash of its name; 0: none */
		uint32_t ip;        /* where to look next */
		uint64_t none_ms;   /* when there was none; 0: there was */
		uint64_t looked_ms; /* at the reserves; 0: never */
		uint64_t share_ms;  /* when all_have was found out; 0: never */
		bool all_have;      /* each live node has a free address in its strips */
		uint32_t last_ip;   /* of the last OFFER without the log; 0: none */
		uint64_t last_ms;   /* when that was: cluster time, as in leases */
		size_t live_count;  /* the most nodes that were live at such an OFFER lately, */
		uint64_t live_ms;   /* and when last */
		struct dhcp4_ahead_spare {
			uint32_t ip;   /* where to look next */
			bool met_open; /* the last search came by an offer that may be taken yet */
			uint64_t none_ms; /* when there was none; 0: there was */
		} spare[2];               /* for strangers, and for declared hosts */
		/* One that is given to a node's reserve would be gone when its client asks for it. */
		struct model_given_next given;
	} next[DHCP4_AHEAD_SUBNETS];
	/* Of the subnet that the node is on itself, in the order in which they were asked. */
	struct dhcp4_ahead_asked asked[DHCP4_AHEAD_READY_MAX];
	size_t first, count, wanted, taken;
	size_t heard; /* place of the last verdict: they come in the order of the questions */
	uint32_t highest_ip;                  /* none of them is above it */
	uint64_t subnet, taking_ms, burst_ms; /* taken: since taking_ms */
	uint64_t blind_ms;                    /* when nobody could be asked */
};

/* What the client was offered lately; 0: nothing. */
uint32_t dhcp4_ahead_offered(
	const struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint64_t client);
/* Has somebody else been offered it? */
bool dhcp4_ahead_is_others(const struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	uint32_t ip, uint64_t client);
/* The address is the client's until it is forgotten. */
void dhcp4_ahead_offer(struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip,
	uint64_t client, bool is_host);
/* The next address to offer in a subnet; 0: none is ours. */
uint32_t dhcp4_ahead_choose(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, const Pxe__Subnet *subnet);
/* The address to ask the log for: the next one to offer, else one for which nobody seems to
 * wait; 0: none. Strangers may be a flood: a declared host does not heed that they wait. */
uint32_t dhcp4_ahead_choose_for_log(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, bool for_host);
/* The log is asked for the address on behalf of the client. */
void dhcp4_ahead_name(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip, uint64_t client);
/* The log has decided; what it did not give to the client may be chosen again. */
void dhcp4_ahead_unname(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, uint32_t ip, uint64_t client);
/* May nodes offer without the log, as each that answers has an address of its own in the subnet? */
bool dhcp4_ahead_all_have(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, const Pxe__Subnet *subnet);
/* The address was offered without the log. */
void dhcp4_ahead_note_offer(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, uint32_t ip);
/* Looks for an address for the log, and leaves it to be chosen. If there is none while such offers
 * may be taken yet: the one that was offered last; else 0. */
uint32_t dhcp4_ahead_find_end(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, bool for_host);

/* Of those that were asked for: the next one to offer; *ret_asked NULL: none. It is out of the list
 * if the link was silent; else the caller enters who waits for the verdict. */
uint32_t dhcp4_ahead_take(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, struct dhcp4_ahead_asked **ret_asked);
/* The address that is to be asked for now, so that enough are ready; 0: none. */
uint32_t dhcp4_ahead_ask(struct dhcp4_ahead *ahead, const struct dhcp4_view *view);
/* The link's verdict; asked false: there is none. Returns the ticket of who waits for it; 0:
 * nobody. */
uint64_t dhcp4_ahead_heard(struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip,
	bool asked, bool in_use);

#endif

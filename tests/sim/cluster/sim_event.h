/* The queue of events. */
#ifndef TESTS_SIM_CLUSTER_SIM_EVENT_H
#define TESTS_SIM_CLUSTER_SIM_EVENT_H

#include "node/failover/service_ip/hold_input.h"
#include "tests/sim/cluster/sim_base.h"

enum sim_event_kind {
	SIM_EVENT_TICK,       /* of a node's replica */
	SIM_EVENT_SERVICE,    /* tick of its service */
	SIM_EVENT_TURN,       /* the end of a node's turn */
	SIM_EVENT_DISK,       /* a sync of its disk ends */
	SIM_EVENT_LINGER,     /* unhurried writes have waited for long enough */
	SIM_EVENT_MESSAGE,    /* from a node to a node; data: struct sim_bytes */
	SIM_EVENT_ADDRESS,    /* a look at the service addresses */
	SIM_EVENT_ADDRESS_GO, /* and what it decided goes on */
	SIM_EVENT_ARP,        /* another one has a service address; data */
	SIM_EVENT_ASK,        /* the link was asked for an address; data */
	SIM_EVENT_CALL,       /* of sim_loop.c; data */
	SIM_EVENT_PACKET,     /* from a client to a node; data */
	/* Those above wait while the node's process is stopped. */
	SIM_EVENT_REPLY,   /* from a node to a client; data */
	SIM_EVENT_CLIENT,  /* a client's timer */
	SIM_EVENT_HTTP,    /* a reply reaches a machine; data */
	SIM_EVENT_MACHINE, /* a machine's timer */
	SIM_EVENT_START,   /* a node's process */
	SIM_EVENT_CHAOS,
	SIM_EVENT_CHECK,
	SIM_EVENT_CROWD, /* a client is switched on */
	SIM_EVENT_OPERATION,
	SIM_EVENT_RECUT,    /* a link breaks again */
	SIM_EVENT_LINKS_UP, /* those of a paused machine; life: number of the partition */
	SIM_EVENT_RETURN,   /* a node that was given up has power again */
	SIM_EVENT_BMC,      /* a machine's controller cycles its power */
	SIM_EVENT_FLEET,    /* the timer of a machine of sim_fleet.h; client: its number */
	SIM_EVENT_CONVERT,  /* life: an action of sim_convert.c */
};
struct sim_event {
	uint64_t at_us, number;
	enum sim_event_kind kind;
	uint32_t life; /* of the node's process, or number of the client's timer */
	uint16_t node, client;
	void *data; /* malloc'ed, or NULL */
};
struct sim_bytes {
	uint64_t from;
	uint64_t arrives_us; /* when it comes to the node's socket */
	bool queued;         /* it waited there for a process that was stopped */
	bool unicast;
	ipaddr source_ip;
	bool is_probe; /* ARP: with this claim */
	struct hold_claim claim;
	size_t count;
	uint8_t byte[];
};
/* Data is taken over. */
void sim_post(struct sim *sim, uint64_t after_us, const struct sim_event *event);
/* What waits for a node's process, until then or less long, comes to it earlier. */
void sim_hasten(struct sim *sim, unsigned node, uint64_t from_us, uint64_t to_us);

#endif

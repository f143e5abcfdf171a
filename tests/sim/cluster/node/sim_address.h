/* Service addresses on the nodes' interfaces, and ARP. */
#ifndef TESTS_SIM_CLUSTER_NODE_SIM_ADDRESS_H
#define TESTS_SIM_CLUSTER_NODE_SIM_ADDRESS_H

#include "store/replica/replica.h"
#include "tests/sim/cluster/sim_base.h"

/* A service address on a machine's interface: it has it until then. */
struct sim_interface {
	uint64_t until_us;
	uint64_t entitled_until_us; /* the same, by the renewals that the node was entitled to */
	uint64_t missing_since_us;  /* the node has no quorum, and no interface has the address */
};

/* A service address, as the link sees it. */
struct sim_service {
	unsigned holder;    /* whose interface had it last, + 1; 0: nobody's ever */
	uint64_t gap_us;    /* nobody had it for so long before that */
	uint64_t struck_us; /* something happened to that node then, */
	uint64_t struck_by; /* in this order of all that did; 0: it has stood it */
	uint64_t right_us;  /* one node had it, or need not have had it, then */
	/* ARP about it could last not pass between these two nodes, then. */
	uint64_t disturbed_us[SIM_NODES_MAX][SIM_NODES_MAX];
	uint64_t unwaited_until_us;       /* until then, two nodes may be entitled across a cut */
	uint64_t lingers_until_us;        /* a dead node's kernel keeps it beyond its lifetime */
	uint64_t moved_us[SIM_MOVES_MAX]; /* the last moves, oldest first; 0: none */
};

void sim_address_reset(struct sim *sim, uint64_t seed);
/* How many the run has; half of the runs have none, unless there must be some. */
void sim_address_choose(struct sim *sim, bool some);
ipaddr sim_address_ip(const struct sim *sim, unsigned number);
/* The first `count` are Settings.service_ip; the settings point into ret_services. */
struct sim_services {
	uint8_t ip[SIM_SERVICES_MAX][IP_BYTES_MAX];
	ProtobufCBinaryData list[SIM_SERVICES_MAX];
};
void sim_address_fill(const struct sim *sim, unsigned count, struct sim_services *ret_services,
	Pxe__Settings *ret_settings);
/* Of two draws, one: an operator takes the last one out, or puts it back in. */
bool sim_address_toggle(struct sim *sim);
/* Its kernel keeps the addresses that it has for so long yet, however late that is. */
void sim_address_linger(struct sim_node *node, uint64_t for_us);
void sim_address_busy(struct sim_node *node); /* perhaps, for a while, with answers under way */
/* A node's process begins; ends in order; its machine has no power. */
void sim_address_start(struct sim_node *node);
void sim_address_stop(struct sim_node *node);
void sim_address_power_off(struct sim_node *node);
void sim_address_tick(struct sim_node *node);     /* SIM_EVENT_ADDRESS */
void sim_address_on_go(struct sim_node *node);    /* SIM_EVENT_ADDRESS_GO */
void sim_address_turn_end(struct sim_node *node); /* looks at once when placements changed */
void sim_address_on_arp(struct sim_node *node, const struct sim_event *event);
uint32_t sim_address_told(const struct sim_node *node); /* PeerStatus.held_slots */
/* NULL: each is on one node. */
const char *sim_address_missing(
	struct sim *sim, const struct model *model, char *text, size_t bytes);

/* Fails if two have one that no halt of a whole machine excuses. */
void sim_address_check_alone(struct sim *sim);
void sim_address_on_cut(struct sim *sim, unsigned from, unsigned to); /* it begins or ends */
unsigned sim_address_count(struct sim *sim, unsigned number);         /* nodes that have it */
unsigned sim_address_count_entitled(struct sim *sim, unsigned number);
bool sim_address_is_service(struct sim *sim, const struct model *model, unsigned number);
bool sim_address_any(struct sim_node *node);
struct sim_node *sim_address_holder(struct sim *sim, unsigned number); /* NULL: none */

#endif

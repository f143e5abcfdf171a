/* The nodes' network and the client segment. */
#ifndef TESTS_SIM_CLUSTER_NODE_SIM_NET_H
#define TESTS_SIM_CLUSTER_NODE_SIM_NET_H

#include "tests/sim/cluster/sim.h"

/* ---- sim_net.c */
void sim_net_on_message(struct sim *sim, struct sim_node *node, const struct sim_bytes *bytes);
/* A client's packet, to all nodes that hear it; only: position of the one node, or -1. */
void sim_net_broadcast(struct sim *sim, const struct sim_client *client, const uint8_t *packet,
	size_t count, int only, ipaddr source_ip);
void sim_net_reply(struct sim *sim, struct sim_node *node, const struct dhcp_reply *reply);
bool sim_net_hears(
	const struct sim *sim, const struct sim_client *client, const struct sim_node *node);
/* Some node that the client reaches; NULL: none. */
struct sim_node *sim_net_pick(struct sim *sim, const struct sim_client *client);
/* The node's peer of that id; NULL: it has none. */
struct sim_node *sim_net_peer(const struct sim_node *node, uint64_t id);
bool sim_net_knows(const struct sim_node *node, const struct sim_node *other); /* and its key */
/* The longest time that a packet may be under way on the client segment, us; prompt: of a client
 * that is. */
uint64_t sim_net_segment_max_us(const struct sim *sim, bool prompt);

/* ---- links and places */
void sim_link_cut(struct sim *sim, unsigned from, unsigned to, bool cut);
/* Nodes (bits) on one side, the others on the other; `oneway`: only from the first to the second.
 */
void sim_partition(struct sim *sim, uint32_t nodes, bool peers, bool segment, bool oneway);
void sim_heal_links(struct sim *sim);

/* ---- sim_dial.c */
void sim_dial_tick(struct sim_node *node);
void sim_dial_look(struct sim_node *node); /* every second, as the daemon does */

/* ---- sim_ask.c */
/* struct dhcp_service_config.probe, with the node as its context. */
bool sim_ask(void *node, ipaddr ip, uint64_t ticket, const char *echo_interface);
void sim_ask_on_event(struct sim_node *node, const struct sim_event *event); /* SIM_EVENT_ASK */

#endif

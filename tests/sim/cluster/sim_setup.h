/* Forms a cluster, and builds the objects of its site. */
#ifndef TESTS_SIM_CLUSTER_SIM_SETUP_H
#define TESTS_SIM_CLUSTER_SIM_SETUP_H

#include "tests/sim/cluster/sim.h"

/* A cluster as the options say: all nodes vote, subnets, pools and hosts are there. Takes some
 * seconds of simulated time on perfect links. */
void sim_setup(struct sim *sim);
/* Destroys all nodes, and founds a cluster of one with the same subnets and pools. No fault may strike
 * meanwhile. */
void sim_setup_again(struct sim *sim);
/* The first node of the newest cluster. */
struct sim_node *sim_setup_founder(struct sim *sim);
/* Propose at a node that runs and wait; fails the run if it is not taken in time. */
void sim_must(struct sim *sim, struct sim_node *node, Pxe__Command *command,
	struct model_result *ret_result);
/* A new member joins through `sponsor`, by a token. NULL: not taken within a few seconds. */
struct sim_node *sim_join(struct sim *sim, struct sim_node *sponsor, bool witness);
/* Objects to be put; the strings and bytes are their own: not to be copied. */
struct sim_pool {
	Pxe__Put put;
	Pxe__Pool pool;
	char name[16], subnet[16];
	uint8_t first_ip[IP_BYTES_MAX], last_ip[IP_BYTES_MAX];
	unsigned first, last;
};
/* Two boards have one: in SMBIOS order and as on the wire, which is the same for these. */
void sim_client_uuid(unsigned client, uint8_t ret_uuid[16]);
struct sim_host {
	Pxe__Put put;
	Pxe__Host host;
	char name[16];
	ProtobufCBinaryData macs[SIM_HOST_MACS], client_ids[SIM_HOST_IDS], more_ip[1];
	uint8_t ip[SIM_HOST_IPS][IP_BYTES_MAX], client_id[SIM_HOST_IDS][SIM_CLIENT_IDENTITY_BYTES],
		uuid[16];
};
/* part 0: the pool; 1: a second one of half its size. */
void sim_pool_fill(
	const struct sim *sim, unsigned subnet, unsigned part, struct sim_pool *ret_pool);
/* ip 0: no reservation. */
void sim_host_fill(struct sim *sim, unsigned host, const unsigned *clients, size_t client_count,
	ipaddr ip, struct sim_host *ret_host);
/* It is recognised by the client identifiers of its clients instead of their hardware addresses. */
void sim_host_fill_ids(struct sim *sim, const unsigned *clients, struct sim_host *host);
/* It is recognised by the UUID of its client, which another client may have, too. */
void sim_host_fill_uuid(unsigned client, struct sim_host *host);
/* One more reserved address. */
void sim_host_fill_more_ip(struct sim *sim, unsigned host, ipaddr ip, struct sim_host *ret_host);
struct sim_subnet {
	Pxe__Put put;
	Pxe__Subnet subnet;
	Pxe__Quirks quirks;
	char name[16], link[16];
	uint8_t network[IP_BYTES_MAX];
};
void sim_subnet_fill(
	const struct sim *sim, unsigned at, bool shared, struct sim_subnet *ret_subnet);
ipaddr sim_ip(const struct sim *sim, unsigned subnet, unsigned host);
struct sim_address *sim_address(struct sim *sim, ipaddr ip); /* NULL: of no subnet */
bool sim_is_ipv6(const struct sim *sim, unsigned subnet);

#endif

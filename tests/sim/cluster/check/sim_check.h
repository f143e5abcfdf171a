/* The invariants of leases and service addresses. */
#ifndef TESTS_SIM_CLUSTER_CHECK_SIM_CHECK_H
#define TESTS_SIM_CLUSTER_CHECK_SIM_CHECK_H

#include "tests/sim/cluster/sim.h"

/* Who holds an address, by the ACKs that clients received. */
struct sim_holding {
	uint16_t client;   /* + 1; 0: none */
	uint64_t until_us; /* UINT64_MAX: for good */
};

/* What was told about an address, by the ACKs that left. */
struct sim_told {
	uint16_t client; /* + 1 */
	uint8_t node;    /* that told it */
	bool quorum;     /* the state holds it */
	uint64_t at_us;
	uint64_t until_us;
};

struct sim_address {
	struct sim_holding holding[SIM_HOLDERS];
	struct sim_told told;
	uint64_t hosts; /* bits: these had it as a reservation */
	/* Taken out of a pool, or given to another machine: its client may be refused it. */
	bool touched;
	/* What was told by then may end by a DECLINE of a client that asked again at once; 0: no */
	uint64_t declined_us;
	uint16_t
		reserved_for; /* number of the client, from 1, that was acknowledged it as its reservation */
};

/* ---- sim_takeover.c */
void sim_takeover_on_blow(struct sim *sim, uint32_t nodes); /* something happens to them; bits */
/* There is no peace before then. */
void sim_takeover_unquiet(struct sim *sim, uint64_t until_us);
void sim_takeover_on_has(struct sim_node *node, unsigned number, uint64_t gap_us);
void sim_takeover_on_renewed(struct sim_node *node, unsigned number);
void sim_takeover_check(struct sim *sim);

/* ---- sim_check.c */
void sim_check_reset(struct sim *sim);
/* An ACK or NAK leaves a node. awaited: it answers what the client asked last. */
void sim_check_told(struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip,
	uint32_t lease_s, bool awaited);
/* An OFFER leaves a node, to a client that may have another address. */
void sim_check_offered(
	struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip);
/* What a survivor may not have heard of is lost, but never given to anybody else [P1]. */
void sim_check_forget_told(struct sim *sim);
void sim_check_nak(struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip);
/* The node has handled a packet of the client. is_refused: it dropped that for lack of a quorum. */
void sim_check_renewal(
	struct sim *sim, struct sim_node *node, struct sim_client *client, bool is_refused);
/* The client received an ACK of what it asked for at asked_us. */
void sim_check_held(struct sim *sim, struct sim_client *client, ipaddr ip, uint64_t until_us);
/* DHCPv6: an ADVERTISE or a REPLY with this address leaves a node. */
void sim_check_assigned(
	struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip);
/* DHCPv6: a node replies to a renewal with another address. */
void sim_check_moved_away(struct sim *sim, struct sim_node *node, struct sim_client *client);
/* The client found the address in use. */
void sim_check_declined(struct sim *sim, ipaddr ip);
/* The client gives the address up. */
void sim_check_given_up(struct sim *sim, struct sim_client *client, ipaddr ip);
void sim_check_moved(struct sim *sim, const struct sim_client *client, ipaddr ip);
bool sim_check_holds(const struct sim *sim, const struct sim_client *client, ipaddr ip);
void sim_check_alarm(struct sim *sim, struct sim_node *node, const char *text);
/* Now and then: promises, answers. */
void sim_check_now(struct sim *sim);
/* The leader must know every promise, also those that isolated nodes made. */
void sim_check_leader(struct sim *sim);

/* ---- sim_check_healed.c */
/* After sim_heal(): runs on until all is well, or fails. */
void sim_check_healed(struct sim *sim);

#endif

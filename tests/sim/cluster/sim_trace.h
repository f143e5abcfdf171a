/* The trace of a run: a hash of all events, and the latest ones as text. */
#ifndef TESTS_SIM_CLUSTER_SIM_TRACE_H
#define TESTS_SIM_CLUSTER_SIM_TRACE_H

#include "tests/sim/cluster/sim_base.h"

enum sim_trace_kind {
	SIM_TRACE_START,
	SIM_TRACE_CRASH,
	SIM_TRACE_PAUSE,
	SIM_TRACE_CLOCK,
	SIM_TRACE_CUT,
	SIM_TRACE_HEAL,
	SIM_TRACE_DISK,
	SIM_TRACE_LEADER,
	SIM_TRACE_ALARM,
	SIM_TRACE_OPERATION,
	SIM_TRACE_OUTCOME,
	SIM_TRACE_ASK,
	SIM_TRACE_OFFER,
	SIM_TRACE_ACK,
	SIM_TRACE_NAK,
	SIM_TRACE_BOUND,
	SIM_TRACE_CLIENT,
	SIM_TRACE_PHASE,
	SIM_TRACE_ADDRESS,
};
struct sim_trace {
	uint64_t at_us;
	enum sim_trace_kind kind;
	int node, client; /* -1: none */
	ipaddr ip;
	uint64_t a;
	char text[120];
};
/* text: constant or short, copied. */
void sim_trace(struct sim *sim, enum sim_trace_kind kind, int node, int client, ipaddr ip,
	uint64_t a, const char *text);
void sim_trace_reset(struct sim *sim);
/* Only into the hash. */
void sim_trace_mix(struct sim *sim, uint64_t value);
/* The newest events, those that concern the address or client first named in the failure. */
void sim_trace_print(const struct sim *sim);

#endif

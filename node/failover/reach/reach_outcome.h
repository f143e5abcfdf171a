/* node/failover/reach/reach_outcome.h: does this node serve worse than another one? Pure.
 *
 *           probes fail here, and pass elsewhere             the pause has ended
 *   SOUND -------------------------------------> FAULTY <------------------------> ON TRIAL
 *     ^                                            |       probes fail again          |
 *     +--------- probes pass, or prove to be wrong +----------------------------------+
 *
 * FAULTY stands aside while there is a better node. It then has no service address at which a probe
 * could pass. Unless its own address shows the fault too, it must therefore take one again ON TRIAL.
 * The fault is reported in both states, and machines are sent to other nodes.
 */
#ifndef NODE_FAILOVER_REACH_REACH_OUTCOME_H
#define NODE_FAILOVER_REACH_REACH_OUTCOME_H

#include "proto/msg/peer.pb-c.h"
#include "store/fitness/fitness.h"

#include <stdbool.h>

/* Sets of ProbeKind. */
#define REACH_TFTP ((unsigned)PXE__PROBE_KIND__PROBE_TFTP | PXE__PROBE_KIND__PROBE_TFTP6)
#define REACH_HTTP ((unsigned)PXE__PROBE_KIND__PROBE_HTTP | PXE__PROBE_KIND__PROBE_HTTP6)
#define REACH_ALL  (REACH_TFTP | REACH_HTTP)

static inline unsigned reach_kinds_of_family(bool is6)
{
	return is6 ? PXE__PROBE_KIND__PROBE_TFTP6 | PXE__PROBE_KIND__PROBE_HTTP6
		   : PXE__PROBE_KIND__PROBE_TFTP | PXE__PROBE_KIND__PROBE_HTTP;
}

/* In rounds of half a second. */
#define REACH_CONFIRM_ROUNDS 8u
#define REACH_PAUSE_ROUNDS   60u /* before the first trial */
/* A trial ends without a result if the node gets no address for longer than moves are remembered. */
#define REACH_TRIAL_ROUNDS 400u

/* A probe that was not sent has neither passed nor failed. */
struct reach_result {
	unsigned passed, failed;
};

/* All probes of one node. */
struct reach_seen {
	struct reach_result service, own;
	bool is_doubted; /* one has failed, even if the same passed for another node */
};

struct reach_evidence {
	struct reach_seen seen;
	struct reach_result elsewhere; /* at any other node */
	unsigned refuted; /* machines get through in these ways, whatever the probes say */
	unsigned missed;  /* a machine has failed in their family, and succeeded elsewhere */
	bool is_excused;  /* the port is full, or another finding explains failed probes */
	bool is_enslaved;
	Pxe__ServeFault path_fault; /* concerning PeerStatus.pathless_subnet */
	bool other_has_path;
};

/* All zero at the start. */
struct reach_outcome {
	Pxe__ServeFault fault;
	uint64_t conditions;
	bool is_passing; /* it is probed, and no probe fails */
	unsigned failed; /* PeerStatus.failed_probes */
	Pxe__ServeFault probe_fault;
	unsigned service_proven, own_proven; /* these probes have passed at some time */
	unsigned refuted, missed;            /* until they pass again */
	unsigned failing_rounds, pathless_rounds;
	unsigned rounds; /* since the fault was last confirmed */
	unsigned trials;
};

/* What machines meet: the result at the service addresses, or without any, at the node's own. */
struct reach_result reach_seen_result(const struct reach_seen *seen);
/* The failed probes that may show a fault. The caller need examine the host only for these. */
unsigned reach_outcome_suspicion(
	const struct reach_outcome *outcome, const struct reach_seen *seen);
/* Call it in each round. */
void reach_outcome_step(struct reach_outcome *outcome, const struct reach_evidence *evidence);

#endif

/* node/files/admission/admission_limit.h: how many downloads fill this node's port. Pure.
 *
 * The speed of a link says nothing about a slower uplink, and loss or delay may arise at a machine's own
 * port. The limit therefore follows the throughput. It grows by half whenever the rate has changed,
 * which continues for as long as growing pays. While the rate stays the same, the node is saturated and
 * the limit shrinks slowly. Heavy loss makes the rate unsteady, so only a steep change counts then.
 *
 * A steady rate does not prove that the port is full, because the machines' own links may be slow. If no
 * machine has started for a while, a few more therefore start on trial. A download cannot be taken back,
 * so trials become rarer while earlier ones still run without having raised the rate.
 */
#ifndef NODE_FILES_ADMISSION_ADMISSION_LIMIT_H
#define NODE_FILES_ADMISSION_ADMISSION_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#define ADMISSION_LIMIT_FIRST 4u
#define ADMISSION_LIMIT_MAX   2048u

struct admission_trial {
	uint32_t offered; /* machines that may start now, although no slot is free */
	uint32_t running; /* downloads that trials have added to base_count */
	uint32_t base_count;
	uint64_t base_bytes_per_s; /* the rate before them */
	uint64_t idle_ms;          /* since a machine last started */
};

struct admission_limit {
	uint32_t slots;
	struct admission_trial trial;
	bool is_saturated;
	bool is_congested;             /* the downloads lose many packets */
	uint64_t capacity_bytes_per_s; /* the rate when it was saturated recently; 0: not known */

	uint64_t reference_bytes_per_s; /* with which the next measurement is compared */
	uint64_t peak_bytes_per_s;
	uint64_t measured_bytes, retransmitted_bytes, measured_ms;
	uint64_t calm_ms;   /* since all slots were last in use */
	uint64_t steady_ms; /* for which this limit has been in effect */
};

/* One interval, and the state at its end. */
struct admission_sample {
	uint64_t bytes, retransmitted_bytes, elapsed_ms;
	uint32_t used;     /* slots */
	uint32_t pressing; /* downloads that would go faster if the network let them */
	bool has_waiting;
	bool is_paced; /* which hides a congestion */
};

void admission_limit_init(struct admission_limit *limit);
void admission_limit_step(struct admission_limit *limit, const struct admission_sample *sample);
/* A machine has started. has_slot: it did so within the limit. */
void admission_limit_on_start(struct admission_limit *limit, bool has_slot);

#endif

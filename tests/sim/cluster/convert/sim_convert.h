/* The modes `convert`, `converterase` and `convertrollout`: a cluster whose state is older than the
 * previous release gets this program on every node (store/replica/replica_convert.c).
 *
 * No program for an old format is linked. A node that is held at STATE_LEVEL_MIN stands in for one, and its
 * stored state is relabelled as an old format when it gets the new program. The prefixes, log tails and
 * journals are therefore real, but the records and commands have their current form.
 */
#ifndef TESTS_SIM_CLUSTER_CONVERT_SIM_CONVERT_H
#define TESTS_SIM_CLUSTER_CONVERT_SIM_CONVERT_H

#include "tests/sim/cluster/sim_base.h"

#include "proto/msg/peer.pb-c.h"

/* What a node has reached. A fault may follow each step. */
enum sim_convert_step {
	SIM_CONVERT_LEADS_OLD, /* it leads with an unconverted state */
	SIM_CONVERT_APPENDS,   /* it has appended the entry that names the converter */
	SIM_CONVERT_KNOWS,     /* it knows that this entry is committed */
	SIM_CONVERT_WRITES,    /* it writes a converted state */
	SIM_CONVERT_STORED,    /* that state is durable */
	SIM_CONVERT_LEADS_NEW, /* it leads with that state */
};

struct model;

struct sim_conversion {
	uint32_t format;  /* as which the states are relabelled; 0: there is no conversion */
	uint64_t end_us;  /* until then, the operator still installs programs */
	unsigned strikes; /* faults that may still follow a step */
	uint8_t reached[SIM_NODES_MAX];   /* bits of enum sim_convert_step, in the node's process */
	uint64_t searched[SIM_NODES_MAX]; /* the newest entry of its log that was checked */
	const struct sim_node *interpreter; /* of the tail; NULL: none yet */
	uint64_t index;                     /* of the entry at which that node has converted */
	bool has_majority;                  /* the converted state is on most disks */
};

/* ---- sim_convert.c: the operator and the faults. The hooks do nothing in other modes. */
void sim_convert_plan(struct sim *sim); /* just before the chaos begins */
void sim_convert_on_event(struct sim *sim, const struct sim_event *event); /* SIM_EVENT_CONVERT */
void sim_convert_on_start(struct sim_node *node); /* before it opens its disk */
void sim_convert_on_turn(struct sim_node *node);
void sim_convert_on_level(void *node, uint32_t level); /* replica_config.on_level */

/* ---- sim_convert_disk.c: the disk of a node */
uint32_t sim_convert_stored_level(const struct sim_node *node);
uint64_t sim_convert_stored_index(const struct sim_node *node);
void sim_convert_relabel(struct sim_node *node, uint32_t level);
/* The stored state at that level. The caller frees it. */
struct model *sim_convert_load(const struct sim_node *node, uint32_t level);
/* Puts the state of sim_node.saved back, if the log still continues it, and forgets that copy. */
void sim_convert_rewind(struct sim_node *node);
/* Removes a digest that differs from the node's own only by the label. */
void sim_convert_on_message(const struct sim_node *node, Pxe__Envelope *envelope);

/* ---- sim_convert_check.c */
/* The node answers a machine, or adds a service address. */
void sim_convert_check_serves(const struct sim_node *node);
void sim_convert_check_alarm(const struct sim_node *node);
/* Returns true if the node leads, and has just appended the entry that names the converter. */
bool sim_convert_check_entry(struct sim_node *node);
/* The node begins to write a converted state. */
void sim_convert_check_write(const struct sim_node *node);
/* The node has a converted state. */
void sim_convert_check_majority(struct sim_node *node);
void sim_convert_check_healed(struct sim *sim);

#endif

/* proto/finding/node_state.h: the states of a node, and what each one means for the cluster [P11].
 * Pure.
 *
 * This list is the only place that classifies them. Health, `node drain` and the displays ask it.
 */
#ifndef PROTO_FINDING_NODE_STATE_H
#define PROTO_FINDING_NODE_STATE_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

/* X(identifier, NodeStatus.state, is_healthy, serves, commits). A node has the first state that applies. */
#define NODE_STATES(X)                                                                             \
	X(REMOVING, "removing", true, true, false)                                                 \
	X(REMOVED, "removed", false, false, false)                                                 \
	X(STALLED, "stalled", false, false, false)                                                 \
	X(DOWN, "down", false, false, false)                                                       \
	X(STOPPING, "stopping", false, true, false)                                                \
	X(NOT_SERVING, "not serving", false, false, false)                                         \
	X(ISOLATED, "isolated", false, true, false)                                                \
	X(HALF_CONNECTED, "half connected", false, true, true)                                     \
	X(BEHIND, "behind", false, true, false)                                                    \
	X(JOINING, "joining", true, true, false)                                                   \
	X(DRAINING, "draining", true, true, true)                                                  \
	X(STANDBY, "standby", true, true, true)                                                    \
	X(OK, "ok", true, true, true)

#define NODE_STATE_ENUM(id, name, is_healthy, serves, commits) NODE_##id,
/* NODE_UNKNOWN is a state of a later release. It is in none of the classes. */
enum node_state { NODE_STATES(NODE_STATE_ENUM) NODE_UNKNOWN };

enum cluster_health { CLUSTER_HEALTHY, CLUSTER_DEGRADED, CLUSTER_NO_QUORUM, CLUSTER_REMOVED };

#define NODE_BEHIND_MS 5000 /* a node that lags for so long is "behind" */

struct node_class {
	const char *name;
	bool is_healthy; /* it can store a change and serve machines, or an operator adds, drains or removes it */
	bool serves;  /* it is at work, or may be */
	bool commits; /* if it has a vote, it counts for a quorum, except over its bad links */
};

/* Messages carry states, roles and the health as the texts that JSON shows. Only these functions know them. */
char *node_state_name(enum node_state state);
char *cluster_health_name(enum cluster_health health);
bool node_is(const Pxe__NodeStatus *node, enum node_state state);
bool node_votes(const Pxe__NodeStatus *node);
bool cluster_is(const Pxe__Status *status, enum cluster_health health);
struct node_class node_class_of(const Pxe__NodeStatus *node);
#define NODE_CONDITIONS_BYTES 200
/* Returns the codes of its conditions, such as "firewall, stands_aside on vlan30", or "". */
char *node_conditions_text(const Pxe__NodeStatus *node, char ret_text[NODE_CONDITIONS_BYTES]);
/* These return true if that is so for one of its conditions. */
bool node_has_fault(const Pxe__NodeStatus *node);
bool node_is_out_of_service(const Pxe__NodeStatus *node);

/* Does this node help to commit a change while the node `without` is stopped? */
bool node_commits_without(const Pxe__NodeStatus *node, const char *without);
/* Is that true of a majority of all voters? */
bool node_others_commit(const Pxe__Status *status, const char *without);
struct node_voters {
	unsigned count, up;
	const Pxe__NodeStatus *down; /* one that is down or stalled; NULL: none is */
};
struct node_voters node_other_voters(const Pxe__Status *status, const Pxe__NodeStatus *node);
/* A voter stops voting only if most of the remaining ones run. Returns one that is down if too few
 * do, or NULL. */
const Pxe__NodeStatus *node_blocks_leaving(
	const Pxe__Status *status, const Pxe__NodeStatus *leaving);

#endif

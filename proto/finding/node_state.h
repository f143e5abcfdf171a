/* proto/finding/node_state.h: the states of a node, and what each one means for the cluster [P11].
 * Pure.
 *
 * This list is the only place that classifies them. Health, `node drain` and the displays ask it.
 */
#ifndef PROTO_FINDING_NODE_STATE_H
#define PROTO_FINDING_NODE_STATE_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

/* X(identifier, NodeStatus.state, is_healthy, serves, commits) */
#define NODE_STATES(X)                                                                             \
	X(OK, "ok", true, true, true)                                                              \
	X(STANDBY, "standby", true, true, true)                                                    \
	X(DRAINING, "draining", true, true, true)                                                  \
	X(JOINING, "joining", true, true, false)                                                   \
	X(REMOVING, "removing", true, true, false)                                                 \
	X(BEHIND, "behind", false, true, false)                                                    \
	X(HALF_CONNECTED, "half connected", false, true, true)                                     \
	X(ISOLATED, "isolated", false, true, false)                                                \
	X(STOPPING, "stopping", false, true, false)                                                \
	X(NOT_SERVING, "not serving", false, false, false)                                         \
	X(STALLED, "stalled", false, false, false)                                                 \
	X(DOWN, "down", false, false, false)                                                       \
	X(REMOVED, "removed", false, false, false)

#define NODE_STATE_ENUM(id, name, is_healthy, serves, commits) NODE_##id,
enum node_state { NODE_STATES(NODE_STATE_ENUM) };

#define NODE_BEHIND_MS 5000 /* a node that lags for so long is "behind" */

struct node_class {
	const char *name;
	bool is_healthy; /* it can store a change and serve machines, or an operator adds, drains or removes it */
	bool serves;  /* it is at work, or may be */
	bool commits; /* if it has a vote, it counts for a quorum, except over its bad links */
};

const char *node_state_name(enum node_state state);
/* A state of a later release, which this one does not know, is good for nothing. */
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
/* A voter stops voting only if most of the remaining ones run. Returns one that is down if too few
 * do, or NULL. */
const Pxe__NodeStatus *node_blocks_leaving(
	const Pxe__Status *status, const Pxe__NodeStatus *leaving);

#endif

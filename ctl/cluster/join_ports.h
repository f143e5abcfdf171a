/* ctl/cluster/join_ports.h: can a joining server and the nodes connect to each other? Blocks for a few
 * seconds if a firewall drops packets. */
#ifndef CTL_CLUSTER_JOIN_PORTS_H
#define CTL_CLUSTER_JOIN_PORTS_H

#include "ctl/cluster/node_setup.h"

#define JOIN_PORTS_ADVICE                                                                          \
	"On that server, `sudo pxectl doctor` tests the firewall and prints the command that opens it."

/* Before the token is used. It fails if the leader cannot be reached for replication, and warns of any
 * other port that is closed. Returns an exit code and prints the error. */
int join_ports_check(const struct ctl *ctl, const Pxe__JoinReply *survey, bool copies_images);
/* For a node that has started and has no leader. The text names the closed ports, if any. Returns true
 * if they rule out any contact. */
bool join_ports_find_obstacle(
	const char *directory, const struct node_conf *conf, char ret_text[NODE_OBSTACLE_BYTES]);

#endif

/* ctl/cluster/join_probe.h: is a joining server on the segment of the serving nodes, and can they connect
 * to each other? Sends probes, and blocks for a few seconds if they get no reply. */
#ifndef CTL_CLUSTER_JOIN_PROBE_H
#define CTL_CLUSTER_JOIN_PROBE_H

#include "ctl/cluster/node_setup.h"

#define JOIN_PORTS_ADVICE                                                                          \
	"On that server, `sudo pxectl doctor` tests the firewall and prints the command that opens it."

/* `survey` is the cluster's reply to JoinRequest.survey. CTL_OK if one of its nodes answers on the
 * interface, or if that cannot be checked; else CTL_REFUSED, with the reason printed. */
int join_segment_check(const struct ctl *ctl, const char *interface, const Pxe__JoinReply *survey);
/* Before the token is used. It fails if the leader cannot be reached for replication, and warns of any
 * other port that is closed. Returns an exit code and prints the error. */
int join_ports_check(const struct ctl *ctl, const Pxe__JoinReply *survey, bool copies_images);
/* For a node that has started and has no leader. The text names the closed ports, if any. Returns true
 * if they rule out any contact. */
bool join_ports_find_obstacle(
	const char *directory, const struct node_conf *conf, char ret_text[NODE_OBSTACLE_BYTES]);

#endif

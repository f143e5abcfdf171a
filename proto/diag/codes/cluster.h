/* proto/diag/codes/cluster.h: the cluster and its nodes. */
#ifndef PROTO_DIAG_CODES_CLUSTER_H
#define PROTO_DIAG_CODES_CLUSTER_H

#include "proto/diag/diag.h"

DIAG_CODE(
	cluster_unhealthy, "A node reports the cluster as unhealthy, and gives no reason.", "", "");
DIAG_CODE(one_voter, "The cluster has one voter.", "", "");
DIAG_CODE(two_voters, "The cluster has two voters, and needs both.",
	": pxectl cluster token create --witness", "");
DIAG_CODE(even_voters, "The cluster has an even number of voters.",
	": pxectl cluster token create --witness", "");
DIAG_CODE(no_space, "The disks of a majority are nearly full.", "", "");
DIAG_CODE(not_leader, "The node is not the leader.", "", "");
DIAG_CODE(no_successor, "No other voter can take over as leader.", "", "");
DIAG_CODE(last_node, "The node is the last one that serves clients.", "", "");
DIAG_CODE(last_voter, "The node is the last voter.", "", "");
DIAG_CODE(node_down, "A node is down.", "", "");
DIAG_CODE(node_faulty, "A node is stalled, behind or half connected, and the cause is known.", "",
	"");
DIAG_CODE(node_not_ready, "A node is in another state than ok.", "", "");
DIAG_CODE(node_isolated, "A node serves without a quorum.", "", "");
DIAG_CODE(node_not_serving, "A node does not serve machines.", "", "");
DIAG_CODE(node_conditions, "A fault affects whether a node serves machines.", "", "");
DIAG_CODE(node_behind, "A node lags behind the others.", "", "");
DIAG_CODE(node_waits_for_port, "Another program has a node's TFTP or HTTP port.", "", "");
DIAG_HARM(node_needs_own_dhcp, "A node leases its address, and the cluster is the DHCP server.", "",
	"");
DIAG_CODE(node_without_state, "A node does not have the cluster's state yet.", "", "");
DIAG_CODE(node_draining, "A node is draining.", "; to undo that: pxectl node undrain %s", "");
DIAG_CODE(node_removing, "A node is being removed.", "", "");
DIAG_CODE(node_removed, "The node was removed from the cluster.", "", "");
DIAG_CODE(node_fenced, "A recovery, or the other node of a pair, has continued without the node.",
	"", "");
DIAG_CODE(node_off_segment, "A node is not on the segment of the others.", "", "");
DIAG_CODE(node_still_answers, "The node still answers at its current address.", "", "");
DIAG_CODE(partner_answers, "The other node of a pair may still be running.",
	". Both nodes could then lease the same addresses. Repair the link between the nodes, or switch "
	"that node off and run this again",
	"");
DIAG_CODE(node_is_witness, "A witness cannot do this.", "", "");
DIAG_CODE(node_has_fallback_pool, "A node still has fallback addresses.",
	", or if it is permanently off: pxectl node remove %s --force", "");
DIAG_CODE(waits_for_node, "Something waits until a node that is down returns or is removed.",
	". Start that node, or if it is permanently off: pxectl node remove %s --force%s", "");
DIAG_CODE(leases_ending, "An isolated node cannot extend leases for much longer, or any more.",
	". Restore its links to the other nodes, or start them", "");
DIAG_CODE(node_merging, "Leases that a node granted in isolation are being merged.", "", "");
DIAG_CODE(node_out_of_memory, "The node is out of memory.", "", "");
DIAG_CODE(node_rolled_back, "Disks that went back in time prevent a quorum.", "", "");
DIAG_CODE(node_ahead, "After a rollback, a node has changes that the others lack.",
	". To keep the others' state, stop it and run pxectl node remove %s --force. To keep its "
	"state, stop all nodes and run pxectl cluster recover on it",
	"");
DIAG_CODE(state_differs, "The state of a node differs from that of the others.",
	": run pxectl node remove %s --force, check the hardware and join the node again", "");
DIAG_CODE(state_repaired, "The state of a node was damaged or differed, and was repaired.", "", "");
DIAG_CODE(node_healing, "The database of a node was damaged, and the node is copying the state.",
	"", "");
DIAG_CODE(converting, "The cluster is converting the state of an old release, or waits to do so.",
	"", "");
DIAG_CODE(disk_full, "The disk of a node is full.", "", "");
DIAG_CODE(disk_low, "A node is low on disk space.", "", "");
DIAG_CODE(clock_differs, "The clock of a node differs from the cluster's time.", "", "");
DIAG_CODE(join_caveat, "The node has joined, with a caveat.", "", "");
DIAG_CODE(
	history_unsaved, "The boot history of a node that is being removed was not saved.", "", "");
DIAG_CODE(webhook_failing, "Events do not reach the receiver of a webhook.", "", "");
DIAG_CODE(webhook_disabled, "The receiver has disabled a webhook.", "", "");
DIAG_CODE(backup_failed, "The last nightly backup has failed.", "", "");
DIAG_CODE(backup_corrupt, "A file of a backup was corrupt.", "", "");
DIAG_CODE(backup_not_pruned, "Older backups were kept, because they may still be needed.", "", "");
DIAG_CODE(token_refused, "The cluster does not accept the token of a join.", "", "");
DIAG_CODE(join_refused, "The cluster refuses a join for another reason than its token.", "", "");
DIAG_CODE(state_unreadable, "An entry of the Raft log or a snapshot is missing or cannot be read.",
	"", "");
DIAG_CODE(node_invalid, "The stored address or key of a node is invalid.", "", "");
DIAG_CODE(disk_rolled_back, "The disk of a node went back in time, and the node must catch up.", "",
	"");
DIAG_CODE(node_caught_up, "A node whose disk went back in time serves again.", "", "");
DIAG_CODE(node_cloned, "Two servers run as the same node.", "", "");
DIAG_CODE(node_moved, "A node runs at another address than its registered one.", "", "");
DIAG_CODE(space_available, "A disk that was full has enough space again.", "", "");

#endif

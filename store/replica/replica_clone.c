#include "store/replica/replica_clone.h"

#include "proto/diag/codes/cluster.h"
#include "store/replica/replica_impl.h"

void replica_set_copies(
	struct replica *r, uint64_t serving_mac, uint64_t fenced_mac, bool is_fenced)
{
	const bool is_new = is_fenced ? !r->status.is_fenced_copy
				      : fenced_mac != 0 && r->status.fenced_copy_mac == 0;

	r->status.serving_copy_mac = serving_mac;
	r->status.fenced_copy_mac = fenced_mac;
	r->status.is_fenced_copy = is_fenced;
	if (!is_new)
		return;
	/* This overrules PeerStatus.newer, by which a peer may have silenced the other one of the two. */
	r->sunk.is_replaced = is_fenced;
	replica_rollback_connect(r);
	replica_alarm(r, CODE_NAME(node_cloned),
		"another server runs as this node, with a copy of its disk and the same address. %s "
		"is fenced and serves nothing. For details, run: pxectl health",
		is_fenced ? "This server" : "The other server");
	replica_wake(r);
}

/* store/replica/replica_room.c: what is said and done when disks are nearly full
 * (store/leader/duty_room.c).
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"

bool replica_room_is_refused(const struct replica *r)
{
	if (r->raft.role == RAFT_LEADER)
		return r->refusing;
	const struct replica_member *leader = replica_find_member(r, r->raft.leader);
	return r->raft.leader != 0 && leader != NULL && leader->has_status &&
	       leader->status.refusing;
}

bool replica_room_refuses(const struct replica *r, const Pxe__Command *command)
{
	return replica_room_is_refused(r) && duty_room_adds(r->model, command);
}

static void room_lead(struct replica *r)
{
	struct duty_view view;
	Pxe__PeerStatus own;
	struct duty_room room;
	replica_sight(r, &view, &own);
	duty_room(&view, r->refusing, &room);
	if (room.refuses && !r->refusing)
		replica_alarm(r, CODE_NAME(no_space),
			"no space: only %u of %u disks have enough free space; new leases and "
			"changes are refused until a majority does: free space on the full disks",
			room.roomy, room.voters);
	else if (!room.refuses && r->refusing)
		replica_alarm(r, CODE_NAME(space_available),
			"space available again: %u of %u disks have enough free space; "
			"new leases and changes are accepted",
			room.roomy, room.voters);
	if (room.refuses != r->refusing)
		r->status_due = true;
	r->refusing = room.refuses;
	if (!room.refuses && own.short_of_room && replica_leads(r))
		replica_raft_hand_over(r, room.heir);
}

void replica_room_tick(struct replica *r)
{
	bool is_short = kv_is_short(r->kv);
	if (is_short != r->is_short) {
		r->is_short = is_short;
		r->status_due = true;
		if (is_short)
			replica_alarm(r, CODE_NAME(disk_low),
				"no space: this node's disk has only %.1f MiB left for the state; "
				"pxed exits when it is full: free some space",
				(double)kv_room_bytes(r->kv) / 1048576);
		else
			replica_alarm(r, CODE_NAME(space_available),
				"space available again: this node's disk has %.1f MiB left for the "
				"state",
				(double)kv_room_bytes(r->kv) / 1048576);
	}
	if (r->raft.role == RAFT_LEADER)
		room_lead(r);
	else
		r->refusing = false;
}

/* store/replica/replica_move.c: members that have moved while there is no quorum to record it.
 *
 * An operator states the new addresses at one node. That node dials them and repeats them in its
 * statuses, so the other members dial them too. A moved node that hears of its own move answers,
 * but only with statuses. Once the members have a quorum again, each moved one registers its
 * address (node/daemon/daemon_move.c), which ends the move. Votes and logs are not touched, and
 * nothing is stored.
 *
 * The node at the new address may be a copy of one that still runs, and the two could then give one
 * member's vote to two majorities. A member that hears the node at its registered address therefore
 * drops the move, and the moved node neither votes nor serves until every other voter dials it.
 */
#include "store/replica/replica_impl.h"

#include <stdio.h>
#include <string.h>

#define MOVE_HEARD_MS 2000 /* what a status has said counts for so long */

static bool move_is_recent(const struct replica *r, uint64_t at_ms)
{
	return at_ms != 0 && r->now_ms - at_ms < MOVE_HEARD_MS;
}

static struct replica_move *move_of(const struct replica *r, uint64_t id)
{
	struct replica_member *member = replica_find_member(r, id);
	if (id == r->config.self)
		return (struct replica_move *)&r->sunk.move;
	return member != NULL ? &member->move : NULL;
}

const char *replica_move_address(const struct replica *r, const Pxe__Member *record)
{
	const struct replica_move *move = move_of(r, record->id);
	bool applies = move != NULL && (move->is_stated || move_is_recent(r, move->heard_ms)) &&
		       strcmp(move->old_address, record->peer_address) == 0;
	return applies ? move->new_address : record->peer_address;
}

/* Returns false if the member runs at another address. */
static bool move_set(struct replica *r, const Pxe__Member *record, const char *address)
{
	const struct replica_member *member = replica_find_member(r, record->id);
	struct replica_move *move = move_of(r, record->id);
	if (move == NULL || strlen(address) >= sizeof move->new_address)
		return false;
	if (member == NULL ? strcmp(address, r->sunk.address) != 0
			   : member->live && move_is_recent(r, member->registered_ms))
		return false;
	snprintf(move->old_address, sizeof move->old_address, "%s", record->peer_address);
	snprintf(move->new_address, sizeof move->new_address, "%s", address);
	return true;
}

bool replica_move(struct replica *r, const Pxe__Member *record, const char *address)
{
	assert(r != NULL && record != NULL && address != NULL);
	replica_see_time(r);
	if (!move_set(r, record, address))
		return false;
	move_of(r, record->id)->is_stated = strcmp(address, record->peer_address) != 0;
	r->members_due = r->status_due = true;
	return true;
}

void replica_move_on_status(
	struct replica *r, struct replica_member *member, const Pxe__Envelope *envelope)
{
	bool is_registered = true;
	for (size_t i = 0; i < envelope->n_moves; i++) {
		const Pxe__Move *heard = envelope->moves[i];
		const Pxe__Member *record = model_member(r->model, heard->id);
		struct replica_move *move = record != NULL ? move_of(r, record->id) : NULL;
		if (move == NULL || strcmp(heard->old_address, record->peer_address) != 0)
			continue;
		is_registered = is_registered && heard->id != member->id;
		if (move->is_stated || !move_set(r, record, heard->new_address))
			continue;
		move->heard_ms = r->now_ms;
		move->is_stated = heard->id == r->config.self;
	}
	if (is_registered) {
		member->registered_ms = r->now_ms;
		member->move = (struct replica_move){.is_stated = false};
	}
}

bool replica_move_is_reached(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	bool by_any = false, by_all_voters = true;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];
		bool dials = member->id != 0 && member->has_status &&
			     move_is_recent(r, member->status_ms);
		if (dials && !member->status.unregistered)
			return true; /* a majority has committed this address */
		by_any = by_any || dials;
		if (member->id != 0 && !dials && raft_conf_is_voter(conf, member->id))
			by_all_voters = false;
	}
	return by_any && by_all_voters;
}

static void move_list_add(struct replica_move_list *list, uint64_t id, struct replica_move *move)
{
	Pxe__Move *entry = &list->entry[list->count];
	if (!move->is_stated)
		return;
	pxe__move__init(entry);
	entry->id = id;
	entry->old_address = move->old_address;
	entry->new_address = move->new_address;
	list->pointer[list->count++] = entry;
}

void replica_move_list(struct replica *r, struct replica_move_list *ret_list)
{
	ret_list->count = 0;
	/* This node's own move is repeated even after it was committed, for members that lag. */
	move_list_add(ret_list, r->config.self, &r->sunk.move);
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		move_list_add(ret_list, r->member[i].id, &r->member[i].move);
}

bool replica_move_is_accepted(const struct replica *r)
{
	const Pxe__Member *self = model_member(r->model, r->config.self);
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	return self != NULL && !replica_is_mute(r) &&
	       (r->sunk.move.is_stated || strcmp(self->peer_address, r->sunk.address) == 0 ||
		       model_members(r->model, member, MODEL_MEMBERS_MAX) == 1);
}

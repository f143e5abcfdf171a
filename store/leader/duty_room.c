/* store/leader/duty_room.c: before a disk is full. Pure.
 *
 * A node whose disk is nearly full says so in its status. A leader in that state hands over to a
 * voter with room. Once fewer than a majority have room, the leader refuses what adds to the state:
 * each entry would have to go to one of the disks that are nearly full, and a node whose disk is
 * full ends. What takes away and what renews a lease in place is still taken; so an operator can
 * make room by removing things, and nobody who has an address loses it. With room on a majority the
 * leader goes on by itself.
 */
#include "store/leader/duty.h"

#include "proto/msg/msg_ip.h"
#include <assert.h>
#include <string.h>

/* A renewal, or a bind that repeats one: it writes a record that is there already. */
static bool room_is_renewal(const struct model *model, const Pxe__Bind *bind)
{
	struct lease lease;
	if (bind->who == NULL)
		return false;
	return model_lease_of_ip(model, msg_ip_get(bind->ip), &lease) &&
	       lease.client_len == bind->who->client.len &&
	       memcmp(lease.client, bind->who->client.data, lease.client_len) == 0;
}

static bool room_set_adds(const Pxe__ChangeSet *set)
{
	for (size_t i = 0; set != NULL && i < set->n_parts; i++)
		if (set->parts[i]->change_case != PXE__CHANGE_SET__PART__CHANGE_REMOVE)
			return true;
	return false;
}

bool duty_room_adds(const struct model *model, const Pxe__Command *command)
{
	assert(model != NULL && command != NULL);
	switch (command->op_case) {
	case PXE__COMMAND__OP_BIND: return !room_is_renewal(model, command->bind);
	case PXE__COMMAND__OP_CHANGE_SET: return room_set_adds(command->change_set);
	case PXE__COMMAND__OP_RELEASE:
	case PXE__COMMAND__OP_DECLINE: /* an address that a stranger uses must not be offered */
	case PXE__COMMAND__OP_SWEEP:
	case PXE__COMMAND__OP_REMOVE:
	case PXE__COMMAND__OP_MEMBER_REMOVE:
	case PXE__COMMAND__OP_MEMBER_GONE:
	case PXE__COMMAND__OP_MEMBER_SET:
	case PXE__COMMAND__OP_RECOVER:
	case PXE__COMMAND__OP_LEASES_KNOWN:
	case PXE__COMMAND__OP_RESERVE_RETURN:
	case PXE__COMMAND__OP_MERGE: /* what clients were promised */
	case PXE__COMMAND__OP_SETTLE:
	case PXE__COMMAND__OP_AGREE:
	case PXE__COMMAND__OP_TAKE_OVER:
	case PXE__COMMAND__OP_JOURNAL_LOST:
	case PXE__COMMAND__OP_PLACE_MOVE: /* of a record that is there */
	case PXE__COMMAND__OP_PLACE_TAKEN:
	case PXE__COMMAND__OP_LEVEL_RAISE:
	case PXE__COMMAND__OP_TIME_CORRECT:
	case PXE__COMMAND__OP_VAULT_KEY: /* a removed node must not read what comes */
	case PXE__COMMAND__OP_VAULT_SHARE:
	case PXE__COMMAND__OP_API_KEY_CHANGE:
	case PXE__COMMAND__OP_API_KEY_END:
	case PXE__COMMAND__OP_TASK_RECORD: /* bounded; tasks also remove hosts and cancel boots */
	case PXE__COMMAND__OP_SECRET_REMOVE:
	case PXE__COMMAND__OP_BOOT_CANCEL:
	case PXE__COMMAND__OP_HOST_POWER: /* only its outcome is kept, in place of the oldest */
	case PXE__COMMAND__OP_BOOT_CLAIM: /* of a record that is there */
	case PXE__COMMAND__OP_BOOT_GIVE:
	case PXE__COMMAND__OP_IDENTIFY: /* bounded; a machine's boot waits for it */
	case PXE__COMMAND__OP_BOOT_PERMIT:
	case PXE__COMMAND__OP_ROLLOUT_CHANGE:
	case PXE__COMMAND__OP_ROLLOUT_STEP: /* it also disarms hosts, and removes old rollouts */
	case PXE__COMMAND__OP_ROLLOUT_SWITCH:
	case PXE__COMMAND__OP_BOOT_END: return false;
	case PXE__COMMAND__OP_ROLLOUT_ADD:
	case PXE__COMMAND__OP_SERIALS_KNOWN:
	case PXE__COMMAND__OP_RESERVE_GIVE:
	case PXE__COMMAND__OP_OFFER:
	case PXE__COMMAND__OP_LEASE_IMPORT:
	case PXE__COMMAND__OP_PUT:
	case PXE__COMMAND__OP_HOST_RENAME:
	case PXE__COMMAND__OP_IMAGE_STAGE:
	case PXE__COMMAND__OP_IMAGE_HELD:
	case PXE__COMMAND__OP_IMAGE_PUBLISH:
	case PXE__COMMAND__OP_IMAGE_TAG:
	case PXE__COMMAND__OP_BOOT_ONCE:
	case PXE__COMMAND__OP_HARDWARE_REPORT:
	case PXE__COMMAND__OP_SEEN:
	case PXE__COMMAND__OP_SECRET_PUT:
	case PXE__COMMAND__OP_MEMBER_JOIN:
	case PXE__COMMAND__OP_MEMBER_UPDATE:
	case PXE__COMMAND__OP__NOT_SET:
	case _PXE__COMMAND__OP__CASE_IS_INT_SIZE: return true;
	}
	return true;
}

/* Does this member's disk have room, as far as we know? */
static bool room_of(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	return peer != NULL && peer->live && !(peer->status != NULL && peer->status->short_of_room);
}

static uint64_t room_heir(const struct duty_view *view)
{
	uint64_t heir = 0, best = 0;
	for (unsigned i = 0; i < view->conf->count; i++) {
		const struct duty_peer *peer = duty_peer(view, view->conf->member[i].id);
		if (peer == NULL || peer->raft == NULL || !view->conf->member[i].voter ||
			peer->raft->match < best || !room_of(view, peer->id))
			continue;
		heir = peer->id;
		best = peer->raft->match;
	}
	return heir;
}

void duty_room(const struct duty_view *view, bool refused, struct duty_room *ret_room)
{
	assert(view != NULL && ret_room != NULL);
	struct duty_room room = {.heir = room_heir(view)};
	unsigned alive = 0;
	for (unsigned i = 0; i < view->conf->count; i++) {
		if (!view->conf->member[i].voter)
			continue;
		room.voters++;
		alive += duty_is_live(view, view->conf->member[i].id);
		room.roomy += room_of(view, view->conf->member[i].id);
	}
	/* Without a majority alive it is not the disks that are missing. */
	room.refuses = room.roomy <= room.voters / 2 && (alive > room.voters / 2 || refused);
	*ret_room = room;
}

/* store/leader/duty_place.h: placing service addresses. Pure.
 *
 * Who can have an address is judged by what the members say of themselves and by their silence: a
 * little longer than what makes a member dead for other purposes, since an address that moves is
 * answered by nobody for two seconds. Whether a member has the quorum is not asked: right after an
 * election nobody had. One that runs and could renew nothing for two seconds (PeerStatus.behind) is
 * passed over. A member that drains or stops may finish what its clients are about, but not for
 * long. A drain also waits for all advancing downloads that no other node could continue.
 *
 * Where nobody else can, who drains or is behind has the addresses after all: boots go on until the
 * last node stops.
 *
 * Shares are made equal when all has been calm for ten seconds, as after a node's return; a member
 * keeps its addresses while it is busy, but for five minutes at most: there may always be somebody
 * who downloads.
 *
 * A node that is back at once, its process began anew, does not keep its addresses while another
 * can have them: the others were told of the transfers from them, it knows none.
 *
 * In numbers: a node that is killed is silent at once, here at most 100 ms (its next status) later.
 * After 900 ms without a word (or without an answer) it is down, at the next look, at most 100 ms
 * later, its addresses are moved. Was it the leader, then the election goes on meanwhile.
 */
#ifndef STORE_DUTY_PLACE_H
#define STORE_DUTY_PLACE_H

#include "store/fitness/fitness.h"
#include "store/leader/duty.h"

/* A member that drains or stops. */
struct duty_leaving {
	uint64_t id; /* 0: free */
	uint64_t since_ms;
};

/* What a leader remembers from look to look; zeroed before the first. Times are of the host clock.
 */
struct duty_place {
	uint64_t term; /* what follows is of this leadership */
	uint64_t since_ms;
	uint64_t look_ms, listen_until_ms;
	struct duty_leaving leaving[MODEL_MEMBERS_MAX];
	uint64_t abilities; /* of all members at the last look, a digest */
	uint64_t calm_since_ms;
};

/* Can the member be given service addresses, if only as a last resort? */
bool duty_place_can_inherit(const Pxe__PeerStatus *status, struct fitness fitness);
/* By its status, is the member unable to own this service address? */
bool duty_place_is_barred(const struct model *model, const Pxe__Member *member,
	const Pxe__PeerStatus *status, const Pxe__Place *place);

/* One look. is_moving: what came out of an earlier one is not applied yet, so nothing comes out. */
void duty_place_look(struct duty_place *place, const struct duty_view *view, bool is_moving,
	struct duty_commands *commands);

#endif

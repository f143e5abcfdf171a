/* store/leader/duty_room.h: before a disk is full. Pure.
 *
 * A node whose disk is nearly full says so in its status. A leader in that state hands over to a
 * voter with room. Once fewer than a majority have room, the leader refuses what adds to the state:
 * each entry would have to go to one of the disks that are nearly full, and a node whose disk is
 * full ends. What takes away and what renews a lease in place is still taken; so an operator can
 * make room by removing things, and nobody who has an address loses it. With room on a majority the
 * leader goes on by itself.
 */
#ifndef STORE_DUTY_ROOM_H
#define STORE_DUTY_ROOM_H

#include "store/leader/duty.h"

struct duty_room {
	unsigned voters, roomy; /* of whose disks so many have room, as far as is known */
	bool refuses;           /* what adds */
	uint64_t heir;          /* the most caught up of the others with room; 0: there is none */
};

/* refused: until now. */
void duty_room(const struct duty_view *view, bool refused, struct duty_room *ret_room);
/* Does the command make the state larger? */
bool duty_room_adds(const struct model *model, const Pxe__Command *command);

#endif

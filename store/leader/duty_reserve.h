/* store/leader/duty_reserve.h: what the nodes need for times without the quorum. Pure.
 *
 *  - [R1] ReserveGive: a member that holds less than three quarters of its share of a subnet's free
 *    addresses is given the rest of it. Only one that is there to take it.
 *  - Settle: what waits until every member knows it (a hold [R5], a lease given up early) is let go
 *    once all full members have told that they do. Each tells in its statuses up to which stamp it
 *    knows everything durably and has nothing in its journal that was decided on less; it never
 *    takes that back, so a report stays true whatever becomes of the member. One that was
 *    removed by force is waited for by the clock instead [R7]. A cluster at rest has no newer
 *    stamp that anybody could know: then a Settle that settles nothing makes one.
 */
#ifndef STORE_DUTY_RESERVE_H
#define STORE_DUTY_RESERVE_H

#include "store/leader/duty.h"

/* Looks at one member, at each at most five times a second, and returns its id; 0: nobody's turn. To be asked
 * again once all that came out is applied: the model does not show before what was given. */
uint64_t duty_reserve_give(const struct duty_view *view, struct duty_commands *commands);
/* settle_ms: when the last one was proposed, host clock; 0: never. */
void duty_reserve_settle(
	const struct duty_view *view, uint64_t settle_ms, struct duty_commands *commands);

#endif

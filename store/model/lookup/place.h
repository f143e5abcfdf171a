/* store/model/lookup/place.h: which member is to have which service address. Pure.
 *
 * An address stays where it is while that member can have it. One whose member cannot goes to the
 * one with the fewest; of several to the first by a hash of member and address, so that a dead
 * node's addresses spread. Nothing else moves, unless `balance`: then one at a time, from the one
 * with the most to the one with the fewest, while they differ by two or more; one that is busy
 * loses none by that, since a download by HTTP does not survive the move. A member never gets or
 * keeps an address that it is barred from.
 *
 * A machine uses the addresses of one family, so those of the same family are counted first, and
 * the totals only break ties.
 *
 * EVPN switches suppress an address that moves five times within PLACE_WINDOW_MS. An address that
 * has moved twice in that time is therefore not balanced. If it must move a third time, it goes to
 * the member that started last, which a rolling restart has passed. If it must move again, that
 * member was restarting repeatedly, and the address goes to the one that has run longest.
 */
#ifndef STORE_MODEL_LOOKUP_PLACE_H
#define STORE_MODEL_LOOKUP_PLACE_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PLACE_WINDOW_MS  180000u
#define PLACE_MOVES_KEPT 3u

enum place_ability {
	PLACE_CANNOT,   /* dead, stopping, a witness, without a link; drained, while others can */
	PLACE_FINISHES, /* keeps what it has for now, gets nothing */
	PLACE_CAN,
};

struct place_member {
	uint64_t id; /* not 0 */
	enum place_ability ability;
	bool busy;
	bool is_last_resort; /* it takes the addresses that no PLACE_CAN member can own */
	uint64_t age_ms;     /* of its process */
	uint32_t barred;     /* bit i: machines would not reach address[i] on this member */
};

struct place_address {
	ipaddr ip;       /* host order */
	uint64_t holder; /* member; 0: none */
	unsigned moves;  /* within PLACE_WINDOW_MS */
};

/* ret_holder[i]: who is to have address[i]; 0: nobody can. */
void place_choose(const struct place_member *member, size_t member_count,
	const struct place_address *address, size_t address_count, bool balance,
	uint64_t *ret_holder);

#endif

/* node/manage/key_proxy/gate_seats.h: a loopback address for each connection, so that who sees only that can be
 * told whose it is. Pure; the gate locks it.
 */
#ifndef NODE_MANAGE_KEY_PROXY_GATE_SEATS_H
#define NODE_MANAGE_KEY_PROXY_GATE_SEATS_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stdint.h>

#define GATE_SEATS      32768u
#define GATE_SEAT_FIRST 0x7f800001u /* 127.128.0.1 */
#define GATE_SEAT_COUNT (1u << 22)

struct gate_seat {
	ipaddr ip;       /* 0: nobody yet */
	uint32_t number; /* of the newest who had it */
	bool taken;
};

/* All zero: empty. An address is remembered after its connection has ended, for what is still under
 * way, until others have taken all places. */
struct gate_seats {
	struct gate_seat seat[GATE_SEATS];
	uint32_t next;
};

/* Returns the loopback address, host byte order; 0: all are taken. */
uint32_t gate_seats_take(struct gate_seats *seats, ipaddr ip);
void gate_seats_leave(struct gate_seats *seats, uint32_t address);
/* 0: not known (any more). */
ipaddr gate_seats_find(const struct gate_seats *seats, uint32_t address);

#endif

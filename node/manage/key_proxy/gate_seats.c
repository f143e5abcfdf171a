#include "node/manage/key_proxy/gate_seats.h"

uint32_t gate_seats_take(struct gate_seats *seats, ipaddr ip)
{
	for (uint32_t tries = 0; tries < GATE_SEATS; tries++) {
		uint32_t number = seats->next++ % GATE_SEAT_COUNT;
		struct gate_seat *seat = &seats->seat[number % GATE_SEATS];
		if (!seat->taken) {
			*seat = (struct gate_seat){.number = number, .ip = ip, .taken = true};
			return GATE_SEAT_FIRST + number;
		}
	}
	return 0;
}

void gate_seats_leave(struct gate_seats *seats, uint32_t address)
{
	seats->seat[(address - GATE_SEAT_FIRST) % GATE_SEATS].taken = false;
}

ipaddr gate_seats_find(const struct gate_seats *seats, uint32_t address)
{
	uint32_t number = address - GATE_SEAT_FIRST;

	return number < GATE_SEAT_COUNT && seats->seat[number % GATE_SEATS].number == number
		       ? seats->seat[number % GATE_SEATS].ip
		       : 0;
}

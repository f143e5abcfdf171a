#include "node/files/images/fetch/plan.h"

#include "proto/base/url.h"

#include <assert.h>
#include <stdio.h>

/* 0 is the best source; 4: none at all. */
static unsigned rank(const struct plan_peer *peer, uint64_t self)
{
	if (peer->id == self || peer->ip == 0 || peer->port == 0 || !peer->full)
		return 4;
	return (peer->live ? 0u : 2u) + (peer->holds ? 0u : 1u);
}

size_t plan_sources(const struct plan_peer *peers, size_t count, uint64_t self,
	const uint8_t sha256[32], char (*ret_urls)[FETCH_URL_BYTES], size_t max)
{
	size_t used = 0;

	assert((peers != NULL || count == 0) && ret_urls != NULL);
	for (unsigned wanted = 0; wanted < 4; wanted++) {
		for (size_t i = 0; i < count && used < max; i++) {
			const struct plan_peer *peer =
				&peers[(i + sha256[0] + (size_t)self) % count];
			if (rank(peer, self) == wanted)
				url_base("http", peer->ip, peer->port, ret_urls[used++]);
		}
	}
	return used;
}

bool plan_may_publish(const struct plan_peer *peers, size_t count)
{
	size_t full = 0, holders = 0;

	for (size_t i = 0; i < count; i++) {
		if (!peers[i].full || peers[i].leaves)
			continue;
		full++;
		holders += peers[i].holds;
		if (peers[i].live && !peers[i].holds && !peers[i].no_room)
			return false;
	}
	return holders * 2 > full;
}

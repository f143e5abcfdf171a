#include "node/lease/dhcp/tables/dhcp_hold.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define TICKET_IS6 (UINT64_C(1) << 48)

void dhcp_hold_init(struct dhcp_hold *hold, size_t capacity)
{
	assert(capacity > 0 && capacity <= DHCP_HOLD_MAX && (capacity & (capacity - 1)) == 0);
	*hold = (struct dhcp_hold){
		.entry = mem_calloc(capacity, sizeof *hold->entry),
		.packets = mem_alloc(capacity * DHCP_INPUT_MAX),
		.bucket = mem_alloc(capacity * sizeof *hold->bucket),
		.capacity = capacity,
		.first_free = 0,
		.oldest = DHCP_HOLD_NONE,
		.newest = DHCP_HOLD_NONE,
	};
	for (size_t i = 0; i < capacity; i++) {
		hold->bucket[i] = DHCP_HOLD_NONE;
		hold->entry[i].older =
			i + 1 < capacity ? (uint16_t)(i + 1) : (uint16_t)DHCP_HOLD_NONE;
	}
}

void dhcp_hold_fini(struct dhcp_hold *hold)
{
	free(hold->entry);
	free(hold->packets);
	free(hold->bucket);
	*hold = (struct dhcp_hold){0};
}

static uint64_t key_hash(const struct dhcp_request *request, enum dhcp_purpose purpose)
{
	return dhcp_request_key(request, (uint32_t)purpose + 0x5eed);
}

static uint16_t *bucket_of(struct dhcp_hold *hold, uint64_t hash)
{
	return &hold->bucket[hash & (hold->capacity - 1)];
}

static uint16_t index_of(const struct dhcp_hold *hold, const struct dhcp_held *held)
{
	ptrdiff_t index = held - hold->entry;
	assert(index >= 0 && (size_t)index < hold->capacity);
	return (uint16_t)index;
}

struct dhcp_held *dhcp_hold_find(
	struct dhcp_hold *hold, const struct dhcp_request *request, enum dhcp_purpose purpose)
{
	uint64_t hash = key_hash(request, purpose);
	for (uint16_t i = *bucket_of(hold, hash); i != DHCP_HOLD_NONE;
		i = hold->entry[i].next_in_bucket) {
		struct dhcp_held *held = &hold->entry[i];
		if (held->hash == hash && held->purpose == purpose && held->is6 == request->is6 &&
			held->client_bytes == request->client_bytes &&
			memcmp(held->client, request->client, held->client_bytes) == 0)
			return held;
	}
	return NULL;
}

struct dhcp_held *dhcp_hold_add(struct dhcp_hold *hold, const struct dhcp_input *input,
	const struct dhcp_request *request, enum dhcp_purpose purpose, const struct dhcp_view *view)
{
	if (hold->first_free == DHCP_HOLD_NONE)
		return NULL;
	uint16_t index = hold->first_free;
	struct dhcp_held *held = &hold->entry[index];
	hold->first_free = held->older;
	uint64_t hash = key_hash(request, purpose);
	*held = (struct dhcp_held){
		.hash = hash,
		.added_ms = view->boot_ms,
		.due_ms = view->boot_ms,
		.generation = held->generation + 1,
		.wanted_ip = request->wanted_ip,
		.next_in_bucket = *bucket_of(hold, hash),
		.older = hold->newest,
		.newer = DHCP_HOLD_NONE,
		.client_bytes = request->client_bytes,
		.purpose = purpose,
		.is6 = request->is6,
		.bootp = request->stage == DHCP_STAGE_BOOTP,
	};
	assert(held->generation & 1);
	memcpy(held->client, request->client, request->client_bytes);
	*bucket_of(hold, hash) = index;
	if (hold->newest != DHCP_HOLD_NONE)
		hold->entry[hold->newest].newer = index;
	else
		hold->oldest = index;
	hold->newest = index;
	hold->count++;
	dhcp_hold_update(hold, held, input, view->now_ms);
	return held;
}

void dhcp_hold_mark_stranger(struct dhcp_hold *hold, struct dhcp_held *held)
{
	assert(!held->stranger && hold->strangers < hold->count);
	held->stranger = true;
	hold->strangers++;
}

void dhcp_hold_update(struct dhcp_hold *hold, struct dhcp_held *held,
	const struct dhcp_input *input, uint64_t arrival_ms)
{
	assert(input->packet_bytes <= DHCP_INPUT_MAX);
	uint8_t *copy = hold->packets + (size_t)index_of(hold, held) * DHCP_INPUT_MAX;
	if (copy != input->packet) /* it was this entry's before, and is again */
		memcpy(copy, input->packet, input->packet_bytes);
	held->input = *input;
	held->input.packet = copy;
	held->arrival_ms = arrival_ms;
}

void dhcp_hold_remove(struct dhcp_hold *hold, struct dhcp_held *held)
{
	uint16_t index = index_of(hold, held);
	assert(held->generation & 1);
	uint16_t *link = bucket_of(hold, held->hash);
	while (*link != index)
		link = &hold->entry[*link].next_in_bucket;
	*link = held->next_in_bucket;
	if (held->older != DHCP_HOLD_NONE)
		hold->entry[held->older].newer = held->newer;
	else
		hold->oldest = held->newer;
	if (held->newer != DHCP_HOLD_NONE)
		hold->entry[held->newer].older = held->older;
	else
		hold->newest = held->older;
	hold->strangers -= held->stranger;
	held->stranger = false;
	held->generation++;
	held->older = hold->first_free;
	hold->first_free = index;
	hold->count--;
}

struct dhcp_held *dhcp_hold_oldest(struct dhcp_hold *hold)
{
	return hold->oldest == DHCP_HOLD_NONE ? NULL : &hold->entry[hold->oldest];
}

struct dhcp_held *dhcp_hold_newer(struct dhcp_hold *hold, const struct dhcp_held *held)
{
	return held->newer == DHCP_HOLD_NONE ? NULL : &hold->entry[held->newer];
}

uint64_t dhcp_hold_ticket(const struct dhcp_hold *hold, const struct dhcp_held *held)
{
	return (held->is6 ? TICKET_IS6 : 0) | (uint64_t)held->generation << 16 |
	       index_of(hold, held);
}

bool dhcp_hold_ticket_is6(uint64_t ticket)
{
	return (ticket & TICKET_IS6) != 0;
}

struct dhcp_held *dhcp_hold_of_ticket(struct dhcp_hold *hold, uint64_t ticket)
{
	size_t index = ticket & UINT16_MAX;
	if (index >= hold->capacity)
		return NULL;
	struct dhcp_held *held = &hold->entry[index];
	bool same = held->generation == (uint32_t)(ticket >> 16) && (held->generation & 1);
	return same ? held : NULL;
}

#include "node/events/event_bytes.h"

#include "proto/base/arena.h"
#include "proto/base/array.h"
#include "proto/codec/msg_wire.h"

#include <stdlib.h>
#include <string.h>

#define EVENTS_PER_ARENA 64

/* 0: not whole, or more than an event may have. */
static size_t get_varint(const uint8_t *data, size_t bytes, size_t *ret_value)
{
	*ret_value = 0;
	for (size_t i = 0; i < bytes && i < 3; i++) {
		*ret_value |= (size_t)(data[i] & 0x7f) << (7 * i);
		if ((data[i] & 0x80) == 0)
			return *ret_value > 0 && *ret_value <= EVENT_BYTES_MAX ? i + 1 : 0;
	}
	return 0;
}

/* Packing into a bounded buffer saves the pass over all fields that would compute the size. */
struct packed_event {
	ProtobufCBuffer base;
	size_t bytes; /* exceeds the capacity if the event is too large */
	uint8_t data[EVENT_BYTES_MAX];
};

static void append_packed(ProtobufCBuffer *buffer, size_t bytes, const uint8_t *data)
{
	struct packed_event *packed = (struct packed_event *)buffer;

	if (bytes > 0 && packed->bytes + bytes <= sizeof packed->data)
		memcpy(packed->data + packed->bytes, data, bytes);
	packed->bytes += bytes;
}

bool event_bytes_add(struct event_bytes *bytes, const Pxe__Event *event)
{
	struct packed_event packed;

	packed.base.append = append_packed;
	packed.bytes = 0;
	pxe__event__pack_to_buffer(event, &packed.base);
	if (packed.bytes == 0 || packed.bytes > EVENT_BYTES_MAX)
		return false;
	bytes->data = array_reserve(bytes->data, bytes->bytes + packed.bytes + 4, 1);
	bytes->bytes += msg_wire_put_varint(bytes->data + bytes->bytes, packed.bytes);
	memcpy(bytes->data + bytes->bytes, packed.data, packed.bytes);
	bytes->bytes += packed.bytes;
	return true;
}

void event_bytes_fini(struct event_bytes *bytes)
{
	free(bytes->data);
	*bytes = (struct event_bytes){0};
}

size_t event_bytes_count(const uint8_t *data, size_t bytes)
{
	size_t count = 0, size, head;

	for (size_t at = 0; at < bytes; at += head + size, count++) {
		head = get_varint(data + at, bytes - at, &size);
		if (head == 0 || size > bytes - at - head)
			break;
	}
	return count;
}

size_t event_bytes_each(const uint8_t *data, size_t bytes, event_bytes_filter_fn *filter,
	bool (*visit)(void *ctx, const Pxe__Event *event), void *ctx)
{
	size_t at = 0, size, head;
	struct arena arena = {0};
	ProtobufCAllocator allocator = arena_allocator(&arena);
	bool more = true;

	for (size_t count = 1; more && at < bytes; count++) {
		head = get_varint(data + at, bytes - at, &size);
		if (head == 0 || size > bytes - at - head)
			break;
		if (filter == NULL || filter(ctx, data + at + head, size)) {
			const Pxe__Event *event =
				pxe__event__unpack(&allocator, size, data + at + head);
			if (event == NULL)
				break;
			more = visit == NULL || visit(ctx, event);
		}
		if (count % EVENTS_PER_ARENA == 0)
			arena_fini(&arena);
		at += head + size;
	}
	arena_fini(&arena);
	return at;
}

#include "proto/wire/packet/node_frame.h"

#include <assert.h>
#include <string.h>

#define MAGIC 0x70786563u

struct cursor_writer node_frame_begin(enum node_frame_kind kind, uint8_t body[NODE_FRAME_BYTES])
{
	struct cursor_writer writer;

	memset(body, 0, NODE_FRAME_BYTES);
	cursor_writer_init(&writer, body, NODE_FRAME_BYTES);
	cursor_put_u32(&writer, MAGIC);
	cursor_put_u8(&writer, (uint8_t)kind);
	return writer;
}

bool node_frame_is_kind(enum node_frame_kind kind, const uint8_t *body, size_t bytes,
	struct cursor_reader *ret_rest)
{
	cursor_reader_init(ret_rest, body, bytes);
	return cursor_u32(ret_rest) == MAGIC && cursor_u8(ret_rest) == kind;
}

void node_probe_encode(const struct node_probe *probe, uint8_t ret_body[NODE_FRAME_BYTES])
{
	struct cursor_writer writer = node_frame_begin(NODE_FRAME_PROBE, ret_body);
	uint8_t ip[IP_BYTES_MAX];
	size_t ip_bytes = ip_write(probe->ip, ip);

	cursor_put_bytes(&writer, probe->tag, sizeof probe->tag);
	cursor_put_u8(&writer, (uint8_t)ip_bytes);
	cursor_put_bytes(&writer, ip, ip_bytes);
	assert(!writer.failed);
}

bool node_probe_decode(const uint8_t *body, size_t bytes, struct node_probe *ret_probe)
{
	struct cursor_reader reader;
	struct node_probe probe;

	if (!node_frame_is_kind(NODE_FRAME_PROBE, body, bytes, &reader))
		return false;
	cursor_copy(&reader, probe.tag, sizeof probe.tag);
	size_t ip_bytes = cursor_u8(&reader);
	const uint8_t *ip = cursor_bytes(&reader, ip_bytes);

	probe.ip = reader.failed ? 0 : ip_read(ip, ip_bytes);
	if (probe.ip != 0)
		*ret_probe = probe;
	return probe.ip != 0;
}

void node_beacon_encode(const struct node_beacon *beacon, uint8_t ret_body[NODE_FRAME_BYTES])
{
	struct cursor_writer writer = node_frame_begin(NODE_FRAME_BEACON, ret_body);

	cursor_put_u64(&writer, beacon->cluster);
	cursor_put_u64(&writer, beacon->from);
	cursor_put_u64(&writer, beacon->to);
	cursor_put_u8(&writer, beacon->size);
	cursor_put_u8(&writer, 0); /* reserved */
	cursor_put_u16(&writer, beacon->mtu);
	cursor_put_u16(&writer, beacon->proven_bytes);
	for (size_t i = 0; i < NODE_SIZES; i++) {
		cursor_put_u16(&writer, beacon->sent_bytes[i]);
		cursor_put_u8(&writer, beacon->missed[i]);
	}
	cursor_put_u8(&writer, (uint8_t)(beacon->rank + 1));
	assert(!writer.failed);
}

bool node_beacon_decode(const uint8_t *body, size_t bytes, struct node_beacon *ret_beacon)
{
	struct cursor_reader reader;
	struct node_beacon beacon;

	if (!node_frame_is_kind(NODE_FRAME_BEACON, body, bytes, &reader))
		return false;
	beacon.cluster = cursor_u64(&reader);
	beacon.from = cursor_u64(&reader);
	beacon.to = cursor_u64(&reader);
	beacon.size = cursor_u8(&reader);
	(void)cursor_u8(&reader); /* reserved */
	beacon.mtu = cursor_u16(&reader);
	beacon.proven_bytes = cursor_u16(&reader);
	for (size_t i = 0; i < NODE_SIZES; i++) {
		beacon.sent_bytes[i] = cursor_u16(&reader);
		beacon.missed[i] = cursor_u8(&reader);
	}
	beacon.rank = (uint8_t)(cursor_u8(&reader) - 1);
	if (reader.failed || beacon.size > NODE_SIZES)
		return false;
	*ret_beacon = beacon;
	return true;
}

#include "node/failover/takeover/takeover_record.h"

#include <sys/param.h>

#define SLOW_BYTES (UINT64_C(1792) << 20) /* before the limit */
/* The echoed timestamp is that of the last data, which is old if the client has paused. */
#define ECHO_BEFORE_MS 600000
/* Each takeover advances TCP's clock a little. */
#define ECHO_AFTER_MS (2 * TAKEOVER_TRUST_MS)

uint32_t takeover_record_sequence(const struct takeover_record *record, uint64_t position)
{
	return record->sequence + (uint32_t)(position - record->first);
}

struct tcp_connection takeover_record_ends(const struct takeover_record *record)
{
	struct tcp_connection ends = record->ends;

	ends.numbers =
		(struct tcp_numbers){.sequence = takeover_record_sequence(record, record->position),
			.client_sequence = record->client_sequence,
			.window = record->window != 0 ? record->window : UINT16_MAX};
	return ends;
}

bool takeover_record_is_unfinished(
	const struct takeover_record *record, const struct tcp_segment *reply)
{
	uint32_t lead = reply->acknowledged - takeover_record_sequence(record, record->position);

	return reply->sequence - record->client_sequence <= UINT16_MAX &&
	       lead < record->end - record->position;
}

bool takeover_record_may_wrap(const struct takeover_record *record)
{
	return record->end - record->position > TAKEOVER_LEAD_BYTES;
}

static bool is_trusted(const struct takeover_record *record, int64_t now_ms)
{
	return !record->is_ended && now_ms - record->seen_ms < TAKEOVER_TRUST_MS &&
	       !(takeover_record_may_wrap(record) && record->is_relayed);
}

/* This test needs no local clock, which stands still while a virtual machine is paused. */
static bool is_echo_plausible(const struct takeover_record *record, const struct tcp_segment *reply)
{
	if (!record->has_timestamps || !reply->has_timestamps)
		return true;
	return reply->echo - record->timestamp + ECHO_BEFORE_MS <= ECHO_BEFORE_MS + ECHO_AFTER_MS;
}

enum takeover_verdict takeover_record_decide(const struct takeover_record *record,
	const struct tcp_segment *reply, int64_t now_ms, struct takeover_resume *ret_resume)
{
	uint32_t sent = reply->sequence - record->client_sequence; /* a FIN counts as one */
	uint32_t lead = reply->acknowledged - takeover_record_sequence(record, record->position);
	uint64_t position = record->position + lead;

	if ((reply->flags & (TCP_SEGMENT_SYN | TCP_SEGMENT_RST | TCP_SEGMENT_ACK)) !=
		TCP_SEGMENT_ACK)
		return TAKEOVER_CLOSED;
	if (sent > 1 || reply->has_data)
		return TAKEOVER_OTHER;
	/* A client that closed during the pause has given up, and needs the link for its next try. */
	if (!record->closes && (sent == 1 || (reply->flags & TCP_SEGMENT_FIN) != 0))
		return TAKEOVER_OTHER;
	if (!is_trusted(record, now_ms) || !is_echo_plausible(record, reply) ||
		lead > TAKEOVER_LEAD_BYTES || position > record->end || position == record->first)
		return TAKEOVER_DOUBTFUL;
	uint32_t window = (uint32_t)reply->window << record->client_scale;

	*ret_resume = (struct takeover_resume){.position = position,
		.held = MIN(position + MIN(reply->sacked_bytes, window), record->end),
		.window = window,
		.has_closed = sent == 1};
	return TAKEOVER_CONTINUE;
}

static bool is_newer(
	const struct takeover_record *stored, const struct takeover_record *arrived, bool is_direct)
{
	if (arrived->id != stored->id)
		return is_direct;
	if (arrived->generation != stored->generation)
		return arrived->generation > stored->generation;
	if (arrived->is_ended || stored->is_ended)
		return !stored->is_ended;
	return arrived->position > stored->position ||
	       (is_direct && arrived->position == stored->position);
}

bool takeover_record_merge(
	struct takeover_record *stored, const struct takeover_record *arrived, bool is_direct)
{
	uint64_t known = arrived->id == stored->id ? stored->position : 0;

	if (!is_newer(stored, arrived, is_direct))
		return false;
	*stored = *arrived;
	stored->position = MAX(known, arrived->position);
	return true;
}

bool takeover_record_is_confusable(uint32_t old, uint32_t client_sequence)
{
	/* Either connection may or may not have sent its FIN. */
	return client_sequence - old + 1 <= 2;
}

uint64_t takeover_record_pace(const struct takeover_record *record, uint64_t at, unsigned step_ms)
{
	uint64_t unhindered = record->limit - MIN(record->limit, SLOW_BYTES);
	uint64_t slowly = at + SLOW_BYTES * step_ms / (TAKEOVER_CONNECTED_MS + TAKEOVER_PROMISE_MS);

	if (record->limit >= record->end)
		return record->end;
	return MIN(record->limit, MAX(unhindered, slowly));
}

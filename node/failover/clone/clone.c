#include "node/failover/clone/clone.h"

#include "proto/base/array_value.h"
#include "proto/wire/cursor.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#define CLONE_PERIOD_MS 1000
/* A server with a new card may be a copy whose switch port is about to forward. */
#define CLONE_NEW_CARD_PERIOD_MS 250
#define CLONE_TAG_BYTES          16
#define CLONE_TAG_AT             (NODE_FRAME_BYTES - CLONE_TAG_BYTES)

struct clone_frame {
	uint64_t challenge, echo;
	bool has_evidence; /* of a copy; without it, the sender wants a reply at once */
	struct clone_claim claim;
};

static void clone_sign(const struct clone *clone, const uint8_t *body, uint8_t *ret_tag)
{
	crypto_generichash(
		ret_tag, CLONE_TAG_BYTES, body, CLONE_TAG_AT, clone->key, sizeof clone->key);
}

static bool clone_decode(
	const struct clone *clone, const uint8_t *body, size_t bytes, struct clone_frame *ret_frame)
{
	struct cursor_reader reader;
	uint8_t tag[CLONE_TAG_BYTES];

	if (bytes < NODE_FRAME_BYTES || !node_frame_is_kind(NODE_FRAME_CLONE, body, bytes, &reader))
		return false;
	clone_sign(clone, body, tag);
	if (sodium_memcmp(tag, body + CLONE_TAG_AT, sizeof tag) != 0)
		return false;
	ret_frame->challenge = cursor_u64(&reader);
	ret_frame->echo = cursor_u64(&reader);
	ret_frame->has_evidence = cursor_u8(&reader) != 0;
	ret_frame->claim.has_recorded_card = cursor_u8(&reader) != 0;
	ret_frame->claim.incarnation = cursor_u64(&reader);
	ret_frame->claim.lot = cursor_u32(&reader);
	ret_frame->claim.is_fenced = cursor_u8(&reader) != 0;
	cursor_copy(&reader, ret_frame->claim.mac, sizeof ret_frame->claim.mac);
	return true;
}

bool clone_is_heard(const struct clone *clone, uint64_t within_ms, uint64_t now_ms)
{
	return clone->other_ms != 0 && now_ms - clone->other_ms < within_ms;
}

uint64_t clone_due_ms(const struct clone *clone)
{
	const bool is_settled = clone->own.has_recorded_card || clone->own.is_fenced;

	if (clone->sent_count == 0)
		return 0;
	if (clone->owes_reply)
		return clone->sent_ms + CLONE_REPLY_MS;
	return clone->sent_ms + (is_settled ? CLONE_PERIOD_MS : CLONE_NEW_CARD_PERIOD_MS);
}

void clone_send(
	struct clone *clone, uint64_t random, uint64_t now_ms, uint8_t ret_body[NODE_FRAME_BYTES])
{
	struct cursor_writer writer = node_frame_begin(NODE_FRAME_CLONE, ret_body);

	/* The lot is drawn this late so that a copy of the running process draws another one. */
	if (clone->echo != 0 && clone->own.lot == 0)
		clone->own.lot = (uint32_t)random;
	clone->challenge[clone->sent_count++ % CLONE_CHALLENGES] = random;
	clone->sent_ms = now_ms;
	clone->owes_reply = false;
	cursor_put_u64(&writer, random);
	cursor_put_u64(&writer, clone->echo);
	cursor_put_u8(&writer, clone_is_heard(clone, CLONE_GONE_MS, now_ms));
	cursor_put_u8(&writer, clone->own.has_recorded_card);
	cursor_put_u64(&writer, clone->own.incarnation);
	cursor_put_u32(&writer, clone->own.lot);
	cursor_put_u8(&writer, clone->own.is_fenced);
	cursor_put_bytes(&writer, clone->own.mac, sizeof clone->own.mac);
	assert(!writer.failed);
	clone_sign(clone, ret_body, ret_body + CLONE_TAG_AT);
}

static bool clone_has_sent(const struct clone *clone, uint64_t challenge)
{
	return ARRAY_HAS(clone->challenge, MIN(clone->sent_count, CLONE_CHALLENGES), challenge);
}

static bool clone_outranks(const struct clone_claim *other, const struct clone_claim *own)
{
	if (other->is_fenced)
		return false;
	if (other->has_recorded_card != own->has_recorded_card)
		return other->has_recorded_card;
	if (other->incarnation != own->incarnation)
		return other->incarnation < own->incarnation;
	return other->lot > own->lot;
}

bool clone_receive(struct clone *clone, const uint8_t *body, size_t bytes, uint64_t now_ms)
{
	struct clone_frame frame;

	if (!clone_decode(clone, body, bytes, &frame) || clone_has_sent(clone, frame.challenge))
		return false;
	/* Two fenced copies have nothing to decide. */
	if (clone->own.is_fenced && frame.claim.is_fenced)
		return false;
	clone->echo = frame.challenge;
	if (!frame.has_evidence || (!clone->own.is_fenced && !frame.claim.is_fenced))
		clone->owes_reply = true;
	if (!clone_has_sent(clone, frame.echo))
		return false;
	clone->other = frame.claim;
	clone->other_ms = now_ms;
	if (!clone->own.is_fenced && clone_outranks(&frame.claim, &clone->own))
		clone->own.is_fenced = clone->owes_reply = true;
	return true;
}

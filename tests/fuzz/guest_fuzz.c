/* Any bytes from a guest, alone and after a valid introduction, whose fields they may replace. Only an
 * introduction with the issued receipt is accepted, within the limits of size and rate. */
#include "store/transport/transport_guest.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define GUEST 3

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_accepted(struct transport_guests *guests, const struct receipt *issued,
	const uint8_t *bytes, size_t count)
{
	static uint64_t now_ms;

	now_ms += TRANSPORT_GUEST_GAP_MS;
	assert(transport_guest_unpack(guests, GUEST + 1, now_ms, bytes, count) == NULL);
	Pxe__Envelope *envelope = transport_guest_unpack(guests, GUEST, now_ms, bytes, count);

	if (envelope == NULL)
		return false;
	assert(count <= TRANSPORT_GUEST_BYTES && envelope->from == GUEST);
	assert(envelope->body_case == PXE__ENVELOPE__BODY_INTRODUCTION &&
		envelope->introduction != NULL);
	assert(envelope->returned_receipt.len == sizeof *issued);
	assert(memcmp(envelope->returned_receipt.data, issued, sizeof *issued) == 0);
	assert(transport_guest_unpack(guests, GUEST, now_ms + 1, bytes, count) == NULL);
	pxe__envelope__free_unpacked(envelope, NULL);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct transport_guests guests = {.issuer = {{1}}, .first_id = GUEST};
	struct receipt issued =
		receipt_make(&guests.issuer, GUEST, &(struct receipt_facts){.applied = 9});
	Pxe__Envelope valid = PXE__ENVELOPE__INIT;
	Pxe__Roster roster = PXE__ROSTER__INIT;

	valid.from = GUEST;
	valid.body_case = PXE__ENVELOPE__BODY_INTRODUCTION;
	valid.introduction = &roster;
	valid.returned_receipt = (ProtobufCBinaryData){sizeof issued, (uint8_t *)&issued};
	uint8_t *bytes = mem_alloc(pxe__envelope__get_packed_size(&valid) + size);
	const size_t count = pxe__envelope__pack(&valid, bytes);

	memcpy(bytes + count, data, size);
	assert(is_accepted(&guests, &issued, bytes, count));
	(void)is_accepted(&guests, &issued, bytes, count + size);
	(void)is_accepted(&guests, &issued, data, size);
	free(bytes);
	return 0;
}

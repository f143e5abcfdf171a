#include "store/transport/transport_guest.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define USER_PREFIX  "guest:"
#define RECOVERY_IDS 100 /* that a recovery skips: MEMBER_IDS_SKIPPED of the model */

/* Returns NULL if the id is not admitted. A key is computed when it is first needed. */
static struct transport_guest *find_guest(struct transport_guests *guests, uint64_t id)
{
	const uint64_t joins = (id - guests->first_id) % RECOVERY_IDS;
	const uint64_t at = (id - guests->first_id) / RECOVERY_IDS * TRANSPORT_GUEST_JOINS + joins;
	uint8_t secret_key[32];

	if (guests->first_id == 0 || joins >= TRANSPORT_GUEST_JOINS || at >= TRANSPORT_GUESTS)
		return NULL;
	struct transport_guest *guest = &guests->slot[at];

	if (guest->id != id) {
		*guest = (struct transport_guest){.id = id};
		receipt_guest_key(&guests->issuer, id, secret_key);
		crypto_scalarmult_base(guest->public_key, secret_key);
		sodium_memzero(secret_key, sizeof secret_key);
	}
	return guest;
}

bool transport_guest_allow(
	struct transport_guests *guests, const uint8_t key[32], char ret_user_id[64])
{
	for (unsigned i = 0; i < TRANSPORT_GUESTS / TRANSPORT_GUEST_JOINS * RECOVERY_IDS; i++) {
		const struct transport_guest *guest = find_guest(guests, guests->first_id + i);

		if (guest != NULL && sodium_memcmp(guest->public_key, key, 32) == 0) {
			snprintf(ret_user_id, 64, USER_PREFIX "%" PRIu64, guest->id);
			return true;
		}
	}
	return false;
}

uint64_t transport_guest_id(const char *user_id)
{
	return strncmp(user_id, USER_PREFIX, strlen(USER_PREFIX)) == 0
		       ? strtoull(user_id + strlen(USER_PREFIX), NULL, 10)
		       : 0;
}

Pxe__Envelope *transport_guest_unpack(struct transport_guests *guests, uint64_t id, uint64_t now_ms,
	const uint8_t *bytes, size_t count)
{
	struct transport_guest *guest = find_guest(guests, id);

	if (guest == NULL || count > TRANSPORT_GUEST_BYTES || now_ms < guest->next_ms)
		return NULL;
	guest->next_ms = now_ms + TRANSPORT_GUEST_GAP_MS;
	Pxe__Envelope *envelope = pxe__envelope__unpack(NULL, count, bytes);

	if (envelope == NULL)
		return NULL;
	const struct receipt *receipt =
		receipt_from_bytes(envelope->returned_receipt.data, envelope->returned_receipt.len);

	if (envelope->from == id && envelope->body_case == PXE__ENVELOPE__BODY_INTRODUCTION &&
		receipt != NULL && receipt_is_genuine(&guests->issuer, id, receipt))
		return envelope;
	pxe__envelope__free_unpacked(envelope, NULL);
	return NULL;
}

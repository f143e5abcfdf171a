/* store/transport/receipt.h: a node's own proof of how far its state had come. Pure.
 *
 * A node gives each member a receipt with every status. The member stores the newest one and returns it.
 * Only the issuer can make or verify a receipt, so it can believe one that is ahead of its disk.
 *
 * A receipt also holds the member's guest key. With that CURVE key, the member can reach an issuer that
 * was rolled back to before the member joined (transport_guest.h).
 */
#ifndef STORE_TRANSPORT_RECEIPT_H
#define STORE_TRANSPORT_RECEIPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct receipt_facts {
	uint64_t epoch, applied, incarnation;
	uint64_t sole_incarnation; /* of the last process that led as the only voter; 0: none */
};

/* As it is sent and stored. */
struct receipt {
	uint8_t facts[4][8]; /* little endian */
	uint8_t guest_key[32];
	uint8_t mac[16];
};

struct receipt_issuer {
	uint8_t key[32]; /* secret */
};

/* It depends on nothing in the database, so it survives a rollback or loss of that. */
struct receipt_issuer receipt_issuer_of(const uint8_t secret_key[32], uint64_t self);
/* The secret half of the guest key of the member `holder`. */
void receipt_guest_key(const struct receipt_issuer *issuer, uint64_t holder, uint8_t ret_key[32]);
struct receipt receipt_make(
	const struct receipt_issuer *issuer, uint64_t holder, const struct receipt_facts *facts);
/* Borrows the bytes. Returns NULL if they have another size. */
const struct receipt *receipt_from_bytes(const uint8_t *bytes, size_t count);
/* Verifies nothing. */
struct receipt_facts receipt_read(const struct receipt *receipt);
bool receipt_is_genuine(
	const struct receipt_issuer *issuer, uint64_t holder, const struct receipt *receipt);

#endif

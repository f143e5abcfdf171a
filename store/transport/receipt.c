#include "store/transport/receipt.h"

#include "proto/base/little_endian.h"

#include <sodium.h>

_Static_assert(sizeof(struct receipt) == 80, "a receipt has no padding");

struct receipt_issuer receipt_issuer_of(const uint8_t secret_key[32], uint64_t self)
{
	struct receipt_issuer issuer;

	crypto_kdf_derive_from_key(issuer.key, sizeof issuer.key, self, "receipts", secret_key);
	return issuer;
}

void receipt_guest_key(const struct receipt_issuer *issuer, uint64_t holder, uint8_t ret_key[32])
{
	crypto_kdf_derive_from_key(ret_key, 32, holder, "guestkey", issuer->key);
}

/* The MAC covers the guest key, and thereby the holder's id. */
struct receipt receipt_make(
	const struct receipt_issuer *issuer, uint64_t holder, const struct receipt_facts *facts)
{
	struct receipt receipt;

	little_endian_put(receipt.facts[0], facts->epoch, 8);
	little_endian_put(receipt.facts[1], facts->applied, 8);
	little_endian_put(receipt.facts[2], facts->incarnation, 8);
	little_endian_put(receipt.facts[3], facts->sole_incarnation, 8);
	receipt_guest_key(issuer, holder, receipt.guest_key);
	crypto_generichash(receipt.mac, sizeof receipt.mac, (const uint8_t *)&receipt,
		offsetof(struct receipt, mac), issuer->key, sizeof issuer->key);
	return receipt;
}

const struct receipt *receipt_from_bytes(const uint8_t *bytes, size_t count)
{
	return count == sizeof(struct receipt) ? (const struct receipt *)bytes : NULL;
}

struct receipt_facts receipt_read(const struct receipt *receipt)
{
	return (struct receipt_facts){.epoch = little_endian_64(receipt->facts[0]),
		.applied = little_endian_64(receipt->facts[1]),
		.incarnation = little_endian_64(receipt->facts[2]),
		.sole_incarnation = little_endian_64(receipt->facts[3])};
}

bool receipt_is_genuine(
	const struct receipt_issuer *issuer, uint64_t holder, const struct receipt *receipt)
{
	const struct receipt_facts facts = receipt_read(receipt);
	const struct receipt expected = receipt_make(issuer, holder, &facts);

	return sodium_memcmp(&expected, receipt, sizeof expected) == 0;
}

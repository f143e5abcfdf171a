#include "store/transport/receipt.h"

#include <sodium.h>

_Static_assert(sizeof(struct receipt) == 80, "a receipt has no padding");

static void put_number(uint64_t value, uint8_t ret_bytes[8])
{
	for (unsigned i = 0; i < 8; i++)
		ret_bytes[i] = (uint8_t)(value >> 8 * i);
}

static uint64_t get_number(const uint8_t bytes[8])
{
	uint64_t value = 0;

	for (unsigned i = 0; i < 8; i++)
		value |= (uint64_t)bytes[i] << 8 * i;
	return value;
}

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

	put_number(facts->epoch, receipt.facts[0]);
	put_number(facts->applied, receipt.facts[1]);
	put_number(facts->incarnation, receipt.facts[2]);
	put_number(facts->sole_incarnation, receipt.facts[3]);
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
	return (struct receipt_facts){.epoch = get_number(receipt->facts[0]),
		.applied = get_number(receipt->facts[1]),
		.incarnation = get_number(receipt->facts[2]),
		.sole_incarnation = get_number(receipt->facts[3])};
}

bool receipt_is_genuine(
	const struct receipt_issuer *issuer, uint64_t holder, const struct receipt *receipt)
{
	const struct receipt_facts facts = receipt_read(receipt);
	const struct receipt expected = receipt_make(issuer, holder, &facts);

	return sodium_memcmp(&expected, receipt, sizeof expected) == 0;
}

#include "store/blob/blob.h"

#include <assert.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

struct blob_hash {
	gnutls_hash_hd_t handle;
};

struct blob_hash *blob_hash_new(void)
{
	struct blob_hash *hash = malloc(sizeof *hash);

	if (hash == NULL || gnutls_hash_init(&hash->handle, GNUTLS_DIG_SHA256) != 0)
		abort();
	return hash;
}

void blob_hash_update(struct blob_hash *hash, const void *data, size_t bytes)
{
	assert(hash != NULL && (data != NULL || bytes == 0));
	if (bytes > 0 && gnutls_hash(hash->handle, data, bytes) != 0)
		abort();
}

void blob_hash_final(struct blob_hash *hash, uint8_t ret_sha256[32])
{
	assert(hash != NULL && ret_sha256 != NULL);
	gnutls_hash_deinit(hash->handle, ret_sha256);
	free(hash);
}

/* A bijection. */
static uint64_t mix(uint64_t value)
{
	value *= 0x9e3779b97f4a7c15u;
	return value ^ value >> 32;
}

/* Four independent lanes keep the multiplier busy; the incomplete last 32 bytes seed them. A change
 * of one word always changes the result. */
uint64_t blob_checksum(const uint8_t sha256[32], const uint8_t *data, size_t bytes)
{
	uint64_t word[4] = {0}, key, a, b, c, d;
	size_t whole = bytes - bytes % sizeof word;

	memcpy(&key, sha256 + sizeof key, sizeof key);
	memcpy(word, data + whole, bytes - whole);
	a = mix(word[0] ^ key);
	b = mix(word[1] ^ ~key);
	c = mix(word[2] ^ bytes);
	d = mix(word[3]);
	for (size_t at = 0; at < whole; at += sizeof word) {
		memcpy(word, data + at, sizeof word);
		a = mix(a ^ word[0]);
		b = mix(b ^ word[1]);
		c = mix(c ^ word[2]);
		d = mix(d ^ word[3]);
	}
	return mix(mix(mix(a ^ b) ^ c) ^ d);
}

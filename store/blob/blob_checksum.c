#include "store/blob/blob.h"

#include <string.h>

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

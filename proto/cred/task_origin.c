#include "proto/cred/task_origin.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

void task_origin_sign(const uint8_t secret[32], const uint8_t key[32], const char *address,
	char ret_origin[TASK_ORIGIN_BYTES])
{
	static const char purpose[] = "origin of a task";
	crypto_generichash_state state;
	uint8_t signature[16];
	char hex[2 * sizeof signature + 1];

	crypto_generichash_init(&state, secret, 32, sizeof signature);
	crypto_generichash_update(&state, (const uint8_t *)purpose, sizeof purpose);
	crypto_generichash_update(&state, key, 32);
	crypto_generichash_update(&state, (const uint8_t *)address, strlen(address));
	crypto_generichash_final(&state, signature, sizeof signature);
	sodium_memzero(&state, sizeof state);
	snprintf(ret_origin, TASK_ORIGIN_BYTES, "%.*s %s", TEXT_IP_BYTES - 1, address,
		text_hex_format(signature, sizeof signature, hex, sizeof hex));
}

bool task_origin_verify(const uint8_t secret[32], const uint8_t key[32], const char *origin,
	char ret_address[TEXT_IP_BYTES])
{
	char address[TEXT_IP_BYTES], expected[TASK_ORIGIN_BYTES];

	snprintf(address, sizeof address, "%.*s", (int)strcspn(origin, " "), origin);
	task_origin_sign(secret, key, address, expected);
	if (strlen(origin) != strlen(expected) ||
		sodium_memcmp(origin, expected, strlen(expected)) != 0)
		return false;
	memcpy(ret_address, address, strlen(address) + 1);
	return true;
}

#include "node/boot/boot_ticket.h"

#include "proto/base/text.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX     "tkt."
#define HASH_BYTES 16

void boot_ticket_encode(const uint8_t key[BOOT_TICKET_KEY_BYTES], const char *host,
	const struct boot_ticket *ticket, char ret_text[BOOT_TICKET_BYTES])
{
	size_t bytes = (size_t)snprintf(ret_text, BOOT_TICKET_BYTES, PREFIX "%" PRIx64 ".%.23s.",
		ticket->armed_ms, ticket->boot);
	crypto_generichash_state state;
	uint8_t hash[HASH_BYTES];

	crypto_generichash_init(&state, key, BOOT_TICKET_KEY_BYTES, sizeof hash);
	crypto_generichash_update(&state, (const uint8_t *)host, strlen(host) + 1);
	crypto_generichash_update(&state, (const uint8_t *)ret_text, bytes);
	crypto_generichash_final(&state, hash, sizeof hash);
	sodium_memzero(&state, sizeof state);
	text_hex_format(hash, sizeof hash, ret_text + bytes, BOOT_TICKET_BYTES - bytes);
}

/* Parsing may be lax, because only the exact encoding of the result is accepted. */
bool boot_ticket_decode(const uint8_t key[BOOT_TICKET_KEY_BYTES], const char *host,
	const char *text, struct boot_ticket *ret_ticket)
{
	struct boot_ticket ticket = {0};
	char expected[BOOT_TICKET_BYTES], *end;

	if (strncmp(text, PREFIX, strlen(PREFIX)) != 0)
		return false;
	ticket.armed_ms = strtoull(text + strlen(PREFIX), &end, 16);
	if (*end != '.' || ticket.armed_ms == 0)
		return false;
	snprintf(ticket.boot, sizeof ticket.boot, "%.*s", (int)strcspn(end + 1, "."), end + 1);
	boot_ticket_encode(key, host, &ticket, expected);
	if (strlen(text) != strlen(expected) || sodium_memcmp(text, expected, strlen(text)) != 0)
		return false;
	*ret_ticket = ticket;
	return true;
}

void boot_ticket_encode_try(const Pxe__OnceTry *last, char ret_text[BOOT_TICKET_BYTES])
{
	snprintf(ret_text, BOOT_TICKET_BYTES, "try.%" PRIu64 ".%" PRIu32, last->armed_ms,
		last->number);
}

bool boot_ticket_decode_try(const char *text, uint64_t *ret_armed_ms, uint32_t *ret_number)
{
	char armed[24], number[12], rest;
	uint64_t armed_ms, value;

	if (sscanf(text, "try.%20[0-9].%10[0-9]%c", armed, number, &rest) != 2 ||
		text_u64_parse(armed, UINT64_MAX, &armed_ms) != 0 ||
		text_u64_parse(number, UINT32_MAX, &value) != 0)
		return false;
	*ret_armed_ms = armed_ms;
	*ret_number = (uint32_t)value;
	return true;
}

/* The time has at least 11 digits, so a file such as "tkt.cfg" keeps its name. Whatever precedes the
 * prefix is irrelevant: a program may log the slash escaped. */
void boot_ticket_redact(char *text)
{
	while ((text = strstr(text, PREFIX)) != NULL) {
		size_t bytes;

		text += strlen(PREFIX);
		if (strspn(text, "0123456789abcdef") < 11)
			continue;
		bytes = strspn(text, "0123456789abcdef.");
		memmove(text, text + bytes, strlen(text + bytes) + 1);
	}
}

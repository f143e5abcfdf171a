#include "node/manage/key_proxy/gate_hello.h"

#include <sodium.h>
#include <string.h>

#define VERSION_AT   10
#define MECHANISM_AT 12
#define COMMAND_AT   GATE_GREETING_BYTES
/* In HELLO, after its frame's two bytes. */
#define CLIENT_KEY_AT (COMMAND_AT + 2 + 80)
#define NONCE_AT      (CLIENT_KEY_AT + 32)
#define BOX_AT        (NONCE_AT + 8)
#define BOX_BYTES     80

_Static_assert(BOX_AT + BOX_BYTES == GATE_HELLO_BYTES, "HELLO ends with the box");

void gate_greeting(uint8_t ret_greeting[GATE_GREETING_BYTES])
{
	memset(ret_greeting, 0, GATE_GREETING_BYTES);
	ret_greeting[0] = 0xff;
	ret_greeting[8] = 1;
	ret_greeting[9] = 0x7f;
	ret_greeting[VERSION_AT] = 3;
	ret_greeting[VERSION_AT + 1] = 1;
	memcpy(ret_greeting + MECHANISM_AT, "CURVE", 5);
}

/* As far as there are bytes. */
static int has(const uint8_t *data, size_t bytes, size_t at, const void *expected, size_t length)
{
	size_t there = bytes <= at ? 0 : bytes - at < length ? bytes - at : length;

	return there == 0 || memcmp(data + at, expected, there) == 0;
}

enum gate_hello gate_hello_look(const uint8_t *data, size_t bytes)
{
	static const uint8_t mechanism[20] = "CURVE", frame[8] = "\x04\xc8\x05HELLO";

	if (!has(data, bytes, 0, "\xff", 1) || (bytes > 9 && (data[9] & 1) == 0) ||
		(bytes > VERSION_AT && data[VERSION_AT] < 3) ||
		!has(data, bytes, MECHANISM_AT, mechanism, sizeof mechanism) ||
		!has(data, bytes, COMMAND_AT, frame, sizeof frame))
		return GATE_HELLO_FOREIGN;
	return bytes < GATE_HELLO_BYTES ? GATE_HELLO_MORE : GATE_HELLO_WHOLE;
}

int gate_hello_is_for(const uint8_t *data, const uint8_t secret_key[32])
{
	uint8_t nonce[crypto_box_NONCEBYTES], clear[BOX_BYTES - crypto_box_MACBYTES];

	memcpy(nonce, "CurveZMQHELLO---", 16);
	memcpy(nonce + 16, data + NONCE_AT, 8);
	return crypto_box_open_easy(clear, data + BOX_AT, BOX_BYTES, nonce, data + CLIENT_KEY_AT,
		       secret_key) == 0;
}

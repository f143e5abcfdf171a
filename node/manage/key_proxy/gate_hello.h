/* node/manage/key_proxy/gate_hello.h: which server key a client of CurveZMQ expects, by the first bytes that it
 * sends. Pure.
 *
 *   greeting, 64 bytes (ZMTP 3.1, RFC 37) -> HELLO, 202 bytes with its frame (CurveZMQ, RFC 26)
 *
 * HELLO ends with a box of zeros from the client's short-term key to the server's key: it opens with
 * that key alone.
 */
#ifndef NODE_MANAGE_KEY_PROXY_GATE_HELLO_H
#define NODE_MANAGE_KEY_PROXY_GATE_HELLO_H

#include <stddef.h>
#include <stdint.h>

#define GATE_GREETING_BYTES 64
#define GATE_HELLO_BYTES    (GATE_GREETING_BYTES + 202)

enum gate_hello {
	GATE_HELLO_MORE, /* so far it is one */
	GATE_HELLO_WHOLE,
	GATE_HELLO_FOREIGN, /* another protocol, or not encrypted */
};

/* What a server with these keys says first. */
void gate_greeting(uint8_t ret_greeting[GATE_GREETING_BYTES]);
enum gate_hello gate_hello_look(const uint8_t *data, size_t bytes);
/* Is the HELLO (GATE_HELLO_BYTES, with the greeting) for this key? */
int gate_hello_is_for(const uint8_t *data, const uint8_t secret_key[32]);

#endif

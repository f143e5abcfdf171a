/* node/manage/key_proxy/gate.h: one TCP port for several server keys.
 *
 * A ZeroMQ socket has one key for each address that it is bound to. While the cluster's API key is
 * changed, clients that know the old one and clients that know the new one come to the same port. So
 * a thread takes their connections, reads which key they expect (gate_hello.h), connects them to the
 * address on the loopback interface that has it, and from then on copies bytes both ways. It has no
 * part in who may ask what.
 *
 *   client --> IP:7441 --> gate: HELLO is for key K --> 127.0.0.1:port of K --> ZeroMQ socket
 *
 * While there is one key, nothing needs to be read: clients come straight to the ZeroMQ socket. Both
 * listen at the port (SO_REUSEPORT), and the kernel is told who gets new connections.
 *
 * Who says no HELLO within three seconds is sent away; so is whoever has an unknown key. An idle
 * connection costs two descriptors and less than a kilobyte.
 *
 * Edge file. One thread of its own; the functions are for the loop thread, and none blocks.
 */
#ifndef NODE_MANAGE_KEY_PROXY_GATE_H
#define NODE_MANAGE_KEY_PROXY_GATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GATE_DOORS_MAX 2
#define GATE_KEYS_MAX  16

struct gate;

struct gate_key {
	uint8_t secret_key[32];
	uint16_t port[GATE_DOORS_MAX]; /* on 127.0.0.1, of each door; 0: not there */
};

struct gate *gate_new(void);
/* Listen at "IP:PORT" or "[IP]:PORT", before gate_start(). 0 or negative errno. */
int gate_listen(struct gate *gate, unsigned door, const char *address);
/* Another socket that listens there, for ZMQ_USE_FD: one at a time. Negative errno. */
int gate_direct(const struct gate *gate, unsigned door);
/* New connections go to that one from now on, or to the gate. False: they all go to the gate. */
bool gate_steer(const struct gate *gate, unsigned door, bool direct);
/* From now on these; connections stand as they are. */
void gate_set_keys(struct gate *gate, const struct gate_key *keys, size_t count);
int gate_start(struct gate *gate);
void gate_close(struct gate *gate); /* NULL: nothing. Ends the connections */

/* The inner socket sees all clients at loopback addresses, each at another one: where a client comes
 * from, by that. False: it did not come through the gate. */
bool gate_client(struct gate *gate, const char *inner, char *ret_address, size_t address_bytes);

#endif

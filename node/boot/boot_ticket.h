/* node/boot/boot_ticket.h: the proof that a request belongs to one boot with secrets [P9]. Pure.
 *
 *   tkt.ARMED_MS.BOOT.HASH    in hexadecimal; BOOT is empty if the loader does not know the number
 *
 * HASH is a keyed BLAKE2b of the host's name and the rest of the ticket. A ticket names its boot, so
 * any node can verify it, even one whose state lags, and nothing is stored. Whether that boot is
 * still in progress is decided by the log.
 *
 * In the URLs of any other one-time boot, a token stands in the ticket's place. It proves nothing:
 *
 *   try.ARMED_MS.NUMBER       in decimal
 */
#ifndef NODE_BOOT_BOOT_TICKET_H
#define NODE_BOOT_BOOT_TICKET_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

#define BOOT_TICKET_SECRET    "boot/ticket" /* the key's name in the vault */
#define BOOT_TICKET_KEY_BYTES 32
#define BOOT_TICKET_BYTES     80 /* of the text, with its NUL */

/* The boot that a ticket is for: Once.armed_ms and Once.boot. */
struct boot_ticket {
	uint64_t armed_ms; /* 0: there is no ticket */
	char boot[24];
};

void boot_ticket_encode(const uint8_t key[BOOT_TICKET_KEY_BYTES], const char *host,
	const struct boot_ticket *ticket, char ret_text[BOOT_TICKET_BYTES]);

/* False, with *ret_ticket untouched, unless the text was encoded with this key for this host. The
 * comparison takes constant time. */
bool boot_ticket_decode(const uint8_t key[BOOT_TICKET_KEY_BYTES], const char *host,
	const char *text, struct boot_ticket *ret_ticket);

void boot_ticket_encode_try(const Pxe__OnceTry *last, char ret_text[BOOT_TICKET_BYTES]);
/* False, with the outputs untouched, unless the text is a token. */
bool boot_ticket_decode_try(const char *text, uint64_t *ret_armed_ms, uint32_t *ret_number);

/* Removes the tickets from the URLs and paths in a text, in place; "tkt." remains. */
void boot_ticket_redact(char *text);

#endif

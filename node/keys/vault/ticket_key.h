/* node/keys/vault/ticket_key.h: creates the key of boot tickets (node/boot/boot_ticket.h).
 *
 * The key exists only in clusters that have a profile with secrets. Loop thread.
 */
#ifndef NODE_KEYS_VAULT_TICKET_KEY_H
#define NODE_KEYS_VAULT_TICKET_KEY_H

#include "node/keys/vault/vault.h"

/* The command that the leader must propose, or NULL; the caller frees it. A key that was lost in a
 * restore is replaced. ret_text describes the change. */
Pxe__Command *ticket_key_next(
	struct vault *vault, const struct model *model, char *ret_text, size_t text_bytes);

#endif

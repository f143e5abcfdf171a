/* node/keys/vault/host_key.h: the SSH host keys of diskless machines. Pure, but uses the heap.
 *
 * No key is stored. Each is derived from the cluster's key for tickets (node/boot/boot_ticket.h), the host's name, and the
 * value of the secret HOST_KEY_SEED if that is set. A change of the derivation would change every machine's key.
 */
#ifndef NODE_KEYS_VAULT_HOST_KEY_H
#define NODE_KEYS_VAULT_HOST_KEY_H

#include "node/boot/boot_ticket.h"

#include <stddef.h>
#include <stdint.h>

#define HOST_KEY_SEED         "ssh_host_seed"
#define HOST_KEY_PUBLIC_BYTES 96

struct host_key {
	uint8_t pair[64]; /* Ed25519: the seed, then the public key */
};

/* The caller wipes the result. */
void host_key_derive(const uint8_t cluster_key[BOOT_TICKET_KEY_BYTES], const char *name,
	const uint8_t *seed, size_t seed_bytes, struct host_key *ret_key);
/* "ssh-ed25519 BASE64" */
char *host_key_public(const struct host_key *key, char ret_text[HOST_KEY_PUBLIC_BYTES]);
/* The private key file, in the format of OpenSSH's PROTOCOL.key. The caller wipes and frees it. */
char *host_key_private(const struct host_key *key);

#endif

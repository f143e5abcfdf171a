/* node/keys/vault/vault_keys.h: the data keys of the vault: the newest, and those before it that secrets
 * are still sealed with. Pure but for heap memory and chance.
 */
#ifndef NODE_KEYS_VAULT_VAULT_KEYS_H
#define NODE_KEYS_VAULT_VAULT_KEYS_H

#include "store/model/model.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VAULT_KEY_BYTES 32

struct vault_key {
	uint64_t generation;
	uint8_t key[VAULT_KEY_BYTES];
};

/* The newest first. All zero: none. */
struct vault_keys {
	struct vault_key *list;
	size_t count;
};

void vault_keys_fini(struct vault_keys *keys);
/* NULL: it is not there. */
const uint8_t *vault_keys_find(const struct vault_keys *keys, uint64_t generation);
/* Open the copy that is for this node key. False: there is none, or it is no copy; keys are none. */
bool vault_keys_open(const Pxe__Vault *vault, const uint8_t public_key[32],
	const uint8_t secret_key[32], struct vault_keys *ret_keys);

/* A new key for the members that stay. `keys` are the ones of before, those that no secret needs are
 * left out. A heap message. */
Pxe__Vault *vault_keys_renew(const struct model *model, const struct vault_keys *keys);
/* The newest key, for this member. A heap message. */
Pxe__VaultCopy *vault_keys_copy(const struct vault_keys *keys, const Pxe__Member *member);

/* Seal with the newest key; heap bytes, MODEL_SECRET_SEAL_BYTES more. The name is sealed as well. */
ProtobufCBinaryData vault_keys_seal(
	const struct vault_keys *keys, const char *name, const void *data, size_t bytes);
/* Clear bytes of box->len - MODEL_SECRET_SEAL_BYTES. False: it was not sealed so. */
bool vault_keys_unseal(const uint8_t key[VAULT_KEY_BYTES], const char *name,
	const ProtobufCBinaryData *box, uint8_t *ret_data);

#endif

/* node/keys/vault/cluster_key.h: the keys of the cluster's API, as a node has them: the one that clients are
 * told, and those of before that are still good (store/model/apply/apply_api_key.c). Pure but for chance.
 */
#ifndef NODE_KEYS_VAULT_CLUSTER_KEY_H
#define NODE_KEYS_VAULT_CLUSTER_KEY_H

#include "node/keys/vault/vault.h"

#define CLUSTER_KEY_KEEP_MAX_MS (UINT64_C(90) * 86400 * 1000)
#define CLUSTER_KEY_REMOVAL_MS                                                                     \
	(UINT64_C(86400) * 1000) /* ... when a node was removed that knows it */

struct cluster_key {
	uint8_t public_key[32], secret_key[32];
};

/* Those that are good at now_ms and whose secret is known here; the current one first, if it is.
 * `own`: the pair that this node came with. */
size_t cluster_key_live(struct vault *vault, const struct model *model, uint64_t now_ms,
	const struct cluster_key *own, struct cluster_key ret_keys[MODEL_API_KEYS_MAX]);

/* The command that puts a new key in place of `current`; of the caller. Errors as vault_seal(). */
int cluster_key_change(struct vault *vault, const struct cluster_key *current,
	uint64_t old_until_ms, bool removal, Pxe__Command **ret_command);

/* What the leader is to propose: a new key after a removal, the end of old ones. NULL: nothing. */
Pxe__Command *cluster_key_next(struct vault *vault, const struct model *model, uint64_t now_ms,
	const struct cluster_key *own, char *ret_text, size_t text_bytes);

#endif

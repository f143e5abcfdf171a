/* node/keys/vault/vault.h: secrets that the nodes share, and tell nobody.
 *
 * A secret (a password, a key of another service) is replicated as every record of the state, but
 * sealed with the cluster's data key, which only its members have: each gets a copy for its own node
 * key (Vault in proto/msg/records.proto). No list, `-o json`, export, event, audit or log shows one.
 *
 *   clear bytes -> vault_seal() -> Command -> log -> every node's state -> vault_open() -> clear bytes
 *
 * **A feature that has a secret** (the vault is daemon->vault, and admin_config.vault)
 * - gives it a name "KIND/OBJECT", its own KIND ("power/n07", "webhook/ops"), and keeps in its object
 *   at most that there is one;
 * - takes the clear text by an AdminRequest (it came encrypted, or over the unix socket), in a field
 *   that no reply and no object has; seals it at once, proposes the command as any other
 *   (replica_propose(); admin_audit() first), frees it by pxe__command__free_unpacked(), and wipes the
 *   request's bytes by sodium_memzero(). The clear text must be in no command;
 * - opens it where it is used, on the loop thread: never early, never to keep. Threads get a copy;
 * - looks again when vault_serial() has changed, if it holds something made of a secret;
 * - removes it by Command.secret_remove, or with its object: in store/model, who drops the object
 *   drops the record RECORD_SECRET of that name by mutate_remove().
 *
 * A secret has at most VAULT_SECRET_MAX bytes; there are 1100 at most, and a login for each host.
 *
 * **The data key** is looked after by the leader, by vault_next(): it makes the first one, gives a
 * copy to who has joined, and a new key to those who stay when somebody was removed; then it seals
 * the secrets anew. Who was removed knows what there was, and reads nothing that is set later.
 * A node that is to leave with the only copy shares it first: until then it stays a member.
 *
 * A backup contains the sealed secrets. A restored cluster can open them if its node has the key of a
 * former member, or if the backup has a copy of the data key (vault_export_key()). Otherwise they are
 * lost (-ENOKEY), and `pxectl status` names them.
 *
 * Pure but for heap memory and chance (libsodium): who proposes is node/daemon/daemon_vault.c.
 * Loop thread only.
 */
#ifndef NODE_KEYS_VAULT_VAULT_H
#define NODE_KEYS_VAULT_VAULT_H

#include "store/model/model.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VAULT_SECRET_MAX MODEL_SECRET_BYTES_MAX

struct vault;

struct vault_config {
	uint64_t self;             /* member id */
	const uint8_t *public_key; /* of the node, 32 bytes each; copied */
	const uint8_t *secret_key;
	void *ctx;
	const struct model *(*model)(void *ctx); /* as it is now */
};

struct vault *vault_new(const struct vault_config *config);
void vault_free(struct vault *vault); /* NULL: nothing */

/* The command that sets the secret; of the caller. Negative errno, to be told by vault_error():
 * -EAGAIN: this node has no data key yet; -EMSGSIZE. Its verdict is CONFLICT when
 * a node was removed at that moment: seal it again. */
int vault_seal(struct vault *vault, const char *name, const void *data, size_t bytes,
	Pxe__Command **ret_command);

/* 0, and the clear bytes. Wipe them after use. -ENOENT: there is no such secret; -EAGAIN: as above;
 * -ENOKEY: nobody can open it any more, it must be set again. */
int vault_open(struct vault *vault, const char *name, uint8_t ret_data[VAULT_SECRET_MAX],
	size_t *ret_bytes);

/* The same for a record of the durable state, with the keys that the loop has seen last. Any thread. */
int vault_open_record(struct vault *vault, const Pxe__Secret *secret,
	uint8_t ret_data[VAULT_SECRET_MAX], size_t *ret_bytes);

/* Returns the newest data key, encrypted for `public_key`. The caller frees it. It is empty if this node has
 * no data key, or the public key is invalid. */
ProtobufCBinaryData vault_export_key(struct vault *vault, const uint8_t public_key[32]);

/* In words, for an operator. */
const char *vault_error(int error);

/* Grows whenever a secret may open to something else than before. */
uint64_t vault_serial(const struct vault *vault);
/* From replica_config.on_record. */
void vault_on_record(struct vault *vault, const uint8_t *key, size_t key_bytes);

/* Names of the secrets that nobody can open any more: how many; the first `max` are in ret_names,
 * borrowed from the state. */
size_t vault_lost(struct vault *vault, const char **ret_names, size_t max);
/* Is this one of them? Does not open it. */
bool vault_is_lost(struct vault *vault, const char *name);

/* What this node is to propose for the vault now, if anything; of the caller. `leader`: 0 if none is
 * known. ret_text says in a few words what it is for, "" if that is no news. */
Pxe__Command *vault_next(struct vault *vault, uint64_t leader, char *ret_text, size_t text_bytes);

#endif

#include "node/keys/vault/vault_keys.h"

#include "proto/base/mem.h"
#include "proto/value/edit_message.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/state/secret_map.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_BYTES   crypto_aead_xchacha20poly1305_ietf_ABYTES
#define OLDER_BYTES (8 + VAULT_KEY_BYTES) /* generation, most significant byte first; key */
#define OLDER_NAME  " older keys"         /* no secret is called so */

_Static_assert(NONCE_BYTES + TAG_BYTES == MODEL_SECRET_SEAL_BYTES, "what sealing adds");

void vault_keys_fini(struct vault_keys *keys)
{
	if (keys->list != NULL)
		sodium_memzero(keys->list, keys->count * sizeof keys->list[0]);
	free(keys->list);
	*keys = (struct vault_keys){.count = 0};
}

const uint8_t *vault_keys_find(const struct vault_keys *keys, uint64_t generation)
{
	for (size_t i = 0; i < keys->count; i++)
		if (keys->list[i].generation == generation)
			return keys->list[i].key;
	return NULL;
}

/* ---- sealing */

/* How much of its name a secret's seal covers. A host's name is left out of "var/NAME/HOST", so
 * that the model can rename a host without opening its secrets. */
static size_t sealed_name_bytes(const char *name)
{
	const char *host = model_var_secret_host(name);

	return strlen(name) - (host != NULL ? strlen(host) : 0);
}

ProtobufCBinaryData vault_keys_seal(
	const struct vault_keys *keys, const char *name, const void *data, size_t bytes)
{
	ProtobufCBinaryData box = {.len = NONCE_BYTES + bytes + TAG_BYTES};

	assert(keys->count > 0);
	box.data = mem_calloc(1, box.len);
	randombytes_buf(box.data, NONCE_BYTES);
	crypto_aead_xchacha20poly1305_ietf_encrypt(box.data + NONCE_BYTES, NULL, data, bytes,
		(const uint8_t *)name, sealed_name_bytes(name), NULL, box.data, keys->list[0].key);
	return box;
}

bool vault_keys_unseal(const uint8_t key[VAULT_KEY_BYTES], const char *name,
	const ProtobufCBinaryData *box, uint8_t *ret_data)
{
	return box->len >= NONCE_BYTES + TAG_BYTES &&
	       crypto_aead_xchacha20poly1305_ietf_decrypt(ret_data, NULL, NULL,
		       box->data + NONCE_BYTES, box->len - NONCE_BYTES, (const uint8_t *)name,
		       sealed_name_bytes(name), box->data, key) == 0;
}

/* ---- the keys of before, in the newest one */

static void read_older(struct vault_keys *keys, const ProtobufCBinaryData *older)
{
	size_t bytes =
		older->len > NONCE_BYTES + TAG_BYTES ? older->len - NONCE_BYTES - TAG_BYTES : 0;
	uint8_t *clear = mem_calloc(1, bytes);

	if (bytes > 0 && vault_keys_unseal(keys->list[0].key, OLDER_NAME, older, clear)) {
		for (size_t at = 0; at + OLDER_BYTES <= bytes; at += OLDER_BYTES) {
			struct vault_key *key = &keys->list[keys->count++];
			for (size_t i = 0; i < 8; i++)
				key->generation = key->generation << 8 | clear[at + i];
			memcpy(key->key, clear + at + 8, VAULT_KEY_BYTES);
		}
	}
	sodium_memzero(clear, bytes);
	free(clear);
}

bool vault_keys_open(const Pxe__Vault *vault, const uint8_t public_key[32],
	const uint8_t secret_key[32], struct vault_keys *ret_keys)
{
	struct vault_keys keys = {.count = 0};

	for (size_t i = 0; i < vault->n_copies && keys.count == 0; i++) {
		const Pxe__VaultCopy *copy = vault->copies[i];
		if (copy->public_key.len != 32 ||
			memcmp(copy->public_key.data, public_key, 32) != 0 ||
			copy->box.len != VAULT_KEY_BYTES + crypto_box_SEALBYTES)
			continue;
		keys.list =
			mem_calloc(1, (1 + vault->older.len / OLDER_BYTES) * sizeof keys.list[0]);
		if (crypto_box_seal_open(keys.list[0].key, copy->box.data, copy->box.len,
			    public_key, secret_key) != 0) {
			vault_keys_fini(&keys);
			break;
		}
		keys.list[0].generation = vault->generation;
		keys.count = 1;
		read_older(&keys, &vault->older);
	}
	*ret_keys = keys;
	return keys.count > 0;
}

/* ---- a new one */

/* A secret may be on its way that is sealed with the newest. */
static bool is_needed(const struct model *model, const struct vault_keys *keys, size_t index)
{
	uint64_t generation = keys->list[index].generation;
	size_t end = secret_map_end_of(model, generation);

	return index == 0 || (end > 0 && secret_map_at(model, end - 1)->generation == generation);
}

static ProtobufCBinaryData write_older(
	const struct model *model, const struct vault_keys *keys, const struct vault_keys *now)
{
	uint8_t *clear = mem_calloc(1, keys->count * OLDER_BYTES);
	ProtobufCBinaryData older = {.len = 0};
	size_t bytes = 0;

	for (size_t i = 0; i < keys->count; i++) {
		if (!is_needed(model, keys, i))
			continue;
		for (size_t j = 0; j < 8; j++)
			clear[bytes + j] = (uint8_t)(keys->list[i].generation >> (56 - 8 * j));
		memcpy(clear + bytes + 8, keys->list[i].key, VAULT_KEY_BYTES);
		bytes += OLDER_BYTES;
	}
	if (bytes > 0)
		older = vault_keys_seal(now, OLDER_NAME, clear, bytes);
	sodium_memzero(clear, bytes);
	free(clear);
	return older;
}

Pxe__VaultCopy *vault_keys_copy(const struct vault_keys *keys, const Pxe__Member *member)
{
	Pxe__VaultCopy *copy = edit_new(&pxe__vault_copy__descriptor);

	assert(keys->count > 0 && member->public_key.len == 32);
	copy->public_key = (ProtobufCBinaryData){32, mem_dup(member->public_key.data, 32)};
	copy->box.len = VAULT_KEY_BYTES + crypto_box_SEALBYTES;
	copy->box.data = mem_calloc(1, copy->box.len);
	crypto_box_seal(copy->box.data, keys->list[0].key, VAULT_KEY_BYTES, copy->public_key.data);
	return copy;
}

Pxe__Vault *vault_keys_renew(const struct model *model, const struct vault_keys *keys)
{
	const Pxe__Vault *old = model_vault(model);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	struct vault_key first = {.generation = (old == NULL ? 0 : old->generation) + 1};
	const struct vault_keys now = {.list = &first, .count = 1};
	Pxe__Vault *vault = edit_new(&pxe__vault__descriptor);

	vault->generation = first.generation;
	randombytes_buf(first.key, sizeof first.key);
	vault->copies = mem_calloc(1, count * sizeof(void *));
	for (size_t i = 0; i < count; i++)
		if (!members[i]->removing)
			vault->copies[vault->n_copies++] = vault_keys_copy(&now, members[i]);
	vault->older = write_older(model, keys, &now);
	sodium_memzero(&first, sizeof first);
	return vault;
}

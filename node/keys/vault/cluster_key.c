#include "node/keys/vault/cluster_key.h"

#include "proto/base/mem.h"
#include "proto/msg/msg_oneof.h"
#include "proto/value/edit_message.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

static bool find(struct vault *vault, ProtobufCBinaryData public_key, const struct cluster_key *own,
	struct cluster_key *ret_key)
{
	char name[MODEL_API_SECRET_BYTES];
	uint8_t secret[VAULT_SECRET_MAX];
	size_t bytes;
	bool found = false;

	if (public_key.len != 32)
		return false;
	memcpy(ret_key->public_key, public_key.data, 32);
	if (memcmp(own->public_key, public_key.data, 32) == 0) {
		memcpy(ret_key->secret_key, own->secret_key, 32);
		return true;
	}
	model_api_secret_name(public_key.data, name);
	if (vault != NULL && vault_open(vault, name, secret, &bytes) == 0) {
		found = bytes == 32;
		memcpy(ret_key->secret_key, secret, 32);
		sodium_memzero(secret, sizeof secret);
	}
	return found;
}

size_t cluster_key_live(struct vault *vault, const struct model *model, uint64_t now_ms,
	const struct cluster_key *own, struct cluster_key ret_keys[MODEL_API_KEYS_MAX])
{
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__ApiKeys *keys = model_api_keys(model);
	size_t count = 0;

	if (settings == NULL) { /* it has just joined */
		ret_keys[0] = *own;
		return 1;
	}
	count += find(vault, settings->api_public_key, own, &ret_keys[count]);
	for (size_t i = 0; keys != NULL && i < keys->n_old && count < MODEL_API_KEYS_MAX; i++)
		if (now_ms < keys->old[i]->until_ms)
			count += find(vault, keys->old[i]->public_key, own, &ret_keys[count]);
	return count;
}

/* ---- a new one */

/* Sealed, out of the command that would set it alone. */
static int seal(struct vault *vault, const struct cluster_key *key, Pxe__Secret **ret_secret)
{
	char name[MODEL_API_SECRET_BYTES];
	Pxe__Command *command;
	int result;

	model_api_secret_name(key->public_key, name);
	result = vault_seal(vault, name, key->secret_key, 32, &command);
	if (result != 0)
		return result;
	*ret_secret = command->secret_put->secret;
	command->secret_put->secret = NULL;
	pxe__command__free_unpacked(command, NULL);
	return 0;
}

int cluster_key_change(struct vault *vault, const struct cluster_key *current,
	uint64_t old_until_ms, bool removal, Pxe__Command **ret_command)
{
	Pxe__Command *command = edit_new(&pxe__command__descriptor);
	Pxe__ApiKeyChange *change = edit_new(&pxe__api_key_change__descriptor);
	struct cluster_key next;
	int result;

	command->op_case = PXE__COMMAND__OP_API_KEY_CHANGE;
	command->api_key_change = change;
	crypto_box_keypair(next.public_key, next.secret_key);
	change->from_public_key = (ProtobufCBinaryData){32, mem_dup(current->public_key, 32)};
	change->public_key = (ProtobufCBinaryData){32, mem_dup(next.public_key, 32)};
	change->old_until_ms = old_until_ms;
	change->removal = removal;
	change->secrets = mem_calloc(1, 2 * sizeof *change->secrets);
	result = seal(vault, &next, &change->secrets[0]);
	change->n_secrets += result == 0;
	if (result == 0)
		result = seal(vault, current, &change->secrets[1]);
	change->n_secrets += result == 0;
	sodium_memzero(&next, sizeof next);
	if (result == 0)
		*ret_command = command;
	else
		pxe__command__free_unpacked(command, NULL);
	return result;
}

/* ---- the leader's */

static bool has_ended(const Pxe__ApiKeys *keys, uint64_t now_ms)
{
	for (size_t i = 0; i < keys->n_old; i++)
		if (keys->old[i]->until_ms <= now_ms)
			return true;
	return false;
}

Pxe__Command *cluster_key_next(struct vault *vault, const struct model *model, uint64_t now_ms,
	const struct cluster_key *own, char *ret_text, size_t text_bytes)
{
	const Pxe__ApiKeys *keys = model_api_keys(model);
	const Pxe__Settings *settings = model_settings(model);
	struct cluster_key current;
	Pxe__Command *command = NULL;

	ret_text[0] = '\0';
	if (keys == NULL || settings == NULL)
		return NULL;
	if (keys->known_outside && model_vault_is_tight(model) &&
		find(vault, settings->api_public_key, own, &current)) {
		if (cluster_key_change(vault, &current, now_ms + CLUSTER_KEY_REMOVAL_MS, true,
			    &command) == 0) {
			snprintf(ret_text, text_bytes,
				"the cluster's API key was replaced because a removed node knew "
				"it; pxectl learns the new key if it is used within 24 h");
		}
		sodium_memzero(&current, sizeof current);
		return command;
	}
	const Pxe__ApiKeyEnd ended = PXE__API_KEY_END__INIT;
	const Pxe__Command end = msg_command(&ended.base);

	return has_ended(keys, model_stamp_ms(model)) ? msg_copy(&end.base) : NULL;
}

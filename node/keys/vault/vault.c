#include "node/keys/vault/vault.h"

#include "node/keys/vault/vault_keys.h"
#include "proto/base/mem.h"
#include "proto/value/edit_message.h"
#include "store/model/state/record.h"
#include "store/model/state/secret_map.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

struct vault {
	struct vault_config config;
	uint8_t public_key[32], secret_key[32];
	struct vault_keys keys;
	pthread_mutex_t keys_lock; /* to change them, or to read them on another thread */
	/* Of the state's record that was looked at last: it is opened once. */
	uint64_t generation;
	size_t copies;
	uint64_t serial;
};

struct vault *vault_new(const struct vault_config *config)
{
	struct vault *vault = mem_calloc(1, sizeof *vault);

	assert(config->model != NULL);
	vault->config = *config;
	memcpy(vault->public_key, config->public_key, 32);
	memcpy(vault->secret_key, config->secret_key, 32);
	vault->config.public_key = vault->config.secret_key = NULL;
	vault->serial = 1;
	pthread_mutex_init(&vault->keys_lock, NULL);
	return vault;
}

void vault_free(struct vault *vault)
{
	if (vault == NULL)
		return;
	vault_keys_fini(&vault->keys);
	pthread_mutex_destroy(&vault->keys_lock);
	sodium_memzero(vault, sizeof *vault);
	free(vault);
}

/* The keys as the state has them now. */
static const struct vault_keys *look(struct vault *vault)
{
	const Pxe__Vault *now = model_vault(vault->config.model(vault->config.ctx));
	uint64_t generation = now == NULL ? 0 : now->generation;
	size_t copies = now == NULL ? 0 : now->n_copies;

	if (generation == vault->generation && (vault->keys.count > 0 || copies == vault->copies))
		return &vault->keys;
	pthread_mutex_lock(&vault->keys_lock);
	vault_keys_fini(&vault->keys);
	vault->generation = generation;
	vault->copies = copies;
	if (now != NULL)
		(void)vault_keys_open(now, vault->public_key, vault->secret_key, &vault->keys);
	pthread_mutex_unlock(&vault->keys_lock);
	return &vault->keys;
}

/* ---- secrets */

static Pxe__Command *new_command(Pxe__Command__OpCase op)
{
	Pxe__Command *command = edit_new(&pxe__command__descriptor);

	command->op_case = op;
	return command;
}

static Pxe__Command *put_command(
	const struct vault_keys *keys, const char *name, const void *data, size_t bytes)
{
	Pxe__Command *command = new_command(PXE__COMMAND__OP_SECRET_PUT);
	Pxe__Secret *secret = edit_new(&pxe__secret__descriptor);

	command->secret_put = edit_new(&pxe__secret_put__descriptor);
	command->secret_put->secret = secret;
	secret->name = mem_strdup(name);
	secret->generation = keys->list[0].generation;
	secret->box = vault_keys_seal(keys, name, data, bytes);
	return command;
}

int vault_seal(struct vault *vault, const char *name, const void *data, size_t bytes,
	Pxe__Command **ret_command)
{
	const struct vault_keys *keys = look(vault);

	if (bytes > VAULT_SECRET_MAX)
		return -EMSGSIZE;
	if (keys->count == 0)
		return -EAGAIN;
	*ret_command = put_command(keys, name, data, bytes);
	return 0;
}

static int open_secret(const struct vault_keys *keys, const Pxe__Secret *secret,
	uint8_t ret_data[VAULT_SECRET_MAX], size_t *ret_bytes)
{
	const uint8_t *key = vault_keys_find(keys, secret->generation);

	if (keys->count == 0)
		return -EAGAIN;
	if (key == NULL || secret->box.len > VAULT_SECRET_MAX + MODEL_SECRET_SEAL_BYTES ||
		!vault_keys_unseal(key, secret->name, &secret->box, ret_data))
		return -ENOKEY;
	*ret_bytes = secret->box.len - MODEL_SECRET_SEAL_BYTES;
	return 0;
}

int vault_open(struct vault *vault, const char *name, uint8_t ret_data[VAULT_SECRET_MAX],
	size_t *ret_bytes)
{
	const Pxe__Secret *secret = model_secret(vault->config.model(vault->config.ctx), name);

	return secret == NULL ? -ENOENT : open_secret(look(vault), secret, ret_data, ret_bytes);
}

int vault_open_record(struct vault *vault, const Pxe__Secret *secret,
	uint8_t ret_data[VAULT_SECRET_MAX], size_t *ret_bytes)
{
	pthread_mutex_lock(&vault->keys_lock);
	const int err = vault->keys.count > 0 && secret->generation > vault->keys.list[0].generation
				? -EAGAIN
				: open_secret(&vault->keys, secret, ret_data, ret_bytes);

	pthread_mutex_unlock(&vault->keys_lock);
	return err;
}

ProtobufCBinaryData vault_export_key(struct vault *vault, const uint8_t public_key[32])
{
	const struct vault_keys *keys = look(vault);
	uint8_t box[VAULT_KEY_BYTES + crypto_box_SEALBYTES];

	if (keys->count == 0 ||
		crypto_box_seal(box, keys->list[0].key, VAULT_KEY_BYTES, public_key) != 0)
		return (ProtobufCBinaryData){0};
	return (ProtobufCBinaryData){sizeof box, mem_dup(box, sizeof box)};
}

const char *vault_error(int error)
{
	switch (error) {
	case -ENOENT: return "there is no such secret";
	case -EAGAIN:
		return "this node has not received the key for the cluster's secrets yet: try "
		       "again in a moment";
	case -ENOKEY:
		return "the secret was restored from a backup, which does not contain its key: set it "
		       "again";
	case -EMSGSIZE: return "a secret may have at most 4096 bytes";
	default: return strerror(-error);
	}
}

uint64_t vault_serial(const struct vault *vault)
{
	return vault->serial;
}

void vault_on_record(struct vault *vault, const uint8_t *key, size_t key_bytes)
{
	if (key_bytes == 0 || key[0] == RECORD_SECRET || key[0] == RECORD_VAULT)
		vault->serial++;
}

/* ---- what was lost */

/* Without any key, this node cannot know. */
static bool is_lost(const struct vault_keys *keys, const Pxe__Secret *secret)
{
	return keys->count > 0 && vault_keys_find(keys, secret->generation) == NULL;
}

size_t vault_lost(struct vault *vault, const char **ret_names, size_t max)
{
	const struct model *model = vault->config.model(vault->config.ctx);
	const struct vault_keys *keys = look(vault);
	const Pxe__Secret *first;
	size_t count = 0, end;

	for (size_t at = 0; (first = secret_map_at(model, at)) != NULL; at = end) {
		end = secret_map_end_of(model, first->generation);
		if (!is_lost(keys, first))
			continue;
		for (size_t i = 0; i < end - at && count + i < max; i++)
			ret_names[count + i] = secret_map_at(model, at + i)->name;
		count += end - at;
	}
	return count;
}

bool vault_is_lost(struct vault *vault, const char *name)
{
	const Pxe__Secret *secret = model_secret(vault->config.model(vault->config.ctx), name);

	return secret != NULL && is_lost(look(vault), secret);
}

/* ---- the data key */

/* The first member that stays and has no copy; NULL: there is no such member. */
static const Pxe__Member *member_without(const struct model *model)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++)
		if (!members[i]->removing && !model_vault_has(model, members[i]))
			return members[i];
	return NULL;
}

/* Nobody has a copy, not even somebody who leaves and could still share it. */
static bool is_without_key(const struct model *model)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++)
		if (model_vault_has(model, members[i]))
			return false;
	return true;
}

static Pxe__Command *renew(const struct model *model, const struct vault_keys *keys)
{
	Pxe__Command *command = new_command(PXE__COMMAND__OP_VAULT_KEY);

	command->vault_key = edit_new(&pxe__vault_key__descriptor);
	command->vault_key->vault = vault_keys_renew(model, keys);
	return command;
}

static Pxe__Command *share(const struct vault_keys *keys, const Pxe__Member *member)
{
	Pxe__Command *command = new_command(PXE__COMMAND__OP_VAULT_SHARE);

	command->vault_share = edit_new(&pxe__vault_share__descriptor);
	command->vault_share->generation = keys->list[0].generation;
	command->vault_share->copy = vault_keys_copy(keys, member);
	return command;
}

/* Seals one secret again that has an older key. NULL: there is none that can be opened. */
static Pxe__Command *reseal(const struct model *model, const struct vault_keys *keys)
{
	uint8_t clear[VAULT_SECRET_MAX];
	const Pxe__Secret *secret;
	size_t at = 0, bytes;

	while ((secret = secret_map_at(model, at)) != NULL)
		if (secret->generation == keys->list[0].generation || is_lost(keys, secret))
			at = secret_map_end_of(model, secret->generation);
		else if (open_secret(keys, secret, clear, &bytes) != 0)
			at++;
		else
			break;
	if (secret == NULL)
		return NULL;
	Pxe__Command *command = put_command(keys, secret->name, clear, bytes);
	command->secret_put->only_generation = secret->generation;
	sodium_memzero(clear, sizeof clear);
	return command;
}

/* Who leaves makes no key, for it would know it. It shares the one that else would go with it. */
static Pxe__Command *next_of_leaving(
	const struct model *model, const struct vault_keys *keys, const Pxe__Member *self)
{
	const Pxe__Member *heir = member_without(model);

	return keys->count > 0 && heir != NULL && model_vault_hangs_on(model, self)
		       ? share(keys, heir)
		       : NULL;
}

Pxe__Command *vault_next(struct vault *vault, uint64_t leader, char *ret_text, size_t text_bytes)
{
	const struct model *model = vault->config.model(vault->config.ctx);
	const struct vault_keys *keys = look(vault);
	const Pxe__Member *self = model_member(model, vault->config.self), *other;
	bool leads = leader == vault->config.self;

	ret_text[0] = '\0';
	if (self == NULL)
		return NULL;
	if (self->removing)
		return next_of_leaving(model, keys, self);
	/* The first one, or after a restore. */
	if (is_without_key(model))
		return leads ? renew(model, keys) : NULL;
	/* A leader that has just joined is helped by the others. */
	other = model_member(model, leader);
	if (keys->count == 0 || other == NULL || (!leads && model_vault_has(model, other)))
		return NULL;
	if (!model_vault_is_tight(model)) {
		snprintf(ret_text, text_bytes,
			"a node was removed, so the cluster's secrets get a new key");
		return renew(model, keys);
	}
	other = member_without(model);
	if (other != NULL)
		return share(keys, other);
	return reseal(model, keys);
}

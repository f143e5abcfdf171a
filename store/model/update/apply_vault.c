/* store/model/update/apply_vault.c: secrets, and the key that they are sealed with. Pure.
 *
 * Here they are bytes that nobody reads: members seal and open them (node/keys/vault). What counts is
 * that a node that was removed gets no new key, and that nothing new is sealed with one that it has.
 */
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/state/secret_map.h"
#include "store/model/state_level.h"
#include "store/model/update/mutate.h"
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define VAULT_COPY_BYTES  (32 + crypto_box_SEALBYTES)
#define VAULT_OLDER_BYTES 65536 /* some thousand keys */

/* ---- lookups ---- */

const Pxe__Vault *model_vault(const struct model *model)
{
	return internal_find(model, RECORD_VAULT, NULL, 0);
}

const Pxe__Secret *model_secret(const struct model *model, const char *name)
{
	return internal_find(model, RECORD_SECRET, name, strlen(name));
}

/* A member that stays has this key. */
static bool vault_is_for(const struct model *model, ProtobufCBinaryData public_key)
{
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (!member->removing && internal_same_bytes(member->public_key, public_key))
			return true;
	return false;
}

static bool vault_is_for_members(const struct model *model, const Pxe__Vault *vault)
{
	for (size_t i = 0; i < vault->n_copies; i++)
		if (!vault_is_for(model, vault->copies[i]->public_key))
			return false;
	return true;
}

bool model_vault_is_tight(const struct model *model)
{
	const Pxe__Vault *vault = model_vault(model);
	return vault != NULL && vault_is_for_members(model, vault);
}

bool model_vault_has(const struct model *model, const Pxe__Member *member)
{
	const Pxe__Vault *vault = model_vault(model);
	for (size_t i = 0; vault != NULL && i < vault->n_copies; i++)
		if (internal_same_bytes(vault->copies[i]->public_key, member->public_key))
			return true;
	return false;
}

bool model_vault_hangs_on(const struct model *model, const Pxe__Member *leaving)
{
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (!member->removing && model_vault_has(model, member))
			return false;
	return model_vault_has(model, leaving);
}

/* ---- the data key ---- */

static Pxe__Verdict vault_refuse_members(struct apply *a)
{
	return internal_refuse(a, CONFLICT, "the cluster's membership has changed");
}

Pxe__Verdict apply_vault_key(struct apply *a, const Pxe__VaultKey *key)
{
	const Pxe__Vault *old = model_vault(a->model), *vault = key->vault;
	if (vault == NULL || vault->n_copies == 0 || vault->n_copies > MODEL_MEMBERS_MAX ||
		vault->older.len > VAULT_OLDER_BYTES)
		return internal_refuse(a, INVALID, "the data key has no recipients or is too long");
	for (size_t i = 0; i < vault->n_copies; i++)
		if (vault->copies[i]->box.len != VAULT_COPY_BYTES)
			return internal_refuse(a, INVALID, "a copy of the data key is malformed");
	if (vault->generation != (old == NULL ? 0 : old->generation) + 1)
		return internal_refuse(a, CONFLICT, "there is a newer data key");
	if (!vault_is_for_members(a->model, vault))
		return vault_refuse_members(a);
	mutate_put(a, RECORD_VAULT, msg_copy(&vault->base));
	return OK;
}

Pxe__Verdict apply_vault_share(struct apply *a, const Pxe__VaultShare *share)
{
	const Pxe__Vault *old = model_vault(a->model);
	const Pxe__VaultCopy *copy = share->copy;
	if (copy == NULL || copy->box.len != VAULT_COPY_BYTES)
		return internal_refuse(a, INVALID, "a copy of the data key is malformed");
	if (old == NULL || old->generation != share->generation)
		return internal_refuse(a, CONFLICT, "there is a newer data key");
	if (!vault_is_for(a->model, copy->public_key))
		return vault_refuse_members(a);
	for (size_t i = 0; i < old->n_copies; i++)
		if (internal_same_bytes(old->copies[i]->public_key, copy->public_key))
			return OK; /* the first one is as good */
	/* Copies are of members, or were: the next key is for members alone. */
	if (old->n_copies >= 2 * MODEL_MEMBERS_MAX)
		return internal_refuse(
			a, PXE__VERDICT__VERDICT_LIMIT, "the data key has too many copies");
	Pxe__VaultCopy *copies[2 * MODEL_MEMBERS_MAX];
	Pxe__Vault vault = *old;
	if (old->n_copies > 0)
		memcpy(copies, old->copies, old->n_copies * sizeof(copies[0]));
	copies[vault.n_copies++] = (Pxe__VaultCopy *)(uintptr_t)copy; /* only read */
	vault.copies = copies;
	mutate_put(a, RECORD_VAULT, msg_copy(&vault.base));
	return OK;
}

/* ---- secrets ---- */

/* Graphic ASCII: a name stands in logs. */
static bool vault_is_name(const char *name)
{
	size_t bytes = strlen(name);
	for (size_t i = 0; i < bytes; i++)
		if (name[i] <= ' ' || name[i] > '~')
			return false;
	return bytes > 0 && bytes <= MODEL_SECRET_NAME_MAX;
}

/* "webhook/ops" is one of the kind "webhook". */
static size_t vault_count_kind(const struct model *model, const char *name, size_t kind_bytes)
{
	char prefix[MODEL_SECRET_NAME_MAX + 1];
	if (name[kind_bytes] == '\0')
		return 0;
	snprintf(prefix, sizeof prefix, "%.*s", (int)kind_bytes + 1, name);
	return secret_map_count(model, prefix);
}

/* BMC logins have room of their own, one for each host. */
static Pxe__Verdict vault_check_room(struct apply *a, const char *name)
{
	static const char login[] = MODEL_POWER_SECRET_PREFIX;
	size_t count = a->model->shelf[RECORD_SECRET].count;
	if (strncmp(name, login, sizeof login - 1) != 0)
		count -= secret_map_count(a->model, login);
	else if (model_host(a->model, name + sizeof login - 1) != NULL)
		return OK;
	if (count < MODEL_SECRETS_MAX)
		return OK;
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
		"the cluster has reached its limit of %d secrets: remove some first",
		MODEL_SECRETS_MAX);
}

static Pxe__Verdict vault_admit(struct apply *a, const Pxe__SecretPut *put, bool exists)
{
	const char *name = put->secret->name;
	int kind_bytes = (int)strcspn(name, "/");
	const char *host = model_var_secret_host(name);
	if (host != NULL && host[0] != '\0' && model_host(a->model, host) == NULL)
		return internal_refuse_as(a, NOT_FOUND,
			ABOUT("host", host, CODE_ONLY(object_not_found)),
			"there is no host %s: see pxectl host list", host);
	if (exists && put->only_new)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_EXISTS, CODE_ONLY(object_exists),
			"there is a %.*s of that name: remove it first, or give --replace",
			kind_bytes, name);
	Pxe__Verdict verdict = exists ? OK : vault_check_room(a, name);
	if (verdict != OK)
		return verdict;
	if (!exists && put->kind_max != 0 &&
		vault_count_kind(a->model, name, (size_t)kind_bytes) >= put->kind_max)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
			"the cluster has reached its limit of %u %.*ss: remove one first",
			put->kind_max, kind_bytes, name);
	return OK;
}

/* Diskless machines compare their files again when the revision changes. */
static void vault_note_change(struct apply *a, const char *name)
{
	if (model_var_secret_host(name) != NULL && state_level_is(a->model, STATE_LEVEL_FILES))
		mutate_next_revision(a);
}

Pxe__Verdict apply_secret_put(struct apply *a, const Pxe__SecretPut *put)
{
	const Pxe__Secret *secret = put->secret;
	const Pxe__Vault *vault = model_vault(a->model);
	if (secret == NULL || !vault_is_name(secret->name))
		return internal_refuse(a, INVALID,
			"a secret's name is 1 to %d printable characters without a space",
			MODEL_SECRET_NAME_MAX);
	if (secret->box.len < MODEL_SECRET_SEAL_BYTES ||
		secret->box.len > MODEL_SECRET_SEAL_BYTES + MODEL_SECRET_BYTES_MAX)
		return internal_refuse(a, INVALID, "secret %s has more than %d bytes", secret->name,
			MODEL_SECRET_BYTES_MAX);
	const Pxe__Secret *old = model_secret(a->model, secret->name);
	if (vault == NULL || vault->generation != secret->generation ||
		(put->only_generation != 0 &&
			(old == NULL || old->generation != put->only_generation)))
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(busy),
			"the nodes have just rotated the key that encrypts secrets: "
			"run the command again");
	Pxe__Verdict verdict = vault_admit(a, put, old != NULL);
	if (verdict != OK)
		return verdict;
	mutate_put(a, RECORD_SECRET, msg_copy(&secret->base));
	if (put->only_generation == 0)
		vault_note_change(a, secret->name);
	return OK;
}

Pxe__Verdict apply_secret_remove(struct apply *a, const Pxe__SecretRemove *remove)
{
	if (model_secret(a->model, remove->name) == NULL)
		return internal_refuse_as(
			a, NOT_FOUND, CODE_ONLY(object_not_found), "there is no such secret");
	mutate_remove(a, RECORD_SECRET, remove->name, strlen(remove->name));
	vault_note_change(a, remove->name);
	return OK;
}

struct host_search {
	const char *host;
	const Pxe__Secret *found;
};

static bool vault_look_for_host(void *ctx, const Pxe__Secret *secret)
{
	struct host_search *search = ctx;
	if (strcmp(model_var_secret_host(secret->name), search->host) == 0)
		search->found = secret;
	return search->found == NULL;
}

static const Pxe__Secret *vault_find_of_host(const struct model *model, const char *host)
{
	struct host_search search = {host, NULL};
	secret_map_each(model, MODEL_VAR_SECRET_PREFIX, vault_look_for_host, &search);
	return search.found;
}

/* The seal does not cover the host's name (node/keys/vault/vault_keys.c), so the box moves as it is. */
void apply_secret_move_host(struct apply *a, const char *host, const char *new_host)
{
	const Pxe__Secret *secret;
	while ((secret = vault_find_of_host(a->model, host)) != NULL) {
		char name[MODEL_VAR_SECRET_BYTES];
		Pxe__Secret moved = *secret;
		moved.name = name;
		if (new_host != NULL && snprintf(name, sizeof name, "%.*s%s",
						(int)(strlen(secret->name) - strlen(host)),
						secret->name, new_host) < (int)sizeof name)
			mutate_put(a, RECORD_SECRET, msg_copy(&moved.base));
		mutate_remove_same(a, RECORD_SECRET, &secret->base);
	}
}

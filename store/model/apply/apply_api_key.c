/* store/model/apply/apply_api_key.c: the key by which clients know the cluster's API, and its change. Pure.
 *
 *   current --ApiKeyChange--> old, until a time --ApiKeyEnd--> gone, with its secret
 *
 * Nodes answer to the old ones as well until their time: a client learns the new one meanwhile. Who
 * was a node knows the key: when one is removed, the leader changes it.
 */
#include "proto/base/array.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/security.h"
#include "store/model/update/check.h"
#include "store/model/update/mutate.h"
#include <sodium.h>
#include <string.h>

const Pxe__ApiKeys *model_api_keys(const struct model *model)
{
	return internal_find(model, RECORD_API_KEYS, NULL, 0);
}

void model_api_secret_name(const uint8_t public_key[32], char ret_name[MODEL_API_SECRET_BYTES])
{
	memcpy(ret_name, "api/", 4);
	sodium_bin2hex(ret_name + 4, MODEL_API_SECRET_BYTES - 4, public_key, 8);
}

static Pxe__ApiKeys *api_key_copy(const struct model *model)
{
	const Pxe__ApiKeys *old = model_api_keys(model);
	const Pxe__ApiKeys none = PXE__API_KEYS__INIT;
	return msg_copy(old == NULL ? &none.base : &old->base);
}

static void api_key_drop_secret(struct apply *a, const Pxe__ApiKey *key)
{
	char name[MODEL_API_SECRET_BYTES];
	model_api_secret_name(key->public_key.data, name);
	mutate_remove(a, RECORD_SECRET, name, strlen(name));
}

/* ---- change ---- */

/* Both, or the new one alone if the vault has the other. */
static bool api_key_has_secret(
	const struct apply *a, const Pxe__ApiKeyChange *change, ProtobufCBinaryData public_key)
{
	char name[MODEL_API_SECRET_BYTES];
	model_api_secret_name(public_key.data, name);
	return ARRAY_FIND_POINTER(change->secrets, change->n_secrets, name, name) != NULL ||
	       model_secret(a->model, name) != NULL;
}

static Pxe__Verdict api_key_check(struct apply *a, const Pxe__ApiKeyChange *change)
{
	const Pxe__Settings *settings = model_settings(a->model);
	const Pxe__Vault *vault = model_vault(a->model);
	const Pxe__ApiKeys *keys = model_api_keys(a->model);
	if (!check_public_key(a, "the new API key", change->public_key))
		return INVALID;
	if (settings == NULL ||
		!internal_same_bytes(settings->api_public_key, change->from_public_key))
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(api_key_changed),
			"the API key was just changed by another request: see pxectl cluster info");
	if (internal_same_bytes(change->public_key, change->from_public_key) ||
		change->n_secrets > 2 || !api_key_has_secret(a, change, change->public_key) ||
		!api_key_has_secret(a, change, change->from_public_key))
		return internal_refuse(a, INVALID, "the new API key came without its secret");
	for (size_t i = 0; i < change->n_secrets; i++)
		if (vault == NULL || change->secrets[i]->generation != vault->generation ||
			!model_vault_is_tight(a->model))
			return internal_refuse_as(a, CONFLICT, CODE_ONLY(busy),
				"the nodes are rotating the key that encrypts secrets: "
				"run the command again");
	if (!change->removal && keys != NULL && keys->n_old + 1 >= MODEL_API_KEYS_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
			"%zu older API keys are still valid: revoke them first with pxectl cluster "
			"rotate-key --end-old",
			keys->n_old);
	return OK;
}

/* The key of before becomes the first of the old ones; if there are too many, the last one ends. */
static void api_key_age(struct apply *a, Pxe__ApiKeys *keys, const Pxe__ApiKeyChange *change)
{
	Pxe__ApiKey first = PXE__API_KEY__INIT, *old[MODEL_API_KEYS_MAX];
	Pxe__ApiKeys all = *keys;
	size_t kept = internal_min(keys->n_old, MODEL_API_KEYS_MAX - 2);
	for (size_t i = kept; i < keys->n_old; i++)
		api_key_drop_secret(a, keys->old[i]);
	first.public_key = change->from_public_key;
	first.until_ms = change->old_until_ms;
	old[0] = &first;
	for (size_t i = 0; i < kept; i++) {
		old[i + 1] = keys->old[i];
		if (change->removal)
			old[i + 1]->until_ms =
				internal_min(old[i + 1]->until_ms, change->old_until_ms);
	}
	all.old = old;
	all.n_old = kept + 1;
	all.changed_ms = a->now_ms;
	all.known_outside = false;
	all.by_removal = change->removal;
	mutate_put(a, RECORD_API_KEYS, msg_copy(&all.base));
}

Pxe__Verdict apply_api_key_change(struct apply *a, const Pxe__ApiKeyChange *change)
{
	Pxe__Verdict verdict = api_key_check(a, change);
	if (verdict != OK)
		return verdict;
	Pxe__ApiKeys *keys = api_key_copy(a->model);
	api_key_age(a, keys, change);
	protobuf_c_message_free_unpacked(&keys->base, NULL);
	for (size_t i = 0; i < change->n_secrets; i++)
		mutate_put(a, RECORD_SECRET, msg_copy(&change->secrets[i]->base));
	Pxe__Settings *settings = msg_copy(&model_settings(a->model)->base);
	edit_set_bytes(&settings->api_public_key, change->public_key.data, change->public_key.len);
	mutate_put(a, RECORD_SETTINGS, &settings->base);
	mutate_next_revision(a);
	return OK;
}

/* ---- end ---- */

Pxe__Verdict apply_api_key_end(struct apply *a, const Pxe__ApiKeyEnd *end)
{
	Pxe__ApiKeys *keys = api_key_copy(a->model);
	Pxe__ApiKey *left[MODEL_API_KEYS_MAX];
	Pxe__ApiKeys now = *keys;
	now.old = left;
	now.n_old = 0;
	for (size_t i = 0; i < keys->n_old; i++)
		if (end->all || keys->old[i]->until_ms <= a->now_ms)
			api_key_drop_secret(a, keys->old[i]);
		else
			left[now.n_old++] = keys->old[i];
	bool is_same = now.n_old == keys->n_old;
	if (!is_same) {
		mutate_put(a, RECORD_API_KEYS, msg_copy(&now.base));
		mutate_next_revision(a);
	}
	protobuf_c_message_free_unpacked(&keys->base, NULL);
	return is_same ? internal_refuse(
				 a, NOT_FOUND, "there is no older API key that is still valid")
		       : OK;
}

void apply_api_key_on_removal(struct apply *a)
{
	Pxe__ApiKeys *keys = api_key_copy(a->model);
	keys->known_outside = true;
	mutate_put(a, RECORD_API_KEYS, &keys->base);
}

void apply_api_key_on_restore(struct apply *a)
{
	const Pxe__ApiKeys *keys = model_api_keys(a->model);
	static const char prefix[] = "api/";
	if (keys == NULL)
		return;
	const struct shelf *secrets = &a->model->shelf[RECORD_SECRET];
	for (size_t i = 0; i < secrets->count;) {
		const struct shelf_record *record = secrets->records[i];
		size_t bytes = record->key_bytes - 1;
		if (bytes < sizeof(prefix) || memcmp(record->key + 1, prefix, 4) != 0) {
			i++;
			continue;
		}
		mutate_remove(a, RECORD_SECRET, record->key + 1, bytes);
	}
	mutate_remove(a, RECORD_API_KEYS, NULL, 0);
}

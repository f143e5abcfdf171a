/* The secrets of templates: set, removed and listed. No reply, event or audit entry has a value. */
#include "node/manage/admin/requests/admin_var_secret.h"

#include "node/keys/vault/vault.h"
#include "node/manage/admin/review/admin_harm.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/security.h"
#include "proto/template/template_names.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/lookup/usage.h"
#include "store/model/state/secret_map.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- set and remove */

static bool is_plain_text(ProtobufCBinaryData value)
{
	char text[VAULT_SECRET_MAX + 1];

	memcpy(text, value.data, value.len);
	text[value.len] = '\0';
	const bool is_plain = text_is_plain(text, value.len);

	sodium_memzero(text, sizeof text);
	return is_plain;
}

/* NULL, or what is wrong. Nothing is quoted: a value may have been typed in the wrong place. */
static const char *refuse_set(const Pxe__SecretSet *set)
{
	if (!rule_is_variable_name(set->name) || strlen(set->name) > TEMPLATE_SECRET_NAME_MAX)
		return "a secret's name has 1 to 59 letters, digits and '_'";
	if (set->host[0] != '\0' && !rule_is_name(set->host))
		return "the host's name is not valid: see pxectl host list";
	if (set->remove)
		return set->value.len == 0 ? NULL
					   : "a request that removes a secret takes no value";
	if (set->value.len == 0)
		return "the secret is empty";
	if (set->value.len > VAULT_SECRET_MAX)
		return "the secret has more than 4096 bytes";
	if (!set->binary && !is_plain_text(set->value))
		return "the secret must be UTF-8 text with no control characters other than line "
		       "feeds and tabs: send other data as binary";
	return NULL;
}

static bool refuse_removal(const struct admin_client *client, char *name)
{
	Pxe__SecretRemove removal = PXE__SECRET_REMOVE__INIT;
	Pxe__Command command = msg_command(&removal.base);
	char *warnings = NULL;

	removal.name = name;
	const bool is_refused =
		!client->is_confirmed && admin_harm_refuse_command(client, &command, &warnings);

	free(warnings);
	return is_refused;
}

void admin_on_secret_set(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__SecretSet *set = request->secret_set;
	char name[MODEL_VAR_SECRET_BYTES], what[MODEL_ASKED_MAX];
	Pxe__Command *sealed;
	int rc;

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, refuse_set(set)))
		return;
	model_var_secret_name(set->name, set->host, name);
	snprintf(what, sizeof what, "secret %.63s%s%.63s %s", set->name,
		set->host[0] != '\0' ? " of host " : "", set->host,
		set->remove ? "removed" : "set");
	if (set->remove) {
		if (!refuse_removal(client, name))
			admin_remove_secret(admin, client, name, &request->request_id, what);
		return;
	}
	rc = vault_seal(admin->config.vault, name, set->value.data, set->value.len, &sealed);
	if (rc != 0) {
		admin_reply_unsealed(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
		return;
	}
	sealed->secret_put->kind_max = USAGE_VAR_SECRETS_MAX;
	admin_propose(admin, client, sealed, &request->request_id, what);
	pxe__command__free_unpacked(sealed, NULL);
}

/* ---- list */

static bool is_lost(const struct admin *admin, const Pxe__Secret *secret)
{
	return admin->config.vault != NULL && vault_is_lost(admin->config.vault, secret->name);
}

/* All values of one name share this. */
struct users {
	char name[TEMPLATE_SECRET_NAME_MAX + 1];
	char **profiles;
	size_t count;
};

struct listing {
	const struct admin *admin;
	const Pxe__Profile *profile; /* whose secrets are being marked */
	size_t count, name_count;
	Pxe__SecretInfo info[MODEL_SECRETS_MAX], *infos[MODEL_SECRETS_MAX];
	struct users users[MODEL_SECRETS_MAX]; /* sorted by name, as the secrets are visited */
};

static int compare_users(const void *name, const void *users)
{
	return strcmp(name, ((const struct users *)users)->name);
}

static struct users *find_users(struct listing *listing, const char *name)
{
	return bsearch(
		name, listing->users, listing->name_count, sizeof *listing->users, compare_users);
}

static bool list_secret(void *ctx, const Pxe__Secret *secret)
{
	struct listing *listing = ctx;
	struct users *unused = &listing->users[listing->name_count];
	Pxe__SecretInfo *info = &listing->info[listing->count];
	const char *name = secret->name + strlen(MODEL_VAR_SECRET_PREFIX);

	snprintf(unused->name, sizeof unused->name, "%.*s", (int)strcspn(name, "/"), name);
	if (find_users(listing, unused->name) == NULL)
		listing->name_count++;
	pxe__secret_info__init(info);
	info->name = listing->users[listing->name_count - 1].name;
	info->host = (char *)(uintptr_t)model_var_secret_host(secret->name); /* only read */
	info->lost = is_lost(listing->admin, secret);
	listing->infos[listing->count++] = info;
	return listing->count < MODEL_SECRETS_MAX;
}

static bool mark_use(void *ctx, const char *name)
{
	struct listing *listing = ctx;
	struct users *users = find_users(listing, name);
	char *profile = listing->profile->name;

	if (users != NULL && (users->count == 0 || users->profiles[users->count - 1] != profile))
		ARRAY_PUSH(users->profiles, users->count, profile);
	return true;
}

static bool mark_profile(void *ctx, const void *profile)
{
	struct listing *listing = ctx;

	listing->profile = profile;
	return rule_profile_each_secret(profile, mark_use, listing);
}

void admin_on_secrets(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	struct listing *listing = mem_calloc(1, sizeof *listing);
	Pxe__SecretList list = PXE__SECRET_LIST__INIT;

	(void)request;
	listing->admin = admin;
	secret_map_each(admin_model(admin), MODEL_VAR_SECRET_PREFIX, list_secret, listing);
	model_each(admin_model(admin), PXE__OBJECT_KIND__OBJECT_PROFILE, mark_profile, listing);
	for (size_t i = 0; i < listing->count; i++) {
		const struct users *users = find_users(listing, listing->info[i].name);

		listing->info[i].profiles = users->profiles;
		listing->info[i].n_profiles = users->count;
	}
	list.secrets = listing->infos;
	list.n_secrets = listing->count;
	admin_reply_body(client, &list.base);
	for (size_t i = 0; i < listing->name_count; i++)
		free(listing->users[i].profiles);
	free(listing);
}

/* ---- arming */

struct loss {
	const struct admin *admin;
	const char *host;
	struct diag *refusal;
};

static bool is_binary(struct vault *vault, const Pxe__Secret *secret)
{
	uint8_t data[VAULT_SECRET_MAX];
	ProtobufCBinaryData value = {0, data};
	const bool is_found = vault != NULL &&
			      vault_open(vault, secret->name, data, &value.len) == 0 &&
			      !is_plain_text(value);

	sodium_memzero(data, value.len);
	return is_found;
}

static bool is_readable(void *ctx, const char *name)
{
	const struct loss *loss = ctx;
	const Pxe__Secret *secret = model_var_secret(admin_model(loss->admin), name, loss->host);

	if (secret != NULL && is_binary(loss->admin->config.vault, secret))
		return diag_fail(false, loss->refusal, CODE_ONLY(secrets_withheld),
			"host %.63s is not armed, because secret %.63s is binary, and a seed needs UTF-8 text. Set it again",
			loss->host, name);
	if (secret == NULL || !is_lost(loss->admin, secret))
		return true;
	const char *owner = model_var_secret_host(secret->name);
	diag_set(loss->refusal, CODE(secret_lost, name, owner[0] != '\0' ? " --for " : "", owner),
		"host %.63s is not armed, because secret %.63s comes from a backup and cannot be "
		"decrypted",
		loss->host, name);
	return false;
}

bool admin_var_secret_refuse_lost(
	const struct admin *admin, const Pxe__Command *command, struct diag *ret_refusal)
{
	if (command->op_case != PXE__COMMAND__OP_BOOT_ONCE)
		return false;
	const Pxe__BootOnce *once = command->boot_once;
	const Pxe__Profile *profile = model_profile(admin_model(admin), once->profile);
	struct loss loss = {admin, once->host, ret_refusal};

	if (profile == NULL || model_host(admin_model(admin), once->host) == NULL ||
		model_arming_of(admin_model(admin), once) != MODEL_ARMING_ARMS)
		return false;
	return !rule_profile_each_secret(profile, is_readable, &loss);
}

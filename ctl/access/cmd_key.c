/* key: who may use pxectl from afar, and what for. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/client/endpoints.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"

#include "proto/base/array.h"
#include "proto/base/ip_port.h"
#include "proto/base/text.h"
#include "proto/cred/token.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_oneof.h"
#include "store/migrate/old_key.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

static const struct {
	const char *name;
	Pxe__KeyRole role;
} roles[] = {{"admin", PXE__KEY_ROLE__KEY_ADMIN}, {"operator", PXE__KEY_ROLE__KEY_OPERATOR},
	{"viewer", PXE__KEY_ROLE__KEY_VIEWER}};

static const char *role_name(Pxe__KeyRole role)
{
	for (size_t i = 0; i < ARRAY_COUNT(roles); i++)
		if (roles[i].role == role)
			return roles[i].name;
	return "?"; /* of a newer version */
}

/* ---- list and show */

static const struct table_column columns[] = {{"KEY", false, false}, {"ROLE", false, false},
	{"EXPIRES", false, false}, {"STATE", false, false}, {"PUBLIC", false, true}};

static bool has_expired(const Pxe__Operator *key, uint64_t now_ms)
{
	return key->expires_ms != 0 && key->expires_ms <= now_ms;
}

static const char *expires(const Pxe__Operator *key, uint64_t now_ms, char text[SHOW_BYTES])
{
	return key->expires_ms == 0       ? "never"
	       : has_expired(key, now_ms) ? "expired"
					  : show_when(key->expires_ms, now_ms, text);
}

static const char *state_name(const Pxe__Operator *key, uint64_t now_ms)
{
	return key->suspended ? "suspended" : has_expired(key, now_ms) ? "expired" : "valid";
}

/* `name` may be a pattern, or NULL for all keys. */
static int fetch_decoded(struct ctl *ctl, const char *name, const Pxe__ObjectList **ret_list)
{
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_OPERATOR, name, ret_list);

	for (size_t i = 0; result == CTL_OK && i < (*ret_list)->n_operators; i++)
		*(*ret_list)->operators[i] = old_key_read((*ret_list)->operators[i]);
	return result;
}

static int cmd_key_list(struct ctl *ctl, const struct invocation *in)
{
	char text[SHOW_BYTES], hex[SHOW_BYTES];
	const Pxe__ObjectList *list;
	int result = fetch_decoded(ctl, in->arg_count > 0 ? in->args[0] : NULL, &list);

	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->base);
	if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < list->n_operators; i++)
			fprintf(ctl->out, "%s\n", list->operators[i]->name);
		return CTL_OK;
	}
	struct table *table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < list->n_operators; i++) {
		const Pxe__Operator *key = list->operators[i];
		table_cell(table, key->name);
		table_cell(table, role_name(key->role));
		table_cell(table, expires(key, client_list_now_ms(list), text));
		table_cell(table, state_name(key, client_list_now_ms(list)));
		table_cell(table, text_hex_format(key->public_key.data, key->public_key.len, hex,
					  sizeof hex));
	}
	return show_table(ctl, table);
}

static int cmd_key_show(struct ctl *ctl, const struct invocation *in)
{
	char text[SHOW_BYTES];
	const Pxe__ObjectList *list;
	int result = fetch_decoded(ctl, in->args[0], &list);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < list->n_operators && result == CTL_OK; i++) {
		const Pxe__Operator *key = list->operators[i];
		if (ctl->format == CTL_JSON) {
			result = ctl_print_json(ctl, &key->base);
			continue;
		}
		show_pair(ctl, "key", key->name);
		show_pair(ctl, "role", role_name(key->role));
		show_pair(ctl, "expires", expires(key, client_list_now_ms(list), text));
		show_pair(ctl, "state", state_name(key, client_list_now_ms(list)));
		show_pair(ctl, "public",
			text_hex_format(
				key->public_key.data, key->public_key.len, text, sizeof text));
	}
	return result;
}

/* ---- add */

static int read_role(const struct ctl *ctl, const struct invocation *in, Pxe__KeyRole *ret_role)
{
	const char *text = command_text(in, "role");

	for (size_t i = 0; text != NULL && i < ARRAY_COUNT(roles); i++) {
		if (strcmp(text, roles[i].name) == 0) {
			*ret_role = roles[i].role;
			return CTL_OK;
		}
	}
	return ctl_fail(ctl, CTL_USAGE,
		"%s%s%s: write --role viewer (read-only), operator (also configures machines) or "
		"admin (everything)",
		text == NULL ? "a key needs a role" : "--role '", text == NULL ? "" : text,
		text == NULL ? "" : "'");
}

static int read_expiry(
	const struct ctl *ctl, const struct invocation *in, uint64_t now_ms, uint64_t *ret_ms)
{
	const char *text = command_text(in, "expires");
	uint64_t ms = 0;

	*ret_ms = 0;
	if (text == NULL || strcmp(text, "never") == 0)
		return CTL_OK;
	if (text_duration_parse(text, &ms) != 0 || ms < 60000 || ms > 3650ull * 86400000) {
		return ctl_fail_field(ctl, "expires", CTL_USAGE,
			"--expires '%s': write a time from 1m to 3650d, such as 8h or 90d, or never",
			text);
	}
	*ret_ms = now_ms + ms;
	return CTL_OK;
}

/* The person's own public key, in hex or Z85 or a file; else a new pair that the token holds. */
static int read_public(const struct ctl *ctl, const struct invocation *in, struct token *token,
	struct keyfile *ret_key)
{
	const char *text = command_text(in, "public-key");
	char error[400];
	size_t bytes;

	if (text == NULL) {
		randombytes_buf(token->id, sizeof token->id);
		randombytes_buf(token->secret, sizeof token->secret);
		return token_key(token, ret_key) ? CTL_OK : CTL_REFUSED;
	}
	if ((text_hex_parse(text, ret_key->public_key, 32, &bytes) == 0 && bytes == 32) ||
		keyfile_z85_decode(text, ret_key->public_key) == 0 ||
		keyfile_load(text, ret_key, error, sizeof error) == 0)
		return CTL_OK;
	return ctl_fail(ctl, CTL_USAGE,
		"--public-key: write what 'pxectl context key' prints on the user's computer, or "
		"a file that contains it");
}

static int get_info(struct ctl *ctl, const Pxe__AdminReply **ret_reply)
{
	Pxe__InfoQuery query = PXE__INFO_QUERY__INIT;
	const Pxe__Settings *settings;
	int result = client_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_OBJECTS, ret_reply);

	if (result != CTL_OK)
		return result;
	settings = (*ret_reply)->objects->settings;
	if (settings == NULL || settings->api_public_key.len != 32 ||
		settings->cluster_id.len != 16)
		return client_malformed(ctl);
	return CTL_OK;
}

static void fill_token(const Pxe__ObjectList *info, uint64_t expires_ms, struct token *token)
{
	uint64_t expires_s = expires_ms / 1000;

	token->kind = TOKEN_OF_KEY;
	memcpy(token->cluster_id, info->settings->cluster_id.data, 16);
	memcpy(token->api_public_key, info->settings->api_public_key.data, 32);
	token->expires_s = expires_ms == 0 || expires_s > UINT32_MAX ? UINT32_MAX : expires_s;
	for (size_t i = 0; i < info->n_members && token->address_count < TOKEN_ADDRESSES_MAX; i++) {
		struct token_address address;
		if (ip_port_parse(info->members[i]->api_address, &address.ip, &address.port))
			token->address[token->address_count++] = address;
	}
}

static int put_key(struct ctl *ctl, Pxe__Operator *key, Pxe__Precondition precondition,
	uint64_t if_revision, struct client_done *ret_done)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = msg_command(&put.base);

	put.precondition = precondition;
	put.if_revision = if_revision;
	put.object_case = PXE__PUT__OBJECT_OPERATOR_KEY;
	put.operator_key = key;
	return client_change(ctl, &command, ret_done);
}

static void tell_token(struct ctl *ctl, const struct token *token, const char *name,
	const char *cluster, bool is_secret)
{
	char text[TOKEN_TEXT_BYTES];

	fprintf(ctl->out, "%s\n", token_format(token, text));
	ctl_record(ctl, json_pack("{s:s, s:b}", "token", text, "secret", is_secret));
	/* The web page cannot use a token that lacks the secret key. */
	if (is_secret)
		ctl_note(ctl,
			"(secret: give it only to %s. Paste it into the web page, send it to the "
			"HTTP API, or paste it into: pxectl context add %s -)",
			name, cluster);
	else
		ctl_note(ctl, "(not secret; for %s, who pastes it into: pxectl context add %s -)",
			name, cluster);
	sodium_memzero(text, sizeof text);
}

static int cmd_key_add(struct ctl *ctl, const struct invocation *in)
{
	Pxe__Operator record = PXE__OPERATOR__INIT;
	struct token token = {.kind = TOKEN_OF_KEY};
	struct keyfile key = {.has_secret = false};
	const Pxe__AdminReply *reply;
	struct client_done done;
	int result = edit_check_name(ctl, "key", in->args[0]);

	if (result == CTL_OK)
		result = read_role(ctl, in, &record.role);
	if (result == CTL_OK && sodium_init() < 0)
		result = ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	if (result == CTL_OK)
		result = read_public(ctl, in, &token, &key);
	if (result == CTL_OK)
		result = get_info(ctl, &reply);
	if (result != CTL_OK)
		return result;
	record.name = (char *)(uintptr_t)in->args[0]; /* only read */
	record.public_key = (ProtobufCBinaryData){32, key.public_key};
	result = read_expiry(ctl, in, client_list_now_ms(reply->objects), &record.expires_ms);
	if (result == CTL_OK)
		result = put_key(ctl, &record, PXE__PRECONDITION__PUT_CREATE, 0, &done);
	if (result == CTL_OK) {
		ctl_record(ctl, json_pack("{s:I}", "revision", (json_int_t)done.revision));
		fill_token(reply->objects, record.expires_ms, &token);
		tell_token(ctl, &token, record.name, reply->objects->settings->cluster,
			key.has_secret);
	}
	keyfile_wipe(&key);
	sodium_memzero(&token, sizeof token);
	return result;
}

/* ---- set */

static int set_key(struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *list)
{
	Pxe__Operator key = *list->operators[0];
	uint64_t now_ms = client_list_now_ms(list);
	char when[SHOW_BYTES], text[2 * SHOW_BYTES];
	struct client_done done;
	int result = command_text(in, "role") != NULL ? read_role(ctl, in, &key.role) : CTL_OK;

	if (result == CTL_OK && command_text(in, "expires") != NULL)
		result = read_expiry(ctl, in, now_ms, &key.expires_ms);
	if (result == CTL_OK && old_key_is(&key)) {
		return ctl_fail(ctl, CTL_USAGE,
			"key %s was suspended below feature level 5, and cannot be changed in that state. "
			"Add --expires TIME|never, which also confirms it",
			key.name);
	}
	if (result == CTL_OK && has_expired(&key, now_ms)) {
		return ctl_fail(ctl, CTL_USAGE, "key %s has expired: renew it with --expires TIME",
			key.name);
	}
	if (result == CTL_OK)
		result = put_key(ctl, &key, PXE__PRECONDITION__PUT_UPDATE, list->revision, &done);
	if (result != CTL_OK)
		return result;
	snprintf(text, sizeof text, "%s, expires %s%s", role_name(key.role),
		expires(&key, now_ms, when),
		key.suspended ? "; it stays suspended until you run: pxectl key confirm NAME" : "");
	return objects_print_done(ctl, "key", key.name, "changed", done.revision, text);
}

static int cmd_key_set(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	int result = edit_check_name(ctl, "key", in->args[0]);

	if (result == CTL_OK && in->given_count == 0)
		return ctl_fail(ctl, CTL_USAGE, "nothing to change: give --role or --expires");
	ctl->reads_newest = true;
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_OPERATOR, in->args[0], &list);
	if (result != CTL_OK)
		return result;
	return list->n_operators == 1 ? set_key(ctl, in, list)
				      : ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
						"there is no key '%s'", in->args[0]);
}

/* ---- confirm */

static int confirm_key(struct ctl *ctl, const char *name, const void *ctx)
{
	const Pxe__ObjectList *list;
	struct client_done done;
	int result = edit_check_name(ctl, "key", name);

	(void)ctx;
	if (result == CTL_OK)
		result = fetch_decoded(ctl, name, &list);
	if (result != CTL_OK)
		return result;
	if (list->n_operators != 1)
		return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no key '%s'", name);
	Pxe__Operator key = *list->operators[0];

	if (has_expired(&key, client_list_now_ms(list)))
		return ctl_fail(ctl, CTL_REFUSED,
			"key %s has expired. Renew it first: pxectl key set %s --expires TIME|never",
			name, name);
	if (!key.suspended) {
		fprintf(ctl->out, "key %s is not suspended\n", name);
		return EACH_SKIPPED;
	}
	key.suspended = false;
	result = put_key(ctl, &key, PXE__PRECONDITION__PUT_UPDATE, list->revision, &done);
	if (result != CTL_OK)
		return result;
	fprintf(ctl->out, "key %s confirmed as %s (revision %" PRIu64 ")\n", name,
		role_name(key.role), done.revision);
	ctl_record_done(ctl, json_pack("{s:I}", "revision", (json_int_t)done.revision));
	return CTL_OK;
}

static int cmd_key_confirm(struct ctl *ctl, const struct invocation *in)
{
	const struct each_job job = {
		.plural = "keys", .done = "confirmed", .continues = true, .step = confirm_key};

	ctl->reads_newest = true;
	return each_run(ctl, in->args, in->arg_count, &job);
}

/* ---- revoke */

static int revoke_key(struct ctl *ctl, const char *name, const void *ctx)
{
	Pxe__Delete removal = PXE__DELETE__INIT;
	Pxe__Command command = msg_command(&removal.base);
	struct client_done done;
	int result;

	(void)ctx;
	removal.kind = PXE__OBJECT_KIND__OBJECT_OPERATOR;
	removal.name = (char *)(uintptr_t)name; /* only read */
	result = client_change(ctl, &command, &done);
	if (result != CTL_OK)
		return result;
	fprintf(ctl->out, "key %s revoked (revision %" PRIu64 ")\n", name, done.revision);
	ctl_record_done(ctl, json_pack("{s:I}", "revision", (json_int_t)done.revision));
	return CTL_OK;
}

/* A mistyped name must not leave the other keys valid. */
static int cmd_key_revoke(struct ctl *ctl, const struct invocation *in)
{
	const struct each_job job = {
		.plural = "keys", .done = "revoked", .continues = true, .step = revoke_key};

	return each_run(ctl, in->args, in->arg_count, &job);
}

static const struct command_option key_options[] = {
	{"role", "ROLE", false,
		"viewer: may read all but webhooks and the values of secrets; "
		"operator: may also change the configuration for "
		"machines; admin: may also change nodes, settings and keys (required)"},
	{"expires", "TIME", false,
		"how long the key is valid, such as 8h or 90d (default: forever)"},
	{"public-key", "KEY", false,
		"the public key that 'pxectl context key' printed on the user's computer; the "
		"token is then not secret"},
};

static const struct command_option key_set_options[] = {
	{"role", "ROLE", false, "viewer, operator or admin"},
	{"expires", "TIME|never", false, "how long the key is valid from now, such as 8h or 90d"},
};

const struct command key_commands[] = {
	{"key", "list", "[PATTERN]", 0, 1, "list the keys for remote access, and their roles", NULL,
		NULL, NO_OPTIONS, cmd_key_list},
	{"key", "show", "NAME", 1, 1, "show one key", NULL, NULL, NO_OPTIONS, cmd_key_show},
	{"key", "add", "NAME", 1, 1, "create a key for pxectl, the web page or the HTTP API",
		"Prints a token for 'pxectl context add', the web page or the HTTP API. "
		"The token contains the secret key, unless you give --public-key.",
		"  pxectl key add alice --role operator --expires 90d", OPTIONS(key_options),
		cmd_key_add},
	{"key", "set", "NAME", 1, 1, "change the role of a key, or when it expires",
		"The key and its token stay the same. Takes effect immediately, also on open "
		"connections. --expires also renews a key that has expired.",
		"  pxectl key set alice --role viewer --expires 30d", OPTIONS(key_set_options),
		cmd_key_set},
	{"key", "confirm", "NAME ...", 1, COMMAND_ARGS_MAX,
		"accept keys again that a restore or a recovery has suspended",
		"The cluster cannot know which keys were revoked, or lost a role, in the changes "
		"that it lacks. Check that yourself, then run this as root on a node.",
		NULL, NO_OPTIONS, cmd_key_confirm},
	{"key", "revoke", "NAME ...", 1, COMMAND_ARGS_MAX, "revoke keys",
		"Takes effect immediately, also on open connections.", NULL, NO_OPTIONS,
		cmd_key_revoke},
	{0},
};

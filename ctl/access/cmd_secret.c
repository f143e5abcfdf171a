/* secret: values that templates use as {{secret.NAME}}, and that no command shows again. */
#include "ctl/cli/command.h"
#include "ctl/cli/hidden_line.h"
#include "ctl/cli/show.h"
#include "ctl/cli/text_file.h"
#include "ctl/client/client.h"
#include "ctl/object/objects.h"
#include "ctl/system/recipe_profile.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/variable/password_hash.h"
#include "proto/rule/warning/warning.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define SECRET_BYTES_MAX 4096
#define SECRET_FILE_MAX  65536 /* a file with CR LF is larger than its value */

/* ---- the value */

/* Asks twice, which also notices a pasted text of several lines. */
static int ask_value(const struct ctl *ctl, Pxe__SecretSet *set)
{
	char line[SECRET_BYTES_MAX + 2] = "", again[SECRET_BYTES_MAX + 2] = "";
	FILE *terminal = isatty(STDIN_FILENO) ? fopen("/dev/tty", "r+e") : NULL;
	int result = CTL_OK;

	if (terminal == NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"there is no terminal to ask for the secret: give --file FILE, or - to read "
			"it from standard input");
	if (hidden_line(terminal, "Secret", line, sizeof line))
		hidden_line(terminal, "Repeat the secret", again, sizeof again);
	tcflush(fileno(terminal), TCIFLUSH); /* further lines must not reach the shell */
	fclose(terminal);
	line[strcspn(line, "\n")] = again[strcspn(again, "\n")] = '\0';
	if (strcmp(line, again) != 0)
		result = ctl_fail(ctl, CTL_USAGE,
			"the two entries differ, and nothing was set; for a text of several lines, "
			"give --file FILE");
	else
		set->value = (ProtobufCBinaryData){strlen(line), (uint8_t *)mem_strdup(line)};
	sodium_memzero(line, sizeof line);
	sodium_memzero(again, sizeof again);
	return result;
}

/* Text is normalised, and anything else stays as it is. A random key may begin like UTF-16, but has no zero there. */
static int read_value(const struct ctl *ctl, const char *path, Pxe__SecretSet *set)
{
	char why[200], *data, *text = NULL;
	size_t bytes, text_bytes = 0;
	const int err = file_read(path, SECRET_FILE_MAX, &data, &bytes);

	if (err == -EFBIG)
		return ctl_fail(
			ctl, CTL_USAGE, "the secret has more than %d bytes", SECRET_BYTES_MAX);
	if (err != 0)
		return ctl_fail_read(ctl, path, -err);
	set->value = (ProtobufCBinaryData){bytes, (uint8_t *)data};
	if (bytes > 6 && ((memcmp(data, "\xff\xfe", 2) == 0 && data[3] == 0) ||
				 (memcmp(data, "\xfe\xff", 2) == 0 && data[2] == 0)))
		return ctl_fail(ctl, CTL_USAGE, "the secret is UTF-16: save it as UTF-8");
	set->binary = text_file_decode(mem_dup(data, bytes + 1), bytes, &text, &text_bytes, why,
			      sizeof why) != 0 ||
		      !text_is_plain(text, text_bytes);
	if (!set->binary) {
		sodium_memzero(data, bytes);
		memcpy(data, text, set->value.len = text_bytes);
		while (set->value.len > 0 && data[set->value.len - 1] == '\n')
			data[--set->value.len] = '\0';
	}
	if (text != NULL)
		sodium_memzero(text, text_bytes);
	free(text);
	return CTL_OK;
}

/* Never from an argument, which every user of the machine can read. Final line breaks are removed,
 * as by the shell's $(...). */
static int get_value(const struct ctl *ctl, const struct invocation *in, Pxe__SecretSet *set)
{
	const char *path = command_text(in, "file");

	if (in->arg_count > 1 && strcmp(in->args[1], "-") != 0)
		return ctl_fail(ctl, CTL_USAGE,
			"a secret cannot be an argument, because other users and the shell's history "
			"see arguments: omit it to be asked, or give --file FILE or -");
	if (in->arg_count > 1 && path != NULL)
		return ctl_fail(ctl, CTL_USAGE, "give either --file or -");
	if (in->arg_count > 1)
		path = "-";
	return path != NULL ? read_value(ctl, path, set) : ask_value(ctl, set);
}

/* ---- commands */

/* An empty --for, as from an unset shell variable, must not mean all hosts. */
static int name_secret(const struct ctl *ctl, const struct invocation *in, Pxe__SecretSet *set)
{
	const char *host = command_text(in, "for");

	if (host != NULL && host[0] == '\0')
		return ctl_fail(ctl, CTL_USAGE, "--for needs the name of a host");
	set->name = (char *)(uintptr_t)in->args[0]; /* only read */
	if (host != NULL)
		set->host = (char *)(uintptr_t)host;
	return CTL_OK;
}

static int send_change(struct ctl *ctl, const Pxe__SecretSet *set)
{
	const Pxe__AdminReply *reply;
	char done[128];
	int result = client_try_request(ctl, &set->base, PXE__ADMIN_REPLY__BODY_DONE, &reply);

	if (result == CTL_NOT_FOUND && set->remove)
		return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no secret %s %s%s: see pxectl secret list", set->name,
			set->host[0] != '\0' ? "for host " : "for all hosts", set->host);
	if (result != CTL_OK)
		return client_report(ctl, result);
	snprintf(done, sizeof done, "%s%s%.63s", set->remove ? "removed" : "set",
		set->host[0] != '\0' ? " for host " : "", set->host);
	return objects_print_done(ctl, "secret", set->name, done, reply->done->revision, "");
}

static int cmd_secret_set(struct ctl *ctl, const struct invocation *in)
{
	Pxe__SecretSet set = PXE__SECRET_SET__INIT;
	int result = name_secret(ctl, in, &set);

	if (result == CTL_OK)
		result = get_value(ctl, in, &set);
	char *value = (char *)set.value.data;

	if (value == NULL)
		return result;
	if (result == CTL_OK && !set.binary) {
		recipe_warn_of_password(ctl, set.name, value);
		if (password_hash_is_damaged(set.name, value))
			ctl_warn(ctl, warning_kind_name(WARNING_PASSWORD_HASH_INVALID),
				CODE(password_hash_invalid), PASSWORD_HASH_PROBLEM);
	}
	if (result == CTL_OK)
		result = send_change(ctl, &set);
	if (result == CTL_OK && set.binary)
		ctl_note(ctl,
			"it is not UTF-8 text, so its %zu bytes are stored unchanged, and can only be a whole file of diskless machines",
			set.value.len);
	sodium_memzero(value, set.value.len);
	free(value);
	return result;
}

/* The list must be from before the removal. */
static void warn_of_users(const struct ctl *ctl, const Pxe__SecretList *list, const char *name)
{
	for (size_t i = 0; i < list->n_secrets; i++) {
		const Pxe__SecretInfo *secret = list->secrets[i];
		if (strcmp(secret->name, name) != 0 || secret->host[0] != '\0')
			continue;
		for (size_t k = 0; k < secret->n_profiles; k++)
			ctl_caution(ctl, CODE(secret_in_use),
				"profile %s uses this secret. A host that needs it cannot be "
				"armed, and fails its boot if it is armed already",
				secret->profiles[k]);
	}
}

static int cmd_secret_remove(struct ctl *ctl, const struct invocation *in)
{
	Pxe__SecretSet set = PXE__SECRET_SET__INIT;
	Pxe__SecretQuery query = PXE__SECRET_QUERY__INIT;
	const Pxe__AdminReply *before = NULL;
	int result = name_secret(ctl, in, &set);

	set.remove = true;
	if (result == CTL_OK && set.host[0] == '\0')
		result = client_request(
			ctl, &query.base, PXE__ADMIN_REPLY__BODY_SECRET_LIST, &before);
	if (result == CTL_OK)
		result = send_change(ctl, &set);
	if (result == CTL_OK && before != NULL)
		warn_of_users(ctl, before->secret_list, set.name);
	return result;
}

#define MORE_LONGEST " and 4096 more (see -o json)"

static void add_row(struct table *table, const Pxe__SecretInfo *secret)
{
	char profiles[SHOW_BYTES] = "";
	struct strbuf list = strbuf_over(profiles, sizeof profiles);
	size_t shown = 0;

	while (shown < secret->n_profiles &&
		list.bytes + strlen(secret->profiles[shown]) + sizeof MORE_LONGEST <
			sizeof profiles)
		strbuf_item(&list, ",", "%s", secret->profiles[shown++]);
	if (shown < secret->n_profiles)
		strbuf_printf(&list, " and %zu more (see -o json)", secret->n_profiles - shown);
	table_cell(table, secret->name);
	table_cell(table, secret->host[0] != '\0' ? secret->host : "(all)");
	table_cell(table, profiles);
	table_cell(table, secret->lost ? "lost in a restore: set it again" : "");
}

static int cmd_secret_list(struct ctl *ctl, const struct invocation *in)
{
	static const struct table_column columns[] = {{"NAME", false, false},
		{"HOST", false, false}, {"PROFILES", false, false}, {"PROBLEM", false, false}};
	Pxe__SecretQuery query = PXE__SECRET_QUERY__INIT;
	const Pxe__AdminReply *reply;
	struct table *table;
	int result = client_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_SECRET_LIST, &reply);

	(void)in;
	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &reply->secret_list->base);
	table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < reply->secret_list->n_secrets; i++)
		add_row(table, reply->secret_list->secrets[i]);
	return show_table(ctl, table);
}

static const struct command_option set_options[] = {
	{"file", "FILE", false, "read the value from this file"},
	{"for", "HOST", false, "set this host's own value, which overrides the shared one"},
};

static const struct command_option remove_options[] = {
	{"for", "HOST", false, "remove this host's own value instead of the shared one"},
};

const struct command secret_commands[] = {
	{"secret", "list", "", 0, 0, "list secrets and the profiles that use them, without values",
		NULL, NULL, NO_OPTIONS, cmd_secret_list},
	{"secret", "set", "NAME [-]", 1, 2, "set a value that templates use as {{secret.NAME}}",
		"Asks for the value without showing it; - reads it from standard input. The value has "
		"at most 4096 bytes. In text, final line breaks and a byte order mark are removed, and "
		"CR LF becomes LF. Other data, such as a MUNGE key, is stored unchanged. No command shows the value again, and only an encrypted backup restores it on other nodes.",
		"  mkpasswd | pxectl secret set root_hash -\n"
		"  pxectl secret set join_token --for n07 --file ./n07.token",
		OPTIONS(set_options), cmd_secret_set},
	{"secret", "remove", "NAME", 1, 1, "remove a secret", NULL, NULL, OPTIONS(remove_options),
		cmd_secret_remove},
	{0},
};

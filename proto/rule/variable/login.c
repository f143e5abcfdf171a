#include "proto/rule/variable/login.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/password_hash.h"
#include "proto/rule/variable/private_key.h"
#include "proto/rule/variable/ssh_key.h"
#include "proto/template/template_names.h"

#include <stdio.h>
#include <string.h>

#define KEY_NAME "vars." SSH_KEY_VARIABLE

const char login_uncertain[] = "(uncertain)";

struct search {
	const struct template_values *values;
	bool is_found;
	bool has_damaged_hash;
};

/* A hash that begins with '*' or '!' locks the account. */
static bool find_password(void *ctx, const char *name, struct template_place place, bool section)
{
	struct search *search = ctx;
	const char *variable = template_name_variable(name);

	(void)place;
	if (section || strcasestr(name, "passw") == NULL)
		return true;
	if (template_name_secret(name) != NULL) {
		search->is_found = true;
		return false;
	}
	const char *value = search->values->value(search->values->ctx, name);

	if (!template_is_true(value) || strchr("*!", value[0]) != NULL)
		return true;
	if (variable != NULL && password_hash_is_damaged(variable, value))
		search->has_damaged_hash = true;
	else
		search->is_found = true;
	return !search->is_found;
}

static struct search search_password(
	const Pxe__Profile *profile, const struct template_values *values)
{
	struct search search = {.values = values};

	for (size_t i = 0; i < profile->n_templates && !search.is_found; i++)
		template_each_name(profile->templates[i]->text, find_password, &search);
	return search;
}

/* Whether the operator has written a key or a password into a template. */
static bool has_literal_login(const Pxe__Profile *profile)
{
	static const char *const signs[] = {"ssh-rsa ", "ssh-ed25519 ", "ecdsa-sha2-",
		"ssh_import_id", "$5$", "$6$", "$y$", "$2b$", "$2y$", "--plaintext",
		"password password ", "chpasswd"};

	for (size_t i = 0; i < profile->n_templates; i++) {
		const char *text = profile->templates[i]->text;

		if (text_contains_any(text, signs, ARRAY_COUNT(signs)))
			return true;
		/* The generated files for cloud-init mention neither. */
		if (profile->disk_image[0] != '\0' &&
			(strstr(text, "passw") != NULL || strstr(text, "authorized_keys") != NULL))
			return true;
	}
	return false;
}

/* By default, sshd refuses a password for root, and cloud images and Fedora CoreOS refuse any. The signs
 * are those of Ubuntu's and Proxmox's answers, of a further account, and of a setting for sshd. */
static bool may_allow_ssh_password(const Pxe__Profile *profile)
{
	static const char *const signs[] = {"install-server: true", "root-password-hashed",
		"make-user boolean true", "user --name", "--allow-ssh", "PermitRootLogin",
		"PasswordAuthentication", "ssh_pwauth"};

	for (size_t i = 0; i < profile->n_templates; i++)
		for (size_t k = 0; k < ARRAY_COUNT(signs); k++)
			if (erasing_has_command(profile->templates[i]->text, signs[k]))
				return true;
	return false;
}

static bool has_rule(const Pxe__Profile *profile, const char *name)
{
	return ARRAY_FIND_POINTER(profile->accepts, profile->n_accepts, name, name) != NULL;
}

/* The recipes of 0.5.0 had no LOGIN_RULE, but gave their profiles a rule for the host name. */
static bool is_declared(const Pxe__Profile *profile)
{
	return has_rule(profile, LOGIN_RULE) ||
	       (has_rule(profile, HOST_NAME_RULE) && !has_rule(profile, SSH_KEY_VARIABLE));
}

static bool is_checked(const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_templates && !has_rule(profile, SSH_KEY_VARIABLE); i++)
		if (template_has_name(profile->templates[i]->text, KEY_NAME, false))
			return erases_for_certain(profile);
	return false;
}

static void explain(const char *host, const char *cause, struct diag *ret_problem)
{
	diag_set(ret_problem, CODE(ssh_key_missing, host), "%s", cause);
}

/* `key` is NULL if the variable is not set. */
static enum login_verdict find_login(const Pxe__Profile *profile,
	const struct template_values *values, const char *key, const char *host,
	struct diag *ret_problem)
{
	char cause[160];
	const struct ssh_key_summary keys = ssh_key_summarise(key != NULL ? key : "");

	if (keys.usable_count > 0)
		return LOGIN_POSSIBLE;
	const struct search password = search_password(profile, values);

	if (has_literal_login(profile) ||
		(password.is_found && (!is_declared(profile) || may_allow_ssh_password(profile))))
		return LOGIN_POSSIBLE;
	if (password.is_found) {
		diag_set(ret_problem, CODE(ssh_password_only, host),
			"the installed system will have no SSH key, and most systems accept this "
			"password only on the console");
		return LOGIN_CONSOLE;
	}
	if (password.has_damaged_hash) {
		diag_set(ret_problem, CODE(password_hash_invalid),
			PASSWORD_HASH_PROBLEM ", and there is no usable SSH key");
		return LOGIN_MISTAKEN;
	}
	if (key != NULL && key[0] == '\0') {
		explain(host, "ssh_key is the only login, and is empty", ret_problem);
		return LOGIN_MISTAKEN;
	}
	if (!template_is_true(key)) {
		explain(host, "the installed system will have no SSH key and no password",
			ret_problem);
		return LOGIN_UNSET;
	}
	struct strbuf text = strbuf_over(cause, sizeof cause);

	strbuf_add(&text, "ssh_key is the only login, and has no usable key");
	if (keys.flaw != NULL)
		strbuf_printf(&text, ": line %u %s", keys.flawed_line, keys.flaw);
	explain(host, cause, ret_problem);
	return LOGIN_UNUSABLE;
}

enum login_verdict login_check(const Pxe__Profile *profile, const struct template_values *values,
	const char *host, struct diag *ret_problem)
{
	const char *key =
		is_checked(profile) ? values->value(values->ctx, KEY_NAME) : login_uncertain;

	if (key == login_uncertain)
		return LOGIN_POSSIBLE;
	/* No profile gets a private key (private_key.h), whatever it would do with it. */
	if (key != NULL && (private_key_is_in_text(key) || strcmp(key, PRIVATE_KEY_HIDDEN) == 0)) {
		explain(host, "ssh_key is a private key", ret_problem);
		return LOGIN_UNUSABLE;
	}
	const enum login_verdict verdict = find_login(profile, values, key, host, ret_problem);

	return verdict == LOGIN_POSSIBLE || is_declared(profile) ? verdict : LOGIN_UNDECLARED;
}

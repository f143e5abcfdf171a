/* Values as the audit keeps them: without secrets. Pure.
 *
 * The audit outlives the value, and goes into backups and other tools. What is secret can only be
 * guessed, from names and from the forms of hashes, keys and credentials; in doubt it is hidden. */
#include "node/manage/admin/server/admin_values.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* `start` begins with a lower-case letter. */
static bool begins_with(const char *text, const char *start)
{
	return (text[0] | 0x20) == start[0] && strncasecmp(text, start, strlen(start)) == 0;
}

static bool has_secret_word(const char *text, size_t bytes)
{
	static const char *const parts[] = {"pass", "pwd", "secret", "token", "key", "cred", "auth",
		"hash", "crypt", "psk", "salt", "private", "licen", "registration", "regcode",
		"activation", "bearer", "community", "cookie", "signature", "hook", "rootpw"};
	static const char *const words[] = {"pw", "pin", "otp", "jwt", "sig", "pat"};
	static const char *const harmless[] = {"keyboard", "keymap", "keytable", "passthrough"};

	for (size_t at = 0; at < bytes; at++) {
		bool is_harmless = false,
		     is_start = at == 0 || !isalpha((unsigned char)text[at - 1]);

		for (size_t i = 0; i < ARRAY_COUNT(harmless); i++)
			is_harmless = is_harmless || begins_with(text + at, harmless[i]);
		for (size_t i = 0; i < ARRAY_COUNT(parts) && !is_harmless; i++)
			if (begins_with(text + at, parts[i]))
				return true;
		/* "pw" also ends names such as adminpw. */
		for (size_t i = 0; i < ARRAY_COUNT(words); i++)
			if ((is_start || i == 0) && begins_with(text + at, words[i]) &&
				!isalpha((unsigned char)text[at + strlen(words[i])]))
				return true;
	}
	return false;
}

/* 20 or more letters and digits in a row, with both among them. */
static bool has_random_run(const char *text, size_t bytes)
{
	size_t run = 0, digits = 0;

	for (size_t at = 0; at < bytes; at++) {
		bool continues = isalnum((unsigned char)text[at]) || text[at] == '+';
		run = continues ? run + 1 : 0;
		digits = continues ? digits + (isdigit((unsigned char)text[at]) != 0) : 0;
		if (run >= 20 && digits > 0 && digits < run)
			return true;
	}
	return false;
}

/* A crypt(3) hash, USER:PASSWORD@HOST, a URL with a query, a PEM block, a JSON web token, or a random
 * string. */
static bool has_secret_form(const char *text, size_t bytes)
{
	const char *colon = memchr(text, ':', bytes);

	for (size_t at = 0; at < bytes; at++) {
		size_t id = text[at] != '$' ? 0
					    : strspn(text + at + 1,
						      "0123456789abcdefghijklmnopqrstuvwxyz-");
		if (id > 0 && text[at + 1 + id] == '$')
			return true;
		if (strncmp(text + at, "-----BEGIN", 10) == 0 || strncmp(text + at, "eyJ", 3) == 0)
			return true;
	}
	return (colon != NULL && strcspn(colon, "@?") < bytes - (size_t)(colon - text)) ||
	       has_random_run(text, bytes);
}

static bool is_secret(const char *text, size_t bytes)
{
	return has_secret_word(text, bytes) || has_secret_form(text, bytes);
}

/* Kernel arguments word by word. A secret in quotes, or in the next word, hides all that follows. */
static void hide_arguments(const char *args, char ret_text[ADMIN_VALUE_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, ADMIN_VALUE_BYTES);

	for (const char *at = args; *at != '\0' && !text.overflowed;) {
		size_t bytes = strcspn(at, " "), name = strcspn(at, "=: ");
		bool hides = is_secret(at, bytes);
		bool has_name = at[name] == '=' && !has_secret_form(at, name);
		size_t shown = !hides ? bytes : has_name ? name + 1 : 0;

		strbuf_item(&text, " ", "%.*s%s", (int)shown, at, hides ? ADMIN_SECRET : "");
		if (hides && (shown == 0 || strcspn(at, "\"'") < bytes))
			return;
		at += bytes + strspn(at + bytes, " ");
	}
}

const char *admin_value_public(const char *key, const char *value, char ret_text[ADMIN_VALUE_BYTES])
{
	const char *entry = key + strcspn(key, ".");
	bool is_free_text = begins_with(key, "vars.") || begins_with(key, "options.");
	bool is_script =
		begins_with(key, "templates.") || (!is_free_text && strstr(key, "script") != NULL);
	size_t bytes = strlen(value);

	if (bytes == 0)
		return "";
	if (is_free_text && (has_secret_word(entry, strlen(entry)) || is_secret(value, bytes)))
		return ADMIN_SECRET;
	/* Option 175 holds iPXE's iSCSI passwords, in hexadecimal. */
	if (strcmp(key, "options.ipxe") == 0)
		return ADMIN_SECRET;
	/* A boot loader may be a URL with credentials. */
	if (strstr(value, "://") != NULL && !begins_with(key, "args") && !is_script &&
		has_secret_form(value, bytes))
		return ADMIN_SECRET;
	if (is_script || strchr(value, '\n') != NULL || bytes >= ADMIN_VALUE_BYTES)
		snprintf(ret_text, ADMIN_VALUE_BYTES, "(%zu bytes)", bytes);
	else if (begins_with(key, "args"))
		hide_arguments(value, ret_text);
	else
		return value;
	return ret_text;
}

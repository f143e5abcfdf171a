/* warning_check(), and the checks that several kinds of object share. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/machine/match_facts.h"
#include "proto/rule/variable/password_hash.h"
#include "proto/rule/variable/private_key.h"
#include "proto/rule/variable/ssh_key.h"

#include <stdio.h>
#include <string.h>

#define LEASE_MIN_S 10u /* `cluster set lease=` requires the same */
#define MAC_LETTERS 3   /* of a byte: "52:" */

static void check_lease_times(const struct warning_check *check, const ProtobufCMessage *object)
{
	static const char *const fields[] = {"lease_s", "lease_max_s"};

	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		const uint32_t *lease_s = field_at(object, fields[i], NULL);

		if (lease_s != NULL && *lease_s != 0 && *lease_s < LEASE_MIN_S)
			warning_add(check, WARNING_LEASE_SHORT, fields[i], 0,
				CODE(lease_short, LEASE_MIN_S),
				"a lease of %s expires before many machines try to renew it",
				TEXT_DURATION((uint64_t)*lease_s * 1000));
	}
}

/* A file name instead of a key would lock the operator out of the installed system. */
static void check_ssh_key(const struct warning_check *check, const char *value, size_t index)
{
	const struct ssh_key_summary keys = ssh_key_summarise(value);

	if (keys.flaw != NULL && strstr(value, "AAAA") != NULL)
		warning_add(check, WARNING_SSH_KEY_INVALID, "vars", index,
			CODE(ssh_key_invalid__line), "line %u of ssh_key %s", keys.flawed_line,
			keys.flaw);
	else if (keys.usable_count == 0)
		warning_add(check, WARNING_SSH_KEY_INVALID, "vars", index, CODE(ssh_key_invalid),
			"ssh_key is not a public key");
}

static void check_credentials(const struct warning_check *check, const ProtobufCMessage *object)
{
	size_t count;
	Pxe__Variable *const *vars = warning_vars(object, &count);

	for (size_t i = 0; i < count; i++) {
		const char *name = vars[i]->name, *value = vars[i]->value;
		const bool is_ssh_key = strcmp(name, SSH_KEY_VARIABLE) == 0;

		if (private_key_was_in_variable(vars[i]))
			warning_add(check, WARNING_SSH_KEY_PRIVATE, "vars", i,
				CODE(ssh_key_private, is_ssh_key ? "the content of its .pub file"
								 : "its public key"),
				"%s is a private key, which others may have read", name);
		else if (is_ssh_key && value[0] != '\0')
			check_ssh_key(check, value, i);
		else if (password_hash_is_damaged(name, value))
			warning_add(check, WARNING_PASSWORD_HASH_INVALID, "vars", i,
				CODE(password_hash_invalid), PASSWORD_HASH_PROBLEM);
	}
}

static void check_literal_secrets(const struct warning_check *check, const ProtobufCMessage *object)
{
	size_t count;
	Pxe__Variable *const *vars = warning_vars(object, &count);

	for (size_t i = 0; i < count; i++)
		if (strstr(vars[i]->value, "{{secret.") != NULL)
			warning_add(check, WARNING_VARIABLE_UNSET, "vars", i,
				CODE(variable_unset__secret),
				"vars.%s names a secret, but values are not expanded, so machines get that name",
				vars[i]->name);
}

/* Can the pattern match a hardware address of 6, 8 or 16 bytes? */
static bool fits_mac(const char *pattern)
{
	size_t letters = strlen(pattern) + 1, bytes = letters / MAC_LETTERS;

	return strchr(pattern, '*') != NULL ||
	       (letters % MAC_LETTERS == 0 && (bytes == 6 || bytes == 8 || bytes == 16));
}

static void check_match(const struct warning_check *check, const Pxe__Match *match)
{
	for (size_t i = 0; match != NULL && i < match->n_mac; i++) {
		const char *mac = match->mac[i];
		size_t letters = strlen(mac);
		char prefix[100] = "";

		if (fits_mac(mac))
			continue;
		if (letters < MAC_LETTERS || mac[MAC_LETTERS - 1] == ':')
			snprintf(prefix, sizeof prefix, ", or %.60s%s to match a prefix", mac,
				letters % MAC_LETTERS == 2 ? ":*" : "*");
		warning_add(check, WARNING_MAC_PATTERN, "match.mac", i, CODE(mac_pattern, prefix),
			"'%.60s' cannot match any MAC address", mac);
	}
}

static void check_group(const struct warning_check *check, const Pxe__Group *group)
{
	if (group->match != NULL && pxe__match__get_packed_size(group->match) == 0)
		warning_add(check, WARNING_MATCH_EMPTY, "match", 0,
			ABOUT("group", group->name, CODE(match_empty)),
			"group %.63s has an empty match, which selects every machine", group->name);
	check_match(check, group->match);
	if (match_facts_are_stored(group->match) ||
		(group->n_vars + group->n_files == 0 && group->more_args[0] == '\0' &&
			group->bond == PXE__BOND__BOND_UNSET))
		return;
	const bool is_class = group->match->n_user_class > 0;

	warning_add(check, WARNING_MATCH_UNSTORED,
		is_class ? "match.user_class" : "match.client_id", 0,
		CODE(match_unstored, group->name),
		"only DHCP sees %s, so this match gives no variables, kernel arguments or bond to "
		"boot scripts and installers",
		is_class ? "a user class" : "a client identifier that no host declares");
}

void warning_check(const struct warning_check *check, const ProtobufCMessage *object)
{
	const void *record = object;

	check_lease_times(check, object);
	check_credentials(check, object);
	check_literal_secrets(check, object);
	warning_check_first_boot(check, object);
	warning_check_more_args(check, object);
	warning_check_options(check, object);
	warning_check_system_files(check, object);
	switch ((int)kind_of_type(object->descriptor)->id) {
	case KIND(GROUP): check_group(check, record); break;
	case KIND(SUBNET): warning_check_subnet(check, record); break;
	case KIND(POOL): warning_check_pool(check, record); break;
	case KIND(HOST): warning_check_host(check, record); break;
	case KIND(PROFILE):
		warning_check_profile(check, record);
		warning_check_unused(check, record);
		break;
	case KIND(SETTINGS): warning_check_settings(check, record); break;
	default: break;
	}
}

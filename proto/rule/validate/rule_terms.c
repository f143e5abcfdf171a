/* What several kinds of objects may say: options, lease times, quirks, groups, what they boot,
 * variables. */
#include "proto/rule/field/rule.h"

#include "proto/rule/profile/nbp.h"
#include "proto/rule/variable/private_key.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "proto/wire/dhcp/dhcp6_names.h"

#include <stdio.h>
#include <string.h>

#define RULE_ARCHS_MAX        32
#define RULE_VAR_BYTES_MAX    16384
#define RULE_DOMAIN_MAX       253
#define RULE_REMOTE_FILE_MAX  254 /* bytes: with its NUL it fills option 67 */
#define RULE_LABEL_MAX        63
#define RULE_MAX_RT_MIN_S     60 /* clients ignore other values (RFC 9915 §21.24) */
#define RULE_MAX_RT_MAX_S     86400
#define RULE_OPTIONS_MAX      64
#define RULE_OPTION_BYTES_MAX 1024 /* a value: it goes in pieces (RFC 3396) */

/* What the protocol says itself, and what has no meaning in a server's answer (RFC 2132 §9). */
static const uint8_t rule_own_options[] = {
	1, 28, 50, 51, 52, 53, 54, 55, 56, 57, 58, 59, 61, 80, 82, 93, 94, 97, 118};

static bool rule_option_code(struct rule *rule, const char *what, const Pxe__Option *option)
{
	bool is_code = option->code >= 1 && option->code <= 254;
	bool is_plain = option->space == PXE__OPTION_SPACE__OPTION_DHCP;
	if (option->space == PXE__OPTION_SPACE__OPTION_VIVSO && option->enterprise == 0)
		return rule_refuse(rule, "vendor option %u of %s names no enterprise number",
			option->code, what);
	if (!is_plain && option->space != PXE__OPTION_SPACE__OPTION_VENDOR &&
		option->space != PXE__OPTION_SPACE__OPTION_VIVSO)
		return rule_refuse(rule, "option %u of %s is in space %d, which is not known",
			option->code, what, (int)option->space);
	if (is_code && !(is_plain && memchr(rule_own_options, (int)option->code,
					     sizeof(rule_own_options)) != NULL))
		return true;
	return rule_refuse(rule, "option %u of %s is %s: leave it out", option->code, what,
		!is_code ? option->code == 0 ? "padding" : "above 254"
			 : "set by the server itself");
}

bool rule_option_is6(const Pxe__Option *option)
{
	return option->space == PXE__OPTION_SPACE__OPTION_DHCP6 ||
	       option->space == PXE__OPTION_SPACE__OPTION_VENDOR6;
}

static bool rule_option6_code(struct rule *rule, const char *what, const Pxe__Option *option)
{
	bool is_plain = option->space == PXE__OPTION_SPACE__OPTION_DHCP6;
	struct cursor_reader value;
	if (option->code < 1 || option->code > UINT16_MAX)
		return rule_refuse(rule, "DHCPv6 option %u of %s is out of range: use 1 to 65535",
			option->code, what);
	if (is_plain != (option->enterprise == 0))
		return rule_refuse(rule,
			"DHCPv6 option %u of %s: sub-options of 17 need an enterprise number, and "
			"other options must not have one",
			option->code, what);
	if (is_plain && dhcp6_option_is_reserved((uint16_t)option->code))
		return rule_refuse(rule,
			"option v6.%u of %s is set by the server itself or is never sent to clients: "
			"leave it out",
			option->code, what);
	if (!is_plain || (option->code != DHCP6_SOL_MAX_RT && option->code != DHCP6_INF_MAX_RT))
		return true;
	cursor_reader_init(&value, option->data.data, option->data.len);
	uint32_t seconds = cursor_u32(&value);
	return (value.size == 4 && seconds >= RULE_MAX_RT_MIN_S && seconds <= RULE_MAX_RT_MAX_S) ||
	       rule_refuse(rule, "option v6.%u of %s is out of range: use 1m to 24h", option->code,
		       what);
}

static bool rule_option(
	struct rule *rule, const char *what, Pxe__Option *const *options, size_t index)
{
	const Pxe__Option *option = options[index];
	rule->index = index;
	bool is6 = rule_option_is6(option);
	size_t max = is6 || option->space == PXE__OPTION_SPACE__OPTION_DHCP ? RULE_OPTION_BYTES_MAX
									    : 250;
	if (is6 ? !rule_option6_code(rule, what, option) : !rule_option_code(rule, what, option))
		return false;
	if (option->data.len == 0 || option->data.len > max)
		return rule_refuse(rule, "option %u of %s has %zu bytes: give 1 to %zu",
			option->code, what, option->data.len, max);
	for (size_t i = 0; i < index; i++) {
		if (options[i]->code != option->code || options[i]->space != option->space ||
			options[i]->enterprise != option->enterprise)
			continue;
		return rule_refuse(
			rule, "option %u of %s is given twice: keep one", option->code, what);
	}
	return true;
}

bool rule_options(struct rule *rule, const char *what, Pxe__Option *const *options, size_t count)
{
	if (count > RULE_OPTIONS_MAX)
		return rule_refuse(
			rule, "%s has %zu options: use at most %d", what, count, RULE_OPTIONS_MAX);
	for (size_t i = 0; i < count; i++)
		if (!rule_option(rule, what, options, i))
			return false;
	return true;
}

bool rule_lease_times(
	struct rule *rule, const char *what, uint32_t usual, uint32_t min, uint32_t max)
{
	if (!rule_seconds(rule, "lease time", usual, 1, RULE_LEASE_MAX_S) ||
		!rule_seconds(rule, "shortest lease time", min, 1, RULE_LEASE_MAX_S) ||
		!rule_seconds(rule, "longest lease time", max, 1, RULE_LEASE_MAX_S))
		return false;
	if ((max == 0 || (min <= max && usual <= max)) && (usual == 0 || min <= usual))
		return true;
	return rule_refuse(rule,
		"lease times of %s: shortest %u s, default %u s, longest %u s are not in "
		"ascending order",
		what, min, usual, max);
}

bool rule_quirks(struct rule *rule, const char *what, const Pxe__Quirks *quirks)
{
	if (quirks == NULL)
		return true;
	const Pxe__Toggle toggles[] = {quirks->overload, quirks->broadcast, quirks->echo_client_id,
		quirks->rapid_commit, quirks->tell_name};
	for (size_t i = 0; i < sizeof(toggles) / sizeof(toggles[0]); i++) {
		if (toggles[i] >= PXE__TOGGLE__TOGGLE_UNSET &&
			toggles[i] <= PXE__TOGGLE__TOGGLE_YES)
			continue;
		return rule_refuse(rule, "a quirk of %s is neither yes, no nor default", what);
	}
	if (quirks->reply_delay_ms <= RULE_DELAY_MAX_MS)
		return true;
	return rule_refuse(rule, "the reply delay of %s is %u ms: use at most %d", what,
		quirks->reply_delay_ms, RULE_DELAY_MAX_MS);
}

bool rule_groups(struct rule *rule, const char *what, char *const *names, size_t count)
{
	if (count > RULE_GROUPS_OF_MAX)
		return rule_refuse(rule, "%s names %zu groups: use at most %d", what, count,
			RULE_GROUPS_OF_MAX);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (!rule_name(rule, "group", names[i]))
			return false;
	}
	return true;
}

bool rule_owner(struct rule *rule, const char *owner)
{
	return rule_text(rule, "owner", owner, RULE_NAME_MAX, false);
}

/* RFC 1035 §2.3.1 and §3.1; one dot at the end is allowed. */
static bool rule_labels(struct rule *rule, const char *what, const char *domain)
{
	while (*domain != '\0') {
		size_t bytes = strcspn(domain, ".");
		if (bytes == 0)
			return rule_refuse(rule,
				"the domain of %s has an empty label: remove the leading or "
				"doubled dot",
				what);
		if (bytes > RULE_LABEL_MAX)
			return rule_refuse(rule,
				"the domain of %s has a label of %zu characters: use at most %d",
				what, bytes, RULE_LABEL_MAX);
		if (domain[0] == '-' || domain[bytes - 1] == '-')
			return rule_refuse(rule,
				"the domain of %s has the label '%.*s': do not begin or end it "
				"with '-'",
				what, (int)bytes, domain);
		domain += domain[bytes] == '.' ? bytes + 1 : bytes;
	}
	return true;
}

bool rule_domain(struct rule *rule, const char *what, const char *domain)
{
	size_t bytes = strlen(domain);
	if (bytes <= RULE_DOMAIN_MAX &&
		strspn(domain,
			"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") ==
			bytes)
		return rule_labels(rule, what, domain);
	return rule_refuse(rule, "the domain of %s is not a domain name", what);
}

/* ---- profiles by architecture ---- */

/* Do both mean the same machines? One name may have several numbers (7 and 9 are uefi-x64). */
static bool rule_is_same_arch(const char *one, const char *other)
{
	int32_t first = dhcp4_arch_parse(one), second = dhcp4_arch_parse(other);
	const char *name = dhcp4_arch_name((uint16_t)first);
	const char *other_name = dhcp4_arch_name((uint16_t)second);
	return first == second ||
	       (name != NULL && other_name != NULL && strcmp(name, other_name) == 0);
}

static bool rule_arch_profiles(
	struct rule *rule, const char *what, Pxe__ArchProfile *const *profiles, size_t count)
{
	if (count > RULE_ARCHS_MAX)
		return rule_refuse(rule, "%s names profiles for %zu architectures: use at most %d",
			what, count, RULE_ARCHS_MAX);
	for (size_t i = 0; i < count; i++) {
		const char *arch = profiles[i]->arch;
		rule->index = i;
		if (!rule_name(rule, "architecture of a profile", arch))
			return false;
		if (dhcp4_arch_parse(arch) < 0)
			return rule_refuse(rule,
				"%s: architecture %s is not known: use bios, uefi-x64, uefi-arm64, "
				"... or its number",
				what, arch);
		if (profiles[i]->profile[0] == '\0')
			return rule_refuse(rule, "%s names no profile for %s", what, arch);
		if (!rule_name(rule, "profile by architecture", profiles[i]->profile))
			return false;
		for (size_t j = 0; j < i; j++) {
			if (!rule_is_same_arch(profiles[j]->arch, arch))
				continue;
			return rule_refuse(rule,
				"%s names two profiles for architecture %s: keep one", what, arch);
		}
	}
	return true;
}

bool rule_boot(struct rule *rule, const char *what, const char *profile,
	Pxe__ArchProfile *const *profiles, size_t count)
{
	char text[RULE_NAME_MAX + 24];
	snprintf(text, sizeof(text), "profile of %s", what);
	if (profile[0] != '\0' && !rule_name(rule_at(rule, "profile", 0), text, profile))
		return false;
	return rule_arch_profiles(rule_at(rule, "profiles", 0), what, profiles, count);
}

/* ---- variables ---- */

bool rule_is_variable_name(const char *name)
{
	size_t bytes = strlen(name);
	return bytes > 0 && bytes <= RULE_NAME_MAX &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") ==
		       bytes;
}

bool rule_vars(struct rule *rule, const char *what, Pxe__Variable *const *vars, size_t count)
{
	if (count > RULE_VARS_MAX)
		return rule_refuse(
			rule, "%s has %zu variables: use at most %d", what, count, RULE_VARS_MAX);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (!rule_is_variable_name(vars[i]->name))
			return rule_refuse(rule,
				"variable %zu of %s has an invalid name: use letters, digits and "
				"'_'",
				i + 1, what);
		/* The model, which always has a level, must keep accepting the stored ones. */
		const char *refusal =
			rule->level == 0 ? private_key_refuse(vars[i]->name, vars[i]->value) : NULL;
		if (refusal != NULL)
			return rule_refuse(rule, "%s", refusal);
		if (!rule_text(
			    rule, "value of a variable", vars[i]->value, RULE_VAR_BYTES_MAX, true))
			return false;
		for (size_t j = 0; j < i; j++) {
			if (strcmp(vars[j]->name, vars[i]->name) != 0)
				continue;
			return rule_refuse(rule, "variable %s of %s is given twice: keep one",
				vars[i]->name, what);
		}
	}
	return true;
}

/* ---- programs ---- */

/* Other servers have their own syntax for file names: a leading '/', or the backslashes of WDS. */
static bool rule_loader_file(
	struct rule *rule, const Pxe__Profile *profile, const Pxe__Loader *loader)
{
	if (profile == NULL || loader->path[0] == '\0' || !nbp_is_remote(profile, loader->path))
		return rule_path(rule, "loader", loader->path);
	if (nbp_is_url(loader->path) && strchr(loader->path, ' ') != NULL)
		return rule_refuse(rule, "the URL of a loader has a space: write %%20");
	return rule_text(rule, "loader", loader->path, RULE_REMOTE_FILE_MAX, false);
}

bool rule_loaders(
	struct rule *rule, const Pxe__Profile *profile, Pxe__Loader *const *loaders, size_t count)
{
	if (count > 16)
		return rule_refuse(rule, "%zu loaders: use at most 16", count);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (!rule_name(rule, "architecture of a loader", loaders[i]->arch) ||
			!rule_loader_file(rule, profile, loaders[i]))
			return false;
		for (size_t j = 0; j < i; j++) {
			if (strcmp(loaders[i]->arch, loaders[j]->arch) != 0)
				continue;
			return rule_refuse(rule, "architecture %s has two loaders: keep one",
				loaders[i]->arch);
		}
	}
	return true;
}

/* Validates groups and their matches. */
#include "proto/rule/validate/rule_object.h"

#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdio.h>
#include <string.h>

#define RULE_PATTERNS_MAX 64
#define RULE_PATTERN_MAX  255 /* bytes */

/* A list of globs. */
static bool rule_patterns(
	struct rule *rule, const char *what, const char *group, char *const *patterns, size_t count)
{
	if (count > RULE_PATTERNS_MAX)
		return rule_refuse(rule, "group %s has %zu patterns for the %s: use at most %d",
			group, count, what, RULE_PATTERNS_MAX);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (!rule_text(rule, what, patterns[i], RULE_PATTERN_MAX, false))
			return false;
		if (patterns[i][0] == '\0')
			return rule_refuse(rule,
				"group %s has an empty pattern for the %s: \"*\" matches anything",
				group, what);
	}
	return true;
}

/* Over aa:bb:cc text nothing else can match. */
static bool rule_hex_patterns(
	struct rule *rule, const char *what, const char *group, char *const *patterns, size_t count)
{
	if (!rule_patterns(rule, what, group, patterns, count))
		return false;
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (strspn(patterns[i], "0123456789abcdefABCDEF:*?") != strlen(patterns[i]))
			return rule_refuse(rule,
				"group %s: \"%s\" cannot match any %s: write it as aa:bb:cc, with "
				"* and ?",
				group, patterns[i], what);
	}
	return true;
}

static bool rule_match_archs(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	rule_at(rule, "match.arch", 0);
	if (!rule_patterns(rule, "architecture", group->name, match->arch, match->n_arch))
		return false;
	for (size_t i = 0; i < match->n_arch; i++) {
		rule->index = i;
		if (strpbrk(match->arch[i], "*?") == NULL && dhcp4_arch_parse(match->arch[i]) < 0)
			return rule_refuse(rule,
				"group %s: architecture \"%s\" is not known: use bios, uefi-x64, "
				"uefi-arm64, ... or its number",
				group->name, match->arch[i]);
	}
	return true;
}

static bool rule_match_uuids(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	rule_at(rule, "match.uuid", 0);
	if (match->n_uuid > RULE_PATTERNS_MAX)
		return rule_refuse(rule, "group %s has %zu uuids: use at most %d", group->name,
			match->n_uuid, RULE_PATTERNS_MAX);
	for (size_t i = 0; i < match->n_uuid; i++) {
		rule->index = i;
		if (match->uuid[i].len != 16)
			return rule_refuse(rule, "group %s: a uuid has %zu bytes, not 16",
				group->name, match->uuid[i].len);
	}
	return true;
}

static void rule_match_hardware(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	char name[64];

	if (!rule_patterns(rule_at(rule, "match.hardware", 0), "hardware", group->name,
		    match->hardware, match->n_hardware))
		return;
	for (size_t i = 0; i < match->n_hardware; i++) {
		const char *condition = match->hardware[i];

		snprintf(name, sizeof name, "hw.%.*s", (int)strcspn(condition, "="), condition);
		if (strchr(condition, '=') == NULL || !template_name_is_known(name))
			rule_refuse(rule_at(rule, "match.hardware", i),
				"group %s: \"%.60s\" is not FACT=PATTERN with a fact such as vendor, model, "
				"serial, memory_gib, disks or switch",
				group->name, condition);
	}
}

static void rule_match(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	const char *name = group->name;
	if (match == NULL)
		return;
	if (match->known < PXE__KNOWN__KNOWN_ANY || match->known > PXE__KNOWN__KNOWN_NO)
		rule_refuse(rule_at(rule, "match.known", 0),
			"group %s: known must be yes, no or unset", name);
	rule_match_uuids(rule, group);
	rule_match_archs(rule, group);
	rule_match_hardware(rule, group);
	rule_hex_patterns(
		rule_at(rule, "match.mac", 0), "MAC address", name, match->mac, match->n_mac);
	rule_hex_patterns(rule_at(rule, "match.client_id", 0), "client identifier", name,
		match->client_id, match->n_client_id);
	rule_patterns(rule_at(rule, "match.vendor_class", 0), "vendor class", name,
		match->vendor_class, match->n_vendor_class);
	rule_patterns(rule_at(rule, "match.user_class", 0), "user class", name, match->user_class,
		match->n_user_class);
	rule_patterns(
		rule_at(rule, "match.subnet", 0), "subnet", name, match->subnet, match->n_subnet);
	rule_patterns(rule_at(rule, "match.circuit_id", 0), "circuit", name, match->circuit_id,
		match->n_circuit_id);
	rule_patterns(rule_at(rule, "match.remote_id", 0), "remote id", name, match->remote_id,
		match->n_remote_id);
}

/* The cluster does not store these DHCP options, so it could not enforce the lock. */
static void rule_group_lock(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	if (group->locked && match != NULL &&
		match->n_user_class + match->n_client_id + match->n_circuit_id +
				match->n_remote_id >
			0)
		rule_refuse(rule_at(rule, "locked", 0),
			"group %s cannot be locked, because it matches by user class, client identifier "
			"or relay information: lock a group that its hosts name",
			group->name);
}

bool rule_group(struct rule *rule, const void *object)
{
	const Pxe__Group *group = object;
	size_t before = rule->flaws;
	char what[RULE_WHAT_BYTES];
	if (!rule_name(rule_at(rule, "name", 0), "group name", group->name))
		return false;
	snprintf(what, sizeof(what), "group %s", group->name);
	const struct rule_level level = RULE_LEVEL(group, what);
	rule_match(rule, group);
	rule_group_lock(rule, group);
	rule_args(rule_at(rule, "more_args", 0), group->more_args);
	rule_level(rule, &level);
	rule_owner(rule_at(rule, "owner", 0), group->owner);
	return rule->flaws == before;
}

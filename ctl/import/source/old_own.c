/* Options that the site file has other words for, or that the protocol and the nodes fill by
 * themselves. */
#include "ctl/import/source/old_ways.h"

#include "proto/wire/dhcp/dhcp6_names.h"

#include <string.h>

/* An old habit for a search list: "a.example b.example". The first is the machine's own. */
static void say_domains(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, const struct import_bytes *bytes)
{
	const struct import_option domain = {.code = 15}, search = {.code = 119};
	struct import_bytes first = {.size = 0}, all = {.size = 0};
	const char *text = import_copy(old->im, (const char *)bytes->data, bytes->size), *why;
	size_t count = 0;

	for (text += strspn(text, " ,"); *text != '\0'; text += strspn(text, " ,"), count++) {
		const char *name = import_copy(old->im, text, strcspn(text, " ,"));

		text += strlen(name);
		if (import_encode(old->im, IMPORT_DOMAINS, &name, 1, &all, &why) != 0) {
			old_mark_unevaluated(old, at, "the domain name is not valid");
			old_look(old, scope, at, "domain: %s", why);
			return;
		}
		if (count == 0) {
			first.size = strlen(name);
			memcpy(first.data, name, first.size);
		}
	}
	if (count > 0)
		old_say_option(old, scope, at, when, &domain, &first);
	if (count > 1)
		old_say_option(old, scope, at, when, &search, &all);
}

static bool say_own6(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, unsigned code, const struct import_bytes *bytes)
{
	if (code == 59)
		old_say_text(old, scope, at, when, OLD_BOOT_FILE,
			import_copy(old->im, (const char *)bytes->data, bytes->size));
	else if (code == 60)
		import_remark(old->im, IMPORT_LEFT_OUT, at, NULL,
			"DHCPv6 option 60 is not sent; set args: in the profile instead");
	else if (code == 14)
		old_say_number(old, scope, at, when, OLD_RAPID_COMMIT, 1);
	else if (code == 7)
		import_remark(old->im, IMPORT_NOTE, at, NULL,
			"DHCPv6 option 7: the cluster always sends the preference 255");
	else if (code == 17 && bytes->size <= 4)
		import_ignore(old->im, IMPORT_CONTAINERS);
	else if (code == 32)
		import_remark(old->im, IMPORT_LEFT_OUT, at, NULL,
			"DHCPv6 option 32: the cluster sends the subnet's lease time as the refresh time");
	else if (dhcp6_option_is_reserved((uint16_t)code))
		import_remark(old->im, IMPORT_LEFT_OUT, at, NULL,
			"DHCPv6 option %u is part of the protocol and cannot be set here", code);
	else
		return false;
	return true;
}

bool old_say_own(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, const struct import_option *option,
	const struct import_bytes *bytes)
{
	static const uint8_t harmless[] = {54, 57};
	static const uint8_t fixed[] = {50, 51, 52, 53, 55, 56, 61, 80, 81, 82, 93, 94, 97, 118};
	unsigned code = option->space == IMPORT_DHCP ? option->code : 0;

	if (option->space == IMPORT_DHCP6)
		return say_own6(old, scope, at, when, option->code, bytes);
	if (code == 12 && scope->level == OLD_HOST && when == NULL)
		old_hostname(old, scope, at,
			import_copy(old->im, (const char *)bytes->data, bytes->size));
	else if (code == 15)
		say_domains(old, scope, at, when, bytes);
	else if (memchr(harmless, (int)code, sizeof harmless) != NULL)
		import_remark(
			old->im, IMPORT_NOTE, at, NULL, "option %u: the cluster sets it", code);
	else if (memchr(fixed, (int)code, sizeof fixed) != NULL)
		import_remark(old->im, IMPORT_LEFT_OUT, at, NULL,
			"option %u is part of the protocol and cannot be set here", code);
	else
		return false;
	return true;
}

void old_look_parts(struct old *old, struct import_at at, unsigned code, struct import_at other)
{
	old_mark_unevaluated(old, at, "the old server merged these sub-options with others");
	old_look(old, old->global, at,
		"line %u also sets sub-options of option %u. %s merged them for a client that both "
		"apply to; here one value replaces the other. Copy the sub-options that are needed",
		other.line, code, old->server);
}

static const char *audience_of(struct old *old, const struct old_value *value)
{
	return import_text(
		old->im, "%p %s", (const void *)value->scope, old_cond_key(old, value->when));
}

static void join_part(struct old *old, struct old_value *whole, struct old_value *part)
{
	struct import_bytes all = {.size = 0}, bytes = {.size = 0};

	if (!import_put_bytes(&all, whole->data, whole->size) ||
		!import_put_bytes(&bytes, part->data, part->size) ||
		!import_put_part(&all, part->option.code, &bytes))
		import_remark(old->im, IMPORT_LEFT_OUT, part->at, NULL, "option 43 is too long");
	whole->data = (const uint8_t *)import_copy(old->im, (const char *)all.data, all.size);
	whole->size = all.size;
	whole->option.always |= part->option.always;
	part->when = old_not(old, NULL);
	part->is_unsent = true;
}

void old_join_vendor_parts(struct old *old)
{
	const struct old_value *at = NULL, *widest = NULL;

	while ((at = old_next_value(old, at)) != NULL) {
		if (at->option.space != IMPORT_VENDOR || at->option.code != 0 || at->is_unsent)
			continue;
		struct old_value *whole = old_say(old, (struct old_scope *)(uintptr_t)at->scope,
			at->at, at->when, OLD_OPTION);
		whole->option.code = 43;
		import_remember(old->im, "old option 43", audience_of(old, at), whole);
		widest = widest != NULL ? widest : whole;
	}
	while (widest != NULL && (at = old_next_value(old, at)) != NULL) {
		if (at->option.space != IMPORT_VENDOR || at->is_unsent)
			continue;
		struct old_value *whole =
			import_recall(old->im, "old option 43", audience_of(old, at));
		if (whole != widest &&
			(at->scope->level != OLD_HOST || widest->scope->level != OLD_HOST))
			old_look_parts(old, at->at, 43, widest->at);
		if (whole != NULL)
			join_part(old, whole, (struct old_value *)(uintptr_t)at);
	}
}

void old_remark_identity(struct old *old, enum import_remark_kind kind, struct import_at at)
{
	import_remark(old->im, kind, at, import_cluster(old->im),
		"%s identified clients by client identifier; the cluster uses the MAC address. If "
		"several clients share a MAC address, set identify: client-id on their subnet",
		old->server);
}

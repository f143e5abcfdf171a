/* dhcpd's options: their definitions, and their values. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include "proto/base/text.h"

#include <string.h>

struct definition {
	unsigned code;
	enum import_type type;
	struct dhcpd_space *space; /* NULL: DHCP's own */
	bool is_ip6;               /* of the space dhcp6 */
};

/* What an option is; false: no such name. */
static bool find(const struct dhcpd *dd, const char *name, struct definition *ret)
{
	static const struct dhcpd_space agent = {.whole = 82};
	static const char *const agents[] = {"agent.circuit-id", "agent.remote-id"};
	const struct definition *defined = import_recall(dd->im, "dhcpd option", name);

	if (defined != NULL) {
		*ret = *defined;
		return true;
	}
	for (uint8_t i = 0; i < 2; i++) {
		if (strcasecmp(name, agents[i]) == 0) {
			*ret = (struct definition){
				i + 1u, IMPORT_HEX, (struct dhcpd_space *)(uintptr_t)&agent, false};
			return true;
		}
	}
	*ret = (struct definition){.is_ip6 = strncasecmp(name, "dhcp6.", 6) == 0};
	ret->code = ret->is_ip6 ? import_option6_code(name + 6, &ret->type)
				: import_option_code(
					  name + (strncasecmp(name, "dhcp.", 5) == 0 ? 5 : 0),
					  &ret->type);
	return ret->code != 0;
}

bool dhcpd_find_field(const void *dd, const char *name, struct old_field *ret_field)
{
	struct definition option;

	if (!find(dd, name, &option) || option.is_ip6 ||
		(option.space != NULL && option.space->enterprise != 0))
		return false;
	*ret_field = (struct old_field){(uint8_t)option.code, 0};
	if (option.space != NULL && !(option.space->is_site && option.code >= 128))
		*ret_field = (struct old_field){
			option.space->whole == 0 ? 43 : option.space->whole, (uint8_t)option.code};
	return true;
}

/* ---- definitions */

/* "unsigned integer 8", "array of ip-address", "text" ...; false: another one. */
static bool read_type(const struct dhcpd *dd, size_t at, enum import_type *ret_type)
{
	while (dhcpd_is(dd, at, "array") || dhcpd_is(dd, at, "of") || dhcpd_is(dd, at, "signed") ||
		dhcpd_is(dd, at, "unsigned") || dhcpd_is(dd, at, "integer"))
		at++;
	bool found = import_type_by_name(dhcpd_word(dd, at), ret_type);
	if (dhcpd_is(dd, at, "string")) /* or bytes */
		*ret_type = IMPORT_HEX;
	return found;
}

/* option [SPACE.]NAME code N = TYPE; */
static void define(struct dhcpd *dd)
{
	const char *name = dhcpd_word(dd, 1), *dot = strchr(name, '.');
	struct definition *made = import_alloc(dd->im, sizeof *made);
	bool is_vendor =
		strncmp(name, dd->old->is_ip6 ? "vsio." : "vendor.", dd->old->is_ip6 ? 5 : 7) == 0;
	unsigned code_max = dd->old->is_ip6 ? UINT16_MAX : 254;
	struct dhcpd_space *inside;
	uint64_t code;

	if (text_u64_parse(dhcpd_word(dd, 3), UINT32_MAX, &code) != 0 || code == 0 ||
		!dhcpd_is(dd, 4, "=") || !read_type(dd, 5, &made->type)) {
		dhcpd_left_out(dd, "option %s: this definition is not supported", name);
		return;
	}
	if (code > code_max && !is_vendor) {
		dhcpd_left_out(dd, "option %s: its number is above %u", name, code_max);
		return;
	}
	made->is_ip6 = strncasecmp(name, "dhcp6.", 6) == 0;
	if (dot != NULL && !made->is_ip6)
		made->space = dhcpd_space(dd, import_copy(dd->im, name, (size_t)(dot - name)));
	if (dhcpd_is(dd, 5, "encapsulate")) {
		inside = dhcpd_space(dd, dhcpd_word(dd, 6));
		if (is_vendor)
			inside->enterprise = (uint32_t)code;
		else
			inside->whole = (uint8_t)code;
	}
	made->code = (unsigned)code;
	import_remember(dd->im, "dhcpd option", name, made);
	import_ignore(dd->im, DHCPD_DEFINITIONS);
}

/* ---- values */

/* The words from `from` on, parted by commas, as bytes; NULL, or why not. */
static const char *encode(
	struct dhcpd *dd, enum import_type type, size_t from, struct import_bytes *bytes)
{
	const struct dhcpd_statement *statement = &dd->statement;
	const char *why = NULL;

	if (dd->is_in_lease_file && dhcpd_is(dd, from, "="))
		return dhcpd_omapi_value(dd, from + 1, bytes);
	/* "option x = VALUE" may be an expression; a constant is one, too. */
	from += dhcpd_is(dd, from, "=") ? 1 : 0;
	if (from >= statement->count)
		return "it has no value";
	for (size_t i = from; i < statement->count && why == NULL; i++) {
		const struct dhcpd_word *word = &statement->word[i];
		bool is_text = type == IMPORT_HEX || type == IMPORT_STRING || type == IMPORT_GUESS;

		if (!word->quoted && strcmp(word->text, ",") == 0)
			continue;
		if (!word->quoted && strcmp(word->text, "(") == 0)
			return "computed values are not supported";
		if (word->quoted && is_text) {
			if (word->size > sizeof bytes->data - bytes->size)
				return "it is too long";
			memcpy(bytes->data + bytes->size, word->text, word->size);
			bytes->size += word->size;
			continue;
		}
		if (is_text && (type != IMPORT_STRING || strchr(word->text, ':') != NULL))
			(void)import_encode(dd->im, IMPORT_HEX, &word->text, 1, bytes, &why);
		else
			(void)import_encode(dd->im, type, &word->text, 1, bytes, &why);
	}
	return why;
}

static void say(
	struct dhcpd *dd, const struct import_option *option, const struct import_bytes *bytes)
{
	old_say_option(dd->old, dd->block->scope, dd->statement.at, dd->block->when, option, bytes);
}

/* The options of a space that stand in one block are one value of the whole option. */
static void say_part(
	struct dhcpd *dd, const struct definition *part, const struct import_bytes *bytes)
{
	const struct import_option whole = {.code = part->space->whole};
	const char *key = import_text(dd->im, "%u", whole.code);
	struct old_value *last = import_recall(dd->im, "dhcpd parts", key);
	bool is_same =
		last != NULL && last->scope == dd->block->scope && last->when == dd->block->when;
	struct import_bytes all = {.size = is_same ? last->size : 0};

	if (is_same)
		memcpy(all.data, last->data, last->size);
	if (!import_put_part(&all, part->code, bytes)) {
		dhcpd_left_out(dd, "option %s: it is too long", dhcpd_word(dd, 1));
		return;
	}
	if (last != NULL && !is_same &&
		(last->scope->level != OLD_HOST || dd->block->kind != DHCPD_HOST))
		old_look_parts(dd->old, dd->statement.at, whole.code, last->at);
	say(dd, &whole, &all);
	import_remember(dd->im, "dhcpd parts", key, dd->block->scope->last);
}

/* False: it is said as in DHCPv4. Of DHCPv4's options, dhcpd -6 uses only the timers. */
static bool on_value6(struct dhcpd *dd, const struct definition *defined)
{
	struct import_option option = {.code = defined->code, .space = IMPORT_DHCP6};
	struct import_bytes bytes = {.size = 0};
	const char *why = NULL;

	if (!defined->is_ip6 && defined->space == NULL) {
		if (defined->code == 58 || defined->code == 59)
			return false;
		import_ignore(dd->im, DHCPD_OTHER_FAMILY);
		return true;
	}
	if (defined->space != NULL) {
		option.space = IMPORT_VENDOR6;
		option.enterprise = defined->space->enterprise;
	}
	if (defined->space != NULL && option.enterprise == 0)
		why = "in IPv6, only the option spaces of vendors (vsio) are imported";
	else if (!defined->is_ip6 || defined->code != 14) /* rapid-commit has no value */
		why = encode(dd, defined->type, 2, &bytes);
	if (why != NULL)
		dhcpd_left_out(dd, "option %s: %s", dhcpd_word(dd, 1), why);
	else if (!old_say_own(dd->old, dd->block->scope, dd->statement.at, dd->block->when, &option,
			 &bytes))
		say(dd, &option, &bytes);
	return true;
}

static void on_value(struct dhcpd *dd)
{
	const char *name = dhcpd_word(dd, 1), *why;
	struct import_bytes store = {.size = 0}, *bytes = &store;
	struct definition defined;
	struct import_option option = {.code = 0};

	if (!find(dd, name, &defined)) {
		dhcpd_left_out(dd, "unknown option '%s'", name);
		return;
	}
	if (dd->old->is_ip6 && on_value6(dd, &defined))
		return;
	why = encode(dd, defined.type, 2, bytes);
	if (why != NULL) {
		dhcpd_left_out(dd, "option %s: %s", name, why);
		return;
	}
	option.code = defined.code;
	if (defined.space != NULL && defined.space->whole == 82) {
		dhcpd_left_out(dd, "option %s is set by the relay agent", name);
		return;
	}
	if (defined.space != NULL && defined.space->whole != 0) {
		say_part(dd, &defined, bytes);
		return;
	}
	if (defined.space != NULL) {
		option.enterprise = defined.space->enterprise;
		option.space = option.enterprise != 0 ? IMPORT_VIVSO : IMPORT_VENDOR;
	}
	if (!old_say_own(
		    dd->old, dd->block->scope, dd->statement.at, dd->block->when, &option, bytes))
		say(dd, &option, bytes);
	if (option.space == IMPORT_VENDOR)
		dhcpd_space_value(dd, defined.space);
}

void dhcpd_on_option(struct dhcpd *dd)
{
	if (dhcpd_is(dd, 1, "space"))
		import_ignore(dd->im, DHCPD_DEFINITIONS);
	else if (dhcpd_is(dd, 2, "code") && !dd->statement.word[2].quoted)
		define(dd);
	else if (dd->block->kind == DHCPD_HOST && !dd->old->is_ip6 &&
		 dhcpd_is(dd, 1, "dhcp-client-identifier"))
		dhcpd_on_identity(dd, dhcpd_word(dd, 1), 2);
	else
		on_value(dd);
}

/* ---- hosts */

void dhcpd_on_identity(struct dhcpd *dd, const char *option, size_t from)
{
	struct import_bytes store = {.size = 0}, *bytes = &store;
	bool is_duid = strcasecmp(option, "dhcp6.client-id") == 0;
	struct old_field field = {is_duid ? 61 : 0, 0};
	const char *why = NULL;

	if (dd->block->kind != DHCPD_HOST)
		why = "it is outside of a host";
	else if (dd->old->is_ip6 && !is_duid && strcmp(option, "hardware") != 0)
		why = "in IPv6, only DUIDs and MAC addresses are imported";
	else if (!is_duid && strcmp(option, "hardware") != 0 &&
		 !dhcpd_find_field(dd, option, &field))
		why = "unknown option";
	else
		why = encode(dd, IMPORT_HEX, from, bytes);
	if (why == NULL && (bytes->size == 0 || bytes->size > UINT8_MAX ||
				   (field.code == 0 && bytes->size != 6)))
		why = "the identifier has an invalid length";
	if (why != NULL)
		dhcpd_left_out(dd, "%s: %s", dhcpd_text(dd, 0), why);
	else if (field.code == 0 || field.code == 61 || field.code == 97 ||
		 (field.code == 82 && field.part == 1))
		old_know(dd->old, dd->block->scope, field, bytes->data, bytes->size);
	else
		old_look(dd->old, dd->block->scope, dd->statement.at,
			"dhcpd identified this host by %s; set mac: to its MAC address",
			dhcpd_text(dd, from));
}

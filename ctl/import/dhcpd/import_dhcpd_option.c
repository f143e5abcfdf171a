/* The values of dhcpd's options. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include <string.h>

#define COMPUTED "computed values may use only constants, concat, config-option and host-decl-name"

/* Encodes the words from `from` on. Blanks separate the fields of a record, and commas the elements of an
 * array. Returns NULL, or why that is impossible. */
static const char *encode(struct dhcpd *dd, const struct dhcpd_option *defined, size_t from,
	struct import_bytes *bytes)
{
	size_t field = 0;

	if (dd->is_in_lease_file && dhcpd_is_token(dd, from, "="))
		return dhcpd_omapi_value(dd, from + 1, bytes);
	if (dhcpd_is_token(dd, from, "="))
		return dhcpd_evaluate_now(dd, dhcpd_parse_expression(dd, from + 1), bytes)
			       ? NULL
			       : COMPUTED;
	if (from >= dd->statement.count)
		return "it has no value";
	for (size_t at = from; at < dd->statement.count; at++) {
		if (field < defined->field_count) {
			const char *why = dhcpd_encode_word(dd, defined->field[field++], at, bytes);

			if (why != NULL)
				return why;
		} else if (dhcpd_is_token(dd, at, ",")) {
			field = defined->field[field - 1] == IMPORT_DOMAINS ? field - 1
									    : defined->array_from;
		} else {
			return import_text(dd->im, "'%s' is not understood after its value",
				dhcpd_word(dd, at));
		}
	}
	return field == defined->field_count ? NULL : "its value is incomplete";
}

/* Returns NULL if the option's expression will be evaluated after the last file, or else why not. */
static const char *postpone(struct dhcpd *dd, const struct dhcpd_option *defined)
{
	const struct dhcpd_term *terms = dhcpd_parse_expression(dd, 3);
	const unsigned code = defined->code;

	if (terms == NULL)
		return COMPUTED;
	if (defined->space != NULL)
		return "a sub-option cannot use config-option, and host-decl-name only after a host's fixed-address";
	/* Apart from the two names, old_say_own() only reports options that cannot be set. */
	if (code == 12 || code == 15 ||
		!old_say_own(dd->old, dd->block->scope, dd->statement.at, NULL,
			&(struct import_option){.code = code}, &(struct import_bytes){.size = 0}))
		dhcpd_evaluate_later(dd, terms, OLD_OPTION, code);
	return NULL;
}

static void say(
	struct dhcpd *dd, const struct import_option *option, const struct import_bytes *bytes)
{
	old_say_option(dd->old, dd->block->scope, dd->statement.at, dd->block->when, option, bytes);
}

/* The options of a space that stand in one block are one value of the whole option. */
static void say_part(
	struct dhcpd *dd, const struct dhcpd_option *part, const struct import_bytes *bytes)
{
	const struct import_option whole = {.code = part->space->whole};
	const char *key = import_text(dd->im, "%u", whole.code);
	struct old_value *last = import_recall(dd->im, "dhcpd parts", key);
	bool is_same =
		last != NULL && last->scope == dd->block->scope && last->when == dd->block->when;
	struct import_bytes all = {.size = 0};

	for (size_t at = 0; is_same && at < last->size; at += 2u + last->data[at + 1])
		if (last->data[at] != part->code)
			(void)import_put_bytes(&all, last->data + at, 2u + last->data[at + 1]);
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
static bool on_value6(struct dhcpd *dd, const struct dhcpd_option *defined)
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
		why = encode(dd, defined, 2, &bytes);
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
	struct dhcpd_option defined;
	struct import_option option = {.code = 0};

	if (!dhcpd_find_option(dd, name, &defined)) {
		if (strncmp(name, "fqdn.", 5) == 0)
			dhcpd_left_out(dd,
				"option %s: option 81 cannot be set; it only tells clients who updates DNS",
				name);
		else
			dhcpd_left_out(dd, "unknown option '%s'", name);
		return;
	}
	if (dd->old->is_ip6 && on_value6(dd, &defined))
		return;
	why = encode(dd, &defined, 2, bytes);
	dhcpd_record_option(dd, &defined, why == NULL ? bytes : NULL);
	if (why != NULL && dhcpd_is_token(dd, 2, "=") && !dd->old->is_ip6) {
		why = postpone(dd, &defined);
		if (why == NULL)
			return;
	}
	if (defined.space != NULL && defined.space->is_wide)
		why = "only option spaces with a code width and a length width of 1 are supported";
	if (defined.space != NULL && defined.space->enterprise != 0 && defined.code == 0)
		why = "sub-option 0 of option 125 is not supported";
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
		dhcpd_define_space(dd);
	else if (dhcpd_is(dd, 2, "code") && !dd->statement.word[2].quoted)
		dhcpd_define_option(dd);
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
		why = encode(dd, &(struct dhcpd_option){.field = {IMPORT_HEX}, .field_count = 1},
			from, bytes);
	if (why == NULL && (bytes->size == 0 || bytes->size > UINT8_MAX ||
				   (field.code == 0 && bytes->size != 6)))
		why = "the identifier has an invalid length";
	if (why != NULL)
		dhcpd_left_out(dd, "%s: %s", dhcpd_text(dd, 0), why);
	else if (field.code == 0 || field.code == 61 || field.code == 97 ||
		 (field.code == 82 && field.part == 1))
		old_know(dd->old, dd->block->scope, field, bytes->data, bytes->size);
	else {
		old_mark_unevaluated(
			dd->old, dd->statement.at, "this kind of identifier is not supported");
		old_look(dd->old, dd->block->scope, dd->statement.at,
			"dhcpd identified this host by %s; set mac: to its MAC address",
			dhcpd_text(dd, from));
	}
}

/* dhcpd's options: their spaces, definitions and values. */
#include "ctl/import/dhcpd/import_dhcpd.h"
#include "proto/base/text.h"

#include <stdlib.h>
#include <string.h>

/* ---- spaces
 *
 * An option of a space is sent only where `vendor-option-space` or `site-option-space` selects the
 * space, and these may stand anywhere in the files. */

struct dhcpd_use {
	struct dhcpd_space *space;
	struct old_value *value; /* NULL: a statement that selects the space */
	const struct old_scope *scope;
	const struct old_cond *when;
	struct dhcpd_use *next;
};

/* Made if it is not there. */
static struct dhcpd_space *dhcpd_space(struct dhcpd *dd, const char *name)
{
	return import_get(dd->im, "dhcpd space", name, sizeof(struct dhcpd_space));
}

static void add_use(struct dhcpd *dd, struct dhcpd_use **list, struct dhcpd_use use)
{
	use.scope = dd->block->scope;
	use.when = dd->block->when;
	use.next = *list;
	*list = import_alloc(dd->im, sizeof use);
	**list = use;
}

void dhcpd_on_space(struct dhcpd *dd)
{
	struct dhcpd_space *space = dhcpd_space(dd, dhcpd_word(dd, 1));
	bool is_site = dhcpd_is(dd, 0, "site-option-space");

	space->is_site |= is_site;
	add_use(dd, &space->selections, (struct dhcpd_use){.space = space});
	import_ignore(dd->im, DHCPD_DEFINITIONS);
}

/* The newest value of the current scope is an option of this space. */
static void dhcpd_space_value(struct dhcpd *dd, struct dhcpd_space *space)
{
	add_use(dd, &dd->space_values,
		(struct dhcpd_use){.space = space, .value = dd->block->scope->last});
}

/* A value in a wider scope than the selections of its space is limited to their clients. */
static void limit(struct dhcpd *dd, const struct dhcpd_use *use)
{
	struct old_value *value = use->value;
	struct old_cond *selected = NULL;
	bool is_by_host = value->scope->level == OLD_HOST;

	for (const struct dhcpd_use *at = use->space->selections; at != NULL; at = at->next) {
		if ((at->scope->level == OLD_GLOBAL || old_is_within(use->scope, at->scope)) &&
			(at->when == NULL || at->when == use->when))
			return;
		is_by_host |= at->scope->level == OLD_HOST ||
			      (at->scope->level == OLD_GROUP && !at->scope->has_subnets);
		const struct old_cond *whole = old_whole(dd->old, at->scope, at->when);
		if (whole != NULL)
			old_also(dd->old, &selected, (struct old_cond *)(uintptr_t)whole);
	}
	if (is_by_host) {
		old_mark_unevaluated(
			dd->old, value->at, "its option space is selected only for some clients");
		old_look(dd->old, dd->old->global, value->at,
			"dhcpd sent this option only where its option space was selected; here all "
			"clients of its scope get it. If that matters, move it to a group");
	} else {
		value->when = old_all(dd->old, (struct old_cond *)(uintptr_t)value->when, selected);
	}
}

void dhcpd_end_spaces(struct dhcpd *dd)
{
	for (const struct dhcpd_use *at = dd->space_values; at != NULL; at = at->next) {
		if (at->space->is_site && at->value->option.code >= 128)
			at->value->option.space = IMPORT_DHCP;
		if (at->space->selections != NULL) {
			limit(dd, at);
			continue;
		}
		at->value->when = old_not(dd->old, NULL);
		at->value->is_unsent = true;
		if (at->space->is_read)
			continue;
		import_remark(dd->im, IMPORT_LEFT_OUT, at->value->at, NULL,
			"dhcpd did not send this option: no statement before it encapsulates its "
			"space, and no vendor-option-space or site-option-space selects it");
		if (at->space->whole == 0 && at->space->enterprise == 0)
			import_mark_harmless(dd->im);
	}
}

/* ---- names */

bool dhcpd_find_option(const struct dhcpd *dd, const char *name, struct dhcpd_option *ret)
{
	static const char *const agents[] = {"agent.circuit-id", "agent.remote-id"};
	const struct dhcpd_option *defined = import_recall(dd->im, "dhcpd option", name);

	if (defined != NULL) {
		*ret = *defined;
		return true;
	}
	for (uint8_t i = 0; i < 2; i++) {
		if (strcasecmp(name, agents[i]) == 0) {
			*ret = (struct dhcpd_option){.code = i + 1u,
				.field = {IMPORT_HEX},
				.field_count = 1,
				.space = import_get(
					dd->im, "dhcpd space", "agent", sizeof *ret->space)};
			ret->space->whole = 82;
			return true;
		}
	}
	*ret = (struct dhcpd_option){
		.field_count = 1, .is_ip6 = strncasecmp(name, "dhcp6.", 6) == 0};
	ret->code = ret->is_ip6 ? import_option6_code(name + 6, ret->field)
				: import_option_code(
					  name + (strncasecmp(name, "dhcp.", 5) == 0 ? 5 : 0),
					  ret->field);
	/* policy-filter and static-routes are lists of pairs. */
	if (!ret->is_ip6 && (ret->code == 21 || ret->code == 33))
		ret->field[ret->field_count++] = IMPORT_IP;
	/* The options of SLP begin with a flag (RFC 2610). */
	if (!ret->is_ip6 && (ret->code == 78 || ret->code == 79)) {
		ret->field[0] = IMPORT_FLAG;
		ret->field[ret->field_count++] = ret->code == 78 ? IMPORT_IP : IMPORT_STRING;
		ret->array_from = 1;
	}
	return ret->code != 0;
}

bool dhcpd_find_field(const void *dd, const char *name, struct old_field *ret_field)
{
	struct dhcpd_option option;

	if (!dhcpd_find_option(dd, name, &option) || option.is_ip6 ||
		(option.space != NULL && (option.space->enterprise != 0 || option.code == 0)))
		return false;
	*ret_field = (struct old_field){(uint8_t)option.code, 0};
	if (option.space != NULL && !(option.space->is_site && option.code >= 128))
		*ret_field = (struct old_field){
			option.space->whole == 0 ? 43 : option.space->whole, (uint8_t)option.code};
	return true;
}

/* ---- definitions */

/* Reads "unsigned integer 8", "array of ip-address" or "{ boolean, text }". Returns false for a type that
 * is not supported. */
static bool read_type(const struct dhcpd *dd, size_t at, struct dhcpd_option *made)
{
	for (; at < dd->statement.count; at++) {
		if (dhcpd_is(dd, at, "array"))
			made->array_from = made->field_count;
		if (dhcpd_is_among(dd, at, " array of signed unsigned integer compressed { , } "))
			continue;
		if (made->field_count == DHCPD_FIELDS_MAX ||
			!import_type_by_name(dhcpd_word(dd, at), &made->field[made->field_count]))
			return false;
		if (dhcpd_is(dd, at, "string")) /* or bytes */
			made->field[made->field_count] = IMPORT_HEX;
		made->field_count++;
		if (dhcpd_is(dd, at, "encapsulate"))
			return dhcpd_is(dd, at - 1, "=");
	}
	return made->array_from < made->field_count;
}

/* option space NAME [code width N] [length width N] [hash size N]; */
static void dhcpd_define_space(struct dhcpd *dd)
{
	for (size_t at = 3; at < dd->statement.count; at++)
		if (dhcpd_is(dd, at, "width") && !dhcpd_is(dd, at + 1, "1"))
			dhcpd_space(dd, dhcpd_word(dd, 2))->is_wide = true;
	import_ignore(dd->im, DHCPD_DEFINITIONS);
}

/* option [SPACE.]NAME code N = TYPE; */
static void dhcpd_define_option(struct dhcpd *dd)
{
	const char *name = dhcpd_word(dd, 1), *dot = strchr(name, '.');
	struct dhcpd_option *made = import_alloc(dd->im, sizeof *made);
	bool is_vendor =
		strncmp(name, dd->old->is_ip6 ? "vsio." : "vendor.", dd->old->is_ip6 ? 5 : 7) == 0;
	unsigned code_max = dd->old->is_ip6 ? UINT16_MAX : 254;
	struct dhcpd_space *inside;
	uint64_t code;

	if (text_u64_parse(dhcpd_word(dd, 3), UINT32_MAX, &code) != 0 ||
		(code == 0 && (dot == NULL || is_vendor || dd->old->is_ip6)) ||
		!dhcpd_is(dd, 4, "=") || !read_type(dd, 5, made)) {
		dhcpd_left_out(dd, "option %s: this definition is not supported", name);
		import_mark_harmless(dd->im); /* Each use is reported, too. */
		return;
	}
	if (code > code_max && !is_vendor) {
		dhcpd_left_out(dd, "option %s: its number is above %u", name, code_max);
		import_mark_harmless(dd->im);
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

/* ---- fields */

const char *dhcpd_encode_word(
	struct dhcpd *dd, enum import_type type, size_t at, struct import_bytes *bytes)
{
	const struct dhcpd_word *word = &dd->statement.word[at];
	const char *text = word->text, *why = NULL;
	const bool is_data = type == IMPORT_HEX || type == IMPORT_GUESS;

	if (word->quoted && (is_data || type == IMPORT_STRING))
		return import_put_bytes(bytes, text, word->size) ? NULL : "it is too long";
	if (is_data || (type == IMPORT_STRING && strchr(text, ':') != NULL)) {
		if (!import_is_octets(text))
			return import_text(dd->im, "'%s' is not hexadecimal bytes", text);
		type = IMPORT_HEX;
		text = word->size == 1 ? import_text(dd->im, "0%s", text) : text;
	}
	const char *digits = text + (text[0] == '-');
	if (type >= IMPORT_U8 && type <= IMPORT_U32 && digits[0] == '0' &&
		digits[strspn(digits, "01234567")] == '\0')
		text = import_text(dd->im, "%lld", strtoll(text, NULL, 8)); /* as in C */
	(void)import_encode(dd->im, type, &text, 1, bytes, &why);
	return why;
}

/* ---- values */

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

/* dhcpd's option definitions: their names and types, and the encoding of one field. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include "proto/base/text.h"

#include <stdlib.h>
#include <string.h>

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
				.space = dhcpd_space(dd, "agent")};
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
void dhcpd_define_space(struct dhcpd *dd)
{
	for (size_t at = 3; at < dd->statement.count; at++)
		if (dhcpd_is(dd, at, "width") && !dhcpd_is(dd, at + 1, "1"))
			dhcpd_space(dd, dhcpd_word(dd, 2))->is_wide = true;
	import_ignore(dd->im, DHCPD_DEFINITIONS);
}

/* option [SPACE.]NAME code N = TYPE; */
void dhcpd_define_option(struct dhcpd *dd)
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

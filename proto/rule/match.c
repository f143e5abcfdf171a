#include "proto/rule/match.h"

#include "proto/rule/hardware.h"
#include "proto/wire/dhcp4_names.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static bool match_same_letter(char a, char b)
{
	return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/* "*": any text, "?": any one character. Backs up to the last star only, so it takes at most the
 * product of both lengths. */
static bool match_glob(const char *pattern, const char *text)
{
	const char *star = NULL, *retry = NULL;
	while (*text != '\0') {
		if (*pattern == '*') {
			star = pattern++;
			retry = text;
		} else if (*pattern == '?' || match_same_letter(*pattern, *text)) {
			pattern++;
			text++;
		} else if (star != NULL) {
			pattern = star + 1;
			text = ++retry;
		} else {
			return false;
		}
	}
	while (*pattern == '*')
		pattern++;
	return *pattern == '\0';
}

/* aa:bb:cc */
static void match_hex_text(ProtobufCBinaryData data, char ret_text[MATCH_TEXT_BYTES])
{
	static const char digits[] = "0123456789abcdef";
	size_t count = data.len < 255 ? data.len : 255, at = 0;
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			ret_text[at++] = ':';
		ret_text[at++] = digits[data.data[i] >> 4];
		ret_text[at++] = digits[data.data[i] & 15];
	}
	ret_text[at] = '\0';
}

/* As it is if all of it is printable ASCII, else in hexadecimal. */
static void match_plain_text(ProtobufCBinaryData data, char ret_text[MATCH_TEXT_BYTES])
{
	for (size_t i = 0; i < data.len; i++) {
		if (data.len > 255 || data.data[i] < ' ' || data.data[i] > '~') {
			match_hex_text(data, ret_text);
			return;
		}
	}
	memcpy(ret_text, data.data, data.len);
	ret_text[data.len] = '\0';
}

const char *match_text(ProtobufCBinaryData data, bool is_plain, char ret_text[MATCH_TEXT_BYTES])
{
	if (is_plain)
		match_plain_text(data, ret_text);
	else
		match_hex_text(data, ret_text);
	return ret_text;
}

/* An empty list demands nothing; what the machine did not send matches nothing. */
static bool match_any(char *const *patterns, size_t count, ProtobufCBinaryData data, bool is_plain)
{
	char text[MATCH_TEXT_BYTES];
	if (count == 0)
		return true;
	if (data.len == 0)
		return false;
	match_text(data, is_plain, text);
	for (size_t i = 0; i < count; i++)
		if (match_glob(patterns[i], text))
			return true;
	return false;
}

static bool match_arch(const Pxe__Match *match, const Pxe__ClientInfo *who)
{
	for (size_t i = 0; i < match->n_arch; i++) {
		const char *name = dhcp4_arch_name((uint16_t)who->arch);
		if (!who->has_arch || who->arch > UINT16_MAX)
			return false;
		if (dhcp4_arch_parse(match->arch[i]) == (int32_t)who->arch ||
			(name != NULL && match_glob(match->arch[i], name)))
			return true;
	}
	return match->n_arch == 0;
}

static bool match_uuid(const Pxe__Match *match, const Pxe__ClientInfo *who)
{
	for (size_t i = 0; i < match->n_uuid; i++)
		if (match->uuid[i].len == who->uuid.len &&
			(who->uuid.len == 0 ||
				memcmp(match->uuid[i].data, who->uuid.data, who->uuid.len) == 0))
			return true;
	return match->n_uuid == 0;
}

static bool match_user_class(const Pxe__Match *match, const Pxe__ClientInfo *who)
{
	for (size_t i = 0; i < who->n_user_class; i++)
		if (match_any(match->user_class, match->n_user_class, who->user_class[i], true))
			return true;
	return match->n_user_class == 0;
}

static bool match_subnet(const Pxe__Match *match, const char *subnet)
{
	for (size_t i = 0; i < match->n_subnet; i++)
		if (subnet != NULL && strcmp(match->subnet[i], subnet) == 0)
			return true;
	return match->n_subnet == 0;
}

static bool match_known(const Pxe__Match *match, bool is_known)
{
	return match->known == PXE__KNOWN__KNOWN_ANY ||
	       (match->known == PXE__KNOWN__KNOWN_YES) == is_known;
}

bool match_fact(const Pxe__Match *match, const char *condition, const Pxe__Hardware *hardware)
{
	size_t name_bytes = strcspn(condition, "=");
	char name[32], buffer[HARDWARE_TEXT_BYTES];

	snprintf(name, sizeof name, "%.*s", (int)name_bytes, condition);
	const char *value =
		condition[name_bytes] == '=' ? hardware_fact(hardware, name, buffer) : NULL;
	for (size_t i = 0; value != NULL && i < match->n_hardware; i++)
		if (strncmp(match->hardware[i], condition, name_bytes + 1) == 0 &&
			match_glob(match->hardware[i] + name_bytes + 1, value))
			return true;
	return false;
}

bool match_holds(const Pxe__Match *match, const char *subnet, const Pxe__ClientInfo *who,
	const Pxe__Machine *machine, bool is_known)
{
	for (size_t i = 0; i < match->n_hardware; i++)
		if (!match_fact(match, match->hardware[i], hardware_trusted(machine, is_known)))
			return false;
	return match_known(match, is_known) && match_arch(match, who) && match_uuid(match, who) &&
	       match_user_class(match, who) && match_subnet(match, subnet) &&
	       match_any(match->mac, match->n_mac, who->mac, false) &&
	       match_any(match->vendor_class, match->n_vendor_class, who->vendor_class, true) &&
	       match_any(match->client_id, match->n_client_id, who->client_id, false) &&
	       match_any(match->circuit_id, match->n_circuit_id, who->circuit_id, true) &&
	       match_any(match->remote_id, match->n_remote_id, who->remote_id, true);
}

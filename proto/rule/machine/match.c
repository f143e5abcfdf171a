#include "proto/rule/machine/match.h"

#include "proto/rule/machine/hardware.h"
#include "proto/rule/machine/wildcard.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdio.h>
#include <string.h>

_Static_assert(MATCH_TEXT_BYTES - 1 <= WILDCARD_TEXT_MAX, "every text can be matched");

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
	char buffer[MATCH_TEXT_BYTES];
	struct wildcard_text text;
	if (count == 0)
		return true;
	if (data.len == 0)
		return false;
	wildcard_text_init(&text, match_text(data, is_plain, buffer));
	for (size_t i = 0; i < count; i++)
		if (wildcard_fits(&text, patterns[i]))
			return true;
	return false;
}

static bool match_arch(const Pxe__Match *match, const Pxe__ClientInfo *who)
{
	struct wildcard_text text;

	if (match->n_arch == 0 || !who->has_arch || who->arch > UINT16_MAX)
		return match->n_arch == 0;
	const char *name = dhcp4_arch_name((uint16_t)who->arch);

	wildcard_text_init(&text, name != NULL ? name : "");
	for (size_t i = 0; i < match->n_arch; i++)
		if (dhcp4_arch_parse(match->arch[i]) == (int32_t)who->arch ||
			(name != NULL && wildcard_fits(&text, match->arch[i])))
			return true;
	return false;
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
	struct wildcard_text text;

	snprintf(name, sizeof name, "%.*s", (int)name_bytes, condition);
	const char *value =
		condition[name_bytes] == '=' ? hardware_fact(hardware, name, buffer) : NULL;
	if (value == NULL || strlen(value) > WILDCARD_TEXT_MAX)
		return false;
	wildcard_text_init(&text, value);
	for (size_t i = 0; i < match->n_hardware; i++)
		if (strncmp(match->hardware[i], condition, name_bytes + 1) == 0 &&
			wildcard_fits(&text, match->hardware[i] + name_bytes + 1))
			return true;
	return false;
}

/* match_fact() covers all conditions on a fact, so only the first of them needs it. */
static bool match_is_first_on_fact(const Pxe__Match *match, size_t index)
{
	const size_t bytes = strcspn(match->hardware[index], "=") + 1;

	for (size_t i = 0; i < index; i++)
		if (strncmp(match->hardware[i], match->hardware[index], bytes) == 0)
			return false;
	return true;
}

bool match_holds(const Pxe__Match *match, const char *subnet, const Pxe__ClientInfo *who,
	const Pxe__Machine *machine, bool is_known)
{
	for (size_t i = 0; i < match->n_hardware; i++)
		if (match_is_first_on_fact(match, i) &&
			!match_fact(match, match->hardware[i], hardware_trusted(machine, is_known)))
			return false;
	return match_known(match, is_known) && match_arch(match, who) && match_uuid(match, who) &&
	       match_user_class(match, who) && match_subnet(match, subnet) &&
	       match_any(match->mac, match->n_mac, who->mac, false) &&
	       match_any(match->vendor_class, match->n_vendor_class, who->vendor_class, true) &&
	       match_any(match->client_id, match->n_client_id, who->client_id, false) &&
	       match_any(match->circuit_id, match->n_circuit_id, who->circuit_id, true) &&
	       match_any(match->remote_id, match->n_remote_id, who->remote_id, true);
}

/* An empty list demands nothing. Patterns count only if they are equal. */
static bool list_includes(char *const *wide, size_t wide_count, char *const *list, size_t count)
{
	size_t found = 0;

	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < wide_count && found == i; k++)
			found += strcmp(list[i], wide[k]) == 0;
	return wide_count == 0 || (count > 0 && found == count);
}

/* Each fact that `wide` tests must be one that `match` tests, and with no further pattern. */
static bool hardware_includes(const Pxe__Match *wide, const Pxe__Match *match)
{
	for (size_t i = 0; i < wide->n_hardware; i++) {
		const size_t bytes = strcspn(wide->hardware[i], "=") + 1;
		bool is_tested = false;

		for (size_t k = 0; k < match->n_hardware; k++) {
			if (strncmp(match->hardware[k], wide->hardware[i], bytes) != 0)
				continue;
			if (!list_includes(
				    wide->hardware, wide->n_hardware, &match->hardware[k], 1))
				return false;
			is_tested = true;
		}
		if (!is_tested)
			return false;
	}
	return true;
}

#define INCLUDES(field) list_includes(wide->field, wide->n_##field, match->field, match->n_##field)

bool match_includes(const Pxe__Match *wide, const Pxe__Match *match)
{
	bool has_uuids = wide->n_uuid == 0 || match->n_uuid > 0;

	for (size_t i = 0; i < match->n_uuid; i++)
		has_uuids =
			has_uuids && match_uuid(wide, &(Pxe__ClientInfo){.uuid = match->uuid[i]});
	return has_uuids && (wide->known == PXE__KNOWN__KNOWN_ANY || wide->known == match->known) &&
	       hardware_includes(wide, match) && INCLUDES(mac) && INCLUDES(arch) &&
	       INCLUDES(subnet) && INCLUDES(vendor_class) && INCLUDES(user_class) &&
	       INCLUDES(client_id) && INCLUDES(circuit_id) && INCLUDES(remote_id);
}

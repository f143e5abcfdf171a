#include "ctl/import/common/import_option.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/field/field.h"
#include "proto/wire/dhcp/dhcp4_value.h"
#include "proto/wire/dhcp/dhcp6_names.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const enum import_type types[DHCP4_FORMAT_COUNT] = {
	[DHCP4_FORMAT_FLAG] = IMPORT_FLAG,
	[DHCP4_FORMAT_U8] = IMPORT_U8,
	[DHCP4_FORMAT_U8_LIST] = IMPORT_U8,
	[DHCP4_FORMAT_U16] = IMPORT_U16,
	[DHCP4_FORMAT_U16_LIST] = IMPORT_U16,
	[DHCP4_FORMAT_U32] = IMPORT_U32,
	[DHCP4_FORMAT_S32] = IMPORT_U32,
	[DHCP4_FORMAT_SECONDS] = IMPORT_U32,
	[DHCP4_FORMAT_U32_LIST] = IMPORT_U32,
	[DHCP4_FORMAT_IP4] = IMPORT_IP,
	[DHCP4_FORMAT_IP4_LIST] = IMPORT_IP,
	[DHCP4_FORMAT_IP4_PAIRS] = IMPORT_IP,
	[DHCP4_FORMAT_MASK] = IMPORT_IP,
	[DHCP4_FORMAT_TEXT] = IMPORT_STRING,
	[DHCP4_FORMAT_CLASSES] = IMPORT_STRING, /* people write one */
	[DHCP4_FORMAT_DOMAIN] = IMPORT_DOMAINS,
	[DHCP4_FORMAT_DOMAIN_LIST] = IMPORT_DOMAINS,
	[DHCP4_FORMAT_SEARCH_LIST] = IMPORT_DOMAINS,
	[DHCP4_FORMAT_ROUTES] = IMPORT_ROUTES,
	[DHCP4_FORMAT_SIP] = IMPORT_SIP,
	[DHCP4_FORMAT_IP6_LIST] = IMPORT_IP6,
	[DHCP4_FORMAT_NTP6] = IMPORT_NTP6,
};

enum import_type import_option_type(unsigned code)
{
	const struct dhcp4_option_info *info =
		code > 0 && code < 255 ? dhcp4_option_info((uint8_t)code) : NULL;

	return info != NULL ? types[info->format] : IMPORT_GUESS;
}

unsigned import_option_code(const char *name, enum import_type *ret_type)
{
	const struct dhcp4_option_info *info = dhcp4_option_info_by_name(name);

	if (info == NULL)
		return 0;
	*ret_type = import_option_type(info->code);
	return info->code;
}

/* Old servers let people set these. They are read only to be reported (old_say_own()). */
static const struct {
	const char *name;
	unsigned code;
	enum import_type type;
} reserved6[] = {{"preference", 7, IMPORT_U8}, {"unicast", 12, IMPORT_IP6},
	{"rapid-commit", 14, IMPORT_HEX}, {"bootfile-param", 60, IMPORT_STRING}};

enum import_type import_option6_type(unsigned code)
{
	const struct dhcp4_option_info *info = dhcp6_option_info((uint16_t)code);

	for (size_t i = 0; i < ARRAY_COUNT(reserved6); i++)
		if (reserved6[i].code == code)
			return reserved6[i].type;
	return info != NULL ? types[info->format] : IMPORT_GUESS;
}

unsigned import_option6_code(const char *name, enum import_type *ret_type)
{
	const struct dhcp4_option_info *info = dhcp6_option_info_by_name(name);
	unsigned code = info != NULL ? info->code : 0;

	for (size_t i = 0; i < ARRAY_COUNT(reserved6); i++)
		if (strcasecmp(reserved6[i].name, name) == 0)
			code = reserved6[i].code;
	*ret_type = import_option6_type(code);
	return code;
}

bool import_type_by_name(const char *name, enum import_type *ret_type)
{
	static const struct {
		const char *name;
		enum import_type type;
	} names[] = {{"text", IMPORT_STRING}, {"string", IMPORT_STRING}, {"boolean", IMPORT_FLAG},
		{"ip-address", IMPORT_IP}, {"ipv4-address", IMPORT_IP}, {"ip6-address", IMPORT_IP6},
		{"ipv6-address", IMPORT_IP6}, {"domain-list", IMPORT_DOMAINS},
		{"domain-name", IMPORT_DOMAINS}, {"fqdn", IMPORT_DOMAINS},
		{"encapsulate", IMPORT_HEX}, {"binary", IMPORT_HEX}, {"empty", IMPORT_HEX},
		{"8", IMPORT_U8}, {"uint8", IMPORT_U8}, {"int8", IMPORT_U8}, {"16", IMPORT_U16},
		{"uint16", IMPORT_U16}, {"int16", IMPORT_U16}, {"32", IMPORT_U32},
		{"uint32", IMPORT_U32}, {"int32", IMPORT_U32}};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
		if (strcasecmp(names[i].name, name) == 0) {
			*ret_type = names[i].type;
			return true;
		}
	}
	return false;
}

/* --- words to bytes --- */

static int put(struct import_bytes *bytes, const void *data, size_t size)
{
	if (sizeof bytes->data - bytes->size < size)
		return -E2BIG;
	if (size > 0)
		memcpy(bytes->data + bytes->size, data, size);
	bytes->size += size;
	return 0;
}

static int put_number(struct import_bytes *bytes, uint64_t value, size_t size)
{
	uint8_t data[8];

	for (size_t i = 0; i < size; i++)
		data[i] = (uint8_t)(value >> (8 * (size - 1 - i)));
	return put(bytes, data, size);
}

/* Decimal, 0x.., or negative (two's complement, option 2). */
static int encode_number(const char *word, size_t size, struct import_bytes *bytes)
{
	char *end;

	if (!isdigit((unsigned char)word[0]) && word[0] != '-')
		return -EINVAL;
	errno = 0;
	long long value = strtoll(word, &end, strncasecmp(word, "0x", 2) == 0 ? 16 : 10);
	long long limit = 1LL << (8 * size);
	if (*end != '\0' || end == word || errno != 0 || value >= limit || value < -(limit / 2))
		return -EINVAL;
	return put_number(bytes, (uint64_t)value, size);
}

/* Words of these types are read as site files have them, separated by commas. */
static int encode_text(struct import *im, enum import_type type, const char *text,
	struct import_bytes *bytes, const char **ret_why)
{
	static const struct dhcp4_option_info kinds[] = {
		[IMPORT_HEX] = {0, DHCP4_FORMAT_BYTES, ""},
		[IMPORT_FLAG] = {0, DHCP4_FORMAT_FLAG, ""},
		[IMPORT_IP] = {0, DHCP4_FORMAT_IP4_LIST, ""},
		[IMPORT_IP6] = {0, DHCP4_FORMAT_IP6_LIST, ""},
		[IMPORT_NTP6] = {0, DHCP4_FORMAT_NTP6, ""},
		[IMPORT_DOMAINS] = {0, DHCP4_FORMAT_DOMAIN_LIST, ""},
		[IMPORT_ROUTES] = {0, DHCP4_FORMAT_ROUTES, ""},
		[IMPORT_SIP] = {0, DHCP4_FORMAT_SIP, ""},
	};
	char why[DHCP4_VALUE_ERROR_BYTES] = ": it is too long";
	size_t size = 0;

	if (text[0] == '\0' && type == IMPORT_HEX)
		return 0;
	if (dhcp4_value_parse(&kinds[type], text, bytes->data + bytes->size,
		    sizeof bytes->data - bytes->size, &size, why, sizeof why) != 0) {
		*ret_why = type == IMPORT_HEX
				   ? import_text(im, "'%s' is not hexadecimal bytes", text)
				   : import_text(im, "%s", why + 2); /* behind the name, "" */
		return -EINVAL;
	}
	bytes->size += size;
	return 0;
}

/* "5i", "5b", "5s": a number of 4, 1, 2 bytes; without a letter as many as it needs. */
static int encode_sized(const char *word, struct import_bytes *bytes)
{
	size_t length = strlen(word);
	char digits[24], last = length > 0 ? word[length - 1] : '\0';
	size_t size = last == 'i' ? 4 : last == 's' ? 2 : last == 'b' ? 1 : 0;
	uint64_t value;

	length -= size > 0 ? 1 : 0;
	if (length == 0 || length >= sizeof digits)
		return -EINVAL;
	memcpy(digits, word, length);
	digits[length] = '\0';
	if (digits[0] == '-' && size > 0)
		return encode_number(digits, size, bytes);
	if (text_u64_parse(digits, UINT32_MAX, &value) != 0)
		return -EINVAL;
	if (size == 0)
		size = value > UINT16_MAX ? 4 : value > UINT8_MAX ? 2 : 1;
	return value >> (8 * size) != 0 ? -EINVAL : put_number(bytes, value, size);
}

static int encode_guess(struct import *im, const char *word, struct import_bytes *bytes)
{
	const char *why;
	uint32_t ip;
	int result = text_ip4_parse(word, &ip) == 0 ? put_number(bytes, ip, 4)
						    : encode_sized(word, bytes);

	if (result == -EINVAL && import_is_octets(word))
		result = encode_text(im, IMPORT_HEX, word, bytes, &why);
	return result;
}

const uint8_t *import_duid_mac(const uint8_t *duid, size_t size)
{
	if (size == 14 && memcmp(duid, "\0\1\0\1", 4) == 0)
		return duid + 8;
	return size == 10 && memcmp(duid, "\0\3\0\1", 4) == 0 ? duid + 4 : NULL;
}

ipaddr import_ip6(struct import *im, const char *word)
{
	size_t length = strlen(word);
	ipaddr ip;

	if (length > 2 && word[0] == '[' && word[length - 1] == ']')
		word = import_copy(im, word + 1, length - 2);
	return text_ip_parse(word, &ip) == 0 && ip_is6(ip) ? ip : 0;
}

/* What is longer than any value may be cut. */
static const char *join(
	struct import *im, const char *const *words, size_t count, const char *between)
{
	const char *text = count > 0 ? words[0] : "";

	for (size_t i = 1; i < count && strlen(text) < 8 * (size_t)IMPORT_OPTION_BYTES; i++)
		text = import_text(im, "%s%s%s", text, between, words[i]);
	return text;
}

int import_encode(struct import *im, enum import_type type, const char *const *words, size_t count,
	struct import_bytes *bytes, const char **ret_why)
{
	size_t before = bytes->size, size = type == IMPORT_U8 ? 1 : type == IMPORT_U16 ? 2 : 4;
	const char *text = "";
	int result = 0;

	if (type == IMPORT_STRING) { /* a comma in it is part of it */
		text = join(im, words, count, ",");
		result = put(bytes, text, strlen(text));
	} else if (type != IMPORT_GUESS && (type < IMPORT_U8 || type > IMPORT_U32)) {
		return encode_text(im, type, join(im, words, count, ", "), bytes, ret_why);
	}
	for (size_t i = 0; i < count && result == 0 && type != IMPORT_STRING; i++) {
		text = words[i];
		result = type == IMPORT_GUESS ? encode_guess(im, text, bytes)
					      : encode_number(text, size, bytes);
	}
	if (result == 0)
		return 0;
	bytes->size = before;
	*ret_why =
		result == -E2BIG ? "the value is too long"
		: type == IMPORT_GUESS
			? import_text(im,
				  "'%s' is not a valid number, address or list of bytes; put a text in quotes",
				  text)
			: import_text(im, "'%s' is not a %zu-bit number", text, 8 * size);
	return result;
}

bool import_put_bytes(struct import_bytes *bytes, const void *data, size_t size)
{
	return put(bytes, data, size) == 0;
}

bool import_is_octets(const char *word)
{
	for (;; word++) {
		const size_t digits = strspn(word, "0123456789abcdefABCDEF");

		word += digits;
		if (digits == 0 || digits > 2)
			return false;
		if (*word != ':')
			return *word == '\0';
	}
}

bool import_put_part(struct import_bytes *bytes, unsigned code, const struct import_bytes *part)
{
	return part->size <= UINT8_MAX && put_number(bytes, code, 1) == 0 &&
	       put_number(bytes, part->size, 1) == 0 && put(bytes, part->data, part->size) == 0;
}

/* --- bytes to the texts of the site file --- */

static void put_value(struct import *im, struct yaml_node *map, const char *key,
	const struct dhcp4_option_info *info, const struct import_bytes *bytes)
{
	size_t length = dhcp4_value_format(info, bytes->data, bytes->size, NULL, 0);
	char *text = import_alloc(im, length + 1);

	dhcp4_value_format(info, bytes->data, bytes->size, text, length + 1);
	yaml_set(import_tree(im), map, key, text);
}

static void put_ips(struct import *im, struct yaml_node *map, const char *key,
	const struct import_bytes *bytes, size_t each)
{
	for (const uint8_t *at = bytes->data; at < bytes->data + bytes->size; at += each)
		yaml_add(import_tree(im), map, key, TEXT_IP(ip_read(at, each)));
}

/* What a subnet has a field of its own for, also when clients renew their leases; NULL: nothing. */
static const char *subnet_key(const struct import_option *option, const struct import_bytes *bytes)
{
	const struct field *field = field_by_dhcp(OF(SUBNET), option->code);

	if (option->space == IMPORT_DHCP6 && option->code == 23 && !option->always &&
		bytes->size > 0 && bytes->size % 16 == 0)
		return "dns";
	if (option->space != IMPORT_DHCP || option->always)
		return NULL;
	if ((option->code == 58 || option->code == 59) && bytes->size == 4)
		return option->code == 58 ? "renew" : "rebind";
	if (field == NULL ||
		(field->type == FIELD_IP && (bytes->size == 0 || bytes->size % 4 != 0)))
		return NULL;
	return field->key;
}

static struct yaml_node *put_gateways(
	struct import *im, struct yaml_node *subnet, const struct import_bytes *bytes)
{
	struct import_bytes first = {.size = 4}, more = {.size = bytes->size - 4};
	struct yaml_node *old = yaml_child(subnet, "more_gateways");

	memcpy(first.data, bytes->data, first.size);
	memcpy(more.data, bytes->data + 4, more.size);
	if (old != NULL)
		yaml_drop(old);
	put_value(im, subnet, "gateway", dhcp4_option_info(3), &first);
	put_ips(im, subnet, "more_gateways", &more, 4);
	return yaml_child(subnet, "gateway");
}

struct yaml_node *import_put_option(struct import *im, struct yaml_node *object,
	const struct import_option *option, const struct import_bytes *bytes)
{
	struct dhcp4_value_option *named = import_alloc(im, sizeof *named);
	const char *key = import_is_in(object, "subnets") ? subnet_key(option, bytes) : NULL;
	char name[DHCP4_VALUE_NAME_BYTES];

	named->space = (enum dhcp4_value_space)option->space;
	named->enterprise = option->enterprise;
	named->code = (uint16_t)option->code;
	named->always = option->always;
	const struct dhcp4_option_info *info = dhcp4_value_info(named);
	if (key != NULL && option->code == 3)
		return put_gateways(im, object, bytes);
	if (key == NULL) {
		object = yaml_map(import_tree(im), object, "options");
		key = dhcp4_value_format_name(named, name);
	}
	struct yaml_node *old = yaml_child(object, key);
	if (old != NULL)
		yaml_drop(old);
	size_t each = info == NULL                            ? 0
		      : info->format == DHCP4_FORMAT_IP4_LIST ? 4
		      : info->format == DHCP4_FORMAT_IP6_LIST ? 16
							      : 0;
	if (each > 0 && bytes->size > 0 && bytes->size % each == 0)
		put_ips(im, object, key, bytes, each);
	else
		put_value(im, object, key, info, bytes);
	return yaml_child(object, key);
}

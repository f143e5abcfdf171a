/* Values into fields: texts, numbers, addresses, and lists of them. */
#include "proto/value/value.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_value.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define IDENTITY_MAX_BYTES 128
#define WORDS_BYTES        200

static bool is_pairs(const char *text)
{
	size_t length = strlen(text);

	for (size_t i = 0; i < length; i++)
		if (i % 3 == 2 ? text[i] != ':' : strchr("0123456789abcdefABCDEF", text[i]) == NULL)
			return false;
	return length >= 5 && length % 3 == 2;
}

int identity_parse(const char *text, uint8_t *ret, size_t capacity, size_t *ret_bytes)
{
	char prefixed[2 * DHCP4_VALUE_MAX];
	const char *prefix = "text:";

	if (strncmp(text, "text:", 5) == 0 || strncmp(text, "hex:", 4) == 0)
		prefix = "";
	else if (is_pairs(text) || strncmp(text, "0x", 2) == 0)
		prefix = "hex:";
	if ((size_t)snprintf(prefixed, sizeof prefixed, "%s%s", prefix, text) >= sizeof prefixed)
		return -EINVAL;
	return dhcp4_value_parse(NULL, prefixed, ret, capacity, ret_bytes, NULL, 0);
}

/* ---- texts and numbers */

/* Selects the example in an error message. A single colon is rather that of a port. */
static bool looks_like_ip6(const char *text)
{
	return strchr(text, ':') != strrchr(text, ':');
}

static bool get_ip(struct value_in *in, const struct yaml_node *node, ipaddr *ret_ip)
{
	const char *text = value_text(in, node);

	if (text == NULL)
		return false;
	if (text_ip_parse(text, ret_ip) == 0 && *ret_ip != 0 && *ret_ip != IP6_ANY)
		return true;
	value_wrong(in, node, "%s",
		looks_like_ip6(text) ? "write an IPv6 address, such as 2001:db8:20::1, without "
				       "brackets, zone or prefix length"
				     : "write an IPv4 address, such as 10.20.0.1");
	return false;
}

/* 1, 0, or -1 after telling. */
static int get_bool(struct value_in *in, const struct yaml_node *node, bool or_default)
{
	const char *text = value_text(in, node);

	if (word_is_yes(text) || word_is_no(text))
		return word_is_yes(text);
	if (text != NULL)
		value_wrong(in, node, "%s",
			!in->edits   ? "write true or false"
			: or_default ? "write yes, no or default"
				     : "write yes or no");
	return -1;
}

bool value_bool(struct value_in *in, const struct yaml_node *node)
{
	return get_bool(in, node, false) == 1;
}

/* "40", "40%", "40 %" */
static void read_percent(
	struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	struct yaml_node number = *value;

	if (value->kind == YAML_TEXT) {
		size_t length = strcspn(value->text, " %");
		const char *sign = value->text + length;
		if (strcmp(sign, "%") == 0 || strcmp(sign, " %") == 0)
			number.text = yaml_tree_copy(in->tree, value->text, length);
	}
	value_number(in, &number, field->min, field->max, field_at(in->message, field->json, NULL));
}

/* A time in units of so many milliseconds. */
static void read_time(struct value_in *in, const struct field *field, const struct yaml_node *value,
	uint32_t unit_ms)
{
	const char *text = value_text(in, value);
	uint64_t ms;

	if (text == NULL)
		return;
	if (text_duration_parse(text, &ms) != 0 || ms % unit_ms != 0 || ms / unit_ms < field->min ||
		ms / unit_ms > field->max) {
		value_wrong(in, value, "write a time from %s to %s, such as %s",
			TEXT_DURATION((uint64_t)field->min * unit_ms),
			TEXT_DURATION((uint64_t)field->max * unit_ms),
			unit_ms == 1       ? "500ms"
			: field->max > 600 ? "10m"
					   : "10s");
		return;
	}
	*(uint32_t *)field_at(in->message, field->json, NULL) = (uint32_t)(ms / unit_ms);
}

static void read_word(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const char *text = value_text(in, value);
	int number = text == NULL ? -1 : field_word_number(field, text);
	char all[WORDS_BYTES] = "", word[FIELD_WORD_BYTES], next[FIELD_WORD_BYTES];

	if (number >= 0)
		*(int *)field_at(in->message, field->json, NULL) = number;
	if (number >= 0 || text == NULL)
		return;
	struct strbuf words = strbuf_over(all, sizeof all);
	for (int i = 0; field_word(field, i, word)[0] != '\0'; i++)
		strbuf_item(&words, field_word(field, i + 1, next)[0] == '\0' ? " or " : ", ", "%s",
			word);
	value_wrong(in, value, "write %s", all);
}

static void read_toggle(
	struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	bool is_default = value->kind == YAML_TEXT && word_is(value->text, "default");
	int yes = is_default ? -1 : get_bool(in, value, true);

	if (is_default || yes >= 0) {
		*(int *)field_at(in->message, field->json, NULL) =
			is_default ? 0 : (int)(yes > 0 ? field->max : field->min);
	}
}

/* A command's names are checked at once; those of a site file are judged with their places. */
static bool is_name(struct value_in *in, const struct yaml_node *node, const char *text)
{
	if (!in->edits || rule_is_name(text))
		return true;
	value_wrong(in, node,
		"this cannot be a name: write up to %d letters, digits, '-', '_' or '.'",
		RULE_NAME_MAX);
	return false;
}

static void read_line(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const char *text = value_text(in, value);

	if (text == NULL || (field->type == FIELD_NAME && !is_name(in, value, text)))
		return;
	if (strpbrk(text, "\n\r\t") != NULL)
		value_bad(in, value, "%s: write one line", field->key);
	else
		edit_set_text(field_at(in->message, field->json, NULL), text);
}

static void read_args(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const struct yaml_node *iterator = NULL, *item;
	struct strbuf words = {0};
	char *args;

	while ((item = value_next_item(in, value, &iterator)) != NULL)
		if (value_text(in, item) != NULL)
			strbuf_item(&words, " ", "%s", item->text);
	args = strbuf_take(&words);
	if (strchr(args, '\n') != NULL)
		value_bad(in, value, "%s: write one line, or a list of words", field->key);
	edit_set_text(field_at(in->message, field->json, NULL), args);
	free(args);
}

/* ---- addresses */

static bool get_uuid(struct value_in *in, const struct yaml_node *node, uint8_t ret_uuid[16])
{
	const char *text = value_text(in, node);

	if (text != NULL && text_uuid_parse(text, ret_uuid) == 0)
		return true;
	if (text != NULL) {
		value_wrong(in, node,
			"write it as dmidecode does, 4c4c4544-0051-3510-8052-b4c04f4d3132");
	}
	return false;
}

static void read_cidr(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	Pxe__Subnet *subnet = (Pxe__Subnet *)(void *)in->message;
	const char *text = value_text(in, value);
	unsigned prefix;
	ipaddr ip;

	if (text == NULL)
		return;
	/* The rules check the length of an IPv6 prefix. */
	bool is_cidr = text_cidr_parse(text, &ip, &prefix) == 0;
	if (looks_like_ip6(text) && (!is_cidr || ip_network(ip, prefix) == IP6_ANY)) {
		value_wrong(in, value, "write an IPv6 prefix, such as 2001:db8:20::/64");
	} else if (!is_cidr || (!ip_is6(ip) && (prefix < field->min || prefix > field->max))) {
		value_wrong(in, value, "write a network of %u to %u bits, such as 10.20.0.0/22",
			field->min, field->max);
	} else if (ip != ip_network(ip, prefix)) {
		value_bad(in, value, "'%s' is an address in a network; did you mean %s?", text,
			TEXT_CIDR(ip_network(ip, prefix), prefix));
	} else {
		edit_set_ip(&subnet->network_ip, ip);
		subnet->prefix_len = prefix;
	}
}

static bool get_range(struct value_in *in, const struct yaml_node *node, bool may_be_one,
	ipaddr *ret_first, ipaddr *ret_last)
{
	const char *text = value_text(in, node);
	int result;

	if (text == NULL)
		return false;
	result = may_be_one || strchr(text, '-') != NULL ? edit_range(text, ret_first, ret_last)
							 : -EINVAL;
	if (result != 0) {
		value_wrong(in, node, "%s",
			result == -ERANGE         ? "the last address is below the first"
			: result == -EAFNOSUPPORT ? "both addresses must be IPv4, or both IPv6"
			: looks_like_ip6(text)
				? "write FIRST-LAST, such as 2001:db8:20::1000-2001:db8:20::1fff"
				: "write FIRST-LAST, such as 10.20.2.0-10.20.3.199");
	}
	return result == 0;
}

static void read_range(struct value_in *in, const struct yaml_node *value)
{
	Pxe__Pool *pool = (Pxe__Pool *)(void *)in->message;
	ipaddr first, last;

	if (get_range(in, value, !in->edits, &first, &last)) {
		edit_set_ip(&pool->first_ip, first);
		edit_set_ip(&pool->last_ip, last);
	}
}

static void add_range(
	struct value_in *in, const struct yaml_node *item, Pxe__AddressRange ***list, size_t *count)
{
	ipaddr first, last;

	if (get_range(in, item, true, &first, &last)) {
		Pxe__AddressRange *range = edit_new(&pxe__address_range__descriptor);
		edit_set_ip(&range->first_ip, first);
		edit_set_ip(&range->last_ip, last);
		ARRAY_PUSH(*list, *count, range);
	}
}

static void read_ip(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	ProtobufCBinaryData *at = field_at(in->message, field->json, NULL);
	ipaddr ip;

	/* 0.1.0 took 0.0.0.0 of a command for none, and an empty value in a site file. */
	bool is_none = value->kind == YAML_TEXT &&
		       (in->edits ? !field->needed && strcmp(value->text, "0.0.0.0") == 0
				  : value->text[0] == '\0');
	bool is_list =
		value->kind == YAML_TEXT ? strchr(value->text, ',') != NULL : value->count > 1;

	if (is_none)
		edit_set_bytes(at, NULL, 0);
	else if (is_list && field->dhcp == DHCP4_ROUTERS)
		value_bad(in, value, "give one gateway here, and the other routers as %s",
			in->edits ? "--more-gateways" : "more_gateways");
	else if (get_ip(in, value, &ip))
		edit_set_ip(at, ip);
}

/* ---- lists */

/* "10.20.0.5/22", as addresses stand on interfaces, is the address; whether the prefix is that of
 * the subnet is judged later. */
static struct yaml_node without_prefix(struct value_in *in, const struct yaml_node *node)
{
	struct yaml_node plain = *node;
	unsigned prefix;
	ipaddr ip;

	if (node->kind == YAML_TEXT && text_cidr_parse(node->text, &ip, &prefix) == 0)
		plain.text = yaml_tree_copy(in->tree, node->text, strcspn(node->text, "/"));
	return plain;
}

/* Address management tools write a host's address with a prefix length. That of the subnet applies. */
static bool get_host_ip(struct value_in *in, const struct yaml_node *item, ipaddr *ret_ip)
{
	unsigned prefix;

	if (item->kind != YAML_TEXT || strchr(item->text, '/') == NULL)
		return get_ip(in, item, ret_ip);
	if (text_cidr_parse(item->text, ret_ip, &prefix) == 0 && *ret_ip != 0 && *ret_ip != IP6_ANY)
		return true;
	value_wrong(in, item, "write an address, or an address and its prefix length, such as %s",
		looks_like_ip6(item->text) ? "2001:db8:20::58/64" : "10.20.0.58/22");
	return false;
}

static void add_reserved(struct value_in *in, const struct yaml_node *item)
{
	Pxe__Host *host = (Pxe__Host *)(void *)in->message;
	const char *subnet = item->kind == YAML_TEXT ? edit_auto_subnet(item->text) : NULL;
	ipaddr ip;

	if (in->ip_auto != NULL || (subnet != NULL && host->ip.len > 0))
		value_bad(in, item, "auto cannot be combined with addresses");
	else if (subnet != NULL)
		in->ip_auto = subnet;
	else if (get_host_ip(in, item, &ip))
		edit_reserve_ip(host, ip);
}

static void add_mac(struct value_in *in, const struct yaml_node *item, ProtobufCBinaryData **list,
	size_t *count)
{
	const char *text = value_text(in, item);
	uint8_t mac[16];
	size_t bytes;

	if (text == NULL)
		return;
	if (edit_mac(text, mac, &bytes) != 0)
		value_wrong(in, item, "write a MAC address, such as 52:54:00:aa:00:01");
	else
		edit_append_bytes(list, count, mac, bytes);
}

/* Bytes as aa:bb, hex:aabb or 0xaabb, in a site file also aabb; all else is text. "text:" with
 * nothing behind it is none in a command. */
static void add_identity(struct value_in *in, const struct yaml_node *item,
	ProtobufCBinaryData **list, size_t *count)
{
	const char *text = value_text(in, item);
	uint8_t data[IDENTITY_MAX_BYTES];
	size_t bytes = 0;

	if (text == NULL)
		return;
	if (text[0] == '\0' ||
		((in->edits || text_hex_parse(text, data, sizeof data, &bytes) != 0) &&
			identity_parse(text, data, sizeof data, &bytes) != 0) ||
		(bytes == 0 && !in->edits)) {
		value_wrong(in, item,
			"write bytes (01:52:54:00:aa:00:01, hex:0aff) or text:... of at most %d "
			"bytes",
			IDENTITY_MAX_BYTES);
	} else if (bytes > 0) {
		edit_append_bytes(list, count, data, bytes);
	}
}

/* Of a command; in a site file the rules judge them with their places. */
static bool is_pattern(struct value_in *in, const struct field *field, const struct yaml_node *item,
	const char *text)
{
	if (!in->edits)
		return true;
	if (text[0] == '\0')
		value_bad(in, item, "a pattern is empty: * matches anything");
	else if (field->type == FIELD_HEX_GLOBS &&
		 strspn(text, "0123456789abcdefABCDEF:*?") != strlen(text))
		value_wrong(in, item,
			"write it as 52:54:00:aa:00:01, with * and ? for what may differ");
	else
		return true;
	return false;
}

/* Texts of all kinds. */
static void add_text(struct value_in *in, const struct field *field, const struct yaml_node *item)
{
	const char *text = value_text(in, item);
	size_t *count;
	char ***list = field_at(in->message, field->json, &count);

	if (text == NULL || (field->type == FIELD_NAMES && !is_name(in, item, text)) ||
		(field->type >= FIELD_HEX_GLOBS && field->type <= FIELD_GLOBS &&
			!is_pattern(in, field, item, text)) ||
		(field->type == FIELD_ARCH_GLOBS && strpbrk(text, "*?") == NULL &&
			!value_check_arch(in, item, text)))
		return;
	edit_append_text(list, count, text, strlen(text));
}

static void add_item(struct value_in *in, const struct field *field, const struct yaml_node *item)
{
	size_t *count;
	ProtobufCBinaryData **list = field_at(in->message, field->json, &count);
	struct yaml_node plain;
	uint8_t uuid[16];
	ipaddr ip;

	switch ((int)field->type) {
	case FIELD_SERVICE:
	case FIELD_IPS:
		plain = field->type == FIELD_SERVICE ? without_prefix(in, item) : *item;
		if (get_ip(in, &plain, &ip))
			edit_append_ip(list, count, ip);
		return;
	case FIELD_RESERVED: add_reserved(in, item); return;
	case FIELD_MACS: add_mac(in, item, list, count); return;
	case FIELD_IDENTITIES: add_identity(in, item, list, count); return;
	case FIELD_UUIDS:
		if (get_uuid(in, item, uuid))
			edit_append_bytes(list, count, uuid, sizeof uuid);
		return;
	case FIELD_RANGES: add_range(in, item, (Pxe__AddressRange ***)(void *)list, count); return;
	default: add_text(in, field, item); return;
	}
}

static bool is_full(struct value_in *in, const struct field *field, const struct yaml_node *item)
{
	const Pxe__Host *host = (const Pxe__Host *)(void *)in->message;
	size_t *count, has;

	(void)field_at(in->message, field->json, &count);
	has = count != NULL ? *count : (host->ip.len > 0) + host->n_more_ip;
	if (field->max == 0 || has < field->max)
		return false;
	value_bad(in, item, "%s: at most %u", field->key, field->max);
	return true;
}

/* "a,b" in a command. "none" ends it; behind a name that is matched it is a name, too. */
static void add_words(struct value_in *in, const struct field *field, const struct yaml_node *item)
{
	const char *at = item->text;
	struct yaml_node word = *item;

	while (*at != '\0' && !(edit_is_none(at) && (at == item->text || field->of != OF_MATCH)) &&
		!is_full(in, field, item)) {
		size_t length = field_has_commas(field) ? strcspn(at, ",") : strlen(at);
		word.text = yaml_tree_copy(in->tree, at, length);
		add_item(in, field, &word);
		at += length + (at[length] == ',');
		at += strspn(at, " ");
	}
}

static void read_list(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const struct yaml_node *iterator = NULL, *item;

	if (field->of != OF_ITEM) /* it is new, and may name servers in two ways */
		value_clear(in->message, field);
	while ((item = value_next_item(in, value, &iterator)) != NULL)
		if (in->edits)
			add_words(in, field, item);
		else if (!is_full(in, field, item))
			add_item(in, field, item);
		else
			return;
}

/* ---- any value */

void value_read_plain(struct value_in *in, const struct field *field, const struct yaml_node *value)
{
	const char *text;
	uint8_t uuid[16];
	int yes;

	switch ((int)field->type) {
	case FIELD_TEXT:
	case FIELD_NAME: read_line(in, field, value); return;
	case FIELD_ARGS: read_args(in, field, value); return;
	case FIELD_SCRIPT:
		if ((text = in->script(in, value, field->key)) != NULL)
			edit_set_text(field_at(in->message, field->json, NULL), text);
		return;
	case FIELD_NUMBER:
		value_number(in, value, field->min, field->max,
			field_at(in->message, field->json, NULL));
		return;
	case FIELD_PERCENT: read_percent(in, field, value); return;
	case FIELD_SECONDS: read_time(in, field, value, 1000); return;
	case FIELD_MS: read_time(in, field, value, 1); return;
	case FIELD_WAIT:
		value_clear(in->message, field);
		if (value->kind != YAML_TEXT || !word_is(value->text, "none"))
			read_time(in, field, value, 1000);
		return;
	case FIELD_BOOL:
		if ((yes = get_bool(in, value, false)) >= 0)
			*(protobuf_c_boolean *)field_at(in->message, field->json, NULL) = yes;
		return;
	case FIELD_TOGGLE: read_toggle(in, field, value); return;
	case FIELD_WORD: read_word(in, field, value); return;
	case FIELD_IP: read_ip(in, field, value); return;
	case FIELD_UUID:
		if (get_uuid(in, value, uuid))
			edit_set_bytes(field_at(in->message, field->json, NULL), uuid, sizeof uuid);
		return;
	case FIELD_CIDR: read_cidr(in, field, value); return;
	case FIELD_RANGE: read_range(in, value); return;
	default: read_list(in, field, value); return;
	}
}

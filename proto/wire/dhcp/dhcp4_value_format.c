/* Writing values: a function per format tries, and says whether the bytes were of that format; if
 * not, what it wrote is taken back and the bytes are written as text or hexadecimal. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_domain.h"
#include "proto/wire/dhcp/dhcp4_sub.h"
#include "proto/wire/dhcp/dhcp4_value.h"
#include "proto/wire/dhcp/dhcp4_value_parse.h"
#include "proto/wire/dhcp/dhcp6.h"

/* Shorter bytes that happen to be printable are not taken for text. */
#define FALLBACK_TEXT_LEAST 3

static uint32_t number_at(const uint8_t *data, size_t width)
{
	uint32_t value = 0;
	for (size_t i = 0; i < width; i++)
		value = value << 8 | data[i];
	return value;
}

/* --- what the functions of the table share: a value, and where its text goes --- */

struct value_in {
	const struct dhcp4_option_info *info;
	const uint8_t *data;
	size_t size;
};

struct writer {
	bool (*write)(const struct value_in *in, struct strbuf *text);
	size_t item_bytes; /* 0: the function gets the whole value, of any size */
	bool is_list;
};

static bool write_with(struct writer writer, const struct value_in *in, struct strbuf *text)
{
	const size_t bytes = writer.item_bytes;

	if (bytes == 0)
		return writer.write(in, text);
	if (in->size == 0 || in->size % bytes != 0 || (!writer.is_list && in->size != bytes))
		return false;
	for (size_t at = 0; at < in->size; at += bytes)
		if (!writer.write(&(struct value_in){in->info, in->data + at, bytes}, text))
			return false;
	return true;
}

static bool write_number(const struct value_in *in, struct strbuf *text)
{
	const uint32_t value = number_at(in->data, in->size);

	strbuf_item(text, ", ", "%u", value);
	return value >= dhcp4_value_least(in->info);
}

static bool write_s32(const struct value_in *in, struct strbuf *text)
{
	const int64_t value = number_at(in->data, 4);

	strbuf_printf(text, "%lld", (long long)(value > INT32_MAX ? value - (1ll << 32) : value));
	return true;
}

static bool write_seconds(const struct value_in *in, struct strbuf *text)
{
	const uint32_t seconds = number_at(in->data, 4);

	strbuf_add(
		text, seconds == UINT32_MAX ? "infinite" : TEXT_DURATION((uint64_t)seconds * 1000));
	return true;
}

static bool write_flag(const struct value_in *in, struct strbuf *text)
{
	strbuf_add(text, in->data[0] == 1 ? "yes" : "no");
	return in->data[0] <= 1;
}

static bool write_empty(const struct value_in *in, struct strbuf *text)
{
	(void)text;
	return in->size == 0;
}

static bool write_ip4(const struct value_in *in, struct strbuf *text)
{
	strbuf_item(text, ", ", "%s", TEXT_IP4(number_at(in->data, 4)));
	return true;
}

static bool write_mask(const struct value_in *in, struct strbuf *text)
{
	return dhcp4_value_is_mask(number_at(in->data, 4)) && write_ip4(in, text);
}

static bool write_ip4_pair(const struct value_in *in, struct strbuf *text)
{
	strbuf_item(text, ", ", "%s %s", TEXT_IP4(number_at(in->data, 4)),
		TEXT_IP4(number_at(in->data + 4, 4)));
	return true;
}

static bool write_ip6(const struct value_in *in, struct strbuf *text)
{
	const ipaddr address = ip_read(in->data, IP6_ADDRESS_BYTES);

	strbuf_item(text, ", ", "%s", TEXT_IP(address));
	return address != 0;
}

static bool write_routes(const struct value_in *in, struct strbuf *text)
{
	if (in->size == 0)
		return false;
	for (size_t at = 0; at < in->size;) {
		unsigned prefix = in->data[at];
		size_t bytes = (prefix + 7) / 8;
		if (prefix > 32 || in->size - at < 1 + bytes + 4)
			return false;
		uint32_t address = bytes == 0 ? 0
					      : number_at(in->data + at + 1, bytes)
							<< (32 - 8 * (unsigned)bytes);
		if ((address & ~text_ip4_mask(prefix)) != 0)
			return false;
		strbuf_item(text, ", ", "%s via %s",
			prefix == 0 ? "default" : TEXT_CIDR4(address, prefix),
			TEXT_IP4(number_at(in->data + at + 1 + bytes, 4)));
		at += 1 + bytes + 4;
	}
	return true;
}

/* --- texts and names --- */

/* Is it well-formed UTF-8 without control characters? */
static bool is_printable(const uint8_t *data, size_t size)
{
	if (u8_check(data, size) != NULL)
		return false;
	for (size_t at = 0; at < size; at++)
		if (text_is_control((const char *)data + at))
			return false;
	return true;
}

static bool write_text(const struct value_in *in, struct strbuf *text)
{
	if (in->size == 0 || !is_printable(in->data, in->size))
		return false;
	strbuf_add_bytes(text, in->data, in->size);
	return true;
}

static void write_hex(const uint8_t *data, size_t size, struct strbuf *text)
{
	for (size_t i = 0; i < size; i++)
		strbuf_printf(text, i > 0 ? ":%02x" : "%02x", data[i]);
}

static bool write_bytes(const struct value_in *in, struct strbuf *text)
{
	write_hex(in->data, in->size, text);
	return in->size > 0;
}

/* Is it an item that stands alone between commas? */
static bool is_item(const uint8_t *data, size_t size)
{
	return size > 0 && is_printable(data, size) && memchr(data, ',', size) == NULL &&
	       data[0] != ' ' && data[size - 1] != ' ';
}

/* With the prefix that makes it readable for every option. `is_inner`: an item of a list. */
static void write_any(const uint8_t *data, size_t size, bool is_inner, struct strbuf *text)
{
	if (size >= FALLBACK_TEXT_LEAST && is_printable(data, size) &&
		(!is_inner || is_item(data, size))) {
		strbuf_add(text, "text:");
		strbuf_add_bytes(text, data, size);
		return;
	}
	strbuf_add(text, "hex:");
	write_hex(data, size, text);
}

/* Names from `at` on to the end. */
static bool write_names(const struct value_in *in, size_t at, struct strbuf *text)
{
	char name[DHCP4_DOMAIN_BYTES];
	if (at >= in->size)
		return false;
	while (at < in->size) {
		if (!dhcp4_domain_take(in->data, in->size, &at, name))
			return false;
		strbuf_item(text, ", ", "%s", name);
	}
	return true;
}

static bool write_domain(const struct value_in *in, struct strbuf *text)
{
	char name[DHCP4_DOMAIN_BYTES];
	size_t at = 0;
	if (!dhcp4_domain_take(in->data, in->size, &at, name) || at != in->size)
		return false;
	strbuf_item(text, ", ", "%s", name);
	return true;
}

static bool write_domain_list(const struct value_in *in, struct strbuf *text)
{
	return write_names(in, 0, text);
}

static bool write_sip(const struct value_in *in, struct strbuf *text)
{
	char name[DHCP4_DOMAIN_BYTES];
	uint32_t address;
	size_t at = 1;
	if (in->size < 2)
		return false;
	if (in->data[0] == 1) {
		struct value_in rest = {in->info, in->data + 1, in->size - 1};
		return write_with((struct writer){write_ip4, 4, true}, &rest, text);
	}
	/* A name that looks like an address would be read as one. */
	return in->data[0] == 0 && dhcp4_domain_take(in->data, in->size, &at, name) &&
	       text_ip4_parse(name, &address) != 0 && write_names(in, 1, text);
}

static bool write_classes(const struct value_in *in, struct strbuf *text)
{
	if (in->size == 0)
		return false;
	for (size_t at = 0; at < in->size;) {
		size_t size = in->data[at];
		if (size > in->size - at - 1 || !is_item(in->data + at + 1, size))
			return false;
		strbuf_item(text, ", ", "%.*s", (int)size, in->data + at + 1);
		at += 1 + size;
	}
	return true;
}

static bool write_items6(const struct value_in *in, struct strbuf *text)
{
	struct dhcp6_bytes rest = {in->data, in->size}, item;
	while (dhcp6_next_item(&rest, &item)) {
		if (!is_item(item.data, item.size) || item.size >= DHCP4_VALUE_ITEM_BYTES)
			return false;
		strbuf_item(text, ", ", "%.*s", (int)item.size, item.data);
	}
	return rest.size == 0 && in->size > 0;
}

static bool write_ntp6_server(const struct dhcp6_option *server, struct strbuf *text)
{
	struct value_in in = {NULL, server->value.data, server->value.size};
	char name[DHCP4_DOMAIN_BYTES];
	ipaddr address;
	size_t at = 0;
	/* A name that looks like an address would be read as one. */
	if (server->code == DHCP4_VALUE_NTP_NAME)
		return dhcp4_domain_take(in.data, in.size, &at, name) &&
		       text_ip_parse(name, &address) != 0 && write_domain(&in, text);
	bool is_group = ip_is_multicast(ip_read(in.data, in.size));
	return server->code == (is_group ? DHCP4_VALUE_NTP_GROUP : DHCP4_VALUE_NTP_ADDRESS) &&
	       in.size == IP6_ADDRESS_BYTES && write_ip6(&in, text);
}

static bool write_ntp6(const struct value_in *in, struct strbuf *text)
{
	struct dhcp6_bytes rest = {in->data, in->size};
	struct dhcp6_option server;
	while (dhcp6_next(&rest, &server))
		if (!write_ntp6_server(&server, text))
			return false;
	return rest.size == 0 && in->size > 0;
}

/* --- values by enterprise --- */

static bool write_vivco(const struct value_in *in, struct strbuf *text)
{
	struct dhcp4_enterprise walk;
	struct dhcp4_enterprise_value value;
	dhcp4_enterprise_init(&walk, in->data, in->size);
	while (dhcp4_enterprise_next(&walk, &value)) {
		strbuf_item(text, ", ", "%u=", value.enterprise);
		write_any(value.data, value.size, true, text);
	}
	return !walk.failed && in->size > 0;
}

static bool write_vivso(const struct value_in *in, struct strbuf *text)
{
	struct dhcp4_enterprise walk;
	struct dhcp4_enterprise_value value;
	uint32_t last = 0;
	dhcp4_enterprise_init(&walk, in->data, in->size);
	while (dhcp4_enterprise_next(&walk, &value)) {
		struct dhcp4_sub sub;
		uint8_t code;
		const uint8_t *data;
		size_t size;
		/* Two blocks of one enterprise would be read as one. */
		if (value.size == 0 || (text->bytes > 0 && value.enterprise == last))
			return false;
		last = value.enterprise;
		dhcp4_sub_init(&sub, DHCP4_SUB_RELAY, value.data, value.size);
		while (dhcp4_sub_next(&sub, &code, &data, &size)) {
			strbuf_item(text, ", ", "%u.%u=", value.enterprise, code);
			write_any(data, size, true, text);
		}
		if (sub.failed)
			return false;
	}
	return !walk.failed && in->size > 0;
}

static const struct writer writers[DHCP4_FORMAT_COUNT] = {
	[DHCP4_FORMAT_BYTES] = {write_bytes, 0, false},
	[DHCP4_FORMAT_FLAG] = {write_flag, 1, false},
	[DHCP4_FORMAT_EMPTY] = {write_empty, 0, false},
	[DHCP4_FORMAT_U8] = {write_number, 1, false},
	[DHCP4_FORMAT_U16] = {write_number, 2, false},
	[DHCP4_FORMAT_U32] = {write_number, 4, false},
	[DHCP4_FORMAT_S32] = {write_s32, 4, false},
	[DHCP4_FORMAT_SECONDS] = {write_seconds, 4, false},
	[DHCP4_FORMAT_U8_LIST] = {write_number, 1, true},
	[DHCP4_FORMAT_U16_LIST] = {write_number, 2, true},
	[DHCP4_FORMAT_U32_LIST] = {write_number, 4, true},
	[DHCP4_FORMAT_IP4] = {write_ip4, 4, false},
	[DHCP4_FORMAT_IP4_LIST] = {write_ip4, 4, true},
	[DHCP4_FORMAT_IP4_PAIRS] = {write_ip4_pair, 8, true},
	[DHCP4_FORMAT_MASK] = {write_mask, 4, false},
	[DHCP4_FORMAT_TEXT] = {write_text, 0, false},
	[DHCP4_FORMAT_DOMAIN] = {write_domain, 0, false},
	[DHCP4_FORMAT_DOMAIN_LIST] = {write_domain_list, 0, false},
	[DHCP4_FORMAT_SEARCH_LIST] = {write_domain_list, 0, false},
	[DHCP4_FORMAT_ROUTES] = {write_routes, 0, false},
	[DHCP4_FORMAT_SIP] = {write_sip, 0, false},
	[DHCP4_FORMAT_CLASSES] = {write_classes, 0, false},
	[DHCP4_FORMAT_VIVCO] = {write_vivco, 0, false},
	[DHCP4_FORMAT_VIVSO] = {write_vivso, 0, false},
	[DHCP4_FORMAT_IP6_LIST] = {write_ip6, IP6_ADDRESS_BYTES, true},
	[DHCP4_FORMAT_NTP6] = {write_ntp6, 0, false},
	[DHCP4_FORMAT_ITEMS6] = {write_items6, 0, false},
};

/* A text that would be read as something else: as a prefix, or as the word that removes an option.
 */
static bool is_misleading(const struct strbuf *text)
{
	return text->bytes > 0 &&
	       (dhcp4_value_has_prefix(text->text) || strcmp(text->text, "none") == 0);
}

size_t dhcp4_value_format(const struct dhcp4_option_info *info, const uint8_t *data, size_t size,
	char *ret, size_t capacity)
{
	assert(data != NULL || size == 0);
	assert(ret != NULL || capacity == 0);
	static const uint8_t nothing[1];
	struct value_in in = {info, size > 0 ? data : nothing, size};
	struct strbuf text = {0};
	if (info == NULL || !write_with(writers[info->format], &in, &text) ||
		is_misleading(&text)) {
		free(strbuf_take(&text));
		write_any(in.data, size, false, &text);
	}
	const size_t length =
		(size_t)snprintf(ret, capacity, "%s", text.bytes > 0 ? text.text : "");

	free(text.text);
	return length;
}

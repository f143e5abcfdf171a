#include "proto/wire/dhcp/dhcp6.h"

#include <assert.h>
#include <string.h>

#define HARDWARE_ETHERNET 1
#define IA_BYTES          12u /* before the options of an IA_NA or IA_PD */
#define ADDRESS_BYTES     24u

static struct cursor_reader reader_of(struct dhcp6_bytes bytes)
{
	struct cursor_reader reader;

	cursor_reader_init(&reader, bytes.data, bytes.size);
	return reader;
}

static struct dhcp6_bytes take(struct cursor_reader *reader, size_t size)
{
	const uint8_t *data = cursor_bytes(reader, size);

	return (struct dhcp6_bytes){data, data != NULL ? size : 0};
}

static struct dhcp6_bytes take_rest(struct cursor_reader *reader)
{
	return take(reader, cursor_left(reader));
}

/* Reads a 16-bit length and that many bytes, and leaves what follows in *ret_rest. */
static bool take_counted(
	struct cursor_reader *reader, struct dhcp6_bytes *ret_value, struct dhcp6_bytes *ret_rest)
{
	struct dhcp6_bytes value = take(reader, cursor_u16(reader));

	if (reader->failed)
		return false;
	*ret_value = value;
	*ret_rest = take_rest(reader);
	return true;
}

bool dhcp6_next_item(struct dhcp6_bytes *rest, struct dhcp6_bytes *ret_item)
{
	struct cursor_reader reader = reader_of(*rest);

	return take_counted(&reader, ret_item, rest);
}

bool dhcp6_next(struct dhcp6_bytes *rest, struct dhcp6_option *ret_option)
{
	struct cursor_reader reader = reader_of(*rest);
	uint16_t code = cursor_u16(&reader);

	if (!take_counted(&reader, &ret_option->value, rest))
		return false;
	ret_option->code = code;
	return true;
}

/* The next option with `code` that has at least `least` bytes. */
static bool next_of(
	struct dhcp6_bytes *rest, uint16_t code, size_t least, struct cursor_reader *ret)
{
	struct dhcp6_option option;

	while (dhcp6_next(rest, &option))
		if (option.code == code && option.value.size >= least) {
			*ret = reader_of(option.value);
			return true;
		}
	return false;
}

bool dhcp6_next_ia(struct dhcp6_bytes *rest, uint16_t code, struct dhcp6_ia *ret_ia)
{
	struct cursor_reader value;

	assert(code == DHCP6_IA_NA || code == DHCP6_IA_PD);
	if (!next_of(rest, code, IA_BYTES, &value))
		return false;
	ret_ia->iaid = cursor_u32(&value);
	ret_ia->t1_seconds = cursor_u32(&value);
	ret_ia->t2_seconds = cursor_u32(&value);
	ret_ia->options = take_rest(&value);
	return true;
}

bool dhcp6_next_address(struct dhcp6_bytes *rest, struct dhcp6_address *ret_address)
{
	struct cursor_reader value;

	if (!next_of(rest, DHCP6_IA_ADDRESS, ADDRESS_BYTES, &value))
		return false;
	ret_address->ip = ip6_get(&value);
	ret_address->preferred_seconds = cursor_u32(&value);
	ret_address->valid_seconds = cursor_u32(&value);
	ret_address->options = take_rest(&value);
	return true;
}

bool dhcp6_next_vendor(struct dhcp6_bytes *rest, uint16_t code, uint32_t *ret_enterprise,
	struct dhcp6_bytes *ret_data)
{
	struct cursor_reader value;

	if (!next_of(rest, code, 4, &value))
		return false;
	*ret_enterprise = cursor_u32(&value);
	*ret_data = take_rest(&value);
	return true;
}

static bool is_valid_ia(struct dhcp6_bytes ia)
{
	struct cursor_reader reader = reader_of(ia);
	struct dhcp6_option option;

	cursor_bytes(&reader, IA_BYTES);
	struct dhcp6_bytes rest = take_rest(&reader);
	while (dhcp6_next(&rest, &option))
		if (option.code == DHCP6_IA_ADDRESS && option.value.size < ADDRESS_BYTES)
			return false;
	return !reader.failed && rest.size == 0;
}

static bool set_duid(struct dhcp6_bytes *id, struct dhcp6_bytes value)
{
	if (id->size != 0 || value.size < DHCP6_DUID_MIN || value.size > DHCP6_DUID_MAX)
		return false;
	*id = value;
	return true;
}

static enum dhcp6_reason decode_options(struct dhcp6_message *message)
{
	struct dhcp6_bytes rest = message->options;
	struct dhcp6_option option;

	while (dhcp6_next(&rest, &option)) {
		if (option.code == DHCP6_CLIENT_ID && !set_duid(&message->client_id, option.value))
			return DHCP6_BAD_DUID;
		if (option.code == DHCP6_SERVER_ID && !set_duid(&message->server_id, option.value))
			return DHCP6_BAD_DUID;
		if ((option.code == DHCP6_IA_NA || option.code == DHCP6_IA_PD) &&
			!is_valid_ia(option.value))
			return DHCP6_BAD_IA;
	}
	return rest.size == 0 ? DHCP6_OK : DHCP6_OPTION_TRUNCATED;
}

/* Decodes the relay message in *bytes, and replaces *bytes with the message that it carries. */
static enum dhcp6_reason unwrap(struct dhcp6_bytes *bytes, struct dhcp6_message *message)
{
	struct cursor_reader reader = reader_of(*bytes);
	enum dhcp6_type type = cursor_u8(&reader);
	struct dhcp6_option option;
	unsigned carried = 0;

	if (message->relay_count == DHCP6_RELAYS_MAX)
		return DHCP6_RELAYS_DEEP;
	if (message->relay_count > 0 && type != message->relay_type)
		return DHCP6_BAD_RELAY;
	message->relay_type = type;
	struct dhcp6_relay *relay = &message->relays[message->relay_count++];
	relay->hops = cursor_u8(&reader);
	relay->link = ip6_get(&reader);
	relay->peer = ip6_get(&reader);
	relay->options = take_rest(&reader);
	if (reader.failed)
		return DHCP6_SHORT;

	struct dhcp6_bytes rest = relay->options;
	while (dhcp6_next(&rest, &option))
		if (option.code == DHCP6_RELAY_MESSAGE) {
			*bytes = option.value;
			carried++;
		}
	if (rest.size != 0)
		return DHCP6_OPTION_TRUNCATED;
	return carried == 1 ? DHCP6_OK : DHCP6_BAD_RELAY;
}

static bool is_relayed(struct dhcp6_bytes bytes)
{
	return bytes.size > 0 &&
	       (bytes.data[0] == DHCP6_RELAY_FORW || bytes.data[0] == DHCP6_RELAY_REPL);
}

enum dhcp6_reason dhcp6_decode(const void *packet, size_t size, struct dhcp6_message *ret_message)
{
	struct dhcp6_bytes bytes = {packet, size};

	*ret_message = (struct dhcp6_message){0};
	if (size > DHCP6_PACKET_MAX)
		return DHCP6_LONG;
	while (is_relayed(bytes)) {
		enum dhcp6_reason reason = unwrap(&bytes, ret_message);
		if (reason != DHCP6_OK)
			return reason;
	}
	struct cursor_reader reader = reader_of(bytes);
	uint32_t header = cursor_u32(&reader);
	if (reader.failed)
		return DHCP6_SHORT;
	ret_message->type = header >> 24;
	ret_message->xid = header & 0xffffff;
	ret_message->options = take_rest(&reader);
	return decode_options(ret_message);
}

bool dhcp6_find(struct dhcp6_bytes options, uint16_t code, struct dhcp6_bytes *ret_value)
{
	struct cursor_reader value;

	if (!next_of(&options, code, 0, &value))
		return false;
	if (ret_value != NULL)
		*ret_value = take_rest(&value);
	return true;
}

bool dhcp6_u16(struct dhcp6_bytes options, uint16_t code, uint16_t *ret)
{
	struct cursor_reader value;

	if (!next_of(&options, code, 0, &value) || value.size != 2)
		return false;
	*ret = cursor_u16(&value);
	return true;
}

size_t dhcp6_u16_list(struct dhcp6_bytes options, uint16_t code, uint16_t *ret, size_t capacity)
{
	struct cursor_reader value;
	size_t count = 0;

	if (!next_of(&options, code, 0, &value) || value.size % 2 != 0)
		return 0;
	while (count < capacity && cursor_left(&value) > 0)
		ret[count++] = cursor_u16(&value);
	return count;
}

bool dhcp6_wants(struct dhcp6_bytes options, uint16_t code)
{
	struct cursor_reader value;

	if (!next_of(&options, DHCP6_OPTION_REQUEST, 0, &value) || value.size % 2 != 0)
		return false;
	while (cursor_left(&value) > 0)
		if (cursor_u16(&value) == code)
			return true;
	return false;
}

uint16_t dhcp6_status(struct dhcp6_bytes options)
{
	struct cursor_reader value;

	if (!next_of(&options, DHCP6_STATUS_CODE, 0, &value))
		return DHCP6_SUCCESS;
	return value.size >= 2 ? cursor_u16(&value) : DHCP6_UNSPEC_FAIL;
}

bool dhcp6_has_user_class(struct dhcp6_bytes options, const char *name)
{
	struct dhcp6_bytes items, item;

	if (!dhcp6_find(options, DHCP6_USER_CLASS, &items))
		return false;
	while (dhcp6_next_item(&items, &item))
		if (item.size > 0 && item.size == strlen(name) &&
			memcmp(item.data, name, item.size) == 0)
			return true;
	return false;
}

bool dhcp6_fqdn(struct dhcp6_bytes options, uint8_t *ret_flags, char ret_name[DHCP4_DOMAIN_BYTES])
{
	uint8_t labels[DHCP4_DOMAIN_BYTES + 2] = {0}; /* a partial name lacks the final 0 */
	struct cursor_reader value;
	size_t at = 0;

	if (!next_of(&options, DHCP6_CLIENT_FQDN, 1, &value))
		return false;
	*ret_flags = cursor_u8(&value);
	ret_name[0] = '\0';
	size_t size = cursor_left(&value);
	if (size < sizeof labels) {
		cursor_copy(&value, labels, size);
		dhcp4_domain_take(labels, size + 1, &at, ret_name);
	}
	return true;
}

/* A hardware type, `skip` other bytes, and the address. */
static bool take_mac(struct cursor_reader *reader, size_t skip, uint8_t ret_mac[IP6_MAC_BYTES])
{
	if (cursor_u16(reader) != HARDWARE_ETHERNET || cursor_left(reader) != skip + IP6_MAC_BYTES)
		return false;
	cursor_bytes(reader, skip);
	cursor_copy(reader, ret_mac, IP6_MAC_BYTES);
	return true;
}

bool dhcp6_client_mac(struct dhcp6_bytes relay_options, uint8_t ret_mac[IP6_MAC_BYTES])
{
	struct cursor_reader value;

	return next_of(&relay_options, DHCP6_CLIENT_MAC, 0, &value) && take_mac(&value, 0, ret_mac);
}

bool dhcp6_duid_mac(struct dhcp6_bytes duid, uint8_t ret_mac[IP6_MAC_BYTES])
{
	struct cursor_reader reader = reader_of(duid);
	uint16_t type = cursor_u16(&reader);

	return (type == DHCP6_DUID_LLT || type == DHCP6_DUID_LL) &&
	       take_mac(&reader, type == DHCP6_DUID_LLT ? 4 : 0, ret_mac);
}

bool dhcp6_duid_uuid(struct dhcp6_bytes duid, uint8_t ret_uuid[DHCP6_UUID_BYTES])
{
	struct cursor_reader reader = reader_of(duid);

	if (cursor_u16(&reader) != DHCP6_DUID_UUID || cursor_left(&reader) != DHCP6_UUID_BYTES)
		return false;
	cursor_copy(&reader, ret_uuid, DHCP6_UUID_BYTES);
	return true;
}

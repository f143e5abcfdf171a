#include "proto/wire/dhcp/dhcp6_build.h"

#include <assert.h>
#include <string.h>

#define ECHOES_MAX 16 /* codes read from a relay's option 43 */

void dhcp6_build_init(struct dhcp6_builder *builder, void *buffer, size_t capacity)
{
	*builder = (struct dhcp6_builder){0};
	cursor_writer_init(&builder->writer, buffer, capacity < UINT16_MAX ? capacity : UINT16_MAX);
}

void dhcp6_build_header(struct dhcp6_builder *builder, enum dhcp6_type type, uint32_t xid)
{
	cursor_put_u32(&builder->writer, (uint32_t)type << 24 | (xid & 0xffffff));
}

void dhcp6_build_relay(
	struct dhcp6_builder *builder, enum dhcp6_type type, uint8_t hops, ipaddr link, ipaddr peer)
{
	cursor_put_u8(&builder->writer, (uint8_t)type);
	cursor_put_u8(&builder->writer, hops);
	ip6_put(&builder->writer, link);
	ip6_put(&builder->writer, peer);
}

static void mirror(struct dhcp6_builder *builder, const struct dhcp6_relay *relay)
{
	uint16_t echoes[2 + ECHOES_MAX] = {DHCP6_INTERFACE_ID, DHCP6_RELAY_PORT};
	size_t count =
		2 + dhcp6_u16_list(relay->options, DHCP6_ECHO_REQUEST, echoes + 2, ECHOES_MAX);
	struct dhcp6_bytes rest = relay->options;
	struct dhcp6_option option;

	dhcp6_build_relay(builder, DHCP6_RELAY_REPL, relay->hops, relay->link, relay->peer);
	while (dhcp6_next(&rest, &option)) {
		size_t i = 0;
		while (i < count && echoes[i] != option.code)
			i++;
		if (i < count && option.code != DHCP6_RELAY_MESSAGE)
			dhcp6_build_option(
				builder, option.code, option.value.data, option.value.size);
	}
	dhcp6_build_open(builder, DHCP6_RELAY_MESSAGE);
}

void dhcp6_build_reply(
	struct dhcp6_builder *builder, const struct dhcp6_message *request, enum dhcp6_type type)
{
	for (size_t i = 0; i < request->relay_count; i++)
		mirror(builder, &request->relays[i]);
	dhcp6_build_header(builder, type, request->xid);
	if (request->client_id.size > 0)
		dhcp6_build_option(
			builder, DHCP6_CLIENT_ID, request->client_id.data, request->client_id.size);
}

void dhcp6_build_open(struct dhcp6_builder *builder, uint16_t code)
{
	assert(builder->depth < DHCP6_BUILD_DEPTH_MAX);
	cursor_put_u16(&builder->writer, code);
	cursor_put_u16(&builder->writer, 0);
	builder->open[builder->depth++] = builder->writer.size;
}

void dhcp6_build_open_ia(struct dhcp6_builder *builder, uint16_t code, uint32_t iaid,
	uint32_t t1_seconds, uint32_t t2_seconds)
{
	dhcp6_build_open(builder, code);
	cursor_put_u32(&builder->writer, iaid);
	cursor_put_u32(&builder->writer, t1_seconds);
	cursor_put_u32(&builder->writer, t2_seconds);
}

void dhcp6_build_close(struct dhcp6_builder *builder)
{
	assert(builder->depth > 0);
	size_t start = builder->open[--builder->depth];
	struct cursor_writer length;

	if (builder->writer.failed)
		return;
	cursor_writer_init(&length, builder->writer.data + start - 2, 2);
	cursor_put_u16(&length, (uint16_t)(builder->writer.size - start));
}

void dhcp6_build_option(struct dhcp6_builder *builder, uint16_t code, const void *data, size_t size)
{
	dhcp6_build_open(builder, code);
	cursor_put_bytes(&builder->writer, data, size);
	dhcp6_build_close(builder);
}

void dhcp6_build_u8(struct dhcp6_builder *builder, uint16_t code, uint8_t value)
{
	dhcp6_build_option(builder, code, &value, 1);
}

void dhcp6_build_u32(struct dhcp6_builder *builder, uint16_t code, uint32_t value)
{
	dhcp6_build_open(builder, code);
	cursor_put_u32(&builder->writer, value);
	dhcp6_build_close(builder);
}

void dhcp6_build_u16_list(
	struct dhcp6_builder *builder, uint16_t code, const uint16_t *values, size_t count)
{
	dhcp6_build_open(builder, code);
	for (size_t i = 0; i < count; i++)
		cursor_put_u16(&builder->writer, values[i]);
	dhcp6_build_close(builder);
}

void dhcp6_build_text(struct dhcp6_builder *builder, uint16_t code, const char *text)
{
	dhcp6_build_option(builder, code, text, strlen(text));
}

void dhcp6_build_address(struct dhcp6_builder *builder, ipaddr ip, uint32_t preferred_seconds,
	uint32_t valid_seconds)
{
	dhcp6_build_open(builder, DHCP6_IA_ADDRESS);
	ip6_put(&builder->writer, ip);
	cursor_put_u32(&builder->writer, preferred_seconds);
	cursor_put_u32(&builder->writer, valid_seconds);
	dhcp6_build_close(builder);
}

void dhcp6_build_status(struct dhcp6_builder *builder, enum dhcp6_status status, const char *text)
{
	dhcp6_build_open(builder, DHCP6_STATUS_CODE);
	cursor_put_u16(&builder->writer, (uint16_t)status);
	cursor_put_bytes(&builder->writer, text, strlen(text));
	dhcp6_build_close(builder);
}

static void put_item(struct cursor_writer *writer, const char *text)
{
	cursor_put_u16(writer, (uint16_t)strlen(text));
	cursor_put_bytes(writer, text, strlen(text));
}

void dhcp6_build_vendor_class(struct dhcp6_builder *builder, uint32_t enterprise, const char *text)
{
	dhcp6_build_open(builder, DHCP6_VENDOR_CLASS);
	cursor_put_u32(&builder->writer, enterprise);
	put_item(&builder->writer, text);
	dhcp6_build_close(builder);
}

void dhcp6_build_fqdn(struct dhcp6_builder *builder, uint8_t flags, const char *name)
{
	dhcp6_build_open(builder, DHCP6_CLIENT_FQDN);
	cursor_put_u8(&builder->writer, flags);
	if (dhcp4_domain_is_valid(name)) {
		dhcp4_domain_put(&builder->writer, name);
		if (strchr(name, '.') == NULL && !builder->writer.failed)
			builder->writer
				.size--; /* a partial name lacks the final 0 (RFC 4704 §4.2) */
	}
	dhcp6_build_close(builder);
}

size_t dhcp6_build_finish(struct dhcp6_builder *builder)
{
	while (builder->depth > 0)
		dhcp6_build_close(builder);
	return builder->writer.failed ? 0 : builder->writer.size;
}

#include "proto/wire/dhcp/dhcp4_sub.h"

#include <assert.h>
#include <string.h>

void dhcp4_sub_init(struct dhcp4_sub *sub, enum dhcp4_sub_kind kind, const void *data, size_t size)
{
	assert(data != NULL || size == 0);
	*sub = (struct dhcp4_sub){.data = data, .size = size, .kind = kind};
}

bool dhcp4_sub_next(
	struct dhcp4_sub *sub, uint8_t *ret_code, const uint8_t **ret_data, size_t *ret_size)
{
	if (sub->kind == DHCP4_SUB_VENDOR) {
		while (sub->at < sub->size && sub->data[sub->at] == 0)
			sub->at++;
		if (sub->at < sub->size && sub->data[sub->at] == 255)
			sub->at = sub->size;
	}
	if (sub->failed || sub->at == sub->size)
		return false;
	size_t left = sub->size - sub->at;
	if (left < 2 || sub->data[sub->at + 1] > left - 2) {
		sub->failed = true;
		return false;
	}
	*ret_code = sub->data[sub->at];
	*ret_data = sub->data + sub->at + 2;
	*ret_size = sub->data[sub->at + 1];
	sub->at += 2 + *ret_size;
	return true;
}

bool dhcp4_sub_find(enum dhcp4_sub_kind kind, const void *data, size_t size, uint8_t code,
	const uint8_t **ret_data, size_t *ret_size)
{
	struct dhcp4_sub sub;
	uint8_t found;
	const uint8_t *value;
	size_t value_bytes;
	dhcp4_sub_init(&sub, kind, data, size);
	while (dhcp4_sub_next(&sub, &found, &value, &value_bytes)) {
		if (found != code)
			continue;
		*ret_data = value;
		*ret_size = value_bytes;
		return true;
	}
	return false;
}

void dhcp4_sub_put(struct dhcp4_sub_builder *builder, uint8_t code, const void *data, size_t size)
{
	assert(data != NULL || size == 0);
	size_t left = sizeof builder->data - builder->size;
	if (builder->failed || left < 2 || size > left - 2) {
		builder->failed = true;
		return;
	}
	builder->data[builder->size++] = code;
	builder->data[builder->size++] = (uint8_t)size;
	if (size > 0)
		memcpy(builder->data + builder->size, data, size);
	builder->size += size;
}

void dhcp4_sub_put_u8(struct dhcp4_sub_builder *builder, uint8_t code, uint8_t value)
{
	dhcp4_sub_put(builder, code, &value, 1);
}

void dhcp4_sub_put_ip4(struct dhcp4_sub_builder *builder, uint8_t code, uint32_t address)
{
	uint8_t bytes[4];
	for (int i = 0; i < 4; i++)
		bytes[i] = (uint8_t)(address >> (24 - 8 * i));
	dhcp4_sub_put(builder, code, bytes, sizeof bytes);
}

void dhcp4_sub_put_end(struct dhcp4_sub_builder *builder)
{
	if (builder->failed || builder->size == sizeof builder->data) {
		builder->failed = true;
		return;
	}
	builder->data[builder->size++] = 255;
}

/* ---- What relays say in option 82, and values by enterprise. */

static void note_address(
	const struct dhcp4_sub_value *value, uint32_t *ret, struct dhcp4_relay_info *info)
{
	if (value->size != 4) {
		info->is_malformed = true;
		return;
	}
	for (size_t i = 0; i < 4; i++)
		*ret = *ret << 8 | value->data[i];
}

/* A sub-option that carries no bytes. */
static void note_presence(
	const struct dhcp4_sub_value *value, bool *ret, struct dhcp4_relay_info *info)
{
	*ret = true;
	if (value->size != 0)
		info->is_malformed = true;
}

static void note_flags(const struct dhcp4_sub_value *value, struct dhcp4_relay_info *info)
{
	if (value->size != 1) {
		info->is_malformed = true;
		return;
	}
	info->has_flags = true;
	info->is_unicast = (value->data[0] & 0x80) != 0;
}

static void note(uint8_t code, const struct dhcp4_sub_value *value, struct dhcp4_relay_info *info)
{
	switch (code) {
	case DHCP4_RELAY_CIRCUIT_ID: info->circuit_id = *value; break;
	case DHCP4_RELAY_REMOTE_ID: info->remote_id = *value; break;
	case DHCP4_RELAY_LINK_SELECTION: note_address(value, &info->link_selection, info); break;
	case DHCP4_RELAY_SERVER_ID_OVERRIDE:
		note_address(value, &info->server_id_override, info);
		break;
	case DHCP4_RELAY_FLAGS: note_flags(value, info); break;
	case DHCP4_RELAY_SOURCE_PORT: note_presence(value, &info->has_source_port, info); break;
	case DHCP4_RELAY_VSS_CONTROL: note_presence(value, &info->has_vss_control, info); break;
	default: break;
	}
}

void dhcp4_relay_read(const void *data, size_t size, struct dhcp4_relay_info *ret_info)
{
	struct dhcp4_sub sub;
	struct dhcp4_sub_value value;
	uint8_t code;
	bool seen[256] = {false};
	*ret_info = (struct dhcp4_relay_info){0};
	dhcp4_sub_init(&sub, DHCP4_SUB_RELAY, data, size);
	while (dhcp4_sub_next(&sub, &code, &value.data, &value.size)) {
		if (seen[code]) {
			ret_info->repeated++;
			continue;
		}
		seen[code] = true;
		note(code, &value, ret_info);
	}
	if (sub.failed)
		ret_info->is_malformed = true;
}

void dhcp4_enterprise_init(struct dhcp4_enterprise *walk, const void *data, size_t size)
{
	assert(data != NULL || size == 0);
	*walk = (struct dhcp4_enterprise){.data = data, .size = size};
}

bool dhcp4_enterprise_next(struct dhcp4_enterprise *walk, struct dhcp4_enterprise_value *ret_value)
{
	size_t left = walk->size - walk->at;
	if (walk->failed || left == 0)
		return false;
	const uint8_t *at = walk->data + walk->at;
	if (left < 5 || at[4] > left - 5) {
		walk->failed = true;
		return false;
	}
	*ret_value = (struct dhcp4_enterprise_value){
		.enterprise = (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 |
			      at[3],
		.data = at + 5,
		.size = at[4],
	};
	walk->at += 5u + at[4];
	return true;
}

bool dhcp4_enterprise_find_sub(const void *data, size_t size, uint32_t enterprise, uint8_t code,
	const uint8_t **ret_data, size_t *ret_size)
{
	struct dhcp4_enterprise walk;
	struct dhcp4_enterprise_value value;
	dhcp4_enterprise_init(&walk, data, size);
	while (dhcp4_enterprise_next(&walk, &value))
		if (value.enterprise == enterprise && dhcp4_sub_find(DHCP4_SUB_RELAY, value.data,
							      value.size, code, ret_data, ret_size))
			return true;
	return false;
}

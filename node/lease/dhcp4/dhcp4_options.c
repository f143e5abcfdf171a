#include "node/lease/dhcp4/dhcp4_options.h"

#include "node/lease/dhcp4/dhcp4_request.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp4_sub.h"
#include <string.h>

#define LIST_MAX 255

#define SPACE_DHCP   PXE__OPTION_SPACE__OPTION_DHCP
#define SPACE_VENDOR PXE__OPTION_SPACE__OPTION_VENDOR
#define SPACE_VIVSO  PXE__OPTION_SPACE__OPTION_VIVSO

static void put_ips(
	struct dhcp_options *options, uint8_t code, const ProtobufCBinaryData *ips, size_t count)
{
	uint8_t bytes[LIST_MAX];
	size_t size = 0;
	for (size_t i = 0; i < count && size + 4 <= sizeof bytes; i++) {
		if (ips[i].len != 4)
			continue;
		memcpy(bytes + size, ips[i].data, 4);
		size += 4;
	}
	dhcp_options_put_copy(options, SPACE_DHCP, code, bytes, size);
}

static void put_text(struct dhcp_options *options, uint8_t code, const char *text, bool with_nul)
{
	size_t size = strlen(text);
	struct dhcp_option value = {
		.code = code, .size = with_nul ? size + 1 : size, .data = (const uint8_t *)text};
	if (size > 0)
		dhcp_options_put(options, &value);
}

/* What the engine alone says, or what has no meaning in a server's answer. */
static bool is_engines_own(uint32_t code, bool boot_is_ours)
{
	if (code > UINT8_MAX)
		return true;
	switch (code) {
	case DHCP4_PAD:
	case DHCP4_SUBNET_MASK:
	case DHCP4_REQUESTED_ADDRESS:
	case DHCP4_LEASE_SECONDS:
	case DHCP4_OVERLOAD:
	case DHCP4_MESSAGE_TYPE:
	case DHCP4_SERVER_ID:
	case DHCP4_PARAMETER_LIST:
	case DHCP4_MESSAGE_TEXT:
	case DHCP4_MAX_MESSAGE_BYTES:
	case DHCP4_RENEWAL_SECONDS:
	case DHCP4_REBINDING_SECONDS:
	case DHCP4_CLIENT_ID:
	case DHCP4_RAPID_COMMIT:
	case DHCP4_RELAY_AGENT_INFO:
	case DHCP4_CLIENT_FQDN:
	case DHCP4_CLIENT_UUID:
	case DHCP4_SUBNET_SELECTION:
	case DHCP4_END: return true;
	case DHCP4_VENDOR_INFO:
	case DHCP4_VENDOR_CLASS:
	case DHCP4_TFTP_SERVER:
	case DHCP4_BOOT_FILE: return boot_is_ours;
	default: return false;
	}
}

/* The cluster's own fields are options of its level. */
static void put_settings(struct dhcp_options *options, const Pxe__Settings *settings, bool with_nul)
{
	if (settings == NULL)
		return;
	put_ips(options, DHCP4_DNS_SERVERS, settings->dns_ip, settings->n_dns_ip);
	put_text(options, DHCP4_DOMAIN_NAME, settings->domain, with_nul);
}

static void put_routers(struct dhcp_options *options, const Pxe__Subnet *subnet)
{
	ProtobufCBinaryData routers[1 + RULE_SERVERS_MAX] = {subnet->gateway_ip};
	size_t count = 1;
	for (size_t i = 0; i < subnet->n_more_gateway_ip && i < RULE_SERVERS_MAX; i++)
		routers[count++] = subnet->more_gateway_ip[i];
	put_ips(options, DHCP4_ROUTERS, routers, count);
}

/* A subnet's own fields are options of its level. */
static void put_subnet(struct dhcp_options *options, const Pxe__Subnet *subnet, bool with_nul)
{
	put_routers(options, subnet);
	put_ips(options, DHCP4_DNS_SERVERS, subnet->dns_ip, subnet->n_dns_ip);
	put_text(options, DHCP4_DOMAIN_NAME, subnet->domain, with_nul);
	if (subnet->mtu > 0 && subnet->mtu <= UINT16_MAX) {
		uint8_t mtu[2] = {(uint8_t)(subnet->mtu >> 8), (uint8_t)subnet->mtu};
		dhcp_options_put_copy(options, SPACE_DHCP, DHCP4_INTERFACE_MTU, mtu, sizeof mtu);
	}
	if (subnet->network_ip.len == 4 && subnet->prefix_len <= 32) {
		uint8_t last_ip[4];
		msg_ip4_put(msg_ip4_get(subnet->network_ip) | ~text_ip4_mask(subnet->prefix_len),
			last_ip);
		dhcp_options_put_copy(
			options, SPACE_DHCP, DHCP4_BROADCAST_ADDRESS, last_ip, sizeof last_ip);
	}
	put_ips(options, DHCP4_NTP_SERVERS, subnet->ntp_ip, subnet->n_ntp_ip);
}

/* Strings end as the client ends its own (FIELD 9). */
static void end_with_nul(struct dhcp_options *options, struct dhcp_option *value)
{
	const struct dhcp4_option_info *info = dhcp4_option_info((uint8_t)value->code);
	if (info == NULL || info->format != DHCP4_FORMAT_TEXT || value->size == 0 ||
		value->data[value->size - 1] == 0)
		return;
	uint8_t *copy = dhcp_options_scratch(options, value->size + 1);
	if (copy == NULL)
		return;
	memcpy(copy, value->data, value->size);
	copy[value->size] = 0;
	value->data = copy;
	value->size++;
}

static void put_level(
	struct dhcp_options *options, const struct model_level *level, bool boot_is_ours)
{
	for (size_t i = 0; i < level->option_count; i++) {
		const Pxe__Option *option = level->options[i];
		struct dhcp_option value = dhcp_option_of(option);
		bool is_of_dhcp4 = option->space == SPACE_DHCP || option->space == SPACE_VENDOR ||
				   option->space == SPACE_VIVSO;
		if (!is_of_dhcp4 || option->code > UINT8_MAX ||
			(option->space == SPACE_DHCP && is_engines_own(option->code, boot_is_ours)))
			continue;
		dhcp_options_put(options, &value);
	}
}

/* Of the option that the parts make together: its value so far, whose its last part is, and whether
 * it is sent unasked. */
struct joined {
	uint8_t *data;
	size_t size, capacity;
	const struct model_level *level;
	bool always;
};

static bool join(struct joined *joined, const struct dhcp_option *part)
{
	if (part->size > UINT8_MAX || joined->size + 2 + part->size > joined->capacity)
		return false;
	joined->data[joined->size++] = (uint8_t)part->code;
	joined->data[joined->size++] = (uint8_t)part->size;
	if (part->size > 0)
		memcpy(joined->data + joined->size, part->data, part->size);
	joined->size += part->size;
	joined->level = part->level;
	joined->always = joined->always || part->always;
	return true;
}

static void put_joined(struct dhcp_options *options, uint8_t code, const struct joined *joined)
{
	struct dhcp_option value = {
		.code = code, .always = joined->always, .size = joined->size, .data = joined->data};
	options->level = joined->level;
	if (joined->size > 0)
		dhcp_options_put(options, &value);
}

/* Given in parts, option 43 is made of these, whatever was said about the whole of it. */
static void join_vendor(struct dhcp_options *options)
{
	struct joined joined = {
		.data = dhcp_options_scratch(options, UINT8_MAX), .capacity = UINT8_MAX};
	for (size_t i = 0; joined.data != NULL && i < options->count; i++)
		if (options->value[i].space == SPACE_VENDOR)
			join(&joined, &options->value[i]);
	put_joined(options, DHCP4_VENDOR_INFO, &joined);
}

/* Per enterprise its number, a length, and the parts (RFC 3925 §4). */
static void join_enterprise(
	const struct dhcp_options *options, const struct dhcp_option *first, struct joined *joined)
{
	size_t begin = joined->size;
	struct joined part = {.data = joined->data + begin + 5};
	if (joined->capacity - begin < 5)
		return;
	part.capacity = joined->capacity - begin - 5;
	if (part.capacity > UINT8_MAX)
		part.capacity = UINT8_MAX;
	for (const struct dhcp_option *value = first; value != NULL;
		value = dhcp_options_next_part(options, value))
		join(&part, value);
	if (part.size == 0)
		return;
	msg_ip4_put(first->enterprise, joined->data + begin);
	joined->data[begin + 4] = (uint8_t)part.size;
	joined->size = begin + 5 + part.size;
	joined->level = part.level;
	joined->always = joined->always || part.always;
}

static void join_vivso(struct dhcp_options *options)
{
	struct joined joined = {.data = dhcp_options_scratch(options, DHCP_OPTION_BYTES),
		.capacity = DHCP_OPTION_BYTES};
	size_t count = options->count;
	for (size_t i = 0; joined.data != NULL && i < count; i++)
		if (options->value[i].begins_enterprise)
			join_enterprise(options, &options->value[i], &joined);
	put_joined(options, DHCP4_VIVSO, &joined);
}

void dhcp4_options_collect(const struct model_levels *levels, const Pxe__Subnet *subnet,
	bool tell_name, bool with_nul, bool boot_is_ours, struct dhcp_options *ret_options)
{
	struct dhcp_options *options = ret_options;
	dhcp_options_init(options);
	options->level = levels->count > 0 ? &levels->level[levels->count - 1] : NULL;
	/* A host's own name is what it is called for want of anything better. */
	if (levels->host != NULL && tell_name)
		put_text(options, DHCP4_HOST_NAME, levels->host->name, with_nul);
	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];
		options->level = level;
		if (strcmp(level->kind, "cluster") == 0)
			put_settings(options, levels->settings, with_nul);
		if (strcmp(level->kind, "subnet") == 0)
			put_subnet(options, subnet, with_nul);
		if (strcmp(level->kind, "host") == 0 && levels->host != NULL)
			put_text(options, DHCP4_HOST_NAME, levels->host->hostname, with_nul);
		put_level(options, level, boot_is_ours);
	}
	if (!boot_is_ours)
		join_vendor(options);
	join_vivso(options);
	/* Last, so that the copies take no memory from the joined options. */
	for (size_t i = 0; with_nul && i < options->count; i++)
		if (options->value[i].space == SPACE_DHCP)
			end_with_nul(options, &options->value[i]);
}

ProtobufCBinaryData dhcp4_options_given(const struct model_levels *levels, uint8_t code)
{
	for (size_t i = levels != NULL ? levels->count : 0; i > 0; i--) {
		const struct model_level *level = &levels->level[i - 1];
		for (size_t j = 0; j < level->option_count; j++)
			if (level->options[j]->space == SPACE_DHCP &&
				level->options[j]->code == code)
				return level->options[j]->data;
	}
	return (ProtobufCBinaryData){0, NULL};
}

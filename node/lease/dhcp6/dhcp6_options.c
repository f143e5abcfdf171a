#include "node/lease/dhcp6/dhcp6_options.h"

#include <string.h>

#define SPACE_DHCP6   PXE__OPTION_SPACE__OPTION_DHCP6
#define SPACE_VENDOR6 PXE__OPTION_SPACE__OPTION_VENDOR6

#define WANTED_MAX         128
#define NTP_SERVER_ADDRESS 1 /* sub-option of 56 (RFC 5908 §4.1) */

/* The IPv6 addresses of a list that may have both families. */
static void put_ips(
	struct dhcp_options *options, uint16_t code, const ProtobufCBinaryData *ips, size_t count)
{
	uint8_t bytes[RULE_SERVERS_MAX * (4 + IP6_ADDRESS_BYTES)];
	struct cursor_writer writer;
	cursor_writer_init(&writer, bytes, sizeof bytes);
	for (size_t i = 0; i < count && i < RULE_SERVERS_MAX; i++) {
		if (ips[i].len != IP6_ADDRESS_BYTES)
			continue;
		if (code == DHCP6_NTP_SERVER) {
			cursor_put_u16(&writer, NTP_SERVER_ADDRESS);
			cursor_put_u16(&writer, IP6_ADDRESS_BYTES);
		}
		cursor_put_bytes(&writer, ips[i].data, ips[i].len);
	}
	dhcp_options_put_copy(options, SPACE_DHCP6, code, bytes, writer.size);
}

static void put_domain(struct dhcp_options *options, const char *domain)
{
	uint8_t bytes[DHCP4_DOMAIN_BYTES + 2];
	struct cursor_writer writer;
	if (domain[0] == '\0' || !dhcp4_domain_is_valid(domain))
		return;
	cursor_writer_init(&writer, bytes, sizeof bytes);
	dhcp4_domain_put(&writer, domain);
	dhcp_options_put_copy(options, SPACE_DHCP6, DHCP6_DOMAIN_SEARCH, bytes, writer.size);
}

static void put_level(
	struct dhcp_options *options, const struct model_level *level, bool boot_is_ours)
{
	for (size_t i = 0; i < level->option_count; i++) {
		struct dhcp_option value = dhcp_option_of(level->options[i]);
		bool is_of_boot = value.code == DHCP6_VENDOR_CLASS ||
				  value.code == DHCP6_BOOT_URL ||
				  value.code == DHCP6_BOOT_PARAMETERS;
		if (value.space == SPACE_VENDOR6 ||
			(value.space == SPACE_DHCP6 && !(boot_is_ours && is_of_boot)))
			dhcp_options_put(options, &value);
	}
}

void dhcp6_options_collect(const struct model_levels *levels, const Pxe__Subnet *subnet,
	bool boot_is_ours, struct dhcp_options *ret_options)
{
	struct dhcp_options *options = ret_options;
	const Pxe__Settings *settings = levels->settings;
	dhcp_options_init(options);
	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];
		options->level = level;
		if (strcmp(level->kind, "cluster") == 0 && settings != NULL) {
			put_ips(options, DHCP6_DNS_SERVERS, settings->dns_ip, settings->n_dns_ip);
			put_domain(options, settings->domain);
		}
		if (strcmp(level->kind, "subnet") == 0) {
			put_ips(options, DHCP6_DNS_SERVERS, subnet->dns_ip, subnet->n_dns_ip);
			put_domain(options, subnet->domain);
			put_ips(options, DHCP6_SNTP_SERVERS, subnet->ntp_ip, subnet->n_ntp_ip);
			put_ips(options, DHCP6_NTP_SERVER, subnet->ntp_ip, subnet->n_ntp_ip);
		}
		put_level(options, level, boot_is_ours);
	}
}

static void build_if_room(struct dhcp_option *value, struct dhcp6_builder *builder)
{
	const struct dhcp6_builder before = *builder;
	dhcp6_build_option(builder, value->code, value->data, value->size);
	value->sent = true;
	if (builder->writer.failed)
		*builder = before;
}

/* One option 17 with all sub-options of the enterprise, if it is wanted or one is always sent. */
static void build_vendor(const struct dhcp_options *options, const struct dhcp_option *first,
	bool is_wanted, struct dhcp6_builder *builder)
{
	const struct dhcp6_builder before = *builder;
	dhcp6_build_open(builder, DHCP6_VENDOR_OPTIONS);
	cursor_put_u32(&builder->writer, first->enterprise);
	for (const struct dhcp_option *part = first; part != NULL;
		part = dhcp_options_next_part(options, part)) {
		dhcp6_build_option(builder, part->code, part->data, part->size);
		is_wanted = is_wanted || part->always;
	}
	dhcp6_build_close(builder);
	if (!is_wanted || builder->writer.failed)
		*builder = before;
}

void dhcp6_options_build(
	struct dhcp_options *options, struct dhcp6_bytes asked, struct dhcp6_builder *builder)
{
	uint16_t wanted[WANTED_MAX];
	size_t count = dhcp6_u16_list(asked, DHCP6_OPTION_REQUEST, wanted, WANTED_MAX);
	for (size_t i = 0; i < count; i++) {
		struct dhcp_option *value = dhcp_options_find(options, SPACE_DHCP6, wanted[i]);
		if (value != NULL)
			build_if_room(value, builder);
	}
	for (size_t i = 0; i < options->count; i++) {
		struct dhcp_option *value = &options->value[i];
		if (value->space == SPACE_DHCP6 && value->always && !value->sent)
			build_if_room(value, builder);
		else if (value->begins_enterprise)
			build_vendor(
				options, value, dhcp6_wants(asked, DHCP6_VENDOR_OPTIONS), builder);
	}
}

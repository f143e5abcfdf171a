/* Any bytes: every accessor stays inside a decoded DHCPv6 message, and the reply mirrors it. */
#include <stdlib.h>
#include <string.h>

#include "proto/wire/dhcp/dhcp6_build.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(bool holds)
{
	if (!holds)
		abort();
}

static bool is_equal(struct dhcp6_bytes a, struct dhcp6_bytes b)
{
	return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

static void read_options(struct dhcp6_bytes options)
{
	struct dhcp6_bytes rest = options, items, item;
	struct dhcp6_address address;
	struct dhcp6_ia ia;
	char name[DHCP4_DOMAIN_BYTES];
	uint8_t mac[IP6_MAC_BYTES], flags;
	uint16_t list[4];
	uint32_t number;

	while (dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia))
		while (dhcp6_next_address(&ia.options, &address))
			(void)dhcp6_status(address.options);
	rest = options;
	while (dhcp6_next_vendor(&rest, DHCP6_VENDOR_CLASS, &number, &items))
		while (dhcp6_next_item(&items, &item))
			check(item.size < options.size);
	size_t count = dhcp6_u16_list(options, DHCP6_OPTION_REQUEST, list, 4);
	check(count == 0 || dhcp6_wants(options, list[count - 1]));
	if (dhcp6_fqdn(options, &flags, name))
		check(name[0] == '\0' || dhcp4_domain_is_valid(name));
	(void)dhcp6_u16(options, DHCP6_ELAPSED_TIME, list);
	(void)dhcp6_has_user_class(options, "iPXE");
	(void)dhcp6_client_mac(options, mac);
}

static void check_reply(const struct dhcp6_message *request)
{
	uint8_t packet[DHCP6_PACKET_MAX];
	struct dhcp6_builder builder;
	struct dhcp6_message reply;

	dhcp6_build_init(&builder, packet, sizeof packet);
	dhcp6_build_reply(&builder, request, DHCP6_REPLY);
	check(dhcp6_decode(packet, dhcp6_build_finish(&builder), &reply) == DHCP6_OK);
	check(reply.xid == request->xid && reply.relay_count == request->relay_count);
	check(is_equal(reply.client_id, request->client_id));
	for (size_t i = 0; i < reply.relay_count; i++) {
		const struct dhcp6_relay *sent = &request->relays[i], *back = &reply.relays[i];
		struct dhcp6_bytes sent_id = {NULL, 0}, back_id = {NULL, 0};
		check(sent->hops == back->hops && sent->link == back->link &&
			sent->peer == back->peer);
		check(dhcp6_find(sent->options, DHCP6_INTERFACE_ID, &sent_id) ==
			dhcp6_find(back->options, DHCP6_INTERFACE_ID, &back_id));
		check(is_equal(sent_id, back_id));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct dhcp6_message message;
	uint8_t bytes[DHCP6_UUID_BYTES];

	if (dhcp6_decode(data, size, &message) != DHCP6_OK)
		return 0;
	read_options(message.options);
	for (size_t i = 0; i < message.relay_count; i++)
		read_options(message.relays[i].options);
	(void)dhcp6_duid_mac(message.client_id, bytes);
	(void)dhcp6_duid_uuid(message.client_id, bytes);
	check_reply(&message);
	return 0;
}

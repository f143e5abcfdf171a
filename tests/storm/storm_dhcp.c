#include "tests/storm/storm_dhcp.h"

#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/dhcp/dhcp4_sub.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define DHCP_ARCH_UEFI_X64 7

static void put_identity(struct dhcp4_builder *builder, const struct storm_dhcp_client *client)
{
	static const uint8_t ndi[3] = {1, 3, 16};
	uint8_t uuid[1 + DHCP4_UUID_BYTES] = {0, 'S', 't', 'o', 'r', 'm'};

	memcpy(uuid + 1 + 10, client->mac, sizeof client->mac);
	dhcp4_build_u16(builder, DHCP4_CLIENT_ARCH, DHCP_ARCH_UEFI_X64);
	dhcp4_build_option(builder, DHCP4_CLIENT_NDI, ndi, sizeof ndi);
	dhcp4_build_option(builder, DHCP4_CLIENT_UUID, uuid, sizeof uuid);
	dhcp4_build_text(builder, DHCP4_VENDOR_CLASS, "PXEClient:Arch:00007:UNDI:003016");
}

/* Option 175 as ipxe.efi sends it: what its build can do. */
static void put_ipxe(struct dhcp4_builder *builder)
{
	static const uint8_t codes[] = {
		DHCP4_IPXE_HTTP, DHCP4_IPXE_TFTP, DHCP4_IPXE_MENU, DHCP4_IPXE_EFI};
	struct dhcp4_sub_builder features = {.size = 0};

	for (size_t i = 0; i < sizeof codes; i++)
		dhcp4_sub_put_u8(&features, codes[i], 1);
	assert(!features.failed);
	dhcp4_build_text(builder, DHCP4_USER_CLASS, "iPXE");
	dhcp4_build_option(builder, DHCP4_IPXE, features.data, features.size);
}

size_t storm_dhcp_encode(const struct storm_dhcp_client *client, enum dhcp4_type type,
	uint8_t ret_message[STORM_DHCP_BYTES])
{
	static const uint8_t wanted[] = {1, 3, 6, 12, 15, 43, 51, 54, 60, 66, 67, 175};
	struct dhcp4_header header = {.op = DHCP4_BOOTREQUEST,
		.htype = 1,
		.hlen = 6,
		.xid = client->xid,
		.secs = client->secs,
		.flags = DHCP4_FLAG_BROADCAST};
	struct dhcp4_builder builder;

	assert(type == DHCP4_DISCOVER || type == DHCP4_REQUEST);
	memcpy(header.chaddr, client->mac, sizeof client->mac);
	dhcp4_build_init(&builder, ret_message, STORM_DHCP_BYTES, STORM_DHCP_BYTES);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, (uint8_t)type);
	dhcp4_build_u16(&builder, DHCP4_MAX_MESSAGE_BYTES, 1472);
	dhcp4_build_option(&builder, DHCP4_PARAMETER_LIST, wanted, sizeof wanted);
	if (client->lease_s != 0)
		dhcp4_build_u32(&builder, DHCP4_LEASE_SECONDS, client->lease_s);
	if (type == DHCP4_REQUEST) {
		dhcp4_build_ip4(&builder, DHCP4_REQUESTED_ADDRESS, client->ip);
		dhcp4_build_ip4(&builder, DHCP4_SERVER_ID, client->server);
	}
	if (client->who == STORM_DHCP_SYSTEM)
		dhcp4_build_text(&builder, DHCP4_VENDOR_CLASS, "udhcp 1.35.0");
	else
		put_identity(&builder, client);
	if (client->who == STORM_DHCP_IPXE)
		put_ipxe(&builder);
	return dhcp4_build_finish(&builder);
}

bool storm_dhcp_read(const struct storm_dhcp_client *client, const struct dhcp4_message *message,
	struct storm_dhcp_answer *ret_answer)
{
	struct storm_dhcp_answer answer = {.type = message->type,
		.ip = message->header.yiaddr,
		.next = message->header.siaddr};

	if (message->header.op != DHCP4_BOOTREPLY || message->header.xid != client->xid ||
		memcmp(message->header.chaddr, client->mac, sizeof client->mac) != 0 ||
		!dhcp4_ip4(message, DHCP4_SERVER_ID, &answer.server) ||
		(message->type != DHCP4_OFFER && message->type != DHCP4_ACK &&
			message->type != DHCP4_NAK))
		return false;
	(void)dhcp4_u32(message, DHCP4_LEASE_SECONDS, &answer.lease_s);
	if (!dhcp4_string(message, DHCP4_BOOT_FILE, answer.file, sizeof answer.file))
		snprintf(answer.file, sizeof answer.file, "%s", message->header.file);
	*ret_answer = answer;
	return true;
}

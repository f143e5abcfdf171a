#include "node/lease/dhcp/protocol/dhcp_request.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include <ctype.h>
#include <string.h>

void dhcp_request_set_hostname(struct dhcp_request *request, const char *name)
{
	size_t size = 0;
	for (; *name != '\0' && !iscntrl((unsigned char)*name) &&
		size + 1 < sizeof request->hostname;
		name++)
		if (isalnum((unsigned char)*name) || (size > 0 && strchr("._-", *name) != NULL))
			request->hostname[size++] = *name;
		else if (size > 0 && request->hostname[size - 1] != '_')
			request->hostname[size++] = '_';
	request->hostname[*name == '\0' ? size : 0] = '\0';
}

void dhcp_request_set_firmware(struct dhcp_request *request, uint16_t arch)
{
	if (request->is_pxe || request->is_http)
		return;
	request->is_http = dhcp4_arch_is_http(arch);
	request->is_pxe = !request->is_http;
}

/* All entries of the list count (FIELD 24): the first that has a name and suits the way of booting.
 * Both protocols use the same registry of architectures. */
static uint16_t choose_arch(const struct dhcp_request *request, const uint16_t *archs, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (dhcp4_arch_name(archs[i]) != NULL &&
			dhcp4_arch_is_http(archs[i]) == request->is_http)
			return archs[i];
	return count > 0 ? archs[0] : UINT16_MAX;
}

static bool has_raspberry_mac(const struct dhcp_request *request)
{
	static const uint8_t ouis[][3] = {{0xb8, 0x27, 0xeb}, {0xdc, 0xa6, 0x32},
		{0xe4, 0x5f, 0x01}, {0x28, 0xcd, 0xc1}, {0xd8, 0x3a, 0xdd}, {0x2c, 0xcf, 0x67},
		{0x88, 0xa2, 0x9e}, {0x98, 0xfe, 0x54}};
	for (size_t i = 0; i < ARRAY_COUNT(ouis); i++)
		if (request->mac_bytes == 6 && memcmp(request->mac, ouis[i], 3) == 0)
			return true;
	return false;
}

/* Since the Pi 4, option 97 consists of "RPi" and the model's digit, the board revision, the last
 * four bytes of the MAC address, and the serial number. The operator can replace the first part
 * (DHCP_OPTION97). A revision is little-endian, and has bit 23 set. */
static bool has_raspberry_uuid(const struct dhcp_request *request)
{
	uint8_t sent[sizeof request->uuid];
	if (!request->has_uuid)
		return false;
	text_uuid_swap(request->uuid, sent);
	if (memcmp(sent, "RPi", 3) == 0 && sent[3] >= '4' && sent[3] <= '9')
		return true;
	return request->mac_bytes == 6 && (sent[6] & 0x80) != 0 &&
	       memcmp(sent + 8, request->mac + 2, 4) == 0;
}

/* Their ROMs claim to be a BIOS, or send no architecture (FIELD 25). */
static bool is_raspberry(const struct dhcp_request *request)
{
	return (request->arch == DHCP4_ARCH_BIOS || request->arch == UINT16_MAX) &&
	       (has_raspberry_mac(request) || has_raspberry_uuid(request));
}

void dhcp_request_set_arch(struct dhcp_request *request, const uint16_t *archs, size_t count)
{
	request->arch = choose_arch(request, archs, count);
	if (request->is_pxe && !request->is_ipxe && is_raspberry(request))
		request->arch = DHCP4_ARCH_RPI;
}

void dhcp_request_client_info(const struct dhcp_request *request, Pxe__ClientInfo *ret_info)
{
	pxe__client_info__init(ret_info);
	ret_info->client = dhcp_request_borrow(request->client, request->client_bytes);
	ret_info->mac = dhcp_request_borrow(request->mac, request->mac_bytes);
	ret_info->hostname = (char *)(uintptr_t)request->hostname;
	ret_info->client_id = request->client_id;
	if (request->has_uuid)
		ret_info->uuid = dhcp_request_borrow(request->uuid, sizeof request->uuid);
}

void dhcp_request_attributes(const struct dhcp_request *request, Pxe__ClientInfo *ret_info)
{
	ret_info->has_arch = request->arch != UINT16_MAX;
	ret_info->arch = ret_info->has_arch ? request->arch : 0;
	ret_info->vendor_class = request->vendor_class;
	ret_info->n_user_class = request->user_class_count;
	ret_info->user_class = (ProtobufCBinaryData *)(uintptr_t)request->user_class;
	ret_info->circuit_id = request->circuit_id;
	ret_info->remote_id = request->remote_id;
}

uint64_t dhcp_request_hash(const uint8_t *client, size_t client_bytes, uint64_t salt)
{
	uint64_t hash =
		hash_fnv64(HASH_FNV64_START ^ salt * 0x9e3779b97f4a7c15u, client, client_bytes);
	hash = (hash ^ hash >> 30) * 0xbf58476d1ce4e5b9u; /* splitmix64's finish */
	hash = (hash ^ hash >> 27) * 0x94d049bb133111ebu;
	return hash ^ hash >> 31;
}

uint64_t dhcp_request_key(const struct dhcp_request *request, uint32_t salt)
{
	const uint64_t link = (uint64_t)(request->network_ip >> 64) ^ (uint64_t)request->network_ip;

	return dhcp_request_hash(request->client, request->client_bytes,
		((uint64_t)request->is6 << 32 | salt) + link * 0xd6e8feb86659fd93u);
}

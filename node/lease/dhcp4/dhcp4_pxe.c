#include "node/lease/dhcp4/dhcp4_pxe.h"

#include "node/boot/boot_tls.h"
#include "node/lease/dhcp4/dhcp4_options.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/menu.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp4_sub.h"
#include <assert.h>
#include <string.h>

#define IPXE_PRIORITY 1 /* above a server that says nothing (FIELD 39) */
/* PXE firmware accepts at least 1260 bytes. In a smaller reply the fingerprints could displace options. */
#define TRUST_REPLY_MIN 1024

/* ---- what the client is */

/* A PXE ROM, which shows the menu of option 43; not iPXE or HTTP boot. */
static bool is_rom(const struct dhcp4_request *request)
{
	return request->common.is_pxe && !request->common.is_ipxe && !request->common.is_http;
}

bool dhcp4_pxe_is_boot_client(const struct dhcp4_request *request)
{
	return request->common.is_pxe || request->common.is_http;
}

uint32_t dhcp4_pxe_next_server(const struct boot_decision *decision)
{
	return decision->next_server_ip != 0 ? ip_v4(decision->next_server_ip)
					     : ip_v4(decision->server_ip);
}

bool dhcp4_pxe_item(const struct dhcp4_request *request, uint16_t *ret_type, uint16_t *ret_layer)
{
	const uint8_t *info, *item;
	size_t info_bytes, bytes;
	return dhcp4_option(&request->message, DHCP4_VENDOR_INFO, &info, &info_bytes) &&
	       dhcp4_sub_find(
		       DHCP4_SUB_VENDOR, info, info_bytes, DHCP4_PXE_BOOT_ITEM, &item, &bytes) &&
	       dhcp4_menu_item_decode(item, bytes, ret_type, ret_layer);
}

bool dhcp4_pxe_is_for_boot_server(const struct dhcp4_request *request)
{
	uint16_t type, layer;
	enum dhcp4_type kind = request->message.type;
	if (request->port == DHCP4_PXE_PORT)
		return true;
	/* By broadcast. A REQUEST about an address is none of it, whatever else it says. */
	return request->common.is_pxe && (kind == DHCP4_REQUEST || kind == DHCP4_INFORM) &&
	       request->server_id == 0 && !dhcp4_has(&request->message, DHCP4_REQUESTED_ADDRESS) &&
	       dhcp4_pxe_item(request, &type, &layer);
}

static bool is_uefi_rom(const struct dhcp4_request *request)
{
	return is_rom(request) && request->common.arch != UINT16_MAX &&
	       dhcp4_arch_is_uefi(request->common.arch);
}

/* UEFI as the proxy's client: an OFFER with option 43 is lost on much fielded firmware, which then
 * asks port 4011 (FIELD 30). */
bool dhcp4_pxe_is_bare_offer(const struct dhcp4_plan *plan)
{
	return plan->manner == DHCP4_MANNER_BESIDE && is_uefi_rom(plan->request);
}

static const Pxe__PxeMenu *menu_of(const struct dhcp4_plan *plan)
{
	const struct boot_decision *boot = plan->boot;
	return boot != NULL && boot->kind == BOOT_MENU ? boot->menu : NULL;
}

/* ---- header */

void dhcp4_pxe_header(const struct dhcp4_plan *plan, struct dhcp4_header *header)
{
	if (plan->boot == NULL)
		return;
	/* For all: U-Boot and GRUB load from there, and do not say that they boot. After a bare
	 * offer UEFI asks port 4011 there, so that must be the cluster. */
	header->siaddr = dhcp4_pxe_is_bare_offer(plan) ? ip_v4(plan->boot->server_ip)
						       : dhcp4_pxe_next_server(plan->boot);
	memcpy(header->sname, plan->boot->server_name, strlen(plan->boot->server_name));
	size_t size = strlen(plan->boot->file);
	if (dhcp_boot_has_file(plan->boot) && !dhcp4_pxe_is_bare_offer(plan) &&
		size < DHCP4_FILE_BYTES)
		memcpy(header->file, plan->boot->file, size);
}

/* ---- option 43 */

/* A Raspberry Pi's ROM boots from who says so (FIELD 26). */
static void put_raspberry(struct dhcp4_sub_builder *vendor)
{
	const uint8_t prompt[] = {0, 'P', 'X', 'E'};
	const uint8_t menu[] = {0, 0, 17, 'R', 'a', 's', 'p', 'b', 'e', 'r', 'r', 'y', ' ', 'P',
		'i', ' ', 'B', 'o', 'o', 't'};
	dhcp4_sub_put(vendor, DHCP4_PXE_BOOT_MENU, menu, sizeof menu);
	dhcp4_sub_put(vendor, DHCP4_PXE_MENU_PROMPT, prompt, sizeof prompt);
}

/* The server that we name for all else; and live nodes answer for items, too: as many as fit. */
static size_t boot_servers(const struct dhcp4_plan *plan, uint32_t ret_ip[DHCP4_MENU_SERVERS_MAX])
{
	const struct dhcp_view *view = plan->view;
	const char *interface = model_interface_of(view->model, plan->boot->server_ip);
	size_t count = 0;
	ret_ip[count++] = ip_v4(plan->boot->server_ip);
	for (size_t i = 0; i < view->live_count && count < DHCP4_MENU_SERVERS_MAX; i++) {
		const Pxe__Member *member = model_member(view->model, view->live[i]);
		uint32_t ip = ip_v4(msg_member_ip_on(member, interface, false));
		if (ip != 0 && ip != plan->boot->server_ip)
			ret_ip[count++] = ip;
	}
	return count;
}

static void put_menu(const struct dhcp4_plan *plan, struct dhcp4_builder *builder)
{
	uint32_t server_ip[DHCP4_MENU_SERVERS_MAX];
	size_t count = boot_servers(plan, server_ip);
	struct dhcp4_sub_builder vendor;
	do {
		struct dhcp4_menu menu;
		vendor = (struct dhcp4_sub_builder){.size = 0};
		menu_fill(menu_of(plan), plan->boot->hidden_items, server_ip, count, &menu);
		dhcp4_menu_put(&menu, &vendor);
		dhcp4_sub_put_end(&vendor);
	} while (vendor.failed && --count > 0);
	/* The configuration was refused if it did not fit with one (FIELD 35). */
	if (!vendor.failed)
		dhcp4_build_option(builder, DHCP4_VENDOR_INFO, vendor.data, vendor.size);
}

/* A menu whose only item is the local disk, chosen at once (FIELD 64). Without a prompt, a BIOS would
 * wait for a key. */
static void put_cancel(struct dhcp4_builder *builder)
{
	static const struct dhcp4_menu menu = {.has_prompt = true,
		.timeout_s = 0,
		.prompt = "Booting from the local disk",
		.item_count = 1,
		.item = {{.type = DHCP4_MENU_LOCAL, .text = "Local disk"}}};
	struct dhcp4_sub_builder vendor = {.size = 0};
	dhcp4_menu_put(&menu, &vendor);
	dhcp4_sub_put_end(&vendor);
	assert(!vendor.failed);
	dhcp4_build_option(builder, DHCP4_VENDOR_INFO, vendor.data, vendor.size);
}

/* 60 and 43 go together or not at all: with 60 alone UEFI asks port 4011 (FIELD 29). */
static void put_use_file(const struct dhcp4_plan *plan, struct dhcp4_builder *builder)
{
	struct dhcp4_sub_builder vendor = {.size = 0};
	dhcp4_sub_put_u8(&vendor, DHCP4_PXE_DISCOVERY_CONTROL, DHCP4_MENU_USE_BOOT_FILE);
	if (plan->has_item)
		dhcp4_menu_item_put(plan->item_type, plan->item_layer, &vendor);
	if (plan->request->common.arch == DHCP4_ARCH_RPI)
		put_raspberry(&vendor);
	dhcp4_sub_put_end(&vendor);
	assert(!vendor.failed);
	dhcp4_build_option(builder, DHCP4_VENDOR_INFO, vendor.data, vendor.size);
}

/* ---- by client */

static void put_files(const struct boot_decision *boot, struct dhcp4_builder *builder)
{
	char server[TEXT_IP4_BYTES];
	text_ip4_format(dhcp4_pxe_next_server(boot), server);
	dhcp4_build_cstring(builder, DHCP4_TFTP_SERVER, server);   /* FIELD 5 */
	dhcp4_build_cstring(builder, DHCP4_BOOT_FILE, boot->file); /* FIELD 3 */
}

static bool takes_trust(const struct dhcp4_plan *plan)
{
	const struct boot_tls *tls = plan->view->tls;
	return tls != NULL && tls->port != 0 &&
	       dhcp4_reply_limit(&plan->request->message, DHCP_REPLY_MAX) >= TRUST_REPLY_MIN;
}

/* An iPXE that the client loads reads its trusted roots from the client's lease, once, at its start.
 * They replace its built-in root, with which scripts reach public servers, so that root is named
 * too, unless the site names its own. iPXE uses the first sub-option of a code. */
static void put_trust(
	const struct dhcp4_plan *plan, ProtobufCBinaryData site, struct dhcp4_sub_builder *own)
{
	/* "iPXE root CA" (ipxe.org/crypto). */
	static const uint8_t builtin[] = {0x9f, 0xaf, 0x71, 0x7b, 0x7f, 0x8c, 0xa2, 0xf9, 0x3c,
		0x25, 0x6c, 0x79, 0xf8, 0xac, 0x55, 0x91, 0x89, 0x5d, 0x66, 0xd1, 0xff, 0x3b, 0xee,
		0x63, 0x97, 0xa7, 0x0d, 0x29, 0xc6, 0x5e, 0xed, 0x1a};
	const struct boot_tls *tls = plan->view->tls;
	const uint8_t *others = builtin;
	size_t others_bytes = sizeof builtin;
	uint8_t roots[4 * sizeof tls->authority_sha256];

	(void)dhcp4_sub_find(
		DHCP4_SUB_VENDOR, site.data, site.len, DHCP4_IPXE_TRUST, &others, &others_bytes);
	if (others_bytes > sizeof roots - sizeof tls->authority_sha256)
		return;
	memcpy(roots, tls->authority_sha256, sizeof tls->authority_sha256);
	memcpy(roots + sizeof tls->authority_sha256, others, others_bytes);
	dhcp4_sub_put(own, DHCP4_IPXE_TRUST, roots, sizeof tls->authority_sha256 + others_bytes);
}

static void put_rom(const struct dhcp4_plan *plan, struct dhcp4_builder *builder)
{
	const Pxe__PxeMenu *menu = menu_of(plan);
	dhcp4_build_text(builder, DHCP4_VENDOR_CLASS, "PXEClient");
	if (dhcp4_pxe_is_bare_offer(plan))
		return;
	if (plan->boot->cancels) {
		put_cancel(builder);
		return;
	}
	if (menu != NULL) {
		put_menu(plan, builder);
		return;
	}
	/* Without option 43 UEFI takes the file; much of it loses its way with it (FIELD 30). */
	if (plan->manner != DHCP4_MANNER_BOOT_SERVER || plan->has_item ||
		!is_uefi_rom(plan->request))
		put_use_file(plan, builder);
	put_files(plan->boot, builder);
}

/* A setting of ours, unless the site has its own value for it. */
static void put_ipxe_default(
	struct dhcp4_sub_builder *own, ProtobufCBinaryData site, uint8_t code, uint8_t value)
{
	const uint8_t *data;
	size_t size;
	if (!dhcp4_sub_find(DHCP4_SUB_VENDOR, site.data, site.len, code, &data, &size))
		dhcp4_sub_put_u8(own, code, value);
}

/* The site's settings come last, as they may end with an end mark. Ours only save time, and give way
 * if one option cannot hold both. */
static void put_ipxe_settings(
	struct dhcp4_sub_builder *own, ProtobufCBinaryData site, struct dhcp4_builder *builder)
{
	size_t own_bytes = own->size;
	if (site.len > sizeof own->data - own_bytes) {
		if (dhcp4_build_option_if_room(builder, DHCP4_IPXE, site.data, site.len))
			return;
	} else if (site.len > 0) {
		memcpy(own->data + own_bytes, site.data, site.len);
		if (dhcp4_build_option_if_room(
			    builder, DHCP4_IPXE, own->data, own_bytes + site.len))
			return;
	}
	if (own_bytes > 0)
		dhcp4_build_option(builder, DHCP4_IPXE, own->data, own_bytes);
}

static void put_ipxe(const struct dhcp4_plan *plan, struct dhcp4_builder *builder)
{
	ProtobufCBinaryData site = dhcp4_options_given(plan->levels, DHCP4_IPXE);
	struct dhcp4_sub_builder own = {.size = 0};
	dhcp4_build_cstring(builder, DHCP4_BOOT_FILE, plan->boot->file);
	if (plan->manner == DHCP4_MANNER_WHOLE)
		/* No proxy DHCP here: saves iPXE two seconds of waiting for one (FIELD 39). */
		put_ipxe_default(&own, site, DHCP4_IPXE_NO_PXEDHCP, 1);
	else
		/* iPXE listens to a proxy that says PXEClient, and takes the highest priority. */
		dhcp4_build_text(builder, DHCP4_VENDOR_CLASS, "PXEClient");
	put_ipxe_default(&own, site, DHCP4_IPXE_PRIORITY, IPXE_PRIORITY);
	/* A ROM that is an iPXE passes its lease on to the iPXE that it loads. */
	if (plan->boot->kind == BOOT_LOADER && takes_trust(plan))
		put_trust(plan, site, &own);
	assert(!own.failed);
	put_ipxe_settings(&own, site, builder);
}

/* In proxy mode, UEFI firmware passes on the reply from port 4011. */
static void put_rom_trust(const struct dhcp4_plan *plan, struct dhcp4_builder *builder)
{
	ProtobufCBinaryData site = dhcp4_options_given(plan->levels, DHCP4_IPXE);
	struct dhcp4_sub_builder own = {.size = 0};
	if (!takes_trust(plan) || dhcp4_pxe_is_bare_offer(plan) || plan->boot->cancels)
		return;
	put_trust(plan, site, &own);
	put_ipxe_settings(&own, site, builder);
}

void dhcp4_pxe_put(const struct dhcp4_plan *plan, struct dhcp4_builder *builder)
{
	const struct dhcp4_request *request = plan->request;
	char url[DHCP_BOOT_CANCEL_URL_BYTES];
	if (plan->boot == NULL || !dhcp_boot_directs(plan->boot))
		return;
	if (request->common.is_ipxe) {
		put_ipxe(plan, builder);
	} else if (request->common.is_http) {
		dhcp4_build_text(builder, DHCP4_VENDOR_CLASS, "HTTPClient"); /* FIELD 41 */
		dhcp4_build_cstring(builder, DHCP4_BOOT_FILE,
			plan->boot->cancels ? dhcp_boot_cancel_url(plan->boot, url)
					    : plan->boot->file);
	} else if (request->common.is_pxe) {
		put_rom(plan, builder);
		put_rom_trust(plan, builder);
	}
}

/* What a client boots by both replies: file, next server and server name. */
#include "ctl/import/compare/import_offer.h"

#include "ctl/import/common/import_boot.h"
#include "ctl/import/compare/import_servers.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp4_sub.h"

#include <string.h>

#define TEXT_BYTES   1024
#define SCRIPT_ERROR "\n# error: "

static const char *old_boots(const struct import_pair *pair, char ret_text[TEXT_BYTES])
{
	const struct old_load *load = &pair->load;

	if (load->menu != NULL)
		snprintf(ret_text, TEXT_BYTES, "profile %s", load->menu);
	else if (load->file == NULL || import_boot_is_url(load->file))
		return load->file != NULL ? load->file : "nothing";
	else if (load->server != NULL)
		snprintf(ret_text, TEXT_BYTES, "%s from %s", load->file, load->server);
	else
		return import_boot_path(pair->rows->old->tftp_root, load->file);
	return ret_text;
}

/* What a script of the importer loads; a script of any other form is named by its profile. */
static const char *script_target(const Pxe__DhcpPreview *preview, char ret_text[TEXT_BYTES])
{
	const char *chain = strstr(preview->script, "\nchain ");

	if (chain == NULL || strncmp(chain, "\nchain --", 9) == 0) {
		snprintf(ret_text, TEXT_BYTES, "profile %s", preview->profile);
		return ret_text;
	}
	chain += strlen("\nchain ");
	snprintf(ret_text, TEXT_BYTES, "%.*s", (int)strcspn(chain, "\n"), chain);
	const char *image = strstr(ret_text, "/" IMPORT_BOOT_IMAGE "@");
	const char *slash = image != NULL ? strchr(image + 1, '/') : NULL;
	return slash != NULL ? slash + 1 : ret_text;
}

static bool has_menu(const struct dhcp4_message *offer)
{
	const uint8_t *info, *menu;
	size_t size, menu_bytes;

	return dhcp4_vendor_class_begins(offer, "PXEClient") &&
	       dhcp4_option(offer, DHCP4_VENDOR_INFO, &info, &size) &&
	       dhcp4_sub_find(
		       DHCP4_SUB_VENDOR, info, size, DHCP4_PXE_BOOT_MENU, &menu, &menu_bytes);
}

static const char *new_boots(
	const struct import_pair *pair, const Pxe__DhcpPreview *preview, char ret_text[TEXT_BYTES])
{
	const char *error = pair->load.menu != NULL ? strstr(preview->script, SCRIPT_ERROR) : NULL;
	char file[TEXT_BYTES / 2];

	snprintf(file, sizeof file, "%s", pair->offer->header.file);
	if (file[0] == '\0' && old_kind_is_pxe(pair->question->arch))
		dhcp4_string(pair->offer, DHCP4_BOOT_FILE, file, sizeof file);
	if (error != NULL)
		snprintf(ret_text, TEXT_BYTES, "nothing: %.*s",
			(int)strcspn(error + strlen(SCRIPT_ERROR), "\n"),
			error + strlen(SCRIPT_ERROR));
	else if ((old_is_same_text(pair->load.menu, preview->profile) &&
			 preview->problem[0] == '\0') ||
		 (file[0] == '\0' && has_menu(pair->offer)))
		snprintf(ret_text, TEXT_BYTES, "profile %s", preview->profile);
	else if (preview->script[0] != '\0')
		return script_target(preview, ret_text);
	else if (preview->builtin_ipxe || preview->path[0] != '\0')
		return preview->builtin_ipxe ? "the cluster's iPXE" : preview->path;
	else if (file[0] == '\0' || import_boot_is_url(file))
		snprintf(ret_text, TEXT_BYTES, "%s", file[0] == '\0' ? "nothing" : file);
	else
		snprintf(ret_text, TEXT_BYTES, "%s from %s", file,
			TEXT_IP4(pair->offer->header.siaddr));
	return ret_text;
}

/* A client that gets nothing instead could not run that iPXE, which was for another architecture. */
static bool is_ipxe_replaced(
	const struct import_pair *pair, const Pxe__DhcpPreview *preview, bool is_nothing)
{
	const struct old *old = pair->rows->old;
	const uint16_t arch = pair->question->arch;
	struct old_loads loads;

	old_loads_of(old, pair->question->client, &loads);
	const struct old_stages *stages = &loads.of[old_kind_index(old, arch)];

	if (is_nothing && (stages->chains || stages->first.file == NULL))
		return arch != DHCP4_ARCH_BIOS && arch != DHCP4_ARCH_UEFI_X64;
	return stages->chains && preview->builtin_ipxe;
}

/* Does the client end up with the same, although it is sent something else? */
static bool is_equivalent(
	const struct import_pair *pair, const Pxe__DhcpPreview *preview, const char *new)
{
	const struct old_load *load = &pair->load;
	uint16_t arch = pair->question->arch;
	bool is_nothing = strcmp(new, "nothing") == 0;

	if (load->file == NULL)
		return false;
	const char *server = load->server_value == NULL ? "" : load->server_value->text;
	if (server != NULL && (strcmp(new, import_text(pair->rows->old->im, "%s from %s",
						   load->file, server)) == 0 ||
				      strcmp(new, import_text(pair->rows->old->im, "tftp://%s/%s",
							  server, load->file)) == 0))
		return true;
	/* HTTP Boot could not use a name that is not a URL. */
	if (is_nothing && dhcp4_arch_is_http(arch) && !import_boot_is_url(load->file))
		return true;
	return pair->rows->old->replaces_ipxe && !pair->question->is_ipxe &&
	       is_ipxe_replaced(pair, preview, is_nothing);
}

/* The node takes a BIOS with the MAC address of a Raspberry Pi for a Pi. If the configuration has
 * that kind, the client is compared as such. */
static bool is_raspberry_as_bios(const struct import_pair *pair)
{
	static const char text[] = "Raspberry Pi Boot";
	const uint8_t *info;
	size_t size;

	return pair->question->arch == DHCP4_ARCH_BIOS &&
	       old_kind_index(pair->rows->old, DHCP4_ARCH_RPI) != 0 &&
	       pair->offer->header.file[0] != '\0' &&
	       dhcp4_option(pair->offer, DHCP4_VENDOR_INFO, &info, &size) &&
	       memmem(info, size, text, strlen(text)) != NULL;
}

/* Loaders derive their further paths from the name that DHCP sent, and scripts test it. */
static void follow_file(const struct import_pair *pair, const Pxe__DhcpPreview *preview)
{
	const char *sent = pair->offer->header.file;

	if (sent[0] != '\0' && !dhcp4_arch_is_http(pair->question->arch) &&
		strcmp(sent, preview->path) != 0)
		import_offer_add(pair,
			(struct import_told){
				.value = "file name", .old = preview->path, .new = sent},
			true);
	import_offer_configuration(pair, preview);
}

void import_offer_boot(const struct import_pair *pair, const Pxe__DhcpPreview *preview)
{
	const struct dhcp4_header *header = &pair->offer->header;
	char old_text[TEXT_BYTES], new_text[TEXT_BYTES], ip[TEXT_IP4_BYTES];
	struct import_told told = {.value = "boots",
		.old = old_boots(pair, old_text),
		.new = new_boots(pair, preview, new_text)};

	if (is_raspberry_as_bios(pair))
		return;
	told.is_harmless =
		import_told_differs(&told) &&
		(is_equivalent(pair, preview, told.new) ||
			import_servers_is_moved(pair->rows->servers, told.old, told.new));
	if (import_told_differs(&told) && preview->problem[0] != '\0')
		told.new = import_text(pair->rows->old->im, "%s: %s", told.new, preview->problem);
	import_offer_add(pair, told, true);
	if (!import_told_differs(&told) && preview->path[0] != '\0' && !preview->builtin_ipxe)
		follow_file(pair, preview);
	if (pair->load.server != NULL && preview->script[0] == '\0' &&
		(pair->load.file == NULL || !import_boot_is_url(pair->load.file)) &&
		strstr(told.new, pair->load.server) == NULL && !import_told_differs(&told) &&
		!told.is_harmless)
		import_offer_row(pair, "next-server", pair->load.server,
			text_ip4_format(header->siaddr, ip));
	if (pair->load.name != NULL)
		import_offer_row(pair, "sname", pair->load.name,
			header->sname[0] != '\0' ? header->sname : NULL);
}

#include "ctl/import/compare/import_loader.h"

#include "ctl/import/common/import_boot.h"
#include "ctl/import/source/old_client.h"
#include "proto/base/array.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <fnmatch.h>
#include <string.h>

#define DIRECTORY_BYTES 256

struct search {
	const struct import_loader *loader;
	import_loader_visit *visit;
	void *ctx;
	bool is_over;
	char directory[DIRECTORY_BYTES]; /* of the boot file: empty, or with a final slash */
	char mac[sizeof "01-00-00-00-00-00-00"];
};

static void try_name(
	struct search *search, const char *directory, const char *stem, const char *end)
{
	char name[3 * DIRECTORY_BYTES];

	if (search->is_over)
		return;
	snprintf(name, sizeof name, "%s%s%s", directory, stem, end);
	search->is_over = search->visit(search->ctx, name + strspn(name, "/"));
}

/* The MAC address comes first, and then ever shorter prefixes of the IP address. */
static void try_machine(struct search *search, const char *directory, const char *stem)
{
	char hex[9];

	try_name(search, directory, stem, search->mac);
	snprintf(hex, sizeof hex, "%08X", search->loader->ip);
	for (size_t digits = 8; search->loader->ip != 0 && digits > 0; digits--) {
		hex[digits] = '\0';
		try_name(search, directory, stem, hex);
	}
}

static void search_pxelinux(struct search *search)
{
	const char *config = search->loader->config, *prefix = search->loader->prefix;
	const char *directory = prefix != NULL ? prefix : search->directory;

	if (config != NULL && strncmp(config, "::", 2) == 0)
		try_name(search, "", config + 2, "");
	else if (config != NULL)
		try_name(search, import_boot_is_url(config) ? "" : directory, config, "");
	try_machine(search, directory, "pxelinux.cfg/");
	try_name(search, directory, "pxelinux.cfg/", "default");
}

static void try_grub(struct search *search, const char *parent, const char *child)
{
	char directory[2 * DIRECTORY_BYTES];

	snprintf(directory, sizeof directory, "%s%s", parent, child);
	try_machine(search, directory, "grub.cfg-");
	try_name(search, directory, "grub.cfg", "");
}

static void search_grub(struct search *search)
{
	try_grub(search, search->directory, "");
	try_grub(search, search->directory, "grub/");
	try_grub(search, "", "grub/");
	try_grub(search, "", "boot/grub/");
}

/* grub-mknetdir puts the program into PREFIX/PLATFORM/, and the configuration is in PREFIX/. */
static void search_grub_netdir(struct search *search)
{
	size_t length = strlen(search->directory);
	const char *slash = length > 0 ? memrchr(search->directory, '/', length - 1) : NULL;

	search->directory[slash != NULL ? slash + 1 - search->directory : 0] = '\0';
	search_grub(search);
}

static void search_uboot(struct search *search)
{
	try_machine(search, search->directory, "pxelinux.cfg/");
	try_name(search, search->directory, "pxelinux.cfg/", "default-arm");
	try_name(search, search->directory, "pxelinux.cfg/", "default");
	try_name(search, "", "boot.scr.uimg", "");
}

static void search_raspberry(struct search *search)
{
	try_name(search, search->mac + strlen("01-"), "/config.txt", "");
	try_name(search, "", "config.txt", "");
}

static void search_ipxe(struct search *search)
{
	try_name(search, search->directory, "autoexec.ipxe", "");
	try_name(search, "", "autoexec.ipxe", "");
}

static void search_script(struct search *search)
{
	try_name(search, "", search->loader->file, "");
}

typedef void search_run(struct search *search);

static search_run *search_of(const struct import_loader *loader)
{
	static const struct {
		const char *pattern;
		search_run *run;
	} programs[] = {{"*.ipxe", search_script}, {"*pxelinux*", search_pxelinux},
		{"syslinux*", search_pxelinux}, {"core.*", search_grub_netdir},
		{"*ipxe*.efi", search_ipxe}, {"snp*.efi", search_ipxe}, {"*grub*", search_grub},
		{"shim*", search_grub}, {"boot*.efi", search_grub}};

	if (loader->arch == OLD_NO_ARCH)
		return NULL;
	if (loader->arch == DHCP4_ARCH_RPI)
		return search_raspberry;
	if (!old_kind_is_pxe(loader->arch))
		return search_uboot;
	for (size_t i = 0; i < ARRAY_COUNT(programs); i++)
		if (fnmatch(programs[i].pattern, basename(loader->file), FNM_CASEFOLD) == 0)
			return programs[i].run;
	return NULL;
}

bool import_loader_search(const struct import_loader *loader, import_loader_visit *visit, void *ctx)
{
	struct search search = {.loader = loader, .visit = visit, .ctx = ctx};
	search_run *run = search_of(loader);
	const uint8_t *mac = loader->mac;

	if (run == NULL)
		return false;
	snprintf(search.directory, sizeof search.directory, "%.*s",
		(int)(basename(loader->file) - loader->file), loader->file);
	snprintf(search.mac, sizeof search.mac, "01-%02x-%02x-%02x-%02x-%02x-%02x", mac[0], mac[1],
		mac[2], mac[3], mac[4], mac[5]);
	run(&search);
	return true;
}

bool import_loader_needs_config(const struct import_loader *loader)
{
	search_run *run = search_of(loader);

	return run == search_pxelinux || run == search_grub || run == search_grub_netdir;
}

/* What a client reads after either reply: the TFTP root, and its boot loader's configuration. */
#include "ctl/import/compare/import_offer.h"

#include "ctl/import/common/import_boot.h"
#include "ctl/import/compare/import_servers.h"
#include "ctl/import/compare/import_trees.h"
#include "ctl/import/source/old_client.h"
#include "proto/base/array.h"
#include "proto/diag/codes/site.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <fnmatch.h>
#include <string.h>

/* Where a boot loader looks for its configuration.
 *
 * A loader is recognised by its file name. GRUB's prefix is built into the program, so the usual
 * directories stand for it. Names that contain a UUID or a serial number are not tried.
 */

struct import_loader {
	const char *file;            /* the boot file, relative to the TFTP root */
	const char *config, *prefix; /* options 209 and 210; NULL: not sent */
	uint16_t arch;
	const uint8_t *mac; /* 6 bytes */
	uint32_t ip;        /* 0: unknown */
};

#define NAME_BYTES   1024
#define OPTION_BYTES 256

/* One side's search for the configuration. */
struct lookup {
	struct import_root *root; /* NULL: search the tree */
	const uint8_t *sha256;    /* of the file that the root has */
	struct import_trees *trees;
	const struct import_tree *tree;
	const Pxe__ImageFile *file; /* NULL: none was found, or it is on another server */
	char name[NAME_BYTES];
};

/* Returns true to end the search. `name` is a URL, or a path without a leading slash. */
static bool look_up(struct lookup *lookup, const char *name)
{
	if (lookup->root != NULL)
		lookup->sha256 = import_root_find(lookup->root, name);
	else
		lookup->file = import_trees_file(lookup->trees, lookup->tree, name);
	if (lookup->sha256 == NULL && lookup->file == NULL && !import_boot_is_url(name))
		return false;
	snprintf(lookup->name, sizeof lookup->name, "%s", name);
	return true;
}

#define DIRECTORY_BYTES 256

struct search {
	const struct import_loader *loader;
	struct lookup *lookup;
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
	search->is_over = look_up(search->lookup, name + strspn(name, "/"));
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

/* Visits the names in the loader's order. Returns false if the file is not a known loader. */
static bool import_loader_search(const struct import_loader *loader, struct lookup *lookup)
{
	struct search search = {.loader = loader, .lookup = lookup};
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

/* Does the loader stop if it finds none of these names? */
static bool import_loader_needs_config(const struct import_loader *loader)
{
	search_run *run = search_of(loader);

	return run == search_pxelinux || run == search_grub || run == search_grub_netdir;
}

static struct import_loader loader_of(const struct import_pair *pair, const char *file)
{
	return (struct import_loader){.file = file,
		.arch = pair->question->arch,
		.mac = pair->question->asker.mac,
		.ip = pair->offer->header.yiaddr};
}

static const char *old_path(const struct import_pair *pair, unsigned code)
{
	const char *text = old_load_text(old_option_of(pair->answer, code));

	return text != NULL ? import_boot_path(pair->rows->old->tftp_root, text) : NULL;
}

static bool search_old(const struct import_pair *pair, const char *file, struct lookup *lookup)
{
	struct import_loader loader = loader_of(pair, file);

	loader.config = old_path(pair, OLD_PXELINUX_CONFIG);
	loader.prefix = old_path(pair, OLD_PXELINUX_PREFIX);
	return import_loader_search(&loader, lookup);
}

static void search_new(const struct import_pair *pair, const char *file, struct lookup *lookup)
{
	struct import_loader loader = loader_of(pair, file);
	char config[OPTION_BYTES] = "", prefix[OPTION_BYTES] = "";

	dhcp4_string(pair->offer, OLD_PXELINUX_CONFIG, config, sizeof config);
	dhcp4_string(pair->offer, OLD_PXELINUX_PREFIX, prefix, sizeof prefix);
	loader.config = config[0] != '\0' ? import_boot_path(NULL, config) : NULL;
	loader.prefix = prefix[0] != '\0' ? prefix : NULL;
	import_loader_search(&loader, lookup);
}

static bool has_other_bytes(const struct lookup *old, const struct lookup *now)
{
	return old->sha256 != NULL && now->file != NULL && strcmp(old->name, now->name) == 0 &&
	       import_trees_differs(now->file, old->sha256);
}

static void compare_tree(const struct import_pair *pair, const struct import_tree *tree)
{
	const char *directory = pair->rows->trees->directory;

	if (tree->difference != NULL)
		import_offer_row(pair, "TFTP root",
			directory != NULL ? directory : "the old server's files", tree->difference);
}

void import_offer_root(const struct import_pair *pair)
{
	if (import_boot_has_image(pair->rows->old->im))
		compare_tree(pair, import_trees_image(pair->rows->trees, IMPORT_BOOT_IMAGE));
}

/* This is only a warning, because the old server may have lacked the configuration too. */
static void warn_of_no_configuration(const struct import_pair *pair, const char *file)
{
	const struct import_trees *trees = pair->rows->trees;
	const struct import_loader loader = loader_of(pair, file);

	if (!import_loader_needs_config(&loader) ||
		!import_is_new(trees->old->im, "no configuration", file))
		return;
	ctl_caution(trees->ctl, CODE(import_incomplete),
		"some machines load %s, but the image has no configuration for them in the usual "
		"places. Check that you have copied the whole TFTP root",
		file);
}

void import_offer_configuration(const struct import_pair *pair, const Pxe__DhcpPreview *preview)
{
	struct import_trees *trees = pair->rows->trees;
	bool is_plain = preview->tree[0] != '\0';
	const struct import_tree *tree =
		import_trees_image(trees, is_plain ? preview->tree : IMPORT_BOOT_IMAGE);
	struct lookup new = {.trees = trees, .tree = tree, .name = "none found"}, old = new;
	struct import_told told = {.value = "configuration", .old = old.name, .new = new.name};

	compare_tree(pair, tree);
	/* If the old root cannot be read, the image stands for it. */
	old.root = trees->root;
	if (dhcp4_arch_is_http(pair->question->arch) || !search_old(pair, preview->path, &old))
		return;
	search_new(pair, preview->path, &new);
	if (!is_plain)
		told.new = "generated by the cluster, because the profile is not a boot tree ";
	else if (has_other_bytes(&old, &new))
		told.new = import_text(trees->old->im, "%s, with other bytes", new.name);
	told.is_harmless = import_told_differs(&told) &&
			   import_servers_is_moved(pair->rows->servers, told.old, told.new);
	import_offer_add(pair, told, true);
	if (is_plain && new.file == NULL && !import_boot_is_url(new.name))
		warn_of_no_configuration(pair, preview->path);
}

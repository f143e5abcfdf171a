#include "node/boot/boot_tree.h"

#include "node/boot/boot_erases.h"
#include "proto/rule/profile/nbp.h"

#include <string.h>

static bool has_generated_start(const Pxe__Profile *profile)
{
	return boot_is_set(profile->kernel) || boot_is_set(profile->script) ||
	       boot_is_set(profile->grub_script) || boot_is_set(profile->pxelinux_script) ||
	       boot_is_set(profile->iso) || profile->menu != NULL;
}

bool boot_tree_is_profile(const Pxe__Profile *profile)
{
	return profile != NULL && !profile->local && !has_generated_start(profile) &&
	       boot_is_set(profile->image) && nbp_has_local(profile);
}

struct image_search {
	const char *image;
	bool (*matches)(const Pxe__Profile *profile);
	bool is_found;
};

static bool find_image(void *ctx, const void *object)
{
	struct image_search *search = ctx;
	const Pxe__Profile *profile = object;
	const size_t bytes = strlen(search->image);

	search->is_found = strcspn(profile->image, "@") == bytes &&
			   strncmp(profile->image, search->image, bytes) == 0 &&
			   search->matches(profile);
	return !search->is_found;
}

static bool has_profile(const struct boot_source *source, const char *image,
	bool (*matches)(const Pxe__Profile *profile))
{
	struct image_search search = {image, matches, false};

	if (source->each_profile != NULL)
		source->each_profile(source->ctx, find_image, &search);
	return search.is_found;
}

bool boot_tree_is_image(const struct boot_source *source, const char *image)
{
	return has_profile(source, image, boot_tree_is_profile);
}

static bool is_erasing_tree(const Pxe__Profile *profile)
{
	return boot_tree_is_profile(profile) && erases_for_certain(profile);
}

/* U-Boot reads a configuration even if DHCP names no boot file. One that erases a disk must reach
 * only the machines that have its profile [P10]. */
const char *boot_tree_root(const struct boot_source *source)
{
	if (source->image == NULL || source->image(source->ctx, BOOT_TREE_ROOT) == NULL ||
		has_profile(source, BOOT_TREE_ROOT, is_erasing_tree))
		return NULL;
	return BOOT_TREE_ROOT;
}

static bool is_harmless_tree(const Pxe__Profile *profile)
{
	return boot_tree_is_profile(profile) && profile->erases == ERASES(NO);
}

bool boot_tree_root_is_open(const struct boot_source *source)
{
	return boot_tree_root(source) != NULL &&
	       !has_profile(source, BOOT_TREE_ROOT, is_harmless_tree);
}

/* A file request does not name the item that the ROM has chosen, so all items that load from the
 * cluster must have the same tree. */
static const char *tree_of_menu(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice)
{
	const Pxe__PxeMenu *menu = choice->profile->menu;
	const char *tree = NULL;

	for (size_t i = 0; i < menu->n_items; i++) {
		const Pxe__Profile *item = source->profile(source->ctx, menu->items[i]->profile);

		if (item != NULL && has_generated_start(item))
			return NULL;
		if (!boot_tree_is_profile(item) ||
			boot_erases_is_barred(source, client, choice, item))
			continue;
		if (tree != NULL && strcmp(tree, item->image) != 0)
			return NULL;
		tree = item->image;
	}
	return tree;
}

/* Does the configuration give the client nothing to load from the cluster? The profile "none" of a
 * host or a group is meant to stop that machine, while that of a subnet is only a default. */
static bool has_no_files(const struct boot_choice *choice)
{
	const Pxe__Profile *profile = choice->profile;

	if (profile != NULL)
		return choice->problem.text[0] == '\0' && !profile->local &&
		       !has_generated_start(profile) && !boot_is_set(profile->image);
	return choice->cause == PXE__BOOT_CAUSE__BOOT_CAUSE_NO_PROFILE ||
	       (choice->cause == PXE__BOOT_CAUSE__BOOT_CAUSE_IGNORED &&
		       choice->origin == BOOT_ORIGIN_OTHER);
}

const Pxe__Profile *boot_tree_subject(
	const struct boot_source *source, const struct boot_choice *choice)
{
	return choice->profile == NULL && has_no_files(choice) && boot_tree_root_is_open(source)
		       ? boot_erases_root()
		       : choice->profile;
}

bool boot_tree_is_barred(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice)
{
	if (choice->is_once || !choice->bars_erasure)
		return false;
	if (has_no_files(choice))
		return boot_tree_root_is_open(source) &&
		       boot_erases_is_barred(source, client, choice, boot_erases_root());
	return boot_tree_is_profile(choice->profile) &&
	       boot_erases_is_barred(source, client, choice, choice->profile);
}

const char *boot_tree_of(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice)
{
	if (has_no_files(choice))
		return boot_tree_root(source);
	if (choice->problem.text[0] != '\0' || boot_tree_is_barred(source, client, choice))
		return NULL;
	if (boot_profile_has_menu(choice->profile))
		return tree_of_menu(source, client, choice);
	return boot_tree_is_profile(choice->profile) ? choice->image : NULL;
}

/* ---- what DHCP can expect of the file server */

struct usual_tree {
	const char *image; /* "": none */
	bool erases;
};

/* The file server knows the client's address, and at best its record, but not its DHCP options. */
static struct usual_tree find_usual_tree(
	const struct boot_source *source, const struct boot_client *client, bool is_identified)
{
	struct boot_client requester = {.arch = UINT16_MAX,
		.is_pxe = true,
		.is_ipxe = true,
		.goes_on = true,
		.without_once = true,
		.now_ms = client->now_ms,
		.ip = client->ip,
		.subnet_ip = client->ip != 0 ? client->ip : client->subnet_ip};
	struct boot_choice choice;

	if (is_identified) {
		memcpy(requester.mac, client->mac, sizeof requester.mac);
		requester.mac_bytes = client->mac_bytes;
		requester.arch = client->arch;
		requester.machine = client->machine;
	}
	boot_choose(source, &requester, &choice);
	boot_choose_of_menu(source, &requester, &choice);
	const char *tree = boot_tree_of(source, &requester, &choice);

	return (struct usual_tree){tree != NULL ? tree : "", choice.erases};
}

/* A TFTP request over IPv4 waits a moment for the lease of its address to arrive. While DHCP is off,
 * a decision is only a preview of what it would send if it were on. */
static bool is_identified_by_lease(
	const struct boot_client *client, const struct boot_choice *choice)
{
	if (client->is_http || boot_client_is6(client) || choice->subnet == NULL ||
		choice->subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY)
		return false;
	return choice->subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON ||
	       choice->settings == NULL || choice->settings->dhcp != PXE__DHCP_MODE__DHCP_PROXY;
}

bool boot_tree_keeps_names(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice)
{
	if (!boot_tree_is_profile(choice->profile))
		return false;
	/* The file server still attributes requests to a one-time boot that has no try left. */
	if (!choice->is_once && once_is_under_way(choice->once))
		return false;
	const struct usual_tree by_default = find_usual_tree(source, client, false);

	/* During a partition, a node may lack the lease and serve the default instead [P10]. */
	if (strcmp(by_default.image, choice->profile->image) != 0 &&
		(by_default.erases || !is_identified_by_lease(client, choice)))
		return false;
	return strcmp(find_usual_tree(source, client, true).image, choice->profile->image) == 0;
}

static bool has_file(const struct boot_source *source, const char *tree, const char *path)
{
	struct boot_image image;
	struct diag problem;

	return tree[0] != '\0' && boot_image_open(source, tree, &image, &problem) &&
	       boot_image_has(&image, path);
}

bool boot_tree_hides(
	const struct boot_source *source, const struct boot_client *client, const char *path)
{
	return has_file(source, find_usual_tree(source, client, true).image, path) ||
	       has_file(source, find_usual_tree(source, client, false).image, path);
}

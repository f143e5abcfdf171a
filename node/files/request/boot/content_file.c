/* Opens a stored file, and determines what it is to the boot of the machine that requests it. */
#include "node/files/request/boot/content_made.h"

#include "node/boot/boot_tree.h"
#include "node/files/content/cache/content_hot.h"
#include "proto/base/mem.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Another DHCP server or an embedded script may lead past the script that claims the boot [P10]. The
 * file for iPXE also follows that script, so it begins only the first try. */
static bool bypasses_script(
	const struct content_boot *boot, const struct content_path *path, bool is_armed)
{
	const Pxe__Profile *profile = boot->choice.profile;

	if (!boot_choice_wraps_ipxe_file(&boot->choice) ||
		!content_boot_is_image(boot, path->image))
		return false;
	for (size_t i = 0; i < profile->n_loaders; i++)
		if (strcmp(profile->loaders[i]->path, path->file) == 0)
			return is_armed || strcmp(nbp_find(profile, NBP_IPXE), path->file) != 0;
	return false;
}

/* Does a boot that needs a claim begin with this file, because nothing that follows would claim it? */
static bool begins_boot(const struct content_request *request, const struct content_path *path,
	const struct content_boot *boot, Pxe__BootStage stage)
{
	const struct boot_choice *choice = &boot->choice;
	bool is_armed = choice->is_once && once_phase(choice->once) == ONCE_PHASE(ARMED);

	if (!once_is_open(choice->once) && !content_boot_erases(boot))
		return false;
	/* The script of an iPXE that reads the ISO has claimed the boot already. */
	if (content_boot_is_iso(boot, path->image, path->file)) {
		return is_armed || (dhcp4_arch_is_http(boot->client.arch) &&
					   (!choice->is_once || choice->once->boot[0] == '\0'));
	}
	if (stage != PXE__BOOT_STAGE__STAGE_LOADER && bypasses_script(boot, path, is_armed))
		return true;
	/* Secure Boot may still refuse a shim or its GRUB, and the boot must stay armed then. */
	if (content_boot_has_chain(boot))
		return false;
	if (stage == PXE__BOOT_STAGE__STAGE_LOADER)
		return content_boot_is_own(boot);
	/* A PC begins with the loader. Other files belong to a boot that began before the arming. */
	if (boot_tree_is_profile(choice->profile) &&
		(boot->client.arch == DHCP4_ARCH_BIOS || boot->client.arch == DHCP4_ARCH_UEFI_X64 ||
			boot->client.arch == DHCP4_ARCH_UEFI_EBC))
		return false;
	/* A Raspberry Pi reads config.txt at every start. */
	return request->by_tftp &&
	       (is_armed || strcasecmp(basename(path->file), "config.txt") == 0) &&
	       content_boot_is_image(boot, path->image);
}

struct item_search {
	const struct content_path *path;
	struct content_boot boot; /* with the profile that is being tried */
	const char *name;
	Pxe__BootStage stage;
	bool is_disk;
	size_t count;
};

/* The machine's recorded choice wins over other profiles that have the file. */
static bool try_item(void *ctx, const void *object)
{
	struct item_search *search = ctx;
	struct content_boot *boot = &search->boot;
	const struct content_path *path = search->path;
	const Pxe__Profile *profile = object;
	const bool is_recorded = strcmp(profile->name, boot->client.last_profile) == 0;
	Pxe__BootStage stage;

	boot->choice.profile = profile;
	boot->choice.image = profile->image;
	if (!content_boot_is_image(boot, path->image))
		return true;
	stage = content_boot_stage(boot, path->image, path->file);
	if (stage == PXE__BOOT_STAGE__STAGE_KERNEL || stage == PXE__BOOT_STAGE__STAGE_INITRD)
		search->stage = stage;
	else if (!is_recorded)
		return true;
	search->is_disk = content_boot_is_iso(boot, path->image, path->file);
	search->name = profile->name;
	search->count = is_recorded ? 1 : search->count + 1;
	return !is_recorded;
}

/* A machine with a menu fetches the files of the item that it has chosen. That choice is recorded
 * only after a moment, and never for GRUB or PXELINUX, so the file itself identifies the item. */
static void name_menu_item(
	const struct content_boot *boot, const struct content_path *path, struct content *content)
{
	struct item_search search = {.path = path, .boot = *boot, .stage = content->stage};

	boot->source.each_profile(boot->source.ctx, try_item, &search);
	content->stage = search.stage;
	content->is_disk = search.is_disk;
	if (search.count == 1)
		snprintf(content->profile, sizeof content->profile, "%s", search.name);
}

/* Records the machine and the stage of its boot for the events. The content becomes CONTENT_CLAIM if
 * a one-time boot begins with this file. */
static int name_client(const struct content_boot *requester, const struct content_path *path,
	struct content *content)
{
	Pxe__BootStage stage;

	if (requester->client.mac_bytes == 0)
		return 0;
	struct content_boot boot = *requester;

	stage = content->stage = content_boot_stage(&boot, path->image, path->file);
	content_boot_name(&boot, content);
	content->is_disk = content_boot_is_iso(&boot, path->image, path->file);
	if (stage == PXE__BOOT_STAGE__STAGE_FILE &&
		(boot.choice.builtin == BOOT_BUILTIN_MENU ||
			boot_profile_has_menu(boot.choice.profile)))
		name_menu_item(&boot, path, content);
	if (content->is_disk) /* whatever its name ends with */
		content->media_type = content_media_type("disk.iso");
	if (!begins_boot(boot.request, path, &boot, stage))
		return 0;
	boot.client.goes_on = false;
	content_boot_choose(&boot);
	return content_boot_claim(&boot, content);
}

#define MISCASED_NOTE                                                                              \
	"# The stored file may start an installer, and its name has another letter case.\n"

/* Returns NULL if the file is not a boot loader's configuration. */
static const char *local_boot_like(const char *name, const char *text)
{
	if (strncmp(text, "#!ipxe", 6) == 0 || strcasestr(name, ".ipxe") != NULL)
		return "#!ipxe\n" MISCASED_NOTE "exit 1\n";
	if (strcasestr(name, "pxelinux.cfg/") != NULL)
		return MISCASED_NOTE "DEFAULT local\nLABEL local\n  LOCALBOOT 0\n";
	if (strcasestr(name, "grub") != NULL || strstr(text, "menuentry") != NULL)
		return MISCASED_NOTE "exit 1\n";
	return NULL;
}

/* Other servers ignore a configuration in the wrong letter case, so it must not start an installer [P10].
 * "Not found" would lead the loader to its default, which may be an installer too. */
static int replace_installer(
	const struct content_boot *boot, struct content_want want, struct content *content)
{
	struct content_file file = content->file;

	want.takes_bytes = true;
	const int err = content_open_found(boot->owner->config.content, boot->state, &want, &file);
	const bool is_read = file.held != NULL;
	char *text = is_read ? mem_printf("%.*s", (int)file.bytes, (const char *)file.held->data)
			     : mem_strdup("");
	const char *local = err == 0 ? local_boot_like(want.file, text) : NULL;

	/* A file that is not read is on its way to this node, and a TFTP client retransmits. */
	if (local != NULL && !is_read && boot->request->by_tftp)
		content->kind = CONTENT_AWAITED;
	else if (local != NULL && (!is_read || erases_sign_in(text) != NULL))
		content_set_text(content, mem_strdup(local), content->stage);
	free(text);
	content_file_fini(&file);
	return err;
}

int content_open_file(
	const struct content_boot *boot, const struct content_path *path, struct content *content)
{
	struct content_source *files = boot->owner->config.content;
	const struct content_want want = content_want_of(boot->request, path);
	int err;

	if (content_cmdline_open(boot->owner, boot->state, boot->request, path, content, &err))
		return err;
	err = content_find_file(files, boot->state, &want, &content->file);
	content_follow_file(content);
	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	content->media_type = content_media_type(path->file);
	err = name_client(boot, path, content);
	if (err == 0 && content->kind == CONTENT_FILE && content->file.is_miscased &&
		content->file.bytes <= CONTENT_HOT_BYTES)
		err = replace_installer(boot, want, content);
	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	err = content_open_found(files, boot->state, &want, &content->file);
	content_follow_file(content);
	return err;
}

#include "node/boot/script/boot_config.h"

#include "node/boot/boot_choice.h"
#include "node/boot/boot_erases.h"
#include "node/boot/script/boot_wimboot.h"
#include "node/boot/vars/boot_accept.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/image.h"
#include "proto/wire/disk/disk_map.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct boot_script_work *boot_config_new(const struct boot_source *source,
	const struct boot_client *client, const char *const *base_urls, size_t base_url_count)
{
	struct boot_script_work *work = mem_calloc(1, sizeof *work);

	assert(source != NULL && client != NULL && (base_urls != NULL || base_url_count == 0));
	work->source = source;
	work->problem = source->problem;
	work->client = client;
	work->base_urls = base_urls;
	work->base_url_count = base_url_count;
	boot_choose(source, client, &work->choice);
	boot_choose_of_menu(source, client, &work->choice);
	boot_vars_init(&work->vars, source, client, &work->choice, base_urls, base_url_count);
	/* The check before arming cannot know every value, and a value may change afterwards. */
	if (work->choice.is_once && work->choice.profile != NULL &&
		work->choice.problem.text[0] == '\0')
		(void)boot_accept_check(&work->vars, NULL, &work->choice.problem);
	return work;
}

static bool can_start(const Pxe__Profile *profile, boot_config_own own)
{
	return profile->local || boot_is_set(own(profile)) ||
	       (boot_is_set(profile->kernel) && !boot_wimboot_is_used(profile));
}

struct boot_script_work *boot_config_item(
	const struct boot_script_work *work, const char *profile_name, boot_config_own own)
{
	const Pxe__Profile *profile = work->source->profile(work->source->ctx, profile_name);
	bool local = profile != NULL ? profile->local : strcmp(profile_name, "local") == 0;
	struct boot_script_work *item;

	if (profile == NULL ? !local : !can_start(profile, own))
		return NULL;
	if (boot_erases_is_barred(work->source, work->client, &work->choice, profile) ||
		boot_erases_is_omitted(work->source, work->client, &work->choice, profile))
		return NULL;
	item = mem_dup(work, sizeof *work);
	item->problem = NULL;
	item->choice.profile = profile;
	item->choice.profile_name = profile_name;
	item->choice.local = local;
	item->choice.builtin = BOOT_BUILTIN_NOT;
	item->choice.image = profile != NULL && profile->image != NULL ? profile->image : "";
	boot_vars_init(&item->vars, item->source, item->client, &item->choice, item->base_urls,
		item->base_url_count);
	return item;
}

static enum boot_config_kind problem(
	struct boot_script_work *work, struct diag_advice advice, const char *text)
{
	diag_set(&work->choice.problem, advice, "%s", text);
	return BOOT_CONFIG_PROBLEM;
}

enum boot_config_kind boot_config_kind_of(struct boot_script_work *work, boot_config_own own)
{
	struct boot_choice *choice = &work->choice;

	if (work->retry > 0)
		return BOOT_CONFIG_UNCLAIMED;
	if (choice->problem.text[0] != '\0')
		return BOOT_CONFIG_PROBLEM;
	if (choice->local)
		return BOOT_CONFIG_LOCAL;
	if (work->base_url_count == 0)
		return problem(work, CODE(boot_no_server), "no node is serving boot files");
	if (choice->builtin == BOOT_BUILTIN_MENU)
		return BOOT_CONFIG_ALL;
	if (choice->builtin == BOOT_BUILTIN_WAIT)
		return BOOT_CONFIG_WAIT;
	if (boot_profile_has_menu(choice->profile))
		return BOOT_CONFIG_ITEMS;
	if (choice->profile != NULL && can_start(choice->profile, own))
		return boot_is_set(own(choice->profile)) ? BOOT_CONFIG_OWN : BOOT_CONFIG_KERNEL;
	if (boot_wimboot_is_used(choice->profile))
		return problem(work, CODE(loader_unsuitable), "only iPXE can start wimboot");
	if (boot_profile_boots_iso(choice->profile))
		return problem(work, CODE(loader_unsuitable),
			"only iPXE and UEFI HTTP Boot can start a plain ISO");
	diag_set(&choice->problem, CODE_ONLY(profile_empty),
		"profile %.63s has nothing that this boot loader can start: pxectl "
		"profile set %.63s --kernel PATH",
		choice->profile_name, choice->profile_name);
	return BOOT_CONFIG_PROBLEM;
}

static bool check_disk_image(const struct boot_script_work *work, struct diag *ret_error)
{
	struct boot_image image;

	if (!boot_image_open(work->source, work->choice.profile->disk_image, &image, ret_error))
		return false;
	return boot_image_has(&image, DISK_MAP_FILE) ||
	       diag_fail(false, ret_error, CODE_ONLY(image_not_disk),
		       "image %s is not a disk image: push it again with --disk", image.name);
}

bool boot_script_files_check(
	const struct boot_script_work *work, const struct boot_image *image, struct diag *ret_error)
{
	const Pxe__Profile *profile = work->choice.profile;
	const char *first = boot_profile_boots_iso(profile)
				    ? profile->iso
				    : boot_choice_kernel(&work->choice, work->client->arch);
	struct boot_initrd initrd;

	if (!boot_image_has(image, first))
		return diag_fail(false, ret_error, CODE_ONLY(file_missing),
			"image %s has no file %.120s, which profile %.63s requires", image->name,
			first, profile->name);
	for (size_t i = 0; i < profile->n_initrd; i++)
		if (!boot_initrd_find(profile, i, image, &initrd, ret_error))
			return false;
	return !boot_is_set(profile->disk_image) || check_disk_image(work, ret_error);
}

struct boot_initrds *boot_config_kernel(
	const struct boot_script_work *work, struct boot_image *ret_image, struct diag *ret_error)
{
	if (!boot_image_open(work->source, work->choice.image, ret_image, ret_error) ||
		!boot_script_files_check(work, ret_image, ret_error))
		return NULL;
	return boot_initrds_new(work, ret_image, BOOT_INITRD_GRUB_OR_PXELINUX, ret_error);
}

int boot_config_args(
	const struct boot_script_work *work, size_t node, char **ret_args, struct diag *ret_error)
{
	struct boot_vars vars;

	boot_vars_init(&vars, work->source, work->client, &work->choice, work->base_urls,
		work->base_url_count);
	boot_vars_fall_back(&vars, work->base_urls, work->base_url_count, node);
	*ret_args = NULL;
	return boot_vars_render_args(&vars, ret_args, ret_error) != 0 ? -EINVAL : 0;
}

void boot_config_plain(struct strbuf *out, const char *text)
{
	for (; *text != '\0'; text++)
		strbuf_add_char(out, (unsigned char)*text < ' ' || *text == 0x7f ? '?' : *text);
}

void boot_config_head(const struct boot_script_work *work,
	void (*escape)(struct strbuf *out, const char *text), struct strbuf *out)
{
	const struct boot_choice *choice = &work->choice;

	strbuf_add(out, "# ");
	if (choice->host != NULL) {
		strbuf_add(out, "host ");
		escape(out, choice->host->name);
	} else {
		strbuf_add(out, "unknown machine ");
		escape(out, work->vars.mac);
	}
	if (choice->profile_name != NULL) {
		strbuf_add(out, ", profile ");
		escape(out, choice->profile_name);
		strbuf_add(out, " from ");
		escape(out, choice->profile_from);
	}
	strbuf_add_char(out, '\n');
}

void boot_config_mac_name(const struct boot_script_work *work, char name[32])
{
	name[0] = '\0';
	if (work->client->mac_bytes == 6)
		snprintf(name, 32, "01-%.17s", work->vars.mac_dash);
}

struct each {
	const struct boot_script_work *work;
	boot_config_own own;
	void (*visit)(void *ctx, const struct boot_script_work *item);
	void *ctx;
};

static bool each_profile(void *ctx, const void *object)
{
	const struct each *each = ctx;
	const Pxe__Profile *profile = object;
	struct boot_script_work *item = boot_config_item(each->work, profile->name, each->own);

	if (item != NULL) {
		each->visit(each->ctx, item);
		free(item);
	}
	return true;
}

void boot_config_each(const struct boot_script_work *work, boot_config_own own,
	void (*visit)(void *ctx, const struct boot_script_work *item), void *ctx)
{
	struct each each = {work, own, visit, ctx};

	if (work->source->each_profile != NULL)
		work->source->each_profile(work->source->ctx, each_profile, &each);
}

struct boot_menu boot_menu_of(const struct boot_source *source, const Pxe__Settings *settings)
{
	struct boot_menu menu = {.preselected = "local"};
	const Pxe__Profile *profile = NULL;

	if (settings == NULL)
		return menu;
	menu.timeout_s = settings->menu_timeout_s;
	if (boot_is_set(settings->menu_default))
		profile = source->profile(source->ctx, settings->menu_default);
	if (profile != NULL && menu_builtin_may_preselect(profile))
		menu.preselected = profile->name;
	return menu;
}

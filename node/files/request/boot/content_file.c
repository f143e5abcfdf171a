/* Opens a stored file, and determines what it is to the boot of the machine that requests it. */
#include "node/files/request/boot/content_made.h"

#include "node/boot/boot_tree.h"
#include "node/files/content/cache/content_hot.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- the kernel command line of a Raspberry Pi, whose firmware reads it from cmdline.txt.
 *
 * It is the first line of the profile's template of that name, or else of the image's file, followed
 * by the profile's arguments. The kernel takes the last of two values, so the arguments prevail.
 * Like a boot loader's configuration, it needs the claim of a one-time boot [P10], and only the
 * client that was granted the claim gets the boot's ticket in it [P9]. */

#define CMDLINE_NAME "cmdline.txt"
#define CMDLINE_MAX  2047 /* of a Linux kernel on arm64 */

/* With os_prefix in config.txt, the name has a directory or any other prefix. */
static bool is_cmdline_name(const char *file)
{
	size_t bytes = strlen(file);

	return bytes >= strlen(CMDLINE_NAME) &&
	       strcasecmp(file + bytes - strlen(CMDLINE_NAME), CMDLINE_NAME) == 0;
}

static const Pxe__Template *template_of(const struct content_boot *boot)
{
	return initrd_template(boot->choice.profile, CMDLINE_NAME);
}

static bool has_additions(const struct content_boot *boot)
{
	struct model_levels room;
	const struct model_levels *levels = boot_levels(&boot->source, &boot->client, &room);

	for (size_t i = 0; i < levels->count; i++)
		if (boot_is_set(levels->level[i].more_args))
			return true;
	return boot_is_set(boot->choice.profile->args) || template_of(boot) != NULL;
}

/* The image needs no such file at its top, or under the prefix of the profile's kernel. */
static bool is_in_image(const struct content_boot *boot, const char *file)
{
	struct boot_image image;
	struct diag problem;

	return strncasecmp(file, boot->choice.profile->kernel,
		       strlen(file) - strlen(CMDLINE_NAME)) == 0 ||
	       (boot_image_open(&boot->source, boot->choice.image, &image, &problem) &&
		       boot_image_has(&image, file));
}

/* The architecture is unknown if another server answers DHCP. */
static bool is_generated(const struct content_boot *boot, const struct content_path *path)
{
	return (boot->client.arch == DHCP4_ARCH_RPI || boot->client.arch == UINT16_MAX) &&
	       content_boot_is_image(boot, path->image) && has_additions(boot) &&
	       is_in_image(boot, path->file);
}

/* The firmware continues without the file, so a one-time boot must fail now. Otherwise whatever
 * system comes up would count as its success. */
__attribute__((format(printf, 4, 5))) static void set_failure(struct content_boot *boot,
	struct content *content, struct diag_advice advice, const char *format, ...)
{
	struct diag reason;
	va_list args;

	va_start(args, format);
	diag_vset(&reason, advice, format, args);
	va_end(args);
	content_set_unsound(content, reason.code, mem_printf(CMDLINE_NAME ": %s\n", reason.text),
		content->stage);
	if (boot->choice.is_once) {
		boot->source.problem = &(struct diag){0};
		diag_set(boot->source.problem, ADVICE_OF(&reason), CMDLINE_NAME ": %.*s",
			DIAG_FACT(&reason));
		content_boot_post_problem(boot, content);
	}
}

/* As request_route(). *ret_text stays NULL unless this node can read the file now. */
static int read_file(struct content_boot *boot, const struct content_path *path,
	struct content *content, char **ret_text)
{
	struct content_source *files = boot->owner->config.content;
	struct content_want want = content_want_of(boot->request, path);
	struct content_file file = {.fd = -1};
	int err = content_find_file(files, boot->state, &want, &file);

	want.takes_bytes = true;
	if (err == -ENOENT) {
		*ret_text = mem_strdup("");
		err = 0;
	} else if (err == 0 && file.location == CONTENT_AT_DISK && file.bytes > CONTENT_HOT_BYTES) {
		set_failure(boot, content, CODE(args_invalid),
			"the image's file is too large for a kernel command line");
	} else if (err == 0) {
		if (file.location == CONTENT_AT_DISK)
			err = content_open_found(files, boot->state, &want, &file);
		if (file.held != NULL)
			*ret_text =
				mem_printf("%.*s", (int)file.bytes, (const char *)file.held->data);
		else /* The file is on its way to this node, and the client retransmits its request. */
			content->kind = CONTENT_AWAITED;
	}
	content_file_fini(&file);
	return err;
}

/* As read_file(). */
static int read_template(struct content_boot *boot, struct content *content, char **ret_text)
{
	struct diag error;
	int err = content_ticket_guard_template(boot, template_of(boot), content);

	if (err == 0 && content->kind == CONTENT_FILE &&
		content_render(boot, template_of(boot), NULL, ret_text, &error) != 0)
		set_failure(boot, content, DIAG_AS(&error));
	return err;
}

/* The firmware reads only the first line. */
static void set_line(struct content_boot *boot, const char *base, struct content *content)
{
	char *args = NULL;
	struct diag error;
	struct strbuf line = {0};

	if (content_render_args(boot, &args, &error) != 0) {
		set_failure(boot, content, DIAG_AS(&error));
		return;
	}
	strbuf_printf(&line, "%.*s", (int)strcspn(base, "\r\n"), base);
	if (args[0] != '\0')
		strbuf_item(&line, " ", "%s", args);
	free(args);
	if (line.bytes > CMDLINE_MAX) {
		set_failure(boot, content, CODE(args_invalid),
			"the kernel command line is too long: %zu bytes, at most %d", line.bytes,
			CMDLINE_MAX);
		free(strbuf_take(&line));
		return;
	}
	strbuf_add_char(&line, '\n');
	content_set_text(content, strbuf_take(&line), content->stage);
}

static int generate(
	struct content_boot *boot, const struct content_path *path, struct content *content)
{
	char *base = NULL;
	int err = content_boot_claim(boot, content);

	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	if (boot->choice.problem.text[0] != '\0') {
		set_failure(boot, content, DIAG_AS(&boot->choice.problem));
		return 0;
	}
	if (!content_boot_is_image(boot, path->image))
		return -ENOENT; /* the one-time boot has no tries left */
	err = content_ticket_issue(boot, content);
	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	if (boot->client.ticket_refusal != NULL) {
		set_failure(
			boot, content, CODE(secrets_withheld), "%s", boot->client.ticket_refusal);
		return 0;
	}
	err = template_of(boot) != NULL ? read_template(boot, content, &base)
					: read_file(boot, path, content, &base);
	if (base != NULL)
		set_line(boot, base, content);
	free(base);
	return err;
}

/* Returns true if the path names the cmdline.txt of a Raspberry Pi whose profile adds to it. `content`
 * and *ret_err are then the result of request_route(). */
static bool content_cmdline_open(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content, int *ret_err)
{
	struct content_boot boot;

	if (!request->by_tftp || !is_cmdline_name(path->file))
		return false;
	content_boot_resume(&boot, context, state, request, NULL);
	if (!is_generated(&boot, path))
		return false;
	boot.client.goes_on = false;
	content_boot_choose(&boot);
	content_boot_name(&boot, content);
	content->stage = PXE__BOOT_STAGE__STAGE_FILE;
	*ret_err = generate(&boot, path, content);
	return true;
}

/* ---- other files */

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

/* PXELINUX's configuration, and U-Boot's, which is like it. Lines have no quotes: what stands in
 * one is taken up to its end, so the writer refuses what would be read as something else. PXELINUX
 * takes "::/path" from the root of the server that it came from; it hands a kernel one command
 * line, and reads no longer lines than PXELINUX_LINE_MAX (readconfig.c: MAX_LINE). U-Boot loads one
 * initrd, knows no SAY and no CONFIG, and expands $, backslash and quotes in arguments
 * (cli_simple.c). */
#include "node/boot/script/boot_config.h"

#include "proto/base/strbuf.h"
#include "proto/diag/codes/boot.h"
#include "proto/rule/profile/args.h"
#include "proto/rule/profile/root_args.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PXELINUX_LINE_MAX    4000
#define PXELINUX_COMMAND_MAX 2047 /* of a Linux kernel on x86 */
#define PXELINUX_PROBLEM_S   5

struct writer {
	const struct boot_script_work *work;
	struct strbuf *out;
	bool uboot;
};

static const char *own_text(const Pxe__Profile *profile)
{
	return profile->pxelinux_script;
}

/* A line on the console, above what waits for an answer or for a while. */
static void put_say(const struct writer *writer, const char *text)
{
	strbuf_add(writer->out, writer->uboot ? "MENU TITLE " : "SAY ");
	boot_config_plain(writer->out, text);
	strbuf_add_char(writer->out, '\n');
}

/* What is being done, where there is nothing to choose. U-Boot takes any MENU command outside of a
 * label for a menu, and waits at it for ever if there is no TIMEOUT, whatever PROMPT says. */
static void put_note(const struct writer *writer, const char *text)
{
	strbuf_add(writer->out, writer->uboot ? "# " : "SAY ");
	boot_config_plain(writer->out, text);
	strbuf_add_char(writer->out, '\n');
}

static void put_local(const struct writer *writer)
{
	strbuf_printf(writer->out, "LABEL local\n  MENU LABEL Local disk\n  LOCALBOOT %d\n",
		writer->uboot ? 1 : 0);
}

static void put_default(const struct writer *writer, const char *label, unsigned seconds)
{
	strbuf_printf(writer->out, "DEFAULT %s\nPROMPT %d\n", label, seconds > 0 ? 1 : 0);
	if (seconds > 0)
		strbuf_printf(writer->out, "TIMEOUT %u\n", seconds * 10);
}

static void put_problem(const struct writer *writer, const struct diag *problem)
{
	char line[BOOT_CONFIG_ERROR_BYTES + 32];

	snprintf(line, sizeof line, "Network boot: %.529s",
		boot_script_fatal(writer->work, problem));
	put_say(writer, line);
	put_default(writer, "local", PXELINUX_PROBLEM_S);
	put_local(writer);
}

/* ---- a kernel */

static int check_path(const char *path, struct diag *ret_error)
{
	if (strpbrk(path, " ,") != NULL) {
		return diag_fail(-EINVAL, ret_error, CODE(loader_unsuitable),
			"the path '%.120s' contains a space or a comma, which this boot loader "
			"does not support",
			path);
	}
	return 0;
}

/* What a label needs. */
struct kernel {
	struct boot_image image;
	struct boot_initrds *initrds;
	char *args;
};

static int check_uboot(
	const Pxe__Profile *profile, const struct boot_initrds *initrds, struct diag *ret_error)
{
	if (initrds->has_named) {
		return diag_fail(-EINVAL, ret_error, CODE(loader_unsuitable),
			"U-Boot loads only one initrd and cannot add the %s of profile %.63s",
			profile->n_seed > 0 ? "seed" : "named files", profile->name);
	}
	if (initrds->count > 1) {
		return diag_fail(-EINVAL, ret_error, CODE(loader_unsuitable),
			"U-Boot loads only one initrd, but profile %.63s has %zu", profile->name,
			initrds->count);
	}
	return 0;
}

static const char *writer_kernel(const struct writer *writer)
{
	return boot_choice_kernel(&writer->work->choice, writer->work->client->arch);
}

static int check_kernel(
	const struct writer *writer, const struct kernel *kernel, struct diag *ret_error)
{
	const struct boot_initrds *initrds = kernel->initrds;
	size_t whole = strlen(kernel->args) + sizeof " initrd=";
	int err = check_path(writer_kernel(writer), ret_error);

	for (size_t i = 0; err == 0 && i < initrds->count; i++) {
		err = check_path(strchr(initrds->part[i].path, '/') + 1, ret_error);
		whole += strlen(initrds->part[i].path) + strlen("::/,");
	}
	if (err == 0 && writer->uboot)
		err = check_uboot(writer->work->choice.profile, initrds, ret_error);
	if (err == 0 && !boot_args_check(writer->uboot ? ARGS_UBOOT : ARGS_PXELINUX, kernel->args,
				ret_error))
		err = -EINVAL;
	if (err == 0 && whole > PXELINUX_COMMAND_MAX) {
		diag_set(ret_error, CODE(args_invalid),
			"the kernel command line is too long: %zu bytes with the initrd paths, at "
			"most %d",
			whole, PXELINUX_COMMAND_MAX);
		err = -EINVAL;
	}
	return err;
}

/* False, with a line in ret_error, if it cannot be started. kernel_fini() follows in any case. */
static bool kernel_init(struct kernel *kernel, const struct writer *writer, struct diag *ret_error)
{
	kernel->args = NULL;
	kernel->initrds = boot_config_kernel(writer->work, &kernel->image, ret_error);
	return kernel->initrds != NULL &&
	       boot_config_args(writer->work, 0, &kernel->args, ret_error) == 0 &&
	       check_kernel(writer, kernel, ret_error) == 0;
}

static void kernel_fini(struct kernel *kernel)
{
	free(kernel->initrds);
	free(kernel->args);
}

/* "LABEL linux" and what is in it. */
static void put_label(const struct writer *writer, const char *label, const char *title,
	const struct kernel *kernel)
{
	const struct boot_initrds *initrds = kernel->initrds;
	const char *root = writer->uboot ? "/" : "::/";
	struct strbuf *out = writer->out;
	/* PXELINUX turns INITRD into the last argument, and an installer passes whatever follows
	 * "---" on to the installed system. */
	const bool is_initrd_first =
		!writer->uboot && initrds->count > 0 && strstr(kernel->args, " ---") != NULL;
	const char *keyword = is_initrd_first ? "  APPEND initrd=" : "  INITRD ";

	strbuf_printf(out, "LABEL %s\n  MENU LABEL ", label);
	boot_config_plain(out, title);
	strbuf_printf(
		out, "\n  LINUX %s%s/%s\n", root, kernel->image.reference, writer_kernel(writer));
	for (size_t i = 0; i < initrds->count; i++) {
		strbuf_printf(out, "%s%s%s%s", i == 0 ? keyword : ",", root, initrds->part[i].path,
			i + 1 == initrds->count && !is_initrd_first ? "\n" : "");
	}
	/* See ctl/image/root/root_firmware.h. U-Boot passes its own device tree if it finds none there. */
	if (writer->uboot && boot_image_look(&kernel->image, ROOT_IMAGE_FACTS) == 1 &&
		boot_image_look(&kernel->image, "dtb/README") == 1)
		strbuf_printf(out, "  FDTDIR /%s/dtb/\n", kernel->image.reference);
	if (is_initrd_first)
		strbuf_printf(out, " %s\n", kernel->args);
	else if (kernel->args[strspn(kernel->args, " ")] != '\0')
		strbuf_printf(out, "  APPEND %s\n", kernel->args);
}

static void put_kernel(const struct writer *writer)
{
	char line[256];
	struct diag error;
	struct kernel kernel;

	if (!kernel_init(&kernel, writer, &error)) {
		put_problem(writer, &error);
	} else {
		snprintf(line, sizeof line, "Booting %s (%s)", writer->work->choice.profile_name,
			kernel.image.reference);
		put_note(writer, line);
		put_default(writer, "linux", 0);
		put_label(writer, "linux", writer->work->choice.profile_name, &kernel);
	}
	kernel_fini(&kernel);
}

/* Longer lines would be read as two. */
static bool has_long_line(const char *text)
{
	while (*text != '\0') {
		size_t bytes = strcspn(text, "\n");
		if (bytes > PXELINUX_LINE_MAX)
			return true;
		text += bytes + (text[bytes] == '\n');
	}
	return false;
}

static void put_own(const struct writer *writer)
{
	char *text;
	struct diag error;

	if (boot_vars_render(&writer->work->vars, "pxelinux_script",
		    writer->work->choice.profile->pxelinux_script, &text, NULL, &error) != 0) {
		put_problem(writer, &error);
		return;
	}
	if (has_long_line(text)) {
		diag_set(&error, CODE(loader_unsuitable),
			"pxelinux_script has a line longer than %d bytes", PXELINUX_LINE_MAX);
		put_problem(writer, &error);
	} else {
		strbuf_add(writer->out, text);
		strbuf_add_char(writer->out, '\n');
	}
	free(text);
}

/* ---- menus: the labels are the profiles' names, which the operator types or chooses */

static void put_choice(const struct writer *writer, const char *label, const char *title)
{
	char line[BOOT_CONFIG_ERROR_BYTES + 128];

	if (!writer->uboot) { /* it lists the labels by itself */
		snprintf(line, sizeof line, "  %-20.63s %.511s", label, title);
		put_say(writer, line);
	}
}

/* A profile with a text of its own for PXELINUX cannot stand in another one's menu. */
static void put_entry(
	const struct writer *menu, const struct boot_script_work *item, const char *title)
{
	struct writer writer = {item, menu->out, menu->uboot};
	char line[BOOT_CONFIG_ERROR_BYTES + 96];
	struct diag error;
	struct kernel kernel;

	if (item->choice.local)
		return; /* stands there already */
	if (!kernel_init(&kernel, &writer, &error)) {
		snprintf(line, sizeof line, "%.63s cannot be started: %.400s",
			item->choice.profile_name, error.text);
		put_choice(&writer, "", line);
	} else {
		put_choice(&writer, item->choice.profile_name, title);
		put_label(&writer, item->choice.profile_name, title, &kernel);
	}
	kernel_fini(&kernel);
}

static const char *no_own_text(const Pxe__Profile *profile)
{
	(void)profile;
	return "";
}

static void put_profile(void *ctx, const struct boot_script_work *item)
{
	char label[MENU_BUILTIN_LABEL_BYTES];

	put_entry(ctx, item, menu_builtin_label(item->choice.profile, label));
}

static void put_menu_head(const struct writer *writer, const char *first, unsigned seconds)
{
	put_say(writer,
		writer->uboot ? "Select what to boot" : "Select what to boot by typing its name:");
	strbuf_printf(writer->out, "DEFAULT %s\nPROMPT 1\n", first);
	if (seconds > 0)
		strbuf_printf(writer->out, "TIMEOUT %u\n", seconds * 10);
	put_choice(writer, "local", "Local disk");
	put_local(writer);
}

static void put_all(const struct writer *writer)
{
	const struct boot_menu menu =
		boot_menu_of(writer->work->source, writer->work->choice.settings);
	struct boot_script_work *item =
		boot_config_item(writer->work, menu.preselected, no_own_text);
	struct writer copy = *writer;

	put_menu_head(writer, item != NULL && !item->choice.local ? menu.preselected : "local",
		menu.timeout_s);
	free(item);
	boot_config_each(writer->work, no_own_text, put_profile, &copy);
}

/* The default of the profile's menu is its first item that can be started. */
static void put_items(const struct writer *writer)
{
	const Pxe__PxeMenu *menu = writer->work->choice.profile->menu;
	struct boot_script_work *item = NULL;
	char first[64] = "local";

	for (size_t i = 0; i < menu->n_items && item == NULL; i++)
		item = boot_config_item(writer->work, menu->items[i]->profile, no_own_text);
	if (item != NULL && !item->choice.local)
		snprintf(first, sizeof first, "%s", item->choice.profile_name);
	free(item);
	put_menu_head(writer, first, menu->timeout_s < UINT8_MAX ? menu->timeout_s : 0);
	for (size_t i = 0; i < menu->n_items; i++) {
		item = boot_config_item(writer->work, menu->items[i]->profile, no_own_text);
		if (item != NULL)
			put_entry(writer, item, menu->items[i]->text);
		free(item);
	}
}

/* ---- asking again */

/* U-Boot cannot read another configuration: it goes on with its own order of devices. */
static void put_wait(const struct writer *writer, bool unclaimed)
{
	const struct boot_script_work *work = writer->work;
	char name[32], line[160], folder[32] = "";
	unsigned pause_s = unclaimed ? BOOT_CLAIM_PAUSE_S : BOOT_SCRIPT_WAIT_S;

	if (unclaimed) {
		snprintf(folder, sizeof folder, "boot/retry=%u/", work->retry);
		put_say(writer, "This boot needs the quorum of the cluster, which has none.");
	} else {
		snprintf(line, sizeof line,
			"This machine is waiting for approval: pxectl host add NAME --mac %s "
			"--profile PROFILE",
			work->vars.mac[0] != '\0' ? work->vars.mac : "MAC");
		put_say(writer, line);
	}
	if (writer->uboot) {
		put_default(writer, "local", pause_s);
		put_local(writer);
		return;
	}
	boot_config_mac_name(work, name);
	put_default(writer, "again", pause_s);
	strbuf_printf(writer->out, "LABEL again\n  CONFIG ::/%spxelinux.cfg/%s\n", folder,
		name[0] != '\0' ? name : "default");
}

static void put_body(struct boot_script_work *work, const struct writer *writer)
{
	switch (boot_config_kind_of(work, own_text)) {
	case BOOT_CONFIG_PROBLEM: put_problem(writer, &work->choice.problem); break;
	case BOOT_CONFIG_LOCAL:
		put_note(writer, "Booting from the local disk");
		put_default(writer, "local", 0);
		put_local(writer);
		break;
	case BOOT_CONFIG_ITEMS: put_items(writer); break;
	case BOOT_CONFIG_ALL: put_all(writer); break;
	case BOOT_CONFIG_WAIT: put_wait(writer, false); break;
	case BOOT_CONFIG_UNCLAIMED: put_wait(writer, true); break;
	case BOOT_CONFIG_OWN: put_own(writer); break;
	case BOOT_CONFIG_KERNEL: put_kernel(writer); break;
	}
}

char *boot_pxelinux_config(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, bool uboot, unsigned retry)
{
	struct boot_script_work *work = boot_config_new(source, client, base_urls, base_url_count);
	struct strbuf out = {0};
	const struct writer writer = {work, &out, uboot};

	work->retry = retry;
	boot_config_head(work, boot_config_plain, &out);
	put_body(work, &writer);
	free(work);
	return strbuf_take(&out);
}

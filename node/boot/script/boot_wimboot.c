#include "node/boot/script/boot_wimboot.h"

#include "node/boot/boot_memory.h"
#include "node/boot/script/boot_initrd.h"
#include "node/boot/script/boot_seed.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/boot.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define WIMBOOT_IMAGE     "wimboot"
#define WIMBOOT_FILE      "wimboot"
#define WIMBOOT_FILES_MAX (1 + RULE_INITRDS_MAX + RULE_SEED_MAX)
/* wimboot stops at a longer name, and its FAT file system cannot hold a larger file. */
#define WIMBOOT_NAME_MAX       31
#define WIMBOOT_FILE_BYTES_MAX UINT32_MAX

_Static_assert(WIMBOOT_FILES_MAX + 11 <= 63, "wimboot holds 63 files, and adds up to 11 itself");

struct file {
	char name[WIMBOOT_NAME_MAX + 1];
	char path[BOOT_FILE_MAX]; /* below a node's root; not encoded */
};

struct plan {
	const struct boot_script_work *work;
	struct boot_image image, loader;
	struct file file[WIMBOOT_FILES_MAX]; /* the WIM is the first */
	size_t count;
	bool renders; /* for a machine; a check has no variables and no ticket */
	struct diag error;
};

/* ---- what is fetched. Each function returns false or NULL with a line in plan->error. */

static bool is_wim(const char *name)
{
	const char *extension = strrchr(name, '.');

	return extension != NULL && strcasecmp(extension, ".wim") == 0;
}

static const char *name_flaw(const struct plan *plan, const char *name)
{
	if (plan->count == WIMBOOT_FILES_MAX)
		return "it has too many files";
	if (strlen(name) > WIMBOOT_NAME_MAX)
		return "wimboot takes names of at most 31 characters";
	if (!initrd_is_name(name) || strchr(name, '/') != NULL)
		return "use a name of letters, digits and '._+-', without a directory";
	if (plan->count > 0 && is_wim(name))
		return "wimboot would boot it instead of the kernel; use another extension";
	for (size_t i = 0; i < plan->count; i++)
		if (strcasecmp(plan->file[i].name, name) == 0)
			return "another file has that name";
	return strcasecmp(name, WIMBOOT_FILE) == 0 ? "that is wimboot's own name" : NULL;
}

static struct file *add_file(struct plan *plan, const char *name)
{
	const char *flaw = name_flaw(plan, name);

	if (flaw != NULL) {
		diag_set(&plan->error, CODE_ONLY(wimboot_invalid),
			"profile %.63s cannot pass %.80s to Windows PE: %s",
			plan->work->choice.profile_name, name, flaw);
		return NULL;
	}
	memcpy(plan->file[plan->count].name, name, strlen(name) + 1);
	return &plan->file[plan->count++];
}

static bool add_of_image(struct plan *plan, const char *path, const char *name)
{
	struct file *file = add_file(plan, name);
	uint64_t bytes = 0;

	if (file == NULL)
		return false;
	if (boot_image_file(&plan->image, path, &bytes) == 1 && bytes > WIMBOOT_FILE_BYTES_MAX)
		return diag_fail(false, &plan->error, CODE_ONLY(wimboot_invalid),
			"%.120s of image %s is too large: wimboot takes files smaller than 4 GiB",
			path, plan->image.name);
	snprintf(file->path, sizeof file->path, "%s/%.255s", plan->image.reference, path);
	return true;
}

static bool add_template(struct plan *plan, const struct initrd_entry *entry)
{
	const struct boot_script_work *work = plan->work;
	const char *mac = work->client->mac_bytes > 0 ? work->vars.mac_dash : "";
	struct file *file = add_file(plan, entry->name);

	if (file != NULL) {
		snprintf(file->path, sizeof file->path, BOOT_INITRD_TEXT "/%.63s/t/%.63s%s%.63s",
			work->choice.profile->name, mac, mac[0] != '\0' ? "/" : "", entry->path);
	}
	return file != NULL;
}

static bool add_initrd(struct plan *plan, size_t index)
{
	struct boot_initrd initrd;
	const struct initrd_entry *entry = &initrd.entry;
	char *text = NULL;

	if (!boot_initrd_find(
		    plan->work->choice.profile, index, &plan->image, &initrd, &plan->error))
		return false;
	if (initrd.template == NULL)
		return add_of_image(plan, entry->path,
			entry->name[0] != '\0' ? entry->name : basename(entry->path));
	if (plan->renders && boot_vars_render_template(
				     &plan->work->vars, initrd.template, &text, &plan->error) != 0)
		return false;
	free(text);
	return add_template(plan, entry);
}

/* The seed comes last, because it can be fetched only for two minutes after its first file. */
static bool add_files(struct plan *plan)
{
	const Pxe__Profile *profile = plan->work->choice.profile;

	if (!is_wim(profile->kernel))
		return diag_fail(false, &plan->error, CODE(wimboot_invalid, profile->name),
			"chain wimboot needs a WIM file as the kernel");
	if (!add_of_image(plan, profile->kernel, "boot.wim"))
		return false;
	for (size_t i = 0; i < profile->n_initrd; i++)
		if (!add_initrd(plan, i))
			return false;
	for (size_t i = 0; i < profile->n_seed; i++) {
		struct file *file = add_file(plan, profile->seed[i]);

		if (file == NULL)
			return false;
		if (plan->renders)
			boot_seed_path(plan->work, profile->seed[i], file->path);
	}
	return true;
}

static bool is_option(const char *word, size_t bytes)
{
	static const char *const options[] = {
		"gui", "linear", "pause", "pause=quiet", "quiet", "rawbcd", "rawwim"};
	const size_t key_bytes = strlen("index=");

	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		if (strlen(options[i]) == bytes && memcmp(options[i], word, bytes) == 0)
			return true;
	return bytes > key_bytes && memcmp(word, "index=", key_bytes) == 0 &&
	       strspn(word + key_bytes, "0123456789") == bytes - key_bytes;
}

/* wimboot stops at an unknown argument, so those that hosts and groups add for Linux are left out.
 */
static bool check_args(struct plan *plan)
{
	const Pxe__Profile *profile = plan->work->choice.profile;

	for (const char *word = profile->args; *word != '\0'; word += strspn(word, " ")) {
		size_t bytes = strcspn(word, " ");

		if (bytes > 0 && !is_option(word, bytes))
			return diag_fail(false, &plan->error, CODE_ONLY(wimboot_invalid),
				"wimboot has no argument '%.*s': use gui, quiet, pause, linear, "
				"rawbcd, rawwim or index=N in profile %.63s",
				(int)(bytes < 60 ? bytes : 60), word, profile->name);
		word += bytes;
	}
	return true;
}

static bool open_images(struct plan *plan)
{
	const struct boot_script_work *work = plan->work;

	if (!boot_image_open(work->source, WIMBOOT_IMAGE, &plan->loader, &plan->error) ||
		!boot_image_has(&plan->loader, WIMBOOT_FILE))
		return diag_fail(false, &plan->error, CODE(loader_missing__wimboot),
			"profile %.63s needs wimboot", work->choice.profile_name);
	return boot_image_open(work->source, work->choice.image, &plan->image, &plan->error) &&
	       boot_script_files_check(work, &plan->image, &plan->error);
}

bool boot_wimboot_check(const struct boot_script_work *work, struct diag *ret_error)
{
	struct plan *plan = mem_calloc(1, sizeof *plan);
	bool is_good;

	plan->work = work;
	is_good = open_images(plan) && add_files(plan) && check_args(plan);
	if (!is_good)
		diag_set(ret_error, DIAG_AS(&plan->error));
	free(plan);
	return is_good;
}

/* ---- the script */

/* If a file fails, the next node continues with that file. */
static void put_node(const struct plan *plan, size_t node, struct strbuf *out)
{
	const char *args = plan->work->choice.profile->args;

	boot_script_try(plan->work, node, "kernel", out);
	strbuf_add_char(out, '/');
	boot_url_path(out, plan->loader.reference);
	strbuf_printf(out, "/" WIMBOOT_FILE "%s%s", args[0] != '\0' ? " " : "", args);
	boot_script_next(plan->work, node, out);
	for (size_t i = 0; i < plan->count; i++) {
		strbuf_printf(out,
			":try%zui%zu\nset base ${node%zu}\ninitrd --timeout %d --name %s ", node, i,
			node, BOOT_SCRIPT_STALL_MS, plan->file[i].name);
		boot_script_fetch_url(plan->work, node, out);
		strbuf_add_char(out, '/');
		boot_url_path(out, plan->file[i].path);
		if (node + 1 < plan->work->base_url_count)
			strbuf_printf(out, " || goto try%zui%zu\n", node + 1, i);
		else
			boot_script_next(plan->work, node, out);
	}
	strbuf_add(out, "boot ||\necho wimboot did not start\n");
	if (boot_script_reports_usual(plan->work))
		boot_script_not_started(plan->work, "wimboot+did+not+start", out);
	else
		strbuf_add(out, "goto giveup\n");
}

/* The script checks the firmware itself, because its URL need not name the architecture. */
static void put_plan(const struct plan *plan, struct strbuf *out)
{
	strbuf_add(out, "iseq ${platform}-${buildarch} efi-x86_64 || goto unsupported\n");
	boot_script_announce(plan->work, &plan->image, out);
	boot_script_skip_first_node(plan->work, out);
	for (size_t node = 0; node < plan->work->base_url_count; node++)
		put_node(plan, node, out);
	boot_script_rounds_end(plan->work,
		boot_memory_cause(
			plan->work->choice.profile, &plan->image, plan->work->client->arch)
			.text,
		out);
	strbuf_add(
		out, ":unsupported\necho Network boot: " BOOT_WIMBOOT_FIRMWARE "\ngoto giveup\n");
}

void boot_wimboot_script(const struct boot_script_work *work, struct strbuf *out)
{
	struct plan *plan = mem_calloc(1, sizeof *plan);

	plan->work = work;
	plan->renders = true;
	if ((work->choice.profile->n_seed == 0 || boot_seed_check(work, &plan->error)) &&
		open_images(plan) && add_files(plan) && check_args(plan))
		put_plan(plan, out);
	else
		boot_script_problem(out, boot_script_fatal(work, &plan->error));
	free(plan);
}

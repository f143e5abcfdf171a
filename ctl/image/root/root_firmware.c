#include "ctl/image/root/root_firmware.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/image.h"

#include <fnmatch.h>
#include <string.h>

#define CONFIG_NAME      "config.txt"
#define CONFIG_BYTES_MAX (1u << 20)
#define PI_FILES         "@(bootcode.bin|start*.elf|fixup*.dat|armstub*.bin|dt-blob.bin|*.dtb|overlays/*)"

struct adding {
	const struct ctl *ctl;
	const struct root_survey *survey;
	const char *version;
	struct root_image *image;
	struct text_set paths; /* that were added */
};

/* ---- where distributions keep the files; the first match takes precedence */

static const struct {
	const char *pattern, *path;
} efi_files[] = {
	{"usr/lib/shim/shimx64.efi.signed?(.latest)", "efi/shimx64.efi"},
	{"usr/lib/shim/shimaa64.efi.signed?(.latest)", "efi/shimaa64.efi"},
	{"usr/lib/grub/*-efi-signed/grubnetx64.efi.signed", "efi/grubx64.efi"},
	{"usr/lib/grub/*-efi-signed/grubnetaa64.efi.signed", "efi/grubaa64.efi"},
	{"boot/efi/EFI/*/shimx64.efi", "efi/shimx64.efi"},
	{"boot/efi/EFI/*/shimaa64.efi", "efi/shimaa64.efi"},
	{"boot/efi/EFI/*/grubx64.efi", "efi/grubx64.efi"},
	{"boot/efi/EFI/*/grubaa64.efi", "efi/grubaa64.efi"},
};

static const char *const pi_folders[] = {"boot/firmware/", "boot/efi/", "boot/",
	"usr/lib/raspi-firmware/", "usr/lib/linux-firmware-raspi/"};

/* The kernel's version lies between the two parts. NULL: the folder serves any version. */
static const struct {
	const char *before, *after;
} dtb_folders[] = {
	{"boot/dtbs/", "/"},
	{"boot/dtb-", "/"},
	{"usr/lib/linux-image-", "/"},
	{"usr/lib/modules/", "/dtb/"},
	{"usr/lib/firmware/", "/device-tree/"},
	{"boot/dtb/", NULL},
};

static bool matches(const char *pattern, const char *path)
{
	return path != NULL && fnmatch(pattern, path, FNM_EXTMATCH | FNM_PATHNAME) == 0;
}

static bool is_device_tree(const char *name)
{
	return name != NULL && (fnmatch("*.dtb", name, 0) == 0 || fnmatch("*.dtbo", name, 0) == 0);
}

bool root_firmware_is_wanted(const char *path)
{
	for (size_t i = 0; i < ARRAY_COUNT(efi_files); i++)
		if (matches(efi_files[i].pattern, path))
			return true;
	for (size_t i = 0; i < ARRAY_COUNT(pi_folders); i++)
		if (matches(PI_FILES, text_after(path, pi_folders[i])) ||
			matches("*.txt", text_after(path, pi_folders[i])))
			return true;
	for (size_t i = 0; i < ARRAY_COUNT(dtb_folders); i++)
		if (is_device_tree(text_after(path, dtb_folders[i].before)))
			return true;
	return false;
}

/* ---- the image's list */

static void add(struct adding *adding, const char *path, const char *source, uint64_t bytes)
{
	struct root_image *image = adding->image;

	if (manifest_path_is_plain(path) && text_set_add(&adding->paths, path))
		image_files_add(&image->files, &image->file_count, path, source, bytes);
}

static int add_text(struct adding *adding, const char *path, const char *text)
{
	char *source = mem_printf("%s/%s", adding->image->tree.path, basename(path)), error[600];
	const int err = file_replace_text(source, 0600, text, error, sizeof error);

	if (err == 0)
		add(adding, path, source, strlen(text));
	free(source);
	return err == 0 ? CTL_OK : ctl_fail(adding->ctl, CTL_REFUSED, "%s", error);
}

static const char *find_added(const struct adding *adding, const char *pattern)
{
	for (size_t i = 0; i < adding->image->file_count; i++)
		if (matches(pattern, adding->image->files[i].path))
			return adding->image->files[i].path;
	return NULL;
}

/* ---- Secure Boot */

static void add_efi(struct adding *adding, enum root_cpu cpu)
{
	const struct root_survey *survey = adding->survey;

	for (size_t row = 0; row < ARRAY_COUNT(efi_files); row++)
		for (size_t i = 0; i < survey->file_count; i++)
			if (matches(efi_files[row].pattern, survey->files[i].path))
				add(adding, efi_files[row].path, survey->files[i].copy,
					survey->files[i].bytes);
	const char *shim =
		find_added(adding, cpu == ROOT_CPU_ARM64 ? "efi/shimaa64.efi" : "efi/shim*");

	if (shim != NULL)
		ctl_advise(adding->ctl, CTL_HINT, CODE(root_shim, shim),
			"the image has the tree's shim");
	else if (cpu != ROOT_CPU_ARM32)
		ctl_advise(adding->ctl, CTL_HINT,
			CODE(root_shim__missing,
				survey->has_apt ? "shim-signed"
						: "the signed shim and GRUB of its distribution"),
			"the tree has no shim");
}

/* ---- U-Boot */

static int add_device_trees(struct adding *adding, enum root_cpu cpu)
{
	const size_t count_before = adding->image->file_count;

	for (size_t row = 0; row < ARRAY_COUNT(dtb_folders); row++) {
		for (size_t i = 0; i < adding->survey->file_count; i++) {
			const struct root_file *file = &adding->survey->files[i];
			const char *name = text_after(file->path, dtb_folders[row].before);

			if (dtb_folders[row].after != NULL)
				name = text_after(
					text_after(name, adding->version), dtb_folders[row].after);
			if (!is_device_tree(name))
				continue;
			char *path = mem_printf("dtb/%s", name);

			add(adding, path, file->copy, file->bytes);
			free(path);
		}
	}
	/* Nodes can look up only files, so this one shows them that the folder exists. */
	if (adding->image->file_count > count_before)
		return add_text(adding, "dtb/README", "The device trees of this image's kernel.\n");
	if (cpu != ROOT_CPU_OTHER)
		ctl_advise(adding->ctl, CTL_HINT, CODE(root_no_device_trees),
			"the tree has no device trees for this kernel, so U-Boot passes its own");
	return CTL_OK;
}

/* ---- Raspberry Pi */

static const struct root_file *find_pi_file(const struct root_survey *survey, const char *pattern)
{
	for (size_t row = 0; row < ARRAY_COUNT(pi_folders); row++)
		for (size_t i = 0; i < survey->file_count; i++)
			if (matches(pattern, text_after(survey->files[i].path, pi_folders[row])))
				return &survey->files[i];
	return NULL;
}

/* Other texts of the boot partition stay out of the image, because userconf.txt holds a password. */
static void add_pi_include(struct adding *adding, const char *line)
{
	char name[MANIFEST_PATH_MAX + 1];
	const struct root_file *file = sscanf(line, " include %255s", name) == 1
					       ? find_pi_file(adding->survey, name)
					       : NULL;

	if (file != NULL)
		add(adding, name, file->copy, file->bytes);
}

/* The tree's settings remain, except those that select the kernel, its initrd and its arguments. */
static int add_pi_config(struct adding *adding, enum root_cpu cpu)
{
	const struct root_file *own = find_pi_file(adding->survey, CONFIG_NAME);
	char *text = NULL, error[600];
	struct strbuf out = {0};

	if (own != NULL &&
		file_read_text(own->copy, CONFIG_BYTES_MAX, &text, error, sizeof error) != 0)
		ctl_caution(adding->ctl, CODE(image_file_skipped),
			"left out: %s: it cannot be read as text", own->path);
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		add_pi_include(adding, line);
		if (fnmatch("@(kernel|?(auto_)initramfs|ramfsfile|ramfsaddr|cmdline|os_prefix)[ \t=]*",
			    line + strspn(line, " \t"), FNM_EXTMATCH) != 0)
			strbuf_printf(&out, "%s\n", line);
	}
	free(text);
	strbuf_add(&out, "[all]\nkernel=" ROOT_IMAGE_KERNEL "\ninitramfs " ROOT_IMAGE_INITRD
			 " followkernel\ncmdline=cmdline.txt\n");
	/* Otherwise a Pi 2 or 3 requests only the device trees of its vendor's kernel. */
	if (find_added(adding, "bcm283?-rpi-*.dtb") != NULL &&
		find_added(adding, "bcm27@(09|10)-rpi-*.dtb") == NULL)
		strbuf_add(&out, "upstream_kernel=1\n");
	if (cpu != ROOT_CPU_OTHER)
		strbuf_printf(&out, "arm_64bit=%d\n", cpu == ROOT_CPU_ARM64);
	text = strbuf_take(&out);
	const int result = add_text(adding, CONFIG_NAME, text);

	free(text);
	return result;
}

/* The tree's cmdline.txt names a root on the SD card, so the nodes generate that file. */
static void add_pi_files(struct adding *adding)
{
	for (size_t row = 0; row < ARRAY_COUNT(pi_folders); row++) {
		for (size_t i = 0; i < adding->survey->file_count; i++) {
			const struct root_file *file = &adding->survey->files[i];
			const char *name = text_after(file->path, pi_folders[row]);

			if (matches(PI_FILES, name))
				add(adding, name, file->copy, file->bytes);
		}
	}
	/* The boot partition may be empty in a tree that was built in a chroot. */
	for (size_t i = 0; i < adding->image->file_count; i++) {
		const struct image_file_at file = adding->image->files[i];

		if (matches("dtb/?(broadcom/)bcm2*-rpi-*.dtb", file.path))
			add(adding, basename(file.path), file.source, file.bytes);
		else if (matches("dtb/overlays/*", file.path))
			add(adding, text_after(file.path, "dtb/"), file.source, file.bytes);
	}
}

static int add_pi(struct adding *adding, enum root_cpu cpu)
{
	static const char *const needed[] = {"start*.elf", "fixup*.dat", "bcm2*.dtb"};
	const bool is_for_pi =
		find_pi_file(adding->survey, "@(" CONFIG_NAME "|start*.elf)") != NULL;

	if (is_for_pi)
		add_pi_files(adding);
	const int result = is_for_pi ? add_pi_config(adding, cpu) : CTL_OK;
	char missing[64] = "";
	struct strbuf out = strbuf_over(missing, sizeof missing);

	if (result != CTL_OK || (!is_for_pi && cpu == ROOT_CPU_OTHER))
		return result;
	for (size_t i = 0; i < ARRAY_COUNT(needed); i++)
		if (find_added(adding, needed[i]) == NULL)
			strbuf_item(&out, ", ", "%s", needed[i]);
	if (missing[0] != '\0')
		ctl_advise(adding->ctl, CTL_HINT, CODE(root_no_pi_firmware__push),
			"the tree lacks files that a Raspberry Pi may need: %s", missing);
	return CTL_OK;
}

int root_firmware_add(const struct ctl *ctl, const struct root_survey *survey, const char *version,
	enum root_cpu cpu, struct root_image *image)
{
	struct adding adding = {.ctl = ctl, .survey = survey, .version = version, .image = image};
	int result = add_device_trees(&adding, cpu);

	if (result == CTL_OK)
		result = add_pi(&adding, cpu);
	if (result == CTL_OK)
		add_efi(&adding, cpu);
	text_set_fini(&adding.paths);
	return result;
}

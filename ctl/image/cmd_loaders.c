/* image add-loaders: boot loaders as images, from this host's packages or from a release. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "ctl/image/efi/efi_report.h"
#include "ctl/image/efi/efi_set.h"
#include "ctl/image/transfer/image_archive.h"
#include "ctl/image/transfer/image_files.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/image/transfer/loaders.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/diag/harm.h"
#include "proto/rule/warning/warning.h"

#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

/* Boot loaders that no Debian package has, from files that the operator
 * downloaded: iPXE's signed release, and wimboot. Blocks on the disk.
 *
 * Both functions append to a list of files, and return CTL_OK or an exit code after printing the
 * error. They refuse files that would fail on any machine; Secure Boot is efi_report.h's subject. */

#define FROM_NAME_BYTES 64

/* The layout of ipxeboot.tar.gz, which iPXE's util/gensrvimg makes. */
static const struct signed_arch {
	uint16_t machine;
	const char *directory, *shim;
	const char *suffix; /* of its files in the image */
} signed_archs[] = {
	{PE_MACHINE_X64, "x86_64-sb", "shimx64.efi", ""},
	{PE_MACHINE_ARM64, "arm64-sb", "shimaa64.efi", "-arm64"},
};

/* Used if the image has no such file yet. The i386 builds also run on 64-bit processors. */
static const struct {
	const char *source, *path;
} unsigned_files[] = {
	{"i386/undionly.kpxe", "undionly.kpxe"},
	{"x86_64/undionly.kpxe", "undionly.kpxe"},
	{"i386/ipxe.pxe", "ipxe.pxe"},
	{"x86_64/ipxe.pxe", "ipxe.pxe"},
	{"riscv64/snponly.efi", "snponly-riscv64.efi"},
};

#define LOADERS_PACKAGES_MAX 512

struct gathering {
	struct image_file_at *files;
	size_t count;
	char packages[LOADERS_PACKAGES_MAX]; /* that are missing, " a b" */
};

struct from {
	const struct ctl *ctl;
	const char *given; /* --from, for messages */
	char top[PATH_MAX];
	const char *shims[ARRAY_COUNT(signed_archs)]; /* --shim; NULL: the release's */
	struct gathering *gathering;
};

/* A file, and how messages name it. */
struct program {
	char source[PATH_MAX + FROM_NAME_BYTES], shown[PATH_MAX + FROM_NAME_BYTES];
	struct pe_info info;
};

static struct image_file_at *find_path(const struct gathering *gathering, const char *path)
{
	return ARRAY_FIND(gathering->files, gathering->count, path, path);
}

/* Replaces a file with the same path. */
static void put(struct gathering *gathering, const char *path, const char *source)
{
	struct image_file_at *old = find_path(gathering, path);
	struct stat st;

	if (old != NULL) {
		free(old->path);
		free(old->source);
		*old = gathering->files[--gathering->count];
	}
	image_files_add(&gathering->files, &gathering->count, path, source,
		stat(source, &st) == 0 ? (uint64_t)st.st_size : 0);
}

static void name_given(const char *source, struct program *program)
{
	snprintf(program->source, sizeof program->source, "%s", source);
	snprintf(program->shown, sizeof program->shown, "%s", source);
}

/* False if the release has no such file. */
static bool name_released(
	const struct from *from, const char *directory, const char *name, struct program *program)
{
	snprintf(program->source, sizeof program->source, "%s/%.20s/%.20s", from->top, directory,
		name);
	snprintf(program->shown, sizeof program->shown, "%.20s/%.20s in %.4000s", directory, name,
		from->given);
	return file_is_regular(program->source);
}

/* `machine` 0: any. */
static int read_program(const struct ctl *ctl, struct program *program, uint16_t machine)
{
	const struct pe_info *info = &program->info;
	struct stat st;
	int err;

	if (strcmp(program->source, "-") == 0 ||
		(stat(program->source, &st) == 0 && !S_ISREG(st.st_mode)))
		return ctl_fail(ctl, CTL_USAGE, "%s is not a regular file", program->shown);
	err = efi_read_file(program->source, &program->info);
	if (err != 0)
		return ctl_fail_read(ctl, program->shown, -err);
	if (info->kind == PE_NONE || info->kind == PE_DAMAGED) {
		return ctl_fail(ctl, CTL_USAGE, "%s is %s%s; download it again", program->shown,
			info->kind == PE_NONE ? "not an EFI program" : "damaged: ",
			info->kind == PE_NONE ? "" : info->damage);
	}
	if (machine != 0 && info->machine != machine) {
		return ctl_fail(ctl, CTL_USAGE, "%s is for %s; use the build for %s",
			program->shown, pe_info_arch(info->machine), pe_info_arch(machine));
	}
	return CTL_OK;
}

static int read_shim(const struct ctl *ctl, struct program *shim, uint16_t machine)
{
	int result = read_program(ctl, shim, machine);

	if (result == CTL_OK && shim->info.second_stage[0] == '\0') {
		return ctl_fail(ctl, CTL_USAGE,
			"%s is not a shim that can load iPXE; use iPXE's own, such as "
			"ipxe-shimx64.efi from https://github.com/ipxe/shim/releases",
			shim->shown);
	}
	return result;
}

/* ---- iPXE */

/* Assigns each --shim to its architecture. */
static int sort_shims(struct from *from, const struct invocation *in)
{
	struct program shim, ipxe;
	const char *source;
	size_t iterator = 0;

	while ((source = command_next(in, "shim", &iterator)) != NULL) {
		size_t i = 0;
		name_given(source, &shim);
		int result = read_shim(from->ctl, &shim, 0);
		if (result != CTL_OK)
			return result;
		while (i < ARRAY_COUNT(signed_archs) &&
			signed_archs[i].machine != shim.info.machine)
			i++;
		if (i == ARRAY_COUNT(signed_archs) ||
			!name_released(from, signed_archs[i].directory, "snponly.efi", &ipxe)) {
			return ctl_fail_field(from->ctl, "shim", CTL_USAGE,
				"--shim %s is for %s, for which %s has no signed iPXE", source,
				pe_info_arch(shim.info.machine), from->given);
		}
		if (from->shims[i] != NULL) {
			return ctl_fail(from->ctl, CTL_USAGE,
				"%s and %s are both for %s: give one --shim for each architecture",
				from->shims[i], source, pe_info_arch(shim.info.machine));
		}
		from->shims[i] = source;
	}
	return CTL_OK;
}

/* `build` is "snponly" or "ipxe". iPXE's shim derives the file that it loads from its own name. A
 * distribution's shim always loads the same file, so it can be paired with only one build. */
static int put_build(const struct from *from, const struct signed_arch *arch, const char *build,
	const struct program *shim)
{
	bool is_default = strcmp(build, "snponly") == 0;
	char path[FROM_NAME_BYTES];
	struct program ipxe;
	int result;

	snprintf(path, sizeof path, "%s.efi", build);
	if (!name_released(from, arch->directory, path, &ipxe))
		return CTL_OK;
	result = read_program(from->ctl, &ipxe, arch->machine);
	if (result != CTL_OK)
		return result;
	snprintf(path, sizeof path, "%s%s.efi", build, arch->suffix);
	put(from->gathering, path, ipxe.source);
	snprintf(path, sizeof path, "%s%s-shim.efi", build, arch->suffix);
	if (is_default || shim->info.is_ipxe_shim)
		put(from->gathering, path, shim->source);
	if (!is_default || shim->info.is_ipxe_shim)
		return CTL_OK;
	if (find_path(from->gathering, shim->info.second_stage) != NULL) {
		return ctl_fail(from->ctl, CTL_USAGE,
			"the shims of two architectures both load %s; use iPXE's own shim for one",
			shim->info.second_stage);
	}
	put(from->gathering, shim->info.second_stage, ipxe.source);
	ctl_hint(from->ctl, "%s is not iPXE's shim and loads %s, so iPXE also gets that name",
		shim->shown, shim->info.second_stage);
	return CTL_OK;
}

static int put_arch(const struct from *from, const struct signed_arch *arch, const char *given_shim)
{
	struct program shim;
	int result;

	if (given_shim != NULL) {
		name_given(given_shim, &shim);
	} else if (!name_released(from, arch->directory, arch->shim, &shim)) {
		return ctl_fail(from->ctl, CTL_USAGE,
			"%s has no %s/%s; name a shim with --shim FILE", from->given,
			arch->directory, arch->shim);
	}
	result = read_shim(from->ctl, &shim, arch->machine);
	if (result == CTL_OK)
		result = put_build(from, arch, "snponly", &shim);
	return result == CTL_OK ? put_build(from, arch, "ipxe", &shim) : result;
}

static int put_signed(const struct from *from)
{
	struct program ipxe;
	size_t found = 0;
	int result = CTL_OK;

	for (size_t i = 0; i < ARRAY_COUNT(signed_archs) && result == CTL_OK; i++) {
		if (name_released(from, signed_archs[i].directory, "snponly.efi", &ipxe)) {
			result = put_arch(from, &signed_archs[i], from->shims[i]);
			found++;
		}
	}
	if (found == 0) {
		return ctl_fail(from->ctl, CTL_USAGE,
			"%s has no x86_64-sb/snponly.efi; use ipxeboot.tar.gz of iPXE 2.0.0 or "
			"newer, or its unpacked directory",
			from->given);
	}
	return result;
}

static int put_unsigned(const struct from *from)
{
	static const char *const needed[] = {"undionly.kpxe", "snponly.efi"};
	char source[PATH_MAX + FROM_NAME_BYTES];

	for (size_t i = 0; i < ARRAY_COUNT(unsigned_files); i++) {
		snprintf(source, sizeof source, "%s/%.40s", from->top, unsigned_files[i].source);
		if (find_path(from->gathering, unsigned_files[i].path) == NULL &&
			file_is_regular(source))
			put(from->gathering, unsigned_files[i].path, source);
	}
	for (size_t i = 0; i < ARRAY_COUNT(needed); i++) {
		if (find_path(from->gathering, needed[i]) == NULL) {
			return ctl_fail(from->ctl, CTL_NOT_FOUND,
				"%s has no %s for x86 machines; use the whole ipxeboot.tar.gz, or "
				"install iPXE on this host",
				from->given, needed[i]);
		}
	}
	return CTL_OK;
}

/* `top` is the unpacked ipxeboot.tar.gz, or its directory ipxeboot. Reads --from and --shim. The list
 * may hold the files of the package ipxe: its BIOS programs stay, and its UEFI programs are replaced. */
static int loaders_from_ipxe(const struct ctl *ctl, const struct invocation *in, const char *top,
	struct gathering *gathering)
{
	struct from from = {.ctl = ctl, .given = command_text(in, "from"), .gathering = gathering};
	struct stat st;
	int result;

	snprintf(from.top, sizeof from.top, "%.4000s/ipxeboot", top);
	if (stat(from.top, &st) != 0)
		snprintf(from.top, sizeof from.top, "%s", top);
	result = sort_shims(&from, in);
	if (result == CTL_OK)
		result = put_signed(&from);
	return result == CTL_OK ? put_unsigned(&from) : result;
}

/* ---- wimboot */

static bool contains(const char *source, const char *text)
{
	size_t bytes;
	char *data;
	bool is_found;

	if (file_read(source, EFI_FILE_MAX, &data, &bytes) != 0)
		return false;
	is_found = memmem(data, bytes, text, strlen(text)) != NULL;
	free(data);
	return is_found;
}

/* The x86-64 build is both an EFI program and a BIOS kernel. */
static int loaders_from_wimboot(
	const struct ctl *ctl, const char *source, struct gathering *gathering)
{
	struct program wimboot;
	int result;

	name_given(source, &wimboot);
	result = read_program(ctl, &wimboot, PE_MACHINE_X64);
	if (result == CTL_OK && !contains(source, "wimboot")) {
		return ctl_fail(ctl, CTL_USAGE,
			"%s is not wimboot; download it from https://github.com/ipxe/wimboot/releases",
			source);
	}
	if (result == CTL_OK)
		put(gathering, "wimboot", source);
	return result;
}

static void add(struct gathering *gathering, const char *path, const char *source)
{
	struct stat st;

	if (stat(source, &st) == 0 && S_ISREG(st.st_mode) && find_path(gathering, path) == NULL)
		image_files_add(
			&gathering->files, &gathering->count, path, source, (uint64_t)st.st_size);
}

static void add_pattern(struct gathering *gathering, const char *pattern)
{
	glob_t found;

	if (glob(pattern, 0, NULL, &found) == 0) {
		for (size_t i = 0; i < found.gl_pathc; i++)
			add(gathering, basename(found.gl_pathv[i]), found.gl_pathv[i]);
		globfree(&found);
	}
}

static void gather(const struct loader_image *image, struct gathering *ret_gathering)
{
	memset(ret_gathering, 0, sizeof *ret_gathering);
	struct strbuf packages = strbuf_over(ret_gathering->packages, LOADERS_PACKAGES_MAX);
	for (size_t i = 0; i < image->file_count; i++) {
		const struct loader_file *file = &image->files[i];
		char source[PATH_MAX];

		if (file->source == NULL)
			continue;
		if (loader_file_locate(file, source)) {
			if (strchr(file->source, '*') != NULL)
				add_pattern(ret_gathering, source);
			else
				add(ret_gathering, file->path, source);
		}
		if (!file->optional && find_path(ret_gathering, file->path) == NULL &&
			strstr(packages.text, file->package) == NULL)
			strbuf_printf(&packages, " %s", file->package);
	}
}

/* ---- pushing */

/* Download the EFI programs of the image's current version, if it has one. */
static int read_current(struct ctl *ctl, const char *name, struct efi_set *set)
{
	struct image_lists lists;
	struct efi_image image;
	int result = image_lists_load_one(ctl, name, &lists);

	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, "", &lists.members);
	if (result == CTL_OK && efi_image_find(ctl, &lists, name, &image))
		efi_set_fetch_all(set, &image);
	return result;
}

/* Returns true if one of the programs is a shim. */
static bool read_gathered(const char *name, const struct gathering *gathering, struct efi_set *set)
{
	bool has_shim = false;
	struct pe_info info;

	for (size_t i = 0; i < gathering->count; i++) {
		const struct image_file_at *file = &gathering->files[i];
		if (efi_is_loader_name(file->path) && efi_read_file(file->source, &info) == 0) {
			efi_set_add(set, name, file->path, &info);
			has_shim = has_shim || info.kind == PE_SHIM;
		}
	}
	return has_shim;
}

static int push_and_report(struct ctl *ctl, const char *name, struct gathering *gathering)
{
	struct efi_set before = {0}, set = {0};
	struct findings list = {0};
	int result = CTL_OK;

	image_files_sort(gathering->files, gathering->count);
	if (read_gathered(name, gathering, &set))
		result = read_current(ctl, name, &before);
	efi_report_loaders(&set, &list);
	efi_report_rise(&before, &set, &list);
	for (size_t i = 0; i < list.count && result == CTL_OK; i++)
		if (harm_is_code(list.item[i].diag.code))
			result = (int)ctl_confirm_as(ctl, DIAG_AS(&list.item[i].diag));
	if (result == CTL_OK)
		result = image_push_list(ctl, name, gathering->files, gathering->count, NULL, NULL);
	if (result == CTL_OK) {
		if (list.count > 0)
			finding_add(&list, FINDING_NOTE, EFI_REPORT_WHAT, CODE(efi_unverified),
				EFI_REPORT_CAVEAT);
		efi_report_print(ctl, &list);
	}
	finding_clear(&list);
	efi_set_fini(&set);
	efi_set_fini(&before);
	return result;
}

/* ---- from packages */

/* asked: by its name, so that it must be possible. */
static int add_image(struct ctl *ctl, const struct loader_image *image, bool asked, size_t *made)
{
	struct gathering gathering;
	int result = CTL_OK;

	gather(image, &gathering);
	if (gathering.packages[0] != '\0' && asked) {
		result = ctl_fail(ctl, CTL_NOT_FOUND,
			"image %s needs files that are not installed on this host; install %s "
			"(packages in Debian and Ubuntu:%s)",
			image->name, image->name, gathering.packages);
	} else if (gathering.packages[0] != '\0') {
		ctl_note(ctl,
			"left out: %s (%s); to add it, first install it (packages in Debian and Ubuntu:%s)",
			image->name, image->help, gathering.packages);
	} else {
		result = push_and_report(ctl, image->name, &gathering);
		*made += result == CTL_OK;
	}
	image_files_free_list(gathering.files, gathering.count);
	return result;
}

/* Does the current version have a file that only --from provides? */
static bool is_from_release(
	const struct ctl *ctl, struct image_lists *lists, const struct loader_image *image)
{
	struct efi_image current;

	if (!efi_image_find(ctl, lists, image->name, &current))
		return false;
	for (size_t i = 0; i < image->file_count; i++)
		if (image->files[i].source == NULL &&
			warning_find_file(current.version, image->files[i].path) != NULL)
			return true;
	return false;
}

static bool is_packaged(const struct loader_image *image)
{
	return image->files[0].source != NULL;
}

/* Replacing signed iPXE with the package's would stop all machines with Secure Boot. */
static int add_installed(struct ctl *ctl)
{
	const struct loader_image *image;
	struct image_lists lists;
	size_t made = 0;
	int result = image_lists_load(ctl, &lists);

	for (size_t i = 0; result == CTL_OK && (image = loader_image_at(i)) != NULL; i++) {
		if (!is_packaged(image))
			continue;
		if (is_from_release(ctl, &lists, image)) {
			ctl_advise(ctl, CTL_PLAIN, CODE(image_kept__signed, image->name),
				"kept: %s, which is a signed release", image->name);
			made++;
		} else {
			result = add_image(ctl, image, false, &made);
		}
	}
	if (result == CTL_OK && made == 0) {
		result = ctl_fail(ctl, CTL_NOT_FOUND,
			"none of these packages is installed on this host; nothing was pushed");
	}
	return result;
}

/* ---- from a release */

static int add_release(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0], *from = command_text(in, "from");
	struct image_source source = {0};
	struct gathering gathering;
	int result;

	gather(loader_image_find(name), &gathering);
	if (strcmp(name, "wimboot") == 0) {
		result = loaders_from_wimboot(ctl, from, &gathering);
	} else {
		result = image_source_open(ctl, from, IMAGE_UNPACK_BY_CONTENT, &source);
		if (result == CTL_OK)
			result = loaders_from_ipxe(ctl, in, source.path, &gathering);
	}
	if (result == CTL_OK)
		result = push_and_report(ctl, name, &gathering);
	image_source_close(&source);
	image_files_free_list(gathering.files, gathering.count);
	return result;
}

static int check_usage(const struct ctl *ctl, const struct invocation *in)
{
	const char *only = in->arg_count == 1 ? in->args[0] : "";
	bool has_from = command_text(in, "from") != NULL;

	for (size_t i = 0; i < in->arg_count; i++) {
		const struct loader_image *image = loader_image_find(in->args[i]);
		if (image == NULL) {
			return ctl_fail(ctl, CTL_USAGE,
				"unknown boot loader '%s'; use one of: ipxe, grub, shim, "
				"pxelinux, memtest, wimboot",
				in->args[i]);
		}
		if (!is_packaged(image) && !has_from) {
			return ctl_fail_as(ctl, CTL_USAGE, CODE(loader_not_packaged, image->name),
				"Debian has no package of %s", image->name);
		}
	}
	if (has_from && strcmp(only, "ipxe") != 0 && strcmp(only, "wimboot") != 0)
		return ctl_fail(ctl, CTL_USAGE, "--from needs exactly one name: ipxe or wimboot");
	if (command_text(in, "shim") != NULL && (!has_from || strcmp(only, "ipxe") != 0)) {
		return ctl_fail(ctl, CTL_USAGE,
			"--shim replaces the shim of iPXE's release: use it with ipxe --from "
			"ipxeboot.tar.gz");
	}
	return CTL_OK;
}

static int cmd_image_add_loaders(struct ctl *ctl, const struct invocation *in)
{
	size_t made = 0;
	int result = check_usage(ctl, in);

	if (result != CTL_OK)
		return result;
	if (command_text(in, "from") != NULL)
		return add_release(ctl, in);
	if (in->arg_count == 0)
		return add_installed(ctl);
	for (size_t i = 0; i < in->arg_count && result == CTL_OK; i++)
		result = add_image(ctl, loader_image_find(in->args[i]), true, &made);
	return result;
}

static const struct command_option loaders_options[] = {
	{"from", "FILE|DIR", false,
		"for ipxe: ipxeboot.tar.gz of iPXE's signed release, or its directory; for "
		"wimboot: the program"},
	{"shim", "FILE", true, "with ipxe --from: use this shim instead of the release's"},
};

const struct command loaders_commands[] = {
	{"image", "add-loaders", "[ipxe|grub|shim|pxelinux|memtest|wimboot ...]", 0,
		COMMAND_ARGS_MAX, "create images from the boot loaders installed on this host",
		"The portable packages include them. Otherwise they come from this host's packages, "
		"which in Debian and Ubuntu are ipxe, grub-efi-amd64-signed, shim-signed, pxelinux, "
		"syslinux-common and memtest86+. Without names, all installed boot loaders are "
		"added. Debian packages neither signed iPXE, which Secure Boot needs, nor wimboot: "
		"download them and use --from.\n\n"
		"The command prints the signers and SBAT generations of each EFI program, and "
		"warns if machines with Secure Boot will refuse it. It does not verify signatures.",
		"  pxectl image add-loaders ipxe\n"
		"  pxectl image add-loaders ipxe --from ./ipxeboot.tar.gz\n"
		"  pxectl image add-loaders wimboot --from ./wimboot",
		OPTIONS(loaders_options), cmd_image_add_loaders},
	{0},
};

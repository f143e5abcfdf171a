#include "ctl/image/loaders_from.h"

#include "ctl/image/efi/efi_set.h"
#include "proto/base/file.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>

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

struct from {
	const struct ctl *ctl;
	const char *given; /* --from, for messages */
	char top[PATH_MAX];
	const char *shims[ARRAY_COUNT(signed_archs)]; /* --shim; NULL: the release's */
	struct image_file_at **files;
	size_t *count;
};

/* A file, and how messages name it. */
struct program {
	char source[PATH_MAX + FROM_NAME_BYTES], shown[PATH_MAX + FROM_NAME_BYTES];
	struct pe_info info;
};

static bool is_file(const char *source)
{
	struct stat st;

	return stat(source, &st) == 0 && S_ISREG(st.st_mode);
}

static struct image_file_at *find_path(const struct from *from, const char *path)
{
	for (size_t i = 0; i < *from->count; i++)
		if (strcmp((*from->files)[i].path, path) == 0)
			return &(*from->files)[i];
	return NULL;
}

/* Replaces a file with the same path. */
static void put(const struct from *from, const char *path, const char *source)
{
	struct image_file_at *old = find_path(from, path);
	struct stat st;

	if (old != NULL) {
		free(old->path);
		free(old->source);
		*old = (*from->files)[--*from->count];
	}
	image_files_add(from->files, from->count, path, source,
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
	return is_file(program->source);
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
	put(from, path, ipxe.source);
	snprintf(path, sizeof path, "%s%s-shim.efi", build, arch->suffix);
	if (is_default || shim->info.is_ipxe_shim)
		put(from, path, shim->source);
	if (!is_default || shim->info.is_ipxe_shim)
		return CTL_OK;
	if (find_path(from, shim->info.second_stage) != NULL) {
		return ctl_fail(from->ctl, CTL_USAGE,
			"the shims of two architectures both load %s; use iPXE's own shim for one",
			shim->info.second_stage);
	}
	put(from, shim->info.second_stage, ipxe.source);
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
		if (find_path(from, unsigned_files[i].path) == NULL && is_file(source))
			put(from, unsigned_files[i].path, source);
	}
	for (size_t i = 0; i < ARRAY_COUNT(needed); i++) {
		if (find_path(from, needed[i]) == NULL) {
			return ctl_fail(from->ctl, CTL_NOT_FOUND,
				"%s has no %s for x86 machines; use the whole ipxeboot.tar.gz, or "
				"install iPXE on this host",
				from->given, needed[i]);
		}
	}
	return CTL_OK;
}

int loaders_from_ipxe(const struct ctl *ctl, const struct invocation *in, const char *top,
	struct image_file_at **files, size_t *count)
{
	struct from from = {.ctl = ctl, .given = command_text(in, "from"), .files = files};
	struct stat st;
	int result;

	from.count = count;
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
int loaders_from_wimboot(
	const struct ctl *ctl, const char *source, struct image_file_at **files, size_t *count)
{
	struct from from = {.ctl = ctl, .files = files};
	struct program wimboot;
	int result;

	from.count = count;
	name_given(source, &wimboot);
	result = read_program(ctl, &wimboot, PE_MACHINE_X64);
	if (result == CTL_OK && !contains(source, "wimboot")) {
		return ctl_fail(ctl, CTL_USAGE,
			"%s is not wimboot; download it from https://github.com/ipxe/wimboot/releases",
			source);
	}
	if (result == CTL_OK)
		put(&from, "wimboot", source);
	return result;
}

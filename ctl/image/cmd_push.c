/* image push and image add. */

#include "ctl/cli/command.h"
#include "ctl/image/download/checksum.h"
#include "ctl/image/download/checksum_option.h"
#include "ctl/image/download/fetch_file.h"
#include "ctl/image/download/fetch_proxy.h"
#include "ctl/image/media/disc_whole.h"
#include "ctl/image/media/image_hash.h"
#include "ctl/image/named/named.h"
#include "ctl/image/root/files_image.h"
#include "ctl/image/root/root_facts.h"
#include "ctl/image/root/root_image.h"
#include "ctl/image/transfer/disk_image.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/image/transfer/image_system.h"
#include "ctl/object/edit.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/boot.h"

#include <errno.h>
#include <string.h>

/* Validates the name and the options. */
static int cmd_push_check(const struct ctl *ctl, const struct invocation *in)
{
	if (command_flag(in, "keep-iso") && command_flag(in, "as-file")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--keep-iso stores the ISO with its unpacked files, --as-file stores it "
			"alone: use one of them");
	}
	if (command_flag(in, "disk") &&
		(in->arg_count > 2 || command_flag(in, "keep-iso") || command_flag(in, "as-file") ||
			command_text(in, "only") != NULL))
		return ctl_fail(ctl, CTL_USAGE,
			"--disk takes exactly one file, and no --only, --as-file or --keep-iso");
	if (command_flag(in, "detect") &&
		(command_flag(in, "as-file") || command_text(in, "only") != NULL))
		return ctl_fail_field(ctl, "detect", CTL_USAGE,
			"--detect cannot be used with --as-file or --only, which choose the files themselves");
	return edit_check_name(ctl, "image", in->args[0]);
}

/* For an ISO that is stored by itself, as profiles with a plain ISO use it. */
static void note_firmware(const struct ctl *ctl, const struct image_file_at *file)
{
	struct el_torito disc = disc_whole_catalogue(file->source);
	char supported[EL_TORITO_TEXT_BYTES];

	if (el_torito_text(&disc, supported)[0] != '\0')
		ctl_hint(ctl, "%s boots on: %s", file->path, supported);
	else if (disc.is_iso)
		ctl_hint(ctl, "%s is not a bootable disc", file->path);
	if (disc.bios == EL_TORITO_BIOS_EMULATED)
		ctl_advise(ctl, CTL_HINT, CODE(loader_missing__memdisk),
			"on bios it requires MEMDISK, which is in the image pxelinux");
}

/* With --only the operator has chosen the files, so the ISO is not added unasked. */
static int push_set(struct ctl *ctl, const struct invocation *in, struct image_set *set,
	struct image_live *live)
{
	bool keeps_iso = command_flag(in, "keep-iso");
	const bool detects = command_flag(in, "detect");
	struct image_system system = image_system_of(ctl, in->args[0], set, keeps_iso || detects);
	int result = CTL_OK;

	if (detects && system.json == NULL && image_set_iso(set) != NULL)
		keeps_iso = true;
	if (!keeps_iso && system.needs_iso && image_set_iso(set) != NULL &&
		command_text(in, "only") == NULL) {
		ctl_note(
			ctl, "this installer loads its whole ISO, so it is kept as " IMAGE_SET_ISO);
		keeps_iso = true;
	}
	if (keeps_iso)
		result = image_set_keep_iso(ctl, set);
	if (result == CTL_OK && live != NULL)
		result = image_push_live(
			ctl, in->args[0], set->files, set->file_count, system.json, live);
	else if (result == CTL_OK)
		result = image_push_list(
			ctl, in->args[0], set->files, set->file_count, system.json, NULL);
	if (result == CTL_OK && !ctl->quiet) {
		image_system_print(ctl, &system);
		if (set->file_count == 1)
			note_firmware(ctl, set->files);
	}
	image_system_fini(&system);
	return result;
}

/* An archive has been unpacked, so this also finds a disk image that is its only file. */
static bool is_disk_image(const struct image_set *set)
{
	return set->file_count == 1 && image_set_iso(set) == NULL &&
	       disk_image_is(set->files[0].source);
}

static int push_sources(struct ctl *ctl, const struct invocation *in, const char *const *paths,
	bool are_downloads, struct image_live *live)
{
	const bool by_content =
		are_downloads || command_flag(in, "keep-iso") || command_flag(in, "detect");
	enum image_unpack unpack = by_content ? IMAGE_UNPACK_BY_CONTENT : IMAGE_UNPACK_BY_NAME;
	const char *patterns[COMMAND_GIVEN_MAX], *pattern;
	size_t pattern_count = 0, iterator = 0;
	struct image_set set = {.has_downloads = are_downloads};
	int result = CTL_OK;

	if (command_flag(in, "disk"))
		return disk_image_push(ctl, in->args[0], paths[0], NULL);
	if (command_flag(in, "as-file"))
		unpack = IMAGE_UNPACK_NEVER;
	while ((pattern = command_next(in, "only", &iterator)) != NULL)
		patterns[pattern_count++] = pattern;
	for (size_t i = 0; i + 1 < in->arg_count && result == CTL_OK; i++)
		result = image_set_add(ctl, &set, paths[i], unpack, patterns, pattern_count);
	if (result == CTL_OK && command_flag(in, "detect") && is_disk_image(&set))
		result = disk_image_push(ctl, in->args[0], set.files[0].source, NULL);
	else if (result == CTL_OK)
		result = push_set(ctl, in, &set, live);
	image_set_fini(&set);
	return result;
}

static bool has_directory(const char *const *paths, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (file_is_directory(paths[i]))
			return true;
	return false;
}

static int push_files(struct ctl *ctl, const struct invocation *in, const char *path)
{
	static const char *const others[] = {"only", "as-file", "keep-iso", "disk", "root"};
	bool is_alone = in->arg_count == 2;
	struct root_image image;

	for (size_t i = 0; i < ARRAY_COUNT(others); i++)
		is_alone &= !command_flag(in, others[i]);
	if (!is_alone)
		return ctl_fail(ctl, CTL_USAGE,
			"an image of files (--files) comes from one whole directory or tar archive: remove the other sources and options");
	int result = files_image_make(ctl, path, &image);

	if (result == CTL_OK)
		result = image_push_list(
			ctl, in->args[0], image.files, image.file_count, NULL, NULL);
	root_image_fini(&image);
	return result;
}

/* Pushes `paths`, one for each argument after the name. A download is unpacked even if its name does
 * not say that it is an archive. */
static int cmd_push_paths(
	struct ctl *ctl, const struct invocation *in, const char *const *paths, bool are_downloads)
{
	struct image_live live = {.tries = 0};
	bool is_files = command_flag(in, "files");
	const int failure = files_image_is_implied(ctl, in->args[0], paths[0], &is_files);

	if (failure != CTL_OK || is_files)
		return failure != CTL_OK ? failure : push_files(ctl, in, paths[0]);
	if (command_flag(in, "disk") || !has_directory(paths, in->arg_count - 1))
		return push_sources(ctl, in, paths, are_downloads, NULL);
	for (;;) {
		image_live_begin(ctl, in->args[0], &live);
		const int result = push_sources(ctl, in, paths, are_downloads, &live);

		if (result == CTL_OK && live.unfinished[0] != '\0')
			return ctl_fail(ctl, CTL_CONFLICT,
				"only the complete files were published; push again when %s is no longer being written",
				live.unfinished);
		if (!live.wants_retry)
			return result;
		ctl_note(ctl, "%s meanwhile; reading the files again",
			live.wants_listing ? "the directory has changed"
					   : "another push was accepted");
	}
}

/* A root file system of diskless machines. */
static int push_root(struct ctl *ctl, const struct invocation *in)
{
	const struct root_wanted wanted = {
		.kernel = command_text(in, "kernel"), .initrd = command_text(in, "initrd")};
	struct root_image image;
	int result;

	if (command_text(in, "only") != NULL || command_flag(in, "as-file")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--root pushes the whole tree: remove --only and --as-file");
	}
	if (in->arg_count > 2 || command_flag(in, "keep-iso") || command_flag(in, "disk")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--root requires exactly one directory, tar archive or squashfs file, and "
			"cannot be used with --keep-iso or --disk");
	}
	result = root_image_make(ctl, in->args[1], &wanted, &image);
	if (result == CTL_OK)
		result = image_push_list(
			ctl, in->args[0], image.files, image.file_count, NULL, NULL);
	root_image_fini(&image);
	return result;
}

/* Prints that the file has its checksum, if there is one. */
static void cmd_push_note_verified(
	const struct ctl *ctl, const char *path, const struct checksum *checksum)
{
	if (checksum->kind != CHECKSUM_NONE)
		ctl_note(
			ctl, "%s: %s verified", basename(path), checksum_kind_name(checksum->kind));
}

static int check_is_file(const struct ctl *ctl, const char *path)
{
	const bool is_input = strcmp(path, "-") == 0;
	struct stat st;

	if (!is_input && stat(path, &st) != 0)
		return image_refuse_read(ctl, path, errno);
	if (is_input || !S_ISREG(st.st_mode))
		return ctl_fail(ctl, CTL_USAGE,
			"%s is not a regular file, so it has no checksum; name each file to verify",
			path);
	return CTL_OK;
}

static int verify_source(const struct ctl *ctl, const char *path, const struct checksum *checksum)
{
	char text[FETCH_ERROR_BYTES];
	int error = checksum_verify(checksum, path, path, text, sizeof text);

	if (error != 0)
		return ctl_fail(ctl, error == -EBADMSG ? CTL_REFUSED : CTL_USAGE,
			"%s\n  nothing was pushed", text);
	cmd_push_note_verified(ctl, path, checksum);
	return CTL_OK;
}

static int verify_sources(struct ctl *ctl, const struct invocation *in)
{
	const char *const *paths = in->args + 1;
	const size_t count = in->arg_count - 1;
	struct checksum *checksums = mem_calloc(count, sizeof *checksums);
	const char *list = command_text(in, "checksum");
	int result = fetch_proxy_exempt_nodes(ctl, &list, list != NULL);

	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = check_is_file(ctl, paths[i]);
	if (result == CTL_OK)
		result = checksum_option_read(ctl, in, paths, count, checksums);
	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = verify_source(ctl, paths[i], &checksums[i]);
	free(checksums);
	return result;
}

static int cmd_image_push(struct ctl *ctl, const struct invocation *in)
{
	int result = cmd_push_check(ctl, in);

	ctl->publishing = in;
	if (result == CTL_OK && checksum_option_is_given(in)) {
		result = verify_sources(ctl, in);
		ctl->trusts_content = true;
	}
	bool is_root = command_flag(in, "root");

	if (result == CTL_OK && command_flag(in, "files"))
		return push_files(ctl, in, in->args[1]);
	if (result == CTL_OK && in->arg_count == 2 && !command_flag(in, "disk"))
		result = root_facts_must_pack(ctl, in->args[0], in->args[1], &is_root);
	if (result == CTL_OK && is_root && !command_flag(in, "root"))
		ctl_note(ctl, "image %s is a root file system, so this push implies --root",
			in->args[0]);
	if (result == CTL_OK && is_root)
		return push_root(ctl, in);
	if (result == CTL_OK &&
		(command_text(in, "kernel") != NULL || command_text(in, "initrd") != NULL))
		result = ctl_fail(ctl, CTL_USAGE, "--kernel and --initrd require --root");
	if (result == CTL_OK)
		result = cmd_push_paths(ctl, in, in->args + 1, false);
	return result;
}

#define FILES_OPTION                                                                                                           \
	{                                                                                                                      \
		"files", NULL, false,                                                                                          \
			"files and templates for diskless machines, with their modes, owners and links; later pushes imply it" \
	}

static const struct command_option push_options[] = {
	CHECKSUM_OPTIONS,
	{"only", "PATTERN", true, "only files that match, such as \"*.efi\""},
	PUBLISH_OPTION,
	{"as-file", NULL, false, "keep an ISO image or archive as one file, do not unpack it"},
	{"keep-iso", NULL, false, "also store the whole ISO, as image.iso beside its files"},
	{"disk", NULL, false, "a raw or qcow2 disk image, for pxectl profile add --disk-image"},
	{"detect", NULL, false,
		"imply --disk for a disk image, and --keep-iso for an ISO that no recipe recognises"},
	{"root", NULL, false, "a root file system for diskless machines, packed into one file"},
	FILES_OPTION,
	{"kernel", "PATH", false,
		"with --root: use this kernel from the file system, not the newest"},
	{"initrd", "PATH", false, "with --root: use this initrd from the file system"},
};

const struct command push_commands[] = {
	{"image", "push", "NAME DIR|FILE|ISO|TAR|- ...", 2, COMMAND_ARGS_MAX,
		"upload files as an image, which is replicated to all nodes",
		"ISO images, tar (also .gz .xz .zst .bz2) and zip archives are unpacked first, "
		"in $TMPDIR or /var/tmp. Several sources are combined into one image. Only files "
		"that the cluster does not have yet are sent. The command ends when every "
		"running node has the image; a node without enough disk space reports that, and "
		"serves the files by reading them from the other nodes.\n\n"
		"A root file system (--root) comes from a directory, a tar archive (- reads it "
		"from a pipe) or a finished squashfs file; squashfs-tools must be installed on "
		"this host. Then run: pxectl profile add --root. Later pushes of that image imply --root.",
		"  pxectl image push debian12 ./images/debian12\n"
		"  pxectl image push rescue systemrescue.iso\n"
		"  podman export CONTAINER | pxectl image push rocky9 - --root",
		OPTIONS(push_options), cmd_image_push},
	{0},
};

/* ---- image add: downloads and verifies the file of each URL, and then continues as image push does. */

static int check_urls(const struct ctl *ctl, const char *const *urls, size_t count)
{
	char error[FETCH_ERROR_BYTES];

	for (size_t i = 0; i < count; i++) {
		if (fetch_file_check_url(urls[i], error) != CTL_OK)
			return ctl_fail(ctl, CTL_USAGE, "%s", error);
		if (ARRAY_HAS_TEXT(urls, i, urls[i]))
			return ctl_fail(ctl, CTL_USAGE, "%s is given twice", urls[i]);
	}
	return CTL_OK;
}

/* One download for each URL, with its checksum. */
static int read_arguments(struct ctl *ctl, const struct invocation *in, struct fetch_file *files)
{
	const char *const *urls = in->args + 1;
	const size_t count = in->arg_count - 1;
	struct checksum *checksums = mem_calloc(count, sizeof *checksums);
	int result = check_urls(ctl, urls, count);

	if (result == CTL_OK)
		result = cmd_push_check(ctl, in);
	if (result == CTL_OK)
		result = fetch_proxy_exempt_nodes(ctl, urls, count);
	if (result == CTL_OK)
		result = checksum_option_read(ctl, in, urls, count, checksums);
	for (size_t i = 0; i < count; i++)
		files[i] = (struct fetch_file){.url = urls[i], .checksum = checksums[i]};
	free(checksums);
	return result;
}

static int obtain(const struct ctl *ctl, struct fetch_file *file)
{
	char error[FETCH_ERROR_BYTES];
	int result = fetch_file_get(ctl, file, error);

	if (result == CTL_OK) {
		cmd_push_note_verified(ctl, file->path, &file->checksum);
		return CTL_OK;
	}
	return ctl_fail(ctl, (enum ctl_exit)result, "%s%s", error,
		file->is_mismatch ? "\n  nothing was pushed" : "");
}

static int add_urls(struct ctl *ctl, const struct invocation *in)
{
	size_t count = in->arg_count - 1;
	struct fetch_file *files = mem_calloc(count, sizeof *files);
	const char *paths[COMMAND_ARGS_MAX] = {0};
	int result = read_arguments(ctl, in, files);

	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		result = obtain(ctl, &files[i]);
		paths[i] = files[i].path;
	}
	if (result == CTL_OK) {
		/* A checksum confirms the content, even if that is a web page or empty. */
		ctl->trusts_content = files[0].checksum.kind != CHECKSUM_NONE;
		result = cmd_push_paths(ctl, in, paths, true);
		/* A refused push may have lacked disk space: the next run uses the same files. */
		for (size_t i = 0; i < count; i++)
			files[i].is_discarded = result == CTL_OK || result == CTL_USAGE;
	}
	for (size_t i = 0; i < count; i++)
		fetch_file_close(ctl, &files[i], result);
	free(files);
	return result;
}

static int add_named(struct ctl *ctl, const struct invocation *in)
{
	static const char *const of_urls[] = {
		"checksum", "sha256", "only", "as-file", "keep-iso", "detect", "files"};
	struct named named;

	for (size_t i = 0; i < ARRAY_COUNT(of_urls); i++)
		if (command_flag(in, of_urls[i]))
			return ctl_fail_field(ctl, of_urls[i], CTL_USAGE,
				"--%s applies only to URLs; a system that is named is verified and "
				"stored as its recipe says",
				of_urls[i]);
	int result = named_open(ctl, in, in->args[1],
		command_flag(in, "disk") ? CATALOG_DISK : CATALOG_INSTALLER, &named);

	if (result == CTL_OK)
		result = cmd_push_check(ctl, in);
	if (result == CTL_OK)
		result = named_push(&named, in->args[0]);
	named_close(&named, result);
	return result;
}

static int cmd_image_add(struct ctl *ctl, const struct invocation *in)
{
	ctl->publishing = in;
	for (size_t i = 1; i < in->arg_count; i++)
		if (catalog_is_name(in->args[i]))
			return in->arg_count == 2
				       ? add_named(ctl, in)
				       : ctl_fail(ctl, CTL_USAGE,
						 "%s makes an image by itself: remove the other sources",
						 in->args[i]);
	int result = named_refuse_incomplete(ctl, in, in->args[1], CTL_USAGE);

	if (result == CTL_OK)
		result = named_refuse_mirror(ctl, in);
	return result == CTL_OK ? add_urls(ctl, in) : result;
}

static const struct command_option image_add_options[] = {
	CHECKSUM_OPTIONS,
	{"only", "PATTERN", true, "only files that match, such as \"*.efi\""},
	{"as-file", NULL, false, "keep an ISO image or archive as one file, do not unpack it"},
	{"keep-iso", NULL, false, "also store the whole ISO, as image.iso beside its files"},
	{"disk", NULL, false, "a raw or qcow2 disk image, for pxectl profile add --disk-image"},
	{"detect", NULL, false,
		"imply --disk for a disk image, and --keep-iso for an ISO that no recipe recognises"},
	FILES_OPTION,
	NAMED_MIRROR_OPTION,
	PUBLISH_OPTION,
};

const struct command image_add_commands[] = {
	{"image", "add", "NAME SYSTEM|URL ...", 2, COMMAND_ARGS_MAX,
		"download a system by its name, or files from HTTP servers, as an image",
		"A system, such as debian:13, is verified against its publisher's checksums; pxectl system list "
		"shows the names. Repeat the command to get a newer file.\n\n"
		"Several URLs, such as a kernel and its initrd, are combined into one image. ISO "
		"images, tar and zip archives are recognised by their content and unpacked.\n\n"
		"The next run resumes an interrupted download; the partial file is kept in "
		"~/.cache/pxectl.",
		"  pxectl image add debian-13 debian:13\n"
		"  pxectl image add rescue https://example.org/rescue.iso",
		OPTIONS(image_add_options), cmd_image_add},
	{0},
};

#include "ctl/image/windows/winpe_image.h"

#include "ctl/cli/ctl.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/efi/pe_imports.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/object/image_ref.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/object.h"
#include "proto/host/process.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* Windows image (WIM) files, read and written by the program wimlib-imagex.
 *
 * Blocks on the disk. Functions return CTL_OK, or an exit code after printing the error. Names
 * inside a WIM are compared without regard to case.
 */

/* Texts are "" if the file does not state them. */
struct wim_image {
	char name[256], arch[32], language[32];
	uint64_t total_bytes, hard_link_bytes; /* 0: not stated. The first includes the second. */
};

struct wim_info {
	struct wim_image *images; /* heap; images[0] has the index 1 */
	size_t count;
	unsigned boot_index; /* 0: none */
};

#define WIM_TOOL   "wimlib-imagex"
#define WIM_SYSTEM "/Windows/System32"
#define WORDS(...) ((const char *const[]){WIM_TOOL, __VA_ARGS__, NULL})

/* ---- running the program */

/* `file` names the subject in an error. On success, *ret_output is heap memory. */
static int run(const struct ctl *ctl, const char *file, const char *const *words, char **ret_output,
	size_t *ret_bytes)
{
	int code = process_run(
		words, PROCESS_WORDS("WIMLIB_IMAGEX_IGNORE_CASE=1"), ret_output, ret_bytes);

	if (code < 0 && code != -EFBIG) {
		return ctl_fail(ctl, CTL_REFUSED,
			"cannot start " WIM_TOOL ", which reads Windows media: %s. Install the "
			"package wimtools",
			strerror(-code));
	}
	return code == 0 ? CTL_OK
			 : ctl_fail(ctl, CTL_REFUSED, WIM_TOOL " %s failed on %s", words[1],
				   basename(file));
}

static int run_quietly(const struct ctl *ctl, const char *file, const char *const *words)
{
	return run(ctl, file, words, NULL, NULL);
}

/* Is wimlib-imagex installed? */
static int wim_file_check_tool(const struct ctl *ctl)
{
	return run_quietly(ctl, "this host", WORDS("--version"));
}

/* ---- the list of images */

/* The value of a line "KEY   VALUE"; NULL if the line has another key. */
static const char *value_of(const char *line, const char *key)
{
	size_t bytes = strlen(key);

	return strncmp(line, key, bytes) == 0 ? line + bytes + strspn(line + bytes, " ") : NULL;
}

static void take_text(const char *line, const char *key, char *field, size_t field_bytes)
{
	const char *value = value_of(line, key);

	if (value != NULL)
		snprintf(field, field_bytes, "%s", value);
}

static void take_number(const char *line, const char *key, uint64_t *field)
{
	const char *value = value_of(line, key);

	if (value != NULL)
		*field = strtoull(value, NULL, 10);
}

static void take_line(const char *line, struct wim_info *info)
{
	const char *boot = value_of(line, "Boot Index:"), *index = value_of(line, "Index:");
	struct wim_image *image;

	if (index != NULL && strtoul(index, NULL, 10) == info->count + 1)
		ARRAY_PUSH(info->images, info->count, (struct wim_image){.name = ""});
	if (info->count == 0) {
		if (boot != NULL)
			info->boot_index = (unsigned)strtoul(boot, NULL, 10);
		return;
	}
	image = &info->images[info->count - 1];
	take_text(line, "Name:", image->name, sizeof image->name);
	take_text(line, "Architecture:", image->arch, sizeof image->arch);
	take_text(line, "Default Language:", image->language, sizeof image->language);
	take_number(line, "Total Bytes:", &image->total_bytes);
	take_number(line, "Hard Link Bytes:", &image->hard_link_bytes);
}

/* On success there is at least one image. The caller frees ret_info->images in every case. */
static int wim_file_info(const struct ctl *ctl, const char *wim, struct wim_info *ret_info)
{
	char *output = NULL, *rest;
	size_t bytes;
	int result = run(ctl, wim, WORDS("info", wim), &output, &bytes);

	*ret_info = (struct wim_info){0};
	if (result != CTL_OK)
		return result;
	for (rest = output; rest != NULL;)
		take_line(strsep(&rest, "\r\n"), ret_info);
	free(output);
	return ret_info->count > 0
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_REFUSED, "%s contains no image", basename(wim));
}

/* ---- files */

/* The paths below \Windows\System32 of an image, for wim_file_lists(); heap. */
static int wim_file_list_system(
	const struct ctl *ctl, const char *wim, unsigned index, char **ret_list)
{
	char number[16];
	size_t bytes;

	snprintf(number, sizeof number, "%u", index);
	return run(ctl, wim, WORDS("dir", wim, number, "--path", (WIM_SYSTEM)), ret_list, &bytes);
}

/* Is \Windows\System32\NAME in that list? */
static bool wim_file_lists(const char *list, const char *name)
{
	char line[300];

	snprintf(line, sizeof line, "\n" WIM_SYSTEM "/%.255s\n", name);
	return strcasestr(list, line) != NULL;
}

/* The content of \Windows\System32\NAME; heap. */
static int wim_file_read_system(const struct ctl *ctl, const char *wim, unsigned index,
	const char *name, char **ret_data, size_t *ret_bytes)
{
	char number[16], path[300];

	snprintf(number, sizeof number, "%u", index);
	snprintf(path, sizeof path, WIM_SYSTEM "/%.255s", name);
	return run(ctl, wim, WORDS("extract", wim, number, path, "--to-stdout", "--no-globs"),
		ret_data, ret_bytes);
}

/* Creates a WIM with one image. */
static int wim_file_capture(const struct ctl *ctl, const char *directory, const char *wim)
{
	return run_quietly(ctl, directory, WORDS("capture", directory, wim, "--compress=XPRESS"));
}

#define WINPE_SUFFIX  "-winpe"
#define WINPE_BOOT    "sources/boot.wim"
#define WINPE_INSTALL "sources/install.wim|sources/install.esd"

/* ---- the files that Windows PE needs in order to install Windows.
 *
 *   winpe/curl.exe, winpe/NAME.dll   from install.wim, because Windows PE has no HTTP client
 *   winpe/medium.ini                 path, size, language and editions of install.wim, and the room that each needs
 *   winpe/drivers.bin                a WIM of drivers; wimboot would boot a file named *.wim
 *
 * Blocks on the disk and the network. Functions return CTL_OK, or an exit code after printing the
 * error.
 */

#define WINPE_FILES_DIRECTORY "winpe/"
#define WINPE_FILES_MEDIUM    WINPE_FILES_DIRECTORY "medium.ini"
#define WINPE_FILES_DRIVERS   WINPE_FILES_DIRECTORY "drivers.bin"

/* A profile's initrds, less medium.ini and drivers.bin. */
#define WINPE_PROGRAMS_MAX (RULE_INITRDS_MAX - 2)
/* Windows PE can write 512 MiB to its RAM disk, and holds up to three copies of a driver. */
#define WINPE_DRIVERS_BYTES_MAX ((uint64_t)150 << 20)

static int write_file(
	const struct ctl *ctl, const char *root, const char *path, const void *data, size_t bytes)
{
	char *full = mem_printf("%s/%s", root, path), error[400];
	int err = file_replace(full, 0644, data, bytes, error, sizeof error);

	free(full);
	return err == 0 ? CTL_OK : ctl_fail(ctl, CTL_REFUSED, "%s", error);
}

/* ---- curl.exe and its DLLs */

struct programs {
	const struct ctl *ctl;
	const char *root, *install;
	char *in_boot, *in_install; /* lists of System32; heap */
	char name[WINPE_PROGRAMS_MAX][PE_IMPORTS_NAME_BYTES];
	size_t count;
};

/* API sets are names that the loader maps to other DLLs. */
static bool is_provided(const struct programs *programs, const char *name)
{
	for (size_t i = 0; i < programs->count; i++)
		if (strcasecmp(programs->name[i], name) == 0)
			return true;
	return strncasecmp(name, "api-", 4) == 0 || strncasecmp(name, "ext-", 4) == 0 ||
	       wim_file_lists(programs->in_boot, name);
}

static int queue(struct programs *programs, const char *name)
{
	if (!wim_file_lists(programs->in_install, name))
		return ctl_fail(programs->ctl, CTL_NOT_FOUND,
			"%s has no \\Windows\\System32\\%s, which Windows PE needs for the download. "
			"Use the medium of Windows 10 1803, Server 2019 or newer",
			basename(programs->install), name);
	if (programs->count == WINPE_PROGRAMS_MAX)
		return ctl_fail(programs->ctl, CTL_REFUSED,
			"curl.exe needs more than %d DLLs that boot.wim lacks. Use boot.wim and %s of "
			"the same release",
			WINPE_PROGRAMS_MAX - 1, basename(programs->install));
	snprintf(programs->name[programs->count++], PE_IMPORTS_NAME_BYTES, "%s", name);
	return CTL_OK;
}

/* Extracts one program, and queues the DLLs that it needs. All editions have the same ones. */
static int extract_program(struct programs *programs, const char *name)
{
	char *data = NULL, path[sizeof WINPE_FILES_DIRECTORY + PE_IMPORTS_NAME_BYTES];
	struct pe_imports imports = {.count = 0};
	size_t bytes = 0;
	int result = wim_file_read_system(programs->ctl, programs->install, 1, name, &data, &bytes);

	if (result == CTL_OK && !pe_imports_read((const uint8_t *)data, bytes, &imports))
		result = ctl_fail(programs->ctl, CTL_REFUSED,
			"%s in %s is not a 64-bit Windows program", name,
			basename(programs->install));
	for (size_t i = 0; result == CTL_OK && i < imports.count; i++)
		if (!is_provided(programs, imports.name[i]))
			result = queue(programs, imports.name[i]);
	snprintf(path, sizeof path, WINPE_FILES_DIRECTORY "%.127s", name);
	if (result == CTL_OK)
		result = write_file(programs->ctl, programs->root, path, data, bytes);
	free(data);
	return result;
}

static int extract_curl(const struct ctl *ctl, const char *root, const char *install)
{
	struct programs programs = {.ctl = ctl, .root = root, .install = install};
	char *boot = mem_printf("%s/sources/boot.wim", root);
	struct wim_info info;
	int result = wim_file_info(ctl, boot, &info);

	if (result == CTL_OK && info.boot_index == 0)
		result = ctl_fail(ctl, CTL_REFUSED,
			"boot.wim has no bootable image. Push the unchanged medium");
	if (result == CTL_OK)
		result = wim_file_list_system(ctl, boot, info.boot_index, &programs.in_boot);
	if (result == CTL_OK)
		result = wim_file_list_system(ctl, install, 1, &programs.in_install);
	if (result == CTL_OK && !is_provided(&programs, "curl.exe"))
		result = queue(&programs, "curl.exe");
	for (size_t i = 0; result == CTL_OK && i < programs.count; i++)
		result = extract_program(&programs, programs.name[i]);
	free(programs.in_install);
	free(programs.in_boot);
	free(info.images);
	free(boot);
	return result;
}

/* ---- medium.ini */

/* The disk holds the WIM file while its image is unpacked. Windows has gigabytes of hard links, so a total
 * says nothing unless their share is stated. */
static uint64_t least_disk_bytes(const struct wim_image *image, uint64_t wim_bytes)
{
	const bool is_known =
		image->hard_link_bytes > 0 && image->hard_link_bytes < image->total_bytes;

	return wim_bytes + (is_known ? image->total_bytes - image->hard_link_bytes : 0);
}

static int write_medium(const struct ctl *ctl, const char *root, const char *install,
	uint64_t bytes, const struct wim_info *info)
{
	struct strbuf text = {0};
	int result;

	strbuf_printf(&text, "wim=%s\r\nbytes=%" PRIu64 "\r\n", install, bytes);
	if (info->images[0].language[0] != '\0')
		strbuf_printf(&text, "language=%s\r\n", info->images[0].language);
	strbuf_printf(&text, "editions=%zu\r\n", info->count);
	for (size_t i = 0; i < info->count; i++)
		strbuf_printf(&text, "edition%zu=%s\r\nmebibytes%zu=%" PRIu64 "\r\n", i + 1,
			info->images[i].name, i + 1,
			least_disk_bytes(&info->images[i], bytes) >> 20);
	result = write_file(ctl, root, WINPE_FILES_MEDIUM, text.text, text.bytes);
	free(text.text);
	return result;
}

/* `root` is a directory with sources/boot.wim, the file `install` below it, and an empty winpe/. */
static int winpe_files_extract(const struct ctl *ctl, const char *root, const char *install)
{
	char *path = mem_printf("%s/%s", root, install);
	struct wim_info info = {0};
	struct stat st;
	int result = wim_file_info(ctl, path, &info);

	for (size_t i = 0; result == CTL_OK && i < info.count; i++)
		if (strcmp(info.images[i].arch, "x86_64") != 0 && info.images[i].arch[0] != '\0')
			result = ctl_fail(ctl, CTL_REFUSED,
				"image %zu of %s is for %s, and only x64 can be installed", i + 1,
				basename(install), info.images[i].arch);
	if (result == CTL_OK)
		result = stat(path, &st) == 0
				 ? write_medium(ctl, root, install, (uint64_t)st.st_size, &info)
				 : ctl_fail_read(ctl, path, errno);
	if (result == CTL_OK)
		result = extract_curl(ctl, root, path);
	free(info.images);
	free(path);
	return result;
}

/* ---- files of images */

/* Downloads a file of an image as DIRECTORY/PATH. */
static int winpe_files_fetch(const struct ctl *ctl, const struct image_lists *lists,
	const Pxe__ImageVersion *version, const Pxe__ImageFile *file, const char *directory,
	const char *path)
{
	char *full = mem_printf("%s/%s", directory, path), *slash = strrchr(full, '/');
	char error[IMAGE_FETCH_ERROR_BYTES];
	struct image_fetch fetch = {0};
	int result, err;

	*slash = '\0';
	err = file_make_directories(full, 0755, 0755);
	result = err == 0
			 ? image_fetch_open(ctl, lists, version, &fetch)
			 : ctl_fail(ctl, CTL_REFUSED, "cannot create %s: %s", full, strerror(-err));
	*slash = '/';
	if (result == CTL_OK && image_fetch_file(&fetch, file, full, error) != CTL_OK)
		result = ctl_fail(ctl, CTL_UNREACHABLE, "%s", error);
	image_fetch_close(&fetch);
	free(full);
	return result;
}

static int check_drivers(const struct ctl *ctl, const Pxe__ImageVersion *version)
{
	char size[SHOW_BYTES], limit[SHOW_BYTES];
	bool has_inf = false;

	for (size_t i = 0; i < version->n_files; i++) {
		const char *path = version->files[i]->path, *extension = strrchr(path, '.');

		if (!manifest_path_is_plain(path))
			return ctl_fail(ctl, CTL_REFUSED, "the node's list of files is malformed");
		has_inf = has_inf || (extension != NULL && strcasecmp(extension, ".inf") == 0);
	}
	if (!has_inf)
		return ctl_fail(ctl, CTL_USAGE,
			"--drivers: image %s has no .inf file. Push the unpacked drivers",
			version->image);
	if (version->bytes > WINPE_DRIVERS_BYTES_MAX)
		return ctl_fail(ctl, CTL_USAGE,
			"--drivers: image %s has %s, and Windows PE has room for %s. Push only the "
			"network and disk drivers for this release",
			version->image, show_size(version->bytes, size),
			show_size(WINPE_DRIVERS_BYTES_MAX, limit));
	return CTL_OK;
}

/* Packs the image that `reference` names. `scratch` is a directory that need not exist. */
static int winpe_files_pack_drivers(const struct ctl *ctl, const struct image_lists *lists,
	const char *reference, const char *scratch, const char *root)
{
	const Pxe__ImageVersion *version;
	struct image_ref ref;
	char error[400], *wim;
	int result;

	if (image_ref_parse(reference, &ref, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "--drivers: %s", error);
	version = image_lists_find(lists, &ref, error, sizeof error);
	if (version == NULL)
		return ctl_fail(ctl, CTL_NOT_FOUND, "--drivers: %s", error);
	result = image_list_fill(ctl, lists->members, version);
	if (result == CTL_OK)
		result = check_drivers(ctl, version);
	for (size_t i = 0; result == CTL_OK && i < version->n_files; i++)
		result = winpe_files_fetch(
			ctl, lists, version, version->files[i], scratch, version->files[i]->path);
	wim = mem_printf("%s/" WINPE_FILES_DRIVERS, root);
	if (result == CTL_OK)
		result = wim_file_capture(ctl, scratch, wim);
	free(wim);
	return result;
}

/* ---- the image */

static bool installs_windows(const struct recipe_job *job, const Pxe__Profile *profile)
{
	return job->is_unattended && profile->chain == PXE__CHAIN__CHAIN_WIMBOOT &&
	       medium_find(job->medium, job->match.folder, WINPE_BOOT) != NULL &&
	       medium_find(job->medium, job->match.folder, WINPE_INSTALL) != NULL;
}

/* ---- generating the image */

/* An image of that name that add-os did not generate must not be replaced. */
static int check_name(const struct medium_image *source, const char *name)
{
	const Pxe__ImageVersion *version;
	struct image_ref ref;
	char error[400];

	if (image_ref_parse(name, &ref, error, sizeof error) != 0)
		return ctl_fail(source->ctl, CTL_USAGE,
			"the profile's name is too long for its image %s: use at most %zu characters",
			name, RULE_NAME_MAX - strlen(WINPE_SUFFIX));
	version = image_lists_find(source->lists, &ref, error, sizeof error);
	if (version != NULL && ARRAY_FIND_POINTER(version->files, version->n_files, path,
				       WINPE_FILES_MEDIUM) != NULL)
		return CTL_OK;
	return version == NULL ? CTL_OK
			       : ctl_fail(source->ctl, CTL_CONFLICT,
					 "add-os would replace image %s, which it did not "
					 "generate. Choose another name for the profile",
					 name);
}

static int fetch_wims(const struct medium_image *source, const struct recipe_job *job,
	const char *root, const char **ret_install)
{
	const struct medium_file *boot = medium_find(job->medium, job->match.folder, WINPE_BOOT);
	const struct medium_file *install =
		medium_find(job->medium, job->match.folder, WINPE_INSTALL);
	uint64_t bytes = boot->bytes + install->bytes;
	char size[SHOW_BYTES];
	int result;

	*ret_install = strcasecmp(install->name, "install.esd") == 0 ? "sources/install.esd"
								     : "sources/install.wim";
	if (temp_tree_room(root) < bytes)
		return ctl_fail(job->ctl, CTL_REFUSED,
			"not enough disk space in %s to read the WIM files (%s). Choose another "
			"directory with TMPDIR=DIR",
			root, show_size(bytes, size));
	ctl_note(job->ctl, "downloading the WIM files (%s) to read the editions and curl.exe",
		show_size(bytes, size));
	result = winpe_files_fetch(
		job->ctl, source->lists, source->version, boot->origin, root, WINPE_BOOT);
	return result != CTL_OK ? result
				: winpe_files_fetch(job->ctl, source->lists, source->version,
					  install->origin, root, *ret_install);
}

static int generate(struct winpe_image *image, const struct medium_image *source,
	const char *drivers, const struct recipe_job *job)
{
	char *root = mem_printf("%s/image", image->tree.path);
	char *directory = mem_printf("%s/" WINPE_FILES_DIRECTORY, root);
	char *scratch = mem_printf("%s/drivers", image->tree.path);
	const char *install = NULL;
	int err = file_make_directories(directory, 0755, 0755), result = CTL_OK;

	if (err != 0)
		result = ctl_fail(
			job->ctl, CTL_REFUSED, "cannot create %s: %s", directory, strerror(-err));
	if (result == CTL_OK && drivers != NULL)
		result = winpe_files_pack_drivers(job->ctl, source->lists, drivers, scratch, root);
	if (result == CTL_OK)
		result = fetch_wims(source, job, root, &install);
	if (result == CTL_OK)
		result = winpe_files_extract(job->ctl, root, install);
	if (result == CTL_OK)
		result = image_files_find(
			job->ctl, root, NULL, 0, &image->files, &image->file_count);
	free(scratch);
	free(directory);
	free(root);
	return result;
}

/* Is the stored profile of this name still the one that add-os replaces, or still absent? */
static int check_stored(
	struct ctl *ctl, const struct recipe_job *job, const char *name, uint64_t *ret_revision)
{
	const Pxe__ObjectList *list;
	int result;

	ctl->reads_newest = true;
	result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);
	if (result != CTL_OK)
		return result;
	*ret_revision = list->revision;
	for (size_t i = 0; i < list->n_profiles; i++) {
		if (strcmp(list->profiles[i]->name, name) != 0)
			continue;
		if (job->replaced == NULL)
			return ctl_fail_as(ctl, CTL_CONFLICT, CODE_ONLY(object_exists),
				"profile %s already exists. To replace it and keep its variables, add --replace",
				name);
		if (!msg_equal(&job->replaced->base, &list->profiles[i]->base))
			return ctl_fail(ctl, CTL_CONFLICT,
				"profile %s was changed meanwhile: run the command again", name);
	}
	return CTL_OK;
}

int winpe_image_prepare(struct ctl *ctl, struct winpe_image *image,
	const struct medium_image *source, const char *drivers, struct recipe_job *job,
	Pxe__Profile *profile)
{
	char name[2 * RULE_NAME_MAX];
	uint64_t revision;
	int result;

	if (!installs_windows(job, profile))
		return drivers == NULL ? CTL_OK
				       : ctl_fail(job->ctl, CTL_USAGE,
						 "--drivers is only for unattended installations "
						 "of Windows");
	if (drivers == NULL && medium_find(job->medium, "", WINPE_FILES_MEDIUM) != NULL) {
		ctl_hint(job->ctl,
			"image %s was generated earlier and stays as it is. To use a newer medium, name it with --image",
			profile->image);
		return CTL_OK;
	}
	snprintf(name, sizeof name, "%.63s" WINPE_SUFFIX, profile->name);
	result = check_name(source, name);
	if (result == CTL_OK) /* before gigabytes are downloaded */
		result = check_stored(ctl, job, profile->name, &revision);
	if (result == CTL_OK)
		result = wim_file_check_tool(job->ctl);
	if (result == CTL_OK)
		result = temp_tree_open(job->ctl, &image->tree);
	if (result == CTL_OK)
		result = generate(image, source, drivers, job);
	if (result != CTL_OK)
		return result;
	medium_image_local(image->files, image->file_count, &image->medium);
	job->medium = &image->medium;
	job->match.folder = "";
	edit_set_text(&profile->image, name);
	return CTL_OK;
}

/* ---- the profile */

/* The name in the line "editionINDEX=NAME" of medium.ini; NULL: there is no such line. */
static const char *edition_name(struct medium *medium, const char *text, const char *index)
{
	char key[40];
	const char *line;

	snprintf(key, sizeof key, "\nedition%.20s=", index);
	line = strstr(text, key);
	if (line == NULL)
		return NULL;
	line += strlen(key);
	return arena_copy(&medium->arena, line, strcspn(line, "\r\n"));
}

/* An edition that a host or group sets is checked by install.cmd, before it erases the disk. */
static int check_edition(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const char *text = medium_text(job->medium, "", WINPE_FILES_MEDIUM), *name;
	const char *wanted = msg_variable_value(profile->vars, profile->n_vars, "edition");
	struct strbuf list = {0};
	bool is_found = false;
	int result = CTL_OK;
	char index[16], *editions;

	if (text == NULL)
		return ctl_fail(job->ctl, CTL_UNREACHABLE, "cannot read " WINPE_FILES_MEDIUM ": %s",
			job->medium->error);
	for (unsigned i = 1; !is_found; i++) {
		snprintf(index, sizeof index, "%u", i);
		name = edition_name(job->medium, text, index);
		if (name == NULL)
			break;
		strbuf_printf(&list, "\n  %s  %s", index, name);
		is_found = wanted != NULL && wanted[0] != '\0' &&
			   (strcasecmp(wanted, name) == 0 || strcmp(wanted, index) == 0);
	}
	editions = strbuf_take(&list);
	if (wanted == NULL)
		ctl_note(job->ctl, "editions:%s", editions);
	else if (!is_found)
		result = ctl_fail(job->ctl, CTL_USAGE,
			"the medium has no edition '%s'. Give --var edition= one of these names or "
			"numbers:%s",
			wanted, editions);
	free(editions);
	return result;
}

static bool has_drivers(const Pxe__Profile *profile)
{
	return profile != NULL &&
	       ARRAY_HAS_TEXT(profile->initrd, profile->n_initrd, WINPE_FILES_DRIVERS);
}

/* Standard output is reserved for the result of add-os. */
static int push(struct ctl *ctl, struct winpe_image *image, const char *name)
{
	FILE *out = ctl->out;
	enum ctl_format format = ctl->format;
	struct image_files files;
	int result = image_files_of(ctl, name, image->files, image->file_count, &files);

	if (result != CTL_OK)
		return result;
	ctl->out = ctl->err;
	ctl->format = CTL_TABLE;
	files.is_derived = true;
	result = image_push(ctl, &files);
	ctl->out = out;
	ctl->format = format;
	image_files_fini(&files);
	return result;
}

int winpe_image_finish(struct ctl *ctl, struct winpe_image *image, const struct recipe_job *job,
	Pxe__Profile *profile, uint64_t *revision)
{
	int result;

	if (!installs_windows(job, profile))
		return CTL_OK;
	for (size_t i = 0; i < job->medium->count; i++) {
		const char *path = job->medium->files[i].path;

		if (strncmp(path, WINPE_FILES_DIRECTORY, strlen(WINPE_FILES_DIRECTORY)) == 0)
			edit_append_text(&profile->initrd, &profile->n_initrd, path, strlen(path));
	}
	result = check_edition(job, profile);
	if (result == CTL_OK && has_drivers(job->replaced) && !has_drivers(profile))
		result = (int)ctl_confirm_as(ctl, CODE(drivers_removed),
			"profile %s would lose its drivers. To keep them, give --drivers again",
			profile->name);
	if (result != CTL_OK || image->file_count == 0)
		return result;
	/* The push changes what a stored profile boots, so a conflict must be found before it. */
	result = check_stored(ctl, job, profile->name, revision);
	if (result == CTL_OK)
		result = push(ctl, image, profile->image);
	return result == CTL_OK ? check_stored(ctl, job, profile->name, revision) : result;
}

void winpe_image_fini(struct winpe_image *image)
{
	medium_fini(&image->medium);
	image_files_free_list(image->files, image->file_count);
	temp_tree_close(&image->tree);
}

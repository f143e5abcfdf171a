#include "ctl/image/windows/winpe_image.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/image/windows/wim_file.h"
#include "ctl/image/windows/winpe_files.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"

#include <string.h>
#include <strings.h>

#define WINPE_SUFFIX  "-winpe"
#define WINPE_BOOT    "sources/boot.wim"
#define WINPE_INSTALL "sources/install.wim|sources/install.esd"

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
	for (size_t i = 0; version != NULL && i < version->n_files; i++)
		if (strcmp(version->files[i]->path, WINPE_FILES_MEDIUM) == 0)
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

static const char *edition_of(const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_vars; i++)
		if (strcmp(profile->vars[i]->name, "edition") == 0)
			return profile->vars[i]->value;
	return NULL;
}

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
	const char *wanted = edition_of(profile);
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
	for (size_t i = 0; profile != NULL && i < profile->n_initrd; i++)
		if (strcmp(profile->initrd[i], WINPE_FILES_DRIVERS) == 0)
			return true;
	return false;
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

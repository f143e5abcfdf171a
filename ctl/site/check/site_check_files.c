/* Kernels, initrds and ISOs that no machine could load: they are not in the profile's image. */
#include "ctl/site/check/site_check.h"

#include "ctl/image/transfer/image_list.h"
#include "ctl/object/image_ref.h"
#include "proto/base/file.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/root_args.h"
#include "proto/rule/warning/warning.h"

#include <dirent.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define PATH_BYTES 4096

struct files {
	struct site *site;
	struct ctl *ctl; /* NULL: the cluster is not asked */
	struct image_lists lists;
	bool is_loaded;
	const struct site_object *profile; /* that is judged */
};

/* If the node has reported the same, the site keeps only that remark. */
static void warn(void *ctx, const struct warning *warning)
{
	const struct files *files = ctx;
	struct warning named = *warning;

	named.advice = ABOUT("profile", files->profile->name, warning->advice);
	Pxe__Diagnostic *message = warning_message_new(&named);

	site_warn_of(files->site, site_item_node(files->profile, warning->field, warning->index),
		message);
	pxe__diagnostic__free_unpacked(message, NULL);
}

/* Nodes serve a file whatever the case of the name that is asked for. */
static bool is_there(const char *directory, const char *path)
{
	char text[PATH_BYTES];
	size_t used = (size_t)snprintf(text, sizeof text, "%s", directory);
	struct stat info;

	if (used + 1 + strlen(path) >= sizeof text)
		return true;
	for (const char *part = path; *part != '\0'; part += *part == '/') {
		size_t bytes = strcspn(part, "/");
		DIR *parent = opendir(text);
		const struct dirent *entry;

		snprintf(text + used, sizeof text - used, "/%.*s", (int)bytes, part);
		while (parent != NULL && stat(text, &info) != 0 &&
			(entry = readdir(parent)) != NULL)
			if (strcasecmp(entry->d_name, text + used + 1) == 0)
				memcpy(text + used + 1, entry->d_name, bytes);
		if (parent != NULL)
			closedir(parent);
		used += 1 + bytes;
		part += bytes;
	}
	return stat(text, &info) == 0;
}

static void check_in_directory(const struct files *files, const char *directory, const char *key,
	size_t index, const char *path)
{
	if (path[0] != '\0' && !is_there(directory, path)) {
		site_warn(files->site, site_item_node(files->profile, key, index),
			CODE_ONLY(file_missing),
			"there is no file '%s' in %s, the source of the profile's image: "
			"correct the name, or add the file",
			path, directory);
	}
}

static void check_directory(const struct files *files, const char *directory)
{
	const Pxe__Profile *profile = (const Pxe__Profile *)(const void *)files->profile->message;

	if (!file_is_directory(directory))
		return; /* what an archive holds is seen when it is pushed */
	check_in_directory(files, directory, "kernel", 0, profile->kernel);
	check_in_directory(files, directory, "iso", 0, profile->iso);
	for (size_t i = 0; i < profile->n_initrd; i++) {
		const char *whole = profile->initrd[i];
		struct initrd_entry entry;

		if (is_there(directory, whole) || !initrd_split(whole, &entry))
			check_in_directory(files, directory, "initrd", i, whole);
		else if (initrd_template(profile, entry.path) == NULL)
			check_in_directory(files, directory, "initrd", i, entry.path);
	}
}

/* Only the image tells the nodes which arguments the key `root` stands for. */
static void check_root(const struct files *files, const Pxe__ImageVersion *version)
{
	const struct yaml_node *root = yaml_tree_get(files->profile->node, "root");

	for (enum root_system system = ROOT_LIVE_BOOT; system < ROOT_SYSTEMS; system++)
		if (root == NULL || warning_find_file(version, root_system_file(system)) != NULL)
			return;
	site_error(files->site, root,
		"image %s is not a root file system, or was packed before 0.9.0. Push its tree: "
		"pxectl image push %s DIR --root",
		version->image, version->image);
}

/* An image whose source the file names is checked there. site_check() reports missing images. */
static const Pxe__ImageVersion *find_image(void *ctx, const char *reference, bool *ret_is_missing)
{
	struct files *files = ctx;
	const Pxe__Profile *profile = (const Pxe__Profile *)(const void *)files->profile->message;
	const Pxe__ImageVersion *version = NULL;
	const struct site_object *image;
	struct image_ref ref;
	char error[256];

	*ret_is_missing = false;
	if (image_ref_parse(reference, &ref, error, sizeof error) != 0)
		return NULL;
	image = site_find(files->site, KIND(IMAGE), ref.name);
	if (image != NULL && image->from != NULL) {
		if (!image->is_root && yaml_tree_get(files->profile->node, "root") != NULL)
			site_error(files->site, site_key_node(files->profile, "root"),
				"image %s is not declared as a root file system: give it 'root: yes'",
				image->name);
		if (!image->is_named && !image->is_root && reference == profile->image &&
			strchr(reference, '@') == NULL &&
			root_args_read(profile->args).system == ROOT_SYSTEM_NONE)
			check_directory(files, image->from);
		return NULL;
	}
	if (files->ctl != NULL && !files->is_loaded) {
		files->is_loaded = image_lists_load(files->ctl, &files->lists) == CTL_OK;
		files->ctl = files->is_loaded ? files->ctl : NULL;
	}
	if (files->is_loaded)
		version = image_lists_find(&files->lists, &ref, error, sizeof error);
	if (version != NULL)
		image_list_try(files->ctl, &files->lists, version);
	if (version != NULL && version->list_files == 0)
		check_root(files, version);
	return version;
}

void site_check_files(struct ctl *ctl, struct site *site)
{
	struct files files = {.site = site, .ctl = ctl};
	const struct warning_check check = {.report = warn,
		.ctx = &files,
		.ignored = WARNING_BIT(WARNING_MEMORY_NEED),
		.image = find_image};

	for (size_t i = 0; i < site_count(site); i++) {
		files.profile = site_at(site, i);
		if (files.profile->kind == KIND(PROFILE) && !files.profile->broken)
			warning_check_images(&check, (const void *)files.profile->message);
	}
}

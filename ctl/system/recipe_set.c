#include "ctl/system/recipe_set.h"

#include "ctl/cli/directory.h"
#include "proto/base/array.h"
#include "proto/diag/codes/system.h"
#include "proto/yaml/yaml_make.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define SHIPPED_BELOW_PREFIX "share/pxecluster/systems"

static const char *join(struct yaml_tree *tree, const char *directory, const char *name)
{
	return yaml_format(tree, "%s/%s", directory, name);
}

static struct recipe_texts commons_of(
	struct yaml_tree *tree, const struct recipe_texts *directories)
{
	struct recipe_texts commons = {
		.text = yaml_tree_alloc(tree, (directories->count + 1) * sizeof *commons.text)};

	for (size_t i = 0; i < directories->count; i++)
		if (access(directories->text[i], F_OK) == 0)
			commons.text[commons.count++] = join(tree, directories->text[i], "common");
	return commons;
}

static void add_invalid(struct recipe_set *set, const char *name, const char *error)
{
	ARRAY_PUSH(set->invalid.pair, set->invalid.count,
		(struct recipe_pair){yaml_tree_copy(set->tree, name, strlen(name)),
			yaml_tree_copy(set->tree, error, strlen(error))});
}

static void add_recipe(struct recipe_set *set, const char *name, const char *folder)
{
	char error[RECIPE_ERROR_BYTES];
	struct recipe *recipe;

	ARRAY_PUSH(set->folders.text, set->folders.count, yaml_format(set->tree, "%s", folder));
	if (ARRAY_FIND_POINTER(set->recipes, set->count, name, name) != NULL)
		return;
	recipe = recipe_read(set->tree, name, folder, &set->commons, error);
	if (recipe == NULL) {
		add_invalid(set, name, error);
		return;
	}
	for (size_t i = 0; i < set->invalid.count; i++)
		if (strcmp(set->invalid.pair[i].name, name) == 0)
			recipe->overridden_by_error = set->invalid.pair[i].value;
	ARRAY_PUSH(set->recipes, set->count, recipe);
}

/* A folder without recipe.yaml counts, so that a misnamed file is reported. */
static bool is_recipe_folder(struct yaml_tree *tree, const char *folder, const char *name)
{
	return name[0] != '.' && strcmp(name, "common") != 0 &&
	       (access(join(tree, folder, "."), F_OK) == 0 || errno == EACCES);
}

static void add_directory(struct recipe_set *set, const char *directory)
{
	char error[RECIPE_ERROR_BYTES];
	struct dirent **entries;
	int count;

	if (access(directory, F_OK) != 0)
		return;
	count = scandir(directory, &entries, NULL, alphasort);
	if (count < 0) {
		snprintf(error, sizeof error, "cannot read %.500s: %s", directory, strerror(errno));
		add_invalid(set, "", error);
		return;
	}
	for (int i = 0; i < count; i++) {
		const char *folder = join(set->tree, directory, entries[i]->d_name);
		if (is_recipe_folder(set->tree, folder, entries[i]->d_name))
			add_recipe(set, entries[i]->d_name, folder);
		free(entries[i]);
	}
	ARRAY_PUSH(set->folders.text, set->folders.count, join(set->tree, directory, "common"));
	free(entries);
}

static int by_name(const void *a, const void *b)
{
	const struct recipe *const *one = a, *const *other = b;

	return strcmp((*one)->name, (*other)->name);
}

void recipe_set_read(const struct recipe_texts *directories, struct recipe_set *ret_set)
{
	*ret_set = (struct recipe_set){.tree = yaml_tree_new()};
	ret_set->commons = commons_of(ret_set->tree, directories);
	for (size_t i = 0; i < directories->count; i++)
		add_directory(ret_set, directories->text[i]);
	ARRAY_SORT(ret_set->recipes, ret_set->count, by_name);
}

/* ---- the usual directories */

/* The recipe in `folder`, an absolute path, is the only one. The common/ beside it comes first. */
static int load_one(const struct ctl *ctl, const char *folder, struct recipe_texts *directories,
	struct recipe_set *set)
{
	set->tree = yaml_tree_new();
	directories->text[0] = join(set->tree, folder, "..");
	set->commons = commons_of(set->tree, directories);
	add_recipe(set, strrchr(folder, '/') + 1, folder);
	return set->count == 1 ? CTL_OK
			       : ctl_fail(ctl, CTL_USAGE, "%s", set->invalid.pair[0].value);
}

static int check_own(const struct ctl *ctl, const char *folder, const struct recipe_set *set)
{
	size_t bytes = strlen(folder);

	for (size_t i = 0; i < set->count; i++) {
		const char *other = set->recipes[i]->folder;
		if (strncmp(other, folder, bytes) == 0 && strrchr(other, '/') == other + bytes)
			return CTL_OK;
	}
	return ctl_fail(ctl, CTL_USAGE,
		"--recipe: %s contains neither a recipe.yaml nor a directory with a valid recipe",
		folder);
}

int recipe_set_load(const struct ctl *ctl, const char *own, struct recipe_set *ret_set)
{
	char folder[PATH_MAX] = "", site[PATH_MAX], host[PATH_MAX] = "", shipped[PATH_MAX],
	     file[PATH_MAX + 16];
	const char *paths[] = {folder, site, host, shipped};
	struct recipe_texts directories = {paths, ARRAY_COUNT(paths)};

	*ret_set = (struct recipe_set){.count = 0};
	if (own != NULL && realpath(own, folder) == NULL)
		return ctl_fail(
			ctl, CTL_USAGE, "--recipe: cannot read %s: %s", own, strerror(errno));
	snprintf(site, sizeof site, "%s/systems", ctl->directory);
	if (ctl->host_directory != NULL)
		snprintf(host, sizeof host, "%s/systems", ctl->host_directory);
	directory_find_shipped(SHIPPED_BELOW_PREFIX, shipped);
	snprintf(file, sizeof file, "%s/recipe.yaml", folder);
	if (own != NULL && access(file, F_OK) == 0)
		return load_one(ctl, folder, &directories, ret_set);
	recipe_set_read(&directories, ret_set);
	for (size_t i = 0; i < ret_set->invalid.count; i++)
		ctl_caution(ctl, CODE(recipe_invalid), "invalid recipe: %s",
			ret_set->invalid.pair[i].value);
	return own != NULL ? check_own(ctl, folder, ret_set) : CTL_OK;
}

bool recipe_set_is_shipped(const char *path)
{
	char shipped[PATH_MAX];

	directory_find_shipped(SHIPPED_BELOW_PREFIX, shipped);
	return strncmp(path, shipped, strlen(shipped)) == 0 && path[strlen(shipped)] == '/';
}

void recipe_set_fini(struct recipe_set *set)
{
	free(set->recipes);
	free(set->invalid.pair);
	free(set->folders.text);
	yaml_tree_free(set->tree);
	*set = (struct recipe_set){.count = 0};
}

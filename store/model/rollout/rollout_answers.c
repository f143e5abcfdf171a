/* store/model/rollout/rollout_answers.c: whether a profile's answers differ from those that a rollout has pinned. Pure.
 *
 * The answers are what tells the installer what to do: the templates, the kernel arguments and boot scripts,
 * the variables that these use, and the answer files that they name in the image. A change counts if in doubt.
 * `apply` decides by this file, so a change of its results needs a feature level. */
#include "store/model/update/rollout.h"

#include "proto/base/array.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/variable/first_boot.h"
#include "proto/rule/variable/ssh_key.h"

#include <stdio.h>

#define SPACES     " \t\r\n"
#define BOOT_TEXTS 4

/* The kernel arguments and the three scripts, then the templates; NULL after the last one. */
static const char *text_at(const Pxe__Profile *profile, size_t index)
{
	const char *const texts[BOOT_TEXTS] = {
		profile->args, profile->script, profile->grub_script, profile->pxelinux_script};

	if (index < BOOT_TEXTS)
		return texts[index];
	index -= BOOT_TEXTS;
	return index < profile->n_templates ? profile->templates[index]->text : NULL;
}

/* ---- texts */

/* These kernel arguments only affect what the console shows. */
static bool is_cosmetic(const char *word)
{
	static const char *const names[] = {"console", "earlycon", "earlyprintk", "quiet", "splash",
		"rhgb", "debug", "loglevel", "nomodeset", "vga", "video"};
	const size_t bytes = strcspn(word, SPACES "=");

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (strlen(names[i]) == bytes && memcmp(names[i], word, bytes) == 0)
			return true;
	return false;
}

static const char *skip_cosmetic(const char *at)
{
	for (at += strspn(at, SPACES); is_cosmetic(at); at += strspn(at, SPACES))
		at += strcspn(at, SPACES);
	return at;
}

static bool has_same_words(const char *old, const char *now)
{
	for (size_t bytes = 1; bytes > 0; old += bytes, now += bytes) {
		old = skip_cosmetic(old);
		now = skip_cosmetic(now);
		bytes = strcspn(old, SPACES);
		if (strcspn(now, SPACES) != bytes || memcmp(old, now, bytes) != 0)
			return false;
	}
	return true;
}

static bool has_same_texts(const Pxe__Profile *old, const Pxe__Profile *now)
{
	for (size_t i = 0; i < BOOT_TEXTS; i++)
		if (!has_same_words(text_at(old, i), text_at(now, i)))
			return false;
	for (size_t i = 0; i < old->n_templates; i++) {
		const Pxe__Template *template = initrd_template(now, old->templates[i]->name);

		if (template == NULL || strcmp(template->text, old->templates[i]->text) != 0)
			return false;
	}
	return old->n_templates == now->n_templates;
}

/* ---- files that are added to the initramfs */

/* Does `other` also add each seed and each initrd PATH=NAME of `profile`? */
static bool shares_added_files(const Pxe__Profile *profile, const Pxe__Profile *other)
{
	struct initrd_entry entry;

	for (size_t i = 0; i < profile->n_seed; i++)
		if (!ARRAY_HAS_TEXT(other->seed, other->n_seed, profile->seed[i]))
			return false;
	for (size_t i = 0; i < profile->n_initrd; i++)
		if (initrd_split(profile->initrd[i], &entry) &&
			!ARRAY_HAS_TEXT(other->initrd, other->n_initrd, profile->initrd[i]))
			return false;
	return true;
}

/* ---- variables */

bool rollout_names_variable(const Pxe__Profile *profile, const char *name)
{
	char tag[sizeof "vars." + MODEL_NAME_MAX];
	const char *text;

	snprintf(tag, sizeof tag, "vars.%s", name);
	for (size_t i = 0; (text = text_at(profile, i)) != NULL; i++)
		if (strstr(text, tag) != NULL)
			return true;
	return false;
}

static bool uses_variable(const Pxe__Profile *profile, const char *name)
{
	static const char *const read_by_nodes[] = {
		"disk", SSH_KEY_VARIABLE, FIRST_BOOT_SCRIPT, FIRST_BOOT_REPORT};

	return ARRAY_HAS_TEXT(read_by_nodes, ARRAY_COUNT(read_by_nodes), name) ||
	       rollout_names_variable(profile, name);
}

/* Does `other` have the same value for each variable that `profile` sets and uses? */
static bool shares_variables(const Pxe__Profile *profile, const Pxe__Profile *other)
{
	for (size_t i = 0; i < profile->n_vars; i++) {
		const Pxe__Variable *variable = profile->vars[i];
		bool is_shared = false;

		for (size_t k = 0; !is_shared && k < other->n_vars; k++)
			is_shared = strcmp(other->vars[k]->name, variable->name) == 0 &&
				    strcmp(other->vars[k]->value, variable->value) == 0;
		if (!is_shared && uses_variable(profile, variable->name))
			return false;
	}
	return true;
}

/* ---- files of the image */

struct versions {
	const Pxe__ImageVersion *old, *now;
};

static const Pxe__ImageFile *find_file(const Pxe__ImageVersion *version, const char *path)
{
	return ARRAY_FIND_POINTER(version->files, version->n_files, path, path);
}

static bool is_named_like_answers(const char *path)
{
	static const char *const endings[] = {
		".cfg", ".ks", ".seed", ".xml", ".yaml", ".yml", ".json", ".ign", ".toml", ".sh"};
	const char *ending = strrchr(path, '.');

	return ending != NULL && ARRAY_HAS_TEXT(endings, ARRAY_COUNT(endings), ending);
}

/* The state does not list the files of a large image. */
static bool is_large(struct versions versions)
{
	return versions.old->list_files > 0 || versions.now->list_files > 0;
}

/* A path with a variable stands for every file that begins like it. In a large image, only the name can
 * tell, unless it ends in a variable. */
static bool is_changed_answer_file(struct versions versions, const char *path)
{
	const size_t fixed = strcspn(path, "{$");
	const bool has_variable = path[fixed] != '\0';

	if (is_large(versions))
		return is_named_like_answers(path) || strstr(path, "user-data") != NULL ||
		       (has_variable && strchr("{}", path[strlen(path) - 1]) != NULL);
	for (size_t i = 0; i < versions.old->n_files; i++) {
		const Pxe__ImageFile *old = versions.old->files[i];

		if (old->bytes > ERASES_FILE_MAX ||
			strncmp(old->path, path, has_variable ? fixed : fixed + 1) != 0)
			continue;
		const Pxe__ImageFile *now = find_file(versions.now, old->path);

		if (now == NULL || !internal_same_bytes(old->sha256, now->sha256))
			return true;
	}
	return false;
}

/* Follows each {{image_url}}/PATH. cloud-init appends "user-data" to a directory; in a large image, any
 * other directory is taken for a repository of packages. */
static bool names_changed_file(struct versions versions, const char *at)
{
	const bool may_be_seed = !is_large(versions) || strstr(at, "nocloud") != NULL;
	char path[INITRD_PATH_BYTES + sizeof "user-data"];

	while ((at = strstr(at, "image_url")) != NULL) {
		at += strlen("image_url");
		at += strspn(at, " }");
		if (*at != '/')
			continue;
		const size_t bytes = strcspn(at + 1, SPACES "\"'<>;,?#");

		if (bytes >= INITRD_PATH_BYTES)
			continue;
		snprintf(path, sizeof path, "%.*s%s", (int)bytes, at + 1,
			at[bytes] == '/' && may_be_seed ? "user-data" : "");
		if (is_changed_answer_file(versions, path))
			return true;
	}
	return false;
}

static bool has_same_files(
	const struct model *model, const Pxe__Profile *old, const Pxe__Profile *now)
{
	const struct versions versions = {internal_image_version_of(model, old->image),
		internal_image_version_of(model, now->image)};
	struct initrd_entry entry;
	const char *text;

	if (versions.old == NULL || versions.now == NULL ||
		internal_same_bytes(versions.old->digest, versions.now->digest))
		return true;
	for (size_t i = 0; (text = text_at(old, i)) != NULL; i++)
		if (names_changed_file(versions, text))
			return false;
	for (size_t i = 0; i < old->n_initrd; i++)
		if (initrd_split(old->initrd[i], &entry) &&
			initrd_template(old, entry.path) == NULL &&
			is_changed_answer_file(versions, entry.path))
			return false;
	return true;
}

bool rollout_has_old_answers(const struct model *model, const Pxe__Rollout *rollout)
{
	const Pxe__Profile *old = model_rollout_profile(model, rollout->number);
	const Pxe__Profile *now = model_profile(model, rollout->options->profile);

	return old != NULL && now != NULL &&
	       !(has_same_texts(old, now) && shares_variables(old, now) &&
		       shares_variables(now, old) && shares_added_files(old, now) &&
		       shares_added_files(now, old) && has_same_files(model, old, now));
}

#include "ctl/system/recipe_answers.h"

#include "ctl/system/recipe_basic.h"
#include "ctl/system/recipe_released.h"
#include "ctl/system/recipe_secret.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/system.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void make_secret(char **text, const char *name)
{
	char *rewritten = recipe_secret_rewrite(*text, name);

	free(*text);
	*text = rewritten;
}

/* The text as it would be with every possible --secret and in its basic form, so that
 * neither the choice of secrets nor the cluster that stored it matters. Heap. */
static char *normalise(const char *text, const struct recipe *recipe)
{
	static const char *const shipped[] = {
		"join_token", "product_key", "registration_code", "root_password_hash"};
	char *result = recipe_basic_form(text);

	for (size_t i = 0; i < ARRAY_COUNT(shipped); i++)
		make_secret(&result, shipped[i]);
	for (size_t i = 0; i < recipe->var_count; i++)
		if (recipe->vars[i].may_be_secret)
			make_secret(&result, recipe->vars[i].name);
	return result;
}

/* Each @{name} of the source stands for a part of one line, because the medium may have changed. */
static bool is_expansion(const char *text, const char *source)
{
	size_t skip_max = 0;

	for (;;) {
		size_t name_bytes = 0;
		const char *placeholder = recipe_next_placeholder(source, &name_bytes);
		size_t bytes =
			placeholder != NULL ? (size_t)(placeholder - source) : strlen(source) + 1;

		for (; strncmp(text, source, bytes) != 0; text++)
			if (skip_max-- == 0)
				return false;
		if (placeholder == NULL)
			return true;
		text += bytes;
		source = placeholder + strlen("@{}") + name_bytes;
		skip_max = strcspn(text, "\n");
	}
}

static bool is_generated(
	const char *stored, const struct recipe *recipe, const struct recipe_set *recipes)
{
	char *text = normalise(stored, recipe);
	bool is_found = recipe_released_has(text);

	for (size_t i = 0; i < recipes->count && !is_found; i++) {
		const struct recipe_part *part = &recipes->recipes[i]->unattended;
		if (part->template_count == 0)
			continue;
		char *source = normalise(part->templates[0].text, recipe);
		is_found = is_expansion(text, source);
		free(source);
	}
	free(text);
	return is_found;
}

/* The lines that may select, partition or keep disks. Heap. */
static char *disk_lines(const char *text)
{
	static const char *const words[] = {"/dev/", "delete", "device", "disk", "drive", "erase",
		"exist", "filesystem", "format", "initiali", "interactive", "keep", "layout",
		"logvol", "lvm", "match", "mount", "part", "preserve", "raid", "serial", "storage",
		"<use>", "vmfs", "volgroup", "volume", "wipe", "zerombr"};
	struct strbuf lines = {0};

	for (const char *at = text; *at != '\0'; at += strspn(at, "\n")) {
		char *line = mem_printf("%.*s", (int)strcspn(at, "\n"), at);
		bool is_found = false;

		for (size_t i = 0; i < ARRAY_COUNT(words) && !is_found; i++)
			is_found = strcasestr(line, words[i]) != NULL;
		if (is_found)
			strbuf_printf(&lines, "%s\n", line);
		at += strlen(line);
		free(line);
	}
	return strbuf_take(&lines);
}

static bool treats_disks_alike(const char *stored, const char *source, const struct recipe *recipe)
{
	char *old_text = normalise(stored, recipe), *new_text = normalise(source, recipe);
	char *old_lines = disk_lines(old_text), *new_lines = disk_lines(new_text);
	const bool is_alike = is_expansion(old_lines, new_lines);

	free(old_text);
	free(new_text);
	free(old_lines);
	free(new_lines);
	return is_alike;
}

/* The stored file is an earlier version of the site's recipe, or was given with --answers; the profile
 * does not say which. Scripts regenerate their profiles after each edit of a recipe, so they are
 * stopped only if that could erase more. */
static int confirm_replacement(
	const struct recipe_job *job, const struct recipe_template *source, const char *stored)
{
	if (!isatty(STDIN_FILENO) && treats_disks_alike(stored, source->text, job->match.recipe)) {
		ctl_warn(job->ctl, NULL, CODE_ONLY(answers_replaced),
			"%s of profile %s differs from %s, which replaces it", source->name,
			job->replaced->name, source->path);
		return CTL_OK;
	}
	return (int)ctl_confirm_as(job->ctl, CODE(answers_replaced),
		"%s of profile %s differs from %s, which will replace it and may erase a whole disk",
		source->name, job->replaced->name, source->path);
}

int recipe_answers_keep(struct recipe_job *job, const struct recipe_set *recipes)
{
	const struct recipe *recipe = job->match.recipe;

	if (job->replaced == NULL || recipe->unattended.template_count == 0)
		return CTL_OK;
	const struct recipe_template *source = &recipe->unattended.templates[0];
	const char *stored = recipe_profile_template(job->replaced, source->name);

	if (stored == NULL || is_generated(stored, recipe, recipes))
		return CTL_OK;
	if (!recipe_set_is_shipped(source->path))
		return confirm_replacement(job, source, stored);
	ctl_advise(job->ctl, CTL_HINT, CODE(answers_kept, source->path),
		"%s of profile %s is your own file, and is kept", source->name,
		job->replaced->name);
	job->answers = stored;
	return CTL_OK;
}

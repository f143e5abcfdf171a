#include "ctl/system/recipe_profile.h"

#include "ctl/object/edit.h"
#include "ctl/system/recipe_secret.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/system.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/answer_report.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/login.h"
#include "proto/rule/variable/ssh_key.h"
#include "proto/value/edit_message.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* ---- the rules in Profile.accepts */

/* The text with {{name}} for each {{name|filter}}. Heap. */
static char *remove_filters(const char *text)
{
	struct strbuf out = {0};

	while (*text != '\0') {
		const size_t bytes =
			*text == '|' ? 1 + strspn(text + 1, "abcdefghijklmnopqrstuvwxyz_") : 0;

		if (bytes > 0 && strncmp(text + bytes, "}}", 2) == 0)
			text += bytes;
		else
			strbuf_add_char(&out, *text++);
	}
	return strbuf_take(&out);
}

/* An operator's answer file may give a name another meaning. It does not if every line that uses the
 * name is also a line of the recipe's answer file, apart from comments and filters. */
static bool keeps_meaning(const struct recipe_job *job, const char *use)
{
	if (job->answers == NULL)
		return true;
	char *shipped = remove_filters(job->match.recipe->unattended.templates[0].text);
	char *own = remove_filters(job->answers);
	bool is_kept = true;

	for (const char *line = own; is_kept && *line != '\0'; line += strspn(line, "\n")) {
		size_t bytes = strcspn(line, "\n");

		is_kept = *line == '#' || memmem(line, bytes, use, strlen(use)) == NULL ||
			  memmem(shipped, strlen(shipped), line, bytes) != NULL;
		line += bytes;
	}
	free(shipped);
	free(own);
	return is_kept;
}

/* Whether `use` occurs outside the comment lines of the text. */
static bool has_value_line(const char *text, const char *use)
{
	for (const char *line = text; *line != '\0'; line += strspn(line, "\n")) {
		size_t bytes = strcspn(line, "\n");

		if (*line != '#' && memmem(line, bytes, use, strlen(use)) != NULL)
			return true;
		line += bytes;
	}
	return false;
}

void recipe_rules_add(Pxe__Profile *profile, const char *name, const char *text)
{
	if (ARRAY_FIND_POINTER(profile->accepts, profile->n_accepts, name, name) != NULL)
		return;
	Pxe__Variable *rule = edit_new(&pxe__variable__descriptor);

	edit_set_text(&rule->name, name);
	edit_set_text(&rule->value, text);
	edit_append_message(&profile->accepts, &profile->n_accepts, rule);
}

static void set_variable_rule(
	const struct recipe_job *job, const struct recipe_var *var, Pxe__Profile *profile)
{
	if (var->pattern == NULL || !recipe_profile_uses(profile, var->name))
		return;
	char *use = mem_printf("vars.%s", var->name);
	char *text =
		mem_printf("%s %s", var->pattern, var->help != NULL ? var->help : var->pattern);

	if (keeps_meaning(job, use))
		recipe_rules_add(profile, var->name, text);
	free(use);
	free(text);
}

/* If the recipe's arguments have the host name, it reaches the system whatever the answers are. */
static void set_host_name_rule(const struct recipe_job *job, Pxe__Profile *profile)
{
	static const char use[] = "{{hostname}}";
	const struct recipe *recipe = job->match.recipe;

	if (!job->is_unattended || recipe->host_name_rule == NULL)
		return;
	if ((recipe->unattended.args != NULL && strstr(recipe->unattended.args, use) != NULL) ||
		recipe->uses_wimboot || job->answers == NULL ||
		(has_value_line(job->answers, "{{hostname") && keeps_meaning(job, use)))
		recipe_rules_add(profile, HOST_NAME_RULE, recipe->host_name_rule);
}

static void set_login_rule(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	bool is_declared = false;

	if (!recipe_profile_uses(profile, SSH_KEY_VARIABLE))
		return;
	for (size_t i = 0; i < recipe->var_count; i++)
		is_declared = is_declared || strcmp(recipe->vars[i].name, SSH_KEY_VARIABLE) == 0;
	if (is_declared && keeps_meaning(job, "vars." SSH_KEY_VARIABLE))
		recipe_rules_add(profile, LOGIN_RULE, LOGIN_RULE_TEXT);
	else if (job->is_unattended)
		recipe_rules_add(profile, SSH_KEY_VARIABLE, "* whatever the answer file expects");
}

/* Call it when the profile has its arguments and templates. */
static void recipe_rules_set(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;

	for (size_t i = 0; i < recipe->var_count; i++)
		set_variable_rule(job, &recipe->vars[i], profile);
	set_host_name_rule(job, profile);
	set_login_rule(job, profile);
}

/* ---- templates and arguments */

static int add_templates(
	const struct recipe_job *job, const struct recipe_part *part, Pxe__Profile *profile)
{
	int result = CTL_OK;

	for (size_t i = 0; i < part->template_count && result == CTL_OK; i++) {
		const struct recipe_template *source = &part->templates[i];
		Pxe__Template *template = edit_new(&pxe__template__descriptor);
		char *text;

		edit_set_text(&template->name, source->name);
		edit_append_message(&profile->templates, &profile->n_templates, template);
		if (i == 0 && part == &job->match.recipe->unattended && job->answers != NULL) {
			edit_set_text(&template->text, job->answers);
			continue;
		}
		text = recipe_profile_expand(job, source->text);
		if (text == NULL)
			return CTL_NOT_FOUND;
		edit_set_text(&template->text, text);
		result = edit_template_check(job->ctl, source->path, text);
		free(text);
	}
	return result;
}

static int set_args(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	const char *unattended = recipe_secret_is_wanted(job) && recipe->secrets.args != NULL
					 ? recipe->secrets.args
					 : recipe->unattended.args;
	const char *parts[] = {job->by_nfs ? recipe->nfs_args : recipe->always.args,
		job->is_unattended ? unattended : NULL};
	char *joined = recipe_profile_join_args(parts, 2),
	     *args = recipe_profile_expand(job, joined);
	char source[PATH_MAX + 32];
	int result;

	free(joined);
	if (args == NULL)
		return CTL_NOT_FOUND;
	snprintf(source, sizeof source, "%s/recipe.yaml: args", recipe->folder);
	result = edit_template_check(job->ctl, source, args);
	if (result == CTL_OK && job->more_args != NULL)
		result = edit_template_check(job->ctl, "--args", job->more_args);
	joined = recipe_profile_add_args(args, job->more_args);
	edit_set_text(&profile->args, joined);
	free(joined);
	free(args);
	return result;
}

/* ---- files */

static int refuse_missing(const struct recipe_job *job, const char *image, const char *pattern)
{
	char system[RECIPE_MATCH_TEXT_BYTES];

	return ctl_fail(job->ctl, CTL_NOT_FOUND,
		"image %s looks like %s, but lacks %s%s. Push the complete medium", image,
		recipe_match_text(&job->match, system), job->match.folder, pattern);
}

static int refuse_without_iso(const struct recipe_job *job, const char *image)
{
	return ctl_fail_as(job->ctl, CTL_NOT_FOUND,
		CODE(recipe_needs_iso, (int)strcspn(image, "@"), image),
		"recipe %s needs the ISO itself, and image %s contains only its files",
		job->match.recipe->name, image);
}

const char *recipe_profile_template(const Pxe__Profile *profile, const char *name)
{
	for (size_t i = 0; i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->name, name) == 0)
			return profile->templates[i]->text;
	return NULL;
}

/* `entry` is PATTERN or PATTERN=NAME; a '?' after either makes it optional. */
static int add_initrd(const struct recipe_job *job, const char *entry, Pxe__Profile *profile)
{
	const char *pattern = arena_copy(&job->medium->arena, entry, strcspn(entry, "=?"));
	const char *name = strchrnul(entry, '=');
	bool is_iso = strcmp(pattern, RECIPE_ISO) == 0;
	const struct medium_file *file =
		is_iso ? medium_find(job->medium, "", pattern) : recipe_profile_file(job, pattern);
	char text[1024];

	if (file == NULL && (name[0] != '=' || recipe_profile_template(profile, pattern) == NULL)) {
		if (strchr(entry, '?') != NULL)
			return CTL_OK;
		return is_iso ? refuse_without_iso(job, profile->image)
			      : refuse_missing(job, profile->image, pattern);
	}
	snprintf(text, sizeof text, "%s%.*s", file != NULL ? file->path : pattern,
		(int)strcspn(name, "?"), name);
	edit_append_text(&profile->initrd, &profile->n_initrd, text, strlen(text));
	return CTL_OK;
}

static int add_part(
	const struct recipe_job *job, const struct recipe_part *part, Pxe__Profile *profile)
{
	int result = add_templates(job, part, profile);

	for (size_t i = 0; i < part->initrd.count && result == CTL_OK; i++)
		result = add_initrd(job, part->initrd.text[i], profile);
	for (size_t i = 0; i < part->seed.count; i++) {
		const char *name = part->seed.text[i];
		if (!rule_profile_seeds(profile, name))
			edit_append_text(&profile->seed, &profile->n_seed, name, strlen(name));
	}
	return result;
}

/* Replaces an earlier loader of the same architecture. */
static void set_loader(Pxe__Profile *profile, const char *arch, const char *path)
{
	Pxe__Loader *loader = ARRAY_FIND_POINTER(profile->loaders, profile->n_loaders, arch, arch);

	if (loader == NULL) {
		loader = edit_new(&pxe__loader__descriptor);
		edit_append_message(&profile->loaders, &profile->n_loaders, loader);
	}
	edit_set_text(&loader->arch, arch);
	edit_set_text(&loader->path, path);
}

static int set_kernel_and_loaders(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	const struct medium_file *file;

	if (recipe->kernel != NULL) {
		file = medium_find(job->medium, job->match.folder, recipe->kernel);
		if (file == NULL)
			return refuse_missing(job, profile->image, recipe->kernel);
		edit_set_text(&profile->kernel, file->path);
	}
	for (size_t i = 0; i < recipe->loaders.count; i++) {
		const struct recipe_pair *loader = &recipe->loaders.pair[i];
		file = medium_find(job->medium, job->match.folder, loader->value);
		if (file == NULL)
			return refuse_missing(job, profile->image, loader->value);
		set_loader(profile, loader->name, file->path);
	}
	if (profile->chain != PXE__CHAIN__CHAIN_SHIM || recipe->secure_boot == NULL)
		return CTL_OK;
	file = medium_find(job->medium, job->match.folder, recipe->secure_boot);
	if (file != NULL) {
		set_loader(profile,
			strcasestr(file->name, "aa64") != NULL ? "uefi-arm64" : "uefi-x64",
			file->path);
	}
	return CTL_OK;
}

static void set_shim(const struct recipe_job *job, Pxe__Profile *profile)
{
	const char *pattern = job->match.recipe->shim;
	const struct medium_file *file;

	if (pattern == NULL)
		return;
	file = medium_find(job->medium, job->match.folder, pattern);
	if (file != NULL)
		edit_set_text(&profile->shim, file->path);
}

/* Without the ISO in the image, the recipe may still take it from {{vars.iso_url}}. */
static int set_iso(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct medium_file *file = medium_find(job->medium, "", RECIPE_ISO);

	if (file != NULL)
		edit_set_text(&profile->iso, file->path);
	else if (!recipe_profile_uses(profile, "iso_url"))
		return refuse_without_iso(job, profile->image);
	return CTL_OK;
}

/* ---- variables */

void recipe_profile_set_var(Pxe__Profile *profile, const char *name, const char *value)
{
	Pxe__Variable *variable = ARRAY_FIND_POINTER(profile->vars, profile->n_vars, name, name);

	if (variable == NULL) {
		variable = edit_new(&pxe__variable__descriptor);
		edit_append_message(&profile->vars, &profile->n_vars, variable);
	}
	edit_set_text(&variable->name, name);
	edit_set_text(&variable->value, value);
}

/* Is this what the recipe sets for some release, or for an unknown one? */
static bool is_of_a_release(const struct recipe *recipe, const Pxe__Variable *variable)
{
	for (size_t i = 0; i < recipe->release_count; i++) {
		const struct recipe_pairs *vars = &recipe->releases[i].vars;
		for (size_t k = 0; k < vars->count; k++)
			if (strcmp(vars->pair[k].name, variable->name) == 0 &&
				strcmp(vars->pair[k].value, variable->value) == 0)
				return true;
	}
	for (size_t i = 0; i < recipe->var_count; i++) {
		const struct recipe_var *var = &recipe->vars[i];
		if (strcmp(var->name, variable->name) == 0 && var->fallback != NULL)
			return strcmp(var->fallback, variable->value) == 0;
	}
	return false;
}

/* A replaced profile keeps its variables, except the defaults of another release and those that
 * are now secrets. */
static int set_vars(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	const struct recipe_release *release = recipe_release_of(recipe, job->match.release);

	for (size_t i = 0; i < recipe->var_count; i++) {
		char *value;
		if (recipe->vars[i].fallback == NULL)
			continue;
		value = recipe_profile_expand(job, recipe->vars[i].fallback);
		if (value == NULL)
			return CTL_NOT_FOUND;
		recipe_profile_set_var(profile, recipe->vars[i].name, value);
		free(value);
	}
	for (size_t i = 0; release != NULL && i < release->vars.count; i++)
		recipe_profile_set_var(
			profile, release->vars.pair[i].name, release->vars.pair[i].value);
	for (size_t i = 0; job->replaced != NULL && i < job->replaced->n_vars; i++) {
		const Pxe__Variable *kept = job->replaced->vars[i];
		if ((release == NULL || !is_of_a_release(recipe, kept)) &&
			!recipe_secret_replaces(job, kept->name))
			recipe_profile_set_var(profile, kept->name, kept->value);
	}
	return CTL_OK;
}

/* ---- the end of the installation */

/* `text` as the answer file of a profile whose last templates are those of the unattended part. */
static enum answer_report report_of(
	const struct recipe_job *job, const Pxe__Profile *profile, const char *text)
{
	size_t count = job->match.recipe->unattended.template_count;

	return answer_report_of(text, profile->templates + profile->n_templates - count, count);
}

/* Windows is reported by install.cmd, whatever the answer file says. A bare report, or none, does no
 * harm where another file of the recipe reports the result. */
static bool has_final_report(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe_part *part = &job->match.recipe->unattended;

	if (job->answers == NULL || job->match.recipe->uses_wimboot)
		return true;
	enum answer_report report = report_of(job, profile, job->answers);

	if (report != ANSWER_BARE && report != ANSWER_SILENT)
		return true;
	return part->template_count > 0 &&
	       report_of(job, profile, part->templates[0].text) == ANSWER_SILENT &&
	       (report == ANSWER_BARE || answer_report_has_result(profile));
}

static void set_end(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;

	if (!recipe->ends_with_report || !has_final_report(job, profile))
		return;
	profile->ends = PXE__ENDS__ENDS_REPORT;
	if (profile->time_limit_s == 0)
		profile->time_limit_s = recipe->time_limit_s;
}

int recipe_profile_make(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	int result = recipe_secret_check(job);

	if (result == CTL_OK)
		result = set_kernel_and_loaders(job, profile);
	if (result == CTL_OK)
		result = add_part(job, &recipe->always, profile);
	if (result == CTL_OK && job->is_unattended)
		result = add_part(job, &recipe->unattended, profile);
	if (result == CTL_OK && job->is_unattended)
		set_end(job, profile);
	if (result == CTL_OK && recipe_secret_is_wanted(job))
		result = add_part(job, &recipe->secrets, profile);
	if (result == CTL_OK)
		result = set_args(job, profile);
	if (result == CTL_OK && recipe->needs_iso)
		result = set_iso(job, profile);
	if (result == CTL_OK)
		result = set_vars(job, profile);
	if (result == CTL_OK)
		result = recipe_secret_apply(job, profile);
	set_shim(job, profile);
	recipe_rules_set(job, profile);
	profile->memory_mib = recipe->memory_mib;
	return job->medium->error[0] != '\0' ? CTL_UNREACHABLE : result;
}

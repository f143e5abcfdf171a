/* profile add-os: a profile that boots or installs the operating system in an image. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/var_file.h"
#include "ctl/client/client.h"
#include "ctl/image/named/named.h"
#include "ctl/image/transfer/medium_image.h"
#include "ctl/image/windows/winpe_image.h"
#include "ctl/object/change_review.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "ctl/system/recipe_answers.h"
#include "ctl/system/recipe_choose.h"
#include "ctl/system/recipe_secret.h"
#include "ctl/system/recipe_set.h"
#include "proto/base/array.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/codes/system.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/system_name.h"
#include "proto/rule/variable/ssh_key.h"
#include "proto/template/template.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

/* Profile add-os --list. */

static const char *recipe_kind_text(const struct recipe *recipe)
{
	return recipe->refuse != NULL ? "refused" : recipe->has_unattended ? "unattended" : "boots";
}

static const char *or_empty(const char *text)
{
	return text != NULL ? text : "";
}

/* ---- JSON */

static json_t *texts_json(const struct recipe_texts *texts)
{
	json_t *list = json_array();

	for (size_t i = 0; i < texts->count; i++)
		json_array_append_new(list, json_string(texts->text[i]));
	return list;
}

static json_t *recipe_json(const struct recipe *recipe)
{
	json_t *vars = json_array(), *releases = json_array();

	for (size_t i = 0; i < recipe->var_count; i++) {
		const struct recipe_var *var = &recipe->vars[i];
		json_array_append_new(
			vars, json_pack("{s:s, s:s, s:s?, s:b, s:b}", "name", var->name, "help",
				      or_empty(var->help), "default", var->fallback, "required",
				      var->is_required, "secret", var->may_be_secret));
	}
	for (size_t i = 0; i < recipe->release_count; i++)
		json_array_append_new(releases, json_string(recipe->releases[i].name));
	return json_pack(
		"{s:s, s:s, s:s, s:o, s:o, s:s, s:s, s:b, s:b, s:s, s:s, s:s, s:o, s:o, s:o, s:s}",
		"name", recipe->name, "title", recipe->title, "folder", recipe->folder, "names",
		texts_json(&recipe->names), "releases", releases, "kind", recipe_kind_text(recipe),
		"refusal", or_empty(recipe->refuse), "reports", recipe->ends_with_report,
		"needs_iso", recipe->needs_iso, "memory", or_empty(recipe->memory), "tried",
		recipe_tried_word(recipe->tried), "tried_text", or_empty(recipe->tried_text),
		"needs_one_of", texts_json(&recipe->needs_one_of), "vars", vars, "sources",
		texts_json(&recipe->sources), "secrets_refusal", or_empty(recipe->secrets_refusal));
}

/* ---- text */

static void print_var(FILE *out, const struct recipe_var *var)
{
	fprintf(out, "    %-20s %s", var->name, or_empty(var->help));
	if (var->is_required)
		fputs(" (required)", out);
	if (var->may_be_secret)
		fputs(" (may be a --secret)", out);
	if (var->fallback != NULL && var->fallback[0] != '\0')
		fprintf(out, " (default: %s)", var->fallback);
	fputc('\n', out);
}

static void print_recipe(FILE *out, const struct recipe *recipe)
{
	fprintf(out, "%s: %s\n", recipe->name, recipe->title);
	if (recipe->refuse != NULL) {
		fprintf(out, "  cannot boot: %s\n", recipe->refuse);
		return;
	}
	fprintf(out, "  %s; tried: %s", recipe->has_unattended ? "installs unattended" : "boots",
		recipe_tried_word(recipe->tried));
	for (size_t i = 0; i < recipe->names.count; i++)
		fprintf(out, "%s%s", i == 0 ? "; other names: " : ", ", recipe->names.text[i]);
	for (size_t i = 0; i < recipe->release_count; i++)
		fprintf(out, "%s%s", i == 0 ? "; releases: " : ", ", recipe->releases[i].name);
	fputc('\n', out);
	for (size_t i = 0; i < recipe->var_count; i++)
		print_var(out, &recipe->vars[i]);
	if (recipe->secrets_refusal != NULL)
		fprintf(out, "  takes no secrets: %s\n", recipe->secrets_refusal);
}

/* Prints the recipes, or those named `word`, with their variables, in the format of -o. An exit
 * code. */
static int recipe_list(const struct ctl *ctl, const struct recipe_set *set, const char *word)
{
	json_t *list = json_array(), *all = json_pack("{s:o}", "recipes", list);
	size_t printed = 0;

	for (size_t i = 0; i < set->count; i++) {
		const struct recipe *recipe = set->recipes[i];
		const struct recipe_release *release;
		if (recipe->overridden_by_error != NULL ||
			(word != NULL && !recipe_is_named(recipe, word, &release)))
			continue;
		if (ctl->format == CTL_JSON) {
			json_array_append_new(list, recipe_json(recipe));
		} else if (ctl->format == CTL_NAME) {
			fprintf(ctl->out, "%s\n", recipe->name);
		} else {
			fputs(printed++ > 0 ? "\n" : "", ctl->out);
			print_recipe(ctl->out, recipe);
		}
	}
	if (ctl->format == CTL_JSON) {
		ctl_record(ctl, json_incref(all));
		return ctl_print_document(ctl, all);
	}
	json_decref(all);
	return CTL_OK;
}

struct add_os {
	struct ctl *ctl;
	const struct invocation *in;
	const char *word;   /* the system that was named, or NULL */
	const char *name;   /* of the profile */
	const char *system; /* a name such as debian:13, or NULL */
	struct named named; /* with `system` */
	struct recipe_set recipes;
	struct image_lists lists;
	char *kept_args;   /* of the replaced profile, or NULL */
	uint64_t revision; /* at which the replaced profile was read */
	struct medium_image image;
	struct winpe_image winpe;
	struct recipe_job job;
	char *answers;
	Pxe__Profile *profile;
};

static int find_replaced(struct add_os *add)
{
	const Pxe__ObjectList *profiles;
	int result;

	if (!command_flag(add->in, "replace"))
		return CTL_OK;
	add->ctl->reads_newest = true;
	result = client_objects(add->ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &profiles);
	if (result != CTL_OK)
		return result;
	add->job.replaced = (const void *)kind_find(profiles, KIND(PROFILE), add->name);
	add->revision = profiles->revision;
	return CTL_OK;
}

static const char *image_of(const struct add_os *add)
{
	const char *given = command_text(add->in, "image");

	if (given != NULL && given != add->system)
		return given;
	if (add->system != NULL)
		return add->named.download->image;
	if (add->job.replaced != NULL && add->job.replaced->image[0] != '\0')
		return add->job.replaced->image;
	if (add->word == NULL || image_lists_image(&add->lists, add->name) != NULL)
		return add->name;
	return add->word;
}

/* A profile that cannot be added is refused before its system is downloaded. */
static int provide_system(struct add_os *add)
{
	const bool replaces = command_flag(add->in, "replace");
	const Pxe__ObjectList *list;
	int result = client_objects(add->ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);

	if (result == CTL_OK && !replaces && kind_find(list, KIND(PROFILE), add->name) != NULL)
		return ctl_fail_as(add->ctl, CTL_CONFLICT, CODE_ONLY(object_exists),
			"profile %s already exists. To update it and its image, and keep its "
			"variables, add --replace",
			add->name);
	add->ctl->adapts_profiles = true;
	return result == CTL_OK ? named_provide(&add->named, image_of(add), replaces) : result;
}

static int open_image(struct add_os *add)
{
	const Pxe__ImageVersion *version;
	struct image_ref ref;
	char error[400];
	int result = image_lists_load(add->ctl, &add->lists);

	if (result != CTL_OK)
		return result;
	if (image_ref_parse(image_of(add), &ref, error, sizeof error) != 0)
		return ctl_fail(add->ctl, CTL_USAGE, "--image: %s", error);
	version = image_lists_find(&add->lists, &ref, error, sizeof error);
	if (version == NULL)
		return recipe_choose_refuse_no_image(add->ctl, &add->recipes, add->word, error);
	add->job.medium = &add->image.medium;
	return medium_image_open(add->ctl, &add->lists, version, &add->image);
}

static int read_answers(struct add_os *add)
{
	const char *option = command_text(add->in, "answers") != NULL ? "answers" : "preseed";
	const char *path = command_text(add->in, option);
	const struct recipe *recipe = add->job.match.recipe;
	int result;

	if (path == NULL)
		return command_flag(add->in, "ask") ? CTL_OK
						    : recipe_answers_keep(&add->job, &add->recipes);
	if (command_flag(add->in, "ask"))
		return ctl_fail(
			add->ctl, CTL_USAGE, "--ask uses no answer file: remove --%s", option);
	if (recipe->unattended.template_count == 0) {
		return ctl_fail(add->ctl, CTL_USAGE, "--%s: recipe %s uses no answer file", option,
			recipe->name);
	}
	result = edit_template_read(add->ctl, option, path, &add->answers);
	add->job.answers = add->answers;
	return result;
}

/* A profile that asked its questions must not begin to erase disks because it is renewed. */
static bool keeps_asking(const struct recipe_job *job)
{
	const struct recipe_part *unattended = &job->match.recipe->unattended;

	if (job->replaced == NULL || job->answers != NULL || unattended->template_count == 0)
		return false;
	return recipe_profile_template(job->replaced, unattended->templates[0].name) == NULL;
}

static bool is_given_as_variable(const struct add_os *add, const char *name)
{
	size_t iterator = 0, bytes = strlen(name);
	const char *text;

	while ((text = command_next(add->in, "var", &iterator)) != NULL)
		if (strncmp(text, name, bytes) == 0 && text[bytes] == '=' &&
			text[bytes + 1] != '\0')
			return true;
	return false;
}

/* Those of --secret, and those of a replaced profile unless --var now gives their value. */
/* The profile would ignore such a variable, and show its value to every viewer. */
static int check_variables(const struct add_os *add, const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_vars; i++) {
		const char *name = profile->vars[i]->name;
		if (is_given_as_variable(add, name) && recipe_secret_is_used(profile, name) &&
			!recipe_profile_uses(profile, name)) {
			return ctl_fail_as(add->ctl, CTL_USAGE,
				CODE(secret_as_variable__remove, name),
				"%s is a secret, not a variable: remove this --var", name);
		}
	}
	return CTL_OK;
}

/* An empty value removes a variable, but a new profile has none to remove: the key's file was
 * probably missing. Hosts are not armed while an empty key is their only login. Nothing would refuse
 * another empty login, and it would hide the value of the subnet or the cluster. */
static void keep_empty_key(const struct add_os *add, Pxe__Profile *profile)
{
	const struct recipe_texts *logins = &add->job.match.recipe->needs_one_of;
	const bool is_login = ARRAY_HAS_TEXT(logins->text, logins->count, SSH_KEY_VARIABLE);
	size_t iterator = 0;
	const char *text;

	if (!is_login || add->job.replaced != NULL || is_given_as_variable(add, SSH_KEY_VARIABLE))
		return;
	while ((text = command_next(add->in, "var", &iterator)) != NULL)
		if (strcmp(text, SSH_KEY_VARIABLE "=") == 0)
			recipe_profile_set_var(profile, SSH_KEY_VARIABLE, "");
}

static int choose_secrets(struct add_os *add)
{
	struct recipe_job *job = &add->job;
	const struct recipe *recipe = job->match.recipe;
	size_t iterator = 0;
	const char *name;

	while ((name = command_next(add->in, "secret", &iterator)) != NULL) {
		if (strchr(name, '=') != NULL) {
			return ctl_fail(add->ctl, CTL_USAGE,
				"--secret takes only a name. Set the value with: pxectl secret set %.*s",
				(int)strcspn(name, "="), name);
		}
		if (is_given_as_variable(add, name)) {
			return ctl_fail(add->ctl, CTL_USAGE,
				"%s is given with both --secret and --var: remove one", name);
		}
		ARRAY_PUSH(job->secrets.text, job->secrets.count, name);
	}
	if (job->replaced == NULL || !job->is_unattended)
		return CTL_OK;
	for (size_t i = 0; i < recipe->var_count; i++) {
		name = recipe->vars[i].name;
		if (recipe->vars[i].may_be_secret && recipe_secret_is_used(job->replaced, name) &&
			!is_given_as_variable(add, name))
			ARRAY_PUSH(job->secrets.text, job->secrets.count, name);
	}
	return CTL_OK;
}

static int read_settings(struct add_os *add)
{
	const Pxe__ObjectList *settings;
	int result = client_objects(add->ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, "", &settings);

	if (result != CTL_OK)
		return result;
	return recipe_choose_way(&add->job, command_text(add->in, "by"),
		settings->settings != NULL && toggle_is_on(settings->settings->nfs, DEFAULT_NFS));
}

/* An interactive installer stays undeclared, because a host's arguments can make it unattended. */
static Pxe__Erases declaration_of(const struct add_os *add)
{
	const struct recipe_job *job = &add->job;

	if (job->is_unattended)
		return ERASES(YES);
	if (job->replaced != NULL && job->replaced->erases != ERASES(UNKNOWN) &&
		!command_flag(add->in, "ask"))
		return erases_carried_over(job->replaced, add->profile);
	return job->match.recipe->is_harmless && erases_of(add->profile, NULL).erases != ERASES(YES)
		       ? ERASES(NO)
		       : ERASES(UNKNOWN);
}

static bool is_as_shipped(const struct recipe_job *job)
{
	const struct recipe *recipe = job->match.recipe;
	const struct recipe_part *parts[] = {
		&recipe->always, &recipe->unattended, &recipe->secrets};

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++)
		for (size_t k = 0; k < parts[i]->template_count; k++)
			if (!recipe_set_is_shipped(parts[i]->templates[k].path))
				return false;
	return recipe_set_is_shipped(recipe->folder) && erasing_args_keep_answers(job->more_args) &&
	       (job->answers == NULL ||
		       (recipe->unattended.template_count > 0 &&
			       strcmp(job->answers, recipe->unattended.templates[0].text) == 0));
}

/* Only the shipped recipes are tested to erase nothing without a permit. */
static void promise_permit(const struct add_os *add)
{
	char checksum[ERASING_CHECKSUM_BYTES];

	if (!erasing_asks_permit(add->profile) || !is_as_shipped(&add->job))
		return;
	erasing_permit_checksum(add->profile, checksum);
	edit_set_text(&add->profile->permit, checksum);
}

/* The profile does not name its recipe, so this takes the one that explains most of its arguments. A site's
 * recipe may have been edited, and the words that it has lost would pass for the operator's. */
static char *find_own_args(const struct add_os *add)
{
	char *shortest = NULL;

	for (size_t i = 0;
		i < add->recipes.count && recipe_set_is_shipped(add->job.match.recipe->folder);
		i++) {
		const struct recipe *recipe = add->recipes.recipes[i];
		char *own = recipe->always.args != NULL || recipe == add->job.match.recipe
				    ? recipe_profile_own_args(recipe, add->job.replaced)
				    : NULL;
		const bool is_shorter =
			own != NULL && (shortest == NULL || strlen(own) < strlen(shortest));

		free(is_shorter ? shortest : own);
		shortest = is_shorter ? own : shortest;
	}
	if (shortest != NULL && shortest[strspn(shortest, " -")] == '\0')
		shortest[0] = '\0';
	return shortest;
}

static bool is_of_part(const struct recipe_part *part, const char *name)
{
	return ARRAY_FIND(part->templates, part->template_count, name, name) != NULL;
}

/* A template that no recipe names is the operator's. */
static void keep_own_templates(const struct add_os *add, Pxe__Profile *profile)
{
	for (size_t i = 0; add->job.replaced != NULL && i < add->job.replaced->n_templates; i++) {
		const Pxe__Template *old = add->job.replaced->templates[i];
		bool is_own = recipe_profile_template(profile, old->name) == NULL;

		for (size_t k = 0; k < add->recipes.count && is_own; k++) {
			const struct recipe *recipe = add->recipes.recipes[k];

			is_own = !is_of_part(&recipe->always, old->name) &&
				 !is_of_part(&recipe->unattended, old->name) &&
				 !is_of_part(&recipe->secrets, old->name);
		}
		if (is_own)
			edit_append_message(
				&profile->templates, &profile->n_templates, msg_copy(&old->base));
	}
}

static int make_profile(struct add_os *add)
{
	Pxe__Profile *profile = add->profile;
	struct recipe_job *job = &add->job;
	int result;

	job->is_unattended = job->match.recipe->has_unattended && !command_flag(add->in, "ask");
	if (job->is_unattended && keeps_asking(job)) {
		ctl_hint(add->ctl,
			"profile %s has no answer file and stays interactive. For an "
			"unattended installation, add a profile with another name",
			add->name);
		job->is_unattended = false;
	}
	job->more_args = command_text(add->in, "args");
	if (job->more_args == NULL && job->replaced != NULL)
		job->more_args = add->kept_args = find_own_args(add);
	edit_set_text(&profile->name, add->name);
	edit_set_text(&profile->image, image_of(add));
	if (job->replaced != NULL) {
		edit_set_text(&profile->owner, job->replaced->owner);
		edit_set_text(&profile->title, job->replaced->title);
		profile->chain = job->replaced->chain;
		profile->own_ipxe = job->replaced->own_ipxe;
		profile->every_boot = job->replaced->every_boot;
		profile->time_limit_s = job->replaced->time_limit_s;
		profile->secrets_by = job->replaced->secrets_by;
	}
	if (job->match.recipe->uses_wimboot)
		profile->chain = PXE__CHAIN__CHAIN_WIMBOOT;
	result = edit_option(add->ctl, add->in, &profile->base, "chain");
	if (result == CTL_OK)
		result = edit_option(add->ctl, add->in, &profile->base, "every_boot");
	if (result == CTL_OK)
		result = choose_secrets(add);
	if (result == CTL_OK)
		result = winpe_image_prepare(add->ctl, &add->winpe, &add->image,
			command_text(add->in, "drivers"), job, profile);
	if (result == CTL_OK)
		result = recipe_profile_make(job, profile);
	if (result == CTL_OK)
		result = edit_option(add->ctl, add->in, &profile->base, "vars");
	if (result == CTL_OK)
		keep_empty_key(add, profile);
	if (result == CTL_OK)
		result = check_variables(add, profile);
	if (result == CTL_OK)
		profile->erases = declaration_of(add);
	if (result == CTL_OK)
		result = winpe_image_finish(add->ctl, &add->winpe, job, profile, &add->revision);
	if (result != CTL_OK)
		return result;
	recipe_answers_mark(job, profile);
	keep_own_templates(add, profile);
	promise_permit(add);
	return result;
}

/* The recipe has chosen the files, and recipe_notes() covers the answer file, its variables and the memory. */
static bool is_beyond_recipe(const Pxe__Diagnostic *warning)
{
	const enum warning_kind kind = review_kind_of(warning);

	if (kind == WARNING_VARIABLE_UNSET)
		return strcmp(warning->field, "vars") == 0;
	return kind != WARNING_ISO_LIMITS && kind != WARNING_VARIABLE_UNUSED &&
	       kind != WARNING_REPORT_MISSING && kind != WARNING_MEMORY_NEED;
}

static int put_profile(struct add_os *add)
{
	bool is_new = add->job.replaced == NULL;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = msg_command(&put.base);
	struct client_done done;
	int result;

	put.precondition = is_new ? PXE__PRECONDITION__PUT_CREATE : PXE__PRECONDITION__PUT_UPDATE;
	put.if_revision = is_new ? 0 : add->revision;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = add->profile;
	result = client_change(add->ctl, &command, &done);
	if (result == CTL_CONFLICT && is_new)
		ctl_next(add->ctl, "  To replace it and keep its variables, add --replace");
	if (result != CTL_OK)
		return result;
	objects_print_done(add->ctl, "profile", add->name, is_new ? "added" : "replaced",
		done.revision, done.detail);
	change_review_print_if(add->ctl, is_beyond_recipe);
	recipe_notes(&add->job, add->profile);
	return CTL_OK;
}

static int add_profile(struct add_os *add)
{
	int result = edit_check_name(add->ctl, "profile", add->name);

	if (result == CTL_OK && add->system != NULL)
		result = provide_system(add);
	if (result == CTL_OK)
		result = find_replaced(add);
	if (result == CTL_OK)
		result = open_image(add);
	if (result == CTL_OK)
		result = recipe_choose(&add->job, &add->recipes, add->word, image_of(add));
	if (result == CTL_OK)
		result = read_answers(add);
	if (result == CTL_OK)
		result = read_settings(add);
	if (result == CTL_OK)
		result = make_profile(add);
	if (result == CTL_OK)
		result = change_review_confirm_put(
			add->ctl, &add->profile->base, NULL, add->job.replaced == NULL);
	return result == CTL_OK ? put_profile(add) : result;
}

static int list_recipes(struct add_os *add)
{
	int result;

	if (command_text(add->in, "image") == NULL)
		return recipe_list(add->ctl, &add->recipes, add->word);
	result = open_image(add);
	if (result == CTL_OK)
		result = recipe_choose(&add->job, &add->recipes, add->word, image_of(add));
	/* This distinguishes an unknown system from an image that is missing or cannot be read. */
	if (add->job.match.is_certain && add->job.match.recipe == NULL)
		ctl_record(add->ctl, json_pack("{s:[]}", "recipes"));
	if (result != CTL_OK)
		return result;
	return recipe_list(add->ctl,
		&(struct recipe_set){.recipes = (void *)&add->job.match.recipe, .count = 1}, NULL);
}

/* The name of a system may be either argument, or the value of --image. */
static int take_system(struct add_os *add)
{
	const char *image = command_text(add->in, "image");

	if (system_name_is(add->name)) {
		add->system = add->name;
		add->name = add->word;
		add->word = NULL;
	} else if (system_name_is(add->word)) {
		add->system = add->word;
		add->word = NULL;
	} else if (system_name_is(image)) {
		add->system = image;
	} else {
		return named_refuse_mirror(add->ctl, add->in);
	}
	if (!catalog_is_name(add->system))
		return ctl_fail(add->ctl, CTL_USAGE,
			"%s is a file here. Push it with pxectl image push, or to download the system of "
			"that name, run this in another directory",
			add->system);
	int result = named_open(add->ctl, add->in, add->system, CATALOG_INSTALLER, &add->named);

	if (result == CTL_OK && add->name == NULL)
		add->name = add->named.download->image;
	return result;
}

static int cmd_profile_add_os(struct ctl *ctl, const struct invocation *in)
{
	struct add_os add = {.ctl = ctl, .in = in, .job = {.ctl = ctl}};
	bool lists = command_flag(in, "list");
	int result;

	if (in->arg_count == (lists ? 2 : 0)) {
		return ctl_fail(ctl, CTL_USAGE,
			"usage: pxectl profile add-os [OS] NAME, or pxectl profile add-os --list [OS]");
	}
	add.word = in->arg_count == (lists ? 1 : 2) ? in->args[0] : NULL;
	add.name = lists ? NULL : in->args[in->arg_count - 1];
	add.profile = edit_new(&pxe__profile__descriptor);
	result = recipe_set_load(ctl, command_text(in, "recipe"), &add.recipes);
	if (result == CTL_OK && add.recipes.count == 0) {
		result = ctl_fail_as(ctl, CTL_REFUSED, CODE(recipes_missing),
			"no recipes were found in /usr/share/pxecluster/systems");
	}
	if (result == CTL_OK && !lists)
		result = take_system(&add);
	if (result == CTL_OK)
		result = recipe_choose_check_word(ctl, &add.recipes, add.word);
	if (result == CTL_OK)
		result = lists ? list_recipes(&add) : add_profile(&add);
	pxe__profile__free_unpacked(add.profile, NULL);
	free(add.answers);
	free(add.kept_args);
	free(add.job.secrets.text);
	winpe_image_fini(&add.winpe);
	medium_fini(&add.image.medium);
	recipe_set_fini(&add.recipes);
	named_close(&add.named, result);
	return result;
}

static const struct command_option add_os_options[] = {
	{"image", "NAME", false,
		"image that contains the installer (default: the one named like the profile or "
		"the system)"},
	{"ask", NULL, false, "use no answer file: the installer runs interactively"},
	{"answers", "FILE", false,
		"your own answer file (preseed, kickstart, autoinstall) instead of the recipe's"},
	{"preseed", "FILE", false, "same as --answers"},
	{"args", "TEXT", false, "additional kernel arguments"},
	{"var", "NAME=VALUE", true, "variable for the answer file; --list shows them"},
	VAR_FILE_ROW,
	{"secret", "NAME", true,
		"take this variable, such as root_password_hash, from the secret of the same name; "
		"the answer file is then delivered only to the machine being installed"},
	{"chain", "ipxe|grub|shim|pxelinux", false,
		"the boot loader that starts the kernel; shim uses the medium's shim, if the "
		"recipe names one"},
	{"by", "nfs|http", false,
		"how Arch Linux and SystemRescue load their system: nfs, the default if NFS is on, "
		"needs less memory"},
	{"drivers", "IMAGE", false,
		"for Windows: image with network and disk drivers, as unpacked .inf packages"},
	{"every-boot", "yes|no", false,
		"the installer may be a usual profile, which erases a disk at every network boot, "
		"and the built-in menu offers it to every machine"},
	{"replace", NULL, false,
		"replace the profile if it exists, keeping its image, chain, title, --args (with a shipped recipe), variables, secrets, "
		"--by, --every-boot, --time-limit and your own answer file"},
	{"recipe", "DIR", false,
		"use the recipe in this directory, or prefer the recipes below it"},
	NAMED_MIRROR_OPTION,
	{"list", NULL, false, "list the recipes, or those for OS or --image, with their variables"},
};

const struct command add_os_commands[] = {
	{"profile", "add-os", "[OS|SYSTEM] NAME", 0, 2,
		"add a profile that installs or boots the system in an image",
		"A recipe recognises the system by the files of the image. With OS, such as "
		"debian-12, ubuntu or rhel, an image that contains a different system or release "
		"is refused. A SYSTEM, such as debian:13, is downloaded if its image is missing, and "
		"with --replace also if there is a newer one.\n\n"
		"Unless --ask is given, an installer runs unattended and erases one disk: the "
		"only one, or the one that the variable disk names. Try it on one machine first. "
		"Variables may also be set for a host, a group, a subnet or the cluster.",
		"  pxectl profile add-os install debian:13 "
		"--var ssh_key=\"$(cat key.pub)\"\n"
		"  pxectl profile add-os install --image debian-12 --secret root_password_hash\n"
		"  pxectl profile add-os --list debian",
		OPTIONS(add_os_options), cmd_profile_add_os},
	{0},
};

/* What profile add-os prints after it has stored a profile. */
#include "ctl/system/recipe_profile.h"
#include "ctl/system/recipe_secret.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/codes/system.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/answer_report.h"
#include "proto/rule/profile/memory_need.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/first_boot.h"

#include <stdlib.h>
#include <string.h>

#define NOTES_VARS_MAX 128

static bool is_set(const Pxe__Profile *profile, const char *name)
{
	const char *value = msg_variable_value(profile->vars, profile->n_vars, name);

	return value != NULL && value[0] != '\0';
}

static void note_system(const struct recipe_job *job)
{
	const struct recipe_match *match = &job->match;
	char system[RECIPE_MATCH_TEXT_BYTES];

	ctl_note(job->ctl, "system: %s", recipe_match_text(match, system));
	if (match->other_folder != NULL) {
		ctl_hint(job->ctl,
			"the image contains this system in %s and in %s; the profile uses "
			"%s. To use another directory, push only that one",
			match->folder, match->other_folder, match->folder);
	}
}

/* An ISO that machines download from another server is as large as the files that it contains. */
static uint64_t file_bytes(const void *ctx, const char *path)
{
	const struct recipe_job *job = ctx;
	const struct medium_file *file = medium_find(job->medium, "", path);
	uint64_t bytes = 0;

	if (file != NULL)
		return file->bytes;
	for (size_t i = 0; strcmp(path, RECIPE_ISO) == 0 && i < job->medium->count; i++)
		bytes += job->medium->files[i].bytes;
	return bytes;
}

/* Prints the need of the profile with the files of the job's medium. */
static void note_memory(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	Pxe__Profile complete = *profile;
	char iso[] = RECIPE_ISO;

	if (recipe->needs_iso)
		complete.iso = iso;
	const struct memory_need need = memory_need_of(&complete, file_bytes, job);

	if (need.bytes > 0)
		ctl_hint(job->ctl, "the machine needs %s of memory%s%s", MEMORY_SIZE(need.bytes),
			need.reason[0] != '\0' ? ": " : "", need.reason);
	if (recipe->memory != NULL && recipe->memory_mib == 0)
		ctl_hint(job->ctl, "the system needs %s of memory", recipe->memory);
	if (job->by_nfs)
		ctl_advise(job->ctl, CTL_HINT, CODE(recipe_by_nfs),
			"the machine copies its system by NFS (ports 111 and 2049)");
	else if (job->replaced != NULL && memory_need_relies_on_nfs(job->replaced))
		ctl_hint(job->ctl, "the machine now loads its system by HTTP instead of NFS");
	if (job->could_use_nfs)
		ctl_advise(job->ctl, CTL_HINT, CODE(recipe_by_nfs__possible),
			"it needs less memory by NFS");
}

static void note_tried(const struct recipe_job *job)
{
	static const char *const texts[] = {
		[RECIPE_TRIED_NOT] = "this system has never been started with this recipe",
		[RECIPE_TRIED_ANSWERS] =
			"the answer files were validated, but the system never ran",
		[RECIPE_TRIED_START] = "this recipe was tested only in part",
		[RECIPE_TRIED_WHOLE] = "this recipe was tested from start to end"};
	const struct recipe *recipe = job->match.recipe;

	ctl_hint(job->ctl, "%s%s", texts[recipe->tried],
		recipe->tried != RECIPE_TRIED_WHOLE ? ". Try it on one machine first" : "");
	if (recipe->tried_text != NULL)
		ctl_note(job->ctl, "      %s", recipe->tried_text);
}

/* ---- variables */

/* `lead` introduces the command that sets the variable. `serve` has an option for that instead.
 * Frees `fact`. */
static void warn_of_variable(const struct recipe_job *job, const Pxe__Profile *profile,
	const char *name, const char *lead, char *fact)
{
	if (job->ctl->omits_remedies)
		ctl_caution(
			job->ctl, CODE_ONLY(variable_unset), "%s. Add --var %s=VALUE", fact, name);
	else
		ctl_caution(job->ctl, CODE(variable_unset__recipe, lead, profile->name, name), "%s",
			fact);
	free(fact);
}

static void note_required(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;

	for (size_t i = 0; i < recipe->var_count; i++) {
		const struct recipe_var *var = &recipe->vars[i];
		if (!var->is_required || is_set(profile, var->name) ||
			!recipe_profile_uses(profile, var->name))
			continue;
		warn_of_variable(job, profile, var->name,
			"Set it for the host, a group or the profile:",
			mem_printf("the variable %s is required (%s)", var->name,
				var->help != NULL ? var->help : "see the recipe"));
	}
}

static void note_needs_one(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe_texts *names = &job->match.recipe->needs_one_of;
	bool is_used = false;
	char list[400];
	struct strbuf out = strbuf_over(list, sizeof list);

	for (size_t i = 0; i < names->count; i++) {
		if (is_set(profile, names->text[i]) ||
			recipe_secret_is_used(profile, names->text[i]))
			return;
		is_used = is_used || recipe_profile_uses(profile, names->text[i]);
		strbuf_item(&out, " or ", "%s", names->text[i]);
	}
	if (job->is_unattended && is_used) {
		warn_of_variable(job, profile, names->text[0],
			"Set one for the host, a group or the profile:",
			mem_printf(
				"the installed system needs %s, and the profile sets none", list));
	}
}

/* A password instead of its hash would lock everybody out. */
void recipe_warn_of_password(const struct ctl *ctl, const char *name, const char *value)
{
	if (strcmp(name, "root_password_hash") == 0 && strchr("$*!", value[0]) == NULL)
		ctl_caution(ctl, CODE_ONLY(password_hash_invalid),
			"root_password_hash is not a hash. Give the output of 'mkpasswd -m sha-512', in single quotes");
}

static void note_logins(const struct recipe_job *job, const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_vars; i++)
		recipe_warn_of_password(job->ctl, profile->vars[i]->name, profile->vars[i]->value);
}

static void note_unusable(const struct recipe_job *job, const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_accepts; i++) {
		const Pxe__Variable *rule = profile->accepts[i];

		for (size_t k = 0; k < profile->n_vars; k++)
			if (strcmp(profile->vars[k]->name, rule->name) == 0 &&
				accept_refuses(profile, rule, profile->vars[k]->value))
				warn_of_variable(job, profile, rule->name, "Run",
					mem_printf(
						"the system cannot use the value of the variable %s. Expected: %s",
						rule->name, accept_description(rule)));
	}
}

static bool is_for_first_boot(const Pxe__Profile *profile, const char *name)
{
	if (strcmp(name, FIRST_BOOT_SCRIPT) != 0 && strcmp(name, FIRST_BOOT_REPORT) != 0)
		return false;
	for (size_t i = 0; i < profile->n_templates; i++)
		if (strstr(profile->templates[i]->text, "{{installed.") != NULL)
			return true;
	return false;
}

/* A mistyped --var would otherwise go unnoticed until the machine is installed. */
static void note_unused(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	const char *known[NOTES_VARS_MAX];
	size_t count = 0;

	for (; count < recipe->var_count && count < NOTES_VARS_MAX; count++)
		known[count] = recipe->vars[count].name;
	for (size_t i = 0; i < profile->n_vars; i++) {
		const char *name = profile->vars[i]->name;
		const char *nearest = suggest_nearest(name, known, count);
		if ((nearest != NULL && strcmp(nearest, name) == 0) ||
			recipe_profile_uses(profile, name) || is_for_first_boot(profile, name))
			continue;
		ctl_caution(job->ctl, CODE_ONLY(variable_unused),
			"the profile does not use the variable %s%s%s%s", name,
			nearest != NULL ? "; did you mean " : "", nearest != NULL ? nearest : "",
			nearest != NULL ? "?" : "");
	}
}

/* ---- secrets */

static void note_exposed(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;

	for (size_t i = 0; i < recipe->var_count; i++) {
		const char *name = recipe->vars[i].name;
		if (!recipe->vars[i].may_be_secret)
			continue;
		if (is_set(profile, name) && recipe_profile_uses(profile, name)) {
			ctl_advise(job->ctl, CTL_HINT, CODE(secret_as_variable, name, name),
				"%s is a variable, which any viewer of the cluster can read", name);
		} else if (job->replaced != NULL && is_set(job->replaced, name) &&
			   recipe_secret_replaces(job, name)) {
			ctl_hint(job->ctl,
				"the variable %s was removed. Its value was not protected, so "
				"give the secret a new one",
				name);
		}
	}
}

struct named_secrets {
	const struct ctl *ctl;
	const char *name[NOTES_VARS_MAX];
	size_t count;
	struct arena *arena;
};

static bool note_secret(void *ctx, const char *name)
{
	struct named_secrets *named = ctx;

	if (ARRAY_HAS_TEXT(named->name, named->count, name))
		return true;
	ctl_next(named->ctl, "next: pxectl secret set %s   (unless it is set)", name);
	named->name[named->count++] = arena_copy(named->arena, name, strlen(name));
	return named->count < NOTES_VARS_MAX;
}

/* ---- the rest */

static void note_files(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;

	if (recipe->needs_iso && profile->iso[0] == '\0' && !is_set(profile, "iso_url")) {
		ctl_caution(job->ctl,
			CODE(recipe_needs_iso__url, (int)strcspn(profile->image, "@"),
				profile->image, profile->name),
			"the installer loads its whole ISO, which the image lacks");
	}
	if (profile->chain == PXE__CHAIN__CHAIN_SHIM && profile->n_loaders == 0 &&
		profile->shim[0] == '\0') {
		ctl_hint(job->ctl,
			"the profile uses the shim of image 'shim', not one from the medium. With "
			"Secure Boot on, a shim starts only kernels signed by its own distribution");
	}
}

static void note_replaced(const struct recipe_job *job, const Pxe__Profile *profile)
{
	for (size_t i = 0; i < job->replaced->n_templates; i++) {
		const Pxe__Template *old = job->replaced->templates[i];
		const char *text = recipe_profile_template(profile, old->name);
		if (text == NULL || strcmp(text, old->text) != 0)
			ctl_hint(job->ctl, "template %s was %s", old->name,
				text == NULL ? "removed" : "replaced");
	}
	if (job->replaced->args[0] != '\0' && strcmp(job->replaced->args, profile->args) != 0) {
		ctl_hint(job->ctl,
			"the kernel arguments have changed; --args sets your own. They were: %s",
			job->replaced->args);
	}
	if (job->replaced->shim[0] != '\0' && strcmp(job->replaced->shim, profile->shim) != 0) {
		ctl_caution(job->ctl,
			CODE(shim_unused__dropped, profile->name, job->replaced->shim),
			"the profile no longer uses the shim %s", job->replaced->shim);
	}
	if (job->answers != NULL && job->replaced->ends == PXE__ENDS__ENDS_ADDRESS &&
		profile->ends == PXE__ENDS__ENDS_REPORT) {
		ctl_caution(job->ctl, CODE(report_missing__changed, profile->name),
			"a one-time boot now ends with the report of status=ok");
	}
}

static void note_end(const struct recipe_job *job, const Pxe__Profile *profile)
{
	enum answer_report report =
		answer_report_of(job->answers, profile->templates, profile->n_templates);

	if (profile->ends != PXE__ENDS__ENDS_REPORT && report == ANSWER_BARE) {
		ctl_hint(job->ctl, "your answer file " ANSWER_BARE_NOTE);
	} else if (profile->ends != PXE__ENDS__ENDS_REPORT) {
		ctl_hint(job->ctl,
			"your answer file does not report to {{phone_home}}, so a one-time boot "
			"counts as done when the installer starts, whatever its result");
	} else if (report == ANSWER_UNCLEAR && !job->match.recipe->uses_wimboot) {
		ctl_caution(job->ctl, CODE(report_missing, profile->name),
			"no status=ok was found in your answer file");
	}
}

static void note_erasing(const struct recipe_job *job, const Pxe__Profile *profile)
{
	if (!job->is_unattended)
		return;
	if (job->answers != NULL && job->match.recipe->ends_with_report)
		note_end(job, profile);
	if (job->answers != NULL) {
		ctl_caution(job->ctl, CODE_ONLY(recipe_erases),
			"profile %s installs unattended; your answer file decides which disks "
			"it erases",
			profile->name);
	} else {
		ctl_caution(job->ctl,
			profile->chain == PXE__CHAIN__CHAIN_WIMBOOT ? CODE_ONLY(recipe_erases)
								    : CODE(recipe_erases),
			"profile %s installs unattended and ERASES A DISK of each machine that boots it",
			profile->name);
	}
}

void recipe_notes(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	char *note = recipe->note != NULL ? recipe_profile_expand(job, recipe->note) : NULL;

	fflush(job->ctl->out);
	note_system(job);
	note_memory(job, profile);
	note_tried(job);
	if (note != NULL && recipe->remedy != NULL)
		ctl_advise(job->ctl, CTL_HINT, CODE(recipe_note, recipe->remedy), "%s", note);
	else if (note != NULL)
		ctl_hint(job->ctl, "%s", note);
	free(note);
	note_files(job, profile);
	if (job->replaced != NULL)
		note_replaced(job, profile);
	note_required(job, profile);
	note_needs_one(job, profile);
	note_logins(job, profile);
	note_unusable(job, profile);
	note_exposed(job, profile);
	note_unused(job, profile);
	note_erasing(job, profile);
	rule_profile_each_secret(profile, note_secret,
		&(struct named_secrets){.ctl = job->ctl, .arena = &job->medium->arena});
	ctl_next(job->ctl, "next: pxectl boot once HOST %s --wait", profile->name);
}

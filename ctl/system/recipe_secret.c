#include "ctl/system/recipe_secret.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/field/rule.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "proto/value/edit_message.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- rewriting */

/* The length of the tag "{{" SIGIL "vars.NAME}}" at `at`; 0: there is none. */
static size_t tag_bytes(const char *at, char sigil, const char *name)
{
	char tag[128];
	size_t bytes;

	snprintf(tag, sizeof tag, "{{%cvars.%s}}", sigil, name);
	bytes = strlen(tag);
	return strncmp(at, tag, bytes) == 0 ? bytes : 0;
}

/* The length of what disappears at `at` if the variable is set: a tag of its section, or a whole
 * inverted section. */
static size_t resolved_bytes(const char *at, const char *name)
{
	if (tag_bytes(at, '^', name) == 0)
		return tag_bytes(at, '#', name) + tag_bytes(at, '/', name);
	for (const char *end = at; *end != '\0'; end++)
		if (tag_bytes(end, '/', name) > 0)
			return (size_t)(end - at) + tag_bytes(end, '/', name);
	return 0;
}

static bool is_name_char(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

static bool names_variable(const char *text, const char *at, const char *name)
{
	size_t bytes = strlen(name);

	return strncmp(at, "vars.", 5) == 0 && strncmp(at + 5, name, bytes) == 0 &&
	       !is_name_char(at[5 + bytes]) && (at == text || !is_name_char(at[-1]));
}

char *recipe_secret_rewrite(const char *text, const char *name)
{
	struct strbuf out = {0};

	for (const char *at = text; *at != '\0';) {
		size_t bytes = *at == '{' ? resolved_bytes(at, name) : 0;
		if (bytes > 0) {
			bool is_own_line = (at == text || at[-1] == '\n') && at[bytes] == '\n';
			at += bytes + is_own_line;
		} else if (names_variable(text, at, name)) {
			strbuf_add(&out, "secret.");
			at += strlen("vars.");
		} else {
			strbuf_add_char(&out, *at++);
		}
	}
	return strbuf_take(&out);
}

/* ---- questions */

static bool find_secret(void *ctx, const char *name, struct template_place place, bool section)
{
	bool *is_found = ctx;

	(void)place;
	(void)section;
	*is_found = template_name_secret(name) != NULL;
	return !*is_found;
}

bool recipe_secret_is_wanted(const struct recipe_job *job)
{
	bool is_in_answers = false;

	if (job->answers != NULL)
		template_each_name(job->answers, find_secret, &is_in_answers);
	return job->secrets.count > 0 || is_in_answers;
}

bool recipe_secret_replaces(const struct recipe_job *job, const char *name)
{
	return ARRAY_HAS_TEXT(job->secrets.text, job->secrets.count, name);
}

static bool is_another(void *ctx, const char *name)
{
	const char *const *wanted = ctx;

	return strcmp(name, *wanted) != 0;
}

bool recipe_secret_is_used(const Pxe__Profile *profile, const char *name)
{
	return !rule_profile_each_secret(profile, is_another, (void *)&name);
}

/* ---- the profile */

static int check_name(const struct recipe_job *job, const char *name)
{
	const struct recipe *recipe = job->match.recipe;
	char names[300];
	struct strbuf list = strbuf_over(names, sizeof names);

	for (size_t i = 0; i < recipe->var_count; i++) {
		if (!recipe->vars[i].may_be_secret)
			continue;
		if (strcmp(recipe->vars[i].name, name) == 0)
			return CTL_OK;
		strbuf_item(&list, ", ", "%s", recipe->vars[i].name);
	}
	return ctl_fail_as(job->ctl, CTL_USAGE, diag_field("secret", CODE(secret_unsupported)),
		"--secret %s: the variables that recipe %s can take from secrets are: %s", name,
		recipe->name, names[0] != '\0' ? names : "none");
}

static const char *refusal_of(const struct recipe *recipe)
{
	size_t seeded = recipe->always.seed.count + recipe->unattended.seed.count +
			recipe->secrets.seed.count;

	if (recipe->secrets_refusal != NULL || seeded > 0)
		return recipe->secrets_refusal;
	return "It has no answer file that can be delivered in the machine's initrd.";
}

int recipe_secret_check(const struct recipe_job *job)
{
	const struct recipe *recipe = job->match.recipe;
	int result = CTL_OK;

	if (!recipe_secret_is_wanted(job))
		return CTL_OK;
	if (refusal_of(recipe) != NULL) {
		return ctl_fail(job->ctl, CTL_USAGE, "recipe %s takes no secrets. %s", recipe->name,
			refusal_of(recipe));
	}
	if (!job->is_unattended) {
		return ctl_fail(job->ctl, CTL_USAGE,
			"an interactive installer uses no secrets: remove --secret");
	}
	if (job->answers != NULL && strstr(job->answers, "/phone-home/{{mac") != NULL) {
		return ctl_fail(job->ctl, CTL_USAGE,
			"your answer file reports to /phone-home/MAC, which is refused in a boot with "
			"secrets. Use {{phone_home}}, which includes the boot's ticket");
	}
	for (size_t i = 0; i < job->secrets.count && result == CTL_OK; i++)
		result = check_name(job, job->secrets.text[i]);
	return result;
}

int recipe_secret_apply(const struct recipe_job *job, Pxe__Profile *profile)
{
	for (size_t i = 0; i < job->secrets.count; i++) {
		const char *name = job->secrets.text[i];
		for (size_t k = 0; k < profile->n_templates; k++) {
			char *text = recipe_secret_rewrite(profile->templates[k]->text, name);
			edit_set_text(&profile->templates[k]->text, text);
			free(text);
		}
		if (recipe_profile_uses(profile, name)) {
			return ctl_fail(job->ctl, CTL_USAGE,
				"%s cannot be a secret, because the kernel arguments use {{vars.%s}}",
				name, name);
		}
		if (!recipe_secret_is_used(profile, name)) {
			return ctl_fail(job->ctl, CTL_USAGE,
				"the answer file does not use the secret %s: write {{secret.%s}} in it, "
				"or add a profile without this secret",
				name, name);
		}
	}
	return CTL_OK;
}

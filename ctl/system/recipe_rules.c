#include "ctl/system/recipe_rules.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/rule/variable/host_name.h"
#include "proto/rule/variable/login.h"
#include "proto/rule/variable/ssh_key.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>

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
	for (size_t i = 0; i < profile->n_accepts; i++)
		if (strcmp(profile->accepts[i]->name, name) == 0)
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

void recipe_rules_set(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;

	for (size_t i = 0; i < recipe->var_count; i++)
		set_variable_rule(job, &recipe->vars[i], profile);
	set_host_name_rule(job, profile);
	set_login_rule(job, profile);
}

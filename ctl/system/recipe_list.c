#include "ctl/system/recipe_list.h"

#include "ctl/cli/ctl_report.h"

#include <jansson.h>

static const char *kind_of(const struct recipe *recipe)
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
		texts_json(&recipe->names), "releases", releases, "kind", kind_of(recipe),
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

int recipe_list(const struct ctl *ctl, const struct recipe_set *set, const char *word)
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

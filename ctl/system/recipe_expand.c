/* The texts of a recipe: placeholders, kernel arguments, variables in use. */
#include "ctl/system/recipe_profile.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

const struct medium_file *recipe_profile_file(const struct recipe_job *job, const char *pattern)
{
	const char *kernel = job->match.recipe->kernel;

	return medium_find_paired(
		job->medium, job->match.folder, pattern, kernel != NULL ? kernel : "");
}

/* ---- placeholders */

/* Paths go into URLs among kernel arguments, so blanks and the like are percent-encoded. */
#define PATH_UNENCODED "/+"
/* A system that mounts its medium only to copy it can do without a service address. */
#define NFS_SERVER                                                                                 \
	"{{#root_server}}{{root_server}}{{/root_server}}{{^root_server}}{{server}}{{/root_server}}"

static bool put_file(const struct recipe_job *job, const char *pattern, struct strbuf *out)
{
	const struct medium_file *file = recipe_profile_file(job, pattern);

	if (file == NULL) {
		ctl_fail(job->ctl, CTL_NOT_FOUND, "recipe %s needs %s%s, which the image lacks",
			job->match.recipe->name, job->match.folder, pattern);
		return false;
	}
	url_add_encoded(out, file->path + strlen(job->match.folder), PATH_UNENCODED);
	return true;
}

static bool put_value(
	const struct recipe_job *job, const struct recipe_value *value, struct strbuf *out)
{
	const char *text = medium_value(job->medium, job->match.folder, value);

	if (job->medium->error[0] != '\0') {
		ctl_fail(job->ctl, CTL_UNREACHABLE, "%s", job->medium->error);
		return false;
	}
	if (text == NULL) {
		ctl_fail(job->ctl, CTL_NOT_FOUND,
			"recipe %s needs the text after '%s' in %s%s, which the image lacks",
			job->match.recipe->name, value->after, job->match.folder, value->file);
		return false;
	}
	strbuf_add(out, text);
	return true;
}

static bool put_placeholder(const struct recipe_job *job, const char *name, struct strbuf *out)
{
	const struct recipe *recipe = job->match.recipe;
	const char *folder = job->match.folder;

	for (size_t i = 0; i < recipe->files.count; i++)
		if (strcmp(recipe->files.pair[i].name, name) == 0)
			return put_file(job, recipe->files.pair[i].value, out);
	for (size_t i = 0; i < recipe->value_count; i++)
		if (strcmp(recipe->values[i].name, name) == 0)
			return put_value(job, &recipe->values[i], out);
	if (strcmp(name, "release") == 0) {
		strbuf_add(out, job->match.release);
		return true;
	}
	if (strcmp(name, "seed") == 0) {
		for (size_t i = 0; i < recipe->secrets.seed.count; i++)
			strbuf_printf(out, "%s%s", i > 0 ? " " : "", recipe->secrets.seed.text[i]);
		return true;
	}
	if (strcmp(name, "export") == 0) {
		strbuf_printf(out, NFS_SERVER ":/{{image}}%s%.*s", folder[0] != '\0' ? "/" : "",
			folder[0] != '\0' ? (int)strlen(folder) - 1 : 0, folder);
		return true;
	}
	assert(strcmp(name, "url") == 0); /* recipe_read() refuses other names */
	strbuf_add(out, "{{image_url}}");
	if (folder[0] != '\0') {
		strbuf_add_char(out, '/');
		url_add_encoded(out, arena_copy(&job->medium->arena, folder, strlen(folder) - 1),
			PATH_UNENCODED);
	}
	return true;
}

char *recipe_profile_expand(const struct recipe_job *job, const char *text)
{
	struct strbuf expanded = {0};
	size_t bytes;
	bool is_good = true;
	const char *at;

	while (is_good && (at = recipe_next_placeholder(text, &bytes)) != NULL) {
		strbuf_add_bytes(&expanded, text, (size_t)(at - text));
		is_good = put_placeholder(
			job, arena_copy(&job->medium->arena, at + 2, bytes), &expanded);
		text = at + bytes + strlen("@{}");
	}
	strbuf_add(&expanded, text);
	if (is_good)
		return expanded.text;
	free(expanded.text);
	return NULL;
}

/* ---- kernel arguments */

static bool is_sound(const char *text, size_t bytes)
{
	char *copy = mem_strndup(text, bytes), error[160];
	struct template_place place;
	bool result = template_check(copy, &place, error, sizeof error) == 0;
	free(copy);
	return result;
}

/* The first word "---" that is not inside a section, or else the end of the text. */
static const char *find_dashes(const char *args)
{
	for (const char *at = strstr(args, "---"); at != NULL; at = strstr(at + 3, "---"))
		if ((at == args || at[-1] == ' ') && strchr(" \n{", at[3]) != NULL &&
			is_sound(args, (size_t)(at - args)))
			return at;
	return args + strlen(args);
}

/* Appends the text from `at` to `end`, with one blank before it. YAML's block texts have line ends,
 * which become blanks. */
static void put_words(struct strbuf *out, const char *at, const char *end)
{
	while (at < end && isspace((unsigned char)*at))
		at++;
	while (at < end && isspace((unsigned char)end[-1]))
		end--;
	if (at < end && out->bytes > 0)
		strbuf_add_char(out, ' ');
	for (; at < end; at++)
		strbuf_add_char(out, *at == '\n' ? ' ' : *at);
}

char *recipe_profile_join_args(const char *const *parts, size_t count)
{
	struct strbuf args = {0};
	bool has_dashes = false;

	for (size_t i = 0; i < count; i++)
		if (parts[i] != NULL)
			put_words(&args, parts[i], find_dashes(parts[i]));
	for (size_t i = 0; i < count; i++) {
		const char *dashes = parts[i] != NULL ? find_dashes(parts[i]) : "";
		if (*dashes == '\0')
			continue;
		put_words(&args, dashes + (has_dashes ? 3 : 0), dashes + strlen(dashes));
		has_dashes = true;
	}
	return strbuf_take(&args);
}

char *recipe_profile_add_args(const char *args, const char *more)
{
	const bool is_passed_on =
		strcmp(find_dashes(args), "---") == 0 && more != NULL && *find_dashes(more) == '\0';
	char *part = is_passed_on ? mem_printf("--- %s", more) : NULL;
	char *all = recipe_profile_join_args((const char *[]){args, is_passed_on ? part : more}, 2);

	free(part);
	return all;
}

/* Returns the rest of the words from `at` to `end` if they begin with those from `made` to `made_end`, and
 * otherwise NULL. A placeholder matches the rest of a word, because the medium may have changed. */
static const char *skip_words(
	const char *at, const char *end, const char *made, const char *made_end)
{
	for (; (made += strspn(made, " ")) < made_end; made += strcspn(made, " ")) {
		const size_t bytes = strcspn(made, " ");
		const char *placeholder = memmem(made, bytes, "@{", 2);

		at += strspn(at, " ");
		if (at >= end || placeholder == made ||
			strncmp(at, made,
				placeholder != NULL ? (size_t)(placeholder - made) : bytes) != 0 ||
			(placeholder == NULL && strcspn(at, " ") != bytes))
			return NULL;
		at += strcspn(at, " ");
	}
	return at;
}

/* Returns NULL unless `args` consists of these two parts of a recipe and further words. */
static char *subtract_args(const char *args, const char *always, const char *unattended)
{
	char *made = recipe_profile_join_args((const char *[]){always, unattended}, 2);
	const char *dashes = find_dashes(args), *made_dashes = find_dashes(made);
	const char *end = args + strlen(args);
	const char *before = skip_words(args, dashes, made, made_dashes);
	const char *after = skip_words(dashes, end, made_dashes, made + strlen(made));
	const bool keeps_dashes = *made_dashes != '\0';

	free(made);
	if (before == NULL || after == NULL)
		return NULL;
	return mem_printf("%.*s%s %s", (int)(dashes - before), before, keeps_dashes ? " ---" : "",
		after + strspn(after, " "));
}

char *recipe_profile_own_args(const struct recipe *recipe, const Pxe__Profile *profile)
{
	const bool is_unattended = profile->n_templates > recipe->always.template_count;
	const char *const always[] = {recipe->always.args, recipe->nfs_args};
	const char *const unattended[] = {recipe->unattended.args, recipe->secrets.args};
	char *shortest = NULL;

	for (size_t i = 0; i < 4; i++) {
		if ((i % 2 == 1 && always[1] == NULL) || (i / 2 == 1 && unattended[1] == NULL))
			continue;
		char *own = subtract_args(
			profile->args, always[i % 2], is_unattended ? unattended[i / 2] : NULL);
		const bool is_shorter =
			own != NULL && (shortest == NULL || strlen(own) < strlen(shortest));

		free(is_shorter ? shortest : own);
		shortest = is_shorter ? own : shortest;
	}
	return shortest;
}

/* ---- variables */

bool recipe_profile_uses(const Pxe__Profile *profile, const char *name)
{
	char *tag = mem_printf("vars.%s", name);
	bool is_found = template_has_name(profile->args, tag, true);

	for (size_t i = 0; i < profile->n_templates && !is_found; i++)
		is_found = template_has_name(profile->templates[i]->text, tag, true);
	is_found = is_found && template_name_variable(tag) != NULL;
	free(tag);
	return is_found;
}

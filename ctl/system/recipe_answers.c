#include "ctl/system/recipe_answers.h"

#include "ctl/system/recipe_secret.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/system.h"
#include "proto/value/edit_message.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECKSUM_START "{{! generated from a recipe, checksum "

/* ---- the answer files that earlier releases have shipped */

#define DIGEST_BYTES 8

/* The answer files of earlier releases: how the SHA-256 of their normalised text begins. Before a shipped
 * answer file changes, its released text must be listed here. */
static const char *const released[] = {
	"7b23eb11fc63bc78", /* 0.1.0 and 0.2.0: preseed.cfg */
	"9cb4c7fc1ec6b381", /* ks.cfg */
	"da7c87d4a8d56581", /* user-data */
	"764fe021e713fc51", /* 0.3.0: preseed.cfg */
	"b5c4fb3b8afbbfd6", /* ks.cfg */
	"5b8bd19951a3ba79", /* user-data */
	"a90025fe8148eb9b", /* autoinst.xml */
	"e7d28f7fe1a86180", /* profile.jsonnet */
	"a19db69c2706cd08", /* config.ign */
	"2b6d86bad48da28f", /* answer.toml */
	"c41e16fb60e2194c", /* ESXi's ks.cfg */
	"3711140d75845223", /* unattend.xml */
	"0ce632d80b724827", /* 0.4.0: ks.cfg */
	"c7608983b5f14f50", /* user-data */
	"276095720e3a70db", /* autoinst.xml */
	"0bd4644352c1fd09", /* profile.jsonnet */
	"53b763650e2ae046", /* ESXi's ks.cfg */
	"34de0ae1bbebaa09", /* 0.5.0: preseed.cfg */
	"8583f4921572416a", /* ks.cfg */
	"2ec94e73a15f7fc9", /* user-data */
	"6d21ecae1ae98253", /* autoinst.xml */
	"fac2a2c6ad6868ae", /* ESXi's ks.cfg, up to 0.8.0 */
	"765008fadc018b99", /* 0.6.0 and 0.7.0: ks.cfg */
	"66710a80d8f5867c", /* user-data */
	"f80285ecbc54c2e3", /* autoinst.xml */
};

/* `text` comes from normalise(). */
static bool recipe_released_has(const char *text)
{
	uint8_t digest[SHA256_BYTES];
	char hex[2 * DIGEST_BYTES + 1];

	sha256_of(text, strlen(text), digest);
	text_hex_format(digest, DIGEST_BYTES, hex, sizeof hex);
	return ARRAY_HAS_TEXT(released, ARRAY_COUNT(released), hex);
}

/* ---- a replaced profile */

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

/* A site's recipe may be edited, so its earlier texts are not known. Each ends with a comment that has its
 * checksum instead. Returns the first `bytes` of the text with that comment, on the heap. */
static char *with_checksum(const char *text, size_t bytes)
{
	return mem_printf("%.*s" CHECKSUM_START "%016" PRIx64 "}}", (int)bytes, text,
		hash_fnv64(HASH_FNV64_START, text, bytes));
}

static bool has_checksum(const char *text)
{
	const char *start = strstr(text, CHECKSUM_START);
	char *expected = start != NULL ? with_checksum(text, (size_t)(start - text)) : NULL;
	const bool is_valid = expected != NULL && strcmp(text, expected) == 0;

	free(expected);
	return is_valid;
}

void recipe_answers_mark(const struct recipe_job *job, Pxe__Profile *profile)
{
	const struct recipe_part *part = &job->match.recipe->unattended;

	if (!job->is_unattended || job->answers != NULL || part->template_count == 0 ||
		recipe_set_is_shipped(part->templates[0].path))
		return;
	for (size_t i = 0; i < profile->n_templates; i++) {
		Pxe__Template *template = profile->templates[i];

		/* With other delimiters, the comment would be text. */
		if (strcmp(template->name, part->templates[0].name) != 0 ||
			strstr(template->text, "{{=") != NULL)
			continue;
		char *text = with_checksum(template->text, strlen(template->text));

		edit_set_text(&template->text, text);
		free(text);
	}
}

/* The stored file was given with --answers, was edited, or has no checksum. */
static int confirm_replacement(const struct recipe_job *job, const struct recipe_template *source)
{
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

	if (stored == NULL || has_checksum(stored) || is_generated(stored, recipe, recipes))
		return CTL_OK;
	if (!recipe_set_is_shipped(source->path))
		return confirm_replacement(job, source);
	ctl_advise(job->ctl, CTL_HINT, CODE(answers_kept, source->path),
		"%s of profile %s is your own file, and is kept", source->name,
		job->replaced->name);
	job->answers = stored;
	return CTL_OK;
}

/* The length of the section that begins at `at` with `opening`; 0: there is none. */
static size_t section_bytes(const char *at, const char *opening)
{
	char closing[64];

	if (strncmp(at, opening, strlen(opening)) != 0)
		return 0;
	snprintf(closing, sizeof closing, "{{/%.*s}}", (int)strcspn(at + 3, "}"), at + 3);
	const char *end = strstr(at, closing);

	if (end == NULL)
		return 0;
	end += strlen(closing);
	/* A tag that is alone on its line takes the line with it. */
	return (size_t)(end - at) + (*end == '\n' && *(end - strlen(closing) - 1) == '\n');
}

/* The same for a section that needs a filter for items. Debian's section of this name needs none. */
static size_t packages_bytes(const char *at)
{
	const size_t bytes = section_bytes(at, "{{#vars.packages}}");

	return memmem(at, bytes, "|item_", strlen("|item_")) != NULL ? bytes : 0;
}

char *recipe_basic_form(const char *text)
{
	static const struct {
		const char *newer, *older;
	} filters[] = {{"|spaces}}", "|line}}"}, {"|commas}}", "|line}}"}, {"|sh_list}}", "|sh}}"}};
	struct strbuf out = {0};

	while (*text != '\0') {
		size_t i = 0;
		const size_t optional = section_bytes(text, "{{#installed.") +
					section_bytes(text, "{{#planned_serial}}") +
					packages_bytes(text);

		if (optional > 0) {
			text += optional;
			continue;
		}
		while (i < ARRAY_COUNT(filters) &&
			strncmp(text, filters[i].newer, strlen(filters[i].newer)) != 0)
			i++;
		if (i == ARRAY_COUNT(filters)) {
			strbuf_add_char(&out, *text++);
		} else {
			strbuf_add(&out, filters[i].older);
			text += strlen(filters[i].newer);
		}
	}
	return strbuf_take(&out);
}

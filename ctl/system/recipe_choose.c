#include "ctl/system/recipe_choose.h"

#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/system.h"
#include "proto/rule/profile/initrd.h"

#include <string.h>

#define CHOOSE_TEXT_BYTES 3000
#define CHOOSE_NAMES_MAX  256

/* The distinct names of the recipes that boot something. Returns their number. */
static size_t list_names(const struct recipe_set *set, const char *ret_names[CHOOSE_NAMES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < set->count; i++) {
		const struct recipe *recipe = set->recipes[i];
		for (size_t k = 0; k <= recipe->names.count && recipe->refuse == NULL; k++) {
			const char *name = k == 0 ? recipe->name : recipe->names.text[k - 1];
			size_t at = 0;
			while (at < count && strcmp(ret_names[at], name) != 0)
				at++;
			if (at == count && count < CHOOSE_NAMES_MAX)
				ret_names[count++] = name;
		}
	}
	return count;
}

static int refuse_word(const struct ctl *ctl, const struct recipe_set *set, const char *word)
{
	const char *names[CHOOSE_NAMES_MAX] = {NULL};
	size_t count = list_names(set, names);
	const char *nearest = suggest_nearest(word, names, count);
	char text[CHOOSE_TEXT_BYTES];
	struct strbuf out = strbuf_over(text, sizeof text);

	strbuf_printf(&out, "there is no recipe for '%s'", word);
	if (nearest != NULL)
		strbuf_printf(&out, "; did you mean '%s'?", nearest);
	for (size_t i = 0; i < count; i++)
		strbuf_printf(&out, "%s%s", i == 0 ? "\n  Known systems: " : ", ", names[i]);
	return ctl_fail_as(ctl, CTL_USAGE, CODE(system_unknown__recipe), "%s", text);
}

int recipe_choose_check_word(const struct ctl *ctl, const struct recipe_set *set, const char *word)
{
	const struct recipe_release *release;

	if (word == NULL)
		return CTL_OK;
	for (size_t i = 0; i < set->invalid.count; i++)
		if (strcmp(set->invalid.pair[i].name, word) == 0)
			return ctl_fail(ctl, CTL_USAGE, "%s", set->invalid.pair[i].value);
	for (size_t i = 0; i < set->count; i++)
		if (recipe_is_named(set->recipes[i], word, &release))
			return CTL_OK;
	return refuse_word(ctl, set, word);
}

/* There is no medium yet, so the only placeholder is @{release}. */
static void append_obtain(struct strbuf *out, const char *obtain, const char *release)
{
	const char *at;
	size_t bytes;

	strbuf_printf(out, "\n  ");
	while ((at = recipe_next_placeholder(obtain, &bytes)) != NULL) {
		strbuf_printf(out, "%.*s%s", (int)(at - obtain), obtain, release);
		obtain = at + bytes + strlen("@{}");
	}
	strbuf_printf(out, "%s", obtain);
}

int recipe_choose_refuse_no_image(
	const struct ctl *ctl, const struct recipe_set *set, const char *word, const char *error)
{
	char text[CHOOSE_TEXT_BYTES];
	struct strbuf out = strbuf_over(text, sizeof text);

	for (size_t i = 0; word != NULL && i < set->count; i++) {
		const struct recipe *recipe = set->recipes[i];
		const struct recipe_release *release;
		if (recipe->obtain != NULL && recipe_is_named(recipe, word, &release))
			append_obtain(
				&out, recipe->obtain, release != NULL ? release->name : "RELEASE");
	}
	return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE(image_missing__installer, text), "%s", error);
}

static void append_conditions(struct strbuf *out, const struct recipe *recipe)
{
	strbuf_printf(out, "\n  Recipe %s looks for ", recipe->name);
	for (size_t i = 0; i < recipe->has.count; i++)
		strbuf_printf(out, "%s%s", i > 0 ? ", " : "", recipe->has.text[i]);
	for (size_t i = 0; i < recipe->lacks.count; i++)
		strbuf_printf(out, ", no %s", recipe->lacks.text[i]);
	if (recipe->contains_file != NULL)
		strbuf_printf(out, ", '%s' in %s", recipe->contains_text, recipe->contains_file);
}

static int refuse_no_match(const struct recipe_job *job, const struct recipe_set *set,
	const char *word, const char *image)
{
	const struct recipe_match other = recipe_match(set, job->medium, NULL);
	char text[CHOOSE_TEXT_BYTES];
	struct strbuf out = strbuf_over(text, sizeof text);
	char system[RECIPE_MATCH_TEXT_BYTES];

	if (other.recipe == NULL)
		strbuf_printf(&out, "no recipe recognises image %s", image);
	else
		strbuf_printf(&out, "image %s is not %s: it contains %s", image, word,
			recipe_match_text(&other, system));
	if (other.recipe != NULL && other.recipe->refuse != NULL)
		return ctl_fail(job->ctl, CTL_NOT_FOUND, "%s\n  %s", text, other.recipe->refuse);
	for (size_t i = 0; i < set->count; i++) {
		const struct recipe_release *release;
		if (set->recipes[i]->refuse == NULL &&
			(word != NULL ? recipe_is_named(set->recipes[i], word, &release)
				      : set->count == 1))
			append_conditions(&out, set->recipes[i]);
	}
	return ctl_fail_as(job->ctl, CTL_NOT_FOUND,
		other.recipe != NULL ? CODE(system_differs, other.recipe->name, image)
				     : CODE(system_unrecognised, image),
		"%s", text);
}

/* A medium that does not say its release is taken for the named one. */
static int check_release(struct recipe_job *job, const char *word, const char *image)
{
	struct recipe_match *match = &job->match;
	char system[RECIPE_MATCH_TEXT_BYTES];
	const struct recipe_release *named;

	if (word == NULL || !recipe_is_named(match->recipe, word, &named) || named == NULL)
		return CTL_OK;
	if (match->release[0] == '\0')
		match->release = named->name;
	if (recipe_release_of(match->recipe, match->release) == named)
		return CTL_OK;
	return ctl_fail_as(job->ctl, CTL_NOT_FOUND,
		CODE(system_differs__release, named->name, image),
		"image %s is not %s: it contains %s", image, word,
		recipe_match_text(match, system));
}

int recipe_choose(
	struct recipe_job *job, const struct recipe_set *set, const char *word, const char *image)
{
	const struct recipe_match *match = &job->match;
	char system[RECIPE_MATCH_TEXT_BYTES];

	job->match = recipe_match(set, job->medium, word);
	if (!match->is_certain)
		return ctl_fail(job->ctl, CTL_UNREACHABLE, "%s", job->medium->error);
	/* An operator's machine may reach the API, but not the nodes' HTTP port. */
	if (job->medium->error[0] != '\0')
		ctl_caution(job->ctl, CODE(not_checked), "the release was not checked: %s",
			job->medium->error);
	job->medium->error[0] = '\0';
	if (match->recipe == NULL)
		return refuse_no_match(job, set, word, image);
	if (match->tied != NULL) {
		return ctl_fail_as(job->ctl, CTL_CONFLICT,
			CODE(recipe_ambiguous, match->recipe->name, image),
			"the recipes %s and %s match image %s equally well", match->recipe->name,
			match->tied->name, image);
	}
	if (match->recipe->overridden_by_error != NULL)
		return ctl_fail(job->ctl, CTL_USAGE, "%s", match->recipe->overridden_by_error);
	if (match->recipe->refuse != NULL) {
		return ctl_fail(job->ctl, CTL_NOT_FOUND, "image %s contains %s\n  %s", image,
			recipe_match_text(match, system), match->recipe->refuse);
	}
	return check_release(job, word, image);
}

/* ---- NFS or HTTP */

/* The path of an export is a kernel argument, and cannot be encoded like that of a URL. */
static bool can_be_mounted(const struct recipe_job *job)
{
	const char *folder = job->match.folder;

	return folder[0] == '\0' ||
	       initrd_is_name(arena_copy(&job->medium->arena, folder, strlen(folder) - 1));
}

static bool can_use_nfs(
	const struct recipe_job *job, bool cluster_has_nfs, struct diag *ret_obstacle)
{
	if (job->match.recipe->nfs_args == NULL)
		return diag_fail(false, ret_obstacle, NO_CODE,
			"this system's recipe has no arguments for NFS; remove the option");
	if (!cluster_has_nfs)
		return diag_fail(false, ret_obstacle, CODE(nfs_off__enable), "NFS is off");
	return can_be_mounted(job) ||
	       diag_fail(false, ret_obstacle, NO_CODE,
		       "the name of the system's directory has special characters; push only that directory");
}

int recipe_choose_way(struct recipe_job *job, const char *by, bool cluster_has_nfs)
{
	struct diag obstacle;
	const bool is_possible = can_use_nfs(job, cluster_has_nfs, &obstacle);

	/* A profile that works by HTTP stays so, because a firewall may block NFS. */
	if (by == NULL) {
		job->by_nfs =
			is_possible && (job->replaced == NULL ||
					       strstr(job->replaced->args, "/{{image}}") != NULL);
		job->could_use_nfs = is_possible && !job->by_nfs;
		return CTL_OK;
	}
	job->by_nfs = strcmp(by, "nfs") == 0;
	if (!job->by_nfs && strcmp(by, "http") != 0)
		return ctl_fail_field(
			job->ctl, "by", CTL_USAGE, "--by %s: expected nfs or http", by);
	return job->by_nfs && !is_possible
		       ? ctl_fail_as(job->ctl, CTL_USAGE, diag_field("by", ADVICE_OF(&obstacle)),
				 "--by nfs: %.*s", DIAG_FACT(&obstacle))
		       : CTL_OK;
}

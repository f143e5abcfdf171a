#include "proto/rule/profile/erases.h"

#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/profile_job.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 2, 3))) static struct erases_answer answer_with(
	Pxe__Erases erases, const char *format, ...)
{
	struct erases_answer answer = {.erases = erases};
	va_list args;

	va_start(args, format);
	vsnprintf(answer.reason, sizeof answer.reason, format, args);
	va_end(args);
	return answer;
}

bool erases_for_certain(const Pxe__Profile *profile)
{
	if (profile->erases != ERASES(UNKNOWN))
		return profile->erases == ERASES(YES);
	if (profile_job_of(profile)->erases == ERASES(YES))
		return true;
	for (size_t i = 0; i < profile->n_templates; i++)
		if (erases_partitions_disk(profile->templates[i]))
			return true;
	return erasing_asks_permit(profile);
}

/* A menu starts only its items, which have answers of their own. */
static bool loads_nothing(const Pxe__Profile *profile)
{
	return profile->local ||
	       (profile->menu != NULL && profile->kernel[0] == '\0' && profile->iso[0] == '\0' &&
		       profile->script[0] == '\0' && profile->grub_script[0] == '\0' &&
		       profile->pxelinux_script[0] == '\0' && profile->n_loaders == 0 &&
		       !nbp_names_server(profile));
}

static struct erases_answer answer_without_items(
	const Pxe__Profile *profile, const struct erases_context *context)
{
	const struct profile_job *job = profile_job_of(profile);

	if (profile->erases != ERASES(UNKNOWN))
		return answer_with(profile->erases, "declared");
	if (job->erases == ERASES(YES))
		return answer_with(ERASES(YES), "it %s", job->words);
	if (erases_for_certain(profile))
		return answer_with(ERASES(YES), erasing_asks_permit(profile)
							? "it asks for a permit"
							: "a template partitions a disk");
	if (loads_nothing(profile))
		return answer_with(ERASES(NO), "it loads no system");
	/* The agent ignores the arguments that a host has for its installer. */
	const char *sign = erases_guess(
		profile, job->erases == ERASES(NO) ? &(struct erases_context){0} : context);
	if (sign != NULL)
		return answer_with(ERASES(YES), "guessed from %s", sign);
	return job->erases == ERASES(NO) ? answer_with(ERASES(NO), "it %s", job->words)
					 : answer_with(ERASES(UNKNOWN), "not declared");
}

/* Menus may form a cycle, so the items of an inner menu are not followed. Each is checked when a
 * machine selects it. */
static struct erases_answer answer_of_item(
	const Pxe__PxeItem *item, const struct erases_context *context)
{
	const Pxe__Profile *profile = context->items.find(context->items.ctx, item->profile);

	if (item->profile[0] == '\0')
		return answer_with(ERASES(UNKNOWN), "an item belongs to another boot server");
	if (profile == NULL)
		return answer_with(ERASES(NO), "built in");
	const struct erases_answer own = answer_without_items(profile, context);

	if (own.erases == ERASES(NO) && profile->menu != NULL && profile->erases == ERASES(UNKNOWN))
		return answer_with(ERASES(UNKNOWN), "item %.63s is a menu", profile->name);
	return answer_with(own.erases, "item %.63s: %.80s", profile->name, own.reason);
}

struct erases_answer erases_of(const Pxe__Profile *profile, const struct erases_context *context)
{
	static const struct erases_context none;

	context = context != NULL ? context : &none;
	struct erases_answer answer = answer_without_items(profile, context);
	const size_t count =
		profile->menu != NULL && context->items.find != NULL ? profile->menu->n_items : 0;

	/* The declaration of a menu covers only the items about which nothing is known. */
	for (size_t i = 0; i < count && answer.erases != ERASES(YES); i++) {
		const struct erases_answer item = answer_of_item(profile->menu->items[i], context);

		if (item.erases == ERASES(YES) ||
			(item.erases == ERASES(UNKNOWN) && profile->erases == ERASES(UNKNOWN)))
			answer = item;
	}
	return answer;
}

static bool looks_erasing(const Pxe__Profile *profile)
{
	Pxe__Profile undeclared = *profile;

	undeclared.erases = ERASES(UNKNOWN);
	return erases_of(&undeclared, NULL).erases == ERASES(YES);
}

Pxe__Erases erases_carried_over(const Pxe__Profile *old, const Pxe__Profile *next)
{
	if (old->erases == ERASES(NO) &&
		(erasing_asks_permit(next) || (looks_erasing(next) && !looks_erasing(old))))
		return ERASES(UNKNOWN);
	return old->erases;
}

static bool has_twice(const char *text, const char *word)
{
	const char *first = strcasestr(text, word);

	return first != NULL && strcasestr(first + 1, word) != NULL;
}

static bool has_scripted_menu(const Pxe__Profile *profile)
{
	return erasing_has_command(profile->script, "choose ") ||
	       has_twice(profile->grub_script, "menuentry ") ||
	       has_twice(profile->pxelinux_script, "label ");
}

static bool has_only_loaders(const Pxe__Profile *profile)
{
	return profile->n_loaders > 0 && profile->kernel[0] == '\0' && profile->iso[0] == '\0' &&
	       profile->script[0] == '\0' && profile->grub_script[0] == '\0' &&
	       profile->pxelinux_script[0] == '\0';
}

bool installer_may_need_arming(const Pxe__Profile *profile)
{
	if (profile->every_boot || profile->local || profile->menu != NULL ||
		profile->erases == ERASES(NO))
		return false;
	if (profile_job_of(profile)->installs)
		return true;
	if (has_only_loaders(profile))
		return profile->erases == ERASES(YES) && !nbp_has_local(profile);
	return !has_scripted_menu(profile);
}

bool installer_needs_arming(const Pxe__Profile *profile, const struct erases_context *context)
{
	struct erases_context own = context != NULL ? *context : (struct erases_context){0};

	own.files.sign_in_tree = NULL;
	return installer_may_need_arming(profile) && erases_of(profile, &own).erases == ERASES(YES);
}

bool installer_is_chained_by(const Pxe__Profile *profile)
{
	return has_only_loaders(profile) || strstr(profile->script, "profile=") != NULL ||
	       strstr(profile->grub_script, "profile=") != NULL ||
	       strstr(profile->pxelinux_script, "profile=") != NULL;
}

/* Does the usual profile of a machine erase its disk? */
#include "node/boot/check/boot_survey_impl.h"

#include "node/boot/boot_tree.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/kind.h"
#include "proto/wire/dhcp/dhcp4_menu.h"

#include <stdio.h>
#include <string.h>

#define MENU_DEPTH_MAX 8 /* menus may form a cycle */

uint64_t survey_hash_value(uint64_t hash, const char *value, bool is_exact)
{
	return is_exact || strpbrk(value, "0123456789") == NULL || strstr(value, "://") != NULL ||
			       strstr(value, "{{") != NULL || erases_sign_in(value) != NULL
		       ? survey_hash(hash, value)
		       : hash;
}

static uint64_t hash_levels(uint64_t hash, const struct model_levels *levels, bool is_exact)
{
	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];
		const bool counts = is_exact || levels->host == NULL || i + 1 < levels->count;

		if (boot_is_set(level->more_args))
			hash = survey_hash_value(hash, level->more_args, counts);
		if (level->var_count > 0)
			hash = survey_hash(hash, level->kind);
		for (size_t k = 0; k < level->var_count; k++)
			hash = survey_hash_value(survey_hash(hash, level->vars[k]->name),
				level->vars[k]->value, counts);
	}
	return hash;
}

const struct survey_verdict *survey_erasure_of(
	const struct survey_visit *visit, const Pxe__Profile *profile)
{
	struct boot_survey *survey = visit->survey;
	const struct boot_erases_query query = {.source = &visit->source,
		.levels = &visit->levels,
		.machine = visit->machine,
		.doubts = survey->options.doubts};
	const char *sign = boot_erases_sign_in_tree(&query, profile);
	const uint64_t key = hash_levels(survey_hash((uintptr_t)sign, profile->name),
		&visit->levels, survey->erasure_count < SURVEY_EXACT_MAX);
	struct survey_verdict *verdict = survey_find(&survey->verdicts_by_key, key);

	if (verdict == NULL) {
		verdict = survey_add_verdict(survey, key);
		survey->erasure_count++;
		verdict->answer = boot_erases(&query, profile);
		verdict->needs_arming =
			verdict->answer.erases == ERASES(YES) &&
			boot_erases_needs_arming(&visit->source, &visit->levels, profile);
	}
	return verdict;
}

bool survey_is_intended(const struct boot_survey *survey, const Pxe__Profile *profile)
{
	return profile->every_boot && !survey->options.has_every_boot;
}

/* `is_item`: the site's own menu starts the profile. */
static void judge(const struct survey_visit *visit, const Pxe__Profile *profile, bool is_item)
{
	struct boot_survey *survey = visit->survey;
	const bool is_locked = visit->levels.locked;

	if (profile == NULL || profile->erases == ERASES(NO) ||
		(is_locked ? visit->levels.host == NULL
			   : !visit->leaves_host && survey_is_intended(survey, profile)))
		return;
	const struct survey_verdict *verdict = survey_erasure_of(visit, profile);

	if (verdict->answer.erases != (is_locked ? ERASES(UNKNOWN) : ERASES(YES)))
		return;
	struct survey_topic topic = {.kind = is_locked                           ? TOPIC_UNCOVERED
					     : verdict->needs_arming && !is_item ? TOPIC_WITHHELD
										 : TOPIC_ERASES,
		.is_every_boot = profile->every_boot};

	snprintf(topic.profile, sizeof topic.profile, "%s", profile->name);
	snprintf(topic.reason, sizeof topic.reason, "%s", verdict->answer.reason);
	survey_add_finding(visit, &topic, "");
}

/* A lock must cover every item of a menu. An unlocked machine is at risk only from the default. */
static void judge_named(const struct survey_visit *visit, const char *name)
{
	const Pxe__Profile *profile = model_profile(visit->model, name);

	for (unsigned depth = 0; profile != NULL && depth < MENU_DEPTH_MAX; depth++) {
		const Pxe__PxeMenu *menu = profile->menu;

		judge(visit, profile, depth > 0);
		if (menu == NULL || menu->n_items == 0 ||
			(visit->levels.locked && profile->erases != ERASES(UNKNOWN)))
			return;
		for (size_t i = 0; visit->levels.locked && i < menu->n_items; i++)
			judge(visit, model_profile(visit->model, menu->items[i]->profile), true);
		if (menu->n_items > 1 && menu->timeout_s >= DHCP4_MENU_FOR_EVER)
			return;
		profile = model_profile(visit->model, menu->items[0]->profile);
	}
}

/* The firmware's mode can change, so the profiles of all architectures count. */
static void judge_levels(const struct survey_visit *visit)
{
	const Pxe__Settings *settings = visit->levels.settings;

	for (size_t i = visit->levels.count; i-- > 0;) {
		const struct model_level *level = &visit->levels.level[i];

		for (size_t k = 0; k < level->profile_count; k++)
			judge_named(visit, level->profiles[k]->profile);
		if (level->profile[0] == '\0')
			continue;
		if (strcmp(level->profile, "none") == 0 && strcmp(level->kind, "host") != 0 &&
			strcmp(level->kind, "group") != 0)
			break;
		if (strcmp(level->profile, "menu") == 0 && settings->menu_timeout_s > 0)
			judge_named(visit, settings->menu_default);
		judge_named(visit, level->profile);
		return;
	}
	if (visit->survey->has_root)
		judge(visit, boot_erases_root(), false);
}

void survey_check_erasure(struct survey_visit *visit, const Pxe__Host *host)
{
	const struct resolved card = visit->card;
	const size_t place_count = card.subnet == NULL && visit->kind != KIND(SETTINGS)
					   ? visit->survey->place_count
					   : 0;

	visit->machine = (struct boot_tree_machine){
		card.who.mac, card.who.uuid, host != NULL ? msg_ip_get(host->ip) : 0};
	if (visit->machine.ip == 0 && card.machine != NULL)
		visit->machine.ip = msg_ip_get(card.machine->ip);
	for (size_t i = 0; i == 0 || i < place_count; i++) {
		if (place_count > 0)
			model_levels_fill(&visit->levels, visit->model,
				model_subnet(visit->model, visit->survey->places[i]), &card.who,
				card.machine, NULL);
		if (!visit->levels.ignore)
			judge_levels(visit);
	}
}

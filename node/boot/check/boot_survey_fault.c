/* Can a machine boot? boot_check.h has the faults that are the same for all machines. */
#include "node/boot/check/boot_survey_impl.h"

#include "node/boot/check/boot_preview.h"
#include "node/boot/vars/boot_root.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/root_args.h"
#include "proto/wire/dhcp/dhcp4_menu.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/state/census.h"
#include "store/model/state/levels.h"
#include "store/model/target/boot_variable.h"

#include <stdio.h>
#include <string.h>

bool survey_names_variable(const char *text)
{
	return text != NULL && (strstr(text, "vars.") != NULL || strstr(text, "hw.") != NULL);
}

const struct survey_verdict *survey_traits_of(const struct survey_visit *visit, const char *name)
{
	const uint64_t key = survey_hash(1, name);
	struct survey_verdict *verdict = survey_find(&visit->survey->verdicts_by_key, key);

	if (verdict != NULL)
		return verdict;
	const Pxe__Profile *profile = model_profile(visit->model, name);

	verdict = survey_add_verdict(visit->survey, key);
	if (profile == NULL) {
		verdict->is_open = verdict->has_variables = strcmp(name, "menu") == 0;
		return verdict;
	}
	verdict->is_open =
		profile->menu != NULL || (profile->erases == ERASES(UNKNOWN) && !profile->local) ||
		(profile->erases == ERASES(YES) && !survey_is_intended(visit->survey, profile));
	verdict->has_variables = profile->menu != NULL || survey_names_variable(profile->args) ||
				 survey_names_variable(profile->script) ||
				 survey_names_variable(profile->grub_script) ||
				 survey_names_variable(profile->pxelinux_script);
	for (size_t i = 0; i < profile->n_templates; i++)
		verdict->has_variables |= survey_names_variable(profile->templates[i]->text);
	return verdict;
}

bool survey_note_secret(void *survey, const Pxe__Secret *secret)
{
	const char *host = model_var_secret_host(secret->name);
	const uint64_t key = survey_hash(4, host);
	struct survey_verdict *own =
		survey_find(&((struct boot_survey *)survey)->verdicts_by_key, key);

	own = own != NULL ? own : survey_add_verdict(survey, key);
	own->secrets = hash_mixed(secret->name, strlen(secret->name) - strlen(host), own->secrets);
	return true;
}

/* Values count as equal unless they turn a section off, or have characters that a loader or a template's
 * syntax may refuse. */
static uint64_t hash_class(const struct survey_visit *visit, const Pxe__Profile *profile,
	const struct boot_client *client)
{
	const bool is_exact = visit->survey->preview_count < SURVEY_EXACT_MAX;
	const uint32_t traits[] = {client->arch, visit->levels.locked, visit->kind,
		client->subnet_ip != 0, boot_root_has_files(&visit->levels),
		client->machine != NULL && client->machine->hardware != NULL};
	uint64_t hash = hash_mixed(traits, sizeof traits, survey_hash(2, profile->name));

	for (size_t i = 0; i < visit->levels.count; i++) {
		const struct model_level *level = &visit->levels.level[i];

		if (survey_names_variable(level->more_args))
			hash = survey_hash(hash, level->more_args);
		for (size_t k = 0; k < level->file_count; k++)
			hash = survey_hash(hash, level->files[k]);
		for (size_t k = 0; k < level->var_count; k++) {
			const char *value = level->vars[k]->value;
			const bool is_special = strpbrk(value, ";&|#{\"'\\\n") != NULL;

			hash = survey_hash(survey_hash(hash, level->vars[k]->name),
				is_special                ? (is_exact ? value : ";")
				: template_is_true(value) ? "x"
							  : "");
		}
	}
	const struct survey_verdict *own =
		visit->kind == KIND(HOST) && boot_root_has_files(&visit->levels)
			? survey_find(&visit->survey->verdicts_by_key, survey_hash(4, visit->name))
			: NULL;

	return own != NULL ? hash ^ own->secrets : hash;
}

/* Returns a topic on the heap, or NULL. */
static struct survey_topic *preview_fault(
	const struct survey_visit *visit, const struct boot_client *client)
{
	struct boot_preview *preview = boot_preview_new(&visit->source, client, NULL);
	const struct boot_missing *missing = &preview->missing;
	struct survey_topic *topic = NULL;
	struct diag problem;

	preview->records = visit->model;
	const bool boots =
		preview->work->choice.problem.text[0] != '\0' ||
		boot_preview_check(preview,
			BOOT_PART_ARGS | BOOT_PART_TEXTS | BOOT_PART_SYSTEM_FILES, &problem);

	if (!boots || (preview->work->choice.problem.text[0] == '\0' &&
			      !boot_preview_check(preview, BOOT_PART_OTHER_TEXTS, &problem) &&
			      missing->variable[0] != '\0')) {
		topic = mem_calloc(1, sizeof *topic);
		topic->is_optional = boots;
		topic->kind = missing->variable[0] != '\0' ? TOPIC_LACKING : TOPIC_UNBOOTABLE;
		snprintf(topic->profile, sizeof topic->profile, "%s", client->profile);
		strcpy(topic->subject, missing->variable);
		if (topic->kind == TOPIC_LACKING)
			strcpy(topic->reason, missing->text);
		else
			snprintf(topic->reason, sizeof topic->reason, "%.*s", DIAG_FACT(&problem));
	}
	boot_preview_free(preview);
	return topic;
}

/* Returns false if the machine with the visit's levels can boot the profile, or the default of its menu. */
static bool find_fault(const struct survey_visit *visit, struct boot_client *client,
	const char *name, bool is_usual, struct survey_topic *ret_fault)
{
	struct boot_survey *survey = visit->survey;
	const Pxe__Profile *profile = name != NULL ? model_profile(visit->model, name) : NULL;
	const Pxe__PxeMenu *menu = profile != NULL ? profile->menu : NULL;

	if (profile == NULL && name != NULL && strcmp(name, "menu") == 0 &&
		visit->levels.settings->menu_timeout_s > 0)
		profile = model_profile(visit->model, visit->levels.settings->menu_default);
	if (menu != NULL && menu->n_items > 0)
		profile = menu->n_items > 1 && menu->timeout_s >= DHCP4_MENU_FOR_EVER
				  ? NULL
				  : model_profile(visit->model, menu->items[0]->profile);
	bool is_variable = profile != NULL && survey_traits_of(visit, profile->name)->has_variables;

	for (size_t i = 0; profile != NULL && i < visit->levels.count; i++)
		is_variable |= survey_names_variable(visit->levels.level[i].more_args);
	is_variable |= profile != NULL && boot_root_has_files(&visit->levels) &&
		       root_args_are_used(profile);
	if (!is_variable || visit->levels.ignore)
		return false;
	const uint64_t key = hash_class(visit, profile, client);
	struct survey_verdict *verdict = survey_find(&survey->verdicts_by_key, key);

	snprintf(client->profile, sizeof client->profile, "%s", profile->name);
	/* Such a fault may be that of one value, which the class does not show. */
	if (verdict == NULL ||
		(verdict->fault != NULL && verdict->fault->kind == TOPIC_UNBOOTABLE &&
			survey->preview_count < SURVEY_EXACT_MAX)) {
		survey->preview_count++;
		verdict = verdict != NULL ? verdict : survey_add_verdict(survey, key);
		free(verdict->fault);
		verdict->fault = preview_fault(visit, client);
	}
	/* A withheld installer has its own finding. */
	if (verdict->fault == NULL || text_set_has(&survey->of_hardware, verdict->fault->subject) ||
		(is_usual && menu == NULL && profile->erases != ERASES(NO) &&
			survey_erasure_of(visit, profile)->needs_arming))
		return false;
	*ret_fault = *verdict->fault;
	ret_fault->is_of_hosts = visit->kind == KIND(HOST);
	if (ret_fault->kind != TOPIC_LACKING)
		return ret_fault->is_of_hosts;
	const bool is_set = text_set_has(&survey->variables, ret_fault->subject);

	if (ret_fault->is_of_hosts)
		return !is_set || boot_variable_is_unset(visit->model, visit->levels.host, profile,
					  ret_fault->subject);
	if (is_set || tally_has(&model_census(visit->model)->host_variables, ret_fault->subject))
		ret_fault->kind = TOPIC_OF_OTHERS;
	return true;
}

/* Groups of the same order that give a machine different values. */
struct boot_tie {
	const struct model_level *winner, *loser;
	char values[112]; /* "profiles", "values of vars.NAME", "values of option 66" */
};

static const Pxe__Option *find_option(const struct model_level *level, const Pxe__Option *like)
{
	for (size_t i = 0; i < level->option_count; i++)
		if (level->options[i]->code == like->code &&
			level->options[i]->space == like->space &&
			level->options[i]->enterprise == like->enterprise)
			return level->options[i];
	return NULL;
}

static bool differ_in_option(const struct model_levels *levels, struct boot_tie *tie)
{
	for (size_t i = 0; i < tie->loser->option_count; i++) {
		const Pxe__Option *lost = tie->loser->options[i], *won = NULL;
		const struct model_level *level = &levels->level[levels->count];

		while (won == NULL)
			won = find_option(--level, lost);
		if (level == tie->winner && !msg_equal(&won->base, &lost->base)) {
			snprintf(
				tie->values, sizeof tie->values, "values of option %u", lost->code);
			return true;
		}
	}
	return false;
}

static bool differ(const struct model_levels *levels, uint16_t arch, struct boot_tie *tie)
{
	const struct model_level *level;
	const char *lost = model_profile_of_level(tie->loser, arch);
	const char *won = model_profile_of_levels(levels, arch, &level);

	if (lost != NULL && level == tie->winner && strcmp(won, lost) != 0) {
		strcpy(tie->values, "profiles");
		return true;
	}
	for (size_t i = 0; i < tie->loser->var_count; i++) {
		const Pxe__Variable *variable = tie->loser->vars[i];

		won = model_var_of_levels(levels, NULL, variable->name, &level);
		if (level == tie->winner && strcmp(won, variable->value) != 0) {
			snprintf(tie->values, sizeof tie->values, "values of vars.%s",
				variable->name);
			return true;
		}
	}
	return differ_in_option(levels, tie);
}

/* Finds the strongest tie for the profile, a variable or a DHCP option that no stronger scope sets. */
static bool boot_tie_find(
	const struct model_levels *levels, uint16_t arch, struct boot_tie *ret_tie)
{
	for (size_t i = levels->count; i-- > 0;) {
		ret_tie->winner = &levels->level[i];
		for (size_t k = i; ret_tie->winner->group != NULL && k-- > 0;) {
			ret_tie->loser = &levels->level[k];
			if (ret_tie->loser->group == NULL ||
				ret_tie->loser->group->order != ret_tie->winner->group->order)
				break;
			if (differ(levels, arch, ret_tie))
				return true;
		}
	}
	return false;
}

static void find_tie(const struct survey_visit *visit, uint16_t arch)
{
	struct boot_tie tie;

	if (visit->kind != KIND(HOST) || visit->levels.ignore ||
		!boot_tie_find(&visit->levels, arch, &tie))
		return;
	struct survey_topic topic = {
		.kind = TOPIC_TIE, .order = tie.winner->group->order, .is_of_hosts = true};

	snprintf(topic.profile, sizeof topic.profile, "%s", tie.winner->name);
	snprintf(topic.subject, sizeof topic.subject, "%s", tie.loser->name);
	strcpy(topic.reason, tie.values);
	survey_add_finding(visit, &topic, topic.reason);
}

bool survey_has_boot(const Pxe__Group *group)
{
	return group->profile[0] != '\0' || group->n_profiles > 0;
}

bool survey_hides_hardware(const struct survey_visit *visit, const Pxe__Group *group)
{
	return visit->survey->options.lacks_machines && group->match != NULL &&
	       group->match->n_hardware > 0;
}

/* May a group turn out to match at boot, and then replace the profile of `level`? */
static bool has_rival(const struct survey_visit *visit, const struct model_level *level)
{
	const Pxe__Group *group;

	for (size_t i = 0; (group = model_at(visit->model, RECORD_GROUP, i)) != NULL; i++)
		if (group->match != NULL && survey_has_boot(group) &&
			(level->group == NULL || model_group_overrides(group, level->group)) &&
			(survey_hides_hardware(visit, group) ||
				(visit->card.subnet == NULL && group->match->n_subnet > 0) ||
				boot_variable_may_match(group, &visit->card)))
			return true;
	return false;
}

void survey_check_boot(struct survey_visit *visit, const char *profile)
{
	const struct boot_survey *survey = visit->survey;
	const struct resolved card = visit->card;
	const size_t place_count = card.subnet == NULL ? survey->place_count : 0;
	const struct model_level *level;
	struct survey_topic fault;
	struct boot_client client = {.levels = &visit->levels,
		.machine = card.machine,
		.without_once = true,
		.arch = card.who.has_arch ? (uint16_t)card.who.arch : DHCP4_ARCH_UEFI_X64,
		.subnet_ip = card.subnet != NULL ? msg_ip_get(card.subnet->network_ip) : 0,
		.ip = visit->kind == KIND(HOST) ? msg_ip_get(visit->levels.host->ip) : 0};

	visit->machine = (struct boot_tree_machine){card.who.mac, card.who.uuid, client.ip};
	if (profile == NULL)
		find_tie(visit, client.arch);
	for (size_t i = 0; i == 0 || i < place_count; i++) {
		if (place_count > 0)
			model_levels_fill(&visit->levels, visit->model,
				model_subnet(visit->model, survey->places[i]), &card.who,
				card.machine, NULL);
		const char *usual = model_profile_of_levels(&visit->levels, client.arch, &level);

		/* A group stands only for the machines that get its own profile. */
		if (visit->kind == KIND(GROUP) && (level == NULL || level->group == NULL ||
							  strcmp(level->name, visit->name) != 0))
			return;
		if (!find_fault(visit, &client, profile != NULL ? profile : usual, profile == NULL,
			    &fault))
			return;
	}
	if (profile == NULL && survey->matching_boots > 0 && strcmp(level->kind, "host") != 0 &&
		has_rival(visit, level))
		return;
	survey_add_finding(visit, &fault, fault.reason);
}

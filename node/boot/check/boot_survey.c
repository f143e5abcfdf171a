/* Visits the machines of a survey. */
#include "node/boot/check/boot_survey_impl.h"

#include "node/boot/boot_tree.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/state/census.h"
#include "store/model/state/secret_map.h"

#include <stdio.h>
#include <string.h>

/* ---- machines */

static void visit_machine(
	struct survey_visit *visit, struct resolve_query query, bool boot, bool erasure)
{
	erasure = erasure && !visit->survey->options.lacks_machines;
	if (boot || erasure)
		visit->card = model_resolve(visit->model, &query, &visit->levels);
	if (boot)
		survey_check_boot(visit, NULL);
	if (erasure)
		survey_check_erasure(visit, query.host);
}

static void name_scope(
	struct survey_visit *visit, Pxe__ObjectKind kind, const char *noun, const char *name)
{
	visit->kind = kind;
	visit->noun = noun;
	visit->name = name;
}

/* Can the host's boot yield a finding? This spares most hosts of a large site from being resolved. */
static bool may_fail(const struct survey_visit *visit, const Pxe__Host *host)
{
	struct boot_survey *survey = visit->survey;

	if (host->n_profiles > 0 ||
		(survey->has_equal_orders && host->n_groups + survey->matching_groups > 1) ||
		survey->has_variable_args || survey_names_variable(host->more_args) ||
		host->n_files > 0)
		return true;
	return host->profile[0] != '\0' ? survey_traits_of(visit, host->profile)->has_variables
					: survey->has_variable_default;
}

/* Does the rollout keep an earlier version of its profile? */
static bool is_outdated(const struct survey_visit *visit, uint64_t number)
{
	const uint64_t key = hash_mixed(&number, sizeof number, 3);
	struct survey_verdict *verdict = survey_find(&visit->survey->verdicts_by_key, key);

	if (verdict == NULL) {
		const Pxe__Rollout *rollout = model_rollout(visit->model, number);

		verdict = survey_add_verdict(visit->survey, key);
		verdict->is_outdated =
			rollout != NULL && model_rollout_is_outdated(visit->model, rollout);
	}
	return verdict->is_outdated;
}

static void visit_arming(struct survey_visit *visit, const Pxe__Host *host, const char *profile)
{
	visit->card =
		model_resolve(visit->model, &(struct resolve_query){.host = host}, &visit->levels);
	survey_check_boot(visit, profile);
}

static void visit_host(struct survey_visit *visit, const Pxe__Host *host)
{
	const Pxe__Once *once = model_census(visit->model)->boots.phases[ONCE_PHASE(ARMED)] > 0
					? model_once(visit->model, host->name)
					: NULL;
	const bool may_erase =
		host->n_profiles > 0 ||
		(host->profile[0] != '\0' ? survey_traits_of(visit, host->profile)->is_open
					  : visit->survey->has_open_default);

	name_scope(visit, KIND(HOST), "host ", host->name);
	if (once_phase(once) == ONCE_PHASE(ARMED) &&
		survey_traits_of(visit, once->profile)->has_variables &&
		!is_outdated(visit, once->rollout))
		visit_arming(visit, host, once->profile);
	/* It is expected to boot from the card that booted last, but any card may start an installer. */
	visit_machine(visit, (struct resolve_query){.host = host}, may_fail(visit, host),
		may_erase && host->n_mac <= 1);
	for (size_t i = 0; host->n_mac > 1 && i < host->n_mac; i++)
		visit_machine(visit, (struct resolve_query){.host = host, .mac = host->mac[i]},
			false, may_erase);
}

static bool on_host(void *ctx, const void *object)
{
	struct survey_visit *visit = ctx;
	const struct boot_survey_options *options = &visit->survey->options;
	const Pxe__Host *host = object;

	if (options->skips == NULL || !options->skips(options->ctx, host->name))
		visit_host(visit, host);
	return true;
}

static bool on_group(void *ctx, const void *object)
{
	struct survey_visit *visit = ctx;
	const Pxe__Group *group = object;
	Pxe__Host member = PXE__HOST__INIT;
	char *name = group->name;

	member.groups = &name;
	member.n_groups = 1;
	name_scope(visit, KIND(GROUP), "group ", name);
	/* A group that has no effect on the boot would only repeat the finding of its subnet. */
	if (group->locked || group->profile[0] != '\0' || group->more_args[0] != '\0' ||
		group->n_profiles + group->n_vars > 0)
		visit_machine(visit, (struct resolve_query){.host = &member},
			group->match != NULL && survey_has_boot(group),
			visit->survey->has_open_default &&
				(group->match != NULL || visit->survey->options.has_all_groups));
	return true;
}

static bool on_subnet(void *ctx, const void *object)
{
	struct survey_visit *visit = ctx;
	const Pxe__Subnet *subnet = object;

	name_scope(visit, KIND(SUBNET), "subnet ", subnet->name);
	visit_machine(visit, (struct resolve_query){.subnet = subnet},
		visit->survey->has_variable_default || visit->survey->has_variable_args,
		visit->survey->has_open_default);
	return true;
}

/* ---- the survey */

static void note_default(const struct survey_visit *visit, const char *profile, size_t arch_count)
{
	if (arch_count > 0 || survey_traits_of(visit, profile)->is_open)
		visit->survey->has_open_default = true;
	if (arch_count > 0 || survey_traits_of(visit, profile)->has_variables)
		visit->survey->has_variable_default = true;
}

static void note_variables(
	struct boot_survey *survey, const char *args, Pxe__Variable *const *vars, size_t count)
{
	survey->has_variable_args |= survey_names_variable(args);
	for (size_t i = 0; i < count; i++)
		text_set_add(&survey->variables, vars[i]->name);
}

static bool note_group(void *ctx, const void *object)
{
	const struct survey_visit *visit = ctx;
	const Pxe__Group *group = object;

	if (hash_table_next(&visit->survey->orders, group->order, &(size_t){0}) != NULL)
		visit->survey->has_equal_orders = true;
	else
		hash_table_put(&visit->survey->orders, group->order, visit->survey);
	visit->survey->matching_groups += group->match != NULL;
	visit->survey->matching_boots += group->match != NULL && survey_has_boot(group);
	for (size_t i = 0; survey_hides_hardware(visit, group) && i < group->n_vars; i++)
		text_set_add(&visit->survey->of_hardware, group->vars[i]->name);
	visit->survey->has_variable_args |= group->n_files > 0;
	note_variables(visit->survey, group->more_args, group->vars, group->n_vars);
	note_default(visit, group->profile, group->n_profiles);
	return true;
}

static bool note_subnet(void *ctx, const void *object)
{
	const struct survey_visit *visit = ctx;
	struct boot_survey *survey = visit->survey;
	const Pxe__Subnet *subnet = object;
	uint64_t key = survey_hash_value(survey_hash(0, subnet->profile), subnet->more_args, false);

	note_default(visit, subnet->profile, subnet->n_profiles);
	survey->has_variable_args |= subnet->n_files + model_settings(visit->model)->n_files > 0;
	note_variables(survey, subnet->more_args, subnet->vars, subnet->n_vars);
	for (size_t i = 0; i < subnet->n_profiles; i++)
		key = survey_hash(key, subnet->profiles[i]->profile);
	for (size_t i = 0; i < subnet->n_vars; i++)
		key = survey_hash_value(
			survey_hash(key, subnet->vars[i]->name), subnet->vars[i]->value, false);
	if (survey->place_count < SURVEY_PLACES_MAX &&
		!ARRAY_HAS(survey->place_keys, survey->place_count, key)) {
		survey->place_keys[survey->place_count] = key;
		snprintf(survey->places[survey->place_count++], sizeof survey->places[0], "%s",
			subnet->name);
	}
	return true;
}

/* Returns false if the node has no state yet. */
static bool begin_visit(
	struct survey_visit *visit, struct boot_survey *survey, const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);

	if (settings == NULL)
		return false;
	visit->survey = survey;
	visit->model = model;
	visit->leaves_host = false;
	boot_source_of_model(model, &visit->source);
	visit->source.lists = survey->options.lists;
	if (!survey->is_prepared) {
		survey->is_prepared = true;
		survey->has_open_default = survey->has_root =
			boot_tree_root_is_open(&visit->source);
		note_default(visit, settings->profile, settings->n_profiles);
		model_each(model, KIND(GROUP), note_group, visit);
		model_each(model, KIND(SUBNET), note_subnet, visit);
		secret_map_each(model, MODEL_VAR_SECRET_PREFIX, survey_note_secret, survey);
	}
	return true;
}

void boot_survey_add_all(struct boot_survey *survey, const struct model *model)
{
	struct survey_visit visit;

	if (!begin_visit(&visit, survey, model))
		return;
	name_scope(&visit, KIND(SETTINGS), "the cluster", "");
	visit_machine(&visit, (struct resolve_query){0}, survey->place_count == 0,
		survey->place_count == 0 ||
			survey_traits_of(&visit, model_settings(model)->profile)->is_open);
	model_each(model, KIND(SUBNET), on_subnet, &visit);
	model_each(model, KIND(GROUP), on_group, &visit);
	model_each(model, KIND(HOST), on_host, &visit);
}

void boot_survey_add_arming(struct boot_survey *survey, const struct model *model,
	const Pxe__Host *host, const char *profile)
{
	struct survey_visit visit;

	if (!begin_visit(&visit, survey, model))
		return;
	name_scope(&visit, KIND(HOST), "host ", host->name);
	visit_arming(&visit, host, profile);
}

void boot_survey_add_host(struct boot_survey *survey, const struct model *model,
	const Pxe__Host *host, const Pxe__Host *former)
{
	struct survey_visit visit;

	if (!begin_visit(&visit, survey, model))
		return;
	if (host != NULL)
		visit_host(&visit, host);
	visit.leaves_host = true;
	for (size_t i = 0; former != NULL && i < former->n_mac; i++) {
		name_scope(&visit, KIND(HOST), "machines that leave host ", former->name);
		if (model_host_of_mac(model, former->mac[i].data, former->mac[i].len) == NULL)
			visit_machine(&visit,
				(struct resolve_query){
					.mac = former->mac[i], .ip = msg_ip_get(former->ip)},
				false, true);
	}
}

struct boot_survey *boot_survey_new(struct boot_survey_options options)
{
	struct boot_survey *survey = mem_calloc(1, sizeof *survey);

	survey->options = options;
	return survey;
}

void boot_survey_clear(struct boot_survey *survey)
{
	for (size_t i = 0; i < survey->finding_count; i++)
		free(survey->findings[i]);
	for (size_t i = 0; i < survey->topic_count; i++)
		free(survey->topics[i]);
	free(survey->findings);
	free(survey->topics);
	hash_table_fini(&survey->topics_by_key);
	hash_table_fini(&survey->findings_by_key);
	survey->topics_by_key = survey->findings_by_key = (struct hash_table){0};
	survey->findings = NULL;
	survey->topics = NULL;
	survey->finding_count = survey->topic_count = 0;
}

void boot_survey_free(struct boot_survey *survey)
{
	if (survey == NULL)
		return;
	boot_survey_clear(survey);
	for (size_t i = 0; i < survey->verdict_count; i++) {
		free(survey->verdicts[i]->fault);
		free(survey->verdicts[i]);
	}
	text_set_fini(&survey->variables);
	text_set_fini(&survey->of_hardware);
	text_set_fini(&survey->unbootable);
	hash_table_fini(&survey->orders);
	free(survey->verdicts);
	hash_table_fini(&survey->verdicts_by_key);
	free(survey);
}

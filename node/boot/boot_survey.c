#include "node/boot/boot_survey.h"

#include "node/boot/boot_erases.h"
#include "node/boot/boot_tree.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/erasure.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/kind.h"
#include "proto/wire/dhcp/dhcp4_menu.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/state/census.h"

#include <stdio.h>
#include <string.h>

#define MENU_DEPTH_MAX 8    /* menus may form a cycle */
#define PLACES_MAX     16   /* subnets that are tried for a machine whose subnet is not known */
#define EXACT_MAX      1024 /* see hash_value() */
#define SCOPES_BYTES   200  /* of one warning; further scopes are only counted */

/* What the findings of one warning share. */
struct topic {
	char profile[MODEL_NAME_MAX + 1]; /* "": the TFTP root */
	char reason[ERASES_REASON_BYTES];
	bool is_locked, is_withheld, is_every_boot;
};

struct finding {
	uint64_t key;
	size_t topic;
	const char *noun;
	char name[];
};

struct verdict {
	uint64_t key;
	struct erases_answer answer;
	bool needs_arming;
};

struct boot_survey {
	struct boot_survey_options options;
	size_t owners;
	struct topic *topics;
	struct finding **findings;
	struct verdict **verdicts;
	size_t topic_count, finding_count, verdict_count;
	struct hash_table findings_by_key, verdicts_by_key;
	/* Subnets that differ in what their machines boot. */
	char places[PLACES_MAX][MODEL_NAME_MAX + 1];
	uint64_t place_keys[PLACES_MAX];
	size_t place_count;
	bool is_prepared, has_root;
	bool has_open_default; /* a scope other than a host names a profile that is_open() */
};

/* The machine that is being examined. */
struct visit {
	struct boot_survey *survey;
	const struct model *model;
	struct boot_source source;
	const char *noun, *name;
	Pxe__ObjectKind kind;
	struct model_levels levels;
	struct boot_tree_machine machine;
	bool leaves_host; /* nobody has chosen what it boots next, so Profile.every_boot is no consent */
};

static uint64_t hash_with(uint64_t hash, const char *text)
{
	return hash_mixed(text, strlen(text) + 1, hash);
}

/* The items of the table begin with their key. */
static void *find_key(const struct hash_table *table, uint64_t key)
{
	uint64_t *item;
	size_t cursor = 0;

	while ((item = hash_table_next(table, (uint32_t)key, &cursor)) != NULL)
		if (*item == key)
			break;
	return item;
}

/* ---- one profile on one machine */

/* Rendering a profile for 100 000 hosts would take seconds, so machines with the same values share a
 * verdict. After EXACT_MAX verdicts, a host's values with digits but without a sign or a URL count as
 * equal: they are its serial numbers and addresses. */
static uint64_t hash_value(uint64_t hash, const char *value, bool is_exact)
{
	return is_exact || strpbrk(value, "0123456789") == NULL || strstr(value, "://") != NULL ||
			       strstr(value, "{{") != NULL || erases_sign_in(value) != NULL
		       ? hash_with(hash, value)
		       : hash;
}

static uint64_t hash_levels(uint64_t hash, const struct model_levels *levels, bool is_exact)
{
	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];
		const bool counts = is_exact || levels->host == NULL || i + 1 < levels->count;

		if (boot_is_set(level->more_args))
			hash = hash_value(hash, level->more_args, counts);
		if (level->var_count > 0)
			hash = hash_with(hash, level->kind);
		for (size_t k = 0; k < level->var_count; k++)
			hash = hash_value(hash_with(hash, level->vars[k]->name),
				level->vars[k]->value, counts);
	}
	return hash;
}

static const struct verdict *verdict_of(const struct visit *visit, const Pxe__Profile *profile)
{
	struct boot_survey *survey = visit->survey;
	const struct boot_erases_query query = {.source = &visit->source,
		.levels = &visit->levels,
		.machine = visit->machine,
		.doubts = survey->options.doubts};
	const char *sign = boot_erases_sign_in_tree(&query, profile);
	const uint64_t key = hash_levels(hash_with((uintptr_t)sign, profile->name), &visit->levels,
		survey->verdict_count < EXACT_MAX);
	struct verdict *verdict = find_key(&survey->verdicts_by_key, key);

	if (verdict == NULL) {
		verdict = mem_alloc(sizeof *verdict);
		*verdict = (struct verdict){key, boot_erases(&query, profile), false};
		verdict->needs_arming =
			verdict->answer.erases == ERASES(YES) &&
			boot_erases_needs_arming(&visit->source, &visit->levels, profile);
		ARRAY_PUSH(survey->verdicts, survey->verdict_count, verdict);
		hash_table_put(&survey->verdicts_by_key, (uint32_t)key, verdict);
	}
	return verdict;
}

static size_t topic_of(
	struct boot_survey *survey, const char *profile, struct topic topic, const char *reason)
{
	for (size_t i = 0; i < survey->topic_count; i++)
		if (survey->topics[i].is_locked == topic.is_locked &&
			survey->topics[i].is_withheld == topic.is_withheld &&
			strcmp(survey->topics[i].profile, profile) == 0)
			return i;
	snprintf(topic.profile, sizeof topic.profile, "%s", profile);
	snprintf(topic.reason, sizeof topic.reason, "%s", reason);
	ARRAY_PUSH(survey->topics, survey->topic_count, topic);
	return survey->topic_count - 1;
}

static bool is_intended(const struct boot_survey *survey, const Pxe__Profile *profile)
{
	return profile->every_boot && !survey->options.has_every_boot;
}

/* `is_item`: the site's own menu starts the profile. */
static void judge(const struct visit *visit, const Pxe__Profile *profile, bool is_item)
{
	struct boot_survey *survey = visit->survey;
	const bool is_locked = visit->levels.locked;

	if (profile == NULL || profile->erases == ERASES(NO) ||
		(is_locked ? visit->levels.host == NULL
			   : !visit->leaves_host && is_intended(survey, profile)))
		return;
	const struct verdict *verdict = verdict_of(visit, profile);
	const struct topic topic = {.is_locked = is_locked,
		.is_withheld = verdict->needs_arming && !is_item,
		.is_every_boot = profile->every_boot};

	if (verdict->answer.erases != (is_locked ? ERASES(UNKNOWN) : ERASES(YES)))
		return;
	const uint64_t key =
		hash_with(hash_with(4 * (uint64_t)visit->kind + (topic.is_withheld ? 2 : is_locked),
				  visit->name),
			profile->name);

	if (find_key(&survey->findings_by_key, key) != NULL)
		return;
	struct finding *finding = mem_alloc(sizeof *finding + strlen(visit->name) + 1);

	finding->key = key;
	finding->topic = topic_of(survey, profile->name, topic, verdict->answer.reason);
	finding->noun = visit->noun;
	strcpy(finding->name, visit->name);
	ARRAY_PUSH(survey->findings, survey->finding_count, finding);
	hash_table_put(&survey->findings_by_key, (uint32_t)key, finding);
}

/* A lock must cover every item of a menu. An unlocked machine is at risk only from the default. */
static void judge_named(const struct visit *visit, const char *name)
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

/* ---- machines */

/* The firmware's mode can change, so the profiles of all architectures count. */
static void judge_levels(const struct visit *visit)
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

static void visit_machine(struct visit *visit, struct resolve_query query)
{
	const struct resolved card = model_resolve(visit->model, &query, &visit->levels);
	const size_t place_count = card.subnet == NULL && visit->kind != KIND(SETTINGS)
					   ? visit->survey->place_count
					   : 0;

	visit->machine = (struct boot_tree_machine){
		card.who.mac, card.who.uuid, query.host != NULL ? msg_ip_get(query.host->ip) : 0};
	if (visit->machine.ip == 0 && card.machine != NULL)
		visit->machine.ip = msg_ip_get(card.machine->ip);
	for (size_t i = 0; i == 0 || i < place_count; i++) {
		if (place_count > 0)
			model_levels_fill(&visit->levels, visit->model,
				model_subnet(visit->model, visit->survey->places[i]), &card.who,
				card.machine, 0);
		if (!visit->levels.ignore)
			judge_levels(visit);
	}
}

/* Can this profile yield a finding? */
static bool is_open(const struct visit *visit, const char *name)
{
	const Pxe__Profile *profile = model_profile(visit->model, name);

	if (profile == NULL)
		return strcmp(name, "menu") == 0;
	return profile->menu != NULL || (profile->erases == ERASES(UNKNOWN) && !profile->local) ||
	       (profile->erases == ERASES(YES) && !is_intended(visit->survey, profile));
}

static void name_scope(
	struct visit *visit, Pxe__ObjectKind kind, const char *noun, const char *name)
{
	visit->kind = kind;
	visit->noun = noun;
	visit->name = name;
}

static void visit_host(struct visit *visit, const Pxe__Host *host)
{
	if (host->n_profiles == 0 && !(host->profile[0] != '\0' ? is_open(visit, host->profile)
								: visit->survey->has_open_default))
		return;
	name_scope(visit, KIND(HOST), "host ", host->name);
	if (host->n_mac == 0)
		visit_machine(visit, (struct resolve_query){.host = host});
	for (size_t i = 0; i < host->n_mac; i++)
		visit_machine(visit, (struct resolve_query){.host = host, .mac = host->mac[i]});
}

static bool on_host(void *ctx, const void *object)
{
	struct visit *visit = ctx;
	const struct boot_survey_options *options = &visit->survey->options;
	const Pxe__Host *host = object;

	if (options->skips == NULL || !options->skips(options->ctx, host->name))
		visit_host(visit, host);
	return true;
}

static bool on_group(void *ctx, const void *object)
{
	struct visit *visit = ctx;
	const Pxe__Group *group = object;
	Pxe__Host member = PXE__HOST__INIT;
	char *name = group->name;

	member.groups = &name;
	member.n_groups = 1;
	name_scope(visit, KIND(GROUP), "group ", name);
	/* A group that has no effect on the boot would only repeat the finding of its subnet. */
	if ((group->match != NULL || visit->survey->options.has_all_groups) &&
		(group->locked || group->profile[0] != '\0' || group->more_args[0] != '\0' ||
			group->n_profiles + group->n_vars > 0))
		visit_machine(visit, (struct resolve_query){.host = &member});
	return true;
}

static bool on_subnet(void *visit, const void *object)
{
	const Pxe__Subnet *subnet = object;

	name_scope(visit, KIND(SUBNET), "subnet ", subnet->name);
	visit_machine(visit, (struct resolve_query){.subnet = subnet});
	return true;
}

/* ---- the survey */

static void note_default(const struct visit *visit, const char *profile, size_t arch_count)
{
	if (arch_count > 0 || is_open(visit, profile))
		visit->survey->has_open_default = true;
}

static bool note_group(void *visit, const void *object)
{
	const Pxe__Group *group = object;

	note_default(visit, group->profile, group->n_profiles);
	return true;
}

static bool note_subnet(void *ctx, const void *object)
{
	const struct visit *visit = ctx;
	struct boot_survey *survey = visit->survey;
	const Pxe__Subnet *subnet = object;
	uint64_t key = hash_value(hash_with(0, subnet->profile), subnet->more_args, false);

	note_default(visit, subnet->profile, subnet->n_profiles);
	for (size_t i = 0; i < subnet->n_profiles; i++)
		key = hash_with(key, subnet->profiles[i]->profile);
	for (size_t i = 0; i < subnet->n_vars; i++)
		key = hash_value(
			hash_with(key, subnet->vars[i]->name), subnet->vars[i]->value, false);
	for (size_t i = 0; i < survey->place_count; i++)
		if (survey->place_keys[i] == key)
			return true;
	if (survey->place_count < PLACES_MAX) {
		survey->place_keys[survey->place_count] = key;
		snprintf(survey->places[survey->place_count++], sizeof survey->places[0], "%s",
			subnet->name);
	}
	return true;
}

/* Returns false if the node has no state yet. */
static bool begin_visit(struct visit *visit, struct boot_survey *survey, const struct model *model)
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
	}
	return true;
}

void boot_survey_add_all(struct boot_survey *survey, const struct model *model)
{
	const struct tally_entry *named;
	struct visit visit;
	size_t cursor = 0;

	if (!begin_visit(&visit, survey, model))
		return;
	bool needs_hosts = survey->has_open_default;

	while (!needs_hosts &&
		(named = tally_next(&model_census(model)->host_profiles, &cursor)) != NULL)
		needs_hosts = is_open(&visit, named->key);
	name_scope(&visit, KIND(SETTINGS), "the cluster", "");
	if (survey->place_count == 0 || is_open(&visit, model_settings(model)->profile))
		visit_machine(&visit, (struct resolve_query){0});
	if (survey->has_open_default) {
		model_each(model, KIND(SUBNET), on_subnet, &visit);
		model_each(model, KIND(GROUP), on_group, &visit);
	}
	if (needs_hosts)
		model_each(model, KIND(HOST), on_host, &visit);
}

void boot_survey_add_host(struct boot_survey *survey, const struct model *model,
	const Pxe__Host *host, const Pxe__Host *former)
{
	struct visit visit;

	if (!begin_visit(&visit, survey, model))
		return;
	if (host != NULL)
		visit_host(&visit, host);
	visit.leaves_host = true;
	for (size_t i = 0; former != NULL && i < former->n_mac; i++) {
		name_scope(&visit, KIND(HOST), "machines that leave host ", former->name);
		if (model_host_of_mac(model, former->mac[i].data, former->mac[i].len) == NULL)
			visit_machine(&visit, (struct resolve_query){.mac = former->mac[i],
						      .ip = msg_ip_get(former->ip)});
	}
}

struct boot_survey *boot_survey_new(struct boot_survey_options options)
{
	struct boot_survey *survey = mem_calloc(1, sizeof *survey);

	survey->options = options;
	return boot_survey_share(survey);
}

struct boot_survey *boot_survey_share(struct boot_survey *survey)
{
	survey->owners++;
	return survey;
}

void boot_survey_clear(struct boot_survey *survey)
{
	for (size_t i = 0; i < survey->finding_count; i++)
		free(survey->findings[i]);
	free(survey->findings);
	free(survey->topics);
	hash_table_fini(&survey->findings_by_key);
	survey->findings_by_key = (struct hash_table){0};
	survey->findings = NULL;
	survey->topics = NULL;
	survey->finding_count = survey->topic_count = 0;
}

void boot_survey_free(struct boot_survey *survey)
{
	if (survey == NULL || --survey->owners > 0)
		return;
	boot_survey_clear(survey);
	for (size_t i = 0; i < survey->verdict_count; i++)
		free(survey->verdicts[i]);
	free(survey->verdicts);
	hash_table_fini(&survey->verdicts_by_key);
	free(survey);
}

/* ---- warnings */

static void word_warning(
	const struct topic *topic, const char *scopes, const char *verb, struct diag *ret_warning)
{
	const char *profile = topic->profile;

	if (topic->is_locked && profile[0] != '\0')
		diag_set(ret_warning, ABOUT("profile", profile, CODE(lock_uncovered, profile)),
			"the lock of %.70s does not cover profile %.63s, because the cluster cannot tell "
			"whether it erases a disk",
			scopes, profile);
	else if (topic->is_locked)
		diag_set(ret_warning, ABOUT("image", BOOT_TREE_ROOT, CODE(lock_uncovered__root)),
			"the lock of %s does not cover the TFTP root, because the cluster cannot tell "
			"whether it erases a disk",
			scopes);
	else if (topic->is_withheld)
		diag_set(ret_warning,
			ABOUT("profile", profile, CODE(installer_needs_arming__withheld, profile)),
			"profile %s is an unattended installer (%s), so it is withheld from %s",
			profile, topic->reason, scopes);
	else if (profile[0] != '\0')
		diag_set(ret_warning,
			ABOUT("profile", profile,
				topic->is_every_boot ? CODE(erasing_profile__left)
						     : CODE(erasing_profile, profile)),
			"profile %s %s an unattended installer for %s (%s). It ERASES A DISK "
			"at every network boot",
			profile, verb, scopes, topic->reason);
	else
		diag_set(ret_warning, ABOUT("image", BOOT_TREE_ROOT, CODE(erasing_profile__root)),
			"the TFTP root %s an unattended installer for %s (%s). It probably ERASES A "
			"DISK at every network boot",
			verb, scopes, topic->reason);
}

void boot_survey_report(const struct boot_survey *survey, const struct boot_survey *before,
	boot_survey_warn *warn, void *ctx)
{
	struct {
		struct strbuf scopes;
		size_t omitted;
	} *lists = mem_calloc(survey->topic_count + 1, sizeof *lists);
	struct diag warning;

	for (size_t i = 0; i < survey->finding_count; i++) {
		const struct finding *finding = survey->findings[i];
		struct strbuf *scopes = &lists[finding->topic].scopes;

		if (before != NULL && find_key(&before->findings_by_key, finding->key) != NULL)
			continue;
		if (scopes->bytes < (survey->topics[finding->topic].is_locked ? 1 : SCOPES_BYTES))
			strbuf_item(scopes, ", ", "%s%s", finding->noun, finding->name);
		else
			lists[finding->topic].omitted++;
	}
	for (size_t i = 0; i < survey->topic_count; i++) {
		const struct topic *topic = &survey->topics[i];

		if (lists[i].scopes.text == NULL)
			continue;
		if (lists[i].omitted > 0 && !topic->is_locked)
			strbuf_printf(&lists[i].scopes, " and %zu more", lists[i].omitted);
		word_warning(topic, lists[i].scopes.text, before != NULL ? "will start" : "starts",
			&warning);
		warn(ctx, topic->is_locked ? WARNING_LOCK_UNCOVERED : WARNING_ERASING_PROFILE,
			&warning);
		free(lists[i].scopes.text);
	}
	free(lists);
}

void boot_survey_warn_check(void *check, enum warning_kind kind, const struct diag *warning)
{
	warning_add(
		check, kind, kind == WARNING_LOCK_UNCOVERED ? "profile" : "", 0, DIAG_AS(warning));
}

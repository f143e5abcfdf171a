#include "node/boot/check/boot_survey.h"

#include "node/boot/boot_erases.h"
#include "node/boot/boot_tree.h"
#include "node/boot/check/boot_preview.h"
#include "node/boot/check/boot_tie.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text_set.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/review.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "proto/wire/dhcp/dhcp4_menu.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/census.h"
#include "store/model/target/boot_variable.h"

#include <stdio.h>
#include <string.h>

#define MENU_DEPTH_MAX 8    /* menus may form a cycle */
#define PLACES_MAX     16   /* subnets that are tried for a machine whose subnet is not known */
#define EXACT_MAX      1024 /* see hash_value() */
#define REASON_BYTES   300
#define SCOPES_BYTES   200 /* of one warning; further scopes are only counted */

enum topic_kind {
	TOPIC_ERASES,
	TOPIC_WITHHELD,
	TOPIC_UNCOVERED,  /* by a lock */
	TOPIC_LACKING,    /* a variable */
	TOPIC_OF_OTHERS,  /* unknown machines lack a variable that other machines have */
	TOPIC_UNBOOTABLE, /* for another reason */
	TOPIC_TIE,
};

/* What the findings of one warning share. */
struct topic {
	uint64_t key;
	size_t index;
	enum topic_kind kind;
	char profile[MODEL_NAME_MAX + 1];    /* "": the TFTP root. Of a tie: the group that wins */
	char subject[TEMPLATE_NAME_MAX + 1]; /* the variable, or the group that loses */
	char reason[REASON_BYTES];
	uint32_t order; /* of a tie */
	bool is_every_boot, is_of_hosts;
	bool is_optional; /* the machine may boot without the text that lacks the variable */
};

struct finding {
	uint64_t key;
	const struct topic *topic;
	Pxe__ObjectKind kind;
	const char *noun;
	char name[];
};

/* What equal machines share. Each key uses one member. */
struct verdict {
	uint64_t key;
	struct erases_answer answer;
	bool needs_arming;
	bool has_variables, is_open; /* of a profile */
	bool is_outdated;            /* of a rollout */
	struct topic *fault;         /* of a preview, on the heap; NULL: none */
};

struct boot_survey {
	struct boot_survey_options options;
	size_t owners;
	struct topic **topics;
	struct finding **findings;
	struct verdict **verdicts;
	size_t topic_count, finding_count, verdict_count;
	struct hash_table topics_by_key, findings_by_key, verdicts_by_key;
	/* Subnets that differ in what their machines boot. */
	char places[PLACES_MAX][MODEL_NAME_MAX + 1];
	uint64_t place_keys[PLACES_MAX];
	size_t place_count;
	bool is_prepared, has_root;
	bool has_open_default;     /* a scope other than a host names a profile that is open */
	bool has_variable_default; /* likewise, one that has variables */
	bool has_equal_orders;     /* of two groups */
	struct hash_table orders;  /* has an entry for each */
	bool has_variable_args;    /* a subnet or group adds arguments that use a variable */
	struct text_set variables; /* that any subnet or group sets */
	struct text_set
		of_hardware; /* those of groups that match it, if the model lacks machines */
	size_t matching_groups, matching_boots; /* the latter have a profile */
	size_t erasure_count, preview_count;
};

/* The machine that is being examined. */
struct visit {
	struct boot_survey *survey;
	const struct model *model;
	struct boot_source source;
	const char *noun, *name;
	Pxe__ObjectKind kind;
	struct model_levels levels;
	struct resolved card;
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

static struct verdict *add_verdict(struct boot_survey *survey, uint64_t key)
{
	struct verdict *verdict = mem_calloc(1, sizeof *verdict);

	verdict->key = key;
	ARRAY_PUSH(survey->verdicts, survey->verdict_count, verdict);
	hash_table_put(&survey->verdicts_by_key, (uint32_t)key, verdict);
	return verdict;
}

/* `detail` tells the topic from others of its kind and profile. */
static void add_finding(const struct visit *visit, const struct topic *wanted, const char *detail)
{
	struct boot_survey *survey = visit->survey;
	const uint64_t topic_key = hash_with(
		hash_with(hash_with(4 * (uint64_t)wanted->kind + (wanted->is_optional ? 2 : 0) +
					    wanted->is_of_hosts,
				  wanted->profile),
			wanted->subject),
		detail);
	const uint64_t key = hash_with(topic_key + visit->kind, visit->name);
	struct topic *topic = find_key(&survey->topics_by_key, topic_key);

	if (topic == NULL) {
		topic = mem_dup(wanted, sizeof *wanted);
		topic->key = topic_key;
		topic->index = survey->topic_count;
		ARRAY_PUSH(survey->topics, survey->topic_count, topic);
		hash_table_put(&survey->topics_by_key, (uint32_t)topic_key, topic);
	}
	if (find_key(&survey->findings_by_key, key) != NULL)
		return;
	struct finding *finding = mem_alloc(sizeof *finding + strlen(visit->name) + 1);

	*finding = (struct finding){key, topic, visit->kind, visit->noun};
	strcpy(finding->name, visit->name);
	ARRAY_PUSH(survey->findings, survey->finding_count, finding);
	hash_table_put(&survey->findings_by_key, (uint32_t)key, finding);
}

/* ---- does one profile erase a disk of one machine? */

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
		survey->erasure_count < EXACT_MAX);
	struct verdict *verdict = find_key(&survey->verdicts_by_key, key);

	if (verdict == NULL) {
		verdict = add_verdict(survey, key);
		survey->erasure_count++;
		verdict->answer = boot_erases(&query, profile);
		verdict->needs_arming =
			verdict->answer.erases == ERASES(YES) &&
			boot_erases_needs_arming(&visit->source, &visit->levels, profile);
	}
	return verdict;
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

	if (verdict->answer.erases != (is_locked ? ERASES(UNKNOWN) : ERASES(YES)))
		return;
	struct topic topic = {.kind = is_locked                           ? TOPIC_UNCOVERED
				      : verdict->needs_arming && !is_item ? TOPIC_WITHHELD
									  : TOPIC_ERASES,
		.is_every_boot = profile->every_boot};

	snprintf(topic.profile, sizeof topic.profile, "%s", profile->name);
	snprintf(topic.reason, sizeof topic.reason, "%s", verdict->answer.reason);
	add_finding(visit, &topic, "");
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

/* ---- can one machine boot? boot_check.h has the faults that no machine changes. */

static bool names_variable(const char *text)
{
	return text != NULL && (strstr(text, "vars.") != NULL || strstr(text, "hw.") != NULL);
}

/* Can the profile yield a finding about an erasure (`is_open`), or about a variable? */
static const struct verdict *traits_of(const struct visit *visit, const char *name)
{
	const uint64_t key = hash_with(1, name);
	struct verdict *verdict = find_key(&visit->survey->verdicts_by_key, key);

	if (verdict != NULL)
		return verdict;
	const Pxe__Profile *profile = model_profile(visit->model, name);

	verdict = add_verdict(visit->survey, key);
	if (profile == NULL) {
		verdict->is_open = verdict->has_variables = strcmp(name, "menu") == 0;
		return verdict;
	}
	verdict->is_open = profile->menu != NULL ||
			   (profile->erases == ERASES(UNKNOWN) && !profile->local) ||
			   (profile->erases == ERASES(YES) && !is_intended(visit->survey, profile));
	verdict->has_variables = profile->menu != NULL || names_variable(profile->args) ||
				 names_variable(profile->script) ||
				 names_variable(profile->grub_script) ||
				 names_variable(profile->pxelinux_script);
	for (size_t i = 0; i < profile->n_templates; i++)
		verdict->has_variables |= names_variable(profile->templates[i]->text);
	return verdict;
}

/* Values count as equal unless they turn a section off, or have characters that a loader or a template's
 * syntax may refuse. */
static uint64_t hash_class(
	const struct visit *visit, const Pxe__Profile *profile, const struct boot_client *client)
{
	const bool is_exact = visit->survey->preview_count < EXACT_MAX;
	const uint32_t traits[] = {client->arch, visit->levels.locked, visit->kind,
		client->subnet_ip != 0,
		client->machine != NULL && client->machine->hardware != NULL};
	uint64_t hash = hash_mixed(traits, sizeof traits, hash_with(2, profile->name));

	for (size_t i = 0; i < visit->levels.count; i++) {
		const struct model_level *level = &visit->levels.level[i];

		if (names_variable(level->more_args))
			hash = hash_with(hash, level->more_args);
		for (size_t k = 0; k < level->var_count; k++) {
			const char *value = level->vars[k]->value;
			const bool is_special = strpbrk(value, ";&|#{\"'\\\n") != NULL;

			hash = hash_with(hash_with(hash, level->vars[k]->name),
				is_special                ? (is_exact ? value : ";")
				: template_is_true(value) ? "x"
							  : "");
		}
	}
	return hash;
}

/* Returns a topic on the heap, or NULL. */
static struct topic *preview_fault(const struct visit *visit, const struct boot_client *client)
{
	struct boot_preview *preview = boot_preview_new(&visit->source, client, NULL);
	const struct boot_missing *missing = &preview->missing;
	struct topic *topic = NULL;
	struct diag problem;
	const bool boots = preview->work->choice.problem.text[0] != '\0' ||
			   boot_preview_check(preview, BOOT_PART_ARGS | BOOT_PART_TEXTS, &problem);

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
static bool find_fault(const struct visit *visit, struct boot_client *client, const char *name,
	bool is_usual, struct topic *ret_fault)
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
	bool is_variable = profile != NULL && traits_of(visit, profile->name)->has_variables;

	for (size_t i = 0; profile != NULL && i < visit->levels.count; i++)
		is_variable |= names_variable(visit->levels.level[i].more_args);
	if (!is_variable || visit->levels.ignore)
		return false;
	const uint64_t key = hash_class(visit, profile, client);
	struct verdict *verdict = find_key(&survey->verdicts_by_key, key);

	snprintf(client->profile, sizeof client->profile, "%s", profile->name);
	/* Such a fault may be that of one value, which the class does not show. */
	if (verdict == NULL ||
		(verdict->fault != NULL && verdict->fault->kind == TOPIC_UNBOOTABLE &&
			survey->preview_count < EXACT_MAX)) {
		survey->preview_count++;
		verdict = verdict != NULL ? verdict : add_verdict(survey, key);
		free(verdict->fault);
		verdict->fault = preview_fault(visit, client);
	}
	/* A withheld installer has its own finding. */
	if (verdict->fault == NULL || text_set_has(&survey->of_hardware, verdict->fault->subject) ||
		(is_usual && menu == NULL && profile->erases != ERASES(NO) &&
			verdict_of(visit, profile)->needs_arming))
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

static void find_tie(const struct visit *visit, uint16_t arch)
{
	struct boot_tie tie;

	if (visit->kind != KIND(HOST) || visit->levels.ignore ||
		!boot_tie_find(&visit->levels, arch, &tie))
		return;
	struct topic topic = {
		.kind = TOPIC_TIE, .order = tie.winner->group->order, .is_of_hosts = true};

	snprintf(topic.profile, sizeof topic.profile, "%s", tie.winner->name);
	snprintf(topic.subject, sizeof topic.subject, "%s", tie.loser->name);
	strcpy(topic.reason, tie.values);
	add_finding(visit, &topic, topic.reason);
}

static bool has_boot(const Pxe__Group *group)
{
	return group->profile[0] != '\0' || group->n_profiles > 0;
}

static bool hides_hardware(const struct visit *visit, const Pxe__Group *group)
{
	return visit->survey->options.lacks_machines && group->match != NULL &&
	       group->match->n_hardware > 0;
}

/* A group that may turn out to match at boot, and would then replace the profile of `level`. */
struct rival {
	const struct visit *visit;
	const struct model_level *level;
	bool is_found;
};

static bool find_rival(void *ctx, const void *object)
{
	struct rival *rival = ctx;
	const struct resolved *card = &rival->visit->card;
	const Pxe__Group *group = object;

	rival->is_found = group->match != NULL && has_boot(group) &&
			  (rival->level->group == NULL ||
				  model_group_overrides(group, rival->level->group)) &&
			  (hides_hardware(rival->visit, group) ||
				  (card->subnet == NULL && group->match->n_subnet > 0) ||
				  boot_variable_may_match(group, card));
	return !rival->is_found;
}

/* As boot explain, this assumes x64 UEFI for a machine that has never booted. A machine whose subnet is not
 * known must fail in each of them. `profile` is NULL for the usual one. */
static void judge_boot(struct visit *visit, const char *profile)
{
	const struct boot_survey *survey = visit->survey;
	const struct resolved card = visit->card;
	const size_t place_count = card.subnet == NULL ? survey->place_count : 0;
	const struct model_level *level;
	struct topic fault;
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
				card.machine, 0);
		const char *usual = model_profile_of_levels(&visit->levels, client.arch, &level);

		/* A group stands only for the machines that get its own profile. */
		if (visit->kind == KIND(GROUP) && (level == NULL || level->group == NULL ||
							  strcmp(level->name, visit->name) != 0))
			return;
		if (!find_fault(visit, &client, profile != NULL ? profile : usual, profile == NULL,
			    &fault))
			return;
	}
	struct rival rival = {visit, level, false};

	if (profile == NULL && survey->matching_boots > 0 && strcmp(level->kind, "host") != 0)
		model_each(visit->model, KIND(GROUP), find_rival, &rival);
	if (rival.is_found)
		return;
	add_finding(visit, &fault, fault.reason);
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

static void judge_erasure(struct visit *visit, const Pxe__Host *host)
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
				card.machine, 0);
		if (!visit->levels.ignore)
			judge_levels(visit);
	}
}

static void visit_machine(struct visit *visit, struct resolve_query query, bool boot, bool erasure)
{
	erasure = erasure && !visit->survey->options.lacks_machines;
	if (boot || erasure)
		visit->card = model_resolve(visit->model, &query, &visit->levels);
	if (boot)
		judge_boot(visit, NULL);
	if (erasure)
		judge_erasure(visit, query.host);
}

static void name_scope(
	struct visit *visit, Pxe__ObjectKind kind, const char *noun, const char *name)
{
	visit->kind = kind;
	visit->noun = noun;
	visit->name = name;
}

/* Can the host's boot yield a finding? This spares most hosts of a large site from being resolved. */
static bool may_fail(const struct visit *visit, const Pxe__Host *host)
{
	struct boot_survey *survey = visit->survey;

	if (host->n_profiles > 0 ||
		(survey->has_equal_orders && host->n_groups + survey->matching_groups > 1) ||
		survey->has_variable_args || names_variable(host->more_args))
		return true;
	return host->profile[0] != '\0' ? traits_of(visit, host->profile)->has_variables
					: survey->has_variable_default;
}

/* Does the rollout keep an earlier version of its profile? */
static bool is_outdated(const struct visit *visit, uint64_t number)
{
	const uint64_t key = hash_mixed(&number, sizeof number, 3);
	struct verdict *verdict = find_key(&visit->survey->verdicts_by_key, key);

	if (verdict == NULL) {
		const Pxe__Rollout *rollout = model_rollout(visit->model, number);

		verdict = add_verdict(visit->survey, key);
		verdict->is_outdated =
			rollout != NULL && model_rollout_is_outdated(visit->model, rollout);
	}
	return verdict->is_outdated;
}

static void visit_arming(struct visit *visit, const Pxe__Host *host, const char *profile)
{
	visit->card =
		model_resolve(visit->model, &(struct resolve_query){.host = host}, &visit->levels);
	judge_boot(visit, profile);
}

static void visit_host(struct visit *visit, const Pxe__Host *host)
{
	const Pxe__Once *once = model_census(visit->model)->boots.phases[ONCE_PHASE(ARMED)] > 0
					? model_once(visit->model, host->name)
					: NULL;
	const bool may_erase = host->n_profiles > 0 ||
			       (host->profile[0] != '\0' ? traits_of(visit, host->profile)->is_open
							 : visit->survey->has_open_default);

	name_scope(visit, KIND(HOST), "host ", host->name);
	if (once_phase(once) == ONCE_PHASE(ARMED) &&
		traits_of(visit, once->profile)->has_variables &&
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
	if (group->locked || group->profile[0] != '\0' || group->more_args[0] != '\0' ||
		group->n_profiles + group->n_vars > 0)
		visit_machine(visit, (struct resolve_query){.host = &member},
			group->match != NULL && has_boot(group),
			visit->survey->has_open_default &&
				(group->match != NULL || visit->survey->options.has_all_groups));
	return true;
}

static bool on_subnet(void *ctx, const void *object)
{
	struct visit *visit = ctx;
	const Pxe__Subnet *subnet = object;

	name_scope(visit, KIND(SUBNET), "subnet ", subnet->name);
	visit_machine(visit, (struct resolve_query){.subnet = subnet},
		visit->survey->has_variable_default || visit->survey->has_variable_args,
		visit->survey->has_open_default);
	return true;
}

/* ---- the survey */

static void note_default(const struct visit *visit, const char *profile, size_t arch_count)
{
	if (arch_count > 0 || traits_of(visit, profile)->is_open)
		visit->survey->has_open_default = true;
	if (arch_count > 0 || traits_of(visit, profile)->has_variables)
		visit->survey->has_variable_default = true;
}

static void note_variables(
	struct boot_survey *survey, const char *args, Pxe__Variable *const *vars, size_t count)
{
	survey->has_variable_args |= names_variable(args);
	for (size_t i = 0; i < count; i++)
		text_set_add(&survey->variables, vars[i]->name);
}

static bool note_group(void *ctx, const void *object)
{
	const struct visit *visit = ctx;
	const Pxe__Group *group = object;

	if (hash_table_next(&visit->survey->orders, group->order, &(size_t){0}) != NULL)
		visit->survey->has_equal_orders = true;
	else
		hash_table_put(&visit->survey->orders, group->order, visit->survey);
	visit->survey->matching_groups += group->match != NULL;
	visit->survey->matching_boots += group->match != NULL && has_boot(group);
	for (size_t i = 0; hides_hardware(visit, group) && i < group->n_vars; i++)
		text_set_add(&visit->survey->of_hardware, group->vars[i]->name);
	note_variables(visit->survey, group->more_args, group->vars, group->n_vars);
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
	note_variables(survey, subnet->more_args, subnet->vars, subnet->n_vars);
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
	struct visit visit;

	if (!begin_visit(&visit, survey, model))
		return;
	name_scope(&visit, KIND(SETTINGS), "the cluster", "");
	visit_machine(&visit, (struct resolve_query){0}, survey->place_count == 0,
		survey->place_count == 0 ||
			traits_of(&visit, model_settings(model)->profile)->is_open);
	model_each(model, KIND(SUBNET), on_subnet, &visit);
	model_each(model, KIND(GROUP), on_group, &visit);
	model_each(model, KIND(HOST), on_host, &visit);
}

void boot_survey_add_arming(struct boot_survey *survey, const struct model *model,
	const Pxe__Host *host, const char *profile)
{
	struct visit visit;

	if (!begin_visit(&visit, survey, model))
		return;
	name_scope(&visit, KIND(HOST), "host ", host->name);
	visit_arming(&visit, host, profile);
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
	if (survey == NULL || --survey->owners > 0)
		return;
	boot_survey_clear(survey);
	for (size_t i = 0; i < survey->verdict_count; i++) {
		free(survey->verdicts[i]->fault);
		free(survey->verdicts[i]);
	}
	text_set_fini(&survey->variables);
	text_set_fini(&survey->of_hardware);
	hash_table_fini(&survey->orders);
	free(survey->verdicts);
	hash_table_fini(&survey->verdicts_by_key);
	free(survey);
}

/* ---- warnings */

static void word_erasure(
	const struct topic *topic, const char *scopes, const char *verb, struct diag *ret_warning)
{
	const char *profile = topic->profile;

	if (topic->kind == TOPIC_UNCOVERED && profile[0] != '\0')
		diag_set(ret_warning, ABOUT("profile", profile, CODE(lock_uncovered, profile)),
			"the lock of %.70s does not cover profile %.63s, because the cluster cannot tell "
			"whether it erases a disk",
			scopes, profile);
	else if (topic->kind == TOPIC_UNCOVERED)
		diag_set(ret_warning, ABOUT("image", BOOT_TREE_ROOT, CODE(lock_uncovered__root)),
			"the lock of %s does not cover the TFTP root, because the cluster cannot tell "
			"whether it erases a disk",
			scopes);
	else if (topic->kind == TOPIC_WITHHELD)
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

/* `first` is the first finding that `scopes` names. */
static enum warning_kind word_warning(
	const struct finding *first, const char *scopes, const char *verb, struct diag *ret_warning)
{
	const struct topic *topic = first->topic;
	const char *machines = topic->is_of_hosts ? "" : "unknown machines of ";
	const char *fails = topic->is_optional ? "get all files of" : "boot";
	const char *noun = topic->is_of_hosts ? "host" : NULL;

	switch (topic->kind) {
	case TOPIC_LACKING:
		diag_set(ret_warning,
			ABOUT(noun, first->name, CODE(variable_lacking, topic->subject)),
			"%s%s cannot %s profile %s: {{vars.%s}} is in its %s, and no scope sets vars.%s",
			machines, scopes, fails, topic->profile, topic->subject, topic->reason,
			topic->subject);
		return topic->is_optional ? WARNING_VARIABLE_UNSET : WARNING_CANNOT_BOOT;
	case TOPIC_OF_OTHERS:
		diag_set(ret_warning, CODE(variable_of_some_hosts),
			"%s%s cannot %s profile %s: {{vars.%s}} is in its %s, and is set only for other machines",
			machines, scopes, fails, topic->profile, topic->subject, topic->reason);
		return WARNING_VARIABLE_UNSET;
	case TOPIC_UNBOOTABLE:
		diag_set(ret_warning, ABOUT(noun, first->name, CODE(host_cannot_boot, first->name)),
			"%s cannot boot profile %s: %s", scopes, topic->profile, topic->reason);
		return WARNING_CANNOT_BOOT;
	case TOPIC_TIE:
		diag_set(ret_warning,
			ABOUT(noun, first->name, CODE(group_tie, topic->profile, topic->order + 1)),
			"groups %s and %s have the same order, and give %s different %s: %s wins, "
			"because its name sorts last",
			topic->subject, topic->profile, scopes, topic->reason, topic->profile);
		return WARNING_GROUP_TIE;
	case TOPIC_ERASES:
	case TOPIC_WITHHELD:
	case TOPIC_UNCOVERED: break;
	}
	word_erasure(topic, scopes, verb, ret_warning);
	return topic->kind == TOPIC_UNCOVERED ? WARNING_LOCK_UNCOVERED : WARNING_ERASING_PROFILE;
}

void boot_survey_report(const struct boot_survey *survey, const struct boot_survey *before,
	boot_survey_warn *warn, void *ctx)
{
	struct {
		const struct finding *first;
		struct strbuf scopes;
		size_t omitted;
	} *lists = mem_calloc(survey->topic_count + 1, sizeof *lists);
	struct diag warning;

	for (size_t i = 0; i < survey->finding_count; i++) {
		const struct finding *finding = survey->findings[i];
		const size_t at = finding->topic->index;

		if (before != NULL && find_key(&before->findings_by_key, finding->key) != NULL)
			continue;
		if (lists[at].first == NULL)
			lists[at].first = finding;
		else if (finding->topic->kind == TOPIC_UNCOVERED)
			continue;
		if (lists[at].scopes.bytes < SCOPES_BYTES)
			strbuf_item(&lists[at].scopes, ", ", "%s%s", finding->noun, finding->name);
		else
			lists[at].omitted++;
	}
	for (size_t i = 0; i < survey->topic_count; i++) {
		if (lists[i].first == NULL)
			continue;
		if (lists[i].omitted > 0)
			strbuf_printf(&lists[i].scopes, " and %zu more", lists[i].omitted);
		const enum warning_kind kind = word_warning(lists[i].first, lists[i].scopes.text,
			before != NULL ? "will start" : "starts", &warning);

		warn(ctx, kind, &warning);
		free(lists[i].scopes.text);
	}
	free(lists);
}

void boot_survey_each(const struct boot_survey *survey, boot_survey_visit *visit, void *ctx)
{
	struct diag warning;

	for (size_t i = 0; i < survey->finding_count; i++) {
		const struct finding *finding = survey->findings[i];
		char *scope = mem_printf("%s%s", finding->noun, finding->name);

		(void)word_warning(finding, scope, "starts", &warning);
		visit(ctx, finding->kind, finding->name, &warning);
		free(scope);
	}
}

void boot_survey_warn_check(void *check, enum warning_kind kind, const struct diag *warning)
{
	warning_add(check, kind,
		kind == WARNING_ERASING_PROFILE || kind == WARNING_GROUP_TIE ? "" : "profile", 0,
		DIAG_AS(warning));
}

#include "store/model/lookup/lookup_load.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "store/migrate/old_profile.h"
#include "store/model/lookup/lookup_erases.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/internal.h"

#include <stdlib.h>

#define NO_TEXT ((char *)(uintptr_t)protobuf_c_empty_string)

/* ---- the same installation */

static uint64_t hash_message(uint64_t hash, const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = msg_pack(message);

	hash = hash_fnv64(hash, packed.data, packed.len);
	free(packed.data);
	return hash;
}

/* Every field counts unless it is known not to reach the installed system. A new usual profile or a
 * lock therefore asks for no second erasure. */
static uint64_t hash_host(Pxe__Host host)
{
	host.profile = host.owner = host.bmc = NO_TEXT;
	host.n_profiles = host.n_inventory_mac = 0;
	host.lease_s = host.lease_min_s = host.lease_max_s = 0;
	host.locked = false;
	host.quirks = NULL;
	host.https_boot = PXE__TOGGLE__TOGGLE_UNSET;
	return hash_message(HASH_FNV64_START, &host.base);
}

static uint64_t hash_subnet(uint64_t hash, const Pxe__Subnet *stored)
{
	if (stored == NULL)
		return hash;
	Pxe__Subnet subnet = *stored;

	subnet.profile = subnet.owner = NO_TEXT;
	subnet.n_profiles = 0;
	subnet.quirks = NULL;
	subnet.lease_s = subnet.lease_min_s = subnet.lease_max_s = subnet.renew_s =
		subnet.rebind_s = 0;
	return hash_message(hash, &subnet.base);
}

/* The other settings describe the nodes, or are in the cluster's scope. */
static uint64_t hash_settings(uint64_t hash, const Pxe__Settings *settings)
{
	Pxe__Settings network = PXE__SETTINGS__INIT;

	network.dhcp = settings->dhcp;
	network.domain = settings->domain;
	network.dns_ip = settings->dns_ip;
	network.n_dns_ip = settings->n_dns_ip;
	return hash_message(hash, &network.base);
}

static uint64_t hash_scope(uint64_t hash, const struct model_level *level)
{
	const uint8_t bond = (uint8_t)level->bond;

	if (level->bond != PXE__BOND__BOND_UNSET)
		hash = hash_fnv64(hash, &bond, sizeof bond);
	/* The kind of scope decides whether a variable overrides that of the profile. */
	if (level->var_count > 0)
		hash = hash_fnv64(hash, level->kind, strlen(level->kind));
	for (size_t i = 0; i < level->var_count; i++)
		hash = hash_message(hash, &level->vars[i]->base);
	for (size_t i = 0; i < level->option_count; i++)
		hash = hash_message(hash, &level->options[i]->base);
	return level->more_args != NULL
		       ? hash_fnv64(hash, level->more_args, strlen(level->more_args))
		       : hash;
}

static uint32_t fold(uint64_t hash)
{
	return (uint32_t)(hash ^ hash >> 32);
}

/* The machine's record grows while its installer runs, so only the configuration that it selects counts. */
static uint32_t hash_resolved(const struct model *model, const Pxe__Host *host,
	const Pxe__OnceTry *by, struct model_levels *ret_levels)
{
	const struct resolved card =
		model_resolve_request(model, host, by->mac, by->ip, ret_levels);
	uint64_t hash =
		hash_subnet(hash_settings(hash_host(*host), ret_levels->settings), card.subnet);

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		hash = hash_subnet(hash, model_subnet_of(model, msg_host_ip(host, i)));
	for (size_t i = 0; i < ret_levels->count; i++)
		hash = hash_scope(hash, &ret_levels->level[i]);
	return fold(hash);
}

bool model_try_resolves_alike(
	const struct model *model, const Pxe__Host *host, const Pxe__OnceTry *last)
{
	struct model_levels levels;

	return hash_resolved(model, host, last, &levels) == last->profile_hash >> 32;
}

/* A rollout's copy of the profile names the versions of its images, and must have the same hash. */
static uint64_t hash_profile(const struct model *model, uint64_t hash, const Pxe__Profile *profile)
{
	if (profile == NULL)
		return hash;
	Pxe__Profile unpinned = *profile;
	char **const references[] = {&unpinned.image, &unpinned.disk_image};

	for (size_t i = 0; i < ARRAY_COUNT(references); i++) {
		const Pxe__ImageVersion *version = internal_image_version_of(model, *references[i]);

		if (version == NULL)
			continue;
		*references[i] = version->image;
		hash = hash_fnv64(hash, version->digest.data, version->digest.len);
	}
	return hash_message(hash, &unpinned.base);
}

/* ---- whether the installer asks for a permit */

struct answers {
	const struct model_levels *levels;
	const Pxe__Profile *profile;
};

static const char *section_value(void *ctx, const char *name)
{
	const struct answers *answers = ctx;
	const char *variable = template_name_variable(name);
	const struct model_level *level;

	if (variable != NULL)
		return model_var_of_levels(answers->levels, answers->profile, variable, &level);
	return strcmp(name, "permit_url") == 0 || strcmp(name, "phone_home") == 0
		       ? name
		       : template_uncertain;
}

static bool outline_asks(struct answers answers, bool shows_uncertain)
{
	const struct template_values values = {&answers, section_value};
	Pxe__Profile shown = *answers.profile;
	Pxe__Template *templates = mem_calloc(shown.n_templates + 1, sizeof *templates);

	shown.templates = mem_calloc(shown.n_templates + 1, sizeof(Pxe__Template *));
	for (size_t i = 0; i < shown.n_templates; i++) {
		templates[i] = *answers.profile->templates[i];
		templates[i].text = template_outline(templates[i].text, &values, shows_uncertain);
		shown.templates[i] = &templates[i];
	}
	shown.args = template_outline(shown.args, &values, shows_uncertain);
	shown.script = template_outline(shown.script, &values, shows_uncertain);
	const bool asks = erasing_asks_permit(&shown);

	for (size_t i = 0; i < shown.n_templates; i++)
		free(templates[i].text);
	free(templates);
	free(shown.templates);
	free(shown.args);
	free(shown.script);
	return asks;
}

Pxe__Toggle model_asks_permit(const struct model_levels *levels, const Pxe__Profile *profile)
{
	const struct answers answers = {levels, profile};
	const Pxe__Toggle by_source = erasing_permit_forecast(profile);

	if (by_source != PXE__TOGGLE__TOGGLE_YES || outline_asks(answers, false))
		return by_source;
	return outline_asks(answers, true) ? PXE__TOGGLE__TOGGLE_UNSET : PXE__TOGGLE__TOGGLE_NO;
}

static bool has_promise(
	const struct model *model, const struct model_levels *levels, const Pxe__Profile *profile)
{
	/* The agent ignores the arguments that a host has for its installer. */
	for (size_t i = 0; profile->disk_image[0] == '\0' && i < levels->count; i++)
		if (!erasing_args_keep_answers(levels->level[i].more_args))
			return false;
	return erasing_permit_is_promised(profile) ||
	       (!state_level_is(model, STATE_LEVEL_CURRENT_RECORDS) &&
		       old_profile_promises_permit(profile));
}

bool model_needs_permit(
	const struct model *model, const struct model_levels *levels, const Pxe__Profile *profile)
{
	return profile != NULL && has_promise(model, levels, profile) &&
	       model_asks_permit(levels, profile) == PXE__TOGGLE__TOGGLE_YES;
}

/* ---- all together */

Pxe__Erases model_once_erases(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile)
{
	if (profile == NULL)
		return strcmp(name, "menu") == 0 ? ERASES(YES) : ERASES(NO);
	return model_erases(model, model_erases_context(model), host, profile).erases;
}

/* A try of format 5 keeps its kind of hash until the records are converted. */
static bool has_old_hash(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__OnceTry *by)
{
	return !state_level_is(model, STATE_LEVEL_CURRENT_RECORDS) && by != NULL &&
	       by->mac.len == 0 && by->profile_hash != 0 &&
	       by->profile_hash == hash_profile(model, old_profile_hash_start(host), profile);
}

/* GRUB and PXELINUX start an item of a menu without another claim, so a menu may be any of them. */
struct once_load model_once_load(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile, const Pxe__OnceTry *by)
{
	struct model_levels levels;
	const struct profile_job *job = profile_job_of(profile);
	const bool is_menu = profile != NULL ? profile->menu != NULL : strcmp(name, "menu") == 0;
	const uint64_t limit_s = profile != NULL && profile->time_limit_s != 0
					 ? profile->time_limit_s
					 : DEFAULT_TIME_LIMIT_H * 3600;
	struct once_load load = {
		name, .job = job->name, .ends = job->ends, .time_limit_ms = 1000 * limit_s};

	load.erases = model_once_erases(model, host, name, profile);
	if (has_old_hash(model, host, profile, by)) {
		load.hash = hash_profile(model, old_profile_hash_start(host), profile);
		load.asks_permit = is_menu ? load.asks_permit : erasing_permit_forecast(profile);
	} else if (by != NULL) {
		load.hash = (uint64_t)hash_resolved(model, host, by, &levels) << 32 |
			    fold(hash_profile(model, HASH_FNV64_START, profile));
		load.asks_permit = is_menu ? load.asks_permit : model_asks_permit(&levels, profile);
		load.expects_permit = profile != NULL &&
				      load.asks_permit == PXE__TOGGLE__TOGGLE_YES &&
				      !has_promise(model, &levels, profile);
		if (load.expects_permit)
			load.asks_permit = PXE__TOGGLE__TOGGLE_UNSET;
	} else {
		load.hash = HASH_FNV64_START; /* 0 would equal the hash of an outdated try */
	}
	return load;
}

/* Lists call this for every host, so it visits only the few rollouts in which a host waits. */
Pxe__NextBoot model_next_boot(const struct model *model, const char *host)
{
	const Pxe__Rollout *oldest = NULL;
	const struct tally_entry *entry;

	for (size_t at = 0; (entry = tally_next(&model->census.waiting_rollouts, &at)) != NULL;) {
		const Pxe__RolloutHost *member;
		uint64_t number;

		memcpy(&number, entry->key, sizeof number);
		const Pxe__Rollout *rollout = model_rollout(model, number);
		struct model_rollout_hosts hosts = model_rollout_hosts(model, number, host);

		while ((member = model_rollout_next(&hosts)) != NULL)
			if (model_rollout_state_of(rollout, member) == ROLLOUT_HOST(WAITING) &&
				(oldest == NULL || number < oldest->number))
				oldest = rollout;
	}
	Pxe__NextBoot next = once_status_next_boot(host, model_once(model, host), oldest);

	/* The rollout's record does not distinguish "no" from "unknown", and knows no host's variables. */
	if (next.status == ONCE_STATUS(WAITING) && next.erases != ERASES(YES)) {
		const Pxe__Profile *profile = model_rollout_profile(model, next.waits_in_rollout);

		if (profile != NULL)
			next.erases = model_once_erases(
				model, model_host(model, host), next.profile, profile);
	}
	return next;
}

size_t model_forgotten_armings(
	const struct model *model, uint64_t now_ms, const Pxe__Once **ret_list, size_t max)
{
	const Pxe__Once *once;
	size_t count = 0;

	if (model->census.boots.phases[ONCE_PHASE(ARMED)] == 0)
		return 0;
	for (size_t i = 0; (once = internal_at(model, RECORD_ONCE, i)) != NULL; i++) {
		if (!once_is_unused(once) ||
			now_ms < internal_after(once->armed_ms, ONCE_FORGOTTEN_MS))
			continue;
		if (count < max)
			ret_list[count] = once;
		count++;
	}
	return count;
}

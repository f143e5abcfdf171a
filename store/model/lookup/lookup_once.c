/* store/model/lookup/lookup_once.c: the machine that a one-time boot belongs to, and locks. Pure. */
#include "store/model/lookup/lookup_once.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/menu.h"
#include "proto/rule/profile/profile_job.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- profiles */

const Pxe__Profile *model_once_armed_profile(const struct model *model, const Pxe__Once *once)
{
	const Pxe__Profile *pinned =
		once->rollout != 0 ? model_rollout_profile(model, once->rollout) : NULL;

	return pinned != NULL ? pinned : model_profile(model, once->profile);
}

const Pxe__Profile *model_once_profile(const struct model *model, const Pxe__Once *once)
{
	const char *loaded = once_loaded_profile(once);

	return strcmp(loaded, once->profile) != 0 ? model_profile(model, loaded)
						  : model_once_armed_profile(model, once);
}

bool model_once_offers(const struct model *model, const Pxe__Once *once, const char *item)
{
	const Pxe__Profile *armed = model_once_armed_profile(model, once);

	/* The built-in menu offers every profile. */
	return (armed != NULL && menu_has_profile(armed->menu, item)) ||
	       strcmp(once->profile, "menu") == 0;
}

bool model_once_may_erase(const struct model *model, const Pxe__Once *once)
{
	return model_may_erase(
		model, model_host(model, once->host), model_once_profile(model, once));
}

static uint64_t hash_message(uint64_t hash, const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = msg_pack(message);

	hash = hash_fnv64(hash, packed.data, packed.len);
	free(packed.data);
	return hash;
}

/* Only what goes into the installed system counts, so a new usual profile asks for no second erasure. */
static uint64_t hash_host(const Pxe__Host *host)
{
	Pxe__Host part = PXE__HOST__INIT;

	part.hostname = host->hostname;
	part.ip = host->ip;
	part.more_args = host->more_args;
	part.vars = host->vars;
	part.n_vars = host->n_vars;
	part.groups = host->groups;
	part.n_groups = host->n_groups;
	return hash_message(HASH_FNV64_START, &part.base);
}

/* The same for what the host inherits. Only the configuration counts, because the machine's record may
 * appear or change while its installer runs. */
static uint64_t hash_inherited(const struct model *model, uint64_t hash, const Pxe__Host *host)
{
	const Pxe__Subnet *subnet =
		host->ip.len > 0 ? model_subnet_of(model, msg_ip_get(host->ip)) : NULL;
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	struct model_levels levels;

	who.uuid = host->uuid;
	if (host->n_mac > 0)
		who.mac = host->mac[0];
	model_levels_of_host(model, subnet, &who, host, &levels);
	for (size_t i = 0; i < levels.count; i++) {
		const struct model_level *level = &levels.level[i];
		const uint8_t bond = (uint8_t)level->bond;

		if (level->bond != PXE__BOND__BOND_UNSET)
			hash = hash_fnv64(hash, &bond, sizeof bond);
		if (strcmp(level->kind, "host") == 0)
			continue;
		for (size_t k = 0; k < level->var_count; k++)
			hash = hash_message(hash, &level->vars[k]->base);
		if (level->more_args != NULL)
			hash = hash_fnv64(hash, level->more_args, strlen(level->more_args));
	}
	return hash;
}

/* A rollout's copy of the profile names the versions of its images, and must have the same hash. */
static uint64_t hash_profile(const struct model *model, uint64_t hash, const Pxe__Profile *profile)
{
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

Pxe__Erases model_once_erases(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile)
{
	if (profile == NULL)
		return strcmp(name, "menu") == 0 ? ERASES(YES) : ERASES(NO);
	return model_erases(model, model_erases_context(model), host, profile).erases;
}

/* GRUB and PXELINUX start an item of a menu without another claim, so a menu may be any of them. */
struct once_load model_once_load(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile)
{
	const struct profile_job *job = profile_job_of(profile);
	const bool is_menu = profile != NULL ? profile->menu != NULL : strcmp(name, "menu") == 0;
	const uint64_t limit_s = profile != NULL && profile->time_limit_s != 0
					 ? profile->time_limit_s
					 : DEFAULT_TIME_LIMIT_H * 3600;
	struct once_load load = {name, .job = job->name, .time_limit_ms = 1000 * limit_s};

	if (state_level_is(model, job->installs ? STATE_LEVEL_INSTALLATIONS : STATE_LEVEL_HARDWARE))
		load.ends = job->ends;
	if (!state_level_is(model, STATE_LEVEL_PHASES))
		return load;
	load.hash = hash_host(host);
	if (state_level_is(model, STATE_LEVEL_NARROW_GUARDS))
		load.hash = hash_inherited(model, load.hash, host);
	if (profile != NULL)
		load.hash = hash_profile(model, load.hash, profile);
	load.erases = model_once_erases(model, host, name, profile);
	if (!is_menu)
		load.asks_permit = erasing_permit_forecast(profile);
	return load;
}

struct once_event model_once_event(
	const struct model *model, const Pxe__Once *once, enum once_event_kind kind)
{
	return (struct once_event){kind, model_state_level(model),
		.erases = once != NULL && once->phase == ONCE_PHASE(NONE) &&
			  (once_is_open(once) || once_may_run(once)) &&
			  model_once_may_erase(model, once)};
}

/* ---- locks */

/* Groups are matched against what the state holds of the machine. */
static bool is_in_group(const struct model *model, const Pxe__Group *group, const Pxe__Host *host,
	ProtobufCBinaryData mac)
{
	const Pxe__Machine *machine =
		mac.len > 0 ? model_machine_seen(model, mac.data, mac.len) : NULL;
	const Pxe__Subnet *subnet = NULL;
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	who.mac = mac;
	if (host != NULL) {
		who.uuid = host->uuid;
		subnet = host->ip.len > 0 ? model_subnet_of(model, msg_ip_get(host->ip)) : NULL;
	}
	if (machine != NULL) {
		who.uuid = machine->uuid.len > 0 ? machine->uuid : who.uuid;
		who.has_arch = machine->has_arch;
		who.arch = machine->arch;
		who.vendor_class = (ProtobufCBinaryData){
			strlen(machine->vendor_class), (uint8_t *)machine->vendor_class};
		if (model_in_group(
			    model, model_subnet(model, machine->subnet), &who, host, group->name))
			return true;
	}
	return model_in_group(model, subnet, &who, host, group->name);
}

static void set_lock(struct model_lock *lock, Pxe__ObjectKind kind, const char *name)
{
	lock->kind = kind;
	lock->name = name;
	snprintf(lock->text, sizeof lock->text, "%s %s", kind_noun(kind), name);
}

bool model_find_lock(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	struct model_lock *ret_lock)
{
	const Pxe__Group *group;

	if (host != NULL && host->locked) {
		set_lock(ret_lock, KIND(HOST), host->name);
		return true;
	}
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++) {
		bool is_member = group->locked && is_in_group(model, group, host, mac);

		for (size_t k = 0; group->locked && host != NULL && k < host->n_mac; k++)
			is_member = is_member || is_in_group(model, group, host, host->mac[k]);
		if (is_member) {
			set_lock(ret_lock, KIND(GROUP), group->name);
			return true;
		}
	}
	return false;
}

bool model_is_locked(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	char ret_lock[MODEL_LOCK_BYTES])
{
	struct model_lock lock;

	if (!model_find_lock(model, host, mac, &lock))
		return false;
	snprintf(ret_lock, MODEL_LOCK_BYTES, "%s", lock.text);
	return true;
}

/* ---- identity */

static bool is_same_set(const ProtobufCBinaryData *list, size_t count,
	const ProtobufCBinaryData *other, size_t other_count)
{
	bool is_same = count == other_count;
	for (size_t i = 0; is_same && i < count; i++)
		is_same = internal_has_bytes(other, other_count, list[i]);
	return is_same;
}

bool model_is_same_machine(const Pxe__Host *old, const Pxe__Host *now)
{
	return is_same_set(old->mac, old->n_mac, now->mac, now->n_mac) &&
	       is_same_set(old->client_id, old->n_client_id, now->client_id, now->n_client_id) &&
	       is_same_set(
		       old->circuit_id, old->n_circuit_id, now->circuit_id, now->n_circuit_id) &&
	       is_same_set(old->remote_id, old->n_remote_id, now->remote_id, now->n_remote_id) &&
	       internal_same_bytes(old->uuid, now->uuid);
}

bool model_once_admits_mac(const Pxe__Once *once, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	if (once->n_mac > 0)
		return internal_has_bytes(once->mac, once->n_mac, mac);
	return host->n_mac == 0 || internal_has_bytes(host->mac, host->n_mac, mac);
}

bool model_once_loses_machine(const struct model *model, const Pxe__Once *once,
	const Pxe__Host *old, const Pxe__Host *next)
{
	if (old->n_mac == 0)
		return !model_is_same_machine(old, next) || model_circuit_moves(model, old, next);
	if (old->uuid.len > 0 && next->uuid.len > 0 && !internal_same_bytes(old->uuid, next->uuid))
		return true;
	for (size_t i = 0; i < next->n_mac; i++)
		if (once != NULL ? model_once_admits_mac(once, old, next->mac[i])
				 : internal_has_bytes(old->mac, old->n_mac, next->mac[i]))
			return false;
	return true;
}

const Pxe__DetachedOnce *model_detached_once(const struct model *model, ProtobufCBinaryData id)
{
	const Pxe__DetachedOnce *detached =
		id.len > 0 ? internal_find(model, RECORD_DETACHED_ONCE, id.data, id.len) : NULL;

	return detached != NULL && detached->once != NULL ? detached : NULL;
}

const Pxe__Once *model_once_claimed_by(const struct model *model, ProtobufCBinaryData mac)
{
	const Pxe__DetachedOnce *note = model_detached_once(model, mac);
	const Pxe__Once *once = note != NULL && once_phase(note->once) == ONCE_PHASE(NONE)
					? model_once(model, note->once->host)
					: NULL;

	return once_may_run(once) && internal_has_bytes(once->mac, once->n_mac, mac) ? once : NULL;
}

const Pxe__Host *model_once_host(
	const struct model *model, ProtobufCBinaryData mac, const char *name)
{
	const Pxe__Host *host = mac.len > 0 ? model_host_of_mac(model, mac.data, mac.len) : NULL;
	const Pxe__Once *claimed = host == NULL ? model_once_claimed_by(model, mac) : NULL;

	if (claimed != NULL)
		return model_host(model, claimed->host);
	if (host == NULL)
		host = model_bound_host_of_mac(model, mac.data, mac.len);
	return host != NULL || !rule_is_name(name) ? host : model_host(model, name);
}

/* store/model/lookup/lookup_once.c: the machine that a one-time boot belongs to, and locks. Pure. */
#include "store/model/lookup/lookup_once.h"

#include "proto/base/array.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/kind.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/profile/menu.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"

#include <stdio.h>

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

bool model_once_is_lockable(const struct model *model, const Pxe__Once *once)
{
	return model_once_may_erase(model, once) ||
	       model_is_undeclared(
		       model, model_host(model, once->host), model_once_profile(model, once));
}

struct once_event model_once_event(
	const struct model *model, const Pxe__Once *once, enum once_event_kind kind)
{
	return (struct once_event){kind, .is_unbounded = !state_level_is(model, STATE_LEVEL_LAPSE),
		.erases = once != NULL && once->phase == ONCE_PHASE(NONE) &&
			  (once_is_open(once) || once_may_run(once)) &&
			  model_once_may_erase(model, once)};
}

/* ---- locks */

/* A lock counts in the subnet of the reservation, and in those in which the card was seen. */
static bool is_in_group(const struct model *model, const Pxe__Group *group, const Pxe__Host *host,
	ProtobufCBinaryData mac)
{
	if (group->match == NULL)
		return host != NULL && msg_host_names_group(host, group->name);
	const struct resolved card =
		model_resolve(model, &(struct resolve_query){.host = host, .mac = mac}, NULL);
	const Pxe__Machine *machine = card.machine;
	const Pxe__ClientInfo who = card.who;
	const Pxe__Subnet *const subnets[] = {
		host != NULL && host->ip.len > 0 ? model_subnet_of(model, msg_ip_get(host->ip))
						 : NULL,
		machine != NULL ? model_subnet(model, machine->subnet) : NULL,
		machine != NULL ? model_subnet_of(model, msg_ip_get(machine->ip6)) : NULL,
	};

	for (size_t i = 0; i < ARRAY_COUNT(subnets); i++)
		if ((i == 0 || subnets[i] != NULL) &&
			model_in_group(model, subnets[i], &who, host, group->name))
			return true;
	return false;
}

struct model_lock model_lock_of(Pxe__ObjectKind kind, const char *name)
{
	struct model_lock lock = {.kind = kind, .name = name};

	snprintf(lock.text, sizeof lock.text, "%s %s", kind_noun(kind), name);
	return lock;
}

bool model_find_lock_except(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, const struct text_set *groups, struct model_lock *ret_lock)
{
	const Pxe__Group *group;

	if (host != NULL && host->locked) {
		*ret_lock = model_lock_of(KIND(HOST), host->name);
		return true;
	}
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++) {
		bool is_member = group->locked && is_in_group(model, group, host, mac);

		for (size_t k = 0; group->locked && host != NULL && k < host->n_mac; k++)
			is_member = is_member || is_in_group(model, group, host, host->mac[k]);
		if (is_member && !text_set_has(groups, group->name)) {
			*ret_lock = model_lock_of(KIND(GROUP), group->name);
			return true;
		}
	}
	return false;
}

bool model_find_lock(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	struct model_lock *ret_lock)
{
	return model_find_lock_except(model, host, mac, &(struct text_set){0}, ret_lock);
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

/* An inventory that no operator requested may come from any machine, so it is not used. */
const Pxe__Hardware *model_host_inventory(const struct model *model, const Pxe__Host *host)
{
	const Pxe__Hardware *newest = NULL;

	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Hardware *hardware = hardware_trusted(
			model_machine_seen(model, host->mac[i].data, host->mac[i].len), true);

		if (hardware != NULL &&
			(newest == NULL || hardware->reported_ms > newest->reported_ms))
			newest = hardware;
	}
	return newest;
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

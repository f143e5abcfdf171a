/* store/model/apply/lock_guard.c: refuses the changes of objects that would get round a lock [P10]. Pure,
 * but uses the heap.
 *
 * - Only `locked: no` ends a lock. Unless a command says that of every lock that a machine has, the
 *   machine must still be locked afterwards, by whichever host or group.
 * - A locked host or group gets no further usual profile whose effect is unknown. It keeps those that
 *   it has, so nothing prevents locking it.
 *
 * Only the state after the whole command counts, so a ChangeSet may move a machine from one lock to
 * another. A group that matches only unknown machines is meant to let go of one that is declared.
 */
#include "store/model/state/internal.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/field/field.h"
#include "proto/rule/kind.h"
#include "proto/rule/machine/match.h"
#include "store/model/host/put_circuit.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/trial.h"
#include "store/model/update/check.h"
#include "store/model/update/once.h"
#include "store/model/update/put.h"
#include "store/model/update/put_keep.h"
#include "store/model/update/undo.h"

#include <stdlib.h>
#include <string.h>

static const ProtobufCBinaryData no_mac = {0, NULL};

/* An object that the command writes or removes. The guard's journal keeps the old records alive. */
struct change {
	size_t part;
	Pxe__ObjectKind kind;
	const char *name;
	const Pxe__Put *put;         /* NULL: a removal */
	const ProtobufCMessage *old; /* NULL: it is new */
	/* A lock that the command does not end, and that depends on the object. No name: there is none. */
	struct model_lock lock;
	struct text_set profiles; /* the usual ones that the object had */
	bool inherits;            /* a host that was locked: its inherited profiles count too */
};

struct guard {
	struct apply *a;
	struct change *changes;
	size_t count;
	struct text_set ended_groups;
};

/* `object` may be NULL. */
static bool has_own_lock(const ProtobufCMessage *object)
{
	const protobuf_c_boolean *locked = object != NULL ? field_at(object, "locked", NULL) : NULL;

	return locked != NULL && *locked;
}

static bool is_locked(const struct model *model, const Pxe__Host *host)
{
	struct model_lock lock;

	return host != NULL && model_find_lock(model, host, no_mac, &lock);
}

static bool is_card_locked(const struct model *model, ProtobufCBinaryData mac)
{
	struct model_lock lock;

	return model_find_lock(
		model, model_bound_host_of_mac(model, mac.data, mac.len), mac, &lock);
}

/* ---- usual profiles */

/* Adds the profiles that a host, group, subnet or the settings name. `scope` may be NULL. */
static void add_own_profiles(const ProtobufCMessage *scope, struct text_set *names)
{
	size_t *count;
	Pxe__ArchProfile ***by_arch = scope != NULL ? field_at(scope, "profiles", &count) : NULL;

	if (by_arch == NULL)
		return;
	text_set_add(names, *(char **)field_at(scope, "profile", NULL));
	for (size_t i = 0; i < *count; i++)
		text_set_add(names, (*by_arch)[i]->profile);
}

/* Adds what the host boots on any architecture. With `only`, just the part that this scope gives it. */
static void add_usual_profiles(const struct model *model, const Pxe__Host *host,
	const struct change *only, struct text_set *names)
{
	const bool is_cluster = only != NULL && only->kind == KIND(SETTINGS);
	struct model_levels levels;

	(void)model_resolve(model, &(struct resolve_query){.host = host}, &levels);
	for (size_t i = levels.count; i-- > 0;) {
		const struct model_level *level = &levels.level[i];

		if (only == NULL ||
			(strcmp(level->name, only->name) == 0 &&
				(is_cluster || strcmp(level->kind, kind_noun(only->kind)) == 0))) {
			text_set_add(names, level->profile);
			for (size_t k = 0; k < level->profile_count; k++)
				text_set_add(names, level->profiles[k]->profile);
		}
		if (level->profile[0] != '\0')
			return;
	}
}

/* The profile or an item of its menu, if its effect is unknown. A locked machine gets a menu even if
 * other items erase. */
static const Pxe__Profile *find_undeclared(const struct model *model, const char *name)
{
	const Pxe__Profile *profile = model_profile(model, name);

	if (profile == NULL || profile->erases != ERASES(UNKNOWN))
		return NULL;
	if (erases_of(profile, NULL).erases == ERASES(UNKNOWN))
		return profile;
	for (size_t i = 0; profile->menu != NULL && i < profile->menu->n_items; i++) {
		const Pxe__Profile *item = model_profile(model, profile->menu->items[i]->profile);

		if (item != NULL && erases_of(item, NULL).erases == ERASES(UNKNOWN))
			return item;
	}
	return NULL;
}

/* Looks among those of `names` that the changed object did not have, and frees `names`. */
static const Pxe__Profile *find_new_undeclared(
	const struct model *model, const struct change *change, struct text_set *names)
{
	const Pxe__Profile *found = NULL;

	for (size_t i = 0; found == NULL && i < names->count; i++)
		if (!text_set_has(&change->profiles, names->texts[i]))
			found = find_undeclared(model, names->texts[i]);
	text_set_fini(names);
	return found;
}

static Pxe__Verdict refuse_profile(
	struct apply *a, const struct model_lock *lock, const Pxe__Profile *profile)
{
	once_refuse_undeclared(a, lock, profile->name);
	return check_field(
		a, "profile", check_cause(a, REFUSAL(LOCKED), lock->kind, lock->name, CONFLICT));
}

static Pxe__Verdict check_profiles_of(
	struct apply *a, const struct change *change, const Pxe__Host *host)
{
	struct text_set names = {0};
	struct model_lock lock;

	if (!model_find_lock(a->model, host, no_mac, &lock))
		return OK;
	add_usual_profiles(a->model, host, change->inherits ? NULL : change, &names);
	const Pxe__Profile *profile = find_new_undeclared(a->model, change, &names);

	return profile != NULL ? refuse_profile(a, &lock, profile) : OK;
}

/* All hosts are read only if a wider scope gets a profile whose effect is unknown. */
static Pxe__Verdict check_profiles(struct apply *a, const struct change *change)
{
	const ProtobufCMessage *next = put_message(change->put);
	struct text_set names = {0};
	Pxe__Verdict verdict = OK;
	const Pxe__Host *host;

	if (change->kind == KIND(HOST))
		return check_profiles_of(a, change, model_host(a->model, change->name));
	add_own_profiles(next, &names);
	const Pxe__Profile *profile = find_new_undeclared(a->model, change, &names);

	if (profile == NULL)
		return OK;
	if (change->kind == KIND(GROUP) && model_group(a->model, change->name)->locked) {
		const struct model_lock lock = model_lock_of(KIND(GROUP), change->name);

		return refuse_profile(a, &lock, profile);
	}
	for (size_t i = 0; verdict == OK && (host = internal_at(a->model, RECORD_HOST, i)) != NULL;
		i++)
		verdict = check_profiles_of(a, change, host);
	return verdict;
}

/* ---- hosts */

static Pxe__Verdict refuse(struct apply *a, const struct model_lock *lock,
	struct diag_advice advice, const char *subject)
{
	return check_cause(a, REFUSAL(LOCKED), lock->kind, lock->name,
		internal_refuse_as(
			a, CONFLICT, advice, "%s would lose the lock of %s", subject, lock->text));
}

static struct diag_advice about_lock(const struct model_lock *lock, struct diag_advice advice)
{
	return ABOUT(kind_noun(lock->kind), lock->name, advice);
}

static Pxe__Verdict refuse_plainly(
	struct apply *a, const struct model_lock *lock, const char *subject)
{
	return refuse(a, lock,
		about_lock(lock, CODE(locked__end, kind_noun(lock->kind), lock->name)), subject);
}

/* A reservation limits a circuit to its link, which is no loss unless that link changes. */
static bool keeps_circuit(
	const struct model *model, const Pxe__Host *old, const Pxe__Host *now, size_t index)
{
	return is_locked(model, now) && old->n_remote_id == 0 && now->n_remote_id == 0 &&
	       internal_has_bytes(now->circuit_id, now->n_circuit_id, old->circuit_id[index]) &&
	       (now->ip.len == 0 || !model_circuit_moves(model, old, now));
}

/* Returns the field with an identifier of `old` that no lock covers any more, or NULL. A host with MAC
 * addresses does not depend on its client identifiers and circuits. */
static const char *find_unlocked_field(const struct model *model, const Pxe__Host *old)
{
	const Pxe__Host *now = model_host(model, old->name);
	Pxe__Host nameless = *old;

	nameless.name = (char *)(uintptr_t)protobuf_c_empty_string;
	for (size_t i = 0; i < old->n_mac; i++)
		if (!is_card_locked(model, old->mac[i]) &&
			!(is_locked(model, now) && model_inventory_covers(model, now, old->mac[i])))
			return "mac";
	if (old->uuid.len > 0 &&
		!is_locked(model, internal_host_by(model, RECORD_HOST_UUID, old->uuid)))
		return "uuid";
	for (size_t i = 0; old->n_mac == 0 && i < old->n_client_id; i++)
		if (!is_locked(model,
			    internal_host_by(model, RECORD_HOST_CLIENT_ID, old->client_id[i])))
			return "client_id";
	for (size_t i = 0; old->n_mac == 0 && i < put_circuit_key_count(old); i++)
		if (!is_locked(model, put_circuit_rival_at(model, &nameless, i)) &&
			!keeps_circuit(model, old, now, i % old->n_circuit_id))
			return "circuit_id";
	return NULL;
}

static Pxe__Verdict check_host(struct apply *a, const struct change *change)
{
	const Pxe__Host *old = (const void *)change->old, *now = model_host(a->model, old->name);
	const struct model_lock *lock = &change->lock;
	const char *field = find_unlocked_field(a->model, old);
	const bool stays_locked = is_locked(a->model, now);
	char subject[MODEL_NAME_MAX + 32];

	if (field == NULL || (stays_locked && change->put != NULL && change->put->replaces_machine))
		return OK;
	snprintf(subject, sizeof subject, "%shost %s",
		stays_locked ? "the former hardware of " : "", old->name);
	if (stays_locked)
		return check_field(a, field,
			refuse(a, lock,
				about_lock(lock,
					CODE(locked__hardware, kind_noun(lock->kind), lock->name)),
				subject));
	if (lock->kind == KIND(GROUP) && msg_host_names_group(old, lock->name))
		return refuse(a, lock,
			about_lock(lock, CODE(locked__member, old->name, lock->name)), subject);
	if (lock->kind == KIND(GROUP) && now != NULL)
		return refuse(a, lock, about_lock(lock, CODE(locked__matched, old->name)), subject);
	return refuse_plainly(a, lock, lock->kind == KIND(HOST) ? "the machine" : subject);
}

/* ---- groups */

/* `mac` is one of the patterns of `match`, or NULL if it has none. */
static bool stays_matched(const struct model *model, const Pxe__Match *match, char *mac)
{
	Pxe__Match part = *match;
	const Pxe__Group *group;
	uint8_t bytes[16];
	ProtobufCBinaryData card = {0, bytes};

	part.mac = &mac;
	part.n_mac = mac != NULL;
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++)
		if (group->locked && group->match != NULL && match_includes(group->match, &part))
			return true;
	return mac != NULL && text_hwaddr_parse(mac, bytes, &card.len) == 0 && card.len > 0 &&
	       is_card_locked(model, card);
}

/* A match also locks machines that the cluster has never seen, so the matches themselves are compared. */
static Pxe__Verdict check_group(struct apply *a, const struct change *change)
{
	const Pxe__Match *match = ((const Pxe__Group *)(const void *)change->old)->match;

	for (size_t i = 0; match != NULL && (i == 0 || i < match->n_mac); i++)
		if (!stays_matched(a->model, match, i < match->n_mac ? match->mac[i] : NULL))
			return check_field(
				a, "match", refuse_plainly(a, &change->lock, "matching machines"));
	return OK;
}

/* ---- before the command */

static void add_change(
	struct guard *guard, size_t part, const Pxe__Put *put, const Pxe__Delete *remove)
{
	const struct model *model = guard->a->model;
	const struct kind *kind = put != NULL ? kind_of_put(put) : NULL;
	struct change change = {.part = part, .kind = KIND(NONE), .name = "", .put = put};

	if (remove != NULL) {
		change.kind = remove->kind;
		change.name = remove->name;
	} else if (kind != NULL && put_message(put) != NULL) {
		change.kind = kind->id;
		change.name = kind->id != KIND(SETTINGS) ? kind_object_name(put_message(put)) : "";
	}
	const bool is_scope = change.kind == KIND(HOST) || change.kind == KIND(GROUP) ||
			      change.kind == KIND(SUBNET);

	if (is_scope && rule_is_name(change.name))
		change.old = model_object(model, change.kind, change.name);
	else if (change.kind == KIND(SETTINGS) && model_settings(model) != NULL)
		change.old = &model_settings(model)->base;
	else if (change.kind != KIND(MACHINE))
		return;
	ARRAY_PUSH(guard->changes, guard->count, change);
}

static void list_changes(struct guard *guard)
{
	const Pxe__Command *command = guard->a->command;

	if (command->op_case == PXE__COMMAND__OP_PUT)
		add_change(guard, 0, command->put, NULL);
	if (command->op_case == PXE__COMMAND__OP_REMOVE)
		add_change(guard, 0, NULL, command->remove);
	for (size_t i = 0;
		command->op_case == PXE__COMMAND__OP_CHANGE_SET && i < command->change_set->n_parts;
		i++) {
		const Pxe__ChangeSet__Part *part = command->change_set->parts[i];

		if (part->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT)
			add_change(guard, i, part->put, NULL);
		if (part->change_case == PXE__CHANGE_SET__PART__CHANGE_REMOVE)
			add_change(guard, i, NULL, part->remove);
	}
}

/* Has the cluster a lock, or does the command bring one? */
static bool concerns_locks(const struct guard *guard)
{
	const struct model *model = guard->a->model;
	bool has_lock = model->census.locked_hosts > 0;
	const Pxe__Group *group;

	for (size_t i = 0; !has_lock && (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++)
		has_lock = group->locked;
	for (size_t i = 0; !has_lock && i < guard->count; i++)
		has_lock = guard->changes[i].put != NULL &&
			   has_own_lock(put_message(guard->changes[i].put));
	return has_lock && guard->count > 0;
}

/* Does the change say `locked: no` of an object that has a lock of its own? */
static bool ends_lock(const struct change *change)
{
	if (change->put == NULL || !has_own_lock(change->old))
		return false;
	ProtobufCMessage *whole = put_keep(change->old, change->put);
	const bool stays = has_own_lock(whole != NULL ? whole : put_message(change->put));

	protobuf_c_message_free_unpacked(whole, NULL);
	return !stays;
}

static void watch_host(const struct guard *guard, struct change *change)
{
	const struct model *model = guard->a->model;
	const Pxe__Host *former = (const void *)change->old;

	if (former != NULL) {
		Pxe__Host rest = *former;

		rest.locked = rest.locked && !ends_lock(change);
		(void)model_find_lock_except(
			model, &rest, no_mac, &guard->ended_groups, &change->lock);
	} else if (change->put != NULL && change->put->host->n_mac > 0) {
		/* A ChangeSet renames a host by removing it and adding another. */
		former = internal_host_by(model, RECORD_HOST_MAC, change->put->host->mac[0]);
	}
	if (former == NULL || change->put == NULL)
		return;
	add_own_profiles(&former->base, &change->profiles);
	change->inherits = is_locked(model, former);
	if (change->inherits)
		add_usual_profiles(model, former, NULL, &change->profiles);
}

/* Adds the hosts that name a locked group which is removed. */
static void watch_members(struct guard *guard, struct change removal)
{
	const struct hash_table *members = &guard->a->model->census.group_members;

	for (const Pxe__Host *host = group_members_after(members, removal.name, ""); host != NULL;
		host = group_members_after(members, removal.name, host->name))
		ARRAY_PUSH(guard->changes, guard->count,
			(struct change){removal.part, KIND(HOST), host->name, .old = &host->base,
				.lock = removal.lock});
}

/* A match names a subnet, so its machines would not be locked in a subnet of another name. */
static void watch_subnet(const struct guard *guard, struct change *removal)
{
	const Pxe__Group *group;

	for (size_t i = 0; (group = internal_at(guard->a->model, RECORD_GROUP, i)) != NULL; i++)
		for (size_t k = 0; group->match != NULL && k < group->match->n_subnet; k++)
			if (group->locked && !text_set_has(&guard->ended_groups, group->name) &&
				strcmp(group->match->subnet[k], removal->name) == 0)
				removal->lock = model_lock_of(KIND(GROUP), group->name);
}

/* A machine sends its other facts again with its next request, but not its inventory. */
static void watch_machine(const struct model *model, struct change *removal)
{
	uint8_t bytes[16];
	ProtobufCBinaryData mac = {0, bytes};
	struct model_lock lock;

	if (text_hwaddr_parse(removal->name, bytes, &mac.len) != 0 || mac.len == 0 ||
		model_machine_seen(model, bytes, mac.len) == NULL ||
		!model_find_lock(
			model, model_bound_host_of_mac(model, bytes, mac.len), mac, &lock) ||
		lock.kind != KIND(GROUP))
		return;
	const Pxe__Match *match = model_group(model, lock.name)->match;

	if (match == NULL || match->n_hardware == 0)
		return;
	removal->old = &model_machine_seen(model, bytes, mac.len)->base;
	removal->lock = lock;
}

static void watch(struct guard *guard)
{
	const size_t count = guard->count;

	for (size_t i = 0; i < count; i++) {
		struct change *change = &guard->changes[i];

		if (change->kind == KIND(GROUP) && ends_lock(change))
			text_set_add(&guard->ended_groups, change->name);
		else if (change->kind == KIND(GROUP) && has_own_lock(change->old))
			change->lock = model_lock_of(KIND(GROUP), change->name);
	}
	for (size_t i = 0; i < count; i++) {
		struct change *change = &guard->changes[i];

		if (change->kind == KIND(HOST))
			watch_host(guard, change);
		else if (change->put != NULL)
			add_own_profiles(change->old, &change->profiles);
		else if (change->kind == KIND(SUBNET))
			watch_subnet(guard, change);
		else if (change->kind == KIND(MACHINE))
			watch_machine(guard->a->model, change);
		else if (change->lock.name != NULL)
			watch_members(guard, *change);
	}
}

/* ---- after the command */

static Pxe__Verdict check_lock(struct apply *a, const struct change *change)
{
	if (change->kind == KIND(HOST))
		return check_host(a, change);
	if (change->kind == KIND(GROUP))
		return check_group(a, change);
	if (change->kind == KIND(SUBNET))
		return refuse_plainly(a, &change->lock, "the machines of the subnet");
	return is_card_locked(a->model, ((const Pxe__Machine *)(const void *)change->old)->mac)
		       ? OK
		       : refuse_plainly(a, &change->lock, "without its inventory, the machine");
}

static Pxe__Verdict check_all(const struct guard *guard)
{
	struct apply *a = guard->a;
	struct model_trial *trial = a->trial;

	for (size_t i = 0; i < guard->count && (trial == NULL || !trial->has_ended); i++) {
		const struct change *change = &guard->changes[i];
		Pxe__Verdict verdict = change->lock.name != NULL ? check_lock(a, change) : OK;

		if (verdict == OK && change->put != NULL)
			verdict = check_profiles(a, change);
		if (verdict == OK)
			continue;
		if (a->command->op_case == PXE__COMMAND__OP_CHANGE_SET)
			a->result->id = change->part + 1;
		if (trial == NULL)
			return verdict;
		trial->part = change->part;
		trial->is_skipped = false;
		(void)check_item(a, NULL, 0, verdict);
	}
	return OK;
}

static Pxe__Verdict apply_unguarded(struct apply *a)
{
	if (a->command->op_case == PXE__COMMAND__OP_PUT)
		return apply_put(a, a->command->put);
	return a->command->op_case == PXE__COMMAND__OP_REMOVE
		       ? apply_delete(a, a->command->remove)
		       : apply_set(a, a->command->change_set);
}

static Pxe__Verdict apply_guarded(struct guard *guard)
{
	struct apply *a = guard->a;
	const struct model_sink *sink = a->sink;
	struct undo undo;

	watch(guard);
	undo_open(&undo, a->model);
	a->sink = NULL;
	Pxe__Verdict verdict = apply_unguarded(a);

	/* After another refusal, a trial has not the state that the command would lead to. */
	if (verdict == OK && (a->trial == NULL || !a->trial->has_refusal))
		verdict = check_all(guard);
	a->sink = sink;
	if (verdict == OK)
		undo_accept(&undo, a->model, sink);
	else
		mutate_revert(a->model, &undo);
	return verdict;
}

Pxe__Verdict lock_guard_apply(struct apply *a)
{
	struct guard guard = {.a = a};

	/* A whole site is never committed, so its trial may apply the rules at any level. */
	if (state_level_is(a->model, STATE_LEVEL_FIRM_LOCKS) ||
		(a->trial != NULL && a->trial->is_whole_site))
		list_changes(&guard);
	const Pxe__Verdict verdict =
		concerns_locks(&guard) ? apply_guarded(&guard) : apply_unguarded(a);

	for (size_t i = 0; i < guard.count; i++)
		text_set_fini(&guard.changes[i].profiles);
	free(guard.changes);
	text_set_fini(&guard.ended_groups);
	return verdict;
}

/* store/model/host/once_machine.c: keeps a one-time boot with its machine when hosts change [P10]. Pure.
 *
 * A change of hosts has two phases, so that one set of changes can swap or rename them. First each
 * machine that leaves a host gets a DetachedOnce. Then each host takes over those of its machine.
 */
#include "store/model/update/once.h"

#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/kind.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/target/target.h"
#include "store/model/update/rollout.h"

#include <stdio.h>

#define FOR_MACHINE "the host was given another machine"
#define FOR_HOST    "the machine was given to another host"

/* Stores `once` as stopped by a change of this revision. */
static void put_stopped(struct apply *a, const Pxe__Once *once, const char *text, uint64_t revision)
{
	struct once_event event = model_once_event(a->model, once, ONCE_ON_STOP);

	event.cause = ONCE_STOP(CHANGE);
	event.text = text;
	event.revision = revision;
	mutate_put(a, RECORD_ONCE, &once_after(a, once, &event)->base);
}

ProtobufCBinaryData once_machine_id(const struct model *model, const Pxe__Host *host, size_t index,
	uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	return msg_circuit_host_id(host, index, model_subnet_of(model, msg_ip_get(host->ip)), room);
}

/* ---- leaving */

/* `kind` is ONCE_ON_DETACH or ONCE_ON_NOTE. */
static void detach(
	struct apply *a, const Pxe__Once *once, ProtobufCBinaryData id, enum once_event_kind kind)
{
	const struct shelf *shelf = &a->model->shelf[RECORD_DETACHED_ONCE];
	const struct once_event event = model_once_event(a->model, once, kind);
	const Pxe__DetachedOnce *old = model_detached_once(a->model, id);
	const uint32_t serial =
		(uint32_t)internal_max(once->serial, old != NULL ? old->once->serial : 0);
	Pxe__DetachedOnce draft = PXE__DETACHED_ONCE__INIT;

	if (id.len == 0 || (serial == 0 && !once_may_run(once) && !once_is_open(once)))
		return;
	if (shelf->count >= MODEL_DETACHED_MAX && old == NULL)
		mutate_remove_same(a, RECORD_DETACHED_ONCE, shelf->records[0]->message);
	draft.id = id;
	draft.revision = a->model->revision;
	Pxe__DetachedOnce *kept = msg_copy(&draft.base);

	kept->once = once_after(a, once, &event);
	kept->once->serial = serial;
	mutate_put(a, RECORD_DETACHED_ONCE, &kept->base);
}

void once_machine_note_claim(struct apply *a, const char *host)
{
	const Pxe__Once *once = model_once(a->model, host);

	if (once != NULL && once->n_mac == 1 && model_host(a->model, host)->n_mac == 0 &&
		once_has_installer(once, model_once_event(a->model, once, ONCE_ON_NOTE).erases))
		detach(a, once, once->mac[0], ONCE_ON_NOTE);
}

/* The boot remains armed for the network cards that stay, and for no new one. */
static void narrow(
	struct apply *a, const Pxe__Once *once, const Pxe__Host *old, const Pxe__Host *next)
{
	ProtobufCBinaryData kept[RULE_MACS_MAX];
	Pxe__Once draft = *once;

	draft.mac = kept;
	draft.n_mac = 0;
	for (size_t i = 0; i < next->n_mac && i < RULE_MACS_MAX; i++)
		if (model_once_admits_mac(once, old, next->mac[i]))
			kept[draft.n_mac++] = next->mac[i];
	if (draft.n_mac != once->n_mac)
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
}

/* The name keeps its serial, too: a new network card must not make a site file install again. A serial
 * that was stated since a restore says nothing about the serials that the next machine has run. */
static void lose_machine(struct apply *a, const Pxe__Once *once)
{
	Pxe__Once draft = *once;

	apply_serial_move_host(a, once->host, NULL);
	draft.n_mac = 0;
	put_stopped(a, &draft, FOR_MACHINE, a->model->revision + 1);
}

/* A rollout would arm every network card that the host has at its turn, so a new one counts. */
static void leave_rollouts(struct apply *a, const Pxe__Host *old, const Pxe__Host *next)
{
	bool is_other = next == NULL || model_once_loses_machine(a->model, NULL, old, next);

	for (size_t i = 0; !is_other && i < next->n_mac; i++)
		is_other = !internal_has_bytes(old->mac, old->n_mac, next->mac[i]);
	if (is_other)
		rollout_withdraw(a, old->name, ROLLOUT_CAUSE(CHANGED),
			next == NULL ? "the host was removed"
				     : "the host was given another machine or MAC address");
}

void once_machine_leave(struct apply *a, const Pxe__Host *old, const Pxe__Host *next)
{
	const Pxe__Once *once = model_once(a->model, old->name);
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	leave_rollouts(a, old, next);
	if (once == NULL)
		return;
	bool is_lost = next == NULL || model_once_loses_machine(a->model, once, old, next);
	for (size_t i = 0; i < old->n_mac; i++)
		if (next == NULL || !internal_has_bytes(next->mac, next->n_mac, old->mac[i]))
			detach(a, once, old->mac[i], ONCE_ON_DETACH);
	for (size_t i = 0; old->n_mac == 0 && is_lost && i < msg_host_id_count(old); i++)
		detach(a, once, once_machine_id(a->model, old, i, room), ONCE_ON_DETACH);
	if (next != NULL && is_lost)
		lose_machine(a, once);
	else if (next != NULL && old->n_mac > 0 && once_is_open(once))
		narrow(a, once, old, next);
}

/* ---- joining */

/* One set of changes has removed the machine's host and added it under another name. A ticket is
 * tied to the name, and so is a place in a rollout. */
static bool is_renamed(const struct apply *a, const Pxe__DetachedOnce *detached,
	const Pxe__Host *host, bool is_new)
{
	const Pxe__Once *once = detached->once;

	for (size_t i = 0; i < once->n_mac; i++)
		if (!internal_has_bytes(host->mac, host->n_mac, once->mac[i]))
			return false;
	return is_new && once_phase(once) != ONCE_PHASE(NONE) && a->in_set &&
	       detached->revision == a->model->revision && once->n_mac > 0 && !once->secrets &&
	       once->rollout == 0 && model_host(a->model, once->host) == NULL;
}

/* The machine gets a host of its own, so it leaves the one without MAC addresses that it has matched. */
static void leave_claimed_host(struct apply *a, ProtobufCBinaryData mac)
{
	const Pxe__Once *once = model_once_claimed_by(a->model, mac);

	if (once == NULL)
		return;
	detach(a, once, mac, ONCE_ON_DETACH);
	if (once_is_open(once))
		(void)once_stop(a, once, ONCE_STOP(CHANGE), FOR_HOST);
}

static void adopt(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData id, bool is_new)
{
	leave_claimed_host(a, id);
	const Pxe__DetachedOnce *detached = model_detached_once(a->model, id);
	const Pxe__Once *own = model_once(a->model, host->name);

	if (detached == NULL)
		return;
	const Pxe__Once *base = own != NULL ? own : detached->once;
	struct once_event event = model_once_event(a->model, base, ONCE_ON_INHERIT);

	event.other = detached->once;
	event.other_erases = model_once_event(a->model, detached->once, ONCE_ON_INHERIT).erases;
	Pxe__Once *next = once_after(a, base, &event);

	edit_set_text(&next->host, host->name);
	if (own != NULL || is_renamed(a, detached, host, is_new)) {
		mutate_put(a, RECORD_ONCE, &next->base);
	} else {
		/* A host that still exists has its own record of the disarming. */
		put_stopped(a, next, FOR_HOST,
			model_host(a->model, detached->once->host) == NULL ? detached->revision + 1
									   : 0);
		pxe__once__free_unpacked(next, NULL);
	}
	mutate_remove(a, RECORD_DETACHED_ONCE, id.data, id.len);
}

/* `revision` is as in struct once_event. */
static void note_change(struct apply *a, const Pxe__Once *once, uint64_t revision)
{
	if (!once_is_open(once))
		return;
	const Pxe__Profile *profile = model_once_profile(a->model, once);
	const char *name = profile != NULL ? profile->name : once->profile;
	const Pxe__Host *host = model_host(a->model, once->host);
	const Pxe__OnceTry last = once_last_try(once);
	struct once_event event = {.kind = ONCE_ON_CHANGE};

	/* All hosts may be armed. Only those with a try need the hash of the whole profile. */
	if (once_may_run(once))
		event.load = model_once_load(a->model, host, name, profile, &last);
	else
		event.load.erases = model_once_erases(a->model, host, name, profile);
	event.revision = revision;
	event.is_unbounded = !state_level_is(a->model, STATE_LEVEL_LAPSE);
	event.erases = event.load.erases == ERASES(YES); /* also for the built-in menu */
	(void)once_notify(a, once, &event);
}

/* A rollout with a plan of its own fails the host instead. */
static void replan(struct apply *a, const Pxe__Once *once, uint64_t revision)
{
	const Pxe__RolloutHost *entry = once_is_open(once)
						? model_rollout_host(a->model, once->rollout,
							  once->host, once->rollout_position)
						: NULL;

	if (entry != NULL && (entry->planned_disk != NULL || entry->planned_rule != 0))
		return;
	Pxe__Once *next = target_replan(a->model, once, revision);

	if (next != NULL)
		mutate_put(a, RECORD_ONCE, &next->base);
}

void once_machine_on_profile(struct apply *a, const char *profile)
{
	const Pxe__Once *once;

	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		if (profile == NULL || strcmp(once->profile, profile) == 0 ||
			strcmp(once_last_try(once).profile, profile) == 0)
			note_change(a, once, a->model->revision + 1);
}

void once_machine_join(struct apply *a, const Pxe__Host *host, bool is_new)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	for (size_t i = 0; i < msg_host_id_count(host); i++) {
		ProtobufCBinaryData scoped = once_machine_id(a->model, host, i, room);

		/* A circuit without a scope may have been at any switch. */
		adopt(a, host, msg_host_id(host, i), is_new);
		if (scoped.data == room)
			adopt(a, host, scoped, is_new);
	}
	once_machine_on_lock(a, host);
	note_change(a, model_once(a->model, host->name), a->model->revision + 1);
	replan(a, model_once(a->model, host->name), a->model->revision + 1);
}

/* ---- locks */

static void stop_if_locked(struct apply *a, const Pxe__Once *once)
{
	char lock[MODEL_LOCK_BYTES], text[MODEL_LOCK_BYTES + 32];

	if (!(once_is_open(once) || once_may_erase_late(once, a->now_ms)) ||
		!model_is_locked(a->model, model_host(a->model, once->host),
			(ProtobufCBinaryData){0, NULL}, lock) ||
		!model_once_is_lockable(a->model, once))
		return;
	snprintf(text, sizeof text, "%s was locked", lock);
	(void)once_stop(a, once, ONCE_STOP(LOCK), text);
}

void once_machine_on_lock(struct apply *a, const Pxe__Host *host)
{
	const Pxe__Once *once;

	rollout_on_lock(a, host != NULL ? host->name : NULL);
	if (host != NULL)
		stop_if_locked(a, model_once(a->model, host->name));
	for (size_t i = 0; host == NULL && (once = internal_at(a->model, RECORD_ONCE, i)) != NULL;
		i++)
		stop_if_locked(a, once);
}

void once_machine_stop_refused(struct apply *a, const Pxe__Once *once, const char *reason)
{
	struct once_event event = model_once_event(a->model, once, ONCE_ON_STOP);

	event.cause = ONCE_STOP(LOCK);
	event.text = reason;
	if (once_is_open(once) || once_may_erase_late(once, a->now_ms))
		(void)once_notify(a, once, &event);
}

static void stop_if_card_is_locked(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	char lock[MODEL_LOCK_BYTES], text[MODEL_LOCK_BYTES + 32];

	if (!model_is_locked(a->model, host, mac, lock))
		return;
	rollout_on_lock(a, host->name);
	const Pxe__Once *once = model_once(a->model, host->name);

	snprintf(text, sizeof text, "%s is locked", lock);
	if (once != NULL && model_once_admits_mac(once, host, mac) &&
		model_once_is_lockable(a->model, once))
		once_machine_stop_refused(a, once, text);
}

void once_machine_on_start(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	char reason[MODEL_BAR_BYTES];

	if (host == NULL)
		return;
	stop_if_card_is_locked(a, host, mac);
	if (model_bars_only_by_lock(a->model, host, mac, reason))
		once_machine_stop_refused(a, model_once(a->model, host->name), reason);
}

/* ---- what a host inherits */

/* An outdated try that has its permit has nothing more to learn. A try of an earlier feature level
 * names no card, and has another kind of hash. */
static void resolve_again(struct apply *a, const Pxe__Once *once, uint64_t revision)
{
	const Pxe__OnceTry *last = once_is_open(once) ? once->last_try : NULL;

	if (last != NULL && last->mac.len > 0 && !(last->profile_hash == 0 && last->has_permit) &&
		!model_try_resolves_alike(a->model, model_host(a->model, once->host), last))
		note_change(a, once, revision);
}

void once_machine_on_card(struct apply *a, ProtobufCBinaryData mac)
{
	if (internal_at(a->model, RECORD_GROUP, 0) == NULL)
		return;
	const Pxe__Host *host = model_once_host(a->model, mac, "");

	if (host == NULL)
		return;
	stop_if_card_is_locked(a, host, mac);
	resolve_again(a, model_once(a->model, host->name), 0);
}

static bool concerns_host(const Pxe__ChangeSet__Part *part)
{
	if (part->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT)
		return part->put->object_case == PXE__PUT__OBJECT_HOST;
	return part->change_case != PXE__CHANGE_SET__PART__CHANGE_REMOVE ||
	       part->remove->kind == KIND(HOST);
}

static bool concerns_only_hosts(const Pxe__Command *command)
{
	if (command->op_case == PXE__COMMAND__OP_PUT)
		return command->put->object_case == PXE__PUT__OBJECT_HOST;
	if (command->op_case == PXE__COMMAND__OP_REMOVE)
		return command->remove->kind == KIND(HOST);
	if (command->op_case != PXE__COMMAND__OP_CHANGE_SET)
		return false;
	for (size_t i = 0; i < command->change_set->n_parts; i++)
		if (!concerns_host(command->change_set->parts[i]))
			return false;
	return true;
}

void once_machine_on_scopes(struct apply *a)
{
	const Pxe__Once *once;

	/* Hosts are changed by the thousand, and each concerns only its own boot. */
	if (concerns_only_hosts(a->command))
		return;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++) {
		resolve_again(a, once, a->model->revision);
		replan(a, internal_at(a->model, RECORD_ONCE, i), a->model->revision);
	}
}

/* store/model/update/once_machine.c: keeps a one-time boot with its machine when hosts change [P10]. Pure.
 *
 * A change of hosts has two phases, so that one set of changes can swap or rename them. First each
 * machine that leaves a host gets a DetachedOnce. Then each host takes over those of its machine.
 */
#include "store/model/update/once.h"

#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/once_text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/update/rollout.h"

#include <stdio.h>

#define DISARMED_FOR_MACHINE ONCE_TEXT_DISARMED "the host was given another machine"
#define DISARMED_FOR_HOST    ONCE_TEXT_DISARMED "the machine was given to another host"

static void disarm(struct apply *a, const Pxe__Once *once, const char *text)
{
	Pxe__Once draft = *once;

	draft.withdrawn = true;
	draft.disarmed_revision = a->model->revision + 1;
	once_end(a, &draft, PXE__ONCE_STATE__ONCE_FAILED, text);
}

/* msg_host_id(), with the scope of a circuit. */
static ProtobufCBinaryData id_of(const struct apply *a, const Pxe__Host *host, size_t index,
	uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	if (!state_level_is(a->model, STATE_LEVEL_BINDINGS))
		return msg_host_id(host, index);
	return msg_circuit_host_id(
		host, index, model_subnet_of(a->model, msg_ip_get(host->ip)), room);
}

/* ---- leaving */

static void detach(struct apply *a, const Pxe__Once *once, ProtobufCBinaryData id)
{
	const struct shelf *shelf = &a->model->shelf[RECORD_DETACHED_ONCE];
	Pxe__DetachedOnce draft = PXE__DETACHED_ONCE__INIT;
	const Pxe__DetachedOnce *old = model_detached_once(a->model, id);
	Pxe__Once kept = *once;

	kept.may_run = once_may_run(once);
	if (old != NULL && old->once->serial > kept.serial)
		kept.serial = old->once->serial;
	if (id.len == 0 || (kept.serial == 0 && !kept.may_run && !internal_once_is_open(once)))
		return;
	if (shelf->count >= MODEL_DETACHED_MAX && old == NULL)
		mutate_remove_same(a, RECORD_DETACHED_ONCE, shelf->records[0]->message);
	draft.id = id;
	draft.once = &kept;
	draft.revision = a->model->revision;
	mutate_put(a, RECORD_DETACHED_ONCE, msg_copy(&draft.base));
}

void once_machine_note_claim(struct apply *a, const char *host)
{
	const Pxe__Once *once = model_once(a->model, host);

	if (!once_has_permits(a) || once == NULL || once->n_mac != 1 ||
		model_host(a->model, host)->n_mac > 0 || !once_has_installer(a->model, once))
		return;
	Pxe__Once note = *once;
	note.state = PXE__ONCE_STATE__ONCE_NONE;
	note.may_run = true;
	detach(a, &note, once->mac[0]);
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
	draft.withdrawn = true;
	draft.n_mac = 0;
	if (internal_once_is_open(once))
		disarm(a, &draft, DISARMED_FOR_MACHINE);
	else if (once->may_run || once->n_mac > 0)
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
}

/* A rollout would arm every network card that the host has at its turn, so a new one counts. */
static void leave_rollouts(struct apply *a, const Pxe__Host *old, const Pxe__Host *next)
{
	bool is_other = next == NULL || model_once_loses_machine(a->model, NULL, old, next);

	for (size_t i = 0; !is_other && i < next->n_mac; i++)
		is_other = !internal_has_bytes(old->mac, old->n_mac, next->mac[i]);
	if (is_other)
		rollout_withdraw(a, old->name, 0, ROLLOUT_CAUSE(CHANGED),
			next == NULL ? "the host was removed"
				     : "the host was given another machine or MAC address");
}

void once_machine_leave(struct apply *a, const Pxe__Host *old, const Pxe__Host *next)
{
	const Pxe__Once *once = model_once(a->model, old->name);
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	leave_rollouts(a, old, next);
	if (once == NULL || !once_has_permits(a))
		return;
	bool is_lost = next == NULL || model_once_loses_machine(a->model, once, old, next);
	for (size_t i = 0; i < old->n_mac; i++)
		if (next == NULL || !internal_has_bytes(next->mac, next->n_mac, old->mac[i]))
			detach(a, once, old->mac[i]);
	for (size_t i = 0; old->n_mac == 0 && is_lost && i < msg_host_id_count(old); i++)
		detach(a, once, id_of(a, old, i, room));
	if (next != NULL && is_lost)
		lose_machine(a, once);
	else if (next != NULL && old->n_mac > 0 && internal_once_is_open(once))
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
	return is_new && once->state != PXE__ONCE_STATE__ONCE_NONE && a->in_set &&
	       detached->revision == a->model->revision && once->n_mac > 0 && !once->secrets &&
	       once->rollout == 0 && model_host(a->model, once->host) == NULL;
}

/* The machine gets a host of its own, so it leaves the one without MAC addresses that it has matched. */
static void leave_claimed_host(struct apply *a, ProtobufCBinaryData mac)
{
	const Pxe__Once *once = model_once_claimed_by(a->model, mac);

	if (once == NULL)
		return;
	detach(a, once, mac);
	if (internal_once_is_open(once))
		disarm(a, once, DISARMED_FOR_HOST);
}

static void adopt(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData id, bool is_new)
{
	leave_claimed_host(a, id);
	const Pxe__DetachedOnce *detached = model_detached_once(a->model, id);
	const Pxe__Once *own = model_once(a->model, host->name);

	if (detached == NULL)
		return;
	Pxe__Once draft = own != NULL ? *own : *detached->once;
	draft.host = host->name;
	draft.serial_only = draft.serial_only && draft.serial > detached->once->serial;
	draft.serial = (uint32_t)internal_max(draft.serial, detached->once->serial);
	draft.may_run = draft.may_run || detached->once->may_run;
	if (own != NULL && once_has_installer(a->model, detached->once))
		draft.inherits_installer = true;
	if (own != NULL || is_renamed(a, detached, host, is_new)) {
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
	} else if (internal_once_is_open(&draft) || draft.state == PXE__ONCE_STATE__ONCE_NONE) {
		draft.withdrawn = true;
		/* A host that still exists has its own record of the disarming. */
		if (model_host(a->model, detached->once->host) == NULL)
			draft.disarmed_revision = detached->revision + 1;
		once_end(a, &draft, PXE__ONCE_STATE__ONCE_FAILED, DISARMED_FOR_HOST);
	} else {
		draft.withdrawn = true;
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
	}
	mutate_remove(a, RECORD_DETACHED_ONCE, id.data, id.len);
}

void once_machine_join(struct apply *a, const Pxe__Host *host, bool is_new)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	if (!once_has_permits(a))
		return;
	for (size_t i = 0; i < msg_host_id_count(host); i++) {
		ProtobufCBinaryData scoped = id_of(a, host, i, room);

		/* A circuit without a scope may have been at any switch. */
		adopt(a, host, msg_host_id(host, i), is_new);
		if (scoped.data == room)
			adopt(a, host, scoped, is_new);
	}
	once_machine_on_lock(a, host);
}

/* ---- locks */

/* An installation that has erased its disk may finish, but it gets no further try. */
static void disarm_if_locked(struct apply *a, const Pxe__Once *once)
{
	char lock[MODEL_LOCK_BYTES], text[MODEL_LOCK_BYTES + 32];

	if (!internal_once_is_open(once) ||
		!model_is_locked(a->model, model_host(a->model, once->host),
			(ProtobufCBinaryData){0, NULL}, lock) ||
		!model_once_may_erase(a->model, once))
		return;
	if (once->n_erasures > 0 && once->erasures[once->n_erasures - 1]->attempt == once->tries) {
		Pxe__Once draft = *once;

		draft.tries_max = once->tries;
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
		return;
	}
	snprintf(text, sizeof text, ONCE_TEXT_DISARMED "%s was locked", lock);
	disarm(a, once, text);
}

void once_machine_on_lock(struct apply *a, const Pxe__Host *host)
{
	const Pxe__Once *once;

	if (!once_has_permits(a))
		return;
	rollout_on_lock(a, host != NULL ? host->name : NULL);
	if (host != NULL)
		disarm_if_locked(a, model_once(a->model, host->name));
	if (host != NULL || a->model->census.open_profiles.entries.count == 0)
		return;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		disarm_if_locked(a, once);
}

#include "store/plan/plan_state.h"

#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/kind.h"
#include "store/model/host/put_circuit.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/update/once.h"
#include "store/model/update/put.h"

#include <stdlib.h>
#include <string.h>

/* ---- loading */

/* Returns false for a record that this version cannot hold. The node's trial still covers it. */
static bool load_record(struct model *model, enum record_kind kind, const ProtobufCMessage *message)
{
	uint8_t key[RECORD_KEY_MAX];
	const size_t key_bytes = record_key_of(kind, message, key);
	const ProtobufCBinaryData value = msg_pack(message);
	const int error = model_load(model, key, key_bytes, value.data, value.len);

	free(value.data);
	return error == 0;
}

struct model *plan_state_new(const Pxe__Settings *settings, uint32_t level)
{
	const Pxe__Settings defaults = PXE__SETTINGS__INIT;
	Pxe__Settings *own = msg_copy(settings != NULL ? &settings->base : &defaults.base);
	struct apply apply = {.model = model_new_for_trial()};

	apply.model->level = level < state_level_max() ? level : state_level_max();
	apply.model->revision = 1;
	mutate_put(&apply, RECORD_SETTINGS, &own->base);
	internal_place_on_settings(&apply, own);
	return apply.model;
}

static void load_boots(struct model *model, const Pxe__ObjectList *list)
{
	/* The lists are read one after the other, so a boot may be of a host that was added meanwhile. */
	for (size_t i = 0; i < list->n_once; i++)
		if (model_host(model, list->once[i]->host) != NULL)
			(void)load_record(model, RECORD_ONCE, &list->once[i]->base);
	for (size_t i = 0; i < list->n_detached; i++)
		if (list->detached[i]->once != NULL)
			(void)load_record(model, RECORD_DETACHED_ONCE, &list->detached[i]->base);
	for (size_t i = 0; i < list->n_known_hosts; i++)
		(void)load_record(model, RECORD_KNOWN_HOST, &list->known_hosts[i]->base);
	model->serials_lost_ms = list->serials_lost_ms;
}

/* A list shows the state of a lease at its time, which the model derives from the lease's times. */
static void load_leases(struct model *model, const Pxe__ObjectList *list)
{
	for (size_t i = 0; i < list->n_leases; i++) {
		Pxe__Lease stored = *list->leases[i];

		if (stored.state == PXE__LEASE_STATE__LEASE_GRACE)
			stored.state = BOUND;
		(void)load_record(model, RECORD_LEASE, &stored.base);
	}
}

static void load_objects(struct model *model, const Pxe__ObjectList *list, Pxe__ObjectKind kind)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(list, kind, &count);

	for (size_t i = 0; i < count; i++)
		if (load_record(model, record_kind_of_message(objects[i]), objects[i]) &&
			kind == KIND(HOST))
			put_host_index(&(struct apply){.model = model}, list->hosts[i], NULL);
}

void plan_state_add(struct model *model, const Pxe__ObjectList *list, Pxe__ObjectKind kind)
{
	if (list == NULL)
		return;
	if (kind == KIND(ONCE))
		load_boots(model, list);
	else if (kind == KIND(LEASE))
		load_leases(model, list);
	else
		load_objects(model, list, kind);
	model->revision = internal_max(model->revision, list->revision);
	model->stamp_ms = internal_max(model->stamp_ms, internal_max(list->now_ms, list->as_of_ms));
	mutate_put_clock(&(struct apply){.model = model});
}

/* ---- machines */

static const Pxe__Host *find_circuit_owner(
	const struct model *model, const Pxe__Host *host, size_t index, bool is_scoped)
{
	const Pxe__Host anywhere = {.name = host->name,
		.circuit_id = host->circuit_id,
		.n_circuit_id = host->n_circuit_id};

	return put_circuit_rival_at(model, is_scoped ? host : &anywhere, index);
}

/* `index` is as for msg_host_id(). A host with MAC addresses is recognized only by those. */
static const Pxe__Host *find_owner(
	const struct model *model, const Pxe__Host *host, size_t index, bool is_scoped)
{
	const ProtobufCBinaryData id = msg_host_id(host, index);
	const size_t first_circuit = host->n_mac + host->n_client_id;
	const Pxe__Host *owner;

	if (index < host->n_mac)
		return internal_host_by(model, RECORD_HOST_MAC, id);
	if (index < first_circuit)
		owner = internal_host_by(model, RECORD_HOST_CLIENT_ID, id);
	else if (index < first_circuit + host->n_circuit_id)
		owner = find_circuit_owner(model, host, index - first_circuit, is_scoped);
	else
		owner = internal_host_by(model, RECORD_HOST_UUID, id);
	return owner != NULL && owner->n_mac == 0 ? owner : NULL;
}

bool plan_state_next_former(
	const struct model *model, const Pxe__Host *host, struct plan_former *former)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	/* A circuit is looked up twice: without its scope, and with it. */
	while (former->cursor < 2 * msg_host_id_count(host)) {
		const size_t index = former->cursor / 2;
		const bool is_scoped = former->cursor++ % 2 == 1;
		const ProtobufCBinaryData key = is_scoped
							? once_machine_id(model, host, index, room)
							: msg_host_id(host, index);

		if (key.len == 0 || (is_scoped && key.data != room))
			continue;
		const Pxe__DetachedOnce *detached = model_detached_once(model, key);

		former->id = msg_host_id(host, index);
		former->host = find_owner(model, host, index, is_scoped);
		if (former->host != NULL && strcmp(former->host->name, host->name) != 0) {
			former->once = model_once(model, former->host->name);
			return true;
		}
		if (former->host == NULL && detached != NULL) {
			former->once = detached->once;
			return true;
		}
	}
	return false;
}

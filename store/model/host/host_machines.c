#include "store/model/host/host_machines.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "store/model/host/put_circuit.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_once.h"

/* Changed copies of records, which are stored after the search. */
struct changes {
	const struct model *model;
	const Pxe__Host *host;
	Pxe__Machine **machine;
	size_t count;
};

static Pxe__Machine *add_copy(struct changes *changes, const Pxe__Machine *machine)
{
	Pxe__Machine *copy = msg_copy(&machine->base);

	ARRAY_PUSH(changes->machine, changes->count, copy);
	return copy;
}

static int compare_macs(const void *a, const void *b)
{
	const Pxe__Machine *one = *(Pxe__Machine *const *)a, *other = *(Pxe__Machine *const *)b;

	return shelf_compare_keys(one->mac.data, one->mac.len, other->mac.data, other->mac.len);
}

/* The order of the search differs between nodes. */
static void store(struct apply *a, struct changes *changes)
{
	ARRAY_SORT(changes->machine, changes->count, compare_macs);
	for (size_t i = 0; i < changes->count; i++)
		mutate_put(a, RECORD_MACHINE, &changes->machine[i]->base);
	free(changes->machine);
}

static bool was_host(const struct changes *changes, const Pxe__Machine *machine)
{
	for (size_t i = 0; i < machine->n_former; i++)
		if (!model_uuids_differ(machine->former[i]->uuid, machine->uuid) &&
			model_host_of_binding(changes->model, (ProtobufCBinaryData){0, NULL},
				machine->former[i]) == changes->host)
			return true;
	return model_bound_host(changes->model, machine) == changes->host;
}

static void name_host(void *ctx, const Pxe__Machine *machine)
{
	struct changes *changes = ctx;

	if (!was_host(changes, machine) || model_names_locked_host(changes->model, machine))
		return;
	Pxe__Machine *copy = add_copy(changes, machine);

	edit_set_text(&copy->host, changes->host->name);
	/* Without a binding, lists would show the name as the machine's host. */
	if (copy->binding == NULL)
		copy->binding = edit_new(&pxe__binding__descriptor);
}

static bool keeps_identifiers(const Pxe__Host *old, const Pxe__Host *next)
{
	for (size_t i = 0; i < old->n_client_id; i++)
		if (!internal_has_bytes(next->client_id, next->n_client_id, old->client_id[i]))
			return false;
	return (old->uuid.len == 0 || internal_same_bytes(old->uuid, next->uuid)) &&
	       (old->n_circuit_id == 0 || put_circuit_has_same_keys(old, next));
}

void host_machines_on_change(struct apply *a, const Pxe__Host *old, const Pxe__Host *next)
{
	struct changes changes = {.model = a->model, .host = old};
	char lock[MODEL_LOCK_BYTES];

	if (keeps_identifiers(old, next) ||
		!model_is_locked(a->model, old, (ProtobufCBinaryData){0, NULL}, lock))
		return;
	model_each_machine_near(a->model, old, name_host, &changes);
	store(a, &changes);
}

static void name_locked_port(struct changes *changes, const Pxe__Machine *machine, const char *but)
{
	const Pxe__Host *host = changes->host = model_bound_host(changes->model, machine);
	char lock[MODEL_LOCK_BYTES];

	if (host != NULL && host->n_circuit_id > 0 && strcmp(host->name, but) != 0 &&
		!internal_has_bytes(host->mac, host->n_mac, machine->mac) &&
		model_is_locked(changes->model, host, (ProtobufCBinaryData){0, NULL}, lock))
		name_host(changes, machine);
}

void host_machines_on_link_change(struct apply *a)
{
	struct changes changes = {.model = a->model};
	const Pxe__Machine *machine;

	for (size_t i = 0; (machine = internal_at(a->model, RECORD_MACHINE, i)) != NULL; i++)
		name_locked_port(&changes, machine, "");
	store(a, &changes);
}

void host_machines_on_circuits(struct apply *a, const Pxe__Host *next)
{
	struct changes changes = {.model = a->model};
	const Pxe__Machine *machine;

	for (size_t i = 0; i < next->n_circuit_id; i++) {
		size_t cursor = 0;

		while ((machine = machine_map_next_of_trait(
				a->model, next->circuit_id[i], &cursor)) != NULL)
			name_locked_port(&changes, machine, next->name);
	}
	store(a, &changes);
}

static void forget_former_host(void *ctx, const Pxe__Machine *machine)
{
	struct changes *changes = ctx;
	const Pxe__Host *next = changes->host;
	char lock[MODEL_LOCK_BYTES];

	if (machine == NULL || machine->host[0] == '\0')
		return;
	const bool is_newly_declared =
		internal_has_bytes(next->mac, next->n_mac, machine->mac)
			? model_host_of_mac(changes->model, machine->mac.data, machine->mac.len) ==
				  NULL
			: msg_uuid_is_distinct(next->uuid) && msg_uuid_is_distinct(machine->uuid) &&
				  !model_uuids_differ(next->uuid, machine->uuid) &&
				  model_bound_host(changes->model, machine) == NULL;

	if (is_newly_declared && model_is_locked(changes->model, next, machine->mac, lock))
		edit_set_text(&add_copy(changes, machine)->host, "");
}

void host_machines_on_declare(struct apply *a, const Pxe__Host *next)
{
	struct changes changes = {.model = a->model, .host = next};

	for (size_t i = 0; i < next->n_mac; i++)
		forget_former_host(&changes,
			model_machine_seen(a->model, next->mac[i].data, next->mac[i].len));
	model_each_machine_near(a->model, next, forget_former_host, &changes);
	store(a, &changes);
}

void host_machines_on_rename(struct apply *a, const Pxe__Host *old, const char *name)
{
	struct changes changes = {.model = a->model, .host = old};
	const Pxe__Machine *machine;
	char lock[MODEL_LOCK_BYTES];

	if (!model_is_locked(a->model, old, (ProtobufCBinaryData){0, NULL}, lock))
		return;
	for (size_t i = 0; (machine = internal_at(a->model, RECORD_MACHINE, i)) != NULL; i++)
		if (strcmp(machine->host, old->name) == 0)
			edit_set_text(&add_copy(&changes, machine)->host, name);
	store(a, &changes);
}

static void release(void *ctx, const Pxe__Machine *machine)
{
	struct changes *changes = ctx;

	if (machine->binding != NULL && machine->binding->has_host &&
		model_bound_host(changes->model, machine) == changes->host)
		add_copy(changes, machine)->binding->has_host = false;
}

void host_machines_on_remove(struct apply *a, const Pxe__Host *host)
{
	struct changes changes = {.model = a->model, .host = host};

	model_each_machine_near(a->model, host, release, &changes);
	store(a, &changes);
}

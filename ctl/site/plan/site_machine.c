#include "ctl/site/plan/site_machine.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/kind.h"

#include <stdlib.h>
#include <string.h>

static int by_id(const void *a, const void *b)
{
	const ProtobufCBinaryData *one = &((const struct site_machine *)a)->id;
	const ProtobufCBinaryData *other = &((const struct site_machine *)b)->id;

	if (one->len != other->len)
		return one->len < other->len ? -1 : 1;
	return one->len == 0 ? 0 : memcmp(one->data, other->data, one->len);
}

static ProtobufCBinaryData id_of(const struct site_machines *machines, const Pxe__Host *host,
	size_t index, uint8_t room[MSG_CIRCUIT_KEY_MAX])
{
	const Pxe__ObjectList *subnets = machines->subnets;
	const Pxe__Subnet *subnet = NULL;

	for (size_t i = 0; host->n_circuit_id > 0 && subnets != NULL && i < subnets->n_subnets; i++)
		if (msg_subnet_has(subnets->subnets[i], msg_ip_get(host->ip)))
			subnet = subnets->subnets[i];
	return msg_circuit_host_id(host, index, subnet, room);
}

static void add_machine(
	struct site_machines *machines, const Pxe__Host *host, size_t index, const Pxe__Once *once)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];
	ProtobufCBinaryData id = id_of(machines, host, index, room);

	if (id.data == room) {
		id.data = mem_dup(room, id.len);
		ARRAY_PUSH(machines->keys, machines->key_count, id.data);
	}
	ARRAY_PUSH(machines->list, machines->count, (struct site_machine){id, host, once});
}

void site_machines_init(struct site_machines *machines, const Pxe__ObjectList *hosts,
	const Pxe__ObjectList *subnets, const Pxe__ObjectList *boots)
{
	*machines = (struct site_machines){.subnets = subnets};
	for (size_t i = 0; i < hosts->n_hosts; i++) {
		const Pxe__Host *host = hosts->hosts[i];
		const size_t count = host->n_mac > 0 ? host->n_mac : msg_host_id_count(host);
		const Pxe__Once *once =
			boots != NULL ? (const void *)kind_find(boots, KIND(ONCE), host->name)
				      : NULL;

		for (size_t k = 0; k < count; k++)
			add_machine(machines, host, k, once);
	}
	for (size_t i = 0; boots != NULL && i < boots->n_detached; i++)
		ARRAY_PUSH(machines->list, machines->count,
			(struct site_machine){
				boots->detached[i]->id, NULL, boots->detached[i]->once});
	if (machines->count > 1)
		qsort(machines->list, machines->count, sizeof *machines->list, by_id);
}

void site_machines_fini(struct site_machines *machines)
{
	for (size_t i = 0; i < machines->key_count; i++)
		free(machines->keys[i]);
	free(machines->keys);
	free(machines->list);
	*machines = (struct site_machines){0};
}

const struct site_machine *site_machines_next(
	const struct site_machines *machines, const Pxe__Host *host, size_t *cursor)
{
	uint8_t room[MSG_CIRCUIT_KEY_MAX];

	/* A circuit is looked up twice: without its scope, and with it. */
	while (machines->count > 0 && *cursor < 2 * msg_host_id_count(host)) {
		const size_t index = *cursor / 2;
		const bool is_scoped = (*cursor)++ % 2 == 1;
		const struct site_machine key = {.id = is_scoped
							       ? id_of(machines, host, index, room)
							       : msg_host_id(host, index)};

		if (is_scoped && key.id.data != room)
			continue;
		const struct site_machine *found =
			bsearch(&key, machines->list, machines->count, sizeof key, by_id);

		if (found != NULL &&
			(found->host == NULL || strcmp(found->host->name, host->name) != 0))
			return found;
	}
	return NULL;
}

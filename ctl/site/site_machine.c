#include "ctl/site/site_machine.h"

#include "proto/base/array.h"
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

void site_machines_init(
	struct site_machines *machines, const Pxe__ObjectList *hosts, const Pxe__ObjectList *boots)
{
	*machines = (struct site_machines){0};
	for (size_t i = 0; i < hosts->n_hosts; i++) {
		const Pxe__Host *host = hosts->hosts[i];
		const size_t count = host->n_mac > 0 ? host->n_mac : msg_host_id_count(host);
		const Pxe__Once *once =
			boots != NULL ? (const void *)kind_find(boots, KIND(ONCE), host->name)
				      : NULL;

		for (size_t k = 0; k < count; k++)
			ARRAY_PUSH(machines->list, machines->count,
				(struct site_machine){msg_host_id(host, k), host, once});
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
	free(machines->list);
	*machines = (struct site_machines){0};
}

const struct site_machine *site_machines_next(
	const struct site_machines *machines, const Pxe__Host *host, size_t *cursor)
{
	while (machines->count > 0 && *cursor < msg_host_id_count(host)) {
		const struct site_machine key = {.id = msg_host_id(host, (*cursor)++)};
		const struct site_machine *found =
			bsearch(&key, machines->list, machines->count, sizeof key, by_id);

		if (found != NULL &&
			(found->host == NULL || strcmp(found->host->name, host->name) != 0))
			return found;
	}
	return NULL;
}

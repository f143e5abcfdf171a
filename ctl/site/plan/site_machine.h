/* ctl/site/plan/site_machine.h: finds what the cluster knows of a machine under another host name. Pure.
 *
 * A machine is recognized as the model recognizes it (store/model/host/once_machine.c): by a MAC address,
 * or by any identity of a host that has no MAC address.
 */
#ifndef CTL_SITE_SITE_MACHINE_H
#define CTL_SITE_SITE_MACHINE_H

#include "proto/msg/records.pb-c.h"

#include <stddef.h>

struct site_machine {
	ProtobufCBinaryData id;
	const Pxe__Host *host; /* that has it now; NULL: its host was removed */
	const Pxe__Once *once; /* NULL: none, or the boots were not read */
};

/* It borrows from the lists. */
struct site_machines {
	struct site_machine *list; /* sorted by id */
	size_t count;
	const Pxe__ObjectList *subnets;
	uint8_t **keys; /* the ids of circuits that have a scope; heap */
	size_t key_count;
};

/* `boots` may be NULL. */
void site_machines_init(struct site_machines *machines, const Pxe__ObjectList *hosts,
	const Pxe__ObjectList *subnets, const Pxe__ObjectList *boots);
void site_machines_fini(struct site_machines *machines);

/* The next machine of `host` that does not belong to a host of that name now; NULL: there is no
 * further one. *cursor is 0 at first. */
const struct site_machine *site_machines_next(
	const struct site_machines *machines, const Pxe__Host *host, size_t *cursor);

#endif

/* store/model/host/host_machines.h: what a change of a host does to the records of the machines that
 * are bound to it. Pure. Each function is called before the host's own records change. */
#ifndef STORE_MODEL_UPDATE_HOST_MACHINES_H
#define STORE_MODEL_UPDATE_HOST_MACHINES_H

#include "store/model/update/mutate.h"

/* A lock keeps covering the machines that the host's new identifiers no longer select [P10]. */
void host_machines_on_change(struct apply *a, const Pxe__Host *old, const Pxe__Host *next);
/* The same before a subnet joins or leaves a link, which may give a locked port to another host. */
void host_machines_on_link_change(struct apply *a);
/* The same before `next` is stored, whose circuits may have a narrower scope than a locked host's. */
void host_machines_on_circuits(struct apply *a, const Pxe__Host *next);
/* That cover ends when a locked host declares the machine, whose own lock then protects it. */
void host_machines_on_declare(struct apply *a, const Pxe__Host *next);
void host_machines_on_rename(struct apply *a, const Pxe__Host *old, const char *name);
/* The records may be evicted from now on. */
void host_machines_on_remove(struct apply *a, const Pxe__Host *host);

#endif

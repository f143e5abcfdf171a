/* ctl/doctor/doctor_load.h: is the cluster ready for many machines at once? Pure.
 *
 * Checks the kernels' neighbour tables against the pools, and the number of service addresses
 * against the nodes.
 */
#ifndef CTL_DOCTOR_DOCTOR_LOAD_H
#define CTL_DOCTOR_DOCTOR_LOAD_H

#include "proto/finding/finding.h"

struct doctor_load {
	const Pxe__Status *status;
	const Pxe__ObjectList *subnets, *members;
};

void doctor_load_neighbours(const struct doctor_load *load, struct findings *list);
/* What the nodes' kernels cannot do for downloads. */
void doctor_load_kernels(const struct doctor_load *load, struct findings *list);
void doctor_load_service(const struct doctor_load *load, struct findings *list);

#endif

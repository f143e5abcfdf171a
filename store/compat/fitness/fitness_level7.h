/* store/compat/fitness/fitness_level7.h: the fitness of nodes before 0.8.0, which send no conditions. Pure. */
#ifndef STORE_COMPAT_FITNESS_FITNESS_LEVEL7_H
#define STORE_COMPAT_FITNESS_FITNESS_LEVEL7_H

#include "proto/msg/peer.pb-c.h"
#include "store/fitness/fitness.h"

/* Sets the fields by which such a node learns whether this one serves. */
void fitness_level7_fill_status(struct fitness own, Pxe__PeerStatus *status);

#endif

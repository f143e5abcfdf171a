/* store/model/host/put_circuit.h: the index that finds hosts by their circuit IDs. Pure.
 *
 * A host has one key for each circuit and scope (proto/msg/msg_circuit.h).
 */
#ifndef STORE_MODEL_UPDATE_PUT_CIRCUIT_H
#define STORE_MODEL_UPDATE_PUT_CIRCUIT_H

#include "store/model/update/mutate.h"

size_t put_circuit_key_count(const Pxe__Host *host);
/* Another host that matches where this key of `host` would; NULL: none. */
const Pxe__Host *put_circuit_rival_at(
	const struct model *model, const Pxe__Host *host, size_t index);

/* Does `next` have every key of `host`? */
bool put_circuit_has_same_keys(const Pxe__Host *host, const Pxe__Host *next);

void put_circuit_index(struct apply *a, const Pxe__Host *host);
/* Removes the keys of `old` that `now` lacks. */
void put_circuit_unindex(struct apply *a, const Pxe__Host *old, const Pxe__Host *now);
/* Rebuilds the index after the feature level has changed the form of its keys. */
void put_circuit_reindex(struct apply *a);

#endif

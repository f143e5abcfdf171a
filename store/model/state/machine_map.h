/* store/model/state/machine_map.h: indexes of the machines that were seen. Pure; derived from the records.
 *
 * A machine is declared if a host has its MAC address or UUID, if it is bound to a host, or if its
 * inventory was requested. All others are unknown. Pointers are borrowed from the model.
 */
#ifndef STORE_MODEL_STATE_MACHINE_MAP_H
#define STORE_MODEL_STATE_MACHINE_MAP_H

#include "proto/base/hash_table.h"
#include "store/model/model.h"
#include "store/model/state/shelf.h"
#include "store/model/state/tally.h"

#define MACHINE_UNREQUESTED_MAX 2000 /* inventories; bounds the state that any machine can create */

/* All zero is an empty map. The keys of the shelves are last_ms, 8 bytes big endian, and the hardware
 * address, so the oldest machine comes first. */
struct machine_map {
	struct shelf unknown;
	struct hash_table by_uuid;  /* Pxe__Machine, unless many boards share its UUID */
	struct hash_table by_trait; /* Pxe__Machine; see machine_map_next_of_trait() */
	struct shelf contradicting; /* MAC addresses; see Binding.contradicts */
	struct tally shared_uuids;  /* see model_shared_uuids() */
	size_t unrequested;         /* machines with an inventory that was not requested */
};

void machine_map_fini(struct machine_map *map);
/* The record has changed from `old` to `now`; either may be NULL. */
void machine_map_on_machine(struct model *model, const Pxe__Machine *old, const Pxe__Machine *now);
/* The record with this key was added or removed. Only the identities of hosts matter. */
void machine_map_on_identity(struct model *model, const uint8_t *key, size_t key_bytes);

/* The unknown machine that was not seen for longest; NULL if there is none. */
const Pxe__Machine *machine_map_oldest(const struct model *model);
/* The unknown machines that count against MODEL_MACHINES_MAX. Hosts that have a client identifier or
 * a circuit are not recognised here, so each of these identities makes room for one more. */
size_t machine_map_unknown_count(const struct model *model);
/* Visits the machines with this UUID, in no defined order. A UUID that many boards share costs a scan
 * of all machines. */
void machine_map_each_of_uuid(const struct model *model, const uint8_t uuid[16],
	void (*visit)(void *ctx, const Pxe__Machine *machine), void *ctx);
/* The next machine with this UUID, in no defined order; NULL at the end. *cursor is 0 at first. A UUID
 * that many boards share finds none. */
const Pxe__Machine *machine_map_next_of_uuid(
	const struct model *model, const uint8_t uuid[16], size_t *cursor);
/* The same for the machines that may have this client identifier or circuit ID in their binding, this
 * UUID in a former one, or this MAC address in their inventory. The caller must compare, and may get a
 * machine twice. */
const Pxe__Machine *machine_map_next_of_trait(
	const struct model *model, ProtobufCBinaryData id, size_t *cursor);
/* That order differs between nodes, so a search whose result is stored takes the match with the lowest
 * MAC address. Returns whether `mac` would replace the match so far, which may be NULL. */
bool machine_map_precedes(
	const struct model *model, ProtobufCBinaryData mac, const ProtobufCBinaryData *found);
/* The machines with Binding.contradicts, in the order of MAC addresses; NULL after the last one. */
const Pxe__Machine *model_contradicting_machine_at(const struct model *model, size_t index);
/* The UUIDs of hosts that several machines have, unless all of these are declared by their MAC
 * addresses, or the UUID is a common one. */
const struct tally *model_shared_uuids(const struct model *model);
/* In the order of MAC addresses; NULL after the last one. */
const Pxe__Machine *model_machine_at(const struct model *model, size_t index);

#endif

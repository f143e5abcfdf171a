/* store/model/update/mutate.h: the only place where records change. It keeps memory, digest, sink and
 * derived indexes consistent. Pure. a->sink may be NULL. */
#ifndef STORE_MODEL_UPDATE_MUTATE_H
#define STORE_MODEL_UPDATE_MUTATE_H

#include "proto/msg/msg_copy.h"
#include "store/model/state/internal.h"

/* Set a record. Takes ownership of the heap message, and frees the record's previous one. */
void mutate_put(struct apply *a, enum record_kind kind, ProtobufCMessage *message);
/* Set an index record. */
void mutate_put_text(
	struct apply *a, enum record_kind kind, ProtobufCBinaryData name, const char *text);
/* Does nothing if there is no such record. `name` may point into the record. */
void mutate_remove(struct apply *a, enum record_kind kind, const void *name, size_t name_bytes);
/* Remove the record that has this message's key. The message may be the stored one. */
void mutate_remove_same(struct apply *a, enum record_kind kind, const ProtobufCMessage *message);
struct lease_record *mutate_put_lease(struct apply *a, const Pxe__Lease *lease);
void mutate_remove_lease(struct apply *a, struct lease_record *record);
/* Write the Clock record. */
void mutate_put_clock(struct apply *a);
/* The configuration has changed: increment the revision and write the Clock record. */
void mutate_next_revision(struct apply *a);
/* Restore all records to what they were when the journal was opened, and close it. */
void mutate_revert(struct model *model, struct undo *undo);

/* Pack into the model's scratch buffer; valid until the next call. */
ProtobufCBinaryData mutate_pack(struct model *model, const ProtobufCMessage *message);

#endif

/* node/files/content/cache/content_records.h: verified and decoded copies of the state's records.
 *
 * A request reads a few records, of which an image's version can have thousands of files. Each record is
 * therefore verified and decoded once, and shared until it changes [P12]. That a key is absent is kept in the
 * same way. A result is never older than one of kv_state_get(). Any thread.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_RECORDS_H
#define NODE_FILES_CONTENT_CONTENT_RECORDS_H

#include "store/kv/kv.h"

#include <protobuf-c/protobuf-c.h>

#define CONTENT_RECORDS_BYTES (16u << 20) /* as stored; decoded, they take up to three times that */

struct content_records;
struct content_record;

/* Beyond max_bytes, the least recently used records are dropped. */
struct content_records *content_records_new(struct kv *kv, size_t max_bytes);
void content_records_free(struct content_records *records);
/* Returns a share of the record, or NULL if the key is absent or its value is not of this type. */
struct content_record *content_records_get(struct content_records *records,
	const ProtobufCMessageDescriptor *type, const uint8_t *key, size_t key_bytes);

/* A record that is not stored. It takes the message over. */
struct content_record *content_record_new(ProtobufCMessage *message);
/* Valid until the share is released. */
const ProtobufCMessage *content_record_message(const struct content_record *record);
void content_record_release(struct content_record *record);

#endif

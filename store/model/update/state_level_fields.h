/* store/model/update/state_level_fields.h: the fields, values and commands that the previous release does
 * not know, and what follows from that for commands and objects. Pure.
 *
 * Every addition to the replicated messages gets a row in the table. A command that uses it is then
 * refused until the state has its level, with the same verdict by nodes that know it and by those that
 * do not. An object that an older pxectl writes keeps it.
 */
#ifndef STORE_MODEL_UPDATE_STATE_LEVEL_FIELDS_H
#define STORE_MODEL_UPDATE_STATE_LEVEL_FIELDS_H

#include "proto/msg/command.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct state_level_item {
	const void *of;   /* descriptor of the message or of the enum */
	const char *name; /* of the field (of Command: the command), or of the enum's value */
	uint32_t level;
	const char *option; /* as operators write it; NULL: they do not */
};

struct state_level_table {
	const struct state_level_item *items;
	size_t count;
};

/* All that came after STATE_LEVEL_MIN. */
extern const struct state_level_table state_level_table;

/* What a level does not have. */
struct state_level_flaw {
	uint32_t level; /* that has it; 0: this program does not know it, a newer one wrote it */
	char what[96];  /* "hold-upgrade", "chain of a Profile" */
};

/* Has the level all that the message says? False: the first that it has not is in *ret_flaw. */
bool state_level_admits(const struct state_level_table *table, uint32_t level,
	const ProtobufCMessage *message, struct state_level_flaw *ret_flaw);

/* `now` is a heap message that replaces `old`, and its writer knows no level above `writer`. Copies
 * the fields above that level from `old`. An inner message stays as its writer has made it. */
void state_level_keep(const struct state_level_table *table, uint32_t writer,
	const ProtobufCMessage *old, ProtobufCMessage *now);

#endif

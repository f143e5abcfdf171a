/* ctl/object/edit.h: what is typed put into an object: only what is named changes. Each option and each
 * KEY=VALUE becomes what a site file would hold for the field, and is read as that (value.h). Pure
 * but for messages on ctl->err and the files that options name. Objects are as protobuf-c unpacks
 * them: every field is heap memory of its own, freed with the object.
 *
 * Each returns CTL_OK, or CTL_USAGE after telling what is wrong. */
#ifndef CTL_OBJECT_EDIT_H
#define CTL_OBJECT_EDIT_H

#include "ctl/cli/command.h"
#include "ctl/object/edit_name.h"
#include "proto/rule/field/field.h"
#include "proto/value/edit_message.h"

/* The options of add and set into an object, which must then have what its kind needs. */
int edit_object(struct ctl *ctl, const struct invocation *in, ProtobufCMessage *object);
/* Options that are fields of the message, of any kind. */
int edit_fields(const struct ctl *ctl, const struct invocation *in, ProtobufCMessage *message);
/* Only the one that is this field of the record. */
int edit_option(const struct ctl *ctl, const struct invocation *in, ProtobufCMessage *message,
	const char *json);
/* The values given for one field: all of a list or map, else the last counts. `word`: as a whole it
 * was typed so ("mclt=5m"); NULL: as the field's option. */
int edit_values(const struct ctl *ctl, ProtobufCMessage *message, const struct field *field,
	const char *word, const char *const *texts, size_t count);

#endif

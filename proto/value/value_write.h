/* proto/value/value_write.h: fields of objects as text: one writer for each type of
 * proto/rule/field/field.h. Site files, `show`, lists and differences are made of it. Pure. */
#ifndef PROTO_VALUE_VALUE_WRITE_H
#define PROTO_VALUE_VALUE_WRITE_H

#include "proto/rule/field/field.h"
#include "proto/yaml/yaml_make.h"

/* Put the field into the map by its key, unless it has its default. `shown`: for people's eyes, by
 * the name of its option if it has one. */
void value_write(struct yaml_tree *tree, struct yaml_node *map, const struct field *field,
	const ProtobufCMessage *message, bool shown);
/* The same for each field of the message. */
void value_write_all(
	struct yaml_tree *tree, struct yaml_node *map, const ProtobufCMessage *message, bool shown);
/* The items of a written list as one text. An item that is not a text becomes "...". */
const char *value_join(struct yaml_tree *tree, const struct yaml_node *list, const char *separator);

#endif

/* proto/value/value.h: values of fields: one reader for each type of proto/rule/field/field.h.
 *
 * Whatever people write - a key of a site file, a cell of a table, an option, KEY=VALUE - becomes
 * a node of YAML first and is read here; proto/value/value_write.h is the other direction.
 * Pure, but that scripts may be files.
 */
#ifndef PROTO_VALUE_VALUE_H
#define PROTO_VALUE_VALUE_H

#include "proto/rule/field/field.h"
#include "proto/value/value_write.h"
#include "proto/yaml/yaml_make.h"
#include "proto/yaml/yaml_tree.h"

#define VALUE_TOLD_BYTES 900 /* of what is wrong */

struct value_in {
	ProtobufCMessage *message; /* as protobuf-c unpacks it: what is read goes into it */
	struct yaml_tree *tree;    /* memory for what is made on the way */
	/* A command changes an object: entries of maps that are not named stay, and "none" or
	 * "default" takes a value back. A site file says all. */
	bool edits;
	const char
		*ip_auto; /* out: edit_auto_subnet() of the host's address; it lives in the tree */
	size_t flaws;     /* out: told so far */
	/* A flaw at a node; `is_value`: of its text. NULL: flaws are only counted. */
	void (*tell)(
		struct value_in *in, const struct yaml_node *node, bool is_value, const char *text);
	/* The text of a FIELD_SCRIPT or of a template, called `what`; NULL after value_bad(). */
	const char *(*script)(struct value_in *in, const struct yaml_node *node, const char *what);
	/* A FIELD_ELSEWHERE; NULL: there is none. */
	void (*elsewhere)(
		struct value_in *in, const struct field *field, const struct yaml_node *value);
	void *ctx; /* of the three */
};

/* Put a value in place of what the field had. What is wrong is told. */
void value_read(struct value_in *in, const struct field *field, const struct yaml_node *value);
/* All keys of a map. */
void value_read_keys(struct value_in *in, const struct yaml_node *map);
/* As if nothing had been said. */
void value_clear(ProtobufCMessage *message, const struct field *field);

/* An empty message of the kind that stands in the field, to be freed with the object. */
ProtobufCMessage *value_new(const ProtobufCMessage *message, const struct field *field);

/* For the files that read. Tell what is wrong with the text of a node ("write ..."); or anything
 * else. */
void value_wrong(struct value_in *in, const struct yaml_node *node, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void value_bad(struct value_in *in, const struct yaml_node *node, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* "unknown key 'leese'; did you mean 'lease'?" */
char *value_unknown_key(
	const char *key, const char *const *names, size_t count, char ret_text[VALUE_TOLD_BYTES]);
/* A text; NULL after telling. */
const char *value_text(struct value_in *in, const struct yaml_node *node);
bool value_number(struct value_in *in, const struct yaml_node *node, uint32_t min, uint32_t max,
	uint32_t *ret_value);
/* Reads true or false, in any of their spellings; false after an error was reported. */
bool value_bool(struct value_in *in, const struct yaml_node *node);
/* The items of a list, or the value itself as the only one: first, then each next; *iterator
 * starts as NULL. An empty value has none. NULL: no more, or a map, which is told. */
const struct yaml_node *value_next_item(
	struct value_in *in, const struct yaml_node *value, const struct yaml_node **iterator);
/* Is it a map? Else it is told what to write. */
bool value_is_map(struct value_in *in, const struct yaml_node *node, const char *example);
/* What is wrong with the name or number of an architecture; NULL: nothing. */
const char *value_arch_flaw(const char *text, char ret_text[VALUE_TOLD_BYTES]);
bool value_check_arch(struct value_in *in, const struct yaml_node *node, const char *text);

/* For value_read(): a single value, or a list of such values. */
void value_read_plain(
	struct value_in *in, const struct field *field, const struct yaml_node *value);

/* "text:..", "hex:..", 0xaabb and aa:bb:cc are what they say; all else is text. 0 or -EINVAL. */
int identity_parse(const char *text, uint8_t *ret, size_t capacity, size_t *ret_bytes);

#endif

/* proto/rule/kind.h: the table of object kinds: subnets, pools, hosts and so on. Pure.
 *
 * Lists, changes, roles, the audit, the HTTP API, pxectl's object commands and site files read this
 * table. The fields of ObjectList and Put that carry a kind are found by its message type.
 *
 * A new kind needs its message in records.proto, its rows in field.c, its row in kind.c, and its
 * checks in store/model/apply/object.c.
 */
#ifndef PROTO_RULE_KIND_H
#define PROTO_RULE_KIND_H

#include "proto/msg/admin.pb-c.h"
#include "proto/rule/field/rule.h"

struct kind {
	Pxe__ObjectKind id;
	const char *noun; /* "host"; the plural is kind_plural() */
	const ProtobufCMessageDescriptor *type;
	Pxe__KeyRole role; /* that may change or remove such objects */
	/* Its objects are stored under this letter and their name. Letters are permanent, and unique
	 * among those of store/model/state/record.h. 0: record.c describes its keys. */
	char record;
	unsigned name_offset; /* of the text that lists are filtered by; 0: it has none */
	/* Validates an object on its own; NULL: its rows in the field table suffice. */
	bool (*check)(struct rule *rule, const void *object);
	uint32_t max;        /* objects in a cluster; 0: site files do not check the number */
	const char *section; /* its key in a site file; NULL: site files do not have it */
	/* The columns of `pxectl NOUN list` after the name, as OPTION or OPTION:TITLE; those after
	 * '|' need -o wide. A kind with columns has the commands list, show, add, set and remove,
	 * and the corresponding routes of the HTTP API. */
	const char *columns;
};

/* All kinds: the first for NULL, then each next; NULL at the end. Those of site files come first,
 * each after the kinds that it refers to. */
const struct kind *kind_next(const struct kind *before);
/* These return NULL if there is no such kind. */
const struct kind *kind_of(Pxe__ObjectKind id);
const struct kind *kind_of_type(const ProtobufCMessageDescriptor *type);
const struct kind *kind_of_noun(const char *noun);
/* "object" for an unknown kind. */
const char *kind_noun(Pxe__ObjectKind id);
/* The field of ObjectList that holds the kind. */
const ProtobufCFieldDescriptor *kind_list_field(const struct kind *kind);
/* The name of that field, which is also the key in JSON: "hosts". */
const char *kind_plural(const struct kind *kind);

/* The objects of a kind in a list, borrowed from it. The settings count as one object. */
ProtobufCMessage *const *kind_objects(
	const Pxe__ObjectList *list, Pxe__ObjectKind id, size_t *ret_count);
/* The named object of a list that is in the order of names, as nodes send it; NULL: none. */
const ProtobufCMessage *kind_find(
	const Pxe__ObjectList *list, Pxe__ObjectKind kind, const char *name);
/* "" if objects of its kind have no name, as the settings. */
const char *kind_object_name(const ProtobufCMessage *object);
/* Validates an object on its own (rule.h). Kinds that site files do not have always pass. */
bool kind_check(struct rule *rule, const ProtobufCMessage *object);

/* The object of a Put and its kind; NULL if this program does not know the kind. */
ProtobufCMessage *kind_put_object(const Pxe__Put *put);
const struct kind *kind_of_put(const Pxe__Put *put);
/* Sets the object of a Put, which must have a field for it (asserted). Does not copy. */
void kind_put_set(Pxe__Put *put, ProtobufCMessage *object);

#endif

/* proto/rule/field/field.h: the fields of subnets, pools, groups, hosts and profiles, and the settings of
 * the cluster: one row each. Pure.
 *
 * A row says what a field is called - in the record and so in -o json, in a site file, on the
 * command line -, what its values are like, how large they may be and what they are for. The nodes
 * check by the rows; pxectl reads, writes, shows and explains by them. A new field is its line in
 * records.proto, its row in field.c, its feature level in state_level_fields.c, and the code that
 * uses it.
 */
#ifndef PROTO_RULE_FIELD_H
#define PROTO_RULE_FIELD_H

#include "proto/msg/command.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Short for a value of enum ObjectKind: KIND(HOST). All are below KIND_MAX. */
#define KIND(name) PXE__OBJECT_KIND__OBJECT_##name
#define KIND_MAX   28

/* What has a field, as a set of bits: one for each kind of object (kind.h) ... */
#define OF(name) (1u << PXE__OBJECT_KIND__OBJECT_##name)
/* ... and one for each message that is part of an object. */
#define OF_QUIRKS (1u << KIND_MAX)
#define OF_MATCH  (2u << KIND_MAX)
#define OF_MENU   (4u << KIND_MAX)
#define OF_ITEM   (8u << KIND_MAX)

enum field_type {
	FIELD_TEXT,    /* one line */
	FIELD_NAME,    /* of an object */
	FIELD_ARGS,    /* a template of one line; a list is its words */
	FIELD_SCRIPT,  /* a text, or the name of a file that holds it */
	FIELD_NUMBER,  /* uint32_t, min to max, as the next four */
	FIELD_PERCENT, /* perhaps with its sign */
	FIELD_SECONDS, /* "10m" */
	FIELD_MS,
	FIELD_WAIT, /* seconds; max: for ever, "none" */
	FIELD_BOOL,
	FIELD_TOGGLE, /* an enum: 0 is not said, min is no, max is yes */
	FIELD_WORD,   /* an enum: `value` has its words in their order, with '|' between */
	FIELD_IP,
	FIELD_UUID,
	FIELD_CIDR,  /* Subnet.network_ip and prefix_len */
	FIELD_RANGE, /* Pool.first_ip and last_ip */
	FIELD_BOOT,  /* profile; in a site file also `profiles` */
	/* Lists of up to `max`; 0: the nodes say how many. */
	FIELD_IPS,
	FIELD_SERVICE,  /* addresses, each perhaps with its prefix */
	FIELD_RESERVED, /* Host.ip and more_ip; "auto": to be chosen */
	FIELD_NAMES,
	FIELD_RANGES,
	FIELD_UUIDS,
	FIELD_HEX_GLOBS,  /* patterns over aa:bb:cc */
	FIELD_ARCH_GLOBS, /* architectures, or patterns */
	FIELD_GLOBS,      /* from here on a comma is part of a value */
	FIELD_TEXTS,
	FIELD_MACS,
	FIELD_IDENTITIES,
	FIELD_ITEMS, /* of a menu */
	/* Maps. */
	FIELD_OPTIONS,
	FIELD_VARS,
	FIELD_ARCHS,   /* profiles by architecture */
	FIELD_LOADERS, /* files by architecture */
	FIELD_TEMPLATES,
	FIELD_RECORD, /* a message with rows of its own */
	/* Of a site file alone, and read there. */
	FIELD_ELSEWHERE,
};

/* How a table of hosts may title the column of a field (ctl/site/read/site_table.h). Stored tables have
 * columns of their own, so a field never changes this, and a new one has the first value. */
enum field_column {
	FIELD_COLUMN_PREFIXED,  /* "host.KEY" */
	FIELD_COLUMN_TENTATIVE, /* also by its plain names, if all cells suit it */
	FIELD_COLUMN_PLAIN,     /* only by its plain names */
};

#define FIELD_NO_LIMIT UINT32_MAX

struct field {
	unsigned of;        /* OF() bits */
	const char *json;   /* in the record; of several fields the first; NULL: it is in none */
	const char *key;    /* in a site file; NULL: another row's */
	const char *option; /* --NAME of add and set, NAME= of cluster set; NULL: none */
	enum field_type type;
	uint32_t min, max;
	const char *value; /* what the help shows behind the name; NULL: as the type has it */
	const char *help;
	uint32_t preset;   /* its default (defaults.h), as the record would hold it; 0: none */
	const char *usual; /* what applies if it is not set, where no single value says it */
	uint8_t dhcp;      /* option that says the same; 0: none does */
	enum field_column column;
	bool own_check;    /* of a subnet or the settings: rule_plain_fields() does not check it */
	bool has_none;     /* FIELD_SECONDS: "none" is not its default, but FIELD_NO_LIMIT */
	bool needed;       /* it always has a value */
	bool other_way;    /* to say what another row says: read, never written */
	const char *about; /* `help` without the syntax of its option, for forms; NULL: the same */
	const char *example; /* of a value; for a map NAME=VALUE */
};

/* All rows of something in their order: the first for NULL, then each next; NULL: no more. */
const struct field *field_next(unsigned of, const struct field *before);
/* By name; NULL: there is none. '-' and '_' are the same in names of options. */
const struct field *field_by_json(unsigned of, const char *json);
const struct field *field_by_key(unsigned of, const char *key);
const struct field *field_by_option(unsigned of, const char *option);
/* The row that says the same as a DHCP option. */
const struct field *field_by_dhcp(unsigned of, unsigned code);

/* The OF() bit of a message type; 0 if it has no rows. In kind.c. */
unsigned field_of_type(const ProtobufCMessageDescriptor *type);
/* The type of the messages in a field. */
const ProtobufCMessageDescriptor *field_inner_type(
	const ProtobufCMessage *message, const struct field *field);
/* The field in a message; NULL: it has none of this name. *ret_count, if given, becomes that of a
 * list, else NULL. */
void *field_at(const ProtobufCMessage *message, const char *json, size_t **ret_count);

static inline bool field_is_list(const struct field *field)
{
	return field->type >= FIELD_IPS && field->type < FIELD_OPTIONS;
}

/* Do commas part the values of a list? */
static inline bool field_has_commas(const struct field *field)
{
	return field->type >= FIELD_IPS && field->type < FIELD_GLOBS;
}

static inline bool field_is_map(const struct field *field)
{
	return field->type >= FIELD_OPTIONS && field->type <= FIELD_RECORD;
}

#define FIELD_DEFAULT_BYTES 32
/* The default value as an operator would write it: "2500", "2h", "yes". NULL: it has none. */
const char *field_default(const struct field *field, char buffer[FIELD_DEFAULT_BYTES]);

#define FIELD_WORD_BYTES 24
/* The word of a number of a FIELD_WORD; "" for one that is none. */
char *field_word(const struct field *field, int number, char ret_word[FIELD_WORD_BYTES]);
/* The number of a word; -1: it is none. */
int field_word_number(const struct field *field, const char *word);

/* Returns what the help shows for it, such as "IP,IP". */
const char *field_syntax(const struct field *field);

#endif

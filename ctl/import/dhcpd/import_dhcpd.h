/* ctl/import/dhcpd/import_dhcpd.h: the parts of the ISC dhcpd importer.
 *
 *   import_dhcpd_token.c   files into statements of words
 *   import_dhcpd_family.c  which files are for IPv4, and which for IPv6
 *   import_dhcpd.c         blocks, and who is meant by them
 *   import_dhcpd_omapi.c   hosts and groups that OMAPI wrote into the lease file
 *   import_dhcpd_say.c     statements: what machines are told
 *   import_dhcpd_types.c   definitions of options
 *   import_dhcpd_option.c  values of options
 *   import_dhcpd_compute.c values that are expressions
 *   import_dhcpd_space.c   where the options of a space are sent
 *   import_dhcpd_pool.c    hosts that are declared inside a pool
 */
#ifndef CTL_IMPORT_DHCPD_IMPORT_DHCPD_H
#define CTL_IMPORT_DHCPD_IMPORT_DHCPD_H

#include "ctl/import/source/import_expression.h"

#define DHCPD_WORDS_MAX  1024u
#define DHCPD_BLOCKS_MAX 64u /* inside each other */

#define DHCPD_DEFINITIONS "option definitions (applied where the options are used)"
#define DHCPD_OTHER_FAMILY                                                                         \
	"statements ignored where dhcpd ignored them, in the other address family"

struct dhcpd_word {
	const char *text, *from; /* from: in the file */
	size_t size;
	bool quoted;
};

/* Words up to ';', '{' or '}'. */
struct dhcpd_statement {
	struct import_at at;
	struct dhcpd_word word[DHCPD_WORDS_MAX];
	size_t count;
	const char *to; /* behind the last word, in the file */
	char end;       /* ';', '{', '}'; '\0': the end of all files */
};

struct dhcpd_file {
	const char *path, *at;
	unsigned line;
	struct dhcpd_file *below;
};

enum dhcpd_kind {
	DHCPD_ROOT,
	DHCPD_NETWORK,
	DHCPD_SUBNET,
	DHCPD_POOL,
	DHCPD_GROUP,
	DHCPD_HOST,
	DHCPD_CLASS,
	DHCPD_SKIP, /* nothing in it is taken; told once */
};

struct dhcpd_block {
	enum dhcpd_kind kind;
	struct import_at at;
	struct old_scope *scope;
	struct dhcpd_block *outer;
	bool is_if;
	struct old_cond *when;  /* of all ifs around: for whom it holds; NULL: everybody */
	struct old_cond *rest;  /* an if: whom neither it nor those before it mean */
	int tells_names;        /* use-host-decl-names: 1 or 0; -1: nothing is said */
	struct old_scope *pool; /* DHCPD_SUBNET: of the ranges that stand there */
	/* DHCPD_POOL: who may have an address; NULL: nothing is said */
	struct old_cond *allow, *deny;
};

/* A class, and by what it knows its subclasses. */
struct dhcpd_class {
	struct old_scope *scope;
	const char *match;        /* an expression; NULL: there is none */
	struct old_cond *when;    /* match if; NULL: none */
	struct old_cond *members; /* those of subclasses */
	bool is_used;             /* by a pool or a subclass */
	struct dhcpd_class *next;
};

struct dhcpd_use;
struct dhcpd_term;
struct dhcpd_computed;

/* Options of a space are parts of one that holds them all. */
struct dhcpd_space {
	uint8_t whole;       /* 0: of 43, as vendor-option-space says where they are used */
	uint32_t enterprise; /* of RFC 3925; 0: none */
	bool is_site;        /* from 128 on they are DHCP's own, as pxelinux.magic */
	bool is_read;        /* by config-option */
	bool is_wide;        /* Its codes or lengths are not one byte long. */
	struct dhcpd_use *selections;
};

#define DHCPD_FIELDS_MAX 32u

/* The definition of an option. Its value is a record of one or more fields. */
struct dhcpd_option {
	unsigned code;
	enum import_type field[DHCPD_FIELDS_MAX];
	size_t field_count;
	size_t array_from;         /* the field that follows a comma */
	struct dhcpd_space *space; /* NULL: DHCP's own */
	bool is_ip6;               /* of the space dhcp6 */
};

struct dhcpd {
	struct import *im;
	struct old *old;
	struct import_language language;
	struct dhcpd_file *top;
	size_t files, depth;
	bool failed;
	bool has_lease_file, is_in_lease_file;
	bool has_ip6; /* some file of the import is for dhcpd -6 */
	struct dhcpd_statement statement;
	struct dhcpd_block *block; /* the innermost */
	struct old_cond *rest;     /* of the if that has just ended, for its else; NULL: none has */
	struct dhcpd_class *classes;
	struct dhcpd_use *space_values;
	struct dhcpd_computed *computed;
	bool ignores_client_id;
	bool tells_names; /* use-host-decl-names for all, or for some subnet */
};

/* The importer; see struct import_source. */
int import_dhcpd(struct import *im, const struct import_source *sources, size_t count);

enum dhcpd_family { DHCPD_IP4 = 1, DHCPD_IP6 = 2 };

/* For which of dhcpd -4 and dhcpd -6 each source is, as a set of enum dhcpd_family. Returns the
 * union of these. A source without `text` is for none. */
unsigned dhcpd_families(struct import *im, const struct import_source *sources, size_t count,
	unsigned *ret_families);
/* The family that the current statement is restricted to; 0: none. */
unsigned dhcpd_family_of(const struct dhcpd *dd);
/* True: the current statement is for the other family, and is counted or reported. */
bool dhcpd_skip_family(struct dhcpd *dd);

/* Returns true if the source is a lease file. Its hosts and groups then replace those of the same
 * names in all files, so this is called before any of them is read. */
bool dhcpd_omapi_survey(struct dhcpd *dd, const struct import_source *source);
/* Returns true if the block that the current statement opens is a lease, or a host or group that the
 * lease file deletes or replaces. */
bool dhcpd_omapi_skips(struct dhcpd *dd);
/* Returns the group of this name as the lease file leaves it, or NULL if that file has none or deletes it. */
struct old_scope *dhcpd_omapi_group(struct dhcpd *dd, const char *name);
/* Handles "group NAME;" in a host of the lease file. Returns false if that file has no such group. */
bool dhcpd_omapi_join_group(struct dhcpd *dd);
/* Reads the constant from word `from` on, which the lease file has as bytes whatever the option's type.
 * Returns NULL, or why it cannot be read. */
const char *dhcpd_omapi_value(struct dhcpd *dd, size_t from, struct import_bytes *ret_bytes);
/* Rewrites the current statement from the lease file's "supersede server.NAME = BYTES" to dhcpd.conf's
 * form. Returns false if nothing is left to import, which it reports if necessary. */
bool dhcpd_omapi_translate(struct dhcpd *dd);

/* Opens a file above the one that is being read; text NULL: it is read from there. */
void dhcpd_push(struct dhcpd *dd, const char *path, const char *text, struct import_at at);
/* Reads the next statement of all files into dd->statement; false: the end. */
bool dhcpd_next(struct dhcpd *dd);
/* A word of the statement, ""; and all from there on, as it is written. */
const char *dhcpd_word(const struct dhcpd *dd, size_t at);
bool dhcpd_is(const struct dhcpd *dd, size_t at, const char *text);
const char *dhcpd_text(const struct dhcpd *dd, size_t from);
/* Like dhcpd_is(), for a list as import_is_among() takes it. */
bool dhcpd_is_among(const struct dhcpd *dd, size_t at, const char *list);
/* Like dhcpd_is(), but false for a word in quotes. */
bool dhcpd_is_token(const struct dhcpd *dd, size_t at, const char *text);

#define dhcpd_left_out(dd, ...)                                                                    \
	import_remark((dd)->im, IMPORT_LEFT_OUT, (dd)->statement.at, NULL, __VA_ARGS__)
#define dhcpd_note(dd, ...)                                                                        \
	import_remark((dd)->im, IMPORT_NOTE, (dd)->statement.at, NULL, __VA_ARGS__)

void dhcpd_on_statement(struct dhcpd *dd);

void dhcpd_on_option(struct dhcpd *dd);
/* For import_language: what an option is called, also those that the files define. */
bool dhcpd_find_field(const void *dd, const char *name, struct old_field *ret_field);
/* The words from `from` on as an identity of a host: that option's bytes. */
void dhcpd_on_identity(struct dhcpd *dd, const char *option, size_t from);

void dhcpd_define_space(struct dhcpd *dd);
void dhcpd_define_option(struct dhcpd *dd);
/* Returns false if no option has this name. */
bool dhcpd_find_option(const struct dhcpd *dd, const char *name, struct dhcpd_option *ret);
/* Appends one word of the statement as a field of this type. Returns NULL, or why that is impossible. */
const char *dhcpd_encode_word(
	struct dhcpd *dd, enum import_type type, size_t at, struct import_bytes *bytes);

/* Parses the words from `from` on. Returns NULL if they are not a supported expression. */
const struct dhcpd_term *dhcpd_parse_expression(struct dhcpd *dd, size_t from);
/* Returns false if `terms` is NULL, or if its value depends on more than the current block. */
bool dhcpd_evaluate_now(
	struct dhcpd *dd, const struct dhcpd_term *terms, struct import_bytes *ret_bytes);
/* Adds a value to the current block, which dhcpd_end_expressions() fills in or reports. */
void dhcpd_evaluate_later(
	struct dhcpd *dd, const struct dhcpd_term *terms, enum old_key key, unsigned code);
/* Records for config-option that the current block sets the option. `bytes` is NULL if they are unknown. */
void dhcpd_record_option(
	struct dhcpd *dd, const struct dhcpd_option *option, const struct import_bytes *bytes);
void dhcpd_end_expressions(struct dhcpd *dd);

/* Made if it is not there. */
struct dhcpd_space *dhcpd_space(const struct dhcpd *dd, const char *name);
/* vendor-option-space and site-option-space */
void dhcpd_on_space(struct dhcpd *dd);
/* The newest value of the current scope is an option of this space. */
void dhcpd_space_value(struct dhcpd *dd, struct dhcpd_space *space);
void dhcpd_end_spaces(struct dhcpd *dd);

/* Returns the group of the hosts that are declared in the pool. It is made inside `around`. */
struct old_scope *dhcpd_pool_group(
	struct dhcpd *dd, const struct old_scope *pool, struct old_scope *around);
/* Gives these groups the values of their pools, which must be final. */
void dhcpd_end_pools(struct dhcpd *dd);

#endif

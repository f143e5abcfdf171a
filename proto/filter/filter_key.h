/* proto/filter/filter_key.h: the facts by which hosts are filtered, sorted and counted. Pure. */
#ifndef PROTO_FILTER_FILTER_KEY_H
#define PROTO_FILTER_FILTER_KEY_H

#include "proto/filter/filter_error.h"

#include <stddef.h>

enum filter_key {
	FILTER_KIND,
	FILTER_NAME,
	FILTER_DHCP_NAME,
	FILTER_MAC,
	FILTER_IP,
	FILTER_UUID,
	FILTER_BMC,
	FILTER_GROUP,
	FILTER_PROFILE,
	FILTER_PHASE,
	FILTER_SYSTEM,
	FILTER_LOCKED,
	FILTER_SUBNET,
	FILTER_ARCH,
	FILTER_BOOTED,
	FILTER_SERIAL,
	FILTER_VENDOR,
	FILTER_MODEL,
	FILTER_CPU,
	FILTER_FIRMWARE,
	FILTER_SWITCH,
	FILTER_SWITCH_PORT,
	FILTER_CPU_SOCKETS,
	FILTER_CPU_THREADS,
	FILTER_MEMORY_GIB,
	FILTER_DISKS,
	FILTER_NICS,
	FILTER_DISK_TYPE,
	FILTER_TEXT,
};

#define FILTER_KEYS      (FILTER_TEXT + 1)
#define FILTER_WORDS_MAX 16

enum filter_type {
	FILTER_TYPE_PATTERN,
	FILTER_TYPE_WORD,   /* one of filter_key_words() */
	FILTER_TYPE_OBJECT, /* the name of an object; the key is its noun */
	FILTER_TYPE_NUMBER, /* or an interval */
	FILTER_TYPE_IP,     /* or a prefix */
	FILTER_TYPE_PART,   /* of a text */
};

struct filter_key_info {
	const char *name;
	enum filter_type type;
	bool is_always_known; /* a host without a value has none, rather than an unknown one */
};

const struct filter_key_info *filter_key_info(enum filter_key key);
bool filter_key_ignores_case(enum filter_key key);
bool filter_key_parse(const char *name, enum filter_key *ret_key, struct filter_error *ret_error);
/* The values of a key of FILTER_TYPE_WORD. Returns their number. */
size_t filter_key_words(enum filter_key key, const char *ret_words[FILTER_WORDS_MAX]);
/* Is the word a key or a phase, and so probably what is left of a condition? */
bool filter_key_is_reserved(const char *word);

#endif

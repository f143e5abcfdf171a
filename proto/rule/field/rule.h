/* proto/rule/field/rule.h: what an object of the configuration may say, judged by itself. Pure.
 *
 * The nodes refuse by these rules, and pxectl tells by them what is wrong in a site file before
 * anything is sent. Whether others agree with it - does the profile exist, has another host the
 * address? - is judged where the others are known.
 *
 * Each function answers false after telling of a flaw: what is wrong, and what to do. `what` names
 * the value in that text ("host name"). Bytes are hostile: nothing is printed before it was found
 * printable.
 */
#ifndef PROTO_RULE_RULE_H
#define PROTO_RULE_RULE_H

#include "proto/rule/field/defaults.h"
#include "proto/rule/field/field.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RULE_NAME_MAX            63 /* bytes of an object's name: letters, digits, '-', '_', '.' */
#define RULE_SERVICE_MAX         16 /* service addresses */
#define RULE_PERCENT_MAX         90 /* of addresses that are kept */
#define RULE_SERVERS_MAX         8  /* name servers, time servers */
#define RULE_IPS_MAX             16 /* reserved for one host */
#define RULE_REMOTE_IDS_MAX      4  /* of one host */
#define RULE_MACS_MAX            16 /* of one host, also other identities of a kind */
#define RULE_GROUPS_OF_MAX       32 /* that one object names */
#define RULE_FILES_MAX           8  /* images of files in one scope */
#define RULE_PREFIX6_MIN         64 /* a link is at most a /64 (RFC 7421) */
#define RULE_PREFIX6_MAX         126
#define RULE_VARS_MAX            64        /* of one object */
#define RULE_INITRDS_MAX         16        /* of one profile */
#define RULE_SEED_MAX            16        /* files in the seed of one profile */
#define RULE_DELAY_MAX_MS        10000     /* before an answer */
#define RULE_LEASE_MAX_S         31536000u /* a year */
#define RULE_TIME_LIMIT_MIN_S    5u        /* of an installation */
#define RULE_TIME_LIMIT_MAX_S    604800u
#define RULE_ARMING_MIN_S        60u /* of the arming limit, and of --within */
#define RULE_ARMING_MAX_S        31536000u
#define RULE_TITLE_MAX           160    /* bytes of a profile's title */
#define RULE_MENU_TIMEOUT_MAX_S  1800u  /* of the built-in menu */
#define RULE_TEXT_BYTES          240    /* of what is told of a flaw */
#define RULE_HOSTS_MAX           100000 /* of a cluster, as all below */
#define RULE_LEASES_MAX          300000
#define RULE_IMPORT_MAX          512 /* leases of another server in one command */
#define RULE_SUBNETS_MAX         1024
#define RULE_POOLS_MAX           4096
#define RULE_PROFILES_MAX        4096
#define RULE_GROUPS_MAX          256
#define RULE_POOL_ADDRESSES_MAX  (1u << 20) /* addresses of one pool */
#define RULE_POOLS_ADDRESSES_MAX (1u << 22) /* addresses of all pools together */

struct rule {
	/* Told of each flaw. */
	void (*on_flaw)(const struct rule *rule, const char *text);
	void *ctx;
	/* Where: a field of the record, or "menu.items" of one inside; NULL: the object as a whole.
	 * And which of a list. */
	const char *field;
	size_t index;
	size_t flaws;   /* before this one */
	uint32_t level; /* of the state that applies the object; 0: it is checked outside `apply` */
};

/* The checks of the kind table, each for the message of its name. They report one error per value. */
bool rule_subnet(struct rule *rule, const void *object);
bool rule_pool(struct rule *rule, const void *object);
bool rule_group(struct rule *rule, const void *object);
bool rule_host(struct rule *rule, const void *object);
bool rule_profile(struct rule *rule, const void *object);
bool rule_settings(struct rule *rule, const void *object);
/* For a kind without a function of its own: its name, its rows (rule_field()) and its owner. */
bool rule_by_rows(struct rule *rule, const char *noun, unsigned of, const ProtobufCMessage *object);

/* Letters, digits, '-', '_' and '.', beginning with a letter or digit; 1 to RULE_NAME_MAX bytes. */
bool rule_name(struct rule *rule, const char *what, const char *name);
bool rule_is_name(const char *name);
bool rule_is_variable_name(const char *name);
bool rule_is_builtin_profile(const char *name);
/* "known" and "unknown". */
bool rule_is_builtin_group(const char *name);
/* UTF-8 without control characters, but line ends and tabs if multiline; at most max bytes; may be
 * empty. */
bool rule_text(struct rule *rule, const char *what, const char *text, size_t max, bool multiline);
/* A relative path of a file: no empty part, no "." or "..", no backslash; 1 to 255 bytes. */
bool rule_path(struct rule *rule, const char *what, const char *path);
/* A unicast address of either family; not a loopback or an IPv6 link-local one. */
bool rule_ip(struct rule *rule, const char *what, ProtobufCBinaryData ip);
/* The same, where only IPv4 makes sense. */
bool rule_ip4(struct rule *rule, const char *what, ProtobufCBinaryData ip);
/* At most `max` addresses, each as rule_ip(). */
bool rule_ips(struct rule *rule, const char *what, const ProtobufCBinaryData *ips, size_t count,
	size_t max);
/* 0 (not set), or min to max. */
bool rule_seconds(struct rule *rule, const char *what, uint32_t value, uint32_t min, uint32_t max);
/* "NAME", "NAME@prev", or "NAME@DIGITS" with 12 to 64 hexadecimal digits. */
bool rule_image_ref(struct rule *rule, const char *what, const char *image);

/* field.h: is the value of a row within its limits? For numbers, words, texts, names and
 * addresses. */
bool rule_field(struct rule *rule, const char *what, const ProtobufCMessage *message,
	const struct field *field);

/* For the files of this folder. Tell a flaw; false. */
bool rule_refuse(struct rule *rule, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* What is judged next. */
struct rule *rule_at(struct rule *rule, const char *field, size_t index);

/* rule_terms.c: what several kinds of objects may say; `what` is whose it is ("subnet lab"). */
bool rule_options(struct rule *rule, const char *what, Pxe__Option *const *options, size_t count);
/* Is it in a space of DHCPv6? */
bool rule_option_is6(const Pxe__Option *option);
/* Seconds; 0: not said. */
bool rule_lease_times(
	struct rule *rule, const char *what, uint32_t usual, uint32_t min, uint32_t max);
bool rule_quirks(struct rule *rule, const char *what, const Pxe__Quirks *quirks);
/* Names, each as a group can have. */
bool rule_groups(struct rule *rule, const char *what, char *const *names, size_t count);
/* May be empty. */
bool rule_domain(struct rule *rule, const char *what, const char *domain);
/* Of one machine; by architecture, none twice. */
bool rule_boot(struct rule *rule, const char *what, const char *profile,
	Pxe__ArchProfile *const *profiles, size_t count);
bool rule_vars(struct rule *rule, const char *what, Pxe__Variable *const *vars, size_t count);
/* rule_profile.c: are there kernel arguments that the programs of the profile's chain would change?
 * What is filled in for a machine is judged then. */
bool rule_profile_args(struct rule *rule, const Pxe__Profile *profile);
/* rule_seed.c: does a template of the profile's seed use {{secret.NAME}}? */
bool rule_profile_uses_secrets(const Pxe__Profile *profile);
/* rule_seed.c: call on_name for each use of a secret in the seed, until it returns false. A name
 * may repeat. Returns false if on_name did. */
bool rule_profile_each_secret(
	const Pxe__Profile *profile, bool (*on_name)(void *ctx, const char *name), void *ctx);
/* rule_seed.c: is this template part of the profile's seed? */
bool rule_profile_seeds(const Pxe__Profile *profile, const char *template_name);
/* rule_seed.c: check the seed, the secrets, the shim and the kind of kernel. */
void rule_profile_trust(struct rule *rule, const Pxe__Profile *profile);
/* rule_profile.c: kernel arguments, a template of one line; may be empty. */
bool rule_args(struct rule *rule, const char *args);
/* Program paths by architecture, none twice. `profile` is their owner; NULL: the cluster is. */
bool rule_loaders(
	struct rule *rule, const Pxe__Profile *profile, Pxe__Loader *const *loaders, size_t count);
/* Whose it is: a site file's name, or empty. */
bool rule_owner(struct rule *rule, const char *owner);
/* Also true for a profile without a menu. */
bool rule_menu(struct rule *rule, const Pxe__Profile *profile);

#endif

/* proto/rule/warning/warning.h: settings that the cluster accepts but that are probably mistakes. Pure,
 * except through the caller's lookups.
 *
 * proto/rule/review/review.h runs them for each object of a change. Those whose code is a harm need
 * the operator's consent. No message contains the value of a variable, which may be a secret.
 */
#ifndef PROTO_RULE_WARNING_H
#define PROTO_RULE_WARNING_H

#include "proto/base/ip.h"
#include "proto/diag/diag.h"
#include "proto/diag/harm.h"
#include "proto/msg/diagnostic.pb-c.h"
#include "proto/msg/records.pb-c.h"

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#define WARNING_BYTES     800 /* of a message */
#define WARNING_BIT(kind) (UINT64_C(1) << (kind))

/* The categories by which callers select warnings. Each may have several codes. Their names in
 * warning.c are part of the API. */
enum warning_kind {
	WARNING_LEASE_SHORT,
	WARNING_SSH_KEY_PRIVATE,
	WARNING_SSH_KEY_INVALID,
	WARNING_SSH_KEY_MISSING,
	WARNING_PASSWORD_HASH_INVALID,
	WARNING_LETTER_CASE,
	WARNING_MAC_PATTERN,
	WARNING_MATCH_UNSTORED,
	WARNING_GATEWAY_OUTSIDE,
	WARNING_POOL_MISSING,
	WARNING_IP6_SERVICE_MISSING,
	WARNING_ADDRESS_IS_GATEWAY,
	WARNING_ADDRESS_IN_POOL,
	WARNING_ADDRESS_LEASED,
	WARNING_ADDRESS_DROPPED,
	WARNING_ADDRESS_STATIC,
	WARNING_ADDRESS_SAME_LINK,
	WARNING_BOND_CARDS,
	WARNING_SERVICE_OUTSIDE,
	WARNING_SERVER_ID,
	WARNING_IMAGE_MISSING,
	WARNING_FILE_MISSING,
	WARNING_INITRD_INVALID,
	WARNING_KERNEL_IS_ISO,
	WARNING_ISO_LIMITS,
	WARNING_VARIABLE_UNSET,
	WARNING_CLOUD_INIT,
	WARNING_REPORT_MISSING,
	WARNING_MEMORY_NEED,
	WARNING_SEED_INCOMPLETE,
	WARNING_SHIM_UNUSED,
	WARNING_ARGS_COPIED,
	WARNING_FIRST_BOOT_INVALID,
	WARNING_OPTION_EFFECT,
	/* The following are effects of a change, which warning_check() does not report. */
	WARNING_ERASING_PROFILE,
	WARNING_MATCH_EMPTY,
	WARNING_DISARMED,
	WARNING_SERIAL,
	WARNING_MEMORY_SHORT,
	WARNING_LOCK_UNCOVERED,
	WARNING_ROLLOUT,
	WARNING_INSTALLING,
	WARNING_LOADER_MISSING,
	WARNING_UUID_SHARED,
	WARNING_BARRED,
	WARNING_LIST_REPLACED,
	WARNING_DNS_MISSING,
	WARNING_VARIABLE_UNUSED,
	WARNING_VARIABLE_UNDECLARED,
	WARNING_CLUSTER,
	WARNING_CARD_TAKEN,
	WARNING_SUBNET_ASSUMED,
	WARNING_ADDRESS_UNUSABLE,
	WARNING_CANNOT_BOOT,
	WARNING_GROUP_TIE,
	WARNING_ROOT_IN_USE,
	WARNING_KINDS
};

/* The strings are valid only during the callback. */
struct warning {
	enum warning_kind kind;
	const char
		*field; /* of the record, such as "kernel" or "match.mac"; "": the whole object */
	size_t index;   /* in a list */
	const char *message;       /* the text and the remedy together */
	const char *text, *remedy; /* the remedy may be "" */
	struct diag_advice advice; /* with the code, and the object if the check knows it */
	bool is_tolerated;         /* as in Diagnostic */
};

/* Returns true if the change needs consent because of it. */
static inline bool warning_is_harm(const struct warning *warning)
{
	return !warning->is_tolerated && harm_is_code(warning->advice.code);
}

/* Passes a warning on, as DIAG_AS() does. */
#define WARNING_AS(warning) (warning)->advice, "%s", (warning)->text

struct warning_lease {
	uint8_t mac[16];
	size_t mac_bytes;
	uint64_t left_ms; /* until it ends at the latest */
};

/* Every lookup may be NULL. The checks that need it are then skipped. */
struct warning_check {
	void (*report)(void *ctx, const struct warning *warning);
	void *ctx;
	/* The object that the checked one replaces; NULL: it is new. Some warnings are given only
	 * when a setting changes. */
	const ProtobufCMessage *before;
	bool is_review;   /* also warn of doubtful addresses that have not changed */
	uint64_t ignored; /* WARNING_BIT() of the kinds that are not wanted */
	bool tolerates;   /* its warnings get Diagnostic.is_tolerated */

	/* A list that has all objects of this kind, or NULL if they are not known. It must stay valid
	 * until the check returns, and may contain either version of the checked object. */
	const Pxe__ObjectList *(*list)(void *ctx, Pxe__ObjectKind kind);
	/* Does the cluster, or any subnet, group or host, set this variable? */
	bool (*is_set)(void *ctx, const char *variable);
	/* Returns false if the address has no lease. */
	bool (*lease)(void *ctx, ipaddr ip, struct warning_lease *ret_lease);
	/* The version that a reference means, or NULL. Sets *ret_is_missing if no image has the name. */
	const Pxe__ImageVersion *(*image)(void *ctx, const char *reference, bool *ret_is_missing);
	/* For a version whose record does not list its files: 1 with the size, 0 if it has no such
	 * file, or -1 if that is not known. */
	int (*has_file)(
		void *ctx, const Pxe__ImageVersion *version, const char *path, uint64_t *ret_bytes);
	/* For such a version: a path that is similar to a missing one, on the heap, or NULL. */
	char *(*suggest_file)(void *ctx, const Pxe__ImageVersion *version, const char *path);
};

/* Runs all checks on an object that has passed kind_check(). */
void warning_check(const struct warning_check *check, const ProtobufCMessage *object);

/* Reports one warning, unless its kind is ignored. */
void warning_add(const struct warning_check *check, enum warning_kind kind, const char *field,
	size_t index, struct diag_advice advice, const char *format, ...)
	__attribute__((format(printf, 6, 7)));
const char *warning_kind_name(enum warning_kind kind);
/* The caller frees the result with pxe__diagnostic__free_unpacked(). */
Pxe__Diagnostic *warning_message_new(const struct warning *warning);
/* {"code", "kind", "field", "index", "text", "remedy"}, and "object" if it is known; a new reference. */
json_t *warning_json(const struct warning *warning);

/* ---- parts of warning_check(), for callers that need only one */

/* warning_files.c: the images of the profile exist, and have the files that it names. */
void warning_check_images(const struct warning_check *check, const Pxe__Profile *profile);
/* The same for one path, which is the value of `field`. */
void warning_check_file(const struct warning_check *check, const Pxe__ImageVersion *version,
	const char *path, const char *field, size_t index);
/* The file with this path, or the only one that differs from it in letter case, or NULL. */
const Pxe__ImageFile *warning_find_file(const Pxe__ImageVersion *version, const char *path);
bool warning_is_iso(const char *path);
/* warning_profile.c */
void warning_check_kernel(const struct warning_check *check, const Pxe__Profile *profile);
/* warning_address.c: warns if the host, which loses its reservation `ip` in this subnet, may have it as a static address.
 * `subnet` may be NULL. */
void warning_check_static(const struct warning_check *check, const Pxe__Host *host,
	const Pxe__Subnet *subnet, ipaddr ip);
/* Returns true and fills *ret_lease if a machine may be using the leased address. */
bool warning_lease_of(const Pxe__Lease *lease, uint64_t now_ms, struct warning_lease *ret_lease);

#endif

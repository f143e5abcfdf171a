/* ctl/import/kea/import_kea.h: the parts of the reader of Kea's configurations.
 *
 *   import_json.c        JSON with its places
 *   import_kea.c         global settings
 *   import_kea_scope.c   parameters that every scope can have
 *   import_kea_guard.c   built-in classes, and restrictions to classes
 *   import_kea_net.c     shared networks, subnets, pools
 *   import_kea_class.c   client classes and who belongs to them
 *   import_kea_host.c    reservations
 *   import_kea_option.c  option-data and option-def
 *   import_kea_rest.c    hooks, and what is left in the end
 */
#ifndef CTL_IMPORT_KEA_IMPORT_KEA_H
#define CTL_IMPORT_KEA_IMPORT_KEA_H

#include "ctl/import/kea/import_json.h"
#include "ctl/import/source/old.h"

#define KEA_LEASE_S 7200u /* where no file says another time */

struct kea_class;
struct kea_relay;

struct kea {
	struct import *im;
	struct old *old;
	struct kea_class **classes; /* a heap array */
	size_t class_count;
	struct kea_relay *relays;
	bool is_global_used;  /* some subnet takes reservations that stand in none */
	bool is_global_early; /* the classes of those count in any case */
	struct yaml_node
		*identifiers; /* the first of host-reservation-identifiers; NULL: all count */
	bool has_identity_remark;
	const char *class_name; /* whose definitions of options count before all others; "": none */
};

/* What subnets have from what they stand in. */
struct kea_outer {
	/* Which reservations count: of the subnet, those for all subnets, and those within pools. */
	bool in_subnet, is_global, in_pool;
	bool ignores_client_id;
	bool has_shares; /* calculate-tee-times */
	/* renew-timer and rebind-timer, t1-percent and t2-percent; NULL: not set */
	const struct yaml_node *timer[2], *share[2];
};

#define KEA_SUBNETS(kea) ((kea)->old->is_ip6 ? "subnet6" : "subnet4")

/* The importer; see struct import_source. */
int import_kea(struct import *im, const struct import_source *sources, size_t count);
/* What the files say, as they say it; *ret_error: 0, -ENOENT or -EINVAL, as import_kea() returns
 * it. */
struct old *kea_read(
	struct import *im, const struct import_source *sources, size_t count, int *ret_error);

#define kea_left_out(kea, at, ...)                                                                 \
	import_remark((kea)->im, IMPORT_LEFT_OUT, import_json_at(at), NULL, __VA_ARGS__)
/* What all scopes can say: options, lease times, what to boot. */
void kea_say(struct kea *kea, struct yaml_node *map, struct old_scope *scope);

/* Those of Kea that hold several values or have a space of their own. */
void kea_standard_definitions(struct kea *kea);
/* option-def of a map, and its option-data into the scope. */
void kea_options(struct kea *kea, struct yaml_node *map, struct old_scope *scope);
/* "01:02:03", "0x010203", digits of which the first lacks its zero, or "'text'". 0, or why not. */
int kea_encode_binary(
	struct kea *kea, const char *data, struct import_bytes *bytes, const char **ret_why);
/* The code of an option by its name there; 0: unknown. */
unsigned kea_option_code(const struct kea *kea, const char *name);

/* All of client-classes. */
void kea_classes(struct kea *kea, struct yaml_node *map);
/* Is it "VENDOR_CLASS_" followed by a value of option 60? */
bool kea_is_vendor_class(const char *name);
/* Creates the class if it is a vendor class, which needs no declaration. */
void kea_need_class(struct kea *kea, const char *name);
/* Creates the classes HA_NAME that this entry of hooks-libraries assigns. Every client is a member. */
void kea_ha_classes(struct kea *kea, struct yaml_node *hook);
/* Whom client-class or client-classes of a map let in. NULL: everybody. */
struct old_cond *kea_guard(struct kea *kea, struct yaml_node *map);
/* Classes that machines of this scope are looked through for besides; at the end: whom that makes.
 */
void kea_ask_classes(struct kea *kea, struct yaml_node *map, struct old_scope *scope);
void kea_end_classes(struct kea *kea);

/* Subnets, with their pools and reservations, and shared networks. */
void kea_subnets(struct kea *kea, struct yaml_node *map);
/* `reservations` of a map; subnet NULL: those for all subnets. */
void kea_hosts(struct kea *kea, struct yaml_node *map, struct old_scope *subnet,
	const struct kea_outer *outer);

void kea_hooks(struct kea *kea, struct yaml_node *map);
/* Reports every value that no reader took, unless it is known to be harmless. */
void kea_report_rest(struct kea *kea, struct yaml_node *root);

#endif

/* ctl/import/kea/import_kea.h: the parts of the reader of Kea's configurations.
 *
 *   import_json.c        JSON with its places
 *   import_kea.c         global settings, hooks, and what is left in the end
 *   import_kea_net.c     shared networks, subnets, pools, reservations
 *   import_kea_class.c   client classes, who belongs to them, and restrictions to them
 *   import_kea_option.c  options, and the other parameters that every scope can have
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
/* "01:02:03", "0x010203", digits of which the first lacks its zero, or "'text'". 0, or why not. */
int kea_encode_binary(
	struct kea *kea, const char *data, struct import_bytes *bytes, const char **ret_why);
/* The code of an option by its name there; 0: unknown. */
unsigned kea_option_code(const struct kea *kea, const char *name);

/* All of client-classes. */
void kea_classes(struct kea *kea, struct yaml_node *map);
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

#endif

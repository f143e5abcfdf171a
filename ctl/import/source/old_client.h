/* ctl/import/source/old_client.h: the clients that the old server is queried as. Pure.
 *
 * A client is a machine in a subnet: unknown, a declared host, or one that sends what a condition of
 * the configuration names (a vendor class, a user class, an identifier). Each client is queried as
 * every kind: without PXE, as U-Boot, and as the firmware and the iPXE of each architecture.
 */
#ifndef CTL_IMPORT_SOURCE_OLD_CLIENT_H
#define CTL_IMPORT_SOURCE_OLD_CLIENT_H

#include "ctl/import/source/old_ways.h"

#define OLD_NO_ARCH UINT16_MAX /* a client that is not PXE and sends no option 93 */

/* ---- kinds (old_kind.c) */

/* Fills old->arch: OLD_NO_ARCH first, then the common architectures and those that conditions name.
 */
void old_kind_find(struct old *old);
/* The index in old->arch; 0 if it is not there. */
size_t old_kind_index(const struct old *old, uint16_t arch);
/* False for OLD_NO_ARCH and U-Boot. */
bool old_kind_is_pxe(uint16_t arch);
/* Can a client of this architecture be iPXE? After HTTP Boot, iPXE reports the base architecture. */
bool old_kind_has_ipxe(uint16_t arch);
/* uefi-x64 for uefi-x64-http; any other architecture is its own base. */
uint16_t old_kind_base(uint16_t arch);
/* "no PXE", "bios", "iPXE on uefi-x64". */
const char *old_kind_name(struct old *old, uint16_t arch, bool is_ipxe);
/* An unknown client of this kind. */
void old_kind_asker(uint16_t arch, bool is_ipxe, struct old_asker *ret_asker);
/* Does this single test merely tell the kinds apart? */
bool old_kind_is_test(const struct old *old, const struct old_cond *test);
/* Returns true if the condition has only such tests. */
bool old_kind_decides(struct old *old, const struct old_cond *cond);

/* ---- traits (old_trait.c) */

/* What sets a machine apart besides its kind and subnet: terms that all hold, none negated. */
struct old_trait {
	struct old_way way;
	const struct old_cond *when; /* the terms as a condition; NULL: there are none */
	/* The condition in the configuration, if a group can match all of it; else `when`. */
	const struct old_cond *whole;
	const struct old_scope *scope; /* where it is first named */
	struct import_at at;
};

#define OLD_TRAITS_MAX 1024

struct old_traits {
	struct old_trait *trait; /* the first has no terms; fewer terms come first */
	size_t count;
	bool is_cut; /* there were more */
};

/* Is this term of a way a class that has no test and that no host names? */
bool old_is_empty_class(const struct old *old, const struct old_cond *term);
/* The traits that decide what is booted, and pairs of them. */
struct old_traits old_traits_of_boot(struct old *old);
/* All that any condition names; each of several alternatives is a trait of its own. */
struct old_traits old_traits_of_all(struct old *old);

/* ---- clients (old_client.c) */

struct old_client {
	const struct old_trait *trait;  /* NULL: none */
	const struct old_scope *host;   /* NULL: unknown */
	const struct old_scope *subnet; /* NULL only if the configuration has none */
	const struct old_scope *pool;   /* NULL: the first that admits it */
	const uint8_t *mac;             /* of an unknown client, 6 bytes; NULL: any */
	/* It stands for all with its trait, even if that is the identifier of a host. Otherwise it
	 * cannot have such a trait, and the host is queried instead. */
	bool is_generic;
};

/* The client as one kind. False: it cannot be of this kind, or not in this subnet or pool. */
bool old_client_asker(const struct old *old, const struct old_client *client, uint16_t arch,
	bool is_ipxe, struct old_asker *ret_asker);
/* Its reservation in its subnet; 0: none. */
ipaddr old_client_address(const struct old_client *client);
/* May the asker lease from this pool of this subnet? */
bool old_client_is_admitted(const struct old *old, const struct old_asker *asker,
	const struct old_scope *subnet, const struct old_scope *pool);
/* "any in 10.0.0.0", "vendor_class Acme* in 10.0.0.0", or the host's name or identifier. */
const char *old_client_name(struct old *old, const struct old_client *client);

/* A visitor returns false to stop, and so does the function that called it. */
typedef bool old_client_visit(void *ctx, const struct old_client *client);
/* A host in each subnet where it has an address, else in the first few that it may appear in. */
bool old_client_each_of_host(
	const struct old *old, const struct old_scope *host, old_client_visit *visit, void *ctx);
/* Each trait in each subnet and pool, then each host. Of very many combinations of a trait and a
 * subnet, the first are visited. */
bool old_client_each(
	struct old *old, const struct old_traits *traits, old_client_visit *visit, void *ctx);

#endif

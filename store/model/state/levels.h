/* store/model/state/levels.h: which configuration applies to a machine: cluster, subnet, pool, groups in
 * their order, host; each overrides those before it.
 *
 * Pure; everything is borrowed from the model and valid until it changes. The same functions decide
 * in the log (lease times, pool guards) and in a node's answers (options, quirks).
 */
#ifndef STORE_MODEL_STATE_LEVELS_H
#define STORE_MODEL_STATE_LEVELS_H

#include "store/model/model.h"
#include "store/model/state/host_of.h"

#define MODEL_GROUPS_MAX       RULE_GROUPS_MAX
#define MODEL_LINK_SUBNETS_MAX 32 /* of a shared network */
#define MODEL_LEVELS_MAX       (4 + MODEL_GROUPS_MAX)

/* What one level says; fields that it does not have are 0 or NULL. */
struct model_level {
	const char *kind;        /* "cluster", "subnet", "pool", "group", "host" */
	const char *name;        /* "" for the cluster */
	const Pxe__Group *group; /* NULL: it is another scope */
	uint32_t lease_s, lease_min_s, lease_max_s; /* 0: not said */
	Pxe__Option *const *options;
	size_t option_count;
	const Pxe__Quirks *quirks;         /* NULL: none */
	const char *profile;               /* "": not said */
	Pxe__ArchProfile *const *profiles; /* for some architectures, instead of `profile` */
	size_t profile_count;
	Pxe__Variable *const *vars;
	size_t var_count;
	const char *more_args; /* kernel arguments besides the profile's; NULL or "": none */
	char *const *files;    /* images */
	size_t file_count;
	Pxe__Toggle https_boot;
	Pxe__Bond bond;
};

struct model_levels {
	size_t count; /* weakest first */
	struct model_level level[MODEL_LEVELS_MAX];
	const Pxe__Settings *settings; /* NULL: none */
	const Pxe__Host *host;         /* NULL: unknown machine */
	enum model_host_by host_by;
	bool ignore; /* its host or a group says: never answer */
	bool locked; /* its host or a group says: never erase a disk */
};

const Pxe__Group *model_group(const struct model *model, const char *name); /* NULL: none */

/* The precedence of groups: by `order`, and then by name. */
bool model_group_overrides(const Pxe__Group *group, const Pxe__Group *other);
/* Does the machine belong to the group, by its match or because its host names it? `name` may be
 * "known" or "unknown" without a group of that name. */
bool model_in_group(const struct model *model, const Pxe__Subnet *subnet,
	const Pxe__ClientInfo *who, const Pxe__Host *host, const char *name);

/* subnet may be NULL. ip: its address, for the pool's level; 0: none yet. */
void model_levels_of(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, ipaddr ip, struct model_levels *ret_levels);

/* The common part of these, for model_resolve(). The caller has set `host` and `host_by`.
 * `pool` may be NULL. */
void model_levels_fill(struct model_levels *levels, const struct model *model,
	const Pxe__Subnet *subnet, const Pxe__ClientInfo *who, const Pxe__Machine *machine,
	const Pxe__Pool *pool);

/* Has the node that received the request found that a relay uses the address? */
bool model_is_relay_address(const Pxe__ClientInfo *who, ipaddr ip);

/* The pool that holds the address, if this machine may lease from it (its groups, exclusions);
 * NULL: none. */
const Pxe__Pool *model_pool_for(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, ipaddr ip);

/* The subnet of the address if it is on the same link as `link`: that subnet itself, or one of the
 * same shared network and address family; NULL: neither. */
const Pxe__Subnet *model_subnet_on_link(
	const struct model *model, const Pxe__Subnet *link, ipaddr ip);

/* How the subnet's clients are served: as the subnet says, else the cluster. The cluster's mode is
 * for DHCPv4: an IPv6 subnet is ON unless its dhcp or its dhcpv6 is off. */
Pxe__DhcpMode model_dhcp_mode(const struct model *model, const Pxe__Subnet *subnet);

/* The subnets of this one's address family on its link: itself first, then those of its shared
 * network by name, but not those that say themselves that another server gives their addresses.
 * Returns how many were stored. */
size_t model_link_subnets(const struct model *model, const Pxe__Subnet *link,
	const Pxe__Subnet *ret_subnets[MODEL_LINK_SUBNETS_MAX]);

/* For how long a machine that asks for no time of its own gets its address, in seconds; *ret_level
 * says so, NULL: built in. */
uint32_t model_lease_of_levels(
	const struct model_levels *levels, const struct model_level **ret_level);
/* The result of model_lease_time_s() for scopes that the caller has already. */
uint32_t model_lease_time_of_levels(const struct model_levels *levels, uint32_t asked_s);

/* What this level says that a machine of the architecture (option 93; UINT16_MAX: not known) boots:
 * the entry for the architecture, where "uefi-x64" also means "uefi-x64-http" if that has none of
 * its own, else the level's profile. NULL: nothing. */
const char *model_profile_of_level(const struct model_level *level, uint16_t arch);
/* The same of the strongest level that says anything; NULL: none does. */
const char *model_profile_of_levels(
	const struct model_levels *levels, uint16_t arch, const struct model_level **ret_level);
/* The value of a variable: host's, groups', profile's (may be NULL), subnet's, cluster's, the first
 * that is given. NULL: none. *ret_level: whose it is; NULL: the profile's. */
const char *model_var_of_levels(const struct model_levels *levels, const Pxe__Profile *profile,
	const char *name, const struct model_level **ret_level);
/* Visits the variables of these scopes, weakest first. The last one of a name has that value. */
void model_each_var_of_levels(const struct model_levels *levels, const Pxe__Profile *profile,
	void (*visit)(void *ctx, const Pxe__Variable *variable), void *ctx);

/* The strongest level that sets `bond`; NULL: none does. */
const struct model_level *model_bond_of_levels(const struct model_levels *levels);

/* Are there groups, or hosts known by a circuit? If not, commands need not carry what they match
 * by.
 */
bool model_has_matches(const struct model *model);
/* Is any host or group recognised by a user class, a client identifier or relay information? Only
 * a DHCP message carries these. */
bool model_matches_dhcp_options(const struct model *model);
bool model_group_matches_dhcp_options(const Pxe__Group *group);

#endif

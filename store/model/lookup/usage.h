/* store/model/lookup/usage.h: how much of each limit of the state is in use. Pure. No measurement scans the
 * hosts, machines, leases or secrets. */
#ifndef STORE_MODEL_LOOKUP_USAGE_H
#define STORE_MODEL_LOOKUP_USAGE_H

#include "store/model/model.h"

#define USAGE_VAR_SECRETS_MAX   1000 /* the rest of the vault is left to the cluster's own secrets */
#define USAGE_BLOCKS_MAX        65536      /* of all fallback pools */
#define USAGE_ROLLOUT_HOSTS_MAX 100000     /* of all rollouts together */
#define USAGE_RECORD_BYTES_MAX  1000000000 /* a snapshot has room for these and their framing */

enum usage_kind {
	USAGE_NONE,
	USAGE_MEMBERS,
	USAGE_HOSTS,
	USAGE_SUBNETS,
	USAGE_POOLS,
	USAGE_PROFILES,
	USAGE_GROUPS,
	USAGE_IMAGES,
	USAGE_OPERATORS,
	USAGE_TOKENS,
	USAGE_SERVICE_ADDRESSES,
	USAGE_BLOCKS,
	USAGE_ROLLOUTS,
	USAGE_ROLLOUT_HOSTS,
	USAGE_RECORD_BYTES,
	USAGE_LEASES,
	USAGE_LEASES_WITH_DERIVED, /* applies while some subnet has derived addresses */
	USAGE_POOL_ADDRESSES,
	USAGE_INTERFACES,
	USAGE_LINK_SUBNETS, /* of one family, in the largest shared network */
	USAGE_UNKNOWN_MACHINES,
	USAGE_UNREQUESTED_INVENTORIES,
	USAGE_VAR_SECRETS,
};

struct usage {
	uint64_t used;
	uint64_t max; /* 0: the limit does not apply to this state */
};

struct usage usage_of(const struct model *model, enum usage_kind kind);
/* Unknown machines get derived addresses only while there are fewer leases. */
#define USAGE_DERIVED_LEASES_MAX (MODEL_LEASES_MAX / 10 * 9)
/* The most subnets of one family that a link has. */
size_t usage_link_subnets(const struct model *model, bool is6);

#endif

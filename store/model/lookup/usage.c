#include "store/model/lookup/usage.h"

#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"
#include "store/model/state/secret_map.h"

size_t usage_link_subnets(const struct model *model, bool is6)
{
	struct hash_table earlier = {0};
	const Pxe__Subnet *subnet, *other;
	size_t most = 0;

	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++) {
		size_t count = 1, cursor = 0;
		if (msg_subnet_is6(subnet) != is6 || !internal_subnet_leases(subnet))
			continue;
		if (msg_subnet_is_shared(subnet)) {
			uint32_t hash = hash_string(subnet->shared_network) ^
					hash_string(subnet->interface);
			while ((other = hash_table_next(&earlier, hash, &cursor)) != NULL)
				count += msg_subnets_share_link(subnet, other);
			hash_table_put(&earlier, hash, (void *)(uintptr_t)subnet);
		}
		most = count > most ? count : most;
	}
	hash_table_fini(&earlier);
	return most;
}

static uint64_t count_rollouts(const struct model *model)
{
	const Pxe__Rollout *rollout;
	uint64_t count = 0;

	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++)
		count += !rollout->options->together;
	return count;
}

static uint64_t count_rollout_hosts(const struct model *model)
{
	const Pxe__Rollout *rollout;
	uint64_t hosts = 0;

	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++)
		hosts += rollout->total;
	return hosts;
}

static bool some_subnet_derives(const struct model *model)
{
	const Pxe__Subnet *subnet;

	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (internal_subnet_leases(subnet) && model_subnet_derives(model, subnet))
			return true;
	return false;
}

static struct usage records(const struct model *model, enum record_kind kind, uint64_t max)
{
	return (struct usage){model->shelf[kind].count, max};
}

struct usage usage_of(const struct model *model, enum usage_kind kind)
{
	switch (kind) {
	case USAGE_NONE: break;
	case USAGE_MEMBERS: return records(model, RECORD_MEMBER, MODEL_MEMBERS_MAX);
	case USAGE_HOSTS: return records(model, RECORD_HOST, MODEL_HOSTS_MAX);
	case USAGE_SUBNETS: return records(model, RECORD_SUBNET, MODEL_SUBNETS_MAX);
	case USAGE_POOLS: return records(model, RECORD_POOL, MODEL_POOLS_MAX);
	case USAGE_PROFILES: return records(model, RECORD_PROFILE, MODEL_PROFILES_MAX);
	case USAGE_GROUPS: return records(model, RECORD_GROUP, MODEL_GROUPS_MAX);
	case USAGE_IMAGES: return records(model, RECORD_IMAGE, MODEL_IMAGES_MAX);
	case USAGE_OPERATORS: return records(model, RECORD_OPERATOR, MODEL_OPERATORS_MAX);
	case USAGE_TOKENS: return records(model, RECORD_TOKEN, MODEL_TOKENS_MAX);
	case USAGE_SERVICE_ADDRESSES: return records(model, RECORD_PLACE, MODEL_SERVICE_MAX);
	case USAGE_BLOCKS: return records(model, RECORD_BLOCK, USAGE_BLOCKS_MAX);
	case USAGE_ROLLOUTS: return (struct usage){count_rollouts(model), MODEL_ROLLOUTS_MAX};
	case USAGE_ROLLOUT_HOSTS:
		return (struct usage){count_rollout_hosts(model), USAGE_ROLLOUT_HOSTS_MAX};
	case USAGE_RECORD_BYTES: return (struct usage){model->record_bytes, USAGE_RECORD_BYTES_MAX};
	case USAGE_LEASES: return (struct usage){model->leases.count, MODEL_LEASES_MAX};
	case USAGE_LEASES_WITH_DERIVED:
		return (struct usage){model->leases.count,
			some_subnet_derives(model) ? USAGE_DERIVED_LEASES_MAX : 0};
	case USAGE_POOL_ADDRESSES:
		return (struct usage){model->pools.address_count, MODEL_POOLS_ADDRESSES_MAX};
	case USAGE_INTERFACES:
		return (struct usage){model_interfaces(model).count, MSG_INTERFACES_MAX};
	case USAGE_LINK_SUBNETS:
		return (struct usage){internal_max(usage_link_subnets(model, false),
					      usage_link_subnets(model, true)),
			MODEL_LINK_SUBNETS_MAX};
	case USAGE_UNKNOWN_MACHINES:
		return (struct usage){machine_map_unknown_count(model), MODEL_MACHINES_MAX};
	case USAGE_UNREQUESTED_INVENTORIES:
		return (struct usage){model->machines.unrequested, MACHINE_UNREQUESTED_MAX};
	case USAGE_VAR_SECRETS:
		return (struct usage){
			secret_map_count(model, MODEL_VAR_SECRET_PREFIX), USAGE_VAR_SECRETS_MAX};
	}
	return (struct usage){0, 0};
}

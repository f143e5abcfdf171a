#include "store/model/lookup/waiting_hosts.h"

#include <assert.h>

#define HTYPE_ETHERNET 1
#define MAC_BYTES_MAX  16

/* By any of its declared hardware addresses. */
static bool has_lease(const struct model *model, const Pxe__Subnet *subnet, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		uint8_t client[1 + MAC_BYTES_MAX] = {HTYPE_ETHERNET};
		if (host->mac[i].len == 0 || host->mac[i].len > MAC_BYTES_MAX)
			continue;
		memcpy(client + 1, host->mac[i].data, host->mac[i].len);
		if (internal_lease_of_client(
			    &model->leases, subnet->name, client, 1 + host->mac[i].len) != NULL)
			return true;
	}
	return false;
}

static bool is_waiting(
	const struct model *model, const struct pool_subnet *entry, const Pxe__Host *host)
{
	return internal_host_ip_in(host, entry->first, entry->last) == 0 && !host->ignore &&
	       !has_lease(model, entry->subnet, host);
}

/* The subnet's entry, with a count that is valid now. */
static struct pool_subnet *entry_of(struct model *model, const Pxe__Subnet *subnet)
{
	struct pool_map *map = &model->pools;
	size_t at = pool_map_subnet_from(map, msg_ip_get(subnet->network_ip));

	if (at == map->subnet_count || map->subnets[at].subnet != subnet)
		return NULL;
	struct pool_subnet *entry = &map->subnets[at];
	if (entry->waiting.host_changes != map->host_changes)
		entry->waiting = (struct pool_waiting){.host_changes = map->host_changes};
	return entry;
}

bool waiting_hosts_reach(struct model *model, const Pxe__Subnet *subnet, uint64_t count)
{
	struct pool_subnet *entry = entry_of(model, subnet);
	const Pxe__Host *host;

	assert(entry != NULL);
	while (entry->waiting.count < count &&
		(host = internal_at(model, RECORD_HOST, entry->waiting.examined)) != NULL) {
		entry->waiting.examined++;
		entry->waiting.count += is_waiting(model, entry, host);
	}
	return entry->waiting.count >= count;
}

/* The count of the lease's subnet, if it has examined the lease's host and that host is waiting. */
static size_t *count_of(struct model *model, const Pxe__Lease *lease)
{
	const ProtobufCBinaryData client = lease->client;

	if ((lease->state != OFFERED && lease->state != BOUND) || client.len < 2 ||
		client.len > 1 + MAC_BYTES_MAX || client.data[0] != HTYPE_ETHERNET)
		return NULL;
	const Pxe__Subnet *subnet = model_subnet(model, lease->subnet);
	struct pool_subnet *entry = subnet != NULL ? entry_of(model, subnet) : NULL;
	if (entry == NULL || entry->waiting.examined == 0)
		return NULL;
	const Pxe__Host *host = model_host_of_mac(model, client.data + 1, client.len - 1);
	if (host == NULL ||
		internal_index_of(model, RECORD_HOST, host->name) >= entry->waiting.examined ||
		!is_waiting(model, entry, host))
		return NULL;
	return &entry->waiting.count;
}

void waiting_hosts_before_lease(struct model *model, const Pxe__Lease *added)
{
	size_t *count = count_of(model, added);

	if (count != NULL)
		(*count)--;
}

void waiting_hosts_after_lease(struct model *model, const Pxe__Lease *removed)
{
	size_t *count = count_of(model, removed);

	if (count != NULL)
		(*count)++;
}

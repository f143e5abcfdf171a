#include "store/model/lookup/lookup_facts.h"

#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state/internal.h"

#include <string.h>

bool model_tells_machines_apart(const struct model *model)
{
	return internal_at(model, RECORD_HOST, 0) != NULL ||
	       internal_at(model, RECORD_GROUP, 0) != NULL;
}

bool model_groups_match_firmware(const struct model *model)
{
	const Pxe__Group *group;

	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++) {
		const Pxe__Match *match = group->match;

		if (match != NULL && match->n_arch + match->n_vendor_class + match->n_uuid > 0)
			return true;
	}
	return false;
}

bool model_has_uuid_hosts(const struct model *model)
{
	return model->shelf[RECORD_HOST_UUID].count > 0;
}

const Pxe__Pool *model_first_pool_in(const struct model *model, const Pxe__Subnet *subnet)
{
	ipaddr first, last;
	size_t begin;

	internal_subnet_range(subnet, &first, &last);
	const size_t end = pool_map_spans_in(&model->pools, first, last, &begin);

	return begin < end ? model->pools.spans[begin].pool : NULL;
}

bool model_has_reservation_in(const struct model *model, const Pxe__Subnet *subnet)
{
	ipaddr first, last;

	internal_subnet_range(subnet, &first, &last);
	return internal_has_reservation(model, subnet, first, last);
}

bool model_is_pool_ip(const struct model *model, ipaddr ip)
{
	return pool_map_span_of(&model->pools, ip) != NULL;
}

/* The host may have been declared or renamed since the machine's last request. */
static const Pxe__Host *host_of_lease(const struct model *model, const Pxe__Machine *machine)
{
	const struct lease_record *record =
		lease_table_find(&model->leases, msg_ip_get(machine->ip));

	if (record == NULL)
		return NULL;
	Pxe__ClientInfo who = internal_client_of_lease(record);

	if (who.mac.len != machine->mac.len ||
		memcmp(who.mac.data, machine->mac.data, who.mac.len) != 0)
		return NULL;
	const Pxe__Host *host = model_client_of(model, NULL, &who).host;

	return host != NULL ? host : model_host_of_ip(model, msg_ip_get(machine->ip));
}

const Pxe__Host *model_host_of_seen(const struct model *model, const Pxe__Machine *machine)
{
	const Pxe__Host *host = model_host_of_mac(model, machine->mac.data, machine->mac.len);

	if (host != NULL)
		return host;
	host = model_bound_host(model, machine);
	/* A record of feature level 4 gets its binding with the machine's next request. */
	if (host == NULL && machine->binding == NULL && machine->host[0] != '\0')
		host = model_host(model, machine->host);
	if (host == NULL && machine->binding == NULL && machine->ip.len > 0)
		host = host_of_lease(model, machine);
	return host != NULL && host->n_mac == 0 ? host : NULL;
}

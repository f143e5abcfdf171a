#include "store/model/lookup/lookup_ip6.h"

#include "proto/base/sha256.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/state/internal.h"

#include <string.h>

/* shared_network: NULL for any. */
static const Pxe__Subnet *first_subnet6(const struct model *model, const char *shared_network)
{
	const struct shelf *subnets = &model->shelf[RECORD_SUBNET];

	for (size_t i = 0; i < subnets->count; i++) {
		const Pxe__Subnet *subnet = (const Pxe__Subnet *)subnets->records[i]->message;
		if (msg_subnet_is6(subnet) &&
			(shared_network == NULL ||
				strcmp(subnet->shared_network, shared_network) == 0))
			return subnet;
	}
	return NULL;
}

bool model_has_ip6(const struct model *model)
{
	return first_subnet6(model, NULL) != NULL;
}

size_t model_lease_count6(const struct model *model)
{
	return model->leases.count6;
}

bool model_serves_ip6(const struct model *model, const Pxe__Member *member)
{
	return ip_is6(msg_ip_get(member->serve_ip)) || model_has_ip6(model);
}

static const Pxe__Subnet *subnet_of(const struct model *model, ipaddr ip)
{
	return ip != 0 ? model_subnet_of(model, ip) : NULL;
}

const Pxe__Subnet *model_own_subnet6(
	const struct model *model, const Pxe__Member *member, const char *interface)
{
	const Pxe__Subnet *subnet = subnet_of(model, msg_member_ip(member, true));

	if (interface[0] != '\0')
		return model_subnet_on(model, interface, true);
	if (subnet == NULL)
		subnet = subnet_of(model, model_service_ip_on(model, "", true));
	if (subnet != NULL)
		return subnet;
	subnet = subnet_of(model, msg_member_ip(member, false));
	if (subnet == NULL || subnet->shared_network[0] == '\0')
		return NULL;
	return first_subnet6(model, subnet->shared_network);
}

size_t model_client_of_duid(
	uint8_t type, ProtobufCBinaryData client_id, uint8_t ret_client[MODEL_CLIENT_MAX])
{
	uint8_t digest[SHA256_BYTES];

	if (client_id.len >= MODEL_CLIENT_MAX) {
		sha256_of(client_id.data, client_id.len, digest);
		client_id = (ProtobufCBinaryData){MODEL_CLIENT_MAX - 1, digest};
	}
	ret_client[0] = type;
	if (client_id.len > 0)
		memcpy(ret_client + 1, client_id.data, client_id.len);
	return 1 + client_id.len;
}

bool model_lease_of_client_id(const struct model *model, ipaddr ip, ProtobufCBinaryData client_id,
	struct lease *ret_lease)
{
	const struct lease_record *record = lease_table_find(&model->leases, ip);

	return record != NULL && client_id.len > 0 && record->client_id_bytes == client_id.len &&
	       memcmp(lease_record_client_id(record), client_id.data, client_id.len) == 0 &&
	       model_lease_of_ip(model, ip, ret_lease);
}

bool model_subnet_derives(const struct model *model, const Pxe__Subnet *subnet)
{
	return msg_subnet_is6(subnet) && subnet->prefix_len == DERIVED_IP_PREFIX &&
	       model_first_pool_in(model, subnet) == NULL;
}

bool model_is_derived_for(
	const struct model *model, const Pxe__Subnet *subnet, const Pxe__ClientInfo *who, ipaddr ip)
{
	return model_subnet_derives(model, subnet) &&
	       ip_in(ip, msg_ip_get(subnet->network_ip), DERIVED_IP_PREFIX) &&
	       derived_ip_is_of(ip, who->client.data, who->client.len) &&
	       internal_reservation(model, ip) == NULL && !internal_never_leased(model, subnet, ip);
}

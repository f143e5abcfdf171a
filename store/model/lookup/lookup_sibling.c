#include "store/model/lookup/lookup_sibling.h"

#include "store/model/state/internal.h"

size_t model_siblings_of_lease(
	const struct model *model, ipaddr ip, struct model_sibling ret_siblings[MODEL_SIBLINGS_MAX])
{
	const struct lease_table *const tables[] = {&model->leases, &model->ended.table};
	const struct lease_record *own = internal_lease_at(model, ip), *other;
	size_t count = 0, visits = 0;
	if (own == NULL)
		return 0;
	const Pxe__ClientInfo who = internal_client_of_lease(own);
	const Pxe__Host *host = internal_machine_of_lease(model, own);
	const bool has_cards = host != NULL && host->n_mac > 1;
	for (size_t i = 0; i < 2 * (has_cards ? host->n_mac : 1); i++) {
		const ProtobufCBinaryData mac = has_cards ? host->mac[i / 2] : who.mac;
		size_t cursor = 0;
		while (visits < MODEL_SIBLINGS_MAX &&
			(other = lease_table_next_of_mac(tables[i % 2], mac, &cursor)) != NULL) {
			const bool is_same_client = internal_same_bytes(
				internal_client_of_lease(other).client, who.client);
			visits++;
			if (other != own && other->since_ms != 0 &&
				(is_same_client || !internal_same_bytes(mac, who.mac)))
				ret_siblings[count++] = (struct model_sibling){other->ip,
					other->since_ms, other->started_ms, is_same_client};
		}
	}
	return count;
}

#include "node/tracking/machines/machines_who.h"

#include <assert.h>
#include <string.h>

bool machines_mac_of_ip(const struct model *model, struct observed *observed, ipaddr ip,
	uint64_t now_ms, uint8_t ret_mac[16], uint8_t *ret_mac_bytes)
{
	struct lease lease;
	const Pxe__Host *host;
	size_t bytes;

	assert(model != NULL && ret_mac != NULL && ret_mac_bytes != NULL);
	if (ip == 0)
		return false;
	bytes = observed_mac_of_ip(observed, model, ip, now_ms, ret_mac);
	if (bytes > 0) {
		*ret_mac_bytes = (uint8_t)bytes;
		return true;
	}
	if (model_lease_of_ip(model, ip, &lease) && lease.mac_len > 0 &&
		model_lease_state(model, &lease, now_ms) != PXE__LEASE_STATE__LEASE_FREE) {
		*ret_mac_bytes = lease.mac_len;
		memcpy(ret_mac, lease.mac, lease.mac_len);
		return true;
	}
	host = model_host_of_ip(model, ip);
	if (host == NULL && observed_mac_in_ip(ip, ret_mac) &&
		(model_host_of_mac(model, ret_mac, 6) != NULL ||
			model_machine_seen(model, ret_mac, 6) != NULL)) {
		*ret_mac_bytes = 6;
		return true;
	}
	if (host == NULL || host->n_mac == 0 || host->mac[0].len == 0 || host->mac[0].len > 16)
		return false;
	*ret_mac_bytes = (uint8_t)host->mac[0].len;
	memcpy(ret_mac, host->mac[0].data, host->mac[0].len);
	return true;
}

#include "proto/msg/service_mac.h"

#include "proto/base/sha256.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <string.h>

void service_mac(const uint8_t *cluster_id, size_t cluster_id_bytes, ipaddr ip,
	uint8_t ret_mac[SERVICE_MAC_BYTES])
{
	struct sha256 *state = sha256_new();
	uint8_t address[IP_BYTES_MAX], hash[SHA256_BYTES];

	assert(cluster_id != NULL || cluster_id_bytes == 0);
	sha256_update(state, cluster_id, cluster_id_bytes);
	sha256_update(state, address, ip_write(ip, address));
	sha256_finish(state, hash);
	ret_mac[0] = 0x02; /* one machine's, locally administered */
	memcpy(ret_mac + 1, hash, SERVICE_MAC_BYTES - 1);
}

bool service_mac_is_one(const Pxe__Settings *settings, const uint8_t mac[SERVICE_MAC_BYTES])
{
	uint8_t known[SERVICE_MAC_BYTES];

	if (settings == NULL || mac[0] != 0x02)
		return false;
	for (size_t i = 0; i < settings->n_service_ip; i++) {
		service_mac(settings->cluster_id.data, settings->cluster_id.len,
			msg_ip_get(settings->service_ip[i]), known);
		if (memcmp(known, mac, sizeof known) == 0)
			return true;
	}
	return false;
}

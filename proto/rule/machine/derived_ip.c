#include "proto/rule/machine/derived_ip.h"

#include "proto/base/sha256.h"

#include <assert.h>

#define ETHERNET     1
#define MAC_BYTES    6
#define HASHED_DIGIT (UINT64_C(1) << 60)

static uint64_t big_endian(const uint8_t *bytes, size_t size)
{
	uint64_t value = 0;

	for (size_t i = 0; i < size; i++)
		value = value << 8 | bytes[i];
	return value;
}

static uint64_t interface_id(const uint8_t *client, size_t client_bytes, uint8_t number)
{
	uint8_t digest[SHA256_BYTES];

	if (client_bytes == 1 + MAC_BYTES && client[0] == ETHERNET)
		return (uint64_t)number << 48 | big_endian(client + 1, MAC_BYTES);
	struct sha256 *hash = sha256_new();
	sha256_update(hash, client, client_bytes);
	sha256_update(hash, &number, 1);
	sha256_finish(hash, digest);
	return HASHED_DIGIT | big_endian(digest, 8) >> 4;
}

ipaddr derived_ip(ipaddr network, const uint8_t *client, size_t client_bytes, unsigned number)
{
	assert(ip_is6(network) && number < DERIVED_IP_NUMBERS);
	uint64_t id = interface_id(client, client_bytes, (uint8_t)number);

	return id < DERIVED_IP_LOWEST ? 0 : ip_network(network, DERIVED_IP_PREFIX) | id;
}

bool derived_ip_is_of(ipaddr ip, const uint8_t *client, size_t client_bytes)
{
	for (unsigned number = 0; ip_is6(ip) && number < DERIVED_IP_NUMBERS; number++)
		if (derived_ip(ip, client, client_bytes, number) == ip)
			return true;
	return false;
}

bool derived_ip_mac(ipaddr ip, uint8_t ret_mac[6])
{
	uint64_t id = (uint64_t)ip;

	if (!ip_is6(ip) || id < DERIVED_IP_LOWEST || id >> 48 >= DERIVED_IP_NUMBERS)
		return false;
	for (size_t i = MAC_BYTES; i-- > 0; id >>= 8)
		ret_mac[i] = (uint8_t)id;
	return true;
}

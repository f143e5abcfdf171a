#include "proto/wire/packet/ip_sum.h"

uint64_t ip_sum(uint64_t sum, const uint8_t *data, size_t size)
{
	size_t i = 0;
	for (; i + 1 < size; i += 2)
		sum += (uint32_t)data[i] << 8 | data[i + 1];
	if (i < size)
		sum += (uint32_t)data[i] << 8;
	return sum;
}

uint64_t ip_sum_pseudo(ipaddr source, ipaddr destination, uint8_t protocol, size_t bytes)
{
	uint8_t addresses[2 * IP_BYTES_MAX];
	size_t size = ip_write(source, addresses);

	size += ip_write(destination, addresses + size);
	return ip_sum(protocol + bytes, addresses, size);
}

uint16_t ip_sum_fold(uint64_t sum)
{
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)sum;
}

void ip_sum_put(uint8_t place[2], uint16_t checksum)
{
	place[0] = (uint8_t)(checksum >> 8);
	place[1] = (uint8_t)checksum;
}

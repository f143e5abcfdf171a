#include "proto/base/ip.h"

/* Between an IPv6 address as it is on the wire and as it is kept: exchanges ::/96 and
 * ::ffff:0:0/96. */
static ipaddr exchange(ipaddr ip)
{
	return ip >> 32 == 0 || ip >> 32 == 0xffff ? ip ^ IP6_ANY : ip;
}

ipaddr ip_read(const uint8_t *bytes, size_t size)
{
	if (size == 4)
		return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 |
		       (uint32_t)bytes[2] << 8 | bytes[3];
	if (size != 16)
		return 0;
	ipaddr ip = 0;
	for (size_t i = 0; i < size; i++)
		ip = ip << 8 | bytes[i];
	ip = exchange(ip);
	return ip_is6(ip) && ip != IP6_ANY ? ip : 0;
}

size_t ip_write(ipaddr ip, uint8_t *ret_bytes)
{
	size_t size = ip_bits(ip) / 8;

	if (ip_is6(ip))
		ip = exchange(ip);
	for (size_t i = size; i-- > 0; ip >>= 8)
		ret_bytes[i] = (uint8_t)ip;
	return size;
}

static ipaddr host_bits(ipaddr ip, unsigned prefix)
{
	unsigned bits = ip_bits(ip);

	return prefix >= bits ? 0 : ~(ipaddr)0 >> (128 - bits + prefix);
}

ipaddr ip_network(ipaddr ip, unsigned prefix)
{
	ipaddr mask = ~host_bits(ip, prefix);

	return ip_is6(ip) ? exchange(exchange(ip) & mask) : ip & mask;
}

ipaddr ip_last(ipaddr ip, unsigned prefix)
{
	ipaddr bits = host_bits(ip, prefix);

	return ip_is6(ip) ? exchange(exchange(ip) | bits) : ip | bits;
}

bool ip_in(ipaddr ip, ipaddr network, unsigned prefix)
{
	return ip_same_family(ip, network) && ip_network(ip, prefix) == ip_network(network, prefix);
}

bool ip_is_loopback(ipaddr ip)
{
	return ip >> 24 == 127 || ip == IP6_LOOPBACK;
}

bool ip_is_multicast(ipaddr ip)
{
	return ip >> 28 == 0xe || ip >> 120 == 0xff;
}

bool ip_is_link_local(ipaddr ip)
{
	return ip >> 16 == 0xa9fe || ip >> 118 == 0xfe80 >> 6;
}

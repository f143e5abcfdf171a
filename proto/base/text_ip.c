/* The texts of addresses of either family; see text.h. */
#include "proto/base/text.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

int text_ip_parse(const char *text, ipaddr *ret_address)
{
	static const uint8_t zeros[IP_BYTES_MAX];
	uint8_t bytes[IP_BYTES_MAX];
	uint32_t ip4;

	if (text_ip4_parse(text, &ip4) == 0) {
		*ret_address = ip4;
		return 0;
	}
	if (inet_pton(AF_INET6, text, bytes) != 1)
		return -EINVAL;
	ipaddr ip =
		memcmp(bytes, zeros, sizeof bytes) == 0 ? IP6_ANY : ip_read(bytes, sizeof bytes);
	if (ip == 0)
		return -EINVAL;
	*ret_address = ip;
	return 0;
}

char *text_ip_format(ipaddr address, char buffer[TEXT_IP_BYTES])
{
	uint8_t bytes[IP_BYTES_MAX];

	if (ip_write(address, bytes) == 4)
		return text_ip4_format(ip_v4(address), buffer);
	inet_ntop(AF_INET6, bytes, buffer, TEXT_IP_BYTES);
	return buffer;
}

int text_cidr_parse(const char *text, ipaddr *ret_address, unsigned *ret_prefix)
{
	char copy[INET6_ADDRSTRLEN];
	size_t bytes = strcspn(text, "/");
	ipaddr address;
	uint64_t prefix;

	if (text[bytes] != '/' || bytes >= sizeof copy)
		return -EINVAL;
	memcpy(copy, text, bytes);
	copy[bytes] = '\0';
	text += bytes + 1;
	if (text_ip_parse(copy, &address) != 0 || (text[0] == '0' && text[1] != '\0'))
		return -EINVAL;
	int status = text_u64_parse(text, ip_bits(address), &prefix);
	if (status != 0)
		return status;
	*ret_address = address;
	*ret_prefix = (unsigned)prefix;
	return 0;
}

char *text_cidr_format(ipaddr address, unsigned prefix, char buffer[TEXT_CIDR_BYTES])
{
	snprintf(buffer, TEXT_CIDR_BYTES, "%s/%u", TEXT_IP(address), prefix & 255);
	return buffer;
}

char *text_ip_host_format(ipaddr address, char buffer[TEXT_IP_HOST_BYTES])
{
	snprintf(buffer, TEXT_IP_HOST_BYTES, ip_is6(address) ? "[%s]" : "%s", TEXT_IP(address));
	return buffer;
}

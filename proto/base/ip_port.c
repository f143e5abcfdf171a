#include "proto/base/ip_port.h"

#include "proto/base/text.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

bool ip_port_parse_host(const char *text, size_t bytes, ipaddr *ret_ip)
{
	bool has_brackets = bytes >= 2 && text[0] == '[' && text[bytes - 1] == ']';
	char bare[INET6_ADDRSTRLEN];
	ipaddr ip;

	if (has_brackets) {
		text++;
		bytes -= 2;
	}
	if (bytes >= sizeof bare)
		return false;
	memcpy(bare, text, bytes);
	bare[bytes] = '\0';
	if (text_ip_parse(bare, &ip) != 0 || ip_is6(ip) != has_brackets)
		return false;
	*ret_ip = ip;
	return true;
}

bool ip_port_parse(const char *text, ipaddr *ret_ip, uint16_t *ret_port)
{
	const char *colon = strrchr(text, ':');
	uint64_t port;

	if (colon == NULL || text_u64_parse(colon + 1, UINT16_MAX, &port) != 0 ||
		!ip_port_parse_host(text, (size_t)(colon - text), ret_ip))
		return false;
	*ret_port = (uint16_t)port;
	return true;
}

bool ip_port_parse_loose(const char *text, ipaddr *ret_ip, uint16_t *port)
{
	uint16_t given;
	ipaddr ip;

	if (text_ip_parse(text, ret_ip) == 0 || ip_port_parse_host(text, strlen(text), ret_ip))
		return true;
	if (!ip_port_parse(text, &ip, &given) || given == 0)
		return false;
	*ret_ip = ip;
	*port = given;
	return true;
}

char *ip_port_format(ipaddr ip, uint16_t port, char buffer[IP_PORT_BYTES])
{
	snprintf(buffer, IP_PORT_BYTES, "%s:%u", TEXT_IP_HOST(ip), (unsigned)port);
	return buffer;
}

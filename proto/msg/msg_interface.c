#include "proto/msg/msg_interface.h"

ipaddr msg_member_ip_on(const Pxe__Member *member, const char *interface, bool is6)
{
	if (member == NULL)
		return 0;
	if (interface[0] == '\0')
		return msg_member_ip(member, is6);
	for (size_t i = 0; i < member->n_interface_addresses; i++) {
		const Pxe__InterfaceAddress *address = member->interface_addresses[i];
		ipaddr ip = msg_ip_get(address->ip);
		if (ip_is6(ip) == is6 && strcmp(address->interface, interface) == 0)
			return ip;
	}
	return 0;
}

bool msg_member_has_ip(const Pxe__Member *member, ipaddr ip)
{
	for (size_t i = 0; i < member->n_interface_addresses; i++)
		if (msg_ip_get(member->interface_addresses[i]->ip) == ip)
			return true;
	return msg_member_ip(member, ip_is6(ip)) == ip;
}

bool msg_member_is_host(const Pxe__Member *member, const Pxe__Host *host)
{
	for (size_t i = 0; member->server != NULL && i < member->server->n_cards; i++) {
		const ProtobufCBinaryData mac = member->server->cards[i]->mac;
		for (size_t k = 0; mac.len > 0 && k < host->n_mac; k++)
			if (host->mac[k].len == mac.len &&
				memcmp(host->mac[k].data, mac.data, mac.len) == 0)
				return true;
	}
	return false;
}

/* proto/msg/msg_settings.h: what the settings of a cluster mean. Pure. */
#ifndef PROTO_MSG_MSG_SETTINGS_H
#define PROTO_MSG_MSG_SETTINGS_H

#include "proto/msg/msg_ip.h"
#include "proto/msg/records.pb-c.h"

/* The first service address of a family; 0: none. `settings` may be NULL. */
static inline ipaddr msg_service_ip(const Pxe__Settings *settings, bool is6)
{
	for (size_t i = 0; settings != NULL && i < settings->n_service_ip; i++) {
		ipaddr ip = msg_ip_get(settings->service_ip[i]);
		if (ip_is6(ip) == is6)
			return ip;
	}
	return 0;
}

/* `settings` may be NULL. */
static inline bool msg_is_service_ip(const Pxe__Settings *settings, ipaddr ip)
{
	for (size_t i = 0; settings != NULL && ip != 0 && i < settings->n_service_ip; i++)
		if (msg_ip_get(settings->service_ip[i]) == ip)
			return true;
	return false;
}

/* Do machines' names go to a DNS server, by updates or by the hosts file? `settings` may be NULL. */
static inline bool msg_publishes_names(const Pxe__Settings *settings)
{
	return settings != NULL && (settings->dns_update_ip.len > 0 || settings->hosts_file);
}

/* The address at which the member serves clients of a family; 0: none. */
static inline ipaddr msg_member_ip(const Pxe__Member *member, bool is6)
{
	ipaddr ip = msg_ip_get(member->serve_ip);

	if (ip_is6(ip) == is6)
		return ip;
	return is6 ? msg_ip_get(member->serve_ip6) : 0;
}

static inline bool msg_subnet_is6(const Pxe__Subnet *subnet)
{
	return subnet->network_ip.len == IP_BYTES_MAX;
}

#endif

/* node/outbound/dns/dns_hosts.h: keeps the hosts file of this node, while the setting `hosts-file` is on.
 *
 *   state, journal -> dns_follow -> dns_plan -> dns_hosts_copy -> a worker formats and writes it
 *
 * It needs neither a quorum nor the time, because it reads the state as of its last command. Loop thread only.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_HOSTS_H
#define NODE_OUTBOUND_DNS_DNS_HOSTS_H

#include "node/lease/dhcp/dhcp_service.h"

#define DNS_HOSTS_FILE "machines.hosts"

struct dns_hosts;

/* The replica and the DHCP service are borrowed until dns_hosts_close(). */
struct dns_hosts *dns_hosts_open(
	uv_loop_t *loop, struct replica *replica, struct dhcp_service *dhcp, const char *directory);
/* From replica_config.on_record. */
void dns_hosts_on_record(struct dns_hosts *hosts, const uint8_t *key, size_t key_bytes);
/* The file stays, so that names resolve during a restart. */
void dns_hosts_close(struct dns_hosts *hosts);

#endif

/* node/outbound/dns/dns_hosts.h: keeps the hosts file of this node, while the setting `hosts-file` is on.
 *
 *   state, journal -> dns_follow -> dns_plan -> dns_hosts_copy -> a worker formats and writes it
 *
 * It needs neither a quorum nor the time, because it reads the state as of its last command. Loop thread only.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_HOSTS_H
#define NODE_OUTBOUND_DNS_DNS_HOSTS_H

#include "proto/base/ip.h"
#include "store/replica/replica.h"

#define DNS_HOSTS_FILE "machines.hosts"

struct dns_hosts;

struct dns_hosts_config {
	uv_loop_t *loop;
	struct replica *replica; /* borrowed */
	const char *directory;   /* copied */
	/* The node's journal, as in dhcp_service.h. It must outlive dns_hosts_close(). */
	void *journal;
	bool (*lease_of_ip)(void *journal, ipaddr ip, Pxe__ClientInfo *ret_who);
	void (*watch_journal)(void *journal, void (*on_entry)(void *ctx, ipaddr ip), void *ctx);
};

struct dns_hosts *dns_hosts_open(const struct dns_hosts_config *config);
/* From replica_config.on_record. */
void dns_hosts_on_record(struct dns_hosts *hosts, const uint8_t *key, size_t key_bytes);
/* Returns the file's plan, or NULL if the setting is off. *ret_is_behind: the file may lack some of the state. */
const struct dns_plan *dns_hosts_plan(
	const struct dns_hosts *hosts, const char **ret_path, bool *ret_is_behind);
/* Returns why the last write failed, or 0. */
int dns_hosts_errno(const struct dns_hosts *hosts);
/* The file stays, so that names resolve during a restart. */
void dns_hosts_close(struct dns_hosts *hosts);

#endif

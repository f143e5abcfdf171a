/* node/outbound/dns/dns_service.h: names of leases and hosts go to the site's name server, by whichever node
 * leads (RFC 2136, signed as RFC 8945 says).
 *
 *   state -> dns_called() -> dns_plan -> dns_exchange -> dns_tsig -> dns_link -> name server
 *
 * Off unless the cluster's settings name a server. Every node follows the state; the leader sends, a
 * few messages at a time, and tells the others up to when all is done (dns_plan.h). Nothing of this
 * is in the way of a DHCP answer. What was removed and is not confirmed is in a file over a restart
 * (dns_memory.h). Loop thread only.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_SERVICE_H
#define NODE_OUTBOUND_DNS_DNS_SERVICE_H

#include "node/outbound/dns/dns_plan.h"
#include "node/outbound/dns/dns_tsig.h"
#include "proto/base/ip.h"
#include "store/replica/replica.h"

#define DNS_PORT       53
#define DNS_KEY_SECRET "dns/key" /* in the vault: algorithm, NUL, name, NUL, secret */

struct dns_service;

struct dns_service_config {
	uv_loop_t *loop;
	struct replica *replica; /* borrowed */
	const char *directory;   /* for what is to be remembered; copied */
	void *ctx;
	/* The key that the server knows. 0; -ENOENT: there is none, messages are not signed; else
	 * why it cannot be had, in ret_error. */
	int (*key)(void *ctx, struct dns_key *ret_key, char *ret_error, size_t error_bytes);
};

int dns_service_open(const struct dns_service_config *config, struct dns_service **ret_service);
/* From replica_config.on_record. */
void dns_service_on_record(struct dns_service *service, const uint8_t *key, size_t key_bytes);
/* For PeerStatus: dns_from_ms, dns_until_ms and dns_trouble. */
void dns_service_tell(const struct dns_service *service, Pxe__PeerStatus *status);

/* On the leader: compare all names with the name server again. A large site is compared less often
 * than that is requested. */
void dns_service_check(struct dns_service *service);

struct dns_report {
	ipaddr server_ip; /* 0: off */
	bool leads;       /* else only the leader knows the rest */
	bool is_behind;   /* the plan does not have the latest changes of the state yet */
	bool has_key;
	bool key_is_doubtful; /* the server has answered BADKEY, and has signed no response */
	char key[DHCP4_DOMAIN_BYTES];
	char problem[400];   /* why nothing can be told to the server, and what to do; "" nothing */
	uint64_t problem_ms; /* since when, cluster time */
	const struct dns_plan *plan; /* borrowed until the next turn */
};
void dns_service_get_report(const struct dns_service *service, struct dns_report *ret_report);
void dns_service_close(struct dns_service *service);

#endif

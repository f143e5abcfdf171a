#include "node/outbound/dns/dns_present.h"

#include "proto/msg/msg_address.h"
#include "store/model/lookup/lookup_sibling.h"
#include "store/model/state/host_of.h"

#include <string.h>

#define HTYPE_ETHERNET 1

bool dns_present_is_held(const struct model *model, const struct lease *lease, uint64_t now_ms)
{
	Pxe__LeaseState state = model_lease_state(model, lease, now_ms);

	return lease->released_ms == 0 && lease->since_ms != 0 &&
	       (state == PXE__LEASE_STATE__LEASE_BOUND || state == PXE__LEASE_STATE__LEASE_GRACE ||
		       state == PXE__LEASE_STATE__LEASE_OFFERED);
}

const char *dns_present_domain(const struct model *model, const Pxe__Subnet *subnet)
{
	return subnet != NULL && subnet->domain[0] != '\0' ? subnet->domain
							   : model_settings(model)->domain;
}

/* A machine may be in several networks at once, so a newer lease shows a move only in part. With the same
 * card and the same domain, the lease that was granted last counts. If only one of these is the same, this
 * lease counts again once it is renewed. */
static bool has_moved(const struct model *model, const struct lease *lease)
{
	const char *domain = dns_present_domain(model, model_subnet_of(model, lease->ip));
	struct model_sibling siblings[MODEL_SIBLINGS_MAX];

	for (size_t i = model_siblings_of_lease(model, lease->ip, siblings); i-- > 0;) {
		const struct model_sibling *other = &siblings[i];
		const bool is_same_domain =
			strcasecmp(domain,
				dns_present_domain(model, model_subnet_of(model, other->ip))) == 0;

		if (ip_same_family(other->ip, lease->ip) &&
			(other->is_same_client || is_same_domain) &&
			(other->is_same_client && is_same_domain
					? other->started_ms
					: other->since_ms) > lease->started_ms)
			return true;
	}
	return false;
}

bool dns_present_stands_in(
	const struct model *model, ipaddr ip, uint64_t now_ms, ipaddr *ret_reserved)
{
	const Pxe__Host *host = ip_is6(ip) ? NULL : model_host_of_lease(model, ip);
	struct lease lease;

	if (host == NULL || model_host_of_ip(model, ip) == host ||
		!model_lease_of_ip(model, ip, &lease) ||
		!dns_present_is_held(model, &lease, now_ms))
		return false;
	for (size_t i = 0; (*ret_reserved = msg_host_ip(host, i)) != 0; i++)
		if (model_subnet_of(model, *ret_reserved) == model_subnet_of(model, ip))
			return !has_moved(model, &lease);
	return false;
}

static bool is_unused_reservation(
	const struct model *model, const Pxe__Host *host, ipaddr ip, uint64_t now_ms)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	uint8_t client[MODEL_CLIENT_MAX] = {HTYPE_ETHERNET};
	struct lease lease;
	ipaddr reserved;

	for (size_t i = 0; i < host->n_mac && host->mac[i].len < sizeof client; i++) {
		memcpy(client + 1, host->mac[i].data, host->mac[i].len);
		if (model_lease_of_client(
			    model, subnet->name, client, 1 + host->mac[i].len, &lease) &&
			dns_present_stands_in(model, lease.ip, now_ms, &reserved) && reserved == ip)
			return true;
	}
	return false;
}

enum dns_denial dns_present_denial(const struct model *model, ipaddr ip, uint64_t now_ms)
{
	const Pxe__Host *host = model_host_of_ip(model, ip);
	struct lease lease;
	const bool is_leased =
		model_lease_of_ip(model, ip, &lease) && dns_present_is_held(model, &lease, now_ms);

	if (!is_leased)
		return host != NULL && is_unused_reservation(model, host, ip, now_ms)
			       ? DNS_DENIED_UNUSED
			       : DNS_DENIED_NONE;
	return (host == NULL || host != model_host_of_lease(model, ip)) && has_moved(model, &lease)
		       ? DNS_DENIED_MOVED
		       : DNS_DENIED_NONE;
}

#include "node/outbound/dns/dns_called.h"

#include "node/outbound/dns/dns_plan.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/defaults.h"
#include "store/model/lookup/lookup_sibling.h"
#include "store/model/model.h"
#include "store/model/state/census.h"
#include "store/model/state/host_of.h"

#include <stdio.h>
#include <string.h>

/* ---- at which of its addresses a machine is now */

#define HTYPE_ETHERNET 1

/* Is the address its client's now? Also when the lease ran out and was promised for longer, and
 * while it is offered to the same client again. */
static bool dns_present_is_held(
	const struct model *model, const struct lease *lease, uint64_t now_ms)
{
	Pxe__LeaseState state = model_lease_state(model, lease, now_ms);

	return lease->released_ms == 0 && lease->since_ms != 0 &&
	       (state == PXE__LEASE_STATE__LEASE_BOUND || state == PXE__LEASE_STATE__LEASE_GRACE ||
		       state == PXE__LEASE_STATE__LEASE_OFFERED);
}

/* The domain of the subnet, which may be NULL, or else that of the cluster. */
static const char *dns_present_domain(const struct model *model, const Pxe__Subnet *subnet)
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

/* Returns true if the lease is the present address of a host, whose reservation in that subnet is unused. An
 * IPv6 interface can have both. */
static bool dns_present_stands_in(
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

/* A name leads only to addresses at which its machine may be. */
static enum dns_denial dns_present_denial(const struct model *model, ipaddr ip, uint64_t now_ms)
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

/* ---- its name */

static uint32_t ttl_of(const Pxe__Settings *settings, const Pxe__Subnet *subnet)
{
	uint32_t lease_s = subnet->lease_s != 0 ? subnet->lease_s : settings->lease_s;
	uint32_t ttl_s = lease_s / 3;

	return ttl_s < DNS_TTL_MIN_S   ? DNS_TTL_MIN_S
	       : ttl_s > DNS_TTL_MAX_S ? DNS_TTL_MAX_S
				       : ttl_s;
}

/* The unknown client that was granted its lease last has the name. */
static uint64_t rank_at(uint64_t granted_ms)
{
	return UINT64_MAX - granted_ms;
}

static bool is_in_domain(const char *name, const char *stored_domain)
{
	char domain[DHCP4_DOMAIN_BYTES];

	return dns_label_domain(stored_domain, domain) && dns_label_is_below(name, domain);
}

/* `text` is a host's name, or what a machine calls itself. A host keeps the domain that it was declared
 * with if that belongs to the site, or if there is none to add. */
static void make_name(struct dns_called *called, const char *text, const char *stored_domain,
	const char *site_domain)
{
	char full[DHCP4_DOMAIN_BYTES], domain[DHCP4_DOMAIN_BYTES];
	const bool declared = called->rank == DNS_DECLARED;
	const bool is_full = declared && dns_label_domain(text, full) &&
			     strchr(full, '.') != NULL &&
			     (stored_domain[0] == '\0' || is_in_domain(full, stored_domain) ||
				     is_in_domain(full, site_domain));
	const size_t bytes = declared && !is_full ? strlen(text) : strcspn(text, ".");

	if (is_full)
		stored_domain = strchr(full, '.') + 1;
	const bool is_valid = dns_label_domain(stored_domain, domain);

	dns_label(text, declared && !is_full, called->label);
	if (called->label[0] == '\0') {
		snprintf(called->label, sizeof called->label, "%s", text);
		called->denial = DNS_DENIED_SERVICE;
		return;
	}
	if (strncasecmp(text, called->label, bytes) != 0)
		snprintf(called->spelling, sizeof called->spelling, "%.*s", (int)bytes, text);
	else if (!declared && dns_label_domain(text + bytes, full) && strcmp(full, domain) != 0)
		snprintf(called->spelling, sizeof called->spelling, "%s", text);
	if (stored_domain[0] == '\0')
		snprintf(called->name, sizeof called->name, "%s", called->label);
	else if (!is_valid || strlen(called->label) + strlen(domain) + 2 > sizeof called->name)
		called->denial = DNS_DENIED_DOMAIN;
	else
		stpcpy(stpcpy(stpcpy(called->name, called->label), "."), domain);
}

/* Is the name "h-" and the identifier, as far as it fits? */
static bool is_called_after(const char *name, ProtobufCBinaryData id)
{
	char text[2 * MODEL_NAME_MAX + 1];
	const size_t room = MODEL_NAME_MAX - strlen("h-");

	if (strncmp(name, "h-", 2) != 0)
		return false;
	if (id.len == 16 && strncmp(name + 2, text_uuid_format(id.data, text), room) == 0)
		return true;
	text_hex_format(
		id.data, id.len < MODEL_NAME_MAX ? id.len : MODEL_NAME_MAX, text, sizeof text);
	return strncmp(name + 2, text, room) == 0;
}

/* pxectl import calls a reservation without a name after its identifier, and turns tell_name off. Such
 * a machine keeps its own name in DNS, too. */
static bool is_nameless(const Pxe__Settings *settings, const Pxe__Host *host)
{
	bool tells = DEFAULT_TELL_NAME;

	if (settings->quirks != NULL)
		tells = toggle_is_on(settings->quirks->tell_name, tells);
	if (host->quirks != NULL)
		tells = toggle_is_on(host->quirks->tell_name, tells);
	for (size_t i = 0; !tells && host->hostname[0] == '\0' && i < msg_host_id_count(host); i++)
		if (is_called_after(host->name, msg_host_id(host, i)))
			return true;
	return false;
}

/* `host` may be NULL. `rank` is that of the lease, whose client calls itself `own_name`. */
static struct dns_called name_machine(const struct model *model, const Pxe__Subnet *subnet,
	const Pxe__Host *host, const char *own_name, uint64_t rank, bool may_be_bare)
{
	const Pxe__Settings *settings = model_settings(model);
	const char *domain = dns_present_domain(model, subnet);
	struct dns_called called = {.rank = rank, .ttl_s = ttl_of(settings, subnet)};
	const char *text = own_name;
	char of_device[2 * MODEL_NAME_MAX + 2], label[DNS_LABEL_MAX + 1];

	if (host != NULL && !is_nameless(settings, host)) {
		called.rank = DNS_DECLARED;
		text = host->hostname[0] != '\0' ? host->hostname : host->name;
	}
	if (called.rank == DNS_DECLARED && text[0] != '\0' && subnet->device[0] != '\0') {
		const int bytes = (int)strcspn(text, ".");

		dns_label(subnet->name, true, label);
		snprintf(
			of_device, sizeof of_device, "%.*s-%s%s", bytes, text, label, text + bytes);
		text = of_device;
	}
	if (text[0] != '\0' && (domain[0] != '\0' || may_be_bare))
		make_name(&called, text, domain, settings->domain);
	return called;
}

bool dns_called(const struct model *model, ipaddr ip, uint64_t now_ms, bool may_be_bare,
	struct dns_called *ret)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const Pxe__Host *host = model_host_of_ip(model, ip);
	struct lease lease;
	bool leased = model_lease_of_ip(model, ip, &lease);

	*ret = (struct dns_called){.rank = DNS_DECLARED};
	if (model_settings(model) == NULL || subnet == NULL || (!leased && host == NULL))
		return leased || host != NULL;
	if (leased && dns_present_is_held(model, &lease, now_ms))
		*ret = name_machine(model, subnet, model_host_of_lease(model, ip), lease.hostname,
			rank_at(lease.started_ms), may_be_bare);
	else
		*ret = name_machine(model, subnet, host, "", DNS_DECLARED, may_be_bare);
	return true;
}

/* ---- names that an unknown client may not take */

/* A node that has its own address from the cluster may use its own name. */
static bool is_name_of_node(const struct model *model, ipaddr ip, const struct dns_called *called)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	char label[DNS_LABEL_MAX + 1], first[DNS_LABEL_MAX + 1];

	for (size_t i = 0; i < count; i++) {
		dns_label(members[i]->name, true, label);
		dns_label(members[i]->name, false, first);
		if ((strcmp(label, called->label) == 0 || strcmp(first, called->label) == 0) &&
			msg_ip_get(members[i]->serve_ip) != ip &&
			msg_ip_get(members[i]->serve_ip6) != ip)
			return true;
	}
	return false;
}

/* Returns the other address that has the name in a family. In the other family, the same machine is no rival. */
static struct dns_address *rival_of(const struct dns_plan *plan, const struct model *model,
	ipaddr ip, const char *text, bool is_ip6)
{
	const struct dns_name *name = dns_plan_name(plan, text, is_ip6);
	struct lease lease, rival;

	if (name == NULL || name->holder == NULL || name->holder->ip == ip)
		return NULL;
	if (is_ip6 != ip_is6(ip) &&
		(!model_lease_of_ip(model, ip, &lease) ||
			!model_lease_of_ip(model, name->holder->ip, &rival) ||
			(lease.client_len == rival.client_len &&
				memcmp(lease.client, rival.client, lease.client_len) == 0)))
		return NULL;
	return name->holder;
}

/* A name leads to one machine in both families. The newest claim takes it from the others, which may no
 * longer exist, and therefore get it back only by a renewal. */
static bool is_name_of_other_machine(struct dns_plan *plan, const struct model *model, ipaddr ip,
	const struct dns_called *called, uint32_t now_s)
{
	const struct dns_address *old = dns_plan_address(plan, ip);
	struct dns_address *rivals[] = {rival_of(plan, model, ip, called->name, false),
		rival_of(plan, model, ip, called->name, true)};

	if (old != NULL && old->denial == DNS_DENIED_MACHINE && old->rank == called->rank)
		return true;
	for (size_t i = 0; i < 2; i++)
		if (rivals[i] != NULL &&
			(rivals[i]->rank != called->rank ? rivals[i]->rank < called->rank
							 : rivals[i]->ip < ip))
			return true;
	for (size_t i = 0; i < 2; i++) {
		if (rivals[i] == NULL)
			continue;
		dns_plan_set(plan, rivals[i]->ip, NULL, rivals[i]->rank, rivals[i]->ttl_s, now_s);
		dns_plan_deny(plan, rivals[i], DNS_DENIED_MACHINE);
	}
	return false;
}

static void protect_names(struct dns_plan *plan, const struct model *model, ipaddr ip,
	struct dns_called *called, uint32_t now_s)
{
	/* A host may be declared with or without the domain. */
	if (model_has_host_label(model, called->label) || model_has_host_label(model, called->name))
		called->denial = DNS_DENIED_HOST;
	else if (is_name_of_node(model, ip, called))
		called->denial = DNS_DENIED_NODE;
	else if (is_name_of_other_machine(plan, model, ip, called, now_s))
		called->denial = DNS_DENIED_MACHINE;
}

/* ---- into the plan */

/* While its domain cannot be used, a machine keeps the name that it had. */
static void keep_name(const struct dns_address *address, struct dns_called *called)
{
	size_t bytes = strlen(called->label);

	if (address != NULL && address->name != NULL &&
		strncmp(address->name->text, called->label, bytes) == 0 &&
		address->name->text[bytes] == '.' &&
		(address->rank == DNS_DECLARED) == (called->rank == DNS_DECLARED))
		snprintf(called->name, sizeof called->name, "%s", address->name->text);
}

/* A lease that ran out keeps its name, but gets none: its machine may have given it back. */
static bool is_over(
	const struct dns_plan *plan, const struct model *model, ipaddr ip, uint64_t now_ms)
{
	const struct dns_address *address = dns_plan_address(plan, ip);
	struct lease lease;

	return address != NULL && address->known && address->name == NULL &&
	       model_lease_of_ip(model, ip, &lease) &&
	       model_lease_state(model, &lease, now_ms) == PXE__LEASE_STATE__LEASE_GRACE;
}

/* Applies the protection of names, and enters the result. */
static void enter_called(struct dns_plan *plan, const struct model *model, ipaddr ip,
	struct dns_called *called, uint32_t now_s)
{
	if (called->rank != DNS_DECLARED && called->name[0] != '\0' &&
		called->denial == DNS_DENIED_NONE)
		protect_names(plan, model, ip, called, now_s);
	if (called->name[0] != '\0' && called->denial != DNS_DENIED_NONE &&
		called->denial != DNS_DENIED_DOMAIN) {
		if (!plan->filled) /* an earlier process may have registered it */
			dns_plan_recall_pair(plan, called->name, ip, now_s);
		called->name[0] = '\0';
	}
	dns_plan_set(plan, ip, called->name, called->rank, called->ttl_s, now_s);
	dns_plan_deny(plan, dns_plan_address(plan, ip), called->denial);
	dns_plan_spell(plan, dns_plan_address(plan, ip), called->spelling, now_s);
}

void dns_look(struct dns_plan *plan, const struct model *model, ipaddr ip, uint64_t now_ms)
{
	const struct dns_address *old = dns_plan_address(plan, ip);
	const bool is_stand_in = dns_present_stands_in(model, ip, now_ms, &(ipaddr){0});
	uint32_t now_s = (uint32_t)(now_ms / 1000);
	struct dns_called called;

	plan->scan_due |= is_stand_in != (old != NULL && old->stands_in);
	if (!dns_called(model, ip, now_ms, plan->has_bare_names, &called)) {
		dns_plan_drop(plan, ip, now_s);
		return;
	}
	if (called.rank != DNS_DECLARED && is_over(plan, model, ip, now_ms))
		called.name[0] = '\0';
	if (called.denial == DNS_DENIED_DOMAIN)
		keep_name(old, &called);
	else if (called.name[0] != '\0')
		called.denial = dns_present_denial(model, ip, now_ms);
	enter_called(plan, model, ip, &called, now_s);
	dns_plan_address(plan, ip)->stands_in = is_stand_in;
}

bool dns_look_isolated(struct dns_plan *plan, const struct model *model, ipaddr ip,
	const Pxe__ClientInfo *who, uint64_t now_ms)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const struct dns_address *old = dns_plan_address(plan, ip);

	if (subnet == NULL)
		return false;
	/* The state's time stands still, and the journal's leases are newer than all that it has. */
	struct dns_called called =
		name_machine(model, subnet, model_client_of(model, subnet, who).host, who->hostname,
			rank_at(now_ms + ++plan->isolated_claims), plan->has_bare_names);

	if (called.name[0] == '\0')
		return false;
	if (called.rank != DNS_DECLARED && old != NULL && old->rank != DNS_DECLARED &&
		(old->name != NULL ? strcmp(old->name->text, called.name) == 0
				   : old->denial == DNS_DENIED_MACHINE))
		called.rank = old->rank;
	enter_called(plan, model, ip, &called, (uint32_t)(now_ms / 1000));
	return true;
}

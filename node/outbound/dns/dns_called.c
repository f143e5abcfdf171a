#include "node/outbound/dns/dns_called.h"

#include "proto/base/text.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/defaults.h"
#include "store/model/state/census.h"
#include "store/model/state/host_of.h"

#include <stdio.h>
#include <string.h>

/* Is the address its client's now? Also when the lease ran out and was promised for longer, and
 * while it is offered to the same client again. */
static bool is_held(const struct model *model, const struct lease *lease, uint64_t now_ms)
{
	Pxe__LeaseState state = model_lease_state(model, lease, now_ms);

	return lease->released_ms == 0 && lease->since_ms != 0 &&
	       (state == PXE__LEASE_STATE__LEASE_BOUND || state == PXE__LEASE_STATE__LEASE_GRACE ||
		       state == PXE__LEASE_STATE__LEASE_OFFERED);
}

static uint32_t ttl_of(const Pxe__Settings *settings, const Pxe__Subnet *subnet)
{
	uint32_t lease_s = subnet->lease_s != 0 ? subnet->lease_s : settings->lease_s;
	uint32_t ttl_s = lease_s / 3;

	return ttl_s < DNS_TTL_MIN_S   ? DNS_TTL_MIN_S
	       : ttl_s > DNS_TTL_MAX_S ? DNS_TTL_MAX_S
				       : ttl_s;
}

/* `text` is a host's name, or what a machine calls itself. */
static void make_name(
	struct dns_called *called, const char *text, const char *stored_domain, bool may_be_bare)
{
	bool declared = called->rank == DNS_DECLARED;
	char domain[DHCP4_DOMAIN_BYTES];
	bool is_valid = dns_label_domain(stored_domain, domain);

	if (stored_domain[0] == '\0' && !may_be_bare)
		return;
	dns_label(text, domain, declared, called->label);
	if (called->label[0] == '\0') {
		if (declared) {
			snprintf(called->label, sizeof called->label, "%s", text);
			called->denial = DNS_DENIED_SERVICE;
		}
	} else if (stored_domain[0] == '\0') {
		/* Without a domain to add, a host keeps the one that it was declared with. */
		if (!declared || strchr(text, '.') == NULL || !dns_label_domain(text, called->name))
			snprintf(called->name, sizeof called->name, "%s", called->label);
	} else if (!is_valid || strlen(called->label) + strlen(domain) + 2 > sizeof called->name) {
		called->denial = DNS_DENIED_DOMAIN;
	} else {
		stpcpy(stpcpy(stpcpy(called->name, called->label), "."), domain);
	}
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
	const char *domain = subnet->domain[0] != '\0' ? subnet->domain : settings->domain;
	struct dns_called called = {.rank = rank, .ttl_s = ttl_of(settings, subnet)};
	const char *text = own_name;

	if (host != NULL && !is_nameless(settings, host)) {
		called.rank = DNS_DECLARED;
		text = host->hostname[0] != '\0' ? host->hostname : host->name;
	}
	if (text[0] != '\0')
		make_name(&called, text, domain, may_be_bare);
	return called;
}

static bool name_address(const struct model *model, ipaddr ip, uint64_t now_ms, bool may_be_bare,
	struct dns_called *ret)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const Pxe__Host *host = model_host_of_ip(model, ip);
	struct lease lease;
	bool leased = model_lease_of_ip(model, ip, &lease);

	*ret = (struct dns_called){.rank = DNS_DECLARED};
	if (model_settings(model) == NULL || subnet == NULL || (!leased && host == NULL))
		return leased || host != NULL;
	if (leased && is_held(model, &lease, now_ms))
		*ret = name_machine(model, subnet, model_host_of_lease(model, ip), lease.hostname,
			lease.since_ms, may_be_bare);
	else
		*ret = name_machine(model, subnet, host, "", DNS_DECLARED, may_be_bare);
	return true;
}

bool dns_called(const struct model *model, ipaddr ip, uint64_t now_ms, struct dns_called *ret)
{
	return name_address(model, ip, now_ms, false, ret);
}

/* ---- names that an unknown client may not take */

/* A node that has its own address from the cluster may use its own name. */
static bool is_name_of_node(const struct model *model, ipaddr ip, const struct dns_called *called)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	char label[DNS_LABEL_MAX + 1], first[DNS_LABEL_MAX + 1];

	for (size_t i = 0; i < count; i++) {
		dns_label(members[i]->name, "", true, label);
		dns_label(members[i]->name, "", false, first);
		if ((strcmp(label, called->label) == 0 || strcmp(first, called->label) == 0) &&
			msg_ip_get(members[i]->serve_ip) != ip &&
			msg_ip_get(members[i]->serve_ip6) != ip)
			return true;
	}
	return false;
}

static bool is_same_client(const struct lease *one, const struct lease *other)
{
	return one->client_len == other->client_len &&
	       memcmp(one->client, other->client, one->client_len) == 0;
}

/* A name leads to one machine in both families. Where two have it already, as after a restart, the
 * older lease keeps it. */
static bool is_name_of_other_machine(struct dns_plan *plan, const struct model *model, ipaddr ip,
	const struct dns_called *called)
{
	struct dns_name *other = dns_plan_name(plan, called->name, !ip_is6(ip));
	const struct dns_address *address = dns_plan_address(plan, ip);
	struct lease lease, rival;

	if (other == NULL || other->holder == NULL || !model_lease_of_ip(model, ip, &lease) ||
		!model_lease_of_ip(model, other->holder->ip, &rival) ||
		is_same_client(&lease, &rival))
		return false;
	bool has_it = address != NULL && address->name != NULL &&
		      strcmp(address->name->text, called->name) == 0;
	if ((has_it || !plan->filled) && called->rank < other->holder->rank)
		return false;
	other->is_contested = true;
	return true;
}

static void protect_names(struct dns_plan *plan, const struct model *model, ipaddr ip,
	struct dns_called *called, uint32_t now_s)
{
	/* A host may be declared with or without the domain. */
	if (model_has_host_label(model, called->label) || model_has_host_label(model, called->name))
		called->denial = DNS_DENIED_HOST;
	else if (is_name_of_node(model, ip, called))
		called->denial = DNS_DENIED_NODE;
	else if (is_name_of_other_machine(plan, model, ip, called))
		called->denial = DNS_DENIED_MACHINE;
	else
		return;
	if (!plan->filled) /* an earlier release may have registered it */
		dns_plan_recall_pair(plan, called->name, ip, now_s);
	called->name[0] = '\0';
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

/* Are both addresses leases of one machine, and is the first one its newer? */
static bool has_moved(const struct model *model, ipaddr ip, ipaddr old_ip)
{
	struct lease lease, old;

	return model_lease_of_ip(model, ip, &lease) && model_lease_of_ip(model, old_ip, &old) &&
	       is_same_client(&lease, &old) && lease.started_ms > old.started_ms;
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

void dns_look(struct dns_plan *plan, const struct model *model, ipaddr ip, uint64_t now_ms)
{
	uint32_t now_s = (uint32_t)(now_ms / 1000);
	struct dns_called called;
	ipaddr holder = ip;

	if (!name_address(model, ip, now_ms, plan->has_bare_names, &called)) {
		dns_plan_drop(plan, ip, now_s);
		return;
	}
	if (called.rank != DNS_DECLARED && is_over(plan, model, ip, now_ms))
		called.name[0] = '\0';
	if (called.denial == DNS_DENIED_DOMAIN)
		keep_name(dns_plan_address(plan, ip), &called);
	if (called.rank != DNS_DECLARED && called.name[0] != '\0')
		protect_names(plan, model, ip, &called, now_s);
	dns_plan_set(plan, ip, called.name, called.rank, called.ttl_s, now_s);
	dns_plan_deny(plan, dns_plan_address(plan, ip), called.denial);
	if (!dns_address_holds(dns_plan_address(plan, ip), &holder) && holder != ip &&
		has_moved(model, ip, holder))
		dns_plan_take(plan, ip, now_s);
}

bool dns_look_isolated(struct dns_plan *plan, const struct model *model, ipaddr ip,
	const Pxe__ClientInfo *who, uint64_t now_ms)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const uint32_t now_s = (uint32_t)(now_ms / 1000);
	ipaddr holder = ip;
	struct lease old;

	if (subnet == NULL)
		return false;
	struct dns_called called =
		name_machine(model, subnet, model_host_of(model, subnet, who, NULL), who->hostname,
			now_ms, plan->has_bare_names);

	if (called.rank != DNS_DECLARED && called.name[0] != '\0')
		protect_names(plan, model, ip, &called, now_s);
	if (called.name[0] == '\0')
		return false;
	dns_plan_set(plan, ip, called.name, called.rank, called.ttl_s, now_s);
	/* The node could not extend the machine's committed lease, and has given it another address. */
	if (!dns_address_holds(dns_plan_address(plan, ip), &holder) &&
		model_lease_of_ip(model, holder, &old) && old.client_len == who->client.len &&
		memcmp(old.client, who->client.data, old.client_len) == 0)
		dns_plan_take(plan, ip, now_s);
	return true;
}

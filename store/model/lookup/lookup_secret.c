#include "store/model/lookup/lookup_secret.h"

#include "proto/msg/msg_settings.h"
#include "proto/wire/packet/ip6.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <string.h>

/* ---- names ---- */

void model_var_secret_name(
	const char *name, const char *host, char ret_name[MODEL_VAR_SECRET_BYTES])
{
	snprintf(ret_name, MODEL_VAR_SECRET_BYTES, MODEL_VAR_SECRET_PREFIX "%.59s%s%.63s", name,
		host[0] != '\0' ? "/" : "", host);
}

const char *model_var_secret_host(const char *vault_name)
{
	const size_t prefix_bytes = sizeof MODEL_VAR_SECRET_PREFIX - 1;
	if (strncmp(vault_name, MODEL_VAR_SECRET_PREFIX, prefix_bytes) != 0)
		return NULL;
	const char *slash = strchr(vault_name + prefix_bytes, '/');
	return slash != NULL ? slash + 1 : "";
}

const Pxe__Secret *model_var_secret(const struct model *model, const char *name, const char *host)
{
	char key[MODEL_VAR_SECRET_BYTES];
	model_var_secret_name(name, host, key);
	const Pxe__Secret *own = internal_find(model, RECORD_SECRET, key, strlen(key));
	model_var_secret_name(name, "", key);
	return own != NULL ? own : internal_find(model, RECORD_SECRET, key, strlen(key));
}

/* ---- addresses ---- */

enum lessee { LESSEE_NONE, LESSEE_HOST, LESSEE_OTHER };

static bool lease_is_in_use(
	const struct model *model, const struct lease_record *record, uint64_t now_ms)
{
	struct lease lease;
	internal_lease_copy(record, &lease);
	Pxe__LeaseState state = model_lease_state(model, &lease, now_ms);
	return state == BOUND || state == PXE__LEASE_STATE__LEASE_GRACE ||
	       (state == OFFERED && lease.since_ms != 0);
}

/* The machine is identified as it is for its boot, so its UUID counts. */
static enum lessee lessee_of(
	const struct model *model, const Pxe__Host *host, ipaddr ip, uint64_t now_ms)
{
	const struct lease_record *record = lease_table_find(&model->leases, ip);
	if (record == NULL || !lease_is_in_use(model, record, now_ms))
		return LESSEE_NONE;
	Pxe__ClientInfo who = internal_client_of_lease(record);
	return model_host_of_lessee(model, &who) == host ? LESSEE_HOST : LESSEE_OTHER;
}

static bool is_slaac_of(const struct model *model, const Pxe__Host *host, ipaddr ip)
{
	uint8_t mac[IP6_MAC_BYTES];
	return ip_is6(ip) && model_subnet_of(model, ip) != NULL && ip6_eui64_mac(ip, mac) &&
	       model_host_of_mac(model, mac, sizeof mac) == host;
}

bool model_ip_is_of_host(
	const struct model *model, const Pxe__Host *host, ipaddr ip, uint64_t now_ms)
{
	if (host == NULL || ip == 0)
		return false;
	enum lessee lessee = lessee_of(model, host, ip, now_ms);
	const Pxe__Host *reserver = model_host_of_ip(model, ip);
	if (lessee != LESSEE_NONE)
		return lessee == LESSEE_HOST;
	return reserver != NULL ? reserver == host : is_slaac_of(model, host, ip);
}

bool model_once_admits_ip(
	const struct model *model, const Pxe__Once *once, ipaddr ip, uint64_t now_ms)
{
	const Pxe__Host *host = model_host(model, once->host);
	if (host == NULL || ip == 0)
		return false;
	if (once->given_ms != 0 && ip != msg_ip_get(once->given_ip))
		return false;
	if (ip == msg_ip_get(once->claimed_ip) || once->given_ms != 0)
		return lessee_of(model, host, ip, now_ms) != LESSEE_OTHER;
	return model_ip_is_of_host(model, host, ip, now_ms);
}

static bool subnet_ties_addresses(const struct model *model, const Pxe__Subnet *subnet)
{
	return subnet != NULL && (msg_subnet_is6(subnet) ||
					 model_dhcp_mode(model, subnet) == PXE__DHCP_MODE__DHCP_ON);
}

static bool any_subnet_ties_addresses(const struct model *model)
{
	const Pxe__Subnet *subnet;
	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (subnet_ties_addresses(model, subnet))
			return true;
	return false;
}

/* Were the host's machines seen, and only at addresses that another server assigns? */
static bool was_seen_only_elsewhere(const struct model *model, const Pxe__Host *host)
{
	bool was_seen = false;
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *machine =
			model_machine_seen(model, host->mac[i].data, host->mac[i].len);
		if (machine == NULL)
			continue;
		const Pxe__Subnet *subnet = model_subnet(model, machine->subnet);
		if (machine->ip6.len > 0 || subnet_ties_addresses(model, subnet))
			return false;
		was_seen = was_seen || subnet != NULL;
	}
	return was_seen;
}

const char *model_host_why_no_ip(const struct model *model, const Pxe__Host *host)
{
	if (host->ip.len > 0 || host->n_more_ip > 0)
		return NULL;
	if (!any_subnet_ties_addresses(model))
		return "the cluster leases no addresses (proxy mode, or DHCP is off)";
	if (was_seen_only_elsewhere(model, host))
		return "it was last seen in a subnet where another server leases addresses";
	return NULL;
}

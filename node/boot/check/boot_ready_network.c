#include "node/boot/check/boot_ready_network.h"

#include "node/boot/vars/boot_installed.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "store/model/lookup/lookup_at.h"

#include <string.h>

#define TRIES_MAX 16 /* subnets; beyond them the failure counts as uncertain */

struct search {
	const struct boot_vars *vars;
	size_t tries;
	bool has_passed;
	bool has_telling_error;
	struct diag *error;
};

/* `subnet` may be NULL, here and below. */
static bool is_static(const Pxe__Subnet *subnet)
{
	return subnet != NULL &&
	       subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC;
}

static void try_boot(struct search *search, const Pxe__Subnet *subnet)
{
	const struct boot_vars *host_vars = search->vars;
	struct boot_vars vars;
	struct boot_client client = *host_vars->client;
	struct boot_choice choice = *host_vars->choice;

	client.ip = 0;
	client.subnet_ip = subnet != NULL ? msg_ip_get(subnet->network_ip) : 0;
	choice.subnet = subnet;
	boot_vars_init(&vars, host_vars->source, &client, &choice, NULL, 0);
	/* A host without a MAC address still boots from some card. */
	if (client.mac_bytes == 0)
		client.mac_bytes = 6;
	/* The lack of a reservation in a subnet in which the host may never boot is the least telling error. */
	const bool is_telling =
		search->tries == 0 || (!search->has_telling_error && !is_static(subnet));

	search->has_passed = boot_installed_check(&vars, is_telling ? search->error : NULL) ||
			     search->tries == TRIES_MAX;
	search->has_telling_error |= !is_static(subnet);
	search->tries++;
}

/* `takes_any`: also tries the tagged and the IPv6 subnets. */
static void try_subnets(const struct model *model, struct search *search, bool takes_any)
{
	const Pxe__Subnet *subnet;

	for (size_t i = 0;
		!search->has_passed && (subnet = model_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (takes_any || (!msg_subnet_is_of_system(subnet) && !msg_subnet_is6(subnet)))
			try_boot(search, subnet);
}

/* Without an untagged reservation, the host may boot where it was last seen, or in any untagged subnet. */
static void try_all(const struct model *model, struct search *search)
{
	const struct boot_client *client = search->vars->client;
	const Pxe__Host *host = search->vars->choice->host;
	const Pxe__Machine *machine = model_machine_seen(model, client->mac, client->mac_bytes);
	const ipaddr reserved = boot_network_untagged_ip(search->vars->source, host);

	if (reserved != 0) {
		try_boot(search, model_subnet_of(model, reserved));
		return;
	}
	try_subnets(model, search, false);
	if (!search->has_passed && machine != NULL && model_subnet(model, machine->subnet) != NULL)
		try_boot(search, model_subnet(model, machine->subnet));
	if (search->tries == 0 && host->ip.len > 0)
		try_boot(search, model_subnet_of(model, msg_ip_get(host->ip)));
	if (search->tries == 0)
		try_subnets(model, search, true);
	if (search->tries == 0)
		try_boot(search, NULL);
}

/* DHCP would give the host another address until such a lease ends, but a static address is just used. */
static bool check_leases(const struct model *model, const Pxe__Host *host, struct diag *ret_error)
{
	struct lease lease;
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(host, i)) != 0; i++) {
		if (is_static(model_subnet_of(model, ip)) && model_lease_of_ip(model, ip, &lease) &&
			lease.released_ms == 0 &&
			lease_state_at(&lease, model_stamp_ms(model)) ==
				PXE__LEASE_STATE__LEASE_BOUND &&
			model_host_of_lease(model, ip) != host)
			return diag_fail(false, ret_error, CODE(address_leased, TEXT_IP(ip)),
				"its static address %s is still leased to %s", TEXT_IP(ip),
				TEXT_HWADDR(lease.mac, lease.mac_len));
	}
	return true;
}

bool boot_ready_network(
	const struct model *model, const struct boot_vars *vars, struct diag *ret_error)
{
	struct search search = {.vars = vars, .error = ret_error};

	if (vars->choice->subnet != NULL && !boot_network_is_wanted(vars))
		return true;
	try_all(model, &search);
	return search.has_passed && (!boot_installed_applies(vars) ||
					    check_leases(model, vars->choice->host, ret_error));
}

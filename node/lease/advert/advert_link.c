#include "node/lease/advert/advert_link.h"

#include "proto/base/hash.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_settings.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_ip6.h"

#include <assert.h>
#include <string.h>

#define VALID_SECONDS     86400
#define PREFERRED_SECONDS 14400
#define DNS_SECONDS       1800 /* three of the longest intervals (RFC 8106 §5.1) */
#define DNS_SERVERS_BYTES 128
#define DNS_SEARCH_BYTES  512

struct subnets {
	const struct model *model;
	const Pxe__Subnet *list[ADVERT_PREFIXES_MAX]; /* in the order of their names */
	size_t count;
};

static bool is_stateful(const Pxe__Subnet *subnet)
{
	return subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL;
}

bool advert_link_serves(const Pxe__Subnet *subnet)
{
	return msg_subnet_is6(subnet) && subnet->dhcpv6 != PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF &&
	       subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
}

static struct subnets subnets_of(const struct model *model, const Pxe__Subnet *own)
{
	struct subnets subnets = {.model = model};
	const Pxe__Subnet *subnet;

	if (own == NULL || !msg_subnet_is_shared(own)) {
		if (own != NULL && advert_link_serves(own))
			subnets.list[subnets.count++] = own;
		return subnets;
	}
	for (size_t i = 0; (subnet = model_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (subnets.count < ADVERT_PREFIXES_MAX && advert_link_serves(subnet) &&
			(subnet == own || msg_subnets_share_link(subnet, own)))
			subnets.list[subnets.count++] = subnet;
	return subnets;
}

static const Pxe__Subnet *main_of(const struct subnets *subnets)
{
	for (size_t i = 0; i < subnets->count; i++)
		if (is_stateful(subnets->list[i]))
			return subnets->list[i];
	return subnets->count > 0 ? subnets->list[0] : NULL;
}

const Pxe__Subnet *advert_link_main(const struct model *model, const Pxe__Subnet *subnet)
{
	struct subnets subnets = subnets_of(model, subnet);

	return main_of(&subnets);
}

uint32_t advert_link_key(const Pxe__Subnet *main_subnet)
{
	return ip_hash(msg_ip_get(main_subnet->network_ip)) | 1;
}

ipaddr advert_link_source(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);

	assert(settings != NULL);
	return IP6(0xfe80000000000000,
		hash_mixed(settings->cluster_id.data, settings->cluster_id.len, ND_RA));
}

/* ---- name servers and domains: the same as DHCPv6 gives a client without settings of its own */

/* The settings of a subnet or of the cluster. */
struct scope {
	Pxe__Option *const *options;
	size_t option_count;
	const ProtobufCBinaryData *dns_ip;
	size_t dns_count;
	const char *domain;
};

/* Writes the value of DHCPv6 option `code`, if the scope sets it. */
static void put_dns_value(struct cursor_writer *value, const struct scope *scope, uint16_t code)
{
	for (size_t i = 0; i < scope->option_count; i++) {
		const Pxe__Option *option = scope->options[i];
		if (option->space == PXE__OPTION_SPACE__OPTION_DHCP6 && option->code == code) {
			cursor_put_bytes(value, option->data.data, option->data.len);
			return;
		}
	}
	if (code == DHCP6_DOMAIN_SEARCH && dhcp4_domain_is_valid(scope->domain))
		dhcp4_domain_put(value, scope->domain);
	for (size_t i = 0; code == DHCP6_DNS_SERVERS && i < scope->dns_count; i++)
		if (scope->dns_ip[i].len == IP6_ADDRESS_BYTES)
			cursor_put_bytes(value, scope->dns_ip[i].data, IP6_ADDRESS_BYTES);
}

/* A list that is too long for an advertisement is left to DHCPv6. */
static void put_dns(struct cursor_writer *options, const struct model *model,
	const Pxe__Subnet *subnet, enum nd_code code)
{
	const Pxe__Settings *settings = model_settings(model);
	const struct scope scopes[] = {
		{subnet->options, subnet->n_options, subnet->dns_ip, subnet->n_dns_ip,
			subnet->domain},
		{settings->options, settings->n_options, settings->dns_ip, settings->n_dns_ip,
			settings->domain},
	};
	bool is_servers = code == ND_RDNSS;
	uint8_t list[DNS_SEARCH_BYTES];
	struct cursor_writer value;

	cursor_writer_init(&value, list, is_servers ? DNS_SERVERS_BYTES : DNS_SEARCH_BYTES);
	for (size_t i = 0; i < 2 && value.size == 0; i++)
		put_dns_value(
			&value, &scopes[i], is_servers ? DHCP6_DNS_SERVERS : DHCP6_DOMAIN_SEARCH);
	if (!value.failed && value.size > 0 && (!is_servers || value.size % IP6_ADDRESS_BYTES == 0))
		nd_put_dns(options, code, DNS_SECONDS, list, value.size);
}

/* ---- the content */

static void put_prefix(struct cursor_writer *options, const Pxe__Subnet *subnet)
{
	const struct nd_prefix prefix = {.network = msg_ip_get(subnet->network_ip),
		.length = (uint8_t)subnet->prefix_len,
		.flags = is_stateful(subnet) ? ND_PREFIX_ON_LINK
					     : ND_PREFIX_ON_LINK | ND_PREFIX_AUTONOMOUS,
		.valid_seconds = VALID_SECONDS,
		.preferred_seconds = PREFERRED_SECONDS};

	nd_put_prefix(options, &prefix);
}

static void make_content(const struct subnets *all, bool has_router, struct advert_content *ret)
{
	struct subnets advertised = {.count = 0};
	struct cursor_writer options;

	for (size_t i = 0; i < all->count; i++) {
		Pxe__SubnetAdverts adverts = all->list[i]->adverts;
		if (adverts == PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_ON ||
			(adverts == PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_AUTO && !has_router))
			advertised.list[advertised.count++] = all->list[i];
	}
	const Pxe__Subnet *subnet = main_of(&advertised);
	if (subnet == NULL)
		return;
	cursor_writer_init(&options, ret->options, sizeof ret->options);
	for (size_t i = 0; i < advertised.count; i++)
		put_prefix(&options, advertised.list[i]);
	if (subnet->mtu >= IP6_MTU_MIN)
		nd_put_mtu(&options, subnet->mtu);
	put_dns(&options, all->model, subnet, ND_RDNSS);
	put_dns(&options, all->model, subnet, ND_DNSSL);
	assert(!options.failed);
	ret->flags = is_stateful(main_of(all)) ? ND_RA_MANAGED | ND_RA_OTHER : ND_RA_OTHER;
	ret->options_bytes = options.size;
}

void advert_link_of_subnet(
	const struct model *model, const Pxe__Subnet *own, struct advert_link *ret)
{
	struct subnets subnets = subnets_of(model, own);
	const Pxe__Subnet *subnet = main_of(&subnets);

	memset(ret, 0, sizeof *ret);
	if (subnet == NULL)
		return;
	ret->key = advert_link_key(subnet);
	ret->source = advert_link_source(model);
	ret->network = msg_ip_get(subnet->network_ip);
	ret->prefix_length = subnet->prefix_len;
	make_content(&subnets, false, &ret->alone);
	make_content(&subnets, true, &ret->beside_router);
}

void advert_link_of(const struct model *model, const Pxe__Member *member, const char *interface,
	struct advert_link *ret)
{
	advert_link_of_subnet(
		model, member != NULL ? model_own_subnet6(model, member, interface) : NULL, ret);
}

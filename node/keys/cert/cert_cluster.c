#include "node/keys/cert/cert_cluster.h"

#include "proto/base/ip_port.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <ifaddrs.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEFAULT_PREFIX4 24 /* of an address whose network this host does not know */
#define DEFAULT_PREFIX6 64
#define NUMBERS_AROUND  15 /* with a node pxe3, pxe0 to pxe18 are permitted */

/* ---- names of a node */

__attribute__((format(printf, 2, 3))) static void add_name(
	struct cert_names *names, const char *format, ...)
{
	char *name;
	va_list args;

	if (names->count == CERT_NAMES_MAX)
		return;
	name = names->name[names->count++];
	va_start(args, format);
	vsnprintf(name, CERT_NAME_BYTES, format, args);
	va_end(args);
	for (; *name != '\0'; name++)
		*name = (char)tolower((unsigned char)*name);
}

static void add_ip(struct cert_names *names, const ProtobufCBinaryData *ip)
{
	if (msg_ip_get(*ip) != 0)
		add_name(names, "%s", TEXT_IP(msg_ip_get(*ip)));
}

static void add_host_of(struct cert_names *names, const char *address)
{
	uint16_t port;
	ipaddr ip;

	if (ip_port_parse(address, &ip, &port))
		add_name(names, "%s", TEXT_IP(ip));
	else
		add_name(names, "%.*s", (int)strcspn(address, ":"), address);
}

void cert_cluster_names(
	const Pxe__Settings *settings, const Pxe__Member *member, struct cert_names *ret_names)
{
	memset(ret_names, 0, sizeof *ret_names);
	add_name(ret_names, "%s", member->name);
	if (settings->domain[0] != '\0' && strlen(member->name) + strlen(settings->domain) < 63)
		add_name(ret_names, "%s.%s", member->name, settings->domain);
	add_name(ret_names, "localhost");
	add_name(ret_names, "127.0.0.1");
	add_ip(ret_names, &member->serve_ip);
	add_ip(ret_names, &member->serve_ip6);
	add_host_of(ret_names, member->api_address);
	for (size_t i = 0; i < settings->n_service_ip; i++)
		add_ip(ret_names, &settings->service_ip[i]);
}

void cert_cluster_addresses(
	const Pxe__Settings *settings, const Pxe__Member *member, struct cert_names *ret_names)
{
	memset(ret_names, 0, sizeof *ret_names);
	add_ip(ret_names, &member->serve_ip);
	add_ip(ret_names, &member->serve_ip6);
	for (size_t i = 0; i < member->n_interface_addresses; i++)
		add_ip(ret_names, &member->interface_addresses[i]->ip);
	for (size_t i = 0; i < settings->n_service_ip; i++)
		add_ip(ret_names, &settings->service_ip[i]);
}

/* ---- the scope of an authority */

static unsigned prefix_of_mask(ipaddr mask)
{
	return (unsigned)(__builtin_popcountll((uint64_t)(mask >> 64)) +
			  __builtin_popcountll((uint64_t)mask));
}

/* Of the attached network that contains the address. Point-to-point links say nothing about it. */
static unsigned prefix_of(const struct ifaddrs *interfaces, ipaddr ip)
{
	unsigned bits = ip_bits(ip);

	if (ip == INADDR_LOOPBACK)
		return bits;
	for (const struct ifaddrs *one = interfaces; one != NULL; one = one->ifa_next) {
		if (one->ifa_addr == NULL || one->ifa_netmask == NULL)
			continue;
		unsigned prefix = prefix_of_mask(net_address_ip(one->ifa_netmask));
		if (prefix >= bits / 4 && prefix < bits - 2 &&
			ip_in(ip, net_address_ip(one->ifa_addr), prefix))
			return prefix;
	}
	return ip_is6(ip) ? DEFAULT_PREFIX6 : DEFAULT_PREFIX4;
}

static void permit(struct cert_scope *scope, const struct ifaddrs *interfaces, const char *name)
{
	char network[TEXT_CIDR_BYTES];
	ipaddr ip;

	if (text_ip_parse(name, &ip) == 0)
		name = text_cidr_format(ip, prefix_of(interfaces, ip), network);
	(void)cert_scope_add(scope, name);
}

/* A constraint cannot be a pattern, so the names are listed. No public top-level domain ends in a
 * number. */
static void permit_neighbours(struct cert_scope *scope, const char *name)
{
	size_t end = strcspn(name, "."), begin = end;
	char other[2 * CERT_NAME_BYTES];
	long number;

	while (begin > 0 && isdigit((unsigned char)name[begin - 1]))
		begin--;
	if (begin == 0 || begin == end || end - begin > 6)
		return;
	number = strtol(name + begin, NULL, 10);
	for (long i = number > NUMBERS_AROUND ? number - NUMBERS_AROUND : 0;
		i <= number + NUMBERS_AROUND; i++) {
		snprintf(other, sizeof other, "%.*s%0*ld%s", (int)begin, name, (int)(end - begin),
			i, name + end);
		(void)cert_scope_add(scope, other);
	}
}

void cert_cluster_scope(const struct model *model, struct cert_scope *scope)
{
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	struct ifaddrs *interfaces = NULL;
	struct cert_names names;

	if (getifaddrs(&interfaces) != 0)
		interfaces = NULL;
	permit(scope, interfaces, "localhost");
	permit(scope, interfaces, "127.0.0.1");
	permit(scope, interfaces, settings->domain);
	for (size_t i = 0; i < count; i++) {
		cert_cluster_names(settings, members[i], &names);
		for (size_t k = 0; k < names.count; k++)
			permit(scope, interfaces, names.name[k]);
	}
	for (size_t i = 0; i < count; i++)
		permit_neighbours(scope, members[i]->name);
	if (interfaces != NULL)
		freeifaddrs(interfaces);
}

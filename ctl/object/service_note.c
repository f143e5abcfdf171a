#include "ctl/object/service_note.h"

#include "ctl/client/client.h"
#include "ctl/object/neighbour_ask.h"
#include "ctl/object/objects.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/cred/node_conf.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/service_mac.h"

#include <assert.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

/* The prefix length of a netmask. */
static unsigned prefix_of(const struct sockaddr *netmask)
{
	ipaddr mask = net_address_ip(netmask);

	return (unsigned)(__builtin_popcountll((uint64_t)(mask >> 64)) +
			  __builtin_popcountll((uint64_t)mask));
}

bool service_is_near(const char *interface, ipaddr ip)
{
	struct ifaddrs *all;
	bool near = false, has_network = false;

	if (getifaddrs(&all) != 0)
		return true; /* not known: nothing to tell */
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next) {
		if (entry->ifa_addr == NULL || entry->ifa_addr->sa_family != net_family(ip) ||
			entry->ifa_netmask == NULL || strcmp(entry->ifa_name, interface) != 0)
			continue;
		ipaddr own = net_address_ip(entry->ifa_addr);
		unsigned prefix = prefix_of(entry->ifa_netmask);
		if (prefix == ip_bits(ip) || (ip_is6(ip) && ip_is_link_local(own)))
			continue;
		has_network = true;
		near = near || ip_in(ip, own, prefix);
	}
	freeifaddrs(all);
	return near || (ip_is6(ip) && !has_network);
}

bool service_answer_is_from_node(const struct node_conf *conf, const Pxe__Status *status,
	const struct neighbour_answer *answer)
{
	const uint8_t *mac = answer->mac;
	uint8_t own[SERVICE_MAC_BYTES];

	service_mac(conf->cluster_id, sizeof conf->cluster_id, answer->ip, own);
	if (memcmp(own, mac, sizeof own) == 0)
		return true;
	for (size_t i = 0; i < status->n_nodes; i++) {
		const ProtobufCBinaryData *link = &status->nodes[i]->link_mac;
		if (link->len == 6 && memcmp(link->data, mac, 6) == 0)
			return true;
	}
	return false;
}

void service_note(const struct ctl *ctl, const struct node_conf *conf, const Pxe__Status *status,
	const char *interface, const ipaddr *ips, size_t count)
{
	struct neighbour_answer answers[NEIGHBOUR_ASK_MAX];
	int answered;

	assert(ctl != NULL && interface != NULL && count <= SERVICE_NOTE_MAX);
	if (count == 0 || if_nametoindex(interface) == 0)
		return;
	for (size_t i = 0; i < count; i++) {
		if (!service_is_near(interface, ips[i])) {
			ctl_hint(ctl,
				"%s is in no network of %s: machines there reach it only if "
				"their router has a route to it; otherwise choose an address on "
				"that segment",
				TEXT_IP(ips[i]), interface);
		}
	}
	answered = neighbour_ask_twice(interface, ips, count, answers);
	for (int i = 0; i < answered; i++) {
		if (status != NULL && service_answer_is_from_node(conf, status, &answers[i]))
			continue;
		ctl_hint(ctl,
			"%s is in use by %s: no node takes it while that device responds; "
			"change the device's address, or choose another service address",
			TEXT_IP(answers[i].ip), TEXT_MAC(answers[i].mac));
	}
}

ProtobufCBinaryData service_server_ip(struct ctl *ctl, const Pxe__Settings *settings)
{
	const Pxe__ObjectList *subnets;

	if (settings->n_service_ip == 0 ||
		client_try_objects(ctl, PXE__OBJECT_KIND__OBJECT_SUBNET, "", &subnets) != CTL_OK)
		subnets = NULL;
	return msg_server_identifier(settings, subnets);
}

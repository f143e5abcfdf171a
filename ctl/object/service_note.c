#include "ctl/object/service_note.h"

#include "ctl/object/arp_ask.h"
#include "proto/base/text.h"

#include <arpa/inet.h>
#include <assert.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>

static uint32_t ip_of(const struct sockaddr *address)
{
	struct sockaddr_in in;

	memcpy(&in, address, sizeof in);
	return ntohl(in.sin_addr.s_addr);
}

bool service_is_near(const char *interface, uint32_t ip)
{
	struct ifaddrs *all;
	bool near = false;

	if (getifaddrs(&all) != 0)
		return true; /* not known: nothing to tell */
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next) {
		if (entry->ifa_addr == NULL || entry->ifa_addr->sa_family != AF_INET ||
			entry->ifa_netmask == NULL || strcmp(entry->ifa_name, interface) != 0)
			continue;
		uint32_t mask = ip_of(entry->ifa_netmask);
		near = near ||
		       (mask != UINT32_MAX && (ip_of(entry->ifa_addr) & mask) == (ip & mask));
	}
	freeifaddrs(all);
	return near;
}

void service_note(const struct ctl *ctl, const char *interface, const uint32_t *ips, size_t count)
{
	struct arp_answer answers[ARP_ASK_MAX];
	int answered;

	assert(ctl != NULL && interface != NULL && count <= SERVICE_NOTE_MAX);
	if (count == 0 || if_nametoindex(interface) == 0)
		return;
	for (size_t i = 0; i < count; i++) {
		if (!service_is_near(interface, ips[i])) {
			ctl_note(ctl,
				"note: %s is in no network of %s: machines there reach it only if "
				"their router has a route to it; otherwise choose an address on "
				"that segment",
				TEXT_IP4(ips[i]), interface);
		}
	}
	answered = arp_ask(interface, ips, count, ARP_ASK_WAIT_MS, answers);
	for (int i = 0; i < answered; i++) {
		ctl_note(ctl,
			"note: %s is in use by %s: no node takes it while that device responds; "
			"change the device's address, or choose another service address",
			TEXT_IP4(answers[i].ip), TEXT_MAC(answers[i].mac));
	}
}

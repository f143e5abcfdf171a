#include "ctl/cluster/node_interface.h"

#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

struct choice {
	char name[IF_NAMESIZE];
	uint32_t ip;
	unsigned count; /* addresses that fit */
	bool exists;
	char known[512]; /* "eth0 (10.20.0.11), lo (127.0.0.1)" */
};

static void look_at(
	struct choice *choice, const struct ifaddrs *entry, const char *name, uint32_t wanted)
{
	struct sockaddr_in address;
	struct strbuf known = strbuf_resume(choice->known, sizeof choice->known);
	uint32_t ip;

	choice->exists = choice->exists || (name != NULL && strcmp(entry->ifa_name, name) == 0);
	if (entry->ifa_addr == NULL || entry->ifa_addr->sa_family != AF_INET)
		return;
	memcpy(&address, entry->ifa_addr, sizeof address);
	ip = ntohl(address.sin_addr.s_addr);
	strbuf_item(&known, ", ", "%s (%s)", entry->ifa_name, TEXT_IP4(ip));
	if ((name == NULL || strcmp(entry->ifa_name, name) == 0) && (wanted == 0 || wanted == ip)) {
		choice->count++;
		choice->ip = ip;
		snprintf(choice->name, sizeof choice->name, "%s", entry->ifa_name);
	}
}

/* Our address on the way to another: a connected datagram socket tells, nothing is sent. */
static uint32_t address_towards(uint32_t ip)
{
	struct sockaddr_in to = net_address4(ip, 9);
	struct sockaddr_in own;
	socklen_t bytes = sizeof own;
	uint32_t result = 0;
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof to) == 0 &&
		getsockname(fd, (struct sockaddr *)&own, &bytes) == 0)
		result = ntohl(own.sin_addr.s_addr);
	if (fd >= 0)
		close(fd);
	return result;
}

static int explain_choice(
	const struct ctl *ctl, const struct choice *choice, const char *name, const char *address)
{
	if (name != NULL && !choice->exists) {
		return ctl_fail(ctl, CTL_USAGE, "there is no interface '%s'; this host has: %s",
			name, choice->known);
	}
	if (choice->count == 0 && address != NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"no interface%s%s has the address %s; this host has: %s",
			name != NULL ? " " : "", name != NULL ? name : "", address, choice->known);
	}
	if (choice->count == 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"interface %s has no IPv4 address; give it one first (ip address add)",
			name != NULL ? name : "with the route to the cluster");
	}
	return ctl_fail(ctl, CTL_USAGE,
		"interface %s has %u addresses; choose one with --address (%s)", name,
		choice->count, choice->known);
}

int node_interface_find(const struct ctl *ctl, const char *name, const char *address,
	uint32_t towards, struct node_conf *conf)
{
	struct ifaddrs *all;
	struct choice choice = {.count = 0};
	uint32_t wanted = 0;

	if (address != NULL && text_ip4_parse(address, &wanted) != 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"--address '%s': write an IPv4 address, such as 10.20.0.11", address);
	}
	if (name == NULL && address == NULL)
		wanted = address_towards(towards);
	if (getifaddrs(&all) != 0) {
		return ctl_fail(ctl, CTL_REFUSED, "cannot list the network interfaces: %s",
			strerror(errno));
	}
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next)
		look_at(&choice, entry, name, wanted);
	freeifaddrs(all);
	if (choice.count != 1)
		return explain_choice(ctl, &choice, name, address);
	snprintf(conf->interface, sizeof conf->interface, "%s", choice.name);
	conf->serve_ip = choice.ip;
	return CTL_OK;
}

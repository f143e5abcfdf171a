/* Settings of a node's operating system that make boots or backups fail without an error in pxed. */
#include "ctl/client/client.h"
#include "ctl/doctor/doctor.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/doctor.h"
#include "proto/host/process.h"
#include "proto/msg/msg_address.h"
#include "proto/wire/service/tftp.h"

#include <glob.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BACKUP_UNIT "pxecluster-backup.service"

bool doctor_has_route(ipaddr ip)
{
	const union net_address address = net_address(ip, TFTP_PORT);
	int fd = socket(net_family(ip), SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool has = fd >= 0 && connect(fd, &address.any, net_address_bytes(&address)) == 0;

	if (fd >= 0)
		close(fd);
	return has;
}

/* The nodes report missing IPv6 routes and additional interfaces themselves. */
static void check_routes(struct doctor *doctor)
{
	const Pxe__Subnet *first = NULL;
	size_t count = 0;

	for (size_t i = 0; doctor->subnets != NULL && i < doctor->subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = doctor->subnets->subnets[i];

		if (msg_subnet_is6(subnet) || subnet->interface[0] != '\0' ||
			msg_subnet_needs_no_node(subnet) ||
			subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_OFF ||
			doctor_has_route(msg_ip_get(subnet->network_ip) + 1))
			continue;
		if (count++ == 0)
			first = subnet;
	}
	if (first != NULL)
		finding_add(&doctor->list, FINDING_WARN, "routes",
			ABOUT("subnet", first->name, CODE(subnet_unreachable)),
			"this node has no route to subnet %s (%s)%s, so machines there cannot load files "
			"from it. Add a route through the subnet's relay on every node",
			first->name, TEXT_CIDR(msg_ip_get(first->network_ip), first->prefix_len),
			count > 1 ? " and to further subnets" : "");
}

long doctor_read_number(const char *path)
{
	FILE *file = fopen(path, "re");
	long value = -1;

	if (file == NULL)
		return -1;
	if (fscanf(file, "%ld", &value) != 1)
		value = -1;
	fclose(file);
	return value;
}

static bool is_sysctl_set(const char *family, const char *interface, const char *name)
{
	char path[128];

	snprintf(path, sizeof path, "/proc/sys/net/%s/conf/%s/%s", family, interface, name);
	return doctor_read_number(path) > 0;
}

/* Is it another interface with an IPv4 address in the network of the boot address? */
static bool is_second_port(const struct node_conf *conf, const struct ifaddrs *entry)
{
	if (entry->ifa_addr == NULL || entry->ifa_netmask == NULL ||
		entry->ifa_addr->sa_family != AF_INET || (entry->ifa_flags & IFF_NOARP) != 0 ||
		(entry->ifa_flags & IFF_LOOPBACK) != 0 || ip_is6(conf->serve_ip))
		return false;
	const ipaddr mask = net_address_ip(entry->ifa_netmask),
		     ip = net_address_ip(entry->ifa_addr);

	/* Service addresses are on interfaces of their own, with a host mask. */
	return (ip & mask) == (conf->serve_ip & mask) && ip != conf->serve_ip &&
	       if_nametoindex(entry->ifa_name) != if_nametoindex(conf->interface);
}

/* Linux answers ARP for the boot address on any interface, and files are refused on the others. */
static void check_second_port(struct doctor *doctor)
{
	struct ifaddrs *all;

	if (doctor->settings == NULL ||
		doctor->settings->boot_interface_only != PXE__TOGGLE__TOGGLE_YES ||
		is_sysctl_set("ipv4", "all", "arp_ignore") || getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next)
		if (is_second_port(doctor->conf, entry) &&
			!is_sysctl_set("ipv4", entry->ifa_name, "arp_ignore"))
			finding_add(&doctor->list, FINDING_WARN, "interface",
				CODE(interface_same_network),
				"%s is in the network of %s too, and the requests of machines that reach it are "
				"refused. To prevent that: sysctl net.ipv4.conf.all.arp_ignore=1",
				entry->ifa_name, doctor->conf->interface);
	freeifaddrs(all);
}

/* A node does not receive the advertisements of a router daemon on its own host. */
static void check_own_router(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;

	for (size_t i = 0; status->n_nodes == 1 && i < status->n_segments6; i++)
		if (status->segments6[i]->advertising > 0 &&
			is_sysctl_set("ipv6", doctor->conf->interface, "forwarding"))
			finding_add(&doctor->list, FINDING_NOTE, "advertisements",
				CODE(host_forwards_ip6),
				"this host forwards IPv6. If it also sends router advertisements, the node cannot "
				"hear them, and contradicts them: pxectl subnet set %s --adverts off",
				status->segments6[i]->subnet);
}

static void check_backup(struct doctor *doctor)
{
	if (access("/run/systemd/system", F_OK) == 0 &&
		process_run(PROCESS_WORDS("systemctl", "is-failed", "--quiet", BACKUP_UNIT), NULL,
			NULL, NULL) == 0)
		finding_add(&doctor->list, FINDING_WARN, "backup", CODE(backup_failed),
			"the last nightly backup has failed; see: journalctl -u " BACKUP_UNIT);
}

/* ---- saved nftables rulesets that contain one of pxed's netdev tables.
 *
 * nft(8) loads a file entirely or not at all. It rejects the netdev table of 0.5.0 and earlier. Older
 * kernels reject any netdev table whose interface does not exist, and the firewall starts before
 * bonds and VLANs are made. `nft --check` on the running host would not show that.
 */

#define FILES_MAX    1024
#define TABLE_PREFIX "pxecluster"

/* What the distributions' services load, and the usual places for further files. */
static const char *const patterns[] = {"/etc/nftables.conf", "/etc/sysconfig/nftables.conf",
	"/etc/nftables.{nft,rules}", "/etc/nftables{,.d,/rules}/*.{nft,conf,rules}",
	"/var/lib/nftables/rules-save"};

/* Each file is listed once, so includes may form a cycle. */
static void add_file(struct text_set *files, const char *name)
{
	char *path = realpath(name, NULL);

	if (path != NULL && file_is_regular(path) && files->count < FILES_MAX)
		text_set_add(files, path);
	free(path);
}

/* nft(8) searches /etc for a relative name. */
static void add_matches(struct text_set *files, const char *pattern)
{
	char *absolute = mem_printf("%s%s", pattern[0] == '/' ? "" : "/etc/", pattern);
	glob_t found;

	if (glob(absolute, GLOB_BRACE, NULL, &found) == 0) {
		for (size_t i = 0; i < found.gl_pathc; i++)
			add_file(files, found.gl_pathv[i]);
		globfree(&found);
	}
	free(absolute);
}

/* Returns the first line that opens such a table, or 0. Adds the included files to the list. */
static size_t find_table(const char *path, struct text_set *files)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, word[512], brace[2];
	size_t capacity = 0, found = 0;

	if (file == NULL)
		return 0;
	for (size_t number = 1; getline(&line, &capacity, file) >= 0; number++)
		if (sscanf(line, " include \"%511[^\"]", word) == 1)
			add_matches(files, word);
		else if (found == 0 &&
			 sscanf(line, " table netdev %511s %1[{]", word, brace) == 2 &&
			 strncmp(word, TABLE_PREFIX, strlen(TABLE_PREFIX)) == 0)
			found = number;
	free(line);
	fclose(file);
	return found;
}

static void doctor_ruleset(struct doctor *doctor)
{
	struct text_set files = {.count = 0};

	for (size_t i = 0; i < ARRAY_COUNT(patterns); i++)
		add_matches(&files, patterns[i]);
	for (size_t i = 0; i < files.count; i++) {
		const size_t line = find_table(files.texts[i], &files);

		if (line != 0)
			finding_add(&doctor->list, FINDING_WARN, "saved firewall",
				CODE(ruleset_saved),
				"%s:%zu has a copy of pxed's netdev table. If it is from 0.5.0 or earlier, or its interface appears late at boot, the file may not load, and this host then has no firewall. pxed creates its tables itself, so remove the copy: "
				"sed -i '/^table netdev " TABLE_PREFIX ".*{[^}]*$/,/^}/d' '%s'",
				files.texts[i], line, files.texts[i]);
	}
	text_set_fini(&files);
}

/* ---- all checks */

void doctor_host(struct doctor *doctor, bool serves)
{
	if (serves && doctor->status != NULL) {
		check_routes(doctor);
		check_second_port(doctor);
		check_own_router(doctor);
	}
	check_backup(doctor);
	doctor_ruleset(doctor);
}

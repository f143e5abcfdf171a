#include "ctl/client/client.h"
#include "ctl/doctor/doctor.h"
#include "ctl/object/neighbour_ask.h"
#include "ctl/object/service_note.h"
#include "proto/base/clock.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/network.h"
#include "proto/host/dhcp_ask.h"
#include "proto/host/echo.h"
#include "proto/host/last_words.h"
#include "proto/host/port_holder.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <unistd.h>

#define LOCAL_MTU_LEAST 1500
#define LOCAL_DISK_BAD  (128ull * 1000 * 1000)
#define LOCAL_DISK_LOW  (1000ull * 1000 * 1000)

/* ---- interface */

/* A number of the interface from /sys; -1: not told (no carrier, or a virtual card). */
static long read_sys(const char *interface, const char *name)
{
	char path[128];

	snprintf(path, sizeof path, "/sys/class/net/%s/%s", interface, name);
	return doctor_read_number(path);
}

static bool has_address(const char *interface, ipaddr ip)
{
	struct ifaddrs *all;
	bool found = false;

	if (getifaddrs(&all) != 0)
		return false;
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next) {
		found = found ||
			(entry->ifa_addr != NULL && strcmp(entry->ifa_name, interface) == 0 &&
				net_address_ip(entry->ifa_addr) == ip);
	}
	freeifaddrs(all);
	return found;
}

/* All zero on failure. Unlike /sys, this is always of our own network namespace. */
static struct ifreq query_interface(const char *interface, unsigned long query)
{
	struct ifreq request = {0};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	snprintf(request.ifr_name, sizeof request.ifr_name, "%s", interface);
	if (fd >= 0) {
		(void)ioctl(fd, query, &request);
		close(fd);
	}
	return request;
}

static void check_interface(struct doctor *doctor)
{
	const char *name = doctor->conf->interface;
	char ip[TEXT_IP_BYTES], speed[40] = "";
	long mtu = query_interface(name, SIOCGIFMTU).ifr_mtu, megabits = read_sys(name, "speed");
	unsigned flags;

	text_ip_format(doctor->conf->serve_ip, ip);
	if (if_nametoindex(name) == 0) {
		finding_add(&doctor->list, FINDING_BAD, "interface", CODE(interface_missing),
			"%s does not exist: see `ip link`, and `interface` in node.yaml", name);
		return;
	}
	flags = (unsigned short)query_interface(name, SIOCGIFFLAGS).ifr_flags;
	if ((flags & IFF_UP) == 0) {
		finding_add(&doctor->list, FINDING_BAD, "interface", CODE(interface_down),
			"%s is down: ip link set %s up", name, name);
	} else if ((flags & IFF_RUNNING) == 0) {
		finding_add(&doctor->list, FINDING_BAD, "interface", CODE(interface_down),
			"%s has no carrier: check its cable and switch port", name);
	} else if (!has_address(name, doctor->conf->serve_ip) &&
		   read_sys(name, "master/ifindex") > 0) {
		finding_add(&doctor->list, FINDING_BAD, "interface", CODE(interface_lacks_address),
			"%s is a port of another device, and does not have the address %s: name the "
			"device that has it as `interface` in node.yaml",
			name, ip);
	} else if (!has_address(name, doctor->conf->serve_ip)) {
		finding_add(&doctor->list, FINDING_BAD, "interface", CODE(interface_lacks_address),
			"%s does not have the address %s from node.yaml: ip addr add %s/... dev %s",
			name, ip, ip, name);
	} else if (mtu > 0 && mtu < LOCAL_MTU_LEAST) {
		finding_add(&doctor->list, FINDING_WARN, "interface", CODE(interface_mtu),
			"MTU of %s is %ld: boot loaders expect 1500; run ip link set %s mtu 1500",
			name, mtu, name);
	} else {
		if (megabits > 0)
			snprintf(speed, sizeof speed, ", %ld Mb/s", megabits);
		finding_add(&doctor->list, FINDING_OK, "interface", CODE(ok),
			"%s is up%s, %s, MTU %ld", name, speed, ip, mtu);
	}
}

/* This machine as the cluster sees it; NULL: no node answers. */
static const Pxe__NodeStatus *own_node(const struct doctor *doctor)
{
	return doctor->status != NULL ? client_status_node(doctor->status, doctor->conf->name)
				      : NULL;
}

/* ---- pxed */

static void check_daemon(struct doctor *doctor)
{
	char holder[128], words[DIAG_TEXT_BYTES], age[TEXT_DURATION_BYTES];
	time_t when, now = time(NULL);

	doctor->is_idle = port_holder(IPPROTO_TCP, NODE_CONF_PEER_PORT, holder, sizeof holder) < 0;
	if (!doctor->is_idle)
		return;
	if (last_words_get(doctor->conf->socket_path, words, sizeof words, &when)) {
		text_duration_short(now > when ? (uint64_t)(now - when) * 1000 : 0, age);
		finding_add(&doctor->list, FINDING_BAD, "pxed", CODE(pxed_not_running),
			"exited %s ago: %s", age, words);
	} else {
		finding_add(&doctor->list, FINDING_BAD, "pxed", CODE(pxed_not_running),
			"is not running on this host; to start it: systemctl start pxecluster; for its last messages: "
			"journalctl -u pxecluster");
	}
}

/* ---- disk, clock */

static void check_disk(struct doctor *doctor)
{
	struct statvfs fs;
	const char *directory = doctor->conf->data_dir;
	char size[TEXT_SIZE_BYTES];
	const Pxe__NodeStatus *own = own_node(doctor);
	uint64_t room;

	if (own != NULL && own->disk_stalled) { /* then statvfs() could hang, too */
		finding_add(&doctor->list, FINDING_BAD, "disk", CODE(disk_stalled),
			"%s is stalled: %s; check that disk and the kernel's log", directory,
			own->cause);
		return;
	}
	if (statvfs(directory, &fs) != 0) {
		finding_add(&doctor->list, FINDING_BAD, "disk", CODE(disk_unreadable), "%s: %s",
			directory, strerror(errno));
		return;
	}
	room = (uint64_t)fs.f_bavail * fs.f_frsize;
	text_size_format(room, size);
	if (fs.f_files > 0 && fs.f_favail == 0) {
		finding_add(&doctor->list, FINDING_BAD, "disk", CODE(disk_full),
			"%s free, but the file system of %s is out of inodes (df -i); remove some files there",
			size, directory);
	} else if (room < LOCAL_DISK_LOW) {
		finding_add(&doctor->list, room < LOCAL_DISK_BAD ? FINDING_BAD : FINDING_WARN,
			"disk", CODE(disk_low),
			"%s free in %s: free some space, because pxed exits when the disk is full",
			size, directory);
	} else {
		finding_add(&doctor->list, FINDING_OK, "disk", CODE(ok), "%s free in %s", size,
			directory);
	}
}

static bool retains_leases(const struct doctor *doctor)
{
	return doctor->status->partner[0] != '\0' ||
	       (doctor->settings != NULL &&
		       doctor->settings->retain_leases != PXE__TOGGLE__TOGGLE_NO);
}

static void check_clock(struct doctor *doctor)
{
	struct timex clock = {.modes = 0};
	int state = adjtimex(&clock);
	const Pxe__NodeStatus *own = own_node(doctor);
	const char *effect =
		own != NULL && retains_leases(doctor)
			? "the dates of leases and keys may be wrong"
			: "after a restart without a quorum, this node extends no leases";

	if (own != NULL && finding_clock_is_off(own)) {
		finding_add(&doctor->list, FINDING_WARN, "clock", CODE(clock_differs),
			"differs from the cluster's time by %s; synchronise the clocks of all nodes",
			TEXT_DURATION_SHORT((uint64_t)llabs(own->clock_offset_ms)));
	} else if (state == TIME_ERROR || (clock.status & STA_UNSYNC) != 0) {
		finding_add(&doctor->list, FINDING_WARN, "clock", CODE(clock_unsynchronised),
			"not synchronised: %s; run chrony or systemd-timesyncd", effect);
	} else if (own != NULL && own->clock_unsynchronised) {
		/* pxed runs under more limits than whoever asks here. */
		finding_add(&doctor->list, FINDING_WARN, "clock", CODE(clock_unsynchronised),
			"synchronised, but pxed cannot see that: %s; if this persists, allow its unit to call "
			"clock_adjtime (systemctl cat pxecluster: ProtectClock, SystemCallFilter)",
			effect);
	} else {
		finding_add(&doctor->list, FINDING_OK, "clock", CODE(ok),
			"synchronised, within %ld ms", clock.maxerror / 1000);
	}
}

/* Probes need a raw socket, which only root may open. `error` is a negative errno. */
static void tell_not_probed(struct doctor *doctor, const char *what, const char *probe, int error)
{
	if (error == -EPERM || error == -EACCES)
		finding_add(&doctor->list, FINDING_NOTE, what, CODE(not_checked),
			"run doctor as root to %s", probe);
	else
		finding_add(&doctor->list, FINDING_WARN, what, CODE(not_checked),
			"could not %s: %s", probe, strerror(-error));
}

/* Asked only while the cluster itself is silent: else its own nodes would answer, and hold an
 * address for nobody. */
static void check_segment(struct doctor *doctor)
{
	struct dhcp_answer answers[DHCP_ASK_MAX];
	bool proxy = doctor->status != NULL && strcmp(doctor->status->dhcp, "proxy") == 0;
	int count;

	if (ip_is6(doctor->conf->serve_ip) ||
		(doctor->status != NULL && strcmp(doctor->status->dhcp, "on") == 0))
		return;
	count = dhcp_ask(doctor->conf->interface, DHCP_ASK_WAIT_MS, answers);
	if (count < 0) {
		tell_not_probed(doctor, "DHCP servers", "look for other DHCP servers", count);
	} else if (count == 0 && proxy) {
		finding_add(&doctor->list, FINDING_WARN, "DHCP servers",
			CODE(foreign_server_missing),
			"no DHCP server assigns addresses on %s; start the other server, or run: pxectl "
			"cluster set dhcp=on",
			doctor->conf->interface);
	} else if (count == 0) {
		finding_add(&doctor->list, FINDING_OK, "DHCP servers", CODE(ok),
			"no other DHCP server answers on %s", doctor->conf->interface);
	}
	for (int i = 0; i < count; i++) {
		finding_add(&doctor->list, proxy ? FINDING_OK : FINDING_WARN, "DHCP servers",
			proxy ? CODE(ok) : CODE_ONLY(foreign_server), "%s (%s) answers%s",
			TEXT_IP(answers[i].server_ip), TEXT_MAC(answers[i].mac),
			proxy ? ", as expected in proxy mode"
			      : "; stop it before you set dhcp=on, or run: pxectl cluster set dhcp=proxy");
	}
}

/* ---- service addresses */

/* This node's own pxed is not heard by its own probe; a stranger is. */
static void check_strangers(struct doctor *doctor, const ipaddr *ips, size_t count)
{
	struct neighbour_answer answers[NEIGHBOUR_ASK_MAX];
	char what[48];
	int answered =
		neighbour_ask(doctor->conf->interface, ips, count, NEIGHBOUR_ASK_WAIT_MS, answers);

	if (answered < 0)
		tell_not_probed(doctor, "service", "probe the service addresses by ARP", answered);
	for (int i = 0; i < answered; i++) {
		if (!service_answer_is_from_node(doctor->conf, doctor->status, &answers[i])) {
			snprintf(what, sizeof what, "service %s", TEXT_IP(answers[i].ip));
			finding_add(&doctor->list, FINDING_BAD, what, CODE(address_conflict),
				"address conflict: %s uses it and is not a node; give that device another address",
				TEXT_MAC(answers[i].mac));
		}
	}
}

void doctor_service(struct doctor *doctor)
{
	ipaddr ips[NEIGHBOUR_ASK_MAX];
	size_t count = 0;
	char what[48];

	for (size_t i = 0; doctor->status != NULL && i < doctor->status->n_service; i++) {
		ipaddr ip = msg_ip_get(doctor->status->service[i]->ip);
		if (ip != 0 && count < NEIGHBOUR_ASK_MAX &&
			msg_interface_of(doctor->subnets, ip) == NULL)
			ips[count++] = ip;
	}
	if (count == 0)
		return;
	const Pxe__NodeStatus *own = own_node(doctor);

	for (size_t i = 0; i < count && (own == NULL || !own->remote); i++) {
		if (!service_is_near(doctor->conf->interface, ips[i])) {
			snprintf(what, sizeof what, "service %s", TEXT_IP(ips[i]));
			finding_add(&doctor->list, FINDING_WARN, what, CODE_ONLY(service_outside),
				"not in any subnet of %s, so machines there reach it only if their router has a route to it",
				doctor->conf->interface);
		}
	}
	check_strangers(doctor, ips, count);
}

/* The node's own test cannot tell a full table from a rule that drops requests. */
static void check_conntrack(struct doctor *doctor)
{
	const long count = doctor_read_number("/proc/sys/net/netfilter/nf_conntrack_count");
	const long max = doctor_read_number("/proc/sys/net/netfilter/nf_conntrack_max");

	if (max > 0 && count >= max - max / 10)
		finding_add(&doctor->list, FINDING_WARN, "conntrack", CODE(conntrack_full),
			"the firewall tracks %ld of at most %ld connections, and then drops new ones "
			"whatever its rules say: raise the sysctl net.netfilter.nf_conntrack_max",
			count, max);
}

/* ---- large frames */

/* Tests the switch port of the only serving node with the gateway, because it has no peer with which
 * to exchange full-size frames. A gateway may drop large echo requests on purpose, so this is only a
 * warning, and does not affect the cluster's health. */

#define FRAMES_STANDARD_BYTES 1500
#define FRAMES_ROUNDS         10u
#define FRAMES_ROUND_MS       50u

static bool is_only_server(const Pxe__Status *status)
{
	size_t servers = 0;

	for (size_t i = 0; i < status->n_nodes; i++)
		servers += !status->nodes[i]->witness;
	return servers == 1;
}

/* 0 if the node is in no IPv4 subnet with a gateway. */
static ipaddr own_gateway(const struct doctor *doctor)
{
	const ipaddr own_ip = doctor->conf->serve_ip;

	for (size_t i = 0; i < doctor->subnets->n_subnets && !ip_is6(own_ip); i++)
		if (msg_subnet_has(doctor->subnets->subnets[i], own_ip))
			return msg_ip_get(doctor->subnets->subnets[i]->gateway_ip);
	return 0;
}

/* Each large request precedes a small one, so that a rate limit drops the small one first. */
static bool loses_only_large(int fd, uint16_t bytes)
{
	unsigned small_replies = 0;

	for (unsigned i = 0; i < FRAMES_ROUNDS; i++) {
		echo_send(fd, bytes);
		echo_send(fd, ECHO_BYTES_MIN);
		clock_sleep_ms(FRAMES_ROUND_MS);
		uint16_t echoed_bytes = echo_receive(fd);

		if (echoed_bytes >= bytes)
			return false;
		small_replies += echoed_bytes != 0;
	}
	return small_replies > FRAMES_ROUNDS / 2;
}

static void doctor_frames(struct doctor *doctor, long mtu)
{
	const uint16_t bytes =
		(uint16_t)(mtu < FRAMES_STANDARD_BYTES ? mtu : FRAMES_STANDARD_BYTES);

	if (doctor->status == NULL || doctor->subnets == NULL || !is_only_server(doctor->status) ||
		bytes <= ECHO_BYTES_MIN)
		return;
	ipaddr gateway_ip = own_gateway(doctor);
	int fd = gateway_ip == 0 ? -1 : echo_open(doctor->conf->interface, gateway_ip);

	if (fd < 0)
		return;
	if (loses_only_large(fd, bytes))
		finding_add(&doctor->list, FINDING_WARN, "frames", CODE(large_frames_dropped),
			"the gateway %s answers small pings, but none of %u bytes. Unless it filters them, the "
			"switch port of this node drops large frames, and downloads fail. Raise the MTU of that port",
			TEXT_IP(gateway_ip), bytes);
	close(fd);
}

/* ---- all checks */

void doctor_local(struct doctor *doctor)
{
	if (doctor->conf == NULL)
		return;
	const Pxe__NodeStatus *own = own_node(doctor);

	check_interface(doctor);
	check_daemon(doctor);
	doctor_ports(doctor, own);
	check_conntrack(doctor);
	check_disk(doctor);
	check_clock(doctor);
	check_segment(doctor);
	doctor_frames(doctor, query_interface(doctor->conf->interface, SIOCGIFMTU).ifr_mtu);
	doctor_host(doctor, own == NULL || !own->witness);
}

#include "ctl/doctor/doctor.h"

#include "ctl/cli/show.h"
#include "ctl/cluster/cmd_status.h"
#include "ctl/cluster/cmd_upgrade.h"
#include "ctl/cluster/health.h"
#include "proto/base/text.h"

#include <inttypes.h>
#include <string.h>

#define CLUSTER_DISK_LOW  (512ull * 1000 * 1000)
#define CLUSTER_BEHIND    1000u
#define CLUSTER_POOL_FULL 90u /* per cent */

static void check_quorum(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;

	if (status->left_behind) {
		doctor_tell(doctor, DOCTOR_BAD, "quorum",
			"%s was left behind by cluster recover, and serves nothing: stop its pxed, "
			"remove its configuration and data, and join it again with a token",
			status->node);
	} else if (strcmp(status->health, "no quorum") == 0) {
		doctor_tell(doctor, DOCTOR_BAD, "quorum",
			"none: %" PRIu32 " of %" PRIu32
			" voters answer; bring nodes back, or the link to them. Only if they are "
			"off for good, on the last survivor: pxectl cluster recover",
			status->voters_up, status->voters);
	} else if (strcmp(status->health, "removed") == 0) {
		doctor_tell(doctor, DOCTOR_BAD, "quorum",
			"%s was removed from the cluster: stop its pxed, or join it again",
			status->node);
	} else if (status->voters == 1) {
		doctor_tell(doctor, DOCTOR_WARN, "quorum",
			"one voter: if it is lost, everything is; add nodes: "
			"pxectl cluster token create");
	} else if (status->voters % 2 == 0) {
		doctor_tell(doctor, DOCTOR_WARN, "quorum",
			"%" PRIu32 " voters bear as many failures as %" PRIu32
			"; a witness is enough: pxectl cluster token create --witness",
			status->voters, status->voters - 1);
	} else {
		doctor_tell(doctor, DOCTOR_OK, "quorum", "%" PRIu32 " of %" PRIu32 " voters",
			status->voters_up, status->voters);
	}
	if (status->merge_conflicts > 0) {
		doctor_tell(doctor, DOCTOR_BAD, "merge",
			"%" PRIu64
			" addresses were leased twice while nodes were apart: keep the logs of all "
			"nodes and report it",
			status->merge_conflicts);
	}
}

static void check_node(struct doctor *doctor, const Pxe__NodeStatus *node)
{
	char text[SHOW_BYTES], size[SHOW_BYTES], what[48];
	const char *state = node->state;

	snprintf(what, sizeof what, "node %.40s", node->name);
	cmd_status_state(node, text, sizeof text);
	if (strcmp(state, "down") == 0) {
		doctor_tell(doctor, DOCTOR_BAD, what,
			node->ended[0] != '\0'
				? "%s: %s"
				: "%s: start it; to see why it stopped, run there: sudo pxectl "
				  "doctor; if it is gone for good: pxectl node remove %s --force",
			text, node->ended[0] != '\0' ? node->ended : node->name);
	} else if (strcmp(state, "isolated") == 0 || strcmp(state, "removed") == 0) {
		doctor_tell(doctor, DOCTOR_BAD, what, "%s: look at its network", text);
	} else if (node->differs) {
		doctor_tell(doctor, DOCTOR_BAD, what,
			"its state differs from the others', and it serves nothing: "
			"see pxectl status");
	} else if (node->off_segment) {
		doctor_tell(doctor, DOCTOR_BAD, what, "%s: machines would not reach it", text);
	} else if (strcmp(state, "not serving") == 0) {
		doctor_tell(doctor, DOCTOR_BAD, what,
			"not serving: see its log (journalctl -u pxecluster)");
	} else if (node->behind > CLUSTER_BEHIND) {
		doctor_tell(doctor, DOCTOR_WARN, what,
			"%" PRIu64 " entries behind: look at its disk and network", node->behind);
	} else if (node->disk_full) {
		doctor_tell(doctor, DOCTOR_WARN, what, "its disk is full: make room there");
	} else if (node->free_bytes > 0 && node->free_bytes < CLUSTER_DISK_LOW) {
		doctor_tell(doctor, DOCTOR_WARN, what, "%s of disk left: make room there",
			show_size(node->free_bytes, size));
	} else if (node->images_held < node->images) {
		doctor_tell(doctor, DOCTOR_WARN, what,
			"%" PRIu32 " of %" PRIu32 " images are there: others serve the rest",
			node->images_held, node->images);
	} else if (strcmp(state, "ok") != 0) {
		doctor_tell(doctor, DOCTOR_WARN, what, "%s", text);
	} else {
		doctor_tell(doctor, DOCTOR_OK, what, "%s, %s", text, node->raft_role);
	}
}

/* Nodes are upgraded one by one, and work together meanwhile. */
static void check_versions(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;
	const char *first = NULL;

	for (size_t i = 0; i < status->n_nodes; i++) {
		const char *version = status->nodes[i]->version;
		if (version[0] == '\0' || strcmp(status->nodes[i]->state, "down") == 0)
			continue;
		if (first != NULL && strcmp(first, version) != 0) {
			doctor_tell(doctor, DOCTOR_OK, "versions",
				"nodes run %s and %s, as they may during an upgrade", first,
				version);
			return;
		}
		first = version;
	}
}

static void check_level(struct doctor *doctor)
{
	char text[sizeof doctor->finding[0].text];

	if (cmd_upgrade_text(doctor->status, text, sizeof text)[0] != '\0')
		doctor_tell(doctor, DOCTOR_OK, "upgrade", "%s", text);
}

static void check_pools(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;

	if (status->n_pools == 0 && strcmp(status->dhcp, "on") == 0) {
		doctor_tell(doctor, DOCTOR_NOTE, "pools",
			"none: unknown machines get no address; "
			"pxectl subnet add, pxectl pool add");
	}
	for (size_t i = 0; i < status->n_pools; i++) {
		const Pxe__PoolStatus *pool = status->pools[i];
		char what[48];
		bool full = pool->used >= pool->size;
		snprintf(what, sizeof what, "pool %.40s", pool->name);
		if (full || pool->used * 100 >= pool->size * CLUSTER_POOL_FULL) {
			doctor_tell(doctor, full ? DOCTOR_BAD : DOCTOR_WARN, what,
				"%s, %" PRIu64 " of %" PRIu64
				" used: pxectl pool add, or shorter leases",
				full ? "full" : "nearly full", pool->used, pool->size);
		} else {
			doctor_tell(doctor, DOCTOR_OK, what, "%" PRIu64 " of %" PRIu64 " used",
				pool->used, pool->size);
		}
	}
}

static void check_dhcp(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;
	char ip[SHOW_BYTES], age[TEXT_DURATION_BYTES];

	if (strcmp(status->dhcp, "off") == 0) {
		doctor_tell(doctor, DOCTOR_WARN, "DHCP",
			"off, no machine is answered: pxectl cluster set dhcp=on, or dhcp=proxy "
			"beside another server");
	} else {
		doctor_tell(doctor, DOCTOR_OK, "DHCP", "%s", status->dhcp);
	}
	for (size_t i = 0; i < status->n_foreign; i++) {
		const Pxe__ForeignServer *server = status->foreign[i];
		show_ip(&server->ip, ip);
		text_duration_short(server->heard_ms / 1000 * 1000, age);
		if (server->expected) {
			doctor_tell(doctor, DOCTOR_OK, "DHCP servers",
				"%s gives the addresses, as it should in proxy mode", ip);
		} else {
			doctor_tell(doctor,
				strcmp(status->dhcp, "on") == 0 ? DOCTOR_BAD : DOCTOR_WARN,
				"DHCP servers",
				"%s answers on this segment, too (heard %s ago): stop it, or: "
				"pxectl cluster set dhcp=proxy",
				ip, age);
		}
	}
}

/* Of the node that answers, by its counters. */
static void check_http(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;

	for (size_t i = 0; i < status->n_counters; i++) {
		if (strcmp(status->counters[i]->name, "http_short_active") == 0 &&
			status->counters[i]->value > 0) {
			doctor_tell(doctor, DOCTOR_BAD, "HTTP",
				"places for connections run short on %s: its log names the client "
				"that has most (journalctl -u pxecluster): see what it does",
				status->node);
		}
	}
}

static void check_service(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;
	char what[48], ip[SHOW_BYTES], text[SHOW_BYTES];

	for (size_t i = 0; i < status->n_service; i++) {
		const Pxe__ServiceAddress *address = status->service[i];
		snprintf(what, sizeof what, "service %.36s", show_ip(&address->ip, ip));
		if (address->problem[0] != '\0') {
			doctor_tell(doctor, DOCTOR_BAD, what, "%s", address->problem);
		} else {
			doctor_tell(doctor, DOCTOR_OK, what, "%s",
				cmd_status_service(status, address, text, sizeof text));
		}
	}
	for (size_t i = 0; i < status->n_nodes && status->n_service > 0; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (node->witness || node->segment[0] != '\0' || strcmp(node->state, "ok") != 0)
			continue;
		snprintf(what, sizeof what, "node %.40s", node->name);
		if (!node->can_hold) {
			doctor_tell(doctor, DOCTOR_WARN, what,
				"can hold no service address: its pxed needs CAP_NET_ADMIN and a "
				"link; see its log (journalctl -u pxecluster)");
		} else if (node->unfiltered) {
			doctor_tell(doctor, DOCTOR_WARN, what,
				"nftables refuses its table: if its pxed dies, its kernel turns "
				"clients of its service addresses away for a second; see that it "
				"has nf_tables (modprobe nf_tables), pxed tries every 10 s");
		} else if (node->service_mac_lack ==
			   PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_KERNEL) {
			doctor_tell(doctor, DOCTOR_WARN, what,
				"service-mac=yes does not work there: its nftables refuses the "
				"table; it takes Linux 5.16 with nft_fib_netdev");
		} else if (node->service_mac_lack ==
			   PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NETWORK) {
			doctor_tell(doctor, DOCTOR_WARN, what,
				"service-mac=yes does not work there: nobody answers it at another "
				"hardware address than its own; let its switch port or its "
				"hypervisor have several, or: pxectl cluster set service-mac=no");
		} else if (node->service_mac_lack ==
			   PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_UNTRIED) {
			doctor_tell(doctor, DOCTOR_OK, what,
				"service-mac=yes begins there some seconds after all nodes run");
		}
	}
}

static void check_dns(struct doctor *doctor)
{
	if (doctor->status->dns_trouble) {
		doctor_tell(doctor, DOCTOR_WARN, "DNS",
			"names of machines are missing there; which, and what to do: pxectl dns "
			"status");
	}
}

static void check_problems(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;

	if (status->no_space)
		doctor_tell(doctor, DOCTOR_BAD, "disks", "%s", HEALTH_NO_SPACE);
	for (size_t i = 0; i < status->n_problems; i++) {
		const Pxe__Problem *problem = status->problems[i];
		if (strcmp(problem->kind, "pool") != 0) /* check_pools() reports those */
			doctor_tell(doctor, DOCTOR_BAD, problem->kind, "%s", problem->text);
	}
}

void doctor_cluster(struct doctor *doctor)
{
	if (doctor->status == NULL) {
		doctor_tell(doctor, DOCTOR_BAD, "cluster",
			doctor->conf != NULL
				? "no node answers; here: systemctl status pxecluster"
				: "no node answers, and this machine is none: name one by "
				  "--endpoint, or run doctor on a node");
		return;
	}
	check_quorum(doctor);
	if (doctor->status->left_behind || strcmp(doctor->status->health, "removed") == 0)
		return; /* what it knows of the others is old: nothing is to be done about them */
	for (size_t i = 0; i < doctor->status->n_nodes; i++)
		check_node(doctor, doctor->status->nodes[i]);
	check_versions(doctor);
	check_level(doctor);
	check_dhcp(doctor);
	check_pools(doctor);
	check_http(doctor);
	check_service(doctor);
	check_dns(doctor);
	check_problems(doctor);
}

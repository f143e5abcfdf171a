#include "ctl/preflight/host_check.h"

#include "ctl/preflight/own_address.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/host/port_holder.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct host_check host_check_of(const struct node_conf *conf, bool is_witness)
{
	unsigned ports = PORTS_OF_NODES;

	if (!is_witness)
		ports |= PORTS_OF_FILES | PORTS_OF_NFS |
			 (ip_is6(conf->serve_ip) ? 0 : PORTS_OF_DHCP);
	return (struct host_check){.conf = conf,
		.ports = ports,
		.unfiltered = ports,
		.path = firewall_path_of(conf),
		.shares_dhcp = true};
}

/* ---- busy ports */

struct port_use {
	const struct port_row *row;
	char what[16]; /* "port 69" */
	struct port_holder holder;
	bool is_named; /* only root learns which process has a port */
	bool is_shared;
};

/* Without the process's name, its user must be the owner of the running pxed's socket. */
static bool is_own_daemon(const struct host_check *check, const struct port_use *use)
{
	struct stat info;

	if (use->is_named)
		return check->daemon != HOST_DAEMON_NONE &&
		       strcmp(use->holder.process, "pxed") == 0;
	return check->daemon == HOST_DAEMON_RUNS && stat(check->conf->socket_path, &info) == 0 &&
	       use->holder.user == info.st_uid;
}

static void report_free_port(
	const struct host_check *check, const struct port_use *use, struct findings *list)
{
	const bool runs = check->daemon == HOST_DAEMON_RUNS;

	if (use->row->loss != NULL)
		return;
	if (runs && !use->is_shared)
		finding_add(list, FINDING_BAD, use->what, CODE(port_closed),
			"%s: nothing is listening, although pxed is running; see its log: journalctl -u pxecluster",
			use->row->name);
	else
		finding_add(list, FINDING_OK, use->what, CODE(ok), "%s: %s", use->row->name,
			runs ? "left to another server" : "free");
}

/* rpcbind gives clients the port of our NFS server, and systemd opens the port for rpcbind. */
static void report_optional_port(enum port_id id, const struct port_use *use, struct findings *list)
{
	const char *name = use->row->name, *process = use->holder.process;

	if (id == PORT_MAP_UDP && !use->is_named)
		finding_add(list, FINDING_NOTE, use->what, CODE(not_checked),
			"%s: in use by %s, which is fine if it is rpcbind; run doctor as root to check",
			name, use->holder.text);
	else if (id == PORT_MAP_UDP &&
		 (strcmp(process, "rpcbind") == 0 || strcmp(process, "systemd") == 0))
		finding_add(
			list, FINDING_OK, use->what, CODE(ok), "%s: %s", name, use->holder.text);
	else
		finding_add(list, FINDING_WARN, use->what, CODE(port_in_use),
			"%s: in use by %s, so %s", name, use->holder.text, use->row->loss);
}

static void report_busy_port(enum port_id id, const struct port_use *use, struct findings *list)
{
	char command[48] = "systemctl list-sockets";

	if (use->holder.pid != 1)
		snprintf(command, sizeof command, "systemctl status %d", (int)use->holder.pid);
	const char *effect = (PORT_BIT(id) & PORTS_OF_NODES) != 0
				     ? "pxed cannot start until you stop it"
			     : (PORT_BIT(id) & PORTS_OF_FILES) != 0
				     ? "this node serves no machines until you stop it"
			     : id == PORT_DHCP ? "stop it, unless the cluster is in proxy mode"
					       : "stop it";

	finding_add(list, FINDING_BAD, use->what, CODE(port_in_use),
		"%s: in use by %s; %s. To find its unit, run: %s", use->row->name, use->holder.text,
		effect, command);
}

/* The DHCP server of another interface, such as libvirt's, does not conflict with the node. Nor does a
 * node at another address of this host. */
static bool find_holder(const struct host_check *check, enum port_id id, struct port_holder *holder)
{
	const struct node_conf *conf = check->conf;
	const bool is_by_address = (PORT_BIT(id) & PORTS_OF_NODES) != 0 &&
				   check->daemon == HOST_DAEMON_NONE && !ip_is6(conf->serve_ip);

	return port_holder_find(id == PORT_DHCP || is_by_address ? conf->interface : NULL,
		is_by_address ? conf->serve_ip : 0, port_table[id].protocol,
		port_table_number(conf, id), holder);
}

static void check_port(const struct host_check *check, enum port_id id, struct findings *list)
{
	struct port_use use = {.row = &port_table[id],
		.is_shared = check->shares_dhcp && (PORT_BIT(id) & PORTS_OF_DHCP) != 0};
	const bool is_busy = find_holder(check, id, &use.holder);
	const char *name = use.row->name;

	snprintf(use.what, sizeof use.what, "port %u", port_table_number(check->conf, id));
	use.is_named = use.holder.process[0] != '\0';
	if (!is_busy)
		report_free_port(check, &use, list);
	else if (is_own_daemon(check, &use))
		finding_add(list, FINDING_OK, use.what, CODE(ok), "%s: %s%s", name, use.holder.text,
			use.is_named ? "" : ", the user of pxed");
	else if (use.is_shared)
		finding_add(list, FINDING_OK, use.what, CODE(ok), "%s: %s, alongside this node",
			name, use.holder.text);
	else if (use.row->loss != NULL)
		report_optional_port(id, &use, list);
	else if (!use.is_named)
		finding_add(list, FINDING_WARN, use.what, CODE(port_in_use),
			"%s: in use by %s; run doctor as root to identify the process", name,
			use.holder.text);
	else
		report_busy_port(id, &use, list);
}

/* ---- the firewall */

void host_check_report_firewall(
	const struct host_check *check, unsigned closed, struct findings *list)
{
	const struct firewall_path *path = &check->path;
	const bool is_needed = (closed & ~check->optional) != 0;
	const bool is_new_machine = closed == PORT_BIT(PORT_DHCP) && !path->is_routed;
	const ipaddr source = (closed & ~PORTS_OF_NODES) != 0 ? path->machine_ip : path->node_ip;
	char ports[DIAG_TEXT_BYTES], advice[DIAG_TEXT_BYTES];

	if (closed == 0)
		return;
	firewall_advise(path, closed, check->is_temporary, advice);
	finding_add(list, is_needed ? FINDING_WARN : FINDING_NOTE, "firewall",
		CODE(port_blocked, advice), "this host's firewall blocks %s on %s, for %s %s%s",
		firewall_describe(path, closed, ports), path->interface,
		is_new_machine ? "new machines, which send from" : "hosts such as",
		is_new_machine ? "0.0.0.0" : TEXT_IP(source),
		is_needed ? "" : "; that may be intended");
}

/* ---- all checks */

void host_check_run(const struct host_check *check, struct findings *list)
{
	const struct own_address own =
		own_address_find(check->conf->interface, check->conf->serve_ip);
	char advice[OWN_ADDRESS_ADVICE_BYTES];

	/* The two sockets of the port mapper have one owner. */
	for (enum port_id id = 0; id < PORT_COUNT; id++)
		if ((check->ports & PORT_BIT(id)) != 0 && id != PORT_MAP_TCP)
			check_port(check, id, list);
	if (!own.exists)
		return;
	if (check->unfiltered != 0 && geteuid() != 0)
		finding_add(list, FINDING_NOTE, "firewall", CODE(not_checked),
			"run doctor as root to test it");
	host_check_report_firewall(
		check, firewall_closed_ports(&check->path, check->unfiltered), list);
	if (!own.is_leased || check->accepts_lease)
		return;
	own_address_advise(&own, check->conf->interface, advice);
	finding_add(list, FINDING_WARN, "address", CODE(node_address_leased, advice),
		"this host's address %s is leased from a DHCP server, and a node needs a static one",
		TEXT_IP(own.ip));
}

void host_check_warn(struct ctl *ctl, const struct host_check *check)
{
	struct findings list = {0};

	host_check_run(check, &list);
	for (size_t i = 0; i < list.count; i++) {
		const struct finding *finding = &list.item[i];
		const bool is_port = strcmp(finding->diag.code, CODE_NAME(port_in_use)) == 0;
		struct ctl with_remedies = *ctl;

		with_remedies.omits_remedies = false; /* these commands suit every caller */
		if (finding->level >= FINDING_WARN)
			ctl_warn(&with_remedies, NULL, ADVICE_OF(&finding->diag), "%s%s%.*s",
				is_port ? finding->what : "", is_port ? ", " : "",
				DIAG_FACT(&finding->diag));
	}
	finding_clear(&list);
	ctl->has_checked_host = true;
}

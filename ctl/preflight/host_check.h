/* ctl/preflight/host_check.h: can this host run a node? It looks for ports that another program has,
 * for a firewall that blocks them, and for an address that is leased.
 *
 * It leaves the host as it was, and each finding ends with the command that helps. It blocks briefly, and for a
 * few seconds if it has to query firewalld, ufw or NetworkManager. Only root can test the firewall. */
#ifndef CTL_PREFLIGHT_HOST_CHECK_H
#define CTL_PREFLIGHT_HOST_CHECK_H

#include "ctl/cli/ctl.h"
#include "ctl/preflight/firewall.h"
#include "proto/finding/finding.h"

enum host_daemon { HOST_DAEMON_NONE, HOST_DAEMON_STOPPED, HOST_DAEMON_RUNS };

/* The sets consist of PORT_BIT(). */
struct host_check {
	const struct node_conf *conf; /* borrowed */
	enum host_daemon daemon;      /* NONE: the host is not a node yet */
	unsigned ports;               /* that no other program may have */
	unsigned unfiltered;          /* that the firewall should admit */
	unsigned optional;            /* if it blocks only these, that is a note */
	struct firewall_path path;
	bool shares_dhcp; /* another DHCP server may run on this host */
	bool accepts_lease;
	bool is_temporary; /* the suggested rules need not outlast a restart */
};

/* The check for a host that is about to become a node. */
struct host_check host_check_of(const struct node_conf *conf, bool is_witness);
void host_check_run(const struct host_check *check, struct findings *list);
/* Adds the finding for ports that are `closed` on check->path, if there are any. */
void host_check_report_firewall(
	const struct host_check *check, unsigned closed, struct findings *list);
/* Runs the check, and prints each fault as a warning. */
void host_check_warn(struct ctl *ctl, const struct host_check *check);

#endif

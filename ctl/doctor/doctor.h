/* ctl/doctor/doctor.h: what `pxectl doctor` looks at; each finding is one line with its remedy.
 *
 *   cmd_doctor.c      runs the checks and prints the findings; checks the API authority and the keys
 *   doctor_local.c    this machine, if it is a node: interface, disk, clock, large frames
 *   doctor_ports.c    its ports and its firewall, by ctl/preflight
 *   doctor_host.c     its routes and sysctls, its nightly backup and its saved firewall
 *   proto/finding     the cluster as a node reports it
 *   doctor_network.c  the nodes' segments, subnets and pools, and the interfaces that serve boot content
 *   doctor_load.c     neighbour tables, kernels, and nodes without a service address
 *   doctor_fetch.c    boot loaders, from each node as a machine would load them
 *   doctor_profiles.c profiles with missing files, faulty answer files or outdated roots
 *   doctor_signers.c  signers and SBAT levels of boot loaders and kernels
 *
 * Blocks on the network for some seconds.
 */
#ifndef CTL_DOCTOR_DOCTOR_H
#define CTL_DOCTOR_DOCTOR_H

#include "ctl/cli/ctl.h"
#include "ctl/object/image_ref.h"
#include "proto/cred/node_conf.h"
#include "proto/finding/finding.h"

struct doctor {
	struct ctl *ctl;
	const struct node_conf *conf; /* NULL: this host is not a node, or see conf_error */
	int conf_error;               /* of node_conf_load() */
	const Pxe__Status *status;    /* NULL: no node answers */
	/* Each is requested once, and is NULL if it is not known. */
	const Pxe__ObjectList *subnets, *pools, *profiles, *machines;
	struct image_lists lists; /* its `members` are set only if all three are known */
	const Pxe__Settings *settings;
	bool is_idle;            /* this machine is a node, and no pxed runs here */
	uint16_t https_port;     /* of boot content; 0: it is not checked */
	char authority_path[32]; /* of the machine authority's certificate, with https_port */
	struct findings list;
};

/* Is there an IPv6 subnet on the boot interface or behind a relay? With `dhcp`: one
 * in which the cluster answers DHCPv6. */
bool doctor_has_subnet6(const struct doctor *doctor, bool dhcp);

bool doctor_has_route(ipaddr ip);
long doctor_read_number(const char *path); /* -1 if the file has none */

void doctor_local(struct doctor *doctor);
/* `own` is this node in the status, or NULL. */
void doctor_ports(struct doctor *doctor, const Pxe__NodeStatus *own);
void doctor_host(struct doctor *doctor, bool serves);
void doctor_network(struct doctor *doctor);
/* These two send ARP probes, and no requests to a node. Both require `conf`. */
void doctor_service(struct doctor *doctor);
void doctor_pools(struct doctor *doctor);
void doctor_fetch(struct doctor *doctor);
void doctor_profiles(struct doctor *doctor);
void doctor_signers(struct doctor *doctor);
void doctor_root(struct doctor *doctor);

#endif

/* ctl/object/service_note.h: what an operator should know of addresses that are about to become service
 * addresses. The model judges what it knows of; this machine sees its interface and the segment. */
#ifndef CTL_OBJECT_SERVICE_NOTE_H
#define CTL_OBJECT_SERVICE_NOTE_H

#include "ctl/cli/ctl.h"
#include "proto/base/ip.h"
#include "proto/msg/admin.pb-c.h"

#define SERVICE_NOTE_MAX 16

struct neighbour_answer;
struct node_conf;

/* Is the address in one of the networks of the interface? Those of the service addresses
 * themselves, which are alone in theirs, do not count. A node needs no IPv6 address of its own:
 * without one, every IPv6 address counts as near. */
bool service_is_near(const char *interface, ipaddr ip);
/* Does the answer name the MAC address of a node, or the virtual one of its IP address? */
bool service_answer_is_from_node(const struct node_conf *conf, const Pxe__Status *status,
	const struct neighbour_answer *answer);
/* Notes for each address (host order) that is in none of the interface's networks, or that some
 * machine has. Blocks while it probes them. The nodes of `status`, which may be NULL, do not count:
 * they keep a removed service address for a few seconds. */
void service_note(const struct ctl *ctl, const struct node_conf *conf, const Pxe__Status *status,
	const char *interface, const ipaddr *ips, size_t count);

/* The DHCP server identifier of the boot segment, which is never an address of an additional
 * interface; borrowed from `settings`. It may request the subnets. */
ProtobufCBinaryData service_server_ip(struct ctl *ctl, const Pxe__Settings *settings);

#endif

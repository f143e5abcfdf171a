/* ctl/object/service_note.h: what an operator should know of addresses that are about to become service
 * addresses. The model judges what it knows of; this machine sees its interface and the segment. */
#ifndef CTL_OBJECT_SERVICE_NOTE_H
#define CTL_OBJECT_SERVICE_NOTE_H

#include "ctl/cli/ctl.h"
#include "proto/base/ip.h"
#include "proto/msg/admin.pb-c.h"

#define SERVICE_NOTE_MAX 16

/* Is the address in one of the networks of the interface? Those of the service addresses
 * themselves, which are alone in theirs, do not count. A node needs no IPv6 address of its own:
 * without one, every IPv6 address counts as near. */
bool service_is_near(const char *interface, ipaddr ip);
/* Notes for each address (host order) that is in none of the interface's networks, or that some
 * machine has. Blocks for NEIGHBOUR_ASK_WAIT_MS. */
void service_note(const struct ctl *ctl, const char *interface, const ipaddr *ips, size_t count);

/* The DHCP server identifier of the boot segment, which is never an address of an additional
 * interface; borrowed from `settings`. It may request the subnets. */
ProtobufCBinaryData service_server_ip(struct ctl *ctl, const Pxe__Settings *settings);

#endif

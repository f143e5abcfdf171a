/* node/daemon/daemon_interface.h: the parts that a serving node runs once for each interface.
 *
 * Edge; loop thread only. daemon_parts.c opens and closes those of the boot interface between the
 * other parts. daemon_interfaces.c does so for additional interfaces, as they come and go.
 */
#ifndef NODE_DAEMON_DAEMON_INTERFACE_H
#define NODE_DAEMON_DAEMON_INTERFACE_H

#include "node/failover/reach/reach_watch.h"
#include "node/failover/segment/segment_watch.h"
#include "node/failover/service_ip/address.h"
#include "node/lease/advert/advert_service.h"
#include "node/lease/dhcp4/dhcp4_server.h"
#include "node/lease/dhcp6/dhcp6_server.h"
#include "proto/cred/node_conf.h"

struct daemon;

/* A part that is not open is NULL. */
struct daemon_interface {
	struct daemon *daemon;
	const char *name;
	char additional[MSG_INTERFACE_BYTES]; /* the same, or "" for the boot interface */
	char data_dir[NODE_CONF_PATH_BYTES + 32];
	struct address_service *addresses;
	struct segment_watch *segment;
	struct reach_watch *reach; /* open together with `segment` */
	struct advert_service *advert;
	struct dhcp_link *dhcp;
	struct dhcp4_server *dhcp4;
	struct dhcp6_server *dhcp6;
	bool stood_aside; /* as last logged */
	/* Of an additional interface: */
	unsigned index;
	uint32_t ip4; /* DHCPv4 was last opened with this address, or that was tried; 0: none */
	uint64_t ip4_retry_ms; /* loop time */
	struct daemon_interface *next;
};

void daemon_interface_init(
	struct daemon_interface *interface, struct daemon *daemon, const char *additional);

/* In this order. Those that can fail return 0, or a negative errno and a message in daemon->error. */
void daemon_interface_open_addresses(struct daemon_interface *interface);
int daemon_interface_open_segment(struct daemon_interface *interface);
/* Without DHCPv4 if `ip4` is 0. */
int daemon_interface_open_dhcp(struct daemon_interface *interface, uint32_t ip4);

/* In this order. Each is safe after a failure to open. */
void daemon_interface_close_addresses(struct daemon_interface *interface);
void daemon_interface_close_dhcp(struct daemon_interface *interface);
void daemon_interface_close_segment(struct daemon_interface *interface);

#endif

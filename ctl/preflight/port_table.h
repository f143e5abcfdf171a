/* ctl/preflight/port_table.h: the ports of a node. The host check, the manual's table, the firewalld
 * service and the ufw profile are all derived from this table. */
#ifndef CTL_PREFLIGHT_PORT_TABLE_H
#define CTL_PREFLIGHT_PORT_TABLE_H

#include "proto/cred/node_conf.h"

enum port_id {
	PORT_DHCP,
	PORT_PXE,
	PORT_DHCP6,
	PORT_TFTP,
	PORT_HTTP,
	PORT_PEER,
	PORT_CONTROL,
	PORT_JOIN,
	PORT_NFS,
	PORT_MAP_UDP,
	PORT_MAP_TCP,
	PORT_SYSLOG_UDP,
	PORT_SYSLOG_TCP,
	PORT_HTTPS,
	PORT_API,
	PORT_COUNT
};

/* Sets of ports. */
#define PORT_BIT(id)   (1u << (id))
#define PORTS_OF_DHCP  (PORT_BIT(PORT_DHCP) | PORT_BIT(PORT_PXE))
#define PORTS_OF_FILES (PORT_BIT(PORT_TFTP) | PORT_BIT(PORT_HTTP))
#define PORTS_OF_NODES (PORT_BIT(PORT_PEER) | PORT_BIT(PORT_CONTROL) | PORT_BIT(PORT_JOIN))
#define PORTS_OF_NFS   (PORT_BIT(PORT_NFS) | PORT_BIT(PORT_MAP_UDP) | PORT_BIT(PORT_MAP_TCP))
#define PORTS_OF_LOGS  (PORT_BIT(PORT_SYSLOG_UDP) | PORT_BIT(PORT_SYSLOG_TCP))

struct port_row {
	const char *name;
	int protocol;                  /* IPPROTO_UDP or IPPROTO_TCP */
	uint16_t number;               /* by default */
	const char *clients, *purpose; /* for the manual */
	/* What fails while another program has the port. NULL: a node cannot do without the port. */
	const char *loss;
};

extern const struct port_row port_table[PORT_COUNT];

/* The number that the port has on this node. */
uint16_t port_table_number(const struct node_conf *conf, enum port_id id);
/* Returns "udp" or "tcp". */
const char *port_table_protocol(int protocol);

#endif

#include "ctl/preflight/port_table.h"

#include "proto/base/ip_port.h"
#include "proto/rule/field/defaults.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "proto/wire/service/syslog.h"
#include "proto/wire/service/tftp.h"

#include <netinet/in.h>

static const char no_nfs[] =
	"images cannot be mounted from this node: stop it, or leave NFS to it: pxectl cluster set nfs=no";
static const char no_log[] =
	"pxectl boot log lacks the lines sent to it: make that program leave the port, or run: pxectl cluster set syslog=no";
static const char no_https[] =
	"this node does not serve HTTPS: stop it, or run: pxectl cluster set https-port=PORT";
static const char no_api[] =
	"this node does not serve the API: stop it, or run: pxectl cluster set api-port=PORT";

const struct port_row port_table[PORT_COUNT] = {
	[PORT_DHCP] = {"DHCP", IPPROTO_UDP, DHCP4_SERVER_PORT, "machines, relays",
		"DHCP. Admit any source address, because new machines send from 0.0.0.0.", NULL},
	[PORT_PXE] = {"PXE", IPPROTO_UDP, DHCP4_PXE_PORT, "machines", "PXE, in proxy mode", NULL},
	[PORT_DHCP6] = {"DHCPv6", IPPROTO_UDP, DHCP6_SERVER_PORT, "machines, relays",
		"DHCPv6, once there is an IPv6 subnet. Admit ICMPv6 too.", NULL},
	[PORT_TFTP] = {"TFTP", IPPROTO_UDP, TFTP_PORT, "machines, nodes",
		"TFTP, and the nodes' optional [probes](unreachable-nodes.md#probes)", NULL},
	[PORT_HTTP] = {"HTTP", IPPROTO_TCP, 80, "machines, nodes, monitoring",
		"HTTP, copying images, and `/metrics` for [Prometheus](monitoring.md)", NULL},
	[PORT_PEER] = {"other nodes", IPPROTO_TCP, NODE_CONF_PEER_PORT, "nodes", "replication",
		NULL},
	[PORT_CONTROL] = {"remote pxectl", IPPROTO_TCP, NODE_CONF_API_PORT,
		"`pxectl` on other hosts", "management", NULL},
	[PORT_JOIN] = {"joining nodes", IPPROTO_TCP, NODE_CONF_JOIN_PORT, "new nodes", "joining",
		NULL},
	[PORT_NFS] = {"NFS", IPPROTO_TCP, 2049, "machines", "NFS, unless `nfs=no`", no_nfs},
	[PORT_MAP_UDP] = {"port mapper", IPPROTO_UDP, 111, "machines", "the port mapper of NFS",
		no_nfs},
	[PORT_MAP_TCP] = {"port mapper", IPPROTO_TCP, 111, "machines", "the port mapper of NFS",
		no_nfs},
	[PORT_SYSLOG_UDP] = {"syslog by UDP", IPPROTO_UDP, SYSLOG_PORT, "machines",
		"installer logs, with `syslog=yes`", no_log},
	[PORT_SYSLOG_TCP] = {"syslog by TCP", IPPROTO_TCP, SYSLOG_PORT, "machines",
		"installer logs, with `syslog=yes`", no_log},
	[PORT_HTTPS] = {"HTTPS", IPPROTO_TCP, DEFAULT_HTTPS_PORT, "machines",
		"HTTPS, with `https=yes`", no_https},
	[PORT_API] = {"HTTP API", IPPROTO_TCP, DEFAULT_API_PORT, "browsers, tools",
		"the [HTTP API](api.md) and the web page, with `api=yes`", no_api},
};

uint16_t port_table_number(const struct node_conf *conf, enum port_id id)
{
	const char *address = id == PORT_PEER      ? conf->peer_address
			      : id == PORT_CONTROL ? conf->api_address
			      : id == PORT_JOIN    ? conf->join_address
						   : "";
	uint16_t port;
	ipaddr ip;

	if (id == PORT_TFTP || id == PORT_HTTP)
		return id == PORT_TFTP ? conf->tftp_port : conf->http_port;
	return ip_port_parse(address, &ip, &port) ? port : port_table[id].number;
}

const char *port_table_protocol(int protocol)
{
	return protocol == IPPROTO_UDP ? "udp" : "tcp";
}

#include "proto/wording/reach_text.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/remedy.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/packet/firewall_probe.h"

#include <stdio.h>
#include <string.h>

static uint16_t closed_port(const Pxe__PeerStatus *status, enum firewall_service service)
{
	return firewall_port_in(
		firewall_is6(service) ? status->firewall_ports6 : status->firewall_ports, service);
}

const char *reach_text_firewall(const Pxe__PeerStatus *status, struct diag *ret_fault)
{
	static const char *const names[FIREWALL_SERVICES] = {"DHCP (UDP", "PXE (UDP", "TFTP (UDP",
		"HTTP (TCP", "neighbour discovery (ICMPv6 type", "TFTP over IPv6 (UDP",
		"HTTP over IPv6 (TCP"};
	char ports[160], source[16 + TEXT_IP_BYTES] = "", remedy[DIAG_TEXT_BYTES];
	struct strbuf list = strbuf_over(ports, sizeof ports);
	const uint16_t dhcp_port = closed_port(status, FIREWALL_DHCP);

	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (closed_port(status, i) != 0)
			strbuf_item(&list, ", ", "%s %u)", names[i], closed_port(status, i));
	if (status->firewall_ports != firewall_ports_of(FIREWALL_DHCP, dhcp_port))
		snprintf(source, sizeof source, " such as %s", TEXT_IP(status->firewall_source));
	snprintf(remedy, sizeof remedy,
		". Admit %s in that firewall%s. If the rules are intended, run: pxectl cluster set "
		"firewall-check=no",
		strchr(ports, ',') != NULL ? "these" : "this",
		dhcp_port != 0 ? "; new machines send DHCP from 0.0.0.0 or through a relay" : "");
	diag_set(ret_fault, REMEDY(remedy), "drops %s from machines%s", ports, source);
	return ret_fault->text;
}

const char *reach_text_frames(const Pxe__PeerStatus *status, const Pxe__Member *node,
	const Pxe__Member *peer, struct diag *ret_fault)
{
	if (status->lost_frame_suspect != 0)
		diag_set(ret_fault,
			REMEDY(". Raise the MTU of that port, or lower the MTU of the nodes"),
			"the switch port of %s drops frames of %u bytes, while small ones pass",
			status->lost_frame_suspect == node->id ? node->name : peer->name,
			status->lost_frame_bytes);
	else
		diag_set(ret_fault,
			REMEDY(". Raise the MTU of the switch ports between them, or lower the MTU of the nodes"),
			"frames of %u bytes are lost between %s and %s, while small ones pass",
			status->lost_frame_bytes, node->name, peer->name);
	return ret_fault->text;
}

static void describe_path(Pxe__ServeFault fault, const Pxe__Subnet *subnet, struct diag *ret_fault)
{
	char name[160] = "a subnet";

	if (subnet != NULL)
		snprintf(name, sizeof name, "subnet %.63s (%s)", subnet->name,
			TEXT_CIDR(msg_ip_get(subnet->network_ip), subnet->prefix_len));
	if (fault == PXE__SERVE_FAULT__SERVE_FAULT_NO_ROUTE)
		diag_set(ret_fault, REMEDY(". Add the route that the other nodes have"),
			"has no route to %s, so machines there cannot load files from it", name);
	else
		diag_set(ret_fault, REMEDY(". Correct the route, or set the sysctl rp_filter to 2"),
			"drops the packets from %s, because rp_filter is strict and its route there uses another interface",
			name);
}

static void describe_probes(const Pxe__PeerStatus *status, struct diag *ret_fault)
{
	static const char *const names[] = {"TFTP", "HTTP", "TFTP over IPv6", "HTTP over IPv6"};
	char kinds[64];
	struct strbuf list = strbuf_over(kinds, sizeof kinds);

	for (unsigned i = 0; i < ARRAY_COUNT(names); i++)
		if ((status->failed_probes >> i & 1) != 0)
			strbuf_item(&list, ", ", "%s", names[i]);
	if (status->serve_fault == PXE__SERVE_FAULT__SERVE_FAULT_SERVICE_ADDRESS)
		diag_set(ret_fault,
			REMEDY(". Allow those in the IP and MAC address filters of its switch port, hypervisor or host"),
			"fails the other nodes' test downloads (%s) at service addresses, but not at its own",
			kinds);
	else
		diag_set(ret_fault,
			REMEDY(". The cause is not known; check the filters of its host and switch port, also for outgoing packets"),
			"fails the other nodes' test downloads (%s)", kinds);
}

const char *reach_text_serve(
	const Pxe__PeerStatus *status, const Pxe__Subnet *subnet, struct diag *ret_fault)
{
	if (status->serve_fault == PXE__SERVE_FAULT__SERVE_FAULT_NO_ROUTE ||
		status->serve_fault == PXE__SERVE_FAULT__SERVE_FAULT_RP_FILTER)
		describe_path(status->serve_fault, subnet, ret_fault);
	else if (status->serve_fault == PXE__SERVE_FAULT__SERVE_FAULT_ENSLAVED)
		diag_set(ret_fault,
			REMEDY(". Name that device as `interface` in node.yaml, and restart the node"),
			"cannot use its interface, which is a port of a bridge or bond");
	else
		describe_probes(status, ret_fault);
	return ret_fault->text;
}

#include "proto/msg/reach_text.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/wire/packet/firewall_probe.h"

#include <string.h>

static uint16_t closed_port(const Pxe__PeerStatus *status, enum firewall_service service)
{
	return firewall_port_in(
		firewall_is6(service) ? status->firewall_ports6 : status->firewall_ports, service);
}

const char *reach_text_firewall(const Pxe__PeerStatus *status, char ret_text[REACH_TEXT_BYTES])
{
	static const char *const names[FIREWALL_SERVICES] = {"DHCP (UDP", "PXE (UDP", "TFTP (UDP",
		"HTTP (TCP", "neighbour discovery (ICMPv6 type", "TFTP over IPv6 (UDP",
		"HTTP over IPv6 (TCP"};
	char ports[160];
	struct strbuf list = strbuf_over(ports, sizeof ports);
	struct strbuf text = strbuf_over(ret_text, REACH_TEXT_BYTES);
	const uint16_t dhcp_port = closed_port(status, FIREWALL_DHCP);

	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (closed_port(status, i) != 0)
			strbuf_item(&list, ", ", "%s %u)", names[i], closed_port(status, i));
	strbuf_printf(&text, "drops %s from machines", ports);
	if (status->firewall_ports != firewall_ports_of(FIREWALL_DHCP, dhcp_port))
		strbuf_printf(&text, " such as %s", TEXT_IP(status->firewall_source));
	strbuf_printf(&text,
		". Admit %s in that firewall%s. If the rules are intended, run: pxectl cluster set "
		"firewall-check=no",
		strchr(ports, ',') != NULL ? "these" : "this",
		dhcp_port != 0 ? "; new machines send DHCP from 0.0.0.0 or through a relay" : "");
	return ret_text;
}

const char *reach_text_frames(const Pxe__PeerStatus *status, const Pxe__Member *node,
	const Pxe__Member *peer, char ret_text[REACH_TEXT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, REACH_TEXT_BYTES);

	if (status->lost_frame_suspect != 0)
		strbuf_printf(&text,
			"the switch port of %s drops frames of %u bytes, while small ones pass. Raise the "
			"MTU of that port, or lower the MTU of the nodes",
			status->lost_frame_suspect == node->id ? node->name : peer->name,
			status->lost_frame_bytes);
	else
		strbuf_printf(&text,
			"frames of %u bytes are lost between %s and %s, while small ones pass. Raise the "
			"MTU of the switch ports between them, or lower the MTU of the nodes",
			status->lost_frame_bytes, node->name, peer->name);
	return ret_text;
}

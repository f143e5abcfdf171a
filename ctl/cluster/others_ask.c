#include "ctl/cluster/others_ask.h"

#include "proto/base/ip_port.h"
#include "proto/host/tcp_probe.h"

const Pxe__Member *others_ask(
	Pxe__Member *const *members, size_t count, ipaddr own_ip, unsigned wait_ms)
{
	struct tcp_probe_target targets[TCP_PROBE_MAX];
	const Pxe__Member *owners[TCP_PROBE_MAX];
	size_t used = 0;

	for (size_t i = 0; i < 2 * count && used < TCP_PROBE_MAX; i++) {
		const Pxe__Member *member = members[i / 2];
		const char *address = i % 2 == 0 ? member->peer_address : member->api_address;

		if (member->role != PXE__MEMBER_ROLE__MEMBER_WITNESS &&
			ip_port_parse(address, &targets[used].ip, &targets[used].port) &&
			targets[used].ip != own_ip)
			owners[used++] = member;
	}
	const int found = tcp_probe(targets, used, wait_ms);

	return found >= 0 ? owners[found] : NULL;
}

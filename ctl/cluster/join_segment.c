#include "ctl/cluster/join_segment.h"

#include "ctl/object/neighbour_ask.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/packet/neighbour.h"

#include <string.h>

#define SEGMENT_QUICK_MS    60u
#define SEGMENT_THOROUGH_MS 1800u

/* 1 if a node answers from its boot interface, 0 if none does, or negative errno. An answer from
 * another hardware address is that of a router with proxy ARP, or of another interface. */
static int find_neighbour(const char *interface, const Pxe__JoinReply *survey, unsigned wait_ms)
{
	size_t count =
		survey->n_neighbours < NEIGHBOUR_ASK_MAX ? survey->n_neighbours : NEIGHBOUR_ASK_MAX;
	struct neighbour_answer answers[NEIGHBOUR_ASK_MAX];
	ipaddr ips[NEIGHBOUR_ASK_MAX];

	for (size_t i = 0; i < count; i++)
		ips[i] = msg_ip_get(survey->neighbours[i]->ip);
	int answered = neighbour_ask(interface, ips, count, wait_ms, answers);

	for (int a = 0; a < answered; a++) {
		for (size_t i = 0; i < count; i++) {
			const ProtobufCBinaryData *mac = &survey->neighbours[i]->mac;
			if (answers[a].ip == ips[i] && mac->len == sizeof answers[a].mac &&
				memcmp(mac->data, answers[a].mac, mac->len) == 0)
				return 1;
		}
	}
	return answered < 0 ? answered : 0;
}

int join_segment_check(const struct ctl *ctl, const char *interface, const Pxe__JoinReply *survey)
{
	if (survey->n_neighbours == 0)
		return CTL_OK;
	int found = find_neighbour(interface, survey, SEGMENT_QUICK_MS);

	if (found == 0)
		found = find_neighbour(interface, survey, SEGMENT_THOROUGH_MS);
	if (found < 0) {
		ctl_hint(ctl, "cannot check that %s is on the segment of the other nodes: %s",
			interface, strerror(-found));
	}
	if (found != 0)
		return CTL_OK;
	ipaddr first = msg_ip_get(survey->neighbours[0]->ip);

	return ctl_fail(ctl, CTL_REFUSED,
		"%s is not on the segment of the serving nodes: %s (%s) does not answer %s "
		"there. This host has not joined, and the token was not used.\n  Name the boot "
		"interface with --interface, or check its cable and VLAN.\n  A witness may be on "
		"any segment: pxectl cluster token create --witness\n  %s",
		interface, survey->neighbours[0]->name, TEXT_IP(first), neighbour_protocol(first),
		survey->has_service
			? "Machines could not reach the cluster's service addresses on this node. A "
			  "server in another network, behind DHCP relays, joins with --other-segment."
			: "If DHCP relays forward requests to every node, join with --other-segment.");
}

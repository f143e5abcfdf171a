#include "node/lease/dhcp/protocol/dhcp_answer.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "store/replica/replica_interfaces.h"

#include <assert.h>

/* Can view->live[index] be relied on to reach the clients of this interface and family?
 * While the nodes do not all reach each other on an additional interface, each of them answers. */
static bool dhcp_answer_reaches(
	const struct dhcp_view *view, size_t index, const char *interface, bool is6)
{
	if (interface[0] == '\0')
		return !is6 || !view->lacks_dhcp6[index];
	const Pxe__PeerStatus *report = replica_interfaces_find(view->interfaces[index], interface);
	return report->serving && report->segment_unheard == 0 &&
	       !(is6 && (report->ip6_disabled || report->unserved_port6 == DHCP6_SERVER_PORT));
}

bool dhcp_answer_is_live(const struct dhcp_view *view, uint64_t member, const char *interface)
{
	for (size_t i = 0; i < view->live_count; i++)
		if (view->live[i] == member)
			return dhcp_answer_reaches(view, i, interface, false);
	return false;
}

unsigned dhcp_answer_rank(const struct dhcp_view *view, const char *interface, bool is6,
	const uint8_t *client, size_t client_bytes, uint64_t first)
{
	assert(view->live_count <= MODEL_MEMBERS_MAX);
	uint64_t own = view->self == first ? UINT64_MAX
					   : dhcp_request_hash(client, client_bytes, view->self);
	unsigned before = 0;
	bool among = false;
	for (size_t i = 0; i < view->live_count; i++) {
		if (view->live[i] == view->self) {
			among = true;
			continue;
		}
		if (!dhcp_answer_reaches(view, i, interface, is6))
			continue;
		uint64_t score = dhcp_request_hash(client, client_bytes, view->live[i]);
		if (view->last || view->live[i] == first || score > own ||
			(score == own && view->live[i] < view->self))
			before++;
	}
	return among ? before : 0;
}

bool dhcp_answer_is_repeat(
	struct dhcp_repeats *repeats, const struct dhcp_request *request, uint64_t boot_ms)
{
	/* ROMs keep one xid from DISCOVER to REQUEST, so the type is part of the key. */
	uint32_t salt = request->type + 1u;
	if (request->is6 && request->is_relayed) /* a relay's copy is no retransmission */
		salt += UINT8_MAX + 1;
	uint64_t hash = dhcp_request_key(request, salt) | 1;
	struct dhcp_repeat *slot = &repeats->slot[hash >> 1 & (DHCP_REPEAT_SLOTS - 1)];
	bool known = slot->hash == hash && boot_ms - slot->first_ms < DHCP_REPEAT_MS;
	bool repeat = known && (slot->xid == request->xid || request->waited_s > slot->secs);
	if (!repeat)
		*slot = (struct dhcp_repeat){hash, boot_ms, request->xid, request->waited_s};
	return repeat;
}

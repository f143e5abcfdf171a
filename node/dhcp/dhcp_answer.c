#include "node/dhcp/dhcp_answer.h"

#include <assert.h>

unsigned dhcp_answer_rank(const struct dhcp_view *view, bool is6, const uint8_t *client,
	size_t client_bytes, uint64_t first)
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
		if (is6 && view->lacks_dhcp6[i])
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
	uint64_t hash = dhcp_request_key(request, request->type + 1u) | 1;
	struct dhcp_repeat *slot = &repeats->slot[hash >> 1 & (DHCP_REPEAT_SLOTS - 1)];
	bool known = slot->hash == hash && boot_ms - slot->first_ms < DHCP_REPEAT_MS;
	bool repeat = known && (slot->xid == request->xid || request->waited_s > slot->secs);
	if (!repeat)
		*slot = (struct dhcp_repeat){hash, boot_ms, request->xid, request->waited_s};
	return repeat;
}

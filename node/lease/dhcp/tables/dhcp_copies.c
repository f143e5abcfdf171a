#include "node/lease/dhcp/tables/dhcp_copies.h"

/* Some clients take a new transaction id for each retransmission. Their elapsed time then shows that
 * the exchange began before it was first seen. */
static bool continues(
	const struct dhcp_exchange *exchange, const struct dhcp_request *request, uint64_t boot_ms)
{
	return exchange->xid == request->xid ||
	       (request->waited_s > 0 &&
		       boot_ms - exchange->first_ms <= (request->waited_s + UINT64_C(1)) * 1000);
}

/* The sender's address is unique on its link, so clones with one DUID do not share an exchange. It
 * alone selects the slot, so any other message of the sender ends the exchange. */
static struct dhcp_exchange *find_exchange(struct dhcp_copies *copies,
	const struct dhcp_request *request, ipaddr sender_ip, uint64_t boot_ms)
{
	uint64_t sender = dhcp_request_hash(NULL, 0, (uint64_t)sender_ip);
	uint64_t key = dhcp_request_hash(
		request->client_id.data, request->client_id.len, sender + request->type);
	struct dhcp_exchange *exchange = &copies->slot[sender % DHCP_COPIES_SLOTS];

	if (exchange->key != key || !continues(exchange, request, boot_ms))
		*exchange = (struct dhcp_exchange){.key = key, .first_ms = boot_ms};
	exchange->xid = request->xid;
	return exchange;
}

void dhcp_copies_note_original(struct dhcp_copies *copies, const struct dhcp_request *request,
	ipaddr sender_ip, uint64_t boot_ms)
{
	find_exchange(copies, request, sender_ip, boot_ms)->has_original = true;
}

unsigned dhcp_copies_note_copy(struct dhcp_copies *copies, const struct dhcp_request *request,
	ipaddr sender_ip, uint64_t boot_ms)
{
	struct dhcp_exchange *exchange = find_exchange(copies, request, sender_ip, boot_ms);

	if (exchange->has_original)
		return 0;
	if (exchange->transmissions == 0 || (boot_ms - exchange->counted_ms >= DHCP_COPIES_GAP_MS &&
						    exchange->transmissions < UINT8_MAX)) {
		exchange->transmissions++;
		exchange->counted_ms = boot_ms;
	}
	return exchange->transmissions;
}

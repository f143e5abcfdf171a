#include "node/lease/dhcp/tables/dhcp_number.h"

#include "proto/base/hash.h"

#include <inttypes.h>
#include <stdio.h>

/* A claim ends the exchange, in case this node does not answer the next start's DISCOVER. */
static uint64_t exchange_of(
	const struct dhcp_view *view, const struct dhcp_request *request, const Pxe__Host *host)
{
	const Pxe__Once *once = host != NULL ? model_once(view->model, host->name) : NULL;
	const uint64_t parts[] = {request->xid, once != NULL ? once->claimed_ms : 0};

	return hash_mixed(
		request->client, request->client_bytes, hash_mixed(parts, sizeof parts, 0));
}

const char *dhcp_number_of(struct dhcp_numbers *numbers, const struct dhcp_view *view,
	const struct dhcp_request *request, const Pxe__Host *host)
{
	if (!request->is_pxe && !request->is_http)
		return "";
	uint64_t exchange = exchange_of(view, request, host);
	struct dhcp_number *number = &numbers->slot[exchange % DHCP_NUMBER_SLOTS];

	if (request->stage == DHCP_STAGE_DISCOVER || number->exchange != exchange ||
		view->boot_ms >= number->until_ms) {
		/* The clocks tell the processes of one node apart. */
		const uint64_t parts[] = {view->self, view->now_ms, view->boot_ms, ++numbers->made};

		number->exchange = exchange;
		number->until_ms = view->boot_ms + DHCP_NUMBER_KEEP_MS;
		snprintf(number->text, sizeof number->text, "%012" PRIx64,
			hash_mixed(parts, sizeof parts, 0) >> 16);
	}
	return number->text;
}

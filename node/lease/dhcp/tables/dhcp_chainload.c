#include "node/lease/dhcp/tables/dhcp_chainload.h"

#include "node/boot/boot_choice.h"
#include "proto/base/hash.h"

#include <string.h>

#define COPY_MS 1000 /* within which a second relay delivers the same packet */

static bool begins_exchange(
	const struct dhcp_chainload *last, const struct dhcp_request *request, uint64_t boot_ms)
{
	return last->xid != request->xid ||
	       boot_ms >= last->began_ms + DHCP_CHAINLOAD_EXCHANGE_MS ||
	       (request->stage == DHCP_STAGE_DISCOVER && request->waited_s > 0 &&
		       request->waited_s <= last->waited_s &&
		       boot_ms >= last->discover_ms + COPY_MS);
}

bool dhcp_chainload_loops(struct dhcp_chainloads *chainloads, const struct dhcp_request *request,
	const struct boot_decision *decision, uint64_t boot_ms)
{
	if (!request->is_pxe)
		return false;
	uint64_t client = dhcp_request_key(request, 0);
	uint64_t key = hash_mixed(decision->profile, strlen(decision->profile), client);
	struct dhcp_chainload *last = &chainloads->slot[client % DHCP_CHAINLOAD_SLOTS];

	const bool may_loop = request->is_limited || request->no_menu ||
			      (request->is_ipxe && boot_is_ipxe_file(decision->loader));

	if (!may_loop || request->is_chainloaded || decision->kind != BOOT_LOADER) {
		if (last->key == key)
			*last = (struct dhcp_chainload){0};
		return false;
	}
	bool is_known = last->key == key && boot_ms < last->began_ms + DHCP_CHAINLOAD_KEEP_MS;

	if (!is_known || begins_exchange(last, request, boot_ms)) {
		bool continues = is_known && last->rounds <= DHCP_CHAINLOAD_ROUNDS;

		*last = (struct dhcp_chainload){.key = key,
			.began_ms = boot_ms,
			.xid = request->xid,
			.rounds = continues ? last->rounds + 1 : 1};
	}
	if (request->stage == DHCP_STAGE_DISCOVER) {
		last->discover_ms = boot_ms;
		last->waited_s = request->waited_s;
	}
	return last->rounds > DHCP_CHAINLOAD_ROUNDS;
}

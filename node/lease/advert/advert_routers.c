#include "node/lease/advert/advert_routers.h"

#include "proto/msg/peer.pb-c.h"

#define QUIET_MS 30000u
#define RETRY_MS 4000u /* RFC 4861 §10 */
/* The first round is quick, because machines wait for its result. It still lasts longer than the
 * 3.5 s by which a router may delay its answer (RFC 4861 §6.2.6). */
#define FIRST_RETRY_MS 900u
#define FIRST_END_MS   1900u

static uint32_t traits_of(const struct advert_link *link, const struct nd_message *advertisement)
{
	uint32_t traits = 0;
	struct nd_prefix prefix;
	size_t at = 0;

	if (advertisement->flags & ND_RA_MANAGED)
		traits |= PXE__ROUTER_TRAIT__ROUTER_MANAGED;
	if (advertisement->flags & ND_RA_OTHER)
		traits |= PXE__ROUTER_TRAIT__ROUTER_OTHER;
	while (nd_next_prefix(advertisement, &at, &prefix)) {
		if (prefix.valid_seconds == 0 || prefix.length > link->prefix_length ||
			!ip_in(link->network, prefix.network, prefix.length))
			continue;
		traits |= PXE__ROUTER_TRAIT__ROUTER_PREFIX;
		if (prefix.flags & ND_PREFIX_AUTONOMOUS)
			traits |= PXE__ROUTER_TRAIT__ROUTER_AUTONOMOUS;
	}
	return traits;
}

void advert_routers_hear(struct advert_routers *routers, const struct advert_link *link,
	const struct nd_message *advertisement, uint64_t now_ms)
{
	uint64_t lifetime_ms = now_ms + advertisement->router_seconds * UINT64_C(1000);
	size_t at = 0;

	while (at < routers->count && routers->list[at].ip != advertisement->source)
		at++;
	if (at == ADVERT_ROUTERS_MAX)
		return;
	if (routers->count == 0)
		routers->due_ms = routers->tries = 0; /* a round without routers is over */
	routers->count += at == routers->count;
	routers->list[at] = (struct advert_router){
		advertisement->source, now_ms, traits_of(link, advertisement)};
	routers->has_searched = true;
	if (routers->count == 1 || lifetime_ms > routers->lifetime_ms)
		routers->lifetime_ms = lifetime_ms;
}

static bool is_quiet(const struct advert_router *router, uint64_t now_ms)
{
	return now_ms - router->heard_ms >= QUIET_MS;
}

static bool needs_round(const struct advert_routers *routers, uint64_t now_ms)
{
	for (size_t i = 0; i < routers->count; i++)
		if (is_quiet(&routers->list[i], now_ms))
			return true;
	return routers->count == 0;
}

static void end_round(struct advert_routers *routers, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < routers->count; i++)
		if (!is_quiet(&routers->list[i], now_ms))
			routers->list[kept++] = routers->list[i];
	routers->count = kept;
	routers->has_searched = true;
	routers->tries = 0;
	routers->due_ms = kept == 0 ? now_ms + QUIET_MS : 0;
}

bool advert_routers_step(struct advert_routers *routers, uint64_t now_ms)
{
	if (!needs_round(routers, now_ms)) {
		routers->tries = 0;
		return false;
	}
	if (now_ms < routers->due_ms)
		return false;
	if (routers->tries == ADVERT_ROUND_TRIES) {
		end_round(routers, now_ms);
		return false;
	}
	routers->tries++;
	if (routers->has_searched)
		routers->due_ms = now_ms + RETRY_MS;
	else
		routers->due_ms = now_ms + (routers->tries < ADVERT_ROUND_TRIES ? FIRST_RETRY_MS
										: FIRST_END_MS);
	return true;
}

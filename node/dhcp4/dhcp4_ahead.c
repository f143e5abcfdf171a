#include "node/dhcp4/dhcp4_ahead.h"

#include "node/dhcp4/dhcp4_request.h"
#include "node/dhcp4/dhcp4_strip.h"
#include "proto/msg/msg_ip4.h"
#include <string.h>

#define PLACES 16 /* where a subnet may be remembered */
#define SEATS  16 /* where a client may be */

/* ---- what is offered */

static const struct dhcp4_ahead_offer *offer_of(const struct dhcp4_ahead *ahead, uint32_t ip)
{
	return &ahead->offer[ip & (DHCP4_AHEAD_OFFERS - 1)];
}

static size_t seat_at(uint64_t client, size_t index)
{
	return ((client >> 1) + index) & (DHCP4_AHEAD_OFFERS - 1);
}

/* Until when the address is the client's; 0: it is not. */
static uint64_t until_ms(const struct dhcp4_ahead *ahead, uint32_t ip, uint64_t client)
{
	const struct dhcp4_ahead_offer *offer = offer_of(ahead, ip);
	return ip != 0 && offer->ip == ip && offer->client == client ? offer->until_ms : 0;
}

/* SIZE_MAX: it has none. */
static size_t seat_of(const struct dhcp4_ahead *ahead, uint64_t client)
{
	for (size_t i = 0; i < SEATS; i++)
		if (ahead->offered[seat_at(client, i)].client == client)
			return seat_at(client, i);
	return SIZE_MAX;
}

uint32_t dhcp4_ahead_offered(
	const struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint64_t client)
{
	size_t seat = seat_of(ahead, client);
	uint32_t ip = seat == SIZE_MAX ? 0 : ahead->offered[seat].ip;
	return view->boot_ms < until_ms(ahead, ip, client) ? ip : 0;
}

/* A free one, or that of whom the offer is the oldest. */
static size_t new_seat(
	const struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint64_t client)
{
	uint64_t oldest_ms = UINT64_MAX;
	size_t oldest = 0;
	for (size_t i = 0; i < SEATS && oldest_ms > view->boot_ms; i++) {
		const struct dhcp4_ahead_client *seat = &ahead->offered[seat_at(client, i)];
		uint64_t ms = until_ms(ahead, seat->ip, seat->client);
		if (ms < oldest_ms) {
			oldest = seat_at(client, i);
			oldest_ms = ms;
		}
	}
	return oldest;
}

void dhcp4_ahead_offer(struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip,
	uint64_t client, bool is_host)
{
	size_t seat = seat_of(ahead, client);
	if (seat == SIZE_MAX)
		seat = new_seat(ahead, view, client);
	ahead->offered[seat] = (struct dhcp4_ahead_client){.client = client, .ip = ip};
	ahead->offer[ip & (DHCP4_AHEAD_OFFERS - 1)] = (struct dhcp4_ahead_offer){.ip = ip,
		.is_host = is_host,
		.client = client,
		.until_ms = view->boot_ms + DHCP4_AHEAD_OFFER_MS};
}

bool dhcp4_ahead_is_others(const struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	uint32_t ip, uint64_t client)
{
	const struct dhcp4_ahead_offer *offer = offer_of(ahead, ip);
	return offer->ip == ip && offer->client != client && view->boot_ms < offer->until_ms;
}

/* Its place may be another address's, which is not to be forgotten for it. */
static bool has_place(const struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip)
{
	const struct dhcp4_ahead_offer *offer = offer_of(ahead, ip);
	return offer->ip == 0 || view->boot_ms >= offer->until_ms ||
	       !model_is_free(view->model, offer->ip); /* its client has it by now */
}

/* ---- which one is next */

static uint64_t subnet_hash(const Pxe__Subnet *subnet)
{
	return dhcp4_request_hash((const uint8_t *)subnet->name, strlen(subnet->name), 0) | 1;
}

/* What this node offered before it was restarted may be asked for yet. */
static uint32_t begin_at(const struct dhcp4_view *view, const Pxe__Subnet *subnet)
{
	uint32_t place =
		(uint32_t)dhcp4_strip_score(subnet->prefix_len, view->reserve_view.incarnation);
	return msg_ip4_get(subnet->network_ip) + place % (UINT32_C(1) << (32 - subnet->prefix_len));
}

/* Where the subnet is remembered; else where it may be: the place of which nobody asked for longest. */
static size_t place_of(const struct dhcp4_ahead *ahead, uint64_t subnet)
{
	size_t oldest = subnet >> 1 & (DHCP4_AHEAD_SUBNETS - 1);
	for (size_t i = 0; i < PLACES; i++) {
		size_t place = ((subnet >> 1) + i) & (DHCP4_AHEAD_SUBNETS - 1);
		if (ahead->next[place].subnet == subnet)
			return place;
		if (ahead->next[place].looked_ms < ahead->next[oldest].looked_ms)
			oldest = place;
	}
	return oldest;
}

static struct dhcp4_ahead_next *next_of(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, const Pxe__Subnet *subnet)
{
	uint64_t hash = subnet_hash(subnet);
	struct dhcp4_ahead_next *next = &ahead->next[place_of(ahead, hash)];
	if (next->subnet != hash)
		*next = (struct dhcp4_ahead_next){.subnet = hash, .ip = begin_at(view, subnet)};
	if (next->looked_ms == 0 || view->boot_ms - next->looked_ms >= DHCP4_AHEAD_LOOK_MS) {
		next->looked_ms = view->boot_ms;
		model_get_given_next(view->model, subnet, &next->given);
	}
	return next;
}

uint32_t dhcp4_ahead_choose(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, const Pxe__Subnet *subnet)
{
	struct dhcp4_ahead_next *next = next_of(ahead, view, subnet);
	if (next->none_ms != 0 && view->boot_ms - next->none_ms < DHCP4_AHEAD_NONE_MS)
		return 0;
	struct dhcp4_strip_search search = {.member = view->self, .ip = next->ip};
	uint32_t ip;
	do
		ip = dhcp4_strip_find(&search, view, subnet, &next->given);
	while (ip != 0 && !has_place(ahead, view, ip));
	next->ip = search.ip;
	next->none_ms = ip == 0 ? view->boot_ms : 0;
	return ip;
}

/* ---- when addresses run out */

/* May its client take it yet, or the log give it? */
static bool is_open(const struct dhcp4_ahead_offer *offer, const struct dhcp4_view *view)
{
	uint64_t left_ms = offer->is_named ? 0 : DHCP4_AHEAD_OFFER_MS - DHCP4_AHEAD_TAKE_MS;
	return view->boot_ms + left_ms < offer->until_ms;
}

/* Has a node gone so lately that what it offered may be taken yet? */
static bool has_lost_one(const struct dhcp4_ahead_next *next, const struct dhcp4_view *view)
{
	return view->live_count < next->live_count &&
	       view->boot_ms - next->live_ms < DHCP4_AHEAD_TAKE_MS;
}

/* One whose offer was not taken in time, for whose offer there was no place, or of a node that has
 * gone. */
static uint32_t choose_spare(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, bool for_host)
{
	struct dhcp4_ahead_next *next = next_of(ahead, view, subnet);
	struct dhcp4_ahead_spare *spare = &next->spare[for_host];
	struct dhcp4_strip_search search = {
		.member = view->self, .inherits = !has_lost_one(next, view), .ip = spare->ip};
	uint32_t ip;
	if (spare->none_ms != 0 && view->boot_ms - spare->none_ms < DHCP4_AHEAD_SHARE_MS)
		return 0;
	spare->met_open = false;
	while ((ip = dhcp4_strip_find(&search, view, subnet, &next->given)) != 0) {
		const struct dhcp4_ahead_offer *offer = offer_of(ahead, ip);
		if (offer->ip == ip && offer->client == 0) /* it is in use */
			continue;
		if (offer->ip != ip || !is_open(offer, view) ||
			(for_host && !offer->is_host && !offer->is_named))
			break;
		spare->met_open = true;
	}
	spare->ip = search.ip;
	spare->none_ms = ip == 0 ? view->boot_ms : 0;
	return ip;
}

uint32_t dhcp4_ahead_choose_for_log(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, bool for_host)
{
	uint32_t ip = dhcp4_ahead_choose(ahead, view, subnet);
	return ip != 0 ? ip : choose_spare(ahead, view, subnet, for_host);
}

void dhcp4_ahead_name(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip, uint64_t client)
{
	if (offer_of(ahead, ip)->ip != ip && !has_place(ahead, view, ip))
		return;
	ahead->offer[ip & (DHCP4_AHEAD_OFFERS - 1)] = (struct dhcp4_ahead_offer){.ip = ip,
		.is_named = true,
		.client = client,
		.until_ms = view->boot_ms + DHCP4_AHEAD_NAMED_MS};
}

/* For a client that asks again each node names an address, and the log gives only one of them. */
void dhcp4_ahead_unname(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, uint32_t ip, uint64_t client)
{
	struct dhcp4_ahead_offer *offer = &ahead->offer[ip & (DHCP4_AHEAD_OFFERS - 1)];
	if (until_ms(ahead, ip, client) == 0 || !offer->is_named || !model_is_free(view->model, ip))
		return;
	*offer = (struct dhcp4_ahead_offer){0};
	next_of(ahead, view, subnet)->none_ms = 0;
}

/* Where so much is free that the search is given up, the log's choice meets an offer seldom. */
bool dhcp4_ahead_all_have(
	struct dhcp4_ahead *ahead, const struct dhcp4_view *view, const Pxe__Subnet *subnet)
{
	struct dhcp4_ahead_next *next = next_of(ahead, view, subnet);
	if (next->share_ms != 0 && view->boot_ms - next->share_ms < DHCP4_AHEAD_SHARE_MS)
		return next->all_have;
	next->share_ms = view->boot_ms;
	next->all_have = true;
	for (size_t i = 0; i < view->live_count && next->all_have; i++) {
		struct dhcp4_strip_search search = {.member = view->live[i], .ip = next->ip};
		next->all_have = dhcp4_strip_find(&search, view, subnet, &next->given) != 0 ||
				 search.looked == DHCP4_STRIP_LOOKS_MAX;
	}
	return next->all_have;
}

void dhcp4_ahead_note_offer(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, uint32_t ip)
{
	struct dhcp4_ahead_next *next = next_of(ahead, view, subnet);
	next->last_ip = ip;
	next->last_ms = view->now_ms;
	if (has_lost_one(next, view))
		return;
	next->live_count = view->live_count;
	next->live_ms = view->boot_ms;
}

/* The other nodes went on offering until our last address was taken. Their clients are thought to
 * need as long as the one that took it. */
static bool others_may_wait(const struct dhcp4_ahead_next *next, const struct dhcp4_view *view)
{
	struct lease lease;
	return model_lease_of_ip(view->model, next->last_ip, &lease) &&
	       lease.started_ms > next->last_ms &&
	       view->now_ms < lease.started_ms + (lease.started_ms - next->last_ms);
}

uint32_t dhcp4_ahead_find_end(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, bool for_host)
{
	struct dhcp4_ahead_next *next = next_of(ahead, view, subnet);
	if (next->last_ip == 0 || view->now_ms - next->last_ms >= DHCP4_AHEAD_TAKE_MS)
		return 0;
	uint32_t ip = dhcp4_ahead_choose(ahead, view, subnet);
	if (ip != 0) {
		next->ip = ip;
		return 0;
	}
	ip = choose_spare(ahead, view, subnet, for_host);
	if (ip != 0) {
		next->spare[for_host].ip = ip;
		return 0;
	}
	return next->spare[for_host].met_open || others_may_wait(next, view) ? next->last_ip : 0;
}

/* ---- what was asked for */

static struct dhcp4_ahead_asked *asked_at(struct dhcp4_ahead *ahead, size_t index)
{
	return &ahead->asked[(ahead->first + index) % DHCP4_AHEAD_READY_MAX];
}

static void drop_first(struct dhcp4_ahead *ahead)
{
	ahead->first = (ahead->first + 1) % DHCP4_AHEAD_READY_MAX;
	ahead->count--;
}

/* Is it about to be given to a node's reserve? */
static bool is_given_next(
	const struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip)
{
	const struct dhcp4_ahead_next *next = &ahead->next[place_of(ahead, ahead->subnet)];
	return next->subnet == ahead->subnet && model_is_given_next(view->model, &next->given, ip);
}

/* Somebody else has it by now, or soon, or may offer it since the members changed; or it was asked
 * for too long ago. */
static bool is_stale(const struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const struct dhcp4_ahead_asked *asked)
{
	return asked->ip == 0 || view->boot_ms - asked->at_ms >= DHCP4_AHEAD_READY_MS ||
	       (asked->ticket == 0 && (!model_is_free(view->model, asked->ip) ||
					      !has_place(ahead, view, asked->ip) ||
					      is_given_next(ahead, view, asked->ip) ||
					      dhcp4_strip_owner(view, asked->ip) != view->self));
}

static void drop_stale(struct dhcp4_ahead *ahead, const struct dhcp4_view *view)
{
	while (ahead->count > 0 && is_stale(ahead, view, asked_at(ahead, 0)))
		drop_first(ahead);
}

static void note_taken(struct dhcp4_ahead *ahead, const struct dhcp4_view *view)
{
	if (view->boot_ms - ahead->taking_ms >= DHCP4_AHEAD_BURST_MS) {
		ahead->taking_ms = view->boot_ms;
		ahead->taken = 0;
	}
	if (++ahead->taken < DHCP4_AHEAD_READY_MIN / 8)
		return;
	ahead->wanted = DHCP4_AHEAD_READY_MAX;
	ahead->burst_ms = view->boot_ms;
}

uint32_t dhcp4_ahead_take(struct dhcp4_ahead *ahead, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, struct dhcp4_ahead_asked **ret_asked)
{
	*ret_asked = NULL;
	if (ahead->subnet != subnet_hash(subnet))
		return 0;
	(void)next_of(ahead, view, subnet); /* which ones are given next may have changed */
	drop_stale(ahead, view);
	for (size_t i = 0; i < ahead->count; i++) {
		struct dhcp4_ahead_asked *asked = asked_at(ahead, i);
		if (asked->ticket != 0 || is_stale(ahead, view, asked))
			continue;
		uint32_t ip = asked->ip;
		*ret_asked = asked;
		if (asked->is_free)
			asked->ip = 0;
		note_taken(ahead, view);
		return ip;
	}
	return 0;
}

/* Addresses are chosen upwards: only after the end of the subnet may one come again. */
static bool is_asked(struct dhcp4_ahead *ahead, uint32_t ip)
{
	bool is_found = false;
	if (ip > ahead->highest_ip)
		return false;
	ahead->highest_ip = 0;
	for (size_t i = 0; i < ahead->count; i++) {
		uint32_t other_ip = asked_at(ahead, i)->ip;
		is_found = is_found || other_ip == ip;
		if (other_ip > ahead->highest_ip)
			ahead->highest_ip = other_ip;
	}
	return is_found;
}

uint32_t dhcp4_ahead_ask(struct dhcp4_ahead *ahead, const struct dhcp4_view *view)
{
	const Pxe__Subnet *subnet = model_subnet_of(view->model, view->serve_ip);
	bool is_blind =
		ahead->blind_ms != 0 && view->boot_ms - ahead->blind_ms < DHCP4_AHEAD_BLIND_MS;
	if (subnet == NULL || is_blind)
		return 0;
	if (ahead->subnet != subnet_hash(subnet)) {
		ahead->subnet = subnet_hash(subnet);
		ahead->count = 0;
	}
	if (ahead->wanted == 0 || view->boot_ms - ahead->burst_ms >= DHCP4_AHEAD_CALM_MS)
		ahead->wanted = DHCP4_AHEAD_READY_MIN;
	drop_stale(ahead, view);
	if (ahead->count >= ahead->wanted)
		return 0;
	uint32_t ip = dhcp4_ahead_choose(ahead, view, subnet);
	if (ip == 0 || is_asked(ahead, ip)) /* all that there are */
		return 0;
	*asked_at(ahead, ahead->count++) =
		(struct dhcp4_ahead_asked){.ip = ip, .at_ms = view->boot_ms};
	if (ip > ahead->highest_ip)
		ahead->highest_ip = ip;
	return ip;
}

uint64_t dhcp4_ahead_heard(struct dhcp4_ahead *ahead, const struct dhcp4_view *view, uint32_t ip,
	bool asked_link, bool in_use)
{
	if (!asked_link)
		ahead->blind_ms = view->boot_ms;
	size_t last = (ahead->heard - ahead->first) % DHCP4_AHEAD_READY_MAX;
	size_t from = last < ahead->count ? last : 0; /* it may have left the list */
	for (size_t i = 0; i < ahead->count; i++) {
		struct dhcp4_ahead_asked *asked = asked_at(ahead, (from + i) % ahead->count);
		uint64_t ticket = asked->ticket;
		if (asked->ip != ip)
			continue;
		ahead->heard = (size_t)(asked - ahead->asked);
		asked->is_free = asked_link && !in_use;
		if (in_use) /* nobody is to have it, and it is not asked for again at once */
			dhcp4_ahead_offer(ahead, view, ip, 0, false);
		asked->ticket = 0;
		if (!asked->is_free || ticket != 0)
			asked->ip = 0;
		return ticket;
	}
	return 0;
}

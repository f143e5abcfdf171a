#include "node/lease/advert/advert.h"

#include "proto/base/hash.h"
#include "proto/msg/peer.pb-c.h"

#include <assert.h>
#include <string.h>

#define FIRMWARE_ROUTER_SECONDS 60

#define BURST           3 /* RFC 4861 §6.2.4 */
#define BURST_MS        4000u
#define INTERVAL_MIN_MS 200000u
#define INTERVAL_MAX_MS 600000u

#define REPEAT_MS     10000u /* a client that solicits again within this time got no answer */
#define CLIENT_GAP_MS 100u   /* between answers to one client; iPXE retransmits after 250 ms */
#define ANSWERS_PER_S 5000u

#define QUIET_MS 30000u
#define RETRY_MS 4000u /* RFC 4861 §10 */
/* The first round is quick, because machines wait for its result. It still lasts longer than the
 * 3.5 s by which a router may delay its answer (RFC 4861 §6.2.6). */
#define FIRST_RETRY_MS 900u
#define FIRST_END_MS   1900u

/* ---- routers */

/* Which routers advertise on the segment.
 *
 * A router may advertise only every 30 minutes, so silence proves nothing; but it answers
 * solicitations. The node therefore solicits in rounds of three: at the start, every 30 s while it
 * knows no router, and when a router has been silent for 30 s. A router that stays silent through a
 * round is gone.
 */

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

static void advert_routers_hear(struct advert_routers *routers, const struct advert_link *link,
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

/* Call it about once a second. True: send a solicitation. */
static bool advert_routers_step(struct advert_routers *routers, uint64_t now_ms)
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

/* ---- advertisements */

static bool is_active(const struct advert_view *view)
{
	return (view->link.key != 0 || view->withdraws) && view->link_local != 0;
}

static bool is_multicast(const uint8_t mac[IP6_MAC_BYTES])
{
	return (mac[0] & 1) != 0;
}

/* NULL while this node does not advertise. */
static const struct advert_content *content_of(const struct advert *advert)
{
	const struct advert_link *link = &advert->view.link;
	bool is_alone = advert->routers.has_searched && advert->routers.count == 0;
	const struct advert_content *content = is_alone ? &link->alone : &link->beside_router;

	return is_active(&advert->view) && content->options_bytes > 0 ? content : NULL;
}

/* Rendezvous hashing: does this node rank first for `key`? */
static bool is_first(const struct advert_view *view, const void *key, size_t key_bytes)
{
	uint64_t own = hash_mixed(key, key_bytes, view->self);

	for (size_t i = 0; i < view->peer_count; i++)
		if (view->peers[i].is_advertising &&
			hash_mixed(key, key_bytes, view->peers[i].id) > own)
			return false;
	return true;
}

/* ---- sending */

/* `to` is NULL for the MAC address of the destination group. */
static bool transmit(struct advert *advert, const struct nd_message *message, const uint8_t *to)
{
	uint8_t packet[ND_PACKET_MAX], group[IP6_MAC_BYTES];
	size_t size = nd_encode(message, packet, sizeof packet);

	if (to == NULL) {
		ip6_multicast_mac(message->destination, group);
		to = group;
	}
	assert(size > 0);
	assert(message->router_seconds == 0 || !is_multicast(to));
	bool is_sent = advert->send(advert->ctx, to, packet, size);
	advert->counts[ADVERT_COUNT_SEND_FAILED] += !is_sent;
	return is_sent;
}

static struct nd_message advertisement(
	const struct advert *advert, const struct advert_content *content, ipaddr destination)
{
	return (struct nd_message){.type = ND_RA,
		.source = advert->view.link.source,
		.destination = destination,
		.flags = content->flags,
		.options = content->options,
		.options_bytes = content->options_bytes};
}

/* Returns false if some do not fit. A router that has not been heard yet may advertise the same
 * prefixes, so there are none before the search has ended. */
static bool add_withdrawals(
	const struct advert *advert, struct advert_content *content, uint64_t now_ms)
{
	size_t at = 0;

	return !advert->routers.has_searched ||
	       advert_memory_withdraw(&advert->memory, &at, content, now_ms);
}

/* Hosts follow the flags of the newest advertisement, so this has those of the router. */
static struct advert_content empty_content(const struct advert *advert)
{
	const uint32_t traits = advert->routers.count > 0 ? advert->routers.list[0].traits : 0;
	struct advert_content content = {.flags = 0};

	if (traits & PXE__ROUTER_TRAIT__ROUTER_MANAGED)
		content.flags |= ND_RA_MANAGED;
	if (traits & PXE__ROUTER_TRAIT__ROUTER_OTHER)
		content.flags |= ND_RA_OTHER;
	return content;
}

static void send_to_all(struct advert *advert, const struct advert_content *content)
{
	const struct nd_message message = advertisement(advert, content, IP6_ALL_NODES);

	if (content->options_bytes > 0)
		advert->counts[ADVERT_COUNT_UNSOLICITED] += transmit(advert, &message, NULL);
}

/* All of them, in messages of their own. */
static void send_withdrawals(struct advert *advert, uint8_t flags, uint64_t now_ms)
{
	for (size_t at = 0; at < advert->memory.count;) {
		struct advert_content content = {.flags = flags};

		advert_memory_withdraw(&advert->memory, &at, &content, now_ms);
		send_to_all(advert, &content);
	}
}

void advert_withdraw_now(struct advert *advert, uint64_t now_ms)
{
	if (is_active(&advert->view) && advert->routers.has_searched)
		send_withdrawals(advert, empty_content(advert).flags, now_ms);
}

static void use_own_addresses(const struct advert *advert, struct nd_message *message)
{
	message->source = advert->view.link_local;
	message->has_mac = true;
	memcpy(message->mac, advert->view.mac, sizeof message->mac);
}

void advert_on_firmware(struct advert *advert, const uint8_t mac[IP6_MAC_BYTES])
{
	const struct advert_content *content = &advert->view.link.alone;

	if (!is_active(&advert->view) || content->options_bytes == 0 || is_multicast(mac))
		return;
	struct nd_message message = advertisement(advert, content, IP6_ALL_NODES);
	use_own_addresses(advert, &message);
	message.router_seconds = FIRMWARE_ROUTER_SECONDS;
	advert->counts[ADVERT_COUNT_FIRMWARE] += transmit(advert, &message, mac);
}

/* ---- time */

static void solicit(struct advert *advert)
{
	struct nd_message message = {.type = ND_RS, .destination = IP6_ALL_ROUTERS};

	use_own_addresses(advert, &message);
	if (!transmit(advert, &message, NULL))
		return;
	for (size_t i = 0; i < advert->view.peer_count; i++)
		advert->unanswered[i] += advert->view.peers[i].is_advertising;
}

static void send_unsolicited(struct advert *advert, uint64_t now_ms)
{
	const struct advert_content *content = content_of(advert);
	const struct advert_content empty = empty_content(advert);
	const struct advert_view *view = &advert->view;
	/* Hosts may still follow a router that has stopped answering: do not contradict it. */
	if (content == &view->link.alone && now_ms < advert->routers.lifetime_ms)
		content = &view->link.beside_router;
	if (content == NULL || content->options_bytes == 0)
		content = &empty;
	struct advert_content whole = *content;
	const bool has_all = add_withdrawals(advert, &whole, now_ms);
	if (!is_active(view) || whole.options_bytes == 0) {
		advert->content_hash = 0;
		return;
	}
	uint64_t hash = hash_mixed(whole.options, whole.options_bytes, whole.flags);
	if (hash != advert->content_hash) {
		advert->content_hash = hash;
		advert->burst = BURST;
		if (advert->unsolicited_ms > now_ms + BURST_MS)
			advert->unsolicited_ms = now_ms;
	}
	if (now_ms < advert->unsolicited_ms)
		return;
	advert->burst -= advert->burst > 0;
	uint64_t random = hash_mixed(&now_ms, sizeof now_ms, view->self);
	advert->unsolicited_ms =
		now_ms + (advert->burst > 0 ? BURST_MS
					    : INTERVAL_MIN_MS +
						      random % (INTERVAL_MAX_MS - INTERVAL_MIN_MS));
	/* The node that ranks first may not remember what this one has advertised. */
	if (!view->withdraws && !is_first(view, content->options, content->options_bytes))
		return;
	/* The content comes last: dhcpcd keeps only the newest advertisement of a sender. */
	if (!has_all)
		send_withdrawals(advert, content->flags, now_ms);
	send_to_all(advert, has_all ? &whole : content);
}

void advert_review(struct advert *advert, const struct model *model, const Pxe__Member *member,
	const char *interface, struct advert_view *view, uint64_t now_ms)
{
	advert_link_of(model, member, interface, &view->link);
	view->withdraws = member != NULL && advert_memory_review(&advert->memory, model, interface,
						    &view->link, now_ms);
	if (view->withdraws)
		view->link.source = advert_link_source(model);
}

void advert_step(struct advert *advert, const struct advert_view *view, uint64_t now_ms)
{
	assert(view->peer_count <= MODEL_MEMBERS_MAX);
	if (!is_active(view) || view->link.key != advert->view.link.key)
		advert->routers = (struct advert_routers){.count = 0};
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++)
		if (!is_active(view) || i >= view->peer_count || !view->peers[i].is_advertising ||
			view->peers[i].id != advert->view.peers[i].id)
			advert->unanswered[i] = 0;
	advert->view = *view;
	if (is_active(view) && advert_routers_step(&advert->routers, now_ms))
		solicit(advert);
	if (content_of(advert) != NULL)
		advert_memory_add(&advert->memory, content_of(advert), view->link.network, now_ms);
	send_unsolicited(advert, now_ms);
}

/* ---- packets */

/* The index of the peer, or peer_count. */
static size_t find_peer(const struct advert_view *view, const uint8_t mac[IP6_MAC_BYTES])
{
	size_t i = 0;

	while (i < view->peer_count && memcmp(view->peers[i].mac, mac, IP6_MAC_BYTES) != 0)
		i++;
	return i;
}

/* Applies the ranking and the rate limits. */
static bool may_answer(
	struct advert *advert, const uint8_t mac[IP6_MAC_BYTES], bool is_peer, uint64_t now_ms)
{
	uint64_t hash = hash_mixed(mac, IP6_MAC_BYTES, 0);
	struct advert_client *client = &advert->clients[hash % ADVERT_CLIENT_SLOTS];
	bool is_repeat = client->hash == hash && now_ms - client->heard_ms < REPEAT_MS;

	if (!is_repeat)
		*client =
			(struct advert_client){.hash = hash, .answered_ms = now_ms - CLIENT_GAP_MS};
	client->heard_ms = now_ms;
	if (!is_repeat && !is_peer && !is_first(&advert->view, mac, IP6_MAC_BYTES))
		return false;
	if (now_ms - advert->second_ms >= 1000) {
		advert->second_ms = now_ms;
		advert->answers = 0;
	}
	if (now_ms - client->answered_ms < CLIENT_GAP_MS ||
		(advert->answers >= ANSWERS_PER_S && !is_peer)) {
		advert->counts[ADVERT_COUNT_LIMITED]++;
		return false;
	}
	client->answered_ms = now_ms;
	advert->answers++;
	return true;
}

static void on_solicitation(struct advert *advert, const uint8_t mac[IP6_MAC_BYTES],
	const struct nd_message *solicitation, uint64_t now_ms)
{
	const struct advert_content *content = content_of(advert);
	bool is_peer = find_peer(&advert->view, mac) < advert->view.peer_count;

	advert->counts[ADVERT_COUNT_SOLICITATIONS] += !is_peer;
	if (content == NULL || !may_answer(advert, mac, is_peer, now_ms))
		return;
	/* A client without an address gets multicast in a unicast frame (RFC 6085). A peer gets a
	 * group that its kernel has not joined: the answer only shows that switches pass it. */
	ipaddr destination = is_peer ? ip6_solicited_node(advert->view.link.source)
			     : solicitation->source != 0 ? solicitation->source
							 : IP6_ALL_NODES;
	struct advert_content whole = *content;
	add_withdrawals(advert, &whole, now_ms);
	struct nd_message message = advertisement(advert, &whole, destination);
	if (transmit(advert, &message, mac) && !is_peer)
		advert->counts[ADVERT_COUNT_ANSWERED]++;
}

static void on_advertisement(struct advert *advert, const uint8_t mac[IP6_MAC_BYTES],
	const struct nd_message *message, uint64_t now_ms)
{
	size_t peer = find_peer(&advert->view, mac);

	if (message->source != advert->view.link.source) {
		advert->counts[ADVERT_COUNT_FROM_ROUTERS]++;
		advert_routers_hear(&advert->routers, &advert->view.link, message, now_ms);
		advert_memory_hear(&advert->memory, message, now_ms);
	} else if (peer < advert->view.peer_count) {
		advert->unanswered[peer] = 0;
	}
}

void advert_on_packet(struct advert *advert, const uint8_t mac[IP6_MAC_BYTES], const void *packet,
	size_t size, bool check_sum, uint64_t now_ms)
{
	struct nd_message message;

	if (!is_active(&advert->view))
		return;
	if (is_multicast(mac) || nd_decode(packet, size, check_sum, &message) != ND_OK)
		advert->counts[ADVERT_COUNT_MALFORMED]++;
	else if (message.type == ND_RS)
		on_solicitation(advert, mac, &message, now_ms);
	else if (message.type == ND_RA)
		on_advertisement(advert, mac, &message, now_ms);
}

/* ---- status */

static Pxe__AdvertState state_of(const struct advert *advert)
{
	if (!is_active(&advert->view) || advert->view.link.key == 0)
		return PXE__ADVERT_STATE__ADVERT_INACTIVE;
	if (content_of(advert) != NULL)
		return PXE__ADVERT_STATE__ADVERT_SENDING;
	return advert->routers.has_searched ? PXE__ADVERT_STATE__ADVERT_SILENT
					    : PXE__ADVERT_STATE__ADVERT_SEARCHING;
}

void advert_fill_status(const struct advert *advert, Pxe__PeerStatus *status)
{
	const struct advert_routers *routers = &advert->routers;

	status->advert_link = advert->view.link.key;
	status->advert_state = state_of(advert);
	for (size_t i = 0; i < advert->view.peer_count; i++)
		if (advert->unanswered[i] > ADVERT_ROUND_TRIES)
			status->adverts_unheard = advert->view.peers[i].id;
	if (routers->count > 0) {
		status->router = (uint64_t)routers->list[0].ip;
		status->router_traits = routers->list[0].traits;
	}
	for (size_t i = 1; i < routers->count; i++)
		if (routers->list[i].traits != status->router_traits) {
			status->other_router = (uint64_t)routers->list[i].ip;
			status->other_router_traits = routers->list[i].traits;
		}
}

#include "node/service_ip/address.h"

#include "node/log/log.h"
#include "node/service_ip/address_arp.h"
#include "node/service_ip/address_filter.h"
#include "node/service_ip/address_mac.h"
#include "node/service_ip/address_netlink.h"
#include "node/service_ip/hold_input.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip4.h"
#include "proto/msg/service_mac.h"
#include "store/model/record.h"
#include "store/model/state_level.h"

#include <assert.h>
#include <errno.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDRESS_TICK_MS     50u
#define ADDRESS_BUSY_MS     10u /* while an address is waited for */
#define ADDRESS_TAKEN_MS    2000u
#define ADDRESS_ROUNDS      4u     /* what an ADD leads to is not to wait for the next tick */
#define ADDRESS_YOUNG_MS    3000u  /* so old, this process knows the members' hardware addresses */
#define ADDRESS_REFUSED_MAX 3u     /* in a row, HOLD_RENEW_MS apart: the kernel may lack memory */
#define ADDRESS_BROKEN_MS   60000u /* then the interface is left alone so long */
#define ADDRESS_SEARCH_MS   10000u /* somebody may have put one on the machine by hand */
#define ADDRESS_MISSING_MS  1000u  /* between two looks for an interface that is not there */
#define ADDRESS_DENIED_MS   10000u /* a member that answers for so long does not let go of it */
#define ADDRESS_WHY_BYTES   240

/* What goes with a slot of the machine. */
struct address_slot {
	uint32_t ip;               /* that `held` and `by_hand` are about */
	bool held;                 /* on_held() was called last */
	bool by_hand, denied;      /* alarms that were told */
	bool stuck;                /* it could not be removed, which was told */
	unsigned refused;          /* how often it could not be added, in a row */
	uint64_t probing_since_ms; /* 0: it does not */
	uint8_t claimed_by[ARP_MAC_BYTES];
	uint8_t rival[ARP_MAC_BYTES]; /* the last node whose probe said that it holds the address */
};

struct address_service {
	struct address_config config;
	char interface[IF_NAMESIZE];
	const struct replica_env *env;
	uv_timer_t timer;
	struct address_netlink *netlink; /* NULL: `lack` says why */
	struct address_arp *arp;
	struct address_macs *macs; /* NULL: as `netlink` */
	struct hold hold;
	struct hold_input input; /* of the last look */
	/* Placements were known up to this one, then; UINT64_MAX: none was. */
	uint64_t looked_serial;
	struct address_slot slot[HOLD_SLOTS_MAX];
	struct address_link link;
	uint32_t listed[HOLD_SLOTS_MAX]; /* the addresses that filter and ARP socket know */
	size_t listed_count;
	uint64_t opened_ms, searched_ms;
	uint64_t missed_ms;       /* there was no interface by the name, then; 0: there is one */
	uint64_t broken_until_ms; /* the kernel refused an address */
	char lack[ADDRESS_WHY_BYTES];
	bool lack_told, unfiltered, closing, removed;
	uint32_t barred_slots;
	bool is_all_barred;
	uint32_t told_slots; /* to the others */
	bool told_can_hold, told_behind;
	uint64_t told_serial;
	uint64_t taken; /* addresses, since it was opened */
};

static uint64_t now_ms(const struct address_service *service)
{
	return service->env->now_boot_ms(service->env->ctx);
}

static uint32_t ip_of(const uint8_t ip[16])
{
	return msg_ip4_get((ProtobufCBinaryData){.len = 4, .data = (uint8_t *)(uintptr_t)ip});
}

__attribute__((format(printf, 4, 5))) static void tell(
	struct address_service *service, Pxe__EventKind kind, uint32_t ip, const char *format, ...)
{
	struct event event = {.kind = kind, .ip = ip};
	va_list arguments;
	va_start(arguments, format);
	/* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): it is, by va_start. */
	vsnprintf(event.text, sizeof event.text, format, arguments);
	va_end(arguments);
	events_post(service->config.events, &event);
}

/* ---- can this machine hold any? */

bool address_can_hold(const struct address_service *service)
{
	return service != NULL && service->lack[0] == '\0' && service->link.is_up &&
	       service->input.may_hold && !service->closing && !service->removed &&
	       !service->is_all_barred && now_ms(service) >= service->broken_until_ms;
}

void address_set_removed(struct address_service *service, bool removed)
{
	service->removed = removed;
}

void address_set_barred(struct address_service *service, uint32_t slots, bool is_all)
{
	service->barred_slots = slots;
	service->is_all_barred = is_all;
}

bool address_is_behind(const struct address_service *service)
{
	return service != NULL && service->listed_count > 0 &&
	       hold_is_behind(&service->hold, now_ms(service));
}

bool address_is_unfiltered(const struct address_service *service)
{
	return service != NULL && service->unfiltered;
}

static void look_at_link(struct address_service *service)
{
	struct address_link link = {0};
	if (service->netlink == NULL ||
		(service->missed_ms != 0 &&
			now_ms(service) - service->missed_ms < ADDRESS_MISSING_MS))
		return;
	int result = address_netlink_link(service->netlink, &link);
	service->missed_ms = result < 0 ? now_ms(service) : 0;
	if (link.has_mac && service->arp != NULL)
		address_arp_set_interface(service->arp, link.index, link.mac);
	/* Another interface by the same name has none of our addresses, and its hardware address is
	 * to be announced: as if there had been no link for a moment. */
	if (service->link.index != 0 && link.index != service->link.index)
		link.is_up = false;
	if (link.is_up == service->link.is_up) {
		service->link = link;
		return;
	}
	if (link.is_up)
		log_info("%s has a link", service->interface);
	else
		log_warn("%s has no link%s%s: it can hold no service address", service->interface,
			result < 0 ? ": " : "", result < 0 ? strerror(-result) : "");
	service->link = link;
}

/* Once, and only where it matters. */
static void tell_lack(struct address_service *service)
{
	if (service->lack[0] == '\0' || service->lack_told)
		return;
	service->lack_told = true;
	tell(service, PXE__EVENT_KIND__EVENT_ALARM, 0, "%s", service->lack);
}

/* ---- the list of addresses */

static const struct hold_place *place_of(
	const struct address_service *service, uint32_t ip, unsigned *ret_slot)
{
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &service->input.place[i];
		if (place->ip_bytes == 4 && ip_of(place->ip) == ip) {
			*ret_slot = i;
			return place;
		}
	}
	return NULL;
}

/* Only a /32 on our interface can be ours. Anything else was put there by somebody, and would be
 * answered for whoever is to have the address. */
static void on_found(void *ctx, const struct address_found *found)
{
	struct address_service *service = ctx;
	char text[TEXT_IP4_BYTES];
	unsigned slot;
	const struct hold_place *place = place_of(service, found->ip, &slot);
	if (place == NULL)
		return;
	if (found->is_here && found->prefix_bits == 32) {
		if (service->hold.slot[slot].state == HOLD_ABSENT &&
			(hold_slots(&service->hold) & (1u << slot)) == 0) {
			log_info("%s is on %s, and not by this process",
				text_ip4_format(found->ip, text), service->interface);
			hold_on_found(&service->hold, slot, place->ip, place->ip_bytes);
		}
		return;
	}
	if (!service->slot[slot].by_hand)
		tell(service, PXE__EVENT_KIND__EVENT_ALARM, found->ip,
			"%s/%u was put on this node by hand, and is a service address, which moves "
			"from node to node: remove it here (ip addr del; and where it is "
			"configured), pxed adds it",
			text_ip4_format(found->ip, text), found->prefix_bits);
	service->slot[slot].by_hand = true;
}

static void search(struct address_service *service)
{
	service->searched_ms = now_ms(service);
	if (service->netlink == NULL)
		return;
	int result = address_netlink_each(service->netlink, on_found, service);
	if (result < 0)
		log_warn("cannot read the addresses of this machine: %s", strerror(-result));
}

static void set_filter(struct address_service *service)
{
	if (service->lack[0] != '\0')
		return;
	int result = address_filter_set(
		service->listed, service->listed_count, service->config.http_port);
	if (result < 0 && !service->unfiltered)
		log_warn("nftables refused the table pxecluster (%s): when this pxed dies, its "
			 "kernel refuses clients for a second, and some give up; see that the "
			 "kernel has nf_tables",
			strerror(-result));
	if (result == 0 && service->unfiltered)
		log_info("nftables has the table pxecluster now");
	service->unfiltered = result < 0;
}

static void see_to_filter(struct address_service *service)
{
	if (service->lack[0] != '\0' || address_filter_is_set())
		return;
	if (!service->unfiltered)
		log_warn("the table pxecluster is gone from nftables, as when a firewall loads its "
			 "rules anew: it is made again");
	set_filter(service);
}

/* Filter and ARP socket follow the list. */
static void follow_list(struct address_service *service)
{
	uint32_t ips[HOLD_SLOTS_MAX];
	size_t count = 0;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &service->input.place[i];
		uint32_t ip = place->ip_bytes == 4 ? ip_of(place->ip) : 0;
		if (ip != 0)
			ips[count++] = ip;
		if (ip != service->slot[i].ip && !service->slot[i].held)
			service->slot[i] = (struct address_slot){.ip = ip};
	}
	bool is_same = count == service->listed_count &&
		       memcmp(ips, service->listed, count * sizeof *ips) == 0;
	if (is_same && (count == 0 || now_ms(service) - service->searched_ms < ADDRESS_SEARCH_MS))
		return;
	search(service);
	if (is_same) {
		see_to_filter(service);
		return;
	}
	memcpy(service->listed, ips, count * sizeof *ips);
	service->listed_count = count;
	set_filter(service);
	if (service->arp != NULL && address_arp_watch(service->arp, ips, count) < 0)
		log_warn("cannot listen to ARP on %s", service->interface);
	if (count > 0)
		tell_lack(service);
}

/* Hardware addresses that move with them. */
static void see_to_macs(struct address_service *service)
{
	const struct address_macs_input input = {.now_ms = now_ms(service),
		.interface_index = service->link.index,
		.has_link = service->link.is_up,
		.ips = service->listed,
		.count = service->listed_count};
	if (service->macs == NULL || service->link.index == 0 ||
		!address_macs_step(service->macs, &input))
		return;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		if (!service->slot[i].held)
			continue;
		address_macs_take(service->macs, service->slot[i].ip);
		address_arp_announce(service->arp, service->slot[i].ip);
	}
}

/* ---- ARP */

static bool is_members(const struct address_service *service, const uint8_t mac[ARP_MAC_BYTES])
{
	struct replica_view view;
	if (service_mac_is_one(model_settings(replica_model(service->config.replica)), mac))
		return true;
	replica_get_view(service->config.replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const ProtobufCBinaryData *link = &view.member[i].status.link_mac;
		if (link->len == ARP_MAC_BYTES && memcmp(link->data, mac, ARP_MAC_BYTES) == 0)
			return true;
	}
	return now_ms(service) - service->opened_ms < ADDRESS_YOUNG_MS;
}

/* Nodes of version 0.2.0 and older send no claim, and probe or hold only when they are entitled. */
static const struct hold_claim old_claim = {.rank = HOLD_RANK_ENTITLED};

static void on_claim(void *ctx, uint32_t ip, const uint8_t mac[ARP_MAC_BYTES])
{
	struct address_service *service = ctx;
	uint8_t bytes[4];
	unsigned slot;
	if (place_of(service, ip, &slot) == NULL)
		return;
	memcpy(service->slot[slot].claimed_by, mac, ARP_MAC_BYTES);
	msg_ip4_put(ip, bytes);
	bool is_member = memcmp(service->slot[slot].rival, mac, ARP_MAC_BYTES) == 0 ||
			 is_members(service, mac);
	hold_on_arp(&service->hold, bytes, sizeof bytes, is_member, now_ms(service));
	if (is_member && service->hold.slot[slot].state == HOLD_HELD &&
		!state_level_is(replica_model(service->config.replica), STATE_LEVEL_ADDRESS_CLAIMS))
		hold_on_probe(&service->hold, bytes, sizeof bytes, old_claim, now_ms(service));
}

static void on_timer(uv_timer_t *timer);

static void on_probe(
	void *ctx, uint32_t ip, const uint8_t mac[ARP_MAC_BYTES], const struct hold_claim *claim)
{
	struct address_service *service = ctx;
	uint8_t bytes[4];
	unsigned slot;
	if (place_of(service, ip, &slot) == NULL || (claim == NULL && !is_members(service, mac)))
		return;
	if (claim != NULL && claim->holding)
		memcpy(service->slot[slot].rival, mac, ARP_MAC_BYTES);
	msg_ip4_put(ip, bytes);
	hold_on_probe(&service->hold, bytes, sizeof bytes, claim == NULL ? old_claim : *claim,
		now_ms(service));
	if (service->hold.slot[slot].state == HOLD_HELD && service->hold.slot[slot].outranked)
		uv_timer_start(&service->timer, on_timer, 0, ADDRESS_TICK_MS);
}

static void tell_conflict(struct address_service *service, unsigned slot, uint32_t ip)
{
	char text[TEXT_IP4_BYTES], mac[TEXT_MAC_BYTES];
	tell(service, PXE__EVENT_KIND__EVENT_ALARM, ip,
		"%s is answered by %s, which is no node: %s. Give that machine another address, or "
		"take this one out of the service addresses (pxectl cluster set service=...)",
		text_ip4_format(ip, text), text_mac_format(service->slot[slot].claimed_by, mac),
		service->slot[slot].held ? "machines may reach it instead of this node"
					 : "this node waits until it is silent");
}

/* A member that goes on answering has the address by other means than ours. */
static void watch_probing(struct address_service *service, unsigned number)
{
	struct address_slot *slot = &service->slot[number];
	const struct hold_slot *hold = &service->hold.slot[number];
	char text[TEXT_IP4_BYTES], mac[TEXT_MAC_BYTES];
	if (hold->state != HOLD_PROBING || hold_is_behind(&service->hold, now_ms(service))) {
		slot->probing_since_ms = 0;
		slot->denied = slot->denied && hold->state != HOLD_HELD;
		return;
	}
	if (slot->probing_since_ms == 0)
		slot->probing_since_ms = now_ms(service);
	if (hold->conflict || slot->denied ||
		now_ms(service) - slot->probing_since_ms < ADDRESS_DENIED_MS ||
		service->input.fresh_age_ms > HOLD_FRESH_MS)
		return;
	slot->denied = true;
	tell(service, PXE__EVENT_KIND__EVENT_ALARM, slot->ip,
		"%s is still answered by the node with hardware address %s, which is to have it no "
		"more: look there for one that was configured by hand (ip addr)",
		text_ip4_format(slot->ip, text), text_mac_format(slot->claimed_by, mac));
}

/* ---- effects */

/* Its outcome is seen in the state; if it is not, it is proposed again. */
static void on_taken(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	(void)ctx;
	(void)outcome;
	(void)result;
}

static void propose_taken(struct address_service *service, const struct hold_effect *effect)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceTaken taken = PXE__PLACE_TAKEN__INIT;
	taken.ip = (ProtobufCBinaryData){effect->ip_bytes, (uint8_t *)(uintptr_t)effect->ip};
	taken.serial = effect->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	command.place_taken = &taken;
	(void)replica_propose(service->config.replica, &command, ADDRESS_TAKEN_MS, on_taken, NULL);
}

static void on_refused(struct address_service *service, unsigned slot, uint32_t ip, int status)
{
	char text[TEXT_IP4_BYTES];
	if (++service->slot[slot].refused < ADDRESS_REFUSED_MAX) {
		log_warn("the kernel refused %s on %s: %s; it is asked again",
			text_ip4_format(ip, text), service->interface, strerror(-status));
		return;
	}
	service->slot[slot].refused = 0;
	if (now_ms(service) >= service->broken_until_ms)
		tell(service, PXE__EVENT_KIND__EVENT_ALARM, ip,
			"the kernel refused %s on %s: %s. Other nodes get the service addresses; "
			"this one tries again in a minute",
			text_ip4_format(ip, text), service->interface, strerror(-status));
	service->broken_until_ms = now_ms(service) + ADDRESS_BROKEN_MS;
}

struct address_wanted {
	uint32_t ip;
	bool found;
};

static void on_wanted(void *ctx, const struct address_found *found)
{
	struct address_wanted *wanted = ctx;
	wanted->found = wanted->found || (found->is_here && found->ip == wanted->ip);
}

/* What this process may not remove any more goes by its lifetime. */
static bool is_gone(struct address_service *service, uint32_t ip)
{
	struct address_wanted wanted = {.ip = ip};
	return address_netlink_each(service->netlink, on_wanted, &wanted) == 0 && !wanted.found;
}

/* true: the interface is rid of it. */
static bool remove_address(struct address_service *service, const struct hold_effect *effect)
{
	struct hold_effect remove = *effect;
	struct address_slot *slot = &service->slot[effect->slot];
	uint32_t ip = ip_of(effect->ip);
	char text[TEXT_IP4_BYTES];
	remove.op = HOLD_REMOVE;
	int status = address_netlink_remove(service->netlink, ip);
	if (status < 0 && is_gone(service, ip))
		status = 0;
	if (status < 0 && !slot->stuck)
		log_warn("cannot remove %s from %s: %s; it is tried until it is gone",
			text_ip4_format(ip, text), service->interface, strerror(-status));
	slot->stuck = status < 0;
	if (status == 0)
		address_macs_leave(service->macs, ip);
	(void)hold_on_done(&service->hold, &remove, status, now_ms(service));
	return status == 0;
}

/* false: the kernel refused it. */
static bool add_address(struct address_service *service, const struct hold_effect *effect)
{
	uint32_t ip = ip_of(effect->ip);
	if (!hold_is_in_time(&service->hold, effect, now_ms(service)))
		return true;
	address_macs_take(service->macs, ip);
	int status = address_netlink_put(service->netlink, ip, HOLD_LIFETIME_S);
	if (status < 0)
		on_refused(service, effect->slot, ip, status);
	else
		service->slot[effect->slot].refused = 0;
	if (hold_on_done(&service->hold, effect, status, now_ms(service)))
		(void)remove_address(service, effect);
	return status == 0;
}

/* true: what is to be done next may be another thing now. */
static bool carry_out(struct address_service *service, const struct hold_effect *effect)
{
	uint32_t ip = ip_of(effect->ip);
	switch (effect->op) {
	case HOLD_ADD: return add_address(service, effect);
	case HOLD_REMOVE: return remove_address(service, effect);
	case HOLD_PROBE: address_arp_probe(service->arp, ip, effect->claim); break;
	case HOLD_ANNOUNCE: address_arp_announce(service->arp, ip); break;
	case HOLD_TAKEN: propose_taken(service, effect); break;
	case HOLD_CONFLICT: tell_conflict(service, effect->slot, ip); break;
	}
	return false;
}

/* ---- what has changed */

static const char *why_left(
	const struct address_service *service, unsigned number, char ret_text[ADDRESS_WHY_BYTES])
{
	const struct model *model = replica_model(service->config.replica);
	uint8_t bytes[4];
	msg_ip4_put(service->slot[number].ip, bytes);
	const Pxe__Place *place = model_place(model, bytes, sizeof bytes);
	const Pxe__Member *holder = place == NULL ? NULL : model_member(model, place->holder);
	if (service->closing)
		return "this node stops";
	if (place == NULL)
		return "it is no service address any more";
	if (service->lack[0] == '\0' && !service->link.is_up)
		return "the interface has no link";
	if ((service->barred_slots & 1u << number) != 0)
		return "machines would not reach it on this node";
	if (service->hold.slot[number].outranked)
		return "another node has priority for it";
	if (service->input.place[number].mine)
		return service->input.fresh_age_ms > HOLD_FRESH_MS ? "no contact with a majority"
								   : "this node may hold none now";
	snprintf(ret_text, ADDRESS_WHY_BYTES, "it is placed on %s",
		holder == NULL ? "no node" : holder->name);
	return ret_text;
}

static void on_held(struct address_service *service, unsigned number)
{
	struct address_slot *slot = &service->slot[number];
	const struct hold_slot *hold = &service->hold.slot[number];
	const Pxe__Place *place =
		model_place(replica_model(service->config.replica), hold->ip, hold->ip_bytes);
	uint64_t cluster_ms = replica_now_ms(service->config.replica);
	uint64_t took_ms =
		place == NULL || place->since_ms > cluster_ms ? 0 : cluster_ms - place->since_ms;
	slot->ip = ip_of(hold->ip);
	slot->held = true;
	service->taken++;
	/* Clients are to answer us, not the last holder, when they are spoken to. */
	address_arp_announce(service->arp, slot->ip);
	if (service->config.on_held != NULL)
		service->config.on_held(service->config.ctx, slot->ip);
	if (hold->rank != HOLD_RANK_ENTITLED)
		tell(service, PXE__EVENT_KIND__EVENT_SERVICE_HELD, slot->ip,
			"without quorum: no other node answers for it");
	else if (service->input.place[number].taken)
		tell(service, PXE__EVENT_KIND__EVENT_SERVICE_HELD, slot->ip, "again");
	else
		tell(service, PXE__EVENT_KIND__EVENT_SERVICE_HELD, slot->ip,
			"%llu ms after it was placed here", (unsigned long long)took_ms);
}

static void on_left(struct address_service *service, unsigned number)
{
	struct address_slot *slot = &service->slot[number];
	char why[ADDRESS_WHY_BYTES];
	bool moved = !service->input.place[number].mine || service->hold.slot[number].outranked;
	slot->held = false;
	if (service->config.on_left != NULL)
		service->config.on_left(service->config.ctx, slot->ip, moved);
	tell(service, PXE__EVENT_KIND__EVENT_SERVICE_LEFT, slot->ip, "%s",
		why_left(service, number, why));
}

/* Of this node's own doing; what an earlier life left is not `held`. */
static void note_changes(struct address_service *service)
{
	uint32_t slots = hold_slots(&service->hold);
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		bool is_held = (slots & (1u << i)) != 0;
		if (!is_held && service->slot[i].held)
			on_left(service, i);
		else if (is_held && !service->slot[i].held &&
			 service->hold.slot[i].state == HOLD_HELD)
			on_held(service, i);
		watch_probing(service, i);
	}
}

/* The others wait for our word that an address is free: at once. */
static void tell_others(struct address_service *service)
{
	uint32_t slots = address_held_slots(service);
	bool can_hold = address_can_hold(service), behind = address_is_behind(service);
	uint64_t serial = model_place_serial(replica_model(service->config.replica));
	if (slots == service->told_slots && can_hold == service->told_can_hold &&
		behind == service->told_behind && serial == service->told_serial)
		return;
	service->told_slots = slots;
	service->told_can_hold = can_hold;
	service->told_behind = behind;
	service->told_serial = serial;
	if (service->config.on_change != NULL)
		service->config.on_change(service->config.ctx);
}

Pxe__ServiceMacLack address_mac_lack(const struct address_service *service)
{
	return service == NULL ? PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NONE
			       : address_macs_lack(service->macs);
}

/* ---- a look */

static void take_input(struct address_service *service)
{
	struct replica_view view;
	uint64_t before_ms = now_ms(service); /* see hold_input_of() */
	replica_get_view(service->config.replica, &view);
	hold_input_of(replica_model(service->config.replica), &view, &service->input);
	service->input.now_ms = before_ms;
	service->input.barred_slots = service->barred_slots;
	service->looked_serial = model_place_serial(replica_model(service->config.replica));
}

static void set_timer(struct address_service *service)
{
	uint64_t next_ms = ADDRESS_TICK_MS;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		enum hold_state state = service->hold.slot[i].state;
		if (state == HOLD_WAITING || state == HOLD_PROBING)
			next_ms = ADDRESS_BUSY_MS;
	}
	if (service->closing || (service->listed_count == 0 && address_held_slots(service) == 0))
		uv_timer_stop(&service->timer);
	else
		uv_timer_start(&service->timer, on_timer, next_ms, next_ms);
}

static void look(struct address_service *service)
{
	struct hold_effect effects[HOLD_EFFECTS_MAX];
	bool again = true;
	assert(service != NULL);
	look_at_link(service);
	for (unsigned round = 0; round < ADDRESS_ROUNDS && again; round++) {
		take_input(service);
		follow_list(service);
		see_to_macs(service);
		service->input.may_hold = address_can_hold(service);
		size_t count = hold_step(&service->hold, &service->input, effects);
		again = false;
		for (size_t i = 0; i < count; i++)
			again = carry_out(service, &effects[i]) || again;
		note_changes(service);
	}
	tell_others(service);
}

static void on_timer(uv_timer_t *timer)
{
	struct address_service *service = timer->data;
	look(service);
	set_timer(service);
}

void address_on_record(struct address_service *service, const uint8_t *key, size_t key_bytes)
{
	assert(service != NULL);
	if (key_bytes > 0 && key[0] != RECORD_PLACE && key[0] != RECORD_MEMBER)
		return;
	uv_timer_start(&service->timer, on_timer, 0, ADDRESS_TICK_MS);
}

uint64_t address_taken(const struct address_service *service)
{
	return service == NULL ? 0 : service->taken;
}

uint32_t address_held_slots(const struct address_service *service)
{
	return service == NULL ? 0
			       : hold_input_told(replica_model(service->config.replica),
					 service->looked_serial, hold_slots(&service->hold));
}

const uint8_t *address_link_mac(const struct address_service *service)
{
	return service != NULL && service->link.has_mac ? service->link.mac : NULL;
}

/* ---- opening and closing */

static void open_edge(struct address_service *service)
{
	struct address_arp_config arp = {.loop = service->config.loop,
		.interface = service->interface,
		.ctx = service,
		.on_claim = on_claim,
		.on_probe = on_probe};
	int result = address_netlink_open(service->interface, &service->netlink);
	if (result == 0)
		result = address_netlink_check(service->netlink);
	if (result == -EPERM || result == -EACCES) {
		snprintf(service->lack, sizeof service->lack,
			"this node can hold no service address: pxed lacks CAP_NET_ADMIN. Add it "
			"to AmbientCapabilities of the unit pxecluster (the one of this version "
			"has it), then systemctl daemon-reload and restart");
		return;
	}
	if (result == 0)
		result = address_arp_open(&arp, &service->arp);
	if (result == 0)
		service->macs = address_macs_new(
			service->interface, service->config.data_dir, service->config.replica);
	if (result < 0)
		snprintf(service->lack, sizeof service->lack,
			"this node can hold no service address on %s: %s. It takes an Ethernet "
			"interface, and CAP_NET_RAW",
			service->interface, strerror(-result));
}

/* What an earlier life left, which the kernel keeps for a second yet: at once, before anybody is
 * served from there. The first answers of a transfer that began on it would be the last ones: the
 * others, who may be given the address next, do not hear of it from a node that has no peers yet.
 */
static void clear(struct address_service *service)
{
	take_input(service);
	search(service);
	uint32_t slots = hold_slots(&service->hold);
	bool is_any = false;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &service->input.place[i];
		is_any = is_any || place->ip_bytes > 0;
		struct hold_effect effect = {
			.op = HOLD_REMOVE, .slot = i, .ip_bytes = place->ip_bytes};
		memcpy(effect.ip, place->ip, sizeof effect.ip);
		if ((slots & (1u << i)) != 0)
			(void)remove_address(service, &effect);
	}
	/* With addresses, the first look makes the table anew. */
	if (!is_any && service->lack[0] == '\0' && address_filter_is_set())
		set_filter(service);
}

int address_open(const struct address_config *config, struct address_service **ret_service,
	char *ret_error, size_t error_bytes)
{
	assert(config->loop != NULL && config->replica != NULL && config->events != NULL &&
		config->interface != NULL);
	struct address_service *service = calloc(1, sizeof *service);
	if (service == NULL) {
		snprintf(ret_error, error_bytes, "out of memory");
		return -ENOMEM;
	}
	service->config = *config;
	service->config.interface = NULL; /* not ours */
	snprintf(service->interface, sizeof service->interface, "%s", config->interface);
	service->env = replica_env_system();
	service->opened_ms = now_ms(service);
	service->looked_serial = UINT64_MAX;
	service->link.is_up = true; /* else its loss is told first of all */
	hold_init(&service->hold);
	open_edge(service);
	clear(service);
	uv_timer_init(config->loop, &service->timer);
	service->timer.data = service;
	uv_timer_start(&service->timer, on_timer, 0, ADDRESS_TICK_MS);
	*ret_service = service;
	return 0;
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void address_close(struct address_service *service)
{
	if (service == NULL)
		return;
	service->closing = true;
	look(service);
	uv_timer_stop(&service->timer);
	address_macs_free(service->macs);
	address_arp_close(service->arp);
	address_netlink_close(service->netlink);
	uv_close((uv_handle_t *)&service->timer, on_closed);
}

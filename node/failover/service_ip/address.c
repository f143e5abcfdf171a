#include "node/failover/service_ip/address_impl.h"

#include "node/failover/service_ip/address_filter.h"
#include "node/failover/service_ip/hold_input.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/msg_oneof.h"
#include "store/model/state/record.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ADDRESS_TICK_MS   50u
#define ADDRESS_BUSY_MS   10u   /* while an address is waited for */
#define ADDRESS_SILENT_MS 3000u /* without a frame on a new link: its port does not forward */
#define ADDRESS_ROUNDS    4u    /* what an ADD leads to is not to wait for the next tick */

/* ---- the effects of the state machine
 * Carries out the effects of hold_step(), and reports addresses that this node acquired or released. */

#define ADDRESS_TAKEN_MS    2000u
#define ADDRESS_LINGER_S    5u /* longer than node/failover/reset probes for a removed address */
#define ADDRESS_REFUSED_MAX 3u /* in a row, HOLD_RENEW_MS apart: the kernel may lack memory */
#define ADDRESS_BROKEN_MS   60000u /* then the interface is left alone so long */

/* Its outcome is seen in the state; if it is not, it is proposed again. */
static void propose_taken(struct address_service *service, const struct hold_effect *effect)
{
	Pxe__PlaceTaken taken = PXE__PLACE_TAKEN__INIT;
	Pxe__Command command = msg_command(&taken.base);
	taken.ip = (ProtobufCBinaryData){effect->ip_bytes, (uint8_t *)(uintptr_t)effect->ip};
	taken.serial = effect->serial;
	(void)replica_propose(service->config.replica, &command, ADDRESS_TAKEN_MS, NULL, NULL);
}

static void on_refused(struct address_service *service, unsigned slot, ipaddr ip, int status)
{
	/* node/failover/segment reports that and bars the address. IPv4 addresses must not suffer. */
	if (ip_is6(ip) && address_netlink_has_ip6(service->netlink) == 0)
		return;
	if (++service->slot[slot].refused < ADDRESS_REFUSED_MAX) {
		log_warn("cannot add %s to %s: %s; retrying", TEXT_IP(ip), service->interface,
			strerror(-status));
		return;
	}
	service->slot[slot].refused = 0;
	if (address_now_ms() >= service->broken_until_ms)
		events_alarm(service->config.events, CODE_NAME(service_not_ownable), ip,
			"cannot add %s to %s: %s. Other nodes take over the service addresses; "
			"this node retries in a minute",
			TEXT_IP(ip), service->interface, strerror(-status));
	service->broken_until_ms = address_now_ms() + ADDRESS_BROKEN_MS;
}

struct address_wanted {
	ipaddr ip;
	bool found;
};

static void on_wanted(void *ctx, const struct address_found *found)
{
	struct address_wanted *wanted = ctx;
	wanted->found = wanted->found || (found->is_here && found->ip == wanted->ip);
}

/* What this process may not remove any more goes by its lifetime. */
static bool is_gone(struct address_service *service, ipaddr ip)
{
	struct address_wanted wanted = {.ip = ip};
	return address_netlink_each(service->netlink, on_wanted, &wanted) == 0 && !wanted.found;
}

/* true: the interface is rid of it. */
static bool address_effect_remove(struct address_service *service, const struct hold_effect *effect)
{
	struct hold_effect remove = *effect;
	struct address_slot *slot = &service->slot[effect->slot];
	ipaddr ip = ip_read(effect->ip, effect->ip_bytes);
	remove.op = HOLD_REMOVE;
	int status = address_netlink_remove(service->netlink, ip);
	if (status < 0 && is_gone(service, ip))
		status = 0;
	if (status < 0 && !slot->stuck)
		log_warn("cannot remove %s from %s: %s; retrying", TEXT_IP(ip), service->interface,
			strerror(-status));
	slot->stuck = status < 0;
	if (status == 0)
		address_macs_leave(service->macs, ip);
	(void)hold_on_done(&service->hold, &remove, status, address_now_ms());
	return status == 0;
}

/* false: the kernel refused it, or it has to wait. */
static bool add_address(struct address_service *service, const struct hold_effect *effect)
{
	ipaddr ip = ip_read(effect->ip, effect->ip_bytes);
	if (!service->slot[effect->slot].held && service->config.prepare != NULL &&
		!service->config.prepare(service->config.ctx, ip))
		return false;
	if (!hold_is_in_time(&service->hold, effect, address_now_ms()))
		return true;
	address_macs_take(service->macs, ip);
	int status = address_netlink_put(service->netlink, ip, HOLD_LIFETIME_S);
	if (status < 0)
		on_refused(service, effect->slot, ip, status);
	else
		service->slot[effect->slot].refused = 0;
	if (hold_on_done(&service->hold, effect, status, address_now_ms()))
		(void)address_effect_remove(service, effect);
	return status == 0;
}

/* true: what is to be done next may be another thing now. */
static bool address_effect_run(struct address_service *service, const struct hold_effect *effect)
{
	ipaddr ip = ip_read(effect->ip, effect->ip_bytes);
	switch (effect->op) {
	case HOLD_ADD: return add_address(service, effect);
	case HOLD_REMOVE: return address_effect_remove(service, effect);
	case HOLD_PROBE:
		address_neighbour_probe(
			service->neighbour, ip, effect->claim, effect->is_claim_only);
		break;
	case HOLD_ANNOUNCE:
		address_neighbour_announce(service->neighbour, ip, effect->is_reply);
		break;
	case HOLD_TAKEN: propose_taken(service, effect); break;
	case HOLD_CONFLICT: address_conflict_report(service, effect->slot, ip); break;
	}
	return false;
}

/* ---- what has changed */

static const char *why_left(
	const struct address_service *service, unsigned number, char ret_text[ADDRESS_WHY_BYTES])
{
	const struct model *model = replica_model(service->config.replica);
	uint8_t bytes[IP_BYTES_MAX];
	const Pxe__Place *place =
		model_place(model, bytes, ip_write(service->slot[number].ip, bytes));
	const Pxe__Member *holder = place == NULL ? NULL : model_member(model, place->holder);
	if (service->closing)
		return service->config.additional[0] == '\0'
			       ? "this node is stopping"
			       : "this node stops serving its interface";
	if (place == NULL)
		return "it is no longer a service address";
	if (service->lack[0] == '\0' && !service->link.is_up)
		return "the interface has no link";
	if (hold_is_deaf(&service->hold, &service->input))
		return "this node has no quorum, and receives nothing on the interface";
	if ((service->barred_slots & 1u << number) != 0)
		return "machines would not reach it on this node";
	if (service->hold.slot[number].outranked)
		return "another node has priority for it";
	if (service->input.place[number].mine)
		return service->input.may_hold ? "this node could not renew it in time"
					       : "this node cannot own service addresses now";
	snprintf(ret_text, ADDRESS_WHY_BYTES, "it is assigned to %s",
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
	slot->ip = ip_read(hold->ip, hold->ip_bytes);
	slot->held = true;
	service->taken++;
	if (service->config.on_held != NULL)
		service->config.on_held(service->config.ctx, slot->ip);
	if (hold->rank != HOLD_RANK_ENTITLED)
		events_printf(service->config.events, PXE__EVENT_KIND__EVENT_SERVICE_HELD, slot->ip,
			"without quorum: no other node answers for it");
	else if (service->input.place[number].taken)
		events_printf(service->config.events, PXE__EVENT_KIND__EVENT_SERVICE_HELD, slot->ip,
			"again");
	else
		events_printf(service->config.events, PXE__EVENT_KIND__EVENT_SERVICE_HELD, slot->ip,
			"%llu ms after it was assigned to this node", (unsigned long long)took_ms);
}

static void on_left(struct address_service *service, unsigned number)
{
	struct address_slot *slot = &service->slot[number];
	char why[ADDRESS_WHY_BYTES];
	bool moved = !service->input.place[number].mine || service->hold.slot[number].outranked;
	slot->held = false;
	bool has_clients = service->config.on_left(service->config.ctx, slot->ip, moved);
	uint8_t ip[IP_BYTES_MAX];
	/* No node will have a removed address again, so this kernel must reset its clients. */
	if (has_clients && !service->closing &&
		model_place(replica_model(service->config.replica), ip, ip_write(slot->ip, ip)) ==
			NULL &&
		address_netlink_put(service->netlink, slot->ip, ADDRESS_LINGER_S) == 0)
		address_neighbour_announce(service->neighbour, slot->ip, false);
	events_printf(service->config.events, PXE__EVENT_KIND__EVENT_SERVICE_LEFT, slot->ip, "%s",
		why_left(service, number, why));
}

/* Of this node's own doing; what an earlier life left is not `held`. */
static void address_effect_note_changes(struct address_service *service)
{
	uint32_t slots = hold_slots(&service->hold);
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		bool is_held = (slots & (1u << i)) != 0;
		if (!is_held && service->slot[i].held)
			on_left(service, i);
		else if (is_held && !service->slot[i].held &&
			 service->hold.slot[i].state == HOLD_HELD &&
			 service->hold.slot[i].announces > 0)
			on_held(service,
				i); /* only now do the clients' replies come to this node */
		address_conflict_watch(service, i);
	}
}

/* ---- can this machine hold any? */

static bool can_hold_any(const struct address_service *service)
{
	return service->lack[0] == '\0' && service->link.is_up && service->input.may_hold &&
	       service->silent_ms != UINT64_MAX && !service->closing &&
	       address_now_ms() >= service->broken_until_ms;
}

void address_set_barred(struct address_service *service, uint32_t slots)
{
	service->barred_slots = slots;
}

uint32_t address_held_slots(const struct address_service *service)
{
	if (service == NULL)
		return 0;
	return hold_input_told(replica_model(service->config.replica), service->looked_serial,
		hold_slots(&service->hold));
}

static bool is_behind(const struct address_service *service)
{
	return service->listed_count > 0 && hold_is_behind(&service->hold, address_now_ms());
}

/* The others wait for our word that an address is free: at once. */
static void tell_others(struct address_service *service)
{
	uint32_t slots = address_held_slots(service);
	bool can_hold = can_hold_any(service), behind = is_behind(service);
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

/* ---- a look */

static void take_input(struct address_service *service)
{
	struct replica_view view;
	uint64_t before_ms = address_now_ms(); /* see hold_input_of() */
	replica_get_view(service->config.replica, &view);
	hold_input_of(replica_model(service->config.replica), &view, service->config.additional,
		&service->input);
	uint32_t slots =
		model_slots_on(replica_model(service->config.replica), service->config.additional);
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++)
		if ((slots >> i & 1) == 0)
			service->input.place[i] = (struct hold_place){.ip_bytes = 0};
	service->input.now_ms = before_ms;
	service->input.barred_slots = service->barred_slots;
	service->input.silent_ms = service->silent_ms;
	service->looked_serial = model_place_serial(replica_model(service->config.replica));
}

static void on_timer(uv_timer_t *timer);

static void set_timer(struct address_service *service)
{
	uint64_t next_ms =
		replica_is_idle(service->config.replica) ? REPLICA_IDLE_TICK_MS : ADDRESS_TICK_MS;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		enum hold_state state = service->hold.slot[i].state;
		if (state == HOLD_WAITING || state == HOLD_PROBING)
			next_ms = ADDRESS_BUSY_MS;
	}
	if (service->closing || (service->listed_count == 0 && address_held_slots(service) == 0))
		uv_timer_stop(&service->timer);
	else
		timer_grid_start(&service->timer, on_timer, next_ms);
}

static void look(struct address_service *service)
{
	struct hold_effect effects[HOLD_EFFECTS_MAX];
	bool again = true;
	assert(service != NULL);
	address_link_refresh(service);
	for (unsigned round = 0; round < ADDRESS_ROUNDS && again; round++) {
		take_input(service);
		address_link_follow_list(service);
		address_link_step_macs(service);
		service->input.may_hold = can_hold_any(service);
		size_t count = hold_step(&service->hold, &service->input, effects);
		again = false;
		for (size_t i = 0; i < count; i++)
			again = address_effect_run(service, &effects[i]) || again;
		address_effect_note_changes(service);
	}
	tell_others(service);
}

static void on_timer(uv_timer_t *timer)
{
	struct address_service *service = timer->data;
	look(service);
	set_timer(service);
}

static void on_probe(
	void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES], const struct hold_claim *claim)
{
	struct address_service *service = ctx;
	if (address_conflict_on_probe(service, ip, mac, claim))
		uv_timer_start(&service->timer, on_timer, 0, ADDRESS_TICK_MS);
}

void address_on_record(struct address_service *service, const uint8_t *key, size_t key_bytes)
{
	assert(service != NULL);
	if (key_bytes > 0 && key[0] != RECORD_PLACE && key[0] != RECORD_MEMBER &&
		key[0] != RECORD_SUBNET)
		return;
	uv_timer_start(&service->timer, on_timer, 0, ADDRESS_TICK_MS);
}

uint64_t address_taken(const struct address_service *service)
{
	return service->taken;
}

void address_fill_status(struct address_service *service, Pxe__PeerStatus *status)
{
	if (service == NULL)
		return;
	status->held_slots = address_held_slots(service);
	status->can_hold = can_hold_any(service);
	status->behind = is_behind(service);
	status->unfiltered = service->unfiltered;
	status->link_silent = service->listed_count > 0 && service->silent_ms == UINT64_MAX &&
			      address_now_ms() - service->link_since_ms >= ADDRESS_SILENT_MS;
	if (status->link_silent ||
		(service->listed_count > 0 &&
			(service->lack[0] != '\0' || address_now_ms() < service->broken_until_ms)))
		status->conditions |= CONDITION_BIT(NO_SERVICE_ADDRESS);
	status->service_mac_lack = address_macs_lack(service->macs);
	if (service->link.has_mac)
		status->link_mac = (ProtobufCBinaryData){ARP_MAC_BYTES, service->link.mac};
}

/* ---- opening and closing */

static void open_edge(struct address_service *service)
{
	struct address_neighbour_config neighbour = {.loop = service->config.loop,
		.interface = service->interface,
		.ctx = service,
		.on_claim = address_conflict_on_claim,
		.on_probe = on_probe};
	int result = address_netlink_open(service->interface, &service->netlink);
	/* The kernel checks the permission first, so removing an address that no host has tests it. */
	if (result == 0)
		result = address_netlink_remove(service->netlink, 0);
	if (result == -EPERM || result == -EACCES) {
		snprintf(service->lack, sizeof service->lack,
			"this node cannot own service addresses: pxed lacks CAP_NET_ADMIN. Add it "
			"to AmbientCapabilities of the pxecluster unit (the packaged unit has "
			"it), then run systemctl daemon-reload and restart pxecluster");
		return;
	}
	if (result == 0)
		result = address_neighbour_open(&neighbour, &service->neighbour);
	if (result == 0)
		service->macs = address_macs_new(service->interface, service->table,
			service->config.data_dir, service->config.replica);
	if (result < 0)
		snprintf(service->lack, sizeof service->lack,
			"this node cannot own service addresses on %s: %s. They require an "
			"Ethernet interface and CAP_NET_RAW",
			service->interface, strerror(-result));
}

/* What an earlier life left, which the kernel keeps for a second yet: at once, before anybody is
 * served from there. The first answers of a transfer that began on it would be the last ones: the
 * others, who may be given the address next, do not hear of it from a node that has no peers yet.
 */
static void clear(struct address_service *service)
{
	take_input(service);
	address_link_search(service);
	uint32_t slots = hold_slots(&service->hold);
	bool is_any = false;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &service->input.place[i];
		is_any = is_any || place->ip_bytes > 0;
		struct hold_effect effect = {
			.op = HOLD_REMOVE, .slot = i, .ip_bytes = place->ip_bytes};
		memcpy(effect.ip, place->ip, sizeof effect.ip);
		if ((slots & (1u << i)) != 0)
			(void)address_effect_remove(service, &effect);
	}
	/* With addresses, the first look makes the table anew. */
	if (!is_any && service->lack[0] == '\0' && address_filter_handle(service->table) != 0)
		address_link_set_filter(service);
}

struct address_service *address_open(const struct address_config *config)
{
	assert(config->loop != NULL && config->replica != NULL && config->events != NULL &&
		config->interface != NULL);
	struct address_service *service = mem_calloc(1, sizeof *service);
	service->config = *config;
	service->config.interface = NULL; /* not ours */
	snprintf(service->interface, sizeof service->interface, "%s", config->interface);
	snprintf(service->table, sizeof service->table, "pxecluster%s%s",
		config->additional[0] != '\0' ? "-" : "", config->additional);
	service->opened_ms = service->link_since_ms = address_now_ms();
	service->looked_serial = UINT64_MAX;
	service->traffic.fd = -1;
	service->link.is_up = true; /* else its loss is told first of all */
	open_edge(service);
	clear(service);
	uv_timer_init(config->loop, &service->timer);
	service->timer.data = service;
	uv_timer_start(&service->timer, on_timer, 0, ADDRESS_TICK_MS);
	return service;
}

void address_close(struct address_service *service)
{
	if (service == NULL)
		return;
	service->closing = true;
	look(service);
	uv_timer_stop(&service->timer);
	if (service->link.index == 0 &&
		service->listed_count > 0) /* no client is left to protect */
		(void)address_filter_set(service->table, NULL, 0, 0, 0, 0);
	address_macs_free(service->macs);
	if (service->traffic.fd >= 0)
		close(service->traffic.fd);
	address_neighbour_close(service->neighbour);
	address_netlink_close(service->netlink);
	handles_close(free, service, &service->timer, NULL);
}

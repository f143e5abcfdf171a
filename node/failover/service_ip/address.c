#include "node/failover/service_ip/address_impl.h"

#include "node/failover/service_ip/address_filter.h"
#include "node/failover/service_ip/hold_input.h"
#include "proto/base/mem.h"
#include "store/model/state/record.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define ADDRESS_TICK_MS   50u
#define ADDRESS_BUSY_MS   10u   /* while an address is waited for */
#define ADDRESS_SILENT_MS 3000u /* without a frame on a new link: its port does not forward */
#define ADDRESS_ROUNDS    4u    /* what an ADD leads to is not to wait for the next tick */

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
	if (service->link.index == 0 &&
		service->listed_count > 0) /* no client is left to protect */
		(void)address_filter_set(service->table, NULL, 0, 0, 0, 0);
	address_macs_free(service->macs);
	address_traffic_fini(&service->traffic);
	address_neighbour_close(service->neighbour);
	address_netlink_close(service->netlink);
	uv_close((uv_handle_t *)&service->timer, on_closed);
}

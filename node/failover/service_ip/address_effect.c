/* Carries out the effects of hold_step(), and reports addresses that this node acquired or released. */
#include "node/failover/service_ip/address_impl.h"

#include "node/events/events_printf.h"
#include "node/log/log.h"
#include "proto/base/text.h"
#include "proto/diag/codes/network.h"

#include <stdio.h>
#include <string.h>

#define ADDRESS_TAKEN_MS    2000u
#define ADDRESS_LINGER_S    5u /* longer than node/failover/reset probes for a removed address */
#define ADDRESS_REFUSED_MAX 3u /* in a row, HOLD_RENEW_MS apart: the kernel may lack memory */
#define ADDRESS_BROKEN_MS   60000u /* then the interface is left alone so long */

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
bool address_effect_remove(struct address_service *service, const struct hold_effect *effect)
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
bool address_effect_run(struct address_service *service, const struct hold_effect *effect)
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
		return service->input.fresh_age_ms > HOLD_FRESH_MS
			       ? "this node has no quorum"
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
void address_effect_note_changes(struct address_service *service)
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

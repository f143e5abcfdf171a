#include "node/daemon/daemon_lease.h"

#include "node/daemon/daemon_impl.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/machine/match_facts.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/state/levels.h"

#include <string.h>

#define LEASES_AT_ONCE 64

bool daemon_lease_is_due(
	const struct lease *lease, const struct nfs_reader *reader, uint64_t now_ms)
{
	uint64_t time_ms = lease->expires_ms - lease->started_ms;
	uint64_t read_ms = (uint64_t)reader->read_s * 1000;
	uint64_t last_ms = time_ms / (reader->here_s != 0 ? 4 : 8);
	Pxe__LeaseState state = lease_state_at(lease, now_ms);
	bool ends = state == PXE__LEASE_STATE__LEASE_BOUND &&
		    now_ms >= lease->expires_ms - last_ms && read_ms >= lease->started_ms;
	bool is_over = state == PXE__LEASE_STATE__LEASE_GRACE && read_ms >= lease->expires_ms;

	return (ends || is_over) && lease->since_ms != 0 && lease->released_ms == 0 &&
	       now_ms >= (uint64_t)reader->renewed_s * 1000 + time_ms / 32;
}

/* The addresses may be another server's by now. */
static bool is_served(const struct model *model, const struct lease *lease)
{
	const Pxe__Subnet *subnet = model_subnet(model, lease->subnet);

	return subnet != NULL && model_dhcp_mode(model, subnet) == PXE__DHCP_MODE__DHCP_ON;
}

/* Did it read at a service address that is this node's for sure? */
static bool is_ours(const struct daemon *daemon, const struct nfs_reader *reader)
{
	const struct model *model = replica_model(daemon->replica);
	ipaddr ip = reader->here_s != 0
			    ? reader->here_ip
			    : model_service_ip_on(model, model_interface_of(model, reader->ip),
				      ip_is6(reader->ip));
	uint8_t bytes[IP_BYTES_MAX];
	const Pxe__Place *place = model_place(model, bytes, ip_write(ip, bytes));

	return place != NULL && place->holder == daemon->conf.id && place->taken &&
	       (daemon_interfaces_held_slots(daemon) & (1u << place->slot)) != 0;
}

static void on_renewed(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct daemon *daemon = ctx;

	(void)outcome; /* what was refused runs out, as it does for who asks itself */
	(void)result;
	daemon->renewals--;
}

/* What groups match by is as the machine said it last. */
static void describe(const struct model *model, struct lease *lease, Pxe__ClientInfo *ret_who)
{
	const Pxe__Machine *machine = model_machine_seen(model, lease->mac, lease->mac_len);

	pxe__client_info__init(ret_who);
	ret_who->client = (ProtobufCBinaryData){lease->client_len, lease->client};
	ret_who->mac = (ProtobufCBinaryData){lease->mac_len, lease->mac};
	if (lease->client_len > 1 && lease->client[0] == MODEL_BY_CLIENT_ID) {
		ret_who->client_id =
			(ProtobufCBinaryData){lease->client_len - 1u, lease->client + 1};
	}
	match_facts_complete(ret_who, machine, ip_is6(lease->ip));
}

static bool renew(struct daemon *daemon, struct lease *lease)
{
	Pxe__Bind bind = PXE__BIND__INIT;
	const struct model *model = replica_model(daemon->replica);
	const Pxe__Subnet *subnet = model_subnet(model, lease->subnet);
	Pxe__ClientInfo who;
	uint32_t usual_s, was_s;
	uint8_t ip[IP_BYTES_MAX];

	describe(model, lease, &who);
	bind.who = &who;
	bind.subnet = lease->subnet;
	bind.ip = msg_ip_field(lease->ip, ip);
	/* As long as usual; or as it was, if the machine had asked for more. */
	usual_s = model_lease_time_s(
		model, subnet, model_client_of(model, subnet, &who), lease->ip, 0);
	was_s = (uint32_t)((lease->expires_ms - lease->started_ms) / 1000);
	bind.lease_s = was_s > usual_s ? was_s : usual_s;
	return replica_propose_op(daemon->replica, &bind.base, on_renewed, daemon);
}

/* A lease that the servers retain has not ended for a machine that still reads its root [R11]. */
static bool find_lease(
	const struct model *model, ipaddr ip, uint64_t now_ms, struct lease *ret_lease)
{
	if (!model_lease_of_ip(model, ip, ret_lease)) {
		if (!model_retained_lease_of_ip(model, ip, ret_lease) || ret_lease->client_len == 0)
			return false;
		ret_lease->state = PXE__LEASE_STATE__LEASE_BOUND;
		ret_lease->released_ms = 0;
	}
	if (ret_lease->promised_ms < now_ms &&
		model_lease_state(model, ret_lease, now_ms) == PXE__LEASE_STATE__LEASE_GRACE)
		ret_lease->promised_ms = now_ms;
	return true;
}

/* Is the committed lease of the address in its last quarter, or may it be? */
static bool find_ending_lease(const struct daemon *daemon, const struct replica_view *view,
	ipaddr ip, struct lease *ret_lease)
{
	if (!model_lease_of_ip(replica_model(daemon->replica), ip, ret_lease) ||
		ret_lease->since_ms == 0 || ret_lease->released_ms != 0)
		return false;
	const uint64_t quarter_ms = (ret_lease->expires_ms - ret_lease->started_ms) / 4;

	return !view->time_known ||
	       replica_now_ms(daemon->replica) + quarter_ms >= ret_lease->expires_ms;
}

/* Without a quorum, the node's journal records the renewals. */
static void renew_in_journal(struct daemon *daemon, const struct replica_view *view,
	const struct nfs_reader *list, size_t count)
{
	const struct model *model = replica_model(daemon->replica);
	unsigned renewals = 0;

	for (size_t i = 0; i < count && renewals < LEASES_AT_ONCE; i++) {
		Pxe__ClientInfo who;
		struct lease lease;

		if (!list[i].has_read)
			continue;
		const bool ends = find_ending_lease(daemon, view, list[i].ip, &lease) &&
				  is_served(model, &lease);

		if (ends)
			describe(model, &lease, &who);
		if (!dhcp_service_extend(
			    dhcp_server_service(daemon->dhcp), list[i].ip, ends ? &who : NULL))
			continue;
		renewals++;
		nfs_readers_set_renewed(daemon->readers, list[i].ip);
	}
}

void daemon_lease_renew(struct daemon *daemon, const struct replica_view *view,
	const struct nfs_reader *list, size_t count)
{
	const struct model *model = replica_model(daemon->replica);
	uint64_t now_ms = replica_now_ms(daemon->replica);
	ipaddr renewed = 0; /* its versions follow each other */
	struct lease lease;

	if (!view->has_quorum && !daemon->stopping && daemon->dhcp != NULL)
		renew_in_journal(daemon, view, list, count);
	if (!view->has_quorum || !view->fresh || replica_is_suspended(view) || daemon->stopping ||
		daemon->renewals > 0)
		return;
	for (size_t i = 0; i < count && daemon->renewals < LEASES_AT_ONCE; i++) {
		if (list[i].ip == renewed || !find_lease(model, list[i].ip, now_ms, &lease) ||
			!daemon_lease_is_due(&lease, &list[i], now_ms) ||
			!is_served(model, &lease) || !is_ours(daemon, &list[i]))
			continue;
		if (!renew(daemon, &lease))
			return;
		daemon->renewals++;
		renewed = list[i].ip;
		nfs_readers_set_renewed(daemon->readers, renewed);
	}
}

#include "node/manage/admin/review/admin_probe.h"

#include "node/lease/dhcp/dhcp_probe.h"
#include "node/manage/admin/review/admin_foreign.h"
#include "proto/base/array.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_settings.h"
#include "proto/value/edit_message.h"
#include "store/model/apply/tentative.h"
#include "store/model/host/put_choose.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/host_of.h"
#include "store/plan/plan.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PROBE_ROUNDS_MAX  16
#define PROBE_ROUND_IPS   1024
#define PROBE_SPARE_IPS   16 /* for each chosen address; it doubles with each round */
#define PROBE_PENDING_IPS 4  /* for each pending request, which may have to skip devices too */
#define PROBE_SCAN_IPS    4096
/* A large site file is many requests. One with this many hosts uses the results of earlier ones. */
#define PROBE_BULK_HOSTS 32
#define PROBE_KEPT_MS    5000
#define PROBE_TYPED_IPS                                                                            \
	256 /* a request with more new reservations imports a site, and is not probed */

struct probe_result {
	ipaddr ip;
	uint64_t at_ms;
	bool is_used, is_listed;
	uint8_t mac[ARP_MAC_BYTES];
};

struct probe_link {
	char interface[MODEL_NAME_MAX + 1];
	bool is6;
	ipaddr sender_ip;
	struct dhcp_probe *probe; /* NULL: the socket could not be opened */
};

struct admin_probes {
	struct probe_link *links;
	struct probe_result **results, **answered; /* the latter were in use at some time */
	size_t link_count, result_count, answered_count, waiting_count;
	struct hash_table by_ip;
	struct dhcp_probe_counts counts;
	uint64_t used_ms;
};

/* One pass of a request. */
struct probe_round {
	struct admin *admin;
	struct admin_client client;
	struct probe_target {
		ipaddr ip; /* first, for ip_compare() */
		struct dhcp_probe *probe;
	} * targets;
	size_t count;
};

/* ---- sockets and results */

/* Returns the interface on which this node can probe the address, or NULL. */
static const char *interface_for(const struct admin *admin, const struct model *model, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const Pxe__Member *self = model_member(model, admin->config.self);
	const char *interface = admin->config.interface;

	if (subnet == NULL || self == NULL || interface == NULL || interface[0] == '\0' ||
		!toggle_is_on(model_settings(model)->probe, DEFAULT_PROBE))
		return NULL;
	if (subnet->interface[0] != '\0')
		return self->role == PXE__MEMBER_ROLE__MEMBER_FULL ? subnet->interface : NULL;
	const Pxe__Subnet *own = ip_is6(ip) ? model_own_subnet6(model, self, "")
					    : model_subnet_of(model, msg_ip_get(self->serve_ip));

	return model_is_same_link(own, subnet) ? interface : NULL;
}

static struct probe_result *find_result(
	const struct admin_probes *probes, ipaddr ip, uint64_t since_ms)
{
	struct probe_result *result;
	size_t cursor = 0;

	while (probes != NULL &&
		(result = hash_table_next(&probes->by_ip, ip_hash(ip), &cursor)) != NULL)
		if (result->ip == ip && result->at_ms >= since_ms)
			return result;
	return NULL;
}

static void store_result(
	struct admin_probes *probes, ipaddr ip, const uint8_t *mac, uint64_t now_ms)
{
	struct probe_result *result = find_result(probes, ip, 0);

	if (result == NULL) {
		result = mem_calloc(1, sizeof *result);
		result->ip = ip;
		hash_table_put(&probes->by_ip, ip_hash(ip), result);
		ARRAY_PUSH(probes->results, probes->result_count, result);
	}
	probes->used_ms = result->at_ms = now_ms;
	result->is_used = mac != NULL;
	if (mac == NULL)
		return;
	memcpy(result->mac, mac, sizeof result->mac);
	if (!result->is_listed)
		ARRAY_PUSH(probes->answered, probes->answered_count, result);
	result->is_listed = true;
}

static void on_probe_ended(void *ctx, uint64_t ticket, ipaddr ip, const uint8_t *mac)
{
	struct admin *admin = ctx;
	struct admin_pending *pending = (struct admin_pending *)(uintptr_t)ticket;

	store_result(admin->probes, ip, mac, uv_now(admin->config.loop));
	if (--pending->number > 0)
		return;
	admin->probes->waiting_count--;
	if (admin_is_left_behind(admin))
		admin_reply_no_quorum(&pending->client);
	else
		pending->handler(admin, &pending->client, pending->request);
	admin_pending_free(pending);
}

static void ignore_sender(void *ctx, ipaddr ip)
{
	(void)ctx;
	(void)ip;
}

static struct dhcp_probe *open_link(
	struct admin *admin, const char *interface, bool is6, ipaddr sender_ip)
{
	if (admin->probes == NULL)
		admin->probes = mem_calloc(1, sizeof *admin->probes);
	struct admin_probes *probes = admin->probes;
	struct probe_link link = {.is6 = is6, .sender_ip = sender_ip};
	const struct dhcp_probe_config config = {.loop = admin->config.loop,
		.interface = interface,
		.is6 = is6,
		.sender_ip = sender_ip,
		.counts = &probes->counts,
		.ctx = admin,
		.on_sender = ignore_sender,
		.on_verdict = on_probe_ended};

	for (size_t i = 0; i < probes->link_count; i++)
		if (probes->links[i].is6 == is6 && probes->links[i].sender_ip == sender_ip &&
			strcmp(probes->links[i].interface, interface) == 0)
			return probes->links[i].probe;
	snprintf(link.interface, sizeof link.interface, "%s", interface);
	if (dhcp_probe_open(&config, &link.probe) != 0)
		link.probe = NULL;
	ARRAY_PUSH(probes->links, probes->link_count, link);
	return link.probe;
}

void admin_probe_close(struct admin *admin)
{
	struct admin_probes *probes = admin->probes;

	if (probes == NULL)
		return;
	for (size_t i = 0; i < probes->link_count; i++)
		dhcp_probe_close(probes->links[i].probe);
	for (size_t i = 0; i < probes->result_count; i++)
		free(probes->results[i]);
	hash_table_fini(&probes->by_ip);
	free(probes->answered);
	free(probes->results);
	free(probes->links);
	free(probes);
	admin->probes = NULL;
}

void admin_probe_tick(struct admin *admin, uint64_t now_ms)
{
	if (admin->probes != NULL && admin->probes->waiting_count == 0 &&
		now_ms > admin->probes->used_ms + PROBE_KEPT_MS)
		admin_probe_close(admin);
}

/* ---- rounds */

static struct probe_round begin_round(const struct admin_client *client, uint64_t max_age_ms)
{
	struct probe_round round = {.admin = client->door->admin, .client = *client};
	const uint64_t now_ms = uv_now(round.admin->config.loop);

	if (client->probe_rounds == 0)
		round.client.probe_since_ms = now_ms - MIN(now_ms, max_age_ms);
	return round;
}

/* It skips an address that has a result, or that this node cannot probe. */
static void add_target_from(
	struct probe_round *round, const struct model *model, ipaddr ip, ipaddr sender_ip)
{
	const char *interface = interface_for(round->admin, model, ip);

	if (interface == NULL || round->count == PROBE_ROUND_IPS ||
		find_result(round->admin->probes, ip, round->client.probe_since_ms) != NULL)
		return;
	const struct probe_target target = {
		ip, open_link(round->admin, interface, ip_is6(ip), sender_ip)};

	if (target.probe != NULL)
		ARRAY_PUSH(round->targets, round->count, target);
}

static void add_target(struct probe_round *round, const struct model *model, ipaddr ip)
{
	add_target_from(round, model, ip, 0);
}

/* Returns false if no probe could be sent because the links are down. */
static bool send_round(
	struct probe_round *round, const Pxe__AdminRequest *request, admin_handler *handler)
{
	struct admin *admin = round->admin;
	struct admin_pending *pending = admin_pending_new(&round->client, ADMIN_PENDING_PROBE);
	const uint64_t full = admin->probes->counts.full;

	if (pending == NULL)
		return true;
	pending->request = msg_copy(&request->base);
	for (size_t i = 0; i < round->count; i++)
		pending->number += dhcp_probe_ask(
			round->targets[i].probe, round->targets[i].ip, (uintptr_t)pending);
	if (pending->number == 0) {
		admin_pending_free(pending);
		if (admin->probes->counts.full != full)
			admin_reply_busy(&round->client, "this node is probing many addresses");
		return admin->probes->counts.full != full;
	}
	pending->handler = handler;
	pending->client.probe_rounds++;
	admin->probes->waiting_count++;
	return true;
}

/* Returns true if the request waits, or was refused. */
static bool end_round(
	struct probe_round *round, const Pxe__AdminRequest *request, admin_handler *handler)
{
	const bool gives_up = round->count > 0 && round->client.probe_rounds == PROBE_ROUNDS_MAX;

	if (gives_up)
		admin_reply_as(&round->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			CODE(pool_full__quarantine),
			"devices answer for all pool addresses above %s",
			TEXT_IP(round->targets[0].ip));
	const bool is_handled =
		gives_up || (round->count > 0 && send_round(round, request, handler));

	free(round->targets);
	return is_handled;
}

/* ---- automatic addresses */

static Pxe__Put *choosing_put(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_PUT && command->put->choose_ip &&
			       command->put->object_case == PXE__PUT__OBJECT_HOST
		       ? command->put
		       : NULL;
}

/* A leased address is chosen only for its own machine, which may answer with any of its cards. */
static bool needs_probe(const struct model *model, ipaddr ip)
{
	struct lease lease;

	return model_pool_of(model, ip) != NULL &&
	       (!model_lease_of_ip(model, ip, &lease) || lease.since_ms == 0);
}

/* A relay cannot be probed, but the records of the machines behind it have its address. */
static void list_relays(const struct model *model, const Pxe__Host *host, Pxe__Put *put)
{
	for (size_t i = 0; i < 2 * MIN(host->n_mac, RULE_MACS_MAX); i++) {
		const Pxe__Machine *card =
			model_machine_seen(model, host->mac[i / 2].data, host->mac[i / 2].len);
		const ipaddr ip =
			card == NULL ? 0 : msg_ip_get(i % 2 == 0 ? card->link_ip : card->link_ip6);

		if (needs_probe(model, ip))
			edit_append_ip(&put->used_ip, &put->n_used_ip, ip);
	}
}

/* A host does not answer its own probes. */
static void list_local(const struct model *model, Pxe__Put *put)
{
	struct ifaddrs *all;

	if (getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
		const int family = one->ifa_addr != NULL ? one->ifa_addr->sa_family : AF_UNSPEC;
		struct sockaddr_in *in4 = (void *)one->ifa_addr;
		struct sockaddr_in6 *in6 = (void *)one->ifa_addr;

		if (family != AF_INET && family != AF_INET6)
			continue;
		const ipaddr ip =
			family == AF_INET
				? ntohl(in4->sin_addr.s_addr)
				: msg_ip_get((ProtobufCBinaryData){16, in6->sin6_addr.s6_addr});

		if (needs_probe(model, ip))
			edit_append_ip(&put->used_ip, &put->n_used_ip, ip);
	}
	freeifaddrs(all);
}

static void list_used(
	const struct probe_round *round, const struct model *model, const Pxe__Changes *changes)
{
	const struct admin_probes *probes = round->admin->probes;
	Pxe__Put *carrier = NULL;

	for (size_t i = 0; i < changes->n_commands; i++) {
		Pxe__Put *put = choosing_put(changes->commands[i]);

		if (put == NULL)
			continue;
		edit_clear_bytes(&put->used_ip, &put->n_used_ip);
		carrier = carrier != NULL && changes->together ? carrier : put;
		list_relays(model, put->host, carrier);
		if (put == carrier && round->admin->config.interface != NULL)
			list_local(model, put);
		for (size_t k = 0; put == carrier && probes != NULL && k < probes->answered_count;
			k++) {
			const struct probe_result *result = probes->answered[k];

			if (result->is_used && result->at_ms >= round->client.probe_since_ms)
				edit_append_ip(&put->used_ip, &put->n_used_ip, result->ip);
		}
	}
}

/* Adds the addresses that the model chooses next, if devices or concurrent changes take the first. */
static void add_spares(struct probe_round *round, const struct model *model, size_t hosts)
{
	const size_t chosen = round->count;
	const size_t spares = (hosts * PROBE_SPARE_IPS << round->client.probe_rounds) +
			      PROBE_PENDING_IPS * round->admin->pending_count;
	const Pxe__Pool *previous = NULL;

	ARRAY_SORT(round->targets, round->count, ip_compare);
	for (size_t i = 0; i < chosen; i++) {
		const ipaddr lowest = round->targets[i].ip;
		const Pxe__Pool *pool = model_pool_of(model, lowest);
		const size_t end = MIN(round->count + spares, PROBE_ROUND_IPS);
		const bool is_fallback = model_block_of(model, lowest) != NULL;

		for (ipaddr ip = lowest - 1;
			pool != previous && round->count < end &&
			ip >= msg_ip_get(pool->first_ip) && lowest - ip < PROBE_SCAN_IPS;
			ip--)
			if (is_fallback ? model_block_of(model, ip) != NULL
					: model_is_free(model, ip))
				add_target(round, model, ip);
		previous = pool;
	}
}

static void add_chosen(
	struct probe_round *round, const struct model *model, Pxe__Changes set, size_t hosts)
{
	const Pxe__Host **before = mem_calloc(set.n_commands, sizeof(Pxe__Host *));
	struct tentative tentative;
	struct model_result result;

	for (size_t i = 0; i < set.n_commands; i++)
		if (choosing_put(set.commands[i]) != NULL)
			before[i] = model_host(model, set.commands[i]->put->host->name);
	set.together = true;
	set.if_revision = 0;
	Pxe__Plan *plan = plan_make(tentative_begin(&tentative, model), &set, NULL, &result);

	for (size_t i = 0; i < plan->n_steps && result.verdict == PXE__VERDICT__VERDICT_OK; i++) {
		const ipaddr ip = msg_ip_get(plan->steps[i]->chosen_ip);

		if (needs_probe(model, ip) &&
			(before[i] == NULL || !msg_host_has_ip(before[i], ip)))
			add_target(round, model, ip);
	}
	add_spares(round, model, hosts);
	tentative_revert(&tentative);
	pxe__plan__free_unpacked(plan, NULL);
	free(before);
}

bool admin_probe_defers(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, const Pxe__Changes *changes)
{
	size_t hosts = 0;

	for (size_t i = 0; i < changes->n_commands; i++)
		hosts += choosing_put(changes->commands[i]) != NULL;
	if (hosts == 0 || model_settings(model) == NULL)
		return false;
	struct probe_round round =
		begin_round(client, hosts >= PROBE_BULK_HOSTS ? PROBE_KEPT_MS : 0);

	list_used(&round, model, changes);
	add_chosen(&round, model, *changes, hosts);
	return end_round(&round, request, handler);
}

void admin_probe_warn(const struct admin *admin, const struct model *model, const Pxe__Host *host,
	ipaddr ip, bool names_subnet, const struct warning_check *check)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);

	if (subnet == NULL)
		return;
	const Pxe__Subnet *other = names_subnet ? NULL : put_choose_other_subnet(model, host);
	const Pxe__Pool *excluding = put_choose_excluding_pool(model, host, ip);
	const Pxe__Subnet *link = names_subnet ? NULL : put_choose_missed_link(model, host);

	if (excluding != NULL)
		warning_add(check, WARNING_ADDRESS_IN_POOL, "ip", 0, CODE(pool_restricted__auto),
			"no pool that admits host %s has a free address, so it has one of pool %s, which is for other machines",
			host->name, excluding->name);
	if (link != NULL)
		warning_add(check, WARNING_SUBNET_ASSUMED, "ip", 0, CODE_ONLY(address_off_link),
			"host %s was last seen in subnet %s, where no pool has a free address. It gets %s only after you move it to subnet %s",
			host->name, link->name, TEXT_IP(ip), subnet->name);
	if (other != NULL)
		warning_add(check, WARNING_SUBNET_ASSUMED, "ip", 0, CODE(subnet_assumed),
			"the link of host %s is not known: its address is in subnet %s, and would not work in subnet %s",
			host->name, subnet->name, other->name);
	if (needs_probe(model, ip) && interface_for(admin, model, ip) == NULL)
		warning_add(check, WARNING_ADDRESS_IN_POOL, "ip", 0, CODE(address_unprobed),
			"the address was not probed, because this node is not on the link of subnet %s, or probes are off",
			subnet->name);
}

/* ---- addresses that the operator has chosen */

/* A cluster whose DHCP is off may be waiting beside the old server, and sends nothing for a mere warning. */
static void add_reserved(struct probe_round *round, const struct model *model, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);

	if (interface_for(round->admin, model, ip) == NULL || msg_subnet_has_gateway(subnet, ip) ||
		(model_dhcp_mode(model, subnet) == PXE__DHCP_MODE__DHCP_OFF &&
			subnet->addressing != PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC))
		return;
	const ipaddr own_ip = msg_member_ip_on(
		model_member(model, round->admin->config.self), subnet->interface, false);

	if (ip_is6(ip))
		add_target(round, model, ip);
	else if (own_ip != 0 && own_ip != ip)
		add_target_from(round, model, ip, own_ip);
}

/* A warning is worth only one round. A fenced node would refuse the request after it. */
static bool may_probe_to_warn(const struct admin_client *client, const struct model *model)
{
	return client->probe_rounds == 0 && model_settings(model) != NULL &&
	       !admin_is_left_behind(client->door->admin);
}

static size_t list_new_ips(
	const struct model *model, const Pxe__Changes *changes, ipaddr ret_ips[PROBE_TYPED_IPS])
{
	size_t count = 0;

	for (size_t i = 0; i < changes->n_commands; i++) {
		const Pxe__Command *command = changes->commands[i];

		if (command->op_case != PXE__COMMAND__OP_PUT ||
			command->put->object_case != PXE__PUT__OBJECT_HOST)
			continue;
		const Pxe__Host *before = model_host(model, command->put->host->name);
		ipaddr ip;

		for (size_t k = 0; (ip = msg_host_ip(command->put->host, k)) != 0; k++) {
			if (before != NULL && msg_host_has_ip(before, ip))
				continue;
			if (count == PROBE_TYPED_IPS)
				return 0;
			ret_ips[count++] = ip;
		}
	}
	return count;
}

bool admin_probe_defers_review(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, const Pxe__Changes *changes)
{
	ipaddr ips[PROBE_TYPED_IPS];
	const size_t count =
		may_probe_to_warn(client, model) ? list_new_ips(model, changes, ips) : 0;
	Pxe__Changes set = *changes;
	struct tentative tentative;
	struct model_result result;

	if (admin_foreign_defers(client, request, handler, model, changes))
		return true;
	if (count == 0)
		return false;
	/* A commit by pxectl follows its trial or plan, and need not wait for the same probes again. */
	const bool is_first = request->body_case == PXE__ADMIN_REQUEST__BODY_TRIAL ||
			      request->body_case == PXE__ADMIN_REQUEST__BODY_HOSTS_CHANGE ||
			      admin_warnings_for(client).is_for_web;
	struct probe_round round = begin_round(client, is_first ? 0 : PROBE_KEPT_MS / 2);

	/* The same changes may add the subnet. */
	set.together = true;
	set.if_revision = 0;
	pxe__plan__free_unpacked(
		plan_make(tentative_begin(&tentative, model), &set, NULL, &result), NULL);
	for (size_t i = 0; i < count; i++)
		add_reserved(&round, model, ips[i]);
	tentative_revert(&tentative);
	return end_round(&round, request, handler);
}

bool admin_probe_defers_reserved(const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *handler, ipaddr ip)
{
	const struct model *model = admin_model(client->door->admin);
	struct probe_round round = begin_round(client, 0);

	if (may_probe_to_warn(client, model))
		add_reserved(&round, model, ip);
	return end_round(&round, request, handler);
}

/* A client that has a lease of the address is reported as such, and the host gets the address after it. */
bool admin_probe_conflict(const struct admin *admin, const struct model *model,
	const Pxe__Host *host, ipaddr ip, struct diag *ret_why)
{
	const uint64_t now_ms = uv_now(admin->config.loop);
	struct probe_result *result =
		find_result(admin->probes, ip, now_ms - MIN(now_ms, PROBE_KEPT_MS));
	struct lease lease;

	if (result == NULL || !result->is_used)
		return false;
	const ProtobufCBinaryData mac = {sizeof result->mac, result->mac};
	const Pxe__Host *bound = model_bound_host_of_mac(model, mac.data, mac.len);

	if (msg_host_has_mac(host, &mac) ||
		(bound != NULL && strcmp(bound->name, host->name) == 0) ||
		(model_lease_of_ip(model, ip, &lease) && lease.mac_len == mac.len &&
			memcmp(lease.mac, mac.data, mac.len) == 0 &&
			lease_state_at(&lease, replica_now_ms(admin->config.replica)) ==
				PXE__LEASE_STATE__LEASE_BOUND))
		return false;
	diag_set(ret_why, CODE(address_conflict__reserved),
		"the reserved address %s is in use: the device %s answers for it", TEXT_IP(ip),
		TEXT_MAC(result->mac));
	return true;
}

/* ---- the address of a replaced card [P1] */

/* Returns true if the request waits, or was refused. Otherwise *ret_result borrows from the probes. */
static bool defers_address(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, ipaddr ip, Pxe__ProbeResult *ret_result)
{
	struct probe_round round = begin_round(client, 0);
	struct probe_result *result =
		find_result(round.admin->probes, ip, round.client.probe_since_ms);

	pxe__probe_result__init(ret_result);
	ret_result->is_probed = result != NULL;
	if (result != NULL && result->is_used)
		ret_result->mac = (ProtobufCBinaryData){sizeof result->mac, result->mac};
	add_target(&round, admin_model(round.admin), ip);
	return end_round(&round, request, handler);
}

void admin_on_probe(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	Pxe__ProbeResult result;

	(void)admin;
	if (!defers_address(
		    client, request, admin_on_probe, msg_ip_get(request->probe->ip), &result))
		admin_reply_body(client, &result.base);
}

static bool defers_release(
	const struct admin_client *client, const Pxe__AdminRequest *request, admin_handler *handler)
{
	struct admin *admin = client->door->admin;
	const ipaddr ip = msg_ip_get(request->change->command->release->ip);
	const Pxe__Host *host = model_host_of_ip(admin_model(admin), ip);
	Pxe__ProbeResult result;

	if (defers_address(client, request, handler, ip, &result))
		return true;
	if (result.mac.len == 0 || (host != NULL && msg_host_has_mac(host, &result.mac)))
		return false;
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT, CODE(address_conflict__running),
		"%s is still using %s", TEXT_MAC(result.mac.data), TEXT_IP(ip));
	return true;
}

bool admin_probe_defers_change(
	const struct admin_client *client, const Pxe__AdminRequest *request, admin_handler *handler)
{
	Pxe__Command *command = request->change->command;

	if (command->op_case == PXE__COMMAND__OP_RELEASE)
		return request->change->if_unused && defers_release(client, request, handler);
	const struct model *model = admin_model(client->door->admin);
	const Pxe__Changes changes = {.commands = &command, .n_commands = 1};

	return ((admin_warnings_for(client).is_for_web || !client->is_confirmed) &&
		       admin_probe_defers_review(client, request, handler, model, &changes)) ||
	       admin_probe_defers(client, request, handler, model, &changes);
}

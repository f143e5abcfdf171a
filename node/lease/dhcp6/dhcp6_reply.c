/* The order of options: identifiers, addresses, what the client boots, then the configured options
 * as far as there is room. */
#include "node/lease/dhcp6/dhcp6_reply.h"

#include "node/boot/boot_url.h"
#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "node/lease/dhcp6/dhcp6_options.h"
#include "proto/msg/msg_settings.h"
#include <stdio.h>
#include <string.h>

#define PREFERENCE_MAX   255 /* with less, UEFI waits 4 s for a better ADVERTISE */
#define REFRESH_MIN_S    600 /* RFC 9915 §21.23 */
#define DEPRECATED_MIN_S 30

void dhcp6_reply_server_duid(const struct model *model, uint8_t ret_duid[DHCP6_SERVER_DUID_BYTES])
{
	ProtobufCBinaryData id = model_settings(model)->cluster_id;
	memset(ret_duid, 0, DHCP6_SERVER_DUID_BYTES);
	ret_duid[1] = DHCP6_DUID_UUID;
	if (id.len == DHCP6_UUID_BYTES)
		memcpy(ret_duid + 2, id.data, id.len);
}

/* Clients listen on port 546 and relays on 547, whichever port they send from, unless a relay says
 * otherwise (RFC 8357). A reply to a frame is a frame to its sender: in a boot storm, resolving
 * each client's link-local address would overflow the kernel's neighbour table. */
static void address_reply(const struct dhcp_step *step, struct dhcp_reply *reply)
{
	const struct dhcp6_message *message = &dhcp6_step_request(step)->message;
	const struct dhcp_input *input = step->input;
	bool to_relay = message->relay_count > 0;
	reply->where = to_relay ? DHCP_TO_RELAY : DHCP_TO_ADDRESS;
	if (input->has_mac && (input->unicast || ip_is_link_local(input->source_ip)))
		reply->where = DHCP_TO_HARDWARE;
	reply->ip = input->source_ip;
	memcpy(reply->mac, input->mac, sizeof reply->mac);
	reply->port = to_relay ? DHCP6_SERVER_PORT : DHCP6_CLIENT_PORT;
	if (to_relay && input->source_port != 0 &&
		dhcp6_find(message->relays[0].options, DHCP6_RELAY_PORT, NULL))
		reply->port = input->source_port;
	reply->source_ip = input->unicast ? input->destination_ip : 0;
	reply->source_port = DHCP6_SERVER_PORT;
	reply->is_for_link = false;
	reply->wants_route = false;
	memcpy(reply->interface, input->interface, sizeof reply->interface);
}

static void begin(struct dhcp_step *step, enum dhcp6_type type, struct dhcp6_builder *builder)
{
	struct dhcp_reply *reply = &step->effects->reply;
	uint8_t duid[DHCP6_SERVER_DUID_BYTES];
	address_reply(step, reply);
	reply->type = (uint8_t)type;
	dhcp6_build_init(builder, reply->data, DHCP6_REPLY_MAX);
	dhcp6_build_reply(builder, &dhcp6_step_request(step)->message, type);
	dhcp6_reply_server_duid(step->view->model, duid);
	dhcp6_build_option(builder, DHCP6_SERVER_ID, duid, sizeof duid);
}

static bool finish(struct dhcp_step *step, struct dhcp6_builder *builder, enum dhcp_count sent)
{
	step->effects->reply.size = dhcp6_build_finish(builder);
	step->effects->has_reply = step->effects->reply.size > 0;
	dhcp_step_count(step, step->effects->has_reply ? sent : DHCP_COUNT_DROP_REPLY_LONG);
	return step->effects->has_reply;
}

/* ---- addresses */

/* Does the quorum know that the client has no right to the address [P4]? An isolated node may have
 * leased it, and so may a node that was lost before a recovery. */
static bool is_surely_not_clients(const struct dhcp_step *step, ipaddr ip)
{
	const struct model *model = step->view->model;
	return step->view->has_quorum && dhcp_step_is_confirmed(step) &&
	       !dhcp_step_is_unknown_time(step) && model_block_of(model, ip) == NULL &&
	       !model_is_on_hold(model, ip) && !dhcp_step_is_derived(step, ip) &&
	       model_reserved_ip(model, step->subnet, step->client) != ip;
}

/* The reply that moves a client leaves its old address valid, so that open connections can finish.
 * The next renewal ends it: systemd-networkd renews at half the shortest lifetime, and below 10 s
 * without any pause. */
static uint32_t old_lifetime_s(
	const struct dhcp_step *step, ipaddr given_ip, const struct lease *old)
{
	uint64_t left_s = (old->expires_ms - step->view->now_ms) / 1000;
	if (given_ip != 0 && (given_ip == step->request->wanted_ip || left_s < DEPRECATED_MIN_S))
		return 0;
	return left_s < DHCP6_INFINITY ? (uint32_t)left_s : DHCP6_INFINITY;
}

/* The other addresses that the client renews: its own are deprecated, wrong ones end at once. An
 * address that is left out keeps the lifetimes that it has. */
static void put_old_addresses(
	const struct dhcp_step *step, ipaddr given_ip, struct dhcp6_builder *builder)
{
	struct dhcp6_bytes rest = dhcp6_step_request(step)->ia.options;
	uint64_t now_ms = step->view->now_ms;
	struct dhcp6_address old;
	struct lease lease;
	while (step->view->has_quorum && dhcp6_next_address(&rest, &old)) {
		if (old.ip == 0 || old.ip == given_ip)
			continue;
		if (model_lease_of_ip(step->view->model, old.ip, &lease) &&
			dhcp_step_is_clients(step, &lease) &&
			lease_state_at(&lease, now_ms) == PXE__LEASE_STATE__LEASE_BOUND) {
			dhcp6_build_address(
				builder, old.ip, 0, old_lifetime_s(step, given_ip, &lease));
		} else if (is_surely_not_clients(step, old.ip)) {
			dhcp6_build_address(builder, old.ip, 0, 0);
		}
	}
}

/* Outside renewals it holds one address and nothing else: U-Boot misreads what follows (FIELD6 15). */
static void put_own_ia(
	const struct dhcp_step *step, const struct dhcp_plan *plan, struct dhcp6_builder *builder)
{
	uint32_t renew_s = 0, rebind_s = 0;
	if (plan->ip != 0)
		dhcp_terms_times(plan->subnet, plan->lease_s,
			(uint32_t)(plan->lease_s * UINT64_C(4) / 5), &renew_s, &rebind_s);
	dhcp6_build_open_ia(
		builder, DHCP6_IA_NA, dhcp6_step_request(step)->ia.iaid, renew_s, rebind_s);
	if (plan->ip != 0)
		dhcp6_build_address(builder, plan->ip, plan->lease_s, plan->lease_s);
	if (dhcp_request_renews(step->request))
		put_old_addresses(step, plan->ip, builder);
	if (plan->ip == 0)
		dhcp6_build_status(builder, DHCP6_NO_ADDRS_AVAIL, plan->why);
	dhcp6_build_close(builder);
}

/* A machine gets one address on a link [P6], and no prefix (FIELD6 18). */
static void refuse_other_ias(
	const struct dhcp6_request *request, uint16_t code, struct dhcp6_builder *builder)
{
	struct dhcp6_bytes rest = request->message.options;
	struct dhcp6_ia ia;
	while (dhcp6_next_ia(&rest, code, &ia)) {
		if (code == DHCP6_IA_NA && ia.iaid == request->ia.iaid)
			continue;
		dhcp6_build_open_ia(builder, code, ia.iaid, 0, 0);
		if (code == DHCP6_IA_NA)
			dhcp6_build_status(builder, DHCP6_NO_ADDRS_AVAIL, "one address per client");
		else
			dhcp6_build_status(builder, DHCP6_NO_PREFIX_AVAIL, "no prefix delegation");
		dhcp6_build_close(builder);
	}
}

/* RFC 8415 §18.3.9 has these refused like any IA, although RFC 9915 has dropped them. */
static void refuse_temporary_ias(const struct dhcp6_request *request, struct dhcp6_builder *builder)
{
	struct dhcp6_bytes rest = request->message.options;
	struct dhcp6_option option;
	while (dhcp6_next(&rest, &option)) {
		if (option.code != DHCP6_IA_TA || option.value.size < sizeof request->ia.iaid)
			continue;
		dhcp6_build_open(builder, DHCP6_IA_TA);
		cursor_put_bytes(&builder->writer, option.value.data, sizeof request->ia.iaid);
		dhcp6_build_status(builder, DHCP6_NO_ADDRS_AVAIL, "no temporary addresses");
		dhcp6_build_close(builder);
	}
}

static bool has_binding(const struct dhcp_step *step, struct dhcp6_bytes ia_options)
{
	struct dhcp6_address address;
	struct lease lease;
	while (dhcp6_next_address(&ia_options, &address))
		if (dhcp_reserve_knows(step, address.ip) ||
			(model_lease_of_ip(step->view->model, address.ip, &lease) &&
				dhcp_step_is_clients(step, &lease)))
			return true;
	return false;
}

/* RFC 9915 §18.3.7 and §18.3.8. The statuses change nothing for the client, and are left out if they
 * do not fit, because it must get its reply (FIELD6 5). */
static void put_unbound_ias(
	const struct dhcp_step *step, uint16_t code, struct dhcp6_builder *builder)
{
	struct dhcp6_bytes rest = dhcp6_step_request(step)->message.options;
	const struct dhcp6_builder before = *builder;
	struct dhcp6_ia ia;
	while (dhcp6_next_ia(&rest, code, &ia)) {
		if (code == DHCP6_IA_NA && (!step->view->fresh || has_binding(step, ia.options)))
			continue;
		dhcp6_build_open_ia(builder, code, ia.iaid, 0, 0);
		dhcp6_build_status(builder, DHCP6_NO_BINDING, "");
		dhcp6_build_close(builder);
	}
	if (builder->writer.failed)
		*builder = before;
}

/* ---- options */

/* Returns whether the reply names a boot file. HTTP Boot requires its class (FIELD6 7). PXEClient
 * sends firmware to port 4011 of the URL's server (FIELD6 6), so it is echoed only to cancel the boot:
 * the firmware then rejects the URL before it configures its address and waits for a route. */
static bool put_boot(const struct dhcp6_request *request, const struct boot_decision *boot,
	struct dhcp6_builder *builder)
{
	char url[DHCP_BOOT_CANCEL_URL_BYTES];
	if (!dhcp_boot_directs(boot) || !dhcp6_wants(request->message.options, DHCP6_BOOT_URL))
		return false;
	dhcp6_build_text(builder, DHCP6_BOOT_URL,
		boot->cancels ? dhcp_boot_cancel_url(boot, url) : boot->file);
	if (request->common.is_http)
		dhcp6_build_vendor_class(builder, DHCP6_ENTERPRISE_UEFI, "HTTPClient");
	else if (boot->cancels)
		dhcp6_build_vendor_class(builder, DHCP6_ENTERPRISE_UEFI, "PXEClient");
	return true;
}

/* RFC 4704 §4.2: the server sends the complete name. DHCPv6 has no other option for a host's domain.
 * Returns `name` if it is complete, or if no domain is configured. */
static const char *complete_name(const struct dhcp_step *step, const Pxe__Subnet *subnet,
	const char *name, char buffer[DHCP4_DOMAIN_BYTES])
{
	const char *domain = subnet->domain[0] != '\0' ? subnet->domain
						       : model_settings(step->view->model)->domain;
	if (strchr(name, '.') != NULL || domain[0] == '\0')
		return name;
	int size = snprintf(buffer, DHCP4_DOMAIN_BYTES, "%s.%s", name, domain);
	return size < DHCP4_DOMAIN_BYTES && dhcp4_domain_is_valid(buffer) ? buffer : name;
}

/* RFC 4704 §6: the cluster registers the name (S) or nobody does (N); O marks that the client asked
 * for something else. The name is the host's, else the client's own. */
static void put_fqdn(
	const struct dhcp_step *step, const struct dhcp_plan *plan, struct dhcp6_builder *builder)
{
	struct dhcp6_bytes options = dhcp6_step_request(step)->message.options;
	bool registers = msg_publishes_names(model_settings(step->view->model)) && plan->ip != 0;
	uint8_t asked = 0, flags = registers ? DHCP6_FQDN_S : DHCP6_FQDN_N;
	char own[DHCP4_DOMAIN_BYTES] = "", complete[DHCP4_DOMAIN_BYTES];
	const char *name = own;
	bool has_sent = dhcp6_fqdn(options, &asked, own);
	if (step->client.host != NULL && step->client.host->hostname[0] != '\0')
		name = step->client.host->hostname;
	else if (step->client.host != NULL && plan->terms.tell_name)
		name = step->client.host->name;
	if (registers) /* in the cluster's domain, whichever one the client names */
		own[strcspn(own, ".")] = '\0';
	if (has_sent && (asked & DHCP6_FQDN_S) != (flags & DHCP6_FQDN_S))
		flags |= DHCP6_FQDN_O;
	if (has_sent || (name != own && dhcp6_wants(options, DHCP6_CLIENT_FQDN)))
		dhcp6_build_fqdn(builder, flags, complete_name(step, plan->subnet, name, complete));
}

static bool wants_route(const struct dhcp_step *step, const struct dhcp_plan *plan)
{
	return plan->kind == DHCP_PLAN_ACK && plan->ip != 0 && dhcp6_step_request(step)->is_uefi &&
	       !step->request->is_relayed && step->input->has_mac &&
	       dhcp_step_subnet_of(step, boot_url_ip(plan->boot->file)) != NULL;
}

static void put_configuration(
	struct dhcp_step *step, const struct dhcp_plan *plan, struct dhcp6_builder *builder)
{
	const struct dhcp6_request *request = dhcp6_step_request(step);
	const struct model_level *level;
	struct dhcp_options options;
	bool has_boot = put_boot(request, plan->boot, builder);
	step->effects->reply.wants_route = has_boot && wants_route(step, plan);
	put_fqdn(step, plan, builder);
	if (request->common.stage == DHCP_STAGE_INFORM) {
		uint32_t refresh_s = model_lease_of_levels(plan->levels, &level);
		dhcp6_build_u32(builder, DHCP6_REFRESH_SECONDS,
			refresh_s > REFRESH_MIN_S ? refresh_s : REFRESH_MIN_S);
	}
	dhcp6_options_collect(plan->levels, plan->subnet, has_boot, &options);
	dhcp6_options_build(&options, request->message.options, builder);
	dhcp_options_fini(&options);
}

/* RFC 9915 §18.3.9: a refusal has the requested options, such as SOL_MAX_RT. It names no boot file. */
static void put_refusal_options(const struct dhcp_step *step, struct dhcp6_builder *builder)
{
	struct dhcp_options options;
	dhcp6_options_collect(&step->engine->levels, step->subnet, true, &options);
	dhcp6_options_build(&options, dhcp6_step_request(step)->message.options, builder);
	dhcp_options_fini(&options);
}

bool dhcp6_reply_send(struct dhcp_step *step, const struct dhcp_plan *plan)
{
	static const enum dhcp_count sent[] = {[DHCP_PLAN_OFFER] = DHCP_COUNT_OFFER_SENT,
		[DHCP_PLAN_ACK] = DHCP_COUNT_ACK_SENT,
		[DHCP_PLAN_NAK] = DHCP_COUNT_NAK_SENT};
	const struct dhcp6_request *request = dhcp6_step_request(step);
	bool solicits = request->common.stage == DHCP_STAGE_DISCOVER;
	bool is_rapid = solicits && plan->kind == DHCP_PLAN_ACK;
	struct dhcp6_builder builder;
	begin(step, solicits && !is_rapid ? DHCP6_ADVERTISE : DHCP6_REPLY, &builder);
	if (request->has_ia)
		put_own_ia(step, plan, &builder);
	refuse_other_ias(request, DHCP6_IA_NA, &builder);
	refuse_other_ias(request, DHCP6_IA_PD, &builder);
	refuse_temporary_ias(request, &builder);
	if (plan->kind == DHCP_PLAN_OFFER)
		dhcp6_build_u8(&builder, DHCP6_PREFERENCE, PREFERENCE_MAX);
	if (is_rapid)
		dhcp6_build_option(&builder, DHCP6_RAPID_COMMIT, NULL, 0);
	if (plan->kind == DHCP_PLAN_NAK)
		put_refusal_options(step, &builder);
	else
		put_configuration(step, plan, &builder);
	return finish(step, &builder, sent[plan->kind]);
}

bool dhcp6_reply_status(struct dhcp_step *step, enum dhcp6_status status, const char *text)
{
	struct dhcp6_builder builder;
	begin(step, DHCP6_REPLY, &builder);
	dhcp6_build_status(&builder, status, text);
	if (step->request->stage == DHCP_STAGE_SELECTING) {
		dhcp6_build_open_ia(&builder, DHCP6_IA_NA, dhcp6_step_request(step)->ia.iaid, 0, 0);
		dhcp6_build_status(&builder, status, text);
		dhcp6_build_close(&builder);
		refuse_other_ias(dhcp6_step_request(step), DHCP6_IA_NA, &builder);
		refuse_other_ias(dhcp6_step_request(step), DHCP6_IA_PD, &builder);
	} else if (step->request->stage != DHCP_STAGE_INIT_REBOOT && step->subnet != NULL) {
		put_unbound_ias(step, DHCP6_IA_NA, &builder);
		put_unbound_ias(step, DHCP6_IA_PD, &builder);
	}
	return finish(step, &builder,
		status == DHCP6_SUCCESS ? DHCP_COUNT_STATUS_SENT : DHCP_COUNT_NAK_SENT);
}

#include "node/lease/dhcp6/dhcp6_identity.h"

#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"
#include <string.h>

#define HTYPE_ETHERNET 1
#define ID_TYPE_DUID   255

/* ---- the link */

/* Did the client's own frame arrive? A lightweight relay in a switch leaves its addresses as they
 * are (RFC 6221 §6.1). */
static bool is_clients_frame(const struct dhcp_input *input, const struct dhcp6_message *message)
{
	for (size_t i = 0; i < message->relay_count; i++)
		if (message->relays[i].link != 0 || message->relays[i].peer != input->source_ip)
			return false;
	return true;
}

/* RFC 9915 §13.1 */
static ipaddr find_link(const struct dhcp_view *view, const struct dhcp_input *input,
	const struct dhcp6_message *message)
{
	for (size_t i = message->relay_count; i > 0; i--) {
		ipaddr link = message->relays[i - 1].link;
		if (link != 0 && !ip_is_link_local(link))
			return link;
	}
	if (!is_clients_frame(input, message))
		return IP6_ANY;
	if (input->unicast && !input->has_mac && !ip_is_link_local(input->source_ip))
		return input->source_ip;
	const Pxe__Member *self = model_member(view->model, view->self);
	const Pxe__Subnet *own =
		self != NULL ? model_own_subnet6(view->model, self, input->interface) : NULL;
	return own != NULL ? msg_ip_get(own->network_ip) : IP6_ANY;
}

/* Points the request at a subnet that has the link's mode. A client that asks only for options keeps
 * those of a stateless subnet. */
static const Pxe__Subnet *choose_subnet(const struct model *model, struct dhcp_request *request)
{
	const Pxe__Subnet *named = model_subnet_of(model, request->link_ip);
	if (named == NULL || (request->stage == DHCP_STAGE_INFORM &&
				     model_dhcp_mode(model, named) == PXE__DHCP_MODE__DHCP_ON))
		return named;
	const Pxe__Subnet *chosen = model_link_subnet6(model, named);
	if (chosen != named)
		request->link_ip = msg_ip_get(chosen->network_ip);
	return chosen;
}

/* ---- the client */

static bool is_unicast_mac(const uint8_t mac[IP6_MAC_BYTES])
{
	static const uint8_t none[IP6_MAC_BYTES];
	return (mac[0] & 1) == 0 && memcmp(mac, none, sizeof none) != 0;
}

/* The source of the client's frame, as this node or the first relay saw it. */
static bool find_frame_mac(
	const struct dhcp_input *input, const struct dhcp6_request *request, uint8_t *ret_mac)
{
	const struct dhcp6_relay *relay = dhcp6_first_relay(&request->message);
	if (relay != NULL && dhcp6_client_mac(relay->options, ret_mac) && is_unicast_mac(ret_mac))
		return true;
	memcpy(ret_mac, input->mac, IP6_MAC_BYTES);
	return input->has_mac && !request->common.is_relayed && is_unicast_mac(ret_mac);
}

/* BusyBox renews by unicast from the leased address. */
static bool renews_sender_ip(const struct dhcp6_request *request)
{
	struct dhcp6_bytes rest = request->ia.options;
	struct dhcp6_address address;
	while (dhcp_request_renews(&request->common) && dhcp6_next_address(&rest, &address))
		if (address.ip == request->sender_ip)
			return true;
	return false;
}

/* `subnet` may be NULL. */
static bool find_renewed_lease(const struct model *model, const Pxe__Subnet *subnet,
	const struct dhcp6_request *request, struct lease *ret_lease)
{
	struct dhcp6_bytes rest = request->ia.options;
	struct dhcp6_address address;
	if (subnet == NULL || !dhcp_request_renews(&request->common))
		return false;
	while (dhcp6_next_address(&rest, &address))
		if (model_lease_of_client_id(
			    model, address.ip, request->common.client_id, ret_lease) &&
			model_subnet_on_link(model, subnet, address.ip) != NULL)
			return true;
	return false;
}

static void make_client_id(struct dhcp6_request *request)
{
	struct dhcp6_bytes duid = request->message.client_id;
	struct cursor_writer writer;
	if (duid.size == 0)
		return;
	cursor_writer_init(&writer, request->client_id, sizeof request->client_id);
	cursor_put_u8(&writer, ID_TYPE_DUID);
	cursor_put_u32(&writer, request->ia.iaid);
	cursor_put_bytes(&writer, duid.data, duid.size);
	request->common.client_id = dhcp_request_borrow(request->client_id, 5 + duid.size);
}

static enum dhcp6_evidence find_mac(
	const struct dhcp_input *input, const struct dhcp6_request *request, uint8_t *ret_mac)
{
	if (find_frame_mac(input, request, ret_mac))
		return DHCP6_BY_FRAME;
	if (renews_sender_ip(request))
		return DHCP6_BY_NOTHING;
	if (ip6_eui64_mac(request->sender_ip, ret_mac) && is_unicast_mac(ret_mac))
		return DHCP6_BY_EUI64;
	return DHCP6_BY_DUID;
}

static void identify_by_lease(struct dhcp_request *request, const struct lease *lease)
{
	memcpy(request->client, lease->client, lease->client_len);
	request->client_bytes = lease->client_len;
	memcpy(request->mac, lease->mac, lease->mac_len);
	request->mac_bytes = lease->mac_len;
}

static void identify(const struct model *model, const Pxe__Subnet *subnet,
	const struct dhcp_input *input, struct dhcp6_request *request)
{
	struct dhcp_request *common = &request->common;
	uint8_t mac[IP6_MAC_BYTES];
	struct lease lease;
	request->evidence = find_mac(input, request, mac);
	bool has_mac = request->evidence == DHCP6_BY_FRAME || request->evidence == DHCP6_BY_EUI64;
	common->peer_ip = has_mac ? 0 : request->sender_ip;
	/* The DUID's address still finds a declared host. */
	if (has_mac || dhcp6_duid_mac(request->message.client_id, mac)) {
		memcpy(common->mac, mac, sizeof mac);
		common->mac_bytes = sizeof mac;
	}
	if (subnet != NULL && subnet->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID &&
		common->client_id.len > 0) {
		request->evidence = DHCP6_BY_SETTING;
		common->client_bytes = (uint8_t)model_client_of_duid(
			MODEL_BY_CLIENT_ID, common->client_id, common->client);
	} else if (has_mac) {
		common->client[0] = HTYPE_ETHERNET;
		memcpy(common->client + 1, mac, sizeof mac);
		common->client_bytes = 1 + sizeof mac;
	} else if (find_renewed_lease(model, subnet, request, &lease)) {
		request->evidence = DHCP6_BY_LEASE;
		identify_by_lease(common, &lease);
	} else {
		common->client_bytes = (uint8_t)model_client_of_duid(
			DHCP6_CLIENT_BY_DUID, common->client_id, common->client);
	}
}

void dhcp6_identity_find(
	const struct dhcp_view *view, const struct dhcp_input *input, struct dhcp6_request *request)
{
	const struct dhcp6_message *message = &request->message;
	const struct dhcp6_relay *relay = dhcp6_first_relay(message);
	request->sender_ip = relay != NULL ? relay->peer : input->source_ip;
	request->common.is_relayed = !is_clients_frame(input, message);
	request->common.link_ip = find_link(view, input, message);
	if (request->common.is_relayed)
		request->common.relay_ip = request->common.link_ip;
	make_client_id(request);
	identify(view->model, choose_subnet(view->model, &request->common), input, request);
}

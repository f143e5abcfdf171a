#include "node/lease/dhcp6/dhcp6_request.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"
#include <string.h>

#define ARCHS_MAX  16
#define WANTED_MAX 8

#define HTYPE_ETHERNET 1
#define ID_TYPE_DUID   255

enum server_id_rule { SERVER_ID_NONE, SERVER_ID_REQUIRED, SERVER_ID_OPTIONAL };

/* RFC 9915 §16 */
static const struct message_kind {
	enum dhcp_count count;
	enum dhcp_stage stage;
	enum server_id_rule server_id;
} kinds[] = {
	[DHCP6_SOLICIT] = {DHCP_COUNT_DISCOVER, DHCP_STAGE_DISCOVER, SERVER_ID_NONE},
	[DHCP6_REQUEST] = {DHCP_COUNT_REQUEST, DHCP_STAGE_SELECTING, SERVER_ID_REQUIRED},
	[DHCP6_CONFIRM] = {DHCP_COUNT_CONFIRM, DHCP_STAGE_INIT_REBOOT, SERVER_ID_NONE},
	[DHCP6_RENEW] = {DHCP_COUNT_RENEW, DHCP_STAGE_RENEWING, SERVER_ID_REQUIRED},
	[DHCP6_REBIND] = {DHCP_COUNT_REBIND, DHCP_STAGE_REBINDING, SERVER_ID_NONE},
	[DHCP6_RELEASE] = {DHCP_COUNT_RELEASE, DHCP_STAGE_RELEASE, SERVER_ID_REQUIRED},
	[DHCP6_DECLINE] = {DHCP_COUNT_DECLINE, DHCP_STAGE_DECLINE, SERVER_ID_REQUIRED},
	[DHCP6_INFORMATION_REQUEST] = {DHCP_COUNT_INFORM, DHCP_STAGE_INFORM, SERVER_ID_OPTIONAL},
};

static const enum dhcp_count count_of_reason[DHCP6_REASON_COUNT] = {
	[DHCP6_SHORT] = DHCP_COUNT_MALFORMED_SHORT,
	[DHCP6_LONG] = DHCP_COUNT_MALFORMED_SIZE,
	[DHCP6_OPTION_TRUNCATED] = DHCP_COUNT_MALFORMED_OPTION,
	[DHCP6_BAD_DUID] = DHCP_COUNT_MALFORMED_IDENTITY,
	[DHCP6_BAD_IA] = DHCP_COUNT_MALFORMED_OPTION,
	[DHCP6_BAD_RELAY] = DHCP_COUNT_MALFORMED_RELAY,
	[DHCP6_RELAYS_DEEP] = DHCP_COUNT_MALFORMED_RELAY,
};

enum dhcp_count dhcp6_request_count(uint8_t type)
{
	return type < ARRAY_COUNT(kinds) ? kinds[type].count : DHCP_COUNT_NONE;
}

static ProtobufCBinaryData borrow(struct dhcp6_bytes bytes)
{
	return dhcp_request_borrow(bytes.data, bytes.size);
}

static enum dhcp_count validate(const struct dhcp_input *input, const struct dhcp6_message *message)
{
	const struct message_kind *kind = &kinds[message->type];
	bool informs = message->type == DHCP6_INFORMATION_REQUEST;
	if (!ip_is6(input->source_ip) || ip_is_multicast(input->source_ip))
		return DHCP_COUNT_MALFORMED_ADDRESS;
	/* RFC 8415 §16: messages that need not name a server are for all of them (FIELD6 21). */
	if (kind->server_id != SERVER_ID_REQUIRED && message->relay_count == 0 &&
		!ip_is_multicast(input->destination_ip))
		return DHCP_COUNT_DROP_UNICAST;
	if (message->client_id.size == 0 && !informs)
		return DHCP_COUNT_MALFORMED_IDENTITY;
	if (kind->server_id == (message->server_id.size > 0 ? SERVER_ID_NONE : SERVER_ID_REQUIRED))
		return DHCP_COUNT_MALFORMED_SERVER_ID;
	if (informs && (dhcp6_find(message->options, DHCP6_IA_NA, NULL) ||
			       dhcp6_find(message->options, DHCP6_IA_PD, NULL)))
		return DHCP_COUNT_MALFORMED_OPTION;
	return DHCP_COUNT_NONE;
}

/* Which link a DHCPv6 message comes from, and which client sent it.
 *
 * A client is its MAC address, as in DHCPv4 [P6]: DUID and IAID change between firmware, boot
 * loader and operating system (FIELD6 1, 2). The address comes from the first of these that exists:
 *
 *   1. option 79 of the relay next to the client (RFC 6939)
 *   2. the source of the frame, unless a router relayed the message
 *   3. the EUI-64 in the client's source address, unless that is its leased address
 *   4. for RENEW and REBIND: the lease that they name, if it was granted to the same DUID and IAID
 *
 * Without any, and in a subnet with `identify: client-id`, DUID and IAID are the identity. They never
 * override 1 to 3, and never select an address that the client does not name, because clones share
 * them. The MAC address in a DUID is no identity either: all ports of a machine share it [P1]
 * (FIELD6 16).
 */

/* The relay next to the client; NULL: none. */
static const struct dhcp6_relay *dhcp6_first_relay(const struct dhcp6_message *message)
{
	return message->relay_count > 0 ? &message->relays[message->relay_count - 1] : NULL;
}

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

/* Sets the link, `is_relayed`, `sender_ip` and the identity of a request whose stage and IA are known. */
static void dhcp6_identity_find(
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

/* ---- addresses */

static void parse_ia(struct dhcp6_request *request)
{
	struct dhcp6_bytes rest = request->message.options;
	struct dhcp6_ia ia;
	while (dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia)) {
		bool has_address = dhcp6_find(ia.options, DHCP6_IA_ADDRESS, NULL);
		if (!request->has_ia || has_address)
			request->ia = ia;
		request->has_ia = true;
		if (has_address)
			return;
	}
}

/* A client that was moved to another address lists both for a while: the newer lease counts. */
static void parse_wanted(const struct dhcp_view *view, struct dhcp6_request *request)
{
	struct dhcp_request *common = &request->common;
	struct dhcp6_bytes rest = request->ia.options;
	struct dhcp6_address address;
	struct lease lease;
	uint64_t newest_ms = 0;
	while (dhcp6_next_address(&rest, &address)) {
		bool is_newer = model_lease_of_ip(view->model, address.ip, &lease) &&
				lease.started_ms > newest_ms &&
				lease.client_len == common->client_bytes &&
				memcmp(lease.client, common->client, lease.client_len) == 0;
		if (is_newer)
			newest_ms = lease.started_ms;
		if (is_newer || common->wanted_ip == 0)
			common->wanted_ip = address.ip;
	}
}

/* ---- what the client is */

static bool begins(ProtobufCBinaryData text, const char *prefix)
{
	return text.len >= strlen(prefix) && memcmp(text.data, prefix, strlen(prefix)) == 0;
}

/* Returns the enterprise number of the vendor class. */
static uint32_t parse_classes(struct dhcp6_request *request)
{
	struct dhcp_request *common = &request->common;
	struct dhcp6_bytes rest = request->message.options, items, item;
	uint32_t enterprise = 0;
	if (dhcp6_next_vendor(&rest, DHCP6_VENDOR_CLASS, &enterprise, &items) &&
		dhcp6_next_item(&items, &item) && item.size <= UINT8_MAX)
		common->vendor_class = borrow(item);
	if (!dhcp6_find(request->message.options, DHCP6_USER_CLASS, &items))
		return enterprise;
	while (common->user_class_count < DHCP_USER_CLASSES_MAX && dhcp6_next_item(&items, &item))
		if (item.size > 0 && item.size <= UINT8_MAX)
			common->user_class[common->user_class_count++] = borrow(item);
	return enterprise;
}

/* RFC 9915 §21.7 makes every client ask for these, so they do not show what it is. */
static bool is_timer(uint16_t code)
{
	return code == DHCP6_SOL_MAX_RT || code == DHCP6_INF_MAX_RT ||
	       code == DHCP6_REFRESH_SECONDS;
}

/* UEFI's IP driver leases an address of its own, and does not say what it is (FIELD6 4). It must not
 * pass for the system that has come up, which would end a one-time boot as a success. Systems ask
 * for more than name servers and boot files. UEFI always has a DUID-UUID. */
static bool asks_like_firmware(const struct dhcp6_message *message)
{
	struct dhcp6_bytes options = message->options;
	uint8_t uuid[DHCP6_UUID_BYTES];
	bool may_be_uefi = dhcp6_duid_uuid(message->client_id, uuid);
	uint16_t wanted[WANTED_MAX];
	size_t count = dhcp6_u16_list(options, DHCP6_OPTION_REQUEST, wanted, WANTED_MAX);
	for (size_t i = 0; i < count; i++)
		if (wanted[i] != DHCP6_DNS_SERVERS && wanted[i] != DHCP6_BOOT_URL &&
			wanted[i] != DHCP6_BOOT_PARAMETERS && !(may_be_uefi && is_timer(wanted[i])))
			return false;
	return count > 0 && !dhcp6_find(options, DHCP6_CLIENT_FQDN, NULL);
}

static void parse_boot(struct dhcp6_request *request)
{
	struct dhcp_request *common = &request->common;
	struct dhcp6_bytes options = request->message.options;
	uint16_t archs[ARCHS_MAX];
	size_t arch_count = dhcp6_u16_list(options, DHCP6_CLIENT_ARCH, archs, ARCHS_MAX);
	uint32_t enterprise = parse_classes(request);
	bool is_uboot = begins(common->vendor_class, "U-Boot");
	common->is_ipxe = dhcp6_has_user_class(options, "iPXE");
	common->is_http = begins(common->vendor_class, "HTTPClient");
	common->is_pxe = common->is_ipxe || begins(common->vendor_class, "PXEClient");
	/* A Raspberry Pi sends no vendor class (FIELD6 15), and some UEFI its own (FIELD 46b). */
	if (arch_count > 0 && !is_uboot && dhcp6_wants(options, DHCP6_BOOT_URL))
		dhcp_request_set_firmware(common, archs[0]);
	dhcp_request_set_arch(common, archs, arch_count);
	bool boots = common->is_pxe || common->is_http || is_uboot || arch_count > 0;
	common->is_quiet = !boots && asks_like_firmware(&request->message);
	common->is_system = !boots && !common->is_quiet;
	request->is_uefi = !common->is_ipxe && (common->is_pxe || common->is_http) &&
			   (enterprise == DHCP6_ENTERPRISE_UEFI ||
				   dhcp6_find(options, DHCP6_CLIENT_NII, NULL));
	/* The UUID in a system's DUID need not be the machine's. Firmware sends it as SMBIOS stores
	 * it, iPXE as people write it (FIELD6 1). */
	common->has_uuid =
		!common->is_system && dhcp6_duid_uuid(request->message.client_id, common->uuid);
	if (!common->is_ipxe)
		text_uuid_swap(common->uuid, common->uuid);
}

static void parse_attributes(struct dhcp6_request *request)
{
	struct dhcp_request *common = &request->common;
	const struct dhcp6_relay *relay = dhcp6_first_relay(&request->message);
	char name[DHCP4_DOMAIN_BYTES];
	struct dhcp6_bytes value;
	uint8_t flags;
	if (dhcp6_fqdn(request->message.options, &flags, name))
		dhcp_request_set_hostname(common, name);
	if (relay == NULL)
		return;
	if (dhcp6_find(relay->options, DHCP6_INTERFACE_ID, &value) && value.size <= UINT8_MAX)
		common->circuit_id = borrow(value);
	/* Without its enterprise number, so that a group matches it in both families. */
	if (dhcp6_find(relay->options, DHCP6_REMOTE_ID, &value) && value.size > 4 &&
		value.size - 4 <= UINT8_MAX)
		common->remote_id = dhcp_request_borrow(value.data + 4, value.size - 4);
}

enum dhcp_count dhcp6_request_parse(const struct dhcp_view *view, const struct dhcp_input *input,
	struct dhcp6_request *ret_request)
{
	struct dhcp6_request *request = ret_request;
	struct dhcp_request *common = &request->common;
	const struct dhcp6_message *message = &request->message;
	uint16_t elapsed = 0;
	*request = (struct dhcp6_request){.common.is6 = true};
	if (input->packet_bytes > DHCP_INPUT_MAX)
		return DHCP_COUNT_MALFORMED_SIZE;
	enum dhcp6_reason reason =
		dhcp6_decode(input->packet, input->packet_bytes, &request->message);
	if (reason != DHCP6_OK)
		return count_of_reason[reason];
	if (message->relay_type == DHCP6_RELAY_REPL ||
		dhcp6_request_count((uint8_t)message->type) == DHCP_COUNT_NONE)
		return DHCP_COUNT_DROP_TYPE;
	common->type = (uint8_t)message->type;
	enum dhcp_count count = validate(input, message);
	if (count != DHCP_COUNT_NONE)
		return count;
	(void)dhcp6_u16(message->options, DHCP6_ELAPSED_TIME, &elapsed);
	common->stage = kinds[message->type].stage;
	common->xid = message->xid;
	common->waited_s = elapsed / 100;
	common->unicast = input->unicast;
	common->rapid_commit = dhcp6_find(message->options, DHCP6_RAPID_COMMIT, NULL);
	parse_ia(request);
	dhcp6_identity_find(view, input, request);
	parse_wanted(view, request);
	parse_boot(request);
	parse_attributes(request);
	return DHCP_COUNT_NONE;
}

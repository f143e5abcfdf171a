#include "node/lease/dhcp6/dhcp6_request.h"

#include "node/lease/dhcp6/dhcp6_identity.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include <string.h>

#define ARCHS_MAX  16
#define WANTED_MAX 8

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

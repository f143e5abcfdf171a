#include "node/lease/dhcp4/dhcp4_request.h"

#include "node/lease/dhcp4/dhcp4_pxe.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_domain.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/dhcp/dhcp4_sub.h"
#include <assert.h>
#include <string.h>

#define ARCHS_MAX    16
#define COOKIE_BYTES 4

static bool all_zero(const uint8_t *data, size_t size)
{
	for (size_t i = 0; i < size; i++)
		if (data[i] != 0)
			return false;
	return true;
}

/* Makes option 61 the identity after its first byte. false: it is missing or of a wrong length. */
static bool take_client_id(struct dhcp4_request *request)
{
	const uint8_t *id;
	size_t id_bytes;
	if (!dhcp4_option(&request->message, DHCP4_CLIENT_ID, &id, &id_bytes) ||
		id_bytes < MODEL_CLIENT_ID_LEAST || id_bytes > MODEL_CLIENT_MAX - 1)
		return false;
	memcpy(request->common.client + 1, id, id_bytes);
	request->common.client_bytes = (uint8_t)(1 + id_bytes);
	return true;
}

/* Identity is the hardware address [P6]: option 61 changes between ROM, iPXE and OS (FIELD 17).
 * Only hardware without an address in chaddr (InfiniBand, RFC 4390) is known by its client
 * identifier. */
static bool parse_identity(struct dhcp4_request *request)
{
	const struct dhcp4_header *header = &request->message.header;
	request->common.client[0] = header->htype;
	if (header->hlen == 0)
		return take_client_id(request);
	if (all_zero(header->chaddr, header->hlen))
		return false;
	memcpy(request->common.client + 1, header->chaddr, header->hlen);
	request->common.client_bytes = (uint8_t)(1 + header->hlen);
	bool is_uuid = header->htype == DHCP4_HTYPE_ETHERNET && header->hlen == DHCP4_UUID_BYTES;
	if (!is_uuid) {
		memcpy(request->common.mac, header->chaddr, header->hlen);
		request->common.mac_bytes = header->hlen;
	}
	return true;
}

/* Option 81 (RFC 4702 §2): flags, two RCODEs, then labels (E), or text. */
static bool take_fqdn(const struct dhcp4_message *message, char *ret_name, size_t name_bytes)
{
	char name[DHCP4_DOMAIN_BYTES] = "";
	const uint8_t *data;
	size_t size, at = 3;
	if (!dhcp4_option(message, DHCP4_CLIENT_FQDN, &data, &size) || size <= at)
		return false;
	if ((data[0] & 0x04) != 0) {
		if (!dhcp4_domain_take(data, size, &at, name))
			return false;
	} else if (size - at < sizeof name) {
		memcpy(name, data + at, size - at);
	}
	if (name[0] == '\0' || strlen(name) >= name_bytes)
		return false;
	memcpy(ret_name, name, strlen(name) + 1);
	return true;
}

static void parse_hostname(struct dhcp4_request *request)
{
	char name[sizeof request->common.hostname];
	if (dhcp4_string(&request->message, DHCP4_HOST_NAME, name, sizeof name) ||
		take_fqdn(&request->message, name, sizeof name))
		dhcp_request_set_hostname(&request->common, name);
}

static bool has_feature(const struct dhcp4_message *message, uint8_t feature)
{
	const uint8_t *own, *value;
	size_t size, value_bytes;
	return dhcp4_option(message, DHCP4_IPXE, &own, &size) &&
	       dhcp4_sub_find(DHCP4_SUB_VENDOR, own, size, feature, &value, &value_bytes);
}

/* iPXE lists what it was built with, and its version (ipxe.org/howto/dhcpd). */
static bool lacks_feature(const struct dhcp4_message *message, uint8_t feature)
{
	return has_feature(message, DHCP4_IPXE_VERSION) && !has_feature(message, feature);
}

/* iPXE's predecessor has the same option 175, but cannot run its scripts. Before 2009 it sent
 * neither a user class nor its version. */
static bool is_gpxe(const struct dhcp4_message *message)
{
	return dhcp4_has_user_class(message, "gPXE") ||
	       (!dhcp4_has(message, DHCP4_USER_CLASS) && has_feature(message, DHCP4_IPXE_TFTP) &&
		       !has_feature(message, DHCP4_IPXE_VERSION));
}

/* Under UEFI a kernel is an EFI program like our loader, so only a BIOS can lack its format and
 * still be helped. An iPXE that inherits its address asks for broadcast replies (FIELD 38). */
static void parse_ipxe(const struct dhcp4_message *message, struct dhcp_request *common)
{
	bool is_bios = common->arch == DHCP4_ARCH_BIOS || common->arch == UINT16_MAX;
	common->no_http = lacks_feature(message, DHCP4_IPXE_HTTP);
	common->no_https = lacks_feature(message, DHCP4_IPXE_HTTPS);
	common->no_menu = lacks_feature(message, DHCP4_IPXE_MENU);
	common->is_limited = is_gpxe(message) || common->no_http ||
			     (is_bios && lacks_feature(message, DHCP4_IPXE_BZIMAGE));
	common->is_chainloaded =
		!is_gpxe(message) && (message->header.flags & DHCP4_FLAG_BROADCAST) != 0;
}

/* UEFI's IP driver may lease an address of its own, and does not say what it is. It must not pass for
 * the system that has come up. Systems ask for more than the mask, the router and the name servers. */
static bool asks_like_firmware(const struct dhcp4_message *message)
{
	static const uint8_t uefi[] = {DHCP4_SUBNET_MASK, DHCP4_ROUTERS, DHCP4_DNS_SERVERS};
	const uint8_t *wanted;
	size_t count;
	return dhcp4_option(message, DHCP4_PARAMETER_LIST, &wanted, &count) &&
	       count == sizeof uefi && memcmp(wanted, uefi, count) == 0 &&
	       !dhcp4_has(message, DHCP4_HOST_NAME) && !dhcp4_has(message, DHCP4_VENDOR_CLASS);
}

/* Only firmware names its network interface (RFC 4578 §2.2) and requests a boot file, whatever its
 * vendor class is (FIELD 46b). U-Boot does so too, but it cannot run a PXE boot loader. */
static bool has_firmware_options(const struct dhcp4_message *message)
{
	return dhcp4_has(message, DHCP4_CLIENT_NDI) && dhcp4_wants(message, DHCP4_BOOT_FILE) &&
	       !dhcp4_vendor_class_begins(message, "U-Boot");
}

static void parse_boot(struct dhcp4_request *request)
{
	const struct dhcp4_message *message = &request->message;
	uint16_t archs[ARCHS_MAX], layer;
	size_t arch_count = dhcp4_archs(message, archs, ARCHS_MAX);
	/* iPXE says its name in either encoding of option 77 (FIELD 11), and has options of its
	 * own. */
	request->common.is_ipxe =
		dhcp4_has_user_class(message, "iPXE") || dhcp4_has(message, DHCP4_IPXE);
	request->common.is_http = dhcp4_vendor_class_begins(message, "HTTPClient");
	/* BOOTP was made to boot with: its client takes a file name and a server if it gets them.
	 */
	request->common.is_pxe = request->common.is_ipxe ||
				 request->common.stage == DHCP_STAGE_BOOTP ||
				 dhcp4_vendor_class_begins(message, "PXEClient");
	if (arch_count > 0 && has_firmware_options(message))
		dhcp_request_set_firmware(&request->common, archs[0]);
	request->common.has_uuid = dhcp4_uuid(message, request->common.uuid);
	/* Known as people and dmidecode write it; firmware sends it as SMBIOS stores it. */
	text_uuid_swap(request->common.uuid, request->common.uuid);
	dhcp_request_set_arch(&request->common, archs, arch_count);
	/* U-Boot may send no option 93. */
	request->common.is_system = !request->common.is_pxe && !request->common.is_http &&
				    request->common.arch == UINT16_MAX &&
				    !dhcp4_vendor_class_begins(message, "U-Boot") &&
				    !asks_like_firmware(message);
	if (request->common.is_ipxe)
		parse_ipxe(message, &request->common);
	request->common.has_item = dhcp4_pxe_item(request, &request->common.item, &layer);
}

static void parse_relay(const struct dhcp_input *input, struct dhcp4_request *request)
{
	const uint8_t *info = NULL;
	size_t info_bytes = 0;
	dhcp4_option(&request->message, DHCP4_RELAY_AGENT_INFO, &info, &info_bytes);
	dhcp4_relay_read(info, info_bytes, &request->relay);
	request->relay_port = DHCP4_SERVER_PORT;
	if (request->relay.has_source_port && input->source_port != 0)
		request->relay_port = input->source_port;
}

/* RFC 2131 §4.3.1: giaddr, else the interface; a relay may name another link (RFC 3527, RFC 3011).
 * A unicast renewal, or a request to port 4011, may come routed: its address tells the link. */
static void parse_link(const struct dhcp_input *input, struct dhcp4_request *request)
{
	const struct dhcp4_message *message = &request->message;
	request->common.link_ip = input->link_ip;
	if (message->header.giaddr != 0) {
		request->common.link_ip = message->header.giaddr;
		uint32_t link = 0;
		dhcp4_ip4(message, DHCP4_SUBNET_SELECTION, &link);
		if (request->relay.link_selection != 0)
			request->common.link_ip = request->relay.link_selection;
		else if (link != 0)
			request->common.link_ip = link;
		request->is_selected = request->relay.link_selection == 0 && link != 0;
		request->server_id_override = request->relay.server_id_override;
	} else if (request->port == DHCP4_PXE_PORT && input->unicast && input->source_ip != 0) {
		request->common.link_ip = input->source_ip;
	} else if (request->common.stage == DHCP_STAGE_RENEWING ||
		   request->common.stage == DHCP_STAGE_INFORM) {
		if (request->ciaddr != 0)
			request->common.link_ip = request->ciaddr;
	} else {
		dhcp4_ip4(message, DHCP4_SUBNET_SELECTION, &request->selected_ip);
	}
}

/* Did the client itself send to one address? A relay may tell (RFC 5010). */
static bool is_sent_to_one(const struct dhcp_input *input, const struct dhcp4_request *request)
{
	if (request->message.header.giaddr == 0)
		return input->unicast;
	return request->relay.has_flags && request->relay.is_unicast;
}

/* RFC 2131 §4.3.2. ciaddr beside option 50 is a client's mistake (FIELD 8). A REQUEST that names no
 * address at all leaves wanted_ip at 0: the client's own binding is meant (FIELD 13). */
static void parse_request_stage(bool to_one, struct dhcp4_request *request)
{
	uint32_t requested = 0;
	bool has_requested =
		dhcp4_ip4(&request->message, DHCP4_REQUESTED_ADDRESS, &requested) && requested != 0;
	/* Who asks one server for the address that it sends from has it, and renews it. */
	if (has_requested && to_one &&
		(requested == request->ciaddr || requested == request->source_ip))
		request->ciaddr = requested;
	else if (has_requested)
		request->ciaddr = 0;
	request->common.wanted_ip = has_requested ? requested : request->ciaddr;
	if (request->server_id != 0)
		request->common.stage = DHCP_STAGE_SELECTING;
	else if (request->ciaddr == 0)
		request->common.stage = DHCP_STAGE_INIT_REBOOT;
	else if (to_one)
		request->common.stage = DHCP_STAGE_RENEWING;
	else
		request->common.stage = DHCP_STAGE_REBINDING;
}

/* An address that one machine can have: not "this network", loopback, multicast, reserved or
 * broadcast. */
static bool is_host_address(uint32_t ip)
{
	uint32_t top = ip >> 24;
	return top != 0 && top != 127 && top < 224;
}

static uint32_t requested_ip(const struct dhcp4_message *message)
{
	uint32_t ip = 0;
	dhcp4_ip4(message, DHCP4_REQUESTED_ADDRESS, &ip);
	return ip;
}

static enum dhcp_count parse_stage(bool to_one, struct dhcp4_request *request)
{
	const struct dhcp4_message *message = &request->message;
	request->ciaddr = message->header.ciaddr;
	switch ((unsigned)message->type) {
	case DHCP4_DISCOVER:
		request->common.stage = DHCP_STAGE_DISCOVER;
		request->ciaddr = 0;
		request->common.wanted_ip = requested_ip(message);
		return DHCP_COUNT_NONE;
	case DHCP4_REQUEST: parse_request_stage(to_one, request); return DHCP_COUNT_NONE;
	case DHCP4_RELEASE:
		request->common.stage = DHCP_STAGE_RELEASE;
		request->common.wanted_ip = request->ciaddr;
		break;
	case DHCP4_DECLINE:
		request->common.stage = DHCP_STAGE_DECLINE;
		request->common.wanted_ip = requested_ip(message);
		break;
	case DHCP4_INFORM:
		request->common.stage = DHCP_STAGE_INFORM;
		request->common.wanted_ip =
			request->ciaddr != 0 ? request->ciaddr : request->source_ip;
		break;
	case DHCP4_BOOTP: request->common.stage = DHCP_STAGE_BOOTP; return DHCP_COUNT_NONE;
	default: return DHCP_COUNT_DROP_TYPE;
	}
	return request->common.wanted_ip != 0 ? DHCP_COUNT_NONE : DHCP_COUNT_MALFORMED_ADDRESS;
}

/* Vendor information without anything in it, as the first BOOTP clients send it (RFC 951 §3), or
 * none at all: then there are no options. */
static bool is_plain_bootp(const uint8_t *packet)
{
	return all_zero(packet + DHCP4_HEADER_BYTES - COOKIE_BYTES, COOKIE_BYTES);
}

/* A header that ends where the vendor information would begin is read as if it were followed by
 * zeros. */
static enum dhcp4_reason decode(const struct dhcp_input *input, struct dhcp4_request *request)
{
	const uint8_t *packet = input->packet;
	size_t size = input->packet_bytes;
	if (size >= DHCP4_HEADER_BYTES - COOKIE_BYTES && size < DHCP4_HEADER_BYTES) {
		memset(request->padded, 0, sizeof request->padded);
		memcpy(request->padded, packet, size);
		packet = request->padded;
		size = sizeof request->padded;
	}
	enum dhcp4_reason reason = dhcp4_decode(packet, size, &request->message);
	if (reason != DHCP4_NO_COOKIE || !is_plain_bootp(packet))
		return reason;
	request->message.type = DHCP4_BOOTP;
	return DHCP4_OK;
}

static void parse_attributes(struct dhcp4_request *request)
{
	const struct dhcp4_message *message = &request->message;
	struct dhcp4_bytes classes[DHCP_USER_CLASSES_MAX];
	request->common.user_class_count =
		dhcp4_user_classes(message, classes, DHCP_USER_CLASSES_MAX);
	for (size_t i = 0; i < request->common.user_class_count; i++)
		request->common.user_class[i] =
			dhcp_request_borrow(classes[i].data, classes[i].size);
	const uint8_t *id, *vendor;
	size_t size;
	if (dhcp4_option(message, DHCP4_CLIENT_ID, &id, &size) && size <= UINT8_MAX)
		request->common.client_id = dhcp_request_borrow(id, size);
	request->common.circuit_id =
		dhcp_request_borrow(request->relay.circuit_id.data, request->relay.circuit_id.size);
	request->common.remote_id =
		dhcp_request_borrow(request->relay.remote_id.data, request->relay.remote_id.size);
	if (dhcp4_option(message, DHCP4_VENDOR_CLASS, &vendor, &size) && size <= UINT8_MAX) {
		while (size > 0 && vendor[size - 1] == 0) /* FIELD 9 */
			size--;
		request->common.vendor_class = dhcp_request_borrow(vendor, size);
	}
}

/* Clears all that follows the message, too. */
static void parse_header(const struct dhcp_input *input, struct dhcp4_request *request)
{
	const struct dhcp4_message *message = &request->message;
	size_t after_message = offsetof(struct dhcp4_request, ciaddr);
	memset((uint8_t *)request + after_message, 0, sizeof *request - after_message);
	request->common = (struct dhcp_request){
		.type = (uint8_t)message->type,
		.xid = message->header.xid,
		.waited_s = message->header.secs,
		.unicast = input->unicast,
		.is_relayed = message->header.giaddr != 0,
		.rapid_commit = dhcp4_has(message, DHCP4_RAPID_COMMIT),
	};
	request->source_ip = ip_v4(input->source_ip);
	request->source_port = input->source_port;
	request->port = input->port != 0 ? input->port : DHCP4_SERVER_PORT;
	request->destination_ip = ip_v4(input->destination_ip);
	dhcp4_ip4(message, DHCP4_SERVER_ID, &request->server_id);
	dhcp4_u32(message, DHCP4_LEASE_SECONDS, &request->common.asked_s);
}

enum dhcp_count dhcp4_request_parse(
	const struct dhcp_input *input, struct dhcp4_request *ret_request)
{
	assert(input != NULL && ret_request != NULL);
	struct dhcp4_request *request = ret_request;
	request->message.type = DHCP4_BOOTP; /* if decoding fails */
	if (input->packet_bytes > DHCP_INPUT_MAX)
		return DHCP_COUNT_MALFORMED_SIZE;
	enum dhcp4_reason reason = decode(input, request);
	if (reason != DHCP4_OK)
		return dhcp4_count_of_reason(reason);
	if (request->message.header.op != DHCP4_BOOTREQUEST)
		return DHCP_COUNT_DROP_REPLY;

	parse_header(input, request);
	/* What is sent there must reach a relay, and not everybody. */
	if (request->message.header.giaddr != 0 && !is_host_address(request->message.header.giaddr))
		return DHCP_COUNT_MALFORMED_ADDRESS;
	parse_relay(input, request);
	enum dhcp_count count = parse_stage(is_sent_to_one(input, request), request);
	if (count != DHCP_COUNT_NONE)
		return count;
	if (!parse_identity(request))
		return DHCP_COUNT_MALFORMED_IDENTITY;
	parse_hostname(request);
	parse_boot(request);
	parse_link(input, request);
	parse_attributes(request);
	return DHCP_COUNT_NONE;
}

void dhcp4_request_by_client_id(struct dhcp4_request *request)
{
	if (take_client_id(request))
		request->common.client[0] = MODEL_BY_CLIENT_ID;
}

/* The options that have one length. */
static const struct {
	uint8_t code, bytes;
} fixed_lengths[] = {
	{DHCP4_REQUESTED_ADDRESS, 4},
	{DHCP4_LEASE_SECONDS, 4},
	{DHCP4_SERVER_ID, 4},
	{DHCP4_MAX_MESSAGE_BYTES, 2},
	{DHCP4_RAPID_COMMIT, 0},
	{DHCP4_CLIENT_UUID, 1 + DHCP4_UUID_BYTES},
	{DHCP4_SUBNET_SELECTION, 4},
};

static bool has_broken_vendor_info(const struct dhcp4_message *message)
{
	const uint8_t *data, *sub_data;
	size_t size, sub_size;
	uint8_t sub_code;
	struct dhcp4_sub sub;
	if (!dhcp4_option(message, DHCP4_VENDOR_INFO, &data, &size))
		return false;
	dhcp4_sub_init(&sub, DHCP4_SUB_VENDOR, data, size);
	while (dhcp4_sub_next(&sub, &sub_code, &sub_data, &sub_size))
		continue;
	return sub.failed;
}

static bool has_broken_vivso(const struct dhcp4_message *message)
{
	const uint8_t *data = NULL;
	size_t size = 0;
	struct dhcp4_enterprise walk;
	struct dhcp4_enterprise_value value;
	dhcp4_option(message, DHCP4_VIVSO, &data, &size);
	dhcp4_enterprise_init(&walk, data, size);
	while (dhcp4_enterprise_next(&walk, &value))
		continue;
	return walk.failed;
}

bool dhcp4_request_is_odd(const struct dhcp4_request *request)
{
	const struct dhcp4_message *message = &request->message;
	size_t size;
	for (size_t i = 0; i < ARRAY_COUNT(fixed_lengths); i++)
		if (dhcp4_option(message, fixed_lengths[i].code, NULL, &size) &&
			size != fixed_lengths[i].bytes)
			return true;
	if (dhcp4_option(message, DHCP4_CLIENT_ID, NULL, &size) &&
		(size < MODEL_CLIENT_ID_LEAST || size > UINT8_MAX))
		return true;
	if (dhcp4_option(message, DHCP4_CLIENT_ARCH, NULL, &size) && (size == 0 || size % 2 != 0))
		return true;
	return request->relay.is_malformed || request->relay.repeated > 0 ||
	       has_broken_vendor_info(message) || has_broken_vivso(message);
}

enum dhcp_count dhcp4_count_of_reason(enum dhcp4_reason reason)
{
	static const enum dhcp_count counts[DHCP4_REASON_COUNT] = {
		[DHCP4_OK] = DHCP_COUNT_MALFORMED_NONE,
		[DHCP4_SHORT] = DHCP_COUNT_MALFORMED_SHORT,
		[DHCP4_LONG] = DHCP_COUNT_MALFORMED_LONG,
		[DHCP4_BAD_OP] = DHCP_COUNT_MALFORMED_OP,
		[DHCP4_BAD_HLEN] = DHCP_COUNT_MALFORMED_HLEN,
		[DHCP4_NO_COOKIE] = DHCP_COUNT_MALFORMED_COOKIE,
		[DHCP4_OPTION_TRUNCATED] = DHCP_COUNT_MALFORMED_OPTION,
		[DHCP4_BAD_OVERLOAD] = DHCP_COUNT_MALFORMED_OVERLOAD,
		[DHCP4_BAD_TYPE] = DHCP_COUNT_MALFORMED_TYPE,
		[DHCP4_JOINED_LONG] = DHCP_COUNT_MALFORMED_JOINED,
	};
	assert((unsigned)reason < DHCP4_REASON_COUNT);
	return counts[reason];
}

enum dhcp_count dhcp4_count_of_type(enum dhcp4_type type)
{
	switch ((unsigned)type) {
	case DHCP4_DISCOVER: return DHCP_COUNT_DISCOVER;
	case DHCP4_REQUEST: return DHCP_COUNT_REQUEST;
	case DHCP4_RELEASE: return DHCP_COUNT_RELEASE;
	case DHCP4_DECLINE: return DHCP_COUNT_DECLINE;
	case DHCP4_INFORM: return DHCP_COUNT_INFORM;
	case DHCP4_OFFER: return DHCP_COUNT_OFFER_SENT;
	case DHCP4_ACK: return DHCP_COUNT_ACK_SENT;
	case DHCP4_NAK: return DHCP_COUNT_NAK_SENT;
	default: return DHCP_COUNT_NONE;
	}
}

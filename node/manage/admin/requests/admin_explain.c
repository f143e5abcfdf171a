/* `pxectl boot explain`: what a machine would be told, and why. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/boot/boot.h"
#include "node/boot/boot_service.h"
#include "node/boot/boot_url.h"
#include "node/boot/explain/boot_explain.h"
#include "node/boot/vars/boot_network.h"
#include "node/lease/dhcp/protocol/dhcp_explain.h"
#include "node/lease/dhcp4/dhcp4_preview.h"
#include "node/lease/dhcp4/dhcp4_protocol.h"
#include "node/lease/dhcp6/dhcp6_protocol.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_settings.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPLAIN_GROUPS_BYTES 512 /* of more names, the rest is cut off */
#define HTYPE_ETHERNET       1

static const Pxe__Host *host_of(const struct model *model, const struct boot_client *who)
{
	const Pxe__Host *host = model_bound_host_of_mac(model, who->mac, who->mac_bytes);

	return host == NULL && who->has_uuid ? model_host_of_uuid(model, who->uuid) : host;
}

/* The address that the machine has, or would get without asking: reservation, else lease. IPv4 if
 * it has both. */
static ipaddr known_ip(const struct model *model, const struct boot_client *who)
{
	const Pxe__Host *host = host_of(model, who);
	ipaddr reserved = host != NULL ? msg_ip_get(host->ip) : 0;

	if (reserved != 0 && !ip_is6(reserved))
		return reserved;
	ipaddr leased = model_ip_of_mac(model, who->mac, who->mac_bytes);
	return reserved == 0 || (leased != 0 && !ip_is6(leased)) ? leased : reserved;
}

/* The address that is reserved for it in the network of another one; 0: none. */
static ipaddr reserved_beside(
	const struct model *model, const struct boot_client *who, ipaddr beside)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, beside);
	const Pxe__ClientInfo client = boot_client_info(who);

	return subnet == NULL ? 0 : model_reserved_ip(model, subnet, &client);
}

/* The IPv6 subnet of its reservation, else where it was last seen, else the node's own. */
static const Pxe__Subnet *likely_subnet6(
	const struct model *model, const Pxe__Member *self, const struct boot_client *who)
{
	const Pxe__Host *host = host_of(model, who);
	const Pxe__Machine *machine = model_machine_seen(model, who->mac, who->mac_bytes);
	ipaddr ip = host != NULL ? msg_ip_get(host->ip) : 0;

	for (size_t i = 0; host != NULL && i < host->n_more_ip && !ip_is6(ip); i++)
		ip = msg_ip_get(host->more_ip[i]);
	if (!ip_is6(ip))
		ip = machine != NULL ? msg_ip_get(machine->ip6) : 0;
	const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(model, ip) : NULL;
	return subnet != NULL ? subnet
			      : model_own_subnet6(model, self,
					model_interface_of(model, known_ip(model, who)));
}

/* `beside` is an address of the subnet, or 0. Returns a refusal, or NULL. */
static const char *place_in_ip6(
	const struct model *model, const Pxe__Member *self, ipaddr beside, struct boot_client *who)
{
	const Pxe__Subnet *subnet = model_link_subnet6(model,
		beside != 0 ? model_subnet_of(model, beside) : likely_subnet6(model, self, who));
	Pxe__ClientInfo client = boot_client_info(who);
	uint8_t identity[1 + sizeof who->mac] = {HTYPE_ETHERNET};

	if (subnet == NULL) {
		who->ip = 0;
		who->subnet_ip = beside != 0 ? beside : msg_member_ip(self, true);
		if (who->subnet_ip != 0)
			return NULL;
		if (model_has_ip6(model))
			return "no IPv6 subnet is known to be on the nodes' segment; add a "
			       "service address in it (pxectl cluster set service=...), or, for "
			       "a machine behind a relay, reserve an address in its subnet";
		return "the nodes' segment has no IPv6 subnet; add one (pxectl subnet add), and a "
		       "service address in it (pxectl cluster set service=...)";
	}
	memcpy(identity + 1, who->mac, who->mac_bytes);
	client.client = (ProtobufCBinaryData){1u + who->mac_bytes, identity};
	who->ip = model_address_without_offer(model, subnet, &client, who->now_ms);
	who->subnet_ip = who->ip != 0 ? who->ip : msg_ip_get(subnet->network_ip);
	return NULL;
}

/* Firmware boots untagged, unless the nodes' own segment or an additional interface has the tag. Returns
 * the address with which the machine boots instead of `ip`; 0: one on the nodes' segment. */
static ipaddr untagged_ip(const struct model *model, const Pxe__Member *self,
	const struct boot_client *who, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const Pxe__Subnet *own = model_subnet_of(model, msg_ip_get(self->serve_ip));
	struct boot_source source;

	if (subnet == NULL || subnet->vlan == 0)
		return ip;
	boot_source_of_model(model, &source);
	const ipaddr reserved = boot_network_untagged_ip(&source, host_of(model, who));

	return reserved != 0 || (own != NULL && own->vlan == 0 && subnet->interface[0] == '\0')
		       ? reserved
		       : ip;
}

/* Sets its address and subnet. The query's address may be "::", for any IPv6 subnet. Returns a
 * refusal, or NULL. */
static const char *place(const struct model *model, const Pxe__Member *self,
	const Pxe__BootExplainQuery *query, struct boot_client *who)
{
	ipaddr beside = msg_ip_get(query->ip);

	if (query->ip.len == IP_BYTES_MAX)
		return place_in_ip6(model, self, beside, who);
	who->ip = beside != 0 ? reserved_beside(model, who, beside)
			      : untagged_ip(model, self, who, known_ip(model, who));
	who->subnet_ip = beside != 0 ? beside : who->ip != 0 ? who->ip : msg_ip_get(self->serve_ip);
	return ip_is6(who->subnet_ip) ? place_in_ip6(model, self, who->ip, who) : NULL;
}

static const char *read_client(const Pxe__BootExplainQuery *query, struct boot_client *ret_who)
{
	int32_t arch = query->arch[0] == '\0' ? DHCP4_ARCH_UEFI_X64 : dhcp4_arch_parse(query->arch);

	memset(ret_who, 0, sizeof *ret_who);
	if (query->mac.len == 0 || query->mac.len > sizeof ret_who->mac)
		return "a MAC address is required";
	if (arch < 0) {
		return "unknown architecture; use bios, uefi-x64, uefi-arm64 ... or "
		       "the number of DHCP option 93";
	}
	if (query->uuid.len != 0 && query->uuid.len != 16)
		return "a UUID must have 16 bytes";
	memcpy(ret_who->mac, query->mac.data, query->mac.len);
	ret_who->client_id = query->client_id;
	ret_who->circuit_id = query->circuit_id;
	ret_who->mac_bytes = (uint8_t)query->mac.len;
	ret_who->arch = (uint16_t)arch;
	ret_who->arch_from = query->arch[0] == '\0' ? "assumed; override with --arch" : NULL;
	ret_who->is_http = dhcp4_arch_is_http((uint16_t)arch);
	ret_who->is_pxe = !ret_who->is_http;
	if (query->uuid.len == 16) {
		ret_who->has_uuid = true;
		memcpy(ret_who->uuid, query->uuid.data, 16);
	}
	return NULL;
}

#define BASE_URLS_MAX (MODEL_MEMBERS_MAX + 1)

static void base_add(ipaddr ip, uint32_t port, char urls[BASE_URLS_MAX][BOOT_URL_BASE_BYTES],
	const char *ret_urls[BASE_URLS_MAX], size_t *used)
{
	url_base("http", ip, port, urls[*used]);
	ret_urls[*used] = urls[*used];
	(*used)++;
}

/* service: that of the machine; ip 0: none. */
static size_t base_urls(const struct admin *admin, const struct boot_service *service,
	const char *interface, bool is6, char urls[BASE_URLS_MAX][BOOT_URL_BASE_BYTES],
	const char *ret_urls[BASE_URLS_MAX])
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = admin_members(admin, members), used = 0;

	if (service->ip != 0)
		base_add(service->ip, service->http_port, urls, ret_urls, &used);
	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < count; i++) {
			bool self = members[i]->id == admin->config.self;
			ipaddr ip = msg_member_ip_on(members[i], interface, is6);
			if (self != (pass == 0) || ip == 0 ||
				members[i]->role == PXE__MEMBER_ROLE__MEMBER_WITNESS)
				continue;
			base_add(ip, members[i]->http_port, urls, ret_urls, &used);
		}
	}
	return used;
}

/* The other lines are from the committed state, which lacks what an isolated node does. */
static void explain_isolation(const struct admin *admin, Pxe__BootExplanation *explanation)
{
	struct dhcp_isolation own;

	admin_isolation(admin, &own);
	if (own.isolated)
		boot_explain_line(explanation, "isolated", "no quorum",
			"leases last at most %s; for an address from the fallback pool, see: pxectl lease list",
			TEXT_DURATION_SHORT(model_mclt_ms(admin_model(admin))));
}

/* What the question does not say is as the machine said it last. */
static void explain_as_seen(
	const struct model *model, const Pxe__BootExplainQuery *query, struct boot_client *who)
{
	const Pxe__Machine *machine =
		who->mac_bytes > 0 ? model_machine_seen(model, who->mac, who->mac_bytes) : NULL;
	const char *vendor_class = query->vendor_class;

	if (machine != NULL && query->arch[0] == '\0' && machine->has_arch &&
		machine->arch < UINT16_MAX) {
		who->arch = (uint16_t)machine->arch;
		who->arch_from = "the machine's last request";
	}
	if (machine != NULL && !who->has_uuid && machine->uuid.len == sizeof who->uuid) {
		who->has_uuid = true;
		memcpy(who->uuid, machine->uuid.data, sizeof who->uuid);
	}
	/* A query that describes another request does not go by the stored binding. */
	if (query->uuid.len + query->client_id.len + query->circuit_id.len + query->ip.len == 0 ||
		(query->ip.len == IP_BYTES_MAX && query->uuid.len == 0))
		who->machine = machine;
	if (machine != NULL && vendor_class[0] == '\0')
		vendor_class = machine->vendor_class;
	snprintf(who->vendor_class, sizeof who->vendor_class, "%s", vendor_class);
	snprintf(who->user_class, sizeof who->user_class, "%s", query->user_class);
}

/* The names of the machine's groups go to ret_names, and who points there. */
static void explain_groups(
	const struct admin *admin, struct boot_client *who, char ret_names[EXPLAIN_GROUPS_BYTES])
{
	struct model_levels *levels = mem_alloc(sizeof *levels);
	struct strbuf names = strbuf_over(ret_names, EXPLAIN_GROUPS_BYTES);

	boot_levels_of_model(admin_model(admin), who, levels);
	for (size_t i = 0; i < levels->count; i++)
		if (strcmp(levels->level[i].kind, "group") == 0)
			strbuf_item(&names, ", ", "%s", levels->level[i].name);
	who->groups = ret_names;
	who->ignored = levels->ignore;
	free(levels);
}

static void explain_waits(
	const struct admin *admin, const struct boot_client *who, Pxe__BootExplanation *explanation)
{
	const struct admin_waits waits = admin_waits(admin);
	const Pxe__Host *host = model_host_of_ip(waits.model, who->ip);
	struct diag wait;

	if (host != NULL && admin_wait_of_reservation(&waits, host, who->ip, &wait))
		boot_explain_problem(explanation, "reservation", DIAG_AS(&wait));
}

static void reply_previews(
	struct admin *admin, const struct admin_client *client, const Pxe__BootExplainQuery *query)
{
	const Pxe__Member *self = admin_self(admin);
	Pxe__BootExplanation *explanation;

	if (self == NULL || query->ip.len != 4 || query->n_discovers > DHCP4_PREVIEWS_MAX) {
		admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"previews require a member of the cluster, an address, and at most %d requests",
			DHCP4_PREVIEWS_MAX);
		return;
	}
	explanation = dhcp4_previews(admin_model(admin), self, query);
	admin_reply_body(admin, client, &explanation->base);
	pxe__boot_explanation__free_unpacked(explanation, NULL);
}

static void reply_explanation(
	struct admin *admin, const struct admin_client *client, const Pxe__BootExplainQuery *query)
{
	Pxe__BootExplanation *explanation;
	const Pxe__Member *self = admin_self(admin);
	char urls[BASE_URLS_MAX][BOOT_URL_BASE_BYTES];
	const char *url_list[BASE_URLS_MAX];
	struct boot_service service = {0, 0}, server;
	struct boot_client who;
	struct boot_source source;
	char groups[EXPLAIN_GROUPS_BYTES] = "", *rendered = NULL;
	const char *refusal = read_client(query, &who);
	size_t url_count;

	if (refusal == NULL && self == NULL)
		refusal = "this node is not (or no longer) a member of the cluster";
	who.now_ms = model_stamp_ms(admin_model(admin));
	if (refusal == NULL)
		refusal = place(admin_model(admin), self, query, &who);
	if (admin_refuse(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID, refusal))
		return;
	bool is6 = boot_client_is6(&who);
	boot_source_of_model(admin_model(admin), &source);
	source.self = admin->config.self;
	source.tls = admin->config.tls;
	source.lists = admin->config.lists;
	explain_as_seen(admin_model(admin), query, &who);
	explain_groups(admin, &who, groups);
	const char *interface = boot_client_interface(&source, &who);
	server = (struct boot_service){
		msg_member_ip_on(self, interface, is6), (uint16_t)self->http_port};
	if (boot_service_of(&source, &who, &service))
		server = service;
	url_count = base_urls(admin, &service, interface, is6, urls, url_list);
	if ((is6 || interface[0] != '\0') && server.ip == 0) {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			CODE(subnet_unserved), "%s",
			!is6 ? "this node has no address on the interface of the machine's subnet; see: pxectl status"
			     : "this node has no IPv6 address for machines to load from, and no node owns an IPv6 service address; to set one: pxectl cluster set service=...");
		return;
	}
	if (query->render[0] != '\0') {
		rendered = boot_explain_render(&source, &who, query->render, url_list, url_count);
		if (rendered == NULL) {
			admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
				"the machine's profile has no template with this name; the generated files are boot.ipxe, grub.cfg, pxelinux.cfg and extlinux.conf");
			return;
		}
	}
	explanation = boot_explain(&source, &who, server.ip, server.http_port, url_list, url_count);
	dhcp_explain(is6 ? &dhcp6_protocol : &dhcp4_protocol, admin_model(admin), &who,
		!is6 && msg_ip_get(query->ip) != 0, explanation);
	explain_waits(admin, &who, explanation);
	if (rendered != NULL)
		explanation->rendered = rendered;
	explain_isolation(admin, explanation);
	admin_reply_body(admin, client, &explanation->base);
	pxe__boot_explanation__free_unpacked(explanation, NULL);
}

void admin_on_boot_explain(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__BootExplainQuery *query = request->boot_explain;

	if (query->n_discovers > 0)
		reply_previews(admin, client, query);
	else
		reply_explanation(admin, client, query);
}

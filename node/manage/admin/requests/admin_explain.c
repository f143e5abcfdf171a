/* `pxectl boot explain`: what a machine would be told, and why. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/boot/boot.h"
#include "node/boot/boot_choice.h"
#include "node/boot/boot_service.h"
#include "node/boot/boot_url.h"
#include "node/lease/dhcp/protocol/dhcp_explain.h"
#include "node/lease/dhcp/protocol/dhcp_forecast.h"
#include "node/lease/dhcp4/dhcp4_preview.h"
#include "node/lease/dhcp4/dhcp4_protocol.h"
#include "node/lease/dhcp6/dhcp6_protocol.h"
#include "node/manage/admin/requests/admin_files.h"
#include "node/manage/admin/review/admin_probe.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/machine/match.h"
#include "proto/rule/machine/match_facts.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPLAIN_GROUPS_BYTES 512 /* of more names, the rest is cut off */

static const char *read_client(const Pxe__BootExplainQuery *query, struct boot_client *who)
{
	int32_t arch = query->arch[0] == '\0' ? DHCP4_ARCH_UEFI_X64 : dhcp4_arch_parse(query->arch);

	if (query->mac.len == 0 || query->mac.len > sizeof who->mac)
		return "a MAC address is required";
	if (arch < 0) {
		return "unknown architecture; use bios, uefi-x64, uefi-arm64 ... or "
		       "the number of DHCP option 93";
	}
	if (query->uuid.len != 0 && query->uuid.len != 16)
		return "a UUID must have 16 bytes";
	memcpy(who->mac, query->mac.data, query->mac.len);
	who->client_id = query->client_id;
	who->circuit_id = query->circuit_id;
	who->mac_bytes = (uint8_t)query->mac.len;
	who->arch = (uint16_t)arch;
	who->arch_from = query->arch[0] == '\0' ? "assumed; override with --arch" : NULL;
	who->is_http = dhcp4_arch_is_http((uint16_t)arch);
	who->is_pxe = !who->is_http;
	if (query->uuid.len == 16) {
		who->has_uuid = true;
		memcpy(who->uuid, query->uuid.data, 16);
	}
	return NULL;
}

#define BASE_URLS_MAX (MODEL_MEMBERS_MAX + 1)

/* service: that of the machine; ip 0: none. */
static size_t base_urls(const struct admin *admin, const struct boot_service *service,
	const char *interface, bool is6, char urls[BASE_URLS_MAX][BOOT_URL_BASE_BYTES],
	const char *ret_urls[BASE_URLS_MAX])
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = admin_members(admin, members), used = 0;

	if (service->ip != 0)
		url_base("http", service->ip, service->http_port, urls[used++]);
	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < count; i++) {
			bool self = members[i]->id == admin->config.self;
			ipaddr ip = msg_member_ip_on(members[i], interface, is6);
			if (self != (pass == 0) || ip == 0 ||
				members[i]->role == PXE__MEMBER_ROLE__MEMBER_WITNESS)
				continue;
			url_base("http", ip, members[i]->http_port, urls[used++]);
		}
	}
	for (size_t i = 0; i < used; i++)
		ret_urls[i] = urls[i];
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
		((query->ip.len == IP_BYTES_MAX || query->subnet[0] != '\0') &&
			query->uuid.len == 0))
		who->machine = machine;
	if (machine != NULL && vendor_class[0] == '\0')
		vendor_class = machine->vendor_class;
	snprintf(who->vendor_class, sizeof who->vendor_class, "%s", vendor_class);
}

/* The names of the machine's groups go to ret_names, and who points there. */
static void explain_groups(const struct model_levels *levels, struct boot_client *who,
	char ret_names[EXPLAIN_GROUPS_BYTES])
{
	struct strbuf names = strbuf_over(ret_names, EXPLAIN_GROUPS_BYTES);

	for (size_t i = 0; i < levels->count; i++)
		if (strcmp(levels->level[i].kind, "group") == 0)
			strbuf_item(&names, ", ", "%s", levels->level[i].name);
	who->groups = ret_names;
	who->ignored = levels->ignore;
}

/* The URL of an iPXE script names DHCP's profile. GRUB and PXELINUX request their configurations
 * without one. */
static bool loses_profile(const struct boot_source *source, const struct boot_client *who)
{
	struct boot_choice choice;

	boot_choose(source, who, &choice);
	return choice.profile != NULL && choice.profile->chain != PXE__CHAIN__CHAIN_DEFAULT &&
	       !boot_choice_has_script(&choice, who->arch);
}

/* Scripts and templates are made without the groups that only DHCP can match. If there are any, `who`
 * borrows the changed levels. */
static void drop_unused_settings(
	struct dhcp_forecast *forecast, struct boot_client *who, struct model_levels *levels)
{
	const struct model *model = forecast->model;
	const bool drops_profiles = loses_profile(forecast->source, who);
	Pxe__ClientInfo stored = boot_client_info(who);

	stored.n_user_class = 0;
	if (model_host_of_client_id(model, stored.client_id) == NULL)
		stored.client_id.len = 0;
	match_facts_complete(&stored, who->machine, boot_client_is6(who));
	for (size_t i = 0; i < levels->count; i++) {
		struct model_level *level = &levels->level[i];
		const Pxe__Group *group =
			strcmp(level->kind, "group") == 0 ? model_group(model, level->name) : NULL;

		if (group == NULL || match_facts_are_stored(group->match) ||
			model_in_group(model, model_subnet_of(model, who->subnet_ip), &stored,
				levels->host, group->name))
			continue;
		if (who->firmware == NULL) {
			forecast->firmware = *who;
			who->firmware = &forecast->firmware;
		}
		if (drops_profiles) {
			level->profile = "";
			level->profile_count = 0;
		}
		level->var_count = level->file_count = 0;
		level->more_args = NULL;
		level->bond = 0;
		who->levels = levels;
	}
}

struct unrecorded {
	const struct model *model;
	const Pxe__Host *host;
	struct resolved card;
	bool has_user_class; /* the query names one */
	Pxe__BootExplanation *explanation;
};

/* Adds a note if only facts that the node does not have keep the machine out of the group. */
static bool note_possible_group(void *ctx, const void *object)
{
	const struct unrecorded *facts = ctx;
	const struct resolved *card = &facts->card;
	const Pxe__Group *group = object;
	char text[200];
	struct strbuf missing = strbuf_over(text, sizeof text);

	if (group->match == NULL ||
		model_in_group(facts->model, card->subnet, &card->who, facts->host, group->name))
		return true;
	Pxe__Match rest = *group->match;
	const struct {
		size_t *count;
		bool is_known;
		const char *name;
	} conditions[] = {
		{&rest.n_user_class, facts->has_user_class, "user class (try --user-class)"},
		{&rest.n_vendor_class, card->who.vendor_class.len > 0,
			"vendor class (try --class)"},
		{&rest.n_client_id, card->who.client_id.len > 0, "client identifier"},
	};

	for (size_t i = 0; i < ARRAY_COUNT(conditions); i++) {
		if (conditions[i].is_known || *conditions[i].count == 0)
			continue;
		strbuf_item(&missing, " and ", "%s", conditions[i].name);
		*conditions[i].count = 0;
	}
	if (match_holds(&rest, card->subnet != NULL ? card->subnet->name : NULL, &card->who,
		    card->machine, facts->host != NULL))
		boot_explain_line(facts->explanation, "note", "not recorded",
			"group %s%s%s is not counted, but may match the machine's %s", group->name,
			group->profile[0] != '\0' ? " with profile " : "", group->profile, text);
	return true;
}

/* For a machine whose firmware or iPXE has not been seen yet. */
static void explain_unrecorded(const struct model *model, const struct boot_client *who,
	bool has_user_class, Pxe__BootExplanation *explanation)
{
	struct model_levels *levels = mem_alloc(sizeof *levels);
	Pxe__ClientInfo sent = boot_client_info(who);
	const struct resolve_query query = {.subnet = model_subnet_of(model, who->subnet_ip),
		.sent = &sent,
		.machine = who->machine,
		.is6 = boot_client_is6(who)};
	const Pxe__Host *leased =
		model_host_of_lease(model, model_newest_ip_of_mac(model, sent.mac, query.is6));
	struct unrecorded facts = {
		.model = model, .has_user_class = has_user_class, .explanation = explanation};

	facts.card = model_resolve(model, &query, levels);
	facts.host = levels->host;
	free(levels);
	model_each(model, PXE__OBJECT_KIND__OBJECT_GROUP, note_possible_group, &facts);
	if (facts.host == NULL && leased != NULL)
		boot_explain_line(explanation, "note", "not recorded",
			"the machine's lease has an identifier of host %s. If its firmware sends that, it gets the address and profile of that host",
			leased->name);
}

static void choose_card(const struct model *model, struct boot_client *who)
{
	const struct resolve_query query = {
		.host = model_host_of_mac(model, who->mac, who->mac_bytes)};
	const Pxe__Machine *card = model_resolve(model, &query, NULL).machine;

	if (card == NULL)
		return;
	memcpy(who->mac, card->mac.data, card->mac.len);
	who->mac_bytes = (uint8_t)card->mac.len;
}

/* Finds the machine's link and address. Returns false if it has refused the query. */
static bool locate(struct admin *admin, const struct admin_client *client,
	const Pxe__BootExplainQuery *query, struct dhcp_forecast *forecast, struct boot_client *who)
{
	const Pxe__Subnet *named = model_subnet(forecast->model, query->subnet);
	const char *refusal = read_client(query, who);

	if (refusal == NULL && forecast->self == NULL)
		refusal = "this node is not (or no longer) a member of the cluster";
	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, refusal))
		return false;
	if (named == NULL && query->subnet[0] != '\0') {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE_ONLY(object_not_found), "there is no subnet '%.63s'", query->subnet);
		return false;
	}
	who->now_ms = replica_now_ms(admin->config.replica);
	if (query->any_card)
		choose_card(forecast->model, who);
	explain_as_seen(forecast->model, query, who);
	forecast->named_ip = msg_ip_get(named != NULL ? named->network_ip : query->ip);
	forecast->as_if_on = named == NULL && query->ip.len == 4 && forecast->named_ip != 0;
	if (forecast->named_ip == 0 && query->ip.len == IP_BYTES_MAX)
		forecast->named_ip = IP6_ANY;
	return !admin_refuse(
		client, PXE__ADMIN_STATUS__ADMIN_INVALID, dhcp_forecast_run(forecast, who));
}

/* A wait for a server comes first, because releasing a lease does not end it. */
static void explain_dhcp(const struct admin_waits *waits, struct dhcp_forecast *forecast,
	struct boot_client who, Pxe__BootExplanation *explanation)
{
	const Pxe__Host *host = model_host_of_ip(waits->model, forecast->reserved_ip);

	if (host != NULL && who.ip != forecast->reserved_ip)
		(void)admin_wait_of_reservation(
			waits, host, forecast->reserved_ip, &forecast->obstacle);
	dhcp_forecast_explain(forecast, explanation);
	who.ip = who.ip != 0 ? who.ip : forecast->pool_ip;
	dhcp_explain(boot_client_is6(&who) ? &dhcp6_protocol : &dhcp4_protocol, waits->model, &who,
		forecast->as_if_on, explanation);
}

static void explain_conflict(
	const struct admin *admin, ipaddr reserved_ip, Pxe__BootExplanation *explanation)
{
	const Pxe__Host *host = model_host_of_ip(admin_model(admin), reserved_ip);
	struct diag why;

	if (host != NULL &&
		admin_probe_conflict(admin, admin_model(admin), host, reserved_ip, &why))
		boot_explain_problem(explanation, "probe", DIAG_AS(&why));
}

static void reply_previews(
	struct admin *admin, const struct admin_client *client, const Pxe__BootExplainQuery *query)
{
	const Pxe__Member *self = admin_self(admin);
	Pxe__BootExplanation *explanation;

	if (self == NULL || query->ip.len != 4 || query->n_discovers > DHCP4_PREVIEWS_MAX) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"previews require a member of the cluster, an address, and at most %d requests",
			DHCP4_PREVIEWS_MAX);
		return;
	}
	explanation = dhcp4_previews(admin_model(admin), self, query);
	admin_reply_body(client, &explanation->base);
	pxe__boot_explanation__free_unpacked(explanation, NULL);
}

static void reply_explanation(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__BootExplainQuery *query = request->boot_explain;
	Pxe__BootExplanation *explanation;
	const Pxe__Member *self = admin_self(admin);
	char urls[BASE_URLS_MAX][BOOT_URL_BASE_BYTES];
	const char *url_list[BASE_URLS_MAX];
	struct boot_service service = {0, 0}, server;
	ProtobufCBinaryData user_class = {strlen(query->user_class), (uint8_t *)query->user_class};
	struct boot_client who = {
		.user_class = &user_class, .user_class_count = user_class.len > 0};
	struct model_levels levels;
	struct boot_source source;
	char groups[EXPLAIN_GROUPS_BYTES] = "", *rendered = NULL;
	const struct admin_waits waits = admin_waits(admin);
	struct dhcp_forecast forecast = {.model = waits.model,
		.source = &source,
		.self = self,
		.down = waits.down,
		.down_count = waits.down_count};
	size_t url_count;

	boot_source_of_model(admin_model(admin), &source);
	source.self = admin->config.self;
	source.tls = admin->config.tls;
	source.lists = admin->config.lists;
	if (!locate(admin, client, query, &forecast, &who))
		return;
	/* An import compares thousands of machines as if DHCP were on. */
	const bool probes =
		forecast.reserved_ip != 0 && !forecast.as_if_on && query->render[0] == '\0';

	if (probes && admin_probe_defers_reserved(
			      client, request, reply_explanation, forecast.reserved_ip))
		return;
	bool is6 = boot_client_is6(&who);
	boot_levels_of_model(waits.model, &who, &levels);
	explain_groups(&levels, &who, groups);
	drop_unused_settings(&forecast, &who, &levels);
	const char *interface = boot_client_interface(&source, &who);
	server = (struct boot_service){
		msg_member_ip_on(self, interface, is6), (uint16_t)self->http_port};
	if (boot_service_of(&source, &who, &service))
		server = service;
	url_count = base_urls(admin, &service, interface, is6, urls, url_list);
	if ((is6 || interface[0] != '\0') && server.ip == 0) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(subnet_unserved),
			"%s",
			!is6 ? "this node has no address on the interface of the machine's subnet; see: pxectl status"
			     : "this node has no IPv6 address for machines to load from, and no node owns an IPv6 service address; to set one: pxectl cluster set service=...");
		return;
	}
	if (query->render[0] == '/') {
		struct diag error;

		rendered = admin_files_render(admin, &source, &who, query->render, &error);
		if (rendered == NULL) {
			admin_reply_as(client,
				strcmp(error.code, CODE_NAME(object_not_found)) == 0
					? PXE__ADMIN_STATUS__ADMIN_NOT_FOUND
					: PXE__ADMIN_STATUS__ADMIN_REFUSED,
				DIAG_AS(&error));
			return;
		}
	} else if (query->render[0] != '\0') {
		rendered = boot_explain_render(&source, &who, query->render, url_list, url_count);
		if (rendered == NULL) {
			admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
				"the machine's profile has no template with this name; the generated files are boot.ipxe, grub.cfg, pxelinux.cfg and extlinux.conf, and the path of a diskless machine's file begins with /");
			return;
		}
	}
	explanation = boot_explain(&source, &who, server.ip, server.http_port, url_list, url_count);
	explain_dhcp(&waits, &forecast, who, explanation);
	if (probes)
		explain_conflict(admin, forecast.reserved_ip, explanation);
	if (!forecast.knows_traits)
		explain_unrecorded(waits.model, &who, user_class.len > 0, explanation);
	if (rendered != NULL)
		explanation->rendered = rendered;
	else if (!forecast.as_if_on)
		admin_files_explain(admin, &source, &who, explanation);
	explain_isolation(admin, explanation);
	admin_reply_body(client, &explanation->base);
	pxe__boot_explanation__free_unpacked(explanation, NULL);
}

void admin_on_boot_explain(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__BootExplainQuery *query = request->boot_explain;

	if (query->n_discovers > 0)
		reply_previews(admin, client, query);
	else
		reply_explanation(admin, client, request);
}

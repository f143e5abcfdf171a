#include "node/lease/dhcp4/dhcp4_preview.h"

#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "node/lease/dhcp4/dhcp4_pxe.h"
#include "node/lease/dhcp4/dhcp4_reply.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <string.h>

struct work {
	struct dhcp_view view;
	struct dhcp4_request request;
	Pxe__ClientInfo who;
	struct model_client client;
	const Pxe__Subnet *link;
	struct model_levels levels;
	struct boot_decision boot;
	struct dhcp_reply reply;
	uint32_t ip; /* to offer; 0: none */
	Pxe__DhcpPreview *preview;
};

/* ---- the address */

/* The requested address if a pool admits the client to it, else the start of the first such pool. */
static bool visit_pool(void *ctx, const void *object)
{
	struct work *work = ctx;
	const Pxe__Pool *pool = object;
	Pxe__DhcpPreview *preview = work->preview;
	uint32_t first = msg_ip4_get(pool->first_ip), last = msg_ip4_get(pool->last_ip);
	const Pxe__Subnet *subnet = model_subnet_on_link(work->view.model, work->link, first);

	if (subnet == NULL ||
		(model_pool_for(work->view.model, subnet, work->client, first) == NULL &&
			model_pool_for(work->view.model, subnet, work->client, last) == NULL))
		return true;
	if (work->request.common.wanted_ip >= first && work->request.common.wanted_ip <= last)
		work->ip = ip_v4(work->request.common.wanted_ip);
	else if (work->ip == 0)
		work->ip = first;
	Pxe__AddressRange *range = edit_new(&pxe__address_range__descriptor);
	ARRAY_PUSH(preview->ranges, preview->n_ranges, range);
	range->first_ip = message_data(pool->first_ip.data, pool->first_ip.len);
	range->last_ip = message_data(pool->last_ip.data, pool->last_ip.len);
	return true;
}

static void choose_address(struct work *work)
{
	work->ip = ip_v4(model_link_reserved_ip(work->view.model, work->client));
	work->preview->reserved = work->ip != 0;
	if (work->ip == 0)
		model_each(work->view.model, PXE__OBJECT_KIND__OBJECT_POOL, visit_pool, work);
}

/* ---- what is booted */

static char *render_script(const struct work *work)
{
	const struct dhcp4_request *request = &work->request;
	struct boot_client client = {.mac_bytes = request->common.mac_bytes,
		.arch = request->common.arch,
		.is_pxe = true,
		.is_ipxe = true,
		.levels = &work->levels,
		.now_ms = work->view.now_ms,
		.ip = work->ip,
		.subnet_ip = request->common.link_ip};
	struct boot_source source;
	char url[48];

	memcpy(client.mac, request->common.mac, request->common.mac_bytes);
	boot_source_of_model(work->view.model, &source);
	snprintf(url, sizeof url, "http://%s:%u", TEXT_IP4(work->view.serve_ip),
		work->view.http_port);
	return boot_script(&source, &client, (const char *const[]){url}, 1);
}

static void describe_boot(struct work *work)
{
	const struct boot_decision *boot = &work->boot;
	Pxe__DhcpPreview *preview = work->preview;
	const struct model_level *level;
	const char *profile =
		model_profile_of_levels(&work->levels, work->request.common.arch, &level);
	char image[MODEL_NAME_MAX + 1], digest[65];

	preview->profile = mem_strdup(profile != NULL ? profile : "");
	if (!dhcp_boot_has_file(boot) || boot->remote)
		return;
	if (boot->kind == BOOT_SCRIPT || boot->kind == BOOT_LOCAL) {
		preview->script = render_script(work);
	} else if (dhcp_boot_image_of(boot->loader, image, digest)) {
		preview->builtin_ipxe = strcmp(image, "ipxe") == 0;
		preview->path = mem_strdup(strchr(boot->loader, '/') + 1);
		preview->tree = mem_strdup(boot->tree);
	}
}

/* ---- the reply */

static const char *build_offer(struct work *work, bool is_proxy)
{
	const struct model *model = work->view.model;
	struct dhcp4_plan plan = {.view = &work->view,
		.request = &work->request,
		.subnet = is_proxy ? work->link : model_subnet_of(model, work->ip),
		.levels = &work->levels,
		.boot = &work->boot,
		.type = DHCP4_OFFER,
		/* Firmware gets the file of a proxy from port 4011. */
		.manner = is_proxy ? DHCP4_MANNER_BOOT_SERVER : DHCP4_MANNER_WHOLE,
		.server_id = work->view.serve_ip,
		.ip = work->ip};

	model_levels_of(model, plan.subnet, work->client, work->ip, &work->levels);
	plan.host = work->levels.host;
	dhcp_terms_of(&work->levels, &plan.terms);
	if (!is_proxy)
		plan.lease_s = model_lease_time_of_levels(&work->levels, 0);
	dhcp_boot_choose(&work->view, &work->request.common,
		(struct dhcp_boot_machine){&work->levels, NULL}, work->ip, "", &work->boot);
	describe_boot(work);
	if (is_proxy && !dhcp_boot_directs(&work->boot))
		return work->boot.why.text;
	bool is_built = dhcp4_reply_build(&plan, &work->reply);
	if (dhcp4_reply_lacks_boot(&plan, &work->reply, is_built, &work->boot.why))
		work->boot.kind = BOOT_NONE;
	if (!is_built)
		return "the reply would be too long";
	work->preview->offer = message_data(work->reply.data, work->reply.size);
	return work->boot.kind == BOOT_NONE ? work->boot.why.text : "";
}

/* Returns the problem, or "". */
static const char *preview_of(struct work *work, ProtobufCBinaryData discover, uint32_t link_ip)
{
	const struct dhcp_input input = {
		.packet = discover.data, .packet_bytes = discover.len, .link_ip = link_ip};
	struct dhcp4_request *request = &work->request;

	if (discover.len == 0 || dhcp4_request_parse(&input, request) != DHCP_COUNT_NONE ||
		request->common.stage != DHCP_STAGE_DISCOVER)
		return "the request is not a valid DHCPDISCOVER";
	work->link = model_subnet_of(work->view.model, link_ip);
	if (work->link == NULL)
		return "its subnet is not declared";
	if (work->link->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_OFF)
		return "its subnet has dhcp off";
	if (work->link->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID)
		dhcp4_request_by_client_id(request);
	dhcp_request_client_info(&request->common, &work->who);
	dhcp_request_attributes(&request->common, &work->who);
	work->client = model_client_of(work->view.model, work->link, &work->who);
	model_levels_of(work->view.model, work->link, work->client, 0, &work->levels);
	if (work->levels.ignore)
		return "its host or one of its groups is ignored";
	if (work->link->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY)
		return request->common.is_pxe || request->common.is_http
			       ? build_offer(work, true)
			       : "its subnet is in proxy mode";
	choose_address(work);
	return work->ip != 0 ? build_offer(work, false) : "no pool accepts this client";
}

Pxe__BootExplanation *dhcp4_previews(
	const struct model *model, const Pxe__Member *self, const Pxe__BootExplainQuery *query)
{
	Pxe__BootExplanation *explanation = edit_new(&pxe__boot_explanation__descriptor);
	struct work *work = mem_calloc(1, sizeof *work);

	explanation->previews = mem_calloc(query->n_discovers, sizeof(Pxe__DhcpPreview *));
	work->view = (struct dhcp_view){.model = model,
		.now_ms = model_stamp_ms(model),
		.self = self->id,
		.serve_ip = ip_v4(msg_member_ip_on(
			self, model_interface_of(model, msg_ip_get(query->ip)), false)),
		.http_port = (uint16_t)self->http_port};
	for (size_t i = 0; i < query->n_discovers; i++) {
		work->ip = 0;
		work->preview = explanation->previews[explanation->n_previews++] =
			edit_new(&pxe__dhcp_preview__descriptor);
		work->preview->problem =
			mem_strdup(preview_of(work, query->discovers[i], msg_ip4_get(query->ip)));
	}
	free(work);
	return explanation;
}

#include "node/lease/dhcp/protocol/dhcp_boot.h"

#include "node/boot/boot_erases.h"
#include "node/boot/boot_service.h"
#include "node/lease/dhcp/protocol/dhcp_answer.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/msg/msg_image.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_interface.h"
#include <stdio.h>
#include <string.h>

bool dhcp_boot_has_file(const struct boot_decision *decision)
{
	return decision->kind != BOOT_NONE && decision->file[0] != '\0';
}

bool dhcp_boot_directs(const struct boot_decision *decision)
{
	return dhcp_boot_has_file(decision) || decision->kind == BOOT_MENU || decision->cancels;
}

const char *dhcp_boot_cancel_url(
	const struct boot_decision *decision, char ret_url[DHCP_BOOT_CANCEL_URL_BYTES])
{
	snprintf(ret_url, DHCP_BOOT_CANCEL_URL_BYTES, "local://%s/boot-from-disk",
		TEXT_IP_HOST(decision->server_ip));
	return ret_url;
}

bool dhcp_boot_image_of(const char *file, char ret_image[MODEL_NAME_MAX + 1], char ret_digest[65])
{
	size_t size = strcspn(file, "/");
	if (file[size] != '/')
		return false;
	size_t name_bytes = strcspn(file, "/@");
	size_t digest_bytes = name_bytes < size ? size - name_bytes - 1 : 0;
	if (name_bytes == 0 || name_bytes > MODEL_NAME_MAX || digest_bytes > 64)
		return false;
	memcpy(ret_image, file, name_bytes);
	ret_image[name_bytes] = '\0';
	memcpy(ret_digest, file + name_bytes + (digest_bytes > 0 ? 1 : 0), digest_bytes);
	ret_digest[digest_bytes] = '\0';
	return true;
}

static const Pxe__ImageVersion *find_version(const struct model *model,
	const struct boot_source *source, const char *image_name, const char *digest_prefix)
{
	if (digest_prefix[0] != '\0')
		return source->pinned(source->records_ctx, image_name, digest_prefix);
	const Pxe__Image *image = model_image(model, image_name);
	if (image == NULL || image->current_digest.len != 32)
		return NULL;
	return model_image_version(model, image_name, msg_image_served(image)->data);
}

/* The live member that holds the version and comes first for this client; NULL: we do, or nobody
 * does. Clients spread over the holders as they do over the nodes that answer. */
static const Pxe__Member *choose_holder(const struct dhcp_view *view,
	const struct dhcp_request *request, const char *interface, const Pxe__ImageVersion *version)
{
	const Pxe__Member *best = NULL;
	uint64_t best_score = 0;
	for (size_t i = 0; i < version->n_holders; i++) {
		uint64_t id = version->holders[i];
		if (id == view->self)
			return NULL;
		const Pxe__Member *member = dhcp_answer_is_live(view, id, interface)
						    ? model_member(view->model, id)
						    : NULL;
		if (msg_member_ip_on(member, interface, request->is6) == 0)
			continue;
		uint64_t score = dhcp_request_hash(request->client, request->client_bytes, id);
		if (best == NULL || score > best_score) {
			best = member;
			best_score = score;
		}
	}
	return best;
}

/* The node at whose own address the client is to load; NULL: the usual one. All nodes answer a relay's
 * unicast. They name the same node, the leader if it hears that relay, so that it is known where the
 * client has gone. */
static const Pxe__Member *choose_node(const struct dhcp_view *view,
	const struct dhcp_request *request, const char *interface,
	const struct steer_advice *advice)
{
	const Pxe__Member *best = NULL;
	uint64_t best_score = 0, least = UINT64_MAX;
	const bool follows_leader = request->is_relayed && request->unicast &&
				    dhcp_answer_is_live(view, view->leader, interface) &&
				    steer_rating_of(advice, view->leader).hears_subnet;
	const uint64_t usual = follows_leader ? view->leader : view->self;

	if (!advice->avoids_any && usual == view->self)
		return NULL;
	for (size_t i = 0; i < advice->count; i++) {
		const struct steer_rating *node = &advice->node[i];
		const Pxe__Member *member = model_member(view->model, node->id);
		const uint64_t score = node->id == usual ? UINT64_MAX
							 : dhcp_request_hash(request->client,
								   request->client_bytes, node->id);

		if ((node->id != view->self && !dhcp_answer_is_live(view, node->id, interface)) ||
			msg_member_ip_on(member, interface, request->is6) == 0 ||
			node->penalty > least || (node->penalty == least && score <= best_score))
			continue;
		best = member;
		best_score = score;
		least = node->penalty;
	}
	return best;
}

uint64_t dhcp_boot_node_of(const struct dhcp_view *view, const struct boot_decision *decision)
{
	struct boot_source source;

	if (!dhcp_boot_has_file(decision) || decision->remote || decision->next_server_ip != 0)
		return 0;
	boot_source_of_model(view->model, &source);
	const uint64_t owner = boot_service_owner(&source, decision->server_ip);
	const Pxe__Member *member =
		owner == 0 ? model_member_of_ip(view->model, decision->server_ip) : NULL;

	return member != NULL ? member->id : owner;
}

static void fill_client(
	const struct dhcp_request *request, ipaddr ip, struct boot_client *ret_client)
{
	*ret_client = (struct boot_client){
		.mac_bytes = request->mac_bytes,
		.has_uuid = request->has_uuid,
		.arch = request->arch,
		.is_pxe = request->is_pxe,
		.is_http = request->is_http,
		.is_ipxe = request->is_ipxe,
		.is_limited = request->is_limited,
		.no_menu = request->no_menu,
		.no_http = request->no_http,
		.no_https = request->no_https,
		.is_chainloaded = request->is_chainloaded,
		.ip = ip,
		.subnet_ip = request->link_ip,
	};
	memcpy(ret_client->mac, request->mac, request->mac_bytes);
	memcpy(ret_client->uuid, request->uuid, sizeof request->uuid);
}

bool dhcp_boot_names_responder(const struct dhcp_view *view, const struct dhcp_request *request)
{
	struct boot_source source;
	struct boot_client client;
	struct boot_service service;
	if (!request->is_pxe && !request->is_http)
		return false;
	boot_source_of_model(view->model, &source);
	fill_client(request, 0, &client);
	client.now_ms = view->now_ms;
	return !boot_service_of(&source, &client, &service);
}

/* A request for a boot script may have nothing but the MAC address and the record. */
static void choose_by_record(const struct boot_source *source, const Pxe__Machine *record,
	struct boot_client *client, struct boot_choice *ret_choice)
{
	client->machine = record;
	client->has_uuid = record != NULL && record->uuid.len == sizeof client->uuid;
	if (client->has_uuid)
		memcpy(client->uuid, record->uuid.data, sizeof client->uuid);
	boot_choose(source, client, ret_choice);
}

static bool changes_groups(
	const struct model *model, struct boot_client client, const Pxe__Machine *changed)
{
	struct model_levels old, now;

	boot_levels_of_model(model, &client, &old);
	client.machine = changed;
	boot_levels_of_model(model, &client, &now);
	for (size_t i = 0; old.count == now.count && i < old.count; i++)
		if (strcmp(old.level[i].name, now.level[i].name) != 0)
			return true;
	return old.count != now.count;
}

bool dhcp_boot_risks_erasure(const struct dhcp_view *view, const struct dhcp_request *request,
	const Pxe__Machine *stored, const Pxe__Machine *changed)
{
	struct boot_source source;
	struct boot_client client;
	struct boot_choice old, now;

	boot_source_of_model(view->model, &source);
	source.lists.inspector = view->inspector;
	fill_client(request, 0, &client);
	client.now_ms = view->now_ms;
	choose_by_record(&source, changed, &client, &now);
	choose_by_record(&source, stored, &client, &old);
	const bool has_moved = stored != NULL && model_uuids_differ(stored->uuid, changed->uuid);
	const bool is_newly_barred = now.bar[0] != '\0' && old.bar[0] == '\0';

	/* The groups of the outdated switch port may have another profile or another disk. */
	if (!has_moved && old.host == now.host && !is_newly_barred &&
		(old.is_locked || !now.is_locked))
		return !old.bars_erasure && changes_groups(view->model, client, changed) &&
		       boot_erases_is_offered(&source, &client, old.profile);
	/* The other nodes may have armed the stored host since this node last heard from them. */
	if (old.host != NULL)
		return once_is_open(old.once) || boot_erases_is_possible(&source, &client);
	if (old.bars_erasure)
		return false;
	return old.builtin == BOOT_BUILTIN_MENU
		       ? boot_erases_is_possible(&source, &client)
		       : boot_erases_is_offered(&source, &client, old.profile);
}

static ipaddr own_address(const struct dhcp_view *view, const char *interface, bool is6)
{
	if (!is6 && interface[0] == '\0')
		return view->serve_ip;
	return msg_member_ip_on(model_member(view->model, view->self), interface, is6);
}

static void decide_no_server(const struct dhcp_request *request, struct boot_decision *ret_decision)
{
	*ret_decision = (struct boot_decision){.kind = BOOT_NONE};
	if (request->is_pxe || request->is_http)
		diag_set(&ret_decision->why, CODE(boot_no_server), "%s",
			!request->is6
				? "no address to boot from: this node has none on the subnet's interface; see: pxectl status"
				: "no IPv6 address to boot from: there is no IPv6 service address, and this "
				  "node has no IPv6 address. To add one: pxectl cluster set service=ADDRESS,...");
}

void dhcp_boot_choose(const struct dhcp_view *view, const struct dhcp_request *request,
	struct dhcp_boot_machine machine, ipaddr ip, const char *number,
	struct boot_decision *ret_decision)
{
	struct boot_source source;
	struct boot_client client;
	boot_source_of_model(view->model, &source);
	source.tls = view->tls;
	source.steer = view->steer;
	source.lists.inspector = view->inspector;
	fill_client(request, ip, &client);
	client.now_ms = view->now_ms;
	struct boot_service service;
	const char *interface = boot_client_interface(&source, &client);
	ipaddr own_ip = own_address(view, interface, request->is6);
	/* An isolated node does not know who owns a service address, so it prefers its own address.
	 * It need not have one in IPv6; it takes over the service addresses that lose their owner. */
	bool has_server =
		(!view->isolated || own_ip == 0) && boot_service_of(&source, &client, &service);
	client.levels = machine.levels;
	client.machine = machine.record;
	if (!has_server) {
		const struct steer_advice advice = boot_service_advice(&source, &client);
		const Pxe__Member *node = choose_node(view, request, interface, &advice);

		has_server = node != NULL;
		if (has_server)
			service = (struct boot_service){
				msg_member_ip_on(node, interface, request->is6),
				(uint16_t)node->http_port};
	}
	/* Firmware gives up after a reply without a file, but retries an address that a node is about
	 * to take, as in the first moments of a restored cluster. */
	if (!has_server && own_ip == 0) {
		service =
			(struct boot_service){boot_service_any(&source, &client), view->http_port};
		has_server = service.ip != 0;
	}
	if (!has_server && own_ip == 0) {
		decide_no_server(request, ret_decision);
		return;
	}
	if (!request->is_pxe && !request->is_http) {
		boot_decide_plain(&source, &client, has_server ? service.ip : own_ip, ret_decision);
		return;
	}
	client.has_item = request->has_item;
	client.item = request->item;
	snprintf(client.boot, sizeof client.boot, "%s", number);
	if (has_server) {
		boot_decide(&source, &client, service.ip, service.http_port, ret_decision);
		return;
	}
	boot_decide(&source, &client, own_ip, view->http_port, ret_decision);
	if (ret_decision->remote ||
		(ret_decision->kind != BOOT_LOADER && ret_decision->kind != BOOT_HTTP))
		return;

	char image[MODEL_NAME_MAX + 1], digest[65];
	if (!dhcp_boot_image_of(ret_decision->loader, image, digest))
		return;
	const Pxe__ImageVersion *version = find_version(view->model, &source, image, digest);
	const Pxe__Member *holder =
		version != NULL ? choose_holder(view, request, interface, version) : NULL;
	if (holder == NULL)
		return;
	boot_decide(&source, &client, msg_member_ip_on(holder, interface, request->is6),
		(uint16_t)holder->http_port, ret_decision);
}

#include "node/manage/admin/review/admin_foreign.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/network.h"
#include "proto/host/dhcp_ask.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "proto/rule/review/review.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FOREIGN_KEPT_MS 3000 /* for which a commit uses the result of its trial */

struct search {
	uv_work_t work;
	struct admin_pending *pending;
	char interface[MODEL_NAME_MAX + 1];
	struct dhcp_answer answers[DHCP_ASK_MAX];
	int count; /* negative: the DISCOVER could not be sent */
};

/* ---- the links that change */

static bool assigns(const Pxe__Settings *settings, const Pxe__Subnet *subnet)
{
	return subnet == NULL || subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER
		       ? settings->dhcp == PXE__DHCP_MODE__DHCP_ON
		       : subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON;
}

static const Pxe__Put *put_of(const Pxe__Changes *changes, size_t index, Pxe__Put__ObjectCase kind)
{
	const Pxe__Command *command = changes->commands[index];

	return command->op_case == PXE__COMMAND__OP_PUT && command->put->object_case == kind
		       ? command->put
		       : NULL;
}

/* Returns true if the changes make the cluster assign the addresses of the link that has this one.
 * `interface` is that of an additional link, which is served only while a subnet names it, or NULL. */
static bool begins_to_assign(
	const struct model *model, const Pxe__Changes *changes, ipaddr ip, const char *interface)
{
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const bool is_served =
		interface == NULL || (subnet != NULL && strcmp(subnet->interface, interface) == 0);
	const Pxe__Put *put;

	if (ip == 0 || ip_is6(ip) || settings == NULL || (is_served && assigns(settings, subnet)))
		return false;
	for (size_t i = 0; i < changes->n_commands; i++) {
		if ((put = put_of(changes, i, PXE__PUT__OBJECT_SETTINGS)) != NULL)
			settings = put->settings;
		if ((put = put_of(changes, i, PXE__PUT__OBJECT_SUBNET)) != NULL &&
			review_accepts(&put->subnet->base) && msg_subnet_has(put->subnet, ip))
			subnet = put->subnet;
	}
	return assigns(settings, subnet);
}

/* Returns the first interface of this node on which the cluster begins to assign addresses, or NULL. */
static const char *find_interface(
	const struct admin *admin, const struct model *model, const Pxe__Changes *changes)
{
	const Pxe__Member *self = model_member(model, admin->config.self);

	if (self == NULL || admin->config.interface == NULL || admin->config.interface[0] == '\0')
		return NULL;
	if (begins_to_assign(model, changes, msg_ip_get(self->serve_ip), NULL))
		return admin->config.interface;
	for (size_t i = 0; i < changes->n_commands; i++) {
		const Pxe__Put *put = put_of(changes, i, PXE__PUT__OBJECT_SUBNET);

		if (put != NULL && put->subnet->interface[0] != '\0' &&
			begins_to_assign(model, changes, msg_ip_get(put->subnet->network_ip),
				put->subnet->interface))
			return put->subnet->interface;
	}
	return NULL;
}

/* ---- the search */

static void run_search(uv_work_t *work)
{
	struct search *search = work->data;

	search->count = dhcp_ask(search->interface, DHCP_ASK_WAIT_MS, search->answers);
}

static void keep_result(struct admin *admin, const struct search *search)
{
	struct admin_foreign *found = &admin->foreign;

	*found = (struct admin_foreign){.at_ms = uv_now(admin->config.loop),
		.error = search->count < 0 ? -search->count : 0};
	memcpy(found->interface, search->interface, sizeof found->interface);
	/* The cluster itself may already serve another subnet of this segment. */
	for (int i = 0; i < search->count; i++)
		if (search->answers[i].offered_ip != 0 &&
			!dhcp4_watch_is_ours(admin_model(admin), search->answers[i].server_ip))
			found->server_ip = search->answers[i].server_ip;
}

static void on_search_ended(uv_work_t *work, int status)
{
	struct search *search = work->data;
	struct admin_pending *pending = search->pending;
	struct admin *admin = pending->admin;

	(void)status;
	if (admin != NULL) {
		keep_result(admin, search);
		if (admin_is_left_behind(admin))
			admin_reply_no_quorum(&pending->client);
		else
			pending->handler(admin, &pending->client, pending->request);
	}
	admin_pending_free(pending);
	free(search);
}

static void begin_search(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const char *interface)
{
	struct admin *admin = client->door->admin;
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_FOREIGN);

	if (pending == NULL)
		return;
	pending->request = msg_copy(&request->base);
	struct search *search = mem_alloc(sizeof *search);

	*search = (struct search){.work.data = search, .pending = pending};
	snprintf(search->interface, sizeof search->interface, "%s", interface);
	pending->handler = handler;
	pending->client.has_searched_dhcp = true;
	admin->foreign.is_searching = true;
	uv_queue_work(admin->config.loop, &search->work, run_search, on_search_ended);
}

bool admin_foreign_defers(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, const Pxe__Changes *changes)
{
	struct admin *admin = client->door->admin;
	struct admin_foreign *found = &admin->foreign;
	const bool is_trial = request->body_case == PXE__ADMIN_REQUEST__BODY_TRIAL;
	const char *interface = find_interface(admin, model, changes);

	if (interface == NULL || client->has_searched_dhcp)
		return false;
	if (client->is_confirmed || (is_trial && request->trial->is_preview)) {
		found->interface[0] = '\0';
		return false;
	}
	if (!is_trial && !admin_warnings_for(client).is_for_web &&
		strcmp(found->interface, interface) == 0 &&
		uv_now(admin->config.loop) < found->at_ms + FOREIGN_KEPT_MS)
		return false;
	if (found->is_searching)
		admin_reply_busy(client, "this node is looking for other DHCP servers");
	else
		begin_search(client, request, handler, interface);
	return true;
}

void admin_foreign_tick(struct admin *admin)
{
	struct admin_pending *pending;

	if (!admin->foreign.is_searching)
		return;
	LIST_FOREACH(pending, &admin->pending, link)
	{
		Pxe__AdminReply progress = PXE__ADMIN_REPLY__INIT;

		progress.more = true;
		if (pending->kind == ADMIN_PENDING_FOREIGN &&
			pending->client.door->kind != ADMIN_DOOR_WEB)
			(void)admin_reply(&pending->client, &progress);
	}
}

/* ---- warnings */

static void warn_of_leased_nodes(const struct admin *admin, const struct model *model,
	const Pxe__Changes *changes, const struct warning_check *check)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = admin_members(admin, members);

	for (size_t i = 0; i < count; i++) {
		const Pxe__NodeServer *server = members[i]->server;

		for (size_t k = 0; server != NULL && k < server->n_cards; k++) {
			const ipaddr ip = msg_ip_get(server->cards[k]->ip);

			if (server->cards[k]->leased && begins_to_assign(model, changes, ip, NULL))
				warning_add(check, WARNING_CLUSTER, "dhcp", 0,
					CODE(node_needs_own_dhcp), FINDING_LEASED, members[i]->name,
					TEXT_IP(ip));
		}
	}
}

void admin_foreign_check(const struct admin *admin, const struct model *model,
	const Pxe__Changes *changes, size_t index, struct review_list *list)
{
	const struct admin_foreign *found = &admin->foreign;
	const char *interface = find_interface(admin, model, changes);
	const struct warning_check check =
		review_list_about(list, (struct review_subject){KIND(SETTINGS), "", index});

	warn_of_leased_nodes(admin, model, changes, &check);
	if (interface == NULL || strcmp(found->interface, interface) != 0)
		return;
	if (found->error != 0)
		warning_add(&check, WARNING_CLUSTER, "dhcp", 0, CODE_ONLY(not_checked),
			"this node could not look for other DHCP servers on %s: %s", interface,
			strerror(found->error));
	if (found->server_ip != 0)
		warning_add(&check, WARNING_CLUSTER, "dhcp", 0, CODE(foreign_server__on),
			"another DHCP server, %s, still answers on %s, so two machines may get the same address",
			TEXT_IP(found->server_ip), interface);
}

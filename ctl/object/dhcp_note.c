#include "ctl/object/dhcp_note.h"

#include "ctl/client/client.h"
#include "proto/base/text.h"
#include "proto/cred/node_conf.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/network.h"
#include "proto/finding/finding.h"
#include "proto/host/dhcp_ask.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/kind.h"

#include <string.h>

/* `subnet` may be NULL. */
static bool assigns_addresses(const Pxe__Settings *settings, const Pxe__Subnet *subnet)
{
	return subnet == NULL || subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER
		       ? settings->dhcp == PXE__DHCP_MODE__DHCP_ON
		       : subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON;
}

static void warn_of_servers(struct ctl *ctl, const char *interface, const Pxe__Settings *settings)
{
	struct dhcp_answer answers[DHCP_ASK_MAX];
	const int count = dhcp_ask(interface, DHCP_ASK_WAIT_MS, answers);

	ctl->has_probed_dhcp = true;
	if (count < 0)
		ctl_hint(ctl, "could not look for other DHCP servers on %s: %s", interface,
			strerror(-count));
	for (int i = 0; i < count; i++) {
		/* The cluster itself may already serve another subnet of this segment. */
		if (answers[i].offered_ip == 0 ||
			msg_is_service_ip(settings, answers[i].server_ip) ||
			msg_ip_get(settings->server_ip) == answers[i].server_ip)
			continue;
		ctl_warn(ctl, NULL, CODE(foreign_server__event),
			"another DHCP server, %s, still answers on %s, so two machines may get the same address. Stop it",
			TEXT_IP(answers[i].server_ip), interface);
	}
}

static void warn_of_leased_nodes(struct ctl *ctl, const Pxe__Subnet *subnet)
{
	Pxe__InfoQuery query = PXE__INFO_QUERY__INIT;
	const Pxe__AdminReply *reply;

	if (client_try_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_OBJECTS, &reply) != CTL_OK)
		return;
	const Pxe__ObjectList *list = reply->objects;

	for (size_t i = 0; i < list->n_members; i++) {
		const Pxe__NodeServer *server = list->members[i]->server;

		for (size_t k = 0; server != NULL && k < server->n_cards; k++) {
			const ipaddr ip = msg_ip_get(server->cards[k]->ip);

			if (server->cards[k]->leased &&
				(subnet == NULL || msg_subnet_has(subnet, ip)))
				ctl_warn(ctl, NULL, CODE(node_needs_own_dhcp), FINDING_LEASED,
					list->members[i]->name, TEXT_IP(ip));
		}
	}
}

static bool load_own_node(
	const struct ctl *ctl, const Pxe__Settings *settings, struct node_conf *ret_conf)
{
	char error[NODE_CONF_ERROR_BYTES];

	return node_conf_load(ctl->directory, ret_conf, error, sizeof error) == 0 &&
	       !ip_is6(ret_conf->serve_ip) &&
	       settings->cluster_id.len == sizeof ret_conf->cluster_id &&
	       memcmp(settings->cluster_id.data, ret_conf->cluster_id, settings->cluster_id.len) ==
		       0;
}

static void note_cluster_mode(
	struct ctl *ctl, const Pxe__Settings *before, const Pxe__Settings *after)
{
	const Pxe__Subnet *own = NULL;
	const Pxe__ObjectList *list;
	struct node_conf conf;

	if (before == NULL || before->dhcp == after->dhcp || !load_own_node(ctl, before, &conf) ||
		client_try_objects(ctl, KIND(SUBNET), "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < list->n_subnets; i++)
		if (msg_subnet_has(list->subnets[i], conf.serve_ip))
			own = list->subnets[i];
	if (assigns_addresses(before, own) || !assigns_addresses(after, own))
		return;
	warn_of_servers(ctl, conf.interface, before);
	warn_of_leased_nodes(ctl, own);
}

static void note_subnet_mode(struct ctl *ctl, const Pxe__Subnet *before, const Pxe__Subnet *after)
{
	const Pxe__ObjectList *list;
	struct node_conf conf;

	if (after->dhcp == (before != NULL ? before->dhcp
					   : PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER) ||
		msg_subnet_is6(after) ||
		client_try_objects(ctl, KIND(SETTINGS), "", &list) != CTL_OK ||
		list->settings == NULL || assigns_addresses(list->settings, before) ||
		!assigns_addresses(list->settings, after) ||
		!load_own_node(ctl, list->settings, &conf))
		return;
	if (after->interface[0] != '\0')
		warn_of_servers(ctl, after->interface, list->settings);
	else if (msg_subnet_has(after, conf.serve_ip))
		warn_of_servers(ctl, conf.interface, list->settings);
	warn_of_leased_nodes(ctl, after);
}

void dhcp_note_change(
	struct ctl *ctl, const ProtobufCMessage *before, const ProtobufCMessage *after)
{
	if (ctl->has_probed_dhcp || after == NULL)
		return;
	if (after->descriptor == &pxe__settings__descriptor)
		note_cluster_mode(ctl, (const void *)before, (const void *)after);
	if (after->descriptor == &pxe__subnet__descriptor)
		note_subnet_mode(ctl, (const void *)before, (const void *)after);
}

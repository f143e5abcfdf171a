/* status, node list: the cluster as one node sees it. */
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_upgrade.h"

#include "proto/base/array.h"
#include "proto/finding/finding.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_ip.h"
#include "proto/wording/server_names.h"

#include <inttypes.h>

#define STATUS_TEXT_BYTES 640

static const struct table_column node_columns[] = {{"NODE", false, false}, {"ROLE", false, false},
	{"ADDRESS", false, false}, {"STATE", false, false}, {"BEHIND", true, false},
	{"DHCP/s", true, false}, {"BOOTS", true, false}, {"IMAGES", true, false},
	{"FALLBACK", true, false}, {"UNMERGED", true, true}, {"SERVICE", false, true},
	{"ID", true, true}, {"APPLIED", true, true}, {"FREE", true, true}, {"VERSION", false, true},
	{"HOSTNAME", false, false}};

static int print_nodes(const struct ctl *ctl, const Pxe__Status *status)
{
	const bool has_hosts = server_names_of_status(status).count > 0;
	struct table *table = table_new(node_columns, ARRAY_COUNT(node_columns) - !has_hosts);
	char text[SHOW_BYTES];

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		table_cell(table, node->name);
		table_cell(table, node->raft_role);
		table_cell(table, node->address);
		table_cell(table, finding_node_state(node, text, sizeof text));
		table_cellf(table, "%" PRIu64, node->behind);
		table_cellf(table, "%" PRIu32, node->dhcp_per_s);
		table_cellf(table, "%" PRIu32, node->boots);
		table_cellf(table, "%" PRIu32 "/%" PRIu32, node->images_held, node->images);
		if (node_is(node, NODE_ISOLATED)) {
			table_cellf(table, "%" PRIu32 "/%" PRIu32, node->reserve_free,
				node->reserve_held);
		} else {
			table_cellf(table, "%" PRIu32, node->reserve_held);
		}
		table_cellf(table, "%" PRIu32, node->journal);
		table_cell(table, node->n_held_ip > 0
					  ? show_ips(node->held_ip, node->n_held_ip, text)
				  : node->remote   ? "none (remote)"
				  : node->can_hold ? "none"
						   : "cannot own any");
		table_cellf(table, "%" PRIu64, node->id);
		table_cellf(table, "%" PRIu64, node->applied);
		table_cell(table, node->free_bytes == 0 ? "" : show_size(node->free_bytes, text));
		table_cell(table, node->version);
		if (has_hosts)
			table_cell(table, node->host_name);
	}
	return show_table(ctl, table);
}

static void print_head(const struct ctl *ctl, const Pxe__Status *status)
{
	const char *color = !ctl->color                            ? ""
			    : cluster_is(status, CLUSTER_HEALTHY)  ? "\033[32m"
			    : cluster_is(status, CLUSTER_DEGRADED) ? "\033[33m"
								   : "\033[31m";
	char ip[SHOW_BYTES], epoch[40] = "";

	if (status->epoch > 1)
		snprintf(epoch, sizeof epoch, "  epoch %" PRIu64, status->epoch);
	fprintf(ctl->out,
		"%s  %s%s%s  %" PRIu32 " of %" PRIu32
		" voters  leader %s  server %s  DHCP %s  revision %" PRIu64 "%s\n",
		status->cluster, color, status->health, ctl->color ? "\033[0m" : "",
		status->voters_up, status->voters,
		status->leader[0] == '\0' ? "none" : status->leader,
		status->server_ip.len == 0 ? "-" : show_ip(&status->server_ip, ip),
		status->dhcp[0] == '\0' ? "-" : status->dhcp, status->revision, epoch);
}

/* The table already shows a witness or a drained node that has no other condition. */
static void print_conditions(const struct ctl *ctl, const Pxe__Status *status)
{
	char text[NODE_CONDITIONS_BYTES];

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];

		if (node->n_conditions > 1 || node_has_fault(node))
			fprintf(ctl->out, "CONDITIONS %s: %s\n", node->name,
				node_conditions_text(node, text));
	}
}

static void print_load(const struct ctl *ctl, const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];

		if (!node->saturated && node->waiting == 0)
			continue;
		fprintf(ctl->out, "LOAD %s is %s", node->name,
			node->saturated ? "saturated" : "busy");
		if (node->capacity_bytes_per_s != 0)
			fprintf(ctl->out, " at %.1f Mbit/s",
				(double)node->capacity_bytes_per_s / 125000);
		fprintf(ctl->out, ": %" PRIu32 " downloading, %" PRIu32 " waiting\n",
			node->downloads, node->waiting);
	}
}

static void print_pools(const struct ctl *ctl, const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_pools; i++) {
		const Pxe__PoolStatus *pool = status->pools[i];
		uint64_t taken = pool->used + pool->reserve;
		fprintf(ctl->out, "POOL %s %" PRIu64 " of %" PRIu64 " used (%" PRIu64 " %%), ",
			pool->name, pool->used, pool->size,
			pool->size == 0 ? 100 : pool->used * 100 / pool->size);
		if (pool->blocked > 0)
			fprintf(ctl->out,
				"%" PRIu64 " left for new machines, %" PRIu64 " blocked\n",
				pool->available, pool->blocked);
		else
			fprintf(ctl->out, "%" PRIu64 " free, %" PRIu64 " in fallback pools\n",
				taken < pool->size ? pool->size - taken : 0, pool->reserve);
	}
}

static void print_service(const struct ctl *ctl, const Pxe__Status *status)
{
	char ip[SHOW_BYTES], text[SHOW_BYTES];

	for (size_t i = 0; i < status->n_service; i++) {
		bool is_identifier =
			msg_ip_get(status->service[i]->ip) == msg_ip_get(status->server_ip);
		fprintf(ctl->out, "SERVICE %s %s%s\n", show_ip(&status->service[i]->ip, ip),
			finding_service_state(status, status->service[i], text, sizeof text),
			is_identifier ? ", the server identifier" : "");
	}
}

/* Machines that have their root in an image, or install themselves from one. */
static void print_readers(const struct ctl *ctl, const Pxe__Status *status)
{
	uint32_t replaced = status->readers_replaced;

	if (status->readers == 1) {
		fprintf(ctl->out, "ROOTS 1 machine%s\n",
			replaced > 0 ? ", on a replaced version" : "");
	} else if (status->readers > 1 && replaced > 0) {
		fprintf(ctl->out,
			"ROOTS %" PRIu32 " machines, %" PRIu32 " of them on replaced versions\n",
			status->readers, replaced);
	} else if (status->readers > 1) {
		fprintf(ctl->out, "ROOTS %" PRIu32 " machines\n", status->readers);
	}
}

static void print_upgrade(const struct ctl *ctl, const Pxe__Status *status)
{
	char text[STATUS_TEXT_BYTES];

	if (cmd_upgrade_text(status, text, sizeof text)[0] != '\0')
		fprintf(ctl->out, "UPGRADE %s\n", text);
}

static int cmd_status(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__Status *status;

	ctl->reads_old_state = true;
	int result = client_status(ctl, &status);

	(void)in;
	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON) {
		result = ctl_print_json(ctl, &status->base);
	} else if (ctl->format == CTL_NAME) {
		fprintf(ctl->out, "%s\n", status->cluster);
	} else {
		print_head(ctl, status);
		print_nodes(ctl, status);
		print_conditions(ctl, status);
		print_service(ctl, status);
		print_load(ctl, status);
		print_pools(ctl, status);
		print_readers(ctl, status);
		print_upgrade(ctl, status);
		if (status->failover != NULL)
			fprintf(ctl->out, "FAILOVER %s\n", status->failover->text);
		for (size_t i = 0; i < status->n_warnings; i++)
			fprintf(ctl->out, "!  %s\n", status->warnings[i]);
		for (size_t i = 0; ctl->format == CTL_WIDE && i < status->n_counters; i++) {
			fprintf(ctl->out, "%-28s %" PRIu64 "\n", status->counters[i]->name,
				status->counters[i]->value);
		}
	}
	return result;
}

static int cmd_node_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__Status *status;

	ctl->reads_old_state = true;
	int result = client_status(ctl, &status);

	(void)in;
	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON) {
		Pxe__Status nodes = *status;
		nodes.n_pools = nodes.n_warnings = nodes.n_counters = nodes.n_service = 0;
		nodes.n_problems = nodes.n_segments6 = nodes.n_limits = 0;
		nodes.failover = NULL;
		result = ctl_print_json(ctl, &nodes.base);
	} else if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < status->n_nodes; i++)
			fprintf(ctl->out, "%s\n", status->nodes[i]->name);
	} else {
		result = print_nodes(ctl, status);
	}
	return result;
}

const struct command status_commands[] = {
	{"status", NULL, "", 0, 0, "show quorum, nodes, pools and what needs attention", NULL,
		"  pxectl status\n  pxectl -o json status | jq .nodes", NO_OPTIONS, cmd_status},
	{"node", "list", "", 0, 0, "list the nodes and their state", NULL, NULL, NO_OPTIONS,
		cmd_node_list},
	{0},
};

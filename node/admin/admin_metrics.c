#include "node/admin/admin_metrics.h"

#include "node/admin/admin_impl.h"
#include "node/timeline/timeline_service.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip4.h"
#include "proto/msg/once_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A value between quotes: backslash, quote and newline are escaped. */
static void put_quoted(FILE *out, const char *text)
{
	fputc('"', out);
	for (; *text != '\0'; text++)
		if (*text == '\\' || *text == '"')
			fprintf(out, "\\%c", *text);
		else if (*text == '\n')
			fputs("\\n", out);
		else
			fputc(*text, out);
	fputc('"', out);
}

static void put_head(FILE *out, const char *name, const char *type, const char *help)
{
	fprintf(out, "# HELP pxecluster_%s %s\n# TYPE pxecluster_%s %s\n", name, help, name, type);
}

static void put_gauge(FILE *out, const char *name, const char *help, uint64_t value)
{
	put_head(out, name, "gauge", help);
	fprintf(out, "pxecluster_%s %" PRIu64 "\n", name, value);
}

static void put_info(FILE *out, const Pxe__Status *status)
{
	put_head(out, "info", "gauge", "Always 1; what answers.");
	fputs("pxecluster_info{cluster=", out);
	put_quoted(out, status->cluster);
	fputs(",node=", out);
	put_quoted(out, status->node);
	fputs(",leader=", out);
	put_quoted(out, status->leader);
	fputs(",dhcp=", out);
	put_quoted(out, status->dhcp);
	fputs(",version=\"" PXE_VERSION "\"} 1\n", out);
}

static const Pxe__NodeStatus *self_of(const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_nodes; i++)
		if (strcmp(status->nodes[i]->name, status->node) == 0)
			return status->nodes[i];
	return NULL;
}

static void put_cluster(FILE *out, const Pxe__Status *status)
{
	size_t unexpected = 0;

	for (size_t i = 0; i < status->n_foreign; i++)
		unexpected += !status->foreign[i]->expected;
	put_gauge(out, "quorum", "1: a majority of the voters is in contact.",
		strcmp(status->health, "healthy") == 0 || strcmp(status->health, "degraded") == 0);
	put_gauge(out, "voters", "Nodes that vote.", status->voters);
	put_gauge(out, "voters_up", "Of those, the ones that are heard.", status->voters_up);
	put_gauge(out, "raft_term", "Term of the log.", status->term);
	put_gauge(
		out, "raft_applied", "Last log entry that this node has applied.", status->applied);
	put_gauge(out, "revision", "Number of the last change.", status->revision);
	put_gauge(out, "state_level", "What all nodes do, whatever their version.", status->level);
	put_gauge(out, "warnings", "What 'pxectl status' says to look after.", status->n_warnings);
	put_gauge(out, "leases", "Addresses that are not free.", status->leases);
	put_gauge(out, "merge_conflicts", "Addresses that were leased twice; never other than 0.",
		status->merge_conflicts);
	put_gauge(out, "foreign_dhcp_servers",
		"Other DHCP servers on the segment that should not be there.", unexpected);
	put_head(out, "as_of_seconds", "gauge", "Cluster time of these values, since 1970.");
	fprintf(out, "pxecluster_as_of_seconds %" PRIu64 ".%03u\n", status->cluster_ms / 1000,
		(unsigned)(status->cluster_ms % 1000));
}

static void put_self(FILE *out, const Pxe__Status *status)
{
	static const char *const roles[] = {"leader", "voter", "learner", "witness"};
	const Pxe__NodeStatus *self = self_of(status);

	if (self == NULL)
		return;
	put_head(out, "raft_role", "gauge", "1 for the role of this node.");
	for (size_t i = 0; i < ARRAY_COUNT(roles); i++) {
		fprintf(out, "pxecluster_raft_role{role=\"%s\"} %d\n", roles[i],
			strcmp(roles[i], self->raft_role) == 0);
	}
	put_gauge(out, "isolated", "1: no quorum, the node serves by itself.",
		self->isolated ? 1 : 0);
	put_gauge(out, "reserve_addresses", "Addresses of its own for times without the quorum.",
		self->reserve_held);
	put_gauge(out, "reserve_free_addresses", "Of those, the ones that it could lease now.",
		self->reserve_free);
	put_gauge(out, "journal_entries", "Leases given alone that are not merged yet.",
		self->journal);
	put_gauge(out, "dhcp_answers_per_second", "In the last full second.", self->dhcp_per_s);
	put_gauge(out, "disk_free_bytes", "Where the state is kept.", self->free_bytes);
}

/* One value of each node. */
static void put_nodes(FILE *out, const Pxe__Status *status, const char *name, const char *help,
	uint64_t (*value_of)(const Pxe__NodeStatus *node))
{
	put_head(out, name, "gauge", help);
	for (size_t i = 0; i < status->n_nodes; i++) {
		fprintf(out, "pxecluster_%s{node=", name);
		put_quoted(out, status->nodes[i]->name);
		fprintf(out, "} %" PRIu64 "\n", value_of(status->nodes[i]));
	}
}

static uint64_t is_up(const Pxe__NodeStatus *node)
{
	return strcmp(node->state, "down") != 0;
}

static uint64_t behind_of(const Pxe__NodeStatus *node)
{
	return node->behind;
}

static uint64_t missing_of(const Pxe__NodeStatus *node)
{
	return node->images > node->images_held ? node->images - node->images_held : 0;
}

static void put_pools(FILE *out, const Pxe__Status *status, const char *name, const char *help,
	uint64_t (*value_of)(const Pxe__PoolStatus *pool))
{
	put_head(out, name, "gauge", help);
	for (size_t i = 0; i < status->n_pools; i++) {
		fprintf(out, "pxecluster_%s{pool=", name);
		put_quoted(out, status->pools[i]->name);
		fputs(",subnet=", out);
		put_quoted(out, status->pools[i]->subnet);
		fprintf(out, "} %" PRIu64 "\n", value_of(status->pools[i]));
	}
}

static uint64_t size_of(const Pxe__PoolStatus *pool)
{
	return pool->size;
}

static uint64_t used_of(const Pxe__PoolStatus *pool)
{
	return pool->used;
}

static uint64_t reserve_of(const Pxe__PoolStatus *pool)
{
	return pool->reserve;
}

/* 1 for who says that it has the address: their sum is 1 unless it moves. */
static void put_service(FILE *out, const Pxe__Status *status)
{
	char ip[TEXT_IP4_BYTES];

	if (status->n_service == 0)
		return;
	put_head(out, "service_address", "gauge", "1: the node says that it has the address.");
	for (size_t i = 0; i < status->n_service; i++) {
		const Pxe__ServiceAddress *address = status->service[i];
		for (size_t j = 0; j < status->n_nodes; j++) {
			bool held = false;
			for (size_t k = 0; k < address->n_held_by && !held; k++)
				held = strcmp(address->held_by[k], status->nodes[j]->name) == 0;
			fputs("pxecluster_service_address{ip=", out);
			put_quoted(out, text_ip4_format(msg_ip4_get(address->ip), ip));
			fputs(",node=", out);
			put_quoted(out, status->nodes[j]->name);
			fprintf(out, "} %d\n", held);
		}
	}
}

/* ---- boots */

static uint64_t begun_of(const struct timeline_count *row)
{
	return row->begun;
}

static uint64_t finished_of(const struct timeline_count *row)
{
	return row->finished;
}

static void put_profiles(FILE *out, const struct timeline_counts *boots, const char *name,
	const char *help, uint64_t (*value_of)(const struct timeline_count *row))
{
	put_head(out, name, "counter", help);
	for (size_t i = 0; i < boots->count; i++) {
		fprintf(out, "pxecluster_%s{profile=", name);
		put_quoted(out, boots->row[i].profile);
		fprintf(out, "} %" PRIu64 "\n", value_of(&boots->row[i]));
	}
}

/* Every node hears of every boot. Zeros, too: a rate needs to see a value before the first failure. */
static void put_boots(FILE *out, const struct timeline_counts *boots)
{
	put_profiles(out, boots, "boots_begun_total",
		"Boots in the whole cluster, as this node heard of them; do not add up nodes.",
		begun_of);
	put_profiles(out, boots, "boots_finished_total",
		"Of those, the ones whose system came up, or that went on from their own disk.",
		finished_of);
	put_head(out, "boots_failed_total", "counter",
		"Of those, the ones that failed, stalled or began anew, by how far they came.");
	for (size_t i = 0; i < boots->count; i++) {
		for (unsigned rank = 0; rank < TIMELINE_RANKS; rank++) {
			fputs("pxecluster_boots_failed_total{profile=", out);
			put_quoted(out, boots->row[i].profile);
			fputs(",stage=", out);
			put_quoted(out, timeline_rank_name(rank));
			fprintf(out, "} %" PRIu64 "\n", boots->row[i].failed[rank]);
		}
	}
}

static void put_installations(FILE *out, const struct admin_installations *installations)
{
	put_head(out, "installations", "gauge",
		"Hosts by the state of their newest one-time installation; do not add up nodes.");
	for (unsigned state = PXE__ONCE_STATE__ONCE_ARMED; state <= PXE__ONCE_STATE__ONCE_FAILED;
		state++) {
		fprintf(out, "pxecluster_installations{state=\"%s\"} %" PRIu64 "\n",
			once_text_state((Pxe__OnceState)state, true), installations->count[state]);
	}
}

static bool count_installation(void *ctx, const void *object)
{
	struct admin_installations *installations = ctx;
	const Pxe__Once *once = object;

	if (once->installation && (unsigned)once->state <= PXE__ONCE_STATE__ONCE_FAILED)
		installations->count[once->state]++;
	return true;
}

/* ---- counters */

static bool ends_in(const char *name, const char *ending)
{
	size_t name_bytes = strlen(name), bytes = strlen(ending);

	return name_bytes >= bytes && strcmp(name + name_bytes - bytes, ending) == 0;
}

/* What counts events only grows; what runs now, and how long something took, goes up and down. Times
 * are in seconds here, as everywhere in Prometheus. */
static void put_counter(FILE *out, const Pxe__Counter *counter)
{
	bool is_time = ends_in(counter->name, "_ms");
	bool is_gauge = is_time || ends_in(counter->name, "_active");
	const char *help = admin_metrics_help(counter->name);
	char name[96];

	snprintf(name, sizeof name, "%.*s%s",
		(int)(strlen(counter->name) - (is_time ? strlen("_ms") : 0)), counter->name,
		is_time    ? "_seconds"
		: is_gauge ? ""
			   : "_total");
	put_head(out, name, is_gauge ? "gauge" : "counter", help != NULL ? help : "");
	fprintf(out, "pxecluster_%s %" PRIu64, name,
		is_time ? counter->value / 1000 : counter->value);
	if (is_time)
		fprintf(out, ".%03u", (unsigned)(counter->value % 1000));
	fputc('\n', out);
}

char *admin_metrics_format(const Pxe__Status *status, const struct timeline_counts *boots,
	const struct admin_installations *installations)
{
	char *text = NULL;
	size_t bytes = 0;
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL)
		return NULL;
	put_info(out, status);
	put_cluster(out, status);
	put_self(out, status);
	put_nodes(out, status, "node_up", "1: the node is heard.", is_up);
	put_nodes(out, status, "node_behind", "Log entries that it has not applied.", behind_of);
	put_nodes(out, status, "node_images_missing", "Images that it does not hold yet.",
		missing_of);
	put_pools(out, status, "pool_addresses", "Size of the pool.", size_of);
	put_pools(out, status, "pool_used_addresses", "Leased, offered or resting.", used_of);
	put_pools(out, status, "pool_reserve_addresses", "In the nodes' reserves.", reserve_of);
	put_service(out, status);
	if (boots != NULL)
		put_boots(out, boots);
	if (installations != NULL)
		put_installations(out, installations);
	for (size_t i = 0; i < status->n_counters; i++)
		put_counter(out, status->counters[i]);
	if (fclose(out) != 0) {
		free(text);
		return NULL;
	}
	return text;
}

char *admin_metrics(struct admin *admin)
{
	const Pxe__Status *status = admin_status_new(admin);
	const struct timeline_counts *boots =
		admin->config.timelines == NULL ? NULL
						: timeline_service_counts(admin->config.timelines);
	struct admin_installations installations = {{0}};
	char *text;

	model_each(admin_model(admin), PXE__OBJECT_KIND__OBJECT_ONCE, count_installation,
		&installations);
	text = status == NULL ? NULL : admin_metrics_format(status, boots, &installations);
	admin_status_free(status);
	return text;
}

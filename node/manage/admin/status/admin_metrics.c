#include "node/manage/admin/status/admin_metrics.h"

#include "node/manage/admin/server/admin_impl.h"
#include "node/tracking/timeline/timeline_service.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/base/version.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_ip.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/census.h"
#include "store/model/state/real_time.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `labels` holds names and values in turn, and ends with NULL. */
static void put_sample(FILE *out, const char *name, const char *const *labels, uint64_t value)
{
	char digits[20];
	size_t at = sizeof digits;

	/* There are three samples for each pool, so this avoids printf() and the stream's lock. */
	fputs_unlocked("pxecluster_", out);
	fputs_unlocked(name, out);
	for (size_t i = 0; labels[i] != NULL; i += 2) {
		putc_unlocked(i == 0 ? '{' : ',', out);
		fputs_unlocked(labels[i], out);
		fputs_unlocked("=\"", out);
		for (const char *next = labels[i + 1]; *next != '\0'; next++) {
			if (*next == '\\' || *next == '"' || *next == '\n')
				putc_unlocked('\\', out);
			putc_unlocked(*next == '\n' ? 'n' : *next, out);
		}
		putc_unlocked('"', out);
	}
	do
		digits[--at] = (char)('0' + value % 10);
	while ((value /= 10) != 0);
	fputs_unlocked("} ", out);
	fwrite_unlocked(digits + at, 1, sizeof digits - at, out);
	putc_unlocked('\n', out);
}

#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* One of several metrics with the same labels. */
struct metric {
	const char *name, *help;
};

static void put_head(FILE *out, const char *name, const char *type, const char *help)
{
	fprintf(out, "# HELP pxecluster_%s %s\n# TYPE pxecluster_%s %s\n", name, help, name, type);
}

static void put_gauge(FILE *out, const char *name, const char *help, uint64_t value)
{
	put_head(out, name, "gauge", help);
	fprintf(out, "pxecluster_%s %" PRIu64 "\n", name, value);
}

static void put_cluster(FILE *out, const Pxe__Status *status)
{
	size_t unexpected = 0;

	for (size_t i = 0; i < status->n_foreign; i++)
		unexpected += !status->foreign[i]->expected;
	put_head(out, "info", "gauge", "Always 1; the labels describe the responding node.");
	put_sample(out, "info",
		LABELS("cluster", status->cluster, "node", status->node, "leader", status->leader,
			"dhcp", status->dhcp, "version", PXE_VERSION),
		1);
	put_gauge(out, "quorum", "1 if the cluster has a quorum.",
		cluster_is(status, CLUSTER_HEALTHY) || cluster_is(status, CLUSTER_DEGRADED));
	put_gauge(out, "voters", "Voting nodes.", status->voters);
	put_gauge(out, "voters_up", "Voting nodes that are reachable.", status->voters_up);
	put_gauge(out, "raft_term", "Current Raft term.", status->term);
	put_gauge(out, "raft_applied",
		"Index of the last Raft log entry that this node has applied.", status->applied);
	put_gauge(out, "revision", "Number of the last change.", status->revision);
	put_gauge(out, "state_level", "Feature level of the cluster.", status->level);
	put_gauge(out, "warnings", "Warnings shown by 'pxectl status'.", status->n_warnings);
	put_gauge(out, "leases", "Addresses that are not free.", status->leases);
	put_gauge(out, "merge_conflicts", "Addresses that were leased twice; should always be 0.",
		status->merge_conflicts);
	put_gauge(
		out, "foreign_dhcp_servers", "Unexpected DHCP servers on the segment.", unexpected);
	put_head(out, "as_of_seconds", "gauge", "Cluster time of these values, since 1970.");
	fprintf(out, "pxecluster_as_of_seconds %" PRIu64 ".%03u\n", status->cluster_ms / 1000,
		(unsigned)(status->cluster_ms % 1000));
}

static void put_families(FILE *out, uint64_t leases, uint64_t ip6_leases)
{
	put_head(out, "family_leases", "gauge", "Addresses that are not free, by address family.");
	put_sample(out, "family_leases", LABELS("family", "ipv4"), leases - ip6_leases);
	put_sample(out, "family_leases", LABELS("family", "ipv6"), ip6_leases);
}

static void put_self(FILE *out, const Pxe__Status *status)
{
	static const char *const roles[] = {"leader", "voter", "learner", "witness"};
	const Pxe__NodeStatus *self =
		ARRAY_FIND_POINTER(status->nodes, status->n_nodes, name, status->node);

	if (self == NULL)
		return;
	put_head(out, "raft_role", "gauge", "1 for the role of this node.");
	for (size_t i = 0; i < ARRAY_COUNT(roles); i++) {
		fprintf(out, "pxecluster_raft_role{role=\"%s\"} %d\n", roles[i],
			strcmp(roles[i], self->raft_role) == 0);
	}
	put_gauge(out, "isolated", "1 if this node is serving without a quorum.",
		self->isolated ? 1 : 0);
	put_gauge(out, "reserve_addresses", "Addresses in this node's fallback pool.",
		self->reserve_held);
	put_gauge(out, "reserve_free_addresses", "Fallback addresses that this node can lease now.",
		self->reserve_free);
	put_gauge(out, "journal_entries", "Leases granted while isolated that are not merged yet.",
		self->journal);
	put_gauge(out, "dhcp_answers_per_second", "DHCP replies sent in the last full second.",
		self->dhcp_per_s);
	put_gauge(out, "disk_free_bytes", "Free space in the data directory.", self->free_bytes);
}

static void put_conditions(FILE *out, const Pxe__Status *status)
{
	put_head(out, "node_condition", "gauge",
		"1 for each condition that affects whether a running node serves machines.");
	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];

		for (size_t k = 0; k < node->n_conditions; k++) {
			const Pxe__NodeCondition *one = node->conditions[k];
			const char *is_out = one->out_of_service ? "true" : "false";

			put_sample(out, "node_condition",
				LABELS("node", node->name, "condition", one->code, "interface",
					one->interface, "out_of_service", is_out),
				1);
		}
	}
}

static void put_nodes(FILE *out, const Pxe__Status *status)
{
	static const struct metric metrics[] = {
		{"node_up", "1 if the node is reachable."},
		{"node_behind", "Raft log entries that the node has not applied."},
		{"node_images_missing", "Images that the node does not have yet."},
		{"node_stalled",
			"1 if the node runs, but its disk, network or lack of descriptors stops its work."},
		{"node_bad_links",
			"Running nodes to which the node's link is broken or loses packets."},
		{"node_lag_seconds", "For how long the node has not applied a committed change."},
	};

	for (size_t m = 0; m < ARRAY_COUNT(metrics); m++) {
		put_head(out, metrics[m].name, "gauge", metrics[m].help);
		for (size_t i = 0; i < status->n_nodes; i++) {
			const Pxe__NodeStatus *node = status->nodes[i];
			const uint64_t values[] = {!node_is(node, NODE_DOWN), node->behind,
				node->images > node->images_held ? node->images - node->images_held
								 : 0,
				node_is(node, NODE_STALLED), node->n_bad_links,
				node->lag_ms / 1000};
			put_sample(out, metrics[m].name, LABELS("node", node->name), values[m]);
		}
	}
	put_conditions(out, status);
	put_head(out, "node_info", "gauge",
		"Always 1; the host name of the node's server, if it is known.");
	for (size_t i = 0; i < status->n_nodes; i++)
		put_sample(out, "node_info",
			LABELS("node", status->nodes[i]->name, "host_name",
				status->nodes[i]->host_name),
			1);
}

static void put_pools(FILE *out, const Pxe__Status *status)
{
	static const struct metric metrics[] = {
		{"pool_addresses", "Size of the pool."},
		{"pool_used_addresses", "Addresses that are leased, offered or in quarantine."},
		{"pool_reserve_addresses", "Addresses in the nodes' fallback pools."},
	};

	for (size_t m = 0; m < ARRAY_COUNT(metrics); m++) {
		put_head(out, metrics[m].name, "gauge", metrics[m].help);
		for (size_t i = 0; i < status->n_pools; i++) {
			const Pxe__PoolStatus *pool = status->pools[i];
			const uint64_t values[] = {pool->size, pool->used, pool->reserve};
			put_sample(out, metrics[m].name,
				LABELS("pool", pool->name, "subnet", pool->subnet), values[m]);
		}
	}
}

static void put_limits(FILE *out, const Pxe__Status *status)
{
	static const struct metric metrics[] = {
		{"limit_used",
			"Use of a limit; for the load of this node, the peak of the last minute."},
		{"limit_max", "Size of a limit."},
	};

	for (size_t m = 0; m < ARRAY_COUNT(metrics); m++) {
		put_head(out, metrics[m].name, "gauge", metrics[m].help);
		for (size_t i = 0; i < status->n_limits; i++) {
			const Pxe__Limit *limit = status->limits[i];
			put_sample(out, metrics[m].name, LABELS("limit", limit->name),
				m == 0 ? limit->used : limit->max);
		}
	}
}

/* 1 for who says that it has the address: their sum is 1 unless it moves. */
static void put_service(FILE *out, const Pxe__Status *status)
{
	if (status->n_service == 0)
		return;
	put_head(
		out, "service_address", "gauge", "1 if the node reports that it owns the address.");
	for (size_t i = 0; i < status->n_service; i++) {
		const Pxe__ServiceAddress *address = status->service[i];
		for (size_t j = 0; j < status->n_nodes; j++) {
			const bool held = ARRAY_HAS_TEXT(
				address->held_by, address->n_held_by, status->nodes[j]->name);

			put_sample(out, "service_address",
				LABELS("ip", TEXT_IP(msg_ip_get(address->ip)), "node",
					status->nodes[j]->name),
				held);
		}
	}
}

/* ---- boots */

/* Every node hears of every boot. Zeros, too: a rate needs to see a value before the first failure. */
static void put_boots(FILE *out, const struct timeline_counts *boots)
{
	put_head(out, "boots_begun_total", "counter",
		"Boots started in the whole cluster, as seen by this node; do not sum over nodes.");
	for (size_t i = 0; i < boots->count; i++)
		put_sample(out, "boots_begun_total", LABELS("profile", boots->row[i].profile),
			boots->row[i].begun);
	put_head(out, "boots_finished_total", "counter",
		"Boots whose system came up, or that continued from the local disk.");
	for (size_t i = 0; i < boots->count; i++)
		put_sample(out, "boots_finished_total", LABELS("profile", boots->row[i].profile),
			boots->row[i].finished);
	put_head(out, "boots_failed_total", "counter",
		"Boots that failed, stalled or restarted, by the stage they reached.");
	for (size_t i = 0; i < boots->count; i++)
		for (unsigned rank = 0; rank < TIMELINE_RANKS; rank++)
			put_sample(out, "boots_failed_total",
				LABELS("profile", boots->row[i].profile, "stage",
					timeline_rank_name(rank)),
				boots->row[i].failed[rank]);
}

static void put_outages(FILE *out, const Pxe__Status *status)
{
	put_head(out, "blocked_machines", "gauge",
		"Machines that keep trying a step which none in their subnet passes; do not sum over nodes.");
	for (size_t i = 0; i < status->n_problems; i++) {
		const Pxe__Outage *outage = status->problems[i]->outage;

		if (outage != NULL)
			put_sample(out, "blocked_machines",
				LABELS("subnet", outage->subnet, "step", outage->step),
				outage->machines);
	}
}

static void put_installations(FILE *out, const struct admin_installations *installations)
{
	put_head(out, "installations", "gauge",
		"Hosts by the state of their newest one-time installation; do not sum over nodes.");
	for (unsigned state = PXE__ONCE_STATE__ONCE_ARMED; state <= PXE__ONCE_STATE__ONCE_FAILED;
		state++) {
		fprintf(out, "pxecluster_installations{state=\"%s\"} %" PRIu64 "\n",
			once_text_state((Pxe__OnceState)state, true),
			installations->boots.installations[state]);
	}
	put_sample(out, "installations", LABELS("state", "waiting"),
		installations->waiting_to_install);
	put_head(out, "one_time_boots", "gauge",
		"Hosts by the phase of their newest one-time boot; do not sum over nodes.");
	for (unsigned phase = ONCE_PHASE(ARMED); phase < ONCE_PHASES; phase++)
		put_sample(out, "one_time_boots",
			LABELS("phase", once_text_phase((Pxe__OncePhase)phase)),
			installations->boots.phases[phase]);
	put_sample(out, "one_time_boots", LABELS("phase", "waiting"), installations->waiting);
	put_gauge(out, "unused_armings",
		"Hosts that have been armed for an erasure for more than a day without starting it; do not sum over nodes.",
		installations->forgotten_count);
	put_head(out, "unused_arming_info", "gauge",
		"Always 1; names the first 1000 hosts that pxecluster_unused_armings counts.");
	for (size_t i = 0; i < installations->forgotten_count && i < ADMIN_METRICS_ARMINGS_MAX;
		i++) {
		const Pxe__Once *once = installations->forgotten[i];

		put_sample(out, "unused_arming_info",
			LABELS("host", once->host, "profile", once->profile), 1);
	}
}

/* A host that waits in a rollout no longer counts as succeeded. It still counts as failed, as in filters. */
static void count_waiting(
	const struct model *model, const Pxe__Rollout *rollout, struct admin_installations *counts)
{
	const Pxe__Profile *profile = model_rollout_profile(model, rollout->number);
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);

	if (profile == NULL)
		profile = model_profile(model, rollout->options->profile);
	for (const Pxe__RolloutHost *host; (host = model_rollout_next(&hosts)) != NULL;) {
		if (model_rollout_state_of(rollout, host) != ROLLOUT_HOST(WAITING))
			continue;
		const Pxe__NextBoot next = model_next_boot(model, host->host);
		const Pxe__Once *last = model_once(model, host->host);

		if (next.status != ONCE_STATUS(WAITING) || next.waits_in_rollout != rollout->number)
			continue;
		if (once_status(last) == ONCE_STATUS(SUCCEEDED))
			census_count_boot(&counts->boots, last, false);
		counts->waiting++;
		counts->waiting_to_install +=
			profile != NULL && profile->ends == PXE__ENDS__ENDS_REPORT;
	}
}

static struct admin_installations count_installations(const struct model *model, uint64_t now_ms)
{
	struct admin_installations counts = {.boots = model_census(model)->boots};
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++)
		if (rollout_is_open(rollout) && rollout->waiting > 0)
			count_waiting(model, rollout, &counts);
	counts.forgotten_count =
		model_forgotten_armings(model, now_ms, counts.forgotten, ADMIN_METRICS_ARMINGS_MAX);
	return counts;
}

/* ---- counters */

/* What counts events only grows; what runs now, and how long something took, goes up and down. Times
 * are in seconds here, as everywhere in Prometheus. */
static void put_counter(FILE *out, const Pxe__Counter *counter)
{
	bool is_time = text_ends_with(counter->name, "_ms");
	bool is_gauge = is_time || text_ends_with(counter->name, "_active");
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

char *admin_metrics_format(const Pxe__Status *status, uint64_t ip6_leases,
	const struct timeline_counts *boots, const struct admin_installations *installations)
{
	char *text = NULL;
	size_t bytes = 0;
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL)
		return NULL;
	put_cluster(out, status);
	put_families(out, status->leases, ip6_leases);
	put_self(out, status);
	put_nodes(out, status);
	put_pools(out, status);
	put_limits(out, status);
	put_service(out, status);
	put_outages(out, status);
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
	Pxe__Status *status = admin_status_new(admin);
	const struct timeline_counts *boots =
		admin->config.timelines == NULL ? NULL
						: timeline_service_counts(admin->config.timelines);
	const struct admin_installations installations =
		count_installations(admin_model(admin), replica_now_ms(admin->config.replica));

	status->cluster_ms = real_time_of(model_real_time(admin_model(admin)), status->cluster_ms);
	char *text = admin_metrics_format(
		status, model_lease_count6(admin_model(admin)), boots, &installations);
	admin_status_free(status);
	return text;
}

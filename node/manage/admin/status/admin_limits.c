#include "node/manage/admin/status/admin_limits.h"

#include "node/events/events.h"
#include "node/files/http/http.h"
#include "node/files/http/http_handshakes.h"
#include "node/files/nfs/nfs_readers.h"
#include "node/files/nfs/nfs_server.h"
#include "node/files/tftp/tftp_server.h"
#include "node/lease/advert/advert_link.h"
#include "node/lease/dhcp/engine/dhcp_engine.h"
#include "node/lease/reserve/reserve.h"
#include "node/outbound/webhook/hook_box.h"
#include "node/outbound/webhook/hook_text.h"
#include "node/tracking/machines/machines_inventory.h"
#include "node/tracking/machines/machines_results.h"
#include "node/tracking/syslog/syslog_server.h"
#include "node/tracking/timeline/timeline.h"
#include "node/tracking/timeline/timeline_history.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/rule/field/defaults.h"
#include "store/model/lookup/usage.h"
#include "store/model/state/secret_map.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WARNING_PERCENT 90u
#define SAMPLE_MS       1000u
#define RELIEF_MS       5000u /* after so long below a limit, an overload has ended */

/* When machines suffer from a limit. */
enum harm { HARM_NEVER, HARM_AT_LIMIT, HARM_ABOVE_LIMIT };

struct row {
	const char *name;   /* in the API and the metrics, so it never changes */
	const char *what;   /* follows "9 of at most 10 " */
	const char *effect; /* what happens at the limit, and the remedy */
	enum harm harm;
	/* A limit of the state has one of these two. */
	enum usage_kind state;
	struct usage (*measure)(const struct model *model);
	/* A limit of the node has `max`, `max_of` or `size`, and names counters of the status. */
	uint64_t max;
	uint64_t (*max_of)(const struct model *model);
	const char *size;               /* a maximum that the host sets; it is sampled, too */
	const char *gauge;              /* how much is in use */
	const char *dropped, *dropped6; /* these rise while the limit is reached */
};

static struct usage measure_webhooks(const struct model *model)
{
	return (struct usage){secret_map_count(model, HOOK_SECRET_KIND), HOOK_BOX_HOOKS};
}

static struct usage measure_prefixes(const struct model *model)
{
	return (struct usage){usage_link_subnets(model, true), ADVERT_PREFIXES_MAX};
}

struct read_versions {
	const char *image;
	uint64_t count, most;
};

/* The versions of an image are visited one after another. */
static bool count_read_version(void *ctx, const void *object)
{
	const Pxe__ImageVersion *version = object;
	struct read_versions *read = ctx;

	if (strcmp(read->image, version->image) != 0)
		read->count = 0;
	read->image = version->image;
	read->count += version->until_ms != 0 && version->read_ms != 0;
	read->most = read->count > read->most ? read->count : read->most;
	return true;
}

static struct usage measure_read_versions(const struct model *model)
{
	struct read_versions read = {.image = ""};

	model_each(model, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, count_read_version, &read);
	return (struct usage){read.most, MODEL_READ_MAX};
}

static uint64_t unknown_per_s(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);

	return settings != NULL && settings->unknown_per_s != 0 ? settings->unknown_per_s
								: DEFAULT_UNKNOWN_PER_S;
}

#define EVENTS_LOST "events are lost, and the boots of that time are not checked for stalls; "
#define REFUSED     "further ones are refused; remove those that are not needed"

/* Each has a line in deploy/docs/figures.md. */
static const struct row rows[] = {
	{"leases", "leases", "new machines get no address; shorten the lease times", HARM_AT_LIMIT,
		.state = USAGE_LEASES},
	{"leases_with_derived", "leases that leave room for derived IPv6 addresses",
		"unknown machines get no derived address; shorten the lease times, or declare them as hosts",
		HARM_AT_LIMIT, .state = USAGE_LEASES_WITH_DERIVED},
	{"link_subnets", "subnets of one family in a shared network",
		"clients get no addresses from further ones; merge subnets, or divide the network",
		HARM_ABOVE_LIMIT, .state = USAGE_LINK_SUBNETS},
	{"advertised_prefixes", "IPv6 subnets in a shared network",
		"the cluster's router advertisements omit further ones; merge subnets, or let a router advertise them",
		.measure = measure_prefixes},
	{"nodes", "nodes", REFUSED, .state = USAGE_MEMBERS},
	{"hosts", "hosts", REFUSED, .state = USAGE_HOSTS},
	{"subnets", "subnets", REFUSED, .state = USAGE_SUBNETS},
	{"pools", "pools", REFUSED, .state = USAGE_POOLS},
	{"pool_addresses", "addresses in pools", REFUSED, .state = USAGE_POOL_ADDRESSES},
	{"profiles", "profiles", REFUSED, .state = USAGE_PROFILES},
	{"groups", "groups", REFUSED, .state = USAGE_GROUPS},
	{"service_addresses", "service addresses", REFUSED, .state = USAGE_SERVICE_ADDRESSES},
	{"interfaces", "additional interfaces", "further ones are refused; use a DHCP relay",
		.state = USAGE_INTERFACES},
	{"images", "images", REFUSED, .state = USAGE_IMAGES},
	{"read_versions", "replaced versions of one image that machines have read by NFS",
		"a push removes the oldest, and its machines lose their root; see pxectl image show",
		.measure = measure_read_versions},
	{"keys", "keys", REFUSED, .state = USAGE_OPERATORS},
	{"tokens", "tokens", REFUSED, .state = USAGE_TOKENS},
	{"webhooks", "webhooks", REFUSED, .measure = measure_webhooks},
	{"secrets", "values of secrets", REFUSED, .state = USAGE_VAR_SECRETS},
	{"rollouts", "rollouts", "further ones are refused; see pxectl rollout list",
		.state = USAGE_ROLLOUTS},
	{"rollout_hosts", "hosts in rollouts",
		"further rollouts are refused; see pxectl rollout list",
		.state = USAGE_ROLLOUT_HOSTS},
	{"unknown_machines", "unknown machines",
		"those that were not seen for longest are forgotten; see pxectl machine list --unknown",
		.state = USAGE_UNKNOWN_MACHINES},
	{"unrequested_inventories", "inventories from outside one-time boots",
		"further ones are refused; inspect hosts with pxectl boot once, or remove machines",
		.state = USAGE_UNREQUESTED_INVENTORIES},
	{"fallback_blocks", "blocks of addresses in fallback pools",
		"the fallback pools stop growing; lower the setting reserve",
		.state = USAGE_BLOCKS},
	{"state_bytes", "bytes of replicated state",
		"no node can join or be repaired; remove old image versions, large profiles or inventories",
		.state = USAGE_RECORD_BYTES},

	{"isolated_leases", "leases that were granted without a quorum",
		"further clients get no lease; restore the quorum", HARM_AT_LIMIT,
		.max = RESERVE_ENTRIES_MAX, .gauge = "journal"},
	{"dhcp_pending", "DHCP requests that wait for a commit",
		"further clients must retransmit; check the nodes' disks and links", HARM_AT_LIMIT,
		.max = DHCP_PENDING_MAX, .dropped = "dhcp_dropped_pending_full",
		.dropped6 = "dhcp6_dropped_pending_full"},
	{"unknown_clients_per_second", "new unknown DHCP clients per second",
		"further ones must retransmit; declare them as hosts, or raise the setting unknown-per-s",
		HARM_AT_LIMIT, .max_of = unknown_per_s, .dropped = "dhcp_dropped_unknown_rate",
		.dropped6 = "dhcp6_dropped_unknown_rate"},
	{"informs_per_second", "relayed or unicast requests for DHCP options per second",
		"further ones must retransmit; raise the setting unknown-per-s",
		.max_of = unknown_per_s, .dropped = "dhcp_dropped_inform_rate",
		.dropped6 = "dhcp6_dropped_inform_rate"},
	{"tftp_transfers", "TFTP transfers", "further clients must retransmit; add a node",
		HARM_AT_LIMIT, .max = TFTP_SERVER_TRANSFERS_MAX, .gauge = "tftp_active"},
	{"http_connections", "HTTP connections", "idle ones are closed; add a node",
		.max = HTTP_PLACES, .gauge = "http_connections_active"},
	{"https_handshakes", "waiting TLS handshakes", "further ones are refused; add a node",
		.max = HTTP_HANDSHAKES_WAITING_MAX, .dropped = "https_handshakes_dropped"},
	{"nfs_connections", "NFS connections", "idle ones are closed; add a node",
		.max = NFS_SERVER_PLACES, .gauge = "nfs_connections_active"},
	{"nfs_readers", "records of machines that read by NFS",
		"the machines that were idle longest are not listed, and their leases are not extended for them",
		.max = NFS_READERS_MAX, .gauge = "nfs_readers_active"},
	{"waiting_results", "results of one-time boots that wait for a commit",
		"installers must repeat their reports; restore the quorum", HARM_AT_LIMIT,
		.max = MACHINES_RESULTS_MAX, .gauge = "results_waiting_active"},
	{"new_machines_per_second", "new machines per second (beyond a burst of network boots)",
		"further ones are listed only after their next DHCP message",
		.max = MACHINES_NEW_PER_S, .dropped = "machines_left_out"},
	{"syslog_lines_per_second", "syslog lines per second by UDP", "further ones are dropped",
		.max = SYSLOG_SERVER_LINES_PER_S, .dropped = "syslog_over_limit"},
	{"syslog_tcp_lines_per_second", "syslog lines per second by TCP",
		"further ones wait, so pxectl boot log lags behind the installers",
		.max = SYSLOG_TCP_LINES_PER_S, .dropped = "syslog_tcp_throttled"},
	{"syslog_connections", "syslog connections", "idle ones are closed; add a node",
		.max = SYSLOG_TCP_CONNECTIONS_MAX, .gauge = "syslog_connections_active"},
	{"webhook_events", "events that wait for a webhook",
		"events are dropped; see pxectl webhook list", .max = HOOK_BOX_EVENTS,
		.gauge = "webhook_waiting_active"},
	{"queued_events", "queued events", EVENTS_LOST "reduce the load of this host",
		.max = EVENTS_QUEUED_MAX, .dropped = "events_dropped"},
	{"peer_messages", "messages that wait for another node",
		EVENTS_LOST "check that node's load and link", .max = TRANSPORT_SEND_MESSAGES,
		.dropped = "events_unsent"},
	{"boot_history", "boots in its history",
		"boots in progress are forgotten, and may be miscounted; start fewer machines at once",
		.max = TIMELINE_BOOTS, .dropped = "history_forgotten"},
	{"unsaved_history_bytes", "bytes of boot history that wait for the disk",
		"pxectl boot log lacks events; check whether the disk is slow or failing",
		.max = HISTORY_SEGMENT_BYTES, .dropped = "history_lost"},
	{"neighbours", "entries in the kernel's IPv4 neighbour table",
		"further machines cannot load files; raise the sysctl net.ipv4.neigh.default.gc_thresh3",
		HARM_AT_LIMIT, .size = "neighbours_max", .gauge = "neighbours_active",
		.dropped = "neighbour_overflows"},
	{"neighbours6", "entries in the kernel's IPv6 neighbour table",
		"further machines cannot load files; raise the sysctl net.ipv6.neigh.default.gc_thresh3",
		HARM_AT_LIMIT, .size = "neighbours6_max", .gauge = "neighbours6_active",
		.dropped = "neighbour6_overflows"},
};

_Static_assert(ARRAY_COUNT(rows) <= ADMIN_LIMITS_MAX, "a status has room for every limit");

/* The history of one limit of the node. */
struct load {
	uint64_t dropped; /* at the last sample */
	uint64_t size;    /* likewise; 0: not known */
	uint64_t peak, peak_ms;
	uint64_t first_full_ms, last_full_ms; /* of the newest overload; 0: there was none */
};

struct admin_limits {
	uint64_t sampled_ms;
	struct load load[ARRAY_COUNT(rows)];
};

struct admin_limits *admin_limits_new(void)
{
	return mem_calloc(1, sizeof(struct admin_limits));
}

void admin_limits_free(struct admin_limits *limits)
{
	free(limits);
}

static bool is_of_node(const struct row *row)
{
	return row->max != 0 || row->max_of != NULL || row->size != NULL;
}

static uint64_t max_of(const struct row *row, const struct load *load, const struct model *model)
{
	if (row->size != NULL)
		return load->size;
	return row->max_of != NULL ? row->max_of(model) : row->max;
}

/* ---- the node's load */

struct sample {
	uint64_t used[ARRAY_COUNT(rows)], dropped[ARRAY_COUNT(rows)], size[ARRAY_COUNT(rows)];
};

static bool is_named(const char *wanted, const char *name)
{
	return wanted != NULL && strcmp(wanted, name) == 0;
}

static void on_counter(void *into, const char *name, uint64_t value)
{
	struct sample *sample = into;

	if (value == 0) /* most are, and the sample begins with zeros */
		return;
	for (size_t i = 0; i < ARRAY_COUNT(rows); i++)
		if (is_named(rows[i].gauge, name))
			sample->used[i] = value;
		else if (is_named(rows[i].size, name))
			sample->size[i] = value;
		else if (is_named(rows[i].dropped, name) || is_named(rows[i].dropped6, name))
			sample->dropped[i] += value;
}

static void note_load(struct load *load, struct usage usage, uint64_t now_ms)
{
	if (usage.used >= load->peak || now_ms - load->peak_ms >= ADMIN_LIMITS_PEAK_MS) {
		load->peak = usage.used;
		load->peak_ms = now_ms;
	}
	if (load->last_full_ms != 0 && now_ms - load->last_full_ms >= RELIEF_MS)
		load->first_full_ms = load->last_full_ms = 0;
	if (usage.used < usage.max)
		return;
	load->last_full_ms = now_ms;
	if (load->first_full_ms == 0)
		load->first_full_ms = now_ms;
}

static void sample_sizes(const struct replica *replica, struct sample *sample)
{
	struct replica_view view;

	replica_get_view(replica, &view);
	const Pxe__PeerStatus *own = &replica_view_member(&view, view.self)->status;

	on_counter(sample, "neighbours_max", own->neighbours_max);
	on_counter(sample, "neighbours6_max", own->neighbours6_max);
}

void admin_limits_sample(struct admin_limits *limits, const struct admin_config *config,
	const struct model *model, uint64_t now_ms)
{
	struct sample sample = {{0}, {0}, {0}};
	struct dhcp_isolation isolation = {0};

	if (now_ms - limits->sampled_ms < SAMPLE_MS)
		return;
	limits->sampled_ms = now_ms;
	if (config->counters != NULL)
		config->counters(config->ctx, on_counter, &sample);
	if (config->isolation != NULL)
		config->isolation(config->ctx, &isolation);
	on_counter(&sample, "journal", isolation.journal);
	if (config->replica != NULL)
		sample_sizes(config->replica, &sample);
	for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
		struct load *load = &limits->load[i];
		load->size = sample.size[i];
		struct usage usage = {sample.used[i], max_of(&rows[i], load, model)};
		if (usage.max == 0) /* a limit of the state, or an unknown size */
			continue;
		if (sample.dropped[i] > load->dropped)
			usage.used = usage.max;
		load->dropped = sample.dropped[i];
		note_load(load, usage, now_ms);
	}
}

/* ---- findings */

static struct usage usage_of_row(
	const struct row *row, const struct load *load, const struct model *model)
{
	if (is_of_node(row))
		return (struct usage){load->peak, max_of(row, load, model)};
	return row->measure != NULL ? row->measure(model) : usage_of(model, row->state);
}

static bool do_machines_suffer(const struct row *row, const struct load *load, struct usage usage)
{
	if (row->harm == HARM_NEVER)
		return false;
	if (is_of_node(row))
		return load->last_full_ms - load->first_full_ms >= ADMIN_LIMITS_LASTING_MS;
	return row->harm == HARM_AT_LIMIT ? usage.used >= usage.max : usage.used > usage.max;
}

static void describe(const struct row *row, const char *node, struct admin_limit *limit)
{
	const Pxe__Limit *message = &limit->message;

	snprintf(limit->text, sizeof limit->text,
		"%.63s %s %" PRIu64 " of at most %" PRIu64 " %s%s: %s%s",
		is_of_node(row) ? node : "the cluster", is_of_node(row) ? "had" : "has",
		message->used, message->max, row->what,
		is_of_node(row) ? " in the last minute" : "",
		message->used < message->max ? "when that is reached, " : "", row->effect);
}

size_t admin_limits_get(const struct admin_limits *limits, const struct model *model,
	const char *node, struct admin_limit ret_list[ADMIN_LIMITS_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
		const struct usage usage = usage_of_row(&rows[i], &limits->load[i], model);
		if (usage.max == 0)
			continue;
		struct admin_limit *limit = &ret_list[count++];
		*limit = (struct admin_limit){.message = PXE__LIMIT__INIT,
			.is_problem = do_machines_suffer(&rows[i], &limits->load[i], usage)};
		limit->message.name = (char *)(uintptr_t)rows[i].name; /* only read */
		limit->message.used = usage.used;
		limit->message.max = usage.max;
		if (limit->is_problem || usage.used * 100 >= usage.max * WARNING_PERCENT)
			describe(&rows[i], node, limit);
		if (!limit->is_problem)
			limit->message.warning = limit->text;
	}
	return count;
}

/* Nodes of different versions have different tables, so a row is identified by its name. */
static uint32_t id_of(const struct row *row)
{
	return hash_string(row->name);
}

uint32_t admin_limits_overload(const struct admin_limits *limits)
{
	for (size_t i = 0; i < ARRAY_COUNT(rows); i++)
		if (is_of_node(&rows[i]) &&
			do_machines_suffer(&rows[i], &limits->load[i], (struct usage){0, 0}))
			return id_of(&rows[i]);
	return 0;
}

void admin_limits_describe_overload(
	uint32_t overload, const char *node, char ret_text[ADMIN_LIMIT_TEXT_BYTES])
{
	const char *what = "requests", *effect = "it refuses some";

	for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
		if (id_of(&rows[i]) == overload) {
			what = rows[i].what;
			effect = rows[i].effect;
		}
	}
	snprintf(ret_text, ADMIN_LIMIT_TEXT_BYTES, "%.63s stays at its limit of %s: %s", node, what,
		effect);
}

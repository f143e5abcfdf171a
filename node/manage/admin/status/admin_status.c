/* One screen about the cluster: what this node knows of itself, the others, the pools and the
 * images, and what an operator should look after. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "node/manage/admin/cluster/admin_successor.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/version.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/network.h"
#include "proto/finding/health.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_copies.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/levels.h"
#include "store/model/state/real_time.h"
#include "store/replica/replica.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STATUS_WAITING_MAX 32 /* with more pending requests, a status does not wait */

/* ---- images */

static bool count_version(void *ctx, const void *object)
{
	struct status *status = ctx;
	const Pxe__ImageVersion *version = object;

	bool lost = version->published && version->n_holders == 0;

	status->versions++;
	status->lost += lost;
	status->lost_image = lost ? version->image : status->lost_image;
	for (unsigned i = 0; i < status->view.member_count; i++) {
		const Pxe__Member *member =
			model_member(admin_model(status->admin), status->view.member[i].id);
		bool held = admin_is_listed(
			version->holders, version->n_holders, status->view.member[i].id);
		status->held[i] += held;
		if (!held && !lost && member != NULL &&
			member->role == PXE__MEMBER_ROLE__MEMBER_FULL) {
			status->missing_image[i] = version->image;
			status->missing[i]++;
		}
	}
	return true;
}

static void warn_of_room(struct status *status, unsigned i, const char *name)
{
	const Pxe__PeerStatus *peer = &status->view.member[i].status;

	if (peer->images_inodes) {
		admin_status_warn(status,
			ABOUT("image", status->missing_image[i], CODE(image_no_space__inodes)),
			"image %s is not on %s: its file system is out of inodes (df -i); remove files there",
			status->missing_image[i], name);
		return;
	}
	admin_status_warn(status, ABOUT("image", status->missing_image[i], CODE(image_no_space)),
		"image %s is not on %s: not enough disk space, %s needed, %s free for images; free space there",
		status->missing_image[i], name, TEXT_SIZE(peer->images_need),
		TEXT_SIZE(peer->images_room));
}

/* As after a restore, for a backup has no files of images. */
static void warn_of_lost_images(struct status *status)
{
	if (status->lost == 1) {
		admin_status_advise(status, "image_lost",
			ABOUT("image", status->lost_image, CODE(image_lost, status->lost_image)),
			"image %s is not on any node", status->lost_image);
	} else if (status->lost > 1) {
		admin_status_advise(status, "image_lost", CODE(image_lost__many),
			"%u images, including %s, are not on any node", status->lost,
			status->lost_image);
	}
}

/* A line for each node, however many images it lacks. */
static void warn_of_images(struct status *status)
{
	for (unsigned i = 0; i < status->view.member_count; i++) {
		const Pxe__Member *member =
			model_member(admin_model(status->admin), status->view.member[i].id);
		const char *why = status->view.member[i].live ? "" : " (it is down)";
		if (status->missing[i] == 0)
			continue; /* also if it is not a member: see count_version() */
		if (status->view.member[i].live && status->view.member[i].status.images_need > 0) {
			warn_of_room(status, i, member->name);
		} else if (status->missing[i] == 1) {
			admin_status_warn(status,
				ABOUT("image", status->missing_image[i], CODE(image_not_copied)),
				"image %s is not on %s yet%s", status->missing_image[i],
				member->name, why);
		} else {
			admin_status_warn(status, CODE(image_not_copied),
				"%u images, including %s, are not on %s yet%s", status->missing[i],
				status->missing_image[i], member->name, why);
		}
	}
}

static void report_stale_hosts_files(struct status *status)
{
	char text[DIAG_TEXT_BYTES];

	if (admin_stale_hosts_file(status->admin, text, sizeof text))
		admin_status_problem(status, "dns", CODE_ONLY(dns_names_missing), "%s", text);
}

static void report_copy_faults(struct status *status)
{
	struct diag fault;

	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *seen = &status->view.member[i];

		if (!replica_has_fault(seen) &&
			admin_copies_fault(admin_model(status->admin), seen, &fault))
			admin_status_problem(status, "images",
				CODE_FOR(image_copy_failed, ADVICE_OF(&fault)), "%.*s",
				DIAG_FACT(&fault));
	}
}

static bool is_copy_expected(const struct model *model, const Pxe__ImageVersion *version)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++)
		if (members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL && !members[i]->removing &&
			!admin_is_listed(version->holders, version->n_holders, members[i]->id) &&
			!admin_is_listed(version->no_room, version->n_no_room, members[i]->id))
			return true;
	return false;
}

/* After a join, a published image may be on only one of several nodes. Returns true if waiting helps:
 * a node without space for it must not stall an upgrade. */
static bool warn_of_sole_images(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	const struct model_keepers all = model_all_keepers(model);

	for (size_t i = 0; i < all.count && !finding_is_out(&status->message); i++) {
		const Pxe__ImageVersion *version = model_sole_image(model, all.id[i], &all);

		if (version == NULL || !version->published ||
			!model_has_other_store(model, all.id[i]))
			continue;
		admin_status_advise(status, HEALTH_SOLE_COPY,
			ABOUT("image", version->image, CODE(sole_copy)),
			"only %s has image %s. Keep that node running until another one has copied it",
			model_member(model, all.id[i])->name, version->image);
		return is_copy_expected(model, version);
	}
	return false;
}

/* ---- nodes */

/* Its fallback pool, and whether it is isolated or leaving. */
static void add_isolation(const struct admin *admin, const struct replica_member_view *view,
	const Pxe__Member *member, Pxe__NodeStatus *node)
{
	struct dhcp_isolation own;
	uint64_t held = model_reserve_held(admin_model(admin), member->id);

	node->draining = member->draining;
	node->standby = member->standby;
	node->forced = member->forced;
	node->witness = member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
	node->reserve_held = held > UINT32_MAX ? UINT32_MAX : (uint32_t)held;
	if (view->id == admin->config.self) {
		admin_isolation(admin, &own);
		node->isolated = own.isolated;
		node->isolated_ms = own.isolated ? own.since_ms : 0;
		node->extends_leases = own.extends_bindings;
		node->reserve_free = own.reserve_free;
		node->journal = own.journal;
	} else if (view->live) {
		node->isolated = view->status.isolated;
		node->reserve_free = view->status.reserve_free;
		node->journal = view->status.journal;
	}
}

static void add_held(struct status *status, const struct replica_member_view *view, size_t n)
{
	Pxe__NodeStatus *node = &status->nodes[n];

	if (!view->live && !replica_has_fault(view))
		return;
	node->held_ip = status->held_ip[n];
	node->n_held_ip = admin_service_held(
		admin_model(status->admin), view->status.held_slots, status->held_ip[n]);
	node->disk_full = view->status.disk_full;
	node->can_hold = view->status.can_hold;
	node->off_segment =
		!node->remote && admin_segment_is_off(admin_model(status->admin), &view->status);
	node->neighbours_max = view->status.neighbours_max;
	node->kernel_lacks = view->status.kernel_lacks;
	node->neighbours6_max = view->status.neighbours6_max;
	node->busy = view->status.busy;
	node->unfiltered = view->status.unfiltered;
	node->service_mac_lack = view->status.service_mac_lack;
	node->differs = view->status.differs;
	node->repaired_ms = view->status.repaired_ms;
	node->link_mac = view->status.link_mac;
	node->clock_unsynchronised = !view->status.wall_synchronised;
}

/* A node's own view lacks PeerStatus.life_ms. */
static uint64_t running_ms(const struct status *status, const struct replica_member_view *view)
{
	const uint64_t life_ms = view->status.life_ms;

	if (view->id == status->view.self)
		return status->view.running_ms;
	return life_ms != 0 && life_ms < status->message.cluster_ms
		       ? status->message.cluster_ms - life_ms
		       : 0;
}

static void add_node(struct status *status, unsigned i)
{
	const struct replica_member_view *view = &status->view.member[i];
	const Pxe__Member *member = model_member(admin_model(status->admin), view->id);
	size_t n = status->message.n_nodes;
	Pxe__NodeStatus *node = &status->nodes[n];
	bool self = view->id == status->view.self;
	static char own_version[] = PXE_VERSION;

	if (member == NULL)
		return;
	pxe__node_status__init(node);
	node->id = view->id;
	if (member->serve_ip.len > 0)
		text_ip_format(msg_ip_get(member->serve_ip), status->addresses[n]);
	node->address = status->addresses[n];
	node->applied = self ? status->view.applied : view->status.applied;
	/* What others have applied is as old as their last status; nobody is behind the leader. */
	node->behind = status->view.commit > node->applied && view->id != status->view.leader
			       ? status->view.commit - node->applied
			       : 0;
	add_isolation(status->admin, view, member, node);
	admin_node_state_fill(
		admin_model(status->admin), &status->view, view, &status->node_texts[n], node);
	node->dhcp_per_s = view->live ? view->status.dhcp_per_s : 0;
	node->boots = view->live ? view->status.boots : 0;
	node->sole_copy = admin_copies_sole(
		admin_model(status->admin), &status->view, member, status->sole_copy[n]);
	node->downloads = view->live ? view->status.downloads : 0;
	node->waiting = view->live ? view->status.waiting : 0;
	node->capacity_bytes_per_s = view->live ? view->status.capacity_bytes_per_s : 0;
	node->saturated = view->live && view->status.saturated;
	node->images_held = status->held[i];
	node->images = member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS ? 0 : status->versions;
	node->version = self ? own_version : (char *)(uintptr_t)admin_version_of(view);
	node->level_max = view->status.level_max;
	node->clock_offset_ms = status->view.time_known ? view->clock_offset_ms : 0;
	node->silent_ms = view->live ? 0 : view->heard_ms_ago;
	node->ended = view->live ? node->ended : view->status.ended;
	node->free_bytes = view->status.free_bytes;
	node->running_ms = view->live ? running_ms(status, view) : 0;
	node->digest_sha256 =
		(ProtobufCBinaryData){sizeof view->digest, (uint8_t *)(uintptr_t)view->digest};
	node->digest_index = view->digest_index;
	add_held(status, view, n);
	admin_successor_fill(admin_model(status->admin), &status->view, view,
		strbuf_over(status->node_texts[n].no_successor,
			sizeof status->node_texts[n].no_successor),
		node);
	status->node_list[n] = node;
	status->message.n_nodes++;
}

/* ---- subnets, limits and counters */

/* Finds the subnets that the cluster's DHCP mode and its pools say nothing about. */
static bool note_subnet(void *ctx, const void *object)
{
	struct status *status = ctx;
	const struct model *model = admin_model(status->admin);
	const Pxe__Subnet *subnet = object;

	if (model_dhcp_mode(model, subnet) == PXE__DHCP_MODE__DHCP_OFF)
		return true;
	if (status->message.served_subnet[0] == '\0' &&
		(msg_subnet_is6(subnet) ||
			subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER))
		status->message.served_subnet = subnet->name;
	if (model_subnet_derives(model, subnet))
		status->message.derived_subnet = subnet->name;
	return status->message.derived_subnet[0] == '\0';
}

static void add_limits(struct status *status)
{
	status->message.limits = status->limit_list;
	status->message.n_limits = admin_limits_get(status->admin->limits,
		admin_model(status->admin), status->message.node, status->limits);
	for (size_t i = 0; i < status->message.n_limits; i++)
		status->limit_list[i] = &status->limits[i].message;
}

static void add_counter(void *into, const char *name, uint64_t value)
{
	struct status *status = into;
	size_t n = status->message.n_counters;

	if (n == ADMIN_COUNTERS_MAX)
		return;
	pxe__counter__init(&status->counters[n]);
	snprintf(status->counter_names[n], sizeof status->counter_names[n], "%s", name);
	status->counters[n].name = status->counter_names[n];
	status->counters[n].value = value;
	status->counter_list[n] = &status->counters[n];
	status->message.n_counters++;
}

static void add_counters(struct status *status)
{
	struct admin *admin = status->admin;

	if (admin->config.counters != NULL)
		admin->config.counters(admin->config.ctx, add_counter, status);
	add_counter(status, "admin_requests", admin->stats.requests);
	add_counter(status, "admin_malformed", admin->stats.malformed);
	add_counter(status, "admin_replies_dropped", admin->stats.replies_dropped);
	add_counter(status, "join_requests", admin->stats.joins);
	add_counter(status, "join_refused", admin->stats.join_refused);
}

/* ---- the level of the state */

static void add_level(struct status *status)
{
	struct admin_level *level = &status->level;

	admin_level_get(status->admin, level);
	/* The node has no current state yet. */
	if (status->view.healing && level->state.now < status->view.lost_level) {
		status->message.level = status->view.lost_level;
		return;
	}
	status->message.level = level->state.now;
	if (finding_is_out(&status->message) || FITNESS_HAS(status->view.fitness, CONVERTING))
		return;
	status->message.level_next = level->state.next;
	status->message.level_at_ms = level->state.raise_at_ms;
	status->message.level_held_by = level->list;
	status->message.level_holds = level->holds;
	status->message.n_level_held_by = status->message.n_level_holds = level->held_count;
}

/* ---- other servers on the segment */

static ProtobufCBinaryData address_bytes(ipaddr ip, uint8_t ret_bytes[4])
{
	msg_ip4_put(ip_v4(ip), ret_bytes);
	return (ProtobufCBinaryData){ip == 0 ? 0 : 4, ret_bytes};
}

static void add_foreign(struct status *status)
{
	const struct admin_config *config = &status->admin->config;
	const struct replica_env *env = replica_env_system();
	uint64_t boot_ms = env->now_boot_ms(env->ctx);
	size_t count = config->foreign == NULL ? 0 : config->foreign(config->ctx, status->heard);

	for (size_t i = 0; i < count; i++) {
		struct dhcp4_foreign *heard = &status->heard[i];
		Pxe__ForeignServer *server = &status->foreign[i];
		pxe__foreign_server__init(server);
		server->ip = address_bytes(heard->ip, status->foreign_ip[i][0]);
		server->offered_ip = address_bytes(heard->offered_ip, status->foreign_ip[i][1]);
		server->mac = (ProtobufCBinaryData){heard->has_mac ? 6 : 0, heard->mac};
		server->heard_ms = boot_ms > heard->heard_ms ? boot_ms - heard->heard_ms : 0;
		server->answers = heard->answers;
		server->expected = heard->is_expected;
		status->foreign_list[i] = server;
	}
	status->message.foreign = status->foreign_list;
	status->message.n_foreign = count;
}

static void fill_head(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Member *self = replica_self(status->admin->config.replica);
	const Pxe__Member *leader = model_member(model, status->view.leader);
	const Pxe__Member *partner = admin_partner(model, status->view.self);
	static char on[] = "on", off[] = "off", proxy[] = "proxy";

	for (unsigned i = 0; i < status->view.member_count; i++) {
		if (status->view.member[i].id == status->view.leader)
			status->message.dns_trouble =
				settings != NULL && status->view.member[i].status.dns_trouble;
		status->message.voters += status->view.member[i].voter;
		status->message.voters_up += status->view.member[i].voter &&
					     status->view.member[i].live &&
					     !(status->view.member[i].id == status->view.self &&
						     FITNESS_HAS(status->view.fitness, WITHDRAWN));
	}
	if (settings != NULL) {
		status->message.cluster = settings->cluster;
		status->message.server_ip =
			address_bytes(model_server_ip(model), status->server_ip);
		status->message.dhcp = settings->dhcp == PXE__DHCP_MODE__DHCP_OFF     ? off
				       : settings->dhcp == PXE__DHCP_MODE__DHCP_PROXY ? proxy
										      : on;
		if (settings->cluster_id.len == 16) {
			text_hex_format(settings->cluster_id.data, 16, status->cluster_id,
				sizeof status->cluster_id);
			status->message.cluster_id = status->cluster_id;
		}
	}
	if (self != NULL)
		status->message.node = self->name;
	if (partner != NULL)
		status->message.partner = partner->name;
	if (leader != NULL)
		status->message.leader = leader->name;
	status->message.left_behind = status->view.left_behind;
	status->message.no_space = status->view.refusing;
	status->message.epoch = model_epoch(model);
	status->message.unknown_until_ms = model_unknown_until_ms(model);
	status->message.merge_conflicts = model_merge_conflicts(model);
	status->message.revision = model_revision(model);
	status->message.applied = status->view.applied;
	status->message.term = status->view.term;
	status->message.leases = model_lease_count(model);
	status->message.cluster_ms = replica_now_ms(status->admin->config.replica);
	status->message.time_offset_ms = real_time_offset_ms(model_real_time(model));
}

/* The health of the nodes, without regard to Status.problems. */
static enum cluster_health health_of_nodes(const struct status *status)
{
	bool is_healthy = !replica_is_suspended(&status->view) && !status->view.refusing;

	if (admin_is_removed(status->admin))
		return CLUSTER_REMOVED;
	if (!status->view.has_quorum)
		return CLUSTER_NO_QUORUM;
	for (size_t i = 0; i < status->message.n_nodes; i++)
		is_healthy = is_healthy && node_class_of(&status->nodes[i]).is_healthy;
	for (size_t i = 0; i < status->service.count; i++)
		is_healthy = is_healthy && status->service.problem[i][0] == '\0';
	return is_healthy ? CLUSTER_HEALTHY : CLUSTER_DEGRADED;
}

static int compare_members(const void *a, const void *b)
{
	uint64_t x = ((const struct replica_member_view *)a)->id;
	uint64_t y = ((const struct replica_member_view *)b)->id;

	return x < y ? -1 : x > y;
}

static void fill(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	char conversion[REPLICA_CONVERT_TEXT_BYTES];

	replica_get_view(status->admin->config.replica, &status->view);
	ARRAY_SORT(status->view.member, status->view.member_count, compare_members);
	pxe__status__init(&status->message);
	status->message.nodes = status->node_list;
	status->message.pools = status->pool_list;
	status->message.counters = status->counter_list;
	status->message.diagnostics = status->diagnostics;
	status->message.warnings = status->warning_list;
	status->message.warning_kinds = status->warning_kinds;
	status->message.warning_remedies = status->warning_remedies;
	status->message.problems = status->problem_list;
	fill_head(status);
	admin_status_add_pools(status);
	model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, note_subnet, status);
	model_each(model, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, count_version, status);
	for (unsigned i = 0; i < status->view.member_count; i++)
		add_node(status, i);
	admin_service_fill(model, &status->view, status->message.cluster_ms, &status->service);
	status->message.service = status->service.list;
	status->message.n_service = status->service.count;
	const enum cluster_health health = health_of_nodes(status);

	status->message.health = cluster_health_name(health);
	admin_status_find_clones(status);
	add_level(status);
	add_foreign(status);
	admin_readers_fill(status->admin, &status->message);
	add_counters(status);
	add_limits(status);

	/* Nothing else matters until then, and advice from an old state could be wrong. */
	if (replica_convert_describe(status->admin->config.replica, conversion)) {
		admin_status_warn(status, CODE(converting), "%s", conversion);
		return;
	}
	admin_status_fill_segments6(status);
	admin_status_warn_of_settings(status, model_settings(model));
	/* These are early, so that the limit on warnings never hides them. */
	admin_status_warn_of_waits(status);
	warn_of_lost_images(status);
	report_copy_faults(status);
	report_stale_hosts_files(status);
	const bool awaits_copy = warn_of_sole_images(status);
	admin_status_find_problems(status);
	admin_status_warn_of_https(status, model_settings(model));
	admin_status_add_findings(status);
	warn_of_images(status);
	admin_status_warn_of_nodes(status);
	admin_status_note_omitted(status);
	status->message.failover = admin_status_failover(status);
	status->message.ready = health == CLUSTER_HEALTHY && !awaits_copy;
	if (health == CLUSTER_HEALTHY && status->message.n_problems > 0)
		status->message.health = cluster_health_name(CLUSTER_DEGRADED);
}

static void summarise(struct status *status)
{
	static char severity[][5] = {
		[FINDING_OK] = "good", [FINDING_WARN] = "warn", [FINDING_BAD] = "bad"};
	Pxe__Status *message = &status->message;

	message->summary = status->summary;
	message->severity = severity[summary_of_cluster(message, status->summary)];
	for (size_t i = 0; i < message->n_nodes; i++) {
		Pxe__NodeStatus *node = message->nodes[i];

		node->summary = status->node_summary[i];
		node->severity = severity[summary_of_node(node, node->summary)];
	}
	for (size_t i = 0; i < message->n_service; i++)
		message->service[i]->summary = finding_service_state(message, message->service[i],
			status->service_summary[i], SUMMARY_PART_BYTES);
}

Pxe__Status *admin_status_new(struct admin *admin)
{
	struct status *status = mem_calloc(1, sizeof *status);

	status->admin = admin;
	fill(status);
	summarise(status);
	return &status->message;
}

void admin_status_free(Pxe__Status *status)
{
	for (size_t i = 0; status != NULL && i < status->n_diagnostics; i++)
		pxe__diagnostic__free_unpacked(status->diagnostics[i], NULL);
	if (status != NULL)
		pxe__diagnostic__free_unpacked(status->failover, NULL);
	free(status);
}

/* A status after a change must show whether the change has broken a profile. */
void admin_on_status(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const uint64_t revision = model_revision(admin_model(admin));

	(void)request;
	(void)admin_boot_cache_report(admin);
	if (!admin_boot_cache_covers(admin, revision) &&
		admin->pending_count < STATUS_WAITING_MAX) {
		struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_STATUS);

		if (pending != NULL)
			pending->number = revision;
		return;
	}

	Pxe__Status *status = admin_status_new(admin);

	admin_reply_body(client, &status->base);
	admin_status_free(status);
}

void admin_status_tick(struct admin *admin)
{
	struct admin_pending *pending, *next;
	Pxe__Status *status = NULL;
	const bool has_checked = admin_boot_cache_continue(admin);

	for (pending = LIST_FIRST(&admin->pending); pending != NULL; pending = next) {
		next = LIST_NEXT(pending, link);
		if (pending->kind != ADMIN_PENDING_STATUS)
			continue;
		if (!admin_boot_cache_covers(admin, pending->number)) {
			if (!has_checked)
				(void)admin_boot_cache_report(admin);
			continue;
		}
		status = status != NULL ? status : admin_status_new(admin);
		admin_reply_body(&pending->client, &status->base);
		admin_pending_free(pending);
	}
	admin_status_free(status);
}

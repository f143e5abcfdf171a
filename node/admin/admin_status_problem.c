/* Problems: conditions that keep machines from booting, or are about to, while the nodes themselves
 * are up. Each makes the cluster "degraded" and is also one of the warnings. */
#include "node/admin/admin_status_impl.h"

#include "store/model/levels.h"

#include <inttypes.h>
#include <string.h>

/* Not every change that matters raises the revision: a one-shot boot does not, for example. */
#define PROBLEM_BOOT_CACHE_MS 5000u
#define PROBLEM_POOL_FULL     90u /* per cent */

/* ---- profiles */

static const struct boot_report *boot_report_of(struct admin *admin)
{
	const struct replica_env *env = replica_env_system();
	const struct model *model = admin_model(admin);
	struct admin_boot_cache *cache = &admin->boot_cache;
	uint64_t now_ms = env->now_boot_ms(env->ctx);

	if (cache->revision == model_revision(model) && now_ms < cache->expires_ms)
		return &cache->report;
	/* Without memory the previous report stands, and the next status tries again. */
	if (boot_check(model, admin->config.lists, &cache->report) == 0) {
		cache->revision = model_revision(model);
		cache->expires_ms = now_ms + PROBLEM_BOOT_CACHE_MS;
	}
	return &cache->report;
}

static void find_in_profiles(struct status *status)
{
	const struct boot_report *report = boot_report_of(status->admin);

	for (size_t i = 0; i < report->fault_count; i++) {
		const struct boot_fault *fault = &report->fault[i];
		admin_status_problem(status, "boot", "profile %s, used by %s, cannot boot: %s",
			fault->profile, fault->user, fault->cause);
	}
	if (report->has_more) {
		admin_status_problem(status, "boot",
			"more profiles cannot boot; they are listed when those above are repaired");
	}
}

/* ---- disks */

/* A node on a full disk continues in the space that its database allocated in advance. Only when
 * that runs low on a majority does the cluster refuse leases, which Status.no_space reports. */
static void find_in_disks(struct status *status)
{
	unsigned full = 0;

	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *node = &status->view.member[i];
		full += node->voter && node->live && node->status.disk_full;
	}
	if (full > status->message.voters / 2 && !status->view.refusing) {
		admin_status_problem(status, "disks",
			"the disk is full on %u of %" PRIu32
			" voters: images cannot be pushed, and new leases will be refused when the "
			"space reserved for the database is used up; free space on those nodes",
			full, status->message.voters);
	}
}

/* ---- segments */

static void find_in_segments(struct status *status)
{
	const struct model *model = admin_model(status->admin);

	for (size_t i = 0; i < status->message.n_nodes; i++) {
		Pxe__NodeStatus *node = &status->nodes[i];
		enum admin_segment found =
			admin_segment_describe(model, &status->view, node->id, status->segment[i]);
		node->segment = status->segment[i];
		if (found == ADMIN_SEGMENT_PROBLEM)
			admin_status_problem(status, "segment", "%s", node->segment);
		else if (found == ADMIN_SEGMENT_WARNING)
			admin_status_warn(status, "%s", node->segment);
	}
}

/* ---- addresses */

/* NULL if the cluster does not lease addresses from this pool. */
static const Pxe__Subnet *leasing_subnet(const struct status *status, const Pxe__PoolStatus *pool)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Subnet *subnet = model_subnet(model, pool->subnet);

	return subnet != NULL && model_dhcp_mode(model, subnet) == PXE__DHCP_MODE__DHCP_ON ? subnet
											   : NULL;
}

/* Is the pool in use, and are all pools on its link full? */
static bool is_link_full(const struct status *status, const Pxe__PoolStatus *pool)
{
	const Pxe__Subnet *subnet = leasing_subnet(status, pool);

	if (subnet == NULL)
		return false;
	for (size_t i = 0; i < status->message.n_pools; i++) {
		const Pxe__PoolStatus *other = &status->pools[i];
		const Pxe__Subnet *its =
			other->used < other->size ? leasing_subnet(status, other) : NULL;
		if (its == subnet ||
			(its != NULL && subnet->shared_network[0] != '\0' &&
				strcmp(its->shared_network, subnet->shared_network) == 0))
			return false;
	}
	return true;
}

static void find_in_pools(struct status *status)
{
	for (size_t i = 0; i < status->message.n_pools; i++) {
		const Pxe__PoolStatus *pool = &status->pools[i];
		bool full = pool->used >= pool->size;

		if (pool->size == 0 || pool->used * 100 < pool->size * PROBLEM_POOL_FULL)
			continue;
		if (full && is_link_full(status, pool)) {
			admin_status_problem(status, "pool",
				"pool %s is full: %" PRIu64 " of %" PRIu64
				" used, so new machines get no address; add one: pxectl pool add",
				pool->name, pool->used, pool->size);
		} else {
			admin_status_warn(status,
				"pool %s is %s: %" PRIu64 " of %" PRIu64
				" used; add one: pxectl pool add",
				pool->name, full ? "full" : "nearly full", pool->used, pool->size);
		}
	}
}

/* After a recovery or a restore, new machines get addresses only from the nodes' fallback pools. */
static void find_in_recovery(struct status *status)
{
	const Pxe__Status *message = &status->message;
	bool leases = false, has_fallback = false;
	char left[TEXT_DURATION_BYTES];

	if (message->unknown_until_ms <= message->cluster_ms)
		return;
	for (size_t i = 0; i < message->n_pools; i++)
		leases = leases || leasing_subnet(status, &status->pools[i]) != NULL;
	for (size_t i = 0; i < message->n_nodes; i++)
		has_fallback = has_fallback || status->nodes[i].reserve_free > 0;
	text_duration_short(
		admin_whole_seconds(message->unknown_until_ms - message->cluster_ms), left);
	if (leases && !has_fallback) {
		admin_status_problem(status, "recovery",
			"new machines wait for an address for %s more, because leases from before "
			"the restore or recovery may be unknown; if all machines are off: pxectl "
			"cluster known",
			left);
	} else {
		admin_status_warn(status,
			"some leases may be unknown here: for %s more, new machines wait or "
			"get one of a node's own addresses; if all machines are off: pxectl "
			"cluster known",
			left);
	}
}

void admin_status_find_problems(struct status *status)
{
	if (admin_status_is_out(status))
		return;
	find_in_segments(status);
	find_in_disks(status);
	find_in_recovery(status);
	find_in_profiles(status);
	find_in_pools(status);
}

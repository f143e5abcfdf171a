/* store/replica/replica_clock.c: cluster time without a leader, and how far it may be trusted [R8].
 *
 *                    a leader's time arrives
 *   UNKNOWN ----------------------------------------------------------> HEARD
 *      |  the "clock" fact is there and the kernel says that our clock is synchronised    ^
 *      +---------------------> ESTIMATED -------------------------------------------------+
 *
 * HEARD: it goes on by CLOCK_BOOTTIME from the last message that a leader sent. A message proves
 * its own age by the stamp of ours that it echoes; one that lay in a queue while this process slept
 * carries a time that was, which is no reason to set the clock back.
 * ESTIMATED: after a restart without the quorum. The fact is the pair (cluster time, wall clock) of
 * one moment at which this node was fresh and synchronised; what has passed since on a synchronised
 * clock has passed for the cluster too. The same pair, synchronised or not, says where cluster time
 * is to be resumed when all nodes were down: a wall clock that is far off is off as it was before.
 * One that is set right while the node is off is not. So there is a second pair, with a clock that
 * was synchronised then, ours or another member's ("clock_right"): what has passed since by one
 * that is synchronised now has passed, however far cluster time is from either. In both, the two
 * may drift apart by a thousandth: what a leader slews and what crystals differ.
 *
 * A machine that sleeps, as virtual ones do, takes CLOCK_BOOTTIME with it. When its wall clock has
 * run ahead, HEARD is over: cluster time is estimated as after a restart until a leader is heard. Who
 * leads asks the others for the time before it stamps again, as its own count lacks what it slept.
 * Without a synchronised clock, the estimate is the count, and the jump is added to its error.
 *
 * Cluster time that resumes too late ends leases early, and cannot be taken back. Resuming too early
 * only keeps them longer, and an offset then corrects real time. With offsets, an outage therefore
 * counts only as far as it is proven: see clock_proven_ms().
 */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <sys/param.h>

#define CLOCK_DRIFT_PART 1000   /* the error grows by one part in so many */
#define CLOCK_IDLE_MS    600000 /* between two facts while the state does not change */
#define CLOCK_STEP_MS    500    /* more than it drifts in REPLICA_CLOCK_MS */

static struct replica_clock_fact clock_get_fact(struct kv *kv, const char *name)
{
	uint8_t bytes[REPLICA_CLOCK_FACT_BYTES];
	size_t count;
	if (kv_meta_get(kv, name, bytes, sizeof bytes, &count) != 0 || count != sizeof bytes)
		return (struct replica_clock_fact){0};
	struct replica_clock_fact fact = {
		.cluster_ms = little_endian_64(bytes),
		.wall_ms = little_endian_64(bytes + 8),
		.synchronised = bytes[16] == 1,
	};
	/* What no clock of ours wrote is no fact. */
	if (fact.cluster_ms > CLUSTER_TIME_MAX_MS || fact.wall_ms > CLUSTER_TIME_MAX_MS)
		return (struct replica_clock_fact){0};
	return fact;
}

void replica_clock_boot(struct replica *r)
{
	r->clock.fact = clock_get_fact(r->kv, "clock");
	r->clock.right = clock_get_fact(r->kv, "clock_right");
	r->clock.fact_boot_ms = replica_disk_get_u64(r->kv, "clock_boot");
	r->clock.term = raft_term_at(&r->raft, r->raft.last);
}

/* The leader has resumed from an earlier time while this node kept counting. Giving way slowly would
 * take ten times as long as the difference. */
static bool clock_is_far_ahead(const struct replica *r, uint64_t leader_ms)
{
	return leader_ms <= CLUSTER_TIME_MAX_MS &&
	       cluster_time_now(&r->time, r->now_ms) >
		       leader_ms + CLUSTER_TIME_SKEW_MS + REPLICA_FRESH_MS;
}

void replica_clock_heard(struct replica *r, uint64_t cluster_ms, uint64_t since_ms)
{
	if (cluster_ms == 0)
		return;
	bool recent = since_ms != 0 && r->now_ms - since_ms <= REPLICA_FRESH_MS;
	if (recent && clock_is_far_ahead(r, cluster_ms))
		cluster_time_init(&r->time, r->time.floor_ms, r->now_ms);
	if (recent)
		r->clock.term = r->raft.term;
	/* Who knows nothing yet learns from one that may be old no more than a lower bound. */
	if (recent || (r->time.known && cluster_ms > cluster_time_now(&r->time, r->now_ms)))
		cluster_time_heard(&r->time, r->now_ms, cluster_ms);
	else if (!r->time.known && cluster_ms <= CLUSTER_TIME_MAX_MS)
		cluster_time_raise(&r->time, cluster_ms);
	/* The time in an older message was right when it left, not now. */
	if (recent && since_ms > r->clock.heard_ms)
		r->clock.heard_ms = since_ms;
}

/* As leader, cluster time is ours while a majority follows us. */
static void clock_lead(struct replica *r)
{
	if (!replica_leads(r) || !r->time_ready || !replica_fresh_hears_majority(r))
		return;
	uint64_t since_ms = r->now_ms - r->raft.config.election_ms;
	if (r->now_ms < r->raft.config.election_ms || since_ms < r->opened_ms)
		since_ms = r->opened_ms == 0 ? 1 : r->opened_ms;
	r->clock.heard_ms = MAX(r->clock.heard_ms, since_ms);
}

static void clock_put_fact(struct kv *kv, const char *name, const struct replica_clock_fact *fact)
{
	uint8_t bytes[REPLICA_CLOCK_FACT_BYTES];
	little_endian_put(bytes, fact->cluster_ms, 8);
	little_endian_put(bytes + 8, fact->wall_ms, 8);
	bytes[16] = fact->synchronised ? 1 : 0;
	kv_meta_put(kv, name, bytes, sizeof bytes);
}

void replica_clock_begin(struct kv *kv, uint64_t cluster_ms, uint64_t wall_ms)
{
	const struct replica_clock_fact fact = {.cluster_ms = cluster_ms, .wall_ms = wall_ms};
	clock_put_fact(kv, "clock", &fact);
	clock_put_fact(kv, "clock_right", &(struct replica_clock_fact){0});
	replica_disk_put_u64(kv, "clock_boot", 0);
}

bool replica_clock_is_told(
	const struct replica *r, const struct replica_member *member, uint64_t *ret_age_ms)
{
	*ret_age_ms = r->now_ms - member->status_ms;
	return member->id != 0 && member->has_status && *ret_age_ms <= REPLICA_SAMPLE_MS &&
	       (r->clock.woke_ms == 0 || member->status_ms > r->clock.woke_ms);
}

/* What a synchronised clock shows: ours, or the lowest or highest of the members'. 0: none that we
 * know of is. */
static uint64_t clock_right_ms(const struct replica *r, bool highest)
{
	uint64_t right_ms = 0;
	if (r->status.wall_synchronised)
		return r->config.env->now_wall_ms(r->config.env->ctx);
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];
		uint64_t age_ms;
		if (!replica_clock_is_told(r, member, &age_ms) ||
			!member->status.wall_synchronised ||
			member->status.wall_ms > CLUSTER_TIME_MAX_MS)
			continue;
		uint64_t wall_ms = member->status.wall_ms + age_ms;
		if (right_ms == 0 || (highest ? wall_ms > right_ms : wall_ms < right_ms))
			right_ms = wall_ms;
	}
	return right_ms;
}

/* Our clock, and whether it was synchronised. Who sets it takes the synchronisation away by that,
 * so that is asked for now, and after the time. */
uint64_t replica_clock_own_ms(struct replica *r)
{
	const struct replica_env *env = r->config.env;
	uint64_t wall_ms = env->now_wall_ms(env->ctx);
	r->status.wall_synchronised = env->wall_synchronised(env->ctx);
	return wall_ms;
}

static uint64_t clock_boot_id(const struct replica_env *env)
{
	return env->boot_id != NULL ? env->boot_id(env->ctx) : 0;
}

bool replica_has_rebooted(struct kv *kv, const struct replica_env *env)
{
	const uint64_t boot_id = clock_boot_id(env);
	return boot_id == 0 || boot_id != replica_disk_get_u64(kv, "quorum_boot");
}

static void clock_write_fact(struct replica *r)
{
	uint64_t wall_ms = replica_clock_own_ms(r);
	bool is_right = r->status.wall_synchronised;
	struct replica_clock_fact fact = {
		.cluster_ms = cluster_time_heading(&r->time, r->now_ms),
		.wall_ms = wall_ms,
		.synchronised = is_right,
	};
	struct replica_clock_fact right = {.cluster_ms = fact.cluster_ms,
		.wall_ms = is_right ? wall_ms : clock_right_ms(r, true)};
	right.synchronised = right.wall_ms != 0;
	clock_put_fact(r->kv, "clock", &fact);
	clock_put_fact(r->kv, "clock_right", &right);
	replica_disk_put_u64(r->kv, "clock_boot", r->now_ms);
	if (r->clock.written_boot_ms == 0)
		replica_disk_put_u64(r->kv, "quorum_boot", clock_boot_id(r->config.env));
	r->tickets.queued = true;
	r->clock.due_ms = r->now_ms + REPLICA_CLOCK_MS;
	r->clock.fact = fact;
	r->clock.right = right;
	r->clock.written_wall_ms = fact.wall_ms;
	r->clock.fact_boot_ms = r->clock.written_boot_ms = r->now_ms;
}

/* Since the fact was written the wall clock was set: what the fact says of it is wrong now. */
static bool clock_stepped(const struct replica *r)
{
	const struct replica_env *env = r->config.env;
	uint64_t expected_ms = r->clock.written_wall_ms + (r->now_ms - r->clock.written_boot_ms);
	uint64_t wall_ms = env->now_wall_ms(env->ctx);
	uint64_t off_ms = wall_ms > expected_ms ? wall_ms - expected_ms : expected_ms - wall_ms;
	return off_ms > CLOCK_STEP_MS;
}

/* No synchronised clock was known when the fact was written, and one is now. */
static bool clock_is_right_known(const struct replica *r)
{
	return !r->clock.right.synchronised && clock_right_ms(r, true) != 0;
}

/* An older fact adds a thousandth of its age to an estimate's error, and lets cluster time resume
 * earlier after a reboot. Both only keep leases longer, so an idle node spares its disk. */
static bool clock_fact_is_due(const struct replica *r)
{
	const struct replica_clock *clock = &r->clock;
	return r->now_ms >= clock->due_ms &&
	       (r->behind.since_ms >= clock->written_boot_ms ||
		       r->status.wall_synchronised != clock->fact.synchronised ||
		       r->now_ms - clock->written_boot_ms >= CLOCK_IDLE_MS);
}

static void clock_estimate(struct replica *r)
{
	struct replica_clock *clock = &r->clock;
	uint64_t wall_ms = replica_clock_own_ms(r);
	/* A clock that stands before a time that has been is synchronised to nothing. */
	if (clock->fact.synchronised && r->status.wall_synchronised &&
		wall_ms >= clock->fact.wall_ms && wall_ms <= CLUSTER_TIME_MAX_MS) {
		clock->estimate_age_ms = wall_ms - clock->fact.wall_ms;
		clock->estimate_ms = clock->fact.cluster_ms + clock->estimate_age_ms;
		clock->estimate_at_ms = r->now_ms;
		clock->jumped = (struct replica_count){0};
	} else if (clock->jumped.cluster_ms != 0) {
		clock->estimate_age_ms = clock->jumped.age_ms;
		clock->estimate_ms = clock->jumped.cluster_ms;
		clock->estimate_at_ms = clock->woke_ms;
	}
}

/* The wall clock was set forward, or the machine slept for at most as long as that jump. */
static void clock_count_jump(struct replica *r)
{
	const struct replica_env *env = r->config.env;
	struct replica_clock *clock = &r->clock;
	struct replica_count *count = &clock->jumped;
	const uint64_t wall_ms = env->now_wall_ms(env->ctx);
	const uint64_t expected_ms = clock->tick_wall_ms + (r->now_ms - clock->tick_boot_ms);
	if (clock->heard_ms != 0)
		*count = (struct replica_count){replica_now_ms(r), r->now_ms - clock->heard_ms};
	else if (clock->estimate_ms != 0)
		*count = (struct replica_count){replica_now_ms(r),
			clock->estimate_age_ms + (r->now_ms - clock->estimate_at_ms)};
	else if (count->cluster_ms != 0)
		*count = (struct replica_count){count->cluster_ms + (r->now_ms - clock->woke_ms),
			count->age_ms + (r->now_ms - clock->woke_ms)};
	if (wall_ms > CLUSTER_TIME_MAX_MS || wall_ms < expected_ms ||
		count->age_ms > CLUSTER_TIME_MAX_MS)
		*count = (struct replica_count){0};
	else
		count->age_ms += (wall_ms - expected_ms) * CLOCK_DRIFT_PART;
}

static void clock_look(struct replica *r)
{
	const struct replica_env *env = r->config.env;
	if (replica_fresh_slept(r)) {
		clock_count_jump(r);
		r->clock.woke_ms = r->now_ms;
		r->clock.heard_ms = r->clock.estimate_ms = 0;
		r->contact_ms = r->fresh_ms = 0;
		r->promise_count = 0;
		/* What we slept is missing in it: others are asked for it, by a leader, too. */
		r->clock.counted |= r->time.known;
		r->time.known = r->time_ready = false;
		/* A clock that was set is not synchronised any more. A sole voter would otherwise
		 * resume cluster time from it before its next status. */
		(void)replica_clock_own_ms(r);
	}
	r->clock.tick_boot_ms = env->now_boot_ms(env->ctx);
	r->clock.tick_wall_ms = env->now_wall_ms(env->ctx);
}

void replica_clock_tick(struct replica *r)
{
	clock_look(r);
	clock_lead(r);
	/* Awake, a leader is heard at once, if there is one. */
	bool is_alone = r->clock.woke_ms == 0 ||
			r->now_ms - r->clock.woke_ms >= 2 * (uint64_t)r->raft.config.election_ms;
	/* A synchronised clock replaces an estimate that has the error of a jump. */
	if (is_alone && r->clock.heard_ms == 0 && r->clock.fact.cluster_ms != 0 &&
		(r->clock.estimate_ms == 0 || r->clock.jumped.cluster_ms != 0))
		clock_estimate(r);
	if (r->clock.heard_ms != 0 && replica_is_fresh(r) &&
		(clock_fact_is_due(r) || clock_stepped(r) || clock_is_right_known(r)))
		clock_write_fact(r);
}

bool replica_clock_known(const struct replica *r, uint64_t *ret_error_ms)
{
	uint64_t now_ms = r->config.env->now_boot_ms(r->config.env->ctx), age_ms;
	if (replica_fresh_slept(r))
		return false;
	if (r->clock.heard_ms != 0)
		age_ms = now_ms - r->clock.heard_ms;
	else if (r->clock.estimate_ms != 0)
		age_ms = r->clock.estimate_age_ms + (now_ms - r->clock.estimate_at_ms);
	else
		return false;
	*ret_error_ms = (age_ms + CLOCK_DRIFT_PART - 1) / CLOCK_DRIFT_PART;
	return true;
}

uint64_t replica_clock_life_ms(const struct replica *r)
{
	uint64_t now_ms = cluster_time_now(&r->time, r->now_ms);
	uint64_t lived_ms = r->now_ms - r->opened_ms;
	if (!r->time.known)
		return 0;
	return now_ms > lived_ms ? now_ms - lived_ms : 1;
}

/* Where cluster time would be by a clock that shows wall_ms. 0: the fact is none. */
static uint64_t clock_follow_ms(const struct replica_clock_fact *fact, uint64_t wall_ms)
{
	if (fact->cluster_ms == 0 || fact->wall_ms == 0 || wall_ms > CLUSTER_TIME_MAX_MS)
		return 0;
	/* A clock that went back says at least that no time has passed. */
	return fact->cluster_ms + (wall_ms > fact->wall_ms ? wall_ms - fact->wall_ms : 0);
}

uint64_t replica_clock_of_wall_ms(const struct replica *r, uint64_t wall_ms)
{
	int64_t ms = (int64_t)MIN(wall_ms, CLUSTER_TIME_MAX_MS) -
		     real_time_offset_ms(model_real_time(r->model));
	return ms > 0 ? (uint64_t)ms : 1;
}

/* Where cluster time is by the wall clocks; 0: there is no fact. */
static uint64_t clock_claimed_ms(const struct replica *r, uint64_t wall_ms, uint64_t right_ms)
{
	uint64_t ms = clock_follow_ms(&r->clock.right, right_ms);
	if (right_ms != 0 && ms != 0)
		return MIN(ms, replica_clock_of_wall_ms(r, right_ms));
	/* Our clock may have been set, which looks like a sleep: only what we counted is sure. */
	if (r->clock.counted)
		return cluster_time_heading(&r->time, r->now_ms);
	/* A clock that was far behind when the pair was written, and was set since, makes it seem
	 * that much time has passed. The lower one keeps leases too long, at worst. */
	return MIN(clock_follow_ms(&r->clock.fact, wall_ms), replica_clock_of_wall_ms(r, wall_ms));
}

/* Cluster time is at least this. The host clock proves what has passed since the fact, or after a
 * reboot the uptime. The time for which the machine was off is proven only if its own clock and a
 * synchronised one both show it. A sleep is never proven: a clock that was set looks the same. */
static uint64_t clock_proven_ms(const struct replica *r, uint64_t wall_ms, uint64_t right_ms)
{
	const struct replica_clock *clock = &r->clock;
	if (clock->counted || clock->fact.cluster_ms == 0)
		return cluster_time_heading(&r->time, r->now_ms);
	if (clock->fact_boot_ms != 0 && r->now_ms >= clock->fact_boot_ms)
		return clock->fact.cluster_ms + (r->now_ms - clock->fact_boot_ms);
	/* A restore or a recovery stores no uptime, and the host may have been up long before it. */
	uint64_t by_uptime_ms =
		clock->fact.cluster_ms + r->now_ms - (clock->fact_boot_ms == 0 ? r->opened_ms : 0);
	uint64_t by_clocks_ms = MIN(
		clock_follow_ms(&clock->fact, wall_ms), clock_follow_ms(&clock->right, right_ms));
	return by_clocks_ms > by_uptime_ms ? by_clocks_ms : by_uptime_ms;
}

uint64_t replica_clock_resume_ms(const struct replica *r)
{
	const struct replica_env *env = r->config.env;
	uint64_t wall_ms = env->now_wall_ms(env->ctx), right_ms = clock_right_ms(r, false);
	if (r->time.known)
		return 0;
	uint64_t claimed_ms = clock_claimed_ms(r, wall_ms, right_ms);
	uint64_t proven_ms = clock_proven_ms(r, wall_ms, right_ms);
	if (claimed_ms == 0)
		claimed_ms = replica_clock_of_wall_ms(r, wall_ms);
	return claimed_ms > proven_ms + CLOCK_STEP_MS ? proven_ms : claimed_ms;
}

uint64_t replica_clock_recover_ms(const struct replica *r, uint64_t wall_ms)
{
	uint64_t by_own_ms = clock_follow_ms(&r->clock.fact, wall_ms);
	uint64_t by_right_ms = clock_follow_ms(&r->clock.right, wall_ms);
	uint64_t ms = replica_clock_of_wall_ms(r, wall_ms);
	if (by_own_ms != 0 && by_own_ms < ms)
		ms = by_own_ms;
	return by_right_ms != 0 && by_right_ms < ms ? by_right_ms : ms;
}

uint64_t replica_now_ms(const struct replica *r)
{
	assert(r != NULL);
	uint64_t boot_ms = r->config.env->now_boot_ms(r->config.env->ctx);
	uint64_t now_ms = cluster_time_now(&r->time, boot_ms), estimate_ms = 0;
	if (!r->time.known && r->clock.estimate_ms != 0)
		estimate_ms = r->clock.estimate_ms + (boot_ms - r->clock.estimate_at_ms);
	return estimate_ms > now_ms ? estimate_ms : now_ms;
}

uint64_t replica_real_ms(const struct replica *r)
{
	return real_time_of(model_real_time(r->model), replica_now_ms(r));
}

uint64_t replica_date_ms(const struct replica *r)
{
	return r->time.known ? replica_real_ms(r) : r->config.env->now_wall_ms(r->config.env->ctx);
}

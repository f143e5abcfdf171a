/* store/replica/replica_time.c: leader: cluster time by the members' clocks: whether it may stamp
 * yet, slewing (cluster_time.h), and corrections of real time (store/model/state/real_time.h).
 */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

/* A difference must last so long. Statuses that waited during a stall show clocks that are behind. */
#define TIME_DIFFERS_MS 1000

/* A later leader has resumed cluster time without this member, perhaps from an earlier time. Leases
 * have been granted since, which a leap to the member's time would end early [P1]. */
static bool time_is_superseded(const struct replica *r, const Pxe__PeerStatus *status)
{
	return status->time_term != 0 && status->time_term < r->clock.term;
}

static size_t time_samples(
	const struct replica *r, struct cluster_time_sample *ret_sample, size_t max)
{
	const struct replica_env *env = r->config.env;
	size_t count = 0;
	assert(max > REPLICA_MEMBERS - 1);
	ret_sample[count++] = (struct cluster_time_sample){.wall_ms = env->now_wall_ms(env->ctx),
		.resume_ms = replica_clock_resume_ms(r),
		.synchronised = r->status.wall_synchronised};
	for (unsigned i = 0; i < REPLICA_MEMBERS && count < max; i++) {
		const struct replica_member *member = &r->member[i];
		uint64_t age_ms;
		/* An old program may have voted, but it cannot make a majority for this state. */
		if (member->status.level_max < model_state_level(r->model))
			continue;
		if (!replica_clock_is_told(r, member, &age_ms) || member->status.wall_ms == 0 ||
			member->status.wall_ms > CLUSTER_TIME_MAX_MS ||
			member->status.cluster_ms > CLUSTER_TIME_MAX_MS ||
			member->status.resume_ms > CLUSTER_TIME_MAX_MS ||
			member->status.least_ms > CLUSTER_TIME_MAX_MS)
			continue;
		struct cluster_time_sample *sample = &ret_sample[count++];
		*sample = (struct cluster_time_sample){
			.wall_ms = member->status.wall_ms + age_ms,
			.cluster_ms = member->status.cluster_ms == 0
					      ? 0
					      : member->status.cluster_ms + age_ms,
			.resume_ms = member->status.resume_ms == 0
					     ? 0
					     : member->status.resume_ms + age_ms,
			.least_ms =
				member->status.least_ms == 0 ? 0 : member->status.least_ms + age_ms,
			.synchronised = member->status.wall_synchronised,
		};
		if (time_is_superseded(r, &member->status)) {
			sample->resume_ms =
				sample->cluster_ms != 0 ? sample->cluster_ms : sample->resume_ms;
			sample->cluster_ms = sample->least_ms = 0;
		}
	}
	return count;
}

/* The same for this node's own time, if it has the entries of a later leader but not its time. */
static void time_drop_superseded(struct replica *r)
{
	uint64_t index = r->raft.last;

	if (r->clock.term >= r->raft.term)
		return;
	while (index > 0 && raft_term_at(&r->raft, index) == r->raft.term)
		index--;
	uint64_t term = raft_term_at(&r->raft, index);

	if (term <= r->clock.term)
		return;
	r->clock.term = term;
	cluster_time_init(&r->time, r->time.floor_ms, r->now_ms);
}

void replica_time_lead(struct replica *r)
{
	struct cluster_time_sample sample[CLUSTER_TIME_SAMPLES_MAX];
	if (r->raft.role != RAFT_LEADER || replica_fresh_slept(r))
		return; /* what has passed meanwhile is looked at first, in the next tick */
	if (!r->time_ready && replica_is_converting(r))
		return;
	time_drop_superseded(r);
	size_t count = time_samples(r, sample, CLUSTER_TIME_SAMPLES_MAX);
	size_t majority = raft_conf_majority(raft_conf_in_force(&r->raft, NULL));
	for (size_t i = 0; i < count; i++)
		sample[i].wall_ms = replica_clock_of_wall_ms(r, sample[i].wall_ms);
	if (r->time_ready) {
		if (count >= majority)
			cluster_time_slew(&r->time, r->now_ms, sample, count);
		return;
	}
	if (cluster_time_lead(&r->time, r->now_ms, sample, count, majority) == CLUSTER_TIME_WAITING)
		return;
	r->time_ready = true;
	r->clock.term = r->raft.term;
	r->clock.differs_ms = 0;
	r->clock.is_unstamped = true;
}

/* By how much most clocks are ahead of real time; 0 if they tell nothing, or the difference is small. */
static int64_t time_difference_ms(const struct replica *r)
{
	struct cluster_time_sample sample[CLUSTER_TIME_SAMPLES_MAX];
	size_t count = time_samples(r, sample, CLUSTER_TIME_SAMPLES_MAX);
	size_t majority = raft_conf_majority(raft_conf_in_force(&r->raft, NULL));
	uint64_t wall_ms = cluster_time_agreed_ms(sample, count, majority);
	if (wall_ms == 0 && count >= majority)
		wall_ms = cluster_time_nearest_ms(sample, count, replica_real_ms(r));
	const int64_t difference_ms = (int64_t)wall_ms -
				      (int64_t)cluster_time_now(&r->time, r->now_ms) -
				      real_time_offset_ms(model_real_time(r->model));

	if (wall_ms == 0 || wall_ms > REAL_TIME_MAX_MS ||
		llabs(difference_ms) <= CLUSTER_TIME_SKEW_MS)
		return 0;
	return difference_ms;
}

bool replica_time_first_correction(struct replica *r, int64_t *ret_offset_ms)
{
	const int64_t difference_ms = r->clock.is_unstamped ? time_difference_ms(r) : 0;

	r->clock.is_unstamped = false;
	if (difference_ms <= 0)
		return false;
	*ret_offset_ms = real_time_offset_ms(model_real_time(r->model)) + difference_ms;
	return true;
}

bool replica_time_correction(struct replica *r, int64_t *ret_offset_ms)
{
	const int64_t difference_ms = time_difference_ms(r);
	const int64_t offset_ms = real_time_offset_ms(model_real_time(r->model)) + difference_ms;

	if (difference_ms == 0) {
		r->clock.differs_ms = 0;
		return false;
	}
	if (r->clock.differs_ms == 0)
		r->clock.differs_ms = r->now_ms;
	if (r->now_ms - r->clock.differs_ms < TIME_DIFFERS_MS)
		return false;
	r->clock.differs_ms = 0;
	*ret_offset_ms = offset_ms;
	return true;
}

/* store/replica/replica_time.c: leader: cluster time by the members' clocks: whether it may stamp
 * yet, and slewing (cluster_time.h).
 */
#include "store/replica/replica_impl.h"

#include <assert.h>

static size_t time_samples(
	const struct replica *r, struct cluster_time_sample *ret_sample, size_t max)
{
	const struct replica_env *env = r->config.env;
	size_t count = 0;
	assert(max > REPLICA_MEMBERS - 1);
	ret_sample[count++] = (struct cluster_time_sample){
		.wall_ms = env->now_wall_ms(env->ctx), .resume_ms = replica_clock_resume_ms(r)};
	for (unsigned i = 0; i < REPLICA_MEMBERS && count < max; i++) {
		const struct replica_member *member = &r->member[i];
		uint64_t age_ms;
		if (!replica_clock_is_told(r, member, &age_ms) || member->status.wall_ms == 0 ||
			member->status.wall_ms > CLUSTER_TIME_MAX_MS ||
			member->status.cluster_ms > CLUSTER_TIME_MAX_MS ||
			member->status.resume_ms > CLUSTER_TIME_MAX_MS ||
			member->status.least_ms > CLUSTER_TIME_MAX_MS)
			continue;
		ret_sample[count++] = (struct cluster_time_sample){
			.wall_ms = member->status.wall_ms + age_ms,
			.cluster_ms = member->status.cluster_ms == 0
					      ? 0
					      : member->status.cluster_ms + age_ms,
			.resume_ms = member->status.resume_ms == 0
					     ? 0
					     : member->status.resume_ms + age_ms,
			.least_ms =
				member->status.least_ms == 0 ? 0 : member->status.least_ms + age_ms,
		};
	}
	return count;
}

void replica_time_lead(struct replica *r)
{
	struct cluster_time_sample sample[CLUSTER_TIME_SAMPLES_MAX];
	if (r->raft.role != RAFT_LEADER || replica_fresh_slept(r))
		return; /* what has passed meanwhile is looked at first, in the next tick */
	size_t count = time_samples(r, sample, CLUSTER_TIME_SAMPLES_MAX);
	size_t majority = raft_conf_majority(raft_conf_in_force(&r->raft, NULL));
	if (r->time_ready) {
		if (count >= majority)
			cluster_time_slew(&r->time, r->now_ms, sample, count);
		return;
	}
	switch (cluster_time_lead(&r->time, r->now_ms, sample, count, majority)) {
	case CLUSTER_TIME_WAITING: return;
	case CLUSTER_TIME_CONTINUED:
	case CLUSTER_TIME_RESUMED: break;
	case CLUSTER_TIME_DISAGREED:
		replica_alarm(r,
			"the nodes' clocks differ by more than %u ms, "
			"so cluster time resumes from the earliest: synchronise the clocks",
			CLUSTER_TIME_SKEW_MS);
		break;
	}
	r->time_ready = true;
}

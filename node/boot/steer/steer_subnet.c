/* Sums up how the machines of each subnet fare at each node. */
#include "node/boot/steer/steer_impl.h"

#include "proto/base/mem.h"

#include <sys/param.h>

#define EVIDENCE_MS     86400000u /* between two failures that add up */
#define FINDING_MS      600000u   /* after the last failure */
#define STEP_MS         60000u    /* a later reset does not explain a missing download */
#define TRIAL_PAUSE_MS  30000u
#define TRIAL_DOUBLINGS 4u

_Static_assert(TRIAL_PAUSE_MS << TRIAL_DOUBLINGS < FINDING_MS, "trials keep a true finding alive");

struct steer_subnet *steer_subnet_find(const struct steer *steer, ipaddr network_ip)
{
	const uint32_t hash = ip_hash(network_ip);

	for (size_t i = 0; i < steer->subnet_count; i++)
		if (steer->subnet_hash[i] == hash && steer->subnet[i]->network_ip == network_ip)
			return steer->subnet[i];
	return NULL;
}

struct steer_subnet *steer_subnet_of_try(const struct steer *steer, const struct steer_try *try)
{
	for (size_t i = 0; i < steer->subnet_count; i++)
		if (steer->subnet_hash[i] == try->subnet)
			return steer->subnet[i];
	return NULL;
}

/* The table fills up only with subnets that have been removed. */
static size_t make_room(struct steer *steer)
{
	size_t oldest = 0;

	if (steer->subnet_count < MODEL_SUBNETS_MAX) {
		steer->subnet[steer->subnet_count] = mem_calloc(1, sizeof(struct steer_subnet));
		return steer->subnet_count++;
	}
	for (size_t i = 1; i < steer->subnet_count; i++)
		if (steer->subnet[i]->seen_ms < steer->subnet[oldest]->seen_ms)
			oldest = i;
	return oldest;
}

struct steer_subnet *steer_subnet_touch(struct steer *steer, ipaddr network_ip, uint64_t now_ms)
{
	struct steer_subnet *subnet = steer_subnet_find(steer, network_ip);

	if (subnet == NULL) {
		const size_t index = make_room(steer);

		steer->subnet_hash[index] = ip_hash(network_ip);
		subnet = steer->subnet[index];
		*subnet = (struct steer_subnet){.network_ip = network_ip};
	}
	subnet->seen_ms = now_ms;
	return subnet;
}

void steer_subnet_on_load(struct steer_path *path, enum steer_step step, uint64_t now_ms)
{
	if (path->step[step].count == STEER_MACHINES_NEEDED)
		path->trials = 0;
	path->step[step].loaded_ms = now_ms;
	path->step[step].count = 0;
}

static struct steer_evidence evidence_of(const struct steer_failure *failure, uint64_t machine)
{
	const uint64_t from_ms = failure->try.sent_ms;

	if (failure->has_fallen_back)
		return (struct steer_evidence){.machine = machine};
	return (struct steer_evidence){machine, from_ms, MIN(failure->found_ms, from_ms + STEP_MS)};
}

/* Machines that were silent at the same moment may have been reset together. */
static bool are_independent(const struct steer_evidence *one, const struct steer_evidence *other)
{
	return one->machine != other->machine &&
	       (one->to_ms <= other->from_ms || other->to_ms <= one->from_ms);
}

void steer_subnet_on_failure(
	struct steer_path *path, const struct steer_failure *failure, uint64_t machine)
{
	const struct steer_try *try = &failure->try;
	const struct steer_evidence evidence = evidence_of(failure, machine);
	const uint64_t now_ms = failure->rescued_ms;
	struct steer_record *record = &path->step[try->step];

	if (record->loaded_ms >= try->sent_ms)
		return;
	if (now_ms >= record->failed_ms + EVIDENCE_MS)
		record->count = 0;
	record->failed_ms = path->trial_ms = now_ms;
	for (unsigned i = 0; i < record->count; i++)
		if (!are_independent(&record->evidence[i], &evidence))
			return;
	if (record->count < STEER_MACHINES_NEEDED)
		record->evidence[record->count++] = evidence;
}

static bool has_failed_lately(const struct steer_record *record, uint64_t now_ms)
{
	return record->failed_ms != 0 && now_ms < record->failed_ms + FINDING_MS;
}

/* If machines fail at all nodes, the cause is in the machines or in their network. */
static bool has_sound_node(const struct steer_subnet *subnet, unsigned step, uint64_t now_ms)
{
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct steer_record *record = &subnet->path[i].step[step];

		if (record->loaded_ms != 0 && now_ms < record->loaded_ms + FINDING_MS &&
			!has_failed_lately(record, now_ms))
			return true;
	}
	return false;
}

enum steer_step steer_subnet_verdict(
	const struct steer_subnet *subnet, size_t member, uint64_t now_ms)
{
	for (unsigned step = 0; step < STEER_STEPS; step++) {
		const struct steer_record *record = &subnet->path[member].step[step];

		if (record->count == STEER_MACHINES_NEEDED && has_failed_lately(record, now_ms) &&
			has_sound_node(subnet, step, now_ms))
			return step;
	}
	return STEER_STEPS;
}

bool steer_subnet_is_trial_due(const struct steer_path *path, uint64_t now_ms)
{
	const unsigned doublings = path->trials < TRIAL_DOUBLINGS ? path->trials : TRIAL_DOUBLINGS;

	return now_ms >= path->trial_ms + ((uint64_t)TRIAL_PAUSE_MS << doublings);
}

/* store/replica/replica_served.c: waiting until all nodes serve a change.
 *
 * DHCP answers from the model, but TFTP, HTTP and NFS read the state from the disk, which follows
 * within REPLICA_BEHIND_MS. A node serves a log index when both have it.
 *
 *   the node that waits --- status with `awaited` ---> each member writes its state without delay
 *                       <-- status with `served` -----
 *
 * The periodic statuses have both fields too, so a lost message only costs time.
 *
 * The change is committed, so the wait cannot fail, and some nodes are not waited for: those that
 * are not live, those of a release that does not report `served`, and those that lag. A node lags
 * while it does not serve an index that was awaited REPLICA_SERVED_MS ago. This limits each wait,
 * and a node that stays behind delays only the first of a series of changes.
 */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void replica_when_served(struct replica *r, void (*done)(void *ctx), void *ctx)
{
	assert(r != NULL && done != NULL);
	*ARRAY_APPEND(r->served.wait, r->served.count) =
		(struct replica_served_wait){.index = r->applied.index,
			.since_ms = replica_see_time(r),
			.done = done,
			.ctx = ctx};
	replica_wake(r);
}

/* The index of the newest wait that is not finished; 0: there is none. */
static uint64_t served_awaited(const struct replica_served *served)
{
	return served->finished < served->count ? served->wait[served->count - 1].index : 0;
}

static bool served_takes_part(const struct replica_member *member)
{
	return member->live && member->has_status && member->status.served != 0;
}

void replica_served_store(struct replica *r)
{
	bool is_awaited = served_awaited(&r->served) > r->tickets.state_index;
	for (unsigned i = 0; i < REPLICA_MEMBERS && !is_awaited; i++)
		is_awaited =
			r->member[i].live && r->member[i].status.awaited > r->tickets.state_index;
	if (is_awaited)
		replica_write_behind_flush(r);
}

/* Sends a status to each member that is to learn what we await, or that awaits our progress. */
static void served_send(struct replica *r)
{
	uint64_t awaited = served_awaited(&r->served), own = replica_disk_served(r);
	bool is_new = awaited > r->served.announced;
	if (is_new)
		r->served.announced = awaited;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		struct replica_member *member = &r->member[i];
		bool asks = is_new && served_takes_part(member) && member->status.served < awaited;
		bool replies =
			member->served_sent < member->status.awaited && member->served_sent < own;
		if (!asks && !replies)
			continue;
		member->served_sent = own;
		replica_member_send_status(r, member);
	}
}

/* The highest index that all nodes serve for which we wait. It is at least `overdue`. */
static uint64_t served_by_all(const struct replica *r)
{
	uint64_t own = replica_disk_served(r), overdue = r->served.overdue;
	uint64_t lowest = own >= overdue ? own : UINT64_MAX;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];
		if (served_takes_part(member) && member->gone_ms == 0 &&
			member->status.served >= overdue && member->status.served < lowest)
			lowest = member->status.served;
	}
	return lowest;
}

static void served_finish(struct replica_served *served, uint64_t index)
{
	/* A callback may add a wait, which moves the array. */
	while (served->finished < served->count && served->wait[served->finished].index <= index) {
		struct replica_served_wait wait = served->wait[served->finished++];
		wait.done(wait.ctx);
	}
}

void replica_served_turn_end(struct replica *r)
{
	struct replica_served *served = &r->served;
	size_t old = 0;
	served_send(r);
	if (served->count == 0)
		return;
	for (; old < served->count && r->now_ms - served->wait[old].since_ms >= REPLICA_SERVED_MS;
		old++)
		if (served->wait[old].index > served->overdue)
			served->overdue = served->wait[old].index;
	served_finish(served, served_by_all(r));
	if (old == 0)
		return;
	assert(served->finished >= old);
	served->finished -= old;
	served->count -= old;
	memmove(served->wait, served->wait + old, served->count * sizeof *served->wait);
}

void replica_served_close(struct replica *r)
{
	served_finish(&r->served, UINT64_MAX);
	free(r->served.wait);
	r->served = (struct replica_served){0};
}

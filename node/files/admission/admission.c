#include "node/files/admission/admission.h"

#include "node/files/admission/admission_impl.h"
#include "node/files/admission/admission_limit.h"
#include "node/files/admission/admission_pace.h"
#include "proto/base/array_value.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#define SMALL_BYTES    (512u << 10) /* a smaller boot waits only behind long downloads */
#define SLOW_BONUS_MAX 64u
#define HOLD_MS        2000 /* half of the script's timeout */
#define HOLD_MAX       1024 /* a quarter of the HTTP server's connections */
#define NEAR_S         4u
#define PAUSE_MAX_S    20u
#define NEWS_MS        120000
#define STARVED_MS     10000
#define SUFFERS_MS     3000

#define LIGHT_BYTES_PER_S 625000u /* 5 Mbit/s for each download of a light load */
#define SAMPLE_MS         250u
/* The delays that queues add to a round trip. */
#define NO_QUEUE_US   2000u
#define LONG_QUEUE_US 20000u
#define BYPASSES_MIN  3u /* of a shorter queue, which a single request may find empty */

struct admission {
	pthread_mutex_t lock;
	struct admission_slots slots;
	struct admission_queue queue;
	struct admission_limit limit;
	struct admission_pace pace;
	uint64_t suffers_until_ms; /* replication has lost packets recently */
	struct admission_cluster cluster;
	/* What was sent to each peer so recently that its backlog may not include it. */
	uint64_t moved_bytes[ADMISSION_PEERS_MAX];
	uint64_t best_bytes_per_s; /* since the start */
	uint64_t moved, tick_ms;
	uint64_t started_ms; /* when a machine was last admitted */
};

struct admission *admission_new(void)
{
	struct admission *admission = mem_calloc(1, sizeof *admission);

	pthread_mutex_init(&admission->lock, NULL);
	admission_limit_init(&admission->limit);
	return admission;
}

void admission_free(struct admission *admission)
{
	pthread_mutex_destroy(&admission->lock);
	free(admission->slots.reservations);
	free(admission->queue.waiters);
	free(admission);
}

/* ---- slots */

static uint32_t smaller(uint64_t a, uint32_t b)
{
	return a < b ? (uint32_t)a : b;
}

/* Where clients are slow, further ones are likely to be so too, so more of them start at a time. */
static uint32_t count_slots(const struct admission *admission)
{
	if (admission->cluster.fixed_slots != 0)
		return admission->cluster.fixed_slots;
	return admission->limit.slots +
	       (admission->limit.is_saturated ? 0
					      : smaller(admission->slots.slow / 2, SLOW_BONUS_MAX));
}

/* The slots of clients that cannot wait. They get at most half, so that they starve no other machine.
 * In a congestion they may get all, but then a machine is still admitted now and then. */
static uint32_t count_unasked(const struct admission *admission)
{
	const struct admission_slots *slots = &admission->slots;

	if (admission->cluster.fixed_slots != 0)
		return slots->unasked + slots->slow - slots->silent;
	if (admission->limit.is_congested &&
		admission->tick_ms < admission->started_ms + STARVED_MS)
		return smaller(slots->unasked / 2, admission->limit.slots);
	return smaller(slots->unasked, (admission->limit.slots + 1) / 2);
}

static uint32_t count_used(const struct admission *admission)
{
	return admission->slots.admitted + (uint32_t)admission->slots.reservation_count +
	       admission->queue.in_state[ADMISSION_CALLED] + count_unasked(admission) -
	       admission->slots.overtaking;
}

static uint32_t count_free(const struct admission *admission)
{
	const uint32_t slots = count_slots(admission), used = count_used(admission);

	return slots > used ? slots - used : 0;
}

static enum admission_replication replication_of(const struct admission *admission)
{
	if (admission->tick_ms >= admission->suffers_until_ms)
		return ADMISSION_REPLICATION_SOUND;
	return admission->cluster.has_lagging_follower ? ADMISSION_REPLICATION_LAGS
						       : ADMISSION_REPLICATION_LOSES;
}

/* Downloads beyond the limit rest on the guess that the port has room. Losses of replication refute it. */
static bool may_exceed_limit(const struct admission *admission)
{
	return admission->cluster.fixed_slots == 0 && admission->slots.pace_bytes_per_s == 0 &&
	       replication_of(admission) == ADMISSION_REPLICATION_SOUND;
}

/* The machines that may start now, in a free slot or on trial. */
static uint32_t count_turns(const struct admission *admission)
{
	const uint32_t called = admission->queue.in_state[ADMISSION_CALLED];
	const uint32_t offered = admission->limit.trial.offered, slots = count_free(admission);

	return slots == 0 && may_exceed_limit(admission) && offered > called ? offered - called
									     : slots;
}

/* Any change may have freed a slot. */
static void unlock(struct admission *admission)
{
	admission_queue_call(&admission->queue, count_turns(admission));
	pthread_mutex_unlock(&admission->lock);
}

/* Returns true if the downloads pass a queue of at least this delay, and the request has not. */
static bool has_bypassed(const struct admission_slots *slots,
	const struct admission_request *request, uint32_t queue_us)
{
	const uint64_t delayed_us = UINT64_C(4) * request->round_trip_us + queue_us;

	return request->round_trip_us != 0 &&
	       slots->round_trips_us > delayed_us * (slots->admitted + slots->unasked);
}

/* The bottleneck may be a link that this machine does not use. That is likely if no download goes to its
 * subnet, or if its packets have not passed the queue that delays the downloads. */
static bool may_overtake(const struct admission *admission, const struct admission_request *request,
	const struct admission_waiter *waiter)
{
	const struct admission_slots *slots = &admission->slots;

	if (admission->cluster.fixed_slots != 0 || slots->overtaking >= admission->limit.slots)
		return false;
	if (slots->overtaking < ADMISSION_LIMIT_FIRST && may_exceed_limit(admission) &&
		(waiter->bypasses >= BYPASSES_MIN || has_bypassed(slots, request, LONG_QUEUE_US)))
		return true;
	return request->network_ip != 0 &&
	       !admission_slots_serve_subnet(slots, request->network_ip, request->prefix_len);
}

static bool has_peers(const struct admission *admission)
{
	for (size_t i = 0; i < ADMISSION_PEERS_MAX; i++)
		if (admission->cluster.peers[i].id != 0)
			return true;
	return false;
}

/* Machines that arrive together meet no queue even at a very slow port. There they would finish long after
 * those at other nodes, and disturb replication. So a node with peers must have shown its speed. */
static uint32_t count_light(const struct admission *admission)
{
	const struct admission_limit *limit = &admission->limit;
	const uint32_t most = MAX(
		ADMISSION_LIGHT_LOAD, limit->is_saturated ? 0 : limit->slots + limit->slots / 4);
	const uint64_t rate = limit->capacity_bytes_per_s != 0 ? limit->capacity_bytes_per_s
							       : admission->best_bytes_per_s;

	return has_peers(admission)
		       ? smaller(MAX(rate / LIGHT_BYTES_PER_S, ADMISSION_LIGHT_FIRST), most)
		       : most;
}

/* The limit needs seconds to grow, and the rate of a few machines is often steady by chance. So few need
 * not wait, unless the request has been delayed as it would be at a full port. */
static bool is_load_light(
	const struct admission *admission, const struct admission_request *request)
{
	const struct admission_slots *slots = &admission->slots;

	if (!may_exceed_limit(admission) || admission->queue.count > ADMISSION_LIMIT_FIRST ||
		slots->admitted + slots->unasked + slots->reservation_count >=
			count_light(admission))
		return false;
	return request->round_trip_us != 0 &&
	       request->round_trip_us <
		       (uint64_t)admission_slots_least_round_trip_us(slots) + NO_QUEUE_US;
}

/* ---- the choice of the node */

/* Downloads delay a further machine only if they fill the node. Slow ones take slots only under a fixed limit. */
static uint64_t running_bytes(const struct admission *admission)
{
	const bool is_full =
		admission->limit.capacity_bytes_per_s != 0 || count_free(admission) == 0;
	const uint64_t slow_bytes =
		admission->cluster.fixed_slots != 0 ? admission->slots.slow_left_bytes : 0;

	return admission->slots.reserved_bytes +
	       (is_full ? admission->slots.left_bytes + slow_bytes : 0);
}

/* A node that has not been saturated is assumed to be as fast as the fastest one. */
static double rate_of(const struct admission *admission, uint64_t capacity_bytes_per_s)
{
	uint64_t best = admission->limit.capacity_bytes_per_s + 1;

	for (size_t i = 0; i < ADMISSION_PEERS_MAX; i++)
		best = MAX(best, admission->cluster.peers[i].capacity_bytes_per_s);
	return (double)(capacity_bytes_per_s != 0 ? capacity_bytes_per_s : best);
}

static bool can_reach(const struct admission_request *request, uint64_t peer)
{
	return peer != 0 && ARRAY_HAS(request->peers, ADMISSION_PEERS_MAX, peer);
}

/* Returns the peer at which the machine would finish clearly sooner, and counts it there; or 0. */
static uint64_t move_to_peer(
	struct admission *admission, const struct admission_request *request, uint64_t ahead_bytes)
{
	double best_s = (double)(running_bytes(admission) + ahead_bytes + request->bytes) /
			rate_of(admission, admission->limit.capacity_bytes_per_s);
	size_t best = ADMISSION_PEERS_MAX;

	for (size_t i = 0; i < ADMISSION_PEERS_MAX; i++) {
		const struct admission_peer *peer = &admission->cluster.peers[i];

		if (!can_reach(request, peer->id))
			continue;
		const uint64_t bytes = peer->backlog_bytes + admission->moved_bytes[i];
		const double finish_s = (1.05 * (double)bytes + 1.5 * (double)request->bytes) /
					rate_of(admission, peer->capacity_bytes_per_s);

		if (finish_s < best_s) {
			best_s = finish_s;
			best = i;
		}
	}
	if (best == ADMISSION_PEERS_MAX)
		return 0;
	admission->moved_bytes[best] += request->bytes;
	admission->moved++;
	return admission->cluster.peers[best].id;
}

/* ---- machines */

/* A machine returns after at most half of its expected wait. Early estimates are poor, so it also
 * returns before it has waited twice as long as so far. */
static unsigned choose_pause(const struct admission *admission,
	const struct admission_request *request, size_t ahead, uint64_t ahead_bytes)
{
	const uint64_t capacity = admission->limit.capacity_bytes_per_s;
	const uint64_t wait_s = capacity != 0 ? ahead_bytes / capacity : 0;

	if (ahead < HOLD_MAX && (ahead < 2 * (size_t)count_slots(admission) || wait_s < NEAR_S))
		return 0;
	const uint32_t most_s =
		smaller(wait_s / 2, smaller(NEAR_S + request->waited_ms / 1000, PAUSE_MAX_S));
	const uint64_t chance = hash_mixed(&request->key, sizeof request->key, request->waited_ms);

	return most_s < 2 ? 2 : most_s - (unsigned)(chance % (most_s / 3 + 1));
}

static void start(struct admission *admission, const struct admission_request *request,
	bool overtakes, uint64_t now_ms)
{
	if (!overtakes)
		admission_limit_on_start(&admission->limit, count_free(admission) > 0);
	admission_slots_reserve(&admission->slots, request, overtakes, now_ms);
	admission->started_ms = now_ms;
}

static struct admission_answer decide(struct admission *admission,
	const struct admission_request *request, struct admission_waiter *waiter, uint64_t now_ms)
{
	waiter->bypasses =
		has_bypassed(&admission->slots, request, NO_QUEUE_US) ? waiter->bypasses + 1 : 0;
	const bool has_turn = waiter->state == ADMISSION_CALLED || count_turns(admission) > 0;
	const bool is_light = !has_turn && is_load_light(admission, request);
	const bool overtakes = !has_turn && !is_light && may_overtake(admission, request, waiter);
	const bool has_slot = has_turn || overtakes;
	const uint64_t ahead_bytes =
		has_slot ? 0 : admission_queue_bytes_ahead(&admission->queue, waiter);
	/* A machine that was sent here may have failed to reach the better node. */
	const bool may_move =
		has_slot ? !request->was_moved && admission->limit.capacity_bytes_per_s != 0
			 : !request->was_moved || request->was_held;
	struct admission_answer answer = {.verdict = ADMISSION_WAIT,
		.peer = may_move ? move_to_peer(admission, request, ahead_bytes) : 0};

	if (answer.peer != 0 || has_slot || is_light) {
		answer.verdict = answer.peer != 0 ? ADMISSION_MOVE : ADMISSION_START;
		admission_queue_leave(&admission->queue, waiter);
		if (answer.verdict == ADMISSION_START)
			start(admission, request, overtakes, now_ms);
		return answer;
	}
	answer.ahead = (size_t)(waiter - admission->queue.waiters);
	answer.pause_s = choose_pause(admission, request, answer.ahead, ahead_bytes);
	answer.is_news = now_ms >= waiter->news_due_ms;
	if (answer.is_news)
		waiter->news_due_ms = now_ms + NEWS_MS;
	waiter->until_ms = now_ms + answer.pause_s * UINT64_C(1000);
	return answer;
}

static bool is_exempt(const struct admission *admission, const struct admission_request *request)
{
	if (admission->tick_ms == 0)
		return true;
	if (request->bytes < SMALL_BYTES && admission->queue.count == 0 &&
		admission->slots.lasting < count_slots(admission))
		return true;
	return !request->was_held && admission_slots_is_reserved(&admission->slots, request);
}

struct admission_answer admission_ask(
	struct admission *admission, const struct admission_request *request, uint64_t now_ms)
{
	struct admission_answer answer = {.verdict = ADMISSION_START};

	pthread_mutex_lock(&admission->lock);
	if (!is_exempt(admission, request)) {
		struct admission_waiter *waiter =
			admission_queue_enter(&admission->queue, request, now_ms);

		/* The machine has given up on a request that still sleeps. */
		if (waiter != NULL && waiter->state == ADMISSION_HELD)
			answer = (struct admission_answer){.verdict = ADMISSION_WAIT, .pause_s = 1};
		else if (waiter != NULL)
			answer = decide(admission, request, waiter, now_ms);
	}
	unlock(admission);
	return answer;
}

void admission_hold(struct admission *admission, uint64_t key, void (*wake)(void *ctx), void *ctx,
	uint64_t now_ms)
{
	pthread_mutex_lock(&admission->lock);
	struct admission_waiter *waiter = admission_queue_find(&admission->queue, key);

	if (waiter != NULL && waiter->state == ADMISSION_AWAY) {
		admission_queue_set_state(&admission->queue, waiter, ADMISSION_HELD);
		waiter->until_ms = now_ms + HOLD_MS;
		waiter->wake = wake;
		waiter->ctx = ctx;
	} else {
		wake(ctx);
	}
	unlock(admission);
}

void admission_release(struct admission *admission, uint64_t key, const void *ctx)
{
	pthread_mutex_lock(&admission->lock);
	struct admission_waiter *waiter = admission_queue_find(&admission->queue, key);

	if (waiter != NULL && waiter->ctx == ctx)
		admission_queue_set_state(&admission->queue, waiter, ADMISSION_AWAY);
	unlock(admission);
}

/* ---- connections */

void admission_flow_begin(struct admission *admission, struct admission_flow **flow, int fd,
	ipaddr client_ip, uint64_t bytes)
{
	pthread_mutex_lock(&admission->lock);
	admission_slots_begin(&admission->slots, flow, fd, client_ip, bytes);
	unlock(admission);
}

void admission_flow_sent(struct admission *admission, struct admission_flow *flow, uint64_t now_ms)
{
	if (flow == NULL)
		return;
	pthread_mutex_lock(&admission->lock);
	admission_slots_sent(&admission->slots, flow, now_ms);
	unlock(admission);
}

void admission_flow_close(struct admission *admission, struct admission_flow *flow)
{
	if (flow == NULL)
		return;
	pthread_mutex_lock(&admission->lock);
	admission_slots_close(&admission->slots, flow);
	unlock(admission);
}

/* ---- the node */

void admission_tick(
	struct admission *admission, const struct admission_cluster *cluster, uint64_t now_ms)
{
	pthread_mutex_lock(&admission->lock);
	struct admission_sample sample = {
		.elapsed_ms = admission->tick_ms != 0 ? now_ms - admission->tick_ms : 0};

	admission->tick_ms = now_ms;
	if (cluster->retransmitted > admission->cluster.retransmitted)
		admission->suffers_until_ms = now_ms + SUFFERS_MS;
	admission->cluster = *cluster;
	for (size_t i = 0; i < ADMISSION_PEERS_MAX; i++)
		admission->moved_bytes[i] /= 2;
	admission_slots_tick(&admission->slots, sample.elapsed_ms, now_ms);
	sample.bytes = admission->slots.sent_bytes;
	sample.retransmitted_bytes = admission->slots.retransmitted_bytes;
	admission->slots.sent_bytes = admission->slots.retransmitted_bytes = 0;
	admission->best_bytes_per_s = MAX(admission->best_bytes_per_s,
		sample.bytes * 1000 / MAX(sample.elapsed_ms, SAMPLE_MS));
	sample.used = count_used(admission);
	sample.pressing = admission->slots.admitted + admission->slots.unasked;
	sample.has_waiting = admission->queue.count > 0;
	admission_slots_pace(&admission->slots,
		admission_pace_step(&admission->pace, &sample, replication_of(admission)));
	sample.is_paced = admission->slots.pace_bytes_per_s != 0;
	if (cluster->fixed_slots != 0) /* only the capacity is measured then */
		admission->limit.slots = cluster->fixed_slots;
	admission_limit_step(&admission->limit, &sample);
	admission_queue_call(&admission->queue, count_turns(admission));
	admission_queue_tick(&admission->queue, now_ms);
	unlock(admission);
}

struct admission_load admission_get_load(struct admission *admission)
{
	pthread_mutex_lock(&admission->lock);
	const struct admission_slots *slots = &admission->slots;
	const struct admission_load load = {
		.downloads = slots->admitted + slots->unasked + slots->slow,
		.waiting = (uint32_t)admission->queue.count,
		.slots = count_slots(admission),
		.is_saturated = admission->limit.is_saturated || slots->pace_bytes_per_s != 0 ||
				(admission->cluster.fixed_slots != 0 && count_free(admission) == 0),
		.backlog_bytes = running_bytes(admission) + admission->queue.bytes,
		.capacity_bytes_per_s = admission->limit.capacity_bytes_per_s != 0
						? admission->limit.capacity_bytes_per_s
						: admission->pace.peak_bytes_per_s,
		.moved = admission->moved};

	pthread_mutex_unlock(&admission->lock);
	return load;
}

struct admission_host *admission_get_hosts(struct admission *admission, size_t *ret_count)
{
	pthread_mutex_lock(&admission->lock);
	struct admission_host *hosts = mem_calloc(admission->queue.count + 1, sizeof *hosts);

	*ret_count = 0;
	for (size_t i = 0; i < admission->queue.count; i++)
		if (admission->queue.waiters[i].host.name[0] != '\0')
			hosts[(*ret_count)++] = admission->queue.waiters[i].host;
	pthread_mutex_unlock(&admission->lock);
	return hosts;
}

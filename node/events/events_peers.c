#include "node/events/events_peers.h"

#include "node/events/event_bytes.h"
#include "proto/base/mem.h"
#include "store/model/model.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <stdlib.h>

#define BATCH_BYTES   32768 /* a batch of this size leaves at once */
#define DETAILS_PER_S 200
#define ANNOUNCE_MS   1000
#define BURST_MS      ((uint64_t)EVENTS_PEERS_BURST * EVENTS_PEERS_PACE_MS)

struct sender {
	uint64_t id; /* 0: free */
	uint64_t newest;
	uint64_t heard_ms;
};

struct events_peers {
	struct events_peers_config config;
	uv_timer_t timer;
	struct event_bytes queued;
	size_t queued_count;
	uint64_t paced_ms; /* when the batches so far would have been sent at the steady rate */
	struct sender senders[MODEL_MEMBERS_MAX];
	uint64_t detail_second, details; /* sent in that second */
	uint64_t omitted;                /* details since the start */
	uint64_t missed;
};

/* ---- sending */

static void on_timer(uv_timer_t *timer);

static void send_batch(struct events_peers *peers)
{
	uint64_t now_ms = uv_now(peers->config.loop);
	Pxe__Events batch = PXE__EVENTS__INIT;

	batch.packed = (ProtobufCBinaryData){peers->queued.bytes, peers->queued.data};
	batch.newest = events_newest(peers->config.events) - peers->omitted;
	peers->config.send(peers->config.ctx, &batch, peers->queued_count);
	peers->queued.bytes = peers->queued_count = 0;
	if (peers->paced_ms < now_ms)
		peers->paced_ms = now_ms;
	if (peers->paced_ms <= now_ms + BURST_MS)
		peers->paced_ms += EVENTS_PEERS_PACE_MS;
	timer_grid_start(&peers->timer, on_timer, ANNOUNCE_MS);
}

static void on_timer(uv_timer_t *timer)
{
	send_batch(timer->data);
}

/* The messages that precede an operating system's ACK belong to no boot, and other nodes only show
 * them to their watchers. At thousands of leases per second, they would lower the rate. */
static bool omits_detail(struct events_peers *peers, const Pxe__Event *event)
{
	uint64_t second = uv_now(peers->config.loop) / 1000;

	if (event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM ||
		(event->kind != PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
			event->kind != PXE__EVENT_KIND__EVENT_DHCP_OFFER &&
			event->kind != PXE__EVENT_KIND__EVENT_DHCP_REQUEST))
		return false;
	peers->details = second == peers->detail_second ? peers->details + 1 : 1;
	peers->detail_second = second;
	peers->omitted += peers->details > DETAILS_PER_S;
	return peers->details > DETAILS_PER_S;
}

void events_peers_add(struct events_peers *peers, const Pxe__Event *event)
{
	uint64_t free_ms = uv_now(peers->config.loop) + BURST_MS;

	if (omits_detail(peers, event) || !event_bytes_add(&peers->queued, event))
		return;
	peers->queued_count++;
	if (peers->queued.bytes >= BATCH_BYTES)
		send_batch(peers);
	else if (peers->queued_count == 1)
		uv_timer_start(&peers->timer, on_timer,
			peers->paced_ms > free_ms ? peers->paced_ms - free_ms : 0, 0);
}

uint64_t events_peers_omitted(const struct events_peers *peers)
{
	return peers->omitted;
}

/* ---- receiving */

/* A new sender replaces the one that has been silent for longest. */
static struct sender *find_sender(struct events_peers *peers, uint64_t id)
{
	struct sender *found = &peers->senders[0];

	for (size_t i = 1; i < MODEL_MEMBERS_MAX && found->id != id; i++)
		if (peers->senders[i].id == id || peers->senders[i].heard_ms < found->heard_ms)
			found = &peers->senders[i];
	if (found->id != id)
		*found = (struct sender){.id = id, .newest = UINT64_MAX};
	found->heard_ms = uv_now(peers->config.loop);
	return found;
}

/* All events of the sender up to `number` should have arrived by now. A lower number than before
 * means that the sender is new or has restarted; the size of that gap is not known. */
static void expect(struct events_peers *peers, struct sender *sender, uint64_t number)
{
	if (number > sender->newest)
		peers->missed += number - sender->newest;
	if (number != sender->newest)
		events_note_gap(peers->config.events);
}

static bool take(void *ctx, const Pxe__Event *event)
{
	const struct events_peers *peers = ctx;

	if (event->facts != NULL)
		peers->config.on_event(peers->config.ctx, event);
	return true;
}

/* Events.newest does not count omitted details, so the events are counted instead of their numbers. */
void events_peers_on_batch(struct events_peers *peers, uint64_t from, const Pxe__Events *batch)
{
	struct sender *sender = find_sender(peers, from);
	size_t count = event_bytes_count(batch->packed.data, batch->packed.len);

	expect(peers, sender, batch->newest >= count ? batch->newest - count : 0);
	sender->newest = batch->newest;
	(void)event_bytes_each(batch->packed.data, batch->packed.len, NULL, take, peers);
}

uint64_t events_peers_missed(const struct events_peers *peers)
{
	return peers->missed;
}

/* ---- open and close */

struct events_peers *events_peers_open(const struct events_peers_config *config)
{
	struct events_peers *peers = mem_calloc(1, sizeof *peers);

	peers->config = *config;
	uv_timer_init(config->loop, &peers->timer);
	peers->timer.data = peers;
	uv_timer_start(&peers->timer, on_timer, ANNOUNCE_MS, 0);
	return peers;
}

void events_peers_close(struct events_peers *peers)
{
	send_batch(peers);
	event_bytes_fini(&peers->queued);
	handles_close(free, peers, &peers->timer, NULL);
}

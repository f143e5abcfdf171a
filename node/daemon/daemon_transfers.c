#include "node/daemon/daemon_transfers.h"

#include "node/daemon/daemon_heard.h"
#include "node/files/tftp/tftp_peers.h" /* for its limits */
#include "proto/base/mem.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define LOOK_MS         50u
#define AWAY_MS         1000u /* whoever was not heard for so long may have told what we missed */
#define QUEUE_MAX_BYTES (64u << 20) /* of messages that wait for the loop; more are left out */

_Static_assert(TFTP_PEERS_BATCH_MAX <= REPLICA_TRANSFERS_MAX &&
		       TFTP_HANDOVER_TEXT_MAX_BYTES <= REPLICA_TRANSFER_TEXT_MAX,
	"members drop messages with more or longer transfers");

struct message {
	STAILQ_ENTRY(message) link;
	uint64_t number;
	size_t size;
	uint8_t packed[];
};

STAILQ_HEAD(message_queue, message);

struct peer {
	uint64_t id;
	uint64_t lost_ms;
	bool live, asked;
};

struct daemon_transfers {
	struct replica *replica;
	struct tftp_server *server;
	uv_async_t wake;
	uv_timer_t look;
	pthread_mutex_t lock; /* of the next two */
	struct message_queue queue;
	size_t queue_bytes;
	struct peer peer[MODEL_MEMBERS_MAX];
	struct daemon_heard heard;
};

void daemon_transfers_tell(void *ctx, uint64_t number, const uint8_t *packed, size_t size)
{
	struct daemon_transfers *transfers = ctx;
	struct message *message = mem_alloc(sizeof *message + size);

	message->number = number;
	message->size = size;
	memcpy(message->packed, packed, size);
	pthread_mutex_lock(&transfers->lock);
	bool room = transfers->queue_bytes + size <= QUEUE_MAX_BYTES;
	if (room) {
		STAILQ_INSERT_TAIL(&transfers->queue, message, link);
		transfers->queue_bytes += size;
	}
	pthread_mutex_unlock(&transfers->lock);
	if (!room)
		free(message);
	uv_async_send(&transfers->wake);
}

static struct message *take_all(struct daemon_transfers *transfers)
{
	pthread_mutex_lock(&transfers->lock);
	struct message *first = STAILQ_FIRST(&transfers->queue);
	STAILQ_INIT(&transfers->queue);
	transfers->queue_bytes = 0;
	pthread_mutex_unlock(&transfers->lock);
	return first;
}

/* The entry of a member, made if there is room; NULL: none. */
static struct peer *find_peer(struct daemon_transfers *transfers, uint64_t id)
{
	struct peer *unused = NULL;
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		struct peer *peer = &transfers->peer[i];
		if (peer->id == id)
			return peer;
		if (peer->id == 0 || (!peer->live && (unused == NULL || unused->id != 0)))
			unused = peer;
	}
	if (unused != NULL)
		*unused = (struct peer){.id = id};
	return unused;
}

static bool serves(const struct daemon_transfers *transfers, uint64_t id)
{
	const Pxe__Member *member = model_member(replica_model(transfers->replica), id);
	return member != NULL && member->role == PXE__MEMBER_ROLE__MEMBER_FULL;
}

static uint64_t now_of(const struct daemon_transfers *transfers)
{
	return uv_now(transfers->look.loop);
}

static void tell_heard(struct daemon_transfers *transfers)
{
	if (transfers->server != NULL)
		tftp_server_on_heard(transfers->server,
			daemon_heard_by_all(&transfers->heard, now_of(transfers)));
}

static void ask(struct daemon_transfers *transfers, struct peer *peer)
{
	Pxe__Transfers message = PXE__TRANSFERS__INIT;
	message.ask = true;
	peer->asked = true;
	replica_send_transfers(transfers->replica, peer->id, &message);
}

static void look_at(
	struct daemon_transfers *transfers, const struct replica_member_view *member, uint64_t now)
{
	struct peer *peer = find_peer(transfers, member->id);
	bool live = member->live && serves(transfers, member->id);
	if (peer == NULL)
		return;
	if (peer->live && !live)
		peer->lost_ms = now;
	if (!peer->live && live && (!peer->asked || now - peer->lost_ms >= AWAY_MS))
		ask(transfers, peer);
	peer->live = live;
}

static void look(struct daemon_transfers *transfers)
{
	struct replica_view view;
	uint64_t heir[MODEL_MEMBERS_MAX];
	size_t heir_count = 0;
	replica_get_view(transfers->replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *member = &view.member[i];
		if (member->id == view.self)
			continue;
		look_at(transfers, member, now_of(transfers));
		if (serves(transfers, member->id) && !member->status.stopping)
			heir[heir_count++] = member->id;
	}
	daemon_heard_set_members(&transfers->heard, heir, heir_count, now_of(transfers));
	tell_heard(transfers);
}

static void on_look(uv_timer_t *timer)
{
	struct daemon_transfers *transfers = timer->data;

	timer_grid_start(timer, on_look,
		replica_is_idle(transfers->replica) ? REPLICA_IDLE_TICK_MS : LOOK_MS);
	look(transfers);
}

static void send_all(struct daemon_transfers *transfers)
{
	struct message *next;
	for (struct message *message = take_all(transfers); message != NULL; message = next) {
		Pxe__Transfers *unpacked =
			pxe__transfers__unpack(NULL, message->size, message->packed);
		next = STAILQ_NEXT(message, link);
		if (unpacked != NULL) {
			unpacked->number = message->number;
			replica_broadcast_transfers(transfers->replica, unpacked);
			pxe__transfers__free_unpacked(unpacked, NULL);
			daemon_heard_on_sent(&transfers->heard, message->number, now_of(transfers));
		}
		free(message);
	}
	tell_heard(transfers); /* alone, nobody answers */
}

static void on_wake(uv_async_t *wake)
{
	send_all(wake->data);
}

struct answer {
	struct daemon_transfers *transfers;
	uint64_t to;
};

static void send_known(void *ctx, uint64_t number, const uint8_t *packed, size_t size)
{
	const struct answer *answer = ctx;
	Pxe__Transfers *message = pxe__transfers__unpack(NULL, size, packed);
	(void)number;
	if (message != NULL) {
		replica_send_transfers(answer->transfers->replica, answer->to, message);
		pxe__transfers__free_unpacked(message, NULL);
	}
}

void daemon_transfers_on_transfers(
	struct daemon_transfers *transfers, uint64_t from, const Pxe__Transfers *message)
{
	if (transfers == NULL || transfers->server == NULL)
		return;
	struct answer answer = {transfers, from};
	if (message->n_transfer > 0)
		tftp_server_on_transfers(transfers->server, message);
	if (message->number != 0) {
		Pxe__Transfers heard = PXE__TRANSFERS__INIT;
		heard.heard = message->number;
		replica_send_transfers(transfers->replica, from, &heard);
	}
	if (message->ask)
		tftp_server_tell_all(transfers->server, &answer, send_known);
	if (message->heard != 0) {
		daemon_heard_on_answer(&transfers->heard, from, message->heard, now_of(transfers));
		tell_heard(transfers);
	}
}

struct daemon_transfers *daemon_transfers_open(uv_loop_t *loop, struct replica *replica)
{
	struct daemon_transfers *transfers = mem_calloc(1, sizeof *transfers);
	transfers->replica = replica;
	STAILQ_INIT(&transfers->queue);
	pthread_mutex_init(&transfers->lock, NULL);
	uv_async_init(loop, &transfers->wake, on_wake);
	uv_timer_init(loop, &transfers->look);
	transfers->wake.data = transfers->look.data = transfers;
	uv_timer_start(&transfers->look, on_look, LOOK_MS, LOOK_MS);
	return transfers;
}

void daemon_transfers_serve(struct daemon_transfers *transfers, struct tftp_server *server)
{
	transfers->server = server;
}

static void free_transfers(void *ctx)
{
	struct daemon_transfers *transfers = ctx;
	pthread_mutex_destroy(&transfers->lock);
	free(transfers);
}

void daemon_transfers_close(struct daemon_transfers *transfers)
{
	if (transfers == NULL)
		return;
	transfers->server = NULL;
	send_all(transfers);
	handles_close(free_transfers, transfers, &transfers->wake, &transfers->look, NULL);
}

#include "node/failover/takeover/takeover_impl.h"

#include "node/failover/takeover/takeover_socket.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/rule/field/defaults.h"
#include "store/transport/timer_grid.h"

#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#define TICK_MS   20
#define SWEEP_MS  250
#define BUDGET_MS 20 /* of one iteration of the event loop, for all addresses */
/* An address waits at most this long for its connections. After twice that, it is not coming. */
#define PREPARE_MS 1000
/* A record that is no longer trusted still names a client that must be reset. */
#define KEEP_MS 600000
/* A socket and a file for each of some thousand downloads. */
#define DESCRIPTORS 16384

/* ---- orphaned connections
 * If all daemons crash together, the records are lost, and the clients have been sent no FIN. The
 * kernel's orphaned sockets still name them, and would keep it from resetting them. They also name
 * the connections that were too young to be reported to any node. */

#define ORPHANS_MAX 8192u
#define STEP_MAX    64u
#define WAIT_MS     3000 /* for the peers to send their records */

struct takeover_orphans {
	int64_t due_ms;
	size_t count;
	struct tcp_connection ends[ORPHANS_MAX];
};

/* Notes the connections that a crashed process has left. Call it before any download begins. */
static void takeover_orphans_open(struct takeover *takeover)
{
	struct takeover_orphans *orphans = takeover->orphans = mem_calloc(1, sizeof *orphans);

	orphans->count = takeover_stale_list_orphans(orphans->ends, ORPHANS_MAX);
	orphans->due_ms = takeover_now_ms() + WAIT_MS;
}

static void takeover_orphans_close(struct takeover *takeover)
{
	free(takeover->orphans);
	takeover->orphans = NULL;
}

/* Resets some of those for which no node has sent a record. */
static void takeover_orphans_step(struct takeover *takeover, int64_t now_ms)
{
	struct takeover_orphans *orphans = takeover->orphans;

	if (orphans == NULL || now_ms < orphans->due_ms)
		return;
	for (unsigned i = 0; i < STEP_MAX && orphans->count > 0; i++) {
		const struct tcp_connection *ends = &orphans->ends[--orphans->count];
		if (takeover_table_find(takeover, ends) != NULL)
			continue;
		(void)takeover_stale_remove_orphan(&takeover->stale, ends, true, NULL);
		takeover->config.on_lost(takeover->config.ctx, ends);
	}
	if (orphans->count == 0)
		takeover_orphans_close(takeover);
}

/* ---- the event loop */

void takeover_follow_settings(struct takeover *takeover)
{
	const Pxe__Settings *settings = model_settings(replica_model(takeover->config.replica));

	takeover->is_able = takeover->can_repair && settings != NULL &&
			    toggle_is_on(settings->http_takeover, DEFAULT_HTTP_TAKEOVER);
}

static void sweep(struct takeover *takeover, int64_t now_ms)
{
	struct takeover_entry *entry = LIST_FIRST(&takeover->all), *next;

	takeover->stats.covered = 0;
	for (; entry != NULL; entry = next) {
		int64_t keep_ms = entry->record.is_ended ? TAKEOVER_PROMISE_MS : KEEP_MS;
		next = LIST_NEXT(entry, all);
		takeover_table_expire_traces(entry, now_ms);
		if (entry->sender != NULL) {
			takeover_table_review(takeover, entry, now_ms);
			takeover->stats.covered += entry->sender->is_covered;
		} else if (entry->phase == TAKEOVER_IDLE && now_ms - entry->updated_ms >= keep_ms) {
			takeover_table_remove(takeover, entry);
		}
	}
}

static void on_tick(uv_timer_t *timer)
{
	struct takeover *takeover = timer->data;
	int64_t now_ms = takeover_now_ms();

	pthread_mutex_lock(&takeover->lock);
	if (now_ms - takeover->swept_ms >= SWEEP_MS || uv_timer_get_repeat(timer) == SWEEP_MS) {
		takeover->swept_ms = now_ms;
		takeover_follow_settings(takeover);
		takeover_peers_greet(takeover);
		sweep(takeover, now_ms);
	}
	int64_t until_ms = takeover_now_ms() + BUDGET_MS;

	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++) {
		struct takeover_address *address =
			&takeover->address[takeover->turn++ % MODEL_SERVICE_MAX];
		if (address->ip == 0)
			continue;
		if (!address->is_held && now_ms - address->prepared_ms >= 2 * PREPARE_MS)
			takeover_adopt_abandon(address);
		else if (!takeover_adopt_step(takeover, address, until_ms - takeover_now_ms()) ||
			 takeover_now_ms() >= until_ms)
			break;
	}
	takeover_orphans_step(takeover, now_ms);
	takeover_peers_send_changes(takeover);
	timer_grid_start(timer, on_tick,
		LIST_EMPTY(&takeover->all) && takeover->orphans == NULL ? SWEEP_MS : TICK_MS);
	pthread_mutex_unlock(&takeover->lock);
}

static void on_wake(uv_async_t *wake)
{
	uv_timer_t *timer = &((struct takeover *)wake->data)->timer;

	if (uv_is_active((uv_handle_t *)timer) && uv_timer_get_repeat(timer) != TICK_MS)
		timer_grid_start(timer, on_tick, TICK_MS);
}

void takeover_on_message(
	struct takeover *takeover, uint64_t from, const Pxe__Continuations *message)
{
	pthread_mutex_lock(&takeover->lock);
	takeover_peers_on_message(takeover, from, message);
	pthread_mutex_unlock(&takeover->lock);
}

/* ---- service addresses */

static struct takeover_address *add_address(struct takeover *takeover, ipaddr ip)
{
	struct takeover_address *address = takeover_table_address(takeover, 0);
	struct takeover_entry *entry;

	if (address == NULL)
		return NULL;
	takeover->has_had_address = true;
	*address =
		(struct takeover_address){.ip = ip, .prepared_ms = takeover_now_ms(), .probe = -1};
	LIST_FOREACH(entry, &takeover->all, all)
	if (entry->record.ends.local_ip == ip && !entry->record.is_ended)
		takeover_table_begin_adoption(takeover, entry);
	return address;
}

bool takeover_prepare(struct takeover *takeover, ipaddr ip)
{
	pthread_mutex_lock(&takeover->lock);
	struct takeover_address *address = takeover_table_address(takeover, ip);

	if (address == NULL)
		address = add_address(takeover, ip);
	bool is_ready = address == NULL || takeover_adopt_step(takeover, address, BUDGET_MS) ||
			takeover_now_ms() - address->prepared_ms >= PREPARE_MS;

	pthread_mutex_unlock(&takeover->lock);
	return is_ready;
}

void takeover_on_held(struct takeover *takeover, ipaddr ip)
{
	pthread_mutex_lock(&takeover->lock);
	struct takeover_address *address = takeover_table_address(takeover, ip);

	if (address != NULL) {
		address->is_held = true;
		takeover_peers_greet(takeover); /* to know who has had the address */
		(void)takeover_adopt_step(takeover, address, BUDGET_MS);
	}
	pthread_mutex_unlock(&takeover->lock);
}

void takeover_on_left(struct takeover *takeover, ipaddr ip, bool moved)
{
	struct takeover_entry *entry;

	pthread_mutex_lock(&takeover->lock);
	struct takeover_address *address = takeover_table_address(takeover, ip);

	if (address != NULL)
		takeover_adopt_abandon(address);
	LIST_FOREACH(entry, &takeover->all, all)
	if (entry->sender != NULL && entry->record.ends.local_ip == ip) {
		takeover_download_hand_over(takeover, entry);
		if (moved)
			takeover_table_release(entry);
	}
	takeover_peers_send_changes(takeover);
	pthread_mutex_unlock(&takeover->lock);
}

/* ---- opening and closing */

/* Each growth of the table of descriptors blocks for an RCU grace period, which must not happen several
 * times in the middle of a takeover. */
static void grow_descriptor_table(const uv_loop_t *loop)
{
	int fd = fcntl(uv_backend_fd(loop), F_DUPFD_CLOEXEC, DESCRIPTORS - 1);

	if (fd >= 0)
		close(fd);
}

struct takeover *takeover_open(const struct takeover_config *config)
{
	struct takeover *takeover = mem_calloc(1, sizeof *takeover);
	int error = takeover_socket_test();

	takeover->config = *config;
	takeover->can_repair = error == 0;
	if (error != 0)
		log_info("this node cannot continue the downloads of other nodes: TCP_REPAIR: %s",
			strerror(-error));
	takeover->stats.kernel_lacks = takeover_stale_test(&takeover->stale) |
				       (error != 0 ? PXE__KERNEL_LACK__KERNEL_LACK_TCP_REPAIR : 0u);
	grow_descriptor_table(config->loop);
	takeover_orphans_open(takeover);
	randombytes_buf(&takeover->process, sizeof takeover->process);
	pthread_mutex_init(&takeover->lock, NULL);
	uv_timer_init(config->loop, &takeover->timer);
	uv_async_init(config->loop, &takeover->wake, on_wake);
	takeover->timer.data = takeover->wake.data = takeover;
	uv_timer_start(&takeover->timer, on_tick, 0, TICK_MS);
	return takeover;
}

struct takeover_stats takeover_get_stats(struct takeover *takeover)
{
	pthread_mutex_lock(&takeover->lock);
	struct takeover_stats stats = takeover->stats;

	pthread_mutex_unlock(&takeover->lock);
	return stats;
}

void takeover_stop(struct takeover *takeover)
{
	struct takeover_entry *entry;

	uv_timer_stop(&takeover->timer);
	pthread_mutex_lock(&takeover->lock);
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++)
		if (takeover->address[i].ip != 0)
			takeover_adopt_abandon(&takeover->address[i]);
	LIST_FOREACH(entry, &takeover->all, all)
	if (entry->sender != NULL && entry->sender->has_heir)
		takeover_table_release(entry);
	pthread_mutex_unlock(&takeover->lock);
}

static void on_closed(uv_handle_t *handle)
{
	struct takeover *takeover = handle->data;

	if (++takeover->closed_handles == 2)
		free(takeover);
}

void takeover_close(struct takeover *takeover)
{
	struct takeover_entry *entry = LIST_FIRST(&takeover->all), *next;

	for (; entry != NULL; entry = next) {
		next = LIST_NEXT(entry, all);
		takeover_table_remove(takeover, entry);
	}
	hash_table_fini(&takeover->table);
	takeover_orphans_close(takeover);
	takeover_stale_fini(&takeover->stale);
	pthread_mutex_destroy(&takeover->lock);
	uv_close((uv_handle_t *)&takeover->wake, on_closed);
	uv_close((uv_handle_t *)&takeover->timer, on_closed);
}

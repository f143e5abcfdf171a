#include "node/failover/service_ip/address_tickle.h"

#include "node/failover/reset/reset.h"
#include "node/failover/service_ip/address_told.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/wire/packet/tcp_segment.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#define TICKLE_OPEN_MAX 8192u /* connections of HTTP and NFS, on any address */
#define TICKLE_AGAIN_MS 2000u /* all are told again, for who has not heard */
#define TICKLE_RENEW_MS 1000u /* the same while there are any, because their numbers advance */
#define TICKLE_SAVE_MS  1000u
#define TICKLE_IDLE_MS  100u
#define RELAY_TIMES     3u /* behind a placement; who is placed waits for longer than that */
static const unsigned relay_at_ms[RELAY_TIMES] = {0, 500, 1500};

_Static_assert(ADDRESS_TOLD_BYTES == REPLICA_CONNECTION_BYTES &&
		       ADDRESS_TOLD6_BYTES == REPLICA_CONNECTION6_BYTES &&
		       ADDRESS_TOLD_MAX <= REPLICA_CONNECTIONS_MAX,
	"members drop what is longer, or of another length");

struct address_tickle {
	struct address_tickle_config config;
	uv_timer_t timer;
	struct reset *reset;
	struct address_told_file *file;
	uint64_t process, changes, told_ms, saved_ms;
	size_t open_count, told_count;
	struct address_told told;
	uint64_t place_serial, placed_ms;
	unsigned relayed; /* times since */
	struct tcp_connection scratch[RESET_MAX];
	uint8_t packed[ADDRESS_TOLD_MAX * ADDRESS_TOLD_STORAGE_BYTES];
};

/* ---- the file `connections` of the data directory
 * It keeps the known connections across a restart, and exists only while there are any.
 * A worker thread writes it. */

#define FILE_BYTES_MAX (4u << 20)

struct address_told_file {
	uv_loop_t *loop;
	uv_work_t work;
	char *path;
	uint64_t digest;                      /* of the newest list; 0: it is empty */
	ProtobufCBinaryData writing, waiting; /* packed messages; data is NULL if there is none */
	bool has_failed;                      /* the worker's */
	bool is_closed;
};

static void write_file(uv_work_t *work)
{
	struct address_told_file *file = work->data;
	char error[256];

	if (file->writing.len == 0) {
		(void)unlink(file->path);
		return;
	}
	int result = file_replace(
		file->path, 0600, file->writing.data, file->writing.len, error, sizeof error);

	if (result != 0 && !file->has_failed)
		log_warn("cannot save the open connections, so their clients may hang if all nodes "
			 "fail: %s",
			error);
	file->has_failed = result != 0;
}

static void write_next(uv_work_t *work, int status)
{
	struct address_told_file *file = work->data;
	(void)status;

	free(file->writing.data);
	file->writing = file->waiting;
	file->waiting.data = NULL;
	if (file->writing.data != NULL) {
		(void)uv_queue_work(file->loop, work, write_file, write_next);
	} else if (file->is_closed) {
		free(file->path);
		free(file);
	}
}

static struct address_told_file *address_told_file_open(uv_loop_t *loop, const char *directory)
{
	struct address_told_file *file = mem_calloc(1, sizeof *file);

	file->loop = loop;
	file->work.data = file;
	file->path = mem_printf("%s/connections", directory);
	return file;
}

/* Returns the number of connections. A damaged file has none. */
static size_t address_told_file_load(
	struct address_told_file *file, struct tcp_connection *ret_list, size_t max)
{
	char *data = NULL;
	size_t bytes = 0, count = 0;

	if (file_read(file->path, FILE_BYTES_MAX, &data, &bytes) != 0)
		return 0;
	Pxe__Connections *message = pxe__connections__unpack(NULL, bytes, (const uint8_t *)data);

	if (message != NULL)
		count = address_told_unpack(message, ret_list, max);
	pxe__connections__free_unpacked(message, NULL);
	free(data);
	file->digest = UINT64_MAX;
	return count;
}

/* Writes the file if the connections, apart from their order and numbers, have changed. */
static void address_told_file_save(
	struct address_told_file *file, const struct tcp_connection *list, size_t count)
{
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	uint64_t digest = count;

	for (size_t i = 0; i < count; i++)
		digest += tcp_connection_hash(&list[i], 0);
	if (digest == file->digest)
		return;
	uint8_t *storage = mem_alloc(count * ADDRESS_TOLD_STORAGE_BYTES);

	file->digest = digest;
	address_told_pack(list, count, storage, &message);
	free(file->waiting.data);
	file->waiting.data = mem_alloc(pxe__connections__get_packed_size(&message));
	file->waiting.len = pxe__connections__pack(&message, file->waiting.data);
	free(storage);
	if (file->writing.data == NULL)
		write_next(&file->work, 0);
}

/* The loop must run until the last list is written. */
static void address_told_file_close(struct address_told_file *file)
{
	file->is_closed = true;
	if (file->writing.data == NULL)
		write_next(&file->work, 0);
}

/* ---- telling */

/* Puts this node's connections on service addresses into `scratch`, and returns their number. */
static size_t list_own(struct address_tickle *tickle)
{
	tickle->open_count =
		tickle->config.connections(tickle->config.ctx, tickle->scratch, TICKLE_OPEN_MAX);
	return address_told_choose(
		replica_model(tickle->config.replica), tickle->scratch, tickle->open_count);
}

static void tell(struct address_tickle *tickle)
{
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	tickle->told_count = list_own(tickle);
	message.process = tickle->process;
	address_told_pack(tickle->scratch, tickle->told_count, tickle->packed, &message);
	replica_broadcast_connections(tickle->config.replica, &message);
}

/* Only the owner of an address can reset its connections, and it may not know these. */
static void send_lost(struct address_tickle *tickle)
{
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	size_t count = reset_list(tickle->reset, false, tickle->scratch, ADDRESS_TOLD_MAX);
	if (count == 0)
		return;
	message.of = tickle->config.self;
	address_told_pack(tickle->scratch, count, tickle->packed, &message);
	replica_broadcast_connections(tickle->config.replica, &message);
}

/* Any node may be the only one that returns after all have stopped. */
static void save(struct address_tickle *tickle)
{
	size_t count = list_own(tickle);
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct address_told_list *own = &tickle->told.member[i].own;
		for (size_t k = 0; k < own->count && count < RESET_MAX; k++)
			tickle->scratch[count++] = own->list[k];
	}
	count += reset_list(tickle->reset, true, tickle->scratch + count, RESET_MAX - count);
	count += reset_list(tickle->reset, false, tickle->scratch + count, RESET_MAX - count);
	address_told_file_save(tickle->file, tickle->scratch, count);
}

/* What the members told us of theirs: who takes an address over may have missed it. */
static void relay(struct address_tickle *tickle)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct address_told_member *member = &tickle->told.member[i];
		Pxe__Connections message = PXE__CONNECTIONS__INIT;
		if (member->own.count == 0)
			continue;
		message.of = member->id;
		address_told_pack(member->own.list, member->own.count, tickle->packed, &message);
		replica_broadcast_connections(tickle->config.replica, &message);
	}
}

static void relay_if_placed(struct address_tickle *tickle, uint64_t now_ms)
{
	uint64_t serial = model_place_serial(replica_model(tickle->config.replica));
	if (serial != tickle->place_serial) {
		tickle->place_serial = serial;
		tickle->placed_ms = now_ms;
		tickle->relayed = 0;
	}
	if (tickle->relayed < RELAY_TIMES &&
		now_ms - tickle->placed_ms >= relay_at_ms[tickle->relayed]) {
		relay(tickle);
		tickle->relayed++;
	}
}

/* ---- connections that may have lost their server */

/* A member's new list replaces its last one. A connection that is missing from it has ended in order
 * only if the same process still has the address. */
static void keep_lost(
	struct address_tickle *tickle, const struct address_told_member *member, uint64_t process)
{
	const struct model *model = replica_model(tickle->config.replica);
	for (size_t i = 0; i < member->own.count; i++) {
		const struct tcp_connection *ends = &member->own.list[i];
		uint8_t ip[IP_BYTES_MAX];
		const Pxe__Place *place = model_place(model, ip, ip_write(ends->local_ip, ip));
		if (place != NULL && place->holder != member->id)
			reset_add(tickle->reset, ends);
		else if (process != member->process)
			reset_restart(tickle->reset, ends);
	}
}

void address_tickle_on_connections(
	struct address_tickle *tickle, uint64_t from, const Pxe__Connections *connections)
{
	const struct model *model = replica_model(tickle->config.replica);
	size_t count = address_told_unpack(connections, tickle->scratch, ADDRESS_TOLD_MAX);
	for (size_t i = 0; i < count && connections->of != tickle->config.self; i++)
		if (reset_is_held(tickle->reset, tickle->scratch[i].local_ip))
			reset_add(tickle->reset, &tickle->scratch[i]);
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX && connections->of == 0; i++)
		if (tickle->told.member[i].id == from)
			keep_lost(tickle, &tickle->told.member[i], connections->process);
	if (connections->of == 0)
		address_told_put(&tickle->told, model, from, connections);
	else if (model_member(model, connections->of) != NULL)
		address_told_relay(&tickle->told, model, connections->of, connections);
}

/* Returns how many of the list are at the address. */
static size_t reset_at(struct address_tickle *tickle, struct address_told_list told, ipaddr ip)
{
	size_t count = 0;
	for (size_t i = 0; i < told.count; i++) {
		if (told.list[i].local_ip != ip)
			continue;
		reset_restart(tickle->reset, &told.list[i]);
		count++;
	}
	return count;
}

void address_tickle_on_held(struct address_tickle *tickle, ipaddr ip)
{
	size_t count = 0;
	reset_set_held(tickle->reset, ip, true);
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++)
		(void)reset_at(tickle, tickle->told.member[i].relayed, ip);
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) /* these have newer numbers */
		count += reset_at(tickle, tickle->told.member[i].own, ip);
	if (count > 0)
		log_info("%s: the previous owner had %zu connections; resetting those that "
			 "cannot be continued",
			TEXT_IP(ip), count);
}

bool address_tickle_on_closing(struct address_tickle *tickle, ipaddr ip)
{
	const struct address_told_list open = {.list = tickle->scratch,
		.count = tickle->config.connections(
			tickle->config.ctx, tickle->scratch, TICKLE_OPEN_MAX)};
	return reset_at(tickle, open, ip) > 0;
}

bool address_tickle_on_left(struct address_tickle *tickle, ipaddr ip)
{
	reset_set_held(tickle->reset, ip, false);
	bool has_clients = address_tickle_on_closing(tickle, ip);
	tell(tickle);
	send_lost(tickle);
	return has_clients;
}

void address_tickle_on_lost(struct address_tickle *tickle, const struct tcp_connection *ends)
{
	if (tickle != NULL)
		reset_restart(tickle->reset, ends);
}

bool address_tickle_is_muted(const struct address_tickle *tickle, ipaddr ip)
{
	return tickle != NULL && reset_is_muted(tickle->reset, ip);
}

static void on_timer(uv_timer_t *timer)
{
	struct address_tickle *tickle = timer->data;
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	uint64_t now_ms = uv_now(tickle->config.loop);
	timer_grid_start(timer, on_timer, TICKLE_IDLE_MS);
	if (model_places(replica_model(tickle->config.replica), places) == 0)
		return;
	relay_if_placed(tickle, now_ms);
	uint64_t changes = tickle->config.changes(tickle->config.ctx);
	uint64_t pause_ms = tickle->told_count > ADDRESS_TICKLE_FEW ? ADDRESS_TICKLE_MANY_MS : 0;
	bool is_due = now_ms - tickle->told_ms >=
		      (tickle->told_count > 0 ? TICKLE_RENEW_MS : TICKLE_AGAIN_MS);
	if (is_due || (changes != tickle->changes && now_ms - tickle->told_ms >= pause_ms)) {
		tickle->changes = changes;
		/* After a short request, such as a poll, the list is as empty as before. */
		if (is_due || tickle->told_count > 0 || list_own(tickle) > 0) {
			tickle->told_ms = now_ms;
			tell(tickle);
		}
	}
	if (now_ms - tickle->saved_ms >= TICKLE_SAVE_MS) {
		tickle->saved_ms = now_ms;
		address_told_age(&tickle->told, RESET_RECENT_MS / TICKLE_SAVE_MS);
		send_lost(tickle);
		save(tickle);
	}
	if (tickle->open_count > 0)
		address_tickle_wake(tickle);
}

void address_tickle_wake(struct address_tickle *tickle)
{
	if (tickle != NULL && uv_timer_get_repeat(&tickle->timer) != ADDRESS_TICKLE_MS)
		timer_grid_start(&tickle->timer, on_timer, ADDRESS_TICKLE_MS);
}

/* ---- */

struct address_tickle *address_tickle_new(const struct address_tickle_config *config)
{
	struct address_tickle *tickle = mem_calloc(1, sizeof *tickle);
	tickle->config = *config;
	randombytes_buf(&tickle->process, sizeof tickle->process);
	tickle->reset = reset_open(&(struct reset_config){.loop = config->loop,
		.replica = config->replica,
		.ctx = config->ctx,
		.connections = config->connections});
	tickle->file = address_told_file_open(config->loop, config->data_dir);
	size_t count = address_told_file_load(tickle->file, tickle->scratch, RESET_MAX);
	for (size_t i = 0; i < count; i++) {
		tickle->scratch[i].numbers.window = 0; /* it may have ended long ago */
		reset_add(tickle->reset, &tickle->scratch[i]);
	}
	uv_timer_init(config->loop, &tickle->timer);
	tickle->timer.data = tickle;
	uv_timer_start(&tickle->timer, on_timer, ADDRESS_TICKLE_MS, ADDRESS_TICKLE_MS);
	return tickle;
}

void address_tickle_close(struct address_tickle *tickle)
{
	if (tickle == NULL)
		return;
	save(tickle);
	address_told_file_close(tickle->file);
	reset_close(tickle->reset);
	address_told_fini(&tickle->told);
	handles_close(free, tickle, &tickle->timer, NULL);
}

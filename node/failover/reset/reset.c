#include "node/failover/reset/reset.h"

#include "node/failover/reset/tcp_probe.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "store/transport/handles.h"

#include <errno.h>
#include <sodium.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <unistd.h>

#define TICK_MS     20
#define IDLE_MS     250
#define PACKETS_MAX 512u   /* in one tick */
#define REPLIES_MAX 4096u  /* likewise, for each address */
#define SERVED_MAX  16384u /* more than all servers accept */

#define SEARCH_MS   30000 /* for a client that never replies */
#define SLOW_MS     10000 /* between later probes of such a client */
#define SWEEP_MS    20000
#define CONFIRM_MS  8000  /* after its last reply; firmware does not confirm a reset */
#define STUCK_MS    10000 /* for the socket of a dead process to make progress */
#define LONGEST_MS  600000
#define REMEMBER_MS 30000 /* other nodes may repeat a connection for this long */

/* Two owners of an address notice each other well within this time when a partition ends. */
#define RIVAL_MS 1000
#define MUTE_MS  4000 /* after a probe; the kernel holds it for 3 s while it waits for ARP */

/* The probes of a node that does not have the address. */
#define BLIND_MS      1000
#define BLIND_FEW     2u /* if it hears the owner, which then needs no help */
#define BLIND_ROUNDS  20u
#define BLIND_REMOVED 3u /* the last owner's kernel keeps a removed address for these */

struct entry {
	struct tcp_connection ends;
	TAILQ_ENTRY(entry) link;
	struct tcp_search search;
	bool has_replied, is_done;
	uint64_t served_tick; /* this node served the connection then */
	/* These times advance only while some node has the address. */
	int64_t age_ms, until_ms, advanced_ms, found_ms;
	unsigned blind_rounds;
	int64_t blind_ms;
	int64_t added_ms; /* by reset_restart() */
};

struct address {
	ipaddr ip; /* 0: unused */
	int probe; /* negative: none */
	uint64_t selection;
	int64_t since_ms, muted_until_ms;
};

struct reset {
	struct reset_config config;
	uv_timer_t timer;
	uint64_t seed, tick;
	int64_t now_ms; /* of the last tick */
	struct hash_table table;
	TAILQ_HEAD(, entry) entries;
	struct address held[MODEL_SERVICE_MAX];
	struct tcp_connection served[SERVED_MAX];
};

static struct entry *find(const struct reset *reset, const struct tcp_connection *ends)
{
	uint32_t hash = tcp_connection_hash(ends, reset->seed);
	struct entry *entry;
	size_t cursor = 0;

	do
		entry = hash_table_next(&reset->table, hash, &cursor);
	while (entry != NULL && !tcp_connection_is_same(&entry->ends, ends));
	return entry;
}

static void forget(struct reset *reset, struct entry *entry)
{
	hash_table_remove(&reset->table, tcp_connection_hash(&entry->ends, reset->seed), entry);
	TAILQ_REMOVE(&reset->entries, entry, link);
	free(entry);
}

static void begin(const struct reset *reset, struct entry *entry, struct tcp_connection ends)
{
	*entry = (struct entry){.ends = ends,
		.link = entry->link,
		.added_ms = entry->added_ms,
		.until_ms = SEARCH_MS,
		.blind_ms = (int64_t)uv_now(reset->config.loop)};
}

static void finish(struct entry *entry)
{
	entry->is_done = true;
	entry->until_ms = entry->age_ms + REMEMBER_MS;
}

static bool is_waiting(const struct reset *reset, const struct entry *entry)
{
	return !entry->is_done && entry->served_tick != reset->tick;
}

/* The search has failed, but the network may have been down. */
static bool is_silent(const struct entry *entry)
{
	return !entry->is_done && !entry->has_replied && entry->age_ms >= SEARCH_MS;
}

/* MODEL_SERVICE_MAX: this node does not have the address. 0 finds an unused index. */
static size_t index_of(const struct reset *reset, ipaddr ip)
{
	size_t index = 0;

	while (index < MODEL_SERVICE_MAX && reset->held[index].ip != ip)
		index++;
	return index;
}

bool reset_is_held(const struct reset *reset, ipaddr ip)
{
	return ip != 0 && index_of(reset, ip) < MODEL_SERVICE_MAX;
}

bool reset_is_muted(const struct reset *reset, ipaddr ip)
{
	return reset_is_held(reset, ip) && (int64_t)uv_now(reset->config.loop) <
						   reset->held[index_of(reset, ip)].muted_until_ms;
}

/* ---- replies */

/* The kernel has answered the reply with a reset, unless it is muted or has a dead process's socket.
 * That reset may be lost, so the probes continue until the client rejects one. */
static void on_reply(int probe, struct entry *entry, const struct tcp_segment *reply, bool is_muted)
{
	if ((reply->flags & (TCP_SEGMENT_RST | TCP_SEGMENT_SYN)) != 0) {
		finish(entry);
		return;
	}
	/* A client with a closed window pauses by its own choice. */
	if (!entry->has_replied || reply->window == 0 ||
		reply->acknowledged != entry->ends.numbers.sequence)
		entry->advanced_ms = entry->age_ms;
	if (!entry->has_replied)
		entry->found_ms = entry->age_ms;
	entry->has_replied = true;
	entry->search.next = entry->search.count = 0; /* the sweep has found it */
	entry->ends.numbers.sequence = reply->acknowledged;
	entry->ends.numbers.client_sequence = reply->sequence;
	entry->until_ms = MIN(entry->age_ms + CONFIRM_MS, LONGEST_MS);
	if (entry->age_ms - entry->advanced_ms >= STUCK_MS ||
		(is_muted && entry->age_ms - entry->found_ms >= RIVAL_MS))
		tcp_probe_reset(probe, reply);
}

static void close_probe(struct address *address)
{
	if (address->probe >= 0)
		close(address->probe);
	address->probe = -1;
	address->selection = 0;
}

/* Returns false if no client waits at the address. */
static bool select_ports(const struct reset *reset, struct address *address)
{
	uint16_t ports[TCP_PROBE_PORTS_MAX + 1];
	const struct entry *entry;
	uint64_t selection = 0;
	size_t count = 0;

	TAILQ_FOREACH(entry, &reset->entries, link)
	if (entry->ends.local_ip == address->ip && is_waiting(reset, entry) && !is_silent(entry) &&
		count <= TCP_PROBE_PORTS_MAX) {
		ports[count++] = entry->ends.client_port;
		selection += tcp_connection_hash(&entry->ends, reset->seed);
	}
	if (count == 0)
		close_probe(address);
	else if (address->probe < 0)
		address->probe = tcp_probe_open(address->ip);
	if (address->probe >= 0 && selection != address->selection) {
		tcp_probe_select(address->probe, address->ip, ports, count);
		address->selection = selection;
	}
	return count > 0;
}

static void receive_replies(const struct reset *reset, const struct address *address)
{
	struct tcp_segment reply;

	for (unsigned i = 0; i < REPLIES_MAX; i++) {
		int result = tcp_probe_receive(address->probe, address->ip, &reply);
		if (result < 0 && result != -EBADMSG)
			return;
		struct entry *entry = result == 0 ? find(reset, &reply.ends) : NULL;
		if (entry != NULL && is_waiting(reset, entry))
			on_reply(address->probe, entry, &reply, reset_is_muted(reset, address->ip));
	}
}

/* ---- one tick */

static void mark_served(struct reset *reset)
{
	size_t count = reset->config.connections(reset->config.ctx, reset->served, SERVED_MAX);

	for (size_t i = 0; i < count; i++) {
		struct entry *entry = find(reset, &reset->served[i]);
		if (entry == NULL || !reset_is_held(reset, entry->ends.local_ip))
			continue;
		entry->ends = reset->served[i];
		entry->ends.numbers.window =
			0; /* if it ends here, its client gets a FIN or a reset */
		entry->served_tick = reset->tick;
		entry->advanced_ms = entry->age_ms;
	}
}

/* The service addresses, and whether a running node has each. */
struct owners {
	size_t count;
	ipaddr ip[MODEL_SERVICE_MAX];
	bool is_owned[MODEL_SERVICE_MAX];
	bool is_assigned_here[MODEL_SERVICE_MAX];
};

static struct owners get_owners(const struct reset *reset)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	struct owners owners = {
		.count = model_places(replica_model(reset->config.replica), places)};
	struct replica_view view;
	uint32_t slots = 0;

	replica_get_view(reset->config.replica, &view);
	for (unsigned i = 0; i < view.member_count; i++)
		if (view.member[i].live)
			slots |= view.member[i].status.held_slots;
	for (size_t i = 0; i < owners.count; i++) {
		owners.ip[i] = msg_ip_get(places[i]->ip);
		owners.is_owned[i] = (slots >> places[i]->slot % MODEL_SERVICE_MAX & 1) != 0;
		owners.is_assigned_here[i] = places[i]->holder == view.self;
	}
	return owners;
}

/* No socket waits for the reply, because it would have to inspect all traffic for minutes. */
static size_t probe_slowly(const struct reset *reset, struct entry *entry)
{
	const struct tcp_segment ack = tcp_search_probe(&entry->ends, false);
	const struct tcp_segment syn = tcp_search_probe(&entry->ends, true);

	if (reset->now_ms < entry->search.due_ms)
		return 0;
	entry->search.due_ms = reset->now_ms + SLOW_MS;
	tcp_probe_send_unowned(&ack, entry->ends.client_ip);
	tcp_probe_send_unowned(&syn, entry->ends.client_ip);
	return 2;
}

/* This function and the next return the number of packets. */
static size_t probe_as_owner(struct reset *reset, struct entry *entry, bool is_assigned_here)
{
	struct address *address = &reset->held[index_of(reset, entry->ends.local_ip)];
	uint32_t reach = entry->has_replied ? 1 : entry->ends.numbers.window != 0 ? UINT32_MAX : 0;

	if (is_silent(entry))
		return is_assigned_here ? probe_slowly(reset, entry) : 0;
	if (!is_assigned_here && !entry->has_replied &&
		reset->now_ms - address->since_ms >= RIVAL_MS)
		address->muted_until_ms = reset->now_ms + MUTE_MS;
	return tcp_probe_search(address->probe, &entry->search, &entry->ends, reach, reset->now_ms);
}

/* The owner may be cut off from this node, but not from the client. */
static size_t probe_blindly(const struct reset *reset, struct entry *entry, bool is_owned)
{
	if (reset->now_ms - entry->blind_ms < BLIND_MS ||
		entry->blind_rounds >= (is_owned ? BLIND_FEW : BLIND_ROUNDS))
		return 0;
	entry->blind_ms = reset->now_ms;
	entry->blind_rounds++;
	const struct tcp_segment probe = tcp_search_probe(
		&entry->ends, entry->blind_rounds > BLIND_FEW && entry->blind_rounds % 2 == 0);

	tcp_probe_send_unowned(&probe, entry->ends.client_ip);
	return 1;
}

static void step_entries(struct reset *reset, int64_t elapsed_ms)
{
	const struct owners owners = get_owners(reset);
	struct entry *entry = TAILQ_FIRST(&reset->entries), *next;
	size_t packets = 0;

	for (size_t left = reset->table.count; left > 0 && entry != NULL; left--, entry = next) {
		size_t at = 0;
		next = TAILQ_NEXT(entry, link);
		while (at < owners.count && owners.ip[at] != entry->ends.local_ip)
			at++;
		bool is_removed = at == owners.count, is_owned = !is_removed && owners.is_owned[at];
		bool is_held = !is_removed && reset_is_held(reset, entry->ends.local_ip);
		if (is_owned)
			entry->age_ms += elapsed_ms;
		if (reset->now_ms - entry->added_ms >= (is_held ? SWEEP_MS : RESET_RECENT_MS))
			entry->ends.numbers.window = 0;
		bool stays = is_held && is_silent(entry) && is_waiting(reset, entry);
		bool is_over = entry->age_ms >= (stays ? LONGEST_MS : entry->until_ms);
		if ((is_removed && entry->blind_rounds >= BLIND_REMOVED) ||
			((is_over || is_removed) && !is_waiting(reset, entry))) {
			forget(reset, entry);
		} else if (is_over) {
			finish(entry);
		} else if (is_waiting(reset, entry) && packets < PACKETS_MAX) {
			packets +=
				is_held ? probe_as_owner(reset, entry, owners.is_assigned_here[at])
					: probe_blindly(reset, entry, is_owned);
			/* The next tick begins with those that this one has no packets for. */
			TAILQ_REMOVE(&reset->entries, entry, link);
			TAILQ_INSERT_TAIL(&reset->entries, entry, link);
		}
	}
}

static void on_tick(uv_timer_t *timer)
{
	struct reset *reset = timer->data;
	int64_t now_ms = (int64_t)uv_now(timer->loop);
	/* A stall of this process does not count against the clients. */
	int64_t elapsed_ms = MIN(now_ms - reset->now_ms, IDLE_MS);
	bool is_busy = false;

	reset->now_ms = now_ms;
	reset->tick++;
	mark_served(reset);
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++) {
		if (reset->held[i].ip == 0 || !select_ports(reset, &reset->held[i]))
			continue;
		receive_replies(reset, &reset->held[i]);
		is_busy = true;
	}
	step_entries(reset, elapsed_ms);
	if (is_busy || reset->table.count > 0)
		uv_timer_start(timer, on_tick, is_busy ? TICK_MS : IDLE_MS, 0);
}

static void wake(struct reset *reset)
{
	if (!uv_is_active((uv_handle_t *)&reset->timer) ||
		uv_timer_get_due_in(&reset->timer) > TICK_MS)
		uv_timer_start(&reset->timer, on_tick, 1, 0);
}

/* ---- the interface */

void reset_restart(struct reset *reset, const struct tcp_connection *ends)
{
	struct entry *entry = find(reset, ends);

	if (entry == NULL) {
		if (reset->table.count == RESET_MAX || ends->local_ip == 0)
			return;
		entry = mem_calloc(1, sizeof *entry);
		entry->ends = *ends;
		hash_table_put(&reset->table, tcp_connection_hash(ends, reset->seed), entry);
		TAILQ_INSERT_TAIL(&reset->entries, entry, link);
	}
	bool has_numbers = ends->numbers.sequence != 0 || ends->numbers.client_sequence != 0;

	entry->added_ms = (int64_t)uv_now(reset->config.loop);
	begin(reset, entry, has_numbers ? *ends : entry->ends);
	wake(reset);
}

void reset_add(struct reset *reset, const struct tcp_connection *ends)
{
	if (find(reset, ends) == NULL)
		reset_restart(reset, ends);
}

void reset_set_held(struct reset *reset, ipaddr ip, bool is_held)
{
	size_t index = index_of(reset, reset_is_held(reset, ip) ? ip : 0);
	struct entry *entry = TAILQ_FIRST(&reset->entries), *next;

	if (index == MODEL_SERVICE_MAX)
		return;
	close_probe(&reset->held[index]);
	reset->held[index] = (struct address){.ip = is_held ? ip : 0,
		.probe = -1,
		.since_ms = (int64_t)uv_now(reset->config.loop)};
	for (; entry != NULL; entry = next) {
		next = TAILQ_NEXT(entry, link);
		if (entry->ends.local_ip != ip)
			continue;
		if (entry->is_done)
			forget(reset, entry);
		else
			begin(reset, entry, entry->ends);
	}
	wake(reset);
}

size_t reset_list(
	const struct reset *reset, bool is_held, struct tcp_connection *ret_list, size_t max)
{
	const struct entry *entry;
	size_t count = 0;

	TAILQ_FOREACH(entry, &reset->entries, link)
	if (count < max && is_waiting(reset, entry) &&
		reset_is_held(reset, entry->ends.local_ip) == is_held)
		ret_list[count++] = entry->ends;
	return count;
}

struct reset *reset_open(const struct reset_config *config)
{
	struct reset *reset = mem_calloc(1, sizeof *reset);

	reset->config = *config;
	reset->tick = 1;
	randombytes_buf(&reset->seed, sizeof reset->seed);
	TAILQ_INIT(&reset->entries);
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++)
		reset->held[i].probe = -1;
	uv_timer_init(config->loop, &reset->timer);
	reset->timer.data = reset;
	return reset;
}

void reset_close(struct reset *reset)
{
	for (struct entry *entry = TAILQ_FIRST(&reset->entries), *next; entry != NULL;
		entry = next) {
		next = TAILQ_NEXT(entry, link);
		free(entry);
	}
	hash_table_fini(&reset->table);
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++)
		close_probe(&reset->held[i]);
	handles_close(free, reset, &reset->timer, NULL);
}

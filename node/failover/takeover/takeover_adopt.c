/* Finds the clients of an address that has moved here, and continues or resets their connections. */
#include "node/failover/takeover/takeover_impl.h"

#include "node/events/event_facts.h"
#include "node/failover/reset/tcp_probe.h"
#include "node/failover/takeover/takeover_socket.h"
#include "proto/msg/msg_ip.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define RESERVE_MS  500 /* for a thread of this process to close its old socket */
#define GIVE_UP_MS  TAKEOVER_TRUST_MS
#define REPLIES_MAX 4096u /* in one step */
#define PACKETS_MAX 1024u /* likewise */
/* An earlier owner has reported the silent client of an older record. */
#define REPORT_MS 60000
/* The client discards segments whose timestamp is older than any of the previous owner. */
#define CLOCK_AHEAD_MS 1000

static void reserve(struct takeover *takeover, struct takeover_entry *entry, int64_t now_ms)
{
	const struct takeover_record *record = &entry->record;
	int fd = takeover_socket_reserve(record);

	if (fd == -EADDRNOTAVAIL) {
		enum takeover_orphan orphan =
			takeover_stale_remove_orphan(&takeover->stale, &record->ends,
				record->owner == takeover->config.self, &record->client_sequence);
		if (orphan == TAKEOVER_ORPHAN_FINISHES) {
			takeover_table_end_adoption(entry);
			return;
		}
		if (orphan == TAKEOVER_ORPHAN_REMOVED)
			fd = takeover_socket_reserve(record);
		else if (now_ms - entry->since_ms < RESERVE_MS)
			return;
	}
	if (fd >= 0)
		takeover_stale_remove_tracking(&takeover->stale, &record->ends);
	entry->placeholder = fd;
	entry->phase = TAKEOVER_PROBING;
}

static void report_failure(struct takeover *takeover, struct takeover_entry *entry, const char *why)
{
	struct event event = entry->event;

	if (entry->record.is_ended || entry->is_reported)
		return;
	entry->is_reported = true;
	takeover->stats.reset++;
	if (event.kind == PXE__EVENT_KIND__EVENT_NONE)
		return;
	event.kind = PXE__EVENT_KIND__EVENT_HTTP_FAILED;
	event.bytes = entry->record.position - entry->record.first;
	event.taken_over = true; /* another node began it */
	event_facts_add_remark(&event, 160, " (not taken over: %s)", why);
	events_post(takeover->config.events, &event);
}

/* A node that took the address without a quorum may only be cut off, while the owner serves the client. */
static bool is_assigned_here(const struct takeover *takeover, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	const Pxe__Place *place =
		model_place(replica_model(takeover->config.replica), bytes, ip_write(ip, bytes));

	return place != NULL && place->holder == takeover->config.self;
}

/* Returns the number of packets. */
static size_t probe(struct takeover *takeover, const struct takeover_address *address,
	struct takeover_entry *entry, int64_t now_ms)
{
	const struct takeover_record *record = &entry->record;
	struct tcp_connection ends = takeover_record_ends(record);
	uint32_t reach = (uint32_t)MIN(record->end - record->position, TAKEOVER_LEAD_BYTES);

	if (now_ms - entry->since_ms < GIVE_UP_MS)
		return tcp_probe_search(address->probe, &entry->search, &ends, reach, now_ms);
	if (now_ms - entry->updated_ms < REPORT_MS && is_assigned_here(takeover, address->ip))
		report_failure(takeover, entry, "the client did not reply");
	/* The record stays, because its owner may still serve the client beyond a partition. */
	takeover_table_end_adoption(entry);
	ends.numbers.window = 0; /* further sweeps would fail too */
	takeover->config.on_lost(takeover->config.ctx, &ends);
	return 0;
}

/* ---- the client has replied */

/* 0 or negative errno. */
static int resume_download(struct takeover *takeover, struct takeover_entry *entry,
	const struct takeover_resume *resume, int64_t now_ms)
{
	struct takeover_record record = entry->record;

	record.generation++;
	record.owner = takeover->config.self;
	record.is_relayed = false;
	record.position = resume->position;
	record.limit = MAX(record.limit, resume->position);
	record.client_sequence += resume->has_closed;
	record.timestamp += (uint32_t)(now_ms - record.seen_ms);
	/* A node whose record never arrived here may have advanced the clock. */
	if (entry->reply.has_timestamps && (int32_t)(entry->reply.echo - record.timestamp) > 0)
		record.timestamp = entry->reply.echo;
	record.timestamp += CLOCK_AHEAD_MS;
	record.seen_ms = now_ms;
	int fd = takeover_socket_rebuild(&record, resume->window, entry->placeholder);

	if (fd < 0)
		return fd;
	entry->record = record;
	takeover->config.on_adopted(
		takeover->config.ctx, fd, takeover_download_adopt(takeover, entry, fd, resume));
	return 0;
}

/* Returns NULL, or the reason why the download is not continued. */
static const char *try_resume(struct takeover *takeover, struct takeover_entry *entry,
	const struct takeover_resume *resume, int64_t now_ms)
{
	if (!takeover->is_able)
		return takeover->can_repair ? "http-takeover is off" : "the kernel refuses";
	if (takeover_owners_may_have_changed(takeover, &entry->record, entry->record.seen_ms))
		return "a third node may have had the address";
	/* Without a placeholder, the kernel has answered the reply already. */
	int error = entry->placeholder < 0 ? entry->placeholder
					   : resume_download(takeover, entry, resume, now_ms);

	return error < 0 ? strerror(-error) : NULL;
}

static void reset_client(const struct takeover *takeover, const struct takeover_address *address,
	const struct tcp_segment *reply)
{
	struct tcp_connection ends = reply->ends;

	tcp_probe_reset(address->probe, reply);
	ends.numbers = (struct tcp_numbers){
		.sequence = reply->acknowledged, .client_sequence = reply->sequence};
	takeover->config.on_lost(takeover->config.ctx, &ends); /* in case that segment is lost */
}

static void settle(struct takeover *takeover, const struct takeover_address *address,
	struct takeover_entry *entry, int64_t now_ms)
{
	const struct takeover_record *record = &entry->record;
	struct takeover_resume resume;
	enum takeover_verdict verdict =
		takeover_record_decide(record, &entry->reply, now_ms, &resume);
	bool is_same = verdict == TAKEOVER_CONTINUE || verdict == TAKEOVER_DOUBTFUL;
	const char *why = verdict == TAKEOVER_CONTINUE
				  ? try_resume(takeover, entry, &resume, now_ms)
				  : "the client's position is not certain";

	if (why == NULL)
		return;
	/* Without a placeholder, the other connection may be one that this node serves. */
	if (is_same || (verdict == TAKEOVER_OTHER && entry->placeholder >= 0))
		reset_client(takeover, address, &entry->reply);
	if (is_same)
		report_failure(takeover, entry, why);
	else if (verdict == TAKEOVER_OTHER && takeover_record_is_unfinished(record, &entry->reply))
		report_failure(takeover, entry, "the client has given up or sent another request");
	takeover_table_end(takeover, entry);
}

/* ---- all connections of an address */

static void select_ports(struct takeover_address *address)
{
	uint16_t ports[TCP_PROBE_PORTS_MAX + 1] = {0};
	const struct takeover_entry *entry;
	size_t count = 0;

	LIST_FOREACH(entry, &address->adopting, adopting)
	if (entry->phase != TAKEOVER_FOUND && count <= TCP_PROBE_PORTS_MAX)
		ports[count++] = entry->record.ends.client_port;
	uint64_t selection = hash_mixed(ports, sizeof ports, 0);

	if (selection != address->selection)
		tcp_probe_select(address->probe, address->ip, ports, count);
	address->selection = selection;
}

static void receive_replies(struct takeover *takeover, const struct takeover_address *address)
{
	struct tcp_segment reply;

	for (unsigned i = 0; i < REPLIES_MAX; i++) {
		int result = tcp_probe_receive(address->probe, address->ip, &reply);
		if (result < 0 && result != -EBADMSG)
			return;
		struct takeover_entry *entry =
			result == 0 ? takeover_table_find(takeover, &reply.ends) : NULL;
		if (entry != NULL &&
			(entry->phase == TAKEOVER_PROBING || entry->phase == TAKEOVER_FOUND)) {
			entry->reply = reply;
			entry->phase = TAKEOVER_FOUND;
		}
	}
}

static void close_probe(struct takeover_address *address)
{
	if (address->probe >= 0)
		close(address->probe);
	address->probe = -1;
	address->selection = 0;
}

bool takeover_adopt_step(
	struct takeover *takeover, struct takeover_address *address, int64_t budget_ms)
{
	struct takeover_entry *entry = LIST_FIRST(&address->adopting), *next;

	if (entry == NULL)
		close_probe(address);
	else if (address->is_held && address->probe < 0)
		address->probe = tcp_probe_open(address->ip);
	if (address->probe >= 0) {
		receive_replies(takeover, address);
		select_ports(address);
	}
	int64_t until_ms = takeover_now_ms() + budget_ms;
	size_t packets = 0;

	/* Repeated probes of silent clients must not use up the time of those behind them. */
	for (size_t i = 0; i < address->visited && entry != NULL; i++)
		entry = LIST_NEXT(entry, adopting);
	for (int64_t now_ms;
		entry != NULL && packets < PACKETS_MAX && (now_ms = takeover_now_ms()) < until_ms;
		entry = next) {
		next = LIST_NEXT(entry, adopting);
		if (entry->phase == TAKEOVER_RESERVING)
			reserve(takeover, entry, now_ms);
		else if (entry->phase == TAKEOVER_PROBING)
			packets += probe(takeover, address, entry, now_ms);
		else
			settle(takeover, address, entry, now_ms);
		address->visited += entry->phase != TAKEOVER_IDLE;
	}
	if (entry == NULL || !address->is_held)
		address->visited = 0;
	return entry == NULL;
}

void takeover_adopt_abandon(struct takeover_address *address)
{
	while (!LIST_EMPTY(&address->adopting))
		takeover_table_end_adoption(LIST_FIRST(&address->adopting));
	close_probe(address);
	address->ip = 0;
}

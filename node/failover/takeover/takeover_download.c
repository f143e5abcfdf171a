#include "node/failover/takeover/takeover_download.h"

#include "node/failover/takeover/takeover_impl.h"
#include "node/failover/takeover/takeover_socket.h"
#include "proto/base/mem.h"
#include "proto/wire/packet/tcp_segment.h"

#include <sys/param.h>

#define RENEW_MS    2000
#define RENEW_BYTES (256u << 20)
#define JIFFY_MS    10 /* the kernel's times are no more exact */
/* A client that cannot be caught up with is reset. */
#define REJECTED_MS 10000
/* The client chooses its window, so the memory for catching up needs limits of its own. */
#define CATCH_UP_STEP_BYTES (4u << 20)
#define CATCH_UP_MAX_BYTES  (32u << 20)

struct takeover_download {
	struct takeover_sender sender; /* first: the entry points to it */
	struct takeover *takeover;
	struct takeover_record record;
	struct event event;
	int fd;
	bool is_marked;
	uint64_t queued;         /* the socket has been given the bytes before this position */
	uint64_t step_from;      /* `queued` at the last poll */
	uint64_t renewed_queued; /* and at the last renewal */
	int64_t renewed_ms, observed_ms;
	int64_t origin;          /* the position at which the socket's count of bytes began */
	uint64_t received_bytes; /* of the socket, including the request */
	uint32_t segments;       /* as last observed */

	/* After a takeover; otherwise 0. */
	uint64_t resumed;    /* where the client was */
	uint64_t edge;       /* the end of its window: it may hold segments up to here */
	uint64_t catch_up;   /* the bytes up to here are to count as sent; 0: none */
	int64_t rejected_ms; /* the kernel last began to reject its acknowledgements then */
	bool is_lost;        /* it has rejected them for too long */
};

bool takeover_download_may_move(const struct takeover *takeover)
{
	return takeover != NULL && takeover->has_had_address;
}

static struct takeover_download *attach(
	struct takeover *takeover, struct takeover_entry *entry, int fd, bool is_inherited)
{
	struct takeover_download *download = mem_calloc(1, sizeof *download);

	takeover_table_attach(takeover, entry, &download->sender, is_inherited);
	download->takeover = takeover;
	download->record = entry->record;
	download->event = entry->event;
	download->fd = fd;
	download->queued = download->step_from = download->renewed_queued = entry->record.position;
	download->renewed_ms = download->observed_ms = takeover_now_ms();
	return download;
}

struct takeover_download *takeover_download_begin(struct takeover *takeover, int fd,
	struct takeover_origin *origin, const struct takeover_record *body, size_t head_bytes,
	const struct event *event)
{
	struct takeover_record record = *body;
	struct takeover_progress progress;

	if (!takeover->is_able ||
		!takeover_socket_capture(fd, origin, head_bytes, &record, &progress))
		return NULL;
	record.owner = takeover->config.self;
	record.position = record.first;
	record.seen_ms = takeover_now_ms();
	record.timestamp = progress.timestamp;
	record.window = progress.window;

	pthread_mutex_lock(&takeover->lock);
	struct takeover_entry *entry = takeover_table_find(takeover, &record.ends);

	record.id = takeover->process + ++takeover->begun;
	record.limit = record.first + TAKEOVER_LEAD_BYTES;
	if (entry == NULL)
		entry = takeover_table_add(takeover, &record);
	entry->record = record;
	entry->event = *event;
	struct takeover_download *download = attach(takeover, entry, fd, false);

	download->origin = (int64_t)record.first - (int64_t)(head_bytes + progress.acked_bytes);
	download->received_bytes = progress.received_bytes;
	pthread_mutex_unlock(&takeover->lock);
	return download;
}

/* The client holds segments of the previous owner beyond a gap. Once that is filled it acknowledges
 * them, and the kernel rejects an acknowledgement of bytes that it has not sent. */
static void begin_catch_up(struct takeover_download *download, uint64_t position)
{
	uint64_t acked = download->record.position;

	download->catch_up = MAX(MIN(position, acked + CATCH_UP_MAX_BYTES), acked);
	takeover_socket_make_room(download->fd, (uint32_t)(download->catch_up - acked));
}

static void end_catch_up(struct takeover_download *download)
{
	takeover_socket_assume_sent(download->fd);
	download->catch_up = 0;
}

/* The first segment repeats one byte that the client has. Its acknowledgement is always acceptable,
 * and gives the socket a round-trip time; without one, the first loss would cost three seconds. */
struct takeover_download *takeover_download_adopt(struct takeover *takeover,
	struct takeover_entry *entry, int fd, const struct takeover_resume *resume)
{
	struct takeover_download *download = attach(takeover, entry, fd, true);

	download->resumed = resume->position;
	download->queued = resume->position - 1;
	download->origin = (int64_t)download->queued;
	download->edge = MIN(resume->position + MAX(resume->window, 1), entry->record.end);
	if (resume->held > resume->position)
		begin_catch_up(download, resume->held);
	return download;
}

const struct takeover_record *takeover_download_record(const struct takeover_download *download)
{
	return &download->record;
}

const struct event *takeover_download_event(const struct takeover_download *download)
{
	return &download->event;
}

bool takeover_download_is_covered(const struct takeover_download *download)
{
	return download->sender.is_covered;
}

/* ---- progress */

/* Requires the lock. NULL: the download has been released. */
static struct takeover_entry *entry_of(const struct takeover_download *download)
{
	return download->sender.is_released
		       ? NULL
		       : takeover_table_find(download->takeover, &download->record.ends);
}

static void renew(struct takeover_download *download)
{
	struct takeover *takeover = download->takeover;

	download->renewed_ms = download->observed_ms;
	download->renewed_queued = download->queued;
	pthread_mutex_lock(&takeover->lock);
	struct takeover_entry *entry = entry_of(download);

	if (entry != NULL) {
		entry->record.position = MAX(entry->record.position, download->record.position);
		entry->record.window = download->record.window;
		entry->record.closes = download->record.closes;
		entry->record.seen_ms = download->record.seen_ms;
		entry->record.timestamp = download->record.timestamp;
		takeover_table_review(takeover, entry, download->observed_ms);
		takeover_table_publish(takeover, entry);
	}
	pthread_mutex_unlock(&takeover->lock);
}

/* This runs on the event loop. The lock keeps the socket open, and `origin` never changes. */
void takeover_download_hand_over(struct takeover *takeover, struct takeover_entry *entry)
{
	const struct takeover_download *download = (const void *)entry->sender;
	struct takeover_record *record = &entry->record;
	struct takeover_progress progress;

	if (!takeover_socket_progress(download->fd, &progress))
		return;
	int64_t acked = download->origin + (int64_t)progress.acked_bytes;

	record->position = MIN((uint64_t)MAX(acked, (int64_t)record->position), record->end);
	record->window = MAX(record->window, progress.window);
	takeover_table_publish(takeover, entry);
}

static bool is_renewal_due(const struct takeover_download *download, int64_t now_ms)
{
	return now_ms - download->renewed_ms >= RENEW_MS ||
	       download->queued >= download->renewed_queued + RENEW_BYTES;
}

/* The client's reply to the probe did not name all segments that it holds. */
static enum takeover_poll on_rejected(struct takeover_download *download, int64_t accepted_ms)
{
	if (download->rejected_ms < accepted_ms)
		download->rejected_ms = download->observed_ms;
	download->is_lost = download->observed_ms - download->rejected_ms >= REJECTED_MS;
	if (download->is_lost)
		return TAKEOVER_POLL_CLOSE;
	begin_catch_up(download, MIN(download->queued + CATCH_UP_STEP_BYTES, download->edge));
	if (download->catch_up <= download->queued)
		end_catch_up(download);
	return TAKEOVER_POLL_SEND;
}

static enum takeover_poll observe(struct takeover_download *download, int64_t now_ms)
{
	struct takeover_record *record = &download->record;
	struct takeover_progress progress;

	if (!takeover_socket_progress(download->fd, &progress))
		return TAKEOVER_POLL_END;
	int64_t acked = download->origin + (int64_t)progress.acked_bytes;
	int64_t seen_ms = now_ms - progress.silent_ms;
	bool is_rejected = download->resumed != 0 && progress.segments != download->segments &&
			   seen_ms + JIFFY_MS < download->observed_ms;

	/* One more received byte is the client's FIN; several are another request. */
	if (acked >= (int64_t)record->end || progress.received_bytes > download->received_bytes + 1)
		return TAKEOVER_POLL_END;
	if (record->position < download->edge && acked >= (int64_t)download->edge)
		takeover_socket_back_off(download->fd);
	record->position = (uint64_t)MAX(acked, (int64_t)record->position);
	/* Another node may have taken over unnoticed, so only the client proves how far it is. Where
	 * that does not matter, the record of a client that pauses stays valid. */
	record->seen_ms = takeover_record_may_wrap(record) ? seen_ms : now_ms;
	record->closes = record->closes || progress.received_bytes > download->received_bytes;
	record->timestamp = progress.timestamp - (uint32_t)(now_ms - record->seen_ms);
	record->window = MAX(record->window, progress.window);
	download->segments = progress.segments;
	download->observed_ms = now_ms;
	if (is_renewal_due(download, now_ms))
		renew(download);
	return is_rejected ? on_rejected(download, seen_ms) : TAKEOVER_POLL_IDLE;
}

static void set_mark(struct takeover_download *download, bool is_marked)
{
	if (is_marked != download->is_marked)
		takeover_socket_mark(download->fd, is_marked);
	download->is_marked = is_marked;
}

/* Without an heir, the client must learn of a crash. A FIN behind the whole body does no harm. */
static void update_mark(struct takeover_download *download)
{
	set_mark(download, download->sender.has_heir && download->queued < download->record.end);
}

uint64_t takeover_download_queued(const struct takeover_download *download)
{
	return download->queued;
}

uint64_t takeover_download_allowed(const struct takeover_download *download)
{
	uint64_t paced =
		takeover_record_pace(&download->record, download->step_from, TAKEOVER_POLL_MS);

	if (download->queued < download->resumed)
		return download->resumed;
	return download->catch_up != 0 ? MIN(download->catch_up, paced) : paced;
}

void takeover_download_on_queued(struct takeover_download *download, uint64_t position)
{
	download->queued = position;
	if (download->catch_up != 0 && position > download->resumed)
		end_catch_up(download);
	update_mark(download);
}

enum takeover_poll takeover_download_poll(struct takeover_download *download)
{
	const struct takeover_record *record = &download->record;
	bool is_queued = download->queued == record->end;
	bool was_held_back = !is_queued && download->queued >= takeover_download_allowed(download);
	enum takeover_poll result = TAKEOVER_POLL_IDLE;
	int64_t now_ms = takeover_now_ms();

	if (download->sender.is_released)
		return TAKEOVER_POLL_CLOSE;
	update_mark(download);
	if (is_queued || record->position < download->edge || is_renewal_due(download, now_ms))
		result = observe(download, now_ms);
	download->record.limit = download->sender.limit;
	download->step_from = download->queued;
	return result == TAKEOVER_POLL_IDLE && was_held_back ? TAKEOVER_POLL_SEND : result;
}

/* ---- the end */

/* Returns false if the download had been released. */
static bool withdraw(struct takeover_download *download, bool resets)
{
	struct takeover *takeover = download->takeover;

	pthread_mutex_lock(&takeover->lock);
	struct takeover_entry *entry = entry_of(download);
	bool is_own = entry != NULL;

	if (is_own) {
		entry->sender = NULL;
		entry->record.is_ended = true;
		takeover->stats.reset += resets;
		if (resets)
			takeover_table_begin_adoption(takeover, entry);
		if (entry->is_shared || resets)
			takeover_table_publish(takeover, entry);
		else
			takeover_table_remove(takeover, entry);
	}
	pthread_mutex_unlock(&takeover->lock);
	return is_own;
}

void takeover_download_end(struct takeover_download *download)
{
	(void)withdraw(download, false);
	set_mark(download, false);
	free(download);
}

bool takeover_download_close(struct takeover_download *download)
{
	struct takeover_progress progress;
	/* A rebuilt socket may be behind its client, which would then ignore its FIN or RST. */
	bool resets = download->resumed != 0 && takeover_socket_progress(download->fd, &progress) &&
		      (download->is_lost || download->origin + (int64_t)progress.acked_bytes <
						    (int64_t)download->edge);
	bool is_released = !withdraw(download, resets);
	bool is_left = is_released && download->sender.has_heir;

	if (is_released || resets)
		takeover_socket_silence(download->fd);
	else
		set_mark(download, false);
	free(download);
	return is_left;
}

/* ---- a new connection with the addresses and ports of an earlier one
 * The record of the earlier one must not match it [P7]. */

bool takeover_reuse_is_found(struct takeover *takeover, const struct tcp_connection *ends)
{
	if (!takeover_table_may_have(takeover, ends))
		return false;
	pthread_mutex_lock(&takeover->lock);
	bool is_found = takeover_table_find(takeover, ends) != NULL;

	pthread_mutex_unlock(&takeover->lock);
	return is_found;
}

/* A silent member counts too, because a third node may have relayed the record to it. */
static bool is_ended_everywhere(const struct takeover *takeover, const struct takeover_entry *entry)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		if (takeover->peer[i].id != 0 && (entry->knows_end >> i & 1) == 0)
			return false;
	return entry->record.is_ended;
}

static bool may_match(struct takeover_entry *entry, int fd)
{
	uint32_t sequence = 0;
	bool is_known = takeover_socket_client_sequence(fd, &sequence);

	if (entry->sender != NULL) /* its thread has yet to notice the end */
		takeover_table_trace(entry, takeover_now_ms());
	for (const struct takeover_trace *trace = entry->traces; trace != NULL;
		trace = trace->older)
		if (!is_known || takeover_record_is_confusable(trace->client_sequence, sequence))
			return true;
	return false;
}

bool takeover_reuse_clear(struct takeover *takeover, int fd, const struct tcp_connection *ends)
{
	pthread_mutex_lock(&takeover->lock);
	struct takeover_entry *entry = takeover_table_find(takeover, ends);
	bool is_clear =
		entry == NULL || is_ended_everywhere(takeover, entry) || !may_match(entry, fd);

	if (!is_clear)
		takeover_table_end(takeover, entry);
	pthread_mutex_unlock(&takeover->lock);
	return is_clear;
}

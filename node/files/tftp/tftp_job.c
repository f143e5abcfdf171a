/* Runs a transfer: its packets, its timer, and what the other nodes know of it. */
#include "node/files/tftp/tftp_job_impl.h"

#include "node/events/event_facts.h"
#include "proto/base/clock.h"
#include "proto/base/net.h"
#include "store/transport/handles.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define READS_PER_TURN 16
#define PROGRESS_MS    60000u
#define TELL_MS        100u  /* while it gets on */
#define TELL_BLOCKS    1024u /* the fewer, the sooner a client that was taken over is found */
#define TELL_AGAIN_MS  1000u /* while it does not: well within TFTP_HANDOVER_FOLLOW_MS */
#define TELL_TEXT_MS   5000u /* well within TFTP_HANDOVER_STALE_MS */
/* No further beyond what the others know: a client can be followed so far, less a window. */
#define AHEAD_BLOCKS (TFTP_TRANSFER_RESUME_BLOCKS - 4096u)

_Static_assert(TFTP_HANDOVER_TEXT_MAX_BYTES / TFTP_BLKSIZE_MIN < AHEAD_BLOCKS,
	"the client of a text is found from its start on");

static void post(struct tftp_job *job, Pxe__EventKind kind, const char *what)
{
	struct tftp_job_table *table = job->table;
	const struct tftp_handover *handover = &job->handover;
	if (table->on_event == NULL)
		return;
	struct event event = {
		.kind = kind,
		.mac_bytes = handover->mac_bytes,
		.ip = handover->client_ip,
		.bytes = job->file->bytes,
		.took_ms = (uint32_t)(uv_now(table->loop) - job->started_ms),
		.stage = handover->stage,
	};
	snprintf(event.host, sizeof event.host, "%s", handover->host);
	snprintf(event.profile, sizeof event.profile, "%s", handover->profile);
	memcpy(event.mac, handover->mac, sizeof event.mac);
	event_facts_set_file(&event, handover->path);
	if (what != NULL)
		event_facts_add_remark(&event, event.file_bytes, ": %s", what);
	table->on_event(table->ctx, &event);
}

/* Some firmware counts blocks in 16 bits and stops, or starts over, without a word (FIELD 51: a
 * Raspberry Pi's cuts the file). NULL: nothing to say. */
static const char *remark_on(const struct tftp_job *job, char *buffer, size_t bytes)
{
	const struct tftp_transfer *transfer = &job->transfer;
	if (transfer->block_count <= UINT16_MAX)
		return NULL;
	snprintf(buffer, bytes,
		"%llu blocks of %u bytes; some firmware cannot count above 65535: use HTTP, or a "
		"larger block size",
		(unsigned long long)transfer->block_count, transfer->blksize);
	return buffer;
}

/* ---- what the other nodes know */

static bool can_be_told(const struct tftp_job *job)
{
	return job->service && job->table->peers->tell != NULL &&
	       (job->handover.is_blob || job->file->bytes <= TFTP_HANDOVER_TEXT_MAX_BYTES);
}

static bool is_due(const struct tftp_job *job)
{
	const struct tftp_transfer *transfer = &job->transfer;
	uint64_t age_ms = uv_now(job->table->loop) - job->told_ms;
	uint64_t blocks = transfer->acked - job->handover.acked;
	bool offered = transfer->state == TFTP_TRANSFER_OFFERED;
	if (!job->is_told || job->ended || offered != job->handover.offered)
		return true;
	/* The whole text goes along, and it is so short that its client is found wherever it is. */
	if (!job->handover.is_blob)
		return age_ms >= TELL_TEXT_MS;
	return blocks >= TELL_BLOCKS || age_ms >= (blocks > 0 ? TELL_MS : TELL_AGAIN_MS);
}

static void tell(struct tftp_job *job)
{
	struct tftp_handover *handover = &job->handover;
	uint64_t now_ms = uv_now(job->table->loop);
	bool offered = job->transfer.state == TFTP_TRANSFER_OFFERED;
	bool at_once = !job->is_told || offered != handover->offered;
	handover->acked = job->transfer.acked;
	handover->offered = offered;
	handover->ended = job->ended;
	job->is_told = true;
	job->told_ms = now_ms;
	job->told.number = tftp_peers_tell(job->table->peers, handover, now_ms);
	job->told.acked = handover->acked;
	if (job->waited_for.number == 0)
		job->waited_for = job->told;
	if (at_once)
		(void)tftp_peers_flush(job->table->peers, now_ms); /* else at the turn's end */
}

static void tell_if_due(struct tftp_job *job)
{
	if (can_be_told(job) && is_due(job))
		tell(job);
}

/* Blocks that may be sent as far as the other nodes are concerned. */
static uint64_t blocks_in_reach(struct tftp_job *job)
{
	uint64_t heard = atomic_load_explicit(&job->table->peers->heard, memory_order_relaxed);
	if (job->waited_for.number != 0 && heard >= job->waited_for.number) {
		job->known_blocks = job->waited_for.acked;
		job->waited_for = heard >= job->told.number ? (struct tftp_job_told){0} : job->told;
	}
	return job->known_blocks + AHEAD_BLOCKS;
}

/* For other threads. */
static void publish_active(const struct tftp_job_table *table)
{
	_Atomic uint64_t *value = table->counts->value;
	atomic_store_explicit(&value[TFTP_COUNT_ACTIVE], table->active, memory_order_relaxed);
	atomic_store_explicit(
		&value[TFTP_COUNT_ACTIVE_SERVICE], table->active_service, memory_order_relaxed);
}

static void set_service(struct tftp_job *job)
{
	struct tftp_job_table *table = job->table;
	if (job->service)
		return;
	job->service = true;
	job->known_blocks = job->transfer.acked;
	table->active_service++;
	publish_active(table);
}

static void free_job(void *owner)
{
	struct tftp_job *job = owner;

	close(job->socket.fd);
	free(job);
}

/* Out of the table at once; the memory follows when the loop has let go of the handles. Nobody is
 * told. */
static void job_drop(struct tftp_job *job)
{
	struct tftp_job_table *table = job->table;
	assert(!job->ended);
	job->ended = true;
	LIST_REMOVE(job, in_bucket);
	if (job->queued)
		TAILQ_REMOVE(&table->unanswered, job, in_unanswered);
	table->active--;
	table->active_service -= job->service;
	publish_active(table);
	tftp_count_add(table->counts, TFTP_COUNT_RESENT_BLOCKS, job->transfer.resent_blocks);
	tftp_file_release(&table->files, job->file);
	uv_poll_stop(&job->poll);
	handles_close(free_job, job, &job->poll, &job->timer, NULL);
}

void tftp_job_close(struct tftp_job *job)
{
	if (job->is_told) {
		job->ended = true;
		tell(job);
		job->ended = false;
	}
	job_drop(job);
}

void tftp_job_fail(struct tftp_job *job, const char *why)
{
	tftp_count_add(job->table->counts, TFTP_COUNT_FAILED, 1);
	post(job, PXE__EVENT_KIND__EVENT_TFTP_FAILED, why);
	tftp_job_close(job);
}

static void job_finish(struct tftp_job *job, enum tftp_transfer_end end)
{
	struct tftp_counts *counts = job->table->counts;
	char remark[160];
	switch (end) {
	case TFTP_TRANSFER_DONE:
	case TFTP_TRANSFER_UNCONFIRMED:
		tftp_count_add(counts, TFTP_COUNT_DONE, 1);
		post(job, PXE__EVENT_KIND__EVENT_TFTP_DONE, remark_on(job, remark, sizeof remark));
		tftp_job_close(job);
		break;
	case TFTP_TRANSFER_PROBED:
		tftp_count_add(counts, TFTP_COUNT_PROBED, 1);
		tftp_job_close(job);
		break;
	case TFTP_TRANSFER_UNKNOWN: tftp_job_close(job); break;
	case TFTP_TRANSFER_CLIENT_ERROR:
	case TFTP_TRANSFER_GONE:
	case TFTP_TRANSFER_SILENT: tftp_job_fail(job, tftp_transfer_end_name(end)); break;
	case TFTP_TRANSFER_RUNNING:
	default: assert(false);
	}
}

static bool are_intact(const struct tftp_job *job, const struct tftp_transfer_effects *effects)
{
	const struct tftp_file *file = job->file;
	uint64_t offset = (effects->first_block - 1) * job->transfer.blksize;
	uint64_t end = effects->last_block * job->transfer.blksize;
	end = end < file->bytes ? end : file->bytes;
	return content_verify(&file->verifier, file->fd, offset, end - offset);
}

static int send_blocks(struct tftp_job *job, const struct tftp_transfer_effects *effects)
{
	uint64_t bytes;
	if (!are_intact(job, effects))
		return -EFAULT;
	int status = tftp_socket_send_blocks(
		&job->socket, &job->transfer, job->file->data, effects, &bytes);
	tftp_count_add(job->table->counts, TFTP_COUNT_SENT_BYTES, bytes);
	tftp_count_add(job->table->counts, TFTP_COUNT_SENT_BLOCKS,
		effects->last_block - effects->first_block + 1);
	return status;
}

static int send_error(struct tftp_job *job, const char *text)
{
	uint8_t packet[TFTP_CONTROL_MAX_BYTES];
	return tftp_socket_send(
		&job->socket, packet, tftp_encode_error(TFTP_EUNDEF, text, packet, sizeof packet));
}

static void on_timer(uv_timer_t *timer);

/* The timer is left alone while it goes off early enough, and set again when it does: progress
 * costs no timer work. It also goes off when the other nodes are to be told again. */
static void job_arm(struct tftp_job *job)
{
	uint64_t now_ms = uv_now(job->table->loop);
	uint64_t deadline_ms = job->transfer.deadline_us / 1000 + 1;
	if (job->is_told && job->told_ms + TELL_AGAIN_MS < deadline_ms)
		deadline_ms = job->told_ms + TELL_AGAIN_MS;
	if (job->timer_due_ms > now_ms && job->timer_due_ms <= deadline_ms)
		return;
	job->timer_due_ms = deadline_ms > now_ms ? deadline_ms : now_ms + 1;
	uv_timer_start(&job->timer, on_timer, job->timer_due_ms - now_ms, 0);
}

static int job_send(struct tftp_job *job, const struct tftp_transfer_effects *effects)
{
	uint8_t packet[TFTP_CONTROL_MAX_BYTES];
	if (effects->send_oack)
		return tftp_socket_send(&job->socket, packet,
			tftp_encode_oack(&job->transfer.agreed, packet, sizeof packet));
	if (effects->first_block > 0)
		return send_blocks(job, effects);
	if (effects->send_error)
		return send_error(job, "timed out");
	return 0;
}

/* With the first block, not with the OACK: many clients only ask the size first. Of a transfer that
 * was taken over, with the client's first word. */
static void announce(struct tftp_job *job)
{
	char remark[160];
	job->announced = true;
	if (job->adopted) {
		snprintf(remark, sizeof remark, "taken over at block %llu",
			(unsigned long long)job->transfer.acked);
		post(job, PXE__EVENT_KIND__EVENT_TFTP_START, remark);
	} else {
		post(job, PXE__EVENT_KIND__EVENT_TFTP_START, remark_on(job, remark, sizeof remark));
	}
}

/* A transfer without progress times out, so one that still sends blocks is advancing. */
static void report_progress(struct tftp_job *job)
{
	const uint64_t due = (uv_now(job->table->loop) - job->started_ms) / PROGRESS_MS;

	if (due > job->progress_reports)
		post(job, PXE__EVENT_KIND__EVENT_PROGRESS, NULL);
	job->progress_reports = due;
}

void tftp_job_apply(struct tftp_job *job, struct tftp_transfer_effects effects)
{
	if (effects.first_block > 0 && !job->announced && !job->transfer.resuming)
		announce(job);
	if (effects.first_block > 0)
		report_progress(job);
	if (effects.end == TFTP_TRANSFER_RUNNING)
		tell_if_due(job); /* before the client hears of it, as far as threads allow */
	int status = job_send(job, &effects);
	if (effects.end == TFTP_TRANSFER_RUNNING && status == -ECONNREFUSED)
		effects = tftp_transfer_on_gone(&job->transfer);
	if (effects.end != TFTP_TRANSFER_RUNNING) {
		job_finish(job, effects.end);
	} else if (status == -EFAULT) { /* a part of the file is damaged or unreadable */
		if (job->file->mapped && job->table->suspect != NULL)
			job->table->suspect(job->table->source, job->file->sha256);
		send_error(job, "the server cannot read the file");
		tftp_job_fail(job, "cannot read the file");
	} else {
		job_arm(job); /* other errors are losses, and repaired as such */
	}
}

/* How much of the file may be sent now. 0, or negative errno: no more will come. */
static int job_ready(struct tftp_job *job, uint64_t *ret_bytes)
{
	uint64_t ready;
	int status = tftp_file_ready(job->file, &ready);
	if (status == 0 && can_be_told(job)) {
		uint64_t reach = blocks_in_reach(job) * job->transfer.blksize;
		ready = ready < reach ? ready : reach;
	}
	*ret_bytes = ready;
	return status;
}

/* What can be sent by now and could not before goes out: the file is still arriving, or the other
 * nodes have heard. The job may be closed afterwards. */
static void job_refresh(struct tftp_job *job)
{
	uint64_t ready;
	if (job->is_first_held || (job->file->relay == NULL && !can_be_told(job)))
		return;
	int status = job_ready(job, &ready);
	if (status != 0) {
		send_error(job, "the server cannot fetch the file from another node");
		tftp_job_fail(job, "cannot fetch the file from another node");
		return;
	}
	struct tftp_transfer_effects effects =
		tftp_transfer_on_ready(&job->transfer, ready, clock_now_us());
	if (effects.first_block > 0)
		tftp_job_apply(job, effects);
}

/* A client that has our answer is bound to this port: if the node died before another one knew of
 * it, nobody could go on. What has no answer yet is asked again, of whoever has the address then.
 * Others answer within a few ms; one that does not must not keep anybody from booting. */
static bool holds_first(struct tftp_job *job)
{
	uint64_t now_ms = uv_now(job->table->loop);
	uint64_t heard = atomic_load_explicit(&job->table->peers->heard, memory_order_relaxed);
	if (!job->is_told || heard >= job->told.number || now_ms >= job->first_until_ms)
		return false;
	(void)tftp_peers_flush(job->table->peers, now_ms);
	uv_timer_start(&job->timer, on_timer, 1, 0);
	return true;
}

static void on_timer(uv_timer_t *timer)
{
	struct tftp_job *job = timer->data;
	if (job->is_first_held) {
		if (holds_first(job))
			return;
		job->is_first_held = false;
		job->timer_due_ms = 0;
		tftp_job_apply(job, tftp_transfer_start(&job->transfer, clock_now_us()));
		return;
	}
	job_refresh(job);
	if (job->ended)
		return;
	uint64_t now = clock_now_us();
	if (now >= job->transfer.deadline_us) {
		tftp_job_apply(job, tftp_transfer_on_timer(&job->transfer, now));
	} else {
		tell_if_due(job);
		job_arm(job);
	}
}

static void on_packet(struct tftp_job *job, const uint8_t *bytes, size_t size)
{
	struct tftp_counts *counts = job->table->counts;
	struct tftp_packet packet;
	enum tftp_reason reason = tftp_decode(bytes, size, &packet);
	job_refresh(job);
	if (job->ended)
		return;
	if (reason != TFTP_OK)
		tftp_count_add(counts, TFTP_COUNT_MALFORMED + (unsigned)reason, 1);
	else if (packet.opcode == TFTP_ACK)
		tftp_job_apply(
			job, tftp_transfer_on_ack(&job->transfer, packet.block, clock_now_us()));
	else if (packet.opcode == TFTP_ERROR)
		tftp_job_apply(job, tftp_transfer_on_error(&job->transfer));
	else if (packet.opcode == TFTP_RRQ && job->table->single_port != 0)
		/* Its client asks anew, and the kernel gave the packet to the socket that is its by now. */
		job->table->on_request(job->table->server, &job->handover, bytes, size);
	else
		tftp_count_add(counts, TFTP_COUNT_STRAYS, 1);
}

/* Without windows one packet is all that can be there, so the read that would find nothing is
 * spared. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct tftp_job *job = poll->data;
	uint8_t bytes[TFTP_REQUEST_MAX_BYTES];
	(void)events;
	/* A closed port, and whatever else a router reports, shows as an error of recv(), once.
	 * libuv has stopped listening because of it. */
	if (status < 0)
		uv_poll_start(&job->poll, UV_READABLE, on_readable);
	int reads = job->transfer.windowsize > 1 ? READS_PER_TURN : 1;
	while (reads-- > 0 && !job->ended) {
		ssize_t size = recv(job->socket.fd, bytes, sizeof bytes, 0);
		if (size >= 0)
			on_packet(job, bytes, (size_t)size);
		else if (errno == ECONNREFUSED)
			tftp_job_apply(job, tftp_transfer_on_gone(&job->transfer));
		else if (errno != EINTR)
			return;
	}
}

static void job_insert(struct tftp_job_table *table, struct tftp_job *job)
{
	LIST_INSERT_HEAD(tftp_job_bucket(table, job->handover.client_ip), job, in_bucket);
	TAILQ_INSERT_TAIL(&table->unanswered, job, in_unanswered);
	job->queued = true;
	table->active++;
	publish_active(table);
	tftp_count_add(table->counts, TFTP_COUNT_STARTED, 1);
}

struct tftp_job *tftp_job_new(struct tftp_job_table *table, const struct tftp_handover *handover,
	struct tftp_file *file, int *ret_status)
{
	union net_address local =
		tftp_socket_address(handover->local_ip, handover->local_port, handover->scope);
	union net_address client =
		tftp_socket_address(handover->client_ip, handover->client_port, handover->scope);
	struct tftp_job *job = calloc(1, sizeof *job);
	bool shared = handover->local_port != 0 && handover->local_port == table->single_port;
	socklen_t local_bytes = sizeof local;
	int status = -ENOMEM;
	if (job != NULL) {
		job->socket.fd = -1;
		status = tftp_socket_open(&local, &client, shared, &job->socket);
	}
	if (status == 0)
		status = uv_poll_init(table->loop, &job->poll, job->socket.fd);
	if (status < 0) {
		if (job != NULL && job->socket.fd >= 0)
			close(job->socket.fd);
		free(job);
		tftp_file_release(&table->files, file);
		*ret_status = status;
		return NULL;
	}
	uv_timer_init(table->loop, &job->timer);
	job->poll.data = job->timer.data = job;
	job->table = table;
	job->file = file;
	job->handover = *handover;
	job->handover.text = handover->is_blob ? NULL : file->data;
	if (getsockname(job->socket.fd, &local.any, &local_bytes) == 0)
		job->handover.local_port = net_address_port(&local.any);
	job->started_ms = uv_now(table->loop);
	job_insert(table, job);
	if (tftp_peers_is_held(table->peers, handover->local_ip))
		set_service(job);
	uv_poll_start(&job->poll, UV_READABLE, on_readable);
	return job;
}

void tftp_job_begin(struct tftp_job *job)
{
	uint64_t ready = 0;
	(void)job_ready(job, &ready); /* what failed ends at the first timer */
	tftp_transfer_set_ready(&job->transfer, ready);
	if (!job->adopted) {
		tell_if_due(job);
		job->first_until_ms = clock_now_us() / 1000 + TFTP_JOB_FIRST_MS;
		job->is_first_held = holds_first(job);
	}
	if (!job->is_first_held)
		tftp_job_apply(job, tftp_transfer_start(&job->transfer, clock_now_us()));
}

/* ---- service addresses */

void tftp_job_serve_address(struct tftp_job_table *table, ipaddr local_ip)
{
	for (unsigned i = 0; i < TFTP_JOB_BUCKETS; i++) {
		for (struct tftp_job *job = LIST_FIRST(&table->bucket[i]); job != NULL;
			job = LIST_NEXT(job, in_bucket)) {
			if (job->handover.local_ip != local_ip || job->service)
				continue;
			set_service(job);
			tell_if_due(job);
		}
	}
}

void tftp_job_leave_address(struct tftp_job_table *table, ipaddr local_ip)
{
	for (unsigned i = 0; i < TFTP_JOB_BUCKETS; i++) {
		struct tftp_job *next;
		for (struct tftp_job *job = LIST_FIRST(&table->bucket[i]); job != NULL;
			job = next) {
			next = LIST_NEXT(job, in_bucket);
			if (job->handover.local_ip != local_ip || !job->service)
				continue;
			if (can_be_told(job))
				tell(job);
			tftp_count_add(table->counts, TFTP_COUNT_LEFT, 1);
			job_drop(job);
		}
	}
}

void tftp_job_end_all(struct tftp_job_table *table)
{
	for (unsigned i = 0; i < TFTP_JOB_BUCKETS; i++)
		while (!LIST_EMPTY(&table->bucket[i]))
			job_drop(LIST_FIRST(&table->bucket[i]));
	assert(table->active == 0);
}

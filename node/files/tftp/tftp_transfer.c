#include "node/files/tftp/tftp_transfer.h"

#include "proto/base/array.h"

#include <assert.h>
#include <sys/param.h>

/* The only one that changes the state of a transfer: along the edges that tftp_transfer.h draws. */
static void move_to(struct tftp_transfer *transfer, enum tftp_transfer_state state)
{
	static const unsigned edges[] = {
		[TFTP_TRANSFER_OFFERED] = 1u << TFTP_TRANSFER_SENDING | 1u << TFTP_TRANSFER_ENDED,
		[TFTP_TRANSFER_SENDING] = 1u << TFTP_TRANSFER_ENDED,
		[TFTP_TRANSFER_ENDED] = 0,
	};
	assert((edges[transfer->state] & 1u << state) != 0);
	transfer->state = state;
}

/* Take over what was agreed; everything else starts from zero. is_offered: by an OACK. */
static void prepare(struct tftp_transfer *transfer, const struct tftp_options *agreed,
	uint64_t file_bytes, bool is_offered)
{
	unsigned present = agreed->present;
	*transfer = (struct tftp_transfer){
		.state = is_offered ? TFTP_TRANSFER_OFFERED : TFTP_TRANSFER_SENDING,
		.agreed = *agreed,
		.blksize = present & TFTP_HAS_BLKSIZE ? agreed->blksize : TFTP_BLKSIZE_DEFAULT,
		.windowsize = present & TFTP_HAS_WINDOWSIZE ? agreed->windowsize : 1,
		.file_bytes = file_bytes,
		.rto_us = TFTP_TRANSFER_RTO_FIRST_US,
		.rto_max_us = TFTP_TRANSFER_RTO_MAX_US,
	};
	if (present & TFTP_HAS_TIMEOUT && agreed->timeout * 1000000 < TFTP_TRANSFER_RTO_MAX_US)
		transfer->rto_max_us = agreed->timeout * 1000000;
	assert(transfer->blksize >= TFTP_BLKSIZE_MIN && transfer->windowsize >= 1);
	transfer->block_count = transfer->ready_blocks = file_bytes / transfer->blksize + 1;
}

void tftp_transfer_init(struct tftp_transfer *transfer, const struct tftp_options *asked,
	uint64_t file_bytes, const struct tftp_transfer_limits *limits)
{
	assert(limits->blksize_max >= TFTP_BLKSIZE_MIN && limits->windowsize_max >= 1);
	struct tftp_options agreed = *asked;
	agreed.blksize = MIN(asked->blksize, limits->blksize_max);
	agreed.windowsize = MIN(asked->windowsize, limits->windowsize_max);
	agreed.tsize = file_bytes;
	prepare(transfer, &agreed, file_bytes, agreed.present != 0);
}

void tftp_transfer_resume(struct tftp_transfer *transfer, const struct tftp_options *agreed,
	uint64_t file_bytes, const struct tftp_transfer_place *place)
{
	prepare(transfer, agreed, file_bytes, place->offered);
	assert(place->acked < transfer->block_count && place->share >= 1);
	assert(!place->offered || (place->acked == 0 && agreed->present != 0));
	transfer->acked = transfer->sent = place->acked;
	transfer->sweep = place->acked + 1;
	transfer->sweep_share = place->share;
	transfer->reach =
		MIN(place->acked + TFTP_TRANSFER_RESUME_BLOCKS - 1, transfer->block_count);
	transfer->resuming = true;
}

static struct tftp_transfer_effects nothing(void)
{
	return (struct tftp_transfer_effects){.end = TFTP_TRANSFER_RUNNING};
}

/* Wait for an answer to what leaves now. */
static void arm(struct tftp_transfer *transfer, uint64_t now_us)
{
	transfer->window_sent_us = now_us;
	transfer->deadline_us = now_us + transfer->rto_us;
}

/* The client waits for blocks that are not ready. */
static bool is_starved(const struct tftp_transfer *transfer)
{
	return transfer->state == TFTP_TRANSFER_SENDING &&
	       transfer->sent >= transfer->ready_blocks &&
	       transfer->sent < transfer->acked + transfer->windowsize &&
	       transfer->sent < transfer->block_count;
}

/* Blocks from `first` to the end of the window behind `acked`; perhaps none. */
static struct tftp_transfer_effects send_from(
	struct tftp_transfer *transfer, uint64_t first, uint64_t now_us)
{
	uint64_t last = MIN(transfer->acked + transfer->windowsize, transfer->ready_blocks);
	if (first > last) {
		transfer->deadline_us = now_us + (is_starved(transfer) ? TFTP_TRANSFER_STARVED_US
								       : transfer->rto_us);
		return nothing();
	}
	transfer->window_resent = transfer->sent >= first;
	if (transfer->window_resent) {
		transfer->recover = MIN(last, transfer->sent);
		transfer->resent_blocks += transfer->recover - first + 1;
	}
	transfer->sent = MAX(transfer->sent, last);
	transfer->window_end = last;
	arm(transfer, now_us);
	return (struct tftp_transfer_effects){.first_block = first, .last_block = last};
}

/* The window behind `acked`, new or again. */
static struct tftp_transfer_effects send_window(struct tftp_transfer *transfer, uint64_t now_us)
{
	return send_from(transfer, transfer->acked + 1, now_us);
}

static uint32_t double_rto(const struct tftp_transfer *transfer)
{
	return (uint32_t)MIN((uint64_t)transfer->rto_us * 2, transfer->rto_max_us);
}

/* ---- the sweep: to find a client that was taken over */

/* The last block that a sweep may send without moving the client up to the next rollover. */
static uint64_t sweep_limit(const struct tftp_transfer *transfer)
{
	uint64_t rollover = ((transfer->acked + 1) / 65536 + 1) * 65536;
	return transfer->block_count < rollover ? transfer->block_count : rollover - 2;
}

/* A client that has answered has only what was sent to it, so its sweep can stop at the limit. */
static uint64_t sweep_end(const struct tftp_transfer *transfer)
{
	return MIN(transfer->acked + TFTP_TRANSFER_SWEEP_BLOCKS + transfer->windowsize,
		transfer->found ? sweep_limit(transfer) : transfer->block_count);
}

static uint64_t window_last(const struct tftp_transfer *transfer)
{
	return MIN(transfer->acked + transfer->windowsize, transfer->block_count);
}

static uint64_t sweep_step_blocks(const struct tftp_transfer *transfer)
{
	uint64_t blocks = TFTP_TRANSFER_SWEEP_BYTES / transfer->blksize;
	uint64_t room = MAX(transfer->windowsize, TFTP_TRANSFER_SWEEP_STEP);
	if (blocks == 0 || transfer->sweep == transfer->acked + 1)
		return transfer->windowsize;
	return MIN(blocks, room);
}

/* Could the client wait for a block on the other side of a rollover than one of the sweep? iPXE
 * takes an old block for one that is 65536 further then, or a later one for one of the beginning.
 */
static bool sweep_may_be_misread(const struct tftp_transfer *transfer)
{
	uint64_t end = sweep_end(transfer);
	uint64_t reach = MAX(transfer->reach, end);
	uint64_t awaited = MIN(reach + 1, transfer->block_count);
	return (transfer->acked + 1) / 65536 != awaited / 65536;
}

/* Some clients, such as atftp, ignore blocks that they do not expect, but restart their timer for each.
 * The longest pause therefore exceeds the client's time-out, so that it repeats its ACK. */
static uint32_t sweep_pause_us(const struct tftp_transfer *transfer)
{
	return transfer->rto_us < transfer->rto_max_us ? transfer->rto_us
						       : transfer->rto_max_us / 2 * 3;
}

/* A window first: it is all that the client lacks if it has not got any further. What could be
 * misread stays here: the client speaks first, or is silent for good. */
static struct tftp_transfer_effects sweep_step(struct tftp_transfer *transfer, uint64_t now_us)
{
	uint64_t first = transfer->sweep, end = sweep_end(transfer);
	if (!transfer->found && transfer->sweeps >= TFTP_TRANSFER_SWEEPS)
		end = MIN(transfer->acked + transfer->windowsize, end);
	if (sweep_may_be_misread(transfer)) {
		transfer->deadline_us = transfer->progress_us + TFTP_TRANSFER_SILENCE_US;
		return nothing();
	}
	if (first > end) {
		transfer->sweep = transfer->acked + 1;
		transfer->sweeps++;
		transfer->rto_us = double_rto(transfer);
		transfer->deadline_us = now_us + sweep_pause_us(transfer);
		return nothing();
	}
	uint64_t last =
		MIN(MIN(first + sweep_step_blocks(transfer) - 1, end), transfer->ready_blocks);
	if (first > last) {
		transfer->deadline_us = now_us + TFTP_TRANSFER_STARVED_US;
		return nothing();
	}
	transfer->sweep = last + 1;
	transfer->sent = MAX(transfer->sent, last);
	uint64_t step_us =
		(last - first + 1) * transfer->blksize * 1000000 / TFTP_TRANSFER_SWEEP_BYTES_PER_S;
	transfer->window_sent_us = now_us;
	transfer->deadline_us = now_us + (step_us + 500) * transfer->sweep_share;
	return (struct tftp_transfer_effects){.first_block = first, .last_block = last};
}

/* Can what arrives now be an answer to what was sent last? */
static bool is_answer(const struct tftp_transfer *transfer, uint64_t now_us)
{
	return !transfer->measured || now_us - transfer->window_sent_us >= transfer->srtt8 / 16;
}

static struct tftp_transfer_effects finish(
	struct tftp_transfer *transfer, enum tftp_transfer_end end)
{
	move_to(transfer, TFTP_TRANSFER_ENDED);
	return (struct tftp_transfer_effects){.end = end};
}

/* What the measurements make of the retransmission time (RFC 6298 §2). */
static uint32_t rto_measured(const struct tftp_transfer *transfer)
{
	uint32_t rto = transfer->srtt8 / 8 + transfer->rttvar4;
	rto = MAX(rto, TFTP_TRANSFER_RTO_MIN_US);
	return rto < transfer->rto_max_us ? rto : transfer->rto_max_us;
}

/* Karn's rule: what was sent twice is not measured. */
static void measure(struct tftp_transfer *transfer, uint64_t now_us)
{
	if (transfer->window_resent)
		return;
	uint32_t sample =
		(uint32_t)MIN(now_us - transfer->window_sent_us, TFTP_TRANSFER_RTO_MAX_US);
	if (!transfer->measured) {
		transfer->measured = true;
		transfer->srtt8 = sample * 8;
		transfer->rttvar4 = sample * 2;
	} else {
		uint32_t srtt = transfer->srtt8 / 8;
		uint32_t deviation = sample > srtt ? sample - srtt : srtt - sample;
		transfer->rttvar4 = transfer->rttvar4 - transfer->rttvar4 / 4 + deviation;
		transfer->srtt8 = transfer->srtt8 - srtt + sample;
	}
	transfer->rto_us = rto_measured(transfer);
}

/* Progress that cannot be measured halves the time that silence has doubled: on a lossy wire hardly
 * anything can be measured, and it must not wait ever longer; of a client that became slow, one
 * block in two goes out twice. */
static void relax(struct tftp_transfer *transfer)
{
	if (!transfer->measured)
		return;
	uint32_t floor_us = rto_measured(transfer);
	transfer->rto_us = transfer->rto_us / 2 > floor_us ? transfer->rto_us / 2 : floor_us;
}

void tftp_transfer_set_ready(struct tftp_transfer *transfer, uint64_t bytes)
{
	assert(bytes <= transfer->file_bytes);
	transfer->ready_blocks =
		bytes == transfer->file_bytes ? transfer->block_count : bytes / transfer->blksize;
}

struct tftp_transfer_effects tftp_transfer_on_ready(
	struct tftp_transfer *transfer, uint64_t bytes, uint64_t now_us)
{
	bool starved = is_starved(transfer);
	if (transfer->state == TFTP_TRANSFER_ENDED)
		return nothing();
	tftp_transfer_set_ready(transfer, bytes);
	if (transfer->resuming || !starved || transfer->sent >= transfer->ready_blocks)
		return nothing();
	transfer->progress_us = now_us;
	return send_from(transfer, transfer->sent + 1, now_us);
}

struct tftp_transfer_effects tftp_transfer_start(struct tftp_transfer *transfer, uint64_t now_us)
{
	assert(transfer->state != TFTP_TRANSFER_ENDED);
	transfer->progress_us = now_us;
	if (transfer->state == TFTP_TRANSFER_SENDING)
		return transfer->resuming ? sweep_step(transfer, now_us)
					  : send_window(transfer, now_us);
	arm(transfer, now_us);
	return (struct tftp_transfer_effects){.send_oack = true};
}

/* `acked` once more. Without windows it means nothing; with them, that the first block of the
 * window was lost. */
static struct tftp_transfer_effects repeated(struct tftp_transfer *transfer, uint64_t now_us)
{
	if (transfer->windowsize == 1 || transfer->repeat_answered || !is_answer(transfer, now_us))
		return nothing();
	transfer->repeat_answered = true;
	return send_window(transfer, now_us);
}

/* The first word of a client that was taken over: its place, ahead of ours or the same. */
static struct tftp_transfer_effects resumed(
	struct tftp_transfer *transfer, uint64_t ahead, uint64_t now_us)
{
	if (ahead >= TFTP_TRANSFER_RESUME_BLOCKS || ahead > transfer->block_count - transfer->acked)
		return nothing();
	transfer->resuming = false;
	transfer->rto_us = TFTP_TRANSFER_RTO_FIRST_US;
	transfer->acked += ahead;
	transfer->found = true;
	transfer->sent = MAX(transfer->sent, transfer->acked);
	transfer->progress_us = now_us;
	transfer->repeat_answered =
		true; /* each old block that it got brings forth one more of the same */
	if (transfer->acked == transfer->block_count)
		return finish(transfer, TFTP_TRANSFER_DONE);
	return send_window(transfer, now_us);
}

static struct tftp_transfer_effects accepted(
	struct tftp_transfer *transfer, uint16_t block, uint64_t now_us)
{
	if (block != 0 && transfer->resuming) {
		struct tftp_transfer_effects effects = resumed(transfer, block, now_us);
		if (!transfer->resuming && transfer->state != TFTP_TRANSFER_ENDED)
			move_to(transfer, TFTP_TRANSFER_SENDING);
		return effects;
	}
	if (block != 0)
		return nothing();
	transfer->resuming = false;
	measure(transfer, now_us);
	move_to(transfer, TFTP_TRANSFER_SENDING);
	transfer->progress_us = now_us;
	/* An ACK 0 that comes twice tells nothing about block 1. */
	transfer->repeat_answered = true;
	return send_window(transfer, now_us);
}

/* `acked` has moved, and not to the end of what is under way: the block behind it was lost, or
 * overtaken. */
static struct tftp_transfer_effects advanced_inside(struct tftp_transfer *transfer, uint64_t now_us)
{
	bool stale = transfer->acked < transfer->recover || !is_answer(transfer, now_us);
	/* Blocks behind the gap bring forth more of the same ACK; none of them is news once it was
	 * heeded. */
	transfer->repeat_answered = !stale;
	/* Not after `sent`: a sweep may have left that far beyond the window. */
	if (stale && transfer->window_end > transfer->acked)
		return send_from(transfer, transfer->window_end + 1, now_us);
	return send_window(transfer, now_us);
}

struct tftp_transfer_effects tftp_transfer_on_ack(
	struct tftp_transfer *transfer, uint16_t block, uint64_t now_us)
{
	if (transfer->state == TFTP_TRANSFER_ENDED)
		return nothing();
	if (transfer->state == TFTP_TRANSFER_OFFERED)
		return accepted(transfer, block, now_us);

	uint64_t under_way = transfer->sent - transfer->acked;
	uint64_t ahead = (uint16_t)(block - (uint16_t)transfer->acked);
	if (transfer->resuming)
		return resumed(transfer, ahead, now_us);
	if (ahead == 0)
		return repeated(transfer, now_us);
	if (ahead > under_way) /* an old ACK that came late, or nonsense */
		return nothing();
	bool whole = ahead == under_way;
	if (whole && !transfer->window_resent)
		measure(transfer, now_us);
	else
		relax(transfer);
	transfer->acked += ahead;
	transfer->progress_us = now_us;
	if (transfer->acked == transfer->block_count)
		return finish(transfer, TFTP_TRANSFER_DONE);
	if (!whole)
		return advanced_inside(transfer, now_us);
	/* The ACK of a window that went out twice may come twice: to answer both would send every
	 * later window twice. */
	transfer->repeat_answered = transfer->window_resent;
	return send_window(transfer, now_us);
}

/* What was sent last, once more. */
static struct tftp_transfer_effects send_again(struct tftp_transfer *transfer, uint64_t now_us)
{
	/* A sweep may have moved the client further than its last ACK that arrived. No sweep passes
	 * the limit, so a window that does is retransmitted as in any other transfer. */
	if (!transfer->resuming && transfer->found &&
		window_last(transfer) <= sweep_limit(transfer)) {
		transfer->resuming = true;
		transfer->sweeps = 0;
		transfer->sweep = transfer->acked + 1;
		transfer->reach = transfer->sent;
	}
	if (transfer->state == TFTP_TRANSFER_SENDING && transfer->resuming)
		return sweep_step(transfer, now_us);
	if (transfer->state == TFTP_TRANSFER_SENDING)
		return send_window(transfer, now_us);
	transfer->window_resent = true;
	arm(transfer, now_us);
	return (struct tftp_transfer_effects){.send_oack = true};
}

struct tftp_transfer_effects tftp_transfer_on_request(
	struct tftp_transfer *transfer, uint64_t now_us)
{
	bool answered = transfer->state == TFTP_TRANSFER_SENDING &&
			(transfer->acked > 0 || transfer->agreed.present != 0);
	if (transfer->state == TFTP_TRANSFER_ENDED || answered)
		return nothing();
	return send_again(transfer, now_us);
}

struct tftp_transfer_effects tftp_transfer_on_error(struct tftp_transfer *transfer)
{
	if (transfer->state == TFTP_TRANSFER_ENDED)
		return nothing();
	if (transfer->state == TFTP_TRANSFER_OFFERED)
		return finish(transfer, TFTP_TRANSFER_PROBED);
	return finish(transfer, TFTP_TRANSFER_CLIENT_ERROR);
}

/* The result if nothing more comes from the client. `failure` is the result if it lacks blocks. */
static enum tftp_transfer_end end_without_ack(
	const struct tftp_transfer *transfer, enum tftp_transfer_end failure)
{
	if (transfer->state == TFTP_TRANSFER_OFFERED)
		return TFTP_TRANSFER_PROBED;
	/* Only the last ACK is missing. Blocks that a sweep sent beyond the window prove nothing. */
	if (transfer->sent == transfer->block_count &&
		window_last(transfer) == transfer->block_count)
		return TFTP_TRANSFER_UNCONFIRMED;
	if (transfer->resuming && !transfer->found && sweep_end(transfer) == transfer->block_count)
		return TFTP_TRANSFER_UNKNOWN;
	return failure;
}

struct tftp_transfer_effects tftp_transfer_on_gone(struct tftp_transfer *transfer)
{
	if (transfer->state == TFTP_TRANSFER_ENDED)
		return nothing();
	return finish(transfer, end_without_ack(transfer, TFTP_TRANSFER_GONE));
}

static struct tftp_transfer_effects give_up(struct tftp_transfer *transfer)
{
	struct tftp_transfer_effects effects =
		finish(transfer, end_without_ack(transfer, TFTP_TRANSFER_SILENT));
	effects.send_error = effects.end == TFTP_TRANSFER_SILENT;
	return effects;
}

struct tftp_transfer_effects tftp_transfer_on_timer(struct tftp_transfer *transfer, uint64_t now_us)
{
	if (transfer->state == TFTP_TRANSFER_ENDED || now_us < transfer->deadline_us)
		return nothing();
	if (!transfer->resuming && is_starved(transfer)) {
		transfer->progress_us = now_us;
		transfer->deadline_us = now_us + TFTP_TRANSFER_STARVED_US;
		return nothing();
	}
	uint32_t patience_us = transfer->state == TFTP_TRANSFER_OFFERED ? TFTP_TRANSFER_OFFER_US
									: TFTP_TRANSFER_SILENCE_US;
	if (now_us - transfer->progress_us >= patience_us)
		return give_up(transfer);
	if (!transfer->resuming || transfer->state == TFTP_TRANSFER_OFFERED)
		transfer->rto_us = double_rto(transfer);
	/* After a silence a repeated ACK is news again: it may be the only thing that comes back.
	 */
	transfer->repeat_answered = false;
	return send_again(transfer, now_us);
}

uint64_t tftp_transfer_block_offset(const struct tftp_transfer *transfer, uint64_t block)
{
	assert(block >= 1 && block <= transfer->block_count);
	return (block - 1) * transfer->blksize;
}

uint32_t tftp_transfer_block_bytes(const struct tftp_transfer *transfer, uint64_t block)
{
	uint64_t left = transfer->file_bytes - tftp_transfer_block_offset(transfer, block);
	return (uint32_t)MIN(left, transfer->blksize);
}

const char *tftp_transfer_end_name(enum tftp_transfer_end end)
{
	static const char *const names[] = {
		[TFTP_TRANSFER_RUNNING] = "running",
		[TFTP_TRANSFER_DONE] = "done",
		[TFTP_TRANSFER_UNCONFIRMED] = "done, last acknowledgement missing",
		[TFTP_TRANSFER_UNKNOWN] = "no response since the takeover",
		[TFTP_TRANSFER_PROBED] = "size query only",
		[TFTP_TRANSFER_CLIENT_ERROR] = "stopped by the client",
		[TFTP_TRANSFER_GONE] = "the client closed its port",
		[TFTP_TRANSFER_SILENT] = "the client did not respond",
	};
	assert((unsigned)end < ARRAY_COUNT(names));
	return names[end];
}

/* One transfer, its client and the network between them, in simulated time. */
#ifndef TESTS_UNIT_TFTP_WORLD_H
#define TESTS_UNIT_TFTP_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/files/tftp/tftp_transfer.h"

#define QUEUE_MAX 8192
#define NEVER     UINT64_MAX

enum kind { TO_CLIENT_OACK, TO_CLIENT_DATA, TO_CLIENT_ERROR, TO_SERVER_ACK };

struct flight {
	uint64_t at_us;
	uint64_t order;
	enum kind kind;
	uint16_t block;
	uint64_t offset; /* DATA: what it carries */
	uint32_t bytes;
};

/* One transfer, its client and the wire between them. */
struct world {
	struct tftp_transfer transfer;
	enum tftp_transfer_end end;
	bool told_error;
	uint64_t now_us;

	struct flight queue[QUEUE_MAX];
	unsigned queued;
	uint64_t packets; /* put on the wire, both ways */
	uint64_t data_sent;

	/* faults */
	uint64_t lose_packet; /* this one, from 0 */
	bool duplicate_all;
	unsigned loss_percent, reorder_percent;
	unsigned seed;

	/* the client, as RFC 7440 §4 has it */
	uint32_t blksize, windowsize;
	uint64_t received_bytes;
	uint64_t received_blocks;
	uint32_t in_window;
	bool gap_told, finished;
	/* Answers every old block, not only the last: what fed the Sorcerer's Apprentice. */
	bool acks_duplicates;
	bool patient;                                /* says nothing of its own accord */
	uint64_t first_word_us;                      /* its first ACK */
	uint64_t acks, lose_acks_from, lose_acks_to; /* by number, from 0 */
	uint64_t late_us;  /* the ACKs before the lost ones take this much longer */
	uint64_t pause_us; /* after the last lost ACK, the client drops all packets for this long */
	uint64_t paused_until_us;
	uint64_t client_deadline_us;
	/* The last ACK it sends is this one; for "the last ACK is never sent". */
	uint64_t last_ack_block;
};

static inline unsigned chance(struct world *w)
{
	w->seed = w->seed * 1103515245u + 12345u;
	return (w->seed >> 16) % 100;
}

static inline void put(struct world *w, struct flight flight)
{
	uint64_t number = w->packets++;
	unsigned copies = w->duplicate_all ? 2 : 1;
	if (number == w->lose_packet || (w->loss_percent > 0 && chance(w) < w->loss_percent))
		return;
	for (unsigned i = 0; i < copies; i++) {
		assert_true(w->queued < QUEUE_MAX);
		flight.at_us = w->now_us + 1000;
		if (flight.kind == TO_SERVER_ACK && w->acks <= w->lose_acks_from)
			flight.at_us += w->late_us;
		if (w->reorder_percent > 0 && chance(w) < w->reorder_percent)
			flight.at_us += 1000 + 1000 * (chance(w) % 5);
		flight.order = number;
		w->queue[w->queued++] = flight;
	}
}

static inline void apply(struct world *w, struct tftp_transfer_effects effects)
{
	const struct tftp_transfer *t = &w->transfer;
	if (effects.send_oack)
		put(w, (struct flight){.kind = TO_CLIENT_OACK});
	if (effects.first_block > 0) {
		assert_true(effects.first_block <= effects.last_block);
		assert_true(effects.last_block <= t->block_count);
		uint64_t sweep = TFTP_TRANSFER_SWEEP_BYTES / t->blksize;
		assert_true(effects.last_block - effects.first_block <
			    (t->resuming && sweep > t->windowsize ? sweep : t->windowsize));
	}
	for (uint64_t block = effects.first_block; block > 0 && block <= effects.last_block;
		block++) {
		w->data_sent++;
		/* iPXE reads every number in the round that it is in itself. */
		if (t->resuming && !w->finished)
			assert_true(block / 65536 == (w->received_blocks + 1) / 65536);
		put(w, (struct flight){.kind = TO_CLIENT_DATA,
			       .block = (uint16_t)block,
			       .offset = tftp_transfer_block_offset(t, block),
			       .bytes = tftp_transfer_block_bytes(t, block)});
	}
	w->told_error |= effects.send_error;
	if (effects.end != TFTP_TRANSFER_RUNNING) {
		assert_int_equal(w->end, TFTP_TRANSFER_RUNNING); /* ends once */
		w->end = effects.end;
	}
}

static inline void client_ack(struct world *w)
{
	w->in_window = 0;
	if (w->first_word_us == 0)
		w->first_word_us = w->now_us;
	uint64_t number = w->acks++;
	if (w->acks == w->lose_acks_to)
		w->paused_until_us = w->now_us + w->pause_us;
	if (number >= w->lose_acks_from && number < w->lose_acks_to)
		return;
	if (w->finished && w->last_ack_block == 0)
		return;
	put(w, (struct flight){.kind = TO_SERVER_ACK, .block = (uint16_t)w->received_blocks});
}

static inline void client_data(struct world *w, const struct flight *flight)
{
	uint16_t ahead = (uint16_t)(flight->block - (uint16_t)w->received_blocks);
	if (ahead == 1 && !w->finished) {
		assert_true(
			flight->offset == w->received_bytes); /* the very bytes that come next */
		w->received_bytes += flight->bytes;
		w->received_blocks++;
		w->gap_told = false;
		w->finished = flight->bytes < w->blksize;
		if (++w->in_window >= w->windowsize || w->finished)
			client_ack(w);
	} else if (ahead != 0 && ahead < 0x8000) {
		if (!w->gap_told)
			client_ack(w);
		w->gap_told = true;
	} else if (ahead == 0 || w->acks_duplicates) {
		client_ack(w); /* the last block again: our ACK was lost */
	}
}

static inline void deliver(struct world *w, const struct flight *flight)
{
	if (flight->kind != TO_SERVER_ACK && w->now_us < w->paused_until_us)
		return;
	w->client_deadline_us = w->now_us + 1000 * 1000;
	switch (flight->kind) {
	case TO_CLIENT_OACK: client_ack(w); break;
	case TO_CLIENT_DATA: client_data(w, flight); break;
	case TO_CLIENT_ERROR: break;
	case TO_SERVER_ACK:
		apply(w, tftp_transfer_on_ack(&w->transfer, flight->block, w->now_us));
		break;
	default: fail();
	}
}

/* The earliest in flight; in order of sending among those of one instant. */
static inline int earliest(const struct world *w)
{
	int found = -1;
	for (unsigned i = 0; i < w->queued; i++)
		if (found < 0 || w->queue[i].at_us < w->queue[found].at_us ||
			(w->queue[i].at_us == w->queue[found].at_us &&
				w->queue[i].order < w->queue[found].order))
			found = (int)i;
	return found;
}

/* Run until the transfer ended and nothing is in flight. */
static inline void run(struct world *w)
{
	apply(w, tftp_transfer_start(&w->transfer, w->now_us));
	w->client_deadline_us = w->now_us + 1000 * 1000;
	for (;;) {
		int i = earliest(w);
		uint64_t timer_us =
			w->end == TFTP_TRANSFER_RUNNING ? w->transfer.deadline_us : NEVER;
		uint64_t client_us = w->patient || w->finished || w->end != TFTP_TRANSFER_RUNNING
					     ? NEVER
					     : w->client_deadline_us;
		if (i < 0 && timer_us == NEVER)
			return;
		uint64_t next_us = timer_us < client_us ? timer_us : client_us;
		if (i >= 0 && w->queue[i].at_us <= next_us) {
			struct flight flight = w->queue[i];
			w->queue[i] = w->queue[--w->queued];
			w->now_us = flight.at_us;
			deliver(w, &flight);
		} else if (client_us < timer_us) {
			w->now_us = client_us;
			w->client_deadline_us += 1000 * 1000;
			if (w->received_blocks > 0)
				client_ack(w);
		} else {
			assert_true(timer_us >= w->now_us);
			w->now_us = timer_us;
			apply(w, tftp_transfer_on_timer(&w->transfer, timer_us));
		}
		assert_true(w->now_us < 10000ull * 1000 * 1000);
	}
}

static inline struct world *new_world(uint64_t file_bytes, uint32_t blksize, uint32_t windowsize)
{
	struct world *w = calloc(1, sizeof *w);
	assert_non_null(w);
	struct tftp_options asked = {0};
	static const struct tftp_transfer_limits limits = {1468, 64};
	if (blksize != 512)
		asked.present |= TFTP_HAS_BLKSIZE, asked.blksize = blksize;
	if (windowsize != 1)
		asked.present |= TFTP_HAS_WINDOWSIZE, asked.windowsize = windowsize;
	tftp_transfer_init(&w->transfer, &asked, file_bytes, &limits);
	w->blksize = blksize;
	w->windowsize = windowsize;
	w->lose_packet = NEVER;
	w->last_ack_block = 1;
	w->now_us = 5000 * 1000;
	return w;
}

static inline void expect_complete(const struct world *w, uint64_t file_bytes)
{
	assert_int_equal(w->end, TFTP_TRANSFER_DONE);
	assert_true(w->finished);
	assert_true(w->received_bytes == file_bytes);
	assert_true(w->received_blocks == file_bytes / w->blksize + 1);
	assert_false(w->told_error);
}

static const uint64_t sizes[] = {0, 1, 511, 512, 513, 1024, 2047, 2048, 2049, 12345};
static const uint32_t windows[] = {1, 2, 4, 16};

#endif

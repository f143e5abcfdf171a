/* The transfer machine against a modelled client and network in simulated time: every packet lost
 * in turn, doubled, reordered; rollover; silence; and ACKs that make no sense. */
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

static unsigned chance(struct world *w)
{
	w->seed = w->seed * 1103515245u + 12345u;
	return (w->seed >> 16) % 100;
}

static void put(struct world *w, struct flight flight)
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

static void apply(struct world *w, struct tftp_transfer_effects effects)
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

static void client_ack(struct world *w)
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

static void client_data(struct world *w, const struct flight *flight)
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

static void deliver(struct world *w, const struct flight *flight)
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
static int earliest(const struct world *w)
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
static void run(struct world *w)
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

static struct world *new_world(uint64_t file_bytes, uint32_t blksize, uint32_t windowsize)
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

static void expect_complete(const struct world *w, uint64_t file_bytes)
{
	assert_int_equal(w->end, TFTP_TRANSFER_DONE);
	assert_true(w->finished);
	assert_true(w->received_bytes == file_bytes);
	assert_true(w->received_blocks == file_bytes / w->blksize + 1);
	assert_false(w->told_error);
}

static const uint64_t sizes[] = {0, 1, 511, 512, 513, 1024, 2047, 2048, 2049, 12345};
static const uint32_t windows[] = {1, 2, 4, 16};

static void every_size_and_window_arrives_with_nothing_sent_twice(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		for (size_t j = 0; j < sizeof windows / sizeof windows[0]; j++) {
			struct world *w = new_world(sizes[i], 512, windows[j]);
			run(w);
			expect_complete(w, sizes[i]);
			assert_true(w->data_sent == w->received_blocks);
			assert_true(w->transfer.resent_blocks == 0);
			free(w);
		}
	}
}

/* Whichever one packet is lost, of either side: the file arrives, within a quarter of a second of
 * simulated time more at worst (the first time-out), and within some ten milliseconds once a round
 * trip is known. */
static void any_one_lost_packet_is_repaired_soon(void **state)
{
	(void)state;
	for (size_t j = 0; j < sizeof windows / sizeof windows[0]; j++) {
		struct world *clean = new_world(12345, 512, windows[j]);
		run(clean);
		for (uint64_t lost = 0; lost < clean->packets; lost++) {
			struct world *w = new_world(12345, 512, windows[j]);
			w->lose_packet = lost;
			run(w);
			expect_complete(w, 12345);
			uint64_t more_us = w->now_us - clean->now_us;
			assert_in_range(more_us, 0, lost < 2 ? 255000 : 40000);
			free(w);
		}
		free(clean);
	}
}

/* FIELD 55: the Sorcerer's Apprentice */
static void without_windows_doubled_packets_double_nothing(void **state)
{
	(void)state;
	for (int apprentice = 0; apprentice < 2; apprentice++) {
		struct world *w = new_world(50000, 512, 1);
		w->duplicate_all = true;
		w->acks_duplicates = apprentice != 0;
		run(w);
		expect_complete(w, 50000);
		assert_true(w->data_sent == w->received_blocks);
		free(w);
	}
}

/* FIELD 55 */
static void with_windows_doubled_packets_do_not_grow_to_a_storm(void **state)
{
	(void)state;
	for (int apprentice = 0; apprentice < 2; apprentice++) {
		struct world *w = new_world(200000, 512, 8);
		w->duplicate_all = true;
		w->acks_duplicates = apprentice != 0;
		run(w);
		expect_complete(w, 200000);
		assert_true(w->data_sent <= 2 * w->received_blocks);
		free(w);
	}
}

static void heavy_faults_delay_and_never_corrupt(void **state)
{
	(void)state;
	for (unsigned seed = 1; seed <= 200; seed++) {
		struct world *w = new_world(30000 + seed, 512, windows[seed % 4]);
		w->seed = seed;
		w->loss_percent = seed % 3 * 10;
		w->reorder_percent = 20;
		w->duplicate_all = seed % 5 == 0;
		w->acks_duplicates = seed % 7 == 0;
		run(w);
		assert_true(w->finished);
		assert_true(w->received_bytes == 30000 + seed);
		assert_true(w->end == TFTP_TRANSFER_DONE || w->end == TFTP_TRANSFER_UNCONFIRMED);
		free(w);
	}
}

/* FIELD 51 */
static void block_numbers_roll_over_to_zero(void **state)
{
	(void)state;
	for (uint32_t windowsize = 1; windowsize <= 16; windowsize += 15) {
		struct world *w = new_world(8 * 140000 + 3, 8, windowsize); /* past 65535 twice */
		w->loss_percent = 1;
		w->seed = 7;
		run(w);
		expect_complete(w, 8 * 140000 + 3);
		free(w);
	}
}

/* Taken over at `acked`, while the client is at `received`. */
static struct world *resumed_world(uint64_t file_bytes, uint32_t blksize, uint32_t windowsize,
	uint64_t acked, uint64_t received)
{
	struct world *w = new_world(0, blksize, windowsize);
	struct tftp_options agreed = {
		TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE, blksize, 0, 0, windowsize};
	struct tftp_transfer_place place = {.acked = acked, .share = 1};
	tftp_transfer_resume(&w->transfer, &agreed, file_bytes, &place);
	w->received_blocks = received;
	w->received_bytes = received * blksize;
	return w;
}

/* [P5] The client is further than the first server had told. */
static void a_transfer_is_resumed_at_any_block(void **state)
{
	(void)state;
	static const uint64_t acked[] = {0, 1, 5, 65535, 65536, 70000};
	for (size_t i = 0; i < sizeof acked / sizeof acked[0]; i++) {
		uint64_t received =
			acked[i] < 70000 ? acked[i] + 1 + (70000 - acked[i]) / 3 : 70000;
		struct world *w = resumed_world(8 * 70001, 8, 4, acked[i], received);
		run(w);
		expect_complete(w, 8 * 70001);
		free(w);
	}
}

/* Clients that pass over all but the next block and the last one, and do not repeat themselves for
 * long (tftp-hpa, curl, busybox): the sweep finds them. */
static void a_silent_client_is_found_by_the_sweep(void **state)
{
	(void)state;
	static const uint64_t ahead[] = {0, 1, 2, 3, 63, 64, 65, 500, 1023, 2500};
	for (size_t j = 0; j < sizeof windows / sizeof windows[0]; j++) {
		for (size_t i = 0; i < sizeof ahead / sizeof ahead[0]; i++) {
			struct world *w =
				resumed_world(512 * 9000 + 7, 512, windows[j], 300, 300 + ahead[i]);
			w->patient = true;
			run(w);
			expect_complete(w, 512 * 9000 + 7);
			/* 2 MB/s for what it is ahead, a round trip, and the rest of the file. */
			assert_in_range(w->first_word_us - 5000000, 1,
				2 * (ahead[i] + 128) * 512 * 1000 / 2000 + 20000);
			free(w);
		}
	}
}

/* It took what the sweep brought, and hardly a word of that came back. */
static void a_client_that_the_sweep_moved_on_unheard_is_found_again(void **state)
{
	(void)state;
	for (unsigned kept = 1; kept <= 3; kept++) {
		struct world *w = resumed_world(512 * 9000 + 7, 512, 1, 300, 310);
		w->patient = true;
		w->lose_acks_from = kept;
		w->lose_acks_to = 400;
		run(w);
		expect_complete(w, 512 * 9000 + 7);
		assert_true(w->acks > 400);
		assert_in_range(w->now_us - 5000000, 1, 40000000);
		free(w);
	}
}

/* FIELD 53: the sweep moves the client on, its first ACKs arrive late and the others are lost, and
 * then it pauses for several sweeps. It ignores the window after the last ACK that arrived, so only
 * another sweep can find it. */
static void a_client_that_pauses_after_lost_acks_is_found_again(void **state)
{
	(void)state;
	static const uint64_t pauses_s[] = {0, 2, 10, 45};
	for (size_t i = 0; i < sizeof pauses_s / sizeof pauses_s[0]; i++) {
		for (unsigned variant = 0; variant < 4; variant++) {
			struct world *w = resumed_world(3000007, 1024, variant & 1 ? 1 : 5, 60, 64);
			w->patient = true;
			w->late_us = variant & 2 ? 0 : 300000;
			w->lose_acks_from = 20;
			w->lose_acks_to = 60;
			w->pause_us = pauses_s[i] * 1000000;
			run(w);
			if (!w->finished)
				fail_msg("pause of %llu s, window %u: the client is at block %llu, "
					 "the server at %llu (%s)",
					(unsigned long long)pauses_s[i], w->windowsize,
					(unsigned long long)w->received_blocks,
					(unsigned long long)w->transfer.acked,
					tftp_transfer_end_name(w->end));
			expect_complete(w, 3000007);
			free(w);
		}
	}
}

/* The pauses between the sweeps grow, and the silence ends the transfer as it ends any other. */
static void a_client_that_answered_and_died_is_not_sought_for_ever(void **state)
{
	(void)state;
	struct world *w = resumed_world(24 << 20, 1024, 1, 60, 64);
	w->patient = true;
	w->lose_acks_from = 20;
	w->lose_acks_to = 21;
	w->pause_us = 1000 * 1000000ull;
	run(w);
	assert_int_equal(w->end, TFTP_TRANSFER_SILENT);
	assert_in_range(
		w->now_us - 5000000, TFTP_TRANSFER_SILENCE_US, TFTP_TRANSFER_SILENCE_US + 6000000);
	assert_in_range(w->data_sent, 1, 12 * TFTP_TRANSFER_SWEEP_BLOCKS);
	free(w);
}

/* The sweep reaches the last block, which says nothing about the client. */
static void a_client_that_dies_near_the_end_is_not_done(void **state)
{
	(void)state;
	struct world *w = resumed_world(1 << 20, 1024, 1, 60, 64);
	w->patient = true;
	w->lose_acks_from = 20;
	w->lose_acks_to = 21;
	w->pause_us = 1000 * 1000000ull;
	run(w);
	assert_false(w->finished);
	assert_int_equal(w->end, TFTP_TRANSFER_SILENT);
	free(w);

	w = resumed_world(1 << 20, 1024, 1, 60, 64);
	w->patient = true;
	w->paused_until_us = NEVER;
	run(w);
	assert_int_equal(w->end, TFTP_TRANSFER_UNKNOWN);
	assert_false(w->told_error);
	free(w);
}

/* The client never repeats an ACK, so only the server can repair a loss. */
static void a_loss_near_a_rollover_is_repaired_after_a_takeover(void **state)
{
	(void)state;
	static const uint64_t lost[] = {100, 4000, 4020, 4028, 4032, 4033, 4034, 4035, 4036, 4040};
	for (uint32_t windowsize = 1; windowsize <= 4; windowsize += 3) {
		for (size_t i = 0; i < sizeof lost / sizeof lost[0]; i++) {
			for (uint64_t blocks = 65534; blocks <= 65600; blocks += 66) {
				struct world *w =
					resumed_world(8 * blocks, 8, windowsize, 61500, 61500);
				/* The client speaks first, and is patient from then on. */
				w->patient = true;
				client_ack(w);
				w->lose_acks_from = lost[i] / windowsize;
				w->lose_acks_to = w->lose_acks_from + 3;
				run(w);
				assert_true(w->finished);
				assert_true(w->end == TFTP_TRANSFER_DONE ||
					    w->end == TFTP_TRANSFER_UNCONFIRMED);
				free(w);
			}
		}
	}
}

/* A client misses a whole sweep and is then found in the middle of a window, so its ACKs do not fall
 * on the ends of our windows. What the sweep sent must not count as under way, or each window waits
 * for a time-out. */
static void a_client_that_missed_a_sweep_continues_at_full_speed(void **state)
{
	(void)state;
	for (uint32_t windowsize = 1; windowsize <= 8; windowsize++) {
		for (uint64_t ahead = 0; ahead <= windowsize; ahead++) {
			struct world *w = resumed_world(1000007, 1024, windowsize, 60, 60 + ahead);
			w->patient = true;
			w->paused_until_us = w->now_us + 1000000;
			run(w);
			expect_complete(w, 1000007);
			/* A round trip takes 2 ms; two of them for each window, and one time-out. */
			assert_in_range(w->now_us - w->first_word_us, 1,
				w->received_blocks / windowsize * 4000 +
					TFTP_TRANSFER_RTO_FIRST_US);
			assert_in_range(w->data_sent, 1, 3 * w->received_blocks);
			free(w);
		}
	}
}

/* Hundreds at once share what one may send. */
static void sweeps_are_bounded(void **state)
{
	(void)state;
	for (uint32_t share = 1; share <= 50; share += 49) {
		struct tftp_transfer t;
		struct tftp_options agreed = {TFTP_HAS_BLKSIZE, 1468, 0, 0, 0};
		struct tftp_transfer_place place = {.acked = 10, .share = share};
		uint64_t now_us = 1000, bytes = 0;
		tftp_transfer_resume(&t, &agreed, 1468 * 100000, &place);
		struct tftp_transfer_effects effects = tftp_transfer_start(&t, now_us);
		while (now_us < 1000 + 1000000) {
			if (effects.first_block > 0)
				bytes += (effects.last_block - effects.first_block + 1) * 1468;
			now_us = t.deadline_us;
			effects = tftp_transfer_on_timer(&t, now_us);
		}
		assert_in_range(bytes, 1500000 / share, 2000000 / share + 50000);
		while (effects.end == TFTP_TRANSFER_RUNNING) { /* not for ever, either */
			assert_true(effects.last_block <= 10 + TFTP_TRANSFER_SWEEP_BLOCKS + 1);
			effects = tftp_transfer_on_timer(&t, t.deadline_us);
		}
		assert_int_equal(effects.end, TFTP_TRANSFER_SILENT);
	}
}

/* Its card has a few buffers: what is more at once is lost, with some for good. And it is not sent
 * all of that again and again. */
static void who_asked_for_single_blocks_is_sought_by_a_few_at_a_time(void **state)
{
	(void)state;
	struct tftp_transfer t;
	struct tftp_options agreed = {TFTP_HAS_BLKSIZE, 1024, 0, 0, 0};
	struct tftp_transfer_place place = {.acked = 200, .share = 1};
	uint64_t now_us = 1000, sent = 0;
	tftp_transfer_resume(&t, &agreed, 24 << 20, &place);
	struct tftp_transfer_effects effects = tftp_transfer_start(&t, now_us);
	while (effects.end == TFTP_TRANSFER_RUNNING) {
		uint64_t blocks =
			effects.first_block == 0 ? 0 : effects.last_block - effects.first_block + 1;
		assert_in_range(blocks, 0, 3);
		sent += blocks;
		assert_true(t.deadline_us > now_us + 1000 || blocks < 3);
		now_us = t.deadline_us;
		effects = tftp_transfer_on_timer(&t, now_us);
	}
	assert_in_range(sent, TFTP_TRANSFER_SWEEP_BLOCKS, 3 * TFTP_TRANSFER_SWEEP_BLOCKS);
}

/* iPXE takes an old block number for one that is 65536 further when its own has rolled over, and
 * later ones for the first of the file when it has not: where it may be on either side, it speaks
 * first. */
static void no_sweep_meets_a_client_behind_the_end_of_the_numbers(void **state)
{
	(void)state;
	static const uint64_t ahead[] = {0, 600, 20000, TFTP_TRANSFER_RESUME_BLOCKS - 1};
	static const uint64_t acked[] = {32768, 45536, 61439, 65000, 65533, 65534};
	struct tftp_options agreed = {TFTP_HAS_BLKSIZE, 8, 0, 0, 0};
	for (size_t i = 0; i < sizeof acked / sizeof acked[0]; i++) {
		for (size_t j = 0; j < sizeof ahead / sizeof ahead[0]; j++) {
			uint64_t received = acked[i] + ahead[j];
			struct world *w = resumed_world(8 * 120000, 8, 1, acked[i], received);
			run(w);
			expect_complete(w, 8 * 120000);
			free(w);
		}
		struct tftp_transfer t; /* nor later on, whoever says nothing */
		struct tftp_transfer_place place = {.acked = acked[i], .share = 1};
		tftp_transfer_resume(&t, &agreed, 8 * 120000, &place);
		struct tftp_transfer_effects effects = tftp_transfer_start(&t, 1000);
		while (effects.end == TFTP_TRANSFER_RUNNING) {
			assert_int_equal(effects.first_block, 0);
			effects = tftp_transfer_on_timer(&t, t.deadline_us);
		}
		assert_int_equal(effects.end, TFTP_TRANSFER_SILENT);
	}
	struct tftp_transfer t;
	struct tftp_transfer_place place = {.acked = 65535, .share = 1};
	tftp_transfer_resume(&t, &agreed, 8 * 120000, &place);
	assert_true(tftp_transfer_start(&t, 1000).first_block == 65536);
	place.acked = 50000; /* the file ends before the numbers do */
	tftp_transfer_resume(&t, &agreed, 8 * 65534, &place);
	assert_true(tftp_transfer_start(&t, 1000).first_block == 50001);
}

/* The OACK goes out once more as it was; a client that is past it says so. */
static void an_unanswered_oack_is_taken_over(void **state)
{
	(void)state;
	struct tftp_options agreed = {
		TFTP_HAS_BLKSIZE | TFTP_HAS_TSIZE | TFTP_HAS_TIMEOUT, 1024, 3, 5000, 0};
	struct tftp_transfer_place place = {.offered = true, .share = 1};
	struct tftp_transfer t;
	for (uint16_t block = 0; block < 3; block++) {
		tftp_transfer_resume(&t, &agreed, 5000, &place);
		assert_true(tftp_transfer_start(&t, 1000).send_oack);
		assert_int_equal(t.agreed.present, agreed.present);
		assert_true(t.agreed.tsize == 5000 && t.agreed.timeout == 3);
		assert_true(t.agreed.blksize == 1024);
		assert_true(tftp_transfer_on_timer(&t, t.deadline_us).send_oack);
		struct tftp_transfer_effects effects = tftp_transfer_on_ack(&t, block, 300000);
		assert_true(effects.first_block == block + 1u && effects.last_block == block + 1u);
		assert_int_equal(t.state, TFTP_TRANSFER_SENDING);
		assert_false(t.resuming);
	}
	tftp_transfer_resume(&t, &agreed, 5000, &place);
	tftp_transfer_start(&t, 1000);
	assert_int_equal(tftp_transfer_on_ack(&t, 6, 2000).first_block, 0); /* no such block */
	assert_int_equal(tftp_transfer_on_ack(&t, 5, 2000).end, TFTP_TRANSFER_DONE);
}

/* What the client has already need not be here. */
static void a_file_that_arrives_here_later_than_at_the_client_is_resumed(void **state)
{
	(void)state;
	struct world *w = resumed_world(512 * 1000, 512, 4, 300, 310);
	tftp_transfer_set_ready(&w->transfer, 512 * 100);
	assert_int_equal(tftp_transfer_start(&w->transfer, 1000).first_block, 0);
	assert_true(w->transfer.deadline_us == 1000 + TFTP_TRANSFER_STARVED_US);
	assert_int_equal(tftp_transfer_on_ready(&w->transfer, 512 * 200, 2000).first_block, 0);
	assert_int_equal(tftp_transfer_on_ack(&w->transfer, 310, 3000).first_block, 0);
	assert_int_equal(tftp_transfer_on_timer(&w->transfer, 13000).first_block, 0);
	struct tftp_transfer_effects effects =
		tftp_transfer_on_ready(&w->transfer, 512 * 312, 14000);
	assert_true(effects.first_block == 311 && effects.last_block == 312);
	free(w);
}

/* Silent, and all may have arrived before. */
static void what_may_have_ended_before_the_take_over_is_no_failure(void **state)
{
	(void)state;
	struct tftp_options agreed = {TFTP_HAS_BLKSIZE, 512, 0, 0, 0};
	struct tftp_transfer_place place = {.acked = 100, .share = 1};
	struct tftp_transfer t;
	tftp_transfer_resume(&t, &agreed, 512 * 1000, &place);
	tftp_transfer_start(&t, 1000);
	assert_int_equal(tftp_transfer_on_gone(&t).end, TFTP_TRANSFER_UNKNOWN);
	tftp_transfer_resume(&t, &agreed, 512 * 10000, &place);
	tftp_transfer_start(&t, 1000);
	assert_int_equal(tftp_transfer_on_gone(&t).end, TFTP_TRANSFER_GONE);
}

/* FIELD 49, FIELD 50, FIELD 55 */
static void options_never_grow(void **state)
{
	(void)state;
	struct tftp_transfer t;
	struct tftp_options asked = {
		TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE | TFTP_HAS_TSIZE, 65464, 0, 0, 5000};
	struct tftp_transfer_limits limits = {1468, 64};
	tftp_transfer_init(&t, &asked, 100000, &limits);
	assert_int_equal(t.agreed.present, asked.present);
	assert_int_equal(t.agreed.blksize, 1468);
	assert_int_equal(t.agreed.windowsize, 64);
	assert_true(t.agreed.tsize == 100000);
	assert_true(t.block_count == 100000 / 1468 + 1);
	asked = (struct tftp_options){TFTP_HAS_BLKSIZE, 500, 0, 0, 0};
	tftp_transfer_init(&t, &asked, 100000, &limits);
	assert_int_equal(t.blksize, 500);
	assert_int_equal(t.windowsize, 1);
	assert_int_equal(t.agreed.present, TFTP_HAS_BLKSIZE); /* nothing that was not asked */
	asked.present = 0;
	tftp_transfer_init(&t, &asked, 100000, &limits);
	assert_int_equal(t.blksize, 512);
	assert_int_equal(t.state, TFTP_TRANSFER_SENDING);
}

static void silence_backs_off_and_ends(void **state)
{
	(void)state;
	struct world *w = new_world(50000, 512, 4);
	w->loss_percent = 100;
	run(w);
	assert_int_equal(w->end, TFTP_TRANSFER_PROBED); /* the OACK was never answered */
	assert_in_range(
		w->now_us - 5000000, TFTP_TRANSFER_OFFER_US, TFTP_TRANSFER_OFFER_US + 5000000);
	assert_false(w->told_error);
	free(w);

	w = new_world(50000, 512, 1); /* no options: block 1 at once */
	w->loss_percent = 100;
	run(w);
	assert_int_equal(w->end, TFTP_TRANSFER_SILENT);
	assert_true(w->told_error);
	assert_in_range(
		w->now_us - 5000000, TFTP_TRANSFER_SILENCE_US, TFTP_TRANSFER_SILENCE_US + 5000000);
	assert_in_range(w->data_sent, 10, 25); /* doubling, not hammering */
	free(w);
}

/* FIELD 52 */
static void a_last_ack_that_never_comes_is_no_failure(void **state)
{
	(void)state;
	struct world *w = new_world(5000, 512, 1);
	w->last_ack_block = 0;
	run(w);
	assert_true(w->finished);
	assert_int_equal(w->end, TFTP_TRANSFER_UNCONFIRMED);
	assert_false(w->told_error);
	free(w);
}

static void client_errors_end_it_and_a_probe_is_none(void **state)
{
	(void)state;
	struct world *w = new_world(5000, 1024, 1);
	tftp_transfer_start(&w->transfer, 0);
	assert_int_equal(
		tftp_transfer_on_error(&w->transfer).end, TFTP_TRANSFER_PROBED); /* FIELD 47 */
	assert_int_equal(
		tftp_transfer_on_error(&w->transfer).end, TFTP_TRANSFER_RUNNING); /* over already */
	assert_int_equal(tftp_transfer_on_timer(&w->transfer, 1000000000).first_block, 0);
	assert_int_equal(tftp_transfer_on_ack(&w->transfer, 0, 1).first_block, 0);
	free(w);

	w = new_world(5000, 1024, 1);
	tftp_transfer_start(&w->transfer, 0);
	assert_int_equal(tftp_transfer_on_ack(&w->transfer, 0, 1).first_block, 1);
	assert_int_equal(tftp_transfer_on_error(&w->transfer).end, TFTP_TRANSFER_CLIENT_ERROR);
	free(w);

	w = new_world(5000, 1024, 1);
	tftp_transfer_start(&w->transfer, 0);
	tftp_transfer_on_ack(&w->transfer, 0, 1);
	assert_int_equal(tftp_transfer_on_gone(&w->transfer).end, TFTP_TRANSFER_GONE);
	free(w);

	w = new_world(100, 1024, 1); /* the only block is out: a closed port means it arrived */
	tftp_transfer_start(&w->transfer, 0);
	tftp_transfer_on_ack(&w->transfer, 0, 1);
	assert_int_equal(tftp_transfer_on_gone(&w->transfer).end, TFTP_TRANSFER_UNCONFIRMED);
	free(w);
}

static void a_repeated_request_is_answered_only_at_first(void **state)
{
	(void)state;
	struct world *w = new_world(5000, 1024, 1);
	tftp_transfer_start(&w->transfer, 0);
	assert_true(tftp_transfer_on_request(&w->transfer, 1).send_oack);
	tftp_transfer_on_ack(&w->transfer, 0, 2);
	struct tftp_transfer_effects effects = tftp_transfer_on_request(&w->transfer, 3);
	assert_false(effects.send_oack);
	assert_true(effects.first_block == 0);
	free(w);

	w = new_world(5000, 512, 1);
	tftp_transfer_start(&w->transfer, 0);
	assert_true(tftp_transfer_on_request(&w->transfer, 1).first_block == 1);
	tftp_transfer_on_ack(&w->transfer, 1, 2);
	assert_true(tftp_transfer_on_request(&w->transfer, 3).first_block == 0);
	free(w);
}

/* The timer follows the round trip, so a slow client is not sent everything twice, and a time-out
 * keeps its doubled time until a clean measurement (Karn). */
/* FIELD 53 */
static void slow_clients_are_waited_for(void **state)
{
	(void)state;
	struct world *w = new_world(100 * 512, 512, 1);
	struct tftp_transfer *t = &w->transfer;
	uint64_t now_us = 0, resent = 0;
	tftp_transfer_start(t, now_us);
	for (uint16_t block = 1; block <= 50; block++) {
		uint64_t answer_us = now_us + 400000; /* beyond the first time-out */
		while (t->deadline_us < answer_us) {
			resent += block > 10;
			tftp_transfer_on_timer(t, t->deadline_us);
		}
		now_us = answer_us;
		tftp_transfer_on_ack(t, block, now_us);
	}
	assert_true(resent == 0);
	free(w);
}

static void senseless_acks_change_nothing(void **state)
{
	(void)state;
	struct world *w = new_world(100 * 512, 512, 4);
	struct tftp_transfer *t = &w->transfer;
	tftp_transfer_start(t, 0);
	assert_true(tftp_transfer_on_ack(t, 1, 1).first_block == 0); /* only 0 answers an OACK */
	assert_true(tftp_transfer_on_ack(t, 0, 1).last_block == 4);
	for (unsigned ack = 5; ack < 65536; ack++)
		assert_true(tftp_transfer_on_ack(t, (uint16_t)ack, 1).first_block == 0);
	assert_true(t->acked == 0);
	assert_true(tftp_transfer_on_ack(t, 2, 2).first_block ==
		    3); /* RFC 7440: resume behind what was acked */
	assert_true(t->sent == 6);
	assert_true(tftp_transfer_on_ack(t, 1, 2).first_block == 0); /* old */
	free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_size_and_window_arrives_with_nothing_sent_twice),
		cmocka_unit_test(any_one_lost_packet_is_repaired_soon),
		cmocka_unit_test(without_windows_doubled_packets_double_nothing),
		cmocka_unit_test(with_windows_doubled_packets_do_not_grow_to_a_storm),
		cmocka_unit_test(heavy_faults_delay_and_never_corrupt),
		cmocka_unit_test(block_numbers_roll_over_to_zero),
		cmocka_unit_test(a_transfer_is_resumed_at_any_block),
		cmocka_unit_test(a_silent_client_is_found_by_the_sweep),
		cmocka_unit_test(a_client_that_the_sweep_moved_on_unheard_is_found_again),
		cmocka_unit_test(a_client_that_pauses_after_lost_acks_is_found_again),
		cmocka_unit_test(a_client_that_answered_and_died_is_not_sought_for_ever),
		cmocka_unit_test(a_client_that_dies_near_the_end_is_not_done),
		cmocka_unit_test(a_loss_near_a_rollover_is_repaired_after_a_takeover),
		cmocka_unit_test(a_client_that_missed_a_sweep_continues_at_full_speed),
		cmocka_unit_test(sweeps_are_bounded),
		cmocka_unit_test(who_asked_for_single_blocks_is_sought_by_a_few_at_a_time),
		cmocka_unit_test(no_sweep_meets_a_client_behind_the_end_of_the_numbers),
		cmocka_unit_test(an_unanswered_oack_is_taken_over),
		cmocka_unit_test(a_file_that_arrives_here_later_than_at_the_client_is_resumed),
		cmocka_unit_test(what_may_have_ended_before_the_take_over_is_no_failure),
		cmocka_unit_test(options_never_grow),
		cmocka_unit_test(silence_backs_off_and_ends),
		cmocka_unit_test(a_last_ack_that_never_comes_is_no_failure),
		cmocka_unit_test(client_errors_end_it_and_a_probe_is_none),
		cmocka_unit_test(a_repeated_request_is_answered_only_at_first),
		cmocka_unit_test(slow_clients_are_waited_for),
		cmocka_unit_test(senseless_acks_change_nothing),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A transfer that another node began is resumed, against a modelled client and network. */
#include "tests/unit/node/files/tftp/tftp_world.h"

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

/* Each block restarts atftp's timer of 5 s, even if it ignores the block. If its ACKs for the sweeps
 * were lost, it repeats one only during a longer pause. */
static void a_client_that_ignores_old_blocks_has_time_to_repeat_its_ack(void **state)
{
	(void)state;
	struct tftp_transfer t;
	struct tftp_options agreed = {TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE, 1428, 0, 0, 8};
	struct tftp_transfer_place place = {.acked = 700, .share = 1};
	uint64_t sent_us = 1000;
	tftp_transfer_resume(&t, &agreed, 10000003, &place);
	struct tftp_transfer_effects effects = tftp_transfer_start(&t, sent_us);
	assert_int_equal(effects.first_block, 701);
	while (t.deadline_us < sent_us + 6000000) {
		uint64_t now_us = t.deadline_us;
		effects = tftp_transfer_on_timer(&t, now_us);
		assert_int_equal(effects.end, TFTP_TRANSFER_RUNNING);
		if (effects.first_block > 0)
			sent_us = now_us;
	}
	effects = tftp_transfer_on_ack(&t, 930, sent_us + 6000000);
	assert_int_equal(effects.first_block, 931);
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_transfer_is_resumed_at_any_block),
		cmocka_unit_test(a_silent_client_is_found_by_the_sweep),
		cmocka_unit_test(a_client_that_the_sweep_moved_on_unheard_is_found_again),
		cmocka_unit_test(a_client_that_pauses_after_lost_acks_is_found_again),
		cmocka_unit_test(a_client_that_answered_and_died_is_not_sought_for_ever),
		cmocka_unit_test(a_client_that_dies_near_the_end_is_not_done),
		cmocka_unit_test(a_loss_near_a_rollover_is_repaired_after_a_takeover),
		cmocka_unit_test(a_client_that_missed_a_sweep_continues_at_full_speed),
		cmocka_unit_test(a_client_that_ignores_old_blocks_has_time_to_repeat_its_ack),
		cmocka_unit_test(sweeps_are_bounded),
		cmocka_unit_test(who_asked_for_single_blocks_is_sought_by_a_few_at_a_time),
		cmocka_unit_test(no_sweep_meets_a_client_behind_the_end_of_the_numbers),
		cmocka_unit_test(an_unanswered_oack_is_taken_over),
		cmocka_unit_test(a_file_that_arrives_here_later_than_at_the_client_is_resumed),
		cmocka_unit_test(what_may_have_ended_before_the_take_over_is_no_failure),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

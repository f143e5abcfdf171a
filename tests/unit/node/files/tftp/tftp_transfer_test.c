/* The transfer machine against a modelled client and network in simulated time: every packet lost
 * in turn, doubled, reordered; rollover; silence; and ACKs that make no sense. */
#include "tests/unit/node/files/tftp/tftp_world.h"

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

/* What nodes tell each other of a TFTP transfer, and the table of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/files/tftp/tftp_handover.h"

#define SERVICE_IP 0x0a000032u
#define NOW_MS     1000000u

static struct tftp_handover blob(uint32_t client_ip)
{
	struct tftp_handover handover = {.client_ip = client_ip,
		.local_ip = SERVICE_IP,
		.client_port = 2000,
		.local_port = 40000,
		.started_us = 77,
		.request = 0x1234567890abcdef,
		.is_blob = true,
		.sha256 = {1, 2, 3},
		.file_bytes = 100000,
		.agreed = {.present = TFTP_HAS_BLKSIZE | TFTP_HAS_TSIZE | TFTP_HAS_TIMEOUT |
				      TFTP_HAS_WINDOWSIZE,
			.blksize = 1000,
			.timeout = 4,
			.tsize = 100000,
			.windowsize = 8},
		.acked = 55,
		.path = "tiny/initrd.img",
		.mac = {0x52, 0x54, 0, 1, 2, 3},
		.mac_bytes = 6,
		.host = "rack7",
		.profile = "tiny",
		.stage = PXE__BOOT_STAGE__STAGE_INITRD};
	return handover;
}

static struct tftp_handover text_of(uint32_t client_ip, const void *text, size_t bytes)
{
	struct tftp_handover handover = blob(client_ip);
	handover.is_blob = false;
	memset(handover.sha256, 0, sizeof handover.sha256);
	handover.text = text;
	handover.file_bytes = handover.agreed.tsize = bytes;
	handover.acked = 0;
	return handover;
}

static const struct tftp_handover *take(struct tftp_handovers *table, uint64_t now_ms)
{
	size_t iterator = 0;
	return tftp_handovers_take(table, SERVICE_IP, &iterator, now_ms);
}

static void a_transfer_comes_back_from_its_message_as_it_was(void **state)
{
	(void)state;
	struct tftp_handover kinds[3] = {blob(1), text_of(2, "#!ipxe\n", 7), text_of(3, NULL, 0)};
	kinds[0].netascii = true;
	kinds[1].offered = true;
	for (size_t i = 0; i < 3; i++) {
		struct tftp_handover_message message;
		struct tftp_handover back;
		memset(&back, 0xee, sizeof back);
		tftp_handover_encode(&kinds[i], 300, &message);
		assert_int_equal(message.transfer.age_ms, 300);
		uint8_t packed[1024];
		size_t size = pxe__transfer__pack(&message.transfer, packed);
		Pxe__Transfer *unpacked = pxe__transfer__unpack(NULL, size, packed);
		assert_non_null(unpacked);
		assert_true(tftp_handover_decode(unpacked, &back));
		if (kinds[i].file_bytes == 7)
			assert_memory_equal(back.text, "#!ipxe\n", 7);
		assert_true(back.client_ip == kinds[i].client_ip && back.local_ip == SERVICE_IP);
		assert_true(back.client_port == 2000 && back.local_port == 40000);
		assert_true(back.started_us == 77 && back.request == kinds[i].request);
		assert_true(back.is_blob == kinds[i].is_blob && back.netascii == kinds[i].netascii);
		assert_memory_equal(back.sha256, kinds[i].sha256, 32);
		assert_true(back.file_bytes == kinds[i].file_bytes);
		assert_int_equal(back.agreed.present, kinds[i].agreed.present);
		assert_true(back.agreed.blksize == 1000 && back.agreed.timeout == 4);
		assert_true(back.agreed.windowsize == 8);
		assert_true(back.agreed.tsize == kinds[i].file_bytes);
		assert_true(back.acked == kinds[i].acked && back.offered == kinds[i].offered);
		assert_string_equal(back.path, "tiny/initrd.img");
		assert_memory_equal(back.mac, kinds[i].mac, 16);
		assert_string_equal(back.host, "rack7");
		assert_string_equal(back.profile, "tiny");
		assert_int_equal(back.stage, PXE__BOOT_STAGE__STAGE_INITRD);
		pxe__transfer__free_unpacked(unpacked, NULL);
	}
}

/* A transfer that no server can have is dropped: what another node sends is looked at. */
static void what_makes_no_sense_is_refused(void **state)
{
	(void)state;
	struct tftp_handover good = blob(1), back;
	static const char *const wrong[] = {"client", "local", "client port", "local port", "port",
		"hash", "text", "option", "blksize", "blksize", "windowsize", "windowsize",
		"timeout", "timeout", "acked"};
	for (size_t i = 0; i <= sizeof wrong / sizeof wrong[0]; i++) {
		struct tftp_handover_message message;
		Pxe__Transfer *transfer = &message.transfer;
		tftp_handover_encode(&good, 0, &message);
		switch (i) {
		case 0: transfer->client_ip.len = 16; break;
		case 1: transfer->local_ip.len = 0; break;
		case 2: transfer->client_port = 0; break;
		case 3: transfer->local_port = 0; break;
		case 4: transfer->local_port = 65536; break;
		case 5: transfer->sha256.len = 31; break;
		case 6: transfer->sha256.len = 0; break; /* no hash, nor a text of file_bytes */
		case 7: transfer->options |= 0x40; break;
		case 8: transfer->blksize = 7; break;
		case 9: transfer->blksize = 65465; break;
		case 10: transfer->windowsize = 0; break;
		case 11: transfer->windowsize = 65; break;
		case 12: transfer->timeout = 0; break;
		case 13: transfer->timeout = 256; break;
		case 14: transfer->acked = 101; break;
		default: break;
		}
		bool sound = tftp_handover_decode(transfer, &back);
		if (i < sizeof wrong / sizeof wrong[0] && sound)
			fail_msg("taken with a wrong %s (case %zu)", wrong[i], i);
		else if (i == sizeof wrong / sizeof wrong[0])
			assert_true(sound);
	}
}

static void only_what_runs_here_and_now_is_gone_on_with(void **state)
{
	(void)state;
	struct tftp_handovers *table = tftp_handovers_new();
	struct tftp_handover elsewhere = blob(2), own = blob(3), ended = blob(4), old = blob(5),
			     good = blob(6);
	elsewhere.local_ip = SERVICE_IP + 1;
	tftp_handovers_put(table, &elsewhere, true, NOW_MS);
	tftp_handovers_put(table, &own, false, NOW_MS);
	tftp_handovers_put(table, &ended, true, NOW_MS);
	ended.ended = true;
	tftp_handovers_put(table, &ended, true, NOW_MS);
	ended.ended = false; /* said before, and late */
	tftp_handovers_put(table, &ended, true, NOW_MS);
	tftp_handovers_put(table, &old, true, NOW_MS - TFTP_HANDOVER_STALE_MS);
	assert_null(take(table, NOW_MS));
	tftp_handovers_put(table, &good, true, NOW_MS);
	const struct tftp_handover *taken = take(table, NOW_MS);
	assert_non_null(taken);
	assert_true(taken->client_ip == 6);
	assert_null(take(table, NOW_MS));       /* once */
	tftp_handovers_open(table, SERVICE_IP); /* we let go of it, and may get it back */
	unsigned count = 0;
	while ((taken = take(table, NOW_MS)) != NULL) {
		assert_true(taken->client_ip == 3 || taken->client_ip == 6);
		count++;
	}
	assert_int_equal(count, 2);
	tftp_handovers_free(table);
}

/* Its server may have stopped waiting for us, and the client be anywhere. */
static void what_may_have_got_out_of_reach_is_not_gone_on_with(void **state)
{
	(void)state;
	uint64_t late_ms = NOW_MS + TFTP_HANDOVER_FOLLOW_MS;
	struct tftp_handovers *table = tftp_handovers_new();
	struct tftp_handover far = blob(1), near = blob(2);
	far.file_bytes = near.file_bytes = 40000 * 1000;
	near.acked = 40001 - 32767;
	tftp_handovers_put(table, &far, true, NOW_MS);
	assert_non_null(take(table, late_ms - 1));
	tftp_handovers_put_back(table, &far);
	assert_null(take(table, late_ms));
	tftp_handovers_put(table, &near, true, NOW_MS);
	assert_non_null(take(table, late_ms));
	far.acked++;
	tftp_handovers_put(table, &far, true, late_ms);
	assert_non_null(take(table, late_ms));
	tftp_handovers_free(table);
}

static void the_newest_word_counts(void **state)
{
	(void)state;
	struct tftp_handovers *table = tftp_handovers_new();
	struct tftp_handover told = blob(1);
	told.offered = true;
	told.acked = 0;
	tftp_handovers_put(table, &told, true, NOW_MS);
	told.offered = false;
	told.acked = 30;
	tftp_handovers_put(table, &told, true, NOW_MS + 10);
	told.acked = 20; /* by another way, later */
	tftp_handovers_put(table, &told, true, NOW_MS + 5);
	told.generation = 1; /* another node goes on with it, from where it knew the client to be */
	told.acked = 25;
	tftp_handovers_put(table, &told, true, NOW_MS + 20);
	told.generation = 0; /* the first one is heard again, and gives up */
	told.ended = true;
	tftp_handovers_put(table, &told, true, NOW_MS + 30);
	assert_int_equal(tftp_handovers_count(table), 1);
	const struct tftp_handover *known = take(table, NOW_MS + 40);
	assert_non_null(known);
	assert_true(known->acked == 25 && known->generation == 1 && !known->offered);

	told = blob(1); /* the next between these ports (a single port) */
	told.started_us = 78;
	told.acked = 0;
	tftp_handovers_put(table, &told, true, NOW_MS + 50);
	told.started_us = 77;
	told.acked = 90;
	tftp_handovers_put(table, &told, true, NOW_MS + 60);
	known = take(table, NOW_MS + 60);
	assert_non_null(known);
	assert_true(known->acked == 0 && known->started_us == 78);
	tftp_handovers_free(table);
}

static void the_table_is_bounded(void **state)
{
	(void)state;
	struct tftp_handovers *table = tftp_handovers_new();
	for (uint32_t i = 1; i <= TFTP_HANDOVERS_MAX; i++) {
		struct tftp_handover told = blob(i);
		told.ended = i == 1000;
		tftp_handovers_put(table, &told, true, NOW_MS + (i == 500 ? 0 : i));
	}
	assert_int_equal(tftp_handovers_count(table), TFTP_HANDOVERS_MAX);
	for (uint32_t i = 0; i < 2; i++) { /* 1000 has ended, 500 got on longest ago */
		struct tftp_handover told = blob(100000 + i);
		tftp_handovers_put(table, &told, true, NOW_MS + 9000);
		assert_int_equal(tftp_handovers_count(table), TFTP_HANDOVERS_MAX);
	}
	size_t iterator = 0, seen = 0;
	uint64_t age_ms;
	const struct tftp_handover *known;
	while ((known = tftp_handovers_next(table, &iterator, NOW_MS + 9000, &age_ms)) != NULL) {
		assert_true(known->client_ip != 1000 && known->client_ip != 500);
		seen++;
	}
	assert_int_equal(seen, TFTP_HANDOVERS_MAX);
	for (uint32_t i = 1; i <= 2 * TFTP_HANDOVERS_MAX; i++) { /* any mix of them, in any order */
		struct tftp_handover told = i % 3 == 0 ? text_of(i, "text", 4) : blob(i);
		told.ended = i % 7 == 0;
		tftp_handovers_put(table, &told, true, NOW_MS + 9000 - i % 50);
		assert_int_equal(tftp_handovers_count(table), TFTP_HANDOVERS_MAX);
	}
	iterator = seen = 0;
	while (tftp_handovers_next(table, &iterator, NOW_MS + 9000, &age_ms) != NULL)
		seen++;
	assert_int_equal(seen, TFTP_HANDOVERS_MAX);
	tftp_handovers_expire(table, NOW_MS + 9000 + TFTP_HANDOVER_KEEP_MS);
	assert_int_equal(tftp_handovers_count(table), 0);
	tftp_handovers_free(table);
}

/* So that a node that asks takes them as they come. */
static void the_next_are_told_from_the_oldest_on(void **state)
{
	(void)state;
	struct tftp_handovers *table = tftp_handovers_new();
	size_t iterator = 0;
	uint64_t age_ms, last_ms = UINT64_MAX;
	for (uint32_t i = 1; i <= 100; i++) {
		struct tftp_handover told = blob(i);
		tftp_handovers_put(table, &told, true, NOW_MS + i * 37 % 101);
	}
	while (tftp_handovers_next(table, &iterator, NOW_MS + 200, &age_ms) != NULL) {
		assert_true(age_ms < last_ms);
		last_ms = age_ms;
	}
	assert_true(last_ms == 100);
	for (uint32_t i = 0; i < 2; i++) {
		struct tftp_handover told = blob(1000 + i);
		tftp_handovers_put(table, &told, true, NOW_MS + 9000);
	}
	tftp_handovers_expire(table, NOW_MS + 8000 + TFTP_HANDOVER_KEEP_MS);
	assert_int_equal(tftp_handovers_count(table), 2);
	tftp_handovers_free(table);
}

static void texts_are_bounded_together(void **state)
{
	(void)state;
	struct tftp_handovers *table = tftp_handovers_new();
	uint8_t *bytes = calloc(1, TFTP_HANDOVER_TEXT_MAX_BYTES);
	unsigned room = TFTP_HANDOVERS_TEXT_MAX_BYTES / TFTP_HANDOVER_TEXT_MAX_BYTES;
	assert_non_null(bytes);
	for (uint32_t i = 1; i <= room + 10; i++) {
		struct tftp_handover told = text_of(i, bytes, TFTP_HANDOVER_TEXT_MAX_BYTES);
		memcpy(bytes, &i, sizeof i);
		tftp_handovers_put(table, &told, true, NOW_MS + i);
	}
	assert_int_equal(tftp_handovers_count(table), room);
	size_t iterator = 0;
	const struct tftp_handover *known;
	while ((known = tftp_handovers_take(table, SERVICE_IP, &iterator, NOW_MS + room)) != NULL) {
		assert_memory_equal(known->text, &known->client_ip, sizeof known->client_ip);
		assert_true(known->client_ip > 10);
	}
	free(bytes);
	tftp_handovers_free(table);
}

static void ipv6_addresses_are_sent_whole_and_never_mixed_with_ipv4(void **state)
{
	(void)state;
	struct tftp_handover handover = blob(1), back;
	struct tftp_handover_message message;
	handover.client_ip = IP6(0x20010db800000000, 1);
	tftp_handover_encode(&handover, 0, &message);
	assert_false(tftp_handover_decode(&message.transfer, &back));
	handover.local_ip = handover.client_ip + 4;
	tftp_handover_encode(&handover, 0, &message);
	assert_true(tftp_handover_decode(&message.transfer, &back));
	assert_true(back.client_ip == handover.client_ip && back.local_ip == handover.local_ip);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_transfer_comes_back_from_its_message_as_it_was),
		cmocka_unit_test(what_makes_no_sense_is_refused),
		cmocka_unit_test(only_what_runs_here_and_now_is_gone_on_with),
		cmocka_unit_test(what_may_have_got_out_of_reach_is_not_gone_on_with),
		cmocka_unit_test(the_newest_word_counts),
		cmocka_unit_test(the_table_is_bounded),
		cmocka_unit_test(the_next_are_told_from_the_oldest_on),
		cmocka_unit_test(texts_are_bounded_together),
		cmocka_unit_test(ipv6_addresses_are_sent_whole_and_never_mixed_with_ipv4),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

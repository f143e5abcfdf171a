/* How the servers of the nodes tell each other of their transfers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/files/tftp/tftp_peers.h"

#define NOW_MS 1000000u

struct heard {
	unsigned messages, transfers;
};

static void tell(void *ctx, uint64_t number, const uint8_t *packed, size_t size)
{
	struct heard *heard = ctx;
	Pxe__Transfers *transfers = pxe__transfers__unpack(NULL, size, packed);
	assert_non_null(transfers);
	assert_true(number == ++heard->messages);
	assert_in_range(transfers->n_transfer, 1, TFTP_PEERS_BATCH_MAX);
	heard->transfers += (unsigned)transfers->n_transfer;
	pxe__transfers__free_unpacked(transfers, NULL);
}

static struct tftp_handover blob(uint32_t client_ip)
{
	struct tftp_handover handover = {.client_ip = client_ip,
		.local_ip = 0x0a000032,
		.client_port = 2000,
		.local_port = 40000,
		.is_blob = true,
		.file_bytes = 100000};
	return handover;
}

/* The first one leaves at once, before its client hears of it; what follows it closely leaves
 * together, however much that is: requests cost nothing to make up. */
static void many_transfers_make_few_messages(void **state)
{
	(void)state;
	struct heard heard = {0};
	struct tftp_peers peers;
	tftp_peers_init(&peers, &heard, tell);
	assert_int_equal(tftp_peers_flush(&peers, NOW_MS), 0);
	for (uint32_t i = 0; i < 10000; i++) {
		struct tftp_handover handover = blob(i + 1);
		uint64_t now_ms = NOW_MS + i / 100;
		tftp_peers_tell(&peers, &handover, now_ms);
		unsigned wait_ms = tftp_peers_flush(&peers, now_ms);
		assert_in_range(wait_ms, 0, TFTP_PEERS_PAUSE_MS);
		if (i == 0)
			assert_int_equal(heard.messages, 1);
		if (i == 1)
			assert_int_equal(wait_ms, TFTP_PEERS_PAUSE_MS);
	}
	assert_in_range(heard.messages, 10000 / TFTP_PEERS_BATCH_MAX,
		10000 / TFTP_PEERS_BATCH_MAX + 100 / TFTP_PEERS_PAUSE_MS + 1);
	tftp_peers_flush_now(&peers, NOW_MS + 100);
	assert_int_equal(heard.transfers, 10000);
	assert_int_equal(tftp_peers_flush(&peers, NOW_MS + 100), 0);
	tftp_peers_fini(&peers);
}

static void count_bytes(void *ctx, uint64_t number, const uint8_t *packed, size_t size)
{
	(void)number;
	(void)packed;
	*(size_t *)ctx += size;
}

/* Whoever asks for large texts again and again cannot fill the links between the nodes. */
static void texts_have_a_rate(void **state)
{
	(void)state;
	static const uint8_t text[TFTP_HANDOVER_TEXT_MAX_BYTES] = {1};
	size_t bytes = 0;
	struct tftp_peers peers;
	tftp_peers_init(&peers, &bytes, count_bytes);
	for (uint32_t i = 0; i < 1000; i++) {
		struct tftp_handover handover = blob(i + 1);
		handover.is_blob = false;
		handover.text = text;
		handover.file_bytes = sizeof text;
		tftp_peers_tell(&peers, &handover, NOW_MS + i);
	}
	tftp_peers_flush_now(&peers, NOW_MS + 1000);
	assert_in_range(bytes, TFTP_PEERS_TEXT_BURST, 2 * TFTP_PEERS_TEXT_BURST + 2 * sizeof text);
	bytes = 0;
	struct tftp_handover ended = blob(1000);
	ended.is_blob = false;
	ended.ended = true;
	tftp_peers_tell(&peers, &ended, NOW_MS + 1000);
	tftp_peers_flush_now(&peers, NOW_MS + 1000);
	assert_in_range(bytes, 1, 1000);
	tftp_peers_fini(&peers);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(many_transfers_make_few_messages),
		cmocka_unit_test(texts_have_a_rate),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

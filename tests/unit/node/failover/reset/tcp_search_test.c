/* The search finds a client behind a firewall that passes only segments near its window. */
#include "node/failover/reset/tcp_search.h"

#include "proto/base/hash.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define TICK_MS 20
/* A record is trusted for 15 s, of which its age and the failover take five. */
#define LIMIT_MS 10000

static uint32_t below(uint64_t *seed, uint32_t bound)
{
	*seed = hash_mixed(seed, sizeof *seed, 1);
	return (uint32_t)(*seed % bound);
}

/* The client is `lead` bytes ahead, and the firewall has seen `lost` more. */
static int64_t found_after_ms(struct tcp_numbers numbers, uint32_t lead, uint32_t lost)
{
	const struct tcp_connection ends = {.numbers = numbers};
	struct tcp_segment probes[TCP_SEARCH_BURST];
	struct tcp_search search = {0};

	for (int64_t now_ms = 0; now_ms <= LIMIT_MS; now_ms += TICK_MS) {
		size_t count = tcp_search_step(&search, &ends, UINT32_MAX, now_ms, probes);
		for (size_t i = 0; i < count; i++) {
			uint32_t behind = numbers.sequence + lead - probes[i].sequence;
			if (probes[i].flags == TCP_SEGMENT_ACK && behind > 0 &&
				behind <= numbers.window - lost &&
				probes[i].acknowledged == numbers.client_sequence)
				return now_ms;
		}
	}
	return INT64_MAX;
}

static void a_client_is_found_up_to_the_next_renewal(void **state)
{
	(void)state;
	uint64_t seed = 1;

	for (unsigned i = 0; i < 500; i++) {
		struct tcp_numbers numbers = {
			.sequence = below(&seed, UINT32_MAX), .client_sequence = i};
		numbers.window = 65535u << below(&seed, 8);
		uint32_t lost = below(&seed, numbers.window / 2);
		assert_in_range(
			found_after_ms(numbers, below(&seed, 256u << 20), lost), 0, LIMIT_MS);
		/* After a planned move, only the segments in flight are in doubt. */
		assert_in_range(
			found_after_ms(numbers, below(&seed, numbers.window), lost), 0, 200);
	}
}

static void an_idle_client_gets_few_probes_and_no_early_syn(void **state)
{
	(void)state;
	const struct tcp_connection ends = {.local_port = 80};
	struct tcp_segment probes[TCP_SEARCH_BURST];
	struct tcp_search search = {0};
	size_t all = 0, with_syn = 0;

	for (int64_t now_ms = 0; now_ms < LIMIT_MS; now_ms += TICK_MS) {
		size_t count = tcp_search_step(&search, &ends, 0, now_ms, probes);
		all += count;
		with_syn += count > 0 && (probes[0].flags & TCP_SEGMENT_SYN) != 0;
		assert_true(with_syn == 0 || now_ms > 600);
	}
	assert_in_range(all, 30, 60);
	assert_in_range(with_syn, 10, all - 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_client_is_found_up_to_the_next_renewal),
		cmocka_unit_test(an_idle_client_gets_few_probes_and_no_early_syn),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A client's TCP header. tcp_ack_test.c covers the encoder. */
#include "proto/wire/packet/tcp_segment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* Its SACK blocks are a duplicate, the highest one beyond the wrap, and a lower one. */
static const uint8_t header[60] = {0xc3, 0x50, 0, 80, 0, 0, 0, 9, 255, 255, 255, 0, 0xf0, 0x10, 1,
	0, 0, 0, 0, 0, 1, 1, 8, 10, 0, 0, 0, 3, 0, 0, 0, 4, 1, 1, 5, 26, 255, 255, 0, 0, 255, 255,
	1, 0, 0, 0, 1, 0, 0, 0, 2, 0, 255, 255, 255, 8, 255, 255, 255, 16};

static void numbers_and_options_are_decoded(void **state)
{
	(void)state;
	struct tcp_segment segment;

	assert_true(tcp_segment_decode(header, sizeof header, &segment));
	assert_int_equal(segment.ends.client_port, 50000);
	assert_int_equal(segment.sequence, 9);
	assert_int_equal(segment.acknowledged, 0xffffff00);
	assert_int_equal(segment.window, 256);
	assert_int_equal(segment.echo, 4);
	assert_int_equal(segment.sacked_bytes, 0x300);
	assert_true(segment.has_timestamps && !segment.has_data);
}

static void damaged_headers_are_read_within_their_bounds(void **state)
{
	(void)state;
	struct tcp_segment segment;
	uint8_t damaged[sizeof header];

	for (size_t at = 0; at < sizeof header; at++) {
		assert_false(tcp_segment_decode(header, at, &segment));
		memcpy(damaged, header, sizeof header);
		for (unsigned value = 0; value < 256; value++) {
			damaged[at] = (uint8_t)value;
			bool is_valid = tcp_segment_decode(damaged, sizeof damaged, &segment);
			assert_false(is_valid && at == 35 && (value < 2 || value > 26));
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_and_options_are_decoded),
		cmocka_unit_test(damaged_headers_are_read_within_their_bounds),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The messages in a TCP stream, however the stream is divided into reads. */
#include "node/tracking/syslog/syslog_frame.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* `expected` has each message in square brackets, and an unfinished one in round ones. */
static void expect_bytes(const char *stream, size_t bytes, const char *expected)
{
	for (size_t chunk = 1; chunk <= bytes; chunk += 1 + chunk / 64) {
		struct syslog_frame frame = {0};
		char found[2 * SYSLOG_MESSAGE_BYTES] = "";
		size_t used = 0;

		for (size_t at = 0; at < bytes;) {
			at += syslog_frame_feed(&frame, (const uint8_t *)stream + at,
				chunk < bytes - at ? chunk : bytes - at);
			if (frame.state == SYSLOG_FRAME_COMPLETE)
				used += (size_t)snprintf(found + used, sizeof found - used,
					"[%.*s]", (int)frame.bytes, (const char *)frame.message);
		}
		if (syslog_frame_is_partial(&frame))
			snprintf(found + used, sizeof found - used, "(%.*s)", (int)frame.bytes,
				(const char *)frame.message);
		assert_string_equal(found, expected);
	}
}

#define EXPECT(stream, expected) expect_bytes(stream, sizeof(stream) - 1, expected)

static void a_line_ends_at_its_trailer(void **state)
{
	(void)state;
	EXPECT("<13>one\n<13>two\0\n\n<13>three\r\n<13>fo",
		"[<13>one][<13>two][<13>three\r](<13>fo)");
}

static void a_counted_message_may_contain_line_feeds(void **state)
{
	(void)state;
	EXPECT("7 <13>a\nb1 <10 <13>12 <3>9 <13>", "[<13>a\nb][<][<13>12 <3>](<13>)");
}

static void the_framing_may_change(void **state)
{
	(void)state;
	EXPECT("5 <13>a<13>b\n5 <13>c\n5 <13>d", "[<13>a][<13>b][<13>c][<13>d]");
}

static void digits_that_are_not_a_length_begin_a_line(void **state)
{
	(void)state;
	EXPECT("12 apples\n2026-01-01 x\n42\n0 <1>\n4294967297 <1>\n7 \n",
		"[12 apples][2026-01-01 x][42][0 <1>][4294967297 <1>][7 ]");
}

static void a_long_message_is_truncated_and_the_next_one_is_found(void **state)
{
	char stream[8000], expected[2 * SYSLOG_MESSAGE_BYTES];
	(void)state;

	snprintf(expected, sizeof expected, "[<%*s][<1>next]", SYSLOG_MESSAGE_BYTES - 1, "");
	snprintf(stream, sizeof stream, "<%4999s\n<1>next\n", "x");
	expect_bytes(stream, strlen(stream), expected);
	snprintf(stream, sizeof stream, "5000 <%4999s7 <1>next", "\nx");
	expect_bytes(stream, strlen(stream), expected);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_ends_at_its_trailer),
		cmocka_unit_test(a_counted_message_may_contain_line_feeds),
		cmocka_unit_test(the_framing_may_change),
		cmocka_unit_test(digits_that_are_not_a_length_begin_a_line),
		cmocka_unit_test(a_long_message_is_truncated_and_the_next_one_is_found),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

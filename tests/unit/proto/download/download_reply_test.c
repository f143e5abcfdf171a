/* Response headers against the part that the client has. tests/lab/images/test_download.py uses
 * real servers. */
#include "proto/download/download_reply.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define EARLIER "Mon, 01 Jan 2024 10:00:00 GMT"
#define LATER   "Mon, 01 Jan 2024 10:00:01 GMT"

static const struct download_part half = {
	.offset = 50, .bytes = 100, .has_bytes = true, .validator = "\"a\""};

static enum download_verdict check(struct download_reply reply, struct download_part *part)
{
	struct download_body body;
	const char *why;

	return download_reply_check(&reply, part, &body, &why);
}

static struct download_reply range(const char *content_range)
{
	return (struct download_reply){
		.status = 206, .content_range = content_range, .etag = "\"a\""};
}

static void assert_unusable(struct download_reply reply, struct download_part part)
{
	uint64_t offset = part.offset;

	assert_int_equal(check(reply, &part), DOWNLOAD_REPLY_UNUSABLE);
	assert_int_equal(part.offset, offset);
}

static void only_200_and_206_are_content(void **state)
{
	(void)state;
	for (long status = 100; status < 600; status++) {
		struct download_part part = {0};
		if (status != 200 && status != 206)
			assert_int_equal(check((struct download_reply){.status = status}, &part),
				DOWNLOAD_REPLY_STATUS);
	}
}

static void a_range_must_contain_the_next_byte_of_the_same_length_of_file(void **state)
{
	static const char *const good[] = {
		"bytes 50-99/100", "bytes 50-50/100", "bytes 0-99/100", "BYTES 49-60/*"};
	static const char *const bad[] = {NULL, "", "bytes 51-99/100", "bytes 0-49/100",
		"bytes 50-99/101", "bytes 50-100/100", "bytes 50-100/*", "bytes 50-49/100",
		"bytes */100", "bytes 50-99", "bytes 50-99/", "bytes 50-99/100x", "bytes -99/100",
		"bytes 50-", "items 50-99/100", "bytes 50-18446744073709551715/100"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(good); i++) {
		struct download_part part = half;
		assert_int_equal(check(range(good[i]), &part), DOWNLOAD_REPLY_CONTENT);
		assert_int_equal(part.offset, 50);
	}
	for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
		assert_unusable(range(bad[i]), half);
	assert_unusable(range("bytes 0-49/*"), (struct download_part){0});
}

static void a_range_must_be_of_the_same_version(void **state)
{
	struct download_reply reply = range("bytes 50-99/100");
	struct download_part dated = {.offset = 50, .validator = EARLIER}, immutable = half;

	(void)state;
	reply.resource = 1;
	assert_unusable(reply, half);
	reply.resource = 0;
	reply.etag = "\"b\"";
	assert_unusable(reply, half);
	reply.etag = "W/\"a\"";
	assert_unusable(reply, half);
	reply.etag = NULL;
	assert_unusable(reply, half);
	immutable.is_immutable = true;
	assert_int_equal(check(reply, &immutable), DOWNLOAD_REPLY_CONTENT);
	assert_int_equal(check(reply, &dated), DOWNLOAD_REPLY_CONTENT);
	reply.last_modified = LATER;
	assert_unusable(reply, dated);
}

static void only_a_strong_validator_is_kept(void **state)
{
	static const struct {
		struct download_reply reply;
		const char *validator;
	} cases[] = {
		{{.status = 200, .etag = "\"b\""}, "\"b\""},
		{{.status = 200, .etag = "\"b\"", .is_coded = true}, ""},
		{{.status = 200, .etag = "W/\"b\"", .last_modified = EARLIER, .date = LATER}, ""},
		{{.status = 200, .last_modified = EARLIER, .date = LATER}, EARLIER},
		{{.status = 200, .last_modified = LATER, .date = LATER}, ""},
		{{.status = 200, .last_modified = EARLIER}, ""},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct download_part part = half;
		assert_int_equal(check(cases[i].reply, &part), DOWNLOAD_REPLY_CONTENT);
		assert_int_equal(part.offset, 0);
		assert_string_equal(part.validator, cases[i].validator);
	}
}

static void lengths_must_agree(void **state)
{
	static const char *const bad[] = {"", "49", "50, 49", "50,", "-50", "5x"};
	struct download_reply reply = range("bytes 50-99/100");
	struct download_part part = half;

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
		reply.content_length = bad[i];
		assert_unusable(reply, half);
	}
	reply.content_length = "50, 50";
	assert_int_equal(check(reply, &part), DOWNLOAD_REPLY_CONTENT);
	reply.status = 200;
	assert_unusable(reply, half);
}

static void an_immutable_part_is_kept_when_the_whole_file_is_sent(void **state)
{
	struct download_part part = {
		.offset = 50, .bytes = 100, .has_bytes = true, .is_immutable = true};
	struct download_reply reply = {.status = 200, .content_length = "99"};

	(void)state;
	assert_unusable(reply, part);
	reply.content_length = "100";
	assert_int_equal(check(reply, &part), DOWNLOAD_REPLY_CONTENT);
	assert_int_equal(part.offset, 50);
	part.end = 60;
	assert_unusable(reply, part);
}

static void retry_after_is_seconds_or_a_date(void **state)
{
	static const uint64_t now_s = 784111777; /* Sun, 06 Nov 1994 08:49:37 GMT */
	static const struct {
		const char *retry_after, *date;
		uint64_t seconds;
	} cases[] = {
		{"120", NULL, 120},
		{"99999999999999999999999", NULL, UINT32_MAX},
		{"Sun, 06 Nov 1994 08:50:37 GMT", NULL, 60},
		{"Sunday, 06-Nov-94 08:50:37 GMT", "nonsense", 60},
		{"Sun Nov  6 08:50:37 1994", NULL, 60},
		{"Sun, 06 Nov 1994 07:00:30 GMT", "Sun, 06 Nov 1994 07:00:00 GMT", 30},
		{"Sun, 06 Nov 1994 07:00:30 GMT", NULL, 0},
		{"-5", NULL, 0},
		{"soon", NULL, 0},
		{"", NULL, 0},
		{NULL, NULL, 0},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		assert_int_equal(
			download_reply_retry_after_ms(cases[i].retry_after, cases[i].date, now_s),
			cases[i].seconds * 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_200_and_206_are_content),
		cmocka_unit_test(a_range_must_contain_the_next_byte_of_the_same_length_of_file),
		cmocka_unit_test(a_range_must_be_of_the_same_version),
		cmocka_unit_test(only_a_strong_validator_is_kept),
		cmocka_unit_test(lengths_must_agree),
		cmocka_unit_test(an_immutable_part_is_kept_when_the_whole_file_is_sent),
		cmocka_unit_test(retry_after_is_seconds_or_a_date),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

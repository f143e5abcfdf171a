/* Parts of a file, and conditions: Range, If-Range and If-None-Match. */
#include "node/files/http/http_range.h"
#include "tests/unit/node/files/http/http_site.h"

static void test_range_headers_alone(void **state)
{
	uint64_t offset = 7, length = 7;

	(void)state;
	assert_int_equal(http_range_parse(NULL, 10, &offset, &length), HTTP_RANGE_WHOLE);
	assert_int_equal(http_range_parse("lines=0-1", 10, &offset, &length), HTTP_RANGE_WHOLE);
	assert_int_equal(
		http_range_parse("bytes=0-", 0, &offset, &length), HTTP_RANGE_UNSATISFIABLE);
	assert_int_equal(
		http_range_parse("bytes=-5", 0, &offset, &length), HTTP_RANGE_UNSATISFIABLE);
	assert_int_equal(offset, 7);
	assert_int_equal(http_range_parse("BYTES= 3-4 ", 10, &offset, &length), HTTP_RANGE_PART);
	assert_int_equal(offset, 3);
	assert_int_equal(length, 2);
	assert_int_equal(http_range_parse("bytes=18446744073709551615-", 10, &offset, &length),
		HTTP_RANGE_UNSATISFIABLE);
	assert_int_equal(http_range_parse("bytes=2-18446744073709551616", 10, &offset, &length),
		HTTP_RANGE_PART);
	assert_int_equal(length, 8);
	assert_true(http_etag_in("\"a\" , W/\"b\"", "\"b\""));
	assert_false(http_etag_in("\"a\" \"b\"", "\"b\""));
	assert_false(http_etag_in("\"a", "\"a\""));
	assert_false(http_etag_in("", "\"a\""));
}

static void test_the_range_matrix(void **state)
{
	static const struct {
		const char *range;
		long status;
		uint32_t offset, length;
	} table[] = {
		{"0-0", 206, 0, 1},
		{"0-", 206, 0, SITE_FILE_BYTES},
		{"0-200002", 206, 0, SITE_FILE_BYTES},
		{"0-999999999", 206, 0, SITE_FILE_BYTES},
		{"1-32768", 206, 1, 32768},
		{"1-32769", 206, 1, 32769},
		{"100000-", 206, 100000, SITE_FILE_BYTES - 100000},
		{"200002-", 206, 200002, 1},
		{"200002-200002", 206, 200002, 1},
		{"-1", 206, 200002, 1},
		{"-50000", 206, SITE_FILE_BYTES - 50000, 50000},
		{"-999999999999999999999999", 206, 0, SITE_FILE_BYTES},
		{"200003-", 416, 0, 0},
		{"200003-200004", 416, 0, 0},
		{"99999999999999999999999999-", 416, 0, 0},
		{"-0", 416, 0, 0},
		/* not one range: the whole */
		{"5-2", 200, 0, SITE_FILE_BYTES},
		{"a-b", 200, 0, SITE_FILE_BYTES},
		{"-", 200, 0, SITE_FILE_BYTES},
		{"0-1,5-6", 200, 0, SITE_FILE_BYTES},
		{"", 200, 0, SITE_FILE_BYTES},
	};
	struct site *s = *state;

	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		struct reply r;
		char header[96], line[96];
		snprintf(header, sizeof header, "Range: bytes=%s", table[i].range);
		site_fetch(s, "/img/boot/linux.efi", header, &r);
		assert_int_equal(r.status, table[i].status);
		if (r.status == 416) {
			site_expect_header(&r, "Content-Range: bytes */200003\r\n");
		} else {
			assert_int_equal(r.bytes, table[i].length);
			assert_memory_equal(r.body, s->bytes + table[i].offset, table[i].length);
		}
		if (r.status == 206) {
			snprintf(line, sizeof line, "Content-Range: bytes %u-%u/200003\r\n",
				table[i].offset, table[i].offset + table[i].length - 1);
			site_expect_header(&r, line);
		}
		free(r.body);
	}
}

static void test_conditions(void **state)
{
	struct site *s = *state;
	const struct {
		const char *name, *value;
		long status;
	} table[] = {
		{"If-None-Match: %s", s->etag, 304},
		{"If-None-Match: W/%s", s->etag, 304},
		{"If-None-Match: \"other\", %s", s->etag, 304},
		{"If-None-Match: %s", "*", 304},
		{"If-None-Match: %s", "\"other\"", 200},
		{"If-None-Match: %s", "junk", 200},
	};

	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		struct reply r;
		char header[160];
		const char *at = strstr(table[i].name, "%s");
		snprintf(header, sizeof header, "%.*s%s", (int)(at - table[i].name), table[i].name,
			table[i].value);
		site_fetch(s, "/img/boot/linux.efi", header, &r);
		assert_int_equal(r.status, table[i].status);
		assert_int_equal(r.bytes, r.status == 304 ? 0 : SITE_FILE_BYTES);
		site_expect_header(&r, s->etag);
		free(r.body);
	}
}

static void test_if_range(void **state)
{
	struct site *s = *state;
	char same[128], url[256];
	const char *headers[] = {"Range: bytes=10-19", same, NULL};
	struct reply r;
	CURL *curl = curl_easy_init();

	snprintf(url, sizeof url, "%s/img/boot/linux.efi", s->base);
	snprintf(same, sizeof same, "If-Range: %s", s->etag);
	site_fetch_with(curl, url, headers, &r);
	assert_int_equal(r.status, 206);
	assert_memory_equal(r.body, s->bytes + 10, 10);
	free(r.body);
	strcpy(same, "If-Range: \"another version\"");
	site_fetch_with(curl, url, headers, &r);
	assert_int_equal(r.status, 200);
	assert_int_equal(r.bytes, SITE_FILE_BYTES);
	free(r.body);
	strcpy(same, "If-Range: Wed, 21 Oct 2015 07:28:00 GMT");
	site_fetch_with(curl, url, headers, &r);
	assert_int_equal(r.status, 200);
	free(r.body);
	curl_easy_cleanup(curl);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_range_headers_alone),
		TEST(test_the_range_matrix),
		TEST(test_conditions),
		TEST(test_if_range),
	};
	return cmocka_run_group_tests(tests, site_curl_start, site_curl_end);
}

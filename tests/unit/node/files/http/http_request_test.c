/* What the HTTP server makes of requests, odd and broken ones too. */
#include "tests/unit/node/files/http/http_site.h"

/* FIELD 42: EDK2 asks HEAD, then GET on the same connection. */
static void test_head_then_get_on_one_connection(void **state)
{
	struct site *s = *state;
	struct reply r;
	char url[256];
	CURL *curl = curl_easy_init();
	long connects = 0;

	snprintf(url, sizeof url, "%s/img/boot/linux.efi", s->base);
	curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
	site_fetch_with(curl, url, NULL, &r);
	assert_int_equal(r.status, 200);
	assert_int_equal(r.bytes, 0);
	site_expect_header(&r, "Content-Length: 200003\r\n");
	site_expect_header(&r, "Content-Type: application/efi\r\n");
	curl_easy_setopt(curl, CURLOPT_NOBODY, 0L);
	curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L);
	for (int i = 0; i < 3; i++) {
		site_fetch_with(curl, url, NULL, &r);
		assert_int_equal(r.status, 200);
		assert_memory_equal(r.body, s->bytes, SITE_FILE_BYTES);
		free(r.body);
		curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &connects);
		assert_int_equal(connects, 0);
	}
	curl_easy_cleanup(curl);
}

static void test_what_is_not_there(void **state)
{
	static const struct {
		const char *path;
		long status;
	} table[] = {
		{"/", 200},
		{"/img/none", 404},
		{"/none/x", 404},
		{"/blob/0000000000000000000000000000000000000000000000000000000000000000", 404},
		{"/img/%00", 400},
		{"/img/%zz", 400},
		{"/img/%2e%2e/x", 400},
		{"/img/..%2f..%2fetc%2fpasswd", 400},
		{"/img/..%5c..%5cetc", 400},
		{"/phone-home/nonsense", 404},
	};
	struct site *s = *state;

	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		struct reply r;
		char url[512];
		CURL *curl = curl_easy_init();
		snprintf(url, sizeof url, "%s%s", s->base, table[i].path);
		curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
		site_fetch_with(curl, url, NULL, &r);
		curl_easy_cleanup(curl);
		if (r.status != table[i].status)
			print_error("%s: %ld\n", table[i].path, r.status);
		assert_int_equal(r.status, table[i].status);
		free(r.body);
	}
}

/* All that is answered to these bytes and the end of them. */
static void raw(const struct site *s, const char *request, char *answer, size_t answer_bytes)
{
	int fd = http_ask(s->server, request);

	shutdown(fd, SHUT_WR);
	http_read_all(fd, answer, answer_bytes);
}

static void test_other_methods_are_refused(void **state)
{
	static const char *const methods[] = {"POST", "PUT", "DELETE", "OPTIONS", "PATCH", "FOO"};
	struct site *s = *state;
	struct http_stats stats;
	char request[256], answer[1024];

	for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
		snprintf(request, sizeof request,
			"%s /img/boot/linux.efi HTTP/1.1\r\n"
			"Host: x\r\n"
			"Content-Length: 5\r\n"
			"\r\n"
			"hello",
			methods[i]);
		raw(s, request, answer, sizeof answer);
		assert_int_equal(strncmp(answer, "HTTP/1.1 405 ", 13), 0);
		assert_non_null(strcasestr(answer, "Allow: GET, HEAD\r\n"));
	}
	http_server_get_stats(s->server, &stats);
	assert_int_equal(stats.refused_method, 6);
	assert_int_equal(stats.files, 0);
}

static void test_junk_does_not_hurt(void **state)
{
	static const char *const junk[] = {
		"\r\n\r\n",
		"GET\r\n\r\n",
		"GET / HTTP/9.9\r\n\r\n",
		"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
		"GET /img/boot/linux.efi HTTP/1.1\r\n",
		"GET /?",
		"GET / HTTP/1.1\r\nRange: bytes=0-\r\nRange: x\r\n\r\n",
		"GET http:// HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
	};
	struct site *s = *state;
	char answer[2048], *longest = malloc(60001);
	struct reply r;

	for (size_t i = 0; i < sizeof junk / sizeof junk[0]; i++)
		raw(s, junk[i], answer, sizeof answer);
	memset(longest, 'a', 60000);
	memcpy(longest, "GET /", 5);
	longest[60000] = '\0';
	raw(s, longest, answer, sizeof answer);
	/* a path that fits the headers' memory and not ours */
	strcpy(longest + 5000, " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
	raw(s, longest, answer, sizeof answer);
	assert_int_equal(strncmp(answer, "HTTP/1.1 400 ", 13), 0);
	free(longest);
	site_fetch(s, "/img/boot/linux.efi", NULL, &r);
	assert_int_equal(r.status, 200);
	free(r.body);
}

static void test_absolute_form_and_old_version(void **state)
{
	struct site *s = *state;
	char answer[1024];

	raw(s,
		"GET http://boot.example:80/img/none?x HTTP/1.1\r\n"
		"Host: a\r\n"
		"Connection: close\r\n"
		"\r\n",
		answer, sizeof answer);
	assert_int_equal(strncmp(answer, "HTTP/1.1 404 ", 13), 0);
	raw(s, "HEAD /img/boot/linux.efi HTTP/1.0\r\n\r\n", answer, sizeof answer);
	assert_int_equal(strncmp(answer, "HTTP/1.", 7), 0);
	assert_non_null(strstr(answer, " 200 OK"));
	assert_non_null(strcasestr(answer, "Content-Length: 200003\r\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_head_then_get_on_one_connection),
		TEST(test_what_is_not_there),
		TEST(test_other_methods_are_refused),
		TEST(test_junk_does_not_hurt),
		TEST(test_absolute_form_and_old_version),
	};
	return cmocka_run_group_tests(tests, site_curl_start, site_curl_end);
}

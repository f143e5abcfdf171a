/* Requests of HTTP/1.x as boot programs, tools and strangers send them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/wire/service/http1.h"

static char buffer[8192];

/* `text` is a whole head. */
static enum http1_result parse(const char *text, struct http1_head *ret_head)
{
	size_t bytes = strlen(text);
	assert_true(bytes < sizeof buffer);
	memcpy(buffer, text, bytes + 1);
	assert_int_equal(http1_head_bytes(buffer, bytes, 0), bytes);
	return http1_head_parse(buffer, bytes, ret_head);
}

static void a_head_tells_what_is_asked_for(void **state)
{
	(void)state;
	struct http1_head head;
	assert_int_equal(parse("GET /a?b=c HTTP/1.1\r\nHost: x:80\r\nRANGE:bytes=0-1 \r\n"
			       "X-Long: one\r\n  two\r\nEmpty:\r\n\r\n",
				 &head),
		HTTP1_OK);
	assert_string_equal(head.method, "GET");
	assert_string_equal(head.target, "/a?b=c");
	assert_false(head.is_1_0);
	assert_true(head.stays);
	assert_int_equal(head.header_count, 4);
	assert_string_equal(http1_header(&head, "Range"), "bytes=0-1");
	assert_string_equal(http1_header(&head, "x-long"), "one    two");
	assert_string_equal(http1_header(&head, "Empty"), "");
	assert_null(http1_header(&head, "Ho"));
}

/* Lines that end in LF, no Host, empty lines in front, and a path with spaces. */
static void what_boot_programs_send_is_taken(void **state)
{
	(void)state;
	struct http1_head head;
	assert_int_equal(parse("\r\n\nGET /my images/vm linuz HTTP/1.0\n\n", &head), HTTP1_OK);
	assert_string_equal(head.target, "/my images/vm linuz");
	assert_true(head.is_1_0);
	assert_false(head.stays);
	assert_int_equal(head.header_count, 0);
}

static void who_wants_to_stay_says_so(void **state)
{
	static const struct {
		const char *head;
		bool stays;
	} table[] = {
		{"GET / HTTP/1.1\r\n\r\n", true},
		{"GET / HTTP/1.1\r\nConnection: close\r\n\r\n", false},
		{"GET / HTTP/1.1\r\nConnection: TE, Close\r\n\r\n", false},
		{"GET / HTTP/1.1\r\nConnection: closed\r\n\r\n", true},
		{"GET / HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n", true},
		{"GET / HTTP/1.0\r\nConnection: keep-alive, close\r\n\r\n", false},
	};
	struct http1_head head;
	(void)state;
	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		assert_int_equal(parse(table[i].head, &head), HTTP1_OK);
		assert_int_equal(head.stays, table[i].stays);
	}
}

static void what_is_no_request_is_refused(void **state)
{
	static const struct {
		const char *head;
		enum http1_result result;
	} table[] = {
		{"GET\r\n\r\n", HTTP1_BAD},
		{"GET /\r\n\r\n", HTTP1_BAD},
		{" GET / HTTP/1.1\r\n\r\n", HTTP1_BAD},
		{"GET  HTTP/1.1\r\n\r\n", HTTP1_BAD},
		{"G:T / HTTP/1.1\r\n\r\n", HTTP1_BAD},
		{"GET / HTTP/2.0\r\n\r\n", HTTP1_VERSION},
		{"GET / HTTP/1.11\r\n\r\n", HTTP1_VERSION},
		{"GET / FTP/1.1\r\n\r\n", HTTP1_BAD},
		{"GET / HTTP/1.1\r\nnothing\r\n\r\n", HTTP1_BAD},
		{"GET / HTTP/1.1\r\nHost : x\r\n\r\n", HTTP1_BAD},
		{"GET / HTTP/1.1\r\n: x\r\n\r\n", HTTP1_BAD},
		{"GET / HTTP/1.1\r\nA: x\ry\r\n\r\n", HTTP1_BAD},
		/* Of a body's length there must be no doubt. */
		{"POST / HTTP/1.1\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\n", HTTP1_BAD},
		{"POST / HTTP/1.1\r\nContent-Length: +5\r\n\r\n", HTTP1_BAD},
		{"POST / HTTP/1.1\r\nContent-Length: \r\n\r\n", HTTP1_BAD},
		{"POST / HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\n", HTTP1_BAD},
		{"POST / HTTP/1.1\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n",
			HTTP1_BAD},
		{"POST / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n", HTTP1_BAD},
	};
	struct http1_head head;
	(void)state;
	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		enum http1_result result = parse(table[i].head, &head);
		if (result != table[i].result)
			print_error("%s: %d\n", table[i].head, (int)result);
		assert_int_equal(result, table[i].result);
	}
	char nul[] = "GET /\0 HTTP/1.1\r\n\r\n";
	assert_int_equal(http1_head_parse(nul, sizeof nul - 1, &head), HTTP1_BAD);
	assert_int_equal(
		parse("POST / HTTP/1.1\r\nContent-Length: 5\r\nContent-Length: 5\r\n\r\n", &head),
		HTTP1_OK);
	assert_int_equal(head.body_bytes, 5);
}

static void more_headers_than_there_are_places_for_are_refused(void **state)
{
	char text[4096] = "GET / HTTP/1.1\r\n";
	struct http1_head head;
	(void)state;
	for (unsigned i = 0; i < HTTP1_HEADERS_MAX; i++)
		strcat(text, "A: b\r\n");
	strcat(text, "\r\n");
	assert_int_equal(parse(text, &head), HTTP1_OK);
	text[strlen(text) - 2] = '\0';
	strcat(text, "A: b\r\n\r\n");
	assert_int_equal(parse(text, &head), HTTP1_MANY);
}

/* Whatever part of it is there, and whatever of that was seen before. */
static void the_end_of_a_head_is_found_once_it_is_there(void **state)
{
	static const char *const heads[] = {
		"GET / HTTP/1.1\r\nA: b\r\n\r\n", "GET / HTTP/1.1\nA: b\n\n", "\r\nGET /\r\n\n"};
	(void)state;
	for (size_t h = 0; h < 3; h++) {
		size_t whole = strlen(heads[h]);
		snprintf(buffer, sizeof buffer, "%sGET / HTTP/1.1\r\n\r\n", heads[h]);
		for (size_t seen = 0; seen < whole; seen++) {
			assert_int_equal(http1_head_bytes(buffer, seen, 0), 0);
			assert_int_equal(http1_head_bytes(buffer, whole, seen), whole);
			assert_int_equal(http1_head_bytes(buffer, whole + 10, seen), whole);
		}
	}
}

/* The body, taken `step` bytes at a time; -1: it is none. */
static int read_chunks(const char *text, size_t step, char *ret_body)
{
	struct http1_chunks chunks = {0};
	size_t at = 0, bytes = strlen(text), used, part_bytes, body = 0;
	const char *part;
	while (at < bytes) {
		size_t now = bytes - at < step ? bytes - at : step;
		enum http1_result result =
			http1_chunks_next(&chunks, text + at, now, &used, &part, &part_bytes);
		if (result == HTTP1_BAD)
			return -1;
		memcpy(ret_body + body, part, part_bytes);
		body += part_bytes;
		at += used;
		ret_body[body] = '\0';
		if (result == HTTP1_OK)
			return (int)at;
		assert_true(used > 0);
	}
	return 0;
}

static void a_body_in_chunks_is_put_together(void **state)
{
	static const char whole[] = "5\r\nhello\r\nA;x=\"y\"\r\n, world: 1\r\n0\r\nT: u\r\n\r\nGET";
	char body[64];
	(void)state;
	for (size_t step = 1; step < sizeof whole; step++) {
		assert_int_equal(read_chunks(whole, step, body), sizeof whole - 1 - 3);
		assert_string_equal(body, "hello, world: 1");
	}
	assert_int_equal(read_chunks("0\r\n\r\n", 9, body), 5);
	assert_int_equal(read_chunks("5\r\nhel", 9, body), 0);
	assert_int_equal(read_chunks("5\r\nhelloX", 99, body), -1);
	assert_int_equal(read_chunks("x\r\n", 9, body), -1);
	assert_int_equal(read_chunks("\r\n", 9, body), -1);
	assert_int_equal(read_chunks("fffffffffffffffff\r\n", 99, body), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_head_tells_what_is_asked_for),
		cmocka_unit_test(what_boot_programs_send_is_taken),
		cmocka_unit_test(who_wants_to_stay_says_so),
		cmocka_unit_test(what_is_no_request_is_refused),
		cmocka_unit_test(more_headers_than_there_are_places_for_are_refused),
		cmocka_unit_test(the_end_of_a_head_is_found_once_it_is_there),
		cmocka_unit_test(a_body_in_chunks_is_put_together),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Any bytes as a request: its end is the same however it comes, its strings lie within it, and a body
 * in chunks is the same in whichever parts it is read. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "proto/wire/service/http1.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expect(bool is_so)
{
	if (!is_so)
		abort();
}

static void check_string(const char *text, const char *data, size_t bytes)
{
	expect(text >= data && text < data + bytes && text + strlen(text) < data + bytes);
}

static void check_head(char *data, size_t bytes)
{
	struct http1_head head;

	if (http1_head_parse(data, bytes, &head) != HTTP1_OK)
		return;
	check_string(head.method, data, bytes);
	check_string(head.target, data, bytes);
	for (size_t i = 0; i < head.header_count; i++) {
		check_string(head.header[i].name, data, bytes);
		check_string(head.header[i].value, data, bytes);
	}
	expect(head.is_chunked ? head.body_bytes == 0 : true);
}

/* A sum of the body, read in parts of at most `step` bytes. */
static uint64_t read_body(
	const char *data, size_t bytes, size_t step, enum http1_result *ret_result)
{
	struct http1_chunks chunks = {0};
	uint64_t sum = 1;
	size_t at = 0;

	*ret_result = HTTP1_MORE;
	while (at < bytes && *ret_result == HTTP1_MORE) {
		size_t used, part_bytes;
		const char *part;
		*ret_result = http1_chunks_next(&chunks, data + at,
			bytes - at < step ? bytes - at : step, &used, &part, &part_bytes);
		expect(used > 0 && used <= bytes - at && part >= data &&
			part + part_bytes <= data + bytes);
		for (size_t i = 0; i < part_bytes; i++)
			sum = sum * 31 + (uint8_t)part[i];
		at += used;
	}
	return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *copy = malloc(size + 1);
	enum http1_result whole, bytewise;
	size_t end;

	memcpy(copy, data, size);
	end = http1_head_bytes(copy, size, 0);
	if (end > 0) {
		expect(end <= size && http1_head_bytes(copy, end - 1, 0) == 0);
		expect(http1_head_bytes(copy, size, end / 2) == end);
	}
	expect(read_body(copy, size, size, &whole) == read_body(copy, size, 1, &bytewise));
	expect(whole == bytewise);
	if (end > 0) {
		char *exact = malloc(end);
		memcpy(exact, copy, end);
		check_head(exact, end);
		free(exact);
	}
	free(copy);
	return 0;
}

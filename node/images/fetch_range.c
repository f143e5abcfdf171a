/* A few bytes of a blob from one node, into memory. */
#include "node/images/fetch_impl.h"

#include <stdio.h>
#include <string.h>

#define FETCH_RANGE_MS 1000L /* the calling thread serves other clients too */

struct range {
	uint8_t *data;
	size_t bytes, received;
};

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
	struct range *range = ctx;
	size_t bytes = size * count;

	if (bytes > range->bytes - range->received)
		return 0;
	memcpy(range->data + range->received, data, bytes);
	range->received += bytes;
	return bytes;
}

bool fetch_range(const char *base_url, const uint8_t sha256[32], uint64_t offset, size_t bytes,
	void *ret_data)
{
	struct fetch fetch = {.query = FETCH_QUERY_REPAIR};
	struct range range = {.data = ret_data, .bytes = bytes};
	CURL *curl = curl_easy_init();
	char text[48];

	if (curl == NULL)
		return false;
	memcpy(fetch.sha256, sha256, sizeof fetch.sha256);
	snprintf(text, sizeof text, "%llu-%llu", (unsigned long long)offset,
		(unsigned long long)(offset + bytes - 1));
	fetch_set_options(&fetch, curl, base_url, true);
	curl_easy_setopt(curl, CURLOPT_RANGE, text);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, FETCH_RANGE_MS);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, &range);
	CURLcode code = curl_easy_perform(curl);
	curl_easy_cleanup(curl);
	return code == CURLE_OK && range.received == bytes;
}

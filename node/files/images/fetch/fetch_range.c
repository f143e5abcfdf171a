/* A few bytes of a blob from one node, into memory. */
#include "node/files/images/fetch/fetch_impl.h"

#include <string.h>

#define FETCH_RANGE_MS 1000L /* the calling thread serves other clients too */

static int put(void *ctx, const void *data, size_t bytes)
{
	uint8_t **end = ctx;

	*end = mempcpy(*end, data, bytes);
	return 0;
}

bool fetch_range(const char *base_url, const uint8_t sha256[32], uint64_t offset, size_t bytes,
	void *ret_data)
{
	struct fetch fetch = {.query = FETCH_QUERY_REPAIR};
	uint8_t *end = ret_data;
	CURL *curl = curl_easy_init();
	struct download download = {.curl = curl,
		.part = {.offset = offset, .end = offset + bytes, .is_immutable = true},
		.put = put,
		.ctx = &end};

	if (curl == NULL)
		return false;
	memcpy(fetch.sha256, sha256, sizeof fetch.sha256);
	fetch_set_options(&fetch, curl, base_url, true);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, FETCH_RANGE_MS);
	enum download_result result = download_run(&download);
	curl_easy_cleanup(curl);
	return result == DOWNLOAD_COMPLETE && download.part.offset == download.part.end;
}

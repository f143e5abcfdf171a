/* What all requests for a blob have in common. */
#include "node/files/images/fetch/fetch_impl.h"

#include "proto/base/text.h"

#include <stdio.h>

#define FETCH_BUFFER_BYTES (256l << 10)

void fetch_set_common(CURL *curl)
{
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http");
	curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
	curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, FETCH_BUFFER_BYTES);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, 3000L);
}

void fetch_set_url(CURL *curl, const char *base_url, const uint8_t sha256[32], const char *query)
{
	char url[FETCH_URL_BYTES + 96], digits[65];

	snprintf(url, sizeof url, "%s/blob/%s%s%s", base_url,
		text_hex_format(sha256, 32, digits, sizeof digits), query != NULL ? "?" : "",
		query != NULL ? query : "");
	curl_easy_setopt(curl, CURLOPT_URL, url);
}

void fetch_set_options(const struct fetch *fetch, CURL *curl, const char *base_url, bool is_borne)
{
	curl_easy_reset(curl);
	fetch_set_common(curl);
	fetch_set_url(curl, base_url, fetch->sha256, fetch->query);
	if (fetch->connect_ms > 0)
		curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)fetch->connect_ms);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT,
		fetch->slow_bytes > 1024 && !is_borne ? (long)fetch->slow_bytes : 1024L);
	curl_easy_setopt(
		curl, CURLOPT_LOW_SPEED_TIME, (long)(fetch->silence_s > 0 ? fetch->silence_s : 10));
}

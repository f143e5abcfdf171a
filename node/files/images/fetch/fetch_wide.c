/* A blob from several sources at once: each that is free is asked for the next piece (pieces.h) by
 * an HTTP range, all on one curl multi handle. Whoever was overtaken may send to the end: who
 * breaks off makes the source doubt its disk (blob_suspect()). */
#include "node/files/images/fetch/fetch_impl.h"

#include "node/files/images/fetch/pieces.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WIDE_REQUESTS_MAX 8
#define WIDE_POLL_MS      100

_Static_assert(PIECES_MEMORY == FETCH_WIDE_MEMORY, "told in fetch.h");

struct wide;

struct request {
	struct wide *wide;
	CURL *curl;
	struct download download;
	char base_url[FETCH_URL_BYTES]; /* "": it is free */
	struct pieces_range range;
	uint64_t at; /* of the next byte that comes */
	uint64_t start_us;
};

struct wide {
	const struct fetch *fetch;
	struct blob_writer *writer;
	CURLM *multi;
	struct pieces pieces;
	struct request request[WIDE_REQUESTS_MAX];
	unsigned running;
	uint64_t received;
	int disk_error;
	char *error;
	size_t error_bytes;
};

/* ---- bytes that come */

static int write_next(struct wide *wide, const void *data, size_t bytes)
{
	int err = blob_writer_gather(wide->writer, data, bytes);

	if (err == 0)
		pieces_wrote(&wide->pieces, bytes, clock_now_ms());
	return err;
}

/* Readers get what has arrived before curl waits for more. */
static void flush(struct wide *wide)
{
	const struct fetch *fetch = wide->fetch;

	if (wide->disk_error == 0)
		wide->disk_error = blob_writer_flush(wide->writer);
	if (wide->disk_error == 0 && fetch->on_bytes != NULL)
		fetch->on_bytes(fetch->ctx, wide->pieces.written);
}

static int take(struct wide *wide, uint64_t at, const char *data, size_t bytes)
{
	const uint8_t *waiting;
	size_t used, next;
	int err = 0;

	while (bytes > 0 && err == 0) {
		used = pieces_take(&wide->pieces, at, data, bytes, &next);
		if (used == 0) {
			used = next;
			err = write_next(wide, data, next);
		}
		at += used;
		data += used;
		bytes -= used;
		while (err == 0 && (waiting = pieces_waiting(&wide->pieces, &next)) != NULL)
			err = write_next(wide, waiting, next);
	}
	return err;
}

static int put(void *ctx, const void *data, size_t bytes)
{
	struct request *request = ctx;
	struct wide *wide = request->wide;

	if (wide->disk_error != 0)
		return wide->disk_error;
	wide->received += bytes;
	wide->disk_error = take(wide, request->at, data, bytes);
	request->at += bytes;
	return wide->disk_error;
}

/* ---- requests */

static void begin(struct wide *wide, struct request *request, const char *base_url)
{
	if (request->curl == NULL)
		request->curl = mem_check(curl_easy_init());
	request->wide = wide;
	request->at = request->range.from;
	request->start_us = clock_now_us();
	snprintf(request->base_url, sizeof request->base_url, "%s", base_url);
	fetch_set_options(wide->fetch, request->curl, base_url, false);
	request->download = (struct download){.curl = request->curl,
		.part = {.offset = request->range.from,
			.end = request->range.to,
			.bytes = wide->fetch->bytes,
			.has_bytes = true,
			.is_immutable = true},
		.put = put,
		.ctx = request};
	download_start(&request->download);
	curl_easy_setopt(request->curl, CURLOPT_PRIVATE, request);
	if (curl_multi_add_handle(wide->multi, request->curl) != CURLM_OK)
		abort(); /* only for a handle that is in use */
	pieces_ask(&wide->pieces, &request->range, request->start_us / 1000);
	wide->running++;
}

/* CURLE_ABORTED_BY_CALLBACK: the request is no longer needed. */
static void end(struct wide *wide, struct request *request, CURLcode code)
{
	const struct fetch *fetch = wide->fetch;
	uint64_t took_ms = (clock_now_us() - request->start_us) / 1000;

	curl_multi_remove_handle(wide->multi, request->curl);
	bool failed = download_finish(&request->download, code) != DOWNLOAD_COMPLETE &&
		      code != CURLE_ABORTED_BY_CALLBACK && wide->disk_error == 0;
	if (failed) {
		snprintf(wide->error, wide->error_bytes, "%s: %s", request->base_url,
			request->download.error);
	}
	pieces_end(&wide->pieces, &request->range, took_ms, request->at == request->range.to);
	if (fetch->on_source != NULL) {
		fetch->on_source(fetch->ctx, request->base_url, request->at - request->range.from,
			took_ms, failed);
	}
	request->base_url[0] = '\0';
	wide->running--;
}

static void end_those_done(struct wide *wide)
{
	struct request *request;
	struct CURLMsg *message;
	int left;

	while ((message = curl_multi_info_read(wide->multi, &left)) != NULL) {
		CURLcode code = message->data.result; /* end() frees the message */
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &request);
		end(wide, request, code);
	}
}

/* Whoever is free gets what is next. */
static void begin_more(struct wide *wide)
{
	const struct fetch *fetch = wide->fetch;

	for (size_t i = 0; i < WIDE_REQUESTS_MAX; i++) {
		struct request *request = &wide->request[i];
		const char *base_url;
		if (request->base_url[0] != '\0')
			continue;
		if (!pieces_next(&wide->pieces, clock_now_ms(), &request->range))
			return;
		base_url = fetch->choose(fetch->ctx, wide->running == 0);
		if (base_url == NULL)
			return;
		begin(wide, request, base_url);
	}
}

static int run(struct wide *wide)
{
	const struct fetch *fetch = wide->fetch;
	int unused;

	while (wide->pieces.written < wide->pieces.end) {
		begin_more(wide);
		if (wide->running == 0)
			return 0;
		curl_multi_poll(wide->multi, NULL, 0, WIDE_POLL_MS, NULL);
		curl_multi_perform(wide->multi, &unused);
		flush(wide);
		end_those_done(wide);
		if (wide->disk_error != 0)
			return error_set(wide->disk_error, wide->error, wide->error_bytes, "%s",
				strerror(-wide->disk_error));
		if (fetch->stop != NULL && atomic_load(fetch->stop))
			return error_set(
				-ECANCELED, wide->error, wide->error_bytes, "the node is stopping");
	}
	return 1;
}

int fetch_wide(const struct fetch *fetch, struct blob_writer *writer, uint64_t *have,
	uint64_t *received, char *ret_error, size_t error_bytes)
{
	struct wide wide = {.fetch = fetch,
		.writer = writer,
		.multi = mem_check(curl_multi_init()),
		.error = ret_error,
		.error_bytes = error_bytes};
	uint8_t *memory = mem_alloc(PIECES_MEMORY);
	int result;

	assert(fetch->choose != NULL);
	pieces_init(&wide.pieces, *have, fetch->bytes, memory);
	result = run(&wide);
	for (size_t i = 0; i < WIDE_REQUESTS_MAX; i++) {
		if (wide.request[i].base_url[0] != '\0')
			end(&wide, &wide.request[i], CURLE_ABORTED_BY_CALLBACK);
		curl_easy_cleanup(wide.request[i].curl);
	}
	curl_multi_cleanup(wide.multi);
	free(memory);
	*have = wide.pieces.written;
	*received += wide.received;
	return result;
}

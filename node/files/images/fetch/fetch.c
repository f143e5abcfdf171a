#include "node/files/images/fetch/fetch.h"

#include "node/files/images/fetch/pieces.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/download/download.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- what all requests for a blob have in common */

#define FETCH_BUFFER_BYTES (256l << 10)

static void fetch_set_common(CURL *curl)
{
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http");
	curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
	curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, FETCH_BUFFER_BYTES);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, 3000L);
}

/* `query` may be NULL. */
static void fetch_set_url(
	CURL *curl, const char *base_url, const uint8_t sha256[32], const char *query)
{
	char url[FETCH_URL_BYTES + 96], digits[65];

	snprintf(url, sizeof url, "%s/blob/%s%s%s", base_url,
		text_hex_format(sha256, 32, digits, sizeof digits), query != NULL ? "?" : "",
		query != NULL ? query : "");
	curl_easy_setopt(curl, CURLOPT_URL, url);
}

/* All but what becomes of the bytes, and which of them are asked for. is_borne: however slow. */
static void fetch_set_options(
	const struct fetch *fetch, CURL *curl, const char *base_url, bool is_borne)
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

/* ---- several sources at once
 * Each that is free is asked for the next piece (pieces.h) by an HTTP range, all on one curl multi
 * handle. Whoever was overtaken may send to the end: who breaks off makes the source doubt its disk
 * (blob_suspect()). */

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
static void flush_wide(struct wide *wide)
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

static int put_piece(void *ctx, const void *data, size_t bytes)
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

static void begin_request(struct wide *wide, struct request *request, const char *base_url)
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
		.put = put_piece,
		.ctx = request};
	download_start(&request->download);
	curl_easy_setopt(request->curl, CURLOPT_PRIVATE, request);
	if (curl_multi_add_handle(wide->multi, request->curl) != CURLM_OK)
		abort(); /* only for a handle that is in use */
	pieces_ask(&wide->pieces, &request->range, request->start_us / 1000);
	wide->running++;
}

/* CURLE_ABORTED_BY_CALLBACK: the request is no longer needed. */
static void end_request(struct wide *wide, struct request *request, CURLcode code)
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
		CURLcode code = message->data.result; /* end_request() frees the message */
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &request);
		end_request(wide, request, code);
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
		begin_request(wide, request, base_url);
	}
}

static int run_wide(struct wide *wide)
{
	const struct fetch *fetch = wide->fetch;
	int unused;

	while (wide->pieces.written < wide->pieces.end) {
		begin_more(wide);
		if (wide->running == 0)
			return 0;
		curl_multi_poll(wide->multi, NULL, 0, WIDE_POLL_MS, NULL);
		curl_multi_perform(wide->multi, &unused);
		flush_wide(wide);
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

/* Several sources bring the blob from *have on, which goes up. 1: all of it is written, none is
 * proved; 0: no source is left; negative errno. ret_error: as fetch_run(), when it is not 1. */
static int fetch_wide(const struct fetch *fetch, struct blob_writer *writer, uint64_t *have,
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
	result = run_wide(&wide);
	for (size_t i = 0; i < WIDE_REQUESTS_MAX; i++) {
		if (wide.request[i].base_url[0] != '\0')
			end_request(&wide, &wide.request[i], CURLE_ABORTED_BY_CALLBACK);
		curl_easy_cleanup(wide.request[i].curl);
	}
	curl_multi_cleanup(wide.multi);
	free(memory);
	*have = wide.pieces.written;
	*received += wide.received;
	return result;
}

/* ---- one source after another */

/* One request to one source. */
struct transfer {
	const struct fetch *fetch;
	CURL *curl;
	struct blob_writer *writer;
	uint64_t have;     /* given to the writer */
	uint64_t received; /* by the request */
	bool is_last;      /* of the sources */
};

static void tell_bytes(const struct transfer *transfer)
{
	const struct fetch *fetch = transfer->fetch;

	if (fetch->on_bytes != NULL)
		fetch->on_bytes(fetch->ctx, transfer->have);
}

static int put(void *ctx, const void *data, size_t bytes)
{
	struct transfer *transfer = ctx;
	int err = blob_writer_gather(transfer->writer, data, bytes);

	transfer->received += bytes;
	if (err == 0)
		transfer->have += bytes;
	return err;
}

/* Readers get what has arrived before curl waits for more. */
static int flush(const struct transfer *transfer)
{
	int err = blob_writer_flush(transfer->writer);

	if (err == 0)
		tell_bytes(transfer);
	return err;
}

static int on_progress(
	void *ctx, curl_off_t total, curl_off_t now, curl_off_t upload_total, curl_off_t upload_now)
{
	const struct transfer *transfer = ctx;

	(void)total;
	(void)now;
	(void)upload_total;
	(void)upload_now;
	(void)flush(transfer); /* the next write repeats its error */
	return transfer->fetch->stop != NULL && atomic_load(transfer->fetch->stop);
}

static void set_options(struct transfer *transfer, const char *base_url)
{
	fetch_set_options(transfer->fetch, transfer->curl, base_url, transfer->is_last);
	curl_easy_setopt(transfer->curl, CURLOPT_NOPROGRESS, 0L);
	curl_easy_setopt(transfer->curl, CURLOPT_XFERINFOFUNCTION, on_progress);
	curl_easy_setopt(transfer->curl, CURLOPT_XFERINFODATA, transfer);
}

/* Open the blob's writer; what is there already may be all of it. 1: complete; 0: go on; negative
 * errno. */
static int begin(struct transfer *transfer)
{
	const struct fetch *fetch = transfer->fetch;
	bool resume = true;
	int err;

	for (;;) {
		err = fetch->is_unkept ? blob_writer_open_unkept(fetch->blobs, fetch->sha256,
						 fetch->bytes, &transfer->writer)
				       : blob_writer_open(fetch->blobs, fetch->sha256, fetch->bytes,
						 resume, &transfer->writer, &transfer->have);
		if (err != 0)
			return err;
		if (transfer->have < fetch->bytes)
			break;
		err = blob_writer_commit(transfer->writer);
		transfer->writer = NULL;
		if (err == 0)
			return 1;
		if ((err != -EBADMSG && err != -EIO) || !resume)
			return err;
		resume = false; /* an earlier try left what is no good, and is gone now */
	}
	if (fetch->on_file != NULL)
		fetch->on_file(fetch->ctx, transfer->writer);
	tell_bytes(transfer);
	return 0;
}

/* The bytes are all here: are they the blob? 1 yes; 0: no, and nobody was told of them: the next
 * source begins anew; negative errno. */
static int finish(struct transfer *transfer)
{
	const struct fetch *fetch = transfer->fetch;
	int err = fetch->prove != NULL ? fetch->prove(fetch->prove_ctx, transfer->writer)
				       : blob_writer_commit(transfer->writer);

	transfer->writer = NULL;
	if (err == -EBADMSG && fetch->on_bytes == NULL)
		return 0;
	return err == 0 ? 1 : err;
}

/* 1: all bytes are written; 0: another source may do better; negative errno: none will. */
static int perform(struct transfer *transfer, const char *base_url, uint64_t *received,
	char *ret_error, size_t error_bytes)
{
	const struct fetch *fetch = transfer->fetch;
	struct download download = {.curl = transfer->curl,
		.part = {.offset = transfer->have,
			.bytes = fetch->bytes,
			.has_bytes = true,
			.is_immutable = true},
		.put = put,
		.ctx = transfer};
	uint64_t start_us = clock_now_us();

	transfer->received = 0;
	set_options(transfer, base_url);
	if (fetch->on_ask != NULL)
		fetch->on_ask(fetch->ctx, base_url);
	bool is_complete = download_run(&download) == DOWNLOAD_COMPLETE;
	bool is_stopping = download.code == CURLE_ABORTED_BY_CALLBACK;
	int disk_error = download.sink_error != 0 ? download.sink_error : flush(transfer);
	*received += transfer->received;
	if (fetch->on_source != NULL) {
		fetch->on_source(fetch->ctx, base_url, transfer->received,
			(clock_now_us() - start_us) / 1000, !is_complete && !is_stopping);
	}
	if (disk_error != 0)
		return error_set(disk_error, ret_error, error_bytes, "%s", strerror(-disk_error));
	if (is_complete)
		return 1;
	if (is_stopping)
		return error_set(-ECANCELED, ret_error, error_bytes, "the node is stopping");
	return error_set(0, ret_error, error_bytes, "%s: %s", base_url, download.error);
}

static void explain(int err, const char *who, char *ret_error, size_t error_bytes)
{
	snprintf(ret_error, error_bytes, "%s: %s", who,
		err == -EBADMSG ? "the data does not match the requested file" : strerror(-err));
}

/* 1: the blob is there; 0: try the next source; negative errno: give up. */
static int try_source(struct transfer *transfer, const char *base_url, uint64_t *received,
	char *ret_error, size_t error_bytes)
{
	int err = transfer->writer == NULL ? begin(transfer) : 0;

	if (err == 0) {
		err = perform(transfer, base_url, received, ret_error, error_bytes);
		if (err != 1)
			return err;
		err = finish(transfer);
		if (err == 0)
			explain(-EBADMSG, base_url, ret_error, error_bytes);
	}
	if (err < 0)
		explain(err, base_url, ret_error, error_bytes);
	return err;
}

/* The same from several sources at once; 0: one after another is to be asked for the rest. */
static int try_several(
	struct transfer *transfer, uint64_t *received, char *ret_error, size_t error_bytes)
{
	const struct fetch *fetch = transfer->fetch;
	int err = begin(transfer);

	if (err == 0 && fetch->bytes - transfer->have >= FETCH_WIDE_MIN) {
		err = fetch_wide(
			fetch, transfer->writer, &transfer->have, received, ret_error, error_bytes);
		if (err <= 0)
			return err;
		err = finish(transfer);
	}
	if (err == -EBADMSG)
		explain(err, "several nodes", ret_error, error_bytes);
	else if (err < 0)
		snprintf(ret_error, error_bytes, "%s", strerror(-err));
	return err;
}

int fetch_run(
	const struct fetch *fetch, uint64_t *ret_received, char *ret_error, size_t error_bytes)
{
	struct transfer transfer = {.fetch = fetch, .curl = mem_check(curl_easy_init())};
	uint64_t size;
	int result = 0;

	assert(fetch != NULL && ret_received != NULL && ret_error != NULL && error_bytes > 0);
	*ret_received = 0;
	snprintf(ret_error, error_bytes, "no other node is known to have the file");
	if (blob_exists(fetch->blobs, fetch->sha256, &size) && size == fetch->bytes)
		result = 1;
	if (result == 0 && fetch->choose != NULL && fetch->bytes >= FETCH_WIDE_MIN)
		result = try_several(&transfer, ret_received, ret_error, error_bytes);
	for (size_t i = 0; i < fetch->base_url_count && result == 0; i++) {
		transfer.is_last = i + 1 == fetch->base_url_count;
		result = try_source(
			&transfer, fetch->base_urls[i], ret_received, ret_error, error_bytes);
	}
	blob_writer_abort(transfer.writer, true); /* nothing, unless it goes on another time */
	curl_easy_cleanup(transfer.curl);
	return result == 1 ? 0 : result == 0 ? -EHOSTUNREACH : result;
}

/* ---- many small blobs from one node */

static int put_small(void *writer, const void *data, size_t bytes)
{
	return blob_writer_gather(writer, data, bytes);
}

/* 0, -EHOSTUNREACH, or the error of the disk. */
static int get_one(
	CURL *curl, const char *base_url, const struct blob_small *file, struct blob_writer *writer)
{
	struct download download = {.curl = curl,
		.part = {.bytes = file->bytes, .has_bytes = true, .is_immutable = true},
		.put = put_small,
		.ctx = writer};

	fetch_set_url(curl, base_url, file->sha256, NULL);
	if (download_run(&download) == DOWNLOAD_COMPLETE)
		return 0;
	return download.sink_error != 0 ? download.sink_error : -EHOSTUNREACH;
}

/* Those that another one writes just now are left to fetch_run(), which waits for it. */
static size_t get_all(struct blob_store *blobs, const char *base_url, struct blob_small *files,
	size_t count, const atomic_bool *stop, struct blob_writer **ret_writers, size_t *ret_from)
{
	struct blob_writer *writer;
	CURL *curl = mem_check(curl_easy_init());
	bool goes_on = true;
	size_t came = 0;

	fetch_set_common(curl);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT, 10L);
	for (size_t i = 0; i < count && goes_on && !atomic_load(stop); i++) {
		uint64_t bytes;
		if (blob_exists(blobs, files[i].sha256, &bytes) && bytes == files[i].bytes) {
			files[i].error = 0; /* it has come another way */
			continue;
		}
		files[i].error = blob_writer_open(
			blobs, files[i].sha256, files[i].bytes, false, &writer, NULL);
		if (files[i].error != 0)
			continue;
		files[i].error = get_one(curl, base_url, &files[i], writer);
		goes_on = files[i].error == 0;
		if (goes_on) {
			ret_from[came] = i;
			ret_writers[came++] = writer;
		} else {
			blob_writer_abort(writer, false);
		}
	}
	curl_easy_cleanup(curl);
	return came;
}

uint64_t fetch_many(struct blob_store *blobs, const char *base_url, struct blob_small *files,
	size_t count, const atomic_bool *stop)
{
	struct blob_writer *writers[FETCH_MANY_FILES];
	size_t from[FETCH_MANY_FILES], came;
	int errors[FETCH_MANY_FILES];
	uint64_t received = 0;

	assert(count <= FETCH_MANY_FILES);
	for (size_t i = 0; i < count; i++)
		files[i].error = -EHOSTUNREACH;
	came = get_all(blobs, base_url, files, count, stop, writers, from);
	blob_writer_commit_many(writers, came, errors);
	for (size_t i = 0; i < came; i++) {
		files[from[i]].error = errors[i];
		received += files[from[i]].bytes;
	}
	return received;
}

/* ---- a few bytes of a blob from one node, into memory */

#define FETCH_RANGE_MS 1000L /* the calling thread serves other clients too */

static int put_range(void *ctx, const void *data, size_t bytes)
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
		.put = put_range,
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

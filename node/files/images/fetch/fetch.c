#include "node/files/images/fetch/fetch_impl.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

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
		err == -EBADMSG ? FETCH_WRONG_DATA : strerror(-err));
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

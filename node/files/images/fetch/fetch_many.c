#include "node/files/images/fetch/fetch_many.h"

#include "node/files/images/fetch/fetch_impl.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>

static int put(void *writer, const void *data, size_t bytes)
{
	return blob_writer_gather(writer, data, bytes);
}

/* 0, -EHOSTUNREACH, or the error of the disk. */
static int get_one(
	CURL *curl, const char *base_url, const struct blob_small *file, struct blob_writer *writer)
{
	struct download download = {.curl = curl,
		.part = {.bytes = file->bytes, .has_bytes = true, .is_immutable = true},
		.put = put,
		.ctx = writer};

	fetch_set_url(curl, base_url, file->sha256, NULL);
	if (download_run(&download) == DOWNLOAD_COMPLETE)
		return 0;
	return download.sink_error != 0 ? download.sink_error : -EHOSTUNREACH;
}

/* Those that another one writes just now are left to fetch.h, which waits for it. */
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

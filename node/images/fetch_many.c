#include "node/images/fetch_many.h"

#include "node/images/fetch_impl.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>

/* The one that comes now. */
struct arriving {
	struct blob_writer *writer;
	uint64_t left;
	int error; /* of the disk */
};

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
	struct arriving *arriving = ctx;
	size_t bytes = size * count;

	if (bytes > arriving->left)
		return 0; /* that is another file */
	arriving->error = blob_writer_append(arriving->writer, data, bytes);
	arriving->left -= bytes;
	return arriving->error == 0 ? bytes : 0;
}

static void set_options(CURL *curl, struct arriving *arriving)
{
	fetch_set_common(curl);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT, 10L);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, arriving);
}

/* Those that another one writes just now are left to fetch.h, which waits for it. */
static size_t get_all(struct blob_store *blobs, const char *base_url, struct blob_small *files,
	size_t count, const atomic_bool *stop, struct blob_writer **ret_writers, size_t *ret_from)
{
	struct arriving arriving = {0};
	CURL *curl = mem_check(curl_easy_init());
	bool goes_on = true;
	size_t came = 0;

	set_options(curl, &arriving);
	for (size_t i = 0; i < count && goes_on && !atomic_load(stop); i++) {
		uint64_t bytes;
		if (blob_exists(blobs, files[i].sha256, &bytes) && bytes == files[i].bytes) {
			files[i].error = 0; /* it has come another way */
			continue;
		}
		files[i].error = blob_writer_open(
			blobs, files[i].sha256, files[i].bytes, false, &arriving.writer, NULL);
		if (files[i].error != 0)
			continue;
		arriving.left = files[i].bytes;
		fetch_set_url(curl, base_url, files[i].sha256, NULL);
		goes_on = curl_easy_perform(curl) == CURLE_OK && arriving.left == 0;
		if (goes_on) {
			ret_from[came] = i;
			ret_writers[came++] = arriving.writer;
		} else {
			files[i].error = arriving.error != 0 ? arriving.error : -EHOSTUNREACH;
			blob_writer_abort(arriving.writer, false);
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
	blob_writer_commit_many(blobs, writers, came, errors);
	for (size_t i = 0; i < came; i++) {
		files[from[i]].error = errors[i];
		received += files[from[i]].bytes;
	}
	return received;
}

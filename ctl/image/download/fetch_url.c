#include "ctl/image/download/fetch_url.h"

#include "ctl/cli/show.h"
#include "ctl/image/download/fetch_proxy.h"
#include "ctl/image/media/temp_tree.h"
#include "ctl/image/media/unpack_stream.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/version.h"
#include "proto/download/download.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/sendfile.h>
#include <unistd.h>

#define FETCH_CONNECT_S   10L
#define FETCH_REDIRECTS   10L
#define FETCH_PAUSE_MS    500u
#define FETCH_RESUME_MS   100u              /* the pause after a try that has advanced */
#define FETCH_WAIT_MAX_MS (10u * 60 * 1000) /* for Retry-After */
#define FETCH_TAKE_BYTES  (256l << 10)      /* at once, at most */

struct fetching {
	const struct ctl *ctl;
	struct fetch_url *fetch;
	bool has_begun; /* in this try */
	const struct download_part *part;
	int result; /* why a callback stopped the download, with `error` */
	char *error;
	size_t error_bytes;
};

/* ---- the content coding (RFC 9110 §8.4) */

#define COPY_BYTES  (1u << 30)
#define UNDECODABLE "the server used a Content-Encoding that cannot be decoded"

static bool has_checksum(int fd, const struct checksum *wanted)
{
	struct checksum found;

	return wanted->kind != CHECKSUM_NONE && checksum_of_file(wanted->kind, fd, &found) == 0 &&
	       checksum_equal(wanted, &found);
}

/* A .gz file that would be gzip no more was only labelled, not compressed a second time. */
static bool is_only_labelled(int fd, const struct download *download)
{
	const int magic = download->coding == DOWNLOAD_CODING_GZIP ? 0x1f : 0x28;
	const void *block;

	if (!download->is_named_as_coded)
		return false;
	struct unpack_stream *stream = unpack_stream_new_outer(fd);
	ssize_t bytes = unpack_stream_read(stream, &block);
	bool is_labelled = bytes == 0 || (bytes > 0 && *(const uint8_t *)block != magic);

	unpack_stream_free(stream);
	return is_labelled;
}

/* 0 or a negative errno. */
static int copy_back(int from_fd, int to_fd)
{
	off_t at = 0;
	ssize_t bytes = ftruncate(to_fd, 0) == 0 && lseek(to_fd, 0, SEEK_SET) == 0 ? 1 : -1;

	while (bytes > 0)
		bytes = sendfile(to_fd, from_fd, &at, COPY_BYTES);
	return bytes == 0 ? 0 : -errno;
}

/* libcurl's decoders would accept a truncated stream. */
static int decode(int fd, const char *path, char *ret_error, size_t error_bytes)
{
	struct unpack_stream *stream = unpack_stream_new_outer(fd);
	const struct unpack_stream_state *state = unpack_stream_state(stream);
	const void *block;
	ssize_t bytes = 0;
	int result = CTL_OK;

	int decoded_fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int err = decoded_fd >= 0 ? 0 : -errno;

	while (err == 0 && (bytes = unpack_stream_read(stream, &block)) > 0 && state->is_compressed)
		err = file_write_all(decoded_fd, block, (size_t)bytes);
	if (err == 0 && (bytes < 0 || !state->is_compressed))
		result = error_set(CTL_REFUSED, ret_error, error_bytes, UNDECODABLE ": %s",
			bytes < 0 ? state->error : "the data is not compressed");
	else if (err == 0)
		err = copy_back(decoded_fd, fd);
	if (err != 0)
		result = error_set(CTL_REFUSED, ret_error, error_bytes,
			"cannot write the decoded data: %s", strerror(-err));
	if (decoded_fd >= 0)
		close(decoded_fd);
	unpack_stream_free(stream);
	return result;
}

/* Replaces the content of fetch->fd by its decoded form, unless the coding only labels a compressed
 * file, or the file has the expected checksum as it is. Returns as fetch_url() does. */
static int fetch_coding_remove(const struct ctl *ctl, const struct fetch_url *fetch,
	const struct download *download, char *ret_error, size_t error_bytes)
{
	struct temp_tree tree;

	ret_error[0] = '\0';
	if (has_checksum(fetch->fd, &fetch->checksum))
		return CTL_OK;
	if (download->coding == DOWNLOAD_CODING_OTHER)
		return error_set(CTL_REFUSED, ret_error, error_bytes,
			UNDECODABLE ". Download the file with another program");
	if (is_only_labelled(fetch->fd, download))
		return CTL_OK;
	int result = temp_tree_open(ctl, &tree);

	if (result == CTL_OK)
		result = decode(fetch->fd, TEMP_PATH(&tree, "decoded"), ret_error, error_bytes);
	else
		snprintf(ret_error, error_bytes,
			"the response cannot be decoded without a temporary directory");
	temp_tree_close(&tree);
	return result;
}

/* ---- the download */

static bool fits(struct fetching *fetching, uint64_t bytes)
{
	const uint64_t max_bytes = fetching->fetch->max_bytes;
	char size[SHOW_BYTES];

	if (max_bytes == 0 || bytes <= max_bytes)
		return true;
	fetching->result = error_set(CTL_REFUSED, fetching->error, fetching->error_bytes,
		"the file is larger than %s", show_size(max_bytes, size));
	return false;
}

static int on_response(void *ctx, const struct download_part *part)
{
	struct fetching *fetching = ctx;
	const struct fetch_url *fetch = fetching->fetch;

	if (fetching->has_begun && part->offset > 0)
		return 0;
	fetching->has_begun = true;
	if (part->has_bytes && !fits(fetching, part->bytes))
		return ECANCELED;
	if (fetch->put == NULL && (ftruncate(fetch->fd, (off_t)part->offset) != 0 ||
					  lseek(fetch->fd, 0, SEEK_END) < 0))
		return errno;
	if (fetch->progress != NULL) {
		progress_start(fetch->progress, fetching->ctl, "download",
			part->has_bytes ? part->bytes : 0);
		fetch->progress->done = part->offset;
	}
	if (fetch->on_begin != NULL)
		fetching->result =
			fetch->on_begin(fetch->ctx, part, fetching->error, fetching->error_bytes);
	return fetching->result == CTL_OK ? 0 : ECANCELED;
}

static int put(void *ctx, const void *data, size_t bytes)
{
	struct fetching *fetching = ctx;
	const struct fetch_url *fetch = fetching->fetch;

	if (!fits(fetching, fetching->part->offset + bytes))
		return ECANCELED;
	int error = fetch->put != NULL ? fetch->put(fetch->ctx, data, bytes)
				       : -file_write_all(fetch->fd, data, bytes);

	if (error == 0 && fetch->progress != NULL)
		progress_add(fetch->progress, bytes);
	return error;
}

static void set_options(CURL *curl, const struct fetch_url *fetch)
{
	curl_easy_setopt(curl, CURLOPT_URL, fetch->url);
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(
		curl, CURLOPT_REDIR_PROTOCOLS_STR, fetch->is_https_only ? "https" : "http,https");
	curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
	curl_easy_setopt(curl, CURLOPT_MAXREDIRS, FETCH_REDIRECTS);
	curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, FETCH_TAKE_BYTES);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT,
		fetch->connect_s != 0 ? (long)fetch->connect_s : FETCH_CONNECT_S);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)fetch->stall_s);
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "pxectl/" PXE_VERSION);
	download_trust_host(curl);
	if (fetch->is_node)
		curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
	else
		fetch_proxy_watch_redirects(curl);
}

static bool is_bad_url(CURLcode code)
{
	return code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL;
}

static bool is_transient_status(long status)
{
	return status >= 500 || status == 408 || status == 429;
}

/* libcurl's message would quote the setting, with any password in it. */
static bool is_bad_proxy(const struct download *download)
{
	return strncmp(download->error, "Unsupported proxy", 17) == 0;
}

/* The status with which a proxy has refused a tunnel for HTTPS; otherwise 0. */
static long tunnel_refusal(const struct download *download)
{
	long status = 0;

	curl_easy_getinfo(download->curl, CURLINFO_HTTP_CONNECTCODE, &status);
	return status >= 300 ? status : 0;
}

static bool is_transient(const struct download *download, enum download_result result)
{
	/* Some servers report a rate limit as 403. */
	if (result == DOWNLOAD_STATUS)
		return is_transient_status(download->status) ||
		       (download->status == 403 && download->retry_after_ms > 0);
	if (tunnel_refusal(download) != 0)
		return is_transient_status(tunnel_refusal(download));
	return result == DOWNLOAD_BROKEN && !is_bad_url(download->code) &&
	       !is_bad_proxy(download) && download->code != CURLE_PEER_FAILED_VERIFICATION &&
	       download->code != CURLE_TOO_MANY_REDIRECTS;
}

/* Completes download->error. */
static void explain(const struct fetch_url *fetch, struct download *download)
{
	const long refusal = tunnel_refusal(download);
	char *error = download->error;

	if (is_bad_proxy(download)) {
		snprintf(error, sizeof download->error,
			"the proxy in http_proxy, https_proxy or all_proxy is not valid; write http://HOST:PORT");
	} else if (fetch->is_https_only && download->code == CURLE_UNSUPPORTED_PROTOCOL) {
		snprintf(error, sizeof download->error,
			"the server redirects to plain HTTP, but only HTTPS protects this file; use another mirror");
	} else if (refusal != 0) {
		snprintf(error, sizeof download->error,
			"the proxy refused the connection with HTTP %ld%s", refusal,
			refusal == 407 ? ": authentication required" : "");
	} else if (download->retry_after_ms > 0) {
		struct strbuf text = strbuf_resume(error, sizeof download->error);

		strbuf_printf(&text, "; the server asks to try again in %s",
			TEXT_DURATION_SHORT(download->retry_after_ms));
	}
}

static int exit_code(const struct download *download, enum download_result result)
{
	switch (result) {
	case DOWNLOAD_COMPLETE: return CTL_OK;
	case DOWNLOAD_BROKEN: return is_bad_url(download->code) ? CTL_USAGE : CTL_UNREACHABLE;
	case DOWNLOAD_STATUS:
		return download->status == 404 || download->status == 410 ? CTL_NOT_FOUND
									  : CTL_REFUSED;
	case DOWNLOAD_UNUSABLE:
	case DOWNLOAD_STOPPED: break;
	}
	return CTL_REFUSED;
}

/* Waits before the next try. False if the server requests too long a pause. */
static bool pause_for(
	const struct fetching *fetching, const struct download *download, unsigned pause_ms)
{
	if (download->retry_after_ms > FETCH_WAIT_MAX_MS)
		return false;
	if (download->retry_after_ms > pause_ms) {
		pause_ms = (unsigned)download->retry_after_ms;
		ctl_note(fetching->ctl, "%s; waiting %s, as the server requests", download->error,
			TEXT_DURATION_SHORT(pause_ms));
	}
	clock_sleep_ms(pause_ms);
	return true;
}

/* A try that ends further than it began is not a failure. Only a new maximum forgives the earlier
 * failures, so a download that keeps starting over still ends. */
static enum download_result run_tries(struct fetching *fetching, struct download *download)
{
	const struct fetch_url *fetch = fetching->fetch;
	const struct download_part *part = &download->part;
	uint64_t furthest = part->offset;

	for (unsigned failures = 0;;) {
		const uint64_t before = part->offset;

		fetching->has_begun = false;
		enum download_result result = download_run(download);
		/* Another node takes over from one that has stalled. */
		if (!is_transient(download, result) ||
			(fetch->is_node && download->code == CURLE_OPERATION_TIMEDOUT))
			return result;
		const bool has_advanced = part->offset > before && download_part_can_resume(part);
		if (!has_advanced) {
			failures++;
		} else if (part->offset > furthest) {
			furthest = part->offset;
			failures = 0;
		}
		if (failures == fetch->tries ||
			!pause_for(fetching, download,
				has_advanced ? FETCH_RESUME_MS : FETCH_PAUSE_MS << (failures - 1)))
			return result;
	}
}

int fetch_url(const struct ctl *ctl, struct fetch_url *fetch, char *ret_error, size_t error_bytes)
{
	struct fetching fetching = {
		.ctl = ctl, .fetch = fetch, .error = ret_error, .error_bytes = error_bytes};
	struct download download = {
		.curl = fetch->curl != NULL ? fetch->curl : mem_check(curl_easy_init()),
		.part = fetch->part,
		.on_response = on_response,
		.put = put,
		.ctx = &fetching};

	assert(fetch->url != NULL && fetch->tries > 0);
	assert(fetch->put != NULL ? fetch->part.is_immutable : fetch->fd >= 0);
	fetching.part = &download.part;
	set_options(download.curl, fetch);
	enum download_result result = run_tries(&fetching, &download);
	if (result != DOWNLOAD_COMPLETE)
		explain(fetch, &download);
	if (fetch->curl == NULL)
		curl_easy_cleanup(download.curl);
	else
		curl_easy_reset(download.curl); /* connections stay */
	fetch->part = download.part;
	fetch->status = download.status;
	if (fetching.result != CTL_OK)
		return fetching.result;
	if (result == DOWNLOAD_STOPPED) {
		return error_set(CTL_REFUSED, ret_error, error_bytes,
			"cannot write the downloaded data: %s", strerror(download.sink_error));
	}
	if (result == DOWNLOAD_COMPLETE && fetch->progress != NULL && fetch->progress->total > 0)
		progress_end(fetch->progress);
	if (result == DOWNLOAD_COMPLETE && download.coding != DOWNLOAD_CODING_NONE)
		return fetch_coding_remove(ctl, fetch, &download, ret_error, error_bytes);
	return error_set(
		exit_code(&download, result), ret_error, error_bytes, "%s", download.error);
}

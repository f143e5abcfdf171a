#include "proto/download/download.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#define RESTARTS_MAX 2

static enum download_result fail(
	struct download *download, enum download_result failure, const char *why)
{
	snprintf(download->error, sizeof download->error, "%s", why);
	download->request.failure = failure;
	return failure;
}

/* ---- the response's header */

/* The value is valid until the next request. "" if the field is repeated with different values. */
static const char *field(CURL *curl, const char *name)
{
	struct curl_header *header;

	if (curl_easy_header(curl, name, 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
		return NULL;
	const char *value = header->value;
	for (size_t i = 1; curl_easy_header(curl, name, i, CURLH_HEADER, -1, &header) == CURLHE_OK;
		i++)
		if (strcmp(header->value, value) != 0)
			return "";
	return value;
}

static bool path_ends_with(const char *url, const char *suffix)
{
	size_t bytes = strcspn(url, "?#"), suffix_bytes = strlen(suffix);

	return bytes >= suffix_bytes &&
	       strncasecmp(url + bytes - suffix_bytes, suffix, suffix_bytes) == 0;
}

static bool is_named_as_coded(enum download_coding coding, const char *url, const char *type)
{
	bool is_gzip = coding == DOWNLOAD_CODING_GZIP;

	return path_ends_with(url, is_gzip ? ".gz" : ".zst") ||
	       path_ends_with(url, is_gzip ? ".tgz" : ".tzst") ||
	       (type != NULL && strcasestr(type, is_gzip ? "gzip" : "zstd") != NULL);
}

/* Unlike the other fields, this one is a list, and may be spread over several lines. */
static enum download_coding read_coding(CURL *curl)
{
	enum download_coding coding = DOWNLOAD_CODING_NONE;
	struct curl_header *header;

	for (size_t i = 0; curl_easy_header(curl, "Content-Encoding", i, CURLH_HEADER, -1,
				   &header) == CURLHE_OK;
		i++)
		coding = download_reply_add_codings(coding, header->value);
	return coding;
}

/* The query of a signed URL differs after each redirect, and a password must not be stored. */
static uint64_t hash_resource(const char *url)
{
	const char *mark = strstr(url, "://"), *authority = mark != NULL ? mark + 3 : url;
	const char *at = memrchr(authority, '@', strcspn(authority, "/?#"));
	const char *host = at != NULL ? at + 1 : authority;

	return hash_fnv64(hash_fnv64(HASH_FNV64_START, url, (size_t)(authority - url)), host,
		strcspn(host, "?#"));
}

static struct download_reply read_reply(struct download *download)
{
	struct download_request *request = &download->request;
	CURL *curl = download->curl;
	const char *url = "";
	long version = 0;

	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &download->status);
	curl_easy_getinfo(curl, CURLINFO_HTTP_VERSION, &version);
	curl_easy_getinfo(curl, CURLINFO_EFFECTIVE_URL, &url);
	download->coding = read_coding(curl);
	download->is_named_as_coded =
		is_named_as_coded(download->coding, url, field(curl, "Content-Type"));
	struct download_reply reply = {.status = download->status,
		.content_length = field(curl, "Content-Length"),
		.content_range = field(curl, "Content-Range"),
		.transfer_encoding = field(curl, "Transfer-Encoding"),
		.etag = field(curl, "ETag"),
		.last_modified = field(curl, "Last-Modified"),
		.date = field(curl, "Date"),
		.is_coded = download->coding != DOWNLOAD_CODING_NONE,
		.resource = hash_resource(url)};
	request->is_framed = reply.content_length != NULL || reply.transfer_encoding != NULL ||
			     version >= CURL_HTTP_VERSION_2_0;
	return reply;
}

static void fail_with_status(struct download *download)
{
	long status = download->status;

	snprintf(download->error, sizeof download->error, "HTTP %ld%s", status,
		status == 404       ? ": file not found"
		: status == 403     ? ": access denied"
		: status == 401     ? ": authentication required"
		: status == 407     ? ": the proxy requires authentication"
		: status / 100 == 3 ? ": a redirect that cannot be followed"
		: status / 100 == 2 ? ": the response is not the file"
				    : "");
	download->retry_after_ms =
		download_reply_retry_after_ms(field(download->curl, "Retry-After"),
			field(download->curl, "Date"), (uint64_t)time(NULL));
	download->request.failure = DOWNLOAD_STATUS;
}

static void check_sink(struct download *download, int error)
{
	download->sink_error = error;
	if (error != 0)
		fail(download, DOWNLOAD_STOPPED, "the data cannot be stored");
}

static void begin_body(struct download *download)
{
	struct download_request *request = &download->request;
	struct download_reply reply = read_reply(download);
	const char *why = NULL;

	request->has_begun = true;
	switch (download_reply_check(&reply, &download->part, &request->body, &why)) {
	case DOWNLOAD_REPLY_STATUS: fail_with_status(download); break;
	case DOWNLOAD_REPLY_UNUSABLE: fail(download, DOWNLOAD_UNUSABLE, why); break;
	case DOWNLOAD_REPLY_CONTENT:
		request->at = request->body.first;
		if (download->on_response != NULL)
			check_sink(download, download->on_response(download->ctx, &download->part));
		break;
	}
}

/* ---- the body */

/* False if no more is needed. */
static bool keep_text(struct download *download, const char *data, size_t bytes)
{
	size_t used = strlen(download->text), room = sizeof download->text - 1 - used;

	strncat(download->text, data, bytes < room ? bytes : room);
	return bytes < room && memchr(data, '\0', bytes) == NULL;
}

/* False ends the transfer. */
static bool take_body(struct download *download, const char *data, size_t bytes)
{
	struct download_request *request = &download->request;
	struct download_part *part = &download->part;
	uint64_t first = request->at, end = first + bytes;

	if ((request->body.has_end && end > request->body.end) ||
		(part->has_bytes && end > part->bytes)) {
		fail(download, DOWNLOAD_UNUSABLE, "the server sent more data than expected");
		return false;
	}
	request->at = end;
	if (part->end != 0 && end > part->end)
		end = part->end;
	if (end > part->offset) {
		check_sink(download, download->put(download->ctx, data + (part->offset - first),
					     (size_t)(end - part->offset)));
		if (download->sink_error != 0)
			return false;
		part->offset = end;
	}
	return end == request->at;
}

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
	struct download *download = ctx;
	size_t bytes = size * count;

	if (!download->request.has_begun)
		begin_body(download);
	if (download->request.failure == DOWNLOAD_STATUS)
		return keep_text(download, data, bytes) ? bytes : 0;
	return download->request.failure == DOWNLOAD_COMPLETE && take_body(download, data, bytes)
		       ? bytes
		       : 0;
}

/* ---- one request */

static void forget_part(struct download_part *part)
{
	*part = (struct download_part){.end = part->end, .is_verified = part->is_verified};
}

static void set_range(struct download *download)
{
	const struct download_part *part = &download->part;
	struct download_request *request = &download->request;
	char text[DOWNLOAD_VALIDATOR_BYTES + 16];
	/* If the part may be the whole file, its last byte is requested again: unlike a 416, the
	 * response to that has a validator. */
	bool may_be_whole = part->offset > 0 && part->end == 0 &&
			    (!part->has_bytes || part->offset == part->bytes);
	int used = snprintf(text, sizeof text, "%" PRIu64 "-", part->offset - may_be_whole);

	if (part->end != 0)
		snprintf(text + used, sizeof text - (size_t)used, "%" PRIu64, part->end - 1);
	request->is_ranged = part->offset > 0 || part->end != 0;
	curl_easy_setopt(download->curl, CURLOPT_RANGE, request->is_ranged ? text : NULL);
	if (part->offset > 0 && !part->is_immutable && !part->is_verified) {
		snprintf(text, sizeof text, "If-Range: %s", part->validator);
		request->headers = mem_check(curl_slist_append(NULL, text));
	}
	curl_easy_setopt(download->curl, CURLOPT_HTTPHEADER, request->headers);
}

void download_start(struct download *download)
{
	struct download_part *part = &download->part;
	CURL *curl = download->curl;

	assert(curl != NULL && download->put != NULL);
	assert(part->end == 0 || (part->is_immutable && part->offset < part->end));
	if (!part->is_immutable && (part->offset == 0 || !download_part_can_resume(part)))
		forget_part(part);
	download->request = (struct download_request){0};
	download->status = 0;
	download->retry_after_ms = 0;
	download->sink_error = 0;
	download->error[0] = download->text[0] = '\0';
	set_range(download);
	curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "identity");
	curl_easy_setopt(curl, CURLOPT_HTTP_CONTENT_DECODING, 0L);
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, download->request.curl_error);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, download);
}

static enum download_result fail_with_code(struct download *download)
{
	const char *detail = download->request.curl_error;

	if (download->status >= 400) {
		fail_with_status(download);
		return DOWNLOAD_STATUS;
	}
	return fail(download, DOWNLOAD_BROKEN,
		detail[0] != '\0' ? detail : curl_easy_strerror(download->code));
}

enum download_result download_finish(struct download *download, CURLcode code)
{
	struct download_request *request = &download->request;
	const struct download_part *part = &download->part;

	download->code = code;
	curl_easy_getinfo(download->curl, CURLINFO_RESPONSE_CODE, &download->status);
	if (code == CURLE_OK && !request->has_begun)
		begin_body(download);
	curl_easy_setopt(download->curl, CURLOPT_ERRORBUFFER, NULL);
	curl_easy_setopt(download->curl, CURLOPT_HTTPHEADER, NULL);
	curl_slist_free_all(request->headers);
	request->headers = NULL;
	if (request->failure != DOWNLOAD_COMPLETE)
		return request->failure;
	if (part->end != 0 && part->offset == part->end)
		return DOWNLOAD_COMPLETE;
	if (code != CURLE_OK)
		return fail_with_code(download);
	if (part->has_bytes ? part->offset != part->bytes : request->at < part->offset)
		return fail(download, DOWNLOAD_BROKEN, "the server sent only a part of the file");
	return DOWNLOAD_COMPLETE;
}

/* ---- all requests */

/* The response was a complete range, and the rest can be requested (§15.3.7). */
static bool is_short_range(const struct download *download)
{
	return download->code == CURLE_OK && download->status == 206 &&
	       download->request.at == download->request.body.end &&
	       download_part_can_resume(&download->part);
}

/* A request for the whole file may succeed where this one failed. */
static bool needs_restart(const struct download *download, enum download_result result)
{
	const struct download_request *request = &download->request;

	if (download->part.is_immutable)
		return false;
	if (result == DOWNLOAD_STATUS)
		return request->is_ranged && (download->status == 416 || download->status == 412);
	return result == DOWNLOAD_UNUSABLE && request->is_ranged;
}

static bool needs_confirmation(const struct download *download)
{
	return !download->part.has_bytes && !download->request.is_framed &&
	       !download->part.is_immutable && !download->part.is_verified;
}

enum download_result download_run(struct download *download)
{
	uint64_t unconfirmed_bytes = UINT64_MAX;

	for (unsigned restarts = 0;;) {
		download_start(download);
		enum download_result result =
			download_finish(download, curl_easy_perform(download->curl));

		if (result == DOWNLOAD_BROKEN && is_short_range(download))
			continue;
		if (result == DOWNLOAD_COMPLETE && needs_confirmation(download) &&
			download->part.offset != unconfirmed_bytes) {
			unconfirmed_bytes = download->part.offset;
			result = fail(download, DOWNLOAD_BROKEN,
				"the server states no length, and its responses differ in length");
		} else if (needs_restart(download, result)) {
			forget_part(&download->part);
		} else {
			return result;
		}
		if (restarts++ == RESTARTS_MAX)
			return result;
	}
}

void download_trust_host(CURL *curl)
{
	const char *const bundles[] = {
		getenv("SSL_CERT_FILE"),
		/* Debian, Ubuntu, Alpine and Arch */
		"/etc/ssl/certs/ca-certificates.crt",
		/* RHEL and Fedora */
		"/etc/pki/tls/certs/ca-bundle.crt",
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
		/* SUSE */
		"/etc/ssl/ca-bundle.pem",
	};

	for (size_t i = 0; i < ARRAY_COUNT(bundles); i++) {
		if (bundles[i] != NULL && access(bundles[i], R_OK) == 0) {
			curl_easy_setopt(curl, CURLOPT_CAINFO, bundles[i]);
			curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, bundles[i]);
			return;
		}
	}
}

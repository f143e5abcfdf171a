/* proto/download/download.h: the HTTP download that pxectl, pxed and the agent all use. Blocks on the
 * network.
 *
 * The sink receives the bytes of one version of the file, unless the caller verifies them, in order and
 * without gaps. A download succeeds only if all wanted bytes have arrived in responses with status 200
 * or 206 (download_reply.h).
 *
 * The caller owns the libcurl handle, and sets its URL, time limits, proxy, redirects and TLS options.
 * It also decides whether to retry, and where: `part` continues from the failed attempt.
 *
 * The file is requested without a content coding. If the server applies one anyway, the sink receives
 * the coded bytes, and `coding` tells the caller. For an immutable part, that is a failure. */
#ifndef PROTO_DOWNLOAD_DOWNLOAD_H
#define PROTO_DOWNLOAD_DOWNLOAD_H

#include "proto/download/download_reply.h"

#include <curl/curl.h>

#define DOWNLOAD_TEXT_BYTES 200

enum download_result {
	DOWNLOAD_COMPLETE,
	DOWNLOAD_BROKEN,   /* there was no response, or it ended early; see `code` */
	DOWNLOAD_STATUS,   /* see `status` and `text` */
	DOWNLOAD_UNUSABLE, /* the response is malformed, or is not the wanted data */
	DOWNLOAD_STOPPED,  /* by a callback; see `sink_error` */
};

/* The request in progress; private to download.c. */
struct download_request {
	struct download_body body;
	uint64_t at; /* the position in the file of the body's next byte */
	bool is_ranged, has_begun, is_framed;
	enum download_result failure; /* DOWNLOAD_COMPLETE: none */
	struct curl_slist *headers;
	char curl_error[CURL_ERROR_SIZE];
};

struct download {
	CURL *curl;
	struct download_part part;
	/* May be NULL. Called before the body of each response, with `part` up to date: if its offset is
	 * 0, the sink must discard what it has. Both callbacks return 0 to continue. */
	int (*on_response)(void *ctx, const struct download_part *part);
	int (*put)(void *ctx, const void *data, size_t bytes);
	void *ctx;

	/* The outcome of the last request. */
	long status;
	uint64_t retry_after_ms; /* the pause that an error response requests; 0: none */
	CURLcode code;
	enum download_coding coding;
	bool is_named_as_coded; /* the name or the media type says that the file itself has that format */
	int sink_error;
	char error[CURL_ERROR_SIZE];
	char text[DOWNLOAD_TEXT_BYTES]; /* the beginning of the body of an error response */

	struct download_request request;
};

/* Sends further requests while the server returns less than was requested, and starts over if a part
 * cannot be continued. A body that ends only by the closing of its connection may be truncated (RFC 9112
 * §6.3), so a second request must confirm its length. A failure is described in `error`. */
enum download_result download_run(struct download *download);

/* A single request, for a handle that the caller runs with curl_multi. Each download_start() needs a
 * download_finish(), with the result of the transfer. `download` must not move between them. */
void download_start(struct download *download);
enum download_result download_finish(struct download *download, CURLcode code);

/* Makes a handle trust the authorities in the file that SSL_CERT_FILE names, or else in this host's
 * bundle. libcurl knows only the path of the distribution that it was built for. */
void download_trust_host(CURL *curl);

#endif

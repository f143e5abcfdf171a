#include "node/outbound/http_client/outward_impl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/version.h"
#include "proto/download/download.h"

#include <assert.h>
#include <gnutls/abstract.h>
#include <gnutls/x509.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CERT_FIELD "Cert:"

static void fail(struct outward_job *job, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static void fail(struct outward_job *job, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(job->error, sizeof job->error, format, args);
	va_end(args);
	job->answer.error = job->error;
}

/* ---- what is asked */

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
	struct outward_job *job = ctx;
	size_t bytes = size * count, need = job->answer.body_bytes + bytes;

	if (need > job->answer_max) {
		if (!job->only_status)
			fail(job, "the response is longer than %zu bytes", job->answer_max);
		return 0;
	}
	job->body = array_reserve(job->body, need + 1, 1);
	memcpy(job->body + job->answer.body_bytes, data, bytes);
	job->answer.body_bytes = need;
	job->body[need] = '\0';
	return bytes;
}

static bool has_control(const char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text < 0x20 || *text == 0x7f)
			return true;
	return false;
}

static bool check_url(struct outward_job *job, const struct outward_request *request)
{
	CURLU *url = curl_url();
	char *scheme = NULL;
	CURLUcode code = curl_url_set(url, CURLUPART_URL, request->url, CURLU_NON_SUPPORT_SCHEME);

	if (code == CURLUE_OK)
		code = curl_url_get(url, CURLUPART_SCHEME, &scheme, 0);
	if (code != CURLUE_OK)
		fail(job, "the URL is malformed: %s", curl_url_strerror(code));
	else if (strcmp(scheme, "https") != 0 &&
		 !(request->may_http && strcmp(scheme, "http") == 0))
		fail(job, "the URL must begin with https://%s",
			request->may_http ? " or http://" : "");
	curl_free(scheme);
	curl_url_cleanup(url);
	return job->answer.error == NULL;
}

static bool add_headers(struct outward_job *job, const struct outward_request *request)
{
	/* No "100 Continue" is waited for. */
	job->headers = curl_slist_append(NULL, "Expect:");
	for (size_t i = 0; i < request->header_count && job->headers != NULL; i++) {
		if (has_control(request->headers[i])) {
			fail(job, "header %zu has a control character", i + 1);
			return false;
		}
		job->headers = curl_slist_append(job->headers, request->headers[i]);
	}
	curl_easy_setopt(job->easy, CURLOPT_HTTPHEADER, job->headers);
	return true;
}

/* libcurl 7.88 takes the connection of another pin if they differ in case alone. With a second pin,
 * which no server has, they differ in more. */
static void set_pin(CURL *easy, const char *pin)
{
	char text[3 * OUTWARD_PIN_BYTES + 16];
	size_t bytes = strnlen(pin, OUTWARD_PIN_BYTES - 1);
	int used = snprintf(text, sizeof text, "%.*s;sha256//", (int)bytes, pin);

	sodium_bin2hex(text + used, sizeof text - (size_t)used, (const unsigned char *)pin, bytes);
	curl_easy_setopt(easy, CURLOPT_PINNEDPUBLICKEY, text);
}

static void set_trust(CURL *easy, const struct outward_request *request)
{
	download_trust_host(easy);
	if (request->method == NULL) {
		curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
		curl_easy_setopt(easy, CURLOPT_CERTINFO, 1L);
	}
	if (request->method == NULL || request->pin != NULL) {
		curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
		curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
		/* libcurl would parse all of the system's authorities for each connection. */
		curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
		curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
	}
	if (request->pin != NULL)
		set_pin(easy, request->pin);
	if (request->ca_file != NULL) {
		curl_easy_setopt(easy, CURLOPT_CAINFO, request->ca_file);
		curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
	}
	/* Each connection sees the certificate itself. */
	curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
}

static void set_method(CURL *easy, const struct outward_request *request)
{
	const char *method = request->method;

	if (method == NULL)
		return;
	if (request->body_bytes > 0 || strcmp(method, "POST") == 0) {
		curl_easy_setopt(
			easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body_bytes);
		curl_easy_setopt(
			easy, CURLOPT_COPYPOSTFIELDS, request->body_bytes > 0 ? request->body : "");
	}
	curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method);
}

static void set_options(struct outward_job *job, const struct outward_request *request)
{
	const char *schemes = request->may_http ? "https,http" : "https";
	CURL *easy = job->easy;

	curl_easy_setopt(easy, CURLOPT_PRIVATE, job);
	curl_easy_setopt(easy, CURLOPT_URL, request->url);
	curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, schemes);
	curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(easy, CURLOPT_USERAGENT, "pxecluster/" PXE_VERSION);
	curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	/* Who gives up while a name is being resolved does not wait for the resolver. */
	curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
	curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)job->time_ms);
	curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)job->time_ms);
	curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, job->trouble);
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_data);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, job);
	curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, request->own_connection ? 1L : 0L);
	curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, request->own_connection ? 1L : 0L);
	if (request->user != NULL) {
		curl_easy_setopt(easy, CURLOPT_USERNAME, request->user);
		curl_easy_setopt(
			easy, CURLOPT_PASSWORD, request->password != NULL ? request->password : "");
	}
	set_method(easy, request);
	set_trust(easy, request);
}

struct outward_job *outward_job_new(const struct outward_request *request)
{
	struct outward_job *job = mem_calloc(1, sizeof *job);

	assert(request->url != NULL && request->on_done != NULL);
	atomic_init(&job->cancelled, false);
	job->on_done = request->on_done;
	job->ctx = request->ctx;
	job->is_look = request->method == NULL;
	job->only_status = request->only_status;
	job->time_ms = request->time_ms != 0 ? request->time_ms : OUTWARD_TIME_MS;
	job->answer_max = request->answer_max != 0 ? request->answer_max : OUTWARD_ANSWER_MAX;
	job->own_connection = request->own_connection;
	job->answer.body = "";
	job->answer.impl = job;
	if (!check_url(job, request))
		return job;
	job->easy = mem_check(curl_easy_init());
	if (add_headers(job, request))
		set_options(job, request);
	return job;
}

/* ---- what became of it */

static bool pin_of(const char *pem, char ret_pin[OUTWARD_PIN_BYTES])
{
	gnutls_datum_t text = {(unsigned char *)(uintptr_t)pem, (unsigned)strlen(pem)};
	gnutls_datum_t der = {0};
	gnutls_x509_crt_t cert;
	gnutls_pubkey_t key;
	uint8_t hash[32];
	bool ok;

	if (gnutls_x509_crt_init(&cert) != 0 || gnutls_pubkey_init(&key) != 0)
		abort();
	ok = gnutls_x509_crt_import(cert, &text, GNUTLS_X509_FMT_PEM) == 0 &&
	     gnutls_pubkey_import_x509(key, cert, 0) == 0 &&
	     gnutls_pubkey_export2(key, GNUTLS_X509_FMT_DER, &der) == 0;
	if (ok) {
		sha256_of(der.data, der.size, hash);
		memcpy(ret_pin, "sha256//", 8);
		sodium_bin2base64(ret_pin + 8, OUTWARD_PIN_BYTES - 8, hash, sizeof hash,
			sodium_base64_VARIANT_ORIGINAL);
	}
	gnutls_free(der.data);
	gnutls_pubkey_deinit(key);
	gnutls_x509_crt_deinit(cert);
	return ok;
}

static void look_at_key(struct outward_job *job)
{
	const struct curl_certinfo *info = NULL;

	curl_easy_getinfo(job->easy, CURLINFO_CERTINFO, &info);
	if (info != NULL && info->num_of_certs > 0) {
		for (const struct curl_slist *field = info->certinfo[0]; field != NULL;
			field = field->next) {
			if (strncmp(field->data, CERT_FIELD, strlen(CERT_FIELD)) == 0 &&
				pin_of(field->data + strlen(CERT_FIELD), job->pin)) {
				job->answer.pin = job->pin;
				return;
			}
		}
	}
	fail(job, "the server sent no certificate");
}

static void say_late(struct outward_job *job)
{
	curl_off_t resolved_us = 0, connected_us = 0;
	long sent_bytes = 0;
	const char *what = "no response";

	curl_easy_getinfo(job->easy, CURLINFO_REQUEST_SIZE, &sent_bytes);
	curl_easy_getinfo(job->easy, CURLINFO_NAMELOOKUP_TIME_T, &resolved_us);
	curl_easy_getinfo(job->easy, CURLINFO_CONNECT_TIME_T, &connected_us);
	if (resolved_us == 0)
		what = "no DNS response";
	else if (connected_us == 0)
		what = "no connection";
	if (sent_bytes > 0) /* perhaps by a connection that was there */
		what = "no response";
	if (job->time_ms % 1000 == 0)
		fail(job, "%s within %u s", what, job->time_ms / 1000);
	else
		fail(job, "%s within %u ms", what, job->time_ms);
}

static void say_why(struct outward_job *job, CURLcode code)
{
	const char *trouble = job->trouble[0] != '\0' ? job->trouble : curl_easy_strerror(code);
	long error = 0;

	job->answer.is_unsent =
		job->own_connection &&
		(code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT ||
			code == CURLE_SSL_CONNECT_ERROR || code == CURLE_SSL_PINNEDPUBKEYNOTMATCH);
	if (code == CURLE_COULDNT_RESOLVE_HOST) {
		fail(job, "cannot resolve the host name");
	} else if (code == CURLE_COULDNT_CONNECT) {
		curl_easy_getinfo(job->easy, CURLINFO_OS_ERRNO, &error);
		fail(job, "no connection: %s", error != 0 ? strerror((int)error) : trouble);
	} else if (code == CURLE_OPERATION_TIMEDOUT) {
		say_late(job);
	} else if (code == CURLE_SSL_PINNEDPUBKEYNOTMATCH) {
		job->answer.is_other_key = true;
		fail(job, "the server's certificate does not match the pinned one");
	} else if (code == CURLE_PEER_FAILED_VERIFICATION) {
		fail(job, "the server's certificate is not trusted: %s", trouble);
	} else if (code == CURLE_GOT_NOTHING || code == CURLE_PARTIAL_FILE ||
		   code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR) {
		fail(job, "the server closed the connection before the response was complete");
	} else {
		fail(job, "%s", trouble);
	}
}

void outward_job_end(struct outward_job *job, CURLcode code)
{
	long status = 0;

	if (job->answer.error != NULL)
		return; /* of on_data() */
	curl_easy_getinfo(job->easy, CURLINFO_RESPONSE_CODE, &status);
	if (code != CURLE_OK && (!job->only_status || status < 200)) {
		say_why(job, code);
		return;
	}
	if (job->is_look) {
		look_at_key(job);
		return;
	}
	job->answer.status = (unsigned)status;
	if (job->body != NULL)
		job->answer.body = job->body;
}

const char *outward_header(const struct outward_answer *answer, const char *name)
{
	const struct outward_job *job = answer->impl;
	struct curl_header *header = NULL;

	if (job->easy == NULL ||
		curl_easy_header(job->easy, name, 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
		return NULL;
	return header->value;
}

void outward_job_free(struct outward_job *job)
{
	curl_easy_cleanup(job->easy);
	curl_slist_free_all(job->headers);
	free(job->body);
	free(job);
}

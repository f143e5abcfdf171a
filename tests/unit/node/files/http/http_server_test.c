/* The HTTP server's files as clients get them, from this node or another; events and metrics. */
#include "proto/base/sha256.h"
#include "tests/unit/node/files/http/http_site.h"

#include <errno.h>

static void test_a_file_whole(void **state)
{
	struct site *s = *state;
	struct reply r;
	char etag[96];

	site_fetch(s, "/img/boot/linux.efi", NULL, &r);
	assert_int_equal(r.status, 200);
	assert_int_equal(r.bytes, SITE_FILE_BYTES);
	assert_memory_equal(r.body, s->bytes, SITE_FILE_BYTES);
	site_expect_header(&r, "Content-Length: 200003\r\n");
	site_expect_header(&r, "Content-Type: application/efi\r\n");
	site_expect_header(&r, "Accept-Ranges: bytes\r\n");
	snprintf(etag, sizeof etag, "ETag: %s\r\n", s->etag);
	site_expect_header(&r, etag);
	free(r.body);
}

static void test_events_tell_a_boot(void **state)
{
	struct site *s = *state;
	struct reply r;

	site_fetch(s, "/img/boot/linux.efi", NULL, &r);
	free(r.body);
	site_fetch(s, "/boot/52-54-00-aa-00-02.ipxe", NULL, &r);
	free(r.body);
	site_fetch(
		s, "/phone-home/52:54:00:aa:00:02?os=Debian%2012%1b&marker=up%0aok&x=y", NULL, &r);
	assert_int_equal(r.bytes, 3);
	free(r.body);
	http_server_close(
		s->server); /* DONE comes after the last byte, maybe after the client has it */
	s->server = NULL;
	assert_int_equal(s->event_count, 4);
	for (size_t i = 0; i < 4; i++) {
		const struct event *e = &s->events[i];
		switch ((int)e->kind) {
		case PXE__EVENT_KIND__EVENT_HTTP_START:
		case PXE__EVENT_KIND__EVENT_HTTP_DONE:
			assert_string_equal(e->text, "/img/boot/linux.efi");
			assert_int_equal(e->bytes, SITE_FILE_BYTES);
			assert_int_equal(e->ip, INADDR_LOOPBACK);
			break;
		case PXE__EVENT_KIND__EVENT_SCRIPT: assert_int_equal(e->mac[5], 2); break;
		case PXE__EVENT_KIND__EVENT_PHONE_HOME:
			assert_string_equal(e->text, "up?ok, Debian 12?");
			break;
		default: fail();
		}
	}
}

static void test_copies_between_nodes_are_no_events(void **state)
{
	struct site *s = *state;
	char path[96] = "/blob/";
	struct reply r;

	memcpy(path + 6, s->etag + 1, 64);
	site_fetch(s, path, NULL, &r);
	assert_int_equal(r.status, 200);
	assert_memory_equal(r.body, s->bytes, SITE_FILE_BYTES);
	free(r.body);
	assert_int_equal(s->event_count, 0);
}

static void test_a_missing_file_is_fetched_from_its_holder(void **state)
{
	static const uint8_t octets[4] = {127, 0, 0, 1};
	struct site *s = *state;
	struct fixture *other = fixture_open(2);
	struct site second = {.f = other};
	struct reply r;
	CURL *curl = curl_easy_init();
	char url[256];

	pthread_mutex_init(&second.lock, NULL);
	fixture_member(other, 1, "n1", octets, http_server_port(s->server));
	fixture_version(other, "img", 0x11, "boot/linux.efi", s->sha256, SITE_FILE_BYTES, true, 1,
		s->digest);
	fixture_image(other, "img", s->digest);
	fixture_sync(other);
	second.server = site_serve(&second);
	snprintf(url, sizeof url, "http://127.0.0.1:%u/img/boot/linux.efi",
		http_server_port(second.server));
	site_fetch_with(curl, url, NULL, &r);
	assert_int_equal(r.status, 302);
	site_expect_header(&r, s->base);
	free(r.body);
	curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
	site_fetch_with(curl, url, NULL, &r);
	assert_int_equal(r.status, 200);
	assert_int_equal(r.bytes, SITE_FILE_BYTES);
	assert_memory_equal(r.body, s->bytes, SITE_FILE_BYTES);
	site_expect_header(&r, "Content-Type: application/efi\r\n");
	free(r.body);
	curl_easy_cleanup(curl);
	http_server_close(second.server);
	pthread_mutex_destroy(&second.lock);
	fixture_close(other);
}

/* iPXE obeys Retry-After for ever: without it, its script goes on to the next node. */
static void test_a_file_that_nobody_has_is_refused_at_once(void **state)
{
	struct site *s = *state;
	struct reply r;

	assert_int_equal(blob_remove(s->f->blobs, s->sha256), 0);
	site_fetch(s, "/img/boot/linux.efi", NULL, &r);
	assert_int_equal(r.status, 503);
	assert_null(strcasestr(r.headers, "Retry-After"));
	free(r.body);
}

struct download {
	char url[256];
	pthread_t thread;
	struct sha256 *hash;
	uint64_t bytes;
	int result;
};

static size_t on_hash(char *data, size_t size, size_t count, void *ctx)
{
	struct download *d = ctx;

	sha256_update(d->hash, data, size * count);
	d->bytes += size * count;
	return size * count;
}

static void *download_run(void *ctx)
{
	struct download *d = ctx;
	CURL *curl = curl_easy_init();

	d->hash = sha256_new();
	curl_easy_setopt(curl, CURLOPT_URL, d->url);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_hash);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, d);
	curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	d->result = (int)curl_easy_perform(curl);
	curl_easy_cleanup(curl);
	return NULL;
}

static void test_eight_large_downloads_at_once(void **state)
{
	struct site *s = *state;
	const size_t bytes = 100u << 20;
	uint8_t *large = site_pattern(bytes), sha256[32], digest[32], got[32];
	struct download d[8];
	struct http_stats stats;

	memset(d, 0, sizeof d);
	fixture_blob(s->f->blobs, large, bytes, sha256);
	free(large);
	fixture_version(s->f, "large", 0x22, "disk.img", sha256, bytes, true, 1, digest);
	fixture_image(s->f, "large", digest);
	fixture_sync(s->f);
	for (size_t i = 0; i < 8; i++) {
		snprintf(d[i].url, sizeof d[i].url, "%s/large@222222222222/disk.img", s->base);
		assert_int_equal(pthread_create(&d[i].thread, NULL, download_run, &d[i]), 0);
	}
	for (size_t i = 0; i < 8; i++) {
		pthread_join(d[i].thread, NULL);
		sha256_finish(d[i].hash, got);
		assert_int_equal(d[i].result, CURLE_OK);
		assert_int_equal(d[i].bytes, bytes);
		assert_memory_equal(got, sha256, 32);
	}
	http_server_get_stats(s->server, &stats);
	assert_int_equal(stats.files, 8);
	assert_int_equal(stats.failed, 0);
}

static void test_a_busy_port_is_named(void **state)
{
	struct site *s = *state;
	const ipaddr ip = INADDR_LOOPBACK;
	const struct http_config config = {
		.requests = s->f->requests, .port = http_server_port(s->server), .address = ip};
	struct http_server *server = NULL;
	char error[256] = "", mine[64];

	assert_int_equal(http_server_open(&config, &server, error, sizeof error), -EADDRINUSE);
	assert_null(server);
	snprintf(mine, sizeof mine, "(pid %d)", getpid());
	if (strstr(error, mine) == NULL)
		print_error("%s\n", error);
	assert_non_null(strstr(error, mine));
}

static void test_metrics_are_what_was_last_set(void **state)
{
	struct site *s = *state;
	struct reply r;
	char url[512];
	CURL *curl = curl_easy_init();

	snprintf(url, sizeof url, "%s/metrics", s->base);
	assert_false(http_server_metrics_wanted(s->server));
	site_fetch_with(curl, url, NULL, &r);
	assert_int_equal(r.status, 503);
	free(r.body);
	assert_true(http_server_metrics_wanted(s->server));
	http_server_set_metrics(s->server, strdup("a 1\n"));
	http_server_set_metrics(s->server, strdup("a 2\n"));
	site_fetch_with(curl, url, NULL, &r);
	assert_int_equal(r.status, 200);
	assert_int_equal(r.bytes, 4);
	assert_memory_equal(r.body, "a 2\n", 4);
	assert_non_null(strstr(r.headers, "text/plain; version=0.0.4"));
	free(r.body);
	curl_easy_cleanup(curl);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_file_whole),
		TEST(test_events_tell_a_boot),
		TEST(test_copies_between_nodes_are_no_events),
		TEST(test_a_missing_file_is_fetched_from_its_holder),
		TEST(test_a_file_that_nobody_has_is_refused_at_once),
		TEST(test_eight_large_downloads_at_once),
		TEST(test_a_busy_port_is_named),
		TEST(test_metrics_are_what_was_last_set),
	};
	return cmocka_run_group_tests(tests, site_curl_start, site_curl_end);
}

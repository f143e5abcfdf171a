/* A version whose files stand in a list that this node lacks: it comes from another one, before
 * anything else, and whoever asks for a file meanwhile waits for it and gets the file. */
#include "node/files/http/http.h"
#include "node/files/images/version_list.h"
#include "node/files/nfs/nfs_server.h"
#include "tests/unit/node/files/content/content_fixture.h"
#include "tests/unit/node/files/nfs/nfs_kit.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <cmocka.h>

#define LOOPBACK 0x7f000001u
#define FILES    3
#define KERNEL   "boot/vmlinuz"
#define LATE_MS  20000

struct site {
	struct fixture *holder, *f; /* the node that has all, and this one */
	struct http_server *holder_http, *http;
	struct relays *relays;
	struct content_source *content;
	struct request_context *requests;
	pthread_mutex_t lock;
	pthread_cond_t moved;
	bool hold; /* what came is not proved yet */
	uint32_t address;
	uint8_t digest[32], sha256[32];
};

static int prove(void *ctx, struct blob_writer *writer)
{
	struct site *s = ctx;

	pthread_mutex_lock(&s->lock);
	while (s->hold)
		pthread_cond_wait(&s->moved, &s->lock);
	pthread_mutex_unlock(&s->lock);
	return blob_writer_commit(writer);
}

static void let_prove(struct site *s)
{
	pthread_mutex_lock(&s->lock);
	s->hold = false;
	pthread_cond_broadcast(&s->moved);
	pthread_mutex_unlock(&s->lock);
}

/* The record, as both nodes have it. */
static void publish(struct fixture *f, Pxe__ImageVersion *version, uint16_t holder_port)
{
	uint8_t key[RECORD_KEY_MAX];

	fixture_put_key(f, key, record_key_version(version->image, version->digest.data, key),
		&version->base);
	fixture_image(f, version->image, version->digest.data);
	fixture_member(f, 2, "n2", (const uint8_t[4]){127, 0, 0, 1}, holder_port);
	fixture_member(f, 3, "n3", (const uint8_t[4]){127, 0, 0, 1}, 1); /* it is dead */
	fixture_sync(f);
}

static void make_version(struct site *s, uint16_t holder_port)
{
	static const char *const paths[FILES] = {KERNEL, "live/root", "z"};
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	uint64_t holders[] = {3, 2};
	char text[1000] = "", digits[65];
	size_t used = 0;

	fixture_blob(s->holder->blobs, "kernel", 6, s->sha256);
	for (size_t i = 0; i < 32; i++)
		snprintf(digits + 2 * i, 3, "%02x", s->sha256[i]);
	for (size_t i = 0; i < FILES; i++)
		used += (size_t)snprintf(
			text + used, sizeof text - used, "%s  6  %s\n", digits, paths[i]);
	fixture_blob(s->holder->blobs, text, used, s->digest);
	version.image = fixture_text("img");
	version.digest = (ProtobufCBinaryData){32, s->digest};
	version.bytes = 6 * FILES;
	version.list_files = FILES;
	version.list_bytes = used;
	version.published = true;
	version.holders = holders;
	version.n_holders = 2;
	publish(s->holder, &version, holder_port);
	publish(s->f, &version, holder_port);
}

static struct http_server *serve(struct request_context *requests)
{
	const ipaddr ip = LOOPBACK;
	const struct http_config http = {.requests = requests, .address = ip};
	struct http_server *server;
	char error[256] = "";

	assert_int_equal(http_server_open(&http, &server, error, sizeof error), 0);
	return server;
}

static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);

	s->hold = true;
	s->address = 0x7f000000u | ((uint32_t)getpid() & 0x3fffffu) << 2 | 2;
	s->holder = fixture_open(2);
	s->f = fixture_open(1);
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->moved, NULL);
	const struct relays_config relays = {.blobs = s->f->blobs, .prove = prove, .prove_ctx = s};
	s->relays = relays_new(&relays);
	const struct content_source_config content = {
		.kv = s->f->kv, .blobs = s->f->blobs, .relays = s->relays, .self = 1};
	assert_int_equal(content_source_open(&content, &s->content), 0);
	s->requests = fixture_requests(s->content);
	s->holder_http = serve(s->holder->requests);
	s->http = serve(s->requests);
	make_version(s, http_server_port(s->holder_http));
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;

	let_prove(s);
	relays_stop(s->relays);
	http_server_close(s->http);
	http_server_close(s->holder_http);
	request_context_free(s->requests);
	content_source_close(s->content);
	relays_free(s->relays);
	fixture_close(s->f);
	fixture_close(s->holder);
	pthread_cond_destroy(&s->moved);
	pthread_mutex_destroy(&s->lock);
	free(s);
	return 0;
}

static int open_kernel(struct site *s, bool list_awaited, struct content *ret_content)
{
	const struct content_request request = {.path = "img/" KERNEL,
		.client_ip = LOOPBACK,
		.list_awaited = list_awaited,
		.by_tftp = true};

	return request_route(s->requests, &request, ret_content);
}

/* As TFTP clients do, again and again; what they get then. */
static enum content_kind ask_until_known(struct site *s)
{
	struct content content;
	enum content_kind kind = CONTENT_AWAITED;

	for (unsigned ms = 0; kind == CONTENT_AWAITED; ms++) {
		assert_true(ms < LATE_MS);
		assert_int_equal(open_kernel(s, false, &content), 0);
		kind = content.kind;
		content_fini(&content);
		usleep(1000);
	}
	return kind;
}

static void test_who_asks_too_early_is_to_ask_again(void **state)
{
	struct site *s = *state;
	struct content content;

	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(open_kernel(s, false, &content), 0);
		assert_int_equal(content.kind, CONTENT_AWAITED);
		content_fini(&content);
	}
	let_prove(s);
	assert_int_equal(ask_until_known(s), CONTENT_RELAY);
	assert_true(blob_exists(s->f->blobs, s->digest, NULL));
}

static void test_a_full_disk_keeps_no_client_from_a_file(void **state)
{
	struct site *s = *state;
	struct relay_want huge = {.bytes = UINT64_C(1) << 50, .base_url_count = 1};
	uint64_t received;
	char error[160];

	snprintf(huge.base_urls[0], FETCH_URL_BYTES, "http://127.0.0.1:%u",
		http_server_port(s->holder_http));
	assert_int_equal(
		relays_fetch(s->relays, &huge, NULL, &received, error, sizeof error), -ENOSPC);
	let_prove(s);
	assert_int_equal(ask_until_known(s), CONTENT_RELAY);
	assert_false(blob_exists(s->f->blobs, s->digest, NULL));
}

/* Who has waited in vain is sent to a node that lives. */
static void test_nobody_is_sent_to_a_dead_node(void **state)
{
	struct site *s = *state;
	struct content_nodes nodes = {.live_count = 1, .live = {2}};
	struct content content;
	char port[16];

	content_source_set_nodes(s->content, &nodes);
	assert_int_equal(open_kernel(s, true, &content), 0);
	assert_int_equal(content.kind, CONTENT_ELSEWHERE);
	snprintf(port, sizeof port, ":%u/", http_server_port(s->holder_http));
	assert_non_null(strstr(content.file.redirect_url, port));
	assert_non_null(strstr(content.file.redirect_url, "/" KERNEL));
	content_fini(&content);
	nodes.live_count = 0;
	content_source_set_nodes(s->content, &nodes);
	assert_int_equal(open_kernel(s, true, &content), -EIO);
}

static void test_a_client_of_https_is_not_redirected_to_http(void **state)
{
	struct site *s = *state;
	const struct content_request request = {.path = "img/" KERNEL,
		.client_ip = LOOPBACK,
		.list_awaited = true,
		.by_https = true};
	struct content_nodes nodes = {.live_count = 1, .live = {2}};
	struct content content;

	content_source_set_nodes(s->content, &nodes);
	assert_int_equal(request_route(s->requests, &request, &content), -EIO);
	nodes.tls = (struct boot_tls){.port = 8443, .ready_count = 1, .ready = {2}};
	content_source_set_nodes(s->content, &nodes);
	assert_int_equal(request_route(s->requests, &request, &content), 0);
	assert_ptr_equal(strstr(content.file.redirect_url, "https://127.0.0.1:8443/img@"),
		content.file.redirect_url);
	content_fini(&content);
}

/* ---- over the network */

struct client {
	struct site *site;
	pthread_t thread;
	char got[200];
	size_t bytes;
	long status;
};

static size_t on_body(char *data, size_t size, size_t count, void *ctx)
{
	struct client *c = ctx;

	assert_true(c->bytes + count < sizeof c->got); /* it ends with a zero */
	memcpy(c->got + c->bytes, data, count);
	c->bytes += count;
	return size * count;
}

static void *run_client(void *ctx)
{
	struct client *c = ctx;
	CURL *curl = curl_easy_init();
	char url[80];

	snprintf(url, sizeof url, "http://127.0.0.1:%u/img/" KERNEL,
		http_server_port(c->site->http));
	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, c);
	(void)curl_easy_perform(curl);
	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &c->status);
	curl_easy_cleanup(curl);
	return NULL;
}

static void start_client(struct site *s, struct client *c)
{
	*c = (struct client){.site = s};
	assert_int_equal(pthread_create(&c->thread, NULL, run_client, c), 0);
}

static void await_asked(struct site *s, uint64_t requests)
{
	struct http_stats stats = {0};

	for (unsigned ms = 0; stats.requests < requests; ms++) {
		assert_true(ms < LATE_MS);
		http_server_get_stats(s->http, &stats);
		usleep(1000);
	}
}

static void test_http_waits_for_the_list(void **state)
{
	struct site *s = *state;
	struct client c[3];

	for (size_t i = 0; i < 3; i++)
		start_client(s, &c[i]);
	await_asked(s, 3);
	let_prove(s);
	for (size_t i = 0; i < 3; i++) {
		pthread_join(c[i].thread, NULL);
		assert_int_equal(c[i].status, 200);
		assert_string_equal(c[i].got, "kernel");
	}
	await_asked(s, 3);
}

static void test_the_end_lets_waiting_clients_go(void **state)
{
	struct site *s = *state;
	struct client c;

	start_client(s, &c);
	await_asked(s, 1);
	relays_stop(s->relays);
	pthread_join(c.thread, NULL);
	assert_int_not_equal(c.status, 200);
}

static int dial(const struct site *s)
{
	const struct sockaddr_in address = {.sin_family = AF_INET,
		.sin_port = htons(NFS_PORT),
		.sin_addr.s_addr = htonl(s->address)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
	return fd;
}

static void ask_mount(int fd, const char *path)
{
	struct nfs_kit_call call;
	uint8_t mark[NFS_MARK_BYTES];

	nfs_kit_begin(&call, NFS_MOUNT_PROGRAM, 3, 1);
	nfs_kit_text(&call, path);
	nfs_rpc_mark((uint32_t)call.out.size, mark);
	assert_int_equal(send(fd, mark, sizeof mark, MSG_NOSIGNAL | MSG_MORE), sizeof mark);
	assert_int_equal(send(fd, call.data, call.out.size, MSG_NOSIGNAL), call.out.size);
}

/* MOUNT has no word for "later": the answer is held back until the list is here. */
static void test_a_mount_waits_for_the_list(void **state)
{
	struct site *s = *state;
	const struct nfs_server_config config = {
		.content = s->content, .address = s->address, .portmap_port = 11111};
	struct nfs_server *server;
	struct pollfd answer = {.events = POLLIN};
	uint8_t head[32];

	assert_int_equal(nfs_server_open(&config, &server), 0);
	nfs_server_tick(server, true);
	answer.fd = dial(s);
	ask_mount(answer.fd, "/img/live");
	for (unsigned i = 0; i < 5; i++) {
		assert_int_equal(poll(&answer, 1, 50), 0);
		nfs_server_tick(server, true);
	}
	let_prove(s);
	for (unsigned ms = 0; poll(&answer, 1, 10) == 0; ms += 10) {
		assert_true(ms < LATE_MS);
		nfs_server_tick(server, true);
	}
	assert_int_equal(recv(answer.fd, head, sizeof head, MSG_WAITALL), sizeof head);
	assert_int_equal(head[31], NFS_OK); /* mark, six words, status */
	close(answer.fd);
	nfs_server_close(server);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_who_asks_too_early_is_to_ask_again, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_full_disk_keeps_no_client_from_a_file, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_nobody_is_sent_to_a_dead_node, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_client_of_https_is_not_redirected_to_http, setup, teardown),
		cmocka_unit_test_setup_teardown(test_http_waits_for_the_list, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_end_lets_waiting_clients_go, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_mount_waits_for_the_list, setup, teardown),
	};
	int failed;

	curl_global_init(CURL_GLOBAL_DEFAULT);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	curl_global_cleanup();
	return failed;
}

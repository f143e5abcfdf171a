/* tests/unit/node/files/images/relay_rig.h: a node that lacks a file which two others have, with its
 * HTTP and TFTP servers. */
#ifndef TESTS_UNIT_NODE_FILES_IMAGES_RELAY_RIG_H
#define TESTS_UNIT_NODE_FILES_IMAGES_RELAY_RIG_H

#include "node/files/http/http.h"
#include "node/files/images/relay/relay.h"
#include "node/files/tftp/tftp_server.h"
#include "tests/unit/node/files/content/content_fixture.h"
#include "tests/unit/node/files/images/relay_source.h"

#define WATCH_MS  20000
#define HOLDERS   2
#define LATE_TEST "waited in vain"

/* This node. */
struct node {
	struct fixture *f;
	struct relays *relays;
	struct content_source *content;
	struct request_context *requests;
	struct http_server *http;
	struct tftp_server *tftp;
	struct source source[HOLDERS];
	uint8_t *data, sha256[32], digest[32];
	pthread_mutex_t lock;
	pthread_cond_t moved;
	bool hold;       /* the proof of what came */
	unsigned proofs; /* begun */
};

/* All bytes are here, none is proved. */
static inline int prove(void *ctx, struct blob_writer *writer)
{
	struct node *n = ctx;

	pthread_mutex_lock(&n->lock);
	n->proofs++;
	pthread_cond_broadcast(&n->moved);
	while (n->hold)
		pthread_cond_wait(&n->moved, &n->lock);
	pthread_mutex_unlock(&n->lock);
	return blob_writer_commit(writer);
}

static inline void await_proof(struct node *n)
{
	pthread_mutex_lock(&n->lock);
	while (n->proofs == 0)
		pthread_cond_wait(&n->moved, &n->lock);
	pthread_mutex_unlock(&n->lock);
}

static inline void let_prove(struct node *n)
{
	pthread_mutex_lock(&n->lock);
	n->hold = false;
	pthread_cond_broadcast(&n->moved);
	pthread_mutex_unlock(&n->lock);
}

static inline void publish(struct node *n)
{
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files = &file;
	uint64_t holders[HOLDERS] = {2, 3};
	uint8_t key[RECORD_KEY_MAX];

	memset(n->digest, 0x11, 32);
	version.image = fixture_text("img");
	version.digest.data = n->digest;
	version.digest.len = 32;
	version.files = &files;
	version.n_files = 1;
	version.published = true;
	version.holders = holders;
	version.n_holders = HOLDERS;
	file.path = fixture_text("k");
	file.bytes = BYTES;
	file.sha256.data = n->sha256;
	file.sha256.len = 32;
	fixture_put_key(n->f, key, record_key_version("img", n->digest, key), &version.base);
	fixture_image(n->f, "img", n->digest);
	for (uint64_t i = 0; i < HOLDERS; i++) {
		fixture_member(
			n->f, 2 + i, "n", (const uint8_t[4]){127, 0, 0, 1}, n->source[i].port);
	}
	fixture_sync(n->f);
}

static inline int node_setup(void **state)
{
	struct node *n = calloc(1, sizeof *n);
	const ipaddr ip = LOOPBACK;
	char error[256] = "";

	n->data = malloc(BYTES);
	for (uint32_t i = 0; i < BYTES; i++)
		n->data[i] = (uint8_t)((i * 2654435761u) >> 13);
	fixture_sha(n->data, BYTES, n->sha256);
	n->f = fixture_open(1);
	for (size_t i = 0; i < HOLDERS; i++)
		source_start(&n->source[i], n->data, 0);
	publish(n);
	pthread_mutex_init(&n->lock, NULL);
	pthread_cond_init(&n->moved, NULL);
	const struct relays_config relays = {
		.blobs = n->f->blobs, .silence_s = 20, .prove = prove, .prove_ctx = n};
	n->relays = relays_new(&relays);
	const struct content_source_config content = {
		.kv = n->f->kv, .blobs = n->f->blobs, .relays = n->relays, .self = 1};
	assert_int_equal(content_source_open(&content, &n->content), 0);
	n->requests = fixture_requests(n->content);
	const struct http_config http = {.requests = n->requests, .address = ip};
	assert_int_equal(http_server_open(&http, &n->http, error, sizeof error), 0);
	const struct tftp_server_config tftp = {
		.content = tftp_content_of(n->requests), .address = ip};
	assert_int_equal(tftp_server_open(&tftp, &n->tftp, error, sizeof error), 0);
	*state = n;
	return 0;
}

/* In the daemon's order: relays first, then the servers that read them. */
static inline void node_stop(struct node *n)
{
	relays_stop(n->relays);
	tftp_server_close(n->tftp);
	http_server_close(n->http);
	n->http = NULL;
	n->tftp = NULL;
}

static inline int node_teardown(void **state)
{
	struct node *n = *state;

	let_prove(n);
	if (n->http != NULL)
		node_stop(n);
	request_context_free(n->requests);
	content_source_close(n->content);
	for (size_t i = 0; i < HOLDERS; i++)
		source_stop(&n->source[i]);
	relays_free(n->relays);
	fixture_close(n->f);
	pthread_cond_destroy(&n->moved);
	pthread_mutex_destroy(&n->lock);
	free(n->data);
	free(n);
	return 0;
}

static inline unsigned requests_in_all(struct node *n)
{
	unsigned total = 0;

	for (size_t i = 0; i < HOLDERS; i++) {
		unsigned requests;
		uint64_t from;
		source_get(&n->source[i], &requests, &from);
		total += requests;
	}
	return total;
}

static inline void open_gates(struct node *n, uint64_t gate)
{
	for (size_t i = 0; i < HOLDERS; i++)
		source_open_gate(&n->source[i], gate);
}

static inline void await_blob(struct node *n)
{
	for (unsigned i = 0; !blob_exists(n->f->blobs, n->sha256, NULL); i++) {
		if (i > WATCH_MS)
			fail_msg(LATE_TEST);
		usleep(1000);
	}
	assert_int_equal(blob_verify(n->f->blobs, n->sha256), 0);
}

/* Nothing is fetched any more. */
static inline void await_rest(struct node *n, struct relays_stats *ret_stats)
{
	relays_get_stats(n->relays, ret_stats);
	for (unsigned i = 0; ret_stats->running > 0; i++) {
		if (i > WATCH_MS)
			fail_msg(LATE_TEST);
		usleep(1000);
		relays_get_stats(n->relays, ret_stats);
	}
}

static inline void want_of(struct node *n, struct relay_want *ret_want)
{
	*ret_want = (struct relay_want){.bytes = BYTES, .base_url_count = HOLDERS};
	memcpy(ret_want->sha256, n->sha256, 32);
	for (size_t i = 0; i < HOLDERS; i++) {
		snprintf(ret_want->base_urls[i], FETCH_URL_BYTES, "http://127.0.0.1:%u",
			n->source[i].port);
	}
}

#endif

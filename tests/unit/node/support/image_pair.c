#include "tests/unit/node/support/image_pair.h"
#include "proto/base/sha256.h"

#include "proto/codec/manifest.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define WATCHDOG_MS 30000

struct proposal {
	struct proposal *next;
	uint8_t *packed;
	size_t bytes;
	replica_done_cb *done;
	void *ctx;
};

/* ---- the short log */

void pair_put(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct cluster *c = ctx;

	for (size_t i = 0; i < 2; i++) {
		kv_state_put(c->node[i].f->kv, key, key_bytes, value, value_bytes);
		if (c->node[i].puller != NULL)
			image_puller_on_record(c->node[i].puller, key, key_bytes);
	}
}

static void on_remove(void *ctx, const uint8_t *key, size_t key_bytes)
{
	struct cluster *c = ctx;

	for (size_t i = 0; i < 2; i++) {
		kv_state_remove(c->node[i].f->kv, key, key_bytes);
		if (c->node[i].puller != NULL)
			image_puller_on_record(c->node[i].puller, key, key_bytes);
	}
}

static void apply_one(struct cluster *c, struct proposal *p)
{
	const struct model_sink sink = {c, pair_put, on_remove};
	Pxe__Command *command = pxe__command__unpack(NULL, p->bytes, p->packed);
	struct model_result result;

	assert_non_null(command);
	command->origin = 1;
	command->incarnation = 1;
	command->seq = ++c->seq;
	c->stamp_ms += 10;
	memset(&result, 0, sizeof result);
	model_begin(c->model, c->stamp_ms, &sink);
	model_apply(c->model, command, &sink, &result);
	pxe__command__free_unpacked(command, NULL);
	if (p->done != NULL)
		p->done(p->ctx, REPLICA_APPLIED, &result);
}

static void on_pump(uv_timer_t *timer)
{
	struct cluster *c = timer->data;

	while (c->first != NULL) {
		struct proposal *p = c->first;
		c->first = p->next;
		if (c->first == NULL)
			c->last = &c->first;
		apply_one(c, p);
		free(p->packed);
		free(p);
	}
}

static enum replica_outcome on_propose(void *ctx, Pxe__Command *command, unsigned timeout_ms,
	replica_done_cb *done, void *done_ctx)
{
	struct cluster *c = ((struct node *)ctx)->cluster;
	struct proposal *p;

	(void)timeout_ms;
	if (c->no_quorum)
		return REPLICA_NO_QUORUM;
	p = calloc(1, sizeof *p);
	p->bytes = pxe__command__get_packed_size(command);
	p->packed = malloc(p->bytes + 1);
	pxe__command__pack(command, p->packed);
	p->done = done;
	p->ctx = done_ctx;
	*c->last = p;
	c->last = &p->next;
	return REPLICA_APPLIED;
}

void pair_propose(struct cluster *c, Pxe__Command *command)
{
	assert_int_equal(on_propose(&c->node[0], command, 0, NULL, NULL), REPLICA_APPLIED);
}

static const struct model *on_model(void *ctx)
{
	return ((struct node *)ctx)->cluster->model;
}

static bool on_is_live(void *ctx, uint64_t member)
{
	struct node *n = ctx;

	return member == n->id ||
	       (member >= 1 && member <= 2 && !n->cluster->node[member - 1].dead);
}

static bool on_is_leader(void *ctx)
{
	return ((struct node *)ctx)->id == 1;
}

static void on_event(void *ctx, const struct event *event)
{
	struct node *n = ctx;

	n->staged += event->kind == PXE__EVENT_KIND__EVENT_IMAGE_STAGED;
	n->held += event->kind == PXE__EVENT_KIND__EVENT_IMAGE_HELD;
	n->published += event->kind == PXE__EVENT_KIND__EVENT_IMAGE_PUBLISHED;
	if (event->kind == PXE__EVENT_KIND__EVENT_ALARM) {
		assert_non_null(event->code);
		n->alarms++;
		snprintf(n->alarm, sizeof n->alarm, "%s", event->text);
	}
}

/* ---- the two nodes */

static void load_member(struct cluster *c, uint64_t id, uint32_t port)
{
	static uint8_t ip[4] = {127, 0, 0, 1};
	Pxe__Member member = PXE__MEMBER__INIT;
	uint8_t key[RECORD_KEY_MAX], value[256];
	char name[8];
	size_t key_bytes;

	snprintf(name, sizeof name, "n%u", (unsigned)id);
	member.id = id;
	member.name = name;
	member.serve_ip.data = ip;
	member.serve_ip.len = 4;
	member.http_port = port;
	key_bytes = record_key_u64(RECORD_MEMBER, id, key);
	assert_int_equal(
		model_load(c->model, key, key_bytes, value, pxe__member__pack(&member, value)), 0);
	pair_put(c, key, key_bytes, value, pxe__member__get_packed_size(&member));
}

static void load_settings(struct cluster *c)
{
	Pxe__Settings settings = PXE__SETTINGS__INIT;
	Pxe__Clock clock = PXE__CLOCK__INIT;
	uint8_t key[RECORD_KEY_MAX], value[256];
	size_t key_bytes = record_key(RECORD_SETTINGS, NULL, 0, key);

	settings.cluster = fixture_text("lab");
	assert_int_equal(
		model_load(c->model, key, key_bytes, value, pxe__settings__pack(&settings, value)),
		0);
	clock.level = rule_level_max();
	key_bytes = record_key(RECORD_CLOCK, NULL, 0, key);
	assert_int_equal(
		model_load(c->model, key, key_bytes, value, pxe__clock__pack(&clock, value)), 0);
}

void pair_puller_start(struct node *n, uint64_t remove_after_ms)
{
	const struct image_puller_config config = {.loop = &n->cluster->loop,
		.blobs = n->f->blobs,
		.guard = n->guard,
		.relays = n->relays,
		.cluster = n->view,
		.remove_after_ms = remove_after_ms,
		.verify_after_ms = n->verify_after_ms};

	assert_int_equal(image_puller_open(&config, &n->puller), 0);
}

void pair_http_start(struct node *n, uint16_t port)
{
	const ipaddr ip = 0x7f000001;
	const struct http_config config = {.requests = n->f->requests, .address = ip, .port = port};
	char error[256] = "";

	assert_int_equal(http_server_open(&config, &n->http, error, sizeof error), 0);
}

int pair_setup(void **state)
{
	struct cluster *c = calloc(1, sizeof *c);

	c->last = &c->first;
	c->stamp_ms = 1700000000000;
	c->model = model_new();
	uv_loop_init(&c->loop);
	uv_timer_init(&c->loop, &c->pump);
	c->pump.data = c;
	uv_timer_start(&c->pump, on_pump, 1, 1);
	for (size_t i = 0; i < 2; i++) {
		c->node[i].cluster = c;
		c->node[i].id = i + 1;
		c->node[i].f = fixture_open(i + 1);
	}
	load_settings(c);
	for (size_t i = 0; i < 2; i++) {
		struct node *n = &c->node[i];
		pair_http_start(n, 0);
		load_member(c, n->id, http_server_port(n->http));
		const struct relays_config relays = {.blobs = n->f->blobs};
		n->guard = image_guard_new();
		n->relays = relays_new(&relays);
		n->view = (struct image_cluster){
			n, n->id, on_model, on_is_live, on_is_leader, on_propose, on_event};
		const struct image_intake_config intake = {
			&c->loop, n->f->blobs, n->guard, n->view};
		assert_int_equal(image_intake_open(&intake, &n->intake), 0);
	}
	*state = c;
	return 0;
}

void pair_puller_stop(struct node *n)
{
	if (n->puller != NULL) {
		image_puller_close(n->puller);
		n->puller = NULL;
	}
}

int pair_teardown(void **state)
{
	struct cluster *c = *state;

	for (size_t i = 0; i < 2; i++) {
		pair_puller_stop(&c->node[i]);
		image_intake_close(c->node[i].intake);
	}
	for (int i = 0; i < 200 && uv_loop_alive(&c->loop); i++) {
		uv_run(&c->loop, UV_RUN_ONCE);
		if (i == 150)
			uv_close((uv_handle_t *)&c->pump, NULL);
	}
	assert_int_equal(uv_loop_close(&c->loop), 0);
	for (size_t i = 0; i < 2; i++) {
		http_server_close(c->node[i].http);
		relays_free(c->node[i].relays);
		image_guard_free(c->node[i].guard);
		fixture_close(c->node[i].f);
	}
	model_free(c->model);
	free(c);
	return 0;
}

void pair_run_until_(struct cluster *c, bool (*done)(void *ctx), void *ctx, int line)
{
	uint64_t start = uv_hrtime();

	while (!done(ctx)) {
		uv_run(&c->loop, UV_RUN_ONCE);
		if ((uv_hrtime() - start) / 1000000 > WATCHDOG_MS) {
			print_error("line %d: nothing happened for long\n", line);
			fail();
		}
	}
}

/* ---- an image, and pushing it */

bool push_is_answered(void *ctx)
{
	return ((struct push *)ctx)->done;
}

void push_make(struct push *p, struct cluster *c, struct node *n, const char *image, uint32_t seed)
{
	static const char *const paths[3] = {"boot/vmlinuz", "initrd.img", "empty"};
	const uint64_t sizes[3] = {700001, 300000, 0};
	struct sha256 *hash = sha256_new();
	size_t bytes;
	char *text;

	memset(p, 0, sizeof *p);
	p->cluster = c;
	p->node = n;
	pxe__image_version__init(&p->version);
	p->version.image = fixture_text(image);
	for (size_t i = 0; i < 3; i++) {
		p->data[i] = malloc(sizes[i] + 1);
		for (size_t k = 0; k < sizes[i]; k++)
			p->data[i][k] = (uint8_t)((k * 2654435761u + seed * 40503u + i) >> 11);
		fixture_sha(p->data[i], sizes[i], p->sha256[i]);
		pxe__image_file__init(&p->file[i]);
		p->file[i].path = fixture_text(paths[i]);
		p->file[i].bytes = sizes[i];
		p->file[i].sha256.data = p->sha256[i];
		p->file[i].sha256.len = 32;
		p->files[i] = &p->file[i];
	}
	p->version.files = p->files;
	p->version.n_files = 3;
	assert_int_equal(manifest_text(&p->version, &text, &bytes), 0);
	sha256_update(hash, text, bytes);
	sha256_finish(hash, p->digest);
	free(text);
	p->version.digest.data = p->digest;
	p->version.digest.len = 32;
}

void push_fini(struct push *p)
{
	for (size_t i = 0; i < 3; i++)
		free(p->data[i]);
}

void push_on_begun(void *ctx, int error, const char *message, const uint8_t (*missing)[32],
	size_t missing_count)
{
	struct push *p = ctx;

	p->error = error;
	snprintf(p->message, sizeof p->message, "%s", message);
	p->missing_count = missing_count;
	if (missing_count > 0)
		memcpy(p->missing, missing, (missing_count < 3 ? missing_count : 3) * 32);
	p->done = true;
}

void push_on_data(void *ctx, int error, const char *message, uint64_t received)
{
	struct push *p = ctx;

	p->error = error;
	snprintf(p->message, sizeof p->message, "%s", message);
	p->received = received;
	p->done = true;
}

static void on_committed(void *ctx, int error, const char *message, uint64_t revision)
{
	struct push *p = ctx;

	p->error = error;
	snprintf(p->message, sizeof p->message, "%s", message);
	p->revision = revision;
	p->done = true;
}

int push_begin(struct push *p)
{
	p->done = false;
	image_intake_begin(p->node->intake, &p->version, push_on_begun, p);
	assert_false(p->done);
	run_until(p->cluster, push_is_answered, p);
	return p->error;
}

int push_chunk(struct push *p, size_t i, uint64_t offset, size_t bytes, bool last)
{
	p->done = false;
	image_intake_data(p->node->intake, p->sha256[i], offset, p->data[i] + offset, bytes, last,
		push_on_data, p);
	assert_false(p->done);
	run_until(p->cluster, push_is_answered, p);
	return p->error;
}

void push_file(struct push *p, size_t i)
{
	uint64_t size = p->file[i].bytes;

	for (uint64_t at = 0; at < size; at = p->received) {
		size_t bytes = size - at < PUSH_CHUNK ? (size_t)(size - at) : PUSH_CHUNK;
		assert_int_equal(push_chunk(p, i, at, bytes, at + bytes == size), 0);
		assert_true(p->received > at);
	}
}

int push_commit(struct push *p)
{
	uint8_t request_id[16];

	memcpy(request_id, p->digest,
		sizeof request_id); /* one per image, the same for its retries */
	p->done = false;
	image_intake_commit(p->node->intake, &p->version, request_id, NULL, on_committed, p);
	assert_false(p->done);
	run_until(p->cluster, push_is_answered, p);
	return p->error;
}

void push_all(struct push *p)
{
	assert_int_equal(push_begin(p), 0);
	for (size_t i = 0; i < 3; i++) {
		for (size_t k = 0; k < p->missing_count; k++) {
			if (memcmp(p->missing[k], p->sha256[i], 32) == 0) {
				push_file(p, i);
				break;
			}
		}
	}
	assert_int_equal(push_commit(p), 0);
	if (p->error != 0)
		print_error("%s\n", p->message);
}

bool push_is_published(void *ctx)
{
	const struct push *p = ctx;
	const Pxe__Image *image = model_image(p->cluster->model, p->version.image);

	return image != NULL && image->current_digest.len == 32 &&
	       memcmp(image->current_digest.data, p->digest, 32) == 0;
}

void push_expect_served(struct push *p)
{
	for (size_t n = 0; n < 2; n++) {
		struct fixture *f = p->cluster->node[n].f;
		fixture_sync(f);
		for (size_t i = 0; i < 3; i++) {
			char path[128];
			struct content_request request = {.path = path};
			struct content content;
			snprintf(path, sizeof path, "%s/%s", p->version.image, p->file[i].path);
			assert_int_equal(request_route(f->requests, &request, &content), 0);
			assert_int_equal(content.kind, CONTENT_FILE);
			assert_memory_equal(content.sha256, p->sha256[i], 32);
			content_fini(&content);
			assert_int_equal(blob_verify(f->blobs, p->sha256[i]), 0);
		}
	}
}

bool push_has_one_holder(void *ctx)
{
	const struct push *p = ctx;
	const Pxe__ImageVersion *version =
		model_image_version(p->cluster->model, p->version.image, p->digest);

	return version != NULL && version->n_holders == 1;
}

bool push_is_on_both(void *ctx)
{
	const struct push *p = ctx;
	const Pxe__ImageVersion *version =
		model_image_version(p->cluster->model, p->version.image, p->digest);

	return version != NULL && version->n_holders == 2;
}

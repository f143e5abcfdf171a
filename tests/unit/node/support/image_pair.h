/* tests/unit/node/support/image_pair.h: two nodes with real stores, real HTTP and the real model
 * between them, and an image that is pushed at one of them.
 *
 * Only the log is short: a proposal is applied by the one model at the loop's next turn.
 */
#ifndef TESTS_UNIT_NODE_SUPPORT_IMAGE_PAIR_H
#define TESTS_UNIT_NODE_SUPPORT_IMAGE_PAIR_H

#include "node/files/http/http.h"
#include "node/files/images/intake/intake.h"
#include "node/files/images/puller/puller.h"
#include "store/model/model.h"
#include "tests/unit/node/files/content/content_fixture.h"

#define PUSH_CHUNK (256u << 10)

struct cluster;
struct proposal;

struct node {
	struct cluster *cluster;
	uint64_t id;
	struct fixture *f;
	struct http_server *http;
	struct image_guard *guard;
	struct relays *relays;
	struct image_intake *intake;
	struct image_puller *puller;
	struct image_cluster view;
	uint64_t verify_after_ms;
	bool dead; /* for the others */
	unsigned staged, held, published, alarms;
	char alarm[256]; /* the newest */
};

struct cluster {
	uv_loop_t loop;
	uv_timer_t pump;
	struct model *model;
	struct node node[2];
	struct proposal *first, **last;
	uint64_t seq, stamp_ms;
	bool no_quorum;
};

/* cmocka's: *state is a struct cluster. */
int pair_setup(void **state);
int pair_teardown(void **state);
/* Turns of the loop until it is true; fails when that takes 30 s. */
#define run_until(c, done, ctx) pair_run_until_(c, done, ctx, __LINE__)
void pair_run_until_(struct cluster *c, bool (*done)(void *ctx), void *ctx, int line);

/* remove_after_ms: as struct image_puller_config. */
void pair_puller_start(struct node *n, uint64_t remove_after_ms);
void pair_puller_stop(struct node *n);
void pair_http_start(struct node *n, uint16_t port);
void pair_propose(struct cluster *c, Pxe__Command *command);
/* A record that both nodes have from now on. */
void pair_put(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes);

/* Of three files: 700 001 bytes, 300 000, none. Each request waits for its answer and returns its error. */
struct push {
	struct cluster *cluster;
	struct node *node;
	Pxe__ImageVersion version;
	Pxe__ImageFile file[3], *files[3];
	uint8_t *data[3];
	uint8_t sha256[3][32], digest[32];
	uint8_t missing[3][32]; /* the first of them */
	size_t missing_count;
	bool done;
	int error;
	char message[256];
	uint64_t received, revision;
};

void push_make(struct push *p, struct cluster *c, struct node *n, const char *image, uint32_t seed);
void push_fini(struct push *p);
int push_begin(struct push *p);
int push_chunk(struct push *p, size_t i, uint64_t offset, size_t bytes, bool last);
void push_file(struct push *p, size_t i);
int push_commit(struct push *p);
void push_all(struct push *p);
/* The intake's callbacks, for requests of other kinds; ctx: the push. */
void push_on_begun(void *ctx, int error, const char *message, const uint8_t (*missing)[32],
	size_t missing_count);
void push_on_data(void *ctx, int error, const char *message, uint64_t received);

/* For run_until(); ctx: the push. */
bool push_is_answered(void *ctx);
bool push_is_published(void *ctx);
bool push_has_one_holder(void *ctx);
bool push_is_on_both(void *ctx);
/* Both nodes serve all files, and have them right. */
void push_expect_served(struct push *p);

#endif

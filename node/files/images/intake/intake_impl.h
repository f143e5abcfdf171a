/* node/files/images/intake/intake_impl.h: the intake's parts. intake.c and intake_op.c run on the loop;
 * intake_work.c runs on workers. */
#ifndef NODE_FILES_IMAGES_INTAKE_IMPL_H
#define NODE_FILES_IMAGES_INTAKE_IMPL_H

#include "node/files/images/intake/intake.h"
#include "proto/base/hash_table.h"
#include "proto/base/strbuf.h"

#include <stdbool.h>
#include <sys/queue.h>

#define INTAKE_PIN_MS    (60 * 60 * 1000)
#define INTAKE_QUEUE_MAX 64 /* chunks of one blob that wait */
#define INTAKE_CHAIN_MAX 8  /* ... that go to a worker together; the client refills meanwhile */

enum intake_kind { INTAKE_BEGIN, INTAKE_LIST, INTAKE_DATA, INTAKE_FILES, INTAKE_COMMIT };

struct intake_op {
	uv_work_t work;
	struct image_intake *intake;
	enum intake_kind kind;
	STAILQ_ENTRY(intake_op) link; /* in its blob's queue; of a chain or batch */
	void *ctx;
	union {
		image_intake_begin_cb *begin;
		image_intake_list_cb *list;
		image_intake_data_cb *data;
		image_intake_files_cb *files;
		image_intake_commit_cb *commit;
	} done;
	Pxe__ImageVersion *version; /* BEGIN, LIST, COMMIT: own copy */
	uint64_t list_at;           /* LIST */
	uint8_t request_id[16];
	Pxe__Asker *asker;
	bool has_request_id, last;
	uint8_t sha256[32];       /* DATA */
	struct intake_blob *blob; /* NULL: not declared */
	uint64_t offset;
	uint8_t *data;
	size_t data_bytes;
	/* FILES, and DATA that is a whole file: data points into `data`; those not to be written have
	 * their error already. */
	struct blob_small *files;
	struct intake_blob **file_blobs; /* of each; NULL: not declared, or busy */
	size_t file_count;
	/* out */
	uint8_t (*missing)[32];
	uint64_t *missing_bytes;
	size_t missing_count;
	uint64_t received, revision, list_next;
	int error;
	char message[256];
};

/* A blob that is being pushed. While `working`, an op of it is at a worker, and writer, have and
 * complete are that worker's. */
struct intake_blob {
	uint8_t sha256[32];
	uint64_t bytes, have, heard_ms;
	struct blob_writer *writer;
	bool working, complete;
	STAILQ_HEAD(, intake_op) queue;
	unsigned queued;
	LIST_ENTRY(intake_blob) link;
};

struct image_intake {
	struct image_intake_config config;
	uv_timer_t sweep;
	unsigned references; /* ops and the timer */
	bool closing;
	LIST_HEAD(, intake_blob) blobs;
	struct hash_table by_hash;      /* the same blobs */
	STAILQ_HEAD(, intake_op) whole; /* files that are whole wait for the next batch */
	unsigned batches;               /* at workers */
};

/* Sets the op's error, and its message from a format and arguments. */
#define INTAKE_FAIL(op, code, ...)                                                                 \
	((op)->error = error_set((code), (op)->message, sizeof((op)->message), __VA_ARGS__))

/* ---- intake_op.c */
/* The op holds a reference to the intake until its callback has been called. */
struct intake_op *intake_op_new(struct image_intake *intake, enum intake_kind kind, void *ctx);
/* Hands the op to a worker. */
void intake_op_start(struct intake_op *op);
/* The same for an op with `files`, which may have to wait for the next batch. */
void intake_add_to_batch(struct intake_op *op);
struct intake_blob *intake_blob_of(const struct image_intake *intake, const uint8_t sha256[32]);
void intake_blob_forget(struct image_intake *intake, struct intake_blob *blob);
void intake_unreference(struct image_intake *intake);

/* ---- intake_work.c */
void intake_work_run(uv_work_t *request);

#endif

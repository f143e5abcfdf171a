/* store/kv/kv_internal.h: what the files of store/kv share; nobody else includes it.
 *
 * Who may touch what is written beside each field; there is no other rule.
 *
 *   loop: kv_log_append()... -> open --kv_submit()--> sealed --writer--> work -> LMDB commit
 *         -> durable -> loop: on_durable
 */
#ifndef STORE_KV_KV_INTERNAL_H
#define STORE_KV_KV_INTERNAL_H

#include "store/kv/kv.h"
#include <lmdb.h>
#include <stdatomic.h>
#include <string.h>
#include <uv.h>

#define KV_FORMAT_NAME   "kv.format" /* name in "meta" */
#define KV_KEY_MAX_BYTES 511         /* LMDB's limit */
#define KV_READERS_KEPT  32
#define KV_READERS_MAX   510
#define KV_PROOFS        4096
/* Of a log value: term (8, little endian), type (4, little endian), payload. */
#define KV_HEAD_BYTES 12
#define KV_META_BYTES 152 /* of one of LMDB's two meta pages: up to the end of the transaction id */
#define KV_WHY_BYTES  96
#define KV_WHY_RECORD "a record of the table '%s' is invalid"

/* Integer keys of LMDB are a size_t. */
_Static_assert(sizeof(size_t) == sizeof(uint64_t), "log indexes are LMDB integer keys");

/* ---- kv_ops.c: an ordered queue of writes in one growing block: no allocation per write. */

enum kv_op_kind {
	KV_OP_LOG_APPEND = 1, /* index, term, type; value: payload */
	KV_OP_LOG_TRUNCATE,   /* index: first to go */
	KV_OP_LOG_COMPACT,    /* index: last to go */
	KV_OP_LOG_CLEAR,
	KV_OP_STATE_PUT,
	KV_OP_STATE_REMOVE,
	KV_OP_STATE_CLEAR,
	KV_OP_STATE_FILL, /* value: a struct kv_records, whose block the writer frees */
	KV_OP_META_PUT,
	KV_OP_JOURNAL_PUT,
	KV_OP_JOURNAL_REMOVE,
	KV_OP_FORMAT, /* type: the format */
	KV_OP_RESCUE, /* value: the block of a struct kv_records */
};

/* One write. key and value are borrowed: from the caller of kv_ops_push(), or from the queue's
 * block. */
struct kv_op {
	enum kv_op_kind kind;
	uint32_t type;
	uint64_t index, term;
	const void *key, *value;
	size_t key_bytes, value_bytes;
};

/* All zero is an empty queue. */
struct kv_ops {
	uint8_t *block;
	size_t used_bytes, size_bytes;
};

/* Copy the write in at the end. */
void kv_ops_push(struct kv_ops *ops, const struct kv_op *op);
/* Move all of *from to the end of *to; *from is then empty. */
void kv_ops_move(struct kv_ops *to, struct kv_ops *from);
/* Take the next write; *cursor starts at 0. False at the end. */
bool kv_ops_next(const struct kv_ops *ops, size_t *cursor, struct kv_op *ret_op);
/* Empty it; a block that one large unit made is given back. */
void kv_ops_reset(struct kv_ops *ops);
void kv_ops_fini(struct kv_ops *ops);

/* ---- The store */

struct kv {
	/* constant after kv_open() */
	struct kv_config config;
	char *directory;
	char *file; /* DIRECTORY/data.mdb, for messages */
	uint64_t reserve_bytes;
	MDB_env *env;
	MDB_dbi main, table[KV_TABLES];
	int lock_fd;
	uint32_t format; /* as queued: loop thread */
	uv_thread_t writer;
	uv_async_t wake;

	/* loop thread only */
	struct kv_ops open;    /* queued since the last ticket */
	uint64_t ticket;       /* the last one given */
	uint64_t reported;     /* the last one told to on_durable */
	uint64_t queued_bytes; /* ever */
	uint64_t log_first,
		log_last; /* as they will be when all that is queued is written; both 0: empty */
	bool closing;

	/* the opening thread, then the writer */
	struct kv_sums sums;
	uint8_t *rescue; /* what that file should contain; NULL: not known yet */
	size_t rescue_bytes;
	bool is_healing;

	uv_mutex_t commit_lock; /* the meta pages do not change while it is held */

	/* under lock */
	uv_mutex_t lock;
	uv_cond_t wanted; /* the writer has a reason to look */
	struct kv_ops sealed;
	uint64_t sealed_ticket, taken_ticket;
	uint64_t linger_until_ns; /* uv_hrtime() */
	bool urgent, stop;

	/* atomic: set by the writer, read by any thread */
	_Atomic uint64_t durable_ticket;
	_Atomic uint64_t clears;        /* of the state; told before durable_ticket */
	_Atomic uint64_t written_bytes; /* ever */
	_Atomic uint64_t room_bytes;
	_Atomic uint64_t newest_transaction;   /* set before any reader can see it; 0: none yet */
	_Atomic uint64_t checksums_from;       /* transactions from this id on have checksums */
	atomic_bool has_rescue, is_rescue_due; /* kv_scan() sets these too */
	atomic_bool is_short;
	atomic_bool failed;

	/* atomic, any thread: the fingerprints of large records that were found intact (kv_read.c) */
	_Atomic uint64_t proofs[KV_PROOFS];

	/* under readers_lock: read transactions that are reset and wait for use */
	uv_mutex_t readers_lock;
	MDB_txn *reader[KV_READERS_KEPT];
	unsigned reader_count;
};

/* LMDB's interface has no const, although it only reads keys. */
static inline MDB_val kv_name(const char *name)
{
	return (MDB_val){strlen(name), (void *)(uintptr_t)name};
}

/* kv_disk.c: the directory and the room in it. All errors are negative errno with a line in
 * ret_error. */
int kv_disk_prepare(
	struct kv *kv, char *ret_error, size_t error_bytes); /* make, lock, check the room */
void kv_disk_release(struct kv *kv);                         /* unlock */
int kv_disk_sync_directory(const struct kv *kv, char *ret_error, size_t error_bytes);
/* A file shorter than its own account of itself (its last pages were never used, or it was cut
 * off): make it that long, so that a read of what is missing finds an empty page, which is an
 * error, and not SIGBUS. */
void kv_disk_mend_length(struct kv *kv);
/* Keep reserve_bytes of the disk allocated ahead of the data, and measure what is left. Opening
 * thread, then writer. */
void kv_disk_reserve(struct kv *kv);
/* Writer: the smallest write that reaches the device. It stands in for the commit of an empty unit.
 * Unless `must_sync`, it only reads where writes are costly. */
void kv_disk_probe(struct kv *kv, bool must_sync);
/* 0 when what is left lets a node start, else -ENOSPC with a line. After kv_disk_reserve(). */
int kv_disk_check_room(const struct kv *kv, char *ret_error, size_t error_bytes);
/* mdb_env_open(), with the table of readers in kv_config.run_directory. */
int kv_map_open(struct kv *kv);

/* kv_check.c */
/* Returns true if an LMDB with another file format has written the file. */
bool kv_check_is_foreign(int fd);
/* Returns 0, -EBADMSG for a damaged file or -EPROTONOSUPPORT for a foreign one, with a line. It is called
 * before the file is opened, under the directory's lock. */
int kv_check_file(const struct kv *kv, char *ret_error, size_t error_bytes);

/* The same in two steps for an open file, which return NULL or what is wrong. The caller holds a read
 * transaction throughout, and lets nothing commit between its start and the end of the first step. */
struct kv_heads {
	uint8_t newer[KV_META_BYTES], older[KV_META_BYTES];
};
const char *kv_check_heads(int fd, struct kv_heads *ret_heads);
const char *kv_check_pages(int fd, const struct kv_heads *heads);

/* kv_verify.c */
int kv_sums_put(const struct kv *kv, MDB_txn *txn); /* these two return LMDB's error codes */
int kv_sums_get(const struct kv *kv, MDB_txn *txn, uint32_t *ret_format, struct kv_sums *ret_sums);
bool kv_is_format(enum kv_table table, const MDB_val *key); /* the record KV_FORMAT_NAME */
bool kv_has_checksums(const struct kv *kv, MDB_txn *txn);
/* Returns false if the record is damaged. Otherwise *ret_record borrows it, without its checksum. */
bool kv_verify_record(const struct kv *kv, MDB_txn *txn, enum kv_table table, const MDB_val *key,
	const MDB_val *value, struct kv_record *ret_record);
/* Returns 0, or -EBADMSG with the reason. `visitor` may be NULL. */
int kv_verify_tables(const struct kv *kv, MDB_txn *txn, const struct kv_visitor *visitor,
	char ret_why[KV_WHY_BYTES]);

/* kv_rescue.c */
/* Returns false if the file is missing or damaged. */
bool kv_rescue_read(const struct kv *kv, struct kv_records *ret_records);
void kv_rescue_take(struct kv *kv, const struct kv_op *op); /* for kv_rescue_write() */
void kv_rescue_write(struct kv *kv); /* after a failure, the next call retries */
void kv_rescue_check(struct kv *kv); /* any thread; the writer then replaces a damaged file */
int kv_rescue_set_aside(const struct kv *kv, char *ret_error, size_t error_bytes);

/* kv_writer.c */
int kv_writer_commit(struct kv *kv, const struct kv_ops *work); /* returns LMDB's error code */
void kv_writer_run(void *kv);

/* kv_read.c */
void kv_read_close_all(struct kv *kv);

/* kv_error.c */
int kv_errno(int mdb_error); /* 0 or negative errno */
void kv_error_text(
	const struct kv *kv, const char *what, int mdb_error, char *ret_text, size_t text_bytes);
/* Calls on_damage or on_fatal; the process ends here. */
_Noreturn void kv_fatal(struct kv *kv, const char *what, int mdb_error);
void kv_on_assert(MDB_env *env, const char *text); /* MDB_assert_func */

#endif

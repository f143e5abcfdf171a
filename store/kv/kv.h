/* store/kv/kv.h: the node's disk: log, state and small durable facts in one LMDB environment.
 *
 * Edge file. Writes are queued by the loop thread, in order, and made durable by one writer thread:
 * it takes everything that is queued into one transaction with a full sync (group commit) and
 * reports back on the loop. Reads are short LMDB read transactions and see only what is durable.
 *
 * Databases: "log" (index -> entry), "state" (record key -> value), "meta" (name -> bytes),
 * "journal" (key -> value).
 * Any error of the disk (EIO, ENOSPC, map full) is fatal: on_fatal is called once, on the thread
 * that met it, with a line for a person, and must not return; nothing that was not durable has
 * been reported as such. Damage that a read finds is fatal too, so it never reads as "absent".
 */
#ifndef STORE_KV_KV_H
#define STORE_KV_KV_H

#include "store/kv/kv_checksum.h"
#include "store/kv/kv_records.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define KV_DAMAGED_SUFFIX ".damaged" /* of the data.mdb with which the last healing began */

struct kv;

struct kv_config {
	uv_loop_t *loop;
	const char *directory; /* made (0750) if missing */
	/* A directory in memory, for LMDB's table of readers. Every reader writes to that table, and
	 * on a disk that stalls it would wait. NULL, or not usable: the table is in `directory`. */
	const char *run_directory;
	uint64_t map_bytes; /* upper limit of the file; 0: 4 GiB */
	/* Disk allocated ahead of the data; an eighth of it must be there to open; 0: 32 MiB. */
	uint64_t reserve_bytes;
	unsigned linger_ms; /* how long unhurried writes may wait for company; 0: 50 */
	/* What to do when the file is damaged and there is no rescue file, as the end of a message;
	 * borrowed. NULL: how to move it away. */
	const char *remedy;
	/* Sets the database aside, and begins a new one with the records of kv_set_rescue(). If there
	 * are none, kv_open() changes nothing and returns -ENOENT. */
	bool rescues;
	void *ctx;
	/* Loop thread: everything queued up to this ticket is on stable storage. Tickets come in
	 * order, several may be covered by one call. */
	void (*on_durable)(void *ctx, uint64_t ticket);
	void (*on_fatal)(void *ctx, const char *text);
	/* Replaces on_fatal if the file is damaged. Several threads may call it. May be NULL. */
	void (*on_damage)(void *ctx, const char *text);
};

/* One log entry, copied out; free with kv_entry_fini(). */
struct kv_entry {
	uint64_t index, term;
	uint32_t type; /* enum raft_entry_type */
	uint8_t *payload;
	size_t payload_bytes;
};

/* 0, or negative errno with a line in ret_error: directory not writable, locked by another process
 * (-EBUSY), damaged (-EBADMSG), of a newer version or another LMDB (-EPROTONOSUPPORT). */
int kv_open(
	const struct kv_config *config, struct kv **ret_kv, char *ret_error, size_t error_bytes);
/* Writes what is queued (also what no ticket seals yet), joins the writer, closes. Loop thread; no
 * callback comes after it, and no other thread may be reading; its uv handles are closed when the
 * loop has run once more. */
void kv_close(struct kv *kv);

/* ---- queueing writes (loop thread; nothing blocks; bytes are copied)
 * The log has no holes: `index` follows the last index as queued so far, or is any when the log is
 * empty (asserted). Keys are 1 to 511 bytes. */
void kv_log_append(struct kv *kv, uint64_t index, uint64_t term, uint32_t type,
	const uint8_t *payload, size_t bytes);
void kv_log_truncate(struct kv *kv, uint64_t from); /* drop entries >= from */
void kv_log_compact(struct kv *kv, uint64_t to);    /* drop entries <= to */
void kv_log_clear(struct kv *kv);
void kv_state_put(struct kv *kv, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes);
void kv_state_remove(struct kv *kv, const uint8_t *key, size_t key_bytes);
void kv_state_clear(struct kv *kv);
/* As kv_state_clear(), and kv_state_put() for each record. Nothing is copied, and nothing counts as
 * backlog: the block, which is to be sound, is taken out of *records. */
void kv_state_replace(struct kv *kv, struct kv_records *records);
void kv_meta_put(struct kv *kv, const char *name, const uint8_t *value, size_t bytes);
/* The format of all that the file holds: programs that do not know it refuse the file when they
 * open it. Costs nothing when it is that already. */
#define KV_FORMAT_1 1u /* of a new file, until it gets a state; format 2 has the same layout */
#define KV_FORMAT_3 3u /* with checksums; all values are converted at once, and never back */
void kv_set_format(struct kv *kv, uint32_t format);
/* Stores the "meta" records for kv_config.rescues in a file outside LMDB. An empty block removes that
 * file. A write that fails is not fatal, and is retried. Until a call without `is_healing` is durable,
 * the database that was set aside may be the last copy, and no later one replaces it. */
void kv_set_rescue(struct kv *kv, const struct kv_records *records, bool is_healing);
/* The node's own journal [R2]: not part of the state, kept by kv_state_clear(). value_bytes 0:
 * remove. */
void kv_journal_put(struct kv *kv, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes);
/* Seal what was queued since the last ticket; it becomes durable as one unit with all before it.
 * urgent: wake the writer now; else it rides along with the next urgent one, or after linger_ms.
 * An empty unit tests the disk. Returns the ticket (growing, never 0). */
uint64_t kv_submit(struct kv *kv, bool urgent);
/* The last ticket that is durable: while it stays the same, so does what can be read, but for what
 * is being written right now. Any thread. */
uint64_t kv_durable(const struct kv *kv);
/* How often kv_state_clear() became durable, up to kv_durable() or a little later: what was read
 * before may have nothing to do with the state as it is now. Any thread. */
uint64_t kv_state_clears(const struct kv *kv);
/* Bytes queued and not yet durable: the host slows down proposals when this grows. */
size_t kv_backlog_bytes(const struct kv *kv);
/* Bytes that can still be written before the disk or the map is full, measured once a second. Any
 * thread. */
uint64_t kv_room_bytes(const struct kv *kv);
/* The room has sunk below a quarter of the reserve and is not back at half of it: time to refuse
 * new work, while there is room to finish what was begun and to take away. Any thread. */
bool kv_is_short(const struct kv *kv);

/* ---- reading what is durable (a read that fails ends the process) */
/* 0, -ENOENT. Loop thread. */
int kv_log_get(struct kv *kv, uint64_t index, struct kv_entry *ret_entry);
void kv_entry_fini(struct kv_entry *entry);
/* First and last durable index; both 0 when the log is empty. */
void kv_log_range(struct kv *kv, uint64_t *ret_first, uint64_t *ret_last);
/* 0 with the whole value copied (at most max bytes, else -EMSGSIZE), or -ENOENT. Any thread. */
int kv_meta_get(struct kv *kv, const char *name, uint8_t *ret_value, size_t max, size_t *ret_bytes);
/* Visit all state records in one read transaction; false stops. Any thread; keep it short (a long
 * reader makes the file grow). */
void kv_state_each(struct kv *kv,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value,
		size_t value_bytes),
	void *ctx);
/* The same for the journal. */
void kv_journal_each(struct kv *kv,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value,
		size_t value_bytes),
	void *ctx);
/* One record: *ret_value is malloc'ed, the caller frees. 0 or -ENOENT. Any thread. */
int kv_state_get(struct kv *kv, const uint8_t *key, size_t key_bytes, uint8_t **ret_value,
	size_t *ret_bytes);
/* Identifies a reader's copy of a state record, or its absence. All zero: there is no copy yet. */
struct kv_stamp {
	uint64_t transaction; /* in which it was last found to be current */
	uint64_t value;       /* differs between the values of a key; 0: the key is absent */
};
/* Returns true if nothing has been written since, without reading the file. Any thread. */
bool kv_stamp_is_current(const struct kv *kv, const struct kv_stamp *stamp);
/* As kv_state_get(), and updates the stamp. Returns -EALREADY if the caller's copy is still right; the
 * stored value is then neither verified nor copied. */
int kv_state_get_changed(struct kv *kv, const uint8_t *key, size_t key_bytes,
	struct kv_stamp *stamp, uint8_t **ret_value, size_t *ret_bytes);
/* Visits the keys that begin with the prefix, at a cost that does not depend on the size of their values.
 * false stops. Any thread. */
void kv_state_each_key(struct kv *kv, const uint8_t *prefix, size_t prefix_bytes,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes), void *ctx);
/* Like kv_state_each, limited to keys that begin with prefix. Any thread. */
void kv_state_each_prefix(struct kv *kv, const uint8_t *prefix, size_t prefix_bytes,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value,
		size_t value_bytes),
	void *ctx);
/* Like kv_state_each_prefix for each of `count` first bytes in turn, all in one read transaction.
 * false goes on with the next one. Any thread. */
void kv_state_each_kind(struct kv *kv, const uint8_t *kinds, size_t count,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value,
		size_t value_bytes),
	void *ctx);

struct kv_visitor {
	void (*visit)(void *ctx, enum kv_table table, const struct kv_record *record);
	void *ctx;
};
/* Checks the whole database as of one transaction: its pages, also on the disk itself, the checksums and
 * their sums. Meanwhile it visits every record, table after table. Any thread; waits for the disk. */
void kv_scan(struct kv *kv, const struct kv_visitor *visitor);
/* "WHAT FILE: the file is corrupt (WHY): " and the remedy. */
void kv_damage_text(
	const struct kv *kv, const char *what, const char *why, char *ret_text, size_t text_bytes);
/* Ends the process through on_damage, because the caller has found that the records are wrong. */
void kv_report_damage(struct kv *kv, const char *why);

#endif

/* store/replica/replica_scan.c: a worker reads the whole database, and compares it with its digest [P12].
 *
 * That happens regularly, so that damage is found in records that are never read, and for each snapshot,
 * so that none leaves the node unchecked. Damage ends the process; replica_heal.c takes over at the next
 * start. The digest needs no checksums, so it also protects an old state before its conversion.
 */
#include "store/replica/replica_impl.h"

#include <stdlib.h>
#include <string.h>

/* The pause grows with the database, which bounds the scans' share of a core. */
#define SCAN_PAUSE_MIN_MS 10000
#define SCAN_PAUSE_MAX_MS 300000
#define SCAN_BYTES_PER_MS 100

/* The worker owns the result while `running` is true. scan_after() frees the job. */
struct replica_scan_job {
	struct replica *replica; /* NULL: it has been closed */
	struct replica_scan_job *next;
	struct kv *kv;
	replica_scan_cb *done;
	struct replica_scan_result result;
	struct digest digest;
	uint8_t stored[REPLICA_DIGEST_FACT_BYTES];
	size_t stored_bytes;
	uv_mutex_t mutex;
	uv_cond_t cond;
	bool running;
};

static void scan_copy_fact(const struct kv_record *record, const char *name, uint8_t *ret_value,
	size_t max, size_t *ret_bytes)
{
	if (record->key_bytes != strlen(name) ||
		memcmp(record->key, name, record->key_bytes) != 0 || record->value_bytes > max)
		return;
	memcpy(ret_value, record->value, record->value_bytes);
	*ret_bytes = record->value_bytes;
}

static void scan_on_record(void *ctx, enum kv_table table, const struct kv_record *record)
{
	struct replica_scan_job *job = ctx;
	struct replica_scan_result *result = &job->result;

	result->read_bytes += record->key_bytes + record->value_bytes;
	if (table == KV_META) {
		scan_copy_fact(
			record, "applied", result->fact, sizeof result->fact, &result->fact_bytes);
		scan_copy_fact(
			record, "digest", job->stored, sizeof job->stored, &job->stored_bytes);
	} else if (table == KV_STATE) {
		digest_add(&job->digest, record->key, record->key_bytes, record->value,
			record->value_bytes);
		if (result->stream != 0 && result->status == 0)
			result->status = kv_records_put(&result->records, record);
	}
}

/* On a worker. */
static void scan_work(void *ctx)
{
	struct replica_scan_job *job = ctx;

	uv_mutex_lock(&job->mutex);
	const bool runs = job->running = job->replica != NULL;

	uv_mutex_unlock(&job->mutex);
	if (!runs)
		return;
	kv_scan(job->kv, &(struct kv_visitor){scan_on_record, job});
	digest_bytes(&job->digest, job->result.digest);
	if (job->stored_bytes > 0 && memcmp(job->stored + 8, job->result.digest, DIGEST_BYTES) != 0)
		kv_report_damage(job->kv, "its records do not match the stored digest");
	uv_mutex_lock(&job->mutex);
	job->running = false;
	uv_cond_signal(&job->cond);
	uv_mutex_unlock(&job->mutex);
}

static void scan_after(void *ctx)
{
	struct replica_scan_job *job = ctx;
	struct replica *r = job->replica;

	if (r != NULL) {
		struct replica_scan_job **link = &r->scan.jobs;

		while (*link != job)
			link = &(*link)->next;
		*link = job->next;
		job->done(r, &job->result);
		replica_wake(r);
	}
	kv_records_fini(&job->result.records);
	uv_mutex_destroy(&job->mutex);
	uv_cond_destroy(&job->cond);
	free(job);
}

void replica_scan_start(struct replica *r, uint64_t stream, replica_scan_cb *done)
{
	struct replica_scan_job *job = mem_alloc(sizeof *job);

	*job = (struct replica_scan_job){.replica = r,
		.next = r->scan.jobs,
		.kv = r->kv,
		.done = done,
		.result.stream = stream};
	r->scan.jobs = job;
	/* These fail only without memory. */
	if (uv_mutex_init(&job->mutex) != 0 || uv_cond_init(&job->cond) != 0)
		abort();
	replica_loop_work(r->loop, scan_work, scan_after, job);
}

void replica_scan_fini(struct replica *r)
{
	for (struct replica_scan_job *job = r->scan.jobs; job != NULL; job = job->next) {
		uv_mutex_lock(&job->mutex);
		job->replica = NULL;
		while (job->running)
			uv_cond_wait(&job->cond, &job->mutex);
		uv_mutex_unlock(&job->mutex);
	}
	r->scan.jobs = NULL;
}

static void scan_on_checked(struct replica *r, struct replica_scan_result *result)
{
	const uint64_t pause_ms = SCAN_PAUSE_MIN_MS + result->read_bytes / SCAN_BYTES_PER_MS;

	r->scan.count++;
	r->scan.due_ms = r->now_ms + (pause_ms < SCAN_PAUSE_MAX_MS ? pause_ms : SCAN_PAUSE_MAX_MS);
}

void replica_scan_tick(struct replica *r)
{
	if (r->scan.due_ms == 0) /* the start has checked everything */
		r->scan.due_ms = r->now_ms + SCAN_PAUSE_MIN_MS;
	if (r->scan.jobs == NULL && r->now_ms >= r->scan.due_ms)
		replica_scan_start(r, 0, scan_on_checked);
}

uint64_t replica_scan_count(const struct replica *r)
{
	return r->scan.count;
}

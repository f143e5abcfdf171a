/* Starts transfers and takes them over; decides which running ones are replaced or evicted. */
#include "node/files/tftp/tftp_job_impl.h"

#include "proto/base/clock.h"

#include <errno.h>
#include <sys/param.h>
#include <time.h>

#define WINDOW_BYTES (1u << 20) /* granted at most, whatever the blocks' size */

static struct tftp_transfer_limits limits_for(
	const struct tftp_options *asked, uint32_t blksize_max)
{
	uint32_t blksize =
		asked->present & TFTP_HAS_BLKSIZE ? asked->blksize : TFTP_BLKSIZE_DEFAULT;
	blksize = MIN(blksize, blksize_max);
	uint32_t window = WINDOW_BYTES / blksize;
	window = MIN(window, TFTP_SERVER_WINDOW_MAX);
	return (struct tftp_transfer_limits){.blksize_max = blksize_max, .windowsize_max = window};
}

int tftp_job_start(struct tftp_job_table *table, const struct tftp_handover *handover,
	struct tftp_file *file, const struct tftp_options *asked, uint32_t blksize_max)
{
	int status = 0;
	struct tftp_job *job = tftp_job_new(table, handover, file, &status);
	if (job == NULL)
		return status;
	if (blksize_max == 0 || blksize_max > job->socket.blksize_max)
		blksize_max = job->socket.blksize_max;
	struct tftp_transfer_limits limits = limits_for(asked, blksize_max);
	tftp_transfer_init(&job->transfer, asked, file->bytes, &limits);
	job->handover.agreed = job->transfer.agreed;
	tftp_job_begin(job);
	return 0;
}

static bool is_of_same_client(const struct tftp_handover *a, const struct tftp_handover *b)
{
	return a->client_ip == b->client_ip && a->client_port == b->client_port &&
	       a->local_ip == b->local_ip;
}

/* Is `told` what the client wants, rather than a transfer that runs here? Not if it began that one
 * here, or has answered it here. Else it is the newer one; but of two for the same request, a late
 * copy of that may have brought forth the newer, which nobody answers. */
static bool is_preferred(const struct tftp_handover *told, const struct tftp_job *job)
{
	const struct tftp_handover *known = &job->handover;
	bool answered = told->acked > 0 || (!told->offered && told->agreed.present != 0);
	if (!job->adopted || !job->transfer.resuming)
		return false;
	if (told->request == known->request && answered != tftp_job_has_progress(job))
		return answered;
	return told->started_us > known->started_us;
}

/* false: the client has another transfer here, which it prefers. */
static bool take_place(struct tftp_job_table *table, const struct tftp_handover *told)
{
	struct tftp_job *next;
	for (struct tftp_job *job = LIST_FIRST(tftp_job_bucket(table, told->client_ip));
		job != NULL; job = next) {
		next = LIST_NEXT(job, in_bucket);
		if (!is_of_same_client(&job->handover, told))
			continue;
		if (!is_preferred(told, job))
			return false;
		tftp_job_close(job);
	}
	return true;
}

int tftp_job_adopt(struct tftp_job_table *table, const struct tftp_handover *handover,
	struct tftp_file *file, unsigned share)
{
	struct tftp_handover own = *handover;
	int status = 0;
	if (!take_place(table, handover)) {
		tftp_file_release(&table->files, file);
		return -EALREADY;
	}
	own.generation++;
	struct tftp_job *job = tftp_job_new(table, &own, file, &status);
	if (job == NULL)
		return status;
	struct tftp_transfer_place place = {handover->acked, handover->offered, share};
	job->adopted = true;
	tftp_transfer_resume(&job->transfer, &own.agreed, file->bytes, &place);
	job->known_blocks = handover->acked;
	tftp_count_add(table->counts, TFTP_COUNT_ADOPTED, 1);
	tftp_job_begin(job);
	return 0;
}

/* ---- requests that meet running transfers */

/* End the transfer in favour of a new one. false: it is not there, or may yet be answered. */
static bool make_way(struct tftp_job *job)
{
	if (job == NULL || tftp_job_has_progress(job) ||
		uv_now(job->table->loop) - job->started_ms < TFTP_JOB_UNANSWERED_MS)
		return false;
	tftp_count_add(job->table->counts, TFTP_COUNT_LIMITED, 1);
	tftp_job_close(job);
	return true;
}

static struct tftp_job *oldest_unanswered(struct tftp_job_table *table)
{
	struct tftp_job *job;
	while ((job = TAILQ_FIRST(&table->unanswered)) != NULL && tftp_job_has_progress(job)) {
		TAILQ_REMOVE(&table->unanswered, job, in_unanswered);
		job->queued = false;
	}
	return job;
}

/* A request from the port of a transfer that runs, where a port has one transfer only. true: it is
 * a late copy. */
static bool single_meets_request(struct tftp_job *job, uint64_t digest)
{
	if (job->handover.request == digest &&
		uv_now(job->table->loop) - job->started_ms < TFTP_JOB_LATE_COPY_MS)
		return true;
	tftp_job_fail(job, "the client sent a new request");
	return false;
}

enum tftp_job_again tftp_job_meets_request(
	struct tftp_job_table *table, ipaddr client_ip, uint16_t client_port, uint64_t digest)
{
	unsigned count = 0;
	struct tftp_job *next, *oldest = NULL; /* of this client, without progress */
	for (struct tftp_job *job = LIST_FIRST(tftp_job_bucket(table, client_ip)); job != NULL;
		job = next) {
		next = LIST_NEXT(job, in_bucket);
		if (job->handover.client_ip != client_ip)
			continue;
		count++;
		if (tftp_job_has_progress(job)) {
			if (table->single_port != 0 && job->handover.client_port == client_port) {
				if (single_meets_request(job, digest))
					return TFTP_JOB_ANSWERED;
				count--;
			}
			continue;
		}
		if (job->handover.client_port != client_port) {
			oldest = job;
			continue;
		}
		if (job->handover.request == digest) {
			if (!job->is_first_held)
				tftp_job_apply(job,
					tftp_transfer_on_request(&job->transfer, clock_now_us()));
			return TFTP_JOB_ANSWERED;
		}
		tftp_count_add(table->counts, TFTP_COUNT_PROBED, 1);
		tftp_job_close(job);
		count--;
	}
	if (count >= TFTP_SERVER_CLIENT_MAX && !make_way(oldest))
		return TFTP_JOB_LIMITED;
	if (table->active >= TFTP_SERVER_TRANSFERS_MAX && !make_way(oldest_unanswered(table)))
		return TFTP_JOB_LIMITED;
	return TFTP_JOB_NEW;
}

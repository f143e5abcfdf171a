/* node/files/tftp/tftp_job_impl.h: what tftp_job.c, which runs a transfer, shares with tftp_job_admit.c,
 * which decides whether one may start. */
#ifndef NODE_FILES_TFTP_TFTP_JOB_IMPL_H
#define NODE_FILES_TFTP_TFTP_JOB_IMPL_H

#include "node/files/tftp/tftp_job.h"
#include "node/files/tftp/tftp_socket.h"
#include "proto/base/ip.h"

/* What the others know of a transfer. */
struct tftp_job_told {
	uint64_t number; /* of the message */
	uint64_t acked;
};

struct tftp_job {
	struct tftp_transfer transfer;
	struct tftp_job_table *table;
	LIST_ENTRY(tftp_job) in_bucket;
	TAILQ_ENTRY(tftp_job) in_unanswered; /* while `queued` */
	struct tftp_file *file;
	struct tftp_handover handover; /* who, what; how far: as told last */
	struct tftp_socket socket;
	bool ended;
	bool queued;    /* among the unanswered ones */
	bool announced; /* EVENT_TFTP_START was posted */
	bool adopted;
	bool service; /* from a service address */
	uv_poll_t poll;
	uv_timer_t timer;
	uint64_t timer_due_ms;
	uint64_t started_ms;
	uint64_t progress_reports;
	/* service: */
	bool is_told;
	uint64_t told_ms;
	bool is_first_held; /* the transfer starts when the other nodes know of it */
	uint64_t first_until_ms;
	struct tftp_job_told told,
		waited_for;    /* the last, and the one whose answer is waited for */
	uint64_t known_blocks; /* all other nodes know of so many */
};

/* Has the client answered it? */
static inline bool tftp_job_has_progress(const struct tftp_job *job)
{
	const struct tftp_transfer *transfer = &job->transfer;
	return transfer->acked > 0 ||
	       (transfer->state == TFTP_TRANSFER_SENDING && transfer->agreed.present != 0);
}

/* The jobs of a client, among others. Admission depends on their order, newest first. */
static inline struct tftp_job_list *tftp_job_bucket(struct tftp_job_table *table, ipaddr client_ip)
{
	return &table->bucket[(ip_hash(client_ip) * 2654435761u) >> 22];
}

/* A job with its socket (handover->local_port 0: any port), in the table. On failure it returns
 * NULL, sets *ret_status and releases `file`. */
struct tftp_job *tftp_job_new(struct tftp_job_table *table, const struct tftp_handover *handover,
	struct tftp_file *file, int *ret_status);
/* Sends the first packet, once job->transfer is initialized. */
void tftp_job_begin(struct tftp_job *job);
/* Carries out the effects of a step. The job may be closed afterwards. */
void tftp_job_apply(struct tftp_job *job, struct tftp_transfer_effects effects);
/* Ends the transfer, so that no other node continues it. */
void tftp_job_close(struct tftp_job *job);
/* The same, and reports the failure. */
void tftp_job_fail(struct tftp_job *job, const char *why);

#endif

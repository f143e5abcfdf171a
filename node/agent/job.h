/* node/agent/job.h: the agent's job, and its connection to the cluster. Blocks on the network.
 *
 * The agent does one job and exits, so every error ends in job_fail(). */
#ifndef NODE_AGENT_JOB_H
#define NODE_AGENT_JOB_H

#include "proto/rule/profile/profile_job.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JOB_NODES_MAX 20

/* From AGENT_JOB. A text that is not given is "". */
struct job {
	const struct profile_job *kind;
	const char *directory;  /* of the seed */
	const char *mac;        /* of the card that booted */
	const char *phone_home; /* path of reports */
	const char *once;       /* number of the one-time boot */
	const char *disk_image;
	const char *disk; /* proto/rule/machine/disk_rule.h */
	const char *planned_serial;
	const char *lldp_wait;
	const char *nodes[JOB_NODES_MAX]; /* base URLs */
	size_t node_count;
	_Atomic size_t node; /* the one that is tried first */
	uint64_t begun_ms;
	void *memory[2];
};

void job_load(const char *directory, struct job *ret_job);
/* Fails unless this agent can do the job. The report needs the network. */
void job_check(struct job *job);
void job_fini(struct job *job);

/* To the console, and to the boot log if a node answers. */
void job_log(struct job *job, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Reports a failure and exits with 1. Any thread. */
_Noreturn void job_fail(struct job *job, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Runs a program that must succeed. The caller frees its output. */
char *job_run(struct job *job, const char *const *words);

typedef void job_sink(void *ctx, const uint8_t *data, size_t bytes);
/* Passes a range of a file to `sink`, in order. Each part comes from the fastest node that has room,
 * and the agent waits for as long as all are full. A broken transfer resumes at the same byte from the next node. */
void job_download(struct job *job, const char *path, uint64_t offset, uint64_t end, job_sink *sink,
	void *ctx);
/* GET, or POST if `body` is not NULL. The caller frees the reply. */
char *job_request(struct job *job, const char *path, const char *body);

/* Exits with 1 unless the cluster permits the erasure that `query` describes [P10]. A refusal is only
 * printed; two minutes without an answer are reported as a failure. */
void job_get_permit(struct job *job, const char *query);
/* Repeats the report until a reboot cannot start the installation again. */
void job_report_success(struct job *job, const char *text);

#endif

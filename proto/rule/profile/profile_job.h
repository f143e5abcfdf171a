/* proto/rule/profile/profile_job.h: the jobs that a profile can have, one row each. Pure.
 *
 * A profile does not store its job, which follows from `ends` and `disk_image`. The model reads the
 * rows, so a change of an existing row needs a feature level. */
#ifndef PROTO_RULE_PROFILE_JOB_H
#define PROTO_RULE_PROFILE_JOB_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

enum profile_job_id {
	PROFILE_JOB_BOOT,
	PROFILE_JOB_INSPECT,
	PROFILE_JOB_INSTALL,
	PROFILE_JOB_WRITE_IMAGE,
	PROFILE_JOBS
};

struct profile_job {
	enum profile_job_id id;
	const char *name;     /* in the API and in the agent's instructions */
	const char *words;    /* completes "the profile ..." */
	const char *progress; /* the status of the agent's interim reports; NULL: it has no agent */
	Pxe__Erases erases;   /* unless the profile shows otherwise: see erases.h */
	Pxe__Ends ends;       /* what ends a one-time boot */
	bool has_disk_image;
	bool installs; /* a success leaves a system on the disk */
};

const struct profile_job *profile_job_get(enum profile_job_id id);
/* `profile` is NULL for a built-in profile, whose job is a boot. */
const struct profile_job *profile_job_of(const Pxe__Profile *profile);
/* Returns NULL if no job has this name. */
const struct profile_job *profile_job_named(const char *name);

#endif

/* proto/patch/hosts_job.h: the client's side of a HostsChange, for pxectl and for the API's tasks. Pure,
 * except through the view. The caller sends each request, and passes its reply back.
 *
 *   request a plan -> confirm it -> HOSTS_SET: apply all of it; after a concurrent change, plan again
 *                                -> otherwise: send a Change for one host after another
 *
 * The plan fixes the names, so every host is accounted for even if no further reply arrives. Codes are
 * the exit codes of pxectl, of which AdminStatus is a subset. */
#ifndef PROTO_PATCH_HOSTS_JOB_H
#define PROTO_PATCH_HOSTS_JOB_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

#define HOSTS_ACTION(name) PXE__HOSTS_ACTION__HOSTS_##name

/* `host` is NULL if a call concerns the whole change. */
struct hosts_view {
	/* Reports the hosts that the selectors have left out. */
	void (*selected)(void *ctx, const Pxe__Selected *selected);
	/* Returns 0, or the code that ends the job. It must get consent to the plan's harms. */
	int (*confirm)(void *ctx, const Pxe__HostsPlan *plan);
	/* `outcome` is REPORT_DONE or one of its like. `text` may be NULL. */
	void (*outcome)(void *ctx, const char *host, const char *outcome, const char *text);
	/* A change was made. The reply has its warnings, and `line` describes it. */
	void (*done)(void *ctx, const char *host, const Pxe__AdminReply *reply,
		const Pxe__ChangeDone *done, const char *line);
	/* `refusal` may be NULL. */
	void (*error)(void *ctx, const char *host, int code, const Pxe__Refusal *refusal,
		const char *text);
	/* Follows an error: the hosts of each outcome. */
	void (*list)(void *ctx, const char *lines);
	void (*note)(void *ctx, const char *text);
};

struct hosts_job;

/* Copies the request, which has `select`, and borrows the view. */
struct hosts_job *hosts_job_new(
	const Pxe__HostsChange *change, const struct hosts_view *view, void *ctx);
void hosts_job_free(struct hosts_job *job);

/* Returns the body of the next request, a HostsChange or a Change, or NULL if the job has ended. It stays
 * the same until hosts_job_take(), so that a request that has not reached a node can be repeated. */
ProtobufCMessage *hosts_job_next(struct hosts_job *job, bool should_stop);
/* These three describe that request. The host is NULL unless it is a Change. A reviewed request requires
 * the revision of its plan, so it has no harms but those of the plan, and may be sent as confirmed. */
bool hosts_job_is_planning(const struct hosts_job *job);
bool hosts_job_is_reviewed(const struct hosts_job *job);
const char *hosts_job_host(const struct hosts_job *job);
/* If no reply has come, the caller makes one up. Its status must be ADMIN_UNKNOWN_OUTCOME if a node may
 * have received the request. */
void hosts_job_take(struct hosts_job *job, const Pxe__AdminReply *reply);
/* Reports the summary, and returns the code. */
int hosts_job_finish(struct hosts_job *job);
/* The newest plan, or NULL. */
const Pxe__HostsPlan *hosts_job_plan(const struct hosts_job *job);

#endif

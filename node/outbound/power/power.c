#include "node/outbound/power/power.h"

#include "node/outbound/http_client/outward.h"
#include "node/outbound/power/ipmi.h"
#include "node/outbound/power/program.h"
#include "node/outbound/power/redfish.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define ASK_MS     20000               /* for one answer */
#define LOGOUT_MS  5000                /* also when all time is over */
#define RUN_MIN_MS 2000                /* ipmitool is not started with less time */
#define ANSWER_MAX ((size_t)512 << 10) /* systems with OEM sections exceed the default */

struct job {
	LIST_ENTRY(job) link;
	struct power *power;
	struct power_wish wish;
	struct bmc bmc;
	uint64_t end_ms; /* of the loop's time */
	power_done_cb *on_done;
	void *ctx;
	union {
		struct redfish redfish;
		struct ipmi ipmi;
	};
	uv_timer_t delay;             /* before the next request or run */
	struct redfish_request waits; /* for the end of the delay */
	bool is_other_key;
	uint64_t held_ms;        /* since when it waits for power_proceed() */
	uint64_t request;        /* under way; 0: none */
	struct program *program; /* likewise */
};

struct power {
	uv_loop_t *loop;
	struct outward *outward; /* from the first Redfish on */
	LIST_HEAD(, job) jobs;
	size_t count;
};

struct power *power_open(uv_loop_t *loop)
{
	struct power *power = mem_calloc(1, sizeof *power);

	power->loop = loop;
	return power;
}

static void on_job_closed(uv_handle_t *handle)
{
	struct job *job = handle->data;

	sodium_memzero(job, sizeof *job);
	free(job);
}

static void finish(struct job *job, const struct power_outcome *outcome)
{
	LIST_REMOVE(job, link);
	job->power->count--;
	uv_close((uv_handle_t *)&job->delay, on_job_closed);
	job->on_done(job->ctx, outcome, &job->wish.login);
}

static void fail(struct job *job, const char *error)
{
	struct power_outcome outcome = {.changed = false};

	power_outcome_fail(&outcome, "%s", error);
	finish(job, &outcome);
}

static unsigned time_left(const struct job *job)
{
	uint64_t now_ms = uv_now(job->power->loop);
	uint64_t left = job->end_ms > now_ms ? job->end_ms - now_ms : 0;

	return left < ASK_MS ? (unsigned)left : ASK_MS;
}

static void hold(uv_timer_t *timer)
{
	struct job *job = timer->data;

	job->held_ms = uv_now(job->power->loop);
	job->wish.on_ready(job->ctx);
}

/* ---- Redfish */

static void on_answer(void *ctx, const struct outward_answer *answer);

static void ask(uv_timer_t *timer)
{
	struct job *job = timer->data;
	struct redfish_request *request = &job->waits;
	char url[sizeof job->bmc.address + REDFISH_PATH_BYTES + 24];
	char token[sizeof request->token + 20], etag[sizeof request->etag + 20];
	const char *headers[5] = {"Accept: application/json", "OData-Version: 4.0"};
	unsigned time_ms = time_left(job);
	struct outward_request out = {.method = request->method,
		.url = url,
		.headers = headers,
		.header_count = 2,
		.body = request->body,
		.body_bytes = strlen(request->body),
		.time_ms = time_ms > LOGOUT_MS ? time_ms : LOGOUT_MS,
		.answer_max = ANSWER_MAX,
		.user = request->is_basic ? job->wish.login.user : NULL,
		.password = job->wish.login.password,
		.own_connection = true,
		.pin = job->wish.login.pin,
		.on_done = on_answer,
		.ctx = job};

	snprintf(url, sizeof url, "https://%s:%u%s", job->bmc.address, (unsigned)job->bmc.port,
		request->path);
	snprintf(token, sizeof token, "X-Auth-Token: %s", request->token);
	snprintf(etag, sizeof etag, "If-Match: %s", request->etag);
	if (request->body[0] != '\0')
		headers[out.header_count++] = "Content-Type: application/json";
	if (request->token[0] != '\0')
		headers[out.header_count++] = token;
	if (request->etag[0] != '\0')
		headers[out.header_count++] = etag;
	job->request = outward_send(job->power->outward, &out);
	sodium_memzero(request, sizeof *request);
	sodium_memzero(token, sizeof token);
}

static void on_answer(void *ctx, const struct outward_answer *answer)
{
	struct job *job = ctx;
	struct redfish *redfish = &job->redfish;
	struct redfish_answer from = {.error = answer->error,
		.is_unsent = answer->is_unsent,
		.status = answer->status,
		.body = answer->body,
		.body_bytes = answer->body_bytes};
	bool goes_on;

	if (answer->error == NULL) {
		from.token = outward_header(answer, "X-Auth-Token");
		from.location = outward_header(answer, "Location");
		from.etag = outward_header(answer, "ETag");
		from.retry_after = outward_header(answer, "Retry-After");
	}
	job->request = 0;
	job->is_other_key |= answer->is_other_key;
	goes_on = redfish_next(redfish, &from, &job->waits);
	/* The client gives up soon, and may then send another request. */
	if (goes_on && redfish->step < REDFISH_LOGOUT && time_left(job) <= job->waits.delay_ms)
		goes_on = redfish_stop(redfish, &job->waits);
	if (goes_on) {
		const bool holds = job->wish.on_ready != NULL && redfish->step == REDFISH_RESET &&
				   !redfish->outcome.changed;

		uv_timer_start(&job->delay, holds ? hold : ask, job->waits.delay_ms, 0);
		return;
	}
	redfish->outcome.is_login_old |= job->is_other_key;
	finish(job, &redfish->outcome);
}

static void begin_redfish(struct job *job)
{
	job->redfish = (struct redfish){.goal = job->wish.goal,
		.bmc = &job->bmc,
		.user = job->wish.login.user,
		.password = job->wish.login.password};
	redfish_begin(&job->redfish, &job->waits);
	ask(&job->delay);
}

static void on_key(void *ctx, const struct outward_answer *answer)
{
	struct job *job = ctx;

	job->request = 0;
	if (answer->error != NULL) {
		fail(job, answer->error);
		return;
	}
	snprintf(job->wish.login.pin, sizeof job->wish.login.pin, "%s", answer->pin);
	begin_redfish(job);
}

/* Whoever it is: its key is known from now on. */
static void learn_key(struct job *job)
{
	char url[sizeof job->bmc.address + 24];
	const struct outward_request look = {
		.url = url, .time_ms = ASK_MS, .on_done = on_key, .ctx = job};

	snprintf(url, sizeof url, "https://%s:%u/", job->bmc.address, (unsigned)job->bmc.port);
	job->request = outward_send(job->power->outward, &look);
}

/* ---- IPMI */

static void run_ipmitool(uv_timer_t *timer);

static void on_ipmitool(void *ctx, int exit_code, const char *text)
{
	struct job *job = ctx;
	struct ipmi *ipmi = &job->ipmi;
	bool goes_on = ipmi_next(ipmi, exit_code, text);

	job->program = NULL;
	if (goes_on && time_left(job) > ipmi->delay_ms + RUN_MIN_MS) {
		const bool holds = job->wish.on_ready != NULL && ipmi->step == IPMI_SWITCH &&
				   !ipmi->outcome.changed;

		uv_timer_start(&job->delay, holds ? hold : run_ipmitool, ipmi->delay_ms, 0);
		return;
	}
	if (goes_on)
		ipmi_stop(ipmi);
	finish(job, &ipmi->outcome);
}

static void run_ipmitool(uv_timer_t *timer)
{
	struct job *job = timer->data;
	char password[sizeof job->wish.login.password + 20];
	const char *const environment[] = {
		"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "HOME=/", password, NULL};
	const char *args[IPMI_ARGS_MAX];

	snprintf(password, sizeof password, "IPMI_PASSWORD=%s", job->wish.login.password);
	ipmi_args(&job->ipmi, args);
	job->program =
		program_run(job->power->loop, args, environment, time_left(job), on_ipmitool, job);
	sodium_memzero(password, sizeof password);
}

static void begin_ipmi(struct job *job)
{
	job->ipmi = (struct ipmi){
		.goal = job->wish.goal, .bmc = &job->bmc, .user = job->wish.login.user};
	run_ipmitool(&job->delay);
}

/* ---- all of them */

int power_start(
	struct power *power, const struct power_wish *wish, power_done_cb *on_done, void *ctx)
{
	struct bmc bmc;
	struct job *job;
	int rc = bmc_parse(wish->login.bmc, &bmc) != NULL || bmc.kind == BMC_NONE ? -EINVAL : 0;

	if (rc == 0 && power->count == POWER_JOBS_MAX)
		rc = -EBUSY;
	if (rc == 0 && bmc.kind == BMC_REDFISH && power->outward == NULL)
		rc = outward_open(power->loop, POWER_JOBS_MAX, &power->outward);
	if (rc != 0)
		return rc;
	job = mem_calloc(1, sizeof *job);
	*job = (struct job){.power = power,
		.wish = *wish,
		.bmc = bmc,
		.end_ms = uv_now(power->loop) + POWER_TIME_MS,
		.on_done = on_done,
		.ctx = ctx};
	LIST_INSERT_HEAD(&power->jobs, job, link);
	power->count++;
	uv_timer_init(power->loop, &job->delay);
	job->delay.data = job;
	if (bmc.kind == BMC_IPMI)
		begin_ipmi(job);
	else if (wish->learn)
		learn_key(job);
	else
		begin_redfish(job);
	return 0;
}

void power_proceed(struct power *power, const void *ctx, bool is_allowed)
{
	static const char refusal[] = "the reset was withheld";
	struct job *job = LIST_FIRST(&power->jobs);

	while (job->ctx != ctx)
		job = LIST_NEXT(job, link);
	job->end_ms += uv_now(power->loop) - job->held_ms;
	if (job->bmc.kind == BMC_IPMI) {
		if (is_allowed)
			run_ipmitool(&job->delay);
		else
			fail(job, refusal);
		return;
	}
	if (!is_allowed)
		power_outcome_fail(&job->redfish.outcome, "%s", refusal);
	if (is_allowed || redfish_stop(&job->redfish, &job->waits))
		ask(&job->delay);
	else
		finish(job, &job->redfish.outcome);
}

void power_close(struct power *power)
{
	if (power == NULL)
		return;
	while (!LIST_EMPTY(&power->jobs)) {
		struct job *job = LIST_FIRST(&power->jobs);
		if (job->program != NULL)
			program_stop(job->program);
		if (job->request != 0)
			outward_cancel(power->outward, job->request);
		fail(job, "this node is shutting down");
	}
	outward_close(power->outward);
	free(power);
}

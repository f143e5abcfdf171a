#include "node/outbound/power/redfish_impl.h"
#include "proto/base/strbuf.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REDIRECTS_MAX 4

/* ---- the service root and the session */

#define PAGES_MAX 256

static void redfish_login_on_root(struct redfish *redfish, const struct redfish_reply *reply)
{
	const json_t *links = json_object_get(reply->body, "Links");

	if (!redfish_reply_link(
		    json_object_get(links, "Sessions"), redfish->bmc, redfish->sessions))
		snprintf(redfish->sessions, sizeof redfish->sessions,
			"/redfish/v1/SessionService/Sessions");
	if (!redfish_reply_link(
		    json_object_get(reply->body, "Systems"), redfish->bmc, redfish->systems.page))
		power_outcome_fail(&redfish->outcome,
			"the BMC supports Redfish, but lists no computer systems");
	redfish->step = redfish->is_basic ? REDFISH_SYSTEMS : REDFISH_LOGIN;
}

/* Without a session, the job continues with HTTP Basic. That includes a 401, which controllers
 * without sessions return for every request that lacks an Authorization header. */
static void redfish_login_on_session(struct redfish *redfish, const struct redfish_reply *reply)
{
	const char *token = reply->answer->token;

	redfish->step = REDFISH_SYSTEMS;
	if (reply->status == 0) {
		power_outcome_fail(&redfish->outcome, "%s", reply->problem);
	} else if (reply->status >= 400 || token == NULL || token[0] == '\0' ||
		   strlen(token) >= sizeof redfish->token) {
		redfish->is_basic = true;
		if (reply->status != 404 && reply->status != 405)
			snprintf(redfish->login_message, sizeof redfish->login_message, "%s",
				reply->message);
	} else {
		snprintf(redfish->token, sizeof redfish->token, "%s", token);
		/* Some controllers put their own host name into the Location header. */
		if (!redfish_reply_path(reply->answer->location, NULL, redfish->session))
			(void)redfish_reply_link(reply->body, NULL, redfish->session);
	}
}

/* A 401 for any request but the login. */
static void redfish_login_on_unauthorized(
	struct redfish *redfish, const struct redfish_reply *reply)
{
	const char *message =
		redfish->login_message[0] != '\0' ? redfish->login_message : reply->message;

	if (redfish->step == REDFISH_ROOT && !redfish->is_basic) {
		redfish->is_basic = true; /* DSP0266 wants the root open, but some protect it */
		return;
	}
	redfish->outcome.is_login_old = redfish->is_basic;
	power_outcome_fail(&redfish->outcome, "%s%s%s",
		redfish->is_basic ? "the BMC rejected the user name or password"
				  : "the BMC ended the session",
		message[0] != '\0' ? ": " : "", message);
}

/* ---- the collection of systems */

/* The last segment of a resource's path is its Id. */
static const char *id_of(const char *path, char ret_id[REDFISH_PATH_BYTES])
{
	size_t bytes = strlen(path);
	const char *slash;

	snprintf(ret_id, REDFISH_PATH_BYTES, "%s", path);
	if (bytes > 0 && path[bytes - 1] == '/')
		ret_id[bytes - 1] = '\0';
	slash = strrchr(ret_id, '/');
	return slash != NULL ? slash + 1 : ret_id;
}

static void add_member(struct redfish *redfish, const json_t *member)
{
	struct redfish_systems *systems = &redfish->systems;
	const char *wanted = redfish->bmc->system, *id;
	char path[REDFISH_PATH_BYTES], buffer[REDFISH_PATH_BYTES];
	struct strbuf ids = strbuf_resume(systems->ids, sizeof systems->ids);

	systems->count++;
	if (!redfish_reply_link(member, redfish->bmc, path))
		return;
	id = id_of(path, buffer);
	if (wanted[0] == '\0' || strcmp(id, wanted) == 0)
		memcpy(redfish->system, path, strlen(path) + 1);
	strbuf_item(&ids, ", ", "%s", id);
}

/* True: there is a further page to read, or an error. */
static bool turn_page(struct redfish *redfish, const json_t *body)
{
	const char *link = redfish_reply_string(body, "Members@odata.nextLink");

	if (link[0] == '\0')
		link = redfish_reply_string(body, "@odata.nextLink");
	if (link[0] == '\0')
		return false;
	if (++redfish->systems.pages == PAGES_MAX ||
		!redfish_reply_path(link, redfish->bmc, redfish->systems.page))
		power_outcome_fail(
			&redfish->outcome, "cannot read the BMC's whole list of systems");
	return true;
}

static void redfish_login_on_systems(struct redfish *redfish, const struct redfish_reply *reply)
{
	const json_t *members = json_object_get(reply->body, "Members");
	const struct redfish_systems *systems = &redfish->systems;
	bool is_named = redfish->bmc->system[0] != '\0';

	for (size_t i = 0; i < json_array_size(members); i++)
		add_member(redfish, json_array_get(members, i));
	if (!(is_named && redfish->system[0] != '\0') && turn_page(redfish, reply->body))
		return;
	if (systems->ids[0] == '\0')
		power_outcome_fail(&redfish->outcome, "the BMC lists no computer system");
	else if (is_named ? redfish->system[0] == '\0' : systems->count > 1)
		power_outcome_fail(&redfish->outcome,
			"%s: set bmc to redfish://ADDRESS/ID with one of %s",
			is_named ? "the BMC has no such system" : "the BMC has several systems",
			systems->ids);
	redfish->step = REDFISH_SYSTEM;
}

/* ---- tasks */

/* Asynchronous operations (DSP0266): a change that returns 202 is followed to its end.
 *
 * The task monitor returns 202 while the operation runs, and then the operation's own response.
 * OpenBMC's monitor returns 204 however the task has ended, so the Task resource is read as well.
 *
 * The exception is a task for the boot override that does not start: settings that apply on reset
 * (iDRAC) stay queued until the restart, so the override is read back without waiting further.
 */

#define QUEUED_MAX_MS 10000

static const char *state_of(const struct redfish_reply *reply)
{
	return redfish_reply_string(reply->body, "TaskState");
}

static bool has_failed(const struct redfish_reply *reply)
{
	const char *state = state_of(reply);

	return strcmp(state, "Exception") == 0 || strcmp(state, "Killed") == 0 ||
	       strcmp(state, "Cancelled") == 0 ||
	       (strcmp(state, "Completed") == 0 &&
		       strcmp(redfish_reply_string(reply->body, "TaskStatus"), "Critical") == 0);
}

static bool is_running(const struct redfish_reply *reply)
{
	const char *state = state_of(reply);

	return state[0] != '\0' ? strcmp(state, "Completed") != 0 : reply->status == 202;
}

static bool is_queued(const struct redfish_reply *reply)
{
	const char *state = state_of(reply);

	return strcmp(state, "New") == 0 || strcmp(state, "Pending") == 0 ||
	       strcmp(state, "Starting") == 0;
}

/* The status becomes 0, so that no caller takes the failure for a refusal that can be retried. */
static void set_failed(struct redfish_reply *reply)
{
	const char *reason = reply->message[0] != '\0' ? reply->message : state_of(reply);

	snprintf(reply->problem, sizeof reply->problem, "the BMC's task failed: %.*s",
		(int)sizeof reply->message, reason[0] != '\0' ? reason : "no reason was given");
	reply->verdict = REDFISH_REFUSED;
	reply->status = 0;
}

/* True: the reply to a change names a task, and the step is now TASK. */
static bool redfish_task_begin(struct redfish *redfish, struct redfish_reply *reply)
{
	struct redfish_task *task = &redfish->task;

	*task = (struct redfish_task){.of = redfish->step};
	if (reply->status / 100 != 2)
		return false;
	if (has_failed(reply)) {
		set_failed(reply);
		return false;
	}
	if (!is_running(reply))
		return false;
	if (!redfish_reply_path(reply->answer->location, NULL, task->monitor))
		(void)redfish_reply_path(
			redfish_reply_string(reply->body, "TaskMonitor"), NULL, task->monitor);
	if (state_of(reply)[0] != '\0')
		(void)redfish_reply_link(reply->body, NULL, task->resource);
	if (task->monitor[0] == '\0' && task->resource[0] == '\0')
		return false; /* only reading the state back can show the result */
	redfish->reset.is_open = task->of == REDFISH_RESET;
	redfish->delay_ms = redfish_reply_delay_ms(reply, 0);
	redfish->step = REDFISH_TASK;
	return true;
}

/* Does the status concern this GET, and not the operation? */
static bool is_unreadable(const struct redfish_reply *reply, bool is_monitor)
{
	unsigned status = reply->status;

	if (status / 100 == 2)
		return false;
	return !is_monitor || status < 400 || status == 403 || status == 404 || status == 410 ||
	       status == 502 || status == 504 || redfish_reply_is_busy(reply);
}

/* True: the task is over. The step is that of the change again, and `reply` is its result. */
static bool redfish_task_on_poll(struct redfish *redfish, struct redfish_reply *reply)
{
	struct redfish_task *task = &redfish->task;
	bool is_monitor = task->monitor[0] != '\0', is_lost = is_unreadable(reply, is_monitor);

	if (task->resource[0] == '\0' && state_of(reply)[0] != '\0')
		(void)redfish_reply_link(reply->body, NULL, task->resource);
	if (!is_lost && (reply->status >= 400 || has_failed(reply))) {
		set_failed(reply);
	} else if (task->of == REDFISH_BOOT && is_queued(reply) &&
		   task->queued_ms >= QUEUED_MAX_MS) {
		redfish->boot.is_queued = true;
	} else if (!is_lost && is_running(reply)) {
		redfish->delay_ms = redfish_reply_delay_ms(reply, POWER_POLL_MS);
		task->queued_ms = is_queued(reply) ? task->queued_ms + redfish->delay_ms : 0;
		return false;
	} else if (is_monitor && task->resource[0] != '\0' &&
		   (is_lost || (state_of(reply)[0] == '\0' && reply->message[0] == '\0'))) {
		task->monitor[0] = '\0';
		task->has_ended = !is_lost;
		return false;
	} else if (is_lost) {
		reply->verdict = task->has_ended ? REDFISH_ACCEPTED : REDFISH_DOUBTFUL;
		reply->status = 0;
		snprintf(reply->problem, sizeof reply->problem,
			"cannot read the result of the BMC's task");
	} else {
		reply->status = 200; /* a monitor may return a completed task with 202 */
	}
	redfish->step = task->of;
	return true;
}

/* ---- the request of each step */

static const char *method_of(enum redfish_step step)
{
	return step == REDFISH_LOGIN || step == REDFISH_RESET ? "POST"
	       : step == REDFISH_BOOT                         ? "PATCH"
	       : step == REDFISH_LOGOUT                       ? "DELETE"
							      : "GET";
}

static const char *path_of(const struct redfish *redfish)
{
	if (redfish->redirect[0] != '\0')
		return redfish->redirect;
	switch (redfish->step) {
	case REDFISH_ROOT: return "/redfish/v1/";
	case REDFISH_LOGIN: return redfish->sessions;
	case REDFISH_SYSTEMS: return redfish->systems.page;
	case REDFISH_SYSTEM:
	case REDFISH_RESET_CHECK: return redfish->system;
	case REDFISH_RESET_INFO: return redfish->reset.info;
	case REDFISH_BOOT_READ:
	case REDFISH_BOOT:
	case REDFISH_BOOT_CHECK: return redfish_boot_path(redfish);
	case REDFISH_RESET: return redfish->reset.target;
	case REDFISH_TASK:
		return redfish->task.monitor[0] != '\0' ? redfish->task.monitor
							: redfish->task.resource;
	case REDFISH_LOGOUT: return redfish->session;
	case REDFISH_PLAN:
	case REDFISH_OVER: break;
	}
	abort();
}

static void set_body(struct redfish_request *request, json_t *body)
{
	char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;

	assert(text != NULL && strlen(text) < sizeof request->body);
	memcpy(request->body, text, strlen(text) + 1);
	sodium_memzero(text, strlen(text));
	free(text);
	json_decref(body);
}

static void make_request(const struct redfish *redfish, struct redfish_request *ret_request)
{
	enum redfish_step step = redfish->step;

	*ret_request = (struct redfish_request){.method = method_of(step),
		.delay_ms = redfish->delay_ms,
		.is_basic = redfish->is_basic};
	snprintf(ret_request->path, sizeof ret_request->path, "%s", path_of(redfish));
	memcpy(ret_request->token, redfish->token, sizeof ret_request->token);
	if (step == REDFISH_BOOT || (step == REDFISH_RESET && redfish->reset.sends_etag))
		snprintf(ret_request->etag, sizeof ret_request->etag, "%s",
			redfish_boot_etag(redfish));
	if (step == REDFISH_LOGIN)
		set_body(ret_request, json_pack("{s:s, s:s}", "UserName", redfish->user, "Password",
					      redfish->password));
	else if (step == REDFISH_BOOT)
		set_body(ret_request, redfish_boot_body(redfish));
	else if (step == REDFISH_RESET)
		set_body(ret_request, redfish_reset_body(redfish));
}

/* ---- responses that lead to the same request again */

static bool differs_by_slash(const char *path, const char *other)
{
	size_t bytes = strlen(path), other_bytes = strlen(other);

	bytes -= path[bytes - 1] == '/';
	other_bytes -= other[other_bytes - 1] == '/';
	return strcmp(path, other) != 0 && bytes == other_bytes && memcmp(path, other, bytes) == 0;
}

/* Redirects are followed within the controller only, because each request has credentials. A reset
 * follows only those which show that it was not carried out. */
static bool follows_redirect(struct redfish *redfish, struct redfish_reply *reply)
{
	const char *location = reply->answer->location;
	unsigned status = reply->status;
	char path[REDFISH_PATH_BYTES];

	if (status / 100 != 3 || location == NULL ||
		(redfish->step == REDFISH_LOGIN && reply->answer->token != NULL))
		return false;
	if (!redfish_reply_path(location, redfish->bmc, path)) {
		snprintf(reply->problem, sizeof reply->problem,
			"the BMC redirects to %.120s, and credentials are not sent there: if that"
			" is the BMC, set bmc to its address",
			location);
	} else if (redfish->redirects == REDIRECTS_MAX) {
		snprintf(reply->problem, sizeof reply->problem,
			"the BMC redirects more than %d times", REDIRECTS_MAX);
	} else if (redfish->step != REDFISH_RESET || reply->verdict == REDFISH_REFUSED ||
		   (status == 302 && differs_by_slash(path, path_of(redfish)))) {
		memcpy(redfish->redirect, path, strlen(path) + 1);
		redfish->redirects++;
		return true;
	}
	reply->status = 0;
	return false;
}

/* A read is repeated while the controller is busy. After a change it is also repeated when it gets
 * no response, because some controllers drop connections while they switch. */
static bool retries_read(struct redfish *redfish, const struct redfish_reply *reply)
{
	enum redfish_step step = redfish->step;
	bool is_lost = reply->answer->error != NULL && step >= REDFISH_BOOT_CHECK;
	/* The status of a task monitor is that of the operation. */
	bool is_failing =
		reply->status >= 500 && step != REDFISH_TASK && step != REDFISH_RESET_INFO;

	if (strcmp(method_of(step), "GET") != 0 || redfish->retries == REDFISH_RETRIES ||
		!(is_lost || is_failing || redfish_reply_is_busy(reply)))
		return false;
	redfish->retries++;
	redfish->delay_ms = redfish_reply_delay_ms(reply, REDFISH_RETRY_MS);
	return true;
}

/* ---- responses that end a step */

/* False, with the error set, unless the reply is a Redfish resource. */
static bool is_resource(struct redfish *redfish, const struct redfish_reply *reply)
{
	if (reply->status == 0)
		power_outcome_fail(&redfish->outcome, "%s", reply->problem);
	else if (reply->status != 200)
		power_outcome_fail(
			&redfish->outcome, "reading %.100s: %s", path_of(redfish), reply->problem);
	else if (!json_is_object(reply->body))
		power_outcome_fail(&redfish->outcome,
			"the response is not Redfish; check that this address is a BMC");
	return redfish->outcome.error[0] == '\0';
}

static void take(struct redfish *redfish, struct redfish_reply *reply)
{
	enum redfish_step step = redfish->step;

	if ((step == REDFISH_ROOT || step == REDFISH_SYSTEMS || step == REDFISH_SYSTEM ||
		    step == REDFISH_RESET_CHECK) &&
		!is_resource(redfish, reply))
		return;
	if ((step == REDFISH_BOOT || step == REDFISH_RESET) && redfish_task_begin(redfish, reply))
		return;
	if (step == REDFISH_TASK && !redfish_task_on_poll(redfish, reply))
		return;
	switch (redfish->step) {
	case REDFISH_ROOT: redfish_login_on_root(redfish, reply); break;
	case REDFISH_LOGIN: redfish_login_on_session(redfish, reply); break;
	case REDFISH_SYSTEMS: redfish_login_on_systems(redfish, reply); break;
	case REDFISH_SYSTEM: redfish_reset_on_system(redfish, reply); break;
	case REDFISH_RESET_INFO: redfish_reset_on_info(redfish, reply); break;
	case REDFISH_BOOT_READ: redfish_boot_on_read(redfish, reply); break;
	case REDFISH_BOOT: redfish_boot_on_patch(redfish, reply); break;
	case REDFISH_BOOT_CHECK: redfish_boot_on_check(redfish, reply); break;
	case REDFISH_RESET: redfish_reset_on_post(redfish, reply); break;
	case REDFISH_RESET_CHECK: redfish_reset_on_check(redfish, reply); break;
	case REDFISH_LOGOUT: redfish->step = REDFISH_OVER; break; /* else the session expires */
	case REDFISH_PLAN:
	case REDFISH_TASK:
	case REDFISH_OVER: abort();
	}
}

/* ---- the job */

static void conclude(struct redfish *redfish)
{
	struct power_outcome *outcome = &redfish->outcome;

	outcome->is_unsure = outcome->error[0] != '\0' && redfish->reset.is_open;
	if (outcome->error[0] != '\0' && redfish->reset.was_cut && !outcome->is_unsure &&
		redfish->reset.power == REDFISH_OFF)
		power_outcome_add(outcome, "the machine was switched off, but not on again");
	redfish_boot_report(redfish);
}

static bool advance(struct redfish *redfish, struct redfish_request *ret_request)
{
	redfish->redirect[0] = '\0';
	redfish->redirects = redfish->retries = 0;
	if (redfish->step == REDFISH_PLAN && redfish->outcome.error[0] == '\0')
		redfish_reset_plan(redfish);
	if (redfish->step < REDFISH_LOGOUT && redfish->outcome.error[0] != '\0') {
		redfish->step = REDFISH_LOGOUT;
		redfish->delay_ms = 0;
	}
	if (redfish->step == REDFISH_LOGOUT && redfish->session[0] == '\0')
		redfish->step = REDFISH_OVER;
	if (redfish->step == REDFISH_OVER) {
		conclude(redfish);
		return false;
	}
	make_request(redfish, ret_request);
	return true;
}

void redfish_begin(struct redfish *redfish, struct redfish_request *ret_request)
{
	assert(redfish->step == REDFISH_ROOT);
	make_request(redfish, ret_request);
}

bool redfish_next(struct redfish *redfish, const struct redfish_answer *answer,
	struct redfish_request *ret_request)
{
	struct redfish_reply reply;
	bool repeats;

	redfish->delay_ms = 0;
	redfish_reply_init(&reply, answer, redfish->password);
	repeats = follows_redirect(redfish, &reply) || retries_read(redfish, &reply);
	if (repeats)
		make_request(redfish, ret_request);
	else if (reply.status == 401 && redfish->step != REDFISH_LOGIN &&
		 redfish->step != REDFISH_LOGOUT)
		redfish_login_on_unauthorized(redfish, &reply);
	else
		take(redfish, &reply);
	redfish_reply_fini(&reply);
	return repeats || advance(redfish, ret_request);
}

bool redfish_stop(struct redfish *redfish, struct redfish_request *ret_request)
{
	assert(redfish->step < REDFISH_LOGOUT);
	redfish->boot.is_open |= redfish->step == REDFISH_TASK && redfish->task.of == REDFISH_BOOT;
	if (redfish->step == REDFISH_RESET_CHECK)
		redfish_reset_give_up(redfish);
	else
		power_outcome_fail(&redfish->outcome, "%s",
			redfish->step == REDFISH_TASK ? "the BMC's task did not finish in time"
						      : "the BMC responds too slowly");
	return advance(redfish, ret_request);
}

#include "node/outbound/power/redfish_impl.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REDIRECTS_MAX 4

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
	case REDFISH_TASK: return redfish_task_path(redfish);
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
		set_body(ret_request, redfish_login_body(redfish));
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

/* health: yes or no for monitoring and for scripts that restart one node after the other. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "ctl/cluster/health.h"
#include "proto/base/clock.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define HEALTH_PAUSE_MS 500u
#define HEALTH_ASK_MS   10000u
#define HEALTH_WAIT_MS  600000u /* --wait without --timeout */

/* CTL_OK: it was judged; that no node answers is a reason, too. Else the exit code, told. */
static int ask(struct ctl *ctl, unsigned timeout_ms, struct health *ret_health)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__StatusQuery query = PXE__STATUS_QUERY__INIT;
	unsigned saved_ms = ctl->timeout_ms;
	Pxe__AdminReply *reply = NULL;
	char text[1024];
	int result;

	request.body_case = PXE__ADMIN_REQUEST__BODY_STATUS;
	request.status = &query;
	ctl->timeout_ms = timeout_ms;
	result = client_try(ctl, &request, &reply, text, sizeof text);
	ctl->timeout_ms = saved_ms;
	ret_health->count = 0;
	ret_health->ready = false;
	if (result == CTL_UNREACHABLE && text[0] != '\0') {
		for (char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n"))
			health_add(ret_health, "%s", line + strspn(line, " "));
		return CTL_OK;
	}
	if (result != CTL_OK)
		return text[0] == '\0' ? result : ctl_fail(ctl, (enum ctl_exit)result, "%s", text);
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_STATE)
		health_of(reply->state, ret_health);
	else
		result = ctl_fail(ctl, CTL_REFUSED, "the node's answer is malformed");
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

static int print_json(const struct ctl *ctl, const struct health *health)
{
	json_t *reasons = json_array(), *all = json_object();
	char *text;

	for (size_t i = 0; i < health->count; i++)
		json_array_append_new(reasons, json_string(health->reason[i]));
	json_object_set_new(all, "healthy", json_boolean(health->count == 0));
	json_object_set_new(all, "ready", json_boolean(health->ready));
	json_object_set_new(all, "reasons", reasons);
	text = json_dumps(all, JSON_INDENT(2));
	json_decref(all);
	if (text == NULL)
		return ctl_fail(ctl, CTL_REFUSED, "this machine has no memory left");
	fprintf(ctl->out, "%s\n", text);
	free(text);
	return CTL_OK;
}

static int print(const struct ctl *ctl, const struct health *health)
{
	int result = CTL_OK;

	if (ctl->format == CTL_JSON)
		result = print_json(ctl, health);
	else if (health->count == 0)
		fprintf(ctl->out, "healthy\n");
	for (size_t i = 0; ctl->format != CTL_JSON && i < health->count; i++)
		fprintf(ctl->out, "%s\n", health->reason[i]);
	return result;
}

static int cmd_health(struct ctl *ctl, const struct invocation *in)
{
	bool wait = command_flag(in, "wait");
	unsigned limit_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms
			    : wait               ? HEALTH_WAIT_MS
						 : HEALTH_ASK_MS;
	uint64_t start_ms = clock_now_ms(), spent_ms = 0;
	struct health *health = calloc(1, sizeof *health);
	int result;

	if (health == NULL)
		return ctl_fail(ctl, CTL_REFUSED, "this machine has no memory left");
	for (;;) {
		unsigned left_ms = limit_ms - (unsigned)spent_ms;
		result = ask(
			ctl, left_ms < HEALTH_ASK_MS || !wait ? left_ms : HEALTH_ASK_MS, health);
		spent_ms = clock_now_ms() - start_ms;
		if (result != CTL_OK || health->ready || !wait ||
			spent_ms + HEALTH_PAUSE_MS >= limit_ms)
			break;
		clock_sleep_ms(HEALTH_PAUSE_MS);
		spent_ms = clock_now_ms() - start_ms;
		if (spent_ms >= limit_ms)
			break;
	}
	if (result == CTL_OK)
		result = print(ctl, health);
	/* --wait paces restarts, which a problem of the configuration must not hold up. */
	if (result == CTL_OK && (wait ? !health->ready : health->count > 0))
		result = CTL_NO;
	free(health);
	return result;
}

static const struct command_option health_options[] = {
	{"wait", NULL, false,
		"wait until all nodes are ready, for at most --timeout (here 10m by default)"},
};

const struct command health_commands[] = {
	{"health", NULL, "", 0, 0, "check that the cluster is healthy, for monitoring",
		"Exit code 0: healthy. 1: not healthy, or no node answers; the reasons are "
		"printed, one per line. (status always exits with 0.) A cluster is also not "
		"healthy when machines cannot boot, for example because a kernel is missing. "
		"--wait prints such reasons, but exits with 0 once the nodes are ready.",
		"  pxectl health\n  pxectl --timeout 5m health --wait", OPTIONS(health_options),
		cmd_health},
	{0},
};

/* health: yes or no for monitoring and for scripts that restart one node after the other. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "proto/base/clock.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/finding/health.h"
#include "proto/finding/node_state.h"

#include <stdlib.h>
#include <string.h>

#define HEALTH_PAUSE_MS 500u
#define HEALTH_ASK_MS   10000u
#define HEALTH_WAIT_MS  600000u /* --wait without --timeout */
/* An election with a repeated round takes less than this. */
#define HEALTH_ELECTION_MS      1500u
#define HEALTH_ELECTION_STEP_MS 100u

struct health {
	bool ready;
	struct findings reasons, warnings;
};

static bool may_be_electing(const Pxe__Status *status)
{
	const Pxe__NodeStatus *self = client_status_node(status, status->node);

	return cluster_is(status, CLUSTER_NO_QUORUM) && self != NULL &&
	       self->isolated_ms < HEALTH_ELECTION_MS;
}

/* As client_try_status(), but it waits out an election. */
static int get_status(struct ctl *ctl, unsigned timeout_ms, const Pxe__Status **ret_status)
{
	const uint64_t start_ms = clock_now_ms();
	const unsigned patience_ms =
		timeout_ms / 2 < HEALTH_ELECTION_MS ? timeout_ms / 2 : HEALTH_ELECTION_MS;
	int result = client_try_status(ctl, NULL, timeout_ms, ret_status);

	while (result == CTL_OK && may_be_electing(*ret_status)) {
		const uint64_t spent_ms = clock_now_ms() - start_ms + HEALTH_ELECTION_STEP_MS;

		if (spent_ms > patience_ms)
			break;
		clock_sleep_ms(HEALTH_ELECTION_STEP_MS);
		result = client_try_status(ctl, NULL, timeout_ms - (unsigned)spent_ms, ret_status);
	}
	return result;
}

/* Returns CTL_OK if the health is known; an unreachable cluster is not healthy. Otherwise prints the
 * error and returns its exit code. */
static int ask(struct ctl *ctl, unsigned timeout_ms, struct health *ret_health)
{
	const Pxe__Status *status;
	char text[1024];
	int result;

	client_release(ctl, 0);
	finding_clear(&ret_health->reasons);
	finding_clear(&ret_health->warnings);
	result = get_status(ctl, timeout_ms, &status);
	ret_health->ready = result == CTL_OK && health_of(status, &ret_health->reasons);
	if (result == CTL_OK)
		health_warnings(status, &ret_health->warnings);
	snprintf(text, sizeof text, "%s", client_error(ctl));
	if (result != CTL_UNREACHABLE || text[0] == '\0')
		return client_report(ctl, result);
	for (char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n"))
		finding_add(&ret_health->reasons, FINDING_BAD, "", CODE(unreachable), "%s",
			line + strspn(line, " "));
	return CTL_OK;
}

static void print_json(const struct ctl *ctl, const struct health *health)
{
	char *text = health_json(health->ready, &health->reasons, &health->warnings, true);

	fprintf(ctl->out, "%s\n", text);
	free(text);
}

static void print(const struct ctl *ctl, const struct health *health)
{
	if (ctl->format == CTL_JSON)
		print_json(ctl, health);
	else if (health->reasons.count == 0)
		fprintf(ctl->out, "healthy\n");
	for (size_t i = 0; ctl->format != CTL_JSON && i < health->reasons.count; i++)
		fprintf(ctl->out, "%s\n", health->reasons.item[i].diag.text);
	for (size_t i = 0; ctl->format != CTL_JSON && i < health->warnings.count; i++)
		ctl_caution(ctl, DIAG_AS(&health->warnings.item[i].diag));
}

static int cmd_health(struct ctl *ctl, const struct invocation *in)
{
	bool wait = command_flag(in, "wait");
	unsigned limit_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms
			    : wait               ? HEALTH_WAIT_MS
						 : HEALTH_ASK_MS;
	uint64_t start_ms = clock_now_ms(), spent_ms = 0;
	struct health health = {.ready = false};
	int result;

	ctl->reads_old_state = true;
	for (;;) {
		unsigned left_ms = limit_ms - (unsigned)spent_ms;
		result = ask(
			ctl, left_ms < HEALTH_ASK_MS || !wait ? left_ms : HEALTH_ASK_MS, &health);
		spent_ms = clock_now_ms() - start_ms;
		if (result != CTL_OK || health.ready || !wait ||
			spent_ms + HEALTH_PAUSE_MS >= limit_ms)
			break;
		clock_sleep_ms(HEALTH_PAUSE_MS);
		spent_ms = clock_now_ms() - start_ms;
		if (spent_ms >= limit_ms)
			break;
	}
	if (wait && !health.ready && health.reasons.count == 0)
		finding_add(&health.reasons, FINDING_BAD, "", CODE(sole_copy),
			"an image has no second copy yet");
	if (result == CTL_OK)
		print(ctl, &health);
	/* --wait paces restarts, which a problem of the configuration must not hold up. */
	if (result == CTL_OK && (wait ? !health.ready : health.reasons.count > 0))
		result = CTL_NO;
	finding_clear(&health.reasons);
	finding_clear(&health.warnings);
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
		"--wait prints such reasons, but exits with 0 once the nodes are ready. "
		"After a join, it also waits for a second copy of each image. "
		"A limit that is 90 % used causes a warning on standard error.",
		"  pxectl health\n  pxectl --timeout 5m health --wait", OPTIONS(health_options),
		cmd_health},
	{0},
};

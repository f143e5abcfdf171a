#include "ctl/cluster/health.h"

#include "ctl/cli/show.h"
#include "ctl/cluster/cmd_status.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void health_add(struct health *health, const char *format, ...)
{
	va_list args;

	if (health->count == HEALTH_REASONS_MAX)
		return;
	va_start(args, format);
	vsnprintf(health->reason[health->count++], HEALTH_TEXT_BYTES, format, args);
	va_end(args);
}

static void judge_nodes(const Pxe__Status *status, struct health *health)
{
	char state[SHOW_BYTES];

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (strcmp(node->state, "down") == 0 || strcmp(node->state, "not serving") == 0) {
			health_add(health, "node %s is %s%s%s", node->name,
				cmd_status_state(node, state, sizeof state),
				node->ended[0] == '\0' ? "" : ": ", node->ended);
		} else if (node->differs) {
			health_add(health, "the state of node %s differs from the others'",
				node->name);
		}
	}
}

static void judge_service(const Pxe__Status *status, struct health *health)
{
	char ip[SHOW_BYTES];

	for (size_t i = 0; i < status->n_service; i++) {
		const Pxe__ServiceAddress *address = status->service[i];
		if (address->problem[0] != '\0') {
			health_add(health, "service address %s: %s", show_ip(&address->ip, ip),
				address->problem);
		}
	}
}

void health_of(const Pxe__Status *status, struct health *ret_health)
{
	assert(status != NULL && ret_health != NULL);
	ret_health->count = 0;
	ret_health->ready = status->ready || strcmp(status->health, "healthy") == 0;
	if (strcmp(status->health, "healthy") == 0)
		return;
	if (strcmp(status->health, "no quorum") == 0) {
		health_add(ret_health, "no quorum: %" PRIu32 " of %" PRIu32 " voters are up",
			status->voters_up, status->voters);
	}
	if (strcmp(status->health, "removed") != 0 && !status->left_behind) {
		judge_nodes(status, ret_health);
		judge_service(status, ret_health);
	}
	if (status->no_space)
		health_add(ret_health, "%s", HEALTH_NO_SPACE);
	if (ret_health->count == 0 && !status->ready) {
		/* The cause is among the node's warnings, which include the problems. */
		for (size_t i = 0; i < status->n_warnings; i++)
			health_add(ret_health, "%s", status->warnings[i]);
	} else {
		for (size_t i = 0; i < status->n_problems; i++)
			health_add(ret_health, "%s", status->problems[i]->text);
	}
	if (ret_health->count == 0)
		health_add(ret_health, "%s calls the cluster %s", status->node, status->health);
}

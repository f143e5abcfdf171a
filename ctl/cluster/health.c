#include "ctl/cluster/health.h"

#include <string.h>

bool health_of(const Pxe__Status *status, struct findings *reasons)
{
	if (strcmp(status->health, "healthy") == 0)
		return true; /* nodes before 0.3.0 do not set Status.ready */
	finding_list(status, FOR_HEALTH, NULL, reasons);
	if (reasons->count == 0 && !status->ready) {
		/* The cause is among the node's warnings, which include the problems. */
		for (size_t i = 0; i < status->n_warnings; i++)
			finding_add(reasons, FINDING_BAD, "", "%s", status->warnings[i]);
	} else {
		for (size_t i = 0; i < status->n_problems; i++)
			finding_add(reasons, FINDING_BAD, "", "%s", status->problems[i]->text);
	}
	if (reasons->count == 0)
		finding_add(reasons, FINDING_BAD, "", "%s reports the cluster as %s", status->node,
			status->health);
	return status->ready;
}

#include "proto/finding/health.h"

#include "proto/base/mem.h"

#include <jansson.h>
#include <string.h>

/* This is the only kind of problem that keeps the nodes from being ready. */
static bool lacks_copies(const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_problems; i++)
		if (strcmp(status->problems[i]->kind, "copies") == 0)
			return true;
	return false;
}

bool health_of(const Pxe__Status *status, struct findings *reasons)
{
	if (strcmp(status->health, "healthy") == 0)
		return true; /* nodes before 0.3.0 do not set Status.ready */
	finding_list(status, FOR_HEALTH, NULL, reasons);
	if (reasons->count == 0 && !status->ready && !lacks_copies(status)) {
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

void health_warnings(const Pxe__Status *status, struct findings *warnings)
{
	for (size_t i = 0; i < status->n_limits && !finding_is_out(status); i++)
		if (status->limits[i]->warning[0] != '\0')
			finding_add(
				warnings, FINDING_WARN, "limit", "%s", status->limits[i]->warning);
}

static json_t *texts_of(const struct findings *list)
{
	json_t *texts = json_array();

	for (size_t i = 0; i < list->count; i++)
		json_array_append_new(texts, json_string(list->item[i].text));
	return texts;
}

char *health_json(bool is_ready, const struct findings *reasons, const struct findings *warnings,
	bool is_indented)
{
	json_t *all = mem_check(json_pack("{s:b, s:b, s:o, s:o}", "healthy", reasons->count == 0,
		"ready", is_ready, "reasons", texts_of(reasons), "warnings", texts_of(warnings)));
	char *text;

	text = mem_check(json_dumps(all, is_indented ? JSON_INDENT(2) : 0));
	json_decref(all);
	return text;
}

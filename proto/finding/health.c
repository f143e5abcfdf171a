#include "proto/finding/health.h"

#include "proto/base/mem.h"

#include <jansson.h>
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

char *health_json(bool is_ready, const struct findings *reasons, bool is_indented)
{
	json_t *texts = json_array(), *all;
	char *text;

	for (size_t i = 0; i < reasons->count; i++)
		json_array_append_new(texts, json_string(reasons->item[i].text));
	all = mem_check(json_pack("{s:b, s:b, s:o}", "healthy", reasons->count == 0, "ready",
		is_ready, "reasons", texts));
	text = mem_check(json_dumps(all, is_indented ? JSON_INDENT(2) : 0));
	json_decref(all);
	return text;
}

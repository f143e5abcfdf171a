/* ctl/site/apply/site_plan_json.h: the `changes` of a plan, for the report (deploy/docs/json.md). Pure. */
#ifndef CTL_SITE_SITE_PLAN_JSON_H
#define CTL_SITE_SITE_PLAN_JSON_H

#include "ctl/site/apply/site_send.h"

#include <jansson.h>

/* Appends an item for each step that `diff` shows. `failure` is NULL unless the plan was sent and did
 * not succeed; then each item has its `outcome`. Gives up and returns false once the items exceed
 * `max_bytes` of text. */
bool site_plan_json_steps(const struct site_plan *plan, const struct site_outcome *failure,
	size_t max_bytes, json_t *changes);

#endif

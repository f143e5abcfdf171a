#include "ctl/site/apply/site_plan_json.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/text.h"
#include "proto/rule/profile/erases.h"

static void add_field(void *fields, const char *key, const char *before, const char *after)
{
	json_array_append_new(
		fields, json_pack("{s:o, s:o, s:o}", "field", msg_json_text(key), "before",
				msg_json_text(before), "after", msg_json_text(after)));
}

static const char *erasure_of(const struct site_step *step)
{
	return step->erases == ERASES(YES) ? "yes" : step->erases == ERASES(NO) ? "no" : "unknown";
}

static json_t *step_json(const struct site_step *step)
{
	static const char *const actions[] = {[SITE_ADD] = "add",
		[SITE_CHANGE] = "change",
		[SITE_REMOVE] = "remove",
		[SITE_ARM] = "arm",
		[SITE_DISARM] = "disarm"};
	json_t *fields = json_array();
	json_t *json = json_pack("{s:s, s:s, s:o, s:o}", "action", actions[step->step], "kind",
		kind_noun(step->kind), "name", msg_json_text(step->name), "fields", fields);

	if (step->step == SITE_ADD || step->step == SITE_CHANGE) {
		site_step_diff(step, add_field, fields);
		if (site_step_chooses_ip(step))
			add_field(fields, "ip", "", "auto");
		if (step->chosen_ip != 0)
			json_object_set_new(
				json, "chosen_ip", json_string(TEXT_IP(step->chosen_ip)));
	} else if (step->step == SITE_DISARM) {
		json_object_set_new(json, "profile", msg_json_text(step->armed->profile));
		json_object_set_new(json, "serial", json_integer(step->armed->serial));
	} else if (step->step == SITE_ARM) {
		json_object_set_new(json, "profile", msg_json_text(step->object->once_profile));
		json_object_set_new(json, "serial", json_integer(step->object->once_serial));
		if (step->only_records)
			json_object_set_new(json, "action", json_string("record"));
		else
			json_object_set_new(json, "erases", json_string(erasure_of(step)));
		if (step->disk != NULL)
			json_object_set_new(json, "disk", json_string(step->disk));
	}
	return json;
}

static const char *outcome_of(
	const struct site_plan *plan, size_t index, const struct site_outcome *failure)
{
	if (index < failure->made)
		return REPORT_DONE;
	if (index < failure->made + failure->unknown)
		return REPORT_UNKNOWN;
	return &plan->steps[index] == failure->refused ? REPORT_FAILED : REPORT_NOT_STARTED;
}

/* Returns the size of the item. `outcome` may be NULL. */
static size_t add_step(json_t *changes, const struct site_step *step, const char *outcome)
{
	json_t *json = step_json(step);

	if (outcome != NULL)
		json_object_set_new(json, "outcome", json_string(outcome));
	json_array_append_new(changes, json);
	return json_dumpb(json, NULL, 0, JSON_COMPACT);
}

bool site_plan_json_steps(const struct site_plan *plan, const struct site_outcome *failure,
	size_t max_bytes, json_t *changes)
{
	size_t bytes = 0, yield = 0;

	for (size_t i = 0; i < plan->count && bytes <= max_bytes; i++) {
		const char *outcome = failure != NULL ? outcome_of(plan, i, failure) : NULL;

		if (plan->steps[i].step != SITE_MAKE_WAY)
			bytes += add_step(changes, &plan->steps[i], outcome);
		for (; yield < plan->yield_count && plan->yields[yield].taker == i; yield++)
			bytes += add_step(changes, &plan->yields[yield].step, outcome);
	}
	return bytes <= max_bytes;
}

#include "ctl/site/apply/site_partial.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/each.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/site.h"

#include <stdlib.h>
#include <sys/param.h>

size_t site_partial_count(const struct site_plan *plan, size_t count)
{
	size_t changes = count - MIN(count, plan->way_count);

	for (size_t i = 0; i < plan->yield_count; i++)
		changes += plan->yields[i].taker < count;
	return changes;
}

static const char *verb_of(const struct site_step *step)
{
	static const char *const verbs[] = {[SITE_ADD] = "added",
		[SITE_CHANGE] = "changed",
		[SITE_REMOVE] = "removed",
		[SITE_ARM] = "armed",
		[SITE_DISARM] = "disarmed",
		[SITE_MAKE_WAY] = NULL};

	return step->only_records ? "recorded the serial of" : verbs[step->step];
}

/* A list for each kind and verb, in the order in which they first occur. */
static void print_lists(
	const struct ctl *ctl, const struct site_step *steps, size_t count, const char *certainty)
{
	const char **names = mem_calloc(count + 1, sizeof *names);
	bool *is_listed = mem_calloc(count + 1, sizeof *is_listed);
	char label[96];

	for (size_t first = 0; first < count; first++) {
		const struct site_step *like = &steps[first];
		size_t found = 0;

		if (is_listed[first] || like->step == SITE_MAKE_WAY)
			continue;
		for (size_t i = first; i < count; i++)
			if (steps[i].kind == like->kind && verb_of(&steps[i]) == verb_of(like)) {
				names[found++] = steps[i].name;
				is_listed[i] = true;
			}
		snprintf(label, sizeof label, "%s%s %s", certainty, verb_of(like),
			kind_noun(like->kind));
		each_print(ctl, label, names, found);
	}
	free(is_listed);
	free(names);
}

/* The changes that make way come first, in the order of the changes that they prepare. */
static void warn_of_ways(
	const struct ctl *ctl, const struct site_plan *plan, const struct site_outcome *outcome)
{
	size_t own = plan->way_count;

	for (size_t i = 0; i < plan->way_count && i < outcome->made + outcome->unknown; i++) {
		const struct site_step *way = &plan->steps[i];

		while (plan->steps[own].before != way->before)
			own++;
		if (own >= outcome->made)
			ctl_warn(ctl, "steps", CODE_ONLY(applied_partly),
				"%s %s %s until the file is applied again", kind_noun(way->kind),
				way->name,
				way->kind == KIND(POOL)
					? "is missing"
					: "lacks the addresses that the file takes from it");
	}
}

void site_partial_print(
	const struct ctl *ctl, const struct site_plan *plan, const struct site_outcome *outcome)
{
	print_lists(ctl, plan->steps, outcome->made, "");
	print_lists(ctl, plan->steps + outcome->made, outcome->unknown, "unknown whether it ");
	for (size_t i = 0; i < plan->yield_count; i++)
		if (plan->yields[i].taker < outcome->made + outcome->unknown)
			print_lists(ctl, &plan->yields[i].step, 1,
				plan->yields[i].taker < outcome->made ? "" : "unknown whether it ");
	warn_of_ways(ctl, plan, outcome);
}

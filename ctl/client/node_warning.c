#include "ctl/client/node_warning.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/mem.h"
#include "proto/base/remedy_mark.h"

#include <stdlib.h>
#include <string.h>

/* Nodes before 0.5.0 send no kinds and no remedies. */
static const char *item_at(char *const *list, size_t count, size_t index)
{
	return index < count && list[index][0] != '\0' ? list[index] : NULL;
}

/* Since 0.4.0, these warnings have the kind "other" in the report, and scripts may select them by it. */
static void print_one(const struct ctl *ctl, const char *text, const char *kind, const char *remedy)
{
	char *marked = remedy_mark(text, remedy);

	ctl_warn_remark(ctl, &(struct ctl_remark){.node_kind = kind,
				     .text = marked,
				     .remedy = strcmp(marked, text) != 0 ? remedy : NULL});
	free(marked);
}

void node_warning_print_change(
	const struct ctl *ctl, const Pxe__AdminReply *reply, const char *lines)
{
	for (size_t i = 0; *lines != '\0'; i++) {
		const size_t bytes = strcspn(lines, "\n");
		char *text = mem_strndup(lines, bytes);

		print_one(ctl, text, item_at(reply->warning_kinds, reply->n_warning_kinds, i),
			item_at(reply->warning_remedies, reply->n_warning_remedies, i));
		free(text);
		lines += bytes + (lines[bytes] != '\0');
	}
}

void node_warning_print_plan(const struct ctl *ctl, const Pxe__RolloutPlan *plan)
{
	for (size_t i = 0; i < plan->n_warnings; i++)
		print_one(ctl, plan->warnings[i],
			item_at(plan->warning_kinds, plan->n_warning_kinds, i),
			item_at(plan->warning_remedies, plan->n_warning_remedies, i));
}

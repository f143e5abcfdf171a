#include "ctl/client/node_warning.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/mem.h"
#include "proto/base/url_mask.h"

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
	const size_t bytes = strlen(text), remedy_bytes = remedy != NULL ? strlen(remedy) : bytes;
	const bool has_remedy =
		remedy_bytes < bytes && strcmp(text + bytes - remedy_bytes, remedy) == 0;
	char *marked = has_remedy ? mem_printf("%.*s" REMEDY "%s", (int)(bytes - remedy_bytes),
					    text, remedy)
				  : mem_strndup(text, bytes);
	char *masked = url_mask_text(marked);
	char *masked_remedy = has_remedy ? url_mask_text(remedy) : NULL;

	fflush(ctl->out);
	ctl_show_remark(ctl, CTL_WARNING, masked);
	ctl_record_remark(ctl, "warnings",
		&(struct ctl_remark){.node_kind = kind, .text = masked, .remedy = masked_remedy});
	free(masked_remedy);
	free(masked);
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

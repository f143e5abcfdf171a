#include "node/manage/task/task_view.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/url_mask.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json_text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/review.h"
#include "proto/filter/filter_notes.h"
#include "proto/rule/review/review_style.h"

#include <stdio.h>
#include <stdlib.h>

void task_view_fini(struct task_view *view)
{
	text_set_fini(&view->warned);
}

/* ---- writing */

/* Takes the reference over. */
static void record(const struct task_view *view, json_t *part)
{
	char *line = mem_check(json_dumps(part, JSON_COMPACT));

	dprintf(view->output->report, "%s\n", line);
	free(line);
	json_decref(part);
}

static void print_message(const struct task_view *view, const char *label, const char *text)
{
	char *masked = url_mask_text(text);

	dprintf(view->output->messages, "%s%s\n", label, masked);
	free(masked);
}

/* ---- warnings */

static void warn(struct task_view *view, const char *host, const Pxe__Diagnostic *warning,
	enum review_style style)
{
	char *key = mem_printf(
		"%s\n%s", warning->object != NULL ? warning->object->name : "", warning->text);
	const bool is_new = text_set_add(&view->warned, key);

	free(key);
	if (!is_new)
		return;
	struct review_remark masked = review_remark_of(warning, style);

	record(view, report_part_remark("warnings", &masked.remark, host));
	review_remark_fini(&masked);
	if (text_set_add(&view->warned, warning->text))
		print_message(view, warning->is_note ? "note: " : "warning: ", warning->text);
}

static void warn_as(struct task_view *view, const char *kind, const struct diag *diag)
{
	Pxe__Diagnostic *warning = diagnostic_new(DIAG_AS(diag));

	warning->kind = mem_strdup(kind);
	warn(view, NULL, warning, REVIEW_RISK);
	pxe__diagnostic__free_unpacked(warning, NULL);
}

static void warn_of_plan(struct task_view *view, const Pxe__HostsPlan *plan)
{
	const Pxe__Review *review = plan->review;
	struct diag omitted;

	for (size_t i = 0; i < plan->n_notes; i++)
		warn(view, NULL, plan->notes[i], REVIEW_RULE);
	for (size_t i = 0; i < review->n_warnings; i++)
		warn(view, NULL, review->warnings[i], review_style_of(review->warnings[i]));
	diag_set(&omitted, CODE(warnings_omitted),
		"%u further warnings of the same kinds are not listed", review->omitted);
	if (review->omitted > 0)
		warn_as(view, "", &omitted);
}

/* ---- the view */

static void on_note(void *view, const char *text)
{
	record(view, report_part_remark("notes", &(struct report_remark){.text = text}, NULL));
	print_message(view, "", text);
}

static void on_selected(void *view, const Pxe__Selected *selected)
{
	struct diag diag;

	for (size_t i = 0; i < selected->n_left_out; i++) {
		filter_notes_warning(selected->left_out[i], &diag);
		warn_as(view, "left_out", &diag);
	}
	if (filter_notes_limit(selected) != NULL)
		on_note(view, filter_notes_limit(selected));
}

static void on_outcome(void *view, const char *host, const char *outcome, const char *text)
{
	record(view,
		report_part_result(host, outcome,
			text != NULL ? json_pack("{s:o}", "text", msg_json_text(text)) : NULL));
}

static void on_done(void *ctx, const char *host, const Pxe__AdminReply *reply,
	const Pxe__ChangeDone *done, const char *line)
{
	struct task_view *view = ctx;
	json_t *members = report_part_message(&done->base);

	if (host == NULL)
		warn_of_plan(view, hosts_job_plan(view->job));
	for (size_t i = 0; i < reply->n_diagnostics; i++)
		warn(view, host, reply->diagnostics[i], REVIEW_EFFECT);
	if (host != NULL)
		record(view, report_part_success(host, members));
	record(view, members);
	dprintf(view->output->output, "%s\n", line);
}

static void report_harms(struct task_view *view, const Pxe__Refusal *refusal)
{
	const struct report_remark question = {.text = refusal->harms[0]->fact};

	for (size_t i = 0; i < refusal->n_harms; i++)
		warn(view, NULL, refusal->harms[i], review_style_of(refusal->harms[i]));
	record(view, json_pack("{s:o}", "confirmation",
			     report_part_text(&question, refusal->harms[0]->code)));
}

static void on_error(
	void *view, const char *host, int code, const Pxe__Refusal *refusal, const char *text)
{
	char *masked = url_mask_text(text);
	const struct report_remark remark = {
		.kind = diagnostic_general_code((Pxe__AdminStatus)code),
		.text = masked,
		.refusal = refusal};
	json_t *error = report_part_remark("errors", &remark, host);

	if (host != NULL)
		record(view, report_part_failure(host, error));
	record(view, error);
	if (refusal != NULL && refusal->n_harms > 0)
		report_harms(view, refusal);
	free(masked);
	print_message(view, "pxectl: ", text);
}

/* A plan is refused as a whole, because its hosts may be changed one by one. */
static int on_plan(void *ctx, const Pxe__HostsPlan *plan)
{
	struct task_view *view = ctx;
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;

	for (size_t i = 0; i < plan->review->n_warnings; i++) {
		Pxe__Diagnostic *warning = plan->review->warnings[i];

		if (!diagnostic_is_harm(warning))
			continue;
		warn(view, NULL, warning, review_style_of(warning));
		ARRAY_PUSH(refusal.harms, refusal.n_harms, warning);
	}
	const int code =
		refusal.n_harms > 0 && !view->is_confirmed ? PXE__ADMIN_STATUS__ADMIN_INVALID : 0;

	refusal.code = (char *)(uintptr_t)CODE_NAME(confirmation_required); /* only read */
	if (code != 0)
		on_error(view, NULL, code, &refusal,
			"no host was changed, because of these warnings. To accept them, set the member yes");
	free(refusal.harms);
	return code;
}

static void on_list(void *view, const char *lines)
{
	print_message(view, "", lines);
}

const struct hosts_view task_view_functions = {
	on_selected, on_plan, on_outcome, on_done, on_error, on_list, on_note};

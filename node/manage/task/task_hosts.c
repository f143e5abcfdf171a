#include "node/manage/task/task_hosts.h"

#include "node/manage/task/task_process.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text_set.h"
#include "proto/base/url_mask.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json_text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/review.h"
#include "proto/filter/filter_notes.h"
#include "proto/patch/hosts_job.h"
#include "proto/patch/patch.h"
#include "proto/rule/review/review_style.h"
#include "proto/rule/rule_level.h"
#include "proto/value/edit_message.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BUSY_MS 30000 /* for which a request is repeated if the node has no room for it */

/* ---- the progress as texts and a report (deploy/docs/json.md) */

/* The context of task_view_functions. */
struct task_view {
	struct task_process *output;
	const struct hosts_job *job;
	bool is_confirmed;      /* the request has the member yes */
	struct text_set warned; /* a plan and the reply to its change may have the same warning */
};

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

static const struct hosts_view task_view_functions = {
	on_selected, on_plan, on_outcome, on_done, on_error, on_list, on_note};

struct task_hosts {
	const struct task_link *link;
	uint8_t key[KEYFILE_KEY_BYTES];
	char *address;
	struct task_view view;
	struct hosts_job *job;
	struct task_call *call; /* NULL: no request is pending */
	uint64_t progress_ms;
};

/* ---- the request */

/* Takes `value` over. One edit too many is enough for the node to refuse the request. */
static void add_edit(Pxe__HostsChange *change, const char *option, char *value)
{
	if (change->n_patch > PATCH_ITEMS_MAX) {
		free(value);
		return;
	}
	Pxe__HostEdit *edit = edit_new(&pxe__host_edit__descriptor);

	edit->option = mem_strdup(option);
	edit->value = value;
	ARRAY_PUSH(change->patch, change->n_patch, edit);
}

/* `value` is a string, a list or a map of strings, or NULL. */
static void add_option(Pxe__HostsChange *change, const char *option, json_t *value)
{
	const char *key;
	json_t *item;

	if (json_is_string(value))
		add_edit(change, option, mem_strdup(json_string_value(value)));
	for (size_t i = 0; i < json_array_size(value); i++)
		add_edit(change, option, mem_strdup(json_string_value(json_array_get(value, i))));
	json_object_foreach(value, key, item)
	{
		add_edit(change, option, mem_printf("%s=%s", key, json_string_value(item)));
	}
}

static Pxe__HostsChange *change_new(const struct task_kind *kind, json_t *body)
{
	const json_t *words = json_object_get(body, "hosts");
	Pxe__HostsChange *change = edit_new(&pxe__hosts_change__descriptor);
	Pxe__Select *select = change->select = edit_new(&pxe__select__descriptor);

	change->action = kind->action;
	select->use = kind->action == HOSTS_ACTION(REMOVE) ? PXE__SELECT_FOR__SELECT_INTERRUPT
							   : PXE__SELECT_FOR__SELECT_CHANGE;
	for (size_t i = 0; i < json_array_size(words); i++)
		ARRAY_PUSH(select->words, select->n_words,
			mem_strdup(json_string_value(json_array_get(words, i))));
	for (const struct task_member *member = kind->members; member->name != NULL; member++)
		if (member->option != NULL)
			add_option(change, member->option, json_object_get(body, member->name));
	return change;
}

/* ---- running it */

struct task_hosts *task_hosts_new(
	const struct task_order *order, const struct task_link *link, struct task_process *output)
{
	Pxe__HostsChange *change = change_new(order->kind, order->body);
	struct task_hosts *hosts = mem_alloc(sizeof *hosts);

	*hosts = (struct task_hosts){
		.link = link, .address = mem_strdup(order->address), .view = {.output = output}};
	hosts->view.is_confirmed = json_is_true(json_object_get(order->body, "yes"));
	memcpy(hosts->key, order->key->public_key, sizeof hosts->key);
	hosts->view.job = hosts->job = hosts_job_new(change, &task_view_functions, &hosts->view);
	pxe__hosts_change__free_unpacked(change, NULL);
	return hosts;
}

/* Returns false if the job has no further request. */
static bool send_next(struct task_hosts *hosts)
{
	void *body = hosts_job_next(hosts->job, hosts->view.output->is_stopped);
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	uint8_t id[16];

	if (body == NULL)
		return false;
	randombytes_buf(id, sizeof id);
	request.request_id = (ProtobufCBinaryData){sizeof id, id};
	request.level = rule_level_max();
	request.is_confirmed = hosts->view.is_confirmed || hosts_job_is_reviewed(hosts->job);
	if (((ProtobufCMessage *)body)->descriptor == &pxe__change__descriptor) {
		request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
		request.change = body;
	} else {
		request.body_case = PXE__ADMIN_REQUEST__BODY_HOSTS_CHANGE;
		request.hosts_change = body;
	}
	hosts->call = hosts->link->send(hosts->link, hosts->key, hosts->address, &request);
	return true;
}

int task_hosts_start(struct task_hosts *hosts)
{
	const int err = task_process_open(hosts->view.output);

	hosts->progress_ms = clock_now_ms();
	if (err == 0)
		(void)send_next(hosts);
	return err;
}

bool task_hosts_step(struct task_hosts *hosts)
{
	struct task_process *output = hosts->view.output;

	while (hosts->call != NULL || send_next(hosts)) {
		Pxe__AdminReply *reply = hosts->link->receive(hosts->call);

		if (reply == NULL)
			return true;
		hosts->call = NULL;
		if (reply->again && clock_now_ms() < hosts->progress_ms + BUSY_MS) {
			pxe__admin_reply__free_unpacked(reply, NULL);
			return true;
		}
		hosts->progress_ms = clock_now_ms();
		hosts_job_take(hosts->job, reply);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	const int code = hosts_job_finish(hosts->job);

	output->code = output->is_stopped ? TASK_PROCESS_KILLED : code;
	return false;
}

void task_hosts_free(struct task_hosts *hosts)
{
	if (hosts == NULL)
		return;
	if (hosts->call != NULL)
		pxe__admin_reply__free_unpacked(hosts->link->receive(hosts->call), NULL);
	hosts_job_free(hosts->job);
	text_set_fini(&hosts->view.warned);
	free(hosts->address);
	free(hosts);
}

#include "ctl/object/hosts_change.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/client/select.h"
#include "ctl/object/change_review.h"
#include "ctl/object/edit.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "proto/value/edit_message.h"

#define SET_IDLE_MS  20000
#define SET_TOTAL_MS 90000

struct run {
	struct ctl *ctl;
	const struct invocation *in;
	Pxe__HostsAction action;
	struct hosts_job *job;
};

/* ---- confirmation */

static int confirm_hosts(const struct ctl *ctl, const Pxe__HostsPlan *plan, const char *done)
{
	struct select_names names = {0}; /* the names are borrowed */

	for (size_t i = 0; i < plan->n_hosts; i++)
		ARRAY_PUSH(names.name, names.count, plan->hosts[i]->name);
	const int result = select_confirm(ctl, &names, done);

	free(names.name);
	return result;
}

static int confirm(void *ctx, const Pxe__HostsPlan *plan)
{
	const struct run *run = ctx;
	int result = CTL_OK;

	if (run->action == HOSTS_ACTION(REMOVE) &&
		!select_are_plain(run->in->args, run->in->arg_count))
		result = confirm_hosts(run->ctl, plan, "removed");
	return result == CTL_OK ? change_review_take(run->ctl, plan->review) : result;
}

/* ---- output */

static void print_selected(void *ctx, const Pxe__Selected *selected)
{
	select_print_notes(((const struct run *)ctx)->ctl, selected);
}

static void record_outcome(void *ctx, const char *host, const char *outcome, const char *text)
{
	ctl_record_result(((const struct run *)ctx)->ctl, host, outcome,
		text != NULL ? json_pack("{s:o}", "text", msg_json_text(text)) : NULL);
}

static void print_warnings(const struct run *run, const Pxe__HostsPlan *plan)
{
	for (size_t i = 0; i < plan->n_notes; i++)
		edit_print_note(run->ctl, plan->notes[i]);
	change_review_print(run->ctl);
}

/* The client has printed the warnings of the reply. */
static void print_done(void *ctx, const char *host, const Pxe__AdminReply *reply,
	const Pxe__ChangeDone *done, const char *line)
{
	const struct run *run = ctx;
	struct ctl *ctl = run->ctl;

	(void)reply;
	ctl_record_subject(ctl, host);
	ctl_record_done(ctl, report_part_message(&done->base));
	ctl_record_subject(ctl, NULL);
	if (!ctl->quiet)
		fprintf(ctl->out, "%s\n", line);
	fflush(ctl->out);
	if (host == NULL)
		print_warnings(run, hosts_job_plan(run->job));
}

static void print_error(
	void *ctx, const char *host, int code, const Pxe__Refusal *refusal, const char *text)
{
	const struct ctl *ctl = ((const struct run *)ctx)->ctl;

	if (ctl->client == NULL)
		return; /* client_open() has printed its error */
	ctl_record_subject(ctl, host);
	ctl_fail_refusal(ctl, (enum ctl_exit)code, refusal, "%s", text);
	ctl_record_subject(ctl, NULL);
}

static void print_list(void *ctx, const char *lines)
{
	fprintf(((const struct run *)ctx)->ctl->err, "%s\n", lines);
}

static void print_note(void *ctx, const char *text)
{
	ctl_note(((const struct run *)ctx)->ctl, "%s", text);
}

/* ---- requests */

static void keep_reply(void *ctx, const Pxe__AdminReply *reply)
{
	Pxe__AdminReply **kept = ctx;

	if (reply->more)
		return;
	pxe__admin_reply__free_unpacked(*kept, NULL); /* a refusal, before the operator's consent */
	*kept = msg_copy(&reply->base);
}

static bool on_reply(void *ctx, const Pxe__AdminReply *reply)
{
	keep_reply(ctx, reply);
	return true;
}

/* Passes the reply to the job, and makes one up if none has come. */
static void exchange(const struct run *run, const ProtobufCMessage *body, struct client_call call)
{
	struct ctl *ctl = run->ctl;
	Pxe__AdminReply *reply = NULL;

	call.on_reply = on_reply;
	call.on_refused = keep_reply;
	call.ctx = &reply;
	const int result = client_try_stream(ctl, body, &call);

	if (reply == NULL)
		reply = edit_new(&pxe__admin_reply__descriptor);
	reply->status = (Pxe__AdminStatus)result;
	if (result != CTL_OK)
		edit_set_text(&reply->message, client_error(ctl));
	ctl_record_subject(ctl, NULL);
	hosts_job_take(run->job, reply);
	pxe__admin_reply__free_unpacked(reply, NULL);
}

static void send_change(const struct run *run, const ProtobufCMessage *body)
{
	struct client_call call = {.is_confirmed = hosts_job_is_reviewed(run->job)};

	if (run->action == HOSTS_ACTION(SET)) {
		call.idle_ms = SET_IDLE_MS;
		call.total_ms = run->ctl->timeout_ms != 0 ? run->ctl->timeout_ms : SET_TOTAL_MS;
	} else if (hosts_job_plan(run->job)->n_hosts > 1) {
		each_hold_signals(NULL);
	}
	ctl_record_subject(run->ctl, hosts_job_host(run->job));
	exchange(run, body, call);
}

static struct hosts_job *job_new(struct run *run)
{
	static const struct hosts_view view = {print_selected, confirm, record_outcome, print_done,
		print_error, print_list, print_note};
	const struct invocation *in = run->in;
	const bool is_set = run->action == HOSTS_ACTION(SET);
	Pxe__HostEdit edits[COMMAND_GIVEN_MAX], *list[COMMAND_GIVEN_MAX];
	Pxe__HostsChange change = PXE__HOSTS_CHANGE__INIT;
	Pxe__Select select = PXE__SELECT__INIT;

	/* The job copies all of these strings. */
	select.words = (char **)(uintptr_t)in->args;
	select.n_words = in->arg_count;
	select.use = run->action == HOSTS_ACTION(REMOVE) ? PXE__SELECT_FOR__SELECT_INTERRUPT
							 : PXE__SELECT_FOR__SELECT_CHANGE;
	for (size_t i = 0; is_set && i < in->given_count; i++) {
		pxe__host_edit__init(&edits[i]);
		edits[i].option = (char *)(uintptr_t)in->given[i].option;
		edits[i].value = (char *)(uintptr_t)in->given[i].value;
		list[change.n_patch++] = &edits[i];
	}
	change.action = run->action;
	change.select = &select;
	change.patch = list;
	return hosts_job_new(&change, &view, run);
}

/* The nodes choose automatic addresses in the commit, so only the stored hosts have them. */
static void print_addresses(struct ctl *ctl, const Pxe__HostsPlan *plan)
{
	const Pxe__ObjectList *list;

	if (plan == NULL || ctl->quiet || client_try_objects(ctl, KIND(HOST), "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < plan->n_hosts; i++) {
		const Pxe__Host *host =
			(const void *)kind_find(list, KIND(HOST), plan->hosts[i]->name);

		for (size_t k = 0; host != NULL && msg_host_ip(host, k) != 0; k++)
			fprintf(ctl->out, "host %s reserves %s\n", host->name,
				TEXT_IP(msg_host_ip(host, k)));
	}
}

int hosts_change_run(struct ctl *ctl, const struct invocation *in, Pxe__HostsAction action)
{
	struct run run = {.ctl = ctl, .in = in, .action = action};
	const ProtobufCMessage *body;
	sigset_t signals;

	sigprocmask(SIG_BLOCK, NULL, &signals);
	run.job = job_new(&run);
	while ((body = hosts_job_next(run.job, ctl_is_ending())) != NULL)
		if (hosts_job_is_planning(run.job))
			exchange(&run, body, (struct client_call){0});
		else
			send_change(&run, body);
	const int result = hosts_job_finish(run.job);

	if (result == CTL_OK && action == HOSTS_ACTION(SET) &&
		edit_auto_subnet(command_text(in, "ip")) != NULL)
		print_addresses(ctl, hosts_job_plan(run.job));
	hosts_job_free(run.job);
	ctl_release_signals(ctl, &signals);
	return result;
}

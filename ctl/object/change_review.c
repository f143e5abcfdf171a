#include "ctl/object/change_review.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/review_print.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/kind.h"

#include <stdlib.h>
#include <string.h>

#define TRIAL_COMMANDS_MAX 512 /* the nodes' limit for one request */

/* The caller frees the result. */
static struct review_item *pending_items(
	const struct ctl *ctl, bool (*is_wanted)(const Pxe__Diagnostic *warning), size_t *ret_count)
{
	const Pxe__Review *review = review_memory_of(ctl)->pending;
	struct review_item *items = NULL;

	*ret_count = 0;
	for (size_t i = 0; i < review->n_warnings; i++)
		if (is_wanted == NULL || is_wanted(review->warnings[i]))
			ARRAY_PUSH(items, *ret_count,
				(struct review_item){.warning = review->warnings[i],
					.style = review_style_of(review->warnings[i])});
	return items;
}

static void keep(struct ctl *ctl, const Pxe__Review *review, bool is_plural)
{
	struct review_memory *memory = review_memory_of(ctl);

	pxe__review__free_unpacked(memory->pending, NULL);
	memory->pending = msg_copy(&review->base);
	memory->is_plural = is_plural;
	memory->is_accepted = false;
}

static int confirm_pending(struct ctl *ctl)
{
	size_t count;
	struct review_item *items = pending_items(ctl, NULL, &count);
	const int result = review_confirm(ctl, items, count);

	review_memory_of(ctl)->is_accepted = result == CTL_OK;
	free(items);
	return result;
}

int change_review_take(struct ctl *ctl, const Pxe__Review *review, bool is_plural)
{
	keep(ctl, review, is_plural);
	return confirm_pending(ctl);
}

/* ---- the trial */

struct trial {
	Pxe__Review *review;
	bool is_reviewed; /* the last request has returned its warnings */
};

static void take_reply(void *ctx, const Pxe__AdminReply *reply)
{
	struct trial *trial = ctx;

	trial->is_reviewed = reply->body_case == PXE__ADMIN_REPLY__BODY_CHANGES_DONE &&
			     reply->changes_done->review != NULL;
	if (!trial->is_reviewed)
		return;
	const Pxe__Review *more = reply->changes_done->review;

	for (size_t i = 0; i < more->n_warnings; i++)
		ARRAY_PUSH(trial->review->warnings, trial->review->n_warnings,
			msg_copy(&more->warnings[i]->base));
	trial->review->omitted += more->omitted;
}

static bool on_reply(void *trial, const Pxe__AdminReply *reply)
{
	take_reply(trial, reply);
	return true;
}

static int request_trial(
	struct ctl *ctl, const Pxe__Command *const *commands, size_t count, struct trial *trial)
{
	Pxe__TrialQuery query = PXE__TRIAL_QUERY__INIT;
	Pxe__Changes changes = PXE__CHANGES__INIT;

	changes.commands = (Pxe__Command **)(uintptr_t)commands;
	changes.n_commands = count < TRIAL_COMMANDS_MAX ? count : TRIAL_COMMANDS_MAX;
	query.changes = &changes;
	trial->is_reviewed = false;
	return client_try_stream(ctl, &query.base,
		&(struct client_call){
			.on_reply = on_reply, .on_refused = take_reply, .ctx = trial});
}

/* Will the commit be refused too, with a more precise message? Several commands are committed one by one, so
 * a fault in one of them does not stop the others. */
static bool is_refused_anyway(const struct ctl *ctl, int result, size_t count)
{
	const Pxe__Refusal *refusal = client_refusal(ctl);

	if (result == CTL_NOT_ALLOWED)
		return true;
	return count == 1 &&
	       (result == CTL_USAGE || result == CTL_CONFLICT || result == CTL_NOT_FOUND ||
		       (result == CTL_REFUSED && refusal != NULL &&
			       strcmp(refusal->code, CODE_NAME(level_too_low)) == 0));
}

/* The commit may reach another node than the trial, so no change that could succeed is sent without a review. */
int change_review_confirm(struct ctl *ctl, const Pxe__Command *const *commands, size_t count)
{
	int result = ctl->client != NULL ? CTL_OK : client_open(ctl, &ctl->client);

	if (result != CTL_OK)
		return result;
	struct trial trial = {.review = edit_new(&pxe__review__descriptor), .is_reviewed = true};

	for (size_t i = 0; i < count && trial.is_reviewed; i += TRIAL_COMMANDS_MAX)
		result = request_trial(ctl, commands + i, count - i, &trial);
	keep(ctl, trial.review, count > 1);
	if (is_refused_anyway(ctl, result, count))
		result = CTL_OK;
	else if (trial.is_reviewed)
		result = confirm_pending(ctl);
	else
		result = result == CTL_OK ? client_malformed(ctl) : client_report(ctl, result);
	pxe__review__free_unpacked(trial.review, NULL);
	return result;
}

int change_review_confirm_put(
	struct ctl *ctl, ProtobufCMessage *object, const char *auto_subnet, bool is_new)
{
	Pxe__Put body = PXE__PUT__INIT;
	const Pxe__Command command = msg_command(&body.base), *commands[] = {&command};

	kind_put_set(&body, object);
	body.precondition = is_new ? PXE__PRECONDITION__PUT_CREATE : body.precondition;
	body.choose_ip = auto_subnet != NULL;
	if (body.choose_ip)
		body.choose_subnet = (char *)(uintptr_t)auto_subnet; /* only read */
	return change_review_confirm(ctl, commands, 1);
}

/* ---- afterwards */

void change_review_print_if(
	const struct ctl *ctl, bool (*is_wanted)(const Pxe__Diagnostic *warning))
{
	if (review_memory_of(ctl)->pending == NULL)
		return;
	size_t count;
	struct review_item *items = pending_items(ctl, is_wanted, &count);

	review_print(ctl, items, count);
	free(items);
	review_print_omitted(ctl, review_memory_of(ctl)->pending);
}

void change_review_print(const struct ctl *ctl)
{
	change_review_print_if(ctl, NULL);
}

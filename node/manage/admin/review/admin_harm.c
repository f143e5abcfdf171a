#include "node/manage/admin/review/admin_harm.h"

#include "node/manage/admin/review/admin_review.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/general.h"

#include <stdlib.h>

#define HARMS_MAX 100 /* in a refusal */

static void reply_harms(const struct admin_client *client, Pxe__Diagnostic **harms, size_t count)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;
	static char remedy[] =
		"To make the change anyway, confirm it: with yes=true in the API, with "
		"confirm: true in Ansible, or with --yes";
	struct strbuf fact = {0};

	for (size_t i = 0; i < count && fact.bytes < ADMIN_TEXT_BYTES; i++)
		strbuf_item(&fact, "; ", "%s", harms[i]->fact);
	refusal.code = (char *)(uintptr_t)CODE_NAME(confirmation_required); /* only read */
	refusal.fact = strbuf_take(&fact);
	refusal.remedy = remedy;
	refusal.field = harms[0]->field;
	refusal.harms = harms;
	refusal.n_harms = count;
	reply.status = PXE__ADMIN_STATUS__ADMIN_INVALID;
	reply.message = mem_printf("nothing was changed: %.800s. %s", refusal.fact, remedy);
	reply.refusal = &refusal;
	admin_reply(client, &reply);
	free(reply.message);
	free(refusal.fact);
}

bool admin_harm_refuse(const struct admin_client *client, Pxe__Diagnostic *const *warnings,
	size_t count, const struct model_result *trial)
{
	Pxe__Diagnostic *harms[HARMS_MAX];
	size_t found = 0;

	for (size_t i = 0; i < count && found < HARMS_MAX && !client->is_confirmed; i++)
		if (diagnostic_is_harm(warnings[i]))
			harms[found++] = warnings[i];
	if (found == 0)
		return false;
	if (trial != NULL && admin_status_of_verdict(trial->verdict) != PXE__ADMIN_STATUS__ADMIN_OK)
		admin_reply_verdict(client, trial);
	else
		reply_harms(client, harms, found);
	return true;
}

/* pxectl has the other warnings about an object from its trial. */
static char *lines_of(
	const struct admin_client *client, const Pxe__Command *command, const Pxe__Review *review)
{
	struct admin_warnings warnings = admin_warnings_for(client);
	struct warning_check check = admin_warn_into(&warnings);
	struct review_change change;

	if (!warnings.is_for_web && review_change_of(command, 0, &change))
		check.ignored = ~ADMIN_REVIEW_LOSS_KINDS;
	for (size_t i = 0; i < review->n_warnings; i++) {
		const Pxe__Diagnostic *warning = review->warnings[i];

		warning_add(&check, review_kind_of(warning), warning->field, warning->index,
			DIAGNOSTIC_AS(warning));
	}
	return warnings.lines.text;
}

bool admin_harm_refuse_command(
	const struct admin_client *client, Pxe__Command *command, char **ret_lines)
{
	const bool is_brief = client->is_confirmed && !admin_warnings_for(client).is_for_web;
	struct model_result trial;
	Pxe__Review *review = admin_review_command(client->door->admin, command,
		is_brief ? ADMIN_REVIEW_LOSSES : ADMIN_REVIEW_CHANGE, &trial);
	const bool is_refused =
		admin_harm_refuse(client, review->warnings, review->n_warnings, &trial);

	*ret_lines = is_refused ? NULL : lines_of(client, command, review);
	pxe__review__free_unpacked(review, NULL);
	return is_refused;
}

bool admin_harm_refuse_changes(const struct admin_client *client, const Pxe__Changes *changes)
{
	struct model_result trial;

	if (client->is_confirmed)
		return false;
	Pxe__Review *review =
		admin_review_try(client->door->admin, *changes, ADMIN_REVIEW_CHANGE, &trial);
	const bool is_refused =
		admin_harm_refuse(client, review->warnings, review->n_warnings, &trial);

	pxe__review__free_unpacked(review, NULL);
	return is_refused;
}

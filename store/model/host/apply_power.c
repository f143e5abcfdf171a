/* store/model/host/apply_power.c: who had which machine switched on and off. Pure.
 *
 * A node does it, when this was decided. Here it changes nothing but what is remembered of requests
 * (dedup.c): who asked for it, and that it was asked for, so that the same request never switches a
 * machine twice. The outcome's id is the node that is to do it. That node adds the result later, so
 * that every node can answer a retry. */
#include "proto/base/mem.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_copy.h"
#include "proto/wording/event_text.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/state/secret_map.h"
#include "store/model/update/check.h"
#include "store/model/update/once.h"
#include <stdio.h>

#define RESULT_TEXT_BYTES 640

void model_power_secret_name(const char *host, char ret_name[MODEL_POWER_SECRET_BYTES])
{
	snprintf(ret_name, MODEL_POWER_SECRET_BYTES, MODEL_POWER_SECRET_PREFIX "%s", host);
}

static char *result_text(const char *text)
{
	char clean[RESULT_TEXT_BYTES];

	event_text_clean(text, clean, sizeof clean);
	return mem_strdup(clean);
}

/* An open try without a permit stays guarded, because a quick restart may continue it without any record. */
void once_note_halt(struct apply *a, const Pxe__Host *host, uint64_t halted_ms, bool includes_usual)
{
	const Pxe__Once *once = model_once(a->model, host->name);
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	if (once_may_be_writing(once, a->now_ms) && once->last_try != NULL &&
		once->last_try->claimed_ms < halted_ms &&
		(!once_is_under_way(once) || once->last_try->has_permit)) {
		Pxe__Once *next = msg_copy(&once->base);

		next->last_try->runs_until_ms = halted_ms;
		mutate_put(a, RECORD_ONCE, &next->base);
	}
	end.kind = PXE__BOOT_END_KIND__BOOT_END_FAILED;
	end.arrived_ms = halted_ms;
	if (includes_usual)
		(void)apply_seen_usual_result(a, host, &end);
}

static void note_power_off(struct apply *a, const char *name, uint64_t asked_ms)
{
	const Pxe__Host *host = model_host(a->model, name);

	if (host != NULL)
		once_note_halt(a, host, asked_ms, true);
}

/* The first result stands. */
static Pxe__Verdict apply_result(struct apply *a, const Pxe__HostPower *power)
{
	const Pxe__RequestOutcome *known =
		power->ended_request_id.len == 16
			? model_request(a->model, power->ended_request_id.data)
			: NULL;
	Pxe__RequestOutcome *outcome;
	Pxe__PowerResult *result;

	if (known == NULL || known->verdict != OK || known->id != a->command->origin)
		return internal_refuse(
			a, NOT_FOUND, "no such power request was assigned to this node");
	if (known->power != NULL)
		return OK;
	result = edit_new(&pxe__power_result__descriptor);
	result->status = power->result->status;
	result->state = power->result->state;
	result->changed = power->result->changed;
	result->at_ms = power->result->at_ms;
	result->text = result_text(power->result->text);
	result->note = result_text(power->result->note);
	result->code = result_text(power->result->code);
	result->fact = result_text(power->result->fact);
	if (power->action == PXE__POWER_ACTION__POWER_OFF &&
		result->status == PXE__ADMIN_STATUS__ADMIN_OK &&
		result->state == PXE__POWER_STATE__POWER_STATE_OFF)
		note_power_off(a, power->host, known->at_ms);
	outcome = msg_copy(&known->base);
	outcome->power = result;
	mutate_put(a, RECORD_REQUEST, &outcome->base);
	return OK;
}

Pxe__Verdict once_check_reset(struct apply *a, const char *host)
{
	if (!model_may_be_writing(a->model, host, a->now_ms))
		return OK;
	const char *usual = model_usual_writer(a->model, model_host(a->model, host), a->now_ms);

	return internal_refuse_as(a, CONFLICT, ABOUT("host", host, CODE(host_writing)),
		"host %s may be writing its disk with profile %s", host,
		usual != NULL ? usual : once_last_try(model_once(a->model, host)).profile);
}

Pxe__Verdict apply_host_power(struct apply *a, const Pxe__HostPower *power)
{
	if (power->result != NULL)
		return apply_result(a, power);
	if (!check_name(a, "host", power->host))
		return INVALID;
	if (power->action != PXE__POWER_ACTION__POWER_ON &&
		power->action != PXE__POWER_ACTION__POWER_OFF &&
		power->action != PXE__POWER_ACTION__POWER_CYCLE)
		return internal_refuse(a, INVALID, "the power action must be on, off or cycle");
	if (model_host(a->model, power->host) == NULL)
		return internal_refuse_as(a, NOT_FOUND,
			ABOUT("host", power->host, CODE_ONLY(object_not_found)),
			"there is no host %s: pxectl host list", power->host);
	/* Powering off is never refused, because only that stops an installer on the wrong machine. */
	if (power->action == PXE__POWER_ACTION__POWER_CYCLE && !power->again &&
		once_check_reset(a, power->host) != OK)
		return CONFLICT;
	a->result->id = a->command->origin;
	return OK;
}

/* store/model/lookup/lookup_permit.c: whether an installer may erase a disk [P10]. Pure.
 *
 * The reasons are printed on the machine's console and stored in its history. */
#include "store/model/lookup/lookup_once.h"

#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/kind.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_permit.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/state/internal.h"

#include <stdarg.h>
#include <stdio.h>

struct hearing {
	const struct model *model;
	const Pxe__BootPermit *permit;
	const Pxe__Host *host; /* NULL: the machine is not declared */
	const Pxe__Once *once; /* NULL: there is none for this machine */
	uint64_t now_ms;
	struct once_outcome *outcome;
};

__attribute__((format(printf, 3, 4))) static void refuse(
	const struct hearing *hearing, const char *code, const char *format, ...)
{
	struct once_outcome *outcome = hearing->outcome;
	va_list args;

	pxe__once__free_unpacked(outcome->next, NULL);
	*outcome = (struct once_outcome){.verdict = DENIED, .code = code};
	va_start(args, format);
	vsnprintf(outcome->reason, sizeof outcome->reason, format, args);
	va_end(args);
}

/* A machine may have booted through a network card that its host does not list. */
static bool is_locked(const struct hearing *hearing, struct model_lock *ret_lock)
{
	const Pxe__BootPermit *permit = hearing->permit;

	for (size_t i = 0; i < permit->n_own_mac; i++) {
		const Pxe__Host *owner = model_once_host(hearing->model, permit->own_mac[i], "");

		if (model_find_lock(hearing->model, owner != NULL ? owner : hearing->host,
			    permit->own_mac[i], ret_lock))
			return true;
	}
	return model_find_lock(hearing->model, hearing->host, permit->mac, ret_lock);
}

/* An installer may have fetched the answers of another machine, whose address it has taken over. */
static bool has_own_answers(const struct hearing *hearing)
{
	const Pxe__BootPermit *permit = hearing->permit;
	const Pxe__Host *host = hearing->host;

	for (size_t i = 0; i < permit->n_own_mac; i++)
		if (internal_same_bytes(permit->own_mac[i], permit->mac) ||
			(host != NULL &&
				internal_has_bytes(host->mac, host->n_mac, permit->own_mac[i])))
			return true;
	return permit->n_own_mac == 0;
}

/* The cards of one server may be declared as two hosts. Another host's card therefore shows a mistake
 * only if the card that asks has come from another board. Returns that host, or NULL. */
static const Pxe__Host *find_other_owner(const struct hearing *hearing)
{
	const Pxe__BootPermit *permit = hearing->permit;
	const Pxe__Machine *card =
		model_machine_seen(hearing->model, permit->mac.data, permit->mac.len);

	if (hearing->host == NULL || card == NULL || !model_card_has_moved(card) ||
		model_card_is_at_home(card) ||
		(msg_uuid_is_distinct(hearing->host->uuid) && msg_uuid_is_distinct(card->uuid)))
		return NULL;
	for (size_t i = 0; i < permit->n_own_mac; i++) {
		const Pxe__Host *owner = model_once_host(hearing->model, permit->own_mac[i], "");

		if (owner != NULL && owner != hearing->host)
			return owner;
	}
	return NULL;
}

static bool is_of_arming(const struct hearing *hearing)
{
	const Pxe__BootPermit *permit = hearing->permit;
	const Pxe__Once *once = hearing->once;

	return (permit->once_ms == 0 || permit->once_ms == once->armed_ms) &&
	       (permit->profile[0] == '\0' || strcmp(once->profile, permit->profile) == 0 ||
		       model_once_offers(hearing->model, once, permit->profile));
}

/* The state machine answers first, because its reasons explain more. */
static void judge_once(const struct hearing *hearing)
{
	const Pxe__BootPermit *permit = hearing->permit;
	const Pxe__Once *once = hearing->once;
	struct once_event event = model_once_event(hearing->model, once, ONCE_ON_PERMIT);

	event.permit = permit;
	once_step(once, &event, hearing->now_ms, hearing->outcome);
	if (hearing->outcome->verdict != OK && hearing->outcome->next == NULL)
		return;
	if (!model_once_admits_mac(once, hearing->host, permit->mac))
		refuse(hearing, CODE_NAME(permit_other_machine),
			"host %s was armed for another machine", once->host);
	else if (!is_of_arming(hearing))
		refuse(hearing, CODE_NAME(permit_other_boot),
			"this installer is not the one that host %s is armed with: restart the machine",
			once->host);
	else if (once->secrets &&
		 (permit->armed_ms != once->armed_ms || strcmp(permit->boot, once->boot) != 0))
		refuse(hearing, CODE_NAME(ticket_invalid),
			"the request lacks the ticket of the current boot of host %s", once->host);
}

static void judge_usual(const struct hearing *hearing)
{
	char reason[MODEL_BAR_BYTES];

	if (model_usual_installer(hearing->model, hearing->host, hearing->permit, reason) == NULL)
		refuse(hearing, CODE_NAME(permit_refused), "%s", reason);
}

void model_permit_judge(const struct model *model, const Pxe__BootPermit *permit, uint64_t now_ms,
	struct once_outcome *ret_outcome)
{
	const Pxe__Host *host = model_once_host(model, permit->mac, permit->host);
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;
	const Pxe__DetachedOnce *detached = model_detached_once(model, permit->mac);
	const struct hearing hearing = {model, permit, host,
		once_is_open(once) || once_may_run(once) ? once : NULL, now_ms, ret_outcome};
	struct model_lock lock;
	const Pxe__Host *other;
	char bar[MODEL_BAR_BYTES];

	*ret_outcome = (struct once_outcome){.verdict = OK};
	if (permit->disk == NULL || permit->mac.len == 0 || permit->mac.len > 16 ||
		permit->n_own_mac > MODEL_OWN_MACS_MAX)
		refuse(&hearing, CODE_NAME(usage), "the request is malformed");
	else if (is_locked(&hearing, &lock))
		refuse(&hearing, CODE_NAME(locked),
			"%s is locked: to unlock it, run pxectl %s set %s --locked no", lock.text,
			kind_noun(lock.kind), lock.name);
	else if (model_bars_mac(model, host, permit->mac, hearing.once, bar))
		refuse(&hearing, CODE_NAME(barred), "%s", bar);
	else if (!has_own_answers(&hearing))
		refuse(&hearing, CODE_NAME(permit_other_machine),
			"this installer has the answers of another machine");
	else if ((other = find_other_owner(&hearing)) != NULL)
		refuse(&hearing, CODE_NAME(barred),
			"%s was moved into a machine that has a card of host %s. Move the card back, or run "
			"pxectl machine remove for it",
			TEXT_HWADDR(permit->mac.data, permit->mac.len), other->name);
	else if (detached != NULL && once_may_run_detached(detached->once) &&
		 model_once_claimed_by(model, permit->mac) == NULL)
		refuse(&hearing, CODE_NAME(disarmed),
			"the one-time boot was disarmed, because this machine is no longer host %s",
			detached->once->host);
	else if (hearing.once != NULL)
		judge_once(&hearing);
	else if (permit->once_ms != 0 || permit->armed_ms != 0)
		refuse(&hearing, CODE_NAME(permit_other_boot),
			"the one-time boot that started this installer was cancelled or has ended: to "
			"install, run pxectl boot once and restart the machine");
	else
		judge_usual(&hearing);
}

bool model_permit_is_of_try(
	const struct model *model, const Pxe__Once *once, const Pxe__BootPermit *permit)
{
	const struct hearing hearing = {.model = model,
		.permit = permit,
		.host = model_host(model, once->host),
		.once = once};

	return once_is_under_way(once) && permit->n_own_mac <= MODEL_OWN_MACS_MAX &&
	       has_own_answers(&hearing) && is_of_arming(&hearing) &&
	       model_once_admits_mac(once, hearing.host, permit->mac);
}

bool model_permit_meets_lock(
	const struct model *model, const Pxe__BootPermit *permit, char ret_reason[MODEL_BAR_BYTES])
{
	const Pxe__Host *host = model_once_host(model, permit->mac, permit->host);
	const struct hearing hearing = {.model = model,
		.permit = permit,
		.host = host,
		.once = host != NULL ? model_once(model, host->name) : NULL};
	struct model_lock lock;

	if (hearing.once == NULL || permit->n_own_mac > MODEL_OWN_MACS_MAX ||
		!has_own_answers(&hearing) ||
		!model_once_admits_mac(hearing.once, host, permit->mac) || !is_of_arming(&hearing))
		return false;
	if (!is_locked(&hearing, &lock))
		return model_bars_only_by_lock(model, host, permit->mac, ret_reason);
	snprintf(ret_reason, MODEL_BAR_BYTES, "%s is locked", lock.text);
	return true;
}

enum permit_refusal model_permit_forecast(const struct model *model, const Pxe__Host *host,
	const Pxe__Once *once, char ret_reason[MODEL_BAR_BYTES])
{
	const Pxe__Machine *bound = host->n_mac == 0 ? model_machine_bound_to(model, host) : NULL;
	const ProtobufCBinaryData only =
		bound != NULL ? bound->mac : (ProtobufCBinaryData){0, NULL};
	Pxe__Once fresh = PXE__ONCE__INIT;
	struct model_lock lock;

	fresh.armed_ms = UINT64_MAX;
	once = once != NULL ? once : &fresh;
	if (model_find_lock(model, host, only, &lock)) {
		snprintf(ret_reason, MODEL_BAR_BYTES,
			"%s is locked: to unlock it, run pxectl %s set %s --locked no", lock.text,
			kind_noun(lock.kind), lock.name);
		return PERMIT_REFUSAL_LOCK;
	}
	for (size_t i = 0; i == 0 || i < host->n_mac; i++) {
		const ProtobufCBinaryData mac = i < host->n_mac ? host->mac[i] : only;

		if (model_once_admits_mac(once, host, mac) &&
			model_bars_mac(model, host, mac, once, ret_reason))
			return PERMIT_REFUSAL_BAR;
	}
	return PERMIT_REFUSAL_NONE;
}

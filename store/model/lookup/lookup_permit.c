/* store/model/lookup/lookup_permit.c: whether an installer may erase a disk [P10]. Pure.
 *
 * The reasons are printed on the machine's console and stored in its history. */
#include "store/model/lookup/lookup_once.h"

#include "store/model/lookup/lookup_bar.h"
#include "store/model/state/internal.h"

#include <stdarg.h>
#include <stdio.h>

struct hearing {
	const struct model *model;
	const Pxe__BootPermit *permit;
	const Pxe__Host *host; /* NULL: the machine is not declared */
	const Pxe__Once *once; /* NULL: there is none for this machine */
	uint64_t now_ms;
	char *reason;
	size_t reason_bytes;
};

__attribute__((format(printf, 2, 3))) static enum model_permit refuse(
	const struct hearing *hearing, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(hearing->reason, hearing->reason_bytes, format, args);
	va_end(args);
	return MODEL_PERMIT_REFUSED;
}

/* A machine may have booted through a network card that its host does not list. */
static bool is_locked(const struct hearing *hearing, char ret_lock[MODEL_LOCK_BYTES])
{
	const Pxe__BootPermit *permit = hearing->permit;

	for (size_t i = 0; i < permit->n_own_mac; i++) {
		const Pxe__Host *owner = model_once_host(hearing->model, permit->own_mac[i], "");

		if (owner != NULL &&
			model_is_locked(hearing->model, owner, permit->own_mac[i], ret_lock))
			return true;
	}
	return model_is_locked(hearing->model, hearing->host, permit->mac, ret_lock);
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

static bool is_of_profile(const struct hearing *hearing)
{
	const Pxe__Profile *armed = model_once_profile(hearing->model, hearing->once);
	const char *name = hearing->permit->profile;

	for (size_t i = 0; armed != NULL && armed->menu != NULL && i < armed->menu->n_items; i++)
		if (strcmp(armed->menu->items[i]->profile, name) == 0)
			return true;
	/* The built-in menu offers every profile. */
	return name[0] == '\0' || strcmp(hearing->once->profile, name) == 0 ||
	       strcmp(hearing->once->profile, "menu") == 0;
}

/* A boot that is no installation is done as soon as its system is up, before that can ask. */
static bool is_in_progress(const Pxe__Once *once, uint64_t now_ms)
{
	if (once->state == PXE__ONCE_STATE__ONCE_CLAIMED)
		return !model_once_is_overdue(once, now_ms);
	return once->state == PXE__ONCE_STATE__ONCE_DONE && once->may_run && !once->withdrawn &&
	       !once->installation && !once->inspection &&
	       now_ms < internal_after(once->claimed_ms, UINT64_C(3600000) * DEFAULT_TIME_LIMIT_H);
}

static enum model_permit refuse_ended(const struct hearing *hearing)
{
	const Pxe__Once *once = hearing->once;

	if (once->state == PXE__ONCE_STATE__ONCE_ARMED)
		return refuse(hearing,
			"host %s was armed after this installer had started: restart the machine",
			once->host);
	if (once->state == PXE__ONCE_STATE__ONCE_CLAIMED)
		return refuse(hearing, "the installation of host %s has exceeded its time limit",
			once->host);
	return refuse(hearing,
		"the one-time boot of host %s %s: to install, run pxectl boot once and restart the "
		"machine",
		once->host,
		!once->withdrawn                            ? "has finished"
		: once->state == PXE__ONCE_STATE__ONCE_DONE ? "was cancelled"
							    : "was disarmed");
}

/* Which try the request belongs to. One without a boot id cannot be recognised when it is repeated. */
static enum model_permit judge_try(const struct hearing *hearing)
{
	const Pxe__BootPermit *permit = hearing->permit;
	const Pxe__Once *once = hearing->once;
	bool is_used = false, is_same_system = false;

	for (size_t i = 0; i < once->n_erasures; i++) {
		const Pxe__Erasure *erasure = once->erasures[i];
		bool is_same = permit->boot_id[0] != '\0' &&
			       strcmp(erasure->boot_id, permit->boot_id) == 0;

		if (erasure->attempt != once->tries)
			continue;
		if (is_same && erasure->disk != NULL &&
			strcmp(erasure->disk->name, permit->disk->name) == 0)
			return MODEL_PERMIT_REPEATED;
		is_used = true;
		is_same_system = is_same_system || is_same;
	}
	if (once->n_erasures >= MODEL_ERASURES_MAX)
		return refuse(hearing, "host %s has already had %d permits", once->host,
			MODEL_ERASURES_MAX);
	if (!is_used || is_same_system)
		return MODEL_PERMIT_THIS_TRY;
	if (once->state != PXE__ONCE_STATE__ONCE_CLAIMED)
		return refuse_ended(hearing);
	if (once->tries < once->tries_max)
		return MODEL_PERMIT_NEXT_TRY;
	(void)refuse(
		hearing, "host %s has no tries left: to retry, run pxectl boot once", once->host);
	return MODEL_PERMIT_NO_TRIES;
}

static enum model_permit judge_once(const struct hearing *hearing)
{
	const Pxe__BootPermit *permit = hearing->permit;
	const Pxe__Once *once = hearing->once;

	if (!is_in_progress(once, hearing->now_ms))
		return refuse_ended(hearing);
	if (!model_once_admits_mac(once, hearing->host, permit->mac))
		return refuse(hearing, "host %s was armed for another machine", once->host);
	if ((permit->once_ms != 0 && permit->once_ms != once->armed_ms) || !is_of_profile(hearing))
		return refuse(hearing,
			"this installer is not the one that host %s is armed with: restart the machine",
			once->host);
	if (once->secrets &&
		(permit->armed_ms != once->armed_ms || strcmp(permit->boot, once->boot) != 0))
		return refuse(hearing,
			"the request lacks the ticket of the current boot of host %s", once->host);
	return judge_try(hearing);
}

enum model_permit model_permit_judge(const struct model *model, const Pxe__BootPermit *permit,
	uint64_t now_ms, char *ret_reason, size_t reason_bytes)
{
	const Pxe__Host *host = model_once_host(model, permit->mac, permit->host);
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;
	const Pxe__DetachedOnce *detached = model_detached_once(model, permit->mac);
	struct hearing hearing = {model, permit, host, once, now_ms, ret_reason, reason_bytes};
	char lock[MODEL_LOCK_BYTES], bar[MODEL_BAR_BYTES];

	ret_reason[0] = '\0';
	if (permit->disk == NULL || permit->mac.len == 0 || permit->mac.len > 16 ||
		permit->n_own_mac > MODEL_OWN_MACS_MAX)
		return refuse(&hearing, "the request is malformed");
	if (is_locked(&hearing, lock))
		return refuse(&hearing,
			"%s is locked: to unlock it, run pxectl %.*s set %s --locked no", lock,
			(int)strcspn(lock, " "), lock, strchr(lock, ' ') + 1);
	if (model_bars_mac(model, host, permit->mac,
		    once != NULL && (internal_once_is_open(once) || once->may_run) ? once : NULL,
		    bar))
		return refuse(&hearing, "%s", bar);
	if (!has_own_answers(&hearing))
		return refuse(&hearing, "this installer has the answers of another machine");
	if (detached != NULL && detached->once->may_run &&
		model_once_claimed_by(model, permit->mac) == NULL)
		return refuse(&hearing,
			"the one-time boot was disarmed, because this machine is no longer host %s",
			detached->once->host);
	if (once != NULL && (internal_once_is_open(once) || once->may_run))
		return judge_once(&hearing);
	if (permit->once_ms != 0 || permit->armed_ms != 0)
		return refuse(&hearing,
			"the one-time boot that started this installer was cancelled or has ended: to "
			"install, run pxectl boot once and restart the machine");
	return MODEL_PERMIT_USUAL;
}

/* store/model/host/apply_give.c: a one-time boot receives its secrets [P9]. Pure.
 *
 * The command is committed before the first byte leaves a node, so the state knows every address
 * that may have them. The rules are listed in lookup_secret.h. */
#include "proto/base/text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/update/check.h"
#include "store/model/update/once.h"

#include <string.h>

static Pxe__Verdict give_check_boot(
	struct apply *a, const Pxe__Once *once, const Pxe__BootGive *give)
{
	if (!once_is_under_way(once) || !once->secrets || once_is_overdue(once, a->now_ms))
		return internal_refuse(a, DENIED,
			"host %s has no one-time boot with secrets in progress", give->host);
	if (give->armed_ms != once->armed_ms || strcmp(give->boot, once->boot) != 0)
		return internal_refuse(
			a, DENIED, "the ticket is for an earlier boot of host %s", give->host);
	return OK;
}

static Pxe__Verdict give_check_recipient(
	struct apply *a, const Pxe__Once *once, const Pxe__BootGive *give)
{
	const Pxe__Profile *profile = model_once_profile(a->model, once);
	ipaddr ip = msg_ip_get(give->ip);
	bool is_admitted = model_once_admits_ip(a->model, once, ip, a->now_ms);
	if (once->given_ms != 0 &&
		(!is_admitted || a->now_ms >= internal_after(once->given_ms, MODEL_GIVE_AGAIN_MS)))
		return internal_refuse(a, DENIED,
			"the secrets of host %s were already given: to boot it again, run pxectl "
			"boot once",
			give->host);
	if (!is_admitted)
		return internal_refuse(
			a, DENIED, "%s is not an address of host %s", TEXT_IP(ip), give->host);
	if (profile == NULL)
		return internal_refuse(a, DENIED, "profile %s was removed", once->profile);
	if (profile->secrets_by == PXE__SECRETS_BY__SECRETS_BY_HTTPS &&
		give->by != PXE__TRANSPORT__TRANSPORT_HTTPS)
		return internal_refuse(
			a, DENIED, "profile %s gives its secrets only by HTTPS", once->profile);
	return OK;
}

Pxe__Verdict apply_boot_give(struct apply *a, const Pxe__BootGive *give)
{
	if (!check_name(a, "host", give->host))
		return INVALID;
	if (give->by == PXE__TRANSPORT__TRANSPORT_NONE)
		return internal_refuse(a, INVALID, "the transport of the secrets is missing");
	const Pxe__Once *once = model_once(a->model, give->host);
	Pxe__Verdict verdict = give_check_boot(a, once, give);
	if (verdict == OK)
		verdict = give_check_recipient(a, once, give);
	if (verdict != OK)
		return verdict;
	struct once_event event = model_once_event(a->model, once, ONCE_ON_GIVE);
	event.give = give;
	return once_apply(a, once, &event);
}

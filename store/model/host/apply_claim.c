/* store/model/host/apply_claim.c: a boot claims the one-time boot of its host. Pure.
 *
 * The claim goes through the log, so of two boots, or two nodes that answer one boot, only one can
 * have it. See also lookup_once.h, and for boots with secrets lookup_secret.h. */
#include "store/model/update/once.h"

#include "proto/base/text.h"
#include "proto/diag/codes/once.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/target/target.h"
#include "store/model/update/check.h"
#include <string.h>
#include <sys/param.h>

#define BOOT_NUMBER_MAX 23

static bool boot_is_number(const char *boot)
{
	return strlen(boot) <= BOOT_NUMBER_MAX &&
	       strspn(boot, "0123456789abcdefghijklmnopqrstuvwxyz-") == strlen(boot);
}

static Pxe__Verdict boot_check_claimant(
	struct apply *a, const Pxe__Once *once, const Pxe__BootClaim *claim)
{
	ipaddr ip = msg_ip_get(claim->ip);
	bool is_same_boot = once_is_of_boot(once, claim->boot, a->now_ms);
	if (is_same_boot ? model_once_admits_ip(a->model, once, ip, a->now_ms)
			 : model_ip_is_of_host(
				   a->model, model_host(a->model, once->host), ip, a->now_ms))
		return OK;
	if (is_same_boot && once->given_ms != 0)
		return internal_refuse(a, DENIED,
			"the secrets of host %s were already given to another address", once->host);
	return internal_refuse(a, DENIED,
		"the one-time boot of host %s has secrets, and %s is neither leased to that host nor "
		"declared for it",
		once->host, TEXT_IP(ip));
}

/* The claiming node may not have the machine's binding yet. It then repeats its choice. */
static bool boot_is_bound_as_claimed(const struct apply *a, const Pxe__BootClaim *claim)
{
	if (claim->mac.len == 0 ||
		model_host_of_mac(a->model, claim->mac.data, claim->mac.len) != NULL)
		return true;
	const Pxe__Machine *machine = model_machine_seen(a->model, claim->mac.data, claim->mac.len);
	const Pxe__Host *bound = model_bound_host(a->model, machine);
	const Pxe__Host *host =
		rule_is_name(claim->host) ? model_host(a->model, claim->host) : NULL;
	/* Where the cluster sees no DHCP, only the request for the script has a UUID. */
	return bound == host || (bound == NULL && model_may_be_host_by_uuid(machine, host));
}

/* `once` is the boot that is claimed, or NULL. */
static Pxe__Verdict boot_check_bar(struct apply *a, const Pxe__Host *host, const Pxe__Once *once,
	const Pxe__BootClaim *claim, const char *profile)
{
	char reason[MODEL_BAR_BYTES];
	if (!boot_is_bound_as_claimed(a, claim))
		return internal_refuse(a, CONFLICT, "this machine is bound to another host by now");
	if (once_check_lock(a, host, claim->mac, profile) != OK)
		return DENIED;
	if (!model_bars_mac(a->model, host, claim->mac, once, reason))
		return OK;
	return internal_refuse(a, DENIED, "%s", reason);
}

static bool boot_has_own_host(const struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	const Pxe__Host *own = model_host_of_mac(a->model, mac.data, mac.len);
	return own != NULL && own != host;
}

/* The claiming node may have mistaken the machine for this host. A claim from just before the level
 * was raised names no machine. */
static Pxe__Verdict boot_check_machine(struct apply *a, const Pxe__Once *once,
	const Pxe__BootClaim *claim, const Pxe__Profile *profile)
{
	const Pxe__Host *host = model_host(a->model, once->host);
	if (!once_check_declared(a, host, claim->mac, profile)) {
		once_machine_on_start(a, host, claim->mac);
		return DENIED;
	}
	if (!model_may_erase(a->model, host, profile))
		return OK;
	if (claim->mac.len > 0 && (!model_once_admits_mac(once, host, claim->mac) ||
					  boot_has_own_host(a, host, claim->mac)))
		return internal_refuse(
			a, CONFLICT, "host %s was armed for another machine", once->host);
	const Pxe__Verdict verdict = boot_check_bar(a, host, once, claim, profile->name);
	if (verdict == DENIED)
		once_machine_on_start(a, host, claim->mac);
	return verdict;
}

static void boot_forget_detached(struct apply *a, ProtobufCBinaryData mac)
{
	const Pxe__DetachedOnce *detached = model_detached_once(a->model, mac);
	if (detached == NULL || !once_may_run_detached(detached->once))
		return;
	const struct once_event event = model_once_event(a->model, detached->once, ONCE_ON_USUAL);
	Pxe__DetachedOnce draft = *detached;
	draft.once = once_after(a, detached->once, &event);
	mutate_put(a, RECORD_DETACHED_ONCE, msg_copy(&draft.base));
	pxe__once__free_unpacked(draft.once, NULL);
}

/* The machine has restarted, so no system of an earlier one-time boot runs on it any more. */
static Pxe__Verdict boot_claim_usual(struct apply *a, const Pxe__BootClaim *claim)
{
	const Pxe__Host *host = model_once_host(a->model, claim->mac, claim->host);
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
	if (!check_name(a, "profile", claim->usual_profile))
		return INVALID;
	Pxe__Verdict verdict = boot_check_bar(a, host, NULL, claim, claim->usual_profile);
	if (verdict != OK)
		return verdict;
	if (once_is_open(once) && model_once_admits_mac(once, host, claim->mac))
		return internal_refuse(a, CONFLICT, "host %s has a one-time boot", host->name);
	apply_seen_usual_claim(a, host, claim);
	boot_forget_detached(a, claim->mac);
	if (!once_may_run(once) || once_is_open(once) ||
		(host->n_mac > 0 && !internal_has_bytes(host->mac, host->n_mac, claim->mac)))
		return OK;
	struct once_event event = model_once_event(a->model, once, ONCE_ON_USUAL);
	return once_apply(a, once, &event);
}

/* A node without a quorum may pass a claim on after another node has answered the repeated request.
 * If it only seems late because of that node's clock, the machine's next request is accepted. */
static bool boot_claim_is_late(
	const struct apply *a, const Pxe__Once *once, const Pxe__BootClaim *claim)
{
	uint64_t newest_ms = once->claimed_ms;

	if (claim->requested_ms == 0 || !once_is_under_way(once) ||
		once_is_of_boot(once, claim->boot, a->now_ms))
		return false;
	if (once->n_erasures > 0)
		newest_ms = MAX(newest_ms, once->erasures[once->n_erasures - 1]->permitted_ms);
	return claim->requested_ms < newest_ms;
}

/* The script gets the variables of the request's subnet and groups, which the machine's record may not
 * show yet. The claiming node knows all facts of the request, but its configuration may be older. */
static bool boot_erases_as_requested(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__BootClaim *claim)
{
	struct erases_context context = model_erases_context(model);
	struct model_levels levels;
	if (profile == NULL)
		return false;
	(void)model_resolve_request(model, host, claim->mac, claim->ip, &levels);
	model_erases_set_machine(&context, &levels);
	return claim->erases || erases_of(profile, &context).erases == ERASES(YES);
}

static Pxe__Verdict boot_claim(struct apply *a, const Pxe__Once *once, const Pxe__BootClaim *claim)
{
	const Pxe__Host *host = model_host(a->model, once->host);
	const Pxe__Profile *item =
		rule_is_name(claim->item) && model_once_offers(a->model, once, claim->item)
			? model_profile(a->model, claim->item)
			: NULL;
	const Pxe__Profile *profile =
		item != NULL ? item : model_once_armed_profile(a->model, once);
	/* Any address may request a template, which then says nothing about the machine. */
	const bool is_start = !claim->for_answers ||
			      (claim->by_installer && once_answers_begin_try(once, a->now_ms));
	if (is_start && boot_claim_is_late(a, once, claim))
		return internal_refuse(a, CONFLICT,
			"this request is older than the current try of host %s", claim->host);
	Pxe__Verdict verdict = is_start ? boot_check_machine(a, once, claim, profile) : OK;
	if (verdict != OK)
		return verdict;
	if (once->secrets && boot_check_claimant(a, once, claim) != OK)
		return DENIED;
	struct once_event event = model_once_event(
		a->model, once, claim->for_answers ? ONCE_ON_ANSWERS : ONCE_ON_CLAIM);
	Pxe__OnceTry by = PXE__ONCE_TRY__INIT;
	by.mac = claim->mac;
	by.ip = claim->ip;
	event.claim = claim;
	event.load = model_once_load(
		a->model, host, item != NULL ? item->name : once->profile, profile, &by);
	if (event.load.erases == ERASES(UNKNOWN) &&
		boot_erases_as_requested(a->model, host, profile, claim))
		event.load.erases = ERASES(YES);
	/* A permit request has more evidence, by which it recognises a replaced board. */
	char reason[ONCE_REASON_BYTES];
	if (is_start && event.load.erases == ERASES(YES) &&
		event.load.asks_permit != PXE__TOGGLE__TOGGLE_YES &&
		!target_admits_card(a->model, once, claim->mac, reason))
		return once_refuse_machine(a, once, claim->mac, reason);
	event.node = a->command->origin;
	/* A host without MAC addresses may match several machines. */
	event.pins_mac =
		once->n_mac == 0 && host->n_mac == 0 && claim->mac.len > 0 && claim->mac.len <= 16;
	verdict = once_apply(a, once, &event);
	if (verdict == OK && is_start) {
		boot_forget_detached(a, claim->mac);
		once_machine_note_claim(a, claim->host);
	}
	return verdict;
}

Pxe__Verdict apply_boot_claim(struct apply *a, const Pxe__BootClaim *claim)
{
	struct rule rule = check_rule(a);
	if (claim->identify != NULL)
		(void)apply_seen_identify(a, claim->identify);
	if (claim->usual_profile[0] != '\0')
		return boot_claim_usual(a, claim);
	if (!check_name(a, "host", claim->host) ||
		(claim->image[0] != '\0' &&
			!rule_image_ref(&rule, "image of the boot", claim->image)))
		return INVALID;
	if (!boot_is_number(claim->boot))
		return internal_refuse(
			a, INVALID, "a boot id may contain only letters, digits and '-'");
	const Pxe__Once *once = model_once(a->model, claim->host);
	if (!once_is_open(once))
		return internal_refuse_as(a, CONFLICT, ABOUT("host", claim->host, CODE(not_armed)),
			"host %s has no armed one-time boot", claim->host);
	/* The machine may have given up on this claim long ago, and run another system by now. */
	if (claim->armed_ms != 0 && claim->armed_ms != once->armed_ms)
		return internal_refuse(
			a, CONFLICT, "host %s was armed again after this request", claim->host);
	return boot_claim(a, once, claim);
}

/* store/model/host/apply_seen.c: the machines that were seen on the segment, the newest of them. Pure.
 *
 * Any client can invent machines, so the number of unknown ones is bounded: those that were not seen
 * for longest are forgotten. */
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/rule/machine/traits.h"
#include "store/model/host/apply_finding.h"
#include "store/model/host/apply_waiting.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_system.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/update/once.h"

#include <string.h>

#define SEEN_MACHINES_MAX 256 /* in one command */
#define SEEN_TEXT_MAX     63

static bool seen_is_plain(const char *text)
{
	size_t bytes = strlen(text);
	for (size_t i = 0; i < bytes; i++)
		if ((unsigned char)text[i] < ' ' || (unsigned char)text[i] > '~')
			return false;
	return bytes > 0 && bytes <= SEEN_TEXT_MAX;
}

/* ---- room ---- */

/* Any number of machines can claim the UUID of a host, so the total is bounded too. */
static bool seen_is_full(const struct model *model)
{
	static const enum record_kind identities[] = {
		RECORD_HOST_MAC, RECORD_HOST_UUID, RECORD_HOST_CLIENT_ID, RECORD_HOST_CIRCUIT};
	size_t total = MODEL_MACHINES_MAX;
	for (size_t i = 0; i < ARRAY_COUNT(identities); i++)
		total += model->shelf[identities[i]].count;
	return model->shelf[RECORD_MACHINE].count >= total;
}

/* Is there room for a machine without a record? Removed hosts can leave more unknown machines than
 * the limit, so a newcomer displaces up to two. */
static bool seen_make_room(struct apply *a, const Pxe__Machine *newcomer)
{
	if (model_host_of_mac(a->model, newcomer->mac.data, newcomer->mac.len) != NULL)
		return true;
	bool is_unknown = !internal_machine_is_declared(a->model, newcomer);
	for (unsigned displaced = 0; displaced < 2; displaced++) {
		const Pxe__Machine *oldest = machine_map_oldest(a->model);
		if (!seen_is_full(a->model) &&
			!(is_unknown && machine_map_unknown_count(a->model) >= MODEL_MACHINES_MAX))
			return true;
		if (oldest == NULL)
			return displaced > 0;
		mutate_remove_same(a, RECORD_MACHINE, &oldest->base);
	}
	return true;
}

/* ---- one machine ---- */

static void seen_merge_text(char **field, const char *text, bool is_good)
{
	if (is_good)
		edit_set_text(field, text);
}

/* A report may be delayed, so only an Identify replaces a UUID. */
static void seen_merge_identity(
	const struct apply *a, Pxe__Machine *machine, const Pxe__Machine *news)
{
	if (news->uuid.len == 16 && machine->uuid.len == 0) {
		edit_set_bytes(&machine->uuid, news->uuid.data, 16);
		machine->uuid_ms = a->now_ms;
	}
	if (news->has_arch && news->arch <= UINT16_MAX) {
		machine->has_arch = true;
		machine->arch = news->arch;
	}
	/* The class of a system does not replace that of the firmware. */
	if (news->has_arch || !machine->has_arch)
		seen_merge_text(&machine->vendor_class, news->vendor_class,
			seen_is_plain(news->vendor_class));
	seen_merge_text(&machine->hostname, news->hostname, rule_is_name(news->hostname));
}

static void seen_merge_traits(Pxe__Machine *machine, ProtobufCBinaryData news)
{
	if (news.len == 0 || news.len > TRAITS_BYTES_MAX || news.data[0] >= TRAITS_SLOTS)
		return;
	const size_t at = traits_find(machine, news.data[0]);

	if (at == machine->n_traits) {
		machine->traits = mem_realloc(machine->traits, ++machine->n_traits, sizeof news);
		machine->traits[at] = (ProtobufCBinaryData){0, NULL};
	}
	edit_set_bytes(&machine->traits[at], news.data, news.len);
}

static void seen_merge_system(
	const struct apply *a, Pxe__Machine *machine, const Pxe__SystemReport *news)
{
	if (news == NULL || strlen(news->text) > SYSTEM_TEXT_MAX ||
		(machine->system != NULL && news->reported_ms < machine->system->reported_ms))
		return;
	pxe__system_report__free_unpacked(machine->system, NULL);
	machine->system = msg_copy(&news->base);
	machine->system->reported_ms = internal_min(news->reported_ms, a->now_ms);
}

static void seen_merge(struct apply *a, Pxe__Machine *machine, const Pxe__Machine *news)
{
	uint64_t last_ms = internal_min(news->last_ms, a->now_ms);
	seen_merge_identity(a, machine, news);
	seen_merge_system(a, machine, news->system);
	if (news->ip.len == 4)
		edit_set_bytes(&machine->ip, news->ip.data, 4);
	if (ip_is6(msg_ip_get(news->ip6)))
		edit_set_bytes(&machine->ip6, news->ip6.data, news->ip6.len);
	if (news->link_ip.len == 4)
		edit_set_bytes(&machine->link_ip, news->link_ip.data, 4);
	if (ip_is6(msg_ip_get(news->link_ip6)))
		edit_set_bytes(&machine->link_ip6, news->link_ip6.data, news->link_ip6.len);
	for (size_t i = 0; i < news->n_traits; i++)
		seen_merge_traits(machine, news->traits[i]);
	/* Each IPv4 address comes with the host that DHCP has recognised, or with none. */
	if ((news->ip.len == 4 || news->host[0] != '\0') &&
		!model_names_locked_host(a->model, machine))
		edit_set_text(&machine->host, rule_is_name(news->host) ? news->host : "");
	seen_merge_text(&machine->subnet, news->subnet, rule_is_name(news->subnet));
	machine->last_ms = internal_max(machine->last_ms, last_ms != 0 ? last_ms : a->now_ms);
	if (machine->first_ms == 0)
		machine->first_ms = machine->last_ms;
	if (news->boot_ms != 0 && news->boot_ms >= machine->boot_ms) {
		machine->boot_ms = internal_min(news->boot_ms, a->now_ms);
		seen_merge_text(&machine->profile, news->profile, rule_is_name(news->profile));
		seen_merge_text(&machine->node, news->node, rule_is_name(news->node));
	}
}

static void seen_keep(struct apply *a, const Pxe__Machine *news)
{
	const Pxe__Machine *old = model_machine_seen(a->model, news->mac.data, news->mac.len);
	Pxe__Machine *machine;
	if (old == NULL) {
		Pxe__Machine fresh = PXE__MACHINE__INIT;
		if (!seen_make_room(a, news))
			return;
		fresh.mac = news->mac;
		machine = msg_copy(&fresh.base);
	} else {
		machine = msg_copy(&old->base);
	}
	seen_merge(a, machine, news);
	mutate_put(a, RECORD_MACHINE, &machine->base);
	once_machine_on_card(a, news->mac);
}

Pxe__Verdict apply_seen(struct apply *a, const Pxe__Seen *seen)
{
	if (seen->n_machines > SEEN_MACHINES_MAX)
		return internal_refuse(a, INVALID, "%zu machines in one report: use at most %d",
			seen->n_machines, SEEN_MACHINES_MAX);
	for (size_t i = 0; i < seen->n_machines; i++) {
		if (seen->machines[i]->mac.len == 0 || seen->machines[i]->mac.len > 16)
			return internal_refuse(a, INVALID,
				"machine %zu of the report has no hardware address", i + 1);
	}
	for (size_t i = 0; i < seen->n_machines; i++)
		seen_keep(a, seen->machines[i]);
	for (size_t i = 0; i < seen->n_read; i++)
		internal_image_was_read(a, seen->read[i]);
	for (size_t i = 0; i < seen->n_waiting && i < WAITING_HOSTS_MAX; i++)
		apply_waiting(a, seen->waiting[i]);
	for (size_t i = 0; i < seen->n_boots && i < ONCE_FINDINGS_MAX; i++)
		apply_finding(a, seen->boots[i]);
	return OK;
}

/* ---- bindings ---- */

static bool seen_is_sound(const Pxe__Identify *sent)
{
	const Pxe__RelayPort *port = sent->port;

	return sent->mac.len > 0 && sent->mac.len <= 16 &&
	       (sent->uuid.len == 0 || sent->uuid.len == 16) && sent->client_id.len <= UINT8_MAX &&
	       (port == NULL ||
		       (port->circuit_id.len <= UINT8_MAX && port->remote_id.len <= UINT8_MAX &&
			       record_is_ip(port->link_ip) &&
			       (port->relay_ip.len == 0 || record_is_ip(port->relay_ip))));
}

Pxe__Verdict apply_seen_identify(struct apply *a, const Pxe__Identify *sent)
{
	struct binding_draft draft;

	if (!seen_is_sound(sent))
		return internal_refuse(a, INVALID, "the identifiers of the request are malformed");
	const Pxe__Machine *old = model_machine_seen(a->model, sent->mac.data, sent->mac.len);
	Pxe__Identify dated = *sent;

	dated.received_ms = internal_min(sent->received_ms, a->now_ms);
	model_bar_identify(a->model, old, &dated, &draft);
	if (!draft.is_changed)
		return OK;
	if (old == NULL && !seen_make_room(a, &draft.machine))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
			"there is no room for the record of another machine: see pxectl machine list");
	draft.machine.last_ms = internal_max(draft.machine.last_ms, dated.received_ms);
	mutate_put(a, RECORD_MACHINE, msg_copy(&draft.machine.base));
	once_machine_on_card(a, sent->mac);
	if (sent->firmware)
		once_machine_on_start(a, model_once_host(a->model, sent->mac, ""), sent->mac);
	return OK;
}

/* ---- installers outside one-time boots ---- */

void apply_seen_usual_claim(struct apply *a, const Pxe__Host *host, const Pxe__BootClaim *claim)
{
	if (claim->mac.len == 0 || claim->mac.len > 16)
		return;
	const Pxe__Machine *old = model_machine_seen(a->model, claim->mac.data, claim->mac.len);
	Pxe__Machine draft = old != NULL ? *old : (Pxe__Machine)PXE__MACHINE__INIT;
	Pxe__UsualClaim usual = model_usual_claim(a->model, host, claim, a->now_ms);

	draft.mac = claim->mac;
	if (old == NULL && !seen_make_room(a, &draft))
		return;
	if (draft.usual_claim != NULL && usual.claimed_ms < draft.usual_claim->claimed_ms)
		return; /* it was delayed */
	draft.usual_claim = &usual;
	draft.last_ms = internal_max(draft.last_ms, usual.claimed_ms);
	mutate_put(a, RECORD_MACHINE, msg_copy(&draft.base));
}

bool apply_seen_usual_result(struct apply *a, const Pxe__Host *host, const Pxe__BootEnd *end)
{
	bool has_ended = false;

	if (end->once_ms != 0 || end->is_waiting ||
		(end->kind != PXE__BOOT_END_KIND__BOOT_END_OK &&
			end->kind != PXE__BOOT_END_KIND__BOOT_END_FAILED))
		return false;
	for (size_t i = 0; i == 0 || i < host->n_mac; i++) {
		const Pxe__Machine *card = model_usual_claimant(a->model, host, i);

		if (card == NULL || end->arrived_ms < card->usual_claim->claimed_ms)
			continue;
		Pxe__Machine draft = *card;

		/* The node's report of this boot may not have arrived yet. */
		if (draft.boot_ms <= draft.usual_claim->claimed_ms) {
			draft.boot_ms = draft.usual_claim->claimed_ms;
			draft.profile = draft.usual_claim->profile;
		}
		draft.usual_claim = NULL;
		mutate_put(a, RECORD_MACHINE, msg_copy(&draft.base));
		has_ended = true;
	}
	return has_ended;
}

#include "store/model/target/target.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/state/internal.h"
#include "store/model/target/boot_disk.h"
#include "store/model/target/disk.h"
#include "store/model/target/last_disk.h"

#include <stdarg.h>
#include <stdio.h>

struct request {
	const struct model *model;
	const Pxe__Once *once;
	const Pxe__Host *host;
	const Pxe__OnceTarget *target;
	const Pxe__BootPermit *permit;
	char *reason;
};

__attribute__((format(printf, 2, 3))) static bool refuse(
	const struct request *request, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(request->reason, ONCE_REASON_BYTES, format, args);
	va_end(args);
	return false;
}

static const Pxe__Machine *card_of(const struct model *model, ProtobufCBinaryData mac)
{
	static const Pxe__Machine unseen = PXE__MACHINE__INIT;
	const Pxe__Machine *card = model_machine_seen(model, mac.data, mac.len);

	return card != NULL ? card : &unseen;
}

/* ---- comparing disks */

static size_t count_present(const struct request *request, const Pxe__Disk *disk)
{
	return disk_count_alike(request->permit->present, request->permit->n_present, disk);
}

/* The link has the WWN or the port. Systems differ in their links, so an unknown one proves nothing. */
static bool has_same_place(const struct request *request, const Pxe__Disk *disk)
{
	const Pxe__Disk *asked = request->permit->disk;
	const Pxe__OnceTarget *target = request->target;

	if (asked->path[0] != '\0' && disk->path[0] != '\0') {
		if (strcmp(asked->path, disk->path) == 0)
			return true;
		/* The tries of one arming run the same system. */
		if (request->once->n_erasures > 0)
			return false;
		for (size_t i = 0; i < target->n_disks; i++)
			if (strcmp(asked->path, target->disks[i]->path) == 0)
				return false;
	}
	return strcmp(asked->name, disk->name) == 0;
}

/* Only their places distinguish disks that look alike, and places shift if one is added or removed. */
static bool is_request_for(const struct request *request, const Pxe__Disk *disk)
{
	const Pxe__BootPermit *permit = request->permit;
	const Pxe__Disk *asked = permit->disk;
	const size_t known =
		disk_count_alike(request->target->disks, request->target->n_disks, asked);
	const size_t present = permit->n_present > 0 && !permit->has_more_disks
				       ? count_present(request, asked)
				       : known;

	if (!disk_is_identified(asked) || !disk_is_identified(disk))
		return strcmp(asked->name, disk->name) == 0;
	if (!disk_looks_like(asked, disk))
		return false;
	if (disk_shares_serial(asked, disk)
			? (known <= 1 && present <= 1) || disk_is_path_to_volume(asked, disk)
			: known == 1 && present == 1)
		return true;
	return (known == 0 || known == present) && has_same_place(request, disk);
}

/* ---- the disk */

/* A known disk may have been resized, or this installer may read another serial number from it. */
static bool may_be_known(
	const struct request *request, const Pxe__Disk *known, const Pxe__Disk *planned)
{
	const Pxe__Disk *asked = request->permit->disk;

	if (planned != NULL && disk_has_id_link(asked) && strcmp(asked->path, known->path) == 0 &&
		strcmp(asked->path, planned->path) != 0)
		return true;
	return disk_looks_like(asked, known) ||
	       (disk_shares_serial(asked, known) &&
		       (planned == NULL || !disk_shares_serial(asked, planned))) ||
	       (planned != NULL && asked->bytes == known->bytes && asked->bytes != planned->bytes &&
		       count_present(request, known) == 0);
}

/* `planned` may be NULL. */
static bool is_new_disk(const struct request *request, const Pxe__Disk *planned)
{
	for (size_t i = 0; i < request->target->n_disks; i++)
		if (may_be_known(request, request->target->disks[i], planned))
			return false;
	return true;
}

/* An inventory is stored with a card. If that card is moved, all disks seem to have been replaced. */
static bool has_moved_since_inspection(const struct request *request)
{
	const Pxe__Machine *card = card_of(request->model, request->permit->mac);

	return card->hardware != NULL && !model_card_is_at_home(card) &&
	       model_binding_of(card).since_ms > card->hardware->reported_ms;
}

/* An installer that lists no disks cannot show that the planned one is absent, so that is assumed. */
static bool is_replacement(const struct request *request, const Pxe__Disk *planned)
{
	const Pxe__BootPermit *permit = request->permit;

	return request->target->n_disks > 0 && is_new_disk(request, planned) &&
	       count_present(request, planned) == 0 && !permit->has_more_disks &&
	       (planned->removable || !permit->disk->removable) &&
	       !has_moved_since_inspection(request);
}

static bool has_former_rule(
	const struct request *request, const struct boot_disk *choice, const Pxe__Disk *planned)
{
	if (request->target->replanned_revision == 0 ||
		once_last_try(request->once).profile_hash != 0 || choice->rule == NULL)
		return false;
	return !boot_disk_may_select(choice->rule, request->permit->disk) &&
	       (planned == NULL || !is_request_for(request, planned));
}

static bool allows_first_disk(const struct request *request, const struct boot_disk *choice)
{
	const Pxe__Disk *planned =
		request->once->planned_disk != NULL ? request->once->planned_disk : choice->disk;
	char text[ONCE_TEXT_DISK_BYTES];

	if (!disk_is_identified(request->permit->disk))
		return true;
	if (choice->last != NULL && !last_disk_admits(choice->last, request->permit,
					    card_of(request->model, request->permit->mac)->uuid))
		return refuse(request,
			"the last installation was on another disk, %.90s: check the disks, set the variable disk to the right serial number, and arm the host again",
			once_text_disk(choice->last->disk, text));
	if (choice->last != NULL && request->target->n_disks == 0 &&
		disk_looks_like(planned, choice->last->disk))
		return true;
	if (has_former_rule(request, choice, planned))
		return refuse(request,
			"the variable disk was changed after this installer had started: arm the host again, and restart the machine");
	if (planned != NULL)
		return is_request_for(request, planned) || is_replacement(request, planned) ||
		       refuse(request,
			       "the plan named another disk, %.120s: check the disks, then inspect and arm the host again",
			       once_text_disk(planned, text));
	return choice->verdict != BOOT_DISK_REFUSED || is_new_disk(request, NULL) ||
	       refuse(request,
		       "the variable disk does not select this disk in the inventory: check the disks, "
		       "then inspect and arm the host again");
}

/* Custom answers may erase several disks, as for a RAID array. A later try may add a disk only after it
 * has requested as many as any earlier try, because only then is the new one not in place of another. */
static bool may_add_disk(const struct request *request)
{
	const Pxe__Once *once = request->once;
	const Pxe__Erasure *last = once->erasures[once->n_erasures - 1];
	size_t count = 1, most = 1;

	for (size_t i = 1; i < once->n_erasures; i++) {
		if (strcmp(once->erasures[i]->boot_id, once->erasures[i - 1]->boot_id) != 0)
			count = 0;
		most = (size_t)internal_max(most, ++count);
	}
	return count == most && last->attempt == once->tries &&
	       strcmp(last->boot_id, request->permit->boot_id) == 0 &&
	       strcmp(last->disk->name, request->permit->disk->name) != 0;
}

static bool allows_disk(const struct request *request)
{
	const Pxe__Once *once = request->once;
	Pxe__Hardware inventory = PXE__HARDWARE__INIT;
	char text[ONCE_TEXT_DISK_BYTES];
	struct boot_disk choice;

	inventory.disks = request->target->disks;
	inventory.n_disks = request->target->n_disks;
	const bool erases_one = boot_disk_of_request(request->model, request->host,
		model_once_profile(request->model, once), request->permit,
		inventory.n_disks > 0 ? &inventory : NULL, &choice);

	if (once->n_erasures == 0)
		return allows_first_disk(request, &choice);
	for (size_t i = 0; i < once->n_erasures; i++)
		if (is_request_for(request, once->erasures[i]->disk))
			return true;
	return (!erases_one && once->planned_disk == NULL && may_add_disk(request)) ||
	       refuse(request,
		       "this installation has erased another disk, %.120s: check the disks, and arm the host again",
		       once_text_erased(once->erasures[0], text));
}

/* ---- the machine */

static bool is_listed(const struct request *request, ProtobufCBinaryData mac)
{
	return internal_has_bytes(request->permit->own_mac, request->permit->n_own_mac, mac);
}

/* Returns a card of the host that is in another machine, which may thus be the host; or NULL. */
static const Pxe__Machine *find_rival(const struct request *request, const Pxe__Machine *card)
{
	for (size_t i = 0; i < request->host->n_mac; i++) {
		const Pxe__Machine *other = card_of(request->model, request->host->mac[i]);

		if (model_uuids_differ(other->uuid, card->uuid) &&
			!is_listed(request, other->mac) &&
			(!model_card_has_left(other, card) || model_card_has_left(card, other)))
			return other;
	}
	return NULL;
}

static bool has_known_disk(const struct request *request)
{
	const Pxe__Disk *asked = request->permit->disk;

	for (size_t i = 0; asked != NULL && i < request->target->n_disks; i++)
		if (disk_shares_serial(asked, request->target->disks[i]) &&
			disk_looks_like(asked, request->target->disks[i]))
			return true;
	return false;
}

/* The card that booted may have been moved, so it counts only if there are no others to compare. */
static bool has_known_cards(const struct request *request)
{
	const Pxe__OnceTarget *target = request->target;
	const Pxe__BootPermit *permit = request->permit;

	if (target->n_cards == 0 || permit->n_own_mac == 0)
		return true;
	for (size_t i = 0; i < target->n_cards; i++)
		if (is_listed(request, target->cards[i]) &&
			(target->n_cards == 1 || permit->n_own_mac == 1 ||
				!internal_same_bytes(target->cards[i], permit->mac)))
			return true;
	return false;
}

static bool allows_machine(const struct request *request)
{
	const Pxe__Machine *card = card_of(request->model, request->permit->mac);
	const bool is_pinned = request->once->n_erasures > 0;
	const ProtobufCBinaryData uuid = !is_pinned && msg_uuid_is_distinct(request->host->uuid)
						 ? request->host->uuid
						 : request->target->uuid;
	const bool has_uuids = msg_uuid_is_distinct(uuid) && msg_uuid_is_distinct(card->uuid);

	if (has_uuids && !model_uuids_differ(uuid, card->uuid))
		return true;
	const Pxe__Machine *rival = find_rival(request, card);

	if (rival != NULL)
		return refuse(request,
			"the host's card %s was seen in another machine: correct the host's --mac or --uuid, "
			"and arm it again",
			TEXT_HWADDR(rival->mac.data, rival->mac.len));
	/* A machine keeps its disks when its board is replaced. */
	if (has_uuids ? !is_pinned && has_known_disk(request)
		      : has_known_disk(request) || has_known_cards(request))
		return true;
	return refuse(request, "host %s was armed for a machine with %s", request->once->host,
		has_uuids
			? "another UUID: if you have replaced its board or recreated the VM, arm it again"
			: "other network cards: if you have replaced them, inspect and arm it again");
}

/* ---- storing and checking */

static void add_inventory(Pxe__OnceTarget *target, const Pxe__Hardware *hardware)
{
	for (size_t i = 0; i < hardware->n_disks; i++)
		ARRAY_PUSH(target->disks, target->n_disks, msg_copy(&hardware->disks[i]->base));
	for (size_t i = 0; i < hardware->n_nics; i++) {
		const ProtobufCBinaryData mac = hardware->nics[i]->mac;

		if (mac.len > 0)
			ARRAY_PUSH(target->cards, target->n_cards, message_data(mac.data, mac.len));
	}
}

/* A card that has since returned to its first machine belongs there. */
static ProtobufCBinaryData uuid_at(const Pxe__Machine *card, uint64_t time_ms)
{
	if (model_binding_of(card).since_ms <= time_ms || model_card_is_at_home(card))
		return card->uuid;
	for (size_t i = card->n_former; i-- > 0;)
		if (card->former[i]->since_ms <= time_ms &&
			msg_uuid_is_distinct(card->former[i]->uuid))
			return card->former[i]->uuid;
	return card->uuid;
}

/* Empty if the cards disagree. A card that the host has got since its last arming may still have the
 * UUID of the machine that it was taken from, and a barred card has that of a machine that it visits. */
static ProtobufCBinaryData common_uuid(
	const struct model *model, const Pxe__Host *host, const Pxe__Once *old, uint64_t chosen_ms)
{
	ProtobufCBinaryData common = {0, NULL};

	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Machine *card = card_of(model, host->mac[i]);
		const ProtobufCBinaryData uuid = uuid_at(card, chosen_ms);
		char reason[MODEL_BAR_BYTES];

		if (model_card_has_moved(card) && model_bars(model, host, card, NULL, reason))
			continue;
		if (model_uuids_differ(uuid, common))
			return (ProtobufCBinaryData){0, NULL};
		if (msg_uuid_is_distinct(uuid) &&
			(old == NULL || internal_has_bytes(old->mac, old->n_mac, host->mac[i])))
			common = uuid;
	}
	return common;
}

bool target_binds_uuid(const struct model *model, const Pxe__Host *host)
{
	return model_host_inventory(model, host) != NULL;
}

Pxe__OnceTarget *target_new(
	const struct model *model, const Pxe__Host *host, const Pxe__Once *old, uint64_t chosen_ms)
{
	const Pxe__Hardware *hardware = model_host_inventory(model, host);
	Pxe__OnceTarget draft = PXE__ONCE_TARGET__INIT;

	if (target_binds_uuid(model, host))
		draft.uuid = common_uuid(model, host, old, chosen_ms);
	Pxe__OnceTarget *target = msg_copy(&draft.base);

	if (hardware != NULL)
		add_inventory(target, hardware);
	return target;
}

Pxe__Once *target_replan(const struct model *model, const Pxe__Once *once, uint64_t revision)
{
	if (!once_is_open(once) || once->target == NULL || once->n_erasures > 0)
		return NULL;
	Pxe__Hardware inventory = PXE__HARDWARE__INIT;
	Pxe__OnceTarget target = *once->target;
	const Pxe__Host *host = model_host(model, once->host);
	const Pxe__Profile *profile = model_once_armed_profile(model, once);
	Pxe__Once draft = *once;
	struct boot_disk disk;

	if (boot_disk_rule_hash(model, host, profile) == target.rule)
		return NULL;
	inventory.disks = target.disks;
	inventory.n_disks = target.n_disks;
	boot_disk_predict_among(
		model, host, profile, target.n_disks > 0 ? &inventory : NULL, &disk);
	const bool is_same = disk.disk != NULL && once->planned_disk != NULL &&
			     msg_equal(&disk.disk->base, &once->planned_disk->base);

	/* An arming of an earlier feature level has no rule to compare. */
	if (target.rule == 0 && (is_same || disk.disk == NULL))
		return NULL;
	target.rule = boot_disk_rule_hash(model, host, profile);
	if (!is_same && (disk.rule_hash != 0 || once->planned_disk != NULL))
		target.replanned_revision = revision;
	draft.target = &target;
	draft.planned_disk = (Pxe__Disk *)(uintptr_t)disk.disk; /* only read */
	return msg_copy(&draft.base);
}

static void pin(const struct request *request, Pxe__Once *next)
{
	const Pxe__BootPermit *permit = request->permit;
	const ProtobufCBinaryData uuid = card_of(request->model, permit->mac)->uuid;
	Pxe__OnceTarget draft = *request->target;

	if (msg_uuid_is_distinct(uuid))
		draft.uuid = uuid;
	draft.cards = permit->own_mac;
	draft.n_cards = permit->n_own_mac;
	if (permit->n_present > 0) {
		draft.disks = permit->present;
		draft.n_disks = (size_t)internal_min(permit->n_present, HARDWARE_PARTS_MAX);
	}
	pxe__once_target__free_unpacked(next->target, NULL);
	next->target = msg_copy(&draft.base);
}

/* Returns the code of the refusal, or NULL. An arming of an earlier level, or of the built-in menu, has
 * stored no target, so it gets the one that an arming would get now. `next` may be NULL. */
static const char *check(const struct model *model, const Pxe__Once *once,
	const Pxe__BootPermit *permit, Pxe__Once *next, char ret_reason[ONCE_REASON_BYTES])
{
	const Pxe__Host *host = model_host(model, once->host);
	Pxe__OnceTarget *late =
		once->target == NULL ? target_new(model, host, once, UINT64_MAX) : NULL;
	const struct request request = {
		model, once, host, late != NULL ? late : once->target, permit, ret_reason};
	const char *code = NULL;

	ret_reason[0] = '\0';
	if (!allows_machine(&request))
		code = CODE_NAME(permit_other_machine);
	else if (permit->disk != NULL && !allows_disk(&request))
		code = CODE_NAME(permit_other_disk);
	else if (next != NULL && once->n_erasures == 0 && next->n_erasures > 0)
		pin(&request, next);
	pxe__once_target__free_unpacked(late, NULL);
	return code;
}

bool target_admits_card(const struct model *model, const Pxe__Once *once, ProtobufCBinaryData mac,
	char ret_reason[ONCE_REASON_BYTES])
{
	Pxe__BootPermit permit = PXE__BOOT_PERMIT__INIT;

	permit.mac = mac;
	return mac.len == 0 || check(model, once, &permit, NULL, ret_reason) == NULL;
}

bool target_may_return(const struct model *model, const Pxe__Once *once, ProtobufCBinaryData mac)
{
	const Pxe__BootPermit permit = PXE__BOOT_PERMIT__INIT;
	const struct request request = {
		.model = model, .host = model_host(model, once->host), .permit = &permit};

	return once->n_erasures > 0 || find_rival(&request, card_of(model, mac)) != NULL;
}

void target_check_permit(const struct model *model, const Pxe__Once *once,
	const Pxe__BootPermit *permit, struct once_outcome *outcome)
{
	struct once_outcome refusal = {.verdict = DENIED};

	refusal.code = check(model, once, permit, outcome->next, refusal.reason);
	if (refusal.code == NULL)
		return;
	pxe__once__free_unpacked(outcome->next, NULL);
	*outcome = refusal;
}

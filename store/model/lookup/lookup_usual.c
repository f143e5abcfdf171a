#include "store/model/lookup/lookup_usual.h"

#include "proto/base/text.h"
#include "proto/rule/machine/match.h"
#include "proto/rule/machine/match_facts.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/menu.h"
#include "proto/rule/profile/nbp.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/state/internal.h"

#include <stdio.h>

#define MENUS_MAX 64 /* that are followed from one profile */
#define PORTS_MAX 33 /* a UUID that more cards have sent is a placeholder */

/* ---- what a machine is offered */

/* Lists the profile and those that its menus lead to, as far as `is_listed` accepts them. */
static size_t list_menus(const struct model *model, const char *name,
	bool (*is_listed)(const Pxe__Profile *profile), const Pxe__Profile *ret_menus[MENUS_MAX])
{
	ret_menus[0] = model_profile(model, name);
	size_t count = ret_menus[0] != NULL && is_listed(ret_menus[0]);

	for (size_t i = 0; i < count; i++) {
		const Pxe__PxeMenu *menu = ret_menus[i]->menu;

		for (size_t k = 0; menu != NULL && k < menu->n_items && count < MENUS_MAX; k++) {
			const Pxe__Profile *item = model_profile(model, menu->items[k]->profile);
			bool is_new = item != NULL && is_listed(item);

			for (size_t j = 0; is_new && j < count; j++)
				is_new = ret_menus[j] != item;
			if (is_new)
				ret_menus[count++] = item;
		}
	}
	return count;
}

static bool has_menu(const Pxe__Profile *profile)
{
	return profile->menu != NULL;
}

/* Is `wanted` that profile, or reached through its menus? The built-in menu has every profile. */
static bool leads_to(const struct model *model, const char *name, const char *wanted)
{
	const Pxe__Profile *menus[MENUS_MAX];
	const size_t count = list_menus(model, name, has_menu, menus);

	for (size_t i = 0; i < count; i++)
		if (menu_has_profile(menus[i]->menu, wanted) ||
			menu_has_profile(menus[i]->menu, "menu"))
			return true;
	return strcmp(name, wanted) == 0 || (menus[0] == NULL && strcmp(name, "menu") == 0);
}

static bool offers_others(const Pxe__Profile *profile)
{
	return has_menu(profile) || installer_is_chained_by(profile);
}

static bool is_item_of_any_menu(const struct model *model, const char *wanted)
{
	const Pxe__Profile *profile;

	for (size_t i = 0; (profile = internal_at(model, RECORD_PROFILE, i)) != NULL; i++)
		if (menu_has_profile(profile->menu, wanted))
			return true;
	return false;
}

/* As leads_to(), but the last step is the site's own menu, script or boot loader. */
static bool site_leads_to(const struct model *model, const char *name, const char *wanted)
{
	const Pxe__Profile *menus[MENUS_MAX];
	const size_t count = list_menus(model, name, offers_others, menus);

	for (size_t i = 0; i < count; i++)
		if (!has_menu(menus[i]) && strcmp(menus[i]->name, wanted) != 0)
			return true;
	return leads_to(model, name, wanted) && strcmp(name, wanted) != 0 &&
	       is_item_of_any_menu(model, wanted);
}

/* "": it has none. */
static const char *usual_of(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, ProtobufCBinaryData ip)
{
	const struct model_level *level;
	struct model_levels levels;
	const Pxe__ClientInfo who = model_resolve_request(model, host, mac, ip, &levels).who;
	const char *name = model_profile_of_levels(
		&levels, who.has_arch ? (uint16_t)who.arch : UINT16_MAX, &level);

	return levels.ignore ? "none" : name != NULL ? name : "";
}

/* Does a group that only DHCP can match offer the profile? The rest of its match must hold. */
static bool may_come_from_dhcp(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, ProtobufCBinaryData ip, const char *wanted,
	bool (*leads)(const struct model *model, const char *name, const char *wanted))
{
	const Pxe__Group *group;

	if (host != NULL && (host->profile[0] != '\0' || host->ignore))
		return false;
	const struct resolved card = model_resolve_request(model, host, mac, ip, NULL);

	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++) {
		if (match_facts_are_stored(group->match))
			continue;
		Pxe__Match rest = *group->match;

		rest.n_user_class = rest.n_client_id = 0;
		if (!match_holds(&rest, card.subnet != NULL ? card.subnet->name : NULL, &card.who,
			    card.machine, host != NULL))
			continue;
		for (size_t k = 0; k <= group->n_profiles; k++)
			if (leads(model, k == 0 ? group->profile : group->profiles[k - 1]->profile,
				    wanted))
				return true;
	}
	return false;
}

bool model_usual_site_offers(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, ProtobufCBinaryData ip, const char *usual, const char *wanted)
{
	return site_leads_to(model, usual, wanted) ||
	       may_come_from_dhcp(model, host, mac, ip, wanted, site_leads_to);
}

Pxe__UsualClaim model_usual_claim(const struct model *model, const Pxe__Host *host,
	const Pxe__BootClaim *claim, uint64_t now_ms)
{
	Pxe__UsualClaim load = PXE__USUAL_CLAIM__INIT;

	load.profile = claim->usual_profile;
	load.ip = record_is_ip(claim->ip) ? claim->ip : load.ip;
	load.claimed_ms =
		claim->requested_ms != 0 ? internal_min(claim->requested_ms, now_ms) : now_ms;
	load.usual_profile = (char *)(uintptr_t)usual_of(model, host, claim->mac, load.ip);
	load.by_name =
		!leads_to(model, load.usual_profile, load.profile) &&
		!may_come_from_dhcp(model, host, claim->mac, load.ip, load.profile, leads_to);
	return load;
}

/* ---- what it has loaded */

static bool is_newest_load(const Pxe__Machine *machine, const Pxe__UsualClaim *claim)
{
	return machine->boot_ms <= claim->claimed_ms ||
	       strcmp(machine->profile, claim->profile) == 0;
}

const Pxe__Machine *model_usual_claimant(
	const struct model *model, const Pxe__Host *host, size_t index)
{
	const Pxe__Machine *card =
		host->n_mac == 0
			? model_machine_bound_to(model, host)
			: model_machine_seen(model, host->mac[index].data, host->mac[index].len);

	return card != NULL && card->usual_claim != NULL ? card : NULL;
}

const char *model_usual_writer(const struct model *model, const Pxe__Host *host, uint64_t now_ms)
{
	const uint64_t tried_ms = once_last_try(model_once(model, host->name)).claimed_ms;

	for (size_t i = 0; i == 0 || i < host->n_mac; i++) {
		const Pxe__Machine *card = model_usual_claimant(model, host, i);

		if (card == NULL || card->usual_claim->permit == PXE__TOGGLE__TOGGLE_NO)
			continue;
		const Pxe__UsualClaim *claim = card->usual_claim;
		const struct once_load load = model_once_load(
			model, host, claim->profile, model_profile(model, claim->profile), NULL);

		if (claim->claimed_ms > tried_ms && is_newest_load(card, claim) &&
			now_ms < internal_after(claim->claimed_ms, load.time_limit_ms))
			return claim->profile;
	}
	return NULL;
}

/* A profile that is only guessed to erase needs no claim, and earlier feature levels stored none. The
 * machine's last boot shows those, but not what was offered then: `usual_profile` is NULL. */
static Pxe__UsualClaim load_of(const Pxe__Machine *machine, const Pxe__BootPermit *permit)
{
	const Pxe__UsualClaim *claim = machine != NULL ? machine->usual_claim : NULL;
	Pxe__UsualClaim load = PXE__USUAL_CLAIM__INIT;

	if (claim != NULL && is_newest_load(machine, claim))
		return *claim;
	load.ip = permit->ip;
	load.usual_profile = NULL;
	if (machine != NULL) {
		load.profile = machine->profile;
		load.claimed_ms = machine->boot_ms;
	}
	return load;
}

/* Without DHCP, hosts and groups, the nodes do not ask a boot loader for its MAC address. */
static bool loads_anonymously(const struct model *model, ProtobufCBinaryData ip)
{
	return !model_tells_machines_apart(model) &&
	       model_dhcp_mode(model, model_subnet_of(model, msg_ip_get(ip))) ==
		       PXE__DHCP_MODE__DHCP_OFF;
}

/* Can the machine have started `wanted` without a record? The nodes do not see other servers. They
 * attribute a profile's own boot loader only by a lease, and not to an item of the ROM's menu. */
static bool loads_unseen(
	const struct model *model, ProtobufCBinaryData ip, const char *usual, const char *wanted)
{
	const Pxe__Profile *profile = model_profile(model, wanted);
	const bool has_lease = model_dhcp_mode(model, model_subnet_of(model, msg_ip_get(ip))) ==
			       PXE__DHCP_MODE__DHCP_ON;

	if (profile == NULL || model_profile(model, usual) == NULL ||
		!leads_to(model, usual, wanted))
		return false;
	return !nbp_allows_once(profile) || (profile->n_loaders > 0 && profile->kernel[0] == '\0' &&
						    (!has_lease || strcmp(usual, wanted) != 0));
}

/* An installer may use another card than the firmware did, so the newest boot of any card counts
 * unless its own card has loaded it. */
static ProtobufCBinaryData find_load(const struct model *model, const Pxe__Host *host,
	const Pxe__BootPermit *permit, Pxe__UsualClaim *ret_load)
{
	const size_t count = permit->n_own_mac + (host != NULL ? host->n_mac : 0);
	ProtobufCBinaryData card = permit->mac;
	const char *usual = usual_of(model, host, card, permit->ip);
	const char *named = permit->profile[0] != '\0' ? permit->profile : usual;

	*ret_load = load_of(NULL, permit);
	if (rule_is_name(named) && loads_unseen(model, permit->ip, usual, named)) {
		ret_load->profile = (char *)(uintptr_t)named;
		return card;
	}
	*ret_load = load_of(model_machine_seen(model, card.data, card.len), permit);
	if (ret_load->profile[0] != '\0' && leads_to(model, ret_load->profile, permit->profile))
		return card;
	for (size_t i = 0; i < count; i++) {
		const ProtobufCBinaryData mac = i < permit->n_own_mac
							? permit->own_mac[i]
							: host->mac[i - permit->n_own_mac];
		const Pxe__UsualClaim load = load_of(
			mac.len > 0 ? model_machine_seen(model, mac.data, mac.len) : NULL, permit);

		if (load.claimed_ms > ret_load->claimed_ms) {
			*ret_load = load;
			card = mac;
		}
	}
	if (ret_load->profile[0] == '\0' && loads_anonymously(model, permit->ip))
		ret_load->profile = (char *)(uintptr_t)usual;
	return card;
}

/* The cluster cannot read answers on another server. An installer that names the profile in its
 * request shows that the profile erases. */
static bool is_installer(const struct model *model, const Pxe__Host *host,
	const Pxe__BootPermit *permit, const char *wanted)
{
	const Pxe__Erases erases =
		model_once_erases(model, host, wanted, model_profile(model, wanted));

	return erases == ERASES(YES) || (erases == ERASES(UNKNOWN) && permit->profile[0] != '\0');
}

static bool is_still_offered(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData card, const Pxe__UsualClaim *load, const char *usual,
	const char *wanted)
{
	if (leads_to(model, usual, wanted))
		return true;
	return (load->usual_profile == NULL || strcmp(usual, load->usual_profile) == 0) &&
	       (load->by_name || may_come_from_dhcp(model, host, card, load->ip, wanted, leads_to));
}

/* ---- whether it is unknown */

/* If the installer lists no cards, those that have sent the same UUID stand in for them. */
static size_t list_cards(const struct model *model, const Pxe__BootPermit *permit,
	ProtobufCBinaryData ret_cards[MODEL_OWN_MACS_MAX])
{
	const Pxe__Machine *own = model_machine_seen(model, permit->mac.data, permit->mac.len),
			   *other;
	size_t count = 0, cursor = 0;

	for (; count < permit->n_own_mac && count < MODEL_OWN_MACS_MAX; count++)
		ret_cards[count] = permit->own_mac[count];
	if (count > 0 || own == NULL || !msg_uuid_is_distinct(own->uuid))
		return count;
	while (count <= PORTS_MAX &&
		(other = machine_map_next_of_uuid(model, own->uuid.data, &cursor)) != NULL)
		ret_cards[count++] = other->mac;
	return count <= PORTS_MAX ? count : 0;
}

/* A host that has a card of this machine and would boot something other than `usual`; NULL: none. */
static const Pxe__Host *find_spared_host(const struct model *model, const Pxe__BootPermit *permit,
	ProtobufCBinaryData ip, const char *usual)
{
	ProtobufCBinaryData cards[MODEL_OWN_MACS_MAX];
	const size_t count = list_cards(model, permit, cards);
	const ProtobufCBinaryData *found = NULL;

	for (size_t i = 0; i < count; i++) {
		const Pxe__Host *owner = model_once_host(model, cards[i], "");

		if (owner != NULL && machine_map_precedes(model, cards[i], found) &&
			(once_is_open(model_once(model, owner->name)) ||
				strcmp(usual_of(model, owner, cards[i], ip), usual) != 0))
			found = &cards[i];
	}
	return found != NULL ? model_once_host(model, *found, "") : NULL;
}

const char *model_usual_installer(const struct model *model, const Pxe__Host *host,
	const Pxe__BootPermit *permit, char ret_reason[MODEL_BAR_BYTES])
{
	Pxe__UsualClaim load;
	const ProtobufCBinaryData card = find_load(model, host, permit, &load);
	const char *wanted = permit->profile[0] != '\0' ? permit->profile : load.profile;
	const char *usual = usual_of(model, host, card, load.ip);
	const Pxe__Profile *profile = rule_is_name(wanted) ? model_profile(model, wanted) : NULL;
	const Pxe__Host *spared = NULL;

	if (!rule_is_name(wanted) || !leads_to(model, load.profile, wanted))
		snprintf(ret_reason, MODEL_BAR_BYTES,
			"this machine has not loaded this installer from the cluster: to install, "
			"run pxectl boot once and restart the machine");
	else if (!is_installer(model, host, permit, wanted))
		snprintf(ret_reason, MODEL_BAR_BYTES,
			"this machine has loaded profile %.63s, which is not known to erase a disk: use "
			"pxectl boot once, or give the profile --erases yes",
			wanted);
	else if (!is_still_offered(model, host, card, &load, usual, wanted))
		snprintf(ret_reason, MODEL_BAR_BYTES,
			"this machine is no longer offered profile %.63s: to install, run pxectl boot "
			"once and restart the machine",
			wanted);
	else if (state_level_is(model, STATE_LEVEL_EVERY_BOOT) && profile != NULL &&
		 installer_may_need_arming(profile) &&
		 !model_usual_site_offers(model, host, card, load.ip, usual, wanted))
		snprintf(ret_reason, MODEL_BAR_BYTES,
			"this machine is not armed, and profile %.63s lacks --every-boot: to install, run "
			"pxectl boot once and restart the machine",
			wanted);
	else if (host == NULL && (spared = find_spared_host(model, permit, load.ip, usual)) != NULL)
		snprintf(ret_reason, MODEL_BAR_BYTES,
			"this machine has %s of host %.63s, so it is not installed as an unknown one: "
			"declare %.47s with --mac, and use pxectl boot once",
			permit->n_own_mac > 0 ? "a card" : "the UUID", spared->name,
			TEXT_HWADDR(permit->mac.data, permit->mac.len));
	else
		return wanted;
	return NULL;
}

/* ---- resets */

bool model_usual_is_disk(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac)
{
	const char *name = usual_of(model, host, mac, (ProtobufCBinaryData){0, NULL});
	const Pxe__Profile *profile = model_profile(model, name);
	const Pxe__Machine *card = model_machine_seen(model, mac.data, mac.len);

	/* Its boot loader has loaded an installer despite this profile, and may still be requesting addresses. */
	if (card != NULL && card->usual_claim != NULL &&
		strcmp(card->usual_claim->usual_profile, name) == 0)
		return false;
	return profile != NULL ? profile->local : strcmp(name, "menu") != 0;
}

bool model_may_be_writing(const struct model *model, const char *host, uint64_t now_ms)
{
	const Pxe__Once *once = model_once(model, host);
	const Pxe__Host *declared = model_host(model, host);

	if (declared == NULL)
		return false;
	if (model_usual_writer(model, declared, now_ms) != NULL)
		return true;
	if (!once_may_be_writing(once, now_ms))
		return false;
	const Pxe__OnceTry last = once_last_try(once);
	const Pxe__Machine *machine =
		last.mac.len > 0 ? model_machine_seen(model, last.mac.data, last.mac.len) : NULL;

	/* A machine that has booted another profile since then has left its installer. */
	return once_is_under_way(once) || machine == NULL || machine->boot_ms <= last.claimed_ms ||
	       strcmp(machine->profile, last.profile) == 0;
}

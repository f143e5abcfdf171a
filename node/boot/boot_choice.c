#include "node/boot/boot_choice.h"

#include "node/boot/boot_erases.h"
#include "proto/base/array.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/once.h"
#include "proto/rule/profile/menu.h"
#include "proto/rule/profile/nbp.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_once.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

const char *boot_arch_name(uint16_t arch, char buffer[32])
{
	const char *name = dhcp4_arch_name(arch == UINT16_MAX ? DHCP4_ARCH_BIOS : arch);
	size_t bytes;

	if (name == NULL) {
		snprintf(buffer, 32, "%u", arch);
		return buffer;
	}
	bytes = strlen(name);
	if (bytes > 5 && bytes < 32 && strcmp(name + bytes - 5, "-http") == 0) {
		memcpy(buffer, name, bytes - 5);
		buffer[bytes - 5] = '\0';
		return buffer;
	}
	return name;
}

/* A ROM that does not say what it is is a BIOS. */
static uint16_t arch_of(const struct boot_client *client)
{
	return client->arch == UINT16_MAX && client->is_pxe && !client->is_ipxe ? DHCP4_ARCH_BIOS
										: client->arch;
}

static void choose_by_levels(const struct model_levels *levels, const struct boot_client *client,
	struct boot_choice *choice)
{
	const struct model_level *level;

	choice->profile_name = model_profile_of_levels(levels, arch_of(client), &level);
	if (level != NULL) {
		snprintf(choice->profile_from, sizeof choice->profile_from, "%s%s%.63s",
			level->kind, level->name[0] != '\0' ? " " : "", level->name);
		choice->origin = strcmp(level->kind, "host") == 0    ? BOOT_ORIGIN_HOST
				 : strcmp(level->kind, "group") == 0 ? BOOT_ORIGIN_GROUP
								     : BOOT_ORIGIN_OTHER;
	}
}

/* An installer that asks for no permit is stopped by the lack of its answers. */
static bool withholds_answers(const Pxe__Once *once)
{
	return once_ended_unused(once) || (once_is_withdrawn(once) && once->n_erasures == 0);
}

/* The system that asks is the one that the ended one-shot boot has started: an installer asks for
 * an address, which ends that boot, before it fetches its answers. */
static bool once_goes_on_in_system(const Pxe__Once *once, const struct boot_client *client)
{
	if (!client->is_system || once_is_open(once) || withholds_answers(once))
		return false;
	return client->last_boot_ms <= once->claimed_ms ||
	       strcmp(client->last_profile, once_loaded_profile(once)) == 0;
}

/* If the pinned profile of an open boot cannot be read, the current one must not take its place. */
static const Pxe__Profile *profile_of_once(const struct boot_source *source, const Pxe__Once *once)
{
	if (once->rollout != 0 && source->rollout_profile != NULL) {
		const Pxe__RolloutProfile *pinned =
			source->rollout_profile(source->records_ctx, once->rollout);

		if (pinned == NULL && once_is_open(once))
			return NULL;
		if (pinned != NULL && pinned->profile != NULL)
			return pinned->profile;
	}
	return source->profile(source->ctx, once->profile);
}

/* Other machines may match the host by a UUID, a client identifier or a circuit [P10]. */
static bool is_for_other_machine(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice)
{
	ProtobufCBinaryData mac = {client->mac_bytes, (uint8_t *)(uintptr_t)client->mac};

	return !model_once_admits_mac(choice->once, choice->host, mac) &&
	       boot_erases_is_offered(source, client, profile_of_once(source, choice->once));
}

/* The built-in menu requests the chosen item by name. */
static const char *profile_of_boot(const struct boot_client *client, const Pxe__Once *once)
{
	if (client->goes_on)
		return once_loaded_profile(once);
	return strcmp(once->profile, "menu") == 0 && boot_is_set(client->profile) &&
			       once_is_of_boot(once, client->boot, client->now_ms)
		       ? client->profile
		       : once->profile;
}

/* The host's one-shot boot, if this boot gets it. */
static void choose_once(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice)
{
	if (choice->host == NULL || source->once == NULL)
		return;
	choice->once = source->once(source->records_ctx, choice->host->name);
	if (choice->once == NULL || client->without_once ||
		is_for_other_machine(source, client, choice))
		return;
	if ((client->goes_on && once_is_under_way(choice->once)) ||
		once_goes_on_in_system(choice->once, client)) {
		choice->is_once = true;
	} else {
		choice->wants_claim = once_wants_claim(choice->once, client->boot, client->now_ms);
		choice->is_once = once_applies(choice->once, client->boot, client->now_ms);
	}
	if (choice->is_once) {
		choice->profile_name = profile_of_boot(client, choice->once);
		snprintf(choice->profile_from, sizeof choice->profile_from, "once");
	}
}

static bool profile_is_empty(const Pxe__Profile *profile)
{
	return !profile->local && !boot_profile_has_script(profile) && profile->n_loaders == 0 &&
	       profile->menu == NULL && !boot_is_set(profile->grub_script) &&
	       !boot_is_set(profile->pxelinux_script) && !nbp_names_server(profile);
}

static void choose_builtin(struct boot_choice *choice)
{
	static const struct {
		const char *name;
		enum boot_builtin builtin;
	} table[] = {
		{"local", BOOT_BUILTIN_LOCAL},
		{"menu", BOOT_BUILTIN_MENU},
		{"wait", BOOT_BUILTIN_WAIT},
	};

	for (size_t i = 0; i < ARRAY_COUNT(table); i++) {
		if (strcmp(choice->profile_name, table[i].name) == 0) {
			choice->builtin = table[i].builtin;
			choice->local = choice->builtin == BOOT_BUILTIN_LOCAL;
			return;
		}
	}
	if (strcmp(choice->profile_name, "none") == 0) {
		choice->cause = PXE__BOOT_CAUSE__BOOT_CAUSE_IGNORED;
		diag_set(&choice->problem, CODE(boot_ignored),
			"profile 'none' (from %.90s) disables network boot", choice->profile_from);
	} else {
		diag_set(&choice->problem, CODE(profile_missing),
			"profile %.63s (from %.90s) does not exist", choice->profile_name,
			choice->profile_from);
	}
}

static void choose_profile(const struct boot_source *source, struct boot_choice *choice)
{
	choice->builtin = BOOT_BUILTIN_NOT;
	choice->local = false;
	choice->image = "";
	choice->profile =
		choice->is_once && strcmp(choice->profile_name, choice->once->profile) == 0
			? profile_of_once(source, choice->once)
			: source->profile(source->ctx, choice->profile_name);
	if (choice->profile == NULL) {
		choose_builtin(choice);
		return;
	}
	choice->local = choice->profile->local;
	choice->image = choice->profile->image;
	if (profile_is_empty(choice->profile)) {
		diag_set(&choice->problem, CODE(profile_empty, choice->profile_name),
			"profile %.63s has no kernel, script or boot loader", choice->profile_name);
	}
}

static void tell_no_profile(struct boot_choice *choice)
{
	choice->cause = PXE__BOOT_CAUSE__BOOT_CAUSE_NO_PROFILE;
	if (choice->host != NULL) {
		diag_set(&choice->problem, CODE(profile_unset, choice->host->name),
			"host %.63s has no boot profile, and neither has its subnet or the "
			"cluster",
			choice->host->name);
	} else {
		diag_set(&choice->problem, CODE(profile_unset__unknown),
			"unknown machine, and neither its subnet nor the cluster has a boot "
			"profile");
	}
}

/* The profile was changed after the boot was armed. That boot would never be claimed, and so would
 * repeat for ever. */
static void check_once_profile(struct boot_choice *choice)
{
	if (choice->is_once && choice->profile != NULL && !nbp_allows_once(choice->profile) &&
		!nbp_allows_once_by_script(choice->profile)) {
		diag_set(&choice->problem, CODE(once_unsupported),
			"profile %.63s uses another server, so a one-time "
			"boot cannot use it: pxectl boot cancel %.63s",
			choice->profile_name, choice->host->name);
	}
}

/* Earlier feature levels do not record the item of the built-in menu, so neither a lock nor a cancel
 * would know that it erases. */
static void check_unrecorded_item(const struct boot_source *source,
	const struct boot_client *client, struct boot_choice *choice)
{
	if (choice->is_once && choice->once->last_try == NULL &&
		strcmp(choice->profile_name, choice->once->profile) != 0 &&
		boot_erases_is_offered(source, client, choice->profile)) {
		diag_set(&choice->problem, CODE(erasure_withheld),
			"profile %.63s erases a disk, so a one-time menu cannot start it before "
			"pxectl cluster upgrade: arm the host with that profile",
			choice->profile_name);
	}
}

/* A BIOS gets no boot file for a unified kernel image, so it does not use up a one-time boot. */
static void check_uki(const struct boot_client *client, struct boot_choice *choice)
{
	const Pxe__Profile *profile = choice->profile;

	if (profile != NULL && profile->uki && client->is_pxe && client->arch == DHCP4_ARCH_BIOS &&
		!choice->local && profile->menu == NULL && profile->n_loaders == 0 &&
		!boot_is_set(profile->script) && !boot_is_set(profile->pxelinux_script)) {
		diag_set(&choice->problem, CODE(firmware_unsupported),
			"profile %.63s has a unified kernel image, which requires UEFI: switch the "
			"machine from BIOS to UEFI boot",
			choice->profile_name);
	}
}

/* The built-in menu requests its items by name, so that proves no choice from the site's own menu. A
 * check of the configuration names a profile whether or not the host is armed. */
static void check_arming(const struct boot_source *source, const struct boot_client *client,
	const struct model_levels *levels, struct boot_choice *choice)
{
	const struct model_level *level;

	if (choice->is_once || (boot_is_set(client->profile) && !client->profile_is_chosen) ||
		!boot_erases_needs_arming(source, levels, choice->profile))
		return;
	const char *usual = model_profile_of_levels(levels, arch_of(client), &level);

	usual = usual == NULL || (strcmp(usual, "menu") == 0 && !client->goes_on) ? "" : usual;
	if (choice->origin != BOOT_ORIGIN_MENU || !source->site_offers(source->ctx, choice->host,
							  client, usual, choice->profile_name))
		choice->needs_arming = choice->is_held = choice->bars_erasure = true;
}

static void check_erasure(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice)
{
	choice->erases = choice->profile != NULL && erases_for_certain(choice->profile);
	if (client->goes_on || !boot_erases_is_barred(source, client, choice, choice->profile))
		return;
	choice->cause = PXE__BOOT_CAUSE__BOOT_CAUSE_ERASURE_BARRED;
	if (!choice->is_locked && choice->bar[0] != '\0') {
		diag_set(&choice->problem, CODE(barred), BOOT_BARRED "%s", choice->bar);
		return;
	}
	choice->expects_disk = choice->is_locked || choice->is_held;
	if (choice->needs_arming && !choice->is_locked) {
		diag_set(&choice->problem, CODE(installer_needs_arming),
			"profile %.63s erases a disk, but the machine is not armed, so it boots from its "
			"local disk",
			choice->profile_name);
		return;
	}
	diag_set(&choice->problem, CODE(erasure_withheld),
		"profile %.63s erases a disk, but %s, so the machine boots from its local disk",
		choice->profile_name,
		choice->is_locked ? "the host or one of its groups is locked (--locked)"
		: choice->is_held ? "the cluster has the setting hold-installers"
				  : "the cluster has no quorum");
}

/* A boot that has claimed its profile goes on with the version that it began with. */
static void choose_once_image(struct boot_choice *choice)
{
	if (choice->is_once && !choice->wants_claim && boot_is_set(choice->once->image) &&
		strcmp(choice->profile_name, once_loaded_profile(choice->once)) == 0 &&
		once_is_under_way(choice->once))
		choice->image = choice->once->image;
}

/* Is the machine's last profile an installer whose one-time boot was withdrawn, rather than a choice
 * from its menu? Such a choice would have removed Once.last_try. */
static bool recalls_withdrawn_boot(
	const struct boot_source *source, const struct boot_client *client, const Pxe__Once *once)
{
	return once_may_run(once) && withholds_answers(once) &&
	       strcmp(client->last_profile, once_loaded_profile(once)) == 0 &&
	       boot_erases_is_offered(source, client,
		       strcmp(client->last_profile, once->profile) == 0
			       ? profile_of_once(source, once)
			       : source->profile(source->ctx, client->last_profile));
}

/* If a stored one-time boot has no try, only the machine's record has the item of its menu. */
static bool follows_unrecorded_menu(const struct boot_source *source, const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(SUCCEEDED) && once->last_try == NULL &&
	       once_may_run(once) &&
	       (strcmp(once->profile, "menu") == 0 ||
		       boot_profile_has_menu(profile_of_once(source, once)));
}

static void choose_recalled(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice)
{
	if (!client->recalls_menu || client->has_item || !boot_is_set(client->last_profile) ||
		(choice->builtin != BOOT_BUILTIN_MENU && !boot_profile_has_menu(choice->profile) &&
			!(choice->local && follows_unrecorded_menu(source, choice->once))))
		return;
	if (recalls_withdrawn_boot(source, client, choice->once))
		return;
	choice->profile_name = client->last_profile;
	snprintf(choice->profile_from, sizeof choice->profile_from, "menu");
	choice->origin = BOOT_ORIGIN_MENU;
	choose_profile(source, choice);
}

static void choose_who(const struct boot_source *source, const struct boot_client *client,
	const struct model_levels *levels, struct boot_choice *choice)
{
	choice->settings = source->settings != NULL ? source->settings(source->ctx) : NULL;
	choice->subnet = boot_levels_subnet_of(source, client);
	choice->host = levels->host;
	choice->host_by = levels->host_by;
	/* Where DHCP tells clients apart by their identifiers, the firmware's need not be declared. */
	if (choice->host == NULL &&
		(choice->host = boot_levels_host_of_mac(source, client)) != NULL)
		choice->host_by = MODEL_HOST_BY_MAC;
}

/* A barred machine leaves its one-time boot armed, for the machine that was meant. */
static void choose_bar(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice)
{
	const Pxe__Once *once = choice->is_once || choice->wants_claim ? choice->once : NULL;

	if (client->bar != NULL)
		snprintf(choice->bar, sizeof choice->bar, "%s", client->bar);
	else if (source->bars == NULL ||
		 !source->bars(source->ctx, choice->host, client->machine, once, choice->bar))
		return;
	choice->bars_erasure = true;
	if (once == NULL || client->goes_on ||
		!boot_erases_is_offered(source, client, profile_of_once(source, once)))
		return;
	choice->is_once = choice->wants_claim = false;
	choice->cause = PXE__BOOT_CAUSE__BOOT_CAUSE_ERASURE_BARRED;
	diag_set(&choice->problem, CODE(barred), BOOT_BARRED "%s", choice->bar);
}

/* A URL names the built-in profile wait for a group that only DHCP may be able to match. It yields to
 * the host's own profile, which is the approval, and to a scope that makes the machine wait anyway. */
static bool follows_url(const struct boot_source *source, const struct boot_client *client,
	const struct model_levels *levels)
{
	const struct model_level *level;

	if (strcmp(client->profile, "wait") != 0 || source->profile(source->ctx, "wait") != NULL)
		return boot_is_set(client->profile);
	const char *usual = model_profile_of_levels(levels, arch_of(client), &level);

	return level == NULL || (strcmp(level->kind, "host") != 0 && strcmp(usual, "wait") != 0);
}

void boot_choose(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *ret_choice)
{
	struct model_levels room;
	const struct model_levels *levels;

	assert(source != NULL && client != NULL && ret_choice != NULL);
	assert(client->mac_bytes <= sizeof client->mac);
	memset(ret_choice, 0, sizeof *ret_choice);
	ret_choice->image = "";
	levels = boot_levels(source, client, &room);
	choose_who(source, client, levels, ret_choice);
	if (ret_choice->host != NULL && ret_choice->host->ignore) {
		diag_set(&ret_choice->problem, CODE(boot_ignored),
			"host %.63s is set to be ignored", ret_choice->host->name);
		return;
	}
	ret_choice->is_locked = levels->locked;
	choose_once(source, client, ret_choice);
	ret_choice->is_held = ret_choice->settings != NULL &&
			      ret_choice->settings->hold_installers && !ret_choice->is_once &&
			      !ret_choice->wants_claim;
	ret_choice->bars_erasure = levels->locked || client->without_erasure || ret_choice->is_held;
	choose_bar(source, client, ret_choice);
	if (ret_choice->problem.text[0] != '\0')
		return;
	if (!ret_choice->is_once && follows_url(source, client, levels)) {
		ret_choice->profile_name = client->profile;
		snprintf(ret_choice->profile_from, sizeof ret_choice->profile_from, "%s",
			client->profile_is_chosen ? "menu or group" : "configuration");
		ret_choice->origin =
			client->profile_is_chosen ? BOOT_ORIGIN_MENU : BOOT_ORIGIN_OTHER;
	} else if (!ret_choice->is_once) {
		choose_by_levels(levels, client, ret_choice);
	}
	if (ret_choice->profile_name == NULL) {
		tell_no_profile(ret_choice);
		return;
	}
	choose_profile(source, ret_choice);
	check_once_profile(ret_choice);
	check_unrecorded_item(source, client, ret_choice);
	choose_once_image(ret_choice);
	choose_recalled(source, client, ret_choice);
	check_uki(client, ret_choice);
	check_arming(source, client, levels, ret_choice);
	check_erasure(source, client, ret_choice);
}

static void choose_item(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice, const Pxe__PxeItem *item)
{
	if (!boot_is_set(item->profile)) {
		choice->cause = PXE__BOOT_CAUSE__BOOT_CAUSE_HANDED_OVER;
		diag_set(&choice->problem, CODE(boot_elsewhere),
			"menu item '%.64s' belongs to another boot server", item->text);
		return;
	}
	choice->profile_name = item->profile;
	snprintf(
		choice->profile_from, sizeof choice->profile_from, "menu item '%.64s'", item->text);
	choice->origin = BOOT_ORIGIN_MENU;
	choose_profile(source, choice);
	check_once_profile(choice);
	check_uki(client, choice);
	check_erasure(source, client, choice);
}

bool boot_profile_has_menu(const Pxe__Profile *profile)
{
	return profile != NULL && profile->menu != NULL && profile->menu->timeout_s > 0 &&
	       profile->menu->n_items > 1;
}

void boot_choose_of_menu(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice)
{
	const Pxe__PxeMenu *menu = choice->profile != NULL ? choice->profile->menu : NULL;
	const Pxe__PxeItem *item;

	if (choice->problem.text[0] != '\0' || menu == NULL || menu->n_items == 0)
		return;
	if (!client->has_item) {
		if (!boot_profile_has_menu(choice->profile))
			choose_item(source, client, choice, menu->items[0]);
		return;
	}
	item = menu_item_of_type(menu, client->item);
	if (item != NULL) {
		choose_item(source, client, choice, item);
	} else {
		diag_set(&choice->problem, CODE(menu_item_missing),
			"the menu of profile %.63s has no item of type %u", choice->profile_name,
			client->item);
	}
}

bool boot_profile_boots_iso(const Pxe__Profile *profile)
{
	return profile != NULL && boot_is_set(profile->iso) && !boot_is_set(profile->kernel) &&
	       !boot_is_set(profile->script) && !boot_is_set(profile->grub_script) &&
	       !boot_is_set(profile->pxelinux_script) && profile->menu == NULL && !profile->local;
}

bool boot_profile_has_script(const Pxe__Profile *profile)
{
	return boot_is_set(profile->kernel) || boot_is_set(profile->script) ||
	       boot_profile_has_menu(profile) || boot_profile_boots_iso(profile);
}

#include "node/tracking/machines/machines_unproven.h"

#include "node/boot/boot_choice.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>

static bool may_have_secure_boot(const Pxe__Machine *machine)
{
	const Pxe__Hardware *hardware = hardware_trusted(machine, true);

	return machine != NULL && machine->has_arch &&
	       dhcp4_arch_is_uefi((uint16_t)machine->arch) &&
	       (hardware == NULL || strcmp(hardware->firmware, "uefi") != 0);
}

static bool loads_own_program(const struct model *model, const Pxe__Once *once, uint16_t arch)
{
	struct boot_choice choice = {
		.settings = model_settings(model), .profile_name = once->profile};
	struct boot_source source;
	struct boot_loader loader;

	boot_source_of_model(model, &source);
	choice.profile = model_profile(model, once->profile);
	if (choice.profile == NULL)
		return false;
	choice.image = boot_is_set(once->image) ? once->image : choice.profile->image;
	return boot_loader_find(&source, &choice, arch, &loader, &choice.problem) && loader.own &&
	       !loader.chain && !boot_is_ipxe_file(loader.path);
}

/* A boot with a number was claimed by a script, which reports a refusal itself. */
bool machines_unproven_is(
	const struct model *model, const Pxe__Once *once, const struct event *event)
{
	if (!once_is_under_way(once) || once_ends(once) != PXE__ENDS__ENDS_ADDRESS ||
		once->boot[0] != '\0' || once->progress[0] != '\0')
		return false;
	const Pxe__Machine *machine = model_machine_seen(model, event->mac, event->mac_bytes);

	return may_have_secure_boot(machine) &&
	       loads_own_program(model, once, (uint16_t)machine->arch);
}

/* A plain ISO is fetched as the kernel. */
bool machines_unproven_is_sign(
	const struct model *model, const Pxe__Once *once, const struct event *event)
{
	if (event->kind != PXE__EVENT_KIND__EVENT_TFTP_START &&
		event->kind != PXE__EVENT_KIND__EVENT_HTTP_START &&
		event->kind != PXE__EVENT_KIND__EVENT_HTTP_DONE && !event_is_script(event))
		return false;
	return event->stage != PXE__BOOT_STAGE__STAGE_NONE &&
	       event->stage != PXE__BOOT_STAGE__STAGE_LOADER &&
	       (event->stage != PXE__BOOT_STAGE__STAGE_KERNEL ||
		       !boot_profile_boots_iso(model_profile(model, once->profile)));
}

/* tests/unit/store/model/boot_kit.h: short ways to arm, claim, permit and end one-time boots. */
#ifndef TESTS_UNIT_MODEL_BOOT_KIT_H
#define TESTS_UNIT_MODEL_BOOT_KIT_H

#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_serial.h"
#include "tests/unit/store/model/model_kit.h"

#define ONCE(name) PXE__ONCE_STATE__ONCE_##name
#define END(name)  PXE__BOOT_END_KIND__BOOT_END_##name

KIT char *text(const char *constant)
{
	return (char *)(uintptr_t)constant;
}

KIT ProtobufCBinaryData mac_of(unsigned machine)
{
	static uint8_t macs[8][6];

	kit_mac(machine, macs[machine]);
	return kit_bytes(macs[machine], 6);
}

KIT void put_profile(struct kit *kit, const char *name, Pxe__Ends ends, const char *answers)
{
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	template.name = text("answers");
	template.text = text(answers);
	profile.name = profile.kernel = profile.image = text(name);
	profile.ends = ends;
	profile.permit = text("always");
	/* Some tests load it as a usual profile. */
	profile.every_boot = state_level_is(kit->model, STATE_LEVEL_EVERY_BOOT);
	profile.templates = templates;
	profile.n_templates = 1;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

KIT void declare_harmless(struct kit *kit, const char *name)
{
	Pxe__Put put = PXE__PUT__INIT;

	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = msg_copy(&model_profile(kit->model, name)->base);
	put.profile->erases = ERASES(NO);
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	pxe__profile__free_unpacked(put.profile, NULL);
}

KIT int teardown(void **state)
{
	struct kit *kit = *state;

	kit_assert_disk_is(&kit->disk, kit->model);
	kit_fini(kit);
	free(kit);
	return 0;
}

KIT Pxe__Verdict apply(struct kit *kit, Pxe__Command__OpCase op, void *message)
{
	Pxe__Command command = PXE__COMMAND__INIT;

	command.op_case = op;
	command.offer = message;
	return kit_apply(kit, &command);
}

KIT Pxe__Verdict arm(
	struct kit *kit, const char *host, const char *profile, uint32_t tries, uint32_t serial)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = text(host);
	once.profile = text(profile);
	once.tries = tries;
	once.serial = serial;
	once.serial_is_new = serial != 0 && !model_serial_is_recorded(model_once(kit->model, host));
	return apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once);
}

KIT Pxe__Verdict claim(struct kit *kit, const char *host, unsigned machine, const char *boot)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.host = text(host);
	message.mac = mac_of(machine);
	message.boot = text(boot);
	return apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message);
}

KIT Pxe__BootPermit request_of(unsigned machine, const char *boot_id, const char *disk_name)
{
	static Pxe__Disk disk = PXE__DISK__INIT;
	Pxe__BootPermit request = PXE__BOOT_PERMIT__INIT;

	disk.name = text(disk_name);
	disk.bytes = UINT64_C(480000000000);
	request.mac = mac_of(machine);
	request.boot_id = text(boot_id);
	request.disk = &disk;
	return request;
}

KIT Pxe__Verdict permit(struct kit *kit, unsigned machine, const char *boot_id)
{
	Pxe__BootPermit request = request_of(machine, boot_id, "sda");

	return apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request);
}

KIT Pxe__Verdict report(struct kit *kit, unsigned machine, Pxe__BootEndKind kind)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.mac = mac_of(machine);
	end.kind = kind;
	end.text = text("a report");
	return kit_boot_end(kit, end);
}

KIT void cancel(struct kit *kit, const char *host)
{
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;

	message.host = text(host);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CANCEL, &message), V(OK), "");
}

/* One set of changes. A machine of 0 removes the host. */
KIT void change_two(
	struct kit *kit, const char *name, unsigned machine, const char *other, unsigned others)
{
	const char *names[] = {name, other};
	const unsigned machines[] = {machine, others};
	Pxe__ChangeSet__Part part[2], *parts[] = {&part[0], &part[1]};
	Pxe__Host host[] = {PXE__HOST__INIT, PXE__HOST__INIT};
	Pxe__Put put[] = {PXE__PUT__INIT, PXE__PUT__INIT};
	Pxe__Delete remove = PXE__DELETE__INIT;
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;
	ProtobufCBinaryData macs[2];

	for (size_t i = 0; i < 2; i++) {
		pxe__change_set__part__init(&part[i]);
		macs[i] = mac_of(machines[i]);
		host[i].name = text(names[i]);
		host[i].mac = &macs[i];
		host[i].n_mac = 1;
		put[i].object_case = PXE__PUT__OBJECT_HOST;
		put[i].host = &host[i];
		part[i].change_case = PXE__CHANGE_SET__PART__CHANGE_PUT;
		part[i].put = &put[i];
	}
	if (machine == 0) {
		remove.kind = PXE__OBJECT_KIND__OBJECT_HOST;
		remove.name = text(name);
		part[0].change_case = PXE__CHANGE_SET__PART__CHANGE_REMOVE;
		part[0].remove = &remove;
	}
	set.parts = parts;
	set.n_parts = 2;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_CHANGE_SET, &set), V(OK), "");
}

KIT void lock_host(struct kit *kit, const char *name)
{
	Pxe__Host host = *model_host(kit->model, name), *copy;
	Pxe__Put put = PXE__PUT__INIT;

	host.locked = true;
	copy = msg_copy(&host.base);
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = copy;
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	pxe__host__free_unpacked(copy, NULL);
}

#endif

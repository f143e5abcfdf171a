/* Which disk of a one-time boot gets a permit, and which success needs one [P10]. */
#include "tests/unit/store/model/once/once_kit.h"

static void a_success_without_the_permit_is_a_failure(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	MUST(claim(kit, "n1", 1, "b")); /* The permit of an earlier try does not count. */
	MUST(report(kit, 1, END(OK)));
	EXPECT(FAILED);
	assert_non_null(strstr(n1(kit)->text, "no permit"));
	NEVER(report(kit, 1, END(OK)));
	expect_stopped(kit);
}

static void put_disk_image_profile(struct kit *kit, const char *job)
{
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	template.name = text("agent.json");
	template.text = text(job);
	profile.name = profile.disk_image = text("cloud");
	profile.image = profile.kernel = text("agent");
	profile.ends = PXE__ENDS__ENDS_REPORT;
	profile.templates = templates;
	profile.seed = &template.name;
	profile.n_templates = profile.n_seed = 1;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
}

static void the_agent_of_an_old_profile_may_write_without_a_permit(void **state)
{
	struct kit *kit = *state;

	put_disk_image_profile(kit, "{\"mac\": \"{{mac}}\"}");
	begin(kit, "cloud");
	MUST(report(kit, 1, END(OK)));
	EXPECT(SUCCEEDED);
	begin(kit, "cloud");
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));

	put_disk_image_profile(kit, "{\"job\": \"write-image\"}");
	begin(kit, "cloud");
	MUST(report(kit, 1, END(OK)));
	EXPECT(FAILED);
}

static void inspect(struct kit *kit, Pxe__Disk **disks, size_t disk_count)
{
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__HardwareReport message = PXE__HARDWARE_REPORT__INIT;
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;
	Pxe__Seen seen = PXE__SEEN__INIT;

	machine.mac = message.mac = mac_of(1);
	seen.machines = machines;
	seen.n_machines = 1;
	MUST(apply(kit, PXE__COMMAND__OP_SEEN, &seen));
	put_profile(kit, "look", PXE__ENDS__ENDS_INVENTORY, "");
	begin(kit, "look");
	hardware.disks = disks;
	hardware.n_disks = disk_count;
	message.host = text("n1");
	message.hardware = &hardware;
	MUST(apply(kit, PXE__COMMAND__OP_HARDWARE_REPORT, &message));
	EXPECT(SUCCEEDED);
}

static void only_the_planned_disk_or_a_replacement_gets_a_permit(void **state)
{
	struct kit *kit = *state;
	Pxe__Disk disk[] = {PXE__DISK__INIT, PXE__DISK__INIT, PXE__DISK__INIT};
	Pxe__Disk *inventory[] = {&disk[0], &disk[1]};
	Pxe__BootPermit request = request_of(1, "k1", "sda");
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	const char *names[] = {"sda", "sdb", "sdc"}, *serials[] = {"SYSTEM", "DATA", "NEW"};

	for (size_t i = 0; i < 3; i++) {
		disk[i].name = text(names[i]);
		disk[i].serial = text(serials[i]);
		disk[i].type = text("ssd");
		disk[i].bytes = request.disk->bytes;
	}
	inspect(kit, inventory, 2);
	once.host = text("n1");
	once.profile = text("os");
	once.planned_disk = &disk[0];
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
	MUST(claim(kit, "n1", 1, "b"));
	/* The kernel has named the disks in another order. */
	disk[0].name = text("sdb");
	disk[1].name = text("sda");
	request.disk = &disk[1];
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED),
		"the plan named another disk");
	assert_int_equal(n1(kit)->n_erasures, 0);
	request.disk = &disk[0];
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
	request.disk = &disk[2];
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
}

static void the_size_tells_disks_apart_if_the_serial_number_cannot(void **state)
{
	struct kit *kit = *state;
	Pxe__BootPermit request = request_of(1, "k1", "sda");
	Pxe__Disk system = *request.disk, data = *request.disk, *inventory[] = {&system, &data};
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	system.serial = data.serial = text("CONTROLLER");
	system.type = data.type = text("ssd");
	data.name = text("sdb");
	data.bytes *= 4;
	inspect(kit, inventory, 2);
	once.host = text("n1");
	once.profile = text("os");
	once.planned_disk = &system;
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
	MUST(claim(kit, "n1", 1, "b"));
	data.name = text("sda");
	request.disk = &data;
	kit_expect(
		kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED), "another disk");
	data.serial = text("");
	kit_expect(
		kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED), "another disk");
	request.disk = &system;
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_success_without_the_permit_is_a_failure),
		TEST(the_agent_of_an_old_profile_may_write_without_a_permit),
		TEST(only_the_planned_disk_or_a_replacement_gets_a_permit),
		TEST(the_size_tells_disks_apart_if_the_serial_number_cannot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which disk of a one-time boot gets a permit, and which success needs one [P10]. */
#include "store/model/target/last_disk.h"
#include "store/model/update/mutate.h"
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

static void a_success_that_skipped_its_permit_ends_a_repeated_arming(void **state)
{
	struct kit *kit = *state;
	Pxe__Profile undeclared = *model_profile(kit->model, "os");
	Pxe__Put put = PXE__PUT__INIT;

	undeclared.name = text("guess");
	undeclared.permit = text("");
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &undeclared;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
	begin(kit, "guess");
	pass(kit, 1000);
	MUST(arm(kit, "n1", "guess", 3, 0));
	MUST(report(kit, 1, END(OK)));
	EXPECT(FAILED);
	expect_stopped(kit);
}

/* The only node has acknowledged it from its journal, just before it became the leader. */
static void a_held_success_completes_the_same_command_but_no_higher_serial(void **state)
{
	struct kit *kit = *state;

	for (uint32_t serial = 0; serial <= 1; serial++) {
		Pxe__BootEnd end = PXE__BOOT_END__INIT;

		begin(kit, "os");
		MUST(permit(kit, 1, "k1"));
		end.mac = mac_of(1);
		end.kind = END(OK);
		end.once_ms = n1(kit)->armed_ms;
		end.attempt = 1;
		end.arrived_ms = kit->now_ms;
		pass(kit, 200);
		MUST(arm(kit, "n1", "os", 3, serial));
		MUST(apply(kit, PXE__COMMAND__OP_BOOT_END, &end));
		assert_int_equal(once_phase(n1(kit)),
			serial == 0 ? ONCE_PHASE(SUCCEEDED) : ONCE_PHASE(ARMED));
	}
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
	EXPECT(FAILED);
	assert_non_null(strstr(n1(kit)->text, "the plan named another disk"));
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
	MUST(claim(kit, "n1", 1, "b"));
	request.disk = &disk[0];
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
	request.disk = &disk[2];
	NEVER(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
	MUST(claim(kit, "n1", 1, "c"));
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
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
	MUST(claim(kit, "n1", 1, "b"));
	data.serial = text("");
	kit_expect(
		kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED), "another disk");
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
	MUST(claim(kit, "n1", 1, "b"));
	request.disk = &system;
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
}

/* ---- histories */

struct disks {
	Pxe__Disk disk[4], *all[4];
	size_t count;
	const Pxe__Disk *marked;
	char words[64];
};

/* Each word is [*]GIGABYTES[SERIAL][@LINK], from sda on. A serial number that starts with U is that of a
 * USB disk, and one with F that of a SAN volume. */
static void read_disks(const char *words, struct disks *ret)
{
	static const char *const names[] = {"sda", "sdb", "sdc", "sdd"};
	char *rest = ret->words, *word;

	*ret = (struct disks){.marked = NULL};
	snprintf(ret->words, sizeof ret->words, "%s", words);
	while ((word = strsep(&rest, " ")) != NULL) {
		Pxe__Disk *disk = ret->all[ret->count] = &ret->disk[ret->count];

		pxe__disk__init(disk);
		disk->name = text(names[ret->count++]);
		if (word[0] == '*')
			ret->marked = disk;
		disk->bytes = strtoull(word + (word[0] == '*'), &word, 10) * 1000000000;
		disk->serial = strsep(&word, "@");
		disk->path = word != NULL ? word : text("");
		disk->type = text(disk->serial[0] == 'U' ? "usb" : "ssd");
		disk->removable = disk->serial[0] == 'U' || disk->serial[0] == 'F';
	}
}

/* Requests the marked disk. */
static bool is_permitted(struct kit *kit, unsigned card, const char *boot_id, const char *words)
{
	Pxe__BootPermit request = request_of(card, boot_id, "");
	struct disks found;

	read_disks(words, &found);
	Pxe__Disk asked = *found.marked;

	request.disk = &asked;
	request.present = found.all;
	request.n_present = found.count;
	return apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request) == V(OK);
}

/* The marked disk is the planned one. */
static void inspect_and_arm(struct kit *kit, const char *words)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	struct disks inventory;

	read_disks(words, &inventory);
	inspect(kit, inventory.all, inventory.count);
	Pxe__Disk planned = *inventory.marked;

	once.host = text("n1");
	once.profile = text("os");
	once.planned_disk = &planned;
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once));
}

static const struct {
	const char *what, *before, *now;
	bool is_same, is_replacement;
} changes[] = {
	{"names swap", "*480A 4000B", "4000B *480A", true, false},
	{"names swap, other disk", "*480A 4000B", "*4000B 480A", false, false},
	{"the disk dies", "*480A 4000B", "*4000B", false, false},
	{"the other disk dies", "*480A 4000B", "*480A", true, false},
	{"it is replaced", "*480A 4000B", "*960C 4000B", false, true},
	{"it is resized", "*480A 4000B", "*960A 4000B", false, true},
	{"it dies, the other is resized", "*480A 4000B", "*5000B", false, false},
	{"it dies, the other is replaced", "*480A 4000B", "*4000C", false, false},
	{"it dies, a USB disk is added", "*480A", "*2000U", false, false},
	{"a disk is added", "*480A", "*4000B 480A", false, false},
	{"punctuation differs", "*480A-1", "*480A_1", true, false},
	{"no serials", "*480 4000", "4000 *480", true, false},
	{"no serials, the disk dies", "*480 4000", "*4000", false, false},
	{"twins", "*480 480", "*480 480", true, false},
	{"twins, other disk", "*480 480", "480 *480", false, false},
	{"a twin dies", "*480A 480A", "*480A", false, false},
	{"a twin is added", "*480", "*480 480", false, false},
	{"twins swap", "*480A@1 480A@2", "480A@2 *480A@1", true, false},
	{"twins swap, other disk", "*480A@1 480A@2", "*480A@2 480A@1", false, false},
	{"another path to a volume", "*480F@1 480F@2", "*480F@2", true, false},
	{"volumes with one serial swap", "*480F@/by-id/1 480F@/by-id/2",
		"*480F@/by-id/2 480F@/by-id/1", false, false},
	{"other serials are read", "*480A@/by-id/1 480B@/by-id/2", "*480X@/by-id/1 480Y@/by-id/2",
		false, true},
	{"other serials are read, names swap", "*480A@/by-id/1 480B@/by-id/2",
		"*480Y@/by-id/2 480X@/by-id/1", false, false},
};

static void a_first_permit_is_for_the_planned_disk_or_its_replacement(void **state)
{
	struct kit *kit = *state;

	for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
		inspect_and_arm(kit, changes[i].before);
		MUST(claim(kit, "n1", 1, "b"));
		if (is_permitted(kit, 1, "k1", changes[i].now) !=
			(changes[i].is_same || changes[i].is_replacement))
			fail_msg("%s", changes[i].what);
	}
}

static void a_later_try_gets_only_the_disk_of_the_first_permit(void **state)
{
	struct kit *kit = *state;

	for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
		begin(kit, "os");
		assert_true(is_permitted(kit, 1, "k1", changes[i].before));
		MUST(claim(kit, "n1", 1, "b"));
		if (is_permitted(kit, 1, "k2", changes[i].now) != changes[i].is_same)
			fail_msg("%s", changes[i].what);
	}
}

static bool admits_after(const char *before, const char *now, bool is_recreated)
{
	uint8_t uuids[2][16] = {{0x4c, 0x45, 9, 0x37, 0x10, 0x52, 0x80, 1},
		{0x4c, 0x45, 9, 0x37, 0x10, 0x52, 0x80, 2}};
	Pxe__BootPermit request = PXE__BOOT_PERMIT__INIT;
	Pxe__LastDisk last = PXE__LAST_DISK__INIT;
	struct disks old, found;

	read_disks(before, &old);
	read_disks(now, &found);
	Pxe__Disk erased = *old.marked, asked = *found.marked;

	last.disk = &erased;
	last.present = old.all;
	last.n_present = old.count;
	last.uuid = kit_bytes(uuids[0], 16);
	request.disk = &asked;
	request.present = found.all;
	request.n_present = found.count;
	return last_disk_admits(&last, &request, kit_bytes(uuids[is_recreated], 16));
}

static void a_reinstallation_refuses_what_is_evidently_another_disk(void **state)
{
	/* A request has no names or links of the other disks, so the rule decides these. */
	const char *undecided =
		"|twins, other disk|a twin is added|other serials are read, names swap|";
	char word[64];

	(void)state;
	for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
		snprintf(word, sizeof word, "|%s|", changes[i].what);
		if (admits_after(changes[i].before, changes[i].now, false) !=
			(changes[i].is_same || changes[i].is_replacement ||
				strstr(undecided, word) != NULL))
			fail_msg("%s", changes[i].what);
	}
	assert_true(admits_after("*32 100", "*100 100", false));
	assert_true(admits_after("*32 32", "*64 32", false));
	assert_true(admits_after("*32 100", "*100 32", true));
	assert_false(admits_after("*32 100", "*100 32", false));
	assert_false(admits_after("*32A 100B", "*100B 32C", true));
}

static void custom_answers_erase_the_same_array_in_each_try(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os");
	assert_true(is_permitted(kit, 1, "k1", "*1A 1B 1C"));
	MUST(claim(kit, "n1", 1, "b"));
	assert_true(is_permitted(kit, 1, "k2", "*1A 1B 1C"));
	assert_true(is_permitted(kit, 1, "k2", "1A *1B 1C"));
	MUST(claim(kit, "n1", 1, "c"));
	assert_true(is_permitted(kit, 1, "k3", "*1A 1C 1B"));
	assert_true(is_permitted(kit, 1, "k3", "1A 1C *1B"));
	begin(kit, "os");
	assert_true(is_permitted(kit, 1, "k1", "*1A 1B 1C"));
	assert_true(is_permitted(kit, 1, "k1", "1A *1B 1C"));
	MUST(claim(kit, "n1", 1, "b"));
	assert_true(is_permitted(kit, 1, "k2", "*1A 1C 1B"));
	assert_false(is_permitted(kit, 1, "k2", "1A *1C 1B"));
	EXPECT(FAILED);
}

static void start_on_board(struct kit *kit, unsigned card, uint8_t board)
{
	uint8_t uuid[16] = {0x4c, 0x4c, 0x45, 0x44, 9, 0x37, 0x10, 0x52, 0x80, 0x31, board};
	Pxe__Identify sent = PXE__IDENTIFY__INIT;
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Seen seen = PXE__SEEN__INIT;

	pass(kit, 1000);
	sent.mac = mac_of(card);
	sent.uuid = kit_bytes(uuid, sizeof uuid);
	sent.firmware = true;
	sent.received_ms = kit->now_ms;
	MUST(apply(kit, PXE__COMMAND__OP_IDENTIFY, &sent));
	machine.mac = sent.mac;
	machine.uuid = sent.uuid;
	seen.machines = machines;
	seen.n_machines = 1;
	MUST(apply(kit, PXE__COMMAND__OP_SEEN, &seen));
}

static void another_board_gets_a_permit_only_with_the_inventoried_disk(void **state)
{
	struct kit *kit = *state;

	start_on_board(kit, 1, 1);
	inspect_and_arm(kit, "*480A");
	start_on_board(kit, 1, 2);
	MUST(claim(kit, "n1", 1, "b"));
	assert_false(is_permitted(kit, 1, "k1", "*480B"));
	EXPECT(CANCELLED);
	start_on_board(kit, 1, 1);
	inspect_and_arm(kit, "*480A");
	start_on_board(kit, 1, 2);
	MUST(claim(kit, "n1", 1, "b"));
	assert_true(is_permitted(kit, 1, "k1", "*480A"));
	start_on_board(kit, 1, 3);
	MUST(claim(kit, "n1", 1, "c"));
	assert_false(is_permitted(kit, 1, "k2", "*480A"));
}

static void another_board_gets_no_installer_without_permits_until_it_is_armed(void **state)
{
	struct kit *kit = *state;

	start_on_board(kit, 1, 3);
	MUST(arm(kit, "n1", "blind", 3, 0));
	start_on_board(kit, 1, 1);
	MUST(claim(kit, "n1", 1,
		"a")); /* without an inspection, it may be a recreated virtual machine */
	inspect_and_arm(kit, "*480A");
	MUST(arm(kit, "n1", "blind", 3, 0));
	start_on_board(kit, 1, 2);
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(DENIED), "another UUID");
	EXPECT(CANCELLED);
	begin(kit, "blind");
}

static void the_cards_identify_a_machine_without_a_uuid(void **state)
{
	struct kit *kit = *state;
	ProtobufCBinaryData cards[] = {mac_of(1), mac_of(2)};
	Pxe__BootPermit request = request_of(1, "k1", "sda");

	request.own_mac = cards;
	request.n_own_mac = 2;
	begin(kit, "os");
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
	request.boot_id = text("k2");
	cards[1] = mac_of(3);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED),
		"other network cards");
	cards[1] = mac_of(2);
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
}

static void an_arming_of_level_6_installs_one_disk_after_the_upgrade(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os");
	Pxe__Once old = *n1(kit);

	old.target = NULL;
	mutate_put(&(struct apply){.model = kit->model, .sink = &kit->sink}, RECORD_ONCE,
		msg_copy(&old.base));
	assert_true(is_permitted(kit, 1, "k1", "*1A 1B"));
	assert_false(is_permitted(kit, 1, "k2", "*1B 1A"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_success_without_the_permit_is_a_failure),
		TEST(a_success_that_skipped_its_permit_ends_a_repeated_arming),
		TEST(a_held_success_completes_the_same_command_but_no_higher_serial),
		TEST(the_agent_of_an_old_profile_may_write_without_a_permit),
		TEST(only_the_planned_disk_or_a_replacement_gets_a_permit),
		TEST(the_size_tells_disks_apart_if_the_serial_number_cannot),
		TEST(a_first_permit_is_for_the_planned_disk_or_its_replacement),
		TEST(a_later_try_gets_only_the_disk_of_the_first_permit),
		TEST(a_reinstallation_refuses_what_is_evidently_another_disk),
		TEST(custom_answers_erase_the_same_array_in_each_try),
		TEST(another_board_gets_a_permit_only_with_the_inventoried_disk),
		TEST(another_board_gets_no_installer_without_permits_until_it_is_armed),
		TEST(the_cards_identify_a_machine_without_a_uuid),
		TEST(an_arming_of_level_6_installs_one_disk_after_the_upgrade),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

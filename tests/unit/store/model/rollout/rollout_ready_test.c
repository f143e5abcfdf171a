/* Rollouts follow the host's record: planned disks, bars, hosts that are taken out, and `parallel`. */
#include "store/model/rollout/rollout_ready.h"
#include "tests/unit/store/model/rollout/rollout_kit.h"

#define MUST(verdict) kit_expect(kit, verdict, V(OK), "")
#define RETRY()       change(kit, ROLLOUT_ACTION(RESUME), true)

/* Also unlocks the host. */
static void set_disk(struct kit *kit, unsigned machine, const char *rule)
{
	Pxe__Variable disk = PXE__VARIABLE__INIT, *vars[] = {&disk};
	ProtobufCBinaryData mac = mac_of(machine);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	disk.name = text("disk");
	disk.value = text(rule);
	host.name = names[machine - 1];
	host.mac = &mac;
	host.vars = vars;
	host.n_mac = host.n_vars = 1;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
}

/* The card of a host starts in a board. */
static void start_in(struct kit *kit, unsigned card, uint8_t board)
{
	uint8_t uuid[16] = {7, 1, 9, 4, 8, 3, 5, 2, 6, 11, 13, 17, 19, 23, 29, board};
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Identify sent = PXE__IDENTIFY__INIT;
	Pxe__Seen seen = PXE__SEEN__INIT;

	pass(kit, 1);
	machine.mac = sent.mac = mac_of(card);
	machine.uuid = sent.uuid = kit_bytes(uuid, sizeof uuid);
	sent.firmware = true;
	sent.received_ms = kit->now_ms;
	seen.machines = machines;
	seen.n_machines = 1;
	MUST(apply(kit, PXE__COMMAND__OP_IDENTIFY, &sent));
	MUST(apply(kit, PXE__COMMAND__OP_SEEN, &seen));
	pass(kit, 1);
}

/* ---- planned disks */

/* Neither has a serial number, so only their names distinguish them. */
static Pxe__Disk *disk_at(size_t index)
{
	static Pxe__Disk disks[] = {PXE__DISK__INIT, PXE__DISK__INIT};

	disks[index].name = text(index == 0 ? "sda" : "sdb");
	disks[index].type = text(index == 0 ? "ssd" : "hdd");
	disks[index].bytes = UINT64_C(480000000000);
	return &disks[index];
}

static void inspect(struct kit *kit, unsigned machine)
{
	Pxe__HardwareReport message = PXE__HARDWARE_REPORT__INIT;
	Pxe__Disk *disks[] = {disk_at(0), disk_at(1)};
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;

	start_in(kit, machine, (uint8_t)machine);
	put_profile(kit, "look", PXE__ENDS__ENDS_INVENTORY, "");
	MUST(arm(kit, names[machine - 1], "look", 0, 0));
	load(kit, machine);
	hardware.disks = disks;
	hardware.n_disks = 2;
	message.host = names[machine - 1];
	message.mac = mac_of(machine);
	message.hardware = &hardware;
	MUST(apply(kit, PXE__COMMAND__OP_HARDWARE_REPORT, &message));
}

static void start_with_plan(struct kit *kit, Pxe__RolloutOptions options)
{
	Pxe__RolloutAdd message = PXE__ROLLOUT_ADD__INIT;
	uint8_t request_id[16] = {1};
	Pxe__Disk *disks[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++) {
		set_disk(kit, i + 1, "type=ssd");
		inspect(kit, i + 1);
		disks[i] = disk_at(0);
	}
	message.request_id = kit_bytes(request_id, sizeof request_id);
	message.options = &options;
	message.hosts = names;
	message.planned_disks = disks;
	message.n_hosts = message.n_planned_disks = message.total = HOSTS;
	MUST(apply(kit, PXE__COMMAND__OP_ROLLOUT_ADD, &message));
	advance(kit);
}

static void another_disk_fails_a_host_in_every_phase_before_its_permit(void **state)
{
	struct kit *kit = *state;

	start_with_plan(kit, options_of(0, 3, 0));
	load(kit, 2);
	load(kit, 3);
	MUST(permit(kit, 3, "k"));
	for (unsigned machine = 1; machine <= 4; machine++)
		set_disk(kit, machine, "sdb");
	set_disk(kit, 5, "sda");
	set_disk(kit, 6, "/dev/md0");
	EXPECT(RUNNING, "FFr...");
	assert_int_equal(permit(kit, 2, "k"), V(DENIED));
	assert_int_not_equal(claim(kit, "n3", 3, "b"), V(OK));
	advance(kit);
	EXPECT(RUNNING, "FFFFaF");
}

static void only_the_plan_of_a_retry_changes_the_disk_of_a_failed_host(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutDisk item[] = {PXE__ROLLOUT_DISK__INIT, PXE__ROLLOUT_DISK__INIT};
	Pxe__RolloutDisk *items[] = {&item[0], &item[1]};
	Pxe__RolloutChange message = PXE__ROLLOUT_CHANGE__INIT;
	Pxe__RolloutReplan replan = PXE__ROLLOUT_REPLAN__INIT;

	start_with_plan(kit, options_of(1, 2, 0));
	for (unsigned i = 0; i < 2; i++) {
		set_disk(kit, i + 1, "sdb");
		item[i].host = names[i];
		item[i].disk = disk_at(1);
	}
	RETRY();
	EXPECT(PAUSED, "F.....");
	replan.hosts = items;
	replan.n_hosts = 2;
	message.number = 1;
	message.action = ROLLOUT_ACTION(RESUME);
	message.retry_failed = true;
	message.replan = &replan;
	MUST(apply(kit, PXE__COMMAND__OP_ROLLOUT_CHANGE, &message));
	advance(kit);
	assert_string_equal(model_once(kit->model, "n1")->planned_disk->name, "sdb");
	load(kit, 1);
	assert_int_equal(permit(kit, 1, "k"), V(DENIED));
	EXPECT(PAUSED, "F.....");
	RETRY();
	load(kit, 1);
	Pxe__BootPermit request = request_of(1, "k", "sdb");

	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request));
	MUST(report(kit, 1, END(OK)));
	advance(kit);
	EXPECT(RUNNING, "DFaa..");
}

/* ---- bars */

static void a_barred_host_is_not_reset_or_awaited_until_its_card_is_back(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutSwitch__Item item = PXE__ROLLOUT_SWITCH__ITEM__INIT, *items[] = {&item};
	Pxe__RolloutSwitch power = PXE__ROLLOUT_SWITCH__INIT;
	Pxe__RolloutOptions options = options_of(0, 2, 3);
	Pxe__RolloutStep step = PXE__ROLLOUT_STEP__INIT;
	size_t cursor = 0;

	for (uint8_t card = 1; card <= 3; card++)
		start_in(kit, card, card);
	options.power_cycle = true;
	start(kit, options);
	assert_int_equal(model_rollout_find_unready(kit->model, &cursor), 0);
	for (uint8_t card = 1; card <= 3; card++)
		start_in(kit, card, card % 3 + 1);
	kit_expect(kit, add(kit, 2, options, 0, 1, 1), V(CONFLICT), "n1 is barred");
	item.number = item.attempt = 1;
	item.host = names[0];
	item.power = ROLLOUT_POWER(ASSIGNED);
	power.items = items;
	power.n_items = 1;
	MUST(apply(kit, PXE__COMMAND__OP_ROLLOUT_SWITCH, &power));
	EXPECT(RUNNING, "Fa....");
	assert_int_equal(host_of(kit, 1)->power, ROLLOUT_POWER(NONE));
	step.number = model_rollout_find_unready(kit->model, &cursor);
	MUST(apply(kit, PXE__COMMAND__OP_ROLLOUT_STEP, &step));
	advance(kit);
	EXPECT(PAUSED, "FFF...");
	for (uint8_t card = 1; card <= 3; card++)
		start_in(kit, card, card);
	lock_host(kit, "n3");
	RETRY();
	install(kit, 1, END(OK));
	install(kit, 2, END(OK));
	EXPECT(RUNNING, "DDFaa.");
}

/* ---- taking a host out */

static void lock_briefly(struct kit *kit, const char *name)
{
	lock_host(kit, name);
	set_disk(kit, (unsigned)(name[1] - '0'), "sda");
}

/* The first four hosts have failed, are erasing, await their systems, and are armed. */
static void stop_in_each_phase(struct kit *kit, void (*stop)(struct kit *kit, const char *name))
{
	Pxe__RolloutOptions options = options_of(0, HOSTS, 0);

	options.until_booted = true;
	start(kit, options);
	install(kit, 1, END(FAILED));
	load(kit, 2);
	MUST(permit(kit, 2, "k"));
	install_with_unit(kit, 3, "a");
	MUST(report(kit, 3, END(OK)));
	EXPECT(RUNNING, "Frbaaa");
	for (size_t i = 0; i < 4; i++)
		stop(kit, names[i]);
	(void)report(kit, 2, END(FAILED));
	install(kit, 5, END(FAILED));
	install(kit, 6, END(FAILED));
	pass(kit, UINT64_C(1000) * ROLLOUT_TIME_LIMIT_S);
	advance(kit);
	RETRY();
}

static void no_retry_arms_a_host_that_was_locked(void **state)
{
	struct kit *kit = *state;

	stop_in_each_phase(kit, lock_briefly);
	EXPECT(RUNNING, "FFFWaa");
}

static void no_retry_arms_a_host_that_was_cancelled(void **state)
{
	struct kit *kit = *state;

	stop_in_each_phase(kit, cancel);
	EXPECT(RUNNING, "FWFWaa");
}

static void a_lock_holds_if_the_last_success_is_retracted(void **state)
{
	struct kit *kit = *state;

	MUST(add(kit, 1, options_of(0, 1, 0), 0, 1, 1));
	advance(kit);
	install(kit, 1, END(OK));
	lock_briefly(kit, "n1");
	MUST(report(kit, 1, END(FAILED)));
	RETRY();
	EXPECT(FAILED, "F");
}

static void a_harmless_boot_leaves_only_a_failed_host_in_its_rollout(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 3, 3));
	install(kit, 1, END(FAILED));
	load(kit, 3);
	MUST(permit(kit, 3, "k"));
	pass(kit, 1);
	for (size_t i = 0; i < 5; i++)
		MUST(arm(kit, names[i], "local", 0, 0));
	MUST(report(kit, 3, END(OK)));
	load(kit, 4);
	EXPECT(PAUSED, "FWWWW.");
	RETRY();
	EXPECT(RUNNING, "aWWWWa");
}

static void a_success_counts_after_a_cancel_and_outside_the_rollout(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 2, 2));
	install(kit, 1, END(FAILED));
	load(kit, 2);
	MUST(permit(kit, 2, "k"));
	cancel(kit, "n2");
	MUST(report(kit, 2, END(OK)));
	EXPECT(PAUSED, "FD....");
	MUST(arm(kit, "n1", "os", 0, 0));
	install(kit, 1, END(OK));
	kit_expect(kit, add(kit, 2, options_of(0, 2, 2), 0, 1, 1), V(CONFLICT), "finished host n1");
}

static void no_retry_resets_a_host_that_another_arming_is_writing(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.power_cycle = true;
	MUST(arm(kit, "n2", "os", 0, 0));
	load(kit, 2);
	pass(kit, 1);
	MUST(add(kit, 1, options, 0, 2, 2));
	advance(kit);
	MUST(permit(kit, 2, "k"));
	install(kit, 1, END(OK));
	EXPECT(FAILED, "DF");
	RETRY();
	EXPECT(FAILED, "DF");
	MUST(report(kit, 2, END(FAILED)));
	RETRY();
	EXPECT(RUNNING, "Da");
}

/* ---- parallel */

static void the_next_host_starts_when_one_ends(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(1, 2, 2);

	options.parallel = 2;
	kit_expect(kit, add(kit, 1, options, 0, HOSTS, HOSTS), V(INVALID), "excludes batch");
	options.batch = 0;
	start(kit, options);
	EXPECT(RUNNING, "a.....");
	install(kit, 1, END(OK));
	EXPECT(RUNNING, "Daa...");
	install(kit, 3, END(OK));
	EXPECT(RUNNING, "DaDa..");
	install(kit, 4, END(FAILED));
	EXPECT(RUNNING, "DaDFa.");
	install(kit, 5, END(FAILED));
	EXPECT(PAUSED, "D.DFF.");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(another_disk_fails_a_host_in_every_phase_before_its_permit),
		TEST(only_the_plan_of_a_retry_changes_the_disk_of_a_failed_host),
		TEST(a_barred_host_is_not_reset_or_awaited_until_its_card_is_back),
		TEST(no_retry_arms_a_host_that_was_locked),
		TEST(no_retry_arms_a_host_that_was_cancelled),
		TEST(a_lock_holds_if_the_last_success_is_retracted),
		TEST(a_harmless_boot_leaves_only_a_failed_host_in_its_rollout),
		TEST(a_success_counts_after_a_cancel_and_outside_the_rollout),
		TEST(no_retry_resets_a_host_that_another_arming_is_writing),
		TEST(the_next_host_starts_when_one_ends),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

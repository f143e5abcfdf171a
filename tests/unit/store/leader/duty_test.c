/* The smaller duties: room on disks, the level, what can go. */
#include "store/leader/duty_conf.h"
#include "store/leader/duty_level.h"
#include "tests/unit/store/leader/sight.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)

static struct duty_room room_of(const struct sight *sight, bool refused)
{
	struct duty_room room;
	duty_room(&sight->view, refused, &room);
	return room;
}

static void what_adds_is_refused_while_a_majority_has_no_room(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight.status[0].short_of_room = true;
	sight.raft[2].match = SIGHT_LAST - 1;
	struct duty_room room = room_of(&sight, false);
	assert_false(room.refuses);
	assert_int_equal(room.heir, 2);
	sight.status[1].short_of_room = true;
	room = room_of(&sight, false);
	assert_true(room.refuses && room.roomy == 1 && room.voters == 3);
	assert_int_equal(room.heir, 3);
	/* Without a majority alive it is not the disks that are missing; but it stays refused. */
	sight_silent(&sight, 2, 1000);
	sight_silent(&sight, 3, 1000);
	assert_false(room_of(&sight, false).refuses);
	assert_true(room_of(&sight, true).refuses);
	sight_fini(&sight);
}

static void a_renewal_adds_nothing_and_a_new_lease_does(void **state)
{
	(void)state;
	struct sight sight;
	struct kit_who who;
	uint8_t ip[4];
	sight_init(&sight);
	msg_ip4_put(kit_ip("10.0.0.12"), ip);
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Bind bind = PXE__BIND__INIT;
	bind.who = kit_who(1, &who);
	bind.ip = kit_bytes(ip, sizeof ip);
	command.op_case = PXE__COMMAND__OP_BIND;
	command.bind = &bind;
	assert_true(duty_room_adds(sight.kit.model, &command));
	assert_int_equal(kit_bind(&sight.kit, 1, kit_ip("10.0.0.12"), 0, true), V(OK));
	assert_false(duty_room_adds(sight.kit.model, &command));
	bind.who = kit_who(2, &who);
	assert_true(duty_room_adds(sight.kit.model, &command));
	sight_fini(&sight);
}

static void the_level_waits_for_all_and_for_a_day(void **state)
{
	(void)state;
	struct sight sight;
	struct duty_level level;
	uint32_t next = state_level_max() + 1;
	sight_init(&sight);
	for (unsigned i = 0; i < SIGHT_NODES; i++) {
		sight.status[i].level_max = next;
		sight.status[i].life_ms = KIT_START_MS - i;
	}
	sight_at(&sight, DAY_MS - 1);
	duty_level(&sight.view, next, &level);
	assert_int_equal(level.next, next);
	assert_int_equal(level.raise_at_ms, KIT_START_MS + DAY_MS);
	duty_level_raise(&sight.view, next, &sight.commands);
	assert_int_equal(sight.commands.count, 0);
	sight_at(&sight, DAY_MS);
	duty_level_raise(&sight.view, next, &sight.commands);
	assert_int_equal(sight.commands.count, 1);
	assert_int_equal(sight.commands.command[0].level_raise.level, next);
	sight.status[2].level_max = next - 1;
	sight_silent(&sight, 2, 1000);
	duty_level(&sight.view, next, &level);
	assert_int_equal(level.held_count, 2);
	assert_true(level.held[0].member == 2 && level.held[0].is_down);
	assert_true(level.held[1].member == 3 && !level.held[1].is_down);
	assert_int_equal(level.raise_at_ms, 0);
	sight_fini(&sight);
}

static void there_is_a_sweep_when_something_has_run_out(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	assert_int_equal(kit_offer(&sight.kit, 1, 0), V(OK));
	duty_tidy_sweep(&sight.view, &sight.commands);
	assert_int_equal(sight.commands.count, 0);
	sight_at(&sight, 3600 * 1000);
	duty_tidy_sweep(&sight.view, &sight.commands);
	assert_int_equal(sight.commands.count, 1);
	assert_int_equal(sight.commands.command[0].op, PXE__COMMAND__OP_SWEEP);
	sight_fini(&sight);
}

static void stage_image(struct kit *kit, uint8_t digest[32], uint64_t holders)
{
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files[] = {&file};
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	version.image = (char *)(uintptr_t) "debian";
	version.digest = kit_bytes(digest, 32);
	file.path = (char *)(uintptr_t) "vmlinuz";
	file.sha256 = kit_bytes(digest, 32);
	version.files = files;
	version.n_files = 1;
	stage.version = &version;
	command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
	command.image_stage = &stage;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	for (uint64_t id = 1; id <= holders; id++) {
		Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
		held.image = version.image;
		held.digest = version.digest;
		held.member = id;
		command.op_case = PXE__COMMAND__OP_IMAGE_HELD;
		command.image_held = &held;
		kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	}
}

static void an_image_does_not_wait_for_a_node_that_is_long_dead(void **state)
{
	(void)state;
	struct sight sight;
	uint8_t digest[32] = {7};
	sight_init(&sight);
	stage_image(&sight.kit, digest, 2);
	sight_silent(&sight, 3, 4999);
	duty_tidy_publish(&sight.view, &sight.commands);
	assert_int_equal(sight.commands.count, 0);
	sight_silent(&sight, 3, 5000);
	duty_tidy_publish(&sight.view, &sight.commands);
	assert_int_equal(sight.commands.count, 1);
	assert_string_equal(sight.commands.command[0].image_publish.image, "debian");
	/* A leader that leads for less does not know. */
	sight.commands.count = 0;
	sight.view.lead_since_ms = sight.view.now_ms - 4999;
	duty_tidy_publish(&sight.view, &sight.commands);
	assert_int_equal(sight.commands.count, 0);
	sight_fini(&sight);
}

/* Applies what the leader proposes for the images, and returns the image. */
static const Pxe__Image *after_publishing(struct sight *sight)
{
	Pxe__Command command;
	sight->commands.count = 0;
	duty_tidy_publish(&sight->view, &sight->commands);
	for (unsigned i = 0; i < sight->commands.count; i++) {
		duty_pack(&sight->commands.command[i], &command);
		kit_expect(&sight->kit, kit_apply(&sight->kit, &command), V(OK), "");
	}
	return model_image(sight->kit.model, "debian");
}

static void put_profile(struct kit *kit, Pxe__Erases erases)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	profile.name = profile.image = (char *)(uintptr_t) "debian";
	profile.kernel = (char *)(uintptr_t) "vmlinuz";
	profile.erases = erases;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

static void installations_never_get_the_fallback_of_an_image(void **state)
{
	(void)state;
	struct sight sight;
	uint8_t old[32] = {7}, new[32] = {8};
	sight_init(&sight);
	stage_image(&sight.kit, old, 3);
	stage_image(&sight.kit, new, 1);
	sight_silent(&sight, 2, 5000);
	assert_int_equal(after_publishing(&sight)->current_digest.data[0], 7); /* node 3 lacks it */
	sight_silent(&sight, 3, 5000);
	assert_int_equal(after_publishing(&sight)->current_digest.data[0], 8);
	assert_false(after_publishing(&sight)->serves_fallback);

	sight_silent(&sight, 1, 5000);
	sight_silent(&sight, 2, 0);
	put_profile(&sight.kit, PXE__ERASES__ERASES_YES);
	assert_false(after_publishing(&sight)->serves_fallback);
	assert_int_equal(
		kit_delete(&sight.kit, PXE__OBJECT_KIND__OBJECT_PROFILE, "debian", false), V(OK));
	put_profile(&sight.kit, PXE__ERASES__ERASES_NO);
	assert_true(after_publishing(&sight)->serves_fallback);

	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	assert_int_equal(kit_host(&sight.kit, "n1", 1, 0, "10.0.0.200"), V(OK));
	once.host = (char *)(uintptr_t) "n1";
	once.profile = (char *)(uintptr_t) "debian";
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	kit_expect(&sight.kit, kit_apply(&sight.kit, &command), V(OK), "");
	assert_false(after_publishing(&sight)->serves_fallback);
	sight_fini(&sight);
}

static void a_node_leaves_only_when_a_sound_one_has_its_images(void **state)
{
	(void)state;
	struct sight sight;
	struct duty_conf_step step;
	uint8_t digest[32] = {7};
	sight_init(&sight);
	stage_image(&sight.kit, digest, 2);
	assert_int_equal(kit_leave(&sight.kit, "pxe2", false), V(OK));
	sight_at(&sight, 2000);
	sight.status[0].fault = PXE__NODE_FAULT__NODE_FAULT_READS;
	duty_conf(&sight.view, 0, &step, &sight.commands);
	assert_false(step.has_next);
	sight.status[0].fault = PXE__NODE_FAULT__NODE_FAULT_NONE;
	duty_conf(&sight.view, 0, &step, &sight.commands);
	assert_true(step.has_next);
	sight_fini(&sight);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_adds_is_refused_while_a_majority_has_no_room),
		cmocka_unit_test(a_renewal_adds_nothing_and_a_new_lease_does),
		cmocka_unit_test(the_level_waits_for_all_and_for_a_day),
		cmocka_unit_test(there_is_a_sweep_when_something_has_run_out),
		cmocka_unit_test(an_image_does_not_wait_for_a_node_that_is_long_dead),
		cmocka_unit_test(installations_never_get_the_fallback_of_an_image),
		cmocka_unit_test(a_node_leaves_only_when_a_sound_one_has_its_images),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

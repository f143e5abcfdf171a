/* Where a leader puts the service addresses, and when. */
#include "store/leader/duty_place.h"
#include "store/model/lookup/place.h"
#include "tests/unit/store/leader/sight.h"

#define SERVICE_IP 0x0a000015u /* 10.0.0.21 and so on */
#define LOOK_MS    100

struct watch {
	struct sight sight;
	struct duty_place place;
	uint64_t at_ms;
};

static void configure(struct kit *kit, unsigned count)
{
	uint8_t bytes[MODEL_SERVICE_MAX][4];
	ProtobufCBinaryData ips[MODEL_SERVICE_MAX];
	Pxe__Settings settings = *model_settings(kit->model);
	Pxe__Put put = PXE__PUT__INIT;
	for (unsigned i = 0; i < count; i++) {
		msg_ip4_put(SERVICE_IP + i, bytes[i]);
		ips[i] = kit_bytes(bytes[i], 4);
	}
	settings.service_ip = ips;
	settings.n_service_ip = count;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

/* One look; what comes out is applied. Returns how many addresses moved. */
static unsigned look(struct watch *watch)
{
	struct duty_commands *commands = &watch->sight.commands;
	commands->count = 0;
	duty_place_look(&watch->place, &watch->sight.view, false, commands);
	for (unsigned i = 0; i < commands->count; i++) {
		Pxe__Command command;
		duty_pack(&commands->command[i], &command);
		kit_expect(&watch->sight.kit, kit_apply(&watch->sight.kit, &command), V(OK), "");
	}
	return commands->count;
}

/* For so long all is as it is now. Returns how many addresses moved. */
static unsigned pass(struct watch *watch, uint64_t ms)
{
	unsigned moved = 0;
	for (uint64_t end_ms = watch->at_ms + ms; watch->at_ms < end_ms;) {
		uint64_t silent_ms[SIGHT_NODES + 1];
		for (unsigned id = 1; id <= SIGHT_NODES; id++)
			silent_ms[id] =
				watch->sight.view.now_ms - sight_peer(&watch->sight, id)->heard_ms;
		watch->at_ms += LOOK_MS;
		sight_at(&watch->sight, watch->at_ms);
		for (unsigned id = 2; id <= SIGHT_NODES; id++)
			if (silent_ms[id] > 0)
				sight_silent(&watch->sight, id, silent_ms[id] + LOOK_MS);
		moved += look(watch);
	}
	return moved;
}

static unsigned held_by(const struct watch *watch, uint64_t id)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(watch->sight.kit.model, places);
	unsigned held = 0;
	for (size_t i = 0; i < count; i++)
		held += places[i]->holder == id;
	return held;
}

static void watch_init(struct watch *watch, unsigned addresses)
{
	*watch = (struct watch){0};
	sight_init(&watch->sight);
	configure(&watch->sight.kit, addresses);
	assert_int_equal(look(watch), addresses);
}

static void each_has_its_share_and_a_silent_ones_moves_after_900_ms(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	for (unsigned id = 1; id <= 3; id++)
		assert_int_equal(held_by(&watch, id), 1);
	sight_silent(&watch.sight, 3, 1);
	assert_int_equal(pass(&watch, 800), 0);
	assert_int_equal(pass(&watch, 100), 1);
	assert_int_equal(held_by(&watch, 3), 0);
	sight_fini(&watch.sight);
}

static void one_that_is_heard_and_does_not_answer_has_none(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	watch.sight.raft[2].heard_at_ms -= 900;
	assert_int_equal(look(&watch), 1);
	assert_int_equal(held_by(&watch, 3), 0);
	sight_fini(&watch.sight);
}

static void one_that_drains_finishes_but_not_for_long(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	watch.sight.status[1].busy = 1;
	assert_int_equal(
		kit_mode(&watch.sight.kit, "pxe2", PXE__MEMBER_MODE__MEMBER_MODE_DRAIN), V(OK));
	assert_int_equal(pass(&watch, 10000), 0);
	assert_int_equal(pass(&watch, 200), 1);
	assert_int_equal(held_by(&watch, 2), 0);
	/* And has them all when nobody else can. */
	watch.sight.status[0].can_hold = watch.sight.status[2].can_hold = false;
	assert_int_equal(pass(&watch, 100), 3);
	assert_int_equal(held_by(&watch, 2), 3);
	sight_fini(&watch.sight);
}

static void a_drain_waits_for_downloads_that_cannot_be_continued(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	watch.sight.status[1].busy = watch.sight.status[1].fragile = 1;
	assert_int_equal(
		kit_mode(&watch.sight.kit, "pxe2", PXE__MEMBER_MODE__MEMBER_MODE_DRAIN), V(OK));
	assert_int_equal(pass(&watch, 400000), 0);
	watch.sight.status[1].conditions = CONDITION_BIT(STOPPING);
	assert_int_equal(pass(&watch, 200), 1);
	assert_int_equal(held_by(&watch, 2), 0);
	sight_fini(&watch.sight);
}

static void a_leader_that_has_just_begun_waits_for_who_has_not_told(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	sight_peer(&watch.sight, 3)->status = NULL;
	watch.sight.view.opened_ms = watch.sight.view.now_ms;
	assert_int_equal(pass(&watch, 900), 0);
	assert_int_equal(pass(&watch, 100), 1);
	sight_fini(&watch.sight);
}

static void a_process_that_stood_still_listens_first(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	watch.at_ms += 5000;
	sight_at(&watch.sight, watch.at_ms);
	sight_silent(&watch.sight, 2, 5000);
	assert_int_equal(look(&watch), 0);
	assert_int_equal(pass(&watch, 200), 0);
	assert_int_equal(pass(&watch, 100), 1);
	sight_fini(&watch.sight);
}

static void shares_are_made_equal_when_all_was_calm_and_nobody_is_busy(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	watch.sight.status[2].can_hold = false;
	assert_int_equal(pass(&watch, 100), 1);
	watch.sight.status[2].can_hold = true;
	watch.sight.status[0].busy = watch.sight.status[1].busy = 1;
	assert_int_equal(pass(&watch, 299000), 0);
	assert_int_equal(pass(&watch, 2000), 1);
	assert_int_equal(held_by(&watch, 3), 1);
	sight_fini(&watch.sight);
}

static void nothing_moves_while_a_move_is_not_applied(void **state)
{
	(void)state;
	struct watch watch;
	watch_init(&watch, 3);
	watch.sight.status[2].can_hold = false;
	watch.sight.commands.count = 0;
	duty_place_look(&watch.place, &watch.sight.view, true, &watch.sight.commands);
	assert_int_equal(watch.sight.commands.count, 0);
	assert_int_equal(look(&watch), 1);
	sight_fini(&watch.sight);
}

static void a_node_without_ipv6_gets_only_ipv4_addresses(void **state)
{
	(void)state;
	struct watch watch;
	struct kit *kit = &watch.sight.kit;
	uint8_t bytes[2][IP_BYTES_MAX];
	ProtobufCBinaryData ips[] = {msg_ip_field(SERVICE_IP, bytes[0]),
		msg_ip_field(IP6(0x20010db800200000, 5), bytes[1])};
	Pxe__Put put = PXE__PUT__INIT;
	watch_init(&watch, 1);
	Pxe__Settings settings = *model_settings(kit->model);
	settings.service_ip = ips;
	settings.n_service_ip = 2;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	assert_int_equal(look(&watch), 0); /* there is no IPv6 subnet yet */
	assert_int_equal(kit_subnet(kit, "lab6", "2001:db8:20::", 64, NULL), V(OK));
	for (unsigned i = 0; i < SIGHT_NODES; i++)
		watch.sight.status[i].ip6_disabled = true;
	assert_int_equal(look(&watch), 0);
	for (uint64_t id = 1; id <= SIGHT_NODES; id++) {
		watch.sight.status[id - 1].ip6_disabled = false;
		assert_int_equal(look(&watch), 1);
		assert_int_equal(model_place(kit->model, ips[1].data, ips[1].len)->holder, id);
		watch.sight.status[id - 1].ip6_disabled = true;
	}
	sight_fini(&watch.sight);
}

static void a_flapping_node_gets_no_address_back_that_has_moved_twice(void **state)
{
	(void)state;
	struct watch watch;
	unsigned moved = 0;
	watch_init(&watch, 3);
	for (unsigned i = 0; i < 8; i++) {
		watch.sight.status[2].can_hold = false;
		moved += pass(&watch, 5000);
		watch.sight.status[2].can_hold = true;
		moved += pass(&watch, 15000);
	}
	assert_in_range(moved, 3, 3 * 3);
	assert_int_equal(held_by(&watch, 3), 0);
	assert_int_equal(pass(&watch, 180000), 1);
	assert_int_equal(held_by(&watch, 3), 1);
	sight_fini(&watch.sight);
}

static void a_rolling_restart_ends_an_address_on_a_node_that_it_has_passed(void **state)
{
	(void)state;
	struct place_member member[] = {{.id = 1, .ability = PLACE_CAN, .age_ms = 40000},
		{.id = 2, .ability = PLACE_CAN, .age_ms = 20000}, {.id = 3},
		{.id = 4, .ability = PLACE_CAN, .age_ms = 900000}};
	struct place_address address = {.ip = SERVICE_IP, .holder = 3, .moves = 2};
	uint64_t holder;
	place_choose(member, 4, &address, 1, false, &holder);
	assert_int_equal(holder, 2);
	address.moves = 3;
	place_choose(member, 4, &address, 1, false, &holder);
	assert_int_equal(holder, 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_has_its_share_and_a_silent_ones_moves_after_900_ms),
		cmocka_unit_test(one_that_is_heard_and_does_not_answer_has_none),
		cmocka_unit_test(one_that_drains_finishes_but_not_for_long),
		cmocka_unit_test(a_drain_waits_for_downloads_that_cannot_be_continued),
		cmocka_unit_test(a_leader_that_has_just_begun_waits_for_who_has_not_told),
		cmocka_unit_test(a_process_that_stood_still_listens_first),
		cmocka_unit_test(shares_are_made_equal_when_all_was_calm_and_nobody_is_busy),
		cmocka_unit_test(a_flapping_node_gets_no_address_back_that_has_moved_twice),
		cmocka_unit_test(a_rolling_restart_ends_an_address_on_a_node_that_it_has_passed),
		cmocka_unit_test(nothing_moves_while_a_move_is_not_applied),
		cmocka_unit_test(a_node_without_ipv6_gets_only_ipv4_addresses),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

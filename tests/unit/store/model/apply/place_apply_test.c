/* Service addresses: who is to have one, and with whom the next holder has to reckon. */
#include "tests/unit/store/model/model_kit.h"

#define SERVICE(n) (0x0a000014u + (n)) /* 10.0.0.20 + n */

static int setup(void **state)
{
	struct kit *kit = calloc(1, sizeof(*kit));
	assert_non_null(kit);
	kit_init(kit);
	kit_join(kit, 2, PXE__MEMBER_ROLE__MEMBER_FULL);
	kit_join(kit, 3, PXE__MEMBER_ROLE__MEMBER_FULL);
	kit_join(kit, 4, PXE__MEMBER_ROLE__MEMBER_WITNESS);
	*state = kit;
	return 0;
}

static int teardown(void **state)
{
	struct kit *kit = *state;
	kit_assert_disk_is(&kit->disk, kit->model);
	kit_fini(kit);
	free(kit);
	return 0;
}

/* The first `count` service addresses, from number `first` on. */
static Pxe__Verdict configure(struct kit *kit, unsigned first, unsigned count)
{
	uint8_t bytes[MODEL_SERVICE_MAX + 1][4];
	ProtobufCBinaryData ips[MODEL_SERVICE_MAX + 1];
	Pxe__Settings settings = *model_settings(kit->model);
	Pxe__Put put = PXE__PUT__INIT;
	assert_true(count <= MODEL_SERVICE_MAX + 1);
	for (unsigned i = 0; i < count; i++) {
		msg_ip4_put(SERVICE(first + i), bytes[i]);
		ips[i] = kit_bytes(bytes[i], 4);
	}
	settings.service_ip = ips;
	settings.n_service_ip = count;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	return kit_put(kit, &put);
}

static const Pxe__Place *place(struct kit *kit, unsigned n)
{
	uint8_t bytes[4];
	msg_ip4_put(SERVICE(n), bytes);
	const Pxe__Place *found = model_place(kit->model, bytes, 4);
	assert_non_null(found);
	return found;
}

static Pxe__Verdict move(struct kit *kit, unsigned n, uint64_t holder, uint64_t serial)
{
	uint8_t bytes[4];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceMove message = PXE__PLACE_MOVE__INIT;
	msg_ip4_put(SERVICE(n), bytes);
	message.ip = kit_bytes(bytes, 4);
	message.holder = holder;
	message.serial = serial;
	command.op_case = PXE__COMMAND__OP_PLACE_MOVE;
	command.place_move = &message;
	return kit_apply(kit, &command);
}

static Pxe__Verdict taken(struct kit *kit, unsigned n, uint64_t origin, uint64_t serial)
{
	uint8_t bytes[4];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceTaken message = PXE__PLACE_TAKEN__INIT;
	msg_ip4_put(SERVICE(n), bytes);
	message.ip = kit_bytes(bytes, 4);
	message.serial = serial;
	command.origin = origin;
	command.incarnation = 1;
	command.seq = ++kit->now_ms; /* any that is new */
	command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	command.place_taken = &message;
	return kit_apply(kit, &command);
}

static void test_the_settings_make_and_drop_places(void **state)
{
	struct kit *kit = *state;
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	uint32_t before = ip_v4(model_server_ip(kit->model));
	kit_expect(kit, configure(kit, 1, 2), V(OK), "");
	assert_int_equal(model_places(kit->model, places), 2);
	assert_int_equal(model_server_ip(kit->model), SERVICE(1));
	assert_int_equal(place(kit, 1)->slot, 0);
	assert_int_equal(place(kit, 2)->slot, 1);
	uint64_t serial = place(kit, 2)->serial;
	kit_expect(kit, configure(kit, 2, 2), V(OK), "");
	assert_int_equal(model_places(kit->model, places), 2);
	assert_int_equal(place(kit, 2)->serial, serial); /* untouched */
	assert_int_equal(place(kit, 2)->slot, 1);
	assert_int_equal(place(kit, 3)->slot, 0); /* free again */
	assert_true(place(kit, 3)->serial > serial + 1);
	kit_expect(kit, configure(kit, 1, 0), V(OK), "");
	assert_int_equal(model_places(kit->model, places), 0);
	assert_int_equal(model_server_ip(kit->model), before);
	kit_expect(kit, configure(kit, 1, MODEL_SERVICE_MAX), V(OK), "");
	kit_expect(kit, configure(kit, 1, MODEL_SERVICE_MAX + 1), V(INVALID), "use at most 16");
}

static void test_a_service_address_is_nobody_elses(void **state)
{
	struct kit *kit = *state;
	/* Node 2 has 10.0.0.202; the kit's subnet is 10.0.0.0/24. */
	kit_expect(kit, configure(kit, 182, 1), V(CONFLICT), "the address of node pxe2");
	kit_expect(kit, configure(kit, 235, 1), V(CONFLICT), "broadcast");
	kit_expect(kit, kit_host(kit, "n1", 1, 0, "10.0.0.60"), V(OK), "");
	kit_expect(kit, configure(kit, 40, 1), V(CONFLICT), "reserved for host n1");
	kit_expect(kit, configure(kit, 41, 1), V(OK), "");
	/* And the other way round. */
	kit_expect(kit, kit_host(kit, "n2", 2, 0, "10.0.0.61"), V(INVALID), "a service address");
}

static void test_a_move_needs_the_serial_and_a_node_that_serves(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, configure(kit, 1, 1), V(OK), "");
	uint64_t serial = place(kit, 1)->serial;
	kit_expect(kit, move(kit, 1, 1, serial + 1), V(CONFLICT), "has changed in the meantime");
	kit_expect(kit, move(kit, 1, 77, serial), V(INVALID), "cannot own");
	kit_expect(kit, move(kit, 1, 4, serial), V(INVALID), "cannot own");
	kit_expect(kit, move(kit, 9, 1, serial), V(NOT_FOUND), "not a service address");
	kit_expect(kit, move(kit, 1, 1, serial), V(OK), "");
	assert_int_equal(place(kit, 1)->holder, 1);
	assert_int_equal(place(kit, 1)->n_maybe, 0);
	assert_true(place(kit, 1)->serial > serial);
	assert_int_equal(model_place_serial(kit->model), place(kit, 1)->serial);
	/* To where it is already: nothing changes. */
	serial = place(kit, 1)->serial;
	kit_expect(kit, move(kit, 1, 1, serial), V(OK), "");
	assert_int_equal(place(kit, 1)->serial, serial);
}

static void test_who_may_have_it_is_kept_until_it_is_taken(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, configure(kit, 1, 1), V(OK), "");
	kit_expect(kit, move(kit, 1, 1, place(kit, 1)->serial), V(OK), "");
	uint64_t first = place(kit, 1)->serial;
	kit_expect(kit, move(kit, 1, 2, first), V(OK), "");
	kit_expect(kit, taken(kit, 1, 1, first), V(STALE), "assigned to another node");
	kit_expect(
		kit, taken(kit, 1, 1, place(kit, 1)->serial), V(STALE), "assigned to another node");
	kit_expect(kit, move(kit, 1, 3, place(kit, 1)->serial), V(OK), "");
	assert_int_equal(place(kit, 1)->n_maybe, 2);
	assert_int_equal(place(kit, 1)->maybe[0], 1);
	assert_int_equal(place(kit, 1)->maybe[1], 2);
	/* Back to one of them: it need not reckon with itself. */
	kit_expect(kit, move(kit, 1, 1, place(kit, 1)->serial), V(OK), "");
	assert_int_equal(place(kit, 1)->n_maybe, 2);
	assert_int_equal(place(kit, 1)->maybe[0], 2);
	assert_int_equal(place(kit, 1)->maybe[1], 3);
	assert_false(place(kit, 1)->taken);
	kit_expect(kit, taken(kit, 1, 1, place(kit, 1)->serial), V(OK), "");
	assert_true(place(kit, 1)->taken);
	assert_int_equal(place(kit, 1)->n_maybe, 0);
	/* From now on it is its alone; to nobody, and it is reckoned with. */
	kit_expect(kit, move(kit, 1, 0, place(kit, 1)->serial), V(OK), "");
	assert_int_equal(place(kit, 1)->holder, 0);
	assert_int_equal(place(kit, 1)->n_maybe, 1);
	assert_int_equal(place(kit, 1)->maybe[0], 1);
}

static void test_placements_leave_the_revision_alone(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, configure(kit, 1, 1), V(OK), "");
	uint64_t revision = model_revision(kit->model);
	kit_expect(kit, move(kit, 1, 1, place(kit, 1)->serial), V(OK), "");
	kit_expect(kit, taken(kit, 1, 1, place(kit, 1)->serial), V(OK), "");
	assert_int_equal(model_revision(kit->model), revision);
}

/* A member's removal leaves what it held to nobody, and it is reckoned with. */
static void test_a_removed_member_leaves_its_addresses(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, configure(kit, 1, 2), V(OK), "");
	kit_expect(kit, move(kit, 1, 2, place(kit, 1)->serial), V(OK), "");
	kit_expect(kit, move(kit, 2, 3, place(kit, 2)->serial), V(OK), "");
	kit_expect(kit, taken(kit, 1, 2, place(kit, 1)->serial), V(OK), "");
	kit_expect(kit, taken(kit, 2, 3, place(kit, 2)->serial), V(OK), "");
	uint64_t serial = place(kit, 1)->serial, other = place(kit, 2)->serial;
	kit_expect(kit, kit_leave(kit, "pxe2", true), V(OK), "");
	assert_int_equal(place(kit, 1)->holder, 2); /* until the leader moves it */
	kit_expect(kit, move(kit, 2, 2, other), V(INVALID), "cannot own");
	kit_expect(kit, kit_gone(kit, 2), V(OK), "");
	assert_int_equal(place(kit, 1)->holder, 0);
	assert_false(place(kit, 1)->taken);
	assert_true(place(kit, 1)->serial > serial);
	assert_int_equal(place(kit, 1)->n_maybe, 1);
	assert_int_equal(place(kit, 1)->maybe[0], 2);
	assert_int_equal(place(kit, 2)->serial, other); /* not its */
	kit_expect(
		kit, taken(kit, 1, 0, place(kit, 1)->serial), V(STALE), "assigned to another node");
	kit_expect(kit, move(kit, 1, 3, place(kit, 1)->serial), V(OK), "");
	assert_int_equal(place(kit, 1)->n_maybe, 1); /* nobody speaks for it: the wait is full */
}

static void test_who_goes_on_alone_reckons_with_the_others(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, configure(kit, 1, 2), V(OK), "");
	kit_expect(kit, move(kit, 1, 2, place(kit, 1)->serial), V(OK), "");
	kit_expect(kit, taken(kit, 1, 2, place(kit, 1)->serial), V(OK), "");
	kit_expect(kit, move(kit, 2, 1, place(kit, 2)->serial), V(OK), "");
	kit_expect(kit, move(kit, 2, 3, place(kit, 2)->serial), V(OK), "");
	kit_expect(kit, kit_recover(kit, 1, 1, false, 0), V(OK), "");
	assert_int_equal(place(kit, 1)->holder, 0);
	assert_int_equal(place(kit, 1)->n_maybe, 1);
	assert_int_equal(place(kit, 1)->maybe[0], 2);
	assert_int_equal(place(kit, 2)->holder, 0);
	kit_expect(kit, move(kit, 2, 1, place(kit, 2)->serial), V(OK), "");
	assert_int_equal(place(kit, 2)->n_maybe, 1);
	assert_int_equal(place(kit, 2)->maybe[0], 3);
}

static void test_a_service_address_stays_an_address_of_a_host(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, configure(kit, 107, 2), V(OK), ""); /* 10.0.0.127 and .128 */
	kit_expect(kit, kit_subnet(kit, "lab", "10.0.0.0", 24, "10.0.0.127"), V(CONFLICT),
		"the gateway address of subnet lab");
	kit_expect(kit, kit_subnet(kit, "lab", "10.0.0.0", 25, NULL), V(CONFLICT),
		"the broadcast address of subnet lab");
	kit_expect(kit, kit_subnet(kit, "lab", "10.0.0.0", 23, "10.0.0.1"), V(OK), "");
	kit_expect(kit, configure(kit, 0, 0), V(OK), "");
	kit_expect(kit, kit_subnet(kit, "lab", "10.0.0.0", 25, NULL), V(OK), "");
	kit_expect(kit, configure(kit, 108, 1), V(OK), ""); /* in no subnet now */
	kit_expect(kit, kit_subnet(kit, "more", "10.0.0.128", 25, NULL), V(CONFLICT),
		"the network address of subnet more");
}

static void test_an_address_that_is_leased_is_none(void **state)
{
	struct kit *kit = *state;
	uint32_t leased = kit_ip("10.0.0.12");
	kit_expect(kit, kit_bind(kit, 1, leased, 100, true), V(OK), "");
	kit_expect(kit, configure(kit, leased - SERVICE(0), 1), V(CONFLICT), "leased to a client");
	kit_expect(kit, configure(kit, leased + 1 - SERVICE(0), 1), V(OK), "");
	/* And the pool gives it to nobody. */
	for (unsigned n = 2; n < 12; n++) {
		(void)kit_bind(kit, n, leased + 1, 100, true);
		assert_int_equal(kit_state(kit, leased + 1), S(FREE));
		kit_offer(kit, n, leased + 1);
		assert_int_equal(kit_state(kit, leased + 1), S(FREE));
	}
	assert_int_equal(kit->result.verdict, V(POOL_FULL));
}

static void test_a_record_with_an_impossible_slot_is_not_loaded(void **state)
{
	uint8_t key[5] = {'A', 10, 0, 0, 20}, value[64];
	Pxe__Place record = PXE__PLACE__INIT;
	struct model *model = model_new();
	(void)state;
	record.ip = kit_bytes(key + 1, 4);
	record.slot = MODEL_SERVICE_MAX;
	size_t bytes = pxe__place__pack(&record, value);
	assert_int_not_equal(model_load(model, key, sizeof(key), value, bytes), 0);
	record.slot = MODEL_SERVICE_MAX - 1;
	bytes = pxe__place__pack(&record, value);
	assert_int_equal(model_load(model, key, sizeof(key), value, bytes), 0);
	model_free(model);
}

static void test_the_first_settings_may_name_service_addresses(void **state)
{
	const struct kit *kit = *state;
	uint8_t bytes[2][4];
	ProtobufCBinaryData ips[2];
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	Pxe__Settings settings = *model_settings(kit->model);
	struct kit *fresh = calloc(1, sizeof *fresh);
	assert_non_null(fresh);
	for (unsigned i = 0; i < 2; i++) {
		msg_ip4_put(SERVICE(i), bytes[i]);
		ips[i] = kit_bytes(bytes[i], 4);
	}
	settings.service_ip = ips;
	settings.n_service_ip = 2;
	*fresh = (struct kit){.model = model_new(), .now_ms = KIT_START_MS};
	fresh->sink = kit_sink(&fresh->disk);
	model_bootstrap(fresh->model, &settings, model_member(kit->model, 1), state_level_max(),
		KIT_START_MS, &fresh->sink);
	assert_int_equal(model_places(fresh->model, places), 2);
	assert_int_equal(places[0]->serial, 1);
	assert_int_equal(places[1]->slot, 1);
	assert_int_equal(model_place_serial(fresh->model), 2);
	assert_int_equal(move(fresh, 1, 1, 2), V(OK));
	kit_assert_disk_is(&fresh->disk, fresh->model);
	kit_fini(fresh);
	free(fresh);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_the_first_settings_may_name_service_addresses, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_settings_make_and_drop_places, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_service_address_is_nobody_elses, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_move_needs_the_serial_and_a_node_that_serves, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_who_may_have_it_is_kept_until_it_is_taken, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_placements_leave_the_revision_alone, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_removed_member_leaves_its_addresses, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_who_goes_on_alone_reckons_with_the_others, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_service_address_stays_an_address_of_a_host, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_an_address_that_is_leased_is_none, setup, teardown),
		cmocka_unit_test(test_a_record_with_an_impossible_slot_is_not_loaded),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* tests/unit/store/model/update/state_level_fields_test.c: what a level does not have is refused, and what an
 * older writer does not know is kept. */
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "store/compat/model/update/put_level8.h"
#include "store/model/state/levels.h"
#include "store/model/update/state_level_fields.h"
#include "tests/unit/beside.h"
#include "tests/unit/store/model/model_kit.h"

/* As if these had come later. */
static const struct state_level_item later_items[] = {
	{&pxe__subnet__descriptor, "mtu", 3, "--mtu"},
	{&pxe__subnet__descriptor, "ntp_ip", 3, NULL},
	{&pxe__subnet_dhcp__descriptor, "SUBNET_DHCP_OFF", 4, NULL},
	{&pxe__option__descriptor, "always", 5, NULL},
	{&pxe__command__descriptor, "seen", 6, NULL},
};
static const struct state_level_table later = {
	later_items, sizeof later_items / sizeof later_items[0]};

static uint8_t ntp[2][4] = {{10, 0, 0, 7}, {10, 0, 0, 8}};

static uint32_t needed(const Pxe__Subnet *subnet, uint32_t level, const char *what)
{
	struct state_level_flaw flaw = {0};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = (Pxe__Subnet *)(uintptr_t)subnet;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	assert_false(state_level_admits(&later, level, &command.base, &flaw));
	assert_string_equal(flaw.what, what);
	return flaw.level;
}

static void a_field_needs_its_level_once_it_says_something(void **state)
{
	(void)state;
	struct state_level_flaw flaw;
	ProtobufCBinaryData ip = kit_bytes(ntp[0], 4);
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	assert_true(state_level_admits(&later, 1, &subnet.base, &flaw));
	subnet.mtu = 9000;
	assert_int_equal(needed(&subnet, 2, "--mtu"), 3);
	assert_true(state_level_admits(&later, 3, &subnet.base, &flaw));
	subnet.mtu = 0;
	subnet.ntp_ip = &ip;
	subnet.n_ntp_ip = 1;
	assert_int_equal(needed(&subnet, 2, "ntp_ip of a Subnet"), 3);
}

static void values_of_enums_commands_and_inner_messages_have_levels(void **state)
{
	(void)state;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	Pxe__Option option = PXE__OPTION__INIT, *options = &option;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Seen seen = PXE__SEEN__INIT;
	struct state_level_flaw flaw;
	subnet.dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
	assert_int_equal(needed(&subnet, 3, "SUBNET_DHCP_OFF of a Subnet"), 4);
	subnet.options = &options;
	subnet.n_options = 1;
	option.always = true;
	assert_int_equal(needed(&subnet, 4, "always of a Option"), 5);
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	assert_false(state_level_admits(&later, 5, &command.base, &flaw));
	assert_true(state_level_admits(&later, 6, &command.base, &flaw));
}

static void what_no_version_here_knows_is_refused_at_every_level(void **state)
{
	(void)state;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t data[] = {1};
	ProtobufCMessageUnknownField unknown = {
		.tag = 900, .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT, .len = 1, .data = data};
	subnet.dhcp = (Pxe__SubnetDhcp)99;
	assert_int_equal(needed(&subnet, 1000, "dhcp 99 of a Subnet"), 0);
	subnet.dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_ON;
	subnet.base.unknown_fields = &unknown;
	subnet.base.n_unknown_fields = 1;
	assert_int_equal(needed(&subnet, 1000, "an unknown field of a Subnet"), 0);
}

/* A version that does not know a field must come to the same as one that does. */
static void the_state_refuses_an_unknown_field(void **state)
{
	(void)state;
	struct kit kit;
	uint8_t data[] = {1};
	ProtobufCMessageUnknownField unknown = {
		.tag = 900, .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT, .len = 1, .data = data};
	for (uint32_t level = STATE_LEVEL_MIN; level <= state_level_max(); level++) {
		uint8_t mac[6];
		ProtobufCBinaryData macs = kit_bytes(mac, 6);
		Pxe__Host host = PXE__HOST__INIT;
		kit_mac(1, mac);
		host.mac = &macs;
		host.n_mac = 1;
		host.name = (char *)(uintptr_t) "n1";
		host.base.unknown_fields = &unknown;
		host.base.n_unknown_fields = 1;
		kit_init_at(&kit, level);
		assert_int_equal(kit_put_host(&kit, &host), V(UNSUPPORTED));
		assert_null(model_host(kit.model, "n1"));
		kit_fini(&kit);
	}
}

static void an_older_writer_changes_what_it_knows_alone(void **state)
{
	(void)state;
	ProtobufCBinaryData ips[2] = {kit_bytes(ntp[0], 4), kit_bytes(ntp[1], 4)};
	Pxe__Subnet old = PXE__SUBNET__INIT, now = PXE__SUBNET__INIT;
	old.mtu = 9000;
	old.lease_s = 100;
	old.ntp_ip = ips;
	old.n_ntp_ip = 2;
	now.lease_s = 200;
	now.ntp_ip = ips; /* carried along unread: not twice */
	now.n_ntp_ip = 1;
	Pxe__Subnet *kept = msg_copy(&now.base);
	state_level_keep(&later, 3, &old.base, &kept->base);
	assert_true(msg_equal(&kept->base, &now.base));
	state_level_keep(&later, 2, &old.base, &kept->base);
	assert_int_equal(kept->lease_s, 200);
	assert_int_equal(kept->mtu, 9000);
	assert_int_equal(kept->n_ntp_ip, 2);
	assert_memory_equal(kept->ntp_ip[1].data, ntp[1], 4);
	pxe__subnet__free_unpacked(kept, NULL);
}

/* Replaces the group `rack`, which is locked and has a bond, by one without both. */
static Pxe__Verdict replace_group(struct kit *kit, Pxe__Put put)
{
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put first = PXE__PUT__INIT;

	group.name = (char[]){"rack"};
	group.locked = true;
	group.bond = PXE__BOND__BOND_LACP;
	first.level = state_level_max();
	put.object_case = first.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = first.group = &group;
	assert_int_equal(kit_put(kit, &first), V(OK));
	group.locked = false;
	group.bond = PXE__BOND__BOND_UNSET;
	return kit_put(kit, &put);
}

static void a_flag_keeps_only_the_lock(void **state)
{
	Pxe__Put put = PXE__PUT__INIT;
	struct kit kit;

	(void)state;
	put.level = state_level_max();
	kit_init_bare(&kit);
	assert_int_equal(replace_group(&kit, put), V(OK));
	assert_false(model_group(kit.model, "rack")->locked);
	put.keep_protection = true;
	assert_int_equal(replace_group(&kit, put), V(OK));
	assert_true(model_group(kit.model, "rack")->locked);
	assert_int_equal(model_group(kit.model, "rack")->bond, PXE__BOND__BOND_UNSET);
	kit_fini(&kit);
}

/* The level may be raised between the proposal and its commit. */
static void the_form_for_level_8_keeps_the_lock_at_both_levels(void **state)
{
	(void)state;
	for (uint32_t level = STATE_LEVEL_MIN; level <= STATE_LEVEL_KEEP_FLAGS; level++) {
		Pxe__Put put = PXE__PUT__INIT;
		struct kit kit;

		put.level = state_level_max();
		put.keep_protection = true;
		kit_init_at(&kit, level);
		assert_int_equal(replace_group(&kit, put),
			level == STATE_LEVEL_MIN ? V(UNSUPPORTED) : V(OK));
		put_level8_encode(&put);
		assert_int_equal(replace_group(&kit, put), V(OK));
		assert_true(model_group(kit.model, "rack")->locked);
		assert_int_equal(model_group(kit.model, "rack")->bond, PXE__BOND__BOND_LACP);
		kit_fini(&kit);
	}
}

/* A writer of level 1 reaches every row of put_level8.c. */
static void the_rows_for_level_8_name_fields_that_exist(void **state)
{
	(void)state;
	for (const struct kind *kind = kind_next(NULL); kind != NULL; kind = kind_next(kind)) {
		ProtobufCMessage *old = protobuf_c_message_unpack(kind->type, NULL, 0, NULL);
		ProtobufCMessage *now = msg_copy(old);

		put_level8_keep(1, old, now);
		assert_true(msg_equal(old, now));
		protobuf_c_message_free_unpacked(old, NULL);
		protobuf_c_message_free_unpacked(now, NULL);
	}
}

static void each_line_of_the_table_names_something_that_exists(void **state)
{
	(void)state;
	for (size_t i = 0; i < state_level_table.count; i++) {
		const struct state_level_item *item = &state_level_table.items[i];
		const ProtobufCMessageDescriptor *message = item->of;
		const ProtobufCEnumDescriptor *values = item->of;
		assert_true(item->level > STATE_LEVEL_MIN);
		assert_true(item->level <= state_level_max());
		if (message->magic == PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC)
			assert_non_null(protobuf_c_message_descriptor_get_field_by_name(
				message, item->name));
		else
			assert_non_null(
				protobuf_c_enum_descriptor_get_value_by_name(values, item->name));
	}
}

/* ---- what each release had */

struct walk {
	uint32_t level; /* of the release */
	char *surface;  /* of that release: lines "message NAME TYPE FIELD = NUMBER" */
	const void *seen[128];
	size_t seen_count;
};

static char *read_surface(uint32_t level)
{
	static char text[1 << 18];
	char name[64];
	snprintf(name, sizeof name, "surface/%s.txt", rule_level_release(level));
	char *path = beside(name);
	FILE *file = fopen(path, "r");
	free(path);
	assert_non_null(file);
	text[fread(text, 1, sizeof text - 1, file)] = '\0';
	fclose(file);
	return text;
}

static bool has_later_level(const struct walk *walk, const void *of, const char *name)
{
	for (size_t i = 0; i < state_level_table.count; i++) {
		const struct state_level_item *item = &state_level_table.items[i];

		if (item->of == of && strcmp(item->name, name) == 0)
			return item->level > walk->level;
	}
	return false;
}

/* Had it a line "message TYPE ... NAME = NUMBER"? */
static void expect_known(
	const struct walk *walk, const void *of, const char *type, const char *name, int number)
{
	char begin[96], end[96];
	snprintf(begin, sizeof begin, "\nmessage %s ", type + strlen("pxe."));
	snprintf(end, sizeof end, " %s = %d\n", name, number);
	for (const char *at = walk->surface; (at = strstr(at, begin)) != NULL; at++) {
		const char *stop = strstr(at, end), *line = strchr(at + 1, '\n');
		if (stop != NULL && stop < line)
			return;
	}
	if (!has_later_level(walk, of, name))
		fail_msg("%s.%s came after %s: it needs a level above %u in state_level_fields.c",
			type, name, rule_level_release(walk->level), walk->level);
}

static void walk_enum(const struct walk *walk, const ProtobufCEnumDescriptor *values)
{
	for (unsigned i = 0; i < values->n_values; i++)
		expect_known(walk, values, values->name, values->values[i].name,
			values->values[i].value);
}

/* Messages hold none of their own kind. */
static void walk_message(struct walk *walk, const ProtobufCMessageDescriptor *message)
{
	for (size_t i = 0; i < walk->seen_count; i++)
		if (walk->seen[i] == message)
			return;
	assert_true(walk->seen_count < sizeof walk->seen / sizeof walk->seen[0]);
	walk->seen[walk->seen_count++] = message;
	for (unsigned i = 0; i < message->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->fields[i];
		expect_known(walk, message, message->name, field->name, (int)field->id);
		if (has_later_level(walk, message, field->name))
			continue; /* what is in it came with it */
		if (field->type == PROTOBUF_C_TYPE_MESSAGE)
			walk_message(walk, field->descriptor);
		else if (field->type == PROTOBUF_C_TYPE_ENUM)
			walk_enum(walk, field->descriptor);
	}
}

static void whatever_a_command_can_say_has_a_level(void **state)
{
	(void)state;
	for (uint32_t level = STATE_LEVEL_MIN; level < state_level_max(); level++) {
		struct walk walk = {.level = level, .surface = read_surface(level)};
		walk_message(&walk, &pxe__command__descriptor);
		assert_true(walk.seen_count > 40);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_field_needs_its_level_once_it_says_something),
		cmocka_unit_test(values_of_enums_commands_and_inner_messages_have_levels),
		cmocka_unit_test(what_no_version_here_knows_is_refused_at_every_level),
		cmocka_unit_test(the_state_refuses_an_unknown_field),
		cmocka_unit_test(an_older_writer_changes_what_it_knows_alone),
		cmocka_unit_test(a_flag_keeps_only_the_lock),
		cmocka_unit_test(the_form_for_level_8_keeps_the_lock_at_both_levels),
		cmocka_unit_test(the_rows_for_level_8_name_fields_that_exist),
		cmocka_unit_test(each_line_of_the_table_names_something_that_exists),
		cmocka_unit_test(whatever_a_command_can_say_has_a_level),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

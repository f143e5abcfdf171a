/* Only `locked: no` ends a lock, and a locked host gets no further undeclared profile [P10]. */
#include "proto/rule/kind.h"
#include "tests/unit/store/model/boot_kit.h"

#define LOST       "would lose the lock"
#define UNDECLARED "cannot tell whether"

/* A host or, without a card and a UUID, a group. */
struct object {
	const char *name, *group, *profile;
	unsigned card;
	uint8_t uuid; /* its first byte */
	bool locked, replaces, is_removed;
	Pxe__Match *match;
};

struct room {
	Pxe__ChangeSet__Part part;
	Pxe__Put put;
	Pxe__Delete remove;
	Pxe__Host host;
	Pxe__Group group;
	ProtobufCBinaryData mac;
	uint8_t uuid[16];
	char *groups[1];
};

static void fill(struct room *room, struct object object)
{
	const bool is_host = object.card != 0 || object.uuid != 0;

	*room = (struct room){PXE__CHANGE_SET__PART__INIT, PXE__PUT__INIT, PXE__DELETE__INIT,
		PXE__HOST__INIT, PXE__GROUP__INIT, mac_of(object.card), {0}, {text(object.group)}};
	room->host.name = room->group.name = room->remove.name = text(object.name);
	room->host.locked = room->group.locked = object.locked;
	room->host.profile = room->group.profile =
		text(object.profile != NULL ? object.profile : "");
	room->host.mac = &room->mac;
	room->host.n_mac = object.card != 0;
	for (uint8_t i = 0; i < sizeof room->uuid; i++)
		room->uuid[i] = (uint8_t)(object.uuid + 3 * i);
	room->host.uuid = kit_bytes(room->uuid, object.uuid != 0 ? sizeof room->uuid : 0);
	room->host.groups = room->groups;
	room->host.n_groups = object.group != NULL;
	room->group.match = object.match;
	kind_put_set(&room->put, is_host ? &room->host.base : &room->group.base);
	room->put.level = state_level_max();
	room->put.replaces_machine = object.replaces;
	room->remove.kind = is_host ? KIND(HOST) : KIND(GROUP);
	room->remove.even_if_used = true;
	room->part.change_case = object.is_removed ? PXE__CHANGE_SET__PART__CHANGE_REMOVE
						   : PXE__CHANGE_SET__PART__CHANGE_PUT;
	if (object.is_removed)
		room->part.remove = &room->remove;
	else
		room->part.put = &room->put;
}

/* `refusal` NULL: the change is accepted. Otherwise the state must stay as it was. */
static void change(struct kit *kit, const char *refusal, const struct object *objects, size_t count)
{
	struct room room[3];
	Pxe__ChangeSet__Part *parts[] = {&room[0].part, &room[1].part, &room[2].part};
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;
	struct kit_disk before = {0};
	Pxe__Verdict verdict;

	for (size_t i = 0; i < count; i++)
		fill(&room[i], objects[i]);
	set.parts = parts;
	set.n_parts = count;
	kit_dump(kit->model, &before);
	if (count > 1)
		verdict = apply(kit, PXE__COMMAND__OP_CHANGE_SET, &set);
	else if (objects[0].is_removed)
		verdict = apply(kit, PXE__COMMAND__OP_REMOVE, &room[0].remove);
	else
		verdict = kit_put(kit, &room[0].put);
	kit_expect(kit, verdict, refusal != NULL ? V(CONFLICT) : V(OK),
		refusal != NULL ? refusal : "");
	if (refusal != NULL)
		kit_assert_disk_is(&before, kit->model);
	kit_disk_fini(&before);
}

#define CHANGE(refusal, ...)                                                                       \
	change(*state, refusal, (struct object[]){__VA_ARGS__},                                    \
		sizeof(struct object[]){__VA_ARGS__} / sizeof(struct object))
#define ACCEPT(...) CHANGE(NULL, __VA_ARGS__)

static int setup(void **state)
{
	*state = calloc(1, sizeof(struct kit));
	assert_non_null(*state);
	kit_init(*state);
	put_profile(*state, "vague", PXE__ENDS__ENDS_ADDRESS, "");
	return 0;
}

static void a_locked_host_keeps_its_machine_until_it_is_unlocked(void **state)
{
	ACCEPT({"db", .card = 1, .uuid = 1, .locked = true});
	CHANGE(LOST, {"db", .card = 1, .is_removed = true});
	CHANGE(LOST, {"db", .card = 2, .uuid = 1, .locked = true});
	CHANGE(LOST, {"db", .card = 1, .uuid = 2, .locked = true});
	CHANGE(LOST, {"db", .card = 1, .locked = true});
	CHANGE(LOST, {"db", .card = 1, .is_removed = true}, {"other", .card = 1, .uuid = 1});
	ACCEPT({"db", .card = 1, .is_removed = true},
		{"new", .card = 1, .uuid = 1, .locked = true});
	ACCEPT({"new", .card = 1, .uuid = 1});
	ACCEPT({"new", .card = 1, .is_removed = true});
}

static void a_host_without_cards_keeps_its_uuid(void **state)
{
	ACCEPT({"db", .uuid = 1, .locked = true});
	CHANGE(LOST, {"db", .uuid = 2, .locked = true});
	CHANGE(LOST, {"db", .uuid = 1, .is_removed = true});
	ACCEPT({"db", .card = 1, .uuid = 1, .locked = true});
}

static void new_hardware_must_get_the_lock(void **state)
{
	ACCEPT({"vault", .locked = true}, {"db", .group = "vault", .card = 1});
	CHANGE(LOST, {"db", .card = 2, .replaces = true});
	ACCEPT({"db", .group = "vault", .card = 2, .replaces = true});
}

static void a_member_leaves_only_for_another_lock(void **state)
{
	ACCEPT({"vault", .locked = true}, {.name = "rack"}, {"db", .group = "vault", .card = 1});
	CHANGE("--locked yes --remove-group vault", {"db", .group = "rack", .card = 1});
	CHANGE(LOST, {"vault", .is_removed = true});
	ACCEPT({"vault", .is_removed = true}, {"safe", .locked = true},
		{"db", .group = "safe", .card = 1});
	ACCEPT({"db", .group = "safe", .card = 1, .locked = true});
	CHANGE(LOST, {"db", .card = 1});
	ACCEPT({"db", .card = 1, .locked = true});
	ACCEPT({"db", .card = 1});
	ACCEPT({"db", .group = "safe", .card = 1});
	ACCEPT({.name = "safe"}, {"db", .card = 1});
}

static void a_locked_match_may_only_grow(void **state)
{
	char *macs[] = {text("02:00:00:00:00:01"), text("02:00:00:00:00:02"), text("52:54:*")};
	char *facts[] = {text("model=R640"), text("model=R650"), text("vendor=Dell")};
	Pxe__Match two = PXE__MATCH__INIT, all, second, models;

	two.mac = macs;
	two.n_mac = 2;
	all = second = two;
	all.n_mac = 3;
	second.mac = macs + 1;
	ACCEPT({"vault", .locked = true, .match = &two});
	ACCEPT({"vault", .locked = true, .match = &all});
	CHANGE(LOST, {"vault", .locked = true, .match = &two});
	CHANGE(LOST, {"vault", .locked = true, .match = &second});
	CHANGE(LOST, {"vault", .locked = true});
	CHANGE(LOST, {"vault", .is_removed = true});
	ACCEPT({"db", .card = 1, .locked = true});
	ACCEPT({"vault", .is_removed = true}, {"safe", .locked = true, .match = &second});

	models = second;
	models.hardware = facts;
	models.n_hardware = 1;
	CHANGE(LOST, {"safe", .locked = true, .match = &models});
	ACCEPT({"safe", .match = &models});
	ACCEPT({"safe", .locked = true, .match = &models});
	second = models;
	models.n_hardware = 2;
	ACCEPT({"safe", .locked = true, .match = &models});
	CHANGE(LOST, {"safe", .locked = true, .match = &second});
	models.n_hardware = 3;
	CHANGE(LOST, {"safe", .locked = true, .match = &models});
}

static void a_host_may_go_if_a_match_keeps_its_machine_locked(void **state)
{
	char *macs[] = {text("02:*")};
	Pxe__Match match = PXE__MATCH__INIT;

	match.mac = macs;
	match.n_mac = 1;
	ACCEPT({"vault", .locked = true, .match = &match}, {"db", .card = 1});
	ACCEPT({"db", .card = 1, .is_removed = true});
}

static void the_subnet_of_a_locked_match_stays(void **state)
{
	char *subnets[] = {text("far")};
	Pxe__Match match = PXE__MATCH__INIT;
	struct kit *kit = *state;

	match.subnet = subnets;
	match.n_subnet = 1;
	kit_expect(kit, kit_subnet(kit, "far", "10.9.0.0", 24, "10.9.0.1"), V(OK), "");
	ACCEPT({"vault", .locked = true, .match = &match});
	kit_expect(kit, kit_delete(kit, KIND(SUBNET), "far", true), V(CONFLICT), LOST);
	assert_non_null(model_subnet(kit->model, "far"));
}

static void a_locked_scope_gets_no_undeclared_profile(void **state)
{
	ACCEPT({"db", .card = 1, .locked = true}, {"rescue", .profile = "vague"}, {.name = "rack"});
	CHANGE(UNDECLARED, {"db", .profile = "vague", .card = 1, .locked = true});
	CHANGE(UNDECLARED, {"db", .group = "rescue", .card = 1, .locked = true});
	CHANGE(UNDECLARED, {"new", .profile = "vague", .card = 2, .locked = true});
	CHANGE(UNDECLARED, {"vault", .profile = "vague", .locked = true});
	ACCEPT({"db", .group = "rack", .card = 1, .locked = true});
	CHANGE(UNDECLARED, {"rack", .profile = "vague"});
	ACCEPT({"db", .group = "rack", .profile = "local", .card = 1, .locked = true});
	ACCEPT({"rack", .profile = "vague"});
}

static void an_undeclared_profile_prevents_no_lock_and_stays(void **state)
{
	ACCEPT({"own", .profile = "vague", .card = 1}, {"rack", .profile = "vague"},
		{"db", .card = 2});
	ACCEPT({"own", .profile = "vague", .card = 1, .locked = true});
	ACCEPT({"rack", .profile = "vague", .locked = true});
	ACCEPT({"db", .group = "rack", .card = 2});
	ACCEPT({"own", .card = 1, .is_removed = true},
		{"renamed", .profile = "vague", .card = 1, .locked = true});
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_locked_host_keeps_its_machine_until_it_is_unlocked),
		TEST(a_host_without_cards_keeps_its_uuid),
		TEST(new_hardware_must_get_the_lock),
		TEST(a_member_leaves_only_for_another_lock),
		TEST(a_locked_match_may_only_grow),
		TEST(a_host_may_go_if_a_match_keeps_its_machine_locked),
		TEST(the_subnet_of_a_locked_match_stays),
		TEST(a_locked_scope_gets_no_undeclared_profile),
		TEST(an_undeclared_profile_prevents_no_lock_and_stays),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

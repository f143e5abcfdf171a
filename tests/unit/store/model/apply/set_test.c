/* Changes that are judged together: what they may do at once, and that a refusal leaves nothing. */
#include "tests/unit/store/model/model_kit.h"

#define PARTS_MAX 65

struct set {
	Pxe__ChangeSet command;
	Pxe__ChangeSet__Part part[PARTS_MAX], *parts[PARTS_MAX];
	Pxe__Put put[PARTS_MAX];
	Pxe__Delete remove[PARTS_MAX];
	Pxe__BootOnce once[PARTS_MAX];
	Pxe__Host host[PARTS_MAX];
	Pxe__Pool pool[PARTS_MAX];
	Pxe__Subnet subnet[PARTS_MAX];
	Pxe__Profile profile[PARTS_MAX];
	Pxe__PxeMenu menu[PARTS_MAX];
	Pxe__PxeItem item[PARTS_MAX], *items[PARTS_MAX];
	ProtobufCBinaryData macs[PARTS_MAX];
	uint8_t mac[PARTS_MAX][6], ip[PARTS_MAX][2][4];
};

static char *text(const char *constant)
{
	return (char *)(uintptr_t)constant;
}

static size_t add(struct set *set, Pxe__ChangeSet__Part__ChangeCase kind)
{
	size_t at = set->command.n_parts++;
	assert_true(at < PARTS_MAX);
	set->parts[at] = &set->part[at];
	pxe__change_set__part__init(&set->part[at]);
	set->part[at].change_case = kind;
	return at;
}

static size_t put(struct set *set, Pxe__Put__ObjectCase kind, void *object)
{
	size_t at = add(set, PXE__CHANGE_SET__PART__CHANGE_PUT);
	pxe__put__init(&set->put[at]);
	set->put[at].object_case = kind;
	set->put[at].subnet = object;
	set->part[at].put = &set->put[at];
	return at;
}

static void init(struct set *set)
{
	memset(set, 0, sizeof *set);
	pxe__change_set__init(&set->command);
	set->command.parts = set->parts;
}

static size_t host(struct set *set, const char *name, unsigned client, const char *ip)
{
	size_t at = set->command.n_parts;
	pxe__host__init(&set->host[at]);
	kit_mac(client, set->mac[at]);
	set->macs[at] = kit_bytes(set->mac[at], 6);
	set->host[at].name = text(name);
	set->host[at].mac = &set->macs[at];
	set->host[at].n_mac = 1;
	if (ip != NULL) {
		msg_ip4_put(kit_ip(ip), set->ip[at][0]);
		set->host[at].ip = kit_bytes(set->ip[at][0], 4);
	}
	return put(set, PXE__PUT__OBJECT_HOST, &set->host[at]);
}

static void pool(
	struct set *set, const char *name, const char *subnet, const char *first, const char *last)
{
	size_t at = set->command.n_parts;
	pxe__pool__init(&set->pool[at]);
	set->pool[at].name = text(name);
	set->pool[at].subnet = text(subnet);
	msg_ip4_put(kit_ip(first), set->ip[at][0]);
	msg_ip4_put(kit_ip(last), set->ip[at][1]);
	set->pool[at].first_ip = kit_bytes(set->ip[at][0], 4);
	set->pool[at].last_ip = kit_bytes(set->ip[at][1], 4);
	put(set, PXE__PUT__OBJECT_POOL, &set->pool[at]);
}

static void subnet(struct set *set, const char *name, const char *network, uint32_t prefix,
	const char *gateway)
{
	size_t at = set->command.n_parts;
	pxe__subnet__init(&set->subnet[at]);
	set->subnet[at].name = text(name);
	msg_ip4_put(kit_ip(network), set->ip[at][0]);
	set->subnet[at].network_ip = kit_bytes(set->ip[at][0], 4);
	set->subnet[at].prefix_len = prefix;
	if (gateway != NULL) {
		msg_ip4_put(kit_ip(gateway), set->ip[at][1]);
		set->subnet[at].gateway_ip = kit_bytes(set->ip[at][1], 4);
	}
	put(set, PXE__PUT__OBJECT_SUBNET, &set->subnet[at]);
}

/* With a menu that names another profile. */
static void menu(struct set *set, const char *name, const char *other)
{
	size_t at = set->command.n_parts;
	pxe__profile__init(&set->profile[at]);
	pxe__pxe_menu__init(&set->menu[at]);
	pxe__pxe_item__init(&set->item[at]);
	set->item[at].profile = text(other);
	set->item[at].text = text(other);
	set->items[at] = &set->item[at];
	set->menu[at].items = &set->items[at];
	set->menu[at].n_items = 1;
	set->profile[at].name = text(name);
	set->profile[at].menu = &set->menu[at];
	put(set, PXE__PUT__OBJECT_PROFILE, &set->profile[at]);
}

static void removal(struct set *set, Pxe__ObjectKind kind, const char *name)
{
	size_t at = add(set, PXE__CHANGE_SET__PART__CHANGE_REMOVE);
	pxe__delete__init(&set->remove[at]);
	set->remove[at].kind = kind;
	set->remove[at].name = text(name);
	set->part[at].remove = &set->remove[at];
}

static Pxe__Verdict apply(struct kit *kit, struct set *set)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	uint8_t before[32], after[32];
	uint64_t revision = model_revision(kit->model);
	command.op_case = PXE__COMMAND__OP_CHANGE_SET;
	command.change_set = &set->command;
	model_digest(kit->model, before);
	Pxe__Verdict verdict = kit_apply(kit, &command);
	model_digest(kit->model, after);
	if (verdict != V(OK)) {
		assert_memory_equal(before, after, 32);
		assert_int_equal(model_revision(kit->model), revision);
	} else {
		assert_int_equal(model_revision(kit->model), revision + 1);
	}
	return verdict;
}

/* Refused, because of the n-th of them, from 1. */
static void refused(
	struct kit *kit, struct set *set, unsigned n, Pxe__Verdict verdict, const char *detail)
{
	kit_expect(kit, apply(kit, set), verdict, detail);
	assert_int_equal(kit->result.id, n);
}

static void assert_ip(const struct kit *kit, const char *name, const char *ip)
{
	const Pxe__Host *found = model_host(kit->model, name);
	assert_non_null(found);
	assert_int_equal(msg_ip4_get(found->ip), ip == NULL ? 0 : kit_ip(ip));
	if (ip != NULL)
		assert_ptr_equal(model_host_of_ip(kit->model, kit_ip(ip)), found);
}

static void test_hosts_swap_addresses_and_machines(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	assert_int_equal(kit_host(&kit, "a", 1, 0, "10.0.0.51"), V(OK));
	assert_int_equal(kit_host(&kit, "b", 2, 0, "10.0.0.52"), V(OK));
	assert_int_equal(kit_host(&kit, "c", 3, 0, "10.0.0.53"), V(OK));
	init(&set);
	host(&set, "a", 2, "10.0.0.52"); /* a ring of three addresses, and two machines */
	host(&set, "b", 1, "10.0.0.53");
	host(&set, "c", 3, "10.0.0.51");
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	assert_ip(&kit, "a", "10.0.0.52");
	assert_ip(&kit, "b", "10.0.0.53");
	assert_ip(&kit, "c", "10.0.0.51");
	uint8_t mac[6];
	kit_mac(1, mac);
	assert_string_equal(model_host_of_mac(kit.model, mac, 6)->name, "b");
	/* Who is not of the set gives nothing up. */
	init(&set);
	host(&set, "a", 2, "10.0.0.51");
	refused(&kit, &set, 1, V(CONFLICT), "reserved for host c");
	kit_fini(&kit);
}

/* [R5] As after a change of one host: another machine's address waits until all know. */
static void test_a_swapped_address_waits_until_every_node_knows(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	assert_int_equal(kit_host(&kit, "a", 1, 0, "10.0.0.51"), V(OK));
	assert_int_equal(kit_host(&kit, "b", 2, 0, "10.0.0.52"), V(OK));
	kit_at(&kit, 1000);
	init(&set);
	host(&set, "a", 1, "10.0.0.52");
	host(&set, "b", 2, "10.0.0.51");
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	kit_expect(&kit, kit_offer(&kit, 1, 0), V(OK), "");
	assert_int_not_equal(kit.result.lease.ip, kit_ip("10.0.0.52"));
	kit_at(&kit, 2000);
	assert_int_equal(kit_settle(&kit, 1500), V(OK));
	kit_expect(&kit, kit_offer(&kit, 1, 0), V(OK), "");
	assert_int_equal(kit.result.lease.ip, kit_ip("10.0.0.52"));
	kit_fini(&kit);
}

static void test_pools_and_subnets_change_places(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	assert_int_equal(kit_pool(&kit, "lab-2", "lab", "10.0.0.20", "10.0.0.29"), V(OK));
	init(&set);
	pool(&set, "lab-1", "lab", "10.0.0.20", "10.0.0.29");
	pool(&set, "lab-2", "lab", "10.0.0.10", "10.0.0.19");
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	/* The upper half becomes a subnet of its own, with the pool that lies there. */
	assert_int_equal(kit_pool(&kit, "up", "lab", "10.0.0.200", "10.0.0.209"), V(OK));
	assert_int_equal(kit_host(&kit, "a", 1, 0, "10.0.0.251"), V(OK));
	init(&set);
	subnet(&set, "upper", "10.0.0.128", 25, NULL);
	subnet(&set, "lab", "10.0.0.0", 25, "10.0.0.1");
	refused(&kit, &set, 2, V(CONFLICT), "pool up would lie outside of subnet lab");
	pool(&set, "up", "upper", "10.0.0.200", "10.0.0.209");
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	assert_string_equal(model_subnet_of(kit.model, kit_ip("10.0.0.251"))->name, "upper");
	/* Back, under another name; a lease keeps its subnet where it is. */
	init(&set);
	removal(&set, PXE__OBJECT_KIND__OBJECT_SUBNET, "upper");
	removal(&set, PXE__OBJECT_KIND__OBJECT_SUBNET, "lab");
	subnet(&set, "all", "10.0.0.0", 24, "10.0.0.1");
	pool(&set, "up", "all", "10.0.0.200", "10.0.0.209");
	pool(&set, "lab-1", "all", "10.0.0.20", "10.0.0.29");
	refused(&kit, &set, 2, V(CONFLICT), "subnet lab has the pool lab-2");
	removal(&set, PXE__OBJECT_KIND__OBJECT_POOL, "lab-2");
	assert_int_equal(kit_offer(&kit, 9, 0), V(OK));
	refused(&kit, &set, 2, V(CONFLICT), "subnet lab has 1 leases");
	kit_at(&kit, 60000);
	kit_sweep(&kit, 10);
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	assert_null(model_subnet(kit.model, "lab"));
	kit_fini(&kit);
}

static void test_all_of_it_or_nothing(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	assert_int_equal(kit_host(&kit, "a", 1, 0, "10.0.0.51"), V(OK));
	assert_int_equal(kit_host(&kit, "old", 4, 0, "10.0.0.54"), V(OK));
	init(&set);
	menu(&set, "one", "two");
	menu(&set, "two", "one");
	host(&set, "b", 2, "10.0.0.51");
	host(&set, "a", 1, "10.0.0.54");
	removal(&set, PXE__OBJECT_KIND__OBJECT_HOST, "old");
	size_t bad = host(&set, "c", 3, "10.9.0.1");
	refused(&kit, &set, 6, V(INVALID), "10.9.0.1 of host c is in no subnet");
	assert_ip(&kit, "a", "10.0.0.51");
	assert_non_null(model_host(kit.model, "old"));
	assert_null(model_profile(kit.model, "one"));
	msg_ip4_put(kit_ip("10.0.0.99"), set.ip[bad][0]);
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	assert_ip(&kit, "b", "10.0.0.51");
	assert_ip(&kit, "a", "10.0.0.54");
	assert_null(model_host(kit.model, "old"));
	/* A profile of theirs that is missing. */
	init(&set);
	menu(&set, "one", "three");
	removal(&set, PXE__OBJECT_KIND__OBJECT_PROFILE, "two");
	refused(&kit, &set, 1, V(INVALID), "three");
	kit_fini(&kit);
}

static void test_what_is_no_set_is_refused(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	init(&set);
	kit_expect(&kit, apply(&kit, &set), V(INVALID), "1 to 2048 changes, not 0");
	host(&set, "a", 1, NULL);
	host(&set, "a", 2, NULL);
	refused(&kit, &set, 2, V(INVALID), "change 2 affects the same object as change 1");
	init(&set);
	host(&set, "a", 1, NULL);
	removal(&set, PXE__OBJECT_KIND__OBJECT_HOST, "a");
	refused(&kit, &set, 2, V(INVALID), "change 2 affects the same object as change 1");
	init(&set);
	removal(&set, PXE__OBJECT_KIND__OBJECT_IMAGE, "x");
	refused(&kit, &set, 1, V(INVALID), "cannot be applied together");
	init(&set);
	set.put[host(&set, "a", 1, NULL)].precondition = PXE__PRECONDITION__PUT_UPDATE;
	refused(&kit, &set, 1, V(NOT_FOUND), "host a does not exist");
	init(&set);
	host(&set, "a", 1, NULL);
	set.command.if_revision = 7;
	kit_expect(&kit, apply(&kit, &set), V(CONFLICT), "not 7");
	kit_fini(&kit);
}

/* [P6] One machine, one address in a subnet, also when the subnet grows over both. */
static void test_a_subnet_that_grows_takes_no_second_address_in(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	assert_int_equal(kit_subnet(&kit, "two", "10.0.1.0", 24, NULL), V(OK));
	init(&set);
	size_t at = host(&set, "both", 1, "10.0.0.50");
	uint8_t more_ip[4];
	ProtobufCBinaryData more = {4, more_ip};
	msg_ip4_put(kit_ip("10.0.1.50"), more_ip);
	set.host[at].more_ip = &more;
	set.host[at].n_more_ip = 1;
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	init(&set);
	removal(&set, PXE__OBJECT_KIND__OBJECT_SUBNET, "two");
	subnet(&set, "lab", "10.0.0.0", 23, "10.0.0.1");
	refused(&kit, &set, 2, V(INVALID), "both in subnet lab: a host can have only one address");
	kit_fini(&kit);
}

/* ---- addresses that the model chooses */

static Pxe__Verdict choose(struct kit *kit, const char *name, unsigned client)
{
	struct set set;
	Pxe__Command command = PXE__COMMAND__INIT;
	init(&set);
	size_t at = host(&set, name, client, NULL);
	set.put[at].choose_ip = true;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &set.put[at];
	return kit_apply(kit, &command);
}

static void test_a_host_gets_what_it_has_leased_or_a_free_address(void **state)
{
	struct kit kit;
	char name[16] = "first";
	(void)state;
	kit_init(&kit);
	kit_expect(&kit, kit_offer(&kit, 1, 0), V(OK), "");
	uint32_t leased = ip_v4(kit.result.lease.ip);
	assert_int_equal(kit_bind(&kit, 1, leased, 0, false), V(OK));
	assert_int_equal(choose(&kit, "leased", 1), V(OK));
	assert_int_equal(msg_ip4_get(model_host(kit.model, "leased")->ip), leased);
	/* From the end of the pool; a second time it stays. */
	uint32_t last = leased == kit_ip("10.0.0.19") ? leased - 1 : kit_ip("10.0.0.19");
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(choose(&kit, "new", 2), V(OK));
		assert_int_equal(msg_ip4_get(model_host(kit.model, "new")->ip), last);
	}
	/* A gateway in the pool is nobody's. */
	assert_int_equal(kit_subnet(&kit, "lab", "10.0.0.0", 24, "10.0.0.10"),
		leased == kit_ip("10.0.0.10") ? V(CONFLICT) : V(OK));
	for (unsigned i = 3; choose(&kit, name, i) == V(OK) || i == 3; i++) {
		snprintf(name, sizeof name, "h%u", i);
		assert_true(i < 13);
	}
	assert_int_equal(kit.result.verdict, V(POOL_FULL));
	assert_null(model_host_of_ip(kit.model, kit_ip("10.0.0.10")));
	kit_fini(&kit);
}

/* What is named in the same set is not chosen, and a pool that the nodes hold in reserve has room. */
static void test_what_is_chosen_is_what_nobody_has_when_all_is_made(void **state)
{
	struct kit kit;
	struct set set;
	(void)state;
	kit_init_three(&kit);
	init(&set);
	set.put[host(&set, "any", 1, NULL)].choose_ip = true;
	host(&set, "last", 2, "10.0.0.19");
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	assert_ip(&kit, "any", "10.0.0.18");
	assert_int_equal(kit_give(&kit, 1, 64), V(OK));
	init(&set);
	for (unsigned i = 0; i < 8; i++) {
		static const char *const names[] = {"h0", "h1", "h2", "h3", "h4", "h5", "h6", "h7"};
		set.put[host(&set, names[i], 10 + i, NULL)].choose_ip = true;
	}
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	assert_ip(&kit, "h0", "10.0.0.17");
	assert_ip(&kit, "h7", "10.0.0.10");
	assert_int_equal(choose(&kit, "one too many", 30), V(INVALID));
	assert_int_equal(choose(&kit, "toomany", 30), V(POOL_FULL));
	kit_fini(&kit);
}

/* The first few are looked for one by one, the others among all leases, sorted. */
static void test_each_host_of_a_set_gets_what_it_has_leased(void **state)
{
	static const char *const names[] = {"h0", "h1", "h2", "h3", "h4", "h5", "h6", "h7"};
	struct kit kit;
	struct set set;
	(void)state;
	kit_init(&kit);
	init(&set);
	for (unsigned i = 0; i < 8; i++) {
		assert_int_equal(kit_bind(&kit, 20 - i, kit_ip("10.0.0.10") + i, 0, true), V(OK));
		set.put[host(&set, names[i], 20 - i, NULL)].choose_ip = true;
	}
	kit_expect(&kit, apply(&kit, &set), V(OK), "");
	for (unsigned i = 0; i < 8; i++)
		assert_int_equal(
			msg_ip4_get(model_host(kit.model, names[i])->ip), kit_ip("10.0.0.10") + i);
	kit_fini(&kit);
}

static void test_a_set_may_have_many_subnets(void **state)
{
	char names[PARTS_MAX][16], network[16];
	struct set set;
	(void)state;
	init(&set);
	for (unsigned i = 0; i < PARTS_MAX; i++) {
		snprintf(names[i], sizeof names[i], "s%02u", i);
		snprintf(network, sizeof network, "10.1.%u.0", i);
		subnet(&set, names[i], network, 24, NULL);
	}
	struct kit kit;
	kit_init_bare(&kit);
	assert_int_equal(apply(&kit, &set), V(OK));
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_host_of_a_set_gets_what_it_has_leased),
		cmocka_unit_test(test_hosts_swap_addresses_and_machines),
		cmocka_unit_test(test_a_swapped_address_waits_until_every_node_knows),
		cmocka_unit_test(test_pools_and_subnets_change_places),
		cmocka_unit_test(test_all_of_it_or_nothing),
		cmocka_unit_test(test_a_set_may_have_many_subnets),
		cmocka_unit_test(test_what_is_no_set_is_refused),
		cmocka_unit_test(test_a_subnet_that_grows_takes_no_second_address_in),
		cmocka_unit_test(test_what_is_chosen_is_what_nobody_has_when_all_is_made),
		cmocka_unit_test(test_a_host_gets_what_it_has_leased_or_a_free_address),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

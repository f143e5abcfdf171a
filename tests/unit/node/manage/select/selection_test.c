/* Filters on a random site, compared with a plain evaluation of what the site was made from. */
#include "node/manage/select/inventory.h"
#include "node/manage/select/order.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_phase.h"
#include "tests/unit/store/model/model_kit.h"

#define USE(name)  PXE__SELECT_FOR__SELECT_##name
#define TEXT(text) ((char *)(uintptr_t)(text))
#define SMALL      60
#define LARGE      20000
#define ROW_WORK   200 /* no row of these sites costs more */

static const char *const models[] = {"PowerEdge R640", "VMware7,1", "PC (Q35, 2009)"};

/* Host nN. The first 40 name the group "rack". The group "big" matches 256 GiB, and is locked. */
struct facts {
	bool names_big, is_locked, has_failed, is_inspected, is_requested, has_much;
	size_t model;
};

static struct facts facts_of(unsigned number)
{
	uint64_t seed = number;
	const uint64_t bits = kit_random(&seed);

	return (struct facts){(bits & 3) == 0, (bits & 12) == 0, (bits & 16) == 0, (bits & 96) != 0,
		(bits & 384) != 0, (bits & 512) == 0, (bits >> 10) % ARRAY_COUNT(models)};
}

static void load_bytes(struct model *model, enum record_kind kind, ProtobufCBinaryData name,
	ProtobufCBinaryData value)
{
	uint8_t key[80] = {(uint8_t)kind};

	memcpy(key + 1, name.data, name.len);
	assert_int_equal(model_load(model, key, name.len + 1, value.data, value.len), 0);
}

static void load(struct model *model, enum record_kind kind, ProtobufCBinaryData name,
	const ProtobufCMessage *message)
{
	const ProtobufCBinaryData value = msg_pack(message);

	load_bytes(model, kind, name, value);
	free(value.data);
}

static void load_machine(struct model *model, ProtobufCBinaryData mac, struct facts facts)
{
	Pxe__Machine machine = PXE__MACHINE__INIT;
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;

	hardware.model = TEXT(models[facts.model]);
	hardware.memory_bytes = (uint64_t)(facts.has_much ? 256 : 64) << 30;
	hardware.requested = facts.is_requested;
	machine.mac = mac;
	machine.hardware = facts.is_inspected ? &hardware : NULL;
	load(model, RECORD_MACHINE, mac, &machine.base);
}

static void load_host(struct model *model, unsigned number)
{
	const struct facts facts = facts_of(number);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Once once = PXE__ONCE__INIT;
	char name[16], *groups[] = {TEXT(number < 40 ? "rack" : "rest"), TEXT("big")};
	uint8_t bytes[6];
	ProtobufCBinaryData mac = {6, bytes};
	const ProtobufCBinaryData key =
		kit_bytes(name, (size_t)snprintf(name, sizeof name, "n%u", number));

	kit_mac(number, bytes);
	host.name = once.host = name;
	host.mac = &mac;
	host.n_mac = 1;
	host.groups = groups;
	host.n_groups = facts.names_big ? 2 : 1;
	host.profile = TEXT(number == 1 ? "none" : number % 2 == 0 ? "local" : "");
	host.locked = facts.is_locked;
	load(model, RECORD_HOST, key, &host.base);
	load_bytes(model, RECORD_HOST_MAC, mac, key);
	load_machine(model, mac, facts);
	once.phase = ONCE_PHASE(FAILED);
	if (facts.has_failed)
		load(model, RECORD_ONCE, key, &once.base);
}

/* It also has one unknown machine. */
static struct model *site_new(unsigned hosts)
{
	struct model *model = model_new();
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Match match = PXE__MATCH__INIT;
	char *rule = TEXT("memory_gib=256");

	group.name = TEXT("rack");
	load(model, RECORD_GROUP, kit_bytes("rack", 4), &group.base);
	match.hardware = &rule;
	match.n_hardware = 1;
	group.name = TEXT("big");
	group.match = &match;
	group.locked = true;
	load(model, RECORD_GROUP, kit_bytes("big", 3), &group.base);
	for (unsigned i = 0; i < hosts; i++)
		load_host(model, i);
	load_machine(model, kit_bytes("\6\0\0\0\0\1", 6), (struct facts){0});
	return model;
}

/* The words are separated by '|'. Each step must be short. */
static struct selection *run(const struct model *model, Pxe__SelectFor use, const char *words)
{
	Pxe__Select select = PXE__SELECT__INIT;
	char *copy = mem_strdup(words), *rest = copy;

	select.use = use;
	while (rest != NULL)
		ARRAY_PUSH(select.words, select.n_words, strsep(&rest, "|"));
	struct selection *selection = selection_new(&select);

	free(select.words);
	free(copy);
	for (bool more = true; more;) {
		const size_t before = selection_work(selection);

		more = selection_step(selection, model);
		assert_in_range(
			selection_work(selection) - before, 0, SELECTION_STEP_WORK + ROW_WORK);
	}
	return selection;
}

static void expect_names(const struct model *model, const char *words, const char *names)
{
	struct selection *selection = run(model, USE(INTERRUPT), words);
	char text[256];
	struct strbuf all = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < selection_result(selection)->n_names; i++)
		strbuf_item(&all, " ", "%s", selection_result(selection)->names[i]);
	assert_string_equal(text, names);
	selection_free(selection);
}

static void a_change_has_its_hosts_in_the_order_of_the_words(void **state)
{
	expect_names(*state, "n[08-11]|db", "n08 n09 n10 n11 db");
	expect_names(*state, "n[9-11]x", "n9x n10x n11x");
	expect_names(*state, "n57|n?7|n17", "n57 n17 n27 n37 n47");
	expect_names(*state, "?[9-11]", "n9 n10 n11");
	expect_names(*state, "n1|a,b||switch", "n1 a,b  switch");
	expect_names(*state, "n7*", "n7");
	expect_names(*state, "name!=n[2-11],n12|n[1-13]", "n1 n13");
}

static void built_in_profiles_need_no_object(void **state)
{
	expect_names(*state, "n[1-3]|profile=local,wait,menu", "n2");
	expect_names(*state, "n[1-3]|profile!=none", "n2");
	expect_names(*state, "n[1-3]|profile=none", "n1 n3");
}

static void a_mistyped_term_is_an_error_for_every_use(void **state)
{
	static const char *const cases[][2] = {{"|locked=no", "empty"}, {"@", "group"},
		{"@rakc", "'rack'?"}, {"group!=rakc", "'rack'?"}, {"gruop=rack", "'group'?"},
		{"colour=red", "the keys are"}, {"phase!=faild", "'failed'?"}, {"phase=", "empty"},
		{"phase!=failed,", "empty"}, {"phase:failed", "'phase=failed'?"},
		{"phase==failed", "'failed'?"}, {"failed", "KEY=VALUE"},
		{"phase=failed|phase=armed", "phase=A,B"}, {"phase|=|failed", "one word"},
		{"locked!=none", "yes or no"}, {"profile!=lcoal", "'local'?"},
		{"subnet!=x", "no subnet"}, {"!@big", "group!="}, {"!group=big", "group!="},
		{"-n7", "no host"}, {"n1,n2", "no host"}, {"name!=n7x", "'name=n7'?"},
		{"name!=n[1-2][0-10]", "brackets"}, {"model!=R640", "'model=PowerEdge R640'?"},
		{"model!=VMware7,1", "'model=VMware7\\,1'?"}, {"arch!=uefi-x46", "no host"},
		{"n[1-5", "no host"}, {"memory_gib>=64", "interval"}, {"memory_gib", "KEY=VALUE"},
		{"memory_gib=..", "interval"}, {"disks=2..1", "interval"},
		{"mac!=06:00:00:00:00:09", "no host"}, {"ip!=10.0.0", "prefix"},
		{"ip=10.0.0.7/24", "neither"}, {"n[5-1]", "lower"}, {"n[1-999999]", "at most"},
		{"n[1-3,10]", "own argument"}};

	for (size_t i = 0; i < 3 * ARRAY_COUNT(cases); i++) {
		char *words = mem_printf("@rack|%s", cases[i / 3][0]);
		struct selection *selection = run(*state, (Pxe__SelectFor)(i % 3), words);
		const struct filter_error *error = selection_error(selection);

		if (error == NULL || strstr(error->fact, cases[i / 3][1]) == NULL)
			fail_msg("%s: %s", words, error != NULL ? error->fact : "accepted");
		assert_int_equal(selection_result(selection)->n_names, 0);
		selection_free(selection);
		free(words);
	}
}

static void a_change_refuses_what_a_list_accepts(void **state)
{
	static const char *const cases[] = {"locked=no", "n1|x*", "n[5-6]?", "*|text=n1",
		"*|phase=armed", "n[50-60]|locked=no", "*|memory_gib!=65", "*|ip=10.9.0.0/16",
		"*|arch=bios", "*|booted=local"};

	for (size_t i = 0; i < 3 * ARRAY_COUNT(cases); i++) {
		struct selection *selection = run(*state, (Pxe__SelectFor)(i % 3), cases[i / 3]);

		assert_int_equal(selection_error(selection) == NULL, i % 3 == USE(LIST));
		selection_free(selection);
	}
}

#define SELECTORS 5
static const char *const terms[] = {"@rack", "@big", "n[35-50]", "n?3", "n5*", "group=big",
	"group!=big", "locked=yes", "locked!=yes", "phase=failed,armed", "phase!=failed",
	"model=poweredge*,PC (Q35, 2009)", "model!=VMware7\\,1", "model=none", "model!=none",
	"memory_gib=100..", "memory_gib!=..64", "name!=n[10-44]"};

/* A bit for each of the terms that the host satisfies. */
static uint64_t satisfied_terms(unsigned n, Pxe__SelectFor use)
{
	const struct facts f = facts_of(n);
	const bool in_big = f.names_big || (f.is_inspected && f.is_requested && f.has_much);
	const bool big = use == USE(INTERRUPT) ? f.names_big : in_big,
		   locked = f.is_locked || in_big;
	const bool known = f.is_inspected && (f.is_requested || use == USE(LIST));
	const bool holds[ARRAY_COUNT(terms)] = {n < 40, big, n >= 35 && n <= 50,
		n > 9 && n % 10 == 3, n == 5 || n >= 50, big, !in_big, locked, !locked,
		f.has_failed, !f.has_failed, known && f.model != 1, known && f.model != 1,
		!f.is_inspected, known, known && f.has_much, known && f.has_much, n < 10 || n > 44};
	uint64_t bits = 0;

	for (size_t i = 0; i < ARRAY_COUNT(terms); i++)
		bits |= (uint64_t)holds[i] << i;
	return bits;
}

static void selectors_add_hosts_and_conditions_remove_them(void **state)
{
	const uint64_t selectors = (1 << SELECTORS) - 1;

	for (uint64_t round = 0, seed = 1; round < 1500; round++) {
		const Pxe__SelectFor use = (Pxe__SelectFor)(round % 3);
		struct strbuf words = {0};
		uint64_t chosen = 0;
		size_t count = 0;

		while (chosen == 0 || kit_below(&seed, 3) > 0 ||
			(use != USE(LIST) && (chosen & selectors) == 0)) {
			const uint64_t i = kit_below(
				&seed, kit_below(&seed, 3) > 0 ? ARRAY_COUNT(terms) : SELECTORS);

			if ((chosen >> i & 1) == 0)
				strbuf_item(&words, "|", "%s", terms[i]);
			chosen |= UINT64_C(1) << i;
		}
		struct selection *selection = run(*state, use, words.text);

		for (unsigned n = 0; n < SMALL; n++) {
			const uint64_t holds = satisfied_terms(n, use);
			const bool is_expected =
				((chosen & selectors) == 0 || (chosen & selectors & holds) != 0) &&
				(chosen & ~selectors & ~holds) == 0;
			char name[16];

			snprintf(name, sizeof name, "n%u", n);
			if (selection_has(selection, name) != is_expected)
				fail_msg(
					"%s is wrong for use %d of %s", name, (int)use, words.text);
			count += is_expected;
		}
		assert_int_equal(
			selection_result(selection)->n_names, use == USE(LIST) ? 0 : count);
		assert_int_equal(
			selection_error(selection) != NULL, use != USE(LIST) && count == 0);
		selection_free(selection);
		free(words.text);
	}
}

static void add_part(void *ctx, const Pxe__Inventory *part)
{
	const ProtobufCBinaryData packed = msg_pack(&part->base);

	strbuf_add_bytes(ctx, packed.data, packed.len);
	free(packed.data);
}

static Pxe__Inventory *read_page(
	const struct model *model, const char *filter, const char *sort, uint32_t offset)
{
	Pxe__InventoryQuery query = PXE__INVENTORY_QUERY__INIT;
	struct strbuf all = {0};
	size_t steps = 0;

	query.filter = TEXT(filter);
	query.sort = TEXT(sort);
	query.counts = TEXT("kind,profile,group,phase,locked,model,memory_gib");
	query.offset = offset;
	struct inventory *inventory = inventory_new(&query, add_part, &all);

	for (bool more = true; more; steps++) {
		const size_t before = inventory_work(inventory);

		more = inventory_step(inventory, model);
		assert_in_range(
			inventory_work(inventory) - before, 0, SELECTION_STEP_WORK + ROW_WORK);
	}
	const Pxe__Inventory summary = inventory_summary(inventory);

	assert_null(inventory_error(inventory));
	assert_true(steps > (summary.total + offset) / 100);
	add_part(&all, &summary);
	Pxe__Inventory *page = pxe__inventory__unpack(NULL, all.bytes, (uint8_t *)all.text);

	free(all.text);
	inventory_free(inventory);
	return page;
}

static void the_term_of_each_count_selects_that_many_rows(void **state)
{
	Pxe__Inventory *all = read_page(*state, "phase=none", "", 0);

	assert_null(all->rows[0]->host);
	assert_int_equal(all->n_counts, 7);
	for (size_t i = 0; i < all->n_counts; i++) {
		const Pxe__InventoryCounts *counts = all->counts[i];

		assert_true(counts->n_values >= 2);
		for (size_t k = 0; k < counts->n_values; k++) {
			char *filter = mem_printf("%s %s", counts->values[k]->term,
				strcmp(counts->key, "phase") != 0 ? "phase=none" : "");
			Pxe__Inventory *page = read_page(*state, filter, "", 0);

			assert_int_equal(page->n_rows, counts->values[k]->count);
			pxe__inventory__free_unpacked(page, NULL);
			free(filter);
		}
	}
	pxe__inventory__free_unpacked(all, NULL);
}

static void numbers_sort_by_value_and_missing_values_last(void **state)
{
	static const char *const texts[] = {
		"", "9", "n", "n9", "n010", "N11", "n11a", "rack2-10", "rack10-2"};
	Pxe__Inventory *page = read_page(*state, "", "-memory_gib", 0);
	uint64_t before = UINT64_MAX;

	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		for (size_t k = 0; k < ARRAY_COUNT(texts); k++)
			assert_int_equal(order_compare_naturally(texts[i], texts[k]) < 0, i < k);
	assert_int_equal(page->n_rows, SMALL + 1);
	for (size_t i = 0; i < page->n_rows; i++) {
		const uint64_t bytes =
			page->rows[i]->hardware != NULL ? page->rows[i]->hardware->memory_bytes : 0;

		assert_true(bytes <= before);
		before = bytes;
	}
	pxe__inventory__free_unpacked(page, NULL);
}

static void a_large_site_costs_more_steps_only_where_all_hosts_are_needed(void **state)
{
	static const char *const cases[] = {
		"n1|n7|n30", "n[0-39]", "@rack", "@rack|locked=no|name!=n7"};
	struct model *large = site_new(LARGE);

	for (size_t i = 0; i < 3 * ARRAY_COUNT(cases); i++) {
		struct selection *few = run(*state, (Pxe__SelectFor)(i % 3), cases[i / 3]);
		struct selection *many = run(large, (Pxe__SelectFor)(i % 3), cases[i / 3]);

		assert_null(selection_error(many));
		assert_int_equal(selection_work(few), selection_work(many));
		selection_free(few);
		selection_free(many);
	}
	selection_free(run(large, USE(INTERRUPT), "@big|model!=R640"));
	struct selection *all = run(large, USE(CHANGE), "*");
	Pxe__Inventory *page = read_page(large, "", "-name", LARGE - 11);

	assert_int_equal(selection_error(all)->problem, FILTER_INVALID);
	assert_int_equal(page->total, LARGE + 1);
	assert_string_equal(page->rows[0]->name, "n10");
	assert_string_equal(page->rows[1]->name, "n9");
	pxe__inventory__free_unpacked(page, NULL);
	selection_free(all);
	model_free(large);
}

static void hosts_may_change_between_steps(void **state)
{
	struct model *model = site_new(SMALL);
	struct selection *selection = selection_of_lines_new("@rack text=n", "");
	size_t steps = 0, count = 0;

	(void)state;
	for (; selection_step(selection, model); steps++) {
		model_free(model);
		model = site_new(39);
	}
	while (selection_take(selection) != NULL)
		count++;
	assert_true(steps > 0);
	assert_int_equal(count, 39);
	selection_free(selection);
	model_free(model);
}

static int set_up(void **state)
{
	*state = site_new(SMALL);
	return 0;
}

static int tear_down(void **state)
{
	model_free(*state);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_change_has_its_hosts_in_the_order_of_the_words),
		cmocka_unit_test(built_in_profiles_need_no_object),
		cmocka_unit_test(a_mistyped_term_is_an_error_for_every_use),
		cmocka_unit_test(a_change_refuses_what_a_list_accepts),
		cmocka_unit_test(selectors_add_hosts_and_conditions_remove_them),
		cmocka_unit_test(the_term_of_each_count_selects_that_many_rows),
		cmocka_unit_test(numbers_sort_by_value_and_missing_values_last),
		cmocka_unit_test(a_large_site_costs_more_steps_only_where_all_hosts_are_needed),
		cmocka_unit_test(hosts_may_change_between_steps),
	};
	return cmocka_run_group_tests(tests, set_up, tear_down);
}

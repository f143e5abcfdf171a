/* Random commands: nodes stay equal, and hostile bytes do no harm. */
#include "tests/unit/store/model/random_command.h"

#include "store/model/apply/tentative.h"
#include "store/model/lookup/lookup_next.h"
#include "store/model/lookup/waiting_hosts.h"
#include "store/model/state/internal.h"
#include "tests/unit/store/model/model_check.h"

/* ---- equality ---- */

/* But for the words: what a retry hears of a refusal is each node's own memory. */
static void assert_same_result(const struct model_result *a, const struct model_result *b)
{
	assert_int_equal(a->verdict, b->verdict);
	assert_int_equal(a->revision, b->revision);
	assert_int_equal(a->id, b->id);
	assert_int_equal(a->detail[0] == '\0', b->detail[0] == '\0');
	assert_true(a->lease.ip == b->lease.ip);
	assert_int_equal(a->lease.expires_ms, b->lease.expires_ms);
}

/* ---- service addresses ---- */

struct placed {
	uint64_t serial, holder;
	bool taken;
};

struct placements {
	struct placed placed[12]; /* of 10.0.3.N; serial 0: there is none */
	uint64_t serial;
	unsigned moved, taken;
};

static bool may_have_it(const Pxe__Place *place, uint64_t id)
{
	for (size_t i = 0; i < place->n_maybe; i++)
		if (place->maybe[i] == id)
			return true;
	return false;
}

static void check_place(const struct model *model, const Pxe__Place *place, struct placed *before,
	struct placements *all)
{
	assert_false(place->taken && (place->n_maybe > 0 || place->holder == 0));
	assert_false(may_have_it(place, place->holder) || may_have_it(place, 0));
	assert_in_range(place->serial, 1, model_place_serial(model));
	if (place->holder != 0)
		assert_non_null(model_member(model, place->holder));
	if (before->serial != 0 && before->serial == place->serial) {
		assert_int_equal(before->holder, place->holder);
		assert_true(place->taken || !before->taken);
		all->taken += place->taken && !before->taken;
	} else if (before->serial != 0) {
		/* Who had it or was to have it is reckoned with until it is taken again. */
		assert_true(place->serial > all->serial && !place->taken);
		assert_true(before->holder == 0 || before->holder == place->holder ||
			    may_have_it(place, before->holder));
		all->moved++;
	}
	*before = (struct placed){place->serial, place->holder, place->taken};
}

static void check_places(const struct model *model, struct placements *all)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(model, places);
	uint32_t slots = 0, there = 0;
	assert_int_equal(count, model_settings(model)->n_service_ip);
	assert_true(model_place_serial(model) >= all->serial);
	for (size_t i = 0; i < count; i++) {
		unsigned n = msg_ip4_get(places[i]->ip) - 0x0a000300u;
		assert_in_range(n, 0, 11);
		assert_true(places[i]->slot < MODEL_SERVICE_MAX);
		assert_int_equal(slots & (1u << places[i]->slot), 0);
		slots |= 1u << places[i]->slot;
		there |= 1u << n;
		check_place(model, places[i], &all->placed[n], all);
	}
	for (unsigned n = 0; n < 12; n++)
		if ((there & (1u << n)) == 0)
			all->placed[n] = (struct placed){0};
	all->serial = model_place_serial(model);
}

/* ---- configuration ---- */

/* Is it one of the pool's addresses that may be given out; and is it given out now? */
static bool may_be_given(const struct kit *kit, const Pxe__Pool *pool, ipaddr ip, bool *ret_is_used)
{
	const Pxe__Subnet *subnet = model_subnet(kit->model, pool->subnet);
	struct lease lease;
	bool is_leased = model_lease_of_ip(kit->model, ip, &lease);
	*ret_is_used =
		model_host_of_ip(kit->model, ip) != NULL ||
		(is_leased && lease_state_at(&lease, kit->now_ms) != PXE__LEASE_STATE__LEASE_FREE);
	return is_leased || (!internal_pool_excludes(pool, ip) &&
				    !internal_never_leased(kit->model, subnet, ip));
}

/* What is counted as it changes is what one finds address by address. */
static void check_pool_uses(const struct kit *kit)
{
	struct model_pool_use uses[64];
	size_t count = model_pool_uses(kit->model, kit->now_ms, uses, 64);
	for (size_t i = 0; i < count; i++) {
		uint64_t size = 0, used = 0;
		ipaddr last = msg_ip_get(uses[i].pool->last_ip);
		for (ipaddr ip = msg_ip_get(uses[i].pool->first_ip); ip <= last; ip++) {
			bool is_used, is_given = may_be_given(kit, uses[i].pool, ip, &is_used);
			size += is_given;
			used += is_given && is_used;
		}
		assert_int_equal(uses[i].size, size);
		assert_int_equal(uses[i].used, used);
	}
}

static bool is_waiting(const struct model *model, const struct pool_subnet *entry, size_t index)
{
	const Pxe__Host *host = internal_at(model, RECORD_HOST, index);
	for (size_t i = 0; i < model->leases.count; i++) {
		const struct lease_record *lease = lease_table_at(&model->leases, i);
		uint8_t *client = (uint8_t *)(uintptr_t)lease_record_client(lease);
		if (lease->state != PXE__LEASE_STATE__LEASE_DECLINED && lease->client_bytes > 1 &&
			client[0] == 1 &&
			strcmp(lease_record_subnet(lease), entry->subnet->name) == 0 &&
			internal_has_bytes(host->mac, host->n_mac,
				(ProtobufCBinaryData){lease->client_bytes - 1u, client + 1}))
			return false;
	}
	return !host->ignore && internal_host_ip_in(host, entry->first, entry->last) == 0;
}

/* The remembered count of waiting hosts gives the same answers as a new one. `turn` varies how far
 * the hosts are counted. */
static void check_waiting(struct model *model, unsigned turn)
{
	for (size_t i = 0; i < model->pools.subnet_count; i++) {
		const struct pool_subnet *entry = &model->pools.subnets[i];
		size_t count = 0;
		for (size_t host = 0; host < model->shelf[RECORD_HOST].count; host++)
			count += is_waiting(model, entry, host);
		const size_t asked = turn % (count + 2);
		assert_int_equal(waiting_hosts_reach(model, entry->subnet, asked), asked <= count);
	}
}

static void try_random_set(struct maker *maker, struct model *model)
{
	const void *host = internal_at(model, RECORD_HOST, 0), *settings = model_settings(model);
	Pxe__Command *command = random_command(maker);
	struct tentative tentative;
	struct model_result result;

	if (command->op_case == PXE__COMMAND__OP_CHANGE_SET) {
		Pxe__Command set = PXE__COMMAND__INIT;

		set.op_case = command->op_case;
		set.change_set = command->change_set;
		model_begin(tentative_begin(&tentative, model), model_stamp_ms(model) + 5000, NULL);
		model_apply(model, &set, NULL, &result);
		tentative_revert(&tentative);
		assert_ptr_equal(internal_at(model, RECORD_HOST, 0), host);
		assert_ptr_equal(model_settings(model), settings);
	}
	pxe__command__free_unpacked(command, NULL);
}

/* One model lives from the start and makes trials, the other is loaded anew from the first one's disk time and
 * again. */
static void run_twins(uint64_t seed, unsigned commands, unsigned *verdicts,
	struct placements *ret_placements, unsigned *ret_sets, unsigned ret_leases6[2])
{
	struct kit kit;
	struct maker maker = {.seed = seed, .seq = 20, .has_ip6 = seed > 40};
	kit_init_bare(&kit);
	maker.model = kit.model;
	struct maker trials = maker;
	trials.seed += 1000;
	*ret_placements = (struct placements){0};
	struct model *twin = kit_load(&kit.disk);
	for (unsigned i = 0; i < commands; i++) {
		if (kit_below(&maker.seed, 5) == 0) {
			uint64_t step = kit_below(&maker.seed, 3) == 0 ? 20000 : 700;
			kit_at(&kit, kit.now_ms - KIT_START_MS + kit_below(&maker.seed, step));
			model_begin(twin, kit.now_ms, NULL);
		}
		try_random_set(&trials, kit.model);
		struct model_result result;
		Pxe__Command *command = random_command(&maker);
		kit_apply(&kit, command);
		model_apply(twin, command, NULL, &result);
		assert_same_result(&kit.result, &result);
		assert_int_equal(model_unsettled_ms(kit.model), model_unsettled_ms(twin));
		model_each_block(kit.model, 0, check_block, kit.model);
		check_places(kit.model, ret_placements);
		check_configuration(kit.model);
		check_pool_uses(&kit);
		check_waiting(kit.model, i);
		check_reserves(kit.model);
		check_reserves(twin);
		kit_assert_same_digest(kit.model, twin);
		verdicts[result.verdict]++;
		ret_leases6[(uint64_t)result.lease.ip > UINT32_MAX] += ip_is6(result.lease.ip);
		*ret_sets += command->op_case == PXE__COMMAND__OP_CHANGE_SET &&
			     command->change_set->n_parts > 1 && result.verdict == V(OK);
		pxe__command__free_unpacked(command, NULL);
		if (kit_below(&maker.seed, 150) == 0) {
			model_free(twin);
			kit_assert_disk_is(&kit.disk, kit.model);
			twin = kit_load(&kit.disk);
		}
	}
	model_free(twin);
	kit_fini(&kit);
}

static void test_equal_logs_make_equal_models(void **state)
{
	(void)state;
	unsigned verdicts[32] = {0};
	unsigned moved = 0, taken = 0, sets = 0;
	unsigned leases6[2] = {0}; /* listed, derived */
	for (uint64_t seed = 1; seed <= 70; seed++) {
		struct placements placements;
		run_twins(seed, 1000, verdicts, &placements, &sets, leases6);
		moved += placements.moved;
		taken += placements.taken;
	}
	assert_true(moved > 200 && taken > 200 && sets > 100);
	assert_true(leases6[0] > 50 && leases6[1] > 50);
	/* The commands are worth something: of each kind of outcome there are some. */
	static const Pxe__Verdict seen[] = {V(OK), V(DUPLICATE), V(NO_SUBNET), V(POOL_FULL),
		V(IN_USE), V(NOT_AVAILABLE), V(NOT_FOUND), V(EXISTS), V(INVALID), V(CONFLICT),
		V(IGNORED), V(DENIED), V(RESERVE), V(STALE)};
	for (size_t i = 0; i < sizeof(seen) / sizeof(seen[0]); i++)
		if (verdicts[seen[i]] == 0)
			fail_msg("verdict %d never came", (int)seen[i]);
}

/* ---- hostile bytes ---- */

static void apply_bytes(struct kit *kit, const uint8_t *bytes, size_t count, unsigned *applied)
{
	Pxe__Command *command = pxe__command__unpack(NULL, count, bytes);
	if (command == NULL)
		return;
	kit_apply(kit, command);
	assert_in_range(kit->result.verdict, 0, V(STALE));
	/* A detail is for a person's terminal. */
	for (const char *at = kit->result.detail; *at != '\0'; at++)
		assert_true((unsigned char)*at >= 0x20 && *at != 0x7f);
	pxe__command__free_unpacked(command, NULL);
	*applied += 1;
}

static void test_hostile_commands_do_no_harm(void **state)
{
	(void)state;
	unsigned applied = 0;
	for (uint64_t seed = 1; seed <= 45; seed++) {
		struct kit kit;
		struct maker maker = {.seed = seed, .seq = 20, .has_ip6 = seed > 30};
		kit_init(&kit);
		maker.model = kit.model;
		for (unsigned i = 0; i < 600; i++) {
			uint8_t bytes[2048];
			Pxe__Command *command = random_command(&maker);
			size_t count = pxe__command__get_packed_size(command);
			assert_true(count <= sizeof(bytes));
			pxe__command__pack(command, bytes);
			pxe__command__free_unpacked(command, NULL);
			for (uint64_t flips = 1 + kit_below(&maker.seed, 4); flips > 0; flips--)
				bytes[kit_below(&maker.seed, count)] =
					(uint8_t)kit_random(&maker.seed);
			if (kit_below(&maker.seed, 4) == 0)
				count = kit_below(&maker.seed, count + 1);
			apply_bytes(&kit, bytes, count, &applied);
		}
		kit_fini(&kit);
	}
	assert_true(applied > 1000);
}

static void test_commands_without_content(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	Pxe__Command command = PXE__COMMAND__INIT;
	assert_int_equal(kit_apply(&kit, &command), V(UNSUPPORTED));
	for (unsigned op = 1; op < 70; op++) {
		command.op_case = (Pxe__Command__OpCase)op;
		command.offer = NULL;
		assert_int_equal(kit_apply(&kit, &command), V(INVALID));
	}
	/* Every submessage there is, but empty. */
	static const uint8_t ops[] = {10, 11, 12, 13, 15, 20, 21, 22, 30, 31, 32, 33, 34, 35, 36,
		37, 40, 41, 42, 43, 44, 45, 50, 51, 52, 53, 60, 61};
	for (size_t i = 0; i < sizeof(ops); i++) {
		uint8_t bytes[3] = {(uint8_t)((ops[i] << 3 | 2) & 0x7f), 0, 0};
		size_t count = 2;
		if (ops[i] >= 16) {
			bytes[0] = (uint8_t)((ops[i] << 3 | 2) | 0x80);
			bytes[1] = (uint8_t)((ops[i] << 3 | 2) >> 7);
			count = 3;
		}
		Pxe__Command *empty = pxe__command__unpack(NULL, count, bytes);
		assert_non_null(empty);
		assert_int_equal(empty->op_case, ops[i]);
		kit_apply(&kit, empty);
		assert_int_not_equal(kit.result.verdict, V(OK));
		assert_true(strlen(kit.result.detail) > 0);
		pxe__command__free_unpacked(empty, NULL);
	}
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_equal_logs_make_equal_models),
		cmocka_unit_test(test_hostile_commands_do_no_harm),
		cmocka_unit_test(test_commands_without_content),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

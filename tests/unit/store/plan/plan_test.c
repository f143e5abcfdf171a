/* A plan equals what its commit then does, and lists the refusals after the first one too. */
#include "tests/unit/store/model/random_command.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"
#include "store/model/apply/tentative.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/internal.h"
#include "store/plan/plan.h"
#include "store/plan/plan_set.h"
#include "store/plan/plan_state.h"

#define TEXT(constant) ((char *)(uintptr_t)(constant))
#define SEEDS          18
#define ROUNDS         300

/* ---- changes */

static void add_command(Pxe__Changes *changes, Pxe__Command__OpCase op, void *body)
{
	Pxe__Command command = PXE__COMMAND__INIT;

	command.op_case = op;
	command.put = body;
	ARRAY_PUSH(changes->commands, changes->n_commands, msg_copy(&command.base));
	changes->together = true;
}

static Pxe__Put *add_put(Pxe__Changes *changes, ProtobufCMessage *object)
{
	Pxe__Put put = PXE__PUT__INIT;

	put.level = state_level_max();
	kind_put_set(&put, object);
	add_command(changes, PXE__COMMAND__OP_PUT, &put);
	return changes->commands[changes->n_commands - 1]->put;
}

/* `ip` and `group` may be NULL. */
static Pxe__Put *add_host(Pxe__Changes *changes, const char *name, unsigned machine, const char *ip,
	const char *group)
{
	Pxe__Host host = PXE__HOST__INIT;
	uint8_t mac[6], address[IP_BYTES_MAX];

	kit_mac(machine, mac);
	host.name = TEXT(name);
	host.mac = &(ProtobufCBinaryData){sizeof mac, mac};
	host.n_mac = 1;
	if (ip != NULL)
		host.ip = kit_bytes(address, ip_write(kit_address(ip), address));
	host.groups = (char *[]){TEXT(group)};
	host.n_groups = group != NULL;
	return add_put(changes, &host.base);
}

static void add_boot(Pxe__Changes *changes, const char *host, const char *profile, uint32_t serial)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = TEXT(host);
	once.profile = TEXT(profile);
	once.serial = serial;
	once.serial_is_new = serial % 2 == 1;
	add_command(changes, PXE__COMMAND__OP_BOOT_ONCE, &once);
}

/* The profile "setup" erases the hosts of the group "fresh" while that is unattended. */
static void add_installer(Pxe__Changes *changes, bool is_unattended)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Variable mode = PXE__VARIABLE__INIT;

	profile.name = profile.image = profile.kernel = TEXT("setup");
	profile.args = TEXT("{{vars.mode}}");
	mode.name = TEXT("mode");
	mode.value = TEXT(is_unattended ? "auto=true priority=critical" : "quiet");
	group.name = TEXT("fresh");
	group.vars = (Pxe__Variable *[]){&mode};
	group.n_vars = 1;
	add_put(changes, &profile.base);
	add_put(changes, &group.base);
}

static void changes_fini(Pxe__Changes *changes)
{
	for (size_t i = 0; i < changes->n_commands; i++)
		pxe__command__free_unpacked(changes->commands[i], NULL);
	free(changes->commands);
}

static void add_random(struct maker *maker, Pxe__Changes *changes)
{
	uint64_t *seed = &maker->seed;
	const uint64_t choice = kit_below(seed, 10);
	const char *name = pick_name(maker, maker->name, "host", 12);

	if (choice < 3) {
		pxe__command__init(&maker->command);
		(choice == 0 ? make_delete : make_put)(maker);
		add_command(changes, maker->command.op_case, maker->command.put);
	} else if (choice == 3) {
		add_installer(changes, kit_below(seed, 3) > 0);
		changes->commands[changes->n_commands - 1]->put->group->locked =
			kit_below(seed, 5) == 0;
	} else if (choice < 8) {
		Pxe__Put *put = add_host(changes, name, (unsigned)kit_below(seed, 40), NULL,
			choice % 2 == 0 ? "fresh" : NULL);

		put->choose_ip = kit_below(seed, 3) == 0;
		put->host->locked = kit_below(seed, 6) == 0;
	}
	if (choice >= 6)
		add_boot(changes, name, choice == 9 ? "local" : "setup",
			(uint32_t)kit_below(seed, 12));
}

/* ---- the property */

struct coverage {
	unsigned actions[PLAN_ACTION(NOTHING) + 1], erasing, chosen, refused, refused_twice;
	unsigned problems[ROLLOUT_PROBLEM(DISK) + 1], locks[KIND_MAX], erasures[ERASES(YES) + 1];
};

/* As pxectl does, with nothing but lists. */
static Pxe__Plan *plan_from_lists(const struct model *model, const Pxe__Changes *changes)
{
	Pxe__ObjectList list = PXE__OBJECT_LIST__INIT;
	const struct {
		Pxe__ObjectKind kind;
		enum record_kind record;
		void *items;
		size_t *count;
	} kinds[] = {{KIND(MEMBER), RECORD_MEMBER, &list.members, &list.n_members},
		{KIND(PROFILE), RECORD_PROFILE, &list.profiles, &list.n_profiles},
		{KIND(GROUP), RECORD_GROUP, &list.groups, &list.n_groups},
		{KIND(SUBNET), RECORD_SUBNET, &list.subnets, &list.n_subnets},
		{KIND(POOL), RECORD_POOL, &list.pools, &list.n_pools},
		{KIND(HOST), RECORD_HOST, &list.hosts, &list.n_hosts},
		{KIND(NONE), RECORD_DETACHED_ONCE, &list.detached, &list.n_detached},
		{KIND(NONE), RECORD_KNOWN_HOST, &list.known_hosts, &list.n_known_hosts},
		{KIND(ONCE), RECORD_ONCE, &list.once, &list.n_once}};
	const void **items[ARRAY_COUNT(kinds)] = {NULL}, *item;
	struct model *state = plan_state_new(model_settings(model), model_state_level(model));
	struct model_result result;

	list.revision = model_revision(model);
	list.now_ms = model_stamp_ms(model);
	list.serials_lost_ms = model->serials_lost_ms;
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
		while ((item = internal_at(model, kinds[i].record, *kinds[i].count)) != NULL)
			ARRAY_PUSH(items[i], *kinds[i].count, item);
		memcpy(kinds[i].items, &items[i], sizeof items[i]);
		if (kinds[i].kind != KIND(NONE))
			plan_state_add(state, &list, kinds[i].kind);
	}
	Pxe__Plan *plan =
		plan_make(state, changes, &(struct plan_options){.is_whole_site = true}, &result);

	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		free(items[i]);
	model_free(state);
	return plan;
}

static void check_step(const struct kit *kit, const Pxe__Command *command,
	const Pxe__PlanStep *step, struct coverage *coverage)
{
	const Pxe__Once *once = model_once(kit->model, step->name);

	assert_int_equal(step->n_refusals, 0);
	coverage->actions[step->action]++;
	if (command->op_case != PXE__COMMAND__OP_BOOT_ONCE) {
		assert_int_equal(model_object(kit->model, step->kind, step->name) != NULL,
			step->action == PLAN_ACTION(PUT));
		if (step->action == PLAN_ACTION(PUT) && step->kind == KIND(HOST) &&
			command->put->choose_ip) {
			assert_true(internal_same_bytes(
				step->chosen_ip, model_host(kit->model, step->name)->ip));
			coverage->chosen++;
		}
		return;
	}
	assert_int_equal(step->action == PLAN_ACTION(ARM),
		once_is_open(once) && once->armed_ms == kit->now_ms);
	assert_true(once->serial >= command->boot_once->serial);
	if (step->action == PLAN_ACTION(RECORD_SERIAL))
		assert_int_equal(once->serial, command->boot_once->serial);
	assert_int_equal(
		step->erases, step->action == PLAN_ACTION(ARM) ? once->erases : ERASES(NO));
	coverage->erasing += step->erases == ERASES(YES);
}

static void check_refusal(const struct model_result *commit, const struct model_result *planned,
	const Pxe__Plan *plan, struct coverage *coverage)
{
	size_t refused = 0;

	assert_int_equal(planned->id, commit->id);
	assert_string_equal(planned->detail, commit->detail);
	assert_int_equal(plan->is_cut, commit->id == 0);
	if (commit->id == 0)
		return;
	assert_true(plan->steps[commit->id - 1]->n_refusals > 0);
	assert_string_equal(plan->steps[commit->id - 1]->refusals[0]->text, commit->detail);
	for (size_t i = 0; i < plan->n_steps; i++)
		refused += plan->steps[i]->n_refusals > 0;
	coverage->refused++;
	coverage->refused_twice += refused > 1;
}

/* `twin` gets the same commits, but never plans. It shows that a plan leaves no trace in an index. */
static void plan_and_commit(
	struct kit *kit, struct model *twin, const Pxe__Changes *changes, struct coverage *coverage)
{
	uint8_t planned_digest[DIGEST_BYTES], digest[DIGEST_BYTES];
	struct plan_set *set = plan_set_new(changes);
	struct model_result planned, result;
	struct tentative tentative;
	Pxe__Plan *of_lists = plan_from_lists(kit->model, changes);
	Pxe__Plan *plan =
		plan_make(tentative_begin(&tentative, kit->model), changes, NULL, &planned);

	model_digest(kit->model, planned_digest);
	tentative_revert(&tentative);
	model_apply(kit->model, &set->command, &kit->sink, &result);
	model_apply(twin, &set->command, NULL, &result);
	kit_assert_same_digest(kit->model, twin);
	model_digest(twin, digest);
	assert_memory_equal(planned_digest, digest, sizeof digest);
	assert_int_equal(planned.verdict, result.verdict);
	assert_int_equal(planned.revision, result.revision);
	if (result.verdict != V(OK))
		check_refusal(&result, &planned, plan, coverage);
	for (size_t i = 0; result.verdict == V(OK) && i < plan->n_steps; i++) {
		check_step(kit, changes->commands[i], plan->steps[i], coverage);
		/* Without the leases, there may be no address to choose. At feature level 8, only the
		 * trial of a whole site guards the locks. */
		if (of_lists->steps[i]->n_refusals > 0 &&
			(state_level_is(kit->model, STATE_LEVEL_FIRM_LOCKS) ||
				of_lists->steps[i]->refusals[0]->cause != REFUSAL(LOCKED)))
			assert_string_equal(of_lists->steps[i]->refusals[0]->code, "pool_full");
	}
	bool is_comparable = result.verdict == V(OK);

	for (size_t i = 0; i < plan->n_steps; i++)
		is_comparable = is_comparable && of_lists->steps[i]->n_refusals == 0;
	for (size_t i = 0; is_comparable && i < plan->n_steps; i++) {
		assert_int_equal(of_lists->steps[i]->action, plan->steps[i]->action);
		assert_int_equal(of_lists->steps[i]->erases, plan->steps[i]->erases);
	}
	pxe__plan__free_unpacked(of_lists, NULL);
	pxe__plan__free_unpacked(plan, NULL);
	plan_set_free(set);
}

static void check_arming(const struct kit *kit, const char *host, const struct plan_arming *arming,
	const struct model_result *commit, struct coverage *coverage)
{
	const struct plan_effect *effect = &arming->effect;
	const bool is_barred = effect->lock.name != NULL && effect->erases == ERASES(YES);
	const Pxe__Once *once = model_once(kit->model, host);

	assert_int_equal(is_barred, commit->verdict == V(CONFLICT) &&
					    commit->refusal.code != NULL &&
					    strcmp(commit->refusal.code, "locked") == 0);
	if (is_barred) {
		assert_non_null(strstr(commit->detail, effect->lock.text));
		coverage->locks[effect->lock.kind]++;
	}
	if (commit->verdict != V(OK))
		return;
	assert_true(once_is_open(once) && once->armed_ms == kit->now_ms);
	assert_int_equal(once->erases, effect->erases);
	coverage->erasures[effect->erases]++;
}

/* The plan of a dry run must hold for the rollout, and for the plain command too. */
static void plan_and_arm(
	struct kit *kit, struct model *twin, struct maker *maker, struct coverage *coverage)
{
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;
	Pxe__RolloutAdd add = PXE__ROLLOUT_ADD__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	const Pxe__RolloutStart start = {.options = &options, .n_hosts = 1, .dry_run = true};
	uint64_t id[2] = {kit->now_ms};
	struct plan_arming arming;
	struct model_result result;

	once.host = TEXT(pick_name(maker, maker->name, "host", 12));
	once.profile = options.profile = TEXT(kit_below(&maker->seed, 5) > 0 ? "setup" : "local");
	options.together = true;
	if (!model_rollout_admits(kit->model, &options, 1, &result))
		return;
	plan_arm(kit->model, (struct plan_files){0},
		(struct plan_request){&once, .rollout = &start}, &arming);
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	if (kit_below(&maker->seed, 3) == 0) {
		add.request_id = (ProtobufCBinaryData){sizeof id, (uint8_t *)id};
		add.options = &options;
		add.hosts = &once.host;
		add.n_hosts = add.total = 1;
		command.op_case = PXE__COMMAND__OP_ROLLOUT_ADD;
		command.rollout_add = &add;
	}
	model_apply(twin, &command, NULL, &result);
	model_apply(kit->model, &command, &kit->sink, &result);
	assert_int_equal(arming.problem == ROLLOUT_PROBLEM(NONE), result.verdict == V(OK));
	if (result.verdict != V(OK))
		assert_string_equal(arming.refusal.text, result.detail);
	coverage->problems[arming.problem]++;
	check_arming(kit, once.host, &arming, &result, coverage);
}

static void run_history(uint64_t seed, struct coverage *coverage)
{
	struct maker maker = {.seed = seed, .seq = 20, .has_ip6 = seed % 4 == 0};
	struct model_result result;
	struct kit kit;

	kit_init_at(&kit, seed % 3 == 0 ? STATE_LEVEL_MIN : state_level_max());
	if (seed % 2 == 0) /* puts the serials in doubt */
		assert_int_equal(kit_recover(&kit, 1, 2, false, 1), V(OK));
	maker.model = kit.model;
	struct model *twin = kit_load(&kit.disk);

	for (unsigned round = 1; round <= ROUNDS; round++) {
		Pxe__Changes changes = PXE__CHANGES__INIT;
		Pxe__Command *other = random_command(&maker);

		kit_apply(&kit, other);
		model_apply(twin, other, NULL, &result);
		pxe__command__free_unpacked(other, NULL);
		kit_at(&kit, round * UINT64_C(500));
		model_begin(twin, kit.now_ms, NULL);
		for (uint64_t count = 1 + kit_below(&maker.seed, round % 4 == 0 ? 10 : 3);
			count > 0; count--)
			add_random(&maker, &changes);
		plan_and_commit(&kit, twin, &changes, coverage);
		changes_fini(&changes);
		kit_at(&kit, round * UINT64_C(500) + 250);
		model_begin(twin, kit.now_ms, NULL);
		plan_and_arm(&kit, twin, &maker, coverage);
	}
	model_free(twin);
	kit_fini(&kit);
}

static void a_plan_equals_what_its_commit_does(void **state)
{
	struct coverage coverage = {0};

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_history(seed, &coverage);
	for (size_t action = PLAN_ACTION(PUT); action <= PLAN_ACTION(NOTHING); action++)
		assert_in_range(coverage.actions[action], 10, UINT32_MAX);
	assert_in_range(coverage.erasing, 15, UINT32_MAX);
	for (size_t problem = 0; problem <= ROLLOUT_PROBLEM(LOCKED); problem++)
		assert_in_range(coverage.problems[problem], 10, UINT32_MAX);
	for (size_t erases = 0; erases <= ERASES(YES); erases++)
		assert_in_range(coverage.erasures[erases], 10, UINT32_MAX);
	assert_in_range(coverage.locks[KIND(HOST)], 5, UINT32_MAX);
	assert_in_range(coverage.locks[KIND(GROUP)], 5, UINT32_MAX);
	assert_in_range(coverage.chosen, 10, UINT32_MAX);
	assert_in_range(coverage.refused_twice, 500, coverage.refused);
}

/* ---- refusals */

static Pxe__Plan *plan_in_lab(Pxe__Changes *changes)
{
	struct model_result result;
	struct kit kit;

	kit_init(&kit);
	Pxe__Plan *plan = plan_make(kit.model, changes, NULL, &result);

	assert_int_not_equal(result.verdict, V(OK));
	kit_fini(&kit); /* asserts that nothing has changed */
	changes_fini(changes);
	return plan;
}

static void each_fault_is_listed_but_not_its_consequences(void **state)
{
	static const char *const expected[] = {"subnet_overlap network_ip;",
		"reference_missing groups;", "mac_in_use mac;address_reserved ip;", "", "", "", "",
		"", "locked ;"};
	Pxe__Changes changes = PXE__CHANGES__INIT;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;

	(void)state;
	subnet.name = TEXT("wide");
	subnet.network_ip = kit_bytes((uint8_t[]){10, 0, 0, 0}, 4);
	subnet.prefix_len = 16;
	add_put(&changes, &subnet.base);
	add_host(&changes, "a", 1, "10.0.0.50", "absent");
	add_host(&changes, "b", 1, "10.0.0.50", NULL);
	add_boot(&changes, "b", "local", 0);
	add_host(&changes, "in-wide", 3, "10.0.7.7", NULL);
	add_installer(&changes, true);
	add_host(&changes, "d", 4, NULL, "fresh")->host->locked = true;
	add_boot(&changes, "d", "setup", 0);
	Pxe__Plan *plan = plan_in_lab(&changes);

	assert_int_equal(plan->n_steps, ARRAY_COUNT(expected));
	for (size_t i = 0; i < plan->n_steps; i++) {
		char found[200] = "";

		for (size_t k = 0; k < plan->steps[i]->n_refusals; k++)
			snprintf(found + strlen(found), sizeof found - strlen(found), "%s %s;",
				plan->steps[i]->refusals[k]->code,
				plan->steps[i]->refusals[k]->field);
		assert_string_equal(found, expected[i]);
	}
	assert_false(plan->is_cut);
	pxe__plan__free_unpacked(plan, NULL);
}

static void a_plan_says_that_it_has_left_refusals_out(void **state)
{
	Pxe__Changes changes = PXE__CHANGES__INIT;
	char name[16];

	(void)state;
	for (unsigned i = 0; i < 2 * PLAN_REFUSALS_MAX; i++) {
		snprintf(name, sizeof name, "h%03u", i);
		add_host(&changes, name, i, NULL, "absent");
	}
	Pxe__Plan *plan = plan_in_lab(&changes);

	assert_true(plan->is_cut);
	for (size_t i = 0; i < plan->n_steps; i++)
		assert_int_equal(plan->steps[i]->n_refusals, i < PLAN_REFUSALS_MAX);
	pxe__plan__free_unpacked(plan, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_plan_equals_what_its_commit_does),
		cmocka_unit_test(each_fault_is_listed_but_not_its_consequences),
		cmocka_unit_test(a_plan_says_that_it_has_left_refusals_out),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

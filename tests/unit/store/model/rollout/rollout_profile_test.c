/* Which version of its profile a rollout boots, and when --again and --old-profile are required. */
#include "tests/unit/store/model/rollout/rollout_kit.h"

/* ---- the pinned profile */

static void push(struct kit *kit, uint8_t n)
{
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	uint8_t digest[32] = {n};

	version.image = held.image = text("os");
	version.digest = held.digest = kit_bytes(digest, sizeof digest);
	version.list_files = 1000;
	version.list_bytes = 100000;
	stage.version = &version;
	held.member = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_STAGE, &stage), V(OK), "");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_HELD, &held), V(OK), "");
}

static void its_installer_completes_a_repeated_boot_once_of_the_same_image(void **state)
{
	struct kit *kit = *state;

	push(kit, 1);
	start(kit, options_of(0, 2, 0));
	for (unsigned machine = 1; machine <= 2; machine++) {
		load(kit, machine);
		kit_expect(kit, permit(kit, machine, "k"), V(OK), "");
		pass(kit, 1000);
		if (machine == 2)
			push(kit, 2);
		kit_expect(kit, arm(kit, names[machine - 1], "os", 0, 0), V(OK), "");
		(void)report(kit, machine, END(OK));
		assert_int_equal(once_phase(model_once(kit->model, names[machine - 1])),
			machine == 1 ? ONCE_PHASE(SUCCEEDED) : ONCE_PHASE(ARMED));
	}
}

static void later_changes_of_the_profile_and_its_image_do_not_reach_it(void **state)
{
	struct kit *kit = *state;
	const uint8_t first[32] = {1};

	push(kit, 1);
	start(kit, options_of(0, 1, 0));
	assert_false(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	push(kit, 2);
	assert_true(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	push(kit, 3);
	put_profile(kit, "os", PXE__ENDS__ENDS_ADDRESS, "");
	pass(kit, 2 * MODEL_REPLACED_MS);
	kit_expect(kit, kit_sweep(kit, 100), V(OK), "");
	assert_non_null(model_image_version(kit->model, "os", first));
	install(kit, 1, END(OK));
	const Pxe__Once *once = model_once(kit->model, "n2");
	assert_true(once->installation);
	assert_string_equal(model_once_profile(kit->model, once)->image, "os@0100000000000000");
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE, "os", true), V(OK), "");
	install(kit, 2, END(OK));
	EXPECT(PAUSED, "DD....");
	kit_expect(kit, try_change(kit, ROLLOUT_ACTION(RESUME), false), V(CONFLICT), "was removed");
}

/* ---- plain commands that switch power */

static Pxe__RolloutOptions plain(const char *profile, bool cycles)
{
	Pxe__RolloutOptions options = options_of(0, 0, 0);

	options.profile = text(profile);
	options.together = true;
	options.power_cycle = cycles;
	options.wake = !cycles;
	return options;
}

static const char *answers_of(const struct kit *kit, const char *host)
{
	return model_once_profile(kit->model, model_once(kit->model, host))->templates[0]->text;
}

static void a_woken_host_boots_the_profile_as_it_is_when_it_starts(void **state)
{
	struct kit *kit = *state;

	push(kit, 1);
	start(kit, plain("os", false));
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "corrected, and without a permit");
	push(kit, 2);
	assert_string_equal(answers_of(kit, "n1"), "corrected, and without a permit");
	assert_string_equal(
		model_once_profile(kit->model, model_once(kit->model, "n1"))->image, "os");
	assert_false(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	load(kit, 1);
	assert_int_equal(host_of(kit, 1)->n_erasures, 1);
	kit_expect(kit, add(kit, 2, plain("os", true), 0, 1, 1), V(CONFLICT), "--again");
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	change(kit, ROLLOUT_ACTION(RESUME), false);
	EXPECT(RUNNING, "raaaaa");
}

static void a_harmless_profile_that_begins_to_erase_is_not_resumed(void **state)
{
	struct kit *kit = *state;

	start(kit, plain("live", false));
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	put_profile(kit, "live", PXE__ENDS__ENDS_REPORT, "curl {{permit_url}}");
	change(kit, ROLLOUT_ACTION(RESUME), false);
	EXPECT(FAILED, "WWWWWW");
}

static void a_repeated_wake_lets_a_writing_host_finish_and_erases_it_once(void **state)
{
	struct kit *kit = *state;

	start(kit, plain("os", false));
	load(kit, 1);
	kit_expect(kit, permit(kit, 1, "k"), V(OK), "");
	pass(kit, 1000);
	kit_expect(kit, add(kit, 2, plain("os", false), 0, HOSTS, HOSTS), V(OK), "");
	kit_expect(kit, add(kit, 3, plain("os", true), 0, 1, 1), V(CONFLICT), "--again");
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	assert_int_equal(once_phase(model_once(kit->model, "n1")), ONCE_PHASE(SUCCEEDED));
	kit_expect(kit, add(kit, 3, plain("os", false), 0, HOSTS, HOSTS), V(CONFLICT),
		"finished host n1");
}

static void a_running_installer_does_not_complete_a_wake_after_its_group_was_corrected(void **state)
{
	struct kit *kit = *state;
	Pxe__Variable variable = PXE__VARIABLE__INIT, *variables[] = {&variable};
	char *patterns[] = {text("*")};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	match.mac = patterns;
	match.n_mac = 1;
	group.name = text("rack");
	group.match = &match;
	group.vars = variables;
	group.n_vars = 1;
	variable.name = text("disk");
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	put.level = state_level_max();
	for (unsigned machine = 1; machine <= 2; machine++) {
		const bool is_corrected = machine == 2;

		variable.value = text("sda");
		kit_expect(kit, kit_put(kit, &put), V(OK), "");
		kit_expect(kit, arm(kit, names[machine - 1], "os", 0, 0), V(OK), "");
		load(kit, machine);
		kit_expect(kit, permit(kit, machine, "k"), V(OK), "");
		pass(kit, 1000);
		variable.value = text(is_corrected ? "sdb" : "sda");
		kit_expect(kit, kit_put(kit, &put), V(OK), "");
		kit_expect(kit, add(kit, (uint8_t)machine, plain("os", false), 0, machine, machine),
			V(OK), "");
		(void)report(kit, machine, END(OK));
		assert_int_equal(once_phase(model_once(kit->model, names[machine - 1])),
			is_corrected ? ONCE_PHASE(ARMED) : ONCE_PHASE(SUCCEEDED));
	}
}

static void a_host_without_a_permit_is_reset_unless_its_installer_needs_none(void **state)
{
	struct kit *kit = *state;

	start(kit, plain("os", true));
	load(kit, 1);
	kit_expect(kit, add(kit, 2, plain("os", true), 0, HOSTS, HOSTS), V(OK), "");
	pass(kit, 1000);
	kit_expect(kit, add(kit, 3, plain("bold", true), 0, HOSTS, HOSTS), V(OK), "");
	kit_expect(kit, claim(kit, "n2", 2, "b"), V(OK), "");
	kit_expect(kit, add(kit, 4, plain("bold", true), 0, HOSTS, HOSTS), V(CONFLICT), "--again");
	kit_expect(kit, add(kit, 4, plain("bold", false), 0, HOSTS, HOSTS), V(OK), "");
}

/* ---- when the flags are required */

static void put_changed(struct kit *kit, Pxe__Profile profile)
{
	Pxe__Put put = PXE__PUT__INIT;

	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = msg_copy(&profile.base); /* It may point into the record that it replaces. */
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	pxe__profile__free_unpacked(put.profile, NULL);
}

static void a_profile_that_erases_nothing_needs_neither_flag(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 1);
	Pxe__Profile profile = *model_profile(kit->model, "bold");

	profile.erases = PXE__ERASES__ERASES_NO;
	put_changed(kit, profile);
	options.profile = text("bold");
	start(kit, options);
	for (unsigned machine = 1; machine <= 2; machine++) {
		load(kit, machine);
		kit_expect(
			kit, report(kit, machine, machine == 1 ? END(OK) : END(FAILED)), V(OK), "");
		advance(kit);
	}
	EXPECT(PAUSED, "DF....");
	kit_expect(kit, add(kit, 2, options, 0, 2, 2), V(OK), "");
	profile = *model_profile(kit->model, "bold");
	profile.args = text("other=answers");
	put_changed(kit, profile);
	change(kit, ROLLOUT_ACTION(RESUME), false);
}

static void a_host_that_has_lost_its_installation_needs_no_again(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(2, 2, 0));
	install(kit, 1, END(OK));
	install(kit, 2, END(FAILED));
	kit_expect(kit, add(kit, 2, options_of(0, 2, 0), 0, 2, 2), V(CONFLICT), "--again");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "b"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "l"), V(OK), "");
	kit_expect(kit, report(kit, 1, END(FAILED)), V(OK), "");
	kit_expect(kit, add(kit, 2, options_of(0, 2, 0), 0, 2, 2), V(OK), "");
}

static void a_finished_host_that_is_being_reinstalled_is_not_reset_by_a_repeat(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(2, 2, 0));
	install(kit, 1, END(OK));
	install(kit, 2, END(FAILED));
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "b"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "l"), V(OK), "");
	kit_expect(kit, add(kit, 2, plain("os", true), 0, 2, 2), V(CONFLICT), "--again");
}

static bool resumes_with(struct kit *kit, Pxe__Profile profile)
{
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	put_changed(kit, profile);
	return try_change(kit, ROLLOUT_ACTION(RESUME), false) == V(OK);
}

static void only_changed_answers_need_old_profile(void **state)
{
	struct kit *kit = *state;
	Pxe__Variable variable = PXE__VARIABLE__INIT, *variables[] = {&variable};
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};

	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "{{vars.layout}} {{permit_url}}");
	push(kit, 1);
	start(kit, options_of(0, 1, 0));
	Pxe__Profile *first = msg_copy(&model_profile(kit->model, "os")->base), next = *first;

	push(kit, 2);
	next.title = next.kernel = text("newer");
	next.args = text("console=ttyS0 quiet");
	variable.name = variable.value = text("note");
	next.vars = variables;
	next.n_vars = 1;
	assert_true(resumes_with(kit, next));
	variable.name = text("layout");
	assert_false(resumes_with(kit, next));
	variable.name = text("disk");
	assert_false(resumes_with(kit, next));
	next = *first;
	next.args = text("console=ttyS0 coreos.inst.install_dev=/dev/sdb");
	assert_false(resumes_with(kit, next));
	next = *first;
	template.name = text("answers");
	template.text = text("disk=sdb {{permit_url}}");
	next.templates = templates;
	assert_false(resumes_with(kit, next));
	assert_true(resumes_with(kit, *first));
	pxe__profile__free_unpacked(first, NULL);
}

static void a_push_to_a_large_image_that_has_the_answers_needs_old_profile(void **state)
{
	struct kit *kit = *state;

	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "%include {{image_url}}/ks.cfg");
	push(kit, 1);
	start(kit, options_of(0, 1, 0));
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	push(kit, 2);
	kit_expect(
		kit, try_change(kit, ROLLOUT_ACTION(RESUME), false), V(CONFLICT), "--old-profile");
}

static void another_file_in_the_initramfs_needs_old_profile(void **state)
{
	struct kit *kit = *state;
	char *initrds[] = {text("initrd.gz"), text("old.cfg=preseed.cfg")},
	     *seeds[] = {text("answers")};
	Pxe__Profile next = *model_profile(kit->model, "os");

	next.initrd = initrds;
	next.n_initrd = 2;
	put_changed(kit, next);
	start(kit, options_of(0, 1, 0));
	Pxe__Profile *first = msg_copy(&model_profile(kit->model, "os")->base);

	next = *first;
	next.seed = seeds;
	next.n_seed = 1;
	assert_false(resumes_with(kit, next));
	next = *first;
	next.initrd = initrds;
	initrds[1] = text("corrected.cfg=preseed.cfg");
	assert_false(resumes_with(kit, next));
	initrds[0] = text("newer.gz");
	initrds[1] = first->initrd[1];
	assert_true(resumes_with(kit, next));
	pxe__profile__free_unpacked(first, NULL);
}

/* Version `n` of an image whose only file has other content in each version. NULL: a large image. */
static void push_file(struct kit *kit, uint8_t n, const char *path)
{
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files[] = {&file};
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	uint8_t digest[32] = {n};

	if (path == NULL) {
		push(kit, n);
		return;
	}
	version.image = held.image = text("os");
	version.digest = held.digest = file.sha256 = kit_bytes(digest, sizeof digest);
	file.path = text(path);
	file.bytes = 100;
	version.files = files;
	version.n_files = 1;
	stage.version = &version;
	held.member = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_STAGE, &stage), V(OK), "");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_HELD, &held), V(OK), "");
}

static void a_pushed_answer_file_is_found_however_the_profile_names_it(void **state)
{
	static const struct {
		const char *text, *path;
		bool is_refused;
	} cases[] = {
		{"{{image_url}}/ks/{{name}}.cfg", "ks/n2.cfg", true},
		{"{{image_url}}/ks/{{name}}.cfg", "README", false},
		{"{{image_url}}/ks", "ks.old", false},
		{"ds=nocloud;s={{image_url}}/", "user-data", true},
		{"ds=nocloud;s={{image_url}}/", NULL, true},
		{"{{image_url}}/ks/{{name}}", NULL, true},
		{"inst.repo={{image_url}}/BaseOS/", NULL, false},
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		teardown(state);
		setup(state);
		struct kit *kit = *state;

		put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, cases[i].text);
		push_file(kit, 1, cases[i].path);
		start(kit, options_of(0, 1, 0));
		change(kit, ROLLOUT_ACTION(PAUSE), false);
		push_file(kit, 2, cases[i].path);
		if ((try_change(kit, ROLLOUT_ACTION(RESUME), false) != V(OK)) !=
			cases[i].is_refused)
			fail_msg("case %zu: %s", i, cases[i].text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(its_installer_completes_a_repeated_boot_once_of_the_same_image),
		TEST(later_changes_of_the_profile_and_its_image_do_not_reach_it),
		TEST(a_woken_host_boots_the_profile_as_it_is_when_it_starts),
		TEST(a_harmless_profile_that_begins_to_erase_is_not_resumed),
		TEST(a_repeated_wake_lets_a_writing_host_finish_and_erases_it_once),
		TEST(a_running_installer_does_not_complete_a_wake_after_its_group_was_corrected),
		TEST(a_host_without_a_permit_is_reset_unless_its_installer_needs_none),
		TEST(a_profile_that_erases_nothing_needs_neither_flag),
		TEST(a_host_that_has_lost_its_installation_needs_no_again),
		TEST(a_finished_host_that_is_being_reinstalled_is_not_reset_by_a_repeat),
		TEST(only_changed_answers_need_old_profile),
		TEST(a_push_to_a_large_image_that_has_the_answers_needs_old_profile),
		TEST(another_file_in_the_initramfs_needs_old_profile),
		TEST(a_pushed_answer_file_is_found_however_the_profile_names_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

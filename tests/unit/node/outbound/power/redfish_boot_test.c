/* Redfish: the one-time boot from the network. */
#include "tests/unit/node/outbound/power/redfish_script.h"

#define OVERRIDE   "{'Boot':{'BootSourceOverrideTarget':'Pxe','BootSourceOverrideEnabled':'Once'"
#define PATCH      "PATCH /s/1 " OVERRIDE "}}"
#define MODE(mode) "'BootSourceOverrideMode':'" mode "'"
#define IS_SET     OVERRIDE "}}"
#define IN_POST    ERROR("iLO.2.37.UnableToModifyDuringSystemPOST", "")

static const struct power_goal cycle = {.action = CYCLE, .pxe = true};

static void restarts(struct script *s, const char *note)
{
	step(s, RESET("PowerCycle"), 204, "");
	step(s, "GET /s/1", 200, SYSTEM("On"));
	end(s, CHANGED, note);
}

static void an_override_that_does_not_read_back_stops_the_job(void **state)
{
	static const char *const shown[] = {"{}", "{'Boot':{'BootSourceOverrideTarget':'None'}}",
		"{'Boot':{'BootSourceOverrideTarget':'Pxe','BootSourceOverrideEnabled':'Disabled'}}"};
	struct script s;

	(void)state;
	start(&s, cycle, SYSTEM("On"));
	step(&s, PATCH, 204, "");
	for (size_t i = 0; i < 3; i++)
		step(&s, "GET /s/1", 200, shown[i]);
	end(&s, FAILED, "accepted, but reading it back failed: BootSourceOverrideEnabled");
	start(&s, cycle, SYSTEM("On"));
	step(&s, PATCH, 200, ERROR("Base.1.8.PropertyNotWritable", "Not changed"));
	step(&s, "GET /s/1", 200, shown[1]);
	end(&s, FAILED, "next boot from the network: error (200): Not changed");
}

static void the_mode_is_left_out_and_then_the_settings_object_is_used(void **state)
{
	static const char *const system = SYSTEM_WITH("On", USUAL,
		"'Boot':{" MODE(
			"UEFI") "},'@Redfish.Settings':{'SettingsObject':{'@odata.id':'/sd'}},");
	struct script s;

	(void)state;
	start(&s, cycle, system);
	step(&s, "PATCH /s/1 " OVERRIDE "," MODE("UEFI") "}}", 400, "");
	step(&s, "GET /s/1", 200, system);
	step(&s, PATCH, 400, "");
	step(&s, "GET /sd", 200, "{'@odata.etag':'7'}");
	step_to(&s, "PATCH /sd " OVERRIDE "," MODE("UEFI") "}} if 7", 202, "", "/monitor");
	step(&s, "GET /monitor", 200, "{}");
	step(&s, "GET /sd", 200, "{}");
	step(&s, "GET /s/1", 200, IS_SET);
	restarts(&s, "");
}

static void each_form_of_the_etag_is_tried(void **state)
{
	static const char *const patches[] = {
		PATCH " if W/'h'", PATCH " if 'b'", PATCH " if 'h'", PATCH, PATCH " if *"};
	static const struct redfish_answer system = {.status = 200,
		.etag = "W/\"h\"",
		.body = SYSTEM_WITH("On", USUAL, "'@odata.etag':'\\'b\\'',")};
	struct script s;

	(void)state;
	start(&s, cycle, NULL);
	for (size_t i = 0; i < 5; i++) {
		exchange(&s, "GET /s/1", system);
		step(&s, patches[i], 412, "");
	}
	end(&s, FAILED, "refused (412)");
	start(&s, cycle, NULL);
	exchange(&s, "GET /s/1",
		(struct redfish_answer){.status = 200, .etag = "\"\"", .body = SYSTEM("On")});
	step(&s, PATCH, 428, "");
	exchange(&s, "GET /s/1", system);
	step(&s, patches[0], 204, "");
	step(&s, "GET /s/1", 200, IS_SET);
	restarts(&s, "");
}

static void a_machine_in_its_self_test_is_switched_off_first(void **state)
{
	struct script s;

	(void)state;
	start(&s, cycle, SYSTEM("On"));
	step(&s, PATCH, 400, IN_POST);
	step(&s, RESET("ForceOff"), 204, "");
	step(&s, "GET /s/1", 200, SYSTEM("Off"));
	step(&s, PATCH, 400, IN_POST);
	step(&s, "GET /s/1", 200, SYSTEM("Off"));
	step(&s, PATCH, 200, ERROR("Base.1.4.Success", ""));
	step(&s, "GET /s/1", 200, IS_SET);
	step(&s, RESET("On"), 204, "");
	step(&s, "GET /s/1", 200, SYSTEM("On"));
	end(&s, CHANGED, "");
}

static void a_mode_that_the_operator_gave_must_read_back(void **state)
{
	struct script s;

	(void)state;
	start(&s,
		(struct power_goal){.action = CYCLE,
			.pxe = true,
			.mode = POWER_BOOT_BIOS,
			.is_mode_given = true},
		SYSTEM("On"));
	step(&s, "PATCH /s/1 " OVERRIDE "," MODE("Legacy") "}}", 400, "");
	step(&s, "GET /s/1", 200, SYSTEM("On"));
	step(&s, PATCH, 204, "");
	for (unsigned i = 0; i < 3; i++)
		step(&s, "GET /s/1", 200, OVERRIDE "," MODE("UEFI") "}}");
	end(&s, FAILED, "Mode is not the requested one; the next boot remains set to the network");
}

static void an_override_that_may_remain_is_reported(void **state)
{
	struct script s;

	(void)state;
	start(&s, cycle, SYSTEM("On"));
	step(&s, PATCH, 204, "");
	for (unsigned i = 0; i < 3; i++)
		step(&s, "GET /s/1", 403, "");
	end(&s, FAILED, "the next boot may be set to the network");
	start(&s, cycle, SYSTEM("On"));
	step(&s, PATCH, 204, "");
	step(&s, "GET /s/1", 200, IS_SET);
	step(&s, RESET("PowerCycle"), 500, "");
	end(&s, UNSURE, "the next boot may be set to the network");
}

static void poll_task(struct script *s, unsigned count, const char *task)
{
	start(s, cycle, SYSTEM("On"));
	step_to(s, PATCH, 202, "", "/task");
	for (unsigned i = 0; i < count; i++)
		step(s, "GET /task", 200, task);
}

static void only_a_task_that_waits_for_the_restart_is_left(void **state)
{
	struct script s;

	(void)state;
	poll_task(&s, 11, "{'TaskState':'Pending'}");
	step(&s, "GET /s/1", 200, IS_SET);
	restarts(&s, "had not started yet");
	poll_task(&s, 11, "{'TaskState':'Pending'}");
	for (unsigned i = 0; i < 3; i++)
		step(&s, "GET /s/1", 200, SYSTEM("On"));
	end(&s, FAILED, "is not Pxe; the next boot may be set to the network");
	poll_task(&s, 40, "{'TaskState':'Running'}");
	s.goes_on = redfish_stop(&s.redfish, &s.request);
	end(&s, FAILED, "did not finish in time; the next boot may be set to the network");
}

static void what_remains_set_is_reported(void **state)
{
	static const char *const cases[][2] = {
		{OVERRIDE "," MODE("Legacy") "}}", "--boot-mode uefi"},
		{"{'Boot':{'BootSourceOverrideTarget':'Pxe','BootSourceOverrideEnabled':'Continuous'}}",
			"for later boots"}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		start(&s, cycle, SYSTEM("On"));
		step(&s, PATCH, 204, "");
		step(&s, "GET /s/1", 200, cases[i][0]);
		restarts(&s, cases[i][1]);
	}
	start(&s, cycle, SYSTEM("On"));
	step(&s, PATCH, 204, "");
	step(&s, "GET /s/1", 200, IS_SET);
	step(&s, RESET("PowerCycle"), 403, "");
	end(&s, FAILED, "the next boot remains set to the network");
}

static void a_permanent_override_is_never_requested(void **state)
{
	struct script s;

	(void)state;
	start(&s, cycle,
		SYSTEM_WITH("On", USUAL,
			"'Boot':{'BootSourceOverrideEnabled@Redfish.AllowableValues':['Disabled','Continuous']},"));
	step(&s, PATCH, 400,
		ERROR("Base.1.8.PropertyValueNotInList", "The value Once is not allowed"));
	end(&s, FAILED, "Once is not allowed");
}

static void a_system_without_a_boot_mode_boots_with_a_caveat(void **state)
{
	struct script s;

	(void)state;
	start(&s,
		(struct power_goal){.action = CYCLE,
			.pxe = true,
			.mode = POWER_BOOT_UEFI,
			.is_mode_given = true},
		SYSTEM("On"));
	step(&s, "PATCH /s/1 " OVERRIDE "," MODE("UEFI") "}}", 400, "");
	step(&s, "GET /s/1", 200, SYSTEM("On"));
	step(&s, PATCH, 204, "");
	step(&s, "GET /s/1", 200, IS_SET);
	restarts(&s, "no setting for the boot mode");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_override_that_does_not_read_back_stops_the_job),
		cmocka_unit_test(the_mode_is_left_out_and_then_the_settings_object_is_used),
		cmocka_unit_test(each_form_of_the_etag_is_tried),
		cmocka_unit_test(a_machine_in_its_self_test_is_switched_off_first),
		cmocka_unit_test(a_mode_that_the_operator_gave_must_read_back),
		cmocka_unit_test(an_override_that_may_remain_is_reported),
		cmocka_unit_test(only_a_task_that_waits_for_the_restart_is_left),
		cmocka_unit_test(what_remains_set_is_reported),
		cmocka_unit_test(a_permanent_override_is_never_requested),
		cmocka_unit_test(a_system_without_a_boot_mode_boots_with_a_caveat),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

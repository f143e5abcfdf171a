/* Redfish: switching, its tasks, and reading the power state back. */
#include "tests/unit/node/outbound/power/redfish_script.h"

#define RUNNING "{'@odata.id':'/task','TaskState':'Running'}"

static const struct power_goal on = {.action = ON}, off = {.action = OFF},
			       cycle = {.action = CYCLE};
static const struct redfish_answer lost = {.error = "no answer within 20 s"};

static void reads(struct script *s, unsigned count, const char *system)
{
	for (unsigned i = 0; i < count; i++)
		step(s, "GET /s/1", 200, system);
}

static void the_type_follows_from_the_state_and_the_allowed_values(void **state)
{
	static const struct {
		Pxe__PowerAction action;
		const char *before, *request, *after;
	} cases[] = {{OFF, SYSTEM("PoweringOff"), RESET("ForceOff"), SYSTEM("Off")},
		{OFF, SYSTEM("PoweringOn"), RESET("ForceOff"), SYSTEM("Off")},
		{CYCLE, SYSTEM("Off"), RESET("On"), SYSTEM("On")},
		{CYCLE, SYSTEM("On"), RESET("PowerCycle"), SYSTEM("On")},
		{CYCLE, SYSTEM_WITH("On", "", ""), RESET("ForceRestart"), SYSTEM("On")},
		{ON, SYSTEM_WITH("Off", "'ForceOn'", ""), RESET("ForceOn"), SYSTEM("On")},
		{ON, SYSTEM_WITH("Off", "'PushPowerButton'", ""), RESET("PushPowerButton"),
			SYSTEM("On")},
		{OFF, SYSTEM_WITH("On", "'PushPowerButton','GracefulShutdown'", ""),
			RESET("GracefulShutdown"), SYSTEM("Off")},
		{OFF, SYSTEM_WITH("On", "'PushPowerButton'", ""), RESET("PushPowerButton"),
			SYSTEM("Off")},
		{ON, "{'PowerState':'Off'}",
			"POST /s/1/Actions/ComputerSystem.Reset {'ResetType':'On'}", SYSTEM("On")}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		start(&s, (struct power_goal){.action = cases[i].action}, cases[i].before);
		step(&s, cases[i].request, 200, ERROR("Base.1.4.Success", ""));
		reads(&s, 1, cases[i].after);
		end(&s, CHANGED, "");
	}
	start(&s, on, SYSTEM_WITH("Paused", "'PushPowerButton'", ""));
	end(&s, FAILED, "does not support this action");
	start(&s, off, SYSTEM_WITH("PoweringOff", "'PushPowerButton'", ""));
	end(&s, FAILED, "does not support this action");
	start(&s, on, SYSTEM("PoweringOn"));
	end(&s, UNCHANGED, "");
}

static void on_waits_for_the_end_of_a_shutdown(void **state)
{
	struct script s;

	(void)state;
	start(&s, on, SYSTEM("PoweringOff"));
	reads(&s, 1, SYSTEM("Off"));
	step(&s, RESET("On"), 204, "");
	reads(&s, 5, SYSTEM("PoweringOn"));
	end(&s, CHANGED, "");
}

static void a_state_that_does_not_follow_is_no_success(void **state)
{
	struct script s;

	(void)state;
	start(&s, off, SYSTEM("On"));
	step(&s, RESET("ForceOff"), 204, "");
	reads(&s, 20, SYSTEM("PoweringOff"));
	s.goes_on = redfish_stop(&s.redfish, &s.request);
	end(&s, UNSURE, "accepted ForceOff, but the power state is PoweringOff");
	start(&s, off, SYSTEM("On"));
	step(&s, RESET("ForceOff"), 200, ERROR("Base.1.8.InternalError", "No power control"));
	reads(&s, 5, SYSTEM("On"));
	end(&s, UNSURE, "No power control");
	start(&s, off, SYSTEM("On"));
	s.goes_on = redfish_stop(&s.redfish, &s.request);
	end(&s, FAILED, "too slowly");
}

static void a_restart_is_never_sent_twice(void **state)
{
	static const struct {
		struct redfish_answer answer;
		enum ending ending;
		const char *text;
	} cases[] = {{{.error = "it closed the connection"}, UNSURE, "it closed the connection"},
		{{.error = "no connection", .is_unsent = true}, FAILED, "no connection"},
		{{.status = 200, .body = ERROR("Base.1.8.NoOperation", "No")}, UNSURE, "(200): No"},
		{{.status = 500}, UNSURE, "(500)"}, {{.status = 504}, UNSURE, "(504)"},
		{{.status = 303, .location = "/s/1"}, UNSURE, "(303)"},
		{{.status = 503}, FAILED, "refused (503)"},
		{{.status = 403}, FAILED, "refused (403)"}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		start(&s, cycle, SYSTEM("On"));
		exchange(&s, RESET("PowerCycle"), cases[i].answer);
		end(&s, cases[i].ending, cases[i].text);
	}
}

static void the_state_settles_a_lost_answer_to_off(void **state)
{
	struct script s;

	(void)state;
	start(&s, off, SYSTEM("On"));
	exchange(&s, RESET("ForceOff"), lost);
	exchange(&s, "GET /s/1", lost);
	reads(&s, 1, SYSTEM("Off"));
	end(&s, CHANGED, "");
}

static void after_a_conflict_the_state_is_read_again(void **state)
{
	struct script s;

	(void)state;
	start(&s, off, SYSTEM("On"));
	step(&s, RESET("ForceOff"), 409, ERROR("IDRAC.2.8.PSU502", "Already off"));
	reads(&s, 1, SYSTEM("Off"));
	end(&s, UNCHANGED, "");
	start(&s, on, NULL);
	for (unsigned i = 0; i < 5; i++) {
		reads(&s, 1, SYSTEM("Off"));
		step(&s, RESET("On"), 409, ERROR("X", "Firmware update in progress"));
	}
	end(&s, FAILED, "refused (409): Firmware update in progress");
}

static void a_missing_or_refused_restart_becomes_off_and_on(void **state)
{
	struct script s;

	(void)state;
	start(&s, cycle, SYSTEM_WITH("On", "'On','ForceOff'", ""));
	step(&s, RESET("ForceOff"), 204, "");
	reads(&s, 1, SYSTEM("Off"));
	step(&s, RESET("On"), 204, "");
	reads(&s, 1, SYSTEM("On"));
	end(&s, CHANGED, "");
	start(&s, cycle, SYSTEM("On"));
	step(&s, RESET("PowerCycle"), 409, "");
	reads(&s, 1, SYSTEM("On"));
	step(&s, RESET("ForceOff"), 204, "");
	reads(&s, 1, SYSTEM("Off"));
	step(&s, RESET("On"), 400, ERROR("X", "Power budget exceeded"));
	reads(&s, 1, SYSTEM("Off"));
	end(&s, FAILED, "Power budget exceeded; the machine was switched off, but not on again");
}

static void a_rejected_type_gives_way_to_the_next(void **state)
{
	static const char *const listed = SYSTEM_WITH("On", USUAL ",'ForceRestart'", "");
	struct script s;

	(void)state;
	start(&s, cycle, listed);
	step(&s, RESET("PowerCycle"), 501, "");
	reads(&s, 1, listed);
	step(&s, RESET("ForceRestart"), 204, "");
	reads(&s, 1, listed);
	end(&s, CHANGED, "");
	start(&s, cycle, SYSTEM_WITH("On", "", ""));
	step(&s, RESET("ForceRestart"), 400, ERROR("Base.1.0.GeneralError", "Unknown type"));
	reads(&s, 1, SYSTEM_WITH("On", "", ""));
	step(&s, RESET("ForceOff"), 204, "");
	reads(&s, 1, SYSTEM_WITH("Off", "", ""));
	step(&s, RESET("On"), 400, "");
	reads(&s, 1, SYSTEM_WITH("Off", "", ""));
	step(&s, RESET("ForceOn"), 204, "");
	reads(&s, 1, SYSTEM_WITH("On", "", ""));
	end(&s, CHANGED, "");
}

/* The power state shows whether a shutdown has happened, but not whether a restart has. */
static void a_graceful_restart_comes_last_and_has_a_caveat(void **state)
{
	struct script s;

	(void)state;
	start(&s, cycle, SYSTEM_WITH("On", "'On','GracefulRestart','GracefulShutdown'", ""));
	step(&s, RESET("GracefulShutdown"), 204, "");
	reads(&s, 3, SYSTEM("On"));
	reads(&s, 1, SYSTEM("Off"));
	step(&s, RESET("On"), 204, "");
	reads(&s, 1, SYSTEM("On"));
	end(&s, CHANGED, "");
	start(&s, cycle, SYSTEM_WITH("On", "'On','GracefulRestart'", ""));
	step(&s, RESET("GracefulRestart"), 204, "");
	reads(&s, 1, SYSTEM("On"));
	end(&s, CHANGED, "may ignore");
}

static void begin_task(struct script *s)
{
	start(s, cycle, SYSTEM("On"));
	step_to(s, RESET("PowerCycle"), 202, RUNNING, "https://other/monitor");
	step(s, "GET /monitor", 202, RUNNING);
}

static void a_task_is_followed_to_its_end(void **state)
{
	struct script s;

	(void)state;
	begin_task(&s);
	step(&s, "GET /monitor", 204, "");
	step(&s, "GET /task", 200, "{'TaskState':'Completed','TaskStatus':'OK'}");
	reads(&s, 1, SYSTEM("On"));
	end(&s, CHANGED, "");
	begin_task(&s);
	step(&s, "GET /monitor", 500, ERROR("Base.1.8.InternalError", "The reset failed"));
	end(&s, FAILED, "the BMC's task failed: The reset failed");
	begin_task(&s);
	step(&s, "GET /monitor", 204, "");
	step(&s, "GET /task", 200, "{'TaskState':'Exception','Messages':[{'Message':'Aborted'}]}");
	end(&s, FAILED, "the BMC's task failed: Aborted");
}

static void a_task_that_only_its_monitor_names_is_read(void **state)
{
	struct script s;

	(void)state;
	start(&s, cycle, SYSTEM("On"));
	step_to(&s, RESET("PowerCycle"), 202, "", "/monitor");
	step(&s, "GET /monitor", 202, RUNNING);
	step(&s, "GET /monitor", 204, "");
	step(&s, "GET /task", 200, "{'TaskState':'Killed'}");
	end(&s, FAILED, "the BMC's task failed: Killed");
}

static void a_task_without_a_result_is_unsure(void **state)
{
	struct script s;

	(void)state;
	begin_task(&s);
	step(&s, "GET /monitor", 404, "");
	step(&s, "GET /task", 404, "");
	end(&s, UNSURE, "cannot read the result of the BMC's task");
	begin_task(&s);
	s.goes_on = redfish_stop(&s.redfish, &s.request);
	end(&s, UNSURE, "the BMC's task did not finish");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_type_follows_from_the_state_and_the_allowed_values),
		cmocka_unit_test(on_waits_for_the_end_of_a_shutdown),
		cmocka_unit_test(a_state_that_does_not_follow_is_no_success),
		cmocka_unit_test(a_restart_is_never_sent_twice),
		cmocka_unit_test(the_state_settles_a_lost_answer_to_off),
		cmocka_unit_test(after_a_conflict_the_state_is_read_again),
		cmocka_unit_test(a_missing_or_refused_restart_becomes_off_and_on),
		cmocka_unit_test(a_rejected_type_gives_way_to_the_next),
		cmocka_unit_test(a_graceful_restart_comes_last_and_has_a_caveat),
		cmocka_unit_test(a_task_is_followed_to_its_end),
		cmocka_unit_test(a_task_that_only_its_monitor_names_is_read),
		cmocka_unit_test(a_task_without_a_result_is_unsure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Redfish: logging in, finding the system, and reading responses. */
#include "node/outbound/power/redfish_reply.h"
#include "tests/unit/node/outbound/power/redfish_script.h"

static const struct power_goal status = {.action = STATUS};

static void without_a_session_basic_authentication_is_used(void **state)
{
	static const unsigned statuses[] = {201, 401, 404, 405, 501, 503};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
		begin(&s, status);
		step(&s, "GET /redfish/v1/", 200, ROOT);
		assert_false(s.request.is_basic);
		step(&s, LOGIN, statuses[i], "");
		assert_true(s.request.is_basic);
		step(&s, "GET /s", 200, ONE);
		step(&s, "GET /s/1", 200, SYSTEM("On"));
		end(&s, UNCHANGED, "");
	}
	begin(&s, status);
	step(&s, "GET /redfish/v1/", 401, "");
	assert_true(s.request.is_basic);
	step(&s, "GET /redfish/v1/", 401, "");
	end(&s, FAILED, "the BMC rejected the user name or password");
}

static void a_refused_login_shows_the_reason_but_not_the_password(void **state)
{
	static const char *const cases[][2] = {
		{ERROR("Base.1.8.AccessDenied", "The account is locked"),
			"the BMC rejected the user name or password: The account is locked"},
		{"{'error':{'message':'The value s3\\'cret is wrong'}}", "message withheld"},
		{"{'error':{'@Message.ExtendedInfo':[{'MessageId':'Bad','MessageArgs':['s3\\'cret']}]}}",
			"Bad: message withheld: it contains the password"}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		begin(&s, status);
		step(&s, "GET /redfish/v1/", 200, ROOT);
		step(&s, LOGIN, 401, cases[i][0]);
		step(&s, "GET /s", 401, "");
		end(&s, FAILED, cases[i][1]);
		assert_true(s.redfish.outcome.is_login_old);
	}
}

static void redirects_stay_within_the_controller(void **state)
{
	static const char *const foreign[] = {"https://other/x", "https://bmc:8443/x", "//other/x",
		"https://bmc@other/x", "https://bmc.other/x", "/a\r\nX: y"};
	struct script s;

	(void)state;
	begin(&s, status);
	step_to(&s, "GET /redfish/v1/", 301, "", "https://BMC:443/root");
	step(&s, "GET /root", 200, ROOT);
	step_to(&s, LOGIN, 308, "", "/login/");
	exchange(&s, LOGIN_AT("/login/"), SESSION);
	for (unsigned i = 0; i < 5; i++)
		step_to(&s, "GET /s", 302, "", "/s");
	end(&s, FAILED, "redirects more than 4 times");
	for (size_t i = 0; i < sizeof foreign / sizeof foreign[0]; i++) {
		begin(&s, status);
		step(&s, "GET /redfish/v1/", 200, ROOT);
		step_to(&s, LOGIN, 307, "", foreign[i]);
		end(&s, FAILED, "credentials are not sent");
	}
}

static void no_link_leads_to_another_server(void **state)
{
	static const char *const roots[] = {"", "no json", "[]", "{'Systems':7}",
		"{'Systems':{'@odata.id':'//other/x'}}",
		"{'Systems':{'@odata.id':'https://other/x'}}",
		"{'Systems':{'@odata.id':'/a\\r\\nX: y'}}"};
	static const char *const systems[] = {"{'Members':7}", "{'Members':[7,{}]}",
		"{'Members':[{'@odata.id':'http://other'}]}",
		"{'Members':[],'Members@odata.nextLink':'https://other/s'}"};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof roots / sizeof roots[0]; i++) {
		begin(&s, status);
		step(&s, "GET /redfish/v1/", 200, roots[i]);
		end(&s, FAILED, "Redfish");
	}
	for (size_t i = 0; i < sizeof systems / sizeof systems[0]; i++) {
		log_in(&s, status);
		step(&s, "GET /s", 200, systems[i]);
		end(&s, FAILED, "system");
	}
}

static void systems_are_counted_over_all_pages(void **state)
{
	static const char *const cases[][2] = {
		{"", "several systems: set bmc to redfish://ADDRESS/ID with one of A, B"},
		{"C", "no such system"}, {"B", ""}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		log_in(&s, status);
		strcpy(s.bmc.system, cases[i][0]);
		step(&s, "GET /s", 200,
			"{'Members':[{'@odata.id':'/s/A'}],'Members@odata.nextLink':'/s?$skip=1'}");
		step(&s, "GET /s?$skip=1", 200, "{'Members':[{'@odata.id':'/s/B/'}]}");
		if (i == 2)
			step(&s, "GET /s/B/", 200, SYSTEM("On"));
		end(&s, i == 2 ? UNCHANGED : FAILED, cases[i][1]);
	}
}

static void a_malformed_string_does_not_hide_the_power_state(void **state)
{
	static const char *const systems[] = {"{'a':'\xff\xff','PowerState':'Off'}",
		"{'a':'\xc3','PowerState':'Off'}", "{'a\\u0000':'r7\\u0000','PowerState':'Off'}",
		"{'a':'\\ud800 \\x \\u12','PowerState':'Off'}", "{'a':'\t\x01','PowerState':'Off'}",
		"{'a':'\\\\','b':'\\'','PowerState':'Off'}", "\xef\xbb\xbf{'PowerState':'Off'}\r\n",
		"{'a':18446744073709551615,'PowerState':'Off'}"};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof systems / sizeof systems[0]; i++) {
		start(&s, status, systems[i]);
		end(&s, UNCHANGED, "");
		assert_int_equal(s.redfish.outcome.state, PXE__POWER_STATE__POWER_STATE_OFF);
	}
}

static void the_controllers_message_is_shown_in_each_form(void **state)
{
	static const char *const cases[][2] = {{ERROR("X", "Busy\\nnow"), "(403): Busy?now"},
		{"{'error':{'message':'See below','@Message.ExtendedInfo':[{'MessageID':"
		 "'iLO.0.10.LicenseKeyRequired','MessageArgs':['Advanced']}]}}",
			"(403): iLO.0.10.LicenseKeyRequired: Advanced"},
		{"{'error':{'@Message.ExtendedInfo':{'Message':'One'}}}", "(403): One"},
		{"{'error':{'@Message.ExtendedInfo':[{'Message':'A'},{'Message':'B'}]}}", ": A; B"},
		{"{'@Message.ExtendedInfo':[{'Message':'Top'}]}", "(403): Top"},
		{"{'Boot':{'X@Message.ExtendedInfo':[{'Message':'Inner'}]}}", "(403): Inner"},
		{"{'error':{'code':'Base.1.0.Odd'}}", "(403): Base.1.0.Odd"},
		{"<html>", "(403): no reason was given"}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		log_in(&s, status);
		step(&s, "GET /s", 403, cases[i][0]);
		end(&s, FAILED, cases[i][1]);
	}
}

static void a_busy_controller_is_read_again_for_a_while(void **state)
{
	struct script s;

	(void)state;
	log_in(&s, status);
	exchange(&s, "GET /s", (struct redfish_answer){.status = 503, .retry_after = "3"});
	assert_int_equal(s.request.delay_ms, 3000);
	step(&s, "GET /s", 200, ONE);
	for (unsigned i = 0; i < 5; i++)
		step(&s, "GET /s/1", 400, ERROR("IDRAC.2.8.SYS518", "Not ready"));
	end(&s, FAILED, "Not ready");
}

static void links_may_spell_an_ipv6_address_in_any_way(void **state)
{
	char path[REDFISH_PATH_BYTES];
	struct bmc bmc;

	(void)state;
	assert_null(bmc_parse("redfish://[2001:db8::7]:8443", &bmc));
	assert_true(redfish_reply_path("https://[2001:0DB8:0::7]/a", &bmc, path));
	assert_true(redfish_reply_path("https://[2001:db8::7]:8443/b", &bmc, path));
	assert_string_equal(path, "/b");
	assert_false(redfish_reply_path("https://[2001:db8::8]/a", &bmc, path));
	assert_false(redfish_reply_path("https://[2001:db8::7]:444/a", &bmc, path));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(links_may_spell_an_ipv6_address_in_any_way),
		cmocka_unit_test(without_a_session_basic_authentication_is_used),
		cmocka_unit_test(a_refused_login_shows_the_reason_but_not_the_password),
		cmocka_unit_test(redirects_stay_within_the_controller),
		cmocka_unit_test(no_link_leads_to_another_server),
		cmocka_unit_test(systems_are_counted_over_all_pages),
		cmocka_unit_test(a_malformed_string_does_not_hide_the_power_state),
		cmocka_unit_test(the_controllers_message_is_shown_in_each_form),
		cmocka_unit_test(a_busy_controller_is_read_again_for_a_while),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

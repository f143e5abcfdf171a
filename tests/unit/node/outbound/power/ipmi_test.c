/* Runs of ipmitool, and what is made of what it prints; logins as the vault has them; the packet that wakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/outbound/power/ipmi.h"
#include "node/outbound/power/power_login.h"
#include "node/outbound/power/wake.h"

#include <stdio.h>

static const struct bmc bmc = {.kind = BMC_IPMI, .address = "10.0.9.7", .port = 623};

static void expect_args(struct ipmi *ipmi, const char *wanted)
{
	const char *args[IPMI_ARGS_MAX];
	char line[400] = "";
	size_t used = 0;

	ipmi_args(ipmi, args);
	for (size_t i = 0; args[i] != NULL; i++)
		used += (size_t)snprintf(
			line + used, sizeof line - used, "%s%s", i > 0 ? " " : "", args[i]);
	assert_string_equal(line, wanted);
}

#define USER  "ipmitool -v -I lanplus -H 10.0.9.7 -p 623 -U admin -E -L "
#define HEAD  USER "OPERATOR -N 1 -R 3 -C "
#define ONCE  USER "OPERATOR -N 5 -R 1 -C "
#define LOST  "Unable to set Chassis Power Control to Cycle\nClose Session command failed\n"
#define ALONE "Error: Unable to establish IPMI v2 / RMCP+ session\n"
/* The probe for an extension, which an OPERATOR session may not use. */
#define PROBE "Invalid completion code received: Insufficient privilege level\n"
#define SET   PROBE "Set Boot Device to pxe\n"

/* A machine that is off is to boot from the network. */
static struct ipmi begin_boot(enum power_boot_mode mode)
{
	struct ipmi ipmi = {.bmc = &bmc,
		.user = "admin",
		.goal = {.action = PXE__POWER_ACTION__POWER_CYCLE, .pxe = true, .mode = mode}};

	assert_true(ipmi_next(&ipmi, 0, PROBE "Chassis Power is off\n"));
	return ipmi;
}

static void the_boot_device_and_the_power_are_read_back(void **state)
{
	static const struct {
		enum power_boot_mode mode;
		const char *args, *flags, *note;
	} cases[] = {{POWER_BOOT_BIOS, HEAD "17 chassis bootdev pxe",
			     "Boot parameter data: 8004000000", ""},
		{POWER_BOOT_UEFI, NULL, "Boot parameter data: a004000000", ""},
		{POWER_BOOT_UNKNOWN, NULL, "Boot parameter data: a004000000", "--boot-mode bios"},
		{POWER_BOOT_UEFI, NULL, "Boot parameter data: 8004000000",
			"network boot is set, but the BMC ignored the boot mode"},
		{POWER_BOOT_UEFI, NULL, "Boot parameter data: 0004000000", "report it as valid"},
		{POWER_BOOT_UEFI, NULL, "Get Chassis Boot Parameter 5 failed",
			"does not report it"}};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct ipmi ipmi = begin_boot(cases[i].mode);
		expect_args(&ipmi, cases[i].args != NULL ? cases[i].args
							 : HEAD
					   "17 chassis bootdev pxe options=efiboot");
		assert_true(ipmi_next(&ipmi, 0, SET));
		expect_args(&ipmi, HEAD "17 chassis bootparam get 5");
		assert_true(ipmi_next(&ipmi, 0, cases[i].flags));
		expect_args(&ipmi, HEAD "17 chassis power on");
		assert_true(ipmi_next(&ipmi, 0, ""));
		assert_true(ipmi_next(&ipmi, 0, "Chassis Power is off\n"));
		assert_false(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
		assert_true(ipmi.outcome.changed);
		assert_string_equal(ipmi.outcome.error, "");
		assert_non_null(strstr(ipmi.outcome.note, cases[i].note));
		assert_int_equal(ipmi.outcome.note[0] == '\0', cases[i].note[0] == '\0');
	}
}

static void without_the_boot_device_nothing_is_switched(void **state)
{
	static const char *const flags[] = {
		"Boot parameter data: 8008000000", "Boot parameter data: 2004000000"};
	struct ipmi ipmi = begin_boot(POWER_BOOT_UEFI);

	(void)state;
	assert_false(ipmi_next(&ipmi, 0, "Set Chassis Boot Parameter 5 failed: Node busy\n" PROBE));
	assert_non_null(strstr(ipmi.outcome.error, "5 failed: Node busy"));
	for (size_t i = 0; i < 2; i++) {
		ipmi = begin_boot(POWER_BOOT_UEFI);
		assert_true(ipmi_next(&ipmi, 0, SET));
		assert_false(ipmi_next(&ipmi, 0, flags[i]));
		assert_non_null(strstr(ipmi.outcome.error, "read back as"));
	}
}

static void power_that_does_not_follow_is_no_success(void **state)
{
	struct ipmi ipmi = {.bmc = &bmc, .goal.action = PXE__POWER_ACTION__POWER_OFF};

	(void)state;
	assert_true(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
	assert_true(ipmi_next(&ipmi, 0, "Chassis Power Control: Down/Off\n"));
	for (unsigned i = 0; i < 20; i++)
		assert_true(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
	ipmi_stop(&ipmi);
	assert_true(ipmi.outcome.is_unsure && !ipmi.outcome.changed);
	assert_non_null(strstr(ipmi.outcome.error, "the power state is on"));
	ipmi = begin_boot(POWER_BOOT_UEFI);
	assert_true(ipmi_next(&ipmi, 0, SET));
	assert_true(ipmi_next(&ipmi, 0, "Boot parameter data: a004000000"));
	assert_true(ipmi_next(&ipmi, 0, "Chassis Power Control: Up/On\n"));
	ipmi_stop(&ipmi);
	assert_non_null(strstr(ipmi.outcome.error, "the next boot may be set to the network"));
}

static void the_suite_and_the_level_are_changed_on_demand(void **state)
{
	struct ipmi ipmi = begin_boot(POWER_BOOT_BIOS);

	(void)state;
	assert_true(ipmi_next(&ipmi, 1,
		"Error in open session response message : invalid authentication algorithm\n"));
	expect_args(&ipmi, HEAD "3 chassis bootdev pxe");
	assert_true(ipmi_next(
		&ipmi, 0, "Set Chassis Boot Parameter 5 failed: Insufficient privilege level\n"));
	expect_args(&ipmi, USER "ADMINISTRATOR -N 1 -R 3 -C 3 chassis bootdev pxe");
	assert_false(ipmi_next(&ipmi, 1,
		"RAKP 2 message indicates an error : unauthorized role requested\n" ALONE));
	assert_non_null(strstr(ipmi.outcome.error, "privilege level on the BMC is too low"));
}

static void what_is_wrong_is_told(void **state)
{
	static const struct {
		int exit_code;
		const char *text, *error;
	} cases[] = {{1, "> RAKP 2 HMAC is invalid\nError: no session\n", "user name or password"},
		{1, "RAKP 2 message indicates an error : unauthorized name\n",
			"user name or password"},
		{1, "Get Auth Capabilities error\nError: no session\n", "no response to IPMI 2.0"},
		{127, "this node cannot run ipmitool", "install the package ipmitool"},
		{-1, "no response in time", "no response in time"},
		{1, "one\nlast \x1b[31mline\n\n", "last ?[31mline"},
		{1, "", "no reason was given"}};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct ipmi ipmi = {.bmc = &bmc, .user = "admin"};
		expect_args(&ipmi, HEAD "17 chassis power status");
		assert_false(ipmi_next(&ipmi, cases[i].exit_code, cases[i].text));
		if (strstr(ipmi.outcome.error, cases[i].error) == NULL)
			fail_msg("'%s', not '%s'", ipmi.outcome.error, cases[i].error);
	}
}

/* A machine that is on is to be cycled. */
static struct ipmi begin_cycle(void)
{
	struct ipmi ipmi = {
		.bmc = &bmc, .user = "admin", .goal.action = PXE__POWER_ACTION__POWER_CYCLE};

	assert_true(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
	expect_args(&ipmi, ONCE "17 chassis power cycle");
	return ipmi;
}

static void whether_it_was_switched_may_not_be_known(void **state)
{
	static const struct {
		int exit_code;
		const char *text;
		bool is_unsure;
	} cases[] = {{-1, "no response in time", true},
		{1, "Set Chassis Power Control to Cycle failed: Node busy\n", false},
		{1, "> RAKP 2 HMAC is invalid\n" ALONE, false}};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct ipmi ipmi = begin_cycle();
		assert_int_equal(
			ipmi_next(&ipmi, cases[i].exit_code, cases[i].text), cases[i].is_unsure);
		if (cases[i].is_unsure)
			assert_false(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
		assert_int_equal(ipmi.outcome.is_unsure, cases[i].is_unsure);
		assert_string_not_equal(ipmi.outcome.error, "");
	}
}

static void a_cycle_without_an_answer_is_not_sent_again(void **state)
{
	static const struct {
		int exit_code;
		const char *text;
	} still_unsure[] = {{0, "Chassis Power is on\n"}, {0, "?"}, {1, ALONE}};
	struct ipmi ipmi = begin_cycle();

	(void)state;
	assert_true(ipmi_next(&ipmi, 1, LOST));
	expect_args(&ipmi, HEAD "17 chassis power status");
	assert_true(ipmi_next(&ipmi, 0, "Chassis Power is off\n"));
	expect_args(&ipmi, HEAD "17 chassis power on");
	assert_true(ipmi_next(&ipmi, 0, ""));
	assert_false(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
	assert_true(ipmi.outcome.changed && !ipmi.outcome.is_unsure);
	assert_string_equal(ipmi.outcome.error, "");
	for (size_t i = 0; i < sizeof still_unsure / sizeof still_unsure[0]; i++) {
		ipmi = begin_cycle();
		assert_true(ipmi_next(&ipmi, 1, LOST));
		assert_false(ipmi_next(&ipmi, still_unsure[i].exit_code, still_unsure[i].text));
		assert_true(ipmi.outcome.is_unsure && !ipmi.outcome.changed);
		assert_non_null(strstr(ipmi.outcome.error, "no response in time"));
	}
}

static void a_cycle_that_came_to_no_session_is_tried_again(void **state)
{
	struct ipmi ipmi = begin_cycle();

	(void)state;
	assert_true(ipmi_next(&ipmi, 1, "Get Auth Capabilities error\n" ALONE));
	expect_args(&ipmi, ONCE "17 chassis power cycle");
	assert_true(ipmi_next(&ipmi, 1, ALONE));
	assert_string_equal(ipmi.outcome.error, "");
	assert_false(ipmi_next(&ipmi, 1, ALONE));
	assert_false(ipmi.outcome.is_unsure);
	assert_string_not_equal(ipmi.outcome.error, "");
}

#define REFUSED(control, code) "Set Chassis Power Control to " control " failed: " code "\n"
#define INVALID                "Invalid data field in request"

static void a_missing_cycle_becomes_off_and_on(void **state)
{
	static const char *const refusals[] = {REFUSED("Cycle", INVALID),
		REFUSED("Cycle", "Invalid command"),
		REFUSED("Cycle", "Command not supported in present state")};

	(void)state;
	for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
		struct ipmi ipmi = begin_cycle();
		assert_true(ipmi_next(&ipmi, 1, refusals[i]));
		expect_args(&ipmi, HEAD "17 chassis power off");
		assert_true(ipmi_next(&ipmi, 0, ""));
		assert_true(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
		expect_args(&ipmi, HEAD "17 chassis power status");
		assert_true(ipmi_next(&ipmi, 0, "Chassis Power is off\n"));
		assert_true(ipmi_next(&ipmi, 1, REFUSED("Up/On", "Node busy")));
		expect_args(&ipmi, HEAD "17 chassis power on");
		assert_true(ipmi_next(&ipmi, 0, ""));
		assert_false(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
		assert_true(ipmi.outcome.changed);
		assert_string_equal(ipmi.outcome.error, "");
	}
}

static void a_machine_that_stays_off_is_reported(void **state)
{
	struct ipmi ipmi = begin_cycle();

	(void)state;
	assert_true(ipmi_next(&ipmi, 1, REFUSED("Cycle", INVALID)));
	assert_true(ipmi_next(&ipmi, 0, ""));
	assert_true(ipmi_next(&ipmi, 0, "Chassis Power is off\n"));
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(ipmi_next(&ipmi, 1, REFUSED("Up/On", INVALID)), i < 2);
	assert_non_null(strstr(ipmi.outcome.error, "switched off, but not on again"));
}

static void the_reset_comes_last_and_is_sent_once(void **state)
{
	struct ipmi ipmi = begin_cycle();

	(void)state;
	assert_true(ipmi_next(&ipmi, 1, REFUSED("Cycle", INVALID)));
	assert_true(ipmi_next(&ipmi, 1, REFUSED("Down/Off", INVALID)));
	expect_args(&ipmi, ONCE "17 chassis power reset");
	assert_true(ipmi_next(&ipmi, 1, "Unable to set Chassis Power Control to Reset\n"));
	assert_false(ipmi_next(&ipmi, 0, "Chassis Power is on\n"));
	assert_true(ipmi.outcome.is_unsure && !ipmi.outcome.changed);
}

static void silence_changes_the_suite_only_in_the_first_session(void **state)
{
	struct ipmi ipmi = {.bmc = &bmc, .user = "admin"};

	(void)state;
	assert_true(ipmi_next(&ipmi, 1, ALONE));
	expect_args(&ipmi, HEAD "3 chassis power status");
	assert_false(ipmi_next(&ipmi, 1, ALONE));
	ipmi = begin_cycle();
	assert_true(ipmi_next(&ipmi, 1, ALONE));
	expect_args(&ipmi, ONCE "17 chassis power cycle");
}

static void a_refused_uefi_flag_is_left_out_unless_it_was_requested(void **state)
{
	static const char refusal[] = "Set Chassis Boot Parameter 5 failed: " INVALID "\n";
	struct ipmi ipmi = begin_boot(POWER_BOOT_UNKNOWN);

	(void)state;
	assert_true(ipmi_next(&ipmi, 0, refusal));
	expect_args(&ipmi, HEAD "17 chassis bootdev pxe");
	assert_true(ipmi_next(&ipmi, 0, SET));
	assert_true(ipmi_next(&ipmi, 0, "Boot parameter data: 8004000000"));
	assert_non_null(strstr(ipmi.outcome.note, "refused the flag for UEFI"));
	ipmi = begin_boot(POWER_BOOT_UEFI);
	ipmi.goal.is_mode_given = true;
	assert_false(ipmi_next(&ipmi, 0, refusal));
	assert_non_null(strstr(ipmi.outcome.error, INVALID));
}

static void a_login_is_read_as_it_was_written(void **state)
{
	const struct power_login login = {"ipmi://a", "sha256//x", "admin", "p w"};
	struct power_login again;
	uint8_t data[POWER_LOGIN_BYTES + 1];
	size_t bytes = power_login_encode(&login, data);

	(void)state;
	assert_true(power_login_decode(data, bytes, &again));
	assert_memory_equal(&login, &again, sizeof login);
	for (size_t cut = 0; cut < bytes; cut++)
		assert_false(power_login_decode(data, cut, &again));
	data[bytes] = 'x';
	assert_false(power_login_decode(data, bytes + 1, &again));
}

static void the_packet_has_the_address_16_times(void **state)
{
	static const uint8_t mac[6] = {0x52, 0x54, 0, 1, 2, 3};
	uint8_t packet[WAKE_BYTES];

	(void)state;
	wake_packet(mac, packet);
	assert_memory_equal(packet, "\xff\xff\xff\xff\xff\xff", 6);
	for (size_t i = 6; i < sizeof packet; i++)
		assert_int_equal(packet[i], mac[i % 6]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_boot_device_and_the_power_are_read_back),
		cmocka_unit_test(without_the_boot_device_nothing_is_switched),
		cmocka_unit_test(power_that_does_not_follow_is_no_success),
		cmocka_unit_test(the_suite_and_the_level_are_changed_on_demand),
		cmocka_unit_test(what_is_wrong_is_told),
		cmocka_unit_test(whether_it_was_switched_may_not_be_known),
		cmocka_unit_test(a_cycle_without_an_answer_is_not_sent_again),
		cmocka_unit_test(a_cycle_that_came_to_no_session_is_tried_again),
		cmocka_unit_test(a_missing_cycle_becomes_off_and_on),
		cmocka_unit_test(a_machine_that_stays_off_is_reported),
		cmocka_unit_test(the_reset_comes_last_and_is_sent_once),
		cmocka_unit_test(silence_changes_the_suite_only_in_the_first_session),
		cmocka_unit_test(a_refused_uefi_flag_is_left_out_unless_it_was_requested),
		cmocka_unit_test(a_login_is_read_as_it_was_written),
		cmocka_unit_test(the_packet_has_the_address_16_times),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

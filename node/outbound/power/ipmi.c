/* The messages that are matched here are those of ipmitool 1.8.19. */
#include "node/outbound/power/ipmi.h"

#include "node/outbound/power/program.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SWITCH_TRIES 3
#define LINE_BYTES   200
#define NO_SESSION   "Unable to establish IPMI v2"
#define FLAGS_LABEL  "Boot parameter data: "

/* The first two bytes of boot parameter 5 (IPMI 2.0, "Boot Option Parameters"). */
#define FLAG_VALID  0x8000u
#define FLAG_EFI    0x2000u
#define DEVICE_MASK 0x003cu
#define DEVICE_PXE  0x0004u

#define ON  PXE__POWER_STATE__POWER_STATE_ON
#define OFF PXE__POWER_STATE__POWER_STATE_OFF

static Pxe__PowerState wanted_state(const struct ipmi *ipmi)
{
	return ipmi->control == IPMI_OFF ? OFF : ON;
}

/* A restart must not be sent twice, and the power state does not show whether it has happened. */
static bool is_restart(const struct ipmi *ipmi)
{
	return ipmi->control == IPMI_CYCLE || ipmi->control == IPMI_RESET;
}

/* IPMI has no way to leave the mode as it is. Most machines that have a controller use UEFI. */
static bool is_uefi(const struct ipmi *ipmi)
{
	return ipmi->goal.mode != POWER_BOOT_BIOS && !ipmi->omits_mode;
}

static size_t add(const char **args, size_t count, const char *const *more)
{
	for (; *more != NULL; more++) {
		assert(count + 1 < IPMI_ARGS_MAX);
		args[count++] = *more;
	}
	args[count] = NULL;
	return count;
}

void ipmi_args(struct ipmi *ipmi, const char *ret_args[IPMI_ARGS_MAX])
{
	static const char *const controls[] = {[IPMI_ON] = "on",
		[IPMI_OFF] = "off",
		[IPMI_CYCLE] = "cycle",
		[IPMI_RESET] = "reset"};
	bool is_once = ipmi->step == IPMI_SWITCH && is_restart(ipmi);
	const char *const head[] = {"ipmitool", "-v", "-I", "lanplus", "-H", ipmi->host, "-p",
		ipmi->port, "-U", ipmi->user, "-E", "-L",
		ipmi->needs_admin ? "ADMINISTRATOR" : "OPERATOR", "-N", is_once ? "5" : "1", "-R",
		is_once ? "1" : "3", "-C", ipmi->is_old ? "3" : "17", "chassis", NULL};
	const char *const commands[IPMI_OVER][4] = {
		[IPMI_STATUS] = {"power", "status"},
		[IPMI_BOOT] = {"bootdev", "pxe", is_uefi(ipmi) ? "options=efiboot" : NULL},
		[IPMI_BOOT_CHECK] = {"bootparam", "get", "5"},
		[IPMI_SWITCH] = {"power", controls[ipmi->control]},
		[IPMI_CHECK] = {"power", "status"},
	};

	assert(ipmi->step < IPMI_OVER);
	snprintf(ipmi->host, sizeof ipmi->host, "%s",
		ipmi->bmc->ip6 != 0 ? TEXT_IP(ipmi->bmc->ip6) : ipmi->bmc->address);
	snprintf(ipmi->port, sizeof ipmi->port, "%u", (unsigned)ipmi->bmc->port);
	add(ret_args, add(ret_args, 0, head), commands[ipmi->step]);
}

/* ---- errors */

static bool has(const char *text, const char *part)
{
	return strstr(text, part) != NULL;
}

/* The line with the controller's reason, else the last line. Other lines report probes for
 * extensions, which fail without harm. */
static const char *error_line(const char *text, char ret_line[LINE_BYTES])
{
	static const char *const reasons[] = {"Set Chassis Boot Parameter 5", "Get Chassis ",
		"Set Chassis Power", "Error setting Chassis", "Error Getting Chassis",
		"Unable to set Chassis", "Unable to get Chassis", "Set Session Privilege",
		"RAKP 2 message", "RAKP 4 message", "Error in open session"};
	const char *line = "no reason was given";

	for (const char *at = text; *at != '\0'; at += strspn(at, "\r\n")) {
		if (strcspn(at, "\r\n") > 0)
			line = at;
		at += strcspn(at, "\r\n");
	}
	for (size_t i = ARRAY_COUNT(reasons); i-- > 0;)
		if (has(text, reasons[i]))
			line = strstr(text, reasons[i]);
	snprintf(ret_line, LINE_BYTES, "%.*s", (int)strcspn(line, "\r\n"), line);
	return ret_line;
}

static bool is_level_refused(const char *line)
{
	return has(line, "Insufficient privilege") || has(line, "unauthorized role") ||
	       has(line, "invalid role") ||
	       (has(line, "Set Session Privilege") && has(line, "failed: "));
}

/* The completion codes with which a controller rejects what it does not implement. */
static bool is_unsupported(const char *line)
{
	static const char *const codes[] = {"failed: Invalid command", "failed: Invalid data field",
		"failed: Parameter out of range", "failed: Command illegal",
		"failed: Command not supported", "failed: Cannot execute command"};

	for (size_t i = 0; i < ARRAY_COUNT(codes); i++)
		if (has(line, codes[i]))
			return true;
	return false;
}

static void fail(struct ipmi *ipmi, int exit_code, const char *text)
{
	struct power_outcome *outcome = &ipmi->outcome;
	char line[LINE_BYTES];

	error_line(text, line);
	if (exit_code == PROGRAM_MISSING) {
		power_outcome_fail(outcome,
			"ipmitool is not installed on this node: install the package ipmitool");
	} else if (is_level_refused(line)) {
		power_outcome_fail(
			outcome, "the user's privilege level on the BMC is too low: %s", line);
	} else if (has(text, "RAKP 2 HMAC is invalid") || has(line, "unauthorized name") ||
		   has(line, "illegal parameter")) {
		power_outcome_fail(outcome, "the BMC rejected the user name or password");
		outcome->is_login_old = true;
	} else if (has(text, "no response from RAKP 1")) {
		power_outcome_fail(
			outcome, "the BMC did not respond to the login: check the user name");
	} else if (has(text, "Get Auth Capabilities error")) {
		power_outcome_fail(outcome, "no response to IPMI 2.0 (UDP port %s)", ipmi->port);
	} else {
		power_outcome_fail(outcome, "%s%s",
			ipmi->step == IPMI_BOOT ? "next boot from the network: " : "", line);
	}
	ipmi->step = IPMI_OVER;
}

/* A controller may reject a cipher suite, reply with another one (pyghmi), or not reply at all.
 * Silence counts only in the job's first session; later it means that packets were lost. */
static bool is_suite_refused(const struct ipmi *ipmi, const char *text)
{
	return has(text, "Error in open session response") ||
	       has(text, "is not what we requested 0x") ||
	       (ipmi->step == IPMI_STATUS && has(text, NO_SESSION) && !has(text, "RAKP 2") &&
		       !has(text, "Get Auth Capabilities error"));
}

/* True: the controller has refused a parameter of the session or an optional flag, and nothing was
 * done. The same run follows with other ones. */
static bool renegotiates(struct ipmi *ipmi, const char *text)
{
	char line[LINE_BYTES];

	if (!ipmi->needs_admin && is_level_refused(error_line(text, line)))
		ipmi->needs_admin = true;
	else if (!ipmi->is_old && is_suite_refused(ipmi, text))
		ipmi->is_old = true;
	else if (ipmi->step == IPMI_BOOT && is_uefi(ipmi) && !ipmi->goal.is_mode_given &&
		 is_unsupported(error_line(text, line)))
		ipmi->omits_mode = true;
	else
		return false;
	return true;
}

/* ---- each step */

static void take_state(struct ipmi *ipmi, const char *text)
{
	ipmi->outcome.state = has(text, "Power is on")    ? ON
			      : has(text, "Power is off") ? OFF
							  : PXE__POWER_STATE__POWER_STATE_UNKNOWN;
}

static void on_status(struct ipmi *ipmi, const char *text)
{
	Pxe__PowerAction action = ipmi->goal.action;

	take_state(ipmi, text);
	/* A controller has nothing to cycle while the system is off. */
	if (action == PXE__POWER_ACTION__POWER_CYCLE && ipmi->outcome.state != OFF)
		ipmi->control = IPMI_CYCLE;
	else
		ipmi->control = action == PXE__POWER_ACTION__POWER_OFF ? IPMI_OFF : IPMI_ON;
	if (action == PXE__POWER_ACTION__POWER_STATUS ||
		(!is_restart(ipmi) && ipmi->outcome.state == wanted_state(ipmi)))
		ipmi->step = IPMI_OVER;
	else
		ipmi->step = ipmi->goal.pxe && wanted_state(ipmi) == ON ? IPMI_BOOT : IPMI_SWITCH;
}

/* A controller that has acknowledged the flags need not be able to return them. OpenIPMI's
 * simulator returns the device, but 0 for the first byte; so does a controller that has kept the
 * expired flags of an earlier legacy boot. */
static void on_boot_check(struct ipmi *ipmi, const char *text)
{
	const char *label = strstr(text, FLAGS_LABEL);
	char digits[5] = "";
	unsigned long flags;

	ipmi->outcome.note[0] = '\0'; /* of the flags that were set before the power was cut */
	if (label != NULL)
		snprintf(digits, sizeof digits, "%.4s", label + strlen(FLAGS_LABEL));
	flags = strtoul(digits, NULL, 16);
	if (strspn(digits, "0123456789abcdef") < 4) {
		power_outcome_note(
			&ipmi->outcome, "the BMC accepted the boot device, but does not report it");
	} else if ((flags & DEVICE_MASK) != DEVICE_PXE ||
		   (flags > UINT8_MAX && (flags & FLAG_VALID) == 0)) {
		power_outcome_fail(&ipmi->outcome,
			"next boot from the network: accepted, but the boot flags read back as %s",
			digits);
		ipmi->step = IPMI_OVER;
		return;
	} else if ((flags & FLAG_VALID) == 0) {
		power_outcome_note(&ipmi->outcome,
			"the BMC accepted the boot device, but does not report it as valid");
	} else if (((flags & FLAG_EFI) != 0) != is_uefi(ipmi)) {
		power_outcome_note(&ipmi->outcome,
			"the network boot is set, but the BMC ignored the boot mode (UEFI or BIOS)");
	}
	if (ipmi->omits_mode)
		power_outcome_note(&ipmi->outcome,
			"the BMC refused the flag for UEFI, so the machine may boot as a legacy BIOS");
	else if (ipmi->goal.mode == POWER_BOOT_UNKNOWN)
		power_outcome_note(&ipmi->outcome,
			"UEFI was assumed, because the machine has not booted from the cluster "
			"before; for legacy BIOS, add --boot-mode bios");
	ipmi->is_boot_set = true;
	ipmi->step = IPMI_SWITCH;
}

/* Is the machine being switched off in order to be switched on again? */
static bool is_first_half(const struct ipmi *ipmi)
{
	return ipmi->control == IPMI_OFF && ipmi->goal.action == PXE__POWER_ACTION__POWER_CYCLE;
}

/* ipmitool does not retransmit for a restart, not even its login. A controller that has just cut
 * the power may refuse to restore it for some seconds. */
static bool is_worth_retrying(const struct ipmi *ipmi, const char *text)
{
	if (is_restart(ipmi))
		return has(text, NO_SESSION) && !has(text, "RAKP 2");
	return ipmi->outcome.changed;
}

static void on_switch(struct ipmi *ipmi, int exit_code, const char *text)
{
	char line[LINE_BYTES];

	error_line(text, line);
	ipmi->is_unanswered =
		exit_code < 0 || has(line, "Unable to set Chassis") ||
		(has(line, "Set Chassis Power") &&
			(has(line, "failed: Timeout") || has(line, "could not be provided")));
	if (exit_code == 0 || (ipmi->is_unanswered && !has(text, NO_SESSION))) {
		ipmi->outcome.is_unsure = true; /* until the state is read back */
		ipmi->delay_ms = is_restart(ipmi) && exit_code == 0 ? POWER_POLL_MS : 0;
		ipmi->checks = 0;
		ipmi->step = IPMI_CHECK;
	} else if (ipmi->control == IPMI_CYCLE && is_unsupported(line)) {
		ipmi->control = IPMI_OFF;
	} else if (is_first_half(ipmi) && is_unsupported(line)) {
		ipmi->control = IPMI_RESET;
	} else if (is_worth_retrying(ipmi, text) && ++ipmi->tries < SWITCH_TRIES) {
		ipmi->delay_ms = has(text, NO_SESSION) ? 0 : 2 * POWER_POLL_MS;
	} else {
		fail(ipmi, exit_code, text);
	}
}

static void give_up(struct ipmi *ipmi)
{
	Pxe__PowerState state = ipmi->outcome.state;

	if (ipmi->step != IPMI_CHECK)
		power_outcome_fail(&ipmi->outcome, "the BMC responds too slowly");
	else if (ipmi->is_unanswered)
		power_outcome_fail(&ipmi->outcome, "no response in time");
	else
		power_outcome_fail(&ipmi->outcome,
			"the BMC accepted the request, but the power state is %s",
			state == ON    ? "on"
			: state == OFF ? "off"
				       : "unknown");
	ipmi->step = IPMI_OVER;
}

static void on_check(struct ipmi *ipmi, const char *text)
{
	struct power_outcome *outcome = &ipmi->outcome;
	bool is_lost_cycle = is_restart(ipmi) && ipmi->is_unanswered;
	bool is_doubtful;

	take_state(ipmi, text);
	is_doubtful =
		ipmi->is_unanswered || outcome->state == PXE__POWER_STATE__POWER_STATE_UNKNOWN;
	ipmi->checks = is_doubtful ? ipmi->checks + 1 : 0;
	if ((is_lost_cycle || is_first_half(ipmi)) && outcome->state == OFF) {
		outcome->is_unsure = false;
		outcome->changed = true;
		/* Switching off may have cleared the boot flags. */
		ipmi->step = is_first_half(ipmi) && ipmi->goal.pxe ? IPMI_BOOT : IPMI_SWITCH;
		ipmi->delay_ms = POWER_POLL_MS;
		ipmi->control = IPMI_ON;
		ipmi->tries = 0;
	} else if (!is_lost_cycle && outcome->state == wanted_state(ipmi)) {
		outcome->is_unsure = false;
		outcome->changed = true;
		ipmi->step = IPMI_OVER;
	} else if (is_lost_cycle || ipmi->checks == POWER_DOUBT_POLLS) {
		give_up(ipmi);
	} else {
		ipmi->delay_ms = POWER_POLL_MS;
	}
}

/* ---- the job */

static void conclude(struct ipmi *ipmi)
{
	struct power_outcome *outcome = &ipmi->outcome;

	if (outcome->error[0] == '\0')
		return;
	if (outcome->changed && !outcome->is_unsure)
		power_outcome_add(outcome, "the machine was switched off, but not on again");
	if (ipmi->is_boot_set && !outcome->is_unsure)
		power_outcome_add(outcome, "the next boot remains set to the network");
	else if (ipmi->is_boot_set)
		power_outcome_add(outcome, "the next boot may be set to the network");
}

bool ipmi_next(struct ipmi *ipmi, int exit_code, const char *text)
{
	/* ipmitool exits with 0 when the controller refuses a boot parameter. */
	bool is_ok = exit_code == 0 && (ipmi->step != IPMI_BOOT || has(text, "Set Boot Device to"));

	assert(ipmi->step != IPMI_OVER);
	ipmi->delay_ms = 0;
	if (!is_ok && renegotiates(ipmi, text))
		return true;
	if (ipmi->step == IPMI_SWITCH)
		on_switch(ipmi, exit_code, text);
	else if (ipmi->step == IPMI_CHECK)
		on_check(ipmi, text);
	else if (ipmi->step == IPMI_BOOT_CHECK)
		on_boot_check(ipmi, text);
	else if (!is_ok)
		fail(ipmi, exit_code, text);
	else if (ipmi->step == IPMI_STATUS)
		on_status(ipmi, text);
	else
		ipmi->step = IPMI_BOOT_CHECK;
	if (ipmi->step == IPMI_OVER)
		conclude(ipmi);
	return ipmi->step != IPMI_OVER;
}

void ipmi_stop(struct ipmi *ipmi)
{
	give_up(ipmi);
	conclude(ipmi);
}

/* The action ComputerSystem.Reset: which type to send, and whether the power state follows.
 *
 * On and ForceOff are idempotent, and are sent again after a temporary refusal. A restart is never
 * sent twice. Where it is missing or refused, the cycle is ForceOff, a wait for Off, and On.
 *
 * Every type is optional, and so is the list of them, which may also be wrong. A type that the
 * controller rejects gives way to the next one with the same effect. The types that depend on the
 * operating system come last.
 */
#include "node/outbound/power/redfish_impl.h"

#include "proto/base/array.h"

#include <stdio.h>
#include <string.h>

#define SHUTDOWN_POLLS 10 /* that `on` waits for the end of a shutdown */

/* The types of each effect are adjacent, in the order of preference. The button has two effects. */
enum type {
	ON,
	FORCE_ON,
	BUTTON_ON,
	FORCE_OFF,
	SHUTDOWN,
	BUTTON_OFF,
	POWER_CYCLE,
	FORCE_RESTART,
	FULL_POWER_CYCLE,
	GRACEFUL_RESTART,
	NO_TYPE
};

static const char *const type_names[NO_TYPE] = {"On", "ForceOn", "PushPowerButton", "ForceOff",
	"GracefulShutdown", "PushPowerButton", "PowerCycle", "ForceRestart", "FullPowerCycle",
	"GracefulRestart"};
static const char *const power_names[] = {[REDFISH_POWER_UNKNOWN] = "unknown",
	[REDFISH_ON] = "On",
	[REDFISH_OFF] = "Off",
	[REDFISH_POWERING_ON] = "PoweringOn",
	[REDFISH_POWERING_OFF] = "PoweringOff"};

/* ---- what the controller has */

static void take_types(struct redfish_reset *reset, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *name = json_string_value(json_array_get(list, i));
		reset->has_list = true;
		for (unsigned type = 0; name != NULL && type < NO_TYPE; type++)
			if (strcmp(name, type_names[type]) == 0)
				reset->allowed |= 1u << type;
	}
}

/* A system that is PoweringOff still has power, and may hang in that state. */
static void take_power(struct redfish *redfish, const struct redfish_reply *reply)
{
	const char *name = redfish_reply_string(reply->body, "PowerState");
	enum redfish_power power = REDFISH_POWER_UNKNOWN;

	for (unsigned i = 0; i < ARRAY_COUNT(power_names); i++)
		if (strcmp(name, power_names[i]) == 0)
			power = (enum redfish_power)i;
	redfish->reset.power = power;
	redfish->outcome.state = power == REDFISH_POWER_UNKNOWN
					 ? PXE__POWER_STATE__POWER_STATE_UNKNOWN
				 : power == REDFISH_OFF ? PXE__POWER_STATE__POWER_STATE_OFF
							: PXE__POWER_STATE__POWER_STATE_ON;
	redfish_boot_on_system(redfish, reply);
}

void redfish_reset_on_system(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_reset *reset = &redfish->reset;
	const json_t *action =
		json_object_get(json_object_get(reply->body, "Actions"), "#ComputerSystem.Reset");

	take_power(redfish, reply);
	take_types(reset, json_object_get(action, "ResetType@Redfish.AllowableValues"));
	(void)redfish_reply_path(
		redfish_reply_string(action, "target"), redfish->bmc, reset->target);
	/* DSP0266, "POST (action)", prescribes the path. */
	if (reset->target[0] == '\0')
		snprintf(reset->target, sizeof reset->target,
			"%.220s%sActions/ComputerSystem.Reset", redfish->system,
			redfish->system[strlen(redfish->system) - 1] == '/' ? "" : "/");
	redfish->step = REDFISH_PLAN;
	if (!reset->has_list && redfish->goal.action != PXE__POWER_ACTION__POWER_STATUS &&
		redfish_reply_path(redfish_reply_string(action, "@Redfish.ActionInfo"),
			redfish->bmc, reset->info))
		redfish->step = REDFISH_RESET_INFO;
}

/* Errors are ignored: without a list, the usual types are tried. */
void redfish_reset_on_info(struct redfish *redfish, const struct redfish_reply *reply)
{
	const json_t *parameters = json_object_get(reply->body, "Parameters");

	for (size_t i = 0; i < json_array_size(parameters); i++) {
		const json_t *parameter = json_array_get(parameters, i);
		if (strcmp(redfish_reply_string(parameter, "Name"), "ResetType") == 0)
			take_types(&redfish->reset, json_object_get(parameter, "AllowableValues"));
	}
	redfish->step = REDFISH_PLAN;
}

/* ---- what to do next */

/* The first usable type from `first` to `last`. Without a list, only the common ones are tried. */
static enum type choose(const struct redfish_reset *reset, enum type first, enum type last)
{
	const unsigned common = 1u << ON | 1u << FORCE_ON | 1u << FORCE_OFF | 1u << SHUTDOWN |
				1u << FORCE_RESTART | 1u << GRACEFUL_RESTART;
	unsigned usable = (reset->has_list ? reset->allowed : common) & ~reset->rejected;

	/* The button would start a system that is off, or is about to be. */
	if (reset->power != REDFISH_ON)
		usable &= ~(1u << BUTTON_OFF);
	for (unsigned type = first; type <= last; type++)
		if ((usable & 1u << type) != 0)
			return (enum type)type;
	return NO_TYPE;
}

static bool switches_off(const struct redfish_reset *reset)
{
	return reset->type >= FORCE_OFF && reset->type <= BUTTON_OFF;
}

static bool has_two_steps(const struct redfish_reset *reset)
{
	return choose(reset, FORCE_OFF, BUTTON_OFF) != NO_TYPE &&
	       choose(reset, ON, BUTTON_ON) != NO_TYPE;
}

static enum type next_type(const struct redfish *redfish)
{
	const struct redfish_reset *reset = &redfish->reset;
	enum type restart = choose(reset, POWER_CYCLE, FORCE_RESTART);

	if (redfish->goal.action == PXE__POWER_ACTION__POWER_OFF)
		return choose(reset, FORCE_OFF, BUTTON_OFF);
	if (reset->power == REDFISH_OFF)
		return choose(reset, ON, BUTTON_ON);
	/* The button would shut down a system that runs. */
	if (redfish->goal.action == PXE__POWER_ACTION__POWER_ON)
		return choose(reset, ON, FORCE_ON);
	/* A restart that overlaps a shutdown can leave the system off. */
	if (has_two_steps(reset) &&
		(reset->in_two_steps || redfish->boot.needs_off || restart == NO_TYPE ||
			reset->power == REDFISH_POWERING_OFF))
		return choose(reset, FORCE_OFF, BUTTON_OFF);
	return choose(reset, POWER_CYCLE, GRACEFUL_RESTART);
}

static bool is_as_wanted(const struct redfish *redfish)
{
	enum redfish_power power = redfish->reset.power;

	if (redfish->goal.action == PXE__POWER_ACTION__POWER_OFF)
		return power == REDFISH_OFF;
	if (redfish->goal.action == PXE__POWER_ACTION__POWER_ON)
		return power == REDFISH_ON || power == REDFISH_POWERING_ON;
	return redfish->goal.action == PXE__POWER_ACTION__POWER_STATUS;
}

void redfish_reset_plan(struct redfish *redfish)
{
	struct redfish_reset *reset = &redfish->reset;
	bool defers_boot;

	if (is_as_wanted(redfish)) {
		if (reset->power == REDFISH_POWERING_OFF)
			power_outcome_note(&redfish->outcome, "the machine is shutting down");
		redfish->step = REDFISH_LOGOUT;
		return;
	}
	reset->type = next_type(redfish);
	defers_boot = redfish->boot.needs_off && switches_off(reset);
	if (reset->type == NO_TYPE && reset->rejection[0] != '\0') {
		power_outcome_fail(&redfish->outcome, "switching: %s", reset->rejection);
	} else if (reset->type == NO_TYPE) {
		power_outcome_fail(
			&redfish->outcome, "the BMC does not support this action for the system");
	} else if (reset->was_cut && reset->power != REDFISH_OFF) {
		power_outcome_fail(&redfish->outcome,
			"the machine was switched off, but started before it was switched on");
	} else if (redfish->goal.action == PXE__POWER_ACTION__POWER_ON &&
		   reset->power == REDFISH_POWERING_OFF && reset->waits++ < SHUTDOWN_POLLS) {
		redfish->delay_ms = POWER_POLL_MS;
		redfish->step = REDFISH_SYSTEM;
	} else if (redfish->goal.pxe && redfish->goal.action != PXE__POWER_ACTION__POWER_OFF &&
		   !redfish->boot.is_set && !defers_boot) {
		redfish->step = redfish->boot.uses_settings ? REDFISH_BOOT_READ : REDFISH_BOOT;
	} else {
		redfish->step = REDFISH_RESET;
	}
}

json_t *redfish_reset_body(const struct redfish *redfish)
{
	return json_pack("{s:s}", "ResetType", type_names[redfish->reset.type]);
}

/* ---- the result */

static bool is_restart(const struct redfish_reset *reset)
{
	return reset->type >= POWER_CYCLE;
}

/* Controllers use many different MessageIds for this, or none, so the status decides. */
static bool is_unsupported(const struct redfish_reply *reply)
{
	return (reply->status == 400 || reply->status == 405 || reply->status == 422 ||
		       reply->status == 501) &&
	       !redfish_reply_is_conflict(reply) && !redfish_reply_is_busy(reply);
}

static void reject_type(struct redfish_reset *reset, const struct redfish_reply *reply)
{
	reset->rejected |= 1u << reset->type;
	if (reset->rejection[0] == '\0')
		snprintf(reset->rejection, sizeof reset->rejection, "%s", reply->problem);
}

/* Nothing was done. The system is read again first: iDRAC returns 409 for a state that it has
 * reached since. */
static void on_refused(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_reset *reset = &redfish->reset;
	bool is_conflict = redfish_reply_is_conflict(reply);

	redfish->step = REDFISH_SYSTEM;
	if (redfish_reply_needs_etag(reply) && !reset->sends_etag)
		reset->sends_etag = true;
	else if (is_restart(reset) && is_conflict && !reset->in_two_steps && has_two_steps(reset))
		reset->in_two_steps = true;
	else if (!is_restart(reset) && (is_conflict || redfish_reply_is_busy(reply)) &&
		 reset->refusals++ < REDFISH_RETRIES)
		redfish->delay_ms = redfish_reply_delay_ms(reply, REDFISH_RETRY_MS);
	else if (is_unsupported(reply))
		reject_type(reset, reply);
	else
		power_outcome_fail(&redfish->outcome, "switching: %s", reply->problem);
}

void redfish_reset_on_post(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_reset *reset = &redfish->reset;

	reset->is_open = reply->verdict != REDFISH_REFUSED;
	reset->checks = 0;
	snprintf(reset->doubt, sizeof reset->doubt, "%s",
		reply->verdict == REDFISH_DOUBTFUL ? reply->problem : "");
	if (reply->verdict == REDFISH_REFUSED) {
		on_refused(redfish, reply);
	} else if (reply->verdict == REDFISH_DOUBTFUL && is_restart(reset)) {
		redfish_reset_give_up(redfish); /* the system is On before and after */
	} else {
		if (reply->status == 202 && is_restart(reset))
			power_outcome_note(&redfish->outcome,
				"the BMC queued the restart, but returned no task to follow");
		if (reset->type == GRACEFUL_RESTART)
			power_outcome_note(&redfish->outcome,
				"the BMC has only a graceful restart, which the operating system may ignore");
		reset->rejection[0] = '\0';
		redfish->delay_ms = is_restart(reset) ? POWER_POLL_MS : 0;
		redfish->step = REDFISH_RESET_CHECK;
	}
}

/* Some controllers report PoweringOn for the whole power-on self-test. */
static bool is_reached(const struct redfish_reset *reset)
{
	if (switches_off(reset))
		return reset->power == REDFISH_OFF;
	return reset->power == REDFISH_ON ||
	       (reset->power == REDFISH_POWERING_ON && reset->checks >= POWER_DOUBT_POLLS);
}

void redfish_reset_on_check(struct redfish *redfish, const struct redfish_reply *reply)
{
	struct redfish_reset *reset = &redfish->reset;

	redfish_reset_on_system(redfish, reply);
	reset->checks++;
	if (is_reached(reset)) {
		reset->is_open = false;
		redfish->outcome.changed = true;
		if (switches_off(reset) && redfish->goal.action == PXE__POWER_ACTION__POWER_CYCLE)
			reset->was_cut = true;
		else
			redfish->step = REDFISH_LOGOUT;
	} else if (reset->checks >= POWER_DOUBT_POLLS &&
		   (reset->doubt[0] != '\0' || reset->power == REDFISH_POWER_UNKNOWN)) {
		redfish_reset_give_up(redfish);
	} else {
		redfish->delay_ms = POWER_POLL_MS;
		redfish->step = REDFISH_RESET_CHECK;
	}
}

void redfish_reset_give_up(struct redfish *redfish)
{
	const struct redfish_reset *reset = &redfish->reset;

	if (reset->doubt[0] != '\0')
		power_outcome_fail(&redfish->outcome, "switching: %s", reset->doubt);
	else
		power_outcome_fail(&redfish->outcome,
			"the BMC accepted %s, but the power state is %s", type_names[reset->type],
			power_names[reset->power]);
}

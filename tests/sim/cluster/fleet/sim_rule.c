#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include <stdarg.h>

static const char *const names[SIM_RULES] = {
	[SIM_RULE_NONE] = "",
	[SIM_RULE_LOCK_DECLARED] = "identity/lock-declared",
	[SIM_RULE_LOCK_OTHER_PORT] = "identity/lock-other-port",
	[SIM_RULE_LOCK_FOREIGN_CARD] = "identity/lock-foreign-card",
	[SIM_RULE_LOCK_KERNEL_ARGUMENTS] = "identity/lock-kernel-arguments",
	[SIM_RULE_CALLED_HARMLESS] = "identity/called-harmless",
	[SIM_RULE_TAKEN_FOR_UNKNOWN] = "identity/taken-for-unknown",
	[SIM_RULE_CONTRADICTION] = "identity/contradiction",
	[SIM_RULE_CIRCUIT_OTHER_SWITCH] = "identity/circuit-other-switch",
	[SIM_RULE_CIRCUIT_AMBIGUOUS] = "identity/circuit-ambiguous",
	[SIM_RULE_SECOND_MACHINE] = "identity/second-machine",
	[SIM_RULE_NEVER_ARMED] = "identity/never-armed",
	[SIM_RULE_NOT_USUAL] = "identity/not-usual",
	[SIM_RULE_WRONG_ANSWERS] = "identity/wrong-answers",
	[SIM_RULE_FALSE_WARNING] = "identity/false-warning",
	[SIM_RULE_NOT_INSTALLED] = "identity/not-installed",
	[SIM_RULE_RESERVATION_LOST] = "identity/reservation-lost",
	[SIM_RULE_NAME_LOST] = "identity/name-lost",
	[SIM_RULE_RENEWAL] = "identity/renewal",
	[SIM_RULE_ARMED_HARMLESS] = "state/armed-harmless",
	[SIM_RULE_TOO_MANY_TRIES] = "state/too-many-tries",
	[SIM_RULE_OTHER_DISK] = "state/other-disk",
	[SIM_RULE_UNRECORDED_DISK] = "state/unrecorded-disk",
	[SIM_RULE_STILL_WAITING] = "state/still-waiting",
	[SIM_RULE_OPEN_TO_RETRY] = "state/open-to-retry",
	[SIM_RULE_AFTER_CANCEL] = "state/after-cancel",
	[SIM_RULE_AFTER_NOT_ARMED] = "state/after-not-armed",
	[SIM_RULE_AFTER_LOCK] = "state/after-lock",
	[SIM_RULE_AFTER_REMOVAL] = "state/after-removal",
	[SIM_RULE_AFTER_REPLACEMENT] = "state/after-replacement",
	[SIM_RULE_AFTER_ROLLOUT_STOP] = "state/after-rollout-stop",
	[SIM_RULE_AFTER_DISASTER] = "state/after-disaster",
	[SIM_RULE_AFTER_END] = "state/after-end",
	[SIM_RULE_AFTER_SUCCESS] = "state/after-success",
	[SIM_RULE_SUCCESS_DISCARDED] = "state/success-discarded",
	[SIM_RULE_FALSE_IN_TIME] = "state/false-in-time",
	[SIM_RULE_INSTALLED_INHERITED] = "state/installed-inherited",
	[SIM_RULE_INSTALLED_UNWRITTEN] = "state/installed-unwritten",
	[SIM_RULE_INSTALLED_INCOMPLETE] = "state/installed-incomplete",
	[SIM_RULE_SUCCESS_UNPROVEN] = "state/success-unproven",
	[SIM_RULE_FALSE_FIRST_BOOT] = "state/false-first-boot",
	[SIM_RULE_CANCELLED_IS_DONE] = "state/cancelled-is-done",
	[SIM_RULE_MENU_LOOPS] = "state/menu-loops",
	[SIM_RULE_SPARED_DISK] = "target/spared-disk",
	[SIM_RULE_MOVED_SYSTEM] = "target/moved-system",
	[SIM_RULE_ADDED_DISK] = "target/added-disk",
	[SIM_RULE_SECOND_DISK] = "target/second-disk",
	[SIM_RULE_OTHER_MACHINE] = "target/other-machine",
	[SIM_RULE_TWO_MACHINES] = "target/two-machines",
	[SIM_RULE_TOO_LATE] = "permission/too-late",
	[SIM_RULE_LAPSED_EARLY] = "permission/lapsed-early",
	[SIM_RULE_AFTER_REVERT] = "permission/after-revert",
	[SIM_RULE_EVERY_BOOT] = "permission/every-boot",
	[SIM_RULE_MENU_INSTALLER] = "permission/menu-installer",
	[SIM_RULE_LOCK_DROPPED] = "permission/lock-dropped",
	[SIM_RULE_LOCK_UNKNOWN] = "permission/lock-unknown",
};

void sim_rule_violate(
	struct sim *sim, enum sim_rule rule, unsigned machine, const char *format, ...)
{
	char text[400];
	va_list args;

	sim_trace(sim, SIM_TRACE_ALARM, -1, (int)machine, 0, 0, names[rule]);
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	sim->failed_client = (int)machine;
	sim_fail(sim, SIM_RULE, "%s: machine %u %s", names[rule], machine, text);
}

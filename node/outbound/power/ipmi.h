/* node/outbound/power/ipmi.h: a power job as a sequence of ipmitool runs.
 *
 *   power status -> (bootdev pxe -> read it back) -> (power on, off or cycle -> read it back)
 *
 * An unanswered request is retransmitted, but not a cycle, which would cut the power twice. The
 * status is read instead: if the machine is off, it is switched on; if it is on, the outcome is
 * unsure.
 *
 * The power cycle is optional (IPMI 2.0, "Chassis Control"). If the controller does not have it, the
 * machine is switched off and on, and failing that it gets a hard reset. The reset comes last because
 * VirtualBMC applies a new boot device only after the power was off.
 *
 * A session has cipher suite 17 (SHA-256), or else 3 (SHA-1), which is mandatory. The list of
 * suites is not requested: many controllers ignore the request, and ipmitool then waits 9 s. The
 * privilege level is OPERATOR, which suffices by the IPMI specification, or ADMINISTRATOR if the
 * controller demands it.
 *
 * Pure; power.c runs the program. The password is in its environment, because every local user can
 * read its arguments.
 */
#ifndef NODE_OUTBOUND_POWER_IPMI_H
#define NODE_OUTBOUND_POWER_IPMI_H

#include "node/outbound/power/power_goal.h"
#include "proto/rule/machine/bmc.h"

#include <stddef.h>

#define IPMI_ARGS_MAX 28

enum ipmi_step { IPMI_STATUS, IPMI_BOOT, IPMI_BOOT_CHECK, IPMI_SWITCH, IPMI_CHECK, IPMI_OVER };

enum ipmi_control { IPMI_ON, IPMI_OFF, IPMI_CYCLE, IPMI_RESET };

struct ipmi {
	/* Set by the caller; pointers are borrowed. */
	struct power_goal goal;
	const struct bmc *bmc;
	const char *user;

	enum ipmi_step step;
	unsigned delay_ms; /* before the next run */
	char host[sizeof((struct bmc *)0)->address];
	char port[8];
	bool is_old;               /* it has suite 3 */
	bool needs_admin;          /* it has refused the level OPERATOR */
	enum ipmi_control control; /* of the switch */
	bool omits_mode;           /* it has refused the flag for UEFI */
	bool is_unanswered;        /* the switch got no response */
	bool is_boot_set;
	unsigned tries;  /* of a switch that was certainly not carried out */
	unsigned checks; /* of the power state after the switch */

	struct power_outcome outcome;
};

/* Arguments of the next run, ending with NULL; borrowed from `ipmi`. */
void ipmi_args(struct ipmi *ipmi, const char *ret_args[IPMI_ARGS_MAX]);
/* A run is over, and `text` is its output. With a negative exit_code it did not run to its end, and
 * `text` says why. False: the job is over, and `outcome` is final. */
bool ipmi_next(struct ipmi *ipmi, int exit_code, const char *text);
/* Time is up before the next run: the job is over. */
void ipmi_stop(struct ipmi *ipmi);

#endif

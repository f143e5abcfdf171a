/* node/outbound/power/power_goal.h: what a power job is to achieve, and its outcome. Common to Redfish and
 * IPMI. Pure. */
#ifndef NODE_OUTBOUND_POWER_POWER_GOAL_H
#define NODE_OUTBOUND_POWER_POWER_GOAL_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

#define POWER_ERROR_BYTES 400
#define POWER_NOTE_BYTES  240
#define POWER_POLL_MS     1000 /* between two reads of a state that is about to change */
#define POWER_DOUBT_POLLS 5    /* reads after a request that may not have been carried out */

enum power_boot_mode { POWER_BOOT_UNKNOWN, POWER_BOOT_UEFI, POWER_BOOT_BIOS };

struct power_goal {
	Pxe__PowerAction action;
	bool pxe; /* the next boot is from the network */
	enum power_boot_mode mode;
	bool is_mode_given; /* by the operator; otherwise it is the mode of the last network boot */
};

struct power_outcome {
	Pxe__PowerState state; /* as last read from the controller */
	bool changed;
	char error
		[POWER_ERROR_BYTES]; /* "": success; else follows the controller's URL and a colon */
	bool is_unsure;              /* with an error: the machine may have been switched */
	bool is_login_old;           /* with an error: the user, password or key has changed */
	char note[POWER_NOTE_BYTES]; /* a caveat of a success; "": none */
};

/* Sets the error unless there is one. Control characters and invalid UTF-8 become '?'. */
void power_outcome_fail(struct power_outcome *outcome, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Appends a clause to the error, which is shortened if both do not fit. */
void power_outcome_add(struct power_outcome *outcome, const char *clause);
/* Appends a clause to the note. */
void power_outcome_note(struct power_outcome *outcome, const char *clause);

#endif

/* ctl/client/each.h: runs one change for each of several names, and accounts for every name.
 *
 * Such a command is not atomic. If it does not succeed for all names, it therefore ends with lists
 * on `err`, even with --quiet:
 *
 *   pxectl: 2 of 5 hosts were armed
 *     armed: n01 n02
 *     unknown: n03
 *     not attempted: n04 n05
 *
 * The report has the same in `results`.
 */
#ifndef CTL_CLIENT_EACH_H
#define CTL_CLIENT_EACH_H

#include "ctl/cli/ctl.h"

/* A step's result for a name that needs no change. It is not an error. */
#define EACH_SKIPPED (-1)

struct each_job {
	const char *plural; /* "hosts" */
	const char *done;   /* "armed"; a step may still change it */
	/* A refusal of one name does not stop the others. A failure of the cluster always does. */
	bool continues;
	/* Prints its result or error. Returns an exit code, or EACH_SKIPPED. */
	int (*step)(struct ctl *ctl, const char *name, const void *ctx);
	const void *ctx;
	size_t *ret_done; /* optional: the number of steps that succeeded */
};

/* Blocks. With several names, Ctrl-C ends the program only after the current step and the lists.
 * Returns CTL_UNKNOWN if an outcome is unknown, and otherwise the exit code of the first failure. */
int each_run(struct ctl *ctl, const char *const *names, size_t count, const struct each_job *job);

/* The outcome in the report for a step's result: REPORT_DONE, ... */
const char *each_outcome(int result);

/* Prints one such list in full: "  LABEL: n01 n02". Prints nothing if `count` is 0. */
void each_print(const struct ctl *ctl, const char *label, const char *const *names, size_t count);

#endif

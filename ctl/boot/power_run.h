/* ctl/boot/power_run.h: has the power of many machines asked for or switched, so many at a time, and tells of
 * each when it is done. */
#ifndef CTL_BOOT_POWER_RUN_H
#define CTL_BOOT_POWER_RUN_H

#include "ctl/cli/command.h"
#include "ctl/client/select.h"

struct power_run;

struct power_order {
	Pxe__PowerAction action;
	bool pxe;
	bool again;            /* a power cycle also resets hosts that may be writing a disk */
	const char *boot_mode; /* with pxe: "uefi" or "bios"; NULL: the machine's own */
	size_t batch;          /* machines that may start at a time; 0: nobody starts */
	/* Nothing is switched, and only what cannot be is told: no controller, no login. */
	bool only_check;
	const char *once; /* the profile that they are armed with (boot once); NULL: none */
	/* Instead: a login that the nodes are to try and keep. Its user "": none any more. */
	const Pxe__PowerLogin *login;
};

#define POWER_BATCH_OPTION                                                                         \
	{                                                                                          \
		"batch", "N", false,                                                               \
			"start at most N machines at a time (default 10); the next starts when "   \
			"one of them sends a request, or after 5 minutes"                          \
	}
#define POWER_BOOT_MODE_OPTION                                                                     \
	{                                                                                          \
		"boot-mode", "MODE", false,                                                        \
			"uefi or bios, for this network boot (default: Redfish keeps its "         \
			"setting; IPMI uses the mode of the last boot, or uefi)"                   \
	}

/* Reads --batch (default 10) and --boot-mode into `order`, whose `pxe` is set. CTL_USAGE is reported. */
int power_run_options(
	const struct ctl *ctl, const struct invocation *in, struct power_order *order);
/* The connection has to be there (client_objects()). Ctrl-C ends it in order. CTL_OK, or the exit code of
 * the first that failed; each was told. */
int power_run(struct ctl *ctl, const struct select_names *names, const struct power_order *order);

/* ---- the same output for commands that a rollout sends. Every machine needs exactly one result. */

/* The names and the order are borrowed. */
struct power_run *power_run_new(
	struct ctl *ctl, const struct select_names *names, const struct power_order *order);
bool power_run_has_result(const struct power_run *run, size_t index);
void power_run_report(struct power_run *run, size_t index, const Pxe__PowerReport *report);
void power_run_fail(struct power_run *run, size_t index, enum ctl_exit code, const char *why);
/* The same with the diagnostic code and the other members of a refusal, which may be NULL. */
void power_run_refuse(struct power_run *run, size_t index, enum ctl_exit code,
	const Pxe__Refusal *refusal, const char *why);
/* No command was sent, because the machine had begun its boot or was disarmed. */
void power_run_skip(struct power_run *run, size_t index, char *why, bool is_disarmed);
/* Prints the summary and frees the run. Returns the exit code of the first failure, or else `result`. */
int power_run_end(struct power_run *run, int result);

#endif

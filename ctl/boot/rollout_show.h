/* ctl/boot/rollout_show.h: a rollout and its hosts, as text and in the command's report.
 *
 * Functions that take a copy need one that was read completely.
 */
#ifndef CTL_BOOT_ROLLOUT_SHOW_H
#define CTL_BOOT_ROLLOUT_SHOW_H

#include "ctl/client/rollout_copy.h"

#define ROLLOUT_LINE_BYTES 1024

/* "running", "paused", ... Static. */
const char *rollout_show_state(const Pxe__Rollout *rollout);
/* Is it armed, with a power command that has no result yet? */
bool rollout_show_awaits_power(const Pxe__RolloutHost *host);
/* The host's state or result, with its whole text. Returns ret_line. */
char *rollout_show_line(const Pxe__RolloutHost *host, char ret_line[ROLLOUT_LINE_BYTES]);

/* Prints its options, its state and the table of hosts on `out`. */
void rollout_show(const struct ctl *ctl, const struct rollout_copy *copy);
/* The table with which `boot once --wait` ends. */
void rollout_show_results(const struct ctl *ctl, const struct rollout_copy *copy);
/* Lists the hosts that have no result on `err`, as each_print() does. */
void rollout_show_unfinished(const struct ctl *ctl, const struct rollout_copy *copy);
/* Is it armed, while the rollout will not start its machine? */
bool rollout_show_needs_start(const Pxe__RolloutHost *host);
/* Asks the operator to start these machines. */
void rollout_show_start(const struct ctl *ctl, char *const *names, size_t count);
/* Notes the machines to start, the commands that continue it, and that its profile has changed. */
void rollout_show_advice(const struct ctl *ctl, const struct rollout_copy *copy);
/* Warns that the rollout keeps an earlier version of its profile. */
void rollout_show_change(const struct ctl *ctl, const Pxe__Rollout *rollout);

void rollout_show_record(const struct ctl *ctl, const Pxe__Rollout *rollout);
void rollout_show_record_host(const struct ctl *ctl, const Pxe__RolloutHost *host);

#endif

/* ctl/boot/once_wait.h: follows the one-time boots of hosts until all have ended. */
#ifndef CTL_BOOT_ONCE_WAIT_H
#define CTL_BOOT_ONCE_WAIT_H

#include "ctl/client/select.h"

/* Prints progress on `err` and each result on `out`. Outlasts the loss of a node or of the quorum.
 * Returns CTL_OK only if every boot ended well; CTL_NO if one failed, was cancelled or replaced, or
 * had not ended within --timeout; otherwise CTL_NO_RESULT. Unless `profile` is NULL, a boot of another one
 * counts as a replacement. Ctrl-C ends the program after the table of results. */
int once_wait(struct ctl *ctl, const struct select_names *names, const char *profile);

#define ONCE_WAIT_LINE_BYTES 832
/* The state or the result of a boot, in one line. Pure. */
void once_wait_describe(const Pxe__Once *once, char ret_line[ONCE_WAIT_LINE_BYTES]);
/* Notes the node's advice for a boot that has stalled or failed, and returns true if there is any.
 * `once` may be NULL. */
bool once_wait_note_advice(const struct ctl *ctl, const char *host, const Pxe__Once *once);
/* Notes the boot's permits to erase a disk, from the one with the index `first`. */
void once_wait_note_erasures(
	const struct ctl *ctl, const char *host, const Pxe__Once *once, size_t first);
/* Prints the error for boots that have ended with an unknown result. Returns CTL_NO_RESULT. */
int once_wait_fail_unknown(const struct ctl *ctl, size_t unknown, size_t total);

#endif

/* node/outbound/power/program.h: a program that is run, and what it prints. Edge file; loop thread, nothing blocks.
 *
 * It has none of the daemon's rights, no input, and of the environment what it is given.
 */
#ifndef NODE_OUTBOUND_POWER_PROGRAM_H
#define NODE_OUTBOUND_POWER_PROGRAM_H

#include <uv.h>

#define PROGRAM_TEXT_BYTES 4096 /* more is not read */
#define PROGRAM_MISSING    127  /* as a shell says it */

struct program;

/* exit_code: PROGRAM_MISSING: it is not installed; negative: it was ended, and `text` says why. `text` is output and
 * errors, borrowed. */
typedef void program_done_cb(void *ctx, int exit_code, const char *text);

/* args and environment end with NULL and are copied. It is ended after time_ms. Ends with one callback,
 * never from here. */
struct program *program_run(uv_loop_t *loop, const char *const *args,
	const char *const *environment, unsigned time_ms, program_done_cb *on_done, void *ctx);
/* No callback comes any more; it is ended. */
void program_stop(struct program *program);

#endif

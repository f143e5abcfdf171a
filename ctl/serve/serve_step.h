/* ctl/serve/serve_step.h: `pxectl serve` sets up its node by running ordinary commands. */
#ifndef CTL_SERVE_SERVE_STEP_H
#define CTL_SERVE_SERVE_STEP_H

#include "ctl/cli/command.h"
#include "proto/rule/kind.h"

/* Runs a command, and returns its exit code. If it succeeds, only its notes and warnings are printed. */
int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words);
/* False also if the node does not answer, which the next step reports. */
bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name);
/* Creates or replaces a profile. Returns an exit code and prints the error. */
int serve_step_put_profile(struct ctl *ctl, Pxe__Profile *profile);

#endif

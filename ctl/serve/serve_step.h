/* ctl/serve/serve_step.h: `pxectl serve` sets up its node by running ordinary commands. */
#ifndef CTL_SERVE_SERVE_STEP_H
#define CTL_SERVE_SERVE_STEP_H

#include "ctl/cli/command.h"
#include "proto/rule/kind.h"

/* Runs a command, and prints its messages only if it fails. Returns its exit code. */
int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words);
/* False also if the node does not answer, which the next step reports. */
bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name);

#endif

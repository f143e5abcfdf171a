/* ctl/serve/serve_step.h: `pxectl serve` sets up its node by running ordinary commands. */
#ifndef CTL_SERVE_SERVE_STEP_H
#define CTL_SERVE_SERVE_STEP_H

#include "ctl/cli/command.h"
#include "ctl/image/transfer/image_files.h"
#include "proto/rule/kind.h"

/* Runs a command, and returns its exit code. If it succeeds, only its notes and warnings are printed.
 * They lack their remedies; see ctl.omits_remedies. */
int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words);
/* The same, but it prints only warnings. */
int serve_step_without_notes(
	struct ctl *ctl, const struct invocation *in, const char *const *words);
/* As serve_step_without_notes(), for image_push_list(). */
int serve_step_push(struct ctl *ctl, const char *image, struct image_file_at *files, size_t count,
	const Pxe__ImageOrigin *origin);
/* False also if the node does not answer, which the next step reports. */
bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name);
/* Does the cluster have subnets, but none with a gateway? */
bool serve_step_lacks_gateway(struct ctl *ctl);
/* Creates or replaces an object. Returns an exit code and prints the error. */
int serve_step_put(struct ctl *ctl, ProtobufCMessage *object);

#endif

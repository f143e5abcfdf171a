/* ctl/client/usual.h: warns before a change makes an erasing profile a usual profile, or gives a
 * locked machine a usual profile that its lock does not cover.
 *
 * The check is that of proto/rule/erasing/erasing.h. The functions read the configuration from the cluster,
 * so they block. They return CTL_OK, or an exit code after printing the error.
 */
#ifndef CTL_CLIENT_USUAL_H
#define CTL_CLIENT_USUAL_H

#include "ctl/cli/ctl.h"
#include "proto/rule/erasing/erasing.h"

/* Prints the warnings for these commands, even with --quiet. If `asks` is set and standard input is a
 * terminal, it then asks for confirmation; a script continues. Warnings that were already confirmed
 * are not repeated, so a command may call this before each of its tries. */
int usual_check(struct ctl *ctl, const Pxe__Command *const *commands, size_t count, bool asks);
/* usual_check(), with the question, for writing one object. */
int usual_confirm(struct ctl *ctl, ProtobufCMessage *object);
/* erasing_list() of the cluster. */
int usual_list(struct ctl *ctl, erasing_warn *warn, void *ctx);

#endif

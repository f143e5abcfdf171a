/* ctl/serve/serve_message.h: adapts free text for `pxectl serve`: the node's events and problems, and
 * the refusals in recipes. The messages of commands mark their remedies instead (ctl.omits_remedies).
 *
 * Such a text states a fact and then a remedy. If the remedy is another pxectl command or an option
 * that `serve` lacks, it is left out; a missing variable becomes an option of `serve` instead. */
#ifndef CTL_SERVE_SERVE_MESSAGE_H
#define CTL_SERVE_SERVE_MESSAGE_H

#include "ctl/cli/ctl.h"
#include "proto/base/strbuf.h"

/* Appends what remains of a message, which may be nothing. Pure, but uses the heap. */
void serve_message_adapt(const char *text, struct strbuf *out);
/* Prints it on ctl->err. */
void serve_message_print(const struct ctl *ctl, const char *line);

#endif

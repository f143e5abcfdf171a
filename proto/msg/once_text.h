/* proto/msg/once_text.h: the state of a one-time boot, in the words that pxectl, events and metrics
 * use. Pure. */
#ifndef PROTO_MSG_ONCE_TEXT_H
#define PROTO_MSG_ONCE_TEXT_H

#include "proto/msg/records.pb-c.h"
#include <stdbool.h>

/* Once.text of a cancelled boot whose record is kept for its serial. Its state is DONE. */
#define ONCE_TEXT_CANCELLED "cancelled"

/* "armed", "installing", "installed" or "failed" for an installation; other boots are "under way"
 * and "done". */
const char *once_text_state(Pxe__OnceState state, bool is_installation);

#endif

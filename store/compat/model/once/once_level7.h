/* store/compat/model/once/once_level7.h: the transitions that only feature level 7 has. It takes a request
 * for answers for the start of an installer, and counts it as a try. Pure, and frozen. */
#ifndef STORE_COMPAT_MODEL_ONCE_ONCE_LEVEL7_H
#define STORE_COMPAT_MODEL_ONCE_ONCE_LEVEL7_H

#include "store/model/once/once_table.h"

/* The row that takes precedence over once_table for this event, or NULL. */
const struct once_row *once_level7_row(const struct once_draft *d);

#endif

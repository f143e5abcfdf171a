/* store/compat/model/once/once_level4.h: the transitions below STATE_LEVEL_PHASES. Private to store/model/once. */
#ifndef STORE_COMPAT_MODEL_ONCE_ONCE_LEVEL4_H
#define STORE_COMPAT_MODEL_ONCE_ONCE_LEVEL4_H

#include "store/model/once/once_draft.h"

/* Gives a record of an earlier level the facts that the table needs. Whether its installer asks for a
 * permit remains unknown. */
void once_level4_convert(struct once_draft *d);

#endif

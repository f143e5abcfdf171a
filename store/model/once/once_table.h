/* store/model/once/once_table.h: the transitions of a one-time boot, as data. Pure.
 *
 * The first row that fits the event, the phase and its guard decides. Outside this directory, only
 * tests and the generator of the manual's diagram read the rows. */
#ifndef STORE_MODEL_ONCE_ONCE_TABLE_H
#define STORE_MODEL_ONCE_ONCE_TABLE_H

#include "store/model/once/once_draft.h"

#include <stddef.h>

#define ONCE_SAME_PHASE (-1)

struct once_row {
	enum once_event_kind event;
	unsigned from;                             /* a bit for each Pxe__OncePhase */
	bool (*guard)(const struct once_draft *d); /* NULL: always */
	int to;                                    /* a Pxe__OncePhase, or ONCE_SAME_PHASE */
	void (*act)(struct once_draft *d);         /* may be NULL */
	const char *words;                         /* what happens, for the manual */
};

extern const struct once_row once_table[];
extern const size_t once_table_count;

#endif

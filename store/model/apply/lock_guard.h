/* store/model/apply/lock_guard.h: refuses the changes of objects that would get round a lock [P10]. Pure,
 * but uses the heap.
 *
 * - Only `locked: no` ends a lock. Unless a command says that of every lock that a machine has, the
 *   machine must still be locked afterwards, by whichever host or group.
 * - A locked host or group gets no further usual profile whose effect is unknown. It keeps those that
 *   it has, so nothing prevents locking it.
 *
 * Only the state after the whole command counts, so a ChangeSet may move a machine from one lock to
 * another. A group that matches only unknown machines is meant to let go of one that is declared.
 */
#ifndef STORE_MODEL_APPLY_LOCK_GUARD_H
#define STORE_MODEL_APPLY_LOCK_GUARD_H

#include "store/model/state/internal.h"

/* Applies a->command, which is a well-formed Put, Delete or ChangeSet, and reverts it if it breaks one
 * of these rules. A trial only gets the refusals (trial.h). */
Pxe__Verdict lock_guard_apply(struct apply *a);

#endif

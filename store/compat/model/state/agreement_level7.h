/* store/compat/model/state/agreement_level7.h: the rule R11 at feature level 7, where only the two voters
 * of a pair are listed, and all leases end by one stamp. Pure. Old logs replay through it.
 *
 * A lease has ended only if it ended before the agreed stamp. The leader first proposes a stamp, and it
 * is agreed once every listed member has confirmed a later one. If a member is removed by force, the
 * agreed stamp does not advance until its leases have ended. A stamp that was agreed without a member is
 * older than its since_ms, so the member extends no lease that ended before that. tests/sim/pair/pair.pml
 * is a model of these rules.
 */
#ifndef STORE_COMPAT_MODEL_STATE_AGREEMENT_LEVEL7_H
#define STORE_COMPAT_MODEL_STATE_AGREEMENT_LEVEL7_H

#include "store/model/state/agreement.h"

/* The other member of the pair; 0 if `id` is not one of a pair. */
uint64_t agreement_level7_partner(const struct agreement *agreement, uint64_t id);
/* Returns true while a lease of a member that was removed by force may still run. */
bool agreement_level7_is_frozen(const struct agreement *agreement, uint64_t now_ms);
/* The command has none or two members. */
void agreement_level7_step(struct agreement *agreement, const Pxe__Agree *agree, uint64_t now_ms);
/* The lowest stamp whose agreement would end a lease or drop a member; UINT64_MAX: there is none. */
uint64_t agreement_level7_due_ms(const struct model *model);

#endif

/* store/leader/duty_agree.h: the leader's part of the rule R11 (store/model/state/agreement.h). Pure.
 *
 * It commits which servers are present, proposes the ends of retained leases that the pools need, and
 * concludes them when the present servers have confirmed a later stamp. A server is absent while it is
 * silent, or if it does not confirm an end in time.
 */
#ifndef STORE_LEADER_DUTY_AGREE_H
#define STORE_LEADER_DUTY_AGREE_H

#include "store/leader/duty.h"

#define DUTY_AGREE_MS 200 /* between commands that conclude nothing */

/* agree_ms: when such a command was last proposed, by the host clock; 0: never. */
void duty_agree(const struct duty_view *view, uint64_t agree_ms, struct duty_commands *commands);
/* Returns true while servers may be about to merge the leases that they extended during an outage. Those
 * leases look expired until then. */
bool duty_agree_awaits_merges(const struct duty_view *view);

#endif

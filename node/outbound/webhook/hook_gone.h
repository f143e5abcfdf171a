/* node/outbound/webhook/hook_gone.h: the record that a webhook's receiver answered 410 Gone, which outlasts
 * restarts and changes of the leader.
 *
 * The record is a secret of the vault named after the webhook's target (hook.target, a hash of URL
 * and secret); only its existence counts. A replaced webhook has a new target, so a late record
 * cannot disable it. Loop thread only.
 */
#ifndef NODE_OUTBOUND_WEBHOOK_HOOK_GONE_H
#define NODE_OUTBOUND_WEBHOOK_HOOK_GONE_H

#include "node/keys/vault/vault.h"
#include "node/outbound/webhook/hook_box.h"
#include "store/replica/replica.h"

bool hook_gone_is_recorded(const struct model *model, uint64_t target);
/* For the leader, whose box has all webhooks of the state: proposes one record that is missing, or
 * the removal of one whose webhook no longer exists. False: there is nothing to do. */
bool hook_gone_record(struct replica *replica, struct vault *vault, const struct hook_box *box);

#endif

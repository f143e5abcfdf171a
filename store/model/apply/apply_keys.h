/* store/model/apply/apply_keys.h: operator keys and join tokens after a restore or a recovery. Pure.
 *
 * The state may lack the revocation of any key, and the use of any token. Keys are therefore suspended
 * until an admin confirms them, and tokens are removed.
 */
#ifndef STORE_MODEL_APPLY_APPLY_KEYS_H
#define STORE_MODEL_APPLY_APPLY_KEYS_H

#include "store/model/model.h"

struct apply;

/* Part of Recover. Does nothing below STATE_LEVEL_SUSPENDED_KEYS. */
void apply_keys_on_loss(struct apply *a);

/* Follows Recover, outside the Raft log, in a state that all members will take as it is. Below
 * STATE_LEVEL_SUSPENDED_KEYS it suspends the keys in the form that the nodes of earlier releases honor
 * (proto/msg/msg_key.h). */
void apply_keys_on_loss_offline(struct model *model, const struct model_sink *sink);

#endif

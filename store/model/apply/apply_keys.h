/* store/model/apply/apply_keys.h: operator keys and join tokens after a restore or a recovery. Pure.
 *
 * The state may lack the revocation of any key, and the use of any token. Keys are therefore suspended
 * until an admin confirms them, and tokens are removed.
 */
#ifndef STORE_MODEL_APPLY_APPLY_KEYS_H
#define STORE_MODEL_APPLY_APPLY_KEYS_H

struct apply;

/* Part of Recover. */
void apply_keys_on_loss(struct apply *a);

#endif

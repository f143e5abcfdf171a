/* store/model/host/put_cards.h: a host takes over the cards that other hosts have only from an inventory
 * (proto/msg/msg_cards.h). Pure. */
#ifndef STORE_MODEL_HOST_PUT_CARDS_H
#define STORE_MODEL_HOST_PUT_CARDS_H

#include "store/model/update/put.h"

/* May `host` have all its MAC addresses? */
Pxe__Verdict put_cards_check(struct apply *a, const Pxe__Host *host);

/* Returns the other host that has the MAC address host->mac[index], or NULL. */
const Pxe__Host *put_cards_owner(const struct apply *a, const Pxe__Host *host, size_t index);

/* Returns a copy of `owner` without the cards that it gives up to `host`. The caller frees it. */
Pxe__Host *put_cards_rest(const Pxe__Host *owner, const Pxe__Host *host);

#endif

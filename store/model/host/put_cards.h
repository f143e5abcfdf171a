/* store/model/host/put_cards.h: a host takes over the cards that other hosts have only from an inventory
 * (proto/msg/msg_cards.h). Pure. No host has such cards below STATE_LEVEL_INVENTORY_CARDS. */
#ifndef STORE_MODEL_HOST_PUT_CARDS_H
#define STORE_MODEL_HOST_PUT_CARDS_H

#include "store/model/update/put.h"

/* May `host` have all its MAC addresses? */
Pxe__Verdict put_cards_check(struct apply *a, const Pxe__Host *host);

/* Removes the MAC addresses of `host` from the other hosts, after put_cards_check() has allowed it. */
void put_cards_take(struct apply *a, const Pxe__Host *host);

#endif

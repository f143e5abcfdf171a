/* ctl/site/plan/site_cards.h: the cards that the hosts of a file have only from an inventory
 * (proto/msg/msg_cards.h). Pure. */
#ifndef CTL_SITE_SITE_CARDS_H
#define CTL_SITE_SITE_CARDS_H

#include "ctl/site/plan/site_plan.h"

/* Removes such a card from its host in the file if another host names it, in the file or in `rest`. An
 * export thus remains valid after one of its cards has become a host. Call it before site_check(). */
void site_cards_yield(struct site *site, const struct site_rest *rest);
/* Adds the other hosts from which the steps take such a card to the plan's yields. */
void site_cards_add_yields(const struct site_have *have, struct site_plan *plan);

#endif

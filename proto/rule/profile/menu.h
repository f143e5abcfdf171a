/* proto/rule/profile/menu.h: a profile's boot menu, as it goes on the wire. Pure.
 *
 * The same functions decide whether a menu may be configured (does it fit into option 43?) and what
 * a machine is sent.
 */
#ifndef PROTO_RULE_MENU_H
#define PROTO_RULE_MENU_H

#include "proto/msg/records.pb-c.h"
#include "proto/wire/dhcp/dhcp4_menu.h"

/* The type under which item `index` is offered: its own; the local disk's; else ours by place. */
uint16_t menu_item_type(const Pxe__PxeMenu *menu, size_t index);
/* NULL: none of that type. */
const Pxe__PxeItem *menu_item_of_type(const Pxe__PxeMenu *menu, uint16_t type);

/* An item as a machine sees it. `text` is borrowed. */
struct menu_shown {
	uint16_t type;
	const char *text; /* NULL: the item is left out */
};

/* Item `index`, if the items in `hidden` (bit 0: the first) cannot boot on the machine. The first
 * item boots after the timeout, and no other profile may inherit that role. If it is hidden, the local
 * disk moves to its place. */
struct menu_shown menu_item_shown(const Pxe__PxeMenu *menu, uint32_t hidden, size_t index);

/* `own_ip`: addresses of the cluster that answer on port 4011, for items without servers of their
 * own; at most DHCP4_MENU_SERVERS_MAX count. Borrows texts from `menu`. Items past
 * DHCP4_MENU_ITEMS_MAX are left out. */
void menu_fill(const Pxe__PxeMenu *menu, uint32_t hidden, const uint32_t *own_ip, size_t own_count,
	struct dhcp4_menu *ret_menu);

/* Does the menu fit into option 43, with one server for each item and the option's end (FIELD 35)?
 */
bool menu_fits(const Pxe__PxeMenu *menu);

/* Does an item start this profile? `menu` may be NULL. */
bool menu_has_profile(const Pxe__PxeMenu *menu, const char *name);

#endif

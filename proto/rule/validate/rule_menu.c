/* The menu of a profile. */
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/menu.h"

#define MENU_TEXT_MAX   64 /* bytes of an item's line: what a screen shows */
#define MENU_PROMPT_MAX 80
#define MULTICAST_FIRST 224

static bool rule_item(struct rule *rule, const Pxe__Profile *profile, size_t index)
{
	const Pxe__PxeItem *item = profile->menu->items[index];
	rule_at(rule, "menu.items", index);
	if (item->text[0] == '\0')
		return rule_refuse(rule, "item %zu of the menu of profile %s has no text",
			index + 1, profile->name);
	if (!rule_text(rule, "text of a menu item", item->text, MENU_TEXT_MAX, false) ||
		!rule_ips(rule, "boot server of a menu item", item->server_ip, item->n_server_ip,
			DHCP4_MENU_SERVERS_MAX))
		return false;
	for (size_t i = 0; i < item->n_server_ip; i++)
		if (!rule_ip4(rule, "boot server of a menu item", item->server_ip[i]))
			return false;
	if (item->type > UINT16_MAX)
		return rule_refuse(rule, "menu item '%s' has type %u: use at most %u", item->text,
			item->type, UINT16_MAX);
	/* Somebody else's boot server knows what its type means. */
	if (item->profile[0] == '\0') {
		if (item->type != 0 && item->n_server_ip > 0)
			return true;
		return rule_refuse(rule,
			"menu item '%s' boots nothing: give it a profile, or the type and the "
			"addresses of another boot server",
			item->text);
	}
	return rule_name(rule, "profile of a menu item", item->profile);
}

static bool rule_types(struct rule *rule, const Pxe__PxeMenu *menu)
{
	for (size_t i = 0; i < menu->n_items; i++) {
		uint16_t type = menu_item_type(menu, i);
		if (menu_item_of_type(menu, type) == menu->items[i])
			continue;
		return rule_refuse(rule,
			"two items of the menu have type %u: give '%s' a different type", type,
			menu->items[i]->text);
	}
	return true;
}

static bool rule_discovery(struct rule *rule, const Pxe__PxeMenu *menu)
{
	ProtobufCBinaryData ip = menu->multicast_ip;
	if (ip.len == 0 || (ip.len == 4 && ip.data[0] >> 4 == MULTICAST_FIRST >> 4))
		return true;
	return rule_refuse(rule,
		"the multicast address of a menu must be in the range 224.0.0.0 to "
		"239.255.255.255");
}

bool rule_menu(struct rule *rule, const Pxe__Profile *profile)
{
	const Pxe__PxeMenu *menu = profile->menu;
	if (menu == NULL)
		return true;
	if (menu->n_items == 0 || menu->n_items > DHCP4_MENU_ITEMS_MAX)
		return rule_refuse(rule, "the menu of profile %s has %zu items: use 1 to %d",
			profile->name, menu->n_items, DHCP4_MENU_ITEMS_MAX);
	for (size_t i = 0; i < menu->n_items; i++)
		if (!rule_item(rule, profile, i))
			return false;
	rule_at(rule, "menu", 0);
	if (!rule_text(rule, "prompt of the menu", menu->prompt, MENU_PROMPT_MAX, false) ||
		!rule_seconds(rule, "timeout of the menu", menu->timeout_s, 1, 255) ||
		!rule_discovery(rule, menu) || !rule_types(rule, menu))
		return false;
	if (menu_fits(menu))
		return true;
	return rule_refuse(rule,
		"the menu of profile %s does not fit into the 255 bytes that a ROM reads: use "
		"fewer items or shorter texts",
		profile->name);
}

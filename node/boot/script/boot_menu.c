#include "node/boot/script/boot_menu.h"

#include "node/boot/boot_choice.h"

struct boot_menu boot_menu_of(const struct boot_source *source, const Pxe__Settings *settings)
{
	struct boot_menu menu = {.preselected = "local"};
	const Pxe__Profile *profile = NULL;

	if (settings == NULL)
		return menu;
	menu.timeout_s = settings->menu_timeout_s;
	if (boot_is_set(settings->menu_default))
		profile = source->profile(source->ctx, settings->menu_default);
	if (profile != NULL && menu_builtin_may_preselect(profile))
		menu.preselected = profile->name;
	return menu;
}

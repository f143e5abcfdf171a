#include "ctl/serve/serve_menu.h"

#include "ctl/client/client.h"
#include "ctl/compat/serve/serve_old_node.h"
#include "ctl/serve/serve_step.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/menu_builtin.h"
#include "proto/wording/event_text.h"

#include <string.h>

#define TIMEOUT_SETTING ("menu-timeout=" SERVE_MENU_TIMEOUT)

int serve_menu_prepare(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, KIND(SETTINGS), NULL, &list);

	if (result != CTL_OK)
		return result;
	const bool has_timeout = list->settings->menu_timeout_s > 0;

	result = serve_step(ctl, in,
		COMMAND_WORDS(
			"cluster", "set", "profile=menu", has_timeout ? NULL : TIMEOUT_SETTING));
	return result == CTL_OK ? serve_old_node_remove_menu(ctl, in) : result;
}

int serve_menu_set_title(struct ctl *ctl, const char *profile, const char *title)
{
	const Pxe__ObjectList *list;
	char clean[RULE_TITLE_MAX + 1];
	int result = client_objects(ctl, KIND(PROFILE), NULL, &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_profiles; i++) {
		Pxe__Profile titled = *list->profiles[i];

		titled.title = event_text_clean(title, clean, sizeof clean);
		if (strcmp(titled.name, profile) == 0)
			return serve_step_put(ctl, &titled.base);
	}
	return result;
}

int serve_menu_describe(struct ctl *ctl, struct strbuf *out, size_t *ret_count)
{
	const Pxe__ObjectList *settings, *list;
	const char *preselected = "the local disk";
	char label[MENU_BUILTIN_LABEL_BYTES];
	int result = client_objects(ctl, KIND(SETTINGS), NULL, &settings);

	if (result == CTL_OK)
		result = client_objects(ctl, KIND(PROFILE), NULL, &list);
	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < list->n_profiles; i++) {
		const Pxe__Profile *profile = list->profiles[i];

		strbuf_printf(out, "  %-10s %s\n", i == 0 ? "menu:" : "",
			menu_builtin_label(profile, label));
		if (strcmp(profile->name, settings->settings->menu_default) == 0 &&
			menu_builtin_may_preselect(profile))
			preselected = profile->name;
	}
	strbuf_printf(out, "  no choice: %s starts after %u s\n", preselected,
		settings->settings->menu_timeout_s);
	*ret_count = list->n_profiles;
	return CTL_OK;
}

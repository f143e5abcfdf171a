#include "ctl/serve/serve_menu.h"

#include "ctl/client/client.h"
#include "ctl/serve/serve_step.h"
#include "proto/base/array.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/menu_builtin.h"
#include "proto/rule/rule_level.h"
#include "proto/wording/event_text.h"

#include <string.h>

#define TIMEOUT_SETTING ("menu-timeout=" SERVE_MENU_TIMEOUT)

/* The new name is shorter, so it fits. */
static bool rename_profile(char *name)
{
	if (strcmp(name, SERVE_MENU_SCRIPTED) != 0)
		return false;
	memcpy(name, "menu", sizeof "menu");
	return true;
}

/* Whatever booted the scripted menu boots the built-in one. */
static int move_users(struct ctl *ctl, Pxe__ObjectKind kind)
{
	const Pxe__ObjectList *list;
	ProtobufCMessage *const *objects;
	size_t count = 0, *arch_count;
	int result = client_objects(ctl, kind, NULL, &list);

	if (result != CTL_OK)
		return result;
	objects = kind_objects(list, kind, &count);
	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		Pxe__ArchProfile ***by_arch = field_at(objects[i], "profiles", &arch_count);
		bool is_changed = rename_profile(*(char **)field_at(objects[i], "profile", NULL));

		for (size_t k = 0; k < *arch_count; k++)
			is_changed |= rename_profile((*by_arch)[k]->profile);
		if (is_changed)
			result = serve_step_put(ctl, objects[i]);
	}
	return result;
}

static int replace_scripted_menu(struct ctl *ctl, const struct invocation *in)
{
	static const Pxe__ObjectKind scopes[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(GROUP), KIND(HOST)};
	int result = CTL_OK;

	if (!serve_step_exists(ctl, KIND(PROFILE), SERVE_MENU_SCRIPTED))
		return CTL_OK;
	for (size_t i = 0; i < ARRAY_COUNT(scopes) && result == CTL_OK; i++)
		result = move_users(ctl, scopes[i]);
	/* If a one-time boot or a profile's menu still names it, it stays until a later run. */
	if (result == CTL_OK)
		(void)serve_step(
			ctl, in, COMMAND_WORDS("profile", "remove", SERVE_MENU_SCRIPTED, "--yes"));
	return result;
}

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
	return result == CTL_OK ? replace_scripted_menu(ctl, in) : result;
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
	*ret_count = 0;
	for (size_t i = 0; i < list->n_profiles; i++) {
		const Pxe__Profile *profile = list->profiles[i];

		if (list->level >= STATE_LEVEL_EVERY_BOOT && installer_needs_arming(profile, NULL))
			continue;
		strbuf_printf(out, "  %-10s %s\n", (*ret_count)++ == 0 ? "menu:" : "",
			menu_builtin_label(profile, label));
		if (strcmp(profile->name, settings->settings->menu_default) == 0 &&
			menu_builtin_may_preselect(profile))
			preselected = profile->name;
	}
	strbuf_printf(out, "  no choice: %s starts after %u s\n", preselected,
		settings->settings->menu_timeout_s);
	return CTL_OK;
}

#include "ctl/compat/serve/serve_old_node.h"

#include "ctl/client/client.h"
#include "ctl/cluster/cmd_upgrade.h"
#include "ctl/serve/serve_step.h"
#include "proto/base/array.h"
#include "proto/compat/features.h"
#include "proto/rule/field/field.h"

#include <string.h>

/* The new name is shorter, so it fits. */
static bool rename_profile(char *name)
{
	if (strcmp(name, SERVE_MENU_OLD_PROFILE) != 0)
		return false;
	memcpy(name, "menu", sizeof "menu");
	return true;
}

/* Whatever booted the old menu boots the built-in one. */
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

int serve_old_node_remove_menu(struct ctl *ctl, const struct invocation *in)
{
	static const Pxe__ObjectKind scopes[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(GROUP), KIND(HOST)};
	int result = CTL_OK;

	if (!serve_step_exists(ctl, KIND(PROFILE), SERVE_MENU_OLD_PROFILE))
		return CTL_OK;
	for (size_t i = 0; i < ARRAY_COUNT(scopes) && result == CTL_OK; i++)
		result = move_users(ctl, scopes[i]);
	/* If a one-time boot or a profile's menu still names it, it stays until a later run. */
	if (result == CTL_OK)
		(void)serve_step(ctl, in,
			COMMAND_WORDS("profile", "remove", SERVE_MENU_OLD_PROFILE, "--yes"));
	return result;
}

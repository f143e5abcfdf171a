#include "node/admin/admin_usual.h"

#include "proto/base/array.h"
#include "proto/rule/kind.h"

#include <stdlib.h>

struct objects {
	const void **object;
	size_t count;
};

static bool add_object(void *ctx, const void *object)
{
	struct objects *objects = ctx;

	ARRAY_PUSH(objects->object, objects->count, object);
	return true;
}

static void *objects_of(const struct model *model, Pxe__ObjectKind kind, size_t *ret_count)
{
	struct objects objects = {0};

	model_each(model, kind, add_object, &objects);
	*ret_count = objects.count;
	return objects.object;
}

/* Borrows the objects from the model. */
static void config_init(const struct model *model, Pxe__ObjectList *config)
{
	pxe__object_list__init(config);
	config->settings = (Pxe__Settings *)(uintptr_t)model_settings(model); /* only read */
	config->subnets = objects_of(model, KIND(SUBNET), &config->n_subnets);
	config->groups = objects_of(model, KIND(GROUP), &config->n_groups);
	config->hosts = objects_of(model, KIND(HOST), &config->n_hosts);
	config->profiles = objects_of(model, KIND(PROFILE), &config->n_profiles);
}

static void config_fini(Pxe__ObjectList *config)
{
	free(config->subnets);
	free(config->groups);
	free(config->hosts);
	free(config->profiles);
}

void admin_usual_list(const struct model *model, erasing_warn *warn, void *ctx)
{
	Pxe__ObjectList config;

	config_init(model, &config);
	erasing_list(&config, warn, ctx);
	config_fini(&config);
}

static void on_erasing(void *check, const char *text)
{
	warning_add(check, WARNING_ERASING_PROFILE, "", 0, "%s", text);
}

static void check_match(const Pxe__Group *group, const struct warning_check *check)
{
	if (group->match != NULL && pxe__match__get_packed_size(group->match) == 0)
		warning_add(check, WARNING_MATCH_EMPTY, "match", 0,
			"group %.63s has an empty match, which selects every machine. " WARNING_REMEDY
			"To select only the hosts that name the group, set \"match\" to null",
			group->name);
}

void admin_usual_check(
	const struct model *model, const Pxe__Command *command, struct warning_check *check)
{
	Pxe__ObjectList config;

	if (command->op_case == PXE__COMMAND__OP_PUT &&
		command->put->object_case == PXE__PUT__OBJECT_GROUP)
		check_match(command->put->group, check);
	if (erasing_concerns(command)) {
		config_init(model, &config);
		erasing_check(&config, &command, 1, on_erasing, check);
		config_fini(&config);
	}
}

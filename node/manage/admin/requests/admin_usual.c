#include "node/manage/admin/requests/admin_usual.h"

#include "node/manage/admin/review/admin_source.h"
#include "proto/base/array.h"
#include "proto/rule/kind.h"
#include "store/model/state/census.h"

#include <stdlib.h>
#include <string.h>

#define MENU_DEPTH_MAX 8 /* as in proto/rule/erasing/erasing_use.c */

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

/* The profiles that erase, or whose menu may start one that does. */
struct suspects {
	const struct model *model;
	const struct tally *erasing;
	struct objects profiles;
	struct tally named; /* those of them that hosts name */
	size_t unseen;      /* how often hosts name them, beyond those in `hosts` */
	struct objects hosts;
};

static bool is_suspect(const struct suspects *suspects, const Pxe__Profile *profile)
{
	const char *name = profile->name;

	for (unsigned depth = 0; depth < MENU_DEPTH_MAX; depth++) {
		if (tally_has(suspects->erasing, name))
			return true;
		if (depth > 0)
			profile = model_profile(suspects->model, name);
		if (profile == NULL || profile->menu == NULL || profile->menu->n_items == 0)
			return false;
		name = profile->menu->items[0]->profile;
	}
	return false;
}

static void add_named(struct suspects *suspects, const char *name)
{
	const struct tally_entry *hosts =
		tally_find(&model_census(suspects->model)->host_profiles, name, strlen(name));

	if (hosts == NULL || tally_has(&suspects->named, name))
		return;
	tally_note(&suspects->named, name, true);
	suspects->unseen += hosts->count;
}

static bool add_suspect(void *ctx, const void *object)
{
	struct suspects *suspects = ctx;
	const Pxe__Profile *profile = object;

	if (!is_suspect(suspects, profile))
		return true;
	add_named(suspects, profile->name);
	return add_object(&suspects->profiles, profile);
}

static bool add_host(void *ctx, const void *object)
{
	struct suspects *suspects = ctx;
	const Pxe__Host *host = object;
	size_t count = tally_has(&suspects->named, host->profile);

	for (size_t i = 0; i < host->n_profiles; i++)
		count += tally_has(&suspects->named, host->profiles[i]->profile);
	if (count > 0)
		(void)add_object(&suspects->hosts, host);
	suspects->unseen -= count;
	return suspects->unseen > 0;
}

static void scopes_init(const struct model *model, Pxe__ObjectList *config)
{
	pxe__object_list__init(config);
	config->settings = (Pxe__Settings *)(uintptr_t)model_settings(model); /* only read */
	config->subnets = admin_source_objects(model, KIND(SUBNET), &config->n_subnets);
	config->groups = admin_source_objects(model, KIND(GROUP), &config->n_groups);
}

/* Only the profiles and hosts that can matter. Borrows the objects from the model. */
static void config_init(const struct model *model, Pxe__ObjectList *config)
{
	struct suspects suspects = {
		.model = model, .erasing = &model_census(model)->suspect_profiles};

	model_each(model, KIND(PROFILE), add_suspect, &suspects);
	scopes_init(model, config);
	config->profiles = (void *)suspects.profiles.object;
	config->n_profiles = suspects.profiles.count;
	if (suspects.unseen > 0)
		model_each(model, KIND(HOST), add_host, &suspects);
	config->hosts = (void *)suspects.hosts.object;
	config->n_hosts = suspects.hosts.count;
	tally_fini(&suspects.named);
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

	if (model_census(model)->suspect_profiles.entries.count == 0)
		return;
	config_init(model, &config);
	erasing_list(&config, warn, ctx);
	config_fini(&config);
}

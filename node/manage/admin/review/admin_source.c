#include "node/manage/admin/review/admin_source.h"

#include "node/boot/boot_choice.h"
#include "proto/base/array.h"
#include "proto/rule/kind.h"
#include "store/model/state/census.h"
#include "store/model/state_level.h"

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

/* The caller frees the array. */
static void *list_objects(const struct model *model, Pxe__ObjectKind kind, size_t *ret_count)
{
	struct objects objects = {0};

	model_each(model, kind, add_object, &objects);
	*ret_count = objects.count;
	return objects.object;
}

struct lease_search {
	uint64_t now_ms;
	struct warning_lease lease;
	bool has_lease;
};

static bool take_lease(void *ctx, const void *object)
{
	struct lease_search *search = ctx;
	Pxe__Lease lease = *(const Pxe__Lease *)object;
	const struct lease facts = {.state = lease.state,
		.expires_ms = lease.expires_ms,
		.promised_ms = lease.promised_ms,
		.started_ms = lease.started_ms,
		.since_ms = lease.since_ms};

	lease.state = lease_state_at(&facts, search->now_ms);
	search->has_lease = warning_lease_of(&lease, search->now_ms, &search->lease);
	return false;
}

static bool find_lease(void *ctx, ipaddr ip, struct warning_lease *ret_lease)
{
	const struct admin_source *source = ctx;
	struct lease_search search = {.now_ms = source->now_ms};

	model_each_of_ip(source->model, ip, take_lease, &search);
	*ret_lease = search.lease;
	return search.has_lease;
}

static const Pxe__ImageVersion *find_image(void *ctx, const char *reference, bool *ret_is_missing)
{
	const struct admin_source *source = ctx;
	struct boot_source boot;
	struct boot_image image;
	struct diag problem;

	boot_source_of_model(source->model, &boot);
	if (boot_image_open(&boot, reference, &image, &problem))
		return image.version;
	*ret_is_missing = model_image(source->model, image.name) == NULL;
	return NULL;
}

static int has_file(
	void *ctx, const Pxe__ImageVersion *version, const char *path, uint64_t *ret_bytes)
{
	const struct boot_image image = {
		.version = version, .lists = ((const struct admin_source *)ctx)->files};

	return boot_image_file(&image, path, ret_bytes);
}

static char *suggest_file(void *ctx, const Pxe__ImageVersion *version, const char *path)
{
	const struct boot_lists *files = &((const struct admin_source *)ctx)->files;

	return files->suggest != NULL ? files->suggest(files->ctx, version, path) : NULL;
}

static const Pxe__Host *host_of_ip(void *ctx, ipaddr ip)
{
	return model_host_of_ip(((const struct admin_source *)ctx)->model, ip);
}

void admin_source_init(struct admin_source *source, const struct model *model,
	struct boot_lists files, uint64_t now_ms)
{
	const struct tally_entry *name;
	size_t cursor = 0;

	*source = (struct admin_source){.model = model, .files = files, .now_ms = now_ms};
	source->source = (struct review_source){.config = PXE__OBJECT_LIST__INIT,
		.lookups = {.ctx = source,
			.lease = find_lease,
			.image = find_image,
			.has_file = has_file,
			.suggest_file = suggest_file},
		.host_variables = &source->host_variables,
		.host_of_ip = host_of_ip};
	while ((name = tally_next(&model_census(model)->host_variables, &cursor)) != NULL)
		text_set_add(&source->host_variables, name->key);
}

const struct review_source *admin_source_read(struct admin_source *source)
{
	const struct model *model = source->model;
	Pxe__ObjectList *config = &source->source.config;

	config->level = model_state_level(model);
	config->settings = (Pxe__Settings *)(uintptr_t)model_settings(model); /* only read */
	config->subnets = list_objects(model, KIND(SUBNET), &config->n_subnets);
	config->pools = list_objects(model, KIND(POOL), &config->n_pools);
	config->groups = list_objects(model, KIND(GROUP), &config->n_groups);
	config->profiles = list_objects(model, KIND(PROFILE), &config->n_profiles);
	config->members = list_objects(model, KIND(MEMBER), &config->n_members);
	return &source->source;
}

void admin_source_fini(struct admin_source *source)
{
	free(source->source.config.subnets);
	free(source->source.config.pools);
	free(source->source.config.groups);
	free(source->source.config.profiles);
	free(source->source.config.members);
	text_set_fini(&source->host_variables);
}

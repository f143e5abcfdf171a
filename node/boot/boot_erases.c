#include "node/boot/boot_erases.h"

#include "node/boot/boot_inspector.h"
#include "store/model/lookup/lookup_erases.h"

/* Returns 1 or 0, or a negative number if this node cannot read the file now. */
static int read_sign(
	const struct boot_source *source, const char *name, const char *path, const char **ret_sign)
{
	const struct boot_inspector *inspector = source->lists.inspector;
	struct boot_image image;
	struct diag problem;

	*ret_sign = NULL;
	if (inspector == NULL || inspector->read_sign == NULL ||
		!boot_image_open(source, name, &image, &problem) || image.version == NULL)
		return 0;
	return inspector->read_sign(inspector->ctx, image.version, path, ret_sign);
}

/* The node that answers an operator may be a witness, which has no files. */
static const char *sign_if_readable(const void *source, const char *image, const char *path)
{
	const char *sign;

	return read_sign(source, image, path, &sign) == 1 ? sign : NULL;
}

/* The machine could get the file from another node, so the doubt must not erase its disk. */
static const char *sign_or_doubt(const void *source, const char *image, const char *path)
{
	const char *sign;

	return read_sign(source, image, path, &sign) >= 0 ? sign : "an unreadable file";
}

struct erases_answer boot_erases_on_host(const struct model *model, struct boot_lists lists,
	const Pxe__Host *host, const Pxe__Profile *profile)
{
	struct erases_context context = model_erases_context(model);
	struct boot_source source;

	boot_source_of_model(model, &source);
	source.lists = lists;
	context.files.ctx = &source;
	context.files.sign_in = sign_if_readable;
	return model_erases(model, context, host, profile);
}

static bool erases_machine(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile, struct erases_context context)
{
	struct model_levels room;

	context.level = source->state_level;
	context.files.ctx = source;
	model_erases_set_machine(&context, boot_levels(source, client, &room));
	return erases_of(profile, &context).erases == ERASES(YES);
}

bool boot_erases_is_offered(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile)
{
	return profile != NULL &&
	       erases_machine(source, client, profile,
		       (struct erases_context){.items = {source->ctx, source->profile},
			       .files.sign_in = sign_or_doubt});
}

bool boot_erases_by_state(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile)
{
	return profile != NULL &&
	       erases_machine(source, client, profile,
		       (struct erases_context){.items = {source->ctx, source->profile}});
}

struct search {
	const struct boot_source *source;
	const struct boot_client *client;
	bool is_found;
};

static bool find_erasing(void *ctx, const void *profile)
{
	struct search *search = ctx;

	search->is_found = boot_erases_is_offered(search->source, search->client, profile);
	return !search->is_found;
}

bool boot_erases_is_possible(const struct boot_source *source, const struct boot_client *client)
{
	struct search search = {source, client, false};

	if (source->each_profile != NULL)
		source->each_profile(source->ctx, find_erasing, &search);
	return search.is_found;
}

bool boot_erases_is_barred(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice, const Pxe__Profile *profile)
{
	if (profile == NULL || !choice->bars_erasure)
		return false;
	if (client->without_erasure && !choice->is_locked && choice->bar[0] == '\0')
		return erases_for_certain(profile);
	return erases_machine(
		source, client, profile, (struct erases_context){.files.sign_in = sign_or_doubt});
}

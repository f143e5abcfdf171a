#include "node/boot/boot_erases.h"

#include "node/boot/boot_inspector.h"
#include "node/boot/boot_tree.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/nbp.h"
#include "store/model/lookup/lookup_erases.h"

#define UNREADABLE "an unreadable file"

static const Pxe__Profile root = PXE__PROFILE__INIT;

const Pxe__Profile *boot_erases_root(void)
{
	return &root;
}

/* Returns NULL if there is no such version, or nothing that could read it. */
static const Pxe__ImageVersion *version_of(const struct boot_source *source, const char *name)
{
	struct boot_image image;
	struct diag problem;

	return source->lists.inspector != NULL && boot_image_open(source, name, &image, &problem)
		       ? image.version
		       : NULL;
}

static const char *sign_in_file(const void *ctx, const char *image, const char *path)
{
	const struct boot_erases_query *query = ctx;
	const struct boot_inspector *inspector = query->source->lists.inspector;
	const Pxe__ImageVersion *version = version_of(query->source, image);
	const char *sign = NULL;

	if (version == NULL || inspector->read_sign == NULL ||
		inspector->read_sign(inspector->ctx, version, path, &sign) >= 0)
		return sign;
	return query->doubts ? UNREADABLE : NULL;
}

/* A profile's own loader reads the configuration of its image even if the profile has a kernel. */
const char *boot_erases_sign_in_tree(
	const struct boot_erases_query *query, const Pxe__Profile *profile)
{
	if (profile != &root && (!nbp_has_local(profile) || boot_profile_has_own_shim(profile)))
		return NULL;
	const struct boot_inspector *inspector = query->source->lists.inspector;
	const Pxe__ImageVersion *version =
		version_of(query->source, profile == &root ? BOOT_TREE_ROOT : profile->image);
	const char *sign = NULL;

	if (version == NULL || inspector->read_tree == NULL ||
		inspector->read_tree(inspector->ctx, version, profile, &query->machine, &sign) >= 0)
		return sign;
	return query->doubts ? UNREADABLE : NULL;
}

static const char *sign_in_tree(const void *query, const Pxe__Profile *profile)
{
	return boot_erases_sign_in_tree(query, profile);
}

static struct erases_context context_of(const struct boot_erases_query *query)
{
	const struct boot_source *source = query->source;
	struct erases_context context = {
		.items = {source->ctx, query->has_items ? source->profile : NULL},
		.files = {query, sign_in_file, sign_in_tree}};

	if (query->levels != NULL)
		model_erases_set_machine(&context, query->levels);
	return context;
}

struct erases_answer boot_erases(const struct boot_erases_query *query, const Pxe__Profile *profile)
{
	const struct erases_context context = context_of(query);

	return erases_of(profile, &context);
}

struct erases_answer boot_erases_on_host(const struct model *model, struct boot_lists lists,
	const Pxe__Host *host, const Pxe__Profile *profile)
{
	struct boot_source source;
	struct boot_erases_query query = {.source = &source, .has_items = true};
	struct erases_answer answer;
	size_t card = 0;

	boot_source_of_model(model, &source);
	source.lists = lists;
	do {
		if (host != NULL && card < host->n_mac)
			query.machine = (struct boot_tree_machine){
				host->mac[card], host->uuid, msg_ip_get(host->ip)};
		answer = model_erases(model, context_of(&query), host, profile);
	} while (answer.erases == ERASES(UNKNOWN) && profile->n_loaders > 0 && host != NULL &&
		 ++card < host->n_mac);
	return answer;
}

static struct erases_answer answer_client(struct boot_erases_query query,
	const struct boot_client *client, const Pxe__Profile *profile)
{
	const Pxe__ClientInfo who = boot_client_info(client);
	struct model_levels room;

	query.levels = boot_levels(query.source, client, &room);
	query.machine = (struct boot_tree_machine){who.mac, who.uuid, client->ip};
	if (!client->has_uuid && client->machine != NULL)
		query.machine.uuid = client->machine->uuid;
	return boot_erases(&query, profile);
}

bool boot_erases_needs_arming(const struct boot_source *source, const struct model_levels *levels,
	const Pxe__Profile *profile)
{
	const struct boot_erases_query query = {.source = source, .levels = levels};
	const struct erases_context context = context_of(&query);

	return source->site_offers != NULL && profile != NULL && profile != &root &&
	       installer_needs_arming(profile, &context);
}

bool boot_erases_is_omitted(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice, const Pxe__Profile *profile)
{
	struct model_levels room;

	return choice->builtin == BOOT_BUILTIN_MENU && !choice->is_once &&
	       boot_erases_needs_arming(source, boot_levels(source, client, &room), profile);
}

struct erases_answer boot_erases_on_client(const struct boot_source *source,
	const struct boot_client *client, const Pxe__Profile *profile)
{
	return answer_client(
		(struct boot_erases_query){.source = source, .has_items = true}, client, profile);
}

bool boot_erases_is_offered(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile)
{
	const struct boot_erases_query query = {
		.source = source, .has_items = true, .doubts = true};

	return profile != NULL && answer_client(query, client, profile).erases == ERASES(YES);
}

bool boot_erases_by_state(const struct boot_source *source, const struct boot_client *client,
	const Pxe__Profile *profile)
{
	struct boot_source state = *source;

	state.lists.inspector = NULL;
	return boot_erases_is_offered(&state, client, profile);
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
	if (!choice->is_locked && !choice->is_held && choice->bar[0] == '\0')
		return erases_for_certain(profile);
	const struct boot_erases_query query = {.source = source, .doubts = true};

	return answer_client(query, client, profile).erases == ERASES(YES);
}

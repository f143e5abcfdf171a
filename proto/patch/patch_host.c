#include "proto/patch/patch_host.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>

#define LIST_BYTES_MAX 8192

/* ---- single groups */

struct text_set patch_host_groups(const struct patch *patch, const char *option)
{
	struct text_set groups = {0};
	const char *list;
	size_t iterator = 0;

	while ((list = patch_next(patch, option, &iterator)) != NULL)
		do {
			const size_t bytes = strcspn(list, ", ");
			char *name = mem_strndup(list, bytes);

			text_set_add(&groups, name);
			free(name);
			list += bytes + strspn(list + bytes, ", ");
		} while (*list != '\0');
	return groups;
}

static bool check_groups(const struct patch_io *io, const char *option,
	const struct text_set *groups, const struct text_set *opposite)
{
	for (size_t i = 0; i < groups->count; i++) {
		const char *name = groups->texts[i];

		if (!rule_is_name(name))
			return patch_fail(io, option, "--%s '%.200s': write the name of a group",
				option, name);
		if (text_set_has(opposite, name))
			return patch_fail(io, option,
				"group %s is both added and removed: leave one option out", name);
	}
	return true;
}

static void edit_groups(
	Pxe__Host *host, const struct text_set *added, const struct text_set *removed)
{
	size_t kept = 0;

	for (size_t i = 0; i < host->n_groups; i++)
		if (text_set_has(removed, host->groups[i]))
			free(host->groups[i]);
		else
			host->groups[kept++] = host->groups[i];
	host->n_groups = kept;
	for (size_t i = 0; i < added->count; i++)
		if (!msg_host_names_group(host, added->texts[i]))
			edit_append_text(&host->groups, &host->n_groups, added->texts[i],
				strlen(added->texts[i]));
}

static bool patch_groups(const struct patch *patch, Pxe__Host *host)
{
	struct text_set added = patch_host_groups(patch, PATCH_ADD_GROUP);
	struct text_set removed = patch_host_groups(patch, PATCH_REMOVE_GROUP);
	const bool is_valid = check_groups(&patch->io, PATCH_ADD_GROUP, &added, &removed) &&
			      check_groups(&patch->io, PATCH_REMOVE_GROUP, &removed, &added);

	if (is_valid)
		edit_groups(host, &added, &removed);
	text_set_fini(&added);
	text_set_fini(&removed);
	return is_valid;
}

/* ---- the whole host */

static bool is_known(const char *option)
{
	const struct field *field = field_by_option(OF(HOST), option);

	return (field != NULL && strcmp(field->option, option) == 0) ||
	       strcmp(option, PATCH_ADD_GROUP) == 0 || strcmp(option, PATCH_REMOVE_GROUP) == 0;
}

/* The cluster would accept one controller or host name for many hosts, but that is never meant. */
static bool names_one_machine(const struct patch_item *item)
{
	static const char *const own[] = {
		"mac", "uuid", "client-id", "circuit", "ip", "hostname", "bmc"};

	if (edit_is_none(item->value) ||
		(strcmp(item->option, "ip") == 0 && edit_auto_subnet(item->value) != NULL))
		return false;
	return ARRAY_HAS_TEXT(own, ARRAY_COUNT(own), item->option);
}

/* Comparing two lists takes quadratic time, which a node must not spend on a list that cannot be valid. */
static bool is_overlong(const struct patch *patch, const char *option)
{
	const struct field *field = field_by_option(OF(HOST), option);
	size_t bytes = 0, iterator = 0;
	const char *value;

	while ((value = patch_next(patch, option, &iterator)) != NULL)
		bytes += strlen(value);
	return (field == NULL || field_is_list(field)) && bytes > LIST_BYTES_MAX;
}

bool patch_host_check(const struct patch *patch, size_t host_count)
{
	for (size_t i = 0; i < patch->count; i++) {
		const char *option = patch->items[i].option;

		if (!is_known(option))
			return patch_fail(&patch->io, NULL,
				"a host has no setting '%.60s' in this version; is pxectl newer than the node?",
				option);
		if (is_overlong(patch, option))
			return patch_fail(&patch->io, option, "--%s has too many values", option);
		if (host_count > 1 && names_one_machine(&patch->items[i]))
			return patch_fail(&patch->io, option,
				"--%s belongs to one machine, but %zu hosts are selected: set it for each host separately",
				option, host_count);
	}
	return true;
}

bool patch_host(const struct patch *patch, Pxe__Host *host)
{
	if (patch_text(patch, "mac") != NULL)
		msg_cards_clear_marks(host);
	if (!patch_fields(patch, &host->base) || !patch_groups(patch, host))
		return false;
	if (host->n_mac + host->uuid.len + host->n_client_id + host->n_circuit_id == 0)
		return patch_fail(&patch->io, NULL,
			"a host needs --mac or --uuid, so that its machine can be identified (or --client-id, or --circuit)");
	return true;
}

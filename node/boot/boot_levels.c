/* The cluster, subnet, groups and host whose settings apply to a client. */
#include "node/boot/boot_choice.h"

#include <string.h>

const Pxe__Host *boot_levels_host_of_mac(
	const struct boot_source *source, const struct boot_client *client)
{
	return client->mac_bytes > 0 && source->host_of_mac != NULL
		       ? source->host_of_mac(source->ctx, client->mac, client->mac_bytes)
		       : NULL;
}

static void add_level(struct model_levels *levels, const char *kind, const char *name,
	const char *profile, Pxe__ArchProfile *const *profiles, size_t profile_count)
{
	levels->level[levels->count++] = (struct model_level){.kind = kind,
		.name = name,
		.profile = profile,
		.profiles = profiles,
		.profile_count = profile_count};
}

/* Of a source that knows single objects alone. */
static void levels_of_objects(const Pxe__Settings *settings, const Pxe__Subnet *subnet,
	const Pxe__Host *host, struct model_levels *levels)
{
	levels->count = 0;
	levels->host = host;
	levels->ignore = host != NULL && host->ignore;
	levels->locked = host != NULL && host->locked;
	if (settings != NULL)
		add_level(levels, "cluster", "", settings->profile, settings->profiles,
			settings->n_profiles);
	if (subnet != NULL)
		add_level(levels, "subnet", subnet->name, subnet->profile, subnet->profiles,
			subnet->n_profiles);
	if (host != NULL)
		add_level(levels, "host", host->name, host->profile, host->profiles,
			host->n_profiles);
}

const Pxe__Subnet *boot_levels_subnet_of(
	const struct boot_source *source, const struct boot_client *client)
{
	ipaddr ip = client->subnet_ip != 0 ? client->subnet_ip : client->ip;

	return ip != 0 && source->subnet_of != NULL ? source->subnet_of(source->ctx, ip) : NULL;
}

const struct model_levels *boot_levels(const struct boot_source *source,
	const struct boot_client *client, struct model_levels *room)
{
	if (client->levels != NULL)
		return client->levels;
	if (source->levels != NULL) {
		source->levels(source->ctx, client, room);
	} else {
		const Pxe__Host *host = boot_levels_host_of_mac(source, client);

		room->host_by = host != NULL ? MODEL_HOST_BY_MAC : MODEL_HOST_BY_UUID;
		if (host == NULL && client->has_uuid && source->host_of_uuid != NULL)
			host = source->host_of_uuid(source->ctx, client->uuid);
		levels_of_objects(source->settings != NULL ? source->settings(source->ctx) : NULL,
			boot_levels_subnet_of(source, client), host, room);
	}
	return room;
}

const Pxe__Option *boot_levels_option(
	const struct model_levels *levels, bool is6, uint32_t code, bool subnet_says)
{
	Pxe__OptionSpace space =
		is6 ? PXE__OPTION_SPACE__OPTION_DHCP6 : PXE__OPTION_SPACE__OPTION_DHCP;
	const Pxe__Option *found = NULL;

	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];
		if (subnet_says && strcmp(level->kind, "subnet") == 0)
			found = NULL;
		for (size_t k = 0; k < level->option_count; k++)
			if (level->options[k]->code == code && level->options[k]->space == space)
				found = level->options[k];
	}
	return found;
}

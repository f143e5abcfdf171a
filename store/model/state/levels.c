#include "store/model/state/levels.h"

#include "proto/msg/msg_host.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_settings.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/machine/derived_ip.h"
#include "proto/rule/machine/match.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/state/internal.h"
#include <string.h>

/* ---- groups ---- */

static bool levels_names(const Pxe__Host *host, const char *group)
{
	return host != NULL && msg_host_names_group(host, group);
}

/* `machine` is NULL unless the caller has its record from outside the model. */
static bool levels_admits(const struct model *model, const Pxe__Group *group,
	const Pxe__Subnet *subnet, const Pxe__ClientInfo *who, const Pxe__Machine *machine,
	const Pxe__Host *host)
{
	if (levels_names(host, group->name))
		return true;
	if (group->match == NULL)
		return false;
	if (machine == NULL && group->match->n_hardware > 0 && who->mac.len > 0)
		machine = model_machine_seen(model, who->mac.data, who->mac.len);
	return match_holds(
		group->match, subnet != NULL ? subnet->name : NULL, who, machine, host != NULL);
}

/* The groups for which levels_admits() may be true. */
static struct group_set levels_candidates(const struct model *model, const Pxe__Subnet *subnet,
	const Pxe__ClientInfo *who, const Pxe__Machine *machine, const Pxe__Host *host)
{
	if (machine == NULL && model->groups.facts.entries.count > 0 && who->mac.len > 0)
		machine = model_machine_seen(model, who->mac.data, who->mac.len);
	struct group_set set = group_index_select(
		&model->groups, subnet != NULL ? subnet->name : NULL, who, machine, host != NULL);
	for (size_t i = 0; host != NULL && i < host->n_groups; i++)
		group_set_add(&set, internal_index_of(model, RECORD_GROUP, host->groups[i]));
	return set;
}

bool model_in_group(const struct model *model, const Pxe__Subnet *subnet,
	const Pxe__ClientInfo *who, const Pxe__Host *host, const char *name)
{
	const Pxe__Group *group = model_group(model, name);
	if (group != NULL)
		return levels_admits(model, group, subnet, who, NULL, host);
	if (strcmp(name, "known") == 0)
		return host != NULL;
	return strcmp(name, "unknown") == 0 && host == NULL;
}

/* ---- who it is ---- */

Pxe__ClientInfo internal_client_of_lease(const struct lease_record *record)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	/* protobuf-c takes pointers to what it only reads. */
	who.client = (ProtobufCBinaryData){
		record->client_bytes, (uint8_t *)(uintptr_t)lease_record_client(record)};
	who.mac = (ProtobufCBinaryData){
		record->mac_bytes, (uint8_t *)(uintptr_t)lease_record_mac(record)};
	who.client_id = (ProtobufCBinaryData){
		record->client_id_bytes, (uint8_t *)(uintptr_t)lease_record_client_id(record)};
	who.uuid = (ProtobufCBinaryData){
		record->uuid_bytes, (uint8_t *)(uintptr_t)lease_record_uuid(record)};
	return who;
}

const Pxe__Host *internal_machine_of_lease(
	const struct model *model, const struct lease_record *record)
{
	Pxe__ClientInfo who = internal_client_of_lease(record);
	return model_client_of(model, NULL, &who).machine;
}

const Pxe__Host *model_host_of_lease(const struct model *model, ipaddr ip)
{
	const struct lease_record *record = lease_table_find(&model->leases, ip);
	return record == NULL ? NULL : internal_machine_of_lease(model, record);
}

/* A bond has the MAC address of the host's first card, and cannot take over an IPv6 lease of another
 * card. So the others get no reservation where a /64 provides them with a different address. */
static bool levels_is_kept_for_bond(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const Pxe__Host *host)
{
	struct model_levels levels;
	bool is_other_card = false;

	for (size_t i = 1; i < host->n_mac; i++)
		is_other_card |= internal_same_bytes(host->mac[i], client.who->mac);
	if (!is_other_card || !msg_subnet_is6(subnet) || subnet->prefix_len != DERIVED_IP_PREFIX)
		return false;
	model_levels_of(model, subnet, client, 0, &levels);
	const struct model_level *level = model_bond_of_levels(&levels);

	return level != NULL && level->bond != PXE__BOND__BOND_OFF;
}

ipaddr model_reserved_ip(
	const struct model *model, const Pxe__Subnet *subnet, struct model_client client)
{
	const Pxe__Host *host = model_host_in(model, subnet, client);
	ipaddr first, last;
	internal_subnet_range(subnet, &first, &last);
	const ipaddr ip = host == NULL ? 0 : internal_host_ip_in(host, first, last);
	if (ip == 0 || internal_is_other_server(model, host, ip))
		return 0;
	return levels_is_kept_for_bond(model, subnet, client, host) ? 0 : ip;
}

const char *internal_ignored_by(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const char **ret_name)
{
	if (client.host != NULL && client.host->ignore) {
		*ret_name = client.host->name;
		return "host";
	}
	if (model->groups.ignoring == 0)
		return NULL;
	const struct group_set candidates =
		levels_candidates(model, subnet, client.who, NULL, client.host);
	const Pxe__Group *group;
	for (size_t i = group_set_next(&candidates, 0);
		(group = internal_at(model, RECORD_GROUP, i)) != NULL;
		i = group_set_next(&candidates, i + 1)) {
		if (!group->ignore ||
			!levels_admits(model, group, subnet, client.who, NULL, client.host))
			continue;
		*ret_name = group->name;
		return "group";
	}
	return NULL;
}

bool model_has_matches(const struct model *model)
{
	return model->shelf[RECORD_GROUP].count > 0 || model->shelf[RECORD_HOST_CIRCUIT].count > 0;
}

bool model_group_matches_dhcp_options(const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	return match != NULL && (match->n_user_class > 0 || match->n_client_id > 0 ||
					match->n_circuit_id > 0 || match->n_remote_id > 0);
}

bool model_matches_dhcp_options(const struct model *model)
{
	const struct shelf *groups = &model->shelf[RECORD_GROUP];
	for (size_t i = 0; i < groups->count; i++)
		if (model_group_matches_dhcp_options(
			    (const Pxe__Group *)groups->records[i]->message))
			return true;
	return model->shelf[RECORD_HOST_CLIENT_ID].count > 0 ||
	       model->shelf[RECORD_HOST_CIRCUIT].count > 0;
}

/* ---- levels ---- */

/* The fields that have the same names in the messages of several scopes. */
#define LEVELS_DHCP(of)                                                                            \
	.lease_s = (of)->lease_s, .lease_min_s = (of)->lease_min_s,                                \
	.lease_max_s = (of)->lease_max_s, .options = (of)->options,                                \
	.option_count = (of)->n_options
#define LEVELS_BOOT(of)                                                                            \
	.quirks = (of)->quirks, .profile = (of)->profile, .profiles = (of)->profiles,              \
	.profile_count = (of)->n_profiles, .vars = (of)->vars, .var_count = (of)->n_vars,          \
	.files = (of)->files, .file_count = (of)->n_files

static void levels_add(struct model_levels *levels, struct model_level level)
{
	if (levels->count < MODEL_LEVELS_MAX)
		levels->level[levels->count++] = level;
}

static void levels_add_settings(struct model_levels *levels, const Pxe__Settings *settings)
{
	if (settings == NULL)
		return;
	levels_add(levels, (struct model_level){.kind = "cluster",
				   .name = "",
				   LEVELS_DHCP(settings),
				   LEVELS_BOOT(settings)});
}

static void levels_add_subnet(struct model_levels *levels, const Pxe__Subnet *subnet)
{
	if (subnet == NULL)
		return;
	levels_add(levels, (struct model_level){.kind = "subnet",
				   .name = subnet->name,
				   LEVELS_DHCP(subnet),
				   LEVELS_BOOT(subnet),
				   .more_args = subnet->more_args});
}

static void levels_add_pool(struct model_levels *levels, const Pxe__Pool *pool)
{
	if (pool == NULL)
		return;
	levels_add(levels,
		(struct model_level){
			.kind = "pool", .name = pool->name, LEVELS_DHCP(pool), .profile = ""});
}

static void levels_add_group(struct model_levels *levels, const Pxe__Group *group)
{
	levels->ignore = levels->ignore || group->ignore;
	levels->locked = levels->locked || group->locked;
	levels_add(levels, (struct model_level){.kind = "group",
				   .name = group->name,
				   .group = group,
				   LEVELS_DHCP(group),
				   LEVELS_BOOT(group),
				   .more_args = group->more_args,
				   .https_boot = group->https_boot,
				   .bond = group->bond});
}

static void levels_add_host(struct model_levels *levels, const Pxe__Host *host)
{
	if (host == NULL)
		return;
	levels->ignore = levels->ignore || host->ignore;
	levels->locked = levels->locked || host->locked;
	levels_add(levels, (struct model_level){.kind = "host",
				   .name = host->name,
				   LEVELS_DHCP(host),
				   LEVELS_BOOT(host),
				   .more_args = host->more_args,
				   .https_boot = host->https_boot,
				   .bond = host->bond});
}

bool model_group_overrides(const Pxe__Group *group, const Pxe__Group *other)
{
	return group->order != other->order ? group->order > other->order
					    : strcmp(group->name, other->name) > 0;
}

static void levels_add_groups(struct model_levels *levels, const struct model *model,
	const Pxe__Subnet *subnet, const Pxe__ClientInfo *who, const Pxe__Machine *machine)
{
	const Pxe__Group *group;
	const Pxe__Group *mine[MODEL_GROUPS_MAX];
	size_t count = 0;
	const struct group_set candidates =
		levels_candidates(model, subnet, who, machine, levels->host);
	for (size_t i = group_set_next(&candidates, 0);
		count < MODEL_GROUPS_MAX && (group = internal_at(model, RECORD_GROUP, i)) != NULL;
		i = group_set_next(&candidates, i + 1)) {
		if (!levels_admits(model, group, subnet, who, machine, levels->host))
			continue;
		size_t at = count++;
		for (; at > 0 && model_group_overrides(mine[at - 1], group); at--)
			mine[at] = mine[at - 1];
		mine[at] = group;
	}
	for (size_t i = 0; i < count; i++)
		levels_add_group(levels, mine[i]);
}

void model_levels_fill(struct model_levels *levels, const struct model *model,
	const Pxe__Subnet *subnet, const Pxe__ClientInfo *who, const Pxe__Machine *machine,
	const Pxe__Pool *pool)
{
	levels->count = 0;
	levels->ignore = levels->locked = false;
	levels->settings = model_settings(model);
	levels_add_settings(levels, levels->settings);
	levels_add_subnet(levels, subnet);
	levels_add_pool(levels, pool);
	levels_add_groups(levels, model, subnet, who, machine);
	levels_add_host(levels, levels->host);
}

void model_levels_of(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, ipaddr ip, struct model_levels *ret_levels)
{
	ret_levels->host = model_host_in(model, subnet, client);
	ret_levels->host_by = client.by;
	model_levels_fill(ret_levels, model, subnet, client.who, NULL,
		subnet != NULL && ip != 0 ? model_pool_for(model, subnet, client, ip) : NULL);
}

const struct model_level *model_bond_of_levels(const struct model_levels *levels)
{
	for (size_t i = levels->count; i-- > 0;)
		if (levels->level[i].bond != PXE__BOND__BOND_UNSET)
			return &levels->level[i];
	return NULL;
}

/* ---- pools and links ---- */

static bool levels_any_group(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (model_in_group(model, subnet, client.who, model_host_in(model, subnet, client),
			    names[i]))
			return true;
	return false;
}

bool internal_pool_admits(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const Pxe__Pool *pool)
{
	return (pool->n_only == 0 ||
		       levels_any_group(model, subnet, client, pool->only, pool->n_only)) &&
	       !levels_any_group(model, subnet, client, pool->except, pool->n_except);
}

bool internal_pool_excludes(const Pxe__Pool *pool, ipaddr ip)
{
	for (size_t i = 0; i < pool->n_exclude; i++) {
		const Pxe__AddressRange *range = pool->exclude[i];
		if (ip >= msg_ip_get(range->first_ip) && ip <= msg_ip_get(range->last_ip))
			return true;
	}
	return false;
}

bool model_is_relay_address(const Pxe__ClientInfo *who, ipaddr ip)
{
	for (size_t i = 0; i < who->n_relay_ip; i++)
		if (msg_ip_get(who->relay_ip[i]) == ip)
			return true;
	return false;
}

const Pxe__Pool *model_pool_for(
	const struct model *model, const Pxe__Subnet *subnet, struct model_client client, ipaddr ip)
{
	const struct pool_span *span = pool_map_span_of(&model->pools, ip);
	if (span == NULL || strcmp(span->pool->subnet, subnet->name) != 0 ||
		internal_pool_excludes(span->pool, ip) ||
		!internal_pool_admits(model, subnet, client, span->pool))
		return NULL;
	return span->pool;
}

const Pxe__Subnet *model_subnet_on_link(
	const struct model *model, const Pxe__Subnet *link, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	if (subnet == NULL || strcmp(subnet->name, link->name) == 0)
		return subnet;
	if (msg_subnet_is6(subnet) != msg_subnet_is6(link) || !msg_subnets_share_link(subnet, link))
		return NULL;
	return subnet;
}

bool internal_subnet_leases(const Pxe__Subnet *subnet)
{
	return subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY &&
	       subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_OFF &&
	       !(msg_subnet_is6(subnet) && subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF);
}

size_t model_link_subnets(const struct model *model, const Pxe__Subnet *link,
	const Pxe__Subnet *ret_subnets[MODEL_LINK_SUBNETS_MAX])
{
	const struct shelf *subnets = &model->shelf[RECORD_SUBNET];
	size_t count = 0;
	ret_subnets[count++] = link;
	for (size_t i = 0; msg_subnet_is_shared(link) && i < subnets->count; i++) {
		const Pxe__Subnet *subnet = (const Pxe__Subnet *)subnets->records[i]->message;
		if (subnet != link && internal_subnet_leases(subnet) &&
			msg_subnet_is6(subnet) == msg_subnet_is6(link) &&
			count < MODEL_LINK_SUBNETS_MAX && msg_subnets_share_link(subnet, link))
			ret_subnets[count++] = subnet;
	}
	return count;
}

Pxe__DhcpMode model_dhcp_mode(const struct model *model, const Pxe__Subnet *subnet)
{
	const Pxe__Settings *settings = model_settings(model);
	if (subnet != NULL && msg_subnet_is6(subnet))
		return internal_subnet_leases(subnet) ? PXE__DHCP_MODE__DHCP_ON
						      : PXE__DHCP_MODE__DHCP_OFF;
	if (subnet != NULL && subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON)
		return PXE__DHCP_MODE__DHCP_ON;
	if (subnet != NULL && subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY)
		return PXE__DHCP_MODE__DHCP_PROXY;
	if (subnet != NULL && subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_OFF)
		return PXE__DHCP_MODE__DHCP_OFF;
	return settings != NULL ? settings->dhcp : PXE__DHCP_MODE__DHCP_OFF;
}

/* ---- lease times ---- */

static uint32_t levels_or(uint32_t value, uint32_t otherwise)
{
	return value != 0 ? value : otherwise;
}

uint32_t model_lease_of_levels(
	const struct model_levels *levels, const struct model_level **ret_level)
{
	*ret_level = NULL;
	for (size_t i = levels->count; i > 0; i--) {
		if (levels->level[i - 1].lease_s != 0) {
			*ret_level = &levels->level[i - 1];
			return levels->level[i - 1].lease_s;
		}
	}
	return DEFAULT_LEASE_S;
}

uint32_t model_lease_time_of_levels(const struct model_levels *levels, uint32_t asked_s)
{
	const struct model_level *level;
	uint32_t min = DEFAULT_LEASE_MIN_S, max = 0;
	uint32_t usual = model_lease_of_levels(levels, &level);
	for (size_t i = 0; i < levels->count; i++) {
		min = levels_or(levels->level[i].lease_min_s, min);
		max = levels_or(levels->level[i].lease_max_s, max);
	}
	if (max < usual)
		max = usual;
	if (min > usual)
		min = usual;
	if (asked_s == 0)
		return usual;
	return asked_s < min ? min : asked_s > max ? max : asked_s;
}

uint32_t model_lease_time_s(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, ipaddr ip, uint32_t asked_s)
{
	struct model_levels levels;
	model_levels_of(model, subnet, client, ip, &levels);
	return model_lease_time_of_levels(&levels, asked_s);
}

/* ---- profiles and variables ---- */

/* "uefi-x64", or its number, also means its HTTP form. */
static bool levels_is_base_of(const char *entry, const char *name)
{
	int32_t arch = dhcp4_arch_parse(entry);
	const char *base = arch < 0 ? NULL : dhcp4_arch_name((uint16_t)arch);
	size_t bytes = base == NULL ? 0 : strlen(base);
	return bytes > 0 && strncmp(base, name, bytes) == 0 && strcmp(name + bytes, "-http") == 0;
}

const char *model_profile_of_level(const struct model_level *level, uint16_t arch)
{
	const char *name = dhcp4_arch_name(arch), *base = NULL;
	for (size_t i = 0; i < level->profile_count; i++) {
		const Pxe__ArchProfile *entry = level->profiles[i];
		if ((name != NULL && strcmp(entry->arch, name) == 0) ||
			dhcp4_arch_parse(entry->arch) == arch)
			return entry->profile;
		if (name != NULL && levels_is_base_of(entry->arch, name))
			base = entry->profile;
	}
	if (base != NULL)
		return base;
	return level->profile != NULL && level->profile[0] != '\0' ? level->profile : NULL;
}

const char *model_profile_of_levels(
	const struct model_levels *levels, uint16_t arch, const struct model_level **ret_level)
{
	for (size_t i = levels->count; i > 0; i--) {
		const char *profile = model_profile_of_level(&levels->level[i - 1], arch);
		if (profile != NULL) {
			*ret_level = &levels->level[i - 1];
			return profile;
		}
	}
	*ret_level = NULL;
	return NULL;
}

static bool levels_overrides_profile(const struct model_level *level)
{
	return strcmp(level->kind, "group") == 0 || strcmp(level->kind, "host") == 0;
}

void model_each_var_of_levels(const struct model_levels *levels, const Pxe__Profile *profile,
	void (*visit)(void *ctx, const Pxe__Variable *variable), void *ctx)
{
	size_t i = 0;

	for (; i < levels->count && !levels_overrides_profile(&levels->level[i]); i++)
		for (size_t k = 0; k < levels->level[i].var_count; k++)
			visit(ctx, levels->level[i].vars[k]);
	for (size_t k = 0; profile != NULL && k < profile->n_vars; k++)
		visit(ctx, profile->vars[k]);
	for (; i < levels->count; i++)
		for (size_t k = 0; k < levels->level[i].var_count; k++)
			visit(ctx, levels->level[i].vars[k]);
}

const char *model_var_of_levels(const struct model_levels *levels, const Pxe__Profile *profile,
	const char *name, const struct model_level **ret_level)
{
	const char *weak = NULL;
	*ret_level = NULL;
	for (size_t i = levels->count; i > 0; i--) {
		const struct model_level *level = &levels->level[i - 1];
		const char *value = msg_variable_value(level->vars, level->var_count, name);
		if (value == NULL)
			continue;
		*ret_level = level;
		if (levels_overrides_profile(level))
			return value;
		weak = value;
		break;
	}
	const char *value =
		profile == NULL ? NULL : msg_variable_value(profile->vars, profile->n_vars, name);
	if (value != NULL)
		*ret_level = NULL;
	return value != NULL ? value : weak;
}

/* New subnets, pools and hosts of the site file, for either address family. */
#include "ctl/import/site/old_site.h"

#include "proto/base/text.h"

#include <string.h>

void old_node_subnet(struct old_site *site, struct old_scope *subnet)
{
	char *name = import_text(site->im, "net-%s", TEXT_IP(subnet->network));

	for (size_t length = strlen(name); name[length - 1] == ':';)
		name[--length] = '\0';
	subnet->node = import_named(site->im, "subnets",
		import_free_name(
			site->im, "subnets", subnet->name[0] != '\0' ? subnet->name : name));
	yaml_set(site->tree, subnet->node, "cidr", TEXT_CIDR(subnet->network, subnet->prefix));
	for (const struct old_scope *at = subnet->inside; at != NULL; at = at->inside)
		if (at->level == OLD_NETWORK)
			yaml_set(site->tree, subnet->node, "shared_network",
				import_clean_name(site->im, at->name));
	old_place(subnet->node, subnet->at);
}

struct old_scope *old_node_subnet_of(
	struct old_site *site, const struct old_scope *pool, const struct old_range *range)
{
	struct old_scope *subnet = pool->inside;

	if (subnet == NULL || subnet->level != OLD_SUBNET || !old_is_in(subnet, range->first))
		subnet = old_subnet_of(site->old, range->first);
	if (subnet != NULL && subnet->node != NULL && old_is_in(subnet, range->last))
		return subnet;
	import_remark(site->im, IMPORT_LEFT_OUT, pool->at, NULL,
		"range %s-%s is not within one subnet", TEXT_IP(range->first),
		TEXT_IP(range->last));
	return NULL;
}

struct yaml_node *old_node_pool(struct old_site *site, const struct old_scope *subnet,
	struct import_at at, const struct old_range *range)
{
	struct yaml_node *pools = yaml_list(site->tree, subnet->node, "pools");
	struct yaml_node *pool = old_place(yaml_tree_add(site->tree, pools, YAML_MAP), at);

	yaml_set(site->tree, pool, "name",
		import_text(site->im, "%.56s-%zu", yaml_get(subnet->node, "name"), pools->count));
	yaml_set(site->tree, pool, "range",
		import_text(site->im, "%s-%s", TEXT_IP(range->first), TEXT_IP(range->last)));
	return pool;
}

static const char *host_name(struct old_site *site, const struct old_scope *host, const char *first)
{
	char *made;
	size_t used = 0;

	if (host->name[0] != '\0')
		return host->name;
	made = import_text(site->im, "h-%s", first);
	for (const char *at = made; *at != '\0'; at++)
		if (*at != ':')
			made[used++] = *at;
	made[used] = '\0';
	return made;
}

struct yaml_node *old_node_host(
	struct old_site *site, const struct old_scope *host, const char *identity)
{
	const char *name = import_free_name(site->im, "hosts", host_name(site, host, identity));

	if (host->hostname == NULL && host->name[0] != '\0' && strcmp(name, host->name) != 0)
		import_remark(site->im, IMPORT_NOTE, host->at, NULL,
			"this host is called %s here. DNS updates would register that name; rename the "
			"host before you enable them",
			name);
	return old_place(import_named(site->im, "hosts", name), host->at);
}

void old_node_identity(struct old_site *site, struct yaml_node *host, const char *key,
	const char *text, struct import_at at)
{
	const struct yaml_node *other = import_recall(site->im, key, text);

	if (other == NULL)
		import_remember(site->im, key, text, host);
	else if (other != host)
		import_remark(site->im, IMPORT_TODO, at, host,
			"%s also belongs to host %s. If they are the same machine, merge them "
			"into one host with both MAC addresses; otherwise correct one of them",
			text, yaml_get(other, "name"));
	yaml_add(site->tree, host, key, text);
}

/* The cluster reserves one address of a subnet for a host, and leases one address on a link. Returns
 * false if `ip` cannot be reserved beside the host's address `other`. */
static bool check_second_address(
	struct old_site *site, const struct old_scope *host, ipaddr ip, ipaddr other)
{
	const struct old_scope *subnet = old_subnet_of(site->old, ip);
	const struct old_scope *others = old_subnet_of(site->old, other);

	if (subnet == NULL || others == NULL || ip == other)
		return true;
	if (subnet == others) {
		import_remark(site->im, IMPORT_LEFT_OUT, host->at, NULL,
			"%s: a host has one address in a subnet, and this one has %s", TEXT_IP(ip),
			TEXT_IP(other));
		return false;
	}
	if (old_link_of(subnet) == old_link_of(others))
		import_remark(site->im, IMPORT_TODO, host->at, host->node,
			"%s and %s are in one shared network, where the cluster leases only one address "
			"to a machine. Remove the one that it does not need",
			TEXT_IP(other), TEXT_IP(ip));
	else if (ip_is6(ip) && site->old->rules.links_are_implicit)
		import_remark(site->im, IMPORT_TODO, host->at, host->node,
			"if %s and %s are on one link, %s leased both, but the cluster leases only one. "
			"In that case, remove the one that the machine does not need",
			TEXT_IP(other), TEXT_IP(ip), site->old->server);
	return true;
}

void old_node_addresses(struct old_site *site, const struct old_scope *host)
{
	struct old_scope *reserved = import_get(
		site->old->im, "old reserved", yaml_get(host->node, "name"), sizeof *reserved);

	for (const struct old_range *at = host->range; at != NULL; at = at->next) {
		const struct old_range *other = reserved->range;

		while (other != NULL && check_second_address(site, host, at->first, other->first))
			other = other->next;
		if (other != NULL)
			continue;
		old_add_range(site->old, reserved, at->first, at->first);
		old_node_identity(site, host->node, "ip", TEXT_IP(at->first), host->at);
	}
}

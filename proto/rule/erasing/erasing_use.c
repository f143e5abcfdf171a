/* Which erasing profiles one scope names or may inherit. */
#include "proto/rule/erasing/erasing_impl.h"

#include "proto/base/array.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/match.h"
#include "proto/wire/dhcp/dhcp4_menu.h"

#include <string.h>

#define MENU_DEPTH_MAX 8 /* menus may form a cycle */

/* ---- profiles */

static int compare_entries(const void *a, const void *b)
{
	return strcmp(
		((const struct erasing_entry *)a)->name, ((const struct erasing_entry *)b)->name);
}

/* `entries` are in the order of names. NULL: none has this one. */
static const struct erasing_entry *find_entry(
	const struct erasing_entry *entries, size_t count, const char *name)
{
	const struct erasing_entry wanted = {.name = name};

	return count > 0 ? bsearch(&wanted, entries, count, sizeof wanted, compare_entries) : NULL;
}

/* The profile that a menu boots if no key is pressed; NULL if there is none. */
static const Pxe__Profile *default_item(
	const struct erasing_entry *all, size_t count, const Pxe__PxeMenu *menu)
{
	if (menu->n_items == 0 || (menu->n_items > 1 && menu->timeout_s >= DHCP4_MENU_FOR_EVER))
		return NULL;

	const struct erasing_entry *item = find_entry(all, count, menu->items[0]->profile);

	return item != NULL ? item->profile : NULL;
}

static struct erasing_view erasing_view_of_all(const Pxe__ObjectList *config)
{
	struct erasing_view view = {.config = config};

	for (size_t i = 0; i < config->n_profiles; i++)
		ARRAY_PUSH(view.entry, view.entry_count,
			(struct erasing_entry){config->profiles[i]->name, config->profiles[i]});
	ARRAY_SORT(view.entry, view.entry_count, compare_entries);
	return view;
}

struct erasing_view erasing_view_of(const Pxe__ObjectList *config, const struct erasing_rest *rest)
{
	const struct erasing_view whole = erasing_view_of_all(config);
	struct erasing_view view = {.config = config};
	struct erasing_entry *all = whole.entry;
	const size_t count = whole.entry_count;

	for (size_t i = 0; i < count; i++) {
		const Pxe__Profile *profile = all[i].profile;

		for (unsigned depth = 0; depth < MENU_DEPTH_MAX && profile != NULL; depth++) {
			if ((rest == NULL || rest->may_erase(rest->ctx, profile->name)) &&
				erases_of(profile, NULL).erases == ERASES(YES)) {
				ARRAY_PUSH(view.entry, view.entry_count,
					(struct erasing_entry){all[i].name, profile});
				break;
			}
			profile = profile->menu != NULL ? default_item(all, count, profile->menu)
							: NULL;
		}
	}
	free(all);
	return view;
}

/* ---- what a scope names */

struct boots {
	const char *profile;
	Pxe__ArchProfile *const *by_arch;
	size_t arch_count;
	bool is_ignored;
};

static const void *as(const ProtobufCMessage *scope, const ProtobufCMessageDescriptor *type)
{
	return scope->descriptor == type ? scope : NULL;
}

static struct boots boots_of(const ProtobufCMessage *scope)
{
	const Pxe__Host *host = as(scope, &pxe__host__descriptor);
	const Pxe__Group *group = as(scope, &pxe__group__descriptor);
	const Pxe__Subnet *subnet = as(scope, &pxe__subnet__descriptor);
	const Pxe__Settings *settings = (const void *)scope;

	if (host != NULL)
		return (struct boots){
			host->profile, host->profiles, host->n_profiles, host->ignore};
	if (group != NULL)
		return (struct boots){
			group->profile, group->profiles, group->n_profiles, group->ignore};
	if (subnet != NULL)
		return (struct boots){subnet->profile, subnet->profiles, subnet->n_profiles, false};
	return (struct boots){settings->profile, settings->profiles, settings->n_profiles, false};
}

/* Do wider scopes have no effect on what its machines boot? */
static bool overrides(const ProtobufCMessage *scope)
{
	const struct boots boots = boots_of(scope);

	return boots.is_ignored || boots.profile[0] != '\0';
}

static void add_named(const struct erasing_view *view, const ProtobufCMessage *scope,
	const ProtobufCMessage *owner, struct erasing_uses *uses)
{
	const struct boots boots = boots_of(scope);

	for (size_t i = 0; i <= boots.arch_count && !boots.is_ignored; i++) {
		const struct erasing_entry *entry = find_entry(view->entry, view->entry_count,
			i == 0 ? boots.profile : boots.by_arch[i - 1]->profile);

		if (entry != NULL)
			ARRAY_PUSH(uses->use, uses->count,
				(struct erasing_use){
					entry, i == 0 ? "" : boots.by_arch[i - 1]->arch, owner});
	}
}

void erasing_add_own(
	const struct erasing_view *view, const ProtobufCMessage *scope, struct erasing_uses *uses)
{
	add_named(view, scope, NULL, uses);
}

/* ---- what it inherits */

enum applies { APPLIES_NEVER, APPLIES_MAYBE, APPLIES_ALWAYS };

/* Groups apply in this order, and later ones override earlier ones. */
static bool is_earlier(const Pxe__Group *a, const Pxe__Group *b)
{
	return a->order != b->order ? a->order < b->order : strcmp(a->name, b->name) < 0;
}

/* Only the MAC addresses, and whether the machine is declared, are certain before it boots. */
static enum applies match_applies(const Pxe__Match *match, const Pxe__Host *host, bool is_known)
{
	Pxe__Match certain = PXE__MATCH__INIT;
	Pxe__ClientInfo client = PXE__CLIENT_INFO__INIT;
	const size_t tries = host->n_mac > 0 ? host->n_mac : 1;
	size_t matches = 0;

	certain.known = match->known;
	certain.mac = match->mac;
	certain.n_mac = host->n_mac > 0 ? match->n_mac : 0;
	for (size_t i = 0; i < tries; i++) {
		if (host->n_mac > 0)
			client.mac = host->mac[i];
		matches += match_holds(&certain, NULL, &client, NULL, is_known);
	}
	if (matches == 0)
		return APPLIES_NEVER;
	return matches == tries && pxe__match__get_packed_size(&certain) ==
					   pxe__match__get_packed_size(match)
		       ? APPLIES_ALWAYS
		       : APPLIES_MAYBE;
}

static enum applies group_applies(
	const Pxe__Group *group, const ProtobufCMessage *scope, bool is_removed)
{
	const Pxe__Host *host = as(scope, &pxe__host__descriptor);
	const Pxe__Group *narrower = as(scope, &pxe__group__descriptor);

	if (host == NULL)
		return narrower != NULL && is_earlier(group, narrower) &&
				       strcmp(group->name, narrower->name) != 0
			       ? APPLIES_MAYBE
			       : APPLIES_NEVER;
	if (!is_removed && msg_host_names_group(host, group->name))
		return APPLIES_ALWAYS;
	return group->match != NULL ? match_applies(group->match, host, !is_removed)
				    : APPLIES_NEVER;
}

/* Returns true if a group certainly overrides the subnets and the cluster. */
static bool inherit_from_groups(const struct erasing_view *view, const ProtobufCMessage *scope,
	bool is_removed, struct erasing_uses *uses)
{
	const Pxe__ObjectList *config = view->config;
	const Pxe__Group *last = NULL;

	for (size_t i = 0; i < config->n_groups; i++) {
		const Pxe__Group *group = config->groups[i];
		if (overrides(&group->base) && (last == NULL || is_earlier(last, group)) &&
			group_applies(group, scope, is_removed) == APPLIES_ALWAYS)
			last = group;
	}
	for (size_t i = 0; i < config->n_groups; i++) {
		const Pxe__Group *group = config->groups[i];
		if ((last == NULL || !is_earlier(group, last)) &&
			group_applies(group, scope, is_removed) != APPLIES_NEVER)
			add_named(view, &group->base, &group->base, uses);
	}
	return last != NULL;
}

static bool has_reservation(const Pxe__Host *host, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i <= host->n_more_ip; i++) {
		ipaddr ip = msg_ip_get(i == 0 ? host->ip : host->more_ip[i - 1]);
		if (ip != 0 && ip_in(ip, msg_ip_get(subnet->network_ip), subnet->prefix_len))
			return true;
	}
	return false;
}

/* A host boots in the subnets of its reservations; without one, in any. Returns true if all of these
 * override the cluster. */
static bool inherit_from_subnets(
	const struct erasing_view *view, const ProtobufCMessage *scope, struct erasing_uses *uses)
{
	const Pxe__Host *host = as(scope, &pxe__host__descriptor);
	size_t possible = 0, overriding = 0;

	for (size_t i = 0; i < view->config->n_subnets; i++) {
		const Pxe__Subnet *subnet = view->config->subnets[i];
		if (host != NULL && host->ip.len > 0 && !has_reservation(host, subnet))
			continue;
		add_named(view, &subnet->base, &subnet->base, uses);
		possible++;
		overriding += overrides(&subnet->base);
	}
	return possible > 0 && overriding == possible;
}

void erasing_add_inherited(const struct erasing_view *view, const ProtobufCMessage *scope,
	bool is_removed, struct erasing_uses *uses)
{
	const Pxe__Settings *settings = view->config->settings;

	if (scope->descriptor == &pxe__settings__descriptor || (!is_removed && overrides(scope)))
		return;
	if (scope->descriptor != &pxe__subnet__descriptor &&
		(inherit_from_groups(view, scope, is_removed, uses) ||
			inherit_from_subnets(view, scope, uses)))
		return;
	if (settings != NULL)
		add_named(view, &settings->base, &settings->base, uses);
}

/* ---- locks */

bool erasing_has_lock(const ProtobufCMessage *scope)
{
	if (scope != NULL && scope->descriptor == &pxe__group__descriptor)
		return ((const Pxe__Group *)(const void *)scope)->locked;
	return scope != NULL && scope->descriptor == &pxe__host__descriptor &&
	       ((const Pxe__Host *)(const void *)scope)->locked;
}

bool erasing_is_locked(const Pxe__ObjectList *config, const ProtobufCMessage *scope)
{
	const Pxe__Host *host = (const void *)scope;

	if (erasing_has_lock(scope))
		return true;
	if (scope == NULL || scope->descriptor != &pxe__host__descriptor)
		return false;
	for (size_t g = 0; host->n_groups > 0 && g < config->n_groups; g++)
		for (size_t i = 0; config->groups[g]->locked && i < host->n_groups; i++)
			if (strcmp(host->groups[i], config->groups[g]->name) == 0)
				return true;
	return false;
}

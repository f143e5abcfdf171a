/* What the kinds of a client load, as profiles and the `boot` key of an object.
 *
 * A profile has one file for iPXE, one next server and one server name, so architectures share a
 * profile if they agree in these. The default profile serves clients without PXE. */
#include "ctl/import/site/old_site.h"

#include "ctl/import/common/import_boot.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>

#define NO_PROFILE "none"

/* What the architectures of one profile have in common. */
struct shared {
	const char *menu, *server, *name;
	const char *ipxe; /* the file for iPXE; NULL: the same as for the firmware */
	bool has_first;   /* the firmware gets a file */
};

struct plan {
	struct old_site *site;
	const struct old_loads *loads;
	struct shared shared[OLD_ARCHS_MAX];
	size_t leader[OLD_ARCHS_MAX]; /* the first architecture of the same profile */
	size_t usual;                 /* the leader of the default profile */
};

/* ---- remarks */

static void remark(struct old_site *site, enum import_remark_kind kind,
	const struct old_value *value, const char *text)
{
	if (value != NULL && import_is_first(site->im, value->at, text))
		import_remark(site->im, kind, value->at, site->old->global->node, "%s", text);
}

static bool is_address(const char *server)
{
	uint32_t ip;

	return server != NULL && text_ip4_parse(server, &ip) == 0;
}

static void remark_server(struct old_site *site, const struct old_load *load)
{
	const struct old_value *value = load->server_value;
	enum import_remark_kind kind = site->old->is_server_known ? IMPORT_NOTE : IMPORT_TODO;
	bool is_loaded = load->file != NULL && !import_boot_is_url(load->file);

	if (value == NULL)
		return;
	const char *server = value->key == OLD_OPTION ? (const char *)value->data : value->text;
	if (load->server != NULL && !is_address(server))
		remark(site, IMPORT_TODO, value,
			import_text(site->im,
				"next-server %s is a name, so clients load from the cluster instead. "
				"To keep that server, set next_server: to its address in the profile",
				server));
	else if (is_loaded && load->server != NULL)
		remark(site, kind, value,
			import_text(site->im,
				"next-server %s is kept, so that TFTP server must keep running. To "
				"serve its files from the cluster, import with --tftp-server %s",
				server, server));
	else if (is_loaded && strcmp(server, "0.0.0.0") != 0)
		remark(site, kind, value,
			import_text(site->im,
				"next-server %s is replaced by the cluster, which serves its files "
				"from the image. To keep that server, import with --tftp-server none",
				server));
}

/* The importer cannot read a script on a web server. The script probably uses ${next-server} for
 * that web server if both were one host, or if iPXE had a next server of its own. */
static void remark_web_script(struct old_site *site, const struct old_stages *stages)
{
	const struct old_load *ipxe = &stages->ipxe;
	const char *next = stages->first.file != NULL ? stages->first.server : ipxe->server;

	if (ipxe->file == NULL || import_boot_is_tftp(ipxe->file) ||
		(next != NULL && old_is_same_text(next, ipxe->server)))
		return;
	const char *host = old_load_server_of(site->old, ipxe->value);
	bool is_likely = ipxe->server != NULL || strcmp(host, OLD_NEXT_SERVER) == 0 ||
			 old_load_is_replaced(site->old, host);

	remark(site, is_likely && !site->old->replaces_ipxe ? IMPORT_TODO : IMPORT_NOTE,
		ipxe->value,
		import_text(site->im,
			"iPXE's " OLD_NEXT_SERVER " is now %s. If %.150s uses it to reach a "
			"web server, write that server's address instead",
			next != NULL ? next : "the cluster", ipxe->file));
}

static void remark_stages(struct old_site *site, const struct old_stages *stages, uint16_t arch)
{
	const struct old_load *first = &stages->first, *ipxe = &stages->ipxe;

	if (stages->chains) {
		remark(site, IMPORT_NOTE, first->value,
			import_text(site->im,
				"clients get the cluster's iPXE instead of %s. To keep that file and "
				"the others of its TFTP server, import with --tftp-root DIR",
				first->file));
	} else {
		remark_server(site, first);
		remark_web_script(site, stages);
	}
	remark_server(site, ipxe);
	if (!old_kind_has_ipxe(arch))
		return;
	if (!old_is_same_text(first->menu, ipxe->menu))
		remark(site, IMPORT_TODO, first->menu != NULL ? first->value : ipxe->value,
			"this menu was for either the firmware or iPXE; here both get what the "
			"firmware got. For iPXE, add a group with match: user_class: [iPXE]");
	else if (first->file != NULL && ipxe->file == NULL)
		remark(site, IMPORT_TODO, first->value,
			import_text(site->im,
				"clients that already run iPXE got no file; here they get the profile "
				"of %s. Unless that file has a script built in, set ipxe: under nbp:",
				first->file));
	else if (first->server != NULL && first->file != NULL && ipxe->server == NULL &&
		 !import_boot_is_url(ipxe->file))
		remark(site, IMPORT_TODO, ipxe->value,
			import_text(site->im,
				"iPXE loaded %s from a different server than the firmware did; "
				"here both use %s. Set ipxe: under nbp: to a URL",
				ipxe->file, first->server));
}

/* ---- which architectures share a profile */

static struct shared shared_of(struct old_site *site, const struct old_stages *stages)
{
	const struct old_load *first = &stages->first, *ipxe = &stages->ipxe;
	const struct old_load *main = first->file == NULL && ipxe->file != NULL ? ipxe : first;
	struct shared shared = {.server = is_address(main->server) ? main->server : NULL,
		.name = first->name != NULL ? first->name : ipxe->name,
		.ipxe = ipxe->file,
		.has_first = first->file != NULL};

	if (first->menu != NULL || (first->file == NULL && ipxe->menu != NULL))
		return (struct shared){.menu = first->menu != NULL ? first->menu : ipxe->menu};
	if (ipxe->file == NULL)
		return shared;
	if (!import_boot_is_url(ipxe->file) && is_address(ipxe->server) &&
		!old_is_same_text(ipxe->server, shared.server))
		shared.ipxe = import_text(site->im, "tftp://%s/%s", ipxe->server, ipxe->file);
	/* The cluster sends iPXE the firmware's file, unless that is named like an iPXE. */
	else if (old_is_same_text(ipxe->file, first->file) && !import_boot_is_ipxe(ipxe->file) &&
		 strcasestr(ipxe->file, "ipxe") == NULL)
		shared.ipxe = NULL;
	return shared;
}

static bool has_same_servers(const struct shared *one, const struct shared *other)
{
	return old_is_same_text(one->server, other->server) &&
	       old_is_same_text(one->name, other->name);
}

static bool can_join(const struct plan *plan, size_t index, size_t leader)
{
	const struct shared *one = &plan->shared[index], *other = &plan->shared[leader];
	bool is_http = dhcp4_arch_is_http(plan->site->old->arch[index]);

	/* What iPXE gets does not concern HTTP Boot firmware that has a file of its own. */
	return has_same_servers(one, other) && old_is_same_text(one->menu, other->menu) &&
	       one->has_first == other->has_first &&
	       (old_is_same_text(one->ipxe, other->ipxe) ||
		       (is_http && !plan->loads->of[index].chains));
}

static bool is_pxe(const struct plan *plan, size_t index)
{
	uint16_t arch = plan->site->old->arch[index];

	/* Architecture 9 has the name of 7, and so its profile. */
	return plan->loads->of[index].applies && old_kind_is_pxe(arch) &&
	       arch != DHCP4_ARCH_UEFI_EBC;
}

static bool has_chain(const struct plan *plan, size_t leader)
{
	for (size_t i = 0; i < plan->site->old->arch_count; i++)
		if (plan->leader[i] == leader && plan->loads->of[i].chains)
			return true;
	return false;
}

/* The profile with the most architectures among those that can serve clients without PXE. */
static size_t find_usual(const struct plan *plan)
{
	const struct old_stages *plain = &plan->loads->of[0];
	size_t count = plan->site->old->arch_count, best = 0, best_size = 0;

	for (size_t leader = 1; leader < count; leader++) {
		const struct shared *shared = &plan->shared[leader];
		size_t size = 0;

		for (size_t i = leader; i < count; i++)
			size += is_pxe(plan, i) && plan->leader[i] == leader;
		if (size > best_size &&
			(!plain->applies || (has_same_servers(shared, &plan->shared[0]) &&
						    (plain->first.file == NULL ||
							    (shared->has_first &&
								    !has_chain(plan, leader)))))) {
			best = leader;
			best_size = size;
		}
	}
	return best;
}

static void find_leaders(struct plan *plan)
{
	const struct old *old = plan->site->old;

	for (size_t i = 0; i < old->arch_count; i++) {
		size_t leader = 1, base = old_kind_index(old, old_kind_base(old->arch[i]));

		plan->shared[i] = shared_of(plan->site, &plan->loads->of[i]);
		while (leader < i && !(is_pxe(plan, leader) && can_join(plan, i, leader)))
			leader++;
		if (base < i && is_pxe(plan, base) && can_join(plan, i, plan->leader[base]))
			leader = plan->leader[base];
		plan->leader[i] = is_pxe(plan, i) ? leader : i;
	}
	plan->usual = plan->leader[0] = find_usual(plan);
	for (size_t i = 1; i < old->arch_count; i++)
		if (!old_kind_is_pxe(old->arch[i]) &&
			old_stages_are_equal(&plan->loads->of[i], &plan->loads->of[0]))
			plan->leader[i] = plan->usual;
}

/* ---- a profile */

/* As the profile names it; a file of the replaced server brings the image. */
static const char *path_of(struct old_site *site, struct yaml_node *profile, const char *file,
	const struct old_value *value)
{
	if (import_boot_is_url(file) || yaml_child(profile, "next_server") != NULL)
		return file;
	yaml_set(site->tree, profile, "image", IMPORT_BOOT_IMAGE);
	return import_boot_take_file(site->im, value->at, site->old->tftp_root, file);
}

static void set_file(struct old_site *site, struct yaml_node *profile, const char *key,
	const char *file, const struct old_value *value)
{
	const char *path = path_of(site, profile, file, value);

	yaml_set(site->tree, yaml_map(site->tree, profile, "nbp"), key, path);
}

/* For the cluster's iPXE. The site's script may use ${next-server}, which would now be the cluster. */
static void set_script(struct old_site *site, struct yaml_node *profile, const char *url,
	const struct old_load *load)
{
	const char *server = old_load_text(load->server_value), *setting = "";

	if (is_address(server) && strcmp(server, "0.0.0.0") != 0)
		setting = import_text(site->im, "set next-server %s\n", server);
	yaml_set(site->tree, profile, "script",
		import_text(site->im, "#!ipxe\n%schain %s\n", setting, url));
}

static void set_files(const struct plan *plan, size_t leader, struct yaml_node *profile)
{
	const struct old *old = plan->site->old;
	const struct old_load *any = &plan->loads->of[leader == plan->usual ? 0 : leader].first;
	bool has_any = any->file != NULL && (leader == plan->usual || !is_pxe(plan, leader));

	if (has_any)
		set_file(plan->site, profile, "any", any->file, any->value);
	for (size_t i = 1; i < old->arch_count; i++) {
		const struct old_stages *stages = &plan->loads->of[i];
		size_t base = old_kind_index(old, old_kind_base(old->arch[i]));
		const char *implied = has_any ? any->file : NULL;

		if (base != i && is_pxe(plan, base) && plan->leader[base] == leader &&
			!plan->loads->of[base].chains)
			implied = plan->loads->of[base].first.file;
		if (is_pxe(plan, i) && plan->leader[i] == leader && !stages->chains &&
			stages->first.file != NULL &&
			!old_is_same_text(stages->first.file, implied))
			set_file(plan->site, profile, dhcp4_arch_name(old->arch[i]),
				stages->first.file, stages->first.value);
	}
}

/* All that the profile says, to recognise an equal one. */
static const char *text_of(struct import *im, const struct yaml_node *profile)
{
	const struct yaml_node *nbp = yaml_child(profile, "nbp");
	const char *text = "";

	for (const struct yaml_node *at = profile->first; at != NULL; at = at->next)
		if (at != nbp)
			text = import_text(im, "%s%s=%s\n", text, at->key->text, at->text);
	for (const struct yaml_node *at = nbp != NULL ? nbp->first : NULL; at != NULL;
		at = at->next)
		text = import_text(im, "%s%s=%s\n", text, at->key->text, at->text);
	return text;
}

static const char *add_profile(struct old_site *site, const struct yaml_node *draft,
	const char *called, const struct old_value *value)
{
	const char *text = text_of(site->im, draft);
	struct yaml_node *profile = import_recall(site->im, "old profile", text);

	if (profile == NULL) {
		profile = import_named(site->im, "profiles",
			import_free_name(site->im, "profiles", import_boot_name(site->im, called)));
		yaml_inherit(site->tree, profile, draft);
		if (value != NULL)
			old_place(profile, value->at);
		import_remember(site->im, "old profile", text, profile);
	}
	return yaml_get(profile, "name");
}

static const char *profile_of(const struct plan *plan, size_t leader)
{
	struct old_site *site = plan->site;
	const struct shared *shared = &plan->shared[leader];
	const struct old_stages *stages = &plan->loads->of[leader];
	const struct old_load *main = shared->ipxe != NULL ? &stages->ipxe : &stages->first;
	struct yaml_node *draft = yaml_tree_add(site->tree, NULL, YAML_MAP);

	if (shared->menu != NULL)
		return shared->menu;
	if (shared->server != NULL)
		yaml_set(site->tree, draft, "next_server", shared->server);
	if (shared->name != NULL)
		yaml_set(site->tree, draft, "server_name", shared->name);
	set_files(plan, leader, draft);
	if (has_chain(plan, leader))
		set_script(site, draft, shared->ipxe, &stages->ipxe);
	else if (shared->ipxe != NULL)
		set_file(site, draft, "ipxe", shared->ipxe, stages->ipxe.value);
	if (draft->first == NULL)
		return NO_PROFILE;
	return add_profile(site, draft,
		main->file != NULL       ? main->file
		: shared->server != NULL ? shared->server
					 : shared->name,
		main->value != NULL ? main->value : main->server_value);
}

/* ---- the key */

static void remark_all(struct old_site *site, const struct old_loads *loads)
{
	const struct old *old = site->old;
	const struct old_stages *x64 = &loads->of[old_kind_index(old, DHCP4_ARCH_UEFI_X64)];

	for (size_t i = 0; i < old->arch_count; i++) {
		const struct old_stages *stages = &loads->of[i];

		if (old->arch[i] != DHCP4_ARCH_UEFI_EBC)
			remark_stages(site, stages, old->arch[i]);
		else if (!old_stages_are_equal(stages, x64))
			remark(site, IMPORT_TODO, stages->first.value,
				"this was for architecture 9 but not 7; here both are uefi-x64 and "
				"get what 7 got. To keep them apart, add a group with match: arch: [9]");
	}
}

void old_profile_set(struct old_site *site, struct yaml_node *object, const struct old_loads *loads)
{
	struct plan plan = {.site = site, .loads = loads};
	const struct old *old = site->old;
	const char *name[OLD_ARCHS_MAX] = {NULL};
	struct yaml_node *map = yaml_tree_add(site->tree, NULL, YAML_MAP);

	remark_all(site, loads);
	find_leaders(&plan);
	const char *usual = name[plan.usual] = profile_of(&plan, plan.usual);
	if (object != old->global->node || strcmp(usual, NO_PROFILE) != 0)
		yaml_set(site->tree, map, "default", usual);
	for (size_t i = 1; i < old->arch_count; i++) {
		size_t leader = plan.leader[i];
		const char *base = dhcp4_arch_name(old_kind_base(old->arch[i]));
		const char *implied = yaml_child(map, base) != NULL ? yaml_get(map, base) : usual;

		if (!loads->of[i].applies || old->arch[i] == DHCP4_ARCH_UEFI_EBC)
			continue;
		if (name[leader] == NULL)
			name[leader] = profile_of(&plan, leader);
		if (strcmp(name[leader], implied) != 0)
			yaml_set(site->tree, map, dhcp4_arch_name(old->arch[i]), name[leader]);
	}
	if (yaml_child(object, "boot") != NULL)
		yaml_drop(yaml_child(object, "boot"));
	if (map->first != NULL && map->first == map->last && yaml_child(map, "default") != NULL)
		yaml_set(site->tree, object, "boot", usual);
	else if (map->first != NULL)
		yaml_inherit(site->tree, yaml_map(site->tree, object, "boot"), map);
}

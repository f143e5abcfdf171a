/* Kea's built-in classes, and the classes that a subnet, pool or option is restricted to. */
#include "ctl/import/kea/import_kea.h"

#include "ctl/import/source/import_expression.h"

#include <string.h>

#define VENDOR_CLASS "VENDOR_CLASS_" /* followed by the value of option 60 */

bool kea_is_vendor_class(const char *name)
{
	return strncmp(name, VENDOR_CLASS, strlen(VENDOR_CLASS)) == 0;
}

void kea_need_class(struct kea *kea, const char *name)
{
	if (!kea_is_vendor_class(name) || old_class(kea->old, name) != NULL)
		return;
	const char *vendor = name + strlen(VENDOR_CLASS);

	old_scope(kea->old, OLD_CLASS, name, (struct import_at){.line = 0}, NULL)->when =
		old_is(kea->old, (struct old_field){60, 0}, 0, vendor, strlen(vendor), false);
}

/* The hook assigns each client to the primary server or, with load balancing, to the secondary one. */
static void add_peer_class(struct kea *kea, struct yaml_node *peer, bool is_balanced)
{
	const char *name = import_json_text(peer, "name"), *role = import_json_text(peer, "role");

	if (name == NULL || role == NULL || !import_is_among(kea->im, role, " primary secondary "))
		return;
	name = import_text(kea->im, "HA_%s", name);
	old_scope(kea->old, OLD_CLASS, name, import_json_at(peer), NULL)->when =
		old_everybody(kea->old);
	if (!is_balanced)
		return;
	import_remember(kea->im, "kea share", name, peer);
	import_remark(kea->im, IMPORT_NOTE, import_json_at(peer), NULL,
		"the class %s had half of the clients; its pools are now for all clients", name);
}

void kea_ha_classes(struct kea *kea, struct yaml_node *hook)
{
	struct yaml_node *parameters = import_json_take(hook, "parameters");

	if (parameters == NULL)
		return;
	for (struct yaml_node *at = import_json_first(parameters, "high-availability"); at != NULL;
		at = at->next) {
		const char *mode = import_json_text(at, "mode");

		for (struct yaml_node *peer = import_json_first(at, "peers"); peer != NULL;
			peer = peer->next)
			add_peer_class(
				kea, peer, mode != NULL && strcmp(mode, "load-balancing") == 0);
	}
}

static struct old_cond *member_of(struct kea *kea, const char *name)
{
	kea_need_class(kea, name);
	return import_member(kea->old, name);
}

struct old_cond *kea_guard(struct kea *kea, struct yaml_node *map)
{
	const char *name = import_json_text(map, "client-class");
	struct old_cond *guard = NULL;

	if (name != NULL && name[0] != '\0')
		return member_of(kea, name);
	for (struct yaml_node *at = import_json_first(map, "client-classes"); at != NULL;
		at = at->next) {
		at->mark = true;
		if (!at->quoted)
			continue;
		struct old_cond *member = member_of(kea, at->text);
		if (member == NULL)
			return NULL;
		old_also(kea->old, &guard, member);
	}
	return guard;
}

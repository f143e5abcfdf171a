/* Kea's built-in classes, and the classes that a subnet, pool or option is restricted to. */
#include "ctl/import/kea/import_kea.h"

#include "ctl/import/source/import_expression.h"

#include <string.h>

#define VENDOR_CLASS "VENDOR_CLASS_" /* followed by the value of option 60 */

bool kea_is_vendor_class(const char *name)
{
	return strncmp(name, VENDOR_CLASS, strlen(VENDOR_CLASS)) == 0;
}

/* Some classes are there without being declared: what a machine says in option 60, and the servers
 * that share the machines, of which each answers all when it is alone. */
void kea_need_class(struct kea *kea, const char *name)
{
	const struct import_at nowhere = {.line = 0};
	const char *vendor = name + strlen(VENDOR_CLASS);
	bool is_vendor = kea_is_vendor_class(name);

	if ((!is_vendor && strncmp(name, "HA_", 3) != 0) || old_class(kea->old, name) != NULL)
		return;
	old_scope(kea->old, OLD_CLASS, name, nowhere, NULL)->when =
		is_vendor ? old_is(kea->old, (struct old_field){60, 0}, 0, vendor, strlen(vendor),
				    false)
			  : old_everybody(kea->old);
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

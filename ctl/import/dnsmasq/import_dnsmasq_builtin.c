/* The tags that dnsmasq sets itself.
 *
 * A request has the name of the interface on which it arrived. The configuration does not have the
 * addresses of interfaces, so a subnet's interface is known only if there is just one, or if the ranges of
 * the subnet name it or exclude all others. The tag then stands for these subnets. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include <fnmatch.h>
#include <net/if.h>
#include <string.h>

bool dnsmasq_is_interface(const struct dnsmasq *dn, const char *name)
{
	const struct old_names *at = dn->interfaces;

	while (at != NULL && strcmp(at->name, name) != 0)
		at = at->next;
	return at != NULL && strchr(name, '*') == NULL;
}

static const char *key_of(
	const struct dnsmasq *dn, const struct old_scope *subnet, const char *name)
{
	return import_text(dn->im, "%u %s", subnet->order, name);
}

static bool is_excluded(const struct dnsmasq *dn, const struct old_scope *subnet, const char *name)
{
	return import_recall(dn->im, "dnsmasq excluded", key_of(dn, subnet, name)) != NULL;
}

/* Returns NULL if it is not known. A listen-address may add an interface that no line names. */
static const char *interface_of(const struct dnsmasq *dn, const struct old_scope *subnet)
{
	const char *last = NULL;
	size_t count = 0;

	for (const struct old_names *at = dn->interfaces; at != NULL && count < 2; at = at->next)
		if (!is_excluded(dn, subnet, at->name)) {
			last = at->name;
			count++;
		}
	if (count == 1 && (dn->own_count == 0 || dn->old->first[OLD_SUBNET]->next == NULL))
		return last;
	return import_recall(dn->im, "dnsmasq interface", key_of(dn, subnet, ""));
}

static bool is_on(const struct dnsmasq *dn, const struct old_scope *subnet, const char *name)
{
	const char *interface = interface_of(dn, subnet);

	return interface != NULL && strcmp(interface, name) == 0;
}

/* Returns false if the subnet may be on that interface. */
static bool is_off(const struct dnsmasq *dn, const struct old_scope *subnet, const char *name)
{
	const char *interface = interface_of(dn, subnet);

	return interface != NULL ? strcmp(interface, name) != 0 : is_excluded(dn, subnet, name);
}

void dnsmasq_set_interface(
	struct dnsmasq *dn, struct old_scope *subnet, struct import_at at, const char *name)
{
	const char *other = interface_of(dn, subnet);

	if (is_off(dn, subnet, name))
		import_remark(dn->im, IMPORT_LEFT_OUT, at, NULL,
			"this subnet has ranges for the interfaces %s and %s. The cluster does not "
			"distinguish its clients by interface",
			other != NULL ? other : import_text(dn->im, "!%s", name), name);
	import_remember(
		dn->im, "dnsmasq interface", key_of(dn, subnet, ""), (char *)(uintptr_t)name);
}

bool dnsmasq_exclude_interface(
	struct dnsmasq *dn, struct old_scope *subnet, struct import_at at, const char *name)
{
	if (is_on(dn, subnet, name)) {
		import_remark(dn->im, IMPORT_LEFT_OUT, at, NULL,
			"this range excludes the interface %s, on which the requests of its subnet arrive",
			name);
		return false;
	}
	import_remark(dn->im, IMPORT_NOTE, at, NULL,
		"this range was not used on %s; remove its pool if the subnet is on that interface",
		name);
	import_remember(dn->im, "dnsmasq excluded", key_of(dn, subnet, name), subnet);
	return true;
}

struct old_cond *dnsmasq_interface_cond(struct dnsmasq *dn, const char *name, bool is_other)
{
	const struct old_scope *first = dn->old->first[OLD_SUBNET];
	struct old_cond *cond = NULL;
	bool is_complete = true, has_subnet = false;

	for (const struct old_scope *at = first; at != NULL; at = at->next) {
		has_subnet |= is_on(dn, at, name);
		is_complete &= is_on(dn, at, name) || is_off(dn, at, name);
	}
	/* If a range names the interface, a subnet whose ranges do not is most likely on another one. */
	for (const struct old_scope *at = first; at != NULL; at = at->next)
		if (is_on(dn, at, name) ? !is_other
					: is_other && (has_subnet || is_off(dn, at, name)))
			old_also(dn->old, &cond, old_inside(dn->old, at));
	if (is_complete)
		return cond != NULL ? cond : old_not(dn->old, NULL);
	const char *rest = import_text(dn->im, "%s-%s", is_other ? "not-on" : "on", name);

	old_mark_implicit(dn->old, rest,
		import_text(dn->im,
			"the tag '%s' is the name of an interface, whose subnets are not known. Add "
			"tag:INTERFACE to each dhcp-range, and import again",
			name));
	old_also(dn->old, &cond, old_in_class(dn->old, rest));
	return cond;
}

static void report_unserved(struct dnsmasq *dn, const struct dnsmasq_line *line, const char *name)
{
	const struct old_scope *first = dn->old->first[OLD_SUBNET];
	bool is_certain = false, is_possible = false;

	for (const struct old_scope *at = first; at != NULL; at = at->next) {
		is_certain |= is_on(dn, at, name);
		is_possible |= !is_off(dn, at, name) && first->next != NULL;
	}
	if (is_certain)
		dnsmasq_left_out(dn, line,
			"dnsmasq gave no leases on %s, but a range is for that interface. Remove the range, and import again",
			name);
	else if (is_possible)
		dnsmasq_note(dn, line,
			"dnsmasq gave no leases on %s; remove the pool of that network, if there is one",
			name);
}

void dnsmasq_on_unserved(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	for (size_t i = 0; i < line->count; i++)
		if (strcmp(line->words[i], "lo") != 0)
			report_unserved(dn, line, line->words[i]);
}

static bool may_be_interface(const struct dnsmasq *dn, const char *tag)
{
	const struct old_names *at = dn->interfaces;

	while (at != NULL && fnmatch(at->name, tag, 0) != 0)
		at = at->next;
	return strlen(tag) < IF_NAMESIZE &&
	       (at != NULL || dn->interfaces == NULL || dn->own_count > 0);
}

void dnsmasq_check_builtin(struct dnsmasq *dn, const char *tag)
{
	const char *why = NULL;

	if (strcmp(tag, "known-othernet") == 0)
		why = "dnsmasq set it for hosts whose address is in another subnet. The cluster has no equivalent";
	else if (strcmp(tag, "cpewan-id") == 0)
		why = "dnsmasq set it for TR-069 devices, by their option 125. A group cannot match that";
	else if (strchr(tag, '*') != NULL)
		why = "the importer does not expand patterns. Write a tag-if for each tag, and import again";
	else if (may_be_interface(dn, tag) && !import_is_among(dn->im, tag, " bootp dhcpv6 "))
		why = "it may be the name of an interface. If it is, name each of dnsmasq's interfaces in an interface= line, and import again";
	if (why != NULL)
		old_mark_implicit(dn->old, tag,
			import_text(dn->im, "no line sets the tag '%s': %s", tag, why));
}

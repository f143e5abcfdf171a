/* The old server's DHCPv6 answers as options of a subnet, pool or host. */
#include "ctl/import/site/old_site.h"

#include "proto/base/text.h"

#include <string.h>

void old_ip6_ask(
	const struct old_site *site, const struct old_scope *subnet, struct old_answer *ret_answer)
{
	const struct old_asker asker = {
		.subnet = subnet, .pool = subnet->derived, .is_no_host = true};

	old_ask(site->old, &asker, ret_answer);
}

static void report(struct old_site *site, struct yaml_node *object, const struct old_value *value,
	const char *outcome)
{
	if (old_put_is_unreported(site, value))
		import_remark(site->im, IMPORT_TODO, value->at, object, "%s: %s %s",
			old_put_name(site, value), yaml_get(object, "name"), outcome);
}

/* The servers of option 31 or 56 as a subnet's `ntp`, which the cluster sends in both. */
static void put_ntp(struct old_site *site, struct yaml_node *subnet, const struct old_value *value)
{
	size_t head = value->option.code == 56 ? 4 : 0, at = 0;
	struct yaml_node *before = yaml_child(subnet, "ntp");
	size_t count = before != NULL ? before->count : 0;

	for (; at + head + 16 <= value->size &&
		(head == 0 || memcmp(value->data + at, "\0\1\0\20", 4) == 0);
		at += head + 16)
		yaml_add(site->tree, subnet, "ntp", TEXT_IP(ip_read(value->data + at + head, 16)));
	if (at < value->size)
		report(site, subnet, value,
			"takes only unicast addresses in ntp:. Set v6.ntp-server in a group's options");
	else if (before != NULL && (before->count != count || count != at / (head + 16)))
		report(site, subnet, value,
			"sends the same servers in options 31 and 56; check ntp:");
}

static const struct old_value *find_option6(const struct old_answer *answer, unsigned code)
{
	return old_option_like(answer, &(struct old_value){.key = OLD_OPTION,
					       .option = {.space = IMPORT_DHCP6, .code = code}});
}

static void check_ntp(
	struct old_site *site, struct yaml_node *subnet, const struct old_answer *answer)
{
	const struct old_value *sntp = find_option6(answer, 31), *ntp = find_option6(answer, 56);

	if ((sntp == NULL) != (ntp == NULL) && yaml_child(subnet, "ntp") != NULL)
		report(site, subnet, sntp != NULL ? sntp : ntp,
			"sends the servers of ntp: in both options 31 and 56");
}

/* A subnet has fields for these options, and sends them only on request. */
static void put_servers(
	struct old_site *site, struct yaml_node *subnet, const struct old_value *value)
{
	struct old_value *plain = import_alloc(site->im, sizeof *plain);

	*plain = *value;
	plain->option.always = false;
	if (value->option.code == 23)
		old_put(site, subnet, plain);
	else
		put_ntp(site, subnet, value);
	if (value->option.always)
		report(site, subnet, value,
			"sends this only to clients that request it. If others need it, set it in a "
			"group's options");
}

static void put_option(
	struct old_site *site, struct yaml_node *object, const struct old_value *value)
{
	unsigned code = value->option.space == IMPORT_DHCP6 ? value->option.code : 0;

	if ((code == 23 || code == 31 || code == 56) && import_is_in(object, "subnets")) {
		put_servers(site, object, value);
		return;
	}
	for (const struct old_said *at = old_put_values(site, object); at != NULL; at = at->next) {
		if (old_says_same(at->value, value))
			return;
		if (old_is_about_same(at->value, value))
			report(site, object, at->value,
				"had different values in its subnets, and has one here. Move them "
				"to groups with match: mac: and subnet:");
	}
	old_put(site, object, value);
}

void old_ip6_put_options(struct old_site *site, struct yaml_node *object,
	const struct old_answer *base, const struct old_answer *answer)
{
	for (size_t i = 0; i < answer->option_count; i++) {
		const struct old_value *value = answer->option[i],
				       *usual = old_option_like(base, value);

		if (usual != NULL && old_says_same(usual, value))
			continue;
		if (!old_is_derived(value))
			put_option(site, object, value);
		else if (!import_is_in(object, "subnets"))
			report(site, object, value,
				"had this timer, but renew: and rebind: are for a whole subnet");
	}
	if (import_is_in(object, "subnets"))
		check_ntp(site, object, answer);
	for (size_t i = 0; i < base->option_count; i++)
		if (old_option_like(answer, base->option[i]) == NULL)
			report(site, object, base->option[i],
				"did not get this, but does here. If that matters, move it from the "
				"subnet to a group of the clients that need it");
}

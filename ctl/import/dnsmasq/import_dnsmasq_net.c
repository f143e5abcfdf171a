/* dnsmasq's dhcp-range: subnets and pools; what it tells their machines by itself. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "proto/base/text.h"

#include <string.h>

/* A range and the tag that it sets, until all are known; the first one's is the subnet's name. */
struct dnsmasq_range {
	struct old_scope *subnet;
	struct old_scope *pool; /* NULL: it gives no addresses */
	const char *tag;
	struct import_at at;
	struct dnsmasq_range *next;
};

/* What a line says. */
struct range {
	const char *tag;
	const char *interface;      /* that it tests or sets as a tag; NULL: none */
	struct old_names *excluded; /* the interfaces of its negated tags */
	struct dnsmasq_tags only;
	ipaddr first, last;
	uint32_t lease_s, mask, broadcast; /* 0: not said */
	unsigned prefix;                   /* 0: not said */
	bool is_static, is_proxy;
	bool is_stateless; /* IPv6: it assigns no addresses, not even reserved ones */
	bool has_slaac;    /* IPv6: one of the modes ra-... or slaac */
};

/* --- what a line says --- */

/* Words in front of the first address. */
static size_t read_range_tags(
	struct dnsmasq *dn, const struct dnsmasq_line *line, struct range *range)
{
	size_t at = 0;

	for (; at + 1 < line->count; at++) {
		const char *word = line->words[at];

		if (strspn(word, "0123456789abcdefABCDEF.: ") == strlen(word))
			break;
		const bool is_test = strncmp(word, "tag:", 4) == 0 || strncmp(word, "net:", 4) == 0;
		const char *name = is_test || strncmp(word, "set:", 4) == 0 ? word + 4 : word;

		if (!is_test)
			range->tag = name;
		if (dnsmasq_is_interface(dn, name))
			range->interface = name;
		else if (is_test && dnsmasq_is_interface(dn, name + strspn(name, "!#")))
			old_add_name(dn->old, &range->excluded, name + strspn(name, "!#"));
		else if (is_test)
			dnsmasq_add_tag(dn, word, &range->only);
	}
	return at;
}

static bool read_ip(const struct dnsmasq_line *line, size_t *at, uint32_t *ret_ip)
{
	if (*at >= line->count || text_ip4_parse(line->words[*at], ret_ip) != 0)
		return false;
	++*at;
	return true;
}

static void put_in_order(struct range *range)
{
	ipaddr first = range->first;

	if (range->last < first) {
		range->first = range->last;
		range->last = first;
	}
}

/* From word `at` on: START[,END][,constructor:INTERFACE][,MODE...][,LENGTH][,TIME] */
static bool read_range6(
	struct dnsmasq *dn, const struct dnsmasq_line *line, size_t at, struct range *range)
{
	bool is_stateless = false;
	uint64_t prefix = 64;
	const char *why = NULL;

	range->first = import_ip6(dn->im, line->words[at++]);
	range->last = at < line->count ? import_ip6(dn->im, line->words[at]) : 0;
	for (at += range->last != 0; at < line->count && why == NULL; at++) {
		const char *word = line->words[at];

		is_stateless |= strcmp(word, "ra-stateless") == 0;
		if (strncmp(word, "constructor:", 12) == 0)
			why = "the prefix was that of an interface. Write the full addresses instead of constructor:, and import again";
		else if (strcmp(word, "static") == 0)
			range->is_static = true;
		else if (import_is_among(dn->im, word, " ra-only slaac ra-names ra-stateless "))
			range->has_slaac = true;
		else if (import_is_among(dn->im, word, " ra-advrouter off-link deprecated "))
			dnsmasq_left_out(dn, line, "dhcp-range: %s has no equivalent", word);
		else if (text_u64_parse(word, 128, &prefix) != 0 &&
			 !dnsmasq_time(word, DNSMASQ_LEAST_S, &range->lease_s))
			why = import_text(dn->im, "'%s' is not understood", word);
		if (strcmp(word, "ra-names") == 0)
			dnsmasq_left_out(dn, line, "ra-names: SLAAC addresses get no DNS names");
	}
	range->prefix = (unsigned)prefix;
	if (why == NULL && range->last == 0 && !range->is_static && !range->has_slaac)
		why = "the end address or a mode is missing";
	range->is_stateless = is_stateless || (range->last == 0 && !range->is_static);
	range->is_static |= range->is_stateless;
	range->last = range->last != 0 ? range->last : range->first;
	put_in_order(range);
	if (why == NULL && range->first >> 64 == 0)
		why = "it has no prefix. Write one line for each subnet, and import again";
	else if (why == NULL && (prefix < 8 || !ip_in(range->last, range->first, range->prefix)))
		why = "its addresses are not within one subnet";
	if (why != NULL)
		dnsmasq_left_out(dn, line, "dhcp-range: %s", why);
	return why == NULL;
}

/* From word `at` on: START,END|static|proxy[,NETMASK[,BROADCAST]][,TIME] */
static bool read_range4(
	struct dnsmasq *dn, const struct dnsmasq_line *line, size_t at, struct range *range)
{
	uint32_t first, last;

	if (!read_ip(line, &at, &first)) {
		const char *word = at < line->count ? line->words[at] : "";

		dnsmasq_left_out(dn, line, "dhcp-range: '%s' is not an address%s", word,
			strchr(word, ',') != NULL
				? ". Remove the quotes: they make it one word, which dnsmasq rejects too"
				: "");
		return false;
	}
	range->is_static = at < line->count && strcmp(line->words[at], "static") == 0;
	range->is_proxy = at < line->count && strcmp(line->words[at], "proxy") == 0;
	last = first;
	if (range->is_static || range->is_proxy)
		at++;
	else if (!read_ip(line, &at, &last))
		at = line->count + 1;
	if (read_ip(line, &at, &range->mask))
		(void)read_ip(line, &at, &range->broadcast);
	if (at < line->count && dnsmasq_time(line->words[at], DNSMASQ_LEAST_S, &range->lease_s))
		at++;
	range->first = first;
	range->last = last;
	put_in_order(range);
	if (at > line->count)
		dnsmasq_left_out(dn, line, "dhcp-range: the end address is missing or invalid");
	else if (at < line->count)
		dnsmasq_left_out(dn, line, "dhcp-range: '%s' is not understood", line->words[at]);
	else if (range->mask != 0 && (!import_netmask(range->mask, &range->prefix) ||
					     ((first ^ last) & range->mask) != 0))
		dnsmasq_left_out(dn, line, "dhcp-range: its addresses are not within one subnet");
	else
		return true;
	return false;
}

/* False: the line is for the other address family, or a remark says what is wrong. */
static bool read_range(struct dnsmasq *dn, const struct dnsmasq_line *line, struct range *range)
{
	size_t at = read_range_tags(dn, line, range);
	bool is_ip6 = at < line->count && import_ip6(dn->im, line->words[at]) != 0;

	return is_ip6 == dn->old->is_ip6 &&
	       (is_ip6 ? read_range6 : read_range4)(dn, line, at, range);
}

/* --- subnets --- */

/* Without a mask dnsmasq takes that of its interface: /24, or as many as the range needs. */
static struct old_scope *make_subnet(
	struct dnsmasq *dn, const struct dnsmasq_line *line, const struct range *range)
{
	struct old_scope *scope = old_scope(dn->old, OLD_SUBNET, range->tag, line->at, NULL);

	scope->prefix = range->prefix != 0 ? range->prefix : 24;
	while (scope->prefix > 8 && !ip_in(range->last, range->first, scope->prefix))
		scope->prefix--;
	scope->network = ip_network(range->first, scope->prefix);
	scope->is_proxy = range->is_proxy;
	scope->is_stateless = range->is_stateless;
	if (range->prefix == 0) {
		old_look(dn->old, scope, line->at,
			"dnsmasq took the netmask from the interface; correct cidr: if the subnet "
			"is not %s",
			TEXT_CIDR(scope->network, scope->prefix));
	}
	if (range->lease_s != dn->lease_s)
		old_say_number(dn->old, scope, line->at, NULL, OLD_LEASE, range->lease_s);
	return scope;
}

/* --- pools --- */

static struct old_scope *make_pool(struct dnsmasq *dn, const struct dnsmasq_line *line,
	const struct range *range, struct old_scope *subnet)
{
	struct old_scope *pool = old_scope(dn->old, OLD_POOL, range->tag, line->at, subnet);
	/* Nothing but that is said of subnets so far. */
	uint32_t lease_s = subnet->first != NULL ? subnet->first->number : dn->lease_s;

	old_add_range(dn->old, pool, range->first, range->last);
	pool->when = range->only.when;
	if (range->lease_s != lease_s)
		old_say_number(dn->old, pool, line->at, NULL, OLD_LEASE, range->lease_s);
	return pool;
}

void dnsmasq_on_range(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct range range = {.tag = "", .only = {.text = ""}, .lease_s = dn->lease_s};
	struct dnsmasq_range *record = import_alloc(dn->im, sizeof *record);

	if (!read_range(dn, line, &range))
		return;
	struct old_scope *subnet = old_subnet_of(dn->old, range.first);
	if (subnet == NULL || subnet->is_proxy != range.is_proxy ||
		old_subnet_of(dn->old, range.last) != subnet)
		subnet = make_subnet(dn, line, &range);
	else if (range.is_stateless)
		dnsmasq_note(
			dn, line, "this line adds SLAAC to the subnet of line %u", subnet->at.line);
	else if (range.is_static)
		dnsmasq_note(dn, line, "static: reservations need no range");
	if (range.broadcast != 0 && range.broadcast != ip_last(subnet->network, subnet->prefix))
		dnsmasq_left_out(
			dn, line, "the broadcast address must be the subnet's last address");
	if (range.only.when != NULL && (range.is_static || range.is_proxy)) {
		old_mark_unevaluated(
			dn->old, line->at, "the tag of a static or proxy range is not evaluated");
		old_look(dn->old, subnet, line->at,
			"this range was only for clients with the tag '%s'; here all of its subnet is "
			"served. To exclude the others, add a group with ignore: true",
			range.only.text);
	}
	if (range.interface != NULL)
		dnsmasq_set_interface(dn, subnet, line->at, range.interface);
	for (const struct old_names *at = range.excluded; at != NULL; at = at->next)
		if (!dnsmasq_exclude_interface(dn, subnet, line->at, at->name))
			range.only.when = old_not(dn->old, NULL);
	subnet->is_stateless &= range.is_stateless;
	subnet->has_slaac |= range.has_slaac;
	subnet->is_advertised |= range.has_slaac;
	*record = (struct dnsmasq_range){subnet, NULL, range.tag, line->at, dn->ranges};
	if (!range.is_static && !range.is_proxy)
		record->pool = make_pool(dn, line, &range, subnet);
	dn->ranges = record;
}

void dnsmasq_on_enable_ra(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	for (struct old_scope *at = dn->old->first[OLD_SUBNET]; at != NULL; at = at->next)
		at->is_advertised = true;
	if (dn->old->first[OLD_SUBNET] == NULL)
		dnsmasq_left_out(dn, line, "enable-ra: no IPv6 dhcp-range is imported");
	else
		dnsmasq_note(dn, line, "enable-ra: the nodes advertise while no router does");
}

/* Do its ranges set different tags? */
static bool is_mixed(const struct dnsmasq *dn, const struct old_scope *subnet)
{
	const struct dnsmasq_range *at = dn->ranges;

	while (at != NULL && (at->subnet != subnet || strcmp(at->tag, subnet->name) == 0))
		at = at->next;
	return at != NULL;
}

void dnsmasq_end_ranges(struct dnsmasq *dn)
{
	for (struct old_scope *at = dn->old->first[OLD_SUBNET]; at != NULL; at = at->next)
		if (at->name[0] != '\0' && !is_mixed(dn, at))
			dnsmasq_set_by_range(dn, at, at->name);
	for (const struct dnsmasq_range *at = dn->ranges; at != NULL; at = at->next)
		if (at->tag[0] != '\0' && is_mixed(dn, at->subnet))
			dnsmasq_set_by_range(dn, at->pool != NULL ? at->pool : at->subnet, at->tag);
}

static bool has_reservations(const struct old *old, const struct old_scope *subnet)
{
	for (const struct old_scope *host = old->first[OLD_HOST]; host != NULL; host = host->next)
		for (const struct old_range *at = host->range; at != NULL; at = at->next)
			if (old_is_in(subnet, at->first))
				return true;
	return false;
}

void dnsmasq_check_ranges(struct dnsmasq *dn)
{
	for (const struct dnsmasq_range *at = dn->ranges; at != NULL; at = at->next) {
		if (at->tag[0] == '\0' || !dnsmasq_is_tag_used(dn, at->tag) ||
			!is_mixed(dn, at->subnet))
			continue;
		if (at->pool == NULL)
			old_look(dn->old, at->subnet, at->at,
				"the tag '%s' was only for hosts with an address; here its values are "
				"for the whole subnet. If that matters, move them to a group",
				at->tag);
		else if (has_reservations(dn->old, at->subnet))
			old_look(dn->old, at->subnet, at->at,
				"hosts with an address may have had the tag '%s'; here its values are "
				"for the pool only. Move those that the hosts need to the subnet",
				at->tag);
	}
}

/* --- what it tells by itself --- */

#define HOSTS_FILE_ADVICE " (for machines' names, see hosts-file in pxectl help dns status)"

static bool is_told(const struct dnsmasq *dn, const struct old_scope *subnet,
	const struct old_answer *answer, unsigned code)
{
	return old_option_of(answer, code) != NULL || dnsmasq_is_decided(dn, code, subnet);
}

static void tell_itself6(
	struct dnsmasq *dn, struct old_scope *subnet, const struct old_answer *answer)
{
	for (size_t i = 0; i < answer->option_count; i++)
		if (answer->option[i]->option.space == IMPORT_DHCP6 &&
			answer->option[i]->option.code == 23)
			return;
	if (!dn->no_dns && !is_told(dn, subnet, answer, 23))
		old_look(dn->old, subnet, subnet->at,
			"dnsmasq sent its own address as DNS server; set dns:" HOSTS_FILE_ADVICE);
}

void dnsmasq_tell_itself(struct dnsmasq *dn)
{
	for (struct old_scope *at = dn->old->first[OLD_SUBNET]; at != NULL; at = at->next) {
		const struct old_asker asker = {.subnet = at};
		struct old_answer answer;
		uint32_t ip = 0;

		old_ask(dn->old, &asker, &answer);
		if (dn->old->is_ip6) {
			tell_itself6(dn, at, &answer);
			continue;
		}
		bool router = !is_told(dn, at, &answer, 3);
		bool dns = !dn->no_dns && !is_told(dn, at, &answer, 6);
		for (size_t i = 0; i < dn->own_count && ip == 0; i++)
			if (old_subnet_of(dn->old, dn->own_ip[i]) == at)
				ip = dn->own_ip[i];
		if (at->is_proxy || (!router && !dns))
			continue;
		if (ip == 0) {
			if (router)
				old_say_own_ip(dn->old, at, at->at, 3);
			if (dns)
				old_say_own_ip(dn->old, at, at->at, 6);
			old_look(dn->old, at, at->at,
				"dnsmasq sent its own address as %s; set %s%s",
				!dns      ? "gateway"
				: !router ? "DNS server"
					  : "gateway and DNS server",
				!dns      ? "gateway:"
				: !router ? "dns:"
					  : "gateway: and dns:",
				dns ? HOSTS_FILE_ADVICE : "");
			continue;
		}
		struct old_cond *inside = old_inside(dn->old, at);
		if (router)
			old_say_u32(dn->old, dn->old->global, at->at, inside, 3, ip);
		if (!dns)
			continue;
		old_say_u32(dn->old, dn->old->global, at->at, inside, 6, ip);
		old_look(dn->old, at, at->at,
			"dnsmasq was this subnet's DNS server, and dns: still points to it; set "
			"the service addresses or another server" HOSTS_FILE_ADVICE);
	}
}
